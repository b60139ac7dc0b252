//! The parts of a chart inside a booking's FHIR document. A caller without the right to the chart neither reads nor changes them.

use crate::requests::people::or_erased;
use crate::requests::programs::is_chart_member;
use crate::requests::{Draft, Error, Requests};
use plantao_domain::access::{Decision, decide};
use plantao_domain::audit::{Action, Module};
use plantao_domain::command::{Actor, Role};
use plantao_domain::rows::{self, AppointmentRow};
use plantao_domain::{AppointmentId, Rejection};
use serde_json::Value;
use serde_json::value::RawValue;
use std::collections::BTreeMap;

type Members<'a> = BTreeMap<String, &'a RawValue>;

/// FHIR libraries generate this member from all the others.
const NARRATIVE: &str = "text";

impl Requests {
    /// As much of the current document as `actor` may read. The caller has checked the right to the booking and noted the read.
    pub(in crate::requests) fn document_for(
        &self,
        actor: &Actor,
        id: AppointmentId,
        row: &AppointmentRow,
    ) -> Result<Vec<u8>, Error> {
        let document = self.document_of(id, row)?;
        let (clinical, others) = split(&document);
        if clinical.is_empty() || self.reads_whole_document(actor, row)? {
            return Ok(document);
        }
        serde_json::to_vec(&others).map_err(|_| Error::Damaged)
    }

    /// Adds to a booking's new document what [`Self::document_for`] hides from its sender. Other drafts stay as they are.
    pub(in crate::requests) async fn keep_hidden_members(&self, actor: &Actor, draft: &mut Draft) -> Result<(), Error> {
        let Draft::BookingDocument { id, seen_version, document } = draft else { return Ok(()) };
        if rows::appointment(self.view(), *id)?.is_none_or(|row| row.version < *seen_version) {
            self.catch_up().await?;
        }
        // The log answers a request that is stale or repeated.
        let Some(row) = rows::appointment(self.view(), *id)?.filter(|row| row.version <= *seen_version) else {
            return Ok(());
        };
        let stored = or_erased(self.document_of(*id, &row))?;
        let (hidden, _) = split(&stored);
        if !hidden.is_empty() && !self.reads_whole_document(actor, &row)? {
            let denied = || Error::Rejected(Rejection::Denied, self.consensus().progress().index);
            *document = merge(document, hidden).ok_or_else(denied)?;
        }
        Ok(())
    }

    /// A program of any role gets back the bytes that it has booked with.
    fn reads_whole_document(&self, actor: &Actor, row: &AppointmentRow) -> Result<bool, Error> {
        if row.booked_by == actor.id && row.document.is_none() {
            return Ok(true);
        }
        if actor.through.is_some() && actor.role == Role::Clinician {
            return self.treats(actor, row.patient);
        }
        Ok(decide(actor, Module::Records, Action::Read, Some(row.slot.unit)) == Decision::Allowed)
    }
}

fn value(raw: &RawValue) -> Option<Value> {
    serde_json::from_str(raw.get()).ok()
}

fn appointment(document: &[u8]) -> Option<Members<'_>> {
    let members: Members<'_> = serde_json::from_slice(document).ok()?;
    (value(members.get("resourceType")?)? == "Appointment").then_some(members)
}

/// The clinical members, and the others.
fn split(document: &[u8]) -> (Members<'_>, Members<'_>) {
    let members = appointment(document).unwrap_or_default();
    let has_chart = members.keys().any(|name| is_chart_member(name));
    members.into_iter().partition(|(name, _)| is_chart_member(name) || (has_chart && name == NARRATIVE))
}

/// `None` if `sent` would replace a hidden member, or is no `Appointment` and so could not keep one hidden.
fn merge<'a>(sent: &'a [u8], hidden: Members<'a>) -> Option<Vec<u8>> {
    let mut members = appointment(sent)?;
    for (name, stored) in hidden {
        if members.insert(name, stored).is_some_and(|own| value(own) != value(stored)) {
            return None;
        }
    }
    serde_json::to_vec(&members).ok()
}
