//! Sends archive files and chunks, still encrypted, to a backup copy or to another node's drill.

use super::archiver::Archiver;
use super::peers::{ArchivePeers, FLUSH_TIME_MAX};
use bytes::Bytes;
use futures_util::stream::{self, BoxStream};
use futures_util::{StreamExt as _, TryStreamExt as _};
use plantao_net::archive::{self, ArchiveSource, FileName, PublicKey, parse_chunk_path, sha256};
use plantao_node_clinic::images::Images;
use plantao_node_clinic::images::chunks::bandwidth::ARCHIVE_LINK;
use plantao_node_raft::peer::PeerAuthorizer;
use plantao_node_rules::rows::ImageRow;
use plantao_node_rules::{ChunkId, NodeId, UploadId, View, ViewFault, rows};
use plantao_proto::peer::v1 as wire;
use plantao_proto::refusal::localized_status;
use plantao_proto::rpc::peer::{ArchiveService, Reply, call};
use plantao_text::Phrase;
use tonic::{Code, Status};

/// A piece takes half a second on a link of 1 Mbit/s. A Raft message may have to wait that long behind it.
const PIECE_BYTES: usize = 64 << 10;

/// Reads archive files and chunks for a remote caller. Cheap to clone.
#[derive(Clone)]
pub struct ArchiveSender {
    archiver: Archiver,
    images: Images,
}

impl ArchiveSender {
    /// Creates a sender for this node's archive and the cluster's images.
    pub fn new(archiver: Archiver, images: Images) -> Self {
        Self { archiver, images }
    }

    pub fn archiver(&self) -> &Archiver {
        &self.archiver
    }

    /// Streams a file in pieces, at the rate that `links.bulk` allows towards node `to`, or backup copies if `to` is `None`.
    pub fn stream_file(&self, path: String, to: Option<u64>) -> BoxStream<'static, Result<Bytes, Status>> {
        let (sender, bandwidth) = (self.clone(), self.images.peers().bandwidth().clone());
        let pieces = async move {
            let file = sender.read(&path).await.map_err(|error| localized_status(Code::Unavailable, error))?;
            let file = file.ok_or_else(|| localized_status(Code::NotFound, Phrase("service-archive-no-such-file")))?;
            let pieces: Vec<_> = file.chunks(PIECE_BYTES).map(|piece| Ok(file.slice_ref(piece))).collect();
            Ok::<_, Status>(stream::iter(pieces))
        };
        let paced = move |piece: Bytes| {
            let bandwidth = bandwidth.clone();
            async move {
                let can_wait = true;
                let permit =
                    bandwidth.acquire_to_serve(to.unwrap_or(ARCHIVE_LINK.get()), piece.len() as u64, can_wait).await;
                let why = Phrase("request-links-bulk-allows-no-transfer");
                permit.map(|_| piece).ok_or_else(|| localized_status(Code::Unavailable, why))
            }
        };
        stream::once(pieces).try_flatten().and_then(paced).boxed()
    }

    /// Reads a chunk from this node's disk.
    pub async fn read_local_chunk(&self, id: ChunkId) -> Option<Bytes> {
        self.images.chunks().get(id).await.ok().flatten()
    }

    /// Fetches a chunk from the first other node that has it.
    pub async fn fetch_peer_chunk(&self, id: ChunkId) -> Option<Bytes> {
        let peers = self.images.peers();
        let members = self.images.requests().consensus().status().members;
        for node in members.into_iter().map(|member| NodeId(member.id)).collect::<Vec<_>>() {
            if node != peers.local_node()
                && peers.is_reachable(node)
                && let Ok(chunk) = peers.get_in_background(node, id).await
            {
                return Some(chunk);
            }
        }
        None
    }
}

#[tonic::async_trait]
impl ArchiveSource for ArchiveSender {
    async fn read(&self, path: &str) -> Result<Option<Bytes>, archive::Error> {
        if let Some(id) = parse_chunk_path(path).map(ChunkId::from_bytes) {
            return Ok(match self.read_local_chunk(id).await {
                Some(chunk) => Some(chunk),
                None => self.fetch_peer_chunk(id).await,
            });
        }
        // Only paths within the series are served, because the key slots are in the same directory.
        let within = path.strip_prefix(&self.archiver.series_folder()).and_then(|rest| rest.strip_prefix('/'));
        let Some(within) = within.filter(|within| !within.contains("..")) else { return Ok(None) };
        let file = self.archiver.open_location()?.read(path).await?;
        if let Some(name) = FileName::parse(within)
            && file.as_ref().is_none_or(|file| name.path(&sha256(file)) != within)
        {
            self.archiver.report_damage(name);
            return Ok(None);
        }
        Ok(file)
    }
}

/// Returns the chunks of an image in order, followed by the chunk of its thumbnail.
///
/// # Errors
/// The rows cannot be read.
pub fn chunks_of_image(view: &dyn View, image: &ImageRow) -> Result<Vec<ChunkId>, ViewFault> {
    chunks_of_upload(view, image.upload)
}

/// Returns the chunks of an image, a document or a backup file, in order.
///
/// # Errors
/// The rows cannot be read.
pub fn chunks_of_upload(view: &dyn View, upload: UploadId) -> Result<Vec<ChunkId>, ViewFault> {
    let parts = rows::parts(view, upload, None, rows::PAGE_ROWS_MAX)?;
    Ok(parts.into_iter().flat_map(|(_, part)| part.chunks).map(|entry| entry.chunk).collect())
}

/// Serves `ArchiveService` to the nodes that the `PeerAuthorizer` admits.
#[derive(Clone)]
pub struct PeerArchiveService {
    authorizer: PeerAuthorizer,
    peers: ArchivePeers,
    sender: ArchiveSender,
}

impl PeerArchiveService {
    pub fn new(authorizer: PeerAuthorizer, peers: ArchivePeers, sender: ArchiveSender) -> Self {
        Self { authorizer, peers, sender }
    }
}

impl ArchiveService for PeerArchiveService {
    async fn get_grant(&self, request: call::GetGrant) -> Reply<wire::GetGrantResponse> {
        let node = self.authorizer.authorize(&request)?;
        let key = request.get_ref().node_key.as_ref().try_into();
        let key = key.map_err(|_| Status::invalid_argument("a key has 32 bytes"))?;
        let signed = self.peers.sign_grant(node, PublicKey(key));
        let (grant, rotations) = signed.ok_or_else(|| Status::unavailable("this node has no root key"))?;
        Ok(wire::GetGrantResponse { grant: grant.text(), rotations })
    }

    async fn get_head(&self, request: call::GetHead) -> Reply<wire::GetHeadResponse> {
        self.authorizer.authorize(&request)?;
        self.sender.archiver().flush(FLUSH_TIME_MAX).await;
        let head =
            self.sender.archiver().status().head.ok_or_else(|| Status::unavailable("this node has no archive"))?;
        Ok(wire::GetHeadResponse { series: head.series_folder(), head: head.path() })
    }

    type ReadFileStream = BoxStream<'static, Result<wire::ReadFileResponse, Status>>;

    async fn read_file(&self, request: call::ReadFile) -> Reply<Self::ReadFileStream> {
        let node = self.authorizer.authorize(&request)?;
        let pieces = self.sender.stream_file(request.into_inner().path, Some(node));
        Ok(pieces.map_ok(|piece| wire::ReadFileResponse { piece }).boxed())
    }
}
