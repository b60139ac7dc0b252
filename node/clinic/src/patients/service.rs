//! The public service that registers, reads and searches patients.

use super::{PatientRegistry, convert};
use crate::grpc::{PublicServices, convert as common, to_status};
use crate::writes;
use plantao_proto::public::v1;
use tonic::{Request, Response, Status};

writes! {
    PatientService for PublicServices;
    register_patient: RegisterPatientRequest -> RegisterPatientResponse, "RegisterPatient", convert::patient_draft;
    amend_patient: AmendPatientRequest -> AmendPatientResponse, "AmendPatient", convert::amend_patient_draft;
    merge_patients: MergePatientsRequest -> MergePatientsResponse, "MergePatients", convert::merge_draft;
    tell_patients_apart: TellPatientsApartRequest -> TellPatientsApartResponse, "TellPatientsApart", convert::not_duplicates_draft;
    ;
    async fn get_patient(
        &self,
        request: Request<v1::GetPatientRequest>,
    ) -> Result<Response<v1::GetPatientResponse>, Status> {
        let (requests, (actor, position)) = self.begin_read_with_view(&request, request.get_ref().read.as_ref()).await?;
        let id = common::patient_id("patient_id", &request.get_ref().patient_id).map_err(to_status)?;
        let open = PatientRegistry::new(&requests).read_patient(&actor, id, request.get_ref().version).await.map_err(to_status)?;
        let as_of = common::position_to_wire(&position, requests.node());
        Ok(Response::new(v1::GetPatientResponse { as_of, patient: Some(convert::patient_to_wire(&requests, open)) }))
    }

    async fn find_patients(
        &self,
        request: Request<v1::FindPatientsRequest>,
    ) -> Result<Response<v1::FindPatientsResponse>, Status> {
        if let Some(v1::find_patients_request::By::Erased(person)) = &request.get_ref().by {
            let (actor, position) = self.begin_read_allowing_token(&request, request.get_ref().read.as_ref()).await?;
            let person = convert::parse_demographics(Some(person)).map_err(to_status)?;
            PatientRegistry::new(&self.requests).check_person_not_erased(&actor, &person).map_err(to_status)?;
            let as_of = common::position_to_wire(&position, self.requests.node());
            return Ok(Response::new(v1::FindPatientsResponse { as_of, ..Default::default() }));
        }
        let (requests, (actor, position)) = self.begin_read_with_view(&request, request.get_ref().read.as_ref()).await?;
        let search = convert::parse_search(request.get_ref().by.as_ref()).map_err(to_status)?;
        let found = match request.get_ref().by {
            Some(v1::find_patients_request::By::Typing(_)) => PatientRegistry::new(&requests).suggest_patients(&actor, &search).await,
            _ => PatientRegistry::new(&requests).find_patients(&actor, &search).await,
        };
        let found = found.map_err(to_status)?;
        let (more, approximate) = (found.has_more, found.is_approximate);
        let patients = found.patients.into_iter().map(|open| convert::patient_to_wire(&requests, open)).collect();
        let as_of = common::position_to_wire(&position, requests.node());
        Ok(Response::new(v1::FindPatientsResponse { as_of, patients, more, approximate }))
    }

    async fn list_patients(
        &self,
        request: Request<v1::ListPatientsRequest>,
    ) -> Result<Response<v1::ListPatientsResponse>, Status> {
        let (requests, (actor, position)) = self.begin_read_with_view(&request, request.get_ref().read.as_ref()).await?;
        let (size, token) = common::parse_page(request.get_ref().page.as_ref()).map_err(to_status)?;
        let after = common::parse_optional(&token, |t| common::patient_id("page.token", t)).map_err(to_status)?;
        let found = PatientRegistry::new(&requests).list_patients(&actor, after, size).await.map_err(to_status)?;
        let next_page_token = common::next_page_token_of(&found, size, |(id, _)| id.as_bytes().to_vec().into());
        let patients = found.iter().map(|(id, row)| convert::summary_to_wire(&requests, *id, row)).collect();
        let as_of = common::position_to_wire(&position, requests.node());
        Ok(Response::new(v1::ListPatientsResponse { as_of, patients, next_page_token }))
    }

    async fn list_duplicates(
        &self,
        request: Request<v1::ListDuplicatesRequest>,
    ) -> Result<Response<v1::ListDuplicatesResponse>, Status> {
        let (requests, (actor, position)) = self.begin_read_with_view(&request, request.get_ref().read.as_ref()).await?;
        let asked = request.get_ref();
        let of = common::parse_optional(&asked.patient_id, |id| common::patient_id("patient_id", id)).map_err(to_status)?;
        let (found, more) = PatientRegistry::new(&requests).list_duplicates(&actor, of, asked.skip as usize).await.map_err(to_status)?;
        let pairs = Vec::from_iter(found.into_iter().map(|pair| {
            let [patient_id, other_id] = pair.ids.map(|id| common::id_to_wire(id.as_bytes()));
            v1::DuplicatePair { patient_id, other_id, told_apart: pair.is_told_apart }
        }));
        Ok(Response::new(v1::ListDuplicatesResponse { as_of: common::position_to_wire(&position, requests.node()), pairs, more }))
    }

    async fn resolve_patient_labels(
        &self,
        request: Request<v1::ResolvePatientLabelsRequest>,
    ) -> Result<Response<v1::ResolvePatientLabelsResponse>, Status> {
        let labels = convert::check_labels(&request.get_ref().labels).map_err(to_status)?;
        let (actor, position) = self.begin_read_allowing_token(&request, request.get_ref().read.as_ref()).await?;
        let found = PatientRegistry::new(&self.requests).resolve_patient_labels(&actor, labels).await.map_err(to_status)?;
        let patient_ids = found.iter().map(|id| id.as_bytes().to_vec().into()).collect();
        let as_of = common::position_to_wire(&position, self.requests.node());
        Ok(Response::new(v1::ResolvePatientLabelsResponse { as_of, patient_ids }))
    }
}
