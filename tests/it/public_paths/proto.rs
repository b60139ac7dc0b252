//! The released paths of `plantao_proto`.

released! {
    plantao_proto: ADMIN_DESCRIPTORS DESCRIPTORS PUBLIC_DESCRIPTORS;
    plantao_proto::admin::v1: AcceptApplicantRequest AcceptApplicantResponse AdmitCertificateRequest
        AdmitCertificateResponse Applicant ArchiveCopy ArchivePeriod ArchiveState CallingPage Certificate
        ChangeMembersRequest ChangeMembersResponse Check CheckPaperRequest CheckPaperResponse CheckVerdict
        CloseDoorRequest CloseDoorResponse CopiesHeld Copy CopyEvent CopyKind CreateJoinTokenRequest
        CreateJoinTokenResponse DiagnoseRequest DiagnoseResponse DiskState Door DoorUnit Drill DrillDue DrillMeasure
        DrillScenario DrillVerdict EndImageWaitRequest EndImageWaitResponse Event EventKind EventsOf
        FinalizeUpgradeRequest FinalizeUpgradeResponse FindingKind FlushArchiveRequest FlushArchiveResponse
        GetArchiveRequest GetArchiveResponse GetCertificateRequest GetCertificateResponse GetDigestRequest
        GetDigestResponse GetDrillReportRequest GetDrillReportResponse GetHealthRequest GetHealthResponse
        GetHistoryRequest GetHistoryResponse GetMailRequest GetMailResponse GetMembersRequest GetMembersResponse
        GetOutboxRequest GetOutboxResponse GetStatusRequest GetStatusResponse GetUpgradeRequest GetUpgradeResponse
        GiveUpChunksRequest GiveUpChunksResponse HolderAnswer ImageCopies ImportOutboxRequest ImportOutboxResponse
        ImportResult InstallCertificateRequest InstallCertificateResponse InstallPageCertificateRequest
        InstallPageCertificateResponse InstallRevocationsRequest InstallRevocationsResponse InstallRootsRequest
        InstallRootsResponse InviteRequest InviteResponse KnownCertificate LeadCause LeadKind LeadPause LeadPolicy
        LeadSchedule LeadershipChange Link ListCertificatesRequest ListCertificatesResponse ListCopiesRequest
        ListCopiesResponse ListDrillsRequest ListDrillsResponse ListImageChunksRequest ListImageChunksResponse
        ListMissingChunksRequest ListMissingChunksResponse ListPagesRequest ListPagesResponse ListProcessesRequest
        ListProcessesResponse ListTodoRequest ListTodoResponse Mail MailSecurity Member MemberChange MemberStep
        MirrorState MissingChunk NodeCopies NodeProgram NodeRole NodeStanding NoteCopyEventRequest NoteCopyEventResponse
        NoteCopyRequest NoteCopyResponse Nothing ObjectCopies OpenDoorRequest OpenDoorResponse OutboxEntry OutboxState
        Paper PendingSummary PlanReplacementRequest PlanReplacementResponse Process Proof ProofFinding ProofHolder
        ProofObjects ProofProgress ProofStep ProposeRotationRequest ProposeRotationResponse ProveRequest ProveResponse
        QuorumRecovery ReadArchiveFileRequest ReadArchiveFileResponse RecoverQuorumRequest RecoverQuorumResponse
        RequestCertificateRequest RequestCertificateResponse RestartProcessRequest RestartProcessResponse
        RetirePagesRequest RetirePagesResponse ReturnChunkRequest ReturnChunkResponse RevokeCertificatesRequest
        RevokeCertificatesResponse ScheduledSwitchover SendTestRequest SendTestResponse SetLeadPolicyRequest
        SetLeadPolicyResponse SetMailRequest SetMailResponse SettleTodoRequest SettleTodoResponse ShowDiskRequest
        ShowDiskResponse StandForElectionRequest StandForElectionResponse
        Standing StartDrillRequest StartDrillResponse StepDone StepState Stoppage TodoItem TransferLeadershipRequest
        TransferLeadershipResponse Urgency Verdict Warning WatchEventsRequest WatchEventsResponse;
    plantao_proto::admin::v1::archive_service_client: ArchiveServiceClient;
    plantao_proto::admin::v1::archive_service_server: ArchiveService ArchiveServiceServer SERVICE_NAME;
    plantao_proto::admin::v1::certificate_service_client: CertificateServiceClient;
    plantao_proto::admin::v1::certificate_service_server: CertificateService CertificateServiceServer SERVICE_NAME;
    plantao_proto::admin::v1::cluster_service_client: ClusterServiceClient;
    plantao_proto::admin::v1::cluster_service_server: ClusterService ClusterServiceServer SERVICE_NAME;
    plantao_proto::admin::v1::door_service_client: DoorServiceClient;
    plantao_proto::admin::v1::door_service_server: DoorService DoorServiceServer SERVICE_NAME;
    plantao_proto::admin::v1::health_service_client: HealthServiceClient;
    plantao_proto::admin::v1::health_service_server: HealthService HealthServiceServer SERVICE_NAME;
    plantao_proto::admin::v1::invitation_service_client: InvitationServiceClient;
    plantao_proto::admin::v1::invitation_service_server: InvitationService InvitationServiceServer SERVICE_NAME;
    plantao_proto::admin::v1::key_service_client: KeyServiceClient;
    plantao_proto::admin::v1::key_service_server: KeyService KeyServiceServer SERVICE_NAME;
    plantao_proto::admin::v1::lead_service_client: LeadServiceClient;
    plantao_proto::admin::v1::lead_service_server: LeadService LeadServiceServer SERVICE_NAME;
    plantao_proto::admin::v1::list_copies_request: Of;
    plantao_proto::admin::v1::members_service_client: MembersServiceClient;
    plantao_proto::admin::v1::members_service_server: MembersService MembersServiceServer SERVICE_NAME;
    plantao_proto::admin::v1::notice_service_client: NoticeServiceClient;
    plantao_proto::admin::v1::notice_service_server: NoticeService NoticeServiceServer SERVICE_NAME;
    plantao_proto::admin::v1::outbox_service_client: OutboxServiceClient;
    plantao_proto::admin::v1::outbox_service_server: OutboxService OutboxServiceServer SERVICE_NAME;
    plantao_proto::admin::v1::process_service_client: ProcessServiceClient;
    plantao_proto::admin::v1::process_service_server: ProcessService ProcessServiceServer SERVICE_NAME;
    plantao_proto::admin::v1::proof_service_client: ProofServiceClient;
    plantao_proto::admin::v1::proof_service_server: ProofService ProofServiceServer SERVICE_NAME;
    plantao_proto::admin::v1::prove_response: Part;
    plantao_proto::admin::v1::quorum_service_client: QuorumServiceClient;
    plantao_proto::admin::v1::quorum_service_server: QuorumService QuorumServiceServer SERVICE_NAME;
    plantao_proto::admin::v1::recover_quorum_response: Voice;
    plantao_proto::admin::v1::set_lead_policy_request: Change;
    plantao_proto::admin::v1::settle_todo_request: Decision;
    plantao_proto::admin::v1::todo_service_client: TodoServiceClient;
    plantao_proto::admin::v1::todo_service_server: SERVICE_NAME TodoService TodoServiceServer;
    plantao_proto::admin::v1::upgrade_service_client: UpgradeServiceClient;
    plantao_proto::admin::v1::upgrade_service_server: SERVICE_NAME UpgradeService UpgradeServiceServer;
    plantao_proto::fhir: IDENTIFIERS_MAX IDENTIFIER_BYTES_MAX RECORD_TYPES;
    plantao_proto::imports: COMPARED_MAX ENCAIXE_REASON KEY;
    plantao_proto::limits: APPOINTMENT_DOCUMENT_BYTES_MAX BATCH_BYTES_MAX BATCH_WRITES_MAX BATCH_WRITE_OVERHEAD_BYTES
        DOCUMENT_BYTES_MAX IMAGE_BYTES_MAX REPOSITORY_FILE_BYTES_MAX;
    plantao_proto::peer::v1: AppendRequest AppendResponse ApplyRequest ApplyResponse CallBackRequest CallBackResponse
        ChallengeRequest ChallengeResponse ChunkReceipt ChunkRefusal ConfirmLeaderGoneRequest ConfirmLeaderGoneResponse
        Control DepositRequest DepositResponse DiskFault Entry EntryId FetchRootKeyRequest FetchRootKeyResponse
        GetChunkRequest GetChunkResponse GetFindingsRequest GetFindingsResponse GetGrantRequest GetGrantResponse
        GetHeadRequest GetHeadResponse HaveChunksRequest HaveChunksResponse HeldRequest HeldResponse HelloRequest
        HelloResponse InstallSnapshotResponse JoinRequest JoinResponse LinkReport ListHeldRequest ListHeldResponse
        NodeStart Objection PeerHeader Port ProposeManyRequest ProposeManyResponse ProposeRequest ProposeResponse
        PutChunkRequest PutChunkResponse ReadFileRequest ReadFileResponse ReadIndexRequest ReadIndexResponse
        ShareLedgersRequest ShareLedgersResponse SnapshotData SnapshotEnd SnapshotHeader SnapshotPart
        SnapshotProgressRequest SnapshotProgressResponse Standing StateEvidenceRequest StateEvidenceResponse
        TransferLeaderRequest TransferLeaderResponse TunnelRequest TunnelResponse UnlockRequest UnlockResponse
        UploadNotesRequest UploadNotesResponse VerifyChunksRequest VerifyChunksResponse VoteRequest VoteResponse
        VoteState;
    plantao_proto::peer::v1::append_response: Partial Result Success;
    plantao_proto::peer::v1::archive_service_client: ArchiveServiceClient;
    plantao_proto::peer::v1::archive_service_server: ArchiveService ArchiveServiceServer SERVICE_NAME;
    plantao_proto::peer::v1::challenge_response: Possession;
    plantao_proto::peer::v1::challenge_response::possession: Answer;
    plantao_proto::peer::v1::chunk_service_client: ChunkServiceClient;
    plantao_proto::peer::v1::chunk_service_server: ChunkService ChunkServiceServer SERVICE_NAME;
    plantao_proto::peer::v1::control: CallBack;
    plantao_proto::peer::v1::evidence_service_client: EvidenceServiceClient;
    plantao_proto::peer::v1::evidence_service_server: EvidenceService EvidenceServiceServer SERVICE_NAME;
    plantao_proto::peer::v1::finding_service_client: FindingServiceClient;
    plantao_proto::peer::v1::finding_service_server: FindingService FindingServiceServer SERVICE_NAME;
    plantao_proto::peer::v1::forward_service_client: ForwardServiceClient;
    plantao_proto::peer::v1::forward_service_server: ForwardService ForwardServiceServer SERVICE_NAME;
    plantao_proto::peer::v1::get_chunk_response: Result;
    plantao_proto::peer::v1::held_response: Partition;
    plantao_proto::peer::v1::join_response: Seed;
    plantao_proto::peer::v1::join_service_client: JoinServiceClient;
    plantao_proto::peer::v1::join_service_server: JoinService JoinServiceServer SERVICE_NAME;
    plantao_proto::peer::v1::keeper_service_client: KeeperServiceClient;
    plantao_proto::peer::v1::keeper_service_server: KeeperService KeeperServiceServer SERVICE_NAME;
    plantao_proto::peer::v1::link_report: Peer Place;
    plantao_proto::peer::v1::list_held_response: HeldChunk;
    plantao_proto::peer::v1::objection: Reason;
    plantao_proto::peer::v1::propose_response: Applied Busy NotLeader Result Unknown;
    plantao_proto::peer::v1::put_chunk_response: Result;
    plantao_proto::peer::v1::raft_service_client: RaftServiceClient;
    plantao_proto::peer::v1::raft_service_server: RaftService RaftServiceServer SERVICE_NAME;
    plantao_proto::peer::v1::read_index_response: Result;
    plantao_proto::peer::v1::snapshot_part: Part;
    plantao_proto::peer::v1::succession_service_client: SuccessionServiceClient;
    plantao_proto::peer::v1::succession_service_server: SERVICE_NAME SuccessionService SuccessionServiceServer;
    plantao_proto::peer::v1::transfer_leader_response: LogNotFlushed Result VoteChanged;
    plantao_proto::peer::v1::tunnel_request: Answer Listen Open Purpose;
    plantao_proto::peer::v1::upload_notes_response: Note;
    plantao_proto::person: PROGRAM_KEY SESSION_KEY UNIT_KEY USER_ID_KEY USER_NAME_KEY USER_ROLE_KEY;
    plantao_proto::provisional: KEY OPT_IN VERSION_MIN is_provisional;
    plantao_proto::public::v1: AbandonUploadRequest AbandonUploadResponse Access AccessReview AddComputerRequest
        AddComputerResponse AddIncidentEntryRequest AddIncidentEntryResponse AddRecordRequest AddRecordResponse
        Admission AdmitBrowserRequest AdmitBrowserResponse AdmitRepositoryFileRequest AdmitRepositoryFileResponse
        AffectedCount AffectedPatient AgendaItem Alert AlertKind AlikeRecord AllowPruningRequest AllowPruningResponse
        AmendAppointmentRequest AmendAppointmentResponse AmendPatientRequest AmendPatientResponse AmendPersonRequest
        AmendPersonResponse AmendRecordRequest AmendRecordResponse ApplyRestoreRequest ApplyRestoreResponse Appointment
        AppointmentState AppointmentVersion AsOf AskHandoverRequest AskHandoverResponse AuditEntry BackupDisk
        BackupState BatchMode BatchWrite BeginUploadRequest BeginUploadResponse Block BlockTimeRequest BlockTimeResponse
        BookRequest BookResponse Booking BookingSelection BreakGlassRequest BreakGlassResponse Browser
        CancelErasureRequest CancelErasureResponse CancelRotationRequest CancelRotationResponse Change
        ChangeAppointmentStateRequest ChangeAppointmentStateResponse ChangeComputerRequest ChangeComputerResponse
        ChangePasswordRequest ChangePasswordResponse ChangeSelection ChartRecord ChartSelection CheckBrowserRequest
        CheckBrowserResponse ClassFacts ClassStatement CollectSecretsRequest CollectSecretsResponse CompareItemsRequest
        CompareItemsResponse Computer ComputerLock ComputerSecrets ComputerSnapshot ConfirmErasureRequest
        ConfirmErasureResponse ConfirmHandoverRequest ConfirmHandoverResponse ConfirmRotationRequest
        ConfirmRotationResponse Confirmed Conflict Consent Consistency CopyItem CopyRequest CopyRequestStage DataClass
        DeclareCountryRequest DeclareCountryResponse DeclareDestroyedRequest DeclareDestroyedResponse
        DeclineHandoverRequest DeclineHandoverResponse DeleteRepositoryFileRequest DeleteRepositoryFileResponse
        Demographics DescribeRestoreScopeRequest DescribeRestoreScopeResponse DeskSettings DoorVisit Duties Duty
        DutyKind EarlierVersion Emergency EndCopyRequestRequest EndCopyRequestResponse EnrolRequest EnrolResponse
        EntryKind Erasure ErasureBasis ErasureInterruption ErasurePatient ErasurePlace ErasureStage File FileWithdrawal
        FindPatientsRequest FindPatientsResponse FindSilentUnitsRequest FindSilentUnitsResponse FinishUploadRequest
        FinishUploadResponse FollowRootRequest FollowRootResponse FormerName Gap GapKind GetAccessReviewRequest
        GetAccessReviewResponse GetAppointmentRequest GetAppointmentResponse GetConditionRequest GetConditionResponse
        GetConsentRequest GetConsentResponse GetDeskRequest GetDeskResponse GetErasureListRequest GetErasureListResponse
        GetErasureReportRequest GetErasureReportResponse GetGrantRequest GetGrantResponse GetImageRequest
        GetImageResponse GetIncidentRequest GetIncidentResponse GetInventoryRequest GetInventoryResponse
        GetInvitationRequest GetInvitationResponse GetPatientRequest GetPatientResponse GetPrivacyRequest
        GetPrivacyResponse GetProtectionRequest GetProtectionResponse GetRecordRequest GetRecordResponse
        GetResidencyRequest GetResidencyResponse GetResultsRequest GetResultsResponse GetRetentionRequest
        GetRetentionResponse GetSessionRequest GetSessionResponse GetSourceRequest GetSourceResponse
        GetStatisticsRequest GetStatisticsResponse GrantConsentRequest GrantConsentResponse Handover HeldItem HeldReason
        HeldRecord HeldVerdict Hold HoldItemsRequest HoldItemsResponse Holder Image ImageCommitted ImageCopy ImageHeader
        ImageStatus ImageVariant ImageWaiting Import Incident IncidentDecision IncidentEntry IncidentPhase IncidentScope
        InvitePersonRequest InvitePersonResponse IssueTokenRequest IssueTokenResponse ItemFinding ItemKind ItemOrigin
        ItemQuery JudgeBrowsersRequest JudgeBrowsersResponse KeepFileRequest KeepFileResponse KeptContent KeyHolder Keys
        KnownActor LiftHoldRequest LiftHoldResponse ListAccessesRequest ListAccessesResponse ListActorsRequest
        ListActorsResponse ListAffectedRequest ListAffectedResponse ListAlertsRequest ListAlertsResponse
        ListAppointmentVersionsRequest ListAppointmentVersionsResponse ListAppointmentsRequest ListAppointmentsResponse
        ListBlocksRequest ListBlocksResponse ListBrowsersRequest ListBrowsersResponse ListComputersRequest
        ListComputersResponse ListConsentsRequest ListConsentsResponse ListCopyRequestsRequest ListCopyRequestsResponse
        ListEmergenciesRequest ListEmergenciesResponse ListEntriesRequest ListEntriesResponse ListErasuresRequest
        ListErasuresResponse ListExpiredRequest ListExpiredResponse ListFilesRequest ListFilesResponse ListHeldRequest
        ListHeldResponse ListHoldsRequest ListHoldsResponse ListImagesRequest ListImagesResponse ListImportsRequest
        ListImportsResponse ListIncidentsRequest ListIncidentsResponse ListLocksRequest ListLocksResponse
        ListPatientsRequest ListPatientsResponse ListPendingRequest ListPendingResponse ListPeopleRequest
        ListPeopleResponse ListPractitionersRequest ListPractitionersResponse ListProgramsRequest ListProgramsResponse
        ListRecordsRequest ListRecordsResponse ListRepositoryRequest ListRepositoryResponse ListRoomsRequest
        ListRoomsResponse ListSnapshotsRequest ListSnapshotsResponse ListUnitChangesRequest ListUnitChangesResponse
        ListUnitsRequest ListUnitsResponse ListedRepositoryFile LoadErasureListRequest LoadErasureListResponse
        LocateChartRequest LocateChartResponse LockEvent LockEventKind LockKeeper LockState LockVerdict
        ManagePersonRequest ManagePersonResponse ManageProgramRequest ManageProgramResponse MediaType
        MergePatientsRequest MergePatientsResponse Module MoveAppointmentRequest MoveAppointmentResponse NamedEntry
        NamelessRecord NoteBrowserRequest NoteBrowserResponse NoteCopyExportedRequest NoteCopyExportedResponse
        NoteImportRequest NoteImportResponse NoteLabelRequest NoteLabelResponse NoteObjectionRequest
        NoteObjectionResponse NoteOriginsRequest NoteOriginsResponse NoteSourceRequest NoteSourceResponse
        OfferRepositoriesRequest OfferRepositoriesResponse OneSelection OpenAgendaRequest OpenAgendaResponse
        OpenChartRequest OpenChartResponse OpenCopyRequestRequest OpenCopyRequestResponse OpenDoor OpenIncidentRequest
        OpenIncidentResponse OrderLockRequest OrderLockResponse OutboxCondition OutdatedCopy Page Patient
        PatientSelection PatientSummary Pending PendingAction PendingContent PendingStep PendingTopic Person
        PersonChange PersonState PlaceKind PlaceState PlanRestoreRequest PlanRestoreResponse Practitioner ProgramGrant
        ProgramProposal ProgramRegistration ProtectionBackup ProtectionDrill ProtectionLine ProtectionLink
        ProtectionPlace ProtectionUrgency Provisional Purpose PutAppointmentRequest PutAppointmentResponse
        PutImageRequest PutImageResponse PutRepositoryFileRequest PutRepositoryFileResponse ReadCopyRequest
        ReadCopyResponse ReadImageRequest ReadImageResponse ReadOptions ReadRecordsRequest ReadRecordsResponse
        ReadRepositoryFileRequest ReadRepositoryFileResponse RecordHead RegisterPatientRequest RegisterPatientResponse
        RegisterPractitionerRequest RegisterPractitionerResponse RegisterRoomRequest RegisterRoomResponse
        RegisterUnitRequest RegisterUnitResponse RegisteredProgram RegularSource Rejection ReleasePatientRequest
        ReleasePatientResponse RemoveComputerRequest RemoveComputerResponse RemoveFileRequest RemoveFileResponse
        RenameEntryRequest RenameEntryResponse RenewAccountRequest RenewAccountResponse ReportCompleteBackupRequest
        ReportCompleteBackupResponse ReportFailedBackupRequest ReportFailedBackupResponse ReportPageRequest
        ReportPageResponse ReportProcessRequest ReportProcessResponse RepositoryAccess RepositoryFile RepositoryFileKind
        RepositoryServer RequestErasureRequest RequestErasureResponse RequestHeader RequestResult Residence
        ResolvePatientLabelsRequest ResolvePatientLabelsResponse ResolvePendingRequest ResolvePendingResponse Resource
        ResourceKind RestoreAction RestoreDeletedRequest RestoreDeletedResponse RestoreFileRequest RestoreFileResponse
        RestoreItem RestoreObstacle RestoreScope RestoreSummary ResultState Retention RetireEntryRequest
        RetireEntryResponse RetractItemRequest RetractItemResponse ReviewAlertRequest ReviewAlertResponse
        ReviewEmergencyRequest ReviewEmergencyResponse RevokeConsentRequest RevokeConsentResponse Room Rotation
        RotationCause RotationStage SearchToken SelectRequest SelectResponse Selected SessionUnit SetDeskSettingsRequest
        SetDeskSettingsResponse SetHoldRequest SetHoldResponse SetRetentionRequest SetRetentionResponse
        SetStatementRequest SetStatementResponse SetTransferBasisRequest SetTransferBasisResponse SetUnitZoneRequest
        SetUnitZoneResponse SettleDutiesRequest SettleDutiesResponse SettleHeldRequest SettleHeldResponse Shortfall
        SignAccessReviewRequest SignAccessReviewResponse SignInRequest SignInResponse SignOutRequest SignOutResponse
        SignedReport SilentUnit Slot SlotHolder StaffedUnit Statement StatisticsCell Theft TimeRange TransferBasis
        UndoCount UndoImportRequest UndoImportResponse UndoStep Unit UnitChange UnitZone Upload UploadRequest
        UploadResponse UploadState UploadStatusRequest UploadStatusResponse VerifyImageRequest VerifyImageResponse
        VerifyTrailRequest VerifyTrailResponse WatchRequest WatchResponse WithdrawFileRequest WithdrawFileResponse
        WithdrawRecordRequest WithdrawRecordResponse WriteBatchRequest WriteBatchResponse WriteOutcome;
    plantao_proto::public::v1::agenda_service_client: AgendaServiceClient;
    plantao_proto::public::v1::agenda_service_server: AgendaService AgendaServiceServer SERVICE_NAME;
    plantao_proto::public::v1::amend_appointment_request: Amendment;
    plantao_proto::public::v1::apply_restore_response: Done Part;
    plantao_proto::public::v1::audit_service_client: AuditServiceClient;
    plantao_proto::public::v1::audit_service_server: AuditService AuditServiceServer SERVICE_NAME;
    plantao_proto::public::v1::batch_service_client: BatchServiceClient;
    plantao_proto::public::v1::batch_service_server: BatchService BatchServiceServer SERVICE_NAME;
    plantao_proto::public::v1::batch_write: Write;
    plantao_proto::public::v1::browser_service_client: BrowserServiceClient;
    plantao_proto::public::v1::browser_service_server: BrowserService BrowserServiceServer SERVICE_NAME;
    plantao_proto::public::v1::change_service_client: ChangeServiceClient;
    plantao_proto::public::v1::change_service_server: ChangeService ChangeServiceServer SERVICE_NAME;
    plantao_proto::public::v1::computer_service_client: ComputerServiceClient;
    plantao_proto::public::v1::computer_service_server: ComputerService ComputerServiceServer SERVICE_NAME;
    plantao_proto::public::v1::condition_service_client: ConditionServiceClient;
    plantao_proto::public::v1::condition_service_server: ConditionService ConditionServiceServer SERVICE_NAME;
    plantao_proto::public::v1::consent_service_client: ConsentServiceClient;
    plantao_proto::public::v1::consent_service_server: ConsentService ConsentServiceServer SERVICE_NAME;
    plantao_proto::public::v1::copy_item: Item;
    plantao_proto::public::v1::declare_country_request: Place;
    plantao_proto::public::v1::declare_destroyed_request: Place;
    plantao_proto::public::v1::directory_service_client: DirectoryServiceClient;
    plantao_proto::public::v1::directory_service_server: DirectoryService DirectoryServiceServer SERVICE_NAME;
    plantao_proto::public::v1::door_page_service_client: DoorPageServiceClient;
    plantao_proto::public::v1::door_page_service_server: DoorPageService DoorPageServiceServer SERVICE_NAME;
    plantao_proto::public::v1::file_service_client: FileServiceClient;
    plantao_proto::public::v1::file_service_server: FileService FileServiceServer SERVICE_NAME;
    plantao_proto::public::v1::find_patients_request: By;
    plantao_proto::public::v1::finish_upload_response: Result;
    plantao_proto::public::v1::get_condition_response: OtherUnit;
    plantao_proto::public::v1::history_service_client: HistoryServiceClient;
    plantao_proto::public::v1::history_service_server: HistoryService HistoryServiceServer SERVICE_NAME;
    plantao_proto::public::v1::image_service_client: ImageServiceClient;
    plantao_proto::public::v1::image_service_server: ImageService ImageServiceServer SERVICE_NAME;
    plantao_proto::public::v1::import_service_client: ImportServiceClient;
    plantao_proto::public::v1::import_service_server: ImportService ImportServiceServer SERVICE_NAME;
    plantao_proto::public::v1::incident_entry: Step;
    plantao_proto::public::v1::keep_file_response: Step;
    plantao_proto::public::v1::list_appointments_request: Of;
    plantao_proto::public::v1::list_files_request: Of;
    plantao_proto::public::v1::lock_service_client: LockServiceClient;
    plantao_proto::public::v1::lock_service_server: LockService LockServiceServer SERVICE_NAME;
    plantao_proto::public::v1::manage_program_request: Step;
    plantao_proto::public::v1::outbox_service_client: OutboxServiceClient;
    plantao_proto::public::v1::outbox_service_server: OutboxService OutboxServiceServer SERVICE_NAME;
    plantao_proto::public::v1::oversight_service_client: OversightServiceClient;
    plantao_proto::public::v1::oversight_service_server: OversightService OversightServiceServer SERVICE_NAME;
    plantao_proto::public::v1::page_process_service_client: PageProcessServiceClient;
    plantao_proto::public::v1::page_process_service_server: PageProcessService PageProcessServiceServer SERVICE_NAME;
    plantao_proto::public::v1::page_service_client: PageServiceClient;
    plantao_proto::public::v1::page_service_server: PageService PageServiceServer SERVICE_NAME;
    plantao_proto::public::v1::patient_service_client: PatientServiceClient;
    plantao_proto::public::v1::patient_service_server: PatientService PatientServiceServer SERVICE_NAME;
    plantao_proto::public::v1::people_service_client: PeopleServiceClient;
    plantao_proto::public::v1::people_service_server: PeopleService PeopleServiceServer SERVICE_NAME;
    plantao_proto::public::v1::plan_restore_response: Part;
    plantao_proto::public::v1::privacy_service_client: PrivacyServiceClient;
    plantao_proto::public::v1::privacy_service_server: PrivacyService PrivacyServiceServer SERVICE_NAME;
    plantao_proto::public::v1::program_service_client: ProgramServiceClient;
    plantao_proto::public::v1::program_service_server: ProgramService ProgramServiceServer SERVICE_NAME;
    plantao_proto::public::v1::protection_place: Copy Outage State;
    plantao_proto::public::v1::put_image_request: Part;
    plantao_proto::public::v1::read_image_response: Part;
    plantao_proto::public::v1::record_service_client: RecordServiceClient;
    plantao_proto::public::v1::record_service_server: RecordService RecordServiceServer SERVICE_NAME;
    plantao_proto::public::v1::repository_service_client: RepositoryServiceClient;
    plantao_proto::public::v1::repository_service_server: RepositoryService RepositoryServiceServer SERVICE_NAME;
    plantao_proto::public::v1::restore_summary: Denied;
    plantao_proto::public::v1::select_request: Selection;
    plantao_proto::public::v1::selected: Content;
    plantao_proto::public::v1::session_service_client: SessionServiceClient;
    plantao_proto::public::v1::session_service_server: SERVICE_NAME SessionService SessionServiceServer;
    plantao_proto::public::v1::statistics_cell: What;
    plantao_proto::public::v1::watch_response: Compacted Event Progress Started;
    plantao_proto::public::v1::write_outcome: Outcome;
    plantao_proto::refusal: CODE_KEY HELP_KEY NOT_DONE OUTCOME_KEY;
    plantao_proto::strict: Fault Form Received StrictCodec StrictDecoder reencode;
}
