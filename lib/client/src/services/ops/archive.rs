//! Calls about a node's archive, backup copies and drills. Each call goes to one node, without retries.

use super::single_attempt::admin_calls;
use crate::connect::AdminNode;
use crate::error::Error;
use bytes::{Bytes, BytesMut};
use futures_util::future::BoxFuture;
use futures_util::{Stream, TryStreamExt as _};
use plantao_net::archive;
use plantao_net::archive::{ArchiveLocation, ArchiveSource, Catalog, FILE_BYTES_MAX, chunk_path};
use plantao_proto::admin::v1;
use plantao_proto::admin::v1::archive_service_client::ArchiveServiceClient;
use plantao_proto::refusal::localized_status;
use plantao_text::Phrase;
use std::time::Duration;
use tokio::sync::mpsc;
use tokio::time::{Instant, sleep, timeout};
use tokio_stream::wrappers::ReceiverStream;
use tonic::{Code, Status};

const POLL_INTERVAL: Duration = Duration::from_millis(250);
/// Timeout for calls that a node answers from memory.
const LOCAL_READ_TIMEOUT: Duration = Duration::from_secs(3);
/// Timeout for calls for which a node asks the leader first.
const ORDER_TIMEOUT: Duration = Duration::from_secs(25);
/// Timeout for one piece of a file. It exceeds the time for which a node may queue a piece on a rate-limited link.
const PIECE_TIMEOUT: Duration = Duration::from_secs(150);
const PIECE_BYTES: usize = 256 << 10;

admin_calls! {
    /// Returns the state of this node's archive, and the backup copies that the cluster knows.
    get_archive(GetArchiveRequest) -> GetArchiveResponse, LOCAL_READ_TIMEOUT;
    /// Makes the node archive everything up to now.
    flush_archive(FlushArchiveRequest) -> FlushArchiveResponse, ORDER_TIMEOUT;
    /// Lists the chunks of one page of images.
    list_image_chunks(ListImageChunksRequest) -> ListImageChunksResponse, ORDER_TIMEOUT;
    /// Lists one page of the chunks that this node lacks and could take from a backup copy, the most urgent first.
    list_missing_chunks(ListMissingChunksRequest) -> ListMissingChunksResponse, ORDER_TIMEOUT;
    /// Stores a chunk from a backup copy on the node.
    return_chunk(ReturnChunkRequest) -> ReturnChunkResponse, PIECE_TIMEOUT;
    /// Stops waiting for the images that a restore left on the copy. From then on, a chunk that no node has counts as lost.
    end_image_wait{EndImageWaitRequest} -> EndImageWaitResponse, ORDER_TIMEOUT;
    /// Accepts chunks as lost, so that they do not make later backups fail.
    give_up_chunks(GiveUpChunksRequest) -> GiveUpChunksResponse, ORDER_TIMEOUT;
    /// Records the content of a backup copy in the cluster, or forgets the copy.
    note_copy(NoteCopyRequest) -> NoteCopyResponse, ORDER_TIMEOUT;
    /// Records that a backup failed, or that a disk was plugged in or unplugged.
    note_copy_event(NoteCopyEventRequest) -> NoteCopyEventResponse, ORDER_TIMEOUT;
    /// Sets the status of the backup disk that the unit's web app shows.
    show_disk(ShowDiskRequest) -> ShowDiskResponse, LOCAL_READ_TIMEOUT;
    /// Begins a drill on this node.
    start_drill(StartDrillRequest) -> StartDrillResponse, ORDER_TIMEOUT;
    /// The newest drills, and when each scenario is due.
    list_drills(ListDrillsRequest) -> ListDrillsResponse, LOCAL_READ_TIMEOUT;
    /// The signed report of a drill.
    get_drill_report(GetDrillReportRequest) -> GetDrillReportResponse, ORDER_TIMEOUT;
}

impl AdminNode {
    /// Runs a trial restore: sends the files that `catalog` needs from `place` to this node, and returns the drill's result.
    ///
    /// # Errors
    /// The disk or bucket fails, or the node cannot run a drill now.
    pub async fn restore_on_trial(
        &self,
        place: &ArchiveLocation,
        catalog: &Catalog,
    ) -> Result<v1::Drill, archive::Error> {
        let mut client = ArchiveServiceClient::new(self.channel());
        let (sender, pieces) = mpsc::channel(8);
        let beginning = async {
            let mut answers = client.restore_on_trial(ReceiverStream::new(pieces)).await?.into_inner();
            let number = answers.message().await?.unwrap_or_default().number;
            let samples = answers.message().await?.unwrap_or_default().chunk_ids;
            Ok((answers, number, samples))
        };
        let begun = timeout(PIECE_TIMEOUT, beginning).await.unwrap_or_else(|_| Err(timed_out()));
        let (_open_call, number, samples) = begun.map_err(|status| self.status_to_error(&status))?;
        let samples = samples.iter().filter_map(|id| Some(chunk_path(id.as_ref().try_into().ok()?)));
        // A failed send is not an error: if the node has ended the drill, the drill's result gives the reason.
        let send = async |request| timeout(PIECE_TIMEOUT, sender.send(request)).await.is_ok_and(|sent| sent.is_ok());
        'files: for path in
            catalog.paths_for_latest_state().into_iter().chain(place.chunk_lists().await?).chain(samples)
        {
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

    /// Polls until a drill has a result, and returns the drill. The cluster abandons a drill after some hours.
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
            sleep(POLL_INTERVAL).await;
        }
    }
}

#[tonic::async_trait]
impl ArchiveSource for AdminNode {
    async fn read(&self, path: &str) -> Result<Option<Bytes>, archive::Error> {
        let mut client = ArchiveServiceClient::new(self.channel());
        let call = async {
            let pieces = client.read_archive_file(v1::ReadArchiveFileRequest { path: path.to_owned() }).await?;
            Ok(pieces.into_inner().map_ok(|piece| piece.piece))
        };
        receive_file(call).await.map_err(|status| self.status_to_error(&status).into())
    }
}

/// Joins the pieces of a file that a node sends; `None` if the node does not have it.
///
/// # Errors
/// The call fails or stalls, or the file exceeds the size limit of archive files.
pub async fn receive_file<S: Stream<Item = Result<Bytes, Status>> + Unpin>(
    call: impl Future<Output = Result<S, Status>>,
) -> Result<Option<Bytes>, Status> {
    let timed_out = |_| timed_out();
    let mut pieces = timeout(ORDER_TIMEOUT, call).await.map_err(timed_out)??;
    let mut file = BytesMut::new();
    while file.len() as u64 <= FILE_BYTES_MAX {
        match timeout(PIECE_TIMEOUT, pieces.try_next()).await.map_err(timed_out)? {
            Ok(Some(piece)) => file.extend_from_slice(&piece),
            Ok(None) => return Ok(Some(file.freeze())),
            Err(status) if status.code() == Code::NotFound => break,
            Err(status) => return Err(status),
        }
    }
    Ok(None)
}

fn timed_out() -> Status {
    localized_status(tonic::Code::DeadlineExceeded, Phrase("service-no-answer-in-time"))
}
