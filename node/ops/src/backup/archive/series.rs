//! This node's series of archive files on its disk. Files are added one by one, and belong to the series once a head
//! lists them.
//!
//! ```text
//! add … ─► publish: lists ─► signature ─► head ─► files that the head dropped are removed
//! ```
//! A crash leaves the last head with all its files, and perhaps some that no head names.

use super::error::{AnyError, WriteError};
use super::retention::{self, FileSizes, RetentionPolicy};
use minicbor::Encode;
use plantao_net::archive::{
    ArchiveHead, ArchiveLocation, ArchiveSigner, ArchiveSource as _, Catalog, Digest, ErasedKey, FileKind, FileName,
    Fork, KEPT_DAYS_MIN, RestorablePeriod, SeriesListing, sha256,
};
use plantao_node_base::entropy::SharedEntropy;
use plantao_node_base::work::blocking;
use plantao_node_raft::disk_space_monitor::free_bytes;
use plantao_node_rules::ClusterId;
use plantao_node_store::crypto::archive_cipher::encrypt_file;
use plantao_node_store::storage::fs::{create_dir_durably, sync_dir};
use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::path::PathBuf;
use std::sync::Arc;

/// This many heads stay on disk with their lists, because a backup copy may have just begun to read one of them.
const HEADS_KEPT: usize = 3;

/// Where and how a series is written.
#[derive(Clone)]
pub(super) struct SeriesOptions {
    pub(super) directory: PathBuf,
    /// No file is added that would leave less free space than this.
    pub(super) free_bytes_min: u64,
    pub(super) signer: Arc<ArchiveSigner>,
    pub(super) entropy: SharedEntropy,
}

/// A file that is on the disk and not yet part of the series.
pub(super) struct StagedFile {
    name: FileName,
    digest: Digest,
    bytes: u64,
}

pub(super) struct ArchiveSeries {
    target: SeriesOptions,
    location: ArchiveLocation,
    head: ArchiveHead,
    /// The files that the next head will list.
    digests: BTreeMap<FileName, Digest>,
    sizes: FileSizes,
    is_changed: bool,
    /// The periods that the last head can rebuild.
    periods: Vec<RestorablePeriod>,
    /// Paths of the last heads and their lists, from old to new.
    indexes: VecDeque<BTreeSet<String>>,
    /// Files to delete once a head without them is durable.
    dropped: Vec<String>,
}

impl ArchiveSeries {
    /// Opens the series of `head`, and continues from the files that `survey` found.
    pub(super) fn open(
        target: SeriesOptions,
        location: ArchiveLocation,
        mut head: ArchiveHead,
        survey: &SeriesListing,
    ) -> Self {
        let folder = format!("{}/", head.series_folder());
        let ours = || survey.entries.keys().filter_map(|path| Some((path, path.strip_prefix(&folder)?)));
        // Damaged heads count too, because the next head must sort last.
        let numbers = ours().filter_map(|(_, path)| path.split_once("heads/")?.1.split('-').next()?.parse().ok());
        head.sequence = numbers.fold(head.sequence, u64::max);
        let own_catalog = survey.catalogs.iter().find(|catalog| catalog.head.grant == head.grant);
        let (mut digests, mut sizes) = (BTreeMap::new(), FileSizes::new());
        for (name, digest) in own_catalog.iter().flat_map(|catalog| &catalog.files) {
            digests.insert(*name, *digest);
            let entry = survey.entries.get(&format!("{folder}{}", name.path(digest)));
            sizes.extend(entry.map(|entry| (*name, entry.bytes)));
        }
        head.until_ms = own_catalog.map_or(0, |catalog| catalog.head.until_ms);
        head.erased = own_catalog.map(|catalog| catalog.head.erased.clone()).unwrap_or_default();
        let indexes =
            ours().filter(|(_, path)| FileName::parse(path).is_none()).map(|(path, _)| path.clone()).collect();
        let mut series = Self {
            indexes: [indexes, BTreeSet::new()].into(),
            head,
            // Each start writes all lists anew, which heals damaged ones.
            is_changed: true,
            periods: Vec::new(),
            dropped: Vec::new(),
            target,
            location,
            digests,
            sizes,
        };
        let missing: Vec<FileName> =
            series.digests.keys().filter(|name| !series.sizes.contains_key(name)).copied().collect();
        missing.iter().for_each(|name| series.unlist_damaged(name));
        // A snapshot that a crash interrupted is large and useless, so its files are deleted.
        if own_catalog.is_some_and(|catalog| catalog.lost_lists.is_empty()) && survey.damaged_heads.is_empty() {
            let is_left_over = |name: FileName| name.kind == FileKind::Snapshot && !series.sizes.contains_key(&name);
            let left_over = ours().filter(|(_, path)| FileName::parse(path).is_some_and(is_left_over));
            series.dropped = left_over.map(|(path, _)| path.clone()).collect();
        }
        series
    }

    /// Takes over the snapshots and entries that this node archived before a key rotation. Once this series has a head, the
    /// former series is deleted, with its recovery slot and keys.
    pub(super) async fn adopt_previous_series(&mut self, survey: &SeriesListing) -> Result<(), WriteError> {
        let folder = format!("{}/", self.head.series_folder());
        let rotations = self.head.former_keys.len();
        if rotations == 0 {
            return Ok(());
        }
        self.dropped.extend(survey.entries.keys().filter(|path| !path.starts_with(&folder)).cloned());
        let former = survey.catalogs.iter().rfind(|catalog| catalog.head.former_keys.len() < rotations);
        let Some(former) = former.filter(|_| self.digests.is_empty()) else { return Ok(()) };
        let (mut links, mut files) = (Vec::new(), Vec::new());
        let is_history = |name: &FileName| matches!(name.kind, FileKind::Snapshot | FileKind::Log);
        for (name, digest) in former.files.iter().filter(|(name, _)| is_history(name)) {
            let path = format!("{}/{}", former.head.series_folder(), name.path(digest));
            let Some(entry) = survey.entries.get(&path) else { continue };
            links.push([path, self.path(name, digest)].map(|path| self.target.directory.join(path)));
            files.push(StagedFile { name: *name, digest: *digest, bytes: entry.bytes });
        }
        blocking(move || hard_link_or_copy_all(&links)).await?.map_err(WriteError::Input)?;
        self.add_files(files);
        Ok(())
    }

    /// The last head that was published.
    pub(super) fn head(&self) -> &ArchiveHead {
        &self.head
    }

    /// Sets the lineage for the next head.
    pub(super) fn set_lineage(&mut self, lineage: Vec<Fork>) {
        self.is_changed |= self.head.lineage != lineage;
        self.head.lineage = lineage;
    }

    /// Sets the image count for the next head.
    pub(super) fn set_image_count(&mut self, images: u64) {
        self.is_changed |= self.head.images != images;
        self.head.images = images;
    }

    /// Sets the erasure list for the next head.
    pub(super) fn set_erasure_list(&mut self, erased: Vec<ErasedKey>) {
        (self.head.erased, self.is_changed) = (erased, true);
    }

    pub(super) fn periods(&self) -> &[RestorablePeriod] {
        &self.periods
    }

    /// The files of the next head.
    pub(super) fn files(&self) -> &FileSizes {
        &self.sizes
    }

    /// Whether the disk has room for `bytes` more.
    pub(super) async fn has_space(&self, bytes: u64) -> bool {
        let directory = self.target.directory.clone();
        let free = blocking(move || free_bytes(&directory)).await.ok().flatten();
        free.is_none_or(|free| free >= self.target.free_bytes_min.saturating_add(bytes))
    }

    /// Encrypts and writes a file.
    pub(super) async fn write_encrypted_file(
        &self,
        name: FileName,
        content: impl Encode<()> + Send + 'static,
    ) -> Result<StagedFile, WriteError> {
        let cluster = ClusterId::from_bytes(*self.head.grant.cluster_id.as_bytes());
        let recipient = self.head.grant.recipient;
        let entropy = self.target.entropy.clone();
        let sealing = blocking(move || {
            let plaintext = minicbor::to_vec(content).expect("writing to memory does not fail");
            let file = encrypt_file(cluster, &recipient, &plaintext, &*entropy);
            (sha256(&file), file)
        });
        let (digest, file) = sealing.await?;
        let bytes = file.len() as u64;
        if !self.has_space(bytes).await {
            return Err(WriteError::NoSpace);
        }
        self.location.write(&self.path(&name, &digest), file.into()).await?;
        Ok(StagedFile { name, digest, bytes })
    }

    /// Adds a group of files that are only useful together.
    pub(super) fn add_files(&mut self, files: impl IntoIterator<Item = StagedFile>) {
        for StagedFile { name, digest, bytes } in files {
            self.digests.insert(name, digest);
            self.sizes.insert(name, bytes);
            self.is_changed = true;
        }
    }

    /// Deletes written files that will not be added to the series.
    pub(super) async fn discard_files(&self, files: Vec<StagedFile>) -> Result<(), WriteError> {
        for file in files {
            self.location.remove(&self.path(&file.name, &file.digest)).await?;
        }
        Ok(())
    }

    /// Takes files off the lists. They stay on the disk until [`Self::delete_old_unlisted_files`] deletes them as old.
    pub(super) fn unlist_files(&mut self, is_unlisted: impl Fn(&FileName) -> bool) {
        self.digests.retain(|name, _| !is_unlisted(name));
        self.sizes.retain(|name, _| !is_unlisted(name));
        self.is_changed = true;
    }

    /// Whether the last head, its lists and the oldest file of each kind are on the disk. This detects that somebody has deleted
    /// the folder or old files.
    pub(super) async fn is_on_disk(&self) -> bool {
        let mut oldest = BTreeMap::new();
        for (name, digest) in &self.digests {
            oldest.entry(name.kind).or_insert_with(|| self.path(name, digest));
        }
        let paths = oldest.values().chain(self.indexes.back().into_iter().flatten());
        let paths = Vec::from_iter(paths.map(|path| self.target.directory.join(path)));
        blocking(move || paths.iter().all(|path| path.try_exists().unwrap_or(true))).await.unwrap_or(true)
    }

    /// Verifies a file that was reported as damaged. A report alone removes nothing, because remote callers can request any path.
    pub(super) async fn verify_reported_file(&mut self, name: &FileName) -> Result<(), WriteError> {
        if let Some(digest) = self.digests.get(name)
            && self.location.read_verified(&self.path(name, digest), digest).await?.is_none()
        {
            self.unlist_damaged(name);
        }
        Ok(())
    }

    /// Unlists a missing or damaged file, and the files that are useless without it. The next run replaces them if it can.
    fn unlist_damaged(&mut self, damaged: &FileName) {
        if self.digests.contains_key(damaged) {
            let folder = damaged.kind.folder();
            tracing::warn!(folder, index = damaged.last, "a file of the archive is missing or damaged");
            let is_keys = damaged.kind == FileKind::Keys;
            self.unlist_files(|name| name.kind == damaged.kind && (is_keys || name.last == damaged.last));
        }
    }

    /// Drops the files that the policy does not keep.
    pub(super) fn apply_retention(&mut self, policy: RetentionPolicy, now_ms: i64) {
        let kept = retention::files_to_keep(&self.sizes, policy, now_ms);
        let dropped = self.digests.iter().filter(|(name, _)| !kept.contains_key(name));
        let dropped: Vec<String> = dropped.map(|(name, digest)| self.path(name, digest)).collect();
        if !dropped.is_empty() {
            self.dropped.extend(dropped);
            self.unlist_files(|name| !kept.contains_key(name));
        }
    }

    /// Deletes unlisted files, mostly replaced key files, once they have been out of use for 30 days.
    pub(super) async fn delete_old_unlisted_files(&self, now_ms: i64) -> Result<(), WriteError> {
        // A set of keys is in use until the next snapshot.
        let cutoff_ms =
            retention::retention_cutoff_ms(&self.sizes, KEPT_DAYS_MIN + retention::SNAPSHOT_EVERY_DAYS, now_ms);
        let folder = self.head.series_folder();
        for path in self.location.list(&folder).await?.into_keys() {
            let Some(name) = path.get(folder.len() + 1..).and_then(FileName::parse) else { continue };
            if name.time_ms < cutoff_ms && !self.sizes.contains_key(&name) {
                self.location.remove(&path).await?;
            }
        }
        Ok(())
    }

    /// Deletes the key files up to `until_ms` that the last head does not list.
    pub(super) async fn delete_unlisted_key_files(&self, until_ms: i64) -> Result<(), WriteError> {
        let folder = self.head.series_folder();
        let keys = self.digests.iter().filter(|(name, _)| name.kind == FileKind::Keys);
        let listed: BTreeSet<String> = keys.map(|(name, digest)| self.path(name, digest)).collect();
        for path in self.location.list(&format!("{folder}/{}", FileKind::Keys.folder())).await?.into_keys() {
            let name = path.get(folder.len() + 1..).and_then(FileName::parse);
            if name.is_none_or(|name| name.time_ms <= until_ms) && !listed.contains(&path) {
                self.location.remove(&path).await?;
            }
        }
        Ok(())
    }

    /// Writes a head if files changed, or if `until_ms` says that the series is complete up to a later time.
    pub(super) async fn publish_head(&mut self, until_ms: Option<i64>) -> Result<(), WriteError> {
        if self.digests.is_empty() || !self.is_changed && until_ms <= Some(self.head.until_ms) {
            return Ok(());
        }
        let timeline = self.sizes.keys().filter(|name| matches!(name.kind, FileKind::Snapshot | FileKind::Log));
        let until_ms = timeline.map(|name| name.time_ms).chain(until_ms).max().unwrap_or_default();
        let head = ArchiveHead { sequence: self.head.sequence + 1, until_ms, ..self.head.clone() };
        let (files, sizes, signer) = (self.digests.clone(), self.sizes.clone(), Arc::clone(&self.target.signer));
        let catalog = blocking(move || Catalog::sign_with_lengths(head, files, sizes, &signer)).await?;
        let mut paths = BTreeSet::new();
        for (path, bytes) in catalog.index_files() {
            if self.indexes.back().is_none_or(|last| !last.contains(&path)) {
                self.location.write(&path, bytes).await?;
            }
            paths.insert(path);
        }
        self.indexes.push_back(paths);
        (self.periods, self.head, self.is_changed) = (catalog.restorable_periods(), catalog.head, false);
        while self.indexes.len() > HEADS_KEPT {
            let oldest = self.indexes.pop_front().unwrap_or_default().into_iter();
            self.dropped.extend(oldest.filter(|path| self.indexes.iter().all(|kept| !kept.contains(path))));
        }
        for path in std::mem::take(&mut self.dropped) {
            self.location.remove(&path).await?;
        }
        Ok(())
    }

    fn path(&self, name: &FileName, digest: &Digest) -> String {
        format!("{}/{}", self.head.series_folder(), name.path(digest))
    }
}

/// Gives each file a second, durable name. A file system without hard links gets copies.
fn hard_link_or_copy_all(links: &[[PathBuf; 2]]) -> Result<(), AnyError> {
    let folders: BTreeSet<_> = links.iter().filter_map(|[_, new]| new.parent()).collect();
    folders.iter().try_for_each(|folder| create_dir_durably(folder))?;
    for [old, new] in links {
        // A crash may have left a truncated copy.
        drop(std::fs::remove_file(new));
        if std::fs::hard_link(old, new).is_err() {
            std::fs::copy(old, new)?;
            std::fs::File::open(new)?.sync_all()?;
        }
    }
    Ok(folders.iter().try_for_each(|folder| sync_dir(folder))?)
}
