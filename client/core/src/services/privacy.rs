//! Retention, legal holds, erasure and the state of a key rotation: a method for each rpc of `PrivacyService`.

use super::Written;
use super::public::{reads, writes};
use crate::connect::Cluster;
use crate::error::Error;
use futures_util::future::BoxFuture;
use plantao_proto::public::v1;

writes! {
    /// Sets how many years a chart is kept.
    set_retention(SetRetentionRequest);
    /// Puts a patient on legal hold.
    set_hold(SetHoldRequest);
    /// Gives one of the two approvals that lift a hold. The version is 1 after the first, and 2 after the second.
    lift_hold(LiftHoldRequest);
    /// Asks for an erasure. The version is its number.
    request_erasure(RequestErasureRequest);
    /// Confirms an erasure, or takes up a doubted one.
    confirm_erasure(ConfirmErasureRequest);
    /// Cancels an erasure that was not carried out.
    cancel_erasure(CancelErasureRequest);
    /// Lets imports bring the label of an erased patient again.
    release_patient(ReleasePatientRequest);
    /// Records that the disks of a removed node, or a forgotten copy, no longer exist.
    declare_destroyed(DeclareDestroyedRequest);
    /// Confirms a key rotation.
    confirm_rotation(ConfirmRotationRequest);
    /// Cancels a key rotation before its switch.
    cancel_rotation(CancelRotationRequest);
}

reads! {
    /// The term of charts, the size of the erasure list, and the state of the keys.
    get_privacy(GetPrivacyRequest) -> v1::GetPrivacyResponse;
    /// One page of erasures, the newest first.
    list_erasures(ListErasuresRequest) -> v1::ListErasuresResponse;
    /// The signed report of an erasure that was carried out.
    get_erasure_report(GetErasureReportRequest) -> v1::GetErasureReportResponse;
    /// The signed list of destroyed keys.
    get_erasure_list(GetErasureListRequest) -> v1::GetErasureListResponse;
    /// The term and the holds of one person; audited.
    get_retention(GetRetentionRequest) -> v1::GetRetentionResponse;
    /// One page of the people whose term is over.
    list_expired(ListExpiredRequest) -> v1::ListExpiredResponse;
    /// One page of legal holds; audited.
    list_holds(ListHoldsRequest) -> v1::ListHoldsResponse;
    /// Gives the network a saved erasure list. It is retried like a read, because a repetition is harmless.
    load_erasure_list(LoadErasureListRequest) -> v1::LoadErasureListResponse;
}
