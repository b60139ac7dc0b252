//! Installs `plantao-web` beside a unit's node. It runs as another user, who cannot read the node's keys or data.

use super::defaults;
use super::service::{self, ServiceUser, StartingProgram};
use crate::common::console::Console;
use crate::key_store::KeyStore;
use anyhow::Context as _;
use plantao_net::config::NodePorts;
use plantao_net::pki::{KeyWithCsr, SubjectName};
use plantao_net::system::process::program::read_environment_file;
use plantao_net::transport::CredentialsPaths;
use plantao_node_local::web_app_program;
use plantao_node_store::storage::fs::{create_dir_durably, write_durably};
use plantao_text::text;
use std::net::{IpAddr, Ipv4Addr, SocketAddr, ToSocketAddrs as _};
use std::os::unix::fs::PermissionsExt as _;
use std::path::{Path, PathBuf};
use std::process::Command;

pub(crate) struct WebAppInstallation<'a> {
    /// The node's configuration file. `web.env` goes beside it.
    pub(crate) config_file: &'a Path,
    pub(crate) is_trial: bool,
    pub(crate) console: Console,
}

impl WebAppInstallation<'_> {
    /// Writes the web app's key and settings. `node` is the node's public listener.
    pub(super) fn write_key_and_settings(
        &self,
        node: SocketAddr,
        hosts: &[SubjectName],
        key: &KeyWithCsr,
    ) -> anyhow::Result<()> {
        let (service, directory, _) = self.service_user_and_paths()?;
        create_dir_durably(&directory)?;
        service.write_key(KeyStore::find(self.config_file)?.as_ref(), &self.key_file()?, key.key_pem().as_bytes())?;
        let listen = NodePorts { host: node.ip().to_string(), first: node.port() };
        let mut settings = vec![
            ("PLANTAO_WEB_DIR", directory.display().to_string()),
            ("PLANTAO_WEB_NODE", service::local_address(node).to_string()),
            ("PLANTAO_WEB_HOST", hosts.iter().map(ToString::to_string).collect::<Vec<_>>().join(",")),
            ("PLANTAO_WEB_HTTP", listen.http()),
            ("PLANTAO_WEB_HTTPS", listen.https()),
        ];
        // The clinic's own browsers come from public addresses too, and would be refused at the link that we print.
        if hosts.iter().any(is_public_ipv6) {
            settings.push(("PLANTAO_WEB_INSIDE", "local,own-ipv6".to_owned()));
        }
        let lines: String = settings.iter().map(|(name, value)| format!("{name}={value}\n")).collect();
        write_durably(&self.settings_file(), lines.as_bytes())?;
        // It holds no secret, and the node reads it for the web app's check of its next start.
        Ok(std::fs::set_permissions(self.settings_file(), std::fs::Permissions::from_mode(0o644))?)
    }

    pub(super) fn write_certificate(&self, certificate: &str, roots: &str) -> anyhow::Result<()> {
        let (service, directory, _) = self.service_user_and_paths()?;
        for (file, text) in [("web.crt", certificate), ("ca.crt", roots)] {
            write_durably(&directory.join(file), text.as_bytes())?;
        }
        service.chown_tree(&directory)
    }

    pub(super) fn key_file(&self) -> anyhow::Result<PathBuf> {
        self.service_user_and_paths().map(|(_, directory, _)| directory.join("web.key"))
    }

    /// Starts the web app with the settings in its file, and waits for its port.
    pub(super) async fn start(&self) -> anyhow::Result<()> {
        let Some(program) = web_app_program() else {
            self.console.print_line(text!("install-page-missing"));
            return Ok(());
        };
        let settings = read_environment_file(&self.settings_file())?;
        let setting = |name: &str| settings.get(name).map_or("", String::as_str);
        let listener = |name: &str| setting(name).parse::<SocketAddr>().with_context(|| format!("web.env: {name}"));
        let (http, https) = (listener("PLANTAO_WEB_HTTP")?, listener("PLANTAO_WEB_HTTPS")?);
        let (service, _, log) = self.service_user_and_paths()?;
        let mut started = if service::is_under_systemd(self.config_file) {
            StartingProgram::start_systemd_unit("plantao-web")?
        } else if service::is_log_in_use(&log) {
            return Ok(());
        } else {
            service::check_ports_free(&[http, https])?;
            let process = service.spawn(Command::new(program).envs(&settings), &log)?;
            self.console.print_line(text!("install-page-process", process = process.id(), log = log.display()));
            StartingProgram::Process { process, log }
        };
        let listens = started.wait_for_listener(https).await;
        listens.with_context(|| text!("server-node-running-but-web-app", log = started.log_location()))?;

        let host = setting("PLANTAO_WEB_HOST").split(',').next().unwrap_or_default();
        let at = |first| NodePorts { host: host.to_owned(), first }.public();
        self.console.print_line(text!("install-page-at", secure = at(https.port()), plain = at(http.port())));
        if !setting("PLANTAO_WEB_INSIDE").is_empty() {
            self.console.print_line(text!("install-page-inside-ipv6", file = self.settings_file().display()));
        }
        if host.parse().is_ok_and(|ip: Ipv4Addr| !ip.is_private() && !ip.is_loopback()) {
            self.console.print_line(text!("install-page-not-local", file = self.settings_file().display()));
        }
        Ok(())
    }

    /// Returns the credentials with which the web app calls the cluster, if this server has a web app.
    pub(crate) fn credentials(&self) -> Option<CredentialsPaths> {
        let default = self.directory().map(|directory| directory.join("web.crt"));
        let certificate = self.path_setting("PLANTAO_WEB_IDENTITY").or(default);
        certificate.filter(|file| file.exists()).map(service::credentials_beside)
    }

    /// Returns the files and folders that the web app needs to show the form for the unlock code.
    pub(crate) fn paths_needed_while_locked(&self) -> Vec<PathBuf> {
        let own =
            [self.directory(), self.path_setting("PLANTAO_WEB_CERTIFICATE"), self.path_setting("PLANTAO_WEB_KEY")];
        own.into_iter().flatten().chain([self.settings_file()]).collect()
    }

    /// Returns the host name in the web app's links, if this server has a web app.
    pub(super) fn first_host(&self) -> Option<String> {
        Some(self.path_setting("PLANTAO_WEB_HOST")?.to_str()?.split(',').next()?.to_owned())
    }

    fn directory(&self) -> Option<PathBuf> {
        self.path_setting("PLANTAO_WEB_DIR")
            .or_else(|| self.service_user_and_paths().ok().map(|(_, directory, _)| directory))
    }

    fn path_setting(&self, setting: &str) -> Option<PathBuf> {
        read_environment_file(&self.settings_file()).ok()?.remove(setting).map(PathBuf::from)
    }

    pub(super) fn settings_file(&self) -> PathBuf {
        self.config_file.with_file_name("web.env")
    }

    /// Returns the web app's user, directory and log file.
    fn service_user_and_paths(&self) -> anyhow::Result<(ServiceUser, PathBuf, PathBuf)> {
        if self.is_trial {
            let beside = |name| self.config_file.with_file_name(name);
            return Ok((ServiceUser::Trial, beside("web"), beside("web.log")));
        }
        let user = ServiceUser::look_up_package_user("plantao-web")?;
        Ok((user, "/var/lib/plantao-web".into(), "/var/log/plantao-web.log".into()))
    }
}

/// Returns the web app's host names. Links use the first: the one that the operator `named`, or else the address in the local
/// network. The first of `of_node` is for other nodes, and may belong to a router or a VPN that staff cannot reach.
pub(super) fn web_app_hosts(
    named: Option<&SubjectName>,
    listener: SocketAddr,
    of_node: &[SubjectName],
) -> Vec<SubjectName> {
    let local = match listener.ip() {
        ip if ip.is_unspecified() => defaults::address_in_router_subnet(),
        IpAddr::V4(ip) => Some(ip),
        IpAddr::V6(_) => None,
    };
    // A name outlasts an address, so it stays first if it leads to the same place.
    let local = local.filter(|ip| ip.is_private() && !of_node.first().is_some_and(|host| resolves_to(host, *ip)));
    let first = named.cloned().or(local.map(|ip| SubjectName::Ip(ip.into())));
    let others = of_node.iter().filter(|host| Some(*host) != first.as_ref());
    first.iter().chain(others).cloned().collect()
}

fn resolves_to(host: &SubjectName, ip: Ipv4Addr) -> bool {
    (host.to_string(), 0).to_socket_addrs().is_ok_and(|mut found| found.any(|address| address.ip() == ip))
}

fn is_public_ipv6(host: &SubjectName) -> bool {
    matches!(host, SubjectName::Ip(IpAddr::V6(ip)) if !ip.is_unique_local() && !ip.is_loopback())
}

#[cfg(test)]
#[allow(clippy::unwrap_used, reason = "tests")]
mod tests {
    use super::*;

    fn host_names(named: Option<&str>, listener: &str, of_node: &str) -> String {
        let of_node: Vec<SubjectName> = of_node.split(',').map(|host| host.parse().unwrap()).collect();
        let found =
            web_app_hosts(named.map(|host| host.parse().unwrap()).as_ref(), listener.parse().unwrap(), &of_node);
        found.iter().map(ToString::to_string).collect::<Vec<_>>().join(",")
    }

    #[test]
    fn web_app_urls_use_the_lan_address_unless_a_host_is_given() {
        let (listener, behind_nat) = ("192.168.0.7:7400", "203.0.113.5,localhost,192.168.0.7");
        assert_eq!(host_names(None, listener, behind_nat), "192.168.0.7,203.0.113.5,localhost");
        assert_eq!(host_names(Some("centro.example"), listener, behind_nat), format!("centro.example,{behind_nat}"));
        assert_eq!(host_names(None, listener, "192.168.0.7,localhost"), "192.168.0.7,localhost");
        assert_eq!(host_names(None, "[2001:db8::1]:7400", "2001:db8::1,localhost"), "2001:db8::1,localhost");
    }
}
