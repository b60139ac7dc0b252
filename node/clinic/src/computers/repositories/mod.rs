//! The restic repositories of the clinic's other computers. `plantao-web` speaks restic's protocol, and this module checks the
//! account of each call.
//!
//! ```text
//! admit: account, quota, disk ─► the bytes, in memory ─► SHA-256 = name? ─► chunks on this disk ─► one log entry ─► acknowledged
//! read:  account ─► one chunk, from this disk or from another node
//! ```
//! Reading needs no majority, so a unit that is cut off can restore what its node holds.

mod allowance;
mod convert;
mod error;
mod reports;
pub mod service;
mod store;

pub use error::RepositoryError;
pub use store::IncomingFile;

use super::ComputerAccounts;
use crate::computers::accounts::is_password_of;
use crate::images::Images;
use crate::pipeline;
use crate::pipeline::Requests;
use allowance::{LimitedRequest, RateLimits};
use bytes::Bytes;
use error::Result;
use plantao_node_rules::clinic::images::{CHUNK_BYTES, ChunkHolders, CopyCounts};
use plantao_node_rules::rows::{KeyOwner, PAGE_ROWS_MAX, PartId};
use plantao_node_rules::security::computers;
use plantao_node_rules::security::computers::{
    ComputerRow, DeleteBackupFile, FileContent, FileKind, FileName, FileRow, NoteBackupServer, ResticServerRow,
};
use plantao_node_rules::{ClusterTime, Command, NodeId, Outcome, Rejection, UploadId, rows};
use reports::RunningResticBackups;
use std::sync::Arc;
use tokio::sync::Semaphore;
use tokio::time::Instant;

/// Memory limit for all files that are being received. The largest allowed file must fit.
const INTAKE_BYTES_MAX: usize = 96 << 20;

/// The credentials and options of one restic request.
pub struct ResticAccess {
    pub repository: String,
    pub user: String,
    pub password: String,
    /// Set to read the repository as of an earlier time. This hides later changes, such as by ransomware or from a lost unit.
    pub as_of: Option<ClusterTime>,
    /// The sender reports each complete snapshot.
    pub reports: bool,
    /// The digest of the backup script's installation id. `None` for restic itself, and for a script without an id.
    pub installation: Option<u64>,
}

/// One page of names and sizes.
pub struct FileListing {
    pub files: Vec<([u8; 32], u64)>,
    /// The next page begins after this name.
    pub next: Option<[u8; 32]>,
}

/// Serves the repositories on this node. Cheap to clone.
#[derive(Clone)]
pub struct Repositories {
    images: Images,
    /// A new file must leave this much disk space free.
    free_bytes_min: u64,
    /// One permit for each byte of the files that are being received.
    intake: Arc<Semaphore>,
    allowances: Arc<RateLimits>,
    runs: Arc<RunningResticBackups>,
}

impl Repositories {
    pub fn new(images: Images, free_bytes_min: u64) -> Self {
        let intake = Arc::new(Semaphore::new(INTAKE_BYTES_MAX));
        Self { images, free_bytes_min, intake, allowances: Arc::default(), runs: Arc::default() }
    }

    /// Records this node as a backup server, unless the rows already have the same entry.
    ///
    /// # Errors
    /// As `Calls::write`.
    pub async fn register_server(&self, server: ResticServerRow) -> Result {
        let known = computers::rows::restic_servers(self.requests().view())?;
        if !known.iter().any(|(node, row)| *node == self.images.node() && *row == server) {
            let command = Command::NoteBackupServer(NoteBackupServer(server));
            self.images.propose_as_node(command).await?.confirmed_version()?;
        }
        Ok(())
    }

    /// Lists the files of one kind that restic sees. Each run of restic lists the keys, and the audit trail records that.
    ///
    /// # Errors
    /// See [`RepositoryError`].
    pub async fn list_files(
        &self,
        access: &ResticAccess,
        kind: FileKind,
        after: Option<[u8; 32]>,
    ) -> Result<FileListing> {
        self.catch_up_if_possible().await;
        let computer = self.authenticate(access)?;
        let mut first_number = 0;
        if kind == FileKind::Key {
            self.check_backup_run_rate(&computer)?;
            ComputerAccounts::new(self.requests()).audit_repository_open(&computer).await?;
            first_number = computers::first_visible_restic_key(self.requests().view(), &computer)?;
        }
        let page = computers::rows::backup_files(self.requests().view(), computer.id, kind, after, PAGE_ROWS_MAX)?;
        let next = page.last().filter(|_| page.len() == PAGE_ROWS_MAX).map(|(file, _)| file.sha256);
        let in_use = page.into_iter().filter(|(_, row)| row.is_visible(access.as_of) && row.number >= first_number);
        Ok(FileListing { files: in_use.map(|(file, row)| (file.sha256, row.bytes)).collect(), next })
    }

    /// The size of a file, and at most `length` of its bytes from `offset` to the end of that chunk.
    ///
    /// # Errors
    /// See [`RepositoryError`].
    pub async fn read_file(
        &self,
        access: &ResticAccess,
        file: FileName,
        (offset, length): (u64, u64),
    ) -> Result<(u64, Bytes)> {
        // A restore reads each MiB with a call of its own, so only a refusal is worth a round trip to the leader.
        let (computer, row) = match self.find_file(access, file) {
            Ok(found) => found,
            Err(_) => {
                self.catch_up_if_possible().await;
                self.find_file(access, file)?
            }
        };
        if file.kind == FileKind::Config {
            self.runs.begin_run(computer.id);
        }
        if length == 0 || offset >= row.bytes {
            return Ok((row.bytes, Bytes::new()));
        }
        let chunk = self.read_chunk(&computer, &row, offset / u64::from(CHUNK_BYTES)).await?;
        let start = (offset % u64::from(CHUNK_BYTES)) as usize;
        let rest = chunk.len().checked_sub(start).ok_or(pipeline::Error::Damaged)?;
        Ok((row.bytes, chunk.slice(start..start + usize::try_from(length).map_or(rest, |length| length.min(rest)))))
    }

    /// Deletes a file. The command is decided in the log, so that the audit trail also shows rejected attempts.
    ///
    /// # Errors
    /// See [`RepositoryError`].
    pub async fn delete_file(&self, access: &ResticAccess, file: FileName) -> Result {
        let computer = self.authenticate_writer(access).await?;
        let may_prune = computer.may_prune(self.requests().consensus().cluster_time()) && file.kind != FileKind::Config;
        // restic deletes the file after each failed upload. That is not an attack on the backups.
        let row = computers::rows::backup_file(self.requests().view(), computer.id, file)?;
        if row.is_none_or(|row| row.deleted_at.is_some()) {
            return Ok(());
        }
        let is_allowed = may_prune || file.kind == FileKind::Lock;
        if !is_allowed && !self.allowances.try_take(computer.id, LimitedRequest::RefusedDeletion, Instant::now()) {
            return Err(Rejection::AppendOnly.into());
        }
        let delete = DeleteBackupFile { computer: computer.name.clone(), file };
        self.propose_as_computer(&computer, Command::DeleteBackupFile(delete)).await
    }

    fn requests(&self) -> &Requests {
        self.images.requests()
    }

    fn check_backup_run_rate(&self, computer: &ComputerRow) -> Result {
        let is_left = self.allowances.try_take(computer.id, LimitedRequest::Run, Instant::now());
        if is_left { Ok(()) } else { Err(pipeline::Error::Busy.into()) }
    }

    /// Without a leader, reads use the rows of this node.
    async fn catch_up_if_possible(&self) {
        if self.requests().consensus().status().leader.is_some() {
            drop(self.requests().catch_up().await);
        }
    }

    /// Authenticates the computer that requests a change.
    async fn authenticate_writer(&self, access: &ResticAccess) -> Result<ComputerRow> {
        self.requests().catch_up().await?;
        let computer = self.authenticate(access)?;
        if access.as_of.is_some() { Err(RepositoryError::ReadOnly) } else { Ok(computer) }
    }

    /// Authenticates a computer. A caller with a wrong password learns only that the password is wrong.
    fn authenticate(&self, access: &ResticAccess) -> Result<ComputerRow> {
        let view = self.requests().view();
        let row = computers::rows::computer(view, &access.user)?;
        let row = row.filter(|row| is_password_of(row, &access.password)).ok_or(RepositoryError::WrongPassword)?;
        if access.repository != row.name {
            return Err(RepositoryError::OtherRepository);
        }
        computers::check_backup_account_usable(view, &row)??;
        Ok(row)
    }

    fn find_file(&self, access: &ResticAccess, file: FileName) -> Result<(ComputerRow, FileRow)> {
        let computer = self.authenticate(access)?;
        let row = computers::rows::backup_file(self.requests().view(), computer.id, file)?;
        Ok((computer, row.filter(|row| row.is_visible(access.as_of)).ok_or(RepositoryError::NoSuchFile)?))
    }

    /// Reads and decrypts one chunk of a file. A small file is stored in its row, and counts as one chunk.
    async fn read_chunk(&self, computer: &ComputerRow, row: &FileRow, chunk_number: u64) -> Result<Bytes> {
        let requests = self.requests();
        let owner = KeyOwner::Unit(computer.unit);
        let key = requests.key_of_owner(owner).await?;
        match &row.content {
            FileContent::Small(frame) => {
                Ok(Bytes::copy_from_slice(&ComputerAccounts::new(requests).decrypt_small_file(&key, computer, frame)?))
            }
            FileContent::Chunks(upload) => {
                let part = rows::part(requests.view(), PartId { upload: *upload, part: 0 })?;
                let entry = part.and_then(|part| part.chunks.get(usize::try_from(chunk_number).ok()?).copied());
                let chunk = entry.ok_or(RepositoryError::NoSuchFile)?.chunk;
                // This node is listed as a holder only if it has the chunk. Otherwise a restore would store each fetched chunk
                // here, and fill the disk past its reserve.
                let is_here =
                    self.images.chunks().store().is_some_and(|store| store.directory().find_in_index(&chunk).is_some());
                let mut holders = self.other_nodes_receipts_first(*upload)?;
                holders.extend(is_here.then_some(self.images.node()));
                Ok(self.images.fetch_and_decrypt(owner, &key, chunk, &holders).await?)
            }
        }
    }

    /// Returns the other nodes, those with a receipt first. After a cluster restore, a node may have chunks without a receipt.
    fn other_nodes_receipts_first(&self, upload: UploadId) -> Result<Vec<NodeId>> {
        let holders = ChunkHolders::read(self.requests().view())?;
        let with_receipt = CopyCounts::read_for(self.requests().view(), &holders, upload)?.nodes;
        let others = holders.by_node.into_keys().filter(|node| *node != self.images.node());
        let mut nodes = self.images.sort_by_preference(others.collect());
        nodes.sort_by_key(|node| !(with_receipt.contains(node) && self.images.peers().is_reachable(*node)));
        Ok(nodes)
    }

    /// Proposes in the computer's name, and waits until restic's next request would see the change.
    async fn propose_as_computer(&self, computer: &ComputerRow, command: Command) -> Result {
        let written = self.requests().propose_once(computer.actor(), command).await?;
        self.images.requests().wait_applied(written.index).await?;
        match written.outcome {
            Outcome::Rejected(rejection) => Err(rejection.into()),
            _ => Ok(()),
        }
    }
}
