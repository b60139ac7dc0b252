//! The drill of the demonstration: a unit restores everything from the archive of the off-site node.

use crate::figures::DemoFigures;
use crate::printer::Printer;
use anyhow::Context;
use plantao_client::{AdminNode, Cluster, ConnectOptions};
use plantao_messages::say;
use plantao_node_local::local_cluster::LocalCluster;
use plantao_proto::admin::v1::{DrillScenario, DrillVerdict, StartDrillRequest};
use std::time::Duration;

/// Starts a drill. Returns the node that runs it, and the drill's number.
pub(crate) async fn start_drill(cluster: &LocalCluster) -> anyhow::Result<(AdminNode, u32)> {
    let operator = Cluster::open(&cluster.context("operador"), &ConnectOptions::default())?;
    let node = operator.admin_nodes().first().context("the cluster has no admin endpoint")?;
    let request = StartDrillRequest { scenario: DrillScenario::StorageFailure.into(), copy: String::new() };
    Ok((node.clone(), node.start_drill(request).await?.number))
}

/// Runs the drill and prints its result.
pub(crate) async fn run_scenario(
    cluster: &LocalCluster,
    figures: &mut DemoFigures,
    printer: &Printer,
) -> anyhow::Result<()> {
    let lang = printer.lang;
    printer.print_step(&say!(lang, "demo-drill-step"));
    let (node, number) = start_drill(cluster).await?;
    let drill = node.wait_for_drill(number).await?;
    for (measure, name) in
        drill.measures.iter().zip([say!(lang, "demo-bookings"), say!(lang, "demo-records"), say!(lang, "demo-images")])
    {
        let (restored, live) = (printer.format_number(measure.restored), printer.format_number(measure.live));
        let [rpo, rto] = [measure.rpo_ms, measure.rto_ms].map(|ms| printer.format_seconds(Duration::from_millis(ms)));
        printer.print_detail(&say!(lang, "demo-restored", restored, live, what = name, rpo, rto));
    }
    let is_passed = drill.verdict() == DrillVerdict::Passed;
    let verdict = if is_passed {
        say!(lang, "demo-drill-passed")
    } else {
        say!(lang, "demo-drill-failed", why = drill.failure_text())
    };
    printer.print_detail(&verdict);
    figures.record_claim("drill", is_passed, verdict);
    Ok(())
}
