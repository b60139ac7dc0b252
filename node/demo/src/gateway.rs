//! The gateway of the demo. It needs no privileges and no CA: its name is `localhost`, its ports are high, and this module
//! creates its certificate.

use super::ports::free_port;
use anyhow::Context as _;
use plantao_client::{AdminNode, Cluster, ConnectOptions};
use plantao_net::pki::{BrowserCertificates, SubjectName};
use plantao_node_local::local_cluster::LocalCluster;
use plantao_proto::admin::v1::OpenDoorRequest;
use std::time::SystemTime;

const HOST_NAME: &str = "localhost";

pub(super) struct Gateway {
    /// See [`BrowserCertificates::key_pin`].
    pub(super) key_pin: String,
    /// The `host:port` at which programs connect to the gateway.
    pub(super) programs: String,
    pub(super) origin: String,
    /// The file with the root certificate that signed the gateway's certificate.
    pub(super) root: std::path::PathBuf,
}

pub(super) async fn open_gateway(cluster: &LocalCluster) -> anyhow::Result<Gateway> {
    let folder = cluster.directory().join("porta");
    let now = SystemTime::now();
    let certificate = BrowserCertificates::open(&folder, &[SubjectName::Dns(HOST_NAME.to_owned())], now)?;
    let unit = first_admin_node(cluster)?;
    // A cluster kept from an earlier run still listens on that run's ports.
    unit.close_door().await?;
    let (port, programs_port) = (free_port(8_443)?, free_port(7_404)?);
    let gate = cluster.nodes().iter().position(|node| !node.spec().keyed).context("no node is off-site")?;
    cluster.expose_port(gate, port)?;
    cluster.expose_port(gate, programs_port)?;
    let request = OpenDoorRequest {
        name: HOST_NAME.to_owned(),
        port: port.into(),
        programs_port: programs_port.into(),
        certificate_pem: certificate.certificate_pem(now).to_owned(),
        key_pem: certificate.key_pem.clone(),
        ..Default::default()
    };
    unit.open_door(request).await?;
    let (origin, root) = (format!("https://{HOST_NAME}:{port}"), std::path::absolute(folder.join("raiz.crt"))?);
    Ok(Gateway { origin, root, key_pin: certificate.key_pin()?, programs: format!("{HOST_NAME}:{programs_port}") })
}

pub(super) fn operator_client(cluster: &LocalCluster) -> anyhow::Result<Cluster> {
    Ok(Cluster::open(&cluster.context("operador"), &ConnectOptions::default())?)
}

pub(super) fn first_admin_node(cluster: &LocalCluster) -> anyhow::Result<AdminNode> {
    operator_client(cluster)?.admin_nodes().first().cloned().context("the cluster has no admin endpoint")
}
