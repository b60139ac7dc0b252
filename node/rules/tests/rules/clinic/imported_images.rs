//! Images that an import brings without a consent: when they are accepted, and when reading them is blocked.

use crate::clinic::documents::world_with_stores;
use crate::world::*;
use plantao_node_rules::clinic::consents::{GrantConsent, NoteObjection, RevokeConsent};
use plantao_node_rules::clinic::images::{MediaType, OpenUpload, file_read_rejection, gc_epoch};
use plantao_node_rules::clinic::imports::{BeginUndo, ImportAction, NoteImport};
use plantao_node_rules::rows::Purpose;
use plantao_node_rules::*;

const IMPORT: ImportId = ImportId::from_bytes([1; 16]);
const LATER_IMPORT: ImportId = ImportId::from_bytes([2; 16]);

/// One program sends everything, because only the actor that announced an import may write in it.
fn send_as_program(world: &mut World, command: Command) -> Outcome {
    world.send_as(
        Actor { role: Role::Integration, unit: None, id: ActorId::from_bytes([7; 16]), via_program: None },
        command,
    )
}

#[track_caller]
fn send_all(world: &mut World, command: Command) {
    let outcome = send_as_program(world, command);
    assert!(matches!(outcome, Outcome::Confirmed { changed: true, .. }), "{outcome:?}");
}

/// Patient 1 has consent 1, to treatment and to clinical images.
fn world_with_import() -> World {
    let mut world = world_with_stores();
    for import in [IMPORT, LATER_IMPORT] {
        let source = String::new();
        let note = NoteImport {
            import,
            source,
            is_update: false,
            exported_at: None,
            every_ms: None,
            is_finished: false,
            problems: 0,
        };
        send_all(&mut world, Command::NoteImport(note));
    }
    world
}

fn open_image_upload(n: u8) -> Command {
    let mut command = open_upload(n, n, 1);
    if let Command::OpenUpload(OpenUpload { image, .. }) = &mut command {
        image.consent = None;
    }
    command
}

/// Runs an upload up to, but not including, its commit.
fn upload_in_import(world: &mut World, n: u8) {
    send_all(world, open_image_upload(n).wrap_if_import_write(Some(IMPORT)));
    let (chunks, epoch) = (two_chunks(n, 100 + n), gc_epoch(&world.rows).unwrap());
    world.send(put_part(n, chunks.clone()));
    world.send(put_receipts(&[1, 2].map(|node| receipt(n, &chunks, node, node, epoch))));
}

/// Returns a world in which image 1 is stored.
fn world_with_photograph() -> World {
    let mut world = world_with_import();
    upload_in_import(&mut world, 1);
    send_all(&mut world, commit_upload(1));
    world
}

fn is_read_blocked(world: &World) -> bool {
    let row = rows::image(&world.rows, image(1)).unwrap().unwrap();
    file_read_rejection(&world.rows, &row, time(world.now + HOUR)).unwrap().is_some()
}

fn revoke_consent(n: u8) -> Command {
    Command::RevokeConsent(RevokeConsent { consent: consent(n), seen_version: 1, reason: sealed("") })
}

fn note_objection(patient_number: u8) -> Command {
    Command::NoteObjection(NoteObjection { patient: patient(patient_number), unit: unit(1) })
}

#[test]
fn only_an_import_stores_an_image_without_a_consent() {
    let mut world = world_with_photograph();
    assert!(!is_read_blocked(&world));
    assert_eq!(
        send_as_program(&mut world, open_image_upload(2)),
        rejected(Rejection::Invalid { field: model::outcome::Field::Id })
    );
}

#[test]
fn revocation_or_objection_of_any_registration_blocks_the_upload() {
    for refusal in [revoke_consent(1), revoke_consent(9), note_objection(1), note_objection(9)] {
        let mut world = world_with_import();
        send_all(&mut world, register_patient(9, 1, vec![model::limits::NO_TOKEN]));
        send_all(&mut world, grant_consent(9, 9, 1));
        let merge = clinic::patients::MergePatients { duplicate: patient(9), main: patient(1), undo: false };
        assert!(matches!(world.send(Command::MergePatients(merge)), Outcome::Confirmed { .. }));
        upload_in_import(&mut world, 1);
        send_all(&mut world, refusal);
        assert_eq!(send_as_program(&mut world, commit_upload(1)), rejected(Rejection::NoImageConsent));
        assert_eq!(
            send_as_program(&mut world, open_image_upload(2).wrap_if_import_write(Some(IMPORT))),
            rejected(Rejection::NoImageConsent)
        );
    }
}

#[test]
fn revoked_image_consent_blocks_the_image_until_there_is_another() {
    let mut world = world_with_photograph();
    send_all(&mut world, revoke_consent(1));
    assert!(is_read_blocked(&world));
    send_all(&mut world, grant_consent(9, 1, 1));
    assert!(!is_read_blocked(&world));
}

#[test]
fn objection_blocks_the_image_and_an_unrelated_revocation_does_not() {
    let mut world = world_with_photograph();
    world.now = START + 2_000 * HOUR;
    let mut marketing = grant_consent(8, 1, 1);
    if let Command::GrantConsent(GrantConsent { purposes, .. }) = &mut marketing {
        *purposes = vec![Purpose::Marketing];
    }
    send_all(&mut world, marketing);
    send_all(&mut world, revoke_consent(8));
    assert!(!is_read_blocked(&world), "consent 1 has only run out");
    send_all(&mut world, note_objection(1));
    assert!(is_read_blocked(&world));
}

#[test]
fn consent_revoked_by_an_undo_does_not_count_as_the_patients_refusal() {
    let mut world = world_with_photograph();
    world.now = START + 2_000 * HOUR;
    send_all(&mut world, grant_consent(9, 1, 1).wrap_if_import_write(Some(LATER_IMPORT)));
    send_all(&mut world, Command::BeginUndo(BeginUndo(LATER_IMPORT)));
    send_all(&mut world, revoke_consent(9).wrap_in_import(LATER_IMPORT, ImportAction::Undo));
    assert!(!is_read_blocked(&world));
    send_all(&mut world, open_image_upload(2).wrap_if_import_write(Some(IMPORT)));
}

#[test]
fn tiff_and_bmp_need_level_5() {
    for media_type in [MediaType::Tiff, MediaType::Bmp] {
        let mut command = open_upload(1, 1, 1);
        if let Command::OpenUpload(OpenUpload { image, .. }) = &mut command {
            image.media_type = media_type;
        }
        assert!(matches!(with_stores(World::at_level(4)).send(command.clone()), Outcome::Rejected { .. }));
        assert_eq!(world_with_stores().send(command), confirmed(0));
    }
}
