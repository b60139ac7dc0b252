//! Registrations that the source has merged: `Patient.link` of the types `replaced-by` and `replaces`.
//!
//! They are merged after the bookings, because two registrations may be booked at one time and one patient may not. They are
//! merged before the images, which may rest on the consent of the other registration.

use super::fhir::{Reference, target};
use super::labels::Labels;
use super::{Issue, IssueKind, Phase, Run, call_issue};
use crate::error::Error;
use crate::id::Id;
use crate::services::LINEARIZABLE;
use plantao_proto::public::v1;
use serde::Deserialize;
use std::collections::{BTreeMap, HashSet};

/// Links that are followed from a duplicate to its main registration. One person has no more registrations than this.
const CHAIN_MAX: usize = 8;

#[derive(Clone, Copy)]
struct Link {
    main: Id,
    /// The line that says it.
    line: u64,
}

/// What `patients.ndjson` says about merges.
#[derive(Default)]
pub(super) struct Merges {
    /// By the duplicate; the first link counts.
    links: BTreeMap<Id, Link>,
    /// Patients whom this import registered.
    new: HashSet<Id>,
}

impl Merges {
    /// Notes the links of a patient's line. Links of another type or shape only stay in the document.
    pub(super) fn read(&mut self, request: &v1::RegisterPatientRequest, line: u64, labels: &Labels) {
        #[derive(Deserialize)]
        struct Written {
            other: Option<Reference>,
            #[serde(rename = "type")]
            kind: Option<String>,
        }
        #[derive(Deserialize)]
        struct Body {
            link: Vec<Written>,
        }
        let body = request.demographics.as_ref().and_then(|who| serde_json::from_slice::<Body>(&who.document).ok());
        let (Some(body), Ok(own)) = (body, Id::from_wire(&request.patient_id)) else { return };
        for link in body.link.iter().take(CHAIN_MAX) {
            let other = link.other.as_ref().and_then(|other| target(other.reference.as_deref()?, "Patient"));
            let (duplicate, main) = match (link.kind.as_deref(), other.map(|text| labels.patient(text))) {
                (Some("replaced-by"), Some(other)) => (own, other),
                (Some("replaces"), Some(other)) => (other, own),
                _ => continue,
            };
            self.links.entry(duplicate).or_insert(Link { main, line });
        }
    }

    pub(super) fn note_new(&mut self, patient_id: &[u8]) {
        self.new.extend(Id::from_wire(patient_id));
    }

    /// The registration at the end of the links; `None` if they go in a circle.
    fn main_of(&self, duplicate: Id) -> Option<Id> {
        let chain = std::iter::successors(Some(duplicate), |id| Some(self.links.get(id)?.main));
        chain.take(CHAIN_MAX + 1).find(|id| !self.links.contains_key(id))
    }
}

impl Run<'_> {
    /// Merges what the files link, and reports each link that it leaves.
    pub(super) async fn merge(&mut self) {
        let (merges, file, mut unanswered) = (std::mem::take(&mut self.merges), Phase::Patients.file(), 0);
        for (duplicate, Link { line, .. }) in &merges.links {
            let is_imported = |id: &Id| self.known.patients.contains_key(id) && !self.known.held.contains(id);
            // Sources leave replaced registrations out, and a line that was not taken has an issue of its own.
            if !is_imported(duplicate) || self.report.stopped.is_some() {
                continue;
            }
            let Some(main) = merges.main_of(*duplicate).filter(is_imported) else {
                let why =
                    "the line says that this registration was merged into another one, which was not imported with it";
                let help = "export the other patient too, and merge the two: plantao patient merge";
                self.report.issue(Issue { code: Some(9126), ..Issue::new(file, *line, IssueKind::Refused, why, help) });
                continue;
            };
            // If the network had both, somebody may have separated them on purpose.
            let is_merged = if merges.new.contains(duplicate) || merges.new.contains(&main) {
                let (duplicate_id, main_id) = (duplicate.to_wire(), main.to_wire());
                let request = v1::MergePatientsRequest { header: None, duplicate_id, main_id, undo: false };
                self.cluster.merge_patients(request).await.map(|_| true)
            } else {
                self.are_one_person([*duplicate, main]).await
            };
            unanswered = self.count_unanswered(is_merged.as_ref().err(), unanswered);
            match is_merged {
                Ok(true) => {}
                Ok(false) => {
                    let why = "the line says that two registrations are one person; the network had both already, apart, \
                               and kept them so";
                    let help = "if they are one person, merge them: plantao patient merge";
                    self.report
                        .issue(Issue { code: Some(9127), ..Issue::new(file, *line, IssueKind::Different, why, help) });
                }
                Err(error) => self.report.issue(call_issue(file, *line, &error)),
            }
        }
    }

    async fn are_one_person(&self, both: [Id; 2]) -> Result<bool, Error> {
        let mut mains = HashSet::new();
        for id in both {
            let request = v1::GetPatientRequest { read: Some(LINEARIZABLE), patient_id: id.to_wire(), version: 0 };
            let patient = self.cluster.get_patient(request).await?.patient.unwrap_or_default();
            mains.insert(Id::from_wire(&patient.merged_into_id).unwrap_or(id));
        }
        Ok(mains.len() == 1)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn links_of_either_side_lead_to_the_last_registration_and_a_circle_to_none() {
        let (labels, mut merges) = (Labels::default(), Merges::default());
        for (own, kind, other) in [
            ("a", "replaced-by", "b"),
            ("c", "replaces", "b"),
            ("d", "seealso", "c"),
            ("x", "replaced-by", "y"),
            ("y", "replaced-by", "x"),
        ] {
            let document =
                format!(r#"{{"link":[{{"other":{{"reference":"Patient/{other}"}},"type":"{kind}"}}]}}"#).into();
            let demographics = Some(v1::Demographics { document, ..Default::default() });
            let patient_id = labels.patient(own).to_wire();
            merges.read(&v1::RegisterPatientRequest { patient_id, demographics, ..Default::default() }, 1, &labels);
        }
        let mains = ["a", "b", "d", "x"].map(|own| merges.main_of(labels.patient(own)));
        assert_eq!(mains, [Some("c"), Some("c"), Some("d"), None].map(|main| main.map(|main| labels.patient(main))));
    }
}
