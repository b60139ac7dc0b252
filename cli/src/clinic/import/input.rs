//! Opens the files of an import, with the corrections of their columns.

use super::args::FileArgs;
use super::failures;
use super::progress::ProgressMeter;
use crate::failure::{Failure, Result};
use crate::session::Session;
use plantao_import_read::{Corrections, Export, ExportLimits, ExportOptions};
use std::fs;
use std::path::{Path, PathBuf};
use std::sync::Arc;

/// Room for hundreds of tables.
const CORRECTIONS_BYTES_MAX: u64 = 1 << 20;
/// Roughly how much of a file is read to recognise its format.
const FORMAT_SNIFF_BYTES: u64 = 16 << 10;

/// Reads every file once. A correction that matches nothing is an error, because its column would be silently misread.
pub(super) async fn open_export(args: &FileArgs, corrections: &Corrections, session: &Session) -> Result<Arc<Export>> {
    let named = args.paths.clone();
    let meter = ProgressMeter::for_first_pass(session);
    let options = ExportOptions { corrections: corrections.clone(), ..ExportOptions::default() };
    let opened = tokio::task::spawn_blocking(move || {
        let total = estimate_bytes_to_read(&named);
        // If the estimate was too low, the total grows to stay slightly ahead of the progress.
        Export::open(&named, options, &|bytes| meter.set(bytes, total.max(bytes + bytes / 20)))
    });
    let opened = opened.await.map_err(Failure::other)?;
    let export = opened.map_err(|error| failures::import_failure(error.into(), args, session.out.lang))?;
    let unused = corrections.unused_corrections(export.outlines());
    if !unused.is_empty() {
        return Err(failures::not_started(plantao_text::code::COLUMNS_UNKNOWN_TABLE, unused.join(", ")));
    }
    Ok(Arc::new(export))
}

/// Reads the corrections in `--columns`, if that flag is given.
pub(super) fn read_corrections(args: &FileArgs) -> Result<Corrections> {
    let Some(path) = &args.columns else { return Ok(Corrections::default()) };
    let text = crate::input::read_text_file(path, CORRECTIONS_BYTES_MAX)?;
    Corrections::parse(&text).map_err(|error| failures::corrections_failure(&error, path))
}

/// Estimates the work, for the remaining time. An unreadable file counts as zero, and the import itself reports it.
fn estimate_bytes_to_read(paths: &[PathBuf]) -> u64 {
    let files = paths.iter().filter_map(|path| Some((path, fs::metadata(path).ok().filter(fs::Metadata::is_file)?)));
    let mut bytes = files.map(|(path, file)| estimate_first_pass_bytes(path, file.len())).fold(0, u64::saturating_add);
    let mut folders = paths.to_vec();
    let mut entries_left = ExportLimits::default().files_max as usize;
    while let Some(folder) = folders.pop() {
        for entry in fs::read_dir(folder).into_iter().flatten().flatten().take(entries_left) {
            entries_left -= 1;
            match entry.metadata() {
                Ok(metadata) if metadata.is_dir() => folders.push(entry.path()),
                Ok(metadata) => bytes = bytes.saturating_add(estimate_first_pass_bytes(&entry.path(), metadata.len())),
                Err(_) => {}
            }
        }
    }
    bytes
}

/// Estimates the bytes that the first pass reads: a table twice, compressed text at its usual ratio, other files only at the
/// start.
fn estimate_first_pass_bytes(path: &Path, bytes: u64) -> u64 {
    match path.extension().and_then(|ending| ending.to_str()).map(str::to_lowercase).as_deref() {
        Some("ndjson" | "json" | "jsonl" | "ics") => bytes,
        Some("csv" | "tsv" | "txt" | "xlsx") => bytes.saturating_mul(2),
        Some("gz" | "zip") => bytes.saturating_mul(8),
        _ => bytes.min(FORMAT_SNIFF_BYTES),
    }
}
