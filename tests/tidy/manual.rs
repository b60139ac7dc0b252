//! The shape of the manual: each page is listed and keeps to one language, and the operator's pages exist in both.

use plantao_tidy::{assert_none, outside_fences, texts};
use std::collections::{BTreeMap, BTreeSet};

/// These pages quote whole sentences in both languages.
const REFERENCES: &[&str] = &[
    "docs/formats.md",
    "docs/reference/checks.md",
    "docs/reference/errors.md",
    "docs/operacao/glossario.md",
    "docs/operations/glossary.md",
];
const TO_PORTUGUESE: &str = "[Em português](";
const TO_ENGLISH: &str = "[In English](";

/// The pages below `folder`, by their path below it.
fn pages(folder: &str) -> BTreeMap<String, String> {
    let pages = texts().into_iter().filter(|(path, _)| path.ends_with(".md"));
    pages.filter_map(|(path, text)| Some((path.strip_prefix(folder)?.to_owned(), text))).collect()
}

/// The words of `text` that are not code.
fn prose_words(text: &str) -> Vec<String> {
    let text = outside_fences(text);
    let parts = text.lines().flat_map(|line| line.split('`').step_by(2));
    let words = parts.flat_map(str::split_whitespace).filter(|word| word.chars().any(char::is_alphabetic));
    words.map(str::to_lowercase).collect()
}

#[test]
fn every_page_is_in_a_table_of_contents() {
    const CONTENTS: [&str; 3] = ["SUMMARY.md", "SUMARIO.md", "internals.md"];
    let pages = pages("docs/");
    let mut listed = BTreeSet::from(CONTENTS.map(str::to_owned));
    for index in CONTENTS.into_iter().chain(["reference/alerts.md"]) {
        let links = pages[index].split("](").skip(1).filter_map(|rest| rest.split([')', '#']).next());
        let may_list = |path: &String| CONTENTS.contains(&index) || path.contains("/Plantao");
        listed.extend(links.map(|link| resolve_link(index, link)).filter(may_list));
    }
    let missing: Vec<String> = pages.into_keys().filter(|path| !listed.contains(path)).collect();
    assert_none("add these pages to docs/SUMMARY.md, docs/SUMARIO.md or docs/internals.md", &missing);
}

/// The path that `link` leads to from the page at `path`.
fn resolve_link(path: &str, link: &str) -> String {
    let mut parts: Vec<&str> = path.split('/').collect();
    parts.pop();
    for part in link.split('/') {
        if part == ".." {
            parts.pop();
        } else {
            parts.push(part);
        }
    }
    parts.join("/")
}

/// The commands that a page tells its reader to type, without the choice of a language.
fn shell_commands(page: &str) -> Vec<String> {
    let command = |line: &str| {
        let (prompt, command) = line.trim_start().split_once(' ')?;
        let machine = prompt.strip_suffix(['$', '#'])?;
        let is_prompt = prompt == "$" || !machine.is_empty() && machine.chars().all(char::is_alphanumeric);
        is_prompt.then(|| command.split("  #").next().unwrap_or_default().replace(" --lang en", "").trim().to_owned())
    };
    page.lines().filter_map(command).collect()
}

/// Returns the page's translation, which the link `[text](page)` below the title points to.
fn translation<'a>(page: &'a str, link: &str) -> Option<&'a str> {
    page.lines().filter(|line| !line.is_empty()).nth(1)?.strip_prefix(link)?.strip_suffix(')')
}

#[test]
fn every_operator_page_has_a_translation_with_the_same_commands() {
    assert_eq!(shell_commands("# Title\n$ a --lang en  # why\ncentro# b\nsaid"), ["a", "b"]);
    let mut pages = pages("docs/");
    // The pages of the alerts are in two folders, which `deploy.rs` compares.
    pages.retain(|name, _| matches!(name.rsplit_once('/'), Some(("operations" | "operacao", _))));
    assert!(pages.contains_key("operations/install.md") && pages.contains_key("operacao/emergencia.md"));
    let mut violations = Vec::new();
    for (name, page) in &pages {
        let (there, back) =
            if name.starts_with("operations/") { (TO_PORTUGUESE, TO_ENGLISH) } else { (TO_ENGLISH, TO_PORTUGUESE) };
        let other = translation(page, there).and_then(|link| pages.get(&resolve_link(name, link)));
        let other = other.filter(|other| translation(other, back) == Some(&format!("../{name}")));
        match other {
            None => violations.push(format!("{name}: the line below the title links no twin that links back")),
            Some(other) if shell_commands(other) != shell_commands(page) => {
                violations.push(format!("{name}: other commands than its twin"))
            }
            Some(_) => {}
        }
    }
    assert_none("English and Portuguese pages differ", &violations);
}

#[test]
fn no_manual_page_mixes_languages() {
    const ENGLISH: &[&str] = &["the", "and", "that", "with", "is", "of", "you"];
    const PORTUGUESE: &[&str] = &["que", "não", "uma", "para", "com", "você", "é"];
    assert_eq!(prose_words("One `a b` two | -- |\n```\nthree\n```"), ["one", "two"]);
    // Labels and messages may be quoted in the other language. A whole sentence has more than two of its function words.
    let speaks =
        |words: &[&str], line: &str| prose_words(line).iter().filter(|word| words.contains(&word.as_str())).count() > 2;
    assert!(speaks(ENGLISH, "The node is the leader.") && !speaks(PORTUGUESE, "The page says *não é*."));
    let mut violations = Vec::new();
    for (path, page) in pages("docs/").into_iter().filter(|(path, _)| !REFERENCES.contains(&&*format!("docs/{path}"))) {
        let is_portuguese = ["SUMARIO.md", "garantias.md", "equipe/", "operacao/", "operations/alertas/"]
            .iter()
            .any(|start| path.starts_with(start));
        let foreign = if is_portuguese { ENGLISH } else { PORTUGUESE };
        let page = outside_fences(&page);
        violations.extend(page.lines().filter(|line| speaks(foreign, line)).map(|line| format!("docs/{path}: {line}")));
    }
    assert_none("a sentence in the other language", &violations);
}

#[test]
fn every_promise_names_a_test_that_exists() {
    let (page, sources) = (&pages("docs/")["promises.md"], BTreeMap::from_iter(texts()));
    let rows: Vec<&str> =
        page.lines().filter(|line| line.starts_with("| ") && !line.starts_with("| promise")).collect();
    assert!(!rows.is_empty());
    for row in rows {
        let tests: Vec<&str> = row.rsplit('|').nth(1).unwrap().split('`').skip(1).step_by(2).collect();
        assert!(!tests.is_empty(), "no test in {row}");
        for test in tests {
            let function = format!("fn {test}(");
            let exists = sources.iter().any(|(path, text)| path.starts_with("tests/it/") && text.contains(&function));
            assert!(exists, "tests/it has no {test}");
        }
    }
}

#[test]
fn every_test_that_a_clinical_hazard_names_exists() {
    let (pages, sources) = (pages("docs/"), texts());
    for page in ["operations/pilot.md", "operacao/piloto.md"] {
        let lines = pages[page].lines().filter(|line| line.starts_with("- **Test"));
        let tests = Vec::from_iter(lines.flat_map(|line| line.split('`').skip(1).step_by(2)));
        assert!(!tests.is_empty(), "{page}");
        for test in tests {
            let function = format!("fn {test}(");
            assert!(sources.values().any(|text| text.contains(&function)), "{page}: no test is named {test}");
        }
    }
}

/// The content security policy of `/ajuda` forbids scripts and style elements, and a printable file can load no other file.
#[test]
fn every_diagram_is_self_contained_and_used_by_a_page() {
    let pages = pages("docs/");
    for (path, svg) in texts().into_iter().filter(|(path, _)| path.starts_with("docs/diagrams/")) {
        assert!(svg.contains("xmlns=\"http://www.w3.org/2000/svg\""), "{path} is no SVG image");
        for element in ["<script", "<style", "<image", "<foreignObject"] {
            assert!(!svg.contains(element), "{path} has {element}");
        }
        assert!(pages.values().any(|page| page.contains(&path["docs/".len()..])), "no page shows {path}");
    }
}
