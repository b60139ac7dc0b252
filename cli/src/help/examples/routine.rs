//! Examples of the commands for routine work from the office.

use super::{Examples, POLICY, example};
use crate::exit::Exit::{
    Connect, Degraded, Denied, Done, Failed, GoalNotMet, NoLeader, NotFound, Partial, Refused, Usage,
};

pub(super) static EXAMPLES: &[Examples] = &[
    example(
        "todo",
        "plantao todo",
        "plantao todo --check -o json",
        &[Done, Failed, Usage, Degraded, NoLeader, Connect],
    ),
    example(
        "todo accept",
        "plantao todo accept door-closed --reason 'a equipe anota em papel'",
        "plantao todo accept mail --reason 'usamos o Prometheus'",
        POLICY,
    ),
    example("todo done", "plantao todo done other-secrets", "plantao todo done stick", POLICY),
    example("todo reopen", "plantao todo reopen door-closed", "plantao todo reopen mail -o json", POLICY),
    example(
        "monthly",
        "plantao monthly /media/backup",
        "plantao monthly /media/backup --ask-paper --report prova.json --sign relatorio.key",
        &[Done, Failed, Usage, Refused, GoalNotMet, Connect],
    ),
    example(
        "logs",
        "plantao logs jardins",
        "plantao logs jardins --page --lines 20",
        &[Done, Failed, Usage, NotFound, Denied, Connect],
    ),
    example(
        "support",
        "plantao support",
        "plantao support --to suporte.json",
        &[Done, Failed, Usage, Partial, Connect],
    ),
    example(
        "restart",
        "plantao restart",
        "plantao restart jardins --page --yes",
        &[Done, Failed, Usage, Refused, NotFound, Denied, GoalNotMet, Connect],
    ),
];
