//! Handles patients without a number whom an update finds under no known label. A corrected name or birth date makes a new label,
//! so such a row may be a patient who has vanished from the export. The search for a match waits until all other rows are known.

use super::arrival::Arrival;
use super::identity::Persona;
use super::ledger::Trouble;
use super::run::Run;
use crate::id::Id;
use plantao_proto::public::v1::{self, find_patients_request::By};
use std::collections::HashSet;

/// With more unmatched patients than this, the export is a first import rather than a set of corrections.
pub(super) const NEWCOMERS_MAX: usize = 5_000;

impl Run<'_> {
    pub(super) fn is_newcomer(&self, arrival: &Arrival, finding: &v1::ItemFinding) -> bool {
        let is_unknown = !finding.exists && finding.cpf_holder_id.is_empty() && finding.noted_patient_ids.is_empty();
        self.network.options.is_update && !arrival.has_id && is_unknown && !finding.is_denied
    }

    /// Finds for each unmatched patient a similar patient of this source whom no other row of the export matches.
    pub(super) async fn find_lookalikes(&self, newcomers: &mut [(Arrival, v1::ItemFinding)]) -> Result<(), Trouble> {
        let present = if newcomers.is_empty() { HashSet::new() } else { self.roster.registrations() };
        for (arrival, _) in newcomers {
            let persona = Persona::of(&arrival.who);
            let like = v1::Demographics { document: bytes::Bytes::new(), ..arrival.who.clone() };
            let mut found = self.search(By::Like(like)).await?.patients;
            let namesakes = self.search_name(&arrival.who.name).await?.patients.into_iter();
            found.extend(namesakes.filter(|other| persona.against(&Persona::of_stored(other)).has_whole_name()));
            for other in found {
                let is_present = |id| Id::from_wire(id).is_ok_and(|id| present.contains(&id));
                let has_vanished = !is_present(&other.id) && !other.duplicate_ids.iter().any(|id| is_present(id));
                let may_be = persona.against(&Persona::of_stored(&other)).cpf != Some(false);
                if has_vanished && may_be && (self.network.options.source.is_none() || self.is_ours(&other).await?) {
                    arrival.lookalike = Some(Box::new(other));
                    break;
                }
            }
        }
        Ok(())
    }
}
