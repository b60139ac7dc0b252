//! Holds the claims of `status` and the e-mails against what an outside observer sees. The observer knows no warning.

use super::ailments::{Ailment, Fault, NODES};
use super::clinic::{Clinic, UNITS};
use super::statements::{PATIENCE, within};
use std::time::Duration;
use tokio::time::{Instant, sleep};

/// For how long the evidence that a node saves stays fresh, and the time to read it.
const FRESH: Duration = Duration::from_secs(12);
/// As the installed service waits.
const RESTART_PAUSE: Duration = Duration::from_secs(5);
const CONTACT: Duration = Duration::from_secs(8);

/// Plays a fault that comes and goes. Its turns add up to more than `notices.after`, and none is as long.
pub(super) async fn come_and_go(clinic: &mut Clinic, fault: Fault, faults: &[Fault]) -> anyhow::Result<Vec<String>> {
    let (turns, away) = if fault.ailment == Ailment::Restarts { (6, RESTART_PAUSE) } else { (4, FRESH) };
    let (name, mut broken) = (NODES[fault.at], Vec::new());
    for _ in 0..turns {
        clinic.strike(fault).await?;
        sleep(away).await;
        if away >= FRESH && clinic.status().await?.holds("saves", fault.at) {
            broken.push(format!("{name} is cut off, and status says that it saves"));
        }
        clinic.relent(fault).await?;
        sleep(CONTACT).await;
    }
    // Beside a disk that stores nothing, each turn stops the network, which is another incident.
    if faults.iter().all(|other| !other.ailment.stops_storing()) {
        let topic = format!("silent-{}.", clinic.node_id(fault.at));
        let mails = || Vec::from_iter(clinic.servers.mails().into_iter().filter(|id| id.starts_with(&topic)));
        // A machine that was off for another fault has had that incident before.
        let is_alone = faults.iter().all(|other| *other == fault || other.at != fault.at);
        if !within(PATIENCE, async || !mails().is_empty()).await || (is_alone && mails().len() > 1) {
            broken
                .push(format!("{name} was away {turns} times, which must cause one e-mail, and caused {:?}", mails()));
        }
    }
    Ok(broken)
}

/// No claim holds against the observer for longer than it stays fresh, and none fails for long against the observer.
pub(super) async fn false_claims(clinic: &Clinic, faults: &[Fault]) -> anyhow::Result<Vec<String>> {
    let mut broken = Vec::new();
    for unit in UNITS {
        // Such a node passes its callers on, and itself stores nothing and hears no page.
        let is_bypassed = faults.iter().any(|fault| fault.at == unit && fault.ailment.stops_storing());
        let is_late = faults.contains(&Fault { ailment: Ailment::CrawlingDisk, at: unit });
        for (claim, fresh) in [("saves", FRESH), ("reached", PATIENCE)] {
            let began = Instant::now();
            loop {
                let waited = began.elapsed();
                let works = if claim == "saves" {
                    !is_bypassed && !is_late && clinic.books_confirmed(unit).await
                } else {
                    clinic.headline(unit).await.is_some()
                };
                let status = clinic.status().await?;
                if status.holds(claim, unit) == works || (works && is_bypassed) {
                    break;
                }
                if waited > if works { PATIENCE } else { fresh } {
                    broken.push(format!(
                        "the claim `{claim}` about {} is {works} in truth, and status says {:?}",
                        NODES[unit], status.warnings
                    ));
                    break;
                }
                sleep(Duration::from_secs(1)).await;
            }
        }
    }
    // The daily check would take a day, so the operator asks.
    for Fault { at, .. } in faults.iter().filter(|fault| fault.ailment == Ailment::BlockedMail) {
        if clinic.tests_mail().await
            || !within(FRESH, async || clinic.status().await.is_ok_and(|status| !status.holds("mail", *at))).await
        {
            broken
                .push(format!("{} cannot send e-mail, and `notice test` or status says that all is well", NODES[*at]));
        }
    }
    Ok(broken)
}
