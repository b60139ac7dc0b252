//! The tasks that ensure that only the right people reach the data: logins that wait, and secrets that outlive their holder.

use super::duties::unless_ticked;
use crate::erasure::node_left_at;
use crate::signals::finding::{Finding, kinds};
use plantao_net::identity::{ClientRole, Identity};
use plantao_net::pki::LeafSpec;
use plantao_node_clinic::pipeline::board::ReplicatedFactTopic;
use plantao_node_clinic::pipeline::profiles::Profiles;
use plantao_node_clinic::pipeline::{Error, Requests};
use plantao_node_rules::clinic::people::programs::programs;
use plantao_node_rules::clinic::people::{manager_invitation_waits, router_counts_as_inside};
use plantao_node_rules::ops::backup::{is_mail_held, last_restored_at};
use plantao_node_rules::rows::{CertificateRow, CertificateValidity};
use plantao_node_rules::{View, ViewFault, layout, rows};
use plantao_text::{Text, text};

kinds! {
    ORPHANED_KEY(key, maker, serial, id): Task(Today) => { scope: Leader, id: "key-{id}", task: tasks::ORPHANED_KEY };
    UNREVOKED_SERVER(name, number, target): Task(Today) => {
        scope: Leader, id: "unrevoked-{number}", task: tasks::PLAIN_FINDING,
    };
    PROGRAM_SECRETS(count): Task(Today) => { scope: Leader, id: "program-secrets", task: tasks::PROGRAM_SECRETS };
    MANAGER_WAITS(): Task(Today) => { scope: Leader, id: "manager-waits", mail: NotSent, task: tasks::MANAGER_WAITS };
    REAL_CLUSTER(): Task(Today) => {
        scope: Leader, id: plantao_node_rules::ops::backup::REAL_CLUSTER, settle: Tick, task: tasks::MAIL_HELD,
    };
    READMISSION(count): Task(Today) => { scope: Leader, id: "readmission", task: tasks::READMIT_STAFF };
    ROUTER_USER(name, address): Task(Soon) => {
        scope: Leader, id: plantao_messages::todo::ROUTER_USERS, settle: Tick, mail: NotSent, task: tasks::PLAIN_FINDING,
    };
}

pub(super) fn add_access_tasks(findings: &mut Vec<Finding>, requests: &Requests) -> Result<(), Error> {
    let view = requests.view();
    let now = requests.time_of_day()?;
    add_orphaned_keys(findings, view)?;
    add_unrevoked_servers(findings, requests)?;
    let count = programs(view)?.iter().filter(|row| row.needs_new_secret(now)).count();
    findings.extend((count > 0).then(|| PROGRAM_SECRETS.with([&count])));
    findings.extend((!manager_invitation_waits(view)?.is_empty()).then(|| MANAGER_WAITS.finding()));
    findings.extend(is_mail_held(view)?.then(|| REAL_CLUSTER.finding()));
    let people = rows::people(view)?;
    let count = people.iter().filter(|row| row.awaits_readmission()).count();
    findings.extend((count > 0).then(|| READMISSION.with([&count])));
    let asks_nobody = !router_counts_as_inside(view)?;
    for row in people.iter().filter(|row| !asks_nobody && row.ended_at.is_none()) {
        let Some((address, at)) = ReplicatedFactTopic::RouterUser(row.id).read(view)? else { continue };
        let profile = Profiles::new(requests).decrypt_profile(row);
        let name = profile.map_or_else(|_| text!("claim-somebody"), |profile| Text::Literal(profile.name));
        findings.extend(unless_ticked(view, ROUTER_USER.with([&name, &address]), at)?);
    }
    Ok(())
}

/// Adds the removed nodes whose servers still have a valid certificate. The command that removes a node revokes these last, and
/// may end before that. Peers refuse a removed node, but the certificates of its web app and its operator would keep working.
fn add_unrevoked_servers(findings: &mut Vec<Finding>, requests: &Requests) -> Result<(), Error> {
    let view = requests.view();
    let clock = rows::lease_clock(view)?;
    let now = requests.consensus().cluster_time();
    let mut valid = rows::certificates(view)?;
    valid.retain(|row| row.validity(&clock) == CertificateValidity::Valid && now < row.certificate.not_after);
    let valid: Vec<Identity> = valid.iter().filter_map(|row| row.certificate.identity.parse().ok()).collect();
    let has_web_app = |node: u64| valid.iter().any(|who| *who == LeafSpec::for_web_app(who.cluster(), node).identity);
    let members = requests.consensus().status().members;
    // A restore comes with a new CA, which ends all earlier certificates.
    let restored_at = last_restored_at(view)?;
    for (node, row) in rows::every_node(view)? {
        if members.iter().any(|one| one.id == node.0) || node_left_at(view, node)? <= restored_at {
            continue;
        }
        let name = &row.description.name;
        let successor = members.iter().find(|one| one.member.name == *name);
        // A server that rejoined under a new id keeps its web app's certificate, and any successor may have the operator's.
        let has_rejoined = successor.is_some_and(|one| !has_web_app(one.id));
        let is_its_operator = |who: &Identity| {
            name.parse().is_ok_and(|name| *who == LeafSpec::for_operator(who.cluster(), &name).identity)
        };
        if valid.iter().any(|who| who.node_id() == Some(node.0))
            || (!has_rejoined && has_web_app(node.0))
            || (successor.is_none() && valid.iter().any(is_its_operator))
        {
            let target = if has_rejoined { format!("node/{node}") } else { format!("{node} --machine") };
            findings.push(UNREVOKED_SERVER.with([name, &node, &target]));
        }
    }
    Ok(())
}

/// Adds the programs' keys that were made by an operator who no longer has a certificate. The operator's certificate on a server
/// leaves with that server, whose own item covers a theft.
fn add_orphaned_keys(findings: &mut Vec<Finding>, view: &dyn View) -> Result<(), ViewFault> {
    let all = rows::certificates(view)?;
    let clock = rows::lease_clock(view)?;
    let staying = layout::sites_of_staying_members(view)?;
    let (valid, ended): (Vec<_>, Vec<_>) =
        all.iter().partition(|row| row.validity(&clock) == CertificateValidity::Valid);
    let mut gone = rows::every_node(view)?;
    gone.retain(|(node, _)| !staying.contains_key(node));
    let kind = |row: &CertificateRow| row.certificate.identity.parse::<Identity>().ok()?.role();
    let short = |row: &CertificateRow| row.certificate.identity.splitn(5, '/').last().unwrap_or_default().to_owned();
    for maker in ended.into_iter().filter(|row| kind(row) == Some(ClientRole::Operator)) {
        let name = maker.certificate.identity.rsplit('/').next();
        let actor = maker.actor();
        let is_of_server = gone.iter().any(|(_, node)| Some(node.description.name.as_str()) == name);
        if is_of_server || valid.iter().any(|row| row.certificate.identity == maker.certificate.identity) {
            continue;
        }
        // Nodes, web apps and operators make their own keys.
        let is_portable = |row| kind(row).is_some_and(|kind| !matches!(kind, ClientRole::Web | ClientRole::Operator));
        for key in valid.iter().filter(|row| row.admitted_by == Some(actor) && is_portable(row)) {
            let serial = &key.certificate.serial;
            findings.push(ORPHANED_KEY.with([&short(key), &short(maker), serial, &format!("{serial:.8}")]));
        }
    }
    Ok(())
}
