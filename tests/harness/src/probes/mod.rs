//! Clients that send what our client library would refuse to send.

pub mod raw;
pub mod transport;
