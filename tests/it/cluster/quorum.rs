//! A majority is permanently lost. Runs the runbook's commands on real processes, and checks what happens to the old members.

use plantao_node_local::local_cluster::NodeSpec;
use plantao_proto::admin::v1::NodeRole;
use plantao_proto::public::v1 as wire;
use plantao_test_harness::clinic::world::{ClinicFixture, DAY, MINUTE, NOON, SOFTWARE, appointments, book_request};
use plantao_test_harness::cluster::{CLUSTER, output_text};
use plantao_test_harness::manual::parse_commands;
use plantao_test_harness::programs;
use plantao_test_harness::wait::until;
use std::fs;
use std::os::unix::fs::symlink;
use std::path::PathBuf;
use std::process::{Command, Output};
use std::time::SystemTime;

const RUNBOOK: &str = include_str!("../scripts/recover-quorum.md");
const START: i64 = NOON + 200 * DAY;
/// The writes that only the lost units had acknowledged, and those that every node had.
pub(crate) struct LostWrites {
    kept: Vec<Vec<u8>>,
    lost: Vec<Vec<u8>>,
    /// The last index that the survivor has.
    last: u64,
    /// A time just before the first lost booking was sent.
    since: SystemTime,
}

#[test]
fn runbook_commands_are_parsed_from_markdown() {
    let page = "text $ no\n```console\n$ one \\\n    --two\nan answer\n$ three\n```\n$ no\n```toml\n$ no\n```\n";
    assert_eq!(parse_commands(page), ["one --two", "three"]);
}

/// An operator's working directory as the manual assumes it, with both programs under their installed names.
pub(crate) struct OperatorTerminal {
    pub(crate) directory: PathBuf,
    endpoints: String,
}

impl OperatorTerminal {
    pub(crate) fn new(world: &ClinicFixture) -> Self {
        let directory = world.cluster.directory().join("desk");
        let programs = directory.join("bin");
        fs::create_dir_all(&programs).unwrap();
        symlink(programs::daemon_path(), programs.join("plantaod")).unwrap();
        symlink(programs::cli_path(), programs.join("plantao")).unwrap();
        symlink(world.cluster.recovery_key_file(), directory.join("papel.txt")).unwrap();
        symlink(world.cluster.directory().join("network/authority"), directory.join("autoridade")).unwrap();
        Self { directory, endpoints: String::new() }
    }

    /// Puts the node's files where the manual expects them.
    pub(crate) fn place_node_files(&mut self, world: &ClinicFixture, name: &str) {
        let node = world.cluster.node(name);
        symlink(node.config_file(), node.directory().join("plantaod.toml")).unwrap();
        symlink(node.directory(), self.directory.join(name)).unwrap();
        if !self.endpoints.is_empty() {
            self.endpoints.push(',');
        }
        self.endpoints.push_str(&node.admin_address());
    }

    pub(crate) fn run(&self, world: &ClinicFixture, command: &str) -> Output {
        self.shell(world, command).output().unwrap()
    }

    pub(crate) fn shell(&self, world: &ClinicFixture, command: &str) -> Command {
        let (certificate, key) = world.cluster.credentials("rede/operator/plantao");
        let path = format!("{}:/usr/bin:/bin", self.directory.join("bin").display());
        let mut shell = Command::new("/bin/sh");
        shell.env_clear().env("PATH", path).args(["-c", command]).current_dir(&self.directory);
        // The tests at this terminal read the daemon in English, and the CLI in Portuguese.
        shell.env("PLANTAO_LANG", if command.contains("plantaod ") { "en" } else { "pt-br" });
        // Set these only for the CLI, because the daemon would read them as configuration.
        if command.starts_with("plantao ") {
            shell.env("PLANTAO_CLUSTER", CLUSTER).env("PLANTAO_ADMIN_ENDPOINTS", &self.endpoints);
            shell.env("PLANTAO_ENDPOINTS", &self.endpoints);
            shell
                .env("PLANTAO_CA", world.cluster.roots_file())
                .env("PLANTAO_CERT", certificate)
                .env("PLANTAO_KEY", key);
        }
        shell
    }

    /// Runs a command from the manual. One that queries the cluster is retried, because the leader may be changing. Any other
    /// command runs once, whatever its result.
    pub(crate) async fn run_with_retries(&self, world: &ClinicFixture, command: &str) -> Output {
        let asks = command.starts_with("plantao ") && !command.contains(" pki ");
        let done = || async {
            let output = self.run(world, command);
            if output.status.success() || !asks { Ok(output) } else { Err(output_text(&output)) }
        };
        until(command, done).await
    }
}

async fn book(world: &ClinicFixture, node: &str, nth: i64) -> Vec<u8> {
    let request = book_request(world.patients[0], world.centro.slot(0, START + nth * 60 * MINUTE, 30));
    let id = request.appointment_id.to_vec();
    world.client_of(node).book(request).await.unwrap_or_else(|error| panic!("through {node}: {error}"));
    id
}

async fn booking_ids(world: &ClinicFixture, node: &str) -> Vec<Vec<u8>> {
    let all = appointments(&world.client_of(node), world.centro.unit).await;
    all.into_iter().map(|one| one.id.to_vec()).collect()
}

pub(crate) async fn lose_two_units_with_unreplicated_writes(world: &mut ClinicFixture) -> LostWrites {
    let mut kept = Vec::new();
    for nth in 0..12 {
        kept.push(book(world, if nth % 2 == 0 { "centro" } else { "jardins" }, nth).await);
    }
    let everybody = world.cluster.assert_digests_agree().await.applied_index;
    // The off-site node's internet link is down. The units continue, and acknowledge writes.
    world.cluster.links().cut("cofre", "centro");
    world.cluster.links().cut("cofre", "jardins");
    until("a unit to lead", || async {
        let status = world.cluster.status("centro").await.map_err(|error| error.to_string())?;
        if [1, 2].contains(&status.leader_id) { Ok(()) } else { Err(format!("{} leads", status.leader_id)) }
    })
    .await;
    let since = SystemTime::now();
    let mut lost = Vec::new();
    for nth in 12..16 {
        lost.push(book(world, "jardins", nth).await);
    }
    let last = world.cluster.status("cofre").await.unwrap().last_log_index;
    let jardins = world.cluster.status("jardins").await.unwrap().last_log_index;
    assert!(everybody <= last && last + 4 <= jardins, "{everybody}, {last}, {jardins}");
    world.cluster.kill_all().await;
    world.cluster.links().restore_all();
    LostWrites { kept, lost, last, since }
}

pub(crate) async fn runbook_recovers_the_quorum(world: &mut ClinicFixture, lost: &LostWrites) {
    let mut terminal = OperatorTerminal::new(world);
    terminal.place_node_files(world, "cofre");
    for name in ["centro2", "jardins2"] {
        world.cluster.prepare_node(NodeSpec::unit(name));
        terminal.place_node_files(world, name);
    }
    let called_at = fs::read_to_string(world.cluster.node("cofre").config_file()).unwrap();
    let called_at = called_at.split("peer_address = \"").nth(1).unwrap().split('"').next().unwrap().to_owned();
    let written = parse_commands(RUNBOOK);
    assert!(written.len() > 20, "{written:?}");
    let mut joined = String::new();
    for command in &written {
        let command = command.replace("estetica-sul", CLUSTER).replace("cofre.example:7402", &called_at);
        if let Some(config) = command.strip_prefix("plantaod run --config ") {
            let name = config.strip_suffix("/plantaod.toml").unwrap();
            start(world, name).await;
            continue;
        }
        if let Some((issue, id)) = command.rsplit_once(" --node ") {
            let (_, directory) = issue.rsplit_once("--out ").unwrap();
            let name = directory.strip_suffix("/tls").unwrap();
            assert!(joined.starts_with(&format!("node {id} ({name})")), "{command}: {joined}");
            world.cluster.record_joined(name, id.parse().unwrap());
        }
        let output = terminal.run_with_retries(world, &command).await;
        let text = output_text(&output);
        if command.contains("quorum recover") && !command.contains("--confirm") {
            assert_eq!(output.status.code(), Some(2), "{command}: {text}");
            assert!(text.contains(&format!("--confirm {CLUSTER}")), "{text}");
            refusals_change_nothing(world, &terminal);
            continue;
        }
        assert!(output.status.success(), "{command}: {text}");
        if command == "plantao history" {
            assert!(text.contains("maioria perdida") && text.contains("após "), "{text}");
        }
        if command.contains("quorum show") && !command.contains("json") {
            assert!(text.contains("(America/Sao_Paulo)"), "{text}");
        }
        if command.starts_with("plantaod join") {
            joined = text;
        }
        if command.contains("quorum show") && command.ends_with("cofre.json") {
            reported_loss_bound_is_correct(&terminal, lost);
        }
    }
    writes_up_to_the_reported_bound_survive(world, lost).await;
}

/// Starts a node. For a new node, waits until it is a voter and can decrypt content.
async fn start(world: &mut ClinicFixture, name: &str) {
    world.cluster.start_node(name).await;
    let voters = match name {
        "cofre" => 1,
        "centro2" => 2,
        _ => 3,
    };
    let cluster = &world.cluster;
    until("the new membership", || async {
        let cofre = cluster.status("cofre").await.map_err(|error| error.to_string())?;
        let count = cofre.members.iter().filter(|member| member.role() != NodeRole::Learner).count();
        let own = cluster.status(name).await.map_err(|error| error.to_string())?;
        let caught_up = own.leader_id != 0 && own.applied_index >= cofre.committed_index;
        if count == voters && caught_up && (own.unsealed || name == "cofre") {
            Ok(())
        } else {
            Err(format!("{count} voters, {name} unsealed {}: {own:?}", own.unsealed))
        }
    })
    .await;
}

fn refusals_change_nothing(world: &ClinicFixture, terminal: &OperatorTerminal) {
    let recover = "plantaod quorum recover --config cofre/plantaod.toml";
    for (rest, code) in [
        ("--keep cofre --confirm outra-rede --reason x".to_owned(), "PLT-3203"),
        (format!("--keep cofre,centro --confirm {CLUSTER} --reason x"), "PLT-3204"),
        (format!("--keep jardins --confirm {CLUSTER} --reason x"), "PLT-3205"),
    ] {
        let output = terminal.run(world, &format!("{recover} {rest}"));
        assert_eq!(output.status.code(), Some(1), "{rest}");
        assert!(output_text(&output).contains(code), "{rest}: {}", output_text(&output));
    }
    let output = terminal.run(world, &format!("{recover} --keep cofre --confirm {CLUSTER} --reason ' '"));
    assert_eq!(output.status.code(), Some(1), "a recovery needs a reason");
    let shown = terminal.run(world, "plantaod quorum show --config cofre/plantaod.toml -o json");
    let shown: serde_json::Value = serde_json::from_slice(&shown.stdout).unwrap();
    assert_eq!((&shown["incarnation"], &shown["recovery_begun"]), (&1.into(), &false.into()), "{shown}");
}

/// The report names the last index that the survivor had, and a time that no lost write came before.
fn reported_loss_bound_is_correct(terminal: &OperatorTerminal, lost: &LostWrites) {
    let report: serde_json::Value =
        serde_json::from_slice(&fs::read(terminal.directory.join("cofre.json")).unwrap()).unwrap();
    let last = report["last"]["index"].as_u64().unwrap();
    assert_eq!(last, lost.last);
    assert_eq!((&report["keep"], &report["voter"]), (&"cofre".into(), &true.into()), "{report}");
    assert_eq!(report["members"].as_array().map(Vec::len), Some(3), "{report}");
    let written_at: jiff::Timestamp = report["last_written_at"].as_str().unwrap().parse().unwrap();
    assert!(SystemTime::try_from(written_at).unwrap() <= lost.since, "{report}");
}

async fn writes_up_to_the_reported_bound_survive(world: &ClinicFixture, lost: &LostWrites) {
    for node in ["centro2", "jardins2"] {
        let there = booking_ids(world, node).await;
        assert!(lost.kept.iter().all(|id| there.contains(id)), "{node} lacks what the survivor had");
        assert!(!lost.lost.iter().any(|id| there.contains(id)), "{node} has what nobody could give it");
        // Names are encrypted, so this shows that the new units got their keys from the recovery key.
        let patients = world.client_of(node).list_patients(wire::ListPatientsRequest { read: None, page: None }).await;
        assert_eq!(patients.unwrap().patients.len(), 3, "{node}");
    }
    // The old nodes' rows still exist, but those nodes do not become members again.
    let members = world.cluster.status("cofre").await.unwrap().members;
    assert_eq!(members.iter().map(|member| member.node_id).collect::<Vec<_>>(), [3, 4, 5]);
    // The slots of the lost bookings are free again, through any unit.
    for (nth, node) in (12..16).zip(["centro2", "jardins2"].into_iter().cycle()) {
        book(world, node, nth).await;
    }
    let auditor = world.cluster.client("rede/auditor/auditoria", &["centro2"]);
    let mut from_sequence = 0;
    let recovered = loop {
        let request = wire::ListEntriesRequest { from_sequence, page_size: 500, ..Default::default() };
        let page = auditor.list_entries(request).await.unwrap();
        let begun = |entry: &&wire::AuditEntry| entry.module() == wire::Module::Cluster && entry.version == 2;
        if let Some(entry) = page.entries.iter().find(begun) {
            break entry.clone();
        }
        assert!(page.next_sequence > from_sequence, "the recovery is not in the trail");
        from_sequence = page.next_sequence;
    };
    assert_eq!(recovered.refusal, 0);
    let audit_trail = auditor.verify_trail(wire::VerifyTrailRequest { read: None }).await.unwrap();
    assert!(audit_trail.whole, "{audit_trail:?}");
}

/// The old members restart where they reach only each other, and elect a leader. Then their link to the new cluster is restored.
pub(crate) async fn members_of_the_old_incarnation_are_refused_and_stop(world: &mut ClinicFixture) {
    let old = ["centro", "jardins"];
    let cluster = &mut world.cluster;
    for name in old {
        for other in ["cofre", "centro2", "jardins2"] {
            cluster.links().cut(name, other);
        }
    }
    for name in old {
        cluster.start_node(name).await;
    }
    until("the old members to elect one of them", || async {
        let status = cluster.status("centro").await.map_err(|error| error.to_string())?;
        if [1, 2].contains(&status.leader_id) { Ok(()) } else { Err(format!("{} leads", status.leader_id)) }
    })
    .await;
    cluster.links().restore_all();
    until("the members of the past to stop", || {
        let running = old.into_iter().find(|name| !cluster.has_crashed(name) && cluster.node(name).pid().is_some());
        async move { running.map_or(Ok(()), Err) }
    })
    .await;
    for name in old {
        let log = cluster.log(name);
        assert!(log.contains("incarnation 2") && log.contains("PLT-3201"), "{name} does not say why: {log}");
    }
    until("the survivor to tell of them", || async {
        let log = cluster.log("cofre");
        if log.contains("a node of an older incarnation calls") { Ok(()) } else { Err("it is silent") }
    })
    .await;
    for name in old {
        let output = cluster.run_subcommand("run", cluster.node(name), &[]);
        let text = output_text(&output);
        assert!(!output.status.success() && text.contains("PLT-3201") && text.contains("plantaod join"), "{text}");
        let config = cluster.node(name).config_file().to_str().unwrap();
        let output = cluster.run_daemon(&["quorum", "recover", "--config", config, "--keep", name]);
        assert!(!output.status.success() && output_text(&output).contains("PLT-3201"), "{}", output_text(&output));
    }
    // A node whose directory lacks the `superseded` mark, as after a restore from a copy, learns of the recovery before it votes.
    fs::remove_file(cluster.node("jardins").data_dir().join("superseded")).unwrap();
    // After a crash the rows may lack a member that the log has.
    for rows in ["state", "snapshots"] {
        fs::remove_dir_all(cluster.node("jardins").data_dir().join(rows)).unwrap();
        fs::create_dir(cluster.node("jardins").data_dir().join(rows)).unwrap();
    }
    let output = cluster.run_subcommand("run", cluster.node("jardins"), &[]);
    assert!(!output.status.success() && output_text(&output).contains("PLT-3201"), "{}", output_text(&output));
    assert!(!output_text(&output).contains("ready node"), "it served before it asked: {}", output_text(&output));
    assert!(cluster.node("jardins").data_dir().join("superseded").exists());
    let there = cluster.client(SOFTWARE, &["centro2"]);
    assert!(
        !there.list_patients(wire::ListPatientsRequest { read: None, page: None }).await.unwrap().patients.is_empty()
    );
}
