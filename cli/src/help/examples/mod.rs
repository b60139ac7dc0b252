//! Two examples and the exit codes of every command, for its help page. A test parses each example.

mod clinic;
mod cluster;
mod computer;
mod dpo;
mod privacy;
mod routine;
mod setup;

use crate::exit::Exit::{
    self, Busy, Connect, Denied, Done, Failed, Interrupted, NoLeader, NotFound, Refused, Unknown, Usage,
};
use itertools::Itertools;

/// Every command can end with these.
const COMMON_EXITS: [Exit; 2] = [Failed, Usage];
const READ: &[Exit] = &[Done, NoLeader, NotFound, Denied, Connect];
const MEMBERS_CHANGE: &[Exit] = &[Done, NoLeader, Refused, NotFound, Denied, Busy, Connect, Unknown, Interrupted];
const POLICY: &[Exit] = &[Done, NoLeader, Refused, NotFound, Denied, Connect, Interrupted];

/// The examples and exit codes of one command.
pub(crate) struct Examples {
    /// The command's words without `plantao`, joined by a space.
    pub(crate) path: &'static str,
    /// What follows the command's words in each example.
    arguments: [&'static str; 2],
    /// The command's exit codes, besides [`COMMON_EXITS`].
    exits: &'static [Exit],
}

impl Examples {
    /// Returns the two command lines.
    pub(crate) fn lines(&self) -> [String; 2] {
        self.arguments.map(|rest| ["plantao", self.path, rest].iter().filter(|part| !part.is_empty()).join(" "))
    }

    /// Returns the exit codes in the order of their table.
    pub(crate) fn exits(&self) -> impl Iterator<Item = Exit> {
        Exit::ALL.into_iter().filter(|exit| COMMON_EXITS.contains(exit) || self.exits.contains(exit))
    }
}

const fn example(path: &'static str, first: &'static str, second: &'static str, exits: &'static [Exit]) -> Examples {
    Examples { path, arguments: [first, second], exits }
}

pub(crate) fn all_examples() -> impl Iterator<Item = &'static Examples> {
    [
        clinic::EXAMPLES,
        dpo::EXAMPLES,
        cluster::EXAMPLES,
        privacy::EXAMPLES,
        computer::EXAMPLES,
        setup::EXAMPLES,
        routine::EXAMPLES,
    ]
    .into_iter()
    .flatten()
}
