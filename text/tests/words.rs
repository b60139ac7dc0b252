//! The Portuguese of this crate covers what the client library and the nodes say in English.
#![allow(clippy::unwrap_used, reason = "tests")]

use plantao_text::reasons::portuguese;
use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

fn files(directory: &Path, found: &mut Vec<PathBuf>) {
    let mut entries: Vec<PathBuf> = std::fs::read_dir(directory).unwrap().map(|entry| entry.unwrap().path()).collect();
    entries.sort();
    for path in entries {
        if path.is_dir() { files(&path, found) } else { found.push(path) }
    }
}

fn crate_root() -> &'static Path {
    Path::new(env!("CARGO_MANIFEST_DIR"))
}

/// Whether `text` has these words as words of their own, in any case.
fn has(text: &str, words: &str) -> bool {
    let text = text.to_lowercase();
    text.match_indices(words).any(|(at, _)| {
        let before = text[..at].chars().next_back();
        let after = text[at + words.len()..].chars().next();
        [before, after].into_iter().flatten().all(|c| !c.is_alphanumeric())
    })
}

/// The literals that follow `before` in a source, up to its tests, with `{}` for each value.
fn sentences(text: &str, before: &str) -> Vec<String> {
    let code = text.split("#[cfg(test)]").next().unwrap_or_default();
    let literal = |rest: &str| {
        let rest = rest.trim_start().strip_prefix('"')?;
        let (mut out, mut chars) = (String::new(), rest.chars().peekable());
        loop {
            match chars.next()? {
                '"' => return Some(out),
                '\\' if chars.next_if_eq(&'\n').is_some() => while chars.next_if(|c| c.is_whitespace()).is_some() {},
                '\\' if chars.next_if_eq(&'n').is_some() => out.push('\n'),
                '\\' => out.push(chars.next()?),
                '{' => {
                    while chars.next()? != '}' {}
                    out.push_str("{}");
                }
                c => out.push(c),
            }
        }
    };
    // Each line is translated by itself.
    let literals: Vec<String> = code.split(before).skip(1).filter_map(literal).collect();
    let lines = literals.iter().flat_map(|text| text.lines());
    lines.filter(|line| line.chars().any(char::is_alphabetic)).map(str::to_owned).collect()
}

/// Whoever reads Portuguese gets no half of an error in English. What a node says with a number has its Portuguese by that
/// number; these have none.
#[test]
fn what_reaches_a_person_without_a_number_has_its_portuguese() {
    let root = crate_root().parent().unwrap();
    let (mut sources, mut english) = (Vec::new(), BTreeSet::new());
    files(&root.join("client/src"), &mut sources);
    files(&root.join("client/core/src"), &mut sources);
    for path in sources.iter().filter(|path| !path.starts_with(root.join("client/src/bench"))) {
        english.extend(sentences(&std::fs::read_to_string(path).unwrap(), "#[error("));
    }
    let mut sources = Vec::new();
    files(&root.join("cli/src"), &mut sources);
    for path in sources.iter().filter(|path| !path.ends_with("samples.rs")) {
        let text = std::fs::read_to_string(path).unwrap();
        english
            .extend(["why: ", "why = ", "why: format!(", "why = format!("].iter().flat_map(|it| sentences(&text, it)));
    }
    assert!(english.len() > 150, "{}", english.len());
    // A value that no sentence has.
    let untold: Vec<String> = english
        .into_iter()
        .filter(|sentence| {
            let said = sentence.replace("{}", "7");
            portuguese(&said) == said && said != "SHA-256"
        })
        .collect();
    assert!(untold.is_empty(), "text/src/reasons.txt lacks:\n{}", untold.join("\n"));
}

/// A run of these tools prints only some of their sentences, and the rare ones come on the worst day.
#[test]
fn the_offline_tools_have_portuguese_for_every_sentence() {
    let commands = crate_root().join("../node/src/cmd");
    let mut sources =
        Vec::from(["inspect.rs", "archived.rs", "../../data/src/archive/error.rs"].map(|file| commands.join(file)));
    sources.push(commands.join("../../store/src/crypto/recovery_phrase.rs"));
    ["extract", "quorum", "restore"].into_iter().for_each(|tool| files(&commands.join(tool), &mut sources));
    let mut english = BTreeSet::new();
    for path in sources.iter().filter(|path| !path.ends_with("tests.rs")) {
        // Some files declare their tests above the code.
        let text = std::fs::read_to_string(path).unwrap().replace("#[cfg(test)]", "");
        english.extend(["context(", "bail!(", "format!(", "error(", "out,"].iter().flat_map(|it| sentences(&text, it)));
    }
    assert!(english.len() > 80, "{}", english.len());
    let is_untold = |sentence: &String| {
        let told = portuguese(&sentence.replace("{}", "7"));
        ["the", "its", "of", "is", "are", "not", "cannot", "missing"].iter().any(|word| has(&told, word))
    };
    let untold: Vec<String> = english.into_iter().filter(is_untold).collect();
    assert!(untold.is_empty(), "text/src/reasons.txt lacks:\n{}", untold.join("\n"));
}
