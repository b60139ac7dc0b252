#![allow(clippy::unwrap_used)]

use super::super::report::ProofFinding;
use super::super::safety::ProofVerdict;
use super::*;
use bytes::Bytes;
use plantao_node_clinic::images::chunks::convert::{ListedChunk, PartitionSummary};
use plantao_node_rules::base::view::Changes;
use plantao_node_rules::clinic::images::ChunkEntry;
use plantao_node_rules::rows::{ChunkRow, ImageRow, PartId, PartRow, ReceiptRow, UploadRow, UploadState};
use plantao_node_rules::*;
use plantao_node_store::chunks::challenge::{PossessionAnswer, possession_proof};
use plantao_node_store::chunks::{ChunkSetDigest, PARTITIONS, partition_of};
use plantao_node_store::crypto::chunk_id;
use plantao_node_store::storage::state::{EngineKind, EntryId, StateBatch};
use plantao_node_store::storage::testing::TestStorage as StatePlace;
use std::sync::Mutex;

const NODES: [(u64, &str, &str, bool); 3] =
    [(1, "centro", "ssd", true), (2, "jardins", "ssd", true), (3, "cofre", "hdd", false)];
const IMAGES: u8 = 40;
const NONCE: [u8; 32] = [9; 32];

fn incarnation(node: u64) -> StoreIncarnation {
    StoreIncarnation::from_bytes([u8::try_from(node).unwrap(); 16])
}

fn bytes_of(image: u8) -> Vec<u8> {
    vec![image; 200]
}

fn image_id(image: u8) -> ImageId {
    ImageId::from_bytes([image; 16])
}

/// The rows of [`IMAGES`] images of one chunk each, placed on all three nodes; node 3 has no receipt for the last one.
fn rows_of_images() -> Changes {
    let mut changes = Changes::new();
    let at = ClusterTime::saturating_from_millis(1_000_000);
    let mut put = |key: Vec<u8>, value: Vec<u8>| drop(changes.insert(key, Some(value)));
    for (node, name, medium, keyed) in NODES {
        let description = NodeDescription {
            name: name.into(),
            site: name.into(),
            country: "BR".into(),
            medium: medium.into(),
            peer_address: "x:1".into(),
            keyed,
            voter: true,
        };
        let row = cluster::NodeRow { description, joined_at: at, root_handed: keyed };
        put(rows::node_row_key(NodeId(node)), codec::encode_row(&row));
        let store = StoreRow {
            incarnation: incarnation(node),
            disk: DiskId::from_bytes([u8::try_from(node).unwrap(); 32]),
            medium: medium.into(),
            registered_at: at,
            retired_at: None,
            expected: rows::ChunkTotals::default(),
            received: rows::ChunkTotals::default(),
        };
        put(rows::store_row_key(NodeId(node)), codec::encode_row(&store));
    }
    for image in 1..=IMAGES {
        let upload = UploadId::from_bytes([image; 16]);
        let part_id = PartId { upload, part: 0 };
        let chunk = chunk_id(&bytes_of(image));
        let placement = NODES.map(|(node, ..)| NodeId(node));
        let row = UploadRow {
            image: ImageId::from_bytes(*upload.as_bytes()),
            patient: Some(PatientId::default()),
            unit: Default::default(),
            visit: None,
            consent: Some(Default::default()),
            kind: "before".to_owned(),
            media_type: plantao_node_rules::clinic::images::MediaType::Jpeg,
            bytes: 94,
            taken_at: at,
            content: Default::default(),
            placement: placement.to_vec(),
            opened_at: at,
            opened_by: Default::default(),
            lease_until: at,
            state: UploadState::Committed(at),
        };
        put(rows::upload_row_key(upload), codec::encode_row(&row));
        put(rows::image_row_key(row.image), codec::encode_row(&ImageRow::from_upload(upload, &row, at)));
        let chunks = vec![ChunkEntry { chunk, stored_bytes: 200 }];
        let part = PartRow { digest: clinic::images::part_digest(upload, 0, &chunks), chunks, epoch: 0 };
        put(rows::part_key(part_id), codec::encode_row(&part));
        put(rows::chunk_reference_row_key(chunk, part_id), codec::encode_row(&ChunkRow { stored_bytes: 200 }));
        for (node, ..) in NODES.iter().filter(|(node, ..)| *node != 3 || image != IMAGES) {
            let row = ReceiptRow { incarnation: incarnation(*node), gc_epoch: 0, at };
            put(rows::receipt_row_key(part_id, NodeId(*node)), codec::encode_row(&row));
        }
    }
    changes
}

/// A fake node's chunks, and the ways in which it lies about them.
#[derive(Clone)]
struct FakeNode {
    chunks: BTreeMap<ChunkId, Vec<u8>>,
    disk: u8,
    age: Duration,
    silent: bool,
    /// Chunks that the node lists without having them. It makes up their proofs.
    claims: BTreeSet<ChunkId>,
    /// Chunks that the node lists, but finds corrupt when it is challenged.
    rotten: BTreeSet<ChunkId>,
    /// The node lists its chunks but answers no challenge.
    proves_nothing: bool,
    /// The directory incarnation that the node reports.
    incarnation: StoreIncarnation,
}

struct FakeChunkHolders {
    nodes: Mutex<BTreeMap<NodeId, FakeNode>>,
}

impl FakeChunkHolders {
    fn reachable_node(&self, node: NodeId) -> Result<FakeNode, PeerError> {
        let fake = self.nodes.lock().unwrap()[&node].clone();
        if fake.silent { Err(PeerError::Unreachable { node }) } else { Ok(fake) }
    }
}

#[tonic::async_trait]
impl ChunkHolderClient for FakeChunkHolders {
    async fn holdings_summary(&self, node: NodeId) -> Result<ChunkInventory, PeerError> {
        let fake = self.reachable_node(node)?;
        let empty = PartitionSummary {
            count: 0,
            bytes: 0,
            digest: ChunkSetDigest::default(),
            oldest_check_age: Duration::ZERO,
        };
        let mut partitions = vec![empty; PARTITIONS];
        for id in fake.chunks.keys().chain(&fake.claims) {
            let partition = &mut partitions[usize::from(partition_of(id))];
            partition.count += 1;
            partition.bytes += 200;
            partition.digest.add_chunk(id);
            partition.oldest_check_age = fake.age;
        }
        let disk = DiskId::from_bytes([fake.disk; 32]);
        Ok(ChunkInventory { incarnation: fake.incarnation, disk, applied_index: 1, partitions, bad: 0 })
    }

    async fn list_chunks(
        &self,
        node: NodeId,
        partition: u8,
        after: Option<ChunkId>,
    ) -> Result<Vec<ListedChunk>, PeerError> {
        let fake = self.reachable_node(node)?;
        let all: BTreeSet<ChunkId> = fake.chunks.keys().chain(&fake.claims).copied().collect();
        let page = all.into_iter().filter(|id| partition_of(id) == partition && after.is_none_or(|after| *id > after));
        // Each page has one chunk, so the prover must join the pages.
        Ok(page.take(1).map(|id| ListedChunk { id, stored_bytes: 200, check_age: fake.age }).collect())
    }

    async fn challenge(
        &self,
        node: NodeId,
        nonce: &[u8; 32],
        ids: &[ChunkId],
    ) -> Result<Vec<PossessionAnswer>, PeerError> {
        let fake = self.reachable_node(node)?;
        if fake.proves_nothing {
            return Err(PeerError::Unreachable { node });
        }
        let answers = ids.iter().map(|id| match fake.chunks.get(id) {
            Some(_) if fake.rotten.contains(id) => PossessionAnswer::None,
            Some(bytes) => PossessionAnswer::Proof(possession_proof(nonce, id, bytes)),
            None => PossessionAnswer::Proof(possession_proof(nonce, id, b"made up")),
        });
        Ok(answers.collect())
    }

    async fn fetch_chunk(&self, node: NodeId, id: ChunkId) -> Result<Bytes, PeerError> {
        let bytes = self.reachable_node(node)?.chunks.get(&id).cloned();
        bytes.map(Bytes::from).ok_or(PeerError::DigestMismatch { node, id })
    }

    async fn stored_chunk_sizes(&self, node: NodeId, ids: &[ChunkId]) -> Result<Vec<Option<u32>>, PeerError> {
        let fake = self.reachable_node(node)?;
        Ok(ids.iter().map(|id| fake.chunks.get(id).map(|_| 200)).collect())
    }
}

struct ProofFixture {
    _home: tempfile::TempDir,
    image_prover: ImageProver,
    source: Arc<FakeChunkHolders>,
    simulated: bool,
    /// Nodes whose replicated state differs.
    diverged: BTreeSet<NodeId>,
}

impl ProofFixture {
    /// Creates a cluster in which every node has every image.
    fn new() -> Self {
        let home = tempfile::tempdir().unwrap();
        let (state, _) = StatePlace::new(home.path(), EngineKind::Fjall).open();
        let applied = EntryId { term: 1, node: 1, index: 7 };
        let batch =
            StateBatch { changes: rows_of_images(), applied, membership: None, chain: [0; 32], last_time: 1_000_000 };
        state.apply(batch).unwrap();
        let chunks: BTreeMap<ChunkId, Vec<u8>> =
            (1..=IMAGES).map(|image| (chunk_id(&bytes_of(image)), bytes_of(image))).collect();
        let fakes = NODES.map(|(node, ..)| {
            let fake = FakeNode {
                chunks: chunks.clone(),
                disk: u8::try_from(node).unwrap(),
                age: Duration::from_secs(60),
                silent: false,
                claims: BTreeSet::new(),
                rotten: BTreeSet::new(),
                proves_nothing: false,
                incarnation: incarnation(node),
            };
            (NodeId(node), fake)
        });
        let source = Arc::new(FakeChunkHolders { nodes: Mutex::new(fakes.into_iter().collect()) });
        let image_prover = ImageProver { state, holder_client: source.clone(), absent: Default::default() };
        Self { _home: home, image_prover, source, simulated: false, diverged: BTreeSet::new() }
    }

    fn change_node(&self, node: u64, change: impl FnOnce(&mut FakeNode)) {
        change(self.source.nodes.lock().unwrap().get_mut(&NodeId(node)).unwrap());
    }

    async fn prove_images(&self) -> ProofReport {
        let members: BTreeSet<NodeId> = NODES.iter().map(|(node, ..)| NodeId(*node)).collect();
        let mut states = StateComparison {
            agreeing_nodes: members.difference(&self.diverged).copied().collect(),
            ..StateComparison::default()
        };
        for node in &members {
            let fake = self.source.nodes.lock().unwrap()[node].clone();
            let state = StateEvidence {
                applied_index: 7,
                content: [0; 32],
                chain: [0; 32],
                rows: 5,
                disk: DiskId::from_bytes([fake.disk; 32]),
                medium: NODES
                    .iter()
                    .find(|(id, ..)| *id == node.get())
                    .map(|(_, _, medium, ..)| (*medium).to_owned())
                    .unwrap(),
                simulated: self.simulated,
                check_age: Duration::ZERO,
            };
            states.last.insert(*node, state);
        }
        let options = ProofOptions { challenge_chunks: 10, check_age_max: Duration::from_secs(3_600) };
        self.image_prover.prove_images(options, NONCE, members, states, true, |_| {}).await.unwrap()
    }
}

fn finding_kinds(report: &ProofReport) -> Vec<(FindingKind, u64)> {
    report.findings.iter().map(|finding| (finding.kind, finding.node.get())).collect()
}

#[tokio::test]
async fn three_two_one_holds_if_all_nodes_prove_their_chunks() {
    let world = ProofFixture::new();
    let report = world.prove_images().await;
    assert_eq!((report.verdict(), report.findings_total, report.applied_index), (ProofVerdict::Holds, 0, 7));
    for holder in &report.holders {
        assert_eq!((holder.expected_chunks, holder.expected_bytes), (40, 8_000));
        assert_eq!((holder.held_chunks, holder.challenged, holder.proved), (40, 10, 10));
        assert_eq!(holder.check_age, Duration::from_secs(60));
    }
    let images = &report.objects[0];
    assert_eq!((images.kind, images.objects, images.bytes), ("images", 40, 40 * 94));
    assert_eq!(images.lowest_declared, super::super::safety::CopyCounts { copies: 3, media: 2, off_site: 1 });
    // An extra chunk is not a fault.
    world.change_node(2, |fake| drop(fake.chunks.insert(chunk_id(b"orphan"), b"orphan".to_vec())));
    assert_eq!(world.prove_images().await.verdict(), ProofVerdict::Holds);
}

#[tokio::test]
async fn two_nodes_on_one_disk_pass_only_if_declared_as_simulated() {
    let mut world = ProofFixture::new();
    world.change_node(2, |fake| fake.disk = 1);
    let report = world.prove_images().await;
    assert_eq!(report.verdict(), ProofVerdict::DoesNotHold);
    assert_eq!((report.objects[0].lacking_three_copies, report.objects[0].lacking_two_media), (40, 0));
    world.simulated = true;
    assert_eq!(world.prove_images().await.verdict(), ProofVerdict::HoldsSimulated);
}

#[tokio::test]
async fn lost_chunks_are_reported_separately_from_chunks_never_received() {
    let world = ProofFixture::new();
    let (first, last) = (chunk_id(&bytes_of(1)), chunk_id(&bytes_of(IMAGES)));
    world.change_node(3, |fake| {
        fake.chunks.remove(&first);
        fake.chunks.remove(&last);
    });
    let report = world.prove_images().await;
    let finding =
        |kind, image, chunk| ProofFinding { kind, node: NodeId(3), image: Some(image_id(image)), chunk: Some(chunk) };
    assert_eq!(report.findings, [finding(FindingKind::Lost, 1, first), finding(FindingKind::Awaited, IMAGES, last)]);
    let cofre = &report.holders[2];
    assert_eq!((cofre.lost_chunks, cofre.awaited_chunks, cofre.answer), (1, 1, HolderResponseKind::Answered));
    let images = &report.objects[0];
    assert_eq!(
        (images.objects, images.lacking_three_copies, images.lacking_two_media, images.lacking_off_site),
        (40, 2, 2, 2)
    );
    assert_eq!(report.verdict(), ProofVerdict::DoesNotHold);
}

#[tokio::test]
async fn a_node_that_claims_chunks_it_lacks_is_refuted_and_counts_as_no_copy() {
    let world = ProofFixture::new();
    world.change_node(2, |fake| {
        fake.claims = std::mem::take(&mut fake.chunks).into_keys().collect();
    });
    let report = world.prove_images().await;
    let jardins = &report.holders[1];
    assert_eq!((jardins.answer, jardins.held_chunks, jardins.proved), (HolderResponseKind::Refuted, 40, 0));
    assert_eq!(finding_kinds(&report), [(FindingKind::Refuted, 2); 10]);
    assert_eq!(report.objects[0].lacking_three_copies, 40);
    assert_eq!(report.verdict(), ProofVerdict::DoesNotHold);
    assert!(report.holders.iter().filter(|holder| holder.location.node.get() != 2).all(|holder| holder.proved == 10));
    // The lie is also caught if two of three nodes lie alike, and if no other node answers.
    world.change_node(1, |fake| fake.claims = std::mem::take(&mut fake.chunks).into_keys().collect());
    let report = world.prove_images().await;
    assert_eq!(report.holders.iter().map(|holder| holder.proved).collect::<Vec<_>>(), [0, 0, 10]);
    world.change_node(3, |fake| fake.silent = true);
    world.change_node(1, |fake| fake.silent = true);
    assert_eq!(world.prove_images().await.holders[1].answer, HolderResponseKind::Refuted);
}

#[tokio::test]
async fn bit_rot_an_overdue_check_and_a_silent_node_are_errors() {
    let world = ProofFixture::new();
    world.change_node(1, |fake| fake.rotten = fake.chunks.keys().copied().collect());
    let report = world.prove_images().await;
    assert_eq!(finding_kinds(&report), [(FindingKind::Lost, 1); 10]);
    assert_eq!((report.holders[0].answer, report.holders[0].lost_chunks), (HolderResponseKind::Answered, 10));
    assert_eq!(report.objects[0].lacking_three_copies, 10);

    let world = ProofFixture::new();
    world.change_node(2, |fake| fake.age = Duration::from_secs(3_601));
    let report = world.prove_images().await;
    assert_eq!(
        (report.verdict(), finding_kinds(&report)),
        (ProofVerdict::DoesNotHold, vec![(FindingKind::Overdue, 2)])
    );

    let world = ProofFixture::new();
    world.change_node(3, |fake| fake.silent = true);
    let report = world.prove_images().await;
    assert_eq!((report.verdict(), finding_kinds(&report)), (ProofVerdict::DoesNotHold, vec![(FindingKind::Silent, 3)]));
    assert_eq!((report.objects[0].lacking_three_copies, report.objects[0].lacking_off_site), (40, 40));
}

#[tokio::test]
async fn wrong_chunk_store_diverged_state_and_unanswered_challenge_are_errors() {
    // An unregistered directory may be an outdated copy of the registered one.
    let world = ProofFixture::new();
    world.change_node(2, |fake| fake.incarnation = incarnation(9));
    let report = world.prove_images().await;
    assert_eq!(
        (report.verdict(), finding_kinds(&report)),
        (ProofVerdict::DoesNotHold, vec![(FindingKind::NoStore, 2)])
    );
    assert_eq!((report.holders[1].answer, report.objects[0].lacking_three_copies), (HolderResponseKind::NoStore, 40));

    let mut world = ProofFixture::new();
    world.diverged.insert(NodeId(3));
    let report = world.prove_images().await;
    assert_eq!((report.verdict(), finding_kinds(&report)), (ProofVerdict::DoesNotHold, vec![(FindingKind::State, 3)]));
    let state = &report.objects[1];
    assert_eq!((state.kind, state.lowest_declared.copies, state.lowest_declared.off_site), ("state", 2, 0));

    let world = ProofFixture::new();
    world.change_node(1, |fake| fake.proves_nothing = true);
    let report = world.prove_images().await;
    assert_eq!((report.verdict(), finding_kinds(&report)), (ProofVerdict::DoesNotHold, vec![(FindingKind::Silent, 1)]));
    assert_eq!((report.holders[0].challenged, report.holders[0].proved), (10, 0));
}
