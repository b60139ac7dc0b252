//! The request layer, between the services and the log. It checks permissions, encrypts and decrypts content, and records reads
//! for the audit trail.
//!
//! ```text
//! write: Draft ─► rights ─► encrypt ─► Envelope ─► forward to the leader ─► Outcome
//!        a unit that is cut off: Draft ─► forecast ─► outbox (`outbox`)
//! read:  rights ─► read index or staleness ─► rows ─► note in the journal (synced) ─► decrypt ─► answer
//! ```
//! [`Requests`] has the steps that all features share, and each feature adds a handle of its own.
//! No service writes a row, and none reads encrypted bytes. The modules here import no feature.

pub(super) mod batch;
pub mod board;
pub mod booking_details;
pub mod caller;
pub(super) mod client_clock;
pub(super) mod clock_ahead;
pub(super) mod content;
pub mod deadline;
pub(super) mod draft;
pub(super) mod error;
pub(crate) mod frames;
pub(crate) mod index;
pub mod keys;
pub(crate) mod lists;
pub(super) mod node_proposals;
pub mod profiles;
pub mod provisional;
pub(super) mod read;
pub(super) mod roles;
pub(super) mod write;

pub use caller::Caller;
pub use content::{DemographicsContent, DirectoryContent, ImageContent, ImageDigests};
pub use draft::Draft;
pub use error::{Error, Result};
pub use node_proposals::{node_actor, node_envelope, propose_as_node, submit_journal_entries};
pub use read::{Consistency, DecryptedPatient, DecryptedRecord, ReadPosition};
pub use write::{DeadlineAndNow, RequestHeader, WriteResult};

use crate::journal::Journal;
use crate::pipeline::index::SearchIndex;
use crate::pipeline::provisional::Outbox;
use crate::pipeline::provisional::forecast::ForecastView;
use plantao_net::identity::{ClientRole, Identity, IdentityScope};
use plantao_node_base::clock::SharedClock;
use plantao_node_base::entropy::{Entropy, SharedEntropy};
use plantao_node_base::work::{TaskHandle, blocking};
use plantao_node_raft::consensus::{Consensus, Forwarder};
use plantao_node_rules::clinic::audit::{Action, Module};
use plantao_node_rules::cluster::NodeRow;
use plantao_node_rules::engine::access::{AccessDecision, check_access};
use plantao_node_rules::security::dpo::AffectedScope;
use plantao_node_rules::{Actor, ActorId, ClusterTime, NodeId, PatientId, Rejection, Role, UnitId, rows};
use plantao_node_store::crypto::Keyring;
use plantao_node_store::storage::state::StateStore;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Mutex};
use std::time::Duration;
use tokio::sync::Semaphore;
use tokio::time::Instant;

/// How long one request may take inside this node.
pub const REQUEST_TIME_MAX: Duration = Duration::from_secs(10);
/// Limit on the password hashes that run at once.
const CHECKS_AT_ONCE: usize = 2;

/// The components that the request layer uses.
pub struct RequestsDependencies {
    pub node: NodeId,
    pub consensus: Consensus,
    /// Forwards proposals to the leader.
    pub forwarder: Forwarder,
    pub state: Arc<dyn StateStore>,
    pub keyring: Arc<Keyring>,
    /// Records reads until they reach the audit trail.
    pub journal: Journal,
    pub clock: SharedClock,
    pub entropy: SharedEntropy,
    /// Limit on concurrent requests.
    pub requests_max: usize,
    /// A unit counts as treating a patient who has a booking or record there within this time of now.
    pub treats_within: Duration,
    pub outbox: Outbox,
}

/// The actor of a read, and the log position that its answer reflects.
pub type ReadContext = (Actor, ReadPosition);

/// A handle to the request layer. Cheap to clone. It sees the node's rows, or a forecast: see [`Requests::with_view_for`].
#[derive(Clone)]
pub struct Requests {
    pub(crate) shared: Arc<SharedState>,
    /// `None` for a handle that sees only the committed rows.
    pub(crate) forecast_view: Option<ForecastView>,
}

pub struct SharedState {
    pub(crate) parts: RequestsDependencies,
    pub(crate) permits: Semaphore,
    pub(crate) index: SearchIndex,
    pub(crate) decided_requests: clock_ahead::DecidedRequestsCache,
    pub(crate) sessions: SignInState,
    /// The rest of the list of affected patients that is being read page by page.
    pub(crate) affected: Mutex<Option<UnreadAffectedPatients>>,
}

/// The sign-in state that one node keeps in memory.
pub(crate) struct SignInState {
    pub(crate) checks: Arc<Semaphore>,
    /// Failed attempts while cut off. The map has at most one entry for each person with a session.
    pub(crate) cut_off_tries: Mutex<BTreeMap<ActorId, (u32, Instant)>>,
}

impl Default for SignInState {
    fn default() -> Self {
        Self { checks: Arc::new(Semaphore::new(CHECKS_AT_ONCE)), cut_off_tries: Mutex::default() }
    }
}

pub(crate) struct UnreadAffectedPatients {
    pub(crate) scope: AffectedScope,
    pub(crate) after: Option<PatientId>,
    /// The last audit trail entry that the list reflects.
    pub(crate) seen: u64,
    pub(crate) patients: BTreeSet<PatientId>,
}

/// Declares a feature's handle. It borrows a [`Requests`] and dereferences to it, so the feature's methods can use the shared
/// ones, while a module that uses the feature must import it.
macro_rules! handle {
    ($(#[$comment:meta])* $visibility:vis struct $name:ident;) => {
        $(#[$comment])*
        $visibility struct $name<'a> {
            requests: &'a $crate::pipeline::Requests,
        }

        impl<'a> $name<'a> {
            $visibility const fn new(requests: &'a $crate::pipeline::Requests) -> Self {
                Self { requests }
            }
        }

        impl std::ops::Deref for $name<'_> {
            type Target = $crate::pipeline::Requests;

            fn deref(&self) -> &Self::Target {
                self.requests
            }
        }
    };
}
pub(crate) use handle;

impl Requests {
    pub fn new(parts: RequestsDependencies) -> Self {
        let permits = Semaphore::new(parts.requests_max);
        let (index, sessions, affected, decided_requests) = Default::default();
        let inner = SharedState { parts, permits, index, sessions, affected, decided_requests };
        Self { shared: Arc::new(inner), forecast_view: None }
    }

    pub fn node(&self) -> NodeId {
        self.shared.parts.node
    }

    /// Returns the committed state, without provisional work. A read for a caller uses [`Requests::view`].
    pub fn state(&self) -> &Arc<dyn StateStore> {
        &self.shared.parts.state
    }

    pub fn consensus(&self) -> &Consensus {
        &self.shared.parts.consensus
    }

    pub fn journal(&self) -> &Journal {
        &self.shared.parts.journal
    }

    pub fn keyring(&self) -> &Arc<Keyring> {
        &self.shared.parts.keyring
    }

    pub fn clock(&self) -> &SharedClock {
        &self.shared.parts.clock
    }

    pub(crate) fn entropy(&self) -> &dyn Entropy {
        &*self.shared.parts.entropy
    }

    pub(crate) fn applied_index(&self) -> u64 {
        self.consensus().applied_progress().index
    }

    /// Returns the error for a rejection that this node has found in its own rows, without a log entry.
    pub(crate) fn rejected(&self, rejection: Rejection) -> Error {
        Error::Rejected(rejection, self.applied_index())
    }

    /// Runs `work` on a thread that may block, with a clone of this handle.
    pub(crate) fn blocking<T: Send + 'static>(&self, work: impl FnOnce(&Self) -> T + Send + 'static) -> TaskHandle<T> {
        let requests = self.clone();
        blocking(move || work(&requests))
    }

    pub(crate) fn profiles(&self) -> profiles::Profiles<'_> {
        profiles::Profiles::new(self)
    }

    pub(crate) fn acquire_permit(&self) -> Result<tokio::sync::SemaphorePermit<'_>> {
        self.shared.permits.try_acquire().map_err(|_| Error::Busy)
    }

    /// Returns the actor for a certificate's identity. If the certificate is limited to one unit, that unit must be registered.
    ///
    /// # Errors
    /// The unit is not known on this node.
    pub fn actor_of_identity(&self, identity: &Identity) -> Result<Actor> {
        let Identity::Unit { unit: scope, kind, .. } = identity else { return Ok(node_actor(identity)) };
        let id = ActorId::from_bytes(identity.actor_id());
        let unit = match scope {
            IdentityScope::Cluster => None,
            IdentityScope::Unit(slug) => Some(self.unit_by_slug(slug.as_str())?),
        };
        Ok(Actor { id, role: role_of(*kind).ok_or(Error::Denied)?, unit, via_program: None })
    }

    /// Returns the actor if it may administer the cluster, for example to switch over or to admit nodes.
    ///
    /// # Errors
    /// [`Error::Denied`] for everybody else.
    pub fn authorize_operator(&self, identity: &Identity) -> Result<Actor> {
        let actor = self.actor_of_identity(identity).map_err(|error| match error {
            // The caller is a manager of a unit that this node does not know yet, which gives no operator permission.
            Error::UnknownUnit => Error::Denied,
            other => other,
        })?;
        if is_allowed(&actor, Module::Cluster, Action::Amend, None) { Ok(actor) } else { Err(Error::Denied) }
    }

    /// Returns the operators' leadership policy, as this node's rows have it.
    ///
    /// # Errors
    /// The state cannot be read.
    pub fn leadership_policy(&self) -> Result<plantao_node_rules::ops::leadership::LeadershipPolicy> {
        Ok(rows::leadership_policy(&**self.state())?)
    }

    /// Returns the support contact that staff should call.
    pub fn support_contact(&self) -> Result<String> {
        Ok(rows::mail_settings(&**self.state())?.contact)
    }

    /// Returns the cluster's format level as this node's rows have it. The real level may already be higher.
    ///
    /// # Errors
    /// The state cannot be read.
    pub fn format_level(&self) -> Result<u32> {
        Ok(plantao_node_rules::ops::upgrade::level(&**self.state())?)
    }

    /// Returns every node that ever joined, as it described itself at that time.
    ///
    /// # Errors
    /// The state cannot be read.
    pub fn all_nodes(&self) -> Result<Vec<(NodeId, NodeRow)>> {
        Ok(rows::every_node(&**self.state())?)
    }

    pub(crate) fn unit_by_slug(&self, slug: &str) -> Result<UnitId> {
        rows::unit_by_slug(&**self.state(), slug)?.ok_or(Error::UnknownUnit)
    }
}

pub(crate) fn is_allowed(actor: &Actor, module: Module, action: Action, unit: Option<UnitId>) -> bool {
    check_access(actor, module, action, unit) == AccessDecision::Allowed
}

pub(crate) fn add_ms(time: ClusterTime, by_ms: i64) -> ClusterTime {
    ClusterTime::saturating_from_millis(time.millis().saturating_add(by_ms))
}

pub fn role_of(kind: ClientRole) -> Option<Role> {
    Some(match kind {
        ClientRole::Web => return None,
        ClientRole::Reception => Role::Reception,
        ClientRole::Clinician => Role::Clinician,
        ClientRole::Finance => Role::Finance,
        ClientRole::Manager => Role::Manager,
        ClientRole::Operator => Role::Operator,
        ClientRole::Auditor => Role::Auditor,
        ClientRole::Dpo => Role::Dpo,
        ClientRole::Integration => Role::Integration,
    })
}
