//! How operators and scripts see a unit that is cut off: the CLI, status, metrics and e-mail.

use super::{
    CUT_OFF_NODE, MANAGER, SHORT_OUTBOX_DELAY, cut_off_and_wait, cut_off_client, expect_provisional, move_request,
    new_booking, new_patient, note_request, outbox_directory, read_appointment, read_record, reception, reconnect,
    restart, slot,
};
use crate::clinic::secrecy::fetch_metrics;
use crate::clinic::undo;
use plantao_client::Id;
use plantao_node_local::local_cluster::NodeSpec;
use plantao_proto::public::v1::AppointmentState;
use plantao_test_harness::clinic::gallery::{MIB, sample_dicom};
use plantao_test_harness::clinic::world::{ClinicFixture, UnitFixture, book_request};
use plantao_test_harness::cluster::output_text;
use plantao_test_harness::wait::until;
use plantao_tests::json_tables::assert_matches_schema;
use serde_json::Value;
use std::fs;
use std::net::TcpListener;
use std::process::Output;

const OPERATOR: &str = "rede/operator/plantao";
const SOFTWARE: &str = "rede/integration/script";
const NOTICE_SOON: &str = "notices.after=1s";
const NAME: &str = "Quitéria";
const SLOT: &str = "--unit jardins --practitioner jardins-prof-0 --room jardins-sala-0 \
                    --start 2027-03-08T09:00-03:00 --end 2027-03-08T09:30-03:00";

#[tokio::test(flavor = "multi_thread")]
#[ignore = "tier long"]
async fn cli_and_metrics_report_provisional_work_and_pending_items() {
    let mut world = ClinicFixture::start(&[SHORT_OUTBOX_DELAY, NOTICE_SOON]).await;
    // This mail server never answers, so `notice show` lists every message.
    let server = TcpListener::bind("127.0.0.1:0").unwrap();
    let mail = format!("--smtp {} --security none --from a@c.example --to b@c.example", server.local_addr().unwrap());
    operator_cli(&world).json(0, &format!("notice set {mail}")).await;

    a_connected_unit_is_ready_and_its_writes_are_confirmed(&world).await;
    let requests = a_script_works_while_its_unit_is_cut_off(&world).await;
    a_conflict_is_reported_until_a_person_resolves_it(&world, &requests).await;
    delivered_work_is_undone_and_a_held_booking_becomes_an_encaixe(&world).await;
    wrong_settings_and_an_unreadable_outbox_are_reported(&mut world).await;
    removing_a_reachable_node_creates_no_pending_item(&mut world).await;
    a_rescued_outbox_is_imported_once(&mut world).await;
    removing_a_silent_node_creates_a_pending_item_for_lost_work(&world).await;
}

async fn a_connected_unit_is_ready_and_its_writes_are_confirmed(world: &ClinicFixture) {
    let outbox = operator_cli(world).json(0, "outbox").await;
    assert_eq!(column(&outbox["nodes"], "state"), ["ready", "ready", "sealed"]);
    operator_cli(world).run_until(0, "status --check", "").await;
    operator_cli(world).run_until(4, "doctor --all", "this node accepts provisional work for jardins").await;
    let written = provisional_cli(world).json(0, "patient register --unit jardins --name Conectada").await;
    assert_eq!(written["write"]["outcome"], "confirmed");
}

/// Returns the requests of a registration, a photograph, and a booking whose slot another unit takes meanwhile.
async fn a_script_works_while_its_unit_is_cut_off(world: &ClinicFixture) -> [String; 3] {
    let (script, operator) = (provisional_cli(world), operator_cli(world));
    fs::write(world.cluster.directory().join("foto.dcm"), sample_dicom(1, 40_000)).unwrap();
    fs::write(world.cluster.directory().join("termo.pdf"), "assinado").unwrap();
    operator.run_expecting(0, "person invite julia --name Júlia --role reception --unit jardins").await;
    cut_off_and_wait(world).await;

    let registered = script.json(13, &format!("patient register --unit jardins --id p-1 --name {NAME}")).await;
    assert_eq!(registered["write"]["outcome"], "provisional");
    let version = &registered["write"]["version"];
    let output =
        script.run_expecting(13, &format!("patient amend p-1 --seen-version {version} --phone 11951000007")).await;
    assert!(output.contains("provisional") && output.contains("plantao outbox result "), "{output}");
    let booked = script.json(13, &format!("agenda book --patient p-1 --id c-1 {SLOT}")).await;
    script.json(13, &format!("agenda arrive c-1 --seen-version {}", booked["write"]["version"])).await;
    let output = script.run_expecting(0, "agenda list --unit jardins --day 2027-03-08").await;
    assert!(["arrived", "(provisional)", "view of one node"].iter().all(|word| output.contains(word)), "{output}");
    let consent = "--patient p-1 --unit jardins --id t-1 --purpose clinical-images --from 2020-01-01T00:00Z";
    script.json(13, &format!("consent grant {consent} --term termo.pdf")).await;
    let photograph = script.json(13, "image put foto.dcm --patient p-1 --consent t-1").await;
    assert_eq!((&photograph["provisional"], &photograph["stored"]), (&1.into(), &0.into()));
    let ended = Cli { who: MANAGER, ..script }.json(13, "person end julia --yes").await;
    assert_eq!(column(&ended["people"], "state"), ["ended"]);
    assert!(script.run_expecting(5, "room add jardins-sala-9 --unit jardins --name Nova").await.contains("PLT-2110"));

    let centro = Cli { world, who: SOFTWARE, node: "centro", flags: "--provisional" };
    // Booking the same again changes nothing, so this can wait until centro has noticed the silence.
    let same_slot = format!("agenda book --patient {} --id c-2 {SLOT}", world.patients[0]);
    centro.run_until(0, &same_slot, "may have given this slot").await;

    let outbox = operator.json(0, "outbox --node jardins").await;
    let cut_off_node = &outbox["nodes"][0];
    assert_eq!(
        (&cut_off_node["state"], &cut_off_node["requests"], &cut_off_node["files"]),
        (&"accepting".into(), &6.into(), &2.into())
    );
    let output = operator.run_expecting(0, "outbox --entries").await;
    assert!(
        output.contains("register a patient") && output.contains("keep its disk") && !output.contains(NAME),
        "{output}"
    );
    operator.run_until(4, "status --check", "only on this node (changes: 6, files: 2)").await;
    operator.run_until(4, "status --check --lang pt-br", "só neste nó (alterações: 6, arquivos: 2)").await;
    let output = operator.run_until(0, "status", "no leader  ").await;
    assert!(output.lines().any(|row| row.starts_with("■ jardins") && row.contains("no leader")), "{output}");
    operator.run_until(0, "status -o json", r#""may_lose": 0"#).await;
    for line in ["plantao_outbox_requests 6", "plantao_outbox_files 2", "plantao_outbox_accepting 1"] {
        wait_for_metric(world, CUT_OFF_NODE, line).await;
    }
    operator.run_until(0, "notice show", "jardins não responde").await;

    let requests = [&registered["write"], &photograph["images"][0], &booked["write"]];
    let requests = requests.map(|written| written["request_id"].as_str().unwrap().to_owned());
    let results = script.json(13, &format!("outbox result {}", requests.join(" "))).await;
    assert_eq!(column(&results["results"], "state"), ["waiting"; 3]);
    requests
}

async fn a_conflict_is_reported_until_a_person_resolves_it(world: &ClinicFixture, requests: &[String; 3]) {
    let (script, operator) = (provisional_cli(world), operator_cli(world));
    let manager = Cli { world, who: MANAGER, node: "centro", flags: "" };
    let ask = format!("outbox result {}", requests.join(" "));
    reconnect(world).await;
    assert_eq!(column(&script.json(4, &ask).await["results"], "state"), ["confirmed", "confirmed", "pending"]);
    script.json(7, "outbox result 019abb1e-7400-7abc-8def-0123456789ab").await;

    let listed = operator.json(0, "pending --unit jardins").await;
    assert_eq!(listed["items"], manager.json(0, "pending").await["items"]);
    assert_eq!((column(&listed["items"], "code"), &listed["items"][0]["count"]), (vec!["PLT-1204"], &2.into()));
    operator.run_expecting(7, "pending --unit jardim").await;
    operator.run_until(4, "status --check", "pending items of jardins wait for a person: 1").await;
    operator.run_until(0, "notice show", "jardins tem pendências a resolver").await;
    wait_for_metric(world, "centro", "plantao_pending_items 1").await;

    let item = &listed["items"][0]["id"].as_str().unwrap()[..8];
    let content = &manager.json(0, &format!("pending show {item}")).await["item"]["content"];
    assert!(content["patient_name"] == NAME && content["holder"].is_object(), "{content}");
    assert!(content["phones"][0].as_str().unwrap().ends_with("0007"), "{content}");
    assert!(manager.run_expecting(11, &format!("pending apply {item}")).await.contains("PLT-1204"));
    manager.run_expecting(2, &format!("pending discard {item}")).await;
    manager.run_expecting(6, &format!("pending discard {item} --seen-count 1 --yes")).await;
    manager.json(0, &format!("pending apply {item} --start 2027-03-08T11:00-03:00")).await;
    assert_eq!(manager.json(0, "agenda get c-1").await["appointment"]["end"], "2027-03-08T14:30:00.000Z");
    manager.run_expecting(7, &format!("pending show {item}")).await;
    script.run_until(0, &ask, "applied by a person").await;

    let officer = Cli { world, who: "rede/dpo/encarregada", node: "centro", flags: "" };
    let audit_trail = officer.json(0, "audit list --patient p-1").await;
    let entry =
        audit_trail["entries"].as_array().unwrap().iter().find(|entry| entry["request_id"] == *requests[0]).unwrap();
    assert!(entry["made"].as_str().unwrap() < entry["at"].as_str().unwrap(), "{entry}");
    assert!(column(&officer.json(0, "audit list --module pending").await["entries"], "action").contains(&"hold"));
    operator.run_until(0, "status --check", "").await;
    operator.run_until(0, "notice show", "Resolvido: jardins tem pendências").await;
}

/// The undo's target time is after the work was done and before it was delivered.
async fn delivered_work_is_undone_and_a_held_booking_becomes_an_encaixe(world: &ClinicFixture) {
    const CARELESS: &str = "jardins/clinician/apressada";
    let (patient, centro) = (new_patient(world).await, world.client_of("centro"));
    let (moved, noted) = (new_booking(world, patient, slot(world, 40, 0)).await, note_request(world, patient, "certo"));
    centro.add_record(noted.clone()).await.unwrap();
    cut_off_and_wait(world).await;
    let (careless, invented) = (cut_off_client(world, CARELESS), book_request(patient, slot(world, 40, 2)));
    expect_provisional(careless.move_appointment(move_request(&moved, 1, slot(world, 40, 1))).await);
    expect_provisional(careless.book(invented.clone()).await);
    undo::amend(&careless, Id::from_wire(&noted.record_id).unwrap()).await;
    let held = book_request(patient, slot(world, 40, 3));
    let item = expect_provisional(reception(world).book(held.clone()).await).request_id;
    new_booking(world, world.patients[0], slot(world, 40, 3)).await;
    let since = undo::cluster_time_now(world).await;
    reconnect(world).await;

    let manager = Cli { world, who: MANAGER, node: "centro", flags: "" };
    manager.json(0, &format!("pending apply {item} --encaixe combinado")).await;
    assert!(read_appointment(&centro, &held).await.unwrap().encaixe);

    let restore = format!("undo apply --changed-by {CARELESS} --at {since} --reason engano --yes");
    Cli { who: SOFTWARE, ..manager }.json(0, &restore).await;
    assert_eq!(read_appointment(&centro, &moved).await.unwrap().slot, moved.slot);
    assert_eq!(read_appointment(&centro, &invented).await.unwrap().state(), AppointmentState::Cancelled);
    assert_eq!(read_appointment(&centro, &held).await.unwrap().state(), AppointmentState::Booked);
    assert_eq!(read_record(&centro, &noted).await.unwrap().document, "certo");
}

async fn wrong_settings_and_an_unreadable_outbox_are_reported(world: &mut ClinicFixture) {
    let no_directory = world.cluster.directory().join("termo.pdf/mirror");
    restart(world, &[NOTICE_SOON, "outbox.unit=jardim", &format!("outbox.mirror={}", no_directory.display())]).await;
    let operator = operator_cli(world);
    operator.run_until(0, "outbox", "set outbox.unit").await;
    operator.run_until(4, "doctor", "units without a node: jardins").await;
    operator.run_until(4, "status --check", "the mirror of the outbox cannot be written").await;
    operator.run_until(0, "notice show", "PLT-2122").await;

    world.cluster.kill(CUT_OFF_NODE).await;
    let (outbox, aside) = (outbox_directory(world), world.cluster.directory().join("aside"));
    fs::rename(&outbox, &aside).unwrap();
    fs::write(&outbox, "no directory").unwrap();
    world.cluster.set_settings(&[SHORT_OUTBOX_DELAY, NOTICE_SOON]);
    world.cluster.start_node(CUT_OFF_NODE).await;
    self::operator_cli(world).run_until(4, "status --check", "PLT-2124").await;
    fs::remove_file(&outbox).unwrap();
    fs::rename(&aside, &outbox).unwrap();
    self::operator_cli(world).run_until(0, "status --check", "").await;
}

/// The test's last step checks that this node left no pending item.
async fn removing_a_reachable_node_creates_no_pending_item(world: &mut ClinicFixture) {
    UnitFixture::register(&world.client_of("centro"), "moema").await;
    world.cluster.add_node(NodeSpec::unit("moema")).await;
    let output = operator_cli(world).run_expecting(0, "member remove moema --reason fechou --confirm moema").await;
    assert!(!output.contains("outbox import"), "{output}");
    operator_cli(world).run_until(0, "status --check", "").await;
}

async fn a_rescued_outbox_is_imported_once(world: &mut ClinicFixture) {
    let patient = new_patient(world).await;
    fs::write(world.cluster.directory().join("laudo.pdf"), vec![b'x'; MIB + 5]).unwrap();
    cut_off_and_wait(world).await;
    let noted = note_request(world, patient, "Retorna em um mês");
    expect_provisional(reception(world).add_record(noted.clone()).await);
    let document = provisional_cli(world).json(13, &format!("file put laudo.pdf --patient {patient}")).await;
    world.cluster.kill(CUT_OFF_NODE).await;

    let (operator, outbox) = (operator_cli(world), outbox_directory(world));
    let import = format!("outbox import {} --node centro", outbox.parent().unwrap().display());
    assert!(operator.run_expecting(7, "outbox import .").await.contains("PLT-9130"));
    Cli { who: MANAGER, ..operator }.run_expecting(8, &import).await;
    assert!(operator.run_expecting(3, "outbox").await.contains("could not be seen"));

    let files = fs::read_dir(&outbox).unwrap().map(|entry| entry.unwrap().path());
    let part = files.filter(|path| path.extension().is_some_and(|ending| ending == "part")).max().unwrap();
    let (aside, damaged) = (outbox.join("aside"), outbox.join("0000000000-damaged.request"));
    fs::rename(&part, &aside).unwrap();
    fs::write(&damaged, "no request").unwrap();
    fs::write(outbox.join("._0000000001-copied-by-macos.request"), "no request").unwrap();
    let first = &operator.json(3, &import).await["import"];
    assert_eq!((&first["taken"], column(&first["failures"], "why").len()), (&1.into(), 2), "{first}");

    fs::rename(&aside, &part).unwrap();
    fs::remove_file(&damaged).unwrap();
    assert_eq!(operator.json(0, &import).await["import"]["taken"], 1);
    let centro = Cli { world, who: SOFTWARE, node: "centro", flags: "" };
    centro
        .run_until(0, &format!("outbox result {}", document["file"]["request_id"].as_str().unwrap()), "confirmed")
        .await;
    assert_eq!(read_record(&world.client_of("centro"), &noted).await.unwrap().document, noted.document);
    operator.run_until(0, &import, "already delivered  2").await;
}

async fn removing_a_silent_node_creates_a_pending_item_for_lost_work(world: &ClinicFixture) {
    let operator = operator_cli(world);
    let output =
        operator.run_expecting(0, "member remove jardins --reason fogo --confirm jardins --allow-fewer-voters").await;
    assert!(output.contains("plantao outbox import"), "{output}");
    operator.run_until(0, "pending", "may be lost").await;
    let listed = operator.json(0, "pending").await;
    assert_eq!(
        (column(&listed["items"], "topic"), column(&listed["items"], "unit")),
        (vec!["lost"], vec![CUT_OFF_NODE])
    );
    let item = &listed["items"][0];
    assert!(item["made"].as_str() < item["last_made"].as_str(), "{item}");
    operator.json(0, &format!("pending discard {} --yes", item["id"].as_str().unwrap())).await;
    assert_eq!(operator.json(0, "pending").await["items"], serde_json::json!([]));
}

/// The CLI with one certificate, using one node's public port and the admin ports of the first three nodes.
#[derive(Clone, Copy)]
struct Cli<'a> {
    world: &'a ClinicFixture,
    who: &'a str,
    node: &'a str,
    flags: &'a str,
}

fn operator_cli(world: &ClinicFixture) -> Cli<'_> {
    Cli { world, who: OPERATOR, node: "centro", flags: "" }
}

fn provisional_cli(world: &ClinicFixture) -> Cli<'_> {
    Cli { world, who: SOFTWARE, node: CUT_OFF_NODE, flags: "--provisional" }
}

impl Cli<'_> {
    async fn run(&self, line: &str) -> Output {
        let cluster = &self.world.cluster;
        let cli = cluster.cli(self.who, &[self.node], &["centro", CUT_OFF_NODE, "cofre"]);
        let cli = cli.with_variable("HOME", cluster.directory()).with_variable("PLANTAO_LANG", "en");
        let arguments = Vec::from_iter(line.split_whitespace().chain(self.flags.split_whitespace()));
        cli.command(&arguments).current_dir(cluster.directory()).output().await.unwrap()
    }

    /// Runs the command, asserts the exit code `exit`, and returns all its output.
    async fn run_expecting(&self, exit: i32, line: &str) -> String {
        let output = self.run(line).await;
        assert_eq!(output.status.code(), Some(exit), "{line}: {}", output_text(&output));
        output_text(&output)
    }

    /// Returns the command's JSON document, after checking it against the manual's schema.
    async fn json(&self, exit: i32, line: &str) -> Value {
        let output = self.run(&format!("{line} -o json")).await;
        assert_eq!(output.status.code(), Some(exit), "{line}: {}", output_text(&output));
        let document = serde_json::from_slice(&output.stdout).unwrap();
        assert_matches_schema(&document);
        document
    }

    /// Repeats the command until it exits with `exit` and prints `words`, and returns that run's output.
    async fn run_until(&self, exit: i32, line: &str, words: &str) -> String {
        until(&format!("{line} to end with {exit} and say “{words}”"), || async {
            let output = self.run(line).await;
            let text = output_text(&output);
            if output.status.code() == Some(exit) && text.contains(words) { Ok(text) } else { Err(text) }
        })
        .await
    }
}

fn column<'a>(list: &'a Value, key: &str) -> Vec<&'a str> {
    list.as_array().unwrap().iter().map(|item| item[key].as_str().unwrap()).collect()
}

async fn wait_for_metric(world: &ClinicFixture, node: &str, line: &str) {
    until(line, || async {
        let served = String::from_utf8(fetch_metrics(&world.cluster.node(node).metrics_address())).unwrap();
        if served.lines().any(|one| one == line) { Ok(()) } else { Err(node) }
    })
    .await;
}
