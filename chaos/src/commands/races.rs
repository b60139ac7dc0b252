//! `chaos races`: clients of both units repeatedly race for one slot, while links between nodes are cut and healed. At most one
//! client may win each race, the refusals must name the winner's booking, and the final agenda must agree.
//!
//! ```text
//! race n   hour n of the agenda ─ one professional, room or patient whom all want ─ 2 to 64 programs, through any node that takes calls
//! links    ├ cut off: one node, a pair, one way ┤ whole ├ cut off … ┤     until the last race is over
//! ```

use crate::process::link_faults::LinkFaults;
use crate::process::testbed::Testbed;
use crate::workload::history::{Booking, Operation, Outcome, Slot};
use crate::workload::refusal;
use crate::workload::{AGENDA_START_MS, read_full_agenda, send_write};
use anyhow::{Context, bail};
use futures_util::stream::{self, StreamExt};
use plantao_client::{Cluster, ConnectOptions, Id};
use plantao_net::time::millis;
use plantao_node_local::local_cluster::checks::{OverlapReport, find_overlaps};
use plantao_proto::public::v1;
use plantao_test_harness::clinic::final_checks::{print_replica_checks, replicas_are_equal};
use plantao_test_harness::command::{CommonOptions, Workspace, exit_code, pass_or_fail, print_line, run_until_signal};
use plantao_test_harness::seed::SeededRng;
use serde::Serialize;
use std::collections::BTreeMap;
use std::process::ExitCode;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::{Duration, Instant, SystemTime};
use tokio::sync::Barrier;
use tokio::task::JoinSet;

/// Maximum number of clients in one race.
const CONTENDERS_MAX: u64 = 64;
/// How long a booking is retried: longer than most cuts, so that few races end without a winner.
const BOOKING_LIFETIME: Duration = Duration::from_secs(12);
/// How long the registrations before the first race are retried.
const REGISTRATION_LIFETIME: Duration = Duration::from_secs(60);
const HOUR_MS: i64 = 60 * 60 * 1_000;
const MINUTE_MS: i64 = 60 * 1_000;
/// Minimum and maximum duration of a cut, and (below) of the time between two cuts.
const CUT_DURATION: [Duration; 2] = [Duration::from_millis(300), Duration::from_secs(5)];
const HEALED_DURATION: [Duration; 2] = [Duration::from_millis(500), Duration::from_secs(4)];
/// Races between two progress lines.
const PROGRESS_EVERY: u64 = 500;

/// The options of `chaos races`.
#[derive(Debug, clap::Args)]
pub(crate) struct RacesArgs {
    /// How many races.
    #[arg(long, default_value_t = 10_000, value_parser = clap::value_parser!(u64).range(1..=100_000))]
    races: u64,
    /// Most programs in a race; the least is two.
    #[arg(long, default_value_t = CONTENDERS_MAX, value_parser = clap::value_parser!(u64).range(2..=CONTENDERS_MAX))]
    clients: u64,
    /// Races under way at once.
    #[arg(long, value_name = "N", default_value_t = 4, value_parser = clap::value_parser!(u64).range(1..=64))]
    at_once: u64,
    /// The seed that chooses the clients' requests and the cuts.
    #[arg(long, default_value_t = 1)]
    seed: u64,
    #[command(flatten)]
    common: CommonOptions,
}

#[derive(Debug, Default, Serialize)]
struct RacesReport {
    schema_version: u32,
    seed: u64,
    races: u64,
    bookings_wanted: u64,
    confirmed: u64,
    /// Bookings that were refused because the slot was taken.
    taken: u64,
    unknown: u64,
    not_done: u64,
    cuts: u64,
    /// Races that ended with no booking in the slot.
    without_winner: u64,
    /// The number of violations. `first_faults` describes the first few.
    faults: u64,
    first_faults: Vec<String>,
    overlaps: OverlapReport,
    digests_equal: bool,
    took_ms: u64,
    held: bool,
}

impl RacesReport {
    fn add_violation(&mut self, what: String) {
        self.faults += 1;
        if self.first_faults.len() < 10 {
            self.first_faults.push(what);
        }
    }
}

pub(crate) async fn run(arguments: &RacesArgs) -> anyhow::Result<ExitCode> {
    let workspace = arguments.common.workspace()?;
    run_until_signal(run_races(arguments, &workspace)).await
}

async fn run_races(arguments: &RacesArgs, workspace: &Workspace) -> anyhow::Result<ExitCode> {
    let started = Instant::now();
    let mut testbed = Testbed::start_with_link_faults(workspace, "chaos races").await?;
    let client = testbed.cluster.connect(&ConnectOptions::default())?;
    let resources = Arc::new(BookingRaceFixture::from_seed(arguments.seed));
    resources.register_all(&client).await?;
    print_line(&format!(
        "{} races of 2 to {} programs for one slot, links cut and healed, seed {}",
        arguments.races, arguments.clients, arguments.seed
    ));
    let finished = AtomicU64::new(0);
    let racing = async {
        let numbers = stream::iter(0..arguments.races);
        let races = numbers.map(|nth| {
            let (client, resources, finished) = (&client, &resources, &finished);
            async move {
                let race = Race::draw_random(arguments, resources, nth);
                let responses = race.run(client).await;
                let count = finished.fetch_add(1, Ordering::Relaxed) + 1;
                if count.is_multiple_of(PROGRESS_EVERY) {
                    print_line(&format!("{count:>6}  {} s", started.elapsed().as_secs()));
                }
                responses
            }
        });
        races.buffer_unordered(usize::try_from(arguments.at_once).unwrap_or(1)).collect::<Vec<_>>().await
    };
    let mut figures = RacesReport { schema_version: 1, seed: arguments.seed, ..RacesReport::default() };
    let responses = tokio::select! {
        responses = racing => responses,
        // `cut_links_randomly` returns only on an error.
        result = cut_links_randomly(&mut testbed, arguments.seed, &mut figures.cuts) => return result,
    };
    testbed.set_link_faults(&LinkFaults::default())?;
    testbed.cluster.wait_until_settled().await?;
    check_responses(&client, &resources, responses, &mut figures).await?;
    figures.overlaps = find_overlaps(&client).await?;
    figures.digests_equal = replicas_are_equal(&testbed.cluster).await?;
    testbed.cluster.stop_all().await?;
    figures.took_ms = millis(started.elapsed());
    figures.held = figures.faults == 0 && figures.overlaps.passed() && figures.digests_equal;
    print_summary(&figures);
    arguments.common.write_json(&figures)?;
    Ok(exit_code(figures.held))
}

/// Cuts and heals links until the future is dropped.
async fn cut_links_randomly(testbed: &mut Testbed, seed: u64, count: &mut u64) -> anyhow::Result<ExitCode> {
    let mut rng = SeededRng::new(seed, 2);
    let nodes = testbed.cluster.nodes().len();
    loop {
        tokio::time::sleep(rng.duration_between(HEALED_DURATION[0], HEALED_DURATION[1])).await;
        let mut cuts = LinkFaults::default();
        let one = usize::try_from(rng.next_below(nodes as u64))?;
        let other = (one + 1 + usize::try_from(rng.next_below(nodes as u64 - 1))?) % nodes;
        match rng.next_below(3) {
            0 => cuts.isolate_node(one, nodes),
            1 => cuts.blocked_pairs.extend([(one, other), (other, one)]),
            _ => drop(cuts.blocked_pairs.insert((one, other))),
        }
        testbed.set_link_faults(&cuts)?;
        *count += 1;
        tokio::time::sleep(rng.duration_between(CUT_DURATION[0], CUT_DURATION[1])).await;
        testbed.set_link_faults(&LinkFaults::default())?;
    }
}

/// Enough professionals, rooms and patients for every client to have its own, so that a race contends for only one of them.
struct BookingRaceFixture {
    units: Vec<Id>,
    practitioners: Vec<Id>,
    /// The rooms alternate between the units.
    rooms: Vec<Id>,
    patients: Vec<Id>,
}

impl BookingRaceFixture {
    fn from_seed(seed: u64) -> Self {
        let mut rng = SeededRng::new(seed, 0);
        let mut ids = |count: u64| (0..count).map(|_| rng.next_id()).collect::<Vec<_>>();
        Self {
            units: ids(2),
            practitioners: ids(CONTENDERS_MAX),
            rooms: ids(CONTENDERS_MAX),
            patients: ids(CONTENDERS_MAX),
        }
    }

    fn nth_unit(&self, nth: usize) -> Id {
        self.units[nth % self.units.len()]
    }

    async fn register_all(&self, client: &Cluster) -> anyhow::Result<()> {
        let units = self
            .units
            .iter()
            .enumerate()
            .map(|(nth, unit)| Operation::RegisterUnit { unit: *unit, slug: format!("corrida-{nth}") });
        let operations_for = |ids: &[Id], make: fn(Id, Id) -> Operation| -> Vec<Operation> {
            ids.iter().enumerate().map(|(nth, id)| make(*id, self.nth_unit(nth))).collect()
        };
        let all = units
            .chain(operations_for(&self.practitioners, |practitioner, unit| Operation::RegisterPractitioner {
                practitioner,
                unit,
            }))
            .chain(operations_for(&self.rooms, |room, unit| Operation::RegisterRoom { room, unit }))
            .chain(operations_for(&self.patients, |patient, unit| Operation::RegisterPatient { patient, unit }));
        for operation in all {
            let outcome = send_write(client, &operation, &request_header(Id::random()?, REGISTRATION_LIFETIME)).await;
            if !matches!(outcome, Outcome::Confirmed { .. }) {
                bail!("races cannot be prepared: {operation:?} was told {outcome:?}");
            }
        }
        Ok(())
    }
}

fn request_header(request: Id, lifetime: Duration) -> v1::RequestHeader {
    let deadline = SystemTime::now() + lifetime;
    v1::RequestHeader { request_id: request.to_wire(), not_after_ms: plantao_net::time::unix_ms(deadline) }
}

/// The competing requests for one slot.
struct Race {
    nth: u64,
    requests: Vec<(Id, Operation)>,
}

/// The responses in one race, by booking id.
struct RaceResponses {
    nth: u64,
    answers: BTreeMap<Id, Outcome>,
}

impl Race {
    fn draw_random(arguments: &RacesArgs, resources: &BookingRaceFixture, nth: u64) -> Self {
        let mut rng = SeededRng::new(arguments.seed, (1 << 32) + nth);
        let count = usize::try_from(2 + rng.next_below(arguments.clients - 1)).unwrap_or(2);
        let first = usize::try_from(rng.next_below(CONTENDERS_MAX)).unwrap_or(0);
        // Chooses what all contenders share: the professional, the room or the patient.
        let shared = rng.next_below(3);
        let requests = (0..count).map(|contender| {
            let pick_resource = |ids: &[Id], kind: u64| {
                let index = if kind == shared { first } else { first + contender };
                (ids[index % ids.len()], index % ids.len())
            };
            let ((room, of), (practitioner, _)) =
                (pick_resource(&resources.rooms, 1), pick_resource(&resources.practitioners, 0));
            let (patient, _) = pick_resource(&resources.patients, 2);
            // Every booking covers minute 30 of the race's hour, so any two of them overlap.
            let hour = AGENDA_START_MS + i64::try_from(nth).unwrap_or(0) * HOUR_MS;
            let minutes = |rng: &mut SeededRng| i64::try_from(rng.next_below(30)).unwrap_or(0) * MINUTE_MS;
            let start_ms = hour + minutes(&mut rng);
            let end_ms = hour + 31 * MINUTE_MS + minutes(&mut rng);
            let slot = Slot { unit: resources.nth_unit(of), practitioner, room, start_ms, end_ms };
            let appointment = rng.next_id();
            (rng.next_id(), Operation::Book { appointment, patient, slot })
        });
        Self { nth, requests: requests.collect() }
    }

    /// Sends all requests at the same moment.
    async fn run(self, client: &Cluster) -> RaceResponses {
        let barrier = Arc::new(Barrier::new(self.requests.len()));
        let mut programs = JoinSet::new();
        for (nth, (request, operation)) in self.requests.into_iter().enumerate() {
            let client = client.for_nth_caller(nth);
            let barrier = Arc::clone(&barrier);
            programs.spawn(async move {
                barrier.wait().await;
                let outcome = send_write(&client, &operation, &request_header(request, BOOKING_LIFETIME)).await;
                let Operation::Book { appointment, .. } = operation else { return None };
                Some((appointment, outcome))
            });
        }
        let answers = programs.join_all().await.into_iter().flatten().collect();
        RaceResponses { nth: self.nth, answers }
    }
}

/// Compares the responses with the final agenda.
async fn check_responses(
    client: &Cluster,
    resources: &BookingRaceFixture,
    responses: Vec<RaceResponses>,
    figures: &mut RacesReport,
) -> anyhow::Result<()> {
    let hours = i64::try_from(responses.len()).context("too many races")?;
    let period = (AGENDA_START_MS, AGENDA_START_MS + hours * HOUR_MS);
    let mut bookings_by_hour: BTreeMap<i64, Vec<Booking>> = BTreeMap::new();
    for unit in &resources.units {
        for booking in read_full_agenda(client, *unit, period).await?.into_values() {
            bookings_by_hour
                .entry((booking.slot.start_ms - AGENDA_START_MS).div_euclid(HOUR_MS))
                .or_default()
                .push(booking);
        }
    }
    for RaceResponses { nth, answers } in responses {
        figures.races += 1;
        figures.bookings_wanted += answers.len() as u64;
        let hour = i64::try_from(nth).unwrap_or(i64::MAX);
        let holders: Vec<Id> =
            bookings_by_hour.remove(&hour).unwrap_or_default().iter().map(|booking| booking.id).collect();
        if holders.len() > 1 {
            figures.add_violation(format!("race {nth}: {} bookings hold the slot", holders.len()));
        }
        if holders.iter().any(|holder| !answers.contains_key(holder)) {
            figures.add_violation(format!("race {nth}: a booking that nobody asked for"));
        }
        let mut is_decided = false;
        for (booking, outcome) in &answers {
            match outcome {
                Outcome::Confirmed { .. } => {
                    figures.confirmed += 1;
                    is_decided = true;
                    if !holders.contains(booking) {
                        figures.add_violation(format!("race {nth}: a booking was confirmed and is not there"));
                    }
                }
                Outcome::Refused { code: refusal::SLOT_TAKEN, holder, .. } => {
                    figures.taken += 1;
                    is_decided = true;
                    if holders.contains(booking) {
                        figures.add_violation(format!("race {nth}: a booking was refused and is there"));
                    }
                    if holder.is_none_or(|holder| !holders.contains(&holder)) {
                        figures.add_violation(format!("race {nth}: refused for a booking that does not hold the slot"));
                    }
                }
                // A cut outlasted the request's deadline.
                Outcome::Refused { code: refusal::EXPIRED, .. } | Outcome::Unknown => figures.unknown += 1,
                Outcome::NotDone { .. } => {
                    figures.not_done += 1;
                    if holders.contains(booking) {
                        figures.add_violation(format!("race {nth}: a booking that was not done is there"));
                    }
                }
                other => figures.add_violation(format!("race {nth}: {other:?}")),
            }
        }
        if holders.is_empty() {
            figures.without_winner += 1;
            if is_decided {
                figures.add_violation(format!("race {nth}: it was decided, and nobody holds the slot"));
            }
        }
    }
    if !bookings_by_hour.is_empty() {
        figures.add_violation(format!("{} hours without a race have bookings", bookings_by_hour.len()));
    }
    Ok(())
}

fn print_summary(figures: &RacesReport) {
    let RacesReport { races, bookings_wanted, confirmed, taken, unknown, not_done, cuts, without_winner, .. } = figures;
    print_line(&format!(
        "{races} races, {bookings_wanted} bookings wanted, {cuts} cuts in {} s: {confirmed} confirmed, {taken} told who holds the slot, \
         {unknown} unknown, {not_done} not done; {without_winner} races that the network could not decide in time",
        figures.took_ms / 1_000
    ));
    print_line(&format!(
        "at most one holder in each, and what was told is true: {}",
        pass_or_fail(figures.faults == 0)
    ));
    for fault in &figures.first_faults {
        print_line(&format!("  {fault}"));
    }
    print_replica_checks(figures.digests_equal, &figures.overlaps);
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    fn arguments(races: u64) -> RacesArgs {
        use clap::Parser;
        #[derive(Parser)]
        struct CommandLine {
            #[command(flatten)]
            races: RacesArgs,
        }
        CommandLine::parse_from(["races", "--races", &races.to_string()]).races
    }

    #[test]
    fn bookings_overlap_within_a_race_and_never_across_races() {
        let (arguments, resources) = (arguments(200), BookingRaceFixture::from_seed(1));
        let mut kinds = std::collections::BTreeSet::new();
        for nth in 0..200 {
            let race = Race::draw_random(&arguments, &resources, nth);
            assert!((2..=64).contains(&race.requests.len()));
            let slots: Vec<(Id, Slot)> = race
                .requests
                .iter()
                .filter_map(|(_, operation)| match operation {
                    Operation::Book { patient, slot, .. } => Some((*patient, *slot)),
                    _ => None,
                })
                .collect();
            let hour = AGENDA_START_MS + nth as i64 * HOUR_MS;
            for (at, (patient, slot)) in slots.iter().enumerate() {
                assert!(hour <= slot.start_ms && slot.start_ms < slot.end_ms && slot.end_ms <= hour + HOUR_MS);
                for (other_patient, other) in &slots[..at] {
                    let shared =
                        [slot.practitioner == other.practitioner, slot.room == other.room, patient == other_patient];
                    assert!(slot.overlaps(other) && shared.iter().filter(|same| **same).count() == 1, "{shared:?}");
                    kinds.insert(shared);
                }
            }
        }
        assert_eq!(kinds.len(), 3);
    }
}
