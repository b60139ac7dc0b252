//! The row of a locked server. The row stays when the node is removed.
//!
//! ```text
//! da node u64   LockRow
//! ```

use crate::base::id::NodeId;
use crate::base::view::View;
use crate::model::row::{ViewResult, read, row_keys};
use crate::model::values::Tag;
use minicbor::{Decode, Encode};

/// A locked unit's report about its own lock.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct LockReport {
    /// The fingerprint of the key with which the unit asks to be unlocked. Each key store has its own key.
    #[n(0)]
    pub key: Tag,
    /// The unit's keys were once stored on its disk.
    #[n(1)]
    pub may_hold_old_keys: bool,
    /// The unlock servers. A node is listed here before it gets a secret, so no unlisted node can unlock the key store.
    #[n(2)]
    pub unlock_servers: Vec<NodeId>,
    /// The identities of the operators whose keys are in the key store.
    #[n(3)]
    pub operators: Vec<String>,
}

/// An order to block or allow automatic unlocking. The greater of two orders wins, so a block wins when the serials are equal.
#[derive(Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Debug, Encode, Decode)]
pub struct UnlockOrder {
    /// The order's time in milliseconds, but at least one more than the serial of the order that it replaces.
    #[n(0)]
    pub serial: i64,
    /// No unlock server may unlock the key store.
    #[n(1)]
    pub blocks: bool,
}

/// A locked server.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct LockRow {
    #[n(0)]
    pub lock: LockReport,
    /// The latest order that a person gave.
    #[n(1)]
    pub order: UnlockOrder,
}

row_keys! { pub(super) fn lock_row_key(node: NodeId) = LOCK; }

/// Returns `None` for a server that has no lock.
pub fn server_lock(view: &dyn View, node: NodeId) -> ViewResult<Option<LockRow>> {
    read(view, &lock_row_key(node))
}

/// Returns the latest order to block or allow this server.
pub fn unlock_order(view: &dyn View, node: NodeId) -> ViewResult<UnlockOrder> {
    Ok(server_lock(view, node)?.map(|row| row.order).unwrap_or_default())
}
