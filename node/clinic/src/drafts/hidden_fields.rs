//! Hides the clinical parts inside the FHIR document of a booking or a registration. A caller without permission for those parts
//! can neither read nor change them.

use crate::pipeline::content::documents::is_chart_field_of_booking;
use crate::pipeline::error::default_if_erased;
use crate::pipeline::{DecryptedPatient, Draft, Result, handle, is_allowed};
use plantao_import_words::columns;
use plantao_import_words::columns::RawMembers;
use plantao_node_rules::clinic::audit::{Action, Module, Object};
use plantao_node_rules::command::{Actor, Role};
use plantao_node_rules::engine::access::{RightScope, scope};
use plantao_node_rules::rows::AppointmentRow;
use plantao_node_rules::{AppointmentId, ImportId, PatientId, Rejection, rows};
use serde_json::Value;
use serde_json::value::RawValue;

/// FHIR libraries generate this member from all the others.
const NARRATIVE_MEMBER: &str = "text";

handle! {
    /// Hides fields from a caller, and preserves them in that caller's writes.
    pub(crate) struct HiddenFields;
}

impl HiddenFields<'_> {
    /// Returns the part of a booking's current document that `actor` may read. The caller has checked the permission for the
    /// booking and audited the read.
    pub(crate) fn visible_document(&self, actor: &Actor, id: AppointmentId, row: &AppointmentRow) -> Result<Vec<u8>> {
        let mut document = self.booking_document(id, row)?;
        if is_document_author(actor, row) {
            return Ok(document);
        }
        let (clinical, others) = split_clinical(&document);
        if !clinical.is_empty() && !self.may_read_chart(actor, row)? {
            document = encode_json_members(&others);
        }
        hide_columns(actor, &mut document);
        Ok(document)
    }

    /// Copies into a draft's new document the stored members that were hidden from its sender. Other drafts stay unchanged.
    pub(crate) async fn preserve(&self, actor: &Actor, import: Option<ImportId>, draft: &mut Draft) -> Result {
        if let Draft::BookingDocument { id, seen_version, document } = draft {
            self.preserve_in_booking(actor, *id, *seen_version, document).await?;
        } else if let Draft::AmendPatient { id, seen_version, content, .. } = draft
            && hides_columns_from(actor)
        {
            match import {
                Some(_) => {
                    self.preserve_in_import(actor, Object::Patient(*id), *seen_version, &mut content.document)?
                }
                None => self.preserve_in_registration(*id, *seen_version, &mut content.document).await?,
            }
        }
        Ok(())
    }

    /// Copies into an imported row the hidden columns that it has no value for. The importer cannot see that they are missing.
    pub(crate) fn preserve_in_import(
        &self,
        actor: &Actor,
        object: Object,
        seen: u32,
        document: &mut Vec<u8>,
    ) -> Result {
        if !hides_columns_from(actor) || seen == 0 {
            return Ok(());
        }
        let mut sent = parse_json_members(document);
        if sent.is_empty() {
            return Ok(());
        }
        let stored = parse_json_members(&default_if_erased(self.document_at(object, seen))?);
        if columns::restore_hidden_titles(&mut sent, &stored) {
            *document = encode_json_members(&sent);
        }
        Ok(())
    }

    async fn preserve_in_booking(
        &self,
        actor: &Actor,
        id: AppointmentId,
        seen_version: u32,
        document: &mut Vec<u8>,
    ) -> Result {
        if rows::appointment(self.view(), id)?.is_none_or(|row| row.version < seen_version) {
            self.catch_up().await?;
        }
        // A stale or repeated request passes unchanged, because the log decides it.
        let row = rows::appointment(self.view(), id)?.filter(|row| row.version <= seen_version);
        let Some(row) = row.filter(|row| !is_document_author(actor, row)) else { return Ok(()) };
        let stored = default_if_erased(self.booking_document(id, &row))?;
        let (hidden, _) = split_clinical(&stored);
        if !hidden.is_empty() && !self.may_read_chart(actor, &row)? {
            *document = merge_hidden(document, hidden).ok_or_else(|| self.rejected(Rejection::Denied))?;
        }
        if hides_columns_from(actor) { self.preserve_hidden_columns(document, &stored) } else { Ok(()) }
    }

    async fn preserve_in_registration(&self, id: PatientId, version: u32, document: &mut Vec<u8>) -> Result {
        let seen = self.seen_version_row(version, |view, version| rows::patient_version(view, id, version)).await?;
        let Some(seen) = seen else { return Ok(()) };
        let stored = default_if_erased(self.decrypt_demographics(id, version, &seen.content))?;
        self.preserve_hidden_columns(document, &stored.document)
    }

    /// Copies the stored hidden columns into `document`. If there are any and `document` is empty, the stored document is kept.
    fn preserve_hidden_columns(&self, document: &mut Vec<u8>, stored: &[u8]) -> Result {
        let (mut sent, kept) = (parse_json_members(document), parse_json_members(stored));
        if !columns::restore_hidden(&mut sent, &kept) {
            return Ok(());
        }
        *document = if document.is_empty() {
            stored.to_vec()
        } else if resource_type(&sent) == resource_type(&kept) {
            encode_json_members(&sent)
        } else {
            return Err(self.rejected(Rejection::Denied));
        };
        Ok(())
    }

    /// Whether reception would remove or change a clinical part by reverting an object from version `seen` to version `to`. A
    /// manager may do that, because somebody must be able to undo everything that a faulty program wrote.
    pub(crate) fn reverts_hidden_fields(&self, actor: &Actor, object: Object, seen: u32, to: u32) -> Result<bool> {
        if actor.role != Role::Reception {
            return Ok(false);
        }
        let [now, then] = [seen, to].map(|version| default_if_erased(self.document_at(object, version)));
        let now = now?;
        let mut then = parse_json_members(&then?);
        let (clinical, _) = split_clinical(&now);
        let loses_member =
            clinical.iter().any(|(name, raw)| then.get(name).and_then(|it| parse_value(it)) != parse_value(raw));
        Ok(loses_member || columns::restore_hidden(&mut then, &parse_json_members(&now)))
    }

    /// Returns an object's document at `version`. It is empty if the object hides nothing, or the version was not kept.
    pub(crate) fn document_at(&self, object: Object, version: u32) -> Result<Vec<u8>> {
        let view = self.view();
        if let Object::Patient(id) = object
            && let Some(kept) = rows::patient_version(view, id, version)?
        {
            return Ok(self.decrypt_demographics(id, version, &kept.content)?.document);
        }
        if let Object::Appointment(id) = object
            && let Some((row, kept)) = rows::appointment(view, id)?.zip(rows::appointment_version(view, id, version)?)
        {
            return self.booking_document(id, &AppointmentRow { document: kept.document, ..row });
        }
        Ok(Vec::new())
    }

    fn may_read_chart(&self, actor: &Actor, row: &AppointmentRow) -> Result<bool> {
        if actor.via_program.is_some() && actor.role == Role::Clinician {
            return self.has_chart_access(actor, row.patient);
        }
        Ok(is_allowed(actor, Module::Records, Action::Read, Some(row.slot.unit)))
    }
}

impl DecryptedPatient {
    /// Returns the patient without the columns that `actor` may not read.
    pub(crate) fn without_hidden_columns(mut self, actor: &Actor) -> Self {
        hide_columns(actor, &mut self.content.document);
        self
    }
}

/// Removes the imported columns that `actor` may not read. A document without such columns keeps its exact bytes.
pub(crate) fn hide_columns(actor: &Actor, document: &mut Vec<u8>) {
    if hides_columns_from(actor) {
        let mut resource = parse_json_members(document);
        if columns::hide_clinical_columns(&mut resource) {
            *document = encode_json_members(&resource);
        }
    }
}

/// Whether a booking's document has anything that is hidden from some callers.
pub(crate) fn has_hidden_parts(document: &[u8]) -> bool {
    let (clinical, _) = split_clinical(document);
    !clinical.is_empty() || columns::hide_clinical_columns(&mut parse_json_members(document))
}

/// Whether the node hides imported columns from this actor. For people and tokens the web app filters them instead, because a
/// professional may have opened a column to reception.
fn hides_columns_from(actor: &Actor) -> bool {
    actor.via_program.is_none() && scope(actor.role, Module::Records, Action::Read) == RightScope::Nowhere
}

/// Whether the actor wrote the booking's current document. A program of any role gets back the bytes that it booked with.
fn is_document_author(actor: &Actor, row: &AppointmentRow) -> bool {
    row.booked_by == actor.id && row.document.is_none()
}

/// Parses the members of a JSON object. Any other document has no members.
fn parse_json_members(document: &[u8]) -> RawMembers {
    serde_json::from_slice(document).unwrap_or_default()
}

fn encode_json_members(resource: &RawMembers) -> Vec<u8> {
    serde_json::to_vec(resource).expect("names and JSON texts make an object")
}

fn parse_value(raw: &RawValue) -> Option<Value> {
    serde_json::from_str(raw.get()).ok()
}

fn resource_type(resource: &RawMembers) -> Option<Value> {
    parse_value(resource.get("resourceType")?)
}

fn parse_appointment(document: &[u8]) -> Option<RawMembers> {
    Some(parse_json_members(document))
        .filter(|resource| resource_type(resource).is_some_and(|name| name == "Appointment"))
}

/// Splits a booking's document into its clinical members and the others.
fn split_clinical(document: &[u8]) -> (RawMembers, RawMembers) {
    let members = parse_appointment(document).unwrap_or_default();
    let has_chart = members.keys().any(|name| is_chart_field_of_booking(name));
    let is_clinical = |name: &str| is_chart_field_of_booking(name) || (has_chart && name == NARRATIVE_MEMBER);
    members.into_iter().partition(|(name, _)| is_clinical(name))
}

/// Adds the hidden members to `sent`. Returns `None` if `sent` would replace one, or is not an `Appointment` and so could not
/// keep them hidden.
fn merge_hidden(sent: &[u8], hidden: RawMembers) -> Option<Vec<u8>> {
    let mut members = parse_appointment(sent)?;
    for (name, stored) in hidden {
        let kept = parse_value(&stored);
        if members.insert(name, stored).is_some_and(|own| parse_value(&own) != kept) {
            return None;
        }
    }
    Some(encode_json_members(&members))
}
