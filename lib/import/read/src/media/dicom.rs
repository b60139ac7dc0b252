//! Converts the header of a DICOM file to the date and the patient of an item.

use super::plausible_moment;
use crate::inventory::source::ByteSource;
use crate::item::{Moment, PatientRef};
use jiff::civil::Time;
use plantao_formats::dicom_header::{DicomHeader, HeaderPatient, ZONE_OFFSET, parse_date};

const ACQUISITION_DATE_TIME: u32 = 0x0008_002a;
/// The tags of the acquisition, content, series and study dates. Each date's time is [`TIME_AFTER_DATE`] tags later.
const DATE_TAGS: [u32; 4] = [0x0008_0022, 0x0008_0023, 0x0008_0021, 0x0008_0020];
const TIME_AFTER_DATE: u32 = 0x10;

pub(crate) fn patient_of(source: &ByteSource) -> Option<PatientRef> {
    patient(&DicomHeader::read(source.open_stream().ok()?))
}

pub(super) fn patient(header: &DicomHeader) -> Option<PatientRef> {
    let HeaderPatient { name, cpf, birth_date } = header.patient()?;
    Some(PatientRef { name, cpf, birth_date, ..PatientRef::default() })
}

pub(super) fn taken_at(header: &DicomHeader) -> Option<Moment> {
    let offset = offset_minutes(header.text(ZONE_OFFSET));
    let moment = |day, time, offset| {
        plausible_moment(parse_date(day)?.to_datetime(parse_time(time).unwrap_or_default()), offset)
    };
    let both = header.text(ACQUISITION_DATE_TIME);
    let (clock, own_offset) = both.split_at(both.find(['+', '-']).unwrap_or(both.len()));
    let acquired =
        clock.split_at_checked(8).and_then(|(day, time)| moment(day, time, offset_minutes(own_offset).or(offset)));
    let moment_at = |tag: &u32| moment(header.text(*tag), header.text(tag + TIME_AFTER_DATE), offset);
    acquired.or_else(|| DATE_TAGS.iter().find_map(moment_at))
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
