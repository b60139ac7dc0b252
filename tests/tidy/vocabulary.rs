//! Identifiers, file names and comments use the manual's terms. A former word remains only in a name that users see or that is
//! stored, and `docs/architecture.md` lists those.

use plantao_tidy::{assert_none, code_of, texts};
use std::collections::BTreeSet;

/// Each former word, its term, and the paths and names in which the word has another meaning.
const FORMER_WORDS: &[(&str, &str, &[&str])] = &[
    ("door", "gateway", &[]),
    ("paper", "recovery key", &[]),
    ("keeper", "unlock server", &[]),
    ("hub", "relay", &[]),
    ("stick", "CA drive", &[]),
    ("stand in", "serving unit, or temporary relay", &[]),
    ("half dead", "degraded", &[]),
    ("old copy", "rolled-back node", &[]),
    ("key box", "key store", &[]),
    ("desk", "session, or reception", &[]),
    ("pulse", "heartbeat", &[]),
    ("scene", "scenario", &[]),
    ("card", "unlock code", &["web/src/pages/"]),
    ("network", "cluster", IP_NETWORKS),
];

/// The paths and names in which *network* means an IP network, or openraft's transport.
const IP_NETWORKS: &[&str] = &[
    "web/src/server/",
    "node/raft/src/consensus/",
    "networks",
    "node/app/src/app/mod.rs",
    "client_network",
    "node_network",
    "tunnel_network",
    "private_network",
    "NetworkSide",
    "VirtualNetwork",
    "virtual_network",
    "NetworkLayout",
    "PeerNetwork",
    "TunnelNetwork",
    "with_network",
    "network_of",
    "network_at",
    "network_every",
    "NetworkUnreachable",
    "NETWORK_FILE_SYSTEMS",
];

/// Identifiers that are themselves a key of the CLI's JSON, a value of a finding, or derived from a Protobuf service.
const OUTER_NAMES: &[&str] = &["door_page", "hubs", "may_destroy_old_paper", "paper_checked_at", "paper_made_at"];

/// The words of identifiers or prose, in lower case, each with a space before and after it.
fn lowercase_words(text: &str) -> String {
    let (mut words, mut is_in_lower_case) = (String::from(" "), false);
    for c in text.chars() {
        if !c.is_alphabetic() || c.is_uppercase() && is_in_lower_case {
            words += if words.ends_with(' ') { "" } else { " " };
        }
        words.extend(c.to_lowercase().filter(|c| c.is_alphabetic()));
        is_in_lower_case = c.is_lowercase();
    }
    format!("{} ", words.trim_end())
}

fn identifiers(code: &str) -> BTreeSet<&str> {
    code.split(|c: char| !c.is_alphanumeric() && c != '_').collect()
}

fn has_name_after(code: &str, before: &str, name: &str) -> bool {
    code.split(&format!("{before}{name}")).skip(1).any(|rest| rest.starts_with([' ', ':', ',', '|']))
}

/// The text of the line comments, without the names between backticks.
fn comments(text: &str) -> String {
    let lines = text.lines().filter_map(|line| line.trim_start().strip_prefix("//"));
    Vec::from_iter(lines.flat_map(|line| line.split('`').step_by(2))).join(" , ").replace("GitHub", "")
}

#[test]
fn names_and_comments_use_no_retired_term() {
    assert_eq!(lowercase_words("OldCopy::STAND_IN"), " old copy stand in ");
    let texts = texts();
    let contracts =
        String::from_iter(texts.iter().filter(|(path, _)| path.ends_with(".proto")).map(|(_, text)| code_of(text)));
    let contracts = Vec::from_iter(identifiers(&contracts).into_iter().map(lowercase_words));
    // Prost drops the prefix of an enum's values, and tonic adds a suffix to a service.
    let is_protobuf = |name: &str| {
        let name = lowercase_words(name).replace("service client ", "service ").replace("service server ", "service ");
        contracts.iter().any(|wire| wire.ends_with(&name))
    };
    // Metrics and JSON show the kind of a finding, and its messages have its name in lower case.
    let is_finding = |name: &str| {
        let message = format!("\nfinding-{} =", name.to_lowercase().replace('_', "-"));
        texts["lib/messages/en/finding.ftl"].contains(&message)
    };

    let mut violations = Vec::new();
    for (path, text) in texts.iter().filter(|(path, _)| path.ends_with(".rs") && *path != file!()) {
        let (code, prose) = (code_of(text), lowercase_words(&format!("{path} , {}", comments(text))));
        let names = Vec::from_iter(identifiers(&code).into_iter().map(|name| (name, lowercase_words(name))));
        for (word, term, other_meanings) in FORMER_WORDS {
            let has_word = |words: &str| words.contains(&format!(" {word} ")) || words.contains(&format!(" {word}s "));
            let is_exempt = |name: &str| other_meanings.iter().any(|other| name.contains(other));
            if is_exempt(path) {
                continue;
            }
            let names = names.iter().filter(|(_, words)| has_word(words)).map(|(name, _)| *name);
            let is_local = |name: &str| {
                name.starts_with(char::is_lowercase)
                    && ["let ", "let mut ", "|"].iter().any(|before| has_name_after(&code, before, name))
            };
            let is_outer =
                |name: &str| OUTER_NAMES.contains(&name) || is_protobuf(name) && !is_local(name) || is_finding(name);
            let mut uses = Vec::from_iter(names.filter(|name| !is_exempt(name) && !is_outer(name)));
            // Only a reader can tell the meanings of a word apart in a sentence.
            if other_meanings.is_empty() && has_word(&prose) {
                uses.push("a comment or the path");
            }
            violations.extend(uses.iter().map(|name| format!("{path}: {name}: say “{term}” for “{word}”")));
        }
    }
    assert_none("a former word", &violations);
}
