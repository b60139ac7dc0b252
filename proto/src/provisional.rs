//! How a call opts in to provisional work, and how a version says that it is provisional; `outbox.proto` explains both.

/// The metadata key with which a call opts in. Its value is [`OPT_IN`].
pub const KEY: &str = "plantao-provisional";

/// The one value of [`KEY`].
pub const OPT_IN: &str = "1";

/// A provisional version is this number plus the position of its request in the outbox.
pub const VERSION_MIN: u32 = 1 << 31;

/// Whether this version is provisional: it exists only in one node's forecast, and the cluster has not committed it.
pub const fn is_provisional(version: u32) -> bool {
    version >= VERSION_MIN
}
