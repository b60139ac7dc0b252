//! Holds a file between the browser and the node, so that the upload can continue through another node after a failure.
//!
//! The file on the disk has no name, and is encrypted with a key that exists only in this process's memory.
//! ```text
//! block n, 256 KiB of plaintext (the last one less) ─► ChaCha20-Poly1305, nonce n ─► at offset n × (256 KiB + 16)
//! ```

use axum::body::Bytes;
use plantao_client::images::ImageSource;
use ring::aead::{Aad, CHACHA20_POLY1305, LessSafeKey, MAX_TAG_LEN, NONCE_LEN, Nonce, UnboundKey};
use ring::rand::{SecureRandom as _, SystemRandom};
use std::fs::File;
use std::io;
use std::os::unix::fs::FileExt as _;
use std::path::Path;

pub(super) const BLOCK_BYTES: usize = 256 << 10;
const STORED_BLOCK_BYTES: u64 = (BLOCK_BYTES + MAX_TAG_LEN) as u64;

pub(super) struct Spool {
    file: File,
    key: LessSafeKey,
    bytes: u64,
}

impl Spool {
    pub(super) fn create(directory: &Path) -> io::Result<Self> {
        let mut key = [0; 32];
        SystemRandom::new().fill(&mut key).map_err(crypto_error)?;
        let key = LessSafeKey::new(UnboundKey::new(&CHACHA20_POLY1305, &key).map_err(crypto_error)?);
        Ok(Self { file: tempfile::tempfile_in(directory)?, key, bytes: 0 })
    }

    /// Only the last block may be shorter than [`BLOCK_BYTES`]. Blocks the thread.
    pub(super) fn append(&mut self, mut block: Vec<u8>) -> io::Result<()> {
        assert!(self.bytes.is_multiple_of(BLOCK_BYTES as u64), "a block after the last one would use its nonce again");
        let number = self.bytes / BLOCK_BYTES as u64;
        let length = block.len() as u64;
        let tag = self.key.seal_in_place_separate_tag(nonce(number), Aad::empty(), &mut block).map_err(crypto_error)?;
        self.file.write_all_at(&block, number * STORED_BLOCK_BYTES)?;
        self.file.write_all_at(tag.as_ref(), number * STORED_BLOCK_BYTES + length)?;
        self.bytes += length;
        Ok(())
    }

    fn read_block(&self, number: u64) -> io::Result<Vec<u8>> {
        let length = (self.bytes - number * BLOCK_BYTES as u64).min(BLOCK_BYTES as u64) as usize;
        let mut block = vec![0; length + MAX_TAG_LEN];
        self.file.read_exact_at(&mut block, number * STORED_BLOCK_BYTES)?;
        self.key.open_in_place(nonce(number), Aad::empty(), &mut block).map_err(crypto_error)?;
        block.truncate(length);
        Ok(block)
    }
}

impl ImageSource for Spool {
    fn bytes(&self) -> u64 {
        self.bytes
    }

    fn read(&self, offset: u64, length: usize) -> io::Result<Bytes> {
        if offset.saturating_add(length as u64) > self.bytes {
            return Err(io::ErrorKind::UnexpectedEof.into());
        }
        let mut read = Vec::with_capacity(length);
        while read.len() < length {
            let next = offset + read.len() as u64;
            let block = self.read_block(next / BLOCK_BYTES as u64)?;
            let rest = &block[(next % BLOCK_BYTES as u64) as usize..];
            read.extend_from_slice(&rest[..rest.len().min(length - read.len())]);
        }
        Ok(read.into())
    }
}

fn nonce(block: u64) -> Nonce {
    let mut nonce = [0; NONCE_LEN];
    nonce[..8].copy_from_slice(&block.to_be_bytes());
    Nonce::assume_unique_for_key(nonce)
}

fn crypto_error(_: ring::error::Unspecified) -> io::Error {
    io::ErrorKind::InvalidData.into()
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    #[test]
    fn spool_reads_back_any_range_and_leaves_no_plaintext_or_named_file() {
        let directory = tempfile::tempdir().unwrap();
        let content: Vec<u8> = b"Ana Prado, ".iter().copied().cycle().take(2 * BLOCK_BYTES + 7).collect();
        let mut spool = Spool::create(directory.path()).unwrap();
        content.chunks(BLOCK_BYTES).for_each(|block| spool.append(block.to_vec()).unwrap());
        for (from, length) in [(0, content.len()), (BLOCK_BYTES - 1, 2), (2 * BLOCK_BYTES, 7), (5, 0)] {
            assert_eq!(spool.read(from as u64, length).unwrap(), content[from..from + length]);
        }
        assert!(spool.read(1, content.len()).is_err());

        let mut stored = vec![0; content.len()];
        spool.file.read_exact_at(&mut stored, 0).unwrap();
        assert!(!stored.windows(9).any(|window| window == b"Ana Prado"));
        assert_eq!(std::fs::read_dir(directory.path()).unwrap().count(), 0);
        spool.file.write_all_at(&[!stored[3]], 3).unwrap();
        assert!(spool.read(0, 1).is_err(), "damage is noticed");
    }
}
