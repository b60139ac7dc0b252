//! Runs `plantaod` processes: starts them, reads their ready line, signals them, and reports how they exit.

use super::layout::NodeFiles;
use super::{Error, NODE_TIME_MAX};
use procfs_core::FromRead as _;
use procfs_core::process::Status;
use rustix::process::{Pid, Signal, getppid, kill_process};
use std::fs::{File, OpenOptions};
use std::io::{Read, Seek, SeekFrom};
use std::os::unix::fs::OpenOptionsExt;
use std::path::{Path, PathBuf};
use std::process::Stdio;
use std::time::{Duration, Instant};
use tokio::io::{AsyncBufReadExt, BufReader, Lines};
use tokio::process::{Child, ChildStdout, Command};
use tokio::sync::oneshot;
use tokio::time::timeout;

/// This variable holds the id of the process that started a node. Programs that do not know it ignore it.
const OWNER_VARIABLE: &str = "PLANTAOD_OWNER";
const OWNER_POLL_INTERVAL: Duration = Duration::from_millis(250);

/// The number of bytes from the end of a log that an error shows.
const TAIL_BYTES: u64 = 2 << 10;

/// The limit on output lines kept from `init`, `join` or a stopping node.
const LINES_MAX: usize = 200;

/// The ready line that a node prints once it listens.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct ReadyLine {
    /// The node's Raft id.
    pub node: u64,
    /// `host:port` for programs.
    pub public: String,
    /// `host:port` for operators.
    pub admin: String,
    /// `host:port` for nodes.
    pub peer: String,
}

/// In a node of a local cluster, lets the process that started it see its sockets, which a proxy needs to identify callers. Does
/// nothing in any other node, or under root, who sees those sockets anyway.
///
/// # Errors
/// The operating system refuses to make the process dumpable.
pub fn show_sockets_to_parent() -> std::io::Result<()> {
    if std::env::var_os(OWNER_VARIABLE).is_some() && !rustix::process::geteuid().is_root() {
        rustix::process::set_dumpable_behavior(rustix::process::DumpableBehavior::Dumpable)?;
    }
    Ok(())
}

/// In a node of a local cluster, returns when the process that started it has exited. In any other node, never returns. The nodes
/// have their own process groups, so without this a `kill -9` of the demo would leave them running.
pub async fn wait_for_parent_exit() {
    let owner = std::env::var(OWNER_VARIABLE).ok().and_then(|pid| Pid::from_raw(pid.parse().ok()?));
    // If a wrapper stands between the owner and this process, the parent id says nothing about the owner.
    if owner.is_none() || owner != getppid() {
        return std::future::pending().await;
    }
    while owner == getppid() {
        tokio::time::sleep(OWNER_POLL_INTERVAL).await;
    }
}

/// Parses `ready node=N public=ADDR admin=ADDR peer=ADDR`, and ignores any further words.
pub fn parse_ready_line(line: &str) -> Option<ReadyLine> {
    let mut words = line.split_ascii_whitespace();
    if words.next() != Some("ready") {
        return None;
    }
    let (mut node, mut public, mut admin, mut peer) = (None, None, None, None);
    for (key, value) in words.filter_map(|word| word.split_once('=')) {
        match key {
            "node" => node = value.parse().ok(),
            "public" => public = Some(value.to_owned()),
            "admin" => admin = Some(value.to_owned()),
            "peer" => peer = Some(value.to_owned()),
            _ => {}
        }
    }
    Some(ReadyLine { node: node?, public: public?, admin: admin?, peer: peer? })
}

/// `Drop` blocks for at most this long while it waits for the killed process to exit.
const DROP_TIME_MAX: Duration = Duration::from_secs(5);

/// A `plantaod run` process. Dropping it kills the process and waits for its exit, so that its directory can be removed.
#[derive(Debug)]
pub(super) struct NodeProcess {
    node: String,
    log: PathBuf,
    child: Child,
    /// The process's output. `None` once it has been handed to the task that drains the pipe.
    lines: Option<Lines<BufReader<ChildStdout>>>,
    started: Instant,
    /// Dropped before the process is stopped on purpose, so that the output reader does not report that exit as a crash.
    is_wanted: Option<oneshot::Receiver<()>>,
}

/// The program that runs a node.
#[derive(Clone, Debug)]
pub(super) struct Program {
    pub(super) path: PathBuf,
    /// A wrapper command that `exec`s the program, such as `ip netns exec NAME`. If empty, the program is started directly.
    pub(super) wrapper: Vec<String>,
}

impl Program {
    fn command(&self) -> Command {
        match self.wrapper.split_first() {
            None => Command::new(&self.path),
            Some((first, rest)) => {
                let mut command = Command::new(first);
                command.args(rest).arg(&self.path);
                command
            }
        }
    }
}

fn command(program: &Program, files: &NodeFiles, command: &'static str) -> Result<Command, Error> {
    let log = OpenOptions::new().create(true).append(true).mode(0o600).open(&files.log);
    let log = log.map_err(Error::for_file("open", &files.log))?;
    let mut process = program.command();
    process.arg(command).arg("--config").arg(&files.config);
    // This matches the systemd unit file.
    process.env("MIMALLOC_PURGE_DELAY", "100");
    // `PLANTAO_` variables in the caller's environment are not meant for these nodes.
    for (name, _) in std::env::vars_os() {
        if name.to_str().is_some_and(|name| name.starts_with("PLANTAO_")) {
            process.env_remove(name);
        }
    }
    // Errors quote the end of a node's log, and their caller translates them.
    process.env("LC_ALL", "C");
    process.env(OWNER_VARIABLE, std::process::id().to_string());
    process.stdin(Stdio::null()).stdout(Stdio::piped()).stderr(log).kill_on_drop(true);
    // Use a separate process group, so that Ctrl-C reaches only the caller, which stops the nodes in order.
    process.process_group(0);
    Ok(process)
}

impl NodeProcess {
    pub(super) fn spawn(program: &Program, node: &str, files: &NodeFiles, settings: &[String]) -> Result<Self, Error> {
        let mut process = command(program, files, "run")?;
        for setting in settings {
            process.arg("--set").arg(setting);
        }
        let started = Instant::now();
        let mut child = process.spawn().map_err(|source| Error::Spawn { program: program.path.clone(), source })?;
        let lines = child.stdout.take().map(|stdout| BufReader::new(stdout).lines());
        Ok(Self { node: node.to_owned(), log: files.log.clone(), child, lines, started, is_wanted: None })
    }

    pub(super) fn pid(&self) -> Option<u32> {
        self.child.id()
    }

    /// Whether the process is still running.
    pub(super) fn is_running(&mut self) -> bool {
        matches!(self.child.try_wait(), Ok(None))
    }

    /// Waits for the ready line, and returns the time since the start. Calls `on_crash` if the process later exits by itself.
    pub(super) async fn wait_until_ready(
        &mut self,
        on_crash: impl FnOnce() + Send + 'static,
    ) -> Result<Duration, Error> {
        let Some(mut lines) = self.lines.take() else { return Ok(Duration::ZERO) };
        let left = NODE_TIME_MAX.saturating_sub(self.started.elapsed());
        let line = match timeout(left, lines.next_line()).await {
            Ok(line) => line.ok().flatten(),
            Err(_) => {
                let what = format!("{} to be ready; its log: {}", self.node, self.log.display());
                return Err(Error::TimedOut { what, waited: NODE_TIME_MAX });
            }
        };
        let Some(line) = line else { return Err(self.exit_error("run").await) };
        let took = self.started.elapsed();
        if parse_ready_line(&line).is_none() {
            return Err(Error::UnexpectedOutput { node: self.node.clone(), command: "run", line });
        }
        let (wanted, is_wanted) = oneshot::channel();
        self.is_wanted = Some(is_wanted);
        // Drain the pipe until the process exits, because a full pipe would block it. The later output is in its log as well.
        tokio::spawn(async move {
            while let Ok(Some(_)) = lines.next_line().await {}
            if !wanted.is_closed() {
                on_crash();
            }
        });
        Ok(took)
    }

    pub(super) async fn exit_error(&mut self, command: &'static str) -> Error {
        match timeout(NODE_TIME_MAX, self.child.wait()).await {
            Ok(Ok(status)) => Error::Exited { node: self.node.clone(), command, status, tail: log_tail(&self.log) },
            _ => Error::UnexpectedOutput { node: self.node.clone(), command, line: String::new() },
        }
    }

    pub(super) async fn stop(mut self) -> Result<(), Error> {
        self.signal(Signal::TERM)?;
        match timeout(NODE_TIME_MAX, self.child.wait()).await {
            Ok(Ok(status)) if status.success() => Ok(()),
            Ok(_) => Err(self.exit_error("run").await),
            Err(_) => {
                let what = format!("the end of {}; it was killed", self.node);
                self.kill().await?;
                Err(Error::TimedOut { what, waited: NODE_TIME_MAX })
            }
        }
    }

    pub(super) fn send_kill(&mut self) -> Result<(), Error> {
        self.signal(Signal::KILL)
    }

    pub(super) async fn kill(mut self) -> Result<(), Error> {
        self.send_kill()?;
        match timeout(NODE_TIME_MAX, self.child.wait()).await {
            Ok(_) => Ok(()),
            Err(_) => Err(Error::TimedOut { what: format!("the end of {}", self.node), waited: NODE_TIME_MAX }),
        }
    }

    /// Signals only this process. Once it has exited and been reaped, it has no process id to signal.
    fn signal(&mut self, signal: Signal) -> Result<(), Error> {
        self.is_wanted = None;
        let pid = self.child.id().and_then(|pid| i32::try_from(pid).ok()).and_then(Pid::from_raw);
        let Some(pid) = pid else { return Ok(()) };
        kill_process(pid, signal).map_err(|source| Error::File {
            what: "signal the process of",
            path: PathBuf::from(&self.node),
            source: source.into(),
        })
    }
}

impl Drop for NodeProcess {
    fn drop(&mut self) {
        self.is_wanted = None;
        // This fails only if the process has already exited.
        let _ = self.child.start_kill();
        let deadline = Instant::now() + DROP_TIME_MAX;
        while matches!(self.child.try_wait(), Ok(None)) && Instant::now() < deadline {
            std::thread::sleep(Duration::from_millis(1));
        }
    }
}

/// Runs `init` or `join` to completion, and returns the last lines of its output.
pub(super) async fn run_to_completion(
    program: &Program,
    node: &str,
    files: &NodeFiles,
    name: &'static str,
    arguments: &[&str],
) -> Result<Vec<String>, Error> {
    let mut process = command(program, files, name)?;
    process.args(arguments);
    let mut child = process.spawn().map_err(|source| Error::Spawn { program: program.path.clone(), source })?;
    let mut output = Vec::new();
    let running = async {
        if let Some(stdout) = child.stdout.take() {
            let mut lines = BufReader::new(stdout).lines();
            while let Ok(Some(line)) = lines.next_line().await {
                if output.len() == LINES_MAX {
                    output.remove(0);
                }
                output.push(line);
            }
        }
        child.wait().await
    };
    match timeout(NODE_TIME_MAX, running).await {
        Ok(Ok(status)) if status.success() => Ok(output),
        Ok(Ok(status)) => {
            Err(Error::Exited { node: node.to_owned(), command: name, status, tail: log_tail(&files.log) })
        }
        Ok(Err(source)) => Err(Error::Spawn { program: program.path.clone(), source }),
        Err(_) => Err(Error::TimedOut { what: format!("`plantaod {name}` of {node}"), waited: NODE_TIME_MAX }),
    }
}

/// Returns the end of a log, for an error message.
fn log_tail(log: &Path) -> String {
    let read = || -> std::io::Result<String> {
        let mut file = File::open(log)?;
        let length = file.metadata()?.len();
        file.seek(SeekFrom::Start(length.saturating_sub(TAIL_BYTES)))?;
        let mut bytes = Vec::new();
        file.take(TAIL_BYTES).read_to_end(&mut bytes)?;
        Ok(String::from_utf8_lossy(&bytes).into_owned())
    };
    read().unwrap_or_default()
}

/// Resident memory of a process in bytes now, as the operating system counts it; `None` when there is no such process.
pub fn resident_bytes(pid: u32) -> Option<u64> {
    Status::from_file(format!("/proc/{pid}/status")).ok()?.vmrss?.checked_mul(1 << 10)
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    #[test]
    fn only_a_valid_ready_line_is_parsed() {
        let ready =
            parse_ready_line("ready node=2 public=127.0.0.1:1 admin=127.0.0.1:2 peer=127.0.0.1:3 more=x").unwrap();
        assert_eq!((ready.node, ready.peer.as_str()), (2, "127.0.0.1:3"));
        for bad in ["", "ready", "ready node=x public=a admin=b peer=c", "node=1 public=a admin=b peer=c ready"] {
            assert_eq!(parse_ready_line(bad), None, "{bad}");
        }
    }

    /// Builds a fake program that runs `script` through `sh`. Executing the file directly would fail while it is open for
    /// writing, which it may still be in a child that another test has just forked.
    fn fake_program(dir: &Path, script: &str) -> (Program, NodeFiles) {
        let program = dir.join("program");
        std::fs::write(&program, format!("{script}\n")).unwrap();
        let files = NodeFiles::in_cluster(dir, "centro");
        std::fs::create_dir_all(&files.directory).unwrap();
        (Program { path: program, wrapper: vec!["sh".to_owned()] }, files)
    }

    // A wrapper command can run a node elsewhere, such as in a network namespace. Signals must still reach the node.
    #[tokio::test]
    async fn wrapper_command_execs_the_program() {
        let dir = tempfile::tempdir().unwrap();
        let script = format!(
            "test \"$PLACE $1\" = 'there run' || exit 1; trap 'exit 0' TERM; {ECHO_READY_LINE}; while :; do sleep 0.05; done"
        );
        let (mut program, files) = fake_program(dir.path(), &script);
        program.wrapper = ["env", "PLACE=there", "sh"].map(ToOwned::to_owned).to_vec();
        let mut running = NodeProcess::spawn(&program, "centro", &files, &[]).unwrap();
        running.wait_until_ready(|| ()).await.unwrap();
        running.stop().await.unwrap();
    }

    const ECHO_READY_LINE: &str = "echo ready node=1 public=a:1 admin=a:2 peer=a:3";

    #[tokio::test]
    async fn a_process_that_ends_before_it_is_ready_shows_the_end_of_its_log() {
        let dir = tempfile::tempdir().unwrap();
        let (program, files) = fake_program(dir.path(), "echo damaged >&2; exit 3");
        let mut running = NodeProcess::spawn(&program, "centro", &files, &[]).unwrap();
        match running.wait_until_ready(|| ()).await {
            Err(Error::Exited { status, tail, .. }) => {
                assert_eq!(status.code(), Some(3));
                assert_eq!(tail, "damaged\n");
            }
            other => panic!("{other:?}"),
        }
    }

    #[tokio::test]
    async fn a_stop_waits_for_a_clean_end_and_a_drop_leaves_no_process() {
        let dir = tempfile::tempdir().unwrap();
        let script = format!("trap 'exit 0' TERM; {ECHO_READY_LINE}; while :; do sleep 0.05; done");
        let (program, files) = fake_program(dir.path(), &script);
        let mut running = NodeProcess::spawn(&program, "centro", &files, &[]).unwrap();
        running.wait_until_ready(|| ()).await.unwrap();
        assert!(running.is_running());
        assert!(resident_bytes(running.pid().unwrap()).unwrap() > 0);
        running.stop().await.unwrap();

        let mut running = NodeProcess::spawn(&program, "centro", &files, &[]).unwrap();
        running.wait_until_ready(|| ()).await.unwrap();
        let pid = running.pid().unwrap();
        drop(running);
        let deadline = Instant::now() + Duration::from_secs(30);
        while std::fs::read_to_string(format!("/proc/{pid}/stat")).is_ok_and(|stat| !stat.contains(") Z ")) {
            assert!(Instant::now() < deadline, "the process outlives its handle");
            tokio::time::sleep(Duration::from_millis(10)).await;
        }
    }

    #[tokio::test]
    async fn nonzero_exit_code_is_an_error() {
        let dir = tempfile::tempdir().unwrap();
        let (program, files) = fake_program(dir.path(), "echo node 2; exit 1");
        let ended = run_to_completion(&program, "centro", &files, "join", &["--peer", "x"]).await;
        assert!(matches!(ended, Err(Error::Exited { command: "join", .. })));
        let (program, files) = fake_program(dir.path(), "echo node 2; test \"$1 $4\" = 'join --peer'");
        let output = run_to_completion(&program, "centro", &files, "join", &["--peer", "x"]).await.unwrap();
        assert_eq!(output, ["node 2"]);
    }
}
