//! The public plane: a method for each rpc.

use super::Written;
use crate::connect::Cluster;
use crate::error::Error;
use crate::transport::MESSAGE_BYTES_MAX;
use futures_util::future::BoxFuture;
use plantao_proto::public::v1::agenda_service_client::AgendaServiceClient;
use plantao_proto::public::v1::audit_service_client::AuditServiceClient;
use plantao_proto::public::v1::condition_service_client::ConditionServiceClient;
use plantao_proto::public::v1::consent_service_client::ConsentServiceClient;
use plantao_proto::public::v1::directory_service_client::DirectoryServiceClient;
use plantao_proto::public::v1::file_service_client::FileServiceClient;
use plantao_proto::public::v1::history_service_client::HistoryServiceClient;
use plantao_proto::public::v1::image_service_client::ImageServiceClient;
use plantao_proto::public::v1::import_service_client::ImportServiceClient;
use plantao_proto::public::v1::outbox_service_client::OutboxServiceClient;
use plantao_proto::public::v1::page_process_service_client::PageProcessServiceClient;
use plantao_proto::public::v1::page_service_client::PageServiceClient;
use plantao_proto::public::v1::patient_service_client::PatientServiceClient;
use plantao_proto::public::v1::people_service_client::PeopleServiceClient;
use plantao_proto::public::v1::record_service_client::RecordServiceClient;
use plantao_proto::public::v1::session_service_client::SessionServiceClient;
use plantao_proto::public::v1::{self};

macro_rules! writes {
    ($($(#[$doc:meta])* $name:ident($client:ident, $request:ident);)*) => {
        impl Cluster {$(
            $(#[$doc])*
            pub fn $name(&self, mut request: v1::$request) -> BoxFuture<'_, Result<Written, Error>> {
                Box::pin(async move {
                    let is_new = request.header.is_none();
                    let header = self.header(request.header.take())?;
                    request.header = Some(header.clone());
                    let written = self
                        .write(&header, |channel, timeout| {
                            let mut message = self.request(request.clone());
                            message.set_timeout(timeout);
                            async move {
                                let mut client = $client::new(channel)
                                    .max_decoding_message_size(MESSAGE_BYTES_MAX)
                                    .max_encoding_message_size(MESSAGE_BYTES_MAX);
                                let response = client.$name(message).await?;
                                Ok(response.map(|response| response.outcome))
                            }
                        })
                        .await;
                    let next = if is_new { self.redated_after(&header, &written) } else { None };
                    let Some(next) = next else { return written };
                    // With a header of its own it is not sent a third time.
                    request.header = Some(next);
                    self.$name(request).await
                })
            }
        )*}
    };
}

macro_rules! reads {
    ($($(#[$doc:meta])* $name:ident($client:ident, $request:ident) -> $response:ty;)*) => {
        impl Cluster {$(
            $(#[$doc])*
            pub fn $name(&self, request: v1::$request) -> BoxFuture<'_, Result<$response, Error>> {
                Box::pin(self.read(move |channel, timeout| {
                    let mut message = self.request(request.clone());
                    message.set_timeout(timeout);
                    async move {
                        let mut client = $client::new(channel)
                            .max_decoding_message_size(MESSAGE_BYTES_MAX)
                            .max_encoding_message_size(MESSAGE_BYTES_MAX);
                        client.$name(message).await
                    }
                }))
            }
        )*}
    };
}

pub(super) use {reads, writes};

writes! {
    /// Announces an import, or reports its end.
    note_import(ImportServiceClient, NoteImportRequest);
    /// Makes a booking as a source has it. Only for [`Cluster::importing`].
    put_appointment(ImportServiceClient, PutAppointmentRequest);
    /// Takes an imported item out of use, and frees its id. Only for [`Cluster::importing`].
    retract_item(ImportServiceClient, RetractItemRequest);
    /// Notes that a patient's photographs need a consent.
    note_objection(ImportServiceClient, NoteObjectionRequest);
    /// Notes that a label of a source leads to another registration than its own.
    note_label(ImportServiceClient, NoteLabelRequest);
    /// Changes what the network remembers of a source.
    note_source(ImportServiceClient, NoteSourceRequest);
    /// Registers a unit.
    register_unit(DirectoryServiceClient, RegisterUnitRequest);
    /// Registers a professional.
    register_practitioner(DirectoryServiceClient, RegisterPractitionerRequest);
    /// Registers a room.
    register_room(DirectoryServiceClient, RegisterRoomRequest);
    /// Registers a patient.
    register_patient(PatientServiceClient, RegisterPatientRequest);
    /// Replaces a patient's demographics by a new version.
    amend_patient(PatientServiceClient, AmendPatientRequest);
    /// Links two registrations of one person, or separates them.
    merge_patients(PatientServiceClient, MergePatientsRequest);
    /// Sets the time zone of a unit.
    set_unit_zone(DirectoryServiceClient, SetUnitZoneRequest);
    /// Renames a unit, a professional or a room.
    rename_entry(DirectoryServiceClient, RenameEntryRequest);
    /// Retires a unit, a professional or a room, or puts it back into use.
    retire_entry(DirectoryServiceClient, RetireEntryRequest);
    /// Books.
    book(AgendaServiceClient, BookRequest);
    /// Moves a booking.
    move_appointment(AgendaServiceClient, MoveAppointmentRequest);
    /// Corrects a booking's service, or notes that its patient has confirmed.
    amend_appointment(AgendaServiceClient, AmendAppointmentRequest);
    /// Takes a booking one step through its life.
    change_appointment_state(AgendaServiceClient, ChangeAppointmentStateRequest);
    /// Adds a record.
    add_record(RecordServiceClient, AddRecordRequest);
    /// Adds a version to a record.
    amend_record(RecordServiceClient, AmendRecordRequest);
    /// Takes a record out of the chart, or brings it back.
    withdraw_record(RecordServiceClient, WithdrawRecordRequest);
    /// Grants a consent.
    grant_consent(ConsentServiceClient, GrantConsentRequest);
    /// Revokes a consent.
    revoke_consent(ConsentServiceClient, RevokeConsentRequest);
    /// Takes an image or a document out of use, with a reason.
    withdraw_file(FileServiceClient, WithdrawFileRequest);
    /// Removes a unit's document.
    remove_file(FileServiceClient, RemoveFileRequest);
    /// Undoes a withdrawal or a removal.
    restore_file(FileServiceClient, RestoreFileRequest);
    /// Blocks time, or gives it back.
    block_time(AgendaServiceClient, BlockTimeRequest);
    /// Invites a person.
    invite_person(PeopleServiceClient, InvitePersonRequest);
    /// Changes a person's access.
    manage_person(PeopleServiceClient, ManagePersonRequest);
    /// Changes a person's name, duties or column.
    amend_person(PeopleServiceClient, AmendPersonRequest);
    /// Confirms or declines the duties that were proposed for a person.
    settle_duties(PeopleServiceClient, SettleDutiesRequest);
    /// Changes the password of a person who is signed in.
    change_password(SessionServiceClient, ChangePasswordRequest);
    /// Declares an emergency.
    break_glass(PeopleServiceClient, BreakGlassRequest);
    /// Marks an emergency access as reviewed.
    review_emergency(PeopleServiceClient, ReviewEmergencyRequest);
    /// Spends an invitation.
    enrol(SessionServiceClient, EnrolRequest);
    /// Applies or discards a pending item.
    resolve_pending(OutboxServiceClient, ResolvePendingRequest);
    /// Ends a session.
    sign_out(SessionServiceClient, SignOutRequest);
}

reads! {
    /// Whether a node can work.
    get_condition(ConditionServiceClient, GetConditionRequest) -> v1::GetConditionResponse;
    /// The roots that a node trusts, and a new certificate for the page that calls.
    follow_root(PageServiceClient, FollowRootRequest) -> v1::FollowRootResponse;
    /// Gives its node the log of the page that calls, and learns whether to restart.
    report_process(PageProcessServiceClient, ReportProcessRequest) -> v1::ReportProcessResponse;
    /// One page of units.
    list_units(DirectoryServiceClient, ListUnitsRequest) -> v1::ListUnitsResponse;
    /// One page of professionals.
    list_practitioners(DirectoryServiceClient, ListPractitionersRequest) -> v1::ListPractitionersResponse;
    /// One page of rooms.
    list_rooms(DirectoryServiceClient, ListRoomsRequest) -> v1::ListRoomsResponse;
    /// One patient; audited.
    get_patient(PatientServiceClient, GetPatientRequest) -> v1::GetPatientResponse;
    /// Patients by CPF, telephone or part of a name; audited.
    find_patients(PatientServiceClient, FindPatientsRequest) -> v1::FindPatientsResponse;
    /// One page of patients, ids only.
    list_patients(PatientServiceClient, ListPatientsRequest) -> v1::ListPatientsResponse;
    /// The ids of patients by the labels of a source; `Error::Invalid` from nodes of earlier versions.
    resolve_patient_labels(PatientServiceClient, ResolvePatientLabelsRequest) -> v1::ResolvePatientLabelsResponse;
    /// One booking.
    get_appointment(AgendaServiceClient, GetAppointmentRequest) -> v1::GetAppointmentResponse;
    /// One page of an agenda.
    list_appointments(AgendaServiceClient, ListAppointmentsRequest) -> v1::ListAppointmentsResponse;
    /// The blocked times of a unit.
    list_blocks(AgendaServiceClient, ListBlocksRequest) -> v1::ListBlocksResponse;
    /// What people changed in a unit since a time.
    list_unit_changes(HistoryServiceClient, ListUnitChangesRequest) -> v1::ListUnitChangesResponse;
    /// The versions of one booking, with reasons; audited.
    list_appointment_versions(HistoryServiceClient, ListAppointmentVersionsRequest)
        -> v1::ListAppointmentVersionsResponse;
    /// Whom a name means, and where the scope of a restore lies; `Error::Invalid` from nodes of earlier versions.
    describe_restore_scope(HistoryServiceClient, DescribeRestoreScopeRequest) -> v1::DescribeRestoreScopeResponse;
    /// One record; audited.
    get_record(RecordServiceClient, GetRecordRequest) -> v1::GetRecordResponse;
    /// One page of a chart with content, and the records of the pinned kinds; audited.
    open_chart(RecordServiceClient, OpenChartRequest) -> v1::OpenChartResponse;
    /// One page of a patient's record heads.
    list_records(RecordServiceClient, ListRecordsRequest) -> v1::ListRecordsResponse;
    /// All records of a patient with content, as a stream; audited. Retried until the stream opens; a stream that
    /// breaks later ends with its status, and the caller decides whether to begin again.
    read_records(RecordServiceClient, ReadRecordsRequest) -> tonic::Streaming<v1::ReadRecordsResponse>;
    /// One consent; audited.
    get_consent(ConsentServiceClient, GetConsentRequest) -> v1::GetConsentResponse;
    /// One page of a patient's consents.
    list_consents(ConsentServiceClient, ListConsentsRequest) -> v1::ListConsentsResponse;
    /// One image, without its bytes; audited.
    get_image(ImageServiceClient, GetImageRequest) -> v1::GetImageResponse;
    /// One page of a patient's images, without what is sealed.
    list_images(ImageServiceClient, ListImagesRequest) -> v1::ListImagesResponse;
    /// One page of images or documents; audited.
    list_files(FileServiceClient, ListFilesRequest) -> v1::ListFilesResponse;
    /// Entries of the audit trail.
    list_entries(AuditServiceClient, ListEntriesRequest) -> v1::ListEntriesResponse;
    /// Recomputes the chain of the audit trail on the node.
    verify_trail(AuditServiceClient, VerifyTrailRequest) -> v1::VerifyTrailResponse;
    /// A page of one patient's trail, with names.
    list_accesses(AuditServiceClient, ListAccessesRequest) -> v1::ListAccessesResponse;
    /// Days of a unit, with names.
    open_agenda(AgendaServiceClient, OpenAgendaRequest) -> v1::OpenAgendaResponse;
    /// How well the data is protected.
    get_protection(ConditionServiceClient, GetProtectionRequest) -> v1::GetProtectionResponse;
    /// Who may do what.
    list_people(PeopleServiceClient, ListPeopleRequest) -> v1::ListPeopleResponse;
    /// Emergency accesses.
    list_emergencies(PeopleServiceClient, ListEmergenciesRequest) -> v1::ListEmergenciesResponse;
    /// Whom an invitation is for.
    get_invitation(SessionServiceClient, GetInvitationRequest) -> v1::GetInvitationResponse;
    /// What became of provisional requests.
    get_results(OutboxServiceClient, GetResultsRequest) -> v1::GetResultsResponse;
    /// The silent units that may have given a slot away.
    find_silent_units(OutboxServiceClient, FindSilentUnitsRequest) -> v1::FindSilentUnitsResponse;
    /// One page of the items that wait for a person; audited with content.
    list_pending(OutboxServiceClient, ListPendingRequest) -> v1::ListPendingResponse;
    /// What the network has for the items of a source.
    compare_items(ImportServiceClient, CompareItemsRequest) -> v1::CompareItemsResponse;
    /// One page of imports, the newest first.
    list_imports(ImportServiceClient, ListImportsRequest) -> v1::ListImportsResponse;
    /// Undoes one part of an import. It is retried like a read, because a repetition is harmless.
    undo_import(ImportServiceClient, UndoImportRequest) -> v1::UndoImportResponse;
    /// Leaves items of an import for a person to decide. It is retried like a read, because a repetition is harmless.
    hold_items(ImportServiceClient, HoldItemsRequest) -> v1::HoldItemsResponse;
    /// Says where another network had imported items from. A repetition is harmless.
    note_origins(ImportServiceClient, NoteOriginsRequest) -> v1::NoteOriginsResponse;
    /// Ends the wait of held items. It is retried like a read too.
    settle_held(ImportServiceClient, SettleHeldRequest) -> v1::SettleHeldResponse;
    /// One page of the items that wait.
    list_held(ImportServiceClient, ListHeldRequest) -> v1::ListHeldResponse;
    /// What the network remembers of a source.
    get_source(ImportServiceClient, GetSourceRequest) -> v1::GetSourceResponse;
    /// Whose session this is.
    get_session(SessionServiceClient, GetSessionRequest) -> v1::GetSessionResponse;
}
