//! The interface of a storage engine: ordered raw bytes, atomic batches and a sync. It is narrow so that the safety
//! checks are written once, above it. An engine does not seal, count or decide, and the store verifies what it returns.

use super::Error;
use plantao_domain::view::Order;
use std::panic::{AssertUnwindSafe, catch_unwind};

/// Why an engine failed.
#[derive(Debug, thiserror::Error)]
pub enum EngineError {
    /// What the engine said.
    #[error("the engine failed")]
    Fault(#[source] Box<dyn std::error::Error + Send + Sync>),
    /// Another process, or an engine that is just being closed, holds the directory.
    #[error("the engine's directory is in use")]
    Busy,
    /// Another version laid its rows out in another way. Nothing was changed.
    #[error("the engine's directory has the layout of an earlier version")]
    EarlierLayout,
}

impl EngineError {
    /// Wraps a foreign error.
    pub fn fault(source: impl std::error::Error + Send + Sync + 'static) -> Self {
        Self::Fault(Box::new(source))
    }
}

/// Some 250 records with all that they change: nobody reads while they are written, which takes some milliseconds.
const WAITING_BYTES: usize = 256 * 1024;

/// Puts (`Some`) and deletes (`None`), each key at most once.
pub type RawBatch = Vec<(Vec<u8>, Option<Vec<u8>>)>;

/// Gets each key and value of a range; `false` ends it.
pub type Visit<'a> = &'a mut dyn FnMut(&[u8], &[u8]) -> bool;

/// Readable raw rows.
pub trait RawView: Send + Sync {
    /// The value of one key.
    fn get(&self, key: &[u8]) -> Result<Option<Vec<u8>>, EngineError>;

    /// Visits `from <= key < to` in the order asked for. `from < to` holds.
    fn range(&self, from: &[u8], to: &[u8], order: Order, visit: Visit<'_>) -> Result<(), EngineError>;
}

/// One open engine directory.
pub trait Engine: RawView {
    /// How many bytes of rows wait for each other before they are written.
    fn waiting_bytes(&self) -> usize {
        WAITING_BYTES
    }

    /// Writes all or nothing, also across a crash. Never called twice at once, nor beside `get` or `range`.
    fn write(&self, batch: RawBatch) -> Result<(), EngineError>;

    /// Fills a new directory that nobody reads yet. No key comes twice, and all but parts come in order. A crash may leave any
    /// part of the rows.
    fn load(&self, batches: &mut dyn Iterator<Item = RawBatch>) -> Result<(), EngineError> {
        for batch in batches {
            self.write(batch)?;
            self.wait_for_room();
        }
        Ok(())
    }

    /// Called between writes: waits, for a second at most, until the engine has written out enough of what it holds in memory.
    /// Reads go on meanwhile.
    fn wait_for_room(&self) {}

    /// Whether a fresh directory with the same rows would pay for its making.
    fn wants_rewrite(&self) -> bool {
        false
    }

    /// Returns once everything written before the call survives a power cut. Writes go on meanwhile.
    fn sync(&self) -> Result<(), EngineError>;

    /// Whether the engine's own threads still work.
    fn health(&self) -> Result<(), EngineError>;
}

/// Calls into an engine; its panic becomes an error.
pub(crate) fn guarded<T>(operation: &'static str, call: impl FnOnce() -> Result<T, EngineError>) -> Result<T, Error> {
    match catch_unwind(AssertUnwindSafe(call)) {
        Ok(Ok(value)) => Ok(value),
        Ok(Err(EngineError::Fault(source))) => Err(Error::Engine { operation, source }),
        Ok(Err(EngineError::Busy)) => Err(Error::Busy),
        Ok(Err(EngineError::EarlierLayout)) => Err(Error::EarlierLayout),
        Err(_) => Err(Error::Panicked { operation }),
    }
}
