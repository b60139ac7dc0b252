//! Prepares the files that would survive each kind of disaster. It never changes an archive: it damages only a copy in
//! the sandbox.
//!
//! | scenario | rows | images |
//! |---|---|---|
//! | deletion | this node's archive | any node |
//! | corruption | a copy of it with a flipped bit, then the archive itself | any node |
//! | ransomware | the disk or bucket | the same |
//! | network-loss | this node's archive | this node |
//! | storage-failure | another node's archive | other nodes |

use super::DrillError;
use crate::archive::{ArchivePeers, ArchiveSender};
use plantao_client_core::archive::{self, Catalog, FileKind, Files, Place, chunk_path};
use plantao_domain::ChunkId;
use plantao_domain::archive::Scenario;
use std::time::Duration;

/// Long enough for a snapshot that is being written.
const FLUSH_TIME_MAX: Duration = Duration::from_secs(600);

pub(super) struct Disaster<'a> {
    pub(super) giver: &'a ArchiveSender,
    pub(super) peers: &'a ArchivePeers,
    /// An empty directory of the sandbox.
    pub(super) stage: Place,
}

impl Disaster<'_> {
    /// The places of the rows. `copy` is the disk or bucket.
    pub(super) async fn rows(&self, scenario: Scenario, copy: Option<String>) -> Result<Vec<String>, DrillError> {
        let (archiver, stage) = (self.giver.archiver(), self.stage.to_string());
        match scenario {
            Scenario::Ransomware => Ok(copy.into_iter().collect()),
            Scenario::StorageFailure => {
                let other = self.peers.another_archive().await;
                let (catalog, from) = other.ok_or(DrillError::Stopped("no other node offers an archive"))?;
                self.fetch_newest(&catalog, &from).await?;
                Ok(vec![stage])
            }
            Scenario::Deletion | Scenario::Corruption | Scenario::NetworkLoss => {
                archiver.flush(FLUSH_TIME_MAX).await;
                if let Some(head) = archiver.status().head.filter(|_| scenario == Scenario::Corruption) {
                    self.damage(&Catalog::load(self.giver, &head.series(), &head.path()).await?).await?;
                }
                Ok(vec![stage, archiver.place()?.to_string()])
            }
        }
    }

    /// Brings the chunks of the samples to the stage. The restore reports those that are missing.
    pub(super) async fn images(&self, scenario: Scenario, chunks: &[ChunkId]) -> Result<(), DrillError> {
        for id in chunks {
            let path = chunk_path(id.as_bytes());
            let chunk = match scenario {
                Scenario::Ransomware => return Ok(()),
                Scenario::Deletion | Scenario::Corruption => self.giver.read(&path).await?,
                Scenario::NetworkLoss => self.giver.own_chunk(*id).await,
                Scenario::StorageFailure => self.giver.others_chunk(*id).await,
            };
            if let Some(chunk) = chunk {
                self.stage.write(&path, chunk).await?;
            }
        }
        Ok(())
    }

    /// Only what the newest rows need: a month of history would keep a thin line busy for days.
    async fn fetch_newest(&self, catalog: &Catalog, from: &dyn Files) -> Result<(), archive::Error> {
        let snapshot = catalog.files.keys().rfind(|name| name.kind == FileKind::Snapshot).map_or(0, |name| name.last);
        let mut needed = catalog.clone();
        needed.files.retain(|name, _| name.last >= snapshot || name.kind == FileKind::Keys);
        for (path, _) in needed.content_files().collect::<Vec<_>>() {
            if let Some(file) = from.read(&path).await? {
                self.stage.write(&path, file).await?;
            }
        }
        for (path, file) in catalog.index_files() {
            self.stage.write(&path, file).await?;
        }
        Ok(())
    }

    /// The stage is the first place that the restore reads, so it meets this file before the good one.
    async fn damage(&self, catalog: &Catalog) -> Result<(), archive::Error> {
        let newest = catalog.content_files().filter(|(path, _)| path.contains(FileKind::Snapshot.folder())).last();
        if let Some((path, _)) = newest
            && let Some(mut file) = self.giver.read(&path).await?.map(Vec::from)
            && let Some(byte) = file.last_mut()
        {
            *byte ^= 1;
            self.stage.write(&path, file.into()).await?;
        }
        Ok(())
    }
}
