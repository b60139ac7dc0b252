#![allow(clippy::unwrap_used, reason = "tests")]

use super::*;
use crate::item::Moment;
use jiff::civil::date;
use proptest::prelude::*;

const AT_NINE: &str = "DTSTART:20240304T090000";

fn read_all(text: &[u8]) -> Vec<Result<Booking, (Fault, u32)>> {
    let mut outcomes = Vec::new();
    let mut keep = |_, entry: ExportEntry| {
        outcomes.push(match entry.item {
            Ok(Item::Booking(booking)) => Ok(booking),
            other => Err((other.unwrap_err().fault, entry.position.line)),
        });
        ControlFlow::Continue(())
    };
    let result = read_calendar(0, "Agenda Dr. Rui", &mut io::BufReader::with_capacity(3, text), &mut keep).unwrap();
    outcomes.extend(result.err().map(Err));
    outcomes
}

fn build_calendar(header: &str, events: &[&str]) -> Vec<u8> {
    let events: String = events.iter().map(|lines| format!("BEGIN:VEVENT\n{lines}\nEND:VEVENT\n")).collect();
    format!("BEGIN:VCALENDAR\n{header}\n{events}END:VCALENDAR\n").replace('\n', "\r\n").into_bytes()
}

fn read_bookings(header: &str, events: &[&str]) -> Vec<Booking> {
    read_all(&build_calendar(header, events)).into_iter().map(Result::unwrap).collect()
}

fn single_booking(lines: &str) -> Booking {
    read_bookings("", &[&format!("{lines}\n{AT_NINE}")]).remove(0)
}

fn instant(text: &str) -> Moment {
    Moment::Instant(text.parse::<jiff::Timestamp>().unwrap().as_millisecond())
}

#[test]
fn a_cancelling_word_is_not_part_of_the_patients_name() {
    for (summary, name, status) in [
        ("CANCELADO Isa Dom - Botox", "Isa Dom", BookingStatus::Cancelled),
        ("Isa Dom faltou", "Isa Dom", BookingStatus::NoShow),
        ("Isa Cancela - Botox", "Isa Cancela", BookingStatus::Booked),
        ("Isa Dom - retorno desmarcado", "Isa Dom", BookingStatus::Cancelled),
        ("Isa Dom - vaga de quem cancelou", "Isa Dom", BookingStatus::Booked),
        ("ISA DOM - ENCAIXE NO HORÁRIO CANCELADO", "ISA DOM", BookingStatus::Booked),
        ("Isa Dom - faltou semana passada", "Isa Dom", BookingStatus::Booked),
        ("Isa Dom NÃO CANCELOU", "Isa Dom", BookingStatus::Booked),
        ("Isa Dom REMARCOU", "Isa Dom", BookingStatus::Booked),
    ] {
        let booking = single_booking(&format!("SUMMARY:{summary}"));
        assert_eq!((booking.patient.unwrap().name.as_str(), booking.status), (name, status), "{summary}");
    }
}

#[test]
fn the_patient_and_the_service_come_from_the_summary() {
    for (summary, name, service) in [
        ("Maria Silva - Retorno", "Maria Silva", "Retorno"),
        ("Consulta: Maria da Silva", "Maria da Silva", "Consulta"),
        ("Maria Silva (11) 98888-0101", "Maria Silva", ""),
        ("Retorno Maria Silva", "Maria Silva", "Retorno"),
        ("Limpeza de pele com Ana-Lúcia D'Ávila", "Ana-Lúcia D'Ávila", "Limpeza de pele"),
        ("Laser Lavieen | JOÃO REIS", "JOÃO REIS", "Laser Lavieen"),
        ("maria silva-botox", "maria silva", "botox"),
        ("Maria Silva - Retorno após férias", "Maria Silva", "Retorno após férias"),
        ("Sra. Maria Silva Dra. Bia", "Maria Silva", "Dra. Bia"),
        ("Dra. Ana Reis - Maria Silva", "Maria Silva", "Dra. Ana Reis"),
    ] {
        let booking = single_booking(&format!("SUMMARY:{summary}"));
        assert_eq!((booking.patient.unwrap().name.as_str(), booking.service.as_str()), (name, service), "{summary}");
    }
    assert_eq!(single_booking("SUMMARY:Maria Silva (11) 98888-0101").patient.unwrap().phone, "(11) 98888-0101");
}

#[test]
fn an_event_without_a_patient_is_a_block() {
    for summary in
        ["Almoço", "Reunião com João Reis", "Ana Reis - Férias", "Comprar material", "Dentista", "Retorno", ""]
    {
        let block = single_booking(&format!("SUMMARY:{summary}"));
        assert_eq!((block.patient, block.service.as_str()), (None, summary));
    }
}

#[test]
fn patient_is_taken_from_the_description_or_the_only_guest() {
    let description = r"DESCRIPTION:<b>Paciente:</b> Maria Silva<br>CPF da mãe: 111.444.777-35\nCPF: 462.587.539-06\, Tel: 1133334444";
    let who = single_booking(&format!("SUMMARY:Retorno\n{description}")).patient.unwrap();
    assert_eq!([who.name, who.cpf, who.phone], ["Maria Silva", "46258753906", "1133334444"]);
    let invited = "SUMMARY:Retorno\nORGANIZER;CN=Ana Reis:mailto:a@example.com\nATTENDEE;CN=Ana:mailto:a@example.com\n\
                   ATTENDEE;CUTYPE=ROOM;CN=Sala Azul:mailto:s@example.com\nATTENDEE;CN=\"Maria Silva\":mailto:m@example.com";
    assert_eq!(single_booking(invited).patient.unwrap().name, "Maria Silva");
}

#[test]
fn the_professionals_name_comes_from_calendar_then_organiser_then_file_name() {
    let practitioner_of =
        |header, lines| read_bookings(header, &[&format!("{AT_NINE}\n{lines}")]).remove(0).practitioner.unwrap();
    assert_eq!(
        practitioner_of("X-WR-CALNAME:Agenda da Dra. Ana", "ORGANIZER;CN=Bia:mailto:b"),
        directory_ref_by_name("Dra. Ana".into())
    );
    assert_eq!(
        practitioner_of("X-WR-CALNAME:Calendário", "ORGANIZER;CN=Bia:mailto:b"),
        directory_ref_by_name("Bia".into())
    );
    assert_eq!(practitioner_of("", ""), directory_ref_by_name("Dr. Rui".into()));
}

#[test]
fn status_and_room_are_read_only_from_unambiguous_properties() {
    let lines =
        ["SUMMARY:Ana Reis\nSTATUS:CONFIRMED", "SUMMARY:Ana Reis\nSTATUS:CANCELLED", "SUMMARY:Ana Reis - faltou"];
    assert_eq!(
        lines.map(|lines| single_booking(lines).status),
        [BookingStatus::Booked, BookingStatus::Cancelled, BookingStatus::NoShow]
    );
    let rooms =
        ["LOCATION:Consultório 1", r"LOCATION:Av. Paulista\, 1000\, sala 2"].map(|lines| single_booking(lines).room);
    assert_eq!(rooms, [Some(directory_ref_by_name("Consultório 1".into())), None]);
}

#[test]
fn every_way_to_write_a_zone_gives_the_same_instant() {
    for (header, start) in [
        ("", "DTSTART:20240304T130000Z"),
        ("", "DTSTART;TZID=America/Manaus:20240304T090000"),
        ("", "DTSTART;TZID=/example.org/2005/America/Manaus:20240304T090000"),
        ("", "DTSTART;TZID=\"E. South America Standard Time\":20240304T100000"),
        ("", "DTSTART;TZID=\"(UTC-04:00) Georgetown, La Paz, Manaus\":20240304T090000"),
        ("X-WR-TIMEZONE:America/Manaus", AT_NINE),
    ] {
        let booking = read_bookings(header, &[&format!("{start}\nDURATION:PT1H15M")]).remove(0);
        assert_eq!([booking.start, booking.end], ["2024-03-04T13:00Z", "2024-03-04T14:15Z"].map(instant), "{start}");
    }
    assert_eq!(single_booking("").end, Moment::Local(date(2024, 3, 4).at(9, 30, 0, 0)));
}

#[test]
fn a_zone_defined_in_the_calendar_is_used_and_an_unknown_zone_refuses_the_event() {
    let observance = |kind, offset, month| {
        format!(
            "BEGIN:{kind}\nDTSTART:16010101T020000\nTZOFFSETTO:{offset}\nRRULE:FREQ=YEARLY;BYDAY=-1SU;BYMONTH={month}\nEND:{kind}"
        )
    };
    let (standard, daylight) = (observance("STANDARD", "-0330", 10), observance("DAYLIGHT", "-0230", 3));
    let header = format!("BEGIN:VTIMEZONE\nTZID:Customized Time Zone\n{standard}\n{daylight}\nEND:VTIMEZONE");
    let event = |day| format!("UID:u\nSUMMARY:Ana Reis\nDTSTART;TZID=Customized Time Zone:2024{day}T090000");
    for (day, expected) in [("0330", "2024-03-30T12:30Z"), ("0401", "2024-04-01T11:30Z")] {
        assert_eq!(read_bookings(&header, &[&event(day)])[0].start, instant(expected));
    }
    assert!(matches!(read_all(&build_calendar("", &[&event("0330")]))[..], [Err((Fault::UnknownZone, _))]));
}

#[test]
fn all_day_vacation_blocks_each_day_and_a_birthday_blocks_none() {
    let all_day = |rest| format!("UID:u\nDTSTART;VALUE=DATE:20240304\nDTEND;VALUE=DATE:20240306\n{rest}");
    let midnight = |day| Moment::Local(date(2024, 3, day).into());
    for lines in ["SUMMARY:Férias\nTRANSP:TRANSPARENT", "SUMMARY:São Paulo"] {
        let days = read_bookings("X-WR-TIMEZONE:UTC", &[&all_day(lines)]);
        let found = Vec::from_iter(days.iter().map(|day| (day.start, day.end, day.patient.is_none())));
        assert_eq!(found, [(midnight(4), midnight(5), true), (midnight(5), midnight(6), true)]);
        assert_ne!(days[0].id, days[1].id);
    }
    assert_eq!(
        read_bookings("", &[&all_day("SUMMARY:Aniversário de Ana Reis\nTRANSP:TRANSPARENT\nRRULE:FREQ=YEARLY")]),
        []
    );
}

#[test]
fn a_moved_occurrence_keeps_its_id_wherever_its_event_is_in_the_file() {
    // São Paulo's clocks went forward on 4 November 2018.
    let series = "UID:u\nSUMMARY:Ana Reis\nDTSTART;TZID=America/Sao_Paulo:20181022T090000\n\
                  RRULE:FREQ=WEEKLY;BYDAY=MO;UNTIL=20181112T110000Z\nEXDATE;TZID=America/Sao_Paulo:20181029T090000";
    let moved = "UID:u\nSUMMARY:Ana Reis\nRECURRENCE-ID:20181105T110000Z\nDTSTART:20181106T150000Z";
    let starts = |events: &[&str]| {
        let mut all = Vec::from_iter(read_bookings("", events).into_iter().map(|booking| (booking.id, booking.start)));
        all.sort_by(|(id, _), (other_id, _)| id.cmp(other_id));
        all
    };
    let mut expected = starts(&[series]);
    let before = ["2018-10-22T12:00Z", "2018-10-29T12:00Z", "2018-11-05T11:00Z", "2018-11-12T11:00Z"].map(instant);
    assert_eq!(Vec::from_iter(expected.iter().map(|(_, start)| *start)), before);
    let (_, moved_start) = &mut expected[2];
    *moved_start = instant("2018-11-06T15:00Z");
    assert_eq!([starts(&[series, moved]), starts(&[moved, series])], [expected.clone(), expected]);
}

#[test]
fn a_series_keeps_its_ids_at_another_hour_and_cancels_a_deleted_occurrence() {
    let series = |hour, rest| {
        format!(
            "UID:u\nSUMMARY:Ana Reis\nDTSTART;TZID=America/Manaus:20240304T{hour}0000\nRRULE:FREQ=DAILY;COUNT=3\n{rest}"
        )
    };
    let read = |events: &[&str]| {
        Vec::from_iter(read_bookings("", events).into_iter().map(|it| format!("{} {:?}", it.id, it.status)))
    };
    assert_eq!(read(&[&series("09", "")]), ["u-20240304 Booked", "u-20240305 Booked", "u-20240306 Booked"]);
    // 22:00 in Manaus is on the next day in UTC.
    let moved = "UID:u\nSUMMARY:Ana Reis\nRECURRENCE-ID:20240305T020000Z\nDTSTART:20240308T150000Z";
    let later = series("22", "EXDATE:20240306T020000Z");
    assert_eq!(read(&[moved, &later]), ["u-20240304 Booked", "u-20240305 Cancelled", "u-20240306 Booked"]);
    let twice_a_day = read(&[&series("09", "RDATE;TZID=America/Manaus:20240304T150000")]);
    assert_eq!(twice_a_day[..2], ["u-20240304 Booked", "u-20240304T150000 Booked"]);
}

#[test]
fn a_long_series_is_truncated_and_keeps_its_future_occurrences() {
    let series = |rule: &str| format!("UID:{}\nSUMMARY:Ana Reis\n{AT_NINE}\nRRULE:{rule}", "u".repeat(200));
    let mut daily = read_all(&build_calendar("", &[&series("FREQ=DAILY")]));
    assert_eq!(daily.remove(0), Err((Fault::SeriesInPart, 3)));
    let daily: Vec<Booking> = daily.into_iter().map(Result::unwrap).collect();
    let last = Moment::Local(values::today().saturating_add(2.years()).at(9, 0, 0, 0));
    assert_eq!((daily.len(), daily[999].start), (1000, last));
    assert!(daily.iter().all(|booking| booking.id.len() <= values::ID_BYTES_MAX));
    assert_eq!(read_bookings("", &[&series("FREQ=MONTHLY;COUNT=3;BYDAY=1MO")]).len(), 3);
    assert_eq!(
        read_all(&build_calendar("", &[&series("FREQ=SECONDLY")])),
        [Err((Fault::BadTime { field: "RRULE" }, 3))]
    );
}

#[test]
fn the_document_has_the_events_texts_and_is_the_same_in_every_export() {
    let mut text = build_calendar(
        "",
        &[&format!(
            "{AT_NINE}\nDTSTAMP:20250101T000000Z\nSUMMARY:Jo#o Reis\nDESCRIPTION:a\\nb\nBEGIN:VALARM\nSUMMARY:x\nEND:VALARM"
        )],
    );
    let at = text.iter().position(|byte| *byte == b'#').unwrap();
    text.splice(at..=at, *b"\xc3\r\n \xa3");
    let expected =
        r#"{"resourceType":"Appointment","serviceType":[{"text":""}],"description":"João Reis","comment":"a\nb"}"#;
    assert_eq!(read_all(&text).remove(0).unwrap().document, expected);
    assert!(
        single_booking(&format!("DESCRIPTION:{}", "é".repeat(20_000))).document.len() <= APPOINTMENT_DOCUMENT_BYTES_MAX
    );
}

#[test]
fn a_bad_event_does_not_affect_others_and_a_missing_end_is_reported() {
    let text = build_calendar("", &["DTSTART:amanhã", AT_NINE]);
    let faults = |text: &[u8]| Vec::from_iter(read_all(text).into_iter().map(Result::err));
    let bad = Some((Fault::BadTime { field: "start" }, 3));
    assert_eq!(faults(&text), [bad, None]);
    assert_eq!(faults(&text[..text.len() - 15]), [bad, None, Some((Fault::Truncated, 8))]);
    assert_eq!(faults(&text[..text.len() - 30]), [bad, Some((Fault::Truncated, 6))]);
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 64, rng_seed: prop::test_runner::RngSeed::Fixed(1), ..ProptestConfig::default() })]

    #[test]
    fn any_event_gives_bookings_that_a_node_accepts(
        words in r#"([-;:=,"(\\<é \n]|Ana|Reis|CPF|retorno|[0-9]{1,5}){0,12}"#,
        start in "(1900|2024|9999)(0131|1230)(T235959Z?)?",
        rule in "FREQ=(WEEKLY|MONTHLY|YEARLY);COUNT=3(;(INTERVAL|BYMONTHDAY|BYSETPOS|BYWEEKNO|BYYEARDAY)=-?[0-9]{1,2}|;BYDAY=-?[0-9]MO){0,2}",
    ) {
        let event = format!("UID:{words}\nSUMMARY:{words}\nATTENDEE;{words}\nDTSTART:{start}\nRRULE:{rule}");
        for booking in read_all(&build_calendar("", &[&event])).into_iter().flatten() {
            prop_assert!(booking.id.len() <= values::ID_BYTES_MAX);
            prop_assert_eq!(&values::single_line(&booking.service, values::SERVICE_CHARS_MAX), &booking.service);
        }
    }
}
