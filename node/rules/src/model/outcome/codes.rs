//! The error code and the message of each rejection.

use super::Rejection;
use plantao_text::{Phrase, code, text};
use std::fmt;

impl Rejection {
    /// The stable number of this refusal, as printed after `PLT-` and explained in `docs/reference/errors.md`.
    pub const fn code(&self) -> u32 {
        match self {
            Self::Denied => code::DENIED,
            Self::Expired => code::REQUEST_EXPIRED,
            Self::RequestIdReused => code::REQUEST_ID_REUSED,
            Self::LifetimeTooLong => code::LIFETIME_TOO_LONG,
            Self::BatchBroken => code::BATCH_BROKEN,
            Self::Unknown { .. } => code::UNKNOWN_OBJECT,
            Self::Exists { .. } => code::ALREADY_EXISTS,
            Self::StaleVersion { .. } => code::STALE_VERSION,
            Self::SlotTaken { .. } => code::SLOT_TAKEN,
            Self::EmptyInterval => code::EMPTY_INTERVAL,
            Self::IntervalTooLong => code::INTERVAL_TOO_LONG,
            Self::TimeOutOfRange => code::TIME_OUT_OF_RANGE,
            Self::ReasonMissing => code::REASON_MISSING,
            Self::InvalidTransition { .. } => code::WRONG_BOOKING_STATE,
            Self::WrongUnit => code::WRONG_UNIT,
            Self::Duplicate { .. } => code::DUPLICATE_PATIENT,
            Self::Revoked => code::CONSENT_REVOKED,
            Self::Invalid { .. } => code::INVALID_VALUE,
            Self::WrongClusterState => code::WRONG_CLUSTER_STATE,
            Self::TokenRefused => code::TOKEN_REFUSED,
            Self::NoImageConsent => code::NO_IMAGE_CONSENT,
            Self::FileWithdrawn => code::FILE_WITHDRAWN,
            Self::PartOfChart => code::PART_OF_CHART,
            Self::RemovedForGood => code::REMOVED_FOR_GOOD,
            Self::UploadClosed => code::UPLOAD_CLOSED,
            Self::LeaseOver => code::LEASE_OVER,
            Self::ManifestIncomplete { .. } => code::MANIFEST_INCOMPLETE,
            Self::TooFewSites { .. } => code::TOO_FEW_SITES,
            Self::NoSecondSite => code::NO_SECOND_SITE,
            Self::StoreRefused => code::STORE_REFUSED,
            Self::ReceiptRefused => code::RECEIPT_REFUSED,
            Self::TooManyUploads => code::TOO_MANY_UPLOADS,
            Self::StillInUse => code::STILL_IN_USE,
            Self::Drained { .. } => code::NODE_DRAINED,
            Self::TooFarAhead => code::TOO_FAR_AHEAD,
            Self::AlreadyScheduled => code::ALREADY_SCHEDULED,
            Self::Keyless { .. } => code::NODE_WITHOUT_ROOT_KEY,
            Self::OtherMaintenance { .. } => code::OTHER_MAINTENANCE,
            Self::TooFewVoters { .. } => code::TOO_FEW_VOTERS,
            Self::NodeRemoved => code::NODE_REMOVED,
            Self::NothingStaged => code::NOTHING_STAGED,
            Self::ReplacementUnderWay => code::REPLACEMENT_UNDER_WAY,
            Self::LevelTooLow { .. } => code::LEVEL_TOO_LOW,
            Self::MemberTooOld { .. } => code::MEMBER_TOO_OLD,
            Self::ProgramTooOld { .. } => code::PROGRAM_TOO_OLD,
            Self::DrillUnderWay => code::DRILL_UNDER_WAY,
            Self::TooManyCopies => code::TOO_MANY_COPIES,
            Self::CertificateEnded => code::CERTIFICATE_ENDED,
            Self::TooManyCertificates => code::TOO_MANY_CERTIFICATES,
            Self::NotOnePerson => code::NOT_ONE_PERSON,
            Self::Retired { .. } => code::RETIRED,
            Self::StillBooked { .. } => code::STILL_BOOKED,
            Self::OtherProposal => code::OTHER_PROPOSAL,
            Self::SignInRefused => code::SIGN_IN_REFUSED,
            Self::NeedsSecondPerson => code::NEEDS_SECOND_PERSON,
            Self::NeedsApproval => code::NEEDS_APPROVAL,
            Self::Delivered => code::ALREADY_DELIVERED,
            Self::PendingChanged => code::PENDING_CHANGED,
            Self::PatientWithdrawn => code::PATIENT_WITHDRAWN,
            Self::ImportClosed => code::IMPORT_CLOSED,
            Self::Superseded => code::ID_RETRACTED,
            Self::PatientErased => code::PATIENT_ERASED,
            Self::StillRetained { .. } => code::STILL_KEPT,
            Self::OnHold { .. } => code::LEGAL_HOLD,
            Self::AlreadyRequested { .. } => code::ALREADY_REQUESTED,
            Self::HasPendingItem { .. } => code::HAS_PENDING_ITEM,
            Self::TooManyErasures => code::TOO_MANY_ERASURES,
            Self::NeedsOwnSession => code::NEEDS_OWN_SESSION,
            Self::FirstApproverLeft => code::FIRST_PERSON_LEFT,
            Self::NeedsManager => code::NEEDS_MANAGER,
            Self::WrongStage => code::NOT_THIS_STEP,
            Self::StillWaiting => code::STILL_WAITING,
            Self::IncidentIncomplete => code::INCIDENT_INCOMPLETE,
            Self::NoTransferBasis => code::NO_LEGAL_BASIS,
            Self::NoClinician => code::NO_CLINICIAN,
            Self::RotationUnderWay => code::ROTATION_UNDER_WAY,
            Self::OtherUnits => code::OTHER_UNITS,
            Self::StillAMember => code::STILL_A_MEMBER,
            Self::AppendOnly => code::APPEND_ONLY,
            Self::QuotaFull => code::QUOTA_FULL,
            Self::TooManyKeysOrLocks => code::TOO_MANY_KEYS_OR_LOCKS,
            Self::AccountExpired => code::ACCOUNT_EXPIRED,
            Self::ComputerRemoved => code::COMPUTER_REMOVED,
            Self::TooManyComputers => code::TOO_MANY_COMPUTERS,
            Self::HandoverUnconfirmed => code::HANDOVER_UNCONFIRMED,
        }
    }
}

/// A rejection without an arm of its own has the message of its code.
impl fmt::Display for Rejection {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Unknown { what } => write!(f, "{}", text!("code-UNKNOWN_OBJECT.unknown", what)),
            Self::Exists { what } => write!(f, "{}", text!("code-ALREADY_EXISTS.detail", what)),
            Self::StaleVersion { current } => write!(f, "{}", text!("code-STALE_VERSION.detail", current)),
            Self::InvalidTransition { from, to } => {
                let [from, to] = [from, to].map(|state| format!("{state:?}"));
                write!(f, "{}", text!("code-WRONG_BOOKING_STATE.detail", from, to))
            }
            Self::Invalid { field } => write!(f, "{}", text!("code-INVALID_VALUE.invalid", field)),
            Self::ManifestIncomplete { part } => write!(f, "{}", text!("code-MANIFEST_INCOMPLETE.detail", part)),
            Self::TooFewSites { part, sites } => write!(f, "{}", text!("code-TOO_FEW_SITES.detail", part, sites)),
            Self::TooManyUploads => write!(f, "{}", Phrase("code-TOO_MANY_UPLOADS.detail")),
            Self::Drained { node } => write!(f, "{}", text!("code-NODE_DRAINED.detail", node)),
            Self::Keyless { node } => write!(f, "{}", text!("code-NODE_WITHOUT_ROOT_KEY.detail", node)),
            Self::TooFewVoters { voters } => write!(f, "{}", text!("code-TOO_FEW_VOTERS.detail", voters)),
            Self::NodeRemoved => write!(f, "{}", Phrase("code-NODE_REMOVED.detail")),
            Self::LevelTooLow { needs, level } => write!(f, "{}", text!("code-LEVEL_TOO_LOW.detail", needs, level)),
            Self::MemberTooOld { node, .. } => write!(f, "{}", text!("code-MEMBER_TOO_OLD.detail", node)),
            Self::ProgramTooOld { needs } => write!(f, "{}", text!("code-PROGRAM_TOO_OLD.detail", needs)),
            Self::Retired { what } => write!(f, "{}", text!("code-RETIRED.detail", what)),
            Self::OtherMaintenance { node } => write!(f, "{}", text!("code-OTHER_MAINTENANCE.detail", node)),
            _ => {
                let (_, message) =
                    code::ALL.iter().find(|(code, _)| *code == self.code()).expect("`ALL` lists every code");
                write!(f, "{}", Phrase(message))
            }
        }
    }
}

impl std::error::Error for Rejection {}
