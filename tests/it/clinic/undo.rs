//! A client with a valid certificate makes unwanted changes. An undo restores the earlier data exactly once, and keeps what
//! others wrote since. `first_day/undo.rs` follows the runbook.

use plantao_client::services::LINEARIZABLE;
use plantao_client::{Cluster, Id};
use plantao_proto::public::v1::{self as wire, Appointment, AppointmentState, Slot};
use plantao_test_harness::clinic::world::{ClinicFixture, DAY, MINUTE, NOON, appointments, book_request, random_id};
use plantao_test_harness::cluster::output_text;
use plantao_tests::json_tables::checked_json;
use serde_json::Value;
use std::process::{Command, Output};
use std::time::{Duration, SystemTime};

const START: i64 = NOON + 300 * DAY;
/// The identities that do the damage and that repair it.
const CULPRIT: &str = "rede/integration/descuidado";
const REPAIR: &str = "rede/integration/reparo";

/// Runs the CLI with these arguments, as the identity `who`.
fn run_cli(world: &ClinicFixture, who: &str, words: &[&str]) -> Output {
    cli_command(world, who, words).output().unwrap()
}

pub(crate) fn cli_command(world: &ClinicFixture, who: &str, words: &[&str]) -> Command {
    let cli = world.cluster.cli(who, &["centro", "jardins"], &[]).with_variable("PLANTAO_LANG", "pt-br");
    cli.command(&[words, &["--no-input", "--timeout", "60"]].concat()).into_std()
}

fn cli_json(world: &ClinicFixture, who: &str, code: i32, words: &[&str]) -> Value {
    let output = run_cli(world, who, &[words, &["-o", "json"]].concat());
    assert_eq!(output.status.code(), Some(code), "{words:?}: {}", output_text(&output));
    checked_json(&output)
}

/// Returns a cluster time that is after all writes so far and before all later ones.
pub(crate) async fn cluster_time_now(world: &ClinicFixture) -> String {
    let software = world.client_of("centro");
    let page = wire::ListUnitsRequest { read: Some(LINEARIZABLE), page: None };
    let at_ms = software.list_units(page).await.unwrap().as_of.unwrap().time_ms;
    let clock_ms = || {
        let since = SystemTime::now().duration_since(SystemTime::UNIX_EPOCH).unwrap();
        i64::try_from(since.as_millis()).unwrap()
    };
    let at_ms = at_ms.max(clock_ms());
    while clock_ms() <= at_ms + 1 {
        tokio::time::sleep(Duration::from_millis(1)).await;
    }
    plantao_net::time::format_rfc3339(at_ms).unwrap()
}

/// The bookings of the first unit from a day on, without their versions.
pub(crate) async fn list_bookings(world: &ClinicFixture, from_ms: i64) -> Vec<Appointment> {
    let all = appointments(&world.client_of("jardins"), world.centro.unit).await;
    let of_test =
        all.into_iter().filter(|one| (from_ms..from_ms + 7 * DAY).contains(&one.slot.as_ref().unwrap().start_ms));
    of_test.map(|one| Appointment { version: 0, ..one }).collect()
}

pub(crate) async fn book_day(world: &ClinicFixture, day_ms: i64, count: i64) -> Vec<Id> {
    let software = world.client_of("centro");
    let mut ids = Vec::new();
    for nth in 0..count {
        let patient = world.patients[usize::try_from(nth % 3).unwrap()];
        let request = book_request(patient, world.centro.slot(0, day_ms + nth * 30 * MINUTE, 30));
        ids.push(Id::from_wire(&request.appointment_id).unwrap());
        software.book(request).await.unwrap();
    }
    ids
}

pub(crate) async fn move_booking(software: &Cluster, appointment: Id, seen_version: u32, slot: Slot) {
    let request = wire::MoveAppointmentRequest {
        header: None,
        appointment_id: appointment.to_wire(),
        seen_version,
        slot: Some(slot),
        encaixe_reason: String::new(),
    };
    software.move_appointment(request).await.unwrap();
}

pub(crate) async fn cancel(software: &Cluster, appointment: Id, seen_version: u32) {
    let request = wire::ChangeAppointmentStateRequest {
        header: None,
        appointment_id: appointment.to_wire(),
        seen_version,
        state: AppointmentState::Cancelled.into(),
        reason: "engano".into(),
    };
    software.change_appointment_state(request).await.unwrap();
}

pub(crate) async fn read_record(world: &ClinicFixture, record: Id) -> Vec<u8> {
    let request = wire::GetRecordRequest { read: Some(LINEARIZABLE), record_id: record.to_wire(), version: 0 };
    world.client_of("jardins").get_record(request).await.unwrap().document.to_vec()
}

pub(crate) async fn amend(software: &Cluster, record: Id) {
    let request = wire::AmendRecordRequest {
        header: None,
        record_id: record.to_wire(),
        seen_version: 1,
        reason: "x".into(),
        document: b"XXXX".to_vec().into(),
        authored_ms: None,
    };
    software.amend_record(request).await.unwrap();
}

/// All bookings of a day exchange their slots in one circle, some are cancelled, records and a patient are overwritten, and one
/// booking is invented. Afterwards somebody else books.
pub(crate) async fn undo_reverts_only_one_certificates_changes(world: &ClinicFixture) {
    let ids = book_day(world, START, 12).await;
    let records = [random_id(), random_id(), random_id()];
    for one in records {
        world.client_of("centro").add_record(world.record_request(one, world.patients[0])).await.unwrap();
    }
    let (before, at) = (list_bookings(world, START).await, cluster_time_now(world).await);

    let culprit = world.cluster.client(CULPRIT, &["centro"]);
    let slot = |nth: i64| world.centro.slot(0, START + nth * 30 * MINUTE, 30);
    move_booking(&culprit, ids[0], 1, world.centro.slot(0, START + 2 * DAY, 30)).await;
    for (one, freed) in ids[1..9].iter().zip(0..) {
        move_booking(&culprit, *one, 1, slot(freed)).await;
    }
    move_booking(&culprit, ids[0], 2, slot(8)).await;
    for one in &ids[9..] {
        cancel(&culprit, *one, 1).await;
    }
    for one in records {
        amend(&culprit, one).await;
    }
    let renamed = wire::AmendPatientRequest {
        header: None,
        patient_id: world.patients[2].to_wire(),
        seen_version: 1,
        demographics: Some(wire::Demographics { name: "XXXX".into(), ..Default::default() }),
    };
    culprit.amend_patient(renamed).await.unwrap();
    culprit.book(book_request(world.patients[0], world.centro.slot(1, START + DAY, 30))).await.unwrap();
    let later = book_request(world.patients[1], world.centro.slot(1, START + DAY + 60 * MINUTE, 30));
    world.client_of("centro").book(later.clone()).await.unwrap();

    let scope = ["--changed-by", CULPRIT, "--at", &at];
    let plan = cli_json(world, REPAIR, 0, &[&["undo", "plan"], &scope[..]].concat());
    assert_eq!((&plan["returns"], &plan["cancels"], &plan["left"]), (&16.into(), &1.into(), &0.into()), "{plan}");
    assert!(plan.to_string().contains("Iracema Tupinambá Furtado") && plan.to_string().contains("XXXX"), "{plan}");
    assert_ne!(read_record(world, records[0]).await, b"{}", "a plan writes nothing");

    // Reception's plan shows what it may not repair, and who may.
    let seen = cli_json(world, "centro/reception/balcao", 0, &[&["undo", "plan"], &scope[..]].concat());
    assert_eq!((&seen["denied"][0]["module"], &seen["denied"][0]["count"]), (&"records".into(), &3.into()), "{seen}");
    assert!(seen["denied"][0]["roles"].to_string().contains("clinician"), "{seen}");

    let apply = [&["undo", "apply"], &scope[..], &["--reason", "acidente"]].concat();
    let refused = run_cli(world, REPAIR, &apply);
    assert_eq!(refused.status.code(), Some(2), "{}", output_text(&refused));
    let other = run_cli(world, REPAIR, &[&apply[..], &["--yes", "--plan", "00000000"]].concat());
    assert_eq!(other.status.code(), Some(6), "{}", output_text(&other));
    let number = &plan["plan"].as_str().unwrap()[..8];
    let done = cli_json(world, REPAIR, 0, &[&apply[..], &["--yes", "--plan", number]].concat());
    assert_eq!((&done["restored"]["appointments"], &done["restored"]["records"]), (&13.into(), &3.into()), "{done}");
    assert_eq!((&done["restored"]["patients"], &done["returns"]), (&1.into(), &0.into()), "{done}");

    let after = list_bookings(world, START).await;
    let (kept, new): (Vec<_>, Vec<_>) = after.into_iter().partition(|one| before.iter().any(|old| old.id == one.id));
    assert_eq!(kept, before);
    let held: Vec<_> = new.iter().filter(|one| one.state() == AppointmentState::Booked).map(|one| &one.id).collect();
    assert_eq!(held, [&later.appointment_id], "what somebody else booked stays, what was invented is cancelled");
    for one in records {
        assert_eq!(read_record(world, one).await, b"{}");
    }
    let again = cli_json(world, REPAIR, 0, &[&apply[..], &["--yes"]].concat());
    assert_eq!((&again["returns"], &again["restored"]["appointments"]), (&0.into(), &0.into()), "{again}");

    let history = cli_json(world, REPAIR, 0, &["agenda", "history", &ids[11].to_string()]);
    let versions = history["versions"].as_array().unwrap();
    let states: Vec<_> =
        versions.iter().map(|one| (one["state"].as_str().unwrap(), one["reason"].as_str().unwrap())).collect();
    assert_eq!(states, [("booked", "acidente"), ("cancelled", "engano"), ("booked", "")], "{history}");
    assert_eq!((&versions[0]["restored_version"], &history["older_missing"]), (&1.into(), &false.into()), "{history}");
    world.cluster.assert_digests_agree().await;
}

pub(crate) async fn invalid_undo_is_refused(world: &ClinicFixture) {
    let plan = |words: &[&str]| run_cli(world, REPAIR, &[&["undo", "plan"], words, &["-o", "json"]].concat());
    for (words, exit, expected_text) in [
        (&["--unit", "centro", "--at", "2999-01-01 08:00"][..], 2, "PLT-2653"),
        (&["--at", "2026-01-01 08:00"], 2, "PLT-9033"),
        (&["--appointment", &random_id().to_string(), "--at", "2026-01-01 08:00"], 7, ""),
        (&["--changed-by", "ninguem", "--at", "2026-01-01 08:00"], 2, "PLT-9125"),
        (&["--changed-by", "centro/reception/ninguem", "--at", "2026-01-01 08:00"], 2, "PLT-9125"),
        (&["--changed-by", &random_id().to_string(), "--at", "2026-01-01 08:00"], 2, "PLT-9125"),
        (&["--unit", "centro", "--at", "01/01/26 08:00"], 2, "PLT-9010"),
    ] {
        let output = plan(words);
        assert_eq!(output.status.code(), Some(exit), "{words:?}: {}", output_text(&output));
        assert!(output_text(&output).contains(expected_text), "{words:?}: {}", output_text(&output));
    }
    // An undo with nothing to undo succeeds.
    let at = cluster_time_now(world).await;
    let nothing = cli_json(world, REPAIR, 0, &["undo", "plan", "--unit", "jardins", "--at", &at]);
    assert_eq!(nothing["items"], Value::Array(Vec::new()));
    let operator = run_cli(world, "rede/operator/plantonista", &["undo", "plan", "--unit", "centro", "--at", &at]);
    assert_eq!(operator.status.code(), Some(8), "{}", output_text(&operator));
}

/// The old slot was given to another patient in the meantime. That booking stays, and the undo lists the conflict.
pub(crate) async fn undo_reports_a_conflict_if_the_old_slot_was_rebooked(world: &ClinicFixture) {
    let day = START + 10 * DAY;
    let ids = book_day(world, day, 3).await;
    let at = cluster_time_now(world).await;
    for one in &ids {
        cancel(&world.client_of("centro"), *one, 1).await;
    }
    let taken = book_request(world.patients[2], world.centro.slot(0, day, 30));
    world.client_of("centro").book(taken.clone()).await.unwrap();
    let date = plantao_net::time::format_rfc3339(day).unwrap()[..10].to_owned();
    let words = ["undo", "apply", "--day", &date, "--at", &at, "--reason", "engano", "--yes"];
    let done = cli_json(world, "centro/reception/balcao", 3, &words);
    assert_eq!(done["restored"]["appointments"], 2, "{done}");
    let conflict = done["items"].as_array().unwrap().iter().find(|one| one["obstacle"] == "slot_taken").unwrap();
    let holder = Id::from_wire(&taken.appointment_id).unwrap().to_string();
    assert_eq!((&conflict["id"], &conflict["holder_appointment_id"]), (&ids[0].to_string().into(), &holder.into()));
}

/// Two people run the same undo at the same moment.
pub(crate) async fn concurrent_undos_apply_each_change_once(world: &ClinicFixture) {
    let day = START + 20 * DAY;
    let ids = book_day(world, day, 16).await;
    let (before, at) = (list_bookings(world, day).await, cluster_time_now(world).await);
    for one in &ids {
        cancel(&world.client_of("centro"), *one, 1).await;
    }
    let words = ["undo", "apply", "--unit", "centro", "--at", &at, "--reason", "engano", "--yes", "-o", "json"];
    let outputs = std::thread::scope(|scope| {
        let both = ["rede/integration/um", "rede/integration/dois"]
            .map(|who| scope.spawn(move || run_cli(world, who, &words)));
        both.map(|one| one.join().unwrap())
    });
    for output in outputs {
        assert_eq!(output.status.code(), Some(0), "{}", output_text(&output));
    }
    assert_eq!(list_bookings(world, day).await, before);
    let all = appointments(&world.client_of("centro"), world.centro.unit).await;
    let ours = all.iter().filter(|one| ids.iter().any(|id| id.to_wire() == one.id));
    assert!(ours.clone().count() == ids.len() && ours.clone().all(|one| one.version == 3), "{all:?}");
}
