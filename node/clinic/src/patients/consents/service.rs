//! The public service for patients' consents.

use super::{Consents, convert};
use crate::grpc::{PublicServices, convert as common};
use crate::writes;
use plantao_proto::public::v1;
use plantao_proto::rpc;
use plantao_proto::rpc::public::{Reply, call};

impl rpc::public::ConsentService for PublicServices {
    writes! {
        grant_consent: GrantConsentRequest => convert::consent_draft;
        revoke_consent: RevokeConsentRequest => convert::revoke_consent_draft;
    }

    async fn get_consent(&self, request: call::GetConsent) -> Reply<v1::GetConsentResponse> {
        let (requests, (actor, as_of)) = self.begin_read_with_view(&request).await?;
        let id = common::consent_id("consent_id", &request.get_ref().consent_id)?;
        let (row, document) = Consents::new(&requests).read_consent(&actor, id).await?;
        Ok(v1::GetConsentResponse { as_of, consent: Some(convert::consent_to_wire(&requests, id, &row, document)) })
    }

    async fn list_consents(&self, request: call::ListConsents) -> Reply<v1::ListConsentsResponse> {
        let (requests, (actor, as_of)) = self.begin_read_with_view(&request).await?;
        let message = request.get_ref();
        let (size, token) = common::parse_page(message.page.as_ref())?;
        let after = common::parse_optional(&token, |t| common::consent_id("page.token", t))?;
        let patient = common::patient_id("patient_id", &message.patient_id)?;
        let found = Consents::new(&requests).list_consents(&actor, patient, message.to_revoke, after, size).await?;
        let next_page_token = common::next_page_token_of(&found, size, |(id, _)| id.as_bytes().to_vec().into());
        let consents =
            found.iter().map(|(id, row)| convert::consent_to_wire(&requests, *id, row, Vec::new())).collect();
        Ok(v1::ListConsentsResponse { as_of, consents, next_page_token })
    }
}
