//! `plantao backup attach`, which runs a backup. `backup auto` uses the same routine when a disk is plugged in.
//!
//! ```text
//! reread what is due ─► copy ─► read back ─► restore on trial, if due ─► delete expired files ─► record in the cluster
//! ```

use super::feed::{BackupResult, feed_from_any, judge};
use super::gauge::Gauge;
use super::identity::{self, Identity};
use super::outboxes::{self, Outboxes};
use super::target::{self, Remembered};
use super::trial::Trial;
use super::view::Reader;
use super::{Archives, PlaceArgs, departures, naming, record};
use crate::exit::Exit;
use crate::failure::Failure;
use crate::names::Subject;
use crate::output::told;
use crate::residence::{self, CountryArgs, Question};
use crate::session::Session;
use crate::when;
use clap::Args;
use plantao_client::AdminNode;
use plantao_client::archive::{ArchiveCopy, DAY_MS, Error, Label, OtherHistories, Place, Recheck};
use plantao_client::country::Country;
use plantao_client::shell::shell_word;
use plantao_proto::admin::v1::{self, CopyKind, GetArchiveResponse};
use plantao_proto::public::v1::declare_country_request::Place as Declared;
use plantao_proto::public::v1::{BackupProgress, backup_progress::Step};
use plantao_text::{Lang, say};
use serde_json::json;
use std::path::Path;
use tokio::sync::watch;

/// Where to, and from where.
#[derive(Debug, Args)]
pub(crate) struct AttachArgs {
    #[command(flatten)]
    to: PlaceArgs,
    #[arg(long, value_name = "NAME", value_parser = naming::parse, help = "help-archive-attach-name")]
    name: Option<String>,
    #[arg(long, value_name = "NODE", help = "help-archive-attach-node")]
    node: Option<String>,
    #[arg(long, help = "help-archive-attach-verify")]
    verify: bool,
    #[arg(long, help = "help-archive-attach-take-over")]
    take_over: bool,
    #[arg(long, help = "help-monthly-folder")]
    folder: bool,
    #[command(flatten)]
    country: CountryArgs,
}

/// One backup run to a location that has passed the checks.
pub(super) struct Job<'a> {
    /// The directory or bucket to open.
    pub(super) place: &'a str,
    /// The location as the cluster will record it.
    pub(super) target: v1::ArchiveCopy,
    /// A new name that the operator gives to the copy.
    pub(super) name: Option<&'a str>,
    pub(super) recheck: Recheck,
    pub(super) others: OtherHistories,
    /// Publishes the progress to the unit's web app.
    pub(super) page: Option<&'a watch::Sender<BackupProgress>>,
    /// The response of the most up-to-date node.
    pub(super) network: &'a GetArchiveResponse,
}

/// The result of a backup run that reached its end.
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
        // Creates one level only: a missing parent means that the disk is not mounted. Opening the location reports any failure.
        let _ = std::fs::create_dir(&args.to.place);
    }
    let recheck = if args.verify { Recheck::Content } else { Recheck::Names };
    let others = if args.take_over { OtherHistories::SetAside } else { OtherHistories::Refuse };
    let (place, name) = (&args.to.place, args.name.as_deref());
    let job = Job { place, target, name, recheck, others, page: None, network: &network };
    let Updated { held, is_recorded, exit } = update(job, nodes, session).await?;
    if held.kind() == CopyKind::Folder {
        remembered.remove(|disk| Path::new(&held.place).starts_with(&disk.mount_point));
    } else if is_recorded {
        remembered.remove(|disk| disk.id == held.id);
    } else {
        remembered.add(&held);
    }
    if is_recorded && held.kind() == CopyKind::Disk {
        departures::expect(&held, session);
    }
    match &country {
        Some(country) if is_recorded => residence::confirm(Declared::CopyId(held.id), country, session).await,
        Some(country) => residence::confirm_later(&Declared::CopyId(held.id), country, session),
        None => {}
    }
    Ok(exit)
}

/// Determines the copy's country. Prompts only before the first backup to a location that can leave this computer.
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
        // A script repeats its flags every night, and a cluster without a majority needs that backup most.
        return Ok(None);
    };
    args.choose(&target.place, question, session).await
}

/// Brings the copy up to date, prints the report, and records success or failure in the cluster.
pub(super) async fn update(
    job: Job<'_>,
    nodes: Vec<(AdminNode, GetArchiveResponse)>,
    session: &Session,
) -> Result<Updated, Failure> {
    let known = &job.network.copies;
    let writers: Vec<_> = nodes.iter().filter(|(_, one)| one.has_leader).map(|(node, _)| node.clone()).collect();
    // An unreachable bucket cannot return its id, so buckets are matched by name.
    let has_this_name = |copy: &&v1::ArchiveCopy| copy.place.trim_end_matches('/') == job.place.trim_end_matches('/');
    let buckets = known.iter().filter(|copy| copy.kind() == CopyKind::Bucket);
    let mut tracked = Vec::from_iter(buckets.filter(has_this_name).max_by_key(|copy| copy.seen_ms));
    let updating = async {
        let place = Place::open(job.place)?;
        if !place.is_bucket() {
            tracked = identity::records_of(&place, &job.target, known).await;
        }
        let identity = identity::recognise(&place, &job.target, known).await?;
        if let Identity::Same(id) = identity {
            tracked = Vec::from_iter(known.iter().find(|copy| copy.id == id.to_wire()));
        } else {
            // Either this disk has lost the backup that was recorded for its file system, or that backup is on a clone.
            for lost in tracked.iter().filter(|copy| !copy.volume.is_empty()) {
                record::failed(&writers, lost, &record::damage(), session).await;
                session.out.line(&say!(
                    session.out.lang,
                    "backup-backup-lost",
                    name = naming::called(&lost.name, &lost.id)
                ));
            }
            tracked.retain(|copy| copy.kind() == CopyKind::Bucket);
        }
        // A clone carries another disk's record of verified files, and damage may lie in a quarter that is not due for rereading.
        let is_suspect = identity == Identity::Duplicate || tracked.iter().copied().any(record::is_damaged);
        let copy = ArchiveCopy::open(place.clone(), if is_suspect { Recheck::Content } else { job.recheck }).await?;
        write(&job, &place, copy, identity, nodes, session).await
    };
    let updated = Box::pin(updating).await;
    match (&updated, tracked.first()) {
        // These failures say nothing about the copy's health, so they are not recorded.
        (Err(Failure::Archive(Error::InUse { .. }) | Failure::Output(_) | Failure::OutputClosed), _) => {}
        (Err(Failure::BadValue { field: "--name", .. }), _) => {}
        (Err(failure), Some(copy)) if failure.exit() != Exit::Denied => {
            record::failed(&writers, copy, failure, session).await
        }
        _ => {}
    }
    updated
}

/// The result of the checks that follow a backup's last write.
struct Checked {
    /// Damaged files that no node could replace.
    damaged: usize,
    /// Every file of the disk has been read since this time. `None` for a bucket, or if damage remains.
    read_since_ms: Option<i64>,
    trial: Trial,
}

/// Verifies the copy, runs a trial restore if one is due, and deletes expired files only if both succeeded.
async fn check_and_prune(
    copy: &ArchiveCopy,
    fed: &mut BackupResult,
    (known, nodes): (Option<&v1::ArchiveCopy>, &[(AdminNode, GetArchiveResponse)]),
    gauge: &Gauge<'_>,
    lang: Lang,
) -> Result<Checked, Error> {
    let (place, (found, read_since_ms)) = (copy.place(), copy.finish().await?);
    let damaged = judge(place, found, &fed.catalog)?.1.len();
    let is_due = fed.progress.repaired_files > 0
        || known.is_none_or(|known| known.trial_due || known.paper != fed.catalog.head.paper());
    let mut trial = Trial::NotDue;
    if is_due && damaged == 0 && !place.is_bucket() {
        gauge.show(Step::Trial, 0, 0);
        trial = Trial::run(place, fed, nodes, lang).await?;
    }
    let (now_ms, until_ms) = (when::now_ms(), fed.catalog.head.until_ms);
    if (now_ms - until_ms).abs() > DAY_MS {
        // Cluster time stands still on a unit that is cut off, so warn only if some node has a leader.
        fed.remarks.extend(nodes.iter().any(|(_, one)| one.has_leader).then(|| say!(lang, "backup-clocks-differ")));
    } else if damaged == 0 && !matches!(trial, Trial::Postponed(_)) {
        copy.prune(&fed.catalog, now_ms.min(until_ms)).await?;
    }
    Ok(Checked { damaged, read_since_ms, trial })
}

async fn write(
    job: &Job<'_>,
    place: &Place,
    mut copy: ArchiveCopy,
    identity: Identity,
    nodes: Vec<(AdminNode, GetArchiveResponse)>,
    session: &Session,
) -> Result<Updated, Failure> {
    let (lang, before) = (session.out.lang, place.label().await?);
    let known_id = if let Identity::Same(id) = identity { Some(id) } else { None };
    let known = job.network.copies.iter().find(|copy| known_id.is_some_and(|id| copy.id == id.to_wire()));
    let name = naming::choose((known_id, &job.target), (job.name, before.name.clone()), &job.network.copies)?;
    let asked = Vec::from_iter(nodes.iter().map(|(node, _)| node.clone()));
    let delivered = outboxes::delivered(place, &asked).await?;

    let gauge = Gauge::new(session, job.page);
    let found_damaged = copy.reread(when::now_ms(), &|done, total| gauge.show(Step::Rereading, done, total)).await?;
    let mut fed = feed_from_any(&mut copy, nodes.clone(), job.others, &gauge, session).await?;
    fed.progress.repaired_files = fed.progress.repaired_files.max(found_damaged as u64);
    let (id, progress) = (place.put_copy_id(known_id).await?, fed.progress);
    let papers = job.network.papers.iter().map(|paper| (paper.number, paper.made_ms)).collect();
    place.put_label(&Label { name: name.clone(), papers }).await?;
    let delivered = if progress.missing_chunks == 0 { delivered.as_slice() } else { &[] };
    let outboxes = Outboxes::update(place, &asked, delivered, lang).await?;
    let warnings = place.protect(when::now_ms().min(fed.catalog.head.until_ms)).await?;
    let checked = check_and_prune(&copy, &mut fed, (known, &nodes), &gauge, lang).await?;
    let (mut holding, _) = judge(place, copy.check().await?, &fed.catalog)?;
    drop(gauge);

    let mut held = v1::ArchiveCopy {
        id: id.to_wire(),
        period: holding.periods.last().copied(),
        bytes: progress.held_bytes,
        missing_chunks: progress.missing_chunks,
        seen_ms: when::now_ms(),
        keys_from_ms: place.keys_from_ms().await?.unwrap_or_default(),
        name: name.clone().unwrap_or_default(),
        paper: fed.catalog.head.paper(),
        ..job.target.clone()
    };
    // A cluster without a majority needs its backup most, so an outage does not fail the run.
    let recorded = record::attached(&fed.node, &held).await;
    let is_outage = recorded.as_ref().is_err_and(|failure| matches!(failure.exit(), Exit::NoLeader | Exit::Unknown));
    match &recorded {
        Ok(()) if checked.damaged > 0 => {
            record::failed(std::slice::from_ref(&fed.node), &held, &record::damage(), session).await
        }
        Ok(()) => {
            let event = if matches!(checked.trial, Trial::Passed) { v1::CopyEvent::Tried } else { v1::CopyEvent::Read };
            if let Some(read_since_ms) = checked.read_since_ms {
                record::checked(&fed.node, &held, event, (read_since_ms, progress.repaired_files > 0), session).await;
            }
        }
        Err(_) if is_outage => session.out.line(&say!(lang, "backup-not-noted-in-outage")),
        Err(failure) => {
            session.out.line(&say!(
                lang,
                "backup-not-noted",
                why = told(failure, lang, &Subject::default()).trim_end()
            ));
        }
    }
    if recorded.is_ok() {
        held = record::as_judged(&fed.node, held).await;
    }
    super::bucket::warn(&warnings, session);

    let reader = Reader::of(session);
    let mut report = reader.attached(&held, progress, job.network);
    if checked.damaged > 0 {
        report.table.footer[0] =
            say!(lang, "backup-damage-remains", files = checked.damaged, place = &shell_word(job.place));
    } else if (is_outage || !outboxes.lacking.is_empty()) && progress.missing_chunks == 0 {
        report.table.footer[0] = say!(lang, "outbox-written-without-all");
    }
    report.table.footer.splice(..0, outboxes.lines);
    report.head.insert("outbox_requests".to_owned(), outboxes.copied.into());
    report.head.insert("outboxes_lacking".to_owned(), json!(outboxes.lacking));
    report.head.insert("damaged_files".to_owned(), checked.damaged.into());
    report.head.insert("trial".to_owned(), checked.trial.key().into());
    let repaired = progress.repaired_files.saturating_sub(checked.damaged as u64);
    let repaired = (repaired > 0).then(|| say!(lang, "backup-repaired", files = repaired));
    holding.remarks = fed.remarks.into_iter().chain(repaired).chain(checked.trial.line(lang)).collect();
    let mut report = holding.added_to(report, &reader);
    report.table.footer.extend((identity == Identity::Duplicate).then(|| say!(lang, "backup-clone-found")));
    let is_newly_named = name != before.name && held.kind() == CopyKind::Disk;
    report.table.footer.extend(is_newly_named.then(|| say!(lang, "backup-write-on-disk", name = held.name)));
    session.out.report(&report)?;
    let exit = match checked.damaged {
        0 if progress.missing_chunks == 0 && !outboxes.is_partial => Exit::Done,
        0 => Exit::Partial,
        _ => Exit::Integrity,
    };
    Ok(Updated { held, is_recorded: recorded.is_ok(), exit })
}
