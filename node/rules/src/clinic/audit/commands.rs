//! The command with which a node adds the reads that it served to the audit trail.

use super::rows;
use crate::base::id::{JournalId, NodeId, PatientId};
use crate::base::time::ClusterTime;
use crate::model::audit_entry::{Action, AuditEntry, Module, Object};
use crate::model::limits::{check_not_nil, check_time_range, reject_if, require};
use crate::model::outcome::{Field, ObjectKind, Rejection};
use crate::model::rule::{Effects, Rule, RuleContext, RuleResult, requires_right};
use crate::model::values::Actor;
use crate::ops::members;
use minicbor::{Decode, Encode};

/// The most reads that one command reports.
pub const READS_MAX: usize = 256;

/// A read of content, reported by the node that served it.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct ReadNote {
    /// The position in the node's read journal, from 1 and without gaps.
    #[n(0)]
    pub sequence: u64,
    #[n(1)]
    pub actor: Actor,
    /// The time of the read, by the serving node's clock.
    #[n(2)]
    pub at: ClusterTime,
    #[n(3)]
    pub object: Object,
    /// The patient whose data was read.
    #[n(4)]
    pub patient: Option<PatientId>,
    /// `false` if the read was denied.
    #[n(5)]
    pub allowed: bool,
    /// The version that was shown. `None` if nothing was shown, and in old notes that lack this field.
    #[n(6)]
    pub version: Option<u32>,
}

impl ReadNote {
    /// Builds the read's audit entry. `AuditAppender::add` fills in its position in the chain.
    fn entry(&self, via: NodeId) -> AuditEntry {
        AuditEntry {
            sequence: 0,
            index: 0,
            at: self.at,
            actor: self.actor,
            via,
            module: module_of_object(self.object, self.patient),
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

/// Returns the module that the object belongs to.
fn module_of_object(object: Object, patient: Option<PatientId>) -> Module {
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

/// Adds reads that a node served to the audit trail. Reads that are already there are skipped, and the rest are added up to the
/// first gap in their sequence. The node then resumes from the last recorded sequence.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct NoteReads {
    /// The node that served the reads.
    #[n(0)]
    pub node: NodeId,
    #[n(1)]
    pub journal: JournalId,
    /// At most 256.
    #[n(2)]
    pub reads: Vec<ReadNote>,
}

impl Rule for NoteReads {
    requires_right!(Module::Audit, Action::Create, Object::Node(self.node));

    fn check_limits(&self) -> Result<(), Rejection> {
        check_not_nil(&[self.journal.is_nil()])?;
        require(self.reads.len() <= READS_MAX, Field::Reads)?;
        self.reads.iter().try_for_each(|read| check_time_range(&[read.at]))
    }

    fn decide(&self, context: &RuleContext<'_>) -> RuleResult {
        let (node, journal) = (self.node, self.journal);
        require(node == context.via, Field::Node)?;
        reject_if(members::rows::node(context.view, node)?.is_none(), Rejection::Unknown { what: ObjectKind::Node })?;
        let before = rows::last_journal_sequence(context.view, node, journal)?;
        let mut last = before;
        let mut entries = Vec::new();
        for read in &self.reads {
            if read.sequence <= last {
                continue;
            }
            if Some(read.sequence) != last.checked_add(1) {
                break;
            }
            last = read.sequence;
            entries.push(read.entry(node));
        }
        let key = rows::journal_row_key(node, journal);
        let effects = if last == before { Effects::unchanged(0) } else { Effects::row(0, key, &last) };
        Ok(Effects { reads: Some(entries), ..effects })
    }
}
