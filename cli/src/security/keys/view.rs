//! The state of the keys as a table and as JSON, with the remaining steps of a rotation.

use super::ca_drive::CaDriveState;
use crate::output::{Cell, Formatter, Report, Table, ValueLabels, format_wait};
use crate::session::ids;
use crate::time::rfc3339_if_set;
use plantao_json::{Object, object};
use plantao_messages::say;
use plantao_proto::public::v1::{KeyHolder, Keys, OutdatedCopy, Rotation, RotationCause, RotationStage};
use plantao_text::Phrase;

/// Returns the digits of a rotation's id that the operator and the manager compare.
pub(super) fn short_id(rotation: &Rotation) -> String {
    ids::hex(&rotation.id).chars().take(8).collect()
}

pub(super) fn stage_labels(rotation: &Rotation) -> ValueLabels {
    let (json_key, phrase) = match rotation.stage() {
        RotationStage::AwaitsPaper => ("awaits_paper", Phrase("erasure-awaits-paper")),
        RotationStage::AwaitsManager => ("awaits_manager", Phrase("erasure-awaits-manager")),
        RotationStage::Waiting => ("waiting", Phrase("erasure-waiting")),
        RotationStage::Rewrapping => ("rewrapping", Phrase("erasure-rewrapping")),
        RotationStage::Done => ("done", Phrase("erasure-done")),
        RotationStage::Cancelled => ("cancelled", Phrase("erasure-cancelled")),
        RotationStage::Unspecified => ("unknown", Phrase("erasure-waiting")),
    };
    ValueLabels { json_key, phrase }
}

fn rotation_cause_labels(rotation: &Rotation) -> ValueLabels {
    let (json_key, phrase) = match rotation.cause() {
        RotationCause::Exposed | RotationCause::Unspecified => ("exposed", Phrase("erasure-exposed")),
        RotationCause::NotExposed => ("not_exposed", Phrase("erasure-not-exposed")),
        RotationCause::PaperLost => ("paper_lost", Phrase("erasure-paper-lost")),
        RotationCause::StickLost => ("stick_lost", Phrase("erasure-stick-lost")),
    };
    ValueLabels { json_key, phrase }
}

/// Whether a backup with the new keys has been restored, and nothing known still needs the former recovery key.
fn may_destroy_old_recovery_key(rotation: &Rotation, ca_drive: Option<&CaDriveState>) -> bool {
    rotation.stage() == RotationStage::Done
        && rotation.has_new_copy
        && rotation.has_passed_drill
        && rotation.outdated_copies.is_empty()
        && ca_drive != Some(&CaDriveState::NeedsFormerRecoveryKey)
}

/// Only `keys rotate` knows the state of the CA drive, and prints the whole checklist. `expired` names the computers whose
/// accounts expired with a rotation.
pub(super) fn status_report(
    reader: &Formatter<'_>,
    keys: &Keys,
    ca_drive: Option<&CaDriveState>,
    expired: &[String],
) -> Report {
    let lang = reader.lang;
    let unit = |unit: &KeyHolder| match unit.answers {
        true => unit.name.clone(),
        false => format!("{} ({})", unit.name, lang.localize(Phrase("state-silent"))),
    };
    let mut fields: Vec<(Phrase, Cell)> = vec![
        (Phrase("erasure-epoch"), keys.epoch.to_string().into()),
        (Phrase("erasure-paper"), reader.recovery_key_name(keys.epoch, keys.paper_made_ms).into()),
        (Phrase("erasure-paper-checked"), reader.zone.format_minute_if_set(keys.paper_checked_ms, lang).into()),
        (Phrase("nodes"), keys.units.iter().map(unit).collect::<Vec<_>>().join(", ").into()),
    ];
    let mut footer = Vec::from_iter(keys.paper_check_due.then(|| say!(lang, "keys-check-due")));
    if let Some(rotation) = &keys.rotation {
        fields.extend([
            (Phrase("erasure-rotation"), short_id(rotation).into()),
            (Phrase("reason"), lang.localize(rotation_cause_labels(rotation).phrase).into()),
            (Phrase("state"), lang.localize(stage_labels(rotation).phrase).into()),
            (Phrase("start"), reader.zone.format_minute(rotation.proposed_ms, lang).into()),
        ]);
        footer.extend(next_steps(reader, keys, rotation, ca_drive));
    }
    footer.extend(expired.iter().map(|name| say!(lang, "computer-renew-after-rotation", name)));
    let ca = ca_drive.map(|ca_drive| match ca_drive {
        CaDriveState::Unknown | CaDriveState::NeedsFormerRecoveryKey | CaDriveState::Missing => "pending",
        CaDriveState::Unprotected(_) => "unprotected",
        CaDriveState::Reencrypted(_) => "reencrypted",
        CaDriveState::Created(_) => "created",
    });
    let head = object! { authority: Option<&str> = ca, computers_to_renew: &[String] = expired };
    let table = Table::from_fields(lang, fields).with_footer(footer);
    Report::one("keys", "keys", to_json(keys, ca_drive), table).with_head(head)
}

fn next_steps(
    reader: &Formatter<'_>,
    keys: &Keys,
    rotation: &Rotation,
    ca_drive: Option<&CaDriveState>,
) -> Vec<String> {
    let lang = reader.lang;
    let step = match rotation.stage() {
        RotationStage::Done => return rotation_checklist(reader, keys, rotation, ca_drive),
        RotationStage::Cancelled | RotationStage::Unspecified => return Vec::new(),
        RotationStage::AwaitsPaper => return vec![say!(lang, "keys-awaits-paper")],
        RotationStage::AwaitsManager => {
            return vec![say!(lang, "keys-awaits-manager", id = short_id(rotation)), say!(lang, "keys-then-repeat")];
        }
        RotationStage::Waiting if rotation.minutes_left > 0 => {
            say!(lang, "keys-waits", span = format_wait(rotation.minutes_left))
        }
        RotationStage::Waiting | RotationStage::Rewrapping => say!(lang, "keys-rewraps"),
    };
    let keep_both = (rotation.cause() != RotationCause::PaperLost).then(|| say!(lang, "keys-keep-both"));
    [step].into_iter().chain(keep_both).collect()
}

/// Lists the outdated backup copies, each with the recovery key that it needs.
fn describe_outdated_backups(reader: &Formatter<'_>, rotation: &Rotation) -> Vec<String> {
    let with_recovery_key = |copy: &OutdatedCopy| match copy.paper {
        0 => copy.label.clone(),
        recovery_key => format!("{}: {}", copy.label, reader.recovery_key_name(recovery_key, copy.paper_made_ms)),
    };
    rotation.outdated.iter().map(with_recovery_key).collect()
}

fn rotation_checklist(
    reader: &Formatter<'_>,
    keys: &Keys,
    rotation: &Rotation,
    ca_drive: Option<&CaDriveState>,
) -> Vec<String> {
    let lang = reader.lang;
    let mut lines = Vec::from_iter(ca_drive.map(|ca_drive| match ca_drive {
        CaDriveState::Unknown | CaDriveState::NeedsFormerRecoveryKey => say!(lang, "keys-stick-pending"),
        CaDriveState::Missing => say!(lang, "keys-stick-missing"),
        CaDriveState::Unprotected(directory) => say!(lang, "keys-stick-unprotected", directory = directory.display()),
        CaDriveState::Reencrypted(directory) => say!(lang, "keys-stick-reencrypted", directory = directory.display()),
        CaDriveState::Created(directory) => say!(lang, "keys-stick-created", directory = directory.display()),
    }));
    let mut left =
        Vec::from_iter((ca_drive.is_none() && !rotation.stick_checked).then(|| say!(lang, "keys-check-stick")));
    if rotation.cause() == RotationCause::NotExposed {
        lines.push(say!(lang, "keys-assumed-no-exposure"));
    } else if let Some(ca_drive) = ca_drive {
        let is_new = matches!(ca_drive, CaDriveState::Created(_) | CaDriveState::Missing);
        left.push(if is_new { say!(lang, "keys-carry-over") } else { say!(lang, "keys-change-root") });
        left.extend([
            say!(lang, "keys-change-mail"),
            say!(lang, "keys-change-bucket"),
            say!(lang, "keys-change-key-files"),
        ]);
    }
    let people = keys.exposed_person_ids.len();
    let nodes = &rotation.unpurged_nodes;
    let copies = describe_outdated_backups(reader, rotation);
    left.extend((people > 0).then(|| say!(lang, "keys-reset-people", count = people)));
    left.extend((!nodes.is_empty()).then(|| say!(lang, "keys-nodes-purge", nodes = nodes.join(", "))));
    left.extend((!copies.is_empty()).then(|| say!(lang, "keys-attach-outdated", copies = copies.join("; "))));
    left.extend((copies.is_empty() && !rotation.has_new_copy).then(|| say!(lang, "keys-attach-one")));
    left.extend((!rotation.has_passed_drill).then(|| say!(lang, "keys-run-drill")));
    lines.extend((!left.is_empty()).then(|| say!(lang, "keys-checklist")));
    lines.extend(left);
    if rotation.cause() != RotationCause::PaperLost {
        let is_free = may_destroy_old_recovery_key(rotation, ca_drive);
        lines.push(if is_free { say!(lang, "keys-destroy-former") } else { say!(lang, "keys-keep-former") });
    }
    lines
}

fn to_json(keys: &Keys, ca_drive: Option<&CaDriveState>) -> Object {
    let unit = |unit: &KeyHolder| {
        object! {
            node_id: u64 = unit.node_id,
            name: &str = &unit.name,
            answers: bool = unit.answers,
            has_new_root: bool = unit.has_new_root,
        }
    };
    let rotation = |rotation: &Rotation| {
        object! {
            id: String = ids::hex(&rotation.id),
            epoch: u32 = rotation.epoch,
            cause: &str = rotation_cause_labels(rotation).json_key,
            stage: &str = stage_labels(rotation).json_key,
            proposed_at: Option<String> = rfc3339_if_set(rotation.proposed_ms),
            minutes_left: u64 = rotation.minutes_left,
            ended_at: Option<String> = rfc3339_if_set(rotation.ended_ms),
            unpurged_nodes: &[String] = &rotation.unpurged_nodes,
            outdated_copies: &[String] = &rotation.outdated_copies,
            has_new_copy: bool = rotation.has_new_copy,
            has_passed_drill: bool = rotation.has_passed_drill,
            may_destroy_old_paper: bool = may_destroy_old_recovery_key(rotation, ca_drive),
        }
    };
    object! {
        epoch: u32 = keys.epoch,
        paper_made_at: Option<String> = rfc3339_if_set(keys.paper_made_ms),
        paper_checked_at: Option<String> = rfc3339_if_set(keys.paper_checked_ms),
        paper_check_due: bool = keys.paper_check_due,
        units: Vec<Object> = keys.units.iter().map(unit).collect(),
        exposed_person_ids: Vec<String> = keys.exposed_person_ids.iter().map(|id| ids::format_id(id)).collect(),
        rotation: Option<Object> = keys.rotation.as_ref().map(rotation),
    }
}

#[cfg(test)]
pub(crate) mod samples {
    //! Fixed rotations: one that waits for a manager, and one that is done while a backup disk is still outdated.

    use super::*;
    use crate::golden::{SAMPLE_TIME_MS, id, zone};
    use plantao_messages::Lang;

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
            proposed_ms: SAMPLE_TIME_MS,
            ..Rotation::default()
        };
        let units = [(1, "centro"), (2, "jardins")].map(unit).into();
        Keys { epoch: 1, paper_checked_ms: SAMPLE_TIME_MS, units, rotation: Some(rotation), ..Keys::default() }
    }

    pub(crate) fn awaiting_manager_report(lang: Lang) -> Report {
        status_report(&Formatter { lang, zone: &zone() }, &keys(RotationStage::AwaitsManager), None, &[])
    }

    pub(crate) fn finished_rotation_report(lang: Lang) -> Report {
        let mut keys = Keys { epoch: 2, exposed_person_ids: vec![id(7)], ..keys(RotationStage::Done) };
        keys.rotation = keys.rotation.map(|rotation| Rotation {
            ended_ms: SAMPLE_TIME_MS + 90_000,
            unpurged_nodes: vec!["jardins".into()],
            outdated_copies: vec!["/media/backup".into()],
            outdated: vec![OutdatedCopy { label: "/media/backup".into(), ..OutdatedCopy::default() }],
            ..rotation
        });
        status_report(
            &Formatter { lang, zone: &zone() },
            &keys,
            Some(&CaDriveState::Reencrypted("/media/autoridade".into())),
            &["servidor".into()],
        )
    }

    #[test]
    fn old_recovery_key_may_be_destroyed_only_when_nothing_needs_it() {
        let says_destroy = |rotation: Rotation, ca_drive: Option<&CaDriveState>| {
            next_steps(
                &Formatter { lang: Lang::En, zone: &crate::golden::zone() },
                &Keys::default(),
                &rotation,
                ca_drive,
            )
            .concat()
            .contains("destroy")
        };
        let stage = RotationStage::Done.into();
        let free = || Rotation { stage, has_new_copy: true, has_passed_drill: true, ..Rotation::default() };
        assert!(says_destroy(free(), None));
        assert!(!says_destroy(free(), Some(&CaDriveState::NeedsFormerRecoveryKey)));
        assert!(!says_destroy(Rotation { has_new_copy: false, ..free() }, None));
        assert!(!says_destroy(Rotation { has_passed_drill: false, ..free() }, None));
        assert!(!says_destroy(Rotation { outdated_copies: vec!["disk".into()], ..free() }, None));
        assert!(!says_destroy(Rotation { stage: RotationStage::Rewrapping.into(), ..free() }, None));
    }
}
