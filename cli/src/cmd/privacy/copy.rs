//! `plantao privacy copy`: a patient's copy. The officer requests and delivers it, and the clinician of the request exports it.

use super::actors;
use super::view::{Change, day, toned};
use crate::cluster::ClusterCalls;
use crate::cmd::archive::view::Reader;
use crate::exit::Exit;
use crate::failure::{Failure, chain};
use crate::ids;
use crate::options::Write;
use crate::output::files::{NewFile, unwritten};
use crate::output::json::list_head;
use crate::output::{Cell, Column, Items, Report, Table, Tone};
use crate::session::Session;
use crate::when::rfc3339_if_set;
use clap::{Args, Subcommand};
use plantao_client::desk::copy::{self, ExportError, Progress, Summary};
use plantao_client::identity::Kind;
use plantao_proto::public::v1::{AsOf, CopyRequest, CopyRequestStage, EndCopyRequestRequest, OpenCopyRequestRequest};
use plantao_text::desk::{self as say, DeskWord};
use plantao_text::{Lang, Word, size};
use serde_json::{Map, json};
use std::path::{Path, PathBuf};

#[derive(Debug, Subcommand)]
pub(super) enum CopyCommand {
    /// List the requests, newest first; a clinician sees only their own
    List,
    /// Record a patient's request, and let one clinician export the copy
    Request(RequestArgs),
    /// Write the copy as a ZIP file; only the clinician of the request can
    Export {
        /// The number of the request
        number: u32,
        /// The file to create; it must not exist
        #[arg(long, value_name = "FILE")]
        to: PathBuf,
    },
    /// Record that the patient has received the copy
    Deliver {
        /// The number of the request
        number: u32,
    },
    /// Cancel a request, and end the clinician's permission
    Cancel {
        /// The number of the request
        number: u32,
        /// Do not ask for confirmation
        #[arg(long)]
        yes: bool,
    },
}

/// Whose copy, and who exports it.
#[derive(Debug, Args)]
pub(super) struct RequestArgs {
    /// Patient
    patient: String,
    /// The clinician who exports: a login, or UNIT/ROLE/NAME of a certificate
    #[arg(long, value_name = "LOGIN")]
    clinician: String,
    /// When the patient asked: a day, a time, or how long ago, such as 2d (default: now)
    #[arg(long, value_name = "TIME")]
    received: Option<String>,
    #[command(flatten)]
    write: Write,
}

pub(super) async fn run(command: CopyCommand, session: &Session) -> Result<Exit, Failure> {
    let (cluster, lang) = (session.decided_cluster()?, session.out.lang);
    let (action, request) = match command {
        CopyCommand::List => {
            let (at, requests) = cluster.copy_requests().await?;
            return session.list(&list(&Reader::of(session), at.as_ref(), &requests));
        }
        CopyCommand::Request(args) => return open(args, &cluster, session).await,
        CopyCommand::Export { number, to } => return export(number, &to, &cluster, session).await,
        CopyCommand::Deliver { number } => {
            ("copy.deliver", EndCopyRequestRequest { header: None, number, delivered: true })
        }
        CopyCommand::Cancel { number, yes } => {
            session.confirm_text(yes, &say::ask_cancel_copy(lang, number))?;
            ("copy.cancel", EndCopyRequestRequest { header: None, number, delivered: false })
        }
    };
    let number = Some(request.number);
    let changed = cluster.end_copy_request(&session.header(&Write::default())?, request).await?.changed;
    session.list(&Change { action, number, changed }.report(lang, Vec::new()))
}

async fn open(args: RequestArgs, cluster: &ClusterCalls, session: &Session) -> Result<Exit, Failure> {
    let (received_ms, lang) = (args.received.map_or(Ok(0), |text| session.zone.ago(&text))?, session.out.lang);
    let patient_id = ids::patient_label(cluster, &args.patient).await?.to_wire();
    let known = actors::all(cluster).await?;
    let (clinician, header) = (actors::find(&known, &args.clinician)?, session.header(&args.write)?);
    if clinician.ended || !clinician.roles.iter().any(|role| role == Kind::Clinician.as_str()) {
        return Err(Failure::NoClinician { login: clinician.login.clone() });
    }
    let (id, clinician_id) = (header.request_id.to_wire(), clinician.id.clone());
    let request = OpenCopyRequestRequest { header: None, id, patient_id, clinician_id, received_ms };
    let written = cluster.open_copy_request(&header, request).await?;
    let change = Change { action: "copy.request", number: Some(written.version), changed: written.changed };
    session.list(&change.report(lang, vec![say::copy_requested(lang, &clinician.name, written.version)]))
}

async fn export(number: u32, to: &Path, cluster: &ClusterCalls, session: &Session) -> Result<Exit, Failure> {
    let (file, lang) = (NewFile::create(to)?, session.out.lang);
    let bar = session.out.progress(0, "{wide_bar} {pos}/{len} {msg}");
    let shown = bar.clone();
    let on_progress = move |progress: Progress| {
        shown.set_length(progress.files_total);
        shown.set_position(progress.files);
        shown.set_message(size(lang, progress.bytes));
    };
    let exported = copy::export(cluster.client().clone(), number, file.writer()?, on_progress).await;
    bar.finish_and_clear();
    let summary = exported.map_err(|error| match error {
        ExportError::Call(error) => error.into(),
        ExportError::Write(source) => unwritten(to)(source),
        error @ ExportError::File { .. } => Failure::Work { why: chain(&error) },
    })?;
    if summary.gaps > 0 {
        session.advise(&say::copy_has_warnings(lang));
    }
    session.list(&self::exported(lang, number, &file.keep()?, &summary))
}

fn stage(request: &CopyRequest) -> (&'static str, Word, Tone) {
    match request.stage() {
        CopyRequestStage::AwaitsExport => ("awaits_export", DeskWord::AwaitsExport.into(), Tone::Warn),
        CopyRequestStage::AwaitsDelivery => ("awaits_delivery", DeskWord::AwaitsDelivery.into(), Tone::Warn),
        CopyRequestStage::Delivered => ("delivered", DeskWord::Delivered.into(), Tone::Plain),
        CopyRequestStage::Cancelled => ("cancelled", Word::Cancelled, Tone::Plain),
        CopyRequestStage::Unspecified => ("unknown", DeskWord::Unknown.into(), Tone::Plain),
    }
}

pub(super) fn list(reader: &Reader<'_>, at: Option<&AsOf>, requests: &[CopyRequest]) -> Report {
    let lang = reader.lang;
    let time = |ms| Cell::from(reader.zone.minute_if_set(ms, lang));
    let row = |request: &CopyRequest| {
        let (_, state, tone) = stage(request);
        vec![
            request.number.to_string().into(),
            ids::text(&request.patient_id).into(),
            time(request.received_ms),
            day(lang, &request.due_day).into(),
            request.clinician.as_str().into(),
            toned(lang.word(state), tone),
            time(request.permitted_until_ms),
            time(request.ended_ms),
        ]
    };
    let value = |request: &CopyRequest| {
        json!({
            "number": request.number, "patient_id": ids::text(&request.patient_id), "stage": stage(request).0,
            "received_at": rfc3339_if_set(request.received_ms), "due_day": request.due_day, "opened_by": request.opened_by,
            "clinician_id": ids::text(&request.clinician_id), "clinician": request.clinician,
            "permitted_until": rfc3339_if_set(request.permitted_until_ms),
            "exported_at": rfc3339_if_set(request.exported_ms), "ended_at": rfc3339_if_set(request.ended_ms),
        })
    };
    let columns = vec![
        Column::number(Word::Request),
        Column::of(Word::Patient),
        Column::of(DeskWord::Received.into()),
        Column::of(DeskWord::Deadline.into()),
        Column::of(DeskWord::Clinician.into()),
        Column::of(Word::State),
        Column::of(DeskWord::PermittedUntil.into()).wide(),
        Column::of(Word::End).wide(),
    ];
    Report {
        kind: "copy_requests",
        head: list_head(at),
        items: Items::Many("requests", requests.iter().map(value).collect()),
        table: Table::new(columns, requests.iter().map(row).collect()),
    }
}

pub(super) fn exported(lang: Lang, number: u32, file: &str, summary: &Summary) -> Report {
    let counts = [
        ("registrations", DeskWord::Registrations, summary.registrations),
        ("bookings", DeskWord::Bookings, summary.bookings),
        ("records", DeskWord::Records, summary.records),
        ("consents", DeskWord::Consents, summary.consents),
        ("images", DeskWord::Images, summary.images),
        ("documents", DeskWord::Documents, summary.documents),
        ("accesses", DeskWord::Accesses, summary.accesses),
    ];
    let mut value = json!({ "number": number, "file": file, "bytes": summary.bytes });
    let mut fields = vec![(Word::File, file.into()), (Word::Size, size(lang, summary.bytes).into())];
    for (key, word, count) in counts {
        value[key] = count.into();
        fields.push((word.into(), count.to_string().into()));
    }
    Report {
        kind: "patient_copy",
        head: Map::new(),
        items: Items::One("copy", value),
        table: Table { footer: vec![say::copy_exported(lang, number)], ..Table::pairs(lang, fields) },
    }
}
