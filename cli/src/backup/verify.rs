//! `plantao backup verify` and the check of `detach`: reports what can be restored from a backup copy.
//!
//! The replay with the recovery key runs in `plantaod`. The replay must apply the same rules as a restore, and the CLI contains
//! none of those rules.

use super::record::RecordComparison;
use super::timelines::{RestorableTimeline, timeline_summaries};
use super::view::periods_json;
use super::{LocationArgs, naming, record, timelines};
use crate::exit::Exit;
use crate::failure::{Failure, Result};
use crate::output::{Formatter, Report};
use crate::session::Session;
use clap::Args;
use plantao_json::{Object, object};
use plantao_messages::{Lang, say};
use plantao_net::archive;
use plantao_net::archive::{
    ArchiveLocation, BackupCopyLabel, CopyVerification, Error, RecheckDepth, Timeline, TimelineChoiceError,
    UnsuitableLocation,
};
use plantao_net::system::shell::shell_word;
use plantao_proto::admin::v1::CopyEvent;
use plantao_text::{Phrase, text};
use serde_json::Value;
use std::path::{Path, PathBuf};
use std::process::Stdio;

/// The most damaged files that a table names. JSON lists all of them.
const DAMAGED_FILES_SHOWN_MAX: usize = 20;

#[derive(Debug, Args)]
pub(crate) struct VerifyArgs {
    #[command(flatten)]
    copy: LocationArgs,
    #[arg(long, value_name = "FILE", help = "help-monthly-recovery-file")]
    recovery_file: Option<PathBuf>,
    #[arg(long = "ask-paper", conflicts_with = "recovery_file", help = "help-server-replay-check-ask-paper")]
    ask_recovery_key: bool,
    #[arg(long, value_name = "ID", help = "help-archive-verify-history")]
    history: Option<String>,
}

/// How thoroughly a backup copy was checked.
pub(super) enum CheckDepth {
    /// Only file names and lengths were checked.
    Names,
    /// Every byte and every signature was checked.
    Content,
    /// The archive was also replayed, which produced this report.
    Replayed(Value),
    /// The replay failed with this exit code, and has printed the reason.
    ReplayFailed(Exit),
}

/// The result of verifying a backup copy.
pub(super) struct CopyCheck<'a> {
    pub(super) place: String,
    pub(super) verification: &'a CopyVerification,
    /// The timeline that a restore would use. `None` if a person must choose.
    pub(super) chosen: Option<&'a Timeline>,
    pub(super) depth: CheckDepth,
    pub(super) metadata: CopyMetadata,
    /// The names of the copies whose last recorded backup is missing here. Empty if the cluster was not asked.
    pub(super) lacks_backup_of: Vec<String>,
}

/// The data that a backup copy holds besides its archive.
#[derive(Default)]
pub(super) struct CopyMetadata {
    id: Option<plantao_client::Id>,
    label: BackupCopyLabel,
    waiting_requests: usize,
}

impl CopyMetadata {
    async fn load(place: &ArchiveLocation) -> Result<Self> {
        let id = place.copy_id().await?;
        Ok(Self { id, label: place.label().await?, waiting_requests: place.count_outbox_requests().await? })
    }
}

pub(super) async fn run(args: VerifyArgs, session: &Session) -> Result<Exit> {
    let place = ArchiveLocation::open(&args.copy.place)?;
    let began_ms = crate::time::now_ms();
    let verification = verify_files(&place, RecheckDepth::Content, session).await;
    match &verification {
        Err(failure @ Failure::Archive(Error::UnsuitableLocation { why: UnsuitableLocation::ColdStorage, .. })) => {
            Box::pin(record::record_damage(&place, failure, session)).await
        }
        Err(Failure::Archive(Error::Empty { .. })) => {
            Box::pin(record::record_damage(&place, &record::damage_failure(), session)).await
        }
        Err(failure) if failure.exit() != Exit::Integrity => {}
        Ok(verification) if verification.damaged.is_empty() => {}
        _ => Box::pin(record::record_damage(&place, &record::damage_failure(), session)).await,
    }
    let verification = verification?;
    let chosen = match verification.timelines.choose(args.history.as_deref()) {
        Err(TimelineChoiceError::NoSuchId) => {
            return Err(Failure::NotFound { what: Phrase("id"), text: args.history.unwrap_or_default() });
        }
        chosen => chosen.ok(),
    };
    let depth = match chosen.filter(|_| args.ask_recovery_key || args.recovery_file.is_some()) {
        Some(history) => replay_with_plantaod(&place, args.recovery_file.as_deref(), history, session.out.lang).await?,
        None => CheckDepth::Content,
    };
    // Only the default timeline is the cluster's, so the replay of another timeline is no trial restore.
    let is_trial = matches!(depth, CheckDepth::Replayed(_)) && args.history.is_none();
    let metadata = CopyMetadata::load(&place).await?;
    // A copy that has lost its newest head is consistent in itself, so only the cluster's record shows the loss.
    let RecordComparison { lacks_backup_of, current } = if verification.damaged.is_empty() {
        Box::pin(record::compare_with_cluster(&place, session)).await?
    } else {
        RecordComparison::default()
    };
    let place = place.to_string();
    let check = CopyCheck { place, verification: &verification, chosen, depth, metadata, lacks_backup_of };
    let exit = check.print_report(session)?;
    if let Some((node, copy)) = current.filter(|_| exit == Exit::Done) {
        let event = if is_trial { CopyEvent::TriedWithKey } else { CopyEvent::Read };
        let repaired_files = 0;
        Box::pin(record::record_passed_check(&node, &copy, event, began_ms, repaired_files, session)).await;
    }
    Ok(exit)
}

/// Checks names and lengths only.
pub(super) async fn check_before_unplugging(place: &ArchiveLocation, session: &Session) -> Result<Exit> {
    let verification = verify_files(place, RecheckDepth::Names, session).await?;
    let chosen = verification.timelines.choose(None).ok();
    let metadata = CopyMetadata::load(place).await?;
    let (place, depth, lacks_backup_of) = (place.to_string(), CheckDepth::Names, Vec::new());
    CopyCheck { place, verification: &verification, chosen, depth, metadata, lacks_backup_of }.print_report(session)
}

async fn verify_files(place: &ArchiveLocation, recheck: RecheckDepth, session: &Session) -> Result<CopyVerification> {
    let bar = session.out.progress_bar(0, "{wide_bar} {pos}/{len} {eta}");
    let on_file = |done, total| {
        bar.set_length(total);
        bar.set_position(done);
    };
    let verification = archive::verify(place, recheck, &on_file).await;
    bar.finish_and_clear();
    super::job::bucket_warnings::print_bucket_warnings(&place.read_warnings(), session);
    Ok(verification?)
}

/// `plantaod` writes its progress and its errors to our standard error.
async fn replay_with_plantaod(
    place: &ArchiveLocation,
    recovery_key: Option<&Path>,
    timeline: &Timeline,
    lang: Lang,
) -> Result<CheckDepth> {
    // If the CLI was called by a path, `plantaod` is beside it. Otherwise both are on the search path.
    let cli_path = std::env::args_os().next().map(PathBuf::from).filter(|cli_path| cli_path.components().count() > 1);
    let plantaod_path = cli_path.map(|cli_path| cli_path.with_file_name("plantaod")).filter(|path| path.exists());
    let mut command = tokio::process::Command::new(plantaod_path.unwrap_or_else(|| "plantaod".into()));
    command.args(["verify", "--output=json", if lang == Lang::PtBr { "--lang=pt-br" } else { "--lang=en" }]);
    command.args(["--from", &place.to_string(), "--history", &timeline.id.to_string()]);
    match recovery_key {
        Some(file) => command.arg("--recovery-file").arg(file),
        None => command.arg("--ask-paper"),
    };
    let running = command.stdout(Stdio::piped()).kill_on_drop(true).spawn().map_err(Failure::ReplayUnavailable)?;
    let output = running.wait_with_output().await.map_err(Failure::ReplayUnavailable)?;
    Ok(match output.status.code() {
        Some(0) => CheckDepth::Replayed(
            serde_json::from_slice(&output.stdout).map_err(|error| Failure::ReplayUnavailable(error.into()))?,
        ),
        Some(code) if code == i32::from(Exit::Integrity.code()) => CheckDepth::ReplayFailed(Exit::Integrity),
        _ => CheckDepth::ReplayFailed(Exit::Failed),
    })
}

impl CopyCheck<'_> {
    fn print_report(&self, session: &Session) -> Result<Exit> {
        let reader = session.formatter();
        let mut report = self.report(&reader);
        reader.adapt_footer_to_location(&mut report, &super::target::unrecorded_copy_at(&self.place));
        session.out.print_report(&report)?;
        Ok(match self.depth {
            _ if !self.is_whole() => Exit::Integrity,
            CheckDepth::ReplayFailed(exit) => exit,
            CheckDepth::Content if self.chosen.is_none() => Exit::Degraded,
            CheckDepth::Names | CheckDepth::Content | CheckDepth::Replayed(_) => Exit::Done,
        })
    }

    fn is_whole(&self) -> bool {
        self.verification.damaged.is_empty() && self.missing_chunks() == 0 && self.lacks_backup_of.is_empty()
    }

    fn missing_chunks(&self) -> u64 {
        let newest = self.chosen.map(|history| history.catalogs[0].head.series_folder());
        newest.and_then(|series| self.verification.missing_chunks.get(&series).copied()).unwrap_or_default()
    }

    pub(super) fn report(&self, reader: &Formatter<'_>) -> Report {
        let CopyVerification { newest, files, damaged, timelines, .. } = self.verification;
        let timeline = self.chosen.map(|chosen| RestorableTimeline::new(timelines, chosen));
        let held = timeline.as_ref().map_or(&[][..], |timeline| &timeline.periods);
        let (grant, CopyMetadata { id, label, waiting_requests }) = (&newest.head.grant, &self.metadata);
        let recovery_key = self.chosen.map_or(newest, |chosen| &chosen.catalogs[0]).head.recovery_key_number();
        let replay = match &self.depth {
            CheckDepth::Replayed(replay_json) => Some(
                object! { last_change_at: &Value = &replay_json["last_change_at"], counts: &Value = &replay_json["counts"] },
            ),
            _ => None,
        };
        let value = object! {
            place: &str = &self.place,
            cluster_name: &str = &grant.cluster,
            network_key: String = grant.cluster_key.to_string(),
            periods: Vec<Object> = periods_json(held),
            files: u64 = *files,
            damaged: &[String] = damaged,
            missing_chunks: u64 = self.missing_chunks(),
            lacks_backup_of: &[String] = &self.lacks_backup_of,
            branches: Vec<Object> = timelines::timelines_json(timelines.restorable_branches()),
            restore: Option<Object> = timeline.as_ref().map(RestorableTimeline::to_json),
            replay: Option<Object> = replay,
            name: Option<&str> = label.name.as_deref(),
            paper: u32 = recovery_key,
            outbox_requests: usize = *waiting_requests,
        };
        let footer = self.footer(timeline.as_ref(), reader);
        let mut table =
            reader.period_table(&self.place, held, (Phrase("cluster"), grant.cluster.clone())).with_footer(footer);
        let name = label.name.as_ref().zip(*id).map(|(name, id)| naming::display_name(name, id.as_bytes()));
        let made_ms = label.recovery_keys.get(&recovery_key).copied().unwrap_or(0);
        reader.add_copy_label_rows(&mut table, name, reader.recovery_key_name(recovery_key, made_ms));
        Report::one("archive_check", "check", value, table)
    }

    fn footer(&self, timeline: Option<&RestorableTimeline>, reader: &Formatter<'_>) -> Vec<String> {
        let (CopyVerification { files, damaged, timelines, .. }, lang) = (self.verification, reader.lang);
        let quoted = shell_word(&self.place);
        let chunks = self.missing_chunks();
        let place = &*quoted;
        let mut lines = match timeline {
            Some(timeline) => timeline.describe_gaps_and_timelines(reader),
            None => timeline_summaries(text!("backup-several"), timelines.restorable_branches(), reader),
        };
        lines.extend(timeline.is_none().then(|| say!(lang, "backup-choose-with-flag", place)));
        lines.extend(damaged.iter().take(DAMAGED_FILES_SHOWN_MAX).cloned());
        let is_whole = self.is_whole();
        lines.push(match self.depth {
            _ if !damaged.is_empty() => say!(lang, "backup-damaged", files = damaged.len(), place),
            _ if !self.lacks_backup_of.is_empty() => {
                say!(lang, "backup-backup-lost", name = &self.lacks_backup_of.join(", "))
            }
            _ if chunks > 0 => say!(lang, "backup-lacks-images", chunks, place),
            CheckDepth::Names => say!(lang, "backup-safe-to-unplug"),
            _ => say!(lang, "backup-intact", files = *files),
        });
        // Names and lengths alone do not prove what can be restored.
        let is_read = matches!(self.depth, CheckDepth::Content | CheckDepth::Replayed(_));
        if let Some(timeline) = timeline.filter(|_| is_whole && is_read) {
            // The wait for a restore is no gap, but it separates two periods.
            let is_continuous = timeline.gaps.is_empty() && timeline.periods.len() == 1;
            lines.extend(is_continuous.then(|| say!(lang, "backup-continuous")));
            let time = timeline.periods.last().map(|last| reader.format_time(last.to_ms));
            lines.extend(time.map(|time| say!(lang, "backup-gives", time)));
            lines.extend(timeline.describe_restore_origin(reader));
        }
        let waiting = self.metadata.waiting_requests;
        lines.extend((waiting > 0).then(|| say!(lang, "backup-outbox-left", count = waiting, place)));
        match &self.depth {
            CheckDepth::Content if is_whole && timeline.is_some() => {
                lines.extend([say!(lang, "backup-without-paper"), say!(lang, "backup-replay-next", place)]);
            }
            CheckDepth::Replayed(replay_json) => {
                lines.push(say!(lang, "backup-replayed", counts = &format_counts(&replay_json["counts"], lang)));
            }
            CheckDepth::ReplayFailed(_) => lines.push(say!(lang, "backup-not-replayed")),
            CheckDepth::Names | CheckDepth::Content => {}
        }
        lines
    }
}

/// Formats the counts with the same message that a restore uses.
fn format_counts(counts: &Value, lang: Lang) -> String {
    let [patients, bookings, records, consents, images] =
        ["patients", "bookings", "records", "consents", "images"].map(|kind| &counts[kind]);
    say!(lang, "store-patients-bookings-records-consents-images", patients, bookings, records, consents, images)
}
