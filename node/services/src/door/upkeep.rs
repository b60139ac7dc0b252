//! What units do for an open door by themselves: each visits it every hour, and one renews its certificate.

use super::acme::Session;
use super::{Door, Open, caa};
use crate::monitoring::signs::Sign;
use anyhow::Context as _;
use plantao_client_core::transport::{DoorKey, certificate_at};
use plantao_domain::command::Tag;
use plantao_domain::door::RenewDoor;
use plantao_domain::{ClusterTime, Command, digest};
use plantao_node_data::requests::people::door::DoorSecrets;
use plantao_node_data::requests::propose_as_node;
use std::time::Duration;
use tokio::time::{Instant, sleep, timeout};
use tracing::{info, warn};

const VISIT_EVERY: Duration = Duration::from_secs(3_600);
const VISIT_TIME_MAX: Duration = Duration::from_secs(15);
/// After a failed visit. The pause doubles.
const REVISIT_AFTER: Duration = Duration::from_secs(1);
const REVISIT_AFTER_MAX: Duration = Duration::from_secs(30);
/// So many visits in a row must fail before anybody is warned, because the stand-in may just be changing.
const FAILURES_MIN: u32 = 5;
/// The stand-in may show the former certificate for this long after a change.
const SWITCH_TIME_MAX: Duration = Duration::from_secs(15);
const LOOK_EVERY: Duration = Duration::from_secs(1);
/// After a failed renewal. The pause doubles, and stays within the five failures in an hour that Let's Encrypt allows.
const RETRY_AFTER: Duration = Duration::from_secs(120);
const RETRY_AFTER_MAX: Duration = Duration::from_secs(6 * 3_600);

/// What this unit's last visit found.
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

pub(super) fn validity(key: &DoorKey) -> (ClusterTime, ClusterTime) {
    let time = |seconds: i64| ClusterTime::saturating_from_millis(seconds.saturating_mul(1_000));
    (time(key.validity.0), time(key.validity.1))
}

/// With a third of its life left, as authorities advise.
pub(super) fn is_renewal_due((from, until): (ClusterTime, ClusterTime), now: ClusterTime) -> bool {
    until.millis() - now.millis() < (until.millis() - from.millis()) / 3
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
            // A silent off-site node and stopped pages have warnings of their own.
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
                // A new off-site node may stand behind another firewall.
                () = self.until_gate_changes(mark), if can_answer && open.is_some() => {}
            }
        }
    }

    /// Whether an open door fails this unit too. The regular visits then begin at once, and warn if that lasts.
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

    pub(super) async fn renew(&self) {
        let mut pause = RETRY_AFTER;
        loop {
            sleep(LOOK_EVERY).await;
            let Some(open) = self.open().filter(|open| self.is_renewer(open)) else { continue };
            let Err(error) = self.order_next(&open).await else {
                info!("the door has a new certificate");
                pause = RETRY_AFTER;
                continue;
            };
            warn!(error = format!("{error:#}"), "the door's certificate was not renewed");
            sleep(pause).await;
            pause = (pause * 2).min(RETRY_AFTER_MAX);
        }
    }

    /// The first unit that works renews. If two believe that they are the first, the rule keeps one result.
    fn is_renewer(&self, Open { row, .. }: &Open) -> bool {
        let consensus = self.requests().consensus();
        let is_due = row.validity.is_some_and(|validity| is_renewal_due(validity, consensus.clock_time()));
        is_due && !row.account.is_empty() && {
            let status = consensus.status();
            self.hears_gate(&status) && self.offering(&status, Sign::Writes).first() == Some(&status.node)
        }
    }

    async fn order_next(&self, Open { row, secrets }: &Open) -> anyhow::Result<()> {
        let (secrets, _) = secrets.as_ref().context("the door's secrets do not open")?;
        let session = Session::open(secrets.account.as_ref().context("the door has no account")?).await?;
        let (certificate_pem, key_pem) = session.order(&row.name).await?;
        let validity = validity(&DoorKey::from_pem(&row.name, &certificate_pem, &key_pem)?);
        // Wrong clocks would otherwise order a certificate every second.
        anyhow::ensure!(!is_renewal_due(validity, self.requests().consensus().clock_time()), "the clocks are ahead");
        let secrets = self.requests().seal_door(&DoorSecrets { certificate_pem, key_pem, ..secrets.clone() })?;
        let renewal = RenewDoor { seen: Tag(digest::of_bytes(&row.secrets.0)), validity, secrets };
        propose_as_node(self.requests(), &self.0.parts.identity, Command::RenewDoor(renewal)).await?.confirmed()?;
        self.requests().up_to_date().await?;
        self.read_row();
        Ok(())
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
    // A name server that fails says nothing about the record.
    if row.needs_caa && !caa::binds(&row.name, &row.account).await.unwrap_or(true) {
        return Err(Fault::NoCaaRecord);
    }
    Ok(())
}
