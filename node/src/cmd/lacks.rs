//! Finds and prints what is missing from an opened copy of the archive. Every command that reads a copy uses this module, so that
//! no command accepts a copy that another refuses.

use super::archived::Progress;
use super::{histories, repositories};
use anyhow::Result;
use plantao_client::archive::chunk_path;
use plantao_domain::rows::{self, ImageRow, prefix};
use plantao_domain::{ChunkId, ImageId, View};
use plantao_message::{Text, text};
use plantao_node_data::archive::{Replayed, Sources, chunks_of_image};
use plantao_node_store::storage::scan::scan;
use serde_json::{Value, json};
use std::io::Write as _;

/// A callback that returns whether the sources have a chunk. It may also store the chunk.
pub(super) type Take<'a> = &'a mut dyn FnMut(ChunkId) -> Result<bool>;

/// The result of checking all chunks. Each loss is also recorded in the `Sources`.
#[derive(Default)]
pub(super) struct ChunkScan {
    /// The total size of the images.
    pub(super) bytes: u64,
    /// Chunks that no source has, and whose loss no operator has accepted before.
    pub(super) lost_chunks: Vec<ChunkId>,
    /// The number of images and backup files whose loss an operator accepted earlier.
    pub(super) given_up: u64,
    /// The number of backup files that had not reached two sites. Their absence must not block the restore of the clinic's
    /// charts.
    pub(super) unfinished: u64,
}

impl ChunkScan {
    /// Calls `take` for each chunk of all images, documents and backups of computers.
    pub(super) fn all(sources: &Sources, view: &dyn View, take: Take<'_>) -> Result<Self> {
        let mut walked = Self::images(sources, view, |_| true, take)?;
        repositories::each_chunk(sources, view, take, &mut walked)?;
        Ok(walked)
    }

    /// Calls `take` for each chunk of the selected images only.
    pub(super) fn images(
        sources: &Sources,
        view: &dyn View,
        is_wanted: impl Fn(ImageId) -> bool,
        take: Take<'_>,
    ) -> Result<Self> {
        let (progress, total, mut walked) = (Progress::new(), rows::images_head(view)?.image_bytes, Self::default());
        for image in scan::<ImageRow>(view, prefix::IMAGE) {
            let (id, row) = image.map(|(id, row)| (ImageId::from_bytes(id), row))?;
            if !is_wanted(id) {
                continue;
            }
            let lost = walked.offer(view, chunks_of_image(view, &row)?, take)?;
            sources
                .note_loss(lost.iter().map(|chunk| text!("server-of-image", chunk = chunk_path(chunk.as_bytes()), id)));
            walked.lost_chunks.extend(lost);
            walked.bytes += row.bytes;
            progress.show(text!("server-images-of-mib", bytes = walked.bytes >> 20, total = total >> 20));
        }
        Ok(walked)
    }

    /// Calls `take` for the chunks of one file. Returns those that are missing and whose loss was not accepted earlier.
    pub(super) fn offer(&mut self, view: &dyn View, chunks: Vec<ChunkId>, take: Take<'_>) -> Result<Vec<ChunkId>> {
        let (mut lost, mut is_given_up) = (Vec::new(), false);
        for chunk in chunks {
            match take(chunk)? {
                true => {}
                false if rows::is_given_up(view, chunk)? => is_given_up = true,
                false => lost.push(chunk),
            }
        }
        self.given_up += u64::from(is_given_up);
        Ok(lost)
    }
}

/// The losses and damage that a command must report about a copy.
pub(super) struct CopyLosses {
    /// Empty unless the operator accepts the loss.
    lost: Vec<Text>,
    damaged: Vec<String>,
    lost_keys: u64,
    given_up: u64,
    unfinished: u64,
    outboxes: Vec<(String, usize)>,
}

impl CopyLosses {
    /// Collects the losses after the last read. Warns of an attacked bucket first, because the attack may explain the error.
    ///
    /// # Errors
    /// Something is lost, and the operator has not accepted that.
    pub(super) fn of(sources: &Sources, replayed: &Replayed, walked: &ChunkScan) -> Result<Self> {
        sources.bucket_warnings().into_iter().for_each(warn);
        Ok(Self {
            lost: sources.check_loss()?,
            damaged: sources.damaged(),
            lost_keys: replayed.lost_keys,
            given_up: walked.given_up,
            unfinished: walked.unfinished,
            outboxes: sources.outboxes()?,
        })
    }

    pub(super) fn print(&self, sources: &Sources) -> std::io::Result<()> {
        let mut out = std::io::stdout();
        histories::describe(sources);
        self.damaged.iter().try_for_each(|path| writeln!(out, "{}", text!("server-damaged-path", path)))?;
        self.lost.iter().try_for_each(|what| writeln!(out, "{}", text!("server-lost", what)))?;
        if self.lost_keys > 0 {
            writeln!(out, "{}", text!("server-patients-no-key-and-unreadable", lost_keys = self.lost_keys))?;
        }
        self.warn_of_files();
        for (place, count) in &self.outboxes {
            writeln!(out, "{}", text!("server-warning-requests-of-provisional-work", count, place))?;
        }
        Ok(())
    }

    /// Adds the losses and damage to a JSON report.
    pub(super) fn add_to(&self, report: &mut Value) {
        self.warn_of_files();
        let outboxes = self.outboxes.iter().map(|(place, requests)| json!({ "place": place, "requests": requests }));
        (report["damaged"], report["lost"]) = (json!(self.damaged), self.lost.iter().map(Text::english).collect());
        (report["files_given_up"], report["outboxes"]) = (self.given_up.into(), outboxes.collect());
    }

    fn warn_of_files(&self) {
        if self.given_up > 0 {
            warn(text!("server-files-missing", count = self.given_up));
        }
        if self.unfinished > 0 {
            warn(text!("server-files-of-computers-backups", unfinished = self.unfinished));
        }
    }
}

#[expect(clippy::print_stderr, reason = "the standard output may be JSON")]
fn warn(warning: impl std::fmt::Display) {
    eprintln!("{}", super::console::Console::current().lang.say(warning));
}
