//! Installs `plantao-web` beside a unit's node. It runs as another user, who cannot read the node's keys or data.

use super::service::{self, Service};
use crate::cmd::console::Console;
use crate::storage::fs::{create_dir_durably, write_durably};
use anyhow::ensure;
use plantao_client::config::Ports;
use plantao_client::pki::{KeyRequest, SubjectName};
use plantao_text::install as say;
use std::net::SocketAddr;
use std::path::{Path, PathBuf};
use std::process::Command;

pub(super) struct Page<'a> {
    /// The node's; `web.env` goes beside it.
    pub(super) config_file: &'a Path,
    pub(super) node: SocketAddr,
    pub(super) ports: &'a Ports,
    pub(super) hosts: &'a [SubjectName],
    pub(super) is_trial: bool,
    pub(super) console: Console,
}

impl Page<'_> {
    pub(super) fn install(&self, key: &KeyRequest, certificate: &str, roots: &str) -> anyhow::Result<()> {
        let (service, directory, log) = if self.is_trial {
            (Service::Trial, self.config_file.with_file_name("web"), self.config_file.with_file_name("web.log"))
        } else {
            (Service::of_package("plantao-web")?, "/var/lib/plantao-web".into(), "/var/log/plantao-web.log".into())
        };
        create_dir_durably(&directory)?;
        for (file, text) in [("web.key", key.key_pem().as_str()), ("web.crt", certificate), ("ca.crt", roots)] {
            write_durably(&directory.join(file), text.as_bytes())?;
        }
        service.give(&directory)?;
        let settings = self.settings(&directory);
        let lines = settings.each_ref().map(|(name, value)| format!("{name}={value}\n"));
        write_durably(&self.config_file.with_file_name("web.env"), lines.concat().as_bytes())?;

        let (lang, Some(program)) = (self.console.lang, page_program()) else {
            self.console.say(say::page_missing(self.console.lang));
            return Ok(());
        };
        if service::is_under_systemd(self.config_file) {
            ensure!(
                service::enable("plantao-web")?,
                "the node runs, but its page does not start: see journalctl -u plantao-web"
            );
        } else {
            self.console.say(say::page_process(
                lang,
                service.spawn(Command::new(program).envs(settings), &log)?,
                log.display(),
            ));
        }
        self.console.say(say::page_at(lang, self.ports.http()));
        Ok(())
    }

    fn settings(&self, directory: &Path) -> [(&'static str, String); 5] {
        let listen = Ports { host: self.node.ip().to_string(), first: self.ports.first };
        [
            ("PLANTAO_WEB_DIR", directory.display().to_string()),
            ("PLANTAO_WEB_NODE", service::local(self.node).to_string()),
            ("PLANTAO_WEB_HOST", self.hosts.iter().map(ToString::to_string).collect::<Vec<_>>().join(",")),
            ("PLANTAO_WEB_HTTP", listen.http()),
            ("PLANTAO_WEB_HTTPS", listen.https()),
        ]
    }
}

/// `plantao-web` beside this program, with the same suffix.
pub(in crate::cmd) fn page_program() -> Option<PathBuf> {
    let own = std::env::current_exe().ok()?;
    let suffix = own.file_name()?.to_str()?.strip_prefix("plantaod")?;
    Some(own.with_file_name(format!("plantao-web{suffix}"))).filter(|program| program.is_file())
}
