//! Searches the nodes' files and logs for leaked plaintext: text that clients sent as content, in any encoding in which it could
//! have leaked.

use memchr::memmem::Finder;
use std::fs::{self, File};
use std::io::{self, Read};
use std::path::{Path, PathBuf};

/// Files are searched in blocks of this size.
const BLOCK_BYTES: usize = 1 << 20;

/// A text to search for, as plain bytes, UTF-16, hex and base64.
#[derive(Clone, Debug)]
pub(crate) struct PlaintextPattern {
    encodings: Vec<Finder<'static>>,
}

impl PlaintextPattern {
    /// `text` must be plain ASCII and at least 12 bytes long, so that it never occurs by chance.
    pub(crate) fn new(text: &str) -> Self {
        let bytes = text.as_bytes();
        let wide: Vec<u8> = bytes.iter().flat_map(|byte| [*byte, 0]).collect();
        let hex: String = bytes.iter().map(|byte| format!("{byte:02x}")).collect();
        let mut encodings = vec![bytes.to_vec(), wide, hex.to_uppercase().into_bytes(), hex.into_bytes()];
        encodings.extend((0..3).map(|skipped| stable_base64_part(bytes, skipped)));
        Self { encodings: encodings.iter().map(|encoding| Finder::new(encoding).into_owned()).collect() }
    }

    fn longest_encoding_bytes(&self) -> usize {
        self.encodings.iter().map(|encoding| encoding.needle().len()).max().unwrap_or(0)
    }

    /// Whether `block` contains the text in any encoding.
    pub(crate) fn occurs_in(&self, block: &[u8]) -> bool {
        self.encodings.iter().any(|encoding| encoding.find(block).is_some())
    }
}

/// Returns the part of a text's base64 encoding that does not depend on the surrounding bytes, if the first `skipped` bytes
/// belong to the previous 3-byte group.
fn stable_base64_part(bytes: &[u8], skipped: usize) -> Vec<u8> {
    const ALPHABET: &[u8; 64] = b"ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";
    let groups = bytes.get(skipped..).unwrap_or_default().as_chunks::<3>().0.iter();
    let letters = groups.flat_map(|group| {
        let word = group.iter().fold(0_u32, |word, byte| word << 8 | u32::from(*byte));
        [18, 12, 6, 0].map(|shift| ALPHABET[(word >> shift & 63) as usize])
    });
    letters.collect()
}

/// Searches every file below `directory`. Returns the files that contain the needle, and the number of bytes searched. A file
/// that vanishes during the search is skipped.
pub(crate) fn search_directory(directory: &Path, needle: &PlaintextPattern) -> io::Result<(Vec<PathBuf>, u64)> {
    let mut matching_files = Vec::new();
    let mut bytes = 0;
    let mut directories = vec![directory.to_owned()];
    while let Some(directory) = directories.pop() {
        for entry in fs::read_dir(&directory)? {
            let path = entry?.path();
            let Ok(metadata) = fs::symlink_metadata(&path) else { continue };
            if metadata.is_dir() {
                directories.push(path);
            } else if metadata.is_file() {
                let Ok(file) = File::open(&path) else { continue };
                let (hit, read) = search_file(file, needle)?;
                bytes += read;
                if hit {
                    matching_files.push(path);
                }
            }
        }
    }
    matching_files.sort();
    Ok((matching_files, bytes))
}

fn search_file(mut file: impl Read, needle: &PlaintextPattern) -> io::Result<(bool, u64)> {
    let overlap = needle.longest_encoding_bytes().saturating_sub(1);
    let mut block = Vec::new();
    let mut read = 0;
    loop {
        // Keeps the end of the previous block, because a match may span two blocks.
        let kept = block.len().min(overlap);
        block.drain(..block.len() - kept);
        let more = file.by_ref().take(BLOCK_BYTES as u64).read_to_end(&mut block)?;
        if more == 0 {
            return Ok((false, read));
        }
        read += more as u64;
        if needle.occurs_in(&block) {
            return Ok((true, read));
        }
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    const TEXT: &str = "AGULHA-caos-71f0";

    #[test]
    fn plaintext_search_finds_every_encoding_at_any_offset() {
        let dir = tempfile::tempdir().unwrap();
        let needle = PlaintextPattern::new(TEXT);
        let base64 = "eHhBR1VMSEEtY2Fvcy03MWYweHg="; // "xx" TEXT "xx"
        let hex: String = TEXT.bytes().map(|byte| format!("{byte:02x}")).collect();
        let wide: Vec<u8> = TEXT.bytes().flat_map(|byte| [byte, 0]).collect();
        for encoding in [TEXT.as_bytes(), base64.as_bytes(), hex.as_bytes(), &wide] {
            for before in [0, 1, BLOCK_BYTES - 5, 2 * BLOCK_BYTES] {
                let below = dir.path().join("below");
                fs::create_dir_all(&below).unwrap();
                let file = below.join("file");
                fs::write(&file, [&vec![b'A'; before][..], encoding, b"AAAA"].concat()).unwrap();
                let (matching_files, bytes) = search_directory(dir.path(), &needle).unwrap();
                assert_eq!(matching_files, [file], "{before}");
                assert!(bytes > 0);
            }
        }
    }

    #[test]
    fn absent_text_is_not_found() {
        let dir = tempfile::tempdir().unwrap();
        let mut text = TEXT.as_bytes().to_vec();
        text[5] ^= 1;
        fs::write(dir.path().join("file"), text.repeat(100_000)).unwrap();
        let (matching_files, bytes) = search_directory(dir.path(), &PlaintextPattern::new(TEXT)).unwrap();
        assert_eq!((matching_files.len(), bytes), (0, 1_600_000));
    }
}
