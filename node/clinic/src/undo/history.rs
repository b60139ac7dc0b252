//! The versions of one booking, with the reasons for its changes.

use super::Undo;
use crate::pipeline::frames::FrameBinding;
use crate::pipeline::read::sees_agenda_texts;
use crate::pipeline::{Error, Result, is_allowed};
use plantao_node_rules::clinic::agenda::BookingTexts;
use plantao_node_rules::clinic::audit::{Action, Module, Object};
use plantao_node_rules::model::outcome::ObjectKind;
use plantao_node_rules::rows::{AppointmentVersionRow, KeyOwner};
use plantao_node_rules::{Actor, AppointmentId, PatientId, RestoreId, UnitId, rows};
use plantao_node_store::crypto::{FrameKind, FrameOwner};

/// Limit on the versions in one response. A booking is usually moved only a few times.
const VERSIONS_MAX: usize = 500;

/// One version of a booking.
pub struct BookingVersion {
    pub version: u32,
    pub row: AppointmentVersionRow,
    /// The reason for this change. It is empty if none was given, or if the caller may not read patients.
    pub reason: String,
    /// The texts are empty if the caller may not read patients.
    pub texts: BookingTexts,
    /// Whether the booking is an encaixe with the reason that an import gives.
    pub is_imported_encaixe: bool,
}

/// The stored versions of a booking.
pub struct BookingHistory {
    pub patient: PatientId,
    /// The versions, newest first.
    pub versions: Vec<BookingVersion>,
    /// Whether earlier versions were not kept.
    pub older_missing: bool,
}

/// The reason of a restore is one text for all its bookings, in whichever units.
pub(super) fn restore_reason_binding(restore: &RestoreId, unit: UnitId) -> FrameBinding<'_> {
    FrameBinding { owner: FrameOwner::Unit(unit), object: restore.as_bytes(), version: 1, kind: FrameKind::Reason }
}

impl Undo<'_> {
    /// Returns every stored version of a booking. The read is audited, because it decrypts reasons.
    ///
    /// # Errors
    /// See [`Error`].
    pub(crate) async fn appointment_history(&self, actor: &Actor, id: AppointmentId) -> Result<BookingHistory> {
        let view = self.view();
        let row = rows::appointment(view, id)?;
        let unit = row.as_ref().map(|row| row.slot.unit);
        self.authorize_read(actor, Module::Agenda, unit, Object::Appointment(id), None).await?;
        let row = row.ok_or(Error::NotFound(ObjectKind::Appointment))?;
        self.audit_read(actor, Object::Appointment(id), Some(row.patient), Some(row.version)).await?;
        let mut versions = Vec::new();
        let mut oldest = row.version;
        for version in (1..=row.version).rev().take(VERSIONS_MAX) {
            let Some(kept) = rows::appointment_version(view, id, version)? else { break };
            oldest = version;
            // At this version, the booking belonged to another unit.
            if !is_allowed(actor, Module::Agenda, Action::Read, Some(kept.slot.unit)) {
                continue;
            }
            let (mut reason, mut texts) = Default::default();
            if sees_agenda_texts(actor, kept.slot.unit) {
                reason = self.reason_of_change(row.patient, id, version, &kept)?;
                texts = self.booking_texts(id, &row, &kept.corrections)?;
            }
            versions.push(BookingVersion {
                version: self.version_for_client(Object::Appointment(id), version),
                is_imported_encaixe: self.is_imported_encaixe(kept.slot.unit, id, kept.encaixe.as_ref()),
                row: kept,
                reason,
                texts,
            });
        }
        Ok(BookingHistory { patient: row.patient, versions, older_missing: oldest > 1 })
    }

    fn reason_of_change(
        &self,
        patient: PatientId,
        id: AppointmentId,
        version: u32,
        row: &AppointmentVersionRow,
    ) -> Result<String> {
        let text = match (row.restore, &row.reason) {
            (Some(restore), _) => self.reason_of_restore(restore)?,
            (None, Some(reason)) if row.reason_version == version => {
                self.decrypt_for_patient(patient, id.as_bytes(), version, FrameKind::Reason, reason)?
            }
            // The stored reason belongs to an earlier change, or it is unknown to which change it belongs.
            _ => return Ok(String::new()),
        };
        String::from_utf8(text).map_err(|_| Error::Damaged)
    }

    fn reason_of_restore(&self, id: RestoreId) -> Result<Vec<u8>> {
        let restore = rows::booking_restore(&**self.state(), id)?.ok_or(Error::Damaged)?;
        let key = self.data_key_of(KeyOwner::Unit(restore.unit))?.ok_or(Error::NotFound(ObjectKind::Unit))?;
        Ok(self.decrypt(&key, restore_reason_binding(&id, restore.unit), &restore.reason)?.to_vec())
    }
}
