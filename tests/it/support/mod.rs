//! Shared fixtures and helpers. No test lives here.

pub(crate) mod gallery;
pub(crate) mod manual;
pub(crate) mod raw;
pub(crate) mod world;
