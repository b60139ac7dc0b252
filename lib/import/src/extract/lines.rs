//! The lines of the file in which an extract carries the data that is no item.

use serde::{Deserialize, Serialize};

/// One line of the carried file. An id is a UUID, and a unit is named as in `organizations.ndjson`.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
#[serde(tag = "line", rename_all = "snake_case")]
pub enum ExtractedStateLine {
    /// The id of [`CLUSTER_LABEL`](crate::CLUSTER_LABEL) in the cluster that was extracted.
    #[serde(rename = "network")]
    Cluster { id: String },
    /// The time zone of a unit.
    Zone { unit: String, zone: String },
    /// No import may register the patient with this label.
    Erased { label: String },
    /// A key for the erasure tokens, in hexadecimal digits.
    ErasureKey { key: String },
    /// No import or program may register the person with this token.
    ErasureToken { token: String },
    /// The answers that users gave about a source.
    Source { name: String, notes: String, open_titles: Vec<String> },
    /// A file that an import identifies by its bytes, from which each cluster derives a different id.
    FileByContent { id: String },
    /// The FHIR resource with which a program has sent this file.
    FileResource { id: String, document: String },
    /// An item's source, and the digests of the content that this source last imported.
    Origin {
        kind: String,
        id: String,
        source: String,
        label: Option<String>,
        brought: Vec<String>,
        changed_by_staff: bool,
    },
    /// An item that staff withdrew, or that an import retracted. With `by_content`, its id derives from the last digest.
    Gone { kind: String, id: String, source: String, brought: Vec<String>, by_content: bool, is_superseded: bool },
    /// A record or a file that has been withdrawn from its chart, whoever wrote it.
    Withdrawn { kind: String, id: String },
    /// An import that was undone.
    Undone { id: String },
    /// The data of a label goes to this registration.
    Noted { label: String, patient: String },
    /// A block: time without a patient.
    Block { id: String, unit: String, resource: String, is_room: bool, start_ms: i64, end_ms: i64, reason: String },
    /// A held item, which waits in a chart for a decision.
    Held { id: String, patient: String, unit: String, reason: String, record: Option<ExtractedHeldRecord> },
}

/// The record that a held item becomes.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct ExtractedHeldRecord {
    pub kind: String,
    pub authored_ms: i64,
    pub base64: String,
}

impl ExtractedStateLine {
    pub(crate) const fn stage(&self) -> Stage {
        match self {
            Self::Cluster { .. }
            | Self::Zone { .. }
            | Self::Erased { .. }
            | Self::ErasureKey { .. }
            | Self::ErasureToken { .. }
            | Self::Source { .. }
            | Self::FileResource { .. }
            | Self::FileByContent { .. } => Stage::BeforePatients,
            Self::Origin { .. }
            | Self::Gone { .. }
            | Self::Withdrawn { .. }
            | Self::Undone { .. }
            | Self::Noted { .. }
            | Self::Block { .. }
            | Self::Held { .. } => Stage::AfterItems,
        }
    }
}

/// The point in the import at which a line is read.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Stage {
    BeforePatients,
    AfterItems,
}
