//! The task that completes a confirmed erasure. It also counts the waiting period of a key rotation.

use plantao_net::identity::Identity;
use plantao_node_clinic::outbox::OutboxRequests;
use plantao_node_clinic::patients::PatientRegistry;
use plantao_node_clinic::pipeline::{Error, Requests, propose_as_node};
use plantao_node_rules::model::wait_clock::{self, DAY_MINUTES, STEP_MINUTES};
use plantao_node_rules::security::privacy;
use plantao_node_rules::security::privacy::{
    CountMinutes, DRAINED_REPORT_TTL_MS, Erase, ErasureProgress, NoteDrained, Sweep,
};
use plantao_node_rules::{Command, View, rows};
use std::time::Duration;
use tokio::time::{Instant, sleep};
use tracing::debug;

const POLL_INTERVAL: Duration = Duration::from_millis(250);
const MINUTE: Duration = Duration::from_secs(60);

#[derive(Clone)]
pub struct ErasureDriver {
    pub requests: Requests,
    pub identity: Identity,
    /// Whether this node may hold the root key, and so have an outbox.
    pub is_unit: bool,
    /// The setting `privacy.minute`: the real length of one minute of a waiting period.
    pub minute: Duration,
    /// If set, `minute` applies even when members have addresses other than loopback.
    pub is_trial: bool,
}

impl ErasureDriver {
    pub async fn run(self) {
        let mut counting = None;
        loop {
            sleep(POLL_INTERVAL).await;
            if let Err(error) = self.run_once(&mut counting).await {
                debug!(%error, "the next step of an erasure is taken later");
            }
        }
    }

    /// Runs one round. `counting` holds the wait clock's minute from which this leader counts, and the instant when it began.
    async fn run_once(&self, counting: &mut Option<(u64, Instant)>) -> Result<(), Error> {
        let leads = self.requests.consensus().is_leader();
        if leads && privacy::has_unexpired_waiting_period(self.view())? {
            self.advance_wait_clock(counting).await?;
        } else {
            *counting = None;
        }
        let minute = wait_clock::current_minute(self.view())?;
        for row in rows::open_erasures(self.view())? {
            if let ErasureProgress::Waiting(due) = row.stage
                && due <= minute
            {
                self.report_empty_outbox(due, minute).await?;
                let now = || self.requests.consensus().cluster_time();
                if leads && privacy::units_lacking_outbox_report(self.view(), due, now())?.is_empty() {
                    self.propose_and_wait(Command::Erase(Erase(row.number))).await?;
                }
            }
            let is_sweeping = || {
                let stage = rows::erasure(self.view(), row.number)?.map(|row| row.stage);
                Ok::<_, Error>(matches!(stage, Some(ErasureProgress::Erased { purge: None, .. })))
            };
            while leads && is_sweeping()? {
                self.propose_and_wait(Command::Sweep(Sweep(row.number))).await?;
            }
        }
        Ok(())
    }

    async fn advance_wait_clock(&self, counting: &mut Option<(u64, Instant)>) -> Result<(), Error> {
        let current = wait_clock::current_minute(self.view())?;
        let (_, since) = counting.take().filter(|(from, _)| *from == current).unwrap_or((current, Instant::now()));
        *counting = Some((current, since));
        let minutes = since.elapsed().as_nanos().checked_div(self.minute_length().as_nanos()).unwrap_or(u128::MAX);
        let minutes = u64::try_from(minutes).unwrap_or(u64::MAX).min(DAY_MINUTES);
        if minutes >= STEP_MINUTES {
            // Counting continues from here only if this proposal moves the wait clock; otherwise the next round starts over.
            *counting = Some((current + minutes, Instant::now()));
            self.propose_and_wait(Command::CountMinutes(CountMinutes { seen: current, minutes })).await?;
        }
        Ok(())
    }

    /// Returns the length of a minute. One node's setting must not shorten a real cluster's waits, because that node may be
    /// stolen.
    fn minute_length(&self) -> Duration {
        if self.is_trial || super::is_on_one_server(&self.requests) { self.minute } else { MINUTE }
    }

    /// Reports that this unit's outbox is empty. The caller must read `minute` before this function checks the outbox.
    async fn report_empty_outbox(&self, due: u64, minute: u64) -> Result<(), Error> {
        let now_ms = self.requests.consensus().cluster_time().millis();
        let is_fresh =
            |word: rows::OutboxDrained| word.minute >= due && now_ms - word.at.millis() < DRAINED_REPORT_TTL_MS / 2;
        let has_reported = rows::outbox_drained_report(self.view(), self.requests.node())?.is_some_and(is_fresh);
        if self.is_unit && !has_reported && OutboxRequests::new(&self.requests).is_outbox_drained() {
            // A unit logs the tokens of every due erasure first: the leader may lack the root key, and one report releases them
            // all.
            let mut erasures = rows::open_erasures(self.view())?;
            erasures.retain(|row| matches!(row.stage, ErasureProgress::Waiting(due) if due <= minute));
            for one in erasures.into_iter().flat_map(|row| row.patients) {
                if let Some(note) = PatientRegistry::new(&self.requests).erasure_tokens_command(one.patient).await? {
                    self.propose_and_wait(Command::NoteErasureTokens(note)).await?;
                }
            }
            self.propose_and_wait(Command::NoteDrained(NoteDrained(minute))).await?;
        }
        Ok(())
    }

    /// Proposes `command`, and returns once this node has applied it.
    async fn propose_and_wait(&self, command: Command) -> Result<(), Error> {
        let written = propose_as_node(&self.requests, &self.identity, command).await?;
        self.requests.wait_until_applied(written).await?.confirmed_version().map(drop)
    }

    fn view(&self) -> &dyn View {
        &**self.requests.state()
    }
}
