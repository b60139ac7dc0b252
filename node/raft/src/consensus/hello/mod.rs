//! The Hello call, with which nodes exchange their progress, their versions and their link reports, and the tasks that send it.

pub(super) mod announcement;
pub(super) mod call;
pub(super) mod link_probe;
pub(super) mod versions;
