//! Runs the web app of each unit of the demo.

use super::door::Door;
use super::people::{PAGE_IDENTITY, Welcome};
use super::teller::Teller;
use crate::cmd::install::page_program;
use crate::cmd::ownership::quoted;
use plantao_client::pki::BrowserCertificates;
use plantao_node_local::local_network::{LocalNetwork, Node};
use plantao_text::{Lang, say};
use std::net::{Ipv4Addr, TcpListener};
use std::process::Stdio;
use std::time::{Duration, Instant, SystemTime};
use tokio::process::{Child, Command};

/// One unit's web app. Dropping this value ends the process.
pub(super) struct Page {
    /// The position of its node.
    pub(super) at: usize,
    command: Command,
    child: Child,
    /// The time at which the web app restarts, after a visitor has killed it.
    returns: Option<Instant>,
    key_pin: String,
    pub(super) address: String,
    is_unplugged: bool,
}

impl Page {
    pub(super) async fn unplug(&mut self) -> std::io::Result<()> {
        self.is_unplugged = true;
        self.child.kill().await
    }

    pub(super) fn plug_in(&mut self) -> std::io::Result<()> {
        self.is_unplugged = false;
        self.follow(Duration::ZERO)
    }

    /// Restarts the web app once it has been down for `away`.
    pub(super) fn follow(&mut self, away: Duration) -> std::io::Result<()> {
        if !self.is_unplugged
            && self.child.try_wait()?.is_some()
            && *self.returns.get_or_insert(Instant::now() + away) <= Instant::now()
        {
            (self.child, self.returns) = (self.command.spawn()?, None);
        }
        Ok(())
    }
}

/// Explains how to see a session continue after its unit's server fails. Only a browser that accepts the demo's certificates
/// installs the gateway's service worker.
pub(super) fn what_to_try(lang: Lang, network: &LocalNetwork, pages: &[Page], door: &Door) -> Option<String> {
    let page = pages.first()?;
    let node = network.nodes().get(page.at)?;
    let [profile, pins] = browser_flags(network, pages, door);
    let browser = format!("chromium {} {pins} https://{}/agenda", quoted(profile.as_ref()), page.address);
    let kill = format!("kill -9 {} {}", node.pid()?, page.child.id()?);
    Some(say!(lang, "demo-try-gateway", node = node.name(), browser, kill, address = door.programs))
}

/// Returns flags that give Chromium a separate profile, which accepts the demo's certificates besides the usual ones.
pub(super) fn browser_flags(network: &LocalNetwork, pages: &[Page], door: &Door) -> [String; 2] {
    let pins = Vec::from_iter(pages.iter().map(|page| page.key_pin.as_str()).chain([door.key_pin.as_str()]));
    [
        format!("--user-data-dir={}", network.directory().join("chromium").display()),
        format!("--ignore-certificate-errors-spki-list={}", pins.join(",")),
    ]
}

pub(super) fn start(
    network: &LocalNetwork,
    day: Option<&str>,
    welcome: anyhow::Result<Welcome>,
    teller: &Teller,
) -> anyhow::Result<Vec<Page>> {
    let Some(program) = page_program() else {
        let build = format!("cargo build{} --bin plantao-web", super::profile_flag());
        teller.line(&say!(teller.lang, "demo-build-web-app", command = build));
        return Ok(Vec::new());
    };
    let units: Vec<(usize, &Node)> = network.nodes().iter().enumerate().filter(|(_, node)| node.spec().keyed).collect();
    let mut addresses = Vec::new();
    for nth in (0..).take(units.len()) {
        addresses.push((free_address(7_480 + nth)?, free_address(7_443 + nth)?));
    }
    let (mut pages, day) = (Vec::new(), day.map(|day| format!("?dia={day}")).unwrap_or_default());
    teller.line(&say!(teller.lang, "demo-in-browser"));
    for (nth, ((at, node), (http, https))) in units.iter().zip(&addresses).enumerate() {
        let next = (nth + 1) % units.len();
        // A web app is inside its unit, so without internet it cannot reach the other unit's node either.
        let other_node = network.public_from(*at, units[next].0)?.to_string();
        let mut command = Command::new(&program);
        command
            .arg("--dir")
            .arg(node.directory().join("web"))
            .arg("--identity")
            .arg(network.context(PAGE_IDENTITY).cert);
        command.args(["--node", &node.public(), "--node", &other_node, "--http", http, "--https", https]);
        // A node does not advertise a `localhost` address, and `plantao person reset` would then guess the port in its link.
        command.args(["--host", "127.0.0.1,localhost"]);
        command.args(["--other-page", &format!("http://{}", addresses[next].0)]);
        // The web app would create the same certificates itself a moment later.
        let key_pin = BrowserCertificates::open(&node.directory().join("web"), &[], SystemTime::now())?.key_pin()?;
        if teller.has_room {
            command.stderr(std::fs::File::create(node.directory().join("web.log"))?);
        }
        let child = command.stdout(Stdio::null()).kill_on_drop(true).spawn()?;
        pages.push(Page {
            at: *at,
            command,
            child,
            returns: None,
            key_pin,
            address: https.clone(),
            is_unplugged: false,
        });
        let (status, agenda) = (format!("http://{http}"), format!("https://{https}/agenda{day}"));
        teller.line(&say!(teller.lang, "demo-pages-of-unit", node = format!("{:<8}", node.name()), status, agenda));
    }
    // In a kept cluster, a visitor may have changed the password with which the demo signs the manager in.
    teller.line(&match welcome {
        Ok(welcome) => welcome.text(&addresses[0].1, teller),
        Err(error) => say!(teller.lang, "demo-nobody-invited", why = teller.reason(error)),
    });
    Ok(pages)
}

fn free_address(usual_port: u16) -> std::io::Result<String> {
    Ok(format!("{}:{}", Ipv4Addr::LOCALHOST, free_port(usual_port)?))
}

pub(super) fn free_port(usual_port: u16) -> std::io::Result<u16> {
    let bind = |port| TcpListener::bind((Ipv4Addr::LOCALHOST, port));
    Ok(bind(usual_port).or_else(|_| bind(0))?.local_addr()?.port())
}
