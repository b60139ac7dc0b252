//! Reads all rows of an engine directory at a start. `open_state` judges the result.
//!
//! ```text
//! the stored bytes have the checksum that was written with them? ─┬ yes ─► verified
//!                                                                 └ no ──► decrypt every row, for count and content digest
//! ```

use super::checksum::StoredRowsChecksum;
use super::engine::catch_panic;
use super::rows::RowReader;
use super::{Error, RowsVerification, StateMeta, digest};
use crate::storage::keyspaces::{DOMAIN_FROM, DOMAIN_TO, PART_PREFIX};
use plantao_net::system::work::is_blocking_work_inline;
use plantao_node_types::schema::RowSchema;
use plantao_node_types::view::Order;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::thread;

/// The maximum number of threads that read rows.
const SCANNERS_MAX: usize = 4;
/// Each thread reports its progress after this many rows.
const PROGRESS_REPORT_ROWS: u64 = 1024;

/// The result of a scan of all rows.
#[derive(Clone, Copy)]
pub(crate) struct ScanResult {
    pub(crate) rows: u64,
    pub(crate) content: [u8; 32],
    pub(crate) checksum: StoredRowsChecksum,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum ScanDepth {
    /// Computes only the checksum of the rows outside the history.
    WithoutHistory,
    /// Computes the row count and the checksum, without decrypting.
    StoredBytes,
    /// Also decrypts every row, to compute the content digest.
    Values,
}

/// Reads the rows of an engine, which should match `meta`, and reports the progress to `verification`.
pub(crate) struct RowScanner<'a> {
    pub(crate) engine: RowReader<'a>,
    pub(crate) schema: &'static RowSchema,
    pub(crate) meta: &'a StateMeta,
    pub(crate) verification: &'a RowsVerification,
}

impl RowScanner<'_> {
    /// Reads every stored byte. The caller compares count and content digest with `meta`.
    pub(crate) fn scan_all(&self) -> Result<ScanResult, Error> {
        if let Some(stored_checksum) = self.empty_checksum().read_checksum_row(self.engine, self.meta)? {
            let totals = self.scan_rows(ScanDepth::StoredBytes)?;
            if totals.checksum == stored_checksum && totals.rows == self.meta.rows {
                return Ok(ScanResult { content: self.meta.content, ..totals });
            }
            self.verification.reset_progress();
        }
        self.scan_rows(ScanDepth::Values)
    }

    /// Reads all rows except the history. Returns the stored checksum if these rows match their part of it.
    pub(crate) fn scan_without_history(&self) -> Result<Option<StoredRowsChecksum>, Error> {
        if let Some(stored_checksum) = self.empty_checksum().read_checksum_row(self.engine, self.meta)? {
            if self.scan_rows(ScanDepth::WithoutHistory)?.checksum == stored_checksum.without_history() {
                return Ok(Some(stored_checksum));
            }
            self.verification.reset_progress();
        }
        Ok(None)
    }

    fn empty_checksum(&self) -> StoredRowsChecksum {
        StoredRowsChecksum::new(self.engine.cipher, self.schema)
    }

    /// Scans on several threads. Each thread takes one row kind at a time.
    fn scan_rows(&self, depth: ScanDepth) -> Result<ScanResult, Error> {
        let next = AtomicUsize::new(0);
        let is_wanted = |kind: &u8| depth != ScanDepth::WithoutHistory || !self.schema.is_history(&[*kind]);
        let kinds: Vec<u8> = (DOMAIN_FROM[0]..DOMAIN_TO[0]).chain([PART_PREFIX]).filter(is_wanted).collect();
        let work = || {
            let mut totals = ScanResult { rows: 0, content: digest::EMPTY, checksum: self.empty_checksum() };
            while let Some(kind) = kinds.get(next.fetch_add(1, Ordering::Relaxed)) {
                if let Err(error) = self.scan_kind(*kind, depth, &mut totals) {
                    // Stop the other threads after their current kind.
                    next.store(kinds.len(), Ordering::Relaxed);
                    return Err(error);
                }
            }
            Ok(totals)
        };
        let helpers = scanner_thread_count().saturating_sub(1);
        thread::scope(|scope| {
            let helper_threads: Vec<_> = (0..helpers).map(|_| scope.spawn(work)).collect();
            let mut all = work()?;
            for helper in helper_threads {
                let totals = helper.join().map_err(|_| Error::Panicked { operation: "read" })??;
                all.rows += totals.rows;
                digest::merge(&mut all.content, &totals.content);
                all.checksum.merge(&totals.checksum);
            }
            Ok(all)
        })
    }

    fn scan_kind(&self, kind: u8, depth: ScanDepth, totals: &mut ScanResult) -> Result<(), Error> {
        let mut result = Ok(());
        let mut last = Vec::new();
        let mut reported = totals.rows;
        catch_panic("read", || {
            self.engine.raw.range(&[kind], &[kind + 1], Order::Ascending, &mut |key, stored| {
                // A damaged engine has been seen to return a key twice, or keys out of order.
                let follows = key > last.as_slice() && key.first() == Some(&kind);
                result = if follows {
                    self.scan_row(key, stored, depth, totals)
                } else {
                    Err(Error::Damaged { prefix: kind })
                };
                key.clone_into(&mut last);
                if totals.rows - reported == PROGRESS_REPORT_ROWS {
                    self.verification.add_rows_read(PROGRESS_REPORT_ROWS);
                    reported = totals.rows;
                }
                result.is_ok()
            })
        })?;
        self.verification.add_rows_read(totals.rows - reported);
        result
    }

    fn scan_row(&self, key: &[u8], stored: &[u8], depth: ScanDepth, totals: &mut ScanResult) -> Result<(), Error> {
        totals.checksum.add_stored_row(key, stored);
        if key.first() == Some(&PART_PREFIX) {
            return Ok(());
        }
        totals.rows += 1;
        if depth == ScanDepth::Values {
            digest::add_row(&mut totals.content, key, &self.engine.decrypt_row(key, stored)?);
        }
        Ok(())
    }
}

fn scanner_thread_count() -> usize {
    if is_blocking_work_inline() { 1 } else { thread::available_parallelism().map_or(1, usize::from).min(SCANNERS_MAX) }
}
