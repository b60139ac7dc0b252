//! What a refusal is about.

use minicbor::{Decode, Encode};

/// Kinds of objects, for messages.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Encode, Decode)]
#[cbor(index_only)]
#[expect(missing_docs, reason = "the names say it")]
pub enum What {
    #[n(0)]
    Unit,
    #[n(1)]
    Practitioner,
    #[n(2)]
    Room,
    #[n(3)]
    Patient,
    #[n(4)]
    Appointment,
    #[n(5)]
    Record,
    #[n(6)]
    Consent,
    #[n(7)]
    Node,
    #[n(8)]
    Image,
    #[n(9)]
    Upload,
    #[n(10)]
    Part,
    #[n(11)]
    Store,
    #[n(12)]
    Person,
    #[n(13)]
    Import,
    #[n(14)]
    Erasure,
    #[n(15)]
    Copy,
    #[n(16)]
    Computer,
    /// A copy request, an alert, an incident or an access review.
    #[n(17)]
    Matter,
}

impl std::fmt::Display for What {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str(match self {
            Self::Unit => "the unit",
            Self::Practitioner => "the professional",
            Self::Room => "the room",
            Self::Patient => "the patient",
            Self::Appointment => "the appointment",
            Self::Record => "the record",
            Self::Consent => "the consent",
            Self::Node => "the node",
            Self::Image => "the image",
            Self::Upload => "the upload",
            Self::Part => "the part of the manifest",
            Self::Store => "the chunk store",
            Self::Person => "the person",
            Self::Import => "the import",
            Self::Erasure => "the erasure",
            Self::Copy => "the copy",
            Self::Computer => "the computer",
            Self::Matter => "this number",
        })
    }
}

/// Fields with bounds, for messages.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Encode, Decode)]
#[cbor(index_only)]
#[expect(missing_docs, reason = "the names say it")]
pub enum Field {
    #[n(0)]
    Slug,
    #[n(1)]
    Kind,
    #[n(2)]
    Tokens,
    #[n(3)]
    Purposes,
    #[n(4)]
    Content,
    #[n(5)]
    Id,
    #[n(6)]
    Node,
    #[n(7)]
    Reads,
    #[n(8)]
    ValidUntil,
    #[n(9)]
    Size,
    #[n(10)]
    Lease,
    #[n(11)]
    Placement,
    #[n(12)]
    Chunks,
    #[n(13)]
    Receipts,
    #[n(14)]
    Visit,
    #[n(15)]
    Medium,
    #[n(40)]
    Reason,
    #[n(41)]
    Source,
    #[n(42)]
    Patients,
    #[n(43)]
    Years,
    #[n(44)]
    Quota,
    #[n(45)]
    Period,
    #[n(46)]
    Country,
}

impl std::fmt::Display for Field {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str(match self {
            Self::Slug => "the short name",
            Self::Kind => "the kind",
            Self::Tokens => "the list of search tokens",
            Self::Purposes => "the list of purposes",
            Self::Content => "the content",
            Self::Id => "the id",
            Self::Node => "the node's description",
            Self::Reads => "the list of reads",
            Self::ValidUntil => "the end of validity",
            Self::Size => "the size of the image",
            Self::Lease => "the lease",
            Self::Placement => "the placement",
            Self::Chunks => "the list of chunks",
            Self::Receipts => "the list of receipts",
            Self::Visit => "the visit",
            Self::Medium => "the medium",
            Self::Reason => "the reason",
            Self::Source => "the source or its interval",
            Self::Patients => "the list of patients",
            Self::Years => "the number of years",
            Self::Quota => "the quota",
            Self::Period => "the period",
            Self::Country => "the country",
        })
    }
}
