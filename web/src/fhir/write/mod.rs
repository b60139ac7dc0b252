//! FHIR create and update interactions.
//!
//! ```text
//! Sent ─► Target: which id, and what is stored there ─► Change: the writes, and what they leave ─► version check ─► node
//! ```
//! A change that needs no writes is a retry. It needs no version, so a PUT may be retried after an unknown outcome.

mod booking;
mod condition;
mod consent;
mod file;
mod patient;
mod record;
mod sent;
mod transaction;

pub(super) use sent::SubmittedResource;
pub(super) use transaction::transaction;

use super::issue::Issue;
use super::metadata::Family;
use super::program::{Program, Stored};
use super::reply::Reply;
use crate::when;
use axum::body::Bytes;
use axum::http::StatusCode;
use futures_util::future::BoxFuture;
use plantao_client::fhir::served::{self, Members};
use plantao_client::import::intake::{Item, Who};
use plantao_client::{Error, Id, Written};
use plantao_message::code;
use plantao_proto::public::v1;
use plantao_proto::public::v1::batch_write::Write;
use plantao_proto::public::v1::selected::Content;

/// The reason that a chart's history shows for a FHIR update, which cannot carry a reason of its own.
const REASON: &str = "Alterado pelo programa, via FHIR";
/// The error codes for an id or a CPF that is already taken.
const EXISTS: [u32; 2] = [code::ALREADY_EXISTS, code::DUPLICATE_PATIENT];

struct Target {
    id: Id,
    stored: Option<Stored>,
}

struct Change {
    writes: Vec<Write>,
    after: Content,
}

/// The inputs for planning the writes of one resource.
struct Planning<'a> {
    program: &'a Program,
    sent: &'a SubmittedResource,
    id: Id,
    current: Option<&'a Content>,
    document: Bytes,
    /// The patients created in the same transaction, whom no node knows yet.
    newcomers: &'a [v1::Patient],
}

pub(super) async fn one(program: &Program, sent: SubmittedResource) -> Result<Reply, Issue> {
    if sent.kind.family == Family::Document {
        return Box::pin(file::write(program, sent)).await;
    }
    // The loser of a race to create finds the winner's resource at the second attempt.
    match attempt(program, &sent).await {
        Err(issue) if EXISTS.contains(&issue.code) && sent.is_repeatable() => attempt(program, &sent).await,
        done => done,
    }
}

async fn attempt(program: &Program, sent: &SubmittedResource) -> Result<Reply, Issue> {
    let target = Target::of(program, sent).await?;
    let Change { writes, after } = target.change(program, sent, sent.document(target.id), &[]).await?;
    if let (Some(term), Content::Consent(consent @ v1::Consent { revoked: false, .. })) = (&sent.term, &after) {
        Box::pin(term.store(program, consent)).await?;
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
        Ok([write]) => vec![program.cluster.write_alone(write).await],
        Err(writes) if writes.is_empty() => Vec::new(),
        Err(writes) => {
            let writes = writes.into_iter().map(|write| v1::BatchWrite { write: Some(write) }).collect();
            let request = v1::WriteBatchRequest { header: None, mode: v1::BatchMode::AllOrNothing.into(), writes };
            program.cluster.write_batch(request).await.map_err(|error| (None, Issue::from(error).of_reference()))?
        }
    };
    let refusals = outcomes.iter().enumerate().filter_map(|(place, outcome)| Some((place, outcome.as_ref().err()?)));
    match refusals.min_by_key(|(_, error)| error.code() == Some(code::BATCH_BROKEN)) {
        Some((place, error)) => Err((Some(place), Issue::from(error.clone()).of_reference())),
        None => Ok(outcomes.into_iter().flatten().collect()),
    }
}

impl Target {
    async fn of(program: &Program, sent: &SubmittedResource) -> Result<Self, Issue> {
        match (sent.id, &sent.condition) {
            (Some(id), _) => Ok(Self { id, stored: program.find(sent.kind.name, id).await? }),
            (None, Some(asked)) => Box::pin(condition::target(program, sent, asked)).await,
            (None, None) if sent.kind.family == Family::Patient => {
                Box::pin(condition::unconditional(program, sent)).await
            }
            (None, None) => Self::fresh(),
        }
    }

    fn fresh() -> Result<Self, Issue> {
        Ok(Self { id: Id::in_order(when::now()).map_err(Error::Randomness)?, stored: None })
    }

    fn current(&self) -> Option<&Content> {
        self.stored.as_ref().map(|stored| &stored.content)
    }

    fn change<'a>(
        &'a self,
        program: &'a Program,
        sent: &'a SubmittedResource,
        mut document: String,
        newcomers: &'a [v1::Patient],
    ) -> BoxFuture<'a, Result<Change, Issue>> {
        Box::pin(async move {
            let current = self.current();
            let unchanged = |current: &Content| Change { writes: Vec::new(), after: current.clone() };
            if let Some(found) = current.filter(|_| sent.condition.is_some()) {
                return Ok(unchanged(found));
            }
            sent.check_version(current)?;
            if let Some(current) = current.filter(|_| !program.reads_charts()) {
                let mut members = Members::parse(document.as_bytes());
                members.keep_hidden(&served::members(sent.kind.name, current));
                document = members.json();
            }
            let planning = Planning { program, sent, id: self.id, current, document: document.into(), newcomers };
            let change = match sent::item(&planning.document)? {
                Item::Patient(said) => patient::change(&planning, said)?,
                Item::Booking(said) => booking::change(&planning, said).await?,
                Item::Consent(said) => consent::change(&planning, said).await?,
                Item::Record(said) => record::change(&planning, said).await?,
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
            Reply::versioned(program, sent.kind.name, self.id, &Stored { content: after, changed_ms }, version);
        if changed_ms == 0 {
            reply.changed_ms = when::now_ms();
        }
        if self.stored.is_none() {
            reply.status = StatusCode::CREATED;
        }
        reply
    }
}

impl Planning<'_> {
    async fn unit_of_chart(&self, patient: Id) -> Result<Bytes, Issue> {
        match self.newcomers.iter().find(|one| one.id == patient.to_wire()) {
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

    fn unless_stored(&self, write: Write, after: Content) -> Change {
        Change { writes: Vec::from_iter((!self.is_stored(&after)).then_some(write)), after }
    }
}

/// Accepts only an id as a reference to a patient, because a name or a number could match somebody else.
fn patient_id(who: &Who) -> Result<Id, Issue> {
    who.id.parse().map_err(|_| Issue::new(422, "the resource does not name its patient by id", "refer to Patient/UUID"))
}

fn check_same_patient(stored: &[u8], sent: Id) -> Result<(), Issue> {
    if stored == sent.as_bytes() {
        Ok(())
    } else {
        Err(Issue::unchangeable("the patient", "take this one back, and create another"))
    }
}
