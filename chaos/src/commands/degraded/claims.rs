//! Compares the claims of `status` and the e-mails with what an outside observer sees. The observer knows no specific warning.

use super::deployment::{Deployment, UNITS};
use super::faults::{Degradation, DegradationFault, NODES};
use super::{WAIT_MAX, becomes_true_within};
use std::time::Duration;
use tokio::time::{Instant, sleep};

/// How long a node's evidence that it can save data stays valid, plus the time to read that evidence.
const EVIDENCE_TTL: Duration = Duration::from_secs(12);
/// The restart delay of the installed service.
const RESTART_PAUSE: Duration = Duration::from_secs(5);
const CONTACT_BETWEEN_OUTAGES: Duration = Duration::from_secs(8);

/// Plays an intermittent fault. The outages add up to more than `notices.after`, but each single outage is shorter.
pub(super) async fn play_intermittent_fault(
    deployment: &mut Deployment,
    fault: DegradationFault,
    faults: &[DegradationFault],
) -> anyhow::Result<Vec<String>> {
    let (outage_count, outage) =
        if fault.degradation == Degradation::Restarts { (6, RESTART_PAUSE) } else { (4, EVIDENCE_TTL) };
    let name = NODES[fault.node];
    let mut violations = Vec::new();
    for _ in 0..outage_count {
        deployment.inject_fault(fault).await?;
        sleep(outage).await;
        if outage >= EVIDENCE_TTL && deployment.read_status().await?.claim_holds("saves", fault.node) {
            violations.push(format!("{name} is cut off, and status says that it saves"));
        }
        deployment.end_outage(fault).await?;
        sleep(CONTACT_BETWEEN_OUTAGES).await;
    }
    // If another node's disk stores nothing, each outage stops the whole cluster, which is a different incident.
    if faults.iter().all(|other| !other.degradation.stops_storing()) {
        let topic = format!("silent-{}.", deployment.node_id(fault.node));
        let mails = || {
            Vec::from_iter(
                deployment.mail_server.incident_message_ids().into_iter().filter(|id| id.starts_with(&topic)),
            )
        };
        // A server that another fault has switched off has already caused an e-mail on this topic.
        let is_alone = faults.iter().all(|other| *other == fault || other.node != fault.node);
        if !becomes_true_within(WAIT_MAX, async || !mails().is_empty()).await || (is_alone && mails().len() > 1) {
            violations.push(format!(
                "{name} was away {outage_count} times, which must cause one e-mail, and caused {:?}",
                mails()
            ));
        }
    }
    Ok(violations)
}

/// Returns the claims of `status` that disagree with the observer for too long, whether they are too good or too bad.
pub(super) async fn check_claims(deployment: &Deployment, faults: &[DegradationFault]) -> anyhow::Result<Vec<String>> {
    let mut violations = Vec::new();
    for unit in UNITS {
        // A node whose disk stores nothing forwards its clients. It saves nothing itself and does not hear from the web app.
        let is_bypassed = faults.iter().any(|fault| fault.node == unit && fault.degradation.stops_storing());
        let is_late = faults.contains(&DegradationFault { degradation: Degradation::CrawlingDisk, node: unit });
        for (claim, delay_max) in [("saves", EVIDENCE_TTL), ("reached", WAIT_MAX)] {
            let started_at = Instant::now();
            loop {
                let waited = started_at.elapsed();
                let works = if claim == "saves" {
                    !is_bypassed && !is_late && deployment.try_booking(unit).await
                } else {
                    deployment.web_app_headline(unit).await.is_some()
                };
                let status = deployment.read_status().await?;
                if status.claim_holds(claim, unit) == works || (works && is_bypassed) {
                    break;
                }
                if waited > if works { WAIT_MAX } else { delay_max } {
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
    for DegradationFault { node, .. } in faults.iter().filter(|fault| fault.degradation == Degradation::BlockedMail) {
        if deployment.send_test_mail().await
            || !becomes_true_within(EVIDENCE_TTL, async || {
                deployment.read_status().await.is_ok_and(|status| !status.claim_holds("mail", *node))
            })
            .await
        {
            violations.push(format!(
                "{} cannot send e-mail, and `notice test` or status says that all is well",
                NODES[*node]
            ));
        }
    }
    Ok(violations)
}
