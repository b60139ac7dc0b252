//! In a dry run, finds held items that an earlier import has stored anyway. Earlier versions guessed where this version asks, so
//! a clinic repeats its old exports as dry runs, and checks these items.

use super::intake::{Attachment, Item, Phase, Place, Who};
use super::labels::derived;
use super::ledger::Trouble;
use super::roster::Chart;
use super::run::Run;
use super::{ISSUES_MAX, StoredInDoubt, attachments};
use crate::error::Error;
use crate::id::{Id, LabelKind};
use futures_util::TryStreamExt;
use plantao_proto::public::v1::{self, ItemKind, list_appointments_request::Of};

/// The patients that an item of a chart or an agenda names.
pub(super) fn references(item: &Item) -> &[Who] {
    match item {
        Item::Record(record) => std::slice::from_ref(&record.patient),
        Item::Consent(consent) => std::slice::from_ref(&consent.patient),
        Item::Booking(booking) => booking.patient.as_slice(),
        Item::Attachment(file) => attachments::references(&file.owner),
        _ => &[],
    }
}

impl Run<'_> {
    /// Lists the cluster's objects for an item that is held with this error. A failed query only shortens the list.
    pub(super) async fn probe(&mut self, place: Place, item: &Item, trouble: &Trouble) {
        let (fault, mut suspects) = match trouble {
            _ if !self.network.options.is_dry_run || self.expected.is_some() || self.network.is_own_extract => return,
            _ if self.ledger.report.stored_in_doubt.len() >= ISSUES_MAX => return,
            Trouble::Unsure(unsure) => (unsure.fault, unsure.suspects.clone()),
            Trouble::Problem(problem) if problem.fault.is_held_back() || problem.fault.is_question() => {
                (problem.fault, Vec::new())
            }
            _ => return,
        };
        let references = references(item);
        if references.is_empty() && !matches!(item, Item::Booking(_) | Item::Attachment(_)) {
            return;
        }
        for who in references {
            if self.learn_labels(vec![who]).await.is_ok() {
                suspects.extend(self.suspects(place, who).await);
            }
        }
        suspects.sort_by_key(|chart| chart.patient);
        suspects.dedup();
        let Ok((phase, stored)) = Box::pin(self.stored_as(item, &suspects)).await else { return };
        for (id, patient_id) in stored {
            self.list_stored(place, phase, [id, patient_id], fault.number());
        }
    }

    pub(super) fn list_stored(&mut self, place: Place, phase: Phase, [id, patient_id]: [Id; 2], code: u32) {
        let stored = StoredInDoubt {
            file: self.ledger.file(place).to_owned(),
            line: place.line.into(),
            phase,
            id,
            patient_id,
            code,
        };
        let list = &mut self.ledger.report.stored_in_doubt;
        if list.len() < ISSUES_MAX && list.iter().all(|known| known.id != id) {
            list.push(stored);
        }
    }

    /// Returns the stored objects that correspond to an item, each with its patient.
    async fn stored_as(&mut self, item: &Item, suspects: &[Chart]) -> Result<(Phase, Vec<(Id, Id)>), Trouble> {
        let by_content = |kind, content: &[u8]| {
            suspects.iter().map(|chart| derived(kind, &[chart.patient.as_bytes(), content])).collect()
        };
        let (phase, kinds, own, labels): (_, &[ItemKind], _, Vec<String>) = match item {
            Item::Record(it) => {
                (Phase::Records, &[ItemKind::Record], (LabelKind::Record, &it.id), by_content("entry", it.identity()))
            }
            Item::Consent(it) => {
                (Phase::Records, &[ItemKind::Consent], (LabelKind::Consent, &it.id), by_content("entry", &it.document))
            }
            Item::Attachment(file @ Attachment { id, .. }) => {
                let labels = by_content("file", &self.open(file).await?.sha256);
                (Phase::Images, &[ItemKind::Image, ItemKind::Document], (LabelKind::Image, id), labels)
            }
            Item::Booking(booking) => return Ok((Phase::Appointments, self.stored_bookings(booking, suspects).await?)),
            _ => return Ok((Phase::Patients, Vec::new())),
        };
        let ids = if own.1.is_empty() {
            self.network.secret_ids(&labels).await?
        } else {
            vec![self.labels.own(own.0, own.1)]
        };
        let query =
            |id: Id, kind: ItemKind| v1::ItemQuery { kind: kind.into(), id: id.to_wire(), ..Default::default() };
        let queries = ids.iter().flat_map(|id| kinds.iter().map(|kind| query(*id, *kind))).collect();
        let findings = self.network.compare(queries).await?.into_iter().filter(|it| it.exists && !it.is_withdrawn);
        let stored = findings.filter_map(|it| Id::from_wire(&it.id).ok().zip(Id::from_wire(&it.patient_id).ok()));
        Ok((phase, stored.filter(|(_, patient)| suspects.iter().any(|chart| chart.patient == *patient)).collect()))
    }

    async fn stored_bookings(
        &mut self,
        booking: &super::intake::Booking,
        suspects: &[Chart],
    ) -> Result<Vec<(Id, Id)>, Error> {
        let (network, mut stored) = (self.network, Vec::new());
        if booking.id.is_empty() {
            for chart in suspects {
                let (of, from_ms) =
                    (Some(Of::PatientId(chart.patient.to_wire())), self.instant(chart.unit, booking.start));
                let request = v1::ListAppointmentsRequest {
                    read: Some(network.read),
                    of,
                    from_ms,
                    to_ms: from_ms + 1,
                    page: None,
                };
                stored.extend(network.cluster.appointments(request).try_collect::<Vec<_>>().await.unwrap_or_default());
            }
        } else {
            let appointment_id = self.labels.own(LabelKind::Appointment, &booking.id).to_wire();
            let request = v1::GetAppointmentRequest { read: Some(network.read), appointment_id, content: false };
            stored.extend(network.cluster.get_appointment(request).await?.appointment);
        }
        Ok(stored
            .into_iter()
            .filter_map(|it| Id::from_wire(&it.id).ok().zip(Id::from_wire(&it.patient_id).ok()))
            .collect())
    }
}
