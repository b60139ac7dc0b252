//! `plantao archive attach`: opens the copy, has it fed, and tells the network and the operator what it holds.

use super::feed::feed_from_any;
use super::view::Reader;
use super::{Archives, PlaceArgs};
use crate::exit::Exit;
use crate::failure::Failure;
use crate::names::Subject;
use crate::output::told;
use crate::session::Session;
use crate::when;
use clap::Args;
use plantao_client::archive::{ArchiveCopy, OtherHistories, Place, Recheck};
use plantao_proto::admin::v1;
use plantao_text::archive::ArchiveSay;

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
    /// If the copy holds another history, such as a rehearsal's, set it aside; removes no file
    #[arg(long)]
    take_over: bool,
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
    let others = if args.take_over { OtherHistories::SetAside } else { OtherHistories::Refuse };
    let fed = feed_from_any(&mut copy, nodes, others, &bar, session).await;
    bar.finish_and_clear();
    let fed = fed?;
    let (node, catalog, progress) = (&fed.node, &fed.catalog, fed.progress);
    // The earlier of two clocks, so that neither can make young files look old.
    copy.prune(catalog, when::now_ms().min(catalog.head.until_ms)).await?;
    let holding = fed.check(&place, session.out.lang).await?;

    let held = v1::ArchiveCopy {
        id: copy.id().await?.to_wire(),
        place: place.to_string(),
        period: holding.periods.last().copied(),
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
    let reader = Reader::of(session);
    session.out.report(&holding.added_to(reader.attached(&held, progress), &reader))?;
    Ok(if progress.missing_chunks == 0 { Exit::Done } else { Exit::Partial })
}
