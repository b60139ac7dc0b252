//! A cluster as a clinic runs it: nodes that connect by DNS name, a web app in each unit, an operator's computer and e-mail.

use super::ailments::{Ailment, Fault, NODES};
use super::servers::Servers;
use super::views::Prometheus;
use crate::faults::Kind;
use crate::process::cuts::Cuts;
use crate::process::site::{HEALTHY, Site};
use crate::relay::Relay;
use anyhow::Context as _;
use plantao_chaos_common::desk::BookingClient;
use plantao_chaos_common::ground::{Workspace, find_program};
use plantao_chaos_common::operator::{Operator, command};
use plantao_client::identity::{self, Scope};
use plantao_client::retry::RetryPolicy;
use plantao_client::{Cluster, ConnectOptions};
use serde::Deserialize;
use std::net::{Ipv4Addr, SocketAddr};
use std::os::unix::fs::FileExt as _;
use std::path::PathBuf;
use std::process::Stdio;
use std::time::Duration;
use tokio::process::Child;

pub(super) const UNITS: [usize; 2] = [0, 1];
/// Position of the operator's computer, after the nodes. Its address also serves as a dead name server.
const OFFICE: usize = NODES.len();
/// Prometheus scrapes only the off-site node.
const SCRAPED: usize = 2;
const DROP_LOOKUPS: &str = "table ip dead {
    chain arriving { type filter hook input priority 0; udp dport 53 drop; }
}";
/// A node sends mail without TLS only to localhost, so a proxy there forwards the mail to the test's mail server.
const MAIL: SocketAddr = SocketAddr::new(std::net::IpAddr::V4(Ipv4Addr::LOCALHOST), 2_525);
const BLOCK_MAIL: &str = "table ip provider {
    chain leaving { type filter hook output priority 0; tcp dport 2525 reject; }
}";
const ALLOW_MAIL: &str = "table ip provider\ndelete table ip provider";
/// Twice the rounds of bookings that the nodes need to purge their logs.
const CUT_ROUNDS_MAX: usize = 130;
const PAGE_IDENTITY: &str = "pagina";
const PAGE_LOG: &str = "page.log";
const PAGE_PORT: u16 = 7_480;
/// How long a member of staff waits for one response.
const PATIENCE: Duration = Duration::from_secs(12);
const RESET_CLOCK_MS: i64 = -400 * 24 * 3_600_000;

/// The output of `plantao status`. All fields are empty if no node responds.
#[derive(Debug, Default, Deserialize)]
pub(super) struct Status {
    pub(super) situation: String,
    may_lose: Option<u64>,
    pub(super) term: Option<u64>,
    leader_id: Option<u64>,
    pub(super) warnings: Vec<String>,
    pub(super) claims: Vec<Claim>,
    nodes: Vec<Node>,
}

#[derive(Debug, Deserialize)]
pub(super) struct Claim {
    pub(super) claim: String,
    pub(super) subject: Option<String>,
    pub(super) state: String,
    pub(super) why: Option<String>,
}

#[derive(Debug, Deserialize)]
struct Node {
    purged_index: Option<u64>,
}

impl Status {
    pub(super) fn spares(&self) -> u64 {
        self.may_lose.unwrap_or(0)
    }

    pub(super) fn holds(&self, claim: &str, at: usize) -> bool {
        let found = self.claims.iter().find(|one| one.claim == claim && one.subject.as_deref() == Some(NODES[at]));
        found.is_some_and(|one| one.state == "holds")
    }
}

/// Field order is drop order. `site` comes last because it owns the namespaces that the other fields use.
pub(super) struct Clinic {
    pages: [Option<Child>; 2],
    page_program: PathBuf,
    _mail_relays: Vec<Relay>,
    pub(super) servers: Servers,
    pub(super) prometheus: Prometheus,
    pub(super) operator: Operator,
    desk: BookingClient,
    /// For each unit, a client that knows only that unit's node.
    programs: Vec<Cluster>,
    cuts: Cuts,
    site: Site,
}

impl Clinic {
    pub(super) async fn open(standing: &Workspace, settings: &[String]) -> anyhow::Result<Self> {
        let tool = |name| find_program(Some(&standing.program.with_file_name(name)), name, "--program");
        let (plantao, page_program) = (tool("plantao")?, tool("plantao-web")?);
        let mut site =
            Site::start_for_faults(&[Kind::Delay, Kind::DiskStall, Kind::Clock], standing, "chaos half-dead").await?;
        let wires = site.wires()?;
        let zone = NODES.into_iter().enumerate().map(|(at, name)| (name, wires.address(at))).collect();
        let servers = Servers::start(wires.own_address(), zone).await.context("cannot serve names and mail")?;
        wires.filter(OFFICE, DROP_LOOKUPS)?;
        let relays = (0..OFFICE).map(|at| Relay::start(&wires.words(at), MAIL, servers.mail, 0));
        let mail_relays = relays.collect::<anyhow::Result<_>>()?;
        let scraped = wires.endpoints(SCRAPED).metrics;
        let operator = Operator::of(&site.network, &plantao).through([wires.words(OFFICE), resolver(&site)].concat());
        set_name_servers(&site, &[true])?;
        restart_with_dns_names(&mut site, settings).await?;

        site.network.publish()?;
        site.network.issue(PAGE_IDENTITY, Scope::Network, identity::Kind::Web)?;
        let cluster = site.network.connect(&ConnectOptions::default())?;
        let policy = RetryPolicy { write_lifetime: PATIENCE, attempt_timeout: PATIENCE, ..RetryPolicy::default() };
        let own = |at: usize| cluster.with_policy(policy.clone()).only(&site.network.nodes()[at].public());
        let programs = UNITS.into_iter().map(own).collect::<Option<_>>().context("a unit without an endpoint")?;
        let desk = BookingClient::open(cluster).await?;
        let prometheus = Prometheus::start(&site.network.directory().join("prometheus"), scraped)?;
        let pages = [None, None];
        let mut clinic = Self {
            pages,
            page_program,
            _mail_relays: mail_relays,
            servers,
            prometheus,
            operator,
            desk,
            programs,
            cuts: Cuts::default(),
            site,
        };
        clinic.publish_addresses()?;
        UNITS.into_iter().try_for_each(|at| clinic.start_page(at))?;
        let notices =
            format!("notice set --smtp {MAIL} --security none --from avisos@chaos.example --to dona@chaos.example");
        clinic.operator.done(&Vec::from_iter(notices.split(' '))).await?;
        Ok(clinic)
    }

    /// Returns whether the first unit leads. If it does not, requests a switchover to it.
    pub(super) async fn leads_from_first_unit(&self) -> bool {
        let leads = self.status().await.is_ok_and(|status| status.leader_id == Some(self.site.network.nodes()[0].id()));
        if !leads {
            // A switchover fails during an election, and the caller retries.
            let _ = self.operator.run(&["switchover", "--to", NODES[0], "--reason", "trial", "--yes"]).await;
        }
        leads
    }

    pub(super) async fn strike(&mut self, Fault { ailment, at }: Fault) -> anyhow::Result<()> {
        if ailment.restarts() {
            self.power_off(at).await?;
        }
        match ailment {
            Ailment::HangingDisk => drop(self.site.order(at, "stall 3600000 all")?),
            Ailment::SlowDisk => drop(self.site.order(at, "sync-ms 300 300")?),
            Ailment::CrawlingDisk => drop(self.site.order(at, "sync-ms 500 500")?),
            Ailment::FullDisk => drop(self.site.order(at, "room 4194304")?),
            Ailment::DeadNameServer => set_name_servers(&self.site, &[false, true])?,
            Ailment::NoNameServer => set_name_servers(&self.site, &[false])?,
            Ailment::ResetClock => self.site.set_clock(at, RESET_CLOCK_MS)?,
            Ailment::LongLines => {
                self.cuts.late_ms = [400; 2];
                self.site.cut(&self.cuts)?;
            }
            Ailment::FlappingLine => {
                self.cuts.isolate(at, NODES.len());
                self.site.cut(&self.cuts)?;
            }
            Ailment::Restarts => self.power_off(at).await?,
            Ailment::NewAddress => self.site.wires()?.change_address(at, "delete", self.published(at)?)?,
            Ailment::DamagedSnapshot => self.damage_snapshots_for(at).await?,
            Ailment::BlockedMail => self.site.wires()?.filter(at, BLOCK_MAIL)?,
        }
        if ailment.restarts() {
            self.power_on(at).await?;
        }
        Ok(())
    }

    /// Ends one outage of an intermittent fault.
    pub(super) async fn end_outage(&mut self, Fault { ailment, at }: Fault) -> anyhow::Result<()> {
        if ailment == Ailment::Restarts {
            return self.power_on(at).await;
        }
        self.cuts.pairs.clear();
        self.site.cut(&self.cuts)
    }

    async fn damage_snapshots_for(&self, away: usize) -> anyhow::Result<()> {
        for round in 0.. {
            anyhow::ensure!(round < CUT_ROUNDS_MAX, "the nodes do not cut their logs");
            futures_util::future::join_all((0..32).map(|_| self.books_confirmed(0))).await;
            if round % 5 == 0
                && self.status().await?.nodes.iter().filter(|node| node.purged_index > Some(0)).count() == 2
            {
                break;
            }
        }
        for (_, node) in self.site.network.nodes().iter().enumerate().filter(|(at, _)| *at != away) {
            for entry in std::fs::read_dir(node.data_dir().join("snapshots"))? {
                let file = std::fs::File::options().read(true).write(true).open(entry?.path())?;
                let (middle, mut byte) = (file.metadata()?.len() / 2, [0]);
                file.read_exact_at(&mut byte, middle)?;
                file.write_all_at(&[byte[0] ^ 1], middle)?;
            }
        }
        Ok(())
    }

    /// The address at which staff open a unit's web app. The nodes use other addresses among themselves.
    fn published(&self, unit: usize) -> anyhow::Result<Ipv4Addr> {
        Ok(self.site.wires()?.address(100 + unit))
    }

    fn publish_addresses(&self) -> anyhow::Result<()> {
        UNITS
            .into_iter()
            .try_for_each(|at| Ok(self.site.wires()?.change_address(at, "replace", self.published(at)?)?))
    }

    /// Whether `plantao notice test` succeeds.
    pub(super) async fn tests_mail(&self) -> bool {
        self.operator.done(&["notice", "test"]).await.is_ok()
    }

    pub(super) fn node_id(&self, at: usize) -> u64 {
        self.site.network.nodes()[at].id()
    }

    /// Ends every fault, and restarts nothing.
    pub(super) fn heal(&mut self) -> anyhow::Result<()> {
        for at in 0..NODES.len() {
            self.site.order(at, "heal")?;
            self.site.order(at, HEALTHY)?;
            self.site.set_clock(at, 0)?;
            self.site.wires()?.filter(at, ALLOW_MAIL)?;
        }
        set_name_servers(&self.site, &[true])?;
        self.publish_addresses()?;
        self.site.cut(&Cuts::default())
    }

    pub(super) async fn power_off(&mut self, at: usize) -> anyhow::Result<()> {
        if let Some(mut page) = self.pages.get_mut(at).and_then(Option::take) {
            page.kill().await?;
        }
        Ok(self.site.network.kill(at).await?)
    }

    /// Ignores a node that fails to start: that is no harness failure, and the checks show the effect on its unit.
    pub(super) async fn power_on(&mut self, at: usize) -> anyhow::Result<()> {
        let _ = self.site.network.start(at).await;
        if UNITS.contains(&at) { self.start_page(at) } else { Ok(()) }
    }

    fn start_page(&mut self, at: usize) -> anyhow::Result<()> {
        let (node, address) = (&self.site.network.nodes()[at], self.published(at)?);
        let mut page = command(&self.site.words[at], &self.page_program);
        page.arg("--dir").arg(node.directory().join("web"));
        page.arg("--identity").arg(self.site.network.context(PAGE_IDENTITY).cert);
        page.args(["--node", &node.public(), "--host", &address.to_string(), "--inside", "198.18.0.0/15"]);
        let log = std::fs::File::create(node.directory().join(PAGE_LOG))?;
        self.pages[at] = Some(page.stdin(Stdio::null()).stdout(Stdio::null()).stderr(log).kill_on_drop(true).spawn()?);
        Ok(())
    }

    pub(super) async fn status(&self) -> anyhow::Result<Status> {
        let told = self.operator.run(&["status", "--timeout", "10", "-o", "json"]).await?;
        Ok(serde_json::from_str(&told.stdout).unwrap_or_default())
    }

    /// The headline with which the unit's web app answers "Posso atender?". `None` if the web app does not respond.
    pub(super) async fn headline(&self, unit: usize) -> Option<String> {
        let address = self.published(unit).ok()?;
        let url = format!("http://{address}:{PAGE_PORT}/");
        let page = plantao_client::transport::http::get_directly(&url, PATIENCE).await.ok()?.text().await.ok()?;
        Some(page.rsplit_once("<h1")?.1.split_once('>')?.1.split_once("</h1>")?.0.to_owned())
    }

    /// The last line that the unit's web app has logged.
    pub(super) fn page_said(&self, unit: usize) -> String {
        let log = std::fs::read_to_string(self.site.network.nodes()[unit].directory().join(PAGE_LOG));
        log.unwrap_or_default().lines().last().unwrap_or_default().to_owned()
    }

    pub(super) async fn books_confirmed(&self, unit: usize) -> bool {
        self.desk.book_through(&self.programs[unit]).await.is_ok()
    }

    /// Books as the web app does, which also accepts a provisional response.
    pub(super) async fn book_as_page(&self, unit: usize) -> anyhow::Result<()> {
        self.desk.book_through(&self.programs[unit].accepting_provisional()).await.map(drop)
    }
}

impl Drop for Clinic {
    fn drop(&mut self) {
        // A process that waits for its disk cannot be killed, so heal first. `drop` cannot report an error.
        let _ = self.heal();
    }
}

/// Restarts each node with the site's resolver, and with a name in place of its address.
async fn restart_with_dns_names(site: &mut Site, settings: &[String]) -> anyhow::Result<()> {
    site.network.stop_all().await?;
    for (at, name) in NODES.into_iter().enumerate() {
        let port = site.wires()?.endpoints(at).called_at.port();
        let address = format!("PLANTAO_NODE_PEER_ADDRESS={name}.chaos.example:{port}");
        let settings = [&["env".to_owned(), address], settings].concat();
        site.words[at] = [site.words[at].clone(), resolver(site)].concat();
        site.network.start_through(at, [site.words[at].clone(), settings].concat())?;
    }
    site.network.start_all().await?;
    Ok(site.network.settle().await?)
}

fn resolver_file(site: &Site) -> PathBuf {
    site.network.directory().join("resolv.conf")
}

/// A command prefix that mounts the test's `resolv.conf`. It follows `ip netns exec`, which gives each process its own mounts.
fn resolver(site: &Site) -> Vec<String> {
    let file = resolver_file(site).display().to_string();
    ["sh", "-c", r#"mount --bind "$0" /etc/resolv.conf && exec "$@""#, &file].map(str::to_owned).into()
}

/// Lists one working or dead name server per item of `answers`. Writes the file in place, because it is bind-mounted.
fn set_name_servers(site: &Site, answers: &[bool]) -> anyhow::Result<()> {
    let wires = site.wires()?;
    let address = |answers: &bool| if *answers { wires.own_address() } else { wires.address(OFFICE) };
    let lines = Vec::from_iter(answers.iter().map(|answers| format!("nameserver {}\n", address(answers))));
    Ok(std::fs::write(resolver_file(site), lines.concat())?)
}
