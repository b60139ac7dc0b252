//! `plantao version`.

use crate::exit::Exit;
use crate::failure::Failure;
use crate::output::{Items, Report, Table};
use crate::session::Session;
use plantao_json::Object;
use plantao_text::Phrase;

pub(crate) fn run(session: &Session) -> Result<Exit, Failure> {
    let version = env!("CARGO_PKG_VERSION");
    session.out.print_report(&Report {
        kind: "version",
        head: Object::default(),
        items: Items::Text("version", version.into()),
        table: Table::from_fields(session.out.lang, vec![(Phrase("version"), version.into())]),
    })?;
    Ok(Exit::Done)
}
