//! Opens a copy of the archive and reports its losses, for `verify`, `restore`, `extract` and drills.

pub(crate) mod arguments;
pub(crate) mod erasures;
pub(crate) mod losses;
pub(crate) mod restic;
mod timelines;
