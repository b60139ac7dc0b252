//! Updates the units' web apps during a root rotation. Each web app calls its own node, which passes the messages on.
//!
//! A web app runs as another user than its node, and has no admin port. So it calls `FollowRoot`, adopts its node's roots, and
//! submits a certificate request when its own root differs. The CLI fetches the request with `ListPages` and answers with
//! `InstallPageCertificate`, and the node keeps both only in memory. The web app keeps its key, so that each step replaces one
//! file.

use super::nodes::{InstallResult, Nodes, RespondingNode, why};
use crate::authority::admit;
use crate::failure::Failure;
use crate::session::Session;
use plantao_client::pki::{Authority, IssuedRecord, Request};
use plantao_client::transport::{Fingerprint, unix_seconds};
use plantao_message::Phrase;
use plantao_proto::admin::v1::{CallingPage, InstallPageCertificateRequest, KnownCertificate};
use plantao_text::say;
use std::collections::{BTreeMap, BTreeSet};
use std::time::{Duration, SystemTime};
use tokio::time::{Instant, sleep};

const ASK_EVERY: Duration = Duration::from_millis(300);
/// A web app polls every two seconds. It needs two calls to confirm new roots, and four to confirm a new certificate.
const TRUST_TIME_MAX: Duration = Duration::from_secs(10);
const RENEWAL_TIME_MAX: Duration = Duration::from_secs(30);

/// Returns the web apps that are connected to the reachable nodes.
async fn calling(nodes: &Nodes) -> Vec<(&RespondingNode, CallingPage)> {
    let mut all = Vec::new();
    for one in &nodes.seen {
        all.extend(one.admin.list_pages().await.unwrap_or_default().pages.into_iter().map(|page| (one, page)));
    }
    all
}

/// Waits until every web app trusts `root`. Returns the names of the nodes whose web app does not.
pub(super) async fn await_trust(
    nodes: &Nodes,
    authority: &Authority,
    known: &[KnownCertificate],
    root: &Fingerprint,
) -> Vec<String> {
    let valid = known.iter().filter(|known| known.revoked_ms.is_none() && known.lease_days_left != Some(0));
    let valid: BTreeSet<&str> = valid.filter_map(|known| Some(known.certificate.as_ref()?.identity.as_str())).collect();
    let has_page = |one: &RespondingNode| {
        valid.contains(Request::of_page(authority.cluster(), one.status.node_id).identity.to_string().as_str())
    };
    let until = Instant::now() + TRUST_TIME_MAX;
    loop {
        let pages = calling(nodes).await;
        let is_behind = |one: &&RespondingNode| {
            let mut own = pages.iter().filter(|(node, _)| node.status.node_id == one.status.node_id).peekable();
            (own.peek().is_none() && has_page(one))
                || own.any(|(_, page)| !page.trusted_roots.iter().any(|trusted| trusted[..] == root.as_bytes()[..]))
        };
        let behind: Vec<String> = nodes.seen.iter().filter(is_behind).map(|one| one.status.node_name.clone()).collect();
        if behind.is_empty() || Instant::now() >= until {
            return behind;
        }
        sleep(ASK_EVERY).await;
    }
}

/// Returns the web apps whose certificate is under another root, each with the CA's record of that certificate.
///
/// A thief of the old root can forge a web app's certificate. Its fingerprint is in no record, so it is never renewed.
pub(super) async fn under_old_root<'a>(
    nodes: &'a Nodes,
    authority: &Authority,
    root: &Fingerprint,
) -> Result<Vec<(&'a RespondingNode, CallingPage, IssuedRecord)>, Failure> {
    let (issued, now, root) = (authority.list()?, unix_seconds(SystemTime::now()), Some(root.to_string()));
    let old = calling(nodes).await.into_iter().filter_map(|(node, page)| {
        let fingerprint = Fingerprint::from_bytes(&page.fingerprint)?.to_string();
        let record = issued.iter().find(|record| record.fingerprint == fingerprint)?;
        (record.is_live(now) && record.root != root).then(|| (node, page, record.clone()))
    });
    Ok(old.collect())
}

/// Gives each web app under an old root a certificate under the signing root, and waits until the web app uses it.
pub(super) async fn renew(
    session: &Session,
    nodes: &Nodes,
    authority: &Authority,
) -> Result<Vec<InstallResult>, Failure> {
    let (until, root) = (Instant::now() + RENEWAL_TIME_MAX, authority.root());
    let name = |node: &RespondingNode| say!(session.out.lang, "pki-page-of", node = node.status.node_name);
    // Keyed by the serial number of the old certificate.
    let mut done: BTreeMap<String, InstallResult> = BTreeMap::new();
    loop {
        let mut old = under_old_root(nodes, authority, &root).await?;
        old.retain(|(.., record)| done.get(&record.serial).is_none_or(|one| one.outcome.is_ok()));
        if old.is_empty() || Instant::now() >= until {
            for (node, _, record) in old {
                let why = Phrase("cli-web-app-did-not-load").to_string();
                done.insert(record.serial, InstallResult { node: name(node), outcome: Err(why) });
            }
            return Ok(done.into_values().collect());
        }
        for (node, page, record) in old {
            if !page.request_pem.is_empty() && !done.contains_key(&record.serial) {
                let outcome = sign(session, authority, node, page, &record).await.map_err(|failure| why(&failure));
                done.insert(record.serial, InstallResult { node: name(node), outcome });
            }
        }
        sleep(ASK_EVERY).await;
    }
}

async fn sign(
    session: &Session,
    authority: &Authority,
    node: &RespondingNode,
    page: CallingPage,
    old: &IssuedRecord,
) -> Result<String, Failure> {
    let signed = authority.answer(&page.request_pem, &Request::like(old)?, SystemTime::now())?;
    admit(&session.admin()?.0, &signed.record).await?;
    let answer =
        InstallPageCertificateRequest { fingerprint: page.fingerprint, certificate_pem: signed.certificate_pem };
    node.admin.install_page_certificate(answer).await?;
    Ok(session.zone.minute(signed.record.not_after.saturating_mul(1_000), session.out.lang))
}
