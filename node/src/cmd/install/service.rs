//! The user that runs a node or its page, and its first start.

use crate::cmd::console::Console;
use crate::config::Config;
use anyhow::{Context as _, ensure};
use plantao_text::install as say;
use std::fs::{self, File, Permissions};
use std::net::{Ipv4Addr, SocketAddr};
use std::os::unix::fs::{PermissionsExt as _, lchown};
use std::os::unix::process::CommandExt as _;
use std::path::Path;
use std::process::{Command, Stdio};
use std::time::Duration;
use tokio::net::TcpStream;
use tokio::time::{Instant, sleep};

const START_TIME_MAX: Duration = Duration::from_secs(60);
/// The file that the package's unit reads.
const UNIT_CONFIG: &str = "/etc/plantao/plantaod.toml";

pub(super) enum Service {
    /// A user that the package made.
    Package { user: u32, group: u32 },
    /// The caller.
    Trial,
}

impl Service {
    pub(super) fn of_package(name: &str) -> anyhow::Result<Self> {
        ensure!(rustix::process::geteuid().is_root(), "installing needs root: use sudo, or try it with --trial DIR");
        let users = fs::read_to_string("/etc/passwd")?;
        let found = users.lines().find_map(|line| {
            let mut numbers = line.strip_prefix(name)?.strip_prefix(':')?.split(':').skip(1).map(str::parse);
            Some(Self::Package { user: numbers.next()?.ok()?, group: numbers.next()?.ok()? })
        });
        found.with_context(|| {
            format!("the user {name} is missing: install the package plantaod, or try it with --trial DIR")
        })
    }

    /// Makes the service's user the owner of a file or tree.
    pub(super) fn give(&self, path: &Path) -> anyhow::Result<()> {
        let Self::Package { user, group } = *self else { return Ok(()) };
        if path.symlink_metadata()?.is_dir() {
            fs::read_dir(path)?.try_for_each(|entry| self.give(&entry?.path()))?;
        }
        lchown(path, Some(user), Some(group))
            .with_context(|| format!("{} cannot get an owner: format its medium as ext4", path.display()))
    }

    /// Lets the service read a file, or enter a directory, that stays root's.
    pub(super) fn let_read(&self, path: &Path) -> anyhow::Result<()> {
        let Self::Package { group, .. } = *self else { return Ok(()) };
        let found = path.metadata()?;
        lchown(path, None, Some(group))?;
        let mode = found.permissions().mode() | if found.is_dir() { 0o050 } else { 0o040 };
        Ok(fs::set_permissions(path, Permissions::from_mode(mode))?)
    }

    /// Starts the node, through systemd if that runs here, and waits for its port.
    pub(super) async fn start(&self, file: &Path, config: &Config, console: Console) -> anyhow::Result<()> {
        let log = if is_under_systemd(file) {
            ensure!(enable("plantaod")?, "the node is installed but does not start: see journalctl -u plantaod");
            console.say(say::service_enabled(console.lang));
            "journalctl -u plantaod".to_owned()
        } else {
            let log =
                if matches!(self, Self::Trial) { file.with_extension("log") } else { "/var/log/plantaod.log".into() };
            let process =
                self.spawn(Command::new(std::env::current_exe()?).args(["run", "--config"]).arg(file), &log)?;
            console.say(say::runs_without_systemd(console.lang, process, log.display()));
            log.display().to_string()
        };
        let until = Instant::now() + START_TIME_MAX;
        while TcpStream::connect(local(config.listen.admin)).await.is_err() {
            ensure!(Instant::now() < until, "the node is installed but does not start: see {log}");
            sleep(Duration::from_millis(100)).await;
        }
        Ok(())
    }

    pub(super) fn spawn(&self, command: &mut Command, log: &Path) -> anyhow::Result<u32> {
        let log = File::options().create(true).append(true).open(log)?;
        command.current_dir("/").process_group(0);
        command.stdin(Stdio::null()).stdout(log.try_clone()?).stderr(log);
        if let Self::Package { user, group } = *self {
            command.uid(user).gid(group);
        }
        Ok(command.spawn()?.id())
    }
}

/// Where this machine reaches its own listener.
pub(super) fn local(listener: SocketAddr) -> SocketAddr {
    if listener.ip().is_unspecified() { (Ipv4Addr::LOCALHOST, listener.port()).into() } else { listener }
}

pub(super) fn is_under_systemd(config_file: &Path) -> bool {
    config_file == Path::new(UNIT_CONFIG) && Path::new("/run/systemd/system").exists()
}

/// Whether the unit started.
pub(super) fn enable(unit: &str) -> std::io::Result<bool> {
    Ok(Command::new("systemctl").args(["enable", "--now", "--quiet", unit]).status()?.success())
}
