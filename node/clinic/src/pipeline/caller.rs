//! The caller of a request, as its certificate and its metadata name it. `crate::calls` determines its actor.

use crate::pipeline::{Error, Result};
use plantao_net::identity::ClientRole;
use plantao_net::transport::Leaf;
use plantao_node_rules::command::Tag;
use plantao_node_rules::{ActorId, ImportId};
use std::borrow::Cow;
use std::sync::Arc;

/// The caller of a request on the public port.
#[derive(Clone)]
pub struct Caller {
    pub leaf: Arc<Leaf>,
    pub person: Option<CallerCredential>,
    /// The short name of the unit in which the person acts.
    pub unit: Option<String>,
    /// Whether the call opts in to provisional work.
    pub accepts_provisional: bool,
    /// The import that the call's writes belong to. Such a call never opts in to provisional work.
    pub import: Option<ImportId>,
}

#[derive(Clone)]
pub enum CallerCredential {
    Session(SecretToken),
    /// A program that has signed in with its secret, and not a person.
    Program(SecretToken),
    Asserted {
        id: String,
        kind: ClientRole,
        name: String,
    },
}

impl Caller {
    /// Returns the bytes that a request's tag covers. The same message in another import is a different request.
    pub(crate) fn tagged_bytes<'a>(&self, message: &'a [u8]) -> Cow<'a, [u8]> {
        self.import.map_or(Cow::Borrowed(message), |import| [message, import.as_bytes()].concat().into())
    }

    /// Refuses every caller except the web app, because only the web app may handle passwords and sessions.
    pub fn check_is_web_app(&self) -> Result {
        if self.leaf.identity.role() == Some(ClientRole::Web) { Ok(()) } else { Err(Error::Denied) }
    }
}

/// The token of a session or an invitation.
#[derive(Clone, Copy)]
pub struct SecretToken {
    pub person: ActorId,
    pub digest: Tag,
}
