//! Two examples and the exit codes of each command, for its help page. A test beside `main` walks the tree and parses each.

/// Of `plantaod`.
pub const ROOT: &str = "Examples:
  plantaod demo                                     # a demo cluster, until Ctrl-C
  plantaod run --config /etc/plantao/plantaod.toml  # one node
Exit codes: 0 done, 1 failed, 2 usage or configuration, 9 damage found, 10 a goal was not met";

/// Of `plantaod run`.
pub const RUN: &str = "Examples:
  plantaod run --config /etc/plantao/plantaod.toml
  plantaod run --config centro/plantaod.toml --set raft.timers=lan --set log.level=debug
Exit codes: 0 stopped on request; 1 cannot continue safely, and needs a restart; 2 usage or configuration";

/// Of `setup`.
pub const SETUP: &str = "Examples:
  plantaod setup
  plantaod setup --network estetica-sul --name centro --host centro.example --authority /media/autoridade

Exit codes: 0 done, 1 refused or failed, 2 usage";

/// Of `plantaod init`.
pub const INIT: &str = "Examples:
  plantaod init --cluster estetica-sul --recovery-file papel.txt
  plantaod init --config centro/plantaod.toml --cluster estetica-sul --recovery-file /run/papel.txt
Exit codes: 0 done, 1 failed, 2 usage or configuration";

/// Of `plantaod join`.
pub const JOIN: &str = "Examples:
  plantaod join jardins@centro.example:7402/MZXW6YTBOI --host jardins.example
  plantaod join --peer cofre.example:7402 --token-file token --certificate new.crt --key new.key --no-lock
Exit codes: 0 done, 1 refused or failed, 2 usage or configuration";

/// Of `plantaod relay`.
pub const RELAY: &str = "Examples:
  plantaod relay relay/node-3.crt --host cofre.example
  plantaod relay relay/node-3.crt --host cofre.example --port 7500 --country BR
Exit codes: 0 done, 1 refused or failed, 2 usage or configuration";

/// Of `plantaod lock`.
pub const LOCK: &str = "Examples:
  plantaod lock --authority /media/autoridade
  plantaod lock --new-card
Exit codes: 0 done, 1 refused or failed, 2 usage or configuration";

/// Of `plantaod lock card`.
pub const LOCK_CARD: &str = "Examples:
  plantaod lock card
  plantaod lock card --card-file /media/pendrive/codigo.txt
Exit codes: 0 done, 1 refused or failed, 2 usage or configuration";

/// Of `plantaod lock add`.
pub const LOCK_ADD: &str = "Examples:
  plantaod lock add /etc/plantao/noturna/noturna.key
  plantaod lock add /etc/plantao/bucket.env
Exit codes: 0 done, 1 refused or failed, 2 usage or configuration";

/// Of `plantaod move`.
pub const MOVE: &str = "Examples:
  plantaod move 192.168.15.10
  plantaod move 127.0.0.9 --config ensaio/plantaod.toml
Exit codes: 0 done, 1 refused or failed, 2 usage or configuration";

/// Of `plantaod unlock`.
pub const UNLOCK: &str = "Examples:
  plantaod unlock
  plantaod unlock --config ensaio/plantaod.toml
Exit codes: 0 done, 1 refused or failed, 2 usage or configuration";

/// Of `plantaod check-config`.
pub const CHECK_CONFIG: &str = "Examples:
  plantaod check-config --config /etc/plantao/plantaod.toml
  plantaod check-config --reference
Exit codes: 0 valid, 1 cannot write the output, 2 invalid (all errors are listed)";

/// Of `plantaod probe`.
pub const PROBE: &str = "Examples:
  plantaod probe --config /etc/plantao/plantaod.toml
  plantaod probe --leader --set listen.metrics=127.0.0.1:7403
Exit codes: 0 healthy, 1 unhealthy or no answer, 2 usage or configuration";

/// Of `plantaod inspect`.
pub const INSPECT: &str = "Examples:
  plantaod inspect --config /etc/plantao/plantaod.toml
  plantaod inspect --config cofre/plantaod.toml -o json
Exit codes: 0 done, 1 failed, 2 usage or configuration";

/// Of `plantaod verify`.
pub const VERIFY: &str = "Examples:
  plantaod verify --config /etc/plantao/plantaod.toml
  plantaod verify --from /media/backup --recovery-file papel.txt -o json
Exit codes: 0 intact, 1 failed, 2 usage or configuration, 9 damage found";

/// Of `plantaod log-copies`.
pub const LOG_COPIES: &str = "Examples:
  plantaod log-copies centro.json jardins.json cofre.json
  plantaod log-copies -o json centro.json jardins.json cofre.json
Exit codes: 0 each entry is intact on some node, 1 failed, 2 usage, 9 an entry is intact on no node";

/// Of `plantaod extract`.
pub const EXTRACT: &str = "Examples:
  plantaod extract --config cofre/plantaod.toml --recovery-file papel.txt --versions --out documentos
  plantaod extract --from /media/backup --recovery-file papel.txt --affected --identity julia --since 2026-12-01 --out lista
Exit codes: 0 done, 1 failed, 2 usage or configuration, 9 something is damaged or missing";

/// Of `plantaod restore`.
pub const RESTORE: &str = "Examples:
  plantaod restore --from /media/backup --recovery-file papel.txt
  plantaod restore --from /media/backup --from s3://clinica/plantao --recovery-file papel.txt --at \"2026-12-22 17:55\"
Exit codes: 0 done, 1 failed, 2 usage, configuration or a time outside the backup, 9 damaged or another cluster's files";

/// Of `plantaod unseal`.
pub const UNSEAL: &str = "Examples:
  plantaod unseal
  plantaod unseal --config /etc/plantao/plantaod.toml --recovery-file /media/backup/papel.txt
Exit codes: 0 done, 1 failed, 2 usage or configuration";

/// Of `plantaod quorum`.
pub const QUORUM: &str = "Examples:
  plantaod quorum show --config cofre/plantaod.toml
  plantaod quorum recover --config cofre/plantaod.toml --keep cofre
Exit codes: 0 done, 1 refused or failed, 2 not confirmed, usage or configuration";

/// Of `plantaod quorum show`.
pub const QUORUM_SHOW: &str = "Examples:
  plantaod quorum show --config cofre/plantaod.toml
  plantaod quorum show --config cofre/plantaod.toml --against jardins.json -o json
Exit codes: 0 done, 1 failed, 2 usage or configuration";

/// Of `plantaod quorum recover`.
pub const QUORUM_RECOVER: &str = "Examples:
  plantaod quorum recover --config cofre/plantaod.toml --keep cofre
  plantaod quorum recover --config cofre/plantaod.toml --keep cofre --confirm estetica-sul --reason \"fire in both units\"
Exit codes: 0 done, 1 refused or failed, 2 not confirmed, usage or configuration";

/// Of `plantaod demo`.
pub const DEMO: &str = "Examples:
  plantaod demo --dir demonstracao
  plantaod demo --once --json figures.json
Exit codes: 0 all checks passed, 1 failed, 2 usage, 10 a goal was not met, 130 interrupted";

/// Of `plantaod completion`.
pub const COMPLETION: &str = "Examples:
  plantaod completion bash
  plantaod completion fish
Exit codes: 0 done, 1 failed, 2 usage";

/// Of `plantaod man`.
pub const MAN: &str = "Examples:
  plantaod man --out /usr/local/share/man/man1
  plantaod man --out man --force
Exit codes: 0 done, 1 failed, 2 usage";
