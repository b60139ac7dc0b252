//! Agendas: days, free times and blocks, and the gRPC service for bookings.

pub(crate) mod convert;
pub mod days;
mod read;
mod service;
pub mod vacancies;

use crate::pipeline::handle;

handle! {
    /// Reads bookings, blocks and free times.
    pub struct Agenda;
}
