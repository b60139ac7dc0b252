//! Finds the name of a known patient in the title of an event. A known name overrides any guess based on the title's words.

use super::subject::{self, BLOCK_WORDS, CANCELLING_WORDS, ERRAND_WORDS, LINKING_WORDS, list_contains};
use crate::fault::Fault;
use crate::folders::is_common_name;
use crate::item::BookingStatus;
use crate::values::{self, comparison_key};
use std::ops::Range;

const NAME_WORDS_MAX: usize = 8;
/// Beside a name, these words suggest that the booking is for somebody else.
#[rustfmt::skip]
const RELATIVES: &[&str] = &[
    "mae", "pai", "filho", "filha", "filhos", "neto", "neta", "junior", "jr", "sobrinho", "sobrinha", "esposa", "esposo", "marido",
    "irma", "irmao", "avo", "tia", "tio", "amiga", "amigo", "namorada", "namorado", "bebe", "rn", "responsavel", "resp",
    "acompanhante", "indicacao", "indicado", "indicada",
];
const CROSS_MARKS: [char; 4] = ['❌', '✖', '🚫', '⛔'];

/// A known patient found in the title of an event.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct TitleMatch {
    /// The patient's name as written in the title.
    pub name: String,
    /// The rest of the title, used as the booking's service.
    pub service: String,
    /// The status that a word of the title states, if any.
    pub status: Option<BookingStatus>,
    /// Why the booking may not be this patient's, or may be cancelled.
    pub doubt: Option<Fault>,
}

/// Finds a known patient in `title`. Returns `None` if there is none, or if the event is an errand or a break that mentions one.
pub fn find_patient_in_title(title: &str, is_known: &dyn Fn(&str) -> bool) -> Option<TitleMatch> {
    let words = word_ranges(title);
    let names = known_name_ranges(title, &words, is_known);
    let first = names.first()?;
    let start = words[first.start].start;
    let end = words[first.end - 1].end;
    let before = &title[..start];
    let name = &title[start..end];
    let after = &title[end..];
    let keys = |text: &str| comparison_key(text).split(' ').map(str::to_owned).collect::<Vec<_>>();
    let (keys_before, keys_after) = (keys(before), keys(after));
    if list_contains(ERRAND_WORDS, &keys_before[0]) || keys_before.iter().any(|word| list_contains(BLOCK_WORDS, word)) {
        return None;
    }
    let has = |list: &[&str]| keys_before.iter().chain(&keys_after).any(|word| list_contains(list, word));
    let mut parts = subject::split_summary(&format!("{before} | {after}"));
    let mut stated = parts.iter().enumerate().filter_map(|(index, part)| Some((index, values::parse_status(part)?)));
    let stated = stated.next().filter(|_| stated.next().is_none());
    let status =
        stated.map(|(_, status)| status).or_else(|| parts.iter_mut().find_map(|it| subject::take_status(it, name)));
    if let Some((index, _)) = stated.filter(|(_, status)| *status != BookingStatus::Booked) {
        parts.remove(index);
    }
    let is_called_off = matches!(status, Some(BookingStatus::Cancelled | BookingStatus::NoShow));
    let doubt = match () {
        () if names.len() > 1 || has(RELATIVES) || may_extend_name(title, &words, first) => {
            Some(Fault::AmbiguousPatient)
        }
        () if !is_called_off && (has(CANCELLING_WORDS) || title.contains(CROSS_MARKS)) => Some(Fault::MayBeCancelled),
        () => None,
    };
    Some(TitleMatch { name: name.to_owned(), service: subject::service_without_name("", &parts), status, doubt })
}

/// Returns the byte range of each word.
fn word_ranges(title: &str) -> Vec<Range<usize>> {
    let is_of_word = |c: char| c.is_alphabetic() || matches!(c, '\'' | '’' | '\u{300}'..='\u{36f}');
    let mut words: Vec<Range<usize>> = Vec::new();
    for (offset, letter) in title.char_indices().filter(|(_, letter)| is_of_word(*letter)) {
        match words.last_mut() {
            Some(word) if word.end == offset => word.end += letter.len_utf8(),
            _ => words.push(offset..offset + letter.len_utf8()),
        }
    }
    words
}

/// Whether the word at `at` and the next word are separated only by characters that can occur inside a name.
fn is_joined_to_next(title: &str, words: &[Range<usize>], at: usize) -> bool {
    words.get(at + 1).is_some_and(|next| matches!(&title[words[at].end..next.start], " " | "-" | "." | ". "))
}

/// Returns the longest known names in the title, as ranges of word indices.
fn known_name_ranges(title: &str, words: &[Range<usize>], is_known: &dyn Fn(&str) -> bool) -> Vec<Range<usize>> {
    let mut ranges = Vec::new();
    let mut first = 0;
    while first < words.len() {
        let further = (first..).take(NAME_WORDS_MAX).take_while(|at| is_joined_to_next(title, words, *at)).count();
        let last = (first + 1..=first + further).rfind(|last| is_known(&title[words[first].start..words[*last].end]));
        ranges.extend(last.map(|last| first..last + 1));
        first = last.unwrap_or(first) + 1;
    }
    ranges
}

/// Whether an adjacent word may extend the known name to another person's, as in "Maria Joana Freitas" or "Joana Freitas Lima".
fn may_extend_name(title: &str, words: &[Range<usize>], name: &Range<usize>) -> bool {
    let word = |at: usize| &title[words[at].clone()];
    let is_joined = |at| is_joined_to_next(title, words, at);
    let is_before = name.start.checked_sub(1).is_some_and(|at| is_joined(at) && is_common_name(word(at)));
    let mut joined = (name.end..).take_while(|at| is_joined(at - 1)).map(word);
    let behind = joined.find(|it| !list_contains(LINKING_WORDS, it));
    // If the name itself is not capitalised, the next word's letter case is no evidence.
    let has_case = word(name.end - 1).starts_with(char::is_uppercase);
    let has_name_case = |it: &str| !has_case || it.starts_with(char::is_uppercase);
    let may_be_name = |it: &str| it.chars().count() > 1 && subject::is_name_word(it) && has_name_case(it);
    is_before || behind.is_some_and(|it| is_common_name(it) || may_be_name(it))
}
