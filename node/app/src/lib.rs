//! One whole node: `config` lists and loads every setting, and `app` wires the components, starts them and stops them.
//!
//! The generic gRPC servers are compiled here. Command lines belong in `plantao-node`.
#![allow(missing_docs, reason = "a comment that only repeats a name is left out")]

pub mod app;
pub mod config;
