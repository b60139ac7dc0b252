//! Examples of the commands for the clinic's other computers.

use super::{Examples, READ, example};
use crate::exit::Exit::{
    self, Busy, Connect, Denied, Done, GoalNotMet, Interrupted, NoLeader, NotFound, Refused, Unknown,
};

const CHANGE: &[Exit] = &[Done, NoLeader, Refused, NotFound, Denied, Connect, Unknown, Interrupted];
const HANDOVER: &[Exit] = &[Done, NoLeader, Refused, NotFound, Denied, GoalNotMet, Busy, Connect, Unknown, Interrupted];

pub(super) static EXAMPLES: &[Examples] = &[
    example("computer", "add laudos --unit centro --folder /srv/exames", "list", HANDOVER),
    example(
        "computer add",
        "laudos --unit centro --folder /srv/exames --postgres clinica",
        "caixa --unit centro --os windows --mariadb clinica --every 6h",
        HANDOVER,
    ),
    example("computer list", "", "-o json", READ),
    example("computer set", "laudos --quota 500GiB", "laudos --every 6h", CHANGE),
    example("computer restore", "laudos", "caixa --os windows --via jardins", HANDOVER),
    example("computer prune", "laudos", "laudos --end", CHANGE),
    example("computer undelete", "laudos", "laudos --since 2h", CHANGE),
    example("computer repair", "laudos", "laudos -o json", CHANGE),
    example("computer renew", "laudos", "caixa --os windows", HANDOVER),
    example("computer remove", "laudos", "laudos --yes", CHANGE),
];
