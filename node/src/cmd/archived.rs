//! The one way to open a copy, for `verify`, `restore`, `extract` and drills: the flags that choose archives and a time, and
//! progress for the person who waits. `lacks` says what the opened copy does not give.

use super::console::Console;
use super::{erasures, histories};
use plantao_client::time::{ZONE_DEFAULT, format_rfc3339, parse_in_zone};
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

/// Which archives, which time.
#[derive(Debug, Default, clap::Args)]
pub(super) struct ArchiveArguments {
    /// A backup disk, s3://BUCKET/PREFIX, or a node's data directory. Further copies supply files that are damaged.
    #[arg(long, value_name = "DIR")]
    pub(super) from: Vec<String>,
    /// File with the recovery key. Without it, the command asks for the key, which needs a terminal.
    #[arg(long, value_name = "FILE", required = !std::io::stdin().is_terminal())]
    pub(super) recovery_file: Option<PathBuf>,
    /// As '2026-12-22 17:55' in the zone of PLANTAO_ZONE or São Paulo, or with an offset. Default: the end of the backup.
    #[arg(long, value_name = "TIME", requires = "from", value_parser = past_time)]
    pub(super) at: Option<i64>,
    /// The timeline to read, if the backup holds several (each restore starts one). Default: the only one, or ask.
    #[arg(long, value_name = "ID", requires = "from")]
    pub(super) history: Option<String>,
    /// Continue without what is damaged in every copy, and list it.
    #[arg(long)]
    pub(super) accept_loss: bool,
    /// An erasure list from an e-mail or from `plantao erasure save-list`. The patients on it stay erased.
    #[arg(long, value_name = "FILE")]
    pub(super) erasures: Vec<PathBuf>,
}

impl ArchiveArguments {
    pub(super) fn paper(&self) -> anyhow::Result<RecoveryPhrase> {
        super::unseal::paper(self.recovery_file.as_deref(), "add --recovery-file FILE", Console::current())
    }

    pub(super) fn open(&self, paper: &RecoveryPhrase, runtime: &Handle) -> anyhow::Result<Sources> {
        self.open_with(|| Ok(Secret::Paper(RecoveryPhrase::parse(&paper.to_text())?)), runtime)
    }

    /// What the secret does not open counts as lost, like a damaged file.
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
            sources
                .note_loss([format!("the changes from {from} to {until}, which need the newer recovery key: {paper}")]);
            // The replay would only say that the archive lacks this time.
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
    let at_ms = parse_in_zone(text, &zone).ok_or("write it as '2026-12-22 17:55' or 2026-12-22T17:55:00-03:00")?;
    if at_ms > SystemClock.now().millis() {
        return Err("this time is in the future: check it and this computer's clock, or leave --at out".to_owned());
    }
    Ok(at_ms)
}

/// A line on the standard error now and then, so short work prints nothing.
pub(super) struct Progress(Cell<Instant>);

impl Progress {
    pub(super) fn new() -> Self {
        Self(Cell::new(Instant::now()))
    }

    #[expect(clippy::print_stderr, reason = "progress is no result")]
    pub(super) fn show(&self, line: std::fmt::Arguments<'_>) {
        if self.0.get().elapsed() >= PROGRESS_EVERY {
            self.0.set(Instant::now());
            eprintln!("{}", Console::current().translate(line));
        }
    }
}

/// A keyring with the root key that opened the archive.
pub(super) fn keyring(sources: &Sources) -> anyhow::Result<Keyring> {
    let keyring = Keyring::sealed(sources.cluster(), Arc::new(SystemEntropy));
    keyring.unseal(RootKey::from_bytes(&sources.root().to_bytes()))?;
    Ok(keyring)
}
