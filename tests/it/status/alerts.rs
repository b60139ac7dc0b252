//! Alerts reach each recipient, cover the web apps, and report changes that could hide a takeover.

use super::leader_name;
use plantao_test_harness::site::{OFFICE, RunningCommand, SimulatedSite, issue_program_command};
use plantao_test_harness::wait::eventually;
use plantao_test_needs::has_python;
use rustix::process::{Pid, Signal, kill_process};

/// Starts the test's mail server on `centro`.
pub(crate) fn mail_server(site: &SimulatedSite) -> RunningCommand {
    site.start_mail_server("centro", ".", "10.0.0.1")
}

/// Returns the recipients of messages that contain `words`, in alphabetical order and with repeats.
pub(super) fn recipients(site: &SimulatedSite, words: &str) -> String {
    let mails = std::fs::read_to_string(site.path("centro/mails")).unwrap_or_default();
    let lines = mails.lines().filter(|line| line.contains(words));
    let mut found: Vec<&str> = lines.filter_map(|line| line.split(' ').next()).collect();
    found.sort_unstable();
    found.join(" ")
}

#[track_caller]
pub(crate) fn expect_recipients(site: &SimulatedSite, words: &str, expected: &str) {
    eventually(|| {
        Some(recipients(site, words))
            .filter(|found| found == expected)
            .ok_or_else(|| format!("{words}: {}", recipients(site, words)))
    });
}

fn start_web_app(site: &mut SimulatedSite) {
    let process = site.run("jardins", "set -a; . ./web.env; $(readlink -f ../plantaod | sed 's|plantaod\\([^/]*\\)$|plantao-web\\1|') >>web.log 2>&1 & echo $!");
    site.web_apps.push(process.trim().parse().unwrap());
}

pub(super) fn kill_web_app(site: &mut SimulatedSite) {
    kill_process(Pid::from_raw(site.web_apps.pop().unwrap()).unwrap(), Signal::KILL).unwrap();
}

fn a_late_source_warns_until_it_comes_or_is_given_up(site: &SimulatedSite) {
    let import = format!("{} import", issue_program_command(site, "noturno", "--role integration"));
    site.run(
        OFFICE,
        "printf 'Nome;Nascimento\\nHelena Prado;04/03/1980\\n' >pacientes.csv; touch -d '2 hours ago' pacientes.csv",
    );
    for source in ["norte", "sul"] {
        site.run(OFFICE, &format!("{import} --unit centro --source {source} --every 1h pacientes.csv"));
    }
    site.repeat_until(
        OFFICE,
        "plantao status --check",
        4,
        "de sul está atrasada; os dados já guardados não são afetados",
    );
    expect_recipients(site, "] a importação periódica de norte", "dona rh ti");
    expect_recipients(site, "] a importação periódica de sul", "dona rh ti");

    site.run(OFFICE, &format!("touch pacientes.csv && {import} --unit centro --source norte --update pacientes.csv"));
    site.run(OFFICE, &format!("{import} --source sul --every 0s"));
    expect_recipients(site, "Resolvido: a importação periódica de norte", "dona rh ti");
    expect_recipients(site, "Resolvido: a importação periódica de sul", "dona rh ti");
}

#[test]
fn each_recipient_gets_one_email_per_fault_or_sensitive_change() {
    if !has_python("socketserver") {
        return;
    }
    let mut site = SimulatedSite::new();
    site.environment = vec![("PLANTAO_NOTICES_AFTER", "1s".into()), ("PLANTAO_NOTICES_PAGE_SILENCE", "4s".into())];
    site.follow_manual(include_str!("../scripts/install-direct.md"));
    site.run("centro", "touch full");
    let _server = mail_server(&site);
    site.repeat_until(OFFICE, "plantao notice set --to dona@c.example", 2, "--smtp");
    site.run(
        OFFICE,
        "plantao notice set --smtp 10.0.0.1:2525 --security none --from a@c.example --to ti@c.example,rh@c.example,dona@c.example \
         && plantao notice set --contact 'TI: 5555-0199'",
    );
    site.repeat_until(OFFICE, "plantao notice test", 6, "ti@c.example");
    site.repeat_until("jardins", "cat $(find . -name pages)", 0, ":7443");
    site.repeat_until(OFFICE, "plantao notice retire-page jardins", 6, "PLT-2346");

    let next = if leader_name(&site) == "centro" { "jardins" } else { "centro" };
    kill_web_app(&mut site);
    site.repeat_until(OFFICE, "plantao status --check", 4, ":7443 parou");
    site.repeat_until(OFFICE, "plantao doctor", 4, "D26");
    expect_recipients(&site, "] a página de jardins", "dona");
    site.run(OFFICE, "plantao person reset renata");
    expect_recipients(&site, "gestor foi redefinida", "dona");
    site.repeat_until(OFFICE, "plantao events", 0, "PLT-2344");

    // The next leader knows which recipients already have the message.
    site.repeat_until(OFFICE, &format!("plantao switchover --to {next} --yes --reason teste"), 0, "");
    site.run("centro", "rm full");
    expect_recipients(&site, "] a página de jardins", "dona rh ti");
    expect_recipients(&site, "gestor foi redefinida", "dona rh ti");
    start_web_app(&mut site);
    expect_recipients(&site, "Resolvido: a página de jardins", "dona rh ti");

    a_late_source_warns_until_it_comes_or_is_given_up(&site);

    // The next case is a web app that runs, but that the nodes refuse.
    site.run(OFFICE, "plantao maintenance start --until 1h --reason teste --yes");
    let identity = site.run("jardins", "cut -d ' ' -f 2 $(find . -name pages)");
    site.run(OFFICE, &format!("plantao pki revoke {} --yes", identity.trim().rsplit('/').next().unwrap()));
    site.repeat_until(OFFICE, "plantao status --check", 4, ":7443 parou");
    site.repeat_until("jardins", "grep 'cannot use its node' web.log", 0, "revoked");
    site.run(OFFICE, "plantao notice retire-page jardins && plantao maintenance stop --yes");
    site.repeat_until(OFFICE, "plantao status --check", 0, "");

    site.run(OFFICE, "plantao notice set --to outro@c.example && plantao notice set --off");
    expect_recipients(&site, "foi alterada", "dona rh ti");
    expect_recipients(&site, "foram desligados", "outro");
    expect_recipients(&site, "] a página de jardins", "dona rh ti");
    let mail = &site.run_json(OFFICE, "plantao notice show")["mail"];
    assert_eq!([&mail["server"], &mail["contact"]], ["", "TI: 5555-0199"]);
}
