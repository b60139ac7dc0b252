//! Why a locked server stays locked, and the unlock servers' e-mails.

pub mod mail;
mod reason;

pub use reason::LockReason;
