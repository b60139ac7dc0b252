//! `plantao import list`: the imports that the cluster has recorded, and the sources that it expects regularly.

use super::args::FileArgs;
use crate::exit::Exit;
use crate::failure::{Failure, Result};
use crate::output::{Cell, Report, Table, Tone};
use crate::session::calls::ClusterCalls;
use crate::session::{Session, ids};
use crate::time::{self, Zone};
use plantao_json::{Object, object};
use plantao_messages::{Lang, format_span, say};
use plantao_net::id::Id;
use plantao_proto::imports::OPEN_QUESTIONS;
use plantao_proto::public::v1::{
    GetSourceRequest, Import, ListImportsRequest, ListImportsResponse, NoteImportRequest, NoteSourceRequest, Page,
    RegularSource, Shortfall,
};
use plantao_text::{Phrase, text};
use std::time::SystemTime;

const PAGE_ITEMS: u32 = 500;
/// More than a century of one import each night.
pub(super) const IMPORTS_MAX: u32 = 50_000;

pub(super) async fn run(limit: u32, session: &Session) -> Result<Exit> {
    let response = fetch_imports(&session.cluster_without_provisional()?, limit.min(IMPORTS_MAX)).await?;
    session.print_list(&import_list_report(session.out.lang, &session.zone, &response))
}

/// Returns the newest `limit` imports as one response, whose page token is empty if there are no more.
pub(super) async fn fetch_imports(calls: &ClusterCalls, limit: u32) -> Result<ListImportsResponse> {
    let page = |size: u32, token| async move {
        let request = ListImportsRequest { read: calls.read(), page: Some(Page { size, token }) };
        calls.client().list_imports(request).await
    };
    let mut response = page(limit.min(PAGE_ITEMS), Default::default()).await?;
    for _ in 0..IMPORTS_MAX / PAGE_ITEMS {
        let missing = limit.saturating_sub(u32::try_from(response.imports.len()).unwrap_or(u32::MAX));
        if missing == 0 || response.next_page_token.is_empty() {
            break;
        }
        let next = page(missing.min(PAGE_ITEMS), response.next_page_token).await?;
        response.imports.extend(next.imports);
        response.next_page_token = next.next_page_token;
    }
    Ok(response)
}

/// Handles `--every 0` without files: the cluster stops expecting the source.
pub(super) async fn stop_expecting_source(args: &FileArgs, session: &Session) -> Result<Exit> {
    let calls = session.cluster_without_provisional()?;
    let lang = session.out.lang;
    let source = args.source.clone().unwrap_or_default();
    let query = GetSourceRequest { read: calls.read(), name: source.clone(), ..Default::default() };
    let has_shortfall = calls.client().get_source(query).await.is_ok_and(|it| {
        it.shortfall.unwrap_or_default() != Shortfall::default()
            || it.open_titles.iter().any(|title| title == OPEN_QUESTIONS)
    });
    // A mistyped name must not look like success.
    if !has_shortfall && !fetch_imports(&calls, 1).await?.sources.iter().any(|expected| expected.name == source) {
        return Err(Failure::NotFoundOnNode { why: Phrase("cli-no-such-source-expected").to_string() });
    }
    if args.dry_run {
        session.note(text!("import-dry-run"));
        return Ok(Exit::Done);
    }
    let message = say!(lang, "import-source-ended", name = source_name(&source, lang));
    if has_shortfall {
        let request = NoteSourceRequest {
            name: source.clone(),
            shortfall: Some(Shortfall::default()),
            close_titles: vec![OPEN_QUESTIONS.to_owned()],
            ..Default::default()
        };
        calls.client().note_source(request).await?;
    }
    let id = Id::new_time_ordered(SystemTime::now()).map_err(Failure::other)?.to_wire();
    let import = Import { id, source, every_ms: Some(0), is_finished: true, ..Import::default() };
    calls.client().note_import(NoteImportRequest { header: None, import: Some(import) }).await?;
    if session.out.format.is_json() {
        session.out.print_report(&import_list_report(lang, &session.zone, &fetch_imports(&calls, 1).await?))?;
    }
    session.print_hint(&message);
    Ok(Exit::Done)
}

pub(super) fn import_list_report(lang: Lang, zone: &Zone, response: &ListImportsResponse) -> Report {
    let has_more = !response.next_page_token.is_empty();
    let mut footer: Vec<String> = has_more.then(|| say!(lang, "import-more-imports")).into_iter().collect();
    footer.extend(response.sources.iter().map(|source| source_line(source, zone, lang)));
    let head = object! {
        has_more: bool = has_more,
        sources: Vec<Object> = response.sources.iter().map(source_json).collect(),
    };
    let table = Table::of(&response.imports)
        .left(Phrase("id"), |import| ids::format_id(&import.id))
        .left(Phrase("start"), |import| zone.format_minute(import.begun_ms, lang))
        .left(Phrase("import-source"), |import| &import.source)
        .number(Phrase("new-ones"), |import| Cell::count(import.created, Tone::Plain))
        .number(Phrase("import-updated"), |import| Cell::count(import.changed, Tone::Plain))
        .number(Phrase("import-problems-word"), |import| Cell::count(import.problems, Tone::Warn))
        .left(Phrase("state"), |import| {
            let (state, tone) = match import {
                Import { undone_ms: 1.., .. } => (Phrase("import-undone-word"), Tone::Plain),
                Import { is_finished: true, .. } => (Phrase("import-finished"), Tone::Plain),
                _ => (Phrase("import-unfinished"), Tone::Warn),
            };
            Cell::phrase(lang, state, tone)
        })
        .wide(Phrase("author"), |import| &import.author_name)
        .with_footer(footer);
    Report::many("import_list", "imports", response.imports.iter().map(import_json), table)
        .with_head(head)
        .read_at(response.as_of.as_ref())
}

pub(super) fn source_name(name: &str, lang: Lang) -> String {
    if name.is_empty() { say!(lang, "import-unnamed-source") } else { name.to_owned() }
}

fn source_line(source: &RegularSource, zone: &Zone, lang: Lang) -> String {
    let name = source_name(&source.name, lang);
    let every = format_span(source.every_ms.unsigned_abs());
    let last = zone.format_minute(source.last_ms, lang);
    if source.is_late {
        say!(lang, "import-source-late", name, every, last)
    } else {
        say!(lang, "import-source-on-time", name, every, last)
    }
}

fn source_json(source: &RegularSource) -> Object {
    object! {
        name: &str = &source.name,
        every_ms: i64 = source.every_ms,
        last_export: Option<String> = time::rfc3339_if_set(source.last_ms),
        is_late: bool = source.is_late,
    }
}

fn import_json(import: &Import) -> Object {
    object! {
        id: String = ids::format_id(&import.id),
        source: &str = &import.source,
        author_name: &str = &import.author_name,
        begun: Option<String> = time::rfc3339(import.begun_ms),
        exported: Option<String> = time::rfc3339_if_set(import.exported_ms),
        undone: Option<String> = time::rfc3339_if_set(import.undone_ms),
        is_update: bool = import.is_update,
        is_finished: bool = import.is_finished,
        created: u64 = import.created,
        changed: u64 = import.changed,
        problems: u64 = import.problems,
    }
}
