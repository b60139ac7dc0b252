//! The state that a clinic carries from one cluster to the next besides its items (docs/decisions/application.md).
//! `plantaod extract` writes these lines, and an import of its output reads them in stages.
//!
//! ```text
//! the first line:        which cluster it is from
//! before the patients:   zones, erased labels and tokens, what is remembered of each source
//! after all items:       origins, what is withdrawn or undone, notes of labels, blocks, held items
//! ```

use super::lines::{ExtractedHeldRecord, ExtractedStateLine as Line, Stage};
use super::removed::RemovedItems;
use crate::ImportRun;
use crate::batches::{HaltReason, PhaseResult};
use crate::client::ImportClient;
use crate::client::patient_query;
use crate::labels::{agenda_label, content_label, label_by_content};
use crate::ledger::ItemResult;
use crate::phases::bookings::blocks::PendingBlock;
use bytes::Bytes;
use data_encoding::{BASE64, HEXLOWER};
use plantao_fhir::zone::SourceZone;
use plantao_import_read::values::comparison_key;
use plantao_import_read::{Export, ExportPosition, Fault, PartReadError};
use plantao_net::id::{Id, LabelKind, uuid_or_label_id};
use plantao_proto::imports::COMPARED_MAX;
use plantao_proto::public::v1;
use serde_json::Value;
use std::ops::ControlFlow;
use std::sync::Arc;
use tokio::sync::mpsc;

/// The label whose secret id identifies a cluster, and is the same in all its timelines.
pub const CLUSTER_LABEL: &str = "network#";

/// Returns the labels that a source may have used for this patient. A cluster keeps only keyed digests, so `extract` tries each.
pub fn possible_patient_labels(who: &v1::Demographics, unit: Id) -> Vec<String> {
    let document: Value = serde_json::from_slice(&who.document).unwrap_or_default();
    let numbers = document["identifier"].as_array().into_iter().flatten().map(|identifier| &identifier["value"]);
    let mut labels = Vec::from_iter(numbers.chain([&document["id"]]).filter_map(Value::as_str).map(str::to_owned));
    let name = comparison_key(&who.name);
    let phone = String::from_iter(who.phones.iter().take(1).flat_map(|it| it.matches(char::is_numeric)));
    for other in [&who.birth_date, &who.cpf, &phone, ""] {
        let label = content_label("patient", &[name.as_bytes(), other.as_bytes()]);
        labels.extend([&who.cpf, &phone].map(|more| content_label("patient", &[label.as_bytes(), more.as_bytes()])));
        labels.push(label);
    }
    labels.push(agenda_label(unit, &name, &who.birth_date, &who.cpf));
    labels
}

/// Lines that are sent to the cluster together.
#[derive(Default)]
struct Batch {
    origins: v1::NoteOriginsRequest,
    blocks: Vec<PendingBlock>,
}

fn parse_uuid(text: &str) -> Result<Id, Fault> {
    text.parse().map_err(|_| Fault::Damaged)
}

fn parse_origin(kind: &str, item: &str, source: String, brought: &[String]) -> Result<v1::ItemOrigin, Fault> {
    let kind = v1::ItemKind::from_str_name(&format!("ITEM_KIND_{}", kind.to_uppercase())).ok_or(Fault::Damaged)?;
    let brought = brought.iter().map(|digest| from_hex(digest)).collect::<Result<_, _>>()?;
    Ok(v1::ItemOrigin { kind: kind.into(), id: parse_uuid(item)?.to_wire(), source, brought, ..Default::default() })
}

/// Returns the item without its unit and its record.
fn parse_held_item(item: &str, patient: &str, reason: &str) -> Result<v1::HeldItem, Fault> {
    let reason =
        v1::HeldReason::from_str_name(&format!("HELD_REASON_{}", reason.to_uppercase())).ok_or(Fault::Damaged)?;
    let (id, patient_id) = (parse_uuid(item)?.to_wire(), parse_uuid(patient)?.to_wire());
    Ok(v1::HeldItem { id, patient_id, reason: reason.into(), ..Default::default() })
}

fn parse_held_record(record: ExtractedHeldRecord) -> Result<v1::HeldRecord, Fault> {
    let document = BASE64.decode(record.base64.as_bytes()).map_err(|_| Fault::Damaged)?.into();
    Ok(v1::HeldRecord { kind: record.kind, authored_ms: record.authored_ms, document })
}

/// Returns the id if the line is a superseded consent. Both stages need such a line.
fn superseded_consent(line: Option<&Line>) -> Option<&str> {
    match line? {
        Line::Gone { kind, id, is_superseded: true, .. } if kind == "consent" => Some(id),
        _ => None,
    }
}

/// Whether the export is an extract of this cluster. If the cluster does not respond, the answer is yes, which replaces nothing.
pub(crate) async fn is_extract_of_cluster(client: &ImportClient, export: &Arc<Export>) -> bool {
    let export = Arc::clone(export);
    let first_line = tokio::task::spawn_blocking(move || {
        let mut first = None;
        let mut read = |_, line: &[u8]| {
            first = serde_json::from_slice(line).ok();
            ControlFlow::Break(())
        };
        export.visit_lines(export.extract_state_part_index()?, &mut read).ok().and(first)
    });
    let Ok(Some(Line::Cluster { id })) = first_line.await else { return false };
    client.secret_id(CLUSTER_LABEL.to_owned()).await.ok().is_none_or(|own| own.to_string() == id)
}

fn from_hex(text: &str) -> Result<Bytes, Fault> {
    HEXLOWER.decode(text.as_bytes()).map(Bytes::from).map_err(|_| Fault::Damaged)
}

impl ImportRun<'_> {
    /// Applies the carried lines of one stage. Does nothing unless the export is the output of `extract`.
    pub(crate) async fn apply_extracted_state(&mut self, stage: Stage) -> PhaseResult<()> {
        let Some(part) = self.export.extract_state_part_index() else { return Ok(()) };
        let (sender, mut lines) = mpsc::channel(COMPARED_MAX);
        let export = Arc::clone(&self.export);
        let reader = tokio::task::spawn_blocking(move || {
            export.visit_lines(part, &mut |number, line| {
                let line = serde_json::from_slice::<Line>(line).ok();
                let is_wanted = line.as_ref().map_or(Stage::AfterItems, Line::stage) == stage
                    || superseded_consent(line.as_ref()).is_some();
                let has_ended = is_wanted && sender.blocking_send((number, line)).is_err();
                if has_ended { ControlFlow::Break(()) } else { ControlFlow::Continue(()) }
            })
        });
        let mut batch = Batch::default();
        let mut position = ExportPosition { part, line: 0 };
        let mut removed = RemovedItems::default();
        while let Some((line, carried)) = lines.recv().await {
            position.line = line;
            if let Some(consent) = superseded_consent(carried.as_ref()).filter(|_| stage == Stage::BeforePatients) {
                self.objections.superseded.insert(consent.to_owned());
                continue;
            }
            if let Some(carried) = carried.as_ref().filter(|_| self.client.is_own_extract) {
                removed.add_line(position, carried);
            }
            let outcome = match carried {
                Some(carried) => Box::pin(self.apply_state_line(position, carried, &mut batch)).await,
                None => Err(Fault::Damaged.into()),
            };
            outcome.unwrap_or_else(|error| self.ledger.add_issue(position, error));
            let v1::NoteOriginsRequest { origins, erased_labels, erasure_tokens, .. } = &batch.origins;
            if origins.len() + erased_labels.len() + erasure_tokens.len() >= COMPARED_MAX {
                self.send_origins(position, &mut batch).await;
            }
        }
        reader.await.unwrap_or(Err(PartReadError { part, fault: Fault::Damaged })).map_err(HaltReason::Interrupted)?;
        Box::pin(self.report_removed(removed)).await?;
        self.send_origins(position, &mut batch).await;
        Box::pin(self.import_blocks(batch.blocks)).await
    }

    async fn send_origins(&mut self, position: ExportPosition, batch: &mut Batch) {
        let request = std::mem::take(&mut batch.origins);
        if request != v1::NoteOriginsRequest::default() {
            self.client.record_origins(request).await.unwrap_or_else(|error| self.ledger.add_issue(position, error));
        }
    }

    fn resolve_extracted_unit(&self, name: &str) -> Result<Id, Fault> {
        let directory = &self.directory;
        let unit = directory.unit_labels.get(name).copied().unwrap_or_else(|| uuid_or_label_id(LabelKind::Unit, name));
        directory.units.contains_key(&unit).then_some(unit).ok_or(Fault::UnknownReference { field: "unit" })
    }

    async fn apply_state_line(&mut self, position: ExportPosition, line: Line, batch: &mut Batch) -> ItemResult<()> {
        let client = self.client;
        match line {
            Line::Cluster { .. } | Line::Withdrawn { .. } | Line::Undone { .. } => {}
            Line::Zone { unit, zone: name } => {
                let unit = self.resolve_extracted_unit(&unit)?;
                let zone = SourceZone::from_iana_name(&name).ok_or(Fault::Damaged)?;
                if self.directory.zones.insert(unit, zone).is_none() {
                    let zone = Some(v1::UnitZone { unit_id: unit.to_wire(), name });
                    let request = v1::SetUnitZoneRequest { header: None, zone };
                    client.write(|cluster| cluster.set_unit_zone(request)).await?;
                }
            }
            Line::FileByContent { id: file } => drop(self.known_by_content.insert(parse_uuid(&file)?)),
            Line::FileResource { id, document } => drop(self.file_resources.insert(parse_uuid(&id)?, document.into())),
            Line::Block { id: block, unit, resource, is_room, start_ms, end_ms, reason } => {
                let kind = if is_room { v1::ResourceKind::Room } else { v1::ResourceKind::Practitioner };
                let resource = parse_uuid(&resource)?;
                let owner = Some(v1::Resource { kind: kind.into(), id: resource.to_wire() });
                let block = v1::Block { id: parse_uuid(&block)?.to_wire(), resource: owner, start_ms, end_ms, reason };
                let (unit, is_cancelled) = (self.resolve_extracted_unit(&unit)?, false);
                batch.blocks.push(PendingBlock::new(position, unit, resource, block, is_cancelled));
            }
            Line::Erased { label } => batch.origins.erased_labels.push(label),
            // The cluster has its own keys, and must not hide the patients whom only the other timeline has erased.
            Line::ErasureKey { .. } | Line::ErasureToken { .. } if client.is_own_extract => {}
            Line::ErasureKey { key } => batch.origins.erasure_keys.push(from_hex(&key)?),
            Line::ErasureToken { token } => batch.origins.erasure_tokens.push(from_hex(&token)?),
            Line::Source { name, notes, open_titles } => {
                let request =
                    v1::GetSourceRequest { read: Some(client.read), name: name.clone(), ..Default::default() };
                let stored = client.call_cluster(client.cluster.get_source(request)).await?;
                if stored.notes.is_empty() && stored.open_titles.is_empty() {
                    let request =
                        v1::NoteSourceRequest { name, notes: notes.into(), open_titles, ..Default::default() };
                    client.write(|cluster| cluster.note_source(request)).await?;
                }
            }
            Line::Origin { kind, id: item, source, label, brought, changed_by_staff } => {
                let label = label.unwrap_or_default();
                let origin = parse_origin(&kind, &item, source, &brought)?;
                batch.origins.origins.push(v1::ItemOrigin { label, is_changed_by_staff: changed_by_staff, ..origin });
            }
            Line::Gone { kind, id: item, source, brought, by_content, is_superseded } => {
                let mut origin = parse_origin(&kind, &item, source, &brought)?;
                if let Some(digest) = origin.brought.last().filter(|_| by_content) {
                    match origin.kind() {
                        v1::ItemKind::Record => origin.label = HEXLOWER.encode(digest),
                        _ => origin.id = client.secret_id(label_by_content(digest)).await?.to_wire(),
                    }
                }
                batch.origins.origins.push(v1::ItemOrigin { is_withdrawn: !is_superseded, is_superseded, ..origin });
            }
            Line::Noted { label, patient } => {
                // The label may lead to a patient only through an origin that has not been sent yet.
                self.send_origins(position, batch).await;
                let finding = client.compare_item(patient_query(client.secret_id(label).await?)).await?;
                client.link_label(&finding, parse_uuid(&patient)?).await?;
            }
            Line::Held { id: item, patient, unit, reason, record } => {
                let held = parse_held_item(&item, &patient, &reason)?;
                let unit_id = self.resolve_extracted_unit(&unit)?.to_wire();
                let record = record.map(parse_held_record).transpose()?;
                client.store_held_items(vec![v1::HeldItem { unit_id, record, ..held }]).await?;
            }
        }
        Ok(())
    }
}
