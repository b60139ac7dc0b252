//! `plantao backup attach`, which runs a backup. `backup auto` uses the same routine when a disk is plugged in.
//!
//! ```text
//! reread what is due ─► copy ─► read back ─► restore on trial, if due ─► delete expired files ─► record in the cluster
//! ```

pub(super) mod bucket_warnings;
mod trial_restore;

use super::identity::LocationIdentity;
use super::job::trial_restore::TrialRestore;
use super::outboxes::OutboxBackup;
use super::progress::ProgressDisplay;
use super::source_nodes::{BackupResult, copy_from_any_node, restorable_timeline};
use super::target::RememberedDisks;
use super::{LocationArgs, NodeArchives, identity, naming, outboxes, record, target, unplugged_disks};
use crate::backup::view::post_backup_results_json;
use crate::exit::Exit;
use crate::failure::{Failure, Result};
use crate::output::quote_failure;
use crate::session::country::{CountryArgs, CountryPrompt};
use crate::session::{Session, country};
use crate::time;
use clap::Args;
use plantao_client::AdminNode;
use plantao_client::country::Country;
use plantao_messages::{Lang, say};
use plantao_net::archive::{
    ArchiveCopy, ArchiveLocation, BackupCopyLabel, DAY_MS, Error, OtherTimelinePolicy, RecheckDepth,
};
use plantao_net::system::shell::shell_word;
use plantao_proto::admin::v1::{self, CopyKind, GetArchiveResponse};
use plantao_proto::public::v1::declare_country_request::Place as Declared;
use plantao_proto::public::v1::{BackupProgress, backup_progress::Step};
use plantao_text::text;
use std::path::Path;
use tokio::sync::watch;

#[derive(Debug, Args)]
pub(crate) struct BackUpArgs {
    #[command(flatten)]
    to: LocationArgs,
    #[arg(long, value_name = "NAME", value_parser = naming::parse_copy_name, help = "help-archive-attach-name")]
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
pub(super) struct BackupJob<'a> {
    /// The directory or bucket to open.
    pub(super) place: &'a str,
    /// The location as the cluster will record it.
    pub(super) target: v1::ArchiveCopy,
    /// A new name that the operator gives to the copy.
    pub(super) name: Option<&'a str>,
    pub(super) recheck: RecheckDepth,
    pub(super) other_timelines: OtherTimelinePolicy,
    /// Publishes the progress to the unit's web app.
    pub(super) web_app_progress: Option<&'a watch::Sender<BackupProgress>>,
    /// The response of the most up-to-date node.
    pub(super) cluster_archive: &'a GetArchiveResponse,
}

/// The result of a backup run that reached its end.
pub(super) struct BackupOutcome {
    pub(super) copy_record: v1::ArchiveCopy,
    pub(super) is_recorded: bool,
    pub(super) exit: Exit,
}

pub(super) async fn run(args: BackUpArgs, session: &Session) -> Result<Exit> {
    let archives = NodeArchives::fetch(session).await?;
    let cluster_archive = archives.newest_response().clone();
    let nodes = archives.retain_node(args.node.as_deref())?.nodes;
    let target = target::unrecorded_copy_at(&args.to.place);
    let remembered = RememberedDisks::load(session);
    target::check_copy_not_nested(&target)?;
    if !args.folder {
        let known = [cluster_archive.copies.as_slice(), &remembered.disks].concat();
        target::check_mounted(&target, &known)?;
    }
    let country = choose_country(&args.country, &target, &cluster_archive, session).await?;
    if target.kind() != CopyKind::Bucket {
        // Creates one level only: a missing parent means that the disk is not mounted. Opening the location reports any failure.
        let _ = std::fs::create_dir(&args.to.place);
    }
    let recheck = if args.verify { RecheckDepth::Content } else { RecheckDepth::Names };
    let other_timelines = if args.take_over { OtherTimelinePolicy::SetAside } else { OtherTimelinePolicy::Refuse };
    let job = BackupJob {
        place: &args.to.place,
        target,
        name: args.name.as_deref(),
        recheck,
        other_timelines,
        web_app_progress: None,
        cluster_archive: &cluster_archive,
    };
    let BackupOutcome { copy_record, is_recorded, exit } = run_backup(job, nodes, session).await?;
    if copy_record.kind() == CopyKind::Folder {
        remembered.forget_matching(|disk| Path::new(&copy_record.place).starts_with(&disk.mount_point));
    } else if is_recorded {
        remembered.forget_matching(|disk| disk.id == copy_record.id);
    } else {
        remembered.remember(&copy_record);
    }
    if is_recorded && copy_record.kind() == CopyKind::Disk {
        unplugged_disks::remember_disk(&copy_record, session);
    }
    match &country {
        Some(country) if is_recorded => {
            country::declare_country_or_warn(Declared::CopyId(copy_record.id), country, session).await
        }
        Some(country) => country::print_declare_hint(&Declared::CopyId(copy_record.id), country, session),
        None => {}
    }
    Ok(exit)
}

/// Determines the copy's country. Prompts only before the first backup to a location that can leave this computer.
async fn choose_country(
    args: &CountryArgs,
    target: &v1::ArchiveCopy,
    cluster_archive: &GetArchiveResponse,
    session: &Session,
) -> Result<Option<Country>> {
    let question = if !args.is_given() {
        let may_ask = session.may_prompt() && cluster_archive.has_leader && target.kind() != CopyKind::Folder;
        let is_asked = may_ask && identity::is_new_location(target, &cluster_archive.copies).await;
        if is_asked { CountryPrompt::Ask } else { CountryPrompt::Skip }
    } else if cluster_archive.has_leader || identity::is_new_location(target, &cluster_archive.copies).await {
        CountryPrompt::Skip
    } else {
        // A script repeats its flags every night, and a cluster without a majority needs that backup most.
        return Ok(None);
    };
    args.choose_country(&target.place, question, session).await
}

/// Brings the copy up to date, prints the report, and records success or failure in the cluster.
pub(super) async fn run_backup(
    job: BackupJob<'_>,
    nodes: Vec<(AdminNode, GetArchiveResponse)>,
    session: &Session,
) -> Result<BackupOutcome> {
    let known_copies = &job.cluster_archive.copies;
    let writers: Vec<_> = nodes.iter().filter(|(_, one)| one.has_leader).map(|(node, _)| node.clone()).collect();
    // An unreachable bucket cannot return its id, so buckets are matched by name.
    let has_this_name = |copy: &&v1::ArchiveCopy| copy.place.trim_end_matches('/') == job.place.trim_end_matches('/');
    let buckets = known_copies.iter().filter(|copy| copy.kind() == CopyKind::Bucket);
    let mut tracked = Vec::from_iter(buckets.filter(has_this_name).max_by_key(|copy| copy.seen_ms));
    let update = async {
        let place = ArchiveLocation::open(job.place)?;
        if !place.is_bucket() {
            tracked = identity::recorded_copies_of_medium(&place, &job.target, known_copies).await;
        }
        let identity = identity::identify_location(&place, &job.target, known_copies).await?;
        if let LocationIdentity::Same(id) = identity {
            tracked = Vec::from_iter(known_copies.iter().find(|copy| copy.id == id.to_wire()));
        } else {
            tracked.retain(|copy| copy.kind() == CopyKind::Bucket);
        }
        let lost = identity::copies_with_lost_backup(&place, &job.target, known_copies, identity).await;
        for name in record::record_lost_backups(&writers, &lost, session).await {
            session.warn(text!("backup-backup-lost", name));
        }
        // A clone carries another disk's record of verified files, and damage may lie in a quarter that is not due for rereading.
        let is_suspect = identity == LocationIdentity::Duplicate || tracked.iter().copied().any(record::is_damaged);
        let copy =
            ArchiveCopy::open(place.clone(), if is_suspect { RecheckDepth::Content } else { job.recheck }).await?;
        write_backup(&job, &place, copy, identity, nodes, session).await
    };
    let updated = Box::pin(update).await;
    match (&updated, tracked.first()) {
        // These failures say nothing about the copy's health, so they are not recorded.
        (Err(Failure::Archive(Error::InUse { .. }) | Failure::Output(_) | Failure::OutputClosed), _) => {}
        (Err(Failure::BadValue { field: "--name", .. }), _) => {}
        (Err(failure), Some(copy)) if failure.exit() != Exit::Denied => {
            record::record_failure(&writers, copy, failure, session).await
        }
        _ => {}
    }
    updated
}

/// The result of the checks that follow a backup's last write.
struct VerificationOutcome {
    /// Damaged files that no node could replace.
    damaged: usize,
    /// Every file of the disk has been read since this time. `None` for a bucket, or if damage remains.
    read_since_ms: Option<i64>,
    trial: TrialRestore,
}

/// Verifies the copy, runs a trial restore if one is due, and deletes expired files only if both succeeded.
async fn verify_and_prune(
    copy: &ArchiveCopy,
    backup: &mut BackupResult,
    known: Option<&v1::ArchiveCopy>,
    nodes: &[(AdminNode, GetArchiveResponse)],
    display: &ProgressDisplay<'_>,
    lang: Lang,
) -> Result<VerificationOutcome, Error> {
    let place = copy.location();
    let (verification, read_since_ms) = copy.finish().await?;
    let (_, damaged_files) = restorable_timeline(place, verification, &backup.catalog)?;
    let damaged = damaged_files.len();
    let is_due = backup.progress.repaired_files > 0
        || known.is_none_or(|known| known.trial_due || known.paper != backup.catalog.head.recovery_key_number());
    let mut trial = TrialRestore::NotDue;
    if is_due && damaged == 0 && !place.is_bucket() {
        display.show_progress(Step::Trial, 0, 0);
        trial = TrialRestore::run(place, backup, nodes, lang).await?;
    }
    let now_ms = time::now_ms();
    let until_ms = backup.catalog.head.until_ms;
    if (now_ms - until_ms).abs() > DAY_MS {
        // Cluster time stands still on a unit that is cut off, so warn only if some node has a leader.
        let has_leader = nodes.iter().any(|(_, one)| one.has_leader);
        backup.remarks.extend(has_leader.then(|| say!(lang, "backup-clocks-differ")));
    } else if damaged == 0 && !matches!(trial, TrialRestore::Postponed(_)) {
        copy.prune(&backup.catalog, now_ms.min(until_ms)).await?;
    }
    Ok(VerificationOutcome { damaged, read_since_ms, trial })
}

fn is_outage_failure(failure: &Failure) -> bool {
    matches!(failure.exit(), Exit::NoLeader | Exit::Unknown)
}

/// Records the backup and its check in the cluster, and prints a failure to do so.
/// A cluster without a majority needs its backup most, so an outage does not fail the run.
async fn record_outcome(
    backup: &BackupResult,
    copy_record: &v1::ArchiveCopy,
    verification: &VerificationOutcome,
    session: &Session,
) -> Result<()> {
    let node = &backup.node;
    let recorded = record::record_backup(node, copy_record).await;
    match &recorded {
        Ok(()) if verification.damaged > 0 => {
            record::record_failure(std::slice::from_ref(node), copy_record, &record::damage_failure(), session).await
        }
        Ok(()) if let Some(read_since_ms) = verification.read_since_ms => {
            let is_tried = matches!(verification.trial, TrialRestore::Passed);
            let event = if is_tried { v1::CopyEvent::Tried } else { v1::CopyEvent::Read };
            let repaired_files = backup.progress.repaired_files;
            record::record_passed_check(node, copy_record, event, read_since_ms, repaired_files, session).await;
        }
        Ok(()) => {}
        Err(failure) if is_outage_failure(failure) => session.warn(text!("backup-not-noted-in-outage")),
        Err(failure) => session.warn(text!("backup-not-noted", why = quote_failure(failure, session.out.lang))),
    }
    recorded
}

async fn write_backup(
    job: &BackupJob<'_>,
    place: &ArchiveLocation,
    mut copy: ArchiveCopy,
    identity: LocationIdentity,
    nodes: Vec<(AdminNode, GetArchiveResponse)>,
    session: &Session,
) -> Result<BackupOutcome> {
    let lang = session.out.lang;
    let previous_label = place.label().await?;
    let known_id = if let LocationIdentity::Same(id) = identity { Some(id) } else { None };
    let copies = &job.cluster_archive.copies;
    let known_copy = copies.iter().find(|copy| known_id.is_some_and(|id| copy.id == id.to_wire()));
    let name = naming::choose_copy_name(known_id, &job.target, job.name, previous_label.name.clone(), copies)?;
    let admin_nodes = Vec::from_iter(nodes.iter().map(|(node, _)| node.clone()));
    let delivered = outboxes::list_delivered_outbox_files(place, &admin_nodes).await?;

    let display = ProgressDisplay::new(session, job.web_app_progress);
    let on_reread = |done, total| display.show_progress(Step::Rereading, done, total);
    let found_damaged = copy.reread_due_files(time::now_ms(), &on_reread).await?;
    let mut backup = copy_from_any_node(&mut copy, nodes.clone(), job.other_timelines, &display, session).await?;
    backup.progress.repaired_files = backup.progress.repaired_files.max(found_damaged as u64);
    let id = place.put_copy_id(known_id).await?;
    let progress = backup.progress;
    let recovery_keys = job.cluster_archive.papers.iter().map(|key| (key.number, key.made_ms)).collect();
    place.put_label(&BackupCopyLabel { name: name.clone(), recovery_keys }).await?;
    let delivered = if progress.missing_chunks == 0 { delivered.as_slice() } else { &[] };
    let outboxes = OutboxBackup::copy_outboxes(place, &admin_nodes, delivered, lang).await?;
    let warnings = place.renew_object_locks(time::now_ms().min(backup.catalog.head.until_ms)).await?;
    let checks = verify_and_prune(&copy, &mut backup, known_copy, &nodes, &display, lang).await?;
    let (mut holding, _) = restorable_timeline(place, copy.verify_copy().await?, &backup.catalog)?;
    drop(display);

    let mut copy_record = v1::ArchiveCopy {
        id: id.to_wire(),
        period: holding.periods.last().copied(),
        bytes: progress.held_bytes,
        missing_chunks: progress.missing_chunks,
        seen_ms: time::now_ms(),
        keys_from_ms: place.oldest_key_file_ms().await?.unwrap_or_default(),
        name: name.clone().unwrap_or_default(),
        paper: backup.catalog.head.recovery_key_number(),
        ..job.target.clone()
    };
    let recorded = record_outcome(&backup, &copy_record, &checks, session).await;
    let is_outage = recorded.as_ref().is_err_and(is_outage_failure);
    if recorded.is_ok() {
        copy_record = record::with_cluster_assessment(&backup.node, copy_record).await;
    }
    super::job::bucket_warnings::print_bucket_warnings(&warnings, session);

    let reader = session.formatter();
    let mut report = reader.backup_report(&copy_record, progress, job.cluster_archive);
    if checks.damaged > 0 {
        report.table.footer[0] =
            say!(lang, "backup-damage-remains", files = checks.damaged, place = &shell_word(job.place));
    } else if (is_outage || !outboxes.incomplete_nodes.is_empty()) && progress.missing_chunks == 0 {
        report.table.footer[0] = say!(lang, "outbox-written-without-all");
    }
    report.table.footer.splice(..0, outboxes.lines);
    let trial = checks.trial.json_key();
    report.head.extend(post_backup_results_json(outboxes.copied, &outboxes.incomplete_nodes, checks.damaged, trial));
    let repaired = progress.repaired_files.saturating_sub(checks.damaged as u64);
    let repaired = (repaired > 0).then(|| say!(lang, "backup-repaired", files = repaired));
    holding.remarks = backup.remarks;
    holding.remarks.extend(repaired.into_iter().chain(checks.trial.report_sentence(lang)));
    let mut report = holding.add_to_report(report, &reader);
    report.table.footer.extend((identity == LocationIdentity::Duplicate).then(|| say!(lang, "backup-clone-found")));
    let is_newly_named = name != previous_label.name && copy_record.kind() == CopyKind::Disk;
    report.table.footer.extend(is_newly_named.then(|| say!(lang, "backup-write-on-disk", name = copy_record.name)));
    session.out.print_report(&report)?;
    let exit = match checks.damaged {
        0 if progress.missing_chunks == 0 && !outboxes.is_partial => Exit::Done,
        0 => Exit::Partial,
        _ => Exit::Integrity,
    };
    Ok(BackupOutcome { copy_record, is_recorded: recorded.is_ok(), exit })
}
