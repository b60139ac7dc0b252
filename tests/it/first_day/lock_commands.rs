//! The operator's commands for locked servers, as the manual shows them.

use plantao_net::system::key_store::KeyFolder;
use plantao_test_harness::manual::{ConsoleStep, parse_transcript, sections_under};
use plantao_test_harness::site::{OFFICE, SimulatedSite};
use plantao_test_harness::wait::eventually;
use plantao_tests::json_tables::assert_matches_schema;
use serde_json::{Value, json};

const LOCK: &str = include_str!("../../../docs/operacao/tranca.md");

/// Repeats a command until it ends with `code`.
fn wait_for_json(site: &SimulatedSite, command: &str, code: i32) -> Value {
    let document =
        serde_json::from_str(&site.repeat_until(OFFICE, &format!("{command} -o json 2>/dev/null"), code, "")).unwrap();
    assert_matches_schema(&document);
    document
}

/// Follows a page of the manual, with files in place of typed input.
fn follow_manual(site: &mut SimulatedSite, page: &str) {
    let unlock_code = site.unlock_code_file("jardins").display().to_string();
    for ConsoleStep { server, command, .. } in parse_transcript(page) {
        let line = match command {
            "plantaod lock" => {
                format!("{command} --authority /media/autoridade --recovery-file papel.txt --card-file {unlock_code}")
            }
            "plantaod lock --new-card" => format!("rm {unlock_code} && {command} --card-file {unlock_code}"),
            "plantaod lock card" => format!("{command} --card-file {unlock_code}"),
            _ if server == OFFICE => {
                site.repeat_until(server, command, 0, "");
                continue;
            }
            _ => command.to_owned(),
        };
        let (code, output) = site.spawn(server, &line).wait_for_exit_code();
        site.adopt_printed_processes(server, &output);
        assert_eq!(code, 0, "{line}: {output}");
    }
}

/// Checks that no CLI command silently puts an operator's key on the disk of `jardins`.
fn keys_stay_in_the_key_store(site: &SimulatedSite) {
    let (setup, key) =
        ("plantao context setup 10.0.0.1 --dir /media/autoridade", site.path("jardins/estetica-sul/jardins.key"));
    let refusal = site.repeat_until("jardins", setup, 2, "plantaod lock add");
    assert!(!key.exists());
    site.run("jardins", refusal[refusal.find("install -D").unwrap()..].lines().next().unwrap());
    site.run("jardins", &format!("{setup} && plantao pki renew jardins --out estetica-sul --now"));
    assert!(KeyFolder::of_key_file(&key).is_some());

    site.run("jardins", "plantao pki issue --name outro --role operator --out .");
    let doctor = "plantao doctor --cert outro.crt --key outro.key --lang en";
    site.repeat_until("jardins", doctor, 4, "can use outro.key");
    site.run("jardins", "plantaod lock add outro.key");
    assert!(!site.repeat_until("jardins", doctor, 4, "").contains("D39"));
}

/// Restores an older key store on `jardins`, as a restore of `/etc` does.
fn restored_key_store_does_not_revive_the_former_code(site: &SimulatedSite) {
    let code = site.unlock_code_file("jardins").display().to_string();
    site.run("jardins", &format!("cp lock/box former-box && mv {code} {code}.former"));
    site.run("jardins", &format!("plantaod lock --new-card --card-file {code}"));
    site.run("jardins", "cp former-box lock/box && cp former-box lock/box2");
    site.run("jardins", &format!("plantaod lock card --card-file {code}"));
    site.repeat_until("jardins", &format!("plantaod lock card --card-file {code}.former --lang en"), 1, "not this");

    // Checking a code saves the key store, so restore it again to see the service act alone.
    site.run("jardins", "cp former-box lock/box && cp former-box lock/box2");
    site.repeat_until("jardins", "! cmp -s former-box lock/box && cmp -s lock/box lock/box2", 0, "");
}

/// Makes the unlock service of `jardins` unreachable. The service then ends by itself.
fn fault_of_the_lock_shows_in_lock_status(site: &SimulatedSite) {
    let folder = KeyFolder::of_key_file(&site.path("jardins/estetica-sul/jardins.key")).unwrap();
    std::fs::remove_file(folder.socket()).unwrap();
    let output = site.repeat_until(OFFICE, "plantao lock status --lang en", 0, "PLT-2384");
    assert!(output.contains("lock has a fault"), "{output}");
}

#[test]
#[ignore = "tier long"]
fn operator_can_lock_a_unit_and_block_its_unlocking_without_a_majority() {
    if !super::lock::can_lock() {
        return;
    }
    let mut site = SimulatedSite::with_three_servers();
    site.repeat_until(OFFICE, "plantao lock block jardins", 2, "não tem tranca");
    // Outside a trial, a locked node runs as the package's user, who could not open this directory.
    let by_hand = "sed '/simulated_media/d; s/^peer = \"[0-9.]*/peer = \"0.0.0.0/' plantaod.toml > by-hand.toml";
    site.repeat_until(
        "jardins",
        &format!("{by_hand} && plantaod lock --config by-hand.toml --lang en"),
        1,
        "belongs to another",
    );
    follow_manual(&mut site, &sections_under(LOCK, &["Pôr a tranca"]));
    site.repeat_until(
        OFFICE,
        "plantao status --lang en",
        0,
        "jardins (locked, old keys may remain); centro (not locked)",
    );
    site.repeat_until(OFFICE, "plantao lock status", 0, "cofre, centro");
    follow_manual(&mut site, &sections_under(LOCK, &["O servidor continua trancado"]));
    keys_stay_in_the_key_store(&site);
    restored_key_store_does_not_revive_the_former_code(&site);
    fault_of_the_lock_shows_in_lock_status(&site);

    site.cut_power("jardins");
    site.cut_power("cofre");
    let blocked = wait_for_json(&site, "plantao lock block jardins", 3);
    assert_eq!(
        json!([blocked["logged"], blocked["lock"]["blocked"], blocked["lock"]["verdict"]]),
        json!([false, true, "unknown"])
    );
    site.repeat_until(OFFICE, "plantao lock block jardins --lang en", 3, "did not reach cofre");

    site.boot("cofre");
    eventually(|| {
        let allowed = wait_for_json(&site, "plantao lock allow jardins", 0);
        (allowed["logged"] == true).then_some(()).ok_or(allowed.to_string())
    });
    let remove = "plantao member remove jardins --now --reason furto --confirm jardins";
    site.repeat_until(OFFICE, remove, 6, "");
    assert_eq!(wait_for_json(&site, "plantao lock status", 0)["locks"][1]["blocked"], false);
    let removed = &wait_for_json(&site, &format!("{remove} --allow-fewer-voters"), 0)["locks"][0];
    assert_eq!(json!([removed["blocked"], removed["verdict"]]), json!([true, "not_opened"]));
    site.repeat_until(OFFICE, "plantao lock status --since 1h --lang en", 0, "jardins (2): not unlocked");
}
