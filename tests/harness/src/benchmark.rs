//! Sizes and times. A test shares the machine with others, so it asserts no speed. The release gate runs some tests again as
//! *benchmarks*: one at a time, at full size, and with their time limits. It sets `PLANTAO_FULL_SIZE` for that.

use std::time::Duration;

/// Whether this run is a benchmark.
pub fn is_full_size() -> bool {
    std::env::var_os("PLANTAO_FULL_SIZE").is_some()
}

/// Returns the workload size: `full` in a benchmark, and `quick` otherwise.
pub fn workload_size(quick: usize, full: usize) -> usize {
    if is_full_size() { full } else { quick }
}

/// Enforces a time limit, but only in a benchmark. A step in `.ci/steps` must run the calling test as a benchmark.
#[track_caller]
pub fn assert_benchmark_time(what: &str, took: Duration, limit: Duration) {
    assert!(!is_full_size() || took <= limit, "{what} took {took:.1?}, and the limit is {limit:.1?}");
}
