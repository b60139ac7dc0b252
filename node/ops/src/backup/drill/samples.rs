//! Draws random items for each drill. The restored node must serve them exactly as the cluster has them.

use crate::backup::archive::{chunks_of_image, chunks_of_upload};
use minicbor::Decode;
use plantao_net::archive::{Digest, sha256};
use plantao_node_base::entropy::{Entropy, random};
use plantao_node_clinic::pipeline::Error;
use plantao_node_clinic::plaintext::RowDecryptor;
use plantao_node_clinic::scan::scan_rows;
use plantao_node_rules::clinic::images;
use plantao_node_rules::rows::{AppointmentRow, ImageRow, RecordRow, prefix};
use plantao_node_rules::security::computers::{self, ComputerRow, FileArrival};
use plantao_node_rules::{ChunkId, ClusterTime, ImageId, RecordId, View, ViewFault, rows};
use plantao_node_store::crypto::FrameKind;
use serde::{Deserialize, Serialize};

/// Samples per kind of item. Digests cover all rows; samples show that the keys decrypt them and that a client can read them.
const SAMPLES_MAX: usize = 50;
/// Size limit of the sampled images: ten minutes on a link of 1 Mbit/s. The last image may exceed it.
const IMAGE_BYTES: u64 = 64 << 20;

/// One version of one item.
#[derive(Clone, Copy, Serialize, Deserialize)]
pub struct SampledVersion {
    pub id: [u8; 16],
    pub version: u32,
    /// Digest of the item's document or image.
    pub sha256: Digest,
}

/// One file of a computer's repository.
#[derive(Clone, Serialize, Deserialize)]
pub struct SampledBackupFile {
    pub computer: String,
    /// The file's number in the order of arrival.
    pub number: u64,
}

#[derive(Default, Serialize, Deserialize)]
pub struct DrillSamples {
    pub bookings: Vec<SampledVersion>,
    pub records: Vec<SampledVersion>,
    pub images: Vec<SampledVersion>,
    pub backups: Vec<SampledBackupFile>,
}

impl DrillSamples {
    /// Draws the samples, and also returns their chunks. A file is drawn only if `is_reachable` accepts all its chunks. Blocks.
    pub(super) fn draw_random(
        plain: &RowDecryptor<'_>,
        now: ClusterTime,
        is_reachable: impl Fn(&ChunkId) -> bool,
        entropy: &dyn Entropy,
    ) -> Result<(Self, Vec<ChunkId>), Error> {
        let (view, mut samples, mut chunks, mut bytes) = (plain.view(), Self::default(), Vec::new(), 0);
        for (id, row) in reservoir_sample::<AppointmentRow>(view, prefix::APPOINTMENT, entropy)? {
            let (version, frame) = row.document_ciphertext(row.document.as_ref());
            let document =
                none_if_erased(plain.decrypt_for_patient(row.patient, &id, version, FrameKind::Appointment, frame))?;
            samples.bookings.extend(document.map(|document| SampledVersion { id, version, sha256: sha256(&document) }));
        }
        for (id, RecordRow { patient, version, .. }) in reservoir_sample(view, prefix::RECORD, entropy)? {
            let stored = rows::record_version(view, RecordId::from_bytes(id), version)?.ok_or(Error::Damaged)?;
            let document =
                none_if_erased(plain.decrypt_for_patient(patient, &id, version, FrameKind::Record, &stored.content))?;
            samples.records.extend(document.map(|document| SampledVersion { id, version, sha256: sha256(&document) }));
        }
        for (id, row) in reservoir_sample::<ImageRow>(view, prefix::IMAGE, entropy)? {
            let of_image = chunks_of_image(view, &row)?;
            if bytes < IMAGE_BYTES
                && of_image.iter().all(&is_reachable)
                && images::file_read_rejection(view, &row, now)?.is_none()
                && let Some(image) = none_if_erased(plain.decrypt_image_metadata(ImageId::from_bytes(id), &row))?
            {
                let sha256 = image.sha256.try_into().map_err(|_| Error::Damaged)?;
                samples.images.push(SampledVersion { id, version: 1, sha256 });
                chunks.extend(of_image);
                bytes += row.bytes;
            }
        }
        for computer in computers::rows::computers(view)? {
            for file in sample_files(view, &computer, entropy)? {
                let of_file = chunks_of_upload(view, file.upload)?;
                if of_file.iter().all(&is_reachable) {
                    samples.backups.push(SampledBackupFile { computer: computer.name.clone(), number: file.number });
                    chunks.extend(of_file);
                }
            }
        }
        Ok((samples, chunks))
    }
}

/// Picks the oldest file of a repository, which every copy of the archive has, and a random file. A file that has not left its
/// unit yet is not sampled, because `computer list` reports such files.
fn sample_files(view: &dyn View, computer: &ComputerRow, entropy: &dyn Entropy) -> Result<Vec<FileArrival>, ViewFault> {
    let waiting = computers::files_awaiting_copy(view, &images::ChunkHolders::read(view)?, computer.id, 1)?;
    let end = waiting.first().map_or(computer.next_number, |first| first.number);
    let mut files = Vec::new();
    for from in [0, u64::from_be_bytes(random(entropy)) % end.max(1)] {
        let arrivals = computers::rows::file_arrivals(view, computer.id, from, 1)?;
        files.extend(arrivals.into_iter().filter(|file| file.number < end));
    }
    files.dedup();
    Ok(files)
}

fn none_if_erased<T>(opened: Result<T, Error>) -> Result<Option<T>, Error> {
    match opened {
        Err(Error::Erased) => Ok(None),
        other => other.map(Some),
    }
}

/// Reservoir sampling gives each row the same chance. Seeking to random ids would not, because many programs use sequential ids.
fn reservoir_sample<T: for<'b> Decode<'b, ()>>(
    view: &dyn View,
    prefix: u8,
    entropy: &dyn Entropy,
) -> Result<Vec<([u8; 16], T)>, ViewFault> {
    let (key, mut drawn) = (random(entropy), std::collections::BTreeMap::new());
    for row in scan_rows(view, prefix) {
        let (id, row) = row?;
        drawn.insert(*blake3::keyed_hash(&key, &id).as_bytes(), (id, row));
        if drawn.len() > SAMPLES_MAX {
            drawn.pop_last();
        }
    }
    Ok(drawn.into_values().collect())
}
