//! Lists the copies of single objects, as their holders report them now. Unlike a proof, it challenges no node.

use super::copy_source::ChunkHolderClient;
use super::evidence::StateComparison;
use super::prover::{KnownNodes, ProveError, Prover, agreeing_state_locations};
use super::report::HolderResponseKind;
use super::safety::{CopyCounts, CopyLocation, ProofVerdict};
use plantao_node_base::work::blocking;
use plantao_node_clinic::images::PeerError;
use plantao_node_clinic::images::chunks::convert::{ChunkInventory, ChunkRefusal, HAVE_MAX};
use plantao_node_rules::base::view::Order;
use plantao_node_rules::rows::{ImageCursor, ImageRow};
use plantao_node_rules::{ChunkId, ImageId, NodeId, PatientId, StoreIncarnation, View, ViewFault, rows};
use plantao_node_store::chunks::partition_of;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;
use tokio::task::JoinSet;

/// The objects whose copies to list.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum CopiesQuery {
    Image(ImageId),
    /// A page of a patient's images in the order they were taken: the patient, a cursor and a limit.
    Patient(PatientId, Option<ImageCursor>, usize),
    /// A page of all images in id order: the id to start after, and a limit.
    Images(Option<ImageId>, usize),
    /// The replicated state.
    State,
}

/// A copy of an object.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct ObjectCopy {
    pub location: CopyLocation,
    pub name: String,
    pub site: String,
    pub country: String,
    /// How the node responded.
    pub answer: HolderResponseKind,
    /// The number of chunks that the node should have; 0 for the state.
    pub chunks: u32,
    /// The number of those chunks that the node has.
    pub held: u32,
    /// Upper bound on the time since each chunk was last verified.
    pub check_age: Duration,
}

/// An object with its copies.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct ObjectCopies {
    /// The image's id; `None` if the object is the replicated state.
    pub image: Option<ImageId>,
    /// The image's size; 0 for the state.
    pub bytes: u64,
    /// One entry for each node that should have the object.
    pub copies: Vec<ObjectCopy>,
    /// The 3-2-1 counts of the complete copies.
    pub safety: CopyCounts,
    /// The number of incomplete copies.
    pub errors: u32,
    pub verdict: ProofVerdict,
}

/// One page of objects with their copies.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct CopiesPage {
    /// The log index of the rows that say which copies should exist.
    pub applied_index: u64,
    /// The objects, in the requested order.
    pub objects: Vec<ObjectCopies>,
    /// Where the next page begins; `None` at the end.
    pub next: Option<ImageCursor>,
}

/// An image whose copies are to be listed.
struct ImageToList {
    id: ImageId,
    bytes: u64,
    placement: Vec<NodeId>,
    chunks: BTreeSet<ChunkId>,
}

fn image_to_list(view: &dyn View, id: ImageId, row: &ImageRow) -> Result<ImageToList, ViewFault> {
    let placement = rows::upload(view, row.upload)?.map(|upload| upload.placement).unwrap_or_default();
    let mut chunks = BTreeSet::new();
    let mut after = None;
    loop {
        let page = rows::parts(view, row.upload, after, rows::PAGE_ROWS_MAX)?;
        chunks.extend(page.iter().flat_map(|(_, part)| part.chunks.iter().map(|entry| entry.chunk)));
        match page.last() {
            Some((last, _)) if page.len() == rows::PAGE_ROWS_MAX => after = Some(*last),
            _ => return Ok(ImageToList { id, bytes: row.bytes, placement, chunks }),
        }
    }
}

type ImagePage = (Vec<ImageToList>, Option<ImageCursor>);

fn find_images(view: &dyn View, query: CopiesQuery) -> Result<ImagePage, ViewFault> {
    let (page, limit) = match query {
        CopiesQuery::State => return Ok((Vec::new(), None)),
        CopiesQuery::Image(id) => (rows::image(view, id)?.map(|row| (id, row)).into_iter().collect(), usize::MAX),
        CopiesQuery::Patient(patient, after, limit) => {
            let mut files = rows::images_of_patient(view, patient, None, Order::Ascending, after, limit)?;
            files.extend(rows::documents_of_patient(view, patient, Order::Ascending, after, limit)?);
            files.sort_by_key(|(id, row)| (row.taken_at, *id));
            files.truncate(limit);
            (files, limit)
        }
        CopiesQuery::Images(after, limit) => (rows::images(view, after, limit)?, limit),
    };
    let next = page.last().filter(|_| page.len() == limit);
    let next = next.map(|(id, row)| ImageCursor { at: row.taken_at, image: *id });
    let images = page.iter().map(|(id, row)| image_to_list(view, *id, row)).collect::<Result<_, _>>()?;
    Ok((images, next))
}

/// One node's report on the requested chunks.
struct HolderChunkReport {
    answer: HolderResponseKind,
    held: Option<ChunkInventory>,
    present: BTreeSet<ChunkId>,
}

async fn query_holder(
    holder_client: &dyn ChunkHolderClient,
    registered: Option<StoreIncarnation>,
    node: NodeId,
    ids: BTreeSet<ChunkId>,
) -> HolderChunkReport {
    let nothing = |answer| HolderChunkReport { answer, held: None, present: BTreeSet::new() };
    let held = match holder_client.holdings_summary(node).await {
        Ok(held) => held,
        Err(PeerError::Refused { refusal: ChunkRefusal::NoStore, .. }) => return nothing(HolderResponseKind::NoStore),
        Err(_) => return nothing(HolderResponseKind::Silent),
    };
    if registered != Some(held.incarnation) {
        return nothing(HolderResponseKind::NoStore);
    }
    let mut present = BTreeSet::new();
    for batch in Vec::from_iter(ids).chunks(HAVE_MAX) {
        let Ok(answers) = holder_client.stored_chunk_sizes(node, batch).await else {
            return nothing(HolderResponseKind::Silent);
        };
        present.extend(batch.iter().zip(answers).filter(|(_, bytes)| bytes.is_some()).map(|(id, _)| *id));
    }
    HolderChunkReport { answer: HolderResponseKind::Answered, held: Some(held), present }
}

impl Prover {
    /// Lists the copies of some objects. Asks the holders of the objects.
    ///
    /// # Errors
    /// As [`Self::prove`].
    pub async fn list_copies(&self, query: CopiesQuery) -> Result<CopiesPage, ProveError> {
        let members = self.evidence.members();
        let (state, all) = (Arc::clone(&self.image_prover.state), members.clone());
        let look = move || {
            let applied_index = state.meta().applied.map_or(0, |entry| entry.index);
            Ok::<_, ViewFault>((applied_index, KnownNodes::read(&*state, &all)?, find_images(&*state, query)?))
        };
        let (applied_index, facts, (wanted, next)) = blocking(look).await.map_err(|_| ProveError::Interrupted)??;
        // The state evidence is needed for the state's own copies, and also for the disks that nodes declare.
        let states = self.evidence.compare_states(&members).await;
        if query == CopiesQuery::State {
            return Ok(CopiesPage { applied_index, objects: vec![state_copies(&facts, &states)], next: None });
        }
        let mut asked: BTreeMap<NodeId, BTreeSet<ChunkId>> = BTreeMap::new();
        for image in &wanted {
            for node in &image.placement {
                asked.entry(*node).or_default().extend(&image.chunks);
            }
        }
        let mut asking = JoinSet::new();
        for (node, ids) in asked {
            let registered =
                facts.nodes.get(&node).and_then(|known| known.store.as_ref()).map(|store| store.incarnation);
            let holder_client = Arc::clone(&self.image_prover.holder_client);
            asking.spawn(async move { (node, query_holder(&*holder_client, registered, node, ids).await) });
        }
        let mut reports = BTreeMap::new();
        while let Some(answer) = asking.join_next().await {
            reports.extend(answer.ok());
        }
        let objects = wanted.iter().map(|image| image_copies(&facts, &states, &reports, image)).collect();
        Ok(CopiesPage { applied_index, objects, next })
    }
}

fn image_copies(
    facts: &KnownNodes,
    states: &StateComparison,
    reports: &BTreeMap<NodeId, HolderChunkReport>,
    image: &ImageToList,
) -> ObjectCopies {
    let number = |count: usize| u32::try_from(count).unwrap_or(u32::MAX);
    let copies = image.placement.iter().filter_map(|node| {
        let reports = reports.get(node)?;
        let member = facts.nodes.get(node)?;
        let oldest = |held: &ChunkInventory| {
            let ages = image.chunks.iter().filter_map(|id| held.partitions.get(usize::from(partition_of(id))));
            ages.map(|part| part.oldest_check_age).max().unwrap_or_default()
        };
        Some(ObjectCopy {
            location: facts.copy_location(*node, reports.held.as_ref(), states.last.get(node)),
            name: member.description.name.clone(),
            site: member.description.site.clone(),
            country: member.description.country.clone(),
            answer: reports.answer,
            chunks: number(image.chunks.len()),
            held: number(image.chunks.intersection(&reports.present).count()),
            check_age: reports.held.as_ref().map(oldest).unwrap_or_default(),
        })
    });
    judge_object_copies(Some(image.id), image.bytes, copies.collect())
}

fn state_copies(facts: &KnownNodes, states: &StateComparison) -> ObjectCopies {
    let whole: BTreeMap<NodeId, CopyLocation> =
        agreeing_state_locations(facts, states).into_iter().map(|location| (location.node, location)).collect();
    let copies = facts.nodes.iter().map(|(node, known)| {
        let last_report = states.last.get(node);
        ObjectCopy {
            location: whole.get(node).cloned().unwrap_or_else(|| facts.copy_location(*node, None, last_report)),
            name: known.description.name.clone(),
            site: known.description.site.clone(),
            country: known.description.country.clone(),
            answer: match last_report {
                None => HolderResponseKind::Silent,
                Some(_) if whole.contains_key(node) => HolderResponseKind::Answered,
                Some(_) => HolderResponseKind::Refuted,
            },
            chunks: 0,
            held: 0,
            check_age: last_report.map(|last_report| last_report.check_age).unwrap_or_default(),
        }
    });
    judge_object_copies(None, 0, copies.collect())
}

fn judge_object_copies(image: Option<ImageId>, bytes: u64, copies: Vec<ObjectCopy>) -> ObjectCopies {
    let whole = |copy: &&ObjectCopy| copy.answer == HolderResponseKind::Answered && copy.held == copy.chunks;
    let places: Vec<&CopyLocation> = copies.iter().filter(whole).map(|copy| &copy.location).collect();
    let errors = u32::try_from(copies.len() - places.len()).unwrap_or(u32::MAX);
    let safety = CopyCounts::declared(places.iter().copied());
    let detected = CopyCounts::detected(places.iter().copied());
    let verdict = ProofVerdict::from_counts(detected, safety, errors.into());
    ObjectCopies { image, bytes, safety, errors, verdict, copies }
}
