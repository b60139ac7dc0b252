//! The operator's and the manager's part of a key rotation. Each step follows from the stage that the network shows, so an
//! answer that a fault has swallowed changes nothing.

use super::{Office, now};
use crate::checks::Findings;
use crate::sim::operator::Desk;
use anyhow::{Context, ensure};
use bytes::Bytes;
use plantao_chaos_common::seed::Chance;
use plantao_client::AdminNode;
use plantao_client::services::LINEARIZABLE;
use plantao_proto::admin::v1 as admin;
use plantao_proto::public::v1::{self, RotationStage};
use std::cell::RefCell;
use std::time::Duration;

/// The operator waits so long for one node, and then tries another.
const ANSWER_MAX: Duration = Duration::from_secs(4);
/// Of the proposals, so many are made without the paper, and so wait three days.
const PAPER_LOST_PERCENT: u64 = 25;
const CANCELLED_PERCENT: u64 = 10;

pub(super) struct Rotations {
    chance: Chance,
    /// The paper passphrase of the last switch that the operator has seen.
    paper: String,
    /// The id and the paper of the last proposal that was answered.
    proposed: Option<(Bytes, String)>,
    /// When the next one is due. Each derives three keys from a passphrase, which takes much real time, so they are few.
    due: Duration,
}

impl Rotations {
    pub(super) fn new(office: &Office, mut chance: Chance) -> anyhow::Result<Self> {
        let paper = std::fs::read_to_string(office.cluster.paper_file())?.trim().to_owned();
        Ok(Self { due: office.later(&mut chance, 0, 20), chance, paper, proposed: None })
    }

    /// Takes the next step, if one is due.
    pub(super) async fn step(&mut self, office: &mut Office, desk: &Desk) -> anyhow::Result<()> {
        if now() < self.due {
            return Ok(());
        }
        let keys = self.look(office).await?;
        let rotation = keys.rotation.clone().unwrap_or_default();
        match rotation.stage() {
            RotationStage::Unspecified | RotationStage::Done | RotationStage::Cancelled => {
                if self.proposed.take().is_some() && rotation.stage() == RotationStage::Done {
                    self.due = office.later(&mut self.chance, 15, 45);
                } else if !desk.is_mending() {
                    // A proposal ends all join tokens, so the operator first finishes replacing a node.
                    self.propose(office, &keys).await?;
                }
            }
            RotationStage::AwaitsPaper => self.type_paper(office, rotation.id).await?,
            RotationStage::AwaitsManager if self.chance.percent(CANCELLED_PERCENT) => {
                cancel(office, rotation.id).await?
            }
            RotationStage::AwaitsManager => {
                let request = v1::ConfirmRotationRequest { header: None, rotation_id: rotation.id };
                office.people.manager().await?.confirm_rotation(request).await?;
            }
            RotationStage::Waiting if is_root_lost(&keys) => self.type_paper(office, rotation.id).await?,
            RotationStage::Waiting | RotationStage::Rewrapping => {}
        }
        Ok(())
    }

    /// Cancels what nobody has confirmed. Fails until the rest is switched, rewrapped and purged.
    pub(super) async fn finish(&mut self, office: &Office) -> anyhow::Result<()> {
        let keys = self.look(office).await?;
        let Some(rotation) = keys.rotation.clone() else { return Ok(()) };
        let (stage, unpurged) = (rotation.stage(), &rotation.unpurged_nodes);
        match stage {
            RotationStage::AwaitsPaper | RotationStage::AwaitsManager => cancel(office, rotation.id).await?,
            RotationStage::Waiting if is_root_lost(&keys) => self.type_paper(office, rotation.id).await?,
            _ => {}
        }
        let is_over = stage == RotationStage::Cancelled || stage == RotationStage::Done && unpurged.is_empty();
        ensure!(is_over, "the rotation to epoch {} is at {stage:?}, and {unpurged:?} have not purged", rotation.epoch);
        Ok(())
    }

    /// The paper of the last switch opens the network's recovery slot.
    pub(super) async fn check_paper(&mut self, office: &Office, findings: &RefCell<Findings>) {
        let request =
            admin::CheckPaperRequest { paper: self.paper.clone(), rotation_id: Bytes::new(), ..Default::default() };
        let checked = async { anyhow::Ok(self.node(office)?.check_paper(request).await?) };
        if let Err(error) = checked.await {
            findings.borrow_mut().add("paper", format!("the newest paper passphrase is not accepted: {error:#}"));
        }
    }

    /// The state of the keys. The operator takes the new paper into use when it shows the switch.
    async fn look(&mut self, office: &Office) -> anyhow::Result<v1::Keys> {
        let answer = office.operator.get_privacy(v1::GetPrivacyRequest { read: Some(LINEARIZABLE) }).await?;
        let keys = answer.keys.context("the answer has no keys")?;
        if let Some((rotation, (id, paper))) = keys.rotation.as_ref().zip(self.proposed.as_ref())
            && rotation.id == id
            && rotation.epoch == keys.epoch
        {
            self.paper.clone_from(paper);
        }
        Ok(keys)
    }

    async fn propose(&mut self, office: &Office, keys: &v1::Keys) -> anyhow::Result<()> {
        let paper = if self.chance.percent(PAPER_LOST_PERCENT) { String::new() } else { self.paper.clone() };
        let units = keys.units.iter().map(|unit| unit.node_id).collect();
        let request = admin::ProposeRotationRequest { paper, stick_lost: false, not_exposed: false, units };
        let answer = tokio::time::timeout(ANSWER_MAX, self.node(office)?.propose_rotation(request)).await??;
        self.proposed = Some((answer.rotation_id, answer.paper));
        Ok(())
    }

    /// Cancels a proposal whose answer was lost, because nobody has seen its paper.
    async fn type_paper(&mut self, office: &Office, rotation_id: Bytes) -> anyhow::Result<()> {
        let Some((_, paper)) = self.proposed.clone().filter(|(id, _)| *id == rotation_id) else {
            return cancel(office, rotation_id).await;
        };
        let request = admin::CheckPaperRequest { paper, rotation_id, ..Default::default() };
        tokio::time::timeout(ANSWER_MAX, self.node(office)?.check_paper(request)).await??;
        Ok(())
    }

    /// Any node: all of them are units here.
    fn node<'a>(&mut self, office: &'a Office) -> anyhow::Result<&'a AdminNode> {
        self.chance.one_of(office.operator.admin_nodes()).context("there is no node to ask")
    }
}

/// The only unit that had the new root key was replaced.
fn is_root_lost(keys: &v1::Keys) -> bool {
    keys.units.iter().all(|unit| !unit.has_new_root)
}

async fn cancel(office: &Office, rotation_id: Bytes) -> anyhow::Result<()> {
    office.operator.cancel_rotation(v1::CancelRotationRequest { header: None, rotation_id }).await?;
    Ok(())
}
