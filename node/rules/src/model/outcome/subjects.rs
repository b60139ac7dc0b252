//! The kinds of objects and the fields that a rejection can name.

use minicbor::{Decode, Encode};
use plantao_text::Phrase;

/// Kinds of objects, for messages.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Encode, Decode)]
#[cbor(index_only)]
pub enum ObjectKind {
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

impl std::fmt::Display for ObjectKind {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let phrase = match self {
            Self::Unit => Phrase("rule-unit"),
            Self::Practitioner => Phrase("rule-professional"),
            Self::Room => Phrase("rule-room"),
            Self::Patient => Phrase("rule-patient"),
            Self::Appointment => Phrase("rule-appointment"),
            Self::Record => Phrase("rule-record"),
            Self::Consent => Phrase("rule-consent"),
            Self::Node => Phrase("rule-node"),
            Self::Image => Phrase("rule-image"),
            Self::Upload => Phrase("rule-upload"),
            Self::Part => Phrase("rule-part-of-manifest"),
            Self::Store => Phrase("rule-chunk-store"),
            Self::Person => Phrase("rule-person"),
            Self::Import => Phrase("rule-import"),
            Self::Erasure => Phrase("rule-erasure"),
            Self::Copy => Phrase("rule-copy"),
            Self::Computer => Phrase("rule-computer"),
            Self::Matter => Phrase("rule-number"),
        };
        phrase.fmt(f)
    }
}

/// Fields with bounds, for messages.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Encode, Decode)]
#[cbor(index_only)]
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
        let phrase = match self {
            Self::Slug => Phrase("rule-short-name"),
            Self::Kind => Phrase("rule-kind"),
            Self::Tokens => Phrase("rule-list-of-search-tokens"),
            Self::Purposes => Phrase("rule-list-of-purposes"),
            Self::Content => Phrase("rule-content"),
            Self::Id => Phrase("rule-id"),
            Self::Node => Phrase("rule-node-description"),
            Self::Reads => Phrase("rule-list-of-reads"),
            Self::ValidUntil => Phrase("rule-end-of-validity"),
            Self::Size => Phrase("rule-size-of-image"),
            Self::Lease => Phrase("rule-lease"),
            Self::Placement => Phrase("rule-placement"),
            Self::Chunks => Phrase("rule-list-of-chunks"),
            Self::Receipts => Phrase("rule-list-of-receipts"),
            Self::Visit => Phrase("rule-visit"),
            Self::Medium => Phrase("rule-medium"),
            Self::Reason => Phrase("rule-reason"),
            Self::Source => Phrase("rule-source-or-interval"),
            Self::Patients => Phrase("rule-list-of-patients"),
            Self::Years => Phrase("rule-number-of-years"),
            Self::Quota => Phrase("rule-quota"),
            Self::Period => Phrase("rule-period"),
            Self::Country => Phrase("rule-country"),
        };
        phrase.fmt(f)
    }
}
