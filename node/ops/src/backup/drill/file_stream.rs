//! The call through which a backup sends the files of its disk for a trial restore. The node need not see that disk.

use super::{DrillError, Result};
use plantao_net::archive::{ArchiveLocation, FILE_BYTES_MAX, is_read_by_a_restore, parse_chunk_path};
use plantao_proto::admin::v1::{RestoreOnTrialRequest, RestoreOnTrialResponse};
use plantao_text::Phrase;
use std::time::Duration;
use tokio::sync::mpsc;
use tokio::time::{Instant, timeout};
use tonic::Streaming;

/// A slow disk may take this long for one piece.
const PIECE_TIME_MAX: Duration = Duration::from_secs(150);
const STREAM_ENDED_EARLY: DrillError = DrillError::Stopped(Phrase("drill-files-stopped"));

/// Both directions of the streaming call, which stays open until this value is dropped.
pub struct BackupFileStream {
    /// Pieces of files from the backup.
    pub pieces: Streaming<RestoreOnTrialRequest>,
    /// Responses to the backup.
    pub responses: mpsc::UnboundedSender<RestoreOnTrialResponse>,
}

impl BackupFileStream {
    /// Sends the drill's number to the backup. If the backup has disconnected, [`Self::receive_files`] notices that.
    pub(super) fn send_drill_number(&self, number: u32) {
        let _ = self.responses.send(RestoreOnTrialResponse { number, chunk_ids: Vec::new() });
    }

    /// Requests `chunks`, and stores all received files in `stage`. Returns the time taken by the chunks, which arrive last.
    pub(super) async fn receive_files(mut self, stage: &ArchiveLocation, chunks: Vec<[u8; 32]>) -> Result<Duration> {
        let chunk_ids = chunks.iter().map(|id| id.to_vec().into()).collect();
        self.responses.send(RestoreOnTrialResponse { number: 0, chunk_ids }).map_err(|_| STREAM_ENDED_EARLY)?;
        let mut file = Vec::new();
        let mut rows_ended = Instant::now();
        while let Ok(Ok(Some(next))) = timeout(PIECE_TIME_MAX, self.pieces.message()).await {
            if next.done {
                return Ok(rows_ended.elapsed());
            }
            file.extend_from_slice(&next.piece);
            if file.len() as u64 > FILE_BYTES_MAX || !(next.path.is_empty() || is_read_by_a_restore(&next.path)) {
                break;
            }
            if !next.path.is_empty() {
                stage.write(&next.path, std::mem::take(&mut file).into()).await?;
                if parse_chunk_path(&next.path).is_none() {
                    rows_ended = Instant::now();
                }
            }
        }
        Err(STREAM_ENDED_EARLY)
    }
}
