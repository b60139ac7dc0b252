//! The demo scenario in which the unit behind the gateway is killed.

use super::Demo;
use super::cut_off::register_patient;
use crate::gateway::{open_gateway, operator_client};
use anyhow::Context as _;
use plantao_client::services::LINEARIZABLE;
use plantao_client::{Cluster, ConnectOptions, Id};
use plantao_messages::say;
use plantao_proto::public::v1;
use plantao_text::text;
use std::time::{Duration, Instant};

const PAUSE_MAX: Duration = Duration::from_secs(15);

/// Shows that a program which knows only the gateway keeps writing when the unit behind the gateway is killed.
pub(super) async fn run_scenario(demo: &mut Demo<'_>) -> anyhow::Result<()> {
    let Demo { ref mut cluster, printer, .. } = *demo;
    printer.print_step(text!("demo-gateway-step"));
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
    demo.record_time_goal("door_ms", took, PAUSE_MAX, &text);
    demo.start_and_settle(first).await?;
    let operator = operator_client(demo.cluster)?;
    operator.admin_nodes().get(second).context("a node has no admin endpoint")?.close_door().await?;
    Ok(())
}
