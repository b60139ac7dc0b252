//! Reads that nodes served and report.

use super::rows;
use crate::bounds::{hold, ids, times};
use crate::id::{JournalId, NodeId, PatientId};
use crate::members;
use crate::outcome::{Field, Rejection, What};
use crate::row::put;
use crate::rule::{Case, Done, Right, Rule, Ruling};
use crate::terms::Actor;
use crate::time::ClusterTime;
use crate::trail::{Action, AuditEntry, Module, Object};
use crate::view::{Changes, View, ViewFault};
use minicbor::{Decode, Encode};

/// Reads that one command reports.
pub const READS_MAX: usize = 256;

/// A read of content, reported by the node that served it.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct ReadNote {
    /// 1-based place in the journal, without gaps.
    #[n(0)]
    pub sequence: u64,
    /// Who read.
    #[n(1)]
    pub actor: Actor,
    /// When, by the serving node's clock.
    #[n(2)]
    pub at: ClusterTime,
    /// What was read.
    #[n(3)]
    pub object: Object,
    /// Whose content it was.
    #[n(4)]
    pub patient: Option<PatientId>,
    /// `false`: the read was refused.
    #[n(5)]
    pub allowed: bool,
    /// Which version was shown; `None` where nothing was, and in notes of before it was kept.
    #[n(6)]
    pub version: Option<u32>,
}

impl ReadNote {
    /// What the trail says of it; its place in the chain is filled in there.
    fn entry(&self, via: NodeId) -> AuditEntry {
        AuditEntry {
            sequence: 0,
            index: 0,
            at: self.at,
            actor: self.actor,
            via,
            module: module_of(self.object, self.patient),
            action: Action::Read,
            object: self.object,
            version: self.version.unwrap_or(0),
            patient: self.patient,
            unit: self.actor.unit,
            request_id: None,
            refusal: if self.allowed { 0 } else { Rejection::Denied.code() },
            previous: [0; 32],
            made_at: None,
        }
    }
}

/// The area that what was read belongs to.
fn module_of(object: Object, patient: Option<PatientId>) -> Module {
    match object {
        Object::Cluster | Object::Node(_) => Module::Cluster,
        Object::Unit(_) | Object::Practitioner(_) | Object::Room(_) => Module::Directory,
        Object::Patient(_) => Module::Patients,
        Object::Person(_) => Module::People,
        Object::Appointment(_) | Object::Agenda { .. } => Module::Agenda,
        Object::Record(_) => Module::Records,
        Object::Consent(_) => Module::Consents,
        Object::Image(_) => Module::Images,
        Object::Pending(_) => Module::Pending,
        Object::Computer(_) => Module::Backups,
        Object::CopyRequest(_) | Object::Alert(_) | Object::Incident(_) | Object::AccessReview(_) => Module::Privacy,
        Object::Document(_) if patient.is_some() => Module::Documents,
        Object::Document(_) => Module::UnitDocuments,
        // A list of one patient's documents, or a search over patients.
        Object::Many if patient.is_some() => Module::Records,
        Object::Many => Module::Patients,
    }
}

/// Reads that a node served. What the trail has is skipped; the rest is kept as long as it follows without a gap, so the
/// node goes on from the last sequence that the state knows.
pub(crate) struct NoteReads<'a> {
    pub(crate) node: &'a NodeId,
    pub(crate) journal: &'a JournalId,
    pub(crate) reads: &'a [ReadNote],
}

impl Rule for NoteReads<'_> {
    fn right(&self, _: &dyn View) -> Result<Right, ViewFault> {
        Ok(Right::new(Module::Audit, Action::Create, Object::Node(*self.node)))
    }

    fn check_limits(&self) -> Result<(), Rejection> {
        ids(&[self.journal.is_nil()])?;
        hold(self.reads.len() <= READS_MAX, Field::Reads)?;
        self.reads.iter().try_for_each(|read| times(&[read.at]))
    }

    fn decide(&self, case: &Case<'_>) -> Ruling {
        let (node, journal) = (*self.node, *self.journal);
        if node != case.via {
            return Err(Rejection::Invalid { field: Field::Node }.into());
        }
        if members::rows::node(case.view, node)?.is_none() {
            return Err(Rejection::Unknown { what: What::Node }.into());
        }
        let before = rows::journal_last(case.view, node, journal)?;
        let mut last = before;
        let mut entries = Vec::new();
        for read in self.reads {
            if read.sequence <= last {
                continue;
            }
            if Some(read.sequence) != last.checked_add(1) {
                break;
            }
            last = read.sequence;
            entries.push(read.entry(node));
        }
        let mut changes = Changes::new();
        if last != before {
            put(&mut changes, rows::journal_key(node, journal), &last);
        }
        Ok(Done { changed: last != before, reads: Some(entries), changes, ..Done::default() })
    }
}
