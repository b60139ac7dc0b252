//! What Linux reports about this machine in `/proc`.

use std::fs;

const PROC_BYTES_MAX: usize = 64 << 10;

/// Percent of the memory that is available.
pub fn memory_available() -> Option<u64> {
    memory_in(&read_proc("/proc/meminfo")?)
}

fn memory_in(text: &str) -> Option<u64> {
    let kilobytes = |name: &str| -> Option<u64> {
        let line = text.lines().find_map(|line| line.strip_prefix(name))?;
        line.trim_start_matches(':').trim().trim_end_matches("kB").trim().parse().ok()
    };
    let total = kilobytes("MemTotal").filter(|total| *total > 0)?;
    Some(kilobytes("MemAvailable")?.saturating_mul(100) / total)
}

/// The start of a text file below `/proc`, or `None` if the system hides it.
pub fn read_proc(path: &str) -> Option<String> {
    let mut text = fs::read(path).ok()?;
    text.truncate(PROC_BYTES_MAX);
    String::from_utf8(text).ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn available_memory_is_a_percentage_or_unknown() {
        assert_eq!(memory_in("MemTotal:    2000 kB\nMemFree: 1 kB\nMemAvailable:     500 kB\n"), Some(25));
        assert_eq!(memory_in("MemTotal: 0 kB\nMemAvailable: 5 kB"), None);
        assert_eq!(memory_in("garbage"), None);
    }
}
