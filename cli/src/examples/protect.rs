//! Examples of the commands for the clinic's other computers.

use super::{Examples, READ, of};
use crate::exit::Exit::{
    self, Busy, Connect, Denied, Done, Failed, GoalNotMet, Interrupted, NoLeader, NotFound, Refused, Unknown, Usage,
};

const CHANGE: &[Exit] = &[Done, Failed, Usage, NoLeader, Refused, NotFound, Denied, Connect, Unknown, Interrupted];
const HANDOVER: &[Exit] =
    &[Done, Failed, Usage, NoLeader, Refused, NotFound, Denied, GoalNotMet, Busy, Connect, Unknown, Interrupted];

pub(super) static EXAMPLES: &[Examples] = &[
    of("protect", "plantao protect add servidor --unit centro --folder /srv/exames", "plantao protect list", HANDOVER),
    of(
        "protect add",
        "plantao protect add servidor --unit centro --folder /srv/exames --postgres clinica",
        "plantao protect add caixa --unit centro --os windows --mariadb clinica --every 6h",
        HANDOVER,
    ),
    of("protect list", "plantao protect list", "plantao protect list -o json", READ),
    of("protect set", "plantao protect set servidor --quota 500GiB", "plantao protect set servidor --every 6h", CHANGE),
    of(
        "protect restore",
        "plantao protect restore servidor",
        "plantao protect restore caixa --os windows --via jardins",
        HANDOVER,
    ),
    of("protect prune", "plantao protect prune servidor", "plantao protect prune servidor --end", CHANGE),
    of("protect undelete", "plantao protect undelete servidor", "plantao protect undelete servidor --since 2h", CHANGE),
    of("protect repair", "plantao protect repair servidor", "plantao protect repair servidor -o json", CHANGE),
    of("protect renew", "plantao protect renew servidor", "plantao protect renew caixa --os windows", HANDOVER),
    of("protect remove", "plantao protect remove servidor", "plantao protect remove servidor --yes", CHANGE),
];
