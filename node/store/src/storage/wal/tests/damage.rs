//! Tests flipped bits, and files that are truncated, missing, wiped or outdated. The log must either hold all acknowledged data
//! or refuse to open.

use super::super::testing::TestPayloadCipher;
use super::*;
use crate::storage::fs::FsError;

/// Flips each bit of a crashed log in turn. No flip may go unnoticed, even after the watermark, which was last written at a vote
/// 60 entries earlier.
#[test]
fn every_flipped_bit_in_the_log_is_detected() {
    let runtime = tokio::runtime::Runtime::new().unwrap();
    let (alive, directory) = (fast_directory(), fast_directory());
    let options = WalOptions { watermark_interval: Duration::from_secs(3600), ..WalOptions::default() };
    let wal = Wal::create(&DataDir::new(alive.path()), identity(), cipher(), options).unwrap();
    let (state, entries) = runtime.block_on(write_history(&wal, 75));
    copy_as_after_crash(alive.path(), directory.path());

    let data_dir = DataDir::new(directory.path());
    assert!(Watermark::open(&data_dir.watermark_file()).unwrap().position().last.unwrap().index < 15);
    let [path] = chunk_files(directory.path()).try_into().unwrap();
    let whole = fs::read(&path).unwrap();
    let key = TestPayloadCipher([9; 32]);
    let (mut refused, mut same) = (0, 0);
    for position in 0..whole.len() {
        for bit in 0..8 {
            // Opening may truncate files, so each attempt restores the original files first.
            for file in chunk_files(directory.path()) {
                fs::remove_file(file).unwrap();
            }
            let mut flipped = whole.clone();
            flipped[position] ^= 1 << bit;
            fs::write(&path, &flipped).unwrap();
            match open_and_verify(&data_dir, identity(), &key, &WalOptions::default()) {
                Err(_) => refused += 1,
                Ok((engine, _)) => {
                    same += 1;
                    assert!(entries_of(&engine) == entries, "byte {position} bit {bit}: other entries");
                    assert_eq!(engine.state().vote, state.vote, "byte {position} bit {bit}: another vote");
                }
            }
        }
    }
    println!("{} bytes, every bit: {refused} refused, {same} without effect", whole.len());
    assert_eq!(refused + same, whole.len() * 8);
    assert!(refused > 0);
}

/// A disk may return wrong data once. The start rewrites the end of the log from a read, so it must verify that read first.
#[test]
fn the_tail_rewrite_refuses_a_read_with_a_flipped_bit() {
    let runtime = tokio::runtime::Runtime::new().unwrap();
    let directory = fast_directory();
    let data_dir = DataDir::new(directory.path());
    let wal = Wal::create(&data_dir, identity(), cipher(), WalOptions::default()).unwrap();
    runtime.block_on(write_history(&wal, 75));
    runtime.block_on(wal.close()).unwrap();
    drop(wal);
    let [path] = chunk_files(directory.path()).try_into().unwrap();
    let whole = fs::read(&path).unwrap();
    for position in [whole.len() / 2, whole.len() - 9] {
        let mut flipped = whole.clone();
        flipped[position] ^= 4;
        fs::write(&path, &flipped).unwrap();
        let refused = tail::rewrite_tail(&data_dir.log_dir(), None, cipher().as_ref()).unwrap_err();
        assert!(matches!(refused, FsError::Io { operation: "read", .. }), "{refused}");
    }
    fs::write(&path, &whole).unwrap();
    tail::rewrite_tail(&data_dir.log_dir(), Some(entry(2, 40).id), cipher().as_ref()).unwrap();
    assert!(fs::read(&path).unwrap() == whole);
}

/// Flips one bit in each byte of a log with several files. A printed seed chooses the bits.
#[test]
fn every_flipped_bit_is_detected_in_a_log_of_several_files() {
    let seed = u64::from(std::process::id());
    println!("seed {seed}");
    let runtime = tokio::runtime::Runtime::new().unwrap();
    let directory = fast_directory();
    let options = WalOptions { chunk_bytes: 2048, ..small_options() };
    let data_dir = DataDir::new(directory.path());
    let wal = Wal::create(&data_dir, identity(), cipher(), options).unwrap();
    let (state, entries) = runtime.block_on(write_history(&wal, 100));
    runtime.block_on(wal.close()).unwrap();
    drop(wal);

    let files: Vec<_> =
        chunk_files(directory.path()).into_iter().map(|path| (fs::read(&path).unwrap(), path)).collect();
    assert!(files.len() > 3);
    let key = TestPayloadCipher([9; 32]);
    let mut random = seed | 1;
    for (number, (whole, path)) in files.iter().enumerate() {
        for position in 0..whole.len() {
            random = random.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1_442_695_040_888_963_407);
            for file in chunk_files(directory.path()) {
                fs::remove_file(file).unwrap();
            }
            for (bytes, path) in &files {
                fs::write(path, bytes).unwrap();
            }
            let mut flipped = whole.clone();
            flipped[position] ^= 1 << (random >> 61);
            fs::write(path, &flipped).unwrap();
            if let Ok((engine, _)) = open_and_verify(&data_dir, identity(), &key, &options) {
                assert!(entries_of(&engine) == entries, "seed {seed} file {number} byte {position}");
                assert_eq!(engine.state().vote, state.vote);
            }
        }
    }
}

#[test]
fn truncated_log_file_is_refused_unless_no_acknowledged_data_is_lost() {
    let runtime = tokio::runtime::Runtime::new().unwrap();
    let directory = fast_directory();
    let data_dir = DataDir::new(directory.path());
    let wal = create(directory.path());
    let (state, entries) = runtime.block_on(write_history(&wal, 60));
    runtime.block_on(wal.close()).unwrap();
    drop(wal);
    let [path] = chunk_files(directory.path()).try_into().unwrap();
    let whole = fs::read(&path).unwrap();
    let mut behind = 0;
    for length in 0..whole.len() {
        for file in chunk_files(directory.path()) {
            fs::remove_file(file).unwrap();
        }
        fs::write(&path, &whole[..length]).unwrap();
        let deadline = Instant::now() + Duration::from_secs(30);
        let examined = loop {
            match open_and_verify(&data_dir, identity(), &TestPayloadCipher([9; 32]), &WalOptions::default()) {
                // A child that another test has just forked shares the lock until it calls `exec`.
                Err(OpenWalError::InUse { .. }) if Instant::now() < deadline => std::thread::yield_now(),
                examined => break examined,
            }
        };
        match examined {
            Ok((engine, _)) => {
                // Only the last record may be lost, because it is a commit hint. It has 4 bytes of type, 33 of place and 8 of
                // checksum.
                assert!(length >= whole.len() - 45, "cut to {length}");
                assert_eq!((engine.state().last, engine.state().vote), (state.last, state.vote), "cut to {length}");
                assert!(entries_of(&engine) == entries);
            }
            Err(OpenWalError::BehindWatermark { .. }) => behind += 1,
            Err(other) => panic!("cut to {length}: {other}"),
        }
    }
    assert!(behind >= whole.len() - 45);
}

#[tokio::test]
async fn log_with_any_one_file_missing_refuses_to_open() {
    let (directory, damaged) = (tempfile::tempdir().unwrap(), tempfile::tempdir().unwrap());
    let wal = Wal::create(&DataDir::new(directory.path()), identity(), cipher(), small_options()).unwrap();
    append_in_tens(&wal, 900).await;
    wal.close().await.unwrap();
    let count = chunk_files(directory.path()).len();
    assert!(count > 3);
    for missing in 0..count {
        fs::remove_dir_all(damaged.path()).unwrap();
        copy_as_after_crash(directory.path(), damaged.path());
        fs::remove_file(&chunk_files(damaged.path())[missing]).unwrap();
        let error = open_with(damaged.path(), small_options()).unwrap_err();
        let expected = match missing {
            0 => matches!(error, OpenWalError::MissingEntries { .. }),
            last if last == count - 1 => matches!(error, OpenWalError::BehindWatermark { .. }),
            _ => matches!(error, OpenWalError::Damaged { .. }),
        };
        assert!(expected, "file {missing} of {count}: {error:?}");
    }
}

/// Covers each way in which a wiped or replaced disk can leave some files behind.
#[tokio::test]
async fn node_with_a_wiped_log_directory_cannot_reopen_its_log() {
    let directory = tempfile::tempdir().unwrap();
    let data_dir = DataDir::new(directory.path());
    assert!(matches!(open(directory.path()), Err(OpenWalError::NeverCreated { .. })));
    let wal = create(directory.path());
    append(&wal, vec![entry(1, 0)]).await.unwrap();
    wal.close().await.unwrap();
    drop(wal);
    assert!(matches!(Wal::create(&data_dir, identity(), cipher(), small_options()), Err(OpenWalError::Exists { .. })));

    let other = LogIdentity { node: plantao_node_types::NodeId(3), ..identity() };
    let refused = Wal::open(&data_dir, other, cipher(), small_options());
    assert!(matches!(refused, Err(OpenWalError::WrongIdentity { .. })));
    let refused = Wal::open(&data_dir, identity(), Arc::new(TestPayloadCipher([8; 32])), small_options());
    assert!(matches!(refused, Err(OpenWalError::Decrypt { index: 0, .. })));

    let moved = directory.path().join("moved");
    fs::rename(data_dir.watermark_file(), &moved).unwrap();
    assert!(matches!(open(directory.path()), Err(OpenWalError::NoWatermark { .. })));
    // `create` also refuses to replace a log that was used.
    assert!(matches!(Wal::create(&data_dir, identity(), cipher(), small_options()), Err(OpenWalError::Exists { .. })));
    fs::write(data_dir.watermark_file(), vec![1; 8192]).unwrap();
    assert!(matches!(open(directory.path()), Err(OpenWalError::NoWatermark { .. })));
    fs::rename(&moved, data_dir.watermark_file()).unwrap();
    drop(open(directory.path()).unwrap());

    for file in chunk_files(directory.path()) {
        fs::remove_file(file).unwrap();
    }
    let error = open(directory.path()).unwrap_err();
    assert!(matches!(error, OpenWalError::LogMissing { .. }));
    assert!(error.to_string().starts_with("store-open-wal-missing"), "{error}");
    fs::remove_dir_all(data_dir.log_dir()).unwrap();
    assert!(matches!(open(directory.path()), Err(OpenWalError::LogMissing { .. })));
    fs::remove_file(data_dir.watermark_file()).unwrap();
    assert!(matches!(open(directory.path()), Err(OpenWalError::NeverCreated { .. })));
}

/// The watermark is outside the log's directory, so it exposes a log that was rolled back.
#[tokio::test]
async fn a_rolled_back_log_is_refused() {
    let (directory, restored) = (tempfile::tempdir().unwrap(), tempfile::tempdir().unwrap());
    let wal = create(directory.path());
    append(&wal, (0..10).map(|index| entry(1, index)).collect()).await.unwrap();
    wal.save_vote(test_vote(3)).await.unwrap();
    let old = tempfile::tempdir().unwrap();
    copy_as_after_crash(directory.path(), old.path());

    let restore = || {
        fs::remove_dir_all(restored.path()).unwrap();
        copy_as_after_crash(old.path(), restored.path());
        let watermark = DataDir::new(directory.path()).watermark_file();
        fs::copy(watermark, DataDir::new(restored.path()).watermark_file()).unwrap();
        open(restored.path())
    };
    drop(restore().unwrap());
    // The watermark has the vote as soon as `save_vote` returns, without a close.
    wal.save_vote(test_vote(4)).await.unwrap();
    let error = restore().unwrap_err();
    assert!(matches!(error, OpenWalError::BehindWatermark { what: WatermarkField::Vote, .. }), "{error:?}");
    let parts = ["store-open-wal-behind", "mark: store-vote (term: 4, node: 1)", "log: store-vote (term: 3, node: 1)"];
    assert!(parts.iter().all(|part| error.to_string().contains(part)), "{error}");

    let (directory, old_path) = (directory.path(), old.path());
    fs::remove_dir_all(old_path).unwrap();
    copy_as_after_crash(directory, old_path);
    append(&wal, vec![entry(3, 10)]).await.unwrap();
    wal.close().await.unwrap();
    let error = restore().unwrap_err();
    assert!(matches!(error, OpenWalError::BehindWatermark { what: WatermarkField::LastEntry, .. }), "{error:?}");
}
