//! Why a locked server stays closed, and the unlock servers' e-mails.

mod closure;
pub mod mail;

pub use closure::Closure;
