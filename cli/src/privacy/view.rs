//! Helpers that the privacy views share: dates, signed files, and the result of a write.

use crate::backup::drill::view::verify_command_hint;
use crate::exit::Exit;
use crate::failure::{Failure, Result};
use crate::output::json::signed_files_json;
use crate::output::{Cell, Report, Table, files};
use crate::session::Session;
use crate::time;
use plantao_json::{Object, object};
use plantao_messages::Lang;
use plantao_proto::public::v1::SignedReport;
use plantao_text::Phrase;
use std::path::Path;

/// Formats a date from the wire in the user's language.
pub(super) fn format_day(lang: Lang, day: &str) -> String {
    time::format_birth_date(day, lang)
}

/// Returns `None` for a field's default value, such as 0 or the empty string.
pub(super) fn none_if_default<T: Default + PartialEq>(value: T) -> Option<T> {
    (value != T::default()).then_some(value)
}

/// The paths of a report, its signature and the cluster's key, if `--out` asked for them.
pub(super) struct SignedFiles {
    pub(super) paths: Option<[String; 3]>,
}

impl SignedFiles {
    pub(super) fn write(out: Option<&Path>, name: &str, report: Option<&SignedReport>) -> Result<Self> {
        let Some(directory) = out else { return Ok(Self { paths: None }) };
        let report = report.ok_or_else(|| Failure::bad_response(Phrase("cli-object-missing-in-answer")))?;
        let contents = [report.json.as_bytes(), &report.signature, report.public_key_pem.as_bytes()];
        Ok(Self { paths: Some(files::write_signed_report(directory, name, contents)?) })
    }

    pub(super) fn to_json(&self) -> Option<Object> {
        self.paths.as_ref().map(signed_files_json)
    }

    /// Returns the command that verifies the signature.
    pub(super) fn verify_hint(&self, lang: Lang) -> Option<String> {
        self.paths.as_ref().map(|paths| verify_command_hint(lang, paths))
    }
}

/// The result of a write.
pub(super) struct PrivacyWriteResult {
    /// Noun and verb, as `incident.open`.
    pub(super) action: &'static str,
    /// The number of the request, alert, incident or review.
    pub(super) number: Option<u32>,
    pub(super) changed: bool,
}

impl PrivacyWriteResult {
    /// `next` says what to do afterwards.
    pub(super) fn print(&self, session: &Session, next: impl IntoIterator<Item = String>) -> Result<Exit> {
        session.print_list(&self.report(session.out.lang, Vec::from_iter(next)))
    }

    pub(super) fn report(&self, lang: Lang, next: Vec<String>) -> Report {
        let Self { action, number, changed } = *self;
        let mut fields = vec![(Phrase("outcome"), Cell::outcome(lang, changed))];
        fields.extend(number.map(|number| (Phrase("privacy-number"), number.to_string().into())));
        let item = object! { action: &str = action, number: Option<u32> = number, changed: bool = changed };
        Report::one("desk_change", "change", item, Table::from_fields(lang, fields).with_footer(next))
    }
}

/// Reports a spreadsheet that was written to `file`.
pub(super) fn spreadsheet_report(
    lang: Lang,
    file: &str,
    rows: usize,
    advice: String,
    details: Option<Object>,
) -> Report {
    let fields = vec![(Phrase("file"), file.into()), (Phrase("rows"), rows.to_string().into())];
    let table = Table::from_fields(lang, fields).with_footer([advice]);
    Report::one("sheet", "sheet", object! { file: &str = file, rows: usize = rows, ..details }, table)
}
