//! Checks that the address in the web app's links still leads to the web app, and reports the result to the node.
//!
//! ```text
//! the address is this server's        a TLS handshake there must succeed
//! it was, and is not any more         the web app has moved
//! it never was: a router or a proxy   only a browser's request under that name shows anything
//! ```
//! The web app does not connect to itself through a router, because many routers refuse that from inside.

use crate::App;
use crate::cluster::view::own_node;
use crate::common::time;
use crate::server::options::Options;
use plantao_client::images::sha256_of;
use plantao_net::transport::{fetch_certificate, is_valid_for_host};
use plantao_proto::public::v1::report_address_request::Finding;
use plantao_proto::public::v1::{Claim, ReportAddressRequest};
use std::net::{IpAddr, SocketAddr, UdpSocket};
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};
use tokio::time::{sleep, timeout};

const CHECK_EVERY: Duration = Duration::from_secs(5);
/// Long enough for a DNS lookup to fall back to a second name server.
const STEP_TIME_MAX: Duration = Duration::from_secs(12);
const REPORT_EVERY: Duration = Duration::from_secs(1);
/// This file holds the web app's last address that belonged to this server.
const ADDRESS_FILE: &str = "own-address";
/// An address for documentation (RFC 5737). It only selects the default route, and gets no packet.
const UNROUTED_ADDRESS: &str = "192.0.2.1:9";

pub(crate) struct AddressChecker {
    /// The web app's address, as `host:port`.
    address: String,
    /// A digest of the address and of the root certificate that browsers must trust.
    pub(crate) mark: u64,
    known: Mutex<AddressCache>,
}

#[derive(Default)]
struct AddressCache {
    checked: Option<(Finding, Instant)>,
    local: Option<IpAddr>,
    requested_at: Option<Instant>,
    /// The claims about itself that the node last reported.
    claims: Vec<Claim>,
}

impl AddressChecker {
    pub(crate) fn new(options: &Options, root_pem: Option<&str>) -> Self {
        let address = options.origin("").trim_start_matches("https://").to_owned();
        let digest = sha256_of([&address, root_pem.unwrap_or_default()].concat().as_bytes());
        Self { address, mark: digest.first_chunk().copied().map_or(0, u64::from_be_bytes), known: Mutex::default() }
    }

    /// Records that a request has arrived with this host and port.
    pub(crate) fn record_request_host(&self, authority: &str) {
        if authority == self.address || self.address.strip_suffix(":443") == Some(authority) {
            self.lock_cache().requested_at = Some(Instant::now());
        }
    }

    pub(crate) fn claims(&self) -> Vec<Claim> {
        self.lock_cache().claims.clone()
    }

    /// Keeps checking the address and reporting it to the node. Never returns.
    pub(crate) async fn check_and_report(&self, app: &App) {
        let reporting = async {
            loop {
                sleep(REPORT_EVERY).await;
                let (node, Some(report)) = (own_node(&app.cluster_view.borrow(), REPORT_EVERY), self.build_report())
                else {
                    continue;
                };
                // The monitor logs why a node does not answer.
                let answer = node.report_address(report).await.unwrap_or_default();
                self.lock_cache().claims = answer.claims;
            }
        };
        tokio::join!(self.check_periodically(&app.options), reporting);
    }

    fn build_report(&self) -> Option<ReportAddressRequest> {
        let cache = self.lock_cache();
        let (finding, at) = match (cache.checked?, cache.requested_at) {
            ((Finding::Unspecified, _), Some(at)) => (Finding::LeadsHere, at),
            (checked, _) => checked,
        };
        Some(ReportAddressRequest {
            page_address: self.address.clone(),
            finding: finding.into(),
            age_ms: at.elapsed().as_millis().try_into().ok()?,
            local_address: cache.local.map(|ip| ip.to_string()).unwrap_or_default(),
            page_mark: self.mark,
        })
    }

    async fn check_periodically(&self, options: &Options) {
        let file = options.dir.join(ADDRESS_FILE);
        let mut last_own = std::fs::read_to_string(&file).ok().filter(|_| !options.networks.has_proxy());
        loop {
            let resolved = timeout(STEP_TIME_MAX, tokio::net::lookup_host(&self.address)).await;
            let resolved = Vec::from_iter(resolved.into_iter().flatten().flatten());
            // A new name that does not resolve to this server counts as a mistake, until a request arrives under that name.
            if last_own.take_if(|own| *own != self.address && self.lock_cache().requested_at.is_some()).is_some() {
                let _ = std::fs::remove_file(&file);
            }
            let finding = match self.try_handshake(&resolved).await {
                Some(finding) => finding,
                None if last_own.is_none() => Finding::Unspecified,
                None if resolved.is_empty() => Finding::NoSuchName,
                None => Finding::Moved,
            };
            if finding == Finding::LeadsHere && last_own.replace(self.address.clone()).as_ref() != Some(&self.address) {
                // Without the file, a restart leaves the address unchecked, and never confirmed.
                let _ = std::fs::write(&file, &self.address);
            }
            self.lock_cache().local =
                resolved.into_iter().chain(UNROUTED_ADDRESS.parse()).find_map(local_address_towards);
            let former = self.lock_cache().checked.replace((finding, Instant::now())).map(|(former, _)| former);
            if former != Some(finding) && !matches!(finding, Finding::LeadsHere | Finding::Unspecified) {
                crate::log(format_args!(
                    "warning: the address {} does not lead to this web app; see plantao status",
                    self.address
                ));
            }
            sleep(CHECK_EVERY).await;
        }
    }

    /// Tries a TLS handshake at the resolved addresses. Returns `None` if none of them belongs to this server.
    async fn try_handshake(&self, resolved: &[SocketAddr]) -> Option<Finding> {
        // A name that resolves to loopback, such as `localhost`, does not show what browsers would reach.
        let is_literal = self.address.parse::<SocketAddr>().is_ok();
        let is_own = |at: &&SocketAddr| (is_literal || !at.ip().is_loopback()) && UdpSocket::bind((at.ip(), 0)).is_ok();
        let mut finding = None;
        for at in resolved.iter().filter(is_own) {
            let host = if at.is_ipv6() { format!("[{}]", at.ip()) } else { at.ip().to_string() };
            if let Ok(Ok(shown)) = timeout(STEP_TIME_MAX, fetch_certificate(&host, at.port())).await {
                let (own_host, _) = self.address.rsplit_once(':')?;
                let fits = is_valid_for_host(&shown, own_host, time::now_ms() / 1_000);
                return Some(if fits { Finding::LeadsHere } else { Finding::BadCertificate });
            }
            finding = Some(Finding::Blocked);
        }
        finding
    }

    fn lock_cache(&self) -> MutexGuard<'_, AddressCache> {
        self.known.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

fn local_address_towards(far: SocketAddr) -> Option<IpAddr> {
    let socket = UdpSocket::bind(if far.is_ipv6() { "[::]:0" } else { "0.0.0.0:0" }).ok()?;
    socket.connect(far).and_then(|()| socket.local_addr()).ok().map(|own| own.ip())
}
