//! Asks a person at a terminal, for each held patient, whether it is the same person as a patient that the cluster has.

use crate::escape::shown;
use crate::failure::Failure;
use crate::input;
use crate::output::{Column, Style, Table};
use crate::session::Session;
use crate::when;
use plantao_client::import::{Decision, HeldPatient, ImportReport, Person};
use plantao_message::Phrase;
use plantao_text::{Lang, say};
use std::collections::BTreeMap;

#[derive(PartialEq, Debug)]
enum Answer {
    Decided(Decision),
    Skip,
    Stop,
}

/// Returns the decisions by key. Empty if there is nobody to ask, or nothing to decide.
pub(super) fn ask(report: &ImportReport, session: &Session) -> Result<BTreeMap<String, Decision>, Failure> {
    let (out, mut decisions) = (&session.out, BTreeMap::new());
    // A program that reads JSON expects one document, and a dry run could keep no decision.
    let may_ask = session.may_ask() && !out.quiet && !out.format.is_json() && !report.is_dry_run;
    if !may_ask || report.held.is_empty() || !input::ask(&say!(out.lang, "import-ask-to-decide"))? {
        return Ok(decisions);
    }
    for (index, patient) in report.held.iter().enumerate() {
        let title = say!(
            out.lang,
            "import-held-title",
            number = index + 1,
            count = report.held.len(),
            key = shown(&patient.key)
        );
        out.line(&format!("\n{title}\n{}", both_sides(patient, out.lang).trim_end()));
        let answer = loop {
            if let Some(answer) = understood(&input::line(&say!(out.lang, "import-ask-decision"))?, out.lang) {
                break answer;
            }
        };
        match answer {
            Answer::Decided(decision) => decisions.insert(patient.key.clone(), decision),
            Answer::Skip => continue,
            Answer::Stop => break,
        };
    }
    Ok(decisions)
}

/// Parses an answer. A plain "yes" is not accepted, because a wrong "same person" mixes two charts.
fn understood(answer: &str, lang: Lang) -> Option<Answer> {
    Some(match (lang, answer.to_lowercase().as_str()) {
        (_, "") => Answer::Skip,
        (Lang::PtBr, "m" | "mesma") | (Lang::En, "same") => Answer::Decided(Decision::SamePerson),
        (Lang::PtBr, "o" | "outra") | (Lang::En, "other") => Answer::Decided(Decision::OtherPerson),
        (Lang::PtBr, "p" | "parar") | (Lang::En, "stop") => Answer::Stop,
        _ => return None,
    })
}

fn both_sides(patient: &HeldPatient, lang: Lang) -> String {
    let values = |person: &Person| {
        let birth_date = when::format_birth_date(&person.birth_date, lang);
        [person.name.clone(), birth_date, person.cpf.clone(), person.phones.join(", ")]
    };
    let sides = values(&patient.in_source).into_iter().zip(values(&patient.in_network));
    let fields = [Phrase("name"), Phrase("birth-date"), Phrase("cpf"), Phrase("phones")].into_iter().zip(sides);
    let rows = fields.map(|(word, (ours, theirs))| vec![lang.word(word).into(), ours.into(), theirs.into()]);
    let columns = [Phrase("what"), Phrase("import-in-file"), Phrase("live")].map(Column::of);
    Table::new(columns.to_vec(), rows.collect()).text(lang, Style { framed: false, coloured: false }, false)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_an_explicit_answer_joins_two_patients() {
        assert_eq!(understood("M", Lang::PtBr), Some(Answer::Decided(Decision::SamePerson)));
        assert_eq!(understood("other", Lang::En), Some(Answer::Decided(Decision::OtherPerson)));
        assert_eq!(understood("", Lang::PtBr), Some(Answer::Skip));
        for lang in [Lang::PtBr, Lang::En] {
            assert_eq!(["s", "sim", "y", "yes"].map(|answer| understood(answer, lang)), [None, None, None, None]);
        }
    }
}
