//! The public service that reports whether this node can work, and how well the data is protected.

use crate::health::todo::{TodoList, TodoReader};
use crate::operator::authorize_role;
use crate::signals::links;
use crate::signals::outages::OutageTracker;
use crate::signals::web_apps::WebAppMonitor;
use plantao_net::time::millis;
use plantao_node_clinic::agenda::Agenda;
use plantao_node_clinic::grpc::caller_of;
use plantao_node_clinic::grpc::convert::{gaps_to_wire, id_to_wire};
use plantao_node_clinic::outbox::OutboxRequests;
use plantao_node_clinic::people::convert::may_see_security_status;
use plantao_node_clinic::pipeline::Requests;
use plantao_node_clinic::pipeline::provisional::majority::MajorityStatus;
use plantao_node_raft::consensus::DiskFault;
use plantao_node_rules::UnitId;
use plantao_node_store::storage::metadata::identity::NodeIdentity;
use plantao_proto::public::v1::{self, get_condition_response::OtherUnit};
use plantao_proto::rpc;
use plantao_proto::rpc::public::{Reply, call};
use std::sync::Arc;

#[derive(Clone)]
pub struct ConditionServices {
    pub requests: Requests,
    pub node: Arc<NodeIdentity>,
    pub outages: OutageTracker,
    pub todo: TodoList,
    /// `None` when serving calls that another node forwards, because the calling web app belongs to that node.
    pub web_apps: Option<WebAppMonitor>,
}

impl rpc::public::ConditionService for ConditionServices {
    async fn get_condition(&self, request: call::GetCondition) -> Reply<v1::GetConditionResponse> {
        if let Some(web_apps) = self.web_apps.as_ref().filter(|_| !request.get_ref().page_address.is_empty()) {
            let web_app = caller_of(&request)?;
            web_app.check_is_web_app()?;
            web_apps.record_call(&request.get_ref().page_address, &web_app.leaf.identity.to_string());
        }
        let condition = self.outages.availability();
        let consensus = self.requests.consensus();
        let others =
            consensus.status().members.into_iter().filter(|one| one.member.keyed && one.id != self.node.node.get());
        let after = request.get_ref().changes_after;
        let index = consensus.applied_progress().index;
        let follows = (1..index).contains(&after) && caller_of(&request)?.check_is_web_app().is_ok();
        let agenda = Agenda::new(&self.requests);
        let mut outdated = if follows { agenda.web_pages_to_reload(after, index)? } else { Default::default() };
        outdated.hours.retain(|unit, _| outdated.units.insert(Some(*unit)));
        let changed_hours = outdated.hours.into_iter().map(|(unit, hours)| v1::ChangedHours {
            unit_id: unit.as_bytes().to_vec().into(),
            hours: hours.into_iter().collect(),
        });
        let is_forwarded = self.web_apps.is_none();
        let own_disk = consensus.disk_fault(self.node.node.get());
        let removed = !is_forwarded && self.todo.deadlines.locks.knows_of_own_removal();
        let mut outbox = plantao_node_clinic::pending::convert::outbox_condition(&self.requests)?;
        // A forwarded call comes from another unit, whose provisional work this node does not accept.
        outbox.iter_mut().for_each(|outbox| outbox.accepting &= !is_forwarded);
        for outbox in outbox.iter_mut().filter(|outbox| outbox.cut_off_since_ms != 0) {
            outbox.cause =
                links::cause_of_outage(consensus, self.todo.collector.components().claims.mail_check().has_internet());
        }
        let access = plantao_node_clinic::people::convert::sign_in_health_fields(self.requests.view())?;
        let page_address = self.web_apps.as_ref().and_then(|web_apps| web_apps.own_address(self.node.node.get()));
        let unit_to_wire = |unit: Option<UnitId>| unit.map(|id| id_to_wire(id.as_bytes())).unwrap_or_default();
        Ok(v1::GetConditionResponse {
            // A node without the root key cannot read the names of units.
            gaps: gaps_to_wire(OutboxRequests::new(&self.requests).gaps_of_cluster(None).unwrap_or_default()),
            index,
            outbox,
            passed_on: is_forwarded,
            own_disk_full: own_disk == Some(DiskFault::Full),
            own_disk_fails: own_disk.is_some_and(|fault| fault != DiskFault::Full),
            writes_stall: consensus.are_writes_stalled(),
            slow_voter: consensus.slow_voter_name().unwrap_or_default(),
            time_floor_ms: consensus.time_floor_ms().unwrap_or(0),
            removed,
            date_unchecked: MajorityStatus::new(&self.requests).is_date_unchecked(),
            watches_pages: self.web_apps.is_some(),
            page_address: page_address.unwrap_or_default(),
            changed_hours: changed_hours.collect(),
            changed_unit_ids: outdated.units.into_iter().map(unit_to_wire).collect(),
            changed_charts: outdated.charts.into_iter().collect(),
            data_age_ms: u64::try_from(MajorityStatus::new(&self.requests).data_age_ms()).unwrap_or(0),
            node_id: self.node.node.get(),
            node_name: self.node.name.clone(),
            network: self.node.cluster_name.clone(),
            confirmed: condition.is_confirmed,
            lasting_ms: millis(condition.lasting),
            unsealed: !removed && !self.requests.keyring().is_sealed(),
            disks_full: consensus.low_disk_voters_if_blocking().is_some(),
            backup_disk: self.todo.protection.disk().disk_state().into(),
            backup_progress: self.todo.protection.disk().progress(),
            contact: self.requests.support_contact()?,
            other_units: others
                .map(|one| OtherUnit { name: one.member.name, peer_address: one.member.peer_address })
                .collect(),
            ..access
        })
    }

    async fn report_address(&self, request: call::ReportAddress) -> Reply<v1::ReportAddressResponse> {
        caller_of(&request)?.check_is_web_app()?;
        let Some(web_apps) = &self.web_apps else { return Ok(v1::ReportAddressResponse::default()) };
        web_apps.record_address_report(request.into_inner());
        Ok(v1::ReportAddressResponse { claims: self.todo.collector.components().claims.own_claims()? })
    }

    async fn get_protection(&self, request: call::GetProtection) -> Reply<v1::GetProtectionResponse> {
        authorize_role(&self.requests, &caller_of(&request)?, may_see_security_status).await?;
        let report = self.todo.report(TodoReader::Owner, self.todo.protection.last_30_days()).await?;
        Ok(super::convert_protection::protection_response(&self.todo, &report)?)
    }
}
