//! The small files that describe a data directory: its identity, its format level, its starts and the markers of a quorum recovery.

pub mod identity;
pub mod level;
pub mod recovery_markers;
pub mod starts;
