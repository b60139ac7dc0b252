//! Finds and prints what is missing from an opened copy of the archive. Every command that reads a copy uses this module, so that
//! no command accepts a copy that another refuses.

use super::arguments::ProgressPrinter;
use super::{ChunkScan, ChunkVisitor, restic, timelines};
use crate::common::console::{write_count, write_line};
use anyhow::Result;
use plantao_json::{Object, object};
use plantao_net::archive::chunk_path;
use plantao_node_clinic::scan::scan_rows;
use plantao_node_ops::backup::archive::{ArchiveSources, ReplayResult, chunks_of_image};
use plantao_node_rules::rows::{ImageRow, prefix};
use plantao_node_rules::{ChunkId, ImageId, View, rows};
use plantao_text::{Text, text};

impl ChunkScan {
    /// Calls `visit` for each chunk of all images, documents and backups of computers.
    pub(crate) fn scan_all_files(sources: &ArchiveSources, view: &dyn View, visit: ChunkVisitor<'_>) -> Result<Self> {
        let mut scan = Self::scan_images(sources, view, |_| true, visit)?;
        restic::visit_backup_chunks(sources, view, visit, &mut scan)?;
        Ok(scan)
    }

    /// Calls `visit` for each chunk of the selected images only.
    pub(crate) fn scan_images(
        sources: &ArchiveSources,
        view: &dyn View,
        is_wanted: impl Fn(ImageId) -> bool,
        visit: ChunkVisitor<'_>,
    ) -> Result<Self> {
        let progress = ProgressPrinter::new();
        let total = rows::image_counters(view)?.image_bytes;
        let mut scan = Self::default();
        for image in scan_rows::<ImageRow>(view, prefix::IMAGE) {
            let (id, row) = image.map(|(id, row)| (ImageId::from_bytes(id), row))?;
            if !is_wanted(id) {
                continue;
            }
            let lost = scan.scan_file(view, chunks_of_image(view, &row)?, visit)?;
            sources.record_loss(
                lost.iter().map(|chunk| text!("server-of-image", chunk = chunk_path(chunk.as_bytes()), id)),
            );
            scan.lost_chunks.extend(lost);
            scan.bytes += row.bytes;
            progress.print_if_due(text!("server-images-of-mib", bytes = scan.bytes >> 20, total = total >> 20));
        }
        Ok(scan)
    }

    /// Calls `visit` for the chunks of one file. Returns those that are missing and whose loss was not accepted earlier.
    pub(super) fn scan_file(
        &mut self,
        view: &dyn View,
        chunks: Vec<ChunkId>,
        visit: ChunkVisitor<'_>,
    ) -> Result<Vec<ChunkId>> {
        let mut lost = Vec::new();
        let mut is_given_up = false;
        for chunk in chunks {
            match visit(chunk)? {
                true => {}
                false if rows::is_chunk_lost(view, chunk)? => is_given_up = true,
                false => lost.push(chunk),
            }
        }
        self.given_up += u64::from(is_given_up);
        Ok(lost)
    }
}

/// The losses and damage that a command must report about a copy.
pub(crate) struct BackupCopyLosses {
    /// Empty unless the operator accepts the loss.
    lost: Vec<Text>,
    damaged: Vec<String>,
    lost_keys: u64,
    given_up: u64,
    unfinished: u64,
    outboxes: Vec<(String, usize)>,
}

impl BackupCopyLosses {
    /// Collects the losses after the last read. Warns of an attacked bucket first, because the attack may explain the error.
    ///
    /// # Errors
    /// Something is lost, and the operator has not accepted that.
    pub(crate) fn collect(sources: &ArchiveSources, replayed: &ReplayResult, scan: &ChunkScan) -> Result<Self> {
        sources.bucket_warnings().into_iter().for_each(print_warning);
        Ok(Self {
            lost: sources.check_loss()?,
            damaged: sources.damaged_files(),
            lost_keys: replayed.lost_keys,
            given_up: scan.given_up,
            unfinished: scan.unfinished,
            outboxes: sources.outboxes()?,
        })
    }

    pub(crate) fn print(&self, sources: &ArchiveSources) -> std::io::Result<()> {
        timelines::describe_chosen_timeline(sources);
        self.damaged.iter().try_for_each(|path| write_line(text!("server-damaged-path", path)))?;
        self.lost.iter().try_for_each(|what| write_line(text!("server-lost", what)))?;
        write_count(self.lost_keys, text!("server-patients-no-key-and-unreadable", lost_keys = self.lost_keys))?;
        self.print_file_warnings();
        for (place, count) in &self.outboxes {
            write_line(text!("server-warning-requests-of-provisional-work", count, place))?;
        }
        Ok(())
    }

    /// Returns the keys that report the losses and the damage.
    pub(crate) fn to_json(&self) -> Object {
        let outboxes =
            self.outboxes.iter().map(|(place, requests)| object! { place: &str = place, requests: usize = *requests });
        object! {
            damaged: &[String] = &self.damaged,
            lost: Vec<String> = self.lost.iter().map(Text::english).collect(),
            files_given_up: u64 = self.given_up,
            outboxes: Vec<Object> = outboxes.collect(),
        }
    }

    pub(crate) fn print_file_warnings(&self) {
        if self.given_up > 0 {
            print_warning(text!("server-files-missing", count = self.given_up));
        }
        if self.unfinished > 0 {
            print_warning(text!("server-files-of-computers-backups", unfinished = self.unfinished));
        }
    }
}

#[expect(clippy::print_stderr, reason = "the standard output may be JSON")]
fn print_warning(warning: impl std::fmt::Display) {
    eprintln!("{}", crate::common::console::Console::current().lang.say(warning));
}
