//! Renews the gateway's certificate. The units take turns, because one of them may be unable to reach the CA.
//!
//! A new ACME account is stored beside the current one until its certificate is issued. If a crash leaves it there, the next
//! renewal puts the former account back. The CA's renewal advice (RFC 9773) can make a renewal earlier, never later.

use super::acme::AcmeSession;
use super::{Gateway, OpenGateway};
use crate::signals::self_checks::SelfCheck;
use anyhow::Context as _;
use plantao_net::transport::GatewayCertificate;
use plantao_node_clinic::people::People;
use plantao_node_clinic::people::gateway_secrets::GatewaySecrets;
use plantao_node_rules::base::digest;
use plantao_node_rules::command::Tag;
use plantao_node_rules::ops::gateway::RenewGateway;
use plantao_node_rules::{ClusterTime, Command};
use std::sync::Arc;
use std::time::Duration;
use tokio::time::{Instant, sleep};
use tracing::{info, warn};

const POLL_INTERVAL: Duration = Duration::from_secs(1);
/// The length of one unit's turn, since Let's Encrypt allows five failures an hour. A short-lived certificate gets shorter turns.
const TURN_MAX: Duration = Duration::from_secs(15 * 60);
/// The longest pause between two attempts of one unit, and between two requests for the CA's renewal advice.
const PAUSE_MAX: Duration = Duration::from_secs(6 * 3_600);
const ADVICE_PAUSE_MIN: Duration = Duration::from_secs(60);

pub(super) fn certificate_validity(key: &GatewayCertificate) -> (ClusterTime, ClusterTime) {
    let time = |seconds: i64| ClusterTime::saturating_from_millis(seconds.saturating_mul(1_000));
    let (from, until) = key.validity;
    (time(from), time(until))
}

/// Renewal is due with a third of the lifetime left, or earlier if the CA advises that, as it does for a revoked certificate.
pub(super) fn renewal_time((from, until): (ClusterTime, ClusterTime), advice: Option<ClusterTime>) -> ClusterTime {
    let usual = ClusterTime::saturating_from_millis(until.millis() - (until.millis() - from.millis()) / 3);
    advice.map_or(usual, |advised| advised.min(usual))
}

impl Gateway {
    pub(super) async fn run_certificate_renewal(&self) {
        // Successful attempts count too, so that retries back off even if the CA declares every new certificate due.
        let mut attempts = 0;
        loop {
            sleep(POLL_INTERVAL).await;
            if let Some(open) = self.open_state().filter(|open| !open.row.account.is_empty()) {
                self.renew_certificate_when_due(&open, &mut attempts).await;
            }
        }
    }

    /// Renews when due, and returns once the gateway's row has changed. If two units order at once, the rules keep one result.
    async fn renew_certificate_when_due(&self, open: &Arc<OpenGateway>, attempts: &mut u32) -> Option<()> {
        let validity = open.row.validity?;
        let (secrets, key) = open.secrets.as_ref()?;
        let (valid_from, valid_until) = validity;
        let turn = TURN_MAX.min(Duration::from_millis(valid_until.millis().abs_diff(valid_from.millis()) / 18));
        let consensus = self.consensus();
        let mut advice = None;
        let (mut ask_at, mut since) = (Instant::now(), Instant::now());
        while Arc::ptr_eq(open, &self.open_state()?) {
            if Instant::now() >= ask_at {
                let session = async { AcmeSession::open(secrets.account.as_ref()?).await.ok() };
                let asked = async { session.await?.suggested_renewal_time(key).await }.await;
                ask_at =
                    Instant::now() + asked.map_or(PAUSE_MAX, |(_, pause)| pause.clamp(ADVICE_PAUSE_MIN, PAUSE_MAX));
                advice = asked.map(|(from, _)| from).or(advice);
            }
            let status = consensus.status();
            let units = self.units_reporting_flag(&status, SelfCheck::CanWrite);
            let is_due = renewal_time(validity, advice) <= consensus.corrected_clock_time()
                && self.reaches_off_site_node(&status);
            let turns =
                units.iter().filter(|unit| *attempts > 0 || **unit < status.node).map(|_| turn).sum::<Duration>();
            if !is_due {
                (since, *attempts) = (Instant::now(), 0);
            } else if units.contains(&status.node)
                && since.elapsed() >= (turns * 1.max(*attempts)).min(PAUSE_MAX.max(turns))
            {
                match self.order_certificate(open).await {
                    Ok(()) => info!("the gateway has a new certificate"),
                    Err(error) => warn!(error = format!("{error:#}"), "the gateway's certificate was not renewed"),
                }
                (since, *attempts) = (Instant::now(), *attempts + 1);
            }
            sleep(POLL_INTERVAL).await;
        }
        None
    }

    async fn order_certificate(&self, OpenGateway { row, secrets }: &OpenGateway) -> anyhow::Result<()> {
        let (secrets, former) = secrets.as_ref().context("the gateway's secrets cannot be decrypted")?;
        let session = AcmeSession::open(secrets.account.as_ref().context("the gateway has no ACME account")?).await?;
        let revision = Tag(digest::of_bytes(row.secrets.as_bytes()));
        if let Some(validity) = row.validity.filter(|_| row.thumbprint != session.thumbprint()) {
            let thumbprint = Some(session.thumbprint().to_owned());
            self.propose_renewal(RenewGateway { seen: revision, validity, secrets: row.secrets.clone(), thumbprint })
                .await?;
            anyhow::bail!(
                "an interrupted `gateway open` left another account's challenge response; the next attempt renews the certificate"
            );
        }
        let (certificate_pem, key_pem) = session.order_certificate(&row.name, Some(former)).await?;
        let validity = certificate_validity(&GatewayCertificate::from_pem(&row.name, &certificate_pem, &key_pem)?);
        // Without this check, clocks that are ahead would cause a new order every second.
        anyhow::ensure!(self.consensus().corrected_clock_time() < renewal_time(validity, None), "the clocks are ahead");
        let secrets = GatewaySecrets { certificate_pem, key_pem, ..secrets.clone() };
        let secrets = People::new(self.requests()).encrypt_gateway_secrets(&secrets)?;
        self.propose_renewal(RenewGateway { seen: revision, validity, secrets, thumbprint: None }).await
    }

    async fn propose_renewal(&self, renewal: RenewGateway) -> anyhow::Result<()> {
        self.propose_as_node(Command::RenewGateway(renewal)).await?;
        self.requests().catch_up().await?;
        self.refresh_cached_row();
        Ok(())
    }
}
