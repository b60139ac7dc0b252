//! Prepares the files that would survive each kind of disaster. It never changes an archive: it damages only a copy in
//! the sandbox.
//!
//! | scenario | rows | images |
//! |---|---|---|
//! | deletion | this node's archive | any node |
//! | corruption | a copy of it with a flipped bit, then the archive itself | any node |
//! | ransomware | the disk or bucket, or the files that a backup has read from it | the same |
//! | network-loss | this node's archive | this node |
//! | storage-failure | another node's archive | other nodes |

use super::{BackupFileStream, DrillError};
use crate::backup::archive::{ArchivePeers, ArchiveSender};
use plantao_net::archive::{self, ArchiveLocation, ArchiveSource, Catalog, FileKind, chunk_path};
use plantao_node_rules::ChunkId;
use plantao_node_rules::ops::backup::DrillScenario;
use plantao_text::Phrase;
use std::collections::BTreeMap;
use std::time::Duration;
use tokio::time::Instant;

/// The timeout of a flush is long enough for the archiver to finish writing a snapshot.
const FLUSH_TIME_MAX: Duration = Duration::from_secs(600);

/// The backup from which the scenario `ransomware` restores.
pub(super) enum BackupSource {
    /// A directory or a bucket that the node reads itself.
    Location(String),
    Streamed(Box<BackupFileStream>),
}

pub(super) struct Disaster<'a> {
    pub(super) sender: &'a ArchiveSender,
    pub(super) peers: &'a ArchivePeers,
    /// An empty directory of the sandbox.
    pub(super) stage: ArchiveLocation,
}

impl Disaster<'_> {
    /// Stages the surviving files. Returns their locations, and the time taken to fetch the samples' `chunks`.
    pub(super) async fn stage_surviving_files(
        &self,
        scenario: DrillScenario,
        backup: Option<BackupSource>,
        chunks: &[ChunkId],
    ) -> Result<(Vec<String>, Duration), DrillError> {
        match backup {
            Some(BackupSource::Location(place)) => Ok((vec![place], Duration::ZERO)),
            Some(BackupSource::Streamed(handover)) => {
                let ids = chunks.iter().map(|id| *id.as_bytes()).collect();
                Ok((vec![self.stage.to_string()], handover.receive_files(&self.stage, ids).await?))
            }
            None => {
                let locations = self.stage_rows(scenario).await?;
                let started_at = Instant::now();
                self.stage_chunks(scenario, chunks).await?;
                Ok((locations, started_at.elapsed()))
            }
        }
    }

    /// Returns the locations from which the rows are restored, in the scenarios that use a node's archive.
    async fn stage_rows(&self, scenario: DrillScenario) -> Result<Vec<String>, DrillError> {
        let archiver = self.sender.archiver();
        let stage = self.stage.to_string();
        if scenario == DrillScenario::StorageFailure {
            let other = self.peers.first_peer_archive().await;
            let (catalog, from) = other.ok_or(DrillError::Stopped(Phrase("drill-no-other-archive")))?;
            self.fetch_newest_files(&catalog, &from).await?;
            return Ok(vec![stage]);
        }
        archiver.flush(FLUSH_TIME_MAX).await;
        if let Some(head) = archiver.status().head.filter(|_| scenario == DrillScenario::Corruption) {
            let catalog = Catalog::load(self.sender, &head.series_folder(), &head.path()).await?;
            self.stage_corrupt_snapshot(&catalog).await?;
        }
        Ok(vec![stage, archiver.open_location()?.to_string()])
    }

    /// Copies the samples' chunks to the staging directory. The restore reports any that are missing.
    async fn stage_chunks(&self, scenario: DrillScenario, chunks: &[ChunkId]) -> Result<(), DrillError> {
        for id in chunks {
            let path = chunk_path(id.as_bytes());
            let chunk = match scenario {
                DrillScenario::NetworkLoss => self.sender.read_local_chunk(*id).await,
                DrillScenario::StorageFailure => self.sender.fetch_peer_chunk(*id).await,
                _ => self.sender.read(&path).await?,
            };
            if let Some(chunk) = chunk {
                self.stage.write(&path, chunk).await?;
            }
        }
        Ok(())
    }

    /// Fetches only the files that the newest rows need, because a month of history would keep a slow link busy for days.
    async fn fetch_newest_files(&self, catalog: &Catalog, from: &dyn ArchiveSource) -> Result<(), archive::Error> {
        // The head and lists come from the catalog, because the other node may have replaced its head meanwhile.
        let mut index = BTreeMap::from_iter(catalog.index_files());
        for path in catalog.paths_for_latest_state() {
            let file = if index.contains_key(&path) { index.remove(&path) } else { from.read(&path).await? };
            if let Some(file) = file {
                self.stage.write(&path, file).await?;
            }
        }
        Ok(())
    }

    /// Stages a snapshot file with one flipped bit. The restore reads the stage first, so it meets this file before the good one.
    async fn stage_corrupt_snapshot(&self, catalog: &Catalog) -> Result<(), archive::Error> {
        let newest = catalog.content_files().filter(|(path, _)| path.contains(FileKind::Snapshot.folder())).last();
        if let Some((path, _)) = newest
            && let Some(mut file) = self.sender.read(&path).await?.map(Vec::from)
            && let Some(byte) = file.last_mut()
        {
            *byte ^= 1;
            self.stage.write(&path, file.into()).await?;
        }
        Ok(())
    }
}
