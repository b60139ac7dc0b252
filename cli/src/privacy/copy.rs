//! `plantao privacy copy`: a patient's copy. The officer requests and delivers it, and the clinician of the request exports it.

use super::actors;
use super::view::{PrivacyWriteResult, format_day};
use crate::exit::Exit;
use crate::failure::{Failure, Result};
use crate::output::files::{PrivateOutputFile, write_failure};
use crate::output::{Cell, Formatter, Report, StateLabels, Table, Tone};
use crate::session::calls::ClusterCalls;
use crate::session::options::WriteOptions;
use crate::session::{Session, ids};
use crate::time::rfc3339_if_set;
use clap::{Args, Subcommand};
use plantao_fhir::patient_copy::{self, CopyProgress, CopySummary, ExportError};
use plantao_json::object;
use plantao_messages::{Lang, format_size, say};
use plantao_net::identity::ClientRole;
use plantao_proto::public::v1::{AsOf, CopyRequest, CopyRequestStage, EndCopyRequestRequest, OpenCopyRequestRequest};
use plantao_text::{Phrase, text};
use std::path::{Path, PathBuf};

#[derive(Debug, Subcommand)]
pub(super) enum CopyCommand {
    #[command(about = "help-privacy-copy-list")]
    List,
    #[command(about = "help-privacy-copy-request")]
    Request(RequestArgs),
    #[command(about = "help-privacy-copy-export")]
    Export {
        #[arg(help = "help-privacy-copy-export-number")]
        number: u32,
        #[arg(long, value_name = "FILE", help = "help-privacy-copy-export-to")]
        to: PathBuf,
    },
    #[command(about = "help-privacy-copy-deliver")]
    Deliver {
        #[arg(help = "help-privacy-copy-export-number")]
        number: u32,
    },
    #[command(about = "help-privacy-copy-cancel")]
    Cancel {
        #[arg(help = "help-privacy-copy-export-number")]
        number: u32,
        #[arg(long, help = "help-door-close-yes")]
        yes: bool,
    },
}

#[derive(Debug, Args)]
pub(super) struct RequestArgs {
    #[arg(help = "help-of-patient")]
    patient: String,
    #[arg(long, value_name = "LOGIN", help = "help-privacy-copy-request-clinician")]
    clinician: String,
    #[arg(long, value_name = "TIME", help = "help-privacy-copy-request-received")]
    received: Option<String>,
    #[command(flatten)]
    write: WriteOptions,
}

pub(super) async fn run(command: CopyCommand, session: &Session) -> Result<Exit> {
    let cluster = session.cluster_without_provisional()?;
    let (action, request) = match command {
        CopyCommand::List => {
            let (as_of, requests) = cluster.copy_requests().await?;
            return session.print_list(&list_report(&session.formatter(), as_of.as_ref(), &requests));
        }
        CopyCommand::Request(args) => return open_copy_request(args, &cluster, session).await,
        CopyCommand::Export { number, to } => return export_patient_copy(number, &to, &cluster, session).await,
        CopyCommand::Deliver { number } => {
            ("copy.deliver", EndCopyRequestRequest { header: None, number, delivered: true })
        }
        CopyCommand::Cancel { number, yes } => {
            session.confirm(yes, &text!("privacy-ask-cancel-copy", number))?;
            ("copy.cancel", EndCopyRequestRequest { header: None, number, delivered: false })
        }
    };
    let number = Some(request.number);
    let changed = cluster.end_copy_request(&session.new_write_header()?, request).await?.changed;
    PrivacyWriteResult { action, number, changed }.print(session, [])
}

async fn open_copy_request(args: RequestArgs, cluster: &ClusterCalls, session: &Session) -> Result<Exit> {
    let received_ms = args.received.map_or(Ok(0), |text| session.zone.parse_past(&text))?;
    let lang = session.out.lang;
    let patient_id = ids::resolve_patient_label(cluster, &args.patient).await?.to_wire();
    let known = actors::list_actors(cluster).await?;
    let clinician = actors::find_actor(&known, &args.clinician)?;
    let header = session.write_header(&args.write)?;
    if clinician.ended || !clinician.roles.iter().any(|role| role == ClientRole::Clinician.as_str()) {
        return Err(Failure::NoClinician { login: clinician.login.clone() });
    }
    let id = header.request_id.to_wire();
    let clinician_id = clinician.id.clone();
    let request = OpenCopyRequestRequest { header: None, id, patient_id, clinician_id, received_ms };
    let written = cluster.open_copy_request(&header, request).await?;
    let change = PrivacyWriteResult { action: "copy.request", number: Some(written.version), changed: written.changed };
    change.print(session, [say!(lang, "privacy-copy-requested", clinician = clinician.name, number = written.version)])
}

async fn export_patient_copy(number: u32, to: &Path, cluster: &ClusterCalls, session: &Session) -> Result<Exit> {
    let file = PrivateOutputFile::create(to)?;
    let lang = session.out.lang;
    let bar = session.out.progress_bar(0, "{wide_bar} {pos}/{len} {msg}");
    let shown = bar.clone();
    let on_progress = move |progress: CopyProgress| {
        shown.set_length(progress.files_total);
        shown.set_position(progress.files);
        shown.set_message(format_size(lang, progress.bytes));
    };
    let exported =
        patient_copy::export_patient_copy(cluster.client().clone(), number, file.writer()?, on_progress).await;
    bar.finish_and_clear();
    let summary = exported.map_err(|error| match error {
        ExportError::Call(error) => error.into(),
        ExportError::Write(source) => write_failure(to)(source),
        error @ ExportError::File { .. } => Failure::other(error),
    })?;
    if summary.gaps > 0 {
        session.hint(text!("privacy-copy-has-warnings"));
    }
    session.print_list(&self::export_report(lang, number, &file.persist()?, &summary))
}

fn stage_labels(request: &CopyRequest) -> StateLabels {
    let (json_key, phrase, tone) = match request.stage() {
        CopyRequestStage::AwaitsExport => ("awaits_export", Phrase("privacy-awaits-export"), Tone::Warn),
        CopyRequestStage::AwaitsDelivery => ("awaits_delivery", Phrase("privacy-awaits-delivery"), Tone::Warn),
        CopyRequestStage::Delivered => ("delivered", Phrase("privacy-delivered"), Tone::Plain),
        CopyRequestStage::Cancelled => ("cancelled", Phrase("cancelled"), Tone::Plain),
        CopyRequestStage::Unspecified => ("unknown", Phrase("unknown"), Tone::Plain),
    };
    StateLabels { json_key, phrase, tone }
}

pub(super) fn list_report(reader: &Formatter<'_>, as_of: Option<&AsOf>, requests: &[CopyRequest]) -> Report {
    let lang = reader.lang;
    let time = |ms| Cell::from(reader.zone.format_minute_if_set(ms, lang));
    let value = |request: &CopyRequest| {
        object! {
            number: u32 = request.number,
            patient_id: String = ids::format_id(&request.patient_id),
            stage: &str = stage_labels(request).json_key,
            received_at: Option<String> = rfc3339_if_set(request.received_ms),
            due_day: &str = &request.due_day,
            opened_by: &str = &request.opened_by,
            clinician_id: String = ids::format_id(&request.clinician_id),
            clinician: &str = &request.clinician,
            permitted_until: Option<String> = rfc3339_if_set(request.permitted_until_ms),
            exported_at: Option<String> = rfc3339_if_set(request.exported_ms),
            ended_at: Option<String> = rfc3339_if_set(request.ended_ms),
        }
    };
    let table = Table::of(requests)
        .number(Phrase("request"), |request| request.number.to_string())
        .left(Phrase("patient"), |request| ids::format_id(&request.patient_id))
        .left(Phrase("privacy-received"), |request| time(request.received_ms))
        .left(Phrase("privacy-deadline"), |request| format_day(lang, &request.due_day))
        .left(Phrase("privacy-clinician"), |request| &request.clinician)
        .left(Phrase("state"), |request| stage_labels(request).cell(lang))
        .wide(Phrase("privacy-permitted-until"), |request| time(request.permitted_until_ms))
        .wide(Phrase("end"), |request| time(request.ended_ms));
    Report::many("copy_requests", "requests", requests.iter().map(value), table).read_at(as_of)
}

pub(super) fn export_report(lang: Lang, number: u32, file: &str, summary: &CopySummary) -> Report {
    let counts = [
        (Phrase("registrations"), summary.registrations),
        (Phrase("privacy-bookings"), summary.bookings),
        (Phrase("privacy-records"), summary.records),
        (Phrase("privacy-consents"), summary.consents),
        (Phrase("images"), summary.images),
        (Phrase("privacy-documents"), summary.documents),
        (Phrase("privacy-accesses"), summary.accesses),
    ];
    let value = object! {
        number: u32 = number,
        file: &str = file,
        bytes: u64 = summary.bytes,
        registrations: u64 = summary.registrations,
        bookings: u64 = summary.bookings,
        records: u64 = summary.records,
        consents: u64 = summary.consents,
        images: u64 = summary.images,
        documents: u64 = summary.documents,
        accesses: u64 = summary.accesses,
        warnings: u64 = summary.gaps,
    };
    let mut fields = vec![(Phrase("file"), file.into()), (Phrase("size"), format_size(lang, summary.bytes).into())];
    fields.extend(counts.map(|(word, count)| (word, count.to_string().into())));
    let table = Table::from_fields(lang, fields).with_footer([say!(lang, "privacy-copy-exported", number)]);
    Report::one("patient_copy", "copy", value, table)
}
