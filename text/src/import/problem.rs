//! The sentence about a line, a value or a file: where it is, what is wrong, and what to do.

use super::names::field;
use crate::{Lang, codes, reasons};

/// Where a remedy is read. The page has no options and no commands, and speaks only Portuguese.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Medium {
    /// The tool `plantao`.
    Terminal(Lang),
    /// The page.
    Page,
}

impl Medium {
    const fn lang(self) -> Lang {
        match self {
            Self::Terminal(lang) => lang,
            Self::Page => Lang::PtBr,
        }
    }
}

const CORRECT_ON_THE_PAGE: &str = "corrija na planilha antes de importar, ou depois, no cadastro do paciente";

/// For the codes whose own remedy needs a terminal.
const PAGE_REMEDIES: &[(u32, &str)] = &[
    (9071, "diga se é a mesma pessoa ou outra; se os números são de outro programa, informe o nome dele como origem"),
    (9074, "se a planilha está certa, importe de novo atualizando o que já existe, ou corrija o item à mão"),
    (9075, "registre na ficha do paciente o que o termo permite, e revogue o consentimento que o termo cancela"),
    (9076, "se uma importação anterior trouxe este item, retire-o do prontuário"),
    (9126, "importe também o outro paciente e unifique os dois cadastros"),
    (9127, "se são a mesma pessoa, unifique os dois cadastros"),
    (9214, "escolha o que essa situação vira"),
    (9216, "leia o termo e registre na ficha do paciente o que ele permite"),
    (9220, CORRECT_ON_THE_PAGE),
    (9221, "escreva o DDD e o número na planilha antes de importar, ou depois, no cadastro do paciente"),
    (9222, "escreva como 25/01/1981 na planilha antes de importar, ou depois, no cadastro do paciente"),
    (9223, CORRECT_ON_THE_PAGE),
    (9224, "deixe o CPF só no cadastro do titular"),
    (9225, "escreva como 24/11/2026 na planilha antes de importar"),
    (9233, "use títulos como Nome, Data e Hora, ou escolha o tipo da planilha e o que é cada coluna"),
    (9235, "escreva as datas com o dia primeiro, como 24/11/2026"),
    (9262, "escolha a unidade"),
    (9263, "corrija o horário, ou importe as sobreposições como encaixe"),
    (9265, "revogue o consentimento na ficha do paciente"),
    (9268, "peça a quem tem o direito; só um profissional de saúde importa prontuários"),
    (9270, "corrija o nome na planilha, ou escolha a unidade"),
    (9303, "escolha outra unidade"),
    (9304, "importe sem encaixes, ou peça a quem tem esse direito"),
    (9320, "escolha o que há nessa coluna, ou deixe um profissional de saúde decidir no prontuário"),
    (9321, "escolha o que fazer com as anotações nas células"),
    (9322, "escolha o que fazer com as linhas riscadas"),
    (9323, "escolha “só guardar” para uma das duas colunas"),
    (9324, "escolha o que há nessa coluna; em um calendário, termine o título com a situação"),
    (9325, "corrija a data, ou escolha o que essa situação vira"),
    (9326, "escolha “óbito” ou “só guardar” para essa coluna, e esses pacientes entram"),
    (9327, "salve a planilha como XLSX, ou escolha ignorar as anotações e importar as linhas riscadas"),
    (9328, "exporte de novo; se o arquivo mais antigo é o certo, marque “Conferi este arquivo”"),
    (9329, "escolha, em Opções, cancelar ou manter os agendamentos que faltam"),
    (9330, "conserte a exportação; se essa tabela não será mais exportada, marque “Conferi este arquivo”"),
    (9333, "exporte de novo; se a linha está inteira, marque “Conferi este arquivo”"),
    (9336, "desfaça essa importação aqui também, na página Importar, antes de retirar qualquer coisa à mão"),
    (9338, "escolha o que há nessa coluna; se as linhas já entraram, marque também “Aplicar correções”"),
    (9339, "escolha o que há nas linhas dessa tabela"),
    (
        9342,
        "exporte com as colunas de antes; marcar “Conferi este arquivo” apaga esses valores, e sem a situação tudo volta a agendado",
    ),
];

/// Code, Portuguese and English, for refusals of the network whose own remedy is meant for another command.
const NETWORK_REMEDIES: &[(u32, &str, &str)] = &[
    (
        1204,
        "corrija o horário, ou agende à mão como encaixe",
        "correct the time, or book it by hand as an encaixe (overbooking)",
    ),
    (
        1211,
        "corrija o CPF; se é a mesma pessoa, use o cadastro que já existe",
        "correct the CPF; if it is the same person, use the registered patient",
    ),
];

/// Codes whose English has a position or a size in it, which the text of the code lacks.
const WITH_VALUES: [u32; 6] = [9201, 9202, 9204, 9207, 9210, 9215];

/// What to do about a code that an import met; `None` if this version does not know the code.
pub fn remedy(medium: Medium, code: u32) -> Option<&'static str> {
    if let Some((_, pt_br, en)) = NETWORK_REMEDIES.iter().find(|(known, ..)| *known == code) {
        return Some(if medium.lang() == Lang::PtBr { pt_br } else { en });
    }
    match PAGE_REMEDIES.iter().find(|(known, _)| *known == code) {
        Some((_, remedy)) if medium == Medium::Page => Some(remedy),
        _ => codes::find(code).map(|code| code.fix(medium.lang())),
    }
}

/// An issue of an import's report. What is not known stays at its default. Nothing here escapes the names of files and columns.
#[derive(Clone, Copy, Debug, Default)]
pub struct Problem<'a> {
    /// The name of the file.
    pub file: &'a str,
    /// From 1; 0 for the whole file.
    pub line: u64,
    /// The title of the column.
    pub column: Option<&'a str>,
    /// The number in `PLT-nnnn`.
    pub code: Option<u32>,
    /// What differs, is missing or is wrong.
    pub fields: &'a [&'a str],
    /// The other line or object.
    pub other: Option<&'a str>,
    /// The importer's own English, which is translated where there is no code.
    pub why: &'a str,
    /// As `why`.
    pub help: &'a str,
}

impl Problem<'_> {
    /// All of it: `a.csv:7, coluna “Data”: a data ou a hora não é válida (PLT-9212) → escreva como …`.
    pub fn sentence(&self, medium: Medium) -> String {
        format!("{}: {} → {}", self.place(medium), self.numbered(self.what(medium.lang())), self.remedy(medium))
    }

    /// The sentence without the file and the line, for the column of reasons in a file of refused rows.
    pub fn reason(&self, medium: Medium) -> String {
        let reason = format!("{}. {}.", self.numbered(self.what(medium.lang())), capitalised(&self.remedy(medium)));
        match self.column_named(medium.lang()) {
            Some(column) => capitalised(&format!("{column}: {reason}")),
            None => capitalised(&reason),
        }
    }

    /// File, line and column.
    pub fn place(&self, medium: Medium) -> String {
        let Self { file, line, .. } = *self;
        let place = match medium {
            _ if line == 0 => file.to_owned(),
            Medium::Terminal(_) => format!("{file}:{line}"),
            Medium::Page => format!("{file}, linha {line}"),
        };
        match self.column_named(medium.lang()) {
            Some(column) => format!("{place}, {column}"),
            None => place,
        }
    }

    /// What is wrong, with its code, in words that fit every problem of this code.
    pub fn cause(&self, lang: Lang) -> String {
        self.numbered(self.general(lang))
    }

    /// What sets this problem apart from others of its cause: a position, the fields, the other line.
    pub fn detail(&self, lang: Lang) -> Option<String> {
        self.with_values(lang).or_else(|| self.particulars(lang))
    }

    /// What is wrong here, without the code.
    pub fn what(&self, lang: Lang) -> String {
        self.with_values(lang).unwrap_or_else(|| match self.particulars(lang) {
            Some(particulars) => format!("{}: {particulars}", self.general(lang)),
            None => self.general(lang),
        })
    }

    /// What to do.
    pub fn remedy(&self, medium: Medium) -> String {
        match self.code.and_then(|code| remedy(medium, code)) {
            Some(remedy) => remedy.to_owned(),
            None => translated(medium.lang(), self.help),
        }
    }

    fn general(&self, lang: Lang) -> String {
        match self.code.and_then(codes::find) {
            Some(code) => code.what(lang).to_owned(),
            None => translated(lang, self.why),
        }
    }

    fn with_values(&self, lang: Lang) -> Option<String> {
        if self.why.is_empty() || self.other.is_some() || !WITH_VALUES.contains(&self.code?) {
            return None;
        }
        match lang {
            Lang::PtBr => reasons::sentence(self.why),
            Lang::En => Some(self.why.to_owned()),
        }
    }

    fn particulars(&self, lang: Lang) -> Option<String> {
        let fields: Vec<&str> = self.fields.iter().map(|key| field(lang, key)).collect();
        // A column says the same in the file's own words.
        let fields = (!fields.is_empty() && self.column.is_none()).then(|| fields.join(", "));
        let other = self.other.map(|other| super::say::see_other(lang, other));
        [fields, other].into_iter().flatten().reduce(|fields, other| format!("{fields}; {other}"))
    }

    fn column_named(&self, lang: Lang) -> Option<String> {
        self.column.map(|title| super::say::column(lang, title))
    }

    fn numbered(&self, text: String) -> String {
        match self.code.map(|code| format!(" (PLT-{code:04})")) {
            // The sentence of a newer node brings its number with it.
            Some(number) if !text.contains(&number) => text + &number,
            _ => text,
        }
    }
}

fn translated(lang: Lang, english: &str) -> String {
    match lang {
        Lang::PtBr => reasons::portuguese(english),
        Lang::En => english.to_owned(),
    }
}

fn capitalised(text: &str) -> String {
    let mut chars = text.chars();
    chars.next().into_iter().flat_map(char::to_uppercase).chain(chars).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    const TERMINAL: Medium = Medium::Terminal(Lang::PtBr);

    #[test]
    fn a_refusal_has_file_line_column_cause_and_remedy() {
        let place = Problem { file: "agenda.csv", line: 7, column: Some("Hora"), ..Problem::default() };
        let problem = Problem { code: Some(9208), fields: &["start"], why: "start is missing", ..place };
        let rest = "coluna “Hora”: falta um dado obrigatório (PLT-9208) → preencha e importe de novo";
        assert_eq!(problem.sentence(TERMINAL), format!("agenda.csv:7, {rest}"));
        assert_eq!(problem.sentence(Medium::Page), format!("agenda.csv, linha 7, {rest}"));
        let reason = "Coluna “Hora”: falta um dado obrigatório (PLT-9208). Preencha e importe de novo.";
        assert_eq!(problem.reason(TERMINAL), reason);
        assert_eq!(Problem { column: None, ..problem }.what(Lang::PtBr), "falta um dado obrigatório: início");
    }

    #[test]
    fn a_position_stays_in_the_sentence() {
        let problem = Problem { code: Some(9210), why: "the id was seen before, on line 12", ..Problem::default() };
        assert_eq!(problem.what(Lang::PtBr), "este id já apareceu na linha 12");
        assert_eq!(problem.cause(Lang::PtBr), "este código já apareceu antes (PLT-9210)");
    }

    #[test]
    fn a_refusal_of_the_network_is_told_without_its_english() {
        let problem = Problem { code: Some(1211), why: "exists", help: "use the patient", ..Problem::default() };
        let sentence = problem.sentence(TERMINAL);
        assert!(!sentence.contains("exists") && !sentence.contains("patient"), "{sentence}");
    }

    #[test]
    fn the_page_never_advises_an_option_or_a_command() {
        // The later ones are about options that only the tool has.
        let of_imports =
            codes::all().filter(|code| matches!(code.number, 9071..=9079 | 9126 | 9127 | 9201..=9304 | 9320..=9337));
        for code in of_imports {
            let remedy = remedy(Medium::Page, code.number).unwrap_or("--");
            assert!(!remedy.contains("--") && !remedy.contains("plantao "), "PLT-{}: {remedy}", code.number);
        }
    }
}
