//! Documents as tables and as JSON. The functions are pure, and golden files cover them.

use crate::clinic::image::{outbox_request_id, status_name};
use crate::output::json::text_or_null;
use crate::output::{Cell, Report, Table, Tone, or_dash};
use crate::session::ids;
use crate::time::{self, Zone};
use plantao_client::images::is_new_image;
use plantao_json::{Object, object};
use plantao_messages::{Lang, format_size, say};
use plantao_proto::public::v1::{AsOf, File, Image, ImageCommitted, MediaType};
use plantao_text::Phrase;
use std::path::Path;

fn to_json(file: &File) -> Object {
    let stored = file.stored.clone().unwrap_or_default();
    let withdrawal = file.withdrawal.as_ref();
    let restorable_until = withdrawal.map(|it| it.restorable_until_ms).filter(|until| *until != 0);
    object! {
        id: String = ids::format_id(&stored.id),
        patient_id: Option<String> = text_or_null(&ids::format_id(&stored.patient_id)),
        unit_id: String = ids::format_id(&stored.unit_id),
        consent_id: Option<String> = text_or_null(&ids::format_id(&stored.consent_id)),
        file_kind: &str = &stored.kind,
        is_image: bool = stored.media_type() != MediaType::Document,
        name: Option<String> = text_or_null(&stored.name),
        remarks: Option<String> = text_or_null(&stored.remarks),
        bytes: u64 = stored.bytes,
        sha256: Option<String> = text_or_null(&ids::hex(&stored.sha256)),
        date: Option<String> = time::rfc3339(stored.taken_ms),
        committed: Option<String> = time::rfc3339(stored.committed_ms),
        status: &str = status_name(&stored),
        copies: u32 = stored.copies,
        sites: u32 = stored.sites,
        withdrawn: Option<String> = withdrawal.and_then(|it| time::rfc3339(it.at_ms)),
        reason: Option<&str> = withdrawal.map(|it| it.reason.as_str()).filter(|reason| !reason.is_empty()),
        restorable_until: Option<String> = restorable_until.and_then(time::rfc3339),
    }
}

pub(super) fn list_report(lang: Lang, zone: &Zone, as_of: Option<&AsOf>, files: &[File]) -> Report {
    let rows =
        files.iter().map(|file| (file.stored.clone().unwrap_or_default(), file.withdrawal.clone().unwrap_or_default()));
    let rows = Vec::from_iter(rows);
    let mut table = Table::of(&rows)
        .left(Phrase("at"), |(stored, _)| zone.format_minute(stored.taken_ms, lang))
        .left(Phrase("kind"), |(stored, _)| say!(lang, "audit-key", key = stored.kind))
        .left(Phrase("name"), |(stored, _)| &stored.name)
        .number(Phrase("size"), |(stored, _)| format_size(lang, stored.bytes))
        .number(Phrase("copies"), |(stored, _)| {
            Cell::new(stored.copies.to_string(), if stored.provisional { Tone::Provisional } else { Tone::Plain })
        })
        .wide(Phrase("consent"), |(stored, _)| ids::format_id(&stored.consent_id))
        .left(Phrase("id"), |(stored, _)| ids::format_id(&stored.id));
    if files.iter().any(|file| file.withdrawal.is_some()) {
        let time = |ms| or_dash((ms != 0).then(|| zone.format_minute(ms, lang)));
        table = table
            .left(Phrase("withdrawn"), |(_, withdrawal)| zone.format_minute(withdrawal.at_ms, lang))
            .left(Phrase("reason"), |(_, withdrawal)| &withdrawal.reason)
            .left(Phrase("restorable-until"), |(_, withdrawal)| time(withdrawal.restorable_until_ms));
    }
    Report::many("file_list", "files", files.iter().map(to_json), table).read_at(as_of)
}

pub(super) fn put_report(lang: Lang, path: &Path, committed: &ImageCommitted) -> Report {
    let stored = committed.image.clone().unwrap_or_default();
    let (outcome, word) = match is_new_image(committed) {
        _ if stored.provisional => ("provisional", Phrase("outbox-provisional")),
        true => ("stored", Phrase("confirmed")),
        false => ("unchanged", Phrase("already-so")),
    };
    let (mut item, mut fields) = transfer_fields(lang, path, &stored);
    item.extend(object! {
        outcome: &str = outcome,
        status: &str = status_name(&stored),
        copies: u32 = stored.copies,
        sites: u32 = stored.sites,
    });
    fields.insert(0, (Phrase("outcome"), lang.localize(word).into()));
    fields.push((Phrase("sites"), stored.sites.to_string().into()));
    if let Some(request_id) = outbox_request_id(committed) {
        item.extend(object! { request_id: String = request_id.to_string() });
        fields.push((Phrase("request"), request_id.to_string().into()));
    }
    Report::one("file_put", "file", item, Table::from_fields(lang, fields))
}

pub(super) fn get_report(lang: Lang, path: &Path, stored: &Image) -> Report {
    let (item, fields) = transfer_fields(lang, path, stored);
    Report::one("file_get", "file", item, Table::from_fields(lang, fields))
}

fn transfer_fields(lang: Lang, path: &Path, stored: &Image) -> (Object, Vec<(Phrase, Cell)>) {
    let id = ids::format_id(&stored.id);
    let path = path.display().to_string();
    let sha256 = ids::hex(&stored.sha256);
    let item = object! { id: &str = &id, path: &str = &path, bytes: u64 = stored.bytes, sha256: &str = &sha256 };
    let fields = vec![
        (Phrase("id"), id.into()),
        (Phrase("file"), path.into()),
        (Phrase("size"), format_size(lang, stored.bytes).into()),
        (Phrase("sha256"), sha256.into()),
    ];
    (item, fields)
}

#[cfg(test)]
pub(crate) mod samples {
    //! Fixed answers for golden files.
    use super::*;
    use crate::golden::{SAMPLE_TIME_MS, id, sample_as_of, zone};
    use plantao_proto::public::v1::{FileWithdrawal, ImageStatus};

    fn sample_contract() -> Image {
        Image {
            id: id(3),
            unit_id: id(1),
            kind: "contract".into(),
            media_type: MediaType::Document.into(),
            name: "aluguel\u{1b}[2J.pdf".into(),
            bytes: 1_936_540,
            sha256: vec![0xab; 32].into(),
            taken_ms: SAMPLE_TIME_MS,
            committed_ms: SAMPLE_TIME_MS,
            status: ImageStatus::Protected.into(),
            copies: 3,
            sites: 3,
            ..Default::default()
        }
    }

    pub(crate) fn removed_files_report(lang: Lang) -> Report {
        let removal = FileWithdrawal {
            at_ms: SAMPLE_TIME_MS,
            restorable_until_ms: SAMPLE_TIME_MS + 30 * 86_400_000,
            ..Default::default()
        };
        let file = File { stored: Some(sample_contract()), withdrawal: Some(removal), ..Default::default() };
        list_report(lang, &zone(), Some(&sample_as_of()), &[file])
    }

    pub(crate) fn put_report(lang: Lang) -> Report {
        super::put_report(
            lang,
            Path::new("aluguel.pdf"),
            &ImageCommitted { image: Some(sample_contract()), ..Default::default() },
        )
    }

    pub(crate) fn sample_get_report(lang: Lang) -> Report {
        get_report(lang, Path::new("aluguel.pdf"), &sample_contract())
    }
}
