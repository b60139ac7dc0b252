//! `plantaod drill-sandbox`, which a node starts for a drill (`backup::drill::sandbox`). It restores as `plantaod restore` does, starts a
//! real node on the result, and reads from that node as a client.

mod client;
mod server;

use super::archive::arguments::ArchiveArguments;
use super::archive::losses::BackupCopyLosses;
use super::archive::{ChunkScan, restic};
use super::restore::{ImageRestoreTiming, RestoreChoices, RestoredMailPolicy, RestoredNode, chunk_copier};
use crate::common::protect_memory;
use anyhow::{Context, Result};
use plantao_net::archive::{DAY_MS, ErasedKey};
use plantao_net::time::millis;
use plantao_node_app::app::{App, Platform};
use plantao_node_clinic::plaintext::RowDecryptor;
use plantao_node_clinic::scan::{ItemCounts, scan_rows};
use plantao_node_ops::backup::archive::{ArchiveSecret, ArchiveSources, ReadError};
use plantao_node_ops::backup::drill::{
    DrillSamples, RestoredSummary, SampledBackupFile, SandboxFailure, SandboxRequest, ServedSamples, count_restic_files,
};
use plantao_node_rules::base::digest;
use plantao_node_rules::codec;
use plantao_node_rules::command::AppointmentState;
use plantao_node_rules::rows::{AppointmentRow, AuditPosition, prefix};
use plantao_node_rules::security::computers;
use plantao_node_rules::security::computers::FileArrival;
use plantao_node_rules::{AppointmentId, ImageId, RecordId, View, ViewFault, rows};
use plantao_node_store::crypto::RootKey;
use plantao_node_store::crypto::keys::KEY_BYTES;
use plantao_text::{Phrase, Text, text};
use server::DrillServer;
use std::collections::BTreeMap;
use std::io::{BufRead as _, Read as _};
use std::time::Instant;
use tokio::runtime::Handle;
use zeroize::Zeroizing;

/// Reads the drill's order from standard input, runs it, and prints the result.
pub(super) fn run(runtime: &Handle) -> Result<()> {
    // If memory runs out faster than the node notices, the kernel kills this process first. Some containers forbid this write.
    let _ = std::fs::write("/proc/self/oom_score_adj", "1000");
    protect_memory()?;
    let mut root = Zeroizing::new([0; KEY_BYTES]);
    let mut request = String::new();
    std::io::stdin().read_exact(&mut *root).context(Phrase("server-only-node-runs-command"))?;
    std::io::stdin().lock().read_line(&mut request)?;
    let request: SandboxRequest = serde_json::from_str(&request)?;
    let is_rotated = request.is_rotated;
    std::thread::spawn(|| {
        // This read returns when the parent node has exited.
        let _ = std::io::stdin().read_exact(&mut [0]);
        std::process::exit(super::common::exit::FAILED.into());
    });
    let answer = run_drill(request, RootKey::from_bytes(&root), runtime);
    let answer = answer.map_err(|error| SandboxFailure::from(describe_failure(&error, is_rotated)));
    Ok(serde_json::to_writer(std::io::stdout(), &answer)?)
}

/// Words a failed restore without its advice, which names flags of `plantaod restore`.
fn describe_failure(error: &anyhow::Error, is_rotated: bool) -> Text {
    match error.downcast_ref() {
        Some(ReadError::Loss(lost)) => describe_missing_files(lost),
        Some(ReadError::NoSnapshot(damaged)) => describe_missing_files(damaged),
        Some(ReadError::Foreign { .. }) if is_rotated => Phrase("drill-foreign-or-rotated").into(),
        _ => Text::from_display(&format_args!("{error:#}")),
    }
}

/// Names only the first files, because the cluster stores a finding of a few lines.
fn describe_missing_files(files: &[impl std::fmt::Display]) -> Text {
    let named = Vec::from_iter(files.iter().take(3));
    text!("drill-missing-or-damaged", named, more = files.len() - named.len())
}

fn run_drill(mut request: SandboxRequest, root: RootKey, runtime: &Handle) -> Result<RestoredSummary> {
    let started_at = Instant::now();
    let archive = ArchiveArguments { from: request.places.clone(), ..ArchiveArguments::default() };
    let mut sources =
        archive.open_with_secret(|| Ok(ArchiveSecret::Root(RootKey::from_bytes(&root.to_bytes()).into())), runtime)?;
    let erased = Vec::from_iter(request.erased.iter().map(|&(key, at_ms)| ErasedKey { key, at_ms }));
    sources.erasures_mut().add_verified_list(&erased, 0);
    let server = DrillServer::create(&request.directory, &sources.newest_head().grant.cluster)?;
    let choices = RestoreChoices { manager: None, mailing: RestoredMailPolicy::Hold, images: ImageRestoreTiming::Now };
    let node = RestoredNode::from_archive(&server.config, &sources, None, choices, |_| Ok(Vec::new()))?;
    let (view, last_index): (&dyn View, _) = (&node.state, node.replayed.last.index);
    let restored_ms = node.replayed.time.millis();
    drop_unarchived_samples(&mut request.samples, view);

    let chunks_began = Instant::now();
    let is_sample = |id: ImageId| request.samples.images.iter().any(|sample| sample.id == *id.as_bytes());
    let sampled = ChunkScan::scan_images(&sources, view, is_sample, &mut chunk_copier(&server.config, &sources)?)?;
    let chunks_time = chunks_began.elapsed();
    let backups = verify_sampled_backups(&request.samples.backups, &sources, view)?;
    let backup_files = count_restic_files(view)?.unwrap_or(0);
    if request.has_all_images {
        let listed = if request.is_handed_over { sources.chunks_in_lists()? } else { sources.stored_chunk_ids()? };
        ChunkScan::scan_all_files(&sources, view, &mut |chunk| Ok(listed.contains(&chunk)))?;
    }
    BackupCopyLosses::collect(&sources, &node.replayed, &sampled)?;
    let last = rows::newest_audit_entries(view, Some(AuditPosition { index: last_index + 1, ordinal: 0 }), 1)?.pop();
    let (_, last) = last.context(Phrase("server-restored-audit-trail-empty"))?;
    let counts = ItemCounts::count_all(view)?;
    let image_bytes = rows::image_counters(view)?.image_bytes;
    let day = if request.undoes_a_day { busiest_day(view)? } else { None };
    node.finish(runtime)?;

    let served = |count| ServedSamples { count, after_ms: millis(started_at.elapsed() - chunks_time) };
    runtime.block_on(async {
        let app = App::start(&server.config, &Platform::default()).await?;
        let client = server.connect(app.addresses().public)?;
        if let Some((unit, from_ms)) = day {
            Box::pin(client::cancel_day_and_undo(&client, unit, from_ms..from_ms + DAY_MS, restored_ms)).await?;
        }
        let findings = RestoredSummary {
            bookings: served(client::verify_sampled_bookings(&client, &request.samples.bookings).await?),
            records: served(client::verify_sampled_records(&client, &request.samples.records).await?),
            images: served(client::verify_sampled_images(&client, &request.samples.images).await?),
            backups: served(backups),
            backup_files,
            trail: (last.sequence, digest::of_bytes(&codec::encode_row(&last))),
            damaged_files: sources.damaged_files().len(),
            chunks_ms: millis(chunks_time),
            last_index,
            counts,
            sample_bytes: sampled.bytes,
            image_bytes,
        };
        drop(client);
        app.stop().await;
        Ok(findings)
    })
}

/// Drops the samples that are newer than the archive. That lag is reported as the RPO, not as a failure.
fn drop_unarchived_samples(samples: &mut DrillSamples, view: &dyn View) {
    let has = |key: Vec<u8>| !matches!(view.get(&key), Ok(None));
    samples.bookings.retain(|one| has(rows::appointment_row_key(AppointmentId::from_bytes(one.id))));
    samples.records.retain(|one| has(rows::record_version_key(RecordId::from_bytes(one.id), one.version)));
    // The archive may also end before a withdrawal was undone.
    samples.images.retain(|one| match rows::image(view, ImageId::from_bytes(one.id)) {
        Ok(row) => row.is_some_and(|row| row.withdrawal.is_none()),
        Err(_) => true,
    });
}

/// Decrypts each computer's password and sampled files, and returns the number of files. A sample that is newer than the archive
/// counts towards the RPO.
fn verify_sampled_backups(samples: &[SampledBackupFile], sources: &ArchiveSources, view: &dyn View) -> Result<u64> {
    let keyring = super::archive::arguments::archive_keyring(sources)?;
    let plain = RowDecryptor::new(&keyring, view)?;
    let mut count = 0;
    for sample in samples {
        let Some(computer) = computers::rows::computer(view, &sample.computer)? else { continue };
        plain.computer_secrets(&computer)?;
        let arrival = computers::rows::file_arrivals(view, computer.id, sample.number, 1)?.pop();
        let Some(FileArrival { file, .. }) = arrival.filter(|it| it.number == sample.number) else { continue };
        let row =
            computers::rows::backup_file(view, computer.id, file)?.context(Phrase("server-file-of-backup-no-row"))?;
        let fetch = |chunk| Ok(sources.read_chunk(chunk)?.map(Vec::from));
        let bytes = restic::read_repository_file(&plain, &computer, file, &row, &fetch)?;
        bytes.with_context(|| {
            text!("server-missing-or-damaged-of-backups", file = restic::repository_path(file), name = computer.name)
        })?;
        count += 1;
    }
    Ok(count)
}

/// The unit and the start of the day with the most open bookings.
fn busiest_day(view: &dyn View) -> Result<Option<([u8; 16], i64)>, ViewFault> {
    let mut days = BTreeMap::<_, u64>::new();
    for booking in scan_rows::<AppointmentRow>(view, prefix::APPOINTMENT) {
        let (_, AppointmentRow { slot, state, .. }) = booking?;
        if state == AppointmentState::Booked {
            let day_ms = slot.interval.start.millis().div_euclid(DAY_MS) * DAY_MS;
            *days.entry((*slot.unit.as_bytes(), day_ms)).or_default() += 1;
        }
    }
    Ok(days.into_iter().max_by_key(|(_, bookings)| *bookings).map(|(day, _)| day))
}
