//! Reads the files of the workspace, for tests that check the source and the manual.
#![allow(clippy::unwrap_used, reason = "a test that cannot go on says where")]

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

/// The workspace's root.
pub fn root() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).ancestors().nth(2).unwrap().to_path_buf()
}

/// Reads every file below the root, by relative path, except build output and Git's history.
fn files() -> BTreeMap<String, Vec<u8>> {
    fn walk(directory: &Path, root: &Path, found: &mut BTreeMap<String, Vec<u8>>) {
        for entry in std::fs::read_dir(directory).unwrap() {
            let path = entry.unwrap().path();
            let name = path.file_name().unwrap().to_str().unwrap();
            if matches!(name, ".git" | "target") {
                continue;
            }
            if path.is_dir() {
                walk(&path, root, found);
            } else if path.is_file() {
                let relative = path.strip_prefix(root).unwrap().to_str().unwrap().to_owned();
                found.insert(relative, std::fs::read(&path).unwrap());
            }
        }
    }
    let mut found = BTreeMap::new();
    walk(&root(), &root(), &mut found);
    assert!(found.len() > 100, "only {} files: is this the workspace?", found.len());
    found
}

/// Every text file.
pub fn texts() -> BTreeMap<String, String> {
    files().into_iter().filter_map(|(path, bytes)| Some((path, String::from_utf8(bytes).ok()?))).collect()
}

/// Every Rust file, without comments and without the content of strings.
pub fn sources() -> BTreeMap<String, String> {
    let rust = texts().into_iter().filter(|(path, _)| path.ends_with(".rs"));
    rust.map(|(path, text)| (path, code_of(&text))).collect()
}

/// Rust text without comments and without the content of strings; lines keep their numbers.
pub fn code_of(text: &str) -> String {
    let (code, _) = code_and_strings(text);
    code
}

/// The content of each string literal in Rust text, with its escapes as written.
pub fn strings_of(text: &str) -> Vec<String> {
    let (_, strings) = code_and_strings(text);
    strings
}

fn code_and_strings(text: &str) -> (String, Vec<String>) {
    let (bytes, mut strings) = (text.as_bytes(), Vec::new());
    let at = |i: usize| bytes.get(i).copied().unwrap_or(0);
    let (mut code, mut i) = (Vec::with_capacity(bytes.len()), 0);
    while i < bytes.len() {
        match (at(i), at(i + 1)) {
            (b'/', b'/') => {
                while i < bytes.len() && at(i) != b'\n' {
                    i += 1;
                }
            }
            (b'/', b'*') => {
                let mut depth = 0;
                loop {
                    match (at(i), at(i + 1)) {
                        (b'/', b'*') => (depth, i) = (depth + 1, i + 2),
                        (b'*', b'/') => (depth, i) = (depth - 1, i + 2),
                        (byte, _) => {
                            if byte == b'\n' {
                                code.push(b'\n');
                            }
                            i += 1;
                        }
                    }
                    if depth == 0 || i >= bytes.len() {
                        break;
                    }
                }
            }
            (b'r', b'"' | b'#') if i == 0 || !is_word(at(i - 1)) || at(i - 1) == b'b' => {
                let hashes = bytes[i + 1..].iter().take_while(|byte| **byte == b'#').count();
                if at(i + 1 + hashes) != b'"' {
                    // A raw identifier.
                    code.push(b'r');
                    i += 1;
                    continue;
                }
                let end = [b"\"".as_slice(), &b"#".repeat(hashes)].concat();
                i += hashes + 2;
                let start = i;
                while i < bytes.len() && !bytes[i..].starts_with(&end) {
                    if at(i) == b'\n' {
                        code.push(b'\n');
                    }
                    i += 1;
                }
                strings.extend(text.get(start..i).map(str::to_owned));
                i += end.len();
                code.extend_from_slice(b"\"\"");
            }
            (b'"', _) => {
                i += 1;
                let start = i;
                while i < bytes.len() && at(i) != b'"' {
                    if at(i) == b'\n' {
                        code.push(b'\n');
                    }
                    i += if at(i) == b'\\' && at(i + 1) != b'\n' { 2 } else { 1 };
                }
                strings.extend(text.get(start..i).map(str::to_owned));
                i += 1;
                code.extend_from_slice(b"\"\"");
            }
            // This is a character literal, because a lifetime has no second quote so near.
            (b'\'', b'\\') => {
                i += 3;
                while i < bytes.len() && at(i) != b'\'' {
                    i += 1;
                }
                i += 1;
            }
            (b'\'', _) if at(i + 2) == b'\'' => i += 3,
            (byte, _) => {
                code.push(byte);
                i += 1;
            }
        }
    }
    (String::from_utf8_lossy(&code).into_owned(), strings)
}

/// Whether this byte may be part of a Rust identifier.
pub fn is_word(byte: u8) -> bool {
    byte.is_ascii_alphanumeric() || byte == b'_'
}

/// Fails with the rule and a line for each place that breaks it.
pub fn assert_none(rule: &str, found: &[String]) {
    assert!(found.is_empty(), "{rule}:\n  {}", found.join("\n  "));
}

/// Fails unless the generated file at `path` holds `text`. With `PLANTAO_UPDATE_GOLDEN` it writes the file first.
pub fn assert_current(path: &str, text: &str) {
    if std::env::var_os("PLANTAO_UPDATE_GOLDEN").is_some() {
        std::fs::write(root().join(path), text).unwrap();
    }
    let stored = std::fs::read_to_string(root().join(path)).unwrap();
    let differs = stored.lines().zip(text.lines()).find(|(one, other)| one != other);
    assert!(stored == text, "{path} is stale: run this test with PLANTAO_UPDATE_GOLDEN=1\n{differs:#?}");
}

/// Returns the text of a Markdown page without its fenced code blocks.
pub fn outside_fences(text: &str) -> String {
    let mut fenced = false;
    let lines = text.lines().filter(|line| {
        let fence = line.trim_start().starts_with("```");
        fenced ^= fence;
        !fenced && !fence
    });
    lines.collect::<Vec<_>>().join("\n")
}
