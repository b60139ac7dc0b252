//! Imports consents. Only a plain yes is granted. Anything else is an *objection*: the cluster records it, so that no later
//! import adds a photograph of this patient without a consent.
//!
//! A dated refusal also revokes earlier consents to the same purpose. It spares consents to treatment, because a refusal that
//! names no purpose is stored as one of treatment. `extract` writes a refusal as a withdrawn consent, so it reaches the next
//! cluster.

use super::PURPOSE_SYSTEM;
use super::intake::fhir::read_alone;
use super::intake::{Answer, Consent, Fault, Item, Purpose};
use super::labels::sha256;
use super::ledger::{Change, Outcome, Trouble};
use super::network::{Network, shown};
use super::roster::Chart;
use super::run::Run;
use crate::error::Error;
use crate::fhir::served::Members;
use crate::id::Id;
use crate::time::TIME_MS_MAX;
use bytes::Bytes;
use futures_util::TryStreamExt;
use plantao_proto::public::v1;
use plantao_proto::public::v1::batch_write::Write;
use std::collections::{HashMap, HashSet};

const TREATMENT: i32 = v1::Purpose::Treatment as i32;
const REASON_WITHDRAWN: &str = "Retirado ou limitado no programa de origem (importação)";

/// The objections in the files. A dry run needs them, because it does not write them to the cluster.
#[derive(Default)]
pub(super) struct Objections {
    /// Patients with a consent that is not a plain yes, and when they last refused photographs, if they did.
    pub(super) of_patients: HashMap<Id, Option<i64>>,
    /// The ids of the consents that are not a plain yes.
    pub(super) consents: HashSet<Id>,
    /// The subset of `consents` that is stored as revoked.
    pub(super) revoked: HashSet<Id>,
    /// Consents that an import replaced or undid in the extracted cluster. Their ids stay free, and lead to successors.
    pub(super) superseded: HashSet<String>,
    /// Consents to photographs that a dry run would have granted, by patient.
    pub(super) foreseen: HashMap<Id, Vec<v1::Consent>>,
}

/// A consent as its source states it.
pub(super) struct SourceConsent {
    answer: Answer,
    is_dated: bool,
    /// The consent was revoked in another cluster, and is stored here as revoked.
    is_revocation: bool,
    pub(super) request: v1::GrantConsentRequest,
}

impl Run<'_> {
    pub(super) fn state(&mut self, id: Id, chart: Chart, consent: Consent) -> SourceConsent {
        let [from, until] =
            [consent.valid_from, consent.valid_until].map(|at| at.map(|at| self.instant(chart.unit, at)));
        let has = |purpose| consent.purposes.contains(&purpose);
        // In an objection, treatment stands for "no purpose named".
        let is_exact = consent.answer == Answer::Given;
        let purposes = if is_exact { wire_all(&consent.named_purposes()) } else { wire_all(&consent.purposes) };
        let is_revocation = was_revoked_in_plantao(&consent) && !self.objections.superseded.contains(&consent.id);
        self.objections.revoked.extend(is_revocation.then_some(id));
        if consent.answer != Answer::Given {
            self.objections.consents.insert(id);
            let refused_ms = self.objections.of_patients.entry(chart.patient).or_default();
            // A refusal concerns images if it names photographs or no specific purpose. An undated refusal counts as the latest.
            let concerns_images = has(Purpose::ClinicalImages)
                || ![Purpose::Marketing, Purpose::Research, Purpose::Publication].into_iter().any(has);
            if consent.answer == Answer::Doubtful(Fault::ConsentRefused) && concerns_images {
                *refused_ms = (*refused_ms).max(from.or(Some(TIME_MS_MAX)));
            }
        }
        let (valid_from_ms, valid_until_ms) = (from.unwrap_or_default(), until.unwrap_or_default());
        if consent.answer == Answer::Given && has(Purpose::ClinicalImages) && self.network.options.is_dry_run {
            let foreseen = v1::Consent {
                id: id.to_wire(),
                purposes: purposes.clone(),
                valid_from_ms,
                valid_until_ms,
                ..Default::default()
            };
            self.objections.foreseen.entry(chart.patient).or_default().push(foreseen);
        }
        let request = v1::GrantConsentRequest {
            patient_id: chart.patient.to_wire(),
            unit_id: chart.unit.to_wire(),
            purposes,
            valid_from_ms,
            valid_until_ms,
            document: consent.document,
            ..Default::default()
        };
        SourceConsent { answer: consent.answer, is_dated: from.is_some(), is_revocation, request }
    }
}

/// Only a consent that Plantão revoked has exactly known terms. Another program's inactive one may never have been a yes.
fn was_revoked_in_plantao(consent: &Consent) -> bool {
    consent.answer == Answer::Withdrawn && consent.valid_from.is_some() && {
        let provision = Members::parse(&consent.document).get("provision");
        provision["purpose"].as_array().into_iter().flatten().any(|one| one["system"] == PURPOSE_SYSTEM)
    }
}

/// Converts a purpose to its Protobuf value.
pub const fn wire(purpose: Purpose) -> v1::Purpose {
    match purpose {
        Purpose::Treatment => v1::Purpose::Treatment,
        Purpose::ClinicalImages => v1::Purpose::ClinicalImages,
        Purpose::Sharing => v1::Purpose::Sharing,
        Purpose::Research => v1::Purpose::Research,
        Purpose::Marketing => v1::Purpose::Marketing,
        Purpose::Publication => v1::Purpose::Publication,
        Purpose::Privacy => v1::Purpose::Privacy,
    }
}

fn wire_all(purposes: &[Purpose]) -> Vec<i32> {
    purposes.iter().map(|purpose| wire(*purpose).into()).collect()
}

impl SourceConsent {
    pub(super) fn is_given(&self) -> bool {
        self.answer == Answer::Given
    }

    pub(super) fn is_stored(&self) -> bool {
        self.is_given() || self.is_revocation
    }

    pub(super) async fn write(
        &mut self,
        network: &Network,
        query: &v1::ItemQuery,
        finding: &v1::ItemFinding,
    ) -> Outcome {
        self.request.consent_id = finding.id.clone();
        if !self.is_given() {
            return self.object(network, query, finding).await;
        }
        if !finding.exists {
            return network.ignore_concurrent_duplicate(self.grant(network).await, query).await;
        }
        if finding.is_same {
            return Ok(Change::Unchanged);
        }
        network.check_update(finding, Vec::new())?;
        // An import never grants a revoked consent again.
        if finding.is_withdrawn {
            return Err(Trouble::About(Fault::ConsentStaysRevoked, shown(&finding.id)));
        }
        // A consent cannot be edited, and revoking it blocks access to photographs. So it is replaced only if its terms differ.
        let stored = consents_of(network, &self.request.patient_id).await?;
        if let Some(stored) = stored.iter().find(|stored| stored.id == finding.id)
            && self.has_terms_of(network, stored).await?
        {
            return Ok(Change::Unchanged);
        }
        self.request.consent_id = network.retract(query, finding).await?;
        self.grant(network).await.map(|_| Change::Updated)
    }

    async fn has_terms_of(&self, network: &Network, stored: &v1::Consent) -> Result<bool, Trouble> {
        let ours = &self.request;
        let has_period = (ours.valid_from_ms, ours.valid_until_ms) == (stored.valid_from_ms, stored.valid_until_ms);
        if !has_period || ours.purposes == stored.purposes {
            return Ok(has_period);
        }
        // A consent for privacy that was stored below format level 7 also names treatment. That is no change in the source.
        let request = v1::GetConsentRequest { read: Some(network.read), consent_id: stored.id.clone() };
        let document = network.ask(network.cluster.get_consent(request)).await?.consent.unwrap_or_default().document;
        let Ok((Item::Consent(said), _)) = read_alone(&document) else { return Ok(false) };
        Ok(wire_all(&said.purposes) == stored.purposes && wire_all(&said.named_purposes()) == ours.purposes)
    }

    async fn grant(&self, network: &Network) -> Outcome {
        network.gather_new(Write::GrantConsent(self.request.clone())).await
    }

    async fn object(&self, network: &Network, query: &v1::ItemQuery, finding: &v1::ItemFinding) -> Outcome {
        let (patient_id, unit_id) = (self.request.patient_id.clone(), self.request.unit_id.clone());
        let was_noted = has_objection(network, &patient_id, &unit_id).await?;
        if !was_noted {
            let request = v1::NoteObjectionRequest { header: None, patient_id: patient_id.clone(), unit_id };
            network.write(|cluster| cluster.note_objection(request)).await?;
        }
        if !finding.exists && self.is_revocation {
            return network.ignore_concurrent_duplicate(self.store_revoked(network).await, query).await;
        }
        let stored = match consents_of(network, &patient_id).await {
            // A dry run has not registered the patient.
            Err(Trouble::Call(Error::NotFound(_))) => Vec::new(),
            // A clinician who does not treat the patient may not list them. The refusal is noted and reported all the same.
            Err(Trouble::Call(Error::Denied(_))) => own_consent(finding).into_iter().collect(),
            stored => stored?,
        };
        let fault = if let Answer::Doubtful(fault) = self.answer { fault } else { Fault::ConsentWithdrawn };
        let is_own = |one: &v1::Consent| one.id == finding.id;
        let contested: Vec<_> =
            stored.iter().filter(|one| !one.revoked && (is_own(one) || self.refuses(one))).collect();
        if contested.is_empty() {
            // If the objection was already noted, an earlier import has reported it.
            let is_repeated = was_noted && (network.options.is_update || network.is_own_extract);
            let is_known = stored.iter().any(is_own) || (is_repeated && !self.may_limit(&stored));
            return if is_known { Ok(Change::Unchanged) } else { Err(fault.into()) };
        }
        for one in contested {
            // Without a date, nobody knows whether the refusal or the other consent came last.
            if !network.options.is_update || !(is_own(one) || self.is_dated) {
                return Err(Trouble::About(Fault::ConsentStaysValid, shown(&one.id)));
            }
            network.gather(revocation(&one.id, one.version)).await?;
        }
        Ok(Change::Updated)
    }

    /// Stores a consent as revoked, which occupies its id so that a program cannot revive it by sending it again. The grant and
    /// the revocation share one log entry, so the consent is never valid here.
    async fn store_revoked(&self, network: &Network) -> Outcome {
        let Some(writer) = network.writer().await? else { return Ok(Change::New) };
        // A consent that was revoked before it began has an empty period, which a grant may not have.
        let mut grant = self.request.clone();
        grant.valid_until_ms += i64::from(grant.valid_until_ms == grant.valid_from_ms);
        let writes = [Write::GrantConsent(grant), revocation(&self.request.consent_id, 1)];
        let writes = writes.map(|write| v1::BatchWrite { write: Some(write) }).into();
        let request = v1::WriteBatchRequest { header: None, mode: v1::BatchMode::AllOrNothing.into(), writes };
        for outcome in network.ask(Box::pin(writer.write_batch(request))).await? {
            outcome?;
        }
        Ok(Change::New)
    }

    /// Whether this statement refuses a purpose of an earlier consent. Treatment does not count, because it also stands for "no
    /// purpose named": a directive against resuscitation revokes no consent.
    fn refuses(&self, stored: &v1::Consent) -> bool {
        let is_refused = |purpose: &i32| *purpose != TREATMENT && self.request.purposes.contains(purpose);
        self.answer == Answer::Doubtful(Fault::ConsentRefused)
            && stored.purposes.iter().any(is_refused)
            && (!self.is_dated || stored.valid_from_ms <= self.request.valid_from_ms)
    }

    /// Whether staff must read this objection beside the valid consents. A withdrawn consent affects no other consent.
    fn may_limit(&self, stored: &[v1::Consent]) -> bool {
        let is_clear = self.answer == Answer::Withdrawn
            || (self.answer == Answer::Doubtful(Fault::ConsentRefused) && !self.request.purposes.contains(&TREATMENT));
        !is_clear && stored.iter().any(|one| !one.revoked)
    }
}

fn revocation(consent: &Bytes, seen_version: u32) -> Write {
    let (consent_id, reason) = (consent.clone(), REASON_WITHDRAWN.to_owned());
    Write::RevokeConsent(v1::RevokeConsentRequest { header: None, consent_id, seen_version, reason })
}

/// Builds a partial consent from the fields of its finding.
fn own_consent(finding: &v1::ItemFinding) -> Option<v1::Consent> {
    let (id, version, revoked) = (finding.id.clone(), finding.version, finding.is_withdrawn);
    finding.exists.then(|| v1::Consent { id, version, revoked, ..Default::default() })
}

/// Whether the cluster has an objection or a revoked consent of the patient.
pub(super) async fn has_objection(network: &Network, patient_id: &Bytes, unit_id: &Bytes) -> Result<bool, Trouble> {
    let (id, unit_id) = (patient_id.clone(), unit_id.clone());
    let query =
        v1::ItemQuery { kind: v1::ItemKind::Objection.into(), id, unit_id, sha256: sha256(&[]), ..Default::default() };
    Ok(network.compare_one(query).await?.exists)
}

pub(super) async fn consents_of(network: &Network, patient_id: &Bytes) -> Result<Vec<v1::Consent>, Trouble> {
    let request = v1::ListConsentsRequest {
        read: Some(network.read),
        patient_id: patient_id.clone(),
        page: None,
        to_revoke: false,
    };
    network.ask(Box::pin(network.cluster.consents(request).try_collect())).await
}
