//! A script runs the installation twice.

use plantao_test_harness::site::{OFFICE, SimulatedSite, issue_program_command};
use rustix::process::Signal;
use serde_json::Value;

/// Runs a command that starts a node, and returns its JSON document.
pub(super) fn install(site: &mut SimulatedSite, server: &str, line: &str) -> Value {
    let mut running = site.spawn(server, &format!("{line} -o json >said.json"));
    site.adopt_processes(server, &mut running);
    running.expect_success();
    serde_json::from_str(&site.run(server, "cat said.json")).unwrap()
}

/// Runs a command that starts nothing, and returns its JSON document.
pub(super) fn run_json(site: &SimulatedSite, server: &str, line: &str) -> Value {
    let text = site.run(server, &format!("{line} -o json 2>said.txt || {{ cat said.txt; false; }}"));
    let document = serde_json::from_str(&text).unwrap();
    assert_eq!(plantao_tests::json_tables::JsonSchema::read().violations(&document), Vec::<String>::new());
    document
}

#[track_caller]
pub(super) fn assert_refused(site: &SimulatedSite, server: &str, line: &str, code: i32, expected_text: &str) {
    let (ended, text) = site.spawn(server, &format!("export PLANTAO_LANG=en; {line}")).wait_for_exit_code();
    assert!(ended == code && text.contains(expected_text), "{line}: {ended}: {text}");
}

#[test]
fn repeated_installation_is_idempotent_and_reports_differing_flags() {
    let mut site = SimulatedSite::new();
    let setup = format!(
        "plantaod setup --network clinica --name centro --host {} --authority /media/autoridade \
         --recovery-file papel.txt --card-file ../codigo --set drills.monthly=false",
        site.address("centro")
    );
    site.run("centro", &format!("{setup} & until [ -e data/identity ]; do sleep 0.01; done; kill -9 $!; wait"));
    let first = install(&mut site, "centro", &setup);
    let mut second = run_json(&site, "centro", &setup);
    assert_eq!((&first["changed"], &first["node"], &second["changed"]), (&true.into(), &1.into(), &false.into()));
    second["changed"] = true.into();
    assert_eq!(first, second);
    for (from, to, expected_text) in [
        ("--name centro", "--name lapa", "--name is “centro”, but the command asks for “lapa”"),
        ("--network clinica", "--network outra", "--network is “clinica”"),
        ("monthly=false", "monthly=true", "drills.monthly is “false”"),
        ("--card-file ../codigo", "--no-lock", "the server has the lock"),
        ("--authority", "--host centro.example --authority", "lacks --host centro.example"),
    ] {
        assert_refused(&site, "centro", &setup.replace(from, to), 1, expected_text);
    }

    cli_commands_are_idempotent(&site);

    // The CA drive shows that the cluster exists, also on a server that has lost everything.
    assert_refused(&site, "limpo", &setup, 1, "plantao member replace centro");
    let empty_drive = setup.replace("/media/autoridade", "/media/vazio");
    assert_refused(&site, "limpo", &empty_drive, 1, "plantao member replace centro");
    let with_context =
        format!("PLANTAO_CONFIG=../{OFFICE}/contexts.toml {}", empty_drive.replace("papel.txt", "chave"));
    assert_refused(&site, "limpo", &with_context, 1, "plantao member replace centro");
    assert_eq!(site.run("limpo", "find . -type f"), "");
    restore_is_idempotent(&mut site);
    site.stop("centro", Signal::KILL);
    assert_refused(&site, "centro", &setup, 1, "the node does not run");
    assert_refused(&site, "centro", &format!("rm -r data; {setup}"), 1, "plantao member replace centro");
}

fn restore_is_idempotent(site: &mut SimulatedSite) {
    site.run("centro", "plantao backup attach /media/backup --folder --country BR");
    let restore = format!(
        "plantaod setup --network clinica --name centro --host {} --authority /media/nova \
         --restore /media/backup --recovery-file papel.txt",
        site.address("reserva")
    );
    // The unlock code has no place to go, so this refusal shows that the name is checked before a code is made.
    let misnamed = restore.replace("--network clinica", "--network outra") + " --card-file missing/codigo";
    assert_refused(site, "reserva", &misnamed, 1, "run setup with --network clinica");
    let mut restoring = site.spawn("reserva", &restore);
    site.adopt_processes("reserva", &mut restoring);
    restoring.expect_success();
    assert_refused(site, "reserva", &restore, 0, "Nothing has changed");
    for other in [format!("{restore} --no-mail"), restore.replace("/media/nova", "/media/vazio")] {
        assert_refused(site, "reserva", &other, 1, "nothing was restored");
    }
    assert_refused(site, "centro", &restore.replace("/media/nova", "/media/autoridade"), 1, "nothing was restored");
    unfinished_restore_continues_only_with_the_same_inputs(site, &restore);
}

fn unfinished_restore_continues_only_with_the_same_inputs(site: &SimulatedSite, restore: &str) {
    site.run("reserva", "printf %s /media/nova >plantaod.unfinished");
    for (other, expected_text) in [
        (format!("{restore} --at '2020-01-01 08:00'"), "the restore ran with --at “”"),
        (format!("{restore} --erasures lista"), "--erasures “”, but the command asks for “lista”"),
        (restore.replace("/media/backup", "/media/outro"), "the restore ran with --restore"),
        (restore.replace("--name centro", "--name lapa"), "--name is “centro”"),
    ] {
        assert_refused(site, "reserva", &other, 1, expected_text);
    }
    site.run("reserva", "mv /media/backup/copy.id copy.id && echo other >/media/backup/copy.id");
    assert_refused(site, "reserva", restore, 1, "another backup disk");
    site.run("reserva", "mv copy.id /media/backup/copy.id");
    assert_refused(site, "reserva", restore, 0, "is restored up to its change of");
    assert_refused(site, "reserva", restore, 0, "Nothing has changed");
}

fn cli_commands_are_idempotent(site: &SimulatedSite) {
    let changed = |line: &str| {
        let printed = run_json(site, OFFICE, &format!("plantao {line}"));
        printed.get("write").unwrap_or(&printed)["changed"].as_bool().unwrap()
    };
    let (room, person) =
        ("room add sala-1 --unit centro --name Sala", "person invite renata --name Renata --role manager");
    let (issue, mail) = ("pki issue --name agenda --role integration --out .", "notice set --contact TI");
    let context = "context setup 10.0.0.1 --dir /media/autoridade";
    let units = ["unit add centro --name Centro", "unit add lapa --name Lapa"];
    let others = ["practitioner add ana --unit centro --name Ana", "pki report-key r.key", "runbook --out roteiros"];
    for line in [context].into_iter().chain(units).chain([room, person, issue, mail]).chain(others) {
        assert!(changed(line), "{line}");
        let issued = site.run(OFFICE, "cat /media/autoridade/authority.json");
        assert!(!changed(line), "{line}");
        assert_eq!(site.run(OFFICE, "cat /media/autoridade/authority.json"), issued, "{line}");
    }
    assert!(changed("notice set --contact Ana") && !changed("member add centro"));
    for (line, expected_text) in [
        (room.replace("Sala", "Laser"), "--name is “Sala”, but the command asks for “Laser”"),
        (room.replace("centro", "lapa"), "--unit is “centro”"),
        ("unit add lapa --name Sé".to_owned(), "--name is “Lapa”"),
        ("practitioner add ana --unit centro --name Bia".to_owned(), "--name is “Ana”"),
        (person.replace("manager", "dpo"), "--role is “manager”"),
        (issue.replace("integration", "reception"), "--role, --unit is"),
        ("member add centro --off-site".to_owned(), "the node is a unit"),
    ] {
        assert_refused(site, OFFICE, &format!("plantao {line}"), 11, expected_text);
    }

    let software = issue_program_command(site, "software", "--role integration");
    let register = format!("{software} patient register --unit centro --id p1 --name Maria");
    site.run(OFFICE, &format!("{register} && {register}"));
    for (flags, expected_text) in [("", "nothing was stored"), ("-o json", "\"differs\": true")] {
        assert_refused(site, OFFICE, &format!("{register}na {flags}"), 11, expected_text);
    }

    // A revoked certificate is not "as asked".
    issue_program_command(site, "perdido", "--role reception");
    site.run(OFFICE, "plantao pki revoke perdido --yes");
    assert_refused(
        site,
        OFFICE,
        "plantao pki issue --name perdido --role reception --out .",
        1,
        "perdido.key already exists, and pki issue replaces no key",
    );
}
