//! The drill of the demonstration: a unit restores everything from the archive of the off-site node.

use super::figures::Figures;
use super::teller::{Teller, grouped, seconds};
use crate::local_network::LocalNetwork;
use anyhow::Context;
use plantao_client::{AdminNode, Cluster, ConnectOptions};
use plantao_proto::admin::v1::{DrillScenario, DrillVerdict, StartDrillRequest};
use std::time::Duration;

/// Gives the node that runs it, and its number.
pub(super) async fn start(network: &LocalNetwork) -> anyhow::Result<(AdminNode, u32)> {
    let operator = Cluster::open(&network.context("operador"), &ConnectOptions::default())?;
    let node = operator.admin_nodes().first().context("the cluster has no admin endpoint")?;
    let request = StartDrillRequest { scenario: DrillScenario::StorageFailure.into(), copy: String::new() };
    Ok((node.clone(), node.start_drill(request).await?.number))
}

/// Tells it.
pub(super) async fn tell(network: &LocalNetwork, figures: &mut Figures, teller: &Teller) -> anyhow::Result<()> {
    teller.step("Simulado: o disco de uma unidade falhou, e tudo volta do backup de outro nó");
    let (node, number) = start(network).await?;
    let drill = node.wait_for_drill(number).await?;
    for (measure, name) in drill.measures.iter().zip(["agendamentos", "registros", "imagens"]) {
        let (restored, live) = (grouped(measure.restored), grouped(measure.live));
        let [rpo, rto] = [measure.rpo_ms, measure.rto_ms].map(|ms| seconds(Duration::from_millis(ms)));
        teller.line(&format!("   {restored} de {live} {name}: RPO {rpo}, RTO {rto}"));
    }
    let is_passed = drill.verdict() == DrillVerdict::Passed;
    let said =
        if is_passed { "simulado aprovado".to_owned() } else { format!("simulado NÃO aprovado: {}", drill.finding) };
    teller.line(&format!("   {said}"));
    figures.claim("drill", is_passed, said);
    Ok(())
}
