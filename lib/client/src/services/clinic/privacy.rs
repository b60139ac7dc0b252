//! Retention, legal holds, erasure and the state of a key rotation: a method for each rpc of `PrivacyService`.

use super::rpcs::{reads, writes};
use crate::connect::Cluster;
use crate::error::Error;
use crate::services::Written;
use futures_util::future::BoxFuture;
use plantao_proto::public::v1;

writes! {
    /// Sets how many years a chart is kept.
    set_retention(SetRetentionRequest);
    /// Puts a patient on legal hold.
    set_hold(SetHoldRequest);
    /// Gives one of the two approvals that lift a legal hold. The outcome's `version` counts the approvals so far.
    lift_hold(LiftHoldRequest);
    /// Requests an erasure. The outcome's `version` is the erasure's number.
    request_erasure(RequestErasureRequest);
    /// Confirms an erasure, or resumes an erasure that was put in doubt.
    confirm_erasure(ConfirmErasureRequest);
    /// Cancels an erasure that was not carried out.
    cancel_erasure(CancelErasureRequest);
    /// Lets imports use the label of an erased patient again, under a new id.
    release_patient(ReleasePatientRequest);
    /// Records that the disks of a removed node, or a forgotten copy, no longer exist.
    declare_destroyed(DeclareDestroyedRequest);
    /// Confirms a key rotation.
    confirm_rotation(ConfirmRotationRequest);
    /// Cancels a key rotation before its switch.
    cancel_rotation(CancelRotationRequest);
}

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
