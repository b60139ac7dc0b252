//! An unlocked unit chooses its unlock servers, and deposits its secrets with them. A node becomes an unlock server in these
//! steps:
//!
//! ```text
//! it is reachable ─► the row names it ─► the key store has its slot ─► it has the secret ─► a test unlock request reaches it
//! ```

use super::ledger::UnlockDeposit;
use super::{ServerLocks, UnlockClient, UnlockServerAddress, UnlockServerSecret};
use futures_util::future::join_all;
use plantao_messages::lock::LockReason;
use plantao_net::pki::locked_server_tls;
use plantao_net::system::key_store::{KeyFolder, UnlockRequest};
use plantao_node_base::work::{blocking, run_possibly_blocking};
use plantao_node_clinic::pipeline::board::ReplicatedFactTopic;
use plantao_node_clinic::pipeline::propose_as_node;
use plantao_node_rules::command::Tag;
use plantao_node_rules::ops::lock::rows::server_lock;
use plantao_node_rules::ops::lock::{LockReport, NoteLock};
use plantao_node_rules::{Command, NodeId, rows};
use plantao_text::Text;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::time::Duration;
use tokio::time::{Instant, sleep, timeout};
use tracing::debug;

const POLL_INTERVAL: Duration = Duration::from_secs(2);
/// Deposits repeat at this interval, because the unlock servers measure a unit's silence from its last deposit.
const DEPOSIT_INTERVAL: Duration = Duration::from_secs(60);
/// The longest pause between probes, and between calls to a candidate unlock server. Each needs its own connection.
const CALL_INTERVAL_MAX: Duration = Duration::from_secs(3_600);
const CALL_TIME_MAX: Duration = Duration::from_secs(5);
/// A second unlock server covers for the first. Each further one is another node that an order to block must reach.
const UNLOCK_SERVERS_WANTED: usize = 2;
/// A unit gets extra unlock servers if an off-site node joins later, or if none of the current ones responds.
const UNLOCK_SERVERS_MAX: usize = 4;

/// The state of the unlocked key store, as `plantaod unlock` reports it to the node.
#[derive(Serialize, Deserialize)]
pub struct KeyStoreState {
    /// The seed of the key with which the locked server calls unlock servers.
    pub seed: [u8; 32],
    #[serde(rename = "keepers")]
    pub unlock_servers: Vec<(UnlockServerAddress, UnlockServerSecret)>,
    pub routers: Vec<String>,
    /// One of the routers is portable, so a thief could take it along.
    #[serde(default)]
    pub has_portable_router: bool,
    /// A random value that changes each time the key store is unlocked.
    #[serde(rename = "opening")]
    pub unlock_id: u64,
    #[serde(rename = "card_openings")]
    pub unlock_code_uses: u64,
    #[serde(rename = "card_checked_ms")]
    pub unlock_code_checked_ms: i64,
    pub may_hold_old_keys: bool,
    /// The identities of the operators whose keys the key store holds.
    pub operators: Vec<String>,
    /// A sentence that says why the lock does not protect the server as promised.
    pub fault: Option<String>,
    /// The message from which `fault` was rendered. An unlock service of version 0.4.0 sends none.
    #[serde(default)]
    pub fault_message: Option<FaultMessage>,
}

/// The id and the values of a message, which let the node render a fault in its reader's language.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct FaultMessage {
    id: String,
    values: BTreeMap<String, String>,
}

impl FaultMessage {
    /// Returns `None` unless `fault` is one message of the catalogue.
    #[must_use]
    pub fn from_text(fault: &Text) -> Option<Self> {
        let Text::Message { id, values } = fault else { return None };
        let values = values.iter().map(|(name, value)| (name.to_string(), value.english())).collect();
        Some(Self { id: id.to_string(), values })
    }

    fn into_text(self) -> Text {
        let values = self.values.into_iter().map(|(name, value)| (name.into(), Text::Literal(value))).collect();
        Text::Message { id: self.id.into(), values }
    }
}

fn fault_text(english: String, message: Option<FaultMessage>) -> Text {
    match message {
        Some(message) => Text::Received { text: Box::new(message.into_text()), english },
        None => Text::Literal(english),
    }
}

/// The facts about this server's own lock from which `status` builds warnings.
#[derive(Clone, Default)]
pub(super) struct OwnLockStatus {
    pub(super) lacks_unlock_server: bool,
    pub(super) unlock_code_checked_ms: Option<i64>,
    pub(super) fault: Option<Text>,
}

#[derive(Default)]
struct DepositTracker {
    /// The unlock servers that hold a working deposit.
    confirmed: BTreeMap<u64, ConfirmedDeposit>,
    /// For each unreachable member: when to retry, and the last retry delay.
    unreachable: BTreeMap<(u64, String), (Instant, Duration)>,
}

struct ConfirmedDeposit {
    server: UnlockServerAddress,
    deposit: UnlockDeposit,
    deposited_at: Instant,
    probed_at: Instant,
}

impl ServerLocks {
    /// Maintains this server's own lock. Every unit runs this, because the row must also show when a lock was removed.
    pub async fn maintain_own_lock(self) {
        let mut tracker = DepositTracker::default();
        loop {
            if let Err(error) = self.maintain_once(&mut tracker).await {
                debug!(error = format!("{error:#}"), "this server's unlock servers get their secrets later");
            }
            sleep(POLL_INTERVAL).await;
        }
    }

    async fn maintain_once(&self, tracker: &mut DepositTracker) -> anyhow::Result<()> {
        let Some(folder) = run_possibly_blocking(|| self.key_folder()) else {
            self.shared.own_lock.send_replace(OwnLockStatus::default());
            return self.propose_own_lock_report(None).await;
        };
        let mut state = self.query_key_store(&folder, None).await?;
        let tls = &self.shared.parts.tls;
        let cluster = tls.identity().cluster().to_string();
        let load_tls = || locked_server_tls(&state.seed, &cluster, &self.shared.parts.roots, tls.time_floor().clone());
        let client = UnlockClient { tls: run_possibly_blocking(load_tls)? };
        let key = *client.tls.credentials().leaf().key.as_bytes();
        // With `open_within` at 0, remove the slots at once, because an offline unlock server would not learn of the setting.
        let is_code_only = self.shared.parts.settings.open_within_ms() == Some(0);
        if is_code_only && !state.unlock_servers.is_empty() {
            state = self.query_key_store(&folder, Some("[]".to_owned())).await?;
        }
        let held = Vec::from_iter(state.unlock_servers.iter().map(|(server, _)| server.clone()));
        self.deposit_with_all(&client, &state, tracker).await;
        if self.are_rows_current() {
            let chosen = if is_code_only { Vec::new() } else { self.choose_unlock_servers(&held, tracker).await? };
            let unlock_servers = chosen.iter().map(|server| NodeId(server.node)).collect();
            let operators = state.operators.clone();
            let report =
                LockReport { key: Tag(key), may_hold_old_keys: state.may_hold_old_keys, unlock_servers, operators };
            self.propose_own_lock_report(Some(report)).await?;
            let portable = if state.has_portable_router { "yes" } else { "" };
            let topic = ReplicatedFactTopic::PortableRouter(self.requests().node());
            topic.post(portable.to_owned(), self.requests(), &self.identity()).await?;
            if chosen != held {
                state = self.query_key_store(&folder, Some(serde_json::to_string(&chosen)?)).await?;
                self.deposit_with_all(&client, &state, tracker).await;
            }
        }
        Ok(())
    }

    async fn query_key_store(&self, folder: &KeyFolder, servers: Option<String>) -> std::io::Result<KeyStoreState> {
        let folder = folder.clone();
        let state = blocking(move || folder.call::<KeyStoreState>(&UnlockRequest::UnlockServers(servers))).await?;
        self.shared.own_lock.send_modify(|own| match &state {
            Ok(state) => {
                own.fault = state.fault.clone().map(|english| fault_text(english, state.fault_message.clone()));
                own.unlock_code_checked_ms = Some(state.unlock_code_checked_ms);
            }
            Err(error) => own.fault = Some(Text::from_display(error)),
        });
        state
    }

    async fn propose_own_lock_report(&self, own: Option<LockReport>) -> anyhow::Result<()> {
        if server_lock(self.view(), self.requests().node())?.map(|row| row.lock) != own {
            let command = Command::NoteLock(NoteLock(own));
            propose_as_node(self.requests(), &self.identity(), command).await?.confirmed_version()?;
        }
        Ok(())
    }

    /// An unlock server is kept for as long as it is a member. Off-site nodes come first, because they are never locked
    /// themselves.
    async fn choose_unlock_servers(
        &self,
        held: &[UnlockServerAddress],
        tracker: &mut DepositTracker,
    ) -> anyhow::Result<Vec<UnlockServerAddress>> {
        let site = |node| rows::node(self.view(), NodeId(node)).ok().flatten().map(|row| row.description.site);
        let status = self.consensus().status();
        let (mut chosen, mut others) = (Vec::new(), Vec::new());
        for one in status.members.into_iter().filter(|one| site(one.id) != site(status.node)) {
            let list = if held.iter().any(|server| server.node == one.id) { &mut chosen } else { &mut others };
            list.push((one.member.keyed, UnlockServerAddress::of_member(one)));
        }
        others.sort_by_key(|(is_unit, _)| *is_unit);
        let is_wanted = |is_unit: bool| {
            let is_first_off_site = !is_unit && chosen.iter().all(|(is_unit, _)| *is_unit);
            chosen.len() < UNLOCK_SERVERS_MAX
                && (chosen.len() < UNLOCK_SERVERS_WANTED || is_first_off_site || tracker.confirmed.is_empty())
        };
        let id = |server: &UnlockServerAddress| (server.node, server.address.clone());
        let is_due = |server: &UnlockServerAddress| {
            tracker.unreachable.get(&id(server)).is_none_or(|(at, _)| *at <= Instant::now())
        };
        if let Some((is_unit, server)) =
            others.into_iter().find(|(is_unit, server)| is_wanted(*is_unit) && is_due(server))
        {
            let channel = server.channel(&self.shared.parts.tls.client())?;
            let nothing = BTreeMap::new();
            let calling = self.send_unlock_orders(channel, NodeId(server.node), &nothing);
            if let Ok(Ok(_)) = timeout(CALL_TIME_MAX, calling).await {
                chosen.push((is_unit, server));
            } else {
                let pause = tracker.unreachable.get(&id(&server)).map_or(POLL_INTERVAL, |(_, pause)| *pause * 2);
                let pause = pause.min(if is_unit { CALL_INTERVAL_MAX } else { DEPOSIT_INTERVAL });
                tracker.unreachable.insert(id(&server), (Instant::now() + pause, pause));
            }
        }
        chosen.sort_by_key(|(is_unit, server)| (*is_unit, server.node));
        Ok(chosen.into_iter().map(|(_, server)| server).collect())
    }

    async fn deposit_with_all(&self, client: &UnlockClient, state: &KeyStoreState, tracker: &mut DepositTracker) {
        let open_within_ms = self.shared.parts.settings.open_within_ms();
        let mut supplying = Vec::new();
        for (server, secret) in &state.unlock_servers {
            let deposit = UnlockDeposit {
                key: *client.tls.credentials().leaf().key.as_bytes(),
                secret: Some(*secret),
                routers: state.routers.clone(),
                open_within_ms,
                unlock_id: state.unlock_id,
                unlock_code_uses: state.unlock_code_uses,
            };
            let last = tracker.confirmed.remove(&server.node);
            supplying.push(self.deposit_and_probe(client, server, deposit, last));
        }
        tracker.confirmed = join_all(supplying).await.into_iter().flatten().map(|one| (one.server.node, one)).collect();
        let is_lacking = tracker.confirmed.is_empty() && open_within_ms != Some(0);
        self.shared.own_lock.send_modify(|own| own.lacks_unlock_server = is_lacking);
    }

    /// Deposits the secret with one unlock server and probes it. Returns `None` if that server could not unlock the key store
    /// now.
    async fn deposit_and_probe(
        &self,
        client: &UnlockClient,
        server: &UnlockServerAddress,
        deposit: UnlockDeposit,
        last: Option<ConfirmedDeposit>,
    ) -> Option<ConfirmedDeposit> {
        let last = last.filter(|last| last.server == *server && last.deposit == deposit);
        let is_heard = self.consensus().reachability().silent_for(server.node).is_none();
        if is_heard && last.as_ref().is_some_and(|last| last.deposited_at.elapsed() < DEPOSIT_INTERVAL) {
            return last;
        }
        timeout(CALL_TIME_MAX, self.send_deposit(NodeId(server.node), &deposit)).await.ok()?.ok()?;
        let probed_at = match last.filter(|last| last.probed_at.elapsed() < CALL_INTERVAL_MAX) {
            Some(last) => last.probed_at,
            None if client.probe(server).await == Err(LockReason::NoAnswer) => return None,
            None => Instant::now(),
        };
        Some(ConfirmedDeposit { server: server.clone(), deposit, deposited_at: Instant::now(), probed_at })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use plantao_messages::Lang;
    use plantao_text::text;

    #[test]
    fn fault_of_the_unlock_service_is_rendered_in_the_language_of_its_reader() {
        let fault = text!("server-swap-not-encrypted", swap = "/dev/sda2");
        let sent = Text::from_display(&anyhow::Error::msg(fault.clone()));
        let received = fault_text(sent.english(), FaultMessage::from_text(&sent));
        assert_eq!(Lang::PtBr.say(&received), Lang::PtBr.say(&fault));
    }
}
