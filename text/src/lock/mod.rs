//! Why a locked server stays locked, and the unlock servers' e-mails.

mod closure;
pub mod mail;

pub use closure::Closure;
