//! The identity in a certificate: one SPIFFE URI, parsed once at the edge and trusted from there on.
//!
//! ```text
//! spiffe://<cluster>/node/<number>               a node, by its Raft number
//! spiffe://<cluster>/node/new/<name>             a node that has no number yet: it may only ask to join
//! spiffe://<cluster>/unit/<unit>/<kind>/<name>   a person or a program of a unit, or of the whole cluster (`rede`)
//! ```
//! Each part is a slug: `[a-z0-9-]`, 1 to 64 characters. The issuer of a certificate chooses the slugs and must put no
//! personal data in them, because identities appear in logs, file names and the audit trail. This module does not
//! decide what an identity may *do*: the node's transport controls the planes, and `rules::engine::access` has the rights of
//! each kind.

use derive_more::Display;
use plantao_text::{Phrase, text};
use std::fmt;
use std::str::FromStr;

/// The maximum length of one part of an identity, in characters.
pub const SLUG_CHARS_MAX: usize = 64;

/// The maximum length of an identity: the scheme, four slugs, the word `unit` and separators. Longer texts are not parsed.
pub const URI_BYTES_MAX: usize = 320;

/// The reserved unit name that stands for all units of the cluster.
pub const WHOLE_CLUSTER: &str = "rede";

const SCHEME: &str = "spiffe://";

/// Why a text is not a valid identity. The error never quotes the text, because it is untrusted input.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum ParseIdentityError {
    /// The text is longer than [`URI_BYTES_MAX`].
    #[error("{}", text!("client-parse-identity-too-long", uri_bytes_max = URI_BYTES_MAX))]
    TooLong,
    /// The scheme is not `spiffe://`.
    #[error("{}", Phrase("client-parse-identity-scheme"))]
    Scheme,
    /// The cluster name is not a valid slug.
    #[error("{}", text!("client-parse-identity-cluster", value = _0))]
    Cluster(ParseSlugError),
    /// The path is neither `node/…` nor `unit/…`, or has too few or too many parts.
    #[error("{}", Phrase("client-parse-identity-shape"))]
    Shape,
    /// The node id is not a decimal number from 1, without sign or leading zero.
    #[error("{}", Phrase("client-parse-identity-node-number"))]
    NodeNumber,
    /// The unit name is not a valid slug.
    #[error("{}", text!("client-parse-identity-unit", value = _0))]
    Unit(ParseSlugError),
    /// The role is not one of [`ClientRole::ALL`].
    #[error("{}", Phrase("client-parse-identity-kind"))]
    Kind,
    /// The name at the end is not a valid slug.
    #[error("{}", text!("client-parse-identity-name", value = _0))]
    Name(ParseSlugError),
}

/// Why a text is not a valid slug.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum ParseSlugError {
    /// The text is empty.
    #[error("{}", Phrase("client-parse-slug-empty"))]
    Empty,
    /// The text is longer than [`SLUG_CHARS_MAX`].
    #[error("{}", text!("client-parse-slug-too-long", slug_chars_max = SLUG_CHARS_MAX))]
    TooLong,
    /// The text has a character other than lowercase letters, digits and hyphens.
    #[error("{}", Phrase("client-parse-slug-character"))]
    Character,
}

/// `[a-z0-9-]`, 1 to 64 characters: safe in a URI, a file name and a log.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Display)]
pub struct Slug(String);

impl Slug {
    /// Returns the slug as text.
    pub fn as_str(&self) -> &str {
        &self.0
    }
}

impl FromStr for Slug {
    type Err = ParseSlugError;

    fn from_str(text: &str) -> Result<Self, ParseSlugError> {
        if text.is_empty() {
            return Err(ParseSlugError::Empty);
        }
        if text.len() > SLUG_CHARS_MAX {
            return Err(ParseSlugError::TooLong);
        }
        if !text.bytes().all(|byte| matches!(byte, b'a'..=b'z' | b'0'..=b'9' | b'-')) {
            return Err(ParseSlugError::Character);
        }
        Ok(Self(text.to_owned()))
    }
}

impl fmt::Debug for Slug {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

/// The role of a person or a program, which determines its rights.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Display, strum::IntoStaticStr)]
#[display(rename_all = "lowercase")]
#[strum(serialize_all = "lowercase", const_into_str)]
pub enum ClientRole {
    /// Reception staff, who book appointments and register patients.
    Reception,
    /// A clinician, who reads and writes records.
    Clinician,
    /// Finance staff, who read the agenda.
    Finance,
    /// A manager, who runs a unit.
    Manager,
    /// An operator, who runs the cluster.
    Operator,
    /// An auditor, who reads the audit trail.
    Auditor,
    /// The data protection officer.
    Dpo,
    /// Clinic software.
    Integration,
    /// The web app, `plantao-web`, which has only the rights of the person who signed in.
    Web,
}

impl ClientRole {
    /// Every kind, in the order of the roles.
    pub const ALL: [Self; 9] = [
        Self::Reception,
        Self::Clinician,
        Self::Finance,
        Self::Manager,
        Self::Operator,
        Self::Auditor,
        Self::Dpo,
        Self::Integration,
        Self::Web,
    ];

    /// Returns the role's name as it appears in the URI.
    pub const fn as_str(self) -> &'static str {
        self.into_str()
    }
}

impl FromStr for ClientRole {
    type Err = ParseIdentityError;

    fn from_str(text: &str) -> Result<Self, ParseIdentityError> {
        Self::ALL.into_iter().find(|kind| kind.as_str() == text).ok_or(ParseIdentityError::Kind)
    }
}

/// Where a person or a program belongs.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub enum IdentityScope {
    /// Every unit: `rede` in the URI.
    Cluster,
    /// One unit, by its short name. Parsing never gives the name `rede` here.
    Unit(Slug),
}

impl IdentityScope {
    /// Returns the scope's name as it appears in the URI.
    pub fn as_str(&self) -> &str {
        match self {
            Self::Cluster => WHOLE_CLUSTER,
            Self::Unit(slug) => slug.as_str(),
        }
    }
}

impl FromStr for IdentityScope {
    type Err = ParseSlugError;

    fn from_str(text: &str) -> Result<Self, ParseSlugError> {
        if text == WHOLE_CLUSTER { Ok(Self::Cluster) } else { text.parse().map(Self::Unit) }
    }
}

/// The holder of a certificate: a node, a person or a program.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Display)]
pub enum Identity {
    /// A node with its Raft number.
    #[display("{SCHEME}{cluster}/node/{id}")]
    Node {
        /// Short name of the cluster.
        cluster: Slug,
        /// The Raft id, which starts at 1 and is never reused.
        id: u64,
    },
    /// A node that is not a member yet.
    #[display("{SCHEME}{cluster}/node/new/{name}")]
    NewNode {
        /// Short name of the cluster.
        cluster: Slug,
        /// The name that the operator chose for the node.
        name: Slug,
    },
    /// A person or a program.
    #[display("{SCHEME}{cluster}/unit/{}/{kind}/{name}", unit.as_str())]
    Unit {
        /// Short name of the cluster.
        cluster: Slug,
        /// One unit or the whole cluster.
        unit: IdentityScope,
        /// The role of the person or program.
        kind: ClientRole,
        /// A name without personal data, such as `balcao-1`.
        name: Slug,
    },
}

impl Identity {
    /// Returns the short name of the identity's cluster.
    pub fn cluster(&self) -> &Slug {
        match self {
            Self::Node { cluster, .. } | Self::NewNode { cluster, .. } | Self::Unit { cluster, .. } => cluster,
        }
    }

    /// Returns the Raft id if the identity is a member node.
    pub fn node_id(&self) -> Option<u64> {
        if let Self::Node { id, .. } = self { Some(*id) } else { None }
    }

    /// Whether the identity is a node, with or without a Raft id.
    pub fn is_node(&self) -> bool {
        matches!(self, Self::Node { .. } | Self::NewNode { .. })
    }

    /// The role, for people and programs.
    pub fn role(&self) -> Option<ClientRole> {
        if let Self::Unit { kind, .. } = self { Some(*kind) } else { None }
    }

    /// Returns the actor's id in the log and in the audit trail: the first 16 bytes of `BLAKE3("plantao actor" | uri)`.
    pub fn actor_id(&self) -> [u8; 16] {
        crate::id::digest_prefix(&["plantao actor", &self.to_string()])
    }
}

impl FromStr for Identity {
    type Err = ParseIdentityError;

    fn from_str(text: &str) -> Result<Self, ParseIdentityError> {
        if text.len() > URI_BYTES_MAX {
            return Err(ParseIdentityError::TooLong);
        }
        let rest = text.strip_prefix(SCHEME).ok_or(ParseIdentityError::Scheme)?;
        let parts: Vec<&str> = rest.split('/').collect();
        let (first, path) = parts.split_first().ok_or(ParseIdentityError::Shape)?;
        let cluster: Slug = first.parse().map_err(ParseIdentityError::Cluster)?;
        let parse_name = |name: &str| name.parse().map_err(ParseIdentityError::Name);
        match path {
            ["node", "new", name] => Ok(Self::NewNode { cluster, name: parse_name(name)? }),
            ["node", number] => Ok(Self::Node { cluster, id: node_number(number)? }),
            ["unit", unit, kind, name] => {
                let unit = unit.parse().map_err(ParseIdentityError::Unit)?;
                Ok(Self::Unit { cluster, unit, kind: kind.parse()?, name: parse_name(name)? })
            }
            _ => Err(ParseIdentityError::Shape),
        }
    }
}

/// `u64::from_str` also takes `+1` and `01`, which would give one node several spellings.
fn node_number(text: &str) -> Result<u64, ParseIdentityError> {
    text.parse().ok().filter(|_| !text.starts_with(['+', '0'])).ok_or(ParseIdentityError::NodeNumber)
}

impl fmt::Debug for Identity {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Display::fmt(self, f)
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    #[test]
    fn formatted_identity_parses_back_to_itself() {
        let mut texts = vec![
            "spiffe://clinica/node/1".to_owned(),
            "spiffe://clinica/node/18446744073709551615".to_owned(),
            "spiffe://clinica/node/new/cofre".to_owned(),
            "spiffe://clinica/unit/rede/operator/plantonista".to_owned(),
            format!("spiffe://{0}/unit/{0}/integration/{0}", "a".repeat(SLUG_CHARS_MAX)),
        ];
        texts.extend(ClientRole::ALL.map(|kind| format!("spiffe://c-1/unit/centro/{kind}/balcao-1")));
        for text in texts {
            assert_eq!(text.parse::<Identity>().unwrap().to_string(), text);
        }
        assert!(matches!(
            "spiffe://c/unit/rede/dpo/x".parse::<Identity>().unwrap(),
            Identity::Unit { unit: IdentityScope::Cluster, .. }
        ));
    }

    #[test]
    fn malformed_identity_is_refused_with_its_reason() {
        use ParseIdentityError as E;
        let long = "a".repeat(SLUG_CHARS_MAX + 1);
        for (text, error) in [
            ("", E::Scheme),
            ("https://c/node/1", E::Scheme),
            ("SPIFFE://c/node/1", E::Scheme),
            (" spiffe://c/node/1", E::Scheme),
            ("spiffe://", E::Cluster(ParseSlugError::Empty)),
            ("spiffe:///node/1", E::Cluster(ParseSlugError::Empty)),
            ("spiffe://C/node/1", E::Cluster(ParseSlugError::Character)),
            ("spiffe://c.d/node/1", E::Cluster(ParseSlugError::Character)),
            ("spiffe://c:443/node/1", E::Cluster(ParseSlugError::Character)),
            (&format!("spiffe://{long}/node/1"), E::Cluster(ParseSlugError::TooLong)),
            ("spiffe://c", E::Shape),
            ("spiffe://c/", E::Shape),
            ("spiffe://c/node", E::Shape),
            ("spiffe://c/node/1/", E::Shape),
            ("spiffe://c/node/1/2/3", E::Shape),
            ("spiffe://c//node/1", E::Shape),
            ("spiffe://c/Node/1", E::Shape),
            ("spiffe://c/node/", E::NodeNumber),
            ("spiffe://c/node/0", E::NodeNumber),
            ("spiffe://c/node/01", E::NodeNumber),
            ("spiffe://c/node/+1", E::NodeNumber),
            ("spiffe://c/node/-1", E::NodeNumber),
            ("spiffe://c/node/1?x", E::NodeNumber),
            ("spiffe://c/node/18446744073709551616", E::NodeNumber),
            ("spiffe://c/node/new", E::NodeNumber),
            ("spiffe://c/node/new/", E::Name(ParseSlugError::Empty)),
            ("spiffe://c/unit/a/reception", E::Shape),
            ("spiffe://c/unit/a/reception/x/y", E::Shape),
            ("spiffe://c/unit//reception/x", E::Unit(ParseSlugError::Empty)),
            ("spiffe://c/unit/a/owner/x", E::Kind),
            ("spiffe://c/unit/a/reception/", E::Name(ParseSlugError::Empty)),
            ("spiffe://c/unit/a/reception/../x", E::Shape),
            ("spiffe://c/unit/a/reception/é", E::Name(ParseSlugError::Character)),
            ("spiffe://c/unit/a/reception/x%2e", E::Name(ParseSlugError::Character)),
            ("spiffe://c/unit/a/reception/x\0", E::Name(ParseSlugError::Character)),
            (&format!("spiffe://c/{}", "a".repeat(URI_BYTES_MAX)), E::TooLong),
        ] {
            assert_eq!(text.parse::<Identity>(), Err(error), "{text:?}");
        }
    }

    #[test]
    fn actor_id_is_a_digest_of_the_identity_uri() {
        let identity: Identity = "spiffe://c/unit/centro/clinician/consultorio-2".parse().unwrap();
        let expected = blake3::hash(b"plantao actorspiffe://c/unit/centro/clinician/consultorio-2");
        assert_eq!(identity.actor_id(), expected.as_bytes()[..16]);
        let other: Identity = "spiffe://c/unit/centro/clinician/consultorio-3".parse().unwrap();
        assert_ne!(identity.actor_id(), other.actor_id());
    }
}
