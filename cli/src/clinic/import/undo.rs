//! `plantao import undo`: counts what an undo would change, asks for confirmation, applies it, and reports what stays.

use super::args::UndoArgs;
use super::command_line::CommandLine;
use super::list::{self, IMPORTS_MAX};
use super::progress::ProgressMeter;
use crate::exit::Exit;
use crate::failure::{Failure, Result};
use crate::output::{Cell, Report, Table, Tone};
use crate::session::{Session, ids};
use crate::time::Zone;
use itertools::Itertools;
use plantao_import::{UndoMode, undo_import};
use plantao_json::object;
use plantao_messages::{Lang, say};
use plantao_net::id::{Id, LabelKind};
use plantao_proto::public::v1::{Import, UndoCount, UndoStep};
use plantao_text::{Phrase, text};
use std::cmp::Reverse;

const IDS_SHOWN: usize = 3;
const CHANGING_STEPS: [UndoStep; 2] = [UndoStep::Withdrawn, UndoStep::Restored];
/// Outcomes in which an undo deliberately leaves an item as it is.
const SKIPPED_STEPS: [UndoStep; 2] = [UndoStep::LeftChanged, UndoStep::LeftRevoked];
/// Outcomes in which an item should have been undone, but was not.
const FAILED_STEPS: [UndoStep; 2] = [UndoStep::LeftTaken, UndoStep::LeftDenied];

pub(super) async fn run(args: UndoArgs, session: &Session) -> Result<Exit> {
    let calls = session.cluster_without_provisional()?;
    let out = &session.out;
    let lang = session.out.lang;
    let imports = list::fetch_imports(&calls, IMPORTS_MAX).await?.imports;
    let (id, import) = choose_import(args.import.as_deref(), &imports)?;
    for earlier in preceding_interrupted_runs(&import, &imports) {
        let command = format!("{} import undo {}", CommandLine::current().program, ids::format_id(&earlier.id));
        session.hint(text!("import-interrupted-run-stays", count = earlier.created + earlier.changed, command));
    }
    let planned = Box::pin(undo_import(calls.client(), id, UndoMode::Count, &|_| {})).await?;
    let plan = undo_report(lang, &session.zone, &import, &planned, UndoMode::Count);
    let changing = total_for_undo_steps(&planned, &CHANGING_STEPS);
    if args.dry_run || changing == 0 {
        if !planned.is_empty() || out.format.is_json() {
            out.print_report(&plan)?;
        }
        session.note(if changing == 0 { text!("import-nothing-to-undo") } else { text!("import-dry-run") });
        return Ok(exit_code(&planned));
    }
    if !args.yes {
        session.print_hint(plan.table.render_narrow(lang, out.style).trim_end());
    }
    session.confirm(args.yes, &text!("import-ask-undo", count = changing))?;

    let meter = ProgressMeter::for_undo(session);
    let all = planned.iter().map(|counted| counted.count).sum::<u64>();
    let undone =
        Box::pin(undo_import(calls.client(), id, UndoMode::Apply, &|done| meter.set(done, all.max(done)))).await;
    drop(meter);
    let undone = undone.inspect_err(|_| {
        let command = format!("{} import undo {id}", CommandLine::current().program);
        session.hint(text!("import-undo-interrupted", command));
    })?;
    // A person who has just seen the same table needs only the last line.
    if args.yes || out.format.is_json() || undone != planned {
        out.print_report(&undo_report(lang, &session.zone, &import, &undone, UndoMode::Apply))?;
    }
    session.hint(match (total_for_undo_steps(&undone, &FAILED_STEPS), total_for_undo_steps(&undone, &SKIPPED_STEPS)) {
        (0, 0) => text!("import-undone"),
        (0, staying) => text!("import-undone-but", count = staying),
        (failing, _) => text!("import-undone-in-part", count = failing),
    });
    Ok(exit_code(&undone))
}

/// Chooses the import to undo. The default is the newest import that changed something, even if it was undone. A repeated
/// `--last` therefore continues an interrupted undo, and never reaches the previous import.
fn choose_import(named: Option<&str>, imports: &[Import]) -> Result<(Id, Import)> {
    let imports = imports.iter().filter_map(|import| Some((Id::from_wire(&import.id).ok()?, import.clone())));
    let Some(text) = named else {
        // The list is ordered by the importing computers' clocks, but cluster time is more reliable.
        let changing = imports.filter(|(_, import)| import.created + import.changed > 0);
        let last = changing.max_by_key(|(_, import)| import.begun_ms);
        return last
            .ok_or_else(|| Failure::NotFoundOnNode { why: Phrase("cli-no-import-changed-anything").to_string() });
    };
    let imports: Vec<(Id, Import)> = imports.collect();
    let candidates: Vec<(Id, String)> = imports.iter().map(|(id, _)| (*id, String::new())).collect();
    // Imports have no labels, so any kind of label serves.
    let id = ids::pick_candidate(Phrase("id"), LabelKind::Record, text, &candidates)?;
    let found = imports.into_iter().find(|(known, _)| *known == id);
    found.ok_or_else(|| Failure::NotFound { what: Phrase("id"), text: text.to_owned() })
}

/// Returns the same source's interrupted runs just before `import`, the newest first. They imported part of the same files.
fn preceding_interrupted_runs<'a>(import: &Import, imports: &'a [Import]) -> Vec<&'a Import> {
    let earlier = imports.iter().filter(|other| other.source == import.source && other.begun_ms < import.begun_ms);
    let interrupted = earlier.sorted_by_key(|other| Reverse(other.begun_ms)).take_while(|other| !other.is_finished);
    interrupted.filter(|other| other.undone_ms == 0 && other.created + other.changed > 0).collect()
}

fn total_for_undo_steps(counts: &[UndoCount], steps: &[UndoStep]) -> u64 {
    counts.iter().filter(|counted| steps.contains(&counted.step())).map(|counted| counted.count).sum()
}

fn exit_code(counts: &[UndoCount]) -> Exit {
    if total_for_undo_steps(counts, &FAILED_STEPS) == 0 { Exit::Done } else { Exit::Partial }
}

pub(super) fn undo_report(lang: Lang, zone: &Zone, import: &Import, counts: &[UndoCount], mode: UndoMode) -> Report {
    let kind = |one: &UndoCount| one.kind().as_str_name().trim_start_matches("ITEM_KIND_").to_lowercase();
    let step = |one: &UndoCount| one.step().as_str_name().trim_start_matches("UNDO_STEP_").to_lowercase();
    let kind_name = |one: &UndoCount| say!(lang, "import-item-kind", key = kind(one));
    let staying = |one: &UndoCount| Vec::from_iter(one.ids.iter().map(|id| ids::format_id(id)));
    let footer = counts.iter().filter(|one| !one.ids.is_empty()).map(|one| {
        let more = one.count.saturating_sub(one.ids.len().min(IDS_SHOWN) as u64);
        let more = (more > 0).then(|| format!(" {}", say!(lang, "import-and-more", count = more)));
        let ids = staying(one).iter().take(IDS_SHOWN).join(", ") + &more.unwrap_or_default();
        say!(lang, "import-staying", kind = kind_name(one), ids)
    });
    let items = counts.iter().map(|one| {
        object! {
            item: String = kind(one),
            step: String = step(one),
            count: u64 = one.count,
            ids: Vec<String> = staying(one),
        }
    });
    let id = ids::format_id(&import.id);
    let source = list::source_name(&import.source, lang);
    let head = object! { import_id: &str = &id, is_applied: bool = matches!(mode, UndoMode::Apply) };
    let tone = |one: &UndoCount| if FAILED_STEPS.contains(&one.step()) { Tone::Warn } else { Tone::Plain };
    let table = Table::of(counts)
        .left(Phrase("kind"), kind_name)
        .number(Phrase("count"), |one| Cell::count(one.count, tone(one)))
        .left(Phrase("outcome"), |one| say!(lang, "import-undo-step", key = step(one)))
        .with_footer(footer)
        .with_title(say!(lang, "import-undo-title", id, source, at = zone.format_minute(import.begun_ms, lang)));
    Report::many("import_undo", "counts", items, table).with_head(head)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn undo_lists_the_imports_interrupted_since_the_last_finished_import() {
        let run = |begun_ms, is_finished| Import { begun_ms, is_finished, created: 5, ..Import::default() };
        let imports = [
            run(1, false),
            run(2, true),
            run(3, false),
            Import { undone_ms: 9, ..run(4, false) },
            Import { source: "outra".to_owned(), ..run(5, true) },
            run(6, false),
            run(7, true),
            run(8, false),
        ];
        let named = preceding_interrupted_runs(&imports[6], &imports);
        assert_eq!(Vec::from_iter(named.iter().map(|import| import.begun_ms)), [6, 3]);
    }
}
