//! The released paths of `plantao_text`.

released! {
    plantao_text: CertificateSay CopiesOfNode CutLink Finding Lang LeadSay LeadWord Named ProvedKind Say Slot Word
        decimal size span;
    plantao_text::alerts: ALERTS Alert find;
    plantao_text::archive: ArchiveSay ArchiveWord;
    plantao_text::audit: deed told;
    plantao_text::codes: Code all find;
    plantao_text::desk: DeskWord affected alert_charts alert_lockout alert_night alert_refused alert_sign_ins
        alert_two_places alerts_wait ask_basis ask_cancel_copy ask_close ask_country ask_own_country ask_remove_basis
        ask_sign basis_of below_level confirm_place copy_exported copy_requested country_not_recorded days_late
        days_left drafts_are_not_sent due_today duty_alerts duty_closing duty_copy duty_declaration duty_notices
        duty_practice duty_residency duty_review duty_statement duty_supplement next_close next_decide next_declaration
        next_notices next_scope next_supplement night_hours no_mail nothing_due only_own_units place_lacks_basis
        practice_sends_nothing record_basis record_lacks review_kept review_next review_signed review_today scope_actors
        scope_lost scope_lost_with_keys sheet_has_contacts small_cells_left_out statement_lacks unused_certificates;
    plantao_text::disks: all_written authenticators_of_then chunks_dead chunks_in_use chunks_removed chunks_waiting
        clone_found copying done failed failure_not_noted most_chunks_dead mounted_already no_chunk_removed outbox_left
        plain_folder remove_chunks shared_folder starts_by_itself unconfirmed waiting write_on_disk;
    plantao_text::doctor: OwnCase of_node of_tool subject;
    plantao_text::door: caa_record close_anyway closed in_use lack not_ready not_revoked open opened opening programs
        ready staff suggestion;
    plantao_text::erasure: ErasureWord ask_cancel ask_destroyed ask_load ask_no_list ask_release ask_stolen ask_years
        awaits_units changed_since_restore clean_sources complete complete_but_stolen copy_updated copy_waits doubted
        incomplete keep_list lift_on_page list_unchecked no_report_yet node_waits pending_items request_on_page restored
        unnamed_source unused_waits;
    plantao_text::exits: meaning;
    plantao_text::faults: help what;
    plantao_text::gaps: awaits_clinician cut_off held_import own_unit pending same_cpf separated silent_unit undelivered
        unknown;
    plantao_text::help: Frame Misunderstood portuguese;
    plantao_text::help_groups: alias check daily data lead machines more privacy recover tool;
    plantao_text::histories: HistorySay Summary;
    plantao_text::hub: all_lost lost no_invitation nobody_calls not_joined relayed relaying replace;
    plantao_text::images: index_left_out no_thumbnail scan_kept_as_term treatment_only unconfirmed_patient
        without_consent;
    plantao_text::import: ImportWord Medium Problem field format item_kind meaning remedy status table_kind undo_step;
    plantao_text::import::say: and_more ask_decision ask_to_decide ask_undo at_most awaiting_clinician block_reasons
        blocks column columns_found denied done_in_part done_with_remarks dry_run dry_run_clean dry_run_with_problems
        duplicates encaixes erased_places examining file_read files_ignored files_of_format files_read held held_patient
        held_title how_to_get_refused how_to_match how_to_undo if_other if_same images_without_consent importing_again
        interrupted_run_stays known_units more_held more_imports new_names not_proven nothing_imported nothing_to_import
        nothing_to_read_back nothing_to_undo of_erased_patients only_kept passed_over patients_from_agenda problems
        problems_of_proof refused_list_title refused_listed refused_written see_other set_aside source_ended source_late
        source_on_time staying stored_in_doubt stored_item time_left undo_interrupted undo_title undoing undone
        undone_but undone_in_part unexplained unnamed_source;
    plantao_text::install: access_for_a_month access_named access_ready applicant ask_address ask_code
        ask_former_network ask_medium ask_name ask_network ask_paper calls_out_only catching_up caught_up finished
        how_to_use invite joined keys_beside_data keys_on_system_disk lease_expired lease_lapsed lease_left
        lease_provisional lease_revoked lease_valid leased maybe_behind_nat network_ready none_may_fail not_recorded
        only_relay page_at page_inside_ipv6 page_missing page_not_local page_process paper port_silent resuming
        runs_without_systemd script_sends_code service_enabled show_code waiting_for_call waiting_for_start without_host
        wrong_paper;
    plantao_text::keys: ask_again ask_begin ask_cancel ask_current ask_former ask_has_paper ask_medium ask_new
        assumed_no_exposure attach_one attach_outdated awaits_manager awaits_paper carry_over change_bucket
        change_key_files change_mail change_root check_due check_stick checklist destroy_former does_not_fit issue_anew
        keep_both keep_former nodes_purge not_begun one_holder only_paper_under_way paper_fits paper_in_file
        paper_in_use paper_name paper_without_date reset_people rewraps run_drill starts_anew stick_created
        stick_missing stick_pending stick_reencrypted stick_unprotected then_repeat unit_answers unit_is_silent
        units_get_key waits write_on_paper;
    plantao_text::links: Hub bridged cut direct heading hub hub_during_cut hub_of_some out_of_sight relayed reverse
        silent;
    plantao_text::lock: Closure;
    plantao_text::lock::machine: added ask_card ask_lock card card_in_file card_only card_opened card_replaced
        card_right destroy_stick kept_by key_left moving_keys no_keeper old_keys operator_revoked other_card
        recommendation replacing_certificates service_process stick_forgotten turned_off;
    plantao_text::lock::mail: opened opened_by_card refused;
    plantao_text::lock::theft: by_card by_keeper card_unseen had_no_lock last_open locked locked_means never_heard
        no_computer no_visits nobody not_locked not_locked_means not_opened old_keys old_keys_means only_browsers opened
        refused running silent_keepers unasked unblocked unknown visit visits visits_advice visits_incomplete;
    plantao_text::lock::tool: LockWord allowance_missed allowed block_missed blocked by_card by_keeper how_to_lock
        last_opening name_the_time never_opened no_keeper no_router not_logged not_opened old_keys open_at opened
        some_keeper states stays_blocked still_open unknown;
    plantao_text::machines: browsers_trust_anew not_known own_is_exchanged own_is_revoked revoke_later revoked
        root_key_stays still_sealed will_revoke;
    plantao_text::members: MembersSay Rank Waits;
    plantao_text::notices: BY_MANAGER BY_OFFICER BY_OPERATOR COMPUTER_REMOVED DOOR_CLOSED DOOR_OPENED DOOR_USED
        ERASURES_LISTED ERASURE_CANCELLED ERASURE_LIST_FILE ERASURE_REQUESTED ERASURE_WAITS HANDED_OVER HANDOVER_ASKED
        KEYS_ROTATED MAIL_CHANGED MAIL_ENDED MANAGER_DUTIES_CHANGED MANAGER_ENDED MANAGER_RESET OWN_DUTIES_CHANGED
        PROGRAM_CONFIRMED PROGRAM_ENDED PROGRAM_PROPOSED PRUNING_ALLOWED ROTATION_CANCELLED ROTATION_PROPOSED
        ROTATION_WAITS Sensitive Step TEST Trouble UNSTABLE ended left_to_do node_left report sensitive_change step
        whom_to_call works_without;
    plantao_text::outbox: OutboxWord accepting ask_discard blocked cut_off_too_long delivering files_saved_provisionally
        full how_to_apply how_to_close_loss how_to_discard how_to_rebook import_incomplete keep_the_disk level_too_low
        lost_period mirror_fails more_entries no_answer no_unit not_imported not_yours old_copy open_items
        saved_provisionally sealed see_delivery see_item shows_forecast to_merge to_review told turned_off
        unit_is_silent unknown_request without_content;
    plantao_text::oversight: BACKUPS_RETENTION FAILED_SIGN_INS IncidentFacts LOCKOUT MANY_CHARTS MANY_CHARTS_BY_PROGRAM
        NIGHT PRACTICE_OWED REFUSED_READS REVIEW_OWED STAFF_RETENTION TRAIL_RETENTION TWO_PLACES Unusual alert copy_owed
        deadline declaration_owed notices_owed patient_retention reminder retention_in_english supplement_owed;
    plantao_text::processes: ask back in_pause last_report missing no_page not_back nothing_outdated obstacle page_of
        page_silent pauses plan planned refused restarting silent support_lacks support_written too_old unsafe_now
        untouched;
    plantao_text::protect: ProtectWord account_renewed after_repair ask_manager ask_remove awaits_manager awaits_page
        copies_follow do_first_backup do_look_at_computer do_look_at_links do_raise_quota do_read_log do_renew do_repair
        files_restored files_were_lost handover_confirmed handover_waits install_linux install_windows is_incomplete
        is_removed last_protected look_at_snapshots may_prune may_undelete no_computers no_sources nothing_complete
        nothing_protected on_computer on_windows pruning_ended reads_as_of reads_last_protected renew_after_rotation
        reopened repair_does rotation_stops run_restore schedule_stays stop_schedule takes_snapshot terms_changed
        then_prune time_left try_policy;
    plantao_text::protection: BackupFault Certificates Computer ComputerFault Copies Drill Facts LeftOut Line People
        Source UNKNOWN duration left_to_do;
    plantao_text::quorum: QuorumSay;
    plantao_text::reasons: portuguese sentence;
    plantao_text::remarks: ask_smtp_password asserted booked_twice bookings_unchecked days end_person former_names
        invitation lacking lag life_left mail_accepted mail_off mail_set mail_waiting merge merged_into named_then
        needs_authenticator needs_second no_lag no_majority nobody_confirms only_node other_address outage page_retired
        probable_duplicate proposed record_withdrawn reset_the_others retired still_trying time_zones too_few_copies
        too_few_nodes undo_by_older_node undo_keeps_merge undo_needs_certificate whole_network years;
    plantao_text::restore: Counts Obstacle RestoreSay;
    plantao_text::rotation: copy_stick left operators_left own_renewed own_roots page_of pages_behind root_unchanged;
    plantao_text::runbook: Network Page Place pages;
    plantao_text::see: Happened See SeeWord;
    plantao_text::todo: MONTHLY STICK accepted accepted_count accepted_until check_id month_done month_failed
        not_acceptable not_decided not_listed nothing only_a_folder or_accept placeholder pointer renewal_id risk soon
        step_failed step_passed stopped summary then_tick ticked ticks_itself today unconfirmed;
    plantao_text::todo::items: awaited by_changed_access by_restore cancelled_erasure certificates
        computer_before_restore copies drill_after_rotation emergencies erased_on_copy erased_on_removed
        erased_on_untracked few_voters former_keys former_paper hidden_patients monthly never_protected new_certificates
        no_backup no_backup_since_restore no_directory no_drill no_mail no_majority no_unit old_script other_secrets
        outdated paused removed_unit reviews silent silent_without_majority slow_drill staff_would_stop stick
        stolen_unit two_roots unfinished_upgrade unheard unknown_paper unless_unopened;
    plantao_text::upgrade: UpgradeSay;
}
