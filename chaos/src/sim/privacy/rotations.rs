//! Plays the operator and the manager in key rotations. Each step depends only on the stage that the cluster reports, so a lost
//! response does no harm.

use super::{PrivacyClients, now};
use crate::checks::Findings;
use crate::sim::operator::OperatorQueue;
use anyhow::{Context, ensure};
use bytes::Bytes;
use plantao_client::AdminNode;
use plantao_client::services::LINEARIZABLE;
use plantao_proto::admin::v1 as admin;
use plantao_proto::public::v1::{self, RotationStage};
use plantao_test_harness::seed::SeededRng;
use std::cell::RefCell;
use std::time::Duration;

/// Timeout of the operator's request to one node. The next attempt picks a node again.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(4);
/// The share of proposals made without the recovery key. Such a proposal waits for three days.
const RECOVERY_KEY_LOST_PERCENT: u64 = 25;
const CANCELLED_PERCENT: u64 = 10;

pub(super) struct RotationWorkload {
    rng: SeededRng,
    /// The recovery key of the last key switch that the operator has seen.
    recovery_key: String,
    /// The id and the new recovery key of the last proposal that got a response.
    proposed: Option<(Bytes, String)>,
    /// When the next rotation is due. Rotations are rare, because each derives three keys from a passphrase, which is slow.
    due_at: Duration,
}

impl RotationWorkload {
    pub(super) fn new(clients: &PrivacyClients, mut rng: SeededRng) -> anyhow::Result<Self> {
        let recovery_key = std::fs::read_to_string(clients.cluster.recovery_key_file())?.trim().to_owned();
        Ok(Self { due_at: clients.random_due_time(&mut rng, 0, 20), rng, recovery_key, proposed: None })
    }

    /// Takes the next step, if one is due.
    pub(super) async fn step_if_due(
        &mut self,
        clients: &mut PrivacyClients,
        operator_queue: &OperatorQueue,
    ) -> anyhow::Result<()> {
        if now() < self.due_at {
            return Ok(());
        }
        let keys = self.read_key_status(clients).await?;
        let rotation = keys.rotation.clone().unwrap_or_default();
        match rotation.stage() {
            RotationStage::Unspecified | RotationStage::Done | RotationStage::Cancelled => {
                if self.proposed.take().is_some() && rotation.stage() == RotationStage::Done {
                    self.due_at = clients.random_due_time(&mut self.rng, 15, 45);
                } else if !operator_queue.is_repairing() {
                    // A proposal revokes all join tokens, so the operator first finishes replacing a node.
                    self.propose_rotation(clients, &keys).await?;
                }
            }
            RotationStage::AwaitsPaper => self.enter_recovery_key(clients, rotation.id).await?,
            RotationStage::AwaitsManager if self.rng.with_probability(CANCELLED_PERCENT) => {
                cancel_rotation(clients, rotation.id).await?
            }
            RotationStage::AwaitsManager => {
                let request = v1::ConfirmRotationRequest { header: None, rotation_id: rotation.id };
                clients.people.manager().await?.confirm_rotation(request).await?;
            }
            RotationStage::Waiting if is_new_root_key_lost(&keys) => {
                self.enter_recovery_key(clients, rotation.id).await?
            }
            RotationStage::Waiting | RotationStage::Rewrapping => {}
        }
        Ok(())
    }

    /// Cancels an unconfirmed rotation. Fails until a confirmed rotation has switched, rewrapped and purged the keys.
    pub(super) async fn finish_rotation(&mut self, clients: &PrivacyClients) -> anyhow::Result<()> {
        let keys = self.read_key_status(clients).await?;
        let Some(rotation) = keys.rotation.clone() else { return Ok(()) };
        let stage = rotation.stage();
        let unpurged = &rotation.unpurged_nodes;
        match stage {
            RotationStage::AwaitsPaper | RotationStage::AwaitsManager => cancel_rotation(clients, rotation.id).await?,
            RotationStage::Waiting if is_new_root_key_lost(&keys) => {
                self.enter_recovery_key(clients, rotation.id).await?
            }
            _ => {}
        }
        let is_over = stage == RotationStage::Cancelled || stage == RotationStage::Done && unpurged.is_empty();
        ensure!(is_over, "the rotation to epoch {} is at {stage:?}, and {unpurged:?} have not purged", rotation.epoch);
        Ok(())
    }

    /// Checks that the newest recovery key opens the cluster's recovery slot.
    pub(super) async fn check_recovery_key(&mut self, clients: &PrivacyClients, findings: &RefCell<Findings>) {
        let request = admin::CheckPaperRequest {
            paper: self.recovery_key.clone(),
            rotation_id: Bytes::new(),
            ..Default::default()
        };
        let result = async {
            let node = self.random_node(clients)?;
            // The end of the faults cancels a call, whose half-made connection fails the next call to that node.
            let _ = node.get_status().await;
            anyhow::Ok(node.check_paper(request).await?)
        };
        if let Err(error) = result.await {
            findings
                .borrow_mut()
                .add_violation("paper", format!("the newest paper passphrase is not accepted: {error:#}"));
        }
    }

    /// Reads the state of the keys. Once the state shows the key switch, the operator adopts the new recovery key.
    async fn read_key_status(&mut self, clients: &PrivacyClients) -> anyhow::Result<v1::Keys> {
        let answer = clients.operator.get_privacy(v1::GetPrivacyRequest { read: Some(LINEARIZABLE) }).await?;
        let keys = answer.keys.context("the answer has no keys")?;
        if let Some((rotation, (id, recovery_key))) = keys.rotation.as_ref().zip(self.proposed.as_ref())
            && rotation.id == id
            && rotation.epoch == keys.epoch
        {
            self.recovery_key.clone_from(recovery_key);
        }
        Ok(keys)
    }

    async fn propose_rotation(&mut self, clients: &PrivacyClients, keys: &v1::Keys) -> anyhow::Result<()> {
        let recovery_key = if self.rng.with_probability(RECOVERY_KEY_LOST_PERCENT) {
            String::new()
        } else {
            self.recovery_key.clone()
        };
        let units = keys.units.iter().map(|unit| unit.node_id).collect();
        let request =
            admin::ProposeRotationRequest { paper: recovery_key, stick_lost: false, not_exposed: false, units };
        let answer =
            tokio::time::timeout(REQUEST_TIMEOUT, self.random_node(clients)?.propose_rotation(request)).await??;
        self.proposed = Some((answer.rotation_id, answer.paper));
        Ok(())
    }

    /// Enters the proposal's new recovery key. If the response with that key was lost, cancels the proposal instead.
    async fn enter_recovery_key(&mut self, clients: &PrivacyClients, rotation_id: Bytes) -> anyhow::Result<()> {
        let Some((_, recovery_key)) = self.proposed.clone().filter(|(id, _)| *id == rotation_id) else {
            return cancel_rotation(clients, rotation_id).await;
        };
        let request = admin::CheckPaperRequest { paper: recovery_key, rotation_id, ..Default::default() };
        tokio::time::timeout(REQUEST_TIMEOUT, self.random_node(clients)?.check_paper(request)).await??;
        Ok(())
    }

    /// Picks a random node. In the simulation every node is a unit.
    fn random_node<'a>(&mut self, clients: &'a PrivacyClients) -> anyhow::Result<&'a AdminNode> {
        self.rng.one_of(clients.operator.admin_nodes()).context("there is no node to ask")
    }
}

/// Whether no unit has the new root key, because the only unit that had it was replaced.
fn is_new_root_key_lost(keys: &v1::Keys) -> bool {
    keys.units.iter().all(|unit| !unit.has_new_root)
}

async fn cancel_rotation(clients: &PrivacyClients, rotation_id: Bytes) -> anyhow::Result<()> {
    clients.operator.cancel_rotation(v1::CancelRotationRequest { header: None, rotation_id }).await?;
    Ok(())
}
