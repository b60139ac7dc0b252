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
use plantao_test_harness::clinic::world::World;

#[tokio::test(flavor = "multi_thread")]
async fn a_healthy_cluster_keeps_its_promises() {
    let mut world = World::start(&[]).await;
    agenda::a_taken_slot_is_refused_through_every_node(&world).await;
    agenda::exactly_one_concurrent_booking_wins_a_slot(&world).await;
    agenda::an_encaixe_needs_a_right_and_a_reason_and_never_doubles_a_patient(&world).await;
    agenda::a_change_of_an_old_version_is_refused(&world).await;
    agenda::agenda_page_is_a_consistent_snapshot(&world).await;
    requests::a_repeated_request_gets_its_first_answer(&world).await;
    requests::request_deadline_is_enforced(&world).await;
    bad_input::malformed_requests_never_reach_the_log(&world).await;
    bad_input::refused_request_changes_only_the_audit_trail(&world).await;
    audit_trail::health_and_metrics_report_the_nodes_state(&world).await;
    deploy::a_probe_tells_a_node_that_runs_from_one_that_does_not(&world).await;
    deploy::no_node_takes_huge_pages(&world);
    bad_input::undecodable_messages_are_refused(&world).await;
    unknown_fields::unknown_fields_are_refused(&world).await;
    unknown_fields::nodes_of_two_versions_understand_each_other(&world).await;
    audit_trail::watcher_sees_each_booking_once_and_in_order(&world).await;
    audit_trail::record_reads_are_audited(&world).await;
    audit_trail::all_records_of_a_patient_come_by_authored_time_and_each_is_in_the_audit_trail(&world).await;
    access::every_role_has_the_rights_of_the_table_and_no_other(&world).await;
    access::finance_reads_the_times_of_an_agenda_and_none_of_its_texts(&world).await;
    access::reception_neither_reads_nor_erases_the_diagnosis_in_a_booking(&world).await;
    access::reception_neither_reads_nor_erases_a_clinical_column(&world).await;
    access::certificate_for_another_port_cluster_or_time_is_rejected(&world).await;
    import::patient_id_does_not_reveal_the_source_label(&world).await;
    import::import_spares_other_charts_and_reports_differences(&world).await;
    secrecy::no_file_log_or_metric_leaks_patient_data(&mut world).await;
    world.cluster.digests_agree().await;
    audit_trail::no_node_logged_an_error(&world);
}

#[tokio::test(flavor = "multi_thread")]
async fn mistaken_changes_are_undone() {
    let world = World::start(&[]).await;
    undo::undo_reverts_only_one_certificates_changes(&world).await;
    undo::invalid_undo_is_refused(&world).await;
    undo::a_slot_that_was_given_away_is_a_conflict(&world).await;
    undo::concurrent_undos_apply_each_change_once(&world).await;
    world.cluster.digests_agree().await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "tier long"]
async fn leadership_moves_safely() {
    let mut world = World::start(&[]).await;
    leadership::switchover_under_load_fails_no_write(&world).await;
    leadership::a_plan_for_another_leader_is_refused(&world).await;
    leadership::only_one_of_two_concurrent_switchovers_succeeds(&world).await;
    leadership::cli_switches_over_and_shows_it(&world).await;
    leadership::leadership_follows_the_operators_policy(&world).await;
    leadership::a_pause_holds_if_the_leader_freezes_right_after_its_answer(&mut world).await;
    leadership::pause_blocks_elections_until_an_operator_acts(&mut world).await;
    leadership::in_a_pause_a_handover_that_fails_ends_with_a_leader(&mut world).await;
    leadership::failover_is_recorded_and_a_missing_leader_is_reported(&mut world).await;
    leadership::in_a_pause_a_power_cut_ends_with_a_leader(&mut world).await;
    leadership::the_client_waits_for_an_election_before_it_reports_no_leader(&mut world).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "tier long"]
async fn node_addresses_change() {
    let mut world = World::start(&[]).await;
    addresses::a_node_with_a_new_address_is_found_by_itself(&mut world).await;
    addresses::nodes_that_swap_addresses_find_each_other_also_the_leader(&mut world).await;
    addresses::nodes_that_all_move_on_find_each_other(&mut world).await;
    addresses::node_waits_for_late_start_dependencies(&mut world).await;
    addresses::a_start_as_root_leaves_no_files_that_the_service_cannot_open(&mut world).await;
    addresses::a_new_node_is_refused_with_its_token_unspent(&mut world).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn images_are_stored_and_read() {
    let mut world = World::start(&[]).await;
    storing::image_is_read_back_unchanged_from_each_unit(&world).await;
    storing::thumbnail_is_served(&world).await;
    storing::media_type_must_match_the_content(&world).await;
    storing::an_image_of_several_parts_is_one_image(&world).await;
    image_refusals::invalid_upload_is_refused(&world).await;
    image_refusals::revoked_consent_blocks_the_image(&world).await;
    image_refusals::only_permitted_roles_read_an_image(&world).await;
    image_refusals::image_reads_are_audited(&world).await;
    storing::a_bad_copy_is_found_by_its_reader_and_healed(&world).await;
    storing::many_uploads_at_once_end_well(&world).await;
    proof::copies_on_one_disk_are_not_three(&world).await;
    image_faults::an_acknowledged_image_survives_the_node_that_took_it(&mut world).await;
    image_faults::an_upload_goes_on_where_it_was_cut_through_any_node(&mut world).await;
    world.cluster.digests_agree().await;
    audit_trail::no_node_logged_an_error(&world);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_cluster_proves_its_copies() {
    let mut world = World::start(&["chunks.simulated_media=true"]).await;
    bench::a_benchmark_runs_where_every_node_is_on_trial(&world).await;
    proof::every_node_confirms_a_valid_proof(&mut world).await;
    proof::a_file_that_is_gone_is_found_and_named(&mut world).await;
    proof::a_node_that_is_silent_counts_for_nothing(&mut world).await;
    world.cluster.digests_agree().await;
    audit_trail::no_node_logged_an_error(&world);
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "tier long"]
async fn images_survive_faults() {
    let mut world = World::start(&[]).await;
    image_faults::full_disk_is_reported_and_harms_nothing_else(&mut world).await;
    image_faults::a_sender_whose_node_dies_goes_on_by_itself(&mut world).await;
    upload_steps::at_each_step_of_the_commit_the_ingress_may_die(&mut world).await;
    upload_steps::chunks_do_not_wait_for_their_intent(&mut world).await;
    image_faults::on_one_site_nothing_is_acknowledged(&mut world).await;
    image_faults::a_read_does_not_wait_for_a_stalled_node(&world).await;
    image_faults::a_fourth_node_takes_the_place_of_one_that_is_away(&mut world).await;
    world.cluster.digests_agree().await;
    audit_trail::no_node_logged_an_error(&world);
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "tier long"]
async fn streams_do_not_wait_for_a_frozen_node() {
    let world = World::start(&[]).await;
    frozen_node::an_upload_does_not_wait_for_a_frozen_holder(&world).await;
    frozen_node::an_upload_leaves_its_frozen_node(&world).await;
    frozen_node::a_download_leaves_its_frozen_node(&world).await;
    frozen_node::a_watch_leaves_its_frozen_node(&world).await;
    world.cluster.digests_agree().await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "tier long"]
async fn rolled_back_node_is_detected() {
    let mut world = World::start(&[]).await;
    rollbacks::quick_restarts_are_not_refused(&mut world).await;
    rollbacks::rolled_back_node_is_refused_and_rejoins(&mut world).await;
    rollbacks::rollback_to_a_live_snapshot_is_detected(&mut world).await;
    rollbacks::rolled_back_node_forms_no_majority(&mut world).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "tier long"]
async fn cloned_node_is_detected() {
    let mut world = World::start(&[]).await;
    rollbacks::of_two_servers_with_one_identity_the_connected_one_stays(&mut world).await;
    rollbacks::node_with_entries_that_the_majority_lost_keeps_running_and_warns(&mut world).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "tier long"]
async fn nodes_with_many_rows_start() {
    let mut world = World::start(&[]).await;
    starting::starting_node_forwards_client_requests(&mut world).await;
    starting::a_node_that_dies_while_it_verifies_starts_again(&mut world).await;
    starting::rows_that_are_found_damaged_late_are_rebuilt(&mut world).await;
    starting::a_node_that_starts_without_a_link_has_all_that_it_had(&mut world).await;
    starting::when_all_start_at_once_the_first_that_is_verified_leads(&mut world).await;
    starting::a_node_that_still_indexes_sends_searches_on(&mut world).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "tier long"]
async fn cluster_survives_full_disks() {
    let mut world = World::start(&[]).await;
    disk_space::leadership_moves_to_a_node_with_disk_space(&mut world).await;
    disk_space::full_disks_stop_writes_but_not_reads(&mut world).await;
    disk_space::follower_with_a_full_disk_pauses_and_catches_up(&mut world).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn operator_commands_report_cluster_health() {
    let mut world = World::start(&[]).await;
    doctor::the_doctor_finds_nothing_bad_in_a_healthy_cluster(&world).await;
    doctor::health_and_endpoint_report_working_nodes_and_the_leader(&world).await;
    doctor::status_reports_ages_and_the_answering_node(&world).await;
    bench::a_benchmark_writes_nothing_into_a_cluster_of_patients(&world).await;
    doctor::stopped_node_is_detected_and_reported(&mut world).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "tier long"]
async fn cluster_survives_a_faulty_disk_and_clock() {
    let mut world = World::start(&[]).await;
    server::a_disk_that_is_full_or_cannot_be_written_costs_one_node(&mut world).await;
    server::leader_with_a_wrong_clock_steps_down_and_is_reported(&mut world).await;
    clocks::clocks_that_were_hours_ahead_stop_no_write(&mut world).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn image_copies_are_repaired_and_collected() {
    let mut world = World::start(&image_keeping::SETTINGS).await;
    image_keeping::a_bit_that_flips_in_ten_files_is_found_and_healed(&world).await;
    image_keeping::a_file_that_somebody_removed_comes_back(&world).await;
    image_keeping::a_directory_that_is_lost_while_its_node_runs_is_filled_again(&world).await;
    image_keeping::a_node_that_was_away_and_lost_its_disk_catches_up(&mut world).await;
    image_keeping::only_unreferenced_chunks_are_deleted(&world).await;
    world.cluster.digests_agree().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_cluster_under_faults_keeps_its_promises() {
    let mut world = World::start(&["raft.snapshot_entries=100"]).await;
    faults::with_the_link_between_the_units_cut_both_go_on_through_the_third(&world).await;
    links::every_node_reports_a_cut_link_until_it_is_restored(&world).await;
    links::a_node_that_is_down_is_no_cut_link(&mut world).await;
    faults::stopping_leader_hands_over_and_logs_it(&mut world).await;
    faults::last_running_node_stops_without_waiting(&mut world).await;
    faults::a_call_does_not_wait_for_a_frozen_node(&world).await;
    faults::read_is_answered_only_after_it_is_journaled(&mut world).await;
    faults::a_watch_goes_on_through_the_loss_of_its_node(&mut world).await;
    faults::new_certificates_are_taken_and_bad_ones_are_not(&world).await;
    faults::acknowledged_writes_survive_failover_and_a_full_power_cut(&mut world).await;
    faults::a_node_that_was_away_catches_up_from_a_snapshot(&mut world).await;
    faults::a_unit_without_its_root_slot_votes_and_serves_no_content(&mut world).await;
    faults::unsafe_node_refuses_to_start(&mut world).await;
    faults::a_join_token_lets_one_node_in_once(&mut world).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "tier long"]
async fn runbook_recovers_a_lost_quorum() {
    let mut world = World::start(&[]).await;
    let lost = quorum::lose_two_units_with_unreplicated_writes(&mut world).await;
    quorum::runbook_recovers_the_quorum(&mut world, &lost).await;
    quorum::members_of_the_old_incarnation_are_refused_and_stop(&mut world).await;
    world.cluster.digests_agree().await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "tier long"]
async fn a_cluster_changes_its_certificates() {
    let mut world = World::start(&[]).await;
    certificates::nodes_renew_where_the_ca_is_kept(&world).await;
    certificates::revoked_certificate_is_refused_by_every_node(&world).await;
    certificates::the_root_is_changed_under_load(&world).await;
    world.cluster.digests_agree().await;
    certificates::expired_certificates_on_all_nodes_stop_the_cluster_and_lose_nothing(&mut world).await;
    world.cluster.digests_agree().await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "tier long"]
async fn a_cluster_changes_its_members() {
    let mut world = World::start(&[]).await;
    upgrade::a_new_cluster_begins_at_the_newest_level(&world).await;
    let (load, images) = members::cluster_grows_to_five_despite_a_leader_crash(&mut world).await;
    members::unsafe_or_stale_membership_change_is_refused(&world).await;
    members::cluster_shrinks_to_three_despite_a_follower_crash(&mut world).await;
    members::never_two_leaders_in_a_term(&world);
    members::removed_node_is_refused_by_all_members(&mut world).await;
    let started = members::a_script_with_tokens_replaces_a_unit_that_burned(&mut world, &load).await;
    members::nothing_was_lost(&world, load, &images, started).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "tier long"]
async fn a_node_joins_by_mistake() {
    members::a_node_that_is_removed_right_after_joining_stops(&mut World::start(&[]).await).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_cluster_is_upgraded_node_by_node() {
    let mut world = upgrade::start_at_old_level().await;
    let load = upgrade::start_load(&world).await;
    upgrade::every_node_can_downgrade_before_finalization(&mut world).await;
    upgrade::finalization_needs_every_node_to_support_the_level(&mut world).await;
    upgrade::afterwards_the_old_program_is_refused_and_changes_nothing(&mut world).await;
    upgrade::joining_node_must_support_the_format_level(&mut world).await;
    upgrade::nothing_was_lost(&world, load).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "tier long"]
async fn running_survivor_recovers_the_quorum() {
    let mut world = World::start(&[]).await;
    survivor::quorum_recovery_is_refused_while_a_majority_answers(&mut world).await;
    survivor::running_survivor_recovers_with_all_its_data(&mut world).await;
    survivor::recovery_is_audited_and_old_members_are_refused(&mut world).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "tier long"]
async fn members_lose_their_disks() {
    let mut world = World::start(&[]).await;
    wiped::a_leader_and_then_a_follower_lose_their_disks(&mut world).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "tier long"]
async fn a_cluster_replaces_a_voter_by_itself() {
    let mut world = World::start(&["members.replace_silent_after=20s"]).await;
    wiped::a_voter_that_stays_silent_is_replaced_by_itself(&mut world).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "tier long"]
async fn corrupt_log_entries_are_detected() {
    let mut world = World::start(&[]).await;
    damaged_log::cluster_survives_one_damaged_log_and_stops_with_two(&mut world).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_cluster_is_restored_from_its_archive() {
    use archive::{copies, drills, point_in_time, restore};
    let mut clinic = archive::BackupFixture::start(&["raft.snapshot_entries=100", "archive.interval=15min"]).await;
    point_in_time::archive_rebuilds_the_state_at_each_moment(&clinic).await;
    drills::without_a_copy_there_is_no_ransomware_drill(&clinic);
    copies::backup_manual_page_works_as_printed(&clinic);
    copies::an_unchanged_run_writes_almost_nothing_and_nothing_in_clear(&clinic);
    copies::only_operators_get_files_and_only_those_of_the_archive(&clinic).await;
    copies::a_full_disk_keeps_what_it_had(&clinic).await;
    archive::bucket::a_bucket_with_object_lock_holds_a_copy(&clinic).await;
    drills::a_drill_reports_stale_and_damaged_backups(&clinic).await;
    point_in_time::without_one_key_exactly_that_patient_is_unreadable(&clinic).await;
    restore::impossible_restore_is_refused_and_leaves_no_files(&clinic);
    restore::damage_is_replaced_or_listed(&clinic);
    restore::a_restore_that_is_killed_is_repeated(&clinic);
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
    copies::a_fat32_disk_is_refused_on_the_first_day(&clinic);
    copies::a_capped_copy_takes_its_time_and_survives_a_pulled_disk(&mut clinic).await;
    archive::extract::an_extract_is_imported_into_another_cluster(&mut clinic).await;
    drills::a_month_later_drills_run_by_themselves_and_the_disk_is_missed(&mut clinic).await;
}
