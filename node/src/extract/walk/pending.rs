//! Writes out the open pending items. The cluster refused their requests, so a note among them is in no chart.

use super::super::convert;
use super::{Extractor, state_in_portuguese};
use anyhow::Result;
use data_encoding::HEXLOWER;
use plantao_fhir::purpose_code;
use plantao_json::{Object, object};
use plantao_node_clinic::pipeline::booking_details::TEXT_NAMES;
use plantao_node_clinic::pipeline::provisional::entry::OutboxEntry;
use plantao_node_clinic::pipeline::{DemographicsContent, Draft, Error};
use plantao_node_rules::Command;
use plantao_node_rules::clinic::agenda::{BookingAmendment, Slot};
use plantao_node_rules::clinic::imports::is_erased_or_hidden;
use plantao_node_rules::clinic::provisional::OutboxAction;
use plantao_node_rules::rows::{PendingRow, prefix};
use plantao_node_store::storage::fs::create_dir_durably;
use std::collections::BTreeMap;

const FOLDER: &str = "pending";

impl Extractor<'_> {
    pub(super) fn write_pending_item(&mut self, _: [u8; 16], row: &PendingRow) -> Result<()> {
        // A request that arrived after the patient's erasure is encrypted with the unit's key, so it would still decrypt.
        if row.patient.map_or(Ok(false), |patient| is_erased_or_hidden(self.plain.view(), patient))? {
            return Err(Error::Erased.into());
        }
        let requests = self.plain.pending_steps(row)?;
        let line = object! {
            id: String = row.id.to_string(),
            unit: String = self.directory_entry(prefix::UNIT, row.unit.as_bytes())?.fhir_id,
            topic: &str = row.topic.name(),
            code: u32 = row.code,
            patient: Option<String> = row.patient.map(|patient| patient.to_string()),
            made_at: String = convert::format_time(row.made_at),
            last_made_at: String = convert::format_time(row.last_made_at),
            node: u64 = row.node.get(),
            requests: Vec<Object> = requests.iter().map(|entry| self.write_request(entry)).collect::<Result<Vec<_>>>()?,
        };
        Ok(self.out.append_line("pending.ndjson", line)?)
    }

    fn write_request(&self, entry: &OutboxEntry) -> Result<Object> {
        let mut line = object! {
            action: Option<&str> = entry.action().map(OutboxAction::name),
            made_at: String = convert::format_time(entry.origin.made_at),
            by: String = entry.actor.id.to_string(),
            ..entry.draft().map(|draft| self.request_fields(draft)).unwrap_or_default(),
        };
        if let Some(file) = entry.file() {
            line.extend(object! {
                file: Object = object! {
                    id: String = file.image.image.to_string(),
                    name: &str = &file.content.name,
                    remarks: &str = &file.content.remarks,
                    bytes: u64 = file.image.bytes,
                    sha256: String = HEXLOWER.encode(&file.digests.sha256),
                },
            });
        }
        if let Some(document) = entry.draft().map(request_document).filter(|document| !document.is_empty()) {
            let path = format!("{FOLDER}/{}", entry.origin.request);
            create_dir_durably(&self.out.path(FOLDER))?;
            std::fs::write(self.out.path(&path), document)?;
            line.extend(object! { path: &str = &path });
        }
        Ok(line)
    }

    /// Returns the fields of a request, without its document.
    fn request_fields(&self, draft: &Draft) -> Object {
        match draft {
            Draft::Patient { content, .. } | Draft::AmendPatient { content, .. } => demographics_json(content),
            Draft::Book { id, slot, encaixe_reason, .. } | Draft::Move { id, slot, encaixe_reason, .. } => object! {
                booking: String = id.to_string(),
                slot: Object = self.slot_json(slot),
                encaixe_reason: Option<&str> = encaixe_reason.as_deref(),
            },
            Draft::ChangeState { id, state, reason, .. } => object! {
                booking: String = id.to_string(),
                state: &str = state_in_portuguese(*state),
                reason: &str = reason,
            },
            Draft::BookingText { id, kind, text, .. } => {
                Object::new(&BTreeMap::from([("booking", &id.to_string()), (TEXT_NAMES[*kind], text)]))
            }
            Draft::Plain(Command::AmendAppointment(amend)) => {
                let is_confirmed = amend.amendment == BookingAmendment::Confirmed(true);
                object! { booking: String = amend.appointment.to_string(), confirmed: bool = is_confirmed }
            }
            Draft::Record { id, kind, .. } => object! { record: String = id.to_string(), kind: &str = kind },
            Draft::AmendRecord { id, reason, .. } => object! { record: String = id.to_string(), reason: &str = reason },
            Draft::WithdrawRecord { id, reason, undo, .. } => {
                object! { record: String = id.to_string(), reason: &str = reason, undo: bool = *undo }
            }
            Draft::Consent { id, purposes, .. } => {
                let purposes: Vec<_> =
                    purposes.iter().map(|purpose| purpose_code(&convert::purpose_to_wire(purpose))).collect();
                object! { consent: String = id.to_string(), purposes: &[&str] = &purposes }
            }
            Draft::RevokeConsent { id, reason, .. } => {
                object! { consent: String = id.to_string(), reason: &str = reason }
            }
            Draft::BreakGlass(_, reason) => object! { reason: &str = reason },
            Draft::Plain(Command::ManagePerson(manage)) => object! { person: String = manage.0.to_string() },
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
            | Draft::Block(..) => Object::default(),
        }
    }

    fn slot_json(&self, slot: &Slot) -> Object {
        let name = |kind, id| self.directory_entry(kind, id).ok().map(|directory_entry| directory_entry.name);
        object! {
            start: String = convert::format_time(slot.interval.start),
            end: String = convert::format_time(slot.interval.end),
            practitioner: Option<String> = name(prefix::PRACTITIONER, slot.practitioner.as_bytes()),
            room: Option<String> = name(prefix::ROOM, slot.room.as_bytes()),
        }
    }
}

fn demographics_json(content: &DemographicsContent) -> Object {
    let DemographicsContent { name, social_name, cpf, birth_date, phones, email, death, document: _ } = content;
    object! {
        name: &str = name,
        social_name: Option<&str> = social_name.as_deref(),
        cpf: &str = cpf,
        birth_date: &str = birth_date,
        phones: &[String] = phones,
        email: &str = email,
        death: Option<&str> = death.as_deref(),
    }
}

/// Returns the request's document, exactly as the client sent it.
fn request_document(draft: &Draft) -> &[u8] {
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
        | Draft::ChangeState { .. }
        | Draft::BookingText { .. }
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
