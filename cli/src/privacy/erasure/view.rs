//! Erasures, their reports and the erasure list as tables and as JSON.

use crate::backup::drill::view::verify_command_hint;
use crate::output::json::signed_files_json;
use crate::output::{Cell, Formatter, Report, StateLabels, Table, Tone, ValueLabels, format_wait};
use crate::session::ids;
use crate::time::rfc3339_if_set;
use plantao_json::{Object, object};
use plantao_messages::{Lang, say};
use plantao_proto::public::v1::{
    AsOf, Erasure, ErasureBasis, ErasureInterruption, ErasurePlace, ErasureStage, GetErasureReportResponse,
    GetPrivacyResponse, LoadErasureListResponse, PlaceKind, PlaceState,
};
use plantao_text::Phrase;

fn erasure_basis_labels(erasure: &Erasure) -> ValueLabels {
    let (json_key, phrase) = match erasure.basis() {
        ErasureBasis::Expired => ("expired", Phrase("erasure-expired")),
        ErasureBasis::Request => ("request", Phrase("erasure-requested")),
        ErasureBasis::Listed => ("listed", Phrase("erasure-listed")),
        ErasureBasis::Doubted => ("doubted", Phrase("erasure-doubted-word")),
        ErasureBasis::Unspecified => ("unknown", Phrase("erasure-erasure")),
    };
    ValueLabels { json_key, phrase }
}

fn stage_labels(erasure: &Erasure) -> ValueLabels {
    let (json_key, phrase) = match erasure.stage() {
        ErasureStage::AwaitsOfficer => ("awaits_officer", Phrase("erasure-awaits-officer")),
        ErasureStage::AwaitsManager => ("awaits_manager", Phrase("erasure-awaits-manager")),
        ErasureStage::Waiting => ("waiting", Phrase("erasure-waiting")),
        ErasureStage::Erased => ("erased", Phrase("erasure-erased")),
        ErasureStage::Cancelled => ("cancelled", Phrase("erasure-cancelled")),
        ErasureStage::Unspecified => ("unknown", Phrase("erasure-waiting")),
    };
    ValueLabels { json_key, phrase }
}

fn stop_reason_labels(erasure: &Erasure) -> Option<(&'static str, Phrase)> {
    Some(match erasure.interruption() {
        ErasureInterruption::Unspecified => return None,
        ErasureInterruption::Person => ("person", Phrase("erasure-by-person")),
        ErasureInterruption::Hold => ("hold", Phrase("erasure-by-hold")),
        ErasureInterruption::PatientChanged => ("patient_changed", Phrase("erasure-patient-changed")),
        ErasureInterruption::AccessChanged => ("access_changed", Phrase("erasure-access-changed")),
        ErasureInterruption::Restore => ("restore", Phrase("erasure-by-restore")),
    })
}

/// The JSON value and the word for a kind of place.
pub(crate) fn place_kind_labels(kind: PlaceKind) -> ValueLabels {
    let (json_key, phrase) = match kind {
        PlaceKind::Node => ("node", Phrase("node")),
        PlaceKind::Bucket => ("bucket", Phrase("erasure-bucket")),
        PlaceKind::Disk | PlaceKind::Unspecified => ("disk", Phrase("disk")),
    };
    ValueLabels { json_key, phrase }
}

fn place_state_labels(place: &ErasurePlace) -> StateLabels {
    let (json_key, phrase, tone) = match place.state() {
        PlaceState::Clean => ("clean", Phrase("erasure-clean"), Tone::Good),
        PlaceState::Destroyed => ("destroyed", Phrase("erasure-destroyed"), Tone::Plain),
        PlaceState::Stolen => ("stolen", Phrase("erasure-stolen"), Tone::Bad),
        PlaceState::Waiting | PlaceState::Unspecified => ("waiting", Phrase("erasure-waiting"), Tone::Warn),
    };
    StateLabels { json_key, phrase, tone }
}

/// Returns the id in the form that `erasure destroyed` accepts.
pub(super) fn place_id(place: &ErasurePlace) -> String {
    if place.kind() == PlaceKind::Node { place.node_id.to_string() } else { ids::format_id(&place.copy_id) }
}

fn to_json(erasure: &Erasure) -> Object {
    object! {
        number: u32 = erasure.number,
        basis: &str = erasure_basis_labels(erasure).json_key,
        stage: &str = stage_labels(erasure).json_key,
        patient_ids: Vec<String> = erasure.patients.iter().map(|one| ids::format_id(&one.patient_id)).collect(),
        opened_at: Option<String> = rfc3339_if_set(erasure.opened_ms),
        confirmed_at: Option<String> = rfc3339_if_set(erasure.confirmed_ms),
        minutes_left: u64 = erasure.minutes_left,
        awaited_units: &[String] = &erasure.awaited_units,
        ended_at: Option<String> = rfc3339_if_set(erasure.ended_ms),
        interruption: Option<&str> = stop_reason_labels(erasure).map(|(key, _)| key),
        sources: &[String] = &erasure.sources,
    }
}

pub(super) fn list_report(
    reader: &Formatter<'_>,
    as_of: Option<&AsOf>,
    privacy: &GetPrivacyResponse,
    all: &[Erasure],
) -> Report {
    let lang = reader.lang;
    let time = |ms| reader.zone.format_minute_if_set(ms, lang);
    let held_up = all.iter().filter(|one| !one.awaited_units.is_empty());
    let held_up = held_up
        .map(|one| say!(lang, "erasure-awaits-units", number = one.number, units = one.awaited_units.join(", ")));
    let footer = held_up.chain(privacy.list_unchecked.then(|| say!(lang, "erasure-list-unchecked")));
    let head = object! {
        erased_keys: u64 = privacy.erased_keys,
        list_unchecked: bool = privacy.list_unchecked,
    };
    let table = Table::of(all)
        .number(Phrase("erasure-erasure"), |erasure| erasure.number.to_string())
        .left(Phrase("start"), |erasure| time(erasure.opened_ms))
        .left(Phrase("erasure-basis"), |erasure| lang.localize(erasure_basis_labels(erasure).phrase))
        .number(Phrase("registrations"), |erasure| erasure.patients.len().to_string())
        .left(Phrase("state"), |erasure| {
            match (lang.localize(stage_labels(erasure).phrase), stop_reason_labels(erasure)) {
                (state, Some((_, why))) => format!("{state}: {}", lang.localize(why)),
                (state, None) if erasure.stage() == ErasureStage::Waiting && erasure.minutes_left > 0 => {
                    format!("{state}: {}", format_wait(erasure.minutes_left))
                }
                (state, None) => state.to_owned(),
            }
        })
        .left(Phrase("end"), |erasure| time(erasure.ended_ms))
        .with_footer(footer);
    Report::many("erasures", "erasures", all.iter().map(to_json), table).with_head(head).read_at(as_of)
}

pub(super) fn erasure_report(
    reader: &Formatter<'_>,
    signed: &GetErasureReportResponse,
    files: Option<&[String; 3]>,
) -> Report {
    let lang = reader.lang;
    let place = |place: &ErasurePlace| {
        object! {
            kind: &str = place_kind_labels(place.kind()).json_key,
            id: String = place_id(place),
            name: &str = &place.name,
            state: &str = place_state_labels(place).json_key,
            since: Option<String> = rfc3339_if_set(place.since_ms),
            in_use: bool = place.in_use,
            chunks_left: u64 = place.chunks_left,
            label: &str = &place.label,
        }
    };
    let document = object! {
        erasure: Object = to_json(&signed.erasure.clone().unwrap_or_default()),
        complete: bool = signed.complete,
        pending_items: u32 = signed.pending_items,
        places: Vec<Object> = signed.places.iter().map(place).collect(),
        files: Option<Object> = files.map(signed_files_json),
    };
    let footer = next_steps(reader, signed).into_iter().chain(files.map(|files| verify_command_hint(lang, files)));
    let table = Table::of(&signed.places)
        .left(Phrase("kind"), |place| lang.localize(place_kind_labels(place.kind()).phrase))
        .left(Phrase("name"), |place| &place.label)
        .wide(Phrase("id"), place_id)
        .left(Phrase("erasure-in-use"), |place| Cell::yes_or_no(lang, place.in_use))
        .left(Phrase("state"), |place| place_state_labels(place).cell(lang))
        .left(Phrase("valid-from"), |place| reader.zone.format_minute_if_set(place.since_ms, lang))
        .with_footer(footer);
    Report::one("erasure_report", "report", document, table).read_at(signed.as_of.as_ref())
}

fn next_steps(reader: &Formatter<'_>, signed: &GetErasureReportResponse) -> Vec<String> {
    let lang = reader.lang;
    let Erasure { number, sources, .. } = signed.erasure.clone().unwrap_or_default();
    let stolen = signed.places.iter().filter(|place| place.state() == PlaceState::Stolen);
    let stolen = Vec::from_iter(stolen.map(|place| &*place.label));
    let mut lines = vec![match signed.complete {
        true if stolen.is_empty() => say!(lang, "erasure-complete", number),
        true => say!(lang, "erasure-complete-but-stolen", number, names = stolen.join(", ")),
        false => say!(lang, "erasure-incomplete", number),
    }];
    for place in signed.places.iter().filter(|place| place.state() == PlaceState::Waiting) {
        let is_node = place.kind() == PlaceKind::Node;
        lines.push(match (place.in_use, is_node) {
            (true, true) => say!(lang, "erasure-node-waits", name = place.name),
            (true, false) if place.updated_ms != 0 => {
                say!(lang, "erasure-copy-updated", name = place.label, at = reader.format_time(place.updated_ms))
            }
            (true, false) => say!(lang, "erasure-copy-waits", name = place.label),
            (false, _) => {
                let flag = if is_node { "--node" } else { "--copy" };
                let command = format!("plantao erasure destroyed {flag} {}", place_id(place));
                say!(lang, "erasure-unused-waits", name = place.label, command)
            }
        });
    }
    lines.extend(
        (signed.restored_ms != 0).then(|| say!(lang, "erasure-restored", at = reader.format_time(signed.restored_ms))),
    );
    lines.extend((signed.pending_items > 0).then(|| say!(lang, "erasure-pending-items", count = signed.pending_items)));
    let name = |source: String| if source.is_empty() { say!(lang, "erasure-unnamed-source") } else { source };
    let sources: Vec<String> = sources.into_iter().map(name).collect();
    lines.extend((!sources.is_empty()).then(|| say!(lang, "erasure-clean-sources", sources = sources.join(", "))));
    lines
}

pub(super) fn erasure_list_saved_report(lang: Lang, file: &str) -> Report {
    let table =
        Table::from_fields(lang, vec![(Phrase("file"), file.into())]).with_footer([say!(lang, "erasure-keep-list")]);
    Report::one("erasure_list", "list", object! { file: &str = file }, table)
}

pub(super) fn erasure_list_loaded_report(reader: &Formatter<'_>, loaded: &LoadErasureListResponse) -> Report {
    let (lang, LoadErasureListResponse { verified, until_ms, erasures, patients, hidden }) = (reader.lang, loaded);
    let mut fields = vec![(Phrase("outcome"), lang.localize(Phrase("confirmed")).into())];
    if *until_ms != 0 {
        fields.push((Phrase("erasure-verified"), Cell::yes_or_no(lang, *verified)));
        fields.push((Phrase("until"), reader.format_time(*until_ms).into()));
    }
    fields.push((Phrase("registrations"), patients.to_string().into()));
    fields.extend(erasures.iter().map(|number| (Phrase("erasure-erasure"), number.to_string().into())));
    let mut footer = Vec::from_iter((!verified && !erasures.is_empty()).then(|| say!(lang, "erasure-doubted")));
    footer.extend((*hidden > 0).then(|| say!(lang, "erasure-changed-since-restore", count = *hidden)));
    let until = rfc3339_if_set(*until_ms);
    let item = object! {
        verified: bool = *verified,
        until: Option<String> = until,
        erasures: &[u32] = erasures,
        patients: u32 = *patients,
        hidden: u32 = *hidden,
    };
    Report::one("erasure_list_loaded", "list", item, Table::from_fields(lang, fields).with_footer(footer))
}

/// Reports the result of a write about erasures or retention.
pub(crate) fn change_report(lang: Lang, action: &str, changed: bool) -> Report {
    let table = Table::from_fields(lang, vec![(Phrase("outcome"), Cell::outcome(lang, changed))]);
    Report::one("privacy_change", "change", object! { action: &str = action, changed: bool = changed }, table)
}

#[cfg(test)]
pub(crate) mod samples {
    //! Three erasures, of which the oldest waits for a disk and a removed node.

    use super::*;
    use crate::golden::{SAMPLE_TIME_MS, id, sample_as_of, zone};
    use plantao_proto::public::v1::ErasurePatient;

    fn erasure(number: u32, stage: ErasureStage) -> Erasure {
        Erasure {
            number,
            basis: ErasureBasis::Expired.into(),
            stage: stage.into(),
            patients: vec![ErasurePatient { patient_id: id(9), ..ErasurePatient::default() }],
            opened_ms: SAMPLE_TIME_MS - 8 * 86_400_000,
            ..Erasure::default()
        }
    }

    fn finished_erasure() -> Erasure {
        Erasure { ended_ms: SAMPLE_TIME_MS, sources: vec!["agenda-antiga".into()], ..erasure(1, ErasureStage::Erased) }
    }

    pub(crate) fn sample_list_report(lang: Lang) -> Report {
        let waiting =
            Erasure { minutes_left: 5_760, confirmed_ms: SAMPLE_TIME_MS, ..erasure(3, ErasureStage::Waiting) };
        let interruption = ErasureInterruption::Hold.into();
        let cancelled = Erasure { interruption, ended_ms: SAMPLE_TIME_MS, ..erasure(2, ErasureStage::Cancelled) };
        let privacy = GetPrivacyResponse { erased_keys: 1, list_unchecked: true, ..GetPrivacyResponse::default() };
        list_report(
            &Formatter { lang, zone: &zone() },
            Some(&sample_as_of()),
            &privacy,
            &[waiting, cancelled, finished_erasure()],
        )
    }

    pub(crate) fn waiting_report(lang: Lang) -> Report {
        let place = |kind: PlaceKind, name: &str, in_use| ErasurePlace {
            kind: kind.into(),
            name: name.into(),
            label: name.into(),
            state: PlaceState::Waiting.into(),
            in_use,
            ..ErasurePlace::default()
        };
        let state = PlaceState::Clean.into();
        let places = vec![
            ErasurePlace { node_id: 1, state, since_ms: SAMPLE_TIME_MS, ..place(PlaceKind::Node, "centro", true) },
            ErasurePlace { node_id: 2, ..place(PlaceKind::Node, "jardins", false) },
            ErasurePlace { copy_id: id(5), ..place(PlaceKind::Disk, "/media/backup", true) },
            ErasurePlace {
                copy_id: id(6),
                updated_ms: SAMPLE_TIME_MS,
                ..place(PlaceKind::Disk, "/media/segundo", true)
            },
        ];
        let as_of = Some(sample_as_of());
        let erasure = Some(finished_erasure());
        let signed =
            GetErasureReportResponse { as_of, erasure, places, restored_ms: SAMPLE_TIME_MS, ..Default::default() };
        let files = ["", ".sig", ".pub"].map(|ending| format!("provas/erasure-1.json{ending}"));
        erasure_report(&Formatter { lang, zone: &zone() }, &signed, Some(&files))
    }

    pub(crate) fn sample_saved_list_report(lang: Lang) -> Report {
        erasure_list_saved_report(lang, "eliminacoes.txt")
    }

    pub(crate) fn sample_unverified_list_report(lang: Lang) -> Report {
        let answer = LoadErasureListResponse {
            verified: false,
            until_ms: SAMPLE_TIME_MS,
            erasures: vec![4],
            patients: 2,
            hidden: 0,
        };
        erasure_list_loaded_report(&Formatter { lang, zone: &zone() }, &answer)
    }

    pub(crate) fn cancelled_report(lang: Lang) -> Report {
        change_report(lang, "erasure.cancel", crate::session::idempotence::CHANGED)
    }
}
