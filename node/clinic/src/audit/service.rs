//! The public service that lists and verifies the audit trail.

use super::accesses::{AccessQuery, PAGE_MAX};
use super::dropped::{DroppedStretch, all_stretches};
use super::{Audit, convert};
use crate::audit::trail::AuditFilter;
use crate::grpc::{PublicServices, caller_of, convert as common};
use crate::pipeline::Error;
use plantao_proto::public::v1;
use plantao_proto::rpc;
use plantao_proto::rpc::public::{Reply, call};

impl rpc::public::AuditService for PublicServices {
    async fn list_entries(&self, request: call::ListEntries) -> Reply<v1::ListEntriesResponse> {
        let (actor, as_of) = self.begin_read(&request).await?;
        let message = request.get_ref();
        let size = common::parse_page_size(message.page_size)?;
        let filter = AuditFilter {
            patient: common::parse_optional(&message.patient_id, |t| common::patient_id("patient_id", t))?,
            by: common::parse_optional(&message.actor_id, |t| common::actor_id("actor_id", t))?,
            module: convert::parse_module_filter(message.module)?,
            unit: common::parse_optional(&message.unit_id, |t| common::unit_id("unit_id", t))?,
        };
        let page = Audit::new(&self.requests).read_audit_page(&actor, filter, message.from_sequence, size).await?;
        let passed = message.from_sequence..if page.next_sequence == 0 { u64::MAX } else { page.next_sequence };
        let mut dropped = all_stretches(self.requests.view()).map_err(Error::from)?;
        dropped.retain(|stretch| passed.contains(&stretch.next_sequence));
        Ok(v1::ListEntriesResponse {
            as_of,
            entries: page.entries.iter().map(convert::entry_to_wire).collect(),
            next_sequence: page.next_sequence,
            gaps: common::gaps_to_wire(dropped.into_iter().map(DroppedStretch::gap).collect()),
        })
    }

    async fn verify_trail(&self, request: call::VerifyTrail) -> Reply<v1::VerifyTrailResponse> {
        let (_, (actor, position)) = self.begin_read_as(&caller_of(&request)?, request.get_ref().read.as_ref()).await?;
        let check = Audit::new(&self.requests).verify_audit_trail(&actor, position.index).await?;
        let dropped = all_stretches(self.requests.view()).map_err(Error::from)?;
        Ok(v1::VerifyTrailResponse {
            as_of: common::position_to_wire(&position, self.requests.node()),
            entries: check.entries,
            whole: check.broken_at == 0,
            broken_at: check.broken_at,
            head: check.head.to_vec().into(),
            gaps: common::gaps_to_wire(dropped.into_iter().map(DroppedStretch::gap).collect()),
        })
    }

    async fn list_accesses(&self, request: call::ListAccesses) -> Reply<v1::ListAccessesResponse> {
        let (actor, as_of) = self.begin_read(&request).await?;
        let v1::ListAccessesRequest { patient_id, since_ms, after_sequence, .. } = request.into_inner();
        let patient = common::patient_id("patient_id", &patient_id)?;
        let question = AccessQuery { patient, since: common::parse_time("since_ms", since_ms)?, after_sequence };
        let found = Audit::new(&self.requests).list_accesses(&actor, question).await?;
        Ok(v1::ListAccessesResponse {
            as_of,
            more: found.len() == PAGE_MAX,
            accesses: found.into_iter().map(convert::access_to_wire).collect(),
            gaps: common::gaps_to_wire(Audit::new(&self.requests).gaps_in_access_list(&actor, question)?),
        })
    }
}
