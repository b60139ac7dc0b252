//! The form of an import's preview: its options, and how its fields become [`ImportChoices`].
//!
//! Fields are named by position (`coluna-2-5`), never by a title or a file name. The form's revision makes sure that a
//! position still means what the person saw.

use super::words;
use super::words::{format_count, meaning_label, table_kind_label};
use crate::common::fields::FormFields;
use crate::common::problem::{Problem, refuse_if};
use crate::import_jobs::ImportChoices;
use crate::pages::shared::words::format_phones;
use plantao_fhir::readable::format_cpf;
use plantao_import::{FileReport, HeldPatient, ImportReport, MissingBookingPolicy, PatientDecision, PersonDetails};
use plantao_import_read::{BookingStatus, ColumnMeaning, NoteOrStrikeAnswer, PartFormat, TableKind, TableLayout};
use plantao_messages::import::Frontend;
use plantao_messages::{Lang, import};
use plantao_text::Text;

/// This limit and the next two keep the form below the size that the web app accepts, and keep the page small.
const COLUMNS_MAX: usize = 400;
const UNDECIDED_MAX: usize = 50;
const DOUBTS_MAX: usize = 500;
/// The most files that the form lists. An archive may have thousands of photographs.
const PARTS_MAX: usize = 100;
/// The node's limit on the name of a source.
const SOURCE_CHARS_MAX: usize = 32;

/// The value of a select whose question is still open.
const UNANSWERED: &str = "?";
const IGNORED: &str = "ignorar";
/// Each option's form value, caption and meaning. The next two tables have the same layout.
pub(super) const MISSING_BOOKING_OPTIONS: [(&str, &str, MissingBookingPolicy); 3] = [
    ("", "Listar", MissingBookingPolicy::Report),
    ("cancelar", "Cancelar: foram apagados no outro programa", MissingBookingPolicy::Cancel),
    ("manter", "Manter: o arquivo é só uma parte da agenda", MissingBookingPolicy::Keep),
];
const MARK_OPTIONS: [(&str, &str, NoteOrStrikeAnswer); 2] =
    [("importar", "Importar", NoteOrStrikeAnswer::Import), (IGNORED, "Ignorar", NoteOrStrikeAnswer::Ignore)];
const STATUSES: [(&str, &str, BookingStatus); 6] = [
    ("agendado", "Agendado", BookingStatus::Booked),
    ("confirmado", "Confirmado", BookingStatus::Confirmed),
    ("chegou", "Chegou", BookingStatus::Arrived),
    ("atendido", "Atendido", BookingStatus::Closed),
    ("cancelado", "Cancelado", BookingStatus::Cancelled),
    ("faltou", "Faltou", BookingStatus::NoShow),
];

fn parse_option<T: Copy>(all: &[(&str, &str, T)], sent: Option<&str>) -> Option<T> {
    all.iter().find(|(value, ..)| Some(*value) == sent).map(|(.., meaning)| *meaning)
}

/// Returns the options of a select. If nothing is chosen yet, the first option asks for a choice.
fn select_options<T: PartialEq>(all: &[(&'static str, &'static str, T)], present: Option<&T>) -> Vec<SelectOption> {
    let all = all.iter().map(|(value, caption, meaning)| SelectOption::new(value, *caption, Some(meaning) == present));
    present.is_none().then(SelectOption::unanswered).into_iter().chain(all).collect()
}

/// A file or a sheet.
pub(super) struct FileOrSheet<'a> {
    pub(super) index: usize,
    pub(super) file: &'a FileReport,
    /// The table's layout. `None` unless the part is a table whose columns fit into the form.
    pub(super) layout: Option<&'a TableLayout>,
}

/// An entry of a select.
pub(super) struct SelectOption {
    pub(super) value: &'static str,
    pub(super) caption: String,
    pub(super) is_chosen: bool,
}

impl SelectOption {
    pub(super) fn new(value: &'static str, caption: impl Into<String>, is_chosen: bool) -> Self {
        Self { value, caption: caption.into(), is_chosen }
    }

    fn unanswered() -> Self {
        Self { value: UNANSWERED, caption: "Escolha…".into(), is_chosen: true }
    }
}

/// A patient in the file, and the patient in the cluster who may be the same person.
pub(super) struct PossibleMatch<'a> {
    pub(super) held: &'a HeldPatient,
    pub(super) decision: Option<PatientDecision>,
}

/// Returns the parts with the tables first. Within each group, the parts that need attention come first.
pub(super) fn files_and_sheets(report: &ImportReport) -> Vec<FileOrSheet<'_>> {
    let mut files: Vec<(usize, &FileReport)> = listed_files(report).collect();
    files.sort_by_key(|(_, file)| (file.table.is_none(), !file.needs_attention));
    let mut parts = Vec::new();
    let mut columns = 0;
    for (index, file) in files.into_iter().take(PARTS_MAX) {
        let layout = file.table.as_ref().filter(|layout| columns + layout.columns.len() <= COLUMNS_MAX);
        columns += layout.map_or(0, |layout| layout.columns.len());
        parts.push(FileOrSheet { index, file, layout });
    }
    parts
}

/// Returns the files to list, with their indexes. An archive that was read is omitted, because its members are listed.
pub(super) fn listed_files(report: &ImportReport) -> impl Iterator<Item = (usize, &FileReport)> {
    report.files.iter().enumerate().filter(|(_, file)| !(file.is_read && file.format == PartFormat::Archive))
}

/// Returns the doubtful patients. The decided patients come first, in the order of `choices`.
pub(super) fn possible_matches<'a>(choices: &'a ImportChoices, report: &'a ImportReport) -> Vec<PossibleMatch<'a>> {
    let decided = choices.decided.iter().map(|(held, decision)| PossibleMatch { held, decision: Some(*decision) });
    let is_open = |held: &&HeldPatient| choices.decided.iter().all(|(other, _)| other.key != held.key);
    let open =
        report.held.iter().filter(is_open).take(UNDECIDED_MAX).map(|held| PossibleMatch { held, decision: None });
    decided.chain(open).take(DOUBTS_MAX).collect()
}

/// Parses the submitted form. `before` and `report` must be the values from which the form was rendered.
pub(super) fn parse_choices(
    fields: &FormFields,
    previous: &ImportChoices,
    report: Option<&ImportReport>,
) -> Result<ImportChoices, Problem> {
    let mut choices = ImportChoices {
        unit: fields.get("destino").to_owned(),
        source: parse_source_name(fields.get("origem"))?,
        is_update: fields.has("corrigir"),
        allows_encaixes: fields.has("encaixes"),
        trusts_export: fields.has("conferido"),
        missing: parse_option(&MISSING_BOOKING_OPTIONS, fields.find("sumidos")).unwrap_or_default(),
        ..previous.clone()
    };
    if let Some(report) = report {
        files_and_sheets(report).iter().for_each(|part| parse_table_choices(fields, part, &mut choices));
        let decided = possible_matches(previous, report).into_iter().enumerate().filter_map(|(at, doubt)| {
            let decision = match fields.find(&format!("pessoa-{at}"))? {
                "mesma" => PatientDecision::SamePerson,
                "outra" => PatientDecision::OtherPerson,
                _ => return None,
            };
            Some((doubt.held.clone(), decision))
        });
        choices.decided = decided.collect();
    }
    // Drop the decisions, because with other choices the same line may be compared with another patient.
    if !choices.yields_same_patients(previous) {
        choices.decided.clear();
    }
    Ok(choices)
}

/// Records only the person's changes as corrections, so after a change of kind, the other columns are matched again.
fn parse_table_choices(fields: &FormFields, part: &FileOrSheet<'_>, choices: &mut ImportChoices) {
    let (Some(layout), name) = (part.layout, &part.file.file) else { return };
    let sent = fields.find(&format!("tabela-{}", part.index));
    let kind = TableKind::ALL.into_iter().find(|kind| Some(kind.name()) == sent);
    if sent == Some(IGNORED) && !part.is_ignored() {
        choices.kinds.insert(name.clone(), None);
    } else if kind.is_some() && kind != part.kind() {
        choices.kinds.insert(name.clone(), kind);
        choices.meanings.retain(|(table, _), _| table != name);
    }
    for (at, column) in layout.columns.iter().enumerate() {
        let Some(sent) = fields.find(&format!("coluna-{}-{at}", part.index)).filter(|sent| *sent != UNANSWERED) else {
            continue;
        };
        let meaning = ColumnMeaning::ALL.into_iter().find(|meaning| meaning.name() == sent);
        if meaning != column.meaning || layout.questions.columns.contains(&at) {
            choices.meanings.insert((name.clone(), at), meaning);
        }
    }
    for (at, word) in layout.questions.statuses.iter().enumerate() {
        let status = parse_option(&STATUSES, fields.find(&format!("situacao-{}-{at}", part.index)));
        let changed = status.filter(|_| status != word.status);
        choices.statuses.extend(changed.map(|it| ((name.clone(), word.word.clone()), it)));
    }
    for (field, answers) in [("anotacoes", &mut choices.notes), ("riscadas", &mut choices.struck)] {
        let answer = parse_option(&MARK_OPTIONS, fields.find(&format!("{field}-{}", part.index)));
        answers.extend(answer.map(|answer| (name.clone(), answer)));
    }
}

fn parse_source_name(typed: &str) -> Result<String, Problem> {
    let is_allowed = |c: char| c.is_ascii_alphanumeric() || c == '-' || c == '.';
    let is_wrong = typed.len() > SOURCE_CHARS_MAX || !typed.chars().all(is_allowed);
    refuse_if(is_wrong, "O nome da origem aceita até 32 letras sem acento, números, hífens e pontos.")?;
    Ok(typed.to_owned())
}

impl FileOrSheet<'_> {
    const fn is_ignored(&self) -> bool {
        !self.file.is_read && !self.file.needs_attention
    }

    /// Returns the table kind that the form shows. Choosing a kind for a table that was not read confirms that kind.
    fn kind(&self) -> Option<TableKind> {
        self.layout.filter(|layout| self.file.is_read && !layout.questions.is_kind_in_doubt)?.kind
    }

    pub(super) fn kind_options(&self) -> Vec<SelectOption> {
        let offer = |kind: TableKind| SelectOption::new(kind.name(), table_kind_label(kind), Some(kind) == self.kind());
        let unknown = (self.kind().is_none() && !self.is_ignored())
            .then_some(SelectOption { value: "", ..SelectOption::unanswered() });
        let ignored = SelectOption { value: IGNORED, caption: "(não importar)".into(), is_chosen: self.is_ignored() };
        unknown.into_iter().chain(TableKind::ALL.into_iter().map(offer)).chain([ignored]).collect()
    }

    /// Returns each of the source's status words, with the statuses that it can map to.
    pub(super) fn status_questions(&self) -> Vec<(String, Vec<SelectOption>)> {
        let all = self.layout.iter().flat_map(|layout| &layout.questions.statuses);
        all.map(|it| {
            (format!("{} ({})", it.word, format_count(it.rows)), select_options(&STATUSES, it.status.as_ref()))
        })
        .collect()
    }

    /// Field, label and answers of the questions about notes on cells and struck-through rows.
    pub(super) fn mark_questions(&self, choices: &ImportChoices) -> Vec<(&str, &str, Vec<SelectOption>)> {
        let Some(questions) = self.layout.map(|layout| &layout.questions) else { return Vec::new() };
        let is_unread = self.file.code == Some(plantao_import_read::Fault::MarksUnread.number());
        let all = [
            (questions.has_notes, "anotacoes", "Anotações nas células", &choices.notes),
            (questions.has_struck_rows, "riscadas", "Linhas riscadas", &choices.struck),
        ];
        let open_questions = all.into_iter().filter(|(is_there, ..)| *is_there || is_unread);
        let options = |answer| select_options(&MARK_OPTIONS, answer);
        open_questions.map(|(_, field, label, answers)| (field, label, options(answers.get(&self.file.file)))).collect()
    }

    /// Returns each column's title, some of its values, and its possible meanings.
    pub(super) fn column_questions(&self) -> Vec<(String, String, Vec<SelectOption>)> {
        let Some(layout) = self.layout else { return Vec::new() };
        let possible: &[ColumnMeaning] = layout.kind.map_or(&ColumnMeaning::ALL[..], ColumnMeaning::for_kind);
        let columns = layout.columns.iter().enumerate().map(|(at, column)| {
            let is_asked = layout.questions.columns.contains(&at);
            let is_chosen = |meaning| !is_asked && meaning == column.meaning;
            let offer = |it: ColumnMeaning| SelectOption::new(it.name(), meaning_label(it), is_chosen(Some(it)));
            let kept = SelectOption::new("", "(só guardar)", is_chosen(None));
            // Always offer the current meaning, because a select without it would submit a different one.
            let present = column.meaning.filter(|meaning| !possible.contains(meaning));
            let meanings = present.into_iter().chain(possible.iter().copied()).map(offer);
            let select_options = is_asked.then(SelectOption::unanswered).into_iter().chain([kept]).chain(meanings);
            let title = if column.title.is_empty() { format!("Coluna {}", at + 1) } else { column.title.clone() };
            (title, layout.questions.samples_of(at), select_options.collect())
        });
        columns.collect()
    }

    /// Returns the label and CSS class of the part's state.
    pub(super) const fn state_badge(&self) -> (&'static str, &'static str) {
        match (self.file.is_read, self.file.needs_attention) {
            (true, _) => ("Lido", "good"),
            (false, true) => ("Não lido", "bad"),
            (false, false) => ("Ignorado", "mute"),
        }
    }

    /// Describes how much data the part has, or why it is not read.
    pub(super) fn description(&self) -> String {
        let why = Text::Literal(self.file.why.clone().unwrap_or_default());
        let problem = import::ImportProblem { code: self.file.code, why, ..Default::default() };
        match (self.file.is_read, self.file.needs_attention) {
            (true, _) => words::item_count(self.file.entries),
            (false, true) => problem.reason(Frontend::WebApp),
            (false, false) => problem.description(Lang::PtBr),
        }
    }
}

impl PossibleMatch<'_> {
    pub(super) fn file_and_line(&self) -> String {
        words::format_file_and_line(&self.held.key)
    }

    /// Returns each field's label, its value in the file and its value in the cluster.
    pub(super) fn compared_fields(&self) -> Vec<(&'static str, String, String)> {
        let values = |who: &PersonDetails| {
            let born = who.birth_date.rsplit('-').collect::<Vec<_>>().join("/");
            let numbers: Vec<_> = who.phones.iter().map(|one| one.replace(|c: char| !c.is_ascii_digit(), "")).collect();
            [who.name.clone(), born, format_cpf(&who.cpf), format_phones(&numbers)]
        };
        let sides = values(&self.held.in_source).into_iter().zip(values(&self.held.in_cluster));
        let labels = ["Nome", "Nascimento", "CPF", "Telefones"].into_iter();
        labels.zip(sides).map(|(label, (in_source, in_cluster))| (label, in_source, in_cluster)).collect()
    }

    pub(super) fn answer_options(&self) -> [SelectOption; 3] {
        let offer = |value, caption, decision| SelectOption::new(value, caption, self.decision == decision);
        [
            offer("mesma", "É a mesma pessoa", Some(PatientDecision::SamePerson)),
            offer("outra", "É outra pessoa", Some(PatientDecision::OtherPerson)),
            offer("", "Decidir depois", None),
        ]
    }
}
