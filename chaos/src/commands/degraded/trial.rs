//! Compares what the product reports, once faults have taken effect, with what actually happens.

use super::deployment::{Deployment, StatusOutput, UNITS};
use super::faults::{Degradation, DegradationFault, NODES};
use super::{POLL_INTERVAL, WAIT_MAX, becomes_true_within, claims, views};
use futures_util::StreamExt as _;
use futures_util::future::join;
use futures_util::stream::FuturesUnordered;
use plantao_net::time::millis;
use serde::Serialize;
use std::collections::BTreeSet;
use std::time::Duration;
use tokio::time::{Instant, sleep};

/// After a single fault, each unit gets a confirmed booking within this time, or within [`RESTART_WAIT_MAX`] of its own restart.
const BOOKING_WAIT_MAX: Duration = Duration::from_secs(15);
const RESTART_WAIT_MAX: Duration = Duration::from_secs(60);
/// Bookings continue for at least this long, so that a fault has time to take effect.
const SETTLING_TIME: Duration = Duration::from_secs(20);
const MAY_WORK_HEADLINE: &str = "PODE TRABALHAR";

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

pub(super) async fn run_trial(deployment: &mut Deployment, faults: &[DegradationFault]) -> anyhow::Result<TrialResult> {
    anyhow::ensure!(
        becomes_true_within(WAIT_MAX, async || deployment.ensure_first_unit_leads().await).await,
        "{} does not lead",
        NODES[0]
    );
    let initial_status = wait_until_healthy(deployment)
        .await?
        .map_err(|last_state| anyhow::anyhow!("the network is not well before any fault: {last_state}"))?;
    let mails = deployment.mail_server.incident_message_ids();
    let mut injected_at = Instant::now();
    let mut broken = Vec::new();
    for fault in faults {
        // Let the restart finish first: a server whose disk hangs during startup is dead, not degraded.
        if fault.degradation.is_disk_fault()
            && faults.iter().any(|other| other.node == fault.node && other.degradation.needs_restart())
        {
            broken.extend(
                wait_until_healthy(deployment)
                    .await?
                    .err()
                    .map(|last_state| format!("a restart does not end well: {last_state}")),
            );
        }
        injected_at = Instant::now();
        if fault.degradation.is_intermittent() {
            broken.extend(claims::play_intermittent_fault(deployment, *fault, faults).await?);
        } else {
            deployment.inject_fault(*fault).await?;
        }
        if fault.degradation.is_intermittent() || fault.degradation == Degradation::DamagedSnapshot {
            injected_at = Instant::now();
        }
    }
    let [centro, jardins] = UNITS.map(|unit| longest_booking_wait(deployment, unit, injected_at));
    let waits: [_; 2] = join(centro, jardins).await.into();
    let status = deployment.read_status().await?;

    broken.extend(check_booking_waits(faults, waits));
    if matches!(faults, [DegradationFault { degradation: Degradation::SlowDisk, .. }])
        && status.term != initial_status.term
    {
        broken.push("a disk that needs 300 ms for a sync caused a handover".to_owned());
    }
    if faults.iter().any(|fault| fault.degradation == Degradation::LongLines) {
        // Without bookings, only heartbeats keep the leader in office.
        sleep(SETTLING_TIME).await;
        if deployment.read_status().await?.term != status.term {
            broken.push("over long lines an idle network does not keep its leader".to_owned());
        }
    }
    broken.extend(check_web_apps(deployment, faults).await);
    broken.extend(claims::check_claims(deployment, faults).await?);
    let fault_kinds = views::fault_kinds_in_all_views(deployment)
        .await
        .map_err(|last_state| broken.push(last_state))
        .unwrap_or_default();
    if waits.contains(&None)
        || faults.iter().any(|fault| {
            fault.degradation.stops_storing()
                || matches!(fault.degradation, Degradation::CrawlingDisk | Degradation::NewAddress)
        })
    {
        broken.extend(check_status_names_causes(faults, &status));
        if !becomes_true_within(WAIT_MAX, async || deployment.mail_server.incident_message_ids() != mails).await {
            broken.push("no e-mail went out".to_owned());
        }
    }
    if status.tolerated_server_failures() > 0 {
        broken.extend(check_one_server_may_fail(deployment, faults).await?);
    }
    deployment.heal_all()?;
    if let Err(last_state) = wait_until_healthy(deployment).await? {
        broken.push(format!("the faults have ended, and the network is not well again: {last_state}"));
    }
    Ok(TrialResult {
        longest_wait_ms: waits.map(|wait| wait.map(millis)),
        may_lose: status.tolerated_server_failures(),
        found: fault_kinds,
        broken,
    })
}

/// Starts two bookings per second, and returns the longest time without a confirmation since `injected_at`.
async fn longest_booking_wait(deployment: &Deployment, unit: usize, injected_at: Instant) -> Option<Duration> {
    let mut bookings = FuturesUnordered::new();
    let mut ticks = tokio::time::interval(POLL_INTERVAL);
    let (mut last, mut longest) = (injected_at, Duration::ZERO);
    while last.elapsed() < RESTART_WAIT_MAX {
        tokio::select! {
            _ = ticks.tick() => bookings.push(deployment.try_booking(unit)),
            Some(is_confirmed) = bookings.next() => if is_confirmed {
                (longest, last) = (longest.max(last.elapsed()), Instant::now());
                if injected_at.elapsed() >= SETTLING_TIME {
                    return Some(longest);
                }
            },
        }
    }
    None
}

/// Reports the units that waited too long. A pair of faults gets the longer limit, and none without a majority of sound disks.
fn check_booking_waits(faults: &[DegradationFault], waits: [Option<Duration>; 2]) -> Vec<String> {
    let is_unsound =
        |fault: &&DegradationFault| fault.degradation.stops_storing() || fault.degradation == Degradation::CrawlingDisk;
    let has_majority = faults.iter().filter(is_unsound).count() <= NODES.len() / 2;
    let limit = |unit| match faults {
        [fault] if !(fault.degradation.needs_restart() && fault.node == unit) => BOOKING_WAIT_MAX,
        _ => RESTART_WAIT_MAX,
    };
    let late = UNITS.into_iter().filter(|unit| has_majority && waits[*unit].is_none_or(|wait| wait > limit(*unit)));
    late.map(|unit| format!("{} got no confirmed booking within {} s", NODES[unit], limit(unit).as_secs())).collect()
}

/// Checks that each web app responds, and that a booking succeeds wherever the web app shows PODE TRABALHAR.
async fn check_web_apps(deployment: &Deployment, faults: &[DegradationFault]) -> Vec<String> {
    let mut broken = Vec::new();
    for unit in UNITS {
        match deployment.web_app_headline(unit).await {
            None if faults.contains(&DegradationFault { degradation: Degradation::NewAddress, node: unit }) => {}
            None => broken.push(format!(
                "the page of {} does not answer: {}",
                NODES[unit],
                deployment.web_app_last_log_line(unit)
            )),
            Some(headline) if headline.starts_with(MAY_WORK_HEADLINE) => {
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
fn check_status_names_causes(faults: &[DegradationFault], status: &StatusOutput) -> Vec<String> {
    let names = |fault: &DegradationFault, cause| {
        let claims = status
            .claims
            .iter()
            .filter(|one| one.state == "fails")
            .map(|one| format!("{:?}", (&one.subject, &one.why)));
        claims.chain(status.warnings.clone()).any(|line| line.contains(NODES[fault.node]) && line.contains(cause))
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
async fn check_one_server_may_fail(
    deployment: &mut Deployment,
    faults: &[DegradationFault],
) -> anyhow::Result<Option<String>> {
    // A process that waits for its disk cannot be stopped.
    let hangs =
        |node: &usize| faults.contains(&DegradationFault { degradation: Degradation::HangingDisk, node: *node });
    for stopped in (0..NODES.len()).rev().filter(|node| !hangs(node)) {
        if !becomes_true_within(WAIT_MAX, async || {
            deployment.read_status().await.is_ok_and(|status| status.tolerated_server_failures() > 0)
        })
        .await
        {
            return Ok(Some("a node that was stopped has started again, and does not become a spare".to_owned()));
        }
        // These bookings leave a node with a slow disk behind. That node cannot become leader, but the election needs its vote.
        for _ in 0..3 {
            deployment.try_booking(UNITS[0]).await;
        }
        deployment.power_off(stopped).await?;
        let mut stalled_unit = None;
        for unit in UNITS.into_iter().filter(|unit| *unit != stopped) {
            if stalled_unit.is_none()
                && !becomes_true_within(WAIT_MAX, async || deployment.try_booking(unit).await).await
            {
                stalled_unit = Some(NODES[unit]);
            }
        }
        deployment.power_on(stopped).await?;
        if let Some(unit) = stalled_unit {
            return Ok(Some(format!(
                "status counts a spare, and without {} nothing is confirmed in {unit}",
                NODES[stopped]
            )));
        }
    }
    Ok(None)
}

/// Waits until the cluster may lose a server and both units work. On a timeout, the inner error describes the last state seen.
async fn wait_until_healthy(deployment: &Deployment) -> anyhow::Result<Result<StatusOutput, String>> {
    let deadline = Instant::now() + WAIT_MAX;
    loop {
        let status = deployment.read_status().await?;
        let mut is_healthy =
            status.tolerated_server_failures() > 0 && !status.warnings.iter().any(|line| line.contains("disk"));
        let mut headlines = Vec::new();
        for unit in UNITS {
            let headline = deployment.web_app_headline(unit).await;
            is_healthy =
                is_healthy && headline.as_deref() == Some(MAY_WORK_HEADLINE) && deployment.try_booking(unit).await;
            headlines.push(headline);
        }
        if is_healthy {
            return Ok(Ok(status));
        }
        if Instant::now() > deadline {
            return Ok(Err(format!("{}, {:?}, pages {headlines:?}", status.situation, status.warnings)));
        }
        sleep(POLL_INTERVAL).await;
    }
}
