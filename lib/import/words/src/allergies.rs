//! Whether a text names an allergy, or denies one.

use plantao_formats::spelling::{comparison_key, comparison_key_or_symbols};

/// A text with one of these words, and no others than [`DENIAL_FILLERS`], names no allergy.
const DENIALS: &str = "nao n nega negado negativo nenhuma nenhum sem nada ndn nda nunca desconhece desconheco no none nkda nka \
                       denies false falso 0";
const DENIAL_FILLERS: &str = "alergia alergias alergico alergica a e o de medicamentos medicamento medicamentosa medicamentosas \
                              conhecida conhecidas possui possuo tem tenho tive teve ha refere relata consta informado informada \
                              sabe sei saiba sou que eu me lembre ate hoje momento paciente known drug allergies ram";
/// Whole texts that give no answer. Their words are no fillers, because "alergia não investigada" is an allergy.
const NO_ANSWERS: &str = "nao perguntado,nao foi perguntado,nao questionado,nao avaliado,nao verificado,nao preenchido,\
                          nao respondeu,nao respondido,nao se aplica,sem informacao,sem informacoes,sem resposta,not asked";
/// Before "não sabe", these say that only the substance is unknown.
const AFFIRMATIONS: &str = "tem tenho teve tive possui possuo sou refere relata alergico alergica";
/// People who may answer for the patient. They are not fillers, because "mãe não tem" says nothing of the patient.
const INFORMANTS: &str = "mae pai responsavel acompanhante familiar genitora";
/// Prefixes of words about an allergy, and of words about the speciality. APLV is the allergy to cow's milk.
const ALLERGY_PREFIXES: [&str; 5] = ["alerg", "allerg", "anafil", "anaphyl", "aplv"];
const SPECIALITY_PREFIXES: [&str; 4] = ["alergo", "alergist", "allergo", "allergist"];
/// Stems that mark an allergy title, at the start of a word or inside one, as in a database's `TEMALERGIA`.
const IN_TITLES: [&str; 7] = ["alerg", "allerg", "anafil", "anaphyl", "hipersensib", "intoleran", "reacao"];

fn is_among(words: &str, word: &str) -> bool {
    words.split(' ').any(|known| known == word)
}

/// "Nega alergias" and "não perguntado" name no allergy. "Nega, exceto dipirona" and "tem, não sabe a quê" do.
pub fn denies_allergy(text: &str) -> bool {
    let repeats_question = text.contains(['?', ':']);
    let text = comparison_key_or_symbols(text);
    let text = match text.split_once(' ') {
        Some((who, said)) if is_among(INFORMANTS, who) && said.split(' ').next() == Some("nega") => said,
        _ => text.as_str(),
    };
    let has_denial = text.split(' ').any(|word| is_among(DENIALS, word));
    let affirms = !repeats_question
        && (text.contains("nao sabe") || text.contains("nao sei"))
        && text.split(' ').take_while(|word| !is_among(DENIALS, word)).any(|word| is_among(AFFIRMATIONS, word));
    let has_only_denials = || text.split(' ').all(|word| is_among(DENIALS, word) || is_among(DENIAL_FILLERS, word));
    text.is_empty()
        || NO_ANSWERS.split(',').any(|known| known == text)
        || (has_denial && !affirms && has_only_denials())
}

/// Whether a sentence of a free text speaks of an allergy, and does not deny it.
pub fn mentions_allergy(text: &str) -> bool {
    // Most cells have none of these pairs, and need no closer look.
    let is_pair = |pair: &[u8]| [b"rg", b"af", b"ax", b"pl"].iter().any(|known| pair.eq_ignore_ascii_case(*known));
    let may = text.as_bytes().windows(2).any(is_pair);
    let begins = |starts: &[&str], word: &str| starts.iter().any(|start| word.starts_with(start));
    let mentions = |sentence: &str| {
        comparison_key(sentence).split(' ').any(|it| begins(&ALLERGY_PREFIXES, it) && !begins(&SPECIALITY_PREFIXES, it))
    };
    may && text.split(['.', ';', '\n']).any(|sentence| mentions(sentence) && !denies_allergy(sentence))
}

/// Whether a title speaks of allergies or reactions.
pub fn is_allergy_title(title: &str) -> bool {
    let title = comparison_key(title);
    IN_TITLES.iter().any(|part| title.contains(part)) || is_reaction_title(&title)
}

/// Whether the key of a title speaks of adverse drug reactions, which charts abbreviate as RAM.
pub fn is_reaction_title(title: &str) -> bool {
    is_among(title, "ram") || title.contains("reacoes advers")
}

/// "RAM: dipirona" in a free text. Alone, the word may be a name or a telephone extension.
pub fn mentions_reaction(text: &str) -> bool {
    text.match_indices("RAM:").any(|(at, _)| {
        let (before, rest) = text.split_at(at);
        !before.ends_with(char::is_alphabetic) && !denies_allergy(rest.split(['.', ';', '\n']).next().unwrap_or(rest))
    })
}

/// Whether a value under this title may name an allergy.
pub fn may_name_allergy(title: &str, value: &str) -> bool {
    (!title.is_empty() && is_allergy_title(title) && !denies_allergy(value))
        || mentions_allergy(value)
        || mentions_reaction(value)
}

/// Whether a value under this title may name a medicine that the patient takes.
pub fn may_name_medicine(title: &str, value: &str) -> bool {
    let title = comparison_key(title);
    ["medicam", "medicac", "medicat", "remedio"].iter().any(|part| title.contains(part)) && !denies_allergy(value)
}
