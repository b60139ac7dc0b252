//! Handles patients without a number whom an update finds under no known label. A corrected name or birth date makes a new label,
//! so such a row may be a patient who has vanished from the export. The search for a match waits until all other rows are known.

use super::identity::PersonIdentity;
use super::incoming_patient::IncomingPatient;
use crate::ImportRun;
use crate::ledger::ItemResult;
use plantao_net::id::Id;
use plantao_proto::public::v1::{self, ItemFinding, find_patients_request::By};
use std::collections::HashSet;

/// With more unmatched patients than this, the export is a first import rather than a set of corrections.
pub(crate) const UNMATCHED_MAX: usize = 5_000;

impl ImportRun<'_> {
    pub(crate) fn is_unmatched(&self, incoming: &IncomingPatient, finding: &ItemFinding) -> bool {
        let is_unknown = !finding.exists && finding.cpf_holder_id.is_empty() && finding.noted_patient_ids.is_empty();
        self.client.options.is_update && !incoming.has_id && is_unknown && !finding.is_denied
    }

    /// Finds for each unmatched patient a similar patient of this source whom no other row of the export matches.
    pub(crate) async fn find_lookalikes(&self, newcomers: &mut [(IncomingPatient, ItemFinding)]) -> ItemResult<()> {
        let present = if newcomers.is_empty() { HashSet::new() } else { self.patient_index.registration_ids() };
        for (incoming, _) in newcomers {
            let identity = PersonIdentity::from_values(&incoming.who);
            let like = v1::Demographics { document: bytes::Bytes::new(), ..incoming.who.clone() };
            let mut candidates = self.search_patients(By::Like(like)).await?.patients;
            let compare = |other: &v1::Patient| identity.compare(&PersonIdentity::from_stored(other));
            let namesakes = self.search_name(&incoming.who.name).await?.patients;
            candidates.extend(namesakes.into_iter().filter(|other| compare(other).has_whole_name()));
            for other in candidates {
                let is_present = |id| Id::from_wire(id).is_ok_and(|id| present.contains(&id));
                let has_vanished = !is_present(&other.id) && !other.duplicate_ids.iter().any(|id| is_present(id));
                let may_be = has_vanished && compare(&other).cpf != Some(false);
                if may_be && (self.client.options.source.is_none() || self.is_from_this_source(&other).await?) {
                    incoming.lookalike = Some(Box::new(other));
                    break;
                }
            }
        }
        Ok(())
    }
}
