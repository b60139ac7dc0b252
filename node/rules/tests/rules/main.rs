//! Checks the rules against naive models, and the promises of every replica: the same log gives the same rows, no request is
//! decided twice, and no input causes a panic.
#![allow(clippy::unwrap_used)]

mod clinic;
mod engine;
mod formats;
mod ops;
mod security;
mod world;
