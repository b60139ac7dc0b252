//! Examples of the commands for the clinic's other computers.

use super::{Examples, READ, example};
use crate::exit::Exit::{
    self, Busy, Connect, Denied, Done, Failed, GoalNotMet, Interrupted, NoLeader, NotFound, Refused, Unknown, Usage,
};

const CHANGE: &[Exit] = &[Done, Failed, Usage, NoLeader, Refused, NotFound, Denied, Connect, Unknown, Interrupted];
const HANDOVER: &[Exit] =
    &[Done, Failed, Usage, NoLeader, Refused, NotFound, Denied, GoalNotMet, Busy, Connect, Unknown, Interrupted];

pub(super) static EXAMPLES: &[Examples] = &[
    example(
        "computer",
        "plantao computer add laudos --unit centro --folder /srv/exames",
        "plantao computer list",
        HANDOVER,
    ),
    example(
        "computer add",
        "plantao computer add laudos --unit centro --folder /srv/exames --postgres clinica",
        "plantao computer add caixa --unit centro --os windows --mariadb clinica --every 6h",
        HANDOVER,
    ),
    example("computer list", "plantao computer list", "plantao computer list -o json", READ),
    example(
        "computer set",
        "plantao computer set laudos --quota 500GiB",
        "plantao computer set laudos --every 6h",
        CHANGE,
    ),
    example(
        "computer restore",
        "plantao computer restore laudos",
        "plantao computer restore caixa --os windows --via jardins",
        HANDOVER,
    ),
    example("computer prune", "plantao computer prune laudos", "plantao computer prune laudos --end", CHANGE),
    example(
        "computer undelete",
        "plantao computer undelete laudos",
        "plantao computer undelete laudos --since 2h",
        CHANGE,
    ),
    example("computer repair", "plantao computer repair laudos", "plantao computer repair laudos -o json", CHANGE),
    example("computer renew", "plantao computer renew laudos", "plantao computer renew caixa --os windows", HANDOVER),
    example("computer remove", "plantao computer remove laudos", "plantao computer remove laudos --yes", CHANGE),
];
