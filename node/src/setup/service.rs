//! The system user that runs a node or its web app, and the first start of each.

use crate::common::console::Console;
use crate::key_store::{FileOwnership, KeyStore};
use anyhow::{Context as _, bail, ensure};
use plantao_net::transport::CredentialsPaths;
use plantao_node_app::config::Config;
use plantao_node_store::storage::directory_lock::{DirectoryLock, LockError};
use plantao_node_store::storage::fs::{DataDir, write_durably};
use plantao_text::{Phrase, text};
use procfs_core::{FromRead as _, Locks};
use rustix::process::{Pid, Signal, kill_process};
use std::fs::{self, File, Permissions};
use std::io::{Read as _, Seek as _, SeekFrom};
use std::net::{Ipv4Addr, SocketAddr, TcpListener};
use std::os::unix::fs::{MetadataExt as _, PermissionsExt as _, lchown};
use std::os::unix::process::CommandExt as _;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::time::Duration;
use tokio::net::TcpStream;
use tokio::time::{Instant, sleep};

const START_TIME_MAX: Duration = Duration::from_secs(60);
/// An error and its causes fit into this much of a log.
const LAST_LINES: usize = 5;
const LAST_BYTES: u64 = 4_096;
/// The configuration file that the package's systemd unit reads.
const UNIT_CONFIG: &str = "/etc/plantao/plantaod.toml";

pub(crate) enum ServiceUser {
    /// A user that the package made.
    Package { user: u32, group: u32 },
    /// The user who runs this command, as in a trial installation.
    Trial,
}

impl ServiceUser {
    pub(crate) fn look_up_package_user(name: &str) -> anyhow::Result<Self> {
        ensure!(rustix::process::geteuid().is_root(), Phrase("server-installing-needs-root"));
        let users = fs::read_to_string("/etc/passwd")?;
        let found = users.lines().find_map(|line| {
            let mut numbers = line.strip_prefix(name)?.strip_prefix(':')?.split(':').skip(1).map(str::parse);
            Some(Self::Package { user: numbers.next()?.ok()?, group: numbers.next()?.ok()? })
        });
        found.with_context(|| text!("server-user-missing", name))
    }

    /// Makes the service's user the owner of a file or tree.
    pub(super) fn chown_tree(&self, path: &Path) -> anyhow::Result<()> {
        let Self::Package { user, group } = *self else { return Ok(()) };
        if path.symlink_metadata()?.is_dir() {
            fs::read_dir(path)?.try_for_each(|entry| self.chown_tree(&entry?.path()))?;
        }
        lchown(path, Some(user), Some(group)).with_context(|| text!("server-cannot-set-owner", path))
    }

    /// Lets the service read a file, or enter a directory, that stays root's.
    pub(crate) fn allow_read(&self, path: &Path) -> anyhow::Result<()> {
        let Self::Package { group, .. } = *self else { return Ok(()) };
        let found = path.metadata()?;
        lchown(path, None, Some(group))?;
        let mode = found.permissions().mode() | if found.is_dir() { 0o050 } else { 0o040 };
        Ok(fs::set_permissions(path, Permissions::from_mode(mode))?)
    }

    /// Starts the node, through systemd if that runs here, and waits for its port.
    pub(crate) async fn start_node(&self, file: &Path, config: &Config, console: Console) -> anyhow::Result<()> {
        let mut started = if is_under_systemd(file) {
            StartingProgram::start_systemd_unit("plantaod")?
        } else if is_node_running(config) {
            return Ok(());
        } else {
            check_ports_free(&[config.listen.public, config.listen.admin, config.listen.peer])?;
            let log =
                if matches!(self, Self::Trial) { file.with_extension("log") } else { "/var/log/plantaod.log".into() };
            let process =
                self.spawn(Command::new(std::env::current_exe()?).args(["run", "--config"]).arg(file), &log)?;
            console.print_line(text!("install-runs-without-systemd", process = process.id(), log = log.display()));
            StartingProgram::Process { process, log }
        };
        let listens = started.wait_for_listener(config.listen.admin).await;
        listens.with_context(|| text!("server-node-installed-but-not-start", log = started.log_location()))?;
        if is_under_systemd(file) {
            console.print_line(text!("install-service-enabled"));
        }
        Ok(())
    }

    /// Stops the node gracefully, and returns the lock on its directory. The node cannot start while the caller holds that lock.
    pub(crate) async fn stop_node(file: &Path, config: &Config) -> anyhow::Result<DirectoryLock> {
        let data_dir = DataDir::new(&config.node.data_dir);
        let until = Instant::now() + START_TIME_MAX;
        if is_under_systemd(file) {
            Command::new("systemctl").args(["stop", "plantaod"]).status()?;
        }
        loop {
            match data_dir.lock() {
                Err(LockError::Held { path }) if Instant::now() < until => {
                    lock_holder_pid(&path).map(|node| kill_process(node, Signal::TERM));
                    sleep(Duration::from_millis(200)).await;
                }
                taken => return taken.context(Phrase("server-node-not-stop")),
            }
        }
    }

    /// Returns the ownership for a file that only this user may read.
    fn private_ownership(&self) -> FileOwnership {
        let (user, group) = match *self {
            Self::Package { user, group } => (user, group),
            Self::Trial => (rustix::process::geteuid().as_raw(), rustix::process::getegid().as_raw()),
        };
        FileOwnership { user, group, mode: 0o600 }
    }

    /// Writes a private key for this user: into the key store of a locked server, or else to the disk.
    pub(super) fn write_key(&self, key_store: Option<&KeyStore>, path: &Path, key: &[u8]) -> anyhow::Result<()> {
        let Some(key_store) = key_store else { return Ok(write_durably(path, key)?) };
        let mut open = key_store.unlocked()?;
        // A key file at this path means that an earlier installation has left keys on this disk.
        open.contents.may_hold_old_keys |= path.symlink_metadata().is_ok_and(|found| found.is_file());
        open.insert_file(path, self.private_ownership(), key)
    }

    /// Starts a program. It inherits a lock on its log, by which [`is_log_in_use`] knows that it runs.
    pub(super) fn spawn(&self, command: &mut Command, log: &Path) -> anyhow::Result<Child> {
        let log = File::options().create(true).append(true).open(log)?;
        let _ = log.try_lock();
        command.current_dir("/").process_group(0);
        command.stdin(Stdio::null()).stdout(log.try_clone()?).stderr(log);
        if let Self::Package { user, group } = *self {
            command.uid(user).gid(group);
        }
        Ok(command.spawn()?)
    }
}

/// A program whose start was requested, and that may not be ready yet.
pub(super) enum StartingProgram {
    Unit { name: &'static str, has_failed: bool },
    Process { process: Child, log: PathBuf },
}

impl StartingProgram {
    pub(super) fn start_systemd_unit(name: &'static str) -> std::io::Result<Self> {
        let status = Command::new("systemctl").args(["enable", "--now", "--quiet", name]).status()?;
        Ok(Self::Unit { name, has_failed: !status.success() })
    }

    /// Waits until the program listens. If it does not, the error includes the end of its log.
    pub(super) async fn wait_for_listener(&mut self, listener: SocketAddr) -> anyhow::Result<()> {
        self.wait_until(async || TcpStream::connect(local_address(listener)).await.is_ok()).await
    }

    pub(super) async fn wait_until(&mut self, answers: impl AsyncFn() -> bool) -> anyhow::Result<()> {
        let until = Instant::now() + START_TIME_MAX;
        while !self.has_ended() && Instant::now() < until {
            if answers().await {
                return Ok(());
            }
            sleep(Duration::from_millis(100)).await;
        }
        let text = String::from_utf8_lossy(&self.end_of_log().unwrap_or_default()).into_owned();
        let lines: Vec<&str> = text.lines().collect();
        ensure!(!lines.is_empty(), Phrase("server-log-empty"));
        bail!(text!("server-log-ends", last_lines = lines[lines.len().saturating_sub(LAST_LINES)..].join("\n")))
    }

    /// Tells the operator where to read the program's log.
    pub(super) fn log_location(&self) -> String {
        match self {
            Self::Unit { name, .. } => format!("journalctl -u {name}"),
            Self::Process { log, .. } => log.display().to_string(),
        }
    }

    fn has_ended(&mut self) -> bool {
        match self {
            Self::Unit { has_failed, .. } => *has_failed,
            Self::Process { process, .. } => process.try_wait().is_ok_and(|status| status.is_some()),
        }
    }

    fn end_of_log(&self) -> std::io::Result<Vec<u8>> {
        match self {
            Self::Unit { name, .. } => {
                let lines = LAST_LINES.to_string();
                let mut journal = Command::new("journalctl");
                let unit = format!("_SYSTEMD_UNIT={name}.service");
                Ok(journal.args(["--quiet", "--output", "cat", "--lines", &lines, &unit]).output()?.stdout)
            }
            Self::Process { log, .. } => {
                let mut file = File::open(log)?;
                let mut end = Vec::new();
                file.seek(SeekFrom::Start(file.metadata()?.len().saturating_sub(LAST_BYTES)))?;
                file.take(LAST_BYTES).read_to_end(&mut end)?;
                Ok(end)
            }
        }
    }
}

/// Returns the `plantaod run` process that holds the lock on this file.
fn lock_holder_pid(file: &Path) -> Option<Pid> {
    let found = file.metadata().ok()?;
    let id = (rustix::fs::major(found.dev()), rustix::fs::minor(found.dev()), found.ino());
    let Locks(locks) = Locks::from_file("/proc/locks").ok()?;
    locks.into_iter().find_map(|lock| {
        let process = lock.pid.filter(|_| (lock.devmaj, lock.devmin, lock.inode) == id)?;
        let is_node = fs::read_to_string(format!("/proc/{process}/cmdline")).ok()?.contains("\0run\0");
        Pid::from_raw(process).filter(|_| is_node)
    })
}

/// Whether a node holds the data directory. Its lock file must not be made here, because root would own it.
fn is_node_running(config: &Config) -> bool {
    config.node.data_dir.join("lock").exists() && DataDir::new(&config.node.data_dir).lock().is_err()
}

/// Whether a program that [`ServiceUser::spawn`] has started with this log still runs.
pub(super) fn is_log_in_use(log: &Path) -> bool {
    File::open(log).is_ok_and(|log| matches!(log.try_lock(), Err(fs::TryLockError::WouldBlock)))
}

/// Fails if a port is taken, because another program's listener would look like a successful start.
pub(super) fn check_ports_free(listeners: &[SocketAddr]) -> anyhow::Result<()> {
    for address in listeners {
        TcpListener::bind(address).with_context(|| text!("server-cannot-opened-end-program-uses", address))?;
    }
    Ok(())
}

/// Returns the address at which this server reaches its own listener.
pub(crate) fn local_address(listener: SocketAddr) -> SocketAddr {
    if listener.ip().is_unspecified() { (Ipv4Addr::LOCALHOST, listener.port()).into() } else { listener }
}

pub(super) fn is_under_systemd(config_file: &Path) -> bool {
    config_file == Path::new(UNIT_CONFIG) && Path::new("/run/systemd/system").exists()
}

/// Returns the paths of a certificate, and of the key and the roots that lie beside it.
pub(super) fn credentials_beside(certificate: PathBuf) -> CredentialsPaths {
    let key = certificate.with_extension("key");
    let roots = certificate.with_file_name("ca.crt");
    CredentialsPaths { certificate, key, roots }
}
