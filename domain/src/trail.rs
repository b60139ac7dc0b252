//! What the audit trail says of each command and each read: where, what, upon what, by whom. How entries are chained, found
//! and written is the area `audit`.

use crate::id::*;
use crate::terms::Actor;
use crate::time::{ClusterTime, Interval};
use minicbor::{Decode, Encode};

/// Areas of the system, for rights and for filters.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Encode, Decode)]
#[cbor(index_only)]
#[expect(missing_docs, reason = "the names say it")]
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
    /// Retention, legal holds, erasures, and the rest of the officer's desk.
    #[n(13)]
    Privacy,
    /// The clinic's other computers and their restic repositories.
    #[n(14)]
    Backups,
}

/// What was done to an object.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Encode, Decode)]
#[cbor(index_only)]
#[expect(missing_docs, reason = "the names say it")]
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
    /// What was not finished is given up.
    #[n(10)]
    Discard,
    /// What nodes say of the copies that they hold.
    #[n(11)]
    NoteCopies,
    /// What nobody went on with ends, and its remains go.
    #[n(12)]
    Expire,
    /// It is again as it was.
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
    /// A patient's key is destroyed, or a node has removed what was left of it.
    #[n(26)]
    Erase,
    /// A manager extends provisional work.
    #[n(27)]
    Extend,
}

/// What an entry is about.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Encode, Decode)]
#[expect(missing_docs, reason = "the names say it")]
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
    /// All of a kind, as a list read by a search.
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

/// One line of the trail. Ids, roles and codes only: nothing that names a person, nothing clinical.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct AuditEntry {
    /// 1-based, without gaps, in the order of the log.
    #[n(0)]
    pub sequence: u64,
    /// Log index of the entry that caused it.
    #[n(1)]
    pub index: u64,
    /// When: the cluster's time, or the serving node's for a read.
    #[n(2)]
    pub at: ClusterTime,
    /// Who.
    #[n(3)]
    pub actor: Actor,
    /// Through which node.
    #[n(4)]
    pub via: NodeId,
    /// Area.
    #[n(5)]
    pub module: Module,
    /// Deed.
    #[n(6)]
    pub action: Action,
    /// Upon what.
    #[n(7)]
    pub object: Object,
    /// The object's version after it; 0 where there are none.
    #[n(8)]
    pub version: u32,
    /// Whose data.
    #[n(9)]
    pub patient: Option<PatientId>,
    /// In which unit.
    #[n(10)]
    pub unit: Option<UnitId>,
    /// The request, for writes.
    #[n(11)]
    pub request_id: Option<RequestId>,
    /// 0: done. Else the code of the refusal ([`crate::Rejection::code`]).
    #[n(12)]
    pub refusal: u32,
    /// BLAKE3 of the entry before; zeros for the first.
    #[n(13)]
    #[cbor(with = "minicbor::bytes")]
    pub previous: [u8; 32],
    /// When a unit that was cut off took the request; from level 5 on.
    #[n(14)]
    pub made_at: Option<ClusterTime>,
}
