//! Reads the dates and the patient from the header of a DICOM file. The parser keeps a dozen short values, and skips all others.
//!
//! The crate `dicom-object` is not used, because it allocates whatever length a header claims.

use super::plausible_moment;
use crate::inventory::source::ByteSource;
use crate::item::{Moment, PatientRef};
use crate::values::{self, DateOrder};
use encoding_rs::WINDOWS_1252;
use flate2::bufread::DeflateDecoder;
use jiff::civil::{Date, Time};
use plantao_formats::dicom::{DEFLATED, DELIMITERS, Syntax, TRANSFER_SYNTAX, UNDEFINED_LENGTH, read_array};
use std::collections::BTreeMap;
use std::io::{self, BufReader, Cursor, Read};

const ACQUISITION_DATE_TIME: u32 = 0x0008_002a;
/// The tags of the acquisition, content, series and study dates. Each date's time is [`TIME_AFTER_DATE`] tags later.
const DATE_TAGS: [u32; 4] = [0x0008_0022, 0x0008_0023, 0x0008_0021, 0x0008_0020];
const TIME_AFTER_DATE: u32 = 0x10;
const ZONE_OFFSET: u32 = 0x0008_0201;
const PATIENT_NAME: u32 = 0x0010_0010;
const PATIENT_ID: u32 = 0x0010_0020;
const BIRTH_DATE: u32 = 0x0010_0030;

/// Limit on the bytes searched. The patient is within the first few KiB, unless the file lists thousands of other images.
const HEADER_BYTES_MAX: u64 = 16 << 20;
const VALUE_BYTES_MAX: u64 = 1 << 10;
/// Placeholders that devices and programs write instead of a name, normalised by [`values::comparison_key`].
const NO_NAMES: [&str; 6] = ["unknown", "desconhecido", "none", "no name", "noname", "sem nome"];

pub(crate) fn patient_of(source: &ByteSource) -> Option<PatientRef> {
    patient_in_header(source.open_stream().ok()?)
}

/// Returns the patient that a DICOM file's header names.
pub fn patient_in_header(file: impl Read) -> Option<PatientRef> {
    DicomHeader::read(file).patient()
}

/// The values that were found, by their tags.
#[derive(Default)]
pub(super) struct DicomHeader {
    by_tag: BTreeMap<u32, String>,
}

impl DicomHeader {
    /// For a damaged file, returns the values that precede the damage.
    pub(super) fn read(file: impl Read) -> Self {
        let mut header = Self::default();
        let _ = header.read_file(&mut BufReader::new(file.take(HEADER_BYTES_MAX)));
        header
    }

    fn read_file(&mut self, file: &mut dyn Read) -> io::Result<()> {
        let mut head = Vec::new();
        file.take(132).read_to_end(&mut head)?;
        let mark_at = [128, 0].into_iter().find(|at| head.get(*at..at + 4) == Some(b"DICM"));
        head.drain(..mark_at.map_or(0, |at| at + 4));
        let mut file = Cursor::new(head).chain(file);

        let mut start: [u8; 8] = read_array(&mut file)?;
        while start.starts_with(&[2, 0]) {
            let (tag, bytes) = Syntax::detect(&start).read_tag_and_length(start, &mut file)?;
            self.take_value(tag, bytes, &mut file)?;
            start = read_array(&mut file)?;
        }
        let mut elements = Cursor::new(start).chain(file);
        if self.text(TRANSFER_SYNTAX) == DEFLATED {
            let inflated = DeflateDecoder::new(BufReader::new(elements)).take(HEADER_BYTES_MAX);
            self.read_elements(&mut BufReader::new(inflated))
        } else {
            self.read_elements(&mut elements)
        }
    }

    fn read_elements(&mut self, elements: &mut dyn Read) -> io::Result<()> {
        let mut start = read_array(elements)?;
        let syntax = Syntax::detect(&start);
        let mut depth = 0_u32;
        loop {
            let (tag, bytes) = syntax.read_tag_and_length(start, elements)?;
            if DELIMITERS.contains(&tag) {
                depth = depth.saturating_sub(1);
            } else if depth == 0 && tag > BIRTH_DATE {
                return Ok(());
            } else if bytes == UNDEFINED_LENGTH {
                depth += 1;
            } else if depth == 0 {
                self.take_value(tag, bytes, elements)?;
            } else {
                // A sequence may name other patients and other dates.
                io::copy(&mut elements.take(bytes.into()), &mut io::sink())?;
            }
            start = read_array(elements)?;
        }
    }

    fn take_value(&mut self, tag: u32, bytes: u32, from: &mut dyn Read) -> io::Result<()> {
        let is_wanted = matches!(tag, TRANSFER_SYNTAX | ZONE_OFFSET | PATIENT_NAME | PATIENT_ID | BIRTH_DATE)
            || (0x0008_0020..=0x0008_0033).contains(&tag);
        let mut value = from.take(bytes.into());
        if is_wanted {
            let mut kept = Vec::new();
            value.by_ref().take(VALUE_BYTES_MAX).read_to_end(&mut kept)?;
            // Devices often declare another character set than they write, and names here are in UTF-8 or Latin-1.
            let text =
                str::from_utf8(&kept).map_or_else(|_| WINDOWS_1252.decode_without_bom_handling(&kept).0, Into::into);
            self.by_tag.insert(tag, text.trim_matches([' ', '\0']).to_owned());
        }
        io::copy(&mut value, &mut io::sink()).map(drop)
    }

    fn text(&self, tag: u32) -> &str {
        self.by_tag.get(&tag).map_or("", String::as_str)
    }

    pub(super) fn taken_at(&self) -> Option<Moment> {
        let offset = offset_minutes(self.text(ZONE_OFFSET));
        let moment = |day, time, offset| {
            plausible_moment(parse_date(day)?.to_datetime(parse_time(time).unwrap_or_default()), offset)
        };
        let both = self.text(ACQUISITION_DATE_TIME);
        let (clock, own_offset) = both.split_at(both.find(['+', '-']).unwrap_or(both.len()));
        let acquired =
            clock.split_at_checked(8).and_then(|(day, time)| moment(day, time, offset_minutes(own_offset).or(offset)));
        let moment_at = |tag: &u32| moment(self.text(*tag), self.text(tag + TIME_AFTER_DATE), offset);
        acquired.or_else(|| DATE_TAGS.iter().find_map(moment_at))
    }

    /// The device's own patient number means nothing in the clinic, so it is used only if it is a CPF.
    pub(super) fn patient(&self) -> Option<PatientRef> {
        let number = self.text(PATIENT_ID);
        let has_eleven_digits = number.bytes().filter(u8::is_ascii_digit).count() == 11;
        let cpf = values::parse_cpf(number).ok().filter(|_| has_eleven_digits).unwrap_or_default();
        let born = parse_date(self.text(BIRTH_DATE)).map(|day| day.to_string()).unwrap_or_default();
        let birth_date = values::parse_birth_date(&born, DateOrder::DayFirst).unwrap_or_default();
        let name = person_name(self.text(PATIENT_NAME));
        (!name.is_empty() || !cpf.is_empty()).then(|| PatientRef { name, cpf, birth_date, ..PatientRef::default() })
    }
}

/// Converts `SILVA^MARIA^JOSE` to `MARIA JOSE SILVA`. Returns the empty string for an anonymised file.
fn person_name(written: &str) -> String {
    let spelling =
        written.split(['=', '\\']).find(|spelling| spelling.contains(char::is_alphabetic)).unwrap_or_default();
    let fields: Vec<&str> = spelling.split('^').collect();
    // DICOM's field order is family name, given name, middle name, title and suffix.
    let in_order = [1, 2, 0, 4].into_iter().filter_map(|at| fields.get(at));
    let words: Vec<&str> = in_order.flat_map(|field| field.split_whitespace()).collect();
    let name = values::single_line(&words.join(" "), values::NAME_CHARS_MAX);
    let key = values::comparison_key(&name);
    let is_anonymous = NO_NAMES.contains(&key.as_str()) || key.split(' ').any(|word| word.starts_with("anon"));
    if is_anonymous { String::new() } else { name }
}

/// Parses `20240315`, or `2024.03.15` as old devices write it.
fn parse_date(text: &str) -> Option<Date> {
    Date::strptime("%Y%m%d", text.replace(['.', '-'], "")).ok()
}

/// Parses `10`, `1020`, `102030` or `102030.123`. Old devices write colons.
fn parse_time(text: &str) -> Option<Time> {
    let digits = text.split('.').next()?.replace(':', "");
    Time::strptime("%H%M%S", format!("{digits:0<6}")).ok()
}

/// Converts an offset such as `-0300` to minutes.
fn offset_minutes(text: &str) -> Option<i32> {
    let number: i32 = text.parse().ok().filter(|_| text.len() == 5)?;
    Some(number / 100 * 60 + number % 100)
}
