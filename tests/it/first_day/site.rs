//! Machines that are directories with a loopback address or a network namespace each, and a reader that follows a page of the manual on them.

use super::internet::{IPV6, Internet, VPN};
use crate::support::world::{PROGRAM, TOOL};
use plantao_tests::wait::PATIENCE;
use rustix::process::{Pid, Signal, kill_process};
use std::collections::BTreeMap;
use std::fs::{self, File};
use std::io::Write as _;
use std::path::PathBuf;
use std::process::{Child, Command, Stdio};
use std::time::{Duration, Instant};

pub(crate) struct Site {
    directory: tempfile::TempDir,
    /// The first three bytes of all addresses, with their dot.
    subnet: String,
    machines: Vec<String>,
    pub(crate) nodes: BTreeMap<String, i32>,
    /// For every process, such as a faked clock.
    pub(crate) environment: Vec<(&'static str, String)>,
    /// Processes of `plantao-web`.
    pub(crate) pages: Vec<i32>,
    /// Without it, all machines share this computer's network.
    internet: Option<Internet>,
}

/// A command that may still run.
pub(crate) struct Running {
    child: Child,
    output: tempfile::NamedTempFile,
}

impl Running {
    pub(crate) fn text(&self) -> String {
        fs::read_to_string(self.output.path()).unwrap()
    }

    /// Waits for `before` in the output, and returns the word after it.
    pub(crate) fn word_after(&self, before: &str) -> String {
        eventually(|| {
            let text = self.text();
            let word = text.split_once(before).and_then(|(_, rest)| rest.trim_start().split_once(char::is_whitespace));
            word.map(|(word, _)| word.trim_end_matches(['.', ',']).to_owned()).ok_or(format!("no {before}: {text}"))
        })
    }

    pub(crate) fn answer(&mut self, lines: &str) {
        // A command that asks nothing may have ended.
        let _ = writeln!(self.child.stdin.take().unwrap(), "{lines}");
    }

    pub(crate) fn end(&mut self) -> (i32, String) {
        drop(self.child.stdin.take());
        let status = eventually(|| self.child.try_wait().unwrap().ok_or_else(|| self.text()));
        (status.code().unwrap(), self.text())
    }

    /// For a command that has a time limit of its own.
    pub(crate) fn wait(&mut self) {
        self.child.wait().unwrap();
    }

    pub(crate) fn succeed(&mut self) -> String {
        let (code, text) = self.end();
        assert_eq!(code, 0, "{text}");
        text
    }
}

impl Drop for Running {
    fn drop(&mut self) {
        let _ = (self.child.kill(), self.child.wait());
    }
}

#[track_caller]
pub(crate) fn eventually<T>(mut condition: impl FnMut() -> Result<T, String>) -> T {
    let until = Instant::now() + PATIENCE;
    loop {
        match condition() {
            Ok(value) => return value,
            Err(seen) => assert!(Instant::now() < until, "{seen}"),
        }
        std::thread::sleep(Duration::from_millis(50));
    }
}

impl Site {
    pub(crate) fn new() -> Self {
        let directory = tempfile::tempdir().unwrap();
        for (program, name) in [(PROGRAM, "plantaod"), (TOOL, "plantao")] {
            std::os::unix::fs::symlink(program, directory.path().join(name)).unwrap();
        }
        let [a, b, ..] = getrandom::u32().unwrap().to_le_bytes();
        Self {
            directory,
            subnet: format!("127.{}.{b}.", a | 128),
            machines: Vec::new(),
            nodes: BTreeMap::new(),
            pages: Vec::new(),
            environment: Vec::new(),
            internet: None,
        }
    }

    pub(super) fn on(internet: Internet) -> Self {
        let mut site = Self::new();
        (site.internet, site.subnet) = (Some(internet), IPV6.to_owned());
        site
    }

    pub(super) fn on_private(internet: Internet) -> Self {
        let mut site = Self::on(internet);
        VPN.clone_into(&mut site.subnet);
        site
    }

    pub(super) fn internet_mut(&mut self) -> &mut Internet {
        self.internet.as_mut().unwrap()
    }

    pub(super) fn internet(&self) -> &Internet {
        self.internet.as_ref().unwrap()
    }

    /// The network of the *Install* page.
    pub(crate) fn installed() -> Self {
        let mut site = Self::new();
        site.follow(include_str!("../../../docs/operations/instalar.md"));
        site
    }

    pub(crate) fn path(&self, name: &str) -> PathBuf {
        self.directory.path().join(name)
    }

    pub(crate) fn address(&mut self, machine: &str) -> String {
        if let Some(internet) = &self.internet {
            return internet.address(machine).to_owned();
        }
        if !self.machines.iter().any(|known| known == machine) {
            self.machines.push(machine.to_owned());
        }
        format!("{}{}", self.subnet, 1 + self.machines.iter().position(|known| known == machine).unwrap())
    }

    /// Text of the manual, with this site's addresses and media.
    fn local(&self, text: &str) -> String {
        let path = |name| self.path(name).display().to_string();
        text.replace(" 10.0.0.", &format!(" {}", self.subnet))
            .replace("/media/", &path("media/"))
            .replace("papel.txt", &path("papel.txt"))
    }

    pub(crate) fn spawn(&self, machine: &str, line: &str) -> Running {
        let (home, output) = (self.path(machine), tempfile::NamedTempFile::new().unwrap());
        fs::create_dir_all(&home).unwrap();
        let file = File::options().append(true).open(output.path()).unwrap();
        let mut shell = Command::new(if self.internet.is_some() { "ip" } else { "bash" });
        if let Some(internet) = &self.internet {
            shell.args(["netns", "exec", &internet.namespace(machine), "bash"]);
        }
        let child = shell
            .args(["-c", &self.local(line)])
            .current_dir(&home)
            .env("PATH", format!("{}:{}", self.directory.path().display(), std::env::var("PATH").unwrap()))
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
        Running { child, output }
    }

    pub(crate) fn run(&self, machine: &str, line: &str) -> String {
        self.spawn(machine, line).succeed()
    }

    /// Repeats a command until it ends with this code and says this.
    #[track_caller]
    pub(crate) fn until(&self, machine: &str, line: &str, code: i32, said: &str) -> String {
        eventually(|| match self.spawn(machine, line).end() {
            (ended, text) if ended == code && text.contains(said) => Ok(text),
            (ended, text) => Err(format!("{line}: {ended}: {text}")),
        })
    }

    /// Answers the invitation that `inviting` prints, up to the code.
    pub(crate) fn apply(&mut self, inviting: &Running, machine: &str, flags: &str) -> Running {
        let mut joining =
            self.spawn(machine, &format!("plantaod join {} {flags}", inviting.word_after("plantaod join")));
        joining.answer(&self.address(machine));
        joining
    }

    /// Returns what both sides printed.
    pub(crate) fn join(&mut self, mut inviting: Running, machine: &str, flags: &str) -> String {
        let mut joining = self.apply(&inviting, machine, flags);
        inviting.answer(&joining.word_after("Código"));
        self.adopt(machine, &mut joining);
        joining.succeed() + &inviting.succeed()
    }

    pub(crate) fn adopt(&mut self, machine: &str, started: &mut Running) {
        self.nodes.insert(machine.to_owned(), started.word_after("processo").parse().unwrap());
        if started.end().1.contains("PID") {
            self.pages.push(started.word_after("PID").parse().unwrap());
        }
    }

    pub(crate) fn start(&mut self, machine: &str) {
        // Under libfaketime the node must not share the shell's semaphore: the shell ends and removes it while the node opens it.
        let process = self.run(machine, "unset FAKETIME_SHARED; plantaod run >>plantaod.log 2>&1 & echo $!");
        self.nodes.insert(machine.to_owned(), process.trim().parse().unwrap());
    }

    pub(crate) fn signal(&self, machine: &str, signal: Signal) {
        let sent = kill_process(Pid::from_raw(self.nodes[machine]).unwrap(), signal);
        assert!(sent.is_ok() || signal == Signal::KILL, "{machine}: {sent:?}");
    }

    pub(crate) fn stop(&mut self, machine: &str, signal: Signal) {
        self.signal(machine, signal);
        let process = self.nodes.remove(machine).unwrap();
        eventually(|| match fs::read_to_string(format!("/proc/{process}/status")) {
            Ok(status) if !(status.contains("(zombie)") && status.contains("Threads:\t1\n")) => Err(status),
            _ => Ok(()),
        });
    }

    /// Runs each command of a page on the machine that its prompt names, and finds the printed lines in the output.
    /// Returns all output.
    pub(crate) fn follow(&mut self, page: &str) -> String {
        let (mut inviting, mut all) = (None, String::new());
        for (machine, command, shown) in transcript(page) {
            let address = self.address(machine);
            let text = match command {
                "systemctl stop plantaod" => {
                    self.stop(machine, Signal::TERM);
                    continue;
                }
                "systemctl start plantaod" => {
                    self.start(machine);
                    continue;
                }
                _ if command.starts_with("plantao member add") || command.contains("--invite") => {
                    inviting = Some(self.spawn(machine, command));
                    continue;
                }
                _ if command.starts_with("plantaod join") => {
                    let paper = if shown.contains(&"Senha de papel:") { "--recovery-file papel.txt" } else { "" };
                    self.join(inviting.take().unwrap(), machine, paper)
                }
                _ if command.starts_with("plantaod setup") => self.set_up(machine, command, &shown, &address),
                _ if command.starts_with("plantao status") || command == "plantao digest" => {
                    self.until(machine, command, 0, "")
                }
                _ => self.run(machine, command),
            };
            for line in shown.iter().filter(|line| !line.starts_with(' ') && **line != "Senha de papel:") {
                let line = line.split(" [").next().unwrap();
                assert!(line.split('…').all(|part| text.contains(part)), "{command}: no “{line}” in {text}");
            }
            all += &text;
        }
        all
    }

    fn set_up(&mut self, machine: &str, command: &str, shown: &[&str], address: &str) -> String {
        let answers = shown.iter().filter_map(|line| line.split_once(" [")?.1.split_once("]:"));
        let answers = answers.map(|(default, typed)| format!(" {}\n", if typed.is_empty() { default } else { typed }));
        let mut setup = self.spawn(machine, command);
        setup.answer(&(self.local(&answers.collect::<String>()) + address));
        self.adopt(machine, &mut setup);
        if !command.contains("--restore") {
            fs::write(self.path("papel.txt"), setup.word_after("de novo:")).unwrap();
        }
        setup.succeed()
    }

    pub(crate) fn json(&self, machine: &str, line: &str) -> serde_json::Value {
        serde_json::from_str(&self.run(machine, &format!("{line} -q -o json"))).unwrap()
    }
}

impl Drop for Site {
    #[expect(clippy::print_stderr, reason = "what a failed test leaves")]
    fn drop(&mut self) {
        for page in &self.pages {
            let _ = kill_process(Pid::from_raw(*page).unwrap(), Signal::KILL);
        }
        for (machine, process) in &self.nodes {
            let _ = kill_process(Pid::from_raw(*process).unwrap(), Signal::KILL);
            if std::thread::panicking() {
                let log = fs::read_to_string(self.path(machine).join("plantaod.log")).unwrap_or_default();
                eprintln!("-- {machine}\n{}", log.lines().rev().take(8).collect::<Vec<_>>().join("\n"));
            }
        }
    }
}

/// Machine, command, and the lines below it.
pub(crate) fn transcript(page: &str) -> Vec<(&str, &str, Vec<&str>)> {
    let mut steps: Vec<(&str, &str, Vec<&str>)> = Vec::new();
    for line in page.split("```console\n").skip(1).flat_map(|block| block.split("```").next().unwrap().lines()) {
        match line.split_once("# ").filter(|(machine, _)| !machine.contains(' ')) {
            Some((machine, command)) => steps.push((machine, command, Vec::new())),
            // Only a terminal gets this question, and these machines have none. `privacy/desk_commands.rs` answers it.
            None if line.ends_with(" [BR]:") => {}
            None => steps.last_mut().unwrap().2.push(line),
        }
    }
    assert!(!steps.is_empty());
    steps
}
