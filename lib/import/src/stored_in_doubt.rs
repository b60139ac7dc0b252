//! In a dry run, finds held items that an earlier import has stored anyway. Earlier versions guessed where this version asks, so
//! a clinic repeats its old exports as dry runs, and checks these items.

use super::client::item_query;
use super::labels::content_label;
use super::ledger::{ChartRef, ItemError, ItemResult};
use super::{DoubtfulStoredItem, ISSUES_MAX, ImportRun};
use crate::matching::references::patients_of_item;
use futures_util::TryStreamExt;
use plantao_client::error::Error;
use plantao_import_read::{Attachment, Booking, ExportPosition, Item, Phase};
use plantao_net::id::{Id, LabelKind};
use plantao_proto::public::v1::{self, ItemKind, list_appointments_request::Of};

impl ImportRun<'_> {
    /// Lists the cluster's objects for an item that is held with this error. A failed query only shortens the list.
    pub(super) async fn report_if_stored(&mut self, position: ExportPosition, item: &Item, error: &ItemError) {
        let (fault, mut possible_charts) = match error {
            _ if !self.client.options.is_dry_run || self.expected.is_some() || self.client.is_own_extract => return,
            _ if self.ledger.report.stored_in_doubt.len() >= ISSUES_MAX => return,
            ItemError::UncertainPatient(uncertain) => (uncertain.fault, uncertain.possible_charts.clone()),
            ItemError::Problem(problem) if problem.fault.is_about_identity() || problem.fault.needs_user_answer() => {
                (problem.fault, Vec::new())
            }
            _ => return,
        };
        let references = patients_of_item(item);
        if references.is_empty() && !matches!(item, Item::Booking(_) | Item::Attachment(_)) {
            return;
        }
        for who in references {
            if self.resolve_labels(vec![who]).await.is_ok() {
                possible_charts.extend(self.candidate_charts(position, who).await);
            }
        }
        possible_charts.sort_by_key(|chart| chart.patient);
        possible_charts.dedup();
        let Ok((phase, stored)) = Box::pin(self.find_stored_objects(item, &possible_charts)).await else { return };
        for (id, patient_id) in stored {
            self.add_stored_in_doubt(position, phase, [id, patient_id], fault.number());
        }
    }

    pub(super) fn add_stored_in_doubt(&mut self, position: ExportPosition, phase: Phase, ids: [Id; 2], code: u32) {
        let [id, patient_id] = ids;
        let file = self.ledger.file_name(position).to_owned();
        let list = &mut self.ledger.report.stored_in_doubt;
        if list.len() < ISSUES_MAX && list.iter().all(|known| known.id != id) {
            list.push(DoubtfulStoredItem { file, line: position.line.into(), phase, id, patient_id, code });
        }
    }

    /// Returns the stored objects that correspond to an item, each with its patient.
    async fn find_stored_objects(&mut self, item: &Item, charts: &[ChartRef]) -> ItemResult<(Phase, Vec<(Id, Id)>)> {
        let by_content = |kind, content: &[u8]| {
            charts.iter().map(|chart| content_label(kind, &[chart.patient.as_bytes(), content])).collect()
        };
        let (phase, kinds, (label_kind, own_id), labels): (_, &[ItemKind], _, Vec<String>) = match item {
            Item::Record(it) => {
                let labels = by_content("entry", it.identifying_document());
                (Phase::Records, &[ItemKind::Record], (LabelKind::Record, &it.id), labels)
            }
            Item::Consent(it) => {
                (Phase::Records, &[ItemKind::Consent], (LabelKind::Consent, &it.id), by_content("entry", &it.document))
            }
            Item::Attachment(file @ Attachment { id, .. }) => {
                let labels = by_content("file", &self.open_attachment(file).await?.sha256);
                (Phase::Images, &[ItemKind::Image, ItemKind::Document], (LabelKind::Image, id), labels)
            }
            Item::Booking(booking) => {
                return Ok((Phase::Appointments, self.stored_bookings(booking, charts).await?));
            }
            _ => return Ok((Phase::Patients, Vec::new())),
        };
        let ids = if own_id.is_empty() {
            self.client.keyed_ids_for_labels(&labels).await?
        } else {
            vec![self.labels.item_id(label_kind, own_id)]
        };
        let queries = ids.iter().flat_map(|id| kinds.iter().map(|kind| item_query(*kind, id.to_wire()))).collect();
        let findings = self.client.compare_items(queries).await?.into_iter().filter(|it| it.exists && !it.is_withdrawn);
        let stored = findings.filter_map(|it| Id::from_wire(&it.id).ok().zip(Id::from_wire(&it.patient_id).ok()));
        Ok((phase, stored.filter(|(_, patient)| charts.iter().any(|chart| chart.patient == *patient)).collect()))
    }

    async fn stored_bookings(&mut self, booking: &Booking, charts: &[ChartRef]) -> Result<Vec<(Id, Id)>, Error> {
        let client = self.client;
        let read = Some(client.read);
        let mut stored = Vec::new();
        if booking.id.is_empty() {
            for chart in charts {
                let of = Some(Of::PatientId(chart.patient.to_wire()));
                let from_ms = self.utc_ms_in_unit(chart.unit, booking.start);
                let request = v1::ListAppointmentsRequest { read, of, from_ms, to_ms: from_ms + 1, page: None };
                stored.extend(client.cluster.appointments(request).try_collect::<Vec<_>>().await.unwrap_or_default());
            }
        } else {
            let appointment_id = self.labels.item_id(LabelKind::Appointment, &booking.id).to_wire();
            let request = v1::GetAppointmentRequest { read, appointment_id, content: false };
            stored.extend(client.cluster.get_appointment(request).await?.appointment);
        }
        let ids = |it: &v1::Appointment| Id::from_wire(&it.id).ok().zip(Id::from_wire(&it.patient_id).ok());
        Ok(stored.iter().filter_map(ids).collect())
    }
}
