//! The public service for patients' consents.

use super::{Consents, convert};
use crate::grpc::{PublicServices, convert as common, to_status};
use crate::writes;
use plantao_proto::public::v1;
use tonic::{Request, Response, Status};

writes! {
    ConsentService for PublicServices;
    grant_consent: GrantConsentRequest -> GrantConsentResponse, "GrantConsent", convert::consent_draft;
    revoke_consent: RevokeConsentRequest -> RevokeConsentResponse, "RevokeConsent", convert::revoke_consent_draft;
    ;
    async fn get_consent(
        &self,
        request: Request<v1::GetConsentRequest>,
    ) -> Result<Response<v1::GetConsentResponse>, Status> {
        let (requests, (actor, position)) = self.begin_read_with_view(&request, request.get_ref().read.as_ref()).await?;
        let id = common::consent_id("consent_id", &request.get_ref().consent_id).map_err(to_status)?;
        let (row, document) = Consents::new(&requests).read_consent(&actor, id).await.map_err(to_status)?;
        let as_of = common::position_to_wire(&position, requests.node());
        Ok(Response::new(v1::GetConsentResponse { as_of, consent: Some(convert::consent_to_wire(&requests, id, &row, document)) }))
    }

    async fn list_consents(
        &self,
        request: Request<v1::ListConsentsRequest>,
    ) -> Result<Response<v1::ListConsentsResponse>, Status> {
        let (requests, (actor, position)) = self.begin_read_with_view(&request, request.get_ref().read.as_ref()).await?;
        let message = request.get_ref();
        let (size, token) = common::parse_page(message.page.as_ref()).map_err(to_status)?;
        let after = common::parse_optional(&token, |t| common::consent_id("page.token", t)).map_err(to_status)?;
        let patient = common::patient_id("patient_id", &message.patient_id).map_err(to_status)?;
        let found = Consents::new(&requests).list_consents(&actor, patient, message.to_revoke, after, size).await.map_err(to_status)?;
        let next_page_token = common::next_page_token_of(&found, size, |(id, _)| id.as_bytes().to_vec().into());
        let consents = found.iter().map(|(id, row)| convert::consent_to_wire(&requests, *id, row, Vec::new())).collect();
        let as_of = common::position_to_wire(&position, requests.node());
        Ok(Response::new(v1::ListConsentsResponse { as_of, consents, next_page_token }))
    }
}
