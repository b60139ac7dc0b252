//! Compares the claims of `status` and the e-mails with what an outside observer sees. The observer knows no specific warning.

use super::deployment::{Deployment, UNITS};
use super::faults::{Degradation, Fault, NODES};
use super::{PATIENCE, holds_within};
use std::time::Duration;
use tokio::time::{Instant, sleep};

/// How long a node's evidence that it can save data stays valid, plus the time to read that evidence.
const FRESH: Duration = Duration::from_secs(12);
/// The restart delay of the installed service.
const RESTART_PAUSE: Duration = Duration::from_secs(5);
const CONTACT: Duration = Duration::from_secs(8);

/// Plays an intermittent fault. The outages add up to more than `notices.after`, but each single outage is shorter.
pub(super) async fn play_intermittent_fault(
    deployment: &mut Deployment,
    fault: Fault,
    faults: &[Fault],
) -> anyhow::Result<Vec<String>> {
    let (turns, away) = if fault.degradation == Degradation::Restarts { (6, RESTART_PAUSE) } else { (4, FRESH) };
    let name = NODES[fault.at];
    let mut violations = Vec::new();
    for _ in 0..turns {
        deployment.inject(fault).await?;
        sleep(away).await;
        if away >= FRESH && deployment.status().await?.claim_holds("saves", fault.at) {
            violations.push(format!("{name} is cut off, and status says that it saves"));
        }
        deployment.end_outage(fault).await?;
        sleep(CONTACT).await;
    }
    // If another node's disk stores nothing, each outage stops the whole cluster, which is a different incident.
    if faults.iter().all(|other| !other.degradation.stops_storing()) {
        let topic = format!("silent-{}.", deployment.node_id(fault.at));
        let mails =
            || Vec::from_iter(deployment.mail_server.incidents().into_iter().filter(|id| id.starts_with(&topic)));
        // A server that another fault has switched off has already caused an e-mail on this topic.
        let is_alone = faults.iter().all(|other| *other == fault || other.at != fault.at);
        if !holds_within(PATIENCE, async || !mails().is_empty()).await || (is_alone && mails().len() > 1) {
            violations
                .push(format!("{name} was away {turns} times, which must cause one e-mail, and caused {:?}", mails()));
        }
    }
    Ok(violations)
}

/// Returns the claims of `status` that disagree with the observer for too long, whether they are too good or too bad.
pub(super) async fn check_claims(deployment: &Deployment, faults: &[Fault]) -> anyhow::Result<Vec<String>> {
    let mut violations = Vec::new();
    for unit in UNITS {
        // A node whose disk stores nothing forwards its clients. It saves nothing itself and does not hear from the web app.
        let is_bypassed = faults.iter().any(|fault| fault.at == unit && fault.degradation.stops_storing());
        let is_late = faults.contains(&Fault { degradation: Degradation::CrawlingDisk, at: unit });
        for (claim, fresh) in [("saves", FRESH), ("reached", PATIENCE)] {
            let began = Instant::now();
            loop {
                let waited = began.elapsed();
                let works = if claim == "saves" {
                    !is_bypassed && !is_late && deployment.books_confirmed(unit).await
                } else {
                    deployment.headline(unit).await.is_some()
                };
                let status = deployment.status().await?;
                if status.claim_holds(claim, unit) == works || (works && is_bypassed) {
                    break;
                }
                if waited > if works { PATIENCE } else { fresh } {
                    violations.push(format!(
                        "the claim `{claim}` about {} is {works} in truth, and status says {:?}",
                        NODES[unit], status.warnings
                    ));
                    break;
                }
                sleep(Duration::from_secs(1)).await;
            }
        }
    }
    // The daily e-mail check would take a day, so the operator triggers a test e-mail.
    for Fault { at, .. } in faults.iter().filter(|fault| fault.degradation == Degradation::BlockedMail) {
        if deployment.send_test_mail().await
            || !holds_within(FRESH, async || {
                deployment.status().await.is_ok_and(|status| !status.claim_holds("mail", *at))
            })
            .await
        {
            violations
                .push(format!("{} cannot send e-mail, and `notice test` or status says that all is well", NODES[*at]));
        }
    }
    Ok(violations)
}
