//! Examples of the commands for keys, erasures and retention.

use super::{Examples, READ, example};
use crate::exit::Exit::{self, Connect, Denied, Done, GoalNotMet, Interrupted, NoLeader, NotFound, Refused, Unknown};

pub(super) const CHANGE: &[Exit] = &[Done, NoLeader, Refused, NotFound, Denied, Connect, Unknown, Interrupted];
const GOAL: &[Exit] = &[Done, NoLeader, Refused, NotFound, Denied, GoalNotMet, Connect, Interrupted];

pub(super) static EXAMPLES: &[Examples] = &[
    example("keys", "rotate", "status", GOAL),
    example(
        "keys rotate",
        "--absent jardins",
        "--paper-lost --new-recovery-file chave-nova.txt --dir /media/pendrive-novo --yes",
        GOAL,
    ),
    example("keys status", "", "-o json", READ),
    example("keys cancel", "", "--yes", CHANGE),
    example("keys check-paper", "", "--recovery-file papel.txt", CHANGE),
    example("erasure", "list", "report 3 --out provas", GOAL),
    example("erasure list", "", "-o json", READ),
    example("erasure report", "3", "3 --out provas", GOAL),
    example("erasure cancel", "3", "3 --yes", CHANGE),
    example("erasure save-list", "--out eliminacoes.txt", "--out /media/pendrive/eliminacoes.txt -o json", READ),
    example("erasure load-list", "eliminacoes.txt", "--none --yes", CHANGE),
    example("erasure destroyed", "--node jardins", "--copy /media/backup --yes", CHANGE),
    example("erasure stolen", "--node jardins", "--copy 3f9a01c2 --yes", CHANGE),
    example("erasure release", "paciente-17", "paciente-17 --yes", CHANGE),
    example("retention", "expired", "show paciente-17", READ),
    example("retention expired", "", "-o tsv", READ),
    example("retention show", "", "paciente-17", READ),
    example("retention holds", "", "-o json", READ),
    example("retention hold", "paciente-17 --reason 'processo 0012345-67'", "paciente-17 --reason -", CHANGE),
    example("retention set", "--years 25", "--years 20 --yes", CHANGE),
];
