//! A minimal fake node. It has one table in memory, outcomes by request id, bookings that may not
//! overlap, and a script of faults.

use bytes::Bytes;
use plantao_client::error::{CODE_KEY, NOT_DONE, OUTCOME_KEY};
use plantao_net::id::{Id, LabelKind, id_for_label};
use plantao_proto::public::v1::{self, write_outcome::Outcome};
use sha2::{Digest, Sha256};
use std::collections::{HashMap, VecDeque};
use std::pin::Pin;
use std::sync::{Arc, Mutex};
use tokio_stream::Stream;
use tonic::{Code, Request, Response, Status};

/// A fault that is injected into one write.
#[derive(Clone, Copy, Debug)]
pub enum WriteFault {
    /// The call succeeds.
    None,
    /// The node applies the call, but the response is lost.
    LostAnswer,
    /// The node does not apply the write, and says so.
    NotDone,
    /// The node is sealed: it refuses the write, and would refuse a retry.
    Sealed,
    /// The node refuses the write with this status code.
    Refuse(Code),
    /// The rules reject the write with this error code.
    Reject(u32),
}

#[derive(Default)]
pub struct FakeState {
    pub objects: HashMap<Bytes, Bytes>,
    outcomes: HashMap<Bytes, v1::WriteOutcome>,
    pub units: Vec<v1::Unit>,
    rooms: Vec<v1::Room>,
    practitioners: Vec<v1::Practitioner>,
    patients: Vec<v1::PatientSummary>,
    /// The registered patients, as `GetPatient` returns them.
    pub people: HashMap<Bytes, v1::Patient>,
    pub records: HashMap<Bytes, v1::AddRecordRequest>,
    pub consents: Vec<v1::Consent>,
    bookings: Vec<(v1::BookRequest, v1::Slot)>,
    /// Request ids of the writes that came, in order.
    pub request_ids: Vec<Bytes>,
    pub script: VecDeque<WriteFault>,
    /// The fault for every write after the script has ended.
    pub default_fault: Option<WriteFault>,
    /// The events of each successive watch call.
    pub streams: VecDeque<Vec<v1::watch_response::Event>>,
    pub watched_from: Vec<u64>,
    pub images: crate::fake_images::FakeImageStore,
}

#[derive(Clone, Default)]
pub struct FakeNode {
    pub state: Arc<Mutex<FakeState>>,
}

fn confirmed_outcome() -> Outcome {
    Outcome::Confirmed(v1::Confirmed { version: 1, changed: true, ..Default::default() })
}

/// Returns a node's outcome for a write whose id already exists, whatever its content.
fn already_stored(is_same: bool) -> Outcome {
    let kept_content = if is_same { v1::KeptContent::Same } else { v1::KeptContent::Different };
    Outcome::Confirmed(v1::Confirmed {
        unit_is_silent: false,
        version: 1,
        changed: false,
        kept_content: kept_content.into(),
    })
}

fn rejected_outcome(code: u32) -> Outcome {
    Outcome::Rejection(v1::Rejection { code, message: "because".into(), help: "do so".into(), ..Default::default() })
}

impl FakeNode {
    pub fn inject_faults(&self, script: &[WriteFault], default_fault: Option<WriteFault>) {
        let mut state = self.state.lock().unwrap();
        state.script = script.iter().copied().collect();
        state.default_fault = default_fault;
        state.request_ids.clear();
    }

    pub fn request_ids(&self) -> Vec<Bytes> {
        self.state.lock().unwrap().request_ids.clone()
    }

    #[allow(clippy::result_large_err)]
    fn apply_write(
        &self,
        header: Option<v1::RequestHeader>,
        id: &Bytes,
        content: Bytes,
        apply: impl FnOnce(&mut FakeState) -> Option<Outcome>,
    ) -> Result<Option<v1::WriteOutcome>, Status> {
        let header = header.ok_or_else(|| Status::invalid_argument("no header"))?;
        let state = &mut *self.state.lock().unwrap();
        state.request_ids.push(header.request_id.clone());
        let fault = state.script.pop_front().or(state.default_fault).unwrap_or(WriteFault::None);
        match fault {
            WriteFault::None | WriteFault::LostAnswer => {}
            WriteFault::NotDone | WriteFault::Sealed => {
                let (mut status, code) = match fault {
                    WriteFault::Sealed => (Status::failed_precondition("this node lacks the root key"), 2001),
                    _ => (Status::unavailable("no leader"), 2101),
                };
                status.metadata_mut().insert(CODE_KEY, code.into());
                status.metadata_mut().insert(OUTCOME_KEY, NOT_DONE.parse().unwrap());
                return Err(status);
            }
            WriteFault::Refuse(code) => return Err(Status::new(code, "no")),
            WriteFault::Reject(code) => {
                return Ok(Some(v1::WriteOutcome { outcome: Some(rejected_outcome(code)), index: 1 }));
            }
        }
        let outcome = match state.outcomes.get(&header.request_id) {
            Some(outcome) => outcome.clone(),
            None => {
                let outcome = match state.objects.get(id) {
                    Some(stored) => already_stored(*stored == content),
                    None => apply(state).unwrap_or_else(|| {
                        state.objects.insert(id.clone(), content);
                        confirmed_outcome()
                    }),
                };
                let outcome = v1::WriteOutcome { outcome: Some(outcome), index: state.outcomes.len() as u64 + 1 };
                state.outcomes.insert(header.request_id, outcome.clone());
                outcome
            }
        };
        if matches!(fault, WriteFault::LostAnswer) { Err(Status::unavailable("lost")) } else { Ok(Some(outcome)) }
    }

    #[allow(clippy::result_large_err)]
    fn stored_document(&self, id: &Bytes) -> Result<Bytes, Status> {
        self.state.lock().unwrap().objects.get(id).cloned().ok_or_else(|| Status::not_found("no such object"))
    }
}

/// Imitates the id that a cluster derives from a label with its secret key.
pub fn secret_id(label: &str) -> Id {
    id_for_label(LabelKind::Patient, &format!("secret {label}"))
}

type Answer<T> = Result<Response<T>, Status>;

// This is the expansion of `async_trait`, written out because that attribute does not look into macros.
macro_rules! not_here {
    ($($name:ident($request:ident) -> $response:ident;)*) => {$(
        fn $name<'a, 'b>(
            &'a self,
            _: Request<v1::$request>,
        ) -> Pin<Box<dyn Future<Output = Answer<v1::$response>> + Send + 'b>>
        where
            'a: 'b,
            Self: 'b,
        {
            Box::pin(async { Err(Status::unimplemented("not in this node")) })
        }
    )*};
}

#[tonic::async_trait]
impl v1::directory_service_server::DirectoryService for FakeNode {
    async fn register_unit(&self, request: Request<v1::RegisterUnitRequest>) -> Answer<v1::RegisterUnitResponse> {
        let request = request.into_inner();
        let unit = request.unit.unwrap();
        let outcome = self.apply_write(request.header, &unit.id.clone(), unit.document.clone(), |state| {
            state.units.push(unit);
            None
        })?;
        Ok(Response::new(v1::RegisterUnitResponse { outcome }))
    }
    async fn register_practitioner(
        &self,
        request: Request<v1::RegisterPractitionerRequest>,
    ) -> Answer<v1::RegisterPractitionerResponse> {
        let request = request.into_inner();
        let it = request.practitioner.unwrap();
        let outcome = self.apply_write(request.header, &it.id.clone(), it.document.clone(), |state| {
            state.practitioners.push(it);
            None
        })?;
        Ok(Response::new(v1::RegisterPractitionerResponse { outcome }))
    }
    async fn register_room(&self, request: Request<v1::RegisterRoomRequest>) -> Answer<v1::RegisterRoomResponse> {
        let request = request.into_inner();
        let room = request.room.unwrap();
        let outcome = self.apply_write(request.header, &room.id.clone(), room.document.clone(), |state| {
            state.rooms.push(room);
            None
        })?;
        Ok(Response::new(v1::RegisterRoomResponse { outcome }))
    }
    async fn list_units(&self, _: Request<v1::ListUnitsRequest>) -> Answer<v1::ListUnitsResponse> {
        let units = self.state.lock().unwrap().units.clone();
        Ok(Response::new(v1::ListUnitsResponse { units, ..Default::default() }))
    }
    async fn list_practitioners(
        &self,
        _: Request<v1::ListPractitionersRequest>,
    ) -> Answer<v1::ListPractitionersResponse> {
        let practitioners = self.state.lock().unwrap().practitioners.clone();
        Ok(Response::new(v1::ListPractitionersResponse { practitioners, ..Default::default() }))
    }
    async fn list_rooms(&self, _: Request<v1::ListRoomsRequest>) -> Answer<v1::ListRoomsResponse> {
        let rooms = self.state.lock().unwrap().rooms.clone();
        Ok(Response::new(v1::ListRoomsResponse { rooms, ..Default::default() }))
    }
    not_here! {
        rename_entry(RenameEntryRequest) -> RenameEntryResponse;
        retire_entry(RetireEntryRequest) -> RetireEntryResponse;
        set_unit_zone(SetUnitZoneRequest) -> SetUnitZoneResponse;
    }
}

#[tonic::async_trait]
impl v1::patient_service_server::PatientService for FakeNode {
    async fn register_patient(
        &self,
        request: Request<v1::RegisterPatientRequest>,
    ) -> Answer<v1::RegisterPatientResponse> {
        let request = request.into_inner();
        let demographics = request.demographics.unwrap();
        let is_other = self.state.lock().unwrap().people.get(&request.patient_id).is_some_and(|there| {
            // Checks the unit and the CPF, as the real rules do.
            let cpf = there.demographics.as_ref().map(|it| it.cpf.clone());
            there.unit_id != request.unit_id || cpf != Some(demographics.cpf.clone())
        });
        if is_other {
            let outcome = Some(v1::WriteOutcome { outcome: Some(rejected_outcome(1202)), index: 1 });
            return Ok(Response::new(v1::RegisterPatientResponse { outcome }));
        }
        let document = demographics.document.clone();
        let outcome = self.apply_write(request.header, &request.patient_id, document, |state| {
            let patient = v1::Patient {
                id: request.patient_id.clone(),
                unit_id: request.unit_id.clone(),
                version: 1,
                demographics: Some(demographics),
                ..Default::default()
            };
            state.people.insert(request.patient_id.clone(), patient);
            state.patients.push(v1::PatientSummary {
                id: request.patient_id.clone(),
                unit_id: request.unit_id,
                version: 1,
            });
            None
        })?;
        Ok(Response::new(v1::RegisterPatientResponse { outcome }))
    }
    async fn list_patients(&self, _: Request<v1::ListPatientsRequest>) -> Answer<v1::ListPatientsResponse> {
        let patients = self.state.lock().unwrap().patients.clone();
        Ok(Response::new(v1::ListPatientsResponse { patients, ..Default::default() }))
    }
    async fn get_patient(&self, request: Request<v1::GetPatientRequest>) -> Answer<v1::GetPatientResponse> {
        let patient = self.state.lock().unwrap().people.get(&request.into_inner().patient_id).cloned();
        let patient = Some(patient.ok_or_else(|| Status::not_found("no such patient"))?);
        Ok(Response::new(v1::GetPatientResponse { patient, ..Default::default() }))
    }
    async fn resolve_patient_labels(
        &self,
        request: Request<v1::ResolvePatientLabelsRequest>,
    ) -> Answer<v1::ResolvePatientLabelsResponse> {
        let patient_ids = request.into_inner().labels.iter().map(|label| secret_id(label).to_wire()).collect();
        Ok(Response::new(v1::ResolvePatientLabelsResponse { as_of: None, patient_ids }))
    }
    not_here! {
        amend_patient(AmendPatientRequest) -> AmendPatientResponse;
        find_patients(FindPatientsRequest) -> FindPatientsResponse;
        list_duplicates(ListDuplicatesRequest) -> ListDuplicatesResponse;
        tell_patients_apart(TellPatientsApartRequest) -> TellPatientsApartResponse;
        merge_patients(MergePatientsRequest) -> MergePatientsResponse;
    }
}

#[tonic::async_trait]
impl v1::record_service_server::RecordService for FakeNode {
    type ReadRecordsStream = Pin<Box<dyn Stream<Item = Result<v1::ReadRecordsResponse, Status>> + Send>>;

    async fn add_record(&self, request: Request<v1::AddRecordRequest>) -> Answer<v1::AddRecordResponse> {
        let record = request.into_inner();
        let stored_ms = self.state.lock().unwrap().records.get(&record.record_id).map(|stored| stored.authored_ms);
        if stored_ms.is_some_and(|authored_ms| authored_ms != record.authored_ms) {
            let outcome = Some(v1::WriteOutcome { outcome: Some(rejected_outcome(1202)), index: 1 });
            return Ok(Response::new(v1::AddRecordResponse { outcome }));
        }
        let outcome = self.apply_write(record.header.clone(), &record.record_id, record.document.clone(), |state| {
            state.records.insert(record.record_id.clone(), record.clone());
            None
        })?;
        Ok(Response::new(v1::AddRecordResponse { outcome }))
    }
    not_here! {
        withdraw_record(WithdrawRecordRequest) -> WithdrawRecordResponse;
        open_chart(OpenChartRequest) -> OpenChartResponse;
    }
    async fn get_record(&self, request: Request<v1::GetRecordRequest>) -> Answer<v1::GetRecordResponse> {
        let document = self.stored_document(&request.into_inner().record_id)?;
        Ok(Response::new(v1::GetRecordResponse { document, ..Default::default() }))
    }
    async fn read_records(&self, _: Request<v1::ReadRecordsRequest>) -> Answer<Self::ReadRecordsStream> {
        Err(Status::unimplemented("not in this node"))
    }
    not_here! {
        amend_record(AmendRecordRequest) -> AmendRecordResponse;
        list_records(ListRecordsRequest) -> ListRecordsResponse;
    }
}

#[tonic::async_trait]
impl v1::consent_service_server::ConsentService for FakeNode {
    async fn grant_consent(&self, request: Request<v1::GrantConsentRequest>) -> Answer<v1::GrantConsentResponse> {
        let grant = request.into_inner();
        let consent = v1::Consent {
            id: grant.consent_id.clone(),
            patient_id: grant.patient_id,
            purposes: grant.purposes,
            valid_from_ms: grant.valid_from_ms,
            valid_until_ms: grant.valid_until_ms,
            ..Default::default()
        };
        let outcome = self.apply_write(grant.header, &grant.consent_id, grant.document, |state| {
            state.consents.push(consent);
            None
        })?;
        Ok(Response::new(v1::GrantConsentResponse { outcome }))
    }
    async fn get_consent(&self, request: Request<v1::GetConsentRequest>) -> Answer<v1::GetConsentResponse> {
        let document = self.stored_document(&request.into_inner().consent_id)?;
        let consent = Some(v1::Consent { document, ..Default::default() });
        Ok(Response::new(v1::GetConsentResponse { as_of: None, consent }))
    }
    async fn list_consents(&self, request: Request<v1::ListConsentsRequest>) -> Answer<v1::ListConsentsResponse> {
        let patient = request.into_inner().patient_id;
        let consents = self.state.lock().unwrap().consents.clone();
        let consents = consents.into_iter().filter(|consent| consent.patient_id == patient).collect();
        Ok(Response::new(v1::ListConsentsResponse { consents, ..Default::default() }))
    }
    not_here! {
        revoke_consent(RevokeConsentRequest) -> RevokeConsentResponse;
    }
}

#[tonic::async_trait]
impl v1::agenda_service_server::AgendaService for FakeNode {
    async fn book(&self, request: Request<v1::BookRequest>) -> Answer<v1::BookResponse> {
        let booking = request.into_inner();
        let slot = booking.slot.clone().unwrap();
        let outcome = self.apply_write(
            booking.header.clone(),
            &booking.appointment_id.clone(),
            booking.document.clone(),
            |state| {
                let taken = state.bookings.iter().find_map(|(other, theirs)| {
                    if slot.start_ms >= theirs.end_ms || theirs.start_ms >= slot.end_ms {
                        return None;
                    }
                    let (kind, id) = if slot.practitioner_id == theirs.practitioner_id {
                        (v1::ResourceKind::Practitioner, &slot.practitioner_id)
                    } else if slot.room_id == theirs.room_id {
                        (v1::ResourceKind::Room, &slot.room_id)
                    } else if booking.patient_id == other.patient_id {
                        (v1::ResourceKind::Patient, &booking.patient_id)
                    } else {
                        return None;
                    };
                    Some(v1::Rejection {
                        code: 1204,
                        message: "the slot is taken".into(),
                        help: "choose another time".into(),
                        resource: Some(v1::Resource { kind: kind as i32, id: id.clone() }),
                        holder_appointment_id: other.appointment_id.clone(),
                        ..Default::default()
                    })
                });
                if taken.is_none() {
                    state.bookings.push((booking, slot));
                }
                taken.map(Outcome::Rejection)
            },
        )?;
        Ok(Response::new(v1::BookResponse { outcome }))
    }
    not_here! {
        move_appointment(MoveAppointmentRequest) -> MoveAppointmentResponse;
        change_appointment_state(ChangeAppointmentStateRequest) -> ChangeAppointmentStateResponse;
        amend_appointment(AmendAppointmentRequest) -> AmendAppointmentResponse;
        list_blocks(ListBlocksRequest) -> ListBlocksResponse;
        find_free_times(FindFreeTimesRequest) -> FindFreeTimesResponse;
        list_blocked_bookings(ListBlockedBookingsRequest) -> ListBlockedBookingsResponse;
        get_appointment(GetAppointmentRequest) -> GetAppointmentResponse;
        list_appointments(ListAppointmentsRequest) -> ListAppointmentsResponse;
        open_agenda(OpenAgendaRequest) -> OpenAgendaResponse;
        block_time(BlockTimeRequest) -> BlockTimeResponse;
    }
}

impl FakeState {
    /// No item has a second version, and every item is of the asking source.
    fn compare_item(&self, query: &v1::ItemQuery) -> v1::ItemFinding {
        let mut finding = v1::ItemFinding { id: query.id.clone(), ..Default::default() };
        let has_digest = |document: &Bytes| Sha256::digest(document)[..] == query.sha256[..];
        finding.is_same = self.objects.get(&query.id).is_some_and(has_digest);
        if let Some(patient) = self.people.get(&query.id).filter(|_| query.kind() == v1::ItemKind::Patient) {
            (finding.patient_id, finding.unit_id) = (patient.id.clone(), patient.unit_id.clone());
        } else if let Some(record) = self.records.get(&query.id) {
            (finding.patient_id, finding.unit_id) = (record.patient_id.clone(), record.unit_id.clone());
            (finding.record_kind, finding.authored_ms) = (record.kind.clone(), record.authored_ms);
        } else if let Some(consent) = self.consents.iter().find(|consent| consent.id == query.id) {
            (finding.patient_id, finding.unit_id) = (consent.patient_id.clone(), query.unit_id.clone());
        } else if let Some((booking, slot)) = self.bookings.iter().find(|(it, _)| it.appointment_id == query.id) {
            (finding.patient_id, finding.unit_id) = (booking.patient_id.clone(), slot.unit_id.clone());
            finding.slot = Some(slot.clone());
            finding.is_same = query.booking.as_ref().is_some_and(|wanted| wanted.slot == finding.slot);
        } else if let Ok(image) = self.images.image(&query.id) {
            finding.is_same = image.sha256 == query.sha256;
            (finding.patient_id, finding.unit_id) = (image.patient_id, image.unit_id);
        } else {
            return finding;
        }
        v1::ItemFinding { exists: true, is_of_source: true, version: 1, ..finding }
    }
}

/// The outcome of a note that this node accepts and forgets.
fn accepted_note() -> Option<v1::WriteOutcome> {
    Some(v1::WriteOutcome { outcome: Some(confirmed_outcome()), index: 1 })
}

/// The node has no batches, so the importer sends each write alone.
#[tonic::async_trait]
impl v1::import_service_server::ImportService for FakeNode {
    async fn compare_items(&self, request: Request<v1::CompareItemsRequest>) -> Answer<v1::CompareItemsResponse> {
        let state = self.state.lock().unwrap();
        let findings = request.into_inner().items.iter().map(|query| state.compare_item(query)).collect();
        Ok(Response::new(v1::CompareItemsResponse { findings, may_register_places: true, ..Default::default() }))
    }
    async fn put_appointment(&self, request: Request<v1::PutAppointmentRequest>) -> Answer<v1::PutAppointmentResponse> {
        let v1::PutAppointmentRequest { header, appointment_id, booking, document, .. } = request.into_inner();
        let v1::Booking { patient_id, slot, .. } = booking.unwrap();
        let request = v1::BookRequest { header, appointment_id, patient_id, slot, document, ..Default::default() };
        let booked = v1::agenda_service_server::AgendaService::book(self, Request::new(request)).await?;
        Ok(Response::new(v1::PutAppointmentResponse { outcome: booked.into_inner().outcome }))
    }
    async fn note_import(&self, _: Request<v1::NoteImportRequest>) -> Answer<v1::NoteImportResponse> {
        Ok(Response::new(v1::NoteImportResponse { outcome: accepted_note() }))
    }
    async fn note_objection(&self, _: Request<v1::NoteObjectionRequest>) -> Answer<v1::NoteObjectionResponse> {
        Ok(Response::new(v1::NoteObjectionResponse { outcome: accepted_note() }))
    }
    async fn note_label(&self, _: Request<v1::NoteLabelRequest>) -> Answer<v1::NoteLabelResponse> {
        Ok(Response::new(v1::NoteLabelResponse { outcome: accepted_note() }))
    }
    async fn list_imports(&self, _: Request<v1::ListImportsRequest>) -> Answer<v1::ListImportsResponse> {
        Ok(Response::new(Default::default()))
    }
    async fn hold_items(&self, _: Request<v1::HoldItemsRequest>) -> Answer<v1::HoldItemsResponse> {
        Ok(Response::new(Default::default()))
    }
    async fn settle_held(&self, _: Request<v1::SettleHeldRequest>) -> Answer<v1::SettleHeldResponse> {
        Ok(Response::new(Default::default()))
    }
    async fn list_held(&self, _: Request<v1::ListHeldRequest>) -> Answer<v1::ListHeldResponse> {
        Ok(Response::new(Default::default()))
    }
    async fn get_source(&self, _: Request<v1::GetSourceRequest>) -> Answer<v1::GetSourceResponse> {
        Ok(Response::new(Default::default()))
    }
    async fn note_source(&self, _: Request<v1::NoteSourceRequest>) -> Answer<v1::NoteSourceResponse> {
        Ok(Response::new(v1::NoteSourceResponse { outcome: accepted_note() }))
    }
    not_here! {
        retract_item(RetractItemRequest) -> RetractItemResponse;
        undo_import(UndoImportRequest) -> UndoImportResponse;
        note_origins(NoteOriginsRequest) -> NoteOriginsResponse;
    }
}

#[tonic::async_trait]
impl v1::change_service_server::ChangeService for FakeNode {
    type WatchStream = Pin<Box<dyn Stream<Item = Result<v1::WatchResponse, Status>> + Send>>;

    async fn watch(&self, request: Request<v1::WatchRequest>) -> Answer<Self::WatchStream> {
        let mut state = self.state.lock().unwrap();
        state.watched_from.push(request.into_inner().from_index);
        let events = state.streams.pop_front().ok_or_else(|| Status::unavailable("no more streams"))?;
        let events = events.into_iter().map(|event| Ok(v1::WatchResponse { event: Some(event) }));
        Ok(Response::new(Box::pin(tokio_stream::iter(events))))
    }
}
