//! The cluster as commands see it: whole lists instead of pages, read options from the command line, failures that know
//! what to tell. Only this file calls the public services of the client.

use crate::failure::Failure;
use futures_util::future::join_all;
use futures_util::stream::FuturesUnordered;
use futures_util::{StreamExt as _, TryStreamExt as _};
use plantao_client::error::Error;
use plantao_client::id::Id;
use plantao_client::retry::RetryPolicy;
use plantao_client::services::{FRESHEST, LINEARIZABLE, LOCAL, RestorePlan};
use plantao_client::{Cluster, Written};
use plantao_message::{Phrase, code, text};
pub(crate) use plantao_proto::public::v1::find_patients_request::By as Find;
use plantao_proto::public::v1::{self, AsOf, ReadOptions};
use std::time::Duration;

/// Most pages that one command reads: 500,000 rows. Beyond it a list for people makes no sense, and memory ends.
const PAGES_MAX: usize = 1_000;
/// Items of a page, as large as the cluster gives.
const PAGE_ITEMS: u32 = 500;

/// A whole list and what it reflects.
type Listed<T> = Result<(Option<AsOf>, Vec<T>), Failure>;

/// Header of a write: the same for each try.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct Header {
    /// Of the request.
    pub(crate) request_id: Id,
    /// Last instant at which it may be done.
    pub(crate) not_after_ms: i64,
    /// How long this command waits, where that is less than the life of the request.
    pub(crate) patience: Option<Duration>,
}

impl Header {
    fn wire(&self) -> Option<v1::RequestHeader> {
        Some(v1::RequestHeader { request_id: self.request_id.to_wire(), not_after_ms: self.not_after_ms })
    }
}

/// The calls that commands make, and how they read.
#[derive(Clone, Debug)]
pub(crate) struct ClusterCalls {
    cluster: Cluster,
    read: ReadOptions,
}

macro_rules! lists {
    ($(
        $(#[$doc:meta])*
        $name:ident($($arg:ident: $kind:ty),*):
            $call:ident($request:ident $fields:tt) -> $item:ident in $field:ident;
    )*) => {
        impl ClusterCalls {$(
            $(#[$doc])*
            pub(crate) async fn $name(&self, $($arg: $kind),*) -> Listed<v1::$item> {
                let mut items = Vec::new();
                let mut as_of = None;
                let mut token = Default::default();
                for _ in 0..PAGES_MAX {
                    let page = Some(v1::Page { size: PAGE_ITEMS, token });
                    let request = lists!(@request self, page, $request $fields);
                    let answer = self.cluster.$call(request).await?;
                    // The first page is the oldest: what the whole list reflects at least.
                    as_of = as_of.or(answer.as_of);
                    items.extend(answer.$field);
                    if answer.next_page_token.is_empty() {
                        return Ok((as_of, items));
                    }
                    token = answer.next_page_token;
                }
                Err(Failure::BadAnswer { why: text!("cli-list-of-more-than-pages", pages_max = PAGES_MAX).to_string() })
            }
        )*}
    };
    (@request $self:ident, $page:ident, $request:ident { $($name:ident: $value:expr),* }) => {
        v1::$request { read: Some($self.read), page: $page, $($name: $value),* }
    };
}

impl ClusterCalls {
    /// Heads of a patient's records, as one answer with the first page's position and gaps.
    pub(crate) async fn records(&self, request: v1::ListRecordsRequest) -> Result<v1::ListRecordsResponse, Failure> {
        let page = |token| {
            let page = Some(v1::Page { size: PAGE_ITEMS, token });
            self.cluster.list_records(v1::ListRecordsRequest { read: Some(self.read), page, ..request.clone() })
        };
        let mut all = page(Default::default()).await?;
        for _ in 0..PAGES_MAX {
            if all.next_page_token.is_empty() {
                return Ok(all);
            }
            let next = page(all.next_page_token).await?;
            all.records.extend(next.records);
            all.next_page_token = next.next_page_token;
        }
        Err(Failure::BadAnswer { why: text!("cli-list-of-more-than-pages", pages_max = PAGES_MAX).to_string() })
    }
}

lists! {
    /// All units.
    units(): list_units(ListUnitsRequest {}) -> Unit in units;
    /// All professionals, or those of a unit.
    practitioners(unit: Option<Id>):
        list_practitioners(ListPractitionersRequest { unit_id: wire(unit) }) -> Practitioner in practitioners;
    /// All rooms, or those of a unit.
    rooms(unit: Option<Id>): list_rooms(ListRoomsRequest { unit_id: wire(unit) }) -> Room in rooms;
    /// All patients, ids only.
    patients(): list_patients(ListPatientsRequest {}) -> PatientSummary in patients;
    /// Appointments that share an instant with `[from_ms, to_ms)`.
    appointments(of: &v1::list_appointments_request::Of, from_ms: i64, to_ms: i64):
        list_appointments(ListAppointmentsRequest { of: Some(of.clone()), from_ms: from_ms, to_ms: to_ms })
        -> Appointment in appointments;
    /// A patient's images, without what is sealed.
    images(patient: Id, newest_first: bool):
        list_images(ListImagesRequest { patient_id: patient.to_wire(), newest_first: newest_first })
        -> Image in images;
    /// Documents or images, those in use or the withdrawn ones; audited.
    files(of: &v1::list_files_request::Of, withdrawn: bool, newest_first: bool):
        list_files(ListFilesRequest { of: Some(of.clone()), withdrawn: withdrawn, newest_first: newest_first })
        -> File in files;
    /// A patient's consents, without documents.
    consents(patient: Id): list_consents(ListConsentsRequest { patient_id: patient.to_wire(), to_revoke: false }) -> Consent in consents;
    /// All erasures, the newest first.
    erasures(): list_erasures(ListErasuresRequest {}) -> Erasure in erasures;
    /// The people whose term is over.
    expired(): list_expired(ListExpiredRequest {}) -> Retention in expired;
    /// All legal holds; audited.
    holds(): list_holds(ListHoldsRequest {}) -> Hold in holds;
    /// Requests for a patient's copy, the newest first.
    copy_requests(): list_copy_requests(ListCopyRequestsRequest {}) -> CopyRequest in requests;
    /// Alerts on unusual use, the newest first.
    usage_alerts(only_waiting: bool): list_alerts(ListAlertsRequest { only_waiting: only_waiting }) -> Alert in alerts;
    /// Incidents, the newest first.
    incidents(): list_incidents(ListIncidentsRequest {}) -> Incident in incidents;
}

macro_rules! writes {
    ($($(#[$doc:meta])* $name:ident($request:ident);)*) => {
        impl ClusterCalls {$(
            $(#[$doc])*
            pub(crate) async fn $name(&self, header: &Header, mut request: v1::$request) -> Result<Written, Failure> {
                request.header = header.wire();
                let written = patiently(header, self.cluster.$name(request.clone())).await;
                let Some(next) = self.redated(header, &written) else { return written };
                request.header = next.wire();
                patiently(&next, self.cluster.$name(request)).await
            }
        )*}
    };
}

writes! {
    /// Sets how long charts are kept.
    set_retention(SetRetentionRequest);
    /// Puts a patient on legal hold.
    set_hold(SetHoldRequest);
    /// Cancels an erasure.
    cancel_erasure(CancelErasureRequest);
    /// Lets imports bring an erased patient again.
    release_patient(ReleasePatientRequest);
    /// Records that a node's disks or a copy no longer exist.
    declare_destroyed(DeclareDestroyedRequest);
    /// Cancels a key rotation.
    cancel_rotation(CancelRotationRequest);
    /// Adds a unit.
    register_unit(RegisterUnitRequest);
    /// Adds a professional.
    register_practitioner(RegisterPractitionerRequest);
    /// Adds a room.
    register_room(RegisterRoomRequest);
    /// Sets a unit's time zone.
    set_unit_zone(SetUnitZoneRequest);
    /// Renames a unit, a professional or a room.
    rename_entry(RenameEntryRequest);
    /// Retires one, or puts it back into use.
    retire_entry(RetireEntryRequest);
    /// Links two registrations.
    merge_patients(MergePatientsRequest);
    /// Registers a patient.
    register_patient(RegisterPatientRequest);
    /// Makes a new version of a patient's data.
    amend_patient(AmendPatientRequest);
    /// Books.
    book(BookRequest);
    /// Moves a booking.
    move_appointment(MoveAppointmentRequest);
    /// Corrects a booking.
    amend_appointment(AmendAppointmentRequest);
    /// Takes a booking one step on.
    change_appointment_state(ChangeAppointmentStateRequest);
    /// Adds a record.
    add_record(AddRecordRequest);
    /// Adds a version to a record.
    amend_record(AmendRecordRequest);
    /// Takes a record out of the chart, or brings it back.
    withdraw_record(WithdrawRecordRequest);
    /// Takes a document or an image out of a chart.
    withdraw_file(WithdrawFileRequest);
    /// Removes a unit's document.
    remove_file(RemoveFileRequest);
    /// Undoes a withdrawal or a removal.
    restore_file(RestoreFileRequest);
    /// Grants a consent.
    grant_consent(GrantConsentRequest);
    /// Revokes a consent.
    revoke_consent(RevokeConsentRequest);
    /// Applies or discards a pending item.
    resolve_pending(ResolvePendingRequest);
    /// Makes a computer's account.
    add_computer(AddComputerRequest);
    /// Changes its quota or its period.
    change_computer(ChangeComputerRequest);
    /// Closes its account.
    remove_computer(RemoveComputerRequest);
    /// Replaces the password of its account.
    renew_account(RenewAccountRequest);
    /// Lets restic delete for a while.
    allow_pruning(AllowPruningRequest);
    /// Brings back some of what restic deleted.
    restore_deleted(RestoreDeletedRequest);
    /// Asks for a computer's passwords.
    ask_handover(AskHandoverRequest);
    /// Sets the limits of alerts, and the calendar of deadlines.
    set_desk_settings(SetDeskSettingsRequest);
    /// Replaces what the officer states in the inventory.
    set_statement(SetStatementRequest);
    /// Lets one clinician export one patient.
    open_copy_request(OpenCopyRequestRequest);
    /// Records the delivery of a copy, or cancels its request.
    end_copy_request(EndCopyRequestRequest);
    /// Ends the wait of an alert.
    review_alert(ReviewAlertRequest);
    /// Opens the file of an incident.
    open_incident(OpenIncidentRequest);
    /// Adds to the file of an incident.
    add_incident_entry(AddIncidentEntryRequest);
    /// Records who has access now.
    sign_access_review(SignAccessReviewRequest);
    /// Records why data may go to a country.
    set_transfer_basis(SetTransferBasisRequest);
    /// Confirms where a node or a copy is.
    declare_country(DeclareCountryRequest);
}

impl ClusterCalls {
    /// Reads through `cluster` as `read` says.
    pub(crate) fn new(cluster: Cluster, read: ReadOptions) -> Self {
        Self { cluster, read }
    }

    /// The same calls, opted in to provisional work. Reads show the forecast where the node has one.
    pub(crate) fn accepting_provisional(&self) -> Self {
        let read = if self.read == LINEARIZABLE { FRESHEST } else { self.read };
        Self { cluster: self.cluster.accepting_provisional(), read }
    }

    /// The same calls, with the time that a node needs to read all patients or much of the trail.
    pub(crate) fn patiently(&self) -> Self {
        Self { cluster: self.cluster.patiently(), read: self.read }
    }

    /// The same calls with fresh reads, also under `--stale`, for a command that writes back what it read.
    pub(crate) fn fresh(&self) -> Self {
        Self { cluster: self.cluster.clone(), read: LINEARIZABLE }
    }

    /// The country of each node and copy, and the bases of foreign countries.
    pub(crate) async fn residency(&self) -> Result<v1::GetResidencyResponse, Failure> {
        Ok(self.cluster.get_residency(v1::GetResidencyRequest { read: Some(self.read) }).await?)
    }

    /// The client's own view, for work that the client does as a whole.
    pub(crate) fn client(&self) -> &Cluster {
        &self.cluster
    }

    /// The header for another try, where only this computer's clock was why a new request was refused.
    fn redated(&self, header: &Header, written: &Result<Written, Failure>) -> Option<Header> {
        let Err(Failure::Rejected(refusal)) = written else { return None };
        if header.patience.is_some() {
            // The caller brought the id: an earlier copy may have been done.
            return None;
        }
        let next = self.cluster.redated(&header.wire()?, refusal)?;
        Some(Header { not_after_ms: next.not_after_ms, ..*header })
    }

    /// How everything here is read.
    pub(crate) fn read(&self) -> ReadOptions {
        self.read
    }

    /// The clinic's other computers, and the pages that serve restic.
    pub(crate) async fn computers(&self) -> Result<v1::ListComputersResponse, Failure> {
        Ok(self.cluster.list_computers(v1::ListComputersRequest { read: Some(self.read) }).await?)
    }

    /// What a restore of a computer can take.
    pub(crate) async fn snapshots(&self, name: &str, as_of_ms: i64) -> Result<v1::ListSnapshotsResponse, Failure> {
        let request = v1::ListSnapshotsRequest { read: Some(self.read), name: name.to_owned(), as_of_ms };
        Ok(self.cluster.list_snapshots(request).await?)
    }

    /// The computers as the quickest node knows them, also without a majority. Each node is asked once.
    pub(crate) async fn computers_of_any_node(&self) -> Option<Vec<v1::Computer>> {
        let once =
            self.cluster.with_policy(RetryPolicy { read_deadline: Duration::ZERO, ..self.cluster.policy().clone() });
        let nodes: Vec<Cluster> = once.addresses().into_iter().filter_map(|address| once.only(address)).collect();
        let request = || v1::ListComputersRequest { read: Some(LOCAL) };
        let mut asking: FuturesUnordered<_> = nodes.iter().map(|node| node.list_computers(request())).collect();
        while let Some(answer) = asking.next().await {
            if let Ok(list) = answer {
                return Some(list.computers);
            }
        }
        None
    }

    /// The passwords of a computer whose handover was confirmed; audited and announced.
    pub(crate) async fn collect_secrets(&self, name: &str) -> Result<v1::ComputerSecrets, Failure> {
        Ok(self.cluster.collect_secrets(name.to_owned()).await?)
    }

    /// The units' time zones. One page holds ten times the largest network.
    pub(crate) async fn zones(&self) -> Result<Vec<v1::UnitZone>, Failure> {
        let page = Some(v1::Page { size: PAGE_ITEMS, ..v1::Page::default() });
        match self.cluster.list_units(v1::ListUnitsRequest { read: Some(self.read), page }).await {
            Ok(answer) => Ok(answer.zones),
            // The off-site node shows the agenda, but not the directory.
            Err(error) if error.code() == Some(code::NO_ROOT_KEY) => Ok(Vec::new()),
            Err(error) => Err(error.into()),
        }
    }

    /// The id of the patient whom a source calls `label`, registered or not.
    pub(crate) async fn patient_id(&self, label: &str) -> Result<Id, Failure> {
        let ids = self.cluster.patient_ids(&[label.to_owned()], self.read).await?;
        ids.first().copied().ok_or_else(|| Failure::BadAnswer { why: Phrase("cli-id-missing-in-answer").to_string() })
    }

    /// A patient; audited.
    pub(crate) async fn patient(&self, id: Id, version: u32) -> Result<(Option<AsOf>, v1::Patient), Failure> {
        let request = v1::GetPatientRequest { read: Some(self.read), patient_id: id.to_wire(), version };
        let answer = self.cluster.get_patient(request).await?;
        Ok((answer.as_of, present(answer.patient)?))
    }

    /// Patients; audited.
    pub(crate) async fn find_patients(&self, by: Find) -> Result<v1::FindPatientsResponse, Failure> {
        let by = Some(by);
        Ok(self.cluster.find_patients(v1::FindPatientsRequest { read: Some(self.read), by }).await?)
    }

    /// A booking; with `content` the document too, and then audited.
    pub(crate) async fn appointment(&self, id: Id, content: bool) -> Result<(Option<AsOf>, v1::Appointment), Failure> {
        let request = v1::GetAppointmentRequest { read: Some(self.read), appointment_id: id.to_wire(), content };
        let answer = self.cluster.get_appointment(request).await?;
        Ok((answer.as_of, present(answer.appointment)?))
    }

    /// The versions of a booking; audited.
    pub(crate) async fn appointment_versions(&self, id: Id) -> Result<v1::ListAppointmentVersionsResponse, Failure> {
        let request = v1::ListAppointmentVersionsRequest { read: Some(self.read), appointment_id: id.to_wire() };
        Ok(self.cluster.list_appointment_versions(request).await?)
    }

    /// Whom a name means, and where a scope lies.
    pub(crate) async fn describe_restore_scope(
        &self,
        request: v1::DescribeRestoreScopeRequest,
    ) -> Result<v1::DescribeRestoreScopeResponse, Failure> {
        self.cluster.describe_restore_scope(request).await.map_err(Failure::of_order)
    }

    /// What a restore would do.
    pub(crate) async fn plan_restore(&self, request: v1::PlanRestoreRequest) -> Result<RestorePlan, Failure> {
        self.cluster.plan_restore(request).await.map_err(Failure::of_order)
    }

    /// Restores, and gives what is left.
    pub(crate) async fn apply_restore(
        &self,
        request: v1::ApplyRestoreRequest,
        on_done: impl FnMut(&v1::apply_restore_response::Done),
    ) -> Result<RestorePlan, Failure> {
        self.cluster.apply_restore(request, on_done).await.map_err(Failure::of_order)
    }

    /// A record; audited.
    pub(crate) async fn record(&self, id: Id, version: u32) -> Result<v1::GetRecordResponse, Failure> {
        let request = v1::GetRecordRequest { read: Some(self.read), record_id: id.to_wire(), version };
        Ok(self.cluster.get_record(request).await?)
    }

    /// A consent; audited.
    pub(crate) async fn consent(&self, id: Id) -> Result<(Option<AsOf>, v1::Consent), Failure> {
        let request = v1::GetConsentRequest { read: Some(self.read), consent_id: id.to_wire() };
        let answer = self.cluster.get_consent(request).await?;
        Ok((answer.as_of, present(answer.consent)?))
    }

    /// An image, without its bytes; audited.
    pub(crate) async fn image(&self, id: Id) -> Result<(Option<AsOf>, v1::Image), Failure> {
        let request = v1::GetImageRequest { read: Some(self.read), image_id: id.to_wire() };
        let answer = self.cluster.get_image(request).await?;
        Ok((answer.as_of, present(answer.image)?))
    }

    /// An image read on a node, and proof of each copy; audited.
    pub(crate) async fn verify_image(&self, id: Id) -> Result<v1::VerifyImageResponse, Failure> {
        let request = v1::VerifyImageRequest { read: Some(self.read), image_id: id.to_wire() };
        Ok(self.cluster.verify_image(request).await?)
    }

    /// The open pending items that the caller may see, without content.
    pub(crate) async fn pending_items(&self, unit: Option<Id>) -> Result<Vec<v1::Pending>, Failure> {
        let request = v1::ListPendingRequest { read: Some(self.read), unit_id: wire(unit), ..Default::default() };
        Ok(self.cluster.pending(request).try_collect().await?)
    }

    /// One open pending item; with `content` both of its sides, and then audited.
    pub(crate) async fn pending_item(&self, id: Id, content: bool) -> Result<Option<v1::Pending>, Failure> {
        let request =
            v1::ListPendingRequest { read: Some(self.read), pending_id: id.to_wire(), content, ..Default::default() };
        Ok(self.cluster.list_pending(request).await?.items.pop())
    }

    /// What became of provisional requests, in their order. Only the node that took a request knows that it still waits, so
    /// every node is asked if the first one does not know them all.
    pub(crate) async fn results(&self, requests: &[Id]) -> Result<Vec<v1::RequestResult>, Failure> {
        let is_unknown = |result: &v1::RequestResult| result.state() == v1::ResultState::Unspecified;
        let mut results = results_at(&self.cluster, self.read, requests).await?;
        if !results.iter().any(is_unknown) {
            return Ok(results);
        }
        let once =
            self.cluster.with_policy(RetryPolicy { read_deadline: Duration::ZERO, ..self.cluster.policy().clone() });
        let nodes: Vec<Cluster> = once.addresses().into_iter().filter_map(|address| once.only(address)).collect();
        let answers = join_all(nodes.iter().map(|node| results_at(node, LOCAL, requests))).await;
        for answer in answers.into_iter().flatten() {
            for (result, other) in results.iter_mut().zip(answer).filter(|(result, _)| is_unknown(result)) {
                *result = other;
            }
        }
        Ok(results)
    }

    /// One page of the audit trail.
    pub(crate) async fn audit_entries(
        &self,
        request: v1::ListEntriesRequest,
    ) -> Result<v1::ListEntriesResponse, Failure> {
        Ok(self.cluster.list_entries(v1::ListEntriesRequest { read: Some(self.read), ..request }).await?)
    }

    /// The chain of the audit trail, recomputed by the node.
    pub(crate) async fn verify_trail(&self) -> Result<v1::VerifyTrailResponse, Failure> {
        Ok(self.cluster.verify_trail(v1::VerifyTrailRequest { read: Some(self.read) }).await?)
    }

    /// The term of charts, the erasure list's size and the state of the keys.
    pub(crate) async fn privacy(&self) -> Result<v1::GetPrivacyResponse, Failure> {
        Ok(self.cluster.get_privacy(v1::GetPrivacyRequest { read: Some(self.read) }).await?)
    }

    /// The term and the holds of one person; audited.
    pub(crate) async fn retention(&self, patient: Id) -> Result<v1::GetRetentionResponse, Failure> {
        let request = v1::GetRetentionRequest { read: Some(self.read), patient_id: patient.to_wire() };
        Ok(self.cluster.get_retention(request).await?)
    }

    /// The signed report of an erasure that was carried out.
    pub(crate) async fn erasure_report(&self, number: u32) -> Result<v1::GetErasureReportResponse, Failure> {
        let request = v1::GetErasureReportRequest { read: Some(self.read), number };
        Ok(self.cluster.get_erasure_report(request).await?)
    }

    /// The signed list of destroyed keys.
    pub(crate) async fn erasure_list(&self) -> Result<String, Failure> {
        Ok(self.cluster.get_erasure_list(v1::GetErasureListRequest { read: Some(self.read) }).await?.list)
    }

    /// Gives the network a saved erasure list; an empty one says that no newer list exists.
    pub(crate) async fn load_erasure_list(&self, list: Vec<u8>) -> Result<v1::LoadErasureListResponse, Failure> {
        Ok(self.cluster.load_erasure_list(v1::LoadErasureListRequest { list: list.into() }).await?)
    }
}

async fn results_at(cluster: &Cluster, read: ReadOptions, requests: &[Id]) -> Result<Vec<v1::RequestResult>, Failure> {
    let request_ids = requests.iter().map(|id| id.to_wire()).collect();
    let request = v1::GetResultsRequest { read: Some(read), request_ids };
    let answer = cluster.accepting_provisional().get_results(request).await?;
    if answer.results.len() != requests.len() {
        return Err(Failure::BadAnswer { why: Phrase("cli-number-of-results").to_string() });
    }
    Ok(answer.results)
}

fn wire<B: Default + From<Vec<u8>>>(id: Option<Id>) -> B {
    id.map_or_else(B::default, |id| id.as_bytes().to_vec().into())
}

fn present<T>(part: Option<T>) -> Result<T, Failure> {
    part.ok_or_else(|| Failure::BadAnswer { why: Phrase("cli-object-missing-in-answer").to_string() })
}

/// Waits for a write as long as `header` says. Giving up early leaves the outcome unknown, whatever was going on.
async fn patiently(header: &Header, writing: impl Future<Output = Result<Written, Error>>) -> Result<Written, Failure> {
    let written = match header.patience {
        None => writing.await,
        Some(patience) => match tokio::time::timeout(patience, writing).await {
            Ok(written) => written,
            Err(_) => {
                return Err(Failure::Unknown {
                    request_id: header.request_id.to_string(),
                    not_after_ms: header.not_after_ms,
                    why: Phrase("service-no-answer-in-time").to_string(),
                });
            }
        },
    };
    written.map_err(|error| Failure::of_write(error, header.not_after_ms))
}
