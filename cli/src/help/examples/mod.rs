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

const READ: &[Exit] = &[Done, Failed, Usage, NoLeader, NotFound, Denied, Connect];
const MEMBERS: &[Exit] = &[Done, Failed, Usage, NoLeader, NotFound, Denied, Connect];
const MEMBERS_CHANGE: &[Exit] =
    &[Done, Failed, Usage, NoLeader, Refused, NotFound, Denied, Busy, Connect, Unknown, Interrupted];
const POLICY: &[Exit] = &[Done, Failed, Usage, NoLeader, Refused, NotFound, Denied, Connect, Interrupted];

/// The examples and exit codes of one command.
pub(crate) struct Examples {
    /// The command's words without `plantao`, joined by a space.
    pub(crate) path: &'static str,
    pub(crate) lines: [&'static str; 2],
    /// The command's exit codes, besides those that every command has (1, 2, 130).
    pub(crate) exits: &'static [Exit],
}

const fn example(path: &'static str, first: &'static str, second: &'static str, exits: &'static [Exit]) -> Examples {
    Examples { path, lines: [first, second], exits }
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
