//! Looks up the meaning of a column's title. The words are in `titles.txt`.

use crate::{ColumnMeaning, TableKind};
use plantao_formats::spelling::comparison_key;
use std::collections::HashMap;
use std::sync::LazyLock;

/// No title is longer, so a longer text is not looked up.
const TITLE_BYTES_MAX: usize = 120;
/// Words that do not change what a title means: articles, and hints on how to fill the column in.
const IGNORED_WORDS: &str =
    "de do da dos o a e s of the em dd mm aa aaaa yyyy hh min minutos com ddd obrigatorio opcional";
/// The words for a patient in a title.
pub const PATIENT_WORDS: [&str; 4] = ["paciente", "patient", "cliente", "client"];

/// Parts of a registration that have no meaning of their own.
const ADMINISTRATIVE_TITLES: &str = "numero, complemento, bairro, cidade, municipio, estado, uf, cep, pais, rg, cns, ddd, carteirinha, \
                              data de cadastro";

/// Puts a bare "Nome", which may be anybody's, behind every title that names the patient.
const PERSON_RANK: usize = 10_000;

/// The meaning that a title gives its column.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct TitleMeaning {
    pub meaning: ColumnMeaning,
    pub detail: ColumnDetail,
    /// Of several columns with one meaning, the lowest comes first.
    pub rank: usize,
}

/// Distinguishes columns that have the same meaning.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum ColumnDetail {
    Plain,
    /// The title is too general to show the kind of the table.
    Weak,
    MiddleName,
    LastName,
    /// The number of the chart, which a program may have beside the patient's id.
    Chart,
    /// The date of the consent, not of a visit.
    Consent,
    /// The day of the end, beside a column with its time.
    Day,
    AllDay,
    /// A yes means that the row was deleted.
    Deleted,
    /// Anything but 1 means that the row was deleted.
    Active,
    /// A text that needs its title, such as "Conduta".
    Labelled,
    /// A permission for photographs, but perhaps not for clinical ones.
    Unknown,
    /// A yes refuses photographs.
    Negated,
}

impl ColumnDetail {
    fn from_name(name: &str) -> Self {
        match name {
            "weak" => Self::Weak,
            "middle" => Self::MiddleName,
            "last" => Self::LastName,
            "chart" => Self::Chart,
            "consent" => Self::Consent,
            "day" => Self::Day,
            "all_day" => Self::AllDay,
            "deleted" => Self::Deleted,
            "active" => Self::Active,
            "labelled" => Self::Labelled,
            _ => Self::Plain,
        }
    }
}

/// For each spelling, its senses by section of `titles.txt`.
static VOCABULARY: LazyLock<HashMap<String, Vec<(&str, TitleMeaning)>>> = LazyLock::new(|| {
    let mut vocabulary: HashMap<_, Vec<_>> = HashMap::new();
    let (mut section, mut rank) = ("", 0);
    for line in include_str!("titles.txt").lines().filter(|line| !line.starts_with('#')) {
        let Some((name, titles)) = line.split_once(" = ") else {
            section = line.trim_matches(['[', ']']);
            continue;
        };
        let (meaning, detail) = name.split_once('/').unwrap_or((name, ""));
        let meaning = ColumnMeaning::from_name(meaning).expect("titles.txt names only meanings");
        for title in titles.split(", ") {
            rank += 1;
            let rank = if section == "person" { rank + PERSON_RANK } else { rank };
            let sense = TitleMeaning { meaning, detail: ColumnDetail::from_name(detail), rank };
            for spelling in lookup_keys(title) {
                vocabulary.entry(spelling).or_default().push((section, sense));
            }
        }
    }
    vocabulary
});

/// The forms under which a title is looked up: its letters, and its words without noise and abbreviations.
fn lookup_keys(title: &str) -> [String; 2] {
    let words = comparison_key(title);
    let full = |word| match word {
        "dt" => "data",
        "hr" => "hora",
        "nasc" => "nascimento",
        "cod" | "cd" => "codigo",
        "n" | "no" | "nr" | "nro" | "num" => "numero",
        "nm" => "nome",
        "tel" | "fone" => "telefone",
        "cel" => "celular",
        "pac" => "paciente",
        other => other,
    };
    let mut essential: Vec<&str> =
        words.split(' ').filter(|word| !IGNORED_WORDS.split(' ').any(|noise| noise == *word)).map(full).collect();
    // "id_paciente" and "paciente_id" are the same.
    essential.sort_unstable();
    [words.replace(' ', ""), essential.concat()]
}

/// "DataNascimento" as "Data Nascimento".
pub fn without_camel_case(title: &str) -> String {
    let mut spaced = String::new();
    for c in title.chars() {
        if c.is_uppercase() && spaced.ends_with(char::is_lowercase) {
            spaced.push(' ');
        }
        spaced.push(c);
    }
    spaced
}

fn look_up(title: &str, is_wanted: &dyn Fn(&str) -> bool) -> Option<TitleMeaning> {
    let spellings = lookup_keys(title).into_iter().filter(|spelling| !spelling.is_empty());
    let mut senses = spellings.filter_map(|it| VOCABULARY.get(&it)).flatten();
    senses.find(|(section, _)| is_wanted(section)).map(|(_, sense)| *sense)
}

/// The sense of "Celular do paciente" or "PATIENTNAME".
fn look_up_patient_title(title: &str) -> Option<TitleMeaning> {
    let words = comparison_key(title);
    let word = PATIENT_WORDS.iter().find(|word| words.contains(**word))?;
    let rest = words.replacen(&format!("do{word}"), " ", 1).replacen(word, " ", 1);
    look_up(&rest, &|section| section == "person").map(|sense| TitleMeaning { rank: sense.rank - PERSON_RANK, ..sense })
}

fn find_title_meaning(title: &str, is_wanted: &dyn Fn(&str) -> bool) -> Option<TitleMeaning> {
    if title.len() > TITLE_BYTES_MAX {
        return None;
    }
    let as_written = |title: &str| look_up(title, is_wanted).or_else(|| look_up_patient_title(title));
    // Only a list has numbered columns, such as "Telefone 2". "Nome 2" is somebody else.
    let numbered = || {
        let sense = as_written(title.trim_end_matches(|c: char| !c.is_alphabetic()))?;
        matches!(sense.meaning, ColumnMeaning::Phone | ColumnMeaning::Email | ColumnMeaning::Allergies).then_some(sense)
    };
    as_written(title).or_else(|| as_written(&without_camel_case(title))).or_else(numbered)
}

/// Returns the title's meaning in a table of this kind.
pub fn title_meaning_in_table(title: &str, kind: TableKind) -> Option<TitleMeaning> {
    let found =
        find_title_meaning(title, &|section| section == "person" || section.split(' ').any(|name| name == kind.name()));
    found.filter(|sense| ColumnMeaning::for_kind(kind).contains(&sense.meaning))
}

/// Returns the title's meaning in an address book, if it means nothing in other tables of patients.
pub fn address_book_title_meaning(title: &str) -> Option<TitleMeaning> {
    find_title_meaning(title, &|section| section == "contacts")
}

/// Whether a column that is kept with a registration holds nothing clinical, as far as its title can show that.
pub fn is_administrative(title: &str) -> bool {
    use ColumnMeaning::*;
    let is_listed = ADMINISTRATIVE_TITLES.split(", ").any(|known| known == comparison_key(title));
    let sense = title_meaning_in_table(title, TableKind::Patients).or_else(|| address_book_title_meaning(title));
    let Some(TitleMeaning { meaning, .. }) = sense else { return is_listed };
    is_listed
        || matches!(meaning, Id | PatientId | Name | SocialName | Cpf | BirthDate | Sex | Phone | Email | Address)
        || matches!(meaning, Insurance | ImageConsent | Unit | Date | Practitioner | PractitionerId)
}

/// Whether a column that is kept with a registration has the number of the chart.
pub fn is_chart_number(title: &str) -> bool {
    title_meaning_in_table(title, TableKind::Patients).is_some_and(|sense| sense.meaning == ColumnMeaning::PatientId)
}

/// Whether the title means something in any kind of table.
pub fn is_known_title(title: &str) -> bool {
    find_title_meaning(title, &|_| true).is_some()
}

/// Whether the title says that its column is about a patient.
pub fn is_patient_title(title: &str) -> bool {
    let words = comparison_key(title);
    PATIENT_WORDS.iter().any(|word| words.contains(word))
}

/// The title as documents show it, whatever its letter case was.
pub fn display_label(title: &str) -> String {
    const ACRONYMS: [&str; 10] = ["cpf", "rg", "cep", "uf", "cns", "cid", "crm", "cro", "sus", "ddd"];
    let mut words: Vec<String> = title.split_whitespace().map(str::to_lowercase).collect();
    for word in words.iter_mut().filter(|word| ACRONYMS.contains(&word.as_str())) {
        word.make_ascii_uppercase();
    }
    let label = words.join(" ");
    let mut letters = label.chars();
    match letters.next() {
        None => "Sem título".to_owned(),
        Some(_) if label.contains('_') => label,
        Some(first) => first.to_uppercase().chain(letters).collect(),
    }
}
