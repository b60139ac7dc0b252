//! The three kinds of stored files, and all that differs between them.
//!
//! | category | encrypted with the key of | consent | taken out of use by |
//! |---|---|---|---|
//! | images | the patient | needed, except in an import | withdrawal with a reason |
//! | documents | the patient | a signed consent form may name one | withdrawal with a reason |
//! | unit's documents | the unit | none | removal, which can be undone for 30 days |
//!
//! Documents have an index of their own, so a client that knows only images never lists a document.

use super::manifest::MediaType;
use super::rows::{ImageRow, UploadRow};
use crate::base::id::{ImageId, PatientId};
use crate::model::audit_entry::{Module, Object};
use crate::ops::keys::rows::KeyOwner;

/// The `kind` of a document that is a signed consent form.
pub const CONSENT_FORM_KIND: &str = "term";

/// The category of a stored file, which decides where the file is listed and which rights apply.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum FileCategory {
    /// Clinical images of a patient.
    Images,
    /// Documents in a patient's chart.
    Documents,
    /// Documents of a unit.
    UnitDocuments,
}

impl FileCategory {
    pub(super) const fn classify(media_type: MediaType, patient: Option<PatientId>) -> Self {
        match (media_type, patient) {
            (MediaType::Document, Some(_)) => Self::Documents,
            (MediaType::Document, None) => Self::UnitDocuments,
            _ => Self::Images,
        }
    }

    /// Returns the module that stands for this category in the table of rights and in the audit trail.
    pub const fn module(self) -> Module {
        match self {
            Self::Images => Module::Images,
            Self::Documents => Module::Documents,
            Self::UnitDocuments => Module::UnitDocuments,
        }
    }

    /// Returns the audit trail's object for a file of this category.
    pub const fn audit_object(self, id: ImageId) -> Object {
        match self {
            Self::Images => Object::Image(id),
            Self::Documents | Self::UnitDocuments => Object::Document(id),
        }
    }
}

/// Gives the methods of a file to each type that has its `media_type`, `patient`, `unit` and `kind`.
macro_rules! file_methods {
    ($($file:ident),*) => {$(
        impl $file {
            /// Whether this is an image, a patient's document or a unit's.
            pub const fn category(&self) -> FileCategory {
                FileCategory::classify(self.media_type, self.patient)
            }

            /// Returns the owner whose key encrypts the file's bytes and metadata.
            pub fn owner(&self) -> KeyOwner {
                self.patient.map_or(KeyOwner::Unit(self.unit), KeyOwner::Patient)
            }

            /// Whether this is a consent form that a patient has signed.
            pub fn is_consent_form(&self) -> bool {
                self.category() == FileCategory::Documents && self.kind == CONSENT_FORM_KIND
            }
        }
    )*};
}
pub(super) use file_methods;

file_methods!(UploadRow, ImageRow);
