//! Finds or rebuilds the session of an upload, including the chunks that nodes received in an earlier attempt.
//!
//! ```text
//! upload ─► known here? ─► session
//!             └ no: read its row ─► notes of all placed nodes ─► chunks without a gap, each read, decrypted and hashed ─► next
//! ```
//! Notes only say where to look. The node reuses a chunk only after it has verified the bytes.
//!
//! An upload keeps the version of the key that it began with, even across a key rotation, so that its chunks stay the
//! same when it is resumed.

use super::copies::UploadCopies;
use super::session::{UploadReceiveState, UploadSession};
use crate::images::error::{Error, Result};
use crate::images::{Images, PERMIT_TIMEOUT};
use plantao_node_base::work;
use plantao_node_rules::rows::UploadRow;
use plantao_node_rules::{ChunkId, NodeId, UploadId};
use plantao_node_store::crypto::{EncryptedChunk, decrypt_chunk};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::OwnedMutexGuard;
use tokio::time::{Instant, timeout};

/// Time limit for verifying the chunks of an earlier attempt.
const RESUME_TIME_MAX: Duration = Duration::from_secs(15);

/// When to search other nodes for chunks of the upload.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum RemoteChunkSearchMode {
    /// Search only when the session begins.
    Once,
    /// Search again now, because the client asks where to resume, or says that it has sent everything.
    Again,
}

impl Images {
    /// Returns the upload's session, and creates it if there is none.
    pub(crate) async fn get_or_create_session(
        &self,
        upload: UploadId,
        row: UploadRow,
        is_fresh: bool,
    ) -> Result<Arc<UploadSession>> {
        if let Some(session) = self.find_session(upload) {
            session.touch();
            return Ok(session);
        }
        let session = self.new_session(upload, row, is_fresh).await?;
        let (session, is_new) = self.insert_session(session)?;
        if is_new {
            self.start_senders(&session);
        }
        Ok(session)
    }

    /// Creates a session that is not yet visible to other calls and sends no chunks yet.
    pub(super) async fn new_session(
        &self,
        upload: UploadId,
        row: UploadRow,
        is_fresh: bool,
    ) -> Result<Arc<UploadSession>> {
        let requests = self.requests();
        let key = requests.key_of_owner(row.owner()).await?;
        // The same bytes must give the same chunks, also when a key rotation comes between two tries.
        let key = key.version_for_frame(row.content.as_bytes()).map_or(key, Arc::new);
        let content = requests.decrypt_image_metadata(&key, row.owner(), row.image, &row.content)?;
        let declared = <[u8; 32]>::try_from(content.sha256.as_slice()).ok();
        let sites = self.target_sites(&row.placement)?;
        let cluster = requests.keyring().cluster();
        Ok(Arc::new(UploadSession::new(upload, row, key, cluster, declared, sites, is_fresh)?))
    }

    /// Starts sending the session's chunks to the nodes of its placement, for as long as the session lives.
    pub(super) fn start_senders(&self, session: &Arc<UploadSession>) {
        for node in session.with_copies(UploadCopies::target_nodes) {
            if node != self.node() && self.peers().is_silent(node) {
                session.update_copies(|copies| copies.set_failing(node, true));
            }
            session.send_chunks_to(self, node);
        }
    }

    /// Recovers the chunks of an earlier attempt, and returns the session's intake. Cancel safe: a separate task does the work.
    pub(super) async fn resume_and_lock_intake(
        &self,
        session: &Arc<UploadSession>,
        search: RemoteChunkSearchMode,
    ) -> Result<OwnedMutexGuard<UploadReceiveState>> {
        let (images, session) = (self.clone(), Arc::clone(session));
        let resuming = work::spawn(async move {
            let waiting = timeout(PERMIT_TIMEOUT, Arc::clone(&session.intake).lock_owned());
            let mut intake = waiting.await.map_err(|_| Error::Busy)?;
            if !intake.is_resumed || (search == RemoteChunkSearchMode::Again && intake.whole.is_none()) {
                images.reuse_earlier_chunks(&session, &mut intake).await;
            }
            Ok(intake)
        });
        resuming.await.map_err(|_| Error::Busy)?
    }

    /// Reuses the chunks that nodes received in an earlier attempt. It takes consecutive chunks, and stops at the first without a
    /// good copy or at the time limit.
    async fn reuse_earlier_chunks(&self, session: &Arc<UploadSession>, intake: &mut UploadReceiveState) {
        intake.is_resumed = true;
        let from = intake.next;
        let deadline = Instant::now() + RESUME_TIME_MAX;
        let mut noted_chunks: BTreeMap<u32, ChunkId> = BTreeMap::new();
        let mut holders: BTreeMap<u32, BTreeSet<NodeId>> = BTreeMap::new();
        for (node, notes) in self.collect_chunk_notes(session).await {
            for note in notes {
                // If two notes disagree, the first is kept. Verifying its bytes decides whether the chunk is used.
                if *noted_chunks.entry(note.sequence).or_insert(note.chunk) == note.chunk {
                    holders.entry(note.sequence).or_default().insert(node);
                }
            }
        }
        let cluster = self.requests().keyring().cluster();
        let owner = session.row.owner();
        while let Some(id) = noted_chunks.get(&intake.next).copied() {
            let sequence = intake.next;
            let nodes: Vec<NodeId> = holders.get(&sequence).into_iter().flatten().copied().collect();
            let room = session.wait_until(deadline, UploadCopies::has_buffer_room).await;
            if !room || Instant::now() >= deadline {
                break;
            }
            let Ok(frame) = self.fetch_chunk(id, &self.sort_by_preference(nodes.clone())).await else { break };
            let key = Arc::clone(&session.key);
            let opening = move || {
                let plaintext = decrypt_chunk(cluster, owner, &key, frame.to_vec()).ok()?;
                Some((EncryptedChunk { id, frame: frame.into() }, plaintext))
            };
            let Ok(Some((sealed, plaintext))) = work::blocking(opening).await else { break };
            session.update_copies(|copies| {
                for node in &nodes {
                    copies.mark_unverified(*node, sequence);
                }
            });
            if session.reuse_chunk(intake, sealed, plaintext).await.is_err() {
                break;
            }
        }
        if intake.next > from {
            tracing::info!(chunks = intake.next, of = session.chunk_count(), "an upload goes on");
        }
    }

    /// Collects the upload's notes from this node and from the other nodes of its placement, except silent ones.
    async fn collect_chunk_notes(&self, session: &UploadSession) -> Vec<(NodeId, Vec<crate::images::UploadChunkNote>)> {
        let mut notes = vec![(self.node(), self.chunks().upload_notes().chunks_of(session.upload))];
        let others = session.with_copies(UploadCopies::target_nodes).into_iter().filter(|node| *node != self.node());
        let asked = others.map(|node| async move {
            tokio::select! {
                answer = self.peers().fetch_upload_notes(node, session.upload) => Some((node, answer.ok()?)),
                () = self.peers().wait_for_silence(node, || true) => None,
            }
        });
        notes.extend(futures_util::future::join_all(asked).await.into_iter().flatten());
        notes
    }
}
