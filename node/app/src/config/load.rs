//! Loads a [`Config`] from its sources, or reports all their faults. Checks that span several components belong here.

use super::{Config, ConfigFault, SettingValues, address, keys};
use plantao_node_base::config::parsers::{address as socket, path};
use plantao_node_store::crypto::{SlotSource, slot_source_parser};
use plantao_text::{Phrase, Text, text};
use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::path::{Path, PathBuf};

/// Largest configuration file.
const FILE_BYTES_MAX: u64 = 1 << 20;

const DATA_DIR: &str = "node.data_dir";
const PEER_ADDRESS: &str = "node.peer_address";
const CHUNK_DIR: &str = "chunks.directory";

/// Why the configuration could not be loaded.
#[derive(Debug, thiserror::Error)]
pub enum LoadError {
    /// The file cannot be read.
    #[error("{}", text!("server-load-read", path))]
    Read {
        path: PathBuf,
        #[source]
        source: plantao_node_store::storage::fs::FsError,
    },
    /// The file is not UTF-8 text.
    #[error("{}", text!("server-load-not-text", path))]
    NotText { path: PathBuf },
    /// The file is not valid TOML.
    #[error("{}", text!("server-load-syntax", path, message))]
    Syntax { path: PathBuf, message: String },
    /// Values are missing or invalid. All faults are listed.
    #[error("{}", text!("server-load-faults", count = faults.len(), faults = format_faults(faults)))]
    Faults {
        /// Unknown keys come first, then the other faults in the order of the reference configuration.
        faults: Vec<ConfigFault>,
    },
}

fn format_faults(faults: &[ConfigFault]) -> Text {
    let parts = faults.iter().flat_map(|fault| [Text::Literal("\n  ".to_owned()), Text::from_display(fault)]);
    Text::Joined(parts.skip(1).collect())
}

/// The sources of settings, from the lowest precedence to the highest.
pub struct ConfigSources<'a> {
    pub file: &'a Path,
    /// The environment. Only known variables that begin with `PLANTAO_` are used.
    pub environment: &'a BTreeMap<String, String>,
    /// The `section.key=value` arguments of `--set`.
    pub flags: &'a [String],
}

/// Reads and checks everything that can be checked without opening a port or the data directory.
///
/// # Errors
/// See [`LoadError`]. All faults are reported together.
pub fn load_config(sources: &ConfigSources<'_>) -> Result<Config, LoadError> {
    let path = sources.file.to_path_buf();
    let bytes = plantao_node_store::storage::fs::read_bounded(&path, FILE_BYTES_MAX)
        .map_err(|source| LoadError::Read { path: path.clone(), source })?;
    let text = String::from_utf8(bytes).map_err(|_| LoadError::NotText { path: path.clone() })?;
    let mut values = SettingValues::new(keys());
    values.add_file(&text).map_err(|message| LoadError::Syntax { path, message })?;
    values.add_environment(sources.environment);
    values.add_flags(sources.flags);
    let config = Config::read(&mut values);
    check_distinct_ports(&mut values);
    check_directory_separation(&mut values);
    let origin = values.origin(PEER_ADDRESS);
    let faults = values.into_faults();
    let Some(mut config) = config.filter(|_| faults.is_empty()) else { return Err(LoadError::Faults { faults }) };
    if let Err(warning) = address::check_peer_address(&config.node.peer_address) {
        config.doubts.push(ConfigFault { key: PEER_ADDRESS.to_owned(), origin, message: Text::from_display(&warning) });
    }
    Ok(config)
}

fn check_distinct_ports(values: &mut SettingValues) {
    let names = ["listen.public", "listen.admin", "listen.peer", "listen.metrics"];
    let ports = names.map(|name| values.read_without_faults(name, &socket()).map(|address: SocketAddr| address.port()));
    for (at, (name, port)) in names.iter().zip(ports).enumerate() {
        // Port 0 selects a different free port each time, so it never conflicts.
        let Some(port) = port.filter(|port| *port != 0) else { continue };
        for (other, _) in names.iter().zip(ports).take(at).filter(|(_, earlier)| *earlier == Some(port)) {
            values.add_fault(name, values.origin(name), text!("server-setting-port-twice", port, other));
        }
    }
}

/// Checks that the data and chunk directories do not overlap, and that neither contains a secret that decrypts it.
fn check_directory_separation(values: &mut SettingValues) {
    let data_dir = values.read_without_faults(DATA_DIR, &path());
    let mut chunks = values.read_without_faults(CHUNK_DIR, &path());
    if let (Some(data_dir), Some(apart)) = (&data_dir, &chunks)
        && (apart.starts_with(data_dir) || data_dir.starts_with(apart))
    {
        let message = Phrase("server-setting-chunks-overlap");
        values.add_fault(CHUNK_DIR, values.origin(CHUNK_DIR), message);
        chunks = None;
    }
    for (name, directory) in [(DATA_DIR, data_dir), (CHUNK_DIR, chunks)] {
        let Some(directory) = directory else { continue };
        for slot_name in ["slots.storage", "slots.root"] {
            let source = values.read_without_faults(slot_name, &slot_source_parser());
            if let Some(SlotSource::KeyFile(secret) | SlotSource::PassphraseFile(secret)) = source
                && secret.starts_with(&directory)
            {
                let message = text!("server-setting-secret-inside", name);
                values.add_fault(slot_name, values.origin(slot_name), message);
            }
        }
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use plantao_node_ops::telemetry::LogFormat;
    use plantao_node_raft::consensus::raft_config::Timers;
    use plantao_node_store::chunks::bandwidth::calendar::LinkBandwidthCalendars;
    use plantao_node_store::chunks::bandwidth::zone::CalendarZone;
    use plantao_node_store::storage::state::EngineKind;
    use std::time::Duration;

    fn load_text(text: &str) -> Result<Config, LoadError> {
        let dir = tempfile::tempdir().unwrap();
        let file = dir.path().join("plantaod.toml");
        std::fs::write(&file, text).unwrap();
        load_config(&ConfigSources { file: &file, environment: &BTreeMap::new(), flags: &[] })
    }

    fn faults(text: &str) -> Vec<String> {
        match load_text(text) {
            Err(LoadError::Faults { faults }) => faults.iter().map(ToString::to_string).collect(),
            other => panic!("expected faults, got {other:?}"),
        }
    }

    fn valid_config() -> String {
        super::super::reference_config().lines().filter(|line| !line.starts_with('#')).collect::<Vec<_>>().join("\n")
    }

    fn config_with(old: &str, new: &str) -> String {
        let text = valid_config();
        assert!(text.contains(old), "{old} is not in the reference");
        text.replace(old, new)
    }

    #[test]
    fn reference_configuration_loads() {
        let config = load_text(&valid_config()).unwrap();
        assert_eq!(config.tls.reload_interval, Duration::from_secs(10));
        assert_eq!(config.listen.metrics, None);
        assert_eq!(config.slots.passphrase_memory_kib, 64 << 10);
    }

    /// Configuration files of the first version use these keys with these meanings. No key may ever be removed.
    #[test]
    fn every_setting_of_the_first_config_version_is_read_as_it_was() {
        let text = r#"
            [node]
            data_dir = "/d"
            name = "n"
            site = "s"
            country = "PT"
            medium = "m"
            peer_address = "10.0.0.1:1"
            [listen]
            public = "127.0.0.1:2"
            admin = "127.0.0.1:3"
            peer = "127.0.0.1:4"
            metrics = "127.0.0.1:5"
            [tls]
            certificate = "/c"
            key = "/k"
            roots = "/r"
            revoked = "/v"
            reload_interval = "6s"
            [slots]
            storage = { passphrase_file = "/p" }
            root = { credential = "raiz" }
            passphrase_memory = "7 MiB"
            [storage]
            reserve = "8 B"
            engine = "sled"
            [chunks]
            directory = "/chunks"
            reserve = "9 B"
            workers = 10
            scrub_rate = "11 KiB"
            scrub_interval = "12s"
            simulated_media = true
            compare_interval = "13s"
            delete_after = "14s"
            orphan_after = "15s"
            [links]
            bulk = "else 16 Mbit/s"
            zone = "Europe/Lisbon"
            [raft]
            timers = "lan"
            prefer_leader = false
            snapshot_entries = 1700
            clock_skew_max = "18s"
            [members]
            replace_silent_after = "19s"
            [upgrade]
            level_max = 7
            [limits]
            requests = 20
            journal = "21 MiB"
            [log]
            level = "warn"
            format = "text"
        "#;
        let seconds = Duration::from_secs;
        let Config {
            node,
            listen,
            tls,
            slots,
            storage,
            chunks,
            links,
            raft,
            members,
            upgrade,
            limits,
            log,
            doubts,
            ..
        } = load_text(text).unwrap();
        assert_eq!((node.data_dir, node.name, node.site), ("/d".into(), "n".into(), "s".into()));
        assert_eq!((&*node.country, &*node.medium, &*node.peer_address), ("PT", "m", "10.0.0.1:1"));
        let ports = [Some(listen.public), Some(listen.admin), Some(listen.peer), listen.metrics];
        assert_eq!(ports.map(|address| address.map(|address| address.port())), [2, 3, 4, 5].map(Some));
        assert_eq!((tls.certificate, tls.key, tls.roots), ("/c".into(), "/k".into(), "/r".into()));
        assert_eq!((tls.revoked, tls.reload_interval), (Some("/v".into()), seconds(6)));
        assert_eq!(slots.storage, SlotSource::PassphraseFile("/p".into()));
        assert_eq!(slots.root, Some(SlotSource::Credential("raiz".into())));
        assert_eq!(slots.passphrase_memory_kib, 7 << 10);
        assert_eq!((storage.reserve_bytes, storage.engine), (8, EngineKind::Sled));
        assert_eq!((chunks.directory, chunks.reserve_bytes, chunks.workers), (Some("/chunks".into()), 9, 10));
        assert_eq!((chunks.scrub_bytes_per_second, chunks.scrub_interval), (11 << 10, seconds(12)));
        assert!(chunks.simulated_media);
        let times = [chunks.compare_interval, chunks.delete_after, chunks.orphan_after];
        assert_eq!(times, [13, 14, 15].map(seconds));
        assert_eq!(links.caps, LinkBandwidthCalendars::parse("else 16 Mbit/s").unwrap());
        assert_eq!(links.zone, CalendarZone::parse("Europe/Lisbon").unwrap());
        assert_eq!((raft.timers, raft.prefer_leader), (Timers::Lan, false));
        assert_eq!((raft.snapshot_entries, raft.clock_skew_max), (1_700, seconds(18)));
        assert_eq!((members.replace_silent_after, upgrade.level_max), (Some(seconds(19)), 7));
        assert_eq!((limits.requests_max, limits.journal_bytes_max), (20, 21 << 20));
        assert_eq!((&*log.level, log.format), ("warn", LogFormat::Text));
        assert_eq!(doubts, []);
        assert_eq!(text.lines().filter(|line| line.contains(" = ")).count(), 41, "no key was left out");
    }

    #[test]
    fn all_faults_are_reported_together_with_their_lines() {
        let text =
            config_with("name = \"centro\"", "name = \"Centro\"\ncolour = \"red\"").replacen("\"10s\"", "\"10\"", 1);
        let faults = faults(&text);
        assert_eq!(faults.len(), 3, "{faults:?}");
        assert!(faults.iter().any(|fault| fault.starts_with("node.colour (line 5): no such key")), "{faults:?}");
        assert!(faults.iter().any(|fault| fault.starts_with("node.name (line 4): not lowercase")), "{faults:?}");
        assert!(faults.iter().any(|fault| fault.contains("tls.reload_interval")), "{faults:?}");
    }

    #[test]
    fn fault_messages_name_the_accepted_values() {
        for (old, new, wanted) in [
            ("admin = \"127.0.0.1:7401\"", "admin = \"127.0.0.1:7400\"", "port 7400 is used by listen.public too"),
            ("\"/media/chave/storage.key\"", "\"/var/lib/plantao/storage.key\"", "inside node.data_dir"),
            ("storage = { key_file = \"/media/chave/storage.key\" }", "storage = \"secret\"", "never written here"),
            ("snapshot_entries = 100000", "snapshot_entries = 0", "from 100"),
            ("prefer_leader = true", "prefer_leader = \"yes\"", "true or false"),
            ("\"256 MiB\"", "\"256\"", "with its unit"),
            ("data_dir = \"/var/lib/plantao\"", "", "must be given"),
            ("data_dir = \"/var/lib/plantao\"", "data_dir = \"plantao\"", "absolute path"),
            ("peer = \"0.0.0.0:7402\"", "peer = \"0.0.0.0:65536\"", "an address and a port"),
            ("reserve = \"1 GiB\"", "directory = \"/var/lib/plantao/x\"", "inside node.data_dir"),
            ("reserve = \"1 GiB\"", "directory = \"/var/lib\"", "nor contain it"),
            ("reserve = \"1 GiB\"", "directory = \"/media/chave\"", "inside chunks.directory"),
            ("\"else unlimited\"", "\"07:00-25:00 fast\"", "not a time of the day"),
            ("America/Sao_Paulo", "America/Sao_Paolo", "name of a time zone"),
        ] {
            let faults = faults(&config_with(old, new));
            assert!(faults.iter().any(|fault| fault.contains(wanted)), "{new}: {faults:?}");
            assert!(!faults.iter().any(|fault| fault.contains("secret\"")), "a secret is quoted: {faults:?}");
        }
    }

    #[test]
    fn unreachable_peer_address_is_a_warning_and_a_malformed_one_a_fault() {
        let doubts = |address: &str| load_text(&config_with("centro.example:7402", address)).unwrap().doubts;
        assert!(doubts("10.0.0.2:7402").is_empty());
        let warning = doubts("0.0.0.0:7402").remove(0).to_string();
        assert!(warning.starts_with("node.peer_address (line ") && warning.contains("\"0.0.0.0:7402\""), "{warning}");
        let fault = faults(&config_with("centro.example:7402", "centro.example")).remove(0);
        assert!(fault.contains("write it as \"centro.example:7402\""), "{fault}");
        assert!(faults(&config_with("\"centro.example:7402\"", "7402")).remove(0).contains("host:port"));
    }

    #[test]
    fn chunk_directory_defaults_to_the_data_directory() {
        let config = load_text(&valid_config()).unwrap();
        assert_eq!(config.chunk_dir(), config.node.data_dir.join("chunks"));
        let config =
            load_text(&config_with("reserve = \"1 GiB\"", "directory = \"/srv/chunks\"\nreserve = \"0 B\"")).unwrap();
        assert_eq!((config.chunk_dir(), config.chunks.reserve_bytes), (PathBuf::from("/srv/chunks"), 0));
        let text = "\"cofre = 07:00-20:00 1 Mbit/s, else unlimited\"";
        let config = load_text(&config_with("\"else unlimited\"", text)).unwrap();
        assert_ne!(config.links.caps.calendar_for("cofre"), config.links.caps.calendar_for("jardins"));
        let all = faults(&config_with("\"else unlimited\"", "\"a = else fast; B = 7-8 none\""));
        assert_eq!(all.len(), 3, "{all:?}");
    }

    #[test]
    fn truncated_or_malformed_file_is_refused_without_a_panic() {
        let text = valid_config();
        let required = text.find("[storage]").unwrap();
        for end in (0..required).filter(|end| text.is_char_boundary(*end)) {
            // Keys from `[storage]` on are optional or have defaults. A file that ends before `slots.storage` lacks a required
            // key.
            let missing = text[end..required].contains("storage = ");
            assert!(!missing || load_text(&text[..end]).is_err(), "cut at {end}");
        }
        assert!(matches!(load_text("a = [1,"), Err(LoadError::Syntax { .. })));
        let dir = tempfile::tempdir().unwrap();
        let file = dir.path().join("x");
        std::fs::write(&file, [0xff, 0xfe]).unwrap();
        let sources = ConfigSources { file: &file, environment: &BTreeMap::new(), flags: &[] };
        assert!(matches!(load_config(&sources), Err(LoadError::NotText { .. })));
        let sources = ConfigSources { file: dir.path(), environment: &BTreeMap::new(), flags: &[] };
        assert!(matches!(load_config(&sources), Err(LoadError::Read { .. })));
    }

    #[test]
    fn flags_override_the_environment_which_overrides_the_file() {
        let dir = tempfile::tempdir().unwrap();
        let file = dir.path().join("x");
        std::fs::write(&file, valid_config()).unwrap();
        let environment = BTreeMap::from([
            ("PLANTAO_RAFT_TIMERS".to_string(), "lan".to_string()),
            ("PLANTAO_NODE_SITE".to_string(), "casa".to_string()),
        ]);
        let flags = ["raft.timers=wan".to_string(), "slots.root={ credential = \"raiz\" }".to_string()];
        let config = load_config(&ConfigSources { file: &file, environment: &environment, flags: &flags }).unwrap();
        assert_eq!(config.raft.timers, Timers::Wan);
        assert_eq!(config.node.site, "casa");
        assert_eq!(config.slots.root, Some(SlotSource::Credential("raiz".to_string())));
        let flags = ["raft.tempo=1".to_string(), "raft".to_string()];
        let refused = load_config(&ConfigSources { file: &file, environment: &environment, flags: &flags });
        assert!(matches!(refused, Err(LoadError::Faults { faults }) if faults.len() == 2));
    }
}
