//! The row of a locked computer. It stays when the node is removed.
//!
//! ```text
//! da node u64   LockRow
//! ```

use crate::id::NodeId;
use crate::row::{key, prefix, read};
use crate::terms::Tag;
use crate::view::{View, ViewFault};
use minicbor::{Decode, Encode};

/// What a locked unit says of itself.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct Lock {
    /// The fingerprint of the key with which it asks to be opened. Each box has its own.
    #[n(0)]
    pub key: Tag,
    /// Its keys were on its disk once.
    #[n(1)]
    pub may_hold_old_keys: bool,
    /// A node stands here before it gets a secret, so no other can open the box.
    #[n(2)]
    pub keepers: Vec<NodeId>,
    /// The identities of the operators whose keys are in the box.
    #[n(3)]
    pub operators: Vec<String>,
}

/// Whether a computer is blocked. Of two orders the greater counts, so a block wins a tie.
#[derive(Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Debug, Encode, Decode)]
pub struct Order {
    /// Its time in milliseconds, and at least one more than that of the order which it replaces.
    #[n(0)]
    pub serial: i64,
    /// No keeper may open the box.
    #[n(1)]
    pub blocks: bool,
}

/// A locked computer.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct LockRow {
    /// Its own report.
    #[n(0)]
    pub lock: Lock,
    /// The last order of a person.
    #[n(1)]
    pub order: Order,
}

pub(super) fn lock_key(node: NodeId) -> Vec<u8> {
    key(prefix::LOCK, &[&node.0.to_be_bytes()])
}

/// `None` for a computer that is not locked.
pub fn lock(view: &dyn View, node: NodeId) -> Result<Option<LockRow>, ViewFault> {
    read(view, &lock_key(node))
}

/// The last order of a person about this computer.
pub fn order_of(view: &dyn View, node: NodeId) -> Result<Order, ViewFault> {
    Ok(lock(view, node)?.map(|row| row.order).unwrap_or_default())
}
