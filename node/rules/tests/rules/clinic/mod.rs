//! Tests of the rules of the clinic's daily work.

mod agenda;
pub(crate) mod amendments;
mod audit;
pub(crate) mod booking_restore;
pub(crate) mod chart;
mod clinical;
pub(crate) mod directory_and_duties;
pub(crate) mod documents;
pub(crate) mod held_items;
mod image_copies;
mod images;
mod imported_images;
pub(crate) mod imports;
pub(crate) mod origins;
pub(crate) mod people;
pub(crate) mod programs;
pub(crate) mod provisional;
pub(crate) mod reception;
pub(crate) mod takeover;
