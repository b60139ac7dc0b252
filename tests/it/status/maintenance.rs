//! One pair of commands services a server, and silences only that server's absence.

use super::alerts::{expect, kill_web_app, mail_server, recipients};
use super::leader;
use plantao_test_harness::site::{OFFICE, Site};
use plantao_test_needs::has_python;
use rustix::process::Signal;

#[test]
fn the_leader_is_serviced_and_only_its_absence_is_silenced() {
    if !has_python("socketserver") {
        return;
    }
    let mut site = Site::new();
    site.environment = vec![("PLANTAO_NOTICES_AFTER", "1s".into()), ("PLANTAO_NOTICES_PAGE_SILENCE", "4s".into())];
    site.follow(include_str!("../scripts/install-direct.md"));
    let _server = mail_server(&site);
    site.run(OFFICE, "plantao notice set --smtp 10.0.0.1:2525 --security none --from a@c.example --to dona@c.example");
    site.until("jardins", "cat $(find . -name pages)", 0, ":7443");
    site.until(OFFICE, "plantao switchover --to centro --reason teste --yes", 0, "");
    assert_eq!(leader(&site), "centro");
    let start = |node: &str| format!("plantao maintenance start {node} --until 1h --yes");

    site.until(OFFICE, &start("centro"), 0, "pode desligar centro");
    let status = site.json(OFFICE, "plantao status");
    assert!(status["lead"]["maintained_node_id"] == 1 && status["leader_id"].as_u64() > Some(1), "{status}");
    site.until(OFFICE, &start("jardins"), 11, "PLT-1705");

    // The e-mail about another server's web app takes longer than one about this server would.
    site.stop("centro", Signal::TERM);
    site.until(OFFICE, "plantao status --check", 4, "centro não responde");
    site.until(OFFICE, &start("jardins"), 6, "sem jardins, não sobra uma maioria");
    kill_web_app(&mut site);
    expect(&site, "] a página de jardins", "dona");
    site.until(OFFICE, "plantao maintenance stop --yes", 0, "plantao maintenance stop centro");

    let mut stopping = site.spawn(OFFICE, "plantao maintenance stop centro --wait 5min --yes");
    stopping.word_after("Esperar");
    site.start("centro");
    stopping.succeed();
    let status = site.json(OFFICE, "plantao status");
    assert!(status["voters_alive"] == 3 && status["lead"]["drained_node_ids"][0].is_null(), "{status}");
    assert_eq!(recipients(&site, "centro"), "");

    // A server whose web app has not come back is not in service.
    site.until(OFFICE, "plantao maintenance stop jardins --wait 1s --yes", 10, "o sistema web de jardins");

    // The maintenance of a server that does not come back ends all the same.
    site.until(OFFICE, &start("cofre"), 0, "");
    site.stop("cofre", Signal::KILL);
    site.until(OFFICE, "plantao maintenance stop cofre --wait 1s --yes", 10, "PLT-9049");
    expect(&site, "cofre", "dona");
    site.until(OFFICE, &start("jardins"), 6, "PLT-2615");
    site.until(OFFICE, &(start("jardins") + " --force"), 0, "");
}
