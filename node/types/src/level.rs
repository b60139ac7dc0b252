//! The format levels that the store must know. `node/rules/src/model/level.rs` lists what each level adds.

/// The level of a cluster whose level was never raised. Such a cluster has no level row.
pub const LEVEL_FIRST: u32 = 1;
/// The newest level that this binary reads and writes. A new level needs a new version (`node/rules/tests/levels.golden`).
pub const LEVEL_NEWEST: u32 = 8;
/// The oldest level that a node serves. A node raises older data to this level first, so only the rules and the store see lower
/// ones.
pub const LEVEL_SERVED: u32 = 7;
/// From this level on, the store encrypts rows in the compact format.
pub const LEVEL_6: u32 = 6;
