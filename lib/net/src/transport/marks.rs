//! A certificate's properties beyond its identity. They are in the subject's `description`, where `openssl x509` shows them:
//!
//! ```text
//! plantao leased names=reception,clinician
//! ```

use crate::identity::ClientRole;
use std::fmt;

/// X.520 `description`.
pub(crate) const DESCRIPTION_OID: [u64; 4] = [2, 5, 4, 13];

/// Properties that the CA gave a certificate.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct CertificateProperties {
    /// A leased certificate lasts as long as its root, and nodes accept it only while the replicated state admits it.
    pub leased: bool,
    /// The roles of the people in whose name this program may act.
    pub may_name: Vec<ClientRole>,
}

impl CertificateProperties {
    /// Parses the marks in a subject's description. Ignores unknown words, and descriptions written by other CAs.
    pub(crate) fn parse(text: &str) -> Self {
        let words = || text.strip_prefix("plantao ").unwrap_or_default().split(' ');
        let roles = words().filter_map(|word| word.strip_prefix("names=")).flat_map(|roles| roles.split(','));
        Self {
            leased: words().any(|word| word == "leased"),
            may_name: roles.filter_map(|role| role.parse().ok()).collect(),
        }
    }
}

/// Formats the marks for a subject's description. The text is empty if there are no marks.
impl fmt::Display for CertificateProperties {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if *self != Self::default() {
            f.write_str(if self.leased { "plantao leased" } else { "plantao" })?;
        }
        let roles: Vec<&str> = self.may_name.iter().map(|role| role.as_str()).collect();
        if roles.is_empty() { Ok(()) } else { write!(f, " names={}", roles.join(",")) }
    }
}
