//! `plantao archive attach`: from which node a copy is fed, and what happens when that node fails. How files get to the copy
//! is `plantao_client::archive`'s.

use super::view::Reader;
use super::{Archives, PlaceArgs};
use crate::exit::Exit;
use crate::failure::Failure;
use crate::names::Subject;
use crate::output::told;
use crate::session::Session;
use crate::when;
use clap::Args;
use indicatif::ProgressBar;
use plantao_client::AdminNode;
use plantao_client::archive::{ArchiveCopy, Catalog, Error, Place, Progress, Recheck};
use plantao_proto::admin::v1::{self, ArchiveState, GetArchiveResponse};
use plantao_text::archive::ArchiveSay;
use std::time::Duration;

/// A node replaces a file that it finds damaged, and removes those that expire during a long copy.
const TRIES_PER_NODE: usize = 3;
/// Each flush waits 15 s for a snapshot; together they wait ten minutes.
const FLUSHES_MAX: usize = 40;
const FLUSH_PAUSE: Duration = Duration::from_millis(250);

/// Where to, and from where.
#[derive(Debug, Args)]
pub(crate) struct AttachArgs {
    #[command(flatten)]
    to: PlaceArgs,
    /// Copy from this node; default: the one that fed this copy last, else the first that answers
    #[arg(long, value_name = "NODE")]
    node: Option<String>,
    /// Also read what the copy has already, and replace damaged files
    #[arg(long)]
    verify: bool,
}

pub(super) async fn run(args: AttachArgs, session: &Session) -> Result<Exit, Failure> {
    let nodes = Archives::ask(session).await?.only(args.node.as_deref())?.nodes;
    let is_bucket = args.to.place.starts_with("s3://");
    if !is_bucket {
        // One level only: a missing parent is a disk that is not mounted. Opening the place reports any failure.
        let _ = std::fs::create_dir(&args.to.place);
    }
    let place = Place::open(&args.to.place)?;
    let mut copy =
        ArchiveCopy::open(place.clone(), if args.verify { Recheck::Content } else { Recheck::Names }).await?;
    let bar = session.out.progress(0, "{wide_bar} {bytes}/{total_bytes} {eta}");
    let fed = feed_from_any(&mut copy, nodes, &bar, session).await;
    bar.finish_and_clear();
    let (node, catalog, progress) = fed?;
    // The earlier of two clocks, so that neither can make young files look old.
    copy.prune(&catalog, when::now_ms().min(catalog.head.until_ms)).await?;

    let held = v1::ArchiveCopy {
        id: copy.id().await?.to_wire(),
        place: place.to_string(),
        period: catalog.periods().last().map(|last| v1::ArchivePeriod { from_ms: last.from_ms, to_ms: last.to_ms }),
        bytes: progress.held_bytes,
        missing_chunks: progress.missing_chunks,
        seen_ms: when::now_ms(),
        overdue: false,
    };
    // A network without a majority, or in the middle of an upgrade, needs its copy most.
    if let Err(error) = node.note_copy(v1::NoteCopyRequest { copy: Some(held.clone()), forget: false }).await {
        let why = told(&Failure::of_order(error), session.out.lang, &Subject::default());
        session.out.line(&ArchiveSay::NotNoted { why: why.trim_end() }.say(session.out.lang));
    }
    session.out.report(&Reader::of(session).attached(&held, progress))?;
    Ok(if progress.missing_chunks == 0 { Exit::Done } else { Exit::Partial })
}

/// Each node has a series of its own, so another node than last time means copying all rows again.
async fn feed_from_any(
    copy: &mut ArchiveCopy,
    mut nodes: Vec<(AdminNode, GetArchiveResponse)>,
    bar: &ProgressBar,
    session: &Session,
) -> Result<(AdminNode, Catalog, Progress), Failure> {
    let last = copy.newest().map(|catalog| catalog.head.grant.node);
    nodes.sort_by_key(|(_, one)| (!one.has_leader, Some(one.node_id) != last, !one.unsealed));
    let mut first_error = None;
    for (node, archive) in nodes {
        bar.set_length(archive.bytes + archive.image_bytes);
        for _ in 0..TRIES_PER_NODE {
            match feed(copy, &node, &archive.node_name, bar, session).await {
                Ok(Some((catalog, progress))) => return Ok((node, catalog, progress)),
                Ok(None) => break,
                Err(error @ (Error::Damaged { .. } | Error::Node(_))) => first_error = first_error.or(Some(error)),
                Err(error) => return Err(error.into()),
            }
        }
    }
    Err(first_error.map_or(Failure::NoArchive, Failure::from))
}

/// `None` if the node's archive does not follow its log.
async fn feed(
    copy: &mut ArchiveCopy,
    node: &AdminNode,
    name: &str,
    bar: &ProgressBar,
    session: &Session,
) -> Result<Option<(Catalog, Progress)>, Error> {
    let Some(flushed) = flush(node, name, session).await? else { return Ok(None) };
    let catalog = Catalog::load(node, &flushed.series, &flushed.head).await?;
    let on_progress = |progress: Progress| bar.set_position(progress.held_bytes);
    copy.add_files(&catalog, node, &on_progress).await?;
    // Listed after the head was made, so they include every image of its rows.
    let mut request = v1::ListImageChunksRequest::default();
    loop {
        let page = node.list_image_chunks(request).await?;
        let ids: Vec<[u8; 32]> = page.chunk_ids.iter().filter_map(|id| id.as_ref().try_into().ok()).collect();
        copy.add_chunks(&ids, node, &on_progress).await?;
        if page.next_page_token.is_empty() {
            break;
        }
        request = v1::ListImageChunksRequest { page_token: page.next_page_token };
    }
    let progress = copy.commit(&catalog).await?;
    Ok(Some((catalog, progress)))
}

async fn flush(node: &AdminNode, name: &str, session: &Session) -> Result<Option<v1::FlushArchiveResponse>, Error> {
    for nth in 0..FLUSHES_MAX {
        let flushed = node.flush_archive(v1::FlushArchiveRequest {}).await?;
        if flushed.complete || !matches!(flushed.state(), ArchiveState::Starting | ArchiveState::Running) {
            return Ok(flushed.complete.then_some(flushed));
        }
        if nth == 0 && !session.out.quiet {
            session.out.line(&ArchiveSay::Preparing { node: name }.say(session.out.lang));
        }
        tokio::time::sleep(FLUSH_PAUSE).await;
    }
    Ok(None)
}
