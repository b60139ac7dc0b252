//! `plantaod extract`: decrypts all data with the recovery key, and writes it as files for people and for `plantao import`. It
//! reads an archive, or any node's directory with its storage slot. No node has to run again.
//!
//! ```text
//! archive ─► replay ────────┐
//! directory ─► rows + log ──┼► walk: every item, opened ─► output: documents as stored, FHIR, tables
//!                           └► affected: only the list of an incident's patients
//! ```

mod affected;
mod computer;
mod convert;
mod identities;
mod output;
mod walk;

use super::archive::arguments::{ArchiveArguments, ProgressPrinter, display_time_zone};
use super::archive::losses::BackupCopyLosses;
use super::archive::{ChunkScan, erasures};
use super::common::ConfigArguments;
use crate::common::console::{write_count, write_line};
use crate::common::node_directory::{LogReplayExtent, StoppedNodeDirectory};
use crate::restore::ChangesKeptAcrossRestore;
use anyhow::{Context, ensure};
use output::OutputFiles;
use plantao_net::archive::{FILE_BYTES_MAX, chunk_path};
use plantao_node_base::entropy::SystemEntropy;
use plantao_node_clinic::audit::dropped::all_stretches;
use plantao_node_clinic::plaintext::RowDecryptor;
use plantao_node_ops::backup::archive::{ErasureLists, ReadError, create_scratch_store, replay};
use plantao_node_rules::security::privacy;
use plantao_node_rules::{ChunkId, ClusterId, ClusterTime, Overlay, View, rows};
use plantao_node_store::crypto::archive_cipher::ArchiveKeys;
use plantao_node_store::crypto::{KeySlot, Keyring, RootKey, chunk_id};
use plantao_node_store::storage::fs::{create_dir_durably, read_bounded};
use plantao_text::{Phrase, Text, text};
use std::path::PathBuf;
use std::sync::Arc;
use tokio::runtime::Handle;
use walk::{ChunkFetcher, ExtractTotals, Extractor, VersionSelection};

/// Reads everything with the recovery key and writes it out unencrypted.
#[derive(Debug, clap::Args)]
pub struct ExtractArguments {
    #[command(flatten)]
    config: ConfigArguments,
    #[command(flatten)]
    archive: ArchiveArguments,
    #[arg(long, value_name = "DIR", help = "help-server-extract-out")]
    out: PathBuf,
    #[arg(long, help = "help-server-extract-versions")]
    versions: bool,
    #[arg(long, value_name = "NAME", conflicts_with = "versions", help = "help-server-extract-computer")]
    computer: Option<String>,
    #[command(flatten)]
    affected: affected::AffectedArguments,
}

/// The inputs that an extract needs from an archive or a directory, besides the rows.
struct ExtractSource<'a> {
    cluster: ClusterId,
    root: RootKey,
    /// The rows hold every change up to this time.
    until: ClusterTime,
    chunks: ChunkFetcher<'a>,
}

/// Runs `plantaod extract`.
///
/// # Errors
/// The source is in use or damaged, or the recovery key belongs to another cluster.
pub fn run(arguments: &ExtractArguments, runtime: &Handle) -> anyhow::Result<()> {
    match arguments.archive.from[..] {
        [] => arguments.extract_from_directory(),
        _ => arguments.extract_from_archive(runtime),
    }
}

impl ExtractArguments {
    fn extract_from_archive(&self, runtime: &Handle) -> anyhow::Result<()> {
        let sources = self.archive.open_archives(&self.archive.recovery_key()?, runtime)?;
        self.create_output_dir()?;
        let scratch = tempfile::tempdir_in(&self.out)?;
        let state = create_scratch_store(scratch.path(), sources.cluster()).map_err(anyhow::Error::from_boxed)?;
        let progress = ProgressPrinter::new();
        let on_file = |files: u64| progress.print_if_due(text!("server-rows-files-read", files));
        let replayed = replay(&sources, self.archive.at, &*state, &on_file)?;
        let later = if self.archive.at.is_some() && self.computer.is_none() && !self.affected.is_wanted {
            ChangesKeptAcrossRestore::find(&sources, &scratch.path().join("newest"), &state, &progress)?
        } else {
            ChangesKeptAcrossRestore::default()
        };
        let (later_rows, consents) = later.into_rows();
        let mut state = Overlay::new(&state);
        state.write(later_rows);
        let (changes, hidden) = privacy::hide_listed_patients(&state, &sources.erasures().doubted, replayed.time)?;
        state.write(changes);
        let lacks = BackupCopyLosses::collect(&sources, &replayed, &ChunkScan::default())?;
        if self.affected.is_wanted && self.archive.timeline.is_none() {
            affected::refuse_several_timelines(&state, &self.affected, &sources)?;
        }
        let chunks = |id| Ok(sources.read_chunk(id)?.map(Vec::from));
        // After a loss, the rows are known to be whole only up to their last change.
        let whole_ms =
            if sources.check_loss()?.is_empty() { self.archive.at } else { Some(replayed.time.millis() + 1) };
        let until_ms = sources.newest_head().until_ms.min(whole_ms.unwrap_or(i64::MAX));
        let source = ExtractSource {
            cluster: sources.cluster(),
            root: RootKey::from_bytes(&sources.root_key().to_bytes()),
            until: ClusterTime::saturating_from_millis(until_ms),
            chunks: &chunks,
        };
        let lost = self.write_extract(&state, source)?;
        write_count(consents, text!("server-consents-revoked-since-then-stay", consents))?;
        erasures::print_erasure_summary(sources.erasures(), replayed.erased_patients - replayed.lost_keys, hidden)?;
        lacks.print(&sources)?;
        self.report_loss(lost)
    }

    fn extract_from_directory(&self) -> anyhow::Result<()> {
        let config = self.config.load()?;
        let phrase = self.archive.recovery_key()?;
        let node = StoppedNodeDirectory::open(&config, Phrase("server-directory-in-use").local())?;
        let cluster = node.identity.cluster;
        self.create_output_dir()?;
        let (view, tail) = node.rows_with_log_applied(LogReplayExtent::Committed)?;
        let slot = rows::recovery_slot(&view)?.context(Phrase("server-copy-no-database"))?;
        let root = KeySlot::decode(slot.as_bytes())?
            .unwrap_with_recovery_key(cluster, &phrase)
            .context(Phrase("server-recovery-key-not-belong"))?;
        let chunks = |id: ChunkId| {
            let path = config.chunk_dir().join(chunk_path(id.as_bytes()).trim_start_matches("chunks/"));
            Ok(read_bounded(&path, FILE_BYTES_MAX).ok().filter(|bytes| chunk_id(bytes) == id))
        };
        let at = rows::audit_head(&view)?.last_time.unwrap_or_default();
        let mut lists = ErasureLists { until_ms: at.millis(), ..ErasureLists::default() };
        let key = ArchiveKeys::derive_from_root(&root, cluster).signer().public_key();
        erasures::add_erasure_list_files(&mut lists, &self.archive.erasures, cluster, &key)?;
        let mut view = Overlay::new(&view);
        let (changes, erased) = privacy::erase_listed_patients(&view, &lists.verified)?;
        view.write(changes);
        let (changes, hidden) = privacy::hide_listed_patients(&view, &lists.doubted, at)?;
        view.write(changes);
        let absent = self.write_extract(&view, ExtractSource { cluster, root, until: at, chunks: &chunks })?;
        erasures::print_erasure_summary(&lists, erased, hidden)?;
        write_count(tail.uncertain, text!("server-entries-at-end-of-log", uncertain = tail.uncertain))?;
        let waiting = node.outbox_request_count()?;
        write_count(waiting as u64, text!("server-requests-in-node-outbox-left", waiting))?;
        // Absent images are not damage: in a large cluster, each node holds only a share of the images.
        absent.iter().try_for_each(|image| write_line(text!("server-not-on-node", image)))?;
        self.report_loss(tail.gap.into_iter().collect())
    }

    fn create_output_dir(&self) -> anyhow::Result<()> {
        create_dir_durably(&self.out)?;
        ensure!(std::fs::read_dir(&self.out)?.next().is_none(), text!("server-not-empty", out = self.out.display()));
        Ok(())
    }

    /// Writes the extract, and returns the images that lack a chunk.
    fn write_extract(&self, view: &dyn View, source: ExtractSource<'_>) -> anyhow::Result<Vec<Text>> {
        let ExtractSource { cluster, root, until, chunks } = source;
        let keyring = Keyring::without_root_key(cluster, Arc::new(SystemEntropy));
        keyring.unseal(root)?;
        let plain = RowDecryptor::new(&keyring, view)?;
        if self.affected.is_wanted {
            return affected::write_affected_table(&plain, &self.affected, until, &self.out).map(|()| Vec::new());
        }
        if let Some(name) = &self.computer {
            return computer::write_restic_repository(&plain, name, chunks, &self.out);
        }
        let computers = computer::computer_names(&plain)?;
        let versions = if self.versions { VersionSelection::All } else { VersionSelection::Current };
        let walk = Extractor::new(plain, OutputFiles::create(&self.out, display_time_zone()?)?, chunks, versions);
        let summary = walk.run()?;
        let ExtractTotals { counts, erased_patients, without_label, pending_items, held_items, .. } = summary;
        let documents = counts.patients + counts.bookings + counts.records + counts.consents;
        write_line(text!("server-documents-written", documents, out = self.out.display(), counts))?;
        write_line(text!("server-copy-holds-what-happened-up", disk_date = convert::format_time(until)))?;
        write_line(text!("server-entries-of-audit-trail", trail_entries = summary.audit_trail_entries))?;
        for stretch in all_stretches(view)? {
            let [since, until] = [stretch.since, stretch.until].map(convert::format_time);
            write_line(text!("gap-dropped-trail", since, until))?;
        }
        write_count(erased_patients, text!("server-patients-erased-or-no-key", erased_patients))?;
        write_count(without_label, text!("server-numbers-of-imported-patients", without_label))?;
        write_count(pending_items, text!("server-open-pending-items-in-pending", pending_items))?;
        write_count(held_items, text!("server-items-imports-held-back", held_items))?;
        if !computers.is_empty() {
            write_line(text!("server-backups-of-computers-left-out", computers = computers.join(", ")))?;
        }
        if !self.versions {
            write_line(Phrase("server-earlier-versions-left-out"))?;
        }
        write_line(Phrase("server-left-out"))?;
        let (given_up, lost): (Vec<_>, Vec<_>) =
            summary.incomplete_images.into_iter().partition(|(_, is_given_up)| *is_given_up);
        write_count(given_up.len() as u64, text!("server-files-missing", count = given_up.len()))?;
        Ok(lost.iter().map(|(image, _)| text!("server-image", image)).collect())
    }

    fn report_loss(&self, lost: Vec<Text>) -> anyhow::Result<()> {
        ensure!(lost.is_empty() || self.archive.accept_loss, ReadError::Loss(lost));
        Ok(lost.iter().try_for_each(|what| write_line(text!("server-lost", what)))?)
    }
}
