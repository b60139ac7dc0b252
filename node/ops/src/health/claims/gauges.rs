//! Judges all claims periodically. This feeds the metrics, and records when each failure began even if no client asks.

use super::{Claims, JudgedClaim};
use metrics::gauge;
use plantao_messages::claims::Claim;
use plantao_node_base::work::blocking;
use plantao_node_clinic::metrics::{CLAIM_EVIDENCE_AGE, CLAIMS};
use std::time::Duration;
use tokio::time::sleep;

const JUDGE_EVERY: Duration = Duration::from_secs(5);

impl Claims {
    pub(super) async fn judge_periodically(&self) {
        loop {
            let this = self.clone();
            // A read error can be ignored here, because unreadable rows stop the node.
            let all = blocking(move || this.judge_all().unwrap_or_default()).await.unwrap_or_default();
            let all = Vec::from_iter(all.iter().map(JudgedClaim::to_wire));
            for name in Claim::ALL.iter().map(|claim| claim.name()) {
                let being = |state| all.iter().filter(move |one| one.kind == name && one.status() == state);
                for state in ["holds", "fails", "unknown", "limit"] {
                    gauge!(CLAIMS, "claim" => name, "state" => state).set(being(state).map(|_| 1).sum::<u32>());
                }
                let oldest = being("holds").map(|one| Duration::from_millis(one.age_ms)).max();
                gauge!(CLAIM_EVIDENCE_AGE, "claim" => name).set(oldest.map_or(f64::NAN, |age| age.as_secs_f64()));
            }
            sleep(JUDGE_EVERY).await;
        }
    }
}
