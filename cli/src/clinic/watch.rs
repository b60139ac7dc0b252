//! `plantao watch`: changes as they happen, one line each, until Ctrl-C. The client resumes it after a lost connection.

use crate::clinic::audit::{MODULES, module_name};
use crate::exit::Exit;
use crate::failure::{Failure, Result};
use crate::output::{Format, json};
use crate::session::options::choice_parser;
use crate::session::{Session, ids};
use crate::time::{self, Zone};
use clap::Args;
use plantao_client::services::{WatchError, WatchEvent};
use plantao_json::object;
use plantao_messages::{Lang, say};
use plantao_proto::public::v1::{Change, Module, WatchRequest};
use plantao_text::text;
use tokio_stream::StreamExt;

#[derive(Debug, Args)]
pub(crate) struct WatchArgs {
    #[arg(long, value_name = "INDEX", default_value_t = 0, hide_default_value = true, help = "help-watch-from")]
    from: u64,
    #[arg(long, value_name = "UNIT", help = "help-directory-of-unit")]
    unit: Option<String>,
    #[arg(long, value_name = "MODULE", value_delimiter = ',', help = "help-watch-module")]
    #[arg(value_parser = choice_parser(MODULES))]
    module: Vec<Module>,
    #[arg(long, value_name = "N", help = "help-watch-count")]
    count: Option<u64>,
}

pub(crate) async fn run(args: WatchArgs, session: &Session) -> Result<Exit> {
    let calls = session.cluster_without_provisional()?;
    let unit = ids::resolve_optional_unit(&calls, args.unit.as_deref()).await?;
    let request = WatchRequest {
        from_index: args.from,
        unit_id: unit.map(|unit| unit.to_wire()).unwrap_or_default(),
        modules: args.module.into_iter().map(Into::into).collect(),
    };
    let mut events_left = args.count.unwrap_or(u64::MAX);
    let mut events = std::pin::pin!(calls.client().watch(request));
    while events_left > 0
        && let Some(event) = events.next().await
    {
        match event.map_err(watch_failure)? {
            WatchEvent::Started { from_index } | WatchEvent::Resumed { from_index } => {
                session.note(text!("cli-watching", from = from_index));
            }
            WatchEvent::Progress { .. } => {}
            WatchEvent::Change(change) => {
                let line = format_line(session.out.format, session.out.lang, &session.zone, &change);
                session.out.write_raw(line.as_bytes())?;
                events_left -= 1;
            }
        }
    }
    Ok(Exit::Done)
}

fn watch_failure(error: WatchError) -> Failure {
    match error {
        WatchError::Compacted { list_from_index } => Failure::Compacted { list_from_index },
        WatchError::Lost(error) => Failure::from(error),
    }
}

/// Formats a change as one line in every format, because a stream has no end at which a JSON document could close.
fn format_line(format: Format, lang: Lang, zone: &Zone, change: &Change) -> String {
    let patient = ids::format_id(&change.patient_id);
    if format.is_json() {
        let document = object! {
            index: u64 = change.index,
            at: Option<String> = time::rfc3339(change.at_ms),
            module: &str = module_name(change.module()),
            action: &str = &change.action,
            object_kind: &str = &change.object_kind,
            object_id: String = ids::format_id(&change.object_id),
            version: u32 = change.version,
            unit_id: String = ids::format_id(&change.unit_id),
            patient_id: &str = &patient,
            ..json::document_header("change"),
        };
        return json::render_line(&document);
    }
    let translate =
        |key: &str| if format == Format::Tsv { key.to_owned() } else { say!(lang, "audit-key", key).to_owned() };
    let fields = [
        change.index.to_string(),
        zone.format_second(change.at_ms, lang),
        translate(module_name(change.module())),
        translate(&change.action),
        translate(&change.object_kind),
        ids::format_id(&change.object_id),
        format!("v{}", change.version),
    ];
    let separator = if format == Format::Tsv { "\t" } else { "  " };
    fields.map(|field| crate::output::escape::sanitize(&field)).join(separator) + "\n"
}

#[cfg(test)]
pub(crate) mod samples {
    //! Fixed changes for golden files.
    use super::*;
    use crate::golden::{SAMPLE_TIME_MS, id, zone};

    pub(crate) fn sample_output() -> String {
        let change = Change {
            index: 42,
            at_ms: SAMPLE_TIME_MS,
            module: Module::Agenda.into(),
            action: "create".into(),
            object_kind: "appointment".into(),
            object_id: id(3),
            version: 1,
            unit_id: id(1),
            patient_id: id(9),
        };
        [(Format::Table, Lang::PtBr), (Format::Table, Lang::En), (Format::Tsv, Lang::En), (Format::Jsonl, Lang::PtBr)]
            .map(|(format, lang)| format_line(format, lang, &zone(), &change))
            .concat()
    }
}
