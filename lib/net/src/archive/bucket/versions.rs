//! Reads files that are hidden behind delete markers or newer versions. Object lock preserves versions, but any access key with
//! write permission can hide them. Archive files never change, so the oldest version is the genuine one.
//!
//! Pruning leaves delete markers too. Readers start from heads, so only a pruned head has to stay hidden. The server's
//! timestamps, which a thief cannot choose, distinguish a pruned head from a head that a thief deleted.
//!
//! Readers try up to eight versions, and warn if they needed a hidden one. A visible pruned head would name removed
//! files and look like damage. A deleted head counts as pruned if the bucket had received one at least 29 days younger
//! before the deletion.

use super::api::CallError;
use super::{Bucket, xml};
use crate::archive::backend::FileMetadata;
use crate::archive::format::catalog::split_head_path;
use crate::archive::format::chunk_count::ChunkCount;
use crate::archive::format::name::parse_chunk_path;
use crate::archive::format::sums::sha256;
use crate::archive::{BucketWarning, COPY_ID_FILE, DAY_MS, Error, KEPT_DAYS_MIN};
use crate::time::parse_rfc3339;
use bytes::Bytes;
use data_encoding::HEXLOWER;
use plantao_text::{Phrase, Text};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::{MutexGuard, PoisonError};

/// A read tries at most this many versions of a file, oldest first. A thief may add any number of newer versions.
const TRIES_MAX: usize = 8;
/// Maximum number of pages in one listing. A page has 1,000 versions.
const PAGES_MAX: usize = 100_000;
/// Pruning deletes a head only if another head is this much younger. One day is subtracted for clock skew.
const PRUNED_AFTER_MS: i64 = (KEPT_DAYS_MIN as i64 - 1) * DAY_MS;

type VersionsByPath = BTreeMap<String, ObjectVersions>;

/// An object version that has content, unlike a delete marker.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(super) struct ObjectVersion {
    pub(super) id: String,
    pub(super) entry: FileMetadata,
    is_cold: bool,
}

/// The versions and delete markers of one path in the bucket.
#[derive(Default, Debug)]
pub(super) struct ObjectVersions {
    /// The versions, newest first, as S3 lists them.
    pub(super) versions: Vec<ObjectVersion>,
    /// When the first delete marker was set.
    deleted_ms: Option<i64>,
    /// The current version is a delete marker.
    is_hidden: bool,
}

impl ObjectVersions {
    /// Whether the current version is in cold storage, and must be thawed before a read.
    pub(super) fn is_cold(&self) -> bool {
        !self.is_hidden && self.versions.first().is_some_and(|current| current.is_cold)
    }
}

/// Whether an XML element names a storage class whose files must be thawed before a read.
pub(super) fn mentions_cold_storage_class(element: &str) -> bool {
    matches!(xml::element_text(element, "StorageClass").as_deref(), Some("GLACIER" | "DEEP_ARCHIVE"))
}

/// Problems that reads of the bucket have met so far.
#[derive(Default)]
pub(super) struct ReadProblems {
    /// Files that had to be read from an earlier version.
    recovered: BTreeSet<String>,
    /// The reason why the server refused access to earlier versions. Once this is set, no more versions are requested.
    refusal: Option<String>,
}

impl ReadProblems {
    pub(super) fn warnings(&self) -> Vec<BucketWarning> {
        let files = self.recovered.len();
        let recovered = (files > 0).then_some(BucketWarning::EarlierVersionsRead { files });
        recovered.into_iter().chain(self.unreadable_versions_warning()).collect()
    }

    pub(super) fn unreadable_versions_warning(&self) -> Option<BucketWarning> {
        self.refusal.clone().map(|why| BucketWarning::VersionsUnread { why })
    }
}

impl Bucket {
    pub(super) fn read_problems(&self) -> MutexGuard<'_, ReadProblems> {
        self.read_problems.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Lists a folder, including files that a thief deleted. Returns `None` if the server refuses to list versions.
    pub(super) async fn list_with_hidden(&self, folder: &str) -> Result<Option<BTreeMap<String, FileMetadata>>, Error> {
        Ok(self.list_versions_if_allowed(&format!("{}/", folder.trim_end_matches('/'))).await?.map(files_not_pruned))
    }

    /// Returns the oldest version that passes `is_chunk_intact`, or the newest such version if the file may change. Falls back to
    /// `current`, the result of a plain read.
    pub(super) async fn read_genuine_version(
        &self,
        path: &str,
        current: Option<Bytes>,
        is_good: &(dyn Fn(&Bytes) -> bool + Sync),
    ) -> Result<Option<Bytes>, Error> {
        let object_versions = self.list_versions_if_allowed(path).await?.and_then(|mut found| found.remove(path));
        let Some(ObjectVersions { mut versions, is_hidden, .. }) = object_versions else { return Ok(current) };
        if versions.len() == 1 && !is_hidden {
            return Ok(current);
        }
        if is_immutable_file(path) {
            versions.reverse();
        }
        for version in versions.into_iter().take(TRIES_MAX) {
            let found = match self.get(path, Some(version.id)).await {
                Err(error) if is_denied(&error) => {
                    self.read_problems().refusal = Some("HTTP 403".to_owned());
                    break;
                }
                found => found?,
            };
            if let Some(bytes) = found.filter(is_good) {
                // A repair writes new chunk lists, so the hidden old lists would be reported for ever.
                if current.as_ref() != Some(&bytes) && !path.starts_with("chunks/lists/") {
                    self.read_problems().recovered.insert(path.to_owned());
                }
                return Ok(Some(bytes));
            }
        }
        Ok(current)
    }

    /// Returns `None` if the access key may not list versions. Such a key can still restore from an unattacked bucket.
    pub(super) async fn list_versions_if_allowed(&self, start: &str) -> Result<Option<VersionsByPath>, Error> {
        if self.read_problems().refusal.is_some() {
            return Ok(None);
        }
        match self.list_versions(start).await {
            Ok(found) => Ok(Some(found)),
            Err(error) if error.is_permanent() => {
                self.read_problems().refusal = Some(error.to_string());
                Ok(None)
            }
            Err(error) => Err(self.io_error(start, error)),
        }
    }

    /// All versions of the files whose paths begin with `start`.
    pub(super) async fn list_versions(&self, start: &str) -> Result<VersionsByPath, CallError> {
        let prefix = format!("{}{start}", self.prefix);
        let mut by_path = BTreeMap::new();
        let mut after = [String::new(), String::new()];
        for _ in 0..PAGES_MAX {
            let mut query = vec![("versions", ""), ("prefix", prefix.as_str())];
            let markers = [("key-marker", after[0].as_str()), ("version-id-marker", after[1].as_str())];
            query.extend(markers.into_iter().filter(|(_, marker)| !marker.is_empty()));
            let page = self.api.get("", &query).await?;
            parse_versions_page(&page, &self.prefix, &mut by_path);
            if xml::element_text(&page, "IsTruncated").as_deref() != Some("true") {
                return Ok(by_path);
            }
            let next =
                ["NextKeyMarker", "NextVersionIdMarker"].map(|name| xml::element_text(&page, name).unwrap_or_default());
            if next == after {
                break;
            }
            after = next;
        }
        Err(CallError::Unanswered(Text::from(Phrase("client-server-list-of-versions")).into()))
    }
}

fn is_denied(error: &Error) -> bool {
    let Error::Io { source, .. } = error else { return false };
    source.get_ref().and_then(|cause| cause.downcast_ref::<CallError>()).is_some_and(CallError::is_permanent)
}

fn parse_versions_page(page: &str, prefix: &str, by_path: &mut VersionsByPath) {
    let path_and_time = |element: &str| {
        let path = xml::element_text(element, "Key")?.strip_prefix(prefix)?.to_owned();
        Some((path, parse_rfc3339(&xml::element_text(element, "LastModified")?).ok()?))
    };
    for element in xml::elements(page, "Version") {
        let Some((path, written_ms)) = path_and_time(&element) else { continue };
        let Some(id) = xml::element_text(&element, "VersionId") else { continue };
        let bytes = xml::element_text(&element, "Size").and_then(|size| size.parse().ok()).unwrap_or(0);
        let is_cold = mentions_cold_storage_class(&element);
        let version = ObjectVersion { id, entry: FileMetadata { bytes, written_ms }, is_cold };
        by_path.entry(path).or_default().versions.push(version);
    }
    for element in xml::elements(page, "DeleteMarker") {
        let Some((path, deleted_ms)) = path_and_time(&element) else { continue };
        let object_versions = by_path.entry(path).or_default();
        object_versions.deleted_ms = Some(object_versions.deleted_ms.map_or(deleted_ms, |first| first.min(deleted_ms)));
        object_versions.is_hidden |= xml::element_text(&element, "IsLatest").as_deref() == Some("true");
    }
}

/// Returns the oldest version of each file, except for heads that pruning deleted.
fn files_not_pruned(list_versions: VersionsByPath) -> BTreeMap<String, FileMetadata> {
    let first = |object_versions: &ObjectVersions| Some(object_versions.versions.last()?.entry);
    let heads = list_versions.iter().filter(|(path, _)| split_head_path(path).is_some());
    let heads_ms: BTreeSet<i64> = heads.filter_map(|(_, versions)| Some(first(versions)?.written_ms)).collect();
    let listed = |(path, object_versions): (String, ObjectVersions)| {
        let entry = first(&object_versions)?;
        // Pruning follows the upload of a head. So a head was not pruned if no much younger head existed at its deletion.
        let younger_ms = heads_ms.range(entry.written_ms.saturating_add(PRUNED_AFTER_MS)..).next();
        let was_due = younger_ms.is_some_and(|younger_ms| Some(*younger_ms) <= object_versions.deleted_ms);
        let is_pruned = object_versions.is_hidden && was_due && split_head_path(&path).is_some();
        (!is_pruned).then_some((path, entry))
    };
    list_versions.into_iter().filter_map(listed).collect()
}

/// Two files may change: the copy's id, and the chunk count when a later run finds the missing chunks.
fn is_immutable_file(path: &str) -> bool {
    (path.starts_with("archive/") || path.starts_with("chunks/")) && !path.ends_with(".images")
}

/// Whether `bytes` have the digest or the format that the file name implies; `None` if the name implies neither.
pub(super) fn matches_file_name(path: &str, bytes: &[u8]) -> Option<bool> {
    if let Some(id) = parse_chunk_path(path) {
        return Some(blake3::hash(bytes) == id);
    }
    if path == COPY_ID_FILE {
        return Some(std::str::from_utf8(bytes).is_ok_and(|id| id.trim().parse::<crate::id::Id>().is_ok()));
    }
    if path.ends_with(".images") {
        return Some(ChunkCount::decode(bytes).is_some());
    }
    let stem =
        path.strip_suffix(".plt").or_else(|| path.strip_suffix(".sha256").filter(|_| path.contains("/lists/")))?;
    let start = HEXLOWER.decode(stem.rsplit(['/', '-']).next()?.as_bytes()).ok()?;
    Some(sha256(bytes).starts_with(&start))
}

/// Whether the current version can be used without checking earlier versions.
pub(super) fn can_trust_current_version(path: &str, bytes: &[u8]) -> bool {
    // The name of an encrypted file has only four bytes of its digest, which a thief could forge.
    !path.ends_with(".plt") && matches_file_name(path, bytes).unwrap_or_else(|| !is_immutable_file(path))
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use crate::archive::chunk_path;
    use crate::time::format_rfc3339;

    /// Returns the files that a reader sees. Each input is a path, its upload day and the days of its delete markers.
    fn visible_files(files: &[(&str, i64, &[i64])]) -> Vec<String> {
        let mut page = String::new();
        for (path, written, deleted) in files {
            let mut add = |kind: &str, day: i64, is_latest: bool| {
                let time = format_rfc3339(day * DAY_MS).unwrap();
                page.push_str(&format!(
                    "<{kind}><Key>rede/archive/node-{path}</Key><VersionId>v{day}</VersionId><IsLatest>{is_latest}</IsLatest>\
                     <LastModified>{time}</LastModified><Size>7</Size></{kind}>"
                ));
            };
            for day in deleted.iter().rev() {
                add("DeleteMarker", *day, Some(day) == deleted.last());
            }
            add("Version", *written, deleted.is_empty());
        }
        let mut found = BTreeMap::new();
        parse_versions_page(&page, "rede/", &mut found);
        files_not_pruned(found).into_keys().map(|path| path.replace("archive/node-", "")).collect()
    }

    #[test]
    fn listing_includes_files_deleted_by_a_thief_but_not_pruned_heads() {
        // Node 1 was replaced, and its series was pruned on day 31. The thief came on day 40.
        let attacked = visible_files(&[
            ("1-aaaaaaaa/heads/0000000001-20261222T175501.250Z.sha256", 0, &[31, 40]),
            ("1-aaaaaaaa/spare/heads/0000000001-20261222T175501.250Z.sha256", 0, &[31]),
            ("4-bbbbbbbb/heads/0000000001-20261222T175501.250Z.sha256", 20, &[40]),
            ("4-bbbbbbbb/heads/0000000002-20261222T175501.250Z.sha256", 31, &[40]),
            ("4-bbbbbbbb/keys/old.plt", 1, &[40]),
        ]);
        assert_eq!(
            attacked,
            [
                "4-bbbbbbbb/heads/0000000001-20261222T175501.250Z.sha256",
                "4-bbbbbbbb/heads/0000000002-20261222T175501.250Z.sha256",
                "4-bbbbbbbb/keys/old.plt"
            ]
        );
    }

    #[test]
    fn newest_deleted_head_is_listed_despite_its_age_or_later_forged_heads() {
        assert_eq!(visible_files(&[("1-aaaaaaaa/heads/0000000001-20261222T175501.250Z.sha256", 0, &[90])]).len(), 1);
        assert_eq!(
            visible_files(&[
                ("1-aaaaaaaa/heads/0000000001-20261222T175501.250Z.sha256", 0, &[1, 30]),
                ("1-aaaaaaaa/heads/0000000009-20261222T175501.250Z.sha256", 30, &[])
            ])
            .len(),
            2
        );
    }

    #[test]
    fn digest_in_file_name_detects_wrong_content() {
        let hex = HEXLOWER.encode(&sha256(b"good"));
        let list = format!("archive/node-1-aaaaaaaa/spare/lists/{}.sha256", &hex[..16]);
        let log = format!("archive/node-1-aaaaaaaa/log/20261222T175501.250Z-1-2-0-{}.plt", &hex[..8]);
        let chunk = chunk_path(blake3::hash(b"good").as_bytes());
        for path in [&list, &log, &chunk] {
            assert_eq!(
                (matches_file_name(path, b"good"), matches_file_name(path, b"bad")),
                (Some(true), Some(false)),
                "{path}"
            );
        }
        let head = "archive/node-1-aaaaaaaa/heads/0000000001-20261222T175501.250Z.sha256";
        assert_eq!(matches_file_name(head, b"good"), None);
        let is_final = [&list, &chunk, "copy.id", &log, head].map(|path| can_trust_current_version(path, b"good"));
        assert_eq!(is_final, [true, true, false, false, false]);
        let count = head.replace("sha256", "images");
        assert!(
            super::can_trust_current_version(&count, &ChunkCount::default().encode())
                && !super::can_trust_current_version(&count, b"bad")
        );
    }
}
