//! The demo scenario in which a unit loses its internet link, keeps working, and delivers that work afterwards.

use super::{Demo, download_image};
use crate::clinic::{consent_request, new_image, patient_request, samples};
use crate::unit_client;
use anyhow::{Context as _, ensure};
use bytes::Bytes;
use futures_util::TryStreamExt as _;
use plantao_client::images::NewImage;
use plantao_client::services::LINEARIZABLE;
use plantao_client::{Cluster, Id, WriteConfirmation};
use plantao_messages::say;
use plantao_net::time::unix_ms;
use plantao_node_local::local_cluster::LocalCluster;
use plantao_proto::public::v1;
use plantao_text::{Phrase, text};
use std::sync::Arc;
use std::time::{Duration, Instant, SystemTime};

/// The node that is cut off, and the short name of its unit.
const UNIT: &str = "jardins";
const OTHER_UNIT: &str = "centro";
/// The demo goes provisional sooner than a real clinic, which waits 10 s so that an election does not make work provisional.
const SHORT_OUTBOX_DELAY: &str = "outbox.after=1s";
const DELIVERY_MAX: Duration = Duration::from_secs(30);
/// The timeout is long enough for a slow machine.
const WAIT_MAX: Duration = Duration::from_secs(120);
const POLL_INTERVAL: Duration = Duration::from_millis(50);
const NOTE: &[u8] = br#"{"resourceType":"ClinicalImpression","status":"completed","summary":"Atendida sem internet."}"#;

/// The writes that the unit made while it was cut off.
struct ProvisionalWork {
    patient: Id,
    booking_request: Id,
    note: Id,
    image: Id,
    photograph: Bytes,
    /// Whether every response was marked as provisional.
    is_provisional: bool,
}

/// Runs the scenario and prints its results.
pub(super) async fn run_scenario(demo: &mut Demo<'_>) -> anyhow::Result<()> {
    let Demo { printer, lang, .. } = *demo;
    printer.print_step(text!("demo-cut-off-step", unit = UNIT));
    restart_with_proxies(demo.cluster).await?;
    let (at, inside) = client_for_node(demo, UNIT)?;
    // These calls do not opt in to provisional work, so they wait until the restarted node has found its leader.
    let slot = create_free_slot(&inside).await?;
    let inside = inside.accepting_provisional();
    let (_, outside) = client_for_node(demo, OTHER_UNIT)?;
    let unit = Id::from_wire(&slot.unit_id)?;

    demo.cluster.cut_off(at)?;
    wait_for_outbox(&inside, "to take provisional work", |outbox| outbox.accepting).await?;
    let work = Box::pin(write_while_cut_off(&inside, unit, &slot)).await.context("the cut-off unit took no work")?;
    demo.show_claim("provisional_work_accepted", work.is_provisional, text!("demo-provisional-accepted", unit = UNIT));
    let (rival_patient, _) = register_patient(&outside, unit, "Rita Campos").await?;
    let rival = book_request(rival_patient, &slot)?;
    outside.book(rival.clone()).await?;
    printer.print_detail(text!("demo-rival-booking", unit = OTHER_UNIT));

    demo.cluster.reconnect(at)?;
    let took = wait_for_outbox(&inside, "to deliver", |outbox| outbox.requests + outbox.files == 0).await?;
    let text = printer.with_duration(&say!(lang, "demo-delivered"), took);
    printer.print_detail(&text);
    demo.record_time_goal("delivery_ms", took, DELIVERY_MAX, &text);

    let text = say!(lang, "demo-provisional-read", reader = OTHER_UNIT, unit = UNIT);
    demo.figures.record_claim("provisional_work_delivered", is_work_delivered(&outside, &work).await?, text);
    let request = v1::ListPendingRequest { unit_id: unit.to_wire(), ..Default::default() };
    let mut items: Vec<v1::Pending> = outside.pending(request).try_collect().await?;
    // A cluster kept from an earlier run also has that run's pending items.
    items.retain(|item| item.opened_ms >= slot.start_ms);
    let is_one = matches!(&items[..], [item] if item.id == work.booking_request.to_wire());
    let request = v1::GetAppointmentRequest { appointment_id: rival.appointment_id, ..Default::default() };
    let confirmed = outside.get_appointment(request).await?.appointment.unwrap_or_default();
    let text = text!("demo-collision", unit = UNIT, count = items.len());
    demo.show_claim("collision_is_pending", is_one && confirmed.version == 1, text);
    Ok(demo.cluster.wait_until_settled().await?)
}

/// Restarts the nodes behind proxies that can cut their links. The other scenarios run without them, because they add latency.
async fn restart_with_proxies(cluster: &mut LocalCluster) -> anyhow::Result<()> {
    cluster.stop_all().await?;
    cluster.use_proxies();
    cluster.set_settings([crate::simulated_disk_settings(), vec![SHORT_OUTBOX_DELAY.to_owned()]].concat());
    cluster.start_all().await?;
    Ok(cluster.wait_until_settled().await?)
}

/// Returns the named node's position, and a client that connects to that node only.
fn client_for_node(demo: &Demo<'_>, name: &str) -> anyhow::Result<(usize, Cluster)> {
    let nodes = demo.cluster.nodes();
    let at = nodes.iter().position(|node| node.name() == name).context(Phrase("server-unit-node-missing"))?;
    Ok((at, unit_client(&demo.client, &nodes[at])?))
}

/// Creates a professional and a room, and returns their next half hour. An imported clinic may also lack the unit.
async fn create_free_slot(client: &Cluster) -> anyhow::Result<v1::Slot> {
    let start_ms = unix_ms(SystemTime::now());
    let request = v1::ListUnitsRequest { read: Some(LINEARIZABLE), page: None };
    let units: Vec<v1::Unit> = client.units(request).try_collect().await?;
    let unit_id = match units.into_iter().find(|unit| unit.slug == UNIT) {
        Some(unit) => unit.id,
        None => {
            let id = Id::random()?.to_wire();
            let unit = v1::Unit { id: id.clone(), slug: UNIT.into(), name: "Jardins".into(), ..Default::default() };
            client.register_unit(v1::RegisterUnitRequest { header: None, unit: Some(unit) }).await?;
            id
        }
    };
    let (practitioner_id, room_id) = (Id::random()?.to_wire(), Id::random()?.to_wire());
    let id = practitioner_id.clone();
    let name = "Clara Menezes".into();
    let practitioner = Some(v1::Practitioner { id, unit_id: unit_id.clone(), name, ..Default::default() });
    client.register_practitioner(v1::RegisterPractitionerRequest { header: None, practitioner }).await?;
    let room = v1::Room { id: room_id.clone(), unit_id: unit_id.clone(), name: "Anexo".into(), ..Default::default() };
    client.register_room(v1::RegisterRoomRequest { header: None, room: Some(room) }).await?;
    // The node must have applied the new professional and room before its link is cut.
    client.list_rooms(v1::ListRoomsRequest { read: Some(LINEARIZABLE), ..Default::default() }).await?;
    Ok(v1::Slot { unit_id, practitioner_id, room_id, start_ms, end_ms: start_ms + 30 * 60_000 })
}

/// Waits for the node to reach a state, and returns how long that took.
async fn wait_for_outbox(
    node: &Cluster,
    what: &str,
    condition: impl Fn(&v1::OutboxCondition) -> bool,
) -> anyhow::Result<Duration> {
    let started_at = Instant::now();
    while !node.get_condition(v1::GetConditionRequest::default()).await?.outbox.is_some_and(|it| condition(&it)) {
        ensure!(started_at.elapsed() < WAIT_MAX, "waited {} s in vain for {UNIT} {what}", WAIT_MAX.as_secs());
        tokio::time::sleep(POLL_INTERVAL).await;
    }
    Ok(started_at.elapsed())
}

async fn write_while_cut_off(node: &Cluster, unit: Id, slot: &v1::Slot) -> anyhow::Result<ProvisionalWork> {
    let (patient, registered) = register_patient(node, unit, "Marta Queiroz").await?;
    let booked = node.book(book_request(patient, slot)?).await?;
    let (note, consent) = (Id::random()?, Id::random()?);
    let request = v1::AddRecordRequest {
        header: None,
        record_id: note.to_wire(),
        patient_id: patient.to_wire(),
        unit_id: unit.to_wire(),
        kind: "ClinicalImpression".into(),
        authored_ms: slot.start_ms,
        document: NOTE.into(),
    };
    let noted = node.add_record(request).await?;
    let granted = node.grant_consent(consent_request(consent, patient, unit)).await?;
    let description = NewImage { kind: "before".into(), taken_ms: slot.start_ms, ..new_image(patient, unit, consent)? };
    let image = description.image_id;
    let photograph = samples::draw_photograph(80)?;
    let kept = node.put_image(&description, Arc::new(photograph.clone()), |_| {}).await?;
    let is_provisional = [&registered, &booked, &noted, &granted].iter().all(|written| written.is_provisional)
        && kept.image.is_some_and(|image| image.provisional);
    Ok(ProvisionalWork { patient, booking_request: booked.request_id, note, image, photograph, is_provisional })
}

async fn is_work_delivered(node: &Cluster, work: &ProvisionalWork) -> anyhow::Result<bool> {
    let note = node.get_record(v1::GetRecordRequest { record_id: work.note.to_wire(), ..Default::default() }).await?;
    let request = v1::ReadImageRequest { image_id: work.image.to_wire(), ..Default::default() };
    let photograph = download_image(node, request).await?;
    let is_in_chart = note.head.is_some_and(|head| head.patient_id == work.patient.to_wire());
    Ok(is_in_chart && note.document == NOTE && photograph == work.photograph)
}

pub(crate) async fn register_patient(node: &Cluster, unit: Id, name: &str) -> anyhow::Result<(Id, WriteConfirmation)> {
    let patient = Id::random()?;
    let request = patient_request(patient, unit, v1::Demographics { name: name.into(), ..Default::default() });
    Ok((patient, node.register_patient(request).await?))
}

fn book_request(patient: Id, slot: &v1::Slot) -> anyhow::Result<v1::BookRequest> {
    let appointment_id = Id::random()?.to_wire();
    let patient_id = patient.to_wire();
    Ok(v1::BookRequest { appointment_id, patient_id, slot: Some(slot.clone()), ..Default::default() })
}
