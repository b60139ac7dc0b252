//! The public plane: a method for each rpc.

use super::Written;
use crate::connect::Cluster;
use crate::error::Error;
use crate::transport::MESSAGE_BYTES_MAX;
use futures_util::future::BoxFuture;
use plantao_proto::public::v1;
use plantao_proto::public::v1::record_service_client::RecordServiceClient;

macro_rules! writes {
    ($($(#[$doc:meta])* $name:ident($request:ident);)*) => {
        impl Cluster {$(
            $(#[$doc])*
            pub fn $name(&self, mut request: v1::$request) -> BoxFuture<'_, Result<Written, Error>> {
                let given = request.header.take();
                let call = move |header| $crate::services::limited(v1::$request { header: Some(header), ..request.clone() });
                self.write(given, Box::new(call), |answer| answer.response_to::<v1::$request>().outcome)
            }
        )*}
    };
}

macro_rules! reads {
    ($($(#[$doc:meta])* $name:ident($request:ident) -> $response:ty;)*) => {
        impl Cluster {$(
            $(#[$doc])*
            pub fn $name(&self, request: v1::$request) -> BoxFuture<'_, Result<$response, Error>> {
                $crate::services::typed::<v1::$request>(self.read_unary($crate::services::limited(request)))
            }
        )*}
    };
}

pub(super) use {reads, writes};

writes! {
    /// Announces an import, or reports its end.
    note_import(NoteImportRequest);
    /// Makes a booking as a source has it. Only for [`Cluster::importing`].
    put_appointment(PutAppointmentRequest);
    /// Takes an imported item out of use, and frees its id. Only for [`Cluster::importing`].
    retract_item(RetractItemRequest);
    /// Notes that a patient's photographs need a consent.
    note_objection(NoteObjectionRequest);
    /// Notes that a label of a source leads to another registration than its own.
    note_label(NoteLabelRequest);
    /// Changes what the network remembers of a source.
    note_source(NoteSourceRequest);
    /// Registers a unit.
    register_unit(RegisterUnitRequest);
    /// Registers a professional.
    register_practitioner(RegisterPractitionerRequest);
    /// Registers a room.
    register_room(RegisterRoomRequest);
    /// Registers a patient.
    register_patient(RegisterPatientRequest);
    /// Replaces a patient's demographics by a new version.
    amend_patient(AmendPatientRequest);
    /// Links two registrations of one person, or separates them.
    merge_patients(MergePatientsRequest);
    /// Says that two similar registrations are two people.
    tell_patients_apart(TellPatientsApartRequest);
    /// Sets the time zone of a unit.
    set_unit_zone(SetUnitZoneRequest);
    /// Renames a unit, a professional or a room.
    rename_entry(RenameEntryRequest);
    /// Retires a unit, a professional or a room, or puts it back into use.
    retire_entry(RetireEntryRequest);
    /// Books.
    book(BookRequest);
    /// Moves a booking.
    move_appointment(MoveAppointmentRequest);
    /// Corrects a booking's service, or notes that its patient has confirmed.
    amend_appointment(AmendAppointmentRequest);
    /// Takes a booking one step through its life.
    change_appointment_state(ChangeAppointmentStateRequest);
    /// Adds a record.
    add_record(AddRecordRequest);
    /// Adds a version to a record.
    amend_record(AmendRecordRequest);
    /// Takes a record out of the chart, or brings it back.
    withdraw_record(WithdrawRecordRequest);
    /// Grants a consent.
    grant_consent(GrantConsentRequest);
    /// Revokes a consent.
    revoke_consent(RevokeConsentRequest);
    /// Takes an image or a document out of use, with a reason.
    withdraw_file(WithdrawFileRequest);
    /// Removes a unit's document.
    remove_file(RemoveFileRequest);
    /// Undoes a withdrawal or a removal.
    restore_file(RestoreFileRequest);
    /// Blocks time, or gives it back.
    block_time(BlockTimeRequest);
    /// Invites a person.
    invite_person(InvitePersonRequest);
    /// Changes a person's access.
    manage_person(ManagePersonRequest);
    /// Changes a person's name, duties or column.
    amend_person(AmendPersonRequest);
    /// Confirms or declines the duties that were proposed for a person.
    settle_duties(SettleDutiesRequest);
    /// Changes the password of a person who is signed in.
    change_password(ChangePasswordRequest);
    /// Declares an emergency.
    break_glass(BreakGlassRequest);
    /// Marks an emergency access as reviewed.
    review_emergency(ReviewEmergencyRequest);
    /// Spends an invitation.
    enrol(EnrolRequest);
    /// Applies or discards a pending item.
    resolve_pending(ResolvePendingRequest);
    /// Ends a session.
    sign_out(SignOutRequest);
}

reads! {
    /// Whether a node can work.
    get_condition(GetConditionRequest) -> v1::GetConditionResponse;
    /// The roots that a node trusts, and a new certificate for the page that calls.
    follow_root(FollowRootRequest) -> v1::FollowRootResponse;
    /// Gives its node the log of the page that calls, and learns whether to restart.
    report_process(ReportProcessRequest) -> v1::ReportProcessResponse;
    /// One page of units.
    list_units(ListUnitsRequest) -> v1::ListUnitsResponse;
    /// One page of professionals.
    list_practitioners(ListPractitionersRequest) -> v1::ListPractitionersResponse;
    /// One page of rooms.
    list_rooms(ListRoomsRequest) -> v1::ListRoomsResponse;
    /// One patient; audited.
    get_patient(GetPatientRequest) -> v1::GetPatientResponse;
    /// Patients by CPF, telephone or part of a name; audited.
    find_patients(FindPatientsRequest) -> v1::FindPatientsResponse;
    /// One page of patients, ids only.
    list_patients(ListPatientsRequest) -> v1::ListPatientsResponse;
    /// Registrations that are probably of one person, ids only.
    list_duplicates(ListDuplicatesRequest) -> v1::ListDuplicatesResponse;
    /// The ids of patients by the labels of a source.
    resolve_patient_labels(ResolvePatientLabelsRequest) -> v1::ResolvePatientLabelsResponse;
    /// One booking.
    get_appointment(GetAppointmentRequest) -> v1::GetAppointmentResponse;
    /// One page of an agenda.
    list_appointments(ListAppointmentsRequest) -> v1::ListAppointmentsResponse;
    /// The blocked times of a unit.
    list_blocks(ListBlocksRequest) -> v1::ListBlocksResponse;
    /// When and where a booking would be accepted.
    find_free_times(FindFreeTimesRequest) -> v1::FindFreeTimesResponse;
    /// The bookings of a unit that lie under blocks.
    list_blocked_bookings(ListBlockedBookingsRequest) -> v1::ListBlockedBookingsResponse;
    /// What people changed in a unit since a time.
    list_unit_changes(ListUnitChangesRequest) -> v1::ListUnitChangesResponse;
    /// The versions of one booking, with reasons; audited.
    list_appointment_versions(ListAppointmentVersionsRequest)
        -> v1::ListAppointmentVersionsResponse;
    /// Whom a name means, and where the scope of a restore lies.
    describe_restore_scope(DescribeRestoreScopeRequest) -> v1::DescribeRestoreScopeResponse;
    /// One record; audited.
    get_record(GetRecordRequest) -> v1::GetRecordResponse;
    /// One page of a chart with content, and the records of the pinned kinds; audited.
    open_chart(OpenChartRequest) -> v1::OpenChartResponse;
    /// One page of a patient's record heads.
    list_records(ListRecordsRequest) -> v1::ListRecordsResponse;
    /// One consent; audited.
    get_consent(GetConsentRequest) -> v1::GetConsentResponse;
    /// One page of a patient's consents.
    list_consents(ListConsentsRequest) -> v1::ListConsentsResponse;
    /// One image, without its bytes; audited.
    get_image(GetImageRequest) -> v1::GetImageResponse;
    /// One page of a patient's images, without what is sealed.
    list_images(ListImagesRequest) -> v1::ListImagesResponse;
    /// One page of images or documents; audited.
    list_files(ListFilesRequest) -> v1::ListFilesResponse;
    /// Entries of the audit trail.
    list_entries(ListEntriesRequest) -> v1::ListEntriesResponse;
    /// Recomputes the chain of the audit trail on the node.
    verify_trail(VerifyTrailRequest) -> v1::VerifyTrailResponse;
    /// A page of one patient's trail, with names.
    list_accesses(ListAccessesRequest) -> v1::ListAccessesResponse;
    /// Days of a unit, with names.
    open_agenda(OpenAgendaRequest) -> v1::OpenAgendaResponse;
    /// How well the data is protected.
    get_protection(GetProtectionRequest) -> v1::GetProtectionResponse;
    /// Who may do what.
    list_people(ListPeopleRequest) -> v1::ListPeopleResponse;
    /// Emergency accesses.
    list_emergencies(ListEmergenciesRequest) -> v1::ListEmergenciesResponse;
    /// Whom an invitation is for.
    get_invitation(GetInvitationRequest) -> v1::GetInvitationResponse;
    /// What became of provisional requests.
    get_results(GetResultsRequest) -> v1::GetResultsResponse;
    /// The silent units that may have given a slot away.
    find_silent_units(FindSilentUnitsRequest) -> v1::FindSilentUnitsResponse;
    /// One page of the items that wait for a person; audited with content.
    list_pending(ListPendingRequest) -> v1::ListPendingResponse;
    /// What the network has for the items of a source.
    compare_items(CompareItemsRequest) -> v1::CompareItemsResponse;
    /// One page of imports, the newest first.
    list_imports(ListImportsRequest) -> v1::ListImportsResponse;
    /// Undoes one part of an import. It is retried like a read, because a repetition is harmless.
    undo_import(UndoImportRequest) -> v1::UndoImportResponse;
    /// Leaves items of an import for a person to decide. It is retried like a read, because a repetition is harmless.
    hold_items(HoldItemsRequest) -> v1::HoldItemsResponse;
    /// Says where another network had imported items from. A repetition is harmless.
    note_origins(NoteOriginsRequest) -> v1::NoteOriginsResponse;
    /// Ends the wait of held items. It is retried like a read too.
    settle_held(SettleHeldRequest) -> v1::SettleHeldResponse;
    /// One page of the items that wait.
    list_held(ListHeldRequest) -> v1::ListHeldResponse;
    /// What the network remembers of a source.
    get_source(GetSourceRequest) -> v1::GetSourceResponse;
    /// Whose session this is.
    get_session(GetSessionRequest) -> v1::GetSessionResponse;
}

impl Cluster {
    /// All records of a patient with content, as a stream; audited. Retried until the stream opens; a stream that
    /// breaks later ends with its status, and the caller decides whether to begin again.
    pub fn read_records(
        &self,
        request: v1::ReadRecordsRequest,
    ) -> BoxFuture<'_, Result<tonic::Streaming<v1::ReadRecordsResponse>, Error>> {
        Box::pin(self.read(move |channel, timeout| {
            let message = self.timed(request.clone(), timeout);
            let mut client = RecordServiceClient::new(channel)
                .max_decoding_message_size(MESSAGE_BYTES_MAX)
                .max_encoding_message_size(MESSAGE_BYTES_MAX);
            async move { client.read_records(message).await }
        }))
    }
}
