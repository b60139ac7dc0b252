//! Receives a file of a repository. The file's SHA-256 is compared with its name before any chunk is written, so that a refused
//! file takes no disk space.

use super::{Repositories, RepositoryError, ResticAccess, Result};
use crate::computers::ComputerAccounts;
use crate::images::chunks::placement;
use crate::images::{ChunkReceipt, Error, StoreChunkError};
use crate::pipeline;
use bytes::Bytes;
use futures_util::{StreamExt as _, TryStreamExt as _, stream};
use plantao_node_base::entropy::random;
use plantao_node_base::work;
use plantao_node_rules::clinic::images::{CHUNK_BYTES, ChunkEntry, Receipt, ResticFileUpload, part_digest};
use plantao_node_rules::rows::KeyOwner;
use plantao_node_rules::security::computers::{
    ComputerRow, FILE_BYTES_MAX, FileAdmission, FileKind, FileName, NewFileContent, SMALL_FILE_BYTES_MAX, SnapshotFlaw,
    StoreBackupFile, check_file_admission,
};
use plantao_node_rules::{Command, ImageId, Rejection, UploadId};
use plantao_node_store::chunks::PutError;
use plantao_node_store::crypto::{DataKey, encrypt_chunk};
use plantao_text::Phrase;
use sha2::{Digest as _, Sha256};
use std::sync::Arc;
use tokio::sync::OwnedSemaphorePermit;

/// Chunks of one file that are encrypted and written at once. restic sends several files at a time, and images share the disk.
const CHUNKS_AT_ONCE: usize = 2;

/// A file that the node has agreed to receive, with the pieces received so far.
pub struct IncomingFile {
    computer: ComputerRow,
    file: FileName,
    bytes: u64,
    admission: FileAdmission,
    flaw: Option<SnapshotFlaw>,
    pieces: Vec<Bytes>,
    _memory: OwnedSemaphorePermit,
}

impl IncomingFile {
    /// Adds the next MiB of the file, or its remainder.
    ///
    /// # Errors
    /// The piece has the wrong length.
    pub fn push_piece(&mut self, piece: Bytes) -> Result {
        if piece.is_empty() || piece.len() as u64 != self.missing_bytes().min(CHUNK_BYTES.into()) {
            return Err(invalid_field("data", Phrase("request-must-1-mib")));
        }
        self.pieces.push(piece);
        Ok(())
    }

    fn missing_bytes(&self) -> u64 {
        self.bytes.saturating_sub(self.pieces.len() as u64 * u64::from(CHUNK_BYTES))
    }
}

fn invalid_field(field: &'static str, why: Phrase) -> RepositoryError {
    pipeline::Error::Invalid { field, why }.into()
}

impl Repositories {
    /// Checks the account, the size, the quota and the disk.
    ///
    /// # Errors
    /// See [`RepositoryError`].
    pub async fn admit_file(
        &self,
        access: &ResticAccess,
        file: FileName,
        bytes: u64,
    ) -> Result<(ComputerRow, FileAdmission)> {
        let computer = self.authenticate_writer(access).await?;
        if file.kind.is_small() && !(1..=SMALL_FILE_BYTES_MAX).contains(&bytes) {
            return Err(invalid_field("bytes", Phrase("request-config-key-and-lock-1")));
        } else if !(1..=FILE_BYTES_MAX).contains(&bytes) {
            return Err(invalid_field("bytes", Phrase("request-file-1-byte-to-80")));
        }
        let admission = check_file_admission(self.requests().view(), &computer, file, bytes)??;
        let needs_room = admission == FileAdmission::New && !file.kind.is_small();
        if needs_room && self.images.chunks().store().is_none() {
            return Err(Error::NoStore.into());
        } else if needs_room && !self.images.chunks().has_free_bytes(self.free_bytes_min.saturating_add(bytes)) {
            return Err(RepositoryError::NoRoom);
        }
        Ok((computer, admission))
    }

    /// Admits a file, and reserves memory for it. It never waits for memory: an unread stream would hold up its connection.
    ///
    /// # Errors
    /// See [`RepositoryError`].
    pub async fn begin_file(&self, access: &ResticAccess, file: FileName, bytes: u64) -> Result<IncomingFile> {
        let (computer, admission) = self.admit_file(access, file, bytes).await?;
        let permits = u32::try_from(bytes).unwrap_or(u32::MAX);
        let memory = Arc::clone(&self.intake).try_acquire_many_owned(permits).map_err(|_| Error::Busy)?;
        let awaits_report = access.reports && file.kind == FileKind::Snapshot;
        let flaw = awaits_report.then_some(SnapshotFlaw::Unreported);
        Ok(IncomingFile { computer, file, bytes, admission, flaw, pieces: Vec::new(), _memory: memory })
    }

    /// Returns once the file is on this node's disk, and in the log.
    ///
    /// # Errors
    /// See [`RepositoryError`].
    pub async fn store_file(&self, incoming: IncomingFile) -> Result {
        // A separate task writes, or a sender that disconnects before the log entry would leave chunks outside the quota.
        let repositories = self.clone();
        work::spawn(async move { repositories.write_file(incoming).await }).await.map_err(|_| Error::Busy)?
    }

    async fn write_file(&self, incoming: IncomingFile) -> Result {
        if incoming.missing_bytes() > 0 {
            return Err(invalid_field("data", Phrase("request-ends-before-file")));
        }
        let IncomingFile { computer, file, bytes, admission, flaw, pieces, _memory } = incoming;
        if file.kind != FileKind::Config && sha256(pieces.clone()).await? != file.sha256 {
            return Err(RepositoryError::DigestMismatch);
        }
        let key = self.requests().key_of_owner(KeyOwner::Unit(computer.unit)).await?;
        let content = match admission {
            FileAdmission::Known(row) if file.kind == FileKind::Config => {
                let is_same = self.read_chunk(&computer, &row, 0).await? == pieces.concat();
                return if is_same { Ok(()) } else { Err(Rejection::AppendOnly.into()) };
            }
            FileAdmission::Known(row) if row.deleted_at.is_none() => return Ok(()),
            FileAdmission::Known(_) => NewFileContent::Known,
            FileAdmission::New if file.kind.is_small() => {
                self.check_backup_run_rate(&computer)?;
                let accounts = ComputerAccounts::new(self.requests());
                NewFileContent::Small(accounts.encrypt_small_file(&key, &computer, &pieces.concat()))
            }
            FileAdmission::New => NewFileContent::Chunks(self.write_chunks(&computer, &key, pieces).await?),
        };
        let command = StoreBackupFile { computer: computer.name.clone(), file, bytes, content, flaw };
        self.propose_as_computer(&computer, Command::StoreBackupFile(Box::new(command))).await?;
        if file.kind == FileKind::Snapshot {
            self.runs.set_snapshot(computer.id, file);
        }
        Ok(())
    }

    async fn write_chunks(
        &self,
        computer: &ComputerRow,
        key: &Arc<DataKey>,
        pieces: Vec<Bytes>,
    ) -> Result<ResticFileUpload> {
        let owner = KeyOwner::Unit(computer.unit);
        let writing = stream::iter(pieces).map(|piece| self.write_chunk(owner, Arc::clone(key), piece));
        let written: Vec<_> = writing.buffered(CHUNKS_AT_ONCE).try_collect().await?;
        let (chunks, receipts): (Vec<_>, Vec<_>) = written.into_iter().unzip();
        let oldest = receipts.iter().min_by_key(|receipt| receipt.gc_epoch);
        // The directory may have been lost between two chunks.
        let ChunkReceipt { incarnation, gc_epoch } = *oldest
            .filter(|one| receipts.iter().all(|other| other.incarnation == one.incarnation))
            .ok_or(Error::NoStore)?;

        let upload = UploadId::from_bytes(random(&*self.images.shared.parts.entropy));
        let node = self.images.node();
        let receipt = Receipt { upload, part: 0, node, incarnation, digest: part_digest(upload, 0, &chunks), gc_epoch };
        let file = ImageId::from_bytes(*upload.as_bytes());
        let placement = placement::choose_nodes_including(self.requests().view(), file, node, |_| false)?;
        Ok(ResticFileUpload { upload, chunks, placement, receipt })
    }

    async fn write_chunk(&self, owner: KeyOwner, key: Arc<DataKey>, data: Bytes) -> Result<(ChunkEntry, ChunkReceipt)> {
        let cluster = self.requests().keyring().cluster();
        let sealed =
            work::blocking(move || encrypt_chunk(cluster, owner, &key, &data)).await.map_err(|_| Error::Busy)?;
        let entry =
            ChunkEntry { chunk: sealed.id, stored_bytes: u32::try_from(sealed.frame.len()).unwrap_or(u32::MAX) };
        match self.images.chunks().put(sealed.id, sealed.frame.into(), None).await {
            Ok(receipt) => Ok((entry, receipt)),
            Err(StoreChunkError::Put(PutError::Full { .. })) => Err(RepositoryError::NoRoom),
            Err(StoreChunkError::State(fault)) => Err(fault.into()),
            Err(StoreChunkError::NoStore | StoreChunkError::Put(_)) => Err(Error::NoStore.into()),
        }
    }
}

async fn sha256(pieces: Vec<Bytes>) -> Result<[u8; 32], Error> {
    let hashing = work::blocking(move || pieces.iter().fold(Sha256::new(), Sha256::chain_update).finalize().into());
    hashing.await.map_err(|_| Error::Busy)
}
