//! `plantao backup restore-images`: sends a running node the chunks that it lacks, from disks or buckets.
//!
//! The chunks are encrypted and named by their digests, so the command needs no passphrase, and the node verifies each one.
//! The command keeps no state: a second run asks the node again which chunks are missing.
//!
//! Until the images have arrived, `status` warns, and the leader declares no file of a computer's backup lost.

use super::NodeArchives;
use crate::exit::Exit;
use crate::failure::{Failure, Result};
use crate::output::{Report, Table};
use crate::session::Session;
use clap::Args;
use futures_util::{StreamExt as _, stream};
use plantao_client::AdminNode;
use plantao_json::object;
use plantao_messages::{Lang, say};
use plantao_net::archive;
use plantao_net::archive::{ArchiveLocation, ArchiveSource as _, SeriesListing, chunk_path};
use plantao_net::system::shell::shell_word;
use plantao_proto::admin::v1::{GiveUpChunksRequest, ListMissingChunksRequest, MissingChunk, ReturnChunkRequest};
use plantao_text::{Phrase, text};
use std::collections::HashSet;

/// Chunks in flight: one chunk is read while the node syncs the others.
const CHUNKS_AT_ONCE: usize = 4;
/// Batch size when chunks are declared lost. The node asks all its peers for each chunk before it responds.
const LOST_CHUNKS_PER_REQUEST: usize = 32;

#[derive(Debug, Args)]
pub(crate) struct RestoreImagesArgs {
    #[arg(value_name = "DIR", required = true, help = "help-archive-restore-images-places")]
    places: Vec<String>,
    #[arg(long, value_name = "NODE", help = "help-archive-restore-images-node")]
    node: Option<String>,
    #[arg(long, help = "help-archive-restore-images-accept-loss")]
    accept_loss: bool,
}

/// The result of a run, counted in chunks.
#[derive(Clone, Copy, Default)]
pub(crate) struct RestoredChunks {
    pub(crate) chunks: u64,
    pub(crate) bytes: u64,
    /// Chunks that no backup copy has intact.
    pub(crate) missing: u64,
    /// The operator has accepted the loss of the missing chunks.
    pub(crate) is_loss_accepted: bool,
}

pub(super) async fn run(args: RestoreImagesArgs, session: &Session) -> Result<Exit> {
    let places = args.places.iter().map(|name| ArchiveLocation::open(name)).collect::<Result<Vec<_>, _>>()?;
    let mut nodes = NodeArchives::fetch(session).await?.retain_node(args.node.as_deref())?.nodes;
    nodes.sort_by_key(|(_, one)| (!one.unsealed, std::cmp::Reverse(one.image_backlog_bytes), one.node_id));
    let (node, about) = nodes.swap_remove(0);
    for place in &places {
        check_copy_of_this_cluster(place, &about.first_network_key).await?;
    }
    let (chunks, booked) = fetch_missing_chunks(&node).await?;
    let total_bytes = chunks.iter().map(|chunk| u64::from(chunk.bytes)).sum();
    let bar = session.out.progress_bar(total_bytes, "{wide_bar} {bytes}/{total_bytes} {eta}");
    let mut sent = stream::iter(&chunks).map(|chunk| send_chunk(&node, &places, chunk)).buffered(CHUNKS_AT_ONCE);
    let mut restored = RestoredChunks { is_loss_accepted: args.accept_loss, ..RestoredChunks::default() };
    let mut lost = Vec::new();
    for chunk in &chunks {
        match sent.next().await.transpose()?.flatten() {
            Some(bytes) => (restored.chunks, restored.bytes) = (restored.chunks + 1, restored.bytes + bytes),
            None => lost.push(chunk.id.clone()),
        }
        restored.missing = lost.len() as u64;
        bar.set_position(restored.bytes);
        if restored.chunks == booked && restored.missing == 0 {
            bar.suspend(|| session.note(text!("backup-booked-images-here")));
        }
    }
    bar.finish_and_clear();
    let is_done = restored.missing == 0 || args.accept_loss;
    for ids in lost.chunks(LOST_CHUNKS_PER_REQUEST).filter(|_| args.accept_loss) {
        node.give_up_chunks(GiveUpChunksRequest { ids: ids.to_vec() }).await.map_err(Failure::from_admin_error)?;
    }
    if is_done && about.awaits_images {
        node.end_image_wait().await.map_err(Failure::from_admin_error)?;
    }
    session.out.print_report(&restore_report(session.out.lang, &about.node_name, &args.places[0], restored))?;
    Ok(if is_done { Exit::Done } else { Exit::Integrity })
}

/// Refuses an empty mount point and another cluster's copy, which would look like a copy that has lost everything.
async fn check_copy_of_this_cluster(place: &ArchiveLocation, first_key: &str) -> Result<(), archive::Error> {
    if place.list("archive").await?.is_empty() {
        return Err(place.no_archive_error());
    }
    // A node that is still preparing its archive names no key.
    let is_foreign = |key: String| !first_key.is_empty() && key != first_key;
    let catalogs = SeriesListing::read_from(place).await?.catalogs;
    if catalogs.iter().any(|catalog| is_foreign(catalog.head.original_cluster_key().to_string())) {
        return Err(archive::Error::Foreign { location: place.to_string() });
    }
    Ok(())
}

/// Returns the distinct missing chunks, the most urgent first, and how many of them belong to booked patients.
async fn fetch_missing_chunks(node: &AdminNode) -> Result<(Vec<MissingChunk>, u64)> {
    let mut chunks = Vec::new();
    let mut booked = 0;
    let mut seen = HashSet::new();
    let mut page_token = Default::default();
    loop {
        let page = node.list_missing_chunks(ListMissingChunksRequest { page_token }).await?;
        chunks.extend(page.chunks.into_iter().filter(|chunk| seen.insert(chunk.id.clone())));
        if page.of_booked_patients {
            booked = chunks.len() as u64;
        }
        page_token = page.next_page_token;
        if page_token.is_empty() {
            return Ok((chunks, booked));
        }
    }
}

/// Sends a chunk to the node, and returns its size, or `None` if no location has the chunk intact.
async fn send_chunk(node: &AdminNode, places: &[ArchiveLocation], chunk: &MissingChunk) -> Result<Option<u64>> {
    let id =
        chunk.id[..].try_into().map_err(|_| plantao_client::Error::Protocol(Phrase("cli-id-wrong-length").local()))?;
    for place in places {
        let content = place.read(&chunk_path(id)).await?.filter(|content| content.len() == chunk.bytes as usize);
        if let Some(content) = content
            && node.return_chunk(ReturnChunkRequest { id: chunk.id.clone(), content }).await?.intact
        {
            return Ok(Some(chunk.bytes.into()));
        }
    }
    Ok(None)
}

pub(crate) fn restore_report(lang: Lang, node: &str, place: &str, restored: RestoredChunks) -> Report {
    let RestoredChunks { chunks, bytes, missing, is_loss_accepted } = restored;
    let verdict = match missing {
        0 => say!(lang, "backup-all-images-here", node),
        chunks if is_loss_accepted => say!(lang, "backup-images-given-up", chunks),
        chunks => say!(lang, "backup-images-not-on-copy", chunks, place = &shell_word(place)),
    };
    let mut footer = vec![say!(lang, "backup-images-returned", chunks, bytes)];
    footer.extend(verdict.lines().map(str::to_owned));
    let item = object! { node: &str = node, chunks: u64 = chunks, bytes: u64 = bytes, missing_chunks: u64 = missing };
    let table = Table::from_fields(lang, vec![(Phrase("node"), node.into())]).with_footer(footer);
    Report::one("archive_images", "images", item, table)
}
