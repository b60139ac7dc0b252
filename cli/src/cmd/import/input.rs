//! Opens the files of an import, with the corrections of their columns.

use super::args::FileArgs;
use super::failures::{self, Obstacle};
use super::progress::Meter;
use crate::failure::{Failure, chain};
use crate::session::Session;
use plantao_client::import::intake::{Corrections, Export, Limits, Options};
use std::fs;
use std::path::{Path, PathBuf};
use std::sync::Arc;

/// Room for hundreds of tables.
const CORRECTIONS_BYTES_MAX: u64 = 1 << 20;
/// Roughly how much of a file is read to recognise its format.
const BEGINNING_BYTES: u64 = 16 << 10;

/// Reads every file once. A correction that matches nothing is an error, because its column would be silently misread.
pub(super) async fn open(
    args: &FileArgs,
    corrections: &Corrections,
    session: &Session,
) -> Result<Arc<Export>, Failure> {
    let (named, meter) = (args.paths.clone(), Meter::of_examination(session));
    let options = Options { corrections: corrections.clone(), ..Options::default() };
    let opened = tokio::task::spawn_blocking(move || {
        let total = bytes_to_read(&named);
        // If the estimate was too low, the total grows to stay slightly ahead of the progress.
        Export::open(&named, options, &|bytes| meter.set(bytes, total.max(bytes + bytes / 20)))
    });
    let opened = opened.await.map_err(|error| Failure::Work { why: chain(&error) })?;
    let export = opened.map_err(|error| failures::of_import(error.into(), args, session.out.lang))?;
    let unused = corrections.unused(export.outlines());
    if !unused.is_empty() {
        return Err(Obstacle::UnusedCorrections.about(unused.join(", ")));
    }
    Ok(Arc::new(export))
}

/// Reads the corrections in `--columns`, if that flag is given.
pub(super) fn corrections(args: &FileArgs) -> Result<Corrections, Failure> {
    let Some(path) = &args.columns else { return Ok(Corrections::default()) };
    let text = crate::input::text_file(path, CORRECTIONS_BYTES_MAX)?;
    Corrections::parse(&text).map_err(|error| failures::of_corrections(&error, path))
}

/// Estimates the work, for the remaining time. An unreadable file counts as zero, and the import itself reports it.
fn bytes_to_read(paths: &[PathBuf]) -> u64 {
    let files = paths.iter().filter_map(|path| Some((path, fs::metadata(path).ok().filter(fs::Metadata::is_file)?)));
    let mut bytes = files.map(|(path, file)| share(path, file.len())).fold(0, u64::saturating_add);
    let (mut folders, mut entries_left) = (paths.to_vec(), Limits::default().files_max as usize);
    while let Some(folder) = folders.pop() {
        for entry in fs::read_dir(folder).into_iter().flatten().flatten().take(entries_left) {
            entries_left -= 1;
            match entry.metadata() {
                Ok(found) if found.is_dir() => folders.push(entry.path()),
                Ok(found) => bytes = bytes.saturating_add(share(&entry.path(), found.len())),
                Err(_) => {}
            }
        }
    }
    bytes
}

/// Estimates the bytes that the first pass reads: a table twice, compressed text at its usual ratio, other files only at the
/// start.
fn share(path: &Path, bytes: u64) -> u64 {
    match path.extension().and_then(|ending| ending.to_str()).map(str::to_lowercase).as_deref() {
        Some("ndjson" | "json" | "jsonl" | "ics") => bytes,
        Some("csv" | "tsv" | "txt" | "xlsx") => bytes.saturating_mul(2),
        Some("gz" | "zip") => bytes.saturating_mul(8),
        _ => bytes.min(BEGINNING_BYTES),
    }
}
