//! Checks the bucket's object lock, and extends the locks of image chunks. An image is uploaded once and is needed for years, but
//! the default retention counts from its upload.
//!
//! ```text
//! chunks, from the oldest upload:   locked until the goal │ still to renew │ locked by the default retention
//! ```
//! All locks are extended to the same target date (the goal), in upload order. So a binary search finds where the last run ended,
//! and no progress record is needed.

use super::api::CallError;
use super::versions::ObjectVersion;
use super::{Bucket, xml};
use crate::archive::{BucketWarning, DAY_MS, KEPT_DAYS_MIN};
use crate::time::{format_rfc3339, parse_rfc3339};
use futures_util::future::try_join_all;
use plantao_text::{Phrase, Text};

const COMPLIANCE: &str = "COMPLIANCE";
/// The target date advances in steps of this size. Each step costs one request per chunk, and locks cannot be shortened.
const RENEW_EVERY_MS: i64 = 60 * DAY_MS;
/// The default retention must be this long: restoring to 30 days ago needs a snapshot that may be four weeks older.
const DEFAULT_RETENTION_DAYS_MIN: u32 = 60;
/// Number of locks that are extended concurrently. A failed run leaves gaps only within one batch.
const LOCKS_PER_BATCH: usize = 16;

/// The bucket's default retention, which applies to each new version.
pub(super) struct DefaultRetention {
    /// The retention period, or 0 if the bucket has no default lock.
    pub(super) days: u32,
    mode: String,
}

/// The object key of a chunk or of a chunk list, and one version of that object.
#[derive(Clone)]
struct ChunkVersion {
    key: String,
    version: ObjectVersion,
}

impl Bucket {
    pub(super) async fn default_retention(&self) -> Result<DefaultRetention, CallError> {
        let answer = match self.api.get("", &[("object-lock", "")]).await {
            Err(error) if error.code_contains("ObjectLock") => String::new(),
            answer => answer?,
        };
        let number = |name| xml::element_number(&answer, name).unwrap_or(0);
        let mode = xml::display_text(&answer, "Mode").unwrap_or_else(|| "?".to_owned()).to_uppercase();
        Ok(DefaultRetention { days: number("Days").max(number("Years").saturating_mul(365)), mode })
    }

    /// Keeps every image locked for at least 30 more days. Returns warnings about locks that are weak, short or not extended.
    pub(super) async fn extend_image_locks(&self, now_ms: i64) -> Vec<BucketWarning> {
        let not_renewed = |error: CallError| BucketWarning::LocksNotRenewed { why: error.to_string() };
        let lock = match self.default_retention().await {
            Ok(lock) => lock,
            Err(error) => return vec![not_renewed(error)],
        };
        let weak = (lock.mode != COMPLIANCE).then(|| BucketWarning::WeakLock { mode: lock.mode.clone() });
        let images = match self.extend_chunk_locks(&lock, goal_ms(now_ms)).await {
            Ok(Some(mode)) if weak.is_none() && mode != COMPLIANCE => Some(BucketWarning::WeakImageLocks { mode }),
            Ok(_) => None,
            Err(error) => Some(not_renewed(error)),
        };
        let short = (lock.days < DEFAULT_RETENTION_DAYS_MIN).then_some(BucketWarning::ShortLock { days: lock.days });
        weak.into_iter().chain(short).chain(images).collect()
    }

    /// Extends the locks of all chunks to `goal_ms`, and returns the lock mode of the oldest chunk.
    async fn extend_chunk_locks(&self, lock: &DefaultRetention, goal_ms: i64) -> Result<Option<String>, CallError> {
        let mut chunks: Vec<ChunkVersion> = Vec::new();
        for (path, mut object_versions) in self.list_versions("chunks/").await? {
            // The oldest version is ours, and the newest may be our repair. The versions between are not worth paying for.
            let ends = [object_versions.versions.pop(), object_versions.versions.into_iter().next()];
            let key = format!("{}{path}", self.prefix);
            chunks.extend(ends.into_iter().flatten().map(|version| ChunkVersion { key: key.clone(), version }));
        }
        chunks.sort_by_key(|chunk| chunk.version.entry.written_ms);
        let Some(oldest) = chunks.first().cloned() else { return Ok(None) };
        let default_ms = i64::from(lock.days) * DAY_MS;
        let due = chunks.partition_point(|chunk| chunk.version.entry.written_ms + default_ms < goal_ms);
        // Check before skipping the newer chunks: the default retention may have been shorter when they were uploaded.
        if let Some(first) = chunks.get(due)
            && self.is_locked(first, goal_ms).await?
        {
            chunks.truncate(due);
        }
        let mut low = 0;
        let mut high = chunks.len();
        while low < high {
            let middle = low.midpoint(high);
            if self.is_locked(&chunks[middle], goal_ms).await? { low = middle + 1 } else { high = middle }
        }
        let rest = &chunks[low.saturating_sub(LOCKS_PER_BATCH)..];
        for batch in rest.chunks(LOCKS_PER_BATCH) {
            try_join_all(batch.iter().map(|chunk| self.lock_until(chunk, lock, goal_ms))).await?;
        }
        // A provider may accept the call and do nothing.
        if let Some(last) = rest.last()
            && !self.is_locked(last, goal_ms).await?
        {
            return Err(CallError::Unanswered(Text::from(Phrase("client-server-refuses-to-extend-object")).into()));
        }
        Ok(self.retention(&oldest).await?.map(|(mode, _)| mode))
    }

    async fn is_locked(&self, chunk: &ChunkVersion, goal_ms: i64) -> Result<bool, CallError> {
        Ok(self.retention(chunk).await?.is_some_and(|(_, until_ms)| until_ms >= goal_ms))
    }

    /// Returns the mode and the expiry of a version's lock, or `None` if the version is not locked.
    async fn retention(&self, chunk: &ChunkVersion) -> Result<Option<(String, i64)>, CallError> {
        let answer = match self.api.get(&chunk.key, &[("retention", ""), ("versionId", &chunk.version.id)]).await {
            Err(error) if error.code_contains("ObjectLock") => return Ok(None),
            answer => answer?,
        };
        let until_ms = xml::element_text(&answer, "RetainUntilDate").and_then(|date| parse_rfc3339(&date).ok());
        Ok(xml::display_text(&answer, "Mode").zip(until_ms))
    }

    /// Locks one version until `goal_ms`, unless it is already locked for longer.
    async fn lock_until(&self, chunk: &ChunkVersion, lock: &DefaultRetention, goal_ms: i64) -> Result<(), CallError> {
        let Err(refusal) = self.put_retention(chunk, &lock.mode, goal_ms).await else { return Ok(()) };
        // S3 refuses to shorten a lock, and to change the mode of an unexpired lock.
        match self.retention(chunk).await? {
            Some((_, until_ms)) if until_ms >= goal_ms => Ok(()),
            Some((mode, _)) if mode != lock.mode => self.put_retention(chunk, &mode, goal_ms).await,
            _ => Err(refusal),
        }
    }

    async fn put_retention(&self, chunk: &ChunkVersion, mode: &str, until_ms: i64) -> Result<(), CallError> {
        let until = format_rfc3339(until_ms).unwrap_or_default();
        let body = format!(
            "<Retention xmlns=\"http://s3.amazonaws.com/doc/2006-03-01/\">\
             <Mode>{mode}</Mode><RetainUntilDate>{until}</RetainUntilDate></Retention>"
        );
        self.api.put(&chunk.key, &[("retention", ""), ("versionId", &chunk.version.id)], body).await
    }
}

/// Returns the date until which all images must be locked. The date is 30 to 90 days ahead, and changes every 60 days.
fn goal_ms(now_ms: i64) -> i64 {
    let soonest_ms = now_ms + i64::from(KEPT_DAYS_MIN) * DAY_MS;
    (soonest_ms.div_euclid(RENEW_EVERY_MS) + 1) * RENEW_EVERY_MS
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::collections::BTreeSet;

    #[test]
    fn object_lock_date_is_at_least_30_days_ahead_and_advances_every_60_days() {
        let days = (20_000..20_360).map(|day| day * DAY_MS + 5);
        assert!(days.clone().all(|now_ms| (30 * DAY_MS..=90 * DAY_MS).contains(&(goal_ms(now_ms) - now_ms))));
        assert_eq!(days.map(goal_ms).collect::<BTreeSet<_>>().len(), 7);
    }
}
