//! When and why a certificate was revoked, as the index records it.

use plantao_text::Phrase;
use serde::{Deserialize, Serialize};
use std::str::FromStr;

/// Why a certificate is revoked, as RFC 5280 section 5.3.1 names it.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum RevocationReason {
    /// Somebody else has, or may have, the key.
    KeyCompromise,
    /// Another certificate has replaced this certificate.
    Superseded,
    /// The server or program is not used any more.
    CessationOfOperation,
    /// The certificate's holder has left or changed places.
    AffiliationChanged,
    /// The holder has lost a privilege.
    PrivilegeWithdrawn,
}

impl RevocationReason {
    /// Every reason.
    pub const ALL: [Self; 5] = [
        Self::KeyCompromise,
        Self::Superseded,
        Self::CessationOfOperation,
        Self::AffiliationChanged,
        Self::PrivilegeWithdrawn,
    ];

    /// Returns the reason as the index and the command line spell it.
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::KeyCompromise => "key-compromise",
            Self::Superseded => "superseded",
            Self::CessationOfOperation => "cessation-of-operation",
            Self::AffiliationChanged => "affiliation-changed",
            Self::PrivilegeWithdrawn => "privilege-withdrawn",
        }
    }

    pub(super) const fn to_rcgen(self) -> rcgen::RevocationReason {
        match self {
            Self::KeyCompromise => rcgen::RevocationReason::KeyCompromise,
            Self::Superseded => rcgen::RevocationReason::Superseded,
            Self::CessationOfOperation => rcgen::RevocationReason::CessationOfOperation,
            Self::AffiliationChanged => rcgen::RevocationReason::AffiliationChanged,
            Self::PrivilegeWithdrawn => rcgen::RevocationReason::PrivilegeWithdrawn,
        }
    }
}

/// The text was none of [`RevocationReason::ALL`].
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[error("{}", Phrase("client-parse-reason"))]
pub struct ParseReasonError;

impl FromStr for RevocationReason {
    type Err = ParseReasonError;

    fn from_str(text: &str) -> Result<Self, ParseReasonError> {
        Self::ALL.into_iter().find(|reason| reason.as_str() == text).ok_or(ParseReasonError)
    }
}

/// When and why a certificate was revoked.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct RevocationDetails {
    /// The time of the revocation, in Unix seconds.
    pub at: i64,
    /// The reason that was given for the revocation.
    pub reason: RevocationReason,
}
