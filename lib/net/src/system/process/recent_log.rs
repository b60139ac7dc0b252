//! The last lines of this process's log. They stay in memory, so that logging never waits for a disk. A process that exits on its
//! own passes them to its next run through a file.

use std::collections::VecDeque;
use std::fs::{self, File};
use std::io::{self, Read as _, Write as _};
use std::os::unix::fs::OpenOptionsExt as _;
use std::path::Path;
use std::sync::{Mutex, MutexGuard, PoisonError, mpsc};
use std::time::Duration;

/// The number of lines to keep. A quiet node logs a few lines a day.
pub const LINES_MAX: usize = 1_000;
/// A log line is truncated to this many bytes.
pub const LINE_BYTES_MAX: usize = 1_000;
const FILE: &str = "recent-log";
/// Saving has a timeout, because a hung disk may be the reason why the process exits.
const SAVE_TIME_MAX: Duration = Duration::from_secs(1);

static LINES: Mutex<VecDeque<String>> = Mutex::new(VecDeque::new());

/// Adds each line of `text`.
pub fn push_lines(text: &str) {
    append(&mut lines(), text);
}

/// The last `count` lines, oldest first.
pub fn last_lines(count: usize) -> Vec<String> {
    let lines = lines();
    lines.iter().skip(lines.len().saturating_sub(count)).cloned().collect()
}

/// Loads the lines that the previous run saved, and puts them before the lines of this run.
pub fn load(directory: &Path) {
    let path = directory.join(FILE);
    let mut bytes = Vec::new();
    let _ =
        File::open(&path).and_then(|file| file.take((LINES_MAX * (LINE_BYTES_MAX + 1)) as u64).read_to_end(&mut bytes));
    // The file is deleted, so that after a power cut its lines do not look like the latest lines.
    let _ = fs::remove_file(path);
    let mut lines = lines();
    let own = std::mem::take(&mut *lines);
    append(&mut lines, &String::from_utf8_lossy(&bytes));
    own.iter().for_each(|line| append(&mut lines, line));
}

/// Saves the lines for the next run, and ignores disk errors.
pub fn save(directory: &Path) {
    let path = directory.join(FILE);
    let (done, waiting) = mpsc::channel();
    let write = move || -> io::Result<()> {
        let mut file = File::options().write(true).create(true).truncate(true).mode(0o600).open(path)?;
        file.write_all(last_lines(LINES_MAX).join("\n").as_bytes())
    };
    if std::thread::Builder::new().spawn(move || done.send(write())).is_ok() {
        let _ = waiting.recv_timeout(SAVE_TIME_MAX);
    }
}

fn append(lines: &mut VecDeque<String>, text: &str) {
    for line in text.lines() {
        if lines.len() == LINES_MAX {
            lines.pop_front();
        }
        lines.push_back(line[..line.floor_char_boundary(LINE_BYTES_MAX)].to_owned());
    }
}

fn lines() -> MutexGuard<'static, VecDeque<String>> {
    LINES.lock().unwrap_or_else(PoisonError::into_inner)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn oldest_lines_are_dropped_and_long_line_is_cut_at_a_char_boundary() {
        let mut lines = VecDeque::new();
        (0..LINES_MAX).for_each(|number| append(&mut lines, &format!("{number}\n")));
        append(&mut lines, &format!("x{}", "é".repeat(LINE_BYTES_MAX)));
        assert_eq!((lines.len(), &*lines[0], lines[LINES_MAX - 1].len()), (LINES_MAX, "1", LINE_BYTES_MAX - 1));
    }
}
