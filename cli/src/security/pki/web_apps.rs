//! Updates the units' web apps during a root rotation. Each web app calls its own node, which passes the messages on.
//!
//! A web app runs as another user than its node, and has no admin port. So it calls `FollowRoot`, adopts its node's roots, and
//! submits a certificate request when its own root differs. The CLI fetches the request with `ListPages` and answers with
//! `InstallPageCertificate`, and the node keeps both only in memory. The web app keeps its key, so that each step replaces one
//! file.

use super::nodes::{InstallResult, NodeCertificates, RespondingNode, failure_detail};
use crate::certificates::ca::start_certificate_lease;
use crate::failure::Result;
use crate::session::Session;
use plantao_messages::say;
use plantao_net::pki::{CertificateAuthority, IssuedCertificate, LeafSpec};
use plantao_net::transport::{Fingerprint, unix_seconds};
use plantao_proto::admin::v1::{CallingPage, InstallPageCertificateRequest, KnownCertificate};
use plantao_text::Phrase;
use std::collections::{BTreeMap, BTreeSet};
use std::time::{Duration, SystemTime};
use tokio::time::{Instant, sleep};

const POLL_INTERVAL: Duration = Duration::from_millis(300);
/// A web app polls every two seconds. It needs two calls to confirm new roots, and four to confirm a new certificate.
const TRUST_TIME_MAX: Duration = Duration::from_secs(10);
const RENEWAL_TIME_MAX: Duration = Duration::from_secs(30);

/// Returns the web apps that are connected to the reachable nodes.
async fn connected_web_apps(nodes: &NodeCertificates) -> Vec<(&RespondingNode, CallingPage)> {
    let mut all = Vec::new();
    for one in &nodes.responding {
        all.extend(one.admin.list_pages().await.unwrap_or_default().pages.into_iter().map(|web_app| (one, web_app)));
    }
    all
}

/// Waits until every web app trusts `root`. Returns the names of the nodes whose web app does not.
pub(super) async fn wait_until_root_trusted(
    nodes: &NodeCertificates,
    ca: &CertificateAuthority,
    known: &[KnownCertificate],
    root: &Fingerprint,
) -> Vec<String> {
    let valid = known.iter().filter(|known| known.revoked_ms.is_none() && known.lease_days_left != Some(0));
    let valid: BTreeSet<&str> = valid.filter_map(|known| Some(known.certificate.as_ref()?.identity.as_str())).collect();
    let has_web_app = |one: &RespondingNode| {
        valid.contains(LeafSpec::for_web_app(ca.cluster(), one.status.node_id).identity.to_string().as_str())
    };
    let until = Instant::now() + TRUST_TIME_MAX;
    loop {
        let web_apps = connected_web_apps(nodes).await;
        let is_behind = |one: &&RespondingNode| {
            let mut own = web_apps.iter().filter(|(node, _)| node.status.node_id == one.status.node_id).peekable();
            (own.peek().is_none() && has_web_app(one))
                || own
                    .any(|(_, web_app)| !web_app.trusted_roots.iter().any(|trusted| trusted[..] == root.as_bytes()[..]))
        };
        let behind: Vec<String> =
            nodes.responding.iter().filter(is_behind).map(|one| one.status.node_name.clone()).collect();
        if behind.is_empty() || Instant::now() >= until {
            return behind;
        }
        sleep(POLL_INTERVAL).await;
    }
}

/// Returns the web apps whose certificate is under another root, each with the CA's record of that certificate.
///
/// A thief of the old root can forge a web app's certificate. Its fingerprint is in no record, so it is never renewed.
pub(super) async fn web_apps_under_old_root<'a>(
    nodes: &'a NodeCertificates,
    ca: &CertificateAuthority,
    root: &Fingerprint,
) -> Result<Vec<(&'a RespondingNode, CallingPage, IssuedCertificate)>> {
    let issued = ca.issued_certificates()?;
    let now = unix_seconds(SystemTime::now());
    let root = Some(root.to_string());
    let old = connected_web_apps(nodes).await.into_iter().filter_map(|(node, web_app)| {
        let fingerprint = Fingerprint::from_bytes(&web_app.fingerprint)?.to_string();
        let record = issued.iter().find(|record| record.fingerprint == fingerprint)?;
        (record.is_live(now) && record.root != root).then(|| (node, web_app, record.clone()))
    });
    Ok(old.collect())
}

/// Gives each web app under an old root a certificate under the signing root, and waits until the web app uses it.
pub(super) async fn renew_web_app_certificates(
    session: &Session,
    nodes: &NodeCertificates,
    ca: &CertificateAuthority,
) -> Result<Vec<InstallResult>> {
    let until = Instant::now() + RENEWAL_TIME_MAX;
    let root = ca.root_fingerprint();
    let name = |node: &RespondingNode| say!(session.out.lang, "pki-page-of", node = node.status.node_name);
    // Keyed by the serial number of the old certificate.
    let mut results: BTreeMap<String, InstallResult> = BTreeMap::new();
    loop {
        let mut old = web_apps_under_old_root(nodes, ca, &root).await?;
        old.retain(|(.., record)| results.get(&record.serial).is_none_or(|one| one.outcome.is_ok()));
        if old.is_empty() || Instant::now() >= until {
            for (node, _, record) in old {
                let why = Phrase("cli-web-app-did-not-load").to_string();
                results.insert(record.serial, InstallResult { node: name(node), outcome: Err(why) });
            }
            return Ok(results.into_values().collect());
        }
        for (node, web_app, record) in old {
            if !web_app.request_pem.is_empty() && !results.contains_key(&record.serial) {
                let outcome = sign_web_app_certificate(session, ca, node, web_app, &record)
                    .await
                    .map_err(|failure| failure_detail(&failure));
                results.insert(record.serial, InstallResult { node: name(node), outcome });
            }
        }
        sleep(POLL_INTERVAL).await;
    }
}

async fn sign_web_app_certificate(
    session: &Session,
    ca: &CertificateAuthority,
    node: &RespondingNode,
    web_app: CallingPage,
    old: &IssuedCertificate,
) -> Result<String> {
    let signed = ca.sign_request(&web_app.request_pem, &LeafSpec::from_record(old)?, SystemTime::now())?;
    start_certificate_lease(&session.admin_cluster()?, &signed.record).await?;
    let answer =
        InstallPageCertificateRequest { fingerprint: web_app.fingerprint, certificate_pem: signed.certificate_pem };
    node.admin.install_page_certificate(answer).await?;
    Ok(session.zone.format_minute(signed.record.not_after.saturating_mul(1_000), session.out.lang))
}
