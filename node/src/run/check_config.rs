//! `plantaod check-config`: reports all faults of the configuration at once, or prints the reference of settings.

use crate::common::{ConfigArguments, exit};
use plantao_node_app::config::address;
use plantao_text::text;
use std::io::{self, Write};
use std::net::{SocketAddr, ToSocketAddrs};
use std::process::ExitCode;
use std::sync::mpsc;
use std::time::Duration;

/// The timeout of a DNS lookup. Without a network, the resolver's own timeout is far longer.
const DNS_LOOKUP_TIMEOUT: Duration = Duration::from_secs(3);

/// Checks a configuration without opening a port or a directory.
#[derive(Debug, clap::Args)]
pub struct CheckConfigArguments {
    #[command(flatten)]
    config: ConfigArguments,
    #[arg(long, help = "help-server-check-config-reference")]
    reference: bool,
}

#[expect(clippy::print_stdout, clippy::print_stderr, reason = "a command's output")]
pub fn run(arguments: &CheckConfigArguments) -> ExitCode {
    if arguments.reference {
        if let Err(error) = write_settings_reference(&mut io::stdout()) {
            eprintln!("plantaod: {error}");
            return ExitCode::from(exit::FAILED);
        }
        return ExitCode::SUCCESS;
    }
    let config = match arguments.config.load() {
        Ok(config) => config,
        Err(error) => {
            eprintln!("{error}");
            return ExitCode::from(exit::USAGE);
        }
    };
    let check = AddressCheck::run_checks(&config.node.peer_address, config.listen.peer, resolves_in_dns);
    for warning in check.warnings {
        eprintln!("{}", text!("cli-warning", warning));
    }
    let faults: Vec<String> = config.doubts.iter().map(ToString::to_string).chain(check.faults).collect();
    if faults.is_empty() {
        println!("{}", text!("server-config-in-order", path = arguments.config.config));
        return ExitCode::SUCCESS;
    }
    eprintln!("{}", text!("server-load-faults", count = faults.len(), faults = faults.join("\n  ")));
    ExitCode::from(exit::USAGE)
}

/// A reader such as `head` may close the pipe early, which is no failure.
fn write_settings_reference(out: &mut impl Write) -> io::Result<()> {
    match write!(out, "{}", plantao_node_app::config::reference_config()) {
        Err(error) if error.kind() == io::ErrorKind::BrokenPipe => Ok(()),
        result => result,
    }
}

/// Results of the checks that depend on this server: whether other nodes can connect to this node.
#[derive(Default, Debug)]
struct AddressCheck {
    faults: Vec<String>,
    /// Problems that may go away later, or on another server.
    warnings: Vec<String>,
}

impl AddressCheck {
    fn run_checks(at: &str, listen: SocketAddr, resolves: impl Fn(&str) -> bool) -> Self {
        let mut check = Self::default();
        let port = at.rsplit_once(':').map_or("7402", |(_, port)| port);
        let quoted = format!("{at:?}");
        if address::is_loopback(at) && !listen.ip().is_loopback() {
            check.faults.push(text!("server-node-peer-address-loopback-address", at = quoted, port).to_string());
        } else if address::is_example_host(at) {
            check.warnings.push(text!("server-node-peer-address-example-give-node", at = quoted).to_string());
        } else if !resolves(at) {
            // A container's name resolves only while the container runs.
            let list = if address::is_dotless_host(at) { &mut check.warnings } else { &mut check.faults };
            list.push(text!("server-node-peer-address", at = quoted, port).to_string());
        }
        if listen.port() == 0 {
            check.warnings.push(text!("server-listen-peer", port, ip = listen.ip()).to_string());
        }
        check
    }
}

fn resolves_in_dns(at: &str) -> bool {
    let (sender, receiver) = mpsc::channel();
    let at = at.to_owned();
    // A lookup cannot be cancelled, so the process may exit while this thread still waits.
    std::thread::spawn(move || sender.send(at.to_socket_addrs().is_ok_and(|mut found| found.next().is_some())));
    receiver.recv_timeout(DNS_LOOKUP_TIMEOUT).unwrap_or(false)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn writing_the_settings_reference_to_a_closed_pipe_succeeds() -> io::Result<()> {
        let (reader, mut writer) = io::pipe()?;
        drop(reader);
        write_settings_reference(&mut writer)
    }

    #[test]
    fn an_unreachable_peer_address_is_a_fault() {
        let (all, here) = (SocketAddr::from(([0, 0, 0, 0], 7402)), SocketAddr::from(([127, 0, 0, 1], 7402)));
        for (at, listen, is_found, expected) in [
            ("jardins.rede:7402", all, true, [0, 0]),
            ("jardins.rede:7402", all, false, [1, 0]),
            ("jardins:7402", all, false, [0, 1]),
            ("centro.example:7402", all, false, [0, 1]),
            ("10.0.0.2:7402", all, true, [0, 0]),
            ("127.0.0.1:7402", all, true, [1, 0]),
            ("localhost:7402", all, true, [1, 0]),
            ("127.0.0.1:7402", here, true, [0, 0]),
            ("10.0.0.2:7402", SocketAddr::from(([0, 0, 0, 0], 0)), true, [0, 1]),
        ] {
            let check = AddressCheck::run_checks(at, listen, |_| is_found);
            assert_eq!([check.faults.len(), check.warnings.len()], expected, "{at}: {check:?}");
        }
        assert!(resolves_in_dns("127.0.0.1:7402"));
    }
}
