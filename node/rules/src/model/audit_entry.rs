//! The entry that the audit trail records for each command and each read: area, action, object and actor. The area `audit`
//! chains, writes and finds the entries.

use crate::base::id::*;
use crate::base::time::{ClusterTime, Interval};
use crate::model::values::Actor;
use minicbor::{Decode, Encode};

/// Areas of the system, for rights and for filters.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Encode, Decode)]
#[cbor(index_only)]
pub enum Module {
    #[n(0)]
    Directory,
    #[n(1)]
    Patients,
    #[n(2)]
    Agenda,
    #[n(3)]
    Records,
    #[n(4)]
    Consents,
    #[n(5)]
    Audit,
    #[n(6)]
    Cluster,
    #[n(7)]
    Keys,
    #[n(8)]
    Images,
    #[n(9)]
    People,
    /// Documents in patients' charts.
    #[n(10)]
    Documents,
    #[n(11)]
    UnitDocuments,
    /// Provisional work that waits for a person.
    #[n(12)]
    Pending,
    /// Retention, legal holds, erasures, and the rest of the data protection officer's work.
    #[n(13)]
    Privacy,
    /// The clinic's other computers and their restic repositories.
    #[n(14)]
    Backups,
}

/// The action that an audit entry records.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Encode, Decode)]
#[cbor(index_only)]
pub enum Action {
    #[n(0)]
    Read,
    #[n(1)]
    Create,
    #[n(2)]
    Amend,
    #[n(3)]
    Move,
    #[n(4)]
    ChangeState,
    #[n(5)]
    Revoke,
    #[n(6)]
    Encaixe,
    #[n(7)]
    Join,
    #[n(8)]
    HandKey,
    /// An image becomes visible.
    #[n(9)]
    Commit,
    /// Unfinished work is given up.
    #[n(10)]
    Discard,
    /// A node reports on the copies that it holds.
    #[n(11)]
    NoteCopies,
    /// Abandoned work expires, and its remains are deleted.
    #[n(12)]
    Expire,
    /// An object returns to an earlier state.
    #[n(13)]
    Restore,
    /// A recovery drill begins or ends.
    #[n(14)]
    Drill,
    #[n(15)]
    Merge,
    #[n(16)]
    Separate,
    #[n(17)]
    SignIn,
    #[n(18)]
    SignOut,
    #[n(19)]
    Confirm,
    #[n(20)]
    Reset,
    #[n(21)]
    Review,
    #[n(22)]
    Emergency,
    #[n(23)]
    Block,
    /// A file is taken out of use, and kept.
    #[n(24)]
    Withdraw,
    /// A provisional request is set aside for a person to decide.
    #[n(25)]
    Hold,
    /// A patient's key is destroyed, or a node has purged the remains of that key.
    #[n(26)]
    Erase,
    /// A manager extends provisional work.
    #[n(27)]
    Extend,
}

/// The object of an audit entry.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Encode, Decode)]
pub enum Object {
    #[n(0)]
    Cluster,
    #[n(1)]
    Node(#[n(0)] NodeId),
    #[n(2)]
    Unit(#[n(0)] UnitId),
    #[n(3)]
    Practitioner(#[n(0)] PractitionerId),
    #[n(4)]
    Room(#[n(0)] RoomId),
    #[n(5)]
    Patient(#[n(0)] PatientId),
    #[n(6)]
    Appointment(#[n(0)] AppointmentId),
    #[n(7)]
    Record(#[n(0)] RecordId),
    #[n(8)]
    Consent(#[n(0)] ConsentId),
    /// Several objects of one kind, such as the result of a search.
    #[n(9)]
    Many,
    #[n(10)]
    Image(#[n(0)] ImageId),
    #[n(13)]
    Document(#[n(0)] ImageId),
    #[n(11)]
    Person(#[n(0)] ActorId),
    #[n(14)]
    Pending(#[n(0)] RequestId),
    #[n(15)]
    Computer(#[n(0)] ComputerId),
    #[n(16)]
    CopyRequest(#[n(0)] MatterId),
    #[n(17)]
    Alert(#[n(0)] MatterId),
    #[n(18)]
    Incident(#[n(0)] MatterId),
    #[n(19)]
    AccessReview(#[n(0)] MatterId),
    /// Days of a unit's agenda with patients' names, as the rows were at `as_of`.
    #[n(12)]
    Agenda {
        #[n(0)]
        unit: UnitId,
        #[n(1)]
        days: Interval,
        #[n(2)]
        as_of: ClusterTime,
    },
}

/// One entry of the audit trail. It holds only ids, roles and codes: nothing that names a person, and nothing clinical.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct AuditEntry {
    /// 1-based, without gaps, in the order of the log.
    #[n(0)]
    pub sequence: u64,
    /// The index of the log entry that caused this audit entry.
    #[n(1)]
    pub index: u64,
    /// The cluster time, or for a read the time of the node that served it.
    #[n(2)]
    pub at: ClusterTime,
    #[n(3)]
    pub actor: Actor,
    /// The node that handled the request.
    #[n(4)]
    pub via: NodeId,
    #[n(5)]
    pub module: Module,
    #[n(6)]
    pub action: Action,
    #[n(7)]
    pub object: Object,
    /// The object's version after the action; 0 for objects without versions.
    #[n(8)]
    pub version: u32,
    #[n(9)]
    pub patient: Option<PatientId>,
    #[n(10)]
    pub unit: Option<UnitId>,
    /// Set for writes.
    #[n(11)]
    pub request_id: Option<RequestId>,
    /// 0 for success, otherwise the error code of the rejection ([`crate::Rejection::code`]).
    #[n(12)]
    pub refusal: u32,
    /// BLAKE3 of the previous entry; zeros for the first.
    #[n(13)]
    #[cbor(with = "minicbor::bytes")]
    pub previous: [u8; 32],
    /// When a cut-off unit accepted the request; from level 5 on.
    #[n(14)]
    pub made_at: Option<ClusterTime>,
}
