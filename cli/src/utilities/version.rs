//! `plantao version`.

use crate::exit::Exit;
use crate::failure::Result;
use crate::output::{Report, Table};
use crate::session::Session;
use plantao_text::Phrase;

pub(crate) fn run(session: &Session) -> Result<Exit> {
    let version = env!("CARGO_PKG_VERSION");
    let table = Table::from_fields(session.out.lang, vec![(Phrase("version"), version.into())]);
    session.print_result(&Report::text("version", "version", version.into(), table))
}
