//! Documents for programs: English snake_case keys, RFC 3339 times in UTC, the same in every language.
//!
//! `-o json` prints one document. `-o jsonl` prints one line per item, and repeats the report's head fields in each line.

use super::{Items, Report, SCHEMA_VERSION};
use crate::exit::USAGE_EXIT;
use crate::failure::Failure;
use crate::output::escape;
use crate::output::failure_message::FailureMessage;
use crate::session::names::RefusalSubject;
use crate::time;
use plantao_messages::Lang;
use plantao_proto::public::v1::{AsOf, Consistency};
use plantao_text::code;
use serde_json::{Map, Value, json};

fn document_header(report: &Report) -> Map<String, Value> {
    let mut document = Map::new();
    document.insert("schema_version".to_owned(), SCHEMA_VERSION.into());
    document.insert("kind".to_owned(), report.kind.into());
    document.extend(report.head.clone());
    document
}

/// Renders the whole report, indented, with a line break at the end.
pub(crate) fn document(report: &Report) -> String {
    let mut document = document_header(report);
    match &report.items {
        Items::One(key, value) => document.insert((*key).to_owned(), value.clone()),
        Items::Many(key, values) => document.insert((*key).to_owned(), values.clone().into()),
    };
    let text = serde_json::to_string_pretty(&document).expect("a map of strings serialises");
    // Its own line breaks are the only control characters that an indented document may have.
    text.split('\n').map(|line| escape::json(line) + "\n").collect()
}

/// Renders one line for each item of the report.
pub(crate) fn lines(report: &Report) -> String {
    let line = |key: &str, value: &Value| {
        let mut document = document_header(report);
        document.insert(key.to_owned(), value.clone());
        escape::json(&Value::Object(document).to_string()) + "\n"
    };
    match &report.items {
        Items::One(key, value) => line(key, value),
        Items::Many(key, values) => {
            // A line holds one item, so its key is singular: `patient` for `patients`, `entry` for `entries`.
            let key = match key.strip_suffix("ies") {
                Some(stem) => format!("{stem}y"),
                None => key.strip_suffix('s').unwrap_or(key).to_owned(),
            };
            values.iter().map(|value| line(&key, value)).collect()
        }
    }
}

/// Renders a failure as one line, which is the last line that a failing command writes to standard error.
pub(crate) fn failure(failure: &Failure) -> String {
    let told = FailureMessage::new(failure, Lang::En, &RefusalSubject::default());
    let mut document = json!({
        "schema_version": SCHEMA_VERSION,
        "message_type": "exit_error",
        "exit_code": failure.exit().code(),
        "code": format!("PLT-{:04}", failure.code()),
        "message": told.what,
        "why": told.why,
        "help": told.now,
    });
    if let Failure::UnknownOutcome { request_id, not_after_ms, .. } = failure {
        document["request_id"] = request_id.as_str().into();
        document["not_after"] = time::rfc3339(*not_after_ms).into();
    }
    escape::json(&document.to_string())
}

/// Renders a usage error in the same form as a failure.
pub(crate) fn usage(error: &clap::Error) -> String {
    let text = error.render().to_string();
    // clap lists missing arguments below its first sentence, and the usage after an empty line.
    let what = text.lines().map(str::trim).take_while(|line| !line.is_empty()).collect::<Vec<_>>().join(" ");
    let document = json!({
        "schema_version": SCHEMA_VERSION,
        "message_type": "exit_error",
        "exit_code": USAGE_EXIT.code(),
        "code": format!("PLT-{}", code::USAGE),
        "message": what.strip_prefix("error: ").unwrap_or("the command is not complete"),
        "why": Value::Null,
        "help": "see the help of the command: --help",
    });
    escape::json(&document.to_string())
}

/// Renders the log position that a response reflects.
pub(crate) fn as_of(as_of: Option<&AsOf>) -> Value {
    as_of.map_or(Value::Null, |as_of| {
        let mut value = json!({
            "index": as_of.index,
            "time": time::rfc3339(as_of.time_ms),
            "consistency": match as_of.consistency() {
                Consistency::Local => "local",
                Consistency::Linearizable | Consistency::Unspecified => "linearizable",
            },
            "node_id": as_of.node_id,
            "staleness_ms": as_of.staleness_ms,
        });
        if as_of.provisional {
            value["provisional"] = true.into();
        }
        value
    })
}

/// Whether a report comes from the forecast of one node.
pub(crate) fn shows_forecast(report: &Report) -> bool {
    report.head.get("as_of").is_some_and(|as_of| as_of["provisional"] == true)
}

/// The head that every list and every read has.
pub(crate) fn list_head(at: Option<&AsOf>) -> Map<String, Value> {
    Map::from_iter([("as_of".to_owned(), as_of(at))])
}
