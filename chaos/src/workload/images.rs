//! Clients that store and read images and documents. A few contents of one or more chunks recur, so images share
//! chunks. After a timeout, a client retries with the same ids, abandons the upload, or leaves it open. It stores the same
//! content again just when nodes may be deleting the leftover chunks. Every download is compared byte by byte.

use super::{PLAINTEXT_MARKER, WorkloadClinic, WorkloadWorld};
use bytes::Bytes;
use plantao_client::images::{NewDocument, NewImage, PutError, PutOptions, ReadError, first_upload_id};
use plantao_client::{Cluster, Error, Id};
use plantao_proto::public::v1;
use plantao_test_harness::command::nanos;
use plantao_test_harness::seed::SeededRng;
use std::collections::BTreeMap;
use std::ops::Range;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

/// The base of the image clients' random streams, distinct from those of the other clients.
const IMAGE_STREAM: u64 = 1 << 34;
/// The number of distinct contents for all patients. They are few, so that one upload needs the chunks that another left behind.
const CONTENT_COUNT: u64 = 12;
/// The lengths of the contents: less than a chunk, a chunk plus one byte, and three chunks.
const CONTENT_LENGTHS: [usize; 6] = [900, 12_345, 140_000, 400_000, 1_048_577, 2_300_000];
/// The start of a JPEG file. The rest is not valid JPEG, so the image gets no thumbnail.
const JPEG_HEAD: &[u8] = b"\xff\xd8\xff\xe0\0\x10JFIF\0";
/// The offset at which the JPEG segment that `JPEG_HEAD` begins ends.
const HEAD_SEGMENT_END: usize = 20;
/// The offset of the marker that must never appear on a disk.
const MARKER_OFFSET: usize = 64;
/// The contents that a clerk sends: mostly short ones, and one of two chunks.
const CLERKS_CONTENTS: [u64; 8] = [0, 1, 2, 4, 6, 7, 7, 8];
const CLERK_TIMEOUT: Duration = Duration::from_secs(3);
/// The minimum and maximum pause between two calls.
const PAUSE: [Duration; 2] = [Duration::from_millis(150), Duration::from_millis(1_200)];
/// The range of a call's timeout.
const CALL_TIMEOUT: [Duration; 2] = [Duration::from_millis(150), Duration::from_secs(12)];
/// One image client in this many is careless: it mostly uploads long, unique contents and stops after a chunk or two. Those
/// chunks stay unreferenced, and are garbage-collected.
const CARELESS_EVERY: u32 = 3;
const CARELESS_PERCENT: u64 = 75;
const CARELESS_CONTENTS: u64 = 1 << 32;
const CARELESS_LENGTH: usize = 3_300_000;
const SHORT_PAUSE: [Duration; 2] = [Duration::from_millis(80), Duration::from_millis(500)];
/// The timeout of an upload that is meant to stay unfinished. With twice this time, half as many leave an unreferenced chunk.
const UNFINISHED_UPLOAD_TIMEOUT: [Duration; 2] = [Duration::from_millis(60), Duration::from_millis(200)];
/// The delay before an unfinished content is uploaded again for the same patient, which needs the same chunks. With the test's
/// settings, nodes mark unreferenced chunks 10 to 13 seconds after they arrive, and delete them 4 to 6 seconds later.
const REUPLOAD_DELAY: [Duration; 2] = [Duration::from_millis(11_500), Duration::from_millis(17_500)];
/// A repeated upload is interrupted once, for longer than a chunk marked for deletion is kept. Meanwhile its chunks have
/// receipts, but no part refers to them yet.
const INTERRUPTION: [Duration; 2] = [Duration::from_secs(5), Duration::from_secs(6)];
/// The number of retries for a consent, which is high because the cluster has only just formed.
const CONSENT_TRIES: u32 = 60;
/// One day before 1970, so that a consent is already valid by every clock that a run may have.
const VALID_FROM_MS: i64 = -24 * 60 * 60 * 1_000;

/// One image of the workload.
#[derive(Clone, Copy, Debug)]
pub(crate) struct StoredImage {
    content: u64,
    /// The time at which the cluster acknowledged the image.
    pub(crate) acknowledged_ns: Option<u64>,
}

/// The result of reading an image.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum ImageReadResult {
    /// The bytes match the upload.
    Intact,
    /// The bytes differ from the upload.
    Corrupt,
    /// The cluster says that the image does not exist.
    Absent,
    /// The image was temporarily unavailable, or no node responded.
    Unavailable,
    /// An unexpected refusal, with its error code.
    Refused(Option<u32>),
}

/// One read of an image.
#[derive(Clone, Copy, Debug)]
pub(crate) struct ImageRead {
    pub(crate) image: Id,
    pub(crate) started_ns: u64,
    pub(crate) result: ImageReadResult,
}

/// A file that a node took into its outbox.
#[derive(Clone, Copy, Debug)]
pub(crate) struct OutboxFile {
    pub(crate) image: Id,
    /// The number of the client that sent the file.
    pub(crate) client: u32,
    pub(crate) started_ns: u64,
    pub(crate) answered_ns: u64,
}

#[derive(Debug, Default)]
struct ImageLedgerState {
    outbox_files: Vec<OutboxFile>,
    stored_images: BTreeMap<Id, StoredImage>,
    reads: Vec<ImageRead>,
    /// Responses to uploads that the workload should never get.
    unexpected_errors: Vec<(Id, String)>,
}

/// The image clients' shared record of uploads and reads. Clones share their state.
#[derive(Clone, Debug, Default)]
pub(crate) struct ImageLedger {
    state: Arc<Mutex<ImageLedgerState>>,
}

impl ImageLedger {
    fn with_state<T>(&self, action: impl FnOnce(&mut ImageLedgerState) -> T) -> T {
        // Each change is one insertion, so the ledger is consistent even if the lock is poisoned.
        action(&mut self.state.lock().unwrap_or_else(PoisonError::into_inner))
    }

    /// Every image that a client began to store.
    pub(crate) fn stored_images(&self) -> BTreeMap<Id, StoredImage> {
        self.with_state(|state| state.stored_images.clone())
    }

    /// All reads of images, in the order in which they ended.
    pub(crate) fn reads(&self) -> Vec<ImageRead> {
        self.with_state(|state| state.reads.clone())
    }

    /// Responses to uploads that no fault explains.
    pub(crate) fn unexpected_errors(&self) -> Vec<(Id, String)> {
        self.with_state(|state| state.unexpected_errors.clone())
    }

    /// Every file that got a provisional response.
    pub(crate) fn outbox_files(&self) -> Vec<OutboxFile> {
        self.with_state(|state| state.outbox_files.clone())
    }

    /// Records the time at which the cluster first acknowledged the image.
    pub(crate) fn mark_acknowledged(&self, image: Id, now_ns: u64) {
        self.with_state(|state| {
            if let Some(stored) = state.stored_images.get_mut(&image) {
                stored.acknowledged_ns.get_or_insert(now_ns);
            }
        });
    }

    fn random_image(&self, rng: &mut SeededRng) -> Option<(Id, StoredImage)> {
        self.with_state(|state| {
            // Prefer the newest images, because those can still be affected by a bug.
            let among = state.stored_images.len().min(if rng.with_probability(70) { 6 } else { usize::MAX }) as u64;
            let nth = usize::try_from(rng.next_below(among)).unwrap_or(0);
            state.stored_images.iter().nth_back(nth).map(|(id, stored)| (*id, *stored))
        })
    }
}

/// Generates the bytes of the content with this number.
fn generate_content(seed: u64, number: u64) -> Bytes {
    let mut rng = SeededRng::new(seed, IMAGE_STREAM + 1 + number);
    let nth = usize::try_from(number).unwrap_or(0) % CONTENT_LENGTHS.len();
    let length = if number < CARELESS_CONTENTS { CONTENT_LENGTHS[nth] } else { CARELESS_LENGTH };
    let mut bytes = JPEG_HEAD.to_vec();
    bytes.resize(length, 0);
    for eight in bytes[JPEG_HEAD.len()..].chunks_mut(8) {
        eight.copy_from_slice(&rng.next_u64().to_be_bytes()[..eight.len()]);
    }
    bytes[MARKER_OFFSET..][..PLAINTEXT_MARKER.len()].copy_from_slice(PLAINTEXT_MARKER.as_bytes());
    // The client library refuses a JPEG without an end marker. The zero stops it from parsing random bytes as a segment's length.
    bytes[HEAD_SEGMENT_END] = 0;
    bytes[length - 2..].copy_from_slice(b"\xff\xd9");
    bytes.into()
}

impl StoredImage {
    /// The bytes that were uploaded for this image.
    pub(crate) fn bytes(&self, seed: u64) -> Bytes {
        generate_content(seed, self.content)
    }
}

fn new_image(image_id: Id, unit_id: Id, patient_id: Id, consent_id: Id) -> NewImage {
    NewImage {
        upload_id: first_upload_id(image_id),
        image_id,
        patient_id,
        unit_id,
        visit_id: None,
        consent_id,
        kind: "antes".to_owned(),
        media_type: v1::MediaType::Jpeg,
        taken_ms: 0,
        name: PLAINTEXT_MARKER.to_owned(),
        remarks: PLAINTEXT_MARKER.to_owned(),
    }
}

/// One content in five is stored as a patient's document, and one as a unit's. The kind depends only on the content, so that a
/// later upload needs exactly the chunks that an earlier upload left behind.
fn as_document(image: &NewImage, content: u64) -> Option<NewDocument> {
    let patient_id = match content % 5 {
        0 => Some(image.patient_id),
        1 => None,
        _ => return None,
    };
    Some(NewDocument {
        id: image.image_id,
        patient_id,
        unit_id: image.unit_id,
        consent_id: None,
        kind: "report".to_owned(),
        date_ms: image.taken_ms,
        name: image.name.clone(),
        remarks: image.remarks.clone(),
    })
}

/// Reads the range `part` of an image, and compares it with the same range of the uploaded bytes.
pub(crate) async fn read_and_compare(
    cluster: &Cluster,
    image: Id,
    stored: &Bytes,
    part: Range<usize>,
) -> ImageReadResult {
    let mut bytes = Vec::with_capacity(part.len());
    let offset = part.start as u64;
    let length = part.len() as u64;
    let request = v1::ReadImageRequest { image_id: image.to_wire(), offset, length, ..Default::default() };
    let read = cluster.read_image(request, |piece| {
        bytes.extend_from_slice(&piece);
        Ok(())
    });
    match Box::pin(read).await {
        Ok(_) if stored.get(part).is_some_and(|part| part == bytes) => ImageReadResult::Intact,
        Ok(_) | Err(ReadError::OtherDigest) => ImageReadResult::Corrupt,
        Err(ReadError::Call(Error::NotFound(_))) => ImageReadResult::Absent,
        // A read needs the image's manifest, key and chunks, and any of them may be temporarily unreachable.
        Err(ReadError::Call(Error::Unavailable(_) | Error::Unknown { .. })) => ImageReadResult::Unavailable,
        // A node whose clock is years ahead considers every certificate expired.
        Err(ReadError::Call(Error::Denied(answer))) if answer.code.is_none() => ImageReadResult::Unavailable,
        Err(ReadError::Call(error)) => ImageReadResult::Refused(error.code()),
        Err(_) => ImageReadResult::Refused(None),
    }
}

/// An unfinished upload.
#[derive(Clone, Copy, Debug)]
struct UnfinishedUpload {
    /// The time at which the content is uploaded again.
    due_ns: u64,
    /// The upload may still be open. While it is open, nodes delete no chunk of its patient.
    upload: Id,
    content: u64,
    patient: Id,
    consent: Id,
    /// The image and unit of an upload that was only interrupted, and resumes with the same ids.
    interrupted: Option<(Id, Id)>,
}

/// A client that stores and reads images.
pub(crate) struct ImageClient<W> {
    world: W,
    cluster: Cluster,
    seed: u64,
    clinic: Arc<WorkloadClinic>,
    image_ledger: ImageLedger,
    rng: SeededRng,
    is_careless: bool,
    /// The factor by which the pauses between calls are stretched.
    pace: u32,
    unfinished: Vec<UnfinishedUpload>,
}

impl<W: WorkloadWorld> ImageClient<W> {
    /// Creates the image client `number` for a seed. Numbers start at 1.
    pub(crate) fn new(
        world: &W,
        number: u32,
        seed: u64,
        clinic: &Arc<WorkloadClinic>,
        image_ledger: &ImageLedger,
    ) -> Self {
        Self {
            cluster: world.cluster(number),
            world: world.clone(),
            seed,
            clinic: Arc::clone(clinic),
            image_ledger: image_ledger.clone(),
            rng: SeededRng::new(seed, IMAGE_STREAM << 1 | u64::from(number)),
            is_careless: number.is_multiple_of(CARELESS_EVERY),
            pace: 1,
            unfinished: Vec::new(),
        }
    }

    /// Spreads the same work over `pace` times the time. The timeouts of single calls stay the same.
    pub(crate) fn slowed_by(self, pace: u32) -> Self {
        Self { pace, ..self }
    }

    /// Makes the image client leave most uploads unfinished, whatever its number.
    pub(crate) fn abandoning_uploads(self) -> Self {
        Self { is_careless: true, ..self }
    }

    /// Replaces the image client's connection to the cluster.
    pub(super) fn with_cluster(self, cluster: Cluster) -> Self {
        Self { cluster, ..self }
    }

    /// Records each patient's consent to images. Call this once, before any image client runs.
    ///
    /// # Errors
    /// Fails if the cluster does not accept a consent after all retries.
    pub(crate) async fn grant_consents(world: &W, clinic: &WorkloadClinic) -> anyhow::Result<()> {
        let cluster = world.cluster(0);
        for (patient, consent) in clinic.consents() {
            let mut tries = 0;
            loop {
                let request = v1::GrantConsentRequest {
                    header: None,
                    consent_id: consent.to_wire(),
                    patient_id: patient.to_wire(),
                    unit_id: clinic.units()[0].to_wire(),
                    purposes: vec![v1::Purpose::ClinicalImages.into()],
                    valid_from_ms: VALID_FROM_MS,
                    valid_until_ms: 0,
                    document: PLAINTEXT_MARKER.as_bytes().into(),
                };
                match cluster.grant_consent(request).await {
                    Ok(_) => break,
                    Err(error) if tries >= CONSENT_TRIES => anyhow::bail!("no consent was taken: {error}"),
                    Err(_) => tries += 1,
                }
                tokio::time::sleep(Duration::from_millis(500)).await;
            }
        }
        Ok(())
    }

    /// Runs until `stop` is set. The call in flight is finished or times out.
    pub(crate) async fn run(mut self, stop: Arc<AtomicBool>) {
        while !stop.load(Ordering::Relaxed) {
            match self.image_ledger.random_image(&mut self.rng) {
                Some((image, stored)) if !self.is_careless && self.rng.with_probability(50) => {
                    self.read_and_compare(image, stored).await
                }
                _ => self.store_with_retries(&stop).await,
            }
            let [least, most] = if self.is_careless { SHORT_PAUSE } else { PAUSE };
            tokio::time::sleep(self.rng.duration_between(least, most) * self.pace).await;
        }
    }

    async fn read_and_compare(&mut self, image: Id, stored: StoredImage) {
        let started_ns = self.world.now_ns();
        let bytes = stored.bytes(self.seed);
        let reading = read_and_compare(&self.cluster, image, &bytes, 0..bytes.len());
        let result = tokio::time::timeout(CALL_TIMEOUT[1], reading).await.unwrap_or(ImageReadResult::Unavailable);
        self.image_ledger.with_state(|state| state.reads.push(ImageRead { image, started_ns, result }));
    }

    /// Removes and returns an unfinished upload whose repetition is due.
    fn take_due_upload(&mut self) -> Option<UnfinishedUpload> {
        let now_ns = self.world.now_ns();
        let index = self.unfinished.iter().position(|unfinished| unfinished.due_ns <= now_ns)?;
        Some(self.unfinished.remove(index))
    }

    /// Abandons an upload. Its chunks become unreferenced, unless another image uses them.
    async fn abandon_upload(&self, upload: Id) {
        let abandoning = self.cluster.abandon_upload(upload);
        let _ = tokio::time::timeout(CALL_TIMEOUT[1], Box::pin(abandoning)).await;
    }

    async fn store_with_retries(&mut self, stop: &AtomicBool) {
        if let Some(unfinished) = self.unfinished.iter().rfind(|unfinished| unfinished.interrupted.is_none()) {
            // An earlier attempt to abandon this upload may have failed, or there was none.
            self.abandon_upload(unfinished.upload).await;
        }
        let repeated = self.take_due_upload();
        let will_abandon = repeated.is_none() && self.is_careless && self.rng.with_probability(CARELESS_PERCENT);
        let (number, (patient_id, consent_id)) = match repeated {
            Some(unfinished) => (unfinished.content, (unfinished.patient, unfinished.consent)),
            None if will_abandon => {
                (CARELESS_CONTENTS + self.rng.next_below(1 << 16), self.clinic.random_consent(&mut self.rng))
            }
            None => (self.rng.next_below(CONTENT_COUNT), self.clinic.random_consent(&mut self.rng)),
        };
        let resumed = repeated.and_then(|unfinished| unfinished.interrupted);
        let (image_id, unit_id) =
            resumed.unwrap_or_else(|| (self.rng.next_id(), self.clinic.random_unit(&mut self.rng)));
        let new = new_image(image_id, unit_id, patient_id, consent_id);
        let stored = StoredImage { content: number, acknowledged_ns: None };
        self.image_ledger.with_state(|state| state.stored_images.insert(new.image_id, stored));
        let bytes = generate_content(self.seed, number);
        let is_interrupted = self.is_careless && repeated.is_some() && resumed.is_none();
        loop {
            let [least, most] = if will_abandon || is_interrupted { UNFINISHED_UPLOAD_TIMEOUT } else { CALL_TIMEOUT };
            let patience = self.rng.duration_between(least, most);
            let uploading = self.upload(&new, number, bytes.clone(), patience);
            match tokio::time::timeout(patience, Box::pin(uploading)).await {
                Ok(Ok(_)) => return self.image_ledger.mark_acknowledged(new.image_id, self.world.now_ns()),
                Ok(Err(error)) => self.record_if_unexpected(new.image_id, &error),
                Err(_) => {}
            }
            match self.rng.next_below(100) {
                _ if is_interrupted => break,
                // Retry with the same ids, as a restarted client does, unless the run is stopping.
                0..60 if !will_abandon && !stop.load(Ordering::Relaxed) => {}
                0..85 => break self.abandon_upload(new.upload_id).await,
                _ => break,
            }
            tokio::time::sleep(self.rng.duration_between(PAUSE[0], PAUSE[1])).await;
        }
        let [least, most] = if is_interrupted { INTERRUPTION } else { REUPLOAD_DELAY };
        let delay = self.rng.duration_between(least, most) * self.pace;
        let due_ns = self.world.now_ns().saturating_add(nanos(delay));
        let upload = new.upload_id;
        let patient = patient_id;
        let consent = consent_id;
        let interrupted = is_interrupted.then_some((image_id, unit_id));
        self.unfinished.push(UnfinishedUpload { due_ns, upload, content: number, patient, consent, interrupted });
    }

    /// Stores one file of a unit, without retries, for the client `client`, which accepts provisional work.
    pub(super) async fn store_file_without_retry(&mut self, client: u32, unit: Id) {
        let number = self.rng.one_of(&CLERKS_CONTENTS).copied().unwrap_or(0);
        let image = self.rng.next_id();
        let (patient, consent) = self.clinic.random_consent(&mut self.rng);
        let new = new_image(image, unit, patient, consent);
        let started_ns = self.world.now_ns();
        self.image_ledger.with_state(|state| {
            state.stored_images.insert(image, StoredImage { content: number, acknowledged_ns: None })
        });
        let uploading = self.upload(&new, number, generate_content(self.seed, number), CLERK_TIMEOUT);
        match tokio::time::timeout(CLERK_TIMEOUT, Box::pin(uploading)).await {
            Ok(Ok(response)) if response.image.as_ref().is_some_and(|image| image.provisional) => {
                let file = OutboxFile { image, client, started_ns, answered_ns: self.world.now_ns() };
                self.image_ledger.with_state(|state| state.outbox_files.push(file));
            }
            Ok(Ok(_)) => self.image_ledger.mark_acknowledged(image, self.world.now_ns()),
            Ok(Err(error)) => self.record_if_unexpected(image, &error),
            Err(_) => {}
        }
    }

    /// Sends the bytes of a content, as an image or as a document.
    async fn upload(
        &self,
        new: &NewImage,
        content: u64,
        bytes: Bytes,
        patience: Duration,
    ) -> Result<v1::ImageCommitted, PutError> {
        let options = PutOptions { stall_timeout: patience, ..PutOptions::default() };
        let source = Arc::new(bytes);
        match as_document(new, content) {
            Some(document) => self.cluster.put_document(&document, source, &options, |_| {}).await,
            None => self.cluster.put_image_with(new, source, &options, |_| {}).await,
        }
    }

    /// Records an upload's error as unexpected, unless a fault can explain it.
    fn record_if_unexpected(&self, image: Id, error: &PutError) {
        let is_unexpected = match error {
            PutError::Waiting { .. } | PutError::Call(Error::Unavailable(_) | Error::Unknown { .. }) => false,
            PutError::Call(Error::Denied(answer)) => answer.code.is_some(),
            // Simulated time begins in 1970. A node whose clock is years ahead mistakes such a deadline for a value in seconds.
            PutError::Call(Error::Invalid(answer)) => !answer.message.starts_with("header.not_after_ms: lies in 1970"),
            _ => true,
        };
        if is_unexpected {
            self.image_ledger.with_state(|state| state.unexpected_errors.push((image, format!("{error:?}"))));
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn generated_image_contents_are_distinct_and_reproducible() {
        for number in 0..CONTENT_COUNT {
            let bytes = generate_content(7, number);
            assert_eq!(bytes.len(), CONTENT_LENGTHS[number as usize % CONTENT_LENGTHS.len()]);
            assert_eq!(bytes, generate_content(7, number));
            assert!(bytes.starts_with(JPEG_HEAD));
            assert_ne!(bytes, generate_content(8, number));
            assert!((0..number).all(|other| generate_content(7, other) != bytes));
        }
        let careless = generate_content(7, CARELESS_CONTENTS + 3);
        assert!(careless.len() == CARELESS_LENGTH && careless != generate_content(7, CARELESS_CONTENTS));
    }
}
