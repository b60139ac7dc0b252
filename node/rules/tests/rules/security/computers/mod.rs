//! Computers and their restic repositories: permissions, repairs, and the handover of passwords.

pub(crate) mod complete;
pub(crate) mod model;

use crate::formats::encoding::{check_row, golden_text, print_rows};
use crate::security::erasure::{clinic, manager, send_all};
use crate::world::*;
use FileKind::{Config, Index, Key, Lock, Pack, Snapshot};
use plantao_node_rules::clinic::images::{
    AbandonUpload, ChunkEntry, ChunkHolders, DropPart, FRAME_BYTES, OpenUpload, Receipt, ResticFileUpload, part_digest,
};
use plantao_node_rules::model::outcome::{Field, ObjectKind};
use plantao_node_rules::ops::notices::SensitiveKind;
use plantao_node_rules::rows::prefix;
use plantao_node_rules::security::computers::{rows as repositories, *};
use plantao_node_rules::{rows, *};
use std::collections::BTreeSet;

const DAY: i64 = 24 * HOUR;
const NAME: &str = "caixa";
const QUOTA_BYTES: u64 = 8 << 20;
/// Leaves out node 4, which shares the site of node 1.
const PLACEMENT: [u8; 3] = [1, 2, 3];

fn account(version: u32, epoch: u32) -> BackupAccount {
    BackupAccount { version, epoch, digest: tag(7), secrets: sealed("passwords") }
}

fn add_computer(name: &str, id: [u8; 16]) -> Command {
    Command::AddComputer(AddComputer {
        computer: name.into(),
        id: ComputerId::from_bytes(id),
        unit: unit(1),
        account: account(1, 1),
        quota_bytes: QUOTA_BYTES,
        interval_ms: DAY.unsigned_abs(),
    })
}

/// The tests give each file a serial, from which they derive its name, its upload and its only chunk.
fn file_name(kind: FileKind, serial: u16) -> FileName {
    FileName { kind, sha256: if kind == Config { [0; 32] } else { bytes_of(serial) } }
}

fn bytes_of<const N: usize>(serial: u16) -> [u8; N] {
    let mut bytes = [0xf1; N];
    bytes[N - 2..].copy_from_slice(&serial.to_be_bytes());
    bytes
}

fn upload_of(serial: u16) -> UploadId {
    UploadId::from_bytes(bytes_of(serial))
}

fn chunks_of(serial: u16, bytes: u32) -> Vec<ChunkEntry> {
    vec![ChunkEntry { chunk: ChunkId::from_bytes(bytes_of(serial)), stored_bytes: bytes + FRAME_BYTES }]
}

fn receipt_of(serial: u16, bytes: u32, node: u8, directory: u8) -> Receipt {
    let (upload, node) = (upload_of(serial), NodeId(node.into()));
    let digest = part_digest(upload, 0, &chunks_of(serial, bytes));
    Receipt { upload, part: 0, node, incarnation: incarnation(directory), digest, gc_epoch: 0 }
}

/// `node` received the file into its chunk directory `directory`.
fn store_at(kind: FileKind, serial: u16, bytes: u32, node: u8, directory: u8) -> StoreBackupFile {
    let content = if kind.is_small() {
        NewFileContent::Small(sealed("small"))
    } else {
        NewFileContent::Chunks(ResticFileUpload {
            upload: upload_of(serial),
            chunks: chunks_of(serial, bytes),
            placement: PLACEMENT.map(|node| NodeId(node.into())).into(),
            receipt: receipt_of(serial, bytes, node, directory),
        })
    };
    StoreBackupFile { computer: NAME.into(), file: file_name(kind, serial), bytes: bytes.into(), content, flaw: None }
}

/// Node 1 receives a file of 100 bytes.
fn store_file(kind: FileKind, serial: u16) -> Command {
    Command::StoreBackupFile(Box::new(store_at(kind, serial, 100, 1, 1)))
}

/// The other unit's node reports that it has fetched the file with this serial.
fn second_site_receipt(serial: u16) -> Command {
    put_receipts(&[receipt_of(serial, 100, 2, 2)])
}

fn delete_file(kind: FileKind, serial: u16) -> Command {
    Command::DeleteBackupFile(DeleteBackupFile { computer: NAME.into(), file: file_name(kind, serial) })
}

pub(crate) fn allow_pruning(for_ms: u32) -> Command {
    Command::AllowPruning(AllowPruning { computer: NAME.into(), for_ms })
}

fn restore_deleted(since: i64) -> Command {
    Command::RestoreDeleted(RestoreDeleted { computer: NAME.into(), since: time(since) })
}

fn expire_files() -> Command {
    Command::ExpireBackupFiles(ExpireBackupFiles { computer: NAME.into() })
}

fn note_copied() -> Command {
    Command::NoteBackupCopied(NoteBackupCopied { computer: NAME.into() })
}

fn note_lost(numbers: Vec<u64>) -> Command {
    Command::NoteBackupLost(NoteBackupLost { computer: NAME.into(), numbers })
}

fn set_quota(bytes: u64) -> Command {
    Command::ChangeComputer(ChangeComputer { computer: NAME.into(), quota_bytes: Some(bytes), interval_ms: None })
}

fn renew_account(version: u32, epoch: u32) -> Command {
    Command::RenewAccount(RenewAccount { computer: NAME.into(), account: account(version, epoch) })
}

fn remove_computer() -> Command {
    Command::RemoveComputer(RemoveComputer { computer: NAME.into() })
}

fn report_failure() -> Command {
    Command::ReportBackupFailure(ReportBackupFailure { computer: NAME.into(), snapshot: None })
}

pub(crate) fn request_handover() -> Command {
    Command::AskHandover(AskHandover { computer: NAME.into() })
}

pub(crate) fn confirm_handover(number: u32) -> Command {
    Command::DecideHandover(DecideHandover { computer: NAME.into(), number, is_confirmed: true })
}

fn decline_handover(number: u32) -> Command {
    Command::DecideHandover(DecideHandover { computer: NAME.into(), number, is_confirmed: false })
}

fn collect_trial_secrets() -> Command {
    Command::CollectSecrets(CollectSecrets { computer: NAME.into(), is_trial: true })
}

fn collect_secrets() -> Command {
    Command::CollectSecrets(CollectSecrets { computer: NAME.into(), is_trial: false })
}

fn note_server(address: &str, ca_pem: &str) -> Command {
    Command::NoteBackupServer(NoteBackupServer(ResticServerRow { address: address.into(), ca_pem: ca_pem.into() }))
}

/// A [`clinic`] with the computer [`NAME`], whose repository is empty.
pub(crate) fn world_with_computer() -> World {
    let mut world = clinic();
    send_all(&mut world, [add_computer(NAME, id(18, 1))]);
    world
}

pub(crate) fn computer_row(world: &World) -> ComputerRow {
    repositories::computer(&world.rows, NAME).unwrap().unwrap()
}

fn backup_status(world: &World) -> BackupStatus {
    BackupStatus::compute(&world.rows, &ChunkHolders::read(&world.rows).unwrap(), &computer_row(world), time(world.now))
        .unwrap()
}

/// Stores these files, which take the next numbers, and copies them to a second site.
fn store_and_copy(world: &mut World, files: &[(FileKind, u16)]) {
    send_all(
        world,
        files
            .iter()
            .flat_map(|&(kind, serial)| [store_file(kind, serial), second_site_receipt(serial)])
            .chain([note_copied()]),
    );
}

#[track_caller]
fn assert_refused(world: &mut World, actor: Actor, command: Command, refusal: Rejection) {
    let before = world.object_rows();
    assert_eq!(world.send_as(actor, command.clone()), rejected(refusal), "{command:?}");
    assert!(world.object_rows() == before, "a refusal changed rows: {command:?}");
}

#[test]
fn a_snapshot_is_protected_once_every_earlier_file_is_on_a_second_site() {
    let mut world = world_with_computer();
    assert_eq!(backup_status(&world).state, ComputerBackupState::NoBackup);
    send_all(&mut world, [store_file(Pack, 1), store_file(Snapshot, 2)]);
    let arrived = Some(time(world.now));
    // Node 4 shares the site of node 1.
    send_all(&mut world, [second_site_receipt(2), put_receipts(&[receipt_of(1, 100, 4, 4)])]);
    assert_eq!(world.send(note_copied()), unchanged(0));
    let BackupStatus { state, last_backup, last_protected, waiting_bytes, .. } = backup_status(&world);
    assert_eq!(
        (state, last_backup, last_protected, waiting_bytes),
        (ComputerBackupState::OnlyInUnit, arrived, None, 200)
    );

    send_all(&mut world, [second_site_receipt(1), note_copied()]);
    let BackupStatus { state, last_protected, waiting_bytes, .. } = backup_status(&world);
    assert_eq!((state, last_protected, waiting_bytes), (ComputerBackupState::Protected, arrived, 0));
    world.now += 36 * HOUR - 10_000;
    assert!(!backup_status(&world).is_late);
    world.now += 10_000;
    assert!(backup_status(&world).is_late, "one and a half periods after the snapshot");
}

#[test]
fn after_a_loss_only_snapshots_that_follow_the_repair_are_protected() {
    let mut world = world_with_computer();
    send_all(&mut world, [store_file(Pack, 1), note_lost(vec![0])]);
    // The backup that lost its pack continues, and its index names that pack.
    store_and_copy(&mut world, &[(Index, 2), (Snapshot, 3)]);
    assert_eq!(
        (backup_status(&world).state, backup_status(&world).last_protected),
        (ComputerBackupState::NeedsRepair, None)
    );

    // The timer runs before the operator reaches the computer, so this snapshot relies on the old index too.
    send_all(&mut world, [allow_pruning(PRUNING_MS_MAX)]);
    store_and_copy(&mut world, &[(Snapshot, 4), (Index, 5)]);
    send_all(&mut world, [delete_file(Index, 2)]);
    assert_eq!(backup_status(&world).state, ComputerBackupState::NoBackup);
    store_and_copy(&mut world, &[(Snapshot, 6)]);
    assert_eq!(backup_status(&world).state, ComputerBackupState::Protected);

    send_all(&mut world, [restore_deleted(START)]);
    assert_eq!(backup_status(&world).state, ComputerBackupState::NeedsRepair, "the old index is back");
}

#[test]
fn a_deleted_file_stays_for_30_days_from_its_deletion_however_old_it_is() {
    let mut world = world_with_computer();
    send_all(&mut world, [store_file(Pack, 1)]);
    world.now += 400 * DAY;
    send_all(&mut world, [allow_pruning(PRUNING_MS_MAX), delete_file(Pack, 1)]);
    let mut later = world.clone();
    // Each command comes a second after the one before.
    world.now += 30 * DAY - 2_001;
    assert_eq!(world.send(expire_files()), unchanged(0));
    assert_eq!(world.send(restore_deleted(START)), confirmed(1));

    later.now += 30 * DAY - 1_000;
    assert_eq!(later.clone().send(restore_deleted(START)), confirmed(0), "it only ends the hour");
    send_all(&mut later, [expire_files()]);
    assert_eq!(computer_row(&later).used_bytes, 0);
}

#[test]
fn restored_cluster_keeps_deleted_files_for_another_30_days() {
    let mut world = world_with_computer();
    send_all(&mut world, [store_file(Pack, 1), allow_pruning(PRUNING_MS_MAX), delete_file(Pack, 1), remove_computer()]);
    world.now += 90 * DAY;
    let (kept, reason) = (vec![NodeId(1)], ops::backup::restore_reason_tag([1; 16]));
    let recovery =
        recovery::Recovery { incarnation: 2, kept, last_term: 1, last_index: 9, dropped_voters: vec![], reason };
    send_all(&mut world, [Command::NoteRecovery(recovery)]);
    world.now += 29 * DAY;
    assert!(!is_expiry_due(&world.rows, &computer_row(&world), time(world.now)).unwrap());
    assert_eq!(world.send(expire_files()), unchanged(0));
    assert_eq!(world.clone().send(restore_deleted(START)), confirmed(1));

    world.now += DAY;
    send_all(&mut world, [expire_files()]);
    assert_eq!(repositories::computer(&world.rows, NAME).unwrap(), None);
}

#[test]
fn a_restore_to_an_earlier_time_revives_no_password_and_no_permission() {
    let mut then = world_with_computer();
    send_all(&mut then, [request_handover(), confirm_handover(1), allow_pruning(PRUNING_MS_MAX)]);
    let restored_after = |later| {
        let (mut newest, mut restored) = (then.clone(), then.clone());
        send_all(&mut newest, [later]);
        restored.rows.write(&carry_over_accounts(&then.rows, &newest.rows).unwrap());
        restored
    };
    let ComputerRow { account: carried, handover, pruning_until, .. } =
        computer_row(&restored_after(renew_account(2, 1)));
    assert_eq!((carried, handover, pruning_until), (account(2, 1), None, None));

    let mut removed = restored_after(remove_computer());
    assert_refused(&mut removed, computer_actor(), store_file(Pack, 1), Rejection::AccountExpired);
    send_all(&mut removed, [renew_account(2, 1), store_file(Pack, 1)]);
}

#[test]
fn account_survives_a_new_recovery_key_but_not_a_rotation_after_an_exposure() {
    use plantao_node_rules::security::rotation::RotationCause::{Exposed, NotExposed};
    let mut world = crate::security::erasure::clinic_at(6);
    send_all(&mut world, [add_computer(NAME, id(18, 1))]);
    for (epoch, cause, works) in [(2, NotExposed, true), (3, Exposed, false), (4, NotExposed, false)] {
        send_all(&mut world, crate::security::rotation::rotation_steps(epoch, cause));
        crate::security::rotation::rewrap_all(&mut world);
        assert_eq!(check_backup_account_usable(&world.rows, &computer_row(&world)).unwrap().is_ok(), works, "{epoch}");
    }
}

#[test]
fn computer_cannot_replace_its_restic_config_or_add_a_key() {
    let mut world = world_with_computer();
    send_all(&mut world, [store_file(Key, 1), store_file(Config, 0), store_file(Lock, 2), delete_file(Lock, 2)]);
    for command in [store_file(Config, 0), store_file(Key, 3), delete_file(Key, 1), delete_file(Config, 0)] {
        assert_refused(&mut world, computer_actor(), command, Rejection::AppendOnly);
    }
    assert_eq!(world.send(store_file(Key, 1)), unchanged(0), "restic may repeat a request");

    send_all(&mut world, [allow_pruning(PRUNING_MS_MAX), store_file(Key, 3), delete_file(Key, 3)]);
    assert_refused(&mut world, computer_actor(), delete_file(Config, 0), Rejection::AppendOnly);
    send_all(&mut world, [allow_pruning(0)]);
    assert_refused(&mut world, computer_actor(), store_file(Key, 3), Rejection::AppendOnly);
}

#[test]
fn only_a_computer_writes_its_repository_and_it_has_no_other_right() {
    let mut world = world_with_computer();
    send_all(&mut world, [add_computer("outro", id(18, 2)), store_file(Pack, 1), allow_pruning(PRUNING_MS_MAX)]);
    let other = repositories::computer(&world.rows, "outro").unwrap().unwrap().actor();
    let strangers = [
        other,
        actor_with_role(Role::Integration, None),
        actor_with_role(Role::Operator, None),
        actor_with_role(Role::Node, None),
        manager(),
    ];
    for actor in strangers {
        for command in [store_file(Pack, 2), delete_file(Pack, 1), report_failure()] {
            assert_refused(&mut world, actor, command, Rejection::Denied);
        }
    }
    for command in samples().into_iter().filter(|command| entitled_actor(command) != computer_actor()) {
        assert_refused(&mut world, computer_actor(), command, Rejection::Denied);
    }
    // Image commands cannot touch the chunks of a backup.
    let upload = upload_of(1);
    assert_refused(
        &mut world,
        actor_with_role(Role::Node, None),
        Command::DropPart(DropPart { upload, part: 0 }),
        Rejection::StillInUse,
    );
    assert_refused(&mut world, computer_actor(), Command::AbandonUpload(AbandonUpload { upload }), Rejection::Denied);
}

#[test]
fn requesting_operator_collects_passwords_once_after_a_manager_confirms() {
    use Rejection::{Denied, HandoverUnconfirmed, NeedsOwnSession, WrongStage};
    let (mut world, asker) = (world_with_computer(), actor_with_role(Role::Operator, None));
    let colleague = Actor { id: actor(2), ..asker };
    assert_refused(&mut world, asker, collect_trial_secrets(), HandoverUnconfirmed);
    assert_eq!(world.send_as(asker, request_handover()), confirmed(1));
    assert_eq!(world.send_as(asker, request_handover()), unchanged(1));
    for (actor, command, refusal) in [
        (asker, collect_secrets(), HandoverUnconfirmed),
        (asker, confirm_handover(1), Denied),
        (actor_with_role(Role::Manager, None), confirm_handover(1), NeedsOwnSession),
        (Actor { unit: Some(unit(2)), ..manager() }, confirm_handover(1), Denied),
        (manager(), confirm_handover(2), WrongStage),
    ] {
        assert_refused(&mut world, actor, command, refusal);
    }
    send_all(&mut world, [confirm_handover(1)]);
    assert_refused(&mut world, colleague, collect_secrets(), HandoverUnconfirmed);
    assert_refused(&mut world, manager(), collect_secrets(), Denied);
    assert_eq!(world.send_as(asker, collect_secrets()), confirmed(1));
    assert_refused(&mut world, asker, collect_secrets(), HandoverUnconfirmed);

    let announced = rows::sensitive_changes(&world.rows, 10).unwrap();
    for kind in [SensitiveKind::HandoverAsked, SensitiveKind::HandedOver] {
        assert_eq!(announced.iter().filter(|change| change.kind == kind).count(), 1, "{kind:?}");
    }
}

#[test]
fn handover_confirmation_expires_after_a_day_and_covers_one_request() {
    let (mut world, asker) = (world_with_computer(), actor_with_role(Role::Operator, None));
    let colleague = Actor { id: actor(2), ..asker };
    send_all(&mut world, [request_handover(), confirm_handover(1)]);

    let mut late = world.clone();
    late.now += DAY - 2_001;
    assert_eq!(late.clone().send(collect_secrets()), confirmed(1));
    late.now += 1;
    assert_refused(&mut late, asker, collect_secrets(), Rejection::HandoverUnconfirmed);

    for ending in [vec![decline_handover(1)], vec![remove_computer(), restore_deleted(START)]] {
        let mut ended = world.clone();
        send_all(&mut ended, ending);
        assert_refused(&mut ended, asker, collect_secrets(), Rejection::HandoverUnconfirmed);
    }

    assert_eq!(world.send_as(colleague, request_handover()), confirmed(2));
    assert_refused(&mut world, manager(), confirm_handover(1), Rejection::WrongStage);
    for operator in [asker, colleague] {
        assert_refused(&mut world, operator, collect_secrets(), Rejection::HandoverUnconfirmed);
    }
    assert_eq!(world.send_as(colleague, collect_trial_secrets()), confirmed(1), "the demo needs no manager");
}

#[test]
fn each_computer_backup_limit_is_enforced() {
    use Rejection::*;
    let invalid = |field| Invalid { field };
    let with = |kind, change: fn(&mut StoreBackupFile)| {
        let mut file = store_at(kind, 1, 100, 1, 1);
        change(&mut file);
        Command::StoreBackupFile(Box::new(file))
    };
    let many = |kind, count: u16| (1..=count).map(|serial| store_file(kind, serial)).collect::<Vec<_>>();
    let others =
        (1..COMPUTERS_MAX as u16).map(|serial| add_computer(&format!("pc-{serial}"), bytes_of(serial))).collect();
    let mut backup_as_image = open_upload(1, 1, 1);
    if let Command::OpenUpload(OpenUpload { image, .. }) = &mut backup_as_image {
        image.media_type = clinic::images::MediaType::Backup;
    }
    let cases = [
        (vec![], add_computer("Caixa 2", id(18, 2)), invalid(Field::Slug)),
        (vec![], add_computer("outro", id(18, 1)), Exists { what: ObjectKind::Computer }),
        (others, add_computer("outro", id(18, 2)), TooManyComputers),
        (vec![remove_computer()], add_computer(NAME, id(18, 2)), ComputerRemoved),
        (vec![], set_quota(QUOTA_BYTES_MIN - 1), invalid(Field::Quota)),
        (vec![], allow_pruning(PRUNING_MS_MAX + 1), invalid(Field::Period)),
        (vec![], renew_account(3, 1), StaleVersion { current: 1 }),
        (vec![renew_account(2, 7), request_handover()], collect_trial_secrets(), AccountExpired),
        (vec![], with(Pack, |file| file.computer = "outro".into()), Unknown { what: ObjectKind::Computer }),
        (vec![], with(Pack, |file| file.bytes = FILE_BYTES_MAX + 1), invalid(Field::Size)),
        (vec![], with(Lock, |file| file.bytes = SMALL_FILE_BYTES_MAX + 1), invalid(Field::Size)),
        (vec![], with(Pack, |file| file.bytes = 99), invalid(Field::Chunks)),
        (vec![], with(Lock, |file| file.file.kind = Pack), invalid(Field::Content)),
        (vec![], with(Pack, |file| file.content = NewFileContent::Known), WrongStage),
        (vec![register_store(1, 11)], store_file(Pack, 1), StoreRefused),
        (many(Key, 16), store_file(Key, 17), TooManyKeysOrLocks),
        (many(Lock, 256), store_file(Lock, 257), TooManyKeysOrLocks),
        ([vec![set_quota(QUOTA_BYTES_MIN)], many(Pack, 16), many(Lock, 1)].concat(), store_file(Pack, 17), QuotaFull),
        (vec![], backup_as_image, invalid(Field::Kind)),
        (vec![], note_server("centro:7443$(id)", ""), invalid(Field::Node)),
        (vec![], note_server("centro:7443", "'"), invalid(Field::Content)),
    ];
    let world_with_computer = world_with_computer();
    for (before, command, refusal) in cases {
        let mut world = world_with_computer.clone();
        send_all(&mut world, before);
        assert_refused(&mut world, entitled_actor(&command), command, refusal);
    }
}

/// Returns one sample of every command, in an order in which each succeeds after [`clinic`]. They leave a row of each kind.
pub(crate) fn samples() -> Vec<Command> {
    let again = StoreBackupFile { content: NewFileContent::Known, ..store_at(Pack, 2, 100, 1, 1) };
    vec![
        add_computer(NAME, id(18, 1)),
        Command::ChangeComputer(ChangeComputer {
            computer: NAME.into(),
            quota_bytes: Some(1 << 30),
            interval_ms: Some(0),
        }),
        renew_account(2, 1),
        remove_computer(),
        restore_deleted(START),
        note_server("centro.example:7443", "-----BEGIN CERTIFICATE-----\n"),
        request_handover(),
        confirm_handover(1),
        collect_secrets(),
        request_handover(),
        confirm_handover(2),
        store_file(Key, 1),
        store_file(Config, 0),
        store_file(Pack, 2),
        store_file(Index, 3),
        store_file(Snapshot, 4),
        store_file(Pack, 5),
        store_file(Lock, 6),
        second_site_receipt(2),
        note_copied(),
        note_lost(vec![5]),
        allow_pruning(PRUNING_MS_MAX),
        delete_file(Pack, 2),
        Command::StoreBackupFile(Box::new(again)),
        delete_file(Snapshot, 4),
        report_failure(),
        expire_files(),
    ]
}

pub(crate) fn refusals() -> Vec<Rejection> {
    use Rejection::*;
    vec![
        AppendOnly,
        QuotaFull,
        TooManyKeysOrLocks,
        AccountExpired,
        ComputerRemoved,
        TooManyComputers,
        HandoverUnconfirmed,
        Unknown { what: ObjectKind::Computer },
        Invalid { field: Field::Quota },
        Invalid { field: Field::Period },
    ]
}

/// To accept an addition, replace the golden file with what the failing test prints.
#[test]
fn computer_commands_decode_strictly_and_match_the_golden_file() {
    let (mut text, mut world) = (golden_text(samples(), refusals()), clinic());
    for command in samples() {
        if command != second_site_receipt(2) {
            let too_low = Rejection::LevelTooLow { needs: 5, level: 4 };
            assert_eq!(World::at_level_4().send(command.clone()), rejected(too_low), "{command:?}");
        }
        // Skip the expiry, because nothing is due yet.
        if command != expire_files() {
            send_all(&mut world, [command]);
        }
    }
    let is_ours = |first| (prefix::COMPUTER..=prefix::REPOSITORY_SERVER).contains(&first);
    print_rows(&mut text, &world, |first| {
        is_ours(first) || [prefix::UPLOAD, prefix::SENSITIVE_CHANGE].contains(&first)
    });
    world.rows.rows().iter().for_each(|(key, value)| check_row(key[0], value));
    let kinds: BTreeSet<u8> = world.rows.rows().keys().map(|key| key[0]).filter(|first| is_ours(*first)).collect();
    assert_eq!(kinds.len(), 7, "every kind was tried");
    assert_eq!(text, include_str!("../../../computers.golden"), "the file now:\n{text}");
}
