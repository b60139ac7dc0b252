//! Journal segments on disk. A segment holds records of `length u32 BE | CRC-32 of length and frame u32 BE | frame`,
//! followed by preallocated space.
//!
//! The preallocated space is filled with [`ROOM`]. A note that does not lengthen the file needs no sync of the file's
//! metadata, which costs two to three times as much.
//!
//! A disk that loses synced data may have fewer notes than the trail. Notes written before the node notices this have
//! sequence numbers that the trail has already seen, so the journal moves them to later numbers:
//! ```text
//! copies ─► `behind` says what the trail has ─► copies become segments ─► those before are removed
//! ```
//!
//! The numbers have no gaps, because the rule that applies a batch requires consecutive notes. `fallocate` would not spare the
//! slow sync, because the first write to each reserved block still changes the file's metadata.
//!
//! The journal's id has a checksum. Under a damaged id no note would open, and the node would drop them all as a torn end. Trying
//! ids against the notes cannot replace the checksum, because a journal may be empty.

use super::Read;
use crate::crypto::JournalSeal;
use crate::storage::fs::{
    FsError, create_dir_durably, read_bounded, remove_durably, rename_durably, sync_dir, write_durably, write_over,
};
use plantao_domain::JournalId;
use plantao_domain::audit::ReadNote;
use plantao_domain::codec;
use std::collections::VecDeque;
use std::fs::{File, OpenOptions};
use std::io;
use std::os::unix::fs::{FileExt, OpenOptionsExt};
use std::path::{Path, PathBuf};

/// A segment is closed when it is this long.
const SEGMENT_BYTES: u64 = 4 << 20;
/// By how much a segment grows at a time: more than a thousand notes.
const GROWTH_BYTES: u64 = 256 << 10;
/// What room is full of: no frame begins with it, and no disk gives it for what it lost.
const ROOM: u8 = 0xa5;
/// How often a segment is read until it is whole.
const READS_MAX: u32 = 3;
/// Longest frame: far more than one entry needs.
const FRAME_BYTES_MAX: u32 = 4096;
/// Entries kept in memory for the submitter; older ones are read from disk.
const RECENT_MAX: usize = 16_384;

/// Says up to which sequence the trail has everything, whatever segments there are.
const BEHIND: &str = "behind";
/// Notes of a segment that is written at once: it can be read however long they are.
const MOVED_AT_ONCE: usize = 1_024;

/// Why the journal cannot be used.
#[derive(Debug, thiserror::Error)]
pub enum JournalError {
    /// A file of it cannot be read, written or removed.
    #[error("the read audit journal cannot be kept")]
    File(#[source] FsError),
    /// Its directory cannot be listed, or a segment not be opened.
    #[error("the read audit journal cannot be opened")]
    Open(#[source] io::Error),
    /// An entry that was synced is not there or not whole.
    #[error("the read audit journal is damaged at entry {sequence}")]
    Damaged {
        /// The first entry that is not good.
        sequence: u64,
    },
    /// No thread for the writer.
    #[error("the thread that writes the journal does not start")]
    Thread(#[source] io::Error),
}

struct Segment {
    path: PathBuf,
    first: u64,
    last: u64,
    /// Of notes, without room.
    bytes: u64,
}

/// The segment that is written.
struct Open {
    file: File,
    /// Notes and room.
    bytes: u64,
}

/// What was cut off the end of the last segment at a start.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Cut {
    /// The last note that is kept.
    pub after: u64,
    pub bytes: u64,
    /// Whether a whole note was among them: a crash seldom leaves that, damage does.
    pub had_whole: bool,
}

pub(super) struct Segments {
    directory: PathBuf,
    seal: JournalSeal,
    bytes_max: u64,
    segments: VecDeque<Segment>,
    open: Option<Open>,
    recent: VecDeque<ReadNote>,
    last: u64,
    /// The last note that was here at the start.
    found: u64,
    broken: bool,
    cut: Option<Cut>,
}

fn segment_path(directory: &Path, first: u64) -> PathBuf {
    directory.join(format!("{first:016x}.seg"))
}

/// What the file `id` holds: the id and its CRC-32 in hexadecimal digits. Every entry is sealed for this journal, so under another id none
/// would open, and all would look like a torn end.
fn id_text(id: JournalId) -> String {
    let id = id.to_string();
    format!("{id} {:08x}\n", crc32fast::hash(id.as_bytes()))
}

fn parse_id(text: &[u8]) -> Option<JournalId> {
    let (id, _) = std::str::from_utf8(text).ok()?.split_once(' ')?;
    id.parse().ok().filter(|id| id_text(*id).as_bytes() == text)
}

fn behind_text(sequence: u64) -> String {
    let sequence = format!("{sequence:016x}");
    format!("{sequence} {:08x}\n", crc32fast::hash(sequence.as_bytes()))
}

fn parse_behind(text: &[u8]) -> Option<u64> {
    let (sequence, _) = std::str::from_utf8(text).ok()?.split_once(' ')?;
    u64::from_str_radix(sequence, 16).ok().filter(|sequence| behind_text(*sequence).as_bytes() == text)
}

/// The first sequences of all files that end in `suffix`, in order.
fn firsts_of(directory: &Path, suffix: &str) -> Result<Vec<u64>, JournalError> {
    let mut firsts = Vec::new();
    for entry in std::fs::read_dir(directory).map_err(JournalError::Open)? {
        let name = entry.map_err(JournalError::Open)?.file_name();
        let first = name.to_str().and_then(|name| u64::from_str_radix(name.strip_suffix(suffix)?, 16).ok());
        firsts.extend(first);
    }
    firsts.sort_unstable();
    Ok(firsts)
}

/// A copy counts only for the move that it was made for.
fn copy_suffix(behind: u64) -> String {
    format!(".after-{behind:016x}")
}

fn copy_path(directory: &Path, first: u64, behind: u64) -> PathBuf {
    directory.join(format!("{first:016x}{}", copy_suffix(behind)))
}

/// Ends a move that may have been cut off: what was copied counts, and nothing that the trail has.
fn end_move(directory: &Path, behind: u64) -> Result<(), JournalError> {
    for first in firsts_of(directory, &copy_suffix(behind))? {
        let copy = copy_path(directory, first, behind);
        rename_durably(&copy, &segment_path(directory, first)).map_err(JournalError::File)?;
    }
    for first in firsts_of(directory, ".seg")?.into_iter().filter(|first| *first <= behind) {
        remove_durably(&segment_path(directory, first)).map_err(JournalError::File)?;
    }
    Ok(())
}

impl Segments {
    pub(super) fn open(
        directory: PathBuf,
        fresh_id: JournalId,
        bytes_max: u64,
        seal: Box<dyn FnOnce(JournalId) -> JournalSeal + Send>,
    ) -> Result<(JournalId, Self), JournalError> {
        create_dir_durably(&directory).map_err(JournalError::File)?;
        let behind = match read_bounded(&directory.join(BEHIND), 64) {
            Ok(text) => Some(parse_behind(&text).ok_or(JournalError::Damaged { sequence: 0 })?),
            Err(error) if error.is_not_found() => None,
            Err(error) => return Err(JournalError::File(error)),
        };
        if let Some(behind) = behind {
            end_move(&directory, behind)?;
        }
        let firsts = firsts_of(&directory, ".seg")?;
        let id_path = directory.join("id");
        let id = match read_bounded(&id_path, 64) {
            Ok(text) => parse_id(&text).ok_or(JournalError::Damaged { sequence: 0 })?,
            Err(error) if error.is_not_found() && firsts.is_empty() => {
                write_durably(&id_path, id_text(fresh_id).as_bytes()).map_err(JournalError::File)?;
                fresh_id
            }
            Err(error) if error.is_not_found() => return Err(JournalError::Damaged { sequence: 0 }),
            Err(error) => return Err(JournalError::File(error)),
        };
        let mut this = Self {
            seal: seal(id),
            directory,
            bytes_max,
            segments: VecDeque::new(),
            open: None,
            recent: VecDeque::new(),
            last: firsts.first().map_or(behind.unwrap_or(0), |first| first.saturating_sub(1)),
            found: 0,
            broken: false,
            cut: None,
        };
        for (i, first) in firsts.iter().enumerate() {
            this.load(*first, i + 1 == firsts.len())?;
        }
        this.found = this.last;
        Ok((id, this))
    }

    /// Reads one segment; only the last one may end in a torn entry, which is cut off.
    fn load(&mut self, first: u64, is_last: bool) -> Result<(), JournalError> {
        let path = segment_path(&self.directory, first);
        if first != self.last + 1 {
            return Err(JournalError::Damaged { sequence: self.last + 1 });
        }
        let mut reads = 0;
        let (bytes, notes, whole) = loop {
            let bytes = read_bounded(&path, SEGMENT_BYTES * 2).map_err(JournalError::File)?;
            let (notes, whole) = self.decode(&bytes, first);
            reads += 1;
            // A disk may read wrong once, and what is cut is gone.
            if reads == READS_MAX || without_room(bytes.get(whole..).unwrap_or_default()).is_empty() {
                break (bytes, notes, whole);
            }
        };
        let lost = without_room(bytes.get(whole..).unwrap_or_default());
        let kept = if lost.is_empty() { bytes.as_slice() } else { bytes.get(..whole).unwrap_or_default() };
        if !lost.is_empty() {
            if !is_last {
                return Err(JournalError::Damaged { sequence: first + notes.len() as u64 });
            }
            let file = OpenOptions::new().write(true).open(&path).map_err(JournalError::Open)?;
            file.set_len(whole as u64).map_err(JournalError::Open)?;
            let (after, had_whole) = (self.last + notes.len() as u64, has_whole(lost));
            // What a crash tore was never answered; of what rotted nobody can tell, so both are said.
            tracing::warn!(
                after,
                bytes = lost.len(),
                had_whole,
                "the end of the journal of reads was no whole note and is cut"
            );
            self.cut = Some(Cut { after, bytes: lost.len() as u64, had_whole });
        }
        if is_last {
            // With its room, which may be in the system's memory only as well.
            write_over(&path, 0, kept).map_err(JournalError::File)?;
        }
        self.last += notes.len() as u64;
        self.segments.push_back(Segment { path, first, last: self.last, bytes: whole as u64 });
        notes.into_iter().for_each(|note| self.remember(note));
        Ok(())
    }

    fn decode(&self, bytes: &[u8], first: u64) -> (Vec<ReadNote>, usize) {
        let (mut notes, mut rest) = (Vec::new(), bytes);
        while let Some((head, body)) = rest.split_first_chunk::<8>() {
            let [l0, l1, l2, l3, c0, c1, c2, c3] = *head;
            let length = u32::from_be_bytes([l0, l1, l2, l3]);
            let Some(frame) = body.get(..length as usize).filter(|_| length <= FRAME_BYTES_MAX) else { break };
            if u32::from_be_bytes([c0, c1, c2, c3]) != checksum(length, frame) {
                break;
            }
            let sequence = first + notes.len() as u64;
            let note =
                self.seal.open(sequence, frame).ok().and_then(|plain| codec::decode_row::<ReadNote>(&plain).ok());
            let Some(note) = note.filter(|note| note.sequence == sequence) else { break };
            notes.push(note);
            rest = body.get(length as usize..).unwrap_or_default();
        }
        (notes, bytes.len() - rest.len())
    }

    fn remember(&mut self, note: ReadNote) {
        if self.recent.len() == RECENT_MAX {
            self.recent.pop_front();
        }
        self.recent.push_back(note);
    }

    pub(super) fn first(&self) -> u64 {
        self.segments.front().map_or(self.last + 1, |segment| segment.first)
    }

    pub(super) fn last(&self) -> u64 {
        self.last
    }

    pub(super) fn cut(&self) -> Option<Cut> {
        self.cut
    }

    pub(super) fn is_broken(&self) -> bool {
        self.broken
    }

    pub(super) fn is_full(&self) -> bool {
        self.segments.iter().map(|segment| segment.bytes).sum::<u64>() >= self.bytes_max
    }

    /// The trail has this journal up to `sequence`. If that is further than this disk had it at the start, what was noted since moves behind it.
    pub(super) fn continue_after(&mut self, sequence: u64) -> Result<(), JournalError> {
        if sequence <= self.found {
            return Ok(());
        }
        let (mut moved, mut from) = (Vec::new(), self.found);
        loop {
            let notes = self.after(from, usize::MAX)?;
            let Some(last) = notes.last() else { break };
            from = last.sequence;
            moved.extend(notes);
        }
        for (note, number) in moved.iter_mut().zip(sequence + 1..) {
            note.sequence = number;
        }
        // Copies of a move that was cut off before it counted must not count with this one.
        for first in firsts_of(&self.directory, &copy_suffix(sequence))? {
            remove_durably(&copy_path(&self.directory, first, sequence)).map_err(JournalError::File)?;
        }
        let mut segments = VecDeque::new();
        for notes in moved.chunks(MOVED_AT_ONCE) {
            let (Some(first), Some(last)) = (notes.first(), notes.last()) else { continue };
            let path = segment_path(&self.directory, first.sequence);
            let bytes: Vec<u8> = notes.iter().flat_map(|note| framed(note, &self.seal)).collect();
            write_durably(&copy_path(&self.directory, first.sequence, sequence), &bytes).map_err(JournalError::File)?;
            segments.push_back(Segment { path, first: first.sequence, last: last.sequence, bytes: bytes.len() as u64 });
        }
        write_durably(&self.directory.join(BEHIND), behind_text(sequence).as_bytes()).map_err(JournalError::File)?;
        end_move(&self.directory, sequence)?;
        let (found, moved_count) = (self.found, moved.len());
        tracing::warn!(
            found,
            trail = sequence,
            moved_count,
            "the disk of this node lost notes of reads that the trail has"
        );
        self.last = sequence + moved.len() as u64;
        (self.found, self.segments, self.open) = (sequence, segments, None);
        self.recent.clear();
        moved.into_iter().for_each(|note| self.remember(note));
        Ok(())
    }

    /// One write, one sync. `Err` leaves the journal broken for good.
    pub(super) fn append<'a>(&mut self, reads: impl Iterator<Item = &'a Read>) -> Result<(), ()> {
        let appended = self.try_append(reads);
        if appended.is_err() {
            self.broken = true;
        }
        appended.map_err(|_| ())
    }

    fn try_append<'a>(&mut self, reads: impl Iterator<Item = &'a Read>) -> io::Result<()> {
        if self.open.is_none() || self.segments.back().is_none_or(|segment| segment.bytes >= SEGMENT_BYTES) {
            self.start_segment()?;
        }
        let mut bytes = Vec::new();
        let mut notes = Vec::new();
        for read in reads {
            let note = ReadNote {
                sequence: self.last + notes.len() as u64 + 1,
                actor: read.actor,
                at: read.at,
                object: read.object,
                patient: read.patient,
                allowed: read.shown.is_some(),
                version: read.shown,
            };
            bytes.extend_from_slice(&framed(&note, &self.seal));
            notes.push(note);
        }
        let (Some(open), Some(segment)) = (&mut self.open, self.segments.back_mut()) else {
            return Err(io::Error::other("no segment is open"));
        };
        let end = segment.bytes + bytes.len() as u64;
        if end > open.bytes {
            // The same sync makes both durable.
            open.bytes = end.next_multiple_of(GROWTH_BYTES);
            let room = usize::try_from(open.bytes - end).map_err(io::Error::other)?;
            bytes.resize(bytes.len() + room, ROOM);
        }
        open.file.write_all_at(&bytes, segment.bytes)?;
        open.file.sync_data()?;
        self.last += notes.len() as u64;
        (segment.last, segment.bytes) = (self.last, end);
        notes.into_iter().for_each(|note| self.remember(note));
        Ok(())
    }

    fn start_segment(&mut self) -> io::Result<()> {
        let first = self.last + 1;
        let path = segment_path(&self.directory, first);
        // A segment of the same name can be left from a start that wrote no whole note.
        let file = OpenOptions::new().create(true).write(true).truncate(true).mode(0o600).open(&path)?;
        sync_dir(&self.directory).map_err(io::Error::other)?;
        if self.segments.back().is_none_or(|segment| segment.first != first) {
            self.segments.push_back(Segment { path, first, last: self.last, bytes: 0 });
        }
        self.open = Some(Open { file, bytes: 0 });
        Ok(())
    }

    pub(super) fn after(&mut self, sequence: u64, limit: usize) -> Result<Vec<ReadNote>, JournalError> {
        let remembered = self.recent.front().map_or(self.last + 1, |note| note.sequence);
        if sequence + 1 >= remembered {
            let skip = usize::try_from(sequence + 1 - remembered).unwrap_or(usize::MAX);
            return Ok(self.recent.iter().skip(skip).take(limit).cloned().collect());
        }
        let Some(segment) = self.segments.iter().find(|segment| segment.last > sequence) else { return Ok(Vec::new()) };
        let bytes = read_bounded(&segment.path, SEGMENT_BYTES * 2).map_err(JournalError::File)?;
        let (notes, _) = self.decode(&bytes, segment.first);
        if segment.first + (notes.len() as u64) <= segment.last {
            return Err(JournalError::Damaged { sequence: segment.first + notes.len() as u64 });
        }
        Ok(notes.into_iter().filter(|note| note.sequence > sequence).take(limit).collect())
    }

    pub(super) fn forget_through(&mut self, sequence: u64) -> Result<(), JournalError> {
        while let Some(segment) = self.segments.front().filter(|segment| segment.last <= sequence && segment.bytes > 0)
        {
            if self.segments.len() == 1 {
                if segment.bytes < SEGMENT_BYTES && !self.is_full() {
                    break;
                }
                self.open = None;
            }
            remove_durably(&segment.path).map_err(JournalError::File)?;
            self.segments.pop_front();
        }
        Ok(())
    }
}

/// For `plantao_node::fuzzing`: the notes at the beginning of a segment's bytes, and how many bytes they are.
pub fn reencode(bytes: &[u8], first: u64, seal: JournalSeal) -> (Vec<ReadNote>, usize) {
    let segments = Segments {
        directory: PathBuf::new(),
        seal,
        bytes_max: 0,
        segments: VecDeque::new(),
        open: None,
        recent: VecDeque::new(),
        last: 0,
        found: 0,
        broken: false,
        cut: None,
    };
    segments.decode(bytes, first)
}

/// One note as a segment has it.
pub fn framed(note: &ReadNote, seal: &JournalSeal) -> Vec<u8> {
    let frame = seal.seal(note.sequence, &codec::encode_row(note));
    let length = u32::try_from(frame.len()).unwrap_or(u32::MAX);
    [&length.to_be_bytes(), &checksum(length, &frame).to_be_bytes(), frame.as_slice()].concat()
}

/// All but the room at the end.
fn without_room(bytes: &[u8]) -> &[u8] {
    let end = bytes.iter().rposition(|byte| *byte != ROOM).map_or(0, |last| last + 1);
    bytes.get(..end).unwrap_or_default()
}

/// Whether a whole frame begins somewhere in there.
fn has_whole(bytes: &[u8]) -> bool {
    (0..bytes.len()).any(|from| {
        let Some((head, body)) = bytes.get(from..).and_then(|rest| rest.split_first_chunk::<8>()) else { return false };
        let [l0, l1, l2, l3, c0, c1, c2, c3] = *head;
        let length = u32::from_be_bytes([l0, l1, l2, l3]);
        let frame = body.get(..length as usize).filter(|frame| (1..=FRAME_BYTES_MAX as usize).contains(&frame.len()));
        frame.is_some_and(|frame| u32::from_be_bytes([c0, c1, c2, c3]) == checksum(length, frame))
    })
}

fn checksum(length: u32, frame: &[u8]) -> u32 {
    let mut hasher = crc32fast::Hasher::new();
    hasher.update(&length.to_be_bytes());
    hasher.update(frame);
    hasher.finalize()
}
