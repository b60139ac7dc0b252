//! Commands that report the cluster's state and its problems. Each module has one command's arguments, requests and views.
//! The views are pure functions of wire messages, so that golden files can cover them.

pub(crate) mod digest;
pub(crate) mod doctor;
pub(crate) mod endpoint;
pub(crate) mod events;
pub(crate) mod health;
pub(crate) mod history;
pub(crate) mod logs;
pub(crate) mod notice;
pub(crate) mod servers;
pub(crate) mod status;
pub(crate) mod support;
pub(crate) mod todo;
pub(crate) mod top;
