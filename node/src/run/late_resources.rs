//! Waits for resources that may appear minutes after boot: the address of a VPN whose router is still starting, or a key or
//! certificate on a drive that is mounted late. The node waits by itself, because nobody is there at four in the morning.
//!
//! ```text
//! listen.*  no interface has the address ─┐
//! tls.*     the file does not exist       ├─► log it once ─► check every second ─► start the node
//! slots.*   the file does not exist       ┘
//! ```
//! A problem that waiting cannot fix is an error at once: a port that another program holds, or a file that others can read. No
//! listener is open during the wait, so `plantaod probe` reports that no node runs.

use plantao_net::system::key_store::KeyFolder;
use plantao_node_app::app::report_start_failure;
use plantao_node_app::config::Config;
use plantao_node_store::crypto::SlotSource;
use plantao_node_store::storage::fs::DataDir;
use plantao_node_store::storage::metadata::identity::NodeIdentity;
use plantao_text::{Text, text};
use std::collections::BTreeSet;
use std::fmt;
use std::io::{self, Write};
use std::net::{SocketAddr, TcpListener};
use std::path::PathBuf;
use std::time::Duration;
use tokio::time::{Instant, sleep};
use tracing::{info, warn};

const POLL_INTERVAL: Duration = Duration::from_secs(1);
/// The node repeats its report of the missing resource, because the other nodes forget the report when they restart.
const REPORT_INTERVAL: Duration = Duration::from_secs(30);

/// A resource that the node needs and that is not available yet.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug)]
enum MissingResource {
    /// No interface has the address that this setting names.
    Address(&'static str, SocketAddr),
    /// The file that this setting names does not exist.
    File(&'static str, PathBuf),
}

impl fmt::Display for MissingResource {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let text = match self {
            Self::Address(key, address) => text!("server-no-interface-of-server-address", key, ip = address.ip()),
            Self::File(key, path) if KeyFolder::of_key_file(path).is_some() => {
                text!("server-server-locked-journalctl-u-plantao-unlock", key)
            }
            Self::File(key, path) => text!("server-not-there", key, path),
        };
        write!(f, "{text}")
    }
}

/// Whether a local interface has this address. The test binds port 0, so a port in use does not affect the result.
fn is_local_address(mut address: SocketAddr) -> bool {
    address.set_port(0);
    !matches!(TcpListener::bind(address), Err(error) if error.kind() == io::ErrorKind::AddrNotAvailable)
}

fn find_missing_resources(config: &Config) -> BTreeSet<MissingResource> {
    let addresses = [
        ("listen.public", Some(config.listen.public)),
        ("listen.admin", Some(config.listen.admin)),
        ("listen.peer", Some(config.listen.peer)),
        ("listen.metrics", config.listen.metrics),
    ];
    let addresses = addresses.into_iter().filter_map(|(key, address)| {
        Some(MissingResource::Address(key, address.filter(|address| !is_local_address(*address))?))
    });
    // An off-site node needs no root key, whatever its configuration says.
    let needs_root_key =
        NodeIdentity::load(&DataDir::new(&config.node.data_dir).identity_file()).is_ok_and(|identity| identity.keyed);
    let secret = |source: &SlotSource| source.secret_path().cloned();
    let files = [
        ("tls.certificate", Some(config.tls.certificate.clone())),
        ("tls.key", Some(config.tls.key.clone())),
        ("tls.roots", Some(config.tls.roots.clone())),
        ("slots.storage", secret(&config.slots.storage)),
        ("slots.root", config.slots.root.as_ref().filter(|_| needs_root_key).and_then(secret)),
    ];
    let is_missing = |path: &PathBuf| matches!(path.try_exists(), Ok(false));
    let files = files.into_iter().filter_map(|(key, path)| Some(MissingResource::File(key, path.filter(is_missing)?)));
    addresses.chain(files).collect()
}

/// Waits until every address and file that a start needs is available, and returns whether it had to wait. Cancel safe.
pub(super) async fn wait_for_resources(config: &Config) -> bool {
    let mut logged = BTreeSet::new();
    let mut reported_at = None::<Instant>;
    if !DataDir::new(&config.node.data_dir).identity_file().exists() {
        // The node was never created, or is lost. Do not wait: the start reports which command to run.
        return false;
    }
    loop {
        let missing = find_missing_resources(config);
        for resource in missing.difference(&logged) {
            // Also print to stderr, because the log may be limited to errors and a person at a terminal expects plain text.
            let _ = writeln!(io::stderr().lock(), "plantaod waits: {resource}");
            warn!(waits_for = %resource, "this node waits, and starts by itself");
        }
        logged.extend(missing.iter().cloned());
        if missing.is_empty() {
            if !logged.is_empty() {
                info!("everything that this node waited for is there");
            }
            return !logged.is_empty();
        }
        let is_report_due = reported_at.is_none_or(|at| at.elapsed() >= REPORT_INTERVAL);
        if is_report_due && let Some(first) = missing.first() {
            Box::pin(report_start_failure(config, &Text::from_display(first))).await;
            reported_at = Some(Instant::now());
        }
        sleep(POLL_INTERVAL).await;
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used, reason = "tests")]
mod tests {
    use super::*;
    use plantao_node_app::config::ConfigSources;
    use std::collections::BTreeMap;
    use std::time::Instant;

    #[test]
    fn an_address_is_local_if_an_interface_has_it_even_when_its_port_is_taken() {
        let taken = TcpListener::bind("127.0.0.1:0").unwrap();
        assert!(is_local_address(taken.local_addr().unwrap()));
        assert!(is_local_address("0.0.0.0:1".parse().unwrap()));
        // This address is reserved for documentation, so no interface has it.
        assert!(!is_local_address("192.0.2.1:7402".parse().unwrap()));
    }

    #[tokio::test]
    async fn a_start_waits_for_a_key_on_a_drive_that_is_mounted_late() {
        let directory = tempfile::tempdir().unwrap();
        let at = |name: &str| directory.path().join(name);
        let reference = plantao_node_app::config::reference_config();
        let text: Vec<&str> = reference.lines().filter(|line| !line.starts_with('#')).collect();
        let text = text.join("\n").replace("/media/chave", at("chave").to_str().unwrap());
        let text = text.replace("/etc/plantao", directory.path().to_str().unwrap());
        let text = text.replace("/var/lib/plantao", at("data").to_str().unwrap());
        std::fs::write(at("plantaod.toml"), text).unwrap();
        std::fs::create_dir(at("tls")).unwrap();
        for file in ["tls/node.crt", "tls/node.key", "tls/ca.crt"] {
            std::fs::write(at(file), "x").unwrap();
        }
        let sources = ConfigSources { file: &at("plantaod.toml"), environment: &BTreeMap::new(), flags: &[] };
        let config = plantao_node_app::config::load_config(&sources).unwrap();
        assert!(!wait_for_resources(&config).await, "a directory that was never made is no reason to wait");
        std::fs::create_dir(at("data")).unwrap();
        std::fs::write(at("data/identity"), "x").unwrap();
        let key = at("chave/storage.key");
        assert_eq!(
            find_missing_resources(&config),
            BTreeSet::from([MissingResource::File("slots.storage", key.clone())])
        );
        let mounted = tokio::spawn(async move {
            sleep(Duration::from_millis(300)).await;
            std::fs::create_dir(key.parent().unwrap()).unwrap();
            std::fs::write(key, "x").unwrap();
        });
        let started = Instant::now();
        assert!(tokio::time::timeout(Duration::from_secs(30), wait_for_resources(&config)).await.unwrap());
        assert!(started.elapsed() >= Duration::from_millis(300));
        mounted.await.unwrap();
    }
}
