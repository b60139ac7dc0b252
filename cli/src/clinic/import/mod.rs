//! `plantao import PATH…`, `import list` and `import undo`. The client library does the import; this module prompts and reports.
//!
//! ```text
//! input ─► importer ─► proofs ─► view (standard output), explanation (standard error), refused_rows
//!             ▲                    │
//!             └─ held_patients ◄───┘   a person decides, and the import runs again
//! ```

mod args;
mod command_line;
mod explanation;
mod failures;
mod held_patients;
mod input;
mod list;
mod progress;
mod proofs;
mod refused_rows;
#[cfg(test)]
pub(crate) mod samples;
mod undo;
mod view;
mod words;

pub(crate) use args::{ImportArgs, reread_subcommands_as_folders};

use crate::exit::Exit;
use crate::failure::{Failure, Result};
use crate::session::Session;
use args::{FileArgs, ImportCommand};
use command_line::CommandLine;
use explanation::ImportExplanation;
use plantao_fhir::zone::SourceZone;
use plantao_import::{ImportReport, Importer};
use plantao_messages::say;
use plantao_text::{Phrase, text};
use progress::ProgressMeter;
use proofs::ImportChecks;
use std::sync::Arc;
use std::time::Duration;

pub(crate) async fn run(args: ImportArgs, session: &Session) -> Result<Exit> {
    let ImportArgs { command, files } = args;
    match command {
        // `import --dry-run undo ID` must not undo anything.
        Some(_) if files != FileArgs::default() => {
            Err(Failure::bad_value("import", Phrase("cli-list-and-undo-take-their")))
        }
        Some(ImportCommand::List { limit }) => list::run(limit, session).await,
        Some(ImportCommand::Undo(args)) => undo::run(args, session).await,
        None if files.paths.is_empty() && files.every == Some(Duration::ZERO) && !files.print_columns => {
            list::stop_expecting_source(&files, session).await
        }
        None if files.paths.is_empty() => Err(Failure::bad_value("--every", Phrase("cli-name-files-to-import"))),
        None if files.print_columns => {
            let corrections = input::read_corrections(&files)?;
            let export = input::open_export(&files, &corrections, session).await?;
            session.out.write_raw(corrections.to_toml(export.outlines()).as_bytes())?;
            Ok(Exit::Done)
        }
        None => import(&files, session).await,
    }
}

async fn import(args: &FileArgs, session: &Session) -> Result<Exit> {
    let mut options = args.import_options()?;
    // Without the flag, each unit's own zone counts.
    options.zone = session.global.zone.as_deref().and_then(SourceZone::from_iana_name);
    let calls = session.cluster_without_provisional()?;
    let corrections = input::read_corrections(args)?;
    let earlier = Importer::new(calls.client()).with_options(options.clone()).remembered_corrections().await;
    let export =
        input::open_export(args, &corrections.layer_over(earlier.clone().unwrap_or_default()), session).await?;
    let refused =
        args.refused.as_deref().map(|path| refused_rows::RefusedRowsFolder::prepare(path, &args.paths)).transpose()?;
    let lang = session.out.lang;
    let command_line = &CommandLine::current();
    loop {
        let meter = ProgressMeter::for_import(session);
        let importer = Importer::new(calls.client()).with_options(options.clone());
        let on_progress = |progress| meter.show(progress);
        let report = match &earlier {
            Ok(_) => Box::pin(importer.run_export(Arc::clone(&export), &on_progress)).await,
            Err(error) => Ok(ImportReport::for_unreachable(&options, error)),
        };
        let report = report.map_err(|error| failures::import_failure(error, args, lang))?;
        // The imported data is reported even if a proof or an output file fails afterwards.
        let proofs = Box::pin(ImportChecks::run(args, &options, &export, &calls, &on_progress)).await;
        drop(meter);
        let (proofs, proof_failure) =
            proofs.map_or_else(|failure| (ImportChecks::default(), Some(failure)), |it| (it, None));
        let written = refused.as_ref().map(|folder| folder.replace_output(&export, &report, lang));

        explanation::files(&report, lang).iter().for_each(|line| session.print_hint(line));
        session.out.print_report(&view::import_report(lang, &report, &proofs))?;
        if report.appointments.new > 0 && !report.units_without_zone.is_empty() {
            let units = Vec::from_iter(report.units_without_zone.iter().map(String::as_str)).join(", ");
            session.hint(text!("cli-zone-assumed", units));
        }
        let lines = match &written {
            Some(Ok(lines)) => lines.clone(),
            None if !report.refused_rows.is_empty() => vec![say!(lang, "import-how-to-get-refused")],
            Some(Err(_)) | None => Vec::new(),
        };
        let explanation = ImportExplanation { report: &report, proofs: &proofs, refused: &lines, command_line, lang };
        explanation.lines().iter().for_each(|line| session.out.print_translated_note(line));
        if let Some(failure) = proof_failure.or(written.and_then(Result::err)) {
            return Err(failure);
        }

        let decisions = held_patients::ask_about_held(&report, session)?;
        if decisions.is_empty() {
            return proofs.exit_code(&report);
        }
        session.note(text!("import-importing-again", count = decisions.len()));
        options.decisions.extend(decisions);
    }
}
