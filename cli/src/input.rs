//! Reads files and standard input with size limits, and prompts the user.

use crate::failure::{Failure, Result};
use plantao_text::{Phrase, text};
use std::fs::File;
use std::io::{self, BufRead, IsTerminal, Read, Write};
use std::path::{Path, PathBuf};

/// The largest document of a record, consent or patient that the cluster accepts.
pub(crate) const DOCUMENT_BYTES_MAX: u64 = plantao_proto::limits::DOCUMENT_BYTES_MAX as u64;
/// Longest single value from the standard input.
const VALUE_BYTES_MAX: u64 = 4 << 10;

/// Reads a whole file, or standard input for `-`. Refuses input that is longer than `bytes_max`.
pub(crate) fn read_file(path: &Path, bytes_max: u64) -> Result<Vec<u8>> {
    let fail = |source| Failure::ReadFile { path: path.to_owned(), source };
    let reader: Box<dyn Read> =
        if path == Path::new("-") { Box::new(io::stdin().lock()) } else { Box::new(File::open(path).map_err(fail)?) };
    let mut bytes = Vec::new();
    // Reading one extra byte distinguishes "exactly full" from "too long".
    reader.take(bytes_max + 1).read_to_end(&mut bytes).map_err(fail)?;
    if bytes.len() as u64 > bytes_max {
        return Err(fail(io::Error::other(text!("cli-longer-than-bytes", bytes_max).to_string())));
    }
    Ok(bytes)
}

/// As [`read_file`], for a text in any encoding that Notepad writes.
pub(crate) fn read_text_file(path: &Path, bytes_max: u64) -> Result<String> {
    let bytes = read_file(path, bytes_max)?;
    let text = plantao_formats::text_file::decode_unicode(&bytes);
    Ok(text.map_or_else(|| String::from_utf8_lossy(&bytes).into_owned(), |text| text.to_string()))
}

/// Returns a flag's value. `-` reads the first line of standard input instead, which keeps the value out of the shell's history
/// and the process list.
pub(crate) fn flag_or_stdin(flag: String) -> Result<String> {
    if flag != "-" {
        return Ok(flag);
    }
    Ok(read_line()?.trim_end_matches(['\r', '\n']).to_owned())
}

/// A text from the standard input, of at most `bytes_max` bytes, without the line break at its end.
pub(crate) fn read_stdin(bytes_max: u64) -> Result<String> {
    let text = String::from_utf8(read_file(Path::new("-"), bytes_max)?);
    let text = text.map_err(|_| Failure::bad_value("-", Phrase("cli-not-utf-8").local()))?;
    Ok(text.trim_end_matches(['\r', '\n']).to_owned())
}

/// Asks a question on the terminal. Only an explicit yes counts as yes.
pub(crate) fn ask_yes_no(question: &str) -> Result<bool> {
    Ok(is_yes(&prompt_line(question)?))
}

pub(crate) fn is_yes(answer: &str) -> bool {
    matches!(answer.to_lowercase().as_str(), "s" | "sim" | "y" | "yes")
}

/// A line from the terminal, without blanks around it.
pub(crate) fn prompt_line(question: &str) -> Result<String> {
    let mut stderr = io::stderr();
    write!(stderr, "{question} ").and_then(|()| stderr.flush()).map_err(Failure::Output)?;
    Ok(read_line()?.trim().to_owned())
}

fn read_line() -> Result<String> {
    let mut line = String::new();
    io::stdin().lock().take(VALUE_BYTES_MAX).read_line(&mut line).map_err(stdin_failure)?;
    Ok(line)
}

fn stdin_failure(source: io::Error) -> Failure {
    Failure::ReadFile { path: PathBuf::from("-"), source }
}

/// Whether there is somebody to ask.
pub(crate) fn is_interactive() -> bool {
    io::stdin().is_terminal() && io::stderr().is_terminal()
}

/// Asks without showing what is typed.
pub(crate) fn prompt_secret(question: &str) -> Result<String> {
    rpassword::prompt_password(question).map_err(stdin_failure)
}

#[cfg(test)]
#[allow(clippy::unwrap_used, reason = "tests")]
mod tests {
    use super::*;

    #[test]
    fn file_over_the_size_limit_is_refused() {
        let directory = tempfile::tempdir().unwrap();
        let path = directory.path().join("document");
        std::fs::write(&path, [7; 10]).unwrap();
        assert_eq!(read_file(&path, 10).unwrap(), [7; 10]);
        assert!(matches!(read_file(&path, 9), Err(Failure::ReadFile { .. })));
        assert!(matches!(read_file(&directory.path().join("absent"), 9), Err(Failure::ReadFile { .. })));
    }
}
