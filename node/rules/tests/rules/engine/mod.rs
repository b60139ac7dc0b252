//! Tests of what holds for every command: retries, batches, rejections and determinism.

pub(crate) mod batches;
mod determinism;
mod refusals;
mod replicas;
mod requests;
mod wrappers;
