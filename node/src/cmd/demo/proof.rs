//! The demo's last scenario: one node challenges the others to prove 3-2-1. Three processes on one computer share its disk, so
//! the demo's cluster declares simulated media, and the verdict says so.

use super::figures::{Figures, ProofFigures, millis};
use super::teller::Teller;
use anyhow::Context;
use plantao_client::{Cluster, ConnectOptions};
use plantao_node_local::local_network::LocalNetwork;
use plantao_proto::admin::v1::{Proof, ProveRequest, Verdict};
use plantao_text::say;
use std::time::{Duration, Instant};

/// The time allowed for copies that are still being transferred.
const PROVEN_MAX: Duration = Duration::from_secs(300);
const LOOK_PAUSE: Duration = Duration::from_millis(500);

/// Runs the proof and prints its verdict.
pub(super) async fn tell(network: &LocalNetwork, figures: &mut Figures, teller: &Teller) -> anyhow::Result<()> {
    let lang = teller.lang;
    teller.step(&say!(lang, "demo-proof-step"));
    let operator = Cluster::open(&network.context("operador"), &ConnectOptions::default())?;
    let node = operator.admin_nodes().first().context("the cluster has no admin endpoint")?.clone();
    let begun = Instant::now();
    let proof = loop {
        let asked = node.prove(ProveRequest::default(), |_| {}).await;
        let is_over = begun.elapsed() > PROVEN_MAX;
        match asked {
            Ok(proof) if is_over || proof.verdict() == Verdict::HoldsSimulated => break proof,
            // A stalled machine can cause an election during the proof, so errors are retried until the deadline.
            Err(error) if is_over => return Err(error.into()),
            Ok(_) | Err(_) => {}
        }
        tokio::time::sleep(LOOK_PAUSE).await;
    };
    for holder in &proof.holders {
        let place = if holder.off_site { say!(lang, "demo-off-site") } else { say!(lang, "demo-in-unit") };
        let [held, missing] =
            [holder.held_chunks, holder.lost_chunks + holder.awaited_chunks].map(|it| teller.grouped(it));
        let chunks =
            say!(lang, "demo-holder", chunks = held, proved = holder.proved, challenged = holder.challenged, missing);
        teller.detail(&format!("{} ({}, {place}): {chunks}", holder.name, holder.medium));
    }
    let verdict = match proof.verdict() {
        Verdict::Holds => say!(lang, "demo-holds"),
        Verdict::HoldsSimulated => say!(lang, "demo-holds-simulated"),
        Verdict::DoesNotHold | Verdict::Unspecified => say!(lang, "demo-does-not-hold"),
    };
    teller.detail(&teller.timed(&verdict, Duration::from_millis(proof.took_ms)));
    let held = proof.verdict() == Verdict::HoldsSimulated;
    figures.claim(
        "proof_321",
        held,
        say!(lang, "demo-with-findings", verdict, count = teller.grouped(proof.findings_total)),
    );
    figures.proof = Some(of(&proof, begun.elapsed()));
    Ok(())
}

fn of(proof: &Proof, waited: Duration) -> ProofFigures {
    ProofFigures {
        verdict: match proof.verdict() {
            Verdict::Holds => "holds",
            Verdict::HoldsSimulated => "holds (simulated media)",
            Verdict::DoesNotHold | Verdict::Unspecified => "does not hold",
        },
        findings: proof.findings_total,
        images: proof.objects.iter().find(|of| of.kind == "images").map_or(0, |of| of.objects),
        challenged: proof.holders.iter().map(|holder| u64::from(holder.challenged)).sum(),
        proved: proof.holders.iter().map(|holder| u64::from(holder.proved)).sum(),
        took_ms: proof.took_ms,
        waited_ms: millis(waited),
    }
}
