//! Writes the column matching of an export as a corrections file. Each open question is a comment for the user to fill in.

use super::{Corrections, NoteOrStrikeAnswer, TableCorrections};
use crate::item::BookingStatus;
use crate::outline::{ColumnMeaning, PartOutline, TableKind, TableLayout};
use crate::values::{DateOrder, comparison_key};
use std::fmt::Write;

const DECIDE_PROMPT: &str = "# DECIDA, e tire o # do início da linha";

impl Corrections {
    /// Returns the matching of the tables as a corrections file that the user can edit.
    pub fn to_toml(&self, outlines: &[PartOutline]) -> String {
        let mut file =
            String::from("# Corrija o que estiver errado. Uma coluna com \"guardar\" fica apenas no documento.\n");
        for outline in outlines {
            if let Some(layout) = &outline.table {
                // Writing to a string cannot fail.
                let _ = self.section_for(&outline.name).write_section(&mut file, &outline.name, layout);
            }
        }
        file
    }
}

impl TableCorrections {
    fn write_section(&self, file: &mut String, part_name: &str, layout: &TableLayout) -> std::fmt::Result {
        let name = toml_string(part_name);
        let TableLayout { kind, columns, questions, .. } = layout;
        let kind = kind.filter(|_| !questions.is_kind_in_doubt);
        writeln!(file, "\n[{name}]")?;
        match kind {
            _ if self.is_ignored => writeln!(file, "tipo = \"ignorar\"")?,
            Some(kind) => writeln!(file, "tipo = \"{}\"", kind.portuguese_name())?,
            None => {
                writeln!(file, "# tipo = \"pacientes\"  # ou profissionais, agenda, prontuarios, arquivos, ignorar")?
            }
        }
        let order = if self.date_order() == DateOrder::DayFirst { "dia" } else { "mes" };
        writeln!(file, "datas = \"{order}\"  # o que vem primeiro: dia ou mes")?;
        if kind == Some(TableKind::Agenda) {
            writeln!(file, "duracao = {}  # minutos de um agendamento sem fim", self.booking_minutes())?;
        }
        for (key, answer, is_asked) in
            [("anotacoes", self.notes, questions.has_notes), ("riscadas", self.struck, questions.has_struck_rows)]
        {
            match answer {
                Some(NoteOrStrikeAnswer::Import) => writeln!(file, "{key} = \"importar\"")?,
                Some(NoteOrStrikeAnswer::Ignore) => writeln!(file, "{key} = \"ignorar\"")?,
                None if is_asked => writeln!(file, "# {key} = \"importar\"  {DECIDE_PROMPT}: importar ou ignorar")?,
                None => {}
            }
        }
        writeln!(file, "\n[{name}.colunas]")?;
        let meanings = kind.map_or(&ColumnMeaning::ALL[..], ColumnMeaning::for_kind);
        writeln!(file, "# {}", Vec::from_iter(meanings.iter().map(|meaning| meaning.portuguese_name())).join(", "))?;
        let keys: Vec<String> = columns.iter().map(|column| comparison_key(&column.title)).collect();
        for (at, column) in columns.iter().enumerate() {
            let is_unique =
                !column.title.starts_with('#') && keys.iter().filter(|other| **other == keys[at]).count() == 1;
            let title = if is_unique { column.title.clone() } else { format!("#{}", at + 1) };
            // A guess is commented out, so that it is not an answer. While the table's kind is open, the titles decide.
            let is_asked = questions.columns.contains(&at);
            let may_be_name = questions.possible_names.contains(&at);
            let comment = if kind.is_none() || is_asked || may_be_name { "# " } else { "" };
            let question = match is_asked {
                true => format!("  {DECIDE_PROMPT}"),
                false if may_be_name => "  # se esta coluna tem o nome do paciente, escreva \"nome\"".to_owned(),
                false => String::new(),
            };
            let meaning = column.meaning.map_or("guardar", ColumnMeaning::portuguese_name);
            writeln!(file, "{comment}{} = \"{meaning}\"{question}", toml_string(&title))?;
        }
        let unknown: Vec<_> = questions.statuses.iter().filter(|it| it.status.is_none()).collect();
        if !self.statuses.is_empty() || !unknown.is_empty() {
            writeln!(file, "\n[{name}.situacoes]")?;
        }
        for it in unknown {
            writeln!(file, "# {} = \"agendado\"  {DECIDE_PROMPT}", toml_string(&it.word))?;
        }
        let mut answers = self.statuses.iter();
        answers.try_for_each(|(word, status)| writeln!(file, "{} = \"{}\"", toml_string(word), status_word(*status)))
    }
}

/// A JSON string is a TOML string too, except that TOML also escapes DEL.
fn toml_string(text: &str) -> String {
    serde_json::Value::from(text).to_string().replace('\u{7f}', "\\u007f")
}

const fn status_word(status: BookingStatus) -> &'static str {
    match status {
        BookingStatus::Booked => "agendado",
        BookingStatus::Confirmed => "confirmado",
        BookingStatus::Arrived => "chegou",
        BookingStatus::Closed => "atendido",
        BookingStatus::Cancelled => "cancelado",
        BookingStatus::NoShow => "faltou",
    }
}
