//! Answers a program's selection. Every object passes the same check and the same decryption, however it was found.

use super::document::type_of_record;
use super::selection::{
    ChartQuery, PageOrCount, PatientQuery, ResourceType, SelectedContent, SelectedObject, Selection, SelectionPage,
    id_of,
};
use super::walk::SelectionScan;
use super::{Programs, candidates, changes};
use crate::calls::Calls;
use crate::calls::reach::{ObjectAccessFacts, reaches_patient};
use crate::drafts::hidden_fields::HiddenFields;
use crate::drafts::search_tokens::SearchTokens;
use crate::outbox::OutboxRequests;
use crate::outbox::gaps::ResponseGap;
use crate::patients::PatientRegistry;
use crate::pipeline::{Error, ImageContent, Result};
use crate::records::Records;
use futures_util::future::{BoxFuture, try_join_all};
use plantao_node_base::work::blocking;
use plantao_node_rules::clinic::audit::{Module, Object};
use plantao_node_rules::clinic::images;
use plantao_node_rules::model::outcome::{ObjectKind, Resource};
use plantao_node_rules::{Actor, AppointmentId, ConsentId, ImageId, PatientId, RecordId, UnitId, rows};
use plantao_node_store::crypto::FrameKind;

impl Programs<'_> {
    /// Returns one page of a selection. The caller must have made the node catch up.
    pub(crate) fn select(
        &self,
        actor: Actor,
        selection: Selection,
        extent: PageOrCount,
    ) -> BoxFuture<'_, Result<SelectionPage>> {
        Box::pin(async move {
            let _permit = self.acquire_permit()?;
            let mut page = match selection {
                Selection::One(kind, id) => {
                    let objects = vec![self.select_one(&actor, kind, id).await?];
                    SelectionPage { objects, ..SelectionPage::default() }
                }
                _ => self.select_many(actor, selection, extent).await?,
            };
            let reads = page.objects.iter().filter_map(|one| one.read);
            let notes =
                reads.map(|(object, patient, version)| self.audit_read(&actor, object, Some(patient), Some(version)));
            try_join_all(notes.collect::<Vec<_>>()).await?;
            if matches!(extent, PageOrCount::Count) {
                page.objects.clear();
            }
            Ok(page)
        })
    }

    async fn select_one(&self, actor: &Actor, kind: ResourceType, id: [u8; 16]) -> Result<SelectedObject> {
        let record = Object::Record(RecordId::from_bytes(id));
        let file = ImageId::from_bytes(id);
        let object = match kind {
            ResourceType::Patient => Object::Patient(PatientId::from_bytes(id)),
            ResourceType::Appointment => Object::Appointment(AppointmentId::from_bytes(id)),
            ResourceType::Consent => Object::Consent(ConsentId::from_bytes(id)),
            ResourceType::Document => {
                rows::image(self.view(), file)?.map_or(record, |row| row.category().audit_object(file))
            }
            ResourceType::Record(_) => record,
        };
        let (_, what) = kind.module_and_kind();
        let found =
            self.decrypt_selected(actor, object, Calls::new(self).authorize_object(actor, object, what).await?)?;
        if found.kind == kind { Ok(found) } else { Err(Error::NotFound(what)) }
    }

    async fn select_many(&self, actor: Actor, selection: Selection, extent: PageOrCount) -> Result<SelectionPage> {
        let time = rows::audit_head(self.view())?.last_time.unwrap_or_default();
        let mut page = SelectionPage { time, ..SelectionPage::default() };
        let mut indexed = None;
        match &selection {
            Selection::PatientQuery(asked) if *asked != PatientQuery::default() => {
                indexed = Some(self.patients_for_program(asked).await?)
            }
            Selection::ChartQuery(ChartQuery { patient: None, .. }) => {
                self.authorize_list(&actor, Module::Documents, actor.unit).await?;
                page.gaps = OutboxRequests::new(self).gaps_of_cluster(actor.unit)?;
            }
            Selection::ChartQuery(ChartQuery { patient: Some(patient), only, .. }) => {
                let module = only.map(ResourceType::module_and_kind).map_or(Module::Records, |(module, _)| module);
                self.authorize_and_audit_list(&actor, *patient, module).await?;
                page.gaps = self.gaps_for_program(&actor, *patient).await?;
            }
            Selection::BookingQuery(asked) => {
                let mut unit = asked.unit.or(actor.unit);
                self.authorize_list(&actor, Module::Agenda, unit).await?;
                for resource in candidates::queried_resources(asked) {
                    unit = Some(self.unit_of_resource(resource)?);
                    self.authorize_list(&actor, Module::Agenda, unit).await?;
                }
                if let Some(patient) = asked.patient {
                    self.authorize_and_audit_list(&actor, patient, Module::Agenda).await?;
                }
                page.gaps = OutboxRequests::new(self).gaps_of_cluster(unit)?;
            }
            Selection::Changes { since: Some(since) } if changes::is_recovered_since(self.view(), *since)? => {
                return Ok(SelectionPage { is_recovered_since: true, ..page });
            }
            Selection::Changes { .. } => page.gaps = OutboxRequests::new(self).gaps_of_cluster(None)?,
            _ => {}
        }
        let walk = SelectionScan::new(self.requests.clone(), actor, selection, indexed, page);
        let mut page = blocking(move || walk.run(extent)).await.map_err(|_| Error::Damaged)??;
        for (patient, is_lacking) in page.charts.iter_mut().filter(|(_, is_lacking)| !**is_lacking) {
            let gaps = self.gaps_for_program(&actor, *patient).await?;
            if gaps.contains(&ResponseGap::Unindexed) {
                page.gaps.push(ResponseGap::Unindexed);
                break;
            }
            use ResponseGap::{CutOff, SilentUnit, Undelivered};
            *is_lacking = gaps.iter().any(|gap| !matches!(gap, SilentUnit { .. } | Undelivered { .. } | CutOff { .. }));
        }
        Ok(page)
    }

    /// Returns a chart's gaps, without duplicates beyond the program's reach. A program could otherwise register a namesake to
    /// learn who is a patient elsewhere.
    async fn gaps_for_program(&self, actor: &Actor, patient: PatientId) -> Result<Vec<ResponseGap>> {
        let mut gaps = Vec::new();
        for gap in Records::new(self).gaps_of_chart(patient).await? {
            if let ResponseGap::Duplicates(others) = &gap {
                let reached = others.iter().map(|id| reaches_patient(self.view(), actor, *id));
                if !reached.collect::<Result<Vec<_>, _>>()?.contains(&true) {
                    continue;
                }
            }
            gaps.push(gap);
        }
        Ok(gaps)
    }

    /// Even an empty list or a count reveals something about a patient, so it is audited as a read.
    async fn authorize_and_audit_list(&self, actor: &Actor, patient: PatientId, module: Module) -> Result {
        let object = if module == Module::Agenda { Object::Patient(patient) } else { Object::Many };
        self.authorize_read(actor, module, actor.unit, object, Some(patient)).await?;
        if Calls::new(self).authorize_object(actor, Object::Patient(patient), ObjectKind::Patient).await?.is_gone {
            return Err(Error::Erased);
        }
        self.audit_read(actor, object, Some(patient), Some(0)).await
    }

    fn unit_of_resource(&self, resource: Resource) -> Result<UnitId> {
        match resource {
            Resource::Practitioner(id) => {
                Ok(rows::practitioner(self.view(), id)?.ok_or(Error::NotFound(ObjectKind::Practitioner))?.unit)
            }
            Resource::Room(id) => Ok(rows::room(self.view(), id)?.ok_or(Error::NotFound(ObjectKind::Room))?.unit),
            Resource::Patient(_) => Err(Error::NotFound(ObjectKind::Unit)),
        }
    }

    /// Decrypts a selected object. Missing rows give `Error::Erased`, because only an erasure removes the rows behind an
    /// `ObjectAccessFacts`.
    pub(super) fn decrypt_selected(
        &self,
        actor: &Actor,
        object: Object,
        head: ObjectAccessFacts,
    ) -> Result<SelectedObject> {
        let view = self.view();
        let id = id_of(object);
        let gone = |kind| SelectedObject { kind, id, changed_at: None, content: SelectedContent::Gone, read: None };
        let (kind, version, changed_at, content) = match object {
            Object::Patient(_) if head.is_gone => return Ok(gone(ResourceType::Patient)),
            Object::Patient(id) => {
                let row = rows::patient(view, id)?.ok_or(Error::Erased)?;
                let at = rows::patient_version(view, id, row.version)?.ok_or(Error::Erased)?.at;
                let open = PatientRegistry::new(self).decrypt_with_duplicates(id, &row)?.without_hidden_columns(actor);
                (ResourceType::Patient, row.version, at, SelectedContent::Patient(open))
            }
            Object::Appointment(id) => {
                let row = rows::appointment(view, id)?.ok_or(Error::Erased)?;
                let document = HiddenFields::new(self).visible_document(actor, id, &row)?;
                let texts = self.booking_texts(id, &row, &row.corrections)?;
                let kind = ResourceType::Appointment;
                (kind, row.version, row.changed_at, SelectedContent::Booking { row, document, texts })
            }
            Object::Record(id) => {
                let row = rows::record(view, id)?.ok_or(Error::Erased)?;
                let version = row.version;
                let open = self.decrypt_record(id, row, version)?;
                let kind = type_of_record(&open.row.kind, &open.document);
                (kind, version, open.written_at, SelectedContent::Record(open))
            }
            Object::Consent(id) => {
                let row = rows::consent(view, id)?.ok_or(Error::Erased)?;
                let at = rows::consent_version(view, id, row.version)?.ok_or(Error::Erased)?.at;
                let frame = rows::consent_version(view, id, 1)?.ok_or(Error::Erased)?.content;
                let document = self.decrypt_for_patient(row.patient, id.as_bytes(), 1, FrameKind::Consent, &frame)?;
                (ResourceType::Consent, row.version, at, SelectedContent::Consent(row, document))
            }
            Object::Image(id) | Object::Document(id) => {
                let row = rows::image(view, id)?.ok_or(Error::Erased)?;
                let content = self.metadata_if_readable(id, &row)?;
                let newer = SearchTokens::new(self).replacement_of(id, &row)?;
                let newer = newer.map(|newer| rows::image(view, newer)).transpose()?.flatten();
                let at = newer.as_ref().unwrap_or(&row).committed_at;
                (ResourceType::Document, 1, at, SelectedContent::File(row, content))
            }
            _ => return Err(Error::Denied),
        };
        let read = Some((object, head.patient, version));
        let changed_at = Some(changed_at);
        Ok(if head.is_gone { gone(kind) } else { SelectedObject { kind, id, changed_at, content, read } })
    }

    fn metadata_if_readable(&self, id: ImageId, row: &rows::ImageRow) -> Result<Option<ImageContent>> {
        if images::file_read_rejection(self.view(), row, self.consensus().applied_progress().time)?.is_some() {
            return Ok(None);
        }
        let key = self.data_key_of(row.owner())?.ok_or(Error::Erased)?;
        self.decrypt_file_details(&key, id, row).map(Some)
    }
}
