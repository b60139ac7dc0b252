//! A catalog is a signed head with all files that the head lists. This module also computes the restorable periods.

use super::erasures::ErasedKey;
use super::head::ArchiveHead;
use super::name::{FileKind, FileName};
use super::signature::ArchiveSigner;
use super::source::ArchiveSource;
use super::sums::{self, Digest, from_hex, sha256};
use crate::archive::{DAY_MS, Error};
use crate::time::format_rfc3339;
use bytes::Bytes;
use std::collections::{BTreeMap, BTreeSet};

/// Files of one kind within this time span share a list, so a run writes one short list and a head of some 200 lines.
const LIST_SPAN_MS: i64 = DAY_MS / 4;
/// Keeps a list far below the size limit of a file.
const LIST_FILES_MAX: usize = 10_000;
/// The folder with a second copy of each head and each list of a series.
pub(crate) const SPARE_FOLDER: &str = "spare/";
const FOLDERS: [&str; 2] = ["", SPARE_FOLDER];

/// A time range without gaps: a restore can go to any millisecond in it.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct RestorablePeriod {
    /// The time of the snapshot that begins the period.
    pub from_ms: i64,
    /// The latest restorable time.
    pub to_ms: i64,
    /// The log index of the snapshot that begins the period.
    pub first: u64,
    /// The last restorable log index.
    pub last: u64,
}

/// Returns the restorable periods of one timeline's files, oldest first. The last period lasts at least until `until_ms`.
pub fn restorable_periods<'a>(files: impl IntoIterator<Item = &'a FileName>, until_ms: i64) -> Vec<RestorablePeriod> {
    // Each file continues the state from one log index. Only a snapshot can begin a period.
    let mut steps: Vec<(u64, &FileName)> = Vec::new();
    for file in files {
        match file.kind {
            FileKind::Snapshot => steps.push((file.last, file)),
            FileKind::Log => steps.push((file.first.saturating_sub(1), file)),
            FileKind::Keys | FileKind::Revoked => {}
        }
    }
    steps.sort_unstable();
    let mut periods: Vec<RestorablePeriod> = Vec::new();
    // The highest log index, with its time, that the files so far cover.
    let (mut last, mut to_ms) = (0, i64::MIN);
    for (begins_at, file) in steps {
        (last, to_ms) = (last, to_ms).max((file.last, file.time_ms));
        match periods.last_mut() {
            Some(period) if begins_at <= period.last => (period.last, period.to_ms) = (last, to_ms),
            _ if file.kind == FileKind::Snapshot => {
                periods.push(RestorablePeriod { from_ms: file.time_ms, to_ms, first: file.last, last });
            }
            _ => {}
        }
    }
    if let Some(period) = periods.last_mut().filter(|period| period.last == last) {
        period.to_ms = period.to_ms.max(until_ms);
    }
    periods
}

/// One version of a series: a head and its files, verified up to the cluster key that the head names.
#[derive(Clone, Debug)]
pub struct Catalog {
    /// The signed head.
    pub head: ArchiveHead,
    /// Every file, with its SHA-256.
    pub files: BTreeMap<FileName, Digest>,
    /// The paths of unreadable lists. Their files are missing from `files`.
    pub lost_lists: Vec<String>,
    /// The length of each file. Lists written by early releases have no lengths.
    lengths: BTreeMap<FileName, u64>,
    /// Whether the disk or bucket has the marker file at [`ArchiveHead::set_aside_marker_path`].
    pub(crate) is_set_aside: bool,
    /// The lists, the signature and the head, with their paths in the series, in write order.
    index: Vec<(String, Bytes)>,
}

impl Catalog {
    /// Makes the lists of `files` and signs their head.
    pub fn sign(head: ArchiveHead, files: BTreeMap<FileName, Digest>, signer: &ArchiveSigner) -> Self {
        Self::sign_with_lengths(head, files, BTreeMap::new(), signer)
    }

    /// Like [`Self::sign`], and also lists file lengths, so that a check detects a truncated file without reading it.
    pub fn sign_with_lengths(
        head: ArchiveHead,
        files: BTreeMap<FileName, Digest>,
        lengths: BTreeMap<FileName, u64>,
        signer: &ArchiveSigner,
    ) -> Self {
        let mut text = head.text();
        for pair in restorable_periods(files.keys(), head.until_ms).windows(2) {
            let [from, to] = [pair[0].to_ms, pair[1].from_ms].map(|ms| format_rfc3339(ms).unwrap_or_default());
            text.push_str(&format!("# gap {from} {to}\n"));
        }
        text.extend(head.grant.openssl_files().map(|(path, bytes)| sums::checksum_line(&sha256(&bytes), path)));
        let mut index = Vec::new();
        let sorted: Vec<_> = files.iter().collect();
        let span = |name: &FileName| (name.kind, name.time_ms / LIST_SPAN_MS);
        let groups =
            sorted.chunk_by(|(a, _), (b, _)| span(a) == span(b)).flat_map(|group| group.chunks(LIST_FILES_MAX));
        let of_files = groups.map(|group| {
            let lines = group.iter().map(|(name, digest)| {
                sums::checksum_line_with_length(digest, &name.path(digest), lengths.get(*name).copied())
            });
            lines.collect::<String>()
        });
        // `sha256sum` refuses a list that has only comments, so each erasure list also has a line for the grant file.
        let [(grant_path, grant), ..] = head.grant.openssl_files();
        let grant_line = sums::checksum_line(&sha256(&grant), grant_path);
        let erasure_list = |keys: &[ErasedKey]| String::from_iter(keys.iter().map(ErasedKey::line)) + &grant_line;
        let of_erasures = head.erased.chunks(LIST_FILES_MAX).map(erasure_list);
        for list in of_files.chain(of_erasures) {
            let digest = sha256(list.as_bytes());
            text.push_str(&sums::checksum_line(&digest, &sums::list_path(&digest)));
            index.push((sums::list_path(&digest), list.into()));
        }
        index.push((signature_path(&head.path()), signer.sign(text.as_bytes()).into()));
        index.push((head.path(), text.into()));
        Self { files, lengths, index, ..Self::without_files(head) }
    }

    fn without_files(head: ArchiveHead) -> Self {
        let (files, lengths) = Default::default();
        Self { head, files, lost_lists: Vec::new(), lengths, is_set_aside: false, index: Vec::new() }
    }

    /// Reads the head at `path` of a series, and its lists.
    ///
    /// # Errors
    /// [`Error::Damaged`] if neither the head nor its spare verifies.
    pub async fn load(from: &dyn ArchiveSource, series: &str, path: &str) -> Result<Self, Error> {
        let mut signed_head = None;
        for folder in FOLDERS {
            let at = format!("{series}/{folder}{path}");
            if let (Some(text), Some(signature)) = (from.read(&at).await?, from.read(&signature_path(&at)).await?)
                && let Some(head) = ArchiveHead::parse(&text, &signature)
                && (head.series_folder() == series && head.path() == path)
            {
                signed_head = Some((head, text, signature));
                break;
            }
        }
        let damaged = || Error::Damaged { path: format!("{series}/{path}") };
        let (head, text, signature) = signed_head.ok_or_else(damaged)?;
        let mut catalog = Self::without_files(head);
        for sums::ChecksumEntry { digest, path, .. } in sums::parse_checksum_list(&text).ok_or_else(damaged)? {
            if path == sums::list_path(&digest) {
                catalog.load_list(from, series, &digest).await?;
            }
        }
        catalog.index.extend([(signature_path(path), signature), (path.to_owned(), text)]);
        Ok(catalog)
    }

    async fn load_list(&mut self, from: &dyn ArchiveSource, series: &str, digest: &Digest) -> Result<(), Error> {
        let path = sums::list_path(digest);
        for folder in FOLDERS {
            let Some(list) = from.read_verified(&format!("{series}/{folder}{path}"), digest).await? else { continue };
            let Some(lines) = sums::parse_checksum_list(&list) else { break };
            for line in lines {
                let Some(name) = FileName::parse(line.path) else { continue };
                self.files.insert(name, line.digest);
                self.lengths.extend(line.bytes.map(|bytes| (name, bytes)));
            }
            self.head.erased.extend(String::from_utf8_lossy(&list).lines().filter_map(ErasedKey::parse));
            self.index.push((path, list));
            return Ok(());
        }
        self.lost_lists.push(format!("{series}/{path}"));
        Ok(())
    }

    pub(crate) fn has_same_head(&self, other: &Self) -> bool {
        self.index.last() == other.index.last()
    }

    /// Returns the periods that this catalog can restore.
    pub fn restorable_periods(&self) -> Vec<RestorablePeriod> {
        restorable_periods(self.files.keys(), self.head.until_ms)
    }

    /// Yields the path in the location and the digest of each encrypted file.
    pub fn content_files(&self) -> impl Iterator<Item = (String, Digest)> {
        self.content_files_with_lengths().map(|(path, digest, _)| (path, digest))
    }

    /// Like `content_files`, and also yields each file's length if its list has one.
    pub(crate) fn content_files_with_lengths(&self) -> impl Iterator<Item = (String, Digest, Option<u64>)> {
        let series = self.head.series_folder();
        self.files.iter().map(move |(name, digest)| {
            (format!("{series}/{}", name.path(digest)), *digest, self.lengths.get(name).copied())
        })
    }

    /// Yields the snapshot files and log files.
    pub(super) fn timeline_files(&self) -> impl Iterator<Item = &FileName> {
        self.files.keys().filter(|name| matches!(name.kind, FileKind::Snapshot | FileKind::Log))
    }

    /// Removes these files from the catalog, and with them the other parts of their snapshots.
    pub(crate) fn forget_files(&mut self, paths: &[String]) {
        let series = format!("{}/", self.head.series_folder());
        let names = paths.iter().filter_map(|path| FileName::parse(path.strip_prefix(&series)?));
        let forgotten: BTreeSet<_> = names.map(|name| (name.kind, name.first, name.last)).collect();
        self.files.retain(|name, _| !forgotten.contains(&(name.kind, name.first, name.last)));
    }

    /// Returns the path in the location and the bytes of each unencrypted file, in write order. The head comes last.
    pub fn index_files(&self) -> Vec<(String, Bytes)> {
        let series = self.head.series_folder();
        let mut files =
            self.head.grant.openssl_files().map(|(path, bytes)| (format!("{series}/{path}"), bytes.into())).to_vec();
        for (path, bytes) in &self.index {
            files.extend(FOLDERS.map(|folder| (format!("{series}/{folder}{path}"), bytes.clone())));
        }
        files
    }

    /// Returns the paths that a restore of the newest state needs, without the history before the last snapshot.
    pub fn paths_for_latest_state(&self) -> Vec<String> {
        let snapshot = self.files.keys().rfind(|name| name.kind == FileKind::Snapshot).map_or(0, |name| name.last);
        let named = self.files.keys().zip(self.content_files());
        let needed = named.filter(|(name, _)| name.last >= snapshot || name.kind == FileKind::Keys);
        needed.map(|(_, (path, _))| path).chain(self.index_files().into_iter().map(|(path, _)| path)).collect()
    }

    /// Yields the path of every file of this catalog.
    pub fn paths(&self) -> impl Iterator<Item = String> {
        let index = self.index_files().into_iter().map(|(path, _)| path);
        self.content_files().map(|(path, _)| path).chain(index).chain([self.head.chunk_count_path()])
    }
}

fn signature_path(head: &str) -> String {
    format!("{}.sig", head.trim_end_matches(".sha256"))
}

/// Splits a path into the folder of its series and the path within the series.
pub(crate) fn split_series_path(path: &str) -> Option<(&str, &str)> {
    let (name, within) = path.strip_prefix("archive/node-")?.split_once('/')?;
    let (node, key) = name.split_once('-')?;
    (node.parse::<u64>().is_ok() && from_hex::<4>(key).is_some())
        .then(|| (&path[..path.len() - within.len() - 1], within))
}

/// Splits the path of a head or of its spare into the series and the head's path.
pub(crate) fn split_head_path(path: &str) -> Option<(&str, &str)> {
    let (series, path) = split_series_path(path)?;
    let path = path.strip_prefix(SPARE_FOLDER).unwrap_or(path);
    (ArchiveHead::head_file_extension(path) == Some("sha256")).then_some((series, path))
}
