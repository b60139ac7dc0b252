//! The part of the test cluster that images need: nodes with chunk stores, and the commands of an upload.

use super::*;
use plantao_node_rules::clinic::images::{
    AbandonUpload, CHUNK_BYTES, ChunkEntry, ChunkWithTombstoneEpoch, CommitUpload, DropPart, ExpireIntents,
    FRAME_BYTES, ManifestPart, MediaType, NewImage, OpenUpload, PART_OF_THUMBNAIL, PutManifestPart, PutReceipts,
    RePlace, Receipt, RenewIntent, part_digest,
};
use plantao_node_rules::ops::members::RetireStore;

/// A cluster that accepts images: node 1, node 2 on the other unit's site, node 3 off-site, and node 4 on the site of node 1.
/// Each has a chunk store. Consents 1 to 3 of patients 1 to 3 cover clinical images.
pub(crate) fn image_world() -> World {
    with_stores(World::new())
}

/// Adds the nodes, stores and consents for images to a world at any format level.
pub(crate) fn with_stores(mut world: World) -> World {
    let level = rows::level(&world.rows).unwrap().map(|row| row.level);
    for (n, site, keyed) in [(2, "rj", true), (3, "cofre", false), (4, "sp", true)] {
        world.send(Command::CreateJoinToken(CreateJoinToken {
            token: tag(n),
            not_after: time(START + 9 * HOUR),
            keyed,
            voter: false,
        }));
        let node = NodeDescription { site: site.into(), ..node_description("novo") };
        world.send(Command::RedeemJoinToken(RedeemJoinToken { token: tag(n), node, level }));
    }
    for n in 1..=4 {
        assert_eq!(world.send(register_store(n, n)), confirmed(0));
    }
    for n in 1..=3 {
        assert_eq!(world.send(grant_consent(n, n, 1)), confirmed(1));
    }
    world
}

pub(crate) fn register_store(node: u8, directory: u8) -> Command {
    Command::RegisterStore(RegisterStore {
        node: NodeId(node.into()),
        incarnation: incarnation(directory),
        disk: DiskId::from_bytes([directory; 32]),
        medium: "ssd".into(),
    })
}

/// Opens an upload of two chunks, the second of one byte, for one patient.
pub(crate) fn open_upload(n: u8, image_number: u8, patient_number: u8) -> Command {
    Command::OpenUpload(OpenUpload {
        upload: upload(n),
        image: NewImage {
            image: image(image_number),
            patient: Some(patient(patient_number)),
            unit: unit(1),
            visit: None,
            consent: Some(consent(patient_number)),
            kind: "before".into(),
            media_type: MediaType::Jpeg,
            bytes: u64::from(CHUNK_BYTES) + 1,
            taken_at: time(START + i64::from(image_number) * HOUR),
            content: sealed("digest"),
            tokens: None,
        },
        placement: vec![NodeId(3), NodeId(1), NodeId(2)],
        lease_ms: 600_000,
    })
}

/// Returns the two chunks of an upload from `open_upload`.
pub(crate) fn two_chunks(first: u8, second: u8) -> Vec<ChunkEntry> {
    let entry = |n, plain| ChunkEntry { chunk: chunk(n), stored_bytes: plain + FRAME_BYTES };
    vec![entry(first, CHUNK_BYTES), entry(second, 1)]
}

pub(crate) fn put_part(n: u8, chunks: Vec<ChunkEntry>) -> Command {
    Command::PutManifestPart(PutManifestPart { upload: upload(n), part: 0, chunks })
}

pub(crate) fn receipt(n: u8, chunks: &[ChunkEntry], node: u8, directory: u8, gc_epoch: u64) -> Receipt {
    Receipt {
        upload: upload(n),
        part: 0,
        node: NodeId(node.into()),
        incarnation: incarnation(directory),
        digest: part_digest(upload(n), 0, chunks),
        gc_epoch,
    }
}

pub(crate) fn put_receipts(receipts: &[Receipt]) -> Command {
    Command::PutReceipts(PutReceipts { receipts: receipts.to_vec() })
}

pub(crate) fn commit_upload(n: u8) -> Command {
    Command::CommitUpload(CommitUpload { upload: upload(n), extracted: None, parts: vec![], receipts: vec![] })
}

/// Derives a command from random bytes, about images or anything else.
pub(crate) fn random_mixed_command(raw: [u8; 8]) -> Command {
    let [kind, a, b, c, d, ..] = raw;
    let n = 1 + a % 6;
    let chunks = two_chunks(1 + n % 2, 11);
    let node = 1 + b % 4;
    let chunk_at_epoch =
        ChunkWithTombstoneEpoch { chunk: chunk([1, 2, 11, 40][usize::from(c % 4)]), epoch: u64::from(d % 3) };
    match kind % 24 {
        0..=7 => random_command([a, b, c, d, raw[4], raw[5], raw[6], raw[7]]),
        8 | 9 => open_upload(n, 1 + a % 5, 1 + b % 3),
        10..=12 => put_part(n, chunks),
        13..=16 => put_receipts(&[receipt(n, &chunks, node, node, u64::from(d % 8 == 0))]),
        17 => commit_upload(n),
        18 => {
            commit_with_parts(n, chunks.clone(), vec![receipt(n, &chunks, 1, 1, 0), receipt(n, &chunks, node, node, 0)])
        }
        19 => Command::AbandonUpload(AbandonUpload { upload: upload(n) }),
        20 if c % 2 == 0 => Command::ExpireIntents(ExpireIntents),
        20 => Command::RenewIntent(RenewIntent { upload: upload(n), lease_ms: 600_000 }),
        21 => Command::DropPart(DropPart { upload: upload(n), part: 0 }),
        22 if c % 2 == 0 => register_store(node, 1 + d % 12),
        22 => Command::RePlace(RePlace { upload: upload(n), placement: vec![NodeId(1), NodeId(node.into())] }),
        23 if c % 2 == 0 => {
            Command::PutTombstones(PutTombstones { node: NodeId(node.into()), chunks: vec![chunk_at_epoch] })
        }
        _ => Command::FinishGc(FinishGc { node: NodeId(node.into()), chunks: vec![chunk_at_epoch] }),
    }
}

/// Returns a commit that carries its own chunk list and receipts.
pub(crate) fn commit_with_parts(n: u8, chunks: Vec<ChunkEntry>, receipts: Vec<Receipt>) -> Command {
    Command::CommitUpload(CommitUpload {
        upload: upload(n),
        extracted: None,
        parts: vec![ManifestPart { part: 0, chunks }],
        receipts,
    })
}

/// Returns one sample of every image command, in an order in which each succeeds after [`image_world`].
pub(crate) fn image_samples() -> Vec<Command> {
    let (chunks, other, last) = (two_chunks(1, 2), two_chunks(3, 4), two_chunks(17, 18));
    let thumbnail = vec![ChunkEntry { chunk: chunk(9), stored_bytes: 5000 }];
    let of_thumbnail = |node| Receipt {
        part: PART_OF_THUMBNAIL,
        digest: part_digest(upload(1), PART_OF_THUMBNAIL, &thumbnail),
        ..receipt(1, &chunks, node, node, 0)
    };
    vec![
        register_store(4, 44),
        Command::RetireStore(RetireStore { node: NodeId(4), incarnation: incarnation(44) }),
        open_upload(1, 1, 1),
        Command::RenewIntent(RenewIntent { upload: upload(1), lease_ms: 900_000 }),
        put_part(1, chunks.clone()),
        Command::PutManifestPart(PutManifestPart {
            upload: upload(1),
            part: PART_OF_THUMBNAIL,
            chunks: thumbnail.clone(),
        }),
        put_receipts(&[receipt(1, &chunks, 1, 1, 0), receipt(1, &chunks, 2, 2, 0), of_thumbnail(1), of_thumbnail(2)]),
        Command::CommitUpload(CommitUpload {
            upload: upload(1),
            extracted: Some(sealed("found")),
            parts: vec![],
            receipts: vec![],
        }),
        Command::RePlace(RePlace { upload: upload(1), placement: vec![NodeId(1), NodeId(2)] }),
        open_upload(2, 2, 2),
        put_part(2, other.clone()),
        put_receipts(&[receipt(2, &other, 1, 1, 0)]),
        Command::AbandonUpload(AbandonUpload { upload: upload(2) }),
        Command::DropPart(DropPart { upload: upload(2), part: 0 }),
        Command::PutTombstones(PutTombstones {
            node: NodeId(2),
            chunks: vec![ChunkWithTombstoneEpoch { chunk: chunk(7), epoch: 0 }],
        }),
        Command::FinishGc(FinishGc {
            node: NodeId(2),
            chunks: vec![ChunkWithTombstoneEpoch { chunk: chunk(7), epoch: 2 }],
        }),
        open_upload(3, 3, 3),
        put_part(3, two_chunks(5, 6)),
        put_receipts(&[receipt(3, &two_chunks(5, 6), 1, 1, 2)]),
        Command::AbandonUpload(AbandonUpload { upload: upload(3) }),
        open_upload(4, 4, 3),
        Command::ExpireIntents(ExpireIntents),
        commit_with_parts(4, last.clone(), vec![receipt(4, &last, 1, 1, 2), receipt(4, &last, 2, 2, 2)]),
        open_upload(5, 5, 2),
    ]
}
