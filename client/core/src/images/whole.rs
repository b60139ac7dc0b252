//! Recognises an image file that was copied only in part. It follows the file's structure and decodes no pixel.
//!
//! ```text
//! JPEG   ff d8, segments with lengths (thumbnails lie in these), ff da, scans, ff d9, anything
//! PNG    signature, chunks with lengths, IEND, anything
//! WebP   "RIFF", the length of the rest
//! HEIC   boxes with lengths; the pixels are in "mdat"
//! ```
//! Phones append videos and further pictures after the end marker, so the last bytes of a file tell nothing.
//! A copy that was allocated first and filled later ends in zeros; in a JPEG or PNG these hold no end marker either.
//! DICOM has no end marker, and is not judged.

use super::{HEAD_BYTES, ImageSource, guess};
use plantao_proto::public::v1::MediaType;
use std::io;

const BLOCK_BYTES: u64 = 64 << 10;
const JPEG_END: &[u8] = b"\xff\xd9";
/// The type of the last chunk, and its checksum.
const PNG_END: &[u8] = b"IEND\xaeB`\x82";
/// Samsung's panoramas have no end marker. They end with a trailer of that maker, and the trailer with these bytes.
const SAMSUNG_END: [u8; 6] = *b"\0\0SEFT";

/// Whether the source begins as an image and ends before that image does. Blocks.
///
/// # Errors
/// The source cannot be read.
pub fn is_cut_short(source: &dyn ImageSource) -> io::Result<bool> {
    let mut file = Blocks { source, start: 0, block: bytes::Bytes::new() };
    let head = file.rest_of_block(0)?;
    let is_whole = match guess(&head[..head.len().min(HEAD_BYTES)]) {
        Some(MediaType::Jpeg) => is_whole_jpeg(&mut file)?,
        Some(MediaType::Png) => is_whole_png(&mut file)?,
        Some(MediaType::Webp) => {
            file.at(4)?.is_some_and(|length| 8 + u64::from(u32::from_le_bytes(length)) <= source.bytes())
        }
        Some(MediaType::Heic) => is_whole_heic(&mut file)?,
        Some(MediaType::Dicom | MediaType::Document | MediaType::Unspecified) | None => true,
    };
    Ok(!is_whole)
}

fn is_whole_jpeg(file: &mut Blocks<'_>) -> io::Result<bool> {
    let mut offset = 2;
    // From the first scan on, an encoder escapes `ff` in its data. Where the structure is lost, any end marker counts.
    while let Some([0xff, marker, high, low]) = file.at(offset)? {
        offset += match marker {
            0xff => 1,
            0xc0..=0xcf | 0xdb..=0xfe => 2 + u64::from(u16::from_be_bytes([high, low])),
            _ => break,
        };
    }
    Ok(file.has_from(offset, JPEG_END)? || file.at(file.source.bytes().saturating_sub(6))? == Some(SAMSUNG_END))
}

fn is_whole_png(file: &mut Blocks<'_>) -> io::Result<bool> {
    let mut offset = 8;
    while let Some((length, kind)) = file.length_and_kind(offset)? {
        if kind == *b"IEND" {
            return Ok(offset + 12 <= file.source.bytes());
        }
        if !kind.iter().all(u8::is_ascii_alphabetic) {
            break;
        }
        offset += 12 + length;
    }
    file.has_from(offset, PNG_END)
}

fn is_whole_heic(file: &mut Blocks<'_>) -> io::Result<bool> {
    let mut offset = 0_u64;
    while let Some((length, kind)) = file.length_and_kind(offset)? {
        // Length 1 announces a length of 64 bits, and length 0 means "to the end of the file".
        let length = if length == 1 { file.at(offset + 8)?.map_or(u64::MAX, u64::from_be_bytes) } else { length };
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

/// Reads a source through one block in memory.
struct Blocks<'a> {
    source: &'a dyn ImageSource,
    start: u64,
    block: bytes::Bytes,
}

impl Blocks<'_> {
    /// Empty only at the end of the source.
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

    /// `None` if the source ends before them.
    fn at<const N: usize>(&mut self, offset: u64) -> io::Result<Option<[u8; N]>> {
        if offset.saturating_add(N as u64) > self.source.bytes() {
            return Ok(None);
        }
        match self.rest_of_block(offset)?.first_chunk() {
            Some(bytes) => Ok(Some(*bytes)),
            None => Ok(self.source.read(offset, N)?.first_chunk().copied()),
        }
    }

    /// The head of a chunk of PNG or of a box of HEIC.
    fn length_and_kind(&mut self, offset: u64) -> io::Result<Option<(u64, [u8; 4])>> {
        let Some(length) = self.at(offset)? else { return Ok(None) };
        Ok(self.at(offset + 4)?.map(|kind| (u32::from_be_bytes(length).into(), kind)))
    }

    /// The first byte of `marker` must not occur in it again.
    fn has_from(&mut self, mut offset: u64, marker: &[u8]) -> io::Result<bool> {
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

    /// With a thumbnail, a fill byte, two scans and a restart marker.
    const JPEG: &[u8] = b"\xff\xd8\xff\xe1\0\x12Exif\0\0\xff\xd8\xff\xda\0\x02..\xff\xd9\xff\xff\xc2\0\x04..\
        \xff\xda\0\x02.\xff\0.\xff\xd0.\xff\xc4\0\x03.\xff\xda\0\x02..\xff\xff\xd9";
    /// A chunk of it holds another end.
    const PNG: &[u8] = b"\x89PNG\r\n\x1a\n\0\0\0\x08prVWIEND\xaeB`\x82....\0\0\0\x02IDAT......\0\0\0\0IEND\xaeB`\x82";
    const WEBP: &[u8] = b"RIFF\x0e\0\0\0WEBPVP8 \x02\0\0\0..";
    const HEIC: &[u8] = b"\0\0\0\x0cftypheic\0\0\0\x01mdat\0\0\0\0\0\0\0\x14....";

    fn is_cut(parts: &[&[u8]]) -> bool {
        is_cut_short(&Bytes::from(parts.concat())).unwrap()
    }

    #[test]
    fn a_whole_image_passes_with_anything_after_it_and_no_part_of_it_does() {
        for image in [JPEG, PNG, WEBP, HEIC] {
            assert!(!is_cut(&[image]) && !is_cut(&[image, b"\0\0\0\x18ftypmp42\xff\xd8\xff\xe1"]), "{image:?}");
            for length in 13..image.len() {
                assert!(is_cut(&[&image[..length]]), "{length} bytes of {image:?}");
            }
        }
    }

    #[test]
    fn zeros_in_place_of_the_end_are_no_end() {
        for image in [JPEG, PNG] {
            assert!((13..image.len() - 4).all(|length| is_cut(&[&image[..length], &[0; 200]])), "{image:?}");
        }
    }

    #[test]
    fn an_end_is_found_across_blocks_and_in_a_samsung_panorama() {
        for length in BLOCK_BYTES as usize - 12..BLOCK_BYTES as usize {
            assert!(!is_cut(&[b"\xff\xd8\xff\xda\0\x02", &vec![7; length], JPEG_END]), "{length}");
        }
        assert!(!is_cut(&[&JPEG[..JPEG.len() - 3], b"SEFH....\x18\0\0\0SEFT"]));
    }
}
