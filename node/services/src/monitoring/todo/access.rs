//! What is left to do so that only the right people reach the data: locks, logins that wait, and secrets that outlive their holder.

use super::duties::is_done_since;
use super::list::List;
use super::list::Urgency::{Soon, Today};
use crate::monitoring::board::Fact;
use plantao_client_core::identity::{Identity, Kind};
use plantao_domain::archive::{REAL_CLUSTER, is_mail_held};
use plantao_domain::people::programs::programs;
use plantao_domain::people::{trusts_router, waiting_managers};
use plantao_domain::rows::{CertificateRow, Validity};
use plantao_domain::{View, ViewFault, layout, lock, rows};
use plantao_node_data::requests::{Error, Requests};
use plantao_text::say;
use plantao_text::todo::ROUTER_USERS;

pub(super) fn add(list: &mut List, requests: &Requests) -> Result<(), Error> {
    let (view, lang, now) = (requests.view(), list.lang, requests.time_of_day()?);
    add_unlocked_units(list, view)?;
    add_orphaned_keys(list, view)?;
    let count = programs(view)?.iter().filter(|row| row.needs_new_secret(now)).count();
    if count > 0 {
        list.add("program-secrets", Today, &say!(lang, "todo-program-secrets", count));
    }
    if !waiting_managers(view)?.is_empty() {
        list.add("manager-waits", Today, &say!(lang, "todo-manager-waits"));
    }
    if is_mail_held(view)? {
        list.add(REAL_CLUSTER, Today, &say!(lang, "todo-real-cluster")).may_tick = true;
    }
    let people = rows::people(view)?;
    let count = people.iter().filter(|row| row.awaits_readmission()).count();
    if count > 0 {
        list.add("readmission", Today, &say!(lang, "todo-readmission", count));
    }
    let asks_nobody = !trusts_router(view)?;
    for row in people.iter().filter(|row| !asks_nobody && row.ended_at.is_none()) {
        let Some((address, at)) = Fact::RouterUser(row.id).read(view)? else { continue };
        if !is_done_since(view, ROUTER_USERS, at)? {
            let name = requests.profile(row).map_or_else(|_| say!(lang, "claim-somebody"), |profile| profile.name);
            list.add(ROUTER_USERS, Soon, &say!(lang, "todo-router-user", name, address)).may_tick = true;
        }
    }
    Ok(())
}

fn add_unlocked_units(list: &mut List, view: &dyn View) -> Result<(), ViewFault> {
    let staying = layout::staying_sites(view)?;
    for (node, row) in rows::every_node(view)? {
        let (id, is_unit) = (format!("unlocked-{node}"), row.description.keyed && staying.contains_key(&node));
        if is_unit && lock::rows::lock(view, node)?.is_none() && !is_done_since(view, &id, row.joined_at)? {
            list.add(id, Today, &say!(list.lang, "todo-unlocked", name = row.description.name)).may_tick = true;
        }
    }
    Ok(())
}

/// The keys of programs that an operator has made who has no certificate any more. The operator's certificate on a server leaves with
/// that server, whose own item covers a theft.
fn add_orphaned_keys(list: &mut List, view: &dyn View) -> Result<(), ViewFault> {
    let (all, clock, staying) = (rows::certificates(view)?, rows::lease_clock(view)?, layout::staying_sites(view)?);
    let (valid, ended): (Vec<_>, Vec<_>) = all.iter().partition(|row| row.validity(&clock) == Validity::Valid);
    let mut gone = rows::every_node(view)?;
    gone.retain(|(node, _)| !staying.contains_key(node));
    let kind = |row: &CertificateRow| row.certificate.identity.parse::<Identity>().ok()?.kind();
    let short = |row: &CertificateRow| row.certificate.identity.splitn(5, '/').last().unwrap_or_default().to_owned();
    for maker in ended.into_iter().filter(|row| kind(row) == Some(Kind::Operator)) {
        let (name, actor) = (maker.certificate.identity.rsplit('/').next(), maker.actor());
        let is_of_server = gone.iter().any(|(_, node)| Some(node.description.name.as_str()) == name);
        if is_of_server || valid.iter().any(|row| row.certificate.identity == maker.certificate.identity) {
            continue;
        }
        // Nodes, web apps and operators make their own keys.
        let is_portable = |row| kind(row).is_some_and(|kind| !matches!(kind, Kind::Web | Kind::Operator));
        for key in valid.iter().filter(|row| row.admitted_by == Some(actor) && is_portable(row)) {
            let text = say!(
                list.lang,
                "todo-orphaned-key",
                key = short(key),
                maker = short(maker),
                serial = key.certificate.serial
            );
            list.add(format!("key-{:.8}", key.certificate.serial), Today, &text);
        }
    }
    Ok(())
}
