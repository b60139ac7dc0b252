//! The demo's last scenario: one node challenges the others to prove 3-2-1. Three processes on one computer share its disk, so
//! the demo's cluster declares simulated media, and the verdict says so.

use super::Demo;
use crate::figures::ProofFigures;
use crate::gateway::first_admin_node;
use plantao_messages::say;
use plantao_net::time::millis;
use plantao_proto::admin::v1::{ProveRequest, Verdict};
use plantao_text::text;
use std::time::{Duration, Instant};

/// The time allowed for copies that are still being transferred.
const PROVEN_MAX: Duration = Duration::from_secs(300);
const POLL_INTERVAL: Duration = Duration::from_millis(500);

/// Runs the proof and prints its verdict.
pub(super) async fn run_scenario(demo: &mut Demo<'_>) -> anyhow::Result<()> {
    let Demo { printer, lang, .. } = *demo;
    printer.print_step(text!("demo-proof-step"));
    let node = first_admin_node(demo.cluster)?;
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
        printer.print_detail(format!("{} ({}, {place}): {chunks}", holder.name, holder.medium));
    }
    let (verdict, verdict_in_json) = match proof.verdict() {
        Verdict::Holds => (say!(lang, "demo-holds"), "holds"),
        Verdict::HoldsSimulated => (say!(lang, "demo-holds-simulated"), "holds (simulated media)"),
        Verdict::DoesNotHold | Verdict::Unspecified => (say!(lang, "demo-does-not-hold"), "does not hold"),
    };
    printer.print_detail(printer.with_duration(&verdict, Duration::from_millis(proof.took_ms)));
    let text = say!(lang, "demo-with-findings", verdict, count = printer.format_number(proof.findings_total));
    demo.figures.record_claim("proof_321", proof.verdict() == Verdict::HoldsSimulated, text);
    demo.figures.proof = Some(ProofFigures {
        verdict: verdict_in_json,
        findings: proof.findings_total,
        images: proof.objects.iter().find(|of| of.kind == "images").map_or(0, |of| of.objects),
        challenged: proof.holders.iter().map(|holder| u64::from(holder.challenged)).sum(),
        proved: proof.holders.iter().map(|holder| u64::from(holder.proved)).sum(),
        took_ms: proof.took_ms,
        waited_ms: millis(started_at.elapsed()),
    });
    Ok(())
}
