//! When chunks may travel to another node, how fast, and in which order.

pub mod calendar;
pub mod token_bucket;
pub mod transfer_queue;
pub mod zone;
