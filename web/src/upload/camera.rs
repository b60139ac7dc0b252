//! Reads the date that a camera or a device wrote into an uploaded file.

use plantao_client::images::ImageSource;
use plantao_import_read::Moment;
use rustix::fs::{MemfdFlags, memfd_create};
use std::fs::File;
use std::io::Write as _;

/// Cameras and devices write their dates before the pixels.
const HEAD_BYTES_MAX: u64 = 2 << 20;

/// The reader needs a file, which is created in memory because plaintext must not reach the disk. Blocks the thread.
pub(super) fn read_capture_date(source: &dyn ImageSource) -> Option<Moment> {
    let head = source.read(0, source.bytes().min(HEAD_BYTES_MAX) as usize).ok()?;
    let mut file = File::from(memfd_create("photograph", MemfdFlags::CLOEXEC).ok()?);
    file.write_all(&head).ok()?;
    plantao_import_read::read_image_file("photograph", file).ok()?.taken
}
