//! The sentence about a line, a value or a file: where it is, what is wrong, and what to do.

use crate::functions::capitalised;
use crate::{Lang, codes, say};
use plantao_text::Text;
use plantao_text::code::{BAD_SHAPE, DOCUMENT_TOO_LARGE, ID_SEEN_BEFORE, LINE_TOO_LONG, NOT_JSON, NOT_UTF8};

/// The program that shows a remedy. The web app has no options and no commands, and speaks only Portuguese.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Frontend {
    /// The CLI.
    Terminal(Lang),
    /// The web app.
    WebApp,
}

impl Frontend {
    const fn lang(self) -> Lang {
        match self {
            Self::Terminal(lang) => lang,
            Self::WebApp => Lang::PtBr,
        }
    }
}

/// Codes whose English has a position or a size in it, which the text of the code lacks.
const WITH_VALUES: [u32; 6] = [LINE_TOO_LONG, NOT_UTF8, NOT_JSON, BAD_SHAPE, ID_SEEN_BEFORE, DOCUMENT_TOO_LARGE];

/// What to do about a code that an import met; `None` if this version does not know the code.
pub fn remedy(frontend: Frontend, code: u32) -> Option<&'static str> {
    let code = codes::find_code(code)?;
    let lang = frontend.lang();
    // The usual remedy may be meant for another command, or need a terminal.
    let in_web_app = || code.message_part(lang, ".page-fix").filter(|_| frontend == Frontend::WebApp);
    Some(code.message_part(lang, ".import-fix").or_else(in_web_app).unwrap_or_else(|| code.remedy(lang)))
}

/// An issue of an import's report. What is not known stays at its default. Nothing here escapes the names of files and columns.
#[derive(Clone, Debug, Default)]
pub struct ImportProblem<'a> {
    /// The name of the file.
    pub file: &'a str,
    /// The line number, from 1; 0 for the whole file.
    pub line: u64,
    /// The title of the column.
    pub column: Option<&'a str>,
    /// The number in `PLT-nnnn`.
    pub code: Option<u32>,
    /// The fields that differ, are missing or are wrong.
    pub fields: &'a [&'a str],
    /// The other line or object.
    pub other: Option<&'a str>,
    /// The importer's own sentence, for a problem without a code or with a position.
    pub why: Text,
    /// The remedy for a problem without a code.
    pub help: Text,
}

impl ImportProblem<'_> {
    /// The whole sentence: `a.csv:7, coluna “Data”: a data ou a hora não é válida (PLT-9212) → escreva como …`.
    pub fn sentence(&self, frontend: Frontend) -> String {
        let problem = self.with_code(self.description(frontend.lang()));
        format!("{}: {problem} → {}", self.location(frontend), self.remedy(frontend))
    }

    /// The sentence without the file and the line, for the column of reasons in a file of refused rows.
    pub fn reason(&self, frontend: Frontend) -> String {
        let reason =
            format!("{}. {}.", self.with_code(self.description(frontend.lang())), capitalised(&self.remedy(frontend)));
        match self.column_phrase(frontend.lang()) {
            Some(column) => capitalised(&format!("{column}: {reason}")),
            None => capitalised(&reason),
        }
    }

    /// Formats the problem's file, line and column.
    pub fn location(&self, frontend: Frontend) -> String {
        let Self { file, line, .. } = *self;
        let place = match frontend {
            _ if line == 0 => file.to_owned(),
            Frontend::Terminal(_) => format!("{file}:{line}"),
            Frontend::WebApp => format!("{file}, linha {line}"),
        };
        match self.column_phrase(frontend.lang()) {
            Some(column) => format!("{place}, {column}"),
            None => place,
        }
    }

    /// What is wrong, with its code, in words that fit every problem of this code.
    pub fn cause(&self, lang: Lang) -> String {
        self.with_code(self.generic_description(lang))
    }

    /// What sets this problem apart from others of its cause: a position, the fields, the other line.
    pub fn detail(&self, lang: Lang) -> Option<String> {
        self.description_with_values(lang).or_else(|| self.fields_and_other_line(lang))
    }

    /// Describes this problem, without its error code.
    pub fn description(&self, lang: Lang) -> String {
        self.description_with_values(lang).unwrap_or_else(|| match self.fields_and_other_line(lang) {
            Some(particulars) => format!("{}: {particulars}", self.generic_description(lang)),
            None => self.generic_description(lang),
        })
    }

    /// Returns the remedy.
    pub fn remedy(&self, frontend: Frontend) -> String {
        let of_code = self.code.and_then(|code| remedy(frontend, code));
        of_code.map_or_else(|| frontend.lang().say(&self.help), str::to_owned)
    }

    fn generic_description(&self, lang: Lang) -> String {
        let code = self.code.and_then(codes::find_code);
        code.map_or_else(|| lang.say(&self.why), |code| code.description(lang).to_owned())
    }

    fn description_with_values(&self, lang: Lang) -> Option<String> {
        let is_worded = lang == Lang::En || !matches!(self.why, Text::Literal(_));
        let has_values = is_worded && self.other.is_none() && WITH_VALUES.contains(&self.code?);
        has_values.then(|| lang.say(&self.why)).filter(|why| !why.is_empty())
    }

    fn fields_and_other_line(&self, lang: Lang) -> Option<String> {
        let fields: Vec<String> = self.fields.iter().map(|key| say!(lang, "import-field", key)).collect();
        // A column says the same in the file's own words.
        let fields = (!fields.is_empty() && self.column.is_none()).then(|| fields.join(", "));
        let other = self.other.map(|other| say!(lang, "import-see-other", other));
        [fields, other].into_iter().flatten().reduce(|fields, other| format!("{fields}; {other}"))
    }

    fn column_phrase(&self, lang: Lang) -> Option<String> {
        self.column.map(|title| say!(lang, "import-column", title))
    }

    fn with_code(&self, text: String) -> String {
        match self.code.map(|code| format!(" (PLT-{code:04})")) {
            // The sentence of a newer node brings its number with it.
            Some(number) if !text.contains(&number) => text + &number,
            _ => text,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use plantao_text::text;

    const TERMINAL: Frontend = Frontend::Terminal(Lang::PtBr);

    #[test]
    fn a_refusal_has_file_line_column_cause_and_remedy() {
        let place = ImportProblem { file: "agenda.csv", line: 7, column: Some("Hora"), ..ImportProblem::default() };
        let problem = ImportProblem { code: Some(9208), fields: &["start"], ..place };
        let rest = "coluna “Hora”: falta um dado obrigatório (PLT-9208) → preencha e importe de novo";
        assert_eq!(problem.sentence(TERMINAL), format!("agenda.csv:7, {rest}"));
        assert_eq!(problem.sentence(Frontend::WebApp), format!("agenda.csv, linha 7, {rest}"));
        let reason = "Coluna “Hora”: falta um dado obrigatório (PLT-9208). Preencha e importe de novo.";
        assert_eq!(problem.reason(TERMINAL), reason);
        assert_eq!(
            ImportProblem { column: None, ..problem }.description(Lang::PtBr),
            "falta um dado obrigatório: início"
        );
    }

    #[test]
    fn problem_sentence_keeps_its_position() {
        let problem = ImportProblem {
            code: Some(9210),
            why: text!("code-ID_SEEN_BEFORE.detail", first = 12),
            ..ImportProblem::default()
        };
        assert_eq!(problem.description(Lang::PtBr), "este id já apareceu na linha 12");
        assert_eq!(problem.cause(Lang::PtBr), "este código já apareceu antes (PLT-9210)");
    }

    #[test]
    fn cluster_rejection_is_shown_without_its_english_text() {
        let problem = ImportProblem {
            code: Some(1211),
            why: Text::Literal("exists".into()),
            help: Text::Literal("use the patient".into()),
            ..ImportProblem::default()
        };
        let sentence = problem.sentence(TERMINAL);
        assert!(!sentence.contains("exists") && !sentence.contains("patient"), "{sentence}");
    }

    #[test]
    fn web_app_remedy_names_no_flag_or_command() {
        // The later ones are about options that only the CLI has.
        let of_imports = codes::all_codes()
            .filter(|code| matches!(code.number, 9071..=9079 | 9126 | 9127 | 9201..=9304 | 9320..=9337));
        for code in of_imports {
            let remedy = remedy(Frontend::WebApp, code.number).unwrap_or("--");
            assert!(!remedy.contains("--") && !remedy.contains("plantao "), "PLT-{}: {remedy}", code.number);
        }
    }
}
