//! The source of an upload: bytes that can be read at any offset. Reading them in chunks also computes the SHA-256 of
//! the whole.

use super::{CHUNK_BYTES, HEAD_BYTES, chunk_count};
use bytes::Bytes;
use plantao_text::Phrase;
use sha2::{Digest, Sha256};
use std::fs::File;
use std::io;
use std::os::unix::fs::FileExt;
use std::sync::Arc;

/// Bytes that can be read repeatedly, at any offset.
pub trait ImageSource: Send + Sync + 'static {
    /// Returns the size of the source in bytes.
    fn bytes(&self) -> u64;

    /// Reads exactly `length` bytes at `offset`. Blocks.
    ///
    /// # Errors
    /// The bytes cannot be read.
    fn read(&self, offset: u64, length: usize) -> io::Result<Bytes>;
}

impl ImageSource for Bytes {
    fn bytes(&self) -> u64 {
        self.len() as u64
    }

    fn read(&self, offset: u64, length: usize) -> io::Result<Bytes> {
        let start = usize::try_from(offset).map_err(io::Error::other)?;
        match start.checked_add(length).filter(|end| *end <= self.len()) {
            Some(end) => Ok(self.slice(start..end)),
            None => Err(io::ErrorKind::UnexpectedEof.into()),
        }
    }
}

/// A file as the source of an upload. The digest reveals a file that changes during the upload.
pub struct FileSource {
    file: File,
    bytes: u64,
}

impl FileSource {
    /// Wraps an open file, and records its current size.
    ///
    /// # Errors
    /// The file's size cannot be read.
    pub fn new(file: File) -> io::Result<Self> {
        let bytes = file.metadata()?.len();
        Ok(Self { file, bytes })
    }
}

impl ImageSource for FileSource {
    fn bytes(&self) -> u64 {
        self.bytes
    }

    fn read(&self, offset: u64, length: usize) -> io::Result<Bytes> {
        let mut bytes = vec![0; length];
        self.file.read_exact_at(&mut bytes, offset)?;
        Ok(bytes.into())
    }
}

/// Why the source of an upload could not be read.
#[derive(Debug, thiserror::Error)]
pub enum SourceError {
    /// The operating system returned an error.
    #[error("{}", Phrase("client-source-read"))]
    Read(#[source] io::Error),
    /// The file has shrunk since it was opened.
    #[error("{}", Phrase("client-source-changed"))]
    Changed,
}

impl From<io::Error> for SourceError {
    fn from(error: io::Error) -> Self {
        if error.kind() == io::ErrorKind::UnexpectedEof { Self::Changed } else { Self::Read(error) }
    }
}

/// Reads a source in chunks and hashes each byte once. At most one chunk is in memory.
pub(super) struct HashingReader {
    source: Arc<dyn ImageSource>,
    /// The size of the source when it was opened.
    bytes: u64,
    /// `None` while a worker thread holds the hasher.
    hasher: Option<Sha256>,
    /// The number of leading bytes that `hasher` has consumed.
    hashed: u64,
}

impl HashingReader {
    pub(super) fn new(source: Arc<dyn ImageSource>) -> Self {
        Self { bytes: source.bytes(), source, hasher: Some(Sha256::new()), hashed: 0 }
    }

    /// Returns a new reader at the start of the same source.
    pub(super) fn new_from_start(&self) -> Self {
        Self::new(Arc::clone(&self.source))
    }

    pub(super) fn source(&self) -> &Arc<dyn ImageSource> {
        &self.source
    }

    pub(super) fn bytes(&self) -> u64 {
        self.bytes
    }

    pub(super) fn chunk_count(&self) -> u32 {
        chunk_count(self.bytes)
    }

    /// Reads up to [`HEAD_BYTES`] leading bytes.
    pub(super) async fn read_head(&self) -> Result<Bytes, SourceError> {
        let source = Arc::clone(&self.source);
        let length = usize::try_from(self.bytes).unwrap_or(usize::MAX).min(HEAD_BYTES);
        run_blocking(move || Ok(source.read(0, length)?)).await
    }

    /// Reads chunk `sequence`, which must be below the chunk count. Cancel safe: hashing starts over after a cancelled read.
    pub(super) async fn chunk(&mut self, sequence: u32) -> Result<Bytes, SourceError> {
        let from = u64::from(sequence) * CHUNK_BYTES;
        self.hash_up_to(from).await?;
        let length = CHUNK_BYTES.min(self.bytes.saturating_sub(from));
        if self.hashed == from {
            return self.hash_next(length).await;
        }
        let source = Arc::clone(&self.source);
        run_blocking(move || Ok(source.read(from, usize::try_from(length).map_err(io::Error::other)?)?)).await
    }

    /// Returns the SHA-256 of the whole source, after reading the bytes that are not hashed yet.
    pub(super) async fn digest(&mut self) -> Result<[u8; 32], SourceError> {
        loop {
            self.hash_up_to(self.bytes).await?;
            if let Some(hasher) = &self.hasher {
                return Ok(hasher.clone().finalize().into());
            }
        }
    }

    async fn hash_up_to(&mut self, end: u64) -> Result<(), SourceError> {
        if self.hasher.is_none() {
            // A cancelled read took the hasher with it, so hashing starts over.
            (self.hasher, self.hashed) = (Some(Sha256::new()), 0);
        }
        while self.hashed < end {
            self.hash_next(CHUNK_BYTES.min(end - self.hashed)).await?;
        }
        Ok(())
    }

    async fn hash_next(&mut self, length: u64) -> Result<Bytes, SourceError> {
        let source = Arc::clone(&self.source);
        let from = self.hashed;
        let mut hasher = self.hasher.take().unwrap_or_default();
        let reading = move || {
            let chunk = source.read(from, usize::try_from(length).map_err(io::Error::other)?)?;
            hasher.update(&chunk);
            Ok((hasher, chunk))
        };
        let (hasher, chunk) = run_blocking(reading).await?;
        self.hasher = Some(hasher);
        self.hashed += length;
        Ok(chunk)
    }
}

/// Runs `work` on a thread that may block.
pub(super) async fn run_blocking<T: Send + 'static>(
    work: impl FnOnce() -> Result<T, SourceError> + Send + 'static,
) -> Result<T, SourceError> {
    match plantao_net::system::work::blocking(work).await {
        Ok(done) => done,
        Err(error) => Err(SourceError::Read(io::Error::other(error))),
    }
}

/// SHA-256 of bytes in memory.
pub fn sha256_of(bytes: &[u8]) -> [u8; 32] {
    Sha256::digest(bytes).into()
}

/// Returns the SHA-256 of a whole source, with one chunk in memory at a time.
///
/// # Errors
/// The source cannot be read.
pub async fn digest(source: &Arc<dyn ImageSource>) -> Result<[u8; 32], SourceError> {
    HashingReader::new(Arc::clone(source)).digest().await
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use std::sync::{Mutex, mpsc};

    const BYTES: usize = (2 << 20) + 5;

    fn content() -> Bytes {
        (0..BYTES).map(|at| (at * 7 / 3) as u8).collect()
    }

    // A resumed upload may start at any chunk and may go back. The digest must still cover the whole source.
    #[tokio::test]
    async fn digest_covers_the_whole_source_for_any_read_order() {
        let content = content();
        let expected = sha256_of(&content);
        for order in [vec![0, 1, 2], vec![2], vec![1, 0, 2, 1], vec![]] {
            let mut reading = HashingReader::new(Arc::new(content.clone()));
            assert_eq!((reading.bytes(), reading.chunk_count()), (BYTES as u64, 3));
            assert_eq!(reading.read_head().await.unwrap(), content[..HEAD_BYTES]);
            for sequence in order {
                let from = sequence as usize * (1 << 20);
                let end = (from + (1 << 20)).min(BYTES);
                assert_eq!(reading.chunk(sequence).await.unwrap(), content[from..end]);
            }
            assert_eq!(reading.digest().await.unwrap(), expected);
        }
    }

    /// A source whose reads block until the test releases them.
    struct BlockingSource {
        content: Bytes,
        let_go: Mutex<mpsc::Receiver<()>>,
    }

    impl ImageSource for BlockingSource {
        fn bytes(&self) -> u64 {
            self.content.bytes()
        }

        fn read(&self, offset: u64, length: usize) -> io::Result<Bytes> {
            self.let_go.lock().unwrap().recv().map_err(io::Error::other)?;
            self.content.read(offset, length)
        }
    }

    // An early response from the node cancels a read half-way.
    #[tokio::test]
    async fn cancelled_read_does_not_corrupt_the_digest() {
        let content = content();
        let (let_go, held) = mpsc::channel();
        let mut reading =
            HashingReader::new(Arc::new(BlockingSource { content: content.clone(), let_go: Mutex::new(held) }));
        let_go.send(()).unwrap();
        reading.chunk(0).await.unwrap();
        tokio::select! {
            biased;
            _ = reading.chunk(1) => panic!("nothing let the source give its bytes"),
            () = std::future::ready(()) => {}
        }
        for _ in 0..16 {
            let_go.send(()).unwrap();
        }
        assert_eq!(reading.chunk(1).await.unwrap(), content[1 << 20..2 << 20]);
        assert_eq!(reading.digest().await.unwrap(), sha256_of(&content));
    }

    #[tokio::test]
    async fn file_that_shrinks_is_reported_as_changed() {
        let file = tempfile::NamedTempFile::new().unwrap();
        std::fs::write(file.path(), content()).unwrap();
        let source: Arc<dyn ImageSource> = Arc::new(FileSource::new(File::open(file.path()).unwrap()).unwrap());
        assert_eq!(digest(&source).await.unwrap(), sha256_of(&content()));
        let mut reading = HashingReader::new(Arc::clone(&source));
        reading.chunk(0).await.unwrap();
        file.as_file().set_len(BYTES as u64 - 1).unwrap();
        assert!(matches!(reading.chunk(2).await, Err(SourceError::Changed)));
        assert!(matches!(digest(&source).await, Err(SourceError::Changed)));
    }
}
