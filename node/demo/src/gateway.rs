//! The gateway of the demo. It needs no privileges and no CA: its name is `localhost`, its ports are high, and this module
//! creates its certificate.

use super::figures::{Figures, millis};
use super::printer::Printer;
use super::web_apps::free_port;
use anyhow::Context as _;
use plantao_client::services::LINEARIZABLE;
use plantao_client::{Cluster, ConnectOptions, Id};
use plantao_messages::say;
use plantao_net::pki::{BrowserCertificates, SubjectName};
use plantao_node_local::local_cluster::LocalCluster;
use plantao_proto::admin::v1::OpenDoorRequest;
use plantao_proto::public::v1;
use std::time::{Duration, Instant, SystemTime};

const NAME: &str = "localhost";
const PAUSE_MAX: Duration = Duration::from_secs(15);

pub(super) struct Gateway {
    /// See [`BrowserCertificates::key_pin`].
    pub(super) key_pin: String,
    /// The `host:port` at which programs connect to the gateway.
    pub(super) programs: String,
    pub(super) origin: String,
    /// The file with the root certificate that signed the gateway's certificate.
    pub(super) root: std::path::PathBuf,
}

pub(super) async fn open(cluster: &LocalCluster) -> anyhow::Result<Gateway> {
    let (folder, now) = (cluster.directory().join("porta"), SystemTime::now());
    let certificate = BrowserCertificates::open(&folder, &[SubjectName::Dns(NAME.to_owned())], now)?;
    let operator = operator(cluster)?;
    let unit = operator.admin_nodes().first().context("the cluster has no admin endpoint")?;
    // A cluster kept from an earlier run still listens on that run's ports.
    unit.close_door().await?;
    let (port, programs_port) = (free_port(8_443)?, free_port(7_404)?);
    let gate = cluster.nodes().iter().position(|node| !node.spec().keyed).context("no node is off-site")?;
    cluster.expose(gate, port)?;
    cluster.expose(gate, programs_port)?;
    let request = OpenDoorRequest {
        name: NAME.to_owned(),
        port: port.into(),
        programs_port: programs_port.into(),
        certificate_pem: certificate.certificate_pem(now).to_owned(),
        key_pem: certificate.key_pem.clone(),
        ..Default::default()
    };
    unit.open_door(request).await?;
    let (origin, root) = (format!("https://{NAME}:{port}"), std::path::absolute(folder.join("raiz.crt"))?);
    Ok(Gateway { origin, root, key_pin: certificate.key_pin()?, programs: format!("{NAME}:{programs_port}") })
}

/// Shows that a program which knows only the gateway keeps writing when the unit behind the gateway is killed.
pub(super) async fn run_scenario(
    cluster: &mut LocalCluster,
    figures: &mut Figures,
    printer: &Printer,
) -> anyhow::Result<()> {
    printer.step(&say!(printer.lang, "demo-gateway-step"));
    let mut context = cluster.context("sistema");
    (context.endpoints, context.follow_members) = (vec![open(cluster).await?.programs], false);
    (context.admin_endpoints, context.nodes) = Default::default();
    let program = Cluster::open(&context, &ConnectOptions::default())?;
    let serving = async || anyhow::Ok(program.get_condition(v1::GetConditionRequest::default()).await?.node_id);
    let units = program.list_units(v1::ListUnitsRequest { read: Some(LINEARIZABLE), page: None }).await?.units;
    let unit = Id::from_wire(&units.first().context("the clinic has no unit")?.id)?;

    let first = cluster.position(serving().await?)?;
    cluster.kill(first).await?;
    let started_at = Instant::now();
    super::scenarios::cut_off::register(&program, unit, "Olívia Porto")
        .await
        .context("the gateway led to no other unit")?;
    let (took, second) = (started_at.elapsed(), cluster.position(serving().await?)?);
    let [lost, next] = [super::name(cluster, first)?, super::name(cluster, second)?];
    let text = printer.timed(&say!(printer.lang, "demo-gateway-moved", lost, next), took);
    printer.detail(&text);
    figures.goal(
        "door_ms",
        millis(took),
        millis(PAUSE_MAX),
        say!(printer.lang, "demo-with-goal", text, limit = printer.seconds(PAUSE_MAX)),
    );

    cluster.start(first).await?;
    cluster.settle().await?;
    operator(cluster)?.admin_nodes().get(second).context("a node has no admin endpoint")?.close_door().await?;
    Ok(())
}

fn operator(cluster: &LocalCluster) -> anyhow::Result<Cluster> {
    Ok(Cluster::open(&cluster.context("operador"), &ConnectOptions::default())?)
}
