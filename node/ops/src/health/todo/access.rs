//! The tasks that ensure that only the right people reach the data: logins that wait, and secrets that outlive their holder.

use super::duties::unless_ticked;
use crate::signals::finding::{Finding, kinds};
use plantao_net::identity::{ClientRole, Identity};
use plantao_node_clinic::pipeline::board::ReplicatedFactTopic;
use plantao_node_clinic::pipeline::profiles::Profiles;
use plantao_node_clinic::pipeline::{Error, Requests};
use plantao_node_rules::clinic::people::programs::programs;
use plantao_node_rules::clinic::people::{manager_invitation_waits, router_counts_as_inside};
use plantao_node_rules::ops::backup::is_mail_held;
use plantao_node_rules::rows::{CertificateRow, CertificateValidity};
use plantao_node_rules::{View, ViewFault, layout, rows};
use plantao_text::{Text, text};

kinds! {
    ORPHANED_KEY(key, maker, serial, id): Task(Today) => { scope: Leader, id: "key-{id}", task: tasks::ORPHANED_KEY };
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
