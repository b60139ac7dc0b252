//! Background tasks that follow the cluster's state, and report the web app's own state to its node.

pub(crate) mod monitor;
pub(crate) mod other_web_app;
pub(crate) mod own_address;
pub(crate) mod restart;
pub(crate) mod saved_time;
pub(crate) mod service_state;
pub(crate) mod view;
