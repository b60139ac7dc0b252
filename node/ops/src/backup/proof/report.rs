//! The result of a proof, as plain values. `convert` turns it into protobuf messages.

use super::safety::{CopyCounts, CopyLocation, ProofVerdict};
use plantao_node_rules::{ChunkId, ImageId, NodeId};
use std::time::Duration;

/// Limit on the findings that a report lists. The report counts all findings.
pub(super) const FINDINGS_MAX: usize = 1_000;

/// How a node responded.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum HolderResponseKind {
    Answered,
    /// The node did not answer.
    Silent,
    /// The node has no chunk directory, or not the registered one.
    NoStore,
    /// The node could not prove that it has the chunks that it listed.
    Refuted,
}

/// The kind of a finding.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum FindingKind {
    /// A node lacks a chunk that it gave a receipt for.
    Lost,
    /// A node has not yet received a chunk that it should hold.
    Awaited,
    /// A node could not prove that it has a chunk that it listed.
    Refuted,
    /// A node's verification of its copies is overdue.
    Overdue,
    /// A node did not answer some or all requests.
    Silent,
    /// A node has no registered chunk directory.
    NoStore,
    /// The state of a node differs, or could not be compared.
    State,
}

/// One problem that a proof has found.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub struct ProofFinding {
    pub kind: FindingKind,
    pub node: NodeId,
    pub image: Option<ImageId>,
    pub chunk: Option<ChunkId>,
}

/// A node that should hold copies.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct HolderReport {
    /// The disk that holds the node's copies.
    pub location: CopyLocation,
    pub name: String,
    pub site: String,
    pub country: String,
    /// How the node responded to the requests about its chunks.
    pub answer: HolderResponseKind,
    pub expected_chunks: u64,
    pub expected_bytes: u64,
    /// Expected chunks that the node lacks although it gave a receipt for them.
    pub lost_chunks: u64,
    /// Expected chunks that the node has never received.
    pub awaited_chunks: u64,
    pub held_chunks: u64,
    pub held_bytes: u64,
    /// Time since the least recently verified chunk was verified.
    pub check_age: Duration,
    /// Bad copies found since the node started.
    pub bad: u64,
    /// The number of chunks that the node was asked to prove.
    pub challenged: u32,
    /// The number of chunks that the node proved.
    pub proved: u32,
    /// The node's applied log index; `None` if it did not answer.
    pub applied_index: Option<u64>,
    /// Time since the node last verified all rows of its state.
    pub state_check_age: Duration,
    /// Whether the node's digests equal this node's at the same log index.
    pub state_agrees: bool,
}

/// All objects of one kind.
#[derive(Clone, Default, PartialEq, Eq, Debug)]
pub struct ObjectKindReport {
    /// `images`, `state` or `backups`.
    pub kind: &'static str,
    pub objects: u64,
    /// Total size of the objects; 0 if unknown.
    pub bytes: u64,
    /// The lowest 3-2-1 counts of any object, with the disks as nodes declare them.
    pub lowest_declared: CopyCounts,
    /// The lowest 3-2-1 counts of any object, with the disks as detected.
    pub lowest_detected: CopyCounts,
    /// Objects with fewer than three copies.
    pub lacking_three_copies: u64,
    /// Objects on one medium.
    pub lacking_two_media: u64,
    /// Objects without an off-site copy.
    pub lacking_off_site: u64,
}

impl ObjectKindReport {
    /// Creates a report without objects.
    pub(super) fn new(kind: &'static str) -> Self {
        let most = CopyCounts { copies: u32::MAX, media: u32::MAX, off_site: u32::MAX };
        Self { kind, lowest_declared: most, lowest_detected: most, ..Self::default() }
    }

    /// Adds `objects` objects whose copies are on these disks.
    pub(super) fn add<'a>(&mut self, objects: u64, bytes: u64, disks: impl Iterator<Item = &'a CopyLocation> + Clone) {
        if objects == 0 {
            return;
        }
        let safety = CopyCounts::declared(disks.clone());
        self.objects += objects;
        self.bytes += bytes;
        self.lowest_declared = self.lowest_declared.min_each(safety);
        self.lowest_detected = self.lowest_detected.min_each(CopyCounts::detected(disks));
        self.lacking_three_copies += if safety.has_three_copies() { 0 } else { objects };
        self.lacking_two_media += if safety.has_two_media() { 0 } else { objects };
        self.lacking_off_site += if safety.has_off_site_copy() { 0 } else { objects };
    }

    /// Returns the verdict for these objects, given the number of errors. A report without objects lacks no copies.
    pub fn verdict(&self, errors: u64) -> ProofVerdict {
        ProofVerdict::from_counts(self.lowest_detected, self.lowest_declared, errors)
    }
}

/// The result of a proof, whether or not 3-2-1 holds.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct ProofReport {
    /// The log index of the rows that say which copies should exist.
    pub applied_index: u64,
    /// Whether a majority confirmed at the start of the proof that no newer write had been acknowledged.
    pub linearizable: bool,
    /// Nodes that should hold copies.
    pub holders: Vec<HolderReport>,
    /// Images, the state, and the files of backups if there are any.
    pub objects: Vec<ObjectKindReport>,
    /// The first [`FINDINGS_MAX`] findings.
    pub findings: Vec<ProofFinding>,
    /// The number of all findings, including those that are not listed.
    pub findings_total: u64,
}

impl ProofReport {
    /// Judges the whole report: three copies, two media, one copy off-site and zero errors.
    pub fn verdict(&self) -> ProofVerdict {
        let verdicts = self.objects.iter().map(|objects| objects.verdict(self.findings_total));
        verdicts.max().unwrap_or(ProofVerdict::DoesNotHold)
    }
}

/// Collects findings. It counts all of them and keeps the first ones.
#[derive(Default)]
pub(super) struct FindingCollector {
    pub(super) first: Vec<ProofFinding>,
    pub(super) total: u64,
}

impl FindingCollector {
    pub(super) fn add(&mut self, kind: FindingKind, node: NodeId, image: Option<ImageId>, chunk: Option<ChunkId>) {
        self.total += 1;
        if self.first.len() < FINDINGS_MAX {
            self.first.push(ProofFinding { kind, node, image, chunk });
        }
    }
}
