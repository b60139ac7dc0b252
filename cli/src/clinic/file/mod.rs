//! `plantao file put|get|list|withdraw|remove|restore`: documents of patients and of units.

mod put;
pub(crate) mod view;

pub(super) use put::{DocumentFile, store_document};

use super::image::{TransferProgress, download_failure};
use crate::exit::Exit;
use crate::failure::{Failure, Result};
use crate::session::options::WriteOptions;
use crate::session::{Session, WriteTarget, ids};
use clap::{ArgGroup, Args, Subcommand};
use plantao_client::Error;
use plantao_client::images::{OverwritePolicy, ReadError};
use plantao_net::id::{Id, LabelKind};
use plantao_proto::public::v1;
use plantao_proto::public::v1::list_files_request::Of;
use plantao_text::Phrase;
use std::io;
use std::path::{Path, PathBuf};

/// Documents.
#[derive(Debug, Subcommand)]
pub(crate) enum FileCommand {
    #[command(about = "help-file-put")]
    Put(put::PutArgs),
    #[command(about = "help-file-get")]
    Get(GetArgs),
    #[command(about = "help-file-list")]
    List(ListArgs),
    #[command(about = "help-file-withdraw")]
    Withdraw(WithdrawArgs),
    #[command(about = "help-file-remove")]
    Remove(FileIdArgs),
    #[command(about = "help-file-restore")]
    Restore(FileIdArgs),
}

#[derive(Debug, Args)]
pub(crate) struct GetArgs {
    #[arg(value_name = "ID", help = "help-file-get-document")]
    document: String,
    #[arg(long, value_name = "FILE", help = "help-file-get-out")]
    out: PathBuf,
    #[arg(long, help = "help-file-get-force")]
    force: bool,
}

#[derive(Debug, Args)]
#[command(group(ArgGroup::new("owner").required(true)))]
pub(crate) struct ListArgs {
    #[arg(long, value_name = "PATIENT", group = "owner", help = "help-of-patient")]
    patient: Option<String>,
    #[arg(long, value_name = "UNIT", group = "owner", help = "help-agenda-slot-unit")]
    unit: Option<String>,
    #[arg(long, help = "help-file-list-withdrawn")]
    withdrawn: bool,
    #[arg(long, help = "help-file-list-removed")]
    removed: bool,
    #[arg(long, help = "help-of-patient-newest-first")]
    newest_first: bool,
}

#[derive(Debug, Args)]
pub(crate) struct FileIdArgs {
    #[arg(value_name = "ID", help = "help-file-one-file")]
    file: String,
    #[command(flatten)]
    write: WriteOptions,
}

#[derive(Debug, Args)]
pub(crate) struct WithdrawArgs {
    #[command(flatten)]
    one: FileIdArgs,
    #[arg(long, help = "help-agenda-step-reason")]
    reason: String,
}

pub(crate) async fn run(command: FileCommand, session: &Session) -> Result<Exit> {
    match command {
        FileCommand::Put(args) => Box::pin(put::run(args, session)).await,
        FileCommand::Get(args) => Box::pin(download_file(args, session)).await,
        FileCommand::List(args) => list_files(args, session).await,
        FileCommand::Withdraw(args) => withdraw_file(args, session).await,
        FileCommand::Remove(FileIdArgs { file, write }) => {
            let object = file_id(&file)?;
            let header = session.write_header(&write)?;
            let request = v1::RemoveFileRequest { header: None, file_id: object.to_wire() };
            let written = session.cluster()?.remove_file(&header, request).await;
            session.print_write_outcome(WriteTarget { action: "file.remove", object }, &header, written)
        }
        FileCommand::Restore(FileIdArgs { file, write }) => {
            let object = file_id(&file)?;
            let header = session.write_header(&write)?;
            let request = v1::RestoreFileRequest { header: None, file_id: object.to_wire() };
            let written = session.cluster()?.restore_file(&header, request).await;
            session.print_write_outcome(WriteTarget { action: "file.restore", object }, &header, written)
        }
    }
}

/// Images and documents share their ids and labels.
fn file_id(text: &str) -> Result<Id> {
    ids::parse_id(Phrase("document"), LabelKind::Image, text)
}

async fn withdraw_file(args: WithdrawArgs, session: &Session) -> Result<Exit> {
    let object = file_id(&args.one.file)?;
    let header = session.write_header(&args.one.write)?;
    let request = v1::WithdrawFileRequest { header: None, file_id: object.to_wire(), reason: args.reason };
    let written = session.cluster()?.withdraw_file(&header, request).await;
    session.print_write_outcome(WriteTarget { action: "file.withdraw", object }, &header, written)
}

async fn list_files(args: ListArgs, session: &Session) -> Result<Exit> {
    let calls = session.cluster()?;
    let is_withdrawn = args.withdrawn || args.removed;
    let of = match &args.patient {
        Some(patient) => Of::DocumentsOfPatientId(ids::resolve_patient(&calls, patient).await?.to_wire()),
        None => Of::DocumentsOfUnitId(ids::resolve_unit(&calls, &args.unit.unwrap_or_default()).await?.to_wire()),
    };
    let (at, mut files) = calls.files(&of, is_withdrawn, args.newest_first).await?;
    if is_withdrawn && let Of::DocumentsOfPatientId(patient) = of {
        let (_, images) = calls.files(&Of::ImagesOfPatientId(patient), is_withdrawn, args.newest_first).await?;
        files.extend(images);
    }
    session.print_list(&view::list_report(session.out.lang, &session.zone, at.as_ref(), &files))
}

async fn download_file(args: GetArgs, session: &Session) -> Result<Exit> {
    let id = file_id(&args.document)?;
    let out = args.out.as_path();
    let calls = session.cluster()?;
    let request = v1::ReadImageRequest { read: calls.read(), image_id: id.to_wire(), ..Default::default() };
    let failure = |error| match error {
        ReadError::Call(Error::NotFound(_)) => {
            Failure::NotFound { what: Phrase("document"), text: args.document.clone() }
        }
        error => download_failure(out, error),
    };
    if out == Path::new("-") {
        return match calls.client().read_image(request, |piece| session.out.write_unflushed(&piece)).await {
            // The empty write flushes the output.
            Ok(_) => session.out.write_raw(b"").map(|()| Exit::Done),
            Err(ReadError::Sink(error)) => Err(Failure::from_output_error(error)),
            Err(error) => Err(failure(error)),
        };
    }

    // The output path is checked before a download of gigabytes, and again at its end.
    let name = out.file_name().and_then(|name| name.to_str()).filter(|_| !out.is_dir());
    let name = name.ok_or_else(|| Failure::bad_value("--out", Phrase("cli-must-name-file")))?;
    if out.exists() && !args.force {
        return Err(Failure::WriteFile { path: out.to_owned(), source: io::ErrorKind::AlreadyExists.into() });
    }
    let directory = out.parent().filter(|parent| !parent.as_os_str().is_empty()).unwrap_or(Path::new("."));
    let replace = if args.force { OverwritePolicy::Always } else { OverwritePolicy::Never };
    let bar = TransferProgress::new(session, 0);
    let on_progress = |bytes| bar.set_file_bytes(0, bytes);
    let saved =
        Box::pin(calls.client().save_image(request, directory, |_| name.to_owned(), replace, on_progress)).await;
    bar.clear();
    let (_, header) = saved.map_err(failure)?;
    session.print_list(&view::get_report(session.out.lang, out, &header.image.unwrap_or_default()))
}
