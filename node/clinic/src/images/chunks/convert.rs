//! Converts the messages of `plantao.peer.v1.ChunkService` to and from the node's types. A peer may send anything, so
//! every input yields a value or an error.

use super::upload_notes::{NOTES_MAX, UploadChunkNote};
use crate::map_variants;
use bytes::Bytes;
use plantao_net::time::millis;
use plantao_node_rules::{ChunkId, DiskId, StoreIncarnation, UploadId, ViewFault};
use plantao_node_store::chunks::challenge::PossessionAnswer;
use plantao_node_store::chunks::{ChunkSetDigest, GetError, PARTITIONS, PutError, StoredChunk};
use plantao_node_store::crypto::chunk_cipher::CHUNK_BYTES_MAX;
use plantao_proto::peer::v1 as wire;
use plantao_text::Phrase;
use std::time::Duration;
use tonic::transport::Channel;

pub(super) use plantao_proto::peer::v1::PeerHeader;
pub(super) type ChunkClient = plantao_proto::peer::v1::chunk_service_client::ChunkServiceClient<Channel>;

/// Limit on the chunk ids in one request.
pub const HAVE_MAX: usize = 512;
/// Limit on the entries in one list response.
pub const LIST_MAX: usize = 4_096;

/// A peer sent a malformed message.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[error("{0} is invalid")]
pub struct MalformedMessage(pub(crate) &'static str);

pub(crate) type Parsed<T> = Result<T, MalformedMessage>;

/// The upload that a chunk belongs to, if any, and the chunk's number in it.
pub(crate) type UploadPosition = Option<(UploadId, u32)>;

/// Where and when a chunk became durable.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct ChunkReceipt {
    /// The registered directory that stored the chunk.
    pub incarnation: StoreIncarnation,
    /// `images::gc_epoch` of the node's state, read before the bytes were verified.
    pub gc_epoch: u64,
}

/// Why this node did not store a chunk.
#[derive(Debug, thiserror::Error)]
pub enum StoreChunkError {
    /// The node has no chunk directory, or its directory is not the registered one.
    #[error("this node has no registered chunk directory")]
    NoStore,
    /// The directory failed to store the chunk.
    #[error("the chunk directory did not take the chunk")]
    Put(#[source] PutError),
    /// The state cannot be read.
    #[error("{}", Phrase("request-fetch-state"))]
    State(#[source] ViewFault),
}

/// Why a node did not store or return a chunk.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, thiserror::Error)]
pub enum ChunkRefusal {
    /// The node has no registered chunk directory.
    #[error("it has no registered chunk directory")]
    NoStore,
    /// The node has no disk space for chunks.
    #[error("its disk is full")]
    Full,
    /// The node's disk failed.
    #[error("its disk failed")]
    DiskFailed,
    /// The bytes do not match the chunk id.
    #[error("the bytes did not arrive as they were sent")]
    DigestMismatch,
    /// The node has no good copy.
    #[error("it has no good copy")]
    Missing,
    /// The node could not check its disk just now.
    #[error("it could not check")]
    CheckFailed,
    /// The node is overloaded, or gave a reason that this version does not know.
    #[error("it is overloaded")]
    Busy,
}

/// A summary of a node's chunks, partitioned by the first byte of their ids.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct ChunkInventory {
    /// The incarnation of the node's chunk directory.
    pub incarnation: StoreIncarnation,
    /// The disk that holds the directory.
    pub disk: DiskId,
    /// The node's applied log index.
    pub applied_index: u64,
    /// One summary for each value of the first byte.
    pub partitions: Vec<PartitionSummary>,
    /// Bad copies found since the node started.
    pub bad: u64,
}

/// A summary of a node's chunks in one partition.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct PartitionSummary {
    pub count: u64,
    /// Total stored size of the chunks.
    pub bytes: u64,
    /// Digest of the set of chunk ids.
    pub digest: ChunkSetDigest,
    /// Time since the least recently verified chunk was verified; zero if there are no chunks.
    pub oldest_check_age: Duration,
}

/// A copy of a chunk, as another node lists it.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct ListedChunk {
    pub id: ChunkId,
    pub stored_bytes: u32,
    /// Time since the chunk was last verified against its id.
    pub check_age: Duration,
}

pub fn parse_chunk_id(bytes: &[u8]) -> Parsed<ChunkId> {
    <[u8; 32]>::try_from(bytes).map(ChunkId::from_bytes).map_err(|_| MalformedMessage("a chunk id"))
}

pub(crate) fn parse_chunk_ids(ids: &[Bytes], count_max: usize) -> Parsed<Vec<ChunkId>> {
    if ids.len() > count_max {
        return Err(MalformedMessage("the number of chunk ids"));
    }
    ids.iter().map(|id| parse_chunk_id(id)).collect()
}

pub(crate) fn parse_upload_id(bytes: &[u8]) -> Parsed<UploadId> {
    <[u8; 16]>::try_from(bytes).map(UploadId::from_bytes).map_err(|_| MalformedMessage("an upload id"))
}

pub(crate) fn parse_upload_position(bytes: &[u8], sequence: u32) -> Parsed<UploadPosition> {
    if bytes.is_empty() { Ok(None) } else { Ok(Some((parse_upload_id(bytes)?, sequence))) }
}

fn parse_incarnation(bytes: &[u8]) -> Parsed<StoreIncarnation> {
    <[u8; 16]>::try_from(bytes).map(StoreIncarnation::from_bytes).map_err(|_| MalformedMessage("a store incarnation"))
}

fn check_answer_count(answers: usize, id_count: usize) -> Parsed<()> {
    if answers == id_count { Ok(()) } else { Err(MalformedMessage("the number of answers")) }
}

fn id_to_wire(id: &ChunkId) -> Bytes {
    Bytes::copy_from_slice(id.as_bytes())
}

pub(super) fn receipt_to_wire(receipt: ChunkReceipt) -> wire::ChunkReceipt {
    wire::ChunkReceipt {
        store_incarnation: Bytes::copy_from_slice(receipt.incarnation.as_bytes()),
        gc_epoch: receipt.gc_epoch,
    }
}

fn parse_receipt(receipt: &wire::ChunkReceipt) -> Parsed<ChunkReceipt> {
    Ok(ChunkReceipt { incarnation: parse_incarnation(&receipt.store_incarnation)?, gc_epoch: receipt.gc_epoch })
}

fn refusal_to_wire(refusal: ChunkRefusal) -> i32 {
    map_variants!(refusal, ChunkRefusal => wire::ChunkRefusal {
        NoStore, Full, DiskFailed as Stopped, DigestMismatch as NotTheId, Missing, CheckFailed as Unsure, Busy,
    })
    .into()
}

fn parse_refusal(value: i32) -> ChunkRefusal {
    // A reason from a later version counts as busy: the peer did not act, and a retry may succeed.
    map_variants!(wire::ChunkRefusal::try_from(value).unwrap_or_default(), wire::ChunkRefusal => ChunkRefusal {
        NoStore, Full, Stopped as DiskFailed, NotTheId as DigestMismatch, Missing, Unsure as CheckFailed, Busy,
        Unspecified as Busy,
    })
}

pub(crate) fn refusal_for_store_error(error: &StoreChunkError) -> ChunkRefusal {
    match error {
        StoreChunkError::NoStore | StoreChunkError::Put(PutError::DirectoryLost) => ChunkRefusal::NoStore,
        StoreChunkError::Put(PutError::Full { .. }) => ChunkRefusal::Full,
        StoreChunkError::Put(PutError::DigestMismatch { .. } | PutError::Size { .. }) => ChunkRefusal::DigestMismatch,
        StoreChunkError::Put(PutError::Sync(_) | PutError::Poisoned) => ChunkRefusal::DiskFailed,
        StoreChunkError::Put(PutError::Write { .. } | PutError::Stopped) | StoreChunkError::State(_) => {
            ChunkRefusal::CheckFailed
        }
    }
}

pub(crate) fn put_response(result: Result<ChunkReceipt, ChunkRefusal>) -> wire::PutChunkResponse {
    use wire::put_chunk_response::Result as Wire;
    let result = match result {
        Ok(receipt) => Wire::Receipt(receipt_to_wire(receipt)),
        Err(refusal) => Wire::Refusal(refusal_to_wire(refusal)),
    };
    wire::PutChunkResponse { result: Some(result) }
}

pub(super) fn put_request(
    header: PeerHeader,
    id: &ChunkId,
    sealed: Bytes,
    of: UploadPosition,
) -> wire::PutChunkRequest {
    let upload_id = of.map(|(upload, _)| Bytes::copy_from_slice(upload.as_bytes())).unwrap_or_default();
    let sequence = of.map_or(0, |(_, sequence)| sequence);
    wire::PutChunkRequest { header: Some(header), chunk_id: id_to_wire(id), sealed, upload_id, sequence }
}

pub(super) fn parse_put_response(response: wire::PutChunkResponse) -> Parsed<Result<ChunkReceipt, ChunkRefusal>> {
    use wire::put_chunk_response::Result as Wire;
    match response.result {
        Some(Wire::Receipt(wired)) => Ok(Ok(parse_receipt(&wired)?)),
        Some(Wire::Refusal(value)) => Ok(Err(parse_refusal(value))),
        None => Err(MalformedMessage("an answer about a chunk")),
    }
}

pub(super) fn get_request(header: PeerHeader, id: &ChunkId, can_wait: bool) -> wire::GetChunkRequest {
    wire::GetChunkRequest { header: Some(header), chunk_id: id_to_wire(id), can_wait }
}

pub(crate) fn get_response(result: Result<Option<Bytes>, GetError>) -> wire::GetChunkResponse {
    use wire::get_chunk_response::Result as Wire;
    let result = match result {
        Ok(Some(sealed)) => Wire::Sealed(sealed),
        Ok(None) => Wire::Refusal(refusal_to_wire(ChunkRefusal::Missing)),
        Err(_) => Wire::Refusal(refusal_to_wire(ChunkRefusal::CheckFailed)),
    };
    wire::GetChunkResponse { result: Some(result) }
}

pub(super) fn parse_get_response(response: wire::GetChunkResponse) -> Parsed<Result<Bytes, ChunkRefusal>> {
    use wire::get_chunk_response::Result as Wire;
    match response.result {
        Some(Wire::Sealed(sealed)) if !sealed.is_empty() && sealed.len() <= CHUNK_BYTES_MAX => Ok(Ok(sealed)),
        Some(Wire::Refusal(value)) => Ok(Err(parse_refusal(value))),
        Some(Wire::Sealed(_)) | None => Err(MalformedMessage("a chunk")),
    }
}

pub(super) fn have_request(header: PeerHeader, ids: &[ChunkId]) -> wire::HaveChunksRequest {
    wire::HaveChunksRequest { header: Some(header), chunk_ids: ids.iter().map(id_to_wire).collect() }
}

pub(crate) fn have_response(stored: Vec<u32>, incarnation: StoreIncarnation) -> wire::HaveChunksResponse {
    wire::HaveChunksResponse { stored_bytes: stored, store_incarnation: Bytes::copy_from_slice(incarnation.as_bytes()) }
}

pub(super) fn parse_have_response(id_count: usize, response: wire::HaveChunksResponse) -> Parsed<Vec<Option<u32>>> {
    check_answer_count(response.stored_bytes.len(), id_count)?;
    Ok(response.stored_bytes.into_iter().map(|bytes| (bytes > 0).then_some(bytes)).collect())
}

pub(super) fn verify_request(header: PeerHeader, ids: &[ChunkId]) -> wire::VerifyChunksRequest {
    wire::VerifyChunksRequest { header: Some(header), chunk_ids: ids.iter().map(id_to_wire).collect() }
}

pub(crate) fn verify_response(
    id_count: usize,
    result: Result<(Vec<bool>, ChunkReceipt), StoreChunkError>,
) -> wire::VerifyChunksResponse {
    match result {
        Ok((good, receipt)) => wire::VerifyChunksResponse { good, receipt: Some(receipt_to_wire(receipt)) },
        Err(_) => wire::VerifyChunksResponse { good: vec![false; id_count], receipt: None },
    }
}

pub(super) fn parse_verify_response(
    id_count: usize,
    response: wire::VerifyChunksResponse,
) -> Parsed<(Vec<bool>, Option<ChunkReceipt>)> {
    check_answer_count(response.good.len(), id_count)?;
    Ok((response.good, response.receipt.as_ref().map(parse_receipt).transpose()?))
}

pub(super) fn challenge_request(header: PeerHeader, nonce: &[u8; 32], ids: &[ChunkId]) -> wire::ChallengeRequest {
    wire::ChallengeRequest {
        header: Some(header),
        nonce: Bytes::copy_from_slice(nonce),
        chunk_ids: ids.iter().map(id_to_wire).collect(),
    }
}

pub fn parse_nonce(bytes: &[u8]) -> Parsed<[u8; 32]> {
    bytes.try_into().map_err(|_| MalformedMessage("a nonce"))
}

pub(crate) fn challenge_response(answers: Vec<PossessionAnswer>) -> wire::ChallengeResponse {
    use wire::challenge_response::possession::Answer;
    let answers = answers.into_iter().map(|answer| {
        let answer = match answer {
            PossessionAnswer::Proof(proof) => Answer::Proof(Bytes::copy_from_slice(&proof)),
            PossessionAnswer::None => Answer::Refusal(refusal_to_wire(ChunkRefusal::Missing)),
            PossessionAnswer::ReadFailed => Answer::Refusal(refusal_to_wire(ChunkRefusal::CheckFailed)),
        };
        wire::challenge_response::Possession { answer: Some(answer) }
    });
    wire::ChallengeResponse { answers: answers.collect() }
}

pub(super) fn parse_challenge(id_count: usize, response: wire::ChallengeResponse) -> Parsed<Vec<PossessionAnswer>> {
    use wire::challenge_response::possession::Answer;
    check_answer_count(response.answers.len(), id_count)?;
    let answers = response.answers.into_iter().map(|possession| match possession.answer {
        Some(Answer::Proof(proof)) => {
            <[u8; 32]>::try_from(&*proof).map(PossessionAnswer::Proof).map_err(|_| MalformedMessage("a proof"))
        }
        Some(Answer::Refusal(value)) if parse_refusal(value) == ChunkRefusal::Missing => Ok(PossessionAnswer::None),
        Some(Answer::Refusal(_)) | None => Ok(PossessionAnswer::ReadFailed),
    });
    answers.collect()
}

pub(super) fn inventory_request(header: PeerHeader) -> wire::HeldRequest {
    wire::HeldRequest { header: Some(header) }
}

pub(crate) fn inventory_to_wire(report: &ChunkInventory) -> wire::HeldResponse {
    let partitions = report.partitions.iter().map(|partition| wire::held_response::Partition {
        count: partition.count,
        bytes: partition.bytes,
        digest: Bytes::copy_from_slice(&partition.digest.to_bytes()),
        oldest_check_age_ms: millis(partition.oldest_check_age),
    });
    wire::HeldResponse {
        store_incarnation: Bytes::copy_from_slice(report.incarnation.as_bytes()),
        disk_id: Bytes::copy_from_slice(report.disk.as_bytes()),
        applied_index: report.applied_index,
        partitions: partitions.collect(),
        bad_total: report.bad,
    }
}

pub(super) fn parse_inventory(response: wire::HeldResponse) -> Parsed<ChunkInventory> {
    if response.partitions.len() != PARTITIONS {
        return Err(MalformedMessage("the number of partitions"));
    }
    let disk = <[u8; 32]>::try_from(&*response.disk_id).map_err(|_| MalformedMessage("a disk id"))?;
    let partitions = response.partitions.iter().map(|partition| {
        let digest = <[u8; 32]>::try_from(&*partition.digest).map_err(|_| MalformedMessage("a set digest"))?;
        Ok(PartitionSummary {
            count: partition.count,
            bytes: partition.bytes,
            digest: ChunkSetDigest::from_bytes(digest),
            oldest_check_age: Duration::from_millis(partition.oldest_check_age_ms),
        })
    });
    Ok(ChunkInventory {
        incarnation: parse_incarnation(&response.store_incarnation)?,
        disk: DiskId::from_bytes(disk),
        applied_index: response.applied_index,
        partitions: partitions.collect::<Result<_, _>>()?,
        bad: response.bad_total,
    })
}

pub(super) fn list_request(
    header: PeerHeader,
    partition: Option<u8>,
    after: Option<&ChunkId>,
    limit: usize,
) -> wire::ListHeldRequest {
    wire::ListHeldRequest {
        header: Some(header),
        partition: partition.map(u32::from),
        after: after.map(id_to_wire).unwrap_or_default(),
        limit: u32::try_from(limit).unwrap_or(u32::MAX),
    }
}

/// A list request: the partition, the id to start after, and the limit.
pub(crate) type ListQuery = (Option<u8>, Option<ChunkId>, usize);

pub(crate) fn parse_list_query(request: &wire::ListHeldRequest) -> Parsed<ListQuery> {
    let partition = request.partition.map(u8::try_from).transpose().map_err(|_| MalformedMessage("a partition"))?;
    let after = if request.after.is_empty() { None } else { Some(parse_chunk_id(&request.after)?) };
    let limit = match usize::try_from(request.limit) {
        Ok(limit) if (1..LIST_MAX).contains(&limit) => limit,
        _ => LIST_MAX,
    };
    Ok((partition, after, limit))
}

/// Returns the requested page of chunks. `list` must return the chunks that follow a given id.
pub fn page_of_chunks(
    partition: Option<u8>,
    after: Option<ChunkId>,
    limit: usize,
    list: impl Fn(Option<&ChunkId>, usize) -> Vec<StoredChunk>,
) -> Vec<StoredChunk> {
    let Some(partition) = partition else { return list(after.as_ref(), limit) };
    // Start after the highest possible id of the previous partition.
    let before = partition.checked_sub(1).map(|byte| {
        let mut id = [0xff; 32];
        id[0] = byte;
        ChunkId::from_bytes(id)
    });
    let mut held = list(after.max(before).as_ref(), limit);
    held.retain(|held| held.id.as_bytes()[0] == partition);
    held
}

pub(crate) fn list_response(chunks: &[ListedChunk]) -> wire::ListHeldResponse {
    let chunks = chunks.iter().map(|held| wire::list_held_response::HeldChunk {
        id: id_to_wire(&held.id),
        stored_bytes: held.stored_bytes,
        check_age_ms: millis(held.check_age),
    });
    wire::ListHeldResponse { chunks: chunks.collect() }
}

pub(super) fn parse_list_response(response: wire::ListHeldResponse) -> Parsed<Vec<ListedChunk>> {
    if response.chunks.len() > LIST_MAX {
        return Err(MalformedMessage("the length of a list"));
    }
    let chunks = response.chunks.iter().map(|held| {
        Ok(ListedChunk {
            id: parse_chunk_id(&held.id)?,
            stored_bytes: held.stored_bytes,
            check_age: Duration::from_millis(held.check_age_ms),
        })
    });
    chunks.collect()
}

pub(super) fn notes_request(header: PeerHeader, upload: UploadId) -> wire::UploadNotesRequest {
    wire::UploadNotesRequest { header: Some(header), upload_id: Bytes::copy_from_slice(upload.as_bytes()) }
}

pub(crate) fn notes_response(notes: &[UploadChunkNote]) -> wire::UploadNotesResponse {
    let notes = notes.iter().map(|note| wire::upload_notes_response::Note {
        sequence: note.sequence,
        chunk_id: id_to_wire(&note.chunk),
        stored_bytes: note.stored_bytes,
    });
    wire::UploadNotesResponse { notes: notes.collect() }
}

pub(super) fn parse_notes_response(response: wire::UploadNotesResponse) -> Parsed<Vec<UploadChunkNote>> {
    if response.notes.len() > NOTES_MAX + 1 {
        return Err(MalformedMessage("the number of notes"));
    }
    let notes = response.notes.iter().map(|note| {
        let chunk = parse_chunk_id(&note.chunk_id)?;
        Ok(UploadChunkNote { sequence: note.sequence, chunk, stored_bytes: note.stored_bytes })
    });
    notes.collect()
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    // A peer may send anything. Malformed responses must be rejected without a panic.
    #[test]
    fn malformed_responses_are_rejected() {
        assert!(parse_put_response(wire::PutChunkResponse { result: None }).is_err());
        let short = wire::ChunkReceipt { store_incarnation: Bytes::from_static(b"short"), gc_epoch: 0 };
        let short = wire::put_chunk_response::Result::Receipt(short);
        assert!(parse_put_response(wire::PutChunkResponse { result: Some(short) }).is_err());
        let later = wire::put_chunk_response::Result::Refusal(99);
        assert_eq!(
            parse_put_response(wire::PutChunkResponse { result: Some(later) }).unwrap(),
            Err(ChunkRefusal::Busy)
        );
        for length in [0, CHUNK_BYTES_MAX + 1] {
            let sealed = wire::get_chunk_response::Result::Sealed(vec![0; length].into());
            assert!(parse_get_response(wire::GetChunkResponse { result: Some(sealed) }).is_err(), "{length}");
        }
        let incarnation = Bytes::from_static(&[1; 16]);
        let answer = wire::HaveChunksResponse { stored_bytes: vec![1], store_incarnation: incarnation };
        assert!(parse_have_response(2, answer.clone()).is_err());
        assert_eq!(parse_have_response(1, answer).unwrap(), [Some(1)]);
        assert!(parse_verify_response(1, wire::VerifyChunksResponse { good: vec![], receipt: None }).is_err());
        assert!(parse_challenge(1, wire::ChallengeResponse { answers: vec![] }).is_err());
        assert!(parse_inventory(wire::HeldResponse::default()).is_err());
        assert!(parse_chunk_ids(&vec![Bytes::from_static(&[1; 32]); 3], 2).is_err());
        assert!(parse_chunk_ids(&[Bytes::from_static(&[1; 31])], 2).is_err());
        let note = wire::upload_notes_response::Note { sequence: 0, chunk_id: Bytes::new(), stored_bytes: 1 };
        assert!(parse_notes_response(wire::UploadNotesResponse { notes: vec![note] }).is_err());
        let question = wire::ListHeldRequest { partition: Some(256), ..Default::default() };
        assert!(parse_list_query(&question).is_err());
        let question = wire::ListHeldRequest { limit: 100_000, ..Default::default() };
        assert_eq!(parse_list_query(&question).unwrap(), (None, None, LIST_MAX));
    }

    #[test]
    fn messages_survive_a_round_trip() {
        let receipt = ChunkReceipt { incarnation: StoreIncarnation::from_bytes([3; 16]), gc_epoch: 9 };
        assert_eq!(parse_put_response(put_response(Ok(receipt))).unwrap(), Ok(receipt));
        for refusal in [
            ChunkRefusal::NoStore,
            ChunkRefusal::Full,
            ChunkRefusal::DiskFailed,
            ChunkRefusal::DigestMismatch,
            ChunkRefusal::Missing,
            ChunkRefusal::CheckFailed,
            ChunkRefusal::Busy,
        ] {
            assert_eq!(parse_put_response(put_response(Err(refusal))).unwrap(), Err(refusal));
        }
        assert_eq!(
            parse_get_response(get_response(Ok(Some(Bytes::from_static(b"x"))))).unwrap(),
            Ok(Bytes::from_static(b"x"))
        );
        assert_eq!(parse_get_response(get_response(Ok(None))).unwrap(), Err(ChunkRefusal::Missing));
        let answers = vec![PossessionAnswer::Proof([4; 32]), PossessionAnswer::None, PossessionAnswer::ReadFailed];
        assert_eq!(parse_challenge(3, challenge_response(answers.clone())).unwrap(), answers);
        let all = [UploadChunkNote { sequence: 3, chunk: ChunkId::from_bytes([5; 32]), stored_bytes: 200 }];
        assert_eq!(parse_notes_response(notes_response(&all)).unwrap(), all);
        let partition = PartitionSummary {
            count: 2,
            bytes: 300,
            digest: ChunkSetDigest::from_bytes([6; 32]),
            oldest_check_age: Duration::from_millis(2_500),
        };
        let told = ChunkInventory {
            incarnation: receipt.incarnation,
            disk: DiskId::from_bytes([7; 32]),
            applied_index: 11,
            partitions: vec![partition; PARTITIONS],
            bad: 1,
        };
        assert_eq!(parse_inventory(inventory_to_wire(&told)).unwrap(), told);
    }
}
