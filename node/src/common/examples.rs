//! Two examples and the exit codes of each command, for its help page. A test beside `main` walks the tree and parses each.

pub const ROOT: &str = "help-examples-heading
  help-server-example-root
  help-server-example-root-2
help-server-exits-root";

pub const RUN: &str = "help-examples-heading
  plantaod run --config /etc/plantao/plantaod.toml
  plantaod run --config centro/plantaod.toml --set raft.timers=lan --set log.level=debug
help-server-exits-run";

pub const SETUP: &str = "help-examples-heading
  plantaod setup
  plantaod setup --network estetica-sul --name centro --host centro.example --authority /media/autoridade

help-server-exits-setup";

pub const INIT: &str = "help-examples-heading
  plantaod init --cluster estetica-sul --recovery-file papel.txt
  plantaod init --config centro/plantaod.toml --cluster estetica-sul --recovery-file /run/papel.txt
help-server-exits-init";

pub const JOIN: &str = "help-examples-heading
  plantaod join jardins@centro.example:7402/MZXW6YTBOI --host jardins.example
  plantaod join --request jardins.request --name jardins --ca ca.crt --card-file /dev/shm/codigo
help-server-exits-join";

pub const RELAY: &str = "help-examples-heading
  plantaod relay relay/node-3.crt --host cofre.example
  plantaod relay relay/node-3.crt --host cofre.example --port 7500 --country BR
help-server-exits-join";

pub const LOCK: &str = "help-examples-heading
  plantaod lock --authority /media/autoridade
  plantaod lock --new-card
help-server-exits-join";

pub const LOCK_UNLOCK_CODE: &str = "help-examples-heading
  plantaod lock card
  plantaod lock card --card-file /media/pendrive/codigo.txt
help-server-exits-join";

pub const LOCK_ADD: &str = "help-examples-heading
  plantaod lock add /etc/plantao/noturna/noturna.key
  plantaod lock add /etc/plantao/bucket.env
help-server-exits-join";

pub const MOVE: &str = "help-examples-heading
  plantaod move 192.168.15.10
  plantaod move 127.0.0.9 --config ensaio/plantaod.toml
help-server-exits-join";

pub const UNLOCK: &str = "help-examples-heading
  plantaod unlock
  plantaod unlock --config ensaio/plantaod.toml
help-server-exits-join";

pub const CHECK_CONFIG: &str = "help-examples-heading
  plantaod check-config --config /etc/plantao/plantaod.toml
  plantaod check-config --reference
help-server-exits-check-config";

pub const PROBE: &str = "help-examples-heading
  plantaod probe --config /etc/plantao/plantaod.toml
  plantaod probe --leader --set listen.metrics=127.0.0.1:7403
help-server-exits-probe";

pub const INSPECT: &str = "help-examples-heading
  plantaod inspect --config /etc/plantao/plantaod.toml
  plantaod inspect --config cofre/plantaod.toml -o json
help-server-exits-init";

pub const VERIFY: &str = "help-examples-heading
  plantaod verify --config /etc/plantao/plantaod.toml
  plantaod verify --from /media/backup --recovery-file papel.txt -o json
help-server-exits-verify";

pub const LOG_COPIES: &str = "help-examples-heading
  plantaod log-copies centro.json jardins.json cofre.json
  plantaod log-copies -o json centro.json jardins.json cofre.json
help-server-exits-log-copies";

pub const EXTRACT: &str = "help-examples-heading
  plantaod extract --config cofre/plantaod.toml --recovery-file papel.txt --versions --out documentos
  plantaod extract --from /media/backup --recovery-file papel.txt --affected --identity julia --since 2026-12-01 --out lista
help-server-exits-extract";

pub const RESTORE: &str = "help-examples-heading
  plantaod restore --from /media/backup --recovery-file papel.txt
  plantaod restore --from /media/backup --from s3://clinica/plantao --recovery-file papel.txt --at \"2026-12-22 17:55\"
help-server-exits-restore";

pub const UNSEAL: &str = "help-examples-heading
  plantaod unseal
  plantaod unseal --config /etc/plantao/plantaod.toml --recovery-file /media/backup/papel.txt
help-server-exits-init";

pub const QUORUM: &str = "help-examples-heading
  plantaod quorum show --config cofre/plantaod.toml
  plantaod quorum recover --config cofre/plantaod.toml --keep cofre
help-server-exits-quorum";

pub const QUORUM_SHOW: &str = "help-examples-heading
  plantaod quorum show --config cofre/plantaod.toml
  plantaod quorum show --config cofre/plantaod.toml --against jardins.json -o json
help-server-exits-init";

pub const QUORUM_RECOVER: &str = "help-examples-heading
  plantaod quorum recover --config cofre/plantaod.toml --keep cofre
  plantaod quorum recover --config cofre/plantaod.toml --keep cofre --confirm estetica-sul --reason \"fire in both units\"
help-server-exits-quorum";

pub const DEMO: &str = "help-examples-heading
  plantaod demo --dir demonstracao
  plantaod demo --once --json figures.json
help-server-exits-demo";

pub const COMPLETION: &str = "help-examples-heading
  plantaod completion bash
  plantaod completion fish
help-server-exits-completion";

pub const MAN: &str = "help-examples-heading
  plantaod man --out /usr/local/share/man/man1
  plantaod man --out man --force
help-server-exits-completion";
