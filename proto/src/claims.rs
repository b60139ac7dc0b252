//! What the readers of claims share.

use crate::public::v1::Claim;
use crate::public::v1::claim::{State, Weight};

impl Claim {
    /// `holds`, `fails`, `unknown`, or `limit` for one that the clinic has not set up or cannot have.
    #[must_use]
    pub fn standing(&self) -> &'static str {
        match self.state() {
            State::Holds => "holds",
            _ if self.weight() == Weight::Limit => "limit",
            State::Fails => "fails",
            State::Unspecified => "unknown",
        }
    }

    /// Takes what a node says against itself, because only that node knows the details. What it says in its favour changes
    /// nothing, because the others may know better.
    pub fn refine(all: &mut [Self], node_id: u64, of_node: &[Self]) {
        for own in of_node.iter().filter(|own| own.node_id == node_id && own.state() != State::Holds) {
            let same = all.iter_mut().find(|one| (&one.kind, one.node_id) == (&own.kind, node_id));
            if let Some(one) = same.filter(|one| own.state() == State::Fails || one.state() != State::Fails) {
                one.clone_from(own);
            }
        }
    }
}
