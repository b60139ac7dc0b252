//! Checks of the tree's style and structure: each third-party crate is used only where allowed, no file has a machine-specific
//! path, and documents point to things that exist. `layers.rs` checks the dependencies between crates and modules.
//!
//! Every rule here first proves, on a made-up text, that it would find what it forbids.

use plantao_tidy::{assert_none, code_of, is_word, outside_fences, root, sources, texts};
use std::collections::{BTreeMap, BTreeSet};

/// Whether `code` has `word` as a word of its own.
fn has_word(code: &str, word: &str) -> bool {
    code.match_indices(word).any(|(at, _)| {
        let bytes = code.as_bytes();
        let before = at.checked_sub(1).and_then(|at| bytes.get(at));
        !before.is_some_and(|byte| is_word(*byte)) && !bytes.get(at + word.len()).is_some_and(|byte| is_word(*byte))
    })
}

/// Whether `code` reaches into the crate `name`: by a path, or by `use name as …`.
fn uses_crate(code: &str, name: &str) -> bool {
    has_word(code, &format!("{name}::"))
        || code.contains(&format!("{name}::"))
            && code.match_indices(&format!("{name}::")).any(|(at, _)| at == 0 || !is_word(code.as_bytes()[at - 1]))
        || has_word(code, &format!("use {name}"))
}

#[test]
fn code_of_strips_comments_and_strings() {
    let text = "use sled::Db; // sled::a\n/* fjall:: /* x */ */ let a = \"rustls::\\\"b\"; r#\"tokio::\"#; '\"'; b'\\n'; x::<'a>";
    let code = code_of(text);
    assert!(uses_crate(&code, "sled"), "{code}");
    for gone in ["sled::a", "fjall", "rustls", "tokio"] {
        assert!(!code.contains(gone), "{gone}: {code}");
    }
    assert!(code.contains("x::<'a>"), "{code}");
    assert!(!uses_crate("unsled::Db", "sled") && !uses_crate("use sledge;", "sled"));
    assert!(uses_crate("use sled;", "sled") && uses_crate("(openraft::Raft", "openraft"));
}

/// Each third-party crate, with the only places that may name it, as path prefixes (`/name/` matches anywhere in the path).
const OWNERS: &[(&str, &[&str])] = &[
    ("sled", &["node/store/src/storage/state/backends/sled_base/mod.rs"]),
    ("fjall", &["node/store/src/storage/state/backends/fjall_engine.rs"]),
    ("raft_log", &["node/store/src/storage/wal/mod.rs", "node/store/src/storage/wal/"]),
    ("openraft", &["node/raft/src/consensus/"]),
    ("aes_gcm", &["node/store/src/crypto/"]),
    (
        "ring",
        &[
            "node/store/src/crypto/aead.rs",
            "lib/net/src/archive/format/signature.rs",
            "lib/net/src/pki/passphrase.rs",
            "web/src/upload/spool.rs",
            "web/src/gateway/token.rs",
            "/transport/",
        ],
    ),
    ("x25519_dalek", &["node/store/src/crypto/"]),
    ("object_store", &["lib/net/src/archive/bucket/"]),
    (
        "reqwest",
        &[
            "lib/net/src/archive/bucket/",
            "/transport/http.rs",
            "node/ops/src/gateway/acme.rs",
            "/notices/alarm_checks.rs",
        ],
    ),
    ("instant_acme", &["node/ops/src/gateway/acme.rs"]),
    ("hickory_resolver", &["node/ops/src/gateway/caa.rs"]),
    ("argon2", &["node/store/src/crypto/"]),
    ("totp_rs", &["node/store/src/crypto/login_factors.rs"]),
    ("hkdf", &["node/store/src/crypto/"]),
    ("lettre", &["node/ops/src/notices/smtp.rs"]),
    ("rustls", &["/transport/", "/transport.rs", "web/src/server/listener/"]),
    ("tokio_rustls", &["/transport/", "/transport.rs", "web/src/server/listener/"]),
    ("rcgen", &["lib/net/src/pki/"]),
    ("minicbor", &["node/"]),
    ("fuser", &["chaos/src/disk/"]),
    ("turmoil", &["chaos/src/sim/"]),
    ("mad_turmoil", &["chaos/src/sim_main.rs"]),
];

#[test]
fn third_party_crates_are_used_only_where_allowed() {
    let mut violations = Vec::new();
    for (path, code) in sources() {
        for (name, owners) in OWNERS {
            let owned = owners.iter().any(|owner| match owner.starts_with('/') {
                true => path.contains(*owner),
                false => path.starts_with(owner),
            });
            if !owned && uses_crate(&code, name) {
                violations.push(format!("{path} names {name}"));
            }
        }
    }
    assert_none("a foreign crate is named outside its owner", &violations);
}

/// The other files that may name both a generated message and a type of the rules. The list only shrinks: an entry that is no
/// longer needed fails the test too.
const NAME_BOTH: &[&str] = &[
    "node/clinic/src/grpc/credentials.rs",
    "node/clinic/src/grpc/mod.rs",
    "node/ops/src/backup/archive/sender.rs",
    "node/ops/src/members/join/token.rs",
];

#[test]
fn only_services_and_converters_use_both_proto_and_rules_types() {
    let both: BTreeSet<String> = sources()
        .into_iter()
        .filter(|(path, _)| path.starts_with("node/") || path.starts_with("lib/") || path.starts_with("cli/"))
        .filter(|(path, _)| {
            !path.contains("convert") && !path.ends_with("service.rs") && !path.ends_with("service/mod.rs")
        })
        .filter(|(path, _)| !path.contains("/tests") && !path.ends_with("_tests.rs"))
        .filter(|(_, code)| {
            let without_messages = [
                "plantao_proto::refusal",
                "plantao_proto::fhir",
                "plantao_proto::imports",
                "plantao_proto::rpc::admin::Reply",
            ];
            let code = without_messages.iter().fold(code.clone(), |code, module| code.replace(module, ""));
            uses_crate(&code, "plantao_proto") && uses_crate(&code, "plantao_node_rules")
        })
        .map(|(path, _)| path)
        .collect();
    let allowed: BTreeSet<String> = NAME_BOTH.iter().map(ToString::to_string).collect();
    assert_eq!(both, allowed, "files that name both plantao_proto and plantao_node_rules");
}

#[test]
fn rules_crate_uses_no_io_clock_or_randomness() {
    let foreign = [
        "SystemTime",
        "Instant",
        "HashMap",
        "HashSet",
        "f32",
        "f64",
        "tokio",
        "getrandom",
        "thread",
        "Mutex",
        "static mut",
    ];
    let modules = ["std::fs", "std::net", "std::env", "std::io", "std::process", "std::time"];
    let mut violations = Vec::new();
    for (path, code) in sources()
        .into_iter()
        .filter(|(path, _)| ["node/rules/src/", "node/types/src/"].iter().any(|pure| path.starts_with(pure)))
    {
        let words = foreign.iter().filter(|word| has_word(&code, word));
        violations
            .extend(words.chain(modules.iter().filter(|name| code.contains(**name))).map(|it| format!("{path}: {it}")));
    }
    assert_none("the domain reaches for time, chance, the outside or an order that is not ours", &violations);
}

/// Each block of the page begins with the file that it is from; a line `// …` stands for what is left out.
#[test]
fn add_a_command_guide_quotes_the_current_code() {
    let page = std::fs::read_to_string(root().join("docs/contributing.md")).unwrap();
    let blocks: Vec<&str> = page.split("```rust\n").skip(1).filter_map(|rest| rest.split("```").next()).collect();
    assert!(!blocks.is_empty(), "the page has no example");
    let mut violations = Vec::new();
    for block in blocks {
        let (file, code) = block.strip_prefix("// ").and_then(|block| block.split_once('\n')).unwrap();
        let source = std::fs::read_to_string(root().join(file)).unwrap_or_default();
        let lines: Vec<&str> = code.lines().collect();
        for excerpt in lines.split(|line| line.trim() == "// …") {
            let excerpt = excerpt.join("\n");
            if !source.contains(&excerpt) {
                violations.push(format!("{file} has no\n{excerpt}"));
            }
        }
    }
    assert_none("docs/contributing.md shows code that is not there", &violations);
}

#[test]
fn code_has_no_unfinished_markers() {
    // The strings are split, so that this file does not match itself.
    let undone = [concat!("to", "do!("), concat!("unimple", "mented!("), concat!("db", "g!(")];
    let mut violations = Vec::new();
    for (path, code) in sources() {
        violations.extend(undone.iter().filter(|word| code.contains(**word)).map(|word| format!("{path}: {word}")));
    }
    assert_none("unfinished code", &violations);

    let mark = concat!("TO", "DO");
    let mut violations = Vec::new();
    for (path, text) in texts() {
        for (number, line) in text.lines().enumerate() {
            let names_an_issue = line.contains(&format!("{mark}(#"));
            if has_word(line, mark) && !names_an_issue && !path.starts_with("tests/it/") {
                violations.push(format!("{path}:{}", number + 1));
            }
        }
    }
    assert_none("a mark of work to be done names its issue", &violations);
}

/// An ignored test must name the gate that runs it, and only `tests/it` may have ignored tests.
#[test]
fn every_ignored_test_names_the_ci_gate_that_runs_it() {
    let marks = ["tier long", "step computer-backups", "step upgrade"].map(|gate| format!(" = \"{gate}\"]"));
    let mut violations = Vec::new();
    for (path, text) in texts().into_iter().filter(|(path, _)| path.ends_with(".rs")) {
        let reasons = text.lines().filter_map(|line| line.trim().strip_prefix(concat!("#[ig", "nore")));
        let is_run = |reason: &str| path.starts_with("tests/it/") && marks.iter().any(|mark| mark == reason);
        violations.extend(reasons.filter(|reason| !is_run(reason)).map(|reason| format!("{path}:{reason}")));
    }
    assert_none("a test that no gate runs", &violations);
}

/// Returns a machine-specific path that `line` contains, if any.
fn machine_path(line: &str) -> Option<&'static str> {
    [concat!("/wo", "rk/"), concat!("/ro", "ot/"), concat!("/ho", "me/")].into_iter().find(|path| line.contains(path))
}

#[test]
fn no_file_names_a_path_of_one_machine() {
    assert!(machine_path(concat!("x = \"/wo", "rk/main\"")).is_some());
    let mut violations = Vec::new();
    for (path, text) in texts() {
        for (number, line) in text.lines().enumerate() {
            if let Some(what) = machine_path(line) {
                violations.push(format!("{path}:{} has {what}", number + 1));
            }
        }
    }
    assert_none("a path of one machine", &violations);
}

#[test]
fn every_module_has_a_doc_comment() {
    let test_file = |path: &str| path.contains("/tests/") || path.ends_with("tests.rs");
    let found: Vec<String> = texts()
        .into_iter()
        .filter(|(path, _)| path.ends_with(".rs") && !test_file(path))
        .filter(|(_, text)| !text.starts_with("//!"))
        .map(|(path, _)| path)
        .collect();
    assert_none("a file that does not start with //!", &found);
}

/// The anchor that a heading gets.
fn anchor(heading: &str) -> String {
    let kept = heading.trim().to_lowercase();
    let kept = kept.chars().filter(|c| c.is_alphanumeric() || matches!(c, ' ' | '-' | '_'));
    kept.map(|c| if c == ' ' { '-' } else { c }).collect()
}

#[test]
fn documentation_links_resolve() {
    assert_eq!(anchor("PLT-1204: the slot is taken"), "plt-1204-the-slot-is-taken");
    let pages: BTreeMap<String, String> = texts()
        .into_iter()
        .filter(|(path, _)| path.ends_with(".md"))
        .map(|(path, text)| (path, outside_fences(&text)))
        .collect();
    let anchors = |page: &str| -> BTreeSet<String> {
        page.lines().filter(|line| line.starts_with('#')).map(|line| anchor(line.trim_start_matches('#'))).collect()
    };
    let (mut found, mut count) = (Vec::new(), 0);
    for (path, page) in &pages {
        let directory = root().join(path).parent().unwrap().to_path_buf();
        for (at, _) in page.match_indices("](") {
            let target: String = page[at + 2..].chars().take_while(|c| !matches!(c, ')' | '\n')).collect();
            if target.contains("://") || target.starts_with("mailto:") {
                continue;
            }
            count += 1;
            let (file, place) = target.split_once('#').unwrap_or((target.as_str(), ""));
            let file = if file.is_empty() { root().join(path) } else { directory.join(file) };
            if !file.exists() {
                found.push(format!("{path}: {target} is not there"));
            } else if !place.is_empty() {
                let text = outside_fences(&std::fs::read_to_string(&file).unwrap());
                if !anchors(&text).contains(place) {
                    found.push(format!("{path}: {target} has no such heading"));
                }
            }
        }
    }
    assert!(count > 0, "no link was looked at");
    assert_none("a link to nowhere", &found);
}

/// The pages of `docs/decisions` that `text` names by their whole path.
fn decisions_in(text: &str) -> BTreeSet<String> {
    const FOLDER: &str = "docs/decisions/";
    text.match_indices(FOLDER)
        .filter_map(|(at, _)| {
            let rest = &text[at + FOLDER.len()..];
            let name = rest.split(|c: char| !(c.is_ascii_alphanumeric() || c == '-')).next()?;
            rest[name.len()..].starts_with(".md").then(|| format!("{FOLDER}{name}.md"))
        })
        .collect()
}

#[test]
fn every_decision_that_is_named_has_a_page() {
    // The strings are split, so that this file does not match itself.
    let made_up = concat!("(docs/deci", "sions/raft-log.md), see docs/deci", "sions/ and docs/deci", "sions/no.txt");
    assert_eq!(decisions_in(made_up), BTreeSet::from([concat!("docs/deci", "sions/raft-log.md").to_owned()]));
    let (mut found, mut count) = (Vec::new(), 0);
    // The files of a release never change, and name the pages of that release.
    for (path, text) in texts().into_iter().filter(|(path, _)| !path.starts_with("tests/released/")) {
        let named = decisions_in(&text);
        count += named.len();
        found.extend(named.iter().filter(|page| !root().join(page).exists()).map(|page| format!("{path}: {page}")));
    }
    assert!(count > 20, "only {count} pages are named");
    assert_none("a page of decisions that does not exist", &found);
}

/// Returns the texts between backticks in `page` that look like paths in this tree.
fn paths_in(page: &str) -> BTreeSet<&str> {
    const FOLDERS: &[&str] = &["chaos/", "cli/", "deploy/", "docs/", "lib/", "node/", "proto/", "tests/", "web/"];
    let is_path = |word: &&str| {
        let plain = |c: char| c.is_ascii_alphanumeric() || matches!(c, '/' | '.' | '_' | '-');
        FOLDERS.iter().any(|folder| word.starts_with(folder)) && word.chars().all(plain)
    };
    page.lines().flat_map(|line| line.split('`').skip(1).step_by(2)).filter(is_path).collect()
}

#[test]
fn paths_that_the_documents_name_exist() {
    let made_up = "Held by `node/src/no.rs` and `plantao node list`, not node/src; `tests/it/{a,b}.rs`";
    assert_eq!(paths_in(made_up), BTreeSet::from(["node/src/no.rs"]));
    let (mut found, mut count) = (Vec::new(), 0);
    for (path, text) in texts().into_iter().filter(|(path, _)| path.ends_with(".md")) {
        let page = outside_fences(&text);
        let named = paths_in(&page);
        count += named.len();
        found.extend(named.iter().filter(|named| !root().join(named).exists()).map(|named| format!("{path}: {named}")));
    }
    assert!(count > 50, "only {count} paths are named");
    assert_none("a path in a document that does not exist", &found);
}

#[test]
fn every_declared_error_code_is_used() {
    let mut sources = sources();
    let declared = sources.remove("lib/text/src/code.rs").unwrap();
    let code = String::from_iter(sources.into_iter().filter(|(path, _)| !path.contains("test")).map(|(_, code)| code));
    let words = BTreeSet::from_iter(code.split(|letter: char| !letter.is_ascii_alphanumeric() && letter != '_'));
    let names = Vec::from_iter(declared.lines().filter_map(|line| line.trim().split_once(" = ")).map(|(name, _)| name));
    assert!(names.len() > 400, "{}", names.len());
    let is_unused = |name: &&str| name.starts_with(char::is_uppercase) && !words.contains(name);
    assert_none("codes that nothing gives", &Vec::from_iter(names.into_iter().filter(is_unused).map(str::to_owned)));
}
