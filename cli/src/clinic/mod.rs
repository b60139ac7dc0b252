//! Commands that read and write the clinic's data: patients, agenda, charts, accounts, imports and provisional work.

pub(crate) mod agenda;
pub(crate) mod audit;
pub(crate) mod consent;
pub(crate) mod directory;
pub(crate) mod file;
pub(crate) mod image;
pub(crate) mod import;
pub(crate) mod outbox;
pub(crate) mod patient;
pub(crate) mod pending;
pub(crate) mod person;
pub(crate) mod record;
pub(crate) mod undo;
pub(crate) mod watch;
