//! One pair of commands services a server, and silences only that server's absence.

use super::alerts::{expect_recipients, kill_web_app, mail_server, recipients};
use super::leader_name;
use plantao_test_harness::site::{OFFICE, SimulatedSite};
use plantao_test_needs::has_python;
use rustix::process::Signal;

#[test]
fn restart_and_member_changes_respect_the_maintenance_of_one_node() {
    let mut site = SimulatedSite::new();
    site.follow_manual(include_str!("../scripts/install-direct.md"));
    site.repeat_until("jardins", "cat $(find . -name pages)", 0, ":7443");
    let lead = || site.run_json(OFFICE, "plantao status")["lead"].clone();

    // A restart holds the maintenance, and ends it without undoing a drain.
    site.repeat_until(OFFICE, "plantao node drain cofre --yes", 0, "");
    let before = lead();
    let mut restarting = site.spawn(OFFICE, "plantao restart cofre --yes");
    site.repeat_until(OFFICE, "plantao status", 0, "MANUTENÇÃO de cofre");
    restarting.expect_success();
    assert_eq!(lead()["drained_node_ids"], before["drained_node_ids"]);
    assert!(lead()["node_maintenance"].is_null());

    // Of two simultaneous restarts, the second waits until the first node has stayed up for three seconds. On a slow machine it
    // gives up instead, and is repeated.
    let commands = ["cofre", "jardins"].map(|node| format!("plantao restart {node} --yes"));
    let racing = commands.each_ref().map(|command| site.spawn(OFFICE, command));
    for (command, mut running) in commands.iter().zip(racing) {
        running.wait();
        let (code, text) = running.wait_for_exit_code();
        assert!(code == 0 || code == 6, "{text}");
        if code == 6 {
            site.repeat_until(OFFICE, command, 0, "");
        }
    }
    let status = site.run_json(OFFICE, "plantao status");
    let uptime_ms = |name: &str| {
        let node = status["nodes"].as_array().unwrap().iter().find(|node| node["name"] == name);
        node.unwrap()["uptime_ms"].as_u64().unwrap()
    };
    assert!(uptime_ms("cofre").abs_diff(uptime_ms("jardins")) >= 3_000, "{status}");

    // An operator's maintenance outlasts the restart of its node, and keeps the other nodes running.
    site.repeat_until(OFFICE, "plantao maintenance start cofre --until 1h --yes", 0, "");
    let before = lead();
    site.run(OFFICE, "plantao restart cofre --yes");
    assert_eq!(lead()["node_maintenance"], before["node_maintenance"]);
    site.repeat_until(OFFICE, "plantao restart jardins --yes", 6, "plantao maintenance stop cofre");
    let remove = "plantao member remove jardins --now --reason furto --confirm jardins --allow-fewer-voters";
    site.repeat_until(OFFICE, &format!("! {remove}"), 0, "plantao maintenance stop cofre");
    site.run(OFFICE, "plantao maintenance stop cofre --yes");
    site.stop("jardins", Signal::KILL);
    site.repeat_until(OFFICE, remove, 0, "");
}

#[test]
fn maintenance_on_the_leader_silences_only_that_nodes_alerts() {
    if !has_python("socketserver") {
        return;
    }
    let mut site = SimulatedSite::new();
    site.environment = vec![("PLANTAO_NOTICES_AFTER", "1s".into()), ("PLANTAO_NOTICES_PAGE_SILENCE", "4s".into())];
    site.follow_manual(include_str!("../scripts/install-direct.md"));
    let _server = mail_server(&site);
    site.run(OFFICE, "plantao notice set --smtp 10.0.0.1:2525 --security none --from a@c.example --to dona@c.example");
    site.repeat_until("jardins", "cat $(find . -name pages)", 0, ":7443");
    site.repeat_until(OFFICE, "plantao switchover --to centro --reason teste --yes", 0, "");
    assert_eq!(leader_name(&site), "centro");
    let start = |node: &str| format!("plantao maintenance start {node} --until 1h --yes");

    site.repeat_until(OFFICE, &start("centro"), 0, "pode desligar centro");
    let status = site.run_json(OFFICE, "plantao status");
    assert!(status["lead"]["maintained_node_id"] == 1 && status["leader_id"].as_u64() > Some(1), "{status}");
    site.repeat_until(OFFICE, &start("jardins"), 11, "PLT-1705");

    // The e-mail about another server's web app takes longer than one about this server would.
    site.stop("centro", Signal::TERM);
    site.repeat_until(OFFICE, "plantao status --check", 4, "centro não responde e está em manutenção");
    site.run(OFFICE, "! (plantao status; plantao todo) | grep 'member replace centro'");
    site.repeat_until(OFFICE, &start("jardins"), 6, "sem jardins, não sobra uma maioria");
    kill_web_app(&mut site);
    expect_recipients(&site, "] a página de jardins", "dona");
    site.repeat_until(OFFICE, "plantao maintenance stop --yes", 0, "plantao maintenance stop centro");

    let mut stopping = site.spawn(OFFICE, "plantao maintenance stop centro --wait 5min --yes");
    stopping.word_after("Esperar");
    site.start("centro");
    stopping.expect_success();
    let status = site.run_json(OFFICE, "plantao status");
    assert!(status["voters_alive"] == 3 && status["lead"]["drained_node_ids"][0].is_null(), "{status}");
    assert_eq!(recipients(&site, "centro"), "");

    // A server whose web app has not come back is not in service.
    site.repeat_until(OFFICE, "plantao maintenance stop jardins --wait 1s --yes", 10, "o sistema web de jardins");

    // The maintenance of a server that does not come back ends all the same.
    site.repeat_until(OFFICE, &start("cofre"), 0, "");
    site.stop("cofre", Signal::KILL);
    site.repeat_until(OFFICE, "plantao maintenance stop cofre --wait 1s --yes", 10, "PLT-9049");
    expect_recipients(&site, "cofre", "dona");
    site.repeat_until(OFFICE, &start("jardins"), 6, "PLT-2615");
    site.repeat_until(OFFICE, &(start("jardins") + " --force"), 0, "");
}
