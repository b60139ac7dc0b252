//! A cluster that was installed as the manual says, and what happens to it afterwards.

mod bad_days;
mod by_files;
mod changes;
mod cut_off;
mod gateway;
mod half_cut;
mod lock;
mod lock_commands;
mod lock_conversion;
mod locked_web_app;
mod long_outage;
mod moving_in;
mod nat;
mod repeated;
mod undo;
mod upkeep;

use plantao_net::pki::{CertificateAuthority, CertificateTerms, Error, LeafSpec, Passphrase};
use plantao_test_harness::benchmark::assert_benchmark_time;
use plantao_test_harness::machine::clocks::{FAKETIME, has_faketime};
use plantao_test_harness::manual::{parse_transcript, sections_under};
use plantao_test_harness::site::{OFFICE, SimulatedSite, adapt_page_to_site, issue_program_command};
use plantao_test_needs::has_tools;
use rustix::process::Signal;
use std::fs;
use std::time::{Duration, Instant, SystemTime};

const BURNED: &str = include_str!("../../../docs/operations/server-lost.md");

fn restore_runbook() -> String {
    sections_under(include_str!("../../../docs/operacao/tudo-perdido.md"), &["Restaure o cluster"])
}

#[test]
#[ignore = "tier long"]
fn manuals_install_and_disaster_runbooks_work_as_written() {
    let mut site = SimulatedSite::with_three_servers();
    let software = issue_program_command(&site, "software", "--role integration");
    site.run(OFFICE, &format!("{software} patient register --unit centro --name 'Ana Prado'"));
    thief_cannot_issue_a_certificate(&site);
    undo::undo_runbook_works_as_written(&site);
    moving_in::import_manual_works_as_written(&mut site);
    // A renewal that cannot reach the cluster leaves the working key in place.
    site.run(OFFICE, "sha256sum software.* >sums; ! plantao pki renew software --out . --now --admin-endpoint 10.0.0.1:7409 --timeout 1 && sha256sum -c sums");
    site.run(
        OFFICE,
        &format!("plantao pki renew software --out . --now && ! sha256sum -c sums && {software} unit list"),
    );
    if has_tools("openssl") {
        let page = include_str!("../../../docs/operations/keys.md");
        site.follow_manual(&sections_under(page, &["A certificate for a program", "A lease lapsed, or a key is lost"]));
        let names = site.run("jardins", "openssl x509 -in tls/node.crt -noout -ext subjectAltName");
        assert!(names.contains(&site.address("jardins")) && names.contains("DNS:localhost"), "{names}");
    }
    revoked_key_is_refused_everywhere(&mut site);

    site.stop("jardins", Signal::KILL);
    site.repeat_until(OFFICE, "plantao member list", 0, "");
    site.follow_manual(&sections_under(BURNED, &["Replace the server"]));
    site.repeat_until(OFFICE, "plantao pki list | grep node/2 | grep jardins", 0, "revogado");

    site.stop("centro", Signal::KILL);
    site.stop("novo", Signal::KILL);
    let access =
        site.run("notebook", "plantao context setup 10.0.0.3 --dir /media/autoridade --timeout 2 --name notebook");
    assert!(access.contains("vale 30 dias"), "{access}");
    site.follow_manual(&adapt_page_to_site(include_str!("../../../docs/operacao/maioria-perdida.md")));
    site.repeat_until(OFFICE, "plantao pending --unit centro", 0, "possível perda");
    site.repeat_until(OFFICE, &format!("{software} patient find --name prado"), 0, "Ana Prado");

    site.repeat_until(OFFICE, "mkdir -p /media/backup && plantao backup attach /media/backup", 0, "");
    ["cofre", "centro2", "jardins2"].into_iter().for_each(|server| site.stop(server, Signal::KILL));
    let mistyped = "plantaod setup --network estetica-sol --name centro --host 10.0.0.9 --authority /media/outra \
                    --restore /media/backup --recovery-file papel.txt";
    site.repeat_until("engano", mistyped, 1, "este backup é do cluster estetica-sul, e não de estetica-sol");
    let output = site.follow_manual(&restore_runbook());
    assert!(output.contains("Cluster estetica-sul pronto"), "{output}");
    assert!(output.contains("peça a renata que entre") && output.contains("  julia  Júlia Reis ("), "{output}");
    assert!(site.run("reserva", "plantao person list --due").contains("julia"));
    assert!(site.run("reserva", "plantao unit list").contains("Unidade Centro"));
    site.repeat_until("reserva", "plantao pki list | grep integration/software", 0, "revogado");
    site.run("reserva", "! plantao pki list | grep integration/software | grep válido");
    site.join(site.spawn("reserva", "plantao member add moema"), "moema", "");
}

fn thief_cannot_issue_a_certificate(site: &SimulatedSite) {
    let keys =
        site.run("centro", "grep -rlE 'PRIVATE KEY|PLTROOT' . | sort; ! grep -rl 'PRIVATE KEY' /media/autoridade");
    assert_eq!(keys, "./estetica-sul/centro.key\n./tls/node.key\n./web/browser.json\n./web/web.key\n");
    site.run("centro", "! grep -rlF -f papel.txt .");
    let (ca_drive, identity) =
        (site.path("media/autoridade"), "spiffe://estetica-sul/unit/rede/clinician/x".parse().unwrap());
    let request = LeafSpec { identity, names: Vec::new(), terms: CertificateTerms::leased() };
    let issue =
        |ca: CertificateAuthority| ca.issue(&request, &site.path(OFFICE), &"x".parse().unwrap(), SystemTime::now());
    assert!(matches!(issue(CertificateAuthority::open(&ca_drive).unwrap()), Err(Error::Locked)));
    assert!(matches!(
        CertificateAuthority::open_with_passphrase(&ca_drive, Some(Passphrase::new("0000"))),
        Err(Error::WrongPassphrase)
    ));
    let recovery_key = Passphrase::new(&fs::read_to_string(site.path("papel.txt")).unwrap().to_lowercase());
    issue(CertificateAuthority::open_with_passphrase(&ca_drive, Some(recovery_key)).unwrap()).unwrap();
    let (_, text) = site.spawn(OFFICE, "plantao --cert x.crt --key x.key unit list").wait_for_exit_code();
    assert!(text.contains("PLT-1003"), "a signature without a row: {text}");
}

fn revoked_key_is_refused_everywhere(site: &mut SimulatedSite) {
    let lost = issue_program_command(site, "perdido", "--role reception");
    let at = |node: u8| {
        format!("{lost} agenda list --endpoint 10.0.0.{node}:7400 --unit centro 2>&1 | grep -iE 'revoked|revogado'")
    };
    site.stop("jardins", Signal::TERM);
    site.repeat_until(OFFICE, &format!("{lost} unit list"), 0, "centro");
    let revoked = Instant::now();
    site.run(OFFICE, "plantao pki revoke perdido --yes");
    site.start("jardins");
    (1..=3).for_each(|node| drop(site.repeat_until(OFFICE, &at(node), 0, "")));
    assert_benchmark_time("the revocation", revoked.elapsed(), Duration::from_secs(60));
}

#[test]
#[ignore = "tier long"]
fn join_needs_a_confirmed_code_and_node_count_decides_the_voters() {
    let mut site = SimulatedSite::with_three_servers();
    site.repeat_until("centro", "plantaod setup", 0, "Nada mudou");
    site.repeat_until("moema", "plantaod join", 2, "falta informar: <CONVITE>");
    site.repeat_until("centro", "plantao pki list | grep -c 'provisório'", 0, "2");
    site.repeat_until("centro", "plantao notice show", 0, "plantao notice set");
    site.repeat_until(OFFICE, "plantao member add jardins", 0, "Nada mudou");

    let mut inviting = site.spawn(OFFICE, "plantao member add moema");
    let mut stranger = site.begin_join(&inviting, "estranho", "");
    assert_eq!(inviting.word_after("com o código"), stranger.word_after("Código"));
    assert!(site.begin_join(&inviting, "moema", "").wait_for_output().contains("já foi usado"));
    assert!(
        site.begin_join(&site.spawn(OFFICE, "plantao member add bras"), "estranho", "")
            .wait_for_output()
            .contains("outro setup ou join")
    );
    inviting.type_lines("0000-0000");
    assert_eq!([inviting.wait_for_exit_code(), stranger.wait_for_exit_code()].map(|(code, _)| code), [130, 1]);
    assert_eq!(site.run("estranho", "find . -type f"), "");
    assert!(!site.run(OFFICE, "plantao member list --all").contains("moema"));
    assert!(site.begin_join(&inviting, "moema", "").wait_for_output().contains("nenhum convite aberto"));

    for (server, expected) in [("moema", "Servidores: 4; votantes: 3"), ("lapa", "Servidores: 5; votantes: 5")] {
        let text = site.join(site.spawn(OFFICE, &format!("plantao member add {server}")), server, "");
        assert!(text.contains(expected), "{text}");
    }
    // Retry, because the CLI waits only briefly for the list of members.
    let address = site.address("lapa");
    site.repeat_until("centro", "plantao status >/dev/null; plantao context show", 0, &address);
}

#[test]
#[ignore = "tier long"]
fn certificates_in_use_still_work_after_two_unattended_years() {
    if !has_faketime() {
        return;
    }
    let mut site = SimulatedSite::new();
    let clock = site.path("clock");
    fs::write(&clock, "+0d").unwrap();
    site.environment = vec![
        ("LD_PRELOAD", FAKETIME.into()),
        ("FAKETIME_TIMESTAMP_FILE", clock.display().to_string()),
        ("FAKETIME_CACHE_DURATION", "1".into()),
        ("FAKETIME_DONT_FAKE_MONOTONIC", "1".into()),
    ];
    site.follow_manual(include_str!("../scripts/install-direct.md"));
    let (busy, idle) = (
        issue_program_command(&site, "ativo", "--role reception"),
        issue_program_command(&site, "parado", "--role reception"),
    );
    site.run(OFFICE, &format!("{busy} patient register --id ana --unit centro --name Ana && plantao pki crl --push"));
    let book = |site: &SimulatedSite, step: i64, node: i64| {
        let start = jiff::Timestamp::now() + jiff::SignedDuration::from_hours(24 * 30 * step + 48 + node);
        let slot = format!("--start {start:.0} --end {:.0}", start + jiff::SignedDuration::from_mins(20));
        let who = "--patient ana --unit centro --practitioner centro-prof-1 --room centro-sala-1";
        site.repeat_until(
            OFFICE,
            &format!("{busy} agenda book --id b{step}-{node} --endpoint 10.0.0.{node}:7400 {who} {slot}"),
            0,
            "",
        );
    };
    for step in 1..=24 {
        fs::write(clock.with_extension("new"), format!("+{}d", 30 * step)).unwrap();
        fs::rename(clock.with_extension("new"), &clock).unwrap();
        // The faked clocks read their file once a second.
        std::thread::sleep(Duration::from_millis(2_200));
        book(&site, step, 1);
    }
    book(&site, 24, 2);
    let leases = site.run("centro", "plantao pki list");
    assert_eq!(leases.matches("suspenso por falta de uso").count(), 1, "{leases}");
    assert!(!site.spawn("centro", "plantao status").wait_for_output().contains("PLT-2662"));
    assert!(site.spawn(OFFICE, &format!("{idle} unit list")).wait_for_output().contains("plantao pki admit"));
    site.run(OFFICE, &format!("plantao pki admit parado && {idle} unit list"));
}

#[test]
fn the_portuguese_page_has_the_commands_that_replace_a_unit() {
    assert_eq!(parse_transcript(include_str!("../../../docs/operacao/servidor-perdido.md")), parse_transcript(BURNED));
}
