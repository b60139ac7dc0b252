//! Examples of the commands for keys, erasures and retention.

use super::{Examples, READ, example};
use crate::exit::Exit::{
    self, Connect, Denied, Done, Failed, GoalNotMet, Interrupted, NoLeader, NotFound, Refused, Unknown, Usage,
};

pub(super) const CHANGE: &[Exit] =
    &[Done, Failed, Usage, NoLeader, Refused, NotFound, Denied, Connect, Unknown, Interrupted];
const GOAL: &[Exit] = &[Done, Failed, Usage, NoLeader, Refused, NotFound, Denied, GoalNotMet, Connect, Interrupted];

pub(super) static EXAMPLES: &[Examples] = &[
    example("keys", "plantao keys rotate", "plantao keys status", GOAL),
    example(
        "keys rotate",
        "plantao keys rotate --absent jardins",
        "plantao keys rotate --paper-lost --new-recovery-file chave-nova.txt --dir /media/pendrive-novo --yes",
        GOAL,
    ),
    example("keys status", "plantao keys status", "plantao keys status -o json", READ),
    example("keys cancel", "plantao keys cancel", "plantao keys cancel --yes", CHANGE),
    example(
        "keys check-paper",
        "plantao keys check-paper",
        "plantao keys check-paper --recovery-file papel.txt",
        CHANGE,
    ),
    example("erasure", "plantao erasure list", "plantao erasure report 3 --out provas", GOAL),
    example("erasure list", "plantao erasure list", "plantao erasure list -o json", READ),
    example("erasure report", "plantao erasure report 3", "plantao erasure report 3 --out provas", GOAL),
    example("erasure cancel", "plantao erasure cancel 3", "plantao erasure cancel 3 --yes", CHANGE),
    example(
        "erasure save-list",
        "plantao erasure save-list --out eliminacoes.txt",
        "plantao erasure save-list --out /media/pendrive/eliminacoes.txt -o json",
        READ,
    ),
    example(
        "erasure load-list",
        "plantao erasure load-list eliminacoes.txt",
        "plantao erasure load-list --none --yes",
        CHANGE,
    ),
    example(
        "erasure destroyed",
        "plantao erasure destroyed --node jardins",
        "plantao erasure destroyed --copy /media/backup --yes",
        CHANGE,
    ),
    example(
        "erasure stolen",
        "plantao erasure stolen --node jardins",
        "plantao erasure stolen --copy 3f9a01c2 --yes",
        CHANGE,
    ),
    example(
        "erasure release",
        "plantao erasure release paciente-17",
        "plantao erasure release paciente-17 --yes",
        CHANGE,
    ),
    example("retention", "plantao retention expired", "plantao retention show paciente-17", READ),
    example("retention expired", "plantao retention expired", "plantao retention expired -o tsv", READ),
    example("retention show", "plantao retention show", "plantao retention show paciente-17", READ),
    example("retention holds", "plantao retention holds", "plantao retention holds -o json", READ),
    example(
        "retention hold",
        "plantao retention hold paciente-17 --reason 'processo 0012345-67'",
        "plantao retention hold paciente-17 --reason -",
        CHANGE,
    ),
    example("retention set", "plantao retention set --years 25", "plantao retention set --years 20 --yes", CHANGE),
];
