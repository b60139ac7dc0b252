//! The patient's copy (LGPD art. 18 and 19) as a ZIP file that is streamed, in bounded memory and without a temporary file.
//!
//! ```text
//! ReadCopy ─► contents ─► pages (HTML), FHIR ─┐
//! ReadImage ─► SHA-256 right? ────────────────┴► archive ─► a few pieces in a channel ─► out
//! └────────────────────── one blocking thread ───────────┘                               └ another
//! ```
//! The sink of a download cannot wait asynchronously, so the first thread blocks when `out` is slow. `out` has its own thread,
//! outside any asynchronous context, so that it may use `blocking_send`.

mod contents;
mod html;
mod pages;
#[cfg(test)]
mod tests;
mod zip_writer;

use bytes::Bytes;
use contents::{CopyContents, PendingFile};
use futures_util::future::BoxFuture;
use plantao_client::images::ReadError;
use plantao_client::services::LINEARIZABLE;
use plantao_client::services::PAGES_MAX;
use plantao_client::{Cluster, Error, Id};
use plantao_proto::public::v1;
use plantao_text::{Phrase, text};
use std::io::{self, Write};
use std::sync::mpsc;
use tokio::runtime::Handle;
use tokio::sync::oneshot;
use tokio::task::spawn_blocking;
use zip_writer::ZipStream;

/// The number of pieces, of about 1 MiB each, that may be queued for `out`.
const PIECES_WAITING_MAX: usize = 2;

/// The progress of an export.
#[derive(Clone, Copy, Default, PartialEq, Eq, Debug)]
pub struct CopyProgress {
    /// Registrations, accesses, bookings, consents, versions of records and descriptions of files that were read.
    pub items: u64,
    /// Images and documents that are written and verified.
    pub files: u64,
    /// The total number of images and documents, or 0 until all items are read.
    pub files_total: u64,
    /// The size of the ZIP so far.
    pub bytes: u64,
}

/// The counts of a finished copy.
#[derive(Clone, Copy, Default, PartialEq, Eq, Debug)]
pub struct CopySummary {
    /// The patient's registrations. There are several after a merge.
    pub registrations: u64,
    /// Bookings, in any state.
    pub bookings: u64,
    /// A record counts once, however many versions it has.
    pub records: u64,
    /// Consents, including revoked ones.
    pub consents: u64,
    /// Images, including those whose consent was revoked.
    pub images: u64,
    /// Documents, not counting the attachments of records.
    pub documents: u64,
    /// Entries of the audit trail.
    pub accesses: u64,
    /// Reasons why the copy may be incomplete. Its first page lists them.
    pub gaps: u64,
    /// The size of the ZIP.
    pub bytes: u64,
}

/// Why an export failed. The caller discards what was written.
#[derive(Debug, thiserror::Error)]
pub enum ExportError {
    /// A call to a node failed.
    #[error(transparent)]
    Call(#[from] Error),
    /// `out` failed.
    #[error("{}", Phrase("client-export-write"))]
    Write(#[from] io::Error),
    /// An image or a document is missing or damaged.
    #[error("{}", text!("client-export-file", id))]
    File {
        /// The image or document.
        id: Id,
        /// The reason.
        source: Error,
    },
}

/// Writes the copy for request `number` to `out`, and then records the export in the cluster. `cluster` acts for the clinician
/// whom the request names.
///
/// `out` may block. It gets no bytes before the node has accepted the first call, and is dropped after the last call.
/// If the export fails or this future is dropped, `out` never gets the end of the ZIP, so no program opens it as complete.
/// Only the last call can fail after the ZIP is complete.
pub fn export_patient_copy(
    cluster: Cluster,
    number: u32,
    mut out: impl Write + Send + 'static,
    on_progress: impl Fn(CopyProgress) + Send + Sync + 'static,
) -> BoxFuture<'static, Result<CopySummary, ExportError>> {
    Box::pin(async move {
        let (sender, pieces) = mpsc::sync_channel::<Vec<u8>>(PIECES_WAITING_MAX);
        let (_is_wanted, dropped) = oneshot::channel();
        let reader = cluster.clone();
        let reading = spawn_blocking(move || {
            let (archive, progress) = (ZipStream::new(sender), CopyProgress::default());
            CopyExport { cluster: &reader, number, archive, progress, on_progress: &on_progress }.run_blocking(dropped)
        });
        let writing = spawn_blocking(move || {
            pieces.into_iter().try_for_each(|piece| out.write_all(&piece))?;
            out.flush().map(|()| out)
        });
        let (read, written) = (reading.await, writing.await);
        // The writer's error comes first, because the reader only sees that the channel closed.
        let _out = written.map_err(io::Error::other)??;
        let summary = read.map_err(io::Error::other)??;
        cluster.note_copy_exported(v1::NoteCopyExportedRequest { header: None, number }).await?;
        Ok(summary)
    })
}

struct CopyExport<'a> {
    cluster: &'a Cluster,
    number: u32,
    archive: ZipStream,
    progress: CopyProgress,
    on_progress: &'a dyn Fn(CopyProgress),
}

impl CopyExport<'_> {
    /// Blocks until the copy is in the archive, or until the sender of `dropped` is gone.
    fn run_blocking(self, dropped: oneshot::Receiver<()>) -> Result<CopySummary, ExportError> {
        Handle::current().block_on(async {
            tokio::select! {
                biased;
                _ = dropped => Err(io::Error::from(io::ErrorKind::Interrupted).into()),
                done = Box::pin(self.run()) => done,
            }
        })
    }

    async fn run(mut self) -> Result<CopySummary, ExportError> {
        let (summary, originals) = self.copy_items().await?;
        self.progress.files_total = originals.len() as u64;
        for original in originals {
            self.copy_original(&original).await?;
            self.progress.files += 1;
            self.report_progress();
        }
        let bytes = self.archive.finish()?;
        (self.on_progress)(CopyProgress { bytes, ..self.progress });
        Ok(CopySummary { bytes, ..summary })
    }

    /// Writes everything but the originals.
    async fn copy_items(&mut self) -> Result<(CopySummary, Vec<PendingFile>), ExportError> {
        let mut contents = CopyContents::new(self.number, jiff::Timestamp::now().as_millisecond(), &mut self.archive);
        let cluster = self.cluster.with_scan_timeouts();
        let mut page_token = Bytes::new();
        for _ in 0..PAGES_MAX {
            let request = v1::ReadCopyRequest { read: Some(LINEARIZABLE), number: self.number, page_token };
            let page = cluster.read_copy(request).await?;
            self.progress.items += page.items.len() as u64;
            contents.add_gaps(page.gaps);
            contents.denial = page.denial;
            contents.add(page.names, page.items)?;
            (self.on_progress)(CopyProgress { bytes: contents.archive.bytes_written(), ..self.progress });
            page_token = page.next_page_token;
            if page_token.is_empty() {
                return contents.finish();
            }
        }
        Err(Error::Protocol(Phrase("client-list-no-end").local()).into())
    }

    async fn copy_original(&mut self, original: &PendingFile) -> Result<(), ExportError> {
        let (id, cluster) = (original.id, self.cluster);
        let request = v1::ReadImageRequest {
            read: Some(LINEARIZABLE),
            image_id: id.to_wire(),
            copy_request: self.number,
            ..Default::default()
        };
        self.archive.begin_uncompressed(&original.path, &original.sha256)?;
        let read = cluster.read_image(request, |piece| {
            self.archive.append(&piece)?;
            self.report_progress();
            Ok(())
        });
        // The download checks the bytes against its own header. That digest must equal the item's in the checksum list.
        let source = match read.await {
            Ok(header) if header.image.as_ref().is_some_and(|it| it.sha256 == original.sha256[..]) => return Ok(()),
            Ok(_) | Err(ReadError::OtherDigest) => {
                Error::Protocol(Phrase("client-bytes-differ-from-their-sha").local())
            }
            Err(ReadError::Call(source)) => source,
            Err(ReadError::Sink(error)) => return Err(error.into()),
        };
        Err(ExportError::File { id, source })
    }

    fn report_progress(&self) {
        (self.on_progress)(CopyProgress { bytes: self.archive.bytes_written(), ..self.progress });
    }
}
