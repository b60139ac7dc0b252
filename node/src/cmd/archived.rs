//! Opens a copy of the archive for `verify`, `restore`, `extract` and drills. Holds the flags that choose archives and a time,
//! and the progress output. The module `lacks` reports what is missing from the opened copy.

use super::console::Console;
use super::{erasures, histories};
use plantao_client::time::{ZONE_DEFAULT, format_rfc3339, parse_in_zone};
use plantao_message::{Phrase, Text, text};
use plantao_node_base::clock::{Clock as _, SystemClock};
use plantao_node_base::entropy::SystemEntropy;
use plantao_node_data::archive::{Loss, Secret, Sources};
use plantao_node_store::crypto::{Keyring, RecoveryPhrase, RootKey};
use std::cell::Cell;
use std::io::IsTerminal as _;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::{Duration, Instant};
use tokio::runtime::Handle;

const PROGRESS_EVERY: Duration = Duration::from_secs(2);

/// The flags that select the archives and the time to read.
#[derive(Debug, Default, clap::Args)]
pub(super) struct ArchiveArguments {
    #[arg(long, value_name = "DIR", help = "help-server-archived-archive-from")]
    pub(super) from: Vec<String>,
    #[arg(long, value_name = "FILE", required = !std::io::stdin().is_terminal(), help = "help-server-archived-archive-recovery-file")]
    pub(super) recovery_file: Option<PathBuf>,
    #[arg(long, value_name = "TIME", requires = "from", value_parser = past_time, help = "help-server-archived-archive-at")]
    pub(super) at: Option<i64>,
    #[arg(long, value_name = "ID", requires = "from", help = "help-server-archived-archive-history")]
    pub(super) history: Option<String>,
    #[arg(long, help = "help-server-archived-archive-accept-loss")]
    pub(super) accept_loss: bool,
    #[arg(long, value_name = "FILE", help = "help-server-archived-archive-erasures")]
    pub(super) erasures: Vec<PathBuf>,
}

impl ArchiveArguments {
    pub(super) fn paper(&self) -> anyhow::Result<RecoveryPhrase> {
        super::unseal::paper(
            self.recovery_file.as_deref(),
            Phrase("server-add-recovery-file-file").local(),
            Console::current(),
        )
    }

    pub(super) fn open(&self, paper: &RecoveryPhrase, runtime: &Handle) -> anyhow::Result<Sources> {
        self.open_with(|| Ok(Secret::Paper(RecoveryPhrase::parse(&paper.to_text())?)), runtime)
    }

    /// Opens the archives with `secret`. Data that the secret cannot decrypt counts as lost, like a damaged file.
    pub(super) fn open_with(
        &self,
        secret: impl Fn() -> anyhow::Result<Secret>,
        runtime: &Handle,
    ) -> anyhow::Result<Sources> {
        let loss = if self.accept_loss { Loss::Accept } else { Loss::Refuse };
        let mut sources = histories::choose(self.history.as_deref(), |history| {
            Ok(Sources::open_history(runtime.clone(), &self.from, secret()?, loss, history)?)
        })?;
        let (network, key) = (sources.cluster(), sources.newest().grant.network_key);
        erasures::add_files(sources.erasures_mut(), &self.erasures, network, &key)?;
        let is_later = self.at.is_none_or(|at_ms| at_ms > sources.newest().until_ms);
        if let Some(until_ms) = sources.rotated_until_ms().filter(|_| is_later) {
            let [from, until] = [sources.newest().until_ms, until_ms].map(|ms| format_rfc3339(ms).unwrap_or_default());
            let paper = sources.newest_paper();
            sources.note_loss([text!("server-changes-from", from, until, paper)]);
            // Report the loss here, because the replay would only say that the archive lacks the requested time.
            if self.at.is_some() {
                sources.check_loss()?;
            }
        }
        Ok(sources)
    }
}

/// The zone in which people read and write times, as for `plantao`.
pub(super) fn zone() -> Result<jiff::tz::TimeZone, jiff::Error> {
    plantao_client::time::find_zone(std::env::var("PLANTAO_ZONE").as_deref().unwrap_or(ZONE_DEFAULT))
}

pub(super) fn past_time(text: &str) -> Result<i64, String> {
    let zone = zone().map_err(|error| format!("PLANTAO_ZONE: {error}"))?;
    let at_ms = parse_in_zone(text, &zone).ok_or(Phrase("server-write-as-2026-12-22").local())?;
    if at_ms > SystemClock.now().millis() {
        return Err(Phrase("server-time-in-future").to_string());
    }
    Ok(at_ms)
}

/// Prints progress to standard error at intervals, so a short command prints none.
pub(super) struct Progress(Cell<Instant>);

impl Progress {
    pub(super) fn new() -> Self {
        Self(Cell::new(Instant::now()))
    }

    #[expect(clippy::print_stderr, reason = "progress is no result")]
    pub(super) fn show(&self, line: Text) {
        if self.0.get().elapsed() >= PROGRESS_EVERY {
            self.0.set(Instant::now());
            eprintln!("{}", Console::current().lang.say(line));
        }
    }
}

/// A keyring with the root key that opened the archive.
pub(super) fn keyring(sources: &Sources) -> anyhow::Result<Keyring> {
    let keyring = Keyring::sealed(sources.cluster(), Arc::new(SystemEntropy));
    keyring.unseal(RootKey::from_bytes(&sources.root().to_bytes()))?;
    Ok(keyring)
}
