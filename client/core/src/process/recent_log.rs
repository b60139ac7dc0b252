//! The last lines of this process's log. They stay in memory, so that logging never waits for a disk. A process that ends by
//! itself hands them to its next run through a file.

use std::collections::VecDeque;
use std::fs::{self, File};
use std::io::{self, Read as _, Write as _};
use std::os::unix::fs::OpenOptionsExt as _;
use std::path::Path;
use std::sync::{Mutex, MutexGuard, PoisonError, mpsc};
use std::time::Duration;

/// A quiet node logs a few lines a day.
pub const LINES_MAX: usize = 1_000;
/// A longer line is cut.
pub const LINE_BYTES_MAX: usize = 1_000;
const FILE: &str = "recent-log";
/// The disk may be the reason why the process ends.
const SAVE_TIME_MAX: Duration = Duration::from_secs(1);

static LINES: Mutex<VecDeque<String>> = Mutex::new(VecDeque::new());

/// Adds each line of `text`.
pub fn push(text: &str) {
    append(&mut lines(), text);
}

/// The last `count` lines, oldest first.
pub fn last(count: usize) -> Vec<String> {
    let lines = lines();
    lines.iter().skip(lines.len().saturating_sub(count)).cloned().collect()
}

/// Puts the lines of the previous run, if it left any, before those of this one.
pub fn recall(directory: &Path) {
    let (path, mut bytes) = (directory.join(FILE), Vec::new());
    let _ =
        File::open(&path).and_then(|file| file.take((LINES_MAX * (LINE_BYTES_MAX + 1)) as u64).read_to_end(&mut bytes));
    // After a power cut, older lines must not look like the last ones.
    let _ = fs::remove_file(path);
    let mut lines = lines();
    let own = std::mem::take(&mut *lines);
    append(&mut lines, &String::from_utf8_lossy(&bytes));
    own.iter().for_each(|line| append(&mut lines, line));
}

/// Leaves the lines for the next run, if the disk allows it.
pub fn save(directory: &Path) {
    let (path, (done, waiting)) = (directory.join(FILE), mpsc::channel());
    let write = move || -> io::Result<()> {
        let mut file = File::options().write(true).create(true).truncate(true).mode(0o600).open(path)?;
        file.write_all(last(LINES_MAX).join("\n").as_bytes())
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
    fn the_oldest_lines_go_and_a_long_line_is_cut_between_letters() {
        let mut lines = VecDeque::new();
        (0..LINES_MAX).for_each(|number| append(&mut lines, &format!("{number}\n")));
        append(&mut lines, &format!("x{}", "é".repeat(LINE_BYTES_MAX)));
        assert_eq!((lines.len(), &*lines[0], lines[LINES_MAX - 1].len()), (LINES_MAX, "1", LINE_BYTES_MAX - 1));
    }
}
