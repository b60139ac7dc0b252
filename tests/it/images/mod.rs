//! Images are stored, refused, repaired and proven.

pub(crate) mod frozen_node;
pub(crate) mod image_faults;
pub(crate) mod image_keeping;
pub(crate) mod image_refusals;
pub(crate) mod proof;
pub(crate) mod storing;
pub(crate) mod upload_steps;
