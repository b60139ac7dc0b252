//! An unlock server. It stores the deposits of unlocked units, answers locked ones, and tracks how long each has been silent.

use super::book::Book;
use super::ledger::{Call, Deposit, OPEN_WITHIN_MS, ROUTERS_MAX, UnlockContext};
use super::{Locks, Secret};
use anyhow::ensure;
use plantao_domain::lock::rows::lock;
use plantao_domain::notices::Notice;
use plantao_domain::{ClusterTime, NodeId, ViewFault};
use plantao_node_raft::consensus::is_removed;
use plantao_text::lock::{Closure, mail};
use std::sync::PoisonError;
use std::time::Duration;
use tokio::time::{Instant, sleep};
use tracing::{debug, info};

const LOOK_EVERY: Duration = Duration::from_secs(2);
const ASK_PAUSE_MIN: Duration = Duration::from_secs(1);
/// An unlock after a shorter silence sends no e-mail. It is a restart, because no thief could be that fast.
const SILENCE_NOTIFY_AFTER_MS: i64 = 10 * 60_000;
/// An unlock server's notes are stale if they lag another's by more than three deposit intervals.
const STALE_MS: i64 = 3 * 60_000;
/// The queue fits one e-mail per unit after a shared power cut. Beyond that the oldest is dropped; the ledgers keep the events.
const UNSENT_MAX: usize = 64;
/// A restart forgets at most this much running time.
const SAVE_EVERY: Duration = Duration::from_secs(60);

impl Locks {
    /// Runs the unlock server. Every node runs it, because any node may hold a person's order that is not in the log yet.
    pub async fn run_unlock_server(self) {
        let (mut counted, mut saved) = (Instant::now(), None::<Instant>);
        loop {
            let ran = std::mem::replace(&mut counted, Instant::now()).elapsed();
            let (ran_ms, now_ms) = (i64::try_from(ran.as_millis()).unwrap_or(i64::MAX), self.now_ms());
            self.0.book.peek(|book| book.ledgers.values_mut().for_each(|ledger| ledger.pass_time(ran_ms, now_ms)));
            if self.destroy_unwanted() || saved.is_none_or(|at| at.elapsed() >= SAVE_EVERY) {
                saved = self.0.book.save().await.ok().map(|()| Instant::now());
            }
            // A read error can be ignored here, because unreadable rows stop the node.
            for (_, key) in self.farewell_keys().unwrap_or_default() {
                self.0.parts.tls.server().admissions().pin_locked(key);
            }
            if let Err(error) = self.pass_orders_on().await {
                debug!(%error, "the orders about locked servers are logged later");
            }
            sleep(LOOK_EVERY).await;
        }
    }

    /// Returns for how long after its last contact `unit` is unlocked automatically, by the settings that this node knows.
    pub(crate) fn open_within_ms(&self, unit: NodeId) -> Result<Option<i64>, ViewFault> {
        let of_unit = self.0.book.peek(|book| book.deposits.get(&unit)?.open_within_ms);
        let within_ms =
            of_unit.into_iter().chain(self.0.parts.settings.open_within_ms()).min().unwrap_or(OPEN_WITHIN_MS);
        Ok(lock(self.view(), unit)?.filter(|row| !row.lock.keepers.is_empty()).map(|_| within_ms))
    }

    /// Destroys the secrets of units that were removed or no longer use this unlock server. Returns whether there were any.
    fn destroy_unwanted(&self) -> bool {
        let mut unwanted = self.0.book.peek(|book| book.deposits.clone());
        unwanted.retain(|unit, deposit| {
            let is_over = || self.is_current() && self.is_keeper_of(*unit, deposit).is_ok_and(|keeps| !keeps);
            deposit.secret.is_some() && (is_removed(self.view(), unit.0) || is_over())
        });
        self.0.book.peek(|book| {
            let same = book.deposits.iter_mut().filter(|(unit, deposit)| unwanted.get(unit) == Some(deposit));
            same.for_each(|(_, deposit)| deposit.secret = None);
        });
        !unwanted.is_empty()
    }

    fn is_keeper_of(&self, unit: NodeId, deposit: &Deposit) -> anyhow::Result<bool> {
        let row = lock(self.view(), unit)?;
        Ok(row.is_some_and(|row| row.lock.key.0 == deposit.key && row.lock.keepers.contains(&self.requests().node())))
    }

    pub(super) async fn take_deposit(&self, unit: NodeId, mut deposit: Deposit, address: &str) -> anyhow::Result<()> {
        ensure!(self.is_keeper_of(unit, &deposit)?, "this node is not registered as an unlock server yet");
        deposit.routers.truncate(ROUTERS_MAX);
        deposit.secret.take_if(|_| self.0.parts.settings.open_within_ms() == Some(0));
        let (key, name, now_ms) = (deposit.key, self.name_of(unit), self.now_ms());
        let taking = self.0.book.change(|book| {
            let former = book.deposits.remove(&unit).filter(|former| former.key == key);
            // Keep the former routers if the deposit only lacks some, because a missing router may just be restarting.
            if let Some(former) =
                former.as_ref().filter(|former| deposit.routers.iter().all(|one| former.routers.contains(one)))
            {
                deposit.routers.clone_from(&former.routers);
            }
            if book.ledgers.entry(unit).or_default().hear(former.as_ref(), &deposit, address, now_ms) {
                self.announce(book, unit, mail::opened_by_card(&name, &self.moment(now_ms), address));
            }
            book.deposits.insert(unit, deposit);
        });
        taking.await?;
        self.0.parts.tls.server().admissions().pin_locked(key);
        Ok(())
    }

    /// Finds the deposit for `key`. A server that has rejoined has its key under two node ids, and the later id counts.
    pub(super) fn deposit_of(&self, key: &[u8; 32]) -> Option<(NodeId, Deposit)> {
        self.0
            .book
            .peek(|book| book.deposits.iter().rfind(|(_, one)| one.key == *key).map(|(unit, one)| (*unit, one.clone())))
    }

    /// Rate-limits unlock requests. Returns whether `unit` may make one now.
    pub(super) fn take_turn(&self, unit: NodeId) -> bool {
        let mut asked = self.0.asked.lock().unwrap_or_else(PoisonError::into_inner);
        asked.retain(|_, at| at.elapsed() < ASK_PAUSE_MIN);
        !asked.contains_key(&unit) && asked.insert(unit, Instant::now()).is_none()
    }

    /// Decides an unlock request. The decision is synced to disk before it is returned.
    pub(super) async fn answer(
        &self,
        unit: NodeId,
        deposit: &Deposit,
        call: &Call,
    ) -> anyhow::Result<Result<Secret, Closure>> {
        // Ask the others first: this node may have missed an order to block the unit. If the unit itself responds, the caller is
        // a clone.
        let (keepers, leader) = (self.keepers_of(unit)?, self.requests().consensus().leader().map(NodeId));
        let answers = self.share(&[unit], keepers.iter().copied().chain([unit]).chain(leader).collect()).await?;
        // An unlock server that has missed deposits may know an outdated router, so it leaves the decision to an up-to-date one.
        let silence = |keeper: &NodeId| {
            answers.get(keeper)?.get(&unit).filter(|one| one.heard_ms.is_some()).map(|one| one.silence_ms)
        };
        let (own, least) = (silence(&self.requests().node()), keepers.iter().filter_map(silence).min());
        if own.zip(least).is_some_and(|(own, least)| own - least > STALE_MS) {
            return Ok(Err(Closure::NoAnswer));
        }
        let now = UnlockContext {
            now_ms: self.now_ms(),
            is_member: !is_removed(self.view(), unit.0) && self.requests().consensus().member(unit.0).is_some(),
            is_running: answers.contains_key(&unit),
            open_within_ms: self.0.parts.settings.open_within_ms(),
        };
        let (name, at) = (self.name_of(unit), self.moment(now.now_ms));
        let deciding = self.0.book.change(|book| {
            let ledger = book.ledgers.entry(unit).or_default();
            let (answer, is_news) = ledger.answer(deposit, call, now);
            let since =
                ledger.heard_ms.filter(|_| ledger.silence_ms > SILENCE_NOTIFY_AFTER_MS).map(|heard| self.moment(heard));
            match (answer, since) {
                (Err(closure), _) if is_news => {
                    self.announce(book, unit, mail::refused(&name, &at, &call.address, closure))
                }
                (Ok(_), Some(since)) if is_news => {
                    self.announce(book, unit, mail::opened(&name, &at, &call.address, &since))
                }
                _ => {}
            }
            (answer, is_news)
        });
        let (answer, is_news) = deciding.await?;
        if is_news {
            info!(unit = unit.0, refusal = answer.err().map(Closure::word), "a locked server asked to be unlocked");
            self.share(&[unit], keepers.into_iter().filter(|keeper| answers.contains_key(keeper)).collect()).await?;
        }
        Ok(answer)
    }

    fn announce(&self, book: &mut Book, unit: NodeId, (subject, body): (String, String)) {
        let at = ClusterTime::saturating_from_millis(self.now_ms());
        if book.unsent.len() >= UNSENT_MAX {
            book.unsent.remove(0);
        }
        let id = format!("lock-{unit}-{}.{}", self.requests().node(), at.millis());
        book.unsent.push(Notice { id, at, subject, body, ..Notice::default() });
    }

    fn moment(&self, at_ms: i64) -> String {
        self.0.parts.zone.local(ClusterTime::saturating_from_millis(at_ms)).strftime("%d/%m/%Y às %H:%M").to_string()
    }
}
