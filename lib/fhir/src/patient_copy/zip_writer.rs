//! Writes the ZIP file and its list of checksums. The writer never seeks, and uses ZIP64 from 4 GiB or 65,535 entries on. No
//! single entry needs ZIP64, because an image has at most 2 GiB.

use data_encoding::HEXLOWER;
use sha2::{Digest as _, Sha256};
use std::io::{self, Write};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::mpsc::SyncSender;
use zip::write::{SimpleFileOptions, StreamWriter};
use zip::{CompressionMethod, DateTime, ZipWriter};

/// The entry that lists the checksums, in the format of `sha256sum`.
pub(super) const CHECKSUMS: &str = "SHA256SUMS.txt";
const PIECE_BYTES: usize = 256 << 10;
/// Padding after an aborted ZIP. It must exceed the last 64 KiB, in which programs look for a ZIP's directory.
const PADDING_BYTES: usize = 128 << 10;

pub(super) struct ZipStream {
    /// Declared before `zip`, so that it is dropped first. A dropped `ZipWriter` writes a directory of the entries so far.
    guard: AbandonGuard,
    zip: ZipWriter<StreamWriter<ChannelWriter>>,
    options: SimpleFileOptions,
    checksums: String,
}

#[derive(Default)]
struct StreamState {
    bytes_written: AtomicU64,
    /// Once this is set, the pipe discards all writes.
    is_abandoned: AtomicBool,
}

struct AbandonGuard {
    state: Arc<StreamState>,
}

impl Drop for AbandonGuard {
    fn drop(&mut self) {
        self.state.is_abandoned.store(true, Ordering::Relaxed);
    }
}

impl ZipStream {
    pub(super) fn new(sender: SyncSender<Vec<u8>>) -> Self {
        let state = Arc::new(StreamState::default());
        let pipe = ChannelWriter { sender, state: state.clone(), buffer: Vec::new(), is_midway: false };
        let options =
            SimpleFileOptions::default().last_modified_time(zip_time_now().unwrap_or_default()).unix_permissions(0o600);
        Self { guard: AbandonGuard { state }, zip: ZipWriter::new_stream(pipe), options, checksums: String::new() }
    }

    pub(super) fn bytes_written(&self) -> u64 {
        self.guard.state.bytes_written.load(Ordering::Relaxed)
    }

    /// Adds a compressed entry that consists of these parts.
    pub(super) fn add_compressed<'a>(
        &mut self,
        path: &str,
        parts: impl IntoIterator<Item = &'a [u8]>,
    ) -> io::Result<()> {
        self.zip.start_file(path, self.options.compression_method(CompressionMethod::Deflated))?;
        let mut sha256 = Sha256::new();
        for part in parts {
            sha256.update(part);
            self.zip.write_all(part)?;
        }
        self.add_checksum(path, &sha256.finalize());
        Ok(())
    }

    /// Begins an uncompressed entry. The caller verifies that the appended bytes have this SHA-256.
    pub(super) fn begin_uncompressed(&mut self, path: &str, sha256: &[u8]) -> io::Result<()> {
        self.add_checksum(path, sha256);
        Ok(self.zip.start_file(path, self.options.compression_method(CompressionMethod::Stored))?)
    }

    pub(super) fn append(&mut self, bytes: &[u8]) -> io::Result<()> {
        self.zip.write_all(bytes)
    }

    fn add_checksum(&mut self, path: &str, sha256: &[u8]) {
        self.checksums += &format!("{}  {path}\n", HEXLOWER.encode(sha256));
    }

    /// Completes the ZIP, and returns its size.
    pub(super) fn finish(mut self) -> io::Result<u64> {
        let checksums = std::mem::take(&mut self.checksums);
        self.add_compressed(CHECKSUMS, [checksums.as_bytes()])?;
        let mut pipe = self.zip.finish()?.into_inner();
        pipe.send_buffer()?;
        pipe.is_midway = false;
        Ok(pipe.state.bytes_written.load(Ordering::Relaxed))
    }
}

/// Returns the current time in the default zone, because a ZIP has no time zones.
fn zip_time_now() -> Option<DateTime> {
    let now = plantao_net::time::find_zone(plantao_net::time::ZONE_DEFAULT).ok()?.to_datetime(jiff::Timestamp::now());
    let [month, day, hour, minute] = [now.month(), now.day(), now.hour(), now.minute()].map(i8::unsigned_abs);
    DateTime::from_date_and_time(now.year().unsigned_abs(), month, day, hour, minute, 0).ok()
}

/// Collects the ZIP's many small writes into pieces for the channel.
struct ChannelWriter {
    sender: SyncSender<Vec<u8>>,
    state: Arc<StreamState>,
    buffer: Vec<u8>,
    /// The channel has received the beginning of the ZIP, but not its end.
    is_midway: bool,
}

impl ChannelWriter {
    fn send_buffer(&mut self) -> io::Result<()> {
        self.is_midway = true;
        self.sender.send(std::mem::take(&mut self.buffer)).map_err(|_| {
            self.state.is_abandoned.store(true, Ordering::Relaxed);
            io::ErrorKind::BrokenPipe.into()
        })
    }
}

impl Write for ChannelWriter {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        if !self.state.is_abandoned.load(Ordering::Relaxed) {
            self.state.bytes_written.fetch_add(bytes.len() as u64, Ordering::Relaxed);
            self.buffer.extend_from_slice(bytes);
            if self.buffer.len() >= PIECE_BYTES {
                self.send_buffer()?;
            }
        }
        Ok(bytes.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

impl Drop for ChannelWriter {
    /// Pads an aborted output. If it broke off after a document that is a ZIP itself, such as a DOCX, it would open as that ZIP.
    fn drop(&mut self) {
        if self.is_midway {
            let _ = self.sender.send(vec![0; PADDING_BYTES]);
        }
    }
}
