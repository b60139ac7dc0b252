//! Calls for the data protection officer's work: the reads of `OversightService`.

use super::rpcs::reads;
use crate::connect::Cluster;
use crate::error::Error;
use crate::retry::RetryPolicy;
use futures_util::future::BoxFuture;
use plantao_proto::public::v1;
use std::time::Duration;

/// A node reads the rows of half a million patients within this time.
const SCAN_TIME_MAX: Duration = Duration::from_secs(120);

impl Cluster {
    /// Returns a clone with longer timeouts, for calls that make a node scan all patients or much of the audit trail.
    /// An incident entry that sets the scope is such a call.
    #[must_use]
    pub fn with_scan_timeouts(&self) -> Self {
        let attempt_timeout = SCAN_TIME_MAX;
        let all = SCAN_TIME_MAX + self.policy().read_deadline;
        self.with_policy(RetryPolicy {
            attempt_timeout,
            read_deadline: all,
            write_lifetime: all,
            ..self.policy().clone()
        })
    }
}

reads! {
    /// Returns the officer's due tasks and settings.
    get_desk(GetDeskRequest) -> v1::GetDeskResponse;
    /// The country of each node and copy.
    get_residency(GetResidencyRequest) -> v1::GetResidencyResponse;
    /// Lists all people and programs, including those who no longer have access.
    list_actors(ListActorsRequest) -> v1::ListActorsResponse;
    /// One page of alerts, the newest first.
    list_alerts(ListAlertsRequest) -> v1::ListAlertsResponse;
    /// One page of incidents, the newest first.
    list_incidents(ListIncidentsRequest) -> v1::ListIncidentsResponse;
    /// Returns an incident with all its entries and the drafts of its notices.
    get_incident(GetIncidentRequest) -> v1::GetIncidentResponse;
    /// One page of the patients of an incident; audited. It needs [`Cluster::with_scan_timeouts`].
    list_affected(ListAffectedRequest) -> v1::ListAffectedResponse;
    /// Returns the signed data inventory. The call needs [`Cluster::with_scan_timeouts`].
    get_inventory(GetInventoryRequest) -> v1::GetInventoryResponse;
    /// Returns one year's statistics, without identities. The call needs [`Cluster::with_scan_timeouts`].
    get_statistics(GetStatisticsRequest) -> v1::GetStatisticsResponse;
    /// Returns a signed access review, or the current access rights.
    get_access_review(GetAccessReviewRequest) -> v1::GetAccessReviewResponse;
    /// Lists one page of requests for a copy of a patient's data, the newest first.
    list_copy_requests(ListCopyRequestsRequest) -> v1::ListCopyRequestsResponse;
    /// Reads one page of the copy of a patient's data; audited.
    read_copy(ReadCopyRequest) -> v1::ReadCopyResponse;
}
