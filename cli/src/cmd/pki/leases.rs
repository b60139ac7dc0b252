//! Lists, readmits and revokes certificates by the cluster's own records. None of this needs the CA.

use crate::exit::Exit;
use crate::failure::Failure;
use crate::machine_keys::identities;
use crate::output::{Column, Items, Report, Table};
use crate::session::Session;
use crate::when::{self, Zone};
use clap::Args;
use futures_util::StreamExt as _;
use futures_util::stream::FuturesUnordered;
use plantao_client::{AdminNode, Cluster};
use plantao_message::Phrase;
use plantao_proto::admin::v1::{Certificate, KnownCertificate, NodeStanding};
use plantao_text::{Lang, say};
use serde_json::{Map, json};
use std::collections::BTreeMap;

/// `--due` shows the certificates that expire within this many days.
const DUE_DAYS: u32 = 10;
const SERIAL_DIGITS_MIN: usize = 8;

#[derive(Debug, Args)]
pub(crate) struct AdmitArgs {
    #[arg(help = "help-pki-leases-admit-whom")]
    whom: String,
}

pub(super) async fn list(only_due: bool, session: &Session) -> Result<Exit, Failure> {
    let mut all = session.admin()?.0.certificates().await?;
    if only_due {
        let soon_ms = when::now_ms() + i64::from(DUE_DAYS) * 86_400_000;
        all.retain(|known| known.revoked_ms.is_none());
        let lasts = |known: &&KnownCertificate| {
            of(known).not_after_ms > soon_ms && known.lease_days_left.is_none_or(|days| days > DUE_DAYS)
        };
        let served: Vec<String> = all.iter().filter(lasts).map(|known| of(known).identity).collect();
        all.retain(|known| !served.contains(&of(known).identity));
    }
    show(session, all).await
}

pub(super) async fn admit(args: &AdmitArgs, session: &Session) -> Result<Exit, Failure> {
    let (network, _) = session.admin()?;
    let mut found = find(&network, &args.whom).await?;
    // Admits only the most recently used certificate, not every key that ever had this name.
    found.sort_by_key(|known| (known.revoked_ms.is_none(), of(known).leased, known.lease_days_left));
    let lapsed: Vec<_> =
        found.iter().filter(|known| known.revoked_ms.is_none() && known.lease_days_left == Some(0)).collect();
    if lapsed.len() > 1 {
        let matches = lapsed.iter().map(|known| of(known).serial).collect();
        return Err(Failure::AmbiguousId { what: Phrase("certificate"), text: args.whom.clone(), matches });
    }
    let certificate = found.last().map(of).unwrap_or_default();
    network.admit(certificate.clone()).await.map_err(Failure::of_order)?;
    show(session, find(&network, &certificate.serial).await?).await
}

/// All certificates of one identity, or the one with this serial number.
pub(super) async fn find(network: &Cluster, whom: &str) -> Result<Vec<KnownCertificate>, Failure> {
    let mut found = network.certificates().await?;
    found.retain(|known| {
        let Certificate { identity, serial, .. } = of(known);
        identity == whom
            || identity.ends_with(&format!("/{whom}"))
            || (whom.len() >= SERIAL_DIGITS_MIN && serial.starts_with(whom))
    });
    let mut matches: Vec<String> = found.iter().map(|known| of(known).identity).collect();
    matches.sort();
    matches.dedup();
    match matches.len() {
        0 => Err(Failure::NotFound { what: Phrase("certificate"), text: whom.to_owned() }),
        1 => Ok(found),
        _ => Err(Failure::AmbiguousId { what: Phrase("certificate"), text: whom.to_owned(), matches }),
    }
}

pub(super) fn of(known: &KnownCertificate) -> Certificate {
    known.certificate.clone().unwrap_or_default()
}

async fn show(session: &Session, all: Vec<KnownCertificate>) -> Result<Exit, Failure> {
    session.list(&view(session.out.lang, &session.zone, all, &machines(&session.admin()?.0).await))
}

/// Maps each identity to the name of the node on whose server it is. Empty if no node answers.
pub(super) async fn machines(network: &Cluster) -> BTreeMap<String, String> {
    let mut asked: FuturesUnordered<_> = network.admin_nodes().iter().map(AdminNode::get_members).collect();
    while let Some(answer) = asked.next().await {
        if let Ok(members) = answer
            && let Ok(cluster) = members.cluster_name.parse()
        {
            let named = |node: &NodeStanding| {
                identities(&cluster, node).into_iter().map(|one| (one, node.name.clone())).collect::<Vec<_>>()
            };
            return members.nodes.iter().flat_map(named).collect();
        }
    }
    BTreeMap::new()
}

pub(super) fn view(
    lang: Lang,
    zone: &Zone,
    mut all: Vec<KnownCertificate>,
    machines: &BTreeMap<String, String>,
) -> Report {
    all.sort_by_cached_key(|known| of(known).identity);
    let is_lasting =
        |known: &&KnownCertificate| of(known).leased && known.revoked_ms.is_none() && known.lease_days_left != Some(0);
    let lasting: Vec<String> = all.iter().filter(is_lasting).map(|known| of(known).identity).collect();
    let (items, rows) = all
        .iter()
        .map(|known| {
            let Certificate { serial, identity, not_after_ms, leased } = of(known);
            let (state, told) = match known.lease_days_left {
                _ if known.revoked_ms.is_some() => ("revoked", say!(lang, "install-lease-revoked")),
                _ if not_after_ms < when::now_ms() => ("expired", say!(lang, "install-lease-expired")),
                Some(0) => ("lapsed", say!(lang, "install-lease-lapsed")),
                Some(days) => ("valid", say!(lang, "install-lease-left", days)),
                None => ("valid", say!(lang, "install-lease-valid")),
            };
            // `setup` leaves one unleased certificate behind, with which it admitted the operator's leased certificate.
            let is_replaced = !leased && known.revoked_ms.is_none() && lasting.contains(&identity);
            let told = if is_replaced { say!(lang, "install-lease-provisional", state = told) } else { told };
            let machine = machines.get(&identity);
            let item = json!({
                "serial": serial, "identity": identity, "state": state, "leased": leased,
                "not_after": when::rfc3339(not_after_ms), "lease_days_left": known.lease_days_left, "node": machine,
            });
            let machine = machine.map_or("–", String::as_str);
            (
                item,
                vec![
                    identity.into(),
                    machine.into(),
                    told.into(),
                    zone.minute(not_after_ms, lang).into(),
                    serial.into(),
                ],
            )
        })
        .unzip();
    let columns = [Phrase("identity"), Phrase("node"), Phrase("state"), Phrase("not-after"), Phrase("serial")]
        .map(Column::of)
        .into();
    Report {
        kind: "lease_list",
        head: Map::new(),
        items: Items::Many("certificates", items),
        table: Table::new(columns, rows),
    }
}
