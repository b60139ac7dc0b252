//! The demo scenario in which the unit behind the gateway is killed.

use super::cut_off::register_patient;
use crate::figures::DemoFigures;
use crate::gateway::{open_gateway, operator_client};
use crate::printer::Printer;
use anyhow::Context as _;
use plantao_client::services::LINEARIZABLE;
use plantao_client::{Cluster, ConnectOptions, Id};
use plantao_messages::say;
use plantao_net::time::millis;
use plantao_node_local::local_cluster::LocalCluster;
use plantao_proto::public::v1;
use std::time::{Duration, Instant};

const PAUSE_MAX: Duration = Duration::from_secs(15);

/// Shows that a program which knows only the gateway keeps writing when the unit behind the gateway is killed.
pub(super) async fn run_scenario(
    cluster: &mut LocalCluster,
    figures: &mut DemoFigures,
    printer: &Printer,
) -> anyhow::Result<()> {
    printer.print_step(&say!(printer.lang, "demo-gateway-step"));
    let mut context = cluster.context("sistema");
    (context.endpoints, context.follow_members) = (vec![open_gateway(cluster).await?.programs], false);
    (context.admin_endpoints, context.nodes) = Default::default();
    let program = Cluster::open(&context, &ConnectOptions::default())?;
    let serving = async || anyhow::Ok(program.get_condition(v1::GetConditionRequest::default()).await?.node_id);
    let units = program.list_units(v1::ListUnitsRequest { read: Some(LINEARIZABLE), page: None }).await?.units;
    let unit = Id::from_wire(&units.first().context("the clinic has no unit")?.id)?;

    let first = cluster.position_of(serving().await?)?;
    cluster.kill(first).await?;
    let started_at = Instant::now();
    register_patient(&program, unit, "Olívia Porto").await.context("the gateway led to no other unit")?;
    let took = started_at.elapsed();
    let second = cluster.position_of(serving().await?)?;
    let [lost, next] = [crate::node_name(cluster, first)?, crate::node_name(cluster, second)?];
    let text = printer.with_duration(&say!(printer.lang, "demo-gateway-moved", lost, next), took);
    printer.print_detail(&text);
    figures.record_goal(
        "door_ms",
        millis(took),
        millis(PAUSE_MAX),
        say!(printer.lang, "demo-with-goal", text, limit = printer.format_seconds(PAUSE_MAX)),
    );

    cluster.start(first).await?;
    cluster.wait_until_settled().await?;
    operator_client(cluster)?.admin_nodes().get(second).context("a node has no admin endpoint")?.close_door().await?;
    Ok(())
}
