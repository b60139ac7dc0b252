//! The gRPC service that takes many writes in one call. `pipeline::batch` encrypts and proposes them.

mod convert;
mod service;
