//! Downloads an image into a sink or a file. After an interruption the download resumes on another node. A file gets
//! its name only after its bytes are verified.

use super::calls::client;
use crate::connect::Cluster;
use crate::error::Error;
use crate::watchdog::Watchdog;
use bytes::Bytes;
use plantao_net::id::Id;
use plantao_proto::public::v1;
use plantao_proto::refusal::localized_status;
use plantao_text::Phrase;
use sha2::{Digest, Sha256};
use std::fs::{self, File, OpenOptions};
use std::io::{self, Write};
use std::os::unix::fs::OpenOptionsExt;
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

/// A download fails after this long without progress.
const STALL_TIME_MAX: Duration = Duration::from_secs(60);
const RETRY_PAUSE: Duration = Duration::from_millis(150);

/// Why an image was not read.
#[derive(Debug, thiserror::Error)]
pub enum ReadError {
    /// A call to a node failed.
    #[error(transparent)]
    Call(#[from] Error),
    /// Writing to the sink or the file failed.
    #[error("{}", Phrase("client-read-sink"))]
    Sink(#[source] io::Error),
    /// The downloaded bytes do not have the SHA-256 of the uploaded image.
    #[error("{}", Phrase("client-read-other-digest"))]
    OtherDigest,
}

/// Whether a download replaces an existing file of the same name.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum OverwritePolicy {
    /// The existing file stays, and the download fails.
    Never,
    /// The new file replaces the existing file atomically.
    Always,
}

impl Cluster {
    /// Downloads an image, or a range of it, into `sink`. Verifies the SHA-256 if the whole original is read. An interrupted
    /// stream resumes at the same offset.
    ///
    /// # Errors
    /// See [`ReadError`]. After an error, discard the bytes that the sink has received.
    pub async fn read_image(
        &self,
        request: v1::ReadImageRequest,
        mut sink: impl FnMut(Bytes) -> io::Result<()>,
    ) -> Result<v1::ImageHeader, ReadError> {
        use v1::read_image_response::Part as Piece;
        let mut first: Option<v1::ImageHeader> = None;
        let mut received_bytes = 0_u64;
        let mut sha256 = Sha256::new();
        let mut moved_at = Instant::now();
        let mut watchdog = Watchdog::new(self);
        loop {
            let rest = first.as_ref().map(|header| v1::ReadImageRequest {
                offset: header.offset + received_bytes,
                length: header.length - received_bytes,
                ..request.clone()
            });
            let asked = rest.unwrap_or_else(|| request.clone());
            let stream = self.read_with_endpoint(|channel, timeout| {
                // The timeout covers only the start of the response. The bytes may take any time.
                let message = self.request(asked.clone());
                async move {
                    let opening = async { client(channel).read_image(message).await };
                    let late = |_| localized_status(tonic::Code::DeadlineExceeded, Phrase("service-no-answer-in-time"));
                    tokio::time::timeout(timeout, opening).await.map_err(late)?
                }
            });
            let (at, mut stream) = stream.await?;
            let broken = loop {
                let message = async { watchdog.run_unless_node_silent(self, at, stream.message()).await? };
                let message = match tokio::time::timeout(STALL_TIME_MAX, message).await {
                    Ok(Ok(Some(message))) => message,
                    Ok(Ok(None)) => break None,
                    Ok(Err(status)) => break Some(status),
                    Err(_) => {
                        break Some(localized_status(tonic::Code::DeadlineExceeded, Phrase("client-download-stalled")));
                    }
                };
                match message.part {
                    Some(Piece::Header(header)) => {
                        first.get_or_insert(header);
                    }
                    Some(Piece::Data(data)) => {
                        received_bytes += data.len() as u64;
                        sha256.update(&data);
                        moved_at = Instant::now();
                        sink(data).map_err(ReadError::Sink)?;
                    }
                    None => {}
                }
            };
            let header = first.as_ref().ok_or(Error::Protocol(Phrase("client-image-without-header").local()))?;
            if received_bytes >= header.length {
                break;
            }
            let status =
                broken.unwrap_or_else(|| localized_status(tonic::Code::DataLoss, Phrase("client-stream-ended-early")));
            if Error::is_final_code(status.code()) || moved_at.elapsed() > STALL_TIME_MAX {
                return Err(Error::from_stream_status(&status, self.endpoint(at).address()).into());
            }
            self.fail_over(at);
            tokio::time::sleep(RETRY_PAUSE).await;
        }
        let header = first.ok_or(Error::Protocol(Phrase("client-image-without-header").local()))?;
        let original = request.variant() != v1::ImageVariant::Thumbnail;
        let is_whole = original && header.offset == 0 && header.length == header.bytes;
        let found: [u8; 32] = sha256.finalize().into();
        let expected = header.image.as_ref().map(|image| &image.sha256);
        if is_whole && expected.is_none_or(|expected| *expected != found.as_slice()) {
            return Err(ReadError::OtherDigest);
        }
        Ok(header)
    }

    /// Downloads an image, or a range of it, into `directory`, under the name that `name` returns. The file gets that name only
    /// when it is complete, verified and synced; until then it is hidden, and an error deletes it. `on_progress` receives the
    /// number of bytes downloaded.
    ///
    /// # Errors
    /// See [`ReadError`]; a file that is there already is a [`ReadError::Sink`] with `AlreadyExists`.
    pub async fn save_image(
        &self,
        request: v1::ReadImageRequest,
        directory: &Path,
        name: impl FnOnce(&v1::ImageHeader) -> String,
        replace: OverwritePolicy,
        mut on_progress: impl FnMut(u64),
    ) -> Result<(PathBuf, v1::ImageHeader), ReadError> {
        let id = Id::random().map_err(Error::Randomness)?;
        let temporary = TemporaryFile { path: directory.join(format!(".plantao-{id}.part")) };
        let mut options = OpenOptions::new();
        options.write(true).create_new(true).mode(0o600);
        let mut file = options.open(&temporary.path).map_err(ReadError::Sink)?;
        let mut bytes = 0;
        let header = self
            .read_image(request, |piece| {
                // This blocking write is short: at most 1 MiB, into the page cache.
                file.write_all(&piece)?;
                bytes += piece.len() as u64;
                on_progress(bytes);
                Ok(())
            })
            .await?;
        let path = directory.join(name(&header));
        let last = path.clone();
        let into = directory.to_owned();
        let keeping =
            plantao_net::system::work::blocking(move || persist_download(&file, &temporary, &last, &into, replace));
        keeping.await.map_err(|error| ReadError::Sink(io::Error::other(error)))?.map_err(ReadError::Sink)?;
        Ok((path, header))
    }
}

/// Syncs a complete download and gives it its final name.
fn persist_download(
    file: &File,
    temporary: &TemporaryFile,
    path: &Path,
    directory: &Path,
    replace: OverwritePolicy,
) -> io::Result<()> {
    file.sync_all()?;
    match replace {
        OverwritePolicy::Always => fs::rename(&temporary.path, path)?,
        // Unlike a rename, a hard link never replaces another file. Not every file system has hard links.
        OverwritePolicy::Never => match fs::hard_link(&temporary.path, path) {
            Ok(()) => fs::remove_file(&temporary.path)?,
            Err(error) if error.kind() == io::ErrorKind::AlreadyExists => return Err(error),
            Err(_) if path.try_exists()? => return Err(io::ErrorKind::AlreadyExists.into()),
            Err(_) => fs::rename(&temporary.path, path)?,
        },
    }
    File::open(directory)?.sync_all()
}

/// A temporary file that is deleted on drop unless it was renamed, so a cancelled download leaves nothing behind.
struct TemporaryFile {
    path: PathBuf,
}

impl Drop for TemporaryFile {
    fn drop(&mut self) {
        // An error is expected if the file was already renamed or deleted.
        let _ = fs::remove_file(&self.path);
    }
}
