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
pub(super) use transaction::transaction;

use super::issue::Issue;
use super::metadata::ResourceFamily;
use super::program::{Program, StoredObject};
use super::reply::Reply;
use crate::common::time;
use axum::body::Bytes;
use axum::http::StatusCode;
use futures_util::future::BoxFuture;
use plantao_client::{Error, Id, Written};
use plantao_fhir::served;
use plantao_fhir::served::Members;
use plantao_import_read::{Item, PatientRef};
use plantao_proto::public::v1;
use plantao_proto::public::v1::batch_write::Write;
use plantao_proto::public::v1::selected::Content;
use plantao_text::code;

/// The reason that a chart's history shows for a FHIR update, which cannot carry a reason of its own.
const REASON: &str = "Alterado pelo programa, via FHIR";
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
    program: &'a Program,
    sent: &'a SubmittedResource,
    id: Id,
    current: Option<&'a Content>,
    document: Bytes,
    /// The patients created in the same transaction, whom no node knows yet.
    new_patients: &'a [v1::Patient],
}

pub(super) async fn write_one(program: &Program, sent: SubmittedResource) -> Result<Reply, Issue> {
    if sent.kind.family == ResourceFamily::Document {
        return Box::pin(file::write(program, sent)).await;
    }
    // The loser of a race to create finds the winner's resource at the second attempt.
    match attempt(program, &sent).await {
        Err(issue) if ALREADY_EXISTS_CODES.contains(&issue.code) && sent.is_repeatable() => {
            attempt(program, &sent).await
        }
        done => done,
    }
}

async fn attempt(program: &Program, sent: &SubmittedResource) -> Result<Reply, Issue> {
    let target = WriteTarget::of(program, sent).await?;
    let WritePlan { writes, after } = target.change(program, sent, sent.document(target.id), &[]).await?;
    if let (Some(consent_form), Content::Consent(consent @ v1::Consent { revoked: false, .. })) =
        (&sent.consent_form, &after)
    {
        Box::pin(consent_form.store(program, consent)).await?;
    }
    let written = commit(program, writes).await.map_err(|(_, issue)| issue)?;
    if target.has_lost_race(&written) {
        return Err(Issue::new(409, "another resource has this id", "choose a new UUID"));
    }
    Ok(target.reply(program, sent, after, &written))
}

/// Commits the writes atomically. An error includes the index of the refused write, if there is one.
async fn commit(program: &Program, writes: Vec<Write>) -> Result<Vec<Written>, (Option<usize>, Issue)> {
    let outcomes = match <[Write; 1]>::try_from(writes) {
        Ok([write]) => vec![program.client.write_alone(write).await],
        Err(writes) if writes.is_empty() => Vec::new(),
        Err(writes) => {
            let writes = writes.into_iter().map(|write| v1::BatchWrite { write: Some(write) }).collect();
            let request = v1::WriteBatchRequest { header: None, mode: v1::BatchMode::AllOrNothing.into(), writes };
            program.client.write_batch(request).await.map_err(|error| (None, Issue::from(error).of_reference()))?
        }
    };
    let refusals = outcomes.iter().enumerate().filter_map(|(place, outcome)| Some((place, outcome.as_ref().err()?)));
    match refusals.min_by_key(|(_, error)| error.code() == Some(code::BATCH_BROKEN)) {
        Some((place, error)) => Err((Some(place), Issue::from(error.clone()).of_reference())),
        None => Ok(outcomes.into_iter().flatten().collect()),
    }
}

impl WriteTarget {
    async fn of(program: &Program, sent: &SubmittedResource) -> Result<Self, Issue> {
        match (sent.id, &sent.condition) {
            (Some(id), _) => Ok(Self { id, stored: program.find(sent.kind.name, id).await? }),
            (None, Some(asked)) => Box::pin(condition::target(program, sent, asked)).await,
            (None, None) if sent.kind.family == ResourceFamily::Patient => {
                Box::pin(condition::unconditional(program, sent)).await
            }
            (None, None) => Self::fresh(),
        }
    }

    fn fresh() -> Result<Self, Issue> {
        Ok(Self { id: Id::in_order(time::now()).map_err(Error::Randomness)?, stored: None })
    }

    fn current(&self) -> Option<&Content> {
        self.stored.as_ref().map(|stored| &stored.content)
    }

    fn change<'a>(
        &'a self,
        program: &'a Program,
        sent: &'a SubmittedResource,
        mut document: String,
        new_patients: &'a [v1::Patient],
    ) -> BoxFuture<'a, Result<WritePlan, Issue>> {
        Box::pin(async move {
            let current = self.current();
            let unchanged = |current: &Content| WritePlan { writes: Vec::new(), after: current.clone() };
            if let Some(found) = current.filter(|_| sent.condition.is_some()) {
                return Ok(unchanged(found));
            }
            sent.check_version(current)?;
            if let Some(current) = current.filter(|_| !program.reads_charts()) {
                let mut members = Members::parse(document.as_bytes());
                members.restore_hidden(&served::members(sent.kind.name, current));
                document = members.json();
            }
            let planning = PlanInputs { program, sent, id: self.id, current, document: document.into(), new_patients };
            let change = match submitted::item(&planning.document)? {
                Item::Patient(submitted) => patient::change(&planning, submitted)?,
                Item::Booking(submitted) => booking::change(&planning, submitted).await?,
                Item::Consent(submitted) => consent::change(&planning, submitted).await?,
                Item::Record(submitted) => record::change(&planning, submitted).await?,
                _ => return Err(Issue::not_found()),
            };
            match current {
                Some(current) if change.writes.is_empty() => Ok(unchanged(current)),
                Some(_) => sent.require_version().map(|()| change),
                None => Ok(change),
            }
        })
    }

    fn has_lost_race(&self, written: &[Written]) -> bool {
        self.stored.is_none() && written.first().is_some_and(|creation| !creation.changed)
    }

    /// Builds the response from the request. Reading the resource back would cost a second call and an audit trail entry.
    fn reply(&self, program: &Program, sent: &SubmittedResource, after: Content, written: &[Written]) -> Reply {
        let version = written.last().map_or(served::version(&after), |last| last.version);
        let changed_ms = self.stored.as_ref().filter(|_| written.is_empty()).map_or(0, |stored| stored.changed_ms);
        let mut reply =
            Reply::versioned(program, sent.kind.name, self.id, &StoredObject { content: after, changed_ms }, version);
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
    async fn unit_of_chart(&self, patient: Id) -> Result<Bytes, Issue> {
        match self.new_patients.iter().find(|new_patient| new_patient.id == patient.to_wire()) {
            Some(newcomer) => Ok(newcomer.unit_id.clone()),
            None => self.program.unit_of_chart(patient).await,
        }
    }

    /// Whether a program would read `after` as it reads the stored resource. Libraries escape and order JSON as they like.
    fn is_stored(&self, after: &Content) -> bool {
        let text = |content| served::members(self.sent.kind.name, content).json();
        let value = |text: &str| serde_json::from_str::<serde_json::Value>(text).ok();
        self.current.map(text).is_some_and(|stored| {
            let sent = text(after);
            stored == sent || value(&stored).is_some_and(|stored| Some(stored) == value(&sent))
        })
    }

    fn unless_stored(&self, write: Write, after: Content) -> WritePlan {
        WritePlan { writes: Vec::from_iter((!self.is_stored(&after)).then_some(write)), after }
    }
}

/// Accepts only an id as a reference to a patient, because a name or a number could match somebody else.
fn patient_id(who: &PatientRef) -> Result<Id, Issue> {
    who.id.parse().map_err(|_| Issue::new(422, "the resource does not name its patient by id", "refer to Patient/UUID"))
}

fn check_same_patient(stored: &[u8], sent: Id) -> Result<(), Issue> {
    if stored == sent.as_bytes() {
        Ok(())
    } else {
        Err(Issue::unchangeable("the patient", "take this one back, and create another"))
    }
}
