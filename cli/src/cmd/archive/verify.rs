//! `plantao backup verify` and the check of `detach`: reports what can be restored from a backup copy.
//!
//! The replay with the recovery key runs in `plantaod`. The replay must apply the same rules as a restore, and the CLI contains
//! none of those rules.

use super::holding::{self, RestorableTimeline, summaries};
use super::view::{Reader, periods};
use super::{PlaceArgs, naming, record};
use crate::exit::Exit;
use crate::failure::Failure;
use crate::output::{Items, Report};
use crate::session::Session;
use clap::Args;
use plantao_client::archive::{self, History, Label, Place, Recheck, Undecided, Unfit, Verification};
use plantao_client::shell::shell_word;
use plantao_message::{Phrase, text};
use plantao_proto::admin::v1::CopyEvent;
use plantao_text::{Lang, say};
use serde_json::{Map, Value, json};
use std::path::{Path, PathBuf};
use std::process::Stdio;

/// The most damaged files that a table names. JSON lists all of them.
const NAMED_MAX: usize = 20;

/// Which copy, and how far to check it.
#[derive(Debug, Args)]
pub(crate) struct VerifyArgs {
    #[command(flatten)]
    copy: PlaceArgs,
    #[arg(long, value_name = "FILE", help = "help-monthly-recovery-file")]
    recovery_file: Option<PathBuf>,
    #[arg(long, conflicts_with = "recovery_file", help = "help-server-replay-check-ask-paper")]
    ask_paper: bool,
    #[arg(long, value_name = "ID", help = "help-archive-verify-history")]
    history: Option<String>,
}

/// How far a check went.
pub(super) enum Depth {
    /// Only file names and lengths were checked.
    Names,
    /// Every byte and every signature was checked.
    Content,
    /// The archive was also replayed, which produced this report.
    Replayed(Value),
    /// The replay failed with this exit code, and has printed the reason.
    ReplayFailed(Exit),
}

/// The result of a check.
pub(super) struct Check<'a> {
    pub(super) place: String,
    pub(super) found: &'a Verification,
    /// The timeline that a restore would use. `None` if a person must choose.
    pub(super) chosen: Option<&'a History>,
    pub(super) depth: Depth,
    pub(super) beside: CopyExtras,
}

/// The data that a backup copy holds besides its archive.
#[derive(Default)]
pub(super) struct CopyExtras {
    id: Option<plantao_client::Id>,
    label: Label,
    waiting_requests: usize,
}

impl CopyExtras {
    async fn of(place: &Place) -> Result<Self, Failure> {
        Ok(Self {
            id: place.copy_id().await?,
            label: place.label().await?,
            waiting_requests: place.waiting_requests().await?,
        })
    }
}

pub(super) async fn run(args: VerifyArgs, session: &Session) -> Result<Exit, Failure> {
    let place = Place::open(&args.copy.place)?;
    let began_ms = crate::when::now_ms();
    let found = read(&place, Recheck::Content, session).await;
    match &found {
        Err(failure @ Failure::Archive(archive::Error::Unfit { why: Unfit::ColdStorage, .. })) => {
            Box::pin(record::damaged(&place, failure, session)).await;
        }
        Err(Failure::Archive(archive::Error::Empty { .. })) => {
            Box::pin(record::damaged(&place, &record::damage(), session)).await
        }
        Err(failure) if failure.exit() != Exit::Integrity => {}
        Ok(found) if found.damaged.is_empty() => {}
        _ => Box::pin(record::damaged(&place, &record::damage(), session)).await,
    }
    let found = found?;
    let chosen = match found.histories.choose(args.history.as_deref()) {
        Err(Undecided::NoSuchId) => {
            return Err(Failure::NotFound { what: Phrase("id"), text: args.history.unwrap_or_default() });
        }
        chosen => chosen.ok(),
    };
    let depth = match chosen.filter(|_| args.ask_paper || args.recovery_file.is_some()) {
        Some(history) => replay(&place, args.recovery_file.as_deref(), history, session.out.lang).await?,
        None => Depth::Content,
    };
    // Only the default timeline is the cluster's, so the replay of another timeline is no trial restore.
    let is_trial = matches!(depth, Depth::Replayed(_)) && args.history.is_none();
    let check = Check { place: place.to_string(), found: &found, chosen, depth, beside: CopyExtras::of(&place).await? };
    let exit = check.finish(session)?;
    if exit == Exit::Done {
        let event = if is_trial { CopyEvent::TriedWithKey } else { CopyEvent::Read };
        Box::pin(record::intact(&place, event, began_ms, session)).await;
    }
    Ok(exit)
}

/// Checks names and lengths only.
pub(super) async fn before_unplugging(place: &Place, session: &Session) -> Result<Exit, Failure> {
    let found = read(place, Recheck::Names, session).await?;
    let chosen = found.histories.choose(None).ok();
    Check { place: place.to_string(), found: &found, chosen, depth: Depth::Names, beside: CopyExtras::of(place).await? }
        .finish(session)
}

async fn read(place: &Place, recheck: Recheck, session: &Session) -> Result<Verification, Failure> {
    let bar = session.out.progress(0, "{wide_bar} {pos}/{len} {eta}");
    let on_file = |done, total| {
        bar.set_length(total);
        bar.set_position(done);
    };
    let found = archive::verify(place, recheck, &on_file).await;
    bar.finish_and_clear();
    super::bucket::warn(&place.read_warnings(), session);
    Ok(found?)
}

/// `plantaod` writes its progress and its errors to our standard error.
async fn replay(place: &Place, paper: Option<&Path>, history: &History, lang: Lang) -> Result<Depth, Failure> {
    // If the CLI was called by a path, `plantaod` is beside it. Otherwise both are on the search path.
    let tool = std::env::args_os().next().map(PathBuf::from).filter(|tool| tool.components().count() > 1);
    let beside = tool.map(|tool| tool.with_file_name("plantaod")).filter(|path| path.exists());
    let mut command = tokio::process::Command::new(beside.unwrap_or_else(|| "plantaod".into()));
    command.args(["verify", "--output=json", if lang == Lang::PtBr { "--lang=pt-br" } else { "--lang=en" }]);
    command.args(["--from", &place.to_string(), "--history", &history.id.to_string()]);
    match paper {
        Some(file) => command.arg("--recovery-file").arg(file),
        None => command.arg("--ask-paper"),
    };
    let running = command.stdout(Stdio::piped()).kill_on_drop(true).spawn().map_err(Failure::NoReplay)?;
    let ended = running.wait_with_output().await.map_err(Failure::NoReplay)?;
    Ok(match ended.status.code() {
        Some(0) => {
            Depth::Replayed(serde_json::from_slice(&ended.stdout).map_err(|error| Failure::NoReplay(error.into()))?)
        }
        Some(code) if code == i32::from(Exit::Integrity.code()) => Depth::ReplayFailed(Exit::Integrity),
        _ => Depth::ReplayFailed(Exit::Failed),
    })
}

impl Check<'_> {
    fn finish(&self, session: &Session) -> Result<Exit, Failure> {
        let reader = Reader::of(session);
        let mut report = self.report(&reader);
        reader.adapt_footer_to_location(&mut report, &super::target::describe(&self.place));
        session.out.report(&report)?;
        Ok(match self.depth {
            _ if !self.found.damaged.is_empty() || self.missing_chunks() > 0 => Exit::Integrity,
            Depth::ReplayFailed(exit) => exit,
            Depth::Content if self.chosen.is_none() => Exit::Degraded,
            Depth::Names | Depth::Content | Depth::Replayed(_) => Exit::Done,
        })
    }

    fn missing_chunks(&self) -> u64 {
        let newest = self.chosen.map(|history| history.catalogs[0].head.series());
        newest.and_then(|series| self.found.missing_chunks.get(&series).copied()).unwrap_or_default()
    }

    pub(super) fn report(&self, reader: &Reader<'_>) -> Report {
        let Verification { newest, files, damaged, histories, .. } = self.found;
        let holding = self.chosen.map(|chosen| RestorableTimeline::of(histories, chosen));
        let held = holding.as_ref().map_or(&[][..], |holding| &holding.periods);
        let (grant, CopyExtras { id, label, waiting_requests }) = (&newest.head.grant, &self.beside);
        let paper = self.chosen.map_or(newest, |chosen| &chosen.catalogs[0]).head.paper();
        let replay = match &self.depth {
            Depth::Replayed(told) => json!({ "last_change_at": told["last_change_at"], "counts": told["counts"] }),
            _ => Value::Null,
        };
        let value = json!({
            "place": self.place, "cluster_name": grant.network, "network_key": grant.network_key.to_string(),
            "periods": periods(held), "files": files, "damaged": damaged, "missing_chunks": self.missing_chunks(),
            "branches": holding::values(histories.branches()), "restore": holding.as_ref().map(RestorableTimeline::value),
            "replay": replay, "name": label.name, "paper": paper, "outbox_requests": waiting_requests,
        });
        let footer = self.footer(holding.as_ref(), reader);
        let mut table = reader.pairs(&self.place, held, (Phrase("cluster"), grant.network.clone()), footer);
        let name = label.name.as_ref().zip(*id).map(|(name, id)| naming::called(name, id.as_bytes()));
        reader.add_label(&mut table, name, reader.paper(paper, label.papers.get(&paper).copied().unwrap_or(0)));
        Report { kind: "archive_check", head: Map::new(), items: Items::One("check", value), table }
    }

    fn footer(&self, holding: Option<&RestorableTimeline>, reader: &Reader<'_>) -> Vec<String> {
        let (Verification { files, damaged, histories, .. }, lang) = (self.found, reader.lang);
        let (quoted, chunks) = (shell_word(&self.place), self.missing_chunks());
        let place = &*quoted;
        let mut lines = match holding {
            Some(holding) => holding.lines(reader),
            None => summaries(text!("backup-several"), histories.branches(), reader),
        };
        lines.extend(holding.is_none().then(|| say!(lang, "backup-choose-with-flag", place)));
        lines.extend(damaged.iter().take(NAMED_MAX).cloned());
        let is_whole = damaged.is_empty() && chunks == 0;
        lines.push(match self.depth {
            _ if !damaged.is_empty() => say!(lang, "backup-damaged", files = damaged.len(), place),
            _ if chunks > 0 => say!(lang, "backup-lacks-images", chunks, place),
            Depth::Names => say!(lang, "backup-safe-to-unplug"),
            _ => say!(lang, "backup-intact", files = *files),
        });
        // Names and lengths alone do not prove what can be restored.
        let is_read = matches!(self.depth, Depth::Content | Depth::Replayed(_));
        if let Some(holding) = holding.filter(|_| is_whole && is_read) {
            // The wait for a restore is no gap, but it separates two periods.
            let is_continuous = holding.gaps.is_empty() && holding.periods.len() == 1;
            lines.extend(is_continuous.then(|| say!(lang, "backup-continuous")));
            let time = holding.periods.last().map(|last| reader.time(last.to_ms));
            lines.extend(time.map(|time| say!(lang, "backup-gives", time)));
            lines.extend(holding.origin_line(reader));
        }
        let waiting = self.beside.waiting_requests;
        lines.extend((waiting > 0).then(|| say!(lang, "backup-outbox-left", count = waiting, place)));
        match &self.depth {
            Depth::Content if is_whole && holding.is_some() => {
                lines.extend(
                    [text!("backup-without-paper"), text!("backup-replay-next", place)].map(|one| lang.say(one)),
                );
            }
            Depth::Replayed(told) => {
                lines.push(say!(lang, "backup-replayed", counts = &counts(&told["counts"], lang)));
            }
            Depth::ReplayFailed(_) => lines.push(say!(lang, "backup-not-replayed")),
            Depth::Names | Depth::Content => {}
        }
        lines
    }
}

/// Formats the counts with the same message that a restore uses.
fn counts(counts: &Value, lang: Lang) -> String {
    let [patients, bookings, records, consents, images] =
        ["patients", "bookings", "records", "consents", "images"].map(|kind| &counts[kind]);
    say!(lang, "store-patients-bookings-records-consents-images", patients, bookings, records, consents, images)
}
