//! Every public Rust path that the released crates `client` and `node` have. A path that is gone breaks the build of this
//! test. Each import has a block of its own, because modules share names.

#[test]
#[expect(unused_imports, reason = "the imports are the test")]
fn released_paths_still_resolve() {
    {
        use plantao_client::{AdminNode, Cluster, ConnectOptions, Error, Id, Written, id_for_label};
    }
    {
        use plantao_client::archive::{
            ArchiveCopy, Catalog, DAY_MS, Digest, Entry, Error, FILE_BYTES_MAX, FileKind, FileName, Files, Grant, Head,
            KEPT_DAYS_MIN, Period, Place, Progress, PublicKey, Recheck, SignedGrant, Signer, Survey, Unfit,
            Verification, chunk_path, parse_chunk_path, periods, sha256, verify,
        };
    }
    {
        use plantao_client::bench::{BenchError, BenchKind, BenchOptions, BenchReport, Gallery, run};
    }
    {
        use plantao_client::config::{Context, ContextFault, Contexts, ENDPOINTS_MAX, Error, Ports};
    }
    {
        use plantao_client::connect::{AdminNode, CONNECTIONS_MAX, Cluster, ConnectOptions, OpenError};
    }
    {
        use plantao_client::error::{
            Answer, CODE_KEY, CODE_SLOT_TAKEN, Error, HELP_KEY, Held, NOT_DONE, OUTCOME_KEY, Refusal,
        };
    }
    {
        use plantao_client::id::{Id, LabelKind, ParseIdError, id_for_label, id_of};
    }
    {
        use plantao_client::identity::{
            Identity, Kind, ParseIdentityError, ParseSlugError, SLUG_CHARS_MAX, Scope, Slug, URI_BYTES_MAX,
            WHOLE_NETWORK,
        };
    }
    {
        use plantao_client::images::{
            CHUNK_BYTES, FileSource, HEAD_BYTES, IMAGE_BYTES_MAX, ImageSource, MEDIA_TYPES, NewImage, Progress,
            PutError, PutOptions, ReadError, Replace, SourceError, digest, ending, guess, image_id, is_new, name,
            named, sha256_of, upload_id,
        };
    }
    {
        use plantao_client::import::{
            CONCURRENCY, ConflictReport, Fault, ISSUES_MAX, ImageFault, ImportError, ImportReport, Importer, Issue,
            IssueKind, LINE_BYTES_MAX, OnProgress, Phase, Progress, ReadBackReport, Tally, Zone, fhir_again,
            image_rows_again, read_back, read_back_images, read_back_images_of, read_back_of, submit_conflicting,
            submit_conflicting_of,
        };
    }
    {
        use plantao_client::pki::{
            AccessError, Answered, Authority, BrowserCertificates, Error, Invitation, Issued, IssuedRecord, KeyRequest,
            LIFETIME_MAX, LIST_LIFETIME, LIST_LIFETIME_MAX, NAMES_MAX, NODE_LIFETIME, OperatorAccess, PROGRAM_LIFETIME,
            ParseReasonError, Passphrase, RenewWhen, Renewal, ReportKey, Request, RevocationReason, RevokedRecord,
            SignedLeaf, SignedLists, Signer, SubjectName, Terms, UncheckedLeaf, Unwritten, Usage, confirmation_code,
            roots_in,
        };
    }
    {
        use plantao_client::retry::{RetryPolicy, WRITE_LIFETIME_MAX};
    }
    {
        use plantao_client::services::{
            Acting, EventFollower, Followed, Invited, LINEARIZABLE, LOCAL, RestorePlan, TransferError, WatchError,
            WatchEvent, Written, receive_file, secret,
        };
    }
    {
        use plantao_client::synthetic::{CONFLICTING_FILE, SyntheticCounts, SyntheticOptions, cpf, write};
    }
    {
        use plantao_client::time::{
            ParseTimeError, TIME_MS_MAX, TIME_MS_MIN, ZONE_DEFAULT, format_rfc3339, parse_fhir, parse_in_zone,
            parse_rfc3339, unix_ms,
        };
    }
    {
        use plantao_client::transport::{
            ALPN_H2, CertificateId, ChannelError, ChannelOptions, ClientConnection, ClientTls, ClockFault,
            ConnectError, Credentials, CredentialsError, CredentialsFile, CredentialsPaths, Distrust, ExpectedServer,
            FRAME_BYTES_MAX, Fingerprint, Gathered, Guarded, HEADER_BYTES_MAX, Later, Leaf, LeafError, Listener,
            MESSAGE_BYTES_MAX, Marks, Network, ParseFingerprintError, Port, REVOCATION_BYTES_MAX, RevocationError,
            RevocationList, Revocations, ServerRefused, Socket, Sockets, Stream, Target, TlsVersions, channel, connect,
            provider, unix_seconds,
        };
    }
    {
        use plantao_client::words::fold;
    }
    {
        use plantao_client::work::{blocking, is_inline, run_inline};
    }
    {
        use plantao_node::admin::{
            About, AdminServices, ArchiveServices, CertificateServices, LeadServices, MembersServices, ProofServices,
            QuorumServices, UpgradeServices,
        };
    }
    {
        use plantao_node::api::{ImageServices, PublicServices, Serving, add_reflection};
    }
    {
        use plantao_node::app::{
            Addresses, App, Core, Platform, Storage, Store, certificates, log_identity, owner, passphrase_cost,
            slot_secret, storage_key,
        };
    }
    {
        use plantao_node::archive::{
            ArchivePeers, ArchiveSettings, Archiver, Giver, Loss, Parts, PeerArchiveService, ReadError, Replayed,
            Secret, Sources, State, Status, chunks_of_image, replay, scratch_state,
        };
    }
    {
        use plantao_node::chunks::{
            ChunkDirectory, ChunkSettings, ChunkStore, ContentType, DirectoryOptions, Fault, Figures, Found, GetError,
            HeldChunk, HeldSummary, LinkSettings, OpenStoreError, PARTITIONS, Presence, PutError, Receipt, Removal,
            RemoveError, SetDigest, Witness, partition_of,
        };
    }
    {
        use plantao_node::chunks::bucket::TokenBucket;
    }
    {
        use plantao_node::chunks::calendar::{Calendar, CalendarFault, Cap, DAY_MINUTES, DayMinute, LinkCaps};
    }
    {
        use plantao_node::chunks::challenge::{
            CHALLENGE_CHUNKS_MAX, Possession, SAMPLE_CHUNKS, Sample, TooManyChunks, answer, proof,
        };
    }
    {
        use plantao_node::chunks::content_type::{
            ContentType, DICOM_PREAMBLE_BYTES, SNIFFED_BYTES, has_dicom_preamble, zero_dicom_preamble,
        };
    }
    {
        use plantao_node::chunks::directory::{
            ChunkDirectory, DirectoryOptions, Figures, Presence, QUARANTINE_COUNT_MAX, Receipt, Removal,
        };
    }
    {
        use plantao_node::chunks::disk_identity::disk_of;
    }
    {
        use plantao_node::chunks::ingest::{
            CHUNK_PLAINTEXT_BYTES, Cutter, Declared, IMAGE_BYTES_MAX, IngestError, Slice, Whole, slices,
        };
    }
    {
        use plantao_node::chunks::lanes::{Backlog, Lane, Lanes, Waiting};
    }
    {
        use plantao_node::chunks::placement::{
            CANDIDATES_MAX, COPIES_MAX, Candidate, Refusal, Rules, SITES_MIN, place,
        };
    }
    {
        use plantao_node::chunks::scrub::{Scrub, ScrubOptions, Step};
    }
    {
        use plantao_node::chunks::set_digest::{PARTITIONS, SetDigest, partition_of};
    }
    {
        use plantao_node::chunks::store::ChunkStore;
    }
    {
        use plantao_node::chunks::thumbnail::{
            EDGE_PIXELS_MAX, SOURCE_BYTES_MAX, ThumbnailError, Thumbnailer, Turn, thumbnail,
        };
    }
    {
        use plantao_node::chunks::zone::{UnknownZone, Zone};
    }
    {
        use plantao_node::clock::{Clock, ScriptedClock, SharedClock, SystemClock};
    }
    {
        use plantao_node::cmd::{ConfigArguments, exit, main};
    }
    {
        use plantao_node::cmd::check_config::{CheckConfig, run};
    }
    {
        use plantao_node::cmd::console::Console;
    }
    {
        use plantao_node::cmd::demo::{DemoOptions, run};
    }
    {
        use plantao_node::cmd::examples::{
            CHECK_CONFIG, COMPLETION, DEMO, EXTRACT, INIT, INSPECT, JOIN, LOG_COPIES, MAN, PROBE, QUORUM,
            QUORUM_RECOVER, QUORUM_SHOW, RESTORE, ROOT, RUN, SETUP, UNSEAL, VERIFY,
        };
    }
    {
        use plantao_node::cmd::extract::{Extract, run};
    }
    {
        use plantao_node::cmd::init::{Init, begin, run};
    }
    {
        use plantao_node::cmd::inspect::{Inspect, Output, Verify, inspect, verify};
    }
    {
        use plantao_node::cmd::join::{Join, Joined, Ticket, join, run};
    }
    {
        use plantao_node::cmd::log_copies::{LogCopies, run};
    }
    {
        use plantao_node::cmd::manual::{Completion, Shell, WriteManual, completion, man};
    }
    {
        use plantao_node::cmd::probe::{Probe, run};
    }
    {
        use plantao_node::cmd::quorum::{Quorum, run};
    }
    {
        use plantao_node::cmd::restore::{Restore, run};
    }
    {
        use plantao_node::cmd::run::{Run, run};
    }
    {
        use plantao_node::cmd::unseal::{Unseal, run};
    }
    {
        use plantao_node::config::{
            Config, Fault, LimitSettings, ListenSettings, LoadError, NodeSettings, Origin, Sources, load, reference,
        };
    }
    {
        use plantao_node::config::address::{AddressFault, check, is_bare_name, is_example, is_loopback, whole};
    }
    {
        use plantao_node::consensus::{
            Affiliation, Ahead, Begun, ChangeError, ClockWarning, Connection, Consensus, DiskSpace, DiskSpaceTable,
            ForwardError, Forwarder, HeaderError, InboundError, LeaderTasks, LinearizeError, Link, MemberStatus,
            Network, NotApplied, Objection, Orders, Pace, Parts, Program, Progress, ProposeError, RaftSettings,
            Reachability, ReadError, Recognition, Role, StartError, Status, Steering, Stopped, Succession, Suspension,
            Tenure, Tenures, TransferError, Whereabouts, Wishes, ask_programs, checkpoints, snapshots, watch_links,
        };
    }
    {
        use plantao_node::consensus::agreement::SKEW_MAX;
    }
    {
        use plantao_node::consensus::clocks::{AGE_MAX, PeerClock, PeerClocks};
    }
    {
        use plantao_node::consensus::convert::{Affiliation, ConvertError, HeaderError};
    }
    {
        use plantao_node::consensus::convoy::GROUP_MAX;
    }
    {
        use plantao_node::consensus::disk_space::{DiskSpace, DiskSpaceTable};
    }
    {
        use plantao_node::consensus::forward::{ForwardError, Forwarder, HOPS_MAX, LinearizeError};
    }
    {
        use plantao_node::consensus::handle::{
            Consensus, IN_FLIGHT_MAX, NotApplied, Parts, ProposeError, StartError, Stopped,
        };
    }
    {
        use plantao_node::consensus::incarnations::{Incarnations, ask, tell};
    }
    {
        use plantao_node::consensus::leader_tasks::{ClockWarning, LeaderTasks, Orders, Steering};
    }
    {
        use plantao_node::consensus::log_store::{DecodeEntryError, LogStore, READ_BYTES_MAX, proposal_of};
    }
    {
        use plantao_node::consensus::membership::{ChangeError, TransferError, Wishes};
    }
    {
        use plantao_node::consensus::network::{Network, Peer};
    }
    {
        use plantao_node::consensus::offline::{
            OfflineMember, OfflineMembership, alone, membership_of, membership_of_state, proposal, state_alone,
            unapplied_membership,
        };
    }
    {
        use plantao_node::consensus::pace::Pace;
    }
    {
        use plantao_node::consensus::peer_memory::{Connection, Objection, PeerMemory, PeersFile, Refused};
    }
    {
        use plantao_node::consensus::profile::{Preference, Timers};
    }
    {
        use plantao_node::consensus::reachability::{CUT_AFTER, Link, REPORT_AGE_MAX, Reachability, Told};
    }
    {
        use plantao_node::consensus::recognition::{Begun, Recognition, Reverted, Suspended};
    }
    {
        use plantao_node::consensus::state_machine::{Applier, ApplyError, Progress, SnapshotBuilder, StateMachine};
    }
    {
        use plantao_node::consensus::status::{MemberStatus, Role, Status};
    }
    {
        use plantao_node::consensus::types::{
            Applied, Entry, EntryPayload, LeaderId, LogId, Member, Membership, Metrics, NodeId, PROPOSAL_BYTES_MAX,
            Proposal, Raft, Runtime, Snapshot, SnapshotMeta, StoredMembership, Vote,
        };
    }
    {
        use plantao_node::crypto::{
            Context, DataKey, EpochKey, JournalSeal, KeyError, Keyring, Kind, NewCluster, OpenError, Owner,
            PassphraseCost, PhraseError, RecoveryPhrase, RootKey, SealedChunk, SearchTerm, Slot, SlotError, SlotFile,
            SlotFileError, SlotPurpose, SlotSecret, SlotSettings, SlotSource, SourceError, SourceRules, StorageKey,
            StorageSeal, UniqSource, UnwrapError, chunk_id, frame_key_id, open, open_chunk, seal, seal_chunk,
        };
    }
    {
        use plantao_node::crypto::archive_seal::{ArchiveKeys, seal_file};
    }
    {
        use plantao_node::crypto::chunk_seal::{
            CHUNK_BYTES_MAX, CHUNK_PLAINTEXT_BYTES_MAX, SealedChunk, chunk_id, open_chunk, seal_chunk,
        };
    }
    {
        use plantao_node::crypto::factors::code;
    }
    {
        use plantao_node::crypto::keyring::{KeyError, Keyring, RECENT_KEYS_MAX, SearchTerm};
    }
    {
        use plantao_node::crypto::keys::{
            EpochKey, FIRST_EPOCH, KEY_BYTES, NewCluster, RootKey, StorageKey, UnwrapError,
        };
    }
    {
        use plantao_node::crypto::process::{CloseError, close_to_others};
    }
    {
        use plantao_node::crypto::recovery_phrase::{PhraseError, RecoveryPhrase};
    }
    {
        use plantao_node::crypto::seal::{
            ALGORITHM, Context, DataKey, HEADER_BYTES, MAGIC, OVERHEAD_BYTES, OpenError, Owner, PADDING_STEP_BYTES,
            PLAINTEXT_BYTES_MAX, frame_bytes, frame_key_id, open, seal,
        };
    }
    {
        use plantao_node::crypto::slot_file::{LoadedSlot, OtherCopy, SlotFile, SlotFileError};
    }
    {
        use plantao_node::crypto::slot_source::{
            PASSPHRASE_CHARACTERS_MIN, SECRET_FILE_BYTES_MAX, SECRET_KEY_BYTES, SlotSecret, SlotSource, SourceError,
            SourceRules,
        };
    }
    {
        use plantao_node::crypto::slots::{
            PassphraseCost, SLOT_BYTES, SecretKind, Slot, SlotDamage, SlotError, SlotPlace, SlotPurpose,
        };
    }
    {
        use plantao_node::crypto::storage_seal::{JournalSeal, StorageSeal};
    }
    {
        use plantao_node::crypto::uniq::UniqSource;
    }
    {
        use plantao_node::disk_space::watch_disk_space;
    }
    {
        use plantao_node::drill::{DRILLS_READ_MAX, DrillSettings, Drills, Record, module_name, signed_report};
    }
    {
        use plantao_node::entropy::{Entropy, SharedEntropy, SystemEntropy, random};
    }
    {
        use plantao_node::fuzzing::{
            SnapshotId, checkpoint, chunk_checks, chunk_incarnation, identity, journal_entry, journal_segment, log_run,
            log_values, mark, meta_row, normal, page_token, peer_calls, peers, snapshot_of, snapshot_parts, starts,
            typed, watermark,
        };
    }
    {
        use plantao_node::health::{
            CASES, Case, EventRing, HealthServices, Parts, Setup, Timeline, Verdict, Warnings, watch_events,
        };
    }
    {
        use plantao_node::health::cases::{Case, Verdict};
    }
    {
        use plantao_node::images::{
            Announced, Bandwidth, Begin, BulkPass, CALL_TIME_MAX, ChunkPeers, ChunkReceipt, Class, CopyReport, Error,
            Finished, Images, KeepError, LocalChunks, Note, Notes, Parts, PeerError, Reader, Taking, UploadView,
            Variant, Verified, register_store,
        };
    }
    {
        use plantao_node::images::bandwidth::{ARCHIVE_LINK, Bandwidth, BulkPass};
    }
    {
        use plantao_node::images::keeping::{
            DirectoryState, FINDINGS_MAX, ImagesReport, Keeper, KeepingFigures, KeepingOptions, NodeCopies, collect,
            end_uploads, place_anew, repair, scrub,
        };
    }
    {
        use plantao_node::images::keeping::backlog::{Backlog, LinkRate, backlog};
    }
    {
        use plantao_node::images::local::{ChunkReceipt, KeepError, LocalChunks};
    }
    {
        use plantao_node::images::notes::{NOTES_MAX, Note, Notes};
    }
    {
        use plantao_node::images::peer_wire::{
            HAVE_MAX, HeldPartition, HeldReport, LIST_MAX, ListedChunk, Malformed, Refusal,
        };
    }
    {
        use plantao_node::images::peers::{ChunkPeers, PeerError};
    }
    {
        use plantao_node::join::{Invitations, JoinServer, Unseal, fetch_root_key};
    }
    {
        use plantao_node::join::seeds::read;
    }
    {
        use plantao_node::journal::{Backlog, Cut, Journal, JournalError, NoteError, Options, Read};
    }
    {
        use plantao_node::lead::{
            Error, Forced, Handed, Handover, Steward, Stood, change_policy, hand_over, note_tenures, stand,
        };
    }
    {
        use plantao_node::local_network::{
            CONTEXT, Endpoints, Engine, Error, LocalNetwork, NETWORK_TIME_MAX, NODE_TIME_MAX, NetworkOptions, Node,
            NodeDigest, NodeSpec, Ready, Timers, parse_ready, resident_bytes,
        };
    }
    {
        use plantao_node::local_network::checks::{AcknowledgedReport, OverlapReport, look_for, overlaps};
    }
    {
        use plantao_node::local_network::load::{
            Acknowledged, Interruption, Ledger, Load, LoadOptions, Object, Stage, Work,
        };
    }
    {
        use plantao_node::members::{
            Forecast, MemberSettings, Members, Pending, Plan, Refusal, Step, Wait, is_removed, peer_address,
        };
    }
    {
        use plantao_node::notices::NoticeSettings;
    }
    {
        use plantao_node::peer::{
            Caller, Gate, PeerChunkService, PeerForwardService, PeerRaftService, PeerSuccessionService,
        };
    }
    {
        use plantao_node::peer::chunk_service::PeerChunkService;
    }
    {
        use plantao_node::peer::forward_service::PeerForwardService;
    }
    {
        use plantao_node::peer::raft_service::PeerRaftService;
    }
    {
        use plantao_node::proof::{
            Answer, CopiesOf, CopiesPage, CopyOf, EvidencePeers, Facts, Finding, FindingKind, HolderReport,
            ObjectCopies, ObjectsReport, Options, OwnEvidence, Place, Progress, ProveError, Prover, Report, Safety,
            StateEvidence, Step, Verdict, Witness, Witnesses,
        };
    }
    {
        use plantao_node::proof::evidence::{EvidencePeers, OwnEvidence, StateEvidence};
    }
    {
        use plantao_node::proof::evidence::convert::PeerEvidenceService;
    }
    {
        use plantao_node::requests::{
            Asked, Caller, Consistency, DemographicsContent, DirectoryContent, Draft, Error, Following, Header,
            ImageContent, ImageFound, Late, OpenPatient, OpenRecord, Parts, PeopleSettings, Plaintext,
            REQUEST_TIME_MAX, Reading, Requests, Search, TrailCheck, TrailFilter, TrailPage, Written, node_actor,
            node_envelope, propose_as_node, submit_reads,
        };
    }
    {
        use plantao_node::requests::undo::{
            BookingHistory, BookingVersion, Denied, Item, Names, Obstacle, Place, Plan, Restore, Restored, Scope, Step,
            Subject,
        };
    }
    {
        use plantao_node::storage::{StorageSettings, UpgradeSettings};
    }
    {
        use plantao_node::storage::checkpoint::{Owner, Record};
    }
    {
        use plantao_node::storage::fs::{
            DataDir, FsError, TEMPORARY_SUFFIX, check_private, create_dir_durably, read_bounded, remove_durably,
            rename_durably, sync_dir, write_durably, write_over,
        };
    }
    {
        use plantao_node::storage::hold::LogHold;
    }
    {
        use plantao_node::storage::identity::{IdentityError, NodeIdentity, Raised};
    }
    {
        use plantao_node::storage::keyspaces::{
            DOMAIN_FROM, DOMAIN_TO, KEY_BYTES_MAX, MEMBERSHIP, META, PART, RANGES, SNAPSHOT_PART, is_domain_key,
            part_key, snapshot_context,
        };
    }
    {
        use plantao_node::storage::level::{LEVEL_FIRST, LEVEL_NEWEST, LevelError, Levels, PROGRAM};
    }
    {
        use plantao_node::storage::lock::{DirectoryLock, LockError};
    }
    {
        use plantao_node::storage::log::{ForeignLog, Log, Synced};
    }
    {
        use plantao_node::storage::rebuild::{
            Distrust, Found, OpenError, Opened, Options, Start, Unverified, VerifyError, find, finish, open, open_with,
            rebuild,
        };
    }
    {
        use plantao_node::storage::recovery::{
            BegunRecovery, EntryPlace, MarkError, begin, begun, check, check_superseded, finish, supersede,
        };
    }
    {
        use plantao_node::storage::row_seal::{OpenError, RowSeal};
    }
    {
        use plantao_node::storage::scan::{Counts, scan};
    }
    {
        use plantao_node::storage::seal::{OpenError, PayloadSeal};
    }
    {
        use plantao_node::storage::snapshot::{
            Error, PART_BYTES_MAX, PARTS_MAX, SnapshotId, SnapshotReader, SnapshotReceiver, SnapshotRows, Snapshots,
            VerifiedSnapshot, snapshot_id,
        };
    }
    {
        use plantao_node::storage::starts::{Lacks, OldCopy, START_IDS_MAX, Starts};
    }
    {
        use plantao_node::storage::state::{
            Batch, EngineKind, EntryId, Error, Frozen, MEMBERSHIP_BYTES_MAX, OpenEngine, ROW_BYTES_MAX, RowSource,
            StateMeta, StateStore, Trust, Untrusted, Verifying, digest, engines,
        };
    }
    {
        use plantao_node::storage::state::engine::{Engine, EngineError, RawBatch, RawView, Visit};
    }
    {
        use plantao_node::storage::wal::{
            Ballot, EntryId, Indices, LogEntry, OpenWalError, PAYLOAD_BYTES_MAX, Promise, Salvage, Survey, Wal,
            WalError, WalOptions, WalState,
        };
    }
    {
        use plantao_node::storage::watermark::{LogIdentity, Mark, Watermark, WatermarkError};
    }
    {
        use plantao_node::survivor::{Order, Outlook, Refusal, Survivors, Voice, Wanted};
    }
    {
        use plantao_node::tasks::{Policy, Task, TaskReport};
    }
    {
        use plantao_node::telemetry::{LogError, LogFormat, LogSettings, RequestCounts, RequestMeter, start_logs};
    }
    {
        use plantao_node::telemetry::metrics::{
            ALL, ARCHIVE_BYTES, ARCHIVE_STALLED, CERTIFICATE_LEFT, CERTIFICATE_LIFE_LEFT, CERTIFICATE_RELOAD_FAILED,
            CERTIFICATE_RENEWAL, CHUNK_BYTES_HELD, CHUNKS_BAD, CHUNKS_HEALED, CHUNKS_HEDGED, CHUNKS_HELD,
            COPIES_BACKLOG, COPIES_BACKLOG_BYTES, COPIES_BACKLOG_SECONDS, COPIES_EXPECTED_BYTES, COPIES_FETCHED,
            COPIES_FETCHED_BYTES, COPIES_OLDEST_CHECK, COPIES_UNLINKED, COPIES_WITHOUT_SOURCE, DISK_FREE, DISK_SIZE,
            IMAGE_BYTES_IN, IMAGE_BYTES_OUT, IMAGE_UPLOADS, IMAGES_COMMITTED, JOURNAL_BACKLOG, KEYRING_UNSEALED,
            LINKS_CUT, MetricsError, RAFT_APPLIED, RAFT_COMMITTED, RAFT_LAST, RAFT_LEADER, RAFT_LEADER_CONTACT,
            RAFT_LEADER_KNOWN, RAFT_TERM, REQUEST_SECONDS, REQUESTS, STATE_ROWS, TASK_FAILURES, TIME_AHEAD, TOMBSTONES,
            UPTIME, archive_ran, chunk_healed, chunk_hedged, image_bytes_in, image_bytes_out, image_committed, images,
            request, serve, task_failed, watch_copies, watch_disks, watch_node,
        };
    }
    {
        use plantao_node::transport::{
            Acceptor, AcceptorCounts, AcceptorMeter, AcceptorOptions, Admissions, BindError, Incoming, InstallError,
            Lane, PeerChannels, PeerIdentity, Plane, PlaneLayer, PlaneService, REVOKED_FILE, ReloadError, ReloadStatus,
            Reloaded, ServerLimits, ServerTls, ServerTlsError, TlsConnection, TlsReloader, TlsSettings, peer_identity,
            server,
        };
    }
    {
        use plantao_node::upgrade::{NodeProgram, Picture, Refusal, Upgrades};
    }
}

#[test]
fn released_faults_of_an_import_keep_their_variants() {
    use plantao_client::import::{Fault, ImageFault};
    let other = ImageFault::from(Fault::OtherKind { expected: "Patient" });
    assert!(matches!(other, ImageFault::Line(Fault::OtherKind { expected: "Patient" })));
    assert_eq!(ImageFault::OtherSize { found: 1, said: 2 }.to_string(), "the file has 1 bytes, the row says 2");
}
