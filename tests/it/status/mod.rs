//! Checks that what operators and owners read is true: status, causes, history, runbooks and e-mail.

pub(crate) mod alerts;
mod claims;
mod mail;
mod maintenance;
mod pictures;
mod reception;

use plantao_test_harness::benchmark::assert_benchmark_time;
use plantao_test_harness::machine::clocks::{FAKETIME, has_faketime};
use plantao_test_harness::site::{OFFICE, SimulatedSite, issue_program_command};
use plantao_test_harness::wait::eventually;
use rustix::process::Signal;
use serde_json::Value;
use std::time::{Duration, Instant};

fn leader_name(site: &SimulatedSite) -> String {
    let status: Value =
        serde_json::from_str(&site.repeat_until(OFFICE, "plantao status --check -o json", 0, "")).unwrap();
    status["nodes"].as_array().unwrap().iter().find(|node| node["role"] == "leader").unwrap()["name"]
        .as_str()
        .unwrap()
        .into()
}

fn has_english(text: &str) -> bool {
    let english = [
        "the", "of", "is", "at", "to", "and", "this", "network", "node", "rows", "entry", "voter", "written",
        "patients", "none", "state",
    ];
    text.split(|c: char| !c.is_alphabetic()).any(|word| english.contains(&word))
}

fn assert_finishes_in<T>(what: &str, limit_ms: u64, work: impl FnOnce() -> T) -> T {
    let began = Instant::now();
    let result = work();
    assert_benchmark_time(what, began.elapsed(), Duration::from_millis(limit_ms));
    result
}

#[test]
#[ignore = "tier long"]
fn status_stays_accurate_during_twenty_kills_and_switchovers() {
    let mut site = SimulatedSite::new();
    // A node that keeps restarting counts as a spare again only after this time.
    site.environment.push(("PLANTAO_NOTICES_AFTER", "1s".into()));
    site.follow_manual(include_str!("../scripts/install-direct.md"));
    site.run(OFFICE, "for n in $(seq 60); do plantao room add sala-$n --unit centro --name Sala || exit; done");
    let watch = site.spawn(OFFICE, "plantao status -w 1 -o jsonl");
    let screen = site.spawn(OFFICE, "plantao status -W");
    let (mut seen, mut longest_round) = (String::new(), Duration::ZERO);
    for round in 0..20 {
        let began = Instant::now();
        let dying = leader_name(&site);
        // A killed leader is replaced within milliseconds. Only a frozen one makes the election visible.
        site.signal(&dying, if round % 5 == 0 { Signal::STOP } else { Signal::KILL });
        let during = site.run(OFFICE, "plantao status -o jsonl");
        assert!(during.contains(r#""voters_alive":2"#), "{during}");
        seen += &during;
        site.stop(&dying, Signal::KILL);
        site.start(&dying);
        let other = if leader_name(&site) == "centro" { "jardins" } else { "centro" };
        let moved = site.repeat_until(OFFICE, &format!("plantao switchover --to {other} --reason teste --yes"), 0, "");
        assert!(!moved.contains("PLT-2303") && !moved.contains("PLT-2304") && !moved.contains("QUÓRUM"), "{moved}");
        longest_round = longest_round.max(began.elapsed());
    }
    // Each round begins with a healthy cluster, so no node has been behind for longer than two rounds.
    let behind_ms_max = u64::try_from(2 * longest_round.as_millis()).unwrap();
    seen += &watch.text();
    for line in seen.lines() {
        let status: Value = serde_json::from_str(line).unwrap();
        assert!(
            ["ok", "attention", "electing"].contains(&status["situation"].as_str().unwrap())
                && !line.contains("PLT-2304"),
            "{line}"
        );
        let node = &status["node"];
        assert!(
            node["lag_entries"].as_u64() < Some(50) && node["observed_rpo_ms"].as_u64() < Some(behind_ms_max),
            "{line}"
        );
        assert!(status["situation"] != "ok" || node["alive"] == true, "{line}");
    }
    assert!(seen.contains("electing"));
    let screen = screen.text();
    assert!(
        screen.contains("BOA") && !["QUÓRUM", "SEM LÍDER", "PLT-2304"].iter().any(|word| screen.contains(word)),
        "{screen}"
    );
}

#[test]
#[ignore = "tier long"]
fn each_cli_failure_returns_its_own_error_code_quickly() {
    let mut site = SimulatedSite::with_three_servers();
    let (reception, lost) = (
        issue_program_command(&site, "balcao", "--role reception"),
        issue_program_command(&site, "perdido", "--role reception"),
    );
    let short = issue_program_command(&site, "curto", "--role reception --days 1");
    site.run(OFFICE, "plantao pki revoke perdido --yes && plantao pki init --dir outra --network outra && plantao pki issue --dir outra --out o --name o --role operator");
    let foreign = "plantao --cluster outra --ca o/ca.crt --cert o/o.crt --key o/o.key";
    let at = |offset: &str| format!("env LD_PRELOAD={FAKETIME} FAKETIME_DONT_FAKE_MONOTONIC=1 FAKETIME={offset}");
    let mut table = vec![
        (format!("{reception} status"), 8, "PLT-9016"),
        (format!("{reception} audit list"), 8, "PLT-9016"),
        ("plantao patient find maria".into(), 8, "PLT-9016"),
        (format!("{foreign} status"), 12, "PLT-9045"),
        (format!("{foreign} unit list"), 12, "PLT-9045"),
        ("plantao --cluster outra status".into(), 12, "PLT-9045"),
        ("plantao unit list --endpoint 10.0.0.1:7409 --timeout 2".into(), 12, "PLT-9015"),
        (format!("{lost} patient register --unit centro --name Ana"), 12, "PLT-9042"),
    ];
    if has_faketime() {
        site.run(OFFICE, &format!("{} plantao pki issue --name cedo --role reception --days 9 --out .", at("+5d")));
        table.extend([
            (format!("{} {short} unit list", at("+2d")), 12, "PLT-9041"),
            (format!("{} plantao status", at("-2d")), 12, "PLT-9044"),
            (format!("{} plantao --cert cedo.crt --key cedo.key unit list", at("+5d")), 12, "PLT-9044"),
        ]);
    }
    let check = |site: &SimulatedSite, (line, exit, code): (String, i32, &str)| {
        let mut running = assert_finishes_in(&line, 4_000, || {
            let running = site.spawn(OFFICE, &line);
            running.word_after(code);
            running
        });
        let (ended, text) = running.wait_for_exit_code();
        assert!(ended == exit && text.contains(&format!("erro {code}")), "{line}: {ended}: {text}");
        assert!(!has_english(&text), "{line}: {text}");
        text
    };
    table.into_iter().for_each(|row| drop(check(&site, row)));

    site.run(OFFICE, "plantao pause --until 1h --reason teste --yes");
    site.repeat_until(OFFICE, "plantao status --check", 4, "ATENÇÃO");
    site.run(OFFICE, "plantao resume --yes");
    site.repeat_until(OFFICE, "plantao switchover --to jardins --reason teste --yes", 0, "");
    site.signal("centro", Signal::STOP);
    site.repeat_until(OFFICE, "plantao status", 0, "PLT-2303");
    for line in [
        "status",
        "member list",
        "endpoint --role leader",
        "endpoint --role reader",
        "history",
        "health",
        "digest",
        "events",
        "unit list",
        "doctor",
    ] {
        // The limit allows one second, plus slack for a busy test machine. Waiting for the hung node would take five.
        assert_finishes_in(line, 2_500, || site.spawn(OFFICE, &format!("plantao {line}")).wait_for_exit_code());
    }
    assert_eq!(
        [
            &site.run_json(OFFICE, "plantao status")["may_lose"],
            &site.run_json(OFFICE, "plantao member list")["may_lose"]
        ],
        [0, 0]
    );
    let (_, doctor) = site.spawn(OFFICE, "plantao doctor").wait_for_exit_code();
    assert!(doctor.contains("perda de mais 0") && !doctor.contains("jardins, jardins"), "{doctor}");

    // A voter that answers after a second still makes the majority.
    let slow =
        format!("kill -STOP {0}; (sleep 1; kill -CONT {0}) & plantao status -o jsonl; wait", site.nodes["cofre"]);
    site.repeat_until(OFFICE, &slow, 0, r#""voters_alive":2"#);
    site.repeat_until(OFFICE, "plantao status --check", 4, "ATENÇÃO");

    let began = Instant::now();
    site.stop("cofre", Signal::KILL);
    let lost = site.repeat_until(OFFICE, "plantao status --check", 5, "SEM QUÓRUM");
    assert_eq!(lost.matches("PLT-2303").count(), 2, "one line for each silent node: {lost}");
    assert!(check(&site, (format!("{reception} unit list"), 5, "PLT-9023")).contains("--stale"));
    assert!(site.run(OFFICE, &format!("{reception} unit list --stale")).contains("centro"));
    site.start("cofre");
    let lasted_ms = began.elapsed().as_millis() as u64;
    let gaps = eventually(|| {
        site.repeat_until(OFFICE, "plantao history", 0, "");
        let history = site.run_json(OFFICE, "plantao history");
        let gaps = history["changes"]
            .as_array()
            .unwrap()
            .iter()
            .filter(|entry| entry["cause"] != "cut_off")
            .filter_map(|entry| entry["write_gap_ms"].as_u64());
        Some(gaps.filter(|gap| *gap > lasted_ms - 1_500).collect::<Vec<_>>())
            .filter(|gaps| !gaps.is_empty())
            .ok_or(history.to_string())
    });
    assert!(gaps.len() == 1 && u128::from(gaps[0]) < began.elapsed().as_millis() + 1_500, "{gaps:?}");
}

#[test]
#[ignore = "tier long"]
fn every_step_of_the_printed_runbooks_works() {
    let mut site = SimulatedSite::with_three_servers();
    let follow = |site: &mut SimulatedSite, page: &str| {
        let page = std::fs::read_to_string(site.path("centro/roteiros").join(page)).unwrap();
        for step in page.lines().filter_map(|line| line.strip_prefix("$ ")) {
            match step.split(' ').nth(1).unwrap() {
                "member" => drop(site.join(site.spawn(OFFICE, &format!("{step} --confirm jardins")), "novo", "")),
                "--cert" if step.contains("apply") => drop(site.run(OFFICE, &format!("{step} --yes"))),
                "switchover" => drop(site.repeat_until(OFFICE, &format!("{step} --yes"), 0, "")),
                "quorum" if step.contains("recover") && !step.ends_with("--dry-run") => {
                    drop(site.run(OFFICE, &format!("{step} --confirm estetica-sul")))
                }
                "quorum" if step.contains("show") => drop(site.repeat_until(OFFICE, step, 5, "Sem quórum")),
                // `doctor` exits with an error on a test machine, which has one disk and no encryption.
                "doctor" => assert!(site.spawn(OFFICE, step).wait_for_output().contains("centro")),
                _ => drop(site.repeat_until(OFFICE, step, 0, "")),
            }
        }
    };
    follow(&mut site, "leia-primeiro.md");
    follow(&mut site, "troca-planejada.md");
    follow(&mut site, "desfazer.md");
    site.repeat_until(OFFICE, "plantao pki list | grep manager/desfazer", 0, "revogado");
    site.stop("jardins", Signal::KILL);
    follow(&mut site, "queda-jardins.md");
    let survivor = site.run("centro", r"grep -m1 -oP -- '--keep \K\w+' roteiros/maioria-perdida.md");
    ["centro", "novo", "cofre"]
        .into_iter()
        .filter(|server| *server != survivor.trim())
        .for_each(|server| site.stop(server, Signal::KILL));
    follow(&mut site, "maioria-perdida.md");
    site.repeat_until(
        OFFICE,
        "plantao status --check",
        0,
        "SEM RESERVA · 1 de 1 votante responde; nenhum servidor pode falhar",
    );

    let clis = "verify; plantaod quorum show; plantaod quorum recover --keep jardins; plantaod extract --recovery-file papel.txt --out x";
    let output = site.run("novo", &format!("export PLANTAO_LANG=pt-br; plantaod {clis}"));
    assert!(!has_english(&output), "{output}");
}
