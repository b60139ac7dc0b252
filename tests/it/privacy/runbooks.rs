//! One cluster, installed as the manual says, goes through a theft, a dismissal, the loss of the recovery key and the CA drive,
//! and the disposal of its disks. Each runbook runs as written, except that recovery keys come from files instead of the
//! terminal.
//! `.ci/run privacy` sets `PLANTAO_FULL_SIZE`, which adds the loss of the CA drive alone.

use super::{People, wait_for_erasure};
use plantao_client::connect::ConnectOptions;
use plantao_client::{Cluster, Id};
use plantao_net::config::Context;
use plantao_net::transport::{Credentials, CredentialsPaths};
use plantao_proto::public::v1::ErasureStage;
use plantao_test_harness::benchmark::is_full_size;
use plantao_test_harness::manual::{parse_transcript, sections_under};
use plantao_test_harness::site::{OFFICE, SimulatedSite, adapt_page_to_site, issue_program_command};
use plantao_test_harness::wait::eventually;
use plantao_test_needs::has_tools;
use rustix::process::Signal;
use std::fs;
use std::time::SystemTime;
use tokio::runtime::Runtime;

/// Selects sections of a manual page. Its translation must have the same commands on the same servers, so one run covers both.
macro_rules! page {
    ($english:literal: $headings:expr, $portuguese:literal: $titles:expr) => {{
        let english = sections_under(include_str!(concat!("../../../docs/operations/", $english, ".md")), &$headings);
        let portuguese = sections_under(include_str!(concat!("../../../docs/operacao/", $portuguese, ".md")), &$titles);
        assert_eq!(parse_transcript(&english), parse_transcript(&portuguese));
        english
    }};
}

const ROTATE: &str = "plantao keys rotate";
/// The exit code of a command that must be repeated later.
const NOT_FINISHED: i32 = 10;

struct RunbookFixture {
    site: SimulatedSite,
    people: People,
    runtime: Runtime,
}

#[test]
#[ignore = "tier long"]
fn the_runbooks_about_keys_and_old_disks_work_as_written() {
    let mut fixture = RunbookFixture::installed();
    let erased = fixture.register("Ana Prado");
    fixture.register("Bia Nunes");
    fixture.site.repeat_until(OFFICE, "mkdir -p /media/backup && plantao backup attach /media/backup", 0, "");
    // The erasure's seven days pass during the next runbooks.
    let erasure = fixture.runtime.block_on(fixture.people.begin_erasure(&[erased]));

    a_server_is_stolen(&mut fixture);
    an_operator_is_dismissed(&mut fixture);
    let lost = page!(
        "exposed-secrets": ["The recovery key or every CA drive is lost"],
        "segredos-expostos": ["Perda da chave de recuperação ou de todos os pendrives"]
    );
    the_recovery_key_and_the_ca_drive_are_lost(&mut fixture, &lost);

    fixture.connect_to_web_app();
    fixture.runtime.block_on(async {
        wait_for_erasure(&fixture.people.officer().await, erasure, |one| one.stage() == ErasureStage::Erased).await
    });
    old_disks_are_disposed_of(&mut fixture);

    let own_computer =
        page!("exposed-secrets": ["Your own computer is lost"], "segredos-expostos": ["Perda do seu computador"]);
    fixture.site.follow_manual(&adapt_page_to_site(&own_computer));
    fixture.site.repeat_until(OFFICE, "plantao unit list", 12, "PLT-9042");
    fixture.site.run("reserva", "plantao unit list");
}

fn a_server_is_stolen(fixture: &mut RunbookFixture) {
    fixture.site.stop("jardins", Signal::KILL);
    fixture.site.repeat_until(OFFICE, "plantao member list", 0, "");
    fixture.site.run(OFFICE, "cp papel.txt antigo");
    let stolen = page!("exposed-secrets": ["A stolen server"], "segredos-expostos": ["Furto de um servidor"]);
    fixture.follow(&stolen);

    let keys = &fixture.site.run_json(OFFICE, "plantao keys status")["keys"];
    assert!(keys["epoch"] == 2 && keys["rotation"]["may_destroy_old_paper"] == true, "{keys}");
    fixture.site.repeat_until(OFFICE, "plantao keys check-paper --recovery-file antigo", 6, "PLT-1764");
    fixture.site.repeat_until(OFFICE, "plantao pki list | grep node/2", 0, "revogado");

    // The general page has the same commands, and then the yearly check.
    let general = page!("keys": ["Change the keys"], "chaves": ["Trocar as chaves"]);
    let yearly = page!("keys": ["Check the recovery key once a year"], "chaves": ["Confira a chave de recuperação uma vez por ano"]);
    let executed = parse_transcript(&stolen);
    assert!(parse_transcript(&general).iter().all(|step| executed.contains(step)));
    fixture.site.follow_manual(&yearly);
}

fn an_operator_is_dismissed(fixture: &mut RunbookFixture) {
    let site = &fixture.site;
    site.run(OFFICE, "plantao person invite otavio --name 'Otávio Dias' --role operator");
    site.run("notebook", "cp -r /media/autoridade copia && cp papel.txt antigo");
    let set_up = "plantao context setup 10.0.0.1 --dir copia --recovery-file antigo --timeout 2 --name";
    site.run("notebook", &format!("{set_up} notebook && plantao unit list"));
    fixture.follow(
        &page!("exposed-secrets": ["A dismissed operator"], "segredos-expostos": ["Desligamento de um operador"]),
    );

    let site = &fixture.site;
    assert_eq!(site.run_json(OFFICE, "plantao keys status")["keys"]["epoch"], 3);
    site.run("notebook", "! plantao unit list --timeout 2");
    site.run("notebook", &format!("! ({set_up} outro && plantao unit list --timeout 2)"));
    site.run("centro", "! plantao unit list --timeout 2");
}

fn the_recovery_key_and_the_ca_drive_are_lost(fixture: &mut RunbookFixture, page: &str) {
    fixture.site.run(OFFICE, "rm -r papel.txt /media/autoridade/*");
    fixture.follow(page);
    assert!(fixture.site.run(OFFICE, "plantao member list").contains("moema"));

    // The loss of the CA drive alone runs only at full size, because it takes half a minute and differs only in a flag.
    if is_full_size() {
        fixture.site.run(OFFICE, "rm -r /media/autoridade/*");
        let (until_finished, _) = page.split_once("### 4.").unwrap();
        fixture.follow(&until_finished.replace("--paper-lost", "--stick-lost"));
        assert_eq!(fixture.site.run_json(OFFICE, "plantao keys status")["keys"]["epoch"], 5);
    }
    let software = issue_program_command(&fixture.site, "software", "--role integration");
    fixture.site.repeat_until(OFFICE, &format!("{software} patient find --name nunes"), 0, "Bia Nunes");
}

fn old_disks_are_disposed_of(fixture: &mut RunbookFixture) {
    let site = &mut fixture.site;
    let copies = site.run_json(OFFICE, "plantao backup status");
    let old = copies["copies"].as_array().unwrap().iter().find(|copy| copy["medium"] != "node").unwrap();
    let page = page!(
        "backups": ["Dispose of old disks", "Free space on a disk or in a bucket"],
        "backup": ["Descartar discos antigos", "Liberar espaço em um disco ou bucket"]
    );
    let page = adapt_page_to_site(&page).replace("3f9a01c2", &old["id"].as_str().unwrap()[..8]);
    let (disposal, check) = page.split_once("Then check the report").unwrap();
    // Only the stolen node and the old disk may be left waiting.
    eventually(|| {
        let (code, text) = site.spawn(OFFICE, "plantao erasure report 1 -q -o json").wait_for_exit_code();
        assert_eq!(code, NOT_FINISHED, "{text}");
        let report: serde_json::Value = serde_json::from_str(&text).unwrap();
        let waiting = report["report"]["places"].as_array().unwrap().iter().filter(|place| place["state"] == "waiting");
        let nodes: Vec<_> = waiting.filter(|place| place["kind"] == "node").map(|place| &place["id"]).collect();
        if nodes == ["2"] { Ok(()) } else { Err(text) }
    });
    site.run(OFFICE, "mkdir -p /media/novo");
    site.follow_manual(disposal);
    let (check, stolen) = check.split_once("## A disk that you cannot find").unwrap();
    site.follow_manual(check);
    site.follow_manual(stolen);

    let report = page!("erase": ["The report"], "eliminar": ["O relatório"]);
    if has_tools("openssl") {
        site.follow_manual(&report);
    }
    let extract =
        "plantaod extract --from /media/novo --recovery-file papel.txt --out lidos && cat lidos/pacientes.csv";
    let patients = site.run(OFFICE, extract);
    assert!(patients.contains("Bia Nunes") && !patients.contains("Ana Prado"), "{patients}");
}

impl RunbookFixture {
    fn installed() -> Self {
        let mut site = SimulatedSite::new();
        site.environment = vec![("PLANTAO_PRIVACY_MINUTE", "1ms".into())];
        let install = include_str!("../scripts/install-direct.md");
        site.follow_manual(
            &install.replace("# plantao context setup 10.0.0.1", "# plantao context setup 10.0.0.1 --name escritorio"),
        );
        // Renata never opened her invitation, and the only manager needs no confirmation.
        site.run(OFFICE, "plantao person end renata --yes");
        issue_program_command(&site, "gerencia", "--role manager");
        let runtime = Runtime::new().unwrap();
        let people = runtime.block_on(async {
            People::create_accounts(client(&mut site, "centro/web", "web"), &client(&mut site, OFFICE, "gerencia"))
                .await
        });
        Self { site, people, runtime }
    }

    fn register(&self, name: &str) -> Id {
        let command =
            format!("plantao --cert gerencia.crt --key gerencia.key patient register --unit centro --name '{name}'");
        self.site.run_json(OFFICE, &command)["write"]["object_id"].as_str().unwrap().parse().unwrap()
    }

    /// Reconnects the people with the certificate of the first unit's web app, which each change of the root replaces.
    fn connect_to_web_app(&mut self) {
        let _inside = self.runtime.enter();
        self.people.web_app = client(&mut self.site, "centro/web", "web");
    }

    /// As [`SimulatedSite::follow_manual`], with the operator's and the manager's part of each rotation.
    fn follow(&mut self, page: &str) {
        let steps = parse_transcript(page);
        for steps in steps.chunk_by(|one, next| one.command.starts_with(ROTATE) == next.command.starts_with(ROTATE)) {
            if steps[0].command.starts_with(ROTATE) {
                self.rotate(steps[0].command, steps.len());
            } else {
                let lines: Vec<String> =
                    steps.iter().map(|step| format!("{}# {}", step.server, step.command)).collect();
                self.site.follow_manual(&format!("```console\n{}\n```", lines.join("\n")));
            }
        }
    }

    /// Runs a rotation. The runbook has the command once if it waits for the manager, and twice if three days pass in between.
    fn rotate(&mut self, command: &str, times: usize) {
        self.connect_to_web_app();
        let former = if command.contains("--paper-lost") { "" } else { "--recovery-file papel.txt" };
        let command = format!("{command} {former} --new-recovery-file nova --yes");
        let mut first = self.site.spawn(OFFICE, &command);
        first.word_after("/privacidade");
        self.runtime.block_on(self.people.confirm_rotation());
        let (code, text) = first.wait_for_exit_code();
        assert_eq!(code, if times == 1 { 0 } else { NOT_FINISHED }, "{text}");
        if times > 1 {
            self.site.repeat_until(OFFICE, "plantao keys status -o json | grep -E '\"stage\": ?\"done\"'", 0, "");
            self.site.run(OFFICE, &command);
        }
        fs::rename(self.site.path(OFFICE).join("nova"), self.site.path("papel.txt")).unwrap();
    }
}

/// A client of the first node with the certificate `name` in `directory`.
pub(crate) fn client(site: &mut SimulatedSite, directory: &str, name: &str) -> Cluster {
    let paths = CredentialsPaths::in_directory(&site.path(directory), name);
    // A web app replaces its certificate files a moment after a change of the root.
    eventually(|| match Credentials::load(&paths, SystemTime::now()).map(|own| own.root_certificates().len()) {
        Ok(1) => Ok(()),
        other => Err(format!("{directory}: {other:?}")),
    });
    let context = Context {
        cluster: "estetica-sul".into(),
        endpoints: vec![format!("{}:7400", site.address("centro"))],
        ca: paths.roots,
        cert: paths.certificate,
        key: paths.key,
        ..Context::default()
    };
    Cluster::open(&context, &ConnectOptions::default()).unwrap()
}
