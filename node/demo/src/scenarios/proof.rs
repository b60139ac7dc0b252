//! The demo's last scenario: one node challenges the others to prove 3-2-1. Three processes on one computer share its disk, so
//! the demo's cluster declares simulated media, and the verdict says so.

use crate::figures::{DemoFigures, ProofFigures};
use crate::printer::Printer;
use anyhow::Context;
use plantao_client::{Cluster, ConnectOptions};
use plantao_messages::say;
use plantao_net::time::millis;
use plantao_node_local::local_cluster::LocalCluster;
use plantao_proto::admin::v1::{Proof, ProveRequest, Verdict};
use std::time::{Duration, Instant};

/// The time allowed for copies that are still being transferred.
const PROVEN_MAX: Duration = Duration::from_secs(300);
const POLL_INTERVAL: Duration = Duration::from_millis(500);

/// Runs the proof and prints its verdict.
pub(crate) async fn run_scenario(
    cluster: &LocalCluster,
    figures: &mut DemoFigures,
    printer: &Printer,
) -> anyhow::Result<()> {
    let lang = printer.lang;
    printer.print_step(&say!(lang, "demo-proof-step"));
    let operator = Cluster::open(&cluster.context("operador"), &ConnectOptions::default())?;
    let node = operator.admin_nodes().first().context("the cluster has no admin endpoint")?.clone();
    let started_at = Instant::now();
    let proof = loop {
        let asked = node.prove(ProveRequest::default(), |_| {}).await;
        let is_over = started_at.elapsed() > PROVEN_MAX;
        match asked {
            Ok(proof) if is_over || proof.verdict() == Verdict::HoldsSimulated => break proof,
            // A stalled machine can cause an election during the proof, so errors are retried until the deadline.
            Err(error) if is_over => return Err(error.into()),
            Ok(_) | Err(_) => {}
        }
        tokio::time::sleep(POLL_INTERVAL).await;
    };
    for holder in &proof.holders {
        let place = if holder.off_site { say!(lang, "demo-off-site") } else { say!(lang, "demo-in-unit") };
        let [held, missing] =
            [holder.held_chunks, holder.lost_chunks + holder.awaited_chunks].map(|it| printer.format_number(it));
        let chunks =
            say!(lang, "demo-holder", chunks = held, proved = holder.proved, challenged = holder.challenged, missing);
        printer.print_detail(&format!("{} ({}, {place}): {chunks}", holder.name, holder.medium));
    }
    let verdict = match proof.verdict() {
        Verdict::Holds => say!(lang, "demo-holds"),
        Verdict::HoldsSimulated => say!(lang, "demo-holds-simulated"),
        Verdict::DoesNotHold | Verdict::Unspecified => say!(lang, "demo-does-not-hold"),
    };
    printer.print_detail(&printer.with_duration(&verdict, Duration::from_millis(proof.took_ms)));
    let held = proof.verdict() == Verdict::HoldsSimulated;
    figures.record_claim(
        "proof_321",
        held,
        say!(lang, "demo-with-findings", verdict, count = printer.format_number(proof.findings_total)),
    );
    figures.proof = Some(proof_figures(&proof, started_at.elapsed()));
    Ok(())
}

fn proof_figures(proof: &Proof, waited: Duration) -> ProofFigures {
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
