//! Records the results of backups and checks in the cluster.

use super::identity::{self, LocationIdentity};
use super::naming;
use super::target::unrecorded_copy_at;
use crate::failure::{Failure, Result};
use crate::session::Session;
use crate::time;
use plantao_client::AdminNode;
use plantao_net::archive::{ArchiveLocation, Error, is_bucket_url};
use plantao_proto::admin::v1::{self, ArchiveCopy, CopyKind};
use plantao_text::text;

/// A copy that was recorded below format level 5 has no kind. This suffix of its path marks a folder.
const FOLDER_MARK: &str = "/.";

/// How a verified location relates to the cluster's records.
#[derive(Default)]
pub(super) struct RecordComparison {
    /// The names of the copies whose last recorded backup the location should hold, and does not.
    pub(super) lacks_backup_of: Vec<String>,
    /// A node that can record a passed check, and the record that describes the location.
    pub(super) current: Option<(AdminNode, ArchiveCopy)>,
}

/// Infers a copy's kind from its path, because its stored row may have no kind.
pub(super) fn infer_copy_kind(copy: &mut ArchiveCopy) {
    if is_bucket_url(&copy.place) {
        copy.set_kind(CopyKind::Bucket);
    } else if let Some(place) = copy.place.strip_suffix(FOLDER_MARK) {
        copy.place = place.to_owned();
        copy.set_kind(CopyKind::Folder);
    }
}

/// Records that the copy is up to date.
pub(super) async fn record_backup(node: &AdminNode, copy: &ArchiveCopy) -> Result<()> {
    let request = v1::NoteCopyRequest { copy: Some(copy.clone()), forget: false };
    node.note_copy(request).await.map(drop).map_err(Failure::from_admin_error)
}

/// Returns the copy with the cluster's assessment of it, such as whether it is offline.
pub(super) async fn with_cluster_assessment(node: &AdminNode, local_copy: ArchiveCopy) -> ArchiveCopy {
    let copies = node.get_archive(v1::GetArchiveRequest {}).await.unwrap_or_default().copies;
    copies.into_iter().find(|copy| copy.id == local_copy.id).unwrap_or(local_copy)
}

/// Records a check that found no damage. Every file was read since `read_since_ms`.
pub(super) async fn record_passed_check(
    node: &AdminNode,
    copy: &ArchiveCopy,
    event: v1::CopyEvent,
    read_since_ms: i64,
    repaired_files: u64,
    session: &Session,
) {
    let oldest_read_age_ms = u64::try_from(time::now_ms() - read_since_ms).unwrap_or(0);
    let request = v1::NoteCopyEventRequest {
        copy_id: copy.id.clone(),
        event: event.into(),
        oldest_read_age_ms,
        repaired: repaired_files > 0,
        failure_code: 0,
    };
    if node.note_copy_event(request).await.is_err() && event != v1::CopyEvent::Read {
        session.warn(text!("backup-trial-not-noted"));
    }
}

/// Records a failure for each copy that has lost its last backup, and returns the names of those copies.
pub(super) async fn record_lost_backups(nodes: &[AdminNode], lost: &[&ArchiveCopy], session: &Session) -> Vec<String> {
    let mut names = Vec::new();
    for copy in lost {
        record_failure(nodes, copy, &damage_failure(), session).await;
        names.push(naming::display_name(if copy.name.is_empty() { &copy.place } else { &copy.name }, &copy.id));
    }
    names
}

/// Compares a location without damaged files with the cluster's records, and records what it has lost. If the cluster is
/// unreachable, the comparison is empty.
pub(super) async fn compare_with_cluster(place: &ArchiveLocation, session: &Session) -> Result<RecordComparison> {
    let Ok(archives) = super::NodeArchives::fetch(session).await else { return Ok(RecordComparison::default()) };
    let (node, archive) = archives.most_up_to_date_unit();
    let target = unrecorded_copy_at(&place.to_string());
    let identity = identity::identify_location(place, &target, &archive.copies).await?;
    let lost = identity::copies_with_lost_backup(place, &target, &archive.copies, identity).await;
    let writer = archive.has_leader.then_some(node);
    let lacks_backup_of = record_lost_backups(writer.as_slice(), &lost, session).await;
    // The check of a clone says nothing about its original.
    let is_this = |copy: &&ArchiveCopy| matches!(identity, LocationIdentity::Same(id) if id.to_wire() == copy.id);
    Ok(RecordComparison { lacks_backup_of, current: writer.zip(archive.copies.iter().find(is_this).cloned()) })
}

/// Records that this copy is damaged, so that it no longer counts as restorable. Does nothing if the cluster is unreachable.
pub(super) async fn record_damage(place: &ArchiveLocation, failure: &Failure, session: &Session) {
    let Ok(archives) = super::NodeArchives::fetch(session).await else { return };
    let (node, archive) = archives.most_up_to_date_unit();
    let target = unrecorded_copy_at(&place.to_string());
    for copy in identity::recorded_copies_of_medium(place, &target, &archive.copies).await {
        record_failure(std::slice::from_ref(&node), copy, failure, session).await;
    }
}

/// Whether a check has found this copy damaged since its last update.
pub(super) fn is_damaged(copy: &ArchiveCopy) -> bool {
    copy.failure_code == damage_failure().code()
}

pub(super) fn damage_failure() -> Failure {
    Error::Damaged { path: String::new() }.into()
}

/// Records that the backup to a known copy failed, because nobody sees the exit code of a scheduled run.
pub(super) async fn record_failure(nodes: &[AdminNode], copy: &ArchiveCopy, failure: &Failure, session: &Session) {
    let event = v1::CopyEvent::Failed.into();
    let failure_code = failure.code();
    let request = v1::NoteCopyEventRequest { copy_id: copy.id.clone(), event, failure_code, ..Default::default() };
    for node in nodes {
        if node.note_copy_event(request.clone()).await.is_ok() {
            return;
        }
    }
    // With JSON output, a program expects the error to be the only line.
    if !session.out.format.is_json() {
        session.warn(text!("backup-failure-not-noted"));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_folder_that_was_recorded_without_a_kind_is_a_folder() {
        let folder = ArchiveCopy { place: "/srv/pasta".into(), kind: CopyKind::Folder.into(), ..Default::default() };
        let mut recorded = ArchiveCopy { place: "/srv/pasta/.".into(), ..Default::default() };
        infer_copy_kind(&mut recorded);
        assert_eq!(recorded, folder);
    }
}
