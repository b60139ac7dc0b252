//! A node's archive, its copies and the drills. Each call asks one node, once.

use super::once::admin_calls;
use crate::archive::{self, Catalog, FILE_BYTES_MAX, Files, Place, chunk_path};
use crate::connect::AdminNode;
use crate::error::Error;
use bytes::{Bytes, BytesMut};
use futures_util::future::BoxFuture;
use futures_util::{Stream, TryStreamExt as _};
use plantao_message::Phrase;
use plantao_proto::admin::v1;
use plantao_proto::admin::v1::archive_service_client::ArchiveServiceClient;
use plantao_proto::refusal::worded_status;
use std::time::Duration;
use tokio::sync::mpsc;
use tokio::time::{Instant, sleep, timeout};
use tokio_stream::wrappers::ReceiverStream;
use tonic::{Code, Status};

const LOOK_EVERY: Duration = Duration::from_millis(250);
/// For a node that answers from its memory.
const LOOK_TIMEOUT: Duration = Duration::from_secs(3);
/// For a node that asks the leader first.
const ORDER_TIMEOUT: Duration = Duration::from_secs(25);
/// Longer than a node lets a piece wait for its turn on a capped link.
const PIECE_TIMEOUT: Duration = Duration::from_secs(150);
const PIECE_BYTES: usize = 256 << 10;

admin_calls! {
    /// What this node has archived, and the copies that the network knows.
    get_archive(GetArchiveRequest) -> GetArchiveResponse, LOOK_TIMEOUT;
    /// Has the node archive everything up to now.
    flush_archive(FlushArchiveRequest) -> FlushArchiveResponse, ORDER_TIMEOUT;
    /// The chunks of a page of images.
    list_image_chunks(ListImageChunksRequest) -> ListImageChunksResponse, ORDER_TIMEOUT;
    /// One page of the chunks that this node could take from a copy, the most urgent first.
    list_missing_chunks(ListMissingChunksRequest) -> ListMissingChunksResponse, ORDER_TIMEOUT;
    /// Stores a chunk from a copy.
    return_chunk(ReturnChunkRequest) -> ReturnChunkResponse, PIECE_TIMEOUT;
    /// Ends the wait for the images that a restore has left on the copy.
    end_image_wait{EndImageWaitRequest} -> EndImageWaitResponse, ORDER_TIMEOUT;
    /// Accepts that chunks are lost, so that they fail no later backup.
    give_up_chunks(GiveUpChunksRequest) -> GiveUpChunksResponse, ORDER_TIMEOUT;
    /// Records what a copy holds, or forgets it.
    note_copy(NoteCopyRequest) -> NoteCopyResponse, ORDER_TIMEOUT;
    /// Records that a backup failed, or that a disk was plugged in or unplugged.
    note_copy_event(NoteCopyEventRequest) -> NoteCopyEventResponse, ORDER_TIMEOUT;
    /// Sets what the unit's page says about the backup disk.
    show_disk(ShowDiskRequest) -> ShowDiskResponse, LOOK_TIMEOUT;
    /// Begins a drill on this node.
    start_drill(StartDrillRequest) -> StartDrillResponse, ORDER_TIMEOUT;
    /// The newest drills, and when each scenario is due.
    list_drills(ListDrillsRequest) -> ListDrillsResponse, LOOK_TIMEOUT;
    /// The signed report of a drill.
    get_drill_report(GetDrillReportRequest) -> GetDrillReportResponse, ORDER_TIMEOUT;
}

impl AdminNode {
    /// Reads from `place` what a restore of `catalog` needs, has this node restore from those files, and gives the result.
    ///
    /// # Errors
    /// The place fails, or the node cannot run a drill now.
    pub async fn restore_on_trial(&self, place: &Place, catalog: &Catalog) -> Result<v1::Drill, archive::Error> {
        let (mut client, (sender, pieces)) = (ArchiveServiceClient::new(self.channel()), mpsc::channel(8));
        let beginning = async {
            let mut answers = client.restore_on_trial(ReceiverStream::new(pieces)).await?.into_inner();
            let number = answers.message().await?.unwrap_or_default().number;
            let samples = answers.message().await?.unwrap_or_default().chunk_ids;
            Ok((answers, number, samples))
        };
        let begun = timeout(PIECE_TIMEOUT, beginning).await.unwrap_or_else(|_| Err(late()));
        let (_open_call, number, samples) = begun.map_err(|status| self.error(&status))?;
        let samples = samples.iter().filter_map(|id| Some(chunk_path(id.as_ref().try_into().ok()?)));
        // If the node has ended the drill, its result says why.
        let send = async |request| timeout(PIECE_TIMEOUT, sender.send(request)).await.is_ok_and(|sent| sent.is_ok());
        'files: for path in catalog.newest_paths().into_iter().chain(place.chunk_lists().await?).chain(samples) {
            let Some(mut rest) = place.read(&path).await? else { continue };
            while !rest.is_empty() {
                let piece = rest.split_to(rest.len().min(PIECE_BYTES));
                let path = if rest.is_empty() { path.clone() } else { String::new() };
                if !send(v1::RestoreOnTrialRequest { piece, path, done: false }).await {
                    break 'files;
                }
            }
        }
        send(v1::RestoreOnTrialRequest { done: true, ..Default::default() }).await;
        Ok(self.wait_for_drill(number).await?)
    }

    /// The result of a drill, once it has one. The network gives a drill up after some hours.
    pub async fn wait_for_drill(&self, number: u32) -> Result<v1::Drill, Error> {
        let mut answered = Instant::now();
        loop {
            match self.list_drills(v1::ListDrillsRequest {}).await {
                Ok(listed) => match listed.drills.into_iter().find(|drill| drill.number == number) {
                    Some(drill) if drill.verdict() != v1::DrillVerdict::Unspecified => return Ok(drill),
                    _ => answered = Instant::now(),
                },
                Err(error) if answered.elapsed() > ORDER_TIMEOUT => return Err(error),
                Err(_) => {}
            }
            sleep(LOOK_EVERY).await;
        }
    }
}

#[tonic::async_trait]
impl Files for AdminNode {
    async fn read(&self, path: &str) -> Result<Option<Bytes>, archive::Error> {
        let mut client = ArchiveServiceClient::new(self.channel());
        let call = async {
            let pieces = client.read_archive_file(v1::ReadArchiveFileRequest { path: path.to_owned() }).await?;
            Ok(pieces.into_inner().map_ok(|piece| piece.piece))
        };
        receive_file(call).await.map_err(|status| self.error(&status).into())
    }
}

/// Joins the pieces of a file that a node sends; `None` if the node does not have it.
///
/// # Errors
/// The call fails, stalls, or brings more than any file has.
pub async fn receive_file<S: Stream<Item = Result<Bytes, Status>> + Unpin>(
    call: impl Future<Output = Result<S, Status>>,
) -> Result<Option<Bytes>, Status> {
    let late = |_| late();
    let (mut pieces, mut file) = (timeout(ORDER_TIMEOUT, call).await.map_err(late)??, BytesMut::new());
    while file.len() as u64 <= FILE_BYTES_MAX {
        match timeout(PIECE_TIMEOUT, pieces.try_next()).await.map_err(late)? {
            Ok(Some(piece)) => file.extend_from_slice(&piece),
            Ok(None) => return Ok(Some(file.freeze())),
            Err(status) if status.code() == Code::NotFound => break,
            Err(status) => return Err(status),
        }
    }
    Ok(None)
}

fn late() -> Status {
    worded_status(tonic::Code::DeadlineExceeded, Phrase("service-no-answer-in-time"))
}
