//! What the network is told about a copy, in a form that its format level can record.

use crate::failure::Failure;
use crate::session::Session;
use plantao_client::AdminNode;
use plantao_client::archive::names_a_bucket;
use plantao_client::archive::{Error, Place};
use plantao_proto::admin::v1::{self, ArchiveCopy, CopyKind, GetArchiveResponse};
use plantao_text::disks as say;

/// Below format level 5 a copy has no kind. This ending of its place marks a folder, and older programs still find the path.
const FOLDER_MARK: &str = "/.";

/// Gives a copy the kind that its place shows, which an older node does not report.
pub(super) fn complete(copy: &mut ArchiveCopy) {
    if names_a_bucket(&copy.place) {
        copy.set_kind(CopyKind::Bucket);
    } else if let Some(place) = copy.place.strip_suffix(FOLDER_MARK) {
        copy.place = place.to_owned();
        copy.set_kind(CopyKind::Folder);
    }
}

/// Records that `held` is up to date.
pub(super) async fn attached(
    node: &AdminNode,
    network: &GetArchiveResponse,
    held: &ArchiveCopy,
) -> Result<(), Failure> {
    let copy = match (network.records_names, network.records_kinds) {
        (true, _) => held.clone(),
        (false, true) => ArchiveCopy { name: String::new(), paper: 0, ..held.clone() },
        (false, false) => without_kind(held),
    };
    node.note_copy(v1::NoteCopyRequest { copy: Some(copy), forget: false }).await.map(drop).map_err(Failure::of_order)
}

/// An older node refuses a request with a field that it does not know.
fn without_kind(copy: &ArchiveCopy) -> ArchiveCopy {
    let mark = if matches!(copy.kind(), CopyKind::Folder | CopyKind::Share) { FOLDER_MARK } else { "" };
    let (id, place) = (copy.id.clone(), format!("{}{mark}", copy.place));
    let ArchiveCopy { period, bytes, missing_chunks, .. } = *copy;
    ArchiveCopy { id, place, period, bytes, missing_chunks, ..ArchiveCopy::default() }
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
    fn a_folder_stays_a_folder_in_a_network_that_records_no_kinds() {
        let folder = ArchiveCopy { place: "/srv/pasta".into(), kind: CopyKind::Folder.into(), ..Default::default() };
        let mut recorded = without_kind(&folder);
        assert_eq!(recorded.kind(), CopyKind::Unspecified);
        complete(&mut recorded);
        assert_eq!(recorded, folder);
    }
}
