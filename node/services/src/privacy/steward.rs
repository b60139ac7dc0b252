//! The task that brings a confirmed erasure to its end. It also counts the wait of a key rotation.

use plantao_client_core::identity::Identity;
use plantao_domain::privacy::{self, CountMinutes, DRAINED_MS_MAX, Erase, NoteDrained, Stage, Sweep};
use plantao_domain::waits::{self, DAY_MINUTES, STEP_MINUTES};
use plantao_domain::{Command, View, rows};
use plantao_node_data::requests::{Error, Requests, propose_as_node};
use std::time::Duration;
use tokio::time::{Instant, sleep};
use tracing::debug;

const LOOK_EVERY: Duration = Duration::from_millis(250);
const MINUTE: Duration = Duration::from_secs(60);

#[derive(Clone)]
pub struct Steward {
    pub requests: Requests,
    pub identity: Identity,
    /// Whether this node may hold the root key, and so have an outbox.
    pub is_unit: bool,
    /// `privacy.minute`.
    pub minute: Duration,
    /// That setting counts whatever addresses the members have.
    pub is_trial: bool,
}

impl Steward {
    pub async fn run(self) {
        let mut counting = None;
        loop {
            sleep(LOOK_EVERY).await;
            if let Err(error) = self.look(&mut counting).await {
                debug!(%error, "the next step of an erasure is taken later");
            }
        }
    }

    /// `counting` is the minute of the wait clock from which this leader counts, and since when.
    async fn look(&self, counting: &mut Option<(u64, Instant)>) -> Result<(), Error> {
        let leads = self.requests.consensus().leads();
        if leads && privacy::is_waiting(self.view())? {
            self.count(counting).await?;
        } else {
            *counting = None;
        }
        let minute = waits::minute(self.view())?;
        for row in rows::open_erasures(self.view())? {
            if let Stage::Waiting(due) = row.stage
                && due <= minute
            {
                self.report_drained(due, minute).await?;
                if leads && privacy::undrained_units(self.view(), due, self.requests.consensus().time())?.is_empty() {
                    self.submit(Command::Erase(Erase(row.number))).await?;
                }
            }
            let is_sweeping = || {
                let stage = rows::erasure(self.view(), row.number)?.map(|row| row.stage);
                Ok::<_, Error>(matches!(stage, Some(Stage::Erased { purge: None, .. })))
            };
            while leads && is_sweeping()? {
                self.submit(Command::Sweep(Sweep(row.number))).await?;
            }
        }
        Ok(())
    }

    async fn count(&self, counting: &mut Option<(u64, Instant)>) -> Result<(), Error> {
        let seen = waits::minute(self.view())?;
        let (_, since) = counting.take().filter(|(from, _)| *from == seen).unwrap_or((seen, Instant::now()));
        *counting = Some((seen, since));
        let minutes = since.elapsed().as_nanos().checked_div(self.minute().as_nanos()).unwrap_or(u128::MAX);
        let minutes = u64::try_from(minutes).unwrap_or(u64::MAX).min(DAY_MINUTES);
        if minutes >= STEP_MINUTES {
            // It counts on only if this very report moved the clock.
            *counting = Some((seen + minutes, Instant::now()));
            self.submit(Command::CountMinutes(CountMinutes { seen, minutes })).await?;
        }
        Ok(())
    }

    /// The setting of one node, perhaps a stolen one, must not shorten the waits of a real network.
    fn minute(&self) -> Duration {
        if self.is_trial || super::is_on_one_machine(&self.requests) { self.minute } else { MINUTE }
    }

    /// `minute` was read before the outbox is looked at.
    async fn report_drained(&self, due: u64, minute: u64) -> Result<(), Error> {
        let now_ms = self.requests.consensus().time().millis();
        let is_fresh = |word: rows::Drained| word.minute >= due && now_ms - word.at.millis() < DRAINED_MS_MAX / 2;
        let has_reported = rows::drained(self.view(), self.requests.node())?.is_some_and(is_fresh);
        if self.is_unit && !has_reported && self.requests.is_outbox_drained() {
            // The leader may have no root key. It waits for this report, which counts for every erasure that is due.
            for row in rows::open_erasures(self.view())? {
                if matches!(row.stage, Stage::Waiting(due) if due <= minute) {
                    for one in row.patients {
                        if let Some(note) = self.requests.erasure_tokens(one.patient).await? {
                            self.submit(Command::NoteErasureTokens(note)).await?;
                        }
                    }
                }
            }
            self.submit(Command::NoteDrained(NoteDrained(minute))).await?;
        }
        Ok(())
    }

    /// Returns once this node has applied it.
    async fn submit(&self, command: Command) -> Result<(), Error> {
        let written = propose_as_node(&self.requests, &self.identity, command).await?;
        self.requests.applied(written).await?.confirmed().map(drop)
    }

    fn view(&self) -> &dyn View {
        &**self.requests.state()
    }
}
