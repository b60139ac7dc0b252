//! The inputs of the `Diagnose` checks, as plain values. `machine` and `service` collect them.

use super::encryption::Encryption;
use plantao_client_core::transport::names::Lookup;
use plantao_node_data::requests::outbox::{Mirror, State};
use plantao_node_raft::consensus::{Ahead, Suspension};
use plantao_node_store::crypto::SlotSource;
use std::net::SocketAddr;
use std::path::PathBuf;
use std::time::Duration;

/// The settings that the checks examine.
#[derive(Clone, Debug)]
pub struct Setup {
    /// `node.data_dir`.
    pub data_dir: PathBuf,
    /// `chunks.directory`.
    pub chunk_dir: PathBuf,
    /// `chunks.reserve`, bytes.
    pub chunk_reserve_bytes: u64,
    /// `node.medium`.
    pub medium: String,
    /// `chunks.simulated_media`.
    pub simulated_media: bool,
    /// `chunks.scrub_interval`.
    pub scrub_interval: Duration,
    /// `raft.snapshot_entries`.
    pub snapshot_entries: u64,
    /// `raft.clock_skew_max`.
    pub clock_skew_max: Duration,
    /// `node.peer_address`.
    pub peer_address: String,
    /// Where the node listens for nodes, the real port.
    pub peer_listen: SocketAddr,
    pub tls_roots: PathBuf,
    /// The sources of slots, by their key in the configuration.
    pub slots: Vec<(&'static str, SlotSource)>,
}

impl Setup {
    /// Of a configuration, with the address that is really listened on.
    pub fn of(config: impl Into<Self>, peer_listen: SocketAddr) -> Self {
        Self { peer_listen, ..config.into() }
    }
}

/// A file system below a directory.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(super) struct Volume {
    pub(super) available_bytes: u64,
    pub(super) total_bytes: u64,
    pub(super) read_only: bool,
    pub(super) kind: VolumeKind,
}

/// The kind of a file system, which decides how durable its data is.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(super) enum VolumeKind {
    /// Lost with the power.
    Memory(&'static str),
    /// On another computer.
    Network(&'static str),
    /// Anything else: taken for a disk.
    Disk,
}

/// Where a key comes from.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(super) struct KeySource {
    /// `storage` or `root`.
    pub(super) slot: &'static str,
    /// `None`: it is not there.
    pub(super) file: Option<KeyFile>,
    /// The file is a link into the memory of a locked computer.
    pub(super) is_boxed: bool,
}

/// A key's file; never what it holds.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) struct KeyFile {
    /// Permission bits.
    pub(super) mode: u32,
    /// Whether it is on the file system of the data.
    pub(super) with_data: bool,
}

/// A peer's clock.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(super) struct ClockSeen {
    pub(super) name: String,
    pub(super) offset_ms: i64,
    pub(super) uncertainty_ms: u64,
}

/// The state of a link in one direction.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(super) struct LinkSeen {
    pub(super) from: String,
    pub(super) to: String,
    /// Whether `to` is this node, whether `from` is.
    pub(super) to_us: bool,
    pub(super) from_us: bool,
    pub(super) reachable: bool,
    pub(super) cut: bool,
    pub(super) seconds: u64,
}

/// The storage media of the registered chunk directories.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(super) struct Media {
    /// As registered for this node.
    pub(super) registered: String,
    /// Other nodes on the same disk.
    pub(super) shared_with: Vec<String>,
}

/// Roots of trust.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) struct Roots {
    pub(super) count: usize,
    /// Last second of the one that lives longest, Unix time.
    pub(super) last_not_after: i64,
}

/// All inputs of the checks.
#[derive(Clone, Debug)]
pub(super) struct Facts {
    pub(super) now_seconds: i64,
    pub(super) clocks: Vec<ClockSeen>,
    pub(super) clock_skew_max: Duration,
    /// Network time, where it is ahead of the clocks.
    pub(super) time_ahead: Option<Ahead>,
    pub(super) data: Result<Volume, String>,
    pub(super) images: Result<Volume, String>,
    pub(super) image_reserve_bytes: u64,
    pub(super) sync: Result<Duration, String>,
    /// The other members' addresses that are names.
    pub(super) lookups: Vec<(String, Lookup)>,
    /// Behind the last time that a majority agreed on.
    pub(super) clock_behind: Option<Duration>,
    pub(super) certificate_not_after: i64,
    pub(super) certificate_renewal_due: i64,
    pub(super) reload_failure: Option<String>,
    pub(super) roots: Result<Roots, String>,
    pub(super) peer_listen: SocketAddr,
    pub(super) peer_address: String,
    pub(super) links: Vec<LinkSeen>,
    /// The nodes whose failure would cut others off.
    pub(super) hubs: Vec<plantao_text::links::Hub>,
    pub(super) leader: Option<String>,
    /// Voters, and those of them that this node reaches and that have a sound disk, itself included.
    pub(super) voters: usize,
    pub(super) voters_reached: usize,
    /// Nodes besides this one.
    pub(super) others: usize,
    pub(super) keyed: bool,
    pub(super) sealed: bool,
    pub(super) missed_rotation: bool,
    pub(super) keys: Vec<KeySource>,
    pub(super) media: Option<Media>,
    pub(super) medium: String,
    pub(super) simulated_media: bool,
    /// Pieces on the disk; `None`: no directory that can be used.
    pub(super) chunks: Option<u64>,
    pub(super) oldest_check: Duration,
    pub(super) scrub_interval: Duration,
    pub(super) bad_total: u64,
    pub(super) bad_lately: bool,
    pub(super) without_source: u64,
    pub(super) journal_waiting: u64,
    pub(super) journal_broken: bool,
    pub(super) applied_index: u64,
    pub(super) snapshot_index: u64,
    pub(super) purged_index: u64,
    /// Entries after which the next snapshot is due.
    pub(super) snapshot_distance: u64,
    /// Percent of the memory that is available.
    pub(super) memory_available: Option<u64>,
    /// In MiB; `None`: the limit is high enough.
    pub(super) insufficient_memory_limit: Option<u64>,
    /// `None`: no limit.
    pub(super) files_max: Option<u64>,
    /// Swap devices that are neither encrypted nor compressed memory; `None`: the system does not say.
    pub(super) swap: Option<Vec<String>>,
    pub(super) dumps_possible: bool,
    /// Why the node takes no part.
    pub(super) suspension: Option<Suspension>,
    /// Of the directories of log, state and images: each volume once.
    pub(super) encryption: Vec<(String, Encryption)>,
    /// The web pages that this node expects, and the addresses of those that are down.
    pub(super) pages: usize,
    pub(super) silent_pages: Vec<String>,
    pub(super) outbox: State,
    pub(super) mirror: Mirror,
    /// The short name of the unit whose provisional work this node takes.
    pub(super) home_unit: String,
    pub(super) units_without_node: Vec<String>,
}
