//! Routine work from the office, with both units behind NAT: the to-do list, logs, the support file and restarts.

use super::nat::{BEHIND_NAT, assert_both_units_book, set_up_clinic};
use plantao_test_harness::benchmark::assert_benchmark_time;
use plantao_test_harness::network::internet::{PRIVATE, SimulatedInternet};
use plantao_test_harness::programs;
use plantao_test_harness::site::{OFFICE, SimulatedSite};
use plantao_test_harness::wait::eventually;
use plantao_test_needs::skip;
use plantao_tests::json_tables::JsonSchema;
use rustix::process::Signal;
use serde_json::Value;
use std::fs;
use std::os::unix::fs::MetadataExt as _;
use std::time::Duration;

#[test]
#[ignore = "tier long"]
fn rolling_upgrade_behind_nat_loses_no_write_and_stops_at_a_bad_binary() {
    let Some(mut internet) = SimulatedInternet::new() else {
        return skip("it needs root, iproute2, nftables and conntrack");
    };
    internet.add_public_server("cofre", 3);
    internet.add_server_behind_nat("centro", 11, PRIVATE);
    internet.add_server_behind_nat("jardins", 12, PRIVATE);
    internet.add_server_behind_nat(OFFICE, 20, "192.168.0.20");
    let mut site = SimulatedSite::on_internet(internet);
    site.locked = vec!["jardins"];
    install_packages(&site);
    site.follow_manual(BEHIND_NAT);
    site.repeat_until(OFFICE, "plantao todo", 0, "plantao unit add");
    let software = set_up_clinic(&site);
    assert_both_units_book(&site, &software, ["centro", "jardins"], 8);

    an_upgrade_loses_no_write(&site, &software.replace("--timeout 5", "--timeout 60"));
    monthly_check_is_one_command(&site);
    restarted_relay_reports_no_unit_as_silent(&mut site);
    a_dead_web_app_stops_the_restart(&site);
    a_web_app_that_would_not_start_again_is_a_fault(&site);

    install_script(&site, "plantaod", "echo sem biblioteca >&2; exit 127");
    assert_eq!(rolling_restart(&site, "", 6), ["refused", "untouched", "untouched", "untouched", "untouched"]);
    // This program passes its rehearsal, and then exits.
    install_script(&site, "plantaod", "exit 0");
    assert_eq!(rolling_restart(&site, "jardins --wait 10", 10), ["missing", "untouched"]);
    install_packages(&site);
    assert_eq!(rolling_restart(&site, "centro", 6), ["refused", "untouched"], "it would cost the majority");
    // This web app reports once, and then exits.
    install_script(&site, "plantao-web", &format!(r#"exec timeout 2.5 {} "$@""#, programs::web_app_path()));
    assert_eq!(rolling_restart(&site, "centro --page --wait 5", 10), ["missing"]);
    site.repeat_until(OFFICE, "plantao todo --check", 4, "jardins não responde");
    site.repeat_until(OFFICE, "rm -f parte.json; plantao support --to parte.json", 3, "jardins/logs");
    site.run(OFFICE, "plantao member remove jardins --now --reason furto --confirm jardins --allow-fewer-voters");
    site.repeat_until(OFFICE, "plantao todo", 0, "tinha a chave raiz");
    site.repeat_until(OFFICE, "plantao lock status", 0, "como furtado");
    site.run(OFFICE, "plantao erasure destroyed --node 3 --yes && ! plantao todo | grep 'tinha a chave raiz'");
    site.repeat_until(OFFICE, "plantao lock status >trancas && ! grep 'como furtado' trancas", 0, "");
    site.stop("centro", Signal::KILL);
    site.repeat_until(OFFICE, "plantao todo --check", 5, "NADA É CONFIRMADO");
}

/// Needs a cluster that [`set_up_clinic`] has filled.
pub(super) fn operator_reads_todo_and_logs_remotely(site: &SimulatedSite) {
    let urgency = |id: &str| {
        let list = run_json(site, "plantao todo", 0);
        let items = list["items"].as_array().unwrap().iter().filter(|item| item["id"] == id);
        Vec::from_iter(items.map(|item| item["urgency"].as_str().unwrap().to_owned())).join(" ")
    };
    site.repeat_until(OFFICE, "plantao todo --check", 4, "plantao todo accept door-closed");
    assert_eq!([urgency("d12-hub"), urgency("backup")], ["limit", "today"]);
    site.repeat_until(OFFICE, "plantao todo accept backup --reason tanto-faz", 2, "não é um risco");
    site.run(OFFICE, "plantao todo accept d12-hub --reason 'decisão de Ana Prado'");
    assert_eq!(urgency("d12-hub"), "accepted");
    site.run(OFFICE, "! (plantao status; plantao doctor) | grep -v 'sem garantia' | grep 'só se alcançam'");
    assert_eq!([urgency("door-closed"), urgency("units")], ["risk", ""]);
    site.run(
        OFFICE,
        "plantao status | grep 'gateway open' && plantao todo accept door-closed --reason 'sem nome de DNS'",
    );
    site.run(OFFICE, "! plantao status | grep 'gateway open' && plantao todo reopen door-closed");

    assert!(site.run(OFFICE, "plantao logs jardins -n 1000").contains("node started"));
    assert!(run_json(site, "plantao logs jardins --page", 0).to_string().contains("ready http="));
    run_json(site, "plantao support --to suporte.json", 0);
    let file = fs::read_to_string(site.path(OFFICE).join("suporte.json")).unwrap();
    assert_eq!(file.matches("node started").count(), 3);
    let recovery_key = fs::read_to_string(site.path("papel.txt")).unwrap();
    for secret in ["Ana Prado", "Eduardo", "52998224725", "529.982", "PRIVATE KEY", recovery_key.trim()] {
        assert!(!file.contains(secret), "{secret}");
    }
    site.run(OFFICE, "plantao todo reopen d12-hub");
}

fn an_upgrade_loses_no_write(site: &SimulatedSite, software: &str) {
    install_packages(site);
    site.repeat_until(OFFICE, "plantao todo", 0, "plantao restart --outdated");
    let mut loads = ["centro", "jardins"].map(|unit| {
        fs::write(site.path(unit).join("nota.json"), r#"{"resourceType": "Observation"}"#).unwrap();
        let write = format!(
            "{software} record add --patient ana --unit centro --kind Observation --document nota.json >/dev/null"
        );
        site.spawn(unit, &format!("until test -e ../enough; do {write} || exit; date +%s%3N >>times; sleep 0.3; done"))
    });
    let times = |unit| -> Vec<u64> {
        fs::read_to_string(site.path(unit).join("times"))
            .unwrap_or_default()
            .lines()
            .map(|it| it.parse().unwrap())
            .collect()
    };
    eventually(|| times("centro").pop().and(times("jardins").pop()).ok_or_else(|| loads[0].text()));
    assert_eq!(rolling_restart(site, "--outdated", 0), ["back"; 5]);
    fs::write(site.path("enough"), "").unwrap();
    loads.iter_mut().for_each(|load| drop(load.expect_success()));

    let times = ["centro", "jardins"].map(times);
    let pause_ms = times.iter().flat_map(|unit| unit.windows(2)).map(|pair| pair[1] - pair[0]).max().unwrap();
    assert_benchmark_time("the longest pause of writes", Duration::from_millis(pause_ms), Duration::from_secs(15));
    let stored = site.run_json("jardins", &format!("{software} record list --patient ana"));
    assert_eq!(stored["records"].as_array().unwrap().len(), times.concat().len());
    let installed = ["plantaod", "plantao-web"].map(|name| site.path(name).metadata().unwrap().ino());
    for process in site.nodes.values().chain(&site.web_apps) {
        assert!(installed.contains(&fs::metadata(format!("/proc/{process}/exe")).unwrap().ino()), "{process}");
    }
    assert!(rolling_restart(site, "--outdated", 0).is_empty());
    assert_eq!(site.run(OFFICE, "plantao logs jardins -n 1000").matches("node started").count(), 2);
}

fn monthly_check_is_one_command(site: &SimulatedSite) {
    site.run(OFFICE, "plantao todo -o json | grep -q '\"id\": \"drill\"' && mkdir -p /media/backup");
    site.repeat_until(OFFICE, "plantao monthly /media/backup", 6, "--folder");
    assert_eq!(run_json(site, "plantao monthly /media/backup --folder", 0)["done"], true);
    site.run(OFFICE, "! plantao todo -o json | grep '\"id\": \"drill\"'");
    site.repeat_until(OFFICE, "plantao monthly /media/ausente/backup --folder", 10, "NÃO está feita");
}

fn restarted_relay_reports_no_unit_as_silent(site: &mut SimulatedSite) {
    site.stop("cofre", Signal::KILL);
    site.repeat_until("centro", "plantao status --check", 5, "");
    site.start("cofre");
    eventually(|| {
        let (code, list) = site.spawn(OFFICE, "plantao todo -o json").wait_for_exit_code();
        assert!(!list.contains("silent-"), "{list}");
        if code == 0 && !list.contains("incomplete") { Ok(()) } else { Err(list) }
    });
}

fn a_web_app_that_would_not_start_again_is_a_fault(site: &SimulatedSite) {
    for (file, damage) in
        [("web/web.crt", ": >"), ("web/browser.json", ": >"), ("web.env", "echo PLANTAO_WEB_HTTPS=443 >>")]
    {
        site.run("centro", &format!("cp {file} kept && {damage}{file}"));
        if file != "web.env" {
            assert_eq!(rolling_restart(site, "centro --page", 6), ["refused"]);
        }
        site.repeat_until(OFFICE, "plantao status --check", 4, "não iniciaria de novo");
        site.run("centro", &format!("cp kept {file}"));
        site.repeat_until(OFFICE, "plantao status --check", 0, "");
    }
}

fn a_dead_web_app_stops_the_restart(site: &SimulatedSite) {
    site.run(OFFICE, &format!("kill -STOP {}", site.web_apps[1]));
    site.repeat_until(OFFICE, "plantao logs jardins --page; true", 0, "não responde");
    assert_eq!(rolling_restart(site, "", 6), ["refused", "untouched", "untouched", "untouched", "untouched"]);
    site.run(OFFICE, &format!("kill -CONT {}", site.web_apps[1]));
    site.repeat_until(OFFICE, "! plantao logs jardins --page 2>&1 | grep 'não responde'", 0, "");
}

/// Runs a rolling restart, and returns the outcome of each step.
fn rolling_restart(site: &SimulatedSite, flags: &str, code: i32) -> Vec<Value> {
    let report = run_json(site, &format!("plantao restart --yes {flags}"), code);
    report["steps"].as_array().unwrap().iter().map(|step| step["outcome"].clone()).collect()
}

/// The JSON of a command, which must be as `docs/reference/json.md` says.
fn run_json(site: &SimulatedSite, line: &str, code: i32) -> Value {
    let mut running = site.spawn(OFFICE, &format!("{line} -q -o json"));
    running.wait();
    let (ended, text) = running.wait_for_exit_code();
    assert_eq!(ended, code, "{line}: {text}");
    let document = serde_json::from_str(&text).unwrap_or_else(|_| panic!("{text}"));
    assert_eq!(JsonSchema::read().violations(&document), [""; 0]);
    document
}

/// Installs the programs as a package does, by replacing each file with a new one.
fn install_packages(site: &SimulatedSite) {
    for (program, name) in [(programs::daemon_path(), "plantaod"), (programs::web_app_path(), "plantao-web")] {
        site.run(OFFICE, &format!("cp {program} new && mv new ../{name}"));
    }
}

fn install_script(site: &SimulatedSite, name: &str, script: &str) {
    site.run(OFFICE, &format!("printf '#!/bin/sh\\n{script}\\n' >new && chmod +x new && mv new ../{name}"));
}
