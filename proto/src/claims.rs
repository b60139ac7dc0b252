//! Helpers for the programs that read the cluster's health claims.

use crate::public::v1::Claim;
use crate::public::v1::claim::{State, Weight};
use plantao_text::Text;

impl Claim {
    /// Returns `holds`, `fails`, `unknown`, or `limit` for a claim about something that the clinic has not set up or cannot have.
    #[must_use]
    pub fn status(&self) -> &'static str {
        match self.state() {
            State::Holds => "holds",
            _ if self.weight() == Weight::Limit => "limit",
            State::Fails => "fails",
            State::Unspecified => "unknown",
        }
    }

    /// Returns why the claim does not hold. A cause without a sentence is shown by its name.
    #[must_use]
    pub fn cause_text(&self) -> Text {
        match &self.what {
            Some(what) => what.into(),
            None => Text::Literal(self.cause.clone()),
        }
    }

    /// Returns what to do about the cause, which may be nothing.
    #[must_use]
    pub fn help_text(&self) -> Text {
        self.remedy.as_ref().map(Text::from).unwrap_or_default()
    }

    /// Merges a node's own claims into `all`. Its bad news is adopted, because only that node knows the details. Its good news is
    /// ignored, because the other nodes may know better.
    pub fn merge_own_claims(all: &mut [Self], node_id: u64, of_node: &[Self]) {
        for own in of_node.iter().filter(|own| own.node_id == node_id && own.state() != State::Holds) {
            let same = all.iter_mut().find(|one| (&one.kind, one.node_id) == (&own.kind, node_id));
            if let Some(one) = same.filter(|one| own.state() == State::Fails || one.state() != State::Fails) {
                one.clone_from(own);
            }
        }
    }
}
