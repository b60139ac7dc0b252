//! The drill of the demonstration: a unit restores everything from the archive of the off-site node.

use super::Demo;
use crate::gateway::first_admin_node;
use plantao_client::AdminNode;
use plantao_messages::say;
use plantao_node_local::local_cluster::LocalCluster;
use plantao_proto::admin::v1::{DrillScenario, DrillVerdict, StartDrillRequest};
use plantao_text::text;
use std::time::Duration;

/// Starts a drill. Returns the node that runs it, and the drill's number.
pub(crate) async fn start_drill(cluster: &LocalCluster) -> anyhow::Result<(AdminNode, u32)> {
    let node = first_admin_node(cluster)?;
    let request = StartDrillRequest { scenario: DrillScenario::StorageFailure.into(), copy: String::new() };
    Ok((node.clone(), node.start_drill(request).await?.number))
}

/// Runs the drill and prints its result.
pub(super) async fn run_scenario(demo: &mut Demo<'_>) -> anyhow::Result<()> {
    let Demo { printer, lang, .. } = *demo;
    printer.print_step(text!("demo-drill-step"));
    let (node, number) = start_drill(demo.cluster).await?;
    let drill = node.wait_for_drill(number).await?;
    let names = [say!(lang, "demo-bookings"), say!(lang, "demo-records"), say!(lang, "demo-images")];
    for (measure, name) in drill.measures.iter().zip(names) {
        let (restored, live) = (printer.format_number(measure.restored), printer.format_number(measure.live));
        let [rpo, rto] = [measure.rpo_ms, measure.rto_ms].map(|ms| printer.format_seconds(Duration::from_millis(ms)));
        printer.print_detail(text!("demo-restored", restored, live, what = name, rpo, rto));
    }
    let is_passed = drill.verdict() == DrillVerdict::Passed;
    let verdict =
        if is_passed { text!("demo-drill-passed") } else { text!("demo-drill-failed", why = drill.failure_text()) };
    demo.show_claim("drill", is_passed, verdict);
    Ok(())
}
