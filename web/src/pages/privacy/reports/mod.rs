//! The reports that the data protection officer keeps: inventory, countries, statistics and access reviews.

pub(super) mod access_review;
pub(super) mod countries;
pub(super) mod inventory;
pub(super) mod statement;
pub(super) mod statistics;
