//! When and why a certificate was revoked, as the index records it.

use plantao_text::Phrase;
use serde::{Deserialize, Serialize};

/// Why a certificate is revoked, as RFC 5280 section 5.3.1 names it.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize, strum::IntoStaticStr, strum::EnumString)]
#[serde(rename_all = "kebab-case")]
#[strum(serialize_all = "kebab-case", const_into_str, parse_err_ty = ParseReasonError, parse_err_fn = unknown_reason)]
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
    /// Returns the reason as the index and the command line spell it.
    pub const fn as_str(self) -> &'static str {
        self.into_str()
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

/// The text names no [`RevocationReason`].
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[error("{}", Phrase("client-parse-reason"))]
pub struct ParseReasonError;

const fn unknown_reason(_: &str) -> ParseReasonError {
    ParseReasonError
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
