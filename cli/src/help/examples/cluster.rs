//! Examples of the commands for operating the cluster.

use super::{Examples, MEMBERS, MEMBERS_CHANGE, POLICY, READ, example};
use crate::exit::Exit::{
    self, Busy, Connect, Degraded, Denied, Done, Failed, GoalNotMet, Integrity, Interrupted, NoLeader, NotFound,
    Partial, Provisional, Refused, Usage,
};

const LEADER_CHANGE: &[Exit] = &[Done, Failed, Usage, NoLeader, Refused, NotFound, Denied, Connect, Interrupted];
const MAINTENANCE: &[Exit] =
    &[Done, Failed, Usage, NoLeader, Refused, NotFound, Denied, GoalNotMet, Busy, Connect, Interrupted];
const BACKUP_RUN: &[Exit] =
    &[Done, Failed, Usage, Partial, Refused, NotFound, Denied, Integrity, Busy, Connect, Interrupted];
const COPY: &[Exit] = &[Done, Failed, Usage, Refused, NotFound, Integrity, Busy];
const LOCK: &[Exit] = &[Done, Failed, Usage, Partial, NotFound, Denied, Connect];
const DRILL: &[Exit] =
    &[Done, Failed, Usage, NoLeader, Refused, NotFound, Denied, Integrity, GoalNotMet, Busy, Connect, Interrupted];

pub(super) static EXAMPLES: &[Examples] = &[
    example(
        "status",
        "plantao status -W",
        "plantao status --check -o json",
        &[Done, Failed, Usage, Degraded, NoLeader, Connect],
    ),
    example("top", "plantao top", "plantao top --stale --lang en", &[Done, Failed, Usage, Connect, Interrupted]),
    example("health", "plantao health", "plantao health -o json", &[Done, Failed, Usage, Degraded, NoLeader, Connect]),
    example("doctor", "plantao doctor", "plantao doctor --all -o json", &[Done, Failed, Usage, Degraded, Connect]),
    example("events", "plantao events", "plantao events -f -o jsonl", &[Done, Failed, Usage, Connect, Interrupted]),
    example(
        "endpoint",
        "plantao endpoint --role leader",
        "plantao endpoint --role reader --plane admin",
        &[Done, Failed, Usage, NoLeader, Denied, Connect],
    ),
    example(
        "switchover",
        "plantao switchover --to jardins --reason 'troca de nobreak'",
        "plantao switchover --expect-leader centro --reason manutencao --yes",
        LEADER_CHANGE,
    ),
    example("switchover cancel", "plantao switchover cancel", "plantao switchover cancel --yes -o json", POLICY),
    example(
        "failover",
        "plantao failover --to jardins --reason 'centro sem resposta'",
        "plantao failover --to jardins --reason 'centro sem resposta' --yes -o json",
        LEADER_CHANGE,
    ),
    example(
        "failback",
        "plantao failback --reason 'nobreak trocado'",
        "plantao failback --reason 'fim da obra' --yes -o json",
        LEADER_CHANGE,
    ),
    example(
        "pause",
        "plantao pause --until 2026-11-24T18:00-03:00",
        "plantao pause --until '2026-11-24 18:00' --reason obra --yes",
        POLICY,
    ),
    example("resume", "plantao resume", "plantao resume --yes -o json", POLICY),
    example("node", "plantao node drain moema", "plantao node prefer centro", POLICY),
    example(
        "node drain",
        "plantao node drain moema",
        "plantao node drain moema --reason 'troca de disco' --yes",
        POLICY,
    ),
    example("node undrain", "plantao node undrain moema", "plantao node undrain moema --yes -o json", POLICY),
    example("node prefer", "plantao node prefer centro", "plantao node prefer --none --yes", POLICY),
    example("maintenance", "plantao maintenance start moema --until 2h", "plantao maintenance stop moema", MAINTENANCE),
    example(
        "maintenance start",
        "plantao maintenance start moema --until 2h --reason 'troca de nobreak'",
        "plantao maintenance start --until 2026-11-24T18:00-03:00 --reason 'obra no prédio' --yes",
        MAINTENANCE,
    ),
    example(
        "maintenance stop",
        "plantao maintenance stop moema",
        "plantao maintenance stop --yes -o json",
        MAINTENANCE,
    ),
    example(
        "history",
        "plantao history -n 20",
        "plantao history --since 2026-11-01T00:00-03:00 -o json",
        &[Done, Failed, Usage, NoLeader, Connect],
    ),
    example("lock", "plantao lock status", "plantao lock block jardins", LOCK),
    example("lock status", "plantao lock status", "plantao lock status --since '2026-11-20 19:00' -o json", LOCK),
    example("lock block", "plantao lock block jardins", "plantao lock block 2 -o json", LOCK),
    example("lock allow", "plantao lock allow jardins", "plantao lock allow 2 -o json", LOCK),
    example("gateway", "plantao gateway show", "plantao gateway open acesso.clinica.example", POLICY),
    example(
        "gateway open",
        "plantao gateway open acesso.clinica.example --programs",
        "plantao gateway open acesso.clinica.example --certificate fullchain.pem --certificate-key privkey.pem",
        &[Done, Failed, Usage, NoLeader, Partial, Refused, Denied, Connect, Interrupted],
    ),
    example("gateway close", "plantao gateway close", "plantao gateway close -o json", POLICY),
    example("gateway show", "plantao gateway show", "plantao gateway show -o json", MEMBERS),
    example("notice", "plantao notice show", "plantao notice test", POLICY),
    example(
        "notice retire-page",
        "plantao notice retire-page jardins",
        "plantao notice retire-page jardins -o json",
        POLICY,
    ),
    example("notice show", "plantao notice show", "plantao notice show -o json", MEMBERS),
    example("notice test", "plantao notice test", "plantao notice test --report --node cofre", POLICY),
    example(
        "notice set",
        "plantao notice set --smtp smtp.example:587 --user avisos --from avisos@clinica.example --to dona@clinica.example --contact 'TI: 11 5555-0100'",
        "plantao notice set --contact 'TI: 11 5555-0100'",
        POLICY,
    ),
    example(
        "digest",
        "plantao digest",
        "plantao digest --wait 60 -o json",
        &[Done, Failed, Usage, Partial, Integrity, GoalNotMet, Connect],
    ),
    example("quorum", "plantao quorum show", "plantao quorum show -o json", &[Done, Failed, Usage, NoLeader, Connect]),
    example(
        "quorum show",
        "plantao quorum show",
        "plantao quorum show --stale -o json",
        &[Done, Failed, Usage, NoLeader, Connect],
    ),
    example(
        "quorum recover",
        "plantao quorum recover --keep cofre --reason 'fogo nas duas unidades' --dry-run",
        "plantao quorum recover --keep cofre --reason 'fogo nas duas unidades' --confirm estetica-sul",
        MEMBERS_CHANGE,
    ),
    example(
        "copies",
        "plantao copies --patient 0190d1c4-7c1e-7b3a-9f00-000000000001",
        "plantao copies --module images -o json",
        &[Done, Failed, Usage, NotFound, GoalNotMet, Connect],
    ),
    example(
        "compliance",
        "plantao compliance 321",
        "plantao compliance 321 -o json",
        &[Done, Failed, Usage, GoalNotMet, Connect],
    ),
    example(
        "compliance 321",
        "plantao compliance 321",
        "plantao compliance 321 --report prova.json --sign relatorio.key",
        &[Done, Failed, Usage, GoalNotMet, Connect],
    ),
    example(
        "bench",
        "plantao bench write --clients 64 --seconds 10 --value-bytes 256",
        "plantao bench image-put --clients 8 --bytes 4000000 --seconds 10 -o json",
        &[Done, Failed, Usage, Partial, Connect],
    ),
    example("backup", "plantao backup status", "plantao backup attach /media/backup", BACKUP_RUN),
    example("backup status", "plantao backup status", "plantao backup status -o json", READ),
    example(
        "backup attach",
        "plantao backup attach /media/backup",
        "plantao backup attach s3://clinica/plantao --node centro",
        BACKUP_RUN,
    ),
    example(
        "backup auto",
        "plantao backup auto",
        "plantao backup auto --device /dev/sdb1",
        &[Failed, Usage, Interrupted],
    ),
    example(
        "backup detach",
        "plantao backup detach /media/backup",
        "plantao backup detach /media/backup -o json",
        COPY,
    ),
    example(
        "backup verify",
        "plantao backup verify /media/backup",
        "plantao backup verify /media/backup --recovery-file papel.txt",
        &[Done, Failed, Usage, Degraded, Refused, NotFound, Integrity, Busy],
    ),
    example(
        "backup restore-images",
        "plantao backup restore-images /media/backup",
        "plantao backup restore-images /media/backup s3://clinica/plantao --node jardins",
        &[Done, Failed, Usage, NoLeader, Refused, NotFound, Denied, Integrity, Connect, Interrupted],
    ),
    example("backup prune", "plantao backup prune /media/backup --dry-run", "plantao backup prune /media/backup", COPY),
    example("backup forget", "plantao backup forget 3f9a01c2", "plantao backup forget 3f9a01c2 -o json", READ),
    example("drill", "plantao drill run deletion", "plantao drill list --overdue", DRILL),
    example(
        "drill run",
        "plantao drill run storage-failure",
        "plantao drill run ransomware --node centro --from /media/backup",
        DRILL,
    ),
    example(
        "drill list",
        "plantao drill list",
        "plantao drill list --overdue -o json",
        &[Done, Failed, Usage, Denied, GoalNotMet, Connect],
    ),
    example(
        "drill report",
        "plantao drill report 12 --out simulado-12.json",
        "plantao drill report 12 --out simulado-12.json -o json",
        READ,
    ),
    example(
        "outbox",
        "plantao outbox",
        "plantao outbox --node jardins --entries",
        &[Done, Failed, Usage, Partial, NotFound, Denied, Connect],
    ),
    example(
        "outbox result",
        "plantao outbox result 019abb1e-7400-7abc-8def-0123456789ab",
        "plantao outbox result 019abb1e-7400-7abc-8def-0123456789ab -o json",
        &[Done, Failed, Usage, Degraded, NoLeader, Refused, NotFound, Denied, Connect, Provisional],
    ),
    example(
        "outbox import",
        "plantao outbox import /mnt/resgate/var/lib/plantao",
        "plantao outbox import /mnt/espelho --node centro -o json",
        &[Done, Failed, Usage, Partial, NoLeader, NotFound, Denied, Connect, Interrupted],
    ),
    example(
        "runbook",
        "plantao runbook --out ./roteiros --contact 'Operação: 11 5555-0100'",
        "plantao runbook -o json",
        &[Done, Failed, Usage, NoLeader, Connect],
    ),
];
