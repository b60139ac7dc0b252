//! `chaos half-dead`: degraded servers, which respond but cannot work. Each trial gets a new cluster with web apps, name servers
//! and a mail server, and compares what the product reports with what happens.
//!
//! ```text
//! faults ─► each unit books until they have settled ─► pages ─► claims ─► views and e-mail ─► stop each node ─► heal ─► all is well
//! ```

mod claims;
mod deployment;
mod faults;
mod prometheus;
mod trial;
mod views;

use deployment::Deployment;
use faults::{Degradation, DegradationFault};
use plantao_test_harness::command::{CommonOptions, Workspace, exit_code, pass_or_fail, print_line, run_until_signal};
use serde::Serialize;
use std::process::ExitCode;
use std::time::Duration;
use tokio::time::{Instant, sleep};
use trial::TrialResult;

/// How long to wait for `status`, a web app, an e-mail or a healed cluster to show the expected state.
const WAIT_MAX: Duration = Duration::from_secs(60);
const POLL_INTERVAL: Duration = Duration::from_millis(500);

/// The options of `chaos half-dead`.
#[derive(Debug, clap::Args)]
pub(crate) struct DegradedArgs {
    /// One trial with these faults, such as hanging-disk:centro,long-lines. Default: every single fault in turn.
    #[arg(long, value_name = "FAULT", value_delimiter = ',', conflicts_with = "pairs")]
    faults: Vec<DegradationFault>,
    /// So many pairs of faults, each drawn from its own seed.
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u64).range(1..=1_000))]
    pairs: Option<u64>,
    /// The seed of the first pair.
    #[arg(long, default_value_t = 1)]
    seed: u64,
    /// The nodes report only the causes of claims, so the claims alone must notice each fault.
    #[arg(long)]
    without_explanations: bool,
    #[command(flatten)]
    common: CommonOptions,
}

#[derive(Debug, Serialize)]
struct Trial {
    faults: String,
    #[serde(flatten)]
    verdict: TrialResult,
}

#[derive(Debug, Serialize)]
struct DegradedReport {
    schema_version: u32,
    trials: Vec<Trial>,
    held: bool,
}

impl DegradedArgs {
    /// The nodes' settings for this trial, as environment variables.
    fn node_settings(&self, faults: &[DegradationFault]) -> Vec<String> {
        let has = |is: fn(Degradation) -> bool| faults.iter().any(|fault| is(fault.degradation));
        let settings = [
            Some(if has(Degradation::is_intermittent) { "NOTICES_AFTER=25s" } else { "NOTICES_AFTER=3s" }),
            // With this setting, bookings cause the first snapshot and log purge after at most 2,000 entries.
            has(|degradation| degradation == Degradation::DamagedSnapshot).then_some("RAFT_SNAPSHOT_ENTRIES=400"),
            self.without_explanations.then_some("NOTICES_EXPLANATIONS=false"),
        ];
        settings.into_iter().flatten().map(|setting| format!("PLANTAO_{setting}")).collect()
    }

    fn faults_per_trial(&self) -> Vec<Vec<DegradationFault>> {
        match self.pairs {
            Some(count) => {
                (0..count).map(|nth| faults::draw_fault_pair(self.seed.wrapping_add(nth)).to_vec()).collect()
            }
            None if self.faults.is_empty() => faults::all_faults().into_iter().map(|fault| vec![fault]).collect(),
            None => vec![self.faults.clone()],
        }
    }
}

pub(crate) async fn run(arguments: &DegradedArgs) -> anyhow::Result<ExitCode> {
    let workspace = arguments.common.workspace()?;
    run_until_signal(run_trials(arguments, &workspace)).await
}

async fn run_trials(arguments: &DegradedArgs, workspace: &Workspace) -> anyhow::Result<ExitCode> {
    print_line("centro leads at first. For each unit: its longest wait for a confirmed booking.");
    print_line(&format!("{:<52} {:>8} {:>8}  {:<6} statements", "faults", "centro", "jardins", "spares"));
    let mut trials = Vec::new();
    for (nth, faults) in arguments.faults_per_trial().into_iter().enumerate() {
        let mut deployment =
            Deployment::start(&workspace.subdirectory(&nth.to_string()), &arguments.node_settings(&faults)).await?;
        let verdict = trial::run_trial(&mut deployment, &faults).await?;
        let trial = Trial { faults: Vec::from_iter(faults.iter().map(DegradationFault::to_string)).join(","), verdict };
        print_trial(&trial);
        trials.push(trial);
    }
    let held = trials.iter().all(|trial| trial.verdict.broken.is_empty());
    print_line(&format!("what the product said was true in {} trials: {}", trials.len(), pass_or_fail(held)));
    arguments.common.write_json(&DegradedReport { schema_version: 1, trials, held })?;
    Ok(exit_code(held))
}

fn print_trial(Trial { faults, verdict }: &Trial) {
    let wait =
        |ms: Option<u64>| ms.map_or_else(|| "never".to_owned(), |ms| format!("{}.{} s", ms / 1_000, ms % 1_000 / 100));
    let [centro, jardins] = verdict.longest_wait_ms.map(wait);
    print_line(&format!(
        "{faults:<52} {centro:>8} {jardins:>8}  {:<6} {}",
        verdict.may_lose,
        pass_or_fail(verdict.broken.is_empty())
    ));
    verdict.found.iter().for_each(|kind| print_line(&format!("  found: {kind}")));
    verdict.broken.iter().for_each(|violations| print_line(&format!("  {violations}")));
}

async fn becomes_true_within(limit: Duration, mut condition: impl AsyncFnMut() -> bool) -> bool {
    let deadline = Instant::now() + limit;
    while !condition().await {
        if Instant::now() > deadline {
            return false;
        }
        sleep(POLL_INTERVAL).await;
    }
    true
}
