//! A unit without internet keeps working. Each test is one cluster of real processes, in which `jardins` is cut off and
//! reconnected many times. Each scenario leaves working links, an empty outbox and no open pending item for the next.
//!
//! `.ci/run cut-off` sets `PLANTAO_FULL_SIZE`, which makes the trials as large as a long day without internet.

mod conflicts;
mod delivery;
mod disks;
mod files;
mod limits;
mod noticing;
mod ops;
mod people;
mod restore;

use futures_util::TryStreamExt as _;
use plantao_client::services::LINEARIZABLE;
use plantao_client::{Cluster, Error, Id, WriteConfirmation};
use plantao_proto::public::v1::{self as wire, ResultState};
use plantao_test_harness::benchmark::workload_size;
use plantao_test_harness::clinic::world::{ClinicFixture, DAY, MINUTE, NOON, book_request, random_id};
use plantao_test_harness::wait::{DEFAULT_TIMEOUT, until, until_within};
use std::path::PathBuf;
use std::time::{Duration, Instant};

/// The node that is cut off, and its unit.
const CUT_OFF_NODE: &str = "jardins";
const OTHERS: [&str; 2] = ["centro", "cofre"];
/// The default delay of 10 s is tested once. With a shorter delay than this, a busy machine makes nodes seem cut off.
const SHORT_OUTBOX_DELAY: &str = "outbox.after=2s";
const CLINICIAN: &str = "jardins/clinician/helena";
const MANAGER: &str = "rede/manager/renata";

#[tokio::test(flavor = "multi_thread")]
#[ignore = "tier long"]
async fn a_cluster_notices_that_a_unit_is_cut_off() {
    let world = ClinicFixture::start(&[]).await;
    noticing::cut_off_node_takes_writes_and_peers_warn_within_15_seconds(&world).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn conflicts_become_pending_items() {
    let mut world = ClinicFixture::start(&[SHORT_OUTBOX_DELAY]).await;
    conflicts::only_colliding_provisional_bookings_become_pending_items(&world).await;
    conflicts::resolving_a_booking_does_not_reveal_its_diagnosis(&world).await;
    conflicts::check_in_keeps_its_author_when_a_professional_resolves_the_item(&world).await;
    conflicts::committed_move_wins_over_a_provisional_move_and_cancellation(&world).await;
    conflicts::notes_survive_a_patient_who_was_registered_on_both_sides(&world).await;
    conflicts::note_follows_a_patient_whose_import_was_undone_and_repeated(&world).await;
    conflicts::pending_item_previews_the_result_of_applying_it(&world).await;
    conflicts::corrections_on_both_sides_are_applied_or_discarded(&mut world).await;
    restore::pending_items_and_results_are_restored_from_the_archive(&mut world).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "tier long"]
async fn provisional_work_is_delivered_exactly_once() {
    let world = ClinicFixture::start(&[SHORT_OUTBOX_DELAY]).await;
    noticing::callers_who_do_not_opt_in_see_no_provisional_work(&world).await;
    delivery::a_provisional_version_is_valid_after_its_delivery(&world).await;
    delivery::write_whose_response_is_lost_takes_effect_once(&world).await;
    delivery::write_whose_stored_outcome_expired_is_not_applied_twice(&world).await;
    files::photographs_wait_encrypted_and_then_reach_two_sites(&world).await;
    delivery::mixed_requests_cross_a_slow_link(&world).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "tier long"]
async fn outbox_survives_kills_and_disk_damage() {
    let mut world = ClinicFixture::start(&[SHORT_OUTBOX_DELAY]).await;
    disks::outbox_survives_kills_and_its_import_duplicates_nothing(&mut world).await;
    disks::a_rescued_outbox_is_delivered_through_another_unit(&mut world).await;
    disks::the_mirror_replaces_a_lost_outbox(&mut world).await;
    disks::a_damaged_request_is_reported_and_the_others_are_delivered(&mut world).await;
    noticing::charts_warn_while_a_reachable_unit_cannot_deliver_its_outbox(&mut world).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "tier long"]
async fn sign_in_and_access_rules_hold_in_a_cut_off_unit() {
    let mut world = ClinicFixture::start(&[SHORT_OUTBOX_DELAY]).await;
    people::work_of_those_who_lost_their_access_is_reviewed(&world).await;
    files::queued_photograph_with_a_revoked_consent_becomes_a_pending_item(&world).await;
    people::checked_in_patient_stays_accessible_after_a_booking_conflict(&world).await;
    people::ten_failed_sign_ins_lock_the_login_across_restarts(&mut world).await;
    people::powered_off_time_does_not_count_toward_the_outbox_deadline(&mut world).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "tier long"]
async fn outbox_enforces_its_size_and_time_limits() {
    let mut world = ClinicFixture::start(&[SHORT_OUTBOX_DELAY]).await;
    limits::outbox_keeps_its_latency_until_full_and_then_refuses(&mut world).await;
    people::setting_the_clock_back_does_not_extend_the_outbox_deadline(&mut world).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "tier long"]
async fn an_outbox_that_is_turned_off_takes_no_provisional_work() {
    let world = ClinicFixture::start(&[SHORT_OUTBOX_DELAY, "outbox.accept_for=0s"]).await;
    limits::opted_in_write_fails_normally_while_the_outbox_is_off(&world).await;
}

#[expect(clippy::print_stdout, reason = "docs/performance.md takes its figures from here")]
pub(crate) fn print_measurement(figure: &str) {
    println!("{figure}");
}

/// Waits until the cut-off node has every earlier write, and then cuts its links.
async fn cut_links(world: &ClinicFixture) {
    let request = wire::ListUnitsRequest { read: Some(LINEARIZABLE), page: None };
    world.client_of(CUT_OFF_NODE).list_units(request).await.unwrap();
    OTHERS.iter().for_each(|other| world.cluster.links().cut(CUT_OFF_NODE, other));
}

/// Cuts the links of [`CUT_OFF_NODE`], and waits until it takes provisional work.
async fn cut_off_and_wait(world: &ClinicFixture) {
    cut_links(world).await;
    wait_for_provisional_mode(world).await;
}

async fn wait_for_provisional_mode(world: &ClinicFixture) {
    wait_for_outbox(world, "provisional work to be taken", DEFAULT_TIMEOUT, |outbox| outbox.accepting).await;
}

/// Restores the links, and returns how long the delivery of the outbox took.
async fn reconnect(world: &ClinicFixture) -> Duration {
    let began = Instant::now();
    world.cluster.links().restore_all();
    let is_delivered =
        |outbox: &wire::OutboxCondition| outbox.cut_off_since_ms == 0 && outbox.requests + outbox.files == 0;
    let patience = DEFAULT_TIMEOUT * u32::try_from(workload_size(2, 30)).unwrap();
    wait_for_outbox(world, "the delivery", patience, is_delivered).await;
    let took = began.elapsed();
    world.cluster.assert_digests_agree().await;
    took
}

async fn wait_for_outbox(
    world: &ClinicFixture,
    what: &str,
    patience: Duration,
    condition: impl Fn(&wire::OutboxCondition) -> bool,
) {
    let node = reception(world);
    until_within(patience, what, || async {
        match node.get_condition(wire::GetConditionRequest::default()).await.map(|answer| answer.outbox) {
            Ok(Some(outbox)) if condition(&outbox) => Ok(()),
            other => Err(other),
        }
    })
    .await;
}

/// Gives the cut-off node's links a round trip time.
fn set_round_trip(world: &ClinicFixture, round_trip: Duration) {
    OTHERS.iter().for_each(|other| world.cluster.links().set_round_trip(CUT_OFF_NODE, other, round_trip));
}

/// Kills the cut-off node and starts it with these further settings.
async fn restart(world: &mut ClinicFixture, settings: &[&str]) {
    world.cluster.kill(CUT_OFF_NODE).await;
    world.cluster.set_settings(&[&[SHORT_OUTBOX_DELAY], settings].concat());
    world.cluster.start_node(CUT_OFF_NODE).await;
}

/// Returns a client of the clinic's software on the cut-off node, opted in to provisional work.
fn reception(world: &ClinicFixture) -> Cluster {
    world.client_of(CUT_OFF_NODE).accepting_provisional()
}

/// Returns a client with the certificate `unit/role/name` on the cut-off node, opted in to provisional work.
fn cut_off_client(world: &ClinicFixture, who: &str) -> Cluster {
    world.cluster.client(who, &[CUT_OFF_NODE]).accepting_provisional()
}

/// Returns a client with the certificate `who` on the side that has the majority.
fn majority_client(world: &ClinicFixture, who: &str) -> Cluster {
    world.cluster.client(who, &["centro"])
}

fn outbox_directory(world: &ClinicFixture) -> PathBuf {
    world.cluster.node(CUT_OFF_NODE).data_dir().join("outbox")
}

#[track_caller]
fn expect_provisional(answer: Result<WriteConfirmation, Error>) -> WriteConfirmation {
    let written = answer.unwrap();
    assert!(written.is_provisional && plantao_proto::provisional::is_provisional(written.version), "{written:?}");
    written
}

async fn request_results(world: &ClinicFixture, requests: &[Id]) -> Vec<wire::RequestResult> {
    let mut all = Vec::new();
    for some in requests.chunks(500) {
        let request = wire::GetResultsRequest { read: None, request_ids: some.iter().map(|id| id.to_wire()).collect() };
        all.extend(reception(world).get_results(request).await.unwrap().results);
    }
    all
}

async fn assert_results(world: &ClinicFixture, requests: &[Id], expected: ResultState) {
    let found = request_results(world, requests).await;
    assert_eq!(found.len(), requests.len());
    for (nth, result) in found.iter().enumerate() {
        assert_eq!(result.state(), expected, "request {nth}: {result:?}");
    }
}

/// The open items of the cut-off unit that `who` may decide, with their content.
async fn pending_items(world: &ClinicFixture, who: &str) -> Vec<wire::Pending> {
    let request =
        wire::ListPendingRequest { unit_id: world.jardins.unit.to_wire(), content: true, ..Default::default() };
    let mut items: Vec<wire::Pending> = majority_client(world, who).pending(request).try_collect().await.unwrap();
    items.retain(|item| item.may_apply || item.may_discard);
    items
}

async fn assert_nothing_pending(world: &ClinicFixture) {
    until("no item to be open", || async {
        let open = world.cluster.admin("centro").outbox().await.unwrap().pending;
        if open.is_empty() { Ok(()) } else { Err(open) }
    })
    .await;
}

fn apply_request(item: &wire::Pending) -> wire::ResolvePendingRequest {
    wire::ResolvePendingRequest { pending_id: item.id.clone(), seen_count: item.count, ..Default::default() }
}

fn discard_request(item: &wire::Pending) -> wire::ResolvePendingRequest {
    wire::ResolvePendingRequest { discard: true, ..apply_request(item) }
}

/// The `nth` quarter of an hour from noon of a day on, with the cut-off node's first professional.
fn slot(world: &ClinicFixture, day: i64, nth: usize) -> wire::Slot {
    world.jardins.slot(0, NOON + day * DAY + i64::try_from(nth).unwrap() * 15 * MINUTE, 15)
}

fn demographics(name: &str) -> Option<wire::Demographics> {
    Some(wire::Demographics { name: name.to_owned(), phones: vec!["11 95100-0007".to_owned()], ..Default::default() })
}

fn registration(world: &ClinicFixture, patient: Id, name: &str) -> wire::RegisterPatientRequest {
    wire::RegisterPatientRequest {
        header: None,
        patient_id: patient.to_wire(),
        unit_id: world.jardins.unit.to_wire(),
        demographics: demographics(name),
    }
}

/// Registers a patient of the cut-off unit, committed by the whole cluster.
async fn new_patient(world: &ClinicFixture) -> Id {
    let patient = random_id();
    world.client_of("centro").register_patient(registration(world, patient, "Olívia Sarmento")).await.unwrap();
    patient
}

/// Makes a booking that is committed by the whole cluster.
async fn new_booking(world: &ClinicFixture, patient: Id, slot: wire::Slot) -> wire::BookRequest {
    let request = book_request(patient, slot);
    world.client_of("centro").book(request.clone()).await.unwrap();
    request
}

fn note_request(world: &ClinicFixture, patient: Id, text: &str) -> wire::AddRecordRequest {
    let (unit_id, document) = (world.jardins.unit.to_wire(), text.to_owned().into());
    wire::AddRecordRequest { unit_id, document, ..world.record_request(random_id(), patient) }
}

fn move_request(booked: &wire::BookRequest, seen_version: u32, slot: wire::Slot) -> wire::MoveAppointmentRequest {
    let appointment_id = booked.appointment_id.clone();
    wire::MoveAppointmentRequest { appointment_id, seen_version, slot: Some(slot), ..Default::default() }
}

fn state_change_request(
    booked: &wire::BookRequest,
    seen_version: u32,
    state: wire::AppointmentState,
) -> wire::ChangeAppointmentStateRequest {
    let (appointment_id, state) = (booked.appointment_id.clone(), state.into());
    wire::ChangeAppointmentStateRequest { appointment_id, seen_version, state, ..Default::default() }
}

async fn read_appointment(node: &Cluster, booked: &wire::BookRequest) -> Result<wire::Appointment, Error> {
    let request = wire::GetAppointmentRequest { appointment_id: booked.appointment_id.clone(), ..Default::default() };
    Ok(node.get_appointment(request).await?.appointment.unwrap())
}

async fn read_record(node: &Cluster, added: &wire::AddRecordRequest) -> Result<wire::GetRecordResponse, Error> {
    node.get_record(wire::GetRecordRequest { record_id: added.record_id.clone(), ..Default::default() }).await
}

async fn audit_trail(world: &ClinicFixture, patient: Id) -> Vec<wire::AuditEntry> {
    let request = wire::ListAccessesRequest { patient_id: patient.to_wire(), ..Default::default() };
    let accesses = majority_client(world, "rede/dpo/encarregada").patient_accesses_with_gaps(request).await.unwrap().0;
    accesses.into_iter().filter_map(|access| access.entry).collect()
}

/// Returns a client of the same node that gives up after a second.
fn with_short_timeout(node: &Cluster) -> Cluster {
    let second = Duration::from_secs(1);
    let policy = node.policy().clone();
    node.with_policy(plantao_client::retry::RetryPolicy { write_lifetime: second, read_deadline: second, ..policy })
}
