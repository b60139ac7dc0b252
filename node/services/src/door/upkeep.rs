//! Each unit probes an open gateway every hour.

use super::{Door, Open, caa};
use crate::monitoring::signs::Sign;
use plantao_client_core::transport::{DoorKey, certificate_at};
use std::time::Duration;
use tokio::time::{Instant, sleep, timeout};

const VISIT_EVERY: Duration = Duration::from_secs(3_600);
const VISIT_TIME_MAX: Duration = Duration::from_secs(15);
/// The first retry delay after a failed probe. It doubles with each failure.
const REVISIT_AFTER: Duration = Duration::from_secs(1);
const REVISIT_AFTER_MAX: Duration = Duration::from_secs(30);
/// This number of probes in a row must fail before a warning, because the serving unit may just be changing.
const FAILURES_MIN: u32 = 5;
/// The serving unit may present the former certificate for this long after a change.
const SWITCH_TIME_MAX: Duration = Duration::from_secs(15);
const LOOK_EVERY: Duration = Duration::from_secs(1);

/// The result of this unit's last probe.
#[derive(Clone, Copy, Default, Debug)]
pub(super) struct Findings {
    pub(super) saw_door: bool,
    pub(super) fault: Option<Fault>,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum Fault {
    Unreachable,
    ForeignCertificate,
    NoCaaRecord,
}

impl Door {
    pub(super) async fn visit(&self) {
        let (mut door, mut failures, mut changed_at) = (self.0.open.subscribe(), 0, Instant::now());
        let mut mark = self.mark();
        loop {
            let open = door.borrow_and_update().clone();
            if std::mem::replace(&mut mark, self.mark()) != mark {
                self.memory().visit.saw_door = false;
            }
            let status = self.requests().consensus().status();
            // A silent off-site node and stopped web apps have their own warnings.
            let can_answer = self.hears_gate(&status) && !self.offering(&status, Sign::Visitors).is_empty();
            let pause = match open.as_ref().and_then(|open| Some((open, &open.secrets.as_ref()?.1))) {
                Some((open, key)) if can_answer => match inspect(open, key).await.err() {
                    Some(Fault::ForeignCertificate) if changed_at.elapsed() < SWITCH_TIME_MAX => LOOK_EVERY,
                    fault => {
                        failures = if fault.is_some() { failures + 1 } else { 0 };
                        self.memory().visit.note(fault, failures);
                        fault.map_or(VISIT_EVERY, |_| (REVISIT_AFTER * (1 << failures.min(8))).min(REVISIT_AFTER_MAX))
                    }
                },
                Some(_) => LOOK_EVERY,
                None => {
                    (self.memory().visit, failures) = (Findings::default(), 0);
                    VISIT_EVERY
                }
            };
            tokio::select! {
                () = sleep(pause) => {}
                () = self.0.revisit.notified(), if failures == 0 => {}
                _ = door.changed() => changed_at = Instant::now(),
                // Probe again when the off-site node changes, because the new one may be behind a different firewall.
                () = self.until_gate_changes(mark), if can_answer && open.is_some() => {}
            }
        }
    }

    /// Whether the gateway is open but unreachable from this unit. Also starts the regular probes at once, which warn if that
    /// lasts.
    pub(super) async fn is_out_of_reach(&self) -> bool {
        let Some(open) = self.open() else { return false };
        self.0.revisit.notify_one();
        !matches!(timeout(VISIT_TIME_MAX, certificate_at(&open.row.name, open.row.ports.pages)).await, Ok(Ok(_)))
    }

    async fn until_gate_changes(&self, mark: u64) {
        while self.mark() == mark && self.hears_gate(&self.requests().consensus().status()) {
            sleep(LOOK_EVERY).await;
        }
    }
}

impl Findings {
    fn note(&mut self, fault: Option<Fault>, failures: u32) {
        let is_lasting = failures >= FAILURES_MIN;
        self.saw_door = matches!(fault, None | Some(Fault::NoCaaRecord)) || (self.saw_door && !is_lasting);
        self.fault = fault.filter(|_| is_lasting);
    }
}

async fn inspect(Open { row, .. }: &Open, key: &DoorKey) -> Result<(), Fault> {
    let shown = timeout(VISIT_TIME_MAX, certificate_at(&row.name, row.ports.pages)).await;
    if shown.ok().and_then(Result::ok).ok_or(Fault::Unreachable)? != key.leaf() {
        return Err(Fault::ForeignCertificate);
    }
    // A failed DNS lookup does not mean that the CAA record is missing.
    if row.needs_caa && !caa::binds(&row.name, &row.caa_record).await.unwrap_or(true) {
        return Err(Fault::NoCaaRecord);
    }
    Ok(())
}
