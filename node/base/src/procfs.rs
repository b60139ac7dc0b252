//! Reads Linux's information about this server from `/proc`.

use std::fs;

const PROC_BYTES_MAX: usize = 64 << 10;

/// The start of a text file below `/proc`, or `None` if the system hides it.
pub fn read_proc(path: &str) -> Option<String> {
    let mut text = fs::read(path).ok()?;
    text.truncate(PROC_BYTES_MAX);
    String::from_utf8(text).ok()
}
