//! Installs `plantao-web` beside a unit's node. It runs as another user, who cannot read the node's keys or data.

use super::service::{self, Service, Started};
use crate::cmd::console::Console;
use crate::storage::fs::{create_dir_durably, write_durably};
use anyhow::Context as _;
use plantao_client::config::Ports;
use plantao_client::pki::{KeyRequest, SubjectName};
use plantao_text::install as say;
use std::collections::BTreeMap;
use std::net::{Ipv4Addr, SocketAddr};
use std::path::{Path, PathBuf};
use std::process::Command;

pub(super) struct Page<'a> {
    /// The node's; `web.env` goes beside it.
    pub(super) config_file: &'a Path,
    pub(super) is_trial: bool,
    pub(super) console: Console,
}

impl Page<'_> {
    /// Writes all its files. `node` is the node's public listener.
    pub(super) fn write(
        &self,
        node: SocketAddr,
        hosts: &[SubjectName],
        key: &KeyRequest,
        certificate: &str,
        roots: &str,
    ) -> anyhow::Result<()> {
        let (service, directory, _) = self.places()?;
        create_dir_durably(&directory)?;
        for (file, text) in [("web.key", key.key_pem().as_str()), ("web.crt", certificate), ("ca.crt", roots)] {
            write_durably(&directory.join(file), text.as_bytes())?;
        }
        service.give(&directory)?;
        let listen = Ports { host: node.ip().to_string(), first: node.port() };
        let settings = [
            ("PLANTAO_WEB_DIR", directory.display().to_string()),
            ("PLANTAO_WEB_NODE", service::local(node).to_string()),
            ("PLANTAO_WEB_HOST", hosts.iter().map(ToString::to_string).collect::<Vec<_>>().join(",")),
            ("PLANTAO_WEB_HTTP", listen.http()),
            ("PLANTAO_WEB_HTTPS", listen.https()),
        ];
        let lines = settings.map(|(name, value)| format!("{name}={value}\n"));
        Ok(write_durably(&self.settings_file(), lines.concat().as_bytes())?)
    }

    /// Starts it with the settings in its file, and waits for its port.
    pub(super) async fn start(&self) -> anyhow::Result<()> {
        let (lang, Some(program)) = (self.console.lang, page_program()) else {
            self.console.say(say::page_missing(self.console.lang));
            return Ok(());
        };
        let text = std::fs::read_to_string(self.settings_file())?;
        let settings: BTreeMap<&str, &str> = text.lines().filter_map(|line| line.split_once('=')).collect();
        let setting = |name: &str| settings.get(name).copied().unwrap_or_default();
        let listener = |name: &str| setting(name).parse::<SocketAddr>().with_context(|| format!("web.env: {name}"));
        let (http, https) = (listener("PLANTAO_WEB_HTTP")?, listener("PLANTAO_WEB_HTTPS")?);
        let mut started = if service::is_under_systemd(self.config_file) {
            Started::unit("plantao-web")?
        } else {
            service::check_free(&[http, https])?;
            let (service, _, log) = self.places()?;
            let process = service.spawn(Command::new(program).envs(&settings), &log)?;
            self.console.say(say::page_process(lang, process.id(), log.display()));
            Started::Process { process, log }
        };
        let listens = started.wait_for(https).await;
        listens.with_context(|| format!("the node runs, but its page does not start: see {}", started.log()))?;

        let mut hosts = setting("PLANTAO_WEB_HOST").split(',');
        let address = |host: &str| Ports { host: host.to_owned(), first: http.port() }.public();
        self.console.say(say::page_at(lang, address(hosts.next().unwrap_or_default())));
        // The first is the address between the units, which may be that of a VPN or a router.
        for host in hosts.filter(|host| host.parse().is_ok_and(|ip: Ipv4Addr| ip.is_private())) {
            self.console.say(say::page_also_at(lang, address(host)));
        }
        Ok(())
    }

    pub(super) fn settings_file(&self) -> PathBuf {
        self.config_file.with_file_name("web.env")
    }

    /// Its user, its directory and its log.
    fn places(&self) -> anyhow::Result<(Service, PathBuf, PathBuf)> {
        Ok(if self.is_trial {
            (Service::Trial, self.config_file.with_file_name("web"), self.config_file.with_file_name("web.log"))
        } else {
            (Service::of_package("plantao-web")?, "/var/lib/plantao-web".into(), "/var/log/plantao-web.log".into())
        })
    }
}

/// `plantao-web` beside this program, with the same suffix.
pub(in crate::cmd) fn page_program() -> Option<PathBuf> {
    let own = std::env::current_exe().ok()?;
    let suffix = own.file_name()?.to_str()?.strip_prefix("plantaod")?;
    Some(own.with_file_name(format!("plantao-web{suffix}"))).filter(|program| program.is_file())
}
