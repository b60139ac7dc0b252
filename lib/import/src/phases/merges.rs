//! Registrations that the source has merged: `Patient.link` of the types `replaced-by` and `replaces`.
//!
//! They are merged after the bookings, because two registrations may be booked at one time and one patient may not. They are
//! merged before the images, which may rest on the consent of the other registration.

use crate::ImportRun;
use crate::ledger::ItemResult;
use crate::matching::patient_index::MatchState;
use plantao_fhir_read::referenced_id;
use plantao_import_read::{ExportPosition, Fault, Patient};
use plantao_proto::public::v1;
use serde::Deserialize;
use std::collections::{BTreeMap, HashSet};

/// Limit on the links followed from a duplicate to its main registration. One person has no more registrations than this.
const CHAIN_MAX: usize = 8;

struct Link {
    main: String,
    /// The line that states the link.
    position: ExportPosition,
}

/// The merges that the files state, in the source's ids.
#[derive(Default)]
pub(crate) struct SourceMerges {
    /// The links, keyed by the duplicate. The first link wins.
    links: BTreeMap<String, Link>,
    /// Both ends of every link.
    linked: HashSet<String>,
    /// The linked patients that this import registered.
    new: HashSet<String>,
}

impl SourceMerges {
    /// Notes the links of a patient's line, and says whether another registration replaces this one. Links of another type or
    /// shape only stay in the document.
    pub(crate) fn read_links(&mut self, position: ExportPosition, patient: &Patient) -> bool {
        #[derive(Deserialize)]
        struct Reference {
            reference: Option<String>,
        }
        #[derive(Deserialize)]
        struct FhirLink {
            other: Option<Reference>,
            #[serde(rename = "type")]
            kind: Option<String>,
        }
        #[derive(Deserialize)]
        struct PatientLinks {
            link: Vec<FhirLink>,
        }
        let links = serde_json::from_slice::<PatientLinks>(&patient.document).map_or(Vec::new(), |body| body.link);
        for link in links.iter().take(CHAIN_MAX) {
            let other = link.other.as_ref().and_then(|other| referenced_id(other.reference.as_deref()?, "Patient"));
            let (duplicate, main) = match (link.kind.as_deref(), other) {
                (Some("replaced-by"), Some(other)) => (patient.id.clone(), other.to_owned()),
                (Some("replaces"), Some(other)) => (other.to_owned(), patient.id.clone()),
                _ => continue,
            };
            self.linked.extend([duplicate.clone(), main.clone()]);
            self.links.entry(duplicate).or_insert(Link { main, position });
        }
        self.is_replaced(&patient.id)
    }

    pub(crate) fn is_replaced(&self, label: &str) -> bool {
        self.links.contains_key(label)
    }

    pub(super) fn mark_newly_registered(&mut self, label: &str) {
        self.new.extend(self.linked.get(label).cloned());
    }

    /// Returns the registration at the end of the chain of links, or `None` if the links form a cycle.
    fn main_registration<'a>(&'a self, duplicate: &'a str) -> Option<&'a str> {
        let chain = std::iter::successors(Some(duplicate), |label| Some(self.links.get(*label)?.main.as_str()));
        chain.take(CHAIN_MAX + 1).find(|label| !self.is_replaced(label))
    }
}

impl ImportRun<'_> {
    /// Merges the linked registrations, and reports each link that it does not apply.
    pub(crate) async fn merge_linked_registrations(&mut self) {
        let merges = std::mem::take(&mut self.merges);
        for (duplicate, link) in &merges.links {
            if let Err(error) = self.merge_duplicate(&merges, duplicate).await {
                self.ledger.add_issue(link.position, error);
            }
        }
    }

    async fn merge_duplicate(&self, merges: &SourceMerges, duplicate: &str) -> ItemResult<()> {
        let imported = |label: &str| self.patient_index.by_label(label)?.chart().ok().map(|chart| chart.patient);
        // A missing duplicate is no issue: sources omit replaced registrations, and a refused line has its own issue.
        let Some(duplicate_id) = imported(duplicate) else { return Ok(()) };
        let main = merges.main_registration(duplicate).ok_or(Fault::MergedIntoMissing)?;
        if self.patient_index.by_label(main).is_some_and(|main| main.state == MatchState::Erased) {
            return Ok(());
        }
        let main_id = imported(main).ok_or(Fault::MergedIntoMissing)?;
        if duplicate_id == main_id {
            return Ok(());
        }
        // If the cluster already had both, somebody may have separated them on purpose.
        if merges.new.contains(duplicate) || merges.new.contains(main) {
            let (duplicate_id, main_id) = (duplicate_id.to_wire(), main_id.to_wire());
            let request = v1::MergePatientsRequest { header: None, duplicate_id, main_id, undo: false };
            self.client.write(|cluster| cluster.merge_patients(request)).await?;
        } else if self.client.main_registration(duplicate_id).await? != self.client.main_registration(main_id).await? {
            return Err(Fault::KeptApart.into());
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn merge_links_resolve_to_the_main_registration_unless_cyclic() {
        let mut merges = SourceMerges::default();
        for (own, kind, other) in [
            ("a", "replaced-by", "b"),
            ("c", "replaces", "b"),
            ("d", "seealso", "c"),
            ("x", "replaced-by", "y"),
            ("y", "replaced-by", "x"),
        ] {
            let document =
                format!(r#"{{"link":[{{"other":{{"reference":"Patient/{other}"}},"type":"{kind}"}}]}}"#).into();
            merges.read_links(
                ExportPosition { part: 0, line: 1 },
                &Patient { id: own.into(), document, ..Patient::default() },
            );
        }
        assert_eq!(
            ["a", "b", "d", "x"].map(|own| merges.main_registration(own)),
            [Some("c"), Some("c"), Some("d"), None]
        );
    }
}
