//! The data protection officer's desk: a method for each rpc of `OversightService`.

use super::Written;
use super::public::{reads, writes};
use crate::connect::Cluster;
use crate::error::Error;
use crate::retry::RetryPolicy;
use futures_util::future::BoxFuture;
use plantao_proto::public::v1;
use std::time::Duration;

/// A node reads the rows of half a million patients within this time.
const SCAN_TIME_MAX: Duration = Duration::from_secs(120);

impl Cluster {
    /// The same caller, for calls that make a node read all patients or much of the trail.
    #[must_use]
    pub fn patiently(&self) -> Self {
        let (attempt_timeout, all) = (SCAN_TIME_MAX, SCAN_TIME_MAX + self.policy().read_deadline);
        self.with_policy(RetryPolicy {
            attempt_timeout,
            read_deadline: all,
            write_lifetime: all,
            ..self.policy().clone()
        })
    }
}

writes! {
    /// Sets the limits of alerts, and the calendar of deadlines.
    set_desk_settings(SetDeskSettingsRequest);
    /// Replaces what the officer states in the inventory.
    set_statement(SetStatementRequest);
    /// Lets one clinician export one patient. The version is the number of the request.
    open_copy_request(OpenCopyRequestRequest);
    /// Records the delivery of a copy, or cancels its request.
    end_copy_request(EndCopyRequestRequest);
    /// Records that the whole copy was written.
    note_copy_exported(NoteCopyExportedRequest);
    /// Ends the wait of an alert, with an explanation.
    review_alert(ReviewAlertRequest);
    /// Opens the file of an incident. The version is its number.
    open_incident(OpenIncidentRequest);
    /// Adds to the file of an incident. A scope needs [`Cluster::patiently`].
    add_incident_entry(AddIncidentEntryRequest);
    /// Records who has access now. The version is the number of the review.
    sign_access_review(SignAccessReviewRequest);
    /// Records why data may go to a country.
    set_transfer_basis(SetTransferBasisRequest);
    /// Confirms where a node or a copy is.
    declare_country(DeclareCountryRequest);
}

reads! {
    /// What is due, and the settings of the desk.
    get_desk(GetDeskRequest) -> v1::GetDeskResponse;
    /// The country of each node and copy.
    get_residency(GetResidencyRequest) -> v1::GetResidencyResponse;
    /// All people and programs, also the former ones.
    list_actors(ListActorsRequest) -> v1::ListActorsResponse;
    /// One page of alerts, the newest first.
    list_alerts(ListAlertsRequest) -> v1::ListAlertsResponse;
    /// One page of incidents, the newest first.
    list_incidents(ListIncidentsRequest) -> v1::ListIncidentsResponse;
    /// The whole file of an incident, with the drafts of its notices.
    get_incident(GetIncidentRequest) -> v1::GetIncidentResponse;
    /// One page of the patients of an incident; audited. It needs [`Cluster::patiently`].
    list_affected(ListAffectedRequest) -> v1::ListAffectedResponse;
    /// The signed inventory. It needs [`Cluster::patiently`].
    get_inventory(GetInventoryRequest) -> v1::GetInventoryResponse;
    /// The counts of one year, without identities. It needs [`Cluster::patiently`].
    get_statistics(GetStatisticsRequest) -> v1::GetStatisticsResponse;
    /// A signed review, or today's access.
    get_access_review(GetAccessReviewRequest) -> v1::GetAccessReviewResponse;
    /// One page of requests for a patient's copy, the newest first.
    list_copy_requests(ListCopyRequestsRequest) -> v1::ListCopyRequestsResponse;
    /// One page of a patient's copy; audited.
    read_copy(ReadCopyRequest) -> v1::ReadCopyResponse;
}
