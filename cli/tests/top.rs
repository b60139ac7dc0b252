//! Tests `plantao top` in a terminal: what it draws when no node answers, and that it restores the terminal however it ends.
#![allow(clippy::unwrap_used, reason = "tests")]

use rustix::fs::{Mode, OFlags};
use rustix::process::{Pid, Signal};
use rustix::pty::{OpenptFlags, grantpt, openpt, ptsname, unlockpt};
use rustix::termios::{Termios, Winsize, tcgetattr, tcsetwinsize};
use std::fs::File;
use std::io::{Read, Write};
use std::net::TcpListener;
use std::path::Path;
use std::process::{Child, Command, Stdio};
use std::sync::mpsc::{Receiver, channel};
use std::time::{Duration, Instant};
use tempfile::TempDir;

/// Longer than a busy machine needs for anything here.
const TIMEOUT: Duration = Duration::from_secs(90);

fn plantao(home: &Path) -> Command {
    let mut command = Command::new(env!("CARGO_BIN_EXE_plantao"));
    command.env_clear().env("HOME", home).env("TERM", "xterm").stdin(Stdio::null()).current_dir(home);
    command.env("LANG", "pt_BR.UTF-8");
    command
}

/// A context whose only node does not answer.
fn unreachable_cluster() -> TempDir {
    let home = tempfile::tempdir().unwrap();
    let run = |arguments: &[&str]| assert!(plantao(home.path()).args(arguments).output().unwrap().status.success());
    run(&["pki", "init", "--dir", "ca", "--network", "demo"]);
    run(&["pki", "issue", "--dir", "ca", "--out", "op", "--name", "op", "--role", "operator"]);
    // A port that was free a moment ago.
    let deaf = TcpListener::bind("127.0.0.1:0").unwrap().local_addr().unwrap().to_string();
    let files = ["--ca", "op/ca.crt", "--cert", "op/op.crt", "--key", "op/op.key"];
    let add = ["context", "add", "demo", "--cluster", "demo", "--endpoint", &deaf, "--admin-endpoint", &deaf];
    run(&[add.as_slice(), &files].concat());
    home
}

/// The CLI running in a terminal of 100 columns by 30 rows.
struct TerminalProcess {
    child: Child,
    keys: File,
    terminal: File,
    before: Termios,
    written: Receiver<Vec<u8>>,
    seen: String,
}

impl TerminalProcess {
    fn start(home: &Path) -> Self {
        let master = openpt(OpenptFlags::RDWR | OpenptFlags::NOCTTY).unwrap();
        grantpt(&master).unwrap();
        unlockpt(&master).unwrap();
        let name = ptsname(&master, Vec::new()).unwrap();
        let terminal = File::from(rustix::fs::open(&*name, OFlags::RDWR | OFlags::NOCTTY, Mode::empty()).unwrap());
        tcsetwinsize(&terminal, Winsize { ws_row: 30, ws_col: 100, ws_xpixel: 0, ws_ypixel: 0 }).unwrap();
        let before = tcgetattr(&terminal).unwrap();
        let end = || Stdio::from(terminal.try_clone().unwrap());
        let child =
            plantao(home).args(["top", "--lang", "en"]).stdin(end()).stdout(end()).stderr(end()).spawn().unwrap();
        let keys = File::from(master);
        let mut reading = keys.try_clone().unwrap();
        let (sender, written) = channel();
        std::thread::spawn(move || {
            let mut bytes = [0; 4_096];
            while let Ok(count @ 1..) = reading.read(&mut bytes) {
                if sender.send(bytes[..count].to_vec()).is_err() {
                    return;
                }
            }
        });
        Self { child, keys, terminal, before, written, seen: String::new() }
    }

    /// Reads until the terminal was sent `text`.
    fn wait_for_text(&mut self, text: &str) {
        let until = Instant::now() + TIMEOUT;
        while !self.seen.contains(text) {
            let left = until.saturating_duration_since(Instant::now());
            let Ok(bytes) = self.written.recv_timeout(left) else {
                panic!("the terminal never saw {text:?}, but {:?}", self.seen);
            };
            self.seen.push_str(&String::from_utf8_lossy(&bytes));
        }
    }

    /// Waits for the exit, and checks that the terminal is as it was before.
    fn assert_exit(mut self, code: i32) {
        let until = Instant::now() + TIMEOUT;
        let ended = loop {
            match self.child.try_wait().unwrap() {
                Some(ended) => break ended,
                None if Instant::now() > until => panic!("it does not end: {:?}", self.seen),
                None => std::thread::sleep(Duration::from_millis(20)),
            }
        };
        assert_eq!(ended.code(), Some(code), "{:?}", self.seen);
        // Alternate screen off, cursor on.
        self.wait_for_text("\u{1b}[?1049l");
        self.wait_for_text("\u{1b}[?25h");
        let after = tcgetattr(&self.terminal).unwrap();
        let modes = |of: &Termios| (of.input_modes, of.output_modes, of.control_modes, of.local_modes);
        assert_eq!(modes(&after), modes(&self.before));
    }
}

impl Drop for TerminalProcess {
    fn drop(&mut self) {
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}

#[test]
fn terminal_is_restored_however_top_ends() {
    let home = unreachable_cluster();
    let quit = |end: &dyn Fn(&mut TerminalProcess), code| {
        let mut shown = TerminalProcess::start(home.path());
        shown.wait_for_text("\u{1b}[?1049h");
        // No node answers. `top` shows that, and still responds to keys.
        shown.wait_for_text("situation");
        shown.wait_for_text("127.0.0.1");
        end(&mut shown);
        shown.assert_exit(code);
    };
    quit(&|shown| shown.keys.write_all(b"q").unwrap(), 0);
    quit(&|shown| shown.keys.write_all(b"\x03").unwrap(), 130);
    let terminate = |shown: &mut TerminalProcess| {
        let child = Pid::from_raw(i32::try_from(shown.child.id()).unwrap()).unwrap();
        rustix::process::kill_process(child, Signal::TERM).unwrap();
    };
    quit(&terminate, 130);
}

#[test]
fn top_without_a_terminal_suggests_an_alternative() {
    let home = unreachable_cluster();
    let output = plantao(home.path()).args(["top", "--lang", "en"]).output().unwrap();
    let said = String::from_utf8(output.stderr).unwrap();
    assert_eq!(output.status.code(), Some(2), "{said}");
    assert!(said.contains("PLT-9060") && said.contains("status -W") && said.contains("-o json"), "{said}");
    assert!(output.stdout.is_empty());
}
