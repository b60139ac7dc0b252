//! Retention, legal holds, erasures, and the manager's part of a key rotation.

use super::{convert as wire, convert_keys};
use plantao_node_clinic::grpc::{PublicServices, to_status};
use plantao_node_clinic::privacy::Privacy;
use plantao_node_clinic::writes;
use plantao_proto::public::v1;
use tonic::{Request, Response, Status};

/// The clinic's public services, extended here by the one that reports on all nodes.
#[derive(Clone)]
pub struct PrivacyServices {
    pub clinic: PublicServices,
}

impl std::ops::Deref for PrivacyServices {
    type Target = PublicServices;

    fn deref(&self) -> &PublicServices {
        &self.clinic
    }
}

writes! {
    PrivacyService for PrivacyServices;
    set_retention: SetRetentionRequest -> SetRetentionResponse, "SetRetention", wire::set_retention_draft;
    set_hold: SetHoldRequest -> SetHoldResponse, "SetHold", wire::set_hold_draft;
    lift_hold: LiftHoldRequest -> LiftHoldResponse, "LiftHold", wire::lift_hold_draft;
    request_erasure: RequestErasureRequest -> RequestErasureResponse, "RequestErasure", wire::request_erasure_draft;
    confirm_erasure: ConfirmErasureRequest -> ConfirmErasureResponse, "ConfirmErasure", wire::confirm_erasure_draft;
    cancel_erasure: CancelErasureRequest -> CancelErasureResponse, "CancelErasure", wire::cancel_erasure_draft;
    release_patient: ReleasePatientRequest -> ReleasePatientResponse, "ReleasePatient", wire::release_patient_draft;
    declare_destroyed: DeclareDestroyedRequest -> DeclareDestroyedResponse, "DeclareDestroyed", wire::declare_destroyed_draft;
    confirm_rotation: ConfirmRotationRequest -> ConfirmRotationResponse, "ConfirmRotation", convert_keys::confirm_rotation_draft;
    cancel_rotation: CancelRotationRequest -> CancelRotationResponse, "CancelRotation", convert_keys::cancel_rotation_draft;
    ;

    async fn get_privacy(&self, request: Request<v1::GetPrivacyRequest>) -> Result<Response<v1::GetPrivacyResponse>, Status> {
        let context = self.begin_read(&request, request.get_ref().read.as_ref()).await?;
        wire::get_privacy(self.requests(), context).await.map(Response::new).map_err(to_status)
    }

    async fn list_erasures(
        &self,
        request: Request<v1::ListErasuresRequest>,
    ) -> Result<Response<v1::ListErasuresResponse>, Status> {
        let context = self.begin_read(&request, request.get_ref().read.as_ref()).await?;
        wire::list_erasures(self.requests(), context, request.get_ref()).await.map(Response::new).map_err(to_status)
    }

    async fn get_erasure_report(
        &self,
        request: Request<v1::GetErasureReportRequest>,
    ) -> Result<Response<v1::GetErasureReportResponse>, Status> {
        let context = self.begin_read(&request, request.get_ref().read.as_ref()).await?;
        wire::get_erasure_report(self.requests(), context, request.get_ref().number).await.map(Response::new).map_err(to_status)
    }

    async fn get_erasure_list(
        &self,
        request: Request<v1::GetErasureListRequest>,
    ) -> Result<Response<v1::GetErasureListResponse>, Status> {
        let context = self.begin_read(&request, request.get_ref().read.as_ref()).await?;
        wire::get_erasure_list(self.requests(), context).await.map(Response::new).map_err(to_status)
    }

    async fn load_erasure_list(
        &self,
        request: Request<v1::LoadErasureListRequest>,
    ) -> Result<Response<v1::LoadErasureListResponse>, Status> {
        let (actor, _) = self.begin_read(&request, None).await?;
        let loaded = Privacy::new(self.requests()).load_erasure_list(&actor, &request.get_ref().list).await.map_err(to_status)?;
        Ok(Response::new(v1::LoadErasureListResponse {
            verified: loaded.is_verified,
            until_ms: loaded.until_ms,
            patients: u32::try_from(loaded.patients).unwrap_or(u32::MAX),
            erasures: loaded.erasures,
            hidden: u32::try_from(loaded.hidden).unwrap_or(u32::MAX),
        }))
    }

    async fn get_retention(
        &self,
        request: Request<v1::GetRetentionRequest>,
    ) -> Result<Response<v1::GetRetentionResponse>, Status> {
        let context = self.begin_read(&request, request.get_ref().read.as_ref()).await?;
        wire::get_retention(self.requests(), context, request.get_ref()).await.map(Response::new).map_err(to_status)
    }

    async fn list_expired(&self, request: Request<v1::ListExpiredRequest>) -> Result<Response<v1::ListExpiredResponse>, Status> {
        let context = self.begin_read(&request, request.get_ref().read.as_ref()).await?;
        wire::list_expired_patients(self.requests(), context, request.get_ref()).await.map(Response::new).map_err(to_status)
    }

    async fn list_holds(&self, request: Request<v1::ListHoldsRequest>) -> Result<Response<v1::ListHoldsResponse>, Status> {
        let context = self.begin_read(&request, request.get_ref().read.as_ref()).await?;
        wire::list_legal_holds(self.requests(), context, request.get_ref()).await.map(Response::new).map_err(to_status)
    }
}
