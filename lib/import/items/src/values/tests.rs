use super::DateOrder::{DayFirst, MonthFirst};
use super::*;
use crate::fault::Fault;
use crate::item::BookingStatus;
use crate::item::Moment;
use jiff::civil;
use proptest::prelude::*;

#[test]
fn single_line_removes_only_characters_that_a_node_rejects() {
    assert_eq!(single_line(" Ana\t \r\nSouza\u{202e} ", 300), "Ana Souza");
    assert_eq!(single_line("Bia 👩\u{200d}⚕  d'Ávila", 300), "Bia 👩⚕  d'Ávila");
    assert_eq!(single_line("João da Silva", 5), "João");
}

#[test]
fn comparison_key_ignores_case_accents_and_punctuation() {
    for text in ["Nº do Prontuário", " no_do_PRONTUARIO:", "Nº\tdo Prontua\u{301}\u{200b}rio"] {
        assert_eq!(comparison_key(text), "no do prontuario");
    }
}

#[test]
fn a_cpf_gets_its_lost_zero_back_and_needs_its_check_digits() {
    for (text, digits) in [("462.587.539-06", "46258753906"), ("1234567890", "01234567890"), ("___.___.___-__", "")] {
        assert_eq!(parse_cpf(text).as_deref(), Ok(digits));
    }
    for bad in ["46258753907", "111.111.111-11", "000.000.000-00", "não tem", "191", "４６２58753906"] {
        assert_eq!(parse_cpf(bad), Err(Fault::BadCpf), "{bad}");
    }
}

#[test]
fn telephone_numbers_are_found_between_remarks() {
    let cases: [(&str, &[&str], bool); 10] = [
        ("+55 (48) 98753-9766", &["+55 (48) 98753-9766"], false),
        ("(0xx48) 3333-4444", &["(0xx48) 3333-4444"], false),
        ("(11) 98888-0101 / 3333-4444", &["(11) 98888-0101", "3333-4444"], false),
        ("(11) 98888-0101 - (11) 3333-4444", &["(11) 98888-0101", "(11) 3333-4444"], false),
        ("11 98888-0101 (mãe, até 18h)", &["11 98888-0101"], false),
        ("3333-4444 ramal 2010", &["3333-4444"], false),
        ("3333-4444/4445", &["3333-4444"], true),
        ("(  )     -", &[], false),
        ("não tem", &[], true),
        ("1,19889E+10", &[], true),
    ];
    for (text, numbers, is_bad) in cases {
        let (found, fault) = parse_phones(text);
        assert_eq!(found, numbers, "{text}");
        assert_eq!(fault.is_some(), is_bad, "{text}");
    }
}

#[test]
fn email_with_an_inner_space_is_refused_and_not_shortened() {
    assert_eq!(parse_email("Ana <ana@example.com>; bia@example.com").as_deref(), Ok("ana@example.com"));
    for bad in ["ana paula@example.com", "ana@example", "não tem"] {
        assert_eq!(parse_email(bad), Err(Fault::BadEmail), "{bad}");
    }
}

#[test]
fn every_date_format_gives_the_same_day() {
    let forms = "1980-03-04|04/03/1980|4.3.80|19800304|04031980|29284|04-mar-80|March 4, 1980|1980/03/04 00:00:00|\
                 terça-feira, 4 de março de 1980|1980-03-04T23:00:00-03:00";
    for text in forms.split('|') {
        assert_eq!(parse_date(text, DayFirst), Some(civil::date(1980, 3, 4)), "{text}");
    }
    assert_eq!(parse_date("03/04/1980", MonthFirst), Some(civil::date(1980, 3, 4)));
    for bad in ["", "1980", "1980-03", "31/02/1980", "00/00/0000", "1899-12-31", "4/3/198", "04/03/1980 25:00"] {
        assert_eq!(parse_date(bad, DayFirst), None, "{bad}");
    }
}

#[test]
fn only_a_day_above_twelve_proves_the_date_order() {
    let orders = ["13/03/1980", "03/13/1980 08:00", "04/03/1980", "1980-03-13"].map(proven_date_order);
    assert_eq!(orders, [Some(DayFirst), Some(MonthFirst), None, None]);
}

#[test]
fn only_a_time_with_an_offset_is_an_instant() {
    for text in ["14:30", "14h30", "14H30min", "2:30 PM", "2:30:00 p.m.", "14:30h"] {
        assert_eq!(parse_time(text), Some(civil::time(14, 30, 0, 0)), "{text}");
    }
    assert_eq!(["14", "24:00", "14.30", "30min"].map(parse_time), [None; 4]);
    for text in ["01/03/2024 às 8h30", "2024-03-01T08:30:00", "20240301T083000", "45352,354166667"] {
        assert_eq!(
            parse_moment(text, DayFirst),
            Some(Moment::Local(civil::date(2024, 3, 1).at(8, 30, 0, 0))),
            "{text}"
        );
    }
    for text in ["2024-03-01T08:30:00-03:00", "2024-03-01 11:30:00.0004 UTC", "20240301T113000Z"] {
        assert_eq!(parse_moment(text, DayFirst), Some(Moment::Instant(1_709_292_600_000)), "{text}");
    }
    assert_eq!(parse_moment("01/03/2024 08:00-08:30", DayFirst), None);
}

#[test]
fn a_birth_date_is_never_in_the_future() {
    assert_eq!(parse_birth_date("04/03/65", DayFirst).as_deref(), Ok("1965-03-04"));
    assert_eq!(parse_birth_date("  /  /", DayFirst).as_deref(), Ok(""));
    for bad in ["04/03/2165", "1980", "01/01/1900"] {
        assert_eq!(parse_birth_date(bad, DayFirst), Err(Fault::BadBirthDate), "{bad}");
    }
}

#[test]
fn a_negated_status_is_not_read_as_that_status() {
    let found = ["Não compareceu", "Compareceu", "Não confirmado", "CONFIRMADA", "Não atendido"].map(parse_status);
    assert_eq!(
        found,
        [
            Some(BookingStatus::NoShow),
            Some(BookingStatus::Closed),
            Some(BookingStatus::Booked),
            Some(BookingStatus::Confirmed),
            None
        ]
    );
}

proptest! {
    #![proptest_config(ProptestConfig { rng_seed: prop::test_runner::RngSeed::Fixed(1), ..ProptestConfig::default() })]

    #[test]
    fn any_text_gives_values_that_a_node_accepts(text in "([0-9]{1,5}|[-+:/.,() hTZx\t]|é|\u{200d}|mar|ramal){0,14}") {
        let _ = (parse_moment(&text, DayFirst), parse_time(&text), parse_birth_date(&text, MonthFirst), parse_email(&text), parse_status(&text));
        prop_assert!(parse_cpf(&text).map_or(true, |cpf| cpf.is_empty() || cpf.len() == 11));
        let (phones, _) = parse_phones(&text);
        for phone in phones {
            prop_assert!((8..=15).contains(&phone.bytes().filter(u8::is_ascii_digit).count()));
        }
    }
}
