//! Sentences about locked computers: why a box stays closed, the commands of `plantaod` and `plantao`, and the keepers' e-mails.

mod closure;
pub mod machine;
pub mod mail;
pub mod theft;
pub mod tool;

pub use closure::Closure;
