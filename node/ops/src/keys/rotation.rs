//! The task with which a unit follows a key rotation. Its only state is the key slots, so it resumes after any crash.

use super::RootKeySlots;
use crate::signals::links;
use futures_util::future::BoxFuture;
use plantao_net::identity::Identity;
use plantao_node_base::work::blocking;
use plantao_node_clinic::pipeline::{Requests, propose_as_node};
use plantao_node_clinic::privacy::Privacy;
use plantao_node_rules::command::Tag;
use plantao_node_rules::rows::ListSignature;
use plantao_node_rules::security::privacy::SignErasureList;
use plantao_node_rules::security::rotation::{self, NoteRoot, RewrapKeys, RotationStage};
use plantao_node_rules::{Command, KeyId, NodeId, View, ViewFault, layout, rows};
use plantao_node_store::crypto::{RootKey, frame_key_id};
use std::sync::Arc;
use std::time::Duration;
use tokio::time::{Instant, sleep};
use tracing::{info, warn};

const POLL_INTERVAL: Duration = Duration::from_millis(250);
/// A unit that is not the leader takes a due step after this delay times its rank among the units. Two units that take the same
/// step do no harm.
const STEP_DELAY_PER_RANK: Duration = Duration::from_secs(1);
const WARN_EVERY: Duration = Duration::from_secs(60);

/// Asks the other units for the root key with this id.
pub type FetchRootKey = Arc<dyn Fn(KeyId) -> BoxFuture<'static, Option<RootKey>> + Send + Sync>;

/// The root keys that a unit should hold. A cluster that never rotated its keys has neither.
#[derive(Clone, Copy)]
pub(crate) struct WantedRootKeys {
    pub(crate) current: Option<KeyId>,
    /// The root key of a proposed rotation, once some unit has derived it from the recovery key.
    pub(crate) next: Option<KeyId>,
}

impl WantedRootKeys {
    pub(crate) fn read(view: &dyn View) -> Result<Self, ViewFault> {
        let epoch = rows::cluster(view)?.map_or(1, |row| row.epoch);
        let frame = if epoch > 1 { rows::epoch_key(view, epoch)? } else { None };
        let proposed =
            rows::rotation(view)?.filter(|row| row.stage == RotationStage::Proposed && row.is_recovery_key_typed);
        Ok(Self {
            current: frame.and_then(|frame| frame_key_id(frame.as_bytes()).ok()).map(|(key_id, _)| key_id),
            next: proposed.map(|row| row.root),
        })
    }
}

/// Whether the member unit `node` may fetch this root key: it needs the key, and has never reported having it.
pub(crate) fn may_fetch_root_key(view: &dyn View, node: NodeId, root: KeyId) -> Result<bool, ViewFault> {
    let WantedRootKeys { current, next } = WantedRootKeys::read(view)?;
    let held = rows::newest_root_key_of(view, node)?;
    let has_next = next.is_some() && held == next;
    let is_needed = [current, next].contains(&Some(root)) && held != Some(root) && !has_next;
    Ok(is_needed && layout::members_with_root_key(view)?.contains(&node))
}

/// Whether this unit lacks the current root key because the keys were rotated while it was offline.
pub(crate) fn has_missed_rotation(requests: &Requests) -> bool {
    let view = &**requests.state();
    let current = WantedRootKeys::read(view).ok().and_then(|wanted| wanted.current);
    requests.keyring().is_sealed() && current.is_some() && requests.keyring().has_any_root_key()
}

/// A silent unit counts as a key source for this long, because a newly started node needs seconds to reach a unit behind NAT.
const KEY_SOURCE_SILENCE_MAX: Duration = Duration::from_secs(10);

/// Whether another reachable unit has the current root key, according to the rows.
pub(crate) fn has_root_key_source(requests: &Requests) -> Result<bool, ViewFault> {
    let view = &**requests.state();
    let consensus = requests.consensus();
    let WantedRootKeys { current, next } = WantedRootKeys::read(view)?;
    for unit in consensus.status().members.iter().filter(|one| one.member.keyed && one.id != consensus.node()) {
        let held = rows::newest_root_key_of(view, NodeId(unit.id))?;
        let has_key = current.is_none() || held == current || (next.is_some() && held == next);
        if has_key && consensus.reachability().silent_for(unit.id).is_none_or(|silent| silent < KEY_SOURCE_SILENCE_MAX)
        {
            return Ok(true);
        }
    }
    Ok(false)
}

/// A step that needs the root key, and that any unit can take.
#[derive(Clone, PartialEq, Eq)]
enum RotationStep {
    Switch(KeyId),
    /// Rewrap the keys, starting at this row.
    Rewrap(Vec<u8>),
    SignErasureList,
}

#[derive(Clone)]
pub struct KeyRotationDriver {
    pub requests: Requests,
    pub identity: Identity,
    pub slots: Arc<RootKeySlots>,
    pub fetch: FetchRootKey,
}

impl KeyRotationDriver {
    pub async fn run(self) {
        let (mut waiting, mut warned) = (None, None::<Instant>);
        loop {
            sleep(POLL_INTERVAL).await;
            if let Err(error) = self.run_once(&mut waiting).await
                && warned.is_none_or(|at| at.elapsed() >= WARN_EVERY)
            {
                warn!(error = format!("{error:#}"), "a step of a key rotation is taken later");
                warned = Some(Instant::now());
            }
        }
    }

    async fn run_once(&self, waiting: &mut Option<(RotationStep, Instant)>) -> anyhow::Result<()> {
        self.requests.reload_keys_if_rotated()?;
        self.sync_root_keys().await?;
        let Some(mut step) = self.due_step()? else {
            *waiting = None;
            return Ok(());
        };
        waiting.take_if(|(known, _)| *known != step);
        let (_, since) = waiting.get_or_insert((step.clone(), Instant::now()));
        let before = layout::members_with_root_key(self.view())?.range(..=self.requests.node()).count();
        if !self.requests.consensus().is_leader() && since.elapsed() < STEP_DELAY_PER_RANK * u32::try_from(before)? {
            return Ok(());
        }
        loop {
            self.propose_and_wait(self.command_for_step(step)?).await?;
            self.requests.reload_keys_if_rotated()?;
            let Some(next @ RotationStep::Rewrap(_)) = self.due_step()? else { return Ok(()) };
            step = next;
        }
    }

    /// Fetches, stores and reports the root keys that the rows ask for. A joining unit gets its first root key in `join`.
    async fn sync_root_keys(&self) -> anyhow::Result<()> {
        let WantedRootKeys { current, next } = WantedRootKeys::read(self.view())?;
        let keyring = self.requests.keyring();
        let mut newest = None;
        for id in [current, next].into_iter().flatten() {
            if !keyring.has_root_key(id) {
                let fetched = if self.slots.has_root_key() { (self.fetch)(id).await } else { None };
                let Some(root) = fetched.filter(|root| root.id() == id) else { break };
                let (slots, state) = (Arc::clone(&self.slots), Arc::clone(self.requests.state()));
                blocking(move || slots.store_next_key(root, &*state)).await??;
                info!("this node has the root key of a rotation");
            }
            newest = Some(id);
        }
        if current.is_some() && self.slots.next_root_key_id() == current {
            let (slots, state) = (Arc::clone(&self.slots), Arc::clone(self.requests.state()));
            blocking(move || slots.promote_next_key(&*state)).await??;
        }
        let reported = rows::newest_root_key_of(self.view(), self.requests.node())?;
        match newest.filter(|id| Some(*id) != reported) {
            Some(id) => self.propose_and_wait(Command::NoteRoot(NoteRoot(id))).await,
            None => Ok(()),
        }
    }

    fn due_step(&self) -> anyhow::Result<Option<RotationStep>> {
        let view = self.view();
        if self.requests.keyring().is_sealed() {
            return Ok(None);
        }
        if let Some(cursor) = rows::rewrap_cursor(view)? {
            return Ok(Some(RotationStep::Rewrap(cursor)));
        }
        if let Some(row) = rows::rotation(view)?
            && row.minutes_left(view)? == Some(0)
        {
            // Wait until every reachable unit has the new key, or the switch would briefly leave a unit without a root key.
            let mut is_ready = true;
            for unit in layout::members_with_root_key(view)? {
                is_ready &= rows::newest_root_key_of(view, unit)? == Some(row.root)
                    || !links::is_reachable(self.requests.consensus(), unit.get());
            }
            if is_ready {
                return Ok(Some(RotationStep::Switch(row.root)));
            }
        }
        let head = rows::privacy_head(view)?;
        let key = rows::cluster_signing_keys(view)?.pop().map(|row| row.after);
        let is_current = |signed: &ListSignature| {
            signed.list_length == head.list_length && key.is_none_or(|key| key == signed.cluster_key)
        };
        Ok((head.list_length > 0 && !head.signature.as_ref().is_some_and(is_current))
            .then_some(RotationStep::SignErasureList))
    }

    fn command_for_step(&self, step: RotationStep) -> anyhow::Result<Command> {
        let keyring = self.requests.keyring();
        Ok(match step {
            RotationStep::Switch(root) => {
                self.requests.install_keys()?;
                Command::SwitchKeys(Box::new(keyring.prepare_root_switch(root)?))
            }
            RotationStep::Rewrap(_) => {
                let keys = rotation::keys_to_rewrap(self.view())?.unwrap_or_default().into_iter();
                let rewrapped = keys.map(|(owner, key)| keyring.rewrap_data_key(owner, &key).map(|key| (owner, key)));
                Command::RewrapKeys(RewrapKeys(rewrapped.collect::<Result<_, _>>()?))
            }
            RotationStep::SignErasureList => {
                let applied_at = self.requests.consensus().applied_progress().time;
                let until = crate::erasure::erasure_list_complete_until(self.view(), applied_at)?;
                let list = Privacy::new(&self.requests).sign_erasure_list(until)?;
                let list_length = list.keys.len() as u64;
                let cluster_key = Tag(list.cluster_key.to_bytes());
                let signature = list.signature.as_slice().try_into()?;
                Command::SignErasureList(SignErasureList(ListSignature { list_length, until, cluster_key, signature }))
            }
        })
    }

    /// Proposes the command, and returns once this node has applied it. A rejection means that another unit took the step first.
    async fn propose_and_wait(&self, command: Command) -> anyhow::Result<()> {
        self.requests.wait_until_applied(propose_as_node(&self.requests, &self.identity, command).await?).await?;
        Ok(())
    }

    fn view(&self) -> &dyn View {
        &**self.requests.state()
    }
}
