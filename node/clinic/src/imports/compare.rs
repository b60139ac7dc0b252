//! Compares the items of an import source with the cluster's data. It returns no content, so it writes no audit entries.

use super::write::ImportedBooking;
use super::{ActorPerRole, Imports, ItemKind};
use crate::drafts::hidden_fields::{HiddenFields, hide_columns};
use crate::patients::PatientRegistry;
use crate::pipeline::error::default_if_erased;
use crate::pipeline::lists::ALL_TIMES;
use crate::pipeline::{DemographicsContent, Error, Requests, Result};
use plantao_import_words::columns::booking_details;
use plantao_node_base::work;
use plantao_node_rules::clinic::agenda;
use plantao_node_rules::clinic::agenda::{Slot, needs_free_slot};
use plantao_node_rules::clinic::audit::{Action, Module, Object};
use plantao_node_rules::clinic::imports::{
    ImportSubject, LabelRegistrations, UnversionedMarkDetail, VersionAndMark, block_version_and_mark,
    current_import_subject, label_registrations, version_and_mark,
};
use plantao_node_rules::model::outcome::{ObjectKind, Resource};
use plantao_node_rules::rows::{AppointmentRow, Occupancy};
use plantao_node_rules::{rows, *};
use plantao_node_store::crypto::{self, SearchTerm};
use sha2::{Digest, Sha256};

/// Limit on the `SlotHolder`s that one finding lists.
const HOLDERS_MAX: usize = 32;
/// The last digits of a telephone number, which a new area code or a ninth digit leave as they are.
const PHONE_DIGITS: usize = 8;

/// An item as a source has it.
pub struct ItemQuery {
    pub id: [u8; 16],
    /// The unit to which the item would be written; `None` is the caller's own unit.
    pub unit: Option<UnitId>,
    /// Digest of the item's document, its bytes, or the details of a booking; may be empty.
    pub sha256: Vec<u8>,
    pub wanted: ItemToCompare,
}

/// The kind of an item, and what is compared besides its digest.
pub enum ItemToCompare {
    /// A patient. Each field may be empty.
    Patient {
        cpf: String,
        phone: String,
        name: String,
        birth_date: String,
    },
    Record {
        /// The patient to whom the item would belong, if the caller names one.
        patient: Option<PatientId>,
        nameless: Option<RecordWithoutId>,
    },
    Consent,
    Booking(ImportedBooking),
    Block {
        resource: Resource,
        during: Interval,
        reason: String,
    },
    /// An image or a document.
    File(ItemKind),
    Objection,
}

/// A record whose id derives from its content.
pub struct RecordWithoutId {
    pub patient: PatientId,
    pub kind: String,
    pub authored_at: ClusterTime,
    pub essence: Vec<u8>,
}

/// The cluster's data for an [`ItemQuery`]; `imports.proto` explains each field.
#[derive(Default)]
pub struct ItemComparison {
    pub id: [u8; 16],
    pub is_denied: bool,
    pub exists: bool,
    pub is_same: bool,
    pub is_changed_by_staff: bool,
    pub is_from_this_source: bool,
    pub version: u32,
    pub patient: Option<PatientId>,
    pub unit: Option<UnitId>,
    pub is_withdrawn: bool,
    /// Kind and time of a record.
    pub record: Option<(String, ClusterTime)>,
    pub cpf_holder: Option<PatientId>,
    pub slot: Option<Slot>,
    pub holders: Vec<SlotHolder>,
    pub named: LabelRegistrations,
    pub has_phone: Option<bool>,
    pub is_dismissed: bool,
    pub is_erased_person: bool,
    /// Similar records, each with whether its essence digest equals the query's.
    pub similar_records: Vec<(RecordId, bool)>,
}

/// A booking or a block that holds a part of a slot.
pub struct SlotHolder {
    pub id: AppointmentId,
    pub resource: Resource,
    pub is_block: bool,
    pub is_from_this_source: bool,
}

/// The findings in the order of the queries, and what the caller may do.
pub struct SourceComparison {
    pub findings: Vec<ItemComparison>,
    pub may_encaixe: bool,
    pub may_register_places: bool,
}

impl Imports<'_> {
    /// Compares the items without writing. An item that the caller may not write is denied; the others are still compared.
    ///
    /// # Errors
    /// This node has no keys, or cannot read its rows.
    pub(crate) async fn compare_items(
        &self,
        actor: &Actor,
        source: String,
        queries: Vec<ItemQuery>,
    ) -> Result<SourceComparison> {
        let _permit = self.acquire_permit()?;
        self.require_root_key()?;
        let rights = self.actors_by_role(actor)?;
        let comparer =
            ItemComparer { requests: self.without_forecast(), actor: *actor, rights: rights.clone(), source };
        let findings =
            work::blocking(move || queries.iter().map(|query| comparer.compare_item(query)).collect::<Result<_, _>>());
        Ok(SourceComparison {
            findings: findings.await.map_err(|_| Error::Damaged)??,
            may_encaixe: rights.has_permission(Module::Agenda, Action::Encaixe, None),
            may_register_places: rights.has_permission(Module::Directory, Action::Create, None),
        })
    }
}

struct ItemComparer {
    requests: Requests,
    actor: Actor,
    rights: ActorPerRole,
    source: String,
}

impl ItemComparer {
    fn view(&self) -> &dyn View {
        self.requests.view()
    }

    fn compare_item(&self, query: &ItemQuery) -> Result<ItemComparison> {
        let denied = ItemComparison { is_denied: true, ..ItemComparison::default() };
        let (id, may) = (query.id, |module, unit| self.rights.has_permission(module, Action::Create, unit));
        let (mut module, subject) = match &query.wanted {
            ItemToCompare::Patient { .. } => (Module::Patients, ImportSubject::Patient(PatientId::from_bytes(id))),
            ItemToCompare::Record { .. } => (Module::Records, ImportSubject::Record(RecordId::from_bytes(id))),
            ItemToCompare::Consent => (Module::Consents, ImportSubject::Consent(ConsentId::from_bytes(id))),
            ItemToCompare::Booking(_) => (Module::Agenda, ImportSubject::Booking(AppointmentId::from_bytes(id))),
            ItemToCompare::Block { .. } => (Module::Agenda, ImportSubject::Block(AppointmentId::from_bytes(id))),
            ItemToCompare::File(ItemKind::Image) => (Module::Images, ImportSubject::File(ImageId::from_bytes(id))),
            ItemToCompare::File(_) => (Module::Documents, ImportSubject::File(ImageId::from_bytes(id))),
            ItemToCompare::Objection if may(Module::Consents, query.unit) => {
                return self.compare_photo_objection(PatientId::from_bytes(id));
            }
            ItemToCompare::Objection => return Ok(denied),
        };
        let unit =
            if let ItemToCompare::Booking(booking) = &query.wanted { Some(booking.slot.unit) } else { query.unit };
        if !may(module, unit) {
            return Ok(denied);
        }
        let (subject, now) = self.read_version(subject, &query.wanted)?;
        let mut finding = ItemComparison { id: subject.id(), ..ItemComparison::default() };
        if now.version != 0 {
            (finding.exists, finding.version) = (true, now.version);
            finding.is_changed_by_staff = now.is_changed_by_staff();
            finding.is_from_this_source = self.is_from_this_source(&now)?;
        }
        let digest =
            if let ItemToCompare::Booking(booking) = &query.wanted { &booking.digest()[..] } else { &query.sha256 };
        let mut was_brought = Imports::new(&self.requests).was_in_former_cluster(subject, &now, digest)?;
        if let Some(origin) = now.mark.origin.as_ref().filter(|origin| origin.is_withdrawn && now.version == 0) {
            (finding.exists, finding.is_withdrawn, finding.is_changed_by_staff) = (true, true, true);
            (finding.is_same, finding.unit) = (was_brought || origin.source_digests.is_empty(), unit);
            finding.is_from_this_source = self.is_from_this_source(&now)?;
            finding.patient = if let ItemToCompare::Record { patient, .. } = query.wanted { patient } else { None };
            return Ok(finding);
        }

        match (subject, &query.wanted) {
            (ImportSubject::Patient(id), ItemToCompare::Patient { cpf, phone, name, birth_date }) => {
                finding.has_phone = default_if_erased(self.has_phone(id, now.version, phone))?;
                self.compare_patient(id, &now, query, &mut finding)?;
                finding.is_same |= was_brought;
                finding.named = label_registrations(self.view(), id)?;
                finding.cpf_holder = self.cpf_holder(id, cpf)?;
                let is_new = !finding.exists && !finding.named.is_erased && finding.named.others.is_empty();
                if is_new && !name.is_empty() && !cpf.is_empty() {
                    let (name, cpf, birth_date) = (name.clone(), cpf.clone(), birth_date.clone());
                    let person = DemographicsContent { name, cpf, birth_date, ..DemographicsContent::default() };
                    finding.is_erased_person =
                        PatientRegistry::new(&self.requests).is_erased_person(&person, Some(id))?;
                    finding.named.is_erased = finding.is_erased_person;
                }
                // Patients belong to all units.
                return Ok(finding);
            }
            (ImportSubject::Booking(id), ItemToCompare::Booking(booking)) => {
                self.compare_booking(id, &now, booking, &mut finding)?;
                if (finding.is_same || was_brought) && self.source_changed_details(id, &now, query)? {
                    (finding.is_same, was_brought) = (false, false);
                }
            }
            (ImportSubject::Record(item), ItemToCompare::Record { patient, nameless }) => {
                match nameless {
                    _ if now.version != 0 => self.compare_record(item, &now, query, &mut finding)?,
                    Some(nameless) => finding.similar_records = self.similar_records(nameless)?,
                    None => {}
                }
                if let Some(patient) = patient.filter(|_| !finding.is_same && !was_brought) {
                    finding.is_dismissed = Imports::new(&self.requests)
                        .is_dismissed(rows::HeldItemKey { patient, item }, &query.sha256)?;
                }
            }
            _ if now.version == 0 => {}
            (ImportSubject::Consent(id), _) => self.compare_consent(id, query, &mut finding)?,
            (ImportSubject::File(id), _) => module = self.compare_file(id, query, &mut finding)?,
            (ImportSubject::Block(_), wanted) => self.compare_block(&now, wanted, &mut finding)?,
            _ => {}
        }
        finding.is_same |= was_brought;
        Ok(if finding.unit.is_none() || may(module, finding.unit) { finding } else { denied })
    }

    /// Reads an item's version and import mark at one log index. If another import wrote between the two reads, its change would
    /// look like the staff's.
    fn read_version(&self, subject: ImportSubject, wanted: &ItemToCompare) -> Result<(ImportSubject, VersionAndMark)> {
        let read = |view: &dyn View| {
            let subject = current_import_subject(view, subject)?;
            let now = match (subject, wanted) {
                (ImportSubject::Block(id), ItemToCompare::Block { resource, .. }) => {
                    block_version_and_mark(view, id, *resource)?
                }
                _ => version_and_mark(view, subject)?,
            };
            Ok((subject, now))
        };
        let mut found = Err(Error::Damaged);
        self.requests.read_consistently(&mut |view| found = read(view).map_err(Error::State));
        found
    }

    fn is_from_this_source(&self, version_and_mark: &VersionAndMark) -> Result<bool> {
        Ok(version_and_mark.mark.source(self.view())?.is_some_and(|source| source == self.source))
    }

    fn compare_photo_objection(&self, patient: PatientId) -> Result<ItemComparison> {
        let exists = clinic::images::import_needs_consent(self.view(), patient)?;
        Ok(ItemComparison { id: *patient.as_bytes(), exists, patient: Some(patient), ..ItemComparison::default() })
    }

    fn compare_patient(
        &self,
        id: PatientId,
        now: &VersionAndMark,
        query: &ItemQuery,
        finding: &mut ItemComparison,
    ) -> Result {
        let Some(row) = rows::patient(self.view(), id)?.filter(|_| now.version != 0) else { return Ok(()) };
        (finding.patient, finding.unit, finding.is_withdrawn) = (Some(id), Some(row.unit), row.withdrawn_at.is_some());
        finding.is_same = matches_imported_or_current(now, |version| {
            let Some(kept) = rows::patient_version(self.view(), id, version)? else { return Ok(false) };
            Ok(has_digest(&self.requests.decrypt_demographics(id, version, &kept.content)?.document, query))
        })?;
        Ok(())
    }

    fn has_phone(&self, id: PatientId, version: u32, phone: &str) -> Result<Option<bool>> {
        let end = |phone: &str| phone.chars().rev().filter(char::is_ascii_digit).take(PHONE_DIGITS).collect::<String>();
        let mut ends = Vec::new();
        for version in [1, version].into_iter().filter(|_| !phone.is_empty()) {
            let Some(kept) = rows::patient_version(self.view(), id, version)? else { continue };
            let phones = self.requests.decrypt_demographics(id, version, &kept.content)?.phones;
            ends.extend(phones.iter().map(|own| end(own)));
        }
        Ok((!ends.is_empty()).then(|| ends.contains(&end(phone))))
    }

    /// Returns another patient who has this CPF. The registration that would cause a rejection is preferred to a duplicate that a
    /// cut-off unit registered.
    fn cpf_holder(&self, id: PatientId, cpf: &str) -> Result<Option<PatientId>> {
        if cpf.is_empty() {
            return Ok(None);
        }
        let token = self.requests.with_keys(|| self.requests.keyring().search_token(SearchTerm::Cpf, cpf))?;
        let own = rows::merged_registrations(self.view(), id)?;
        let holders = rows::patients_by_token(self.view(), &token, None, HOLDERS_MAX)?;
        let others = holders.into_iter().filter(|(holder, _)| !own.contains(holder));
        Ok(others.min_by_key(|(_, token)| !token.unique).map(|(holder, _)| holder))
    }

    fn compare_record(
        &self,
        id: RecordId,
        now: &VersionAndMark,
        query: &ItemQuery,
        finding: &mut ItemComparison,
    ) -> Result {
        let row = rows::record(self.view(), id)?.ok_or(Error::NotFound(ObjectKind::Record))?;
        (finding.patient, finding.unit) = (Some(row.patient), Some(row.unit));
        finding.is_withdrawn = row.withdrawn_in.is_some();
        finding.is_same = matches_imported_or_current(now, |version| {
            let Some(kept) = rows::record_version(self.view(), id, version)? else { return Ok(false) };
            let kind = crypto::FrameKind::Record;
            let document =
                self.requests.decrypt_for_patient(row.patient, id.as_bytes(), version, kind, &kept.content)?;
            Ok(has_digest(&document, query))
        })?;
        finding.record = Some((row.kind, row.authored_at));
        Ok(())
    }

    fn similar_records(&self, wanted: &RecordWithoutId) -> Result<Vec<(RecordId, bool)>> {
        let imports = Imports::new(&self.requests);
        let mut similar = Vec::new();
        for (id, row) in imports.records_at_time(wanted.patient, &wanted.kind, wanted.authored_at)? {
            let now = version_and_mark(self.view(), ImportSubject::Record(id))?;
            let is_ours = now.mark.import.is_none() || self.is_from_this_source(&now)?;
            if is_ours && self.rights.has_permission(Module::Records, Action::Create, Some(row.unit)) {
                let is_same = imports.was_in_former_cluster(ImportSubject::Record(id), &now, &wanted.essence)?
                    || default_if_erased(imports.has_fingerprint(id, &row, &wanted.essence))?;
                similar.push((id, is_same));
            }
        }
        let withdrawn = imports.withdrawn_in_former_cluster(wanted.patient, &wanted.essence)?;
        similar.extend(withdrawn.into_iter().map(|id| (id, true)));
        Ok(similar)
    }

    fn compare_consent(&self, id: ConsentId, query: &ItemQuery, finding: &mut ItemComparison) -> Result {
        let both = rows::consent(self.view(), id)?.zip(rows::consent_version(self.view(), id, 1)?);
        let (row, first) = both.ok_or(Error::NotFound(ObjectKind::Consent))?;
        (finding.patient, finding.unit) = (Some(row.patient), Some(row.unit));
        finding.is_withdrawn = row.revoked_at.is_some();
        let kind = crypto::FrameKind::Consent;
        let document = self.requests.decrypt_for_patient(row.patient, id.as_bytes(), 1, kind, &first.content);
        finding.is_same = default_if_erased(document.map(|document| has_digest(&document, query)))?;
        Ok(())
    }

    /// Compares a file. Returns the stored file's module, because the caller needs the permission for that module too.
    fn compare_file(&self, id: ImageId, query: &ItemQuery, finding: &mut ItemComparison) -> Result<Module> {
        let row = rows::image(self.view(), id)?.ok_or(Error::NotFound(ObjectKind::Image))?;
        (finding.patient, finding.unit, finding.version) = (row.patient, Some(row.unit), 1);
        finding.is_withdrawn = row.withdrawal.is_some();
        let is_same = || {
            let key = self.requests.data_key_of(row.owner())?.ok_or(Error::Damaged)?;
            let found = self.requests.decrypt_image_digests(&key, id, &row)?;
            let declared = self.requests.decrypt_image_metadata(&key, row.owner(), id, &row.content)?.sha256;
            Ok(!query.sha256.is_empty() && [found.sha256, found.export_sha256, declared].contains(&query.sha256))
        };
        finding.is_same = default_if_erased(is_same())?;
        Ok(row.category().module())
    }

    /// A block that the staff removed is reported as withdrawn, not as missing, or each nightly import would bring it back.
    fn compare_block(&self, now: &VersionAndMark, wanted: &ItemToCompare, finding: &mut ItemComparison) -> Result {
        let (Some(UnversionedMarkDetail::Block(written)), ItemToCompare::Block { resource, during, reason }) =
            (&now.mark.detail, wanted)
        else {
            return Ok(());
        };
        let all = agenda::overlapping_blocks(self.view(), written.resource, ALL_TIMES)?;
        let current = all.iter().find(|block| block.id == written.block.id);
        finding.unit = written.unit(self.view())?;
        finding.is_withdrawn = current.is_none() && (written.remove || finding.is_changed_by_staff);
        let Some(unit) = finding.unit.filter(|_| written.resource == *resource) else { return Ok(()) };
        for block in current.into_iter().chain([&written.block]).filter(|block| block.during == *during) {
            finding.is_same |=
                self.requests.decrypt_directory(unit, block.id.as_bytes(), &block.reason)?.name == *reason;
        }
        Ok(())
    }

    fn compare_booking(
        &self,
        id: AppointmentId,
        now: &VersionAndMark,
        wanted: &ImportedBooking,
        finding: &mut ItemComparison,
    ) -> Result {
        let row = rows::appointment(self.view(), id)?.filter(|_| now.version != 0);
        if let Some(row) = &row {
            (finding.patient, finding.unit, finding.slot) = (Some(row.patient), Some(row.slot.unit), Some(row.slot));
            finding.is_same =
                matches_imported_or_current(now, |version| self.matches_booking(id, row, version, wanted))?;
        }
        if needs_free_slot(row.as_ref(), &wanted.slot, wanted.state) {
            let is_encaixe = row.is_some_and(|row| row.slot == wanted.slot && row.encaixe.is_some());
            let places = [Resource::Practitioner(wanted.slot.practitioner), Resource::Room(wanted.slot.room)];
            // The patient's conflicts come first, because an encaixe cannot resolve them and the list may be truncated.
            let person = rows::merged_registrations(self.view(), wanted.patient)?.into_iter().map(Resource::Patient);
            for resource in person.chain(places.into_iter().filter(|_| !is_encaixe)) {
                self.add_slot_holders(id, resource, wanted.slot.interval, &mut finding.holders)?;
            }
            finding.holders.truncate(HOLDERS_MAX);
        }
        Ok(())
    }

    fn matches_booking(
        &self,
        id: AppointmentId,
        row: &AppointmentRow,
        version: u32,
        wanted: &ImportedBooking,
    ) -> Result<bool> {
        let Some(kept) = rows::appointment_version(self.view(), id, version)? else { return Ok(false) };
        Ok((kept.slot, kept.state) == (wanted.slot, wanted.state)
            && kept.confirmed_at.is_some() == wanted.details.is_confirmed
            && self.requests.booking_texts(id, row, &kept.corrections)? == wanted.details.texts)
    }

    /// Whether the source has changed the details of a booking. If staff have also changed the booking, no update applies the
    /// details and nobody can by hand, so the difference counts only until the booking is over.
    fn source_changed_details(&self, id: AppointmentId, now: &VersionAndMark, query: &ItemQuery) -> Result<bool> {
        if query.sha256.is_empty() {
            return Ok(false);
        }
        let Some(row) = rows::appointment(self.view(), id)? else { return Ok(false) };
        if now.is_changed_by_staff() && row.slot.interval.end <= self.requests.consensus().cluster_time() {
            return Ok(false);
        }
        let is_same = |version| {
            let whole = HiddenFields::new(&self.requests).document_at(Object::Appointment(id), version)?;
            // The caller's update would keep the columns that it cannot see.
            let mut shown = whole.clone();
            hide_columns(&self.actor, &mut shown);
            Ok([whole, shown].iter().any(|document| has_digest(booking_details(document).as_bytes(), query)))
        };
        Ok(!matches_imported_or_current(now, is_same)?)
    }

    fn add_slot_holders(
        &self,
        own: AppointmentId,
        resource: Resource,
        during: Interval,
        holders: &mut Vec<SlotHolder>,
    ) -> Result {
        let view = self.view();
        // Blocks come first, because an encaixe cannot resolve them either and the list may be truncated.
        for block in agenda::overlapping_blocks(view, resource, during)?.into_iter().take(HOLDERS_MAX) {
            let now = version_and_mark(view, ImportSubject::Block(block.id))?;
            let is_of_source = !now.is_changed_by_staff() && self.is_from_this_source(&now)?;
            holders.push(SlotHolder { id: block.id, resource, is_block: true, is_from_this_source: is_of_source });
        }
        let held = rows::agenda_index_entries(view, resource.into(), Occupancy::Held, during, None, HOLDERS_MAX + 1)?;
        for id in held.into_iter().map(|entry| entry.appointment).filter(|id| *id != own) {
            let now = version_and_mark(view, ImportSubject::Booking(id))?;
            let slot =
                |version| Ok::<_, ViewFault>(rows::appointment_version(view, id, version)?.map(|kept| kept.slot));
            let is_of_source = self.is_from_this_source(&now)? && slot(now.imported_version())? == slot(now.version)?;
            holders.push(SlotHolder { id, resource, is_block: false, is_from_this_source: is_of_source });
        }
        Ok(())
    }
}

/// Whether `is_same` holds for the last imported version or the current version. Content whose key is gone equals nothing.
fn matches_imported_or_current(now: &VersionAndMark, is_same: impl Fn(u32) -> Result<bool>) -> Result<bool> {
    let imported = now.imported_version();
    Ok(default_if_erased(is_same(imported))? || (imported != now.version && default_if_erased(is_same(now.version))?))
}

fn has_digest(document: &[u8], query: &ItemQuery) -> bool {
    Sha256::digest(document)[..] == query.sha256[..]
}
