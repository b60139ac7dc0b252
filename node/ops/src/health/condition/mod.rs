//! The public service that tells the web app whether this node can work, and how well the data is protected.

mod convert_protection;
pub mod service;
