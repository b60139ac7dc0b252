//! The public service for the data protection officer. Each `convert` file builds the write drafts and responses of one subject.

mod convert_access;
mod convert_copies;
pub(crate) mod convert_duties;
mod convert_incidents;
pub(crate) mod convert_inventory;
mod convert_letters;
mod convert_theft;

use super::Privacy;
use crate::calls::Calls;
use crate::grpc::convert::ApiResult;
use crate::grpc::{PublicServices, caller_of, convert, header_of};
use crate::pipeline::{Error, Requests};
use plantao_node_base::work::blocking;
use plantao_node_rules::Actor;
use plantao_node_rules::clinic::audit::Action;
use plantao_node_store::chunks::bandwidth::zone::CalendarZone;
use plantao_proto::public::v1;
use plantao_proto::rpc;
use plantao_proto::rpc::public::Reply;
use prost::Message as _;
use serde_json::{Value, json};
use std::sync::Arc;
use tokio::sync::Semaphore;
use tonic::Request;

#[derive(Clone)]
pub struct PrivacyOfficerServices {
    common: PublicServices,
    /// Deadlines are counted in calendar days of this time zone.
    zone: CalendarZone,
    /// Allows one scan of all patients at a time, so that reports leave a CPU core for the clinic's work.
    scans: Arc<Semaphore>,
    counts: convert_incidents::AffectedCountCache,
}

type Services = PrivacyOfficerServices;

/// One call of the service, after its caller has been identified.
struct Call<'a, T> {
    services: &'a Services,
    actor: &'a Actor,
    request: &'a T,
}

impl<T> Call<'_, T> {
    async fn authorize(&self, action: Action) -> ApiResult<Actor> {
        self.services.privacy().authorize_privacy(self.actor, action).await
    }
}

impl PrivacyOfficerServices {
    pub fn new(common: PublicServices, zone: CalendarZone) -> Self {
        Self { common, zone, scans: Arc::new(Semaphore::new(1)), counts: Arc::default() }
    }

    fn requests(&self) -> &Requests {
        &self.common.requests
    }

    fn privacy(&self) -> Privacy<'_> {
        Privacy::new(self.requests())
    }

    /// Runs `work` under the scan permit. `work` keeps the permit, because it continues if the caller disconnects.
    async fn run_exclusive_scan<T: Send + 'static>(
        &self,
        work: impl FnOnce(&Self) -> ApiResult<T> + Send + 'static,
    ) -> ApiResult<T> {
        let (permit, services) = (Arc::clone(&self.scans).acquire_owned().await, self.clone());
        let work_with_permit = move || {
            let _permit = permit;
            work(&services)
        };
        blocking(work_with_permit).await.map_err(|_| Error::Busy)?
    }

    /// Adds the fields that every report has, and signs the report with the cluster's key.
    fn sign_report(&self, kind: &str, mut report: Value) -> ApiResult<Option<v1::SignedReport>> {
        let keys = self.privacy().signing_keys()?;
        let signer = keys.signer();
        report["schema_version"] = json!(1);
        report["kind"] = json!(kind);
        report["cluster"] = json!(convert_duties::cluster_name(self.requests())?);
        report["network_key"] = json!(signer.public_key().to_string());
        report["signed_at"] = json_time(self.requests().consensus().cluster_time().millis());
        let json = format!("{report:#}\n");
        let signature = signer.sign(json.as_bytes()).into();
        Ok(Some(v1::SignedReport { json, signature, public_key_pem: signer.public_key().pem() }))
    }
}

/// Converts a time for a report, where 0 becomes `null`.
fn json_time(ms: i64) -> Value {
    json!(plantao_net::time::format_rfc3339(ms).filter(|_| ms != 0))
}

/// Converts a protobuf enum name for a report: `DATA_CLASS_FILES` becomes `files`.
fn json_enum_name(name: &str, prefix: &str) -> String {
    name.trim_start_matches(prefix).to_lowercase()
}

/// Unlike [`crate::writes`], this macro passes the services and the actor to each draft, which may encrypt or count.
macro_rules! methods {
    (
        writes { $($write:ident: $draft_request:ident -> $outcome:ident, $draft:path;)* }
        reads { $($read:ident: $request:ident -> $response:ident, $answer:path;)* }
    ) => {
        impl rpc::public::OversightService for PrivacyOfficerServices {
            $(async fn $write(&self, request: Request<v1::$draft_request>) -> Reply<v1::$outcome> {
                let who = caller_of(&request)?;
let message = request.get_ref();
                let header = header_of(self.requests(), message)?;
                let calls = Calls::new(self.requests());
                let actor = &calls.identify_caller(&who).await?;
                let draft = $draft(Call { services: self, actor, request: message }).await?;
                let written = calls.write(&who, header, stringify!($write), &message.encode_to_vec(), draft).await?;
                Ok(v1::$outcome { outcome: convert::outcome_to_wire(written) })
            })*

            $(async fn $read(&self, request: Request<v1::$request>) -> Reply<v1::$response> {
                let (actor, as_of) = self.common.begin_read(&request).await?;
                let answer = $answer(Call { services: self, actor: &actor, request: request.get_ref() }).await?;
                Ok(v1::$response { as_of, ..answer })
            })*
        }
    };
}

methods! {
    writes {
        set_desk_settings: SetDeskSettingsRequest -> SetDeskSettingsResponse, convert_duties::settings_draft;
        set_statement: SetStatementRequest -> SetStatementResponse, convert_inventory::processing_statement_draft;
        open_copy_request: OpenCopyRequestRequest -> OpenCopyRequestResponse, convert_copies::open_request_draft;
        end_copy_request: EndCopyRequestRequest -> EndCopyRequestResponse, convert_copies::end_request_draft;
        note_copy_exported: NoteCopyExportedRequest -> NoteCopyExportedResponse, convert_copies::copy_exported_draft;
        review_alert: ReviewAlertRequest -> ReviewAlertResponse, convert_duties::review_alert_draft;
        open_incident: OpenIncidentRequest -> OpenIncidentResponse, convert_incidents::open_incident_draft;
        add_incident_entry: AddIncidentEntryRequest -> AddIncidentEntryResponse, convert_incidents::incident_entry_draft;
        sign_access_review: SignAccessReviewRequest -> SignAccessReviewResponse, convert_access::sign_review_draft;
        set_transfer_basis: SetTransferBasisRequest -> SetTransferBasisResponse, convert_duties::transfer_basis_draft;
        declare_country: DeclareCountryRequest -> DeclareCountryResponse, convert_duties::country_draft;
    }
    reads {
        get_desk: GetDeskRequest -> GetDeskResponse, convert_duties::get_overview;
        get_residency: GetResidencyRequest -> GetResidencyResponse, convert_duties::get_residency;
        list_alerts: ListAlertsRequest -> ListAlertsResponse, convert_duties::list_alerts;
        list_actors: ListActorsRequest -> ListActorsResponse, convert_access::list_actors;
        get_access_review: GetAccessReviewRequest -> GetAccessReviewResponse, convert_access::get_access_review;
        list_incidents: ListIncidentsRequest -> ListIncidentsResponse, convert_incidents::list_incidents;
        get_incident: GetIncidentRequest -> GetIncidentResponse, convert_incidents::get_incident;
        list_affected: ListAffectedRequest -> ListAffectedResponse, convert_incidents::list_affected;
        get_inventory: GetInventoryRequest -> GetInventoryResponse, convert_inventory::get_inventory;
        get_statistics: GetStatisticsRequest -> GetStatisticsResponse, convert_inventory::get_statistics;
        list_copy_requests: ListCopyRequestsRequest -> ListCopyRequestsResponse, convert_copies::list_copy_requests;
        read_copy: ReadCopyRequest -> ReadCopyResponse, convert_copies::read_copy_page;
    }
}
