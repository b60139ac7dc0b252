//! The command line and the output of `chaos-sim`.

use super::cluster::SimOptions;
use super::members::{self, STEP_SECONDS};
use super::run::{SimPlan, run_simulation};
use crate::faults::kinds::{FaultKind, SIMULATED_KINDS};
use crate::faults::schedule::FaultProfile;
use clap::Parser;
use std::io::Write;
use std::path::PathBuf;
use std::process::ExitCode;
use std::time::Duration;

/// Runs one seed of the simulated world and prints one line of JSON.
///
/// Exit codes: 0 pass, 2 usage, 3 harness failure, 10 violation.
#[derive(Debug, Parser)]
#[command(name = "chaos-sim", version)]
struct Arguments {
    /// The seed, which determines the whole run.
    #[arg(long)]
    seed: u64,
    /// Nodes; up to five of them vote, and the others replicate.
    #[arg(long, default_value_t = 3, value_parser = clap::value_parser!(u64).range(3..=50))]
    nodes: u64,
    /// Simulated seconds with faults.
    #[arg(long, default_value_t = 60, value_parser = clap::value_parser!(u64).range(1..=86_400))]
    seconds: u64,
    /// Spreads one second of the clients' and the nodes' periodic work over this many seconds.
    #[arg(long, default_value_t = 1, value_parser = clap::value_parser!(u32).range(1..=1_000))]
    pace: u32,
    /// Simulated seconds without faults after that, under load, times the pace.
    #[arg(long, default_value_t = 20, value_parser = clap::value_parser!(u64).range(8..=3_600))]
    healing: u64,
    /// The frequency and overlap of faults.
    #[arg(long, value_enum, default_value_t = FaultProfile::Standard)]
    profile: FaultProfile,
    /// Only these kinds of fault.
    #[arg(long, value_enum, value_name = "KIND,…", value_delimiter = ',', default_values_t = SIMULATED_KINDS)]
    faults: Vec<FaultKind>,
    /// Every image client leaves most uploads unfinished, and comes back while their chunks are being deleted.
    #[arg(long)]
    careless: bool,
    /// No faults and no checks: limit each node's line to so many kbit/s, and print what the leader sends.
    #[arg(long, value_name = "KBIT", value_parser = clap::value_parser!(u64).range(64..=10_000_000))]
    uplink: Option<u64>,
    /// An empty directory for the nodes' files; it stays.
    #[arg(long, value_name = "DIR")]
    dir: PathBuf,
    /// Every tick in a file: two of them show where two runs part.
    #[arg(long, value_name = "FILE")]
    trace: Option<PathBuf>,
    /// A directory for the history, the faults, a picture and the report.
    #[arg(long, value_name = "DIR")]
    out: Option<PathBuf>,
    /// End as soon as this check finds a violation.
    #[arg(long, value_name = "CHECK")]
    until: Option<String>,
    /// Logs of the nodes, on standard error.
    #[arg(long)]
    logs: bool,
    /// The planted bug to enable.
    #[cfg(feature = "planted")]
    #[arg(long, value_name = "BUG")]
    bug: Option<plantao_node_rules::base::planted::Bug>,
}

/// Runs the seed that the command line names. `replace` installs that seed's simulated clocks and entropy in this process, and
/// returns a guard that keeps them installed.
pub fn main<Guard>(install_sim_clocks: impl FnOnce(u64) -> Guard) -> ExitCode {
    let arguments = Arguments::parse();
    #[cfg(feature = "planted")]
    arguments.bug.into_iter().for_each(plantao_node_rules::base::planted::enable_bug);
    if arguments.logs {
        tracing_subscriber::fmt().with_writer(std::io::stderr).with_ansi(false).init();
    }
    let seed = arguments.seed;
    std::panic::set_hook(Box::new(move |panic| {
        // Exit at once, because unwinding through the simulator would hide the cause.
        let _ = writeln!(std::io::stderr(), "seed {seed}: {panic}");
        let location =
            panic.location().map(|location| format!("{}:{}", location.file(), location.line())).unwrap_or_default();
        std::process::exit(if is_product_source_location(&location) {
            let violation = serde_json::json!({ "check": "panic", "what": location });
            let findings = serde_json::json!({ "count": 1, "violations": [violation] });
            let report = serde_json::json!({ "seed": seed, "verdict": "violation", "findings": findings });
            let _ = writeln!(std::io::stdout(), "{report}");
            10
        } else {
            3
        });
    }));
    let _replaced = install_sim_clocks(seed);
    plantao_net::system::work::enable_inline_blocking_work();
    let (founders, spares) = match arguments.profile {
        // A clinic with one unit has two servers.
        FaultProfile::Members => (if seed % 3 == 0 { 2 } else { 3 }, arguments.seconds.div_ceil(STEP_SECONDS)),
        _ => (arguments.nodes, 0),
    };
    let plan = SimPlan {
        options: SimOptions {
            seed,
            nodes: founders + spares,
            founders,
            lan: seed % 2 == 1 || arguments.careless,
            abandons_uploads: arguments.careless,
            has_spare: arguments.faults.iter().any(|kind| matches!(kind, FaultKind::Clone | FaultKind::NewAddress)),
            pace: arguments.pace,
            directory: arguments.dir,
        },
        profile: arguments.profile,
        kinds: arguments.faults,
        faults: Duration::from_secs(arguments.seconds),
        healing: Duration::from_secs(arguments.healing) * arguments.pace,
        trace: arguments.trace,
        out: arguments.out,
        until: arguments.until,
    };
    if let Some(line_kbit) = arguments.uplink {
        return match super::uplink::run_uplink_measurement(&plan.options, line_kbit) {
            Ok(figures) => {
                let _ = writeln!(std::io::stdout(), "{}", serde_json::json!(figures));
                ExitCode::SUCCESS
            }
            Err(error) => {
                let _ = writeln!(std::io::stderr(), "seed {seed}: {error:#}");
                ExitCode::from(3)
            }
        };
    }
    let report = match plan.profile {
        FaultProfile::Members => members::run(&plan.options),
        _ => run_simulation(&plan).map(|report| serde_json::json!(report)),
    };
    let report = match report {
        Ok(report) => report,
        Err(error) => {
            let _ = writeln!(std::io::stderr(), "seed {seed}: {error:#}");
            return ExitCode::from(3);
        }
    };
    let _ = writeln!(std::io::stdout(), "{report}");
    match report["verdict"].as_str() {
        Some("pass") => ExitCode::SUCCESS,
        Some("violation") => ExitCode::from(10),
        _ => ExitCode::from(3),
    }
}

/// Whether a panic's source location is in the product or in openraft, and not in the harness.
fn is_product_source_location(location: &str) -> bool {
    ["node/", "lib/", "proto/"].iter().any(|ours| location.starts_with(ours)) || location.contains("/openraft-")
}
