//! The admin calls for status, state digests, leadership transfer and join tokens.

use super::convert;
use crate::gateway::admin_service::convert::gateway_to_wire;
use crate::health::claims::JudgedClaim;
use crate::health::diagnosis;
use crate::health::diagnosis::LogAges;
use crate::health::findings::Findings;
use crate::health::node_components::NodeComponents;
use crate::leadership::hand_over;
use crate::leadership::service::{parse_handover, policy_to_wire, to_status};
use crate::members::join::token::generate_join_token;
use crate::operator::operator_of;
use crate::signals::finding::Finding;
use crate::signals::links;
use plantao_messages::claims::Claim;
use plantao_net::time::millis;
use plantao_node_base::entropy::SharedEntropy;
use plantao_node_base::work;
use plantao_node_clinic::pipeline::Requests;
use plantao_node_clinic::pipeline::board::accepted_risk_ids;
use plantao_node_raft::consensus::RaftRole;
use plantao_proto::admin::v1;
use plantao_proto::refusal::localized_status;
use plantao_proto::rpc;
use plantao_proto::rpc::admin::{Reply, call};
use plantao_text::Phrase;
use std::time::{Duration, Instant};
use tonic::Code;

/// Timeout of a leadership transfer.
const TRANSFER_TIME_MAX: Duration = Duration::from_secs(10);

/// All admin services of one node.
#[derive(Clone)]
pub struct AdminServices {
    requests: Requests,
    components: NodeComponents,
    entropy: SharedEntropy,
    findings: Findings,
    log_ages: LogAges,
}

impl AdminServices {
    /// `log_ages` gives the age of log entries.
    pub fn new(findings: Findings, entropy: SharedEntropy, log_ages: LogAges) -> Self {
        let (requests, components) = (findings.parts.requests.clone(), findings.parts.components.clone());
        Self { requests, components, entropy, findings, log_ages }
    }
}

impl rpc::admin::ClusterService for AdminServices {
    async fn get_status(&self, _: call::GetStatus) -> Reply<v1::GetStatusResponse> {
        let consensus = self.requests.consensus();
        let status = consensus.status();
        let described = self.requests.all_nodes()?;
        let me = status.node;
        let mut unproved = self.components.claims.members_without_evidence(&status)?;
        let report = self.findings.report()?;
        let claims = Vec::from_iter(report.claims.iter().map(JudgedClaim::to_wire));
        // Evidence may have arrived between the two reads above.
        unproved.retain(|node| {
            claims.iter().any(|one| one.node_id == *node && one.kind == Claim::Saves.name() && !one.cause.is_empty())
        });
        let members = status.members.iter().map(|member| {
            let described = described.iter().find(|(id, _)| id.get() == member.id).map(|(_, row)| &row.description);
            let behind = member.matched.map(|matched| self.log_ages.age_of_entry_after(matched, Instant::now()));
            let disk_fails = consensus.disk_fault(member.id).is_some();
            let lock = self.components.locks.may_hold_old_keys(member.id).ok().flatten();

            v1::Member {
                medium: crate::members::declared_medium(self.requests.view(), member.id).unwrap_or_default(),
                disk_fails,
                is_locked: lock.is_some(),
                may_hold_old_keys: lock == Some(true),
                lacks_evidence: unproved.contains(&member.id),
                has_stand_in: consensus.is_temporary_relay(member.id),
                ..convert::member_to_wire(member, described, status.leader, behind)
            }
        });
        let links = links::known_links(consensus, &status);
        let voter = status.members.iter().any(|member| member.id == me && member.voter);
        let contact = consensus.time_since_leader_contact();
        let now_ms = self.requests.clock().now().millis();
        let lead = self.requests.leadership_policy()?;
        let lead = policy_to_wire(&lead, consensus.cluster_time(), consensus.elections_enabled());
        let images = self.findings.parts.chunk_maintenance.cluster_report().await?;
        let certificate_not_after_ms = self.components.certificate.borrow().not_after.saturating_mul(1000);
        Ok(v1::GetStatusResponse {
            cluster_id: self.components.node.cluster.as_bytes().to_vec().into(),
            cluster_name: self.components.node.cluster_name.clone(),
            incarnation: self.components.node.incarnation,
            node_id: me,
            node_name: self.components.node.name.clone(),
            role: diagnosis::node_role(status.role == RaftRole::Leader, voter, status.leader.is_some()).into(),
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
            certificate_not_after_ms,
            engine: self.components.engine.to_string(),
            uptime_ms: millis(self.components.started_at.elapsed()),
            leader_contact_ms: contact.map_or(u64::MAX, millis),
            journal_backlog: self.requests.journal().watch_progress().borrow().unsubmitted_count(),
            warnings: self.findings.unaccepted_faults(&report).into_iter().map(Finding::to_wire).collect(),
            claims,
            accepted_risks: Vec::from_iter(accepted_risk_ids(&self.requests)),
            links: links.iter().map(|link| links::link_to_wire(link, now_ms)).collect(),
            images: Some(convert::image_copies_to_wire(&images)),
            lead: Some(lead),
            door: Some(gateway_to_wire(&self.components.gateway)?),
            lost_hub_node_id: consensus.reachability().lost_relay().unwrap_or(0),
            format_level: self.requests.format_level()?,
            format_level_max: consensus.levels().newest_level(),
        })
    }

    async fn get_digest(&self, _: call::GetDigest) -> Reply<v1::GetDigestResponse> {
        let meta = self.requests.state().meta();
        Ok(v1::GetDigestResponse {
            node_id: self.components.node.node.get(),
            applied_index: meta.applied.map_or(0, |id| id.index),
            content: meta.content.to_vec().into(),
            chain: meta.chain.to_vec().into(),
            rows: meta.rows,
            engine: self.components.engine.to_string(),
        })
    }

    async fn transfer_leadership(&self, request: call::TransferLeadership) -> Reply<v1::TransferLeadershipResponse> {
        let actor = operator_of(&self.requests, &request)?;
        let wanted = parse_handover(request.get_ref())?;
        let started = Instant::now();
        let deadline = tokio::time::Instant::now() + TRANSFER_TIME_MAX;
        // The transfer runs in its own task, so that a disconnecting operator cannot cancel it halfway.
        let requests = self.requests.clone();
        let handing = work::spawn(async move { hand_over(&requests, actor, &wanted, deadline).await });
        let handed =
            handing.await.map_err(|_| localized_status(Code::Internal, Phrase("service-handover-interrupted")))?;
        let handed = handed.map_err(|error| to_status(&error))?;
        Ok(v1::TransferLeadershipResponse {
            from_node_id: handed.from,
            to_node_id: handed.to,
            took_ms: millis(started.elapsed()),
            gap_ms: millis(handed.gap),
            term: handed.term,
        })
    }

    async fn create_join_token(&self, request: call::CreateJoinToken) -> Reply<v1::CreateJoinTokenResponse> {
        let actor = operator_of(&self.requests, &request)?;
        let now = self.requests.consensus().cluster_time();
        let new = generate_join_token(request.get_ref(), now, &*self.entropy)?;
        // The operator compares the expiry with a wall clock, so subtract the amount by which cluster time is ahead.
        let ahead_ms = self.requests.time_of_day().map_or(0, |day| now.millis().saturating_sub(day.millis()).max(0));
        let written = self.requests.propose_once(actor, new.command).await?;
        convert::ensure_accepted(&written)?;
        Ok(v1::CreateJoinTokenResponse { token: new.token, not_after_ms: new.not_after_ms - ahead_ms })
    }
}
