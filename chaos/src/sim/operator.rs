//! What an operator does: makes a network of the hosts with `init`, tokens and `join`, does what a node asks for whose directory
//! is an old copy, and moves the lead at a bad moment.

use super::cluster::{Cluster, PEER, host};
use crate::checks::Findings;
use crate::printed::Reinit;
use anyhow::Context;
use futures_util::future::join_all;
use plantao_client::Cluster as Way;
use plantao_client::identity::{Identity, Kind, Slug};
use plantao_client::transport::CredentialsPaths;
use plantao_domain::rows;
use plantao_node::cmd::{init, join};
use plantao_node_app::app::Platform;
use plantao_node_app::config::Config;
use plantao_proto::admin::v1 as admin;
use plantao_proto::admin::v1::set_lead_policy_request::Change;
use std::cell::{Cell, RefCell};
use std::collections::VecDeque;
use std::fs;
use std::path::PathBuf;
use std::rc::Rc;
use std::time::{Duration, SystemTime};

/// Between two tries.
const AGAIN: Duration = Duration::from_millis(500);
/// Between two looks whether a handover is announced: shorter than any message takes.
const LOOK_EVERY: Duration = Duration::from_millis(1);
/// How long each node is waited for that may say something about itself.
const STATUS_MAX: Duration = Duration::from_secs(1);
/// Longer than any run with faults.
const PAUSE: Duration = Duration::from_secs(60 * 60);
/// After a transfer that came to nothing somebody leads again within this.
const LEADERLESS_MAX: Duration = Duration::from_secs(10);
/// A leader that hears nobody takes itself for one no longer than this.
const LEAD_CLAIMED_MAX: Duration = Duration::from_secs(3);
/// How long an operator tries to begin or end a pause.
const POLICY_MAX: u32 = 60;

/// Something to be done once the network is asked.
#[derive(Clone, Debug)]
pub(crate) enum Errand {
    /// Hand the lead over.
    Switchover,
    /// Hand it over to a node that stalls for so long, while leaders may not change by themselves.
    StalledTransfer(Duration),
    /// Import this outbox, whose directory was set aside.
    Import(PathBuf),
}

/// What operators still have to do; somebody on a host of the simulation does it.
#[derive(Clone, Default)]
pub(crate) struct Desk(Rc<RefCell<Waiting>>);

#[derive(Default)]
struct Waiting {
    errands: VecDeque<Errand>,
    is_busy: bool,
    /// Whether nodes may ask for something after a fault that came alone.
    is_watching: bool,
}

impl Desk {
    pub(crate) fn ask(&self, errand: Errand) {
        self.0.borrow_mut().errands.push_back(errand);
    }

    /// Whether to read what nodes print.
    pub(crate) fn watch(&self, is_watching: bool) {
        self.0.borrow_mut().is_watching = is_watching;
    }

    /// Whether a node may have to join anew.
    pub(super) fn is_mending(&self) -> bool {
        self.0.borrow().is_watching
    }

    /// Whether everything is done.
    pub(crate) fn is_clear(&self) -> bool {
        let waiting = self.0.borrow();
        waiting.errands.is_empty() && !waiting.is_busy
    }

    /// Does what waits. On a host.
    pub(super) async fn work(&self, cluster: &Cluster, operator: &Way, findings: &RefCell<Findings>) {
        if self.0.borrow().is_watching {
            cluster.read_warnings(operator, findings).await;
        }
        while let Some(errand) = self.next() {
            match errand {
                // Refused while nobody leads or nobody can take over: then there is no switchover.
                Errand::Switchover => {
                    let _ = Box::pin(operator.transfer_leadership(admin::TransferLeadershipRequest::default())).await;
                }
                Errand::Import(outbox) => {
                    if let Err(error) = Box::pin(cluster.import(operator, &outbox, findings)).await {
                        findings.borrow_mut().add("import", format!("{error:#}"));
                    }
                }
                Errand::StalledTransfer(stall) => {
                    if !Box::pin(cluster.stalled_transfer(operator, stall)).await {
                        findings.borrow_mut().add("leaderless", format!("nobody leads {LEADERLESS_MAX:?} after a transfer whose target stalled for {stall:?}, in a pause"));
                    }
                }
            }
            self.0.borrow_mut().is_busy = false;
        }
    }

    fn next(&self) -> Option<Errand> {
        let mut waiting = self.0.borrow_mut();
        let next = waiting.errands.pop_front();
        waiting.is_busy = next.is_some();
        next
    }
}

impl Cluster {
    /// Where `init` writes the first paper passphrase.
    pub(super) fn paper_file(&self) -> PathBuf {
        self.options.directory.join("recovery.txt")
    }

    /// What an operator does once: `init` on the first node, a token and `join` on each further one.
    pub(super) async fn join(&self, id: u64, config: &Config, platform: &Platform) -> anyhow::Result<()> {
        if id == 1 {
            let cluster = self.name.clone();
            self.issue(Identity::Node { cluster, id }, &host(id), &"node".parse()?)?;
            init::begin(config, self.name.as_str(), &self.paper_file(), platform).await.context("init")?;
        } else if id > self.options.founders {
            let (token, leader) = self.token.take().zip(self.leader_now()).context("no token, or no leader")?;
            self.spend(id, token, leader, config, platform).await?;
        } else {
            while self.joined.get() + 1 < id || !self.is_settled(id - 1) {
                tokio::time::sleep(AGAIN).await;
            }
            let operator = self.way(Kind::Operator, id)?;
            let admin = operator.admin_nodes().first().context("no node to ask")?.clone();
            let token = loop {
                let request =
                    admin::CreateJoinTokenRequest { keyed: true, voter: id <= self.options.voters(), lifetime_ms: 0 };
                match admin.create_join_token(request).await {
                    Ok(answer) => break answer.token,
                    Err(_) => tokio::time::sleep(AGAIN).await,
                }
            };
            let number = self.spend(id, token, 1, config, platform).await?;
            anyhow::ensure!(number == id, "node {number} on host {id}");
        }
        self.joined.set(id);
        Ok(())
    }

    /// Takes down which nodes say that their directories are old copies, with the commands that they print.
    async fn read_warnings(&self, operator: &Way, findings: &RefCell<Findings>) {
        let asked = operator.admin_nodes().iter().map(|admin| tokio::time::timeout(STATUS_MAX, admin.get_status()));
        for status in join_all(asked).await.into_iter().flatten().flatten() {
            let Some(reinit) = Reinit::asked_by(&status) else { continue };
            // An answer of before the node joined anew means nothing.
            let id = self.machine_of(status.node_id).filter(|id| self.running.borrow().contains_key(id));
            if let Some(id) = id
                && self.refused.borrow_mut().insert(id, reinit).is_none()
            {
                let is_old = self.lies.borrow().iter().any(|lie| lie.node == status.node_id);
                let what = || format!("n{id} takes its directory for an old copy, and it is none");
                findings.borrow_mut().require(is_old, "refused", what);
            }
        }
    }

    /// The command that the node printed, and `join`: it comes back under its name, with a fresh number, and takes the place of what it
    /// was.
    pub(super) async fn join_anew(&self, id: u64, config: &Config, platform: &Platform) -> anyhow::Result<()> {
        let (node_id, operator) = (self.machines[&id].number(), self.way(Kind::Operator, id)?);
        let reason = self.refused.borrow().get(&id).context("a directory is gone")?.reason.clone();
        let token = 'asked: loop {
            // Only the leader plans.
            for admin in operator.admin_nodes() {
                let request = admin::PlanReplacementRequest { node_id, reason: reason.clone(), lifetime_ms: 0 };
                if let Ok(answer) = admin.plan_replacement(request).await {
                    break 'asked answer.token;
                }
            }
            tokio::time::sleep(AGAIN).await;
        };
        let directory = self.directory(id);
        for file in ["new.crt", "new.key", "node.crt", "node.key"] {
            let path = directory.join(file);
            if path.exists() {
                fs::remove_file(path)?;
            }
        }
        // Any other node may be an old copy too.
        let peer = loop {
            match self.leader_now() {
                Some(leader) => break leader,
                None => tokio::time::sleep(AGAIN).await,
            }
        };
        let number = self.spend(id, token, peer, config, platform).await?;
        self.machines[&id].has_number(number);
        self.refused.borrow_mut().remove(&id);
        Ok(())
    }

    /// Spends a token through the peer port of a member; gives the node's number.
    async fn spend(
        &self,
        id: u64,
        token: String,
        peer: u64,
        config: &Config,
        platform: &Platform,
    ) -> anyhow::Result<u64> {
        let (cluster, name): (_, Slug) = (self.name.clone(), host(id).parse()?);
        self.issue(Identity::NewNode { cluster: cluster.clone(), name }, &host(id), &"new".parse()?)?;
        let directory = self.directory(id);
        let paths = CredentialsPaths {
            certificate: directory.join("new.crt"),
            key: directory.join("new.key"),
            roots: directory.join("ca.crt"),
        };
        let ticket = join::Ticket { paths, peer: self.address(self.place(peer), PEER), token, phrase: None };
        let joined = join::join(config, ticket, platform).await.context("join")?;
        let id_of = joined.identity.node.0;
        self.issue(Identity::Node { cluster, id: id_of }, &host(id), &"node".parse()?)?;
        Ok(id_of)
    }

    /// In a pause, hands the lead to a node of which nothing is heard for `stall` as soon as the log announces it: a leader gives its lead
    /// to nobody who is silent before. `false`: nobody leads afterwards.
    async fn stalled_transfer(&self, operator: &Way, stall: Duration) -> bool {
        let now = SystemTime::now().duration_since(SystemTime::UNIX_EPOCH).unwrap_or_default();
        let until = i64::try_from((now + PAUSE).as_millis()).unwrap_or(i64::MAX);
        if !set_policy(operator, Change::PauseUntilMs(until)).await {
            return true;
        }
        // Every node has read of the pause by then.
        tokio::time::sleep(AGAIN * 4).await;
        let mut leads = true;
        if let Some(leader) = self.leader_now() {
            let voters = (1..=self.options.voters()).filter(|id| *id != leader);
            let target = voters.max().unwrap_or(leader);
            let others = || self.machines.keys().filter(|id| **id != target).map(|id| host(self.place(*id)));
            let stalled = host(self.place(target));
            let to_node_id = self.machines[&target].number();
            let request = admin::TransferLeadershipRequest { to_node_id, ..Default::default() };
            let is_over = Cell::new(false);
            let transfer = async {
                let _ = operator.transfer_leadership(request).await;
                is_over.set(true);
            };
            let stall = async {
                while !self.is_announced(leader, to_node_id) {
                    if is_over.get() {
                        return;
                    }
                    tokio::time::sleep(LOOK_EVERY).await;
                }
                others().for_each(|other| turmoil::hold(stalled.as_str(), other));
                tokio::time::sleep(stall).await;
                others().for_each(|other| turmoil::release(stalled.as_str(), other));
            };
            Box::pin(async { tokio::join!(transfer, stall) }).await;
            leads = self.somebody_leads().await;
        }
        set_policy(operator, Change::Resume(admin::Nothing {})).await;
        leads
    }

    /// Whether the rows of `leader` say that node `to` is to lead.
    fn is_announced(&self, leader: u64, to: u64) -> bool {
        let running = self.running.borrow();
        let announced = running.get(&leader).and_then(|node| rows::handover(node.view()).ok().flatten());
        announced.is_some_and(|handover| handover.to.0 == to)
    }

    async fn somebody_leads(&self) -> bool {
        let led = async {
            tokio::time::sleep(LEAD_CLAIMED_MAX).await;
            while self.leader_now().is_none() {
                tokio::time::sleep(AGAIN / 5).await;
            }
        };
        tokio::time::timeout(LEADERLESS_MAX, led).await.is_ok()
    }
}

/// `false`: nobody took it.
async fn set_policy(operator: &Way, change: Change) -> bool {
    for _ in 0..POLICY_MAX {
        for admin in operator.admin_nodes() {
            let request = admin::SetLeadPolicyRequest { change: Some(change), reason: "caos".to_owned() };
            if admin.set_lead_policy(request).await.is_ok() {
                return true;
            }
        }
        tokio::time::sleep(AGAIN).await;
    }
    false
}
