//! Writes `docs/reference/errors.md` and `text/src/codes/generated.txt` from the errors in the code and from the entries of
//! [`plantao_text::codes`]. After a change of either, run
//! `PLANTAO_UPDATE_GOLDEN=1 cargo test -p plantao-text --test errors`, then read the difference.
#![allow(clippy::unwrap_used, reason = "tests")]

use plantao_text::Lang;
use plantao_text::codes::{self, Code};
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

/// The folders in which errors have their numbers, with the crates inside them.
const CRATES: [&str; 4] = ["domain", "node", "proto", "client"];

/// What stands beside an error in the code.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
struct Beside {
    /// Its sentence; `None` where values are put into it.
    what: Option<String>,
    fix: Option<String>,
}

fn root() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).parent().unwrap().to_path_buf()
}

fn sources(directory: &Path, found: &mut Vec<PathBuf>) {
    let mut entries: Vec<PathBuf> = std::fs::read_dir(directory).unwrap().map(|entry| entry.unwrap().path()).collect();
    entries.sort();
    for path in entries {
        match path.extension() {
            _ if path.is_dir() => sources(&path, found),
            Some(extension) if extension == "rs" => found.push(path),
            _ => {}
        }
    }
}

/// The string literal at the beginning of `text`, as it is at run time.
fn literal(text: &str) -> Option<String> {
    let mut chars = text.trim_start().strip_prefix('"')?.chars().peekable();
    let mut out = String::new();
    loop {
        match chars.next()? {
            '"' => return Some(out),
            '\\' => match chars.next()? {
                '\n' => while chars.next_if(|c| c.is_whitespace()).is_some() {},
                c => out.push(c),
            },
            c => out.push(c),
        }
    }
}

/// The body of the function that begins with `head`.
fn body<'a>(text: &'a str, head: &str) -> Option<&'a str> {
    let from = text.find(head)?;
    let body = &text[from..];
    Some(&body[..body.find("\n    }\n")?])
}

/// Each arm of a `match`, as the variants that it is for and what stands after the arrow.
fn arms(body: &str) -> Vec<(Vec<String>, &str)> {
    let mut arms = Vec::new();
    let mut before = 0;
    for (at, _) in body.match_indices("=>") {
        let after = &body[at + 2..];
        // A pattern begins on a line of its own, after the arm before.
        let pattern = &body[before..at];
        let variants = pattern.split('|').filter_map(|one| {
            let name = one.rsplit("::").next()?;
            let name: String = name.chars().take_while(|c| c.is_alphanumeric()).collect();
            (!name.is_empty() && one.contains("::")).then_some(name)
        });
        arms.push((variants.collect(), after));
        // The next pattern begins behind the end of this line, or of the block that it opens.
        let line = after.find('\n').unwrap_or(after.len());
        let block = after[..line].trim_end().ends_with('{');
        before = at + 2 + if block { after.find('}').unwrap_or(line) } else { line };
    }
    arms
}

/// By number; the first file that has one counts, in the order of [`CRATES`].
fn beside_errors() -> BTreeMap<u32, Beside> {
    let mut found = BTreeMap::new();
    for name in CRATES {
        let mut files = Vec::new();
        sources(&root().join(name), &mut files);
        for path in files {
            let mut text = std::fs::read_to_string(&path).unwrap();
            // The refusals of the rules have their sentences in the parent module.
            if path.ends_with("outcome/codes.rs") {
                text += &std::fs::read_to_string(path.with_file_name("../outcome.rs")).unwrap();
            }
            let Some(codes) = body(&text, "fn entry(&self)").or_else(|| body(&text, "fn code(&self)")) else {
                continue;
            };
            let sentences: BTreeMap<String, String> = text
                .split("#[error(")
                .skip(1)
                .filter_map(|rest| {
                    let sentence = literal(rest)?;
                    let below = rest.lines().skip(1).map(str::trim);
                    let variant =
                        below.take_while(|line| !line.is_empty()).find(|line| !line.starts_with(['/', '#', '"']))?;
                    Some((variant.chars().take_while(|c| c.is_alphanumeric()).collect(), sentence))
                })
                .collect();
            let fixes = body(&text, "fn help(&self)").unwrap_or_default();
            let fixes: BTreeMap<String, String> = arms(fixes)
                .into_iter()
                .filter_map(|(variants, after)| Some((variants, literal(after.trim_start().trim_start_matches('{'))?)))
                .flat_map(|(variants, fix)| variants.into_iter().map(move |variant| (variant, fix.clone())))
                .collect();
            for (variants, after) in arms(codes) {
                let after = after.trim_start().trim_start_matches("Some").trim_start_matches('(');
                let digits: String = after.chars().take_while(char::is_ascii_digit).collect();
                let (Ok(number), Some(variant)) = (digits.parse::<u32>(), variants.first()) else { continue };
                let what = sentences.get(variant).filter(|sentence| !sentence.contains('{')).cloned();
                // An `entry` has the advice right behind the number.
                let fix = fixes.get(variant).cloned().or_else(|| literal(after[digits.len()..].strip_prefix(',')?));
                // A terminal has no use for the marks around a command.
                let fix = fix.map(|fix| fix.replace('`', ""));
                found.entry(number).or_insert(Beside { what, fix });
            }
        }
    }
    found
}

const INTRODUCTION: &str = "\
# Error codes

> Generated from the errors in the code and `text/src/codes` by `text/tests/errors.rs`. Do not edit this page.

Every error, warning and event has a code of the form `PLT-nnnn`, which never changes its meaning.
`plantao explain PLT-1204` prints the explanation in a terminal.

| range | meaning | did the request change anything? |
|---|---|---|
| 1000 to 1999 | The cluster refused the request. Every node would do so, and the audit trail records the refusal. | no |
| 2000 to 2999 | This node cannot serve the request now. Another node or a later attempt may succeed. | no, except perhaps with 2104 |
| 3000 to 3999 | This node found a problem in its own data. | no |
| 9000 to 9999 | The CLI found the problem, before or after it contacted the cluster. | see the entry |

A gRPC error carries the number in the metadata key `plantao-code`, and the remedy in `plantao-help-bin`.
With `plantao-outcome: not-done`, the failed write was not applied and never will be.
Without that key, its outcome is unknown (2104), so [retry with the same request id](../integrate/retries.md).
";

fn entry(code: &Code, beside: &Beside) -> String {
    let number = code.number;
    let what = code.own_what().or(beside.what.as_deref());
    let what =
        what.unwrap_or_else(|| panic!("PLT-{number}: its sentence has values in it, so text/src/codes needs `en`"));
    let fix = code.own_fix().or(beside.fix.as_deref());
    let fix = fix.unwrap_or_else(|| panic!("PLT-{number}: nothing says what to do, so text/src/codes needs `en fix`"));
    let mut text = format!("\n### PLT-{number:04}: {what}\n");
    let mut line = |name: &str, value: &str| text.push_str(&format!("- **{name}:** {value}\n"));
    if let Some(why) = code.why(Lang::En) {
        line("Cause", why);
    }
    line("What to do", fix);
    if let Some(more) = code.more() {
        line("More", more);
    }
    line("Português", &format!("{} → {}", code.what(Lang::PtBr), code.fix(Lang::PtBr)));
    if let Some(why) = code.why(Lang::PtBr) {
        line("Causa", why);
    }
    text
}

#[test]
fn the_page_of_errors_is_what_the_code_and_the_texts_say() {
    let beside = beside_errors();
    let mut page = INTRODUCTION.to_owned();
    let sections = [
        (1_000, "Refused by the cluster"),
        (2_000, "Conditions of one node"),
        (3_000, "Problems in a node's data"),
        (9_000, "Errors of the CLI"),
    ];
    for (from, title) in sections {
        page.push_str(&format!("\n## {title}\n"));
        let range = from..from + 1_000;
        for code in codes::all().filter(|code| range.contains(&code.number)) {
            page.push_str(&entry(code, &beside.get(&code.number).cloned().unwrap_or_default()));
        }
    }
    assert_current("docs/reference/errors.md", &page);
}

#[test]
fn every_code_has_a_cause_in_both_languages() {
    for lang in [Lang::En, Lang::PtBr] {
        let without = Vec::from_iter(codes::all().filter(|code| code.why(lang).is_none()).map(|code| code.number));
        assert!(without.is_empty(), "text/src/codes lacks `why` in {lang:?} for {without:?}");
    }
}

const GENERATED_HEAD: &str = "\
# Do not edit. This is the English of the errors in `domain`, `node`, `proto` and `client`: change it there, then run
# PLANTAO_UPDATE_GOLDEN=1 cargo test -p plantao-text --test errors
";

#[test]
fn the_programs_have_the_english_that_stands_beside_the_errors() {
    let mut file = GENERATED_HEAD.to_owned();
    for (number, beside) in beside_errors() {
        let code = codes::find(number).unwrap_or_else(|| panic!("text/src/codes lacks PLT-{number}"));
        let what = beside.what.filter(|_| code.own_what().is_none()).map(|what| format!("  en      {what}\n"));
        let fix = beside.fix.filter(|_| code.own_fix().is_none()).map(|fix| format!("  en fix  {fix}\n"));
        let lines: String = what.into_iter().chain(fix).collect();
        if !lines.is_empty() {
            file.push_str(&format!("\nPLT-{number:04}\n{lines}"));
        }
    }
    assert_current("text/src/codes/generated.txt", &file);
}

/// Fails unless the generated file `name` holds `text`. With `PLANTAO_UPDATE_GOLDEN` it writes the file first.
fn assert_current(name: &str, text: &str) {
    let path = root().join(name);
    if std::env::var_os("PLANTAO_UPDATE_GOLDEN").is_some() {
        std::fs::write(&path, text).unwrap();
    }
    let stored = std::fs::read_to_string(&path).unwrap();
    let differs = stored.lines().zip(text.lines()).find(|(one, other)| one != other);
    assert!(stored == text, "{name} is not what the code says: see the top of this file\n{differs:#?}");
}

/// Otherwise one of the two would be changed some day, and the other not.
#[test]
fn no_text_repeats_what_stands_beside_an_error() {
    let beside = beside_errors();
    assert!(beside.len() > 90, "{}", beside.len());
    for code in codes::all() {
        let Some(beside) = beside.get(&code.number) else { continue };
        assert!(code.own_what().is_none() || code.own_what() != beside.what.as_deref(), "PLT-{}: en", code.number);
        assert!(code.own_fix().is_none() || code.own_fix() != beside.fix.as_deref(), "PLT-{}: en fix", code.number);
    }
}

#[test]
fn the_reader_of_errors_takes_sentences_without_values_only() {
    let found = beside_errors();
    let what = |number: u32| found[&number].what.as_deref();
    assert_eq!(what(1204), Some("the slot is taken"));
    assert_eq!(what(1201), None, "it names the object");
    assert_eq!(found[&2604].fix.as_deref(), Some("wait until it has caught up, or choose another"));
    assert_eq!(found[&9244].fix.as_deref(), Some("convert it to JPEG or PNG"));
    assert_eq!(literal("\"a \\\n      b\\\"\" x").as_deref(), Some("a b\""));
}
