//! The emergency index leads from every state that `status` prints, and from the urgent headings of `todo`, to a remedy.
#![allow(clippy::unwrap_used, reason = "tests")]

use plantao_text::{Lang, Word, todo};
use std::collections::BTreeSet;

const INDEXES: [(Lang, &str); 2] = [
    (Lang::En, include_str!("../../docs/operations/emergency.md")),
    (Lang::PtBr, include_str!("../../docs/operacao/emergencia.md")),
];
const STATES: [Word; 7] =
    [Word::Ok, Word::Fragile, Word::Electing, Word::Attention, Word::WorkStopped, Word::NoLeader, Word::NoQuorum];

/// The first cell of each row that has a link, in the table whose header names `command`.
fn linked_states<'a>(index: &'a str, command: &str) -> BTreeSet<&'a str> {
    let is_header = |line: &str| line.starts_with('|') && line.contains(command);
    let table = index.split("\n\n").find(|block| block.lines().next().is_some_and(is_header)).unwrap();
    table.lines().filter(|row| row.contains("](")).map(|row| row.split('|').nth(1).unwrap().trim()).collect()
}

#[test]
fn every_state_has_a_row_with_a_link() {
    for (lang, index) in INDEXES {
        assert_eq!(linked_states(index, "`plantao status`"), BTreeSet::from(STATES.map(|state| lang.word(state))));
        let (stopped, unconfirmed) = (todo::stopped(lang), todo::unconfirmed(lang));
        assert_eq!(linked_states(index, "`plantao todo`"), BTreeSet::from([stopped.as_str(), unconfirmed.as_str()]));
    }
}

/// The states have no type of their own, so this reads the `match` that chooses one.
#[test]
fn status_prints_no_other_state() {
    let source = include_str!("../../cli/src/cmd/status/show.rs");
    let (_, rest) = source.split_once("let word = match").unwrap();
    let (arms, _) = rest.split_once("Say::Situation").unwrap();
    let name = |rest: &str| rest.chars().take_while(char::is_ascii_alphanumeric).collect::<String>();
    let printed: BTreeSet<String> = arms.split("Word::").skip(1).map(name).collect();
    assert_eq!(printed, BTreeSet::from(STATES.map(|state| format!("{state:?}"))));
}
