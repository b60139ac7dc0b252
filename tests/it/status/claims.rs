//! Health claims and their e-mails, with the default `notices.after`. `chaos half-dead` compares them with an outside observer.

use super::alerts::mail_server;
use super::leader_name;
use plantao_test_harness::clinic::gallery::sample_png;
use plantao_test_harness::site::{OFFICE, RunningCommand, SimulatedSite, issue_program_command};
use plantao_test_harness::wait::{DEFAULT_TIMEOUT, eventually};
use plantao_test_needs::has_python;
use rustix::process::Signal;
use std::os::unix::net::UnixDatagram;
use std::thread::sleep;
use std::time::Duration;

fn start_clinic_with_mail() -> Option<(SimulatedSite, RunningCommand)> {
    with_mail(SimulatedSite::with_three_servers())
}

fn with_mail(site: SimulatedSite) -> Option<(SimulatedSite, RunningCommand)> {
    let smtp = has_python("socketserver").then(|| mail_server(&site))?;
    site.run(OFFICE, "plantao notice set --smtp 10.0.0.1:2525 --security none --from p@c.example --to dona@c.example");
    wait_for_claim(&site, "mail", &["holds"; 3]);
    Some((site, smtp))
}

/// Waits until the claims of this kind have these states.
#[track_caller]
fn wait_for_claim(site: &SimulatedSite, claim: &str, states: &[&str]) {
    eventually(|| {
        let claims = site.run_json(OFFICE, "plantao status")["claims"].clone();
        let found = claims.as_array().unwrap().iter().filter(|one| one["claim"] == claim).map(|one| &one["state"]);
        found.eq(states).then_some(()).ok_or(claims.to_string())
    });
}

fn read_mails(site: &SimulatedSite) -> String {
    std::fs::read_to_string(site.path("centro/mails")).unwrap_or_default()
}

#[test]
#[ignore = "tier long"]
fn routine_restarts_raise_no_alarm_but_a_crash_loop_does() {
    let Some((mut site, _smtp)) = start_clinic_with_mail() else { return };
    for node in ["centro", "jardins", "cofre"] {
        site.stop(node, Signal::TERM);
        site.start(node);
        leader_name(&site);
    }
    let other = if leader_name(&site) == "centro" { "jardins" } else { "centro" };
    site.repeat_until(OFFICE, &format!("plantao switchover --to {other} --reason teste --yes"), 0, "");
    site.signal("centro", Signal::STOP);
    sleep(Duration::from_secs(20));
    site.signal("centro", Signal::CONT);
    wait_for_claim(&site, "spare", &["holds"]);
    // An alarm would come within this time.
    sleep(Duration::from_secs(50));
    assert_eq!(read_mails(&site), "");

    for _ in 0..7 {
        site.stop("jardins", Signal::KILL);
        sleep(Duration::from_secs(2));
        site.start("jardins");
        sleep(Duration::from_secs(5));
    }
    site.repeat_until(OFFICE, "plantao status --check", 4, "jardins: reiniciou");
    site.repeat_until(OFFICE, "plantao todo", 0, "reiniciou");
    wait_for_claim(&site, "spare", &["fails"]);
    assert!(read_mails(&site).lines().count() == 1 && read_mails(&site).contains("jardins"), "{}", read_mails(&site));
    wait_for_claim(&site, "spare", &["holds"]);
    site.repeat_until("centro", "cat mails", 0, "Resolvido: jardins");
}

#[test]
#[ignore = "tier long"]
fn unreachable_mail_server_is_a_fault_and_stops_monitor_pings() {
    let Some((mut site, smtp)) = start_clinic_with_mail() else { return };
    let set = format!("plantao notice set --monitor http://{}:3001", site.address("centro"));
    assert_eq!(read_mails(&site), "", "the daily check sends no message");
    site.run(OFFICE, "plantao notice test");
    assert_eq!(read_mails(&site).matches("Teste de aviso").count(), 3);

    let monitor = site.spawn(
        "centro",
        "mkdir push && cd push && touch first second && echo 'OK (not found)' >deleted && exec python3 -u -m http.server -b 10.0.0.1 3001",
    );
    monitor.word_after("Serving");
    site.repeat_until(OFFICE, "plantao notice set --monitor kuma.example/push", 2, "https://");
    assert!(!site.run(OFFICE, &format!("{set}/first")).contains("first"));
    monitor.word_after("GET /first");

    drop(smtp);
    site.repeat_until(OFFICE, "plantao notice test", 6, "cofre NÃO enviou");
    wait_for_claim(&site, "mail", &["fails"; 3]);
    for report in ["status --check", "todo --check", "doctor"] {
        site.repeat_until(OFFICE, &format!("plantao {report}"), 4, "não consegue enviar e-mail");
    }
    site.run(OFFICE, &format!("{set}/second"));
    sleep(Duration::from_secs(4));
    assert!(!monitor.text().contains("/second"));
    let _smtp = mail_server(&site);
    wait_for_claim(&site, "mail", &["holds"; 3]);
    monitor.word_after("GET /second");

    site.run(OFFICE, &format!("{set}/deleted"));
    sleep(Duration::from_secs(60));
    site.repeat_until(OFFICE, "plantao status", 0, "PLT-2340");
}

#[test]
#[ignore = "tier long"]
fn voter_with_a_deleted_log_does_not_count_toward_fault_tolerance() {
    let site = SimulatedSite::with_three_servers();
    site.run("cofre", "mv data/log/*.wal .");
    site.repeat_until(OFFICE, "plantao status --check", 4, "cofre: os arquivos da pasta log");
    wait_for_claim(&site, "spare", &["fails"]);
    site.run("cofre", "mv *.wal data/log");
    wait_for_claim(&site, "spare", &["holds"]);
}

#[test]
#[ignore = "tier long"]
fn voter_with_an_invalid_config_does_not_count_toward_fault_tolerance() {
    let site = SimulatedSite::with_three_servers();
    site.run("cofre", "cp plantaod.toml kept && echo 'medum = 1' >>plantaod.toml");
    sleep(Duration::from_secs(45));
    site.repeat_until(OFFICE, "plantao status --check", 4, "cofre: funciona agora, mas não iniciaria de novo");
    wait_for_claim(&site, "spare", &["fails"]);
    site.repeat_until(OFFICE, "plantao logs cofre", 0, "medum");
    site.repeat_until(OFFICE, "! plantao maintenance start cofre --until 10m --reason kernel --yes 2>&1", 0, "de novo");
    site.run("cofre", "cp kept plantaod.toml");
    wait_for_claim(&site, "spare", &["holds"]);
}

#[test]
#[ignore = "tier long"]
fn unwritable_chunk_directory_is_reported_without_an_upload() {
    let site = SimulatedSite::with_three_servers();
    // Break the directory with a symlink loop, because permissions would not stop root.
    site.run("cofre", "mv data/chunks kept && ln -s chunks data/chunks");
    site.repeat_until(OFFICE, "plantao status --check", 4, "cofre: não consegue guardar imagens");
    site.run("cofre", "rm data/chunks && mv kept data/chunks");
    wait_for_claim(&site, "saves", &["holds"; 3]);
}

#[test]
#[ignore = "tier long"]
fn a_copy_that_a_check_found_damaged_does_not_count_until_it_is_repaired() {
    let site = SimulatedSite::with_three_servers();
    site.run(OFFICE, "mkdir copia && plantao backup attach $PWD/copia --folder");
    wait_for_claim(&site, "restorable", &["holds"]);
    site.run(
        OFFICE,
        "for f in copia/archive/*/snapshots/*.plt; do dd if=/dev/zero of=$f bs=1 seek=200 count=64 conv=notrunc; done",
    );
    site.run(OFFICE, "! plantao backup verify copia");
    wait_for_claim(&site, "restorable", &["fails"]);
    site.run(OFFICE, "plantao backup attach $PWD/copia --folder && plantao backup verify copia");
    wait_for_claim(&site, "restorable", &["holds"]);

    // An older clone says nothing about its original. In the original's place, it is a copy that has lost its last backup.
    site.run(OFFICE, "cp -a copia antiga && plantao unit add nova --name 'Unidade Nova'");
    site.run(OFFICE, "plantao backup attach $PWD/copia --folder && plantao backup verify antiga");
    site.run(OFFICE, "rm -r copia && mv antiga copia");
    site.repeat_until(OFFICE, "plantao backup verify copia", 9, "não tem o último backup");
    wait_for_claim(&site, "restorable", &["fails"]);
}

#[test]
#[ignore = "tier long"]
fn two_sites_claim_fails_while_the_other_chunk_directories_are_down() {
    let site = SimulatedSite::with_three_servers();
    let cli = issue_program_command(&site, "clinico", "--role integration");
    site.run(OFFICE, &format!("{cli} patient register --id ana --unit centro --name 'Ana Prado'"));
    let consent =
        "consent grant --patient ana --unit centro --purpose treatment --from 2026-01-01 --document termo.txt";
    site.run(OFFICE, &format!("echo Autorizo >termo.txt && {cli} {consent}"));
    std::fs::write(site.path(OFFICE).join("foto.png"), sample_png(100)).unwrap();
    site.run(OFFICE, &format!("{cli} {}", consent.replace("treatment", "clinical-images --id fotos")));
    site.run(OFFICE, &format!("{cli} image put --patient ana --consent fotos foto.png"));
    wait_for_claim(&site, "two_sites", &["holds"]);
    for node in ["jardins", "cofre"] {
        site.run(node, "mv data/chunks kept && ln -s chunks data/chunks");
    }
    site.repeat_until(OFFICE, "plantao status --check --lang en", 4, "at fewer than two sites: 1");
    wait_for_claim(&site, "two_sites", &["fails"]);
    for node in ["jardins", "cofre"] {
        site.run(node, "rm data/chunks && mv kept data/chunks");
    }
    wait_for_claim(&site, "two_sites", &["holds"]);
}

#[test]
#[ignore = "tier long"]
fn node_that_cannot_start_reports_why_in_status_and_by_email() {
    let mut site = SimulatedSite::new();
    site.environment.push(("PLANTAO_NOTICES_AFTER", "3s".into()));
    site.follow_manual(include_str!("../scripts/install-direct.md"));
    let Some((mut site, _smtp)) = with_mail(site) else { return };
    site.stop("jardins", Signal::KILL);
    site.repeat_until("centro", "cat mails", 0, "jardins");
    site.run("jardins", "mv data/log kept && touch data/log && ! plantaod run");
    for (view, exit) in [("status --check", 4), ("todo", 0), ("doctor", 4)] {
        site.repeat_until(OFFICE, &format!("plantao {view}"), exit, "jardins não consegue funcionar");
    }
    site.repeat_until("centro", "cat mails", 0, "jardins não consegue funcionar");
    site.run("jardins", "rm data/log && mv kept data/log");
    site.start("jardins");
    site.repeat_until(OFFICE, "plantao status --check", 0, "");
}

#[test]
#[ignore = "tier long"]
fn node_without_a_majority_still_pings_the_systemd_watchdog() {
    let mut site = SimulatedSite::with_three_servers();
    for node in ["centro", "jardins", "cofre"] {
        site.stop(node, Signal::TERM);
    }
    let socket = site.path("centro/notify");
    let systemd = UnixDatagram::bind(&socket).unwrap();
    systemd.set_read_timeout(Some(DEFAULT_TIMEOUT)).unwrap();
    let start = format!("NOTIFY_SOCKET={} WATCHDOG_USEC=4000000 WATCHDOG_PID=$$ exec plantaod run", socket.display());
    let _node = site.spawn("centro", &start);
    site.repeat_until(OFFICE, "plantao status --check", 5, "SEM QUÓRUM");
    for _ in 0..20 {
        let mut sign = [0; 64];
        let length = systemd.recv(&mut sign).unwrap();
        assert_eq!(sign[..length].trim_ascii(), b"WATCHDOG=1");
    }
}
