//! Detects the kind of a table from its columns. The name of the file or sheet decides only between kinds that fit the columns.

use super::header::{self, CANCELLATIONS, ColumnMatching, Heading};
use super::value_patterns::DEATH_WORDS;
use crate::fault::Fault;
use crate::item::Moment;
use crate::outline::ColumnMeaning::*;
use crate::outline::TableKind::{self, Agenda, Files, Patients, Practitioners, Records};
use crate::table::corrections::TableCorrections;
use crate::table::source::rows::Row;
use crate::values::{comparison_key, is_allergy_title, parse_cpf, parse_moment};
use TableKindHint::{Business, Kind, Other};
use jiff::civil::Time;
use plantao_import_words::titles;
use plantao_import_words::titles::ColumnDetail;

/// The kind of table that the name of a file or a sheet suggests.
#[derive(Clone, Copy, PartialEq, Eq)]
enum TableKindHint {
    Kind(TableKind),
    /// Finances or stock.
    Business,
    /// Another list of names.
    Other,
}

/// Word prefixes in the names of tables. The first matching line wins.
#[rustfmt::skip]
const NAME_HINTS: [(TableKindHint, &str); 7] = [
    (Business, "financ caixa contas pagamento recebimento despesa fatur orcamento estoque produto fornecedor venda comiss bill \
                   invoice payment stock inventory product supplier budget"),
    (Kind(Agenda), "agend consultas horario marcac appointment schedul booking calendar"),
    (Kind(Records), "prontuario evoluc anamnes historico alergia allerg record ehr notes"),
    (Kind(Files), "anexo arquivos image foto document attachment photo files"),
    (Kind(Patients), "paciente cliente patient client"),
    (Kind(Practitioners), "profission medicos dentist practitioner physician doctors provider"),
    (Other, "convenio plano procedimentos servicos salas locais unidades usuario funcionario colaborador medicamento \
                   categoria cidades status users employee staff rooms services insurance"),
];
/// Words in the titles of finances and stock. A list of visits may have a price too.
const PRICE_WORDS: &str = "valor preco amount price";
const FINANCE_WORDS: &str =
    "custo saldo vencimento pagamento parcela pago desconto credito debito cost balance payment paid";
const STOCK_WORDS: &str = "quantidade qtd qtde estoque produto fornecedor sku quantity stock product supplier";
/// Words in the titles of a list of professionals.
const COUNCIL_WORDS: &str = "crm cro crp crefito coren conselho especialidade specialty";
/// Words in the titles of a list of employees.
const EMPLOYEE_WORDS: &str = "salario cargo admissao salary";

fn hint_from_name(part_name: &str) -> Option<TableKindHint> {
    let file = part_name.rsplit('/').next().unwrap_or_default();
    // The sheet's name takes precedence over the workbook's.
    let hint = |name: String| NAME_HINTS.iter().find(|(_, starts)| has_word(&name, starts)).map(|(hint, _)| *hint);
    file.rsplit('#').map(comparison_key).find_map(hint)
}

/// Whether the table's name suggests another kind, as which its rows would yield more data.
pub(crate) fn name_suggests_other_kind(part_name: &str, kind: TableKind, matching: &ColumnMatching) -> bool {
    let name = comparison_key(part_name.rsplit(['/', '#']).next().unwrap_or_default());
    let is_named_so = NAME_HINTS.iter().any(|(hint, starts)| *hint == Kind(kind) && has_word(&name, starts));
    let has_any = |words: [&str; 4]| words.iter().any(|word| has_word(&name, word));
    let headings = &matching.headings;
    let is_plain = |it: &Heading| it.sense.is_some() || it.is_added_by_importer || titles::is_administrative(&it.title);
    match (hint_from_name(part_name), kind) {
        (_, Agenda) if has_any(CANCELLATIONS) => matching.count_meanings(&[Status, Cancellation]) == 0,
        (_, Patients) if has_any(DEATH_WORDS) => !matching.has_meaning(Death),
        _ if is_named_so || header::is_calendar(headings) || header::is_address_book(headings) => false,
        // A plain list of patients may be called "agenda" or "prontuários".
        (_, Patients) if headings.iter().all(is_plain) && !matching.has_visits() => false,
        (Some(Kind(Agenda)), Patients) | (Some(Kind(Patients | Records) | Other), Agenda) => true,
        (Some(Kind(Agenda)), Records) => !matching.has_meaning(Text),
        (Some(Kind(Records)), Patients) => matching.count_meanings(&[Text, Allergies]) == 0 && !is_allergy_title(&name),
        _ => false,
    }
}

fn has_word(name: &str, starts: &str) -> bool {
    starts.split(' ').any(|start| name.split(' ').any(|word| word.starts_with(start)))
}

/// The kind of a table, or why it has none: [`Fault::NoClinicalData`], [`Fault::SecondView`] or [`Fault::UnknownTable`].
pub(crate) fn detect_kind(
    part_name: &str,
    headings: &[Heading],
    samples: &[Row],
    corrections: &TableCorrections,
) -> Result<TableKind, Fault> {
    if corrections.is_ignored {
        return Err(Fault::NoClinicalData);
    }
    // `extract` lists the files that were withdrawn, and they must not be imported.
    if headings.iter().any(|heading| heading.key == "withdrawn at") {
        return Err(Fault::SecondView);
    }
    if let Some(kind) = corrections.kind {
        return Ok(kind);
    }
    let [patients, practitioners, agenda, records, files] =
        TableKind::ALL.map(|kind| ColumnMatching::new(kind, headings, samples, corrections));
    let evidence = KindEvidence { hint: hint_from_name(part_name), headings, samples, patients, agenda, records };
    let is_named_so =
        evidence.name_suggests(Records) && is_allergy_title(part_name.rsplit(['/', '#']).next().unwrap_or_default());
    let lists_allergies = is_named_so && evidence.records.has_patient();
    if header::is_calendar(headings) {
        Ok(Agenda)
    } else if header::is_address_book(headings) && evidence.patients.has_meaning(Name) {
        Ok(Patients)
    } else if evidence.looks_like_files(&files) {
        Ok(Files)
    } else if lists_allergies && !evidence.patients.has_meaning(Name) {
        Ok(Records)
    } else if evidence.looks_like_agenda() {
        Ok(Agenda)
    } else if evidence.looks_like_business() {
        Err(if evidence.is_surely_not_clinical() { Fault::NoClinicalData } else { Fault::UnknownTable })
    } else if practitioners.has_meaning(Name) && evidence.looks_like_practitioners() {
        Ok(Practitioners)
    } else if evidence.looks_like_records() {
        Ok(Records)
    } else if evidence.looks_like_patients() {
        Ok(Patients)
    } else {
        Err(Fault::UnknownTable)
    }
}

/// The columns, read as each of the kinds.
struct KindEvidence<'a> {
    hint: Option<TableKindHint>,
    headings: &'a [Heading],
    samples: &'a [Row],
    patients: ColumnMatching,
    agenda: ColumnMatching,
    records: ColumnMatching,
}

impl KindEvidence<'_> {
    fn name_suggests(&self, kind: TableKind) -> bool {
        self.hint == Some(Kind(kind))
    }

    fn has_title_with(&self, words: &str) -> bool {
        self.headings.iter().any(|it| it.key.split(' ').any(|word| words.split(' ').any(|known| known == word)))
    }

    fn has_patient_column(&self) -> bool {
        self.headings.iter().any(|heading| titles::is_patient_title(&heading.title))
    }

    /// Counts the columns that only a patient registration needs.
    fn contact_column_count(&self) -> usize {
        self.patients.count_meanings(&[Phone, Email, Address, Sex, SocialName])
            + usize::from(self.patients.has_exact_meaning(ImageConsent, ColumnDetail::Plain))
    }

    fn has_clinical_text(&self) -> bool {
        self.records.has_exact_meaning(Text, ColumnDetail::Plain)
            || self.records.has_exact_meaning(Text, ColumnDetail::Labelled)
    }

    fn looks_like_files(&self, files: &ColumnMatching) -> bool {
        let paths = files.sample_values(File, self.samples);
        let has_paths = self.samples.is_empty() || paths.iter().any(|path| path.contains(['.', '/', '\\']));
        let is_mainly_other =
            self.contact_column_count() > 0 || self.has_clinical_text() || self.agenda.has_meaning(Status);
        let is_listed = files.has_meaning(Sha256) || self.name_suggests(Files) || (has_paths && !is_mainly_other);
        files.has_meaning(File) && files.has_patient() && is_listed && self.hint != Some(Business)
    }

    fn looks_like_agenda(&self) -> bool {
        let agenda = &self.agenda;
        let is_clock = |value: &String| match parse_moment(value, Default::default()) {
            Some(Moment::Local(clock)) => clock.time() != Time::midnight(),
            moment => moment.is_some() || value.contains(':') && !value.contains("00:00"),
        };
        let has_time = agenda.has_meaning(Start) || agenda.sample_values(Date, self.samples).iter().any(is_clock);
        let has_day_and_time = agenda.has_meaning(Date) && agenda.has_meaning(Start);
        let planning_count = agenda.count_meanings(&[Practitioner, PractitionerId, Room, End, Duration, Block]);
        match self.hint {
            _ if !agenda.has_patient() => false,
            Some(Kind(Agenda)) => has_time || (agenda.has_meaning(Date) && !self.has_clinical_text()),
            _ if !has_time || self.has_clinical_text() => false,
            Some(Business) => false,
            Some(Kind(Records)) if self.records.has_meaning(Text) => false,
            Some(Kind(Patients) | Other) => {
                planning_count > 0 || (has_day_and_time && self.contact_column_count() == 0)
            }
            _ if self.has_business_title() => planning_count > 0 || agenda.has_meaning(Service),
            // A form's timestamp or a date of entry does not make a list of patients an agenda.
            _ => planning_count > 0 || has_day_and_time || self.contact_column_count() < 2,
        }
    }

    fn has_business_title(&self) -> bool {
        [PRICE_WORDS, FINANCE_WORDS, STOCK_WORDS].iter().any(|words| self.has_title_with(words))
    }

    fn looks_like_business(&self) -> bool {
        let is_clinical = self.has_clinical_text() || self.patients.count_meanings(&[BirthDate, Allergies]) > 0;
        let lists_visits = self.records.count_meanings(&[Date, Service]) == 2 && !self.has_title_with(FINANCE_WORDS);
        match self.hint {
            _ if is_clinical || !self.has_business_title() => false,
            Some(Business) => true,
            Some(Kind(Patients | Records | Practitioners)) => false,
            _ => !lists_visits,
        }
    }

    /// Whether a table of finances or stock can be skipped without a question. A table that may name patients cannot.
    fn is_surely_not_clinical(&self) -> bool {
        let is_person = |cell: &str| {
            let has_name = || cell.trim().contains(' ') && cell.split(' ').take(4).any(crate::folders::is_common_name);
            has_name() || (cell.contains('-') && parse_cpf(cell).is_ok_and(|cpf| !cpf.is_empty()))
        };
        let has_people = self.samples.iter().any(|row| row.filled_cells().any(is_person));
        let may_name_patients =
            has_people || self.has_patient_column() || self.records.count_meanings(&[PatientId, Cpf]) > 0;
        let is_named_so = self.hint == Some(Business);
        let has_no_events = self.contact_column_count() == 0 && !self.records.has_meaning(Date);
        let is_stock = self.has_title_with(STOCK_WORDS) || !self.records.has_patient();
        !may_name_patients && (is_named_so || (has_no_events && is_stock))
    }

    fn looks_like_practitioners(&self) -> bool {
        let has_only_council = self.has_title_with(COUNCIL_WORDS) && !self.name_suggests(Patients);
        let is_about_others = self.has_patient_column()
            || self.records.has_meaning(Date)
            || (self.patients.has_meaning(Name) && self.agenda.has_meaning(Practitioner));
        (self.name_suggests(Practitioners) || has_only_council) && !is_about_others
    }

    fn looks_like_records(&self) -> bool {
        let records = &self.records;
        let is_chart = self.has_clinical_text() || self.name_suggests(Records);
        let is_registration = self.contact_column_count() > 0
            || self.name_suggests(Patients)
            || (records.has_meaning(BirthDate) && !is_chart);
        if !records.has_patient() || (is_registration && self.patients.has_meaning(Name)) || self.hint == Some(Business)
        {
            return false;
        }
        let has_content = records.count_meanings(&[Text, Service, Allergies]) > 0;
        let is_dated_entry = records.has_meaning(Date)
            && has_content
            && (self.has_patient_column() || records.has_meaning(Cpf) || self.hint.is_none());
        let is_about_known = !self.patients.has_meaning(Name) || !records.has_meaning(BirthDate);
        let is_undated_entry = is_about_known
            && (self.has_clinical_text()
                || (records.has_meaning(Allergies) && !self.patients.has_meaning(Name) && !is_registration));
        is_dated_entry || is_undated_entry || (has_content && self.name_suggests(Records) && is_about_known)
    }

    fn looks_like_patients(&self) -> bool {
        let patients = &self.patients;
        if !patients.has_meaning(Name) {
            return false;
        }
        if self.has_patient_column() || self.name_suggests(Patients) {
            return true;
        }
        if matches!(self.hint, Some(Business | Other)) || self.has_title_with(EMPLOYEE_WORDS) {
            return false;
        }
        let names = patients.sample_values(Name, self.samples);
        let is_full_name = |name: &&String| name.contains(' ') && !name.contains(|c: char| c.is_ascii_digit());
        self.contact_column_count() > 0
            || patients.count_meanings(&[Cpf, BirthDate, Insurance, Allergies, PatientId, Remarks]) > 0
            || patients.has_exact_meaning(Name, ColumnDetail::LastName)
            || self.headings.iter().filter(|heading| !heading.is_added_by_importer).count() == 1
            || names.iter().filter(is_full_name).count() * 2 > names.len()
    }
}
