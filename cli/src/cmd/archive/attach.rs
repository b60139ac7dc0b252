//! `plantao backup attach`: opens the copy, has it fed, and tells the network and the operator what it holds.

use super::feed::feed_from_any;
use super::identity::{self, Identity};
use super::outboxes::{self, Outboxes};
use super::target::{self, Remembered};
use super::view::Reader;
use super::{Archives, PlaceArgs, naming, record};
use crate::exit::Exit;
use crate::failure::Failure;
use crate::names::Subject;
use crate::output::told;
use crate::residence::{self, CountryArgs, Question};
use crate::session::Session;
use crate::when;
use clap::Args;
use plantao_client::AdminNode;
use plantao_client::archive::{ArchiveCopy, Error, Label, OtherHistories, Place, Recheck};
use plantao_client::country::Country;
use plantao_proto::admin::v1::{self, CopyKind, GetArchiveResponse};
use plantao_proto::public::v1::declare_country_request::Place as Declared;
use plantao_text::archive::ArchiveSay;
use plantao_text::disks as say;
use serde_json::json;
use std::path::Path;

/// Where to, and from where.
#[derive(Debug, Args)]
pub(crate) struct AttachArgs {
    #[command(flatten)]
    to: PlaceArgs,
    /// The name to write on the disk; default: the one that it has, or its label
    #[arg(long, value_name = "NAME", value_parser = naming::parse)]
    name: Option<String>,
    /// Copy from this node; default: the same as last time, else the first that answers
    #[arg(long, value_name = "NODE")]
    node: Option<String>,
    /// Also verify the files that the backup already has, and replace damaged ones
    #[arg(long)]
    verify: bool,
    /// If the backup holds another timeline, such as that of a trial restore, set it aside; removes no file
    #[arg(long)]
    take_over: bool,
    /// Accept a plain folder on this computer's own disk where a disk is expected
    #[arg(long)]
    folder: bool,
    #[command(flatten)]
    country: CountryArgs,
}

/// One run on a place that was accepted.
pub(super) struct Job<'a> {
    /// The directory or bucket to open.
    pub(super) place: &'a str,
    /// How the network is to record it.
    pub(super) target: v1::ArchiveCopy,
    /// A name that the operator gives it now.
    pub(super) name: Option<&'a str>,
    pub(super) recheck: Recheck,
    pub(super) others: OtherHistories,
    pub(super) pruning: Pruning,
    /// The answer of the node that knows most.
    pub(super) network: &'a GetArchiveResponse,
}

/// Whether a run removes old history from the copy.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Pruning {
    Expired,
    Never,
}

/// A run that reached its end.
pub(super) struct Updated {
    pub(super) held: v1::ArchiveCopy,
    pub(super) is_recorded: bool,
    pub(super) exit: Exit,
}

pub(super) async fn run(args: AttachArgs, session: &Session) -> Result<Exit, Failure> {
    let archives = Archives::ask(session).await?;
    let network = archives.best_informed().clone();
    let nodes = archives.only(args.node.as_deref())?.nodes;
    let (target, remembered) = (target::describe(&args.to.place), Remembered::load(session));
    target::check_not_nested(&target)?;
    if !args.folder {
        target::check_mounted(&target, &[network.copies.as_slice(), &remembered.disks].concat())?;
    }
    let country = choose_country(&args.country, &target, &network, session).await?;
    if target.kind() != CopyKind::Bucket {
        // One level only: a missing parent is a disk that is not mounted. Opening the place reports any failure.
        let _ = std::fs::create_dir(&args.to.place);
    }
    let recheck = if args.verify { Recheck::Content } else { Recheck::Names };
    let others = if args.take_over { OtherHistories::SetAside } else { OtherHistories::Refuse };
    let (place, name) = (&args.to.place, args.name.as_deref());
    let job = Job { place, target, name, recheck, others, pruning: Pruning::Expired, network: &network };
    let Updated { held, is_recorded, exit } = update(job, nodes, session).await?;
    if held.kind() == CopyKind::Folder {
        remembered.remove(|disk| Path::new(&held.place).starts_with(&disk.mount_point));
    } else if is_recorded {
        remembered.remove(|disk| disk.id == held.id);
    } else {
        remembered.add(&held);
    }
    match &country {
        Some(country) if is_recorded => residence::confirm(Declared::CopyId(held.id), country, session).await,
        Some(country) => residence::confirm_later(&Declared::CopyId(held.id), country, session),
        None => {}
    }
    Ok(exit)
}

/// A person is asked only before the first attachment of a place that can leave this computer.
async fn choose_country(
    args: &CountryArgs,
    target: &v1::ArchiveCopy,
    network: &GetArchiveResponse,
    session: &Session,
) -> Result<Option<Country>, Failure> {
    let question = if !args.is_given() {
        let is_asked = session.may_ask() && network.has_leader && target.kind() != CopyKind::Folder;
        if is_asked && identity::is_new(target, &network.copies).await { Question::Ask } else { Question::Skip }
    } else if network.has_leader || identity::is_new(target, &network.copies).await {
        Question::Skip
    } else {
        // A script repeats its flags every night, and a network without a majority needs that copy most.
        return Ok(None);
    };
    args.choose(&target.place, question, session).await
}

/// Brings the place up to date, prints the report, and tells the network of success and of failure.
pub(super) async fn update(
    job: Job<'_>,
    nodes: Vec<(AdminNode, GetArchiveResponse)>,
    session: &Session,
) -> Result<Updated, Failure> {
    let known = &job.network.copies;
    let writers: Vec<_> = nodes.iter().filter(|(_, one)| one.has_leader).map(|(node, _)| node.clone()).collect();
    // A bucket that does not answer cannot give its id.
    let has_this_name = |copy: &&v1::ArchiveCopy| copy.place.trim_end_matches('/') == job.place.trim_end_matches('/');
    let buckets = known.iter().filter(|copy| copy.kind() == CopyKind::Bucket);
    let mut tracked = buckets.filter(has_this_name).max_by_key(|copy| copy.seen_ms);
    let updating = async {
        let place = Place::open(job.place)?;
        // Names and lengths would call it whole again.
        let recheck = if record::is_damaged(&place, known).await { Recheck::Content } else { job.recheck };
        let opened = match ArchiveCopy::open(place.clone(), recheck).await {
            Err(error) if place.is_bucket() => return Err(Failure::from(error)),
            // A disk that cannot be opened may still give its id.
            opened => opened,
        };
        let identity = identity::recognise(&place, &job.target, known).await?;
        if let Identity::Same(id) = identity {
            tracked = known.iter().find(|copy| copy.id == id.to_wire());
        }
        write(&job, &place, opened?, identity, nodes, session).await
    };
    let updated = Box::pin(updating).await;
    match (&updated, tracked) {
        // These say nothing about the copy.
        (Err(Failure::Archive(Error::InUse { .. }) | Failure::Output(_) | Failure::OutputClosed), _) => {}
        (Err(Failure::BadValue { field: "--name", .. }), _) => {}
        (Err(failure), Some(copy)) if failure.exit() != Exit::Denied => {
            record::failed(&writers, copy, failure, session).await
        }
        _ => {}
    }
    updated
}

async fn write(
    job: &Job<'_>,
    place: &Place,
    mut copy: ArchiveCopy,
    identity: Identity,
    nodes: Vec<(AdminNode, GetArchiveResponse)>,
    session: &Session,
) -> Result<Updated, Failure> {
    let (before, known_id) = (place.label().await?, if let Identity::Same(id) = identity { Some(id) } else { None });
    let name = naming::choose((known_id, &job.target), (job.name, before.name.clone()), &job.network.copies)?;
    let asked = Vec::from_iter(nodes.iter().map(|(node, _)| node.clone()));
    let delivered = outboxes::delivered(place, &asked).await?;
    let bar = session.out.progress(0, "{wide_bar} {bytes}/{total_bytes} {eta}");
    let fed = feed_from_any(&mut copy, nodes, job.others, &bar, session).await;
    bar.finish_and_clear();
    let fed = fed?;
    let (node, catalog, progress) = (&fed.node, &fed.catalog, fed.progress);
    let id = match identity {
        Identity::Same(id) => id,
        Identity::New | Identity::Duplicate => place.assign_copy_id().await?,
    };
    let papers = job.network.papers.iter().map(|paper| (paper.number, paper.made_ms)).collect();
    place.put_label(&Label { name: name.clone(), papers }).await?;
    if job.pruning == Pruning::Expired {
        // The earlier of two clocks, so that neither can make young files look old.
        copy.prune(catalog, when::now_ms().min(catalog.head.until_ms)).await?;
    }
    let keys_from_ms = copy.keys_from_ms().await?;
    let holding = fed.check(place, session.out.lang).await?;
    let delivered = if progress.missing_chunks == 0 { delivered.as_slice() } else { &[] };
    let outboxes = Outboxes::update(place, &asked, delivered, session.out.lang).await?;

    let mut held = v1::ArchiveCopy {
        id: id.to_wire(),
        period: holding.periods.last().copied(),
        bytes: progress.held_bytes,
        missing_chunks: progress.missing_chunks,
        seen_ms: when::now_ms(),
        keys_from_ms: keys_from_ms.unwrap_or_default(),
        name: name.clone().unwrap_or_default(),
        paper: catalog.head.paper(),
        ..job.target.clone()
    };
    // A network without a majority needs its copy most.
    let recorded = record::attached(node, &held).await;
    let is_outage = recorded.as_ref().is_err_and(|failure| matches!(failure.exit(), Exit::NoLeader | Exit::Unknown));
    if is_outage {
        session.out.line(&say::not_noted_in_outage(session.out.lang));
    } else if let Err(failure) = &recorded {
        let why = told(failure, session.out.lang, &Subject::default());
        session.out.line(&ArchiveSay::NotNoted { why: why.trim_end() }.say(session.out.lang));
    }
    held.automatic = recorded.is_ok() && !held.volume.is_empty();
    super::bucket::warn(&place.protect(when::now_ms().min(catalog.head.until_ms)).await, session);
    let reader = Reader::of(session);
    let mut report = reader.attached(&held, progress, job.network);
    if (is_outage || !outboxes.lacking.is_empty()) && progress.missing_chunks == 0 {
        report.table.footer[0] = plantao_text::outbox::written_without_all(session.out.lang);
    }
    report.table.footer.splice(..0, outboxes.lines);
    report.head.insert("outbox_requests".to_owned(), outboxes.copied.into());
    report.head.insert("outboxes_lacking".to_owned(), json!(outboxes.lacking));
    let mut report = holding.added_to(report, &reader);
    report.table.footer.extend((identity == Identity::Duplicate).then(|| say::clone_found(session.out.lang)));
    let is_newly_named = name != before.name && held.kind() == CopyKind::Disk;
    report.table.footer.extend(is_newly_named.then(|| say::write_on_disk(session.out.lang, &held.name)));
    session.out.report(&report)?;
    let exit = if progress.missing_chunks == 0 && !outboxes.is_partial { Exit::Done } else { Exit::Partial };
    Ok(Updated { held, is_recorded: recorded.is_ok(), exit })
}
