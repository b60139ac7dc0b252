//! Examples of the commands for routine work from the office.

use super::{Examples, POLICY, example};
use crate::exit::Exit::{Connect, Degraded, Denied, Done, GoalNotMet, NoLeader, NotFound, Partial, Refused};

pub(super) static EXAMPLES: &[Examples] = &[
    example("todo", "", "--check -o json", &[Done, Degraded, NoLeader, Connect]),
    example(
        "todo accept",
        "door-closed --reason 'a equipe anota em papel'",
        "mail --reason 'usamos o Prometheus'",
        POLICY,
    ),
    example("todo done", "other-secrets", "stick", POLICY),
    example("todo reopen", "door-closed", "mail -o json", POLICY),
    example(
        "monthly",
        "/media/backup",
        "/media/backup --ask-paper --report prova.json --sign relatorio.key",
        &[Done, Refused, GoalNotMet, Connect],
    ),
    example("logs", "jardins", "jardins --page --lines 20", &[Done, NotFound, Denied, Connect]),
    example("support", "", "--to suporte.json", &[Done, Partial, Connect]),
    example("restart", "", "jardins --page --yes", &[Done, Refused, NotFound, Denied, GoalNotMet, Connect]),
];
