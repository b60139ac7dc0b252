//! Imports consents. Only a plain yes is granted. Anything else is an *objection*: the cluster records it, so that no later
//! import adds a photograph of this patient without a consent.
//!
//! A dated refusal also revokes earlier consents to the same purpose. It spares consents to treatment, because a refusal that
//! names no purpose is stored as one of treatment. `extract` writes a refusal as a withdrawn consent, so it reaches the next
//! cluster.

use crate::ImportRun;
use crate::client::{ImportClient, item_query};
use crate::labels::sha256;
use crate::ledger::{ChartRef, ItemChange, ItemError, ItemOutcome, ItemResult};
use bytes::Bytes;
use futures_util::TryStreamExt;
use plantao_client::error::Error;
use plantao_fhir::served::ResourceMembers;
use plantao_fhir_read::{PURPOSE_SYSTEM, read_resource};
use plantao_import_read::{Consent, ConsentAnswer, Fault, Item, Purpose};
use plantao_net::id::Id;
use plantao_net::time::TIME_MS_MAX;
use plantao_proto::public::v1::batch_write::Write;
use plantao_proto::public::v1::{self, ItemFinding, ItemQuery};
use std::collections::{HashMap, HashSet};

const TREATMENT: i32 = v1::Purpose::Treatment as i32;
const REASON_WITHDRAWN: &str = "Retirado ou limitado no programa de origem (importação)";

/// The objections in the files. A dry run needs them, because it does not write them to the cluster.
#[derive(Default)]
pub(crate) struct Objections {
    /// Patients with a consent that is not a plain yes, and when they last refused photographs, if they did.
    pub(super) by_patient: HashMap<Id, Option<i64>>,
    /// The ids of the consents that are not a plain yes.
    pub(crate) consents: HashSet<Id>,
    /// The subset of `consents` that is stored as revoked.
    pub(super) revoked: HashSet<Id>,
    /// Consents that an import replaced or undid in the extracted cluster. Their ids stay free, and lead to successors.
    pub(crate) superseded: HashSet<String>,
    /// Consents to photographs that a dry run would have granted, by patient.
    pub(super) dry_run_consents: HashMap<Id, Vec<v1::Consent>>,
}

/// A consent as its source states it.
pub(super) struct SourceConsent {
    answer: ConsentAnswer,
    is_dated: bool,
    /// The consent was revoked in another cluster, and is stored here as revoked.
    is_revocation: bool,
    pub(crate) request: v1::GrantConsentRequest,
}

impl ImportRun<'_> {
    pub(super) fn build_source_consent(&mut self, id: Id, chart: ChartRef, consent: Consent) -> SourceConsent {
        let [from, until] =
            [consent.valid_from, consent.valid_until].map(|at| at.map(|at| self.utc_ms_in_unit(chart.unit, at)));
        let has = |purpose| consent.purposes.contains(&purpose);
        // In an objection, treatment stands for "no purpose named".
        let is_exact = consent.answer == ConsentAnswer::Given;
        let purposes =
            if is_exact { purposes_to_wire(&consent.named_purposes()) } else { purposes_to_wire(&consent.purposes) };
        let is_revocation = was_revoked_in_plantao(&consent) && !self.objections.superseded.contains(&consent.id);
        self.objections.revoked.extend(is_revocation.then_some(id));
        if consent.answer != ConsentAnswer::Given {
            self.objections.consents.insert(id);
            let refused_ms = self.objections.by_patient.entry(chart.patient).or_default();
            // A refusal concerns images if it names photographs or no specific purpose. An undated refusal counts as the latest.
            let concerns_images = has(Purpose::ClinicalImages)
                || ![Purpose::Marketing, Purpose::Research, Purpose::Publication].into_iter().any(has);
            if consent.answer == ConsentAnswer::Doubtful(Fault::ConsentRefused) && concerns_images {
                *refused_ms = (*refused_ms).max(from.or(Some(TIME_MS_MAX)));
            }
        }
        let (valid_from_ms, valid_until_ms) = (from.unwrap_or_default(), until.unwrap_or_default());
        if consent.answer == ConsentAnswer::Given && has(Purpose::ClinicalImages) && self.client.options.is_dry_run {
            let (id, purposes) = (id.to_wire(), purposes.clone());
            let foreseen = v1::Consent { id, purposes, valid_from_ms, valid_until_ms, ..Default::default() };
            self.objections.dry_run_consents.entry(chart.patient).or_default().push(foreseen);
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
    consent.answer == ConsentAnswer::Withdrawn && consent.valid_from.is_some() && {
        let provision = ResourceMembers::parse(&consent.document).get("provision");
        provision["purpose"].as_array().into_iter().flatten().any(|one| one["system"] == PURPOSE_SYSTEM)
    }
}

/// Converts a purpose to its Protobuf value.
pub const fn purpose_to_wire(purpose: Purpose) -> v1::Purpose {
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

fn purposes_to_wire(purposes: &[Purpose]) -> Vec<i32> {
    purposes.iter().map(|purpose| purpose_to_wire(*purpose).into()).collect()
}

impl SourceConsent {
    pub(super) fn is_given(&self) -> bool {
        self.answer == ConsentAnswer::Given
    }

    pub(super) fn is_stored_as_consent(&self) -> bool {
        self.is_given() || self.is_revocation
    }

    pub(crate) async fn write(
        &mut self,
        client: &ImportClient,
        query: &ItemQuery,
        finding: &ItemFinding,
    ) -> ItemOutcome {
        self.request.consent_id = finding.id.clone();
        if !self.is_given() {
            return self.store_refusal(client, query, finding).await;
        }
        if !finding.exists {
            client.check_embedded_images(&self.request.document, &self.request.patient_id).await?;
            return client.ignore_concurrent_duplicate(self.grant(client).await, query).await;
        }
        if finding.is_same {
            return Ok(ItemChange::Unchanged);
        }
        client.check_update_allowed(finding, Vec::new())?;
        // An import never grants a revoked consent again.
        if finding.is_withdrawn {
            return Err(ItemError::conflict(Fault::ConsentStaysRevoked, &finding.id));
        }
        // A consent cannot be edited, and revoking it blocks access to photographs. So it is replaced only if its terms differ.
        let stored = list_consents(client, &self.request.patient_id).await?;
        if let Some(stored) = stored.iter().find(|stored| stored.id == finding.id)
            && self.has_terms_of(client, stored).await?
        {
            return Ok(ItemChange::Unchanged);
        }
        client.check_embedded_images(&self.request.document, &self.request.patient_id).await?;
        self.request.consent_id = client.retract_item(query, finding).await?;
        self.grant(client).await.map(|_| ItemChange::Updated)
    }

    async fn has_terms_of(&self, client: &ImportClient, stored: &v1::Consent) -> ItemResult<bool> {
        let ours = &self.request;
        let has_period = (ours.valid_from_ms, ours.valid_until_ms) == (stored.valid_from_ms, stored.valid_until_ms);
        if !has_period || ours.purposes == stored.purposes {
            return Ok(has_period);
        }
        // A consent for privacy that was stored below format level 7 also names treatment. That is no change in the source.
        let document = client.read_consent(&stored.id).await?.document;
        let Ok((Item::Consent(said), _)) = read_resource(&document) else { return Ok(false) };
        Ok(purposes_to_wire(&said.purposes) == stored.purposes
            && purposes_to_wire(&said.named_purposes()) == ours.purposes)
    }

    async fn grant(&self, client: &ImportClient) -> ItemOutcome {
        client.create_batched(Write::GrantConsent(self.request.clone())).await
    }

    async fn store_refusal(&self, client: &ImportClient, query: &ItemQuery, finding: &ItemFinding) -> ItemOutcome {
        let (patient_id, unit_id) = (self.request.patient_id.clone(), self.request.unit_id.clone());
        let was_noted = has_objection(client, &patient_id, &unit_id).await?;
        if !was_noted {
            let request = v1::NoteObjectionRequest { header: None, patient_id: patient_id.clone(), unit_id };
            client.write(|cluster| cluster.note_objection(request)).await?;
        }
        if !finding.exists && self.is_revocation {
            return client.ignore_concurrent_duplicate(self.store_revoked_consent(client).await, query).await;
        }
        let stored = match list_consents(client, &patient_id).await {
            // A dry run has not registered the patient.
            Err(ItemError::Call(Error::NotFound(_))) => Vec::new(),
            // A clinician who does not treat the patient may not list them. The refusal is noted and reported all the same.
            Err(ItemError::Call(Error::Denied(_))) => consent_from_finding(finding).into_iter().collect(),
            stored => stored?,
        };
        let fault = if let ConsentAnswer::Doubtful(fault) = self.answer { fault } else { Fault::ConsentWithdrawn };
        let is_own = |one: &v1::Consent| one.id == finding.id;
        let contested: Vec<_> =
            stored.iter().filter(|one| !one.revoked && (is_own(one) || self.refuses_purpose_of(one))).collect();
        if contested.is_empty() {
            // If the objection was already noted, an earlier import has reported it.
            let is_repeated = was_noted && (client.options.is_update || client.is_own_extract);
            let is_known = stored.iter().any(is_own) || (is_repeated && !self.may_limit_consents(&stored));
            return if is_known { Ok(ItemChange::Unchanged) } else { Err(fault.into()) };
        }
        for one in contested {
            // Without a date, nobody knows whether the refusal or the other consent came last.
            if !client.options.is_update || !(is_own(one) || self.is_dated) {
                return Err(ItemError::conflict(Fault::ConsentStaysValid, &one.id));
            }
            client.write_batched(revocation_write(&one.id, one.version)).await?;
        }
        Ok(ItemChange::Updated)
    }

    /// Stores a consent as revoked, which occupies its id so that a program cannot revive it by sending it again. The grant and
    /// the revocation share one log entry, so the consent is never valid here.
    async fn store_revoked_consent(&self, client: &ImportClient) -> ItemOutcome {
        // A consent that was revoked before it began has an empty period, which a grant may not have.
        let mut grant = self.request.clone();
        grant.valid_until_ms += i64::from(grant.valid_until_ms == grant.valid_from_ms);
        let writes = vec![Write::GrantConsent(grant), revocation_write(&self.request.consent_id, 1)];
        for outcome in client.write_atomically(writes).await? {
            outcome?;
        }
        Ok(ItemChange::New)
    }

    /// Whether this statement refuses a purpose of an earlier consent. Treatment does not count, because it also stands for "no
    /// purpose named": a directive against resuscitation revokes no consent.
    fn refuses_purpose_of(&self, stored: &v1::Consent) -> bool {
        let is_refused = |purpose: &i32| *purpose != TREATMENT && self.request.purposes.contains(purpose);
        self.answer == ConsentAnswer::Doubtful(Fault::ConsentRefused)
            && stored.purposes.iter().any(is_refused)
            && (!self.is_dated || stored.valid_from_ms <= self.request.valid_from_ms)
    }

    /// Whether staff must read this objection beside the valid consents. A withdrawn consent affects no other consent.
    fn may_limit_consents(&self, stored: &[v1::Consent]) -> bool {
        let is_clear = self.answer == ConsentAnswer::Withdrawn
            || (self.answer == ConsentAnswer::Doubtful(Fault::ConsentRefused)
                && !self.request.purposes.contains(&TREATMENT));
        !is_clear && stored.iter().any(|one| !one.revoked)
    }
}

fn revocation_write(consent: &Bytes, seen_version: u32) -> Write {
    let consent_id = consent.clone();
    let reason = REASON_WITHDRAWN.to_owned();
    Write::RevokeConsent(v1::RevokeConsentRequest { header: None, consent_id, seen_version, reason })
}

/// Builds a partial consent from the fields of its finding.
fn consent_from_finding(finding: &ItemFinding) -> Option<v1::Consent> {
    let ItemFinding { version, is_withdrawn: revoked, .. } = *finding;
    finding.exists.then(|| v1::Consent { id: finding.id.clone(), version, revoked, ..Default::default() })
}

/// Whether the cluster has an objection or a revoked consent of the patient.
pub(super) async fn has_objection(client: &ImportClient, patient: &Bytes, unit: &Bytes) -> ItemResult<bool> {
    let query = item_query(v1::ItemKind::Objection, patient.clone());
    Ok(client.compare_item(ItemQuery { unit_id: unit.clone(), sha256: sha256(&[]), ..query }).await?.exists)
}

pub(super) async fn list_consents(client: &ImportClient, patient_id: &Bytes) -> ItemResult<Vec<v1::Consent>> {
    let patient_id = patient_id.clone();
    let request = v1::ListConsentsRequest { read: Some(client.read), patient_id, page: None, to_revoke: false };
    client.call_cluster(Box::pin(client.cluster.consents(request).try_collect())).await
}
