//! The texts for people, in English and Portuguese.
//!
//! ```text
//! messages/en, messages/pt-BR      the catalogue: errors, tables, help and all other sentences of the programs
//! catalogue, functions, codes      word a message of `plantao-text` from those files
//! claims                           the claims that a cluster makes about itself
//! notices, runbook, dpo, …         e-mails, runbooks and pages for staff, which are in Portuguese only
//! ```
//! Nothing here asks a node, prints, or knows a command line. `docs/contributing.md` says how to add a message.

pub mod alerts;
mod catalogue;
pub mod claims;
pub mod codes;
pub mod deadlines;
pub mod dpo;
mod functions;
pub mod gateway;
pub mod import;
pub mod lock;
pub mod manager_tasks;
pub mod notices;
pub mod protection;
pub mod relay;
pub mod runbook;
pub mod todo;

pub use functions::{format_decimal, format_size, format_span, format_time, show_times_in};
#[doc(hidden)]
pub use plantao_text::text;

/// Renders a message in a language. The arguments after the language are those of [`plantao_text::text`].
#[macro_export]
macro_rules! say {
    ($lang:expr, $($message:tt)*) => { $lang.say($crate::text!($($message)*)) };
}

/// A language of tables and messages.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Lang {
    /// Brazilian Portuguese.
    PtBr,
    /// English.
    En,
}

impl Lang {
    /// The language of this name, as `--lang` takes it.
    pub fn from_name(name: &str) -> Option<Self> {
        match name {
            "pt-br" | "pt" => Some(Self::PtBr),
            "en" => Some(Self::En),
            _ => None,
        }
    }
}
