//! Messages, help, the web app and the manual keep to the terms of `lib/messages/terms.md`, in both languages.

use plantao_tidy::{assert_none, outside_fences, strings_of, texts};

const PRODUCT: [&str; 5] = ["cli/", "lib/", "node/", "proto/", "web/"];
const FOR_OPERATORS: [&str; 4] =
    ["docs/operacao/", "docs/operations/", "lib/messages/en/help", "lib/messages/pt-BR/help"];
/// These files list the former terms, which clinics have in print and may search for.
const FORMER_WORDS: [&str; 2] = ["docs/integrate/compatibility.md", "lib/manual/src/synonyms.txt"];

/// The passages of a file that users read.
fn passages(path: &str, text: &str) -> Vec<String> {
    let lines_except = |text: &str, start: &str| -> Vec<String> {
        text.lines().filter(|line| !line.starts_with(start)).map(str::to_owned).collect()
    };
    let is_product = PRODUCT.iter().any(|start| path.starts_with(start)) && !path.contains("test");
    let is_manual = path.starts_with("docs/") || path.starts_with("README");
    match path.rsplit('.').next() {
        _ if FORMER_WORDS.contains(&path) => Vec::new(),
        // This page's tables pair the terms with the names in the code, so they are skipped.
        _ if path == "docs/architecture.md" => lines_except(&outside_fences(text), "|"),
        // Ids, keys and selectors are names in the code.
        Some("ftl") => {
            let sentence =
                |line: &str| without_spans(line.split_once(" = ").map_or(line, |(_, sentence)| sentence), "[", "]");
            lines_except(text, "#")
                .iter()
                .filter(|line| !line.ends_with(['=', '>']))
                .map(|line| sentence(line))
                .collect()
        }
        Some("md") if is_manual => outside_fences(text).lines().map(str::to_owned).collect(),
        Some("txt") if is_product => lines_except(text, "#"),
        Some("html" | "svg") if is_product || is_manual => {
            without_spans(&without_spans(text, "{", "}"), "<", ">").lines().map(str::to_owned).collect()
        }
        Some("rs") if is_product => {
            let strings = strings_of(text.split("mod tests {").next().unwrap());
            // One or two words are usually a key or a command.
            strings.into_iter().filter(|string| string.split_whitespace().count() > 2).collect()
        }
        _ => Vec::new(),
    }
}

/// `text` with a comma in place of each part from `open` to `close`.
fn without_spans(mut text: &str, open: &str, close: &str) -> String {
    let mut kept = String::new();
    while let Some((before, rest)) = text.split_once(open)
        && let Some((_, after)) = rest.split_once(close)
    {
        kept.extend([before, ","]);
        text = after;
    }
    kept + text
}

/// Returns the passage in lower case, without code, placeholders and link targets.
fn prose(passage: &str) -> String {
    let text = without_spans(&without_spans(&without_spans(passage, "`", "`"), "{", "}"), "](", ")");
    Vec::from_iter(text.replace("\\n", " ").replace('\\', " ").split_whitespace()).join(" ").to_lowercase()
}

/// Whether `prose` contains `phrase`. A match inside a longer word, a flag, a path or a setting does not count.
fn contains_phrase(prose: &str, phrase: &str) -> bool {
    let joins = |c: char| c.is_alphanumeric() || "-_/=".contains(c);
    prose.contains(phrase)
        && prose.match_indices(phrase).any(|(at, _)| {
            let (before, after) = (&prose[..at], &prose[at + phrase.len()..]);
            !before.trim_end_matches('.').ends_with(joins) && !after.trim_start_matches('.').starts_with(joins)
        })
}

#[test]
fn term_check_ignores_code_placeholders_and_links() {
    let finds =
        |path: &str, text: &str| passages(path, text).iter().any(|passage| contains_phrase(&prose(passage), "door"));
    assert!(finds("docs/a.md", "Open the Door.") && finds("cli/src/a.rs", "f(\"open the \\\n door\")"));
    assert!(
        finds("web/templates/a.html", "<p>door</p>") && !finds("web/templates/a.html", "<p id=\"door\">{{ door }}")
    );
    assert!(!finds("docs/a.md", "`door`, [a](door), --door, door.js, indoor"));
    assert!(!finds("cli/src/a.rs", "door(\"door\", \"it is {door}\") // \"at the door\""));
}

#[test]
fn user_facing_text_uses_no_banned_synonym() {
    let texts = texts();
    let mut former = Vec::new();
    for row in texts["lib/messages/terms.md"].lines().filter(|line| line.starts_with("| ")).skip(1) {
        let (term, words) = row.trim_matches('|').rsplit_once('|').unwrap();
        former.extend(words.split(',').map(|word| (word.trim(), term.trim())).filter(|(word, _)| !word.is_empty()));
    }
    assert!(former.len() > 50, "{former:?}");
    let mut violations = Vec::new();
    for (path, text) in &texts {
        let all = Vec::from_iter(passages(path, text).iter().map(|passage| prose(passage))).join("\n");
        for (word, term) in &former {
            let applies = match word.chars().next_back() {
                Some('¹') => path.starts_with("lib/messages/") || path.starts_with("lib/text/"),
                Some('²') => FOR_OPERATORS.iter().any(|start| path.starts_with(start)),
                _ => true,
            };
            if applies && contains_phrase(&all, word.trim_end_matches(['¹', '²'])) {
                violations.push(format!("{path}: “{word}”: say “{term}”"));
            }
        }
    }
    assert_none("a word that lib/messages/terms.md has replaced", &violations);
}
