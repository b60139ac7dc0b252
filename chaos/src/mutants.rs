//! `chaos mutants`: is every mistake on purpose caught? For each bug of `plantao_domain::planted` seeds of the simulated world run
//! until one of them ends in a violation, and a table says which check it was. The first few seeds, and every seed that caught a
//! bug, must pass without one: a check that always cries proves nothing.

use crate::faults::{Kind, Profile};
use crate::simulated::{SEED_TIME_MAX, Told, nodes_of, one};
use anyhow::ensure;
use plantao_chaos_common::ground::{Ground, beside, exit, say, until_signal};
use plantao_domain::planted::{Bug, MARK};
use serde::Serialize;
use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::sync::Arc;
use tokio::sync::Semaphore;
use tokio::task::JoinSet;

/// Faults under which most bugs are looked for. Named, so that another kind does not change what a seed shows.
const FAULTS: [Kind; 10] = [
    Kind::Kill,
    Kind::KillAll,
    Kind::Pause,
    Kind::Isolate,
    Kind::OneWay,
    Kind::Cut,
    Kind::Flap,
    Kind::Clock,
    Kind::Rot,
    Kind::Switchover,
];

/// For mistakes in delivery. A unit is cut off again and again, often just when an answer is on its way.
const CUTS: [Kind; 1] = [Kind::Isolate];
/// For an outbox that is not durable: power must fail while requests wait.
const CUTS_AND_POWER: [Kind; 3] = [Kind::Isolate, Kind::Kill, Kind::KillAll];

/// For a chunk that is deleted too early. Nodes delete only while they have a leader, so nothing may take that away for long.
const SWITCHOVERS: [Kind; 1] = [Kind::Switchover];

/// Which bugs, and how many seeds each gets.
#[derive(Debug, clap::Args)]
pub(crate) struct Mutants {
    /// Only these. Default: all.
    #[arg(long = "bug", value_name = "NAME,…", value_delimiter = ',', value_parser = named)]
    bugs: Vec<Bug>,
    /// The first seed.
    #[arg(long, default_value_t = 1)]
    seed: u64,
    /// A bug that is not caught in so many has survived.
    #[arg(long, default_value_t = 50, value_parser = clap::value_parser!(u64).range(1..=10_000))]
    seeds: u64,
    /// Seconds with faults, for each seed.
    #[arg(long, value_name = "S", default_value_t = 60, value_parser = clap::value_parser!(u64).range(1..=3_600))]
    duration: u64,
    /// How faults come.
    #[arg(long, value_enum, default_value_t = Profile::Storm)]
    profile: Profile,
    /// Voters; of several numbers each seed takes one. With five, two can be behind or cut off, and some mistakes show only then.
    #[arg(long, value_name = "N,…", value_delimiter = ',', default_value = "3,5", value_parser = clap::value_parser!(u64).range(3..=5))]
    nodes: Vec<u64>,
    /// Seeds without a bug, which must pass.
    #[arg(long, value_name = "N", default_value_t = 4)]
    controls: u64,
    /// Processes at a time.
    #[arg(long, value_name = "N", default_value_t = 2, value_parser = clap::value_parser!(u64).range(1..=64))]
    jobs: u64,
    /// `table`, or `json` for a program that reads it.
    #[arg(short, long, value_enum, default_value_t = Output::Table)]
    output: Output,
    #[command(flatten)]
    ground: Ground,
}

/// How faults come, which, and whether every photographer is careless.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
struct Weather {
    profile: &'static str,
    faults: &'static [Kind],
    all_careless: bool,
}

/// A seed, and the faults that it chooses from.
type Run = (u64, Weather);

impl Mutants {
    /// The faults under which a bug shows. The first seeds without a bug get the usual ones.
    fn weather_of(&self, bug: Option<Bug>) -> Weather {
        let (profile, faults): (Profile, &[Kind]) = match bug {
            Some(Bug::EpochIgnored) => (Profile::Calm, &SWITCHOVERS),
            // Conflicts need a majority that goes on while one node is cut off, and a storm of cuts leaves none.
            Some(Bug::ProvisionalVersionPlain | Bug::ForecastKeyKept | Bug::TrailNotSearched) => {
                (Profile::Standard, &CUTS)
            }
            Some(Bug::OutboxNotSynced) => (self.profile, &CUTS_AND_POWER),
            _ => (self.profile, &FAULTS),
        };
        Weather { profile: profile.name(), faults, all_careless: bug == Some(Bug::EpochIgnored) }
    }

    /// A line of progress, for people only.
    fn tell(&self, line: &str) {
        if self.output == Output::Table {
            say(line);
        }
    }
}

#[derive(Clone, Copy, PartialEq, Eq, Debug, clap::ValueEnum)]
enum Output {
    Table,
    Json,
}

fn named(name: &str) -> Result<Bug, String> {
    Bug::named(name).ok_or_else(|| {
        let names: Vec<&str> = Bug::ALL.iter().map(|bug| bug.name()).collect();
        format!("no bug has that name; there are {}", names.join(", "))
    })
}

/// What became of one bug.
#[derive(Clone, Debug, Serialize)]
struct Fate {
    bug: &'static str,
    place: &'static str,
    what: &'static str,
    /// Names of the checks that found something in that seed; none: it survived.
    caught_by: Vec<String>,
    /// The seed that showed it.
    seed: Option<u64>,
    /// Seeds that ran.
    seeds: u64,
    /// Of these, how many did not get to an end that shows anything.
    failures: u64,
    /// The first thing that was found.
    first: String,
}

#[derive(Serialize)]
struct Table {
    schema_version: u32,
    controls: usize,
    caught: usize,
    survived: Vec<&'static str>,
    bugs: Vec<Fate>,
}

/// Runs it; exit code 0 only where all were caught and no control was.
pub(crate) async fn run(arguments: &Mutants) -> anyhow::Result<ExitCode> {
    until_signal(all(arguments)).await
}

async fn all(arguments: &Mutants) -> anyhow::Result<ExitCode> {
    let hint = "cargo build --workspace --features plantao-chaos/planted --bin chaos-planted";
    let program = beside(None, "chaos-planted", hint)?;
    let is_planted = memchr::memmem::find(&std::fs::read(&program)?, MARK.as_bytes()).is_some();
    ensure!(is_planted, "{} can make no mistake: {hint}", program.display());
    let permits = Arc::new(Semaphore::new(usize::try_from(arguments.jobs)?));
    let first_seeds = (arguments.seed..).take(usize::try_from(arguments.controls)?);
    let controls: BTreeSet<Run> = first_seeds.map(|seed| (seed, arguments.weather_of(None))).collect();
    control(arguments, &program, &permits, &controls).await?;
    let bugs = if arguments.bugs.is_empty() { Bug::ALL } else { &arguments.bugs };
    let mut under_way = JoinSet::new();
    for (nth, bug) in bugs.iter().copied().enumerate() {
        let seeds = (arguments.seed..).take(usize::try_from(arguments.seeds)?);
        let commands =
            seeds.map(|seed| (seed, words(arguments, (seed, arguments.weather_of(Some(bug))), Some(bug)))).collect();
        let (program, permits) = (program.clone(), Arc::clone(&permits));
        under_way.spawn(async move {
            let _permit = permits.acquire_owned().await?;
            anyhow::Ok((nth, hunt(bug, program, commands).await))
        });
    }
    let mut fates = BTreeMap::new();
    while let Some(ended) = under_way.join_next().await {
        let (nth, fate) = ended??;
        arguments.tell(&format!("{} of {}: {}", fates.len() + 1, bugs.len(), fate.line()));
        fates.insert(nth, fate);
    }
    let bugs: Vec<Fate> = fates.into_values().collect();
    let run_of = |fate: &Fate| Some((fate.seed?, arguments.weather_of(Bug::named(fate.bug))));
    let catching: BTreeSet<Run> = bugs.iter().filter_map(run_of).collect();
    control(arguments, &program, &permits, &(&catching - &controls)).await?;
    let controls = controls.union(&catching).count();
    let survived: Vec<&str> = bugs.iter().filter(|fate| fate.seed.is_none()).map(|fate| fate.bug).collect();
    let caught = bugs.len() - survived.len();
    let table = Table { schema_version: 1, controls, caught, survived, bugs };
    arguments.ground.write(&table)?;
    match arguments.output {
        Output::Json => say(&serde_json::to_string_pretty(&table)?),
        Output::Table => table.say(),
    }
    Ok(exit(table.survived.is_empty()))
}

/// Fails unless each of these seeds passes without a bug.
async fn control(
    arguments: &Mutants,
    program: &Path,
    permits: &Arc<Semaphore>,
    runs: &BTreeSet<Run>,
) -> anyhow::Result<()> {
    let mut under_way = JoinSet::new();
    for &(seed, weather) in runs {
        let (words, program, permits) =
            (words(arguments, (seed, weather), None), program.to_owned(), Arc::clone(permits));
        under_way.spawn(async move {
            let _permit = permits.acquire_owned().await?;
            one(program, words, seed, SEED_TIME_MAX).await
        });
    }
    for told in under_way.join_all().await {
        let Told { seed, verdict, report, .. } = told?;
        ensure!(verdict == "pass", "seed {seed} without a bug ends as {verdict}, so nothing is shown: {report}");
        arguments.tell(&format!("seed {seed} without a bug: pass"));
    }
    Ok(())
}

fn words(arguments: &Mutants, (seed, weather): Run, bug: Option<Bug>) -> Vec<String> {
    let Weather { profile, faults, all_careless } = weather;
    let nodes = nodes_of(&arguments.nodes, seed).to_string();
    let (seed, seconds) = (seed.to_string(), arguments.duration.to_string());
    let mut words =
        ["--seed", &seed, "--nodes", &nodes, "--seconds", &seconds, "--profile", profile].map(str::to_owned).to_vec();
    words.extend(["--healing", "8", "--first-only", "--faults"].map(str::to_owned));
    words.push(faults.iter().map(|kind| kind.name()).collect::<Vec<_>>().join(","));
    words.extend(all_careless.then(|| "--careless".to_owned()));
    words.extend(bug.into_iter().flat_map(|bug| ["--bug".to_owned(), bug.name().to_owned()]));
    words
}

/// Seed after seed until one shows it.
async fn hunt(bug: Bug, program: PathBuf, commands: Vec<(u64, Vec<String>)>) -> Fate {
    let mut fate = Fate {
        bug: bug.name(),
        place: bug.place(),
        what: bug.what(),
        caught_by: Vec::new(),
        seed: None,
        seeds: 0,
        failures: 0,
        first: String::new(),
    };
    for (seed, words) in commands {
        fate.seeds += 1;
        match one(program.clone(), words, seed, SEED_TIME_MAX).await {
            Ok(told) if told.verdict == "violation" => {
                fate.seed = Some(seed);
                let found = told.report["findings"]["violations"].as_array();
                for violation in found.into_iter().flatten() {
                    let check = violation["check"].as_str().unwrap_or_default().to_owned();
                    if !fate.caught_by.contains(&check) {
                        fate.caught_by.push(check);
                    }
                    if fate.first.is_empty() {
                        fate.first = violation["what"].as_str().unwrap_or_default().to_owned();
                    }
                }
                return fate;
            }
            Ok(told) if told.verdict == "pass" => {}
            // Nothing is shown either way.
            Ok(_) | Err(_) => fate.failures += 1,
        }
    }
    fate
}

impl Fate {
    fn line(&self) -> String {
        match self.seed {
            Some(seed) => {
                format!("{} caught at seed {seed} by {}: {}", self.bug, self.caught_by.join(", "), self.first)
            }
            None => {
                format!("{} SURVIVED {} seeds, {} of them failures of the harness", self.bug, self.seeds, self.failures)
            }
        }
    }
}

impl Table {
    /// As a table in Markdown.
    fn say(&self) {
        say("| bug | where | what goes wrong | caught by | seed | after |");
        say("|---|---|---|---|---|---|");
        for Fate { bug, place, what, caught_by, seed, seeds, .. } in &self.bugs {
            let seed = seed.map_or_else(|| "**survived**".to_owned(), |seed| seed.to_string());
            say(&format!("| {bug} | `{place}` | {what} | {} | {seed} | {seeds} |", caught_by.join(", ")));
        }
        let all = self.bugs.len();
        say(&format!("{} of {all} caught; {} seeds without a bug passed", self.caught, self.controls));
        if !self.survived.is_empty() {
            say(&format!("survived: {}", self.survived.join(", ")));
        }
    }
}
