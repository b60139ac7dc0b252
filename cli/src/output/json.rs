//! Documents for programs: English snake_case keys, RFC 3339 times in UTC, the same in every language.
//!
//! Each key is a typed field of [`object!`] or of a struct that derives `Serialize`.
//! `-o json` prints one document. `-o jsonl` prints one line per item, and repeats the report's head fields in each line.

use super::{Items, Report, SCHEMA_VERSION};
use crate::exit::Exit;
use crate::failure::Failure;
use crate::output::escape;
use crate::output::failure_message::{FailureMessage, RefusalSubject};
use crate::time;
use plantao_json::{Object, object};
use plantao_messages::Lang;
use plantao_proto::public::v1::{AsOf, Consistency};
use plantao_text::code;
use serde::Serialize;
use std::collections::BTreeMap;

/// The keys that every document has, apart from a failure.
pub(crate) fn document_header(kind: &str) -> Object {
    object! { schema_version: u32 = SCHEMA_VERSION, kind: &str = kind }
}

/// Returns the report's header and head, with `items` under `key`.
fn document_with_items(report: &Report, key: &str, items: &impl Serialize) -> Object {
    let mut document = document_header(report.kind);
    document.extend(report.head.clone());
    document.extend(Object::new(&BTreeMap::from([(key, items)])));
    document
}

/// Returns the whole report as one object.
pub(crate) fn report_json(report: &Report) -> Object {
    match &report.items {
        Items::Text(key, text) => document_with_items(report, key, text),
        Items::One(key, item) => document_with_items(report, key, item),
        Items::Many(key, items) => document_with_items(report, key, items),
    }
}

/// Renders the whole report, indented, with a line break at the end.
pub(crate) fn render_document(report: &Report) -> String {
    // Its own line breaks are the only control characters that an indented document may have.
    format!("{:#}", report_json(report)).split('\n').map(|line| escape::sanitize_json(line) + "\n").collect()
}

/// Renders an object as one line, with a line break at the end.
pub(crate) fn render_line(document: &Object) -> String {
    escape::sanitize_json(&document.to_string()) + "\n"
}

/// Renders one line for each item of the report.
pub(crate) fn render_item_lines(report: &Report) -> String {
    let Items::Many(key, items) = &report.items else { return render_line(&report_json(report)) };
    // A line holds one item, so its key is singular: `patient` for `patients`, `entry` for `entries`.
    let key = match key.strip_suffix("ies") {
        Some(stem) => format!("{stem}y"),
        None => key.strip_suffix('s').unwrap_or(key).to_owned(),
    };
    items.iter().map(|item| render_line(&document_with_items(report, &key, item))).collect()
}

fn exit_error(exit: Exit, code: &str, message: &str, why: Option<&str>, help: &str) -> Object {
    object! {
        schema_version: u32 = SCHEMA_VERSION,
        message_type: &str = "exit_error",
        exit_code: u8 = exit.code(),
        code: &str = code,
        message: &str = message,
        why: Option<&str> = why,
        help: &str = help,
    }
}

pub(crate) fn failure_json(failure: &Failure) -> Object {
    let FailureMessage { what, why, now } = FailureMessage::new(failure, Lang::En, &RefusalSubject::default());
    let mut document = exit_error(failure.exit(), &format!("PLT-{:04}", failure.code()), &what, why.as_deref(), &now);
    if let Failure::UnknownOutcome { request_id, not_after_ms, .. } = failure {
        document.extend(object! {
            request_id: &str = request_id,
            not_after: Option<String> = time::rfc3339(*not_after_ms),
        });
    }
    document
}

/// Renders a failure as one line, which is the last line that a failing command writes to standard error.
pub(crate) fn render_failure(failure: &Failure) -> String {
    escape::sanitize_json(&failure_json(failure).to_string())
}

/// Renders a usage error in the same form as a failure.
pub(crate) fn render_usage_error(error: &clap::Error) -> String {
    let text = error.render().to_string();
    // clap lists missing arguments below its first sentence, and the usage after an empty line.
    let what = text.lines().map(str::trim).take_while(|line| !line.is_empty()).collect::<Vec<_>>().join(" ");
    let message = what.strip_prefix("error: ").unwrap_or("the command is not complete");
    let code = format!("PLT-{}", code::USAGE);
    let document = exit_error(Exit::Usage, &code, message, None, "see the help of the command: --help");
    escape::sanitize_json(&document.to_string())
}

/// Renders the log position that a response reflects.
fn as_of_json(as_of: &AsOf) -> Object {
    let consistency = match as_of.consistency() {
        Consistency::Local => "local",
        Consistency::Linearizable | Consistency::Unspecified => "linearizable",
    };
    object! {
        index: u64 = as_of.index,
        time: Option<String> = time::rfc3339(as_of.time_ms),
        consistency: &str = consistency,
        node_id: u64 = as_of.node_id,
        staleness_ms: u64 = as_of.staleness_ms,
        ..as_of.provisional.then(|| object! { provisional: bool = true }),
    }
}

/// Whether a report comes from the forecast of one node.
pub(crate) fn shows_forecast(report: &Report) -> bool {
    report.head.get("as_of").is_some_and(|as_of| as_of["provisional"] == true)
}

/// The head that every list and every read has.
pub(crate) fn report_as_of_fields(at: Option<&AsOf>) -> Object {
    object! { as_of: Option<Object> = at.map(as_of_json) }
}

/// The paths of a signed report, of its signature and of the cluster's public key.
pub(crate) fn signed_files_json([report, signature, public_key]: &[String; 3]) -> Object {
    object! { report: &str = report, signature: &str = signature, public_key: &str = public_key }
}

/// Turns an empty string into `null`. List responses leave some fields empty.
pub(crate) fn text_or_null(text: &str) -> Option<String> {
    (!text.is_empty()).then(|| text.to_owned())
}
