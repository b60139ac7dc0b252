//! Finds a table's kind and the meaning of each column, and raises a question wherever that meaning is in doubt.

pub(super) mod consent;
pub(super) mod doubts;
pub(super) mod header;
pub(super) mod kind;
pub(super) mod numbering;
pub(super) mod questions;
pub(super) mod statuses;
pub(super) mod value_patterns;
