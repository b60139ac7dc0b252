//! Converts the messages about the computers that the cluster backs up.

use crate::computers::status;
use plantao_node_clinic::computers::ComputerAccounts;
use plantao_node_clinic::computers::accounts::NewComputer;
use plantao_node_clinic::directory::units;
use plantao_node_clinic::grpc::convert;
use plantao_node_clinic::grpc::convert::{ApiResult, Reading, id_to_wire};
use plantao_node_clinic::images::maintenance::ChunkMaintenance;
use plantao_node_clinic::map_variants;
use plantao_node_clinic::pipeline::{Draft, Error, Requests, WriteResult};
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

fn parse_computer_name(text: &str) -> ApiResult<String> {
    let is_allowed = |byte: u8| byte.is_ascii_lowercase() || byte.is_ascii_digit() || byte == b'-';
    if (1..=32).contains(&text.len()) && text.bytes().all(is_allowed) && !text.starts_with('-') {
        Ok(text.to_owned())
    } else {
        Err(Error::Invalid { field: "name", why: Phrase("service-must-1-to-32-lowercase") })
    }
}

pub(super) async fn add_computer_draft(requests: &Requests, message: &v1::AddComputerRequest) -> ApiResult<Draft> {
    let name = parse_computer_name(&message.name)?;
    let unit = convert::unit_id("unit_id", &message.unit_id)?;
    let new = NewComputer { name, unit, quota_bytes: message.quota_bytes, every_ms: message.every_ms };
    ComputerAccounts::new(requests).add_computer_draft(new).await
}

pub(super) async fn renew_account_draft(requests: &Requests, message: &v1::RenewAccountRequest) -> ApiResult<Draft> {
    ComputerAccounts::new(requests).renew_account_draft(parse_computer_name(&message.name)?).await
}

pub(super) fn change_computer_draft(message: &v1::ChangeComputerRequest) -> ApiResult<Draft> {
    let computer = parse_computer_name(&message.name)?;
    let change = ChangeComputer { computer, quota_bytes: message.quota_bytes, interval_ms: message.every_ms };
    Ok(Draft::Plain(Command::ChangeComputer(change)))
}

pub(super) fn remove_computer_draft(message: &v1::RemoveComputerRequest) -> ApiResult<Draft> {
    Ok(Draft::Plain(Command::RemoveComputer(RemoveComputer { computer: parse_computer_name(&message.name)? })))
}

pub(super) fn allow_pruning_draft(message: &v1::AllowPruningRequest) -> ApiResult<Draft> {
    let computer = parse_computer_name(&message.name)?;
    Ok(Draft::Plain(Command::AllowPruning(AllowPruning { computer, for_ms: message.for_ms })))
}

pub(super) fn restore_deleted_draft(message: &v1::RestoreDeletedRequest) -> ApiResult<Draft> {
    let since = ClusterTime::saturating_from_millis(message.since_ms);
    Ok(Draft::Plain(Command::RestoreDeleted(RestoreDeleted { computer: parse_computer_name(&message.name)?, since })))
}

pub(super) fn ask_handover_draft(message: &v1::AskHandoverRequest) -> ApiResult<Draft> {
    Ok(Draft::Plain(Command::AskHandover(AskHandover { computer: parse_computer_name(&message.name)? })))
}

pub(super) fn confirm_handover_draft(message: &v1::ConfirmHandoverRequest) -> ApiResult<Draft> {
    let decision =
        DecideHandover { computer: parse_computer_name(&message.name)?, number: message.number, is_confirmed: true };
    Ok(Draft::Plain(Command::DecideHandover(decision)))
}

pub(super) fn decline_handover_draft(message: &v1::DeclineHandoverRequest) -> ApiResult<Draft> {
    let decision =
        DecideHandover { computer: parse_computer_name(&message.name)?, number: message.number, is_confirmed: false };
    Ok(Draft::Plain(Command::DecideHandover(decision)))
}

pub(super) fn collect_secrets_draft(message: &v1::CollectSecretsRequest, is_trial: bool) -> ApiResult<Draft> {
    let computer = parse_computer_name(&message.name)?;
    Ok(Draft::Plain(Command::CollectSecrets(CollectSecrets { computer, is_trial })))
}

/// Returns `None` if the rules rejected the handover of the passwords.
pub(super) async fn released_secrets(
    requests: &Requests,
    name: &str,
    written: &WriteResult,
) -> ApiResult<Option<v1::ComputerSecrets>> {
    let Outcome::Confirmed { version, .. } = written.outcome else { return Ok(None) };
    let secrets = ComputerAccounts::new(requests).passwords_to_hand_over(name, version).await?;
    Ok(Some(v1::ComputerSecrets {
        account_password: secrets.account_password.clone(),
        restic_password: secrets.restic_password.clone(),
    }))
}

pub(super) async fn list_computers(
    requests: &Requests,
    chunk_maintenance: &ChunkMaintenance,
    (actor, as_of): Reading,
) -> ApiResult<v1::ListComputersResponse> {
    let view = requests.view();
    let now = requests.consensus().cluster_time();
    let by_links_ms = chunk_maintenance.shortest_backlog_time()?.and_then(|time| u64::try_from(time.as_millis()).ok());
    let mut list = v1::ListComputersResponse { as_of, ..Default::default() };
    let computers = ComputerAccounts::new(requests).list_computers(&actor).await?;
    for (row, backup) in status::backup_statuses(requests, computers)? {
        let time_left_ms = status::copy_time_left_ms(view, &row, backup.waiting_bytes, by_links_ms, now)?;
        let unit = units::unit_slug(view, row.unit)?;
        let needs_script = status::needs_new_script(view, &row, backup)?;
        list.computers.push(v1::Computer { unit, needs_script, time_left_ms, ..computer_to_wire(&row, backup, now) });
    }
    let status = requests.consensus().status();
    for (node, server) in plantao_node_rules::security::computers::rows::restic_servers(view)? {
        let Some(member) = status.member(node.get()) else { continue };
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
    (actor, as_of): Reading,
    message: &v1::ListSnapshotsRequest,
) -> ApiResult<v1::ListSnapshotsResponse> {
    let found =
        ComputerAccounts::new(requests).list_computers(&actor).await?.into_iter().find(|row| row.name == message.name);
    let until = (message.as_of_ms != 0).then(|| ClusterTime::saturating_from_millis(message.as_of_ms));
    let all = snapshots(requests.view(), &found.ok_or(Error::NotFound(ObjectKind::Computer))?, until)?;
    let snapshot = |one: &ResticSnapshot| v1::ComputerSnapshot {
        id: one.id.to_vec().into(),
        arrived_at_ms: one.stored_at.millis(),
    };
    Ok(v1::ListSnapshotsResponse {
        as_of,
        last_complete: all.iter().find(|one| one.is_complete).map(snapshot),
        newer_incomplete: all.iter().take_while(|one| !one.is_complete).take(INCOMPLETE_MAX).map(snapshot).collect(),
    })
}

fn unit_of(requests: &Requests, node: NodeId) -> ApiResult<bytes::Bytes> {
    Ok(rows::effective_served_unit(requests.view(), node)?.map(|unit| id_to_wire(unit.as_bytes())).unwrap_or_default())
}

fn computer_to_wire(row: &ComputerRow, backup: BackupStatus, now: ClusterTime) -> v1::Computer {
    let millis = |time: Option<ClusterTime>| time.map_or(0, ClusterTime::millis);
    let state = map_variants!(backup.state, ComputerBackupState => v1::BackupState {
        NoBackup, Protected, OnlyInUnit, NeedsRepair, Removed,
    });
    v1::Computer {
        name: row.name.clone(),
        id: id_to_wire(row.id.as_bytes()),
        unit_id: id_to_wire(row.unit.as_bytes()),
        state: state.into(),
        added_at_ms: row.added_at.millis(),
        last_backup_ms: millis(backup.last_backup),
        last_protected_ms: millis(backup.last_protected),
        every_ms: row.interval_ms,
        late: backup.is_late,
        failed_at_ms: millis(row.failed_at),
        account_expired: backup.is_expired,
        quota_bytes: row.quota_bytes,
        used_bytes: row.used_bytes,
        deleted_files: row.deleted_files,
        deleted_bytes: row.deleted_bytes,
        waiting_bytes: backup.waiting_bytes,
        pruning_until_ms: millis(row.pruning_until.filter(|_| row.may_prune(now))),
        restorable_until_ms: millis(row.restorable_until()),
        lost_files: row.damage.map_or(0, |damage| damage.files).saturating_add(row.missing_pack_count()),
        handover: row.unexpired_handover(now).map(|open| v1::Handover {
            number: row.handovers,
            asked_at_ms: open.requested_at.millis(),
            asked_by: id_to_wire(open.requested_by.as_bytes()),
            confirmed: open.confirmed_by.is_some(),
        }),
        ..v1::Computer::default()
    }
}
