//! Tracks where a unit's latest changes are, from the reports of its browsers. Only browsers see both sides of an outage.
//!
//! ```text
//! provisional work, then the server stops            the serving unit lacks it   `LastServerReport`
//! work at the gateway, then a return without a link  the server lacks it         `MissingWork`
//! ```
//! One browser's report applies to its whole unit. Service workers repeat their reports, so a restarted web app relearns them.
//!
//! A phone that has left the Wi-Fi also finds its server silent, so a report of a stopped server counts only from the
//! unit's last public address. If a VPN or IPv6 gives browsers and node different addresses, the web app always warns.

use super::{Gateway, parse_header};
use crate::cluster::service_state::ServiceState;
use crate::cluster::view::ClusterView;
use crate::common::time;
use axum::http::HeaderMap;
use std::collections::BTreeMap;

/// Times this close count as equal: a browser hears from its server every two seconds, and peers need a few more to miss it.
const SAME_MOMENT_MS: i64 = 10_000;

#[derive(Default)]
pub(super) struct MissingWorkTracker {
    /// The newest report about each node, by node name. Only admitted browsers add entries.
    last_heard: BTreeMap<String, LastServerReport>,
    /// When a browser of this unit last saved a form through the gateway.
    gateway_save_ms: i64,
    /// This web app has served its staff ever since its data was last current, so they had no reason to use the gateway.
    has_served_throughout: bool,
}

/// The last state that a visitor's own server reported to the browser.
#[derive(Clone, Copy, Default)]
pub(crate) struct LastServerReport {
    at_ms: i64,
    /// The number of changes that existed only on that server.
    pub(crate) waiting: u32,
    /// The server was in contact with the cluster, and the browser found it out of service right afterwards.
    pub(super) saw_stop: bool,
}

/// Whether this unit's staff have saved work through the gateway that this server lacks.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum MissingWork {
    Certainly,
    /// The web app was out of service, and a browser that saved through the gateway may be closed and unable to report.
    Possibly,
}

impl MissingWorkTracker {
    pub(super) fn observe_state(&mut self, service_state: ServiceState) {
        match service_state {
            ServiceState::Works => (self.has_served_throughout, self.gateway_save_ms) = (true, 0),
            ServiceState::Down => self.has_served_throughout = false,
            ServiceState::Provisional | ServiceState::DisksFull | ServiceState::CutOff => {}
        }
    }
}

impl LastServerReport {
    pub(crate) fn from_headers(request_headers: &HeaderMap) -> Self {
        let waiting = parse_header(request_headers, WAITING_HEADER).unwrap_or(0);
        let now_ms = time::now_ms();
        let at_ms =
            parse_header(request_headers, "plantao-heard-ago").map_or(0, |ms| now_ms.saturating_sub_unsigned(ms));
        Self { at_ms, waiting, saw_stop: parse_header(request_headers, "plantao-saw-stop") == Some(1) }
    }

    /// Clears `saw_stop`. A phone on mobile data also finds its server silent, so silence counts only from the unit's address.
    pub(crate) fn without_saw_stop(self) -> Self {
        Self { saw_stop: false, ..self }
    }

    /// Whether a browser saw the server's outbox empty at the moment when the cluster lost the server.
    pub(crate) fn confirms_empty_outbox(self, lost_ms: i64) -> bool {
        self.waiting == 0 && self.saw_stop && self.at_ms >= lost_ms.saturating_sub(SAME_MOMENT_MS)
    }

    pub(crate) fn warning(self) -> Option<String> {
        match self.waiting {
            0 => None,
            1 => Some("Pode faltar 1 alteração que ficou só no computador desta unidade.".to_owned()),
            count => Some(format!("Podem faltar {count} alterações que ficaram só no computador desta unidade.")),
        }
    }
}

impl Gateway {
    /// Records `report`, and returns the newest report about this node.
    pub(crate) fn last_heard(&self, node: String, report: LastServerReport) -> LastServerReport {
        let mut known = self.lock_state();
        let newest = known.work.last_heard.entry(node).or_insert(report);
        // Gateway latency blurs the times. Among near-equal times, a report of waiting changes wins, then one that saw the stop.
        let weight = |heard: &LastServerReport| match heard {
            LastServerReport { waiting: 1.., .. } => heard.at_ms + SAME_MOMENT_MS,
            LastServerReport { saw_stop: true, .. } => heard.at_ms + SAME_MOMENT_MS / 2,
            _ => heard.at_ms,
        };
        *newest = std::cmp::max_by_key(*newest, report, weight);
        *newest
    }

    pub(crate) fn record_gateway_save(&self, at_ms: i64) {
        let work = &mut self.lock_state().work;
        work.gateway_save_ms = work.gateway_save_ms.max(at_ms);
    }

    pub(crate) fn missing_work(&self, cluster_view: &ClusterView) -> Option<MissingWork> {
        let is_open = self.is_enabled() != Some(false);
        let known = self.lock_state();
        match cluster_view.service_state {
            ServiceState::Works | ServiceState::DisksFull | ServiceState::Down => None,
            _ if known.work.gateway_save_ms > cluster_view.data_ms => Some(MissingWork::Certainly),
            _ => (is_open && !known.work.has_served_throughout).then_some(MissingWork::Possibly),
        }
    }
}

pub(crate) const WAITING_HEADER: &str = "plantao-waiting";

#[cfg(test)]
mod tests {
    use super::*;

    const LOST_MS: i64 = 1_000_000;
    const WITNESS: LastServerReport = LastServerReport { at_ms: LOST_MS - 3_000, waiting: 0, saw_stop: true };
    const ASLEEP: LastServerReport = LastServerReport { at_ms: LOST_MS - 60_000, ..WITNESS };

    #[test]
    fn only_a_browser_that_saw_the_server_stop_confirms_an_empty_outbox() {
        let others = [ASLEEP, WITNESS.without_saw_stop(), LastServerReport { waiting: 1, ..WITNESS }];
        assert!(
            WITNESS.confirms_empty_outbox(LOST_MS) && !others.iter().any(|heard| heard.confirms_empty_outbox(LOST_MS))
        );
        assert!(!LastServerReport::from_headers(&HeaderMap::new()).confirms_empty_outbox(LOST_MS));
    }

    #[test]
    fn newest_report_about_a_server_applies_to_all_its_browsers() {
        let gateway = Gateway::default();
        let report = |node: &str, heard| gateway.last_heard(node.to_owned(), heard);
        report("centro", WITNESS);
        assert!(
            report("centro", ASLEEP).confirms_empty_outbox(LOST_MS)
                && !report("sul", ASLEEP).confirms_empty_outbox(LOST_MS)
        );
        report("centro", LastServerReport { at_ms: WITNESS.at_ms - 500, waiting: 2, saw_stop: false });
        assert_eq!(report("centro", WITNESS).waiting, 2);
    }
}
