//! Compares what nodes should hold with what they report and prove, and builds the report.

use super::challenge::{ChallengeResult, challenge_holders};
use super::copy_source::ChunkHolderClient;
use super::evidence::{StateComparison, StateEvidence, StateEvidenceClient};
use super::expected::{self, ExpectedCopies, FilePlacement};
use super::report::{FindingCollector, FindingKind, HolderReport, HolderResponseKind, ObjectKindReport, ProofReport};
use super::safety::CopyLocation;
use plantao_node_base::work::blocking;
use plantao_node_clinic::images::PeerError;
use plantao_node_clinic::images::chunks::convert::{ChunkInventory, ChunkRefusal};
use plantao_node_rules::cluster::NodeDescription;
use plantao_node_rules::rows::StoreRow;
use plantao_node_rules::{ChunkId, DiskId, ImageId, NodeId, ViewFault, rows};
use plantao_node_store::storage::state::StateStore;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;
use tokio::task::JoinSet;

/// The parameters of a proof.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct ProofOptions {
    /// The number of chunks that each holder must prove to have.
    pub challenge_chunks: usize,
    /// A copy that was last verified longer ago than this counts as an error.
    pub check_age_max: Duration,
}

/// The current phase of a proof.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum ProofPhase {
    /// The prover reads which chunks each node should hold. Progress counts chunks.
    Expected,
    /// The nodes report which chunks they hold. Progress counts nodes.
    Held,
    /// The prover challenges the holders. Progress counts chunks.
    Challenge,
}

/// The progress of a proof.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct ProofProgress {
    pub step: ProofPhase,
    /// Items done in the current phase.
    pub done: u64,
    /// Total items of the current phase; 0 if unknown.
    pub total: u64,
}

/// Why a proof produced no report.
#[derive(Debug, thiserror::Error)]
pub enum ProveError {
    /// The rows cannot be read.
    #[error("the node's database cannot be read")]
    State(#[from] ViewFault),
    /// The node is shutting down.
    #[error("the work was interrupted")]
    Interrupted,
}

/// A node that should hold copies, as the rows describe it.
#[derive(Clone)]
pub(super) struct KnownNode {
    pub(super) description: NodeDescription,
    pub(super) store: Option<StoreRow>,
}

/// The facts that the rows give about the nodes, before any node is asked.
#[derive(Clone, Default)]
pub struct KnownNodes {
    pub(super) nodes: BTreeMap<NodeId, KnownNode>,
}

impl KnownNodes {
    /// Reads the facts of the nodes that are `members`, or have a store that was not retired.
    pub(super) fn read(state: &dyn StateStore, members: &BTreeSet<NodeId>) -> Result<Self, ViewFault> {
        let mut nodes = BTreeMap::new();
        for (node, row) in rows::every_node(state)? {
            let store = rows::live_store(state, node)?;
            if members.contains(&node) || store.is_some() {
                nodes.insert(node, KnownNode { description: row.description, store });
            }
        }
        Ok(Self { nodes })
    }

    /// Returns the disk of a node's image copies. It is the disk reported in `held`, or else the registered disk.
    pub(super) fn copy_location(
        &self,
        node: NodeId,
        held: Option<&ChunkInventory>,
        state: Option<&StateEvidence>,
    ) -> CopyLocation {
        let member = self.nodes.get(&node);
        let store = member.and_then(|member| member.store.as_ref());
        let nowhere = DiskId::from_bytes([0; 32]);
        let registered = store.map(|store| store.medium.clone());
        CopyLocation {
            node,
            disk: held.map(|held| held.disk).or(store.map(|store| store.disk)).unwrap_or(nowhere),
            simulated: state.is_some_and(|state| state.simulated),
            medium: registered.or(member.map(|member| member.description.medium.clone())).unwrap_or_default(),
            off_site: member.is_some_and(|member| !member.description.keyed),
        }
    }
}

/// Makes proofs on one node. Cheap to clone.
#[derive(Clone)]
pub struct Prover {
    pub(super) image_prover: ImageProver,
    pub(super) evidence: StateEvidenceClient,
}

/// The part of the prover that checks images.
#[derive(Clone)]
pub(super) struct ImageProver {
    pub(super) state: Arc<dyn StateStore>,
    pub(super) holder_client: Arc<dyn ChunkHolderClient>,
    /// These nodes count as silent without being asked.
    pub(super) absent: BTreeSet<NodeId>,
}

type Inventories = BTreeMap<NodeId, HolderInventory>;
type IncompleteImages = BTreeMap<ImageId, IncompleteImage>;

/// A node's report on its chunks, and how it differs from what is expected.
#[derive(Default)]
struct HolderInventory {
    held: Option<ChunkInventory>,
    answer: Option<HolderResponseKind>,
    /// Chunks that the node should have and does not list.
    missing: BTreeSet<ChunkId>,
    challenged: ChallengeResult,
    lost: u64,
    awaited: u64,
}

impl HolderInventory {
    fn new(answer: HolderResponseKind) -> Self {
        Self { answer: Some(answer), ..Self::default() }
    }
}

impl Prover {
    pub fn new(
        state: Arc<dyn StateStore>,
        holder_client: Arc<dyn ChunkHolderClient>,
        evidence: StateEvidenceClient,
    ) -> Self {
        Self { image_prover: ImageProver { state, holder_client, absent: BTreeSet::new() }, evidence }
    }

    /// A prover whose proofs do not wait for these nodes, and count no copy on them.
    #[must_use]
    pub fn without_nodes(mut self, absent: BTreeSet<NodeId>) -> Self {
        self.image_prover.absent = absent;
        self
    }

    /// Checks all copies and builds the report. `seed` must be fresh randomness. `on_progress` receives the progress.
    ///
    /// # Errors
    /// See [`ProveError`]. A node that does not answer is a finding, not an error.
    pub async fn prove_copies(
        &self,
        options: ProofOptions,
        seed: [u8; 32],
        linearizable: bool,
        on_progress: impl Fn(ProofProgress) + Clone + Send + Sync + 'static,
    ) -> Result<ProofReport, ProveError> {
        let members = self.evidence.members();
        let states = self.evidence.compare_states(&(&members - &self.image_prover.absent)).await;
        self.image_prover.prove_images(options, seed, members, states, linearizable, on_progress).await
    }
}

impl ImageProver {
    async fn prove_images(
        &self,
        options: ProofOptions,
        seed: [u8; 32],
        members: BTreeSet<NodeId>,
        states: StateComparison,
        linearizable: bool,
        on_progress: impl Fn(ProofProgress) + Clone + Send + Sync + 'static,
    ) -> Result<ProofReport, ProveError> {
        // The expectation is read before the nodes are asked, so every expected chunk was due before they answer.
        let (state, nodes) = (Arc::clone(&self.state), members.clone());
        let progress = on_progress.clone();
        let read = move || {
            let applied_index = state.meta().applied.map_or(0, |entry| entry.index);
            let facts = KnownNodes::read(&*state, &nodes)?;
            let mut report_progress = |done| progress(ProofProgress { step: ProofPhase::Expected, done, total: 0 });
            let expected = ExpectedCopies::read(&*state, seed, options.challenge_chunks, &mut report_progress)?;
            Ok::<_, ViewFault>((facts, expected, applied_index))
        };
        let (facts, expected, applied_index) = blocking(read).await.map_err(|_| ProveError::Interrupted)??;
        let mut inventories = self.collect_inventories(&facts, &expected, &on_progress).await?;
        self.challenge_and_record(&expected, &mut inventories, seed, &on_progress).await;

        let mut findings = FindingCollector::default();
        let incomplete = self.incomplete_images(&mut inventories, &mut findings).await?;
        let holders = holder_reports(&facts, &expected, &inventories, &states, options, &mut findings);
        let answered = holders.iter().filter(|holder| holder.answer == HolderResponseKind::Answered);
        let locations = answered.map(|holder| (holder.location.node, holder.location.clone())).collect();
        let [images, backups] = file_reports(&expected, &incomplete, &locations);
        let mut objects = vec![images, state_copies(&facts, &states)];
        objects.extend((backups.objects > 0).then_some(backups));
        for node in members.difference(&states.agreeing_nodes) {
            findings.add(FindingKind::State, *node, None, None);
        }
        let FindingCollector { first: mut findings, total: findings_total } = findings;
        findings.sort();
        Ok(ProofReport { applied_index, linearizable, holders, objects, findings, findings_total })
    }

    /// Collects the report of each node that should hold chunks, and finds the expected chunks that it does not list.
    async fn collect_inventories(
        &self,
        facts: &KnownNodes,
        expected: &ExpectedCopies,
        on_progress: &impl Fn(ProofProgress),
    ) -> Result<Inventories, ProveError> {
        let with_store = facts.nodes.iter().filter(|(_, known)| known.store.is_some()).map(|(node, _)| *node);
        let nodes = BTreeSet::from_iter(with_store.chain(expected.nodes.keys().copied()));
        let total = nodes.len() as u64;
        let mut asking = JoinSet::new();
        for node in &nodes - &self.absent {
            let holder_client = Arc::clone(&self.holder_client);
            asking.spawn(async move { (node, holder_client.holdings_summary(node).await) });
        }
        let silent = || HolderInventory::new(HolderResponseKind::Silent);
        let mut inventories = BTreeMap::from_iter(nodes.intersection(&self.absent).map(|node| (*node, silent())));
        while let Some(answer) = asking.join_next().await {
            let (node, answer) = answer.map_err(|_| ProveError::Interrupted)?;
            let registered = facts.nodes.get(&node).and_then(|known| known.store.as_ref());
            let inventory = match (answer, registered) {
                (Ok(held), Some(store)) if held.incarnation == store.incarnation => {
                    self.find_missing_chunks(node, held, expected).await?
                }
                (Ok(_), _) | (Err(PeerError::Refused { refusal: ChunkRefusal::NoStore, .. }), _) => {
                    HolderInventory::new(HolderResponseKind::NoStore)
                }
                (Err(_), _) => silent(),
            };
            inventories.insert(node, inventory);
            on_progress(ProofProgress { step: ProofPhase::Held, done: inventories.len() as u64, total });
        }
        Ok(inventories)
    }

    /// Lists the partitions in which a node's chunks differ from the expected ones. Extra chunks are not a fault.
    async fn find_missing_chunks(
        &self,
        node: NodeId,
        held: ChunkInventory,
        expected: &ExpectedCopies,
    ) -> Result<HolderInventory, ProveError> {
        let mut inventory = HolderInventory::new(HolderResponseKind::Answered);
        if let Some(of) = expected.nodes.get(&node) {
            for (partition, (should, has)) in (0..=u8::MAX).zip(of.digests.iter().zip(&held.partitions)) {
                if *should == has.digest {
                    continue;
                }
                let state = Arc::clone(&self.state);
                let read = move || expected::partition_chunks(&*state, node, partition);
                let mut missing = blocking(read).await.map_err(|_| ProveError::Interrupted)??;
                let mut after = None;
                while !missing.is_empty() {
                    let Ok(page) = self.holder_client.list_chunks(node, partition, after).await else {
                        return Ok(HolderInventory::new(HolderResponseKind::Silent));
                    };
                    for chunk in &page {
                        missing.remove(&chunk.id);
                    }
                    // A page that does not advance ends the list, so a faulty node cannot cause an endless loop.
                    match page.last() {
                        Some(last) if after.is_none_or(|before| last.id > before) => after = Some(last.id),
                        _ => break,
                    }
                }
                inventory.missing.extend(missing);
            }
        }
        inventory.held = Some(held);
        Ok(inventory)
    }

    async fn challenge_and_record(
        &self,
        expected: &ExpectedCopies,
        inventories: &mut Inventories,
        nonce: [u8; 32],
        on_progress: &(impl Fn(ProofProgress) + Send + Sync),
    ) {
        let chunks_by_node = chunks_to_challenge(expected, inventories);
        let total = chunks_by_node.values().map(|ids| ids.len() as u64).sum();
        let report_progress = |done| on_progress(ProofProgress { step: ProofPhase::Challenge, done, total });
        let results = challenge_holders(&self.holder_client, nonce, chunks_by_node, &report_progress).await;
        for (node, challenged) in results {
            let Some(inventories) = inventories.get_mut(&node) else { continue };
            inventories.missing.extend(challenged.missing.iter().copied());
            if !challenged.refuted.is_empty() {
                inventories.answer = Some(HolderResponseKind::Refuted);
            }
            inventories.challenged = challenged;
        }
    }

    /// Groups the missing chunks by image and node, and records the findings for them.
    async fn incomplete_images(
        &self,
        inventories: &mut Inventories,
        findings: &mut FindingCollector,
    ) -> Result<IncompleteImages, ProveError> {
        let mut incomplete: IncompleteImages = BTreeMap::new();
        for (node, one) in inventories {
            let node = *node;
            let missing = one.missing.clone();
            let state = Arc::clone(&self.state);
            let read = move || {
                let gap_of = |id: ChunkId| expected::describe_missing_chunk(&*state, node, id).map(|gap| (id, gap));
                missing.into_iter().map(gap_of).collect::<Result<Vec<_>, _>>()
            };
            for (id, gap) in blocking(read).await.map_err(|_| ProveError::Interrupted)?? {
                let kind = if gap.lost { FindingKind::Lost } else { FindingKind::Awaited };
                *(if gap.lost { &mut one.lost } else { &mut one.awaited }) += 1;
                let image = gap.images.iter().find(|(_, placed, _)| !placed.is_backup).map(|(image, ..)| *image);
                findings.add(kind, node, image, Some(id));
                for (image, placement, bytes) in gap.images {
                    let first = || IncompleteImage { placement, bytes, without_nodes: BTreeSet::new() };
                    incomplete.entry(image).or_insert_with(first).without_nodes.insert(node);
                }
            }
            for id in &one.challenged.refuted {
                findings.add(FindingKind::Refuted, node, None, Some(*id));
            }
        }
        Ok(incomplete)
    }
}

/// An image of which some node lacks chunks.
struct IncompleteImage {
    placement: FilePlacement,
    bytes: u64,
    without_nodes: BTreeSet<NodeId>,
}

/// Returns the sample of each node that answered, without the chunks that the node does not list.
fn chunks_to_challenge(expected: &ExpectedCopies, inventories: &Inventories) -> BTreeMap<NodeId, Vec<ChunkId>> {
    let asked = inventories.iter().filter(|(_, inventories)| inventories.answer == Some(HolderResponseKind::Answered));
    let samples = asked.filter_map(|(node, inventories)| {
        let sample = expected.nodes.get(node)?.sample.clone().into_chunks();
        Some((*node, sample.difference(&inventories.missing).copied().collect()))
    });
    samples.collect()
}

fn holder_reports(
    facts: &KnownNodes,
    expected: &ExpectedCopies,
    inventories: &Inventories,
    states: &StateComparison,
    options: ProofOptions,
    findings: &mut FindingCollector,
) -> Vec<HolderReport> {
    let mut holder_reports = Vec::new();
    for (node, known) in &facts.nodes {
        let none = HolderInventory::new(HolderResponseKind::NoStore);
        let inventory = inventories.get(node).unwrap_or(&none);
        let answer = inventory.answer.unwrap_or(HolderResponseKind::Silent);
        let state = states.last.get(node);
        let held = inventory.held.as_ref();
        let partitions = || held.into_iter().flat_map(|held| &held.partitions);
        let check_age = partitions().map(|part| part.oldest_check_age).max().unwrap_or_default();
        let share = expected.nodes.get(node);
        if answer == HolderResponseKind::Silent || inventory.challenged.unanswered > 0 {
            findings.add(FindingKind::Silent, *node, None, None);
        }
        // A node that should hold nothing needs no directory.
        if answer == HolderResponseKind::NoStore && (share.is_some() || known.store.is_some()) {
            findings.add(FindingKind::NoStore, *node, None, None);
        }
        if check_age > options.check_age_max {
            findings.add(FindingKind::Overdue, *node, None, None);
        }

        holder_reports.push(HolderReport {
            location: facts.copy_location(*node, held, state),
            name: known.description.name.clone(),
            site: known.description.site.clone(),
            country: known.description.country.clone(),
            answer,
            expected_chunks: share.map_or(0, |share| share.chunks),
            expected_bytes: share.map_or(0, |share| share.bytes),
            lost_chunks: inventory.lost,
            awaited_chunks: inventory.awaited,
            held_chunks: partitions().map(|part| part.count).sum(),
            held_bytes: partitions().map(|part| part.bytes).sum(),
            check_age,
            bad: held.map_or(0, |held| held.bad),
            challenged: inventory.challenged.challenged_count,
            proved: inventory.challenged.proved,
            applied_index: state.map(|state| state.applied_index),
            state_check_age: state.map(|state| state.check_age).unwrap_or_default(),
            state_agrees: states.agreeing_nodes.contains(node),
        });
    }
    holder_reports
}

/// Builds the reports for images and backup files. Complete files are counted by placement, and incomplete files one by one.
fn file_reports(
    expected: &ExpectedCopies,
    incomplete: &IncompleteImages,
    locations: &BTreeMap<NodeId, CopyLocation>,
) -> [ObjectKindReport; 2] {
    let mut whole = expected.placements.clone();
    let mut reports = ["images", "backups"].map(ObjectKindReport::new);
    for image in incomplete.values() {
        // An image that came after the placements were counted is not among them.
        if let Some(amount) = whole.get_mut(&image.placement) {
            amount.images = amount.images.saturating_sub(1);
            amount.bytes = amount.bytes.saturating_sub(image.bytes);
        }
        let holding = image.placement.nodes.iter().filter(|node| !image.without_nodes.contains(*node));
        let report = &mut reports[usize::from(image.placement.is_backup)];
        report.add(1, image.bytes, holding.filter_map(|node| locations.get(node)));
    }
    for (placement, amount) in &whole {
        let report = &mut reports[usize::from(placement.is_backup)];
        report.add(amount.images, amount.bytes, placement.nodes.iter().filter_map(|node| locations.get(node)));
    }
    reports
}

/// Builds the report for the replicated state. It counts as one object, with a copy on each node whose digests agree.
fn state_copies(facts: &KnownNodes, states: &StateComparison) -> ObjectKindReport {
    let mut report = ObjectKindReport::new("state");

    let rows = states.last.values().map(|state| state.rows).max().unwrap_or(1);
    report.add(rows.max(1), 0, agreeing_state_locations(facts, states).iter());
    report
}

/// Returns the disks of the nodes whose state agrees with this node's.
pub(super) fn agreeing_state_locations(facts: &KnownNodes, states: &StateComparison) -> Vec<CopyLocation> {
    let agreeing = states.last.iter().filter(|(node, _)| states.agreeing_nodes.contains(node));
    let locations = agreeing.map(|(node, state)| CopyLocation {
        node: *node,
        disk: state.disk,
        simulated: state.simulated,
        medium: state.medium.clone(),
        off_site: facts.nodes.get(node).is_some_and(|known| !known.description.keyed),
    });
    locations.collect()
}

#[cfg(test)]
#[path = "prover_tests.rs"]
mod tests;
