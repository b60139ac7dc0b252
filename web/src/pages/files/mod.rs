//! Photographs, documents and signed consent forms.

pub(super) mod consents;
pub(super) mod documents;
pub(crate) mod download;
pub(super) mod list;
pub(super) mod photos;
pub(super) mod viewer;
