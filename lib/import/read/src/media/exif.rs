//! The camera's date in a JPEG, HEIC, PNG, WebP or TIFF file.

use super::plausible_moment;
use crate::inventory::source::FileWindow;
use crate::item::Moment;
use exif::{Exif, In, Tag, Value};
use jiff::civil::DateTime;
use std::io::BufReader;

/// Only this much of a file is searched, because the library holds a whole TIFF file in memory.
const SEARCHED_BYTES_MAX: u64 = 32 << 20;
/// The date tags, each with the tag of its UTC offset. Plain `DateTime` is omitted: it is the time of the last edit.
const DATE_OFFSET_TAGS: [(Tag, Tag); 2] =
    [(Tag::DateTimeOriginal, Tag::OffsetTimeOriginal), (Tag::DateTimeDigitized, Tag::OffsetTimeDigitized)];

pub(super) fn taken_at(file: &FileWindow) -> Option<Moment> {
    let mut reader = BufReader::new(file.prefix_window(SEARCHED_BYTES_MAX));
    // Many cameras write some field wrongly, which does not make their date wrong.
    let read = exif::Reader::new().continue_on_error(true).read_from_container(&mut reader);
    let fields = read.or_else(|failure| failure.distill_partial_result(|_| ())).ok()?;
    DATE_OFFSET_TAGS.into_iter().find_map(|(date, offset)| read_moment(&fields, date, offset))
}

fn read_moment(fields: &Exif, date: Tag, offset: Tag) -> Option<Moment> {
    let mut at = exif::DateTime::from_ascii(ascii_field(fields, date)?).ok()?;
    let offset = ascii_field(fields, offset).and_then(|offset| at.parse_offset(offset).ok()).and(at.offset);
    let [month, day, hour, minute, second] = [at.month, at.day, at.hour, at.minute, at.second].map(u8::cast_signed);
    let clock = DateTime::new(at.year.cast_signed(), month, day, hour, minute, second, 0).ok()?;
    plausible_moment(clock, offset.map(i32::from))
}

fn ascii_field(fields: &Exif, tag: Tag) -> Option<&[u8]> {
    match &fields.get_field(tag, In::PRIMARY)?.value {
        Value::Ascii(texts) => texts.first().map(Vec::as_slice),
        _ => None,
    }
}
