//! Asks a person at a terminal, for each held patient, whether it is the same person as a patient that the cluster has.

use crate::failure::Result;
use crate::output::escape::sanitize;
use crate::output::{Style, Table};
use crate::session::Session;
use crate::{input, time};
use plantao_import::{HeldPatient, ImportReport, PatientDecision, PersonDetails};
use plantao_messages::{Lang, say};
use plantao_text::Phrase;
use std::collections::BTreeMap;

#[derive(PartialEq, Debug)]
enum PatientMatchAnswer {
    Decided(PatientDecision),
    Skip,
    Stop,
}

/// Returns the decisions by key. Empty if there is nobody to ask, or nothing to decide.
pub(super) fn ask_about_held(report: &ImportReport, session: &Session) -> Result<BTreeMap<String, PatientDecision>> {
    let out = &session.out;
    let mut decisions = BTreeMap::new();
    // A program that reads JSON expects one document, and a dry run could keep no decision.
    let may_ask = session.may_prompt() && !out.quiet && !out.format.is_json() && !report.is_dry_run;
    if !may_ask || report.held.is_empty() || !input::ask_yes_no(&say!(out.lang, "import-ask-to-decide"))? {
        return Ok(decisions);
    }
    for (index, patient) in report.held.iter().enumerate() {
        let key = sanitize(&patient.key);
        let title = say!(out.lang, "import-held-title", number = index + 1, count = report.held.len(), key);
        out.print_stderr(&format!("\n{title}\n{}", comparison_table(patient, out.lang).trim_end()));
        let answer = loop {
            if let Some(answer) = parse_answer(&input::prompt_line(&say!(out.lang, "import-ask-decision"))?, out.lang) {
                break answer;
            }
        };
        match answer {
            PatientMatchAnswer::Decided(decision) => decisions.insert(patient.key.clone(), decision),
            PatientMatchAnswer::Skip => continue,
            PatientMatchAnswer::Stop => break,
        };
    }
    Ok(decisions)
}

/// Parses an answer. A plain "yes" is not accepted, because a wrong "same person" mixes two charts.
fn parse_answer(answer: &str, lang: Lang) -> Option<PatientMatchAnswer> {
    Some(match (lang, answer.to_lowercase().as_str()) {
        (_, "") => PatientMatchAnswer::Skip,
        (Lang::PtBr, "m" | "mesma") | (Lang::En, "same") => PatientMatchAnswer::Decided(PatientDecision::SamePerson),
        (Lang::PtBr, "o" | "outra") | (Lang::En, "other") => PatientMatchAnswer::Decided(PatientDecision::OtherPerson),
        (Lang::PtBr, "p" | "parar") | (Lang::En, "stop") => PatientMatchAnswer::Stop,
        _ => return None,
    })
}

fn comparison_table(patient: &HeldPatient, lang: Lang) -> String {
    let values = |person: &PersonDetails| {
        let birth_date = time::format_birth_date(&person.birth_date, lang);
        [person.name.clone(), birth_date, person.cpf.clone(), person.phones.join(", ")]
    };
    let sides = values(&patient.in_source).into_iter().zip(values(&patient.in_cluster));
    let rows =
        Vec::from_iter([Phrase("name"), Phrase("birth-date"), Phrase("cpf"), Phrase("phones")].iter().zip(sides));
    let table = Table::of(&rows)
        .left(Phrase("what"), |(word, _)| lang.localize(**word))
        .left(Phrase("import-in-file"), |(_, (ours, _))| ours)
        .left(Phrase("live"), |(_, (_, theirs))| theirs);
    Table::from(table).render_narrow(lang, Style { framed: false, coloured: false })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_an_explicit_answer_marks_patients_as_the_same() {
        assert_eq!(parse_answer("M", Lang::PtBr), Some(PatientMatchAnswer::Decided(PatientDecision::SamePerson)));
        assert_eq!(parse_answer("other", Lang::En), Some(PatientMatchAnswer::Decided(PatientDecision::OtherPerson)));
        assert_eq!(parse_answer("", Lang::PtBr), Some(PatientMatchAnswer::Skip));
        for lang in [Lang::PtBr, Lang::En] {
            assert_eq!(["s", "sim", "y", "yes"].map(|answer| parse_answer(answer, lang)), [None, None, None, None]);
        }
    }
}
