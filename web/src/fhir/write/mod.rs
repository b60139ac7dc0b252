//! FHIR create and update interactions.
//!
//! ```text
//! SubmittedResource ─► WriteTarget: the id and its stored object ─► WritePlan ─► version check ─► node
//! ```
//! A change that needs no writes is a retry. It needs no version, so a PUT may be retried after an unknown outcome.

mod attachment;
mod booking;
mod condition;
mod consent;
mod file;
mod patient;
mod record;
mod submitted;
pub(super) mod transaction;

pub(super) use submitted::SubmittedResource;
pub(super) use transaction::write_transaction;

use super::issue::FhirError;
use super::metadata::ResourceFamily;
use super::program::{CallingProgram, StoredObject};
use super::reply::FhirReply;
use crate::common::time;
use axum::body::Bytes;
use axum::http::StatusCode;
use futures_util::future::BoxFuture;
use plantao_client::images::{PutError, embedded_images};
use plantao_client::{Error, Id, WriteConfirmation};
use plantao_fhir::served;
use plantao_fhir::served::ResourceMembers;
use plantao_import_read::{Item, PatientRef};
use plantao_proto::public::v1;
use plantao_proto::public::v1::batch_write::Write;
use plantao_proto::public::v1::selected::Content;
use plantao_text::code;

/// The reason that a chart's history shows for a FHIR update, which cannot carry a reason of its own.
const UPDATE_REASON: &str = "Alterado pelo programa, via FHIR";
/// The error codes for an id or a CPF that is already taken.
const ALREADY_EXISTS_CODES: [u32; 2] = [code::ALREADY_EXISTS, code::DUPLICATE_PATIENT];

struct WriteTarget {
    id: Id,
    stored: Option<StoredObject>,
}

struct WritePlan {
    writes: Vec<Write>,
    after: Content,
}

/// The inputs for planning the writes of one resource.
struct PlanInputs<'a> {
    program: &'a CallingProgram,
    sent: &'a SubmittedResource,
    id: Id,
    current: Option<&'a Content>,
    document: Bytes,
    /// The patients created in the same transaction, whom no node knows yet.
    new_patients: &'a [v1::Patient],
}

pub(super) async fn write_resource(program: &CallingProgram, sent: SubmittedResource) -> Result<FhirReply, FhirError> {
    if sent.kind.family == ResourceFamily::Document {
        return Box::pin(file::write_document_reference(program, sent)).await;
    }
    // The loser of a race to create finds the winner's resource at the second attempt.
    match try_write_resource(program, &sent).await {
        Err(issue) if ALREADY_EXISTS_CODES.contains(&issue.code) && sent.is_repeatable() => {
            try_write_resource(program, &sent).await
        }
        done => done,
    }
}

async fn try_write_resource(program: &CallingProgram, sent: &SubmittedResource) -> Result<FhirReply, FhirError> {
    let target = WriteTarget::resolve(program, sent).await?;
    let WritePlan { writes, after } = target.plan_writes(program, sent, sent.document(target.id), &[]).await?;
    if let (Some(consent_form), Content::Consent(consent @ v1::Consent { revoked: false, .. })) =
        (&sent.consent_form, &after)
    {
        Box::pin(consent_form.store(program, consent)).await?;
    }
    let written = commit_writes(program, writes).await.map_err(|(_, issue)| issue)?;
    if target.has_lost_race(&written) {
        return Err(FhirError::new(409, "another resource has this id", "choose a new UUID"));
    }
    Ok(target.reply(program, sent, after, &written))
}

/// Commits the writes atomically. An error includes the index of the refused write, if there is one.
async fn commit_writes(
    program: &CallingProgram,
    writes: Vec<Write>,
) -> Result<Vec<WriteConfirmation>, (Option<usize>, FhirError)> {
    let outcomes = match <[Write; 1]>::try_from(writes) {
        Ok([write]) => vec![program.client.write_unbatched(write).await],
        Err(writes) if writes.is_empty() => Vec::new(),
        Err(writes) => {
            let writes = writes.into_iter().map(|write| v1::BatchWrite { write: Some(write) }).collect();
            let request = v1::WriteBatchRequest { header: None, mode: v1::BatchMode::AllOrNothing.into(), writes };
            program
                .client
                .write_batch(request)
                .await
                .map_err(|error| (None, FhirError::from(error).with_404_as_422()))?
        }
    };
    let refusals = outcomes.iter().enumerate().filter_map(|(place, outcome)| Some((place, outcome.as_ref().err()?)));
    match refusals.min_by_key(|(_, error)| error.code() == Some(code::BATCH_BROKEN)) {
        Some((place, error)) => Err((Some(place), FhirError::from(error.clone()).with_404_as_422())),
        None => Ok(outcomes.into_iter().flatten().collect()),
    }
}

impl WriteTarget {
    async fn resolve(program: &CallingProgram, sent: &SubmittedResource) -> Result<Self, FhirError> {
        match (sent.id, &sent.condition) {
            (Some(id), _) => Ok(Self { id, stored: program.find_object(sent.kind.name, id).await? }),
            (None, Some(selection)) => Box::pin(condition::conditional_create_target(program, sent, selection)).await,
            (None, None) if sent.kind.family == ResourceFamily::Patient => {
                Box::pin(condition::unconditional_create_target(program, sent)).await
            }
            (None, None) => Self::with_new_id(),
        }
    }

    fn with_new_id() -> Result<Self, FhirError> {
        Ok(Self { id: Id::new_time_ordered(time::now()).map_err(Error::Randomness)?, stored: None })
    }

    fn stored_content(&self) -> Option<&Content> {
        self.stored.as_ref().map(|stored| &stored.content)
    }

    fn plan_writes<'a>(
        &'a self,
        program: &'a CallingProgram,
        sent: &'a SubmittedResource,
        mut document: String,
        new_patients: &'a [v1::Patient],
    ) -> BoxFuture<'a, Result<WritePlan, FhirError>> {
        Box::pin(async move {
            let current = self.stored_content();
            let unchanged = |current: &Content| WritePlan { writes: Vec::new(), after: current.clone() };
            if let Some(found) = current.filter(|_| sent.condition.is_some()) {
                return Ok(unchanged(found));
            }
            sent.check_version(current)?;
            if let Some(current) = current.filter(|_| !program.may_read_charts()) {
                let mut members = ResourceMembers::parse(document.as_bytes());
                members.restore_hidden(&served::to_resource(sent.kind.name, current));
                document = members.to_json();
            }
            let planning = PlanInputs { program, sent, id: self.id, current, document: document.into(), new_patients };
            let change = match submitted::parse_import_item(&planning.document)? {
                Item::Patient(submitted) => patient::plan_patient_writes(&planning, submitted)?,
                Item::Booking(submitted) => booking::plan_booking_writes(&planning, submitted).await?,
                Item::Consent(submitted) => consent::plan_consent_writes(&planning, submitted).await?,
                Item::Record(submitted) => record::plan_record_writes(&planning, submitted).await?,
                _ => return Err(FhirError::not_found()),
            };
            match current {
                Some(current) if change.writes.is_empty() => return Ok(unchanged(current)),
                Some(_) => sent.require_version()?,
                None => {}
            }
            planning.check_embedded_images(&change).await?;
            Ok(change)
        })
    }

    fn has_lost_race(&self, written: &[WriteConfirmation]) -> bool {
        self.stored.is_none() && written.first().is_some_and(|creation| !creation.changed)
    }

    /// Builds the response from the request. Reading the resource back would cost a second call and an audit trail entry.
    fn reply(
        &self,
        program: &CallingProgram,
        sent: &SubmittedResource,
        after: Content,
        written: &[WriteConfirmation],
    ) -> FhirReply {
        let version = written.last().map_or(served::content_version(&after), |last| last.version);
        let changed_ms = self.stored.as_ref().filter(|_| written.is_empty()).map_or(0, |stored| stored.changed_ms);
        let mut reply = FhirReply::versioned(
            program,
            sent.kind.name,
            self.id,
            &StoredObject { content: after, changed_ms },
            version,
        );
        if changed_ms == 0 {
            reply.changed_ms = time::now_ms();
        }
        if self.stored.is_none() {
            reply.status = StatusCode::CREATED;
        }
        reply
    }
}

impl PlanInputs<'_> {
    async fn unit_of_chart(&self, patient: Id) -> Result<Bytes, FhirError> {
        match self.new_patients.iter().find(|new_patient| new_patient.id == patient.to_wire()) {
            Some(newcomer) => Ok(newcomer.unit_id.clone()),
            None => self.program.unit_of_chart(patient).await,
        }
    }

    /// Asks the client library whether the images that stay inside the resource may enter the chart.
    async fn check_embedded_images(&self, plan: &WritePlan) -> Result<(), FhirError> {
        // A withdrawal or a revocation stores no content, and no attachment may block it.
        if plan.writes.iter().any(|write| matches!(write, Write::WithdrawRecord(_) | Write::RevokeConsent(_))) {
            return Ok(());
        }
        let stored = self.current.map(|current| served::to_resource(self.sent.kind.name, current).to_json());
        let images = embedded_images(&self.document, stored.unwrap_or_default().as_bytes());
        if images.is_empty() {
            return Ok(());
        }
        let (owner, written) = match &plan.after {
            Content::Patient(patient) => (&patient.id, Some(patient)),
            Content::Appointment(v1::Appointment { patient_id: owner, .. })
            | Content::Consent(v1::Consent { patient_id: owner, .. })
            | Content::Record(v1::ChartRecord { head: Some(v1::RecordHead { patient_id: owner, .. }), .. }) => {
                (owner, self.new_patients.iter().find(|patient| patient.id == *owner))
            }
            _ => return Err(FhirError::unavailable()),
        };
        let owner = Id::from_wire(owner).map_err(|_| FhirError::unavailable())?;
        let client = &self.program.client;
        let client = written.map_or_else(|| client.for_related_files(), |patient| client.for_files_of(owner, patient));
        for image in images {
            client.check_file(&image, Some(owner)).await.map_err(PutError::from)?;
        }
        Ok(())
    }

    /// Whether a program would read `after` as it reads the stored resource. Libraries escape and order JSON as they like.
    fn equals_stored(&self, after: &Content) -> bool {
        let text = |content| served::to_resource(self.sent.kind.name, content).to_json();
        let value = |text: &str| serde_json::from_str::<serde_json::Value>(text).ok();
        self.current.map(text).is_some_and(|stored| {
            let sent = text(after);
            stored == sent || value(&stored).is_some_and(|stored| Some(stored) == value(&sent))
        })
    }

    fn plan_unless_stored(&self, write: Write, after: Content) -> WritePlan {
        WritePlan { writes: Vec::from_iter((!self.equals_stored(&after)).then_some(write)), after }
    }
}

/// Accepts only an id as a reference to a patient, because a name or a number could match somebody else.
fn patient_id(who: &PatientRef) -> Result<Id, FhirError> {
    who.id
        .parse()
        .map_err(|_| FhirError::new(422, "the resource does not name its patient by id", "refer to Patient/UUID"))
}

fn check_same_patient(stored: &[u8], sent: Id) -> Result<(), FhirError> {
    if stored == sent.as_bytes() {
        Ok(())
    } else {
        Err(FhirError::unchangeable("the patient", "take this one back, and create another"))
    }
}
