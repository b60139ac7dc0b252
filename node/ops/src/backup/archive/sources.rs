//! Presents all copies of an archive as one source for a restore. A file is used only if its chain of signatures leads
//! to the root key. If a file is damaged in one copy, the next copy supplies it. Every call blocks, and needs a runtime
//! on other threads.

use super::erasures::ErasureLists;
use super::error::{ReadError, RecoveryKeyLabel};
use super::key_files::ArchivedKeys;
use bytes::Bytes;
use minicbor::Decode;
use minicbor::bytes::ByteVec;
use plantao_net::archive;
use plantao_net::archive::{
    ArchiveHead, ArchiveLocation, ArchiveSource as _, Catalog, FileKind, FileName, RestorablePeriod, SeriesListing,
    Timeline, TimelineChoiceError, Timelines, chunk_path, parse_chunk_path, sha256,
};
use plantao_node_rules::{Changes, ChunkId, ClusterId, ClusterTime, CopyId};
use plantao_node_store::crypto::archive_cipher::ArchiveKeys;
use plantao_node_store::crypto::{KeySlot, RecoveryKey, RootKey, chunk_id};
use plantao_text::Text;
use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Display;
use std::sync::{Mutex, MutexGuard, PoisonError};
use tokio::runtime::Handle;

type Result<T, E = ReadError> = std::result::Result<T, E>;

/// The secret that decrypts an archive.
pub enum ArchiveSecret {
    /// The recovery key, used after a disaster.
    RecoveryKey(RecoveryKey),
    /// The root key, used in a drill.
    Root(Box<RootKey>),
}

/// The policy of a restore for a file that no copy has intact.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum LostFilePolicy {
    /// [`ArchiveSources::check_loss`] fails.
    Refuse,
    /// The restore continues without the file.
    Accept,
}

/// All readable archives of one cluster.
pub struct ArchiveSources {
    runtime: Handle,
    locations: Vec<ArchiveLocation>,
    timelines: Timelines,
    /// The timeline to restore.
    chosen: Timeline,
    root_key: RootKey,
    keys: ArchiveKeys,
    erasures: ErasureLists,
    /// The end time of the series that need the recovery key of a later rotation.
    rotated_until_ms: Option<i64>,
    newest_recovery_key: RecoveryKeyLabel,
    loss: LostFilePolicy,
    damage_report: Mutex<DamageReport>,
}

#[derive(Default)]
struct DamageReport {
    damaged_files: BTreeSet<String>,
    /// The lost items, keyed by their English, which sorts them and removes repetitions.
    lost: BTreeMap<String, Text>,
}

impl ArchiveSources {
    /// Reads the heads of these directories and buckets.
    ///
    /// # Errors
    /// A location cannot be read, none has an archive, one has an archive that the secret does not authenticate, or the archives
    /// hold several branches.
    pub fn open(runtime: Handle, names: &[String], secret: ArchiveSecret, loss: LostFilePolicy) -> Result<Self> {
        Self::open_timeline(runtime, names, secret, loss, None)
    }

    /// As [`Self::open`], for the timeline whose id begins with `wanted`.
    ///
    /// # Errors
    /// As [`Self::open`]; or no timeline has that id.
    pub fn open_timeline(
        runtime: Handle,
        names: &[String],
        secret: ArchiveSecret,
        loss: LostFilePolicy,
        wanted: Option<&str>,
    ) -> Result<Self> {
        let locations = names.iter().map(|name| ArchiveLocation::open(name)).collect::<Result<Vec<_>, _>>()?;
        let (mut found, mut damaged_heads) = (Vec::new(), Vec::new());
        let mut recovery_keys = BTreeMap::new();
        for place in &locations {
            recovery_keys.extend(runtime.block_on(place.label())?.recovery_keys);
            let survey = runtime.block_on(SeriesListing::read_from(place))?;
            found.extend(survey.catalogs.into_iter().map(|catalog| (place, catalog)));
            damaged_heads.extend(survey.damaged_heads.into_iter().map(|path| format!("{place}/{path}")));
        }
        found.sort_by_key(|(_, catalog)| std::cmp::Reverse((catalog.head.incarnation, catalog.head.until_ms)));
        let newest_head = match found.first() {
            Some((_, newest_head)) => &newest_head.head,
            None if !damaged_heads.is_empty() => return Err(ReadError::NoSnapshot(damaged_heads)),
            None if locations.len() == 1 => return Err(locations[0].no_archive_error().into()),
            None => return Err(archive::Error::Empty { location: names.join(", ") }.into()),
        };
        let number = newest_head.recovery_key_number();
        let newest_recovery_key = RecoveryKeyLabel { number, created_at_ms: recovery_keys.get(&number).copied() };
        let root = match secret {
            ArchiveSecret::Root(root) => *root,
            ArchiveSecret::RecoveryKey(phrase) => {
                let root = open_recovery_slot(found.iter().map(|(_, catalog)| &catalog.head), &phrase);
                let cluster = newest_head.grant.cluster.clone();
                root.ok_or(ReadError::OtherSecret { cluster, recovery_key: newest_recovery_key })?
            }
        };
        let keys = ArchiveKeys::derive_from_root(&root, cluster_of(newest_head));
        let SeriesByTrust { trusted, erasures, rotated_until_ms } =
            SeriesByTrust::new(found, keys.signer().public_key())?;
        let timelines = Timelines::from_catalogs(trusted);
        let chosen = timelines.choose(wanted).cloned().map_err(|why| match why {
            TimelineChoiceError::Forked => {
                ReadError::Forked(timelines.restorable_branches().into_iter().cloned().collect())
            }
            TimelineChoiceError::NoSuchId => ReadError::NoSuchTimeline(timelines.all().to_vec()),
        })?;
        let damage = Mutex::new(DamageReport::new(&chosen.catalogs, damaged_heads));
        let mut sources = Self {
            runtime,
            locations,
            timelines,
            chosen,
            root_key: root,
            keys,
            erasures,
            rotated_until_ms,
            newest_recovery_key,
            loss,
            damage_report: damage,
        };
        if !sources.newest_head().former_keys.is_empty() {
            // Files from before a rotation need secrets that only the key files have.
            let archived = sources.archived_keys(&[])?;
            let keyring = archived.keyring(sources.cluster(), &sources.root_key)?;
            let keys = keyring.and_then(|ring| ring.archive_keys_of_all_epochs().ok());
            sources.keys = keys.ok_or(ReadError::NoKeys(archived.unreadable))?;
        }
        Ok(sources)
    }

    /// Returns the erasure lists of all heads, and any lists that the caller has added.
    pub fn erasures(&self) -> &ErasureLists {
        &self.erasures
    }

    /// Lets the caller add erasure lists from outside the archive.
    pub fn erasures_mut(&mut self) -> &mut ErasureLists {
        &mut self.erasures
    }

    /// If the secret predates a key rotation, returns the end time of the newer series that it cannot decrypt.
    pub fn rotated_until_ms(&self) -> Option<i64> {
        self.rotated_until_ms
    }

    /// Returns the recovery key that decrypts the most recent series in these locations.
    pub fn newest_recovery_key(&self) -> RecoveryKeyLabel {
        self.newest_recovery_key
    }

    /// Returns each location that has requests in its outbox, with their number.
    ///
    /// # Errors
    /// A location cannot be read.
    pub fn outboxes(&self) -> Result<Vec<(String, usize)>> {
        let mut outboxes = Vec::new();
        for place in &self.locations {
            let count = self.runtime.block_on(place.count_outbox_requests())?;
            outboxes.extend((count > 0).then(|| (place.to_string(), count)));
        }
        Ok(outboxes)
    }

    /// Returns the most recent head of the timeline to restore.
    pub fn newest_head(&self) -> &ArchiveHead {
        &self.chosen.catalogs[0].head
    }

    /// Returns the timeline to restore.
    pub fn timeline(&self) -> &Timeline {
        &self.chosen
    }

    /// Returns the timelines with entries that the restore leaves out.
    pub fn other_timelines(&self) -> Vec<&Timeline> {
        self.timelines.not_continued_by(&self.chosen)
    }

    /// See [`Timelines::with_entries_outside`].
    pub fn timelines_with_other_entries(&self) -> Vec<&Timeline> {
        self.timelines.with_entries_outside(&self.chosen)
    }

    /// See [`Timelines::ancestors_end_ms`].
    pub fn ancestors_end_ms(&self) -> Option<i64> {
        self.timelines.ancestors_end_ms(&self.chosen)
    }

    /// Returns the highest incarnation of any timeline in these locations.
    pub fn incarnation_max(&self) -> u32 {
        self.timelines.all().iter().map(Timeline::incarnation).max().unwrap_or_default()
    }

    pub fn cluster(&self) -> ClusterId {
        cluster_of(self.newest_head())
    }

    /// Returns the cluster's root key.
    pub fn root_key(&self) -> &RootKey {
        &self.root_key
    }

    /// Returns the timeline to restore and then its ancestors, each with the periods that it supplies.
    pub(super) fn ancestry(&self) -> Vec<(&Timeline, Vec<RestorablePeriod>)> {
        self.timelines.ancestry(&self.chosen)
    }

    /// Returns the files that were found damaged in some location, even if another location had them intact.
    pub fn damaged_files(&self) -> Vec<String> {
        self.damage_report().damaged_files.iter().cloned().collect()
    }

    /// Returns the warnings that reads have raised so far about the locations that are buckets.
    pub fn bucket_warnings(&self) -> Vec<archive::BucketWarning> {
        self.locations.iter().flat_map(ArchiveLocation::read_warnings).collect()
    }

    /// Returns the id and name of each location that is a backup copy, and not a node's own archive.
    ///
    /// # Errors
    /// A location cannot be read.
    pub fn backup_copies(&self) -> Result<Vec<(CopyId, String)>> {
        let mut copies = Vec::new();
        for place in &self.locations {
            copies.extend(self.copy_id(place)?.map(|id| (id, place.to_string())));
        }
        Ok(copies)
    }

    /// Returns the time of the oldest keys on each backup copy.
    ///
    /// # Errors
    /// A location cannot be read.
    pub fn oldest_key_file_times(&self) -> Result<Vec<(CopyId, i64)>> {
        let mut oldest = Vec::new();
        for place in &self.locations {
            oldest.extend(self.copy_id(place)?.zip(self.runtime.block_on(place.oldest_key_file_ms())?));
        }
        Ok(oldest)
    }

    /// Returns the time up to which each backup copy holds the changes, and its size in bytes.
    ///
    /// # Errors
    /// A location cannot be read.
    pub fn last_updates(&self) -> Result<Vec<(CopyId, ClusterTime, u64)>> {
        let mut updates = Vec::new();
        for place in &self.locations {
            let id = self.copy_id(place)?;
            let catalogs = self.runtime.block_on(SeriesListing::read_from(place))?.catalogs;
            if let Some((id, catalog)) = id.zip(catalogs.last()) {
                let until = ClusterTime::saturating_from_millis(catalog.head.until_ms);
                // The size is only shown, so an unreadable list must not stop a restore.
                updates.push((id, until, self.runtime.block_on(place.listed_bytes(catalog)).unwrap_or(0)));
            }
        }
        Ok(updates)
    }

    /// Records items that the restore needs and that no copy has.
    pub fn record_loss(&self, lost: impl IntoIterator<Item = impl Display>) {
        let texts = lost.into_iter().map(|item| Text::from_display(&item));
        self.damage_report().lost.extend(texts.map(|item| (item.english(), item)));
    }

    /// Returns the items that were recorded as lost so far.
    ///
    /// # Errors
    /// Something was lost, and the caller does not accept a loss.
    pub fn check_loss(&self) -> Result<Vec<Text>> {
        let lost = Vec::from_iter(self.damage_report().lost.values().cloned());
        if lost.is_empty() || self.loss == LostFilePolicy::Accept { Ok(lost) } else { Err(ReadError::Loss(lost)) }
    }

    /// Reads an encrypted chunk. Its id is its digest and comes from verified rows, which authenticates the chunk.
    ///
    /// # Errors
    /// A location cannot be read.
    pub fn read_chunk(&self, id: ChunkId) -> Result<Option<Bytes>> {
        self.read_first_intact(&chunk_path(id.as_bytes()), |bytes| chunk_id(bytes) == id)
    }

    /// Returns the chunks that have a file in some location, without reading them.
    ///
    /// # Errors
    /// A location cannot be read.
    pub fn stored_chunk_ids(&self) -> Result<BTreeSet<ChunkId>> {
        let mut ids = BTreeSet::new();
        for place in &self.locations {
            let paths = self.runtime.block_on(place.list("chunks"))?.into_keys();
            ids.extend(paths.filter_map(|path| parse_chunk_path(&path)).map(ChunkId::from_bytes));
        }
        Ok(ids)
    }

    /// Returns the chunks that some location lists, whether or not it has their files.
    ///
    /// # Errors
    /// A location cannot be read.
    pub fn chunks_in_lists(&self) -> Result<BTreeSet<ChunkId>> {
        let mut ids = BTreeSet::new();
        for place in &self.locations {
            ids.extend(self.runtime.block_on(place.chunks_in_lists())?.into_iter().map(ChunkId::from_bytes));
        }
        Ok(ids)
    }

    /// Returns the most recent list of revoked certificates, if the cluster had one.
    ///
    /// # Errors
    /// A location cannot be read.
    pub fn revoked_certificates(&self) -> Result<Option<Vec<u8>>> {
        let mut unreadable = Vec::new();
        let catalogs = self.ancestry().into_iter().flat_map(|(timeline, _)| &timeline.catalogs);
        for file in catalogs.flat_map(|catalog| ListedFile::all_in_catalog(catalog, FileKind::Revoked)) {
            match self.read::<ByteVec>(&file)? {
                Some(list) => return Ok(Some(list.into())),
                None => unreadable.push(file.path()),
            }
        }
        self.record_loss(unreadable);
        Ok(None)
    }

    /// Reads the keys of the restored timeline, and of an `ancestor` whose rows are replayed. They come from the most recent
    /// intact catalog of each. Other catalogs only fill in for damaged files.
    pub(super) fn archived_keys(&self, ancestor: &[Catalog]) -> Result<ArchivedKeys> {
        let mut keys = ArchivedKeys::default();
        let is_whole =
            self.read_key_files(&self.chosen.catalogs, &mut keys)? & self.read_key_files(ancestor, &mut keys)?;
        // Replaced key files need no signature: a key is used only if it decrypts and a verified row has its key id.
        for place in self.locations.iter().filter(|_| !is_whole && self.loss == LostFilePolicy::Accept) {
            for path in self.runtime.block_on(place.list("archive"))?.keys().filter(|path| path.contains("/keys/")) {
                let file = self.runtime.block_on(place.read(path))?;
                if let Some(found) = file.and_then(|file| self.decrypt_and_decode(&file)) {
                    keys.add_key_file(found);
                }
            }
        }
        Ok(keys)
    }

    /// Reads key files into `keys`. Returns `true` if one of the catalogs was intact, or if there are no catalogs.
    fn read_key_files(&self, catalogs: &[Catalog], keys: &mut ArchivedKeys) -> Result<bool> {
        for catalog in catalogs {
            let before = keys.unreadable.len();
            let mut cluster = Changes::new();
            keys.unreadable.extend(catalog.lost_lists.iter().cloned());
            for file in ListedFile::all_in_catalog(catalog, FileKind::Keys) {
                match self.read(&file)? {
                    Some(rows) => cluster.extend(keys.add_key_file(rows).into_iter().filter(|_| file.name.first == 0)),
                    None => keys.unreadable.push(file.path()),
                }
            }
            if catalog.head.grant.cluster_key == self.keys.signer().public_key() {
                keys.add_cluster_keys(&cluster);
            }
            if keys.unreadable.len() == before {
                return Ok(true);
            }
        }
        Ok(catalogs.is_empty())
    }

    /// Reads and decodes a file. Returns `None` if no location has it intact.
    pub(super) fn read<T: for<'b> Decode<'b, ()>>(&self, file: &ListedFile<'_>) -> Result<Option<T>> {
        let bytes = self.read_first_intact(&file.path(), |bytes| sha256(bytes) == *file.digest)?;
        Ok(bytes.and_then(|bytes| self.decrypt_and_decode(&bytes)))
    }

    fn copy_id(&self, place: &ArchiveLocation) -> Result<Option<CopyId>> {
        Ok(self.runtime.block_on(place.copy_id())?.map(|id| CopyId::from_bytes(*id.as_bytes())))
    }

    fn decrypt_and_decode<T: for<'b> Decode<'b, ()>>(&self, file: &[u8]) -> Option<T> {
        minicbor::decode(&self.keys.decrypt_file(file)?).ok()
    }

    fn read_first_intact(&self, path: &str, is_good: impl Fn(&[u8]) -> bool) -> Result<Option<Bytes>> {
        for place in &self.locations {
            match self.runtime.block_on(place.read(path))? {
                Some(bytes) if is_good(&bytes) => return Ok(Some(bytes)),
                Some(_) => drop(self.damage_report().damaged_files.insert(format!("{place}/{path}"))),
                None => {}
            }
        }
        Ok(None)
    }

    fn damage_report(&self) -> MutexGuard<'_, DamageReport> {
        self.damage_report.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// The series found in the locations, classified by whether one cluster key trusts them.
struct SeriesByTrust {
    trusted: Vec<Catalog>,
    erasures: ErasureLists,
    rotated_until_ms: Option<i64>,
}

impl SeriesByTrust {
    /// A thief may have a former key. So a series that a former key signed is trusted only for a timeline that ended before the
    /// rotation, which only a restore to such a time reads. `catalogs` must be non-empty, with its most recent catalog first.
    fn new(catalogs: Vec<(&ArchiveLocation, Catalog)>, key: archive::PublicKey) -> Result<Self> {
        let own = || catalogs.iter().map(|(_, catalog)| &catalog.head).filter(|head| head.grant.cluster_key == key);
        let newest_head = own().next().cloned();
        let since = own().map(|head| head.incarnation).min();
        let mut sorted = Self { trusted: Vec::new(), erasures: ErasureLists::default(), rotated_until_ms: None };
        for (place, catalog) in catalogs {
            let head = &catalog.head;
            let Some(newest_head) =
                newest_head.as_ref().filter(|newest| newest.original_cluster_key() == head.original_cluster_key())
            else {
                return Err(ReadError::Foreign { series: format!("{place}/{}", head.series_folder()) });
            };
            if head.grant.cluster_key == key {
                sorted.erasures.add_verified_list(&head.erased, head.until_ms);
                sorted.trusted.push(catalog);
                continue;
            }
            sorted.erasures.add_unverified_list(&head.erased);
            if head.former_keys.contains(&key) && head.until_ms > newest_head.until_ms {
                sorted.rotated_until_ms = sorted.rotated_until_ms.max(Some(head.until_ms));
            } else if newest_head.former_keys.contains(&head.grant.cluster_key) && Some(head.incarnation) < since {
                sorted.trusted.push(catalog);
            }
        }
        Ok(sorted)
    }
}

impl DamageReport {
    /// A damaged head or list is a loss unless an intact catalog reaches as far in time. Otherwise damage would silently restore
    /// an older state.
    fn new(catalogs: &[Catalog], damaged_heads: Vec<String>) -> Self {
        let whole_ms = catalogs.iter().filter(|one| one.lost_lists.is_empty()).map(|one| one.head.until_ms).max();
        let heads = damaged_heads.into_iter().map(|path| (ArchiveHead::time_in_path(&path).unwrap_or(i64::MAX), path));
        let lists = catalogs.iter().flat_map(|one| one.lost_lists.iter().map(|path| (one.head.until_ms, path.clone())));
        let mut damage = Self::default();
        for (until_ms, path) in heads.chain(lists) {
            damage.lost.extend((Some(until_ms) > whole_ms).then(|| (path.clone(), Text::from_display(&path))));
            damage.damaged_files.insert(path);
        }
        damage
    }
}

/// A file that a verified head names.
#[derive(Clone, Copy)]
pub(super) struct ListedFile<'a> {
    pub(super) name: &'a FileName,
    digest: &'a archive::Digest,
    head: &'a ArchiveHead,
}

impl<'a> ListedFile<'a> {
    /// Returns the catalog's files of one kind, oldest first.
    pub(super) fn all_in_catalog(catalog: &'a Catalog, kind: FileKind) -> impl Iterator<Item = Self> {
        let files = catalog.files.iter().filter(move |(name, _)| name.kind == kind);
        files.map(|(name, digest)| Self { name, digest, head: &catalog.head })
    }

    pub(super) fn path(&self) -> String {
        format!("{}/{}", self.head.series_folder(), self.name.path(self.digest))
    }
}

fn cluster_of(head: &ArchiveHead) -> ClusterId {
    ClusterId::from_bytes(*head.grant.cluster_id.as_bytes())
}

/// Tries each distinct recovery slot only once, because an attempt takes a second.
fn open_recovery_slot<'a>(heads: impl Iterator<Item = &'a ArchiveHead>, phrase: &RecoveryKey) -> Option<RootKey> {
    let slots = BTreeSet::from_iter(heads.map(|head| (cluster_of(head), head.recovery_slot.as_slice())));
    slots.iter().find_map(|(cluster, slot)| KeySlot::decode(slot).ok()?.unwrap_with_recovery_key(*cluster, phrase).ok())
}
