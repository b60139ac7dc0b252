//! Finds the objects that audit trail entries may have changed for a program. Some entries change more than their own object: a
//! consent can block photographs, and a booking can bring a whole chart into a unit's reach.

use super::candidates::{Candidate, STEP, Step, chart};
use super::selection::{Cursor, Type};
use crate::requests::{Error, Requests};
use plantao_domain::audit::{Action, AuditEntry, Module, Object};
use plantao_domain::rows::{self, AuditFrom, PAGE_ROWS_MAX};
use plantao_domain::{Actor, ClusterTime, View, ViewFault};

/// Whether a restore or a quorum recovery happened since `since`. Either may have lost changes from before it.
pub(super) fn is_recovered_since(view: &dyn View, since: ClusterTime) -> Result<bool, ViewFault> {
    let recoveries = rows::cluster(view)?.and_then(|cluster| cluster.recoveries).unwrap_or_default();
    Ok(recoveries.last().is_some_and(|last| since < last.at))
}

pub(super) fn step(
    requests: &Requests,
    actor: &Actor,
    since: ClusterTime,
    after: Option<Cursor>,
) -> Result<Step, Error> {
    let view = requests.view();
    let entries = match after {
        Some(after) => rows::audit_from_sequence(view, after.rank.unsigned_abs(), PAGE_ROWS_MAX)?,
        None => rows::audit(view, AuditFrom::Index(rows::audit_index_at(view, since)?), u64::MAX, PAGE_ROWS_MAX)?,
    };
    let (mut step, mut objects) = (Step { candidates: Vec::new(), is_last: entries.len() < PAGE_ROWS_MAX }, 0);
    for (_, entry) in entries {
        if objects >= STEP {
            return Ok(Step { is_last: false, ..step });
        }
        let rank = i64::try_from(entry.sequence).unwrap_or(i64::MAX);
        let end = Cursor { rank, id: [u8::MAX; 16] };
        let is_change = entry.refusal == 0 && entry.action != Action::Read && entry.at >= since && after < Some(end);
        if is_change {
            let mut changed = changed_by(view, actor, &entry)?;
            if let Object::Image(file) | Object::Document(file) = entry.object {
                for former in requests.replaced_by(file)? {
                    changed.extend(rows::image(view, former)?.map(|row| row.shelf().object(former)));
                }
            }
            for object in changed {
                let is_own = entry.module == Module::Agenda && entry.unit == actor.unit && object == entry.object;
                let candidate = if is_own { Candidate::OwnBooking(object) } else { Candidate::Object(object) };
                step.candidates.push((Cursor::of(rank, object), candidate));
                objects += 1;
            }
        }
        step.candidates.push((end, entry.patient.filter(|_| is_change).map_or(Candidate::Passed, Candidate::Chart)));
    }
    Ok(step)
}

fn changed_by(view: &dyn View, actor: &Actor, entry: &AuditEntry) -> Result<Vec<Object>, ViewFault> {
    let Some(patient) = entry.patient else { return Ok(Vec::new()) };
    let of_chart =
        |only| Ok::<_, ViewFault>(Vec::from_iter(chart(view, patient, only)?.into_iter().map(|(_, object)| object)));
    let is_visit = entry.module == Module::Agenda
        && actor.unit.is_some()
        && entry.unit == actor.unit
        && rows::patient(view, patient)?.map(|row| row.unit) != actor.unit;
    let mut objects = match (entry.module, entry.action) {
        (Module::Patients, Action::Merge | Action::Separate)
        | (Module::Privacy, Action::Erase | Action::Restore | Action::Discard) => {
            [of_chart(None)?, vec![Object::Patient(patient)]].concat()
        }
        (Module::Agenda, action) if is_visit && action != Action::ChangeState => of_chart(None)?,
        (Module::Consents, _) => {
            of_chart(Some(Type::Document))?.into_iter().filter(|one| matches!(one, Object::Image(_))).collect()
        }
        (Module::Patients | Module::Agenda | Module::Records | Module::Images | Module::Documents, _) => Vec::new(),
        _ => return Ok(Vec::new()),
    };
    objects.push(entry.object);
    Ok(objects)
}
