//! `plantao backup prune`: shows which chunks a disk no longer needs, and removes them.

use crate::exit::Exit;
use crate::failure::Result;
use crate::output::{Report, Table};
use crate::session::Session;
use crate::time;
use clap::Args;
use plantao_json::object;
use plantao_messages::{Lang, format_size, say};
use plantao_net::archive;
use plantao_net::archive::{ArchiveLocation, ChunkPruning, ChunkTotals, Error, RecheckDepth, UNREFERENCED_DAYS_MIN};
use plantao_text::Phrase;

#[derive(Debug, Args)]
pub(crate) struct PruneArgs {
    #[arg(value_name = "DIR", help = "help-archive-prune-place")]
    place: String,
    #[arg(long, help = "help-archive-prune-dry-run")]
    dry_run: bool,
    #[arg(long, conflicts_with = "dry_run", help = "help-door-close-yes")]
    yes: bool,
}

pub(super) async fn run(args: PruneArgs, session: &Session) -> Result<Exit> {
    let place = ArchiveLocation::open(&args.place)?;
    let lang = session.out.lang;
    let forgetting = ChunkPruning::plan(place.clone(), time::now_ms()).await?;
    let totals = forgetting.totals();
    let is_removed = !args.dry_run && totals.deletable.chunks > 0;
    if is_removed {
        let question =
            [prune_preview_lines(lang, totals), vec![say!(lang, "backup-remove-chunks")]].concat().join("\n");
        session.confirm_yes_or_no(args.yes, &question)?;
        let bar = session.out.progress_bar(totals.deletable.chunks, "{wide_bar} {pos}/{len} {eta}");
        let removed = forgetting.execute(&|| bar.inc(1)).await;
        bar.finish_and_clear();
        removed?;
        if let Some(path) = archive::verify(&place, RecheckDepth::Names, &|_, _| ()).await?.damaged.pop() {
            return Err(Error::Damaged { path }.into());
        }
    }
    session.print_result(&prune_report(lang, &args.place, totals, is_removed))
}

fn describe_kept_chunks(lang: Lang, ChunkTotals { referenced: named, waiting, .. }: ChunkTotals) -> Vec<String> {
    let size = format_size(lang, waiting.bytes);
    vec![
        say!(lang, "backup-chunks-in-use", chunks = named.chunks, size = format_size(lang, named.bytes)),
        say!(lang, "backup-chunks-waiting", chunks = waiting.chunks, size, days = UNREFERENCED_DAYS_MIN),
    ]
}

fn prune_preview_lines(lang: Lang, totals: ChunkTotals) -> Vec<String> {
    let mut lines = describe_kept_chunks(lang, totals);
    let size = format_size(lang, totals.deletable.bytes);
    lines.push(say!(lang, "backup-chunks-dead", chunks = totals.deletable.chunks, size));
    lines.extend((totals.deletable.bytes > totals.referenced.bytes).then(|| say!(lang, "backup-most-chunks-dead")));
    lines
}

pub(crate) fn prune_report(lang: Lang, place: &str, totals: ChunkTotals, is_removed: bool) -> Report {
    let ChunkTotals { referenced: named, waiting, deletable: dead } = totals;
    let mut footer = if is_removed { describe_kept_chunks(lang, totals) } else { prune_preview_lines(lang, totals) };
    footer.push(match is_removed {
        true => say!(lang, "backup-chunks-removed", chunks = dead.chunks, size = format_size(lang, dead.bytes)),
        false => say!(lang, "backup-no-chunk-removed"),
    });
    let value = object! {
        place: &str = place,
        removed: bool = is_removed,
        used_chunks: u64 = named.chunks,
        used_bytes: u64 = named.bytes,
        waiting_chunks: u64 = waiting.chunks,
        waiting_bytes: u64 = waiting.bytes,
        dead_chunks: u64 = dead.chunks,
        dead_bytes: u64 = dead.bytes,
    };
    let table = Table::from_fields(lang, vec![(Phrase("backup-place"), place.into())]).with_footer(footer);
    Report::one("archive_prune", "prune", value, table)
}
