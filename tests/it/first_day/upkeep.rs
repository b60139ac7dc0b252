//! Routine work from the office, with both units behind NAT: the to-do list, logs, the support file and restarts.

use super::nat::{BEHIND_NAT, both_work, set_up_clinic};
use plantao_test_harness::benchmark::assert_within;
use plantao_test_harness::network::internet::{Internet, PRIVATE};
use plantao_test_harness::programs;
use plantao_test_harness::site::{OFFICE, Site};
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
fn the_office_upgrades_units_behind_nat_under_load_and_stops_at_a_broken_program() {
    let Some(mut internet) = Internet::new() else { return skip("it needs root, iproute2, nftables and conntrack") };
    internet.public("cofre", 3);
    internet.behind_nat("centro", 11, PRIVATE);
    internet.behind_nat("jardins", 12, PRIVATE);
    internet.behind_nat(OFFICE, 20, "192.168.0.20");
    let mut site = Site::on(internet);
    site.locked = vec!["jardins"];
    install_packages(&site);
    site.follow(BEHIND_NAT);
    site.until(OFFICE, "plantao todo", 0, "plantao unit add");
    let software = set_up_clinic(&site);
    both_work(&site, &software, ["centro", "jardins"], 8);

    an_upgrade_loses_no_write(&site, &software.replace("--timeout 5", "--timeout 60"));
    monthly_check_is_one_command(&site);
    a_relay_that_has_just_started_calls_no_unit_silent(&mut site);
    a_dead_web_app_stops_the_restart(&site);
    a_web_app_that_would_not_start_again_is_a_fault(&site);

    install_script(&site, "plantaod", "echo sem biblioteca >&2; exit 127");
    assert_eq!(restart(&site, "", 6), ["refused", "untouched", "untouched", "untouched", "untouched"]);
    // This program passes its rehearsal, and then exits.
    install_script(&site, "plantaod", "exit 0");
    assert_eq!(restart(&site, "jardins --wait 10", 10), ["missing", "untouched"]);
    install_packages(&site);
    assert_eq!(restart(&site, "centro", 6), ["refused", "untouched"], "it would cost the majority");
    // This web app reports once, and then exits.
    install_script(&site, "plantao-web", &format!(r#"exec timeout 2.5 {} "$@""#, programs::web_app()));
    assert_eq!(restart(&site, "centro --page --wait 5", 10), ["missing"]);
    site.until(OFFICE, "plantao todo --check", 4, "jardins não responde");
    site.until(OFFICE, "rm -f parte.json; plantao support --to parte.json", 3, "jardins/logs");
    site.run(OFFICE, "plantao member remove jardins --now --reason furto --confirm jardins --allow-fewer-voters");
    site.until(OFFICE, "plantao todo", 0, "tinha a chave raiz");
    site.until(OFFICE, "plantao lock status", 0, "como furtado");
    site.run(OFFICE, "plantao erasure destroyed --node 3 --yes && ! plantao todo | grep 'tinha a chave raiz'");
    site.until(OFFICE, "plantao lock status >trancas && ! grep 'como furtado' trancas", 0, "");
    site.stop("centro", Signal::KILL);
    site.until(OFFICE, "plantao todo --check", 5, "NADA É CONFIRMADO");
}

/// Needs a cluster that [`set_up_clinic`] has filled.
pub(super) fn the_office_reads_the_list_and_the_logs(site: &Site) {
    let urgency = |id: &str| {
        let list = document(site, "plantao todo", 0);
        let items = list["items"].as_array().unwrap().iter().filter(|item| item["id"] == id);
        Vec::from_iter(items.map(|item| item["urgency"].as_str().unwrap().to_owned())).join(" ")
    };
    site.until(OFFICE, "plantao todo --check", 4, "plantao todo accept door-closed");
    assert_eq!([urgency("d12-hub"), urgency("backup")], ["limit", "today"]);
    site.until(OFFICE, "plantao todo accept backup --reason tanto-faz", 2, "não é um risco");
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
    assert!(document(site, "plantao logs jardins --page", 0).to_string().contains("ready http="));
    document(site, "plantao support --to suporte.json", 0);
    let file = fs::read_to_string(site.path(OFFICE).join("suporte.json")).unwrap();
    assert_eq!(file.matches("node started").count(), 3);
    let recovery_key = fs::read_to_string(site.path("papel.txt")).unwrap();
    for secret in ["Ana Prado", "Eduardo", "52998224725", "529.982", "PRIVATE KEY", recovery_key.trim()] {
        assert!(!file.contains(secret), "{secret}");
    }
    site.run(OFFICE, "plantao todo reopen d12-hub");
}

fn an_upgrade_loses_no_write(site: &Site, software: &str) {
    install_packages(site);
    site.until(OFFICE, "plantao todo", 0, "plantao restart --outdated");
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
    assert_eq!(restart(site, "--outdated", 0), ["back"; 5]);
    fs::write(site.path("enough"), "").unwrap();
    loads.iter_mut().for_each(|load| drop(load.succeed()));

    let times = ["centro", "jardins"].map(times);
    let pause_ms = times.iter().flat_map(|unit| unit.windows(2)).map(|pair| pair[1] - pair[0]).max().unwrap();
    assert_within("the longest pause of writes", Duration::from_millis(pause_ms), Duration::from_secs(15));
    let stored = site.json("jardins", &format!("{software} record list --patient ana"));
    assert_eq!(stored["records"].as_array().unwrap().len(), times.concat().len());
    let installed = ["plantaod", "plantao-web"].map(|name| site.path(name).metadata().unwrap().ino());
    for process in site.nodes.values().chain(&site.web_apps) {
        assert!(installed.contains(&fs::metadata(format!("/proc/{process}/exe")).unwrap().ino()), "{process}");
    }
    assert!(restart(site, "--outdated", 0).is_empty());
    assert_eq!(site.run(OFFICE, "plantao logs jardins -n 1000").matches("node started").count(), 2);
}

fn monthly_check_is_one_command(site: &Site) {
    site.run(OFFICE, "plantao todo -o json | grep -q '\"id\": \"drill\"' && mkdir -p /media/backup");
    site.until(OFFICE, "plantao monthly /media/backup", 6, "--folder");
    assert_eq!(document(site, "plantao monthly /media/backup --folder", 0)["done"], true);
    site.run(OFFICE, "! plantao todo -o json | grep '\"id\": \"drill\"'");
    site.until(OFFICE, "plantao monthly /media/ausente/backup --folder", 10, "NÃO está feita");
}

fn a_relay_that_has_just_started_calls_no_unit_silent(site: &mut Site) {
    site.stop("cofre", Signal::KILL);
    site.until("centro", "plantao status --check", 5, "");
    site.start("cofre");
    eventually(|| {
        let (code, list) = site.spawn(OFFICE, "plantao todo -o json").end();
        assert!(!list.contains("silent-"), "{list}");
        if code == 0 && !list.contains("incomplete") { Ok(()) } else { Err(list) }
    });
}

fn a_web_app_that_would_not_start_again_is_a_fault(site: &Site) {
    for (file, damage) in
        [("web/web.crt", ": >"), ("web/browser.json", ": >"), ("web.env", "echo PLANTAO_WEB_HTTPS=443 >>")]
    {
        site.run("centro", &format!("cp {file} kept && {damage}{file}"));
        if file != "web.env" {
            assert_eq!(restart(site, "centro --page", 6), ["refused"]);
        }
        site.until(OFFICE, "plantao status --check", 4, "não iniciaria de novo");
        site.run("centro", &format!("cp kept {file}"));
        site.until(OFFICE, "plantao status --check", 0, "");
    }
}

fn a_dead_web_app_stops_the_restart(site: &Site) {
    site.run(OFFICE, &format!("kill -STOP {}", site.web_apps[1]));
    site.until(OFFICE, "plantao logs jardins --page; true", 0, "não responde");
    assert_eq!(restart(site, "", 6), ["refused", "untouched", "untouched", "untouched", "untouched"]);
    site.run(OFFICE, &format!("kill -CONT {}", site.web_apps[1]));
    site.until(OFFICE, "! plantao logs jardins --page 2>&1 | grep 'não responde'", 0, "");
}

/// Runs a rolling restart, and returns the outcome of each step.
fn restart(site: &Site, flags: &str, code: i32) -> Vec<Value> {
    let report = document(site, &format!("plantao restart --yes {flags}"), code);
    report["steps"].as_array().unwrap().iter().map(|step| step["outcome"].clone()).collect()
}

/// The JSON of a command, which must be as `docs/reference/json.md` says.
fn document(site: &Site, line: &str, code: i32) -> Value {
    let mut running = site.spawn(OFFICE, &format!("{line} -q -o json"));
    running.wait();
    let (ended, text) = running.end();
    assert_eq!(ended, code, "{line}: {text}");
    let document = serde_json::from_str(&text).unwrap_or_else(|_| panic!("{text}"));
    assert_eq!(JsonSchema::read().violations(&document), [""; 0]);
    document
}

/// Installs the programs as a package does, by replacing each file with a new one.
fn install_packages(site: &Site) {
    for (program, name) in [(programs::daemon(), "plantaod"), (programs::web_app(), "plantao-web")] {
        site.run(OFFICE, &format!("cp {program} new && mv new ../{name}"));
    }
}

fn install_script(site: &Site, name: &str, script: &str) {
    site.run(OFFICE, &format!("printf '#!/bin/sh\\n{script}\\n' >new && chmod +x new && mv new ../{name}"));
}
