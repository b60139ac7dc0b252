//! Opens a copy of the archive for `verify`, `restore`, `extract` and drills. Holds the flags that choose archives and a time,
//! and the progress output. The module `losses` reports what is missing from the opened copy.

use super::{erasures, timelines};
use crate::bootstrap::unseal::obtain_recovery_key;
use crate::common::console::Console;
use plantao_net::time::{ZONE_DEFAULT, format_rfc3339, parse_in_zone};
use plantao_node_base::clock::{Clock as _, SystemClock};
use plantao_node_base::entropy::SystemEntropy;
use plantao_node_ops::backup::archive::{ArchiveSecret, ArchiveSources, LostFilePolicy};
use plantao_node_store::crypto::{Keyring, RecoveryKey, RootKey};
use plantao_text::{Phrase, Text, text};
use std::cell::Cell;
use std::io::IsTerminal as _;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::{Duration, Instant};
use tokio::runtime::Handle;

const PROGRESS_EVERY: Duration = Duration::from_secs(2);

/// The flags that select the archives and the time to read.
#[derive(Debug, Default, clap::Args)]
pub(crate) struct ArchiveArguments {
    #[arg(long, value_name = "DIR", help = "help-server-archived-archive-from")]
    pub(crate) from: Vec<String>,
    #[arg(long, value_name = "FILE", required = !std::io::stdin().is_terminal(), help = "help-server-archived-archive-recovery-file")]
    pub(crate) recovery_file: Option<PathBuf>,
    #[arg(long, value_name = "TIME", requires = "from", value_parser = parse_past_time, help = "help-server-archived-archive-at")]
    pub(crate) at: Option<i64>,
    #[arg(id = "history", long = "history", value_name = "ID", requires = "from")]
    #[arg(help = "help-server-archived-archive-history")]
    pub(crate) timeline: Option<String>,
    #[arg(long, help = "help-server-archived-archive-accept-loss")]
    pub(crate) accept_loss: bool,
    #[arg(long, value_name = "FILE", help = "help-server-archived-archive-erasures")]
    pub(crate) erasures: Vec<PathBuf>,
}

impl ArchiveArguments {
    pub(crate) fn recovery_key(&self) -> anyhow::Result<RecoveryKey> {
        obtain_recovery_key(self.recovery_file.as_deref(), Phrase("server-add-recovery-file-file"))
    }

    pub(crate) fn open_archives(&self, recovery_key: &RecoveryKey, runtime: &Handle) -> anyhow::Result<ArchiveSources> {
        self.open_with_secret(|| Ok(ArchiveSecret::RecoveryKey(RecoveryKey::parse(&recovery_key.to_text())?)), runtime)
    }

    /// Opens the archives with `secret`. Data that the secret cannot decrypt counts as lost, like a damaged file.
    pub(crate) fn open_with_secret(
        &self,
        secret: impl Fn() -> anyhow::Result<ArchiveSecret>,
        runtime: &Handle,
    ) -> anyhow::Result<ArchiveSources> {
        let loss = if self.accept_loss { LostFilePolicy::Accept } else { LostFilePolicy::Refuse };
        let mut sources = timelines::choose_timeline(self.timeline.as_deref(), |timeline| {
            Ok(ArchiveSources::open_timeline(runtime.clone(), &self.from, secret()?, loss, timeline)?)
        })?;
        let cluster = sources.cluster();
        let key = sources.newest_head().grant.cluster_key;
        erasures::add_erasure_list_files(sources.erasures_mut(), &self.erasures, cluster, &key)?;
        let is_later = self.at.is_none_or(|at_ms| at_ms > sources.newest_head().until_ms);
        if let Some(until_ms) = sources.rotated_until_ms().filter(|_| is_later) {
            let [from, until] =
                [sources.newest_head().until_ms, until_ms].map(|ms| format_rfc3339(ms).unwrap_or_default());
            let recovery_key = sources.newest_recovery_key();
            sources.record_loss([text!("server-changes-from", from, until, recovery_key)]);
            // Report the loss here, because the replay would only say that the archive lacks the requested time.
            if self.at.is_some() {
                sources.check_loss()?;
            }
        }
        Ok(sources)
    }
}

/// The zone in which people read and write times, as for `plantao`.
pub(crate) fn display_time_zone() -> Result<jiff::tz::TimeZone, jiff::Error> {
    plantao_net::time::find_zone(std::env::var("PLANTAO_ZONE").as_deref().unwrap_or(ZONE_DEFAULT))
}

pub(crate) fn parse_time_ms(text: &str) -> Result<i64, String> {
    let zone = display_time_zone().map_err(|error| format!("PLANTAO_ZONE: {error}"))?;
    Ok(parse_in_zone(text, &zone).ok_or(Phrase("server-write-as-2026-12-22").local())?)
}

pub(crate) fn parse_past_time(text: &str) -> Result<i64, String> {
    let at_ms = parse_time_ms(text)?;
    if at_ms > SystemClock.now().millis() {
        return Err(Phrase("server-time-in-future").to_string());
    }
    Ok(at_ms)
}

/// Prints progress to standard error at intervals, so a short command prints none.
pub(crate) struct ProgressPrinter {
    printed_at: Cell<Instant>,
}

impl ProgressPrinter {
    pub(crate) fn new() -> Self {
        Self { printed_at: Cell::new(Instant::now()) }
    }

    #[expect(clippy::print_stderr, reason = "progress is no result")]
    pub(crate) fn print_if_due(&self, line: Text) {
        if self.printed_at.get().elapsed() >= PROGRESS_EVERY {
            self.printed_at.set(Instant::now());
            eprintln!("{}", Console::current().lang.say(line));
        }
    }
}

/// A keyring with the root key that opened the archive.
pub(crate) fn archive_keyring(sources: &ArchiveSources) -> anyhow::Result<Keyring> {
    let keyring = Keyring::without_root_key(sources.cluster(), Arc::new(SystemEntropy));
    keyring.unseal(RootKey::from_bytes(&sources.root_key().to_bytes()))?;
    Ok(keyring)
}
