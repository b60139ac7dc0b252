//! Writes out the open pending items. The cluster refused their requests, so a note among them is in no chart.

use super::super::convert;
use super::{Extractor, state_in_portuguese};
use anyhow::Result;
use data_encoding::HEXLOWER;
use plantao_fhir::purpose_code;
use plantao_node_clinic::outbox::{OutboxAction, OutboxEntry};
use plantao_node_clinic::pipeline::handle::{DemographicsContent, Draft, Error};
use plantao_node_rules::Command;
use plantao_node_rules::clinic::agenda::{BookingAmendment, Slot};
use plantao_node_rules::clinic::imports::is_erased_or_hidden;
use plantao_node_rules::rows::{PendingRow, prefix};
use plantao_node_store::storage::fs::create_dir_durably;
use serde_json::{Value, json};

const FOLDER: &str = "pending";

impl Extractor<'_> {
    pub(super) fn pending(&mut self, _: [u8; 16], row: &PendingRow) -> Result<()> {
        // A request that arrived after the patient's erasure is encrypted with the unit's key, so it would still decrypt.
        if row.patient.map_or(Ok(false), |patient| is_erased_or_hidden(self.plain.view(), patient))? {
            return Err(Error::Erased.into());
        }
        let requests = self.plain.pending_steps(row)?;
        let line = json!({
            "id": row.id.to_string(),
            "unit": self.directory_entry(prefix::UNIT, row.unit.as_bytes())?.fhir_id,
            "topic": row.topic.name(),
            "code": row.code,
            "patient": row.patient.map(|patient| patient.to_string()),
            "made_at": convert::time(row.made_at),
            "last_made_at": convert::time(row.last_made_at),
            "node": row.node.0,
            "requests": requests.iter().map(|entry| self.request(entry)).collect::<Result<Vec<_>>>()?,
        });
        Ok(self.out.line("pending.ndjson", line)?)
    }

    fn request(&self, entry: &OutboxEntry) -> Result<Value> {
        let mut line = entry.draft().map_or_else(|| json!({}), |draft| self.fields(draft));
        line["action"] = entry.action().map(OutboxAction::name).into();
        line["made_at"] = convert::time(entry.origin.made_at).into();
        line["by"] = entry.actor.id.to_string().into();
        if let Some(file) = entry.file() {
            line["file"] = json!({
                "id": file.image.image.to_string(),
                "name": file.content.name,
                "remarks": file.content.remarks,
                "bytes": file.image.bytes,
                "sha256": HEXLOWER.encode(&file.found.sha256),
            });
        }
        if let Some(document) = entry.draft().map(document).filter(|document| !document.is_empty()) {
            let path = format!("{FOLDER}/{}", entry.origin.request);
            create_dir_durably(&self.out.path(FOLDER))?;
            std::fs::write(self.out.path(&path), document)?;
            line["path"] = path.into();
        }
        Ok(line)
    }

    /// Returns the fields of a request, without its document.
    fn fields(&self, draft: &Draft) -> Value {
        match draft {
            Draft::Patient { content, .. } | Draft::AmendPatient { content, .. } => person(content),
            Draft::Book { id, slot, encaixe_reason, .. } | Draft::Move { id, slot, encaixe_reason, .. } => {
                json!({ "booking": id.to_string(), "slot": self.slot(slot), "encaixe_reason": encaixe_reason })
            }
            Draft::State { id, state, reason, .. } => {
                json!({ "booking": id.to_string(), "state": state_in_portuguese(*state), "reason": reason })
            }
            Draft::Service { id, service, .. } => json!({ "booking": id.to_string(), "service": service }),
            Draft::Plain(Command::AmendAppointment(amend)) => {
                let is_confirmed = amend.amendment == BookingAmendment::Confirmed(true);
                json!({ "booking": amend.appointment.to_string(), "confirmed": is_confirmed })
            }
            Draft::Record { id, kind, .. } => json!({ "record": id.to_string(), "kind": kind }),
            Draft::AmendRecord { id, reason, .. } => json!({ "record": id.to_string(), "reason": reason }),
            Draft::WithdrawRecord { id, reason, undo, .. } => {
                json!({ "record": id.to_string(), "reason": reason, "undo": undo })
            }
            Draft::Consent { id, purposes, .. } => {
                let purposes: Vec<_> =
                    purposes.iter().map(|purpose| purpose_code(&convert::purpose(purpose))).collect();
                json!({ "consent": id.to_string(), "purposes": purposes })
            }
            Draft::RevokeConsent { id, reason, .. } => json!({ "consent": id.to_string(), "reason": reason }),
            Draft::BreakGlass(_, reason) => json!({ "reason": reason }),
            Draft::Plain(Command::ManagePerson(manage)) => json!({ "person": manage.0.to_string() }),
            // No other request becomes a pending item.
            Draft::Unit { .. }
            | Draft::Practitioner { .. }
            | Draft::Room { .. }
            | Draft::WithdrawFile(..)
            | Draft::Plain(..)
            | Draft::Invite(..)
            | Draft::AmendPerson(..)
            | Draft::Rename(..)
            | Draft::BookingDocument { .. }
            | Draft::Hold(..)
            | Draft::Block(..) => json!({}),
        }
    }

    fn slot(&self, slot: &Slot) -> Value {
        let name = |kind, id| self.directory_entry(kind, id).ok().map(|directory_entry| directory_entry.name);
        json!({
            "start": convert::time(slot.interval.start),
            "end": convert::time(slot.interval.end),
            "practitioner": name(prefix::PRACTITIONER, slot.practitioner.as_bytes()),
            "room": name(prefix::ROOM, slot.room.as_bytes()),
        })
    }
}

fn person(content: &DemographicsContent) -> Value {
    let DemographicsContent { name, social_name, cpf, birth_date, phones, email, death, document: _ } = content;
    json!({
        "name": name, "social_name": social_name, "cpf": cpf, "birth_date": birth_date, "phones": phones, "email": email,
        "death": death,
    })
}

/// Returns the request's document, exactly as the client sent it.
fn document(draft: &Draft) -> &[u8] {
    match draft {
        Draft::Patient { content, .. } | Draft::AmendPatient { content, .. } => &content.document,
        Draft::Book { document, .. }
        | Draft::Record { document, .. }
        | Draft::AmendRecord { document, .. }
        | Draft::Consent { document, .. } => document,
        Draft::Unit { .. }
        | Draft::Practitioner { .. }
        | Draft::Room { .. }
        | Draft::Move { .. }
        | Draft::State { .. }
        | Draft::Service { .. }
        | Draft::WithdrawRecord { .. }
        | Draft::RevokeConsent { .. }
        | Draft::WithdrawFile(..)
        | Draft::Plain(..)
        | Draft::Invite(..)
        | Draft::AmendPerson(..)
        | Draft::Rename(..)
        | Draft::BreakGlass(..)
        | Draft::BookingDocument { .. }
        | Draft::Hold(..)
        | Draft::Block(..) => &[],
    }
}
