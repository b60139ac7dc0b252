//! Each kind of row declares what an erasure does to it. This test erases every patient after each step of each sample scenario,
//! works out from the rows what happened to each kind, and compares that with the declaration.

use super::*;
use crate::formats::row_kinds::sample_worlds;
use minicbor::data::Type;
use plantao_node_rules::clinic::images::{ChunkWithTombstoneEpoch, DropPart, FinishGc};
use plantao_node_rules::rows::{OnErasure, ROW_KINDS, RowKind, WrappedKey, prefix};
use std::collections::BTreeMap;

/// The observed effects of erasures on the rows of one kind.
#[derive(Default, Debug)]
struct ErasureEffects {
    /// A row that belongs to no patient was added, changed or deleted. The other fields are about patients' rows.
    other_changed: bool,
    deleted: bool,
    deleted_later: bool,
    rewritten: bool,
    kept: bool,
    sealed_content_left: bool,
}

impl ErasureEffects {
    fn observed_treatment(&self) -> OnErasure {
        let stays = self.kept || self.rewritten;
        match self {
            Self { sealed_content_left: true, .. } => OnErasure::KeptSealed,
            _ if stays && (self.deleted || self.deleted_later) => OnErasure::PartlyDeleted,
            Self { kept: true, .. } => OnErasure::Kept,
            Self { rewritten: true, .. } => OnErasure::Stub,
            Self { deleted_later: true, .. } => OnErasure::DeletedLater,
            Self { deleted: true, .. } => OnErasure::Deleted,
            Self { other_changed: true, .. } => OnErasure::Updated,
            _ => OnErasure::Untouched,
        }
    }
}

#[test]
fn erasure_treats_each_row_kind_as_declared() {
    let mut observed = BTreeMap::new();
    for world in sample_worlds() {
        observe_erasure(world, &mut observed);
    }
    let wrong = ROW_KINDS.iter().filter_map(|kind| {
        let (declared, found) = (kind.on_erasure, observed.get(&kind.to_string()));
        let treatment = found.map(ErasureEffects::observed_treatment);
        (treatment != Some(declared)).then(|| format!("{kind} declares {declared:?}, but is {treatment:?}: {found:?}"))
    });
    let wrong: Vec<String> = wrong.collect();
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}

/// Erases through a verified erasure list, because no retention period, hold or pending item blocks that.
fn observe_erasure(mut world: World, observed: &mut BTreeMap<String, ErasureEffects>) {
    let patients: Vec<PatientId> = ids_under_prefix(&world, prefix::PATIENT).map(PatientId::from_bytes).collect();
    let keys = patients.iter().map(|id| (*id, rows::data_key(&world.rows, KeyOwner::Patient(*id)).unwrap().unwrap()));
    let line =
        |(id, key): (_, WrappedKey)| ErasureListEntry { key: key.key_id, at: time(world.now + 1), patient: Some(id) };
    let lines: Vec<ErasureListEntry> = keys.filter(|(_, key)| !key.is_erased()).map(line).collect();
    if lines.is_empty() {
        return;
    }
    let level = ops::upgrade::LevelRow {
        level: ops::upgrade::LEVEL_NEWEST,
        raised_at: time(START),
        by: actor(1),
        reason: String::new(),
    };
    world.rows.write(&Changes::from([(rows::level_key(), Some(codec::encode_row(&level)))]));
    let mut theirs = objects_of_patients(&world);
    theirs.extend(lines.iter().map(|line| *line.patient.unwrap().as_bytes()));

    let before = world.rows.rows().clone();
    send_all(&mut world, [Command::LoadErasureList(LoadErasureList { entries: lines, is_verified: true })]);
    let number = rows::privacy_head(&world.rows).unwrap().last_number;
    sweep_until_done(&mut world, number);
    let swept = world.rows.rows().clone();
    clean_up_after_sweep(&mut world);
    let last = world.rows.rows();

    for (key, value) in before.iter().chain(swept.iter().filter(|(key, value)| before.get(*key) != Some(value))) {
        let effects = observed.entry(RowKind::for_key(key).unwrap().to_string()).or_default();
        if !theirs.iter().any(|id| row_mentions_id(key, value, id)) {
            effects.other_changed |= before.get(key) != swept.get(key);
            continue;
        }
        match last.get(key) {
            None if swept.contains_key(key) => effects.deleted_later = true,
            None => effects.deleted = true,
            Some(left) if has_sealed_content(left) => effects.sealed_content_left = true,
            Some(left) if before.get(key).is_some_and(|old| old != left) => effects.rewritten = true,
            Some(_) => effects.kept = true,
        }
    }
}

/// The ids of the rows `first | id`.
fn ids_under_prefix(world: &World, first: u8) -> impl Iterator<Item = [u8; 16]> {
    world.rows.rows().keys().filter(move |key| key[0] == first).map(|key| key[1..].try_into().unwrap())
}

fn objects_of_patients(world: &World) -> Vec<[u8; 16]> {
    let mut objects = Vec::new();
    for first in [prefix::APPOINTMENT, prefix::RECORD, prefix::CONSENT] {
        objects.extend(ids_under_prefix(world, first));
    }
    for id in ids_under_prefix(world, prefix::UPLOAD) {
        let row = rows::upload(&world.rows, UploadId::from_bytes(id)).unwrap().unwrap();
        if row.patient.is_some() {
            objects.extend([id, *row.image.as_bytes()]);
        }
    }
    let items = rows::pending_items(&world.rows, None, None, 100).unwrap();
    objects.extend(items.iter().filter(|item| item.patient.is_some()).map(|item| *item.id.as_bytes()));
    objects
}

pub(super) fn row_mentions_id(key: &[u8], value: &[u8], id: &[u8; 16]) -> bool {
    [key, value].iter().any(|bytes| bytes.windows(16).any(|window| window == id))
}

/// In the samples, encrypted contents are byte strings of plain words, while ids and digests contain control characters.
fn has_sealed_content(value: &[u8]) -> bool {
    let is_words = |text: &str| !["", "erased"].contains(&text) && !text.contains(char::is_control);
    let mut decoder = minicbor::Decoder::new(value.get(1..).unwrap_or_default());
    let mut has_words = false;
    while let Ok(next) = decoder.datatype() {
        match next {
            Type::Bytes => has_words |= str::from_utf8(decoder.bytes().unwrap()).is_ok_and(is_words),
            Type::Array => _ = decoder.array().unwrap(),
            Type::Map => _ = decoder.map().unwrap(),
            _ => decoder.skip().unwrap(),
        }
    }
    has_words
}

/// Does what nodes do after a sweep: deletes the chunks of erased patients, and lets stored outcomes expire.
pub(super) fn clean_up_after_sweep(world: &mut World) {
    for (upload, row) in rows::closed_uploads(&world.rows, 100).unwrap() {
        if row.patient.is_some_and(|patient| rows::is_erased(&world.rows, patient).unwrap()) {
            let parts = rows::parts(&world.rows, upload, None, 100).unwrap();
            send_all(world, parts.into_iter().map(|(part, _)| Command::DropPart(DropPart { upload, part })));
        }
    }
    for (chunk, row) in rows::tombstones(&world.rows, None, 100).unwrap() {
        let chunks = vec![ChunkWithTombstoneEpoch { chunk, epoch: row.epoch }];
        send_all(
            world,
            row.waiting.iter().map(|store| Command::FinishGc(FinishGc { node: store.node, chunks: chunks.clone() })),
        );
    }
    world.now += DAY;
    for _ in 0..ids_under_prefix(world, prefix::OUTCOME).count().div_ceil(64) {
        // Every 32nd entry deletes 64 old stored outcomes, whatever its command.
        world.index += 31 - world.index % 32;
        world.send(Command::Sweep(Sweep(0)));
    }
}
