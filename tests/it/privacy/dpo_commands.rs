//! The data protection officer's work through the real `plantao`, on a cluster that `plantaod setup` and `member add` install.
//! Every JSON document is compared with `docs/reference/json.md`.

use plantao_test_harness::site::{RunningCommand, SimulatedSite};
use plantao_test_harness::wait::eventually;
use plantao_test_needs::has_tools;
use plantao_tests::json_tables::assert_matches_schema;
use serde_json::{Value, json};
use std::fs;

const FIRST: &str = "centro";
const OPERATOR: &str = "plantao";
const OFFICER: &str = "plantao --cert lgpd.crt --key lgpd.key";
const CLINICIAN: &str = "plantao --cert sala.crt --key sala.key";
const SOFTWARE: &str = "plantao --cert software.crt --key software.key";
const SETUP: &str =
    "plantaod setup --network sul --name centro --authority /media/autoridade --recovery-file papel.txt";

struct DpoFixture {
    site: SimulatedSite,
}

#[test]
#[ignore = "tier long"]
fn cli_covers_the_data_protection_officers_duties() {
    let mut fixture = DpoFixture::installed();
    fixture.node_abroad_needs_a_legal_basis();
    fixture.ten_patients_are_counted_without_their_names();
    fixture.one_clinician_exports_a_copy();
    fixture.an_incident_goes_from_its_alert_to_the_closed_file();
    fixture.the_inventory_and_the_review_are_signed();
}

impl DpoFixture {
    fn installed() -> Self {
        let mut fixture = Self { site: SimulatedSite::new() };
        let setup = format!("{SETUP} --host {}", fixture.site.address(FIRST));
        fixture.assert_refused(&format!("{setup} --country US"), 1, "--basis");
        fixture.assert_refused(&format!("{setup} --country BR --set node.country=PT"), 1, "node.country = PT");
        assert_eq!(fixture.site.run(FIRST, "find . -type f"), "");

        let mut asked = fixture.on_terminal(&format!("{setup} --no-lock"), "Brasil\n");
        fixture.site.adopt_processes(FIRST, &mut asked);
        let output = asked.expect_success();
        assert!(output.contains("País onde fica este servidor") && output.contains("duas letras, como BR"), "{output}");

        fixture.site.run(FIRST, "plantao unit add centro --name Centro");
        for (name, role) in [("lgpd", "dpo"), ("sala", "clinician"), ("software", "integration")] {
            fixture.site.run(FIRST, &format!("plantao pki issue --name {name} --role {role} --out ."));
        }
        fixture
    }

    fn node_abroad_needs_a_legal_basis(&mut self) {
        let (code, output) = self.on_terminal("plantao member add cofre --off-site", "us\n").wait_for_exit_code();
        assert!(
            code == 6 && output.contains("País onde fica cofre") && output.contains("residency basis US"),
            "{output}"
        );
        self.assert_refused("plantao member add cofre --off-site --country US", 6, "PLT-1851");
        let inviting = self.site.spawn(FIRST, "plantao member add cofre --off-site --country US --basis 'contrato 7'");
        assert_eq!(inviting.word_after("--country"), "US");
        self.site.join(inviting, "cofre", "--country US");
        self.site.run("cofre", "grep 'country = \"US\"' plantaod.toml");

        self.assert_refused("plantao backup attach fora --country PT", 6, "plantao privacy residency basis PT");
        assert!(!self.site.path(FIRST).join("fora").exists());
        self.site.repeat_until(FIRST, "plantao backup attach fora --country US", 0, "");
        self.site.repeat_until(FIRST, "plantao backup attach gaveta", 0, "");
        self.assert_refused("plantao privacy residency basis UK contrato", 2, "ISO 3166");
        let places = self.json(OPERATOR, "residency")["places"].take();
        let state = |name: &str| {
            let mut places = places.as_array().unwrap().iter();
            let place = places.find(|place| place["name"].as_str().unwrap().ends_with(name)).unwrap();
            json!([place["country"], place["confirmed_at"].is_string(), place["basis"]])
        };
        assert_eq!(state("centro"), json!(["BR", true, null]));
        assert_eq!(
            [state("cofre"), state("fora")],
            [json!(["US", true, "contrato 7"]), json!(["US", true, "contrato 7"])]
        );
        assert_eq!(state("gaveta"), json!([null, false, null]));

        assert!(self.due_duties().contains(&"residency".to_owned()));
        self.site.run(FIRST, "eval \"$(plantao privacy residency | grep -o 'plantao privacy residency declare.*')\"");
        assert!(!self.due_duties().contains(&"residency".to_owned()));

        // No patient is erased, so no erasure report names the copy.
        self.site.repeat_until(FIRST, "plantao backup attach roxo --country BR", 0, "");
        let places = self.json(OPERATOR, "residency")["places"].take();
        let lost = places.as_array().unwrap().iter().find(|place| place["name"].as_str().unwrap().ends_with("roxo"));
        let id = &lost.unwrap()["id"].as_str().unwrap()[..8];
        self.site.run(FIRST, &format!("plantao backup forget {id} && plantao erasure stolen --copy {id} --yes"));
        self.assert_refused("plantao erasure stolen --copy 00000000 --yes", 7, "PLT-");
    }

    fn ten_patients_are_counted_without_their_names(&self) {
        self.json(OFFICER, "settings --add-holiday 25/01 --night-from 0 --night-until 0");
        let settings = self.json(OFFICER, "settings --charts-per-hour 5")["settings"].take();
        assert!(settings["holidays"] == json!(["01-25"]) && settings["night_until"] == 0, "{settings}");
        let register = format!("{SOFTWARE} patient register --unit centro --id p$n --name \"Bia Nunes $n\"");
        let record = "record add --patient p$n --unit centro --kind Observation --id r$n --authored 2025-03-10";
        let each = format!("{register} --birth-date 1950-01-31 && echo '{{}}' | {SOFTWARE} {record} --document -");
        self.site.run(FIRST, &format!("for n in $(seq 10); do {each} || exit; done"));

        let cells = self.json(OFFICER, "statistics --year 2025")["cells"].take();
        assert!(cells[0]["age_band"] == "60+" && cells[0]["patients"] == 10 && cells[1].is_null(), "{cells}");
        assert_eq!(self.json(OFFICER, "statistics --year 2025 --to ano.csv")["sheet"]["rows"], 1);
        self.site.run(FIRST, "grep centro ano.csv && ! grep Nunes ano.csv");
    }

    fn one_clinician_exports_a_copy(&self) {
        self.assert_refused(&format!("{OFFICER} privacy copy request p1 --clinician ninguem"), 2, "PLT-9125");
        self.assert_refused(&format!("{OFFICER} privacy copy request p1 --clinician software"), 6, "PLT-1852");
        assert_eq!(self.json(OFFICER, "copy request p1 --clinician sala --received 2d")["change"]["number"], 1);
        self.assert_refused(&format!("{OFFICER} privacy copy deliver 1"), 6, "PLT-1840");
        self.assert_refused(&format!("{OFFICER} privacy copy export 1 --to copia.zip"), 8, "PLT-1001");
        self.site.run(FIRST, "! ls -A | grep -E 'copia|part$'");

        let copy = self.json(CLINICIAN, "copy export 1 --to copia.zip")["copy"].take();
        assert!(copy["registrations"] == 1 && copy["records"] == 1, "{copy}");
        assert_eq!(
            self.site.run(FIRST, "stat -c '%a %s' copia.zip; head -c 2 copia.zip"),
            format!("600 {}\nPK", copy["bytes"])
        );
        self.assert_refused(&format!("{CLINICIAN} privacy copy export 1 --to copia.zip"), 2, "já existe");
        self.json(OFFICER, "copy deliver 1");
        assert_eq!(self.json(OFFICER, "copy list")["requests"][0]["stage"], "delivered");
    }

    fn an_incident_goes_from_its_alert_to_the_closed_file(&self) {
        self.site.run(FIRST, &format!("for n in $(seq 7); do {CLINICIAN} record get r$n || exit; done"));
        let alert = eventually(|| {
            let alerts = self.json(OFFICER, "alert list")["alerts"].take();
            let is_meant = |one: &&Value| one["kind"] == "many_charts" && one["actor"] == "rede/clinician/sala";
            alerts.as_array().unwrap().iter().find(is_meant).map(|one| one["number"].clone()).ok_or(alerts.to_string())
        });
        let opened = self.json(OFFICER, &format!("incident open 'chave copiada' --alert {alert} --known 2h"));
        assert_eq!(opened["change"]["number"], 1);
        assert!(self.due_duties().contains(&"incident_notices".to_owned()));
        self.assert_refused(&format!("{OFFICER} privacy incident close 1 --yes"), 6, "PLT-1850");

        self.json(&format!("printf 'um\\ndois' | {OFFICER}"), "incident note 1 --phase containment --text -");
        self.json(OFFICER, "incident known 1 3h --text 'a recepção soube antes'");
        self.json(OFFICER, "incident scope 1 --lost cofre --keys-lost");
        assert_eq!(self.json(OFFICER, "incident list")["incidents"][0]["affected"]["patients"], 10);
        // A read reaches the audit trail a moment after its response.
        self.site.repeat_until(
            FIRST,
            &format!("{OFFICER} privacy incident scope 1 --actor sala --from 1d"),
            0,
            "pacientes: 7 (",
        );
        assert_eq!(self.json(OFFICER, "incident affected 1")["patients"][6]["name"], "Bia Nunes 7");
        assert_eq!(self.json(OFFICER, "incident affected 1 --to atingidos.csv")["sheet"]["rows"], 7);
        let draft = self.json(OFFICER, "incident draft 1 patients --out provas")["drafts"][0].take();
        assert_eq!(
            fs::read_to_string(self.site.path(FIRST).join(draft["file"].as_str().unwrap())).unwrap(),
            draft["text"]
        );

        for command in
            ["decide 1 authority-told --text 'protocolo 9'", "decide 1 patients-told --at 1h", "close 1 --yes"]
        {
            self.json(OFFICER, &format!("incident {command}"));
        }
        let file = self.json(OFFICER, "incident show 1")["file"].take();
        assert!(file["incident"]["closed_at"].is_string() && file["entries"][0]["text"] == "um\ndois", "{file}");
        assert!(file["incident"]["patients_told_at"].as_str() < file["incident"]["authority_told_at"].as_str());

        // A closed incident file still asks for the parts that the law requires, and accepts them.
        assert_eq!(file["missing"], json!(["identification", "assessment", "communication"]));
        assert!(self.due_duties().contains(&"incident_declaration".to_owned()));
        assert!(self.json(OFFICER, "incident draft 1 declaration").to_string().contains("art. 9º, § 4º"));
        self.assert_refused(&format!("{OFFICER} privacy incident decide 1 declaration-sent --at 1926-01-05"), 2, "ano");
        self.json(OFFICER, "incident decide 1 declaration-sent");
        self.json(OFFICER, "incident note 1 --phase assessment --text 'risco alto'");
        assert_eq!(
            self.json(OFFICER, "incident show 1")["file"]["missing"],
            json!(["identification", "communication"])
        );
        assert!(self.due_duties().iter().all(|kind| !kind.starts_with("incident")));
        self.verify_signature("incident show 1");
    }

    fn the_inventory_and_the_review_are_signed(&self) {
        self.json(OFFICER, "inventory set --controller 'Sul Ltda.' --class records --purpose atender");
        self.json(OFFICER, "inventory set --class records --owner diretor");
        let inventory = self.json(OFFICER, "inventory")["inventory"].take();
        let records = inventory["classes"].as_array().unwrap().iter().find(|one| one["class"] == "records").unwrap();
        assert!(
            records["count"] == 10 && records["purpose"] == "atender" && records["owner"] == "diretor",
            "{records}"
        );
        assert!(inventory["controller"] == "Sul Ltda." && inventory["places"][3].is_object(), "{inventory}");
        self.verify_signature("inventory");

        self.assert_refused(&format!("{OFFICER} privacy review sign"), 2, "--yes");
        assert_eq!(self.json(OFFICER, "review sign --remarks conferido --yes")["change"]["number"], 1);
        let review = self.json(OFFICER, "review 1");
        let has_software =
            review["actors"].as_array().unwrap().iter().any(|one| one["login"] == "rede/integration/software");
        assert!(has_software && review["review"]["remarks"] == "conferido", "{review}");
        self.verify_signature("review 1");
        self.assert_refused(&format!("{CLINICIAN} privacy review"), 8, "PLT-1001");
    }

    /// Runs the `openssl` command that the CLI prints, on the report and on a modified copy.
    fn verify_signature(&self, command: &str) {
        if !has_tools("openssl") {
            return;
        }
        let output = self.site.run(FIRST, &format!("{OFFICER} privacy {command} --out provas"));
        let verify = output[output.find("openssl pkeyutl").unwrap()..].lines().next().unwrap();
        self.site.run(FIRST, verify);
        self.assert_refused(&format!("for file in provas/*.json; do echo >>$file; done; {verify}"), 1, "Failure");
    }

    /// The kinds of the duties that need attention. The statement stays incomplete, so there is always one.
    fn due_duties(&self) -> Vec<String> {
        let (code, text) = self.site.spawn(FIRST, "plantao privacy -o json").wait_for_exit_code();
        let document: Value = serde_json::from_str(&text).unwrap();
        assert_matches_schema(&document);
        assert_eq!(code, 4);
        let due = document["duties"].as_array().unwrap().iter().filter(|duty| duty["due"] == true);
        due.map(|duty| duty["kind"].as_str().unwrap().to_owned()).collect()
    }

    fn json(&self, cli: &str, command: &str) -> Value {
        let document = self.site.run_json(FIRST, &format!("{cli} privacy {command}"));
        assert_matches_schema(&document);
        document
    }

    #[track_caller]
    fn assert_refused(&self, line: &str, code: i32, expected_text: &str) {
        let (ended, text) = self.site.spawn(FIRST, line).wait_for_exit_code();
        assert!(ended == code && text.contains(expected_text), "{line}: {ended}: {text}");
    }

    /// Runs a command on a terminal, through `script` from util-linux, and types `typed` and one more Enter.
    fn on_terminal(&self, line: &str, typed: &str) -> RunningCommand {
        let mut running = self.site.spawn(FIRST, &format!("script -qec '{line}' /dev/null"));
        running.type_lines(typed);
        running
    }
}
