//! The faults, their seeded schedule, and the means of injection and repair that real processes and the simulation share.

pub(crate) mod bit_rot;
pub(crate) mod directories;
pub(crate) mod kinds;
pub(crate) mod reinit_command;
pub(crate) mod schedule;
