//! The interface of a storage engine: ordered raw bytes, atomic batches and a sync. It is narrow so that the safety checks are
//! written once, above it. An engine does not encrypt, count or decide, and the store verifies what it returns.

use super::Error;
use plantao_node_types::view::Order;
use std::panic::{AssertUnwindSafe, catch_unwind};

/// Why an engine failed.
#[derive(Debug, thiserror::Error)]
pub enum EngineError {
    /// An error from the engine's library.
    #[error("the engine failed")]
    Fault(#[source] Box<dyn std::error::Error + Send + Sync>),
    /// Another process, or an engine that is just being closed, holds the directory.
    #[error("the engine's directory is in use")]
    Busy,
    /// The directory has the layout of an earlier version. Nothing was changed.
    #[error("the engine's directory has the layout of an earlier version")]
    EarlierLayout,
}

impl EngineError {
    /// Wraps a foreign error.
    pub fn fault(source: impl std::error::Error + Send + Sync + 'static) -> Self {
        Self::Fault(Box::new(source))
    }
}

/// The size of the write buffer: the changes of about 250 records. Readers wait some milliseconds while it is flushed.
const WRITE_BUFFER_BYTES: usize = 256 * 1024;

/// Puts (`Some`) and deletes (`None`), each key at most once.
pub type RawBatch = Vec<(Vec<u8>, Option<Vec<u8>>)>;

/// A callback for each key and value of a range. Returning `false` stops the iteration.
pub type RowVisitor<'a> = &'a mut dyn FnMut(&[u8], &[u8]) -> bool;

/// Readable raw rows.
pub trait RawRowView: Send + Sync {
    /// The value of one key.
    fn get(&self, key: &[u8]) -> Result<Option<Vec<u8>>, EngineError>;

    /// Visits the rows with `from <= key < to` in the given order. The caller ensures `from < to`.
    fn range(&self, from: &[u8], to: &[u8], order: Order, visit: RowVisitor<'_>) -> Result<(), EngineError>;
}

/// One open engine directory.
pub trait Engine: RawRowView {
    /// The size at which the write buffer is flushed to this engine.
    fn write_buffer_bytes_max(&self) -> usize {
        WRITE_BUFFER_BYTES
    }

    /// Writes the batch atomically, also across a crash. Never called concurrently with itself, `get` or `range`.
    fn write(&self, batch: RawBatch) -> Result<(), EngineError>;

    /// Fills a new directory that has no readers yet. Keys are unique, and sorted except for the parts of long rows. A crash may
    /// leave any subset of the rows.
    fn bulk_load(&self, batches: &mut dyn Iterator<Item = RawBatch>) -> Result<(), EngineError> {
        for batch in batches {
            self.write(batch)?;
            self.wait_for_back_pressure();
        }
        Ok(())
    }

    /// Applies back pressure between writes: waits up to a second until the engine has flushed enough of its memory. Reads
    /// continue meanwhile.
    fn wait_for_back_pressure(&self) {}

    /// Whether copying the rows into a new directory would be worth its cost.
    fn needs_rewrite(&self) -> bool {
        false
    }

    /// Returns once everything written before the call would survive a power cut. Writes continue meanwhile.
    fn sync(&self) -> Result<(), EngineError>;

    /// Whether the engine's own threads still work.
    fn check_health(&self) -> Result<(), EngineError>;
}

/// Calls an engine, and converts a panic into an error.
pub(crate) fn catch_panic<T>(
    operation: &'static str,
    call: impl FnOnce() -> Result<T, EngineError>,
) -> Result<T, Error> {
    match catch_unwind(AssertUnwindSafe(call)) {
        Ok(Ok(value)) => Ok(value),
        Ok(Err(EngineError::Fault(source))) => Err(Error::Engine { operation, source }),
        Ok(Err(EngineError::Busy)) => Err(Error::Busy),
        Ok(Err(EngineError::EarlierLayout)) => Err(Error::EarlierLayout),
        Err(_) => Err(Error::Panicked { operation }),
    }
}
