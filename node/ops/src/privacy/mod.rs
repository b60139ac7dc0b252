//! The public service for retention, legal holds, erasures and key rotations. It is here because it reports on all nodes.

mod convert;
mod convert_keys;
pub mod service;
