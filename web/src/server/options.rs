//! The command line. `plantaod setup` and `join` write the variables to `/etc/plantao/web.env`.

use crate::server::networks::Networks;
use plantao_net::pki::SubjectName;
use plantao_net::transport::CredentialsPaths;
use std::net::SocketAddr;
use std::path::PathBuf;
use std::time::Duration;

/// The examples are part of the template, because clap would wrap an `after_help`, and a wrapped example fails when pasted.
const HELP: &str = "{about-with-newline}
{usage-heading} {usage}

{all-args}

Examples:
  plantao-web --host 10.0.0.1
  plantao-web --host centro.clinica.example --certificate fullchain.pem --key privkey.pem
  plantao-web --host 192.168.0.10 --inside 192.168.0.0/24,100.64.0.0/10 --proxy 192.168.0.5";

/// The web app of one unit: status, agenda, charts, accounts and data protection.
#[derive(clap::Parser)]
#[command(name = "plantao-web", version, help_template = HELP)]
pub(crate) struct Options {
    /// Only check that the options and certificates allow a start
    #[arg(long)]
    pub(crate) check: bool,
    /// Directory for certificates, and for uploads in progress, which are encrypted
    #[arg(long, env = "PLANTAO_WEB_DIR", default_value = "/var/lib/plantao-web")]
    pub(crate) dir: PathBuf,
    /// A certificate of the role `web`, with its key and ca.crt beside it. Default: DIR/web.crt
    #[arg(long, env = "PLANTAO_WEB_IDENTITY", value_name = "FILE")]
    pub(crate) identity: Option<PathBuf>,
    /// This unit's node. Further addresses override the other units' nodes, which are otherwise discovered
    #[arg(
        long,
        env = "PLANTAO_WEB_NODE",
        value_name = "HOST:PORT",
        value_delimiter = ',',
        default_value = "127.0.0.1:7400"
    )]
    pub(crate) node: Vec<String>,
    /// Address offered to staff if this web app stops answering. Default: another unit's web app that this server reaches
    #[arg(long, env = "PLANTAO_WEB_OTHER_PAGE", value_name = "URL")]
    pub(crate) other_page: Option<String>,
    /// Names and addresses that browsers use. Links and e-mails name the first
    #[arg(long, env = "PLANTAO_WEB_HOST", value_delimiter = ',', default_value = "localhost,127.0.0.1")]
    pub(crate) host: Vec<SubjectName>,
    /// HTTP listener; shows whether the unit can work, without patient data, and only inside the clinic
    #[arg(long, env = "PLANTAO_WEB_HTTP", value_name = "IP:PORT", default_value = "0.0.0.0:7480")]
    pub(crate) http: SocketAddr,
    /// HTTPS listener; serves the whole web app
    #[arg(long, env = "PLANTAO_WEB_HTTPS", value_name = "IP:PORT", default_value = "0.0.0.0:7443")]
    pub(crate) https: SocketAddr,
    #[command(flatten)]
    pub(crate) networks: Networks,
    /// The clinic's own certificate chain for browsers, read again each minute. Default: one signed by DIR/raiz.crt
    #[arg(long, env = "PLANTAO_WEB_CERTIFICATE", value_name = "FILE", requires = "key")]
    pub(crate) certificate: Option<PathBuf>,
    /// The key of --certificate
    #[arg(long, env = "PLANTAO_WEB_KEY", value_name = "FILE", requires = "certificate")]
    pub(crate) key: Option<PathBuf>,
    /// Lock a browser's screen after this many seconds without use
    #[arg(long, env = "PLANTAO_WEB_IDLE_SECONDS", default_value_t = 900, value_parser = clap::value_parser!(u64).range(1..=43_200))]
    pub(crate) idle_seconds: u64,
}

impl Options {
    pub(crate) fn credentials(&self) -> CredentialsPaths {
        let certificate = self.identity.clone().unwrap_or_else(|| self.dir.join("web.crt"));
        CredentialsPaths {
            key: certificate.with_extension("key"),
            roots: certificate.with_file_name("ca.crt"),
            certificate,
        }
    }

    pub(crate) const fn idle_timeout(&self) -> Duration {
        Duration::from_secs(self.idle_seconds)
    }

    /// Whether `address`, as `host:port`, is one of this web app's own addresses.
    pub(crate) fn is_own_address(&self, address: &str) -> bool {
        let ports = [self.http.port(), self.https.port()];
        self.hosts().iter().any(|host| ports.iter().any(|port| address == format!("{host}:{port}")))
    }

    /// Returns the HTTPS origin, with the host that the browser used if that host is this server's.
    pub(crate) fn origin(&self, requested_host: &str) -> String {
        let mut hosts = self.hosts();
        // After a router change, only the requested IP address may still work. Any other unknown host could be an attacker's.
        let reached = requested_host
            .parse::<std::net::SocketAddrV4>()
            .ok()
            .map(|it| *it.ip())
            .filter(|ip| !ip.is_loopback() && !ip.is_unspecified());
        hosts.extend(reached.filter(|ip| std::net::UdpSocket::bind((*ip, 0)).is_ok()).map(|ip| ip.to_string()));
        let known = hosts.iter().find(|host| {
            requested_host.strip_prefix(*host).is_some_and(|port| port.is_empty() || port.starts_with(':'))
        });
        format!("https://{}:{}", known.or(hosts.first()).map_or("localhost", String::as_str), self.https.port())
    }

    /// Returns the origin for a link that is opened on another computer, where `localhost` would lead nowhere.
    pub(crate) fn origin_for_links(&self, requested_host: &str) -> String {
        let is_this_computer = matches!(requested_host.split(':').next(), Some("localhost" | "127.0.0.1"));
        self.origin(if is_this_computer { "" } else { requested_host })
    }

    /// Returns the configured hosts in URL form, with IPv6 addresses in brackets.
    fn hosts(&self) -> Vec<String> {
        let hosts = self.host.iter().map(ToString::to_string);
        hosts.map(|host| if host.contains(':') { format!("[{host}]") } else { host }).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use clap::Parser as _;

    #[test]
    fn a_link_for_somebody_else_never_names_localhost() {
        let options = Options::parse_from(["plantao-web", "--host=192.168.0.10,2001:db8::1,localhost"]);
        assert_eq!(options.origin("localhost:7443"), "https://localhost:7443");
        for requested_host in ["localhost:7443", "unknown.example"] {
            assert_eq!(options.origin_for_links(requested_host), "https://192.168.0.10:7443");
        }
        assert_eq!(options.origin_for_links("[2001:db8::1]:7443"), "https://[2001:db8::1]:7443");
    }
}
