//! The data protection officer's work on real nodes: alerts across a failover, an incident's patients, statistics and countries.

use super::People;
use plantao_client::{Cluster, Id};
use plantao_proto::admin::v1::{Mail, SetMailRequest};
use plantao_proto::public::v1::{self as wire, AlertKind, DutyKind};
use plantao_test_harness::clinic::world::{ClinicFixture, DAY, MINUTE, NOON, book_request, random_id, refusal_code};
use plantao_test_harness::wait::until;

/// Patients with one record each. The first twenty are children, and the next seven are old.
async fn register_with_records(world: &ClinicFixture, count: usize) -> Vec<(Id, Id)> {
    let (software, mut all) = (world.client_of("centro"), Vec::new());
    for nth in 0..count {
        let birth_date = match nth {
            0..20 => "2020-05-01",
            20..27 => "1950-05-01",
            _ => "1990-05-01",
        };
        let (patient, record) = (random_id(), random_id());
        let who =
            wire::Demographics { name: format!("Paciente {nth}"), birth_date: birth_date.into(), ..Default::default() };
        let (patient_id, unit_id) = (patient.to_wire(), world.centro.unit.to_wire());
        let request = wire::RegisterPatientRequest { header: None, patient_id, unit_id, demographics: Some(who) };
        software.register_patient(request).await.unwrap();
        software.add_record(world.record_request(record, patient)).await.unwrap();
        all.push((patient, record));
    }
    all
}

async fn read_charts(reader: &Cluster, charts: &[(Id, Id)]) {
    for (_, record) in charts {
        reader.get_record(wire::GetRecordRequest { record_id: record.to_wire(), ..Default::default() }).await.unwrap();
    }
}

/// Waits for as many alerts as `expected` has, and compares their kinds, the oldest first.
async fn expect_alerts(officer: &Cluster, expected: &[AlertKind]) -> Vec<wire::Alert> {
    let alerts = until("the alerts", || async {
        let alerts = officer.list_alerts(Default::default()).await.map_err(|error| error.to_string())?.alerts;
        if alerts.len() >= expected.len() { Ok(alerts) } else { Err(format!("{alerts:?}")) }
    })
    .await;
    assert_eq!(Vec::from_iter(alerts.iter().rev().map(wire::Alert::kind)), expected);
    alerts
}

async fn fail_sign_ins(web_app: &Cluster, logins: impl Iterator<Item = String>) {
    for login in logins {
        let request = wire::SignInRequest { login, password: "não é esta".into(), ..Default::default() };
        assert_eq!(refusal_code(web_app.sign_in(request).await), 1801);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn unusual_access_raises_each_alert_once_across_a_failover() {
    let mut world = ClinicFixture::start(&[]).await;
    let (people, charts) = (People::create_in(&world).await, register_with_records(&world, 140).await);
    let (officer, units) = (people.officer().await, ["centro", "jardins"]);
    let (server, from, to) = ("127.0.0.1:9".into(), "a@c.example".into(), vec!["dona@c.example".into()]);
    let operator = world.cluster.client("rede/operator/ti", &units);
    let mail = Some(Mail { server, from, to, ..Default::default() });
    operator.change_mail(SetMailRequest { mail, ..Default::default() }).await.unwrap();
    let software = world.client_of("centro");
    for nth in 0..300 {
        let slot = world.centro.slot(0, NOON + nth as i64 * 2 * MINUTE, 2);
        let (patient, _) = charts[nth % charts.len()];
        software.book(book_request(patient, slot)).await.unwrap();
    }
    statistics_have_no_small_cell(&officer).await;

    // No leader sees all 51 charts being read.
    let thief = world.cluster.client("centro/clinician/antigo", &units);
    read_charts(&thief, &charts[..30]).await;
    let leader = world.cluster.wait_for_leader().await;
    world.cluster.kill(&leader).await;
    read_charts(&thief, &charts[30..51]).await;
    world.cluster.start_node(&leader).await;
    let first = expect_alerts(&officer, &[AlertKind::ManyCharts]).await.remove(0);
    assert_eq!((first.count, first.actor.as_str()), (51, "centro/clinician/antigo"));
    read_charts(&thief, &charts[51..136]).await;
    let (unread_patient, _) = charts[136];
    let request = wire::ListRecordsRequest { patient_id: unread_patient.to_wire(), ..Default::default() };
    thief.list_records(request).await.unwrap();
    until("the alert to count every chart", || async {
        let count = expect_alerts(&officer, &[AlertKind::ManyCharts]).await[0].count;
        if count == 137 { Ok(()) } else { Err(count) }
    })
    .await;

    let web_app = world.cluster.client("rede/web/pagina", &units);
    fail_sign_ins(&web_app, (0..30).map(|nth| format!("ninguem{nth}"))).await;
    expect_alerts(&officer, &[AlertKind::ManyCharts, AlertKind::FailedSignIns]).await;
    fail_sign_ins(&web_app, (0..12).map(|_| "gerente".to_owned())).await;
    expect_alerts(&officer, &[AlertKind::ManyCharts, AlertKind::FailedSignIns, AlertKind::Lockout]).await;
    let waiting = operator.mail_settings().await.unwrap().waiting;
    assert_eq!(waiting.iter().filter(|subject| subject.starts_with("Uso incomum")).count(), 3, "{waiting:?}");

    an_incident_has_its_deadline_and_its_patients(&officer, &first, &charts[..137]).await;
    until("the reminder", || async {
        let waiting = operator.mail_settings().await.map_err(|error| error.to_string())?.waiting;
        if waiting.iter().any(|subject| subject.starts_with("Prazos")) { Ok(()) } else { Err(format!("{waiting:?}")) }
    })
    .await;
    the_inventory_has_every_place_and_program(&officer).await;
    let reception = world.cluster.client("centro/reception/balcao", &units);
    assert_eq!(refusal_code(reception.get_desk(Default::default()).await), 1001);
    assert_eq!(refusal_code(reception.list_alerts(Default::default()).await), 1001);
    let (_, record) = charts[0];
    let request = wire::GetRecordRequest { record_id: record.to_wire(), ..Default::default() };
    assert_eq!(refusal_code(officer.get_record(request).await), 1001);
    world.cluster.assert_digests_agree().await;
}

async fn statistics_have_no_small_cell(officer: &Cluster) {
    let cells = officer.get_statistics(wire::GetStatisticsRequest { read: None, year: 2027 }).await.unwrap().cells;
    let found =
        Vec::from_iter(cells.iter().map(|cell| (cell.month, cell.age_band.as_str(), cell.count, cell.patients)));
    // The rows count bookings, then records. The seven elderly patients appear in no cell.
    assert_eq!(found, [(3, "0-17", 60, 20), (3, "0-17", 20, 20), (3, "30-44", 226, 113), (3, "30-44", 113, 113)]);
}

async fn an_incident_has_its_deadline_and_its_patients(officer: &Cluster, alert: &wire::Alert, seen: &[(Id, Id)]) {
    // Monday 20 April 2026. The next day is Tiradentes, a national holiday.
    let (title, known_ms) = ("Certificado antigo".to_owned(), 1_776_700_000_000);
    let request = wire::OpenIncidentRequest {
        id: random_id().to_wire(),
        title,
        known_ms,
        alert: alert.number,
        ..Default::default()
    };
    let next_year = wire::OpenIncidentRequest { known_ms: alert.at_ms + 365 * DAY, ..request.clone() };
    assert!(officer.open_incident(next_year).await.unwrap_err().to_string().contains("lies in the future"));
    let number = officer.open_incident(request).await.unwrap().version;
    let (actor_ids, from_ms, to_ms) = (vec![alert.actor_id.clone()], alert.at_ms - DAY, alert.at_ms + DAY);
    let step =
        wire::incident_entry::Step::Scope(wire::IncidentScope { actor_ids, from_ms, to_ms, ..Default::default() });
    let entry = Some(wire::IncidentEntry { step: Some(step), ..Default::default() });
    officer
        .add_incident_entry(wire::AddIncidentEntryRequest { header: None, id: random_id().to_wire(), number, entry })
        .await
        .unwrap();

    let file = officer.get_incident(wire::GetIncidentRequest { read: None, number }).await.unwrap();
    let incident = file.incident.unwrap();
    assert_eq!(incident.due_day, "2026-04-24");
    assert_eq!(incident.affected, Some(wire::AffectedCount { patients: 137, minors: 20, elderly: 7, without_age: 0 }));
    assert!(file.authority_draft.contains("137, dos quais 20 crianças"), "{}", file.authority_draft);
    let listed =
        officer.list_affected(wire::ListAffectedRequest { number, ..Default::default() }).await.unwrap().patients;
    let mut expected = Vec::from_iter(seen.iter().map(|(patient, _)| patient.to_wire()));
    expected.sort();
    assert_eq!(Vec::from_iter(listed.into_iter().map(|patient| patient.id)), expected);
    let duties = officer.get_desk(Default::default()).await.unwrap().duties;
    assert!(duties[0].kind() == DutyKind::IncidentNotices && duties[0].days_left < 0, "{duties:?}");
    assert_eq!(duties.iter().find(|duty| duty.kind() == DutyKind::Alerts).map(|duty| duty.count), Some(2));
}

async fn the_inventory_has_every_place_and_program(officer: &Cluster) {
    let inventory = officer.get_inventory(Default::default()).await.unwrap();
    let places = Vec::from_iter(inventory.places.iter().map(|place| (place.name.as_str(), place.confirmed_ms)));
    assert_eq!(places, [("centro", 0), ("jardins", 0), ("cofre", 0)]);
    let records = &inventory.classes[2];
    assert!(records.count == 140 && records.programs.contains(&"centro/clinician/antigo".to_owned()), "{records:?}");
    let duties = officer.get_desk(Default::default()).await.unwrap().duties;
    assert_eq!(
        duties.iter().find(|duty| duty.kind() == DutyKind::Statement).map(|duty| duty.count),
        Some(inventory.missing)
    );

    let request =
        wire::SignAccessReviewRequest { header: None, id: random_id().to_wire(), remarks: "conferido".into() };
    let number = officer.sign_access_review(request).await.unwrap().version;
    let review = officer.get_access_review(wire::GetAccessReviewRequest { read: None, number }).await.unwrap();
    assert_eq!(review.actors, inventory.actors);
    assert!(
        ["encarregada", "gerente", "rede/web/pagina"]
            .iter()
            .all(|login| review.actors.iter().any(|one| one.login == *login))
    );
}
