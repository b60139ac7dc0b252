//! The implementations of `Engine`: fjall on units, and a sled base under a fjall layer on the off-site node.

pub(super) mod fjall_engine;
pub(crate) mod layered_engine;
mod sled_base;
