//! Draws random items for each drill. The restored node must serve them exactly as the network has them.

use crate::archive::{chunks_of_image, chunks_of_upload};
use crate::requests::{Error, Plaintext};
use minicbor::Decode;
use plantao_client_core::archive::{Digest, sha256};
use plantao_domain::computers::{self, Arrival, ComputerRow};
use plantao_domain::rows::{self, AppointmentRow, ImageRow, RecordRow, prefix};
use plantao_domain::{ChunkId, ClusterTime, ImageId, RecordId, View, ViewFault, images};
use plantao_node_base::entropy::{Entropy, random};
use plantao_node_store::crypto::Kind;
use plantao_node_store::storage::scan::scan;
use serde::{Deserialize, Serialize};

/// Of each kind. Digests cover all rows; samples show that keys open them and that a client gets them.
const SAMPLES_MAX: usize = 50;
/// Ten minutes of a line of 1 Mbit/s. The last image may lead past it.
const IMAGE_BYTES: u64 = 64 << 20;

/// One version of one item.
#[derive(Clone, Copy, Serialize, Deserialize)]
pub struct Sample {
    pub id: [u8; 16],
    pub version: u32,
    /// Of its document or image.
    pub sha256: Digest,
}

/// One file of a computer's repository.
#[derive(Clone, Serialize, Deserialize)]
pub struct BackupSample {
    pub computer: String,
    /// Its place in the order of arrival.
    pub number: u64,
}

#[derive(Default, Serialize, Deserialize)]
pub struct Samples {
    pub bookings: Vec<Sample>,
    pub records: Vec<Sample>,
    pub images: Vec<Sample>,
    pub backups: Vec<BackupSample>,
}

impl Samples {
    /// Also gives the chunks of the images, which are among those whose chunks `is_reachable` accepts. Blocks.
    pub(super) fn draw(
        plain: &Plaintext<'_>,
        now: ClusterTime,
        is_reachable: impl Fn(&ChunkId) -> bool,
        entropy: &dyn Entropy,
    ) -> Result<(Self, Vec<ChunkId>), Error> {
        let (view, mut samples, mut chunks, mut bytes) = (plain.view(), Self::default(), Vec::new(), 0);
        for (id, row) in reservoir::<AppointmentRow>(view, prefix::APPOINTMENT, entropy)? {
            let (version, frame) = row.document_frame(row.document.as_ref());
            let document = unless_erased(plain.of_patient(row.patient, &id, version, Kind::Appointment, frame))?;
            samples.bookings.extend(document.map(|document| Sample { id, version, sha256: sha256(&document) }));
        }
        for (id, RecordRow { patient, version, .. }) in reservoir(view, prefix::RECORD, entropy)? {
            let stored = rows::record_version(view, RecordId::from_bytes(id), version)?.ok_or(Error::Damaged)?;
            let document = unless_erased(plain.of_patient(patient, &id, version, Kind::Record, &stored.content))?;
            samples.records.extend(document.map(|document| Sample { id, version, sha256: sha256(&document) }));
        }
        for (id, row) in reservoir::<ImageRow>(view, prefix::IMAGE, entropy)? {
            let of_image = chunks_of_image(view, &row)?;
            if bytes < IMAGE_BYTES
                && of_image.iter().all(&is_reachable)
                && images::read_block(view, &row, now)?.is_none()
                && let Some(image) = unless_erased(plain.image(ImageId::from_bytes(id), &row))?
            {
                samples.images.push(Sample {
                    id,
                    version: 1,
                    sha256: image.sha256.try_into().map_err(|_| Error::Damaged)?,
                });
                chunks.extend(of_image);
                bytes += row.bytes;
            }
        }
        for computer in computers::rows::computers(view)? {
            for file in backup_files(view, &computer, entropy)? {
                let of_file = chunks_of_upload(view, file.upload)?;
                if of_file.iter().all(&is_reachable) {
                    samples.backups.push(BackupSample { computer: computer.name.clone(), number: file.number });
                    chunks.extend(of_file);
                }
            }
        }
        Ok((samples, chunks))
    }
}

/// The oldest file of a repository, which every copy of the archive has, and a random one. A file that has not left its unit
/// yet is no sample: `computer list` reports that.
fn backup_files(view: &dyn View, computer: &ComputerRow, entropy: &dyn Entropy) -> Result<Vec<Arrival>, ViewFault> {
    let waiting = computers::waiting(view, &images::Holders::read(view)?, computer.id, 1)?;
    let end = waiting.first().map_or(computer.next_number, |first| first.number);
    let mut files = Vec::new();
    for from in [0, u64::from_be_bytes(random(entropy)) % end.max(1)] {
        files.extend(
            computers::rows::arrivals(view, computer.id, from, 1)?.into_iter().filter(|file| file.number < end),
        );
    }
    files.dedup();
    Ok(files)
}

fn unless_erased<T>(opened: Result<T, Error>) -> Result<Option<T>, Error> {
    match opened {
        Err(Error::Erased) => Ok(None),
        other => other.map(Some),
    }
}

/// Each row has the same chance. Random ids would not give that: many programs count theirs up.
fn reservoir<T: for<'b> Decode<'b, ()>>(
    view: &dyn View,
    prefix: u8,
    entropy: &dyn Entropy,
) -> Result<Vec<([u8; 16], T)>, ViewFault> {
    let (key, mut drawn) = (random(entropy), std::collections::BTreeMap::new());
    for row in scan(view, prefix) {
        let row = row?;
        drawn.insert(*blake3::keyed_hash(&key, &row.0).as_bytes(), row);
        if drawn.len() > SAMPLES_MAX {
            drawn.pop_last();
        }
    }
    Ok(drawn.into_values().collect())
}
