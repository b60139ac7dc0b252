//! Gives a program a wall clock of its own, through libfaketime.

use anyhow::Context as _;
use std::fs;
use std::path::Path;

/// The path of libfaketime on Debian.
pub const FAKETIME: &str = if cfg!(target_arch = "aarch64") {
    "/usr/lib/aarch64-linux-gnu/faketime/libfaketimeMT.so.1"
} else {
    "/usr/lib/x86_64-linux-gnu/faketime/libfaketimeMT.so.1"
};

pub fn faketime_library() -> Option<&'static Path> {
    Some(Path::new(FAKETIME)).filter(|path| path.is_file())
}

/// Whether a test can fake clocks. Otherwise its check is left out.
#[track_caller]
pub fn has_faketime() -> bool {
    plantao_test_needs::require("faketime", faketime_library().is_some())
}

/// Returns a command prefix that makes a program read its clock offset from `file`. The monotonic clock is not faked, so timers
/// run as on a server whose wall clock is wrong.
pub fn command_prefix(library: &Path, file: &Path) -> Vec<String> {
    let set = |name: &str, value: &str| format!("{name}={value}");
    [
        "env".to_owned(),
        set("LD_PRELOAD", &library.to_string_lossy()),
        set("FAKETIME_TIMESTAMP_FILE", &file.to_string_lossy()),
        set("FAKETIME_CACHE_DURATION", "1"),
        set("FAKETIME_DONT_FAKE_MONOTONIC", "1"),
        set("DONT_FAKE_MONOTONIC", "1"),
        set("NO_FAKE_STAT", "1"),
    ]
    .into()
}

/// Writes a clock offset to `file`. A running program sees the change within a second.
pub fn set_offset(file: &Path, offset_ms: i64) -> anyhow::Result<()> {
    let sign = if offset_ms < 0 { '-' } else { '+' };
    let (seconds, millis) = (offset_ms.unsigned_abs() / 1_000, offset_ms.unsigned_abs() % 1_000);
    let temporary = file.with_extension("new");
    fs::write(&temporary, format!("{sign}{seconds}.{millis:03}\n"))?;
    fs::rename(&temporary, file).with_context(|| format!("cannot write {}", file.display()))
}
