//! Keeps keys inside the process's memory: it turns off core dumps and stops other processes of the same user from
//! reading that memory. This module holds no key.
//!
//! The nodes of a demo or a test without root stay dumpable, because the relays that cut their links must see their sockets.
//! `plantao doctor` reports that as D23.

use plantao_text::Phrase;
use rustix::process::{DumpableBehavior, Resource, Rlimit, set_dumpable_behavior, setrlimit};
use std::io;

/// Why the process's memory could not be protected from other processes.
#[derive(Debug, thiserror::Error)]
pub enum ProcessProtectionError {
    /// The size limit for core dumps could not be set.
    #[error("{}", Phrase("store-process-core-limit"))]
    CoreLimit(#[source] io::Error),
    /// The process could not be marked as not dumpable.
    #[error("{}", Phrase("store-process-dumpable"))]
    Dumpable(#[source] io::Error),
}

/// Turns core dumps off and marks the process as not dumpable. Call this before reading any key. The size limit alone does not
/// stop a crash handler that `core_pattern` pipes to. The mark does, and also denies `ptrace` and `/proc/PID/mem` to other
/// processes of the same user. `/proc/self/fd` then belongs to root, so descriptors must be counted another way.
pub fn protect_process_memory() -> Result<(), ProcessProtectionError> {
    setrlimit(Resource::Core, Rlimit { current: Some(0), maximum: Some(0) })
        .map_err(|errno| ProcessProtectionError::CoreLimit(errno.into()))?;
    set_dumpable_behavior(DumpableBehavior::NotDumpable).map_err(|errno| ProcessProtectionError::Dumpable(errno.into()))
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use rustix::process::{dumpable_behavior, getrlimit};

    #[test]
    fn a_protected_process_has_no_core_dumps_and_is_not_dumpable() {
        protect_process_memory().unwrap();
        let limit = getrlimit(Resource::Core);
        assert_eq!((limit.current, limit.maximum), (Some(0), Some(0)));
        assert_eq!(dumpable_behavior().unwrap(), DumpableBehavior::NotDumpable);
    }
}
