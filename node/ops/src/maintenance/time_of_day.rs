//! While cluster time is ahead of the clocks and stands still, the leader writes the time of day into the log.

use plantao_net::identity::Identity;
use plantao_node_clinic::pipeline::{Error, Requests, propose_as_node};
use plantao_node_rules::Command;
use plantao_node_rules::model::time_of_day::time_of_day;
use plantao_node_rules::security::clock_ahead::NoteTimeOfDay;
use std::time::Duration;
use tracing::debug;

const POLL_INTERVAL: Duration = Duration::from_secs(2);
/// The time of day advances in steps of this size, so a consent or lockout ends at most this late. Each step costs a log entry.
const STEP_MS: u64 = 60_000;

pub async fn run(requests: Requests, identity: Identity) {
    loop {
        tokio::time::sleep(POLL_INTERVAL).await;
        if let Err(error) = log_time_if_due(&requests, &identity).await {
            debug!(%error, "the time of day is noted later");
        }
    }
}

async fn log_time_if_due(requests: &Requests, identity: &Identity) -> Result<(), Error> {
    let consensus = requests.consensus();
    let view = &**requests.state();
    if consensus.cluster_time_ahead().is_none() || consensus.status().leader != Some(consensus.node()) {
        return Ok(());
    }
    let Some(agreed) = consensus.majority_agreed_time() else { return Ok(()) };
    let note = NoteTimeOfDay(agreed);
    let noted = time_of_day(view, consensus.applied_progress().time)?;
    let is_due = noted.millis().abs_diff(agreed.millis()) >= STEP_MS;
    if is_due && note.is_plausible(view)? {
        propose_as_node(requests, identity, Command::NoteTimeOfDay(note)).await?;
    }
    Ok(())
}
