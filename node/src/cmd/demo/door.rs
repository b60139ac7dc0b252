//! The gateway of the demo. It needs no privileges and no CA: its name is `localhost`, its ports are high, and this module
//! creates its certificate.

use super::figures::{Figures, millis};
use super::pages::free_port;
use super::teller::Teller;
use anyhow::Context as _;
use plantao_client::pki::{BrowserCertificates, SubjectName};
use plantao_client::services::LINEARIZABLE;
use plantao_client::{Cluster, ConnectOptions, Id};
use plantao_node_local::local_network::LocalNetwork;
use plantao_proto::admin::v1::OpenDoorRequest;
use plantao_proto::public::v1;
use plantao_text::say;
use std::time::{Duration, Instant, SystemTime};

const NAME: &str = "localhost";
const PAUSE_MAX: Duration = Duration::from_secs(15);

pub(super) struct Door {
    /// See [`BrowserCertificates::key_pin`].
    pub(super) key_pin: String,
    /// The `host:port` at which programs connect to the gateway.
    pub(super) programs: String,
    pub(super) origin: String,
    /// The file with the root certificate that signed the gateway's certificate.
    pub(super) root: std::path::PathBuf,
}

pub(super) async fn open(network: &LocalNetwork) -> anyhow::Result<Door> {
    let (folder, now) = (network.directory().join("porta"), SystemTime::now());
    let certificate = BrowserCertificates::open(&folder, &[SubjectName::Dns(NAME.to_owned())], now)?;
    let operator = operator(network)?;
    let unit = operator.admin_nodes().first().context("the cluster has no admin endpoint")?;
    // A cluster kept from an earlier run still listens on that run's ports.
    unit.close_door().await?;
    let (port, programs_port) = (free_port(8_443)?, free_port(7_404)?);
    let gate = network.nodes().iter().position(|node| !node.spec().keyed).context("no node is off-site")?;
    network.expose(gate, port)?;
    network.expose(gate, programs_port)?;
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
    Ok(Door { origin, root, key_pin: certificate.key_pin()?, programs: format!("{NAME}:{programs_port}") })
}

/// Shows that a program which knows only the gateway keeps writing when the unit behind the gateway is killed.
pub(super) async fn tell(network: &mut LocalNetwork, figures: &mut Figures, teller: &Teller) -> anyhow::Result<()> {
    teller.step(&say!(teller.lang, "demo-gateway-step"));
    let mut context = network.context("sistema");
    (context.endpoints, context.follow_members) = (vec![open(network).await?.programs], false);
    (context.admin_endpoints, context.nodes) = Default::default();
    let program = Cluster::open(&context, &ConnectOptions::default())?;
    let serving = async || anyhow::Ok(program.get_condition(v1::GetConditionRequest::default()).await?.node_id);
    let units = program.list_units(v1::ListUnitsRequest { read: Some(LINEARIZABLE), page: None }).await?.units;
    let unit = Id::from_wire(&units.first().context("the clinic has no unit")?.id)?;

    let first = network.position(serving().await?)?;
    network.kill(first).await?;
    let began = Instant::now();
    super::cut_off::register(&program, unit, "Olívia Porto").await.context("the gateway led to no other unit")?;
    let (took, second) = (began.elapsed(), network.position(serving().await?)?);
    let [lost, next] = [super::name(network, first)?, super::name(network, second)?];
    let text = teller.timed(&say!(teller.lang, "demo-gateway-moved", lost, next), took);
    teller.detail(&text);
    figures.goal(
        "door_ms",
        millis(took),
        millis(PAUSE_MAX),
        say!(teller.lang, "demo-with-goal", text, limit = teller.seconds(PAUSE_MAX)),
    );

    network.start(first).await?;
    network.settle().await?;
    operator(network)?.admin_nodes().get(second).context("a node has no admin endpoint")?.close_door().await?;
    Ok(())
}

fn operator(network: &LocalNetwork) -> anyhow::Result<Cluster> {
    Ok(Cluster::open(&network.context("operador"), &ConnectOptions::default())?)
}
