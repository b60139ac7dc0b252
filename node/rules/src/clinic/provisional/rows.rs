//! Rows of provisional work.
//!
//! ```text
//! d0 request[16]                 DeliveryResultRow  d3 item[16] | step u32      PendingRequestRow
//! d1 item[16]                    PendingRow         d4 node u64                 the unit that the node serves
//! d2 unit[16] | item[16]         marker
//! ```
//! A pending item has the id of its first request. Its rows are deleted when a person resolves it.

use crate::base::id::{NodeId, PatientId, RequestId, UnitId};
use crate::base::time::ClusterTime;
use crate::base::view::{Changes, Order, View};
use crate::clinic::directory;
use crate::clinic::scan::row_readers;
use crate::model::audit_entry::Object;
use crate::model::row::{
    KeyRange, PAGE_ROWS_MAX, ViewResult, prefix, put, put_marker, read_range, row_keys, trailing_id,
};
use crate::model::values::{Actor, Sealed, Tag};
use crate::ops::keys::rows::KeyOwner;
use crate::ops::members;
use minicbor::{Decode, Encode};

/// The result of a provisional request.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Encode, Decode)]
pub struct DeliveryResultRow {
    /// Identifies the request's content.
    #[n(0)]
    pub tag: Tag,
    /// When the unit accepted the request.
    #[n(1)]
    pub made_at: ClusterTime,
    /// When `state` was last written.
    #[n(2)]
    pub decided_at: ClusterTime,
    #[n(3)]
    pub state: DeliveryState,
}

/// The state of a delivered request.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Encode, Decode)]
pub enum DeliveryState {
    /// The request took effect, or the state was already as it asked.
    #[n(0)]
    Confirmed {
        /// Replaces the request's provisional version in the requests that built on it.
        #[n(0)]
        version: u32,
    },
    /// The request waits for a person's decision.
    #[n(1)]
    Held {
        /// The pending item that holds the request.
        #[n(0)]
        pending: RequestId,
        /// The error code of the rejection.
        #[n(1)]
        code: u32,
    },
    /// A person applied the request.
    #[n(2)]
    Resolved,
    /// A person discarded the request.
    #[n(3)]
    Discarded,
    /// The request was rejected, and a person has nothing to decide, as with a sign-in.
    #[n(4)]
    Refused {
        /// The error code of the rejection.
        #[n(0)]
        code: u32,
    },
}

/// The subject of a pending item, which decides who may resolve the item.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Encode, Decode)]
#[cbor(index_only)]
pub enum PendingItemTopic {
    /// A booking, or a change of one.
    #[n(0)]
    Booking,
    /// A registration, or a correction of one.
    #[n(1)]
    Patient,
    /// The patient was registered, but another patient has the same CPF.
    #[n(2)]
    SameCpf,
    /// A record or a consent.
    #[n(3)]
    Chart,
    /// An image or a document. Its bytes are still in the outbox.
    #[n(4)]
    File,
    /// The end of a person's access.
    #[n(5)]
    Access,
    /// New objects were stored although their author had lost their access.
    #[n(6)]
    Review,
    /// Work may have been lost with a node or a damaged file.
    #[n(7)]
    Lost,
}

impl PendingItemTopic {
    /// Returns the name that operators and scripts see.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Booking => "booking",
            Self::Patient => "patient",
            Self::SameCpf => "same_cpf",
            Self::Chart => "chart",
            Self::File => "file",
            Self::Access => "access",
            Self::Review => "review",
            Self::Lost => "lost",
        }
    }
}

/// A pending item (*Pendência*): provisional work that waits for a person's decision.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct PendingRow {
    #[n(0)]
    pub id: RequestId,
    /// The unit in which the work was done.
    #[n(1)]
    pub unit: UnitId,
    #[n(2)]
    pub topic: PendingItemTopic,
    /// The error code of the rejection, or 0.
    #[n(3)]
    pub code: u32,
    /// When the item's first request was made.
    #[n(4)]
    pub made_at: ClusterTime,
    /// When the item's last request was made.
    #[n(5)]
    pub last_made_at: ClusterTime,
    /// When the item entered the Raft log.
    #[n(6)]
    pub opened_at: ClusterTime,
    /// The node that delivered the request.
    #[n(7)]
    pub node: NodeId,
    /// The author of the item's first request.
    #[n(8)]
    pub author: Actor,
    #[n(9)]
    pub patient: Option<PatientId>,
    /// The object that the item's requests concern.
    #[n(10)]
    pub object: Object,
    /// The patient with the same CPF.
    #[n(11)]
    pub other_patient: Option<PatientId>,
    /// The number of requests that the item stands for.
    #[n(12)]
    pub count: u32,
}

/// One request that a pending item holds.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct PendingRequestRow {
    #[n(0)]
    pub request: RequestId,
    /// The owner of the key that encrypts `content`: the patient, or the unit if the cluster does not know the patient.
    #[n(1)]
    pub owner: KeyOwner,
    /// The request as the outbox had it.
    #[n(2)]
    pub content: Sealed,
}

row_keys! {
    pub(super) fn delivery_result_row_key(request: RequestId) = REQUEST_RESULT;
    pub(super) fn pending_item_row_key(id: RequestId) = PENDING;
    pub(super) fn pending_by_unit_key(unit: UnitId, id: RequestId) = PENDING_BY_UNIT;
    pub(super) fn pending_request_row_key(id: RequestId, step: u32) = PENDING_STEP;
    pub(super) fn served_unit_row_key(node: NodeId) = SERVED_UNIT;
}

row_readers! {
    /// Returns the result of a provisional request; `None` until the request is delivered.
    pub fn delivery_result(request: RequestId) -> Option<DeliveryResultRow> = delivery_result_row_key;
    pub fn pending_item(id: RequestId) -> Option<PendingRow> = pending_item_row_key;
    /// Returns the unit that a node has declared that it serves.
    pub fn declared_served_unit(node: NodeId) -> Option<UnitId> = served_unit_row_key;
}

/// The open items of one unit or of all, in the order of their ids, at most `limit` (and [`PAGE_ROWS_MAX`]).
pub fn pending_items(
    view: &dyn View,
    unit: Option<UnitId>,
    after: Option<RequestId>,
    limit: usize,
) -> ViewResult<Vec<PendingRow>> {
    let range = match unit {
        Some(unit) => KeyRange::of_owner(prefix::PENDING_BY_UNIT, unit),
        None => KeyRange::of_kind(prefix::PENDING),
    };
    let rows = range.after_id(after).page(view, Order::Ascending, limit)?;
    let item_of = |key: &[u8]| pending_item(view, RequestId::from_bytes(trailing_id(key)?));
    // An item may be resolved between the two reads.
    rows.iter().filter_map(|(key, _)| item_of(key).transpose()).collect()
}

pub(super) fn put_pending_item(changes: &mut Changes, row: &PendingRow) {
    put(changes, pending_item_row_key(row.id), row);
    put_marker(changes, pending_by_unit_key(row.unit, row.id));
}

/// The requests that an item holds, in the order in which they were made.
pub fn pending_requests(view: &dyn View, id: RequestId) -> ViewResult<Vec<PendingRequestRow>> {
    read_range(view, KeyRange::of_owner(prefix::PENDING_STEP, id), Order::Ascending, PAGE_ROWS_MAX)
}

/// Returns the unit whose provisional work a node accepts: the declared unit, or else the one named like the node's site, or else
/// the one named like the node. An off-site node has none.
pub fn effective_served_unit(view: &dyn View, node: NodeId) -> ViewResult<Option<UnitId>> {
    let Some(row) = members::rows::node(view, node)?.filter(|row| row.description.keyed) else { return Ok(None) };
    if let Some(unit) = declared_served_unit(view, node)? {
        return Ok(Some(unit));
    }
    match directory::rows::unit_by_slug(view, &row.description.site)? {
        Some(unit) => Ok(Some(unit)),
        None => directory::rows::unit_by_slug(view, &row.description.name),
    }
}
