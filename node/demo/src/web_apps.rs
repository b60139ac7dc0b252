//! Runs the web app of each unit of the demo.

use super::clinic::people::{WEB_APP_IDENTITY, WelcomeInfo};
use super::gateway::Gateway;
use super::ports::free_port;
use super::printer::Printer;
use plantao_messages::{Lang, say};
use plantao_net::pki::BrowserCertificates;
use plantao_net::system::shell::shell_quote;
use plantao_node_local::local_cluster::{LocalCluster, Node};
use plantao_node_local::web_app_program;
use plantao_text::text;
use std::net::Ipv4Addr;
use std::process::Stdio;
use std::time::{Duration, Instant, SystemTime};
use tokio::process::{Child, Command};

/// One unit's web app. Dropping this value ends the process.
pub(super) struct WebApp {
    /// The position of its node.
    pub(super) at: usize,
    command: Command,
    child: Child,
    /// The time at which the web app restarts, after a visitor has killed it.
    restart_at: Option<Instant>,
    key_pin: String,
    pub(super) address: String,
    is_unplugged: bool,
}

impl WebApp {
    pub(super) async fn unplug(&mut self) -> std::io::Result<()> {
        self.is_unplugged = true;
        self.child.kill().await
    }

    pub(super) fn plug_in(&mut self) -> std::io::Result<()> {
        self.is_unplugged = false;
        self.restart_if_due(Duration::ZERO)
    }

    /// Restarts the web app once it has been down for `away`.
    pub(super) fn restart_if_due(&mut self, away: Duration) -> std::io::Result<()> {
        if !self.is_unplugged
            && self.child.try_wait()?.is_some()
            && *self.restart_at.get_or_insert(Instant::now() + away) <= Instant::now()
        {
            (self.child, self.restart_at) = (self.command.spawn()?, None);
        }
        Ok(())
    }
}

/// Explains how to see a session continue after its unit's server fails. Only a browser that accepts the demo's certificates
/// installs the gateway's service worker.
pub(super) fn failover_instructions(
    lang: Lang,
    cluster: &LocalCluster,
    web_apps: &[WebApp],
    gateway: &Gateway,
) -> Option<String> {
    let web_app = web_apps.first()?;
    let node = cluster.nodes().get(web_app.at)?;
    let [profile, pins] = browser_flags(cluster, web_apps, gateway);
    let browser = format!("chromium {} {pins} https://{}/agenda", shell_quote(profile.as_ref()), web_app.address);
    let kill = format!("kill -9 {} {}", node.pid()?, web_app.child.id()?);
    Some(say!(lang, "demo-try-gateway", node = node.name(), browser, kill, address = gateway.programs))
}

/// Returns flags that give Chromium a separate profile, which accepts the demo's certificates besides the usual ones.
pub(super) fn browser_flags(cluster: &LocalCluster, web_apps: &[WebApp], gateway: &Gateway) -> [String; 2] {
    let pins =
        Vec::from_iter(web_apps.iter().map(|web_app| web_app.key_pin.as_str()).chain([gateway.key_pin.as_str()]));
    [
        format!("--user-data-dir={}", cluster.directory().join("chromium").display()),
        format!("--ignore-certificate-errors-spki-list={}", pins.join(",")),
    ]
}

pub(super) fn start_web_apps(
    cluster: &LocalCluster,
    day: Option<&str>,
    welcome: anyhow::Result<WelcomeInfo>,
    printer: &Printer,
) -> anyhow::Result<Vec<WebApp>> {
    let Some(program) = web_app_program() else {
        let build = format!("cargo build{} --bin plantao-web", super::cargo_profile_flag());
        printer.print_line(text!("demo-build-web-app", command = build));
        return Ok(Vec::new());
    };
    let units: Vec<(usize, &Node)> = cluster.nodes().iter().enumerate().filter(|(_, node)| node.spec().keyed).collect();
    let mut addresses = Vec::new();
    for nth in (0..).take(units.len()) {
        addresses.push((free_address(7_480 + nth)?, free_address(7_443 + nth)?));
    }
    let mut web_apps = Vec::new();
    let day = day.map(|day| format!("?dia={day}")).unwrap_or_default();
    printer.print_line(text!("demo-in-browser"));
    for (nth, ((at, node), (http, https))) in units.iter().zip(&addresses).enumerate() {
        let next = (nth + 1) % units.len();
        let ((next_at, _), (next_http, _)) = (units[next], &addresses[next]);
        // A web app is inside its unit, so without internet it cannot reach the other unit's node either.
        let other_node = cluster.proxied_public_address(*at, next_at)?.to_string();
        let mut command = Command::new(&program);
        let directory = node.directory().join("web");
        command.arg("--dir").arg(&directory).arg("--identity").arg(cluster.context(WEB_APP_IDENTITY).cert);
        command.args(["--node", &node.public_address(), "--node", &other_node, "--http", http, "--https", https]);
        // A node does not advertise a `localhost` address, and `plantao person reset` would then guess the port in its link.
        command.args(["--host", "127.0.0.1,localhost"]);
        command.args(["--other-page", &format!("http://{next_http}")]);
        // The web app would create the same certificates itself a moment later.
        let key_pin = BrowserCertificates::open(&directory, &[], SystemTime::now())?.key_pin()?;
        if printer.has_room {
            command.stderr(std::fs::File::create(node.directory().join("web.log"))?);
        }
        let child = command.stdout(Stdio::null()).kill_on_drop(true).spawn()?;
        let address = https.clone();
        web_apps.push(WebApp { at: *at, command, child, restart_at: None, key_pin, address, is_unplugged: false });
        let (status, agenda) = (format!("http://{http}"), format!("https://{https}/agenda{day}"));
        printer.print_line(text!("demo-pages-of-unit", node = format!("{:<8}", node.name()), status, agenda));
    }
    let (_, first_https) = &addresses[0];
    // In a kept cluster, a visitor may have changed the password with which the demo signs the manager in.
    printer.print_line(match welcome {
        Ok(welcome) => welcome.text(first_https, printer),
        Err(error) => say!(printer.lang, "demo-nobody-invited", why = printer.format_error(error)),
    });
    Ok(web_apps)
}

fn free_address(usual_port: u16) -> std::io::Result<String> {
    Ok(format!("{}:{}", Ipv4Addr::LOCALHOST, free_port(usual_port)?))
}
