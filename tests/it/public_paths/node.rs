//! The released paths of `plantao_node`.

released! {
    plantao_node::admin: About AdminServices ArchiveServices CertificateServices KeyServices LeadServices
        MembersServices OutboxServices ProofServices QuorumServices UpgradeServices;
    plantao_node::api: ComputerServices ConditionServices ImageServices OutboxServices OversightServices PublicServices
        RepositoryServices Serving add_reflection;
    plantao_node::api::convert: audit_entry error_status normal role token typed;
    plantao_node::app: Addresses App Core Platform Storage Store certificates check_start log_identity owner
        passphrase_cost slot_secret storage_key;
    plantao_node::archive: ArchivePeers ArchiveSender ArchiveSettings Archiver ArchiverOptions Erasures Giver Loss Paper
        Parts PeerArchiveService ReadError Replayed Secret Sources State Status chunks_of_image chunks_of_upload replay
        scratch_state tag_of_restore;
    plantao_node::chunks: ChunkDirectory ChunkSettings ChunkStore ContentType DirectoryOptions Fault Figures
        FileObserver Found GetError HeldChunk HeldSummary LinkSettings OpenStoreError PARTITIONS Presence PutError
        Receipt Removal RemoveError SetDigest Witness partition_of;
    plantao_node::chunks::bucket: TokenBucket;
    plantao_node::chunks::calendar: Calendar CalendarFault Cap DAY_MINUTES DayMinute LinkCaps;
    plantao_node::chunks::challenge: CHALLENGE_CHUNKS_MAX Possession SAMPLE_CHUNKS Sample TooManyChunks answer proof;
    plantao_node::chunks::checks: reencode;
    plantao_node::chunks::content_type: ContentType DICOM_PREAMBLE_BYTES SNIFFED_BYTES describe has_dicom_preamble
        zero_dicom_preamble;
    plantao_node::chunks::directory: ChunkDirectory DirectoryOptions Figures Presence QUARANTINE_COUNT_MAX Receipt
        Removal;
    plantao_node::chunks::disk_identity: disk_of;
    plantao_node::chunks::ingest: CHUNK_PLAINTEXT_BYTES Cutter Declared IMAGE_BYTES_MAX IngestError Slice Whole slices;
    plantao_node::chunks::lanes: Backlog Lane Lanes Waiting;
    plantao_node::chunks::layout: Found reencode;
    plantao_node::chunks::placement: CANDIDATES_MAX COPIES_MAX Candidate Refusal Rules SITES_MIN place;
    plantao_node::chunks::scrub: Scrub ScrubOptions Step;
    plantao_node::chunks::set_digest: PARTITIONS SetDigest partition_of;
    plantao_node::chunks::store: ChunkStore;
    plantao_node::chunks::thumbnail: EDGE_PIXELS_MAX Making SOURCE_BYTES_MAX ThumbnailError Thumbnailer Turn serve
        thumbnail;
    plantao_node::chunks::zone: UnknownZone Zone;
    plantao_node::clock: Clock ScriptedClock SharedClock SystemClock;
    plantao_node::cmd: ConfigArguments main;
    plantao_node::cmd::check_config: CheckConfig run;
    plantao_node::cmd::console: Console;
    plantao_node::cmd::demo: DemoOptions run;
    plantao_node::cmd::examples: CHECK_CONFIG COMPLETION DEMO EXTRACT INIT INSPECT JOIN LOCK LOCK_ADD LOCK_CARD
        LOG_COPIES MAN PROBE QUORUM QUORUM_RECOVER QUORUM_SHOW RELAY RESTORE ROOT RUN SETUP UNLOCK UNSEAL VERIFY;
    plantao_node::cmd::exit: DAMAGED FAILED USAGE;
    plantao_node::cmd::extract: Extract run;
    plantao_node::cmd::init: Init begin run;
    plantao_node::cmd::inspect: Inspect Output Verify inspect verify;
    plantao_node::cmd::join: Join Joined Ticket join run;
    plantao_node::cmd::log_copies: LogCopies run;
    plantao_node::cmd::manual: Completion Shell WriteManual completion man;
    plantao_node::cmd::probe: Probe run;
    plantao_node::cmd::quorum: Quorum run;
    plantao_node::cmd::restore: Restore run;
    plantao_node::cmd::run: Run run;
    plantao_node::cmd::unseal: Unseal run;
    plantao_node::config: Config Fault LimitSettings ListenSettings LoadError NodeSettings Origin Sources load
        reference;
    plantao_node::config::address: AddressFault check is_bare_name is_example is_loopback whole;
    plantao_node::consensus: Affiliation Ahead Announcement Begun ChangeError ClockWarning Connection Consensus
        DiskFault DiskSpace DiskSpaceTable DiskTimer ForwardError Forwarder HandoverDriver HandoverPlan HeaderError
        InboundError LeaderPreference LeaderTasks LinearizeError Link MemberStatus Network NotApplied Objection Orders
        Pace Parts PeerAddresses Program Progress ProposeError RaftSettings Reachability ReadError Recognition Role
        StartError Status Steering Stopped Succession Suspension Tenure Tenures TimedWrite TransferError Whereabouts
        Wishes ask_programs checkpoints is_removed snapshots take_leave watch_lead watch_links;
    plantao_node::consensus::agreement: SKEW_MAX;
    plantao_node::consensus::clocks: AGE_MAX PeerClock PeerClocks;
    plantao_node::consensus::convert: Affiliation ConvertError HeaderError reencode;
    plantao_node::consensus::convoy: GROUP_MAX;
    plantao_node::consensus::disk_space: DiskSpace DiskSpaceTable;
    plantao_node::consensus::forward: ForwardError Forwarder HOPS_MAX LinearizeError;
    plantao_node::consensus::handle: Consensus IN_FLIGHT_MAX NotApplied Parts ProposeError StartError Stopped;
    plantao_node::consensus::incarnations: Incarnations ask tell;
    plantao_node::consensus::leader_tasks: ClockWarning HandoverDriver HandoverPlan LeaderTasks Orders Steering;
    plantao_node::consensus::log_store: DecodeEntryError LogStore READ_BYTES_MAX proposal_of;
    plantao_node::consensus::membership: ChangeError LAG_MAX LeaderPreference TransferError Wishes;
    plantao_node::consensus::network: Network Peer;
    plantao_node::consensus::offline: OfflineMember OfflineMembership alone membership_of membership_of_state proposal
        state_alone unapplied_membership;
    plantao_node::consensus::pace: Pace;
    plantao_node::consensus::peer_memory: Connection Objection PeerMemory PeersFile Record Refused;
    plantao_node::consensus::profile: Preference Timers snapshot_distance;
    plantao_node::consensus::proposal_batch: GROUP_MAX;
    plantao_node::consensus::reachability: CUT_AFTER Link REPORT_AGE_MAX Reachability Told;
    plantao_node::consensus::recognition: Begun Recognition Reverted Suspended;
    plantao_node::consensus::state_machine: Applier ApplyError Progress SnapshotBuilder StateMachine;
    plantao_node::consensus::status: MemberStatus Role Status;
    plantao_node::consensus::steady: Clocks Deadline SteadyClock;
    plantao_node::consensus::types: Applied Entry EntryPayload LeaderId LogId Member Membership Metrics NodeId
        PROPOSAL_BYTES_MAX Proposal Raft Runtime Snapshot SnapshotMeta StoredMembership TypeConfig Vote;
    plantao_node::crypto: Context DataKey EpochKey JournalSeal KeyError Keyring Kind NewCluster OpenError Owner
        PassphraseCost PhraseError RecoveryPhrase RootKey SealedChunk SearchTerm Slot SlotError SlotFile SlotFileError
        SlotPurpose SlotSecret SlotSettings SlotSource SourceError SourceRules StorageKey StorageSeal UniqSource
        UnwrapError chunk_id frame_key_id open open_chunk seal seal_chunk slot_form;
    plantao_node::crypto::archive_seal: ArchiveKeys seal_file;
    plantao_node::crypto::chunk_seal: CHUNK_BYTES_MAX CHUNK_PLAINTEXT_BYTES_MAX SealedChunk chunk_id open_chunk
        seal_chunk;
    plantao_node::crypto::factors: Secrets code is_guessable;
    plantao_node::crypto::keyring: KeyError Keyring RECENT_KEYS_MAX SearchTerm;
    plantao_node::crypto::keys: EpochKey FIRST_EPOCH KEY_BYTES NewCluster RootKey StorageKey UnwrapError;
    plantao_node::crypto::light_seal: OVERHEAD_BYTES VERSION;
    plantao_node::crypto::process: CloseError close_to_others;
    plantao_node::crypto::recovery_phrase: PhraseError RecoveryPhrase;
    plantao_node::crypto::seal: ALGORITHM Context DataKey HEADER_BYTES Kind MAGIC OVERHEAD_BYTES OpenError Owner
        PADDING_STEP_BYTES PLAINTEXT_BYTES_MAX frame_bytes frame_key_id open seal;
    plantao_node::crypto::slot_file: LoadedSlot OtherCopy SlotFile SlotFileError;
    plantao_node::crypto::slot_source: PASSPHRASE_CHARACTERS_MIN SECRET_FILE_BYTES_MAX SECRET_KEY_BYTES SlotSecret
        SlotSource SourceError SourceRules;
    plantao_node::crypto::slots: PassphraseCost SLOT_BYTES SecretKind Slot SlotDamage SlotError SlotPlace SlotPurpose;
    plantao_node::crypto::storage_seal: JournalSeal StorageSeal;
    plantao_node::crypto::uniq: UniqSource;
    plantao_node::disk_space: free_bytes usable_bytes watch_disk_space;
    plantao_node::drill: BackupSample DRILLS_READ_MAX DrillOptions DrillSettings Drills Findings Order Record Sample
        Samples Served backup_files module_name signed_report;
    plantao_node::entropy: Entropy SharedEntropy SystemEntropy random;
    plantao_node::fuzzing: SnapshotId checkpoint chunk_checks chunk_incarnation identity journal_entry journal_segment
        log_run log_values mark meta_row normal page_token peer_calls peers snapshot_of snapshot_parts starts typed
        watermark;
    plantao_node::health: CASES Case EventRing HealthServices Parts Setup Timeline Verdict Warnings disk_fault
        plain_swap plain_swap_at_boot watch_events;
    plantao_node::health::cases: CASES CERTIFICATE_DUE CERTIFICATE_ENDS CERTIFICATE_OK CERTIFICATE_OVER CHUNKS_NONE
        CHUNKS_OK CLOCK_AHEAD CLOCK_DRIFTS CLOCK_OFF CLOCK_OK CLOCK_RESET CLOCK_UNKNOWN Case DISK_MEMORY DISK_NETWORK
        DISK_OK DISK_UNKNOWN FILES_FEW FILES_OK IDENTITY_KEEP IDENTITY_OK IDENTITY_OLD IDENTITY_TWICE IMAGE_SPACE_LOW
        IMAGE_SPACE_OK IMAGE_SPACE_OUT IMAGE_SPACE_UNKNOWN JOURNAL_BROKEN JOURNAL_OK JOURNAL_WAITS KEYS_CLOSED
        KEYS_EXPOSED KEYS_LOCKED KEYS_MISSING KEYS_OK KEYS_WITH_DATA LINKS_CUT LINKS_OK LISTEN_LOOPBACK LISTEN_OK
        LISTEN_PORT MEDIA_OK MEDIA_OTHER MEDIA_SHARED MEDIA_SIMULATED MEDIA_UNKNOWN MEMORY_LOW MEMORY_OK MEMORY_UNKNOWN
        MOUNT_OK MOUNT_READ_ONLY NAMES_FAIL NAMES_OK NAMES_SLOW OUTBOX_MIRROR OUTBOX_NONE OUTBOX_NO_UNIT OUTBOX_OK
        OUTBOX_STOPPED OUTBOX_UNREADABLE PAGES_OK PAGES_SILENT QUORUM_EDGE QUORUM_HUB QUORUM_HUB_OF_SOME QUORUM_LOST
        QUORUM_OK REACHED_NOT REACHED_OK REACHED_UNKNOWN RELOAD_FAILED RELOAD_OK ROOTS_END ROOTS_OK ROOTS_OVER
        ROOTS_UNKNOWN SCRUB_BAD SCRUB_LATE SCRUB_NO_SOURCE SCRUB_OK SEAL_CLOSED SEAL_KEYLESS SEAL_MISSED SEAL_OK
        SECRETS_DUMPS SECRETS_OK SECRETS_SWAP SECRETS_UNKNOWN SNAPSHOT_LATE SNAPSHOT_OK SPACE_LOW SPACE_OK SPACE_OUT
        SPACE_UNKNOWN SYNC_FAILED SYNC_OK SYNC_SLOW VOLUME_LOCKED VOLUME_OK VOLUME_PLAIN VOLUME_UNKNOWN Verdict;
    plantao_node::images: Announced Bandwidth Begin BulkPass CALL_TIME_MAX ChunkPeers ChunkReceipt Class CopyReport
        Error FileChunk Finished Images KeepError Kept LocalChunks Note Notes Parts PeerError Reader Taking UploadView
        Variant Verified content_type deliver_files register_store;
    plantao_node::images::bandwidth: ARCHIVE_LINK Bandwidth BulkPass;
    plantao_node::images::chunk_service: PeerChunkService;
    plantao_node::images::keeping: DirectoryState FINDINGS_MAX ImagesReport Keeper KeepingFigures KeepingOptions
        MissingChunks MissingFrom NodeCopies collect end_uploads place_anew repair scrub tend_repositories;
    plantao_node::images::keeping::backlog: Backlog LinkRate backlog;
    plantao_node::images::local: ChunkReceipt KeepError LocalChunks;
    plantao_node::images::notes: NOTES_MAX Note Notes;
    plantao_node::images::peer_wire: HAVE_MAX HeldPartition HeldReport LIST_MAX ListedChunk Malformed Refusal;
    plantao_node::images::peers: ChunkPeers PeerError;
    plantao_node::images::repositories: Access Admitted Listing Repositories RepositoryError;
    plantao_node::join: Invitations JoinServer RootKeyPeers Unseal fetch_root_key;
    plantao_node::join::call_back: Found ask;
    plantao_node::join::convert: identity request;
    plantao_node::join::seeds: read write;
    plantao_node::journal: Backlog Cut Journal JournalError NoteError Options Read;
    plantao_node::journal::segment: Cut JournalError framed reencode;
    plantao_node::lead: ElectionOutcome Error Forced ForcedElection Handed Handover HandoverOutcome LeadPolicyDriver
        Steward Stood change_policy hand_over note_tenures stand;
    plantao_node::local_network: CONTEXT Endpoints Engine Error Links LocalNetwork NETWORK_TIME_MAX NODE_TIME_MAX
        NetworkOptions Node NodeDigest NodeSpec Ready Route Timers open_to_owner owner_ended parse_ready resident_bytes;
    plantao_node::local_network::checks: AcknowledgedReport OverlapReport look_for overlaps;
    plantao_node::local_network::load: Acknowledged Interruption Ledger Load LoadOptions Object Stage Work;
    plantao_node::lock: Asker BoxState KeeperAddress LockSettings Locks Parts Secret;
    plantao_node::members: Forecast MemberSettings Members Pending Plan Refusal Step Wait is_removed peer_address;
    plantao_node::notices: NoticeSettings Notices;
    plantao_node::peer: Caller Gate PeerChunkService PeerForwardService PeerRaftService PeerSuccessionService StandIn;
    plantao_node::peer::chunk_service: PeerChunkService;
    plantao_node::peer::forward_service: PeerForwardService;
    plantao_node::peer::raft_service: PeerRaftService;
    plantao_node::proof: Answer ClusterCopySource CopiesOf CopiesPage CopyOf CopySource EvidencePeers Facts Finding
        FindingKind HolderReport ObjectCopies ObjectsReport Options OwnEvidence Place Progress ProveError Prover Report
        Safety StateEvidence Step Verdict Witness Witnesses;
    plantao_node::proof::evidence: EvidencePeers OwnEvidence StateEvidence;
    plantao_node::proof::evidence::convert: PeerEvidenceService;
    plantao_node::requests: Asked BatchDraft Caller Chart ChartRecord Consistency DemographicsContent DirectoryContent
        Draft Error Following Gap Header ImageContent ImageFound Late Matches OpenPatient OpenRecord Parts
        PeopleSettings Plaintext REQUEST_TIME_MAX Reading Requests Search TrailCheck TrailFilter TrailPage Written
        index_patients node_actor node_envelope propose_as_node role_of submit_reads;
    plantao_node::requests::accesses: Access PAGE_MAX Question;
    plantao_node::requests::caller: Caller Named;
    plantao_node::requests::computers: ComputerSecrets NewComputer;
    plantao_node::requests::days: Days;
    plantao_node::requests::files: FilesOf FilesPage FilesQuery ListedFile;
    plantao_node::requests::former_names: FormerName FormerNames;
    plantao_node::requests::imports: Booking Comparison ENCAIXE_REASON Finding HeldDraft Holder ImportDraft ImportsPage
        Kind Nameless OpenHeld OpenSource OriginDraft PlainRecord Query SourceOf Step Tally UndoMode UndoPart Wanted
        essence_in_chart;
    plantao_node::requests::outbox: Action Entry Holder Imported Listed Mirror Outbox OutboxSettings
        PROVISIONAL_SPAN_MAX Pending PendingContent PendingQuery Report RequestState Resolution Round State Undecided
        WaitingFile Wanted Work deliver_requests fuzz_decode lost_before_restore;
    plantao_node::requests::oversight: Counted Event Known;
    plantao_node::requests::patient_copy: CopyCursor CopyItem Earlier;
    plantao_node::requests::people: OpenEmergency Profile;
    plantao_node::requests::people::caller: Caller Named;
    plantao_node::requests::people::door: AcmeAccount DoorSecrets;
    plantao_node::requests::people::sessions: Attempt Call Claim Enrolment PasswordChange Token;
    plantao_node::requests::privacy: Loaded OpenHold;
    plantao_node::requests::privacy::accesses: Access PAGE_MAX Question;
    plantao_node::requests::privacy::oversight: Counted Event Known;
    plantao_node::requests::privacy::patient_copy: CopyCursor CopyItem Earlier;
    plantao_node::requests::programs: Bookings Chart Content Cursor Extent OpenProgram Page Patients SearchToken
        Selected Selection Type;
    plantao_node::requests::service: SERVICE_CHARS_MAX;
    plantao_node::requests::sessions: Attempt Call Claim Enrolment PasswordChange Token;
    plantao_node::requests::undo: Authors BookingHistory BookingVersion Denied Description Item Names Obstacle Place
        Plan Restore Restored Scope Step Subject;
    plantao_node::requests::unit_changes: UnitChange UnitChanges;
    plantao_node::storage: StorageSettings UpgradeSettings bytes_below;
    plantao_node::storage::checkpoint: Owner Record reencode;
    plantao_node::storage::double: DoubleFile reencode;
    plantao_node::storage::fs: DataDir FsError TEMPORARY_SUFFIX check_private create_dir_durably read_bounded
        remove_durably rename_durably sync_dir write_durably write_over;
    plantao_node::storage::hold: LogHold;
    plantao_node::storage::identity: IdentityError NodeIdentity Raised reencode;
    plantao_node::storage::keyspaces: CHECKSUM DOMAIN_FROM DOMAIN_TO KEY_BYTES_MAX MEMBERSHIP META PART RANGES
        SNAPSHOT_PART is_domain_key part_key snapshot_context;
    plantao_node::storage::level: LEVEL_FIRST LEVEL_NEWEST LevelError Levels PROGRAM;
    plantao_node::storage::lock: DirectoryLock LockError;
    plantao_node::storage::log: ForeignLog Log Synced;
    plantao_node::storage::rebuild: Distrust Found OpenError Opened Options Start Unverified VerifyError find finish
        open open_with rebuild;
    plantao_node::storage::recovery: BegunRecovery EntryPlace MarkError begin begun check check_superseded finish
        reencode supersede;
    plantao_node::storage::row_seal: OpenError RowSeal;
    plantao_node::storage::scan: Counts scan;
    plantao_node::storage::seal: OpenError PayloadSeal;
    plantao_node::storage::snapshot: Error PARTS_MAX PART_BYTES_MAX SnapshotId SnapshotReader SnapshotReceiver
        SnapshotRows Snapshots VerifiedSnapshot parts_of reencode snapshot_id;
    plantao_node::storage::starts: Lacks OldCopy Record START_IDS_MAX Starts;
    plantao_node::storage::state: Batch EngineKind EntryId Error Frozen MEMBERSHIP_BYTES_MAX OpenEngine ROW_BYTES_MAX
        RowSource StateMeta StateStore Trust Untrusted Verifying engines;
    plantao_node::storage::state::digest: EMPTY add merge remove row;
    plantao_node::storage::state::engine: Engine EngineError RawBatch RawView Visit;
    plantao_node::storage::state::meta: reencode;
    plantao_node::storage::state::testing: ENGINES Place TestSeal batch;
    plantao_node::storage::threads: Threads;
    plantao_node::storage::throttled_scan: ThrottledScan;
    plantao_node::storage::wal: Ballot EntryId Indices LogEntry OpenWalError PAYLOAD_BYTES_MAX Promise Salvage Survey
        Wal WalError WalOptions WalState reencode run;
    plantao_node::storage::wal::testing: TagSeal create identity seal;
    plantao_node::storage::watermark: LogIdentity Mark Watermark WatermarkError reencode;
    plantao_node::survivor: Order Outlook REASON_BYTES_MAX Refusal Survivors Voice VoterProgress Wanted;
    plantao_node::tasks: Failed PanicSwitch Policy Supervisor Task TaskReport;
    plantao_node::telemetry: LogError LogFormat LogSettings RequestCounts RequestMeter start_logs;
    plantao_node::telemetry::metrics: ALL ARCHIVE_BYTES ARCHIVE_STALLED CERTIFICATE_LEFT CERTIFICATE_LIFE_LEFT
        CERTIFICATE_RELOAD_FAILED CERTIFICATE_RENEWAL CHUNKS_BAD CHUNKS_HEALED CHUNKS_HEDGED CHUNKS_HELD
        CHUNK_BYTES_HELD COPIES_BACKLOG COPIES_BACKLOG_BYTES COPIES_BACKLOG_SECONDS COPIES_EXPECTED_BYTES COPIES_FETCHED
        COPIES_FETCHED_BYTES COPIES_OLDEST_CHECK COPIES_UNLINKED COPIES_WITHOUT_SOURCE DISK_FREE DISK_SIZE
        IMAGES_COMMITTED IMAGE_BYTES_IN IMAGE_BYTES_OUT IMAGE_UPLOADS JOURNAL_BACKLOG KEYRING_UNSEALED LINKS_CUT
        MetricsError OUTBOX_ACCEPTING OUTBOX_FILES OUTBOX_FILE_BYTES OUTBOX_MIRROR_FAILING OUTBOX_OLDEST OUTBOX_REQUESTS
        PAGES_SILENT PENDING_ITEMS RAFT_APPLIED RAFT_COMMITTED RAFT_LAST RAFT_LEADER RAFT_LEADER_CONTACT
        RAFT_LEADER_KNOWN RAFT_TERM REQUESTS REQUEST_SECONDS SOURCES_LATE STATE_ROWS TASK_FAILURES TIME_AHEAD TOMBSTONES
        UPTIME archive_ran chunk_healed chunk_hedged describe image_bytes_in image_bytes_out image_committed images
        number request serve task_failed watch_copies watch_disks watch_node;
    plantao_node::transport: Acceptor AcceptorCounts AcceptorMeter AcceptorOptions Admissions BindError Budget
        BudgetLimits Incoming Inlet Inlets InstallError Lane Map PeerChannels PeerIdentity Plane PlaneLayer PlaneService
        REVOKED_FILE ROUND_TRIP_MAX ReloadError ReloadStatus Reloaded RoundTrips ServerLimits ServerTls ServerTlsError
        TlsConnection TlsReloader TlsSettings TunnelCall TunnelPort Tunnels Way error_chain peer_identity
        replace_credentials server splice system_time;
    plantao_node::upgrade: NodeProgram Picture Refusal UpgradeStatus Upgrades;
    plantao_node::work: TaskHandle Worker blocking blocking_future blocking_in may_block rest spawn;
}
