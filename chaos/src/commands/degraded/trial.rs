//! Compares what the product reports, once faults have taken effect, with what actually happens.

use super::deployment::{Deployment, Status, UNITS};
use super::faults::{Degradation, Fault, NODES};
use super::{PATIENCE, STEP, claims, holds_within, views};
use futures_util::StreamExt as _;
use futures_util::future::join;
use futures_util::stream::FuturesUnordered;
use plantao_test_harness::command::millis;
use serde::Serialize;
use std::collections::BTreeSet;
use std::time::Duration;
use tokio::time::{Instant, sleep};

/// After a single fault, each unit gets a confirmed booking within this time, or within [`RESTARTED_MAX`] of its own restart.
const CONFIRMED_MAX: Duration = Duration::from_secs(15);
const RESTARTED_MAX: Duration = Duration::from_secs(60);
/// Bookings continue for at least this long, so that a fault has time to take effect.
const SETTLING: Duration = Duration::from_secs(20);
const MAY_WORK: &str = "PODE TRABALHAR";

#[derive(Debug, Serialize)]
pub(super) struct TrialResult {
    /// Each unit's longest wait for a confirmed booking. `None` if the confirmations did not resume.
    pub(super) longest_wait_ms: [Option<u64>; 2],
    /// The number of servers that the cluster may still lose, according to `status`.
    pub(super) may_lose: u64,
    /// The kinds of the faults that all views report.
    pub(super) found: BTreeSet<String>,
    /// A description of each check that failed.
    pub(super) broken: Vec<String>,
}

pub(super) async fn run_trial(deployment: &mut Deployment, faults: &[Fault]) -> anyhow::Result<TrialResult> {
    anyhow::ensure!(
        holds_within(PATIENCE, async || deployment.leads_from_first_unit().await).await,
        "{} does not lead",
        NODES[0]
    );
    let before = wait_until_healthy(deployment)
        .await?
        .map_err(|seen| anyhow::anyhow!("the network is not well before any fault: {seen}"))?;
    let mails = deployment.mail_server.incidents();
    let mut injected_at = Instant::now();
    let mut broken = Vec::new();
    for fault in faults {
        // Let the restart finish first: a server whose disk hangs during startup is dead, not degraded.
        if fault.degradation.is_disk_fault()
            && faults.iter().any(|other| other.at == fault.at && other.degradation.restarts())
        {
            broken.extend(
                wait_until_healthy(deployment).await?.err().map(|seen| format!("a restart does not end well: {seen}")),
            );
        }
        injected_at = Instant::now();
        if fault.degradation.is_intermittent() {
            broken.extend(claims::play_intermittent_fault(deployment, *fault, faults).await?);
        } else {
            deployment.inject(*fault).await?;
        }
        if fault.degradation.is_intermittent() || fault.degradation == Degradation::DamagedSnapshot {
            injected_at = Instant::now();
        }
    }
    let [centro, jardins] = UNITS.map(|unit| longest_wait(deployment, unit, injected_at));
    let waits: [_; 2] = join(centro, jardins).await.into();
    let status = deployment.status().await?;

    broken.extend(check_booking_waits(faults, waits));
    if matches!(faults, [Fault { degradation: Degradation::SlowDisk, .. }]) && status.term != before.term {
        broken.push("a disk that needs 300 ms for a sync caused a handover".to_owned());
    }
    if faults.iter().any(|fault| fault.degradation == Degradation::LongLines) {
        // Without bookings, only heartbeats keep the leader in office.
        sleep(SETTLING).await;
        if deployment.status().await?.term != status.term {
            broken.push("over long lines an idle network does not keep its leader".to_owned());
        }
    }
    broken.extend(check_web_apps(deployment, faults).await);
    broken.extend(claims::check_claims(deployment, faults).await?);
    let found = views::agreed_faults(deployment).await.map_err(|seen| broken.push(seen)).unwrap_or_default();
    if waits.contains(&None)
        || faults.iter().any(|fault| {
            fault.degradation.stops_storing()
                || matches!(fault.degradation, Degradation::CrawlingDisk | Degradation::NewAddress)
        })
    {
        broken.extend(check_named_causes(faults, &status));
        if !holds_within(PATIENCE, async || deployment.mail_server.incidents() != mails).await {
            broken.push("no e-mail went out".to_owned());
        }
    }
    if status.spare_servers() > 0 {
        broken.extend(check_spare_claim(deployment, faults).await?);
    }
    deployment.heal()?;
    if let Err(seen) = wait_until_healthy(deployment).await? {
        broken.push(format!("the faults have ended, and the network is not well again: {seen}"));
    }
    Ok(TrialResult {
        longest_wait_ms: waits.map(|wait| wait.map(millis)),
        may_lose: status.spare_servers(),
        found,
        broken,
    })
}

/// Starts two bookings per second, and returns the longest time without a confirmation since `injected_at`.
async fn longest_wait(deployment: &Deployment, unit: usize, injected_at: Instant) -> Option<Duration> {
    let mut bookings = FuturesUnordered::new();
    let mut ticks = tokio::time::interval(STEP);
    let (mut last, mut longest) = (injected_at, Duration::ZERO);
    while last.elapsed() < RESTARTED_MAX {
        tokio::select! {
            _ = ticks.tick() => bookings.push(deployment.books_confirmed(unit)),
            Some(is_confirmed) = bookings.next() => if is_confirmed {
                (longest, last) = (longest.max(last.elapsed()), Instant::now());
                if injected_at.elapsed() >= SETTLING {
                    return Some(longest);
                }
            },
        }
    }
    None
}

/// Reports the units that waited too long. A pair of faults gets the longer limit, and none without a majority of sound disks.
fn check_booking_waits(faults: &[Fault], waits: [Option<Duration>; 2]) -> Vec<String> {
    let is_unsound =
        |fault: &&Fault| fault.degradation.stops_storing() || fault.degradation == Degradation::CrawlingDisk;
    let has_majority = faults.iter().filter(is_unsound).count() <= NODES.len() / 2;
    let limit = |unit| match faults {
        [fault] if !(fault.degradation.restarts() && fault.at == unit) => CONFIRMED_MAX,
        _ => RESTARTED_MAX,
    };
    let late = UNITS.into_iter().filter(|unit| has_majority && waits[*unit].is_none_or(|wait| wait > limit(*unit)));
    late.map(|unit| format!("{} got no confirmed booking within {} s", NODES[unit], limit(unit).as_secs())).collect()
}

/// Checks that each web app responds, and that a booking succeeds wherever the web app shows PODE TRABALHAR.
async fn check_web_apps(deployment: &Deployment, faults: &[Fault]) -> Vec<String> {
    let mut broken = Vec::new();
    for unit in UNITS {
        match deployment.headline(unit).await {
            None if faults.contains(&Fault { degradation: Degradation::NewAddress, at: unit }) => {}
            None => broken.push(format!(
                "the page of {} does not answer: {}",
                NODES[unit],
                deployment.web_app_last_log_line(unit)
            )),
            Some(headline) if headline.starts_with(MAY_WORK) => {
                if let Err(error) = deployment.book_as_web_app(unit).await {
                    broken.push(format!("the page of {} says {headline}, and a booking fails: {error:#}", NODES[unit]));
                }
            }
            Some(_) => {}
        }
    }
    broken
}

/// Checks that `status` names each disk that stores nothing or, without such a disk, at least one faulty server.
fn check_named_causes(faults: &[Fault], status: &Status) -> Vec<String> {
    let names = |fault: &Fault, cause| {
        let claims = status
            .claims
            .iter()
            .filter(|one| one.state == "fails")
            .map(|one| format!("{:?}", (&one.subject, &one.why)));
        claims.chain(status.warnings.clone()).any(|line| line.contains(NODES[fault.at]) && line.contains(cause))
    };
    let disks = Vec::from_iter(faults.iter().filter(|fault| fault.degradation.stops_storing()));
    let unnamed = match disks.as_slice() {
        [] if faults.iter().any(|fault| names(fault, "")) => Vec::new(),
        [] => faults.iter().collect(),
        _ => disks.into_iter().filter(|fault| !names(fault, "disk")).collect(),
    };
    unnamed.into_iter().map(|fault| format!("status does not name {fault}: {:?}", status.warnings)).collect()
}

/// Checks the claim that one more server may fail: with any one server stopped, the other units must still write.
async fn check_spare_claim(deployment: &mut Deployment, faults: &[Fault]) -> anyhow::Result<Option<String>> {
    // A process that waits for its disk cannot be stopped.
    let hangs = |at: &usize| faults.contains(&Fault { degradation: Degradation::HangingDisk, at: *at });
    for stopped in (0..NODES.len()).rev().filter(|at| !hangs(at)) {
        if !holds_within(PATIENCE, async || deployment.status().await.is_ok_and(|status| status.spare_servers() > 0))
            .await
        {
            return Ok(Some("a node that was stopped has started again, and does not become a spare".to_owned()));
        }
        // These bookings leave a node with a slow disk behind. That node cannot become leader, but the election needs its vote.
        for _ in 0..3 {
            deployment.books_confirmed(UNITS[0]).await;
        }
        deployment.power_off(stopped).await?;
        let mut idle = None;
        for unit in UNITS.into_iter().filter(|unit| *unit != stopped) {
            if idle.is_none() && !holds_within(PATIENCE, async || deployment.books_confirmed(unit).await).await {
                idle = Some(NODES[unit]);
            }
        }
        deployment.power_on(stopped).await?;
        if let Some(unit) = idle {
            return Ok(Some(format!(
                "status counts a spare, and without {} nothing is confirmed in {unit}",
                NODES[stopped]
            )));
        }
    }
    Ok(None)
}

/// Waits until the cluster may lose a server and both units work. On a timeout, the inner error describes the last state seen.
async fn wait_until_healthy(deployment: &Deployment) -> anyhow::Result<Result<Status, String>> {
    let until = Instant::now() + PATIENCE;
    loop {
        let status = deployment.status().await?;
        let mut is_well = status.spare_servers() > 0 && !status.warnings.iter().any(|line| line.contains("disk"));
        let mut headlines = Vec::new();
        for unit in UNITS {
            let headline = deployment.headline(unit).await;
            is_well = is_well && headline.as_deref() == Some(MAY_WORK) && deployment.books_confirmed(unit).await;
            headlines.push(headline);
        }
        if is_well {
            return Ok(Ok(status));
        }
        if Instant::now() > until {
            return Ok(Err(format!("{}, {:?}, pages {headlines:?}", status.situation, status.warnings)));
        }
        sleep(STEP).await;
    }
}
