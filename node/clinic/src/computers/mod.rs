//! The accounts and restic repositories of the clinic's other computers.

pub mod accounts;
pub mod repositories;

use crate::pipeline::handle;

handle! {
    /// Manages the backup accounts of computers.
    pub struct ComputerAccounts;
}
