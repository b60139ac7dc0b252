//! Detects a truncated image file by following the file's structure. No pixel is decoded.
//!
//! ```text
//! JPEG   ff d8, segments with lengths (thumbnails lie in these), ff da, scans, ff d9, anything
//! PNG    signature, chunks with lengths, IEND, anything
//! WebP   "RIFF", the length of the rest
//! HEIC   boxes with lengths; the pixels are in "mdat"
//! TIFF   a chain of directories, one for each page, with the offsets and lengths of its strips or tiles
//! DICOM  elements with lengths, up to the pixels; compressed pixels are items with lengths, and a delimiter
//! BMP    the offset of the pixels, and their width, height and depth
//! ```
//! Phones append videos and further pictures after the end marker, so the last bytes of a file tell nothing.
//! A copy that was allocated first and filled later ends in zeros; in a JPEG or PNG these hold no end marker either.
//! BigTIFF, compressed bitmaps and a deflated DICOM file are not judged.

use super::{HEAD_BYTES, ImageSource, detect};
use plantao_formats::dicom::{DEFLATED, DELIMITERS, Syntax, TRANSFER_SYNTAX, UNDEFINED_LENGTH};
use plantao_proto::public::v1::MediaType;
use std::io;

const BLOCK_BYTES: u64 = 64 << 10;
const JPEG_END: &[u8] = b"\xff\xd9";
/// The type of the last chunk, and its checksum.
const PNG_END: &[u8] = b"IEND\xaeB`\x82";
/// Samsung's panoramas have no end marker. They end with a trailer of that maker, and the trailer with these bytes.
const SAMSUNG_END: [u8; 6] = *b"\0\0SEFT";
/// The tags with the offsets, and with the lengths, of a TIFF's strips or tiles.
const TIFF_OFFSETS: [u64; 2] = [273, 324];
const TIFF_LENGTHS: [u64; 2] = [279, 325];
/// Only this many TIFF entries are checked, because directories may form a cycle.
const TIFF_ENTRIES_MAX: u64 = 4_096;

/// Whether the source begins as an image and ends before that image does. Blocks.
///
/// # Errors
/// The source cannot be read.
pub fn is_truncated(source: &dyn ImageSource) -> io::Result<bool> {
    let mut file = BlockReader { source, start: 0, block: bytes::Bytes::new() };
    let head = file.rest_of_block(0)?;
    let is_whole = match detect(&head[..head.len().min(HEAD_BYTES)]) {
        Some(MediaType::Jpeg) => is_whole_jpeg(&mut file)?,
        Some(MediaType::Png) => is_whole_png(&mut file)?,
        Some(MediaType::Webp) => {
            file.read_array(4)?.is_some_and(|length| 8 + u64::from(u32::from_le_bytes(length)) <= source.bytes())
        }
        Some(MediaType::Heic) => is_whole_heic(&mut file)?,
        Some(MediaType::Tiff) => is_whole_tiff(&mut file)?,
        Some(MediaType::Bmp) => is_whole_bmp(&mut file)?,
        Some(MediaType::Dicom) => is_whole_dicom(&mut file)?,
        Some(MediaType::Document | MediaType::Unspecified) | None => true,
    };
    Ok(!is_whole)
}

fn is_whole_jpeg(file: &mut BlockReader<'_>) -> io::Result<bool> {
    let mut offset = 2;
    // From the first scan on, an encoder escapes `ff` in its data. If the segments cannot be followed, any end marker counts.
    while let Some([0xff, marker, high, low]) = file.read_array(offset)? {
        offset += match marker {
            0xff => 1,
            0xc0..=0xcf | 0xdb..=0xfe => 2 + u64::from(u16::from_be_bytes([high, low])),
            _ => break,
        };
    }
    Ok(file.contains_marker_from(offset, JPEG_END)?
        || file.read_array(file.source.bytes().saturating_sub(6))? == Some(SAMSUNG_END))
}

fn is_whole_png(file: &mut BlockReader<'_>) -> io::Result<bool> {
    let mut offset = 8;
    while let Some((length, kind)) = file.read_box_header(offset)? {
        if kind == *b"IEND" {
            return Ok(offset + 12 <= file.source.bytes());
        }
        if !kind.iter().all(u8::is_ascii_alphabetic) {
            break;
        }
        offset += 12 + length;
    }
    file.contains_marker_from(offset, PNG_END)
}

fn is_whole_heic(file: &mut BlockReader<'_>) -> io::Result<bool> {
    let mut offset = 0_u64;
    while let Some((length, kind)) = file.read_box_header(offset)? {
        // Length 1 announces a length of 64 bits, and length 0 means "to the end of the file".
        let length =
            if length == 1 { file.read_array(offset + 8)?.map_or(u64::MAX, u64::from_be_bytes) } else { length };
        if length < 8 || !kind.iter().all(u8::is_ascii_alphanumeric) {
            return Ok(true);
        }
        offset = offset.saturating_add(length);
        if kind == *b"mdat" {
            return Ok(offset <= file.source.bytes());
        }
    }
    Ok(offset == file.source.bytes())
}

/// A file that does not parse as DICOM counts as complete, so that files from unusual devices are not refused.
fn is_whole_dicom(file: &mut BlockReader<'_>) -> io::Result<bool> {
    const PIXELS: u32 = 0x7fe0_0010;
    let mut offset = if file.read_array(128)? == Some(*b"DICM") { 132 } else { 0 };
    let end = file.source.bytes();
    let (mut syntax, mut last, mut depth) = (None, 0, 0_u32);
    while offset < end && (depth > 0 || last < PIXELS) {
        let Some(start) = file.read_array::<8>(offset)? else { return Ok(last == 0) };
        let is_meta = last >> 16 <= 2 && start.starts_with(&[2, 0]);
        let syntax = if is_meta { Syntax::detect(&start) } else { *syntax.get_or_insert(Syntax::detect(&start)) };
        let length = file.read_array::<4>(offset + 8)?;
        let mut rest = length.as_ref().map_or(&[][..], |bytes| bytes);
        let Ok((tag, bytes)) = syntax.read_tag_and_length(start, &mut rest) else { return Ok(last == 0) };
        offset += if length.is_some() && rest.is_empty() { 12 } else { 8 };
        if depth == 0 && (tag <= last || last >> 16 <= 2 && !matches!(tag >> 16, 2..=0x10)) || tag == 0 {
            // Only a copy that was allocated first has zeros where the next piece of the pixels should begin.
            return Ok(tag != 0 || depth == 0);
        }
        if tag == TRANSFER_SYNTAX && file.read_array::<22>(offset)?.is_some_and(|name| name == DEFLATED.as_bytes()) {
            return Ok(true);
        }
        last = if depth == 0 { tag } else { last };
        match bytes {
            _ if DELIMITERS.contains(&tag) => depth = depth.saturating_sub(1),
            UNDEFINED_LENGTH => depth += 1,
            _ => offset += u64::from(bytes),
        }
    }
    Ok(offset <= end && depth == 0)
}

fn is_whole_tiff(file: &mut BlockReader<'_>) -> io::Result<bool> {
    let order = match file.read_array(0)? {
        Some([b'I', b'I', 42, 0]) => ByteOrder::Little,
        Some([b'M', b'M', 0, 42]) => ByteOrder::Big,
        _ => return Ok(true),
    };
    let (mut link, mut entries_seen) = (4, 0);
    while entries_seen < TIFF_ENTRIES_MAX {
        let Some(directory) = file.read_number::<4>(link, order)? else { return Ok(false) };
        if directory == 0 {
            break;
        }
        let Some(entries) = file.read_number::<2>(directory, order)? else { return Ok(false) };
        let (mut offset, mut length) = (Some(0), Some(0));
        for entry in (0..entries.min(TIFF_ENTRIES_MAX)).map(|nth| directory + 2 + 12 * nth) {
            match file.read_number::<2>(entry, order)? {
                Some(tag) if TIFF_OFFSETS.contains(&tag) => offset = last_tiff_value(file, entry, order)?,
                Some(tag) if TIFF_LENGTHS.contains(&tag) => length = last_tiff_value(file, entry, order)?,
                _ => {}
            }
        }
        if offset.zip(length).is_none_or(|(offset, length)| offset + length > file.source.bytes()) {
            return Ok(false);
        }
        (link, entries_seen) = (directory + 2 + 12 * entries, entries_seen + entries + 1);
    }
    Ok(true)
}

/// The last number of a directory's entry: `tag u16 | type u16 | count u32 | the values if they fit, else their offset u32`.
fn last_tiff_value(file: &mut BlockReader<'_>, entry: u64, order: ByteOrder) -> io::Result<Option<u64>> {
    const SHORT: u64 = 3;
    let width = if file.read_number::<2>(entry + 2, order)? == Some(SHORT) { 2 } else { 4 };
    let Some(count) = file.read_number::<4>(entry + 4, order)? else { return Ok(None) };
    let values = if count * width <= 4 { Some(entry + 8) } else { file.read_number::<4>(entry + 8, order)? };
    let Some(last) = values.map(|values| values + count.saturating_sub(1) * width) else { return Ok(None) };
    if width == 2 { file.read_number::<2>(last, order) } else { file.read_number::<4>(last, order) }
}

/// BMP writers disagree about the file size in the header, so this computes the size from the pixel rows.
fn is_whole_bmp(file: &mut BlockReader<'_>) -> io::Result<bool> {
    const OS2_HEADER_BYTES: u64 = 12;
    const UNCOMPRESSED: [u64; 2] = [0, 3];
    if file.read_number::<4>(14, ByteOrder::Little)? == Some(OS2_HEADER_BYTES) {
        return Ok(true);
    }
    let Some(compression) = file.read_number::<4>(30, ByteOrder::Little)? else { return Ok(false) };
    let pixels = file.read_number::<4>(10, ByteOrder::Little)?.unwrap_or(0);
    let width = file.read_number::<4>(18, ByteOrder::Little)?.unwrap_or(0);
    // A negative height means that the top row comes first.
    let rows = file.read_array(22)?.map_or(0, |height| i32::from_le_bytes(height).unsigned_abs());
    let row_bytes = (width * file.read_number::<2>(28, ByteOrder::Little)?.unwrap_or(0)).div_ceil(32) * 4;
    let end = row_bytes.saturating_mul(rows.into()).saturating_add(pixels);
    Ok(!UNCOMPRESSED.contains(&compression) || end <= file.source.bytes())
}

/// The order of a number's bytes.
#[derive(Clone, Copy, PartialEq, Eq)]
enum ByteOrder {
    Little,
    Big,
}

/// Reads a source through one block in memory.
struct BlockReader<'a> {
    source: &'a dyn ImageSource,
    start: u64,
    block: bytes::Bytes,
}

impl BlockReader<'_> {
    /// Returns the buffered bytes from `offset` on. The result is empty only at the end of the source.
    fn rest_of_block(&mut self, offset: u64) -> io::Result<&[u8]> {
        if offset >= self.source.bytes() {
            return Ok(&[]);
        }
        if !(self.start..self.start + self.block.len() as u64).contains(&offset) {
            let length = BLOCK_BYTES.min(self.source.bytes() - offset);
            (self.start, self.block) = (offset, self.source.read(offset, length as usize)?);
        }
        Ok(self.block.get((offset - self.start) as usize..).unwrap_or_default())
    }

    /// Reads `N` bytes at `offset`. Returns `None` if the source ends first.
    fn read_array<const N: usize>(&mut self, offset: u64) -> io::Result<Option<[u8; N]>> {
        if offset.saturating_add(N as u64) > self.source.bytes() {
            return Ok(None);
        }
        match self.rest_of_block(offset)?.first_chunk() {
            Some(bytes) => Ok(Some(*bytes)),
            None => Ok(self.source.read(offset, N)?.first_chunk().copied()),
        }
    }

    /// Reads an unsigned number of `N` bytes.
    fn read_number<const N: usize>(&mut self, offset: u64, order: ByteOrder) -> io::Result<Option<u64>> {
        let Some(mut bytes) = self.read_array::<N>(offset)? else { return Ok(None) };
        if order == ByteOrder::Little {
            bytes.reverse();
        }
        Ok(Some(bytes.into_iter().fold(0, |number, byte| number << 8 | u64::from(byte))))
    }

    /// Reads the header of a PNG chunk or a HEIC box.
    fn read_box_header(&mut self, offset: u64) -> io::Result<Option<(u64, [u8; 4])>> {
        let Some(length) = self.read_array(offset)? else { return Ok(None) };
        Ok(self.read_array(offset + 4)?.map(|kind| (u32::from_be_bytes(length).into(), kind)))
    }

    /// Whether `marker` occurs at or after `offset`. The marker's first byte must occur only once in the marker.
    fn contains_marker_from(&mut self, mut offset: u64, marker: &[u8]) -> io::Result<bool> {
        let mut matched = 0;
        loop {
            let block = self.rest_of_block(offset)?;
            if block.is_empty() {
                return Ok(false);
            }
            for byte in block {
                matched = if *byte == marker[matched] { matched + 1 } else { usize::from(*byte == marker[0]) };
                if matched == marker.len() {
                    return Ok(true);
                }
            }
            offset += block.len() as u64;
        }
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use bytes::Bytes;

    /// A JPEG with a thumbnail, a fill byte, two scans and a restart marker.
    const JPEG: &[u8] = b"\xff\xd8\xff\xe1\0\x12Exif\0\0\xff\xd8\xff\xda\0\x02..\xff\xd9\xff\xff\xc2\0\x04..\
        \xff\xda\0\x02.\xff\0.\xff\xd0.\xff\xc4\0\x03.\xff\xda\0\x02..\xff\xff\xd9";
    /// A PNG with an end marker inside the data of a chunk.
    const PNG: &[u8] = b"\x89PNG\r\n\x1a\n\0\0\0\x08prVWIEND\xaeB`\x82....\0\0\0\x02IDAT......\0\0\0\0IEND\xaeB`\x82";
    const WEBP: &[u8] = b"RIFF\x0e\0\0\0WEBPVP8 \x02\0\0\0..";
    const HEIC: &[u8] = b"\0\0\0\x0cftypheic\0\0\0\x01mdat\0\0\0\0\0\0\0\x14....";
    /// A TIFF whose directory comes first, and whose only strip comes last.
    const TIFF: &[u8] =
        b"II*\0\x08\0\0\0\x02\0\x11\x01\x04\0\x01\0\0\0\x26\0\0\0\x17\x01\x03\0\x01\0\0\0\x04\0\0\0\0\0\0\0....";
    /// A TIFF whose directory comes last.
    const TIFF_BIG_ENDIAN: &[u8] = b"MM\0*\0\0\0\x0c....\0\x01\x01\x11\0\x03\0\0\0\x02\0\x08\0\x0a\0\0\0\0";
    /// A top-down bitmap, one pixel wide and two high.
    const BMP: &[u8] = b"BM\0\0\0\0\0\0\0\0\x36\0\0\0\x28\0\0\0\x01\0\0\0\xfe\xff\xff\xff\x01\0\x18\0\0\0\0\0\
        ....................rgb.rgb.";

    fn is_cut(parts: &[&[u8]]) -> bool {
        is_truncated(&Bytes::from(parts.concat())).unwrap()
    }

    #[test]
    fn every_truncation_of_an_image_is_detected_and_trailing_bytes_are_accepted() {
        for image in [JPEG, PNG, WEBP, HEIC] {
            assert!(!is_cut(&[image]) && !is_cut(&[image, b"\0\0\0\x18ftypmp42\xff\xd8\xff\xe1"]), "{image:?}");
            for length in 13..image.len() {
                assert!(is_cut(&[&image[..length]]), "{length} bytes of {image:?}");
            }
        }
    }

    #[test]
    fn every_truncation_of_a_tiff_or_bitmap_is_detected() {
        for (image, recognised_from) in [(TIFF, 8), (TIFF_BIG_ENDIAN, 8), (BMP, 28)] {
            assert!(!is_cut(&[image]) && !is_cut(&[image, b"trailer"]), "{image:?}");
            for length in recognised_from..image.len() {
                assert!(is_cut(&[&image[..length]]), "{length} bytes of {image:?}");
            }
        }
        assert!(!is_cut(&[b"II*\0\x08\0\0\0\0\0\x08\0\0\0"]), "a directory that is its own successor");
    }

    #[test]
    fn truncated_dicom_is_detected_and_unparsable_dicom_is_accepted() {
        let head: &[&[u8]] = &[&[0; 128], b"DICM\x02\0\x10\0UI\x02\x001\0\x08\0\x20\0DA\x08\x0020260105"];
        let plain: &[u8] = b"\xe0\x7f\x10\0OW\0\0\x04\0\0\0abcd";
        let packed: &[u8] = b"\xe0\x7f\x10\0OB\0\0\xff\xff\xff\xff\xfe\xff\0\xe0\x02\0\0\0ab\xfe\xff\xdd\xe0\0\0\0\0";
        for pixels in [plain, packed] {
            assert!(!is_cut(&[&head.concat(), pixels]) && !is_cut(&[&head.concat(), pixels, b"padding"]));
            assert!((1..pixels.len()).all(|end| is_cut(&[&head.concat(), &pixels[..end]])));
        }
        assert!(is_cut(&[&head.concat(), &packed[..22], &[0; 8]]));
        assert!(!is_cut(&[&[0; 128], b"DICM of a device that follows no rule"]));
    }

    #[test]
    fn image_with_zeros_in_place_of_its_end_counts_as_truncated() {
        for image in [JPEG, PNG] {
            assert!((13..image.len() - 4).all(|length| is_cut(&[&image[..length], &[0; 200]])), "{image:?}");
        }
    }

    #[test]
    fn end_marker_is_found_across_blocks_and_in_a_samsung_panorama() {
        for length in BLOCK_BYTES as usize - 12..BLOCK_BYTES as usize {
            assert!(!is_cut(&[b"\xff\xd8\xff\xda\0\x02", &vec![7; length], JPEG_END]), "{length}");
        }
        assert!(!is_cut(&[&JPEG[..JPEG.len() - 3], b"SEFH....\x18\0\0\0SEFT"]));
    }
}
