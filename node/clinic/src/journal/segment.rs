//! Journal segments on disk. A segment holds records of `length u32 BE | CRC-32 of length and frame u32 BE | frame`,
//! followed by preallocated space.
//!
//! The preallocated space is filled with [`PREALLOCATION_BYTE`]. A note that does not lengthen the file needs no sync of the file's
//! metadata, which costs two to three times as much.
//!
//! A disk that loses synced data may have fewer notes than the audit trail. Notes written before the node notices this have
//! sequence numbers that the audit trail has already seen, so the journal moves them to later numbers:
//! ```text
//! write renumbered copies ─► save the audit trail's position in `behind` ─► rename the copies ─► remove the old segments
//! ```
//!
//! The numbers have no gaps, because the rule that applies a batch requires consecutive notes. `fallocate` would not spare the
//! slow sync, because the first write to each reserved block still changes the file's metadata.
//!
//! The journal's id has a checksum. With a damaged id no note would decrypt, and the node would drop them all as a torn tail.
//! Trying the id on the notes cannot replace the checksum, because a journal may be empty.

use super::ReadEvent;
use plantao_node_rules::clinic::audit::ReadNote;
use plantao_node_rules::{JournalId, codec};
use plantao_node_store::crypto::JournalCipher;
use plantao_node_store::storage::fs::{
    FsError, create_dir_durably, overwrite_in_place, read_bounded, remove_durably, rename_durably, sync_dir,
    write_durably,
};
use plantao_text::{Phrase, text};
use std::collections::VecDeque;
use std::fs::{File, OpenOptions};
use std::io;
use std::os::unix::fs::{FileExt, OpenOptionsExt};
use std::path::{Path, PathBuf};

/// A segment is closed when it is this long.
const SEGMENT_BYTES: u64 = 4 << 20;
/// A segment grows in steps of this size, which hold more than a thousand notes.
const GROWTH_BYTES: u64 = 256 << 10;
/// The byte that fills preallocated space. No record begins with it, and no disk returns it for lost data.
const PREALLOCATION_BYTE: u8 = 0xa5;
/// Maximum number of reads of a segment that looks damaged.
const READS_MAX: u32 = 3;
/// Longest frame: far more than one entry needs.
const FRAME_BYTES_MAX: u32 = 4096;
/// Entries kept in memory for the submitter; older ones are read from disk.
const RECENT_MAX: usize = 16_384;

/// The file that records up to which sequence the audit trail has every note. It overrides any segments up to that sequence.
const AUDIT_TRAIL_POSITION_FILE: &str = "behind";
/// Notes per segment when notes are renumbered. Even with the longest notes, such a segment stays within the read limit.
const MOVED_NOTES_PER_SEGMENT: usize = 1_024;

/// Why the journal cannot be used.
#[derive(Debug, thiserror::Error)]
pub enum JournalError {
    /// A journal file cannot be read, written or removed.
    #[error("{}", Phrase("request-journal-not-kept"))]
    File(#[from] FsError),
    /// The directory cannot be listed, or a segment cannot be opened.
    #[error("{}", Phrase("request-journal-not-opened"))]
    Open(#[source] io::Error),
    /// A synced entry is missing or corrupted.
    #[error("{}", text!("request-journal-damaged", sequence))]
    Damaged {
        /// The first bad entry, or 0 if the file `id` or `behind` is bad.
        sequence: u64,
    },
    /// The writer thread could not be started.
    #[error("{}", Phrase("request-journal-no-thread"))]
    Thread(#[source] io::Error),
}

struct Segment {
    path: PathBuf,
    first_sequence: u64,
    last_sequence: u64,
    /// Bytes of notes, without the preallocated space.
    bytes: u64,
}

/// The segment that new notes are appended to.
struct OpenSegment {
    file: File,
    /// The file's length, including the preallocated space.
    bytes: u64,
}

/// The damaged tail that was truncated from the last segment when the journal was opened.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct TruncatedTail {
    /// The sequence of the last note that was kept.
    pub after: u64,
    pub bytes: u64,
    /// Whether the tail contained a complete note. That suggests corruption, because a crash seldom leaves one.
    pub had_complete_note: bool,
}

pub(super) struct Segments {
    directory: PathBuf,
    cipher: JournalCipher,
    bytes_max: u64,
    segments: VecDeque<Segment>,
    open: Option<OpenSegment>,
    recent: VecDeque<ReadNote>,
    last_sequence: u64,
    /// The sequence of the last note on disk when the journal was opened.
    last_at_open: u64,
    broken: bool,
    truncated_tail: Option<TruncatedTail>,
}

fn segment_path(directory: &Path, first: u64) -> PathBuf {
    directory.join(format!("{first:016x}.seg"))
}

/// Formats the file `id`: the id and its CRC-32 in hexadecimal. Every entry is bound to the id, so with a damaged id no entry
/// would decrypt, and all would look like a torn tail.
fn id_text(id: JournalId) -> String {
    with_checksum(&id.to_string())
}

fn parse_id(text: &[u8]) -> Option<JournalId> {
    let (id, _) = std::str::from_utf8(text).ok()?.split_once(' ')?;
    id.parse().ok().filter(|id| id_text(*id).as_bytes() == text)
}

fn audit_position_text(sequence: u64) -> String {
    with_checksum(&format!("{sequence:016x}"))
}

fn with_checksum(text: &str) -> String {
    format!("{text} {:08x}\n", crc32fast::hash(text.as_bytes()))
}

fn parse_audit_position(text: &[u8]) -> Option<u64> {
    let (sequence, _) = std::str::from_utf8(text).ok()?.split_once(' ')?;
    u64::from_str_radix(sequence, 16).ok().filter(|sequence| audit_position_text(*sequence).as_bytes() == text)
}

/// Lists the files that end in `suffix`, and returns their first sequence numbers in order.
fn list_first_sequences(directory: &Path, suffix: &str) -> Result<Vec<u64>, JournalError> {
    let mut firsts = Vec::new();
    for entry in std::fs::read_dir(directory).map_err(JournalError::Open)? {
        let name = entry.map_err(JournalError::Open)?.file_name();
        let first = name.to_str().and_then(|name| u64::from_str_radix(name.strip_suffix(suffix)?, 16).ok());
        firsts.extend(first);
    }
    firsts.sort_unstable();
    Ok(firsts)
}

/// The suffix names the audit trail's sequence, so that a copy counts only for the renumbering that made it.
fn renumbered_suffix(audit_sequence: u64) -> String {
    format!(".after-{audit_sequence:016x}")
}

fn renumbered_path(directory: &Path, first: u64, audit_sequence: u64) -> PathBuf {
    directory.join(format!("{first:016x}{}", renumbered_suffix(audit_sequence)))
}

/// Finishes a renumbering, which a crash may have interrupted. The copies become segments, and the old segments are deleted.
fn finish_renumbering(directory: &Path, audit_sequence: u64) -> Result<(), JournalError> {
    for first in list_first_sequences(directory, &renumbered_suffix(audit_sequence))? {
        let copy = renumbered_path(directory, first, audit_sequence);
        rename_durably(&copy, &segment_path(directory, first))?;
    }
    for first in list_first_sequences(directory, ".seg")?.into_iter().filter(|first| *first <= audit_sequence) {
        remove_durably(&segment_path(directory, first))?;
    }
    Ok(())
}

impl Segments {
    fn empty(cipher: JournalCipher) -> Self {
        let (directory, segments, open, recent, truncated_tail) = Default::default();
        Self {
            directory,
            cipher,
            bytes_max: 0,
            segments,
            open,
            recent,
            last_sequence: 0,
            last_at_open: 0,
            broken: false,
            truncated_tail,
        }
    }
    pub(super) fn open(
        directory: PathBuf,
        fresh_id: JournalId,
        bytes_max: u64,
        cipher: Box<dyn FnOnce(JournalId) -> JournalCipher + Send>,
    ) -> Result<(JournalId, Self), JournalError> {
        create_dir_durably(&directory)?;
        let audit_sequence = match read_bounded(&directory.join(AUDIT_TRAIL_POSITION_FILE), 64) {
            Ok(text) => Some(parse_audit_position(&text).ok_or(JournalError::Damaged { sequence: 0 })?),
            Err(error) if error.is_not_found() => None,
            Err(error) => return Err(JournalError::File(error)),
        };
        if let Some(audit_sequence) = audit_sequence {
            finish_renumbering(&directory, audit_sequence)?;
        }
        let firsts = list_first_sequences(&directory, ".seg")?;
        let id_path = directory.join("id");
        let id = match read_bounded(&id_path, 64) {
            Ok(text) => parse_id(&text).ok_or(JournalError::Damaged { sequence: 0 })?,
            Err(error) if error.is_not_found() && firsts.is_empty() => {
                write_durably(&id_path, id_text(fresh_id).as_bytes())?;
                fresh_id
            }
            Err(error) if error.is_not_found() => return Err(JournalError::Damaged { sequence: 0 }),
            Err(error) => return Err(JournalError::File(error)),
        };
        let last_sequence = firsts.first().map_or(audit_sequence.unwrap_or(0), |first| first.saturating_sub(1));
        let mut this = Self { directory, bytes_max, last_sequence, ..Self::empty(cipher(id)) };
        for (i, first) in firsts.iter().enumerate() {
            this.load_segment(*first, i + 1 == firsts.len())?;
        }
        this.last_at_open = this.last_sequence;
        Ok((id, this))
    }

    /// Loads one segment. Only the last segment may end in a torn entry, which is truncated.
    fn load_segment(&mut self, first: u64, is_last: bool) -> Result<(), JournalError> {
        let path = segment_path(&self.directory, first);
        if first != self.last_sequence + 1 {
            return Err(JournalError::Damaged { sequence: self.last_sequence + 1 });
        }
        let mut reads = 0;
        let (bytes, notes, valid_bytes) = loop {
            let bytes = read_bounded(&path, SEGMENT_BYTES * 2)?;
            let (notes, valid_bytes) = self.decode_notes(&bytes, first);
            reads += 1;
            // Read again before truncating: a read error may be transient, and truncation is permanent.
            if reads == READS_MAX || trim_preallocation(bytes.get(valid_bytes..).unwrap_or_default()).is_empty() {
                break (bytes, notes, valid_bytes);
            }
        };
        let lost = trim_preallocation(bytes.get(valid_bytes..).unwrap_or_default());
        let valid = if lost.is_empty() { bytes.as_slice() } else { bytes.get(..valid_bytes).unwrap_or_default() };
        if !lost.is_empty() {
            if !is_last {
                return Err(JournalError::Damaged { sequence: first + notes.len() as u64 });
            }
            let file = OpenOptions::new().write(true).open(&path).map_err(JournalError::Open)?;
            file.set_len(valid_bytes as u64).map_err(JournalError::Open)?;
            let after = self.last_sequence + notes.len() as u64;
            let had_complete_note = contains_valid_frame(lost);
            // A torn entry's read was never answered, but a corrupted entry's may have been. The two look alike, so always warn.
            tracing::warn!(
                after,
                bytes = lost.len(),
                had_whole = had_complete_note,
                "the end of the journal of reads was no whole note and is cut"
            );
            self.truncated_tail = Some(TruncatedTail { after, bytes: lost.len() as u64, had_complete_note });
        }
        if is_last {
            // Rewrite and sync the last segment with its preallocated space, because both may exist only in the page cache.
            overwrite_in_place(&path, 0, valid)?;
        }
        self.last_sequence += notes.len() as u64;
        self.push_segment(path, first, valid_bytes as u64);
        notes.into_iter().for_each(|note| self.cache_note(note));
        Ok(())
    }

    fn push_segment(&mut self, path: PathBuf, first_sequence: u64, bytes: u64) {
        self.segments.push_back(Segment { path, first_sequence, last_sequence: self.last_sequence, bytes });
    }

    fn decode_notes(&self, bytes: &[u8], first: u64) -> (Vec<ReadNote>, usize) {
        let mut notes = Vec::new();
        let mut rest = bytes;
        while let Some((frame, after)) = split_record(rest) {
            let sequence = first + notes.len() as u64;
            let note =
                self.cipher.decrypt(sequence, frame).ok().and_then(|plain| codec::decode_row::<ReadNote>(&plain).ok());
            let Some(note) = note.filter(|note| note.sequence == sequence) else { break };
            notes.push(note);
            rest = after;
        }
        (notes, bytes.len() - rest.len())
    }

    fn cache_note(&mut self, note: ReadNote) {
        if self.recent.len() == RECENT_MAX {
            self.recent.pop_front();
        }
        self.recent.push_back(note);
    }

    pub(super) fn first_sequence(&self) -> u64 {
        self.segments.front().map_or(self.last_sequence + 1, |segment| segment.first_sequence)
    }

    pub(super) fn last_sequence(&self) -> u64 {
        self.last_sequence
    }

    pub(super) fn truncated_tail(&self) -> Option<TruncatedTail> {
        self.truncated_tail
    }

    pub(super) fn is_broken(&self) -> bool {
        self.broken
    }

    pub(super) fn is_full(&self) -> bool {
        self.segments.iter().map(|segment| segment.bytes).sum::<u64>() >= self.bytes_max
    }

    /// If the audit trail's `sequence` is beyond the notes found on disk at the start, renumbers the newer notes to follow it.
    pub(super) fn renumber_after(&mut self, sequence: u64) -> Result<(), JournalError> {
        if sequence <= self.last_at_open {
            return Ok(());
        }
        let mut renumbered = Vec::new();
        let mut from = self.last_at_open;
        loop {
            let notes = self.entries_after(from, usize::MAX)?;
            let Some(last) = notes.last() else { break };
            from = last.sequence;
            renumbered.extend(notes);
        }
        for (note, number) in renumbered.iter_mut().zip(sequence + 1..) {
            note.sequence = number;
        }
        // Delete the copies of an earlier, uncommitted renumbering, so that this one does not adopt them.
        for first in list_first_sequences(&self.directory, &renumbered_suffix(sequence))? {
            remove_durably(&renumbered_path(&self.directory, first, sequence))?;
        }
        let mut segments = VecDeque::new();
        for notes in renumbered.chunks(MOVED_NOTES_PER_SEGMENT) {
            let mut sequences = notes.iter().map(|note| note.sequence);
            let Some(first_sequence) = sequences.next() else { continue };
            let last_sequence = sequences.next_back().unwrap_or(first_sequence);
            let path = segment_path(&self.directory, first_sequence);
            let bytes: Vec<u8> = notes.iter().flat_map(|note| encode_record(note, &self.cipher)).collect();
            write_durably(&renumbered_path(&self.directory, first_sequence, sequence), &bytes)?;
            segments.push_back(Segment { path, first_sequence, last_sequence, bytes: bytes.len() as u64 });
        }
        write_durably(&self.directory.join(AUDIT_TRAIL_POSITION_FILE), audit_position_text(sequence).as_bytes())?;
        finish_renumbering(&self.directory, sequence)?;
        let found = self.last_at_open;
        let moved_count = renumbered.len();
        tracing::warn!(
            found,
            trail = sequence,
            moved_count,
            "the disk of this node lost notes of reads that the trail has"
        );
        self.last_sequence = sequence + renumbered.len() as u64;
        (self.last_at_open, self.segments, self.open) = (sequence, segments, None);
        self.recent.clear();
        renumbered.into_iter().for_each(|note| self.cache_note(note));
        Ok(())
    }

    /// Appends notes with one write and one sync. After an error the journal stays broken.
    pub(super) fn append<'a>(&mut self, reads: impl Iterator<Item = &'a ReadEvent>) -> Result<(), ()> {
        let appended = self.try_append(reads);
        self.broken |= appended.is_err();
        appended.map_err(drop)
    }

    fn try_append<'a>(&mut self, reads: impl Iterator<Item = &'a ReadEvent>) -> io::Result<()> {
        if self.open.is_none() || self.segments.back().is_none_or(|segment| segment.bytes >= SEGMENT_BYTES) {
            self.start_segment()?;
        }
        let mut bytes = Vec::new();
        let mut notes = Vec::new();
        for read in reads {
            let ReadEvent { actor, at, object, patient, shown } = *read;
            let sequence = self.last_sequence + notes.len() as u64 + 1;
            let note = ReadNote { sequence, actor, at, object, patient, allowed: shown.is_some(), version: shown };
            bytes.extend_from_slice(&encode_record(&note, &self.cipher));
            notes.push(note);
        }
        let (Some(open), Some(segment)) = (&mut self.open, self.segments.back_mut()) else {
            return Err(io::Error::other("no segment is open"));
        };
        let end = segment.bytes + bytes.len() as u64;
        if end > open.bytes {
            // One sync makes both the notes and the new preallocated space durable.
            open.bytes = end.next_multiple_of(GROWTH_BYTES);
            let room = usize::try_from(open.bytes - end).map_err(io::Error::other)?;
            bytes.resize(bytes.len() + room, PREALLOCATION_BYTE);
        }
        open.file.write_all_at(&bytes, segment.bytes)?;
        open.file.sync_data()?;
        self.last_sequence += notes.len() as u64;
        (segment.last_sequence, segment.bytes) = (self.last_sequence, end);
        notes.into_iter().for_each(|note| self.cache_note(note));
        Ok(())
    }

    fn start_segment(&mut self) -> io::Result<()> {
        let first = self.last_sequence + 1;
        let path = segment_path(&self.directory, first);
        // Truncate, because an earlier run that wrote no complete note may have left a segment of the same name.
        let file = OpenOptions::new().create(true).write(true).truncate(true).mode(0o600).open(&path)?;
        sync_dir(&self.directory).map_err(io::Error::other)?;
        if self.segments.back().is_none_or(|segment| segment.first_sequence != first) {
            self.push_segment(path, first, 0);
        }
        self.open = Some(OpenSegment { file, bytes: 0 });
        Ok(())
    }

    pub(super) fn entries_after(&mut self, sequence: u64, limit: usize) -> Result<Vec<ReadNote>, JournalError> {
        let remembered = self.recent.front().map_or(self.last_sequence + 1, |note| note.sequence);
        if sequence + 1 >= remembered {
            let skip = usize::try_from(sequence + 1 - remembered).unwrap_or(usize::MAX);
            return Ok(self.recent.iter().skip(skip).take(limit).cloned().collect());
        }
        let Some(segment) = self.segments.iter().find(|segment| segment.last_sequence > sequence) else {
            return Ok(Vec::new());
        };
        let bytes = read_bounded(&segment.path, SEGMENT_BYTES * 2)?;
        let (notes, _) = self.decode_notes(&bytes, segment.first_sequence);
        if segment.first_sequence + (notes.len() as u64) <= segment.last_sequence {
            return Err(JournalError::Damaged { sequence: segment.first_sequence + notes.len() as u64 });
        }
        Ok(notes.into_iter().filter(|note| note.sequence > sequence).take(limit).collect())
    }

    pub(super) fn remove_segments_through(&mut self, sequence: u64) -> Result<(), JournalError> {
        while let Some(segment) =
            self.segments.front().filter(|segment| segment.last_sequence <= sequence && segment.bytes > 0)
        {
            if self.segments.len() == 1 {
                if segment.bytes < SEGMENT_BYTES && !self.is_full() {
                    break;
                }
                self.open = None;
            }
            remove_durably(&segment.path)?;
            self.segments.pop_front();
        }
        Ok(())
    }
}

/// For `plantao_node::fuzzing`: decodes the valid notes at the start of a segment, and returns them with their length in bytes.
pub fn decode_for_fuzzing(bytes: &[u8], first: u64, cipher: JournalCipher) -> (Vec<ReadNote>, usize) {
    Segments::empty(cipher).decode_notes(bytes, first)
}

/// Encodes one note as a record of a segment.
pub fn encode_record(note: &ReadNote, cipher: &JournalCipher) -> Vec<u8> {
    let frame = cipher.encrypt(note.sequence, &codec::encode_row(note));
    let length = u32::try_from(frame.len()).unwrap_or(u32::MAX);
    [&length.to_be_bytes(), &checksum(length, &frame).to_be_bytes(), frame.as_slice()].concat()
}

/// Strips the preallocated space from the end of `bytes`.
fn trim_preallocation(bytes: &[u8]) -> &[u8] {
    let end = bytes.iter().rposition(|byte| *byte != PREALLOCATION_BYTE).map_or(0, |last| last + 1);
    bytes.get(..end).unwrap_or_default()
}

/// Splits off the first record if its length and its checksum are valid. Returns its frame, and the bytes after it.
fn split_record(bytes: &[u8]) -> Option<(&[u8], &[u8])> {
    let (length, rest) = bytes.split_first_chunk()?;
    let (stored_checksum, body) = rest.split_first_chunk()?;
    let length = u32::from_be_bytes(*length);
    let (frame, after) = body.split_at_checked(length as usize).filter(|_| length <= FRAME_BYTES_MAX)?;
    (u32::from_be_bytes(*stored_checksum) == checksum(length, frame)).then_some((frame, after))
}

/// Whether a record with a valid checksum starts anywhere in `bytes`.
fn contains_valid_frame(bytes: &[u8]) -> bool {
    (0..bytes.len()).any(|from| bytes.get(from..).and_then(split_record).is_some_and(|(frame, _)| !frame.is_empty()))
}

fn checksum(length: u32, frame: &[u8]) -> u32 {
    let mut hasher = crc32fast::Hasher::new();
    hasher.update(&length.to_be_bytes());
    hasher.update(frame);
    hasher.finalize()
}
