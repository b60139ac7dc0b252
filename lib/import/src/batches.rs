//! Reads the entries of one phase in batches, and names the reasons that end a run between two batches.

use crate::ImportError;
use crate::client::UnreachableReason;
use plantao_client::error::Error;
use plantao_import_read::{
    AttachmentLocation, Export, ExportEntry, ExportPosition, Fault, Item, ItemDoubt, PartReadError, Phase,
};
use plantao_proto::imports::COMPARED_MAX;
use std::ops::ControlFlow;
use std::sync::Arc;
use tokio::sync::mpsc;

/// The number of files in a batch. A batch is awaited as a whole, and its progress is reported at its end.
const FILES_IN_BATCH: usize = 16;

/// Why the remaining phases do not run.
#[derive(Debug, derive_more::From)]
pub(super) enum HaltReason {
    /// An option is invalid. Nothing was written.
    InvalidOption(ImportError),
    /// A call that a whole batch needs has failed.
    #[from]
    Call(Error),
    /// Too many calls had no answer.
    Unreachable(UnreachableReason),
    /// A file has changed or become unreadable since the import began.
    Interrupted(PartReadError),
    /// This part is older than the source's last export. Nothing was written.
    OlderExport(u32),
}

pub(super) type PhaseResult<T> = Result<T, HaltReason>;

/// An item with its place, and with the reader's doubt whether the source means it.
pub(super) type ItemWithDoubt = (ExportPosition, Item, Option<ItemDoubt>);

/// The entries of one phase. A thread reads one batch ahead, and ends when this is dropped.
pub(super) struct BatchReader {
    pub(super) phase: Phase,
    receiver: mpsc::Receiver<Vec<ExportEntry>>,
    reader: Option<tokio::task::JoinHandle<Result<(), PartReadError>>>,
    /// The number of entries in the batch that is being processed.
    pub(super) in_progress: usize,
}

impl BatchReader {
    pub(super) fn spawn(export: &Arc<Export>, phase: Phase) -> Self {
        let (sender, receiver) = mpsc::channel(1);
        let export = Arc::clone(export);
        let size = if phase == Phase::Images { FILES_IN_BATCH } else { COMPARED_MAX };
        let reader = tokio::task::spawn_blocking(move || {
            let mut batch = Vec::new();
            export.read_phase(phase, &mut |entry| {
                let is_large = matches!(&entry.item, Ok(Item::Attachment(file))
                    if matches!(&file.location, AttachmentLocation::Inline(bytes) if bytes.len() > plantao_import_read::LINE_BYTES_MAX));
                batch.push(entry);
                if (is_large || batch.len() >= size) && sender.blocking_send(std::mem::take(&mut batch)).is_err() {
                    return ControlFlow::Break(());
                }
                ControlFlow::Continue(())
            })?;
            // The send fails only if the import has ended.
            let _ = sender.blocking_send(batch);
            Ok(())
        });
        Self { phase, receiver, reader: Some(reader), in_progress: 0 }
    }

    pub(super) async fn next(&mut self) -> PhaseResult<Option<Vec<ExportEntry>>> {
        if let Some(batch) = self.receiver.recv().await {
            return Ok(Some(batch));
        }
        let Some(reader) = self.reader.take() else { return Ok(None) };
        // A reader that panicked has not reached the end of its files.
        let ended = reader.await.unwrap_or(Err(PartReadError { part: u32::MAX, fault: Fault::Damaged }));
        ended.map(|()| None).map_err(HaltReason::Interrupted)
    }
}
