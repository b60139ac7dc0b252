//! `plantao image put|get|list|show|verify`. Files are stored and retrieved by id. A file's name is kept only with
//! `--keep-names`, and is then encrypted.

mod dicom_headers;
pub(super) mod files;
mod series;
pub(crate) mod view;

use crate::exit::Exit;
use crate::failure::{Failure, Result};
use crate::session::names::Names;
use crate::session::options::PatientListOptions;
use crate::session::{Session, ids};
use crate::{input, time};
use clap::{Args, Subcommand};
use files::{FileSelection, InputFile, select_files};
use futures_util::StreamExt;
use indicatif::ProgressBar;
use plantao_client::Cluster;
use plantao_client::images::{
    self, CheckError, FileSource, ImageSource, NewImage, OverwritePolicy, PutError, PutOptions, ReadError,
    UploadProgress, first_upload_id,
};
use plantao_net::id::{Id, LabelKind};
use plantao_proto::public::v1;
use plantao_text::{Phrase, Text, code, text};
use series::{ImageDates, ImageIdAllocator, ImageIdAndDate};
use std::collections::HashMap;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, PoisonError};
use std::time::{Duration, Instant};
use view::{UploadResult, UploadTotals};
pub(super) use view::{outbox_request_id, status_name};

/// The read limit for remarks, in bytes. It is no lower than the cluster's limit.
const REMARKS_BYTES_MAX: u64 = 4 << 10;
/// The default kind of an image.
const DEFAULT_KIND: &str = "photo";

/// Clinical images.
#[derive(Debug, Subcommand)]
pub(crate) enum ImageCommand {
    #[command(about = "help-image-put")]
    Put(PutArgs),
    #[command(about = "help-image-get")]
    Get(GetArgs),
    #[command(about = "help-image-list")]
    List(PatientListOptions),
    #[command(about = "help-image-show")]
    Show {
        #[arg(help = "help-image-show-image")]
        image: String,
    },
    #[command(about = "help-image-verify")]
    Verify {
        #[arg(help = "help-image-show-image")]
        image: String,
    },
}

#[derive(Debug, Args)]
pub(crate) struct PutArgs {
    #[arg(required = true, value_name = "FILE|DIR", help = "help-image-put-paths")]
    paths: Vec<PathBuf>,
    #[arg(long, value_name = "PATIENT", help = "help-of-patient")]
    patient: String,
    #[arg(long, value_name = "CONSENT", help = "help-image-put-consent")]
    consent: String,
    #[arg(long, value_name = "UNIT", help = "help-image-put-unit")]
    unit: Option<String>,
    #[arg(long, default_value = DEFAULT_KIND, help = "help-image-put-kind")]
    kind: String,
    #[arg(long, value_name = "APPOINTMENT", help = "help-image-put-visit")]
    visit: Option<String>,
    #[arg(long, value_name = "TIME", help = "help-image-put-taken")]
    taken: Option<String>,
    #[arg(long, value_name = "ID", help = "help-agenda-book-id")]
    id: Option<String>,
    #[arg(long, value_name = "TEXT", help = "help-image-put-remarks")]
    remarks: Option<String>,
    #[arg(long, help = "help-image-put-keep-names")]
    keep_names: bool,
    #[arg(long, help = "help-image-put-ignore-dicom-patient")]
    ignore_dicom_patient: bool,
    #[arg(long, value_name = "N", default_value_t = 4, value_parser = clap::value_parser!(u8).range(1..=32), help = "help-image-put-at-once")]
    at_once: u8,
    #[arg(long, value_name = "SEC", default_value_t = 600, value_parser = time::seconds_parser(1..=86_400), help = "help-image-put-wait")]
    wait: u64,
}

#[derive(Debug, Args)]
pub(crate) struct GetArgs {
    #[arg(required = true, value_name = "IMAGE", help = "help-image-get-images")]
    images: Vec<String>,
    #[arg(long, value_name = "DIR", default_value = ".", help = "help-image-get-out")]
    out: PathBuf,
    #[arg(long, help = "help-image-get-thumbnail")]
    thumbnail: bool,
    #[arg(long, value_name = "FIRST-LAST", value_parser = parse_byte_range, help = "help-image-get-range")]
    range: Option<(u64, u64)>,
    #[arg(long, help = "help-file-get-force")]
    force: bool,
}

pub(crate) async fn run(command: ImageCommand, session: &Session) -> Result<Exit> {
    match command {
        ImageCommand::Put(args) => Box::pin(upload_images(args, session)).await,
        ImageCommand::Get(args) => Box::pin(download_images(args, session)).await,
        ImageCommand::List(args) => {
            let cluster = session.cluster()?;
            let patient = ids::resolve_patient(&cluster, &args.patient).await?;
            let (at, images) = cluster.images(patient, args.newest_first).await?;
            let report = view::list_report(session.out.lang, &session.zone, at.as_ref(), time::now_ms(), &images);
            session.print_list(&report)
        }
        ImageCommand::Show { image } => {
            let cluster = session.cluster()?;
            let (at, image) = cluster.image(parse_image_id(&image)?).await?;
            let names = Names::load(session, &cluster, [&*image.patient_id]).await;
            let shown = view::ImageFormatter { lang: session.out.lang, zone: &session.zone, now_ms: time::now_ms() };
            session.print_list(&view::image_report(&shown, at.as_ref(), &image, &names))
        }
        ImageCommand::Verify { image } => {
            let answer = session.cluster()?.verify_image(parse_image_id(&image)?).await?;
            session.out.print_report(&view::verify_report(session.out.lang, time::now_ms(), &answer))?;
            view::verify_exit_code(&answer)
        }
    }
}

fn parse_image_id(text: &str) -> Result<Id> {
    ids::parse_id(Phrase("image"), LabelKind::Image, text)
}

/// Validates the `--kind` of an image or a document.
pub(super) fn check_kind(kind: &str) -> Result<()> {
    let is_valid = (1..=64).contains(&kind.len()) && kind.bytes().all(|byte| byte.is_ascii_alphanumeric());
    if is_valid { Ok(()) } else { Err(Failure::bad_value("--kind", Phrase("cli-1-to-64-letters"))) }
}

pub(super) fn pick_consent(text: &str, consents: &[v1::Consent]) -> Result<Id> {
    let candidates = consents.iter().filter_map(|one| Some((Id::from_wire(&one.id).ok()?, String::new())));
    ids::pick_candidate(Phrase("consent"), LabelKind::Consent, text, &candidates.collect::<Vec<_>>())
}

/// Parses `FIRST-LAST` or `FIRST-` into offset and length. A length of 0 means up to the end.
fn parse_byte_range(text: &str) -> Result<(u64, u64), String> {
    let bad = || Phrase("cli-first-and-last-byte").to_string();
    let (first, last) = text.split_once('-').ok_or_else(bad)?;
    let number = |text: &str| {
        let digits = !text.is_empty() && text.bytes().all(|byte| byte.is_ascii_digit());
        text.parse::<u64>().ok().filter(|_| digits).ok_or_else(bad)
    };
    let first = number(first)?;
    if last.is_empty() {
        return Ok((first, 0));
    }
    let length = number(last)?.checked_sub(first).and_then(|length| length.checked_add(1)).ok_or_else(bad)?;
    Ok((first, length))
}

/// One progress bar for all files of a command. The bar moves back if a lost connection discards uploaded bytes.
pub(super) struct TransferProgress {
    bar: ProgressBar,
    by_file: Mutex<HashMap<usize, u64>>,
}

impl TransferProgress {
    pub(crate) fn new(session: &Session, bytes: u64) -> Self {
        let bar = session.out.progress_bar(bytes, "{msg:16} {wide_bar} {bytes}/{total_bytes} {bytes_per_sec} {eta}");
        Self { bar, by_file: Mutex::default() }
    }

    pub(crate) fn show(&self, session: &Session, file: usize, progress: &UploadProgress) {
        match progress {
            UploadProgress::Sent { bytes } | UploadProgress::Resumed { bytes } => {
                self.bar.set_message("");
                self.set_file_bytes(file, *bytes);
            }
            UploadProgress::Waiting { .. } => self.bar.set_message(session.out.lang.localize(Phrase("awaits-site"))),
        }
    }

    pub(crate) fn clear(&self) {
        self.bar.finish_and_clear();
    }

    pub(crate) fn set_file_bytes(&self, file: usize, bytes: u64) {
        let mut by_file = self.by_file.lock().unwrap_or_else(PoisonError::into_inner);
        by_file.insert(file, bytes);
        self.bar.set_position(by_file.values().sum());
    }
}

/// The fields that all images of a command share.
struct SharedImageFields {
    patient: Id,
    unit: Id,
    visit: Option<Id>,
    consent: Id,
    kind: String,
    remarks: String,
    options: PutOptions,
}

async fn upload_images(args: PutArgs, session: &Session) -> Result<Exit> {
    let taken = args.taken.as_deref().map(|text| session.zone.parse(text)).transpose()?;
    let visit = args.visit.as_deref().map(|text| ids::parse_id(Phrase("appointment"), LabelKind::Appointment, text));
    let visit = visit.transpose()?;
    let id = args.id.as_deref().map(parse_image_id).transpose()?;
    let remarks = args.remarks.map(|text| if text == "-" { input::read_stdin(REMARKS_BYTES_MAX) } else { Ok(text) });
    let remarks = remarks.transpose()?.unwrap_or_default();
    check_kind(&args.kind)?;
    let selection = select_files(&args.paths)?;
    dicom_headers::check_one_patient(&selection)?;
    let FileSelection { files, skipped, indexes } = selection;
    if id.is_some() && files.len() != 1 {
        return Err(Failure::bad_value("--id", Phrase("cli-works-with-single-file")));
    }
    let calls = session.cluster()?;
    let patient = ids::resolve_patient(&calls, &args.patient).await?;
    let (_, consents) = calls.consents(patient).await?;
    let consent = pick_consent(&args.consent, &consents)?;
    let unit = match &args.unit {
        Some(unit) => ids::resolve_unit(&calls, unit).await?,
        // Without `--unit`, the image gets the unit of its consent.
        None => consents
            .iter()
            .find(|one| one.id == consent.as_bytes().as_slice())
            .and_then(|one| Id::from_wire(&one.unit_id).ok())
            .ok_or_else(|| Failure::NotFound { what: Phrase("consent"), text: args.consent.clone() })?,
    };
    let mut cluster = calls.client().for_related_files();
    if args.ignore_dicom_patient {
        cluster = cluster.ignoring_dicom_patient();
    }
    check_exams(&cluster, patient, &files, session).await?;
    for index in &indexes {
        session.hint(text!("image-index-left-out", path = index.display()));
    }
    let timeout = Duration::from_secs(args.wait);
    let options = PutOptions { stall_timeout: timeout, ..PutOptions::default() };
    let common = SharedImageFields { patient, unit, visit, consent, kind: args.kind, remarks, options };
    let bar = TransferProgress::new(session, files.iter().map(|file| file.bytes).sum());
    let started = Instant::now();
    let has_clocks = files.iter().any(|file| file.taken_at.is_some());
    let zone =
        if has_clocks { session.unit_zones(&calls).await?.unit_zone(unit.as_bytes()) } else { session.zone.clone() };
    let mut series = ImageIdAllocator::read(&calls, patient, &common.kind, files.len()).await?;
    let mut images = Vec::new();
    for file in &files {
        let dates = ImageDates::for_file(file, taken, &zone);
        let placed = match id {
            Some(id) => series.use_given_id(id, dates),
            None => series.assign_id(file, dates).await?,
        };
        images.push(common.to_new_image(file, placed, args.keep_names));
    }
    let (cluster, common, bar) = (&cluster, &common, &bar);
    let uploads = files.iter().zip(&images).enumerate().map(|(nth, (file, image))| async move {
        let done = upload_image(cluster, common, file, image, |progress| bar.show(session, nth, &progress));
        let result = Box::pin(done).await;
        (nth, UploadResult { file: file.path.clone(), id: image.image_id, bytes: file.bytes, result })
    });
    // Collected first: a stream over a closure that borrows would not be `Send`.
    let uploads: Vec<_> = uploads.collect();
    let mut finished_uploads: Vec<_> =
        futures_util::stream::iter(uploads).buffer_unordered(usize::from(args.at_once)).collect().await;
    bar.clear();
    finished_uploads.sort_by_key(|(nth, _)| *nth);
    let puts = finished_uploads.into_iter().map(|(_, put)| put).collect();
    report_uploads(puts, &skipped, started.elapsed(), session)
}

/// Checks all exams before the first upload, so that the command stores nothing if one of them is another person's.
async fn check_exams(cluster: &Cluster, patient: Id, files: &[InputFile], session: &Session) -> Result<()> {
    let mut unconfirmed = None;
    for file in files {
        if file.header.is_none() {
            continue;
        }
        let source = open_source(file).map_err(|error| upload_failure(&file.path, error))?;
        match cluster.check_file(&source, Some(patient)).await {
            Ok(checked) => unconfirmed = unconfirmed.or(checked.unconfirmed.and(Some(file))),
            Err(error @ (CheckError::OtherPatient(_) | CheckError::Put(PutError::Call(_)))) => {
                return Err(upload_failure(&file.path, error.into()));
            }
            // A damaged file does not stop the others. Its upload reports it.
            Err(CheckError::Put(_)) => {}
        }
    }
    if let Some(file) = unconfirmed {
        warn_of_unconfirmed_patient(&file.path, session);
    }
    Ok(())
}

pub(super) fn warn_of_unconfirmed_patient(path: &Path, session: &Session) {
    session.hint(text!("image-unconfirmed-patient", path = path.display()));
}

fn report_uploads(mut puts: Vec<UploadResult>, skipped: &[PathBuf], took: Duration, session: &Session) -> Result<Exit> {
    let totals = UploadTotals::new(&puts, skipped, took);
    session.out.print_report(&view::put_report(session.out.lang, time::now_ms(), &puts, &totals))?;
    for path in skipped {
        session.note(text!("cli-no-image", path = path.display().to_string()));
    }
    if totals.provisional > 0 {
        session.hint(text!("outbox-files-saved-provisionally", count = totals.provisional));
    }
    if totals.failed == 0 && totals.provisional > 0 {
        return Ok(if skipped.is_empty() { Exit::Provisional } else { Exit::Partial });
    }
    if totals.failed == 0 {
        let rate = plantao_messages::format_decimal(session.out.lang, totals.bytes_per_second() as f64 / 1e6, 1);
        session.note(text!("cli-images-put", images = totals.put, unchanged = totals.unchanged, rate));
        return Ok(if skipped.is_empty() { Exit::Done } else { Exit::Partial });
    }
    if let [UploadResult { result: Err(_), .. }] = puts.as_slice()
        && let Some(UploadResult { file, result: Err(error), .. }) = puts.pop()
    {
        return Err(upload_failure(&file, error));
    }
    for put in &puts {
        if let Err(error) = &put.result {
            let code = error.code().map(|code| format!(" (PLT-{code:04})")).unwrap_or_default();
            let line = format_args!("▲ {}: {error}{code} → {}", put.file.display(), error.advice());
            session.note(Text::from_display(&line));
        }
    }
    Ok(Exit::Partial)
}

async fn upload_image(
    cluster: &Cluster,
    common: &SharedImageFields,
    file: &InputFile,
    image: &NewImage,
    on_progress: impl FnMut(UploadProgress),
) -> Result<v1::ImageCommitted, PutError> {
    let source = open_source(file)?;
    cluster.put_image_with(image, source, &common.options, on_progress).await
}

fn open_source(file: &InputFile) -> Result<Arc<dyn ImageSource>, PutError> {
    let opened = std::fs::File::open(&file.path).and_then(FileSource::new);
    Ok(Arc::new(opened.map_err(images::SourceError::Read)?))
}

impl SharedImageFields {
    fn to_new_image(&self, file: &InputFile, placed: ImageIdAndDate, keep_names: bool) -> NewImage {
        let ImageIdAndDate { id: image_id, taken_ms } = placed;
        let name = file.path.file_name().filter(|_| keep_names).map(|name| name.to_string_lossy().into_owned());
        NewImage {
            upload_id: first_upload_id(image_id),
            image_id,
            patient_id: self.patient,
            unit_id: self.unit,
            visit_id: self.visit,
            consent_id: self.consent,
            kind: self.kind.clone(),
            media_type: file.media_type,
            taken_ms,
            name: name.unwrap_or_default(),
            remarks: self.remarks.clone(),
        }
    }
}

/// Converts the upload error of a command's only image into the command's failure.
pub(super) fn upload_failure(path: &Path, error: PutError) -> Failure {
    match error {
        PutError::Call(error) if error.code() == Some(code::OTHER_PATIENT) => {
            Failure::OtherPatient { path: path.to_owned() }
        }
        PutError::Call(error) => Failure::from(error),
        PutError::CutShort => Failure::FileTruncated { path: path.to_owned() },
        PutError::UnknownType => Failure::NotAnImage { path: path.to_owned() },
        PutError::Waiting { message } => Failure::NotDurableYet { why: message },
        PutError::Source(images::SourceError::Read(source)) => Failure::ReadFile { path: path.to_owned(), source },
        error => Failure::ReadFile { path: path.to_owned(), source: std::io::Error::other(error.to_string()) },
    }
}

async fn download_images(args: GetArgs, session: &Session) -> Result<Exit> {
    let ids = args.images.iter().map(|text| parse_image_id(text)).collect::<Result<Vec<_>, _>>()?;
    let calls = session.cluster()?;
    let cluster = calls.client();
    let (offset, length) = args.range.unwrap_or_default();
    let variant = if args.thumbnail { v1::ImageVariant::Thumbnail } else { v1::ImageVariant::Original };
    let request = |id: Id| v1::ReadImageRequest {
        read: calls.read(),
        image_id: id.to_wire(),
        variant: variant.into(),
        offset,
        length,
        copy_request: 0,
    };
    if args.out == Path::new("-") {
        let [id] = ids.as_slice() else {
            return Err(Failure::bad_value("--out", Phrase("cli-standard-output-works-with-single")));
        };
        let written = cluster.read_image(request(*id), |piece| session.out.write_unflushed(&piece)).await;
        return match written {
            Ok(header) => {
                if header.image.as_ref().is_some_and(view::is_for_treatment_only) {
                    session.hint(text!("image-treatment-only"));
                }
                // The empty write flushes the output.
                session.out.write_raw(b"").map(|()| Exit::Done)
            }
            Err(ReadError::Sink(error)) => Err(Failure::from_output_error(error)),
            Err(error) => Err(download_failure(Path::new("-"), error)),
        };
    }
    let bar = TransferProgress::new(session, 0);
    let (mut got, mut without_thumbnail) = (Vec::new(), Vec::new());
    for (nth, id) in ids.iter().copied().enumerate() {
        let name = |header: &v1::ImageHeader| file_name(id, header, args.thumbnail);
        let replace = if args.force { OverwritePolicy::Always } else { OverwritePolicy::Never };
        let saved = Box::pin(cluster.save_image(request(id), &args.out, name, replace, |bytes| {
            bar.set_file_bytes(nth, bytes);
        }));
        match saved.await {
            Ok((path, header)) => got.push((id, path, header)),
            Err(ReadError::Call(error)) if error.code() == Some(code::NO_THUMBNAIL) && ids.len() > 1 => {
                without_thumbnail.push((id, error));
            }
            Err(error) => {
                bar.clear();
                // Reports the downloaded images before the error that stopped the rest.
                session.out.print_report(&view::get_report(session.out.lang, &got))?;
                return Err(download_failure(&args.out, error));
            }
        }
    }
    bar.clear();
    session.out.print_report(&view::get_report(session.out.lang, &got))?;
    for (id, _) in &without_thumbnail {
        session.hint(text!("image-no-thumbnail", image = id));
    }
    // The exit code is the same as for a single image.
    without_thumbnail.pop().map_or(Ok(Exit::Done), |(_, error)| Err(error.into()))
}

/// Returns `<id>.jpg`, `<id>.thumbnail.jpg` or `<id>.1024-2047.part`. A byte range is not a valid image, so it ends in `.part`.
fn file_name(id: Id, header: &v1::ImageHeader, thumbnail: bool) -> String {
    let small = if thumbnail { ".thumbnail" } else { "" };
    if header.length < header.bytes {
        return format!("{id}{small}.{}-{}.part", header.offset, header.offset + header.length.saturating_sub(1));
    }
    format!("{id}{small}.{}", images::extension(header.media_type()))
}

pub(super) fn download_failure(path: &Path, error: ReadError) -> Failure {
    match error {
        ReadError::Call(error) => Failure::from(error),
        ReadError::Sink(source) => Failure::WriteFile { path: path.to_owned(), source },
        ReadError::OtherDigest => Failure::ImageDamaged { why: "SHA-256".to_owned() },
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used, reason = "tests")]
mod tests {
    use super::*;

    #[test]
    fn byte_range_includes_both_ends() {
        assert_eq!(parse_byte_range("0-1023"), Ok((0, 1_024)));
        assert_eq!(parse_byte_range("7-7"), Ok((7, 1)));
        assert_eq!(parse_byte_range("1024-"), Ok((1_024, 0)));
        for bad in ["", "-", "-5", "5", "9-8", "0x1-2", "+1-2", "1-2-3", "0-18446744073709551615"] {
            assert!(parse_byte_range(bad).is_err(), "{bad}");
        }
    }

    // A byte range under the name of the whole image would be mistaken for the image.
    #[test]
    fn files_are_named_by_id_and_byte_ranges_get_a_distinct_name() {
        let id = Id::from_bytes([7; 16]);
        let header = |offset, length| v1::ImageHeader {
            media_type: v1::MediaType::Png.into(),
            bytes: 100,
            offset,
            length,
            ..Default::default()
        };
        assert_eq!(file_name(id, &header(0, 100), false), format!("{id}.png"));
        assert_eq!(file_name(id, &header(0, 100), true), format!("{id}.thumbnail.png"));
        assert_eq!(file_name(id, &header(10, 20), false), format!("{id}.10-29.part"));
    }
}
