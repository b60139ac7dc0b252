//! A clinic moves in with what it has, and goes on exporting every night. The readers have tests of their own in
//! `lib/import/read`; these follow files into real nodes.
//!
//! `.ci/run moving-in` sets `PLANTAO_FULL_SIZE`, which adds a million rows, and makes the random sources and clinics 1,000.

mod charts;
mod commands;
mod doubts;
mod erased;
mod first_day;
mod nightly;
mod pressure;
mod rights;
mod who_is_who;

use futures_util::TryStreamExt;
use plantao_client::{Cluster, Id};
use plantao_import::{ImportOptions, ImportReport, Importer, ItemCounts};
use plantao_proto::public::v1::{self, find_patients_request::By};
use plantao_test_harness::clinic::world::{ClinicFixture, DAY};
use std::fs;
use tempfile::TempDir;

#[tokio::test(flavor = "multi_thread")]
#[ignore = "tier long"]
async fn first_and_nightly_imports_work_against_real_nodes() {
    let world = ClinicFixture::start(&[]).await;
    first_day::reception_spreadsheets_import_as_the_dry_run_predicted(&world).await;
    first_day::only_overlaps_within_one_source_become_encaixes_and_only_with_the_right(&world).await;
    first_day::imported_times_use_the_units_time_zone(&world).await;
    first_day::old_photographs_are_imported_unless_the_patient_objected(&world).await;
    nightly::update_applies_a_bookings_extra_columns(&world).await;
    nightly::an_agenda_that_has_lost_its_ids_replaces_no_booking(&world).await;
    nightly::update_applies_source_changes_but_keeps_staff_edits(&world).await;
    nightly::a_withdrawn_consent_is_revoked_and_no_undo_brings_it_back(&world).await;
    nightly::the_wrong_file_is_undone_and_the_right_one_starts_afresh(&world).await;
    nightly::equal_record_ids_of_two_tables_do_not_collide(&world).await;
    nightly::next_years_table_takes_no_record_out_of_a_chart(&world).await;
    nightly::equal_professional_ids_of_two_sources_do_not_collide(&world).await;
    nightly::truncated_export_removes_nothing(&world).await;
    commands::equal_booking_ids_of_two_units_do_not_collide(&world).await;
    commands::a_transfer_moves_a_booking_or_reports_the_old_one(&world).await;
    commands::agenda_rows_are_held_if_a_former_column_is_missing(&world).await;
    commands::import_of_another_table_does_not_clear_a_shortfall(&world).await;
    charts::decision_on_a_held_patient_applies_to_later_imports(&world).await;
    doubts::a_possible_allergy_warns_in_its_chart_until_the_source_is_explained(&world).await;
    doubts::allergy_table_raises_one_question_until_its_column_is_mapped(&world).await;
    doubts::new_questions_are_deferred_for_a_source_from_the_last_release(&world).await;
    doubts::remapped_allergy_column_is_reported_while_its_records_remain(&world).await;
    doubts::chart_warns_of_an_undone_allergy_until_the_corrected_import(&world).await;
    doubts::undo_withdraws_the_records_that_a_clinician_included(&world).await;
    doubts::recorded_death_survives_an_export_that_lacks_it(&world).await;
    doubts::a_note_in_doubt_warns_in_each_chart_that_it_may_belong_to(&world).await;
    doubts::note_stored_in_its_legacy_form_is_not_rewritten(&world).await;
    doubts::other_patients_name_in_an_unknown_column_holds_the_row(&world).await;
    doubts::a_resource_that_cannot_be_read_warns_in_its_chart(&world).await;
    doubts::a_dismissal_holds_for_every_importer_and_for_that_text_only(&world).await;
    doubts::the_clinical_part_of_a_managers_import_waits_for_a_clinician(&world).await;
    doubts::nightly_import_checks_its_export_for_anomalies(&world).await;
    rights::other_units_and_roles_neither_import_nor_undo(&world).await;
    rights::reception_cannot_undo_an_imported_diagnosis(&world).await;
    pressure::two_imports_at_once_store_everything_once(&world).await;
    pressure::a_folder_that_changes_stops_its_import(&world).await;
    pressure::a_million_rows_need_at_most_300_mib(&world).await;
    // At full size, this scenario uses up the cluster's limit on sources.
    charts::no_pair_of_sources_puts_a_record_into_another_persons_chart(&world).await;
    world.cluster.assert_digests_agree().await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "tier long"]
async fn import_never_puts_a_note_in_the_wrong_chart() {
    let world = ClinicFixture::start(&[]).await;
    who_is_who::five_nightly_imports_put_no_note_in_a_wrong_chart(&world).await;
    who_is_who::other_spellings_hold_back_at_most_25_of_5000_patients(&world).await;
}

/// An export that a test writes and rewrites.
struct ExportFolder {
    directory: TempDir,
}

impl ExportFolder {
    fn with(files: &[(&str, &str)]) -> Self {
        let folder = Self { directory: tempfile::tempdir().unwrap() };
        files.iter().for_each(|(name, text)| folder.write(name, text));
        folder
    }

    fn write(&self, name: &str, content: impl AsRef<[u8]>) {
        let path = self.directory.path().join(name);
        fs::create_dir_all(path.parent().unwrap()).unwrap();
        fs::write(path, content).unwrap();
    }

    fn replace(&self, name: &str, from: &str, to: &str) {
        let text = fs::read_to_string(self.directory.path().join(name)).unwrap();
        assert!(text.contains(from), "{from}");
        self.write(name, text.replace(from, to));
    }

    async fn run(&self, cluster: &Cluster, options: &ImportOptions) -> ImportReport {
        Importer::new(cluster).with_options(options.clone()).run(self.directory.path(), &|_| {}).await.unwrap()
    }

    /// Runs a dry run and then the import, and checks that the dry run predicted the result.
    async fn import(&self, cluster: &Cluster, options: &ImportOptions) -> ImportReport {
        let foretold = self.run(cluster, &ImportOptions { is_dry_run: true, ..options.clone() }).await;
        let report = self.run(cluster, options).await;
        assert_eq!(
            (tallies(&foretold), &foretold.causes),
            (tallies(&report), &report.causes),
            "{foretold:#?}\n{report:#?}"
        );
        assert_eq!((&report.stopped, foretold.id), (&None, None));
        report
    }
}

fn tallies(report: &ImportReport) -> [ItemCounts; 7] {
    [
        report.practitioners,
        report.locations,
        report.patients,
        report.records,
        report.appointments,
        report.images,
        report.documents,
    ]
}

fn source_options(name: &str) -> ImportOptions {
    ImportOptions { source: Some(name.to_owned()), unit: Some("centro".to_owned()), ..ImportOptions::default() }
}

/// Returns the error codes of the report's issues, sorted.
fn issue_codes(report: &ImportReport) -> Vec<u32> {
    let mut codes: Vec<u32> = report.issues.iter().map(|issue| issue.code.unwrap()).collect();
    codes.sort_unstable();
    codes
}

async fn log_index(cluster: &Cluster) -> u64 {
    cluster.list_units(v1::ListUnitsRequest::default()).await.unwrap().as_of.unwrap().index
}

async fn patients_named(cluster: &Cluster, name: &str) -> Vec<v1::Patient> {
    let request = v1::FindPatientsRequest { read: None, by: Some(By::Name(name.to_owned())) };
    cluster.find_patients(request).await.unwrap().patients
}

async fn find_patient(cluster: &Cluster, name: &str) -> (Id, v1::Demographics) {
    let [patient] = patients_named(cluster, name).await.try_into().unwrap();
    (Id::from_wire(&patient.id).unwrap(), patient.demographics.unwrap())
}

async fn patient_id_of(cluster: &Cluster, name: &str) -> Id {
    let (id, _) = find_patient(cluster, name).await;
    id
}

async fn demographics_of(cluster: &Cluster, name: &str) -> v1::Demographics {
    let (_, demographics) = find_patient(cluster, name).await;
    demographics
}

async fn chart_documents(cluster: &Cluster, patient: Id) -> Vec<String> {
    let request = v1::ListRecordsRequest { patient_id: patient.to_wire(), ..Default::default() };
    let mut documents = Vec::new();
    for head in cluster.records(request).try_collect::<Vec<_>>().await.unwrap() {
        let request = v1::GetRecordRequest { read: None, record_id: head.id, version: 0 };
        documents.push(String::from_utf8(cluster.get_record(request).await.unwrap().document.to_vec()).unwrap());
    }
    documents
}

/// Returns the patient's bookings, sorted by start time.
async fn bookings(cluster: &Cluster, patient: Id) -> Vec<v1::Appointment> {
    let of = Some(v1::list_appointments_request::Of::PatientId(patient.to_wire()));
    let request = v1::ListAppointmentsRequest { of, from_ms: 0, to_ms: 200 * 365 * DAY, ..Default::default() };
    cluster.list_appointments(request).await.unwrap().appointments
}

fn start_ms(booking: &v1::Appointment) -> i64 {
    booking.slot.as_ref().unwrap().start_ms
}

fn parse_time_ms(time: &str) -> i64 {
    plantao_net::time::parse_rfc3339(time).unwrap()
}

/// SplitMix64.
struct TestRng {
    state: u64,
}

impl TestRng {
    fn next_below(&mut self, bound: u64) -> u64 {
        self.state = self.state.wrapping_add(0x9e37_79b9_7f4a_7c15);
        let mixed = (self.state ^ (self.state >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
        let mixed = (mixed ^ (mixed >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
        (mixed ^ (mixed >> 31)) % bound
    }
}

/// A word that only this seed's people have in their names.
fn seed_word(seed: u64) -> String {
    format!("{seed:04}").bytes().map(|digit| char::from(digit - b'0' + b'a')).collect()
}
