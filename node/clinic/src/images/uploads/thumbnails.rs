//! Makes the thumbnail of a new image. It runs beside the upload, reads the upload's chunks, and encrypts the result as one more
//! chunk. `chunks::thumbnail` does the decoding and scaling.

use super::copies::THUMBNAIL;
use super::session::{UploadReceiveState, UploadSession};
use crate::images::{Images, content_type};
use plantao_node_base::work;
use plantao_node_rules::clinic::images::MediaType;
use plantao_node_store::chunks::thumbnail::SOURCE_BYTES_MAX;
use plantao_node_store::crypto::{EncryptedChunk, decrypt_chunk, encrypt_chunk};
use std::sync::Arc;
use std::time::Duration;
use tokio::time::{Instant, timeout};

/// How long an image waits for its thumbnail, which is a convenience. The time includes the wait for the one worker, so it
/// must allow for a few photographs that arrive together.
pub(crate) const THUMBNAIL_TIME_MAX: Duration = Duration::from_secs(8);

impl Images {
    pub(crate) fn makes_thumbnail(&self, bytes: u64, media_type: MediaType) -> bool {
        bytes <= SOURCE_BYTES_MAX as u64 && self.thumbnailer().can_decode(content_type(media_type))
    }

    /// Starts making the thumbnail once the whole image has arrived.
    pub(super) fn start_thumbnail(&self, session: &Arc<UploadSession>, intake: &mut UploadReceiveState) {
        let is_wanted = self.makes_thumbnail(session.row.bytes, session.row.media_type);
        let is_there = session.with_copies(|copies| copies.chunk_entry(THUMBNAIL).is_some());
        if intake.whole.is_some() && intake.thumbnail.is_none() && is_wanted && !is_there {
            let (images, session) = (self.clone(), Arc::clone(session));
            intake.thumbnail = Some(work::spawn(async move {
                if let Ok(Some(sealed)) = timeout(THUMBNAIL_TIME_MAX, make_thumbnail(&images, &session)).await
                    && !session.is_committed()
                {
                    session.queue_chunk(THUMBNAIL, sealed);
                }
            }));
        }
    }
}

/// Waits for the upload's thumbnail task, if it has one.
pub(super) async fn wait_for_thumbnail(intake: &mut UploadReceiveState) {
    if let Some(task) = intake.thumbnail.take() {
        // A failure is ignored, because the thumbnail is optional.
        let _ = task.await;
    }
}

/// Reads the image back and scales it down. Returns `None` on any failure, because the thumbnail is optional.
async fn make_thumbnail(images: &Images, session: &Arc<UploadSession>) -> Option<EncryptedChunk> {
    let deadline = Instant::now() + THUMBNAIL_TIME_MAX;
    let cluster = images.requests().keyring().cluster();
    let owner = session.row.owner();
    let mut making = images.thumbnailer().acquire_permit().await.ok()?.spawn_process().ok()?;
    for place in 0..session.chunk_count() {
        if !session.wait_until(deadline, |copies| !copies.holders_of(place).is_empty()).await {
            return None;
        }
        let (entry, holders) = session.with_copies(|copies| (copies.chunk_entry(place), copies.holders_of(place)));
        let frame = images.fetch_chunk(entry?.chunk, &holders).await.ok()?;
        let key = Arc::clone(&session.key);
        let opening = move || decrypt_chunk(cluster, owner, &key, frame.into()).ok();
        making.write_image_bytes(&work::blocking(opening).await.ok()??).await.ok()?;
    }
    let thumbnail = making.finish().await.ok()?;
    let key = Arc::clone(&session.key);
    work::blocking(move || encrypt_chunk(cluster, owner, &key, &thumbnail)).await.ok()
}
