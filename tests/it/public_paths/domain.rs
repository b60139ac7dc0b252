//! The released paths of `plantao_domain`.

released! {
    plantao_domain: Actor ActorId Applied AppointmentId Changes ChunkId ClusterId ClusterTime Command ComputerId
        ConsentId CopyId DiskId Envelope ImageId ImportId Interval JournalId KeyId LogId MatterId MemView NodeId Outcome
        Overlay ParseDigestError ParseIdError PartDigest PatientId PractitionerId RecordId Rejection RequestId RestoreId
        Role RoomId Sealed StoreIncarnation UnitId UploadId View ViewFault apply early_answer foresee is_allowed
        stays_in;
    plantao_domain::access: Decision Scope decide scope;
    plantao_domain::agenda: AmendAppointment Amendment Block BlockTime Earlier GivenBooking LENGTH_MS_MAX Overlap
        PutAppointment RETURNED_MAX Returned Slot blocks check_in first_overlap holders is_retired is_step takes_slot;
    plantao_domain::archive: BeginDrill COPY_NAME_BYTES_MAX CopyContent CopyEvent CopyKind CopyMedium CopyRow
        DRILL_MS_MAX DrillResult DrillRow EndDrill EndImageWait FINDING_BYTES_MAX FirstNode GIVEN_UP_MAX GiveUpChunks
        LEVEL_OF_DRILLS Measure NoteCopy PLACE_BYTES_MAX ReportCopy Scenario Verdict begin_image_wait give_up
        prepare_restore reason_of_restore restored_at without_image_wait without_mail;
    plantao_domain::audit: Action AuditEntry AuditRun ChainFault Module OPENED_MS_MAX Object READS_MAX ReadNote
        agendas_showing entry_digest verify_chain;
    plantao_domain::bounds: CONTENT_BYTES_MAX MEMBERS_MAX NO_TOKEN REASON_BYTES_MAX;
    plantao_domain::certificates: Admit BATCH_MAX Certificate CertificateRow LEASE_DAYS LEVEL Lease LeaseClock NoteUse
        Revoke Validity;
    plantao_domain::clock_ahead: NoteTimeOfDay;
    plantao_domain::cluster: ClusterRow JoinTokenRow NODES_MAX NodeDescription NodeRow;
    plantao_domain::codec: DecodeError ENTRY_BYTES_MAX ROW_BYTES_MAX decode_envelope decode_outcome decode_row
        encode_envelope encode_outcome encode_row stamp stamped_at;
    plantao_domain::command: Actor AppointmentState Batch Command Description Earlier Envelope GivenBooking Grouping
        KeyOwner Overlap Part Purpose ReadNote Returned Role Sealed Slot Tag Through WrappedKey;
    plantao_domain::computers: Account Add Admission AllowPruning Arrival AskHandover COMPUTERS_MAX Change
        CollectSecrets ComputerRow Content DecideHandover DeleteFile ExpireFiles FILE_BYTES_MAX FileKind FileName
        FileRow Flaw Handover LOST_MAX NewContent NoteCopied NoteLost NoteServer PRUNING_MS_MAX QUOTA_BYTES_MIN Remove
        Renew ReportComplete ReportFailure RestoreDeleted SMALL_FILE_BYTES_MAX ServerRow Snapshot Standing State
        StoreFile admit can_advance carry_over check_account copied_below first_key_number is_expiry_due snapshots
        waiting;
    plantao_domain::computers::rows: Account Arrival ComputerRow Content Copied Damage Deletions FileKind FileName
        FileRow Flaw Handover ServerRow arrivals computer computers file files servers;
    plantao_domain::consents: NoteObjection PURPOSES_MAX covers covers_now;
    plantao_domain::digest: CHAIN_START chain of_bytes;
    plantao_domain::directory: Entry EntryId Rename SetUnitZone;
    plantao_domain::door: Browser BrowserStanding Door JudgeBrowsers NoteBrowser NoteDoorUse Ports RenewDoor;
    plantao_domain::door::rows: BROWSERS_MAX Browser BrowserStanding Door Ports VISITS_MAX Visit browser browsers door
        visits;
    plantao_domain::id: ActorId AppointmentId ChunkId ClusterId ComputerId ConsentId CopyId DiskId ImageId ImportId
        JournalId KeyId LogId MatterId NodeId ParseDigestError ParseIdError PartDigest PatientId PractitionerId RecordId
        RequestId RestoreId RoomId StoreIncarnation UnitId UploadId;
    plantao_domain::images: BackupUpload CHUNK_BYTES COPIES_WANTED ChunkEntry ChunkEpoch Copies FRAME_BYTES Holder
        Holders IMAGE_BYTES_MAX IMAGE_CONTENT_BYTES_MAX ImageStatus KIND_OF_TERM LEASE_MS_MAX LEASE_MS_MIN ManifestPart
        MediaType NewImage OPEN_UPLOADS_MAX PARTS_MAX PART_CHUNKS_MAX PART_OF_THUMBNAIL PLACEMENT_NODES_MAX RECEIPTS_MAX
        RESTORABLE_MS Receipt Reinstate SITES_MIN Shelf THUMBNAIL_BYTES_MAX UPLOAD_MS_MAX Withdraw chunk_count fits
        gc_epoch is_limited_to_terms may_unlink needs_consent opens_term part_count part_digest read_block stored_bytes;
    plantao_domain::imports: BeginUndo Deed Detail EVERY_MS_MAX Fate HeldVerdict HoldItem Left Named NoteErasedLabel
        NoteImport NoteLabel NoteOrigin NoteSource Origin SettleHeld Standing Subject Undo WithdrawPatient all_notes
        bearer block_standing current_subject is_erased_or_hidden is_source_name named standing;
    plantao_domain::layout: CHANGES_MAX LayoutRow MemberChange Preview REASON_BYTES_MAX Replacement Standing StandingRow
        Standings VOTERS_SAFE_MIN after is_removed preview standings units voters;
    plantao_domain::lead: DRAINED_MAX HISTORY_MAX HandoverRow LeadCause LeadChange LeadKind LeadPolicy Leadership
        LeadershipRow PAUSE_MS_MAX Pause REASON_BYTES_MAX SCHEDULE_MS_MAX SCHEDULE_WINDOW_MS Schedule;
    plantao_domain::lock: Lock LockRow NoteLock Order OrderLock;
    plantao_domain::lock::rows: Lock LockRow Order lock order_of;
    plantao_domain::notices: Incident Mail NoteSent NoteServed Notice Outage Password QueueNotice Security Sensitive
        SensitiveChange Stoppage Turn stoppages;
    plantao_domain::outcome: Field Outcome PartOutcome Rejection Resource What;
    plantao_domain::oversight: AddEntry Affected Alert AlertKind AlertRow CopyRow Decision DeclareCountry EndCopy
        EntryRow Grantee HOME_COUNTRY Holiday IncidentRow LEVEL_DECLARATIONS Matter NoteExported NoteUse OpenCopy
        OpenIncident Peak Phase Residence ReviewAlert ReviewRow Scope SetBasis SetSettings SetStatement Settings
        SignReview Signed Step TEXT_BYTES_MAX Use Watch affected bases basis entries grantees is_raised matter matters
        outgrown peak_before residence reviewed settings statement watch;
    plantao_domain::patients: Merge TOKENS_MAX;
    plantao_domain::people: Amend Authenticate BreakGlass Change Column Duties Factor Invite LOCKOUT_MS Manage NoteName
        Proposal ReviewEmergency Settle Step is_staff may_open_chart oversees;
    plantao_domain::people::programs: Grant IssueToken ManageProgram ProgramRow ProgramStep Proposed TOKEN_MS program
        programs without_secrets;
    plantao_domain::planted: Bug MARK planted;
    plantao_domain::privacy: Basis Cancel Chosen Confirm CountMinutes DRAINED_MS_MAX DeclareDestroyed DeclareStolen
        Erase ErasureRow FORMER_COMPUTER HoldRow Holder Interruption LISTED_MAX LiftHold Listed LoadList NoteDrained
        PATIENTS_MAX Release Request Retention SetHold SetRetention SignList Stage Sweep WAIT_DAYS carry_over
        erase_listed expired first_lifter hide holders is_changed_since is_waiting note_last_update note_oldest_keys
        note_source replace_computer retention stop_waiting undrained_units;
    plantao_domain::provisional: Action Held Manner NoteDelivery Origin Resolve STEPS_MAX ServeUnit Topic VERSION_MIN
        Verdict has_lost_access;
    plantao_domain::purge: NotePurged PurgeRow Purged purged wanted;
    plantao_domain::records: Withdraw;
    plantao_domain::recovery: ClusterRow FIRST_INCARNATION RECOVERIES_MAX Recovery RecoveryRow;
    plantao_domain::retirement: Retire;
    plantao_domain::rotation: Cancel Cause Confirm NotePaper NoteRoot Propose REWRAP_KEYS_MAX Rewrap RotationRow Stage
        Switch WAIT_DAYS keys_to_rewrap restore;
    plantao_domain::rows: Access AgendaCursor AgendaEntry AgendaOf AgendaShow Amount AppointmentRow
        AppointmentVersionRow AuditFilter AuditFrom AuditPlace AuditScan CHART_YEARS_MIN Certificate CertificateRow
        ChunkRow ClusterRow ConsentRow ConsentVersionRow CopyContent CopyKind CopyMedium CopyRow DRILL_MS_MAX Detail
        Drained DrillResult DrillRow EmergencyRow ExpectedChunks ExpectedCursor ExpectedRow Fate HandoverRow HeldKey
        HeldReason HeldRecord HeldRow HeldShelf ImageCursor ImageRow ImagesHead ImportItem ImportMark ImportRow
        ItemCursor JoinTokenRow KeyOwner KeyRange LEASE_DAYS LEVEL_OF_VERSIONS LayoutRow LeadCause LeadKind LeadPolicy
        Leadership LeadershipRow Lease LeaseClock LengthClass ListSignature Mail Measure MemberChange NODES_MAX
        NetworkKeys NodeDescription NodeRow Notice OPEN_TITLES_MAX ObjectionRow Occupancy OnErasure Origin Outage
        PAGE_ROWS_MAX PATIENT_KEYS PartOf PartRow Password PatientRow PatientTokenRow PatientVersionRow Pause PendingRow
        PersonRow PlacedChunk PlacedChunks PractitionerRow PrivacyHead Purpose ROW_KINDS ReceiptRow RecordCursor
        RecordRow RecordVersionRow Recovery RecoveryRow Reencoded Replacement RestoreRow ResultRow RoomRow RowKind
        SCHEDULE_WINDOW_MS SOURCES_MAX Scenario Schedule Security Service Shortfall SourceMemory SourceNotes SourceRow
        Standing StandingRow StepRow StoreOf StoreRow StoredOutcome StoredSource Subject TITLE_BYTES_MAX Ticket
        TombstoneRow Topic TrailHead UnitRow UploadRow UploadState Validity Verdict WaitingItem Withdrawal WrappedKey
        agenda agenda_entries agenda_key agenda_range appointment appointment_key appointment_version
        appointment_version_key archive_copies archive_copy_key asserted_name audit audit_by_patient_key
        audit_from_sequence audit_index_at audit_key audit_newest audit_of_patient audit_place_of audit_scan
        awaits_images certificate certificate_key certificates chunk_key closed_uploads cluster cluster_key consent
        consent_by_patient_key consent_key consent_version consent_version_key consents_of_patient data_key data_key_key
        data_keys destroyed_at document_by_patient_key document_by_unit_key documents_of_patient documents_of_unit
        drained drill drill_key drills emergencies epoch_key epoch_key_key erased_keys erasure erasures every_node
        every_patient expected expected_key expected_row expired_uploads failed_sign_ins forgotten_copies handover
        handover_key has_objection held held_of_patient hold holds home_unit image image_by_patient_key
        image_by_unit_key image_claim image_claim_key image_key images images_head images_head_key images_of_patient
        images_of_unit import import_item import_items import_mark imports incident incidents is_erased is_given_up
        is_hidden is_named is_paper_check_due is_put_once is_uploading is_withdrawn join_token join_token_key
        join_tokens journal_key journal_last key_rows layout layout_key lead_policy lead_policy_key leadership
        leadership_key leaderships lease_clock level level_key live_store long_bookings long_bookings_key mail
        network_data_keys network_keys network_keys_key node node_key nodes open_erasures open_uploads
        open_uploads_of_patient outages outbox outcome outcome_expiry_key outcome_key owner_key paper_checked_at
        paper_made_at part part_key parts parts_of_chunk patient patient_key patient_token_key patient_version
        patient_version_key patients patients_by_token pending_item pending_items pending_steps people person person_key
        practitioner practitioner_by_unit_key practitioner_key practitioners privacy_head receipt receipt_key receipts
        record record_by_patient_key record_key record_version record_version_key records_of_patient recovery_slot
        recovery_slot_key regular_sources request_result restore restore_key rewrap_cursor room room_by_unit_key
        room_key rooms root_held rotation safe_since same_person sensitive_changes served_unit source_memories
        source_memory standing standing_key standings stolen_at store store_incarnation store_incarnation_key store_key
        stores successor tombstone tombstone_key tombstones trail_head trail_head_key undecided_erasure_of unit
        unit_by_slug unit_key unit_slug_key unit_zone units upload upload_by_patient_key upload_closed_key upload_key
        upload_lease_key uploads waiting_items window_bytes;
    plantao_domain::rows::prefix: AGENDA ALERT_MARK APPOINTMENT APPOINTMENT_VERSION ARCHIVE_COPY ASSERTED_NAME AUDIT
        AUDIT_BY_DAY AUDIT_BY_PATIENT BLOCKS BROWSER CERTIFICATE CHUNK CLUSTER COMPUTER CONSENT CONSENT_BY_PATIENT
        CONSENT_UNDONE CONSENT_VERSION DATA_KEY DESK DESTROYED DOCUMENT_BY_PATIENT DOCUMENT_BY_UNIT DOOR DOOR_VISIT
        DRAINED DRILL EMERGENCY EPOCH_KEY ERASED_KEY ERASURE ERASURE_OF_PATIENT EXPECTED FAILED_SIGN_INS FORGOTTEN_COPY
        GIVEN_UP HANDOVER HOLD IMAGE IMAGES_HEAD IMAGE_BY_PATIENT IMAGE_BY_UNIT IMAGE_CLAIM IMAGE_WAIT IMPORT
        IMPORT_BY_TIME IMPORT_HELD IMPORT_ITEM IMPORT_LABEL IMPORT_MARK IMPORT_MEMORY IMPORT_SOURCE IMPORT_WAITING
        INCIDENT INCIDENT_ENTRY JOIN_TOKEN JOURNAL LAYOUT LEADERSHIP LEAD_POLICY LEASE_CLOCK LEVEL LOCK LONG_BOOKINGS
        MAIL MATTER NETWORK_KEYS NODE NOTICE OBJECTION OUTAGE OUTCOME OUTCOME_EXPIRY PAPER_CHECKED PART PATIENT
        PATIENT_TOKEN PATIENT_VERSION PENDING PENDING_BY_UNIT PENDING_STEP PERSON PRACTITIONER PRACTITIONER_BY_UNIT
        PRIVACY_HEAD PROGRAM PROGRAM_PEAK PURGE PURGED RECEIPT RECORD RECORD_BY_PATIENT RECORD_VERSION RECOVERY_SLOT
        REPOSITORY_ARRIVAL REPOSITORY_COPIED REPOSITORY_DELETED REPOSITORY_FILE REPOSITORY_IN_USE REPOSITORY_SERVER
        REQUEST_RESULT RESIDENCE RESTORE REVIEWED REWRAP_CURSOR ROOM ROOM_BY_UNIT ROOT_HELD ROTATION SAME_PERSON
        SENSITIVE_CHANGE SERVED_UNIT STANDING STORE STORE_INCARNATION TIME_OF_DAY TODO_REMARK TOMBSTONE TRAIL_HEAD
        TRANSFER_BASIS UNEXPOSED_EPOCH UNIT UNIT_SLUG UNIT_ZONE UPLOAD UPLOAD_BY_PATIENT UPLOAD_CLOSED UPLOAD_LEASE
        WAIT_CLOCK;
    plantao_domain::separation: mixed_since;
    plantao_domain::time: ClusterTime Interval;
    plantao_domain::time_of_day: TimeOfDayRow time_of_day;
    plantao_domain::todo: Decision Remark SettleTodo done_at remark remarks;
    plantao_domain::upgrade: Capability LEVEL_APPROVALS LEVEL_DOOR LEVEL_DOUBTS LEVEL_FIRST LEVEL_HISTORIES LEVEL_LOCK
        LEVEL_NEWEST LEVEL_PEOPLE LEVEL_PROGRAMS LEVEL_RESTORES LEVEL_SMALL_ROWS LEVEL_TIME_OF_DAY LEVEL_UPKEEP LevelRow
        Leveled PROGRAMS_MAX admits level level_needed level_of_new_network nodes reached_at;
    plantao_domain::view: Changes MemView Order Overlay Row View ViewFault range_over;
    plantao_domain::waits: DAY_MINUTES STEP_MINUTES minute;
}
