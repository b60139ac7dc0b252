//! Simulated servers (directories with a loopback address or network namespace), and a runner that follows the manual on them.

use crate::manual::{ConsoleStep, parse_transcript};
use crate::network::internet::{IPV6, SimulatedInternet, VPN};
use crate::network::mail;
use crate::programs;
use crate::wait::eventually;
use rustix::process::{Pid, Signal, kill_process};
use std::collections::BTreeMap;
use std::fs::{self, File};
use std::io::Write as _;
use std::path::{Path, PathBuf};
use std::process::{Child, Stdio};

/// The operator's computer, which runs no node.
pub const OFFICE: &str = "escritorio";

/// The text that an installation prints before the process id of `plantaod unlock`.
const UNLOCK_PID_PREFIX: &str = "de desbloqueio roda como processo";

pub struct SimulatedSite {
    directory: tempfile::TempDir,
    /// The first three bytes of all addresses, with their dot.
    subnet: String,
    servers: Vec<String>,
    pub nodes: BTreeMap<String, i32>,
    /// Environment variables for every process, such as those of a faked clock.
    pub environment: Vec<(&'static str, String)>,
    /// The process ids of `plantao-web`.
    pub web_apps: Vec<i32>,
    /// The `plantao-web` processes that an installation or [`Self::boot`] has started, by server.
    own_web_apps: BTreeMap<String, i32>,
    /// The process ids of `plantaod unlock`, by server.
    pub unlockers: BTreeMap<String, i32>,
    /// [`Self::follow_manual`] installs these servers with a lock, and puts their unlock codes at [`Self::unlock_code_file`].
    pub locked: Vec<&'static str>,
    /// The simulated internet. Without it, all servers share this computer's network.
    internet: Option<SimulatedInternet>,
}

/// A command that may still run.
pub struct RunningCommand {
    child: Child,
    output: tempfile::NamedTempFile,
}

impl RunningCommand {
    pub fn text(&self) -> String {
        fs::read_to_string(self.output.path()).unwrap()
    }

    /// Waits for `before` in the output, and returns the word after it.
    pub fn word_after(&self, before: &str) -> String {
        eventually(|| {
            let text = self.text();
            let word = text.split_once(before).and_then(|(_, rest)| rest.trim_start().split_once(char::is_whitespace));
            word.map(|(word, _)| word.trim_end_matches(['.', ',']).to_owned()).ok_or(format!("no {before}: {text}"))
        })
    }

    pub fn type_lines(&mut self, lines: &str) {
        // A command that asks nothing may have ended.
        let _ = writeln!(self.child.stdin.take().unwrap(), "{lines}");
    }

    pub fn wait_for_exit_code(&mut self) -> (i32, String) {
        drop(self.child.stdin.take());
        let status = eventually(|| self.child.try_wait().unwrap().ok_or_else(|| self.text()));
        (status.code().unwrap(), self.text())
    }

    /// Waits until the command exits, with any code.
    pub fn wait_for_output(&mut self) -> String {
        let (_, output) = self.wait_for_exit_code();
        output
    }

    /// Kills the command, and returns its output so far.
    pub fn kill(mut self) -> String {
        let _ = (self.child.kill(), self.child.wait());
        self.text()
    }

    /// Waits without a timeout, for a command that has its own time limit.
    pub fn wait(&mut self) {
        self.child.wait().unwrap();
    }

    pub fn expect_success(&mut self) -> String {
        let (code, text) = self.wait_for_exit_code();
        assert_eq!(code, 0, "{text}");
        text
    }
}

impl Drop for RunningCommand {
    fn drop(&mut self) {
        let _ = (self.child.kill(), self.child.wait());
    }
}

impl SimulatedSite {
    #[expect(clippy::new_without_default, reason = "it creates files")]
    pub fn new() -> Self {
        let directory = tempfile::tempdir().unwrap();
        for (program, name) in [(programs::daemon_path(), "plantaod"), (programs::cli_path(), "plantao")] {
            std::os::unix::fs::symlink(program, directory.path().join(name)).unwrap();
        }
        let [a, b, ..] = getrandom::u32().unwrap().to_le_bytes();
        Self {
            directory,
            subnet: format!("127.{}.{b}.", a | 128),
            servers: Vec::new(),
            nodes: BTreeMap::new(),
            web_apps: Vec::new(),
            own_web_apps: BTreeMap::new(),
            unlockers: BTreeMap::new(),
            locked: Vec::new(),
            environment: Vec::new(),
            internet: None,
        }
    }

    pub fn on_internet(internet: SimulatedInternet) -> Self {
        let mut site = Self::new();
        (site.internet, site.subnet) = (Some(internet), IPV6.to_owned());
        site
    }

    pub fn on_private_network(internet: SimulatedInternet) -> Self {
        let mut site = Self::on_internet(internet);
        VPN.clone_into(&mut site.subnet);
        site
    }

    pub fn internet_mut(&mut self) -> &mut SimulatedInternet {
        self.internet.as_mut().unwrap()
    }

    pub fn internet(&self) -> &SimulatedInternet {
        self.internet.as_ref().unwrap()
    }

    /// Installs three servers that reach each other, with one unit and an invited manager.
    pub fn with_three_servers() -> Self {
        let mut site = Self::new();
        site.follow_manual(include_str!("../../it/scripts/install-direct.md"));
        site
    }

    pub fn path(&self, name: &str) -> PathBuf {
        self.directory.path().join(name)
    }

    pub fn address(&mut self, server: &str) -> String {
        if let Some(internet) = &self.internet {
            return internet.address(server).to_owned();
        }
        if !self.servers.iter().any(|known| known == server) {
            self.servers.push(server.to_owned());
        }
        format!("{}{}", self.subnet, 1 + self.servers.iter().position(|known| known == server).unwrap())
    }

    /// Rewrites text from the manual to use this site's addresses and drives.
    fn localize_text(&self, text: &str) -> String {
        let path = |name| self.path(name).display().to_string();
        text.replace(" 10.0.0.", &format!(" {}", self.subnet))
            .replace("/media/", &path("media/"))
            .replace("papel.txt", &path("papel.txt"))
    }

    pub fn spawn(&self, server: &str, line: &str) -> RunningCommand {
        let (home, output) = (self.path(server), tempfile::NamedTempFile::new().unwrap());
        fs::create_dir_all(&home).unwrap();
        let file = File::options().append(true).open(output.path()).unwrap();
        let prefix = self.internet.as_ref().map(|internet| internet.command_prefix(server)).unwrap_or_default();
        // Under libfaketime no program may share the shell's semaphore, which the end of any subshell removes.
        let child = programs::prefixed_command(&prefix, "bash")
            .into_std()
            .args(["-c", &format!("unset FAKETIME_SHARED; {}", self.localize_text(line))])
            .current_dir(&home)
            .env("PATH", format!("{}:{}", self.directory.path().display(), std::env::var("PATH").unwrap()))
            .env("PLANTAO_LANG", "pt-br")
            .env("PLANTAO_TRIAL", &home)
            .env("PLANTAO_CONFIG", home.join("contexts.toml"))
            .env("PLANTAO_CONFIG_FILE", home.join("plantaod.toml"))
            .env("PLANTAO_RECOVERY_FILE", self.path("papel.txt"))
            .envs(self.environment.clone())
            .stdin(Stdio::piped())
            .stdout(file.try_clone().unwrap())
            .stderr(file)
            .spawn()
            .unwrap();
        RunningCommand { child, output }
    }

    /// Starts [the mail server](crate::network::mail) on `server`, at port 2525 of `address`. It keeps its files in `folder`, which is
    /// relative to that server's directory.
    pub fn start_mail_server(&self, server: &str, folder: &str, address: &str) -> RunningCommand {
        let script = self.path("mail_server.py");
        fs::write(&script, mail::SCRIPT).unwrap();
        self.spawn(server, &format!("cd {folder} && exec python3 '{}' {address}", script.display()))
    }

    pub fn run(&self, server: &str, line: &str) -> String {
        self.spawn(server, line).expect_success()
    }

    /// Repeats a command until it exits with `code` and prints `expected_text`.
    #[track_caller]
    pub fn repeat_until(&self, server: &str, line: &str, code: i32, expected_text: &str) -> String {
        eventually(|| match self.spawn(server, line).wait_for_exit_code() {
            (ended, text) if ended == code && text.contains(expected_text) => Ok(text),
            (ended, text) => Err(format!("{line}: {ended}: {text}")),
        })
    }

    /// Runs `join` with the invitation that `inviting` prints, up to the confirmation code.
    pub fn begin_join(&mut self, inviting: &RunningCommand, server: &str, flags: &str) -> RunningCommand {
        let mut joining =
            self.spawn(server, &format!("plantaod join {} {flags}", inviting.word_after("plantaod join")));
        joining.type_lines(&self.address(server));
        joining
    }

    /// Joins `server` to the cluster, and returns the output of both sides.
    pub fn join(&mut self, mut inviting: RunningCommand, server: &str, flags: &str) -> String {
        let mut joining = self.begin_join(&inviting, server, flags);
        inviting.type_lines(&joining.word_after("Código"));
        self.adopt_processes(server, &mut joining);
        joining.expect_success() + &inviting.expect_success()
    }

    /// Takes over the processes that an installation has started.
    pub fn adopt_processes(&mut self, server: &str, started: &mut RunningCommand) {
        eventually(|| self.adopt_printed_processes(server, &started.text()).ok_or_else(|| started.text()));
        self.adopt_printed_processes(server, &started.wait_for_output());
    }

    /// Takes over the processes that this output names, and returns that of the node.
    pub fn adopt_printed_processes(&mut self, server: &str, output: &str) -> Option<i32> {
        let last_after = |text: &str, word: &str| {
            let number = |rest: &str| {
                let (digits, _) = rest.trim_start().split_once(|letter: char| !letter.is_ascii_digit())?;
                digits.parse::<i32>().ok()
            };
            text.split(word).skip(1).filter_map(number).last()
        };
        self.unlockers.extend(last_after(output, UNLOCK_PID_PREFIX).map(|process| (server.to_owned(), process)));
        if let Some(page) = last_after(output, "PID").filter(|page| !self.web_apps.contains(page)) {
            self.web_apps.push(page);
            self.own_web_apps.insert(server.to_owned(), page);
        }
        let node = last_after(&output.replace(UNLOCK_PID_PREFIX, ""), "processo")?;
        self.nodes.insert(server.to_owned(), node);
        Some(node)
    }

    /// Returns the file with the unlock code of a server in `locked`. The file is outside that server.
    pub fn unlock_code_file(&self, server: &str) -> PathBuf {
        self.path(&format!("cartao-{server}.txt"))
    }

    fn lock_flags(&self, server: &str) -> String {
        if self.locked.contains(&server) {
            format!("--lock --card-file {}", self.unlock_code_file(server).display())
        } else {
            String::new()
        }
    }

    /// Kills the node, the web app and the unlock service, and deletes the keys in memory.
    pub fn cut_power(&mut self, server: &str) {
        let all =
            [&mut self.unlockers, &mut self.nodes, &mut self.own_web_apps].map(|processes| processes.remove(server));
        self.web_apps.retain(|page| !all.contains(&Some(*page)));
        all.into_iter().flatten().for_each(kill);
        all.into_iter().flatten().for_each(wait_for_process_exit);
        delete_memory_keys(&self.path(server));
    }

    /// Starts the server's node, web app and unlock service, as far as it has them, without waiting.
    pub fn boot(&mut self, server: &str) {
        if self.path(server).join("lock/memory").is_symlink() {
            let process =
                self.spawn_in_background(server, "plantaod unlock --config \"$PLANTAO_CONFIG_FILE\" >>unlock.log");
            self.unlockers.insert(server.to_owned(), process);
        }
        self.start(server);
        if self.path(server).join("web.env").exists() {
            let page = self
                .spawn_in_background(server, &format!("set -a; . ./web.env; {} >>web.log", programs::web_app_path()));
            self.web_apps.push(page);
            self.own_web_apps.insert(server.to_owned(), page);
        }
    }

    pub fn start(&mut self, server: &str) {
        self.nodes.insert(server.to_owned(), self.spawn_in_background(server, "plantaod run >>plantaod.log"));
    }

    fn spawn_in_background(&self, server: &str, line: &str) -> i32 {
        self.run(server, &format!("{line} 2>&1 & echo $!")).trim().parse().unwrap()
    }

    pub fn signal(&self, server: &str, signal: Signal) {
        let sent = kill_process(Pid::from_raw(self.nodes[server]).unwrap(), signal);
        assert!(sent.is_ok() || signal == Signal::KILL, "{server}: {sent:?}");
    }

    pub fn stop(&mut self, server: &str, signal: Signal) {
        self.signal(server, signal);
        wait_for_process_exit(self.nodes.remove(server).unwrap());
    }

    /// Runs each command of a page on the server that its prompt names, and finds the printed lines in the output.
    /// Returns all output.
    pub fn follow_manual(&mut self, page: &str) -> String {
        let (mut inviting, mut all) = (None, String::new());
        for ConsoleStep { server, command, expected_lines } in parse_transcript(page) {
            let address = self.address(server);
            let text = match command {
                "systemctl stop plantaod" => {
                    self.stop(server, Signal::TERM);
                    continue;
                }
                "systemctl start plantaod" => {
                    self.start(server);
                    continue;
                }
                _ if command.starts_with("plantao member add") || command.contains("--invite") => {
                    inviting = Some(self.spawn(server, command));
                    continue;
                }
                _ if command.starts_with("plantaod join") => {
                    let recovery_key = if expected_lines.contains(&"Chave de recuperação:") {
                        "--recovery-file papel.txt"
                    } else {
                        ""
                    };
                    self.join(inviting.take().unwrap(), server, &format!("{recovery_key} {}", self.lock_flags(server)))
                }
                _ if command.starts_with("plantaod setup") => self.set_up(server, command, &expected_lines, &address),
                _ if command.starts_with("plantao status") || command == "plantao digest" => {
                    self.repeat_until(server, command, 0, "")
                }
                _ => self.run(server, command),
            };
            for line in expected_lines.iter().filter(|line| !line.starts_with(' ') && **line != "Chave de recuperação:")
            {
                let line = line.split(" [").next().unwrap();
                assert!(line.split('…').all(|part| text.contains(part)), "{command}: no “{line}” in {text}");
            }
            all += &text;
        }
        all
    }

    fn set_up(&mut self, server: &str, command: &str, expected_lines: &[&str], address: &str) -> String {
        let answers =
            expected_lines.iter().filter_map(|line| line.split_once(" [").and_then(|(_, rest)| rest.split_once("]:")));
        let answers = answers.map(|(default, typed)| format!(" {}\n", if typed.is_empty() { default } else { typed }));
        let mut setup = self.spawn(server, &format!("{command} {}", self.lock_flags(server)));
        setup.type_lines(&(self.localize_text(&answers.collect::<String>()) + address));
        self.adopt_processes(server, &mut setup);
        if !command.contains("--restore") {
            fs::write(self.path("papel.txt"), setup.word_after("de novo:")).unwrap();
        }
        setup.expect_success()
    }

    pub fn run_json(&self, server: &str, line: &str) -> serde_json::Value {
        serde_json::from_str(&self.run(server, &format!("{line} -q -o json"))).unwrap()
    }
}

impl Drop for SimulatedSite {
    #[expect(clippy::print_stderr, reason = "what a failed test leaves")]
    fn drop(&mut self) {
        self.web_apps.iter().chain(self.unlockers.values()).copied().for_each(kill);
        fs::read_dir(self.directory.path())
            .into_iter()
            .flatten()
            .flatten()
            .for_each(|home| delete_memory_keys(&home.path()));
        for (server, process) in &self.nodes {
            kill(*process);
            if std::thread::panicking() {
                let log = fs::read_to_string(self.path(server).join("plantaod.log")).unwrap_or_default();
                eprintln!("-- {server}\n{}", log.lines().rev().take(8).collect::<Vec<_>>().join("\n"));
            }
        }
    }
}

/// Issues a certificate, and returns the start of a command line that uses it.
pub fn issue_program_command(site: &SimulatedSite, name: &str, flags: &str) -> String {
    site.run(OFFICE, &format!("plantao pki issue --name {name} --out . {flags}"));
    format!("plantao --cert {name}.crt --key {name}.key --timeout 5")
}

fn kill(process: i32) {
    let _ = kill_process(Pid::from_raw(process).unwrap(), Signal::KILL);
}

fn wait_for_process_exit(process: i32) {
    eventually(|| match fs::read_to_string(format!("/proc/{process}/status")) {
        Ok(status) if !(status.contains("(zombie)") && status.contains("Threads:\t1\n")) => Err(status),
        _ => Ok(()),
    });
}

/// Deletes a locked server's in-memory key folder. It is always a trial's folder, never this computer's real one.
fn delete_memory_keys(home: &Path) {
    if let Some(folder) = home
        .join("lock/memory")
        .read_link()
        .ok()
        .filter(|folder| folder.to_string_lossy().starts_with("/dev/shm/plantao-keys-"))
    {
        let _ = fs::remove_dir_all(folder);
    }
}

/// Adapts a page to [`SimulatedSite::with_three_servers`], where `jardins` is node 2 and `cofre` is at 10.0.0.3. The manual installs
/// `cofre` before `jardins`, and at a public address.
pub fn adapt_page_to_site(page: &str) -> String {
    page.replace(" 203.0.113.3", " 10.0.0.3").replace("revoke 3 ", "revoke 2 ").replace("--node 3 ", "--node 2 ")
}
