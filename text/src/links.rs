//! Sentences about how nodes reach each other.

use crate::{Lang, say};

/// A node whose failure would cut others off.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Hub {
    /// Its name.
    pub name: String,
    /// The nodes that depend on it; `None` if all do.
    pub strands: Option<Vec<String>>,
}

impl Hub {
    /// The id under which an operator accepts this risk.
    #[must_use]
    pub fn risk_id(&self) -> String {
        crate::todo::check_id("D12", if self.strands.is_some() { "hub-of-some" } else { "hub" })
    }

    /// Who depends on it, and the remedies.
    #[must_use]
    pub fn told(&self, lang: Lang) -> String {
        match &self.strands {
            Some(names) => say!(lang, "link-hub-of-some", name = self.name, others = names.join(", ")),
            None => say!(lang, "link-hub", name = self.name),
        }
    }
}
