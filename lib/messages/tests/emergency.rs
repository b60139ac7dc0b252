//! The emergency index leads from every state that `status` prints, and from the urgent headings of `todo`, to a remedy.
#![allow(clippy::unwrap_used, reason = "tests")]

use plantao_messages::{Lang, say};
use std::collections::BTreeSet;

const INDEXES: [(Lang, &str); 2] = [
    (Lang::En, include_str!("../../../docs/operations/emergency.md")),
    (Lang::PtBr, include_str!("../../../docs/operacao/emergencia.md")),
];

/// The first cell of each row that has a link, in the table whose header names `command`.
fn linked_states<'a>(index: &'a str, command: &str) -> BTreeSet<&'a str> {
    let is_header = |line: &str| line.starts_with('|') && line.contains(command);
    let table = index.split("\n\n").find(|block| block.lines().next().is_some_and(is_header)).unwrap();
    table.lines().filter(|row| row.contains("](")).map(|row| row.split('|').nth(1).unwrap().trim()).collect()
}

#[test]
fn emergency_index_links_every_status_state() {
    for (lang, index) in INDEXES {
        assert_eq!(
            linked_states(index, "`plantao status`"),
            state_phrase_ids().map(|id| lang.find_phrase(id).unwrap()).collect()
        );
        let (stopped, unconfirmed) = (say!(lang, "todo-stopped"), say!(lang, "todo-unconfirmed"));
        assert_eq!(linked_states(index, "`plantao todo`"), BTreeSet::from([stopped.as_str(), unconfirmed.as_str()]));
    }
}

/// The states have no type of their own, so this reads the `match` that chooses one.
fn state_phrase_ids() -> impl Iterator<Item = &'static str> {
    let source = include_str!("../../../cli/src/monitoring/status/view.rs");
    let (_, rest) = source.split_once("let word = match").unwrap();
    let (arms, _) = rest.split_once("};").unwrap();
    arms.split('"').skip(1).step_by(2)
}
