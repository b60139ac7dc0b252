//! Renews the gateway's certificate. The units take turns, because one of them may be unable to reach the CA.
//!
//! A new ACME account is stored beside the current one until its certificate is issued. If a crash leaves it there, the next
//! renewal puts the former account back. The CA's renewal advice (RFC 9773) can make a renewal earlier, never later.

use super::acme::Session;
use super::{Door, Open};
use crate::monitoring::signs::Sign;
use anyhow::Context as _;
use plantao_client_core::transport::DoorKey;
use plantao_domain::command::Tag;
use plantao_domain::door::RenewDoor;
use plantao_domain::{ClusterTime, Command, digest};
use plantao_node_data::requests::people::door::DoorSecrets;
use plantao_node_data::requests::propose_as_node;
use std::sync::Arc;
use std::time::Duration;
use tokio::time::{Instant, sleep};
use tracing::{info, warn};

const LOOK_EVERY: Duration = Duration::from_secs(1);
/// The length of one unit's turn, since Let's Encrypt allows five failures an hour. A short-lived certificate gets shorter turns.
const TURN_MAX: Duration = Duration::from_secs(15 * 60);
/// The longest pause between two attempts of one unit, and between two requests for the CA's renewal advice.
const PAUSE_MAX: Duration = Duration::from_secs(6 * 3_600);
const ADVICE_PAUSE_MIN: Duration = Duration::from_secs(60);

pub(super) fn validity(key: &DoorKey) -> (ClusterTime, ClusterTime) {
    let time = |seconds: i64| ClusterTime::saturating_from_millis(seconds.saturating_mul(1_000));
    (time(key.validity.0), time(key.validity.1))
}

/// Renewal is due with a third of the lifetime left, or earlier if the CA advises that, as it does for a revoked certificate.
pub(super) fn renewal_time((from, until): (ClusterTime, ClusterTime), advice: Option<ClusterTime>) -> ClusterTime {
    let usual = ClusterTime::saturating_from_millis(until.millis() - (until.millis() - from.millis()) / 3);
    advice.map_or(usual, |advised| advised.min(usual))
}

impl Door {
    pub(super) async fn renew(&self) {
        // Successful attempts count too, so that retries back off even if the CA declares every new certificate due.
        let mut attempts = 0;
        loop {
            sleep(LOOK_EVERY).await;
            if let Some(open) = self.open().filter(|open| !open.row.account.is_empty()) {
                self.renew_in_turn(&open, &mut attempts).await;
            }
        }
    }

    /// Renews when due, and returns once the gateway's row has changed. If two units order at once, the rules keep one result.
    async fn renew_in_turn(&self, open: &Arc<Open>, attempts: &mut u32) -> Option<()> {
        let (validity, (secrets, key)) = (open.row.validity?, open.secrets.as_ref()?);
        let turn = TURN_MAX.min(Duration::from_millis(validity.1.millis().abs_diff(validity.0.millis()) / 18));
        let (consensus, mut advice) = (self.requests().consensus(), None);
        let (mut ask_at, mut since) = (Instant::now(), Instant::now());
        while Arc::ptr_eq(open, &self.open()?) {
            if Instant::now() >= ask_at {
                let asked =
                    async { Session::open(secrets.account.as_ref()?).await.ok()?.renewal_advice(key).await }.await;
                ask_at =
                    Instant::now() + asked.map_or(PAUSE_MAX, |(_, pause)| pause.clamp(ADVICE_PAUSE_MIN, PAUSE_MAX));
                advice = asked.map(|(from, _)| from).or(advice);
            }
            let status = consensus.status();
            let units = self.offering(&status, Sign::Writes);
            let is_due = renewal_time(validity, advice) <= consensus.clock_time() && self.hears_gate(&status);
            let turns =
                units.iter().filter(|unit| *attempts > 0 || **unit < status.node).map(|_| turn).sum::<Duration>();
            if !is_due {
                (since, *attempts) = (Instant::now(), 0);
            } else if units.contains(&status.node)
                && since.elapsed() >= (turns * 1.max(*attempts)).min(PAUSE_MAX.max(turns))
            {
                match self.order_next(open).await {
                    Ok(()) => info!("the gateway has a new certificate"),
                    Err(error) => warn!(error = format!("{error:#}"), "the gateway's certificate was not renewed"),
                }
                (since, *attempts) = (Instant::now(), *attempts + 1);
            }
            sleep(LOOK_EVERY).await;
        }
        None
    }

    async fn order_next(&self, Open { row, secrets }: &Open) -> anyhow::Result<()> {
        let (secrets, former) = secrets.as_ref().context("the gateway's secrets cannot be decrypted")?;
        let session = Session::open(secrets.account.as_ref().context("the gateway has no ACME account")?).await?;
        let seen = Tag(digest::of_bytes(&row.secrets.0));
        if let Some(validity) = row.validity.filter(|_| row.thumbprint != session.thumbprint()) {
            let thumbprint = Some(session.thumbprint().to_owned());
            self.note_renewal(RenewDoor { seen, validity, secrets: row.secrets.clone(), thumbprint }).await?;
            anyhow::bail!(
                "an interrupted `gateway open` left another account's challenge response; the next attempt renews the certificate"
            );
        }
        let (certificate_pem, key_pem) = session.order(&row.name, Some(former)).await?;
        let validity = validity(&DoorKey::from_pem(&row.name, &certificate_pem, &key_pem)?);
        // Without this check, clocks that are ahead would cause a new order every second.
        anyhow::ensure!(
            self.requests().consensus().clock_time() < renewal_time(validity, None),
            "the clocks are ahead"
        );
        let secrets = self.requests().seal_door(&DoorSecrets { certificate_pem, key_pem, ..secrets.clone() })?;
        self.note_renewal(RenewDoor { seen, validity, secrets, thumbprint: None }).await
    }

    async fn note_renewal(&self, renewal: RenewDoor) -> anyhow::Result<()> {
        propose_as_node(self.requests(), &self.0.parts.identity, Command::RenewDoor(renewal)).await?.confirmed()?;
        self.requests().up_to_date().await?;
        self.read_row();
        Ok(())
    }
}
