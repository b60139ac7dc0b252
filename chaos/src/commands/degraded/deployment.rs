//! A cluster as a clinic runs it: nodes that connect by DNS name, a web app in each unit, an operator's computer and e-mail.

use super::faults::{Degradation, DegradationFault, NODES};
use super::prometheus::Prometheus;
use crate::faults::kinds::FaultKind;
use crate::process::link_faults::LinkFaults;
use crate::process::testbed::{HEALTHY_DISK_COMMAND, Testbed};
use anyhow::Context as _;
use plantao_client::retry::RetryPolicy;
use plantao_client::{Cluster, ConnectOptions};
use plantao_net::identity;
use plantao_net::identity::IdentityScope;
use plantao_test_harness::cli::CliRunner;
use plantao_test_harness::clinic::booking_client::BookingClient;
use plantao_test_harness::command::{Workspace, find_program};
use plantao_test_harness::network::delay_proxy::DelayProxy;
use plantao_test_harness::network::mail::MailServer;
use plantao_test_harness::network::name_server::NameServer;
use plantao_test_harness::programs::prefixed_command;
use serde::Deserialize;
use std::net::{Ipv4Addr, SocketAddr};
use std::os::unix::fs::FileExt as _;
use std::path::PathBuf;
use std::process::Stdio;
use std::time::Duration;
use tokio::process::Child;

pub(super) const UNITS: [usize; 2] = [0, 1];
/// Position of the operator's computer, after the nodes. Its address also serves as a dead name server.
const OPERATOR_HOST: usize = NODES.len();
/// Prometheus scrapes only the off-site node.
const SCRAPED_NODE: usize = 2;
const DROP_LOOKUPS: &str = "table ip dead {
    chain arriving { type filter hook input priority 0; udp dport 53 drop; }
}";
/// A node sends mail without TLS only to localhost, so a proxy there forwards the mail to the test's mail server.
const MAIL_ADDRESS: SocketAddr = SocketAddr::new(std::net::IpAddr::V4(Ipv4Addr::LOCALHOST), 2_525);
const BLOCK_MAIL: &str = "table ip provider {
    chain leaving { type filter hook output priority 0; tcp dport 2525 reject; }
}";
const ALLOW_MAIL: &str = "table ip provider\ndelete table ip provider";
/// Twice the rounds of bookings that the nodes need to purge their logs.
const PURGE_ROUNDS_MAX: usize = 130;
const WEB_APP_IDENTITY: &str = "pagina";
const WEB_APP_LOG: &str = "page.log";
const WEB_APP_PORT: u16 = 7_480;
/// How long a member of staff waits for one response.
const RESPONSE_TIMEOUT: Duration = Duration::from_secs(12);
const RESET_CLOCK_MS: i64 = -400 * 24 * 3_600_000;

/// The output of `plantao status`. All fields are empty if no node responds.
#[derive(Debug, Default, Deserialize)]
pub(super) struct StatusOutput {
    pub(super) situation: String,
    may_lose: Option<u64>,
    pub(super) term: Option<u64>,
    leader_id: Option<u64>,
    pub(super) warnings: Vec<String>,
    pub(super) claims: Vec<Claim>,
    nodes: Vec<NodeOutput>,
}

#[derive(Debug, Deserialize)]
pub(super) struct Claim {
    pub(super) claim: String,
    pub(super) subject: Option<String>,
    pub(super) state: String,
    pub(super) why: Option<String>,
}

#[derive(Debug, Deserialize)]
struct NodeOutput {
    purged_index: Option<u64>,
}

impl StatusOutput {
    pub(super) fn tolerated_server_failures(&self) -> u64 {
        self.may_lose.unwrap_or(0)
    }

    pub(super) fn claim_holds(&self, claim: &str, node: usize) -> bool {
        let entry = self.claims.iter().find(|one| one.claim == claim && one.subject.as_deref() == Some(NODES[node]));
        entry.is_some_and(|one| one.state == "holds")
    }
}

/// Field order is drop order. `testbed` comes last because it owns the namespaces that the other fields use.
pub(super) struct Deployment {
    web_apps: [Option<Child>; 2],
    web_app_program: PathBuf,
    _mail_proxies: Vec<DelayProxy>,
    _name_server: NameServer,
    pub(super) mail_server: MailServer,
    pub(super) prometheus: Prometheus,
    pub(super) operator: CliRunner,
    booking_client: BookingClient,
    /// For each unit, a client that knows only that unit's node.
    unit_clients: Vec<Cluster>,
    link_faults: LinkFaults,
    testbed: Testbed,
}

impl Deployment {
    pub(super) async fn start(workspace: &Workspace, settings: &[String]) -> anyhow::Result<Self> {
        let find_sibling = |name| find_program(Some(&workspace.program.with_file_name(name)), name, "--program");
        let (plantao, web_app_program) = (find_sibling("plantao")?, find_sibling("plantao-web")?);
        let mut testbed = Testbed::start_for_faults(
            &[FaultKind::Delay, FaultKind::DiskStall, FaultKind::Clock],
            workspace,
            "chaos half-dead",
        )
        .await?;
        let virtual_network = testbed.virtual_network()?;
        let zone = NODES.into_iter().enumerate().map(|(node, name)| (name, virtual_network.address(node))).collect();
        let name_server = NameServer::start(virtual_network.own_address(), zone).await.context("cannot serve names")?;
        let mail_server = MailServer::start(virtual_network.own_address()).await?;
        virtual_network.set_filter_rules(OPERATOR_HOST, DROP_LOOKUPS)?;
        let proxies = (0..OPERATOR_HOST)
            .map(|node| DelayProxy::start(&virtual_network.command_prefix(node), MAIL_ADDRESS, mail_server.address, 0));
        let mail_proxies = proxies.collect::<anyhow::Result<_>>()?;
        let scraped = virtual_network.endpoints(SCRAPED_NODE).metrics;
        let operator = CliRunner::for_cluster(&testbed.cluster, &plantao)
            .with_prefix([virtual_network.command_prefix(OPERATOR_HOST), resolv_conf_mount_command(&testbed)].concat());
        set_name_servers(&testbed, &[true])?;
        restart_with_dns_names(&mut testbed, settings).await?;

        testbed.cluster.write_node_list()?;
        testbed.cluster.issue_certificate(WEB_APP_IDENTITY, IdentityScope::Cluster, identity::ClientRole::Web)?;
        let client = testbed.cluster.connect(&ConnectOptions::default())?;
        let policy = RetryPolicy {
            write_lifetime: RESPONSE_TIMEOUT,
            attempt_timeout: RESPONSE_TIMEOUT,
            ..RetryPolicy::default()
        };
        let unit_client = |node: usize| {
            client.with_policy(policy.clone()).with_only_endpoint(&testbed.cluster.nodes()[node].public_address())
        };
        let unit_clients =
            UNITS.into_iter().map(unit_client).collect::<Option<_>>().context("a unit without an endpoint")?;
        let booking_client = BookingClient::register(client).await?;
        let prometheus = Prometheus::start(&testbed.cluster.directory().join("prometheus"), scraped)?;
        let web_apps = [None, None];
        let mut deployment = Self {
            web_apps,
            web_app_program,
            _mail_proxies: mail_proxies,
            _name_server: name_server,
            mail_server,
            prometheus,
            operator,
            booking_client,
            unit_clients,
            link_faults: LinkFaults::default(),
            testbed,
        };
        deployment.assign_web_addresses()?;
        UNITS.into_iter().try_for_each(|node| deployment.start_web_app(node))?;
        let notices = format!(
            "notice set --smtp {MAIL_ADDRESS} --security none --from avisos@chaos.example --to dona@chaos.example"
        );
        deployment.operator.run_ok(&Vec::from_iter(notices.split(' '))).await?;
        Ok(deployment)
    }

    /// Returns whether the first unit leads. If it does not, requests a switchover to it.
    pub(super) async fn ensure_first_unit_leads(&self) -> bool {
        let leads =
            self.read_status().await.is_ok_and(|status| status.leader_id == Some(self.testbed.cluster.nodes()[0].id()));
        if !leads {
            // A switchover fails during an election, and the caller retries.
            let _ = self.operator.run(&["switchover", "--to", NODES[0], "--reason", "trial", "--yes"]).await;
        }
        leads
    }

    pub(super) async fn inject_fault(
        &mut self,
        DegradationFault { degradation, node }: DegradationFault,
    ) -> anyhow::Result<()> {
        if degradation.needs_restart() {
            self.power_off(node).await?;
        }
        match degradation {
            Degradation::HangingDisk => drop(self.testbed.send_disk_command(node, "stall 3600000 all")?),
            Degradation::SlowDisk => drop(self.testbed.send_disk_command(node, "sync-ms 300 300")?),
            Degradation::CrawlingDisk => drop(self.testbed.send_disk_command(node, "sync-ms 500 500")?),
            Degradation::FullDisk => drop(self.testbed.send_disk_command(node, "room 4194304")?),
            Degradation::DeadNameServer => set_name_servers(&self.testbed, &[false, true])?,
            Degradation::NoNameServer => set_name_servers(&self.testbed, &[false])?,
            Degradation::ResetClock => self.testbed.set_clock_offset(node, RESET_CLOCK_MS)?,
            Degradation::LongLines => {
                self.link_faults.delay_ms = [400; 2];
                self.testbed.set_link_faults(&self.link_faults)?;
            }
            Degradation::FlappingLine => {
                self.link_faults.isolate_node(node, NODES.len());
                self.testbed.set_link_faults(&self.link_faults)?;
            }
            Degradation::Restarts => self.power_off(node).await?,
            Degradation::NewAddress => {
                self.testbed.virtual_network()?.change_address(node, "delete", self.web_address(node)?)?
            }
            Degradation::DamagedSnapshot => self.damage_other_nodes_snapshots(node).await?,
            Degradation::BlockedMail => self.testbed.virtual_network()?.set_filter_rules(node, BLOCK_MAIL)?,
        }
        if degradation.needs_restart() {
            self.power_on(node).await?;
        }
        Ok(())
    }

    /// Ends one outage of an intermittent fault.
    pub(super) async fn end_outage(
        &mut self,
        DegradationFault { degradation, node }: DegradationFault,
    ) -> anyhow::Result<()> {
        if degradation == Degradation::Restarts {
            return self.power_on(node).await;
        }
        self.link_faults.blocked_pairs.clear();
        self.testbed.set_link_faults(&self.link_faults)
    }

    async fn damage_other_nodes_snapshots(&self, absent_node: usize) -> anyhow::Result<()> {
        for round in 0.. {
            anyhow::ensure!(round < PURGE_ROUNDS_MAX, "the nodes do not cut their logs");
            futures_util::future::join_all((0..32).map(|_| self.try_booking(0))).await;
            if round % 5 == 0
                && self.read_status().await?.nodes.iter().filter(|node| node.purged_index > Some(0)).count() == 2
            {
                break;
            }
        }
        for (_, node) in
            self.testbed.cluster.nodes().iter().enumerate().filter(|(position, _)| *position != absent_node)
        {
            for entry in std::fs::read_dir(node.data_dir().join("snapshots"))? {
                let file = std::fs::File::options().read(true).write(true).open(entry?.path())?;
                let middle = file.metadata()?.len() / 2;
                let mut byte = [0];
                file.read_exact_at(&mut byte, middle)?;
                file.write_all_at(&[byte[0] ^ 1], middle)?;
            }
        }
        Ok(())
    }

    /// The address at which staff open a unit's web app. The nodes use other addresses among themselves.
    fn web_address(&self, unit: usize) -> anyhow::Result<Ipv4Addr> {
        Ok(self.testbed.virtual_network()?.address(100 + unit))
    }

    fn assign_web_addresses(&self) -> anyhow::Result<()> {
        UNITS.into_iter().try_for_each(|node| {
            Ok(self.testbed.virtual_network()?.change_address(node, "replace", self.web_address(node)?)?)
        })
    }

    /// Whether `plantao notice test` succeeds.
    pub(super) async fn send_test_mail(&self) -> bool {
        self.operator.run_ok(&["notice", "test"]).await.is_ok()
    }

    pub(super) fn node_id(&self, node: usize) -> u64 {
        self.testbed.cluster.nodes()[node].id()
    }

    /// Ends every fault, and restarts nothing.
    pub(super) fn heal_all(&mut self) -> anyhow::Result<()> {
        for node in 0..NODES.len() {
            self.testbed.send_disk_command(node, "heal")?;
            self.testbed.send_disk_command(node, HEALTHY_DISK_COMMAND)?;
            self.testbed.set_clock_offset(node, 0)?;
            self.testbed.virtual_network()?.set_filter_rules(node, ALLOW_MAIL)?;
        }
        set_name_servers(&self.testbed, &[true])?;
        self.assign_web_addresses()?;
        self.testbed.set_link_faults(&LinkFaults::default())
    }

    pub(super) async fn power_off(&mut self, node: usize) -> anyhow::Result<()> {
        if let Some(mut web_app) = self.web_apps.get_mut(node).and_then(Option::take) {
            web_app.kill().await?;
        }
        Ok(self.testbed.cluster.kill(node).await?)
    }

    /// Ignores a node that fails to start: that is no harness failure, and the checks show the effect on its unit.
    pub(super) async fn power_on(&mut self, node: usize) -> anyhow::Result<()> {
        let _ = self.testbed.cluster.start(node).await;
        if UNITS.contains(&node) { self.start_web_app(node) } else { Ok(()) }
    }

    fn start_web_app(&mut self, position: usize) -> anyhow::Result<()> {
        let node = &self.testbed.cluster.nodes()[position];
        let address = self.web_address(position)?;
        let mut web_app = prefixed_command(&self.testbed.command_prefixes[position], &self.web_app_program);
        web_app.arg("--dir").arg(node.directory().join("web"));
        web_app.arg("--identity").arg(self.testbed.cluster.context(WEB_APP_IDENTITY).cert);
        web_app.args(["--node", &node.public_address(), "--host", &address.to_string(), "--inside", "198.18.0.0/15"]);
        let log = std::fs::File::create(node.directory().join(WEB_APP_LOG))?;
        self.web_apps[position] =
            Some(web_app.stdin(Stdio::null()).stdout(Stdio::null()).stderr(log).kill_on_drop(true).spawn()?);
        Ok(())
    }

    pub(super) async fn read_status(&self) -> anyhow::Result<StatusOutput> {
        let output = self.operator.run(&["status", "--timeout", "10", "-o", "json"]).await?;
        Ok(serde_json::from_str(&output.stdout).unwrap_or_default())
    }

    /// The headline with which the unit's web app answers "Posso atender?". `None` if the web app does not respond.
    pub(super) async fn web_app_headline(&self, unit: usize) -> Option<String> {
        let address = self.web_address(unit).ok()?;
        let url = format!("http://{address}:{WEB_APP_PORT}/");
        let web_app =
            plantao_net::transport::http::get_directly(&url, RESPONSE_TIMEOUT).await.ok()?.text().await.ok()?;
        let (_, tag) = web_app.rsplit_once("<h1")?;
        let (_, rest) = tag.split_once('>')?;
        rest.split_once("</h1>").map(|(heading, _)| heading.to_owned())
    }

    /// The last line that the unit's web app has logged.
    pub(super) fn web_app_last_log_line(&self, unit: usize) -> String {
        let log = std::fs::read_to_string(self.testbed.cluster.nodes()[unit].directory().join(WEB_APP_LOG));
        log.unwrap_or_default().lines().last().unwrap_or_default().to_owned()
    }

    pub(super) async fn try_booking(&self, unit: usize) -> bool {
        self.booking_client.book_through(&self.unit_clients[unit]).await.is_ok()
    }

    /// Books as the web app does, which also accepts a provisional response.
    pub(super) async fn book_as_web_app(&self, unit: usize) -> anyhow::Result<()> {
        self.booking_client.book_through(&self.unit_clients[unit].accepting_provisional()).await.map(drop)
    }
}

impl Drop for Deployment {
    fn drop(&mut self) {
        // A process that waits for its disk cannot be killed, so heal first. `drop` cannot report an error.
        let _ = self.heal_all();
    }
}

/// Restarts each node with the site's resolver, and with a name in place of its address.
async fn restart_with_dns_names(testbed: &mut Testbed, settings: &[String]) -> anyhow::Result<()> {
    testbed.cluster.stop_all().await?;
    for (node, name) in NODES.into_iter().enumerate() {
        let port = testbed.virtual_network()?.endpoints(node).called_at.port();
        let address = format!("PLANTAO_NODE_PEER_ADDRESS={name}.chaos.example:{port}");
        let settings = [&["env".to_owned(), address], settings].concat();
        testbed.command_prefixes[node] =
            [testbed.command_prefixes[node].clone(), resolv_conf_mount_command(testbed)].concat();
        testbed.cluster.set_wrapper(node, [testbed.command_prefixes[node].clone(), settings].concat())?;
    }
    testbed.cluster.start_all().await?;
    Ok(testbed.cluster.wait_until_settled().await?)
}

fn resolver_file(testbed: &Testbed) -> PathBuf {
    testbed.cluster.directory().join("resolv.conf")
}

/// A command prefix that mounts the test's `resolv.conf`. It follows `ip netns exec`, which gives each process its own mounts.
fn resolv_conf_mount_command(testbed: &Testbed) -> Vec<String> {
    let file = resolver_file(testbed).display().to_string();
    ["sh", "-c", r#"mount --bind "$0" /etc/resolv.conf && exec "$@""#, &file].map(str::to_owned).into()
}

/// Lists one working or dead name server per item of `answers`. Writes the file in place, because it is bind-mounted.
fn set_name_servers(testbed: &Testbed, answers: &[bool]) -> anyhow::Result<()> {
    let virtual_network = testbed.virtual_network()?;
    let address =
        |answers: &bool| if *answers { virtual_network.own_address() } else { virtual_network.address(OPERATOR_HOST) };
    let lines = Vec::from_iter(answers.iter().map(|answers| format!("nameserver {}\n", address(answers))));
    Ok(std::fs::write(resolver_file(testbed), lines.concat())?)
}
