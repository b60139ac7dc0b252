//! Reads the name of one folder or file: `1042 - Maria Silva`, `Maria Silva 15-03-1985`, a CPF, `2024`, `antes`.

use super::words::{self, WordClass};
use crate::item::PatientRef;
use crate::values::{self, DateOrder};

/// A smaller number is as likely a day, a tooth or a position in a list as a patient's.
const SMALL_NUMBERS_END: u64 = 100;
/// A longer number is a time, a telephone number or a device's identifier.
const ID_DIGITS_MAX: usize = 10;

/// The possible meaning of a folder's or a file's name.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(super) enum PathLabel {
    /// A person. `is_sure` is set if the name has a CPF, a FHIR id or a common name, and not merely unknown words.
    Person { who: PatientRef, is_sure: bool },
    /// One number, without a person's name.
    Number(PathNumber),
    /// Several numbers.
    Numbers,
    /// Nothing but a year.
    Year,
    /// A month or a day.
    Time,
    /// One unknown word, which may be a given name.
    Word,
    /// See [`WordClass::Device`].
    Device,
    /// A name that says nothing about the patient.
    Neutral,
}

/// A number in the name of a folder or file, with its leading zeros.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(super) struct PathNumber {
    pub(super) digits: String,
    /// A word such as *paciente* is next to the number.
    pub(super) is_marked: bool,
}

impl PathNumber {
    pub(super) fn value(&self) -> u64 {
        self.digits.parse().unwrap_or(u64::MAX)
    }

    pub(super) fn is_small(&self) -> bool {
        is_small(&self.digits)
    }

    pub(super) fn is_padded(&self) -> bool {
        self.digits.starts_with('0')
    }
}

pub(super) fn is_small(digits: &str) -> bool {
    digits.parse().is_ok_and(|value: u64| value < SMALL_NUMBERS_END)
}

#[derive(Clone, PartialEq, Eq, Debug)]
enum Token<'a> {
    Number(&'a str),
    Cpf(String),
    /// A date or time. Holds the day if it is a complete date that may be a birth date.
    Time(Option<String>),
    Known(&'a str, WordClass),
    Unknown(&'a str),
    /// Letters and digits, such as `DSC0412`.
    Code,
    /// A dash between blanks, or a bracket.
    Separator,
}

impl PathLabel {
    pub(super) fn parse(text: &str) -> Self {
        if is_patient_id(text) {
            return Self::Person { who: PatientRef { id: text.to_owned(), ..PatientRef::default() }, is_sure: true };
        }
        if is_year(text) {
            return Self::Year;
        }
        // Reorders a name written as `Silva, Maria`.
        let text = text.split_once(',').map_or_else(|| text.to_owned(), |(family, given)| format!("{given} {family}"));
        let tokens = tokenize(&text);
        let has =
            |wanted: WordClass| tokens.iter().any(|token| matches!(token, Token::Known(_, word) if *word == wanted));
        if has(WordClass::Institution) {
            return Self::Neutral;
        }
        match person_label(&tokens) {
            Some(Self::Person { who, .. }) if has(WordClass::Relative) && is_only_a_name(&who) => return Self::Word,
            Some(person) => return person,
            None => {}
        }
        if has(WordClass::Device) {
            return Self::Device;
        }
        let numbers: Vec<&str> = tokens.iter().filter_map(Token::number).collect();
        let has_unknown =
            tokens.iter().any(|token| matches!(token, Token::Unknown(_) | Token::Known(_, WordClass::CommonName)));
        let is_time = has(WordClass::Month) || tokens.iter().any(|token| matches!(token, Token::Time(_)));
        let number = |is_marked| Self::Number(PathNumber { digits: numbers[0].to_owned(), is_marked });
        let has_code = tokens.contains(&Token::Code);
        match tokens.as_slice() {
            _ if has_unknown && numbers.is_empty() && !has_code => Self::Word,
            [Token::Known(_, WordClass::Marker), Token::Number(_), ..] if numbers.len() == 1 => number(true),
            [Token::Number(_)] => number(false),
            // `1042 antes` and `1042_2`, but not `1 antes` or `exame 1042`.
            [Token::Number(first), ..] if !is_small(first) && numbers[1..].iter().all(|other| is_small(other)) => {
                if has_unknown || has_code {
                    Self::Numbers
                } else {
                    number(false)
                }
            }
            _ if is_time => Self::Time,
            _ if numbers.len() == tokens.len() && !numbers.is_empty() => Self::Numbers,
            _ => Self::Neutral,
        }
    }
}

/// Returns the kind of file that a word in this name indicates.
pub(super) fn file_kind_in(text: &str) -> Option<&'static str> {
    let key = values::comparison_key(text);
    let mut kinds = key.split(|c: char| !c.is_alphabetic()).filter_map(|word| match words::classify_word(word) {
        Some(WordClass::Kind(kind)) => Some(kind),
        _ => None,
    });
    let first = kinds.next()?;
    // A name such as `antes e depois` has both kinds, so it gets neither.
    (!matches!(first, "before" | "after") || kinds.all(|other| !matches!(other, "before" | "after") || other == first))
        .then_some(first)
}

/// Returns the first complete date in a name that is neither in the future nor older than digital photography.
pub(super) fn date_in(text: &str) -> Option<jiff::civil::Date> {
    let mut days = tokenize(text).into_iter().filter_map(|token| token.day()?.parse().ok());
    days.find(|day: &jiff::civil::Date| day.year() >= 2000)
}

fn is_only_a_name(who: &PatientRef) -> bool {
    who.id.is_empty() && who.cpf.is_empty() && who.birth_date.is_empty()
}

/// A UUID, or an id such as `P0042`.
fn is_patient_id(text: &str) -> bool {
    let is_uuid =
        text.split('-').map(str::len).eq([8, 4, 4, 4, 12]) && text.bytes().all(|c| c == b'-' || c.is_ascii_hexdigit());
    let prefix = text.trim_end_matches(|c: char| c.is_ascii_digit());
    let is_prefix = ["p", "pac", "pat"].iter().any(|known| prefix.eq_ignore_ascii_case(known));
    is_uuid || (is_prefix && (1..=ID_DIGITS_MAX).contains(&(text.len() - prefix.len())))
}

fn person_label(tokens: &[Token<'_>]) -> Option<PathLabel> {
    let cpf = tokens.iter().find_map(|token| if let Token::Cpf(cpf) = token { Some(cpf.clone()) } else { None });
    let name = best_name(tokens).unwrap_or_default();
    let is_common = name.iter().any(Token::is_common_name);
    // `Maria Silva 2` is her second photograph, and `2 - Maria Silva` is patient 2.
    let id = tokens.iter().enumerate().find_map(|(at, token)| {
        let is_marked = at > 0 && matches!(tokens[at - 1], Token::Known(_, WordClass::Marker));
        let follows_word =
            at > 0 && matches!(tokens[at - 1], Token::Known(_, WordClass::Ordinary | WordClass::Kind(_)));
        token.number().filter(|digits| at == 0 || is_marked || !(is_small(digits) || follows_word))
    });
    let is_person = match name.len() {
        0 => false,
        1 => id.is_some_and(|id| is_common || !is_small(id)),
        _ => is_common || !tokens.contains(&Token::Code),
    };
    if !is_person && cpf.is_none() {
        return None;
    }
    let birth_date = tokens.iter().find_map(Token::day).map(str::to_owned);
    let is_sure = is_common || cpf.is_some();
    let words: Vec<&str> = name.iter().filter_map(Token::part_of_name).collect();
    let who = match cpf {
        // Other words and dates beside a CPF are more often about the file than about the person.
        Some(cpf) if !is_common => PatientRef { cpf, ..PatientRef::default() },
        cpf => PatientRef {
            id: id.filter(|_| cpf.is_none()).unwrap_or_default().to_owned(),
            birth_date: birth_date.filter(|_| id.is_none() && cpf.is_none()).unwrap_or_default(),
            cpf: cpf.unwrap_or_default(),
            name: values::single_line(&words.join(" "), values::NAME_CHARS_MAX),
            ..PatientRef::default()
        },
    };
    Some(PathLabel::Person { who, is_sure })
}

/// Returns the first run of words that contains a common name, or else the longest run.
fn best_name<'a, 'b>(tokens: &'a [Token<'b>]) -> Option<&'a [Token<'b>]> {
    let is_particle = |token: &Token<'_>| matches!(token, Token::Known(_, WordClass::Particle));
    let mut runs = Vec::new();
    let mut follows_title = false;
    for group in tokens.chunk_by(|a, b| a.part_of_name().is_some() == b.part_of_name().is_some()) {
        if group[0].part_of_name().is_none() {
            follows_title = matches!(group.last(), Some(Token::Known(_, WordClass::Title)));
        } else if let (Some(first), Some(last), false) =
            (group.iter().position(|t| !is_particle(t)), group.iter().rposition(|t| !is_particle(t)), follows_title)
        {
            runs.push(&group[first..=last]);
        }
    }
    let common = runs.iter().find(|run| run.iter().any(Token::is_common_name));
    common.or_else(|| runs.iter().rev().max_by_key(|run| run.len())).copied()
}

impl<'a> Token<'a> {
    fn from_word(word: &'a str) -> Self {
        if word.contains(|c: char| c.is_numeric()) {
            return Self::Code;
        }
        let class = words::classify_word(&values::comparison_key(word));
        class.map_or(Self::Unknown(word), |class| Self::Known(word, class))
    }

    const fn number(&self) -> Option<&'a str> {
        if let Self::Number(digits) = self { Some(*digits) } else { None }
    }

    fn day(&self) -> Option<&str> {
        if let Self::Time(day) = self { day.as_deref() } else { None }
    }

    const fn part_of_name(&self) -> Option<&'a str> {
        match self {
            Self::Unknown(word) | Self::Known(word, WordClass::CommonName | WordClass::Particle) => Some(*word),
            _ => None,
        }
    }

    const fn is_common_name(&self) -> bool {
        matches!(self, Self::Known(_, WordClass::CommonName))
    }
}

fn tokenize(text: &str) -> Vec<Token<'_>> {
    let is_in_word = |c: char| c.is_alphanumeric() || matches!(c, '\'' | '’' | '\u{300}'..='\u{36f}');
    let mut tokens = Vec::new();
    for phrase in text.split(" - ").flat_map(|phrase| phrase.split(['(', ')', '[', ']', '–'])) {
        let words: Vec<&str> = phrase.split(|c| !is_in_word(c)).filter(|word| !word.is_empty()).collect();
        if !tokens.is_empty() && !words.is_empty() {
            tokens.push(Token::Separator);
        }
        let mut rest = words.as_slice();
        while let Some(word) = rest.first() {
            let numbers = rest.iter().take_while(|word| word.bytes().all(|byte| byte.is_ascii_digit())).count();
            let (token, used) =
                if numbers == 0 { (Token::from_word(word), 1) } else { parse_digit_groups(&rest[..numbers]) };
            tokens.push(token);
            rest = &rest[used..];
        }
    }
    tokens
}

/// Returns the token at the start of some digit groups, and the number of groups that it consumes.
fn parse_digit_groups<'a>(groups: &[&'a str]) -> (Token<'a>, usize) {
    let lengths: Vec<usize> = groups.iter().take(4).map(|group| group.len()).collect();
    let cpf_groups = match lengths[..] {
        [3, 3, 3, 2] => 4,
        [9, 2, ..] => 2,
        [11, ..] => 1,
        _ => 0,
    };
    if let Some(cpf) = values::parse_cpf(&groups[..cpf_groups].concat()).ok().filter(|cpf| !cpf.is_empty()) {
        return (Token::Cpf(cpf), cpf_groups);
    }
    let first = groups[0];
    let day = |fields: &[&str]| {
        let day = values::parse_date(&fields.join("-"), DateOrder::DayFirst)?.to_string();
        Some(Token::Time(values::parse_birth_date(&day, DateOrder::DayFirst).ok()))
    };
    let date = match lengths[..] {
        [1 | 2, 1 | 2, 4, ..] | [4, 1 | 2, 1 | 2, ..] => day(&groups[..3]).map(|token| (token, 3)),
        [2, 2, 2, ..] => Some((Token::Time(None), 3)),
        [8, ..] => {
            let day_first = day(&[&first[..2], &first[2..4], &first[4..]]);
            day_first.or_else(|| day(&[&first[..4], &first[4..6], &first[6..]])).map(|token| (token, 1))
        }
        _ => None,
    };
    date.unwrap_or_else(|| match first.len() {
        _ if is_year(first) || is_short_date(first) => (Token::Time(None), 1),
        ..=ID_DIGITS_MAX => (Token::Number(first), 1),
        _ => (Token::Code, 1),
    })
}

fn is_year(digits: &str) -> bool {
    digits.len() == 4 && digits.parse().is_ok_and(|year: u16| (1950..2050).contains(&year))
}

/// Whether the digits are a date such as `202403`, `032024`, `150324` or `240315`.
fn is_short_date(digits: &str) -> bool {
    let within = |field: &str, last: u8| field.parse().is_ok_and(|value: u8| (1..=last).contains(&value));
    if digits.len() != 6 {
        return false;
    }
    let [first, middle, last] = [0, 2, 4].map(|at| &digits[at..at + 2]);
    let is_month = (is_year(&digits[..4]) && within(last, 12)) || (within(first, 12) && is_year(&digits[2..]));
    is_month || (within(middle, 12) && within(first, 31) && within(last, 31))
}
