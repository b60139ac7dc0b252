//! The scenarios of `demo --once`. `sequence` runs them in order.

pub(crate) mod cut_off;
pub(crate) mod damage;
pub(crate) mod drill;
mod gateway;
mod images;
mod proof;
pub(crate) mod sequence;
