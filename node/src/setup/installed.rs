//! A repeated `setup` or `join`: compares the command line with the node that the server has, and reports that node.
//! A finished and an unfinished installation pass the same comparison.

use super::installation::{Installation, ServerRole, UnfinishedCommand};
use super::restore_record::{RequestedRestore, RestoreRecord};
use super::service::local_address;
use crate::common::console::Console;
use crate::common::console::json_header;
use crate::common::load_config;
use anyhow::{Context as _, bail, ensure};
use plantao_json::object;
use plantao_net::config::NodePorts;
use plantao_net::identity::Slug;
use plantao_net::pki::{names_in_certificate, root_fingerprints};
use plantao_node_app::config::Config;
use plantao_node_store::storage::fs::{DataDir, write_durably};
use plantao_node_store::storage::metadata::identity::NodeIdentity;
use plantao_text::{Text, text};
use std::fmt::Display;
use std::fs;
use std::net::TcpStream;
use std::path::{Path, PathBuf};

/// The values that a command asks for besides those of `InstallationArguments`. `None` accepts any value.
#[derive(Default)]
pub(super) struct RequestedSettings<'a> {
    pub(super) cluster: Option<&'a Slug>,
    pub(super) name: Option<&'a Slug>,
    pub(super) purpose: Option<ServerRole>,
    /// A file with the root certificates of the cluster.
    pub(super) roots: Option<PathBuf>,
    /// The fingerprint of the invitation's key.
    pub(super) invitation: Option<&'a str>,
    pub(super) restore: Option<RequestedRestore>,
}

impl Installation<'_> {
    /// Succeeds if this server runs the node that the command asks for. Writes nothing.
    pub(super) fn check_installed_as_requested(&self, wanted: &RequestedSettings<'_>) -> anyhow::Result<()> {
        let (config, identity) = self.load_node_as_requested(wanted)?;
        let name = &config.node.name;
        TcpStream::connect(local_address(config.listen.admin))
            .with_context(|| text!("server-node-is-stopped", name))?;
        let node = identity.node.get();
        self.console.print_line(text!("install-already", name, node, cluster = identity.cluster_name));
        print_install_json(&identity, InstallOutcome::None, self.console);
        Ok(())
    }

    /// Loads the configuration of an unfinished installation, if that installation is the one that the command asks for.
    pub(super) fn resume_unfinished_install(&mut self, wanted: &RequestedSettings<'_>) -> anyhow::Result<Config> {
        self.take_install_lock()?;
        self.written.discard();
        let (config, identity) = self.load_node_as_requested(wanted)?;
        self.console.print_line(text!("install-resuming", name = config.node.name));
        if let Some(RestoreRecord { last_change_at: time, last_index: index, .. }) = self.read_restore_record() {
            let cluster_name = identity.cluster_name;
            self.console.print_line(text!("server-cluster-restored-up-to-change", cluster_name, time, index));
        }
        Ok(config)
    }

    /// Loads this server's node, and fails if the command asks for another one. A difference never removes the node, because
    /// even the node of an unfinished installation may have accepted writes.
    fn load_node_as_requested(&self, wanted: &RequestedSettings<'_>) -> anyhow::Result<(Config, NodeIdentity)> {
        let config = self.installed_config()?;
        let identity = load_identity(&config)?;
        let mut differences = Vec::from_iter(flag_difference("--network", &identity.cluster_name, wanted.cluster));
        differences.extend(self.differing_flags(&self.file, &config, wanted)?);
        let certified = names_in_certificate(&fs::read(&config.tls.certificate)?);
        let lacking = self.arguments.host.iter().skip(1).filter(|host| !certified.contains(host));
        differences.extend(lacking.map(|host| text!("install-certificate-lacks", host)));
        if wanted.invitation.is_some_and(|fingerprint| !self.has_origin(fingerprint)) {
            differences.push(text!("install-other-invitation"));
        }
        if let Some(restore) = &wanted.restore {
            let origin = fs::read_to_string(self.origin_file()).unwrap_or_default();
            differences.extend(restore.differences(&origin, self.read_restore_record().as_ref())?);
            // A newer backup can be on the same disk, so only the CA that a restore has made shows that it is repeated.
            if wanted.roots.is_none() {
                differences.push(text!("install-restore-needs-ca"));
            }
        }
        if differences.is_empty() {
            return Ok((config, identity));
        }
        let (differences, file, name) = (format_differences(&differences), self.file.display(), &config.node.name);
        bail!(match &self.unfinished {
            _ if wanted.restore.is_some() => text!("server-restore-differs", differences, file),
            Some(UnfinishedCommand::Setup { .. }) => text!("server-unfinished-setup-differs", differences),
            Some(UnfinishedCommand::Join) => text!("server-unfinished-join-differs", differences, name),
            None => text!("server-node-differs", differences, file),
        })
    }

    /// Records the invitation or the restore that installs this server. Any other one asks for a new node, even with equal flags.
    pub(super) fn write_origin(&mut self, origin: &str) -> anyhow::Result<()> {
        // A node that somebody removed by hand may have left its record.
        let _ = fs::remove_file(self.restore_record_file());
        self.written.add_paths([self.origin_file()])?;
        Ok(write_durably(&self.origin_file(), origin.as_bytes())?)
    }

    pub(super) fn has_origin(&self, origin: &str) -> bool {
        fs::read_to_string(self.origin_file()).is_ok_and(|written| written == origin)
    }

    fn origin_file(&self) -> PathBuf {
        self.file.with_extension("origin")
    }

    pub(super) fn write_restore_record(&mut self, record: &RestoreRecord) -> anyhow::Result<()> {
        self.written.add_paths([self.restore_record_file()])?;
        Ok(write_durably(&self.restore_record_file(), &serde_json::to_vec(record)?)?)
    }

    fn read_restore_record(&self) -> Option<RestoreRecord> {
        serde_json::from_slice(&fs::read(self.restore_record_file()).ok()?).ok()
    }

    fn restore_record_file(&self) -> PathBuf {
        self.file.with_extension("restored")
    }

    /// Loads the configuration, and fails if the node's data is gone.
    pub(super) fn installed_config(&self) -> anyhow::Result<Config> {
        let config = load_config(&self.file)?;
        let (data, name) = (&config.node.data_dir, &config.node.name);
        ensure!(DataDir::new(data).identity_file().exists(), text!("server-node-lost-its-data", data, name));
        Ok(config)
    }

    /// Lists the flags whose values differ from the configuration in `file`.
    pub(super) fn differing_flags(
        &self,
        file: &Path,
        config: &Config,
        wanted: &RequestedSettings<'_>,
    ) -> anyhow::Result<Vec<Text>> {
        let (arguments, node) = (self.arguments, &config.node);
        let table: toml::Table = fs::read_to_string(file)?.parse()?;
        let mut differences = Vec::new();
        for (key, value) in self.parse_set_flags()? {
            let (section, setting) = key.split_once('.').unwrap_or(("node", key));
            let stored = table.get(section).and_then(|section| section.get(setting));
            differences.extend(flag_difference(key, stored.map(ToString::to_string).unwrap_or_default(), Some(value)));
        }
        let is_set = |key: &str| self.parse_set_flags().is_ok_and(|all| all.iter().any(|(set, _)| *set == key));
        let address =
            arguments.host.first().map(|host| NodePorts { host: host.to_string(), first: arguments.port }.peer());
        let keys = config.slots.storage.secret_path().and_then(|key| key.parent()).unwrap_or(Path::new(""));
        let asked_keys = arguments.keys.as_ref().map(|_| self.keys.display());
        let web_app_host = self.web_app().first_host();
        let flags = [
            flag_difference("--name", &node.name, wanted.name),
            flag_difference("--host, --port", &node.peer_address, address.filter(|_| !is_set("node.peer_address"))),
            flag_difference("--site", &node.site, arguments.site.as_ref()),
            flag_difference("--country", &node.country, arguments.country.as_ref()),
            flag_difference("--keys", keys.display(), asked_keys.filter(|_| !is_set("slots.storage"))),
            web_app_host.and_then(|host| flag_difference("--page-host", host, arguments.web_app_host.as_ref())),
        ];
        differences.extend(flags.into_iter().flatten());
        let is_unit = config.slots.root.is_some();
        if wanted.purpose.is_some_and(|purpose| (purpose == ServerRole::Unit) != is_unit) {
            differences.push(text!("install-other-purpose", is = if is_unit { "unit" } else { "off-site" }));
        }
        // The installation of an off-site node ignores `--card-file`.
        let lock = arguments.locking.explicit_choice().filter(|_| is_unit || arguments.locking.lock);
        if lock.is_some_and(|lock| lock != self.key_store.is_some()) {
            differences
                .push(text!("install-other-lock", is = if self.key_store.is_some() { "locked" } else { "open" }));
        }
        if let Some(roots) = &wanted.roots {
            let theirs = root_fingerprints(&fs::read(roots)?)?;
            let own = root_fingerprints(&fs::read(&config.tls.roots)?)?;
            // During a change of the root certificate, the two files share only one root.
            if !theirs.iter().any(|root| own.contains(root)) {
                differences.push(text!("install-ca-differs", file = roots.display()));
            }
        }
        Ok(differences)
    }
}

pub(super) fn format_differences(differences: &[Text]) -> String {
    Vec::from_iter(differences.iter().map(ToString::to_string)).join("; ")
}

fn flag_difference(flag: &str, found: impl Display, asked: Option<impl Display>) -> Option<Text> {
    let found = found.to_string();
    let asked = asked?.to_string();
    (found != asked).then(|| text!("install-difference", flag, found, asked))
}

pub(super) fn load_identity(config: &Config) -> anyhow::Result<NodeIdentity> {
    Ok(NodeIdentity::load(&DataDir::new(&config.node.data_dir).identity_file())?)
}

/// Whether a command has changed the server.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum InstallOutcome {
    None,
    Made,
}

/// Prints the JSON document of `setup` and `join`, if the command line asks for it.
pub(crate) fn print_install_json(identity: &NodeIdentity, change: InstallOutcome, console: Console) {
    console.print_json(&object! {
        changed: bool = change == InstallOutcome::Made,
        cluster: &str = &identity.cluster_name,
        cluster_id: String = identity.cluster.to_string(),
        node: u64 = identity.node.get(),
        name: &str = &identity.name,
        ..json_header("installation"),
    });
}
