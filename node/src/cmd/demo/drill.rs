//! The drill of the demonstration: a unit restores everything from the archive of the off-site node.

use super::figures::Figures;
use super::teller::Teller;
use anyhow::Context;
use plantao_client::{AdminNode, Cluster, ConnectOptions};
use plantao_node_local::local_network::LocalNetwork;
use plantao_proto::admin::v1::{DrillScenario, DrillVerdict, StartDrillRequest};
use plantao_text::say;
use std::time::Duration;

/// Starts a drill. Returns the node that runs it, and the drill's number.
pub(super) async fn start(network: &LocalNetwork) -> anyhow::Result<(AdminNode, u32)> {
    let operator = Cluster::open(&network.context("operador"), &ConnectOptions::default())?;
    let node = operator.admin_nodes().first().context("the cluster has no admin endpoint")?;
    let request = StartDrillRequest { scenario: DrillScenario::StorageFailure.into(), copy: String::new() };
    Ok((node.clone(), node.start_drill(request).await?.number))
}

/// Runs the drill and prints its result.
pub(super) async fn tell(network: &LocalNetwork, figures: &mut Figures, teller: &Teller) -> anyhow::Result<()> {
    let lang = teller.lang;
    teller.step(&say!(lang, "demo-drill-step"));
    let (node, number) = start(network).await?;
    let drill = node.wait_for_drill(number).await?;
    for (measure, name) in
        drill.measures.iter().zip([say!(lang, "demo-bookings"), say!(lang, "demo-records"), say!(lang, "demo-images")])
    {
        let (restored, live) = (teller.grouped(measure.restored), teller.grouped(measure.live));
        let [rpo, rto] = [measure.rpo_ms, measure.rto_ms].map(|ms| teller.seconds(Duration::from_millis(ms)));
        teller.detail(&say!(lang, "demo-restored", restored, live, what = name, rpo, rto));
    }
    let is_passed = drill.verdict() == DrillVerdict::Passed;
    let said =
        if is_passed { say!(lang, "demo-drill-passed") } else { say!(lang, "demo-drill-failed", why = drill.why()) };
    teller.detail(&said);
    figures.claim("drill", is_passed, said);
    Ok(())
}
