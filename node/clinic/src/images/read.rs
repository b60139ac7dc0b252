//! Reads an image. The node tries its own disk, then a node of the same site, then the others, and hedges by asking
//! each a little after the previous one. It verifies every chunk against its id and decrypts it before passing it on. A
//! missing or bad local copy is replaced with the bytes from another node.

use super::error::{Error, Result};
use super::{Files, Images, content_type, wait_for_permit};
use crate::outbox::{FileParts, OutboxRequests};
use crate::pipeline::ImageContent;
use crate::{metrics, pipeline};
use bytes::Bytes;
use futures_util::stream::{self, FuturesUnordered, Stream, StreamExt, TryStreamExt};
use plantao_node_base::work;
use plantao_node_rules::clinic::images::{ChunkHolders, CopyCounts, FRAME_BYTES, PART_OF_THUMBNAIL};
use plantao_node_rules::rows::{ImageRow, KeyOwner, PAGE_ROWS_MAX, UploadRow};
use plantao_node_rules::{Actor, ChunkId, ImageId, NodeId, rows};
use plantao_node_store::chunks::content_type::ContentType;
use plantao_node_store::chunks::ingest::{ChunkSlice, chunk_slices};
use plantao_node_store::crypto::{DataKey, decrypt_chunk};
use plantao_text::Phrase;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::OwnedSemaphorePermit;
use tokio::time::{Instant, timeout_at};

/// After this long without a response, the read also asks the next node.
const HEDGE_AFTER: Duration = Duration::from_millis(400);
/// How long all nodes together may take for one chunk.
const CHUNK_TIME_MAX: Duration = Duration::from_secs(30);

/// Chunks that are fetched ahead.
const PREFETCH_CHUNKS: usize = 4;
/// Size of one response message. It is small enough to stay in a core's cache while it is encrypted, framed and sent.
const PIECE_BYTES: usize = 128 << 10;

/// The variant of an image to read.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum ImageVariant {
    /// The sender's bytes.
    Original,
    Thumbnail,
}

/// An open read: the image's metadata and the stream of its bytes.
pub struct ImageReader {
    pub row: ImageRow,
    /// The image's decrypted metadata.
    pub content: ImageContent,
    /// The content type of the requested variant.
    pub content_type: ContentType,
    /// Size of the whole variant.
    pub bytes: u64,
    /// Offset of the first byte of the stream.
    pub offset: u64,
    /// Number of bytes in the stream.
    pub length: u64,
    images: Images,
    source: ChunkLocation,
    slices: Vec<ChunkSlice>,
    /// The plaintext of the first slice's chunk.
    first: Bytes,
    permit: OwnedSemaphorePermit,
}

/// Where the chunks of a variant are.
enum ChunkLocation {
    Stores {
        key: Arc<DataKey>,
        chunks: Vec<ChunkId>,
        holders: Vec<NodeId>,
    },
    /// The variant is in a file in the outbox, starting at this part.
    Outbox {
        parts: FileParts,
        first: u32,
    },
}

/// An image that the caller may read. The read is not in the audit trail yet.
pub(super) struct AuthorizedImage {
    pub(crate) row: ImageRow,
    pub(crate) key: Arc<DataKey>,
}

impl Images {
    /// Checks permissions and consent, and returns the image's row and key.
    pub(super) async fn authorize_read(&self, actor: &Actor, id: ImageId) -> Result<AuthorizedImage> {
        self.requests().require_root_key()?;
        let (row, blocked) = Files::new(self.requests()).authorize_image(actor, id).await?;
        if let Some(rejection) = blocked {
            return Err(Error::Blocked(rejection));
        }
        let key = self.requests().key_of_owner(row.owner()).await?;
        Ok(AuthorizedImage { row, key })
    }

    pub(super) fn decrypt_metadata(&self, id: ImageId, authorized: &AuthorizedImage) -> Result<ImageContent> {
        let AuthorizedImage { row, key } = authorized;
        Ok(self.requests().decrypt_file_details(key, id, row)?)
    }

    /// Returns an image's metadata, after recording the read in the audit trail.
    ///
    /// # Errors
    /// See [`Error`].
    pub async fn read_metadata(&self, actor: &Actor, id: ImageId) -> Result<(ImageRow, ImageContent)> {
        let authorized = self.authorize_read(actor, id).await?;
        Files::new(self.requests()).audit_image_read(actor, id, &authorized.row).await?;
        let content = self.decrypt_metadata(id, &authorized)?;
        Ok((authorized.row, content))
    }

    /// Audits the read, and then starts reading a range of an image. A `length` of 0 reads from `offset` to the end.
    ///
    /// # Errors
    /// See [`Error`].
    pub async fn read_image(
        &self,
        actor: &Actor,
        id: ImageId,
        variant: ImageVariant,
        offset: u64,
        length: u64,
    ) -> Result<ImageReader> {
        self.begin_read(actor, id, self.authorize_read(actor, id).await?, variant, (offset, length)).await
    }

    /// As [`Self::read_image`], for an original image that the patient's copy request with this number grants access to.
    ///
    /// # Errors
    /// See [`Error`].
    pub async fn read_for_patient_copy(
        &self,
        actor: &Actor,
        id: ImageId,
        number: u32,
        range: (u64, u64),
    ) -> Result<ImageReader> {
        let row = Files::new(self.requests()).file_for_patient_copy(actor, number, id).await?;
        let key = self.requests().key_of_owner(row.owner()).await?;
        self.begin_read(actor, id, AuthorizedImage { row, key }, ImageVariant::Original, range).await
    }

    async fn begin_read(
        &self,
        actor: &Actor,
        id: ImageId,
        authorized: AuthorizedImage,
        variant: ImageVariant,
        (offset, length): (u64, u64),
    ) -> Result<ImageReader> {
        let permit = wait_for_permit(&self.shared.readers).await?;
        let row = &authorized.row;
        let (source, bytes) = if row.is_in_outbox() {
            self.locate_in_outbox(id, variant)?
        } else {
            self.locate_in_stores(&authorized, variant)?
        };
        if offset >= bytes {
            return Err(pipeline::Error::Invalid { field: "offset", why: Phrase("request-lies-beyond-end") }.into());
        }
        let end = if length == 0 { bytes } else { offset.saturating_add(length).min(bytes) };
        let slices: Vec<ChunkSlice> = chunk_slices(bytes, offset..end).collect();
        // The first chunk is fetched before the audit entry is written: a client retries an unreachable image for a minute, and
        // none of those attempts is a read.
        let first = match self.read_chunk_from(&source, row, slices.first().map_or(0, |slice| slice.chunk)).await {
            Err(Error::NoCopy) if rows::awaits_image_restore(&**self.requests().state())? => {
                return Err(Error::NotRestored);
            }
            first => first?,
        };
        Files::new(self.requests()).audit_image_read(actor, id, row).await?;
        let content = self.decrypt_metadata(id, &authorized)?;
        let content_type =
            if variant == ImageVariant::Original { content_type(row.media_type) } else { ContentType::Jpeg };
        let length = end - offset;
        let images = self.clone();
        let row = authorized.row;
        Ok(ImageReader { row, content, content_type, bytes, offset, length, images, source, slices, first, permit })
    }

    /// Locates a variant in the chunk stores, and returns its size too.
    fn locate_in_stores(
        &self,
        AuthorizedImage { row, key }: &AuthorizedImage,
        variant: ImageVariant,
    ) -> Result<(ChunkLocation, u64)> {
        let (chunks, bytes) = match variant {
            ImageVariant::Original => (self.manifest_chunks(row)?, row.bytes),
            ImageVariant::Thumbnail => {
                let of = rows::PartId { upload: row.upload, part: PART_OF_THUMBNAIL };
                let part = rows::part(&**self.requests().state(), of)?.ok_or(Error::NoThumbnail)?;
                let only = part.chunks.first().ok_or(Error::NoThumbnail)?;
                (vec![only.chunk], u64::from(only.stored_bytes - FRAME_BYTES))
            }
        };
        Ok((ChunkLocation::Stores { key: Arc::clone(key), chunks, holders: self.holders_of(row)? }, bytes))
    }

    /// Locates a variant in the outbox. If the file was delivered a moment ago, the client's retry finds it in the chunk stores.
    fn locate_in_outbox(&self, id: ImageId, variant: ImageVariant) -> Result<(ChunkLocation, u64)> {
        let waiting = OutboxRequests::new(self.requests()).waiting_file(id).ok_or(Error::NoCopy)?;
        let file = waiting.entry.file().ok_or(Error::NoCopy)?;
        let (first, bytes) = match variant {
            ImageVariant::Original => (0, file.image.bytes),
            ImageVariant::Thumbnail => (file.chunk_count(), file.thumbnail_bytes.ok_or(Error::NoThumbnail)?.into()),
        };
        Ok((ChunkLocation::Outbox { parts: FileParts::of_entry(&waiting.entry, file), first }, bytes))
    }

    async fn read_chunk_from(&self, source: &ChunkLocation, row: &ImageRow, chunk: u32) -> Result<Bytes> {
        match source {
            ChunkLocation::Stores { key, chunks, holders } => {
                let id = *chunks.get(chunk as usize).ok_or(pipeline::Error::Damaged)?;
                self.fetch_and_decrypt(row.owner(), key, id, holders).await
            }
            ChunkLocation::Outbox { parts, first } => {
                Ok(OutboxRequests::new(self.requests()).read_part(parts, first + chunk).await?)
            }
        }
    }

    /// The chunks of an image in order, without the thumbnail.
    pub(super) fn manifest_chunks(&self, row: &ImageRow) -> Result<Vec<ChunkId>> {
        let parts = rows::parts(&**self.requests().state(), row.upload, None, PAGE_ROWS_MAX)?;
        let chunks = parts.into_iter().filter(|(part, _)| *part != PART_OF_THUMBNAIL);
        Ok(chunks.flat_map(|(_, part)| part.chunks).map(|entry| entry.chunk).collect())
    }

    /// Returns the upload that created an image.
    pub(super) fn upload_of(&self, row: &ImageRow) -> Result<UploadRow> {
        let upload = rows::upload(&**self.requests().state(), row.upload)?;
        Ok(upload.ok_or(pipeline::Error::Damaged)?)
    }

    /// The nodes that may have a copy, the likeliest and nearest first.
    pub(super) fn holders_of(&self, row: &ImageRow) -> Result<Vec<NodeId>> {
        let holders = ChunkHolders::read(&**self.requests().state())?;
        let copies = CopyCounts::read_for(&**self.requests().state(), &holders, row.upload)?;
        let mut nodes: Vec<NodeId> = copies.nodes.into_iter().collect();
        for node in self.upload_of(row)?.placement {
            if !nodes.contains(&node) {
                nodes.push(node);
            }
        }
        // A restore brings every chunk to one node, but the placement names the lost nodes until a second site joins.
        if !nodes.iter().any(|node| *node == self.node() || holders.by_node.contains_key(node)) {
            nodes.push(self.node());
        }
        Ok(self.sort_by_preference(nodes))
    }

    /// Sorts nodes by preference: this node, then its site, then units before off-site nodes, and unreachable nodes
    /// last. The sort is stable.
    pub(crate) fn sort_by_preference(&self, mut nodes: Vec<NodeId>) -> Vec<NodeId> {
        let holders = ChunkHolders::read(&**self.requests().state()).unwrap_or_default();
        let here = holders.by_node.get(&self.node()).map(|holder| holder.site.clone());
        nodes.sort_by_key(|node| {
            let holder = holders.by_node.get(node);
            let is_near = holder.is_some_and(|holder| Some(&holder.site) == here.as_ref());
            let is_off_site = holder.is_none_or(|holder| holder.off_site);
            (*node != self.node(), self.peers().is_silent(*node), !is_near, is_off_site)
        });
        nodes
    }

    /// Fetches and verifies a chunk from the first of these nodes that has a good copy. Cancel safe.
    ///
    /// # Errors
    /// No node returned a good copy in time.
    pub(super) async fn fetch_chunk(&self, id: ChunkId, holders: &[NodeId]) -> Result<Bytes> {
        if holders.contains(&self.node())
            && let Ok(Some(bytes)) = self.chunks().get(id).await
        {
            return Ok(bytes);
        }
        let deadline = Instant::now() + CHUNK_TIME_MAX;
        let others: Vec<NodeId> = holders.iter().copied().filter(|node| *node != self.node()).collect();
        let mut others = others.into_iter();
        let mut fetches = FuturesUnordered::new();
        loop {
            let is_first = fetches.is_empty();
            match others.next() {
                Some(node) => {
                    if !is_first {
                        metrics::count_hedged_read();
                    }
                    fetches.push(async move { self.peers().get(node, id).await });
                }
                None if is_first => return Err(Error::NoCopy),
                None => {}
            }
            let is_last = others.len() == 0;
            let timeout = if is_last { deadline } else { deadline.min(Instant::now() + HEDGE_AFTER) };
            match timeout_at(timeout, fetches.next()).await {
                Ok(Some(Ok(bytes))) => return Ok(bytes),
                Ok(Some(Err(error))) => tracing::debug!(%error, "a copy was not to be had"),
                Ok(None) => {}
                Err(_) if Instant::now() >= deadline => return Err(Error::NoCopy),
                Err(_) => {}
            }
        }
    }

    /// Fetches a chunk from another node. If this node should hold the chunk, it also stores it again.
    async fn fetch_and_heal(&self, id: ChunkId, holders: &[NodeId], is_held_here: bool) -> Result<Bytes> {
        let others: Vec<NodeId> = holders.iter().copied().filter(|node| *node != self.node()).collect();
        let bytes = self.fetch_chunk(id, &others).await?;
        if is_held_here {
            let (chunks, bytes) = (self.chunks().clone(), bytes.clone());
            // The reader does not wait for the disk.
            work::spawn(async move {
                if chunks.put(id, bytes, None).await.is_ok() {
                    metrics::count_healed_chunk();
                }
            });
        }
        Ok(bytes)
    }

    /// Fetches and decrypts a chunk.
    pub(crate) async fn fetch_and_decrypt(
        &self,
        owner: KeyOwner,
        key: &Arc<DataKey>,
        id: ChunkId,
        holders: &[NodeId],
    ) -> Result<Bytes> {
        let cluster = self.requests().keyring().cluster();
        let key = Arc::clone(key);
        let opening = move |frame: Vec<u8>| decrypt_chunk(cluster, owner, &key, frame);
        let is_held_here = holders.contains(&self.node());
        let here =
            if is_held_here { self.chunks().get_and_map(id, opening.clone()).await.ok().flatten() } else { None };
        let authorized = match here {
            Some(authorized) => authorized,
            None => {
                let frame = self.fetch_and_heal(id, holders, is_held_here).await?;
                work::blocking(move || opening(frame.into())).await.map_err(|_| Error::Busy)?
            }
        };
        Ok(authorized.map_err(|_| pipeline::Error::Damaged)?)
    }
}

impl ImageReader {
    /// Streams the bytes in order, in pieces of at most 128 KiB. An error ends the stream.
    pub fn into_stream(self) -> impl Stream<Item = Result<Bytes>> + Send + 'static {
        let Self { row, images, source, slices, first, permit, .. } = self;
        let shared = Arc::new((images, source, row));
        let mut first = Some(first);
        stream::iter(slices)
            .map(move |slice| {
                let shared = Arc::clone(&shared);
                let first = first.take();
                async move {
                    let (images, source, row) = &*shared;
                    let whole = match first {
                        Some(whole) => whole,
                        None => images.read_chunk_from(source, row, slice.chunk).await?,
                    };
                    if slice.bytes.end > whole.len() {
                        return Err(pipeline::Error::Damaged.into());
                    }
                    let piece = whole.slice(slice.bytes);
                    metrics::count_image_bytes_out(piece.len());
                    Ok(piece)
                }
            })
            .buffered(PREFETCH_CHUNKS)
            .map(move |piece: Result<Bytes>| {
                // The stream holds the permit until it is dropped.
                let _ = &permit;
                piece
            })
            .map_ok(|whole| stream::iter(split_into_pieces(whole).map(Ok)))
            .try_flatten()
    }
}

fn split_into_pieces(whole: Bytes) -> impl Iterator<Item = Bytes> {
    let starts = (0..whole.len()).step_by(PIECE_BYTES);
    starts.map(move |start| whole.slice(start..whole.len().min(start + PIECE_BYTES)))
}
