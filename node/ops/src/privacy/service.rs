//! Retention, legal holds, erasures, and the manager's part of a key rotation.

use super::{convert as wire, convert_keys};
use plantao_node_clinic::grpc::PublicServices;
use plantao_node_clinic::privacy::Privacy;
use plantao_node_clinic::writes;
use plantao_proto::public::v1;
use plantao_proto::rpc;
use plantao_proto::rpc::public::{Reply, call};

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

impl rpc::public::PrivacyService for PrivacyServices {
    writes! {
        set_retention: SetRetentionRequest => wire::set_retention_draft;
        set_hold: SetHoldRequest => wire::set_hold_draft;
        lift_hold: LiftHoldRequest => wire::lift_hold_draft;
        request_erasure: RequestErasureRequest => wire::request_erasure_draft;
        confirm_erasure: ConfirmErasureRequest => wire::confirm_erasure_draft;
        cancel_erasure: CancelErasureRequest => wire::cancel_erasure_draft;
        release_patient: ReleasePatientRequest => wire::release_patient_draft;
        confirm_rotation: ConfirmRotationRequest => convert_keys::confirm_rotation_draft;
        cancel_rotation: CancelRotationRequest => convert_keys::cancel_rotation_draft;
    }

    async fn declare_destroyed(&self, mut request: call::DeclareDestroyed) -> Reply<v1::DeclareDestroyedResponse> {
        if let Some(start) = wire::short_copy_id(request.get_ref()) {
            let reading = self.begin_default_read(&request).await?;
            request.get_mut().place = Some(wire::resolve_short_copy_id(self.requests(), reading, &start).await?);
        }
        Ok(v1::DeclareDestroyedResponse { outcome: self.write(&request, wire::declare_destroyed_draft).await? })
    }

    async fn get_privacy(&self, request: call::GetPrivacy) -> Reply<v1::GetPrivacyResponse> {
        let reading = self.begin_read(&request).await?;
        Ok(wire::get_privacy(self.requests(), reading).await?)
    }

    async fn list_erasures(&self, request: call::ListErasures) -> Reply<v1::ListErasuresResponse> {
        let reading = self.begin_read(&request).await?;
        Ok(wire::list_erasures(self.requests(), reading, request.get_ref()).await?)
    }

    async fn get_erasure_report(&self, request: call::GetErasureReport) -> Reply<v1::GetErasureReportResponse> {
        let reading = self.begin_read(&request).await?;
        Ok(wire::get_erasure_report(self.requests(), reading, request.get_ref().number).await?)
    }

    async fn get_erasure_list(&self, request: call::GetErasureList) -> Reply<v1::GetErasureListResponse> {
        let reading = self.begin_read(&request).await?;
        Ok(wire::get_erasure_list(self.requests(), reading).await?)
    }

    async fn load_erasure_list(&self, request: call::LoadErasureList) -> Reply<v1::LoadErasureListResponse> {
        let (actor, _) = self.begin_default_read(&request).await?;
        let loaded = Privacy::new(self.requests()).load_erasure_list(&actor, &request.get_ref().list).await?;
        Ok(v1::LoadErasureListResponse {
            verified: loaded.is_verified,
            until_ms: loaded.until_ms,
            patients: u32::try_from(loaded.patients).unwrap_or(u32::MAX),
            erasures: loaded.erasures,
            hidden: u32::try_from(loaded.hidden).unwrap_or(u32::MAX),
        })
    }

    async fn get_retention(&self, request: call::GetRetention) -> Reply<v1::GetRetentionResponse> {
        let reading = self.begin_read(&request).await?;
        Ok(wire::get_retention(self.requests(), reading, request.get_ref()).await?)
    }

    async fn list_expired(&self, request: call::ListExpired) -> Reply<v1::ListExpiredResponse> {
        let reading = self.begin_read(&request).await?;
        Ok(wire::list_expired_patients(self.requests(), reading, request.get_ref()).await?)
    }

    async fn list_holds(&self, request: call::ListHolds) -> Reply<v1::ListHoldsResponse> {
        let reading = self.begin_read(&request).await?;
        Ok(wire::list_legal_holds(self.requests(), reading, request.get_ref()).await?)
    }
}
