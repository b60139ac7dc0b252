//! The state of the keys as a table and as JSON, with the steps that a rotation has left.

use super::stick::Stick;
use crate::cmd::archive::view::Reader;
use crate::cmd::erasure::view::wait;
use crate::ids;
use crate::output::{Cell, Items, Report, Table};
use crate::when::rfc3339_if_set;
use plantao_proto::public::v1::{KeyHolder, Keys, OutdatedCopy, Rotation, RotationCause, RotationStage};
use plantao_text::erasure::ErasureWord;
use plantao_text::{Word, keys as say, protect};
use serde_json::{Map, Value, json};

/// The digits that operator and manager compare.
pub(super) fn short_id(rotation: &Rotation) -> String {
    ids::hex(&rotation.id).chars().take(8).collect()
}

pub(super) fn stage(rotation: &Rotation) -> (&'static str, ErasureWord) {
    match rotation.stage() {
        RotationStage::AwaitsPaper => ("awaits_paper", ErasureWord::AwaitsPaper),
        RotationStage::AwaitsManager => ("awaits_manager", ErasureWord::AwaitsManager),
        RotationStage::Waiting => ("waiting", ErasureWord::Waiting),
        RotationStage::Rewrapping => ("rewrapping", ErasureWord::Rewrapping),
        RotationStage::Done => ("done", ErasureWord::Done),
        RotationStage::Cancelled => ("cancelled", ErasureWord::Cancelled),
        RotationStage::Unspecified => ("unknown", ErasureWord::Waiting),
    }
}

fn cause(rotation: &Rotation) -> (&'static str, ErasureWord) {
    match rotation.cause() {
        RotationCause::Exposed | RotationCause::Unspecified => ("exposed", ErasureWord::Exposed),
        RotationCause::NotExposed => ("not_exposed", ErasureWord::NotExposed),
        RotationCause::PaperLost => ("paper_lost", ErasureWord::PaperLost),
        RotationCause::StickLost => ("stick_lost", ErasureWord::StickLost),
    }
}

/// A backup with the new keys has been restored, and nothing that we know of needs the former paper.
fn may_destroy_old_paper(rotation: &Rotation, stick: Option<&Stick>) -> bool {
    rotation.stage() == RotationStage::Done
        && rotation.has_new_copy
        && rotation.has_passed_drill
        && rotation.outdated_copies.is_empty()
        && stick != Some(&Stick::NeedsFormerPaper)
}

/// `stick` is known only to `keys rotate`, which also prints the whole checklist. `expired` names the computers whose accounts a
/// rotation has ended.
pub(super) fn status(reader: &Reader<'_>, keys: &Keys, stick: Option<&Stick>, expired: &[String]) -> Report {
    let lang = reader.lang;
    let unit = |unit: &KeyHolder| match unit.answers {
        true => unit.name.clone(),
        false => format!("{} ({})", unit.name, lang.word(Word::StateSilent)),
    };
    let mut fields: Vec<(Word, Cell)> = vec![
        (ErasureWord::Epoch.into(), keys.epoch.to_string().into()),
        (ErasureWord::Paper.into(), reader.paper(keys.epoch, keys.paper_made_ms).into()),
        (ErasureWord::PaperChecked.into(), reader.zone.minute_if_set(keys.paper_checked_ms, lang).into()),
        (Word::Nodes, keys.units.iter().map(unit).collect::<Vec<_>>().join(", ").into()),
    ];
    let mut footer = Vec::from_iter(keys.paper_check_due.then(|| say::check_due(lang)));
    if let Some(rotation) = &keys.rotation {
        fields.extend([
            (ErasureWord::Rotation.into(), short_id(rotation).into()),
            (Word::Reason, cause(rotation).1.say(lang).into()),
            (Word::State, stage(rotation).1.say(lang).into()),
            (Word::Start, reader.zone.minute(rotation.proposed_ms, lang).into()),
        ]);
        footer.extend(next_steps(reader, keys, rotation, stick));
    }
    footer.extend(expired.iter().map(|name| protect::renew_after_rotation(lang, name)));
    let authority = stick.map(|stick| match stick {
        Stick::Unknown | Stick::NeedsFormerPaper | Stick::Missing => "pending",
        Stick::Unprotected(_) => "unprotected",
        Stick::Reencrypted(_) => "reencrypted",
        Stick::Created(_) => "created",
    });
    Report {
        kind: "keys",
        head: Map::from_iter([
            ("authority".to_owned(), json!(authority)),
            ("computers_to_renew".to_owned(), json!(expired)),
        ]),
        items: Items::One("keys", value(keys, stick)),
        table: Table { footer, ..Table::pairs(lang, fields) },
    }
}

fn next_steps(reader: &Reader<'_>, keys: &Keys, rotation: &Rotation, stick: Option<&Stick>) -> Vec<String> {
    let lang = reader.lang;
    let step = match rotation.stage() {
        RotationStage::Done => return checklist(reader, keys, rotation, stick),
        RotationStage::Cancelled | RotationStage::Unspecified => return Vec::new(),
        RotationStage::AwaitsPaper => return vec![say::awaits_paper(lang)],
        RotationStage::AwaitsManager => {
            return vec![say::awaits_manager(lang, short_id(rotation)), say::then_repeat(lang)];
        }
        RotationStage::Waiting if rotation.minutes_left > 0 => say::waits(lang, wait(rotation.minutes_left)),
        RotationStage::Waiting | RotationStage::Rewrapping => say::rewraps(lang),
    };
    [step].into_iter().chain((rotation.cause() != RotationCause::PaperLost).then(|| say::keep_both(lang))).collect()
}

/// Each with the paper that it needs.
fn outdated(reader: &Reader<'_>, rotation: &Rotation) -> Vec<String> {
    let with_paper = |copy: &OutdatedCopy| match copy.paper {
        0 => copy.label.clone(),
        paper => format!("{}: {}", copy.label, reader.paper(paper, copy.paper_made_ms)),
    };
    rotation.outdated.iter().map(with_paper).collect()
}

fn checklist(reader: &Reader<'_>, keys: &Keys, rotation: &Rotation, stick: Option<&Stick>) -> Vec<String> {
    let lang = reader.lang;
    let mut lines = Vec::from_iter(stick.map(|stick| match stick {
        Stick::Unknown | Stick::NeedsFormerPaper => say::stick_pending(lang),
        Stick::Missing => say::stick_missing(lang),
        Stick::Unprotected(directory) => say::stick_unprotected(lang, directory.display()),
        Stick::Reencrypted(directory) => say::stick_reencrypted(lang, directory.display()),
        Stick::Created(directory) => say::stick_created(lang, directory.display()),
    }));
    let mut left = Vec::from_iter((stick.is_none() && !rotation.stick_checked).then(|| say::check_stick(lang)));
    if rotation.cause() == RotationCause::NotExposed {
        lines.push(say::assumed_no_exposure(lang));
    } else if let Some(stick) = stick {
        let is_new = matches!(stick, Stick::Created(_) | Stick::Missing);
        left.push(if is_new { say::carry_over(lang) } else { say::change_root(lang) });
        left.extend([say::change_mail(lang), say::change_bucket(lang), say::change_key_files(lang)]);
    }
    let (people, nodes, copies) = (keys.exposed_person_ids.len(), &rotation.unpurged_nodes, outdated(reader, rotation));
    left.extend((people > 0).then(|| say::reset_people(lang, people)));
    left.extend((!nodes.is_empty()).then(|| say::nodes_purge(lang, nodes.join(", "))));
    left.extend((!copies.is_empty()).then(|| say::attach_outdated(lang, copies.join("; "))));
    left.extend((copies.is_empty() && !rotation.has_new_copy).then(|| say::attach_one(lang)));
    left.extend((!rotation.has_passed_drill).then(|| say::run_drill(lang)));
    lines.extend((!left.is_empty()).then(|| say::checklist(lang)));
    lines.extend(left);
    if rotation.cause() != RotationCause::PaperLost {
        let is_free = may_destroy_old_paper(rotation, stick);
        lines.push(if is_free { say::destroy_former(lang) } else { say::keep_former(lang) });
    }
    lines
}

fn value(keys: &Keys, stick: Option<&Stick>) -> Value {
    let unit = |unit: &KeyHolder| json!({ "node_id": unit.node_id, "name": unit.name, "answers": unit.answers, "has_new_root": unit.has_new_root });
    let rotation = |rotation: &Rotation| {
        json!({
            "id": ids::hex(&rotation.id),
            "epoch": rotation.epoch,
            "cause": cause(rotation).0,
            "stage": stage(rotation).0,
            "proposed_at": rfc3339_if_set(rotation.proposed_ms),
            "minutes_left": rotation.minutes_left,
            "ended_at": rfc3339_if_set(rotation.ended_ms),
            "unpurged_nodes": rotation.unpurged_nodes,
            "outdated_copies": rotation.outdated_copies,
            "has_new_copy": rotation.has_new_copy,
            "has_passed_drill": rotation.has_passed_drill,
            "may_destroy_old_paper": may_destroy_old_paper(rotation, stick),
        })
    };
    json!({
        "epoch": keys.epoch,
        "paper_made_at": rfc3339_if_set(keys.paper_made_ms),
        "paper_checked_at": rfc3339_if_set(keys.paper_checked_ms),
        "paper_check_due": keys.paper_check_due,
        "units": keys.units.iter().map(unit).collect::<Vec<_>>(),
        "exposed_person_ids": keys.exposed_person_ids.iter().map(|id| ids::text(id)).collect::<Vec<_>>(),
        "rotation": keys.rotation.as_ref().map(rotation),
    })
}

#[cfg(test)]
pub(crate) mod samples {
    //! A rotation that waits for a manager, and one that is done while a disk is still outdated.

    use super::*;
    use crate::golden::{MOMENT, id, zone};
    use plantao_text::Lang;

    fn keys(stage: RotationStage) -> Keys {
        let unit = |(node_id, name): (u64, &str)| KeyHolder {
            node_id,
            name: name.into(),
            answers: node_id == 1,
            has_new_root: node_id == 1,
        };
        let rotation = Rotation {
            id: id(0x3c),
            epoch: 2,
            cause: RotationCause::Exposed.into(),
            stage: stage.into(),
            proposed_ms: MOMENT,
            ..Rotation::default()
        };
        let units = [(1, "centro"), (2, "jardins")].map(unit).into();
        Keys { epoch: 1, paper_checked_ms: MOMENT, units, rotation: Some(rotation), ..Keys::default() }
    }

    pub(crate) fn awaits_manager(lang: Lang) -> Report {
        status(&Reader { lang, zone: &zone() }, &keys(RotationStage::AwaitsManager), None, &[])
    }

    pub(crate) fn done(lang: Lang) -> Report {
        let mut keys = Keys { epoch: 2, exposed_person_ids: vec![id(7)], ..keys(RotationStage::Done) };
        keys.rotation = keys.rotation.map(|rotation| Rotation {
            ended_ms: MOMENT + 90_000,
            unpurged_nodes: vec!["jardins".into()],
            outdated_copies: vec!["/media/backup".into()],
            outdated: vec![OutdatedCopy { label: "/media/backup".into(), ..OutdatedCopy::default() }],
            ..rotation
        });
        status(
            &Reader { lang, zone: &zone() },
            &keys,
            Some(&Stick::Reencrypted("/media/autoridade".into())),
            &["servidor".into()],
        )
    }

    #[test]
    fn the_old_paper_may_go_only_when_nothing_needs_it() {
        let says_destroy = |rotation: Rotation, stick: Option<&Stick>| {
            next_steps(&Reader { lang: Lang::En, zone: &crate::golden::zone() }, &Keys::default(), &rotation, stick)
                .concat()
                .contains("destroy")
        };
        let stage = RotationStage::Done.into();
        let free = || Rotation { stage, has_new_copy: true, has_passed_drill: true, ..Rotation::default() };
        assert!(says_destroy(free(), None));
        assert!(!says_destroy(free(), Some(&Stick::NeedsFormerPaper)));
        assert!(!says_destroy(Rotation { has_new_copy: false, ..free() }, None));
        assert!(!says_destroy(Rotation { has_passed_drill: false, ..free() }, None));
        assert!(!says_destroy(Rotation { outdated_copies: vec!["disk".into()], ..free() }, None));
        assert!(!says_destroy(Rotation { stage: RotationStage::Rewrapping.into(), ..free() }, None));
    }
}
