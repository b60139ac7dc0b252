//! The backup features of format level 6: complete snapshots, deleted packs, and copies that are named, short or stolen.

use super::*;
use crate::security::erasure::clinic_at;
use plantao_node_rules::ops::backup::{
    CopyContent, CopyEvent, CopyKind, CopyMedium, GiveUpChunks, NoteCopy, ReportCopy,
};
use plantao_node_rules::security::privacy::{DeclareStolen, KeyHolder};

fn unreported_snapshot(serial: u16) -> Command {
    let file = StoreBackupFile { flaw: Some(SnapshotFlaw::Unreported), ..store_at(Snapshot, serial, 100, 1, 1) };
    Command::StoreBackupFile(Box::new(file))
}

fn report_complete(serial: u16) -> Command {
    Command::ReportBackupComplete(ReportBackupComplete { computer: NAME.into(), snapshot: file_name(Snapshot, serial) })
}

fn report_failed_snapshot(serial: u16) -> Command {
    Command::ReportBackupFailure(ReportBackupFailure {
        computer: NAME.into(),
        snapshot: Some(file_name(Snapshot, serial)),
    })
}

fn disk_copy_id() -> CopyId {
    CopyId::from_bytes(id(0x1c, 1))
}

fn back_up(name: Option<&str>) -> Command {
    let period = Interval { start: time(START), end: time(START + 1) };
    let content = CopyContent { location: "/media/backup".into(), period, bytes: 1, missing_chunks: 0 };
    let (mount_point, volume, folder) = Default::default();
    let (name, recovery_key_number) = (name.map(str::to_owned), name.map(|_| 1));
    let medium = CopyMedium {
        kind: CopyKind::Disk,
        mount_point,
        volume,
        folder,
        connection: 0,
        oldest_keys_at: None,
        name,
        recovery_key_number,
    };
    Command::ReportCopy(ReportCopy {
        copy: disk_copy_id(),
        event: CopyEvent::BackedUp(content, medium),
        is_unattended: false,
    })
}

pub(crate) fn samples() -> Vec<Command> {
    vec![
        add_computer(NAME, id(18, 1)),
        unreported_snapshot(1),
        report_complete(1),
        store_file(Snapshot, 2),
        report_failed_snapshot(2),
        back_up(Some("Azul")),
        Command::NoteCopy(NoteCopy { copy: disk_copy_id(), content: None }),
        Command::DeclareStolen(DeclareStolen(KeyHolder::Copy(disk_copy_id()))),
        Command::GiveUpChunks(GiveUpChunks(vec![ChunkId::from_bytes(bytes_of(9))])),
    ]
}

fn world_at_level(level: u32) -> World {
    let mut world = clinic_at(level);
    send_all(&mut world, [add_computer(NAME, id(18, 1))]);
    world
}

pub(crate) fn installation_samples() -> (World, Vec<Command>) {
    let note = |installation| Command::NoteInstallation(NoteInstallation { computer: NAME.into(), installation });
    (world_at_level(8), vec![note(Some(7)), note(None)])
}

#[test]
fn second_writer_warning_lasts_until_a_new_installation_or_account_renewal() {
    let ((mut world, commands), state) =
        (installation_samples(), |row: ComputerRow| (row.installation, row.second_writer_at.is_some()));
    assert_eq!(world_at_level(7).send(commands[0].clone()), rejected(Rejection::LevelTooLow { needs: 8, level: 7 }));
    send_all(&mut world, commands.clone());
    assert_eq!(state(computer_row(&world)), (Some(7), true));
    send_all(&mut world, [commands[0].clone()]);
    assert_eq!(state(computer_row(&world)), (Some(7), false));
    send_all(&mut world, [commands[1].clone(), renew_account(2, 1)]);
    assert_eq!(state(computer_row(&world)), (None, false));
}

#[test]
fn snapshot_reports_need_level_6() {
    let mut world = world_at_level(5);
    send_all(&mut world, [store_file(Snapshot, 2)]);
    for command in [1, 2, 4, 5, 7, 8].map(|at| samples().swap_remove(at)) {
        assert!(matches!(world.send(command.clone()), Outcome::Rejected(_)), "{command:?}");
    }
    send_all(&mut clinic_at(6), samples());
}

#[test]
fn only_a_complete_snapshot_is_protected_and_pruning_keeps_the_last_one() {
    let mut world = world_at_level(6);
    store_and_copy(&mut world, &[(Snapshot, 1)]);
    let whole = backup_status(&world).last_protected;
    send_all(
        &mut world,
        [
            unreported_snapshot(2),
            second_site_receipt(2),
            store_file(Snapshot, 3),
            report_failed_snapshot(3),
            second_site_receipt(3),
            note_copied(),
        ],
    );
    assert!(
        whole.is_some() && backup_status(&world).last_protected == whole && backup_status(&world).last_backup > whole
    );
    let complete = |world: &World| {
        Vec::from_iter(snapshots(&world.rows, &computer_row(world), None).unwrap().iter().map(|it| it.is_complete))
    };
    assert_eq!(complete(&world), [false, false, true]);

    send_all(&mut world, [allow_pruning(PRUNING_MS_MAX)]);
    assert_eq!(rows::sensitive_changes(&world.rows, 1).unwrap()[0].kind, SensitiveKind::PruningAllowed);
    assert_eq!(world.send(delete_file(Snapshot, 1)), rejected(Rejection::AppendOnly));
    world.send(report_complete(3));
    send_all(&mut world, [report_complete(2), delete_file(Snapshot, 1)]);
    assert_eq!(
        (complete(&world), computer_row(&world).failed_at),
        (vec![false, true], None),
        "no report mends a failed run"
    );
}

#[test]
fn refused_deletion_ends_the_pruning_permission_and_undeletes_its_files() {
    let mut world = world_at_level(7);
    store_and_copy(&mut world, &[(Pack, 1), (Index, 2), (Snapshot, 3)]);
    send_all(&mut world, [set_quota(1 << 30), allow_pruning(PRUNING_MS_MAX)]);
    (10..310).for_each(|serial| send_all(&mut world, [unreported_snapshot(serial), delete_file(Snapshot, serial)]));
    for command in [delete_file(Snapshot, 3), delete_file(Index, 2), delete_file(Pack, 1)] {
        assert_eq!(world.send(command), rejected(Rejection::AppendOnly));
    }
    assert_eq!(computer_row(&world).deleted_files, 44, "one entry brings back 256");
    send_all(&mut world, [expire_files()]);
    assert_eq!((computer_row(&world).deleted_files, backup_status(&world).state), (0, ComputerBackupState::Protected));
}

#[test]
fn a_backup_that_an_earlier_version_may_have_pruned_is_not_protected() {
    let mut world = world_at_level(6);
    store_and_copy(&mut world, &[(Pack, 1), (Index, 2), (Snapshot, 3)]);
    send_all(
        &mut world,
        [unreported_snapshot(4), allow_pruning(PRUNING_MS_MAX), delete_file(Index, 2), delete_file(Pack, 1)],
    );
    assert_eq!(backup_status(&world).state, ComputerBackupState::NeedsRepair);
    send_all(&mut world, [restore_deleted(START)]);
    assert_eq!(backup_status(&world).state, ComputerBackupState::Protected);
}

#[test]
fn below_level_6_a_failure_marks_only_its_own_runs_snapshot_incomplete() {
    let mut world = world_at_level(5);
    store_and_copy(&mut world, &[(Snapshot, 1)]);
    let mut next_night = world.clone();
    next_night.now += DAY;
    [&mut world, &mut next_night].into_iter().for_each(|world| send_all(world, [report_failure()]));
    assert_eq!(
        [backup_status(&world).state, backup_status(&next_night).state],
        [ComputerBackupState::NoBackup, ComputerBackupState::Protected]
    );
}

#[test]
fn deleting_a_pack_that_an_index_still_names_leaves_nothing_protected() {
    let mut world = world_at_level(6);
    store_and_copy(&mut world, &[(Pack, 1), (Index, 2), (Snapshot, 3), (Pack, 4)]);
    send_all(&mut world, [allow_pruning(PRUNING_MS_MAX), delete_file(Pack, 4)]);
    assert_eq!(backup_status(&world).state, ComputerBackupState::Protected, "no index names that pack");
    let mut pruned = world.clone();
    send_all(&mut pruned, [delete_file(Index, 2), delete_file(Pack, 1)]);
    send_all(&mut world, [delete_file(Pack, 1)]);
    assert_eq!(
        [backup_status(&pruned).state, backup_status(&world).state],
        [ComputerBackupState::Protected, ComputerBackupState::NeedsRepair]
    );
    send_all(&mut world, [restore_deleted(START)]);
    assert_eq!(backup_status(&world).state, ComputerBackupState::Protected);
}

#[test]
fn key_file_of_an_interrupted_restic_init_stays_hidden() {
    let mut world = world_at_level(6);
    send_all(&mut world, [store_file(Key, 1)]);
    assert_eq!(first_visible_restic_key(&world.rows, &computer_row(&world)).unwrap(), u64::MAX);
    send_all(&mut world, [store_file(Key, 2), store_file(Config, 3)]);
    assert_eq!(first_visible_restic_key(&world.rows, &computer_row(&world)).unwrap(), 1);
}

#[test]
fn backup_disk_in_use_keeps_its_name_and_cannot_be_declared_stolen() {
    let mut world = clinic_at(6);
    send_all(&mut world, [back_up(Some("Azul")), back_up(None)]);
    assert!(rows::archive_copies(&world.rows).unwrap()[0].1.label(disk_copy_id()).starts_with("Azul (1c"));
    let stolen = Command::DeclareStolen(DeclareStolen(KeyHolder::Copy(disk_copy_id())));
    assert_eq!(world.send(stolen), rejected(Rejection::StillAMember));
}
