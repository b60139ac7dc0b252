//! The files of a machine that is being installed.

use super::defaults::{self, KEY_MEDIUM};
use super::locking::{self, LockArguments};
use super::page::{self, Page};
use super::service::Service;
use crate::cmd::ConfigArguments;
use crate::cmd::console::Console;
use crate::cmd::key_box::{Contents, KeyBox, Stage, card};
use anyhow::{Context as _, ensure};
use plantao_client::config::Ports;
use plantao_client::country::Country;
use plantao_client::identity::Slug;
use plantao_client::lock::KeyFolder;
use plantao_client::pki::{KeyRequest, NAMES_MAX, SubjectName};
use plantao_client::volume::{Volume, VolumeKind};
use plantao_node_app::config::{Config, LoadError};
use plantao_node_base::entropy::{SystemEntropy, random};
use plantao_node_raft::transport::REVOKED_FILE;
use plantao_node_store::crypto::SlotSource;
use plantao_node_store::storage::fs::{create_dir_durably, rename_durably, write_durably};
use plantao_text::install as say;
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr, TcpListener};
use std::path::{Path, PathBuf};
use std::{fs, path};
use zeroize::Zeroizing;

/// The `StateDirectory` of the package's unit.
const DATA_DIR: &str = "/var/lib/plantao";

/// What stands before each failure after [`Machine::commit`].
pub(super) const NOT_FINISHED: &str = "the installation is not finished: correct the cause, and repeat this command";

/// What `setup` and `join INVITATION` both take.
#[derive(Debug, clap::Args)]
pub(in crate::cmd) struct MachineArguments {
    /// Name or IP address at which other units reach this server. Repeat it for further names that programs use.
    #[arg(long, value_name = "HOST")]
    host: Vec<SubjectName>,
    /// Name or IP address at which this unit's staff open the web app. Default: this server's address in the local network.
    #[arg(long, value_name = "HOST")]
    page_host: Option<SubjectName>,
    /// TCP port for programs; the next two are for operators and nodes. The web app uses this port plus 43 and plus 80.
    #[arg(long, default_value_t = Ports::FIRST, value_parser = clap::value_parser!(u16).range(1024..=65_455))]
    port: u16,
    /// The building; servers in one building count as one place. Default: that of the server which it replaces, or its own name.
    #[arg(long, value_name = "NAME")]
    site: Option<Slug>,
    /// The country in which this server is, such as BR. Without it, `setup` asks on a terminal.
    #[arg(long, value_name = "COUNTRY")]
    country: Option<Country>,
    /// A key drive for this server's keys, instead of the lock. With --no-lock: /media/chave, if a drive is mounted there.
    #[arg(long, value_name = "DIR")]
    keys: Option<PathBuf>,
    /// Trial without root or USB drives: all files go into this directory, and the node listens only at --host.
    #[arg(long, value_name = "DIR", env = "PLANTAO_TRIAL")]
    trial: Option<PathBuf>,
    #[command(flatten)]
    locking: LockArguments,
}

/// A unit opens patients' content; an off-site node only keeps it.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Purpose {
    Unit,
    OffSite,
}

/// Which command began an installation that has its configuration in place and is not finished.
#[derive(Clone, PartialEq, Eq)]
pub(super) enum Unfinished {
    Setup { authority: PathBuf },
    Join,
}

impl Unfinished {
    /// The file holds the authority's directory, or nothing after `join`.
    fn file(config_file: &Path) -> PathBuf {
        config_file.with_extension("unfinished")
    }

    fn read(config_file: &Path) -> Option<Self> {
        let text = fs::read_to_string(Self::file(config_file)).ok().filter(|_| config_file.exists())?;
        Some(if text.is_empty() { Self::Join } else { Self::Setup { authority: text.into() } })
    }

    fn text(&self) -> String {
        match self {
            Self::Setup { authority } => authority.display().to_string(),
            Self::Join => String::new(),
        }
    }
}

/// A machine without a working node. Dropping it before [`Machine::commit`] removes what was written.
pub(in crate::cmd) struct Machine<'a> {
    arguments: &'a MachineArguments,
    settings: &'a [String],
    console: Console,
    file: PathBuf,
    data: PathBuf,
    keys: PathBuf,
    service: Service,
    /// For the certificate; other nodes call the first.
    pub(super) hosts: Vec<SubjectName>,
    /// The address at which the inviting node calls this machine, if it does.
    called_at: Option<SubjectName>,
    /// `None` while nobody has named it. The configuration then says Brazil.
    pub(super) country: Option<Country>,
    /// The site of the node that this machine replaces.
    pub(super) inherited_site: Option<Slug>,
    pub(super) unfinished: Option<Unfinished>,
    /// This process listens on the peer port itself, until the node starts.
    pub(super) holds_peer_port: bool,
    /// Whether its keys go into a box.
    is_to_lock: bool,
    pub(super) key_box: Option<KeyBox>,
    /// Only paths that held nothing before.
    written: Vec<PathBuf>,
    /// Without it, a forgotten `join` would remove the keys and data of a later one.
    lock: Option<fs::File>,
}

impl MachineArguments {
    pub(super) fn has_host(&self) -> bool {
        !self.host.is_empty()
    }

    pub(in crate::cmd) fn check_for_token(&self, config: &Config, config_file: &Path) -> anyhow::Result<()> {
        self.locking.check_for_token(config, config_file)
    }

    /// Refuses a machine that has a node already.
    pub(in crate::cmd) fn inspect<'a>(
        &'a self,
        config: &'a ConfigArguments,
        console: Console,
    ) -> anyhow::Result<Machine<'a>> {
        plantao_node_store::crypto::process::close_to_others().context("core dumps cannot be turned off")?;
        let (file, data, service) = match self.trial.as_ref().map(path::absolute).transpose()? {
            Some(trial) => (trial.join("plantaod.toml"), trial.join("data"), Service::Trial),
            None => (path::absolute(&config.config)?, DATA_DIR.into(), Service::of_package("plantao")?),
        };
        let (unfinished, key_box) = (Unfinished::read(&file), KeyBox::find(&file)?);
        if unfinished.is_none() {
            ensure!(
                !file.exists(),
                "this server has a node already: {} exists; to reuse the server of a removed node, rescue any \
                 provisional work from it, check with `plantao compliance 321` that no copy is missing, then erase its disk and install the system again",
                file.display()
            );
            let is_empty = contents(&data).next().is_none();
            ensure!(is_empty, "{} is not empty: it may hold patients' data, so move it away yourself", data.display());
            let lock = KeyBox::directory(&file);
            ensure!(
                key_box.is_none(),
                "{} holds the keys of an earlier installation, so move it away yourself",
                lock.display()
            );
        }
        let has_medium =
            self.trial.is_none() && defaults::device(KEY_MEDIUM.as_ref()) != defaults::device("/media".as_ref());
        let keys = match &self.keys {
            Some(keys) => path::absolute(keys)?,
            None if has_medium => KEY_MEDIUM.into(),
            None => file.with_file_name("keys"),
        };
        let (hosts, written) = (Vec::new(), Vec::new());
        Ok(Machine {
            arguments: self,
            settings: &config.set,
            console,
            file,
            data,
            keys,
            service,
            hosts,
            called_at: None,
            inherited_site: None,
            country: self.country.clone(),
            unfinished,
            holds_peer_port: false,
            is_to_lock: false,
            key_box,
            written,
            lock: None,
        })
    }
}

impl Machine<'_> {
    /// The operator has named this machine's address in the invitation. Gives the listener at which the call arrives.
    pub(super) fn expect_call(&mut self, called_at: &Ports) -> anyhow::Result<SocketAddr> {
        let (first, host) = (self.arguments.port, called_at.host.parse()?);
        ensure!(
            called_at.first == first,
            "the invitation is for a server with --port {}: give `plantao member add` and this command the same --port",
            called_at.first
        );
        let listener = SocketAddr::new(self.listen_ip(Some(self.arguments.host.first().unwrap_or(&host))), first + 2);
        TcpListener::bind(listener).with_context(|| format!("{listener} cannot be opened: choose another --port"))?;
        self.called_at = Some(host);
        Ok(listener)
    }

    /// Where the node will listen for other nodes.
    pub(super) fn peer_listener(&self) -> SocketAddr {
        SocketAddr::new(self.listen_ip(self.arguments.host.first()), self.arguments.port + 2)
    }

    pub(super) fn ask_address(&mut self) -> anyhow::Result<Ports> {
        let own = if self.is_trial() { vec![Ipv4Addr::LOCALHOST] } else { defaults::addresses() };
        let given = self.arguments.host.first().or(self.called_at.as_ref()).cloned();
        let default = own.first().map(ToString::to_string).or_else(|| Some(defaults::ipv6_address()?.to_string()));
        let host: SubjectName = self.console.ask(("--host", given), &say::ask_address(self.console.lang), default)?;
        let local = own.into_iter().chain([Ipv4Addr::LOCALHOST]).map(|address| SubjectName::Ip(address.into()));
        let named = [host.clone()].into_iter().chain(self.arguments.host.clone());
        for name in named.chain([SubjectName::Dns("localhost".into())]).chain(local) {
            if !self.hosts.contains(&name) && self.hosts.len() < NAMES_MAX {
                self.hosts.push(name);
            }
        }
        Ok(Ports { host: host.to_string(), first: self.arguments.port })
    }

    /// Whether a thief of this machine would get the files at `path` too.
    pub(super) fn holds(&self, path: &Path) -> bool {
        let volume = Volume::of(path);
        let is_beside = |own: &PathBuf| Volume::of(own).shares_a_disk_with(&volume);
        !self.is_trial()
            && (volume.kind == VolumeKind::Own || [&self.file, &self.data, &self.keys].into_iter().any(is_beside))
    }

    /// Decides whether this machine is locked. `paper` is the file of the paper passphrase, which opens the machine's archive.
    pub(super) fn decide_lock(&mut self, purpose: Purpose, paper: Option<&Path>) -> anyhow::Result<()> {
        let MachineArguments { locking, keys, .. } = self.arguments;
        ensure!(purpose == Purpose::Unit || !locking.lock, locking::OFF_SITE);
        self.is_to_lock = purpose == Purpose::Unit && keys.is_none() && locking.decide(self.is_trial())?;
        if !self.is_to_lock {
            return Ok(());
        }
        self.keys = self.file.with_file_name("keys");
        let is_free = self.key_files(purpose).iter().all(|key| !is_on_disk(key));
        ensure!(is_free, "{} holds the keys of an earlier installation, so move it away yourself", self.keys.display());
        let mut secrets =
            self.arguments.locking.card_file.as_deref().into_iter().chain(paper).filter(|_| !self.is_trial());
        secrets.try_for_each(card::check_is_elsewhere)
    }

    fn make_box(&mut self, name: &Slug) -> anyhow::Result<()> {
        let file = self.arguments.locking.card_file.as_deref();
        let card = card::hand_over(name.as_str(), file, self.console)?;
        let folder = if self.is_trial() { KeyBox::trial_folder() } else { KeyBox::machine_folder() };
        self.written
            .extend(file.map(Path::to_owned).into_iter().chain([KeyBox::directory(&self.file), folder.0.clone()]));
        self.key_box = Some(KeyBox::create(&self.file, folder, &card, &Contents::new(Stage::Done))?);
        Ok(())
    }

    /// Removes `path` if the installation fails.
    pub(super) fn undo_on_failure(&mut self, path: PathBuf) {
        self.written.push(path);
    }

    /// Writes keys and a draft of the configuration, and checks that the ports are free.
    pub(super) fn prepare(&mut self, name: &Slug, ports: &Ports, purpose: Purpose) -> anyhow::Result<Config> {
        self.reserve()?;
        // Another one may have finished while this one asked its questions.
        ensure!(!self.file.exists(), "this server has a node already: {} exists", self.file.display());
        create_dir_durably(&self.keys)?;
        if self.is_to_lock {
            self.make_box(name)?;
        }
        for key in self.key_files(purpose).into_iter().filter(|key| !is_on_disk(key)) {
            self.service.write_key(self.key_box.as_ref(), &key, &*Zeroizing::new(random::<32>(&SystemEntropy)))?;
            self.written.push(key);
        }
        self.written.push(self.draft());
        write_durably(&self.draft(), self.configuration(name, ports, purpose)?.as_bytes())?;
        let config = ConfigArguments { config: self.draft(), set: Vec::new() }.load()?;
        if !config.doubts.is_empty() {
            return Err(LoadError::Faults { faults: config.doubts }.into());
        }
        ensure!(config.node.data_dir == self.data, "node.data_dir cannot be set here: mount the disk at {DATA_DIR}");
        self.check_country(&config)?;
        let is_boxed = |source: &SlotSource| source.file().is_some_and(|file| KeyFolder::of(file).is_some());
        let are_boxed = config.slots.root.iter().chain([&config.slots.storage]).all(is_boxed);
        ensure!(!self.is_to_lock || are_boxed, "a locked server generates its own keys: remove the slots settings");
        let peer = Some(config.listen.peer).filter(|_| !self.holds_peer_port);
        for address in [config.listen.public, config.listen.admin].into_iter().chain(peer) {
            TcpListener::bind(address).with_context(|| format!("{address} cannot be opened: choose another --port"))?;
        }
        self.written.push(self.data.clone());
        Ok(config)
    }

    /// The network must not record another country than the configuration has, as after `--set node.country`.
    pub(super) fn check_country(&self, config: &Config) -> anyhow::Result<()> {
        let configured = &config.node.country;
        let fits = self.country.as_ref().is_none_or(|country| country.as_str() == configured);
        ensure!(fits, "the configuration has node.country = {configured}: give --country the same value");
        Ok(())
    }

    pub(super) fn write_certificate(
        &mut self,
        config: &Config,
        key: &KeyRequest,
        certificate: &str,
        roots: &str,
    ) -> anyhow::Result<()> {
        create_dir_durably(&self.file.with_file_name("tls"))?;
        let tls = &config.tls;
        // A machine that served another network may still have that network's list.
        let list = tls.roots.with_file_name(REVOKED_FILE);
        if list.exists() {
            fs::remove_file(&list).with_context(|| format!("cannot write {}", list.display()))?;
        }
        self.written.push(tls.key.clone());
        self.service.write_key(self.key_box.as_ref(), &tls.key, key.key_pem().as_bytes())?;
        for (path, text) in [(&tls.certificate, certificate), (&tls.roots, roots)] {
            self.written.push(path.clone());
            write_durably(path, text.as_bytes())?;
        }
        Ok(())
    }

    pub(super) fn write_page(
        &mut self,
        config: &Config,
        key: &KeyRequest,
        certificate: &str,
        roots: &str,
    ) -> anyhow::Result<()> {
        self.written.push(self.page().settings_file());
        let hosts = page::hosts(self.arguments.page_host.as_ref(), config.listen.public, &self.hosts);
        self.page().write(config.listen.public, &hosts, key, certificate, roots)
    }

    /// Hands the files to the service's user and puts the configuration in place. From here on nothing is undone.
    pub(super) fn commit(&mut self, purpose: Purpose, by: &Unfinished) -> anyhow::Result<()> {
        for path in [self.data.clone(), self.file.with_file_name("tls")].into_iter().chain(self.key_files(purpose)) {
            self.service.give(&path)?;
        }
        self.service.let_read(&self.keys)?;
        self.service.let_read(&self.draft())?;
        self.written.push(Unfinished::file(&self.file));
        write_durably(&Unfinished::file(&self.file), by.text().as_bytes())?;
        rename_durably(&self.draft(), &self.file)?;
        self.written.clear();
        if self.is_to_lock {
            return Ok(());
        }
        let (keys, lang) = (Volume::of(&self.keys), self.console.lang);
        if defaults::device(&self.keys) == defaults::device(&self.data)
            || keys.shares_a_disk_with(&Volume::of(&self.data))
        {
            self.console.say(say::keys_beside_data(lang, self.keys.display()));
        } else if keys.kind == VolumeKind::Own {
            self.console.say(say::keys_on_system_disk(lang, self.keys.display()));
        }
        Ok(())
    }

    /// The configuration that an unfinished installation has put in place.
    pub(super) fn resume(&mut self) -> anyhow::Result<Config> {
        self.reserve()?;
        let config = ConfigArguments { config: self.file.clone(), set: Vec::new() }.load()?;
        let is_as_begun = self.key_box.is_some() || !self.arguments.locking.lock;
        ensure!(
            is_as_begun,
            "this installation began without the lock: finish it without --lock, and then run plantaod lock"
        );
        self.console.say(say::resuming(self.console.lang, &config.node.name));
        Ok(config)
    }

    pub(super) async fn start(&self, config: &Config) -> anyhow::Result<()> {
        if let Some(key_box) = &self.key_box {
            locking::start_service(key_box, &self.file, self.console).await?;
            // The power may have failed since an unfinished installation.
            drop(key_box.opened()?);
        }
        self.service.start(&self.file, config, self.console).await
    }

    /// Starts the page, if this machine has one, and ends the installation.
    pub(super) async fn finish(&self, purpose: Purpose) -> anyhow::Result<()> {
        if purpose == Purpose::Unit && self.page().settings_file().exists() {
            self.page().start().await?;
        }
        Ok(fs::remove_file(Unfinished::file(&self.file))?)
    }

    fn page(&self) -> Page<'_> {
        Page { config_file: &self.file, is_trial: self.is_trial(), console: self.console }
    }

    fn reserve(&mut self) -> anyhow::Result<()> {
        let directory = self.file.parent().unwrap_or(Path::new("/"));
        fs::create_dir_all(directory)?;
        let is_free = self.lock.insert(fs::File::open(directory)?).try_lock().is_ok();
        ensure!(is_free, "another setup or join is running on this server: end it first");
        Ok(())
    }

    fn is_trial(&self) -> bool {
        self.arguments.trial.is_some()
    }

    fn draft(&self) -> PathBuf {
        self.file.with_extension("draft")
    }

    fn key_files(&self, purpose: Purpose) -> Vec<PathBuf> {
        let root = (purpose == Purpose::Unit).then(|| self.keys.join("root.key"));
        [self.keys.join("storage.key")].into_iter().chain(root).collect()
    }

    /// The interfaces on which a machine listens that others call at `host`.
    fn listen_ip(&self, host: Option<&SubjectName>) -> IpAddr {
        match host {
            Some(SubjectName::Ip(ip)) if self.is_trial() => *ip,
            _ if self.is_trial() => Ipv4Addr::LOCALHOST.into(),
            Some(SubjectName::Ip(IpAddr::V6(_))) => Ipv6Addr::UNSPECIFIED.into(),
            // A name may have addresses of both kinds.
            Some(SubjectName::Dns(_)) if defaults::is_dual_stack() => Ipv6Addr::UNSPECIFIED.into(),
            _ => Ipv4Addr::UNSPECIFIED.into(),
        }
    }

    fn configuration(&self, name: &Slug, ports: &Ports, purpose: Purpose) -> anyhow::Result<String> {
        let ip = self.listen_ip(self.hosts.first());
        let listen = |offset: u16| toml::Value::from(SocketAddr::new(ip, ports.first + offset).to_string());
        let path = |path: &Path| toml::Value::from(path.display().to_string());
        let tls = |file: &str| path(&self.file.with_file_name("tls").join(file));
        let medium = match (self.is_trial(), purpose) {
            (false, _) => defaults::disk_kind(&self.data),
            (true, Purpose::Unit) => "ssd",
            (true, Purpose::OffSite) => "hdd",
        };
        let mut values = vec![
            ("node.data_dir", path(&self.data)),
            ("node.name", name.as_str().into()),
            (
                "node.site",
                self.arguments.site.as_ref().or(self.inherited_site.as_ref()).unwrap_or(name).as_str().into(),
            ),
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
        for (slot, file) in ["slots.storage", "slots.root"].into_iter().zip(self.key_files(purpose)) {
            values.push((slot, toml::Table::from_iter([("key_file".to_owned(), path(&file))]).into()));
        }
        if purpose == Purpose::OffSite {
            values.extend([("storage.engine", "sled".into()), ("raft.prefer_leader", false.into())]);
        }
        if self.is_trial() {
            values.push(("chunks.simulated_media", true.into()));
        }
        for setting in self.settings {
            let (key, value) = setting.split_once('=').context("--set takes KEY=VALUE")?;
            values.retain(|(other, _)| *other != key);
            values.push((key, value.parse().unwrap_or_else(|_| value.into())));
        }
        Ok(sections(&values))
    }
}

impl Drop for Machine<'_> {
    fn drop(&mut self) {
        for path in &self.written {
            // The failure that led here is the one to report.
            let remove = |path: &Path| fs::remove_file(path).or_else(|_| fs::remove_dir_all(path));
            if *path == self.data {
                contents(path).for_each(|entry| drop(remove(&entry)));
                let _ = fs::remove_dir(path);
            } else {
                let _ = remove(path);
            }
        }
    }
}

/// The link into a former box does not count, although its key may still be in memory.
fn is_on_disk(key: &Path) -> bool {
    key.exists() && KeyFolder::of(key).is_none()
}

/// What a directory holds, without the `lost+found` of a fresh file system.
fn contents(directory: &Path) -> impl Iterator<Item = PathBuf> {
    let entries = fs::read_dir(directory).into_iter().flatten().flatten();
    entries.filter(|entry| entry.file_name() != "lost+found").map(|entry| entry.path())
}

fn sections(values: &[(&str, toml::Value)]) -> String {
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
