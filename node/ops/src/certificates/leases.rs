//! Keeps the TLS ports and the certificate rows consistent with each other. The rules are in `rules::ops::certificates`.
//!
//! ```text
//! rows ──► valid and ended serial numbers ──► ports ──► certificates in use ──► NoteUse, once a day each ──► rows
//! ```

use plantao_net::identity::{ClientRole, Identity};
use plantao_net::transport::Leaf;
use plantao_node_clinic::pipeline::{Error, Requests, propose_as_node};
use plantao_node_raft::transport::{AdmissionLists, TlsReloader};
use plantao_node_rules::ops::certificates::{
    BATCH_MAX, Certificate, CertificateValidity, Lease, LeaseClock, NoteCertificateUse,
};
use plantao_node_rules::{ClusterTime, Command, rows};
use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;
use tokio::time::sleep;
use tracing::debug;

/// A changed row reaches the ports within this time.
pub(crate) const LOAD_INTERVAL: Duration = Duration::from_millis(250);

#[derive(Clone)]
pub struct CertificateLeases {
    requests: Requests,
    tls: Arc<TlsReloader>,
    admissions: AdmissionLists,
}

impl CertificateLeases {
    pub fn new(requests: Requests, tls: Arc<TlsReloader>) -> Self {
        Self { requests, admissions: tls.server().admissions().clone(), tls }
    }

    /// Passes the valid and ended certificates from the rows to the TLS ports, unless the clock row still equals `seen`.
    pub fn load_leases_into_tls(&self, seen: Option<LeaseClock>) -> Result<LeaseClock, Error> {
        let state = &**self.requests.state();
        let clock = rows::lease_clock(state)?;
        if seen != Some(clock) {
            let all = rows::certificates(state)?;
            let valid = all.iter().filter(|row| row.validity(&clock) == CertificateValidity::Valid);
            self.admissions.set_valid_leases(valid.map(|row| row.certificate.serial.clone()).collect());
            let ended = all.iter().filter(|row| row.is_permanently_invalid(&clock));
            self.tls.revocations().replace_revoked_serials(ended.map(|row| row.certificate.serial.clone()).collect());
        }
        Ok(clock)
    }

    /// Loads leases and reports their use in separate loops, so that a report that waits for a leader delays no revocation.
    pub async fn run(self) {
        let follow = async {
            let mut seen = None;
            loop {
                self.admissions.set_route_to_leader(self.route_to_leader());
                seen = self.load_leases_into_tls(seen).ok();
                sleep(LOAD_INTERVAL).await;
            }
        };
        let report = async {
            let mut reported = ReportedUses::default();
            loop {
                if let Err(error) = self.report_certificate_uses(&mut reported).await {
                    debug!(%error, "the use of certificates is reported later");
                }
                sleep(LOAD_INTERVAL).await;
            }
        };
        tokio::join!(follow, report);
    }

    /// Lists the leader and the relay to it. If this node refused that relay's Hellos, the leader could never deliver the missing
    /// lease.
    fn route_to_leader(&self) -> Vec<u64> {
        let consensus = self.requests.consensus();
        let Some(leader) = consensus.status().leader else { return Vec::new() };
        let links = consensus.reachability().links(&[], std::time::Instant::now());
        // Only this node's own link counts, because any member can forge a report about another node's link.
        let own = links.iter().find(|link| (link.from, link.to) == (consensus.node(), leader));
        own.and_then(|link| link.route.relay()).into_iter().chain([leader]).collect()
    }

    async fn report_certificate_uses(&self, reported: &mut ReportedUses) -> Result<(), Error> {
        let state = &**self.requests.state();
        let clock = rows::lease_clock(state)?;
        let today = clock.advanced_to(self.requests.consensus().cluster_time()).day;
        if reported.day != today {
            *reported = ReportedUses { day: today, serials: BTreeSet::new() };
        }
        let own = Some(Arc::new(self.tls.client().credentials().leaf().clone())).filter(|leaf| leaf.marks.leased);
        let is_new = |leaf: &Leaf| !reported.serials.contains(&leaf.serial);
        let used = own.filter(|leaf| is_new(leaf)).into_iter().chain(self.admissions.used_certificates(is_new));
        let used: Vec<Certificate> = used.take(BATCH_MAX).map(|leaf| certificate_of_leaf(&leaf)).collect();
        if used.is_empty() {
            return Ok(());
        }
        let mut due = Vec::new();
        for certificate in &used {
            let row = rows::certificate(state, &certificate.serial)?;
            if row.is_none_or(|row| row.days_left(&clock).is_some() && row.used_day < today) {
                due.push(certificate.clone());
            }
        }
        if !due.is_empty() {
            let command = Command::NoteCertificateUse(NoteCertificateUse(due));
            propose_as_node(&self.requests, &self.tls.identity(), command).await?;
        }
        reported.serials.extend(used.into_iter().map(|certificate| certificate.serial));
        Ok(())
    }
}

/// The certificate uses that this node has reported on one lease day.
#[derive(Default)]
struct ReportedUses {
    day: u32,
    serials: BTreeSet<String>,
}

fn certificate_of_leaf(leaf: &Leaf) -> Certificate {
    Certificate {
        serial: leaf.serial.clone(),
        identity: leaf.identity.to_string(),
        not_after: ClusterTime::saturating_from_millis(leaf.not_after.saturating_mul(1_000)),
        lease: if leaf.marks.leased { lease_of(&leaf.identity) } else { Lease::None },
    }
}

/// The kind of lease of a leased certificate.
pub(crate) fn lease_of(identity: &Identity) -> Lease {
    match identity.role() {
        None => Lease::Node,
        Some(ClientRole::Operator) => Lease::Operator,
        Some(_) => Lease::Program,
    }
}
