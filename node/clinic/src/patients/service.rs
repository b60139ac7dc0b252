//! The public service that registers, reads and searches patients.

use super::{PatientRegistry, convert};
use crate::grpc::{PublicServices, convert as common};
use crate::writes;
use plantao_proto::public::v1;
use plantao_proto::rpc;
use plantao_proto::rpc::public::{Reply, call};

impl rpc::public::PatientService for PublicServices {
    writes! {
        register_patient: RegisterPatientRequest => convert::patient_draft;
        amend_patient: AmendPatientRequest => convert::amend_patient_draft;
        merge_patients: MergePatientsRequest => convert::merge_draft;
        tell_patients_apart: TellPatientsApartRequest => convert::not_duplicates_draft;
    }

    async fn get_patient(&self, request: call::GetPatient) -> Reply<v1::GetPatientResponse> {
        let (requests, (actor, as_of)) = self.begin_read_with_view(&request).await?;
        let id = common::patient_id("patient_id", &request.get_ref().patient_id)?;
        let open = PatientRegistry::new(&requests).read_patient(&actor, id, request.get_ref().version).await?;
        Ok(v1::GetPatientResponse { as_of, patient: Some(convert::patient_to_wire(&requests, open)) })
    }

    async fn find_patients(&self, request: call::FindPatients) -> Reply<v1::FindPatientsResponse> {
        if let Some(v1::find_patients_request::By::Erased(person)) = &request.get_ref().by {
            let (actor, as_of) = self.begin_read_allowing_token(&request).await?;
            let person = convert::parse_demographics(Some(person))?;
            PatientRegistry::new(&self.requests).check_person_not_erased(&actor, &person)?;
            return Ok(v1::FindPatientsResponse { as_of, ..Default::default() });
        }
        let (requests, (actor, as_of)) = self.begin_read_with_view(&request).await?;
        let search = convert::parse_search(request.get_ref().by.as_ref())?;
        let registry = PatientRegistry::new(&requests);
        let found = match request.get_ref().by {
            Some(v1::find_patients_request::By::Typing(_)) => registry.suggest_patients(&actor, &search).await?,
            _ => registry.find_patients(&actor, &search).await?,
        };
        let (more, approximate) = (found.has_more, found.is_approximate);
        let patients = found.patients.into_iter().map(|open| convert::patient_to_wire(&requests, open)).collect();
        Ok(v1::FindPatientsResponse { as_of, patients, more, approximate })
    }

    async fn list_patients(&self, request: call::ListPatients) -> Reply<v1::ListPatientsResponse> {
        let (requests, (actor, as_of)) = self.begin_read_with_view(&request).await?;
        let (size, token) = common::parse_page(request.get_ref().page.as_ref())?;
        let after = common::parse_optional(&token, |t| common::patient_id("page.token", t))?;
        let found = PatientRegistry::new(&requests).list_patients(&actor, after, size).await?;
        let next_page_token = common::next_page_token_of(&found, size, |(id, _)| id.as_bytes().to_vec().into());
        let patients = found.iter().map(|(id, row)| convert::summary_to_wire(&requests, *id, row)).collect();
        Ok(v1::ListPatientsResponse { as_of, patients, next_page_token })
    }

    async fn list_duplicates(&self, request: call::ListDuplicates) -> Reply<v1::ListDuplicatesResponse> {
        let (requests, (actor, as_of)) = self.begin_read_with_view(&request).await?;
        let asked = request.get_ref();
        let of = common::parse_optional(&asked.patient_id, |id| common::patient_id("patient_id", id))?;
        let (found, more) = PatientRegistry::new(&requests).list_duplicates(&actor, of, asked.skip as usize).await?;
        let pairs = Vec::from_iter(found.into_iter().map(|pair| {
            let [patient_id, other_id] = pair.ids.map(|id| common::id_to_wire(id.as_bytes()));
            v1::DuplicatePair { patient_id, other_id, told_apart: pair.is_told_apart }
        }));
        Ok(v1::ListDuplicatesResponse { as_of, pairs, more })
    }

    async fn resolve_patient_labels(
        &self,
        request: call::ResolvePatientLabels,
    ) -> Reply<v1::ResolvePatientLabelsResponse> {
        let labels = convert::check_labels(&request.get_ref().labels)?;
        let (actor, as_of) = self.begin_read_allowing_token(&request).await?;
        let found = PatientRegistry::new(&self.requests).resolve_patient_labels(&actor, labels).await?;
        let patient_ids = found.iter().map(|id| id.as_bytes().to_vec().into()).collect();
        Ok(v1::ResolvePatientLabelsResponse { as_of, patient_ids })
    }
}
