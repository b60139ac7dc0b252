//! `plantao record list|get|add|amend|withdraw`. A record's content is printed only on request, and then byte for byte.

use super::file::DocumentFile;
use crate::exit::Exit;
use crate::failure::{Failure, Result};
use crate::input::{self, DOCUMENT_BYTES_MAX};
use crate::output::{Cell, Report, Table};
use crate::session::gaps::gap_kinds_json;
use crate::session::names::Names;
use crate::session::options::{PatientListOptions, WriteOptions};
use crate::session::{Session, WriteTarget, ids};
use crate::time::{self, Zone};
use clap::{Args, Subcommand};
use plantao_json::{Object, object};
use plantao_messages::Lang;
use plantao_net::id::{Id, LabelKind};
use plantao_net::time::TIME_MS_MIN;
use plantao_proto::public::v1::{
    AddRecordRequest, AmendRecordRequest, AsOf, Gap, GetRecordResponse, ListRecordsRequest, RecordHead,
    WithdrawRecordRequest,
};
use plantao_text::{Phrase, text};
use std::path::PathBuf;

/// Patient records.
#[derive(Debug, Subcommand)]
pub(crate) enum RecordCommand {
    #[command(about = "help-record-list")]
    List(ListArgs),
    #[command(about = "help-record-get")]
    Get(GetArgs),
    #[command(about = "help-record-add")]
    Add(AddArgs),
    #[command(about = "help-record-amend")]
    Amend(AmendArgs),
    #[command(about = "help-record-withdraw")]
    Withdraw(WithdrawArgs),
}

#[derive(Debug, Args)]
pub(crate) struct ListArgs {
    #[command(flatten)]
    of: PatientListOptions,
    #[arg(long, help = "help-record-list-withdrawn")]
    withdrawn: bool,
}

#[derive(Debug, Args)]
pub(crate) struct WithdrawArgs {
    #[arg(help = "help-record-amend-record")]
    record: String,
    #[arg(long, value_name = "N", help = "help-agenda-step-seen-version")]
    seen_version: u32,
    #[arg(long, help = "help-agenda-step-reason")]
    reason: String,
    #[arg(long, help = "help-record-withdraw-undo")]
    undo: bool,
    #[command(flatten)]
    write: WriteOptions,
}

#[derive(Debug, Args)]
pub(crate) struct GetArgs {
    #[arg(help = "help-record-amend-record")]
    record: String,
    #[arg(long, value_name = "N", default_value_t = 0, hide_default_value = true, help = "help-patient-get-version")]
    version: u32,
    #[arg(long, help = "help-consent-get-raw")]
    raw: bool,
}

#[derive(Debug, Args)]
pub(crate) struct AddArgs {
    #[arg(long, value_name = "PATIENT", help = "help-of-patient")]
    patient: String,
    #[arg(long, value_name = "UNIT", help = "help-agenda-slot-unit")]
    unit: String,
    #[arg(long, help = "help-record-add-kind")]
    kind: String,
    #[arg(long, value_name = "TIME", help = "help-record-add-authored")]
    authored: Option<String>,
    #[arg(long, value_name = "FILE", help = "help-record-amend-document")]
    document: PathBuf,
    #[arg(long, value_name = "ID", help = "help-agenda-book-id")]
    id: Option<String>,
    #[command(flatten)]
    write: WriteOptions,
}

#[derive(Debug, Args)]
pub(crate) struct AmendArgs {
    #[arg(help = "help-record-amend-record")]
    record: String,
    #[arg(long, value_name = "N", help = "help-agenda-step-seen-version")]
    seen_version: u32,
    #[arg(long, help = "help-agenda-step-reason")]
    reason: String,
    #[arg(long, value_name = "FILE", help = "help-record-amend-document")]
    document: PathBuf,
    #[command(flatten)]
    write: WriteOptions,
}

pub(crate) async fn run(command: RecordCommand, session: &Session) -> Result<Exit> {
    match command {
        RecordCommand::List(args) => list_records(args, session).await,
        RecordCommand::Get(args) => get(args, session).await,
        RecordCommand::Add(args) => add_record(args, session).await,
        RecordCommand::Amend(args) => amend_record(args, session).await,
        RecordCommand::Withdraw(args) => withdraw_record(args, session).await,
    }
}

async fn list_records(args: ListArgs, session: &Session) -> Result<Exit> {
    let cluster = session.cluster()?;
    let lang = session.out.lang;
    let patient_id = ids::resolve_patient(&cluster, &args.of.patient).await?.to_wire();
    let (newest_first, with_withdrawn) = (args.of.newest_first, args.withdrawn);
    let request = ListRecordsRequest { patient_id, newest_first, with_withdrawn, ..Default::default() };
    let mut listed = cluster.records(request).await?;
    let zone = load_unit_zones(session, &cluster).await;
    listed.records.retain(|head| head.withdrawn == args.withdrawn);
    let exit = session.print_list(&list_view(lang, &zone, listed.as_of.as_ref(), &listed.records, &listed.gaps))?;
    for gap in plantao_fhir::readable::gap_sentences(lang, &listed.gaps, &|ms| zone.format_minute(ms, lang)) {
        session.print_hint(&crate::output::escape::sanitize(&format!("▲ {gap}")));
    }
    Ok(exit)
}

/// The zones of the units, for a table. A role that may not read the directory gets the default zone.
async fn load_unit_zones(session: &Session, cluster: &crate::session::calls::ClusterCalls) -> Zone {
    let known = if session.out.format.is_json() { None } else { session.unit_zones(cluster).await.ok() };
    known.unwrap_or_else(|| session.zone.clone())
}

fn parse_record_id(text: &str) -> Result<Id> {
    ids::parse_id(Phrase("record"), LabelKind::Record, text)
}

async fn get(args: GetArgs, session: &Session) -> Result<Exit> {
    let cluster = session.cluster()?;
    let response = cluster.record(parse_record_id(&args.record)?, args.version).await?;
    if response.head.as_ref().is_some_and(|head| head.withdrawn) {
        session.hint(text!("cli-record-withdrawn"));
    }
    if args.raw {
        return session.print_document(response.as_of.as_ref(), &response.document);
    }
    let names = Names::load(session, &cluster, response.head.iter().map(|head| &*head.patient_id)).await;
    session.print_list(&record_view(session.out.lang, &load_unit_zones(session, &cluster).await, &response, &names))
}

async fn add_record(args: AddArgs, session: &Session) -> Result<Exit> {
    let cluster = session.cluster()?;
    let authored_ms = match &args.authored {
        Some(text) => session.zone.parse(text)?,
        // The current time would differ when the request is repeated, and a repeated request must be identical.
        None if args.write.request_id.is_some() => {
            return Err(Failure::bad_value("--authored", Phrase("cli-needed-with-request-id")));
        }
        None => time::now_ms(),
    };
    let document = input::read_file(&args.document, DOCUMENT_BYTES_MAX)?;
    let unit = ids::resolve_unit(&cluster, &args.unit).await?;
    let patient = ids::resolve_patient(&cluster, &args.patient).await?;
    let client = cluster.client().for_related_files();
    for image in DocumentFile::embedded_in(&args.document, &document, &[]) {
        image.check(session, &client, Some(patient)).await?;
    }
    let header = session.write_header(&args.write)?;
    let object = header.new_object_id(Phrase("record"), LabelKind::Record, args.id.as_deref())?;
    let request = AddRecordRequest {
        header: None,
        record_id: object.to_wire(),
        patient_id: patient.to_wire(),
        unit_id: unit.to_wire(),
        kind: args.kind,
        authored_ms,
        document: document.into(),
    };
    let written = cluster.add_record(&header, request).await;
    session.print_write_outcome(WriteTarget { action: "record.add", object }, &header, written)
}

async fn amend_record(args: AmendArgs, session: &Session) -> Result<Exit> {
    let cluster = session.cluster()?;
    let object = parse_record_id(&args.record)?;
    let document = input::read_file(&args.document, DOCUMENT_BYTES_MAX)?;
    // Reading the record is audited, so it happens only if there is an image to check.
    if !DocumentFile::embedded_in(&args.document, &document, &[]).is_empty() {
        let stored = cluster.record(object, 0).await?;
        let head = stored.head.unwrap_or_default();
        let patient =
            Id::from_wire(&head.patient_id).map_err(|_| Failure::bad_response(Phrase("cli-id-missing-in-answer")))?;
        let client = cluster.client().for_related_files();
        for image in DocumentFile::embedded_in(&args.document, &document, &stored.document) {
            image.check(session, &client, Some(patient)).await?;
        }
    }
    let header = session.write_header(&args.write)?;
    let request = AmendRecordRequest {
        header: None,
        record_id: object.to_wire(),
        seen_version: args.seen_version,
        reason: args.reason,
        document: document.into(),
        authored_ms: None,
    };
    let written = cluster.amend_record(&header, request).await;
    session.print_write_outcome(WriteTarget { action: "record.amend", object }, &header, written)
}

async fn withdraw_record(args: WithdrawArgs, session: &Session) -> Result<Exit> {
    let object = parse_record_id(&args.record)?;
    let header = session.write_header(&args.write)?;
    let WithdrawArgs { seen_version, reason, undo, .. } = args;
    let request = WithdrawRecordRequest { header: None, record_id: object.to_wire(), seen_version, reason, undo };
    let written = session.cluster()?.withdraw_record(&header, request).await;
    session.print_write_outcome(WriteTarget { action: "record.withdraw", object }, &header, written)
}

fn to_json(head: &RecordHead) -> Object {
    object! {
        id: String = ids::format_id(&head.id),
        patient_id: String = ids::format_id(&head.patient_id),
        unit_id: String = ids::format_id(&head.unit_id),
        record_kind: &str = &head.kind,
        authored: Option<String> = time::rfc3339(head.authored_ms),
        version: u32 = head.version,
        written: Option<String> = time::rfc3339(head.written_ms),
        author_id: String = ids::format_id(&head.author_id),
        withdrawn: bool = head.withdrawn,
        ..(head.made_ms != 0).then(|| object! { made: Option<String> = time::rfc3339(head.made_ms) }),
    }
}

/// An import gives the earliest possible time to records whose source has no date.
fn format_authored_time(lang: Lang, zone: &Zone, ms: i64) -> String {
    if ms == TIME_MS_MIN { lang.localize(Phrase("no-date")).to_owned() } else { zone.format_minute(ms, lang) }
}

fn list_view(lang: Lang, zone: &Zone, as_of: Option<&AsOf>, records: &[RecordHead], gaps: &[Gap]) -> Report {
    let table = Table::of(records)
        .left(Phrase("authored"), |head| format_authored_time(lang, &zone.unit_zone(&head.unit_id), head.authored_ms))
        .left(Phrase("kind"), |head| &head.kind)
        .number(Phrase("version"), |head| Cell::version(head.version))
        .wide(Phrase("written"), |head| zone.unit_zone(&head.unit_id).format_minute_with_zone(head.written_ms, lang))
        .wide(Phrase("author"), |head| ids::format_id(&head.author_id))
        .left(Phrase("id"), |head| ids::format_id(&head.id));
    let head = gap_kinds_json(gaps);
    Report::many("record_list", "records", records.iter().map(to_json), table).read_at(as_of).with_head(head)
}

fn record_view(lang: Lang, zone: &Zone, response: &GetRecordResponse, names: &Names) -> Report {
    let head = response.head.clone().unwrap_or_default();
    let zone = zone.unit_zone(&head.unit_id);
    let document = String::from_utf8_lossy(&response.document);
    let item = object! {
        reason: &str = response.reason.as_str(),
        document_bytes: usize = response.document.len(),
        document: &str = document.as_ref(),
        ..to_json(&head),
    };
    let mut fields: Vec<(Phrase, Cell)> = vec![
        (Phrase("id"), ids::format_id(&head.id).into()),
        (Phrase("patient"), names.name_or_id(&head.patient_id).into()),
        (Phrase("unit"), names.name_or_id(&head.unit_id).into()),
        (Phrase("kind"), head.kind.into()),
        (Phrase("authored"), format_authored_time(lang, &zone, head.authored_ms).into()),
        (Phrase("version"), Cell::version(head.version)),
        (Phrase("written"), zone.format_minute_with_zone(head.written_ms, lang).into()),
        (Phrase("author"), ids::format_id(&head.author_id).into()),
    ];
    if head.made_ms != 0 {
        fields.push((Phrase("outbox-made"), zone.format_minute_with_zone(head.made_ms, lang).into()));
    }
    if !response.reason.is_empty() {
        fields.push((Phrase("reason"), response.reason.as_str().into()));
    }
    fields.push((Phrase("document"), document.as_ref().into()));
    Report::one("record", "record", item, Table::from_fields(lang, fields)).read_at(response.as_of.as_ref())
}

#[cfg(test)]
pub(crate) mod samples {
    //! Fixed answers for golden files.
    use super::*;
    use crate::golden::{SAMPLE_TIME_MS, id, sample_as_of, zone};

    fn head(byte: u8) -> RecordHead {
        RecordHead {
            id: id(byte),
            patient_id: id(9),
            unit_id: id(1),
            kind: "Observation".into(),
            authored_ms: SAMPLE_TIME_MS,
            version: 2,
            written_ms: SAMPLE_TIME_MS + 60_000,
            author_id: id(77),
            ..RecordHead::default()
        }
    }

    pub(crate) fn list_records(lang: Lang) -> Report {
        list_view(lang, &zone(), Some(&sample_as_of()), &[head(3), head(4)], &[])
    }

    pub(crate) fn sample_get_report(lang: Lang) -> Report {
        let response = GetRecordResponse {
            as_of: Some(sample_as_of()),
            head: Some(head(3)),
            document: b"{\"a\":\"\x1b[2J\"}\r\n\xff".to_vec().into(),
            reason: "exame trocado".into(),
            author_name: String::new(),
        };
        record_view(lang, &zone(), &response, &Names::sample([(1, "Clínica Centro"), (9, "Ana Souza")]))
    }
}
