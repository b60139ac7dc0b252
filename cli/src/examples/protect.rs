//! Examples of the commands for the clinic's other computers.

use super::{Examples, READ, of};
use crate::exit::Exit::{
    self, Busy, Connect, Denied, Done, Failed, GoalNotMet, Interrupted, NoLeader, NotFound, Refused, Unknown, Usage,
};

const CHANGE: &[Exit] = &[Done, Failed, Usage, NoLeader, Refused, NotFound, Denied, Connect, Unknown, Interrupted];
const HANDOVER: &[Exit] =
    &[Done, Failed, Usage, NoLeader, Refused, NotFound, Denied, GoalNotMet, Busy, Connect, Unknown, Interrupted];

pub(super) static EXAMPLES: &[Examples] = &[
    of("computer", "plantao computer add laudos --unit centro --folder /srv/exames", "plantao computer list", HANDOVER),
    of(
        "computer add",
        "plantao computer add laudos --unit centro --folder /srv/exames --postgres clinica",
        "plantao computer add caixa --unit centro --os windows --mariadb clinica --every 6h",
        HANDOVER,
    ),
    of("computer list", "plantao computer list", "plantao computer list -o json", READ),
    of("computer set", "plantao computer set laudos --quota 500GiB", "plantao computer set laudos --every 6h", CHANGE),
    of(
        "computer restore",
        "plantao computer restore laudos",
        "plantao computer restore caixa --os windows --via jardins",
        HANDOVER,
    ),
    of("computer prune", "plantao computer prune laudos", "plantao computer prune laudos --end", CHANGE),
    of("computer undelete", "plantao computer undelete laudos", "plantao computer undelete laudos --since 2h", CHANGE),
    of("computer repair", "plantao computer repair laudos", "plantao computer repair laudos -o json", CHANGE),
    of("computer renew", "plantao computer renew laudos", "plantao computer renew caixa --os windows", HANDOVER),
    of("computer remove", "plantao computer remove laudos", "plantao computer remove laudos --yes", CHANGE),
];
