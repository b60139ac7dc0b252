//! The public plane: a method for each rpc.

use crate::connect::Cluster;
use crate::error::Error;
use crate::services::WriteConfirmation;
use futures_util::future::BoxFuture;
use plantao_net::transport::MESSAGE_BYTES_MAX;
use plantao_proto::public::v1;
use plantao_proto::public::v1::record_service_client::RecordServiceClient;

macro_rules! writes {
    ($($(#[$doc:meta])* $name:ident($request:ident);)*) => {
        impl Cluster {$(
            $(#[$doc])*
            pub fn $name(&self, mut request: v1::$request) -> BoxFuture<'_, Result<WriteConfirmation, Error>> {
                let given = request.header.take();
                let call = move |header| $crate::services::size_limited_call(v1::$request { header: Some(header), ..request.clone() });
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
                $crate::services::typed_response::<v1::$request>(self.read_unary($crate::services::size_limited_call(request)))
            }
        )*}
    };
}

pub(crate) use reads;

plantao_proto::with_plain_writes!(writes);

reads! {
    /// Returns whether the node can serve requests.
    get_condition(GetConditionRequest) -> v1::GetConditionResponse;
    /// Returns the roots that a node trusts, and any new certificate for the calling web app.
    follow_root(FollowRootRequest) -> v1::FollowRootResponse;
    /// Sends the calling web app's log to its node, and returns whether the web app must restart.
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
    /// Lists the ids of registrations that probably belong to the same person.
    list_duplicates(ListDuplicatesRequest) -> v1::ListDuplicatesResponse;
    /// The ids of patients by the labels of a source.
    resolve_patient_labels(ResolvePatientLabelsRequest) -> v1::ResolvePatientLabelsResponse;
    /// One booking.
    get_appointment(GetAppointmentRequest) -> v1::GetAppointmentResponse;
    /// One page of an agenda.
    list_appointments(ListAppointmentsRequest) -> v1::ListAppointmentsResponse;
    /// The blocked times of a unit.
    list_blocks(ListBlocksRequest) -> v1::ListBlocksResponse;
    /// Finds the free times and places at which a booking would be accepted.
    find_free_times(FindFreeTimesRequest) -> v1::FindFreeTimesResponse;
    /// Lists a unit's bookings that overlap blocked times.
    list_blocked_bookings(ListBlockedBookingsRequest) -> v1::ListBlockedBookingsResponse;
    /// Lists the changes that people made in a unit since a given time.
    list_unit_changes(ListUnitChangesRequest) -> v1::ListUnitChangesResponse;
    /// The versions of one booking, with reasons; audited.
    list_appointment_versions(ListAppointmentVersionsRequest)
        -> v1::ListAppointmentVersionsResponse;
    /// Resolves a name to the actors that it may mean, and finds the units that the scope of a restore covers.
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
    /// Lists one page of a patient's images, without their encrypted fields.
    list_images(ListImagesRequest) -> v1::ListImagesResponse;
    /// One page of images or documents; audited.
    list_files(ListFilesRequest) -> v1::ListFilesResponse;
    /// Entries of the audit trail.
    list_entries(ListEntriesRequest) -> v1::ListEntriesResponse;
    /// Recomputes the chain of the audit trail on the node.
    verify_trail(VerifyTrailRequest) -> v1::VerifyTrailResponse;
    /// Lists one page of a patient's audit trail, with names.
    list_accesses(ListAccessesRequest) -> v1::ListAccessesResponse;
    /// Returns some days of a unit's agenda, with names.
    open_agenda(OpenAgendaRequest) -> v1::OpenAgendaResponse;
    /// Returns the report on how well the data is protected.
    get_protection(GetProtectionRequest) -> v1::GetProtectionResponse;
    /// Lists the people and their access rights.
    list_people(ListPeopleRequest) -> v1::ListPeopleResponse;
    /// Emergency accesses.
    list_emergencies(ListEmergenciesRequest) -> v1::ListEmergenciesResponse;
    /// Returns the person for whom an invitation was made.
    get_invitation(GetInvitationRequest) -> v1::GetInvitationResponse;
    /// Returns the outcomes of provisional requests.
    get_results(GetResultsRequest) -> v1::GetResultsResponse;
    /// Finds the units that are out of contact and may have booked a slot.
    find_silent_units(FindSilentUnitsRequest) -> v1::FindSilentUnitsResponse;
    /// Lists one page of pending items. The call is audited if it includes their content.
    list_pending(ListPendingRequest) -> v1::ListPendingResponse;
    /// Compares the items of an import source with the cluster's data.
    compare_items(CompareItemsRequest) -> v1::CompareItemsResponse;
    /// One page of imports, the newest first.
    list_imports(ListImportsRequest) -> v1::ListImportsResponse;
    /// Undoes one part of an import. The call is idempotent, so it is retried like a read.
    undo_import(UndoImportRequest) -> v1::UndoImportResponse;
    /// Holds items of an import for a person's decision. The call is idempotent, so it is retried like a read.
    hold_items(HoldItemsRequest) -> v1::HoldItemsResponse;
    /// Records the sources from which another cluster had imported items. The call is idempotent.
    note_origins(NoteOriginsRequest) -> v1::NoteOriginsResponse;
    /// Records the decision on held import items. The call is retried like a read.
    settle_held(SettleHeldRequest) -> v1::SettleHeldResponse;
    /// Lists one page of held import items.
    list_held(ListHeldRequest) -> v1::ListHeldResponse;
    /// Returns the cluster's stored data about an import source.
    get_source(GetSourceRequest) -> v1::GetSourceResponse;
    /// Returns the person to whom the caller's session belongs.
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
            let message = self.request_with_timeout(request.clone(), timeout);
            let mut client = RecordServiceClient::new(channel)
                .max_decoding_message_size(MESSAGE_BYTES_MAX)
                .max_encoding_message_size(MESSAGE_BYTES_MAX);
            async move { client.read_records(message).await }
        }))
    }
}
