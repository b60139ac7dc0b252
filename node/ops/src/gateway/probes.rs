//! Each unit probes an open gateway every hour.

use super::{Gateway, OpenGateway, caa};
use crate::signals::self_checks::SelfCheck;
use plantao_net::transport::{GatewayCertificate, fetch_certificate};
use std::time::Duration;
use tokio::time::{Instant, sleep, timeout};

const PROBE_EVERY: Duration = Duration::from_secs(3_600);
const PROBE_TIME_MAX: Duration = Duration::from_secs(15);
/// The first retry delay after a failed probe. It doubles with each failure.
const RETRY_AFTER: Duration = Duration::from_secs(1);
const RETRY_AFTER_MAX: Duration = Duration::from_secs(30);
/// This number of probes in a row must fail before a warning, because the serving unit may just be changing.
const FAILURES_MIN: u32 = 5;
/// The serving unit may present the former certificate for this long after a change.
const SWITCH_TIME_MAX: Duration = Duration::from_secs(15);
const POLL_INTERVAL: Duration = Duration::from_secs(1);

/// The result of this unit's last probe.
#[derive(Clone, Copy, Default, Debug)]
pub(super) struct ProbeResult {
    pub(super) reached_gateway: bool,
    pub(super) fault: Option<ProbeFault>,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum ProbeFault {
    Unreachable,
    ForeignCertificate,
    NoCaaRecord,
}

impl Gateway {
    pub(super) async fn run_probes(&self) {
        let mut gateway = self.shared.open_state.subscribe();
        let mut failures = 0;
        let mut changed_at = Instant::now();
        let mut fingerprint = self.config_fingerprint();
        loop {
            let open = gateway.borrow_and_update().clone();
            if std::mem::replace(&mut fingerprint, self.config_fingerprint()) != fingerprint {
                self.observations().probe.reached_gateway = false;
            }
            let status = self.consensus().status();
            // A silent off-site node and stopped web apps have their own warnings.
            let can_answer = self.reaches_off_site_node(&status)
                && !self.units_reporting_flag(&status, SelfCheck::ServesVisitors).is_empty();
            let pause = match open.as_ref().and_then(|open| Some((open, open.secrets.as_ref()?))) {
                Some((open, (_, key))) if can_answer => match probe_once(open, key).await.err() {
                    Some(ProbeFault::ForeignCertificate) if changed_at.elapsed() < SWITCH_TIME_MAX => POLL_INTERVAL,
                    fault => {
                        failures = if fault.is_some() { failures + 1 } else { 0 };
                        self.observations().probe.record_probe(fault, failures);
                        fault.map_or(PROBE_EVERY, |_| (RETRY_AFTER * (1 << failures.min(8))).min(RETRY_AFTER_MAX))
                    }
                },
                Some(_) => POLL_INTERVAL,
                None => {
                    (self.observations().probe, failures) = (ProbeResult::default(), 0);
                    PROBE_EVERY
                }
            };
            tokio::select! {
                () = sleep(pause) => {}
                () = self.shared.probe_now.notified(), if failures == 0 => {}
                _ = gateway.changed() => changed_at = Instant::now(),
                // Probe again when the off-site node changes, because the new one may be behind a different firewall.
                () = self.wait_for_config_change(fingerprint), if can_answer && open.is_some() => {}
            }
        }
    }

    /// Whether the gateway is open but unreachable from this unit. Also starts the regular probes at once, which warn if that
    /// lasts.
    pub(super) async fn probe_gateway_is_unreachable(&self) -> bool {
        let Some(open) = self.open_state() else { return false };
        self.shared.probe_now.notify_one();
        !matches!(timeout(PROBE_TIME_MAX, fetch_certificate(&open.row.name, open.row.ports.browsers)).await, Ok(Ok(_)))
    }

    async fn wait_for_config_change(&self, fingerprint: u64) {
        while self.config_fingerprint() == fingerprint && self.reaches_off_site_node(&self.consensus().status()) {
            sleep(POLL_INTERVAL).await;
        }
    }
}

impl ProbeResult {
    fn record_probe(&mut self, fault: Option<ProbeFault>, failures: u32) {
        let is_lasting = failures >= FAILURES_MIN;
        self.reached_gateway =
            matches!(fault, None | Some(ProbeFault::NoCaaRecord)) || (self.reached_gateway && !is_lasting);
        self.fault = fault.filter(|_| is_lasting);
    }
}

async fn probe_once(OpenGateway { row, .. }: &OpenGateway, key: &GatewayCertificate) -> Result<(), ProbeFault> {
    let shown = timeout(PROBE_TIME_MAX, fetch_certificate(&row.name, row.ports.browsers)).await;
    if shown.ok().and_then(Result::ok).ok_or(ProbeFault::Unreachable)? != key.leaf_der() {
        return Err(ProbeFault::ForeignCertificate);
    }
    // A failed DNS lookup does not mean that the CAA record is missing.
    if row.needs_caa && !caa::caa_allows_only(&row.name, &row.caa_record).await.unwrap_or(true) {
        return Err(ProbeFault::NoCaaRecord);
    }
    Ok(())
}
