//! Examples of the commands for operating the cluster.

use super::{Examples, MEMBERS_CHANGE, POLICY, READ, example};
use crate::exit::Exit::{
    self, Busy, Connect, Degraded, Denied, Done, GoalNotMet, Integrity, Interrupted, NoLeader, NotFound, Partial,
    Provisional, Refused,
};

const LEADER_CHANGE: &[Exit] = &[Done, NoLeader, Refused, NotFound, Denied, Connect, Interrupted];
const MAINTENANCE: &[Exit] = &[Done, NoLeader, Refused, NotFound, Denied, GoalNotMet, Busy, Connect, Interrupted];
const BACKUP_RUN: &[Exit] = &[Done, Partial, Refused, NotFound, Denied, Integrity, Busy, Connect, Interrupted];
const COPY: &[Exit] = &[Done, Refused, NotFound, Integrity, Busy];
const LOCK: &[Exit] = &[Done, Partial, NotFound, Denied, Connect];
const DRILL: &[Exit] = &[Done, NoLeader, Refused, NotFound, Denied, Integrity, GoalNotMet, Busy, Connect, Interrupted];

pub(super) static EXAMPLES: &[Examples] = &[
    example("status", "-W", "--check -o json", &[Done, Degraded, NoLeader, Connect]),
    example("top", "", "--stale --lang en", &[Done, Connect, Interrupted]),
    example("health", "", "-o json", &[Done, Degraded, NoLeader, Connect]),
    example("doctor", "", "--all -o json", &[Done, Degraded, Connect]),
    example("events", "", "-f -o jsonl", &[Done, Connect, Interrupted]),
    example("endpoint", "--role leader", "--role reader --plane admin", &[Done, NoLeader, Denied, Connect]),
    example(
        "switchover",
        "--to jardins --reason 'troca de nobreak'",
        "--expect-leader centro --reason manutencao --yes",
        LEADER_CHANGE,
    ),
    example("switchover cancel", "", "--yes -o json", POLICY),
    example(
        "failover",
        "--to jardins --reason 'centro sem resposta'",
        "--to jardins --reason 'centro sem resposta' --yes -o json",
        LEADER_CHANGE,
    ),
    example("failback", "--reason 'nobreak trocado'", "--reason 'fim da obra' --yes -o json", LEADER_CHANGE),
    example("pause", "--until 2026-11-24T18:00-03:00", "--until '2026-11-24 18:00' --reason obra --yes", POLICY),
    example("resume", "", "--yes -o json", POLICY),
    example("node", "drain moema", "prefer centro", POLICY),
    example("node drain", "moema", "moema --reason 'troca de disco' --yes", POLICY),
    example("node undrain", "moema", "moema --yes -o json", POLICY),
    example("node prefer", "centro", "--none --yes", POLICY),
    example("maintenance", "start moema --until 2h", "stop moema", MAINTENANCE),
    example(
        "maintenance start",
        "moema --until 2h --reason 'troca de nobreak'",
        "--until 2026-11-24T18:00-03:00 --reason 'obra no prédio' --yes",
        MAINTENANCE,
    ),
    example("maintenance stop", "moema", "--yes -o json", MAINTENANCE),
    example("history", "-n 20", "--since 2026-11-01T00:00-03:00 -o json", &[Done, NoLeader, Connect]),
    example("lock", "status", "block jardins", LOCK),
    example("lock status", "", "--since '2026-11-20 19:00' -o json", LOCK),
    example("lock block", "jardins", "2 -o json", LOCK),
    example("lock allow", "jardins", "2 -o json", LOCK),
    example("gateway", "show", "open acesso.clinica.example", POLICY),
    example(
        "gateway open",
        "acesso.clinica.example --programs",
        "acesso.clinica.example --certificate fullchain.pem --certificate-key privkey.pem",
        &[Done, NoLeader, Partial, Refused, Denied, Connect, Interrupted],
    ),
    example("gateway close", "", "-o json", POLICY),
    example("gateway show", "", "-o json", READ),
    example("notice", "show", "test", POLICY),
    example("notice retire-page", "jardins", "jardins -o json", POLICY),
    example("notice show", "", "-o json", READ),
    example("notice test", "", "--report --node cofre", POLICY),
    example(
        "notice set",
        "--smtp smtp.example:587 --user avisos --from avisos@clinica.example --to dona@clinica.example \
         --contact 'TI: 11 5555-0100'",
        "--contact 'TI: 11 5555-0100'",
        POLICY,
    ),
    example("digest", "", "--wait 60 -o json", &[Done, Partial, Integrity, GoalNotMet, Connect]),
    example("quorum", "show", "show -o json", &[Done, NoLeader, Connect]),
    example("quorum show", "", "--stale -o json", &[Done, NoLeader, Connect]),
    example(
        "quorum recover",
        "--keep cofre --reason 'fogo nas duas unidades' --dry-run",
        "--keep cofre --reason 'fogo nas duas unidades' --confirm estetica-sul",
        MEMBERS_CHANGE,
    ),
    example(
        "copies",
        "--patient 0190d1c4-7c1e-7b3a-9f00-000000000001",
        "--module images -o json",
        &[Done, NotFound, GoalNotMet, Connect],
    ),
    example("compliance", "321", "321 -o json", &[Done, GoalNotMet, Connect]),
    example("compliance 321", "", "--report prova.json --sign relatorio.key", &[Done, GoalNotMet, Connect]),
    example(
        "bench",
        "write --clients 64 --seconds 10 --value-bytes 256",
        "image-put --clients 8 --bytes 4000000 --seconds 10 -o json",
        &[Done, Partial, Connect],
    ),
    example("backup", "status", "attach /media/backup", BACKUP_RUN),
    example("backup status", "", "-o json", READ),
    example("backup attach", "/media/backup", "s3://clinica/plantao --node centro", BACKUP_RUN),
    example("backup auto", "", "--device /dev/sdb1", &[Interrupted]),
    example("backup detach", "/media/backup", "/media/backup -o json", COPY),
    example(
        "backup verify",
        "/media/backup",
        "/media/backup --recovery-file papel.txt",
        &[Done, Degraded, Refused, NotFound, Integrity, Busy],
    ),
    example(
        "backup restore-images",
        "/media/backup",
        "/media/backup s3://clinica/plantao --node jardins",
        &[Done, NoLeader, Refused, NotFound, Denied, Integrity, Connect, Interrupted],
    ),
    example("backup prune", "/media/backup --dry-run", "/media/backup", COPY),
    example("backup forget", "3f9a01c2", "3f9a01c2 -o json", READ),
    example("drill", "run deletion", "list --overdue", DRILL),
    example("drill run", "storage-failure", "ransomware --node centro --from /media/backup", DRILL),
    example("drill list", "", "--overdue -o json", &[Done, Denied, GoalNotMet, Connect]),
    example("drill report", "12 --out simulado-12.json", "12 --out simulado-12.json -o json", READ),
    example("outbox", "", "--node jardins --entries", &[Done, Partial, NotFound, Denied, Connect]),
    example(
        "outbox result",
        "019abb1e-7400-7abc-8def-0123456789ab",
        "019abb1e-7400-7abc-8def-0123456789ab -o json",
        &[Done, Degraded, NoLeader, Refused, NotFound, Denied, Connect, Provisional],
    ),
    example(
        "outbox import",
        "/mnt/resgate/var/lib/plantao",
        "/mnt/espelho --node centro -o json",
        &[Done, Partial, NoLeader, NotFound, Denied, Connect, Interrupted],
    ),
    example("runbook", "--out ./roteiros --contact 'Operação: 11 5555-0100'", "-o json", &[Done, NoLeader, Connect]),
];
