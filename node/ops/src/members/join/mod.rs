//! Admits new nodes: join tokens, node ids, and the one-time transfer of the root key.
//!
//! ```text
//! new node ── CallBack(address) ──► any member calls it there: before a token is spent
//! new node ── Join(token) ──► any member ── RedeemJoinToken ──► log: number given, token spent
//! leader: each node of the state that is no member becomes a learner; what else becomes of it is decided in `members`
//! keyed node ── FetchRootKey ──► unsealed member: NoteRootHanded in the log, then the key, once
//! ```

pub mod call_back;
pub mod convert;
mod invitations;
pub mod seeds;
mod service;
pub(crate) mod token;
mod unseal;

pub use invitations::JoinInvitations;
pub use service::JoinServer;
pub use unseal::{RootKeyFetcher, RootSlotOptions, fetch_root_key};
