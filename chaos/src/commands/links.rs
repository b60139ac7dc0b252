//! `chaos links`: two units and an off-site node under steady load, while links lose packets, work in one direction only, or
//! flap. Each phase measures confirmed writes and the longest interruption. At the end, every acknowledged write must exist.
//!
//! ```text
//! loss 0 2 5 10 20 30 % between all nodes ─► each direction of each pair cut ─► each node flapping      healed between two phases
//! ```

use crate::faults::kinds::{Fault, FaultTarget};
use crate::process::link_faults::LinkFaults;
use crate::process::testbed::Testbed;
use anyhow::Context;
use plantao_client::ConnectOptions;
use plantao_net::time::millis;
use plantao_node_local::local_cluster::load::{LoadOptions, WriteLoad};
use plantao_test_harness::clinic::final_checks::FinalChecks;
use plantao_test_harness::command::{CommonOptions, Workspace, exit_code, pass_or_fail, print_line, run_until_signal};
use serde::Serialize;
use std::process::ExitCode;
use std::time::{Duration, Instant};

/// Packet loss between all nodes, in percent and in each direction.
const LOSS_PERCENTS: [u32; 6] = [0, 2, 5, 10, 20, 30];
/// Writes must continue up to this packet loss, in percent.
const TOLERATED_LOSS_PERCENT: u32 = 10;
/// A flapping link is down for one of these periods, then up for the same period.
const FLAPS_MS: [u64; 2] = [300, 1_000];
/// The longest interruption of writes allowed for a one-way cut, a flapping link, or loss up to `TOLERATED_LOSS_PERCENT`.
const WRITE_GAP_MAX: Duration = Duration::from_secs(10);
/// The number of acknowledged writes to wait for before and after each phase.
const WRITES_BETWEEN_PHASES: usize = 200;

/// The options of the command.
#[derive(Debug, clap::Args)]
pub(crate) struct LinksArgs {
    /// Seconds of each phase.
    #[arg(long, value_name = "S", default_value_t = 20, value_parser = clap::value_parser!(u64).range(1..=600))]
    seconds: u64,
    #[command(flatten)]
    common: CommonOptions,
}

/// The link fault of each phase.
fn link_faults_to_test(nodes: usize) -> Vec<Fault> {
    let losses = LOSS_PERCENTS.into_iter().map(|percent| Fault::Loss { percent });
    let pairs = (0..nodes).flat_map(move |from| (0..nodes).map(move |to| (from, to)));
    let one_way = pairs.filter(|(from, to)| from != to).map(|(from, to)| Fault::OneWay { from, to });
    let flaps =
        (0..nodes).flat_map(|node| FLAPS_MS.map(|every_ms| Fault::Flap { whom: FaultTarget::Node(node), every_ms }));
    losses.chain(one_way).chain(flaps).collect()
}

/// Whether writes must continue during this fault.
const fn must_writes_continue(fault: &Fault) -> bool {
    !matches!(fault, Fault::Loss { percent } if *percent > TOLERATED_LOSS_PERCENT)
}

fn describe_fault(fault: &Fault, names: &[String]) -> String {
    match fault {
        Fault::Loss { percent } => format!("{percent} % lost each way"),
        Fault::OneWay { from, to } => format!("nothing from {} to {}", names[*from], names[*to]),
        Fault::Flap { whom: FaultTarget::Node(node), every_ms } => {
            format!("{} there and gone every {every_ms} ms", names[*node])
        }
        other => format!("{other:?}"),
    }
}

/// Applies the fault for `length`, then heals the links.
async fn apply_fault_for(fault: &Fault, testbed: &mut Testbed, length: Duration) -> anyhow::Result<()> {
    let affected = if let Fault::Flap { whom: FaultTarget::Node(node), .. } = fault { vec![*node] } else { Vec::new() };
    let (healthy, mut link_faults) = (LinkFaults::default(), LinkFaults::default());
    link_faults.add_fault(fault, &affected, testbed.cluster.nodes().len());
    let deadline = tokio::time::Instant::now() + length;
    if let Fault::Flap { every_ms, .. } = fault {
        let period = Duration::from_millis(*every_ms);
        while tokio::time::Instant::now() < deadline {
            testbed.set_link_faults(&link_faults)?;
            tokio::time::sleep(period).await;
            testbed.set_link_faults(&healthy)?;
            tokio::time::sleep(period).await;
        }
    } else {
        testbed.set_link_faults(&link_faults)?;
        tokio::time::sleep_until(deadline).await;
    }
    testbed.set_link_faults(&healthy)
}

#[derive(Debug, Serialize)]
struct LinkFaultResult {
    wrong: String,
    /// The leader at the start of the phase.
    led: String,
    /// The number of writes acknowledged during the phase.
    acknowledged: u64,
    /// The longest gap between two acknowledged writes that overlaps the phase.
    silence_ms: u64,
    promised: bool,
    held: bool,
}

#[derive(Debug, Serialize)]
struct LinksReport {
    schema_version: u32,
    seconds: u64,
    phases: Vec<LinkFaultResult>,
    #[serde(flatten)]
    aftermath: FinalChecks,
    held: bool,
}

pub(crate) async fn run(arguments: &LinksArgs) -> anyhow::Result<ExitCode> {
    let workspace = arguments.common.workspace()?;
    run_until_signal(run_phases(arguments, &workspace)).await
}

async fn run_phases(arguments: &LinksArgs, workspace: &Workspace) -> anyhow::Result<ExitCode> {
    let mut testbed = Testbed::start_with_link_faults(workspace, "chaos links").await?;
    let client = testbed.cluster.connect(&ConnectOptions::default())?;
    let load = WriteLoad::start(&client, &LoadOptions::default()).await?;
    let names: Vec<String> = testbed.cluster.nodes().iter().map(|node| node.name().to_owned()).collect();
    print_line(&format!("phases of {} s, wan timers", arguments.seconds));
    print_line("what is wrong                          led        acknowledged   longest silence");
    let mut phases = Vec::new();
    for fault in link_faults_to_test(names.len()) {
        let phase = run_phase(&mut testbed, &load, &fault, Duration::from_secs(arguments.seconds), &names).await?;
        print_line(&format!(
            "{:<38} {:<9} {:>13} {:>14} ms{}",
            phase.wrong,
            phase.led,
            phase.acknowledged,
            phase.silence_ms,
            if phase.held { "" } else { "  FAILED" }
        ));
        phases.push(phase);
    }
    let (fixture, ledger) = load.stop().await?;
    let aftermath = FinalChecks::run(&testbed.cluster, &client, &fixture, ledger).await?;
    let figures = LinksReport {
        schema_version: 1,
        seconds: arguments.seconds,
        held: phases.iter().all(|phase| phase.held) && aftermath.passed(),
        phases,
        aftermath,
    };
    print_summary(&figures);
    arguments.common.write_json(&figures)?;
    testbed.cluster.stop_all().await?;
    Ok(exit_code(figures.held))
}

/// Waits until writes flow, applies the fault for `length`, and waits until writes flow again.
async fn run_phase(
    testbed: &mut Testbed,
    load: &WriteLoad,
    fault: &Fault,
    length: Duration,
    names: &[String],
) -> anyhow::Result<LinkFaultResult> {
    load.wait_for_acknowledged(Instant::now(), WRITES_BETWEEN_PHASES).await?;
    let led = names[testbed.cluster.wait_for_leader().await?].clone();
    let started_at = Instant::now();
    apply_fault_for(fault, testbed, length).await?;
    let ended_at = Instant::now();
    load.wait_for_acknowledged(ended_at, WRITES_BETWEEN_PHASES).await?;
    let ledger = load.ledger();
    let silence = ledger.longest_interruption(started_at).context("no writes around the phase")?.length();
    let acknowledged =
        ledger.acknowledged.iter().filter(|done| done.at > started_at && done.at <= ended_at).count() as u64;
    let promised = must_writes_continue(fault);
    Ok(LinkFaultResult {
        wrong: describe_fault(fault, names),
        led,
        acknowledged,
        silence_ms: millis(silence),
        promised,
        held: !promised || (acknowledged > 0 && silence <= WRITE_GAP_MAX),
    })
}

fn print_summary(figures: &LinksReport) {
    let worst = figures.phases.iter().filter(|phase| phase.promised).map(|phase| phase.silence_ms).max();
    let held = figures.phases.iter().all(|phase| phase.held);
    print_line(&format!(
        "where it is promised, writes stood still for {} ms at most (promised: {}): {}",
        worst.unwrap_or(0),
        WRITE_GAP_MAX.as_millis(),
        pass_or_fail(held)
    ));
    figures.aftermath.print();
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn fault_plan_covers_each_link_direction_and_only_heavy_loss_may_stop_writes() {
        let all = link_faults_to_test(3);
        let count = |kind: fn(&Fault) -> bool| all.iter().filter(|wrong| kind(wrong)).count();
        assert_eq!(count(|wrong| matches!(wrong, Fault::Loss { .. })), 6);
        assert_eq!(count(|wrong| matches!(wrong, Fault::OneWay { .. })), 6);
        assert_eq!(count(|wrong| matches!(wrong, Fault::Flap { .. })), 6);
        let free: Vec<_> = all.iter().filter(|wrong| !must_writes_continue(wrong)).collect();
        assert!(matches!(free[..], [Fault::Loss { percent: 20 }, Fault::Loss { percent: 30 }]), "{free:?}");
    }
}
