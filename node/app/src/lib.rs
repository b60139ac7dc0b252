//! One whole node: `config` lists and loads every setting, and `app` wires the components, starts them and stops them.
//!
//! The generic gRPC servers are compiled here. Command lines belong in `plantao-node`.

pub mod app;
pub mod config;
