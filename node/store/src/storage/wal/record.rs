//! The byte format of the log's records. Consecutive entries share one encrypted record, so that a busy node does not encrypt and
//! index each entry separately (docs/decisions/storage.md).
//!
//! ```text
//! position 'P' record u64 term u64 leader u64 end u64                where the log ends with this record
//! run      'R' count u32 length u32 check u32 sealed[length]         its entries; a run of none truncates the log at `end`
//! vote     'V' term u64 node u64 committed u8
//! sealed, decrypted: (length u32 | payload) for each entry
//! ```
//! The engine drops a last record that ends early, as a crash leaves it, and refuses any other damage. Damage must
//! never look like an early end, so every field that determines a record's length has its own check. The count and
//! length of a run have a CRC-32. Each value has a leading tag, which exposes a flipped type or option byte at once.
//!
//! A record holds up to 32 KiB of entries, because the engine keeps memory for each record. One flipped bit costs that
//! whole record. A purge removes whole records, so a few applied entries may reappear after a start. The committed
//! index gets no sync of its own, because it is only a hint for the next start.

use super::{EntryId, LogEntry, PayloadCipher, StoredVote};
use crate::storage::wal::payload_cipher::PayloadDecryptError;
use bytes::{Buf, Bytes};
use raft_log::codeq::{Decode, Encode};
use std::io::{self, Read, Write};
use std::ops::Range;

/// A record takes entries until it has this many bytes. That bounds the loss from one flipped bit, and the decryption for one
/// read.
const RUN_BYTES: usize = 32 * 1024;
/// The size limit of an encrypted run, checked before a read allocates memory. It is far above `RUN_BYTES` plus the longest
/// payload and the overhead of encryption.
const CIPHERTEXT_BYTES_MAX: u32 = 512 * 1024;

const TAG_POSITION: u8 = b'P';
const TAG_RUN: u8 = b'R';
const TAG_VOTE: u8 = b'V';

type DecryptedEntries = Result<Vec<LogEntry>, PayloadDecryptError>;

/// Where the log ends after a record. Records are numbered, so a later record sorts higher even if it shortens the log.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(super) struct RecordPosition {
    pub(super) record: u64,
    term: u64,
    node: u64,
    /// The index after the last entry.
    pub(super) end: u64,
}

impl RecordPosition {
    /// Returns the position of a record after which the log ends with `last_entry_id`. `None` means an empty log.
    pub(super) fn new(record: u64, last: Option<EntryId>) -> Self {
        let EntryId { term, node, index } = last.unwrap_or_default();
        Self { record, term, node, end: last.map_or(0, |_| index.saturating_add(1)) }
    }

    pub(super) fn last_entry_id(&self) -> Option<EntryId> {
        let index = self.end.checked_sub(1)?;
        Some(EntryId { term: self.term, node: self.node, index })
    }

    /// Returns the id of the first of the `count` entries that end here. `None` if `count` is zero or impossibly large.
    pub(super) fn first_entry_id(&self, count: u32) -> Option<EntryId> {
        let index = self.end.checked_sub(count.into())?;
        (count > 0).then_some(EntryId { term: self.term, node: self.node, index })
    }
}

/// Consecutive entries of one leader, encrypted together as they are stored on disk.
#[derive(Clone, Default)]
pub(super) struct EntryRun {
    pub(super) count: u32,
    ciphertext: Bytes,
}

/// Omits the ciphertext, because the engine prints records on unexpected errors, and it does not belong in service logs.
impl std::fmt::Debug for EntryRun {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "EntryRun({} entries, {} bytes)", self.count, self.ciphertext.len())
    }
}

impl EntryRun {
    /// Returns a run without entries that only fills space.
    pub(super) fn padding() -> Self {
        Self { count: 0, ciphertext: vec![0x55; RUN_BYTES * 8].into() }
    }

    /// Encrypts consecutive entries into as few runs as possible. Returns each run with the id of its first entry.
    pub(super) fn encrypt<'a>(
        entries: impl IntoIterator<Item = &'a LogEntry>,
        cipher: &dyn PayloadCipher,
    ) -> Vec<(EntryId, Self)> {
        let mut entries = entries.into_iter().peekable();
        let mut runs = Vec::new();
        while let Some(first) = entries.peek().map(|entry| entry.id) {
            let mut count = 0;
            let mut frames = Vec::new();
            let leader = (first.term, first.node);
            while let Some(LogEntry { payload, .. }) =
                entries.next_if(|entry| (entry.id.term, entry.id.node) == leader && frames.len() < RUN_BYTES)
            {
                let length = u32::try_from(payload.len()).expect("payloads are at most PAYLOAD_BYTES_MAX long");
                frames.extend_from_slice(&length.to_be_bytes());
                frames.extend_from_slice(payload);
                count += 1;
            }
            runs.push((first, Self { count, ciphertext: cipher.encrypt(first.index, &frames).into() }));
        }
        runs
    }

    /// Decrypts the run's entries. `first` is the id of the first entry.
    ///
    /// # Errors
    /// The run is damaged, or was encrypted for another index or with another key.
    pub(super) fn decrypt(&self, first: EntryId, cipher: &dyn PayloadCipher) -> DecryptedEntries {
        let mut frames = Bytes::from(cipher.decrypt(first.index, &self.ciphertext)?);
        let mut entries = Vec::new();
        for index in (first.index..).take(self.count as usize) {
            let length = frames.try_get_u32().map_err(|_| PayloadDecryptError::Rejected)? as usize;
            if length > frames.len() {
                return Err(PayloadDecryptError::Rejected);
            }
            entries.push(LogEntry { id: EntryId { index, ..first }, payload: frames.split_to(length) });
        }
        if frames.is_empty() { Ok(entries) } else { Err(PayloadDecryptError::Rejected) }
    }

    pub(super) fn bytes(&self) -> usize {
        self.ciphertext.len()
    }

    /// Encodes the tag, count and length, which the CRC covers.
    fn encode_head(count: u32, length: u32) -> [u8; 9] {
        let mut head = [TAG_RUN; 9];
        head[1..5].copy_from_slice(&count.to_be_bytes());
        head[5..].copy_from_slice(&length.to_be_bytes());
        head
    }
}

/// A record that holds some of the entries that a read requested.
#[derive(Debug)]
pub(super) struct RecordSlice {
    pub(super) first: EntryId,
    pub(super) run: EntryRun,
    /// The indexes of the requested entries in this record.
    pub(super) requested: Range<u64>,
}

impl RecordSlice {
    /// Decrypts the record, and returns the requested entries.
    pub(super) fn decrypt(&self, cipher: &dyn PayloadCipher) -> DecryptedEntries {
        let mut entries = self.run.decrypt(self.first, cipher)?;
        entries.retain(|entry| self.requested.contains(&entry.id.index));
        Ok(entries)
    }
}

/// For `plantao_node::fuzzing`: decodes a position, a vote and a run from the front of `bytes`, and encodes each again.
pub fn reencode_log_values(bytes: &[u8]) -> [Option<Vec<u8>>; 3] {
    fn reencode_as<T: Decode + Encode>(bytes: &[u8]) -> Option<Vec<u8>> {
        let mut encoded = Vec::new();
        T::decode(bytes).ok()?.encode(&mut encoded).ok()?;
        Some(encoded)
    }
    [reencode_as::<RecordPosition>(bytes), reencode_as::<StoredVote>(bytes), reencode_as::<EntryRun>(bytes)]
}

/// For `plantao_node::fuzzing`: encodes ciphertext as an `EntryRun`. The result is empty if the ciphertext is too long.
pub fn encode_run(ciphertext: &[u8]) -> Vec<u8> {
    let mut encoded = Vec::new();
    // Encoding fails before it writes anything, so an error gives an empty result.
    let _ = EntryRun { count: 1, ciphertext: Bytes::copy_from_slice(ciphertext) }.encode(&mut encoded);
    encoded
}

pub(super) fn invalid_data_error(what: &'static str) -> io::Error {
    io::Error::new(io::ErrorKind::InvalidData, what)
}

fn expect_tag_byte(reader: &mut impl Read, tag: u8) -> io::Result<()> {
    if read_array(reader)? == [tag] { Ok(()) } else { Err(invalid_data_error("a value begins with the wrong tag")) }
}

fn read_array<const N: usize>(reader: &mut impl Read) -> io::Result<[u8; N]> {
    let mut bytes = [0; N];
    reader.read_exact(&mut bytes)?;
    Ok(bytes)
}

impl Encode for RecordPosition {
    fn encode<W: Write>(&self, mut writer: W) -> io::Result<usize> {
        let mut bytes = [TAG_POSITION; 33];
        bytes[1..].copy_from_slice([self.record, self.term, self.node, self.end].map(u64::to_be_bytes).as_flattened());
        writer.write_all(&bytes)?;
        Ok(bytes.len())
    }
}

impl Decode for RecordPosition {
    fn decode<R: Read>(mut reader: R) -> io::Result<Self> {
        expect_tag_byte(&mut reader, TAG_POSITION)?;
        let mut number = || read_array(&mut reader).map(u64::from_be_bytes);
        Ok(Self { record: number()?, term: number()?, node: number()?, end: number()? })
    }
}

impl Encode for StoredVote {
    fn encode<W: Write>(&self, mut writer: W) -> io::Result<usize> {
        writer.write_all(&[TAG_VOTE])?;
        writer.write_all(&self.term.to_be_bytes())?;
        writer.write_all(&self.node.to_be_bytes())?;
        writer.write_all(&[u8::from(self.committed)])?;
        Ok(18)
    }
}

impl Decode for StoredVote {
    fn decode<R: Read>(mut reader: R) -> io::Result<Self> {
        expect_tag_byte(&mut reader, TAG_VOTE)?;
        let mut number = || read_array(&mut reader).map(u64::from_be_bytes);
        let (term, node) = (number()?, number()?);
        match read_array(&mut reader)? {
            [0] => Ok(Self { term, node, committed: false }),
            [1] => Ok(Self { term, node, committed: true }),
            _ => Err(invalid_data_error("a vote is neither committed nor not")),
        }
    }
}

impl Encode for EntryRun {
    fn encode<W: Write>(&self, mut writer: W) -> io::Result<usize> {
        let length = u32::try_from(self.ciphertext.len()).ok().filter(|length| *length <= CIPHERTEXT_BYTES_MAX);
        let length = length.ok_or_else(|| io::Error::new(io::ErrorKind::InvalidInput, "a sealed run is too large"))?;
        let head = Self::encode_head(self.count, length);
        writer.write_all(&head)?;
        writer.write_all(&crc32fast::hash(&head).to_be_bytes())?;
        writer.write_all(&self.ciphertext)?;
        Ok(head.len() + 4 + self.ciphertext.len())
    }
}

impl Decode for EntryRun {
    fn decode<R: Read>(mut reader: R) -> io::Result<Self> {
        expect_tag_byte(&mut reader, TAG_RUN)?;
        let mut number = || read_array(&mut reader).map(u32::from_be_bytes);
        let (count, length, check) = (number()?, number()?, number()?);
        if check != crc32fast::hash(&Self::encode_head(count, length)) || length > CIPHERTEXT_BYTES_MAX {
            return Err(invalid_data_error("count and length of a run fail their check"));
        }
        let mut bytes = vec![0; length as usize];
        reader.read_exact(&mut bytes)?;
        Ok(Self { count, ciphertext: bytes.into() })
    }
}
