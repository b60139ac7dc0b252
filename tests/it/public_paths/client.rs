//! The released paths of `plantao_client`.

released! {
    plantao_client: AdminNode Cluster ConnectOptions Error Id Written id_for_label;
    plantao_client::archive: ArchiveCopy BucketWarning COPY_ID_FILE Catalog ChunkAmount ChunkFates DAY_MS Digest Entry
        ErasedKey ErasureList Error FILE_BYTES_MAX FileKind FileName Files Forgetting Fork Gap Grant Head Histories
        History HistoryId KEPT_DAYS_MIN Label OtherHistories Period Place Progress PublicKey Recheck SignedGrant Signer
        Survey UNNAMED_DAYS_MIN Undecided Unfit Verification chunk_path enclosing_copy names_a_bucket parse_chunk_path
        periods sha256 verify verify_after_run;
    plantao_client::bench: BenchError BenchKind BenchOptions BenchReport Gallery run;
    plantao_client::config: Context ContextFault Contexts ENDPOINTS_MAX Error KnownNode Ports;
    plantao_client::connect: AdminNode CONNECTIONS_MAX Cluster ConnectOptions OpenError;
    plantao_client::country: Basis Country Error;
    plantao_client::desk: all_affected;
    plantao_client::desk::copy: ExportError Progress Summary export;
    plantao_client::desk::sheets: affected quoted sort_by_name statistics;
    plantao_client::desk::theft: Finding findings lost_computers silent_keepers state_words waiting_for_keepers;
    plantao_client::error: Answer CODE_KEY CODE_SLOT_TAKEN Error HELP_KEY Held NOT_DONE OUTCOME_KEY Refusal;
    plantao_client::fhir: Booking Consent Record appointment confirmed consent file location name_parts objection
        organization patient practitioner practitioner_role purpose_code record retired written;
    plantao_client::fhir::served: DOCUMENT_TYPES Members content_type members version;
    plantao_client::id: Id LabelKind ParseIdError id_for_label id_of;
    plantao_client::identity: Identity Kind ParseIdentityError ParseSlugError SLUG_CHARS_MAX Scope Slug URI_BYTES_MAX
        WHOLE_NETWORK;
    plantao_client::images: CHUNK_BYTES FileSource HEAD_BYTES IMAGE_BYTES_MAX ImageSource KIND_OF_TERM MEDIA_TYPES
        NO_CONSENT NewDocument NewImage Progress PutError PutOptions ReadError Replace SourceError digest
        document_ending ending guess image_id is_cut_short is_new name named provisional_request_id sha256_of upload_id;
    plantao_client::import: CONCURRENCY Carried CarriedRecord Cause ConflictReport Decision Fault FileReport HeldPatient
        ISSUES_MAX ImageFault ImportError ImportOptions ImportReport Importer Issue IssueKind LINE_BYTES_MAX
        MissingBookings NETWORK_LABEL OnProgress PURPOSE_SYSTEM Person Phase ProbableDuplicate Progress ReadBackReport
        RefusedRow SharedKey StoredInDoubt Tally UndoMode Zone booking_state content_digest essence fhir_again
        guard_cell image_rows_again is_cpf_system is_fhir_id is_other_person is_same_person label_by_content
        possible_labels read_back read_back_images read_back_images_of read_back_of submit_conflicting
        submit_conflicting_of undo_import wire_purpose;
    plantao_client::import::intake: APPOINTMENT_DOCUMENT_BYTES_MAX Answer Attachment Body Booking CARRIED_FILE
        CONFIRMED_URL Column Consent Content Corrections CorrectionsError CorrectionsFault DOCUMENT_BYTES_MAX Doubt
        Entry Export Fault Format Interrupted Item LINE_BYTES_MAX Layout Limits Location MarkAnswer Meaning Mention
        Moment Named OpenError Options Outline Owner PURPOSE_SYSTEM Patient Phase Place Practitioner Problem Purpose
        Questions Record Room STATUSES_MAX Status StatusWord TableKind Title Unit Verdict VisitAt WRITTEN_URL Who
        chart_alias examine guard_cell is_administrative is_chart_number is_common_name is_cpf_system is_fhir_id
        named_in read_file_rows read_resource;
    plantao_client::import::intake::fhir: CONFIRMED_URL Checked Malformed PURPOSE_SYSTEM WRITTEN_URL is_cpf_system
        is_fhir_id read_alone read_resource referenced_id span_of;
    plantao_client::import::intake::values: DateOrder NAME_CHARS_MAX PHONES_MAX SERVICE_CHARS_MAX birth_date cpf date
        date_order email is_premature key line may_name_allergy may_name_medicine moment name_pattern phones status
        time;
    plantao_client::lock: CardVerdict FOLDER KeyFolder MESSAGE_BYTES_MAX Request place_of save;
    plantao_client::patients: called overlaps_another shown;
    plantao_client::pki: AccessError Answered Authority BrowserCertificates Error FollowError Invitation Issued
        IssuedRecord KeyRequest LIFETIME_MAX LIST_LIFETIME LIST_LIFETIME_MAX NAMES_MAX NODE_LIFETIME OperatorAccess
        PROGRAM_LIFETIME ParseReasonError Passphrase Predecessor RenewWhen Renewal ReportKey Request RevocationReason
        RevokedRecord RootFollower SignedLeaf SignedLists Signer SubjectName Terms UncheckedLeaf Unwritten Usage
        confirmation_code locked_tls roots_in;
    plantao_client::process::program: REHEARSAL_TIME_MAX is_outdated rehearse run_id start_anew;
    plantao_client::process::recent_log: LINES_MAX LINE_BYTES_MAX last push recall save;
    plantao_client::readable: Fact File Summary as_text author column_key cpf day gap_sentences is_plain_column moment
        other_data phone visible;
    plantao_client::readable::access: COLUMNS deed done_ms row who;
    plantao_client::retry: RetryPolicy WRITE_LIFETIME_MAX;
    plantao_client::services: Acting Amended EventFollower FRESHEST Followed Invited LINEARIZABLE LOCAL RestorePlan
        TransferError WatchError WatchEvent Written are_staff receive_file roles_of secret;
    plantao_client::synthetic: CONFLICTING_FILE SyntheticCounts SyntheticOptions cpf write;
    plantao_client::text_file: MARK decode;
    plantao_client::time: ParseTimeError TIME_MS_MAX TIME_MS_MIN ZONE_DEFAULT find_zone format_rfc3339 parse_fhir
        parse_in_zone parse_rfc3339 unix_ms;
    plantao_client::topology: Hub Topology;
    plantao_client::transport: ALPN_H2 CertificateId ChannelError ChannelOptions ClientConnection ClientTls ClockFault
        ConnectError Credentials CredentialsError CredentialsFile CredentialsPaths Dial Distrust DoorKey DoorKeyError
        ExpectedServer FRAME_BYTES_MAX Fingerprint Gathered Guarded HEADER_BYTES_MAX Later Leaf LeafError Line Listener
        MESSAGE_BYTES_MAX Marks Network ParseFingerprintError Port REVOCATION_BYTES_MAX RevocationError RevocationList
        Revocations Seat Seats ServerRefused Socket Sockets Stream Target TimeFloor TlsVersions certificate_at channel
        channel_by connect provider race unix_seconds;
    plantao_client::transport::names: Lookup good_addresses has_failed note_good time_lookup;
    plantao_client::transport::tunnel: ALPN_TUNNEL ask open receive secure send;
    plantao_client::volume: BlockDevice Mount Volume VolumeKind configured_mount_points;
    plantao_client::words: compose fold;
    plantao_client::work: blocking is_inline run_inline;
}
