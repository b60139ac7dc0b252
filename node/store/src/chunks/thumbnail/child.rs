//! Runs the decoders in a child process, one image at a time, so that no image can stop a node.
//!
//! ```text
//! node ── the image on stdin ──► plantaod thumbnail ── a JPEG on stdout ──► node
//!                                   └ HEIC ─► heif-thumbnailer, if it is installed ─► PNG ┘
//! ```
//! The child gets no key and no environment. It limits its own memory and CPU time before it reads a byte.

use super::{ContentType, EDGE_PIXELS_MAX, SOURCE_BYTES_MAX, ThumbnailError, make_thumbnail, thumbnail_of_upright_png};
use plantao_node_types::limits::THUMBNAIL_BYTES_MAX;
use procfs_core::FromRead as _;
use procfs_core::process::Status;
use rustix::fs::{MemfdFlags, memfd_create};
use rustix::process::{Resource, Rlimit, setrlimit};
use std::fs::{self, File};
use std::io::{self, Read as _, Write as _};
use std::path::Path;
use std::process::Stdio;
use std::sync::Arc;
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::process::{Child, Command};
use tokio::sync::{OwnedSemaphorePermit, Semaphore};
use zeroize::Zeroizing;

/// Memory that the child may use beyond its size at start: the file, the decoded pixels and the allocator's slack.
const MEMORY_BYTES_MAX: u64 = 320 << 20;
/// A photograph takes less than a second.
const CPU_SECONDS_MAX: u64 = 20;
/// libheif's thumbnailer, from the Debian package of the same name. It rotates the picture upright.
const HEIF_THUMBNAILER: &str = "/usr/bin/heif-thumbnailer";

/// Lets a node make one thumbnail at a time.
#[derive(Clone)]
pub struct Thumbnailer {
    /// `None` for a node that makes no thumbnails.
    permits: Option<Arc<Semaphore>>,
}

/// The right to make one thumbnail.
pub struct ThumbnailPermit {
    permit: OwnedSemaphorePermit,
}

/// A running child process. Dropping this kills it.
pub struct ThumbnailProcess {
    child: Child,
    _permit: OwnedSemaphorePermit,
}

impl Default for Thumbnailer {
    fn default() -> Self {
        Self { permits: Some(Arc::new(Semaphore::new(1))) }
    }
}

impl Thumbnailer {
    /// Makes no thumbnails. For a node that runs in a program other than `plantaod`, such as the simulation.
    pub const fn disabled() -> Self {
        Self { permits: None }
    }

    /// Whether an image of this type may get a thumbnail.
    pub fn can_decode(&self, kind: ContentType) -> bool {
        let has_decoder = match kind {
            ContentType::Jpeg | ContentType::Png => true,
            ContentType::Heic => Path::new(HEIF_THUMBNAILER).exists(),
            _ => false,
        };
        self.permits.is_some() && has_decoder
    }

    /// Waits until no other thumbnail is being made. Cancel safe.
    pub async fn acquire_permit(&self) -> Result<ThumbnailPermit, ThumbnailError> {
        let permits = self.permits.clone().ok_or(ThumbnailError::Stopped)?;
        permits.acquire_owned().await.map(|permit| ThumbnailPermit { permit }).map_err(to_stopped_error)
    }
}

impl ThumbnailPermit {
    /// Starts the child process.
    pub fn spawn_process(self) -> Result<ThumbnailProcess, ThumbnailError> {
        // Run this same executable, even if a package upgrade has replaced its file.
        let mut command = Command::new("/proc/self/exe");
        command.arg0("plantaod").arg("thumbnail").kill_on_drop(true);
        // By default the allocator maps a gigabyte at start, before the child can set its memory limit.
        command.env_clear().env("MIMALLOC_ARENA_RESERVE", "32MiB");
        command.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::null());
        Ok(ThumbnailProcess { child: command.spawn().map_err(to_stopped_error)?, _permit: self.permit })
    }
}

impl ThumbnailProcess {
    /// Passes on the next bytes of the image.
    pub async fn write_image_bytes(&mut self, piece: &[u8]) -> Result<(), ThumbnailError> {
        self.child.stdin.as_mut().ok_or(ThumbnailError::Stopped)?.write_all(piece).await.map_err(to_stopped_error)
    }

    /// Ends the image, and waits for its thumbnail.
    pub async fn finish(mut self) -> Result<Zeroizing<Vec<u8>>, ThumbnailError> {
        drop(self.child.stdin.take());
        let stdout = self.child.stdout.take().ok_or(ThumbnailError::Stopped)?;
        let mut stdout = stdout.take(u64::from(THUMBNAIL_BYTES_MAX) + 1);
        let mut thumbnail_bytes = Zeroizing::new(Vec::new());
        stdout.read_to_end(&mut thumbnail_bytes).await.map_err(to_stopped_error)?;
        if thumbnail_bytes.len() > THUMBNAIL_BYTES_MAX as usize {
            return Err(ThumbnailError::Encode);
        }
        let has_succeeded = self.child.wait().await.map_err(to_stopped_error)?.success() && !thumbnail_bytes.is_empty();
        if has_succeeded { Ok(thumbnail_bytes) } else { Err(ThumbnailError::Stopped) }
    }
}

fn to_stopped_error<E>(_: E) -> ThumbnailError {
    ThumbnailError::Stopped
}

/// The child's side: reads an image from the standard input, and writes its thumbnail to the standard output.
pub fn run_thumbnail_child() -> io::Result<()> {
    limit_this_process()?;
    // Reserved at once, because a vector that doubles needs its old and its new memory together.
    let mut image = Vec::with_capacity(SOURCE_BYTES_MAX + 1);
    io::stdin().take(SOURCE_BYTES_MAX as u64 + 1).read_to_end(&mut image)?;
    let result = match ContentType::sniff(&image) {
        Some(ContentType::Heic) => thumbnail_of_upright_png(&small_png_of_heic(&image)?),
        Some(kind) => make_thumbnail(kind, &image),
        None => Err(ThumbnailError::Decode),
    };
    let mut stdout = io::stdout();
    stdout.write_all(&result.map_err(io::Error::other)?)?;
    stdout.flush()
}

fn limit_this_process() -> io::Result<()> {
    // If memory runs out, the kernel should kill this process and not the node. A container may forbid this setting.
    let _ = fs::write("/proc/self/oom_score_adj", "1000");
    let limits = [(Resource::Data, mapped_bytes()? + MEMORY_BYTES_MAX), (Resource::Cpu, CPU_SECONDS_MAX)];
    for (resource, most) in limits {
        setrlimit(resource, Rlimit { current: Some(most), maximum: Some(most) })?;
    }
    crate::crypto::process_protection::protect_process_memory().map_err(io::Error::other)
}

/// Returns the memory that already counts against the process's data limit.
fn mapped_bytes() -> io::Result<u64> {
    let kib = Status::from_file("/proc/self/status").map_err(io::Error::other)?.vmdata;
    kib.map(|kib| kib << 10).ok_or_else(|| io::ErrorKind::InvalidData.into())
}

/// Converts HEIC with libheif's thumbnailer, which inherits the limits. Its input file is in memory, to keep plaintext off disk.
fn small_png_of_heic(image: &[u8]) -> io::Result<Vec<u8>> {
    let mut file = File::from(memfd_create("image", MemfdFlags::CLOEXEC)?);
    file.write_all(image)?;
    let mut command = std::process::Command::new(HEIF_THUMBNAILER);
    command.args(["-s", &EDGE_PIXELS_MAX.to_string(), "/proc/self/fd/0", "/proc/self/fd/1"]);
    Ok(command.stdin(file).stderr(Stdio::null()).output()?.stdout)
}
