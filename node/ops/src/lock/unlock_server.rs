//! An unlock server. It stores the deposits of unlocked units, answers locked ones, and tracks how long each has been silent.

use super::ledger::{ROUTERS_MAX, UNLOCK_WITHIN_MS, UnlockDecisionFacts, UnlockDeposit, UnlockSecretRequest};
use super::ledger_file::LockState;
use super::{ServerLocks, UnlockServerSecret};
use anyhow::{Result, ensure};
use plantao_messages::lock::{LockReason, mail};
use plantao_net::time::signed_millis;
use plantao_node_clinic::state_machine::is_removed;
use plantao_node_rules::ops::lock::rows::server_lock;
use plantao_node_rules::ops::notices::Notice;
use plantao_node_rules::{ClusterTime, NodeId, ViewFault};
use std::sync::PoisonError;
use std::time::Duration;
use tokio::time::{Instant, sleep};
use tracing::{debug, info};

const POLL_INTERVAL: Duration = Duration::from_secs(2);
const ASK_PAUSE_MIN: Duration = Duration::from_secs(1);
/// An unlock after a shorter silence sends no e-mail. It is a restart, because no thief could be that fast.
const SILENCE_NOTIFY_AFTER_MS: i64 = 10 * 60_000;
/// An unlock server's notes are stale if they lag another's by more than three deposit intervals.
const STALE_MS: i64 = 3 * 60_000;
/// The queue fits one e-mail per unit after a shared power cut. Beyond that the oldest is dropped; the ledgers keep the events.
const UNSENT_MAX: usize = 64;
/// A restart forgets at most this much running time.
const SAVE_EVERY: Duration = Duration::from_secs(60);

impl ServerLocks {
    /// Runs the unlock server. Every node runs it, because any node may hold a person's order that is not in the log yet.
    pub async fn run_unlock_server(self) {
        let mut counted = Instant::now();
        let mut saved = None::<Instant>;
        loop {
            let ran = std::mem::replace(&mut counted, Instant::now()).elapsed();
            let ran_ms = signed_millis(ran);
            let now_ms = self.now_ms();
            self.with_state(|state| {
                state.ledgers.values_mut().for_each(|ledger| ledger.advance_offline_time(ran_ms, now_ms))
            });
            if self.destroy_stale_secrets() || saved.is_none_or(|at| at.elapsed() >= SAVE_EVERY) {
                saved = self.shared.state_file.save().await.ok().map(|()| Instant::now());
            }
            // A read error can be ignored here, because unreadable rows stop the node.
            for (_, key) in self.removal_confirmation_keys().unwrap_or_default() {
                self.admit_key(key);
            }
            if let Err(error) = self.retry_unlogged_orders().await {
                debug!(%error, "the orders about locked servers are logged later");
            }
            sleep(POLL_INTERVAL).await;
        }
    }

    /// Returns for how long after its last contact `unit` is unlocked automatically, by the settings that this node knows.
    pub(crate) fn open_within_ms(&self, unit: NodeId) -> Result<Option<i64>, ViewFault> {
        let of_unit = self.with_state(|state| state.deposits.get(&unit)?.open_within_ms);
        let within_ms =
            of_unit.into_iter().chain(self.shared.parts.settings.open_within_ms()).min().unwrap_or(UNLOCK_WITHIN_MS);
        Ok(server_lock(self.view(), unit)?.filter(|row| !row.lock.unlock_servers.is_empty()).map(|_| within_ms))
    }

    /// Destroys the secrets of units that were removed or no longer use this unlock server. Returns whether there were any.
    fn destroy_stale_secrets(&self) -> bool {
        let mut unwanted = self.with_state(|state| state.deposits.clone());
        unwanted.retain(|unit, deposit| {
            let is_over =
                || self.are_rows_current() && self.is_unlock_server_of(*unit, deposit).is_ok_and(|keeps| !keeps);
            deposit.secret.is_some() && (is_removed(self.view(), unit.get()) || is_over())
        });
        self.with_state(|state| {
            let same = state.deposits.iter_mut().filter(|(unit, deposit)| unwanted.get(unit) == Some(deposit));
            same.for_each(|(_, deposit)| deposit.secret = None);
        });
        !unwanted.is_empty()
    }

    fn is_unlock_server_of(&self, unit: NodeId, deposit: &UnlockDeposit) -> Result<bool> {
        let row = server_lock(self.view(), unit)?;
        Ok(row.is_some_and(|row| {
            row.lock.key.to_bytes() == deposit.key && row.lock.unlock_servers.contains(&self.requests().node())
        }))
    }

    pub(super) async fn store_deposit(&self, unit: NodeId, mut deposit: UnlockDeposit, address: &str) -> Result<()> {
        ensure!(self.is_unlock_server_of(unit, &deposit)?, "this node is not registered as an unlock server yet");
        deposit.routers.truncate(ROUTERS_MAX);
        deposit.secret.take_if(|_| self.shared.parts.settings.open_within_ms() == Some(0));
        let key = deposit.key;
        let name = self.name_of(unit);
        let now_ms = self.now_ms();
        let taking = self.shared.state_file.update_and_save(|state| {
            let former = state.deposits.remove(&unit).filter(|former| former.key == key);
            // Keep the former routers if the deposit only lacks some, because a missing router may just be restarting.
            if let Some(former) =
                former.as_ref().filter(|former| deposit.routers.iter().all(|one| former.routers.contains(one)))
            {
                deposit.routers.clone_from(&former.routers);
            }
            if state.ledgers.entry(unit).or_default().record_deposit(former.as_ref(), &deposit, address, now_ms) {
                self.queue_notice(state, unit, mail::unlocked_by_code_mail(&name, &self.format_time(now_ms), address));
            }
            state.deposits.insert(unit, deposit);
        });
        taking.await?;
        self.admit_key(key);
        Ok(())
    }

    /// Finds the deposit for `key`. A server that has rejoined has its key under two node ids, and the later id counts.
    pub(super) fn deposit_of(&self, key: &[u8; 32]) -> Option<(NodeId, UnlockDeposit)> {
        self.with_state(|state| {
            state.deposits.iter().rfind(|(_, one)| one.key == *key).map(|(unit, one)| (*unit, one.clone()))
        })
    }

    /// Rate-limits unlock requests. Returns whether `unit` may make one now.
    pub(super) fn admit_within_rate_limit(&self, unit: NodeId) -> bool {
        let mut asked = self.shared.last_request_at.lock().unwrap_or_else(PoisonError::into_inner);
        asked.retain(|_, at| at.elapsed() < ASK_PAUSE_MIN);
        !asked.contains_key(&unit) && asked.insert(unit, Instant::now()).is_none()
    }

    /// Decides an unlock request. The decision is synced to disk before it is returned.
    pub(super) async fn answer_unlock_call(
        &self,
        unit: NodeId,
        deposit: &UnlockDeposit,
        call: &UnlockSecretRequest,
    ) -> Result<Result<UnlockServerSecret, LockReason>> {
        // Ask the others first: this node may have missed an order to block the unit. If the unit itself responds, the caller is
        // a clone.
        let unlock_servers = self.unlock_servers_of(unit)?;
        let leader = self.consensus().leader().map(NodeId);
        let answers =
            self.exchange_orders(&[unit], unlock_servers.iter().copied().chain([unit]).chain(leader).collect()).await?;
        // An unlock server that has missed deposits may know an outdated router, so it leaves the decision to an up-to-date one.
        let silence = |server: &NodeId| {
            answers.get(server)?.get(&unit).filter(|one| one.last_deposit_ms.is_some()).map(|one| one.silence_ms)
        };
        let own = silence(&self.requests().node());
        let least = unlock_servers.iter().filter_map(silence).min();
        if own.zip(least).is_some_and(|(own, least)| own - least > STALE_MS) {
            return Ok(Err(LockReason::NoAnswer));
        }
        let now = UnlockDecisionFacts {
            now_ms: self.now_ms(),
            is_member: !is_removed(self.view(), unit.get()) && self.consensus().member(unit.get()).is_some(),
            is_running: answers.contains_key(&unit),
            open_within_ms: self.shared.parts.settings.open_within_ms(),
        };
        let name = self.name_of(unit);
        let at = self.format_time(now.now_ms);
        let deciding = self.shared.state_file.update_and_save(|state| {
            let ledger = state.ledgers.entry(unit).or_default();
            let (answer, is_new_event) = ledger.answer_unlock_call(deposit, call, now);
            let since = ledger.last_deposit_ms.filter(|_| ledger.silence_ms > SILENCE_NOTIFY_AFTER_MS);
            let mail = match (answer, since.map(|heard| self.format_time(heard))) {
                (Err(closure), _) if is_new_event => mail::unlock_refused_mail(&name, &at, &call.address, closure),
                (Ok(_), Some(since)) if is_new_event => mail::unlocked_mail(&name, &at, &call.address, &since),
                _ => return (answer, is_new_event),
            };
            self.queue_notice(state, unit, mail);
            (answer, is_new_event)
        });
        let (answer, is_new_event) = deciding.await?;
        if is_new_event {
            let refusal = answer.err().map(LockReason::wire_name);
            info!(unit = unit.get(), refusal, "a locked server asked to be unlocked");
            let responding = unlock_servers.into_iter().filter(|server| answers.contains_key(server));
            self.exchange_orders(&[unit], responding.collect()).await?;
        }
        Ok(answer)
    }

    fn queue_notice(&self, state: &mut LockState, unit: NodeId, (subject, body): (String, String)) {
        let at = ClusterTime::saturating_from_millis(self.now_ms());
        if state.unsent.len() >= UNSENT_MAX {
            state.unsent.remove(0);
        }
        let id = format!("lock-{unit}-{}.{}", self.requests().node(), at.millis());
        state.unsent.push(Notice { id, at, subject, body, ..Notice::default() });
    }

    fn format_time(&self, at_ms: i64) -> String {
        let time = self.shared.parts.zone.local_time(ClusterTime::saturating_from_millis(at_ms));
        time.strftime("%d/%m/%Y às %H:%M").to_string()
    }
}
