//! `plantao import PATH…`, `import list` and `import undo`. The client library does the import; this module prompts and reports.
//!
//! ```text
//! input ─► importer ─► proofs ─► view (standard output), story (standard error), refused (files)
//!             ▲                    │
//!             └────── held ◄───────┘   a person decides, and the import runs again
//! ```

mod args;
mod failures;
mod held;
mod input;
mod list;
mod progress;
mod proofs;
mod refused;
#[cfg(test)]
pub(crate) mod samples;
mod story;
mod typed;
mod undo;
mod view;
mod words;

pub(crate) use args::{ImportArgs, with_folder_as_path};

use crate::exit::Exit;
use crate::failure::Failure;
use crate::session::Session;
use args::{FileArgs, ImportCommand};
use plantao_client::import::{ImportReport, Importer, Zone};
use plantao_message::Phrase;
use plantao_text::say;
use progress::Meter;
use proofs::Proofs;
use std::sync::Arc;
use std::time::Duration;
use typed::Typed;

pub(crate) async fn run(args: ImportArgs, session: &Session) -> Result<Exit, Failure> {
    let ImportArgs { command, files } = args;
    match command {
        // `import --dry-run undo ID` must not undo anything.
        Some(_) if files != FileArgs::default() => {
            Err(Failure::BadValue { field: "import", why: Phrase("cli-list-and-undo-take-their").to_string() })
        }
        Some(ImportCommand::List { limit }) => list::run(limit, session).await,
        Some(ImportCommand::Undo(args)) => undo::run(args, session).await,
        None if files.paths.is_empty() && files.every == Some(Duration::ZERO) && !files.print_columns => {
            list::end_source(&files, session).await
        }
        None if files.paths.is_empty() => {
            let why = Phrase("cli-name-files-to-import").to_string();
            Err(Failure::BadValue { field: "--every", why })
        }
        None if files.print_columns => {
            let corrections = input::corrections(&files)?;
            let export = input::open(&files, &corrections, session).await?;
            session.out.raw(corrections.to_toml(export.outlines()).as_bytes())?;
            Ok(Exit::Done)
        }
        None => import(&files, session).await,
    }
}

async fn import(args: &FileArgs, session: &Session) -> Result<Exit, Failure> {
    let mut options = args.options()?;
    // Without the flag, each unit's own zone counts.
    options.zone = session.global.zone.as_deref().and_then(Zone::named);
    let calls = session.decided_cluster()?;
    let corrections = input::corrections(args)?;
    let earlier = Importer::new(calls.client()).with(options.clone()).remembered_corrections().await;
    let export = input::open(args, &corrections.over(earlier.clone().unwrap_or_default()), session).await?;
    let refused = args.refused.as_deref().map(|path| refused::Folder::prepare(path, &args.paths)).transpose()?;
    let (lang, typed) = (session.out.lang, Typed::of_this_run());
    loop {
        let meter = Meter::of_items(session);
        let importer = Importer::new(calls.client()).with(options.clone());
        let on_progress = |progress| meter.show(progress);
        let report = match &earlier {
            Ok(_) => Box::pin(importer.run_export(Arc::clone(&export), &on_progress)).await,
            Err(error) => Ok(ImportReport::not_begun(&options, error)),
        };
        let report = report.map_err(|error| failures::of_import(error, args, lang))?;
        // The imported data is reported even if a proof or an output file fails afterwards.
        let proofs = Box::pin(Proofs::gather(args, &options, &export, &calls, &on_progress)).await;
        drop(meter);
        let (proofs, proof_failure) = proofs.map_or_else(|failure| (Proofs::default(), Some(failure)), |it| (it, None));
        let written = refused.as_ref().map(|folder| folder.write(&export, &report, lang));

        story::files(&report, lang).iter().for_each(|line| session.advise(line));
        session.out.report(&view::report(lang, &report, &proofs))?;
        if report.appointments.new > 0 && !report.units_without_zone.is_empty() {
            let units = Vec::from_iter(report.units_without_zone.iter().map(String::as_str)).join(", ");
            session.advise(&say!(lang, "cli-zone-assumed", units));
        }
        let lines = match &written {
            Some(Ok(lines)) => lines.clone(),
            None if !report.refused_rows.is_empty() => vec![say!(lang, "import-how-to-get-refused")],
            Some(Err(_)) | None => Vec::new(),
        };
        let outcome = story::Outcome { report: &report, proofs: &proofs, refused: &lines, typed: &typed, lang };
        outcome.lines().iter().for_each(|line| session.out.remark(line));
        if let Some(failure) = proof_failure.or(written.and_then(Result::err)) {
            return Err(failure);
        }

        let decisions = held::ask(&report, session)?;
        if decisions.is_empty() {
            return proofs.exit(&report);
        }
        session.out.remark(&say!(lang, "import-importing-again", count = decisions.len()));
        options.decisions.extend(decisions);
    }
}
