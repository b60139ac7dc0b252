//! Images as tables and as JSON. The functions are pure, and golden files cover them.

use crate::exit::Exit;
use crate::failure::{Failure, Result};
use crate::output::json::text_or_null;
use crate::output::{Cell, Report, Table, Tone};
use crate::session::ids;
use crate::session::names::Names;
use crate::time::{self, Zone};
use plantao_client::images::{PutError, is_new_image, mime_type, provisional_request_id};
use plantao_json::{Object, object};
use plantao_messages::{Lang, format_size, say};
use plantao_net::id::Id;
use plantao_net::time::millis;
use plantao_proto::public::v1::{
    AsOf, Image, ImageCommitted, ImageCopy, ImageHeader, ImageStatus, MediaType, VerifyImageResponse,
};
use plantao_text::{Phrase, text};
use std::path::PathBuf;
use std::time::Duration;

/// After this wait an off-site copy counts as late.
const OFF_SITE_MS_MAX: u64 = 4 * 3_600_000;

/// The result of uploading one file.
#[derive(Debug)]
pub(super) struct UploadResult {
    pub(super) file: PathBuf,
    pub(super) id: Id,
    pub(super) bytes: u64,
    pub(super) result: Result<ImageCommitted, PutError>,
}

/// The totals over all files of a command.
#[derive(Debug, Default)]
pub(super) struct UploadTotals {
    pub(super) put: u64,
    pub(super) unchanged: u64,
    pub(super) failed: u64,
    pub(super) provisional: u64,
    skipped: Vec<String>,
    /// The size of the images that are new and acknowledged.
    bytes: u64,
    elapsed: Duration,
}

impl UploadTotals {
    pub(super) fn new(puts: &[UploadResult], skipped: &[PathBuf], elapsed: Duration) -> Self {
        let skipped = skipped.iter().map(|path| path.display().to_string()).collect();
        let mut totals = Self { skipped, elapsed, ..Self::default() };
        for put in puts {
            match &put.result {
                Ok(committed) if outbox_request_id(committed).is_some() => totals.provisional += 1,
                Ok(committed) if is_new_image(committed) => {
                    totals.put += 1;
                    totals.bytes += put.bytes;
                }
                Ok(_) => totals.unchanged += 1,
                Err(_) => totals.failed += 1,
            }
        }
        totals
    }

    /// Returns the throughput in bytes per second.
    pub(super) fn bytes_per_second(&self) -> u64 {
        (self.bytes as f64 / self.elapsed.as_secs_f64().max(1e-3)) as u64
    }
}

/// Returns how long an image has waited for its off-site copy, or `None` if the copy exists. Uses the caller's clock, because
/// cluster time stands still while nobody writes.
fn off_site_wait_ms(image: &Image, now_ms: i64) -> Option<u64> {
    (!image.off_site).then(|| u64::try_from(now_ms.saturating_sub(image.committed_ms)).unwrap_or(0))
}

/// The request with which a file waits in an outbox; `None` if the file is acknowledged.
pub(in crate::clinic) fn outbox_request_id(committed: &ImageCommitted) -> Option<Id> {
    let image = committed.image.as_ref().filter(|image| image.provisional)?;
    Id::from_wire(&image.id).ok().map(provisional_request_id)
}

/// Whether an import stored the image without a consent.
pub(super) fn is_for_treatment_only(image: &Image) -> bool {
    image.consent_id.is_empty() && image.media_type() != MediaType::Document
}

/// Adds a footnote about the restriction if the table has an image that is for treatment only.
fn with_restriction_footnote<'a>(mut table: Table, lang: Lang, mut images: impl Iterator<Item = &'a Image>) -> Table {
    if images.any(is_for_treatment_only) {
        table.footer.push(say!(lang, "image-treatment-only"));
    }
    table
}

fn kind_cell(image: &Image, lang: Lang) -> Cell {
    let kind = say!(lang, "audit-key", key = image.kind);
    if is_for_treatment_only(image) {
        return Cell::new(format!("{kind} · {}", say!(lang, "image-without-consent")), Tone::Warn);
    }
    kind.into()
}

fn status_cell(image: &Image, now_ms: i64, lang: Lang) -> Cell {
    if image.provisional {
        return Cell::phrase(lang, Phrase("outbox-only-here"), Tone::Warn);
    }
    let (word, mut tone) = match image.status() {
        ImageStatus::AtRisk => (Phrase("image-at-risk"), Tone::Bad),
        ImageStatus::Committed => (Phrase("image-committed"), Tone::Warn),
        ImageStatus::Replicated => (Phrase("image-replicated"), Tone::Plain),
        ImageStatus::Protected => (Phrase("image-protected"), Tone::Good),
        ImageStatus::Unspecified => (Phrase("role-unknown"), Tone::Warn),
    };
    let mut text = lang.localize(word).to_owned();
    if let Some(waited_ms) = off_site_wait_ms(image, now_ms) {
        let late = waited_ms >= OFF_SITE_MS_MAX;
        if late && tone != Tone::Bad {
            tone = Tone::Warn;
        }
        text.push_str(" · ");
        text.push_str(&say!(lang, "cli-off-site-awaited", waited_ms, late));
    }
    Cell { text, tone }
}

pub(in crate::clinic) fn status_name(image: &Image) -> &'static str {
    match image.status() {
        _ if image.provisional => "provisional",
        ImageStatus::AtRisk => "at_risk",
        ImageStatus::Committed => "committed",
        ImageStatus::Replicated => "replicated",
        ImageStatus::Protected => "protected",
        ImageStatus::Unspecified => "unknown",
    }
}

fn to_json(image: &Image, now_ms: i64) -> Object {
    let waited_ms = off_site_wait_ms(image, now_ms);
    object! {
        id: String = ids::format_id(&image.id),
        upload_id: String = ids::format_id(&image.upload_id),
        patient_id: String = ids::format_id(&image.patient_id),
        unit_id: String = ids::format_id(&image.unit_id),
        visit_id: Option<String> = text_or_null(&ids::format_id(&image.visit_id)),
        consent_id: String = ids::format_id(&image.consent_id),
        image_kind: &str = &image.kind,
        media_type: &str = mime_type(image.media_type()),
        bytes: u64 = image.bytes,
        taken: Option<String> = time::rfc3339(image.taken_ms),
        committed: Option<String> = time::rfc3339(image.committed_ms),
        sender_id: String = ids::format_id(&image.sender_id),
        thumbnail: bool = image.thumbnail,
        status: &str = status_name(image),
        copies: u32 = image.copies,
        sites: u32 = image.sites,
        off_site: bool = image.off_site,
        awaits_off_site: bool = !image.off_site,
        awaits_off_site_ms: Option<u64> = waited_ms,
        off_site_late: bool = waited_ms.is_some_and(|waited_ms| waited_ms >= OFF_SITE_MS_MAX),
        sha256: Option<String> = text_or_null(&ids::hex(&image.sha256)),
        treatment_only: bool = is_for_treatment_only(image),
    }
}

pub(super) fn list_report(lang: Lang, zone: &Zone, as_of: Option<&AsOf>, now_ms: i64, images: &[Image]) -> Report {
    let table = Table::of(images)
        .left(Phrase("taken"), |image| zone.format_minute(image.taken_ms, lang))
        .left(Phrase("kind"), |image| kind_cell(image, lang))
        .left(Phrase("media-type"), |image| mime_type(image.media_type()))
        .number(Phrase("size"), |image| format_size(lang, image.bytes))
        .left(Phrase("state"), |image| status_cell(image, now_ms, lang))
        .number(Phrase("copies"), |image| image.copies.to_string())
        .wide_number(Phrase("sites"), |image| image.sites.to_string())
        .wide(Phrase("visit"), |image| ids::format_id(&image.visit_id))
        .left(Phrase("id"), |image| ids::format_id(&image.id));
    let table = with_restriction_footnote(table.into(), lang, images.iter());
    Report::many("image_list", "images", images.iter().map(|image| to_json(image, now_ms)), table).read_at(as_of)
}

pub(super) struct ImageFormatter<'a> {
    pub(super) lang: Lang,
    pub(super) zone: &'a Zone,
    pub(super) now_ms: i64,
}

pub(super) fn image_report(shown: &ImageFormatter<'_>, as_of: Option<&AsOf>, image: &Image, names: &Names) -> Report {
    let ImageFormatter { lang, zone, now_ms } = *shown;
    let item = object! {
        name: Option<String> = text_or_null(&image.name),
        remarks: Option<String> = text_or_null(&image.remarks),
        ..to_json(image, now_ms),
    };
    let consent = if is_for_treatment_only(image) {
        say!(lang, "image-without-consent")
    } else {
        ids::format_id(&image.consent_id)
    };
    let mut fields: Vec<(Phrase, Cell)> = vec![
        (Phrase("id"), ids::format_id(&image.id).into()),
        (Phrase("patient"), names.name_or_id(&image.patient_id).into()),
        (Phrase("unit"), names.name_or_id(&image.unit_id).into()),
        (Phrase("consent"), consent.into()),
        (Phrase("visit"), ids::format_id(&image.visit_id).into()),
        (Phrase("kind"), say!(lang, "audit-key", key = image.kind).into()),
        (Phrase("media-type"), mime_type(image.media_type()).into()),
        (Phrase("size"), format_size(lang, image.bytes).into()),
        (Phrase("taken"), zone.format_minute(image.taken_ms, lang).into()),
        (Phrase("committed"), zone.format_minute(image.committed_ms, lang).into()),
        (Phrase("state"), status_cell(image, now_ms, lang)),
        (Phrase("copies"), image.copies.to_string().into()),
        (Phrase("sites"), image.sites.to_string().into()),
        (Phrase("author"), ids::format_id(&image.sender_id).into()),
        (Phrase("sha256"), ids::hex(&image.sha256).into()),
        (Phrase("name"), image.name.as_str().into()),
        (Phrase("remarks"), image.remarks.as_str().into()),
    ];
    fields.retain(|(_, cell)| !cell.text.is_empty());
    let table = with_restriction_footnote(Table::from_fields(lang, fields), lang, std::iter::once(image));
    Report::one("image", "image", item, table).read_at(as_of)
}

fn upload_json(put: &UploadResult) -> Object {
    let (outcome, details) = match &put.result {
        Ok(committed) => {
            let image = committed.image.clone().unwrap_or_default();
            let request_id = outbox_request_id(committed);
            let outcome = match request_id {
                Some(_) => "provisional",
                None if is_new_image(committed) => "stored",
                None => "unchanged",
            };
            let details = object! {
                sha256: Option<String> = text_or_null(&ids::hex(&image.sha256)),
                status: &str = status_name(&image),
                copies: u32 = image.copies,
                sites: u32 = image.sites,
                off_site: bool = image.off_site,
                ..request_id.map(|id| object! { request_id: String = id.to_string() }),
            };
            (outcome, details)
        }
        Err(error) => {
            let details = object! {
                code: Option<String> = error.code().map(|code| format!("PLT-{code:04}")),
                why: String = error.to_string(),
                help: &str = error.help(),
            };
            (if error.is_outcome_unknown() { "unknown" } else { "failed" }, details)
        }
    };
    object! {
        file: String = put.file.display().to_string(),
        id: String = put.id.to_string(),
        bytes: u64 = put.bytes,
        outcome: &str = outcome,
        ..details,
    }
}

pub(super) fn put_report(lang: Lang, now_ms: i64, puts: &[UploadResult], totals: &UploadTotals) -> Report {
    let image = |put: &UploadResult| put.result.as_ref().ok().map(|done| done.image.clone().unwrap_or_default());
    let mut table = Table::of(puts)
        .left(Phrase("file"), |put| put.file.display().to_string())
        .left(Phrase("outcome"), |put| match &put.result {
            Err(_) => Cell::phrase(lang, Phrase("not-stored"), Tone::Bad),
            _ if image(put).is_some_and(|image| image.provisional) => {
                lang.localize(Phrase("outbox-provisional")).into()
            }
            Ok(committed) if is_new_image(committed) => lang.localize(Phrase("stored")).into(),
            Ok(_) => lang.localize(Phrase("already-so")).into(),
        })
        .left(Phrase("state"), |put| match &put.result {
            Ok(_) => status_cell(&image(put).unwrap_or_default(), now_ms, lang),
            Err(PutError::Waiting { .. }) => lang.localize(Phrase("awaits-site")).into(),
            Err(error) => error.code().map(|code| format!("PLT-{code:04}")).unwrap_or_default().into(),
        })
        .wide_number(Phrase("copies"), |put| image(put).map(|image| image.copies.to_string()).unwrap_or_default())
        .number(Phrase("size"), |put| format_size(lang, put.bytes))
        .left(Phrase("id"), |put| put.id.to_string());
    if totals.provisional > 0 {
        let request = |put: &UploadResult| outbox_request_id(put.result.as_ref().ok()?);
        table = table.left(Phrase("request"), |put| request(put).map(|id| id.to_string()).unwrap_or_default());
    }
    let head = object! {
        stored: u64 = totals.put,
        unchanged: u64 = totals.unchanged,
        failed: u64 = totals.failed,
        provisional: u64 = totals.provisional,
        skipped_files: &[String] = &totals.skipped,
        stored_bytes: u64 = totals.bytes,
        elapsed_ms: u64 = millis(totals.elapsed),
        bytes_per_second: u64 = totals.bytes_per_second(),
    };
    Report::many("image_put", "images", puts.iter().map(upload_json), table).with_head(head)
}

pub(super) fn get_report(lang: Lang, files: &[(Id, PathBuf, ImageHeader)]) -> Report {
    let items = files.iter().map(|(id, path, header)| {
        object! {
            id: String = id.to_string(),
            file: String = path.display().to_string(),
            media_type: &str = mime_type(header.media_type()),
            bytes: u64 = header.length,
            offset: u64 = header.offset,
            sha256: Option<String> = text_or_null(
                &header.image.as_ref().map(|image| ids::hex(&image.sha256)).unwrap_or_default(),
            ),
            treatment_only: bool = header.image.as_ref().is_some_and(is_for_treatment_only),
        }
    });
    let table = Table::of(files)
        .left(Phrase("file"), |(_, path, _)| path.display().to_string())
        .number(Phrase("size"), |(_, _, header)| format_size(lang, header.length))
        .left(Phrase("id"), |(id, _, _)| id.to_string());
    let images = files.iter().filter_map(|(_, _, header)| header.image.as_ref());
    Report::many("image_get", "files", items, with_restriction_footnote(table.into(), lang, images))
}

pub(super) fn verify_report(lang: Lang, now_ms: i64, answer: &VerifyImageResponse) -> Report {
    let item = |copy: &ImageCopy| {
        object! {
            node_id: u64 = copy.node_id,
            site: &str = &copy.site,
            country: &str = &copy.country,
            medium: &str = &copy.medium,
            off_site: bool = copy.off_site,
            placed: bool = copy.placed,
            receipt: bool = copy.receipt,
            chunks: u32 = copy.chunks,
            good: u32 = copy.good,
            bad: u32 = copy.bad,
            unknown: u32 = copy.unknown,
        }
    };
    let image = answer.image.clone().unwrap_or_default();
    let head = object! {
        image: Object = to_json(&image, now_ms),
        whole: bool = answer.whole,
    };
    let verdict = if answer.whole { say!(lang, "cli-image-whole") } else { say!(lang, "cli-image-not-whole") };
    let table = Table::of(&answer.copies)
        .left(Phrase("site"), |copy| format!("{} ({})", copy.site, copy.node_id))
        .wide(Phrase("country"), |copy| &copy.country)
        .left(Phrase("medium"), |copy| &copy.medium)
        .left(Phrase("off-site"), |copy| Cell::yes_or_no(lang, copy.off_site))
        .wide(Phrase("placed"), |copy| Cell::yes_or_no(lang, copy.placed))
        .wide(Phrase("receipt"), |copy| Cell::yes_or_no(lang, copy.receipt))
        .number(Phrase("chunks"), |copy| copy.chunks.to_string())
        .number(Phrase("proven"), |copy| copy.good.to_string())
        .number(Phrase("damaged"), |copy| Cell::count(copy.bad.into(), Tone::Bad))
        .number(Phrase("not-asked"), |copy| Cell::count(copy.unknown.into(), Tone::Warn))
        .with_footer([verdict]);
    Report::many("image_verify", "copies", answer.copies.iter().map(item), table)
        .with_head(head)
        .read_at(answer.as_of.as_ref())
}

/// Returns the exit code or the failure of `image verify`.
pub(super) fn verify_exit_code(answer: &VerifyImageResponse) -> Result<Exit> {
    let sum = |count: fn(&ImageCopy) -> u32| answer.copies.iter().map(|copy| u64::from(count(copy))).sum::<u64>();
    let bad = sum(|copy| copy.bad);
    if !answer.whole {
        return Err(Failure::ImageDamaged { why: "SHA-256".to_owned() });
    }
    if bad > 0 {
        return Err(Failure::ImageDamaged { why: text!("cli-chunks", bad).to_string() });
    }
    Ok(if sum(|copy| copy.unknown) > 0 { Exit::Partial } else { Exit::Done })
}

#[cfg(test)]
pub(crate) mod samples {
    //! Fixed answers for golden files.
    use super::*;
    use crate::golden::{SAMPLE_TIME_MS, id, sample_as_of, zone};
    use plantao_client::error::{Error, Refusal};
    use plantao_proto::public::v1::{Confirmed, MediaType, WriteOutcome, write_outcome::Outcome};
    use plantao_text::Text;

    fn image(byte: u8, status: ImageStatus) -> Image {
        Image {
            id: id(byte),
            upload_id: id(byte + 100),
            patient_id: id(9),
            unit_id: id(1),
            visit_id: if byte == 3 { id(8) } else { Default::default() },
            consent_id: id(4),
            kind: "before\u{1b}".into(),
            media_type: if byte == 3 { MediaType::Jpeg.into() } else { MediaType::Dicom.into() },
            bytes: 1_936_540,
            taken_ms: SAMPLE_TIME_MS,
            committed_ms: SAMPLE_TIME_MS - if byte == 5 { OFF_SITE_MS_MAX.cast_signed() } else { 60_000 },
            sender_id: id(77),
            thumbnail: byte == 3,
            status: status.into(),
            copies: status as u32,
            sites: 2,
            off_site: status == ImageStatus::Protected,
            ..Default::default()
        }
    }

    pub(crate) fn list_report(lang: Lang) -> Report {
        use ImageStatus::{AtRisk, Committed, Protected, Replicated};
        let images = [image(3, Protected), image(5, Replicated), image(6, Committed), image(7, AtRisk)];
        super::list_report(lang, &zone(), Some(&sample_as_of()), SAMPLE_TIME_MS, &images)
    }

    fn image_with_metadata() -> Image {
        let sha256 = vec![0xab; 32].into();
        let (name, remarks) = ("joelho\u{202e}.jpg".into(), "antes\u{1b}[2J".into());
        Image { sha256, name, remarks, ..image(3, ImageStatus::Replicated) }
    }

    pub(crate) fn image_report(lang: Lang) -> Report {
        let shown = ImageFormatter { lang, zone: &zone(), now_ms: SAMPLE_TIME_MS };
        super::image_report(
            &shown,
            Some(&sample_as_of()),
            &image_with_metadata(),
            &Names::sample([(1, "Clínica Centro"), (9, "Ana Souza")]),
        )
    }

    pub(crate) fn sample_put_report(lang: Lang) -> Report {
        let committed = |changed| ImageCommitted {
            as_of: Some(sample_as_of()),
            outcome: Some(WriteOutcome {
                outcome: Some(Outcome::Confirmed(Confirmed { version: 1, changed, ..Default::default() })),
                index: 7,
            }),
            image: Some(image_with_metadata()),
        };
        let put = |file: &str, byte, result| UploadResult {
            file: file.into(),
            id: Id::from_bytes([byte; 16]),
            bytes: 1_936_540,
            result,
        };
        let refusal = Refusal {
            text: Text::Literal("the consent does not cover clinical images of this patient now\u{1b}".into()),
            code: 1302,
            message: "the consent does not cover clinical images of this patient now\u{1b}".into(),
            help: "grant another".into(),
            slot_conflict: None,
            current_version: None,
            existing_patient: None,
            index: 41,
            request_id: Id::from_bytes([88; 16]),
            clock_ms: None,
            is_provisional: false,
        };
        let puts = [
            put("fotos/0.jpg", 3, Ok(committed(true))),
            put("fotos/1.jpg", 4, Ok(committed(false))),
            put("fotos/\u{1b}2.jpg", 5, Err(PutError::Call(Error::Refused(Box::new(refusal))))),
            put("fotos/3.jpg", 6, Err(PutError::Waiting { message: "waiting for off-site".into() })),
        ];
        let totals = UploadTotals::new(&puts, &["fotos/notas.txt".into()], Duration::from_millis(250));
        super::put_report(lang, SAMPLE_TIME_MS, &puts, &totals)
    }

    pub(crate) fn sample_get_report(lang: Lang) -> Report {
        let header = ImageHeader {
            image: Some(image_with_metadata()),
            media_type: MediaType::Jpeg.into(),
            bytes: 1_936_540,
            length: 1_936_540,
            ..Default::default()
        };
        let id = Id::from_bytes([3; 16]);
        get_report(lang, &[(id, format!("fotos/{id}.jpg").into(), header)])
    }

    pub(super) fn verify_response(bad: u32, unknown: u32) -> VerifyImageResponse {
        let copy = |node_id, site: &str, off_site, bad, unknown| ImageCopy {
            node_id,
            site: site.into(),
            country: "BR".into(),
            medium: if off_site { "hdd" } else { "ssd" }.into(),
            off_site,
            placed: true,
            receipt: true,
            chunks: 3,
            good: 3 - bad - unknown,
            bad,
            unknown,
        };
        let copies = vec![copy(1, "centro", false, bad, 0), copy(3, "cofre", true, 0, unknown)];
        VerifyImageResponse { as_of: Some(sample_as_of()), image: Some(image_with_metadata()), whole: true, copies }
    }

    pub(crate) fn verify_report(lang: Lang) -> Report {
        super::verify_report(lang, SAMPLE_TIME_MS, &verify_response(1, 2))
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used, reason = "tests")]
mod tests {
    use super::*;

    #[test]
    fn damaged_image_never_exits_with_0() {
        assert_eq!(verify_exit_code(&samples::verify_response(0, 0)).unwrap(), Exit::Done);
        assert_eq!(verify_exit_code(&samples::verify_response(0, 1)).unwrap(), Exit::Partial);
        assert_eq!(verify_exit_code(&samples::verify_response(1, 0)).unwrap_err().exit(), Exit::Integrity);
        let incomplete = VerifyImageResponse { whole: false, ..samples::verify_response(0, 0) };
        assert_eq!(verify_exit_code(&incomplete).unwrap_err().exit(), Exit::Integrity);
    }
}
