//! The rules against naive models, and what every replica promises: same log, same rows; no answer twice; no
//! bytes that panic.
#![allow(clippy::unwrap_used)]

mod agenda;
mod amendments;
mod approvals;
mod archive;
mod batches;
mod bytes;
mod certificates;
mod chart;
mod clinical;
mod clock_ahead;
mod cluster;
mod computers;
mod desk;
mod documents;
mod door;
mod erasure;
mod held;
mod history;
mod image_copies;
mod images;
mod imports;
mod layout;
mod lead;
mod lock;
mod notices;
mod old_photographs;
mod origins;
mod oversight;
mod people;
mod provisional;
mod recovery;
mod refusals;
mod released;
mod replicas;
mod requests;
mod restore;
mod rotation;
mod row_kinds;
mod todo;
mod trail;
mod upgrade;
mod upkeep;
mod world;
mod writes;
