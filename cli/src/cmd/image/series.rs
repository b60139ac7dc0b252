//! Ids for files that are equal in time and size, as the slices of one DICOM series are.
//!
//! Such files differ only by a counter in their id. A file takes the id of the stored image with its content, so a repeated command
//! stores nothing twice. Otherwise it takes the first free id.

use super::files::Found;
use crate::cluster::ClusterCalls;
use crate::failure::Failure;
use plantao_client::Id;
use plantao_client::images::{FileSource, ImageSource, digest, image_id};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

/// An image and its SHA-256.
type Stored = (Id, Vec<u8>);

pub(super) async fn ids(calls: &ClusterCalls, patient: Id, kind: &str, files: &[Found]) -> Result<Vec<Id>, Failure> {
    let (_, stored) = calls.images(patient, false).await?;
    let mut taken: BTreeSet<Id> = stored.iter().filter_map(|image| Id::from_wire(&image.id).ok()).collect();
    // An interrupted command leaves gaps in the count.
    let count = u32::try_from(stored.len() + files.len()).unwrap_or(u32::MAX);
    let mut series: BTreeMap<(i64, u64), Vec<Stored>> = BTreeMap::new();
    let mut ids = Vec::new();
    for file in files {
        let mut candidates = (0..=count).map(|nth| image_id(patient, kind, file.taken_ms, file.bytes, nth));
        let is_new = !series.contains_key(&(file.taken_ms, file.bytes));
        let unmatched = series.entry((file.taken_ms, file.bytes)).or_default();
        if is_new && stored.iter().any(|image| image.taken_ms == file.taken_ms) {
            for id in candidates.clone().filter(|id| taken.contains(id)) {
                unmatched.push((id, calls.image(id).await?.1.sha256.to_vec()));
            }
        }
        let own = if unmatched.is_empty() { None } else { sha256(file).await };
        let same = unmatched.iter().position(|(_, sha256)| own.is_some_and(|own| *sha256 == own));
        let id = same.map(|at| unmatched.remove(at).0).or_else(|| candidates.find(|id| taken.insert(*id)));
        ids.push(id.expect("there are more candidates than images and files"));
    }
    Ok(ids)
}

/// The upload reports a file that cannot be read.
async fn sha256(file: &Found) -> Option<[u8; 32]> {
    let source: Arc<dyn ImageSource> = Arc::new(std::fs::File::open(&file.path).and_then(FileSource::new).ok()?);
    digest(&source).await.ok()
}
