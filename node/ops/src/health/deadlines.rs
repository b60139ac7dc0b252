//! Every limit that will end work by itself, with its time. `todo` lists them, and `notices` announces them.

use crate::lock::ServerLocks;
use crate::signals::links;
use crate::signals::outages::OutageTracker;
use plantao_messages::{Lang, say};
use plantao_net::archive::DAY_MS;
use plantao_node_clinic::outbox::OutboxRequests;
use plantao_node_clinic::pipeline::board::ReplicatedFactTopic;
use plantao_node_clinic::pipeline::provisional::majority::MajorityStatus;
use plantao_node_clinic::pipeline::provisional::state::OutboxState;
use plantao_node_clinic::pipeline::{Error, Requests};
use plantao_node_rules::clinic::people::programs::{IDLE_DAYS_MAX, programs};
use plantao_node_rules::ops::certificates::LEASE_DAYS;
use plantao_node_rules::ops::gateway;
use plantao_node_rules::{ClusterTime, NodeId, rows};
use plantao_node_store::chunks::bandwidth::zone::CalendarZone;
use std::collections::BTreeMap;

pub(crate) struct Deadline {
    /// The id stays the same while an estimated time moves, and changes when a new period begins.
    pub(crate) id: String,
    pub(crate) at_ms: i64,
    /// The warning comes this long before the deadline.
    pub(crate) warning_lead_ms: i64,
    /// A text from `plantao_messages::deadlines`.
    pub(crate) text: String,
}

impl Deadline {
    fn new(topic: &str, since_ms: i64, term_ms: i64, text: String) -> Self {
        let id = format!("{topic}.{since_ms}.{term_ms}");
        let at_ms = since_ms.saturating_add(term_ms);
        Self { id, at_ms, warning_lead_ms: DAY_MS.min(term_ms / 3), text }
    }
}

#[derive(Clone)]
pub struct Deadlines {
    pub requests: Requests,
    pub outages: OutageTracker,
    pub locks: ServerLocks,
    pub zone: CalendarZone,
}

impl Deadlines {
    pub(crate) fn format_time(&self, lang: Lang, at_ms: i64) -> String {
        let form = if lang == Lang::En { "%Y-%m-%d at %H:%M" } else { "%d/%m/%Y às %H:%M" };
        self.zone.local_time(ClusterTime::saturating_from_millis(at_ms)).strftime(form).to_string()
    }

    /// Returns the deadlines of this node's own provisional work.
    pub(crate) fn of_own_outbox(&self, lang: Lang) -> Result<Vec<Deadline>, Error> {
        let report = OutboxRequests::new(&self.requests).outbox_report()?;
        let status = self.requests.consensus().status();
        let since_ms = self.outages.availability().confirmed_at.unwrap_or_default().millis();
        let name = links::member_name(&status, status.node);
        let topic = |what| format!("{what}-{}", status.node);
        let remedy = report.extension_until.map(|_| say!(lang, "deadline-may-extend")).unwrap_or_default();
        let work =
            Deadline::new(&topic("work"), since_ms, report.limit_ms, say!(lang, "deadline-own-work", name, remedy));
        let is_full = report.state == OutboxState::Full && report.cut_off_since.is_some() && report.requests > 0;
        let text = if is_full { say!(lang, "deadline-no-room", name) } else { say!(lang, "deadline-room", name) };
        let room = Deadline { warning_lead_ms: DAY_MS, ..Deadline::new(&topic("room"), since_ms, 0, text) };
        let full_at = report.full_at.or(is_full.then(|| self.requests.consensus().cluster_time()));
        let all = [(work, report.until), (room, full_at)];
        Ok(all.into_iter().filter_map(|(one, at)| Some(Deadline { at_ms: at?.millis(), ..one })).collect())
    }

    /// Returns the deadlines of a unit that has been silent since `since`. Without internet, the unit cannot announce them
    /// itself.
    pub(crate) fn of_silent_unit(&self, lang: Lang, node: NodeId, since: ClusterTime) -> Result<Vec<Deadline>, Error> {
        let view = self.requests.view();
        let name = self.locks.name_of(node);
        let set_ms = ReplicatedFactTopic::OutboxTimeLimit(node).read(view)?.and_then(|(ms, _)| ms.parse().ok());
        let term_ms =
            rows::effective_served_unit(view, node)?.and(MajorityStatus::new(&self.requests).time_limit_for(set_ms));
        let all = [
            ("unheard", term_ms, say!(lang, "deadline-silent-work", name)),
            ("opening", self.locks.open_within_ms(node)?, say!(lang, "deadline-opening", name)),
        ];
        let deadline = |(what, term_ms, text): (_, Option<i64>, _)| {
            Some(Deadline::new(&format!("{what}-{node}"), since.millis(), term_ms.filter(|ms| *ms > 0)?, text))
        };
        Ok(all.into_iter().filter_map(deadline).collect())
    }

    pub(crate) fn of_silent_units(&self, lang: Lang) -> Result<Vec<Deadline>, Error> {
        let consensus = self.requests.consensus();
        let condition = self.outages.availability();
        let mut all = Vec::new();
        for one in consensus.status().members.iter().filter(|one| links::is_silent(consensus, one.id)) {
            let incident = rows::incident(self.requests.view(), &format!("silent-{}", one.id))?;
            let logged = incident.filter(|row| row.ended.is_none()).map(|row| row.since);
            if let Some(since) = logged.or(condition.confirmed_at.filter(|_| !condition.is_confirmed)) {
                all.extend(self.of_silent_unit(lang, NodeId(one.id), since)?);
            }
        }
        Ok(all)
    }

    /// Returns the deadlines of certificates and secrets. Only each holder's longest-lasting certificate counts.
    pub(crate) fn of_credentials(&self, lang: Lang) -> Result<Vec<Deadline>, Error> {
        let view = self.requests.view();
        let mut longest = BTreeMap::<String, Deadline>::new();
        let ending = |id, at_ms, text| Deadline { id, at_ms, warning_lead_ms: DAY_MS, text };
        // Leases stand still without a majority.
        let clock = rows::lease_clock(view)?;
        let is_running = self.outages.availability().is_confirmed;
        for row in rows::certificates(view)?.into_iter().filter(|row| row.revoked_at.is_none()) {
            let name = row.certificate.identity.splitn(4, '/').last().unwrap_or_default();
            let serial = &row.certificate.serial;
            let days = i64::from(row.used_day) + i64::from(LEASE_DAYS) - i64::from(clock.day);
            let lapse_ms = row.days_left(&clock).and(clock.since).map(|today| today.millis() + days * DAY_MS);
            let end_ms = row.certificate.not_after.millis();
            let deadline = match lapse_ms.filter(|ms| is_running && *ms < end_ms) {
                Some(ms) => {
                    ending(format!("lease-{serial:.8}.{}", row.used_day), ms, say!(lang, "deadline-lease", name))
                }
                None => ending(format!("certificate-{serial:.8}"), end_ms, say!(lang, "deadline-certificate", name)),
            };
            if longest.get(name).is_none_or(|other| other.at_ms < deadline.at_ms) {
                longest.insert(name.to_owned(), deadline);
            }
        }
        let mut all = Vec::from_iter(longest.into_values());
        let idle_ms = i64::from(IDLE_DAYS_MAX) * DAY_MS;
        for row in programs(view)?.iter().filter(|row| row.secret.is_some()) {
            all.push(Deadline::new("program", row.used_at.millis(), idle_ms, say!(lang, "deadline-program")));
        }
        let open_gateway = gateway::rows::gateway_config(view)?.filter(|row| row.is_open);
        if let Some((from, until)) = open_gateway.and_then(|row| row.validity) {
            let gateway =
                Deadline::new("door", from.millis(), until.millis() - from.millis(), say!(lang, "deadline-door"));
            // The units renew the gateway's certificate with a third of its life left.
            all.push(Deadline { warning_lead_ms: DAY_MS.min((gateway.at_ms - from.millis()) / 9), ..gateway });
        }
        Ok(all)
    }
}
