//! A clinic's data on a running cluster: fixtures, clients that write, and the checks after a load.

pub mod booking_client;
pub mod final_checks;
pub mod gallery;
pub mod world;
