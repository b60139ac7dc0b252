//! Reads the dates and the patient from the header of a DICOM file. The parser keeps a dozen short values, and skips all others.
//!
//! The crate `dicom-object` is not used, because it allocates whatever length a header claims.

use crate::cpf;
use crate::dicom::{DEFLATED, DELIMITERS, Syntax, TRANSFER_SYNTAX, UNDEFINED_LENGTH, read_array};
use crate::spelling::{comparison_key, single_line};
use encoding_rs::WINDOWS_1252;
use flate2::bufread::DeflateDecoder;
use jiff::Timestamp;
use jiff::civil::{Date, date};
use jiff::tz::TimeZone;
use std::collections::BTreeMap;
use std::io::{self, BufReader, Cursor, Read};

/// The tag of the UTC offset of the header's times.
pub const ZONE_OFFSET: u32 = 0x0008_0201;
const PATIENT_NAME: u32 = 0x0010_0010;
const PATIENT_ID: u32 = 0x0010_0020;
const BIRTH_DATE: u32 = 0x0010_0030;

/// Limit on the bytes searched. The patient is within the first few KiB, unless the file lists thousands of other images.
const HEADER_BYTES_MAX: u64 = 16 << 20;
const VALUE_BYTES_MAX: u64 = 1 << 10;
/// A name is cut to the length that a node accepts for a patient.
const NAME_CHARS_MAX: usize = 300;
/// Placeholders that devices and programs write instead of a name, normalised by [`comparison_key`].
const NO_NAMES: [&str; 6] = ["unknown", "desconhecido", "none", "no name", "noname", "sem nome"];

/// The person whom a header names. Values that the header lacks are empty.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct HeaderPatient {
    /// The given names, and then the family name.
    pub name: String,
    /// 11 digits with valid check digits.
    pub cpf: String,
    /// `YYYY-MM-DD`.
    pub birth_date: String,
}

/// The values that were found, by their tags.
#[derive(Default)]
pub struct DicomHeader {
    by_tag: BTreeMap<u32, String>,
}

impl DicomHeader {
    /// For a damaged file, returns the values that precede the damage.
    pub fn read(file: impl Read) -> Self {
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

    /// Returns the value of a tag, or the empty string if the file lacks it or the parser skips it.
    pub fn text(&self, tag: u32) -> &str {
        self.by_tag.get(&tag).map_or("", String::as_str)
    }

    /// The device's own patient number means nothing in the clinic, so it is used only if it is a CPF.
    pub fn patient(&self) -> Option<HeaderPatient> {
        let name = person_name(self.text(PATIENT_NAME));
        let cpf = cpf::parse(self.text(PATIENT_ID)).unwrap_or_default();
        let today = TimeZone::UTC.to_datetime(Timestamp::now()).date();
        // Programs write 1 January 1900 when they do not know the day.
        let born = parse_date(self.text(BIRTH_DATE)).filter(|day| date(1900, 1, 1) < *day && *day <= today);
        let birth_date = born.map(|day| day.to_string()).unwrap_or_default();
        (!name.is_empty() || !cpf.is_empty()).then_some(HeaderPatient { name, cpf, birth_date })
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
    let name = single_line(&words.join(" "), NAME_CHARS_MAX);
    let key = comparison_key(&name);
    let is_anonymous = NO_NAMES.contains(&key.as_str()) || key.split(' ').any(|word| word.starts_with("anon"));
    if is_anonymous { String::new() } else { name }
}

/// Parses `20240315`, or `2024.03.15` as old devices write it.
pub fn parse_date(text: &str) -> Option<Date> {
    Date::strptime("%Y%m%d", text.replace(['.', '-'], "")).ok()
}
