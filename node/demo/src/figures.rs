//! The results of `demo --once`: figures for `--json` (English keys, a stable contract) and the final table of claims.

use plantao_import::{ConflictReport, ImportReport, ReadBackReport};
use plantao_messages::{Lang, say};
use plantao_net::time::millis;
use plantao_node_local::local_cluster::NodeDigest;
use plantao_node_local::local_cluster::checks::{AcknowledgedWritesReport, OverlapReport};
use plantao_node_local::local_cluster::load::{ObjectKind, WriteLedger};
use serde::Serialize;
use std::collections::BTreeMap;
use std::time::Duration;

#[derive(Debug, Default, Serialize)]
pub(super) struct DemoFigures {
    pub(super) schema_version: u32,
    /// Whether every claim held.
    pub(super) held: bool,
    /// Whether every performance goal was met.
    pub(super) goals_met: bool,
    pub(super) timers: &'static str,
    /// The time from an empty directory to a cluster of three voters.
    pub(super) create_ms: u64,
    pub(super) import: Option<ImportReport>,
    /// The result of importing conflicting bookings, or `null` if the clinic has no such file.
    pub(super) conflicts: Option<ConflictReport>,
    pub(super) second_import: Option<ImportReport>,
    /// The result of reading the imported data back, by unit.
    pub(super) read_back: BTreeMap<String, ReadBackReport>,
    /// Each node's resident memory after the import.
    pub(super) resident_bytes_after_import: BTreeMap<String, u64>,
    /// Each node's resident memory after the images were stored.
    pub(super) resident_bytes_after_images: BTreeMap<String, u64>,
    /// `null` until the image scenarios have finished.
    pub(super) images: Option<ImageFigures>,
    pub(super) failover: Option<FailoverFigures>,
    /// `null` until the proof of 3-2-1 has run.
    pub(super) proof: Option<ProofFigures>,
    /// All faults except the loss of the leader, in order.
    pub(super) faults: Vec<FaultFigures>,
    pub(super) load: LoadFigures,
    /// The result of reading all acknowledged writes back, by unit.
    pub(super) acknowledged: BTreeMap<String, AcknowledgedWritesReport>,
    pub(super) digests: Vec<DigestFigures>,
    pub(super) overlaps: OverlapReport,
    pub(super) claims: Vec<Claim>,
    pub(super) goals: Vec<Goal>,
    pub(super) elapsed_ms: u64,
}

/// The results of the image scenarios.
#[derive(Debug, Default, Serialize)]
pub(super) struct ImageFigures {
    /// The result of reading the images back, by unit.
    pub(super) read_back: BTreeMap<String, ReadBackReport>,
    /// The number of imported images that the cluster has.
    pub(super) stored: u64,
    /// The number of stored images that have an off-site copy.
    pub(super) protected: u64,
    pub(super) interrupted_upload: Option<InterruptedUpload>,
    /// `null` if the scenario of the lost chunk directory did not run.
    pub(super) lost_directory: Option<DamageFigures>,
    pub(super) rot: Option<DamageFigures>,
}

/// Chunk files of one node that were lost or changed.
#[derive(Debug, Serialize)]
pub(super) struct DamageFigures {
    pub(super) node: String,
    pub(super) files: u64,
    /// The number of damaged chunks that the proof found before any repair.
    pub(super) found: u64,
    pub(super) set_aside: u64,
    /// The number of chunks that the node proved to have afterwards. After a full repair, these are all chunks.
    pub(super) healed: u64,
    pub(super) healed_ms: u64,
}

/// An upload whose node was killed halfway through.
#[derive(Debug, Serialize)]
pub(super) struct InterruptedUpload {
    pub(super) killed: String,
    pub(super) bytes: u64,
    /// The offset at which the upload resumed. Other nodes already had the bytes before it.
    pub(super) resumed_at_bytes: u64,
    pub(super) sites: u32,
    /// The time from the start of the upload to its acknowledgement.
    pub(super) elapsed_ms: u64,
}

/// The proof of 3-2-1.
#[derive(Debug, Serialize)]
pub(super) struct ProofFigures {
    pub(super) verdict: &'static str,
    pub(super) findings: u64,
    pub(super) images: u64,
    /// The number of randomly chosen chunks that were challenged, summed over all holders.
    pub(super) challenged: u64,
    pub(super) proved: u64,
    pub(super) took_ms: u64,
    /// The time spent waiting for copies that were still being transferred.
    pub(super) waited_ms: u64,
}

/// The loss of the leader.
#[derive(Debug, Serialize)]
pub(super) struct FailoverFigures {
    pub(super) killed: String,
    pub(super) took_over: String,
    /// The time from the last acknowledged write before the kill to the first one after it.
    pub(super) writes_failed_ms: u64,
}

/// A fault other than the loss of the leader.
#[derive(Debug, Serialize)]
pub(super) struct FaultFigures {
    /// `restart`, `kill`, `stop_all` or `kill_all`.
    pub(super) kind: &'static str,
    /// The name of the affected node, or `all`.
    pub(super) node: String,
    pub(super) writes_failed_ms: Option<u64>,
    /// The time from the start of the process to its ready line, by node.
    pub(super) start_ms: BTreeMap<String, u64>,
}

/// Totals of the background write load.
#[derive(Debug, Default, Serialize)]
pub(super) struct LoadFigures {
    pub(super) acknowledged: u64,
    pub(super) bookings: u64,
    pub(super) records: u64,
    /// The number of writes that were acknowledged only after a retry.
    pub(super) retried: u64,
    /// The number of bookings refused because the slot was taken. The load makes half of its bookings conflict.
    pub(super) refused: u64,
    pub(super) undecided: u64,
    pub(super) failed: u64,
    pub(super) first_failure: Option<String>,
}

impl From<&WriteLedger> for LoadFigures {
    fn from(ledger: &WriteLedger) -> Self {
        let count = |object| ledger.acknowledged.iter().filter(|done| done.object_kind == object).count() as u64;
        Self {
            acknowledged: ledger.acknowledged.len() as u64,
            bookings: count(ObjectKind::Booking),
            records: count(ObjectKind::Record),
            retried: ledger.acknowledged.iter().filter(|done| done.attempts > 1).count() as u64,
            refused: ledger.refused,
            undecided: ledger.undecided.len() as u64,
            failed: ledger.failed,
            first_failure: ledger.first_failure.clone(),
        }
    }
}

/// One node's digests, in hexadecimal.
#[derive(Debug, Serialize)]
pub(super) struct DigestFigures {
    pub(super) node: String,
    pub(super) engine: String,
    pub(super) applied_index: u64,
    pub(super) rows: u64,
    pub(super) content: String,
    pub(super) chain: String,
}

impl From<&NodeDigest> for DigestFigures {
    fn from(digest: &NodeDigest) -> Self {
        let NodeDigest { node, engine, applied_index, rows, content, chain } = digest.clone();
        Self { node, engine, applied_index, rows, content: hexadecimal(&content), chain: hexadecimal(&chain) }
    }
}

fn hexadecimal(bytes: &[u8]) -> String {
    data_encoding::HEXLOWER.encode(bytes)
}

/// A guarantee that must hold on any machine.
#[derive(Debug, Serialize)]
pub(super) struct Claim {
    pub(super) id: &'static str,
    pub(super) held: bool,
    /// The claim's sentence in the final table.
    #[serde(skip)]
    pub(super) text: String,
}

/// A target for a time or a size. A busy machine may miss it without losing any data.
#[derive(Debug, Serialize)]
pub(super) struct Goal {
    pub(super) id: &'static str,
    pub(super) met: bool,
    pub(super) value: u64,
    pub(super) limit: u64,
    #[serde(skip)]
    pub(super) text: String,
}

impl DemoFigures {
    pub(super) fn record_claim(&mut self, id: &'static str, held: bool, text: String) {
        self.claims.push(Claim { id, held, text });
    }

    pub(super) fn record_goal(&mut self, id: &'static str, value: u64, limit: u64, text: String) {
        self.goals.push(Goal { id, met: value <= limit, value, limit, text });
    }

    /// Sets the elapsed time and the overall results, `held` and `goals_met`.
    pub(super) fn set_overall_results(&mut self, elapsed: Duration) {
        self.schema_version = 1;
        self.elapsed_ms = millis(elapsed);
        self.held = !self.claims.is_empty() && self.claims.iter().all(|claim| claim.held);
        self.goals_met = self.goals.iter().all(|goal| goal.met);
    }

    /// Formats the final table of claims and goals.
    pub(super) fn verdict(&self, lang: Lang) -> String {
        let row = |is_good, bad: String, text| format!("  {:<12} {text}\n", if is_good { "ok" } else { &bad });
        let claims =
            String::from_iter(self.claims.iter().map(|claim| row(claim.held, say!(lang, "demo-failed"), &claim.text)));
        let goals =
            String::from_iter(self.goals.iter().map(|goal| row(goal.met, say!(lang, "demo-missed"), &goal.text)));
        format!("{}\n{claims}{}\n{goals}", say!(lang, "demo-promises"), say!(lang, "demo-goals"))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_failed_claim_fails_the_demo_and_a_missed_goal_does_not() {
        let mut figures = DemoFigures::default();
        figures.set_overall_results(Duration::ZERO);
        assert!(!figures.held, "nothing was claimed");
        let (held, failed) = (true, false);
        figures.record_claim("a", held, "A".to_owned());
        figures.record_goal("b", 3, 2, "B".to_owned());
        figures.set_overall_results(Duration::ZERO);
        assert!(figures.held && !figures.goals_met);
        assert!(
            figures.verdict(Lang::PtBr).contains("ok           A")
                && figures.verdict(Lang::PtBr).contains("fora da meta B")
        );
        figures.record_claim("c", failed, "C".to_owned());
        figures.set_overall_results(Duration::ZERO);
        assert!(!figures.held && figures.verdict(Lang::En).contains("FAILED       C"));
    }
}
