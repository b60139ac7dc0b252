//! Derives the state of each medicine from a chart's records. The newest record decides.

use super::RecordSummary;
use plantao_import_items::values::comparison_key;
use plantao_proto::public::v1::RecordHead;
use std::cmp::Reverse;

/// The kinds of record that name a medicine, each with the word shown while the medicine has not ended.
pub const MEDICINE_KINDS: [(&str, &str); 2] = [("MedicationStatement", "Em uso"), ("MedicationRequest", "Prescrito")];

const UNITS: [&str; 7] = ["mg", "g", "mcg", "ml", "ui", "gotas", "comprimidos"];

/// A medicine that is in use, or whose records disagree about that.
pub struct Medicine<T> {
    /// The newest record, which decides the state.
    pub newest: T,
    /// "Em uso", "Prescrito" or "Suspenso".
    pub state_label: &'static str,
    /// The newest record has ended, and an older one has not.
    pub is_stopped: bool,
    /// A summary of the other records. Empty if there are none.
    pub remark: String,
}

impl<T> Medicine<T> {
    /// Groups the records of [`MEDICINE_KINDS`] by name, the newest first, and drops all others.
    pub fn group_records(mut records: Vec<T>, parts_of: impl Fn(&T) -> (&RecordHead, &RecordSummary)) -> Vec<Self> {
        records.sort_by_key(|record| {
            let (head, _) = parts_of(record);
            Reverse(head.authored_ms)
        });
        // Each group has the name, the word, the newest record, and whether each older record has ended.
        let mut groups: Vec<(String, &str, T, Vec<bool>)> = Vec::new();
        for record in records {
            let (head, summary) = parts_of(&record);
            let Some((_, state_label)) = MEDICINE_KINDS.into_iter().find(|(kind, _)| *kind == head.kind) else {
                continue;
            };
            let name = without_dose(&summary.title);
            match groups.iter_mut().find(|(known, ..)| !name.is_empty() && *known == name) {
                Some((.., older)) => older.push(summary.has_ended),
                None => groups.push((name, state_label, record, Vec::new())),
            }
        }
        let medicines = groups.into_iter().filter_map(|(_, state_label, newest, older)| {
            let (_, &RecordSummary { has_ended: is_stopped, .. }) = parts_of(&newest);
            let open = older.iter().filter(|has_ended| !**has_ended).count();
            let remark = match (is_stopped, open) {
                (true, 0) => return None,
                (true, _) => "os registros divergem: um mais antigo ainda o dá como em uso".to_owned(),
                _ if open < older.len() => "os registros divergem: um mais antigo o dá como suspenso".to_owned(),
                (false, 0) => String::new(),
                (false, 1) => "e mais 1 registro, talvez com outra dose".to_owned(),
                (false, _) => format!("e mais {open} registros, talvez com outra dose"),
            };
            Some(Self { newest, state_label: if is_stopped { "Suspenso" } else { state_label }, is_stopped, remark })
        });
        medicines.collect()
    }
}

/// Strips the dose, so "Sertralina 50 mg" becomes "sertralina". A number without a unit is part of the name, as in "Ômega 3".
fn without_dose(title: &str) -> String {
    let key = comparison_key(title);
    let is_number = |word: &&str| word.starts_with(|c: char| c.is_ascii_digit());
    let words = Vec::from_iter(key.split(' '));
    let is_unit = |word: &str| UNITS.contains(&word.trim_start_matches(|c: char| c.is_ascii_digit()));
    let unit = (1..words.len()).find(|at| is_unit(words[*at]) && words[at - 1..=*at].iter().any(is_number));
    let numbers = |end: usize| words[1..end].iter().rev().take_while(|word| is_number(word)).count();
    words[..unit.map_or(words.len(), |at| at - numbers(at))].join(" ")
}
