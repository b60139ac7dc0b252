//! The cluster API as commands use it: whole lists instead of pages, read options from the command line, and errors as failures
//! that the CLI can explain. Only this file calls the client's public services.

use crate::failure::{Failure, Result};
use futures_util::future::join_all;
use futures_util::stream::FuturesUnordered;
use futures_util::{StreamExt as _, TryStreamExt as _};
use plantao_client::error::Error;
use plantao_client::retry::RetryPolicy;
use plantao_client::services::{FRESHEST, LINEARIZABLE, LOCAL, RestorePlan};
use plantao_client::{Cluster, WriteConfirmation};
use plantao_net::id::Id;
pub(crate) use plantao_proto::public::v1::find_patients_request::By as Find;
use plantao_proto::public::v1::{self, AsOf, ReadOptions};
use plantao_text::{Phrase, code, text};
use std::time::Duration;

/// The most pages that one command reads: 500,000 rows. A longer list is of no use to a person, and would exhaust memory.
const PAGES_MAX: usize = 1_000;
/// The largest page that the cluster returns.
const PAGE_ITEMS: u32 = 500;
/// Whether a read returns the document too.
pub(crate) const WITH_CONTENT: bool = true;
pub(crate) const WITHOUT_CONTENT: bool = false;

/// A complete list, and the log position that it reflects.
pub(crate) type ListResult<T> = Result<(Option<AsOf>, Vec<T>)>;

/// The header of a write. Every retry sends the same header.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct WriteHeader {
    pub(crate) request_id: Id,
    /// The cluster does not apply the request after this instant.
    pub(crate) not_after_ms: i64,
    /// The command's timeout, set only if the caller supplied the request id. Such a request outlives the command.
    pub(crate) timeout: Option<Duration>,
}

impl WriteHeader {
    fn to_wire(self) -> Option<v1::RequestHeader> {
        Some(v1::RequestHeader { request_id: self.request_id.to_wire(), not_after_ms: self.not_after_ms })
    }
}

/// The RPCs that commands make, with the read options that they use.
#[derive(Clone, Debug)]
pub(crate) struct ClusterCalls {
    cluster: Cluster,
    read_options: ReadOptions,
}

macro_rules! lists {
    ($(
        $(#[$doc:meta])*
        $name:ident($($arg:ident: $kind:ty),*):
            $call:ident($request:ident $fields:tt) -> $item:ident in $field:ident;
    )*) => {
        impl ClusterCalls {$(
            $(#[$doc])*
            pub(crate) async fn $name(&self, $($arg: $kind),*) -> ListResult<v1::$item> {
                let mut items = Vec::new();
                let mut as_of = None;
                let mut token = Default::default();
                for _ in 0..PAGES_MAX {
                    let page = Some(v1::Page { size: PAGE_ITEMS, token });
                    let request = lists!(@request self, page, $request $fields);
                    let answer = self.cluster.$call(request).await?;
                    // The first page has the oldest log position, so the whole list is at least that fresh.
                    as_of = as_of.or(answer.as_of);
                    items.extend(answer.$field);
                    if answer.next_page_token.is_empty() {
                        return Ok((as_of, items));
                    }
                    token = answer.next_page_token;
                }
                Err(Failure::bad_response(text!("cli-list-of-more-than-pages", pages_max = PAGES_MAX)))
            }
        )*}
    };
    (@request $self:ident, $page:ident, $request:ident { $($name:ident: $value:expr),* }) => {
        v1::$request { read: Some($self.read_options), page: $page, $($name: $value),* }
    };
}

impl ClusterCalls {
    /// Lists the heads of a patient's records as one response, with the first page's log position and gaps.
    pub(crate) async fn records(&self, request: v1::ListRecordsRequest) -> Result<v1::ListRecordsResponse> {
        let page = |token| {
            let page = Some(v1::Page { size: PAGE_ITEMS, token });
            self.cluster.list_records(v1::ListRecordsRequest { read: self.read(), page, ..request.clone() })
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
        Err(Failure::bad_response(text!("cli-list-of-more-than-pages", pages_max = PAGES_MAX)))
    }
}

lists! {
    units(): list_units(ListUnitsRequest {}) -> Unit in units;
    /// All professionals, or those of a unit.
    practitioners(unit: Option<Id>):
        list_practitioners(ListPractitionersRequest { unit_id: to_wire(unit) }) -> Practitioner in practitioners;
    /// All rooms, or those of a unit.
    rooms(unit: Option<Id>): list_rooms(ListRoomsRequest { unit_id: to_wire(unit) }) -> Room in rooms;
    /// All patients, ids only.
    patients(): list_patients(ListPatientsRequest {}) -> PatientSummary in patients;
    /// Appointments that overlap `[from_ms, to_ms)`.
    appointments(of: &v1::list_appointments_request::Of, from_ms: i64, to_ms: i64):
        list_appointments(ListAppointmentsRequest { of: Some(of.clone()), from_ms: from_ms, to_ms: to_ms })
        -> Appointment in appointments;
    /// A patient's images, without their encrypted fields.
    images(patient: Id, newest_first: bool):
        list_images(ListImagesRequest { patient_id: patient.to_wire(), newest_first: newest_first })
        -> Image in images;
    /// Documents or images, either those in use or the withdrawn ones. The read is audited.
    files(of: &v1::list_files_request::Of, withdrawn: bool, newest_first: bool):
        list_files(ListFilesRequest { of: Some(of.clone()), withdrawn: withdrawn, newest_first: newest_first })
        -> File in files;
    /// A patient's consents, without documents.
    consents(patient: Id): list_consents(ListConsentsRequest { patient_id: patient.to_wire(), to_revoke: false }) -> Consent in consents;
    /// All erasures, the newest first.
    erasures(): list_erasures(ListErasuresRequest {}) -> Erasure in erasures;
    /// The patients whose retention period has ended.
    expired(): list_expired(ListExpiredRequest {}) -> Retention in expired;
    /// All legal holds. The read is audited.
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
            pub(crate) async fn $name(&self, header: &WriteHeader, mut request: v1::$request) -> Result<WriteConfirmation> {
                request.header = header.to_wire();
                let written = with_timeout(header, self.cluster.$name(request.clone())).await;
                let Some(next) = self.correct_clock_skew(header, &written) else { return written };
                request.header = next.to_wire();
                with_timeout(&next, self.cluster.$name(request)).await
            }
        )*}
    };
}

writes! {
    /// Sets how long charts are kept.
    set_retention(SetRetentionRequest);
    /// Puts a patient on legal hold.
    set_hold(SetHoldRequest);
    cancel_erasure(CancelErasureRequest);
    /// Allows imports to register an erased patient again.
    release_patient(ReleasePatientRequest);
    /// Records that a node's disks or a copy no longer exist.
    declare_destroyed(DeclareDestroyedRequest);
    cancel_rotation(CancelRotationRequest);
    register_unit(RegisterUnitRequest);
    register_practitioner(RegisterPractitionerRequest);
    register_room(RegisterRoomRequest);
    set_unit_zone(SetUnitZoneRequest);
    /// Renames a unit, a professional or a room.
    rename_entry(RenameEntryRequest);
    /// Retires a unit, a professional or a room, or puts it back into use.
    retire_entry(RetireEntryRequest);
    /// Links two registrations of the same patient.
    merge_patients(MergePatientsRequest);
    register_patient(RegisterPatientRequest);
    /// Makes a new version of a patient's data.
    amend_patient(AmendPatientRequest);
    book(BookRequest);
    move_appointment(MoveAppointmentRequest);
    amend_appointment(AmendAppointmentRequest);
    /// Moves a booking to another state.
    change_appointment_state(ChangeAppointmentStateRequest);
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
    grant_consent(GrantConsentRequest);
    revoke_consent(RevokeConsentRequest);
    /// Applies or discards a pending item.
    resolve_pending(ResolvePendingRequest);
    /// Creates the backup account of a computer.
    add_computer(AddComputerRequest);
    /// Changes a computer's quota or backup period.
    change_computer(ChangeComputerRequest);
    /// Closes a computer's backup account.
    remove_computer(RemoveComputerRequest);
    /// Replaces the password of a computer's backup account.
    renew_account(RenewAccountRequest);
    /// Allows restic to delete data for a limited time.
    allow_pruning(AllowPruningRequest);
    /// Brings back some of what restic deleted.
    restore_deleted(RestoreDeletedRequest);
    /// Requests the handover of a computer's passwords.
    ask_handover(AskHandoverRequest);
    /// Sets the alert thresholds, and the calendar for deadlines.
    set_desk_settings(SetDeskSettingsRequest);
    /// Replaces the data protection officer's statement in the inventory.
    set_statement(SetStatementRequest);
    /// Lets one clinician export one patient.
    open_copy_request(OpenCopyRequestRequest);
    /// Records the delivery of a copy, or cancels its request.
    end_copy_request(EndCopyRequestRequest);
    /// Marks a usage alert as reviewed.
    review_alert(ReviewAlertRequest);
    open_incident(OpenIncidentRequest);
    add_incident_entry(AddIncidentEntryRequest);
    /// Records a review of who currently has access.
    sign_access_review(SignAccessReviewRequest);
    /// Records the legal basis for transferring data to a country.
    set_transfer_basis(SetTransferBasisRequest);
    /// Confirms the country of a node or a backup copy.
    declare_country(DeclareCountryRequest);
}

impl ClusterCalls {
    pub(crate) fn new(cluster: Cluster, read: ReadOptions) -> Self {
        Self { cluster, read_options: read }
    }

    /// The same calls, opted in to provisional work. Reads show the forecast where the node has one.
    pub(crate) fn accepting_provisional(&self) -> Self {
        let read = if self.read_options == LINEARIZABLE { FRESHEST } else { self.read_options };
        Self { cluster: self.cluster.accepting_provisional(), read_options: read }
    }

    /// The same calls with a longer timeout, enough for a node to read all patients or much of the audit trail.
    pub(crate) fn with_timeout(&self) -> Self {
        Self { cluster: self.cluster.with_scan_timeouts(), read_options: self.read_options }
    }

    /// The same calls with fresh reads, also under `--stale`, for a command that writes back what it read.
    pub(crate) fn with_fresh_reads(&self) -> Self {
        Self { cluster: self.cluster.clone(), read_options: LINEARIZABLE }
    }

    /// Returns the country of each node and backup copy, and the legal bases for transfers abroad.
    pub(crate) async fn residency(&self) -> Result<v1::GetResidencyResponse> {
        Ok(self.cluster.get_residency(v1::GetResidencyRequest { read: self.read() }).await?)
    }

    /// Returns the underlying client, for multi-step operations that the client library implements.
    pub(crate) fn client(&self) -> &Cluster {
        &self.cluster
    }

    /// Returns a header for a retry, if the cluster refused a new request only because this computer's clock is wrong.
    fn correct_clock_skew(&self, header: &WriteHeader, written: &Result<WriteConfirmation>) -> Option<WriteHeader> {
        let Err(Failure::Rejected(refusal)) = written else { return None };
        if header.timeout.is_some() {
            // The caller supplied the request id, so an earlier attempt may already have been applied.
            return None;
        }
        let next = self.cluster.corrected_header(&header.to_wire()?, refusal)?;
        Some(WriteHeader { not_after_ms: next.not_after_ms, ..*header })
    }

    /// The `read` field of a request.
    pub(crate) fn read(&self) -> Option<ReadOptions> {
        Some(self.read_options)
    }

    pub(crate) fn read_options(&self) -> ReadOptions {
        self.read_options
    }

    /// Lists the computers that back up to the cluster, and the web app addresses that serve restic.
    pub(crate) async fn list_computers(&self) -> Result<v1::ListComputersResponse> {
        Ok(self.cluster.list_computers(v1::ListComputersRequest { read: self.read() }).await?)
    }

    /// Lists the restic snapshots from which a computer can be restored.
    pub(crate) async fn list_snapshots(&self, name: &str, as_of_ms: i64) -> Result<v1::ListSnapshotsResponse> {
        let request = v1::ListSnapshotsRequest { read: self.read(), name: name.to_owned(), as_of_ms };
        Ok(self.cluster.list_snapshots(request).await?)
    }

    /// Lists the computers as the fastest node knows them, even without a majority. Each node is asked once.
    pub(crate) async fn list_computers_from_any_node(&self) -> Option<Vec<v1::Computer>> {
        let nodes = self.single_nodes();
        let request = || v1::ListComputersRequest { read: Some(LOCAL) };
        let mut requests: FuturesUnordered<_> = nodes.iter().map(|node| node.list_computers(request())).collect();
        while let Some(response) = requests.next().await {
            if let Ok(list) = response {
                return Some(list.computers);
            }
        }
        None
    }

    /// Returns one client for each node, which makes a single attempt.
    fn single_nodes(&self) -> Vec<Cluster> {
        let once = without_read_retries(&self.cluster);
        once.addresses().into_iter().filter_map(|address| once.with_only_endpoint(address)).collect()
    }

    /// Returns the passwords of a computer whose handover was confirmed. The read is audited and announced.
    pub(crate) async fn fetch_computer_secrets(&self, name: &str) -> Result<v1::ComputerSecrets> {
        Ok(self.cluster.collect_secrets(name.to_owned()).await?)
    }

    /// Returns the units' time zones. One page has room for ten times the largest cluster.
    pub(crate) async fn unit_zones(&self) -> Result<Vec<v1::UnitZone>> {
        let page = Some(v1::Page { size: PAGE_ITEMS, ..v1::Page::default() });
        match self.cluster.list_units(v1::ListUnitsRequest { read: self.read(), page }).await {
            Ok(response) => Ok(response.zones),
            // The off-site node shows the agenda, but not the directory.
            Err(error) if error.code() == Some(code::NO_ROOT_KEY) => Ok(Vec::new()),
            Err(error) => Err(error.into()),
        }
    }

    /// Returns the id of the patient whom an import source calls `label`, whether or not that patient is registered.
    pub(crate) async fn patient_id(&self, label: &str) -> Result<Id> {
        let ids = self.cluster.patient_ids_for_labels(&[label.to_owned()], self.read_options).await?;
        ids.first().copied().ok_or_else(|| Failure::bad_response(Phrase("cli-id-missing-in-answer")))
    }

    /// Reads a patient. The read is audited.
    pub(crate) async fn patient(&self, id: Id, version: u32) -> Result<(Option<AsOf>, v1::Patient)> {
        let request = v1::GetPatientRequest { read: self.read(), patient_id: id.to_wire(), version };
        let response = self.cluster.get_patient(request).await?;
        Ok((response.as_of, require_field(response.patient)?))
    }

    /// Searches for patients. The search is audited.
    pub(crate) async fn find_patients(&self, by: Find) -> Result<v1::FindPatientsResponse> {
        Ok(self.cluster.find_patients(v1::FindPatientsRequest { read: self.read(), by: Some(by) }).await?)
    }

    /// Reads a booking. With `content` the response includes the document, and the read is audited.
    pub(crate) async fn appointment(&self, id: Id, content: bool) -> Result<(Option<AsOf>, v1::Appointment)> {
        let request = v1::GetAppointmentRequest { read: self.read(), appointment_id: id.to_wire(), content };
        let response = self.cluster.get_appointment(request).await?;
        Ok((response.as_of, require_field(response.appointment)?))
    }

    /// Lists the versions of a booking. The read is audited.
    pub(crate) async fn appointment_versions(&self, id: Id) -> Result<v1::ListAppointmentVersionsResponse> {
        let request = v1::ListAppointmentVersionsRequest { read: self.read(), appointment_id: id.to_wire() };
        Ok(self.cluster.list_appointment_versions(request).await?)
    }

    /// Resolves the author that a restore's scope names, and returns the units that the scope concerns.
    pub(crate) async fn describe_restore_scope(
        &self,
        request: v1::DescribeRestoreScopeRequest,
    ) -> Result<v1::DescribeRestoreScopeResponse> {
        self.cluster.describe_restore_scope(request).await.map_err(Failure::from_admin_error)
    }

    /// Returns what a restore would change.
    pub(crate) async fn plan_restore(&self, request: v1::PlanRestoreRequest) -> Result<RestorePlan> {
        self.cluster.plan_restore(request).await.map_err(Failure::from_admin_error)
    }

    /// Applies a restore, and returns the plan of what remains to be restored.
    pub(crate) async fn apply_restore(
        &self,
        request: v1::ApplyRestoreRequest,
        on_done: impl FnMut(&v1::apply_restore_response::Done),
    ) -> Result<RestorePlan> {
        self.cluster.apply_restore(request, on_done).await.map_err(Failure::from_admin_error)
    }

    /// Reads a record. The read is audited.
    pub(crate) async fn record(&self, id: Id, version: u32) -> Result<v1::GetRecordResponse> {
        let request = v1::GetRecordRequest { read: self.read(), record_id: id.to_wire(), version };
        Ok(self.cluster.get_record(request).await?)
    }

    /// Reads a consent. The read is audited.
    pub(crate) async fn consent(&self, id: Id) -> Result<(Option<AsOf>, v1::Consent)> {
        let request = v1::GetConsentRequest { read: self.read(), consent_id: id.to_wire() };
        let response = self.cluster.get_consent(request).await?;
        Ok((response.as_of, require_field(response.consent)?))
    }

    /// Reads an image's metadata. The read is audited.
    pub(crate) async fn image(&self, id: Id) -> Result<(Option<AsOf>, v1::Image)> {
        let request = v1::GetImageRequest { read: self.read(), image_id: id.to_wire() };
        let response = self.cluster.get_image(request).await?;
        Ok((response.as_of, require_field(response.image)?))
    }

    /// Has a node read an image back and obtain a proof of each copy. The read is audited.
    pub(crate) async fn verify_image(&self, id: Id) -> Result<v1::VerifyImageResponse> {
        let request = v1::VerifyImageRequest { read: self.read(), image_id: id.to_wire() };
        Ok(self.cluster.verify_image(request).await?)
    }

    /// The open pending items that the caller may see, without content.
    pub(crate) async fn pending_items(&self, unit: Option<Id>) -> Result<Vec<v1::Pending>> {
        let request = v1::ListPendingRequest { read: self.read(), unit_id: to_wire(unit), ..Default::default() };
        Ok(self.cluster.pending(request).try_collect().await?)
    }

    /// Reads an open pending item. With `content` the response includes both sides, and the read is audited.
    pub(crate) async fn pending_item(&self, id: Id, content: bool) -> Result<Option<v1::Pending>> {
        let request =
            v1::ListPendingRequest { read: self.read(), pending_id: id.to_wire(), content, ..Default::default() };
        Ok(self.cluster.list_pending(request).await?.items.pop())
    }

    /// Returns the results of provisional requests, in the order given. Only the node that accepted a request knows that it is
    /// still waiting, so every node is asked if the first node does not know all requests.
    pub(crate) async fn request_results(&self, requests: &[Id]) -> Result<Vec<v1::RequestResult>> {
        let is_unknown = |result: &v1::RequestResult| result.state() == v1::ResultState::Unspecified;
        let mut results = fetch_request_results(&self.cluster, self.read_options, requests).await?;
        if !results.iter().any(is_unknown) {
            return Ok(results);
        }
        let nodes = self.single_nodes();
        let answers = join_all(nodes.iter().map(|node| fetch_request_results(node, LOCAL, requests))).await;
        for response in answers.into_iter().flatten() {
            for (result, other) in results.iter_mut().zip(response).filter(|(result, _)| is_unknown(result)) {
                *result = other;
            }
        }
        Ok(results)
    }

    pub(crate) async fn audit_entries(&self, request: v1::ListEntriesRequest) -> Result<v1::ListEntriesResponse> {
        Ok(self.cluster.list_entries(v1::ListEntriesRequest { read: self.read(), ..request }).await?)
    }

    /// Has a node recompute the hash chain of the audit trail.
    pub(crate) async fn verify_audit_trail(&self) -> Result<v1::VerifyTrailResponse> {
        Ok(self.cluster.verify_trail(v1::VerifyTrailRequest { read: self.read() }).await?)
    }

    /// Returns the retention period of charts, the erasure list's size and the state of the keys.
    pub(crate) async fn privacy_state(&self) -> Result<v1::GetPrivacyResponse> {
        Ok(self.cluster.get_privacy(v1::GetPrivacyRequest { read: self.read() }).await?)
    }

    /// Returns a patient's retention period and legal holds. The read is audited.
    pub(crate) async fn retention(&self, patient: Id) -> Result<v1::GetRetentionResponse> {
        let request = v1::GetRetentionRequest { read: self.read(), patient_id: patient.to_wire() };
        Ok(self.cluster.get_retention(request).await?)
    }

    /// The signed report of an erasure that was carried out.
    pub(crate) async fn erasure_report(&self, number: u32) -> Result<v1::GetErasureReportResponse> {
        let request = v1::GetErasureReportRequest { read: self.read(), number };
        Ok(self.cluster.get_erasure_report(request).await?)
    }

    /// The signed list of destroyed keys.
    pub(crate) async fn erasure_list(&self) -> Result<String> {
        Ok(self.cluster.get_erasure_list(v1::GetErasureListRequest { read: self.read() }).await?.list)
    }

    /// Uploads a saved erasure list. An empty `list` declares that no newer list exists.
    pub(crate) async fn load_erasure_list(&self, list: Vec<u8>) -> Result<v1::LoadErasureListResponse> {
        Ok(self.cluster.load_erasure_list(v1::LoadErasureListRequest { list: list.into() }).await?)
    }
}

/// Returns a client that makes one attempt for each address.
pub(crate) fn without_read_retries(cluster: &Cluster) -> Cluster {
    cluster.with_policy(RetryPolicy { read_deadline: Duration::ZERO, ..cluster.policy().clone() })
}

async fn fetch_request_results(
    cluster: &Cluster,
    read: ReadOptions,
    requests: &[Id],
) -> Result<Vec<v1::RequestResult>> {
    let request_ids = requests.iter().map(|id| id.to_wire()).collect();
    let request = v1::GetResultsRequest { read: Some(read), request_ids };
    let response = cluster.accepting_provisional().get_results(request).await?;
    if response.results.len() != requests.len() {
        return Err(Failure::bad_response(Phrase("cli-number-of-results")));
    }
    Ok(response.results)
}

fn to_wire<B: Default + From<Vec<u8>>>(id: Option<Id>) -> B {
    id.map_or_else(B::default, |id| id.as_bytes().to_vec().into())
}

fn require_field<T>(part: Option<T>) -> Result<T> {
    part.ok_or_else(|| Failure::bad_response(Phrase("cli-object-missing-in-answer")))
}

/// Waits for a write up to the timeout in `header`. After a timeout the outcome is always unknown.
async fn with_timeout(
    header: &WriteHeader,
    write: impl Future<Output = Result<WriteConfirmation, Error>>,
) -> Result<WriteConfirmation> {
    let written = match header.timeout {
        None => write.await,
        Some(timeout) => tokio::time::timeout(timeout, write).await.map_err(|_| Failure::UnknownOutcome {
            request_id: header.request_id.to_string(),
            not_after_ms: header.not_after_ms,
            why: Phrase("service-no-answer-in-time").to_string(),
        })?,
    };
    written.map_err(|error| Failure::from_write_error(error, header.not_after_ms))
}
