//! Retention, legal holds, erasure and the state of a key rotation: the reads of `PrivacyService`.

use super::rpcs::reads;
use crate::connect::Cluster;
use crate::error::Error;
use futures_util::future::BoxFuture;
use plantao_proto::public::v1;

reads! {
    /// Returns the retention period of charts, the size of the erasure list, and the state of the keys.
    get_privacy(GetPrivacyRequest) -> v1::GetPrivacyResponse;
    /// One page of erasures, the newest first.
    list_erasures(ListErasuresRequest) -> v1::ListErasuresResponse;
    /// The signed report of an erasure that was carried out.
    get_erasure_report(GetErasureReportRequest) -> v1::GetErasureReportResponse;
    /// The signed list of destroyed keys.
    get_erasure_list(GetErasureListRequest) -> v1::GetErasureListResponse;
    /// Returns one patient's retention period and legal holds; audited.
    get_retention(GetRetentionRequest) -> v1::GetRetentionResponse;
    /// Lists one page of the patients whose retention period has ended.
    list_expired(ListExpiredRequest) -> v1::ListExpiredResponse;
    /// One page of legal holds; audited.
    list_holds(ListHoldsRequest) -> v1::ListHoldsResponse;
    /// Loads a saved erasure list into the cluster. The call is idempotent, so it is retried like a read.
    load_erasure_list(LoadErasureListRequest) -> v1::LoadErasureListResponse;
}
