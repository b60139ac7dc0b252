//! What the network is told about a copy.

use crate::failure::Failure;
use crate::session::Session;
use plantao_client::AdminNode;
use plantao_client::archive::names_a_bucket;
use plantao_client::archive::{Error, Place};
use plantao_proto::admin::v1::{self, ArchiveCopy, CopyKind};
use plantao_text::disks as say;

/// A copy that was recorded below format level 5 has no kind. This ending of its place marks a folder.
const FOLDER_MARK: &str = "/.";

/// Gives a copy the kind that its place shows, because its stored row may have none.
pub(super) fn complete(copy: &mut ArchiveCopy) {
    if names_a_bucket(&copy.place) {
        copy.set_kind(CopyKind::Bucket);
    } else if let Some(place) = copy.place.strip_suffix(FOLDER_MARK) {
        copy.place = place.to_owned();
        copy.set_kind(CopyKind::Folder);
    }
}

/// Records that `held` is up to date.
pub(super) async fn attached(node: &AdminNode, held: &ArchiveCopy) -> Result<(), Failure> {
    let request = v1::NoteCopyRequest { copy: Some(held.clone()), forget: false };
    node.note_copy(request).await.map(drop).map_err(Failure::of_order)
}

/// Ends the network's claim that this copy can be restored. A check also works without a network.
pub(super) async fn damaged(place: &Place, session: &Session) {
    let (Ok(Some(id)), Ok(archives)) = (place.copy_id().await, super::Archives::ask(session).await) else { return };
    let (node, archive) = archives.best_unit();
    if let Some(copy) = archive.copies.iter().find(|copy| copy.id == id.to_wire()) {
        failed(&[node], copy, &damage(), session).await;
    }
}

/// Whether a check has found this copy damaged since its last update.
pub(super) async fn is_damaged(place: &Place, known: &[ArchiveCopy]) -> bool {
    let mut damaged = known.iter().filter(|copy| copy.failure_code == damage().code()).peekable();
    damaged.peek().is_some()
        && place.copy_id().await.ok().flatten().is_some_and(|id| damaged.any(|copy| copy.id == id.to_wire()))
}

fn damage() -> Failure {
    Error::Damaged { path: String::new() }.into()
}

/// Records that the backup to a known copy failed. A timer shows its exit code to nobody.
pub(super) async fn failed(nodes: &[AdminNode], copy: &ArchiveCopy, failure: &Failure, session: &Session) {
    let (event, failure_code) = (v1::CopyEvent::Failed.into(), failure.code());
    let request = v1::NoteCopyEventRequest { copy_id: copy.id.clone(), event, failure_code };
    for node in nodes {
        if node.note_copy_event(request.clone()).await.is_ok() {
            return;
        }
    }
    // A program reads the error as the only line.
    if !session.out.format.is_json() {
        session.out.line(&say::failure_not_noted(session.out.lang));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_folder_that_was_recorded_without_a_kind_is_a_folder() {
        let folder = ArchiveCopy { place: "/srv/pasta".into(), kind: CopyKind::Folder.into(), ..Default::default() };
        let mut recorded = ArchiveCopy { place: "/srv/pasta/.".into(), ..Default::default() };
        complete(&mut recorded);
        assert_eq!(recorded, folder);
    }
}
