//! Generates the images of a benchmark run. Every chunk of every image is unique, so that no chunk store can deduplicate it.

use bytes::Bytes;
use futures_util::future::BoxFuture;
use plantao_client::connect::Cluster;
use plantao_client::error::Error;
use plantao_client::images::{CHUNK_BYTES, IMAGE_BYTES_MAX, NewImage, PutError, ReadError, first_upload_id};
use plantao_client::services::LOCAL;
use plantao_net::id::Id;
use plantao_proto::public::v1;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::SystemTime;

/// Limits on the number and the total size of the images that reads choose from.
const IMAGES: u64 = 32;
const IMAGES_BYTES: u64 = 256 << 20;
/// The offset of a chunk's unique number. It lies in the DICOM preamble, because later bytes would be read as an element.
const STAMP_OFFSET: usize = 120;
/// The preamble, the signature, and an empty element that ends the header.
pub(super) const BYTES_MIN: usize = 140;
pub(super) const BYTES_MAX: usize = IMAGE_BYTES_MAX as usize;

/// Generates and stores images, all for one patient.
pub struct ImageGenerator {
    unit: Id,
    patient: Id,
    consent: Id,
    /// The incompressible bytes from which every image is derived.
    base: Vec<u8>,
    next: AtomicU64,
    images: Vec<Id>,
}

impl ImageGenerator {
    /// Grants a new consent for `patient`. Each image has `bytes` bytes, from 140 to 2 GiB, and one copy is held in memory.
    pub fn prepare(cluster: &Cluster, unit: Id, patient: Id, bytes: usize) -> BoxFuture<'_, Result<Self, Error>> {
        Box::pin(Self::with_consent(cluster, unit, patient, bytes))
    }

    async fn with_consent(cluster: &Cluster, unit: Id, patient: Id, bytes: usize) -> Result<Self, Error> {
        let random = || Id::random().map_err(Error::Randomness);
        let consent = random()?;
        let request = v1::GrantConsentRequest {
            consent_id: consent.to_wire(),
            patient_id: patient.to_wire(),
            unit_id: unit.to_wire(),
            purposes: vec![v1::Purpose::ClinicalImages.into()],
            document: Bytes::from_static(b"{}"),
            ..Default::default()
        };
        cluster.grant_consent(request).await?;
        // The seed is random, so that no two runs generate the same bytes.
        let start = u64::from_le_bytes(random()?.as_bytes()[..8].try_into().unwrap_or_default()) | 1;
        let mut base = Vec::with_capacity(bytes + 8);
        let mut state = start;
        while base.len() < bytes {
            state ^= state << 13;
            state ^= state >> 7;
            state ^= state << 17;
            base.extend_from_slice(&state.to_le_bytes());
        }
        base.truncate(bytes);
        base[..BYTES_MIN].fill(0);
        base[128..132].copy_from_slice(b"DICM");
        Ok(Self { unit, patient, consent, base, next: AtomicU64::new(start), images: Vec::new() })
    }

    /// Stores the images that [`Self::read_image`] chooses from.
    pub(super) async fn store_images_to_read(&mut self, cluster: &Cluster) -> Result<(), Error> {
        for _ in 0..(IMAGES_BYTES / self.base.len() as u64).clamp(1, IMAGES) {
            self.images.push(self.put_image(cluster).await?);
        }
        Ok(())
    }

    /// Returns the id of the consent that covers the images.
    pub fn consent(&self) -> Id {
        self.consent
    }

    /// Stores a new unique image, waits for the acknowledgement, and returns its id. The image is held in memory meanwhile.
    pub fn put_image<'a>(&'a self, cluster: &'a Cluster) -> BoxFuture<'a, Result<Id, Error>> {
        Box::pin(async move {
            let image_id = Id::new_time_ordered(SystemTime::now()).map_err(Error::Randomness)?;
            let image = NewImage {
                upload_id: first_upload_id(image_id),
                image_id,
                patient_id: self.patient,
                unit_id: self.unit,
                visit_id: None,
                consent_id: self.consent,
                kind: "carga".to_owned(),
                media_type: v1::MediaType::Dicom,
                taken_ms: 0,
                name: String::new(),
                remarks: String::new(),
            };
            let mut bytes = self.base.clone();
            for chunk in bytes.chunks_mut(CHUNK_BYTES as usize) {
                let stamp = self.next.fetch_add(1, Ordering::Relaxed).to_le_bytes();
                // The last chunk may be too short to hold a stamp at the usual offset.
                match chunk.get_mut(STAMP_OFFSET..STAMP_OFFSET + 8) {
                    Some(place) => place.copy_from_slice(&stamp),
                    None => chunk.iter_mut().zip(stamp).for_each(|(byte, stamp)| *byte ^= stamp),
                }
            }
            match cluster.put_image(&image, Arc::new(Bytes::from(bytes)), |_| {}).await {
                Ok(_) => Ok(image_id),
                Err(PutError::Call(error)) => Err(error),
                Err(PutError::Waiting { .. }) => Err(Error::Protocol("an image that waits for another site")),
                // Reading from memory cannot fail, and the bytes cannot change.
                Err(_) => Err(Error::Protocol("an image of a run that cannot be put")),
            }
        })
    }

    /// Reads image `nth` with a local read, and verifies its SHA-256.
    pub(super) async fn read_image(&self, cluster: &Cluster, nth: u64) -> Result<(), Error> {
        let at = usize::try_from(nth % self.images.len().max(1) as u64).unwrap_or(0);
        let image_id = self.images.get(at).ok_or(Error::Protocol("a run without images"))?.to_wire();
        let request = v1::ReadImageRequest { read: Some(LOCAL), image_id, ..v1::ReadImageRequest::default() };
        match cluster.read_image(request, |_| Ok(())).await {
            Ok(_) => Ok(()),
            Err(ReadError::Call(error)) => Err(error),
            Err(ReadError::Sink(_)) => Err(Error::Protocol("a sink that takes everything refused")),
            Err(ReadError::OtherDigest) => Err(Error::Protocol("an image with another SHA-256 than it was sent with")),
        }
    }
}
