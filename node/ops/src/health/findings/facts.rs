//! Collects the inputs of the checks of the node and of the cluster, as plain values. It reads only memory and rows.

use super::FindingParts;
use super::survey::CheckedSettings;
use crate::backup::archive;
use crate::signals::finding::Finding;
use crate::signals::links;
use crate::signals::self_checks::SelfCheck;
use crate::upgrade::level::unsupported_format_finding;
use plantao_client::topology::CriticalRelay;
use plantao_net::transport::dns;
use plantao_node_clinic::directory::units;
use plantao_node_clinic::images::maintenance::ChunkDirectoryFigures;
use plantao_node_clinic::outbox::{MirrorState, OutboxRequests};
use plantao_node_clinic::pipeline::Error;
use plantao_node_clinic::pipeline::provisional::state::OutboxState;
use plantao_node_raft::consensus::peer_memory::RefusedServer;
use plantao_node_raft::consensus::raft_config::entries_between_snapshots;
use plantao_node_raft::consensus::{ClusterTimeAhead, DiskFault, Link, MemberStatus, RaftStatus, Suspension};
use plantao_node_raft::transport::ReloadStatus;
use plantao_node_rules::ops::certificates::{CertificateValidity, Lease};
use plantao_node_rules::rows::PAGE_ROWS_MAX;
use plantao_node_rules::{NodeId, View, ViewFault, rows};
use std::collections::BTreeSet;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::{Duration, Instant};

/// The state of this node.
#[derive(Clone)]
pub(super) struct NodeFacts {
    pub(super) settings: Arc<CheckedSettings>,
    pub(super) now_seconds: i64,
    pub(super) is_alone: bool,
    pub(super) is_unit: bool,
    pub(super) is_sealed: bool,
    pub(super) has_missed_rotation: bool,
    /// Set if the node's data has a format level that the node does not serve.
    pub(super) unserved: Option<Finding>,
    pub(super) certificate: ReloadStatus,
    /// How far the node's clock is behind the last time that a majority agreed on.
    pub(super) clock_behind: Option<Duration>,
    pub(super) images: ImageFacts,
    pub(super) outbox: OutboxFacts,
    pub(super) journal_waiting: u64,
    pub(super) is_journal_broken: bool,
    pub(super) log: LogFacts,
    pub(super) archive: ArchiveFacts,
    pub(super) web_apps: usize,
    pub(super) silent_web_apps: Vec<String>,
    pub(super) unstartable_web_apps: Vec<String>,
    /// Each background task that has failed lately, and how often since the start.
    pub(super) failed_tasks: Vec<(&'static str, u64)>,
    pub(super) unreached_monitor: Option<String>,
}

#[derive(Clone, Default)]
pub(super) struct ImageFacts {
    /// `None` if the node has no directory that it can use.
    pub(super) directory: Option<ChunkDirectoryFigures>,
    /// The configured directory, if it is not there.
    pub(super) missing: Option<PathBuf>,
    pub(super) found_bad_lately: bool,
    pub(super) without_source: u64,
    /// The medium that the cluster has registered for this node, if any.
    pub(super) registered_medium: Option<String>,
    /// The other nodes on the same disk.
    pub(super) shared_with: Vec<String>,
}

#[derive(Clone)]
pub(super) struct OutboxFacts {
    pub(super) state: OutboxState,
    pub(super) mirror: MirrorState,
    pub(super) requests: u32,
    pub(super) files: u32,
    /// The short name of the unit whose provisional work this node takes.
    pub(super) home_unit: String,
    pub(super) units_without_node: Vec<String>,
}

#[derive(Clone, Copy, Default)]
pub(super) struct LogFacts {
    pub(super) entries_since_snapshot: u64,
    pub(super) entries_kept: u64,
    /// The number of entries after which the next snapshot is due.
    pub(super) snapshot_distance: u64,
    pub(super) is_snapshot_damaged: bool,
}

#[derive(Clone, Copy)]
pub(super) struct ArchiveFacts {
    pub(super) state: archive::ArchiveState,
    pub(super) has_lost_files: bool,
    pub(super) is_over_limit: bool,
}

impl NodeFacts {
    pub(super) fn collect(parts: &FindingParts, status: &RaftStatus) -> Result<Self, Error> {
        let FindingParts { requests, components, chunk_maintenance, survey, .. } = parts;
        let view = requests.view();
        let consensus = requests.consensus();
        let now_ms = requests.clock().now().millis();
        let outbox = OutboxRequests::new(requests).outbox_report()?;
        let journal = *requests.journal().watch_progress().borrow();
        let archive = components.archiver.status();
        let mut stores = plantao_node_rules::ops::members::rows::chunk_stores(view, None, PAGE_ROWS_MAX)?;
        stores.retain(|(_, row)| row.retired_at.is_none());
        let own_store = stores.iter().find(|(node, _)| node.get() == status.node).map(|(_, row)| row);
        let others = stores.iter().filter(|(node, _)| node.get() != status.node);
        let shared = others.filter(|(_, row)| own_store.is_some_and(|own| own.disk == row.disk));
        // While its disk is bad, this node forwards its web app's calls, so it cannot tell whether the web app is silent.
        let hears_web_apps = consensus.disk_fault(status.node).is_none();
        let failures = components.tasks.recent_failures();
        let row_count = requests.state().row_count();
        Ok(Self {
            settings: Arc::clone(&survey.settings),
            now_seconds: now_ms / 1_000,
            is_alone: status.members.len() <= 1,
            is_unit: components.node.keyed,
            is_sealed: requests.keyring().is_sealed(),
            has_missed_rotation: crate::keys::has_missed_rotation(requests),
            unserved: unsupported_format_finding(consensus),
            certificate: components.certificate.borrow().clone(),
            clock_behind: consensus.local_clock_lag(),
            images: ImageFacts {
                directory: chunk_maintenance.local_directory_state(),
                missing: chunk_maintenance.chunks().missing_path().map(|path| path.to_path_buf()),
                found_bad_lately: chunk_maintenance.counters().found_bad_copy_recently(),
                without_source: chunk_maintenance.counters().sourceless_chunk_count(),
                registered_medium: own_store.map(|own| own.medium.clone()),
                shared_with: shared.map(|(node, _)| links::member_name(status, node.get())).collect(),
            },
            outbox: OutboxFacts {
                state: outbox.state,
                mirror: outbox.mirror,
                requests: outbox.requests,
                files: outbox.files,
                home_unit: outbox.unit.map(|unit| units::unit_slug(view, unit)).transpose()?.unwrap_or_default(),
                units_without_node: match outbox.state {
                    OutboxState::NoUnit if components.node.keyed => units::units_no_other_node_serves(view, status)?,
                    _ => Vec::new(),
                },
            },
            journal_waiting: journal.unsubmitted_count(),
            is_journal_broken: journal.broken,
            log: LogFacts {
                entries_since_snapshot: status.applied_index.saturating_sub(status.snapshot_index),
                entries_kept: status.applied_index.saturating_sub(status.purged_index),
                snapshot_distance: entries_between_snapshots(survey.settings.snapshot_entries, row_count, status.node),
                is_snapshot_damaged: components.snapshots.is_damaged(),
            },
            archive: ArchiveFacts {
                state: archive.state,
                has_lost_files: archive.has_lost_files(now_ms),
                is_over_limit: archive.is_over_limit,
            },
            web_apps: components.web_apps.states().len(),
            silent_web_apps: if hears_web_apps { components.web_apps.silent_addresses() } else { Vec::new() },
            unstartable_web_apps: components.web_apps.unstartable_addresses(),
            failed_tasks: failures.into_iter().map(|(task, failed)| (task.name(), failed.times)).collect(),
            unreached_monitor: components.claims.mail_check().unreached_monitor(),
        })
    }
}

/// The cluster as this node sees it.
#[derive(Clone, Default)]
pub(super) struct ClusterFacts {
    pub(super) name: String,
    pub(super) own_id: u64,
    pub(super) leader: Option<u64>,
    pub(super) members: Vec<MemberFacts>,
    pub(super) links: Vec<Link>,
    /// The nodes whose failure would cut others off.
    pub(super) relays: Vec<CriticalRelay>,
    /// How many more nodes may fail. `None` without a majority.
    pub(super) spare: Option<usize>,
    pub(super) crowded_site: Option<String>,
    /// Whether a majority confirms this node's reads. `lasting` is how long that answer has been the same.
    pub(super) is_confirmed: bool,
    pub(super) lasting: Duration,
    /// This node is a unit whose staff can save nothing without a majority.
    pub(super) refuses_provisional_work: bool,
    pub(super) may_any_unit_decrypt: bool,
    pub(super) is_paused: bool,
    pub(super) writes_stall: bool,
    pub(super) full_disks: Option<Finding>,
    /// The silent node through which this one last reached another that is silent too.
    pub(super) lost_relay: Option<u64>,
    pub(super) time_ahead: Option<ClusterTimeAhead>,
    pub(super) clock_skew_max: Duration,
    /// Why this node takes no part in Raft.
    pub(super) suspension: Option<Suspension>,
    /// Another node says that it hears a leader.
    pub(super) peer_hears_leader: bool,
    pub(super) refused: Vec<RefusedServer>,
}

#[derive(Clone, Default)]
pub(super) struct MemberFacts {
    pub(super) id: u64,
    pub(super) name: String,
    pub(super) address: String,
    pub(super) site: String,
    pub(super) medium: String,
    pub(super) is_voter: bool,
    /// The member has sent its self-checks within the last seconds, over any route.
    pub(super) is_heard: bool,
    /// The member answers this node, and its disk takes writes.
    pub(super) is_healthy: bool,
    /// The number of entries that a lagging member lacks. Only the leader knows it.
    pub(super) lag: Option<u64>,
    pub(super) disk: Option<DiskFault>,
    pub(super) is_disk_low: bool,
    /// The offset of the member's clock from this node's, and the uncertainty of that offset.
    pub(super) clock: Option<(i64, Duration)>,
    pub(super) has_failed_lookup: bool,
    pub(super) has_lapsed_lease: bool,
}

impl ClusterFacts {
    pub(super) fn collect(parts: &FindingParts, status: &RaftStatus) -> Result<Self, Error> {
        let FindingParts { requests, components, outages, survey, .. } = parts;
        let consensus = requests.consensus();
        let claims = &components.claims;
        let condition = outages.availability();
        let links = links::known_links(consensus, status);
        let nodes = requests.all_nodes()?;
        let ids = status.members.iter().map(|member| member.id);
        let low_disks =
            BTreeSet::from_iter(consensus.disk_space().nodes_low_on_space(status.node, ids, Instant::now()));
        let member = |one: &MemberStatus| {
            let description = nodes.iter().find(|(node, _)| node.get() == one.id).map(|(_, row)| &row.description);
            let checks = claims.self_checks_of(status, one.id);
            let is_silent = links::is_silent(consensus, one.id);
            let answers = one.id == status.node
                || links.iter().any(|link| (link.from, link.to, link.reachable) == (status.node, one.id, true));
            let keeps_up = checks.is_none_or(|checks| checks.has(SelfCheck::CanStore));
            Ok::<_, Error>(MemberFacts {
                id: one.id,
                name: one.member.name.clone(),
                address: one.member.peer_address.clone(),
                site: description.map(|it| it.site.clone()).unwrap_or_default(),
                medium: crate::members::declared_medium(requests.view(), one.id)?,
                is_voter: one.voter,
                is_heard: checks.is_some(),
                is_healthy: answers && !consensus.cannot_store_entries(one.id),
                lag: one.matched.filter(|_| !keeps_up).map(|matched| status.last_index.saturating_sub(matched)),
                disk: consensus.disk_fault(one.id),
                is_disk_low: low_disks.contains(&one.id),
                clock: one.clock.filter(|_| one.id != status.node).map(|clock| (clock.offset_ms, clock.uncertainty)),
                has_failed_lookup: is_silent && dns::has_lookup_failed(&one.member.peer_address),
                has_lapsed_lease: is_silent && status.is_leader() && has_lapsed(requests.view(), NodeId(one.id))?,
            })
        };
        let takes_work =
            matches!(OutboxRequests::new(requests).outbox_report()?.state, OutboxState::Ready | OutboxState::Accepting);
        Ok(Self {
            name: components.node.cluster_name.clone(),
            own_id: status.node,
            leader: status.leader,
            members: status.members.iter().map(member).collect::<Result<_, _>>()?,
            relays: links::topology(consensus, status, &links).critical_relays(),
            spare: claims.topology(status, &links)?.fault_tolerance(),
            crowded_site: claims.site_with_voter_majority(status)?,
            is_confirmed: condition.is_confirmed,
            lasting: condition.lasting,
            refuses_provisional_work: components.node.keyed && !takes_work,
            may_any_unit_decrypt: claims.may_any_unit_decrypt(status, &links)?,
            is_paused: requests.leadership_policy()?.is_paused(consensus.cluster_time()),
            writes_stall: consensus.are_writes_stalled(),
            full_disks: claims.full_disks_finding(status),
            lost_relay: consensus.reachability().lost_relay(),
            time_ahead: consensus.cluster_time_ahead(),
            clock_skew_max: survey.settings.clock_skew_max,
            suspension: consensus.rollback_detector().suspension(),
            peer_hears_leader: consensus.rollback_detector().peer_reports_leader(),
            refused: consensus.rollback_detector().refused_servers(),
            links,
        })
    }

    pub(super) fn member(&self, id: u64) -> Option<&MemberFacts> {
        self.members.iter().find(|member| member.id == id)
    }

    /// Returns a member's name, or its number if it has left.
    pub(super) fn name_of(&self, id: u64) -> String {
        self.member(id).map_or_else(|| id.to_string(), |member| member.name.clone())
    }

    pub(super) fn voters(&self) -> impl Iterator<Item = &MemberFacts> + Clone {
        self.members.iter().filter(|member| member.is_voter)
    }
}

/// Whether the lease of the node's certificate has lapsed.
fn has_lapsed(view: &dyn View, node: NodeId) -> Result<bool, ViewFault> {
    let clock = rows::lease_clock(view)?;
    let ending = format!("/node/{node}");
    let mut own = rows::certificates(view)?;
    own.retain(|row| row.certificate.lease == Lease::Node && row.certificate.identity.ends_with(&ending));
    let validities = Vec::from_iter(own.iter().map(|row| row.validity(&clock)));
    Ok(validities.contains(&CertificateValidity::Lapsed) && !validities.contains(&CertificateValidity::Valid))
}
