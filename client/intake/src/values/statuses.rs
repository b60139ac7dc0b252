//! Parses the status of a booking. The whole text must match: "Falta confirmar" is not "Falta".

use super::key;
use crate::item::{Moment, Status};

/// The phrases for each status, normalised by [`key`]. A trailing `*` matches "o" or "a".
#[rustfmt::skip]
const PHRASES: [(Status, &str); 6] = [
    (Status::NoShow, "falta, faltou, faltos*, faltante, falta justificada, falta nao justificada, falta injustificada, nao compareceu, \
                      nao comparecimento, nao veio, ausente, ausencia, no show, noshow, missed, did not attend"),
    (Status::Cancelled, "cancelad*, cancelou, cancelamento, canceled, cancelled, desmarcad*, desmarcou, remarcad*, remarcou, \
                         reagendad*, desistiu, desistencia, desistente, excluid*, rescheduled, deleted, entered in error"),
    (Status::Booked, "agendad*, marcad*, pendente, a confirmar, falta confirmar, nao confirmad*, sem confirmacao, \
                      aguardando confirmacao, pendente de confirmacao, reservad*, pre agendad*, pre agendamento, encaixe, em aberto, \
                      abert*, previst*, booked, scheduled, pending, proposed, tentative, unconfirmed, not confirmed"),
    (Status::Confirmed, "confirmad*, confirmou, confirmed"),
    (Status::Arrived, "chegou, presente, aguardando, aguardando atendimento, em espera, na recepcao, sala de espera, \
                       na sala de espera, em atendimento, em andamento, arrived, checked in, check in, waiting, in progress"),
    (Status::Closed, "atendid*, realizad*, finalizad*, concluid*, compareceu, encerrad*, executad*, fulfilled, completed, finished, \
                      attended, closed, done"),
];
const NOUNS: [&str; 5] = ["paciente", "cliente", "consulta", "atendimento", "agendamento"];
/// Words that begin a remark on who changed the status, or how.
const REMARKS: [&str; 7] = ["pelo", "pela", "por", "via", "by", "com", "sem"];

/// Parses the status of a booking, in Portuguese or English, or as FHIR writes it.
pub fn status(text: &str) -> Option<Status> {
    let key = key(text);
    let words: Vec<&str> = key.split(' ').skip_while(|word| NOUNS.contains(word)).collect();
    let (status, rest) = leading(&words)?;
    let has_further = || (0..rest.len()).any(|at| leading(&rest[at..]).is_some());
    match (rest.first(), leading(rest)) {
        (None, _) => Some(status),
        // Feegow writes "Marcado - confirmado".
        (_, Some((Status::Booked | Status::Confirmed, []))) if status == Status::Booked => Some(status),
        // "Aguardando por exames" does not say that the patient is here.
        (Some(word), _) if REMARKS.contains(word) && status != Status::Arrived && !has_further() => Some(status),
        _ => None,
    }
}

/// Whether a status reports an outcome for a future day. One day of slack allows for the unit's zone.
pub fn is_premature(status: Status, start: Moment) -> bool {
    let day = match start {
        Moment::Local(clock) => Some(clock.date()),
        Moment::Instant(ms) => {
            jiff::Timestamp::from_millisecond(ms).ok().map(|at| jiff::tz::TimeZone::UTC.to_datetime(at).date())
        }
    };
    matches!(status, Status::Arrived | Status::Closed | Status::NoShow) && day > super::today().tomorrow().ok()
}

/// Returns the status of the longest phrase that the words begin with, and the remaining words.
fn leading<'a, 'b>(words: &'a [&'b str]) -> Option<(Status, &'a [&'b str])> {
    let fits = |pattern: &str, word: &str| match pattern.strip_suffix('*') {
        Some(stem) => matches!(word.strip_prefix(stem), Some("o" | "a")),
        None => pattern == word,
    };
    let phrases = PHRASES.iter().flat_map(|(status, all)| all.split(", ").map(|phrase| (*status, phrase)));
    let matching = phrases.filter_map(|(status, phrase)| {
        let mut rest = words.iter();
        phrase
            .split(' ')
            .all(|pattern| rest.next().is_some_and(|word| fits(pattern, word)))
            .then_some((status, rest.as_slice()))
    });
    matching.min_by_key(|(_, rest)| rest.len())
}
