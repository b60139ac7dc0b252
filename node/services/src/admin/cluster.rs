//! The admin calls for status, state digests, leadership transfer and join tokens.

use super::convert;
use super::lead::{handover, policy, refused};
use crate::about::About;
use crate::api::convert::status as status_of;
use crate::lead::hand_over;
use crate::monitoring::health::{self, Timeline};
use crate::monitoring::warnings::{Raised, is_muted};
use crate::monitoring::{computers, links, notices, sources, todo};
use plantao_node_base::entropy::SharedEntropy;
use plantao_node_base::work;
use plantao_node_data::images::keeping::{ImagesReport, Keeper};
use plantao_node_data::requests::Requests;
use plantao_node_raft::consensus::{self, Link, Role};
use plantao_node_raft::transport::peer_identity;
use plantao_proto::admin::v1;
use plantao_proto::rpc;
use plantao_text::claims::Claim;
use plantao_text::warnings as table;
use std::time::{Duration, Instant};
use tonic::{Request, Response, Status};

/// Timeout of a leadership transfer.
const TRANSFER_TIME_MAX: Duration = Duration::from_secs(10);
/// `status` warns about a member that has been silent for longer than this.
const SILENT_WARN: Duration = Duration::from_secs(5);
/// `status` warns about a member that is more than this number of entries behind the leader.
const LAG_WARN: u64 = 1_000;

/// All admin services of one node.
#[derive(Clone)]
pub struct AdminServices {
    requests: Requests,
    about: About,
    entropy: SharedEntropy,
    keeper: Keeper,
    timeline: Timeline,
}

impl AdminServices {
    /// `keeper` reports on the copies of images, and `timeline` gives the age of log entries.
    pub fn new(requests: Requests, about: About, entropy: SharedEntropy, keeper: Keeper, timeline: Timeline) -> Self {
        Self { requests, about, entropy, keeper, timeline }
    }

    /// Returns the current warnings, including muted ones, without calling another node. Returns none if the state cannot be
    /// read; another task stops the node in that case.
    pub fn current_warnings(&self) -> Vec<v1::Warning> {
        let status = self.requests.consensus().status();
        let images = self.keeper.own_report();
        images.map(|images| self.warnings(&status, &self.links(&status), &images)).unwrap_or_default()
    }

    /// Removes the muted warnings, which leaves those that `GetStatus` reports.
    pub fn without_muted(&self, mut warnings: Vec<v1::Warning>) -> Vec<v1::Warning> {
        if !warnings.is_empty() {
            let accepted = todo::accepted_ids(&self.requests);
            warnings.retain(|warning| !is_muted(warning, self.about.node.node.0, &accepted));
        }
        warnings
    }

    fn certificate_not_after(&self) -> i64 {
        self.about.certificate.borrow().not_after.saturating_mul(1000)
    }

    fn links(&self, status: &consensus::Status) -> Vec<Link> {
        links::known(self.requests.consensus(), status)
    }

    fn warnings(&self, status: &consensus::Status, links: &[Link], images: &ImagesReport) -> Vec<v1::Warning> {
        let mut raised = Raised::default();
        if self.about.claims.has_explanations() {
            self.raise(status, links, images, &mut raised);
        }
        raised.0
    }

    fn raise(&self, status: &consensus::Status, links: &[Link], images: &ImagesReport, raised: &mut Raised) {
        super::certificates::warnings(&self.about.certificate.borrow(), self.requests.clock(), raised);
        super::copies::warnings(self.requests.consensus(), &self.about.node, status, raised);
        if self.about.snapshots.is_damaged() {
            raised.add(table::SNAPSHOT_DAMAGED.with([]));
        }
        if let Some(monitor) = self.about.claims.mail().unreached_monitor() {
            raised.add(table::MONITOR_UNREACHED.with([&monitor]));
        }
        if let Some(warning) = crate::upgrade::unserved(self.requests.consensus()) {
            raised.add(warning);
        }
        if status.leader.is_none() {
            raised.add(table::NO_LEADER.with([]));
        }
        // Cluster time is the same on all nodes, so only the leader warns.
        if let Some(ahead) = self.requests.consensus().ahead().filter(|_| status.leads()) {
            let (by, until) = (ahead.by_text(), ahead.until_text());
            raised.add(table::TIME_AHEAD.with([&by, &until]));
        }
        if crate::keys::has_missed_rotation(&self.requests) {
            raised.add(table::MISSED_ROTATION.with([]));
            raised.add_explained(table::SEALED.with([]));
        } else if self.about.node.keyed && self.requests.keyring().is_sealed() {
            raised.add(table::SEALED.with([]));
        }
        if let Some(path) = self.keeper.chunks().missing() {
            raised.add(table::CHUNK_DIRECTORY_MISSING.with([&path.display()]));
        } else if !images.has_directory {
            raised.add(table::NO_CHUNK_DIRECTORY.with([]));
        }
        let bad = self.keeper.own_directory().map_or(0, |directory| directory.bad);
        if self.keeper.figures().bad_lately() {
            raised.add(table::BAD_CHUNKS.with([&bad]));
        }
        if images.without_source > 0 {
            raised.add(table::CHUNKS_WITHOUT_SOURCE.with([&images.without_source]));
        }
        super::half_dead::warnings(&self.requests, status, raised);
        super::archive::warnings(&self.requests, &self.about.archiver.status(), raised);
        super::outbox::warnings(&self.requests, raised);
        super::keys::warnings(&self.requests, raised);
        self.about.door.warnings(status, raised);
        self.about.locks.warnings(status, raised);
        computers::warnings(&self.requests, raised);
        // A read error can be ignored here, because unreadable rows stop the node.
        for name in sources::late(&self.requests).into_iter().flatten().filter(|_| status.leads()) {
            raised.add(table::IMPORT_LATE.with([&name]));
        }
        for left in sources::left_out(&self.requests).into_iter().flatten().filter(|_| status.leads()) {
            raised.add(table::IMPORT_INCOMPLETE.with([&left.source, &left.problems, &left.stopped_tables]));
        }
        if let Some(count) = notices::overdue(&self.requests).filter(|_| status.leads()) {
            raised.add(table::NOTICES_WAIT.with([&count]));
        }
        // While its disk is bad, this node forwards its web app's calls, so it cannot tell whether the web app is silent.
        let hears_pages = self.requests.consensus().disk_fault(status.node).is_none();
        for address in self.about.pages.silent().into_iter().filter(|_| hears_pages) {
            raised.add(table::PAGE_SILENT.with([&address]));
        }
        for (task, failed) in self.about.tasks.failed_lately() {
            raised.add(table::TASK_FAILED.with([&task.name(), &failed.times]));
        }
        let cut = |a: u64, b: u64| links.iter().any(|link| link.cut && (link.from, link.to) == (a, b));
        let name = |id: u64| links::name(status, id);
        for (link, both) in links::cut_pairs(links) {
            let (from, to, seconds) = (name(link.from), name(link.to), link.lasting.as_secs());
            let row = if both { table::LINK_CUT } else { table::LINK_HALF_CUT };
            raised.add(row.with([&from, &to, &seconds]));
        }
        let voters: Vec<u64> = status.members.iter().filter(|member| member.voter).map(|member| member.id).collect();
        let consensus = self.requests.consensus();
        for id in consensus.disk_space().low(status.node, status.members.iter().map(|member| member.id), Instant::now())
        {
            raised.add(table::DISK_LOW.with([&name(id)]));
        }
        if let Some(low) = consensus.disks_stop_writes() {
            raised.add(table::DISKS_STOP_WRITES.with([&low.len(), &voters.len()]));
        }
        for member in &status.members {
            if let Some(percent) = consensus.verified_percent(member.id) {
                raised.add(table::MEMBER_VERIFIES.with([&member.member.name, &percent]));
            }
            let lag = member.matched.map(|matched| status.last_index.saturating_sub(matched));
            // A new leader has had no Raft responses yet, so its earlier peer greetings decide whether a member is silent.
            let greets =
                links.iter().any(|link| (link.from, link.to, link.reachable) == (status.node, member.id, true));
            let silent = member.silent_for.map_or(!greets, |silent| silent > SILENT_WARN);
            // A cut link already has its own warning above.
            if status.leads() && member.id != status.node && silent && !cut(status.node, member.id) {
                raised.add(table::MEMBER_SILENT.with([&member.member.name]));
            } else if lag.is_some_and(|lag| lag > LAG_WARN) {
                raised.add(table::MEMBER_BEHIND.with([&member.member.name, &lag.unwrap_or_default()]));
            }
        }
    }
}

impl rpc::admin::ClusterService for AdminServices {
    async fn get_status(&self, _: Request<v1::GetStatusRequest>) -> Result<Response<v1::GetStatusResponse>, Status> {
        let status = self.requests.consensus().status();
        let described = self.requests.nodes().map_err(|error| status_of(&error))?;
        let me = status.node;
        let mut unproved = self.about.claims.unproved(&status).map_err(|error| status_of(&error))?;
        let claims = self.about.claims.all().map_err(|error| status_of(&error))?;
        // Evidence may have arrived between the two reads above.
        unproved.retain(|node| {
            claims.iter().any(|one| one.node_id == *node && one.kind == Claim::Saves.name() && !one.cause.is_empty())
        });
        let members = status.members.iter().map(|member| {
            let described = described.iter().find(|(id, _)| id.0 == member.id).map(|(_, row)| &row.description);
            let behind = member.matched.map(|matched| self.timeline.behind(matched, Instant::now()));
            let disk_fails = self.requests.consensus().disk_fault(member.id).is_some();
            let lock = self.about.locks.may_hold_old_keys(member.id).ok().flatten();
            let (is_locked, may_hold_old_keys) = (lock.is_some(), lock == Some(true));
            v1::Member {
                disk_fails,
                is_locked,
                may_hold_old_keys,
                lacks_evidence: unproved.contains(&member.id),
                has_stand_in: self.requests.consensus().only_relays(member.id),
                ..convert::member(member, described, status.leader, behind)
            }
        });
        let links = self.links(&status);
        let voter = status.members.iter().any(|member| member.id == me && member.voter);
        let contact = self.requests.consensus().leader_contact();
        let now_ms = self.requests.clock().now().millis();
        let lead = self.requests.lead_policy().map_err(|error| status_of(&error))?;
        let lead = policy(&lead, self.requests.consensus().time(), self.requests.consensus().elections());
        let images = self.keeper.report().await.map_err(|error| status_of(&error))?;
        Ok(Response::new(v1::GetStatusResponse {
            cluster_id: self.about.node.cluster.as_bytes().to_vec().into(),
            cluster_name: self.about.node.cluster_name.clone(),
            incarnation: self.about.node.incarnation,
            node_id: me,
            node_name: self.about.node.name.clone(),
            role: health::node_role(status.role == Role::Leader, voter, status.leader.is_some()).into(),
            term: status.term,
            leader_id: status.leader.unwrap_or(0),
            last_log_index: status.last_index,
            committed_index: status.committed_index,
            applied_index: status.applied_index,
            snapshot_index: status.snapshot_index,
            purged_index: status.purged_index,
            unsealed: !self.requests.keyring().is_sealed(),
            members: members.collect(),
            version: env!("CARGO_PKG_VERSION").to_string(),
            now_ms,
            certificate_not_after_ms: self.certificate_not_after(),
            engine: self.about.engine.to_string(),
            uptime_ms: u64::try_from(self.about.started.elapsed().as_millis()).unwrap_or(u64::MAX),
            leader_contact_ms: contact.map_or(u64::MAX, |age| u64::try_from(age.as_millis()).unwrap_or(u64::MAX)),
            journal_backlog: self.requests.journal().backlog().borrow().waiting(),
            warnings: self.without_muted(self.warnings(&status, &links, &images)),
            claims,
            accepted_risks: Vec::from_iter(todo::accepted_ids(&self.requests)),
            links: links.iter().map(|link| links::wire(link, now_ms)).collect(),
            images: Some(convert::images(&images)),
            lead: Some(lead),
            door: Some(super::door::convert::door(&self.about.door).map_err(|error| status_of(&error))?),
            lost_hub_node_id: self.requests.consensus().reachability().lost_relay().unwrap_or(0),
            format_level: self.requests.level().map_err(|error| status_of(&error))?,
            format_level_max: self.requests.consensus().levels().newest(),
        }))
    }

    async fn get_digest(&self, _: Request<v1::GetDigestRequest>) -> Result<Response<v1::GetDigestResponse>, Status> {
        let meta = self.requests.state().meta();
        Ok(Response::new(v1::GetDigestResponse {
            node_id: self.about.node.node.0,
            applied_index: meta.applied.map_or(0, |id| id.index),
            content: meta.content.to_vec().into(),
            chain: meta.chain.to_vec().into(),
            rows: meta.rows,
            engine: self.about.engine.to_string(),
        }))
    }

    async fn transfer_leadership(
        &self,
        request: Request<v1::TransferLeadershipRequest>,
    ) -> Result<Response<v1::TransferLeadershipResponse>, Status> {
        let actor = self.requests.operator(&peer_identity(&request)?.identity).map_err(|error| status_of(&error))?;
        let wanted = handover(request.get_ref()).map_err(|error| status_of(&error))?;
        let started = Instant::now();
        let deadline = tokio::time::Instant::now() + TRANSFER_TIME_MAX;
        // The transfer runs in its own task, so that a disconnecting operator cannot cancel it halfway.
        let requests = self.requests.clone();
        let handing = work::spawn(async move { hand_over(&requests, actor, &wanted, deadline).await });
        let handed =
            handing.await.map_err(|_| Status::internal("the handover was interrupted; check with `plantao status`"))?;
        let handed = handed.map_err(|error| refused(&error))?;
        let millis = |time: Duration| u64::try_from(time.as_millis()).unwrap_or(u64::MAX);
        Ok(Response::new(v1::TransferLeadershipResponse {
            from_node_id: handed.from,
            to_node_id: handed.to,
            took_ms: millis(started.elapsed()),
            gap_ms: millis(handed.gap),
            term: handed.term,
        }))
    }

    async fn create_join_token(
        &self,
        request: Request<v1::CreateJoinTokenRequest>,
    ) -> Result<Response<v1::CreateJoinTokenResponse>, Status> {
        let actor = self.requests.operator(&peer_identity(&request)?.identity).map_err(|error| status_of(&error))?;
        let now = self.requests.consensus().time();
        let new = convert::join_token(request.get_ref(), now, &*self.entropy)?;
        // The operator compares the expiry with a wall clock, so subtract the amount by which cluster time is ahead.
        let ahead_ms = self.requests.time_of_day().map_or(0, |day| now.millis().saturating_sub(day.millis()).max(0));
        let written = self.requests.propose_once(actor, new.command).await.map_err(|error| status_of(&error))?;
        convert::confirmed(&written)?;
        Ok(Response::new(v1::CreateJoinTokenResponse { token: new.token, not_after_ms: new.not_after_ms - ahead_ms }))
    }
}
