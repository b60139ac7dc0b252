//! Why something went wrong, in Portuguese. Nodes, the client library and the operating system speak English and put their
//! sentences together with colons: `10.0.0.1:7401: by.cpf: is not a valid CPF: it needs 11 digits (PLT-1401); correct the field`. Each part
//! that is known is translated, with the names and numbers in it; addresses and paths stay as they are.

use super::{Lang, codes, pairs};
use std::sync::LazyLock;

const SOURCE: &str = include_str!("reasons.txt");

/// What stands between two parts.
const BETWEEN: [&str; 2] = [": ", "; "];

fn known() -> &'static [(&'static str, &'static str)] {
    static KNOWN: LazyLock<Vec<(&str, &str)>> = LazyLock::new(|| pairs::read(SOURCE));
    &KNOWN
}

/// What is said in English, in Portuguese as far as it is known.
pub fn portuguese(english: &str) -> String {
    if let Some(told) = sentence(english) {
        return told;
    }
    if let Some((refusal, advice)) = english.split_once("); ").map(|(head, advice)| (&english[..=head.len()], advice))
        && let Some(code) = code_of(refusal)
    {
        let told = Some(portuguese(advice)).filter(|told| told != advice);
        return format!("{}; {}", portuguese(refusal), told.as_deref().unwrap_or(code.fix(Lang::PtBr)));
    }
    let mut cuts: Vec<(usize, &str)> = BETWEEN.iter().flat_map(|mark| english.match_indices(mark)).collect();
    cuts.sort_unstable();
    // The longest beginning that is known; a sentence may have colons of its own.
    let begins = cuts.iter().rev().find_map(|(at, mark)| Some((sentence(&english[..*at])?, at + mark.len(), *mark)));
    if let Some((told, next, mark)) = begins {
        return told + mark + &portuguese(&english[next..]);
    }
    match cuts.first() {
        Some((at, mark)) => format!("{}{mark}{}", &english[..*at], portuguese(&english[at + mark.len()..])),
        None => by_number(english).unwrap_or_else(|| english.to_owned()),
    }
}

/// A whole sentence that is known; `None`: it is not, or it is several.
pub fn sentence(english: &str) -> Option<String> {
    // The operating system's own number helps nobody here.
    let english = english.split_once(" (os error ").map_or(english, |(text, _)| text);
    let (text, number) = numbered(english);
    let exact = known().iter().find(|(sentence, _)| *sentence == text).map(|(_, told)| (*told).to_owned());
    let told = exact.or_else(|| {
        let open = known().iter().filter(|(sentence, _)| sentence.contains("{}"));
        open.filter_map(|(sentence, told)| Some(filled(told, &values(sentence, text)?))).next()
    });
    Some(told? + number)
}

/// A sentence and the ` (PLT-nnnn)` behind it.
fn numbered(text: &str) -> (&str, &str) {
    let at = text.rfind(" (PLT-").filter(|at| text.ends_with(')') && text.len() - at == " (PLT-1204)".len());
    at.map_or((text, ""), |at| text.split_at(at))
}

/// What the number behind an unknown sentence means.
fn by_number(text: &str) -> Option<String> {
    Some(code_of(text)?.what(Lang::PtBr).to_owned() + numbered(text).1)
}

fn code_of(text: &str) -> Option<&'static codes::Code> {
    codes::find(numbered(text).1.strip_prefix(" (PLT-")?.strip_suffix(')')?.parse().ok()?)
}

/// What stands in the places of a sentence; `None`: it is another one.
fn values<'a>(sentence: &str, text: &'a str) -> Option<Vec<&'a str>> {
    let mut parts = sentence.split("{}");
    let mut rest = text.strip_prefix(parts.next()?)?;
    let mut values = Vec::new();
    let mut open = false;
    for part in parts {
        let at = if part.is_empty() { rest.len() } else { rest.find(part)? };
        values.push(&rest[..at]);
        rest = &rest[at + part.len()..];
        open = part.is_empty();
    }
    // What stands first is a name: with a mark in it, it is a sentence before this one.
    let first =
        !sentence.starts_with("{}") || values.first().is_some_and(|one| BETWEEN.iter().all(|it| !one.contains(it)));
    (first && (open || rest.is_empty())).then_some(values)
}

/// A sentence with its values: `{}` takes the next one, `{0}` that one, `{date}` the next one, which is a Unix second.
fn filled(sentence: &str, values: &[&str]) -> String {
    let mut next = 0;
    let mut parts = sentence.split('{');
    let first = parts.next().unwrap_or_default().to_owned();
    parts.fold(first, |text, part| {
        let (place, rest) = part.split_once('}').unwrap_or(("", part));
        let at = place.parse().unwrap_or_else(|_| {
            next += 1;
            next - 1
        });
        let value = values.get(at).copied().unwrap_or_default();
        let value = match place {
            "date" => value.parse().map_or_else(|_| value.to_owned(), date),
            _ => moment(value).unwrap_or_else(|| portuguese(value)),
        };
        text + &value + rest
    })
}

/// The day of a Unix second, UTC, as `21/11/2026`.
fn date(second: i64) -> String {
    // Days are counted from 1 March of the year 0, so that a leap day is the last of its year.
    let days = second.div_euclid(86_400) + 719_468;
    let era = days.div_euclid(146_097);
    let day_of_era = days.rem_euclid(146_097);
    let year_of_era = (day_of_era - day_of_era / 1_460 + day_of_era / 36_524 - day_of_era / 146_096) / 365;
    let day_of_year = day_of_era - (365 * year_of_era + year_of_era / 4 - year_of_era / 100);
    let month = (5 * day_of_year + 2) / 153;
    let day = day_of_year - (153 * month + 2) / 5 + 1;
    let (month, later) = if month < 10 { (month + 3, 0) } else { (month - 9, 1) };
    format!("{day:02}/{month:02}/{:04}", year_of_era + era * 400 + later)
}

/// `2026-11-21T14:32:07Z` as `21/11/2026 14:32 (UTC)`.
pub(crate) fn moment(text: &str) -> Option<String> {
    let (day, time) = text.strip_suffix('Z')?.split_once('T')?;
    // A text with several times is no moment.
    if time.contains(' ') {
        return None;
    }
    let mut parts = day.split('-');
    let (year, month, day) = (parts.next()?, parts.next()?, parts.next()?);
    let digits = [year, month, day].iter().all(|part| part.bytes().all(|byte| byte.is_ascii_digit()));
    digits.then(|| format!("{day}/{month}/{year} {} (UTC)", time.get(..5).unwrap_or(time)))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_reason_is_wholly_in_portuguese_and_keeps_its_values() {
        for (english, told) in [
            (
                "127.0.0.1:25458: by.cpf: is no CPF: its check digits do not fit (PLT-1401); correct the field and send a new \
                 request",
                "127.0.0.1:25458: CPF: os dígitos verificadores não conferem (PLT-1401); corrija o campo e envie de novo",
            ),
            (
                "the archive does not hold 3: it holds from 1 to 2 and from 4 to 5 and from 7 to 8. Choose such a time, or add \
                 another copy with --from",
                "o backup não tem 3: ele vai de 1 até 2 e de 4 até 5 e de 7 até 8. Escolha um desses horários ou acrescente outra \
                 cópia com --from",
            ),
            ("cannot open papel.txt", "não foi possível abrir papel.txt"),
            ("cannot read the configuration /a", "não é possível ler a configuração /a"),
            ("the patient is not known", "o paciente não existe no Plantão"),
            ("10.0.0.1:7401: connection refused", "10.0.0.1:7401: conexão recusada"),
            ("op.key: Permission denied (os error 13)", "op.key: sem permissão"),
            ("node 1 does not lead, node 2 does", "o líder é o nó 2, e não o nó 1"),
            (
                "the certificate of the other side expired at 2027-01-21T10:20:30Z, and the clock of this computer says \
                 2027-02-01T00:00:00Z: if the clock is right, renew that certificate",
                "o certificado do outro lado venceu em 21/01/2027 10:20 (UTC), e o relógio deste computador marca 01/02/2027 \
                 00:00 (UTC): se o relógio está certo, renove aquele certificado",
            ),
            (
                "the revocation list is valid only from Unix second 1709164800 on",
                "a lista de certificados revogados só vale a partir de 29/02/2024",
            ),
        ] {
            assert_eq!(portuguese(english), told);
        }
    }

    #[test]
    fn what_is_not_known_is_told_by_its_number_or_stays_as_it_is() {
        assert_eq!(portuguese("x: a newer node says more (PLT-2303)"), "x: um nó não responde (PLT-2303)");
        assert_eq!(
            portuguese("x: no right (PLT-1001); some advice; and more"),
            "x: seu perfil não permite isto (PLT-1001); use uma identidade com essa permissão ou peça a um gestor"
        );
        for text in ["", ": ", "a;b: ", "something new", "ação: é"] {
            assert_eq!(portuguese(text), text);
        }
    }

    #[test]
    fn every_sentence_is_there_once_and_uses_every_value() {
        pairs::tests::check(SOURCE);
        for (english, told) in known() {
            assert_eq!(english.matches('{').count(), told.matches('{').count(), "{english}");
        }
    }

    #[test]
    fn days_are_those_of_the_calendar() {
        for (second, day) in
            [(0, "01/01/1970"), (951_782_400, "29/02/2000"), (-1, "31/12/1969"), (4_102_444_799, "31/12/2099")]
        {
            assert_eq!(date(second), day);
        }
    }
}
