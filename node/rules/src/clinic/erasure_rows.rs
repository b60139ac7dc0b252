//! Rows of retention and erasure. No row names a person. They are in a module below `privacy`, because imports read them too.
//!
//! ```text
//! e0 patient[16]      HoldRow             e4 node u64           OutboxDrained
//! e1 number u32       ErasureRow          e5 key id[16]         ClusterTime: the erasure list
//! e2 patient[16]      u32: its erasure    e7 kind u8 | id[16]   ClusterTime: a node or copy was declared destroyed or stolen
//! e3                  PrivacyHead
//! ```

use crate::base::id::{CopyId, KeyId, NodeId, PatientId};
use crate::base::time::ClusterTime;
use crate::base::view::{Order, View};
use crate::clinic::scan::row_readers;
use crate::model::row::{
    Edit, KeyRange, PAGE_ROWS_MAX, ViewResult, decode, for_each_row, key, prefix, read_range, row_keys, trailing_id,
};
use crate::model::values::{Actor, Sealed, Tag};
use minicbor::{Decode, Encode};

/// The minimum retention period of a chart, by Lei 13.787/2018, art. 6.
pub const CHART_YEARS_MIN: u16 = 20;

/// The erasure state that every write must check, kept in one small row.
#[derive(Clone, Default, PartialEq, Eq, Debug, Encode, Decode)]
pub struct PrivacyHead {
    /// The number of the newest erasure.
    #[n(0)]
    pub last_number: u32,
    /// The erasures that are undecided, or whose rows are being deleted.
    #[n(1)]
    pub open: Vec<u32>,
    /// The open erasures that hide their patients.
    #[n(2)]
    pub hiding: Vec<u32>,
    /// The clinic's own retention period for charts.
    #[n(3)]
    pub chart_years: Option<u16>,
    /// The length of the erasure list.
    #[n(4)]
    pub list_length: u64,
    /// The newest signature of the erasure list.
    #[n(5)]
    pub signature: Option<ListSignature>,
    /// The cluster incarnation in which the data protection officer last confirmed that no newer erasure list exists.
    #[n(6)]
    pub list_checked_incarnation: u32,
}

impl PrivacyHead {
    /// How long a chart is kept after its last entry.
    pub fn chart_years(&self) -> u16 {
        self.chart_years.unwrap_or(CHART_YEARS_MIN)
    }
}

/// The signature of the erasure list. It is stored so that a node without the root key can send the signed list.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct ListSignature {
    /// The length of the list that was signed.
    #[n(0)]
    pub list_length: u64,
    /// The time up to which the list claims to be complete.
    #[n(1)]
    pub until: ClusterTime,
    /// The cluster's public key that verifies the signature.
    #[n(2)]
    pub cluster_key: Tag,
    /// An Ed25519 signature.
    #[cbor(n(3), with = "minicbor::bytes")]
    pub signature: [u8; 64],
}

/// A legal hold. It blocks the erasure of every registration of the person.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct HoldRow {
    #[n(0)]
    pub at: ClusterTime,
    /// The data protection officer who set the hold.
    #[n(1)]
    pub by: Actor,
    /// Encrypted under the patient's key.
    #[n(2)]
    pub reason: Sealed,
    /// The first of the two people needed to lift the hold. `privacy::first_lift_approver` says whether that approval still counts.
    #[n(3)]
    pub lifted_by: Option<Actor>,
}

/// Why patients are erased.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Encode, Decode)]
#[cbor(index_only)]
pub enum ErasureReason {
    /// The patients' retention period is over.
    #[n(0)]
    Expired,
    /// The patients asked for erasure (LGPD, art. 18). A request shortens the retention period only for people without a chart.
    #[n(1)]
    Request,
    /// The cluster's own erasure list says that the patients were erased before a restore.
    #[n(2)]
    Listed,
    /// A list that the cluster cannot verify says that the patients were erased. They are hidden until two people decide.
    #[n(3)]
    Doubted,
}

/// One registration in an erasure.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Encode, Decode)]
pub struct ErasureTarget {
    #[n(0)]
    pub patient: PatientId,
    /// Whether the person has a chart.
    #[n(1)]
    pub has_chart: bool,
    /// The time from which the retention period counts.
    #[n(2)]
    pub last_entry: ClusterTime,
}

/// The reason why an erasure was cancelled.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Encode, Decode)]
#[cbor(index_only)]
pub enum CancellationCause {
    /// A person cancelled the erasure.
    #[n(0)]
    Person,
    /// A legal hold was set.
    #[n(1)]
    Hold,
    /// Somebody wrote data about one of the patients, or the retention period no longer allows the erasure.
    #[n(2)]
    PatientChanged,
    /// The requester or the confirming manager lost their access, or had it reset.
    #[n(3)]
    AccessChanged,
    /// The cluster was restored.
    #[n(4)]
    Restore,
}

/// The progress of an erasure.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Encode, Decode)]
pub enum ErasureProgress {
    /// The erasure waits for a manager's confirmation.
    #[n(0)]
    Requested,
    /// The erasure is confirmed, and waits until the wait clock reaches this minute.
    #[n(1)]
    Waiting(#[n(0)] u64),
    /// Nothing was erased.
    #[n(2)]
    Cancelled(#[n(0)] ClusterTime, #[n(1)] CancellationCause),
    /// The keys are destroyed.
    #[n(3)]
    Erased {
        #[n(0)]
        at: ClusterTime,
        /// Set once the rows are deleted too. It is the number of the purge that removes keys and rows from the nodes' files.
        #[n(1)]
        purge: Option<u64>,
    },
}

/// One erasure. The row stays for ever, because the report is made from it.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct ErasureRow {
    /// The cluster's erasures are numbered from 1.
    #[n(0)]
    pub number: u32,
    #[n(1)]
    pub basis: ErasureReason,
    /// Every registration of the people to erase.
    #[n(2)]
    pub patients: Vec<ErasureTarget>,
    #[n(3)]
    pub opened_at: ClusterTime,
    /// The data protection officer who requested the erasure. `None` for a doubted erasure that no officer has taken up.
    #[n(4)]
    pub requested_by: Option<Actor>,
    /// The manager who confirmed the erasure, and when.
    #[n(5)]
    pub confirmed: Option<(Actor, ClusterTime)>,
    /// The person who cancelled the erasure, or the first of the two people needed to cancel a doubted one.
    #[n(6)]
    pub cancelled_by: Option<Actor>,
    #[n(7)]
    pub stage: ErasureProgress,
    /// The names of the sources that the patients were imported from. An unnamed source is an empty string.
    #[n(8)]
    pub sources: Vec<String>,
}

impl ErasureRow {
    /// Whether the erasure can still be cancelled.
    pub const fn is_undecided(&self) -> bool {
        matches!(self.stage, ErasureProgress::Requested | ErasureProgress::Waiting(_))
    }

    pub(crate) fn new(
        view: &dyn View,
        basis: ErasureReason,
        patients: Vec<ErasureTarget>,
        at: ClusterTime,
    ) -> ViewResult<Self> {
        Ok(Self {
            number: privacy_head(view)?.last_number.saturating_add(1),
            basis,
            patients,
            opened_at: at,
            requested_by: None,
            confirmed: None,
            cancelled_by: None,
            stage: ErasureProgress::Requested,
            sources: Vec::new(),
        })
    }

    /// Writes the row, and updates `PrivacyHead` and the index by patient to match the erasure's stage.
    pub(crate) fn save(&self, edit: &mut Edit<'_>) -> ViewResult {
        let mut head = privacy_head(edit)?;
        head.last_number = head.last_number.max(self.number);
        let is_open = self.is_undecided() || matches!(self.stage, ErasureProgress::Erased { purge: None, .. });
        let is_hiding = self.is_undecided() && self.basis == ErasureReason::Doubted;
        for (numbers, belongs) in [(&mut head.open, is_open), (&mut head.hiding, is_hiding)] {
            numbers.retain(|number| *number != self.number);
            numbers.extend(belongs.then_some(self.number));
            numbers.sort_unstable();
        }
        edit.put(privacy_head_row_key(), &head);
        edit.put(erasure_row_key(self.number), self);
        for ErasureTarget { patient, .. } in &self.patients {
            if self.is_undecided() {
                edit.put(erasure_of_patient_key(*patient), &self.number);
            } else if undecided_erasure_of(edit, *patient)? == Some(self.number) {
                edit.delete(erasure_of_patient_key(*patient));
            }
        }
        Ok(())
    }
}

/// A unit's report that it had no provisional writes left.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Encode, Decode)]
pub struct OutboxDrained {
    /// The wait clock's minute that the unit had applied before it checked.
    #[n(0)]
    pub minute: u64,
    /// The time of the report.
    #[n(1)]
    pub at: ClusterTime,
}

/// A server or backup that holds a copy of the patients' keys.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Encode, Decode)]
pub enum KeyHolder {
    /// A node's server.
    #[n(0)]
    Node(#[n(0)] NodeId),
    /// A disk, a folder or a bucket.
    #[n(1)]
    Copy(#[n(0)] CopyId),
}

row_keys! {
    pub(crate) fn privacy_head_row_key() = PRIVACY_HEAD;
    pub(crate) fn legal_hold_row_key(patient: PatientId) = HOLD;
    fn erasure_row_key(number: u32) = ERASURE;
    fn erasure_of_patient_key(patient: PatientId) = ERASURE_OF_PATIENT;
    pub(crate) fn outbox_drained_row_key(node: NodeId) = DRAINED;
    pub(crate) fn erasure_list_row_key(id: KeyId) = ERASED_KEY;
}

row_readers! {
    /// Returns the default if the cluster has never stored this row.
    pub fn privacy_head() -> PrivacyHead = privacy_head_row_key, unwrap_or_default;
    /// The legal hold that was set on this registration.
    pub fn legal_hold(patient: PatientId) -> Option<HoldRow> = legal_hold_row_key;
    pub fn erasure(number: u32) -> Option<ErasureRow> = erasure_row_key;
    /// The number of the undecided erasure that names this registration.
    pub fn undecided_erasure_of(patient: PatientId) -> Option<u32> = erasure_of_patient_key;
    /// Returns a unit's last report that it had no provisional writes left.
    pub fn outbox_drained_report(node: NodeId) -> Option<OutboxDrained> = outbox_drained_row_key;
    /// Returns when an operator declared a node's server or a backup copy stolen or lost.
    pub fn declared_stolen_at(holder: KeyHolder) -> Option<ClusterTime> = theft_row_key;
    /// Returns when an operator declared a node's disks or a backup copy destroyed.
    pub fn declared_destroyed_at(holder: KeyHolder) -> Option<ClusterTime> = destruction_row_key;
}

/// Legal holds in order of their patients' ids, after `after`, at most `limit` (and [`PAGE_ROWS_MAX`]).
pub fn legal_holds(view: &dyn View, after: Option<PatientId>, limit: usize) -> ViewResult<Vec<(PatientId, HoldRow)>> {
    KeyRange::of_kind(prefix::HOLD).after_id(after).entries(view, limit)
}

/// Erasures below the number `before`, the newest first, at most `limit` (and [`PAGE_ROWS_MAX`]).
pub fn erasures(view: &dyn View, before: Option<u32>, limit: usize) -> ViewResult<Vec<ErasureRow>> {
    let range = KeyRange::of_kind(prefix::ERASURE).before(erasure_row_key(before.unwrap_or(u32::MAX)));
    read_range(view, range, Order::Descending, limit.min(PAGE_ROWS_MAX))
}

/// The erasures that are undecided, or whose rows are being deleted, the oldest first.
pub fn open_erasures(view: &dyn View) -> ViewResult<Vec<ErasureRow>> {
    privacy_head(view)?.open.into_iter().filter_map(|number| erasure(view, number).transpose()).collect()
}

/// Whether a doubted erasure hides this patient, whose key must not be used then.
pub fn is_patient_hidden(view: &dyn View, patient: PatientId) -> ViewResult<bool> {
    let hiding = privacy_head(view)?.hiding;
    Ok(!hiding.is_empty() && undecided_erasure_of(view, patient)?.is_some_and(|number| hiding.contains(&number)))
}

/// The erasure list: the id of each destroyed key and the time of its erasure, in order of the ids.
pub fn erasure_list(view: &dyn View) -> ViewResult<Vec<(KeyId, ClusterTime)>> {
    let mut list = Vec::new();
    for_each_row(view, KeyRange::of_kind(prefix::ERASED_KEY), &mut |key, value| {
        list.push((KeyId::from_bytes(trailing_id(key)?), decode(key, value)?));
        Ok(())
    })?;
    Ok(list)
}

pub(crate) fn destruction_row_key(holder: KeyHolder) -> Vec<u8> {
    match holder {
        KeyHolder::Node(node) => key(prefix::DESTROYED, &[&[0], &u128::from(node.get()).to_be_bytes()]),
        KeyHolder::Copy(copy) => key(prefix::DESTROYED, &[&[1], copy.as_bytes()]),
    }
}

pub(crate) fn theft_row_key(holder: KeyHolder) -> Vec<u8> {
    match holder {
        KeyHolder::Node(node) => key(prefix::DESTROYED, &[&[2], &u128::from(node.get()).to_be_bytes()]),
        KeyHolder::Copy(copy) => key(prefix::DESTROYED, &[&[3], copy.as_bytes()]),
    }
}
