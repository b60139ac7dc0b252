//! Value types that the commands and rows of several areas share: encrypted frames, keyed digests and actors. They contain no
//! rules. Their CBOR indexes are part of the replicated format, like those of the commands.

use crate::base::id::{ActorId, UnitId};
use minicbor::{Decode, Encode};

pub use plantao_node_types::keys::{Sealed, Tag};

/// A caller's role, which decides its permissions. The role comes from the caller's certificate.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Encode, Decode)]
#[cbor(index_only)]
pub enum Role {
    /// Books, moves, registers patients; reads no record.
    #[n(0)]
    Reception,
    /// Reads and writes records.
    #[n(1)]
    Clinician,
    /// Reads the agenda.
    #[n(2)]
    Finance,
    /// Runs a unit: agenda, directory, overbooking (*encaixe*).
    #[n(3)]
    Manager,
    /// Runs the cluster; sees no clinical content.
    #[n(4)]
    Operator,
    /// Reads the audit trail.
    #[n(5)]
    Auditor,
    /// Data protection officer: audit, consents.
    #[n(6)]
    Dpo,
    /// A program that acts for a unit's clinic software.
    #[n(7)]
    Integration,
    /// A node of the cluster, for the commands that it proposes on its own.
    #[n(8)]
    Node,
}

/// The author of a request. `unit` is `None` for an identity of the whole cluster.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Encode, Decode)]
pub struct Actor {
    /// Digest of the certificate identity.
    #[n(0)]
    pub id: ActorId,
    /// From the certificate.
    #[n(1)]
    pub role: Role,
    /// From the certificate.
    #[n(2)]
    pub unit: Option<UnitId>,
    /// Set if the actor is a person; from format level 4 on.
    #[n(3)]
    pub via_program: Option<ViaProgram>,
}

impl Actor {
    /// Whether the actor may see the part of a chart that `unit` wrote. A person sees the whole chart; a program of one unit sees
    /// only that unit's part.
    pub(crate) fn may_see_chart_of(&self, unit: UnitId) -> bool {
        self.via_program.is_some() || self.unit.is_none_or(|own| own == unit)
    }
}

/// The program through which a person acts.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Encode, Decode)]
pub struct ViaProgram {
    /// The actor id of the program's certificate.
    #[n(0)]
    pub program: ActorId,
    /// The program asserted the person's identity. The person did not sign in with Plantão.
    #[n(1)]
    pub is_asserted: bool,
}

/// The life cycle of an appointment. The first three occupy their slot; cancelled and no-show free it.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Encode, Decode)]
#[cbor(index_only)]
pub enum AppointmentState {
    #[n(0)]
    Booked,
    /// The patient has arrived.
    #[n(1)]
    Arrived,
    /// The appointment took place.
    #[n(2)]
    Closed,
    /// Called off, by either side.
    #[n(3)]
    Cancelled,
    /// The patient did not come.
    #[n(4)]
    NoShow,
}
