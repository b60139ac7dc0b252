//! The id and the date under which each file is stored.
//!
//! An id derives from the date and the size. Files that are equal in both, as the slices of one DICOM series are, differ only by
//! a counter. A file takes the id of the stored image with its content, so a repeated command stores nothing twice. Otherwise it
//! takes the first free id.
//!
//! Earlier versions dated every image by its file. An image that is stored under that date keeps it.

use super::files::InputFile;
use crate::failure::Result;
use crate::session::calls::ClusterCalls;
use crate::time::Zone;
use plantao_client::Id;
use plantao_client::images::{FileSource, ImageSource, digest, image_id};
use plantao_import_read::Moment;
use plantao_proto::public::v1::Image;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

/// An image's id and SHA-256.
type StoredImage = (Id, Vec<u8>);

#[derive(Clone, Copy, Debug)]
pub(super) struct ImageIdAndDate {
    pub(super) id: Id,
    pub(super) taken_ms: i64,
}

/// The images of one patient and one kind.
pub(super) struct ImageIdAllocator<'a> {
    calls: &'a ClusterCalls,
    patient: Id,
    kind: &'a str,
    stored: Vec<Image>,
    /// Ids of stored images, and of the files of this command.
    used: BTreeSet<Id>,
    /// By date and size: the stored images that no file has matched yet.
    unmatched: BTreeMap<(i64, u64), Vec<StoredImage>>,
    /// An interrupted command leaves gaps in the counter, but no stored image has a counter above this value.
    count_max: u32,
}

/// The date of a new image, and the date under which an earlier command may have stored it.
#[derive(Clone, Copy, Debug)]
pub(super) struct ImageDates {
    new_ms: i64,
    earlier_ms: i64,
}

impl ImageDates {
    /// `given` overrides the camera's date. The camera's clock is assumed to show the time of `zone`.
    pub(super) fn for_file(file: &InputFile, given: Option<i64>, zone: &Zone) -> Self {
        let made_ms = file.taken_at.and_then(|made| match made {
            Moment::Instant(ms) => Some(ms),
            Moment::Local(shown) => zone.to_instant_ms(shown),
        });
        Self { new_ms: given.or(made_ms).unwrap_or(file.modified_ms), earlier_ms: given.unwrap_or(file.modified_ms) }
    }
}

impl<'a> ImageIdAllocator<'a> {
    pub(super) async fn read(calls: &'a ClusterCalls, patient: Id, kind: &'a str, files: usize) -> Result<Self> {
        let (_, stored) = calls.images(patient, false).await?;
        let used = stored.iter().filter_map(|image| Id::from_wire(&image.id).ok()).collect();
        let count_max = u32::try_from(stored.len() + files).unwrap_or(u32::MAX);
        Ok(Self { calls, patient, kind, stored, used, unmatched: BTreeMap::new(), count_max })
    }

    /// Places a file whose id is given on the command line.
    pub(super) fn use_given_id(&self, id: Id, dates: ImageDates) -> ImageIdAndDate {
        let is_earlier = self.stored.iter().any(|image| image.id == id.to_wire() && image.taken_ms == dates.earlier_ms);
        ImageIdAndDate { id, taken_ms: if is_earlier { dates.earlier_ms } else { dates.new_ms } }
    }

    pub(super) async fn assign_id(&mut self, file: &InputFile, dates: ImageDates) -> Result<ImageIdAndDate> {
        for taken_ms in BTreeSet::from([dates.earlier_ms, dates.new_ms]) {
            if let Some(id) = self.match_stored_image(file, taken_ms).await? {
                return Ok(ImageIdAndDate { id, taken_ms });
            }
        }
        let free = self.candidate_ids(dates.new_ms, file.bytes).find(|id| !self.used.contains(id));
        let id = free.expect("there are more candidates than images and files");
        self.used.insert(id);
        Ok(ImageIdAndDate { id, taken_ms: dates.new_ms })
    }

    /// Finds the stored image of this date that has the file's content, and marks it as matched.
    async fn match_stored_image(&mut self, file: &InputFile, taken_ms: i64) -> Result<Option<Id>> {
        let key = (taken_ms, file.bytes);
        if !self.unmatched.contains_key(&key) {
            let mut stored_images = Vec::new();
            if self.stored.iter().any(|image| (image.taken_ms, image.bytes) == key) {
                let ids: Vec<Id> =
                    self.candidate_ids(taken_ms, file.bytes).filter(|id| self.used.contains(id)).collect();
                for id in ids {
                    let (_, image) = self.calls.image(id).await?;
                    stored_images.push((id, image.sha256.to_vec()));
                }
            }
            self.unmatched.insert(key, stored_images);
        }
        let Some(unmatched) = self.unmatched.get_mut(&key).filter(|images| !images.is_empty()) else { return Ok(None) };
        let own = sha256(file).await;
        let same = unmatched.iter().position(|(_, sha256)| own.is_some_and(|own| *sha256 == own));
        Ok(same.map(|at| unmatched.remove(at)).map(|(id, _)| id))
    }

    fn candidate_ids(&self, taken_ms: i64, bytes: u64) -> impl Iterator<Item = Id> {
        (0..=self.count_max).map(move |nth| image_id(self.patient, self.kind, taken_ms, bytes, nth))
    }
}

/// Returns `None` for an unreadable file, which the upload reports later.
async fn sha256(file: &InputFile) -> Option<[u8; 32]> {
    let source: Arc<dyn ImageSource> = Arc::new(std::fs::File::open(&file.path).and_then(FileSource::new).ok()?);
    digest(&source).await.ok()
}
