//! Turns a `Consent` into a grant or a revocation.

use super::{PlanInputs, UPDATE_REASON, WritePlan, check_same_patient, file, patient_id, submitted};
use crate::common::time;
use crate::fhir::issue::FhirError;
use plantao_client::Id;
use plantao_client::clinical::referenced_file_id;
use plantao_import::wire_purpose;
use plantao_import_read::{Consent, ConsentAnswer, Fault};
use plantao_proto::public::v1;
use plantao_proto::public::v1::batch_write::Write;
use plantao_proto::public::v1::selected::Content;

pub(super) async fn plan_consent_writes(planning: &PlanInputs<'_>, submitted: Consent) -> Result<WritePlan, FhirError> {
    let patient = patient_id(&submitted.patient)?;
    match (submitted.answer, planning.current) {
        (ConsentAnswer::Given, Some(same @ Content::Consent(stored)))
            if stored.document == planning.document && !stored.revoked =>
        {
            return Ok(WritePlan { writes: Vec::new(), after: same.clone() });
        }
        (ConsentAnswer::Given, _) => {}
        (ConsentAnswer::Withdrawn | ConsentAnswer::Doubtful(Fault::EnteredInError), Some(Content::Consent(stored))) => {
            check_same_patient(&stored.patient_id, patient)?;
            return Ok(plan_revocation(stored));
        }
        (ConsentAnswer::Withdrawn, _) => {
            return Err(FhirError::new(
                422,
                "a new consent must be active",
                "to revoke one, update it with the status inactive",
            ));
        }
        (ConsentAnswer::Doubtful(fault), _) => return Err(submitted::fault_to_error(422, fault)),
    }
    if planning.current.is_none() {
        check_source_file_patient(planning, patient).await?;
    }
    let unit_id = planning.unit_of_chart(patient).await?;
    let zone = planning.program.zone(&unit_id);
    let [valid_from_ms, valid_until_ms] =
        [submitted.valid_from, submitted.valid_until].map(|at| at.map_or(0, |at| zone.to_utc_ms(at)));
    // Check the period here, because the node would refuse it only after the consent form is stored.
    if planning.sent.consent_form.is_some() && valid_until_ms != 0 && valid_until_ms <= valid_from_ms {
        return Err(FhirError::new(422, "the consent ends before it begins", "correct provision.period"));
    }
    let grant = v1::GrantConsentRequest {
        header: None,
        consent_id: planning.id.to_wire(),
        patient_id: patient.to_wire(),
        unit_id,
        purposes: submitted.named_purposes().into_iter().map(|purpose| wire_purpose(purpose).into()).collect(),
        valid_from_ms,
        valid_until_ms,
        document: planning.document.clone(),
    };
    let id = planning.id.to_wire();
    let patient_id = patient.to_wire();
    let purposes = grant.purposes.clone();
    let after = Content::Consent(v1::Consent {
        id,
        patient_id,
        purposes,
        valid_from_ms,
        valid_until_ms,
        document: grant.document.clone(),
        ..Default::default()
    });
    if planning.current.is_some() && !planning.equals_stored(&after) {
        return Err(FhirError::unchangeable("a consent", "set it to inactive, and create another"));
    }
    Ok(planning.plan_unless_stored(Write::GrantConsent(grant), after))
}

/// Refuses a source file of another patient. An unknown file is accepted, because it may arrive after its consent.
async fn check_source_file_patient(planning: &PlanInputs<'_>, patient: Id) -> Result<(), FhirError> {
    let (program, sent) = (planning.program, &planning.sent.members);
    for (member, part) in [("sourceReference", "reference"), ("sourceAttachment", "url")] {
        let Some(id) = referenced_file_id(&sent.get(member)[part]) else { continue };
        let source_file = match program.find_object("DocumentReference", id).await {
            Err(issue) if issue.status == 403 || issue.status == 410 => None,
            source_file => source_file?,
        };
        if let Some(Content::File(form)) = source_file.map(|stored| stored.content)
            && !file::is_of_patient(program, &form, patient).await?
        {
            return Err(FhirError::new(
                422,
                "the consent's source is a file of another patient",
                "refer to this patient's own form",
            ));
        }
    }
    Ok(())
}

fn plan_revocation(stored: &v1::Consent) -> WritePlan {
    let consent_id = stored.id.clone();
    let seen_version = stored.version;
    let revoke = v1::RevokeConsentRequest { header: None, consent_id, seen_version, reason: UPDATE_REASON.into() };
    let after = Content::Consent(v1::Consent { revoked: true, revoked_ms: time::now_ms(), ..stored.clone() });
    WritePlan { writes: Vec::from_iter((!stored.revoked).then_some(Write::RevokeConsent(revoke))), after }
}
