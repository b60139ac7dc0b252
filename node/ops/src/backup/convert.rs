//! Converts rows about the archive, its copies and drills to and from protobuf messages.

use super::archive::Archiver;
use super::archive::{ArchiveSender, ArchiveState, chunks_of_upload};
use super::drill::{DRILLS_READ_MAX, LatestDrillResults, module_name};
use crate::backup::copies::BackupCopy;
use bytes::Bytes;
use plantao_net::time::millis;
use plantao_node_clinic::grpc::convert::{ApiResult, invalid};
use plantao_node_clinic::images::maintenance::{ImagesReport, MissingChunks, MissingChunksCursor};
use plantao_node_clinic::map_variants;
use plantao_node_clinic::pipeline::{Error, Requests};
pub(super) use plantao_node_rules::Actor;
use plantao_node_rules::ops::backup::{
    CopyCheck, CopyContent, CopyEvent, CopyKind, CopyMedium, DrillRow, DrillScenario, DrillVerdict, GiveUpChunks,
    LOST_CHUNKS_MAX, NoteCopy, ReportCopy, TrialRestoreKey, can_record_backup_checks,
};
use plantao_node_rules::{ChunkId, ClusterTime, Command, CopyId, Interval, Role, UploadId, rows};
use plantao_node_store::storage::metadata::identity::NodeIdentity;
use plantao_proto::admin::v1;
use plantao_proto::refusal::decode_text;
use plantao_text::Phrase;

/// A leader that is silent for this long counts as lost. No election takes longer.
const LEADER_SILENCE_MAX: std::time::Duration = std::time::Duration::from_secs(10);
const PAGE_IMAGES_MAX: usize = 256;
/// A page ends with the first image that takes it past this number of chunks.
const PAGE_CHUNKS: usize = 2_000;

pub(super) const fn archive_state_to_wire(state: ArchiveState) -> v1::ArchiveState {
    map_variants!(state, ArchiveState => v1::ArchiveState { Starting, Running, Paused, Failing, Disabled })
}

pub(super) fn archive_status(
    requests: &Requests,
    node: &NodeIdentity,
    archiver: &Archiver,
    images: &ImagesReport,
) -> ApiResult<v1::GetArchiveResponse> {
    let status = archiver.status();
    let now = requests.consensus().cluster_time();
    let applied_index = requests.consensus().applied_progress().index;
    let copies = BackupCopy::read_all(&**requests.state(), now)?.into_iter().map(|backup| copy_to_wire(&backup));
    let backlog = images.nodes.iter().find(|one| one.node == requests.node()).map(|one| &one.backlog);
    let backlog_time = backlog.and_then(|backlog| backlog.estimated_time).unwrap_or_default();
    let periods = status.periods.iter().map(|one| v1::ArchivePeriod { from_ms: one.from_ms, to_ms: one.to_ms });
    Ok(v1::GetArchiveResponse {
        node_id: requests.node().get(),
        node_name: node.name.clone(),
        unsealed: !requests.keyring().is_sealed(),
        now_ms: now.millis(),
        state: archive_state_to_wire(status.state).into(),
        periods: periods.collect(),
        bytes: status.bytes,
        first_network_key: status.head.as_ref().map(|head| head.original_cluster_key().to_string()).unwrap_or_default(),
        network_key: status.head.map(|head| head.grant.cluster_key.to_string()).unwrap_or_default(),
        image_bytes: images.head.image_bytes,
        image_backlog_bytes: backlog.map_or(0, |backlog| backlog.amount.bytes),
        image_backlog_ms: millis(backlog_time),
        applied_index,
        has_leader: has_leader(requests),
        copies: copies.collect(),
        records_kinds: true,
        awaits_images: rows::awaits_image_restore(&**requests.state())?,
        records_names: true,
        papers: recovery_keys(requests)?,
    })
}

fn recovery_keys(requests: &Requests) -> ApiResult<Vec<v1::Paper>> {
    let view = &**requests.state();
    let mut recovery_keys = Vec::new();
    for number in 1..=rows::cluster(view)?.map_or(0, |row| row.epoch) {
        recovery_keys
            .extend(rows::recovery_key_made_at(view, number)?.map(|at| v1::Paper { number, made_ms: at.millis() }));
    }
    Ok(recovery_keys)
}

fn has_leader(requests: &Requests) -> bool {
    requests.consensus().time_since_leader_contact().is_some_and(|silence| silence < LEADER_SILENCE_MAX)
}

fn copy_to_wire(backup: &BackupCopy) -> v1::ArchiveCopy {
    let content = &backup.row.content;
    let medium = backup.row.medium.as_ref();
    let text = |of: fn(&CopyMedium) -> &String| medium.map(of).cloned().unwrap_or_default();
    let checks = backup.row.checks;
    v1::ArchiveCopy {
        offline: backup.is_offline(),
        restorable: backup.is_restorable(),
        trial_due: backup.is_trial_restore_due(),
        tried_ms: checks.and_then(|checks| checks.trial_restore_at).map_or(0, ClusterTime::millis),
        tried_with_key_ms: checks.and_then(|checks| checks.recovery_key_trial_at).map_or(0, ClusterTime::millis),
        read_since_ms: checks.map_or(0, |checks| checks.read_since.millis()),
        id: Bytes::copy_from_slice(backup.id.as_bytes()),
        place: backup.location().to_owned(),
        period: Some(v1::ArchivePeriod { from_ms: content.period.start.millis(), to_ms: content.period.end.millis() }),
        bytes: content.bytes,
        missing_chunks: content.missing_chunks,
        keys_from_ms: medium.and_then(|medium| medium.oldest_keys_at).map_or(0, |time| time.millis()),
        seen_ms: backup.row.backed_up_at.millis(),
        overdue: backup.is_overdue(),
        kind: backup.kind().map_or(v1::CopyKind::Unspecified, copy_kind_to_wire).into(),
        mount_point: text(|medium| &medium.mount_point),
        volume: text(|medium| &medium.volume),
        folder: text(|medium| &medium.folder),
        connection: medium.map_or(0, |medium| medium.connection),
        failure_code: backup.row.failure.unwrap_or(0),
        automatic: backup.is_automatic(),
        plugged_node_id: backup.plugged_into().map_or(0, |node| node.get()),
        stays_plugged: backup.plugged_too_long_ms().is_some(),
        name: backup.row.name().unwrap_or_default().to_owned(),
        paper: medium.and_then(|medium| medium.recovery_key_number).unwrap_or(0),
    }
}

const fn copy_kind_to_wire(kind: CopyKind) -> v1::CopyKind {
    match kind {
        CopyKind::Disk => v1::CopyKind::Disk,
        CopyKind::Folder => v1::CopyKind::Folder,
        CopyKind::Share => v1::CopyKind::Share,
        CopyKind::Bucket => v1::CopyKind::Bucket,
    }
}

pub(super) fn list_image_chunks(requests: &Requests, token: &[u8]) -> ApiResult<v1::ListImageChunksResponse> {
    let after = if token.is_empty() { None } else { Some(UploadId::from_bytes(parse_id("page_token", token)?)) };
    let mut page = v1::ListImageChunksResponse::default();
    for (upload, row) in rows::uploads(requests.state(), after, PAGE_IMAGES_MAX)? {
        let chunks = if row.is_committed() { chunks_of_upload(requests.state(), upload)? } else { Vec::new() };
        for chunk in chunks {
            let ids = match rows::is_chunk_lost(requests.state(), chunk)? {
                true => &mut page.lost_chunk_ids,
                false if row.is_backup() => &mut page.backup_chunk_ids,
                false => &mut page.chunk_ids,
            };
            ids.push(Bytes::copy_from_slice(chunk.as_bytes()));
        }
        page.next_page_token = Bytes::copy_from_slice(upload.as_bytes());
        if page.chunk_ids.len() + page.backup_chunk_ids.len() + page.lost_chunk_ids.len() >= PAGE_CHUNKS {
            break;
        }
    }
    Ok(page)
}

pub(super) const END_IMAGE_WAIT: Command = Command::EndImageWait(plantao_node_rules::ops::backup::EndImageWait);

pub(super) fn parse_chunk_id(bytes: &[u8]) -> ApiResult<ChunkId> {
    bytes.try_into().map(ChunkId::from_bytes).or_else(|_| invalid("id", Phrase("service-must-32-bytes")))
}

/// Builds the command that gives up the requested chunks that no node can supply. Returns `None` if all can be supplied.
pub(super) async fn give_up_chunks_command(
    sender: &ArchiveSender,
    request: &v1::GiveUpChunksRequest,
) -> ApiResult<Option<Command>> {
    if request.ids.len() > LOST_CHUNKS_MAX {
        return invalid("ids", Phrase("service-must-at-most-256"));
    }
    let mut lost = Vec::new();
    for id in &request.ids {
        let id = parse_chunk_id(id)?;
        if sender.read_local_chunk(id).await.is_none() && sender.fetch_peer_chunk(id).await.is_none() {
            lost.push(id);
        }
    }
    Ok((!lost.is_empty()).then_some(Command::GiveUpChunks(GiveUpChunks(lost))))
}

/// Parses a page token, which is empty, or one letter with an optional upload id.
pub(super) fn parse_page_token(token: &[u8]) -> ApiResult<MissingChunksCursor> {
    let after =
        |rest: &[u8]| (!rest.is_empty()).then(|| parse_id("page_token", rest).map(UploadId::from_bytes)).transpose();
    match token {
        [] => Ok(MissingChunksCursor::Booked),
        [b'i', rest @ ..] => after(rest).map(MissingChunksCursor::Images),
        [b'b', rest @ ..] => after(rest).map(MissingChunksCursor::Backups),
        _ => invalid("page_token", Phrase("service-not-from-list")),
    }
}

pub(super) fn missing_chunks_to_wire(from: MissingChunksCursor, page: MissingChunks) -> v1::ListMissingChunksResponse {
    let token = |letter: u8, after: Option<UploadId>| {
        std::iter::once(letter).chain(after.into_iter().flat_map(|upload| *upload.as_bytes())).collect()
    };
    let chunk = |(id, bytes): (ChunkId, u32)| v1::MissingChunk { id: Bytes::copy_from_slice(id.as_bytes()), bytes };
    v1::ListMissingChunksResponse {
        chunks: page.chunks.into_iter().map(chunk).collect(),
        next_page_token: match page.next {
            None | Some(MissingChunksCursor::Booked) => Bytes::new(),
            Some(MissingChunksCursor::Images(after)) => token(b'i', after),
            Some(MissingChunksCursor::Backups(after)) => token(b'b', after),
        },
        of_booked_patients: from == MissingChunksCursor::Booked,
    }
}

pub(super) fn note_copy_command(request: v1::NoteCopyRequest, actor: &Actor) -> ApiResult<Command> {
    let copy = request.copy.unwrap_or_default();
    let is_unattended = actor.role == Role::Node;
    let kinds = [CopyKind::Disk, CopyKind::Folder, CopyKind::Share, CopyKind::Bucket];
    let found = kinds.into_iter().find(|one| copy_kind_to_wire(*one) == copy.kind());
    let medium = found.filter(|_| !request.forget).map(|kind| CopyMedium {
        kind,
        mount_point: copy.mount_point,
        volume: copy.volume,
        folder: copy.folder,
        connection: copy.connection,
        oldest_keys_at: (copy.keys_from_ms != 0).then(|| ClusterTime::saturating_from_millis(copy.keys_from_ms)),
        name: Some(copy.name).filter(|name| !name.is_empty()),
        recovery_key_number: Some(copy.paper).filter(|number| *number != 0),
    });
    let period = copy.period.unwrap_or_default();
    let [start, end] = [period.from_ms, period.to_ms].map(ClusterTime::saturating_from_millis);
    let period = Interval { start, end };
    let content = CopyContent { location: copy.place, period, bytes: copy.bytes, missing_chunks: copy.missing_chunks };
    let copy = CopyId::from_bytes(parse_id("copy.id", &copy.id)?);
    match medium {
        Some(medium) => {
            Ok(Command::ReportCopy(ReportCopy { copy, event: CopyEvent::BackedUp(content, medium), is_unattended }))
        }
        None if is_unattended => Err(Error::Denied),
        None => Ok(Command::NoteCopy(NoteCopy { copy, content: (!request.forget).then_some(content) })),
    }
}

pub(super) fn copy_event_commands(
    requests: &Requests,
    request: &v1::NoteCopyEventRequest,
    actor: &Actor,
) -> ApiResult<Vec<Command>> {
    let is_unattended = actor.role == Role::Node;
    let (oldest_read_age_ms, has_repaired) = (request.oldest_read_age_ms, request.repaired);
    let checked = |trial| vec![CopyEvent::Checked(CopyCheck { oldest_read_age_ms, trial, has_repaired })];
    let events = match request.event() {
        v1::CopyEvent::Unspecified => return invalid("event", Phrase("request-missing")),
        v1::CopyEvent::Failed if request.failure_code == 0 => {
            return invalid("failure_code", Phrase("request-missing"));
        }
        v1::CopyEvent::Failed => vec![CopyEvent::Failed(request.failure_code)],
        v1::CopyEvent::PluggedIn if is_unattended => vec![CopyEvent::PluggedIn],
        v1::CopyEvent::Unplugged if is_unattended => vec![CopyEvent::Unplugged],
        // The rules accept an unplug only from the node that has the disk, so this node first reports the disk as plugged in.
        v1::CopyEvent::Unplugged => vec![CopyEvent::PluggedIn, CopyEvent::Unplugged],
        _ if !can_record_backup_checks(requests.view())? => Vec::new(),
        v1::CopyEvent::PluggedIn => vec![CopyEvent::Reconnected],
        v1::CopyEvent::Read => checked(None),
        v1::CopyEvent::Tried => checked(Some(TrialRestoreKey::RootKey)),
        v1::CopyEvent::TriedWithKey => checked(Some(TrialRestoreKey::RecoveryKey)),
    };
    let copy = CopyId::from_bytes(parse_id("copy_id", &request.copy_id)?);
    Ok(events.into_iter().map(|event| Command::ReportCopy(ReportCopy { copy, event, is_unattended })).collect())
}

fn parse_id(field: &'static str, bytes: &[u8]) -> ApiResult<[u8; 16]> {
    bytes.try_into().map_err(|_| Error::Invalid { field, why: Phrase("service-must-16-bytes") })
}

const fn scenario_to_wire(scenario: DrillScenario) -> v1::DrillScenario {
    map_variants!(scenario, DrillScenario => v1::DrillScenario {
        Deletion, Corruption, Ransomware, NetworkLoss, StorageFailure,
    })
}

pub(super) fn parse_scenario(wire: v1::DrillScenario) -> ApiResult<DrillScenario> {
    let found = DrillScenario::ALL.into_iter().find(|one| scenario_to_wire(*one) == wire);
    found.ok_or(Error::Invalid { field: "scenario", why: Phrase("request-missing") })
}

pub(super) fn list_drills(requests: &Requests) -> ApiResult<v1::ListDrillsResponse> {
    let drills = rows::drills(requests.state(), DRILLS_READ_MAX)?;
    let now = requests.consensus().cluster_time();
    let nodes = requests.all_nodes()?;
    let scenarios = DrillScenario::ALL.map(|one| {
        let record = LatestDrillResults::from_drills(one, &drills);
        let restored_ms = record.restored_at.map_or(0, ClusterTime::millis);
        v1::DrillDue { scenario: scenario_to_wire(one).into(), restored_ms, overdue: record.is_overdue(now) }
    });
    let named = drills.into_iter().map(|row| {
        let node = nodes.iter().find(|(id, _)| *id == row.node);
        drill_to_wire(row, node.map(|(_, node)| node.description.name.clone()).unwrap_or_default(), now)
    });
    Ok(v1::ListDrillsResponse { drills: named.collect(), scenarios: scenarios.into() })
}

fn drill_to_wire(row: DrillRow, node_name: String, now: ClusterTime) -> v1::Drill {
    let verdict = match row.verdict(now) {
        None => v1::DrillVerdict::Unspecified,
        Some(DrillVerdict::Passed) => v1::DrillVerdict::Passed,
        Some(DrillVerdict::GoalMissed) => v1::DrillVerdict::GoalMissed,
        Some(DrillVerdict::Failed) => v1::DrillVerdict::Failed,
        Some(DrillVerdict::Stopped) => v1::DrillVerdict::Stopped,
    };
    let begun = v1::Drill {
        number: row.number,
        scenario: scenario_to_wire(row.scenario).into(),
        node_name,
        started_ms: row.started_at.millis(),
        verdict: verdict.into(),
        ..v1::Drill::default()
    };
    let Some((ended_at, result)) = row.end else { return begun };
    let measures = result.measures.iter().map(|one| v1::DrillMeasure {
        module: module_name(one.module).to_owned(),
        restored: one.restored,
        live: one.live,
        compared: one.compared,
        rpo_ms: one.rpo_ms,
        rto_ms: one.rto_ms,
        estimated: one.is_estimated,
    });
    v1::Drill {
        ended_ms: ended_at.millis(),
        rpo_goal_ms: result.rpo_goal_ms,
        rto_goal_ms: result.rto_goal_ms,
        measures: measures.collect(),
        finding: result.finding,
        finding_text: result.message.and_then(|message| decode_text(&message)),
        ..begun
    }
}
