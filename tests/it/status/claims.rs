//! Health claims and their e-mails, with the default `notices.after`. `chaos half-dead` compares them with an outside observer.

use super::alerts::mail_server;
use super::leader;
use plantao_test_harness::clinic::gallery::png;
use plantao_test_harness::site::{OFFICE, RunningCommand, Site, program};
use plantao_test_harness::wait::{PATIENCE, eventually};
use plantao_test_needs::has_python;
use rustix::process::Signal;
use std::os::unix::net::UnixDatagram;
use std::thread::sleep;
use std::time::Duration;

fn clinic() -> Option<(Site, RunningCommand)> {
    with_mail(Site::installed())
}

fn with_mail(site: Site) -> Option<(Site, RunningCommand)> {
    let smtp = has_python("socketserver").then(|| mail_server(&site))?;
    site.run(OFFICE, "plantao notice set --smtp 10.0.0.1:2525 --security none --from p@c.example --to dona@c.example");
    expect(&site, "mail", &["holds"; 3]);
    Some((site, smtp))
}

/// Waits until the claims of this kind have these states.
#[track_caller]
fn expect(site: &Site, claim: &str, states: &[&str]) {
    eventually(|| {
        let claims = site.json(OFFICE, "plantao status")["claims"].clone();
        let found = claims.as_array().unwrap().iter().filter(|one| one["claim"] == claim).map(|one| &one["state"]);
        found.eq(states).then_some(()).ok_or(claims.to_string())
    });
}

fn mails(site: &Site) -> String {
    std::fs::read_to_string(site.path("centro/mails")).unwrap_or_default()
}

#[test]
#[ignore = "tier long"]
fn an_ordinary_week_causes_no_alarm_and_a_node_that_keeps_restarting_causes_one() {
    let Some((mut site, _smtp)) = clinic() else { return };
    for node in ["centro", "jardins", "cofre"] {
        site.stop(node, Signal::TERM);
        site.start(node);
        leader(&site);
    }
    let other = if leader(&site) == "centro" { "jardins" } else { "centro" };
    site.until(OFFICE, &format!("plantao switchover --to {other} --reason teste --yes"), 0, "");
    site.signal("centro", Signal::STOP);
    sleep(Duration::from_secs(20));
    site.signal("centro", Signal::CONT);
    expect(&site, "spare", &["holds"]);
    // An alarm would come within this time.
    sleep(Duration::from_secs(50));
    assert_eq!(mails(&site), "");

    for _ in 0..7 {
        site.stop("jardins", Signal::KILL);
        sleep(Duration::from_secs(2));
        site.start("jardins");
        sleep(Duration::from_secs(5));
    }
    site.until(OFFICE, "plantao status --check", 4, "jardins: reiniciou");
    site.until(OFFICE, "plantao todo", 0, "reiniciou");
    expect(&site, "spare", &["fails"]);
    assert!(mails(&site).lines().count() == 1 && mails(&site).contains("jardins"), "{}", mails(&site));
    expect(&site, "spare", &["holds"]);
    site.until("centro", "cat mails", 0, "Resolvido: jardins");
}

#[test]
#[ignore = "tier long"]
fn every_node_tests_its_way_to_the_mail_server_and_the_monitor_hears_nothing_while_that_fails() {
    let Some((mut site, smtp)) = clinic() else { return };
    let set = format!("plantao notice set --monitor http://{}:3001", site.address("centro"));
    assert_eq!(mails(&site), "", "the daily check sends no message");
    site.run(OFFICE, "plantao notice test");
    assert_eq!(mails(&site).matches("Teste de aviso").count(), 3);

    let monitor = site.spawn(
        "centro",
        "mkdir push && cd push && touch first second && echo 'OK (not found)' >deleted && exec python3 -u -m http.server -b 10.0.0.1 3001",
    );
    monitor.word_after("Serving");
    site.until(OFFICE, "plantao notice set --monitor kuma.example/push", 2, "https://");
    assert!(!site.run(OFFICE, &format!("{set}/first")).contains("first"));
    monitor.word_after("GET /first");

    drop(smtp);
    site.until(OFFICE, "plantao notice test", 6, "cofre NÃO enviou");
    expect(&site, "mail", &["fails"; 3]);
    for report in ["status --check", "todo --check", "doctor"] {
        site.until(OFFICE, &format!("plantao {report}"), 4, "não consegue enviar e-mail");
    }
    site.run(OFFICE, &format!("{set}/second"));
    sleep(Duration::from_secs(4));
    assert!(!monitor.text().contains("/second"));
    let _smtp = mail_server(&site);
    expect(&site, "mail", &["holds"; 3]);
    monitor.word_after("GET /second");

    site.run(OFFICE, &format!("{set}/deleted"));
    sleep(Duration::from_secs(60));
    site.until(OFFICE, "plantao status", 0, "PLT-2340");
}

#[test]
#[ignore = "tier long"]
fn a_voter_whose_log_was_deleted_under_it_is_no_spare() {
    let site = Site::installed();
    site.run("cofre", "mv data/log/*.wal .");
    site.until(OFFICE, "plantao status --check", 4, "cofre: os arquivos da pasta log");
    expect(&site, "spare", &["fails"]);
    site.run("cofre", "mv *.wal data/log");
    expect(&site, "spare", &["holds"]);
}

#[test]
#[ignore = "tier long"]
fn a_voter_with_a_typing_error_in_its_settings_is_no_spare() {
    let site = Site::installed();
    site.run("cofre", "cp plantaod.toml kept && echo 'medum = 1' >>plantaod.toml");
    sleep(Duration::from_secs(45));
    site.until(OFFICE, "plantao status --check", 4, "cofre: funciona agora, mas não iniciaria de novo");
    expect(&site, "spare", &["fails"]);
    site.until(OFFICE, "plantao logs cofre", 0, "medum");
    site.run("cofre", "cp kept plantaod.toml");
    expect(&site, "spare", &["holds"]);
}

#[test]
#[ignore = "tier long"]
fn a_chunk_folder_that_takes_nothing_shows_before_the_next_image_and_so_does_its_repair() {
    let site = Site::installed();
    // Break the directory with a symlink loop, because permissions would not stop root.
    site.run("cofre", "mv data/chunks kept && ln -s chunks data/chunks");
    site.until(OFFICE, "plantao status --check", 4, "cofre: não consegue guardar imagens");
    site.run("cofre", "rm data/chunks && mv kept data/chunks");
    expect(&site, "saves", &["holds"; 3]);
}

#[test]
#[ignore = "tier long"]
fn a_copy_that_a_check_found_damaged_does_not_count_until_it_is_repaired() {
    let site = Site::installed();
    site.run(OFFICE, "mkdir copia && plantao backup attach $PWD/copia --folder");
    expect(&site, "restorable", &["holds"]);
    site.run(
        OFFICE,
        "for f in copia/archive/*/snapshots/*.plt; do dd if=/dev/zero of=$f bs=1 seek=200 count=64 conv=notrunc; done",
    );
    site.run(OFFICE, "! plantao backup verify copia");
    expect(&site, "restorable", &["fails"]);
    site.run(OFFICE, "plantao backup attach $PWD/copia --folder && plantao backup verify copia");
    expect(&site, "restorable", &["holds"]);
}

#[test]
#[ignore = "tier long"]
fn a_file_whose_other_image_disks_fail_has_one_site_until_they_return() {
    let site = Site::installed();
    let cli = program(&site, "clinico", "--role integration");
    site.run(OFFICE, &format!("{cli} patient register --id ana --unit centro --name 'Ana Prado'"));
    let consent =
        "consent grant --patient ana --unit centro --purpose treatment --from 2026-01-01 --document termo.txt";
    site.run(OFFICE, &format!("echo Autorizo >termo.txt && {cli} {consent}"));
    std::fs::write(site.path(OFFICE).join("foto.png"), png(100)).unwrap();
    site.run(OFFICE, &format!("{cli} {}", consent.replace("treatment", "clinical-images --id fotos")));
    site.run(OFFICE, &format!("{cli} image put --patient ana --consent fotos foto.png"));
    expect(&site, "two_sites", &["holds"]);
    for node in ["jardins", "cofre"] {
        site.run(node, "mv data/chunks kept && ln -s chunks data/chunks");
    }
    site.until(OFFICE, "plantao status --check --lang en", 4, "at fewer than two sites: 1");
    expect(&site, "two_sites", &["fails"]);
    for node in ["jardins", "cofre"] {
        site.run(node, "rm data/chunks && mv kept data/chunks");
    }
    expect(&site, "two_sites", &["holds"]);
}

#[test]
#[ignore = "tier long"]
fn a_node_that_cannot_start_says_why_in_every_view_and_in_an_e_mail_of_its_own() {
    let mut site = Site::new();
    site.environment.push(("PLANTAO_NOTICES_AFTER", "3s".into()));
    site.follow(include_str!("../scripts/install-direct.md"));
    let Some((mut site, _smtp)) = with_mail(site) else { return };
    site.stop("jardins", Signal::KILL);
    site.until("centro", "cat mails", 0, "jardins");
    site.run("jardins", "mv data/log kept && touch data/log && ! plantaod run");
    for (view, exit) in [("status --check", 4), ("todo", 0), ("doctor", 4)] {
        site.until(OFFICE, &format!("plantao {view}"), exit, "jardins não consegue funcionar");
    }
    site.until("centro", "cat mails", 0, "jardins não consegue funcionar");
    site.run("jardins", "rm data/log && mv kept data/log");
    site.start("jardins");
    site.until(OFFICE, "plantao status --check", 0, "");
}

#[test]
#[ignore = "tier long"]
fn a_node_without_a_majority_feeds_the_watchdog() {
    let mut site = Site::installed();
    for node in ["centro", "jardins", "cofre"] {
        site.stop(node, Signal::TERM);
    }
    let socket = site.path("centro/notify");
    let systemd = UnixDatagram::bind(&socket).unwrap();
    systemd.set_read_timeout(Some(PATIENCE)).unwrap();
    let start = format!("NOTIFY_SOCKET={} WATCHDOG_USEC=4000000 WATCHDOG_PID=$$ exec plantaod run", socket.display());
    let _node = site.spawn("centro", &start);
    site.until(OFFICE, "plantao status --check", 5, "SEM QUÓRUM");
    for _ in 0..20 {
        let mut sign = [0; 64];
        let length = systemd.recv(&mut sign).unwrap();
        assert_eq!(sign[..length].trim_ascii(), b"WATCHDOG=1");
    }
}
