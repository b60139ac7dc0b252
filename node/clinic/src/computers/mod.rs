//! The accounts and restic repositories of the clinic's other computers.

pub mod accounts;
pub mod repositories;
