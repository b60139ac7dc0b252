//! The promises of docs/promises.md, each against real nodes, real files and real sockets.
//!
//! A cluster of three processes takes seconds to create, so promises that do not disturb each other share one. Each
//! `#[tokio::test]` below is one cluster and the ordered list of promises that are checked on it.
//!
//! Further sequences are marked as the tier `long`, which `tests/run long` runs (docs/testing.md).
#![allow(clippy::unwrap_used, reason = "a test that cannot go on says where")]

mod archive;
mod clinic;
mod cluster;
mod computer_backups;
mod configuration;
mod contracts;
mod cut_off;
mod demo;
mod deploy;
mod first_day;
mod fuzz;
mod images;
mod integrate;
mod json_tables;
mod language;
mod moving_in;
mod planted;
mod privacy;
mod public_paths;
mod reference;
mod status;

use clinic::{access, agenda, audit_trail, bad_input, import, requests, secrecy, undo, unknown_fields};
use cluster::{
    addresses, bench, certificates, clocks, damaged_log, disk_space, doctor, faults, leadership, links, members,
    quorum, rollbacks, server, starting, survivor, upgrade, wiped,
};
use images::{frozen_node, image_faults, image_keeping, image_refusals, proof, storing, upload_steps};
use plantao_test_harness::clinic::world::ClinicFixture;

#[tokio::test(flavor = "multi_thread")]
async fn healthy_cluster_enforces_booking_access_and_audit_rules() {
    let mut world = ClinicFixture::start(&[]).await;
    agenda::a_taken_slot_is_refused_through_every_node(&world).await;
    agenda::exactly_one_concurrent_booking_wins_a_slot(&world).await;
    agenda::an_encaixe_needs_a_right_and_a_reason_and_never_doubles_a_patient(&world).await;
    agenda::change_based_on_an_outdated_version_is_refused(&world).await;
    agenda::agenda_page_is_a_consistent_snapshot(&world).await;
    requests::retried_request_returns_its_stored_outcome(&world).await;
    requests::request_deadline_is_enforced(&world).await;
    bad_input::malformed_requests_never_reach_the_log(&world).await;
    bad_input::refused_request_changes_only_the_audit_trail(&world).await;
    audit_trail::health_and_metrics_report_the_nodes_state(&world).await;
    deploy::probe_succeeds_only_for_a_running_node(&world).await;
    deploy::no_node_uses_huge_pages(&world);
    bad_input::undecodable_messages_are_refused(&world).await;
    unknown_fields::unknown_fields_are_refused(&world).await;
    unknown_fields::peers_skip_unknown_fields(&world).await;
    audit_trail::watcher_sees_each_booking_once_and_in_order(&world).await;
    audit_trail::record_reads_are_audited(&world).await;
    audit_trail::record_list_is_sorted_by_authored_time_and_audited(&world).await;
    access::every_role_has_exactly_the_rights_of_the_access_table(&world).await;
    access::finance_reads_the_times_of_an_agenda_and_none_of_its_texts(&world).await;
    access::reception_neither_reads_nor_erases_the_diagnosis_in_a_booking(&world).await;
    access::reception_neither_reads_nor_erases_a_clinical_column(&world).await;
    access::certificate_for_another_port_cluster_or_time_is_rejected(&world).await;
    import::patient_id_does_not_reveal_the_source_label(&world).await;
    import::import_spares_other_charts_and_reports_differences(&world).await;
    secrecy::no_file_log_or_metric_leaks_patient_data(&mut world).await;
    world.cluster.assert_digests_agree().await;
    audit_trail::no_node_logged_an_error(&world);
}

#[tokio::test(flavor = "multi_thread")]
async fn mistaken_changes_are_undone() {
    let world = ClinicFixture::start(&[]).await;
    undo::undo_reverts_only_one_certificates_changes(&world).await;
    undo::invalid_undo_is_refused(&world).await;
    undo::undo_reports_a_conflict_if_the_old_slot_was_rebooked(&world).await;
    undo::concurrent_undos_apply_each_change_once(&world).await;
    world.cluster.assert_digests_agree().await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "tier long"]
async fn leader_changes_lose_no_write_and_obey_the_operators_policy() {
    let mut world = ClinicFixture::start(&[]).await;
    leadership::switchover_under_load_fails_no_write(&world).await;
    leadership::switchover_that_expects_another_leader_is_refused(&world).await;
    leadership::only_one_of_two_concurrent_switchovers_succeeds(&world).await;
    leadership::cli_switches_over_and_shows_it(&world).await;
    leadership::leadership_follows_the_operators_policy(&world).await;
    leadership::failover_pause_holds_if_the_leader_freezes_after_confirming_it(&mut world).await;
    leadership::pause_blocks_elections_until_an_operator_acts(&mut world).await;
    leadership::failed_handover_leaves_a_leader_while_failover_is_paused(&mut world).await;
    leadership::failover_is_recorded_and_a_missing_leader_is_reported(&mut world).await;
    leadership::leader_is_elected_after_a_power_cut_while_failover_is_paused(&mut world).await;
    leadership::the_client_waits_for_an_election_before_it_reports_no_leader(&mut world).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "tier long"]
async fn cluster_survives_changes_of_node_addresses() {
    let mut world = ClinicFixture::start(&[]).await;
    addresses::node_with_a_new_address_is_found_automatically(&mut world).await;
    addresses::leader_and_follower_that_swap_addresses_reconnect(&mut world).await;
    addresses::nodes_reconnect_after_all_addresses_change(&mut world).await;
    addresses::node_waits_for_late_start_dependencies(&mut world).await;
    addresses::a_start_as_root_leaves_no_files_that_the_service_cannot_open(&mut world).await;
    addresses::join_with_a_wrong_address_is_refused_and_keeps_its_token(&mut world).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn images_are_stored_and_read() {
    let mut world = ClinicFixture::start(&[]).await;
    storing::image_is_read_back_unchanged_from_each_unit(&world).await;
    storing::thumbnail_is_served(&world).await;
    storing::media_type_must_match_the_content(&world).await;
    storing::image_with_a_multi_part_manifest_reads_back_whole(&world).await;
    image_refusals::invalid_upload_is_refused(&world).await;
    image_refusals::revoked_consent_blocks_the_image(&world).await;
    image_refusals::only_permitted_roles_read_an_image(&world).await;
    image_refusals::image_reads_are_audited(&world).await;
    storing::read_detects_and_repairs_a_corrupt_copy(&world).await;
    storing::many_concurrent_uploads_succeed(&world).await;
    proof::copies_on_one_disk_fail_the_321_check(&world).await;
    image_faults::acknowledged_image_survives_loss_of_the_receiving_node(&mut world).await;
    image_faults::interrupted_upload_resumes_through_any_node(&mut world).await;
    world.cluster.assert_digests_agree().await;
    audit_trail::no_node_logged_an_error(&world);
}

#[tokio::test(flavor = "multi_thread")]
async fn compliance_check_verifies_the_copies_on_every_node() {
    let mut world = ClinicFixture::start(&["chunks.simulated_media=true"]).await;
    bench::benchmark_runs_on_a_trial_cluster(&world).await;
    proof::every_node_confirms_321_compliance(&mut world).await;
    proof::compliance_check_reports_a_missing_chunk_file(&mut world).await;
    proof::compliance_check_counts_no_copy_of_a_silent_node(&mut world).await;
    world.cluster.assert_digests_agree().await;
    audit_trail::no_node_logged_an_error(&world);
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "tier long"]
async fn images_survive_faults() {
    let mut world = ClinicFixture::start(&[]).await;
    image_faults::full_disk_is_reported_and_harms_nothing_else(&mut world).await;
    image_faults::upload_fails_over_when_its_node_dies(&mut world).await;
    upload_steps::upload_survives_its_node_dying_at_each_commit_step(&mut world).await;
    upload_steps::chunks_are_written_before_the_upload_intent_commits(&mut world).await;
    image_faults::image_stored_at_only_one_site_is_not_acknowledged(&mut world).await;
    image_faults::a_read_does_not_wait_for_a_stalled_node(&world).await;
    image_faults::fourth_node_stores_the_copies_of_an_offline_node(&mut world).await;
    world.cluster.assert_digests_agree().await;
    audit_trail::no_node_logged_an_error(&world);
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "tier long"]
async fn streams_do_not_wait_for_a_frozen_node() {
    let world = ClinicFixture::start(&[]).await;
    frozen_node::upload_does_not_wait_for_a_frozen_replica(&world).await;
    frozen_node::upload_fails_over_from_a_frozen_node(&world).await;
    frozen_node::download_fails_over_from_a_frozen_node(&world).await;
    frozen_node::watch_fails_over_from_a_frozen_node(&world).await;
    world.cluster.assert_digests_agree().await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "tier long"]
async fn rolled_back_node_is_detected() {
    let mut world = ClinicFixture::start(&[]).await;
    rollbacks::quick_restarts_are_not_refused(&mut world).await;
    rollbacks::rolled_back_node_is_refused_and_rejoins(&mut world).await;
    rollbacks::rollback_to_a_live_snapshot_is_detected(&mut world).await;
    rollbacks::rolled_back_node_forms_no_majority(&mut world).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "tier long"]
async fn cloned_node_is_detected() {
    let mut world = ClinicFixture::start(&[]).await;
    rollbacks::clone_is_refused_while_the_original_node_is_connected(&mut world).await;
    rollbacks::node_with_entries_that_the_majority_lost_keeps_running_and_warns(&mut world).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "tier long"]
async fn cluster_serves_while_starting_nodes_verify_their_rows() {
    let mut world = ClinicFixture::start(&[]).await;
    starting::starting_node_forwards_client_requests(&mut world).await;
    starting::a_node_that_dies_while_it_verifies_starts_again(&mut world).await;
    starting::rows_found_damaged_by_startup_verification_are_rebuilt(&mut world).await;
    starting::node_restarted_without_peers_serves_all_its_committed_writes(&mut world).await;
    starting::first_node_to_verify_its_rows_becomes_leader(&mut world).await;
    starting::node_forwards_searches_while_it_builds_its_index(&mut world).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "tier long"]
async fn cluster_survives_full_disks() {
    let mut world = ClinicFixture::start(&[]).await;
    disk_space::leadership_moves_to_a_node_with_disk_space(&mut world).await;
    disk_space::full_disks_stop_writes_but_not_reads(&mut world).await;
    disk_space::follower_with_a_full_disk_pauses_and_catches_up(&mut world).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn operator_commands_report_cluster_health() {
    let mut world = ClinicFixture::start(&[]).await;
    doctor::the_doctor_finds_nothing_bad_in_a_healthy_cluster(&world).await;
    doctor::health_and_endpoint_report_working_nodes_and_the_leader(&world).await;
    doctor::status_reports_ages_and_the_answering_node(&world).await;
    bench::benchmark_refuses_a_production_cluster(&world).await;
    doctor::stopped_node_is_detected_and_reported(&mut world).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "tier long"]
async fn cluster_survives_a_faulty_disk_and_clock() {
    let mut world = ClinicFixture::start(&[]).await;
    server::full_or_read_only_disk_stops_only_its_own_node(&mut world).await;
    server::leader_with_a_wrong_clock_steps_down_and_is_reported(&mut world).await;
    clocks::clocks_that_were_hours_ahead_stop_no_write(&mut world).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn image_copies_are_repaired_and_collected() {
    let mut world = ClinicFixture::start(&image_keeping::SETTINGS).await;
    image_keeping::bit_rot_in_ten_chunk_files_is_detected_and_repaired(&world).await;
    image_keeping::deleted_chunk_file_is_fetched_again(&world).await;
    image_keeping::a_directory_that_is_lost_while_its_node_runs_is_filled_again(&world).await;
    image_keeping::a_node_that_was_away_and_lost_its_disk_catches_up(&mut world).await;
    image_keeping::only_unreferenced_chunks_are_deleted(&world).await;
    world.cluster.assert_digests_agree().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn cluster_keeps_acknowledged_writes_through_node_and_link_faults() {
    let mut world = ClinicFixture::start(&["raft.snapshot_entries=100"]).await;
    faults::units_with_a_cut_link_keep_writing_through_the_third_node(&world).await;
    links::every_node_reports_a_cut_link_until_it_is_restored(&world).await;
    links::stopped_node_is_not_reported_as_a_cut_link(&mut world).await;
    faults::stopping_leader_hands_over_and_logs_it(&mut world).await;
    faults::last_running_node_stops_without_waiting(&mut world).await;
    faults::a_call_does_not_wait_for_a_frozen_node(&world).await;
    faults::read_is_answered_only_after_it_is_journaled(&mut world).await;
    faults::watch_resumes_after_its_node_dies(&mut world).await;
    faults::node_reloads_valid_certificates_and_ignores_invalid_ones(&world).await;
    faults::acknowledged_writes_survive_failover_and_a_full_power_cut(&mut world).await;
    faults::lagging_node_catches_up_from_a_snapshot(&mut world).await;
    faults::a_unit_without_its_root_slot_votes_and_serves_no_content(&mut world).await;
    faults::unsafe_node_refuses_to_start(&mut world).await;
    faults::join_token_is_single_use(&mut world).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "tier long"]
async fn runbook_recovers_a_lost_quorum() {
    let mut world = ClinicFixture::start(&[]).await;
    let lost = quorum::lose_two_units_with_unreplicated_writes(&mut world).await;
    quorum::runbook_recovers_the_quorum(&mut world, &lost).await;
    quorum::members_of_the_old_incarnation_are_refused_and_stop(&mut world).await;
    world.cluster.assert_digests_agree().await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "tier long"]
async fn certificates_are_renewed_revoked_and_rotated_without_loss() {
    let mut world = ClinicFixture::start(&[]).await;
    certificates::nightly_renewal_gives_every_node_a_new_certificate(&world).await;
    certificates::revoked_certificate_is_refused_by_every_node(&world).await;
    certificates::root_certificate_is_rotated_under_load(&world).await;
    world.cluster.assert_digests_agree().await;
    certificates::expired_certificates_on_all_nodes_stop_the_cluster_and_lose_nothing(&mut world).await;
    world.cluster.assert_digests_agree().await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "tier long"]
async fn membership_changes_under_load_lose_no_write() {
    let mut world = ClinicFixture::start(&[]).await;
    upgrade::a_new_cluster_begins_at_the_newest_level(&world).await;
    let (load, images) = members::cluster_grows_to_five_despite_a_leader_crash(&mut world).await;
    members::unsafe_or_stale_membership_change_is_refused(&world).await;
    members::cluster_shrinks_to_three_despite_a_follower_crash(&mut world).await;
    members::never_two_leaders_in_a_term(&world);
    members::removed_node_is_refused_by_all_members(&mut world).await;
    let started = members::runbook_replaces_a_destroyed_unit_with_a_join_token(&mut world, &load).await;
    members::assert_no_write_or_image_lost(&world, load, &images, started).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "tier long"]
async fn node_removed_right_after_joining_shuts_down() {
    members::a_node_that_is_removed_right_after_joining_stops(&mut ClinicFixture::start(&[]).await).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_cluster_is_upgraded_node_by_node() {
    let mut world = upgrade::start_at_old_level().await;
    let load = upgrade::start_load(&world).await;
    upgrade::every_node_can_downgrade_before_finalization(&mut world).await;
    upgrade::finalization_needs_every_node_to_support_the_level(&mut world).await;
    upgrade::old_program_is_refused_after_finalization(&mut world).await;
    upgrade::joining_node_must_support_the_format_level(&mut world).await;
    upgrade::assert_no_write_lost(&world, load).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "tier long"]
async fn running_survivor_recovers_the_quorum() {
    let mut world = ClinicFixture::start(&[]).await;
    survivor::quorum_recovery_is_refused_while_a_majority_answers(&mut world).await;
    survivor::running_survivor_recovers_with_all_its_data(&mut world).await;
    survivor::recovery_is_audited_and_old_members_are_refused(&mut world).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "tier long"]
async fn members_rejoin_after_losing_their_disks() {
    let mut world = ClinicFixture::start(&[]).await;
    wiped::leader_and_follower_rejoin_after_losing_their_disks(&mut world).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "tier long"]
async fn cluster_automatically_replaces_a_silent_voter() {
    let mut world = ClinicFixture::start(&["members.replace_silent_after=20s"]).await;
    wiped::learner_automatically_replaces_a_silent_voter(&mut world).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "tier long"]
async fn corrupt_log_entries_are_detected() {
    let mut world = ClinicFixture::start(&[]).await;
    damaged_log::cluster_survives_one_damaged_log_and_stops_with_two(&mut world).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_cluster_is_restored_from_its_archive() {
    use archive::{copies, drills, point_in_time, restore};
    let mut clinic = archive::BackupFixture::start(&["raft.snapshot_entries=100", "archive.interval=15min"]).await;
    point_in_time::archive_rebuilds_the_state_at_each_moment(&clinic).await;
    drills::ransomware_drill_needs_a_backup_copy(&clinic);
    copies::backup_manual_page_works_as_printed(&clinic);
    copies::unchanged_backup_writes_little_and_no_plaintext(&clinic);
    copies::only_operators_download_files_and_only_archive_files(&clinic).await;
    copies::full_backup_disk_keeps_its_previous_backup(&clinic).await;
    archive::bucket::backup_to_a_bucket_with_object_lock_works(&clinic).await;
    drills::a_drill_reports_stale_and_damaged_backups(&clinic).await;
    point_in_time::without_one_key_exactly_that_patient_is_unreadable(&clinic).await;
    restore::impossible_restore_is_refused_and_leaves_no_files(&clinic);
    restore::restore_takes_damaged_files_from_a_second_copy_or_lists_them(&clinic);
    restore::killed_restore_can_be_repeated(&clinic);
    restore::lost_cluster_is_restored_to_before_the_attack(&mut clinic).await;
    restore::restore_runbooks_work_without_the_old_ca(&mut clinic).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "tier long"]
async fn archive_survives_faults() {
    use archive::{copies, drills, point_in_time};
    let mut clinic = archive::BackupFixture::start(&["raft.snapshot_entries=100", "archive.interval=1s"]).await;
    point_in_time::archive_pause_is_reported_and_peers_fill_its_gap(&mut clinic).await;
    copies::a_node_replaces_a_corrupt_archive_file(&clinic);
    copies::verify_reports_what_a_restore_would_give(&clinic);
    copies::fat32_disk_is_refused_at_its_first_backup(&clinic);
    copies::backup_obeys_the_bandwidth_limit_and_resumes_after_unplugging(&mut clinic).await;
    archive::extract::an_extract_is_imported_into_another_cluster(&mut clinic).await;
    drills::after_a_month_drills_start_and_the_backup_disk_is_overdue(&mut clinic).await;
}
