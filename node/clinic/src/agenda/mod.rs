//! Agendas: days, free times and blocks, and the gRPC service for bookings.

pub mod booked_service;
pub(crate) mod convert;
pub mod days;
pub mod details;
mod service;
pub mod vacancies;
