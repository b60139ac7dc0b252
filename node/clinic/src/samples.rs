//! A sample of each command, for tests that must notice a new one.
#![allow(clippy::unwrap_used)]

use plantao_node_rules::Command;

/// The tests of the rules fail until a command has a line in this file.
pub(crate) fn sample_commands() -> impl Iterator<Item = Command> {
    let golden = include_str!(concat!(env!("CARGO_MANIFEST_DIR"), "/../../node/rules/tests/released.golden"));
    golden
        .lines()
        .filter_map(|line| line.strip_prefix("command "))
        .map(|hex| minicbor::decode(&data_encoding::HEXLOWER.decode(hex.as_bytes()).unwrap()).unwrap())
}
