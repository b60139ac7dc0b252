//! The tasks that remain after a unit has moved or closed, and the inventory that the printed runbooks must match.

use super::duties::unless_ticked;
use crate::backup::copies::BackupCopy;
use crate::signals::finding::{Finding, kinds};
use plantao_net::identity::{ClientRole, Identity};
use plantao_node_clinic::pipeline::board::ReplicatedFactTopic;
use plantao_node_clinic::pipeline::{Error, Requests};
use plantao_node_rules::clinic::people::programs::programs;
use plantao_node_rules::ops::{gateway, lock};
use plantao_node_rules::security::computers;
use plantao_node_rules::{NodeId, rows};
use std::collections::BTreeSet;

kinds! {
    RETIRED_PEOPLE(unit, count): Task(Today) => { scope: Leader, id: "retired-people-{unit}", task: tasks::PLAIN_FINDING };
    RETIRED_THINGS(unit): Task(Soon) => { scope: Leader, id: "retired-{unit}", settle: Tick, task: tasks::PLAIN_FINDING };
    RETIRED_SERVER(unit, name): Task(Soon) => {
        scope: Leader, id: "retired-computer-{node}", settle: Accept, task: tasks::PLAIN_FINDING,
    };
    MOVED_BROWSERS(name, old, new): Task(Today) => {
        scope: Leader, id: "moved-{node}", settle: Tick, task: tasks::PLAIN_FINDING,
    };
    MOVED_SCRIPT(name): Task(Today) => { scope: Leader, id: "moved-backup-{name}", task: tasks::PLAIN_FINDING };
    REPRINT(): Task(Soon) => { scope: Leader, id: plantao_messages::todo::RUNBOOKS, task: tasks::PLAIN_FINDING };
}

pub(super) fn add_move_tasks(findings: &mut Vec<Finding>, requests: &Requests) -> Result<(), Error> {
    let view = requests.view();
    let mut retired = rows::units(view, None, rows::PAGE_ROWS_MAX)?;
    retired.retain(|(_, row)| row.retired_at.is_some());
    let mut people = rows::people(view)?;
    people
        .retain(|row| row.ended_at.is_none() && row.units.iter().all(|unit| retired.iter().any(|(id, _)| id == unit)));
    for (unit, row) in &retired {
        let slug = &row.slug;
        let count = people.iter().filter(|person| person.units.contains(unit)).count();
        findings.extend((count > 0).then(|| RETIRED_PEOPLE.with([slug, &count])));
        findings.extend(unless_ticked(view, RETIRED_THINGS.with([slug]), row.retired_at.unwrap_or_default())?);
    }
    for member in requests.consensus().status().members {
        let node = NodeId(member.id);
        let name = &member.member.name;
        let home = rows::effective_served_unit(view, node)?;
        if let Some((_, unit)) = retired.iter().find(|(id, _)| Some(*id) == home) {
            findings.push(RETIRED_SERVER.with([&unit.slug, name]).about(member.id, name));
        }
        let (addresses, at) = ReplicatedFactTopic::WebAppAddress(node).read(view)?.unwrap_or_default();
        let Some((new, old)) = addresses.split_once(' ') else { continue };
        let moved = MOVED_BROWSERS.with([name, &old, &new]).about(member.id, name);
        findings.extend(unless_ticked(view, moved, at)?);
        let backed_up = computers::rows::computers(view)?;
        for row in backed_up.iter().filter(|row| Some(row.unit) == home && row.removed_at.is_none()) {
            if row.added_at < at && computers::snapshots(view, row, None)?.iter().all(|one| one.stored_at < at) {
                findings.push(MOVED_SCRIPT.with([&row.name]));
            }
        }
    }
    if let Some((printed, _)) = ReplicatedFactTopic::PrintedRunbooks.read(view)?
        && printed != runbook_inventory_checksum(requests)?
    {
        findings.push(REPRINT.finding());
    }
    Ok(())
}

pub(crate) fn runbook_inventory_checksum(requests: &Requests) -> Result<String, Error> {
    Ok(format!("{:08x}", crc32fast::hash(runbook_inventory(requests)?.concat().as_bytes())))
}

/// Lists everything that has a holder, for the runbooks. The text is in Portuguese, and has no secret.
pub(crate) fn runbook_inventory(requests: &Requests) -> Result<Vec<String>, Error> {
    let view = requests.view();
    let now = requests.consensus().cluster_time();
    let mut all = BTreeSet::new();
    all.extend(rows::cluster(view)?.map(|row| format!("Objeto: chave de recuperação nº {}", row.epoch)));
    all.extend(["Objeto: pendrive da autoridade certificadora", "Objeto: pendrive de reserva"].map(str::to_owned));
    for member in requests.consensus().status().members {
        let node = NodeId(member.id);
        let name = &member.member.name;
        let address = &member.member.peer_address;
        let (web_app, _) = ReplicatedFactTopic::WebAppAddress(node).read(view)?.unwrap_or_default();
        let web_app = web_app.split_whitespace().next();
        let web_app = web_app.map(|web_app| format!(", sistema web https://{web_app}")).unwrap_or_default();
        all.insert(format!("Senha de root: {name}, nó {node}, em {address}{web_app}"));
        let service = if member.member.keyed { "internet e roteador de" } else { "servidor" };
        all.insert(format!("Provedor: {service} {name}"));
        let lock = lock::rows::server_lock(view, node)?;
        all.extend(lock.map(|_| format!("Objeto: código de desbloqueio de {name}, com todas as cópias")));
    }
    let copies = BackupCopy::read_all(view, now)?;
    all.extend(copies.iter().map(|copy| format!("Objeto: backup {}", copy.display_name(&copies))));
    let gateway = gateway::rows::gateway_config(view)?.filter(|row| row.is_open);
    all.extend(gateway.map(|row| format!("Provedor: domínio e DNS de {}", row.name)));
    let mail = rows::mail_settings(view)?;
    if !mail.server.is_empty() {
        all.insert(format!("Provedor: e-mail {} em {}, para {}", mail.from, mail.server, mail.to.join(", ")));
    }
    all.extend(mail.monitor.map(|_| "Provedor: monitor externo (plantao notice show)".to_owned()));
    let unrevoked = rows::certificates(view)?.into_iter().filter(|row| row.revoked_at.is_none());
    for identity in unrevoked.filter(|row| now < row.certificate.not_after).map(|row| row.certificate.identity) {
        let is_held =
            identity.parse().is_ok_and(|who: Identity| who.role().is_some_and(|kind| kind != ClientRole::Web));
        all.extend(identity.splitn(5, '/').last().filter(|_| is_held).map(|name| format!("Chave: {name}")));
    }
    let count = programs(view)?.iter().filter(|row| row.has_access(now)).count();
    all.extend((count > 0).then(|| format!("Chave: segredos de programas ({count}), listados em Pessoas, Programas")));
    all.extend(rows::source_states(view)?.iter().map(|(source, _)| format!("Tarefa: importação de {source}")));
    let backed_up = computers::rows::computers(view)?.into_iter().filter(|row| row.removed_at.is_none());
    all.extend(backed_up.map(|row| format!("Tarefa: backup do computador {}", row.name)));
    Ok(all.into_iter().collect())
}
