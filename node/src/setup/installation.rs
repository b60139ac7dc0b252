//! The files of a server that is being installed.

use super::defaults::KEY_MEDIUM;
use super::locking::LockArguments;
use super::service::ServiceUser;
use super::undo::{InstallUndoPaths, directory_entries};
use super::web_app::WebAppInstallation;
use super::{defaults, locking, web_app};
use crate::common::ConfigArguments;
use crate::common::console::Console;
use crate::common::load_config;
use crate::common::protect_memory;
use crate::key_store::{KeyStore, KeyStoreContents, LockingStage, unlock_code};
use anyhow::{Context as _, Result, ensure};
use plantao_client::country::Country;
use plantao_messages::say;
use plantao_net::config::NodePorts;
use plantao_net::identity::Slug;
use plantao_net::pki::{KeyWithCsr, NAMES_MAX, SubjectName};
use plantao_net::system::key_store::KeyFolder;
use plantao_net::system::volume::{Volume, VolumeKind};
use plantao_node_app::config::{Config, LoadError};
use plantao_node_base::entropy::{SystemEntropy, random};
use plantao_node_raft::transport::REVOKED_FILE;
use plantao_node_store::crypto::SlotSource;
use plantao_node_store::storage::fs::{create_dir_durably, rename_durably, write_durably};
use plantao_text::{Phrase, text};
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr, TcpListener};
use std::path::{Path, PathBuf};
use std::{fs, path};
use zeroize::Zeroizing;

/// The `StateDirectory` of the package's systemd unit.
const DATA_DIR: &str = "/var/lib/plantao";

/// The message that introduces any failure after [`Installation::commit_config`].
pub(super) const NOT_FINISHED: Phrase = Phrase("server-installation-not-finished");

#[derive(Debug, clap::Args)]
pub(crate) struct InstallationArguments {
    #[arg(long, value_name = "HOST", help = "help-server-install-machine-host")]
    pub(super) host: Vec<SubjectName>,
    #[arg(long = "page-host", value_name = "HOST", help = "help-server-install-machine-page-host")]
    pub(super) web_app_host: Option<SubjectName>,
    #[arg(long, default_value_t = NodePorts::FIRST, value_parser = clap::value_parser!(u16).range(1024..=65_455), help = "help-server-install-machine-port")]
    pub(super) port: u16,
    #[arg(long, value_name = "NAME", help = "help-server-install-machine-site")]
    pub(super) site: Option<Slug>,
    #[arg(long, value_name = "COUNTRY", help = "help-server-install-machine-country")]
    pub(super) country: Option<Country>,
    #[arg(long, value_name = "DIR", help = "help-server-install-machine-keys")]
    pub(super) keys: Option<PathBuf>,
    #[arg(long, value_name = "DIR", env = "PLANTAO_TRIAL", help = "help-server-install-machine-trial")]
    trial: Option<PathBuf>,
    #[command(flatten)]
    pub(super) locking: LockArguments,
}

/// A unit decrypts patients' content. An off-site node only stores it.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum ServerRole {
    Unit,
    OffSite,
}

impl ServerRole {
    pub(super) const fn from_config(config: &Config) -> Self {
        if config.slots.root.is_some() { Self::Unit } else { Self::OffSite }
    }
}

/// The command that began an installation which has its configuration in place but is not finished.
#[derive(Clone, PartialEq, Eq)]
pub(super) enum UnfinishedCommand {
    Setup { ca: PathBuf },
    Join,
}

impl UnfinishedCommand {
    /// Returns the path of the marker file, which holds the CA's directory after `setup` and is empty after `join`.
    fn file(config_file: &Path) -> PathBuf {
        config_file.with_extension("unfinished")
    }

    fn read(config_file: &Path) -> Option<Self> {
        let text = fs::read_to_string(Self::file(config_file)).ok().filter(|_| config_file.exists())?;
        Some(if text.is_empty() { Self::Join } else { Self::Setup { ca: text.into() } })
    }

    fn text(&self) -> String {
        if let Self::Setup { ca } = self { ca.display().to_string() } else { String::new() }
    }
}

/// A server that is being installed. Dropping it before [`Installation::commit_config`] removes what was written.
pub(crate) struct Installation<'a> {
    pub(super) arguments: &'a InstallationArguments,
    settings: &'a [String],
    pub(super) console: Console,
    pub(super) file: PathBuf,
    data: PathBuf,
    pub(super) keys: PathBuf,
    service: ServiceUser,
    /// The names and addresses in the certificate. Other nodes connect to the first.
    pub(super) hosts: Vec<SubjectName>,
    /// The address at which the inviting node connects to this server, if the connection goes in that direction.
    called_at: Option<SubjectName>,
    /// `None` until the operator names a country. The configuration then says Brazil.
    pub(super) country: Option<Country>,
    /// The site of the node that this server replaces.
    pub(super) inherited_site: Option<Slug>,
    pub(super) unfinished: Option<UnfinishedCommand>,
    /// This process listens on the peer port itself, until the node starts.
    pub(super) holds_peer_port: bool,
    /// Whether the server's keys go into a key store.
    should_lock: bool,
    pub(super) key_store: Option<KeyStore>,
    /// The paths to remove on failure.
    pub(super) written: InstallUndoPaths,
    /// Excludes concurrent installations. Without this lock, a forgotten `join` would remove the keys and data of a later one.
    lock: Option<fs::File>,
}

impl InstallationArguments {
    /// Inspects the server, and writes nothing.
    pub(crate) fn inspect_server<'a>(
        &'a self,
        config: &'a ConfigArguments,
        console: Console,
    ) -> Result<Installation<'a>> {
        protect_memory()?;
        let (file, data, service) = match self.trial.as_ref().map(path::absolute).transpose()? {
            Some(trial) => (trial.join("plantaod.toml"), trial.join("data"), ServiceUser::Trial),
            None => (path::absolute(&config.config)?, DATA_DIR.into(), ServiceUser::look_up_package_user("plantao")?),
        };
        let unfinished = UnfinishedCommand::read(&file);
        let key_store = KeyStore::find(&file)?;
        let has_medium = self.trial.is_none()
            && defaults::device_id_of(KEY_MEDIUM.as_ref()) != defaults::device_id_of("/media".as_ref());
        let keys = match &self.keys {
            Some(keys) => path::absolute(keys)?,
            None if has_medium => KEY_MEDIUM.into(),
            None => file.with_file_name("keys"),
        };
        Ok(Installation {
            arguments: self,
            settings: &config.set,
            console,
            written: InstallUndoPaths::new(&file),
            file,
            data,
            keys,
            service,
            hosts: Vec::new(),
            called_at: None,
            inherited_site: None,
            country: self.country.clone(),
            unfinished,
            holds_peer_port: false,
            should_lock: false,
            key_store,
            lock: None,
        })
    }
}

impl Installation<'_> {
    pub(super) fn is_installed(&self) -> bool {
        self.file.exists() && self.unfinished.is_none()
    }

    /// Removes the files of an installation that was killed, and fails if the server has any other node's files.
    pub(super) fn clear_interrupted_install(&mut self) -> Result<()> {
        ensure!(!self.file.exists(), text!("server-server-node-already-exists-to-reuse", file = self.file.display()));
        // The cluster may have certified the keys of a request already. A locked server loses them with its power.
        let file = self.request_file();
        let key = self.file.with_file_name("tls").join("node.key");
        ensure!(!(file.exists() && key.exists()), text!("server-request-waits", file));
        if self.draft_config_path().exists() {
            self.take_install_lock()?;
            self.written = InstallUndoPaths::new(&self.file);
            InstallUndoPaths::load_from_earlier_install(&self.file).remove_listed_paths();
            self.key_store = KeyStore::find(&self.file)?;
        }
        let is_empty = directory_entries(&self.data).next().is_none();
        ensure!(is_empty, text!("server-not-empty-may-hold-patients-data", data = self.data.display()));
        let lock = KeyStore::directory(&self.file);
        ensure!(self.key_store.is_none(), text!("server-holds-keys-of-earlier-installation", keys = lock.display()));
        Ok(())
    }

    /// Prepares for a connection from the inviting node, at the address that the operator put in the invitation. Returns the
    /// local listener for it.
    pub(super) fn expect_incoming_connection(&mut self, called_at: &NodePorts) -> Result<SocketAddr> {
        let first = self.arguments.port;
        let host = called_at.host.parse()?;
        ensure!(called_at.first == first, text!("server-invitation-for-server-with-port", first = called_at.first));
        let listener = SocketAddr::new(self.listen_ip(Some(self.arguments.host.first().unwrap_or(&host))), first + 2);
        TcpListener::bind(listener).with_context(|| text!("server-cannot-opened", address = listener))?;
        self.called_at = Some(host);
        Ok(listener)
    }

    /// Where the node will listen for other nodes.
    pub(super) fn peer_listener(&self) -> SocketAddr {
        SocketAddr::new(self.listen_ip(self.arguments.host.first()), self.arguments.port + 2)
    }

    pub(super) fn ask_own_address(&mut self) -> Result<NodePorts> {
        let own = if self.is_trial() { vec![Ipv4Addr::LOCALHOST] } else { defaults::own_ipv4_addresses() };
        let given = self.arguments.host.first().or(self.called_at.as_ref()).cloned();
        let default = own.first().map(ToString::to_string).or_else(|| Some(defaults::ipv6_address()?.to_string()));
        let host: SubjectName =
            self.console.flag_or_prompt("--host", given, &say!(self.console.lang, "install-ask-address"), default)?;
        let local = own.into_iter().chain([Ipv4Addr::LOCALHOST]).map(|address| SubjectName::Ip(address.into()));
        let named = [host.clone()].into_iter().chain(self.arguments.host.clone());
        for name in named.chain([SubjectName::Dns("localhost".into())]).chain(local) {
            if !self.hosts.contains(&name) && self.hosts.len() < NAMES_MAX {
                self.hosts.push(name);
            }
        }
        Ok(NodePorts { host: host.to_string(), first: self.arguments.port })
    }

    /// Whether a thief of this server would also get the files at `path`.
    pub(super) fn is_stolen_with_server(&self, path: &Path) -> bool {
        let volume = Volume::containing(path);
        let is_beside = |own: &PathBuf| Volume::containing(own).shares_a_disk_with(&volume);
        !self.is_trial()
            && (volume.kind == VolumeKind::System || [&self.file, &self.data, &self.keys].into_iter().any(is_beside))
    }

    /// Decides whether to lock this server. `recovery_file` holds the recovery key, which decrypts the server's archive.
    pub(super) fn decide_whether_to_lock(&mut self, role: ServerRole, recovery_file: Option<&Path>) -> Result<()> {
        let InstallationArguments { locking, keys, .. } = self.arguments;
        ensure!(role == ServerRole::Unit || !locking.lock, locking::OFF_SITE);
        self.should_lock = role == ServerRole::Unit && keys.is_none() && locking.should_lock(self.is_trial())?;
        if !self.should_lock {
            return Ok(());
        }
        self.keys = self.file.with_file_name("keys");
        let is_free = self.key_files(role).iter().all(|key| !is_on_disk(key));
        ensure!(is_free, text!("server-holds-keys-of-earlier-installation", keys = self.keys.display()));
        let mut secrets =
            locking.unlock_code_file.as_deref().into_iter().chain(recovery_file).filter(|_| !self.is_trial());
        secrets.try_for_each(|file| unlock_code::check_file_off_server(file, [&self.file, &self.data]))
    }

    fn create_key_store(&mut self, name: &Slug) -> Result<()> {
        let file = self.arguments.locking.unlock_code_file.as_deref();
        unlock_code::check_code_destination(file)?;
        self.written.add_paths(file.filter(|file| *file != "-").map(Path::to_owned))?;
        let unlock_code = unlock_code::issue_unlock_code(name.as_str(), file, self.console)?;
        let folder = if self.is_trial() { KeyStore::new_trial_key_folder() } else { KeyStore::system_key_folder() };
        self.written.add_paths([KeyStore::directory(&self.file), folder.path.clone()])?;
        self.key_store =
            Some(KeyStore::create(&self.file, folder, &unlock_code, &KeyStoreContents::new(LockingStage::Done))?);
        Ok(())
    }

    /// Announces that the caller now fills the data directory.
    pub(super) fn claim_data_dir(&mut self) -> Result<()> {
        let is_empty = directory_entries(&self.data).next().is_none();
        ensure!(is_empty, text!("server-not-empty-may-hold-patients-data", data = self.data.display()));
        self.written.add_paths([self.data.clone()])
    }

    /// Writes keys and a draft of the configuration, and checks that the ports are free.
    pub(super) fn write_keys_and_draft_config(
        &mut self,
        name: &Slug,
        ports: &NodePorts,
        role: ServerRole,
    ) -> Result<Config> {
        self.take_install_lock()?;
        // Another installation may have finished while this one asked its questions.
        ensure!(!self.file.exists(), text!("server-server-node-already", file = self.file.display()));
        let _ = fs::remove_file(self.request_file());
        self.written.add_paths([self.draft_config_path()])?;
        write_durably(&self.draft_config_path(), self.render_config(name, ports, role)?.as_bytes())?;
        create_dir_durably(&self.keys)?;
        if self.should_lock {
            self.create_key_store(name)?;
        }
        for key in self.key_files(role).into_iter().filter(|key| !is_on_disk(key)) {
            self.written.add_paths([key.clone()])?;
            self.service.write_key(self.key_store.as_ref(), &key, &*Zeroizing::new(random::<32>(&SystemEntropy)))?;
        }
        let config = load_config(&self.draft_config_path())?;
        if !config.doubts.is_empty() {
            return Err(LoadError::Faults { faults: config.doubts }.into());
        }
        ensure!(config.node.data_dir == self.data, text!("server-node-data-dir-cannot-set", data_dir = DATA_DIR));
        self.check_country(&config)?;
        let is_in_key_store =
            |source: &SlotSource| source.secret_path().is_some_and(|file| KeyFolder::of_key_file(file).is_some());
        let are_in_key_store = config.slots.root.iter().chain([&config.slots.storage]).all(is_in_key_store);
        ensure!(!self.should_lock || are_in_key_store, Phrase("server-locked-server-generates-own-keys"));
        let peer = (!self.holds_peer_port).then_some(config.listen.peer);
        for address in [config.listen.public, config.listen.admin].into_iter().chain(peer) {
            TcpListener::bind(address).with_context(|| text!("server-cannot-opened", address))?;
        }
        Ok(config)
    }

    /// Fails if the cluster would record a different country than the configuration has, as after `--set node.country`.
    pub(super) fn check_country(&self, config: &Config) -> Result<()> {
        let configured = &config.node.country;
        let fits = self.country.as_ref().is_none_or(|country| country.as_str() == configured);
        ensure!(fits, text!("server-configuration-node-country", configured));
        Ok(())
    }

    /// Generates and writes the node's key and, for a unit, the web app's key and settings.
    pub(super) fn generate_tls_keys(&mut self, config: &Config) -> Result<[KeyWithCsr; 2]> {
        let [key, web_app_key] = [KeyWithCsr::new(None)?, KeyWithCsr::new(None)?];
        create_dir_durably(&self.file.with_file_name("tls"))?;
        self.written.add_paths([config.tls.key.clone()])?;
        self.service.write_key(self.key_store.as_ref(), &config.tls.key, key.key_pem().as_bytes())?;
        if ServerRole::from_config(config) == ServerRole::Unit {
            self.written.add_paths([self.web_app().key_file()?, self.web_app().settings_file()])?;
            let hosts = web_app::web_app_hosts(self.arguments.web_app_host.as_ref(), config.listen.public, &self.hosts);
            self.web_app().write_key_and_settings(config.listen.public, &hosts, &web_app_key)?;
        }
        Ok([key, web_app_key])
    }

    pub(super) fn write_root_certificates(&mut self, config: &Config, roots: &str) -> Result<()> {
        create_dir_durably(&self.file.with_file_name("tls"))?;
        // A server that belonged to another cluster may still have that cluster's revocation list.
        let list = config.tls.roots.with_file_name(REVOKED_FILE);
        if list.exists() {
            fs::remove_file(&list).with_context(|| text!("system-cannot-write", path = list.display()))?;
        }
        self.written.add_paths([config.tls.roots.clone()])?;
        Ok(write_durably(&config.tls.roots, roots.as_bytes())?)
    }

    /// Writes the certificates for the keys of [`Self::generate_tls_keys`], after [`Self::write_root_certificates`].
    pub(super) fn write_certificates(&mut self, config: &Config, node: &str, web_app: &str) -> Result<()> {
        self.written.add_paths([config.tls.certificate.clone()])?;
        write_durably(&config.tls.certificate, node.as_bytes())?;
        match ServerRole::from_config(config) {
            ServerRole::Unit => self.web_app().write_certificate(web_app, &fs::read_to_string(&config.tls.roots)?),
            ServerRole::OffSite => Ok(()),
        }
    }

    /// Keeps a copy of the request, and with it all that was written so far, for a later command that has the answer.
    pub(super) fn save_join_request(&mut self, text: &str) -> Result<()> {
        self.written.add_paths([self.request_file()])?;
        write_durably(&self.request_file(), text.as_bytes())?;
        self.written.keep_paths_up_to(self.request_file());
        Ok(())
    }

    /// Returns to the state of [`Self::save_join_request`], and loads the draft of the configuration.
    pub(super) fn resume_join_request(&mut self) -> Result<Config> {
        self.take_install_lock()?;
        self.written = InstallUndoPaths::load_from_earlier_install(&self.file);
        self.written.keep_paths_up_to(self.request_file());
        self.written.remove_listed_paths();
        Ok(load_config(&self.draft_config_path())?)
    }

    pub(super) fn request_file(&self) -> PathBuf {
        self.file.with_extension("request")
    }

    /// Hands the files to the service's user and puts the configuration in place. From here on nothing is undone.
    pub(super) fn commit_config(&mut self, config: &Config, by: &UnfinishedCommand) -> Result<()> {
        // The command that takes an answer need not repeat `--keys`.
        let storage = config.slots.storage.secret_path().filter(|file| file.ends_with("storage.key"));
        self.keys = storage.and_then(|file| file.parent()).unwrap_or(&self.keys).to_owned();
        let role = ServerRole::from_config(config);
        for path in [self.data.clone(), self.file.with_file_name("tls")].into_iter().chain(self.key_files(role)) {
            self.service.chown_tree(&path)?;
        }
        self.service.allow_read(&self.keys)?;
        self.service.allow_read(&self.draft_config_path())?;
        self.written.add_paths([UnfinishedCommand::file(&self.file)])?;
        write_durably(&UnfinishedCommand::file(&self.file), by.text().as_bytes())?;
        rename_durably(&self.draft_config_path(), &self.file)?;
        self.written.discard();
        let _ = fs::remove_file(self.request_file());
        if self.key_store.is_some() {
            return Ok(());
        }
        let keys = Volume::containing(&self.keys);
        if defaults::device_id_of(&self.keys) == defaults::device_id_of(&self.data)
            || keys.shares_a_disk_with(&Volume::containing(&self.data))
        {
            self.console.print_line(text!("install-keys-beside-data", directory = self.keys.display()));
        } else if keys.kind == VolumeKind::System {
            self.console.print_line(text!("install-keys-on-system-disk", directory = self.keys.display()));
        }
        Ok(())
    }

    pub(super) async fn start_node(&self, config: &Config) -> Result<()> {
        if let Some(key_store) = &self.key_store {
            locking::start_unlock_service(key_store, &self.file, self.console).await?;
            // The key store must be unlocked. A power cut since an unfinished installation would have locked it.
            drop(key_store.unlocked()?);
        }
        self.service.start_node(&self.file, config, self.console).await
    }

    /// Starts the web app, if this server has one, and ends the installation.
    pub(super) async fn finish(&self, role: ServerRole) -> Result<()> {
        if role == ServerRole::Unit && self.web_app().settings_file().exists() {
            self.web_app().start().await?;
        }
        Ok(fs::remove_file(UnfinishedCommand::file(&self.file))?)
    }

    pub(super) fn web_app(&self) -> WebAppInstallation<'_> {
        WebAppInstallation { config_file: &self.file, is_trial: self.is_trial(), console: self.console }
    }

    pub(super) fn take_install_lock(&mut self) -> Result<()> {
        let directory = self.file.parent().unwrap_or(Path::new("/"));
        fs::create_dir_all(directory)?;
        let is_free = self.lock.insert(fs::File::open(directory)?).try_lock().is_ok();
        ensure!(is_free, Phrase("server-another-setup-or-join-running"));
        Ok(())
    }

    fn is_trial(&self) -> bool {
        self.arguments.trial.is_some()
    }

    pub(super) fn draft_config_path(&self) -> PathBuf {
        self.file.with_extension("draft")
    }

    fn key_files(&self, role: ServerRole) -> Vec<PathBuf> {
        let root = (role == ServerRole::Unit).then(|| self.keys.join("root.key"));
        [self.keys.join("storage.key")].into_iter().chain(root).collect()
    }

    /// Returns the address to listen on, for a server that other nodes reach at `host`.
    fn listen_ip(&self, host: Option<&SubjectName>) -> IpAddr {
        match host {
            Some(SubjectName::Ip(ip)) if self.is_trial() => *ip,
            _ if self.is_trial() => Ipv4Addr::LOCALHOST.into(),
            Some(SubjectName::Ip(IpAddr::V6(_))) => Ipv6Addr::UNSPECIFIED.into(),
            // A name may resolve to both IPv4 and IPv6 addresses.
            Some(SubjectName::Dns(_)) if defaults::is_dual_stack() => Ipv6Addr::UNSPECIFIED.into(),
            _ => Ipv4Addr::UNSPECIFIED.into(),
        }
    }

    fn render_config(&self, name: &Slug, ports: &NodePorts, role: ServerRole) -> Result<String> {
        let ip = self.listen_ip(self.hosts.first());
        let listen = |offset: u16| toml::Value::from(SocketAddr::new(ip, ports.first + offset).to_string());
        let path = |path: &Path| toml::Value::from(path.display().to_string());
        let tls = |file: &str| path(&self.file.with_file_name("tls").join(file));
        let medium = match (self.is_trial(), role) {
            (false, _) => defaults::disk_kind(&self.data),
            (true, ServerRole::Unit) => "ssd",
            (true, ServerRole::OffSite) => "hdd",
        };
        let site = self.arguments.site.as_ref().or(self.inherited_site.as_ref()).unwrap_or(name);
        let mut values = vec![
            ("node.data_dir", path(&self.data)),
            ("node.name", name.as_str().into()),
            ("node.site", site.as_str().into()),
            ("node.country", self.country.clone().unwrap_or_default().as_str().into()),
            ("node.medium", medium.into()),
            ("node.peer_address", ports.peer().into()),
            ("listen.public", listen(0)),
            ("listen.admin", listen(1)),
            ("listen.peer", listen(2)),
            ("tls.certificate", tls("node.crt")),
            ("tls.key", tls("node.key")),
            ("tls.roots", tls("ca.crt")),
        ];
        for (slot, file) in ["slots.storage", "slots.root"].into_iter().zip(self.key_files(role)) {
            values.push((slot, toml::Table::from_iter([("key_file".to_owned(), path(&file))]).into()));
        }
        if role == ServerRole::OffSite {
            values.extend([("storage.engine", "sled".into()), ("raft.prefer_leader", false.into())]);
        }
        if self.is_trial() {
            values.push(("chunks.simulated_media", true.into()));
        }
        for (key, value) in self.parse_set_flags()? {
            values.retain(|(other, _)| *other != key);
            values.push((key, value));
        }
        Ok(format_toml_sections(&values))
    }

    /// Parses the values of `--set`. Of two values for one key, the later one counts.
    pub(super) fn parse_set_flags(&self) -> Result<Vec<(&str, toml::Value)>> {
        let mut values: Vec<(&str, toml::Value)> = Vec::new();
        for setting in self.settings {
            let (key, value) = setting.split_once('=').context(Phrase("server-set-takes-key-value"))?;
            values.retain(|(other, _)| *other != key);
            values.push((key, value.parse().unwrap_or_else(|_| value.into())));
        }
        Ok(values)
    }
}

impl Drop for Installation<'_> {
    fn drop(&mut self) {
        self.written.remove_listed_paths();
    }
}

/// Whether the key file is on the disk. A symlink into a former key store does not count, although its key may still be in
/// memory.
fn is_on_disk(key: &Path) -> bool {
    key.exists() && KeyFolder::of_key_file(key).is_none()
}

fn format_toml_sections(values: &[(&str, toml::Value)]) -> String {
    let mut sections: Vec<(&str, String)> = Vec::new();
    for (key, value) in values {
        let (section, key) = key.split_once('.').unwrap_or(("node", key));
        let line = format!("{key} = {value}\n");
        match sections.iter_mut().find(|(name, _)| *name == section) {
            Some((_, lines)) => lines.push_str(&line),
            None => sections.push((section, line)),
        }
    }
    let head = "# `plantaod check-config --reference` lists all settings.\n".to_owned();
    sections.iter().fold(head, |text, (name, lines)| format!("{text}\n[{name}]\n{lines}"))
}
