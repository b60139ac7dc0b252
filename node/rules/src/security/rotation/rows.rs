//! Rows of key rotations.
//!
//! ```text
//! de epoch u32    ClusterTime: when a rotation without an exposure began this epoch
//! ea              RotationRow: the latest one
//! eb node u64     KeyId: the newest root key that the node has in a slot
//! ef              ClusterTime: when the recovery key was last typed
//! ef epoch u32    ClusterTime: when the recovery key of that epoch was made, from format level 6 on
//! ```

use crate::base::id::{KeyId, NodeId};
use crate::base::time::ClusterTime;
use crate::base::view::View;
use crate::model::row::{ViewResult, read, row_keys};
use crate::model::time_of_day::time_of_day;
use crate::model::values::{Actor, Sealed};
use crate::model::wait_clock;
use crate::ops::members::rows::cluster;
use minicbor::{Decode, Encode};

/// A yearly check reveals a lost recovery key within a year.
const RECOVERY_KEY_CHECK_EVERY_MS: i64 = 365 * 86_400_000;

/// Why the keys change.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Encode, Decode)]
#[cbor(index_only)]
pub enum RotationCause {
    /// Somebody may have the secrets: a thief, a former operator, or a person who saw the recovery key.
    #[n(0)]
    Exposed,
    /// The recovery key is lost, which makes the CA drive useless too.
    #[n(1)]
    RecoveryKeyLost,
    /// The CA drive is lost.
    #[n(2)]
    CaDriveLost,
    /// Only the recovery key needs replacing, for example because its printout is worn. Authenticators and accounts stay valid.
    #[n(3)]
    NotExposed,
}

/// The progress of a key rotation.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Encode, Decode)]
pub enum RotationStage {
    /// The former keys are still in use, and the rotation can be cancelled.
    #[n(0)]
    Proposed,
    /// The rotation was cancelled at this time, and no key changed.
    #[n(1)]
    Cancelled(#[n(0)] ClusterTime),
    /// The new keys are in use since `at`.
    #[n(2)]
    Switched {
        #[n(0)]
        at: ClusterTime,
        /// The number of the purge that removes the former epoch from the nodes' files. Set once no key is wrapped under that
        /// epoch.
        #[n(1)]
        purge: Option<u64>,
    },
}

/// One key rotation.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct RotationRow {
    /// The epoch that the rotation begins.
    #[n(0)]
    pub epoch: u32,
    /// The id of the new root key, which also identifies this rotation.
    #[n(1)]
    pub root: KeyId,
    /// The new root key, encrypted with the new recovery key.
    #[n(2)]
    pub recovery_slot: Sealed,
    #[n(3)]
    pub cause: RotationCause,
    /// The operator who proposed the rotation.
    #[n(4)]
    pub proposed_by: Actor,
    #[n(5)]
    pub proposed_at: ClusterTime,
    /// The operator has typed the new recovery key back in.
    #[n(6)]
    pub is_recovery_key_typed: bool,
    /// The manager who confirmed the rotation.
    #[n(7)]
    pub confirmed_by: Option<Actor>,
    /// The minute of the wait clock from which the rotation may switch. The confirmation sets it.
    #[n(8)]
    pub due_minute: u64,
    #[n(9)]
    pub stage: RotationStage,
}

impl RotationRow {
    /// Whether the rotation is neither cancelled nor finished.
    pub const fn is_under_way(&self) -> bool {
        matches!(self.stage, RotationStage::Proposed | RotationStage::Switched { purge: None, .. })
    }

    /// The minutes that a confirmed rotation still waits; `None` unless it is confirmed and not yet switched.
    pub fn minutes_left(&self, view: &dyn View) -> ViewResult<Option<u64>> {
        let is_waiting = self.stage == RotationStage::Proposed && self.confirmed_by.is_some();
        let left = self.due_minute.saturating_sub(wait_clock::current_minute(view)?);
        Ok(is_waiting.then_some(left))
    }
}

row_keys! {
    pub(super) fn rotation_row_key() = ROTATION;
    pub(super) fn routine_rotation_row_key(epoch: u32) = UNEXPOSED_EPOCH;
    pub(super) fn root_key_report_row_key(node: NodeId) = ROOT_HELD;
    pub(super) fn recovery_check_row_key() = RECOVERY_KEY_CHECKED;
    pub(super) fn recovery_creation_row_key(epoch: u32) = RECOVERY_KEY_CHECKED;
}

/// The latest rotation.
pub fn rotation(view: &dyn View) -> ViewResult<Option<RotationRow>> {
    read(view, &rotation_row_key())
}

/// The first epoch whose secrets are still safe in `epoch`: no rotation since then followed an exposure or a loss.
pub fn first_unexposed_epoch(view: &dyn View, mut epoch: u32) -> ViewResult<u32> {
    while epoch > 1 && view.get(&routine_rotation_row_key(epoch))?.is_some() {
        epoch -= 1;
    }
    Ok(epoch)
}

/// The newest root key that a unit has reported; `None` before the first rotation.
pub fn newest_root_key_of(view: &dyn View, node: NodeId) -> ViewResult<Option<KeyId>> {
    read(view, &root_key_report_row_key(node))
}

/// Returns when somebody last typed the current recovery key. The installation counts as the first time.
pub fn recovery_key_checked_at(view: &dyn View) -> ViewResult<Option<ClusterTime>> {
    Ok(read(view, &recovery_check_row_key())?.or(cluster(view)?.map(|row| row.created_at)))
}

/// Returns when the recovery key with this number was made, if that is known. A recovery key has the number of its epoch.
pub fn recovery_key_made_at(view: &dyn View, number: u32) -> ViewResult<Option<ClusterTime>> {
    if number == 1 {
        return Ok(cluster(view)?.map(|row| row.created_at));
    }
    let latest = rotation(view)?.filter(|row| row.epoch == number && !matches!(row.stage, RotationStage::Cancelled(_)));
    Ok(read(view, &recovery_creation_row_key(number))?.or(latest.map(|row| row.proposed_at)))
}

/// Whether the operator should type the recovery key again.
pub fn is_recovery_key_check_due(view: &dyn View, now: ClusterTime) -> ViewResult<bool> {
    let now = time_of_day(view, now)?;
    let checked_at = recovery_key_checked_at(view)?;
    Ok(checked_at.is_some_and(|at| now.millis().saturating_sub(at.millis()) > RECOVERY_KEY_CHECK_EVERY_MS))
}
