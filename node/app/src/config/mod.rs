//! The daemon's configuration, read from a file, then the environment, then flags.
//!
//! ```text
//! component's module     settings! { … }            its keys, each in one place: see `plantao_node_base::config`
//!                              │
//! here                   Config { raft: … }         one line for each component
//!                              │
//! `load`                 values ─► forms ─► Config, or every fault at once, with key and place
//! ```
//! Unknown keys are refused. Nothing here opens a port or a directory; secrets are named here, never held here.

pub mod load;
mod options;

pub use load::{ConfigSources, LoadError, load_config};
pub use plantao_node_base::config::{ConfigFault, LimitSettings, ListenSettings, NodeSettings, ValueOrigin, address};

use plantao_node_base::config::{KeyPresence, SettingKey, SettingValues};
use plantao_node_clinic::people::settings::PeopleSettings;
use plantao_node_clinic::pipeline::provisional::settings::OutboxSettings;
use plantao_node_ops::backup::archive::ArchiveSettings;
use plantao_node_ops::backup::drill::DrillSettings;
use plantao_node_ops::erasure::PrivacySettings;
use plantao_node_ops::lock::LockSettings;
use plantao_node_ops::members::MemberSettings;
use plantao_node_ops::notices::NoticeSettings;
use plantao_node_ops::telemetry::LogSettings;
use plantao_node_raft::consensus::RaftSettings;
use plantao_node_raft::transport::TlsSettings;
use plantao_node_store::chunks::{ChunkSettings, LinkSettings};
use plantao_node_store::crypto::SlotSettings;
use plantao_node_store::storage::{StorageSettings, UpgradeSettings};
use std::path::PathBuf;

macro_rules! components {
    ($($field:ident: $settings:ty,)+) => {
        /// All settings of a node, by component. Each field is a section of the file.
        #[derive(Clone, PartialEq, Debug)]
        pub struct Config {
            $(#[doc = concat!("`[", stringify!($field), "]`")] pub $field: $settings,)+
            /// Faults that stop a new node from being set up. An existing node that has them from an older version runs, with a
            /// warning.
            pub doubts: Vec<ConfigFault>,
        }

        /// Every key, in the order of the reference configuration.
        fn keys() -> Vec<SettingKey> {
            [$(<$settings>::KEYS),+].concat()
        }

        impl Config {
            /// Reads all components, so that every fault is recorded. Returns `None` if there was a fault.
            fn read(values: &mut SettingValues) -> Option<Self> {
                $(let $field = <$settings>::read(values);)+
                Some(Self { $($field: $field?,)+ doubts: Vec::new() })
            }
        }
    };
}

components! {
    node: NodeSettings,
    listen: ListenSettings,
    tls: TlsSettings,
    slots: SlotSettings,
    lock: LockSettings,
    storage: StorageSettings,
    chunks: ChunkSettings,
    links: LinkSettings,
    archive: ArchiveSettings,
    drills: DrillSettings,
    notices: NoticeSettings,
    people: PeopleSettings,
    privacy: PrivacySettings,
    outbox: OutboxSettings,
    raft: RaftSettings,
    members: MemberSettings,
    upgrade: UpgradeSettings,
    limits: LimitSettings,
    log: LogSettings,
}

impl Config {
    /// Returns the directory of encrypted chunks, which is inside the data directory unless another is configured.
    pub fn chunk_dir(&self) -> PathBuf {
        self.chunks.directory.clone().unwrap_or_else(|| self.node.data_dir.join("chunks"))
    }
}

/// The reference configuration: every key with its meaning and default.
pub fn reference_config() -> String {
    let mut text = String::from("# Reference configuration of plantaod. Commented keys show an example.\n");
    let mut section = "";
    for key in keys() {
        let (here, name) = key.name.split_once('.').unwrap_or(("", key.name));
        if here != section {
            section = here;
            text.push_str(&format!("\n[{section}]\n"));
        }
        let mark = if key.presence == KeyPresence::Optional { "# " } else { "" };
        text.push_str(&format!("#{}\n{mark}{name} = {}\n", key.meaning, key.example));
    }
    text
}
