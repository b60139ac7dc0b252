//! Exports all data about one person, page by page, for the clinician whom the data protection officer's request names.
//!
//! ```text
//! registrations ─► accesses ─► bookings ─► consents ─► records, each version ─► images ─► documents
//! ```
//! Only that request grants the permission here; units and consents do not matter. The accesses come early, so that they do not
//! list this export's own reads.
//!
//! The copy includes images whose consent was revoked, because they are still the patient's data. It omits withdrawn
//! records and files, which are often another patient's.

use super::Privacy;
use crate::audit::Audit;
use crate::audit::accesses::{AccessEventWithNames, AccessQuery, PAGE_MAX};
use crate::audit::dropped::{DroppedStretch, all_stretches};
use crate::images::Files;
use crate::outbox::OutboxRequests;
use crate::outbox::gaps::ResponseGap;
use crate::patients::PatientRegistry;
use crate::pipeline::lists::{bookings_of, consents_of, documents_of, images_of, records_of};
use crate::pipeline::{DecryptedPatient, DemographicsContent, Error, ImageContent, Result};
use crate::records::Records;
use crate::records::allergies::AllergyDenial;
use crate::records::chart::ChartRecord;
use futures_util::future::try_join_all;
use plantao_node_rules::clinic::agenda::BookingTexts;
use plantao_node_rules::clinic::audit::Object;
use plantao_node_rules::model::row::ViewResult;
use plantao_node_rules::rows::ImageRow;
use plantao_node_rules::security::dpo::{CopyRequestRow, privacy_case};
use plantao_node_rules::{rows, *};
use plantao_node_store::crypto::FrameKind;

const PAGE_ITEMS: usize = 500;
/// With one more of the largest items, a response stays below the message limit of 4 MiB.
const PAGE_BYTES: usize = 2 << 20;
/// Limit on the earlier versions of one registration or booking.
const EARLIER_MAX: usize = 100;
/// About the size of one earlier version of a booking.
const EARLIER_BYTES: usize = 1 << 10;
const SECTIONS: [PatientCopySection; 7] = [
    PatientCopySection::Registrations,
    PatientCopySection::Accesses,
    PatientCopySection::Bookings,
    PatientCopySection::Consents,
    PatientCopySection::Records,
    PatientCopySection::Images,
    PatientCopySection::Documents,
];

#[derive(Clone, Copy, PartialEq, Eq)]
enum PatientCopySection {
    Registrations,
    Accesses,
    Bookings,
    Consents,
    Records,
    Images,
    Documents,
}

/// An id with a version. For an access, the id holds its sequence number in the audit trail.
type ItemPosition = ([u8; 16], u32);

/// Where the next page begins.
#[derive(Clone, Copy, Default)]
pub struct PatientCopyCursor {
    section: u8,
    after: ItemPosition,
}

impl PatientCopyCursor {
    pub fn page_token(self) -> Vec<u8> {
        let (id, version) = self.after;
        [&[self.section][..], &id, &version.to_be_bytes()].concat()
    }

    /// An empty token is the beginning.
    pub fn parse(token: &[u8]) -> Option<Self> {
        let Some((section, rest)) = token.split_first() else { return Some(Self::default()) };
        let (id, version) = rest.split_first_chunk()?;
        let after = (*id, u32::from_be_bytes(version.try_into().ok()?));
        (usize::from(*section) < SECTIONS.len()).then_some(Self { section: *section, after })
    }
}

pub enum CopyItem {
    Patient(DecryptedPatient),
    Access(AccessEventWithNames),
    /// A booking with its document and its texts.
    Booking(AppointmentId, rows::AppointmentRow, Vec<u8>, BookingTexts),
    Consent(ConsentId, rows::ConsentRow, Vec<u8>),
    Record(ChartRecord),
    File(ImageId, ImageRow, ImageContent),
}

/// A version that was replaced.
pub enum EarlierVersion {
    Registration(ClusterTime, DemographicsContent),
    /// A booking's version with its texts.
    Booking(rows::AppointmentVersionRow, BookingTexts),
}

impl CopyItem {
    /// Returns the object, patient and version to audit for this item. Reading the accesses is not a read of the chart.
    fn object_to_audit(&self) -> Option<(Object, Option<PatientId>, u32)> {
        Some(match self {
            Self::Patient(open) => (Object::Patient(open.id), Some(open.id), open.version),
            Self::Access(_) => return None,
            Self::Booking(id, row, ..) => (Object::Appointment(*id), Some(row.patient), row.version),
            Self::Consent(id, row, _) => (Object::Consent(*id), Some(row.patient), row.version),
            Self::Record(ChartRecord { open, .. }) => (Object::Record(open.id), Some(open.row.patient), open.version),
            Self::File(id, row, _) => (row.category().audit_object(*id), row.patient, 1),
        })
    }
}

impl Privacy<'_> {
    /// Returns one page, and the next cursor. Each item is audited before it leaves the node.
    ///
    /// # Errors
    /// `Denied` unless the request permits it to this actor; or see [`Error`].
    pub async fn read_patient_copy(
        &self,
        actor: &Actor,
        number: u32,
        from: PatientCopyCursor,
    ) -> Result<(Vec<CopyItem>, Option<PatientCopyCursor>)> {
        let (actor, people) = Files::new(self).authorize_patient_copy(actor, number).await?;
        let page = self.blocking(move |requests| Privacy::new(requests).build_copy_page(&actor, &people, from));
        let (items, after) = page.await.map_err(|_| Error::Busy)??;
        let notes = items.iter().filter_map(CopyItem::object_to_audit);
        let notes = notes.map(|(object, patient, version)| self.audit_read(&actor, object, patient, Some(version)));
        try_join_all(notes.collect::<Vec<_>>()).await?;
        let section = from.section + u8::from(after.is_none());
        let next = PatientCopyCursor { section, after: after.unwrap_or_default() };
        Ok((items, (usize::from(section) < SECTIONS.len()).then_some(next)))
    }

    /// Returns the earlier versions of an item from [`Self::read_patient_copy`], newest first. A record's versions are items themselves.
    ///
    /// # Errors
    /// See [`Error`].
    pub fn earlier_versions(&self, item: &CopyItem) -> Result<Vec<EarlierVersion>> {
        let before = |version: u32| (1..version).rev().take(EARLIER_MAX);
        let mut earlier = Vec::new();
        match item {
            CopyItem::Patient(open) => {
                let row = rows::patient(self.view(), open.id)?.ok_or(Error::Erased)?;
                for version in before(open.version) {
                    let Some(kept) = rows::patient_version(self.view(), open.id, version)? else { continue };
                    let content = self.decrypt_patient(open.id, &row, version)?.content;
                    let content = DemographicsContent { document: Vec::new(), ..content };
                    earlier.push(EarlierVersion::Registration(kept.at, content));
                }
            }
            CopyItem::Booking(id, row, ..) => {
                for version in before(row.version) {
                    let Some(kept) = rows::appointment_version(self.view(), *id, version)? else { continue };
                    let texts = self.booking_texts(*id, row, &kept.corrections)?;
                    earlier.push(EarlierVersion::Booking(kept, texts));
                }
            }
            _ => {}
        }
        Ok(earlier)
    }

    /// Returns the copy's gaps and the patient's denial of allergies. Call it only after [`Self::read_patient_copy`] succeeded.
    ///
    /// # Errors
    /// The rows cannot be read.
    pub async fn patient_copy_warnings(&self, number: u32) -> Result<(Vec<ResponseGap>, Option<AllergyDenial>)> {
        let Some(patient) = privacy_case::<CopyRequestRow>(self.view(), number)?.map(|row| row.request.patient) else {
            return Ok(Default::default());
        };
        let mut gaps = Records::new(self).gaps_of_chart(patient).await?;
        let undecided = OutboxRequests::new(self).pending_warnings(patient)?;
        let duplicates = Records::new(self).allergies_of_duplicates(None, &gaps, &undecided).await?;
        gaps.extend(all_stretches(self.view())?.into_iter().map(DroppedStretch::gap));
        Ok((gaps, Records::new(self).allergy_denial(patient, &duplicates)?))
    }

    /// Builds one page. Also returns the page's last item if its section has more.
    fn build_copy_page(
        &self,
        actor: &Actor,
        people: &[PatientId],
        from: PatientCopyCursor,
    ) -> Result<(Vec<CopyItem>, Option<ItemPosition>)> {
        let section = SECTIONS[usize::from(from.section)];
        if section == PatientCopySection::Accesses {
            let (after_id, _) = from.after;
            let after_sequence = u64::try_from(u128::from_be_bytes(after_id)).unwrap_or(u64::MAX);
            let patient = *people.first().ok_or(Error::Erased)?;
            let query = AccessQuery { patient, since: ClusterTime::MIN, after_sequence };
            let found = Audit::new(self).named_accesses(&Actor { unit: None, ..*actor }, query)?;
            let last = found.last().filter(|_| found.len() == PAGE_MAX).map(|last| last.event.entry.sequence);
            let after = last.map(|last| (u128::from(last).to_be_bytes(), 0));
            return Ok((found.into_iter().map(CopyItem::Access).collect(), after));
        }
        let mut places = Vec::new();
        for patient in people {
            places.extend(item_positions(self.view(), section, *patient)?);
        }
        // The few registrations fit into one page, and keep the main one first.
        if section != PatientCopySection::Registrations {
            places.retain(|place| *place > from.after);
            places.sort_unstable();
        }
        let mut items = Vec::new();
        let mut bytes = 0;
        for place in &places {
            let (item, size) = self.read_copy_item(section, *place)?;
            items.push(item);
            bytes += size;
            if items.len() == PAGE_ITEMS || bytes > PAGE_BYTES {
                return Ok((items, Some(*place)));
            }
        }
        Ok((items, None))
    }

    /// Reads one item, and returns its approximate size too.
    fn read_copy_item(&self, section: PatientCopySection, (id, version): ItemPosition) -> Result<(CopyItem, usize)> {
        let view = self.view();
        Ok(match section {
            PatientCopySection::Registrations | PatientCopySection::Accesses => {
                let id = PatientId::from_bytes(id);
                let row = rows::patient(view, id)?.ok_or(Error::Erased)?;
                (CopyItem::Patient(PatientRegistry::new(self).decrypt_with_duplicates(id, &row)?), 0)
            }
            PatientCopySection::Bookings => {
                let id = AppointmentId::from_bytes(id);
                let row = rows::appointment(view, id)?.ok_or(Error::Erased)?;
                let document = self.booking_document(id, &row)?;
                let texts = self.booking_texts(id, &row, &row.corrections)?;
                let size = document.len() + EARLIER_BYTES * EARLIER_MAX.min(row.version as usize);
                (CopyItem::Booking(id, row, document, texts), size)
            }
            PatientCopySection::Consents => {
                let id = ConsentId::from_bytes(id);
                let (row, first) =
                    rows::consent(view, id)?.zip(rows::consent_version(view, id, 1)?).ok_or(Error::Erased)?;
                let document =
                    self.decrypt_for_patient(row.patient, id.as_bytes(), 1, FrameKind::Consent, &first.content)?;
                let size = document.len();
                (CopyItem::Consent(id, row, document), size)
            }
            PatientCopySection::Records => {
                let id = RecordId::from_bytes(id);
                let open = self.decrypt_record(id, rows::record(view, id)?.ok_or(Error::Erased)?, version)?;
                let size = open.document.len() + open.reason.len();
                (CopyItem::Record(Records::new(self).add_author_names(vec![open])?.pop().ok_or(Error::Damaged)?), size)
            }
            PatientCopySection::Images | PatientCopySection::Documents => {
                let id = ImageId::from_bytes(id);
                let row = rows::image(view, id)?.ok_or(Error::Erased)?;
                let key = self.data_key_of(row.owner())?.ok_or(Error::Erased)?;
                let content = self.decrypt_file_details(&key, id, &row)?;
                let size = content.remarks.len() + content.document().len();
                (CopyItem::File(id, row, content), size)
            }
        })
    }
}

fn item_positions(view: &dyn View, section: PatientCopySection, id: PatientId) -> ViewResult<Vec<ItemPosition>> {
    let in_use = |(id, row): (ImageId, ImageRow)| row.withdrawal.is_none().then_some((*id.as_bytes(), 1));
    Ok(match section {
        PatientCopySection::Registrations => vec![(*id.as_bytes(), 1)],
        PatientCopySection::Accesses => Vec::new(),
        PatientCopySection::Bookings => bookings_of(view, id)?.iter().map(|(id, _)| (*id.as_bytes(), 1)).collect(),
        PatientCopySection::Consents => consents_of(view, id)?.iter().map(|(id, _)| (*id.as_bytes(), 1)).collect(),
        PatientCopySection::Records => {
            let records = records_of(view, id)?.into_iter().filter(|(_, row)| row.withdrawn_in.is_none());
            records.flat_map(|(id, row)| (1..=row.version).map(move |version| (*id.as_bytes(), version))).collect()
        }
        PatientCopySection::Images => images_of(view, id)?.into_iter().filter_map(in_use).collect(),
        PatientCopySection::Documents => documents_of(view, id)?.into_iter().filter_map(in_use).collect(),
    })
}
