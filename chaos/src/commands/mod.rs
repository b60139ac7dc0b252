//! The command line of `chaos`: its subcommands and exit codes.

mod degraded;
mod links;
mod mutants;
mod races;
mod relayed;
mod run;

use crate::run::RunArgs;
use clap::{Parser, Subcommand};
use plantao_chaos_measure::{
    bit_flips, catch_up, compare, cost, etcd, failover, growth, large_image, many_chunks, nine_nodes, overload,
    power_cuts, scale, shortages, thin_line,
};
use plantao_test_harness::command::{self, CommandRun};
use plantao_test_harness::network::delay_proxy;
use plantao_test_harness::network::namespace::SetupError;
use std::process::ExitCode;

/// Faults and thin lines against real processes, with figures.
#[derive(Debug, Parser)]
#[command(name = "chaos", version, after_help = EXAMPLES)]
struct Arguments {
    #[command(subcommand)]
    command: Command,
}

const EXAMPLES: &str = "Examples:
  chaos run --seeds 5 --duration 60 --out out   faults of five seeds, histories and plots into a directory
  chaos run --world sim --seeds 100 --twice 10  a hundred simulated networks, ten of them twice
  chaos run --layout nat                        the same faults with both units behind NAT (needs root)
  chaos mutants                                 does every mistake on purpose get caught?
  chaos half-dead --pairs 5                     hanging disks, dead name servers, reset clocks: is what we say true?
  chaos failover                                kill -9 of the leader, 20 times, wan timers
  chaos failover --timers lan --json lan.json   the same on lan timers, figures into a file
  chaos power --times 200                       no power on any node, unsynced writes lost, 200 times (needs root)
  chaos races --races 10000 --clients 64        who gets the slot, while links are cut and heal (needs root)
  chaos links --seconds 20                      writes while links lose packets, pass one way, come and go (needs root)
  chaos relayed --mbit 50 --delay-ms 20         an image through the relay, against the direct way (needs root)
  chaos overload --seconds 20                   more than a node can serve: does it lead on, and in how much memory?
  chaos scarce --seconds 15                     no descriptors, threads or memory for one node (needs root)
  chaos straggler --entries 1000000             the off-site node comes back a million entries later
  chaos nine --json nine.json                   from three nodes to nine and back under load, a kill in each step
  chaos compare --clients 64 --json etcd.json   writes, bookings and reads beside etcd (needs etcd-server)
  chaos growth --json growth.json               a million records later: how fast still, in how much memory?
  chaos scale --only import,search              ten years of a large network (needs postgresql and etcd-server)
  chaos thin-line --rate 1mbit --backlog 200MB  bookings beside a backlog of images (needs root)
  chaos many-chunks --chunks 100000             status, proof and scrub of many chunks
  chaos flips --count 2000                      single bits of every kind of file of a node
  chaos large-image --bytes 2GiB                memory of nodes while one large image passes
Exit codes: 0 done, 1 failed, 2 usage, 3 cannot be measured here or the harness failed, 10 a promise did not hold, 130 interrupted";

#[derive(Debug, Subcommand)]
enum Command {
    /// Faults drawn from a seed under a workload whose every answer is checked
    Run(RunArgs),
    /// Planted bugs, one at a time: which check catches each, and at which seed?
    Mutants(mutants::MutantsArgs),
    /// Degraded servers, which answer but cannot work: do `status`, the web apps and the e-mails tell the truth?
    #[command(name = "half-dead")]
    Degraded(degraded::DegradedArgs),
    /// Kill -9 the leader under load, again and again: how long do writes fail?
    Failover(failover::FailoverArgs),
    /// Cut the power of all nodes at once under load, again and again: is an acknowledged write ever lost?
    Power(power_cuts::PowerCutsArgs),
    /// Many programs want one slot at the same moment, again and again, while nodes are cut off and found again
    Races(races::RacesArgs),
    /// Links that lose packets, pass one way only, or come and go: do writes go on, and is any lost?
    Links(links::LinksArgs),
    /// An image through the relay of the off-site node: how much slower than the direct way?
    Relayed(relayed::RelayedArgs),
    /// More than a node can serve, from good and bad callers: does it lead on, and in how much memory?
    Overload(overload::OverloadArgs),
    /// No descriptors, threads or memory left for one node: do the others go on, and does it come back?
    Scarce(shortages::ShortagesArgs),
    /// The off-site node comes back up to a million entries later: how long until it has them, and on how much disk?
    Straggler(catch_up::CatchUpArgs),
    /// From three nodes to nine and back under load, with a kill -9 in the middle of each step
    Nine(nine_nodes::NineNodesArgs),
    /// Operations a second and processor time, in turn with etcd on the same machine
    Compare(compare::CompareArgs),
    /// A cluster with a million records in turn with a small one: is it as fast, in how much memory?
    Growth(growth::GrowthArgs),
    /// The instructions of a log entry and of a call, and the memory of a node; needs valgrind
    Cost(cost::CostArgs),
    /// Ten years of a large cluster: import, disk space, search, restart, restore, etcd, and fifty units
    Scale(scale::ScaleArgs),
    /// The off-site node behind a thin line, with images waiting for it: do bookings notice, and when do records get there?
    ThinLine(thin_line::ThinLineArgs),
    /// Nodes that hold many chunks: how long do a status and a proof take, does the scrub keep to its budget?
    ManyChunks(many_chunks::ManyChunksArgs),
    /// Flip single bits of a node's files: it refuses or heals, and is never silently another
    Flips(bit_flips::BitFlipsArgs),
    /// Forward a port with a delay; started by `run`
    #[command(hide = true)]
    Relay(delay_proxy::ProxyArgs),
    /// One large image in and out: how much memory do nodes take?
    LargeImage(large_image::LargeImageArgs),
}

/// Parses the command line and runs the subcommand.
#[tokio::main]
pub async fn main() -> ExitCode {
    let command = Arguments::parse().command;
    let running: CommandRun<'_> = match &command {
        Command::Run(arguments) => Box::pin(run::run(arguments)),
        Command::Mutants(arguments) => Box::pin(mutants::run(arguments)),
        Command::Degraded(arguments) => Box::pin(degraded::run(arguments)),
        Command::Failover(arguments) => failover::run(arguments),
        Command::Power(arguments) => power_cuts::run(arguments),
        Command::Races(arguments) => Box::pin(races::run(arguments)),
        Command::Links(arguments) => Box::pin(links::run(arguments)),
        Command::Relayed(arguments) => Box::pin(relayed::run(arguments)),
        Command::Overload(arguments) => overload::run(arguments),
        Command::Scarce(arguments) => shortages::run(arguments),
        Command::Straggler(arguments) => catch_up::run(arguments),
        Command::Nine(arguments) => nine_nodes::run(arguments),
        Command::Compare(arguments) => compare::run(arguments),
        Command::Growth(arguments) => growth::run(arguments),
        Command::Cost(arguments) => cost::run(arguments),
        Command::Scale(arguments) => scale::run(arguments),
        Command::ThinLine(arguments) => thin_line::run(arguments),
        Command::ManyChunks(arguments) => many_chunks::run(arguments),
        Command::Flips(arguments) => bit_flips::run(arguments),
        Command::Relay(arguments) => Box::pin(delay_proxy::serve(arguments)),
        Command::LargeImage(arguments) => large_image::run(arguments),
    };
    running.await.unwrap_or_else(|error| report_error(&error))
}

#[expect(clippy::print_stderr, reason = "the last word of a command")]
fn report_error(error: &anyhow::Error) -> ExitCode {
    eprintln!("chaos: {error:#}");
    if error.is::<SetupError>() || error.is::<etcd::NoEtcd>() || error.is::<shortages::CgroupsUnavailable>() {
        ExitCode::from(command::EXIT_CANNOT_RUN)
    } else {
        ExitCode::FAILURE
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_documented_command_parses() {
        for text in [EXAMPLES, include_str!("../../README.md"), include_str!("../../../docs/performance.md")] {
            assert!(text.contains("chaos "));
            for rest in text.lines().flat_map(|line| line.split("chaos ").skip(1)) {
                // A command ends at a backtick, or at the two spaces before its explanation.
                let words = rest.split('`').next().unwrap_or_default().split(' ').take_while(|word| !word.is_empty());
                if let Err(error) = Arguments::try_parse_from(["chaos"].into_iter().chain(words)) {
                    panic!("chaos {rest}\n{error}");
                }
            }
        }
    }
}
