//! What people read, in Portuguese and English: words and sentences by name, codes by number, help texts by their English.
//! For the tool, and for pages, e-mails and runbooks that want the same words. Keys of documents and codes are never here:
//! they are the same in every language.
//!
//! ```text
//! Word, Say, LeadSay, …   enums that each language answers in one `match`: a missing text does not compile
//! codes, doctor, faults   by number or id: what a node says in English, with its Portuguese
//! claims, warnings        tables whose rows travel as a name and its values
//! help                    by the English of a help page
//! alerts                  the pages of `docs/operations`
//! ```
//! Nothing here asks a node, prints, or knows a command line.

pub mod alerts;
pub mod archive;
pub mod audit;
pub mod cases;
mod certificates;
pub mod changes;
pub mod claims;
pub mod codes;
pub mod deadlines;
pub mod demo;
pub mod desk;
pub mod disks;
pub mod doctor;
pub mod door;
mod en;
pub mod erasure;
pub mod exits;
pub mod faults;
pub mod gaps;
pub mod help;
pub mod help_groups;
pub mod histories;
pub mod hub;
pub mod images;
pub mod import;
pub mod install;
pub mod keys;
mod lead;
pub mod links;
pub mod lock;
pub mod machines;
pub mod members;
pub mod notices;
pub mod outbox;
pub mod oversight;
mod pairs;
pub mod processes;
pub mod protect;
pub mod protection;
mod pt_br;
pub mod quorum;
pub mod reasons;
pub mod remarks;
pub mod restore;
pub mod rotation;
pub mod runbook;
mod say;
pub mod see;
mod sentences;
pub mod todo;
pub mod upgrade;
pub mod warnings;
mod word;

pub use certificates::CertificateSay;
pub use lead::{LeadSay, LeadWord};
pub use say::{CopiesOfNode, CutLink, Finding, Named, ProvedKind, Say, Slot, decimal, size, span};
pub use word::Word;

/// A language of tables and messages.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Lang {
    /// Portuguese of Brazil.
    PtBr,
    /// English.
    En,
}

impl Lang {
    /// The language of this name, as `--lang` takes it.
    pub fn named(name: &str) -> Option<Self> {
        match name {
            "pt-br" | "pt" => Some(Self::PtBr),
            "en" => Some(Self::En),
            _ => None,
        }
    }

    /// The word.
    pub const fn word(self, word: Word) -> &'static str {
        match self {
            Self::PtBr => pt_br::word(word),
            Self::En => en::word(word),
        }
    }

    /// The sentence.
    pub fn say(self, say: &Say) -> String {
        match self {
            Self::PtBr => pt_br::say(say),
            Self::En => en::say(say),
        }
    }

    /// A help text in this language, by its English. `None`: not translated yet.
    pub fn help(self, english: &str) -> Option<&str> {
        match self {
            Self::PtBr => self.translated(english),
            Self::En => Some(english),
        }
    }

    /// The translation of an English help text; `None` also for English itself.
    pub fn translated(self, english: &str) -> Option<&'static str> {
        match self {
            Self::PtBr => help::portuguese(english),
            Self::En => None,
        }
    }
}
