//! The head of a series, and the chain of trust that ends in it. The chain contains no certificate, so it stays valid
//! after the certificate authority is lost.
//!
//! ```text
//! recovery key ─► recovery slot ─► root key ─► cluster key ─signs─► grant ─► node key ─signs─► head ─► lists ─► files
//! ```
//!
//! Each head names the cluster's former public keys, so that backups to an existing disk continue after a key rotation.

use super::erasures::ErasedKey;
use super::lineage::{Fork, TimelineId};
use super::name::compact_time;
use super::signature::{ArchiveSigner, PublicKey};
use super::sums::{from_hex, header_field};
use crate::id::Id;
use crate::time::{format_rfc3339, parse_rfc3339};
use data_encoding::HEXLOWER;

const FIRST_LINE: &str = "# plantao archive 1\n";

/// A cluster's permission for a node to write its archive.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct ArchiveWritePermit {
    /// The cluster's name.
    pub cluster: String,
    /// The cluster's id.
    pub cluster_id: Id,
    /// The cluster key, which verifies this grant and the reports of drills.
    pub cluster_key: PublicKey,
    /// The X25519 key to which files are encrypted.
    pub recipient: [u8; 32],
    /// The node's number.
    pub node: u64,
    /// The key that verifies the node's heads.
    pub node_key: PublicKey,
}

impl ArchiveWritePermit {
    /// Signs the grant. `signer` must be the private half of the cluster key.
    pub fn sign(self, signer: &ArchiveSigner) -> SignedArchivePermit {
        SignedArchivePermit { signature: signer.sign(self.text().as_bytes()), grant: self }
    }

    /// The folder of the series that a node writes with this key.
    pub fn series_folder(node: u64, node_key: &PublicKey) -> String {
        format!("archive/node-{node}-{}", HEXLOWER.encode(&node_key.0[..4]))
    }

    fn text(&self) -> String {
        let Self { cluster, cluster_id, cluster_key, recipient, node, node_key } = self;
        format!(
            "{FIRST_LINE}# network {cluster}\n# network-id {cluster_id}\n# network-key {cluster_key}\n\
             # recipient {}\n# node {node}\n# node-key {node_key}\n",
            HEXLOWER.encode(recipient)
        )
    }
}

/// A grant whose signature matches the cluster key inside it. The reader must decide whether to trust that key.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct SignedArchivePermit {
    grant: ArchiveWritePermit,
    signature: Vec<u8>,
}

impl std::ops::Deref for SignedArchivePermit {
    type Target = ArchiveWritePermit;

    fn deref(&self) -> &ArchiveWritePermit {
        &self.grant
    }
}

impl SignedArchivePermit {
    /// The lines with which every head begins.
    pub fn text(&self) -> String {
        format!("{}# grant-signature {}\n", self.grant.text(), HEXLOWER.encode(&self.signature))
    }

    /// Parses the grant at the start of a head, and verifies its signature.
    pub fn parse(text: &str) -> Option<Self> {
        let grant = ArchiveWritePermit {
            cluster: header_field(text, "network")?.parse::<crate::identity::Slug>().ok()?.to_string(),
            cluster_id: header_field(text, "network-id")?.parse().ok()?,
            cluster_key: PublicKey(from_hex(header_field(text, "network-key")?)?),
            recipient: from_hex(header_field(text, "recipient")?)?,
            node: header_field(text, "node")?.parse().ok()?,
            node_key: PublicKey(from_hex(header_field(text, "node-key")?)?),
        };
        let signature = from_hex::<64>(header_field(text, "grant-signature")?)?.to_vec();
        let is_signed = text.starts_with(FIRST_LINE) && grant.cluster_key.verifies(grant.text().as_bytes(), &signature);
        is_signed.then_some(Self { grant, signature })
    }

    /// Returns the grant as separate files for `openssl`. A restore needs none of these files.
    pub(crate) fn openssl_files(&self) -> [(&'static str, Vec<u8>); 4] {
        [
            ("grant.txt", self.grant.text().into_bytes()),
            ("grant.sig", self.signature.clone()),
            ("network.pub", self.cluster_key.pem().into_bytes()),
            ("node.pub", self.node_key.pem().into_bytes()),
        ]
    }
}

/// The fields of a head, apart from its lists of files.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct ArchiveHead {
    /// The grant of the node that wrote the head.
    pub grant: SignedArchivePermit,
    /// The root key, encrypted with the recovery key.
    pub recovery_slot: Vec<u8>,
    /// Starts at 1, and grows with each restore or quorum recovery that led to this timeline.
    pub incarnation: u32,
    /// The restores and quorum recoveries that led to this timeline, oldest first. Empty in heads of early releases.
    pub lineage: Vec<Fork>,
    /// The number of images in the archived rows. Early releases wrote 0.
    pub images: u64,
    /// The head's sequence number within its series.
    pub sequence: u64,
    /// The series holds every change up to this time, apart from its gaps.
    pub until_ms: i64,
    /// The cluster key before each key rotation, oldest first.
    pub former_keys: Vec<PublicKey>,
    /// The erasure list. It is stored in separate lists that the head names, so the head stays short.
    pub erased: Vec<ErasedKey>,
}

impl ArchiveHead {
    /// Returns the number of the recovery key that decrypts this archive. Each key rotation adds one.
    pub fn recovery_key_number(&self) -> u32 {
        u32::try_from(self.former_keys.len() + 1).unwrap_or(u32::MAX)
    }

    /// Returns the cluster's original key, which is the same in all heads of one cluster.
    pub fn original_cluster_key(&self) -> PublicKey {
        self.former_keys.first().copied().unwrap_or(self.grant.cluster_key)
    }

    /// Returns the folder of the head's series.
    pub fn series_folder(&self) -> String {
        ArchiveWritePermit::series_folder(self.grant.node, &self.grant.node_key)
    }

    /// Returns the head's path in its series. Newer heads sort later.
    pub fn path(&self) -> String {
        format!("heads/{:010}-{}.sha256", self.sequence, compact_time(self.until_ms))
    }

    /// Returns the head's timeline id; `None` if an early release wrote the head after a restore or a quorum recovery.
    pub fn timeline(&self) -> Option<TimelineId> {
        let first = || (self.incarnation == 1).then(|| TimelineId::first(self.grant.cluster_id));
        self.lineage.last().map(|fork| fork.timeline).or_else(first)
    }

    /// Returns the path of the file that counts a copy's chunks as of this head.
    pub(crate) fn chunk_count_path(&self) -> String {
        format!("{}/{}", self.series_folder(), self.path().replace(".sha256", ".images"))
    }

    /// Returns the path of the marker file that sets this head aside. The marker does not affect later heads of the series.
    pub(crate) fn set_aside_marker_path(&self) -> String {
        format!("{}/{}", self.series_folder(), self.path().replace(".sha256", ".aside"))
    }

    /// The extension of a head or of a file beside it, by its path in a series; `None` for any other path.
    pub(crate) fn head_file_extension(path: &str) -> Option<&str> {
        let (name, extension) = path.strip_prefix("heads/")?.rsplit_once('.')?;
        let (sequence, time) = name.split_once('-')?;
        let until_ms = time.parse::<jiff::Timestamp>().ok()?.as_millisecond();
        (name == format!("{:010}-{}", sequence.parse::<u64>().ok()?, compact_time(until_ms))).then_some(extension)
    }

    /// Parses the time from a head's path, which works even if the head is unreadable.
    pub fn time_in_path(path: &str) -> Option<i64> {
        parse_rfc3339(path.strip_suffix(".sha256")?.rsplit('-').next()?).ok()
    }

    pub(crate) fn text(&self) -> String {
        format!(
            "{}# recovery-slot {}\n# incarnation {}\n{}{}# images {}\n# sequence {}\n# until {}\n",
            self.grant.text(),
            HEXLOWER.encode(&self.recovery_slot),
            self.incarnation,
            self.lineage.iter().map(Fork::to_head_line).collect::<String>(),
            self.former_keys.iter().map(|key| format!("# former-key {key}\n")).collect::<String>(),
            self.images,
            self.sequence,
            format_rfc3339(self.until_ms).unwrap_or_default()
        )
    }

    /// Parses a head. Returns `None` unless the node in the head's grant signed exactly these bytes.
    pub(crate) fn parse(bytes: &[u8], signature: &[u8]) -> Option<Self> {
        let text = std::str::from_utf8(bytes).ok()?;
        let former_key = |line| from_hex(header_field(line, "former-key")?).map(PublicKey);
        Some(Self {
            grant: SignedArchivePermit::parse(text).filter(|grant| grant.node_key.verifies(bytes, signature))?,
            recovery_slot: HEXLOWER.decode(header_field(text, "recovery-slot")?.as_bytes()).ok()?,
            incarnation: header_field(text, "incarnation")?.parse().ok()?,
            lineage: text.lines().filter_map(Fork::parse).collect(),
            images: header_field(text, "images").map_or(Some(0), |count| count.parse().ok())?,
            sequence: header_field(text, "sequence")?.parse().ok()?,
            until_ms: parse_rfc3339(header_field(text, "until")?).ok()?,
            former_keys: text.lines().filter_map(former_key).collect(),
            erased: Vec::new(),
        })
    }
}
