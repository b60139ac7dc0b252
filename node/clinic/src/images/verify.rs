//! Verifies an image and each of its copies. This node reads the whole image and compares its SHA-256. Every holder
//! must then prove each chunk with a fresh nonce (`chunks::challenge`).

use super::error::Result;
use super::read::AuthorizedImage;
use super::{Files, Images, wait_for_permit};
use crate::pipeline::ImageContent;
use bytes::Bytes;
use plantao_node_base::entropy::random;
use plantao_node_rules::clinic::images::{ChunkHolders, CopyCounts, PART_OF_THUMBNAIL};
use plantao_node_rules::rows::{ImageRow, PAGE_ROWS_MAX};
use plantao_node_rules::{Actor, ChunkId, ImageId, NodeId, rows};
use plantao_node_store::chunks::challenge::{self, CHALLENGE_CHUNKS_MAX, PossessionAnswer, possession_proof};
use sha2::{Digest, Sha256};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

/// One node's copy of an image, including the thumbnail.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct CopyReport {
    pub node: NodeId,
    pub site: String,
    pub country: String,
    /// The node's storage medium.
    pub medium: String,
    pub is_off_site: bool,
    /// Whether the node is in the image's placement.
    pub is_placed: bool,
    /// Whether the node has a valid receipt for every part.
    pub has_receipt: bool,
    /// The number of chunks that the node should have.
    pub chunks: u32,
    /// The number of chunks that the node proved to have.
    pub good: u32,
    /// The number of chunks that are missing or corrupt on the node.
    pub bad: u32,
    /// The number of chunks that could not be checked.
    pub unknown: u32,
}

/// The result of verifying an image.
pub struct ImageVerification {
    pub row: ImageRow,
    /// The image's decrypted metadata.
    pub content: ImageContent,
    /// Whether every chunk was read, and the SHA-256 matches the uploader's.
    pub is_intact: bool,
    /// One report for each node that should have the image, or has a receipt for it.
    pub copies: Vec<CopyReport>,
}

impl Images {
    /// Reads the whole image and asks every holder for proofs. The audit trail records a read first.
    ///
    /// # Errors
    /// See [`Error`](crate::images::Error).
    /// A chunk that no node returns is not an error, but sets `is_intact` to `false`.
    pub async fn verify_image(&self, actor: &Actor, id: ImageId) -> Result<ImageVerification> {
        let authorized = self.authorize_read(actor, id).await?;
        let _permit = wait_for_permit(&self.shared.readers).await?;
        Files::new(self.requests()).audit_image_read(actor, id, &authorized.row).await?;
        let content = self.decrypt_metadata(id, &authorized)?;
        let mut copies = self.expected_copies(&authorized.row)?;
        let is_intact = self.verify_content_and_copies(&authorized, &content, &mut copies).await?;
        Ok(ImageVerification { row: authorized.row, content, is_intact, copies })
    }

    fn expected_copies(&self, row: &ImageRow) -> Result<Vec<CopyReport>> {
        let view = &**self.requests().state();
        let holders = ChunkHolders::read(view)?;
        let with_receipts = CopyCounts::read_for(view, &holders, row.upload)?.nodes;
        let placement: BTreeSet<NodeId> = self.upload_of(row)?.placement.into_iter().collect();
        let copies =
            holders.by_node.into_iter().filter(|(node, _)| placement.contains(node) || with_receipts.contains(node));
        Ok(copies
            .map(|(node, holder)| CopyReport {
                node,
                site: holder.site,
                country: holder.country,
                medium: holder.medium,
                is_off_site: holder.off_site,
                is_placed: placement.contains(&node),
                has_receipt: with_receipts.contains(&node),
                chunks: 0,
                good: 0,
                bad: 0,
                unknown: 0,
            })
            .collect())
    }

    async fn verify_content_and_copies(
        &self,
        authorized: &AuthorizedImage,
        content: &ImageContent,
        copies: &mut [CopyReport],
    ) -> Result<bool> {
        let nonce: [u8; 32] = random(&*self.shared.parts.entropy);
        let holders = self.holders_of(&authorized.row)?;
        let original = self.manifest_chunks(&authorized.row)?;
        let parts = rows::parts(&**self.requests().state(), authorized.row.upload, None, PAGE_ROWS_MAX)?;
        let small = parts.into_iter().filter(|(part, _)| *part == PART_OF_THUMBNAIL);
        let small: Vec<ChunkId> = small.flat_map(|(_, part)| part.chunks).map(|entry| entry.chunk).collect();
        let mut sha256 = Sha256::new();
        let mut is_intact = true;
        let all: Vec<(ChunkId, bool)> =
            original.into_iter().map(|id| (id, true)).chain(small.into_iter().map(|id| (id, false))).collect();
        for batch in all.chunks(CHALLENGE_CHUNKS_MAX) {
            // The holders are challenged before this node reads, so that a copy which the read heals does not count as present.
            let ids: Vec<ChunkId> = batch.iter().map(|(id, _)| *id).collect();
            let answers = self.challenge(&nonce, &ids, copies).await;
            let mut expected: BTreeMap<ChunkId, [u8; 32]> = BTreeMap::new();
            for (id, is_original) in batch {
                let Ok(frame) = self.fetch_chunk(*id, &holders).await else {
                    is_intact &= !is_original;
                    continue;
                };
                expected.insert(*id, possession_proof(&nonce, id, &frame));
                if *is_original {
                    match self.decrypt_chunk(authorized, frame).await {
                        Some(plaintext) => sha256.update(&plaintext),
                        None => is_intact = false,
                    }
                }
            }
            for (copy, answers) in copies.iter_mut().zip(answers) {
                for (id, answer) in ids.iter().zip(answers) {
                    copy.chunks += 1;
                    match (answer, expected.get(id)) {
                        (PossessionAnswer::Proof(proof), Some(expected)) if proof == *expected => copy.good += 1,
                        (PossessionAnswer::Proof(_), Some(_)) | (PossessionAnswer::None, _) => copy.bad += 1,
                        (PossessionAnswer::Proof(_), None) | (PossessionAnswer::ReadFailed, _) => copy.unknown += 1,
                    }
                }
            }
        }
        let found: [u8; 32] = sha256.finalize().into();
        Ok(is_intact && found.as_slice() == content.sha256)
    }

    async fn challenge(&self, nonce: &[u8; 32], ids: &[ChunkId], copies: &[CopyReport]) -> Vec<Vec<PossessionAnswer>> {
        let challenges = copies.iter().map(|copy| async move {
            let answers = match self.chunks().store() {
                _ if copy.node != self.node() => self.peers().challenge(copy.node, nonce, ids).await.ok(),
                Some(store) => challenge::answer_challenge(store, *nonce, ids.to_vec()).await.ok(),
                None => Some(vec![PossessionAnswer::None; ids.len()]),
            };
            answers.unwrap_or_else(|| vec![PossessionAnswer::ReadFailed; ids.len()])
        });
        futures_util::future::join_all(challenges).await
    }

    async fn decrypt_chunk(&self, authorized: &AuthorizedImage, frame: Bytes) -> Option<Bytes> {
        let cluster = self.requests().keyring().cluster();
        let owner = authorized.row.owner();
        let key = Arc::clone(&authorized.key);
        let opening = move || plantao_node_store::crypto::decrypt_chunk(cluster, owner, &key, frame.into()).ok();
        plantao_node_base::work::blocking(opening).await.ok()?
    }
}
