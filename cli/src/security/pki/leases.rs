//! Lists, readmits and revokes certificates by the cluster's own records. None of this needs the CA.

use crate::certificates::leaving_server::server_identities;
use crate::exit::Exit;
use crate::failure::{Failure, Result};
use crate::monitoring::status::ClusterStatus;
use crate::output::{Report, Table, or_dash};
use crate::session::Session;
use crate::time::{self, Zone};
use clap::Args;
use futures_util::StreamExt as _;
use futures_util::stream::FuturesUnordered;
use plantao_client::{AdminNode, Cluster};
use plantao_json::object;
use plantao_messages::{Lang, say};
use plantao_net::identity::Identity;
use plantao_net::pki::EXPIRY_NOTICE_DAYS;
use plantao_proto::admin::v1::{Certificate, KnownCertificate, NodeStanding, Warning};
use plantao_text::{Phrase, code};
use std::collections::BTreeMap;

const SERIAL_DIGITS_MIN: usize = 8;

#[derive(Debug, Args)]
pub(crate) struct AdmitArgs {
    #[arg(help = "help-pki-leases-admit-whom")]
    whom: String,
}

pub(super) async fn list_certificates(only_due: bool, session: &Session) -> Result<Exit> {
    let cluster = session.admin_cluster()?;
    let mut certificates = cluster.certificates().await?;
    if only_due {
        retain_due(&mut certificates, &ClusterStatus::fetch(&cluster).await?.faults, time::now_ms());
    }
    print_certificates(session, certificates).await
}

/// Keeps the certificates that the findings name: those of a node that reports its own as due, and those of any holder that has
/// none beyond the notice period.
fn retain_due(certificates: &mut Vec<KnownCertificate>, faults: &[Warning], now_ms: i64) {
    let soon_ms = now_ms + i64::from(EXPIRY_NOTICE_DAYS) * 86_400_000;
    let is_reported = |node: u64| faults.iter().any(|it| (it.code, it.node_id) == (code::CERTIFICATE_ENDS, node));
    let lasts = |known: &&KnownCertificate| {
        let Certificate { identity, not_after_ms, .. } = to_certificate(known);
        not_after_ms > soon_ms
            && known.lease_days_left.is_none_or(|days| days > EXPIRY_NOTICE_DAYS)
            && !matches!(identity.parse::<Identity>(), Ok(Identity::Node { id, .. }) if is_reported(id))
    };
    certificates.retain(|known| known.revoked_ms.is_none());
    let served: Vec<String> = certificates.iter().filter(lasts).map(|known| to_certificate(known).identity).collect();
    certificates.retain(|known| !served.contains(&to_certificate(known).identity));
}

pub(super) async fn readmit_certificate(args: &AdmitArgs, session: &Session) -> Result<Exit> {
    let cluster = session.admin_cluster()?;
    let mut certificates = find_certificates(&cluster, &args.whom).await?;
    // Admits only the most recently used certificate, not every key that ever had this name.
    certificates.sort_by_key(|known| (known.revoked_ms.is_none(), to_certificate(known).leased, known.lease_days_left));
    let lapsed: Vec<_> =
        certificates.iter().filter(|known| known.revoked_ms.is_none() && known.lease_days_left == Some(0)).collect();
    if lapsed.len() > 1 {
        let matches = lapsed.iter().map(|known| to_certificate(known).serial).collect();
        return Err(Failure::AmbiguousId { what: Phrase("certificate"), text: args.whom.clone(), matches });
    }
    let certificate = certificates.last().map(to_certificate).unwrap_or_default();
    cluster.admit_certificate(certificate.clone()).await.map_err(Failure::from_admin_error)?;
    print_certificates(session, find_certificates(&cluster, &certificate.serial).await?).await
}

/// All certificates of one identity, or the one with this serial number.
pub(super) async fn find_certificates(cluster: &Cluster, whom: &str) -> Result<Vec<KnownCertificate>> {
    let mut certificates = cluster.certificates().await?;
    certificates.retain(|known| {
        let Certificate { identity, serial, .. } = to_certificate(known);
        identity == whom
            || identity.ends_with(&format!("/{whom}"))
            || (whom.len() >= SERIAL_DIGITS_MIN && serial.starts_with(whom))
    });
    let mut matches: Vec<String> = certificates.iter().map(|known| to_certificate(known).identity).collect();
    matches.sort();
    matches.dedup();
    match matches.len() {
        0 => Err(Failure::NotFound { what: Phrase("certificate"), text: whom.to_owned() }),
        1 => Ok(certificates),
        _ => Err(Failure::AmbiguousId { what: Phrase("certificate"), text: whom.to_owned(), matches }),
    }
}

pub(super) fn to_certificate(known: &KnownCertificate) -> Certificate {
    known.certificate.clone().unwrap_or_default()
}

async fn print_certificates(session: &Session, all: Vec<KnownCertificate>) -> Result<Exit> {
    let servers = server_names_by_identity(&session.admin_cluster()?).await;
    session.print_list(&certificate_list_report(session.out.lang, &session.zone, all, &servers))
}

/// Maps each identity to the name of the node on whose server it is. Empty if no node answers.
pub(super) async fn server_names_by_identity(client: &Cluster) -> BTreeMap<String, String> {
    let mut requests: FuturesUnordered<_> = client.admin_nodes().iter().map(AdminNode::get_members).collect();
    while let Some(answer) = requests.next().await {
        if let Ok(members) = answer
            && let Ok(cluster) = members.cluster_name.parse()
        {
            let named = |node: &NodeStanding| {
                server_identities(&cluster, node).into_iter().map(|one| (one, node.name.clone())).collect::<Vec<_>>()
            };
            return members.nodes.iter().flat_map(named).collect();
        }
    }
    BTreeMap::new()
}

pub(super) fn certificate_list_report(
    lang: Lang,
    zone: &Zone,
    mut all: Vec<KnownCertificate>,
    servers: &BTreeMap<String, String>,
) -> Report {
    all.sort_by_cached_key(|known| to_certificate(known).identity);
    let is_lasting = |known: &&KnownCertificate| {
        to_certificate(known).leased && known.revoked_ms.is_none() && known.lease_days_left != Some(0)
    };
    let lasting: Vec<String> = all.iter().filter(is_lasting).map(|known| to_certificate(known).identity).collect();
    let (mut items, mut rows) = (Vec::new(), Vec::new());
    for known in &all {
        let certificate = to_certificate(known);
        let (state, mut description) = match known.lease_days_left {
            _ if known.revoked_ms.is_some() => ("revoked", say!(lang, "install-lease-revoked")),
            _ if certificate.not_after_ms < time::now_ms() => ("expired", say!(lang, "install-lease-expired")),
            Some(0) => ("lapsed", say!(lang, "install-lease-lapsed")),
            Some(days) => ("valid", say!(lang, "install-lease-left", days)),
            None => ("valid", say!(lang, "install-lease-valid")),
        };
        // `setup` leaves one unleased certificate behind, with which it admitted the operator's leased certificate.
        if !certificate.leased && known.revoked_ms.is_none() && lasting.contains(&certificate.identity) {
            description = say!(lang, "install-lease-provisional", state = description);
        }
        items.push(object! {
            serial: &str = &certificate.serial,
            identity: &str = &certificate.identity,
            state: &str = state,
            leased: bool = certificate.leased,
            not_after: Option<String> = time::rfc3339(certificate.not_after_ms),
            lease_days_left: Option<u32> = known.lease_days_left,
            node: Option<&String> = servers.get(&certificate.identity),
        });
        rows.push((certificate, description));
    }
    let table = Table::of(&rows)
        .left(Phrase("identity"), |(certificate, _)| &certificate.identity)
        .left(Phrase("node"), |(certificate, _)| or_dash(servers.get(&certificate.identity)))
        .left(Phrase("state"), |(_, description)| description)
        .left(Phrase("not-after"), |(certificate, _)| zone.format_minute(certificate.not_after_ms, lang))
        .left(Phrase("serial"), |(certificate, _)| &certificate.serial);
    Report::many("lease_list", "certificates", items, table)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn due_certificates_are_those_that_the_findings_name() {
        let known = |(name, days): (&str, i64)| {
            let identity = format!("spiffe://estetica-sul/{name}");
            let certificate = Certificate { identity, not_after_ms: days * 86_400_000, ..Certificate::default() };
            KnownCertificate { certificate: Some(certificate), ..KnownCertificate::default() }
        };
        let mut all = Vec::from([("node/1", 20), ("node/2", 20), ("operator/ana", 9), ("operator/rui", 6)].map(known));
        retain_due(&mut all, &[Warning { code: code::CERTIFICATE_ENDS, node_id: 2, ..Warning::default() }], 0);
        assert_eq!(all, [("node/2", 20), ("operator/rui", 6)].map(known));
    }
}
