//! A resource that a program has submitted, with the request's preconditions.

use crate::fhir::issue::FhirError;
use crate::fhir::metadata::{ResourceFamily, ResourceType};
use crate::fhir::query::SearchQuery;
use plantao_client::Id;
use plantao_fhir::served;
use plantao_fhir::served::ResourceMembers;
use plantao_fhir::validation::ValidResource;
use plantao_fhir_read::read_resource;
use plantao_import_read::{APPOINTMENT_DOCUMENT_BYTES_MAX, DOCUMENT_BYTES_MAX, Fault, Item};
use plantao_proto::public::v1;
use plantao_proto::public::v1::selected::Content;

/// The bytes that the member `id` adds to a resource's JSON.
const ID_BYTES: usize = 44;

pub(in crate::fhir) struct SubmittedResource {
    pub(super) kind: ResourceType,
    /// The id in the URL of a PUT. `None` for a POST.
    pub(super) id: Option<Id>,
    /// The resource's member `id`. In a POST, it does not select the target.
    pub(super) body_id: Option<Id>,
    /// The resource's members, without `id` and the server's part of `meta`.
    pub(super) members: ResourceMembers,
    pub(super) condition: Option<v1::PatientSelection>,
    /// The consent form, split off into a file if the consent is too large with it.
    pub(super) consent_form: Option<crate::fhir::write::attachment::ConsentForm>,
    if_match: Option<String>,
    version_id: Option<String>,
}

impl SubmittedResource {
    pub(in crate::fhir) fn new(
        kind: ResourceType,
        id: Option<Id>,
        resource: ValidResource,
        if_match: &str,
        condition: &SearchQuery,
    ) -> Result<Self, FhirError> {
        let mut members = ResourceMembers::parse(resource.json.as_bytes());
        let body_id = members.get("id").as_str().and_then(|own| own.parse().ok());
        if resource.kind != kind.name || id.is_some_and(|id| body_id != Some(id)) {
            return Err(FhirError::new(
                400,
                "the resource has another type or id than its address",
                "give both the same",
            ));
        }
        let version_id = members.get("meta")["versionId"].as_str().map(str::to_owned);
        members.set_version(0, 0);
        members.set("id", &serde_json::Value::Null);
        let bytes_max = if kind.family == ResourceFamily::Appointment {
            APPOINTMENT_DOCUMENT_BYTES_MAX
        } else {
            DOCUMENT_BYTES_MAX
        };
        let is_large = |members: &ResourceMembers| members.to_json().len() + ID_BYTES > bytes_max;
        let consent_form = if kind.family == ResourceFamily::Consent && is_large(&members) {
            crate::fhir::write::attachment::ConsentForm::split_from_consent(&mut members, id)?
        } else {
            None
        };
        if kind.family != ResourceFamily::Document && is_large(&members) {
            let what = format!("the resource is larger than {} KiB", bytes_max >> 10);
            return Err(FhirError::new(413, what, "send its attachments as DocumentReference"));
        }
        if !condition.is_empty() && (kind.family != ResourceFamily::Patient || id.is_some()) {
            return Err(FhirError::new(
                400,
                "only the POST of a Patient takes a condition",
                "PUT with your own UUID, which is safe to repeat",
            ));
        }
        condition.check_allowed_parameters(&["identifier"])?;
        let condition = (!condition.is_empty()).then(|| condition.patient_selection()).transpose()?;
        let if_match = (!if_match.is_empty()).then(|| if_match.trim_start_matches("W/").trim_matches('"').to_owned());
        Ok(Self { kind, id, body_id, members, condition, consent_form, if_match, version_id })
    }

    pub(super) const fn is_repeatable(&self) -> bool {
        self.id.is_some() || matches!(self.kind.family, ResourceFamily::Patient)
    }

    /// Returns the resource's JSON as the node stores it.
    pub(super) fn document(&self, id: Id) -> String {
        let mut members = self.members.clone();
        members.set("id", &id.to_string().into());
        members.to_json()
    }

    /// Checks the version that the request expects. A new resource may still carry its version from another server.
    pub(super) fn check_version(&self, current: Option<&Content>) -> Result<(), FhirError> {
        let seen = self.if_match.as_ref().or(current.and(self.version_id.as_ref()));
        if seen.is_none() || seen == current.map(|current| served::content_version(current).to_string()).as_ref() {
            return Ok(());
        }
        Err(FhirError::new(
            412,
            "the version that you name is not the stored one",
            "read the resource, and make your change again",
        ))
    }

    pub(super) fn require_version(&self) -> Result<(), FhirError> {
        if self.if_match.is_some() || self.version_id.is_some() {
            return Ok(());
        }
        Err(FhirError::new(
            428,
            "the resource exists with other content",
            "read it, and send its version in If-Match or meta.versionId",
        ))
    }
}

/// Parses a document with the importer's reader. A value that an import would set aside is refused here.
pub(super) fn parse_import_item(document: &[u8]) -> Result<Item, FhirError> {
    let (item, set_aside) = read_resource(document).map_err(|fault| fault_to_error(422, fault))?;
    set_aside.first().map_or(Ok(item), |problem| Err(fault_to_error(400, problem.fault)))
}

pub(super) fn fault_to_error(status: u16, fault: Fault) -> FhirError {
    let what = match fault {
        Fault::BadCpf => "identifier has a CPF that is not valid".to_owned(),
        Fault::BadPhone => "telecom has a telephone number without 8 to 15 digits".to_owned(),
        Fault::BadEmail => "telecom has an e-mail address that is not valid".to_owned(),
        Fault::BadBirthDate => "birthDate is not a whole day of birth".to_owned(),
        Fault::BadDate => "the date is not between the years 1900 and 9999".to_owned(),
        Fault::SeveralPatients => "the booking has several patients".to_owned(),
        Fault::NotARecord => "the subject is not a Patient".to_owned(),
        Fault::UnknownReference { field } => format!("{field} does not refer to TYPE/ID"),
        _ => fault.to_string(),
    };
    FhirError::new(status, what, "correct the resource; nothing was stored").with_code(fault.number())
}
