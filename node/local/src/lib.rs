//! Clusters of real `plantaod` processes on one machine, for the demo, the tests and `chaos`.
//!
//! This crate uses no other crate of the node. It knows a node as an operator does, by its command line and its ports.

pub mod local_network;
