//! Parses the status of a booking. The whole text must match: "Falta confirmar" is not "Falta".

use super::comparison_key;
use crate::item::{BookingStatus, Moment};
use jiff::Timestamp;
use jiff::tz::TimeZone;

/// The phrases for each status, normalised by [`comparison_key`]. A trailing `*` matches "o" or "a".
#[rustfmt::skip]
const PHRASES: [(BookingStatus, &str); 6] = [
    (BookingStatus::NoShow, "falta, faltou, faltos*, faltante, falta justificada, falta nao justificada, falta injustificada, nao compareceu, \
                      nao comparecimento, nao veio, ausente, ausencia, no show, noshow, missed, did not attend"),
    (BookingStatus::Cancelled, "cancelad*, cancelou, cancelamento, canceled, cancelled, desmarcad*, desmarcou, remarcad*, remarcou, \
                         reagendad*, desistiu, desistencia, desistente, excluid*, rescheduled, deleted, entered in error"),
    (BookingStatus::Booked, "agendad*, marcad*, pendente, a confirmar, falta confirmar, nao confirmad*, sem confirmacao, \
                      aguardando confirmacao, pendente de confirmacao, reservad*, pre agendad*, pre agendamento, encaixe, em aberto, \
                      abert*, previst*, booked, scheduled, pending, proposed, tentative, unconfirmed, not confirmed"),
    (BookingStatus::Confirmed, "confirmad*, confirmou, confirmed"),
    (BookingStatus::Arrived, "chegou, presente, aguardando, aguardando atendimento, em espera, na recepcao, sala de espera, \
                       na sala de espera, em atendimento, em andamento, arrived, checked in, check in, waiting, in progress"),
    (BookingStatus::Closed, "atendid*, realizad*, finalizad*, concluid*, compareceu, encerrad*, executad*, fulfilled, completed, finished, \
                      attended, closed, done"),
];
const SUBJECT_NOUNS: [&str; 5] = ["paciente", "cliente", "consulta", "atendimento", "agendamento"];
/// Words that begin a remark on who changed the status, or how.
const REMARK_STARTS: [&str; 7] = ["pelo", "pela", "por", "via", "by", "com", "sem"];

/// Parses the status of a booking, in Portuguese or English, or as FHIR writes it.
pub fn parse_status(text: &str) -> Option<BookingStatus> {
    let key = comparison_key(text);
    let words: Vec<&str> = key.split(' ').skip_while(|word| SUBJECT_NOUNS.contains(word)).collect();
    let (status, rest) = leading_status(&words)?;
    let has_further = || (0..rest.len()).any(|at| leading_status(&rest[at..]).is_some());
    let is_whole = match (rest.first(), leading_status(rest)) {
        (None, _) => true,
        // Feegow writes "Marcado - confirmado".
        (_, Some((BookingStatus::Booked | BookingStatus::Confirmed, []))) if status == BookingStatus::Booked => true,
        // "Aguardando por exames" does not say that the patient is here.
        (Some(word), _) => REMARK_STARTS.contains(word) && status != BookingStatus::Arrived && !has_further(),
    };
    is_whole.then_some(status)
}

/// Whether a status reports an outcome for a future day. One day of slack allows for the unit's zone.
pub fn is_outcome_in_future(status: BookingStatus, start: Moment) -> bool {
    let day = match start {
        Moment::Local(clock) => Some(clock.date()),
        Moment::Instant(ms) => Timestamp::from_millisecond(ms).ok().map(|at| TimeZone::UTC.to_datetime(at).date()),
    };
    matches!(status, BookingStatus::Arrived | BookingStatus::Closed | BookingStatus::NoShow)
        && day > super::today().tomorrow().ok()
}

/// Returns the status of the longest phrase that the words begin with, and the remaining words.
fn leading_status<'a, 'b>(words: &'a [&'b str]) -> Option<(BookingStatus, &'a [&'b str])> {
    let fits = |pattern: &str, word: &str| match pattern.strip_suffix('*') {
        Some(stem) => matches!(word.strip_prefix(stem), Some("o" | "a")),
        None => pattern == word,
    };
    let phrases = PHRASES.iter().flat_map(|(status, all)| all.split(", ").map(|phrase| (*status, phrase)));
    let matching = phrases.filter_map(|(status, phrase)| {
        let mut rest = words.iter();
        let is_match = phrase.split(' ').all(|pattern| rest.next().is_some_and(|word| fits(pattern, word)));
        is_match.then_some((status, rest.as_slice()))
    });
    matching.min_by_key(|(_, rest)| rest.len())
}
