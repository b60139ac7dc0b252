//! The patient phase: it indexes the patients of the files, and then matches each one to a chart.

use super::arrival::{Arrival, Ending, Number};
use super::directory::REMEMBERED_MAX;
use super::intake::{Fault, Item, Mention, Patient, Phase, Place};
use super::labels::short;
use super::ledger::{Change, Kind, Outcome, Trouble};
use super::network::{concurrently, shown};
use super::newcomers::NEWCOMERS_MAX;
use super::roster::{Chart, Standing};
use super::run::{Batches, Halt, Run};
use super::{ISSUES_MAX, ITEMS_AT_ONCE, holds};
use crate::error::Error;
use crate::id::Id;
use futures_util::FutureExt;
use plantao_message::code;
use plantao_proto::public::v1;

/// From this many patients on, the first pass takes long enough to need its own progress display.
const SURVEY_SHOWN_MIN: u64 = 50_000;

impl Run<'_> {
    /// Fills the index of the files' patients.
    pub(super) async fn survey_patients(&mut self) -> Result<(), Halt> {
        let count = self.export.count(Phase::Patients);
        self.roster.reserve(usize::try_from(count).unwrap_or(0));
        let is_long = count >= SURVEY_SHOWN_MIN;
        if is_long {
            self.ledger.begin(Phase::Patients);
        }
        let mut batches = Batches::read(&self.export, Phase::Patients);
        while let Some(entries) = batches.next().await? {
            if is_long {
                self.ledger.advance(entries.len());
            }
            for entry in entries {
                let Ok(Item::Patient(patient)) = entry.item else { continue };
                let is_replaced = self.merges.read(entry.place, &patient);
                if let Some(twin) = self.roster.add(entry.place, &patient, is_replaced) {
                    self.ledger.duplicate(entry.place, self.ledger.name(twin));
                }
                if !self.decisions.unused.is_empty() {
                    let line = self.ledger.name(entry.place);
                    for key in [&patient.id, &format!("{line}#{}", patient.id), &line] {
                        self.decisions.unused.remove(key.as_str());
                    }
                }
                if let Some(Mention::Id(unit)) = patient.unit
                    && self.directory.of_patients.len() < REMEMBERED_MAX
                {
                    self.directory.of_patients.insert(unit);
                }
            }
        }
        Ok(())
    }

    pub(super) async fn patients(&mut self) -> Result<(), Halt> {
        let (network, mut newcomers) = (self.network, Vec::new());
        let mut batches = self.begin(Phase::Patients);
        while let Some(items) = self.next(&mut batches).await? {
            let mut arrivals = Vec::new();
            for (place, item) in items {
                let Item::Patient(patient) = item else { continue };
                match self.arrival(place, patient) {
                    Ok(arrival) => arrivals.push(arrival),
                    Err(outcome) => self.ledger.count(Kind::Patient, place, outcome),
                }
            }
            let labels: Vec<String> = arrivals.iter().map(|arrival| arrival.named.clone()).collect();
            let ids = match network.secret_ids(&labels).await {
                Err(Error::Denied(_)) => {
                    arrivals
                        .iter()
                        .for_each(|it| self.ledger.count(Kind::Patient, it.place, Err(Fault::Denied.into())));
                    continue;
                }
                ids => ids?,
            };
            let findings =
                network.compare(arrivals.iter().zip(ids).map(|(it, id)| it.first_query(id, network)).collect()).await?;
            let mut known = Vec::new();
            for (arrival, finding) in arrivals.into_iter().zip(findings) {
                let waits = newcomers.len() < NEWCOMERS_MAX && self.is_newcomer(&arrival, &finding);
                if waits { &mut newcomers } else { &mut known }.push((arrival, finding));
            }
            self.settle_arrivals(known).await;
        }
        match Box::pin(self.find_lookalikes(&mut newcomers)).await {
            Err(Trouble::Call(error)) => return Err(error.into()),
            // If the cluster is unreachable, each unmatched patient fails individually.
            Ok(()) | Err(_) => self.settle_arrivals(newcomers).await,
        }
        self.send_holds().await
    }

    async fn settle_arrivals(&mut self, arrivals: Vec<(Arrival, v1::ItemFinding)>) {
        let network = self.network;
        let jobs = arrivals.into_iter().map(|(arrival, finding)| arrival.settle(network, finding).boxed());
        for (arrival, outcome) in concurrently(jobs.collect(), ITEMS_AT_ONCE).await {
            self.arrived(arrival, outcome).await;
        }
    }

    /// Prepares a patient for matching. `Err` has the outcome of a line that needs no call.
    fn arrival(&mut self, place: Place, patient: Patient) -> Result<Arrival, Outcome> {
        let label = self.roster.label(&patient);
        if let Some(first) = self.roster.take_up(&label) {
            if matches!(first.chart(), Err(Trouble::Erased)) {
                return Err(Err(Trouble::Erased));
            }
            let is_copy = first.document == short(&[&patient.document]);
            let is_harmless = is_copy && (first.place.part != place.part || patient.id.is_empty());
            let duplicate =
                Trouble::About(Fault::Duplicate { first: first.place.line.into() }, self.ledger.name(first.place));
            return Err(if is_harmless { Ok(Change::Unchanged) } else { Err(duplicate) });
        }
        let unit = self.unit_of(place, patient.unit.as_ref()).map_err(|fault| Err(fault.into()))?;
        let key = self.key_of(place, &patient);
        let decisions = &self.network.options.decisions;
        let decision = decisions.get(&key).or(decisions.get(&patient.id)).copied();
        let is_shared = self.roster.is_shared(&patient.cpf, &label);
        let Patient { id, name, social_name, cpf, birth_date, phones, email, document, .. } = patient;
        let social_name = Some(social_name).filter(|name| !name.is_empty());
        let who = v1::Demographics { name, cpf, phones, email, birth_date, document, social_name, death: None };
        let mut arrival = Arrival::new(place, self.labels.named(&label), unit, who);
        (arrival.label, arrival.key, arrival.decision, arrival.has_id) = (label, key, decision, !id.is_empty());
        arrival.export = Some(self.export.clone());
        arrival.ending = match self.ledger.is_open_line(place) {
            _ if self.memory.may_be_cut(place) => Ending::Lost,
            true => Ending::Open,
            false => Ending::Whole,
        };
        if is_shared {
            arrival.set_cpf_aside();
        }
        Ok(arrival)
    }

    /// Returns the patient's key, `FILE:LINE`. If a Bundle has several patients on one line, the key includes the id.
    fn key_of(&self, place: Place, patient: &Patient) -> String {
        let line = self.ledger.name(place);
        if self.roster.is_crowded(place) { format!("{line}#{}", patient.id) } else { line }
    }

    async fn arrived(&mut self, arrival: Arrival, outcome: Outcome) {
        let Arrival { place, label, unit, chart, first, is_cpf_set_aside, who, number, .. } = arrival;
        self.decisions.firsts.extend(chart.zip(first));
        if let Some(patient) = chart {
            self.roster.settle(&label, Standing::Accepted(Chart { patient, unit }));
            if is_cpf_set_aside && !self.merges.is_replaced(&label) {
                self.ledger.set_aside(place, Fault::SharedCpf);
            }
        }
        match (&outcome, number) {
            (Err(Trouble::Erased), _) => self.roster.settle(&label, Standing::Erased),
            (Err(Trouble::Unproven { agrees, patient, .. }), _) => {
                let possible = Chart { patient: patient.patient_id, unit };
                if *agrees {
                    self.roster.settle(&label, Standing::Perhaps(possible));
                }
                // Unnamed sources may be different programs, so equal numbers between them mean nothing.
                let is_one_source = self.network.options.source.is_some() || self.network.options.is_update;
                if number == Number::Contested && is_one_source {
                    self.holds.hold(holds::item(possible.patient, possible, v1::HeldReason::Number));
                }
            }
            (_, Number::Decided(id)) if chart.is_some() => self.holds.clear(id, id),
            (_, Number::Overwritten(id)) => self.list_stored(place, Phase::Patients, [id, id], code::PATIENT_HELD),
            _ => {}
        }
        if matches!(outcome, Ok(Change::New)) {
            self.merges.note_new(&label);
            let is_asked =
                self.network.options.is_dry_run || self.network.options.is_update || self.network.is_own_extract;
            if is_asked && self.expected.is_none() && self.ledger.report.patients.new < ISSUES_MAX as u64 {
                self.look_for_duplicate(place, who, chart).await;
            }
        }
        self.ledger.count(Kind::Patient, place, outcome);
    }

    /// Searches the cluster for a duplicate, and ignores errors. The search reads every name, so a plain import, which follows a
    /// dry run, skips it. An import of the cluster's own extract searches: staff re-register patients lost in a restore.
    async fn look_for_duplicate(&mut self, place: Place, who: v1::Demographics, own: Option<Id>) {
        let like = v1::Demographics { document: bytes::Bytes::new(), ..who };
        let by = Some(v1::find_patients_request::By::Like(like));
        let request = v1::FindPatientsRequest { read: Some(self.network.read), by };
        if let Ok(found) = self.network.ask(self.network.cluster.find_patients(request)).await
            && let Some(other) = found.patients.iter().find(|other| Id::from_wire(&other.id).ok() != own)
        {
            self.ledger.duplicate(place, shown(&other.id));
        }
    }
}
