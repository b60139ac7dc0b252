//! Plays the data protection officer and the manager in erasures, and checks what every node returns for the patients afterwards.

use super::{KeyRowCheck, PrivacyClients, now};
use crate::checks::Findings;
use crate::workload::PLAINTEXT_MARKER;
use anyhow::{Context, ensure};
use bytes::Bytes;
use futures_util::future::join_all;
use plantao_client::services::LINEARIZABLE;
use plantao_client::{Cluster, Error, Id};
use plantao_proto::public::v1::{self, ErasureStage};
use plantao_test_harness::seed::SeededRng;
use std::cell::RefCell;
use std::time::Duration;

/// 1940. The simulation begins in 1970, so a chart of that year has expired.
const LONG_AGO_MS: i64 = -946_771_200_000;
/// The share of erasure requests that stay unconfirmed, and (below) of those that are cancelled during their waiting period.
const UNCONFIRMED_PERCENT: u64 = 15;
const CANCELLED_PERCENT: u64 = 15;
/// Older unconfirmed requests are cancelled, because a cluster allows only fifty open requests.
const UNCONFIRMED_MAX: usize = 3;
/// The error code for an erased patient.
const ERASED_CODE: u32 = 1212;

/// A patient whose registration and record were both confirmed.
#[derive(Clone, Copy)]
struct Chart {
    patient: Id,
    record: Id,
    /// The number of the erasure that the officer requested for this patient.
    erasure: Option<u32>,
    /// Whether the cluster has reported the erasure as carried out.
    is_erased: bool,
}

pub(super) struct ErasureWorkload {
    rng: SeededRng,
    unit: Id,
    key_check: KeyRowCheck,
    charts: Vec<Chart>,
    due_at: Duration,
}

impl ErasureWorkload {
    pub(super) fn new(clients: &PrivacyClients, mut rng: SeededRng, unit: Id, key_check: KeyRowCheck) -> Self {
        Self { due_at: clients.random_due_time(&mut rng, 0, 10), rng, unit, key_check, charts: Vec::new() }
    }

    /// If a step is due, checks that the latest erased patient is unreadable, and requests another erasure.
    pub(super) async fn step_if_due(
        &mut self,
        clients: &mut PrivacyClients,
        findings: &RefCell<Findings>,
    ) -> anyhow::Result<()> {
        if now() < self.due_at {
            return Ok(());
        }
        let erasures = self.list_erasures(clients).await?;
        let mut unconfirmed = erasures.iter().filter(|erasure| erasure.stage() == ErasureStage::AwaitsManager);
        if let Some(v1::Erasure { number, .. }) = unconfirmed.nth(UNCONFIRMED_MAX) {
            clients.operator.cancel_erasure(v1::CancelErasureRequest { header: None, number: *number }).await?;
        }
        if let Some(chart) = self.charts.iter().rfind(|chart| chart.is_erased) {
            let is_shown = check_chart_reads_back(&clients.software, chart).await.iter().any(Result::is_ok);
            findings.borrow_mut().require(!is_shown, "erased", || format!("patient {} was shown", chart.patient));
        }
        let officer = clients.people.officer().await?;
        self.register_expired_patient(clients).await?;
        let patient = self.register_expired_patient(clients).await?;
        let patient_ids = vec![patient.to_wire()];
        let basis = v1::ErasureBasis::Expired.into();
        let number =
            officer.request_erasure(v1::RequestErasureRequest { header: None, patient_ids, basis }).await?.version;
        self.charts.last_mut().context("the patient has a chart")?.erasure = Some(number);
        if self.rng.with_probability(UNCONFIRMED_PERCENT) {
            return Ok(());
        }
        let manager = clients.people.manager().await?;
        self.key_check.allow_erasure(patient);
        manager.confirm_erasure(v1::ConfirmErasureRequest { header: None, number }).await?;
        if self.rng.with_probability(CANCELLED_PERCENT) {
            clients.operator.cancel_erasure(v1::CancelErasureRequest { header: None, number }).await?;
            self.key_check.forbid_erasure(patient);
            return Ok(());
        }
        self.due_at = clients.random_due_time(&mut self.rng, 10, 30);
        Ok(())
    }

    /// Fails until each confirmed erasure is carried out, and every member has purged its data after the newest erasure.
    pub(super) async fn check_finished(&mut self, clients: &PrivacyClients) -> anyhow::Result<()> {
        let erasures = self.list_erasures(clients).await?;
        if let Some(open) = erasures.iter().find(|erasure| erasure.stage() == ErasureStage::Waiting) {
            let v1::Erasure { number, minutes_left, awaited_units, .. } = open;
            anyhow::bail!("erasure {number} waits for {minutes_left} minutes and for {awaited_units:?}");
        }
        let Some(newest) = erasures.iter().find(|erasure| erasure.stage() == ErasureStage::Erased) else {
            return Ok(());
        };
        let request = v1::GetErasureReportRequest { read: Some(LINEARIZABLE), number: newest.number };
        for place in clients.operator.get_erasure_report(request).await?.places {
            let is_clean = !place.in_use || place.state() == v1::PlaceState::Clean;
            ensure!(is_clean, "{} has not purged after erasure {}", place.name, newest.number);
        }
        Ok(())
    }

    /// Checks that each node returns every chart that was not erased, and no erased chart.
    pub(super) async fn check_charts_on_all_nodes(
        &self,
        clients: &PrivacyClients,
        findings: &RefCell<Findings>,
    ) -> anyhow::Result<()> {
        let mut nodes = Vec::new();
        for address in clients.software.addresses() {
            nodes.push((
                address,
                clients.software.with_only_endpoint(address).context("a node is not among the endpoints")?,
            ));
        }
        let pairs = || nodes.iter().flat_map(|node| self.charts.iter().map(move |chart| (node, chart)));
        let answers = join_all(pairs().map(|((_, client), chart)| check_chart_reads_back(client, chart))).await;
        for (((address, _), chart), answers) in pairs().zip(answers) {
            let (check, is_right) = match &answers {
                [Err(patient), Err(record)] if chart.is_erased => {
                    let is_gone =
                        |error: &Error| error.code() == Some(ERASED_CODE) || matches!(error, Error::NotFound(_));
                    ("erased", is_gone(patient) && is_gone(record))
                }
                _ if chart.is_erased => ("erased", false),
                _ => ("kept", matches!(answers, [Ok(true), Ok(true)])),
            };
            let what = || format!("{address} answers {answers:?} for patient {} and their record", chart.patient);
            findings.borrow_mut().require(is_right, check, what);
        }
        Ok(())
    }

    /// Lists the newest erasures, and marks the charts of those that were carried out.
    async fn list_erasures(&mut self, clients: &PrivacyClients) -> anyhow::Result<Vec<v1::Erasure>> {
        let request = v1::ListErasuresRequest { read: Some(LINEARIZABLE), page: None };
        let erasures = clients.operator.list_erasures(request).await?.erasures;
        for erasure in erasures.iter().filter(|erasure| erasure.stage() == ErasureStage::Erased) {
            self.charts.iter_mut().for_each(|chart| chart.is_erased |= chart.erasure == Some(erasure.number));
        }
        Ok(erasures)
    }

    /// Registers a patient with an expired chart.
    async fn register_expired_patient(&mut self, clients: &PrivacyClients) -> anyhow::Result<Id> {
        let (patient, record) = (self.rng.next_id(), self.rng.next_id());
        let patient_id = patient.to_wire();
        let unit_id = self.unit.to_wire();
        let registration = v1::RegisterPatientRequest {
            header: None,
            patient_id: patient_id.clone(),
            unit_id: unit_id.clone(),
            demographics: Some(v1::Demographics { name: PLAINTEXT_MARKER.to_owned(), ..Default::default() }),
        };
        clients.software.register_patient(registration).await?;
        let note = v1::AddRecordRequest {
            header: None,
            record_id: record.to_wire(),
            patient_id,
            unit_id,
            kind: "Observation".to_owned(),
            authored_ms: LONG_AGO_MS,
            document: record_document(record),
        };
        clients.software.add_record(note).await?;
        self.charts.push(Chart { patient, record, erasure: None, is_erased: false });
        Ok(patient)
    }
}

/// Whether the patient and the record read back as they were written.
async fn check_chart_reads_back(client: &Cluster, chart: &Chart) -> [Result<bool, Error>; 2] {
    let read = Some(LINEARIZABLE);
    let patient_id = chart.patient.to_wire();
    let record_id = chart.record.to_wire();
    let patient = client.get_patient(v1::GetPatientRequest { read, patient_id, version: 0 }).await;
    let record = client.get_record(v1::GetRecordRequest { read, record_id, version: 0 }).await;
    let name = patient.map(|answer| answer.patient.and_then(|patient| patient.demographics).unwrap_or_default().name);
    [name.map(|name| name == PLAINTEXT_MARKER), record.map(|answer| answer.document == record_document(chart.record))]
}

fn record_document(record: Id) -> Bytes {
    format!("{{\"resourceType\":\"Observation\",\"id\":\"{record}\",\"note\":\"{PLAINTEXT_MARKER}\"}}").into()
}
