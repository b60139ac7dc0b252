//! Converts the messages about the computers that the cluster backs up.

use crate::computers::status;
use plantao_node_clinic::computers::ComputerAccounts;
use plantao_node_clinic::computers::accounts::NewComputer;
use plantao_node_clinic::directory::units;
use plantao_node_clinic::grpc::convert;
use plantao_node_clinic::grpc::convert::{Checked, wire};
use plantao_node_clinic::images::maintenance::ChunkMaintenance;
use plantao_node_clinic::pipeline::{Draft, Error, ReadContext, Requests, WriteResult};
use plantao_node_rules::model::outcome::ObjectKind;
use plantao_node_rules::security::computers::{
    AllowPruning, AskHandover, BackupStatus, ChangeComputer, CollectSecrets, ComputerBackupState, ComputerRow,
    DecideHandover, RemoveComputer, ResticSnapshot, RestoreDeleted, snapshots,
};
use plantao_node_rules::{ClusterTime, Command, NodeId, Outcome, rows};
use plantao_proto::public::v1;
use plantao_text::Phrase;

/// The limit on incomplete snapshots in a response. It is small because a person reads the list.
const INCOMPLETE_MAX: usize = 20;

fn name(text: &str) -> Checked<String> {
    let is_sign = |byte: u8| byte.is_ascii_lowercase() || byte.is_ascii_digit() || byte == b'-';
    if (1..=32).contains(&text.len()) && text.bytes().all(is_sign) && !text.starts_with('-') {
        Ok(text.to_owned())
    } else {
        Err(Error::Invalid { field: "name", why: Phrase("service-must-1-to-32-lowercase") })
    }
}

pub(super) async fn add_draft(requests: &Requests, message: &v1::AddComputerRequest) -> Checked<Draft> {
    let name = name(&message.name)?;
    let unit = convert::unit_id("unit_id", &message.unit_id)?;
    let new = NewComputer { name, unit, quota_bytes: message.quota_bytes, every_ms: message.every_ms };
    ComputerAccounts::new(requests).add_computer_draft(new).await
}

pub(super) async fn renew_draft(requests: &Requests, message: &v1::RenewAccountRequest) -> Checked<Draft> {
    ComputerAccounts::new(requests).renew_account_draft(name(&message.name)?).await
}

pub(super) fn change(message: &v1::ChangeComputerRequest) -> Checked<Draft> {
    let change = ChangeComputer {
        computer: name(&message.name)?,
        quota_bytes: message.quota_bytes,
        interval_ms: message.every_ms,
    };
    Ok(Draft::Plain(Command::ChangeComputer(change)))
}

pub(super) fn remove_draft(message: &v1::RemoveComputerRequest) -> Checked<Draft> {
    Ok(Draft::Plain(Command::RemoveComputer(RemoveComputer { computer: name(&message.name)? })))
}

pub(super) fn prune_draft(message: &v1::AllowPruningRequest) -> Checked<Draft> {
    Ok(Draft::Plain(Command::AllowPruning(AllowPruning { computer: name(&message.name)?, for_ms: message.for_ms })))
}

pub(super) fn restore_draft(message: &v1::RestoreDeletedRequest) -> Checked<Draft> {
    let since = ClusterTime::saturating_from_millis(message.since_ms);
    Ok(Draft::Plain(Command::RestoreDeleted(RestoreDeleted { computer: name(&message.name)?, since })))
}

pub(super) fn ask_handover_draft(message: &v1::AskHandoverRequest) -> Checked<Draft> {
    Ok(Draft::Plain(Command::AskHandover(AskHandover { computer: name(&message.name)? })))
}

pub(super) fn confirm_handover_draft(message: &v1::ConfirmHandoverRequest) -> Checked<Draft> {
    let decision = DecideHandover { computer: name(&message.name)?, number: message.number, is_confirmed: true };
    Ok(Draft::Plain(Command::DecideHandover(decision)))
}

pub(super) fn decline_handover_draft(message: &v1::DeclineHandoverRequest) -> Checked<Draft> {
    let decision = DecideHandover { computer: name(&message.name)?, number: message.number, is_confirmed: false };
    Ok(Draft::Plain(Command::DecideHandover(decision)))
}

pub(super) fn collect_secrets_draft(message: &v1::CollectSecretsRequest, is_trial: bool) -> Checked<Draft> {
    Ok(Draft::Plain(Command::CollectSecrets(CollectSecrets { computer: name(&message.name)?, is_trial })))
}

/// Returns `None` if the rules rejected the handover of the passwords.
pub(super) async fn secrets(
    requests: &Requests,
    name: &str,
    written: &WriteResult,
) -> Checked<Option<v1::ComputerSecrets>> {
    let Outcome::Confirmed { version, .. } = written.outcome else { return Ok(None) };
    let secrets = ComputerAccounts::new(requests).passwords_to_hand_over(name, version).await?;
    Ok(Some(v1::ComputerSecrets {
        account_password: secrets.account_password.clone(),
        restic_password: secrets.restic_password.clone(),
    }))
}

pub(super) async fn list(
    requests: &Requests,
    chunk_maintenance: &ChunkMaintenance,
    (actor, reading): ReadContext,
) -> Checked<v1::ListComputersResponse> {
    let view = requests.view();
    let now = requests.consensus().cluster_time();
    let by_links_ms = chunk_maintenance.time_to_next_site()?.and_then(|time| u64::try_from(time.as_millis()).ok());
    let mut list = v1::ListComputersResponse { as_of: convert::as_of(&reading, requests.node()), ..Default::default() };
    for (row, status_of_backup) in
        status::backup_statuses(requests, ComputerAccounts::new(requests).computers(&actor).await?)?
    {
        let time_left_ms = status::time_left_ms(view, (&row, status_of_backup.waiting_bytes), by_links_ms, now)?;
        let unit = units::slug(view, row.unit)?;
        let needs_script = status::needs_new_script(view, &row, status_of_backup)?;
        list.computers.push(v1::Computer { unit, needs_script, time_left_ms, ..computer(&row, status_of_backup, now) });
    }
    let status = requests.consensus().status();
    for (node, server) in plantao_node_rules::security::computers::rows::servers(view)? {
        let Some(member) = status.member(node.0) else { continue };
        list.servers.push(v1::RepositoryServer {
            node: member.member.name.clone(),
            unit_id: unit_of(requests, node)?,
            address: server.address,
            ca_pem: server.ca_pem,
        });
    }
    Ok(list)
}

pub(super) async fn last_snapshots(
    requests: &Requests,
    (actor, reading): ReadContext,
    message: &v1::ListSnapshotsRequest,
) -> Checked<v1::ListSnapshotsResponse> {
    let found =
        ComputerAccounts::new(requests).computers(&actor).await?.into_iter().find(|row| row.name == message.name);
    let as_of = (message.as_of_ms != 0).then(|| ClusterTime::saturating_from_millis(message.as_of_ms));
    let all = snapshots(requests.view(), &found.ok_or(Error::NotFound(ObjectKind::Computer))?, as_of)?;
    let snapshot = |one: &ResticSnapshot| v1::ComputerSnapshot {
        id: one.id.to_vec().into(),
        arrived_at_ms: one.stored_at.millis(),
    };
    Ok(v1::ListSnapshotsResponse {
        as_of: convert::as_of(&reading, requests.node()),
        last_complete: all.iter().find(|one| one.is_complete).map(snapshot),
        newer_incomplete: all.iter().take_while(|one| !one.is_complete).take(INCOMPLETE_MAX).map(snapshot).collect(),
    })
}

fn unit_of(requests: &Requests, node: NodeId) -> Checked<bytes::Bytes> {
    Ok(rows::home_unit(requests.view(), node)?.map(|unit| wire(unit.as_bytes())).unwrap_or_default())
}

fn computer(row: &ComputerRow, status_of_backup: BackupStatus, now: ClusterTime) -> v1::Computer {
    let millis = |time: Option<ClusterTime>| time.map_or(0, ClusterTime::millis);
    let state = match status_of_backup.state {
        ComputerBackupState::NoBackup => v1::BackupState::NoBackup,
        ComputerBackupState::Protected => v1::BackupState::Protected,
        ComputerBackupState::OnlyInUnit => v1::BackupState::OnlyInUnit,
        ComputerBackupState::NeedsRepair => v1::BackupState::NeedsRepair,
        ComputerBackupState::Removed => v1::BackupState::Removed,
    };
    v1::Computer {
        name: row.name.clone(),
        id: wire(row.id.as_bytes()),
        unit_id: wire(row.unit.as_bytes()),
        state: state.into(),
        added_at_ms: row.added_at.millis(),
        last_backup_ms: millis(status_of_backup.last_backup),
        last_protected_ms: millis(status_of_backup.last_protected),
        every_ms: row.interval_ms,
        late: status_of_backup.is_late,
        failed_at_ms: millis(row.failed_at),
        account_expired: status_of_backup.is_expired,
        quota_bytes: row.quota_bytes,
        used_bytes: row.used_bytes,
        deleted_files: row.deleted_files,
        deleted_bytes: row.deleted_bytes,
        waiting_bytes: status_of_backup.waiting_bytes,
        pruning_until_ms: millis(row.pruning_until.filter(|_| row.may_prune(now))),
        restorable_until_ms: millis(row.restorable_until()),
        lost_files: row.damage.map_or(0, |damage| damage.files).saturating_add(row.missing_packs()),
        handover: row.open_handover(now).map(|open| v1::Handover {
            number: row.handovers,
            asked_at_ms: open.requested_at.millis(),
            asked_by: wire(open.requested_by.as_bytes()),
            confirmed: open.confirmed_by.is_some(),
        }),
        ..v1::Computer::default()
    }
}
