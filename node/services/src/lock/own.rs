//! An unlocked unit chooses its unlock servers, and deposits its secrets with them. A node becomes an unlock server in these
//! steps:
//!
//! ```text
//! it is reachable ─► the row names it ─► the key store has its slot ─► it has the secret ─► a test unlock request reaches it
//! ```

use super::ledger::Deposit;
use super::{KeeperAddress, Locks, Secret, UnlockClient};
use crate::monitoring::board::Fact;
use futures_util::future::join_all;
use plantao_client_core::lock::{KeyFolder, Request};
use plantao_client_core::pki::locked_tls;
use plantao_domain::command::Tag;
use plantao_domain::lock::rows::lock;
use plantao_domain::lock::{Lock, NoteLock};
use plantao_domain::{Command, NodeId, rows};
use plantao_message::Text;
use plantao_node_base::work::{blocking, may_block};
use plantao_node_data::requests::propose_as_node;
use plantao_text::lock::Closure;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::time::Duration;
use tokio::time::{Instant, sleep, timeout};
use tracing::debug;

const LOOK_EVERY: Duration = Duration::from_secs(2);
/// Deposits repeat at this interval, because the unlock servers measure a unit's silence from its last deposit.
const DEPOSIT_EVERY: Duration = Duration::from_secs(60);
/// The longest pause between probes, and between calls to a candidate unlock server. Each needs its own connection.
const CALL_EVERY_MAX: Duration = Duration::from_secs(3_600);
const CALL_TIME_MAX: Duration = Duration::from_secs(5);
/// A second unlock server covers for the first. Each further one is another node that an order to block must reach.
const KEEPERS_WANTED: usize = 2;
/// A unit gets extra unlock servers if an off-site node joins later, or if none of the current ones responds.
const KEEPERS_MAX: usize = 4;

/// The state of the unlocked key store, as `plantaod unlock` reports it to the node.
#[derive(Serialize, Deserialize)]
pub struct BoxState {
    /// The seed of the key with which the locked server calls unlock servers.
    pub seed: [u8; 32],
    pub keepers: Vec<(KeeperAddress, Secret)>,
    pub routers: Vec<String>,
    /// One of the routers is portable, so a thief could take it along.
    #[serde(default)]
    pub has_portable_router: bool,
    /// A random value that changes each time the key store is unlocked.
    pub opening: u64,
    pub card_openings: u64,
    pub card_checked_ms: i64,
    pub may_hold_old_keys: bool,
    /// The identities of the operators whose keys the key store holds.
    pub operators: Vec<String>,
    /// A sentence that says why the lock does not protect the server as promised.
    pub fault: Option<String>,
}

/// The facts about this server's own lock from which `status` builds warnings.
#[derive(Clone, Default)]
pub(super) struct Condition {
    pub(super) lacks_keeper: bool,
    pub(super) card_checked_ms: Option<i64>,
    pub(super) fault: Option<Text>,
}

#[derive(Default)]
struct Memory {
    /// The unlock servers that hold a working deposit.
    supplied: BTreeMap<u64, Supplied>,
    /// For each unreachable member: when to retry, and the last retry delay.
    uncallable: BTreeMap<(u64, String), (Instant, Duration)>,
}

struct Supplied {
    what: (KeeperAddress, Deposit),
    deposited: Instant,
    probed: Instant,
}

impl Locks {
    /// Maintains this server's own lock. Every unit runs this, because the row must also show when a lock was removed.
    pub async fn maintain_own_lock(self) {
        let mut memory = Memory::default();
        loop {
            if let Err(error) = self.look_at_own(&mut memory).await {
                debug!(error = format!("{error:#}"), "this server's unlock servers get their secrets later");
            }
            sleep(LOOK_EVERY).await;
        }
    }

    async fn look_at_own(&self, memory: &mut Memory) -> anyhow::Result<()> {
        let Some(folder) = may_block(|| self.folder()) else {
            self.0.own.send_replace(Condition::default());
            return self.note_own(None).await;
        };
        let (mut state, tls) = (self.ask_box(&folder, None).await?, &self.0.parts.tls);
        let network = tls.identity().cluster().to_string();
        let asker =
            UnlockClient(may_block(|| locked_tls(&state.seed, &network, &self.0.parts.roots, tls.floor().clone()))?);
        let key = *asker.0.credentials().leaf().key.as_bytes();
        // With `open_within` at 0, remove the slots at once, because an offline unlock server would not learn of the setting.
        let is_card_only = self.0.parts.settings.open_within_ms() == Some(0);
        if is_card_only && !state.keepers.is_empty() {
            state = self.ask_box(&folder, Some("[]".to_owned())).await?;
        }
        let held = Vec::from_iter(state.keepers.iter().map(|(keeper, _)| keeper.clone()));
        self.supply_all(&asker, &state, memory).await;
        if self.is_current() {
            let chosen = if is_card_only { Vec::new() } else { self.choose_keepers(&held, memory).await? };
            let (keepers, operators) =
                (chosen.iter().map(|keeper| NodeId(keeper.node)).collect(), state.operators.clone());
            self.note_own(Some(Lock { key: Tag(key), may_hold_old_keys: state.may_hold_old_keys, keepers, operators }))
                .await?;
            let portable = if state.has_portable_router { "yes" } else { "" };
            Fact::PortableRouter(self.requests().node())
                .post(portable.to_owned(), self.requests(), &self.identity())
                .await?;
            if chosen != held {
                state = self.ask_box(&folder, Some(serde_json::to_string(&chosen)?)).await?;
                self.supply_all(&asker, &state, memory).await;
            }
        }
        Ok(())
    }

    async fn ask_box(&self, folder: &KeyFolder, keepers: Option<String>) -> std::io::Result<BoxState> {
        let folder = folder.clone();
        let state = blocking(move || folder.call::<BoxState>(&Request::Keepers(keepers))).await?;
        self.0.own.send_modify(|own| match &state {
            Ok(state) => {
                (own.fault, own.card_checked_ms) = (state.fault.clone().map(Text::Literal), Some(state.card_checked_ms))
            }
            Err(error) => own.fault = Some(Text::of(error)),
        });
        state
    }

    async fn note_own(&self, own: Option<Lock>) -> anyhow::Result<()> {
        if lock(self.view(), self.requests().node())?.map(|row| row.lock) != own {
            propose_as_node(self.requests(), &self.0.parts.tls.identity(), Command::NoteLock(NoteLock(own)))
                .await?
                .confirmed()?;
        }
        Ok(())
    }

    /// An unlock server is kept for as long as it is a member. Off-site nodes come first, because they are never locked
    /// themselves.
    async fn choose_keepers(&self, held: &[KeeperAddress], memory: &mut Memory) -> anyhow::Result<Vec<KeeperAddress>> {
        let site = |node| rows::node(self.view(), NodeId(node)).ok().flatten().map(|row| row.description.site);
        let status = self.requests().consensus().status();
        let (mut chosen, mut others) = (Vec::new(), Vec::new());
        for one in status.members.into_iter().filter(|one| site(one.id) != site(status.node)) {
            let list = if held.iter().any(|keeper| keeper.node == one.id) { &mut chosen } else { &mut others };
            list.push((
                one.member.keyed,
                KeeperAddress { node: one.id, name: one.member.name, address: one.member.peer_address },
            ));
        }
        others.sort_by_key(|(is_unit, _)| *is_unit);
        let is_wanted = |is_unit: bool| {
            let is_first_off_site = !is_unit && chosen.iter().all(|(is_unit, _)| *is_unit);
            chosen.len() < KEEPERS_MAX
                && (chosen.len() < KEEPERS_WANTED || is_first_off_site || memory.supplied.is_empty())
        };
        let id = |keeper: &KeeperAddress| (keeper.node, keeper.address.clone());
        let is_due =
            |keeper: &KeeperAddress| memory.uncallable.get(&id(keeper)).is_none_or(|(at, _)| *at <= Instant::now());
        if let Some((is_unit, keeper)) =
            others.into_iter().find(|(is_unit, keeper)| is_wanted(*is_unit) && is_due(keeper))
        {
            let (channel, nothing) = (keeper.channel(&self.0.parts.tls.client())?, BTreeMap::new());
            if let Ok(Ok(_)) = timeout(CALL_TIME_MAX, self.send_orders(channel, NodeId(keeper.node), &nothing)).await {
                chosen.push((is_unit, keeper));
            } else {
                let pause = memory.uncallable.get(&id(&keeper)).map_or(LOOK_EVERY, |(_, pause)| *pause * 2);
                let pause = pause.min(if is_unit { CALL_EVERY_MAX } else { DEPOSIT_EVERY });
                memory.uncallable.insert(id(&keeper), (Instant::now() + pause, pause));
            }
        }
        chosen.sort_by_key(|(is_unit, keeper)| (*is_unit, keeper.node));
        Ok(chosen.into_iter().map(|(_, keeper)| keeper).collect())
    }

    async fn supply_all(&self, asker: &UnlockClient, state: &BoxState, memory: &mut Memory) {
        let open_within_ms = self.0.parts.settings.open_within_ms();
        let mut supplying = Vec::new();
        for (keeper, secret) in &state.keepers {
            let deposit = Deposit {
                key: *asker.0.credentials().leaf().key.as_bytes(),
                secret: Some(*secret),
                routers: state.routers.clone(),
                open_within_ms,
                opening: state.opening,
                card_openings: state.card_openings,
            };
            supplying.push(self.supply(asker, (keeper.clone(), deposit), memory.supplied.remove(&keeper.node)));
        }
        memory.supplied = join_all(supplying).await.into_iter().flatten().map(|one| (one.what.0.node, one)).collect();
        self.0.own.send_modify(|own| own.lacks_keeper = memory.supplied.is_empty() && open_within_ms != Some(0));
    }

    /// Deposits the secret with one unlock server and probes it. Returns `None` if that server could not unlock the key store
    /// now.
    async fn supply(
        &self,
        asker: &UnlockClient,
        what: (KeeperAddress, Deposit),
        last: Option<Supplied>,
    ) -> Option<Supplied> {
        let ((keeper, deposit), last) = (&what, last.filter(|last| last.what == what));
        let is_heard = self.requests().consensus().reachability().silent_for(keeper.node).is_none();
        if is_heard && last.as_ref().is_some_and(|last| last.deposited.elapsed() < DEPOSIT_EVERY) {
            return last;
        }
        timeout(CALL_TIME_MAX, self.send_deposit(NodeId(keeper.node), deposit)).await.ok()?.ok()?;
        let probed = match last.filter(|last| last.probed.elapsed() < CALL_EVERY_MAX) {
            Some(last) => last.probed,
            None if asker.probe(keeper).await == Err(Closure::NoAnswer) => return None,
            None => Instant::now(),
        };
        Some(Supplied { what, deposited: Instant::now(), probed })
    }
}
