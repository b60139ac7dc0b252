//! `plantao version`.

use crate::exit::Exit;
use crate::failure::Failure;
use crate::output::{Items, Report, Table};
use crate::session::Session;
use plantao_text::Phrase;
use serde_json::{Map, json};

pub(crate) fn run(session: &Session) -> Result<Exit, Failure> {
    let version = env!("CARGO_PKG_VERSION");
    session.out.print_report(&Report {
        kind: "version",
        head: Map::new(),
        items: Items::One("version", json!(version)),
        table: Table::pairs(session.out.lang, vec![(Phrase("version"), version.into())]),
    })?;
    Ok(Exit::Done)
}
