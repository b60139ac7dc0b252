//! Quorum recovery: one node continues after a majority of the voters is lost for good.

pub mod recovery;
pub mod service;
