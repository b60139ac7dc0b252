//! Delivers a person's block or allow order to the unlock servers, and collects their ledgers. Neither needs a majority.

use super::ServerLocks;
use super::ledger::{UnlockEvent, UnlockLedger, UnlockOrders, UnlockedByThiefVerdict, may_be_unlocked_by_thief};
use futures_util::future::join_all;
use plantao_node_clinic::pipeline::{Error, node_actor};
use plantao_node_rules::ops::lock::OrderLock;
use plantao_node_rules::ops::lock::rows::server_lock;
use plantao_node_rules::{Actor, Command, NodeId, ViewFault};
use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;
use tokio::time::timeout;

/// Timeout of each step that may meet a silent node, a hanging disk or a lost majority. A person waits for two such steps.
const STEP_TIME_MAX: Duration = Duration::from_millis(2_500);

type LockSummaries = BTreeMap<NodeId, LockSummary>;
type OrdersByUnit = BTreeMap<NodeId, UnlockOrders>;
/// Ledgers, keyed by the node id of the locked unit.
pub(super) type Ledgers = BTreeMap<NodeId, UnlockLedger>;
/// Each responding node's ledgers, keyed by its node id.
type LedgersByNode = BTreeMap<NodeId, Ledgers>;

/// A summary of what the unlock servers report about one locked unit.
pub(crate) struct LockSummary {
    pub(crate) orders: UnlockOrders,
    pub(crate) is_running: bool,
    pub(crate) has_router: bool,
    /// No unlock server holds a secret, so only the unlock code works.
    pub(crate) is_code_only: bool,
    /// The unit's unlock servers, each with whether it responded.
    pub(crate) unlock_servers: Vec<(NodeId, bool)>,
    pub(crate) verdict: UnlockedByThiefVerdict,
    pub(crate) last_unlocked_ms: i64,
    /// The events, newest first.
    pub(crate) events: Vec<UnlockEvent>,
}

type Result<T, E = ViewFault> = std::result::Result<T, E>;

impl ServerLocks {
    pub(crate) async fn summarize_locks(&self, units: &[NodeId], stolen_ms: Option<i64>) -> Result<LockSummaries> {
        // Ask all members, because a thief who has unlocked a unit can remove its unlock servers from the row.
        let members = self.consensus().status().members;
        let nodes = members.iter().map(|member| NodeId(member.id)).filter(|_| !units.is_empty()).collect();
        let answers = self.exchange_orders(units, nodes).await?;
        units.iter().map(|unit| Ok((*unit, self.summarize_unit(*unit, &answers, stolen_ms)?))).collect()
    }

    fn summarize_unit(&self, unit: NodeId, answers: &LedgersByNode, stolen_ms: Option<i64>) -> Result<LockSummary> {
        let notes = |server: &NodeId| answers.get(server)?.get(&unit).filter(|ledger| ledger.last_deposit_ms.is_some());
        let servers = self.unlock_servers_of(unit)?;
        let ledgers = Vec::from_iter(answers.keys().filter(|node| **node != unit).filter_map(notes));
        let mut events = Vec::from_iter(ledgers.iter().flat_map(|ledger| ledger.events.iter().cloned()));
        events.sort_by_key(|event| Reverse(event.at_ms));
        let last_unlocked_ms = ledgers.iter().filter_map(|ledger| ledger.last_deposit_ms).max().unwrap_or(0);
        let verdict = match servers.iter().filter_map(notes).count() {
            _ if may_be_unlocked_by_thief(&events, last_unlocked_ms, stolen_ms) => UnlockedByThiefVerdict::Unlocked,
            answered if answered < servers.len() => UnlockedByThiefVerdict::Unknown,
            _ => UnlockedByThiefVerdict::NotUnlocked,
        };
        Ok(LockSummary {
            orders: self.unlock_orders_of(unit)?,
            is_running: answers.contains_key(&unit),
            has_router: ledgers.iter().any(|ledger| ledger.has_router),
            unlock_servers: servers.iter().map(|server| (*server, notes(server).is_some())).collect(),
            is_code_only: servers.iter().all(|server| notes(server).is_some_and(|ledger| ledger.is_code_only)),
            verdict,
            last_unlocked_ms,
            events,
        })
    }

    /// Blocks or allows the unlocking of `unit`. Returns the unlock servers' state afterwards, and whether the order is in the
    /// log.
    pub(crate) async fn block_or_allow_unlock(
        &self,
        actor: Actor,
        unit: NodeId,
        blocks: bool,
    ) -> Result<(Option<LockSummary>, bool)> {
        // Collect the unlock servers' orders first, because the new order must supersede any that only they have.
        let answers = self.exchange_orders(&[unit], self.unlock_servers_of(unit)?.into_iter().collect()).await?;
        // Use the latest known clock. If this node's is behind, an unlock server would treat the one-hour allowance as expired.
        let ledgers = answers.values().filter_map(|all| all.get(&unit));
        let clocks = ledgers.filter_map(|one| one.last_deposit_ms?.checked_add(one.silence_ms));
        let orders = self.unlock_orders_of(unit)?.with_new_order(blocks, clocks.fold(self.now_ms(), i64::max));
        self.merge_orders([(unit, orders)]);
        let units = [unit];
        let (is_logged, surveys) =
            tokio::join!(self.propose_order(actor, unit, orders), self.summarize_locks(&units, None));
        Ok((surveys?.remove(&unit), is_logged))
    }

    /// Retries the orders that are not in the log yet.
    pub(super) async fn retry_unlogged_orders(&self) -> Result<(), Error> {
        for unit in self.with_state(|book| Vec::from_iter(book.ledgers.keys().copied())) {
            let orders = self.unlock_orders_of(unit)?;
            if server_lock(self.view(), unit)?.is_some_and(|row| row.order < orders.order) {
                self.exchange_orders(&[unit], self.unlock_servers_of(unit)?.into_iter().collect()).await?;
                self.propose_order(node_actor(&self.identity()), unit, orders).await;
            }
        }
        Ok(())
    }

    async fn propose_order(&self, actor: Actor, node: NodeId, UnlockOrders { order, .. }: UnlockOrders) -> bool {
        let command = Command::OrderLock(OrderLock { node, order, by: actor.role });
        let written = timeout(STEP_TIME_MAX, self.requests().propose_once(actor, command)).await;
        written.is_ok_and(|written| written.and_then(|written| written.confirmed_version()).is_ok())
    }

    /// Exchanges the orders about `units` with `nodes`. Every node that responds, including this one, has synced the orders to
    /// disk.
    pub(super) async fn exchange_orders(&self, units: &[NodeId], mut nodes: BTreeSet<NodeId>) -> Result<LedgersByNode> {
        let own = self.requests().node();
        nodes.extend(units.first().map(|_| own));
        let orders =
            &units.iter().map(|unit| Ok((*unit, self.unlock_orders_of(*unit)?))).collect::<Result<_, ViewFault>>()?;
        let ask = |node| async move {
            let asking = async {
                if node == own {
                    self.store_received_orders(orders).await
                } else {
                    self.send_unlock_orders(self.peer_channel(node)?, node, orders).await
                }
            };
            Some((node, timeout(STEP_TIME_MAX, asking).await.ok()?.ok()?))
        };
        let answers = LedgersByNode::from_iter(join_all(nodes.into_iter().map(ask)).await.into_iter().flatten());
        let responses = answers.values().flatten().filter(|(unit, _)| units.contains(unit));
        self.merge_orders(responses.map(|(unit, ledger)| (*unit, ledger.orders)));
        Ok(answers)
    }

    pub(super) async fn store_received_orders(&self, orders: &OrdersByUnit) -> anyhow::Result<Ledgers> {
        // An unlock server only wants to know whether this unit runs. Skip the disk, so that a hanging disk cannot hide that.
        if orders.keys().all(|unit| *unit == self.requests().node()) {
            return Ok(Ledgers::new());
        }
        orders.keys().try_for_each(|unit| self.unlock_orders_of(*unit).map(drop))?;
        self.merge_orders(orders.clone());
        let mut ledgers = self.shared.state_file.update_and_save(|book| book.ledgers.clone()).await?;
        ledgers.retain(|unit, _| orders.contains_key(unit));
        Ok(ledgers)
    }

    /// Returns the orders about `unit`, merged from this node's stored state and the replicated rows.
    pub(crate) fn unlock_orders_of(&self, unit: NodeId) -> Result<UnlockOrders> {
        if let Some(row) = server_lock(self.view(), unit)? {
            let key = row.lock.key.to_bytes();
            self.with_state(|book| book.ledgers.entry(unit).or_default().adopt_logged_order(key, row.order));
        }
        Ok(self.with_state(|book| book.ledgers.get(&unit).map(|ledger| ledger.orders).unwrap_or_default()))
    }

    fn merge_orders(&self, all: impl IntoIterator<Item = (NodeId, UnlockOrders)>) {
        let now_ms = self.now_ms();
        self.with_state(|book| {
            for (unit, orders) in all {
                book.ledgers.entry(unit).or_default().merge_orders(orders, now_ms);
            }
        });
    }

    pub(super) fn unlock_servers_of(&self, unit: NodeId) -> Result<Vec<NodeId>> {
        Ok(server_lock(self.view(), unit)?.map(|row| row.lock.unlock_servers).unwrap_or_default())
    }
}
