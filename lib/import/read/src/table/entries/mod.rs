//! Turns one row into entries: patients, professionals, bookings, records, consents and attachments.

pub(super) mod agenda;
pub(super) mod consent;
pub(super) mod fields;
pub(super) mod files;
pub(super) mod people;
mod possible_facts;
pub(super) mod records;
mod times;
