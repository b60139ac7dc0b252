//! An operator who has only what the installation left undoes a mistake, in a unit of another time zone.

use jiff::{SignedDuration, Timestamp};
use plantao_test_harness::site::{OFFICE, SimulatedSite, issue_program_command};
use std::time::Duration;

const RUNBOOK: &str = include_str!("../../../docs/operacao/desfazer.md");
const MANAUS: &str = "America/Manaus";

/// Runs each command of the runbook in one terminal. Only the unit, day, time and booking differ, and confirmations are skipped.
pub(super) fn undo_runbook_works_as_written(site: &SimulatedSite) {
    site.run(
        OFFICE,
        &format!(
            "plantao unit add manaus --name Manaus && plantao unit zone manaus {MANAUS} \
             && plantao room add manaus-sala-1 --unit manaus --name Sala \
             && plantao practitioner add manaus-prof-1 --unit manaus --name Iara \
             && plantao person invite julia --name 'Júlia Reis' --role reception --unit manaus"
        ),
    );
    let reception = issue_program_command(site, "balcao", "--role reception --unit manaus");
    let clock = |at: Timestamp, format: &str| at.in_tz(MANAUS).unwrap().strftime(format).to_string();
    let day = clock(Timestamp::now() + SignedDuration::from_hours(24 * 7), "%F");
    // In São Paulo, this is the next day.
    site.run(
        OFFICE,
        &format!(
            "{reception} patient register --id maria --unit manaus --name Maria \
             && {reception} agenda book --id tarde --patient maria --unit manaus --practitioner manaus-prof-1 \
             --room manaus-sala-1 --start '{day} 23:10' --end '{day} 23:40'"
        ),
    );
    // `--at` counts whole seconds.
    std::thread::sleep(Duration::from_millis(1_100));
    let at = clock(Timestamp::now(), "%F %T");
    site.run(OFFICE, &format!("{reception} agenda cancel tarde --seen-version 1 --reason engano"));

    let plan = |who: &str, scope: &str| format!("{who} undo plan {scope} --at '{at}'");
    for scope in
        ["--appointment tarde", "--patient maria", "--changed-by balcao", "--changed-by manaus/reception/balcao"]
    {
        let found = site.run_json(OFFICE, &plan(&reception, scope));
        assert_eq!((&found["zone"], &found["returns"]), (&MANAUS.into(), &1.into()), "{scope}: {found}");
        assert_eq!(found["items"][0]["changed_by"], "manaus/reception/balcao", "{found}");
    }
    for name in ["Julia", "manaus/reception/julia"] {
        site.repeat_until(
            OFFICE,
            &plan(&reception, &format!("--changed-by {name}")),
            0,
            "America/Manaus (-04)\nNada a desfazer",
        );
    }
    for name in ["juliana", "centro/reception/julia", "manaus/clinician/julia"] {
        site.repeat_until(OFFICE, &plan(&reception, &format!("--changed-by {name}")), 2, "PLT-9125");
    }
    site.repeat_until(OFFICE, &plan("plantao", "--unit manaus"), 8, "--role manager --days 1");

    let script: String = RUNBOOK
        .lines()
        .filter_map(|line| line.strip_prefix("$ "))
        // The last section is an alternative to step 3.
        .filter(|line| !line.contains("--appointment"))
        .map(|line| format!("{line}{}\n", if line.contains("undo apply") { " --yes" } else { "" }))
        .collect();
    let script = script
        .replace("2026-12-22 17:55", &at)
        .replace("2026-12-22", &day)
        .replace("--unit centro", "--unit manaus")
        .replace("875ac127-ec8a-41b8-bb68-0c2161c61913", "tarde")
        .replace("rm desfazer", "cp desfazer.crt velho.crt; cp desfazer.key velho.key; rm desfazer");
    let output = site.run(OFFICE, &format!("set -e\n{script}"));
    for part in ["23:10 (-04) cancelado", "manaus/reception/balcao", "Restaurado: 1 agendamento", "Nada a desfazer."] {
        assert!(output.contains(part), "no “{part}” in {output}");
    }
    let history = site.run_json(OFFICE, &format!("{reception} agenda history tarde"));
    let newest = &history["versions"][0];
    assert_eq!((&newest["state"], &newest["author"]), (&"booked".into(), &"rede/manager/desfazer".into()), "{history}");
    site.repeat_until(OFFICE, "plantao --cert velho.crt --key velho.key unit list 2>&1 | grep -i revogado", 0, "");
    site.repeat_until(OFFICE, &plan("plantao", "--unit manaus"), 8, "PLT-9016");
}
