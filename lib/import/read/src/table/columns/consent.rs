//! Recognises a column that holds a consent to photographs, and reads its answers.

use crate::fault::Fault;
use crate::item::ConsentAnswer::{self, Doubtful, Given, Withdrawn};
use crate::outline::TableKind;
use crate::values;
use crate::values::comparison_key;
use plantao_import_words::titles;
use plantao_import_words::titles::ColumnDetail;

// These lists hold prefixes of the words in a title. A trailing full stop makes a prefix match a whole word.
const PHOTOGRAPHS: &str = "foto. fotos. fotograf imagem. imagens. photo. photos. photograph image. images. picture";

const PERMISSIONS: &str = "autoriz consent direito permi pode. podemos. aceit concord liber termo uso. divulg cessao. \
                           authori allow right. rights. release agree";

const NEGATIONS: &str = "nao. sem. recus proib nega. negou. negad restri bloque revog veta veto. oposi opoe. desautoriz \
                         not. refus deny. denie opt. optout. prohib forbid revok withdr";

const DATE_WORDS: &str = "data. date. dt. validade.";

/// With one of these words, a column counts photographs, gives their location, or is about examinations.
const OTHER_SUBJECTS: &str = "qtd quant numero. total. count. id. url. link. arquivo caminho. file path. exame laudo";

/// Decides how to read a column whose title is unknown but about photographs. `values` are the column's first values.
pub(crate) fn classify_photo_column(title: &str, values: &[String], kind: TableKind) -> Option<ColumnDetail> {
    let title = comparison_key(&titles::without_camel_case(title));
    let words: Vec<String> = title.split(' ').map(|word| format!("{word}.")).collect();
    let has = |starts: &str| starts.split(' ').any(|start| words.iter().any(|word| word.starts_with(start)));
    // Databases write "AUTORIZAFOTO".
    let is_joined = ["foto", "fotos", "imagem", "imagens"].iter().any(|end| title.ends_with(end));
    if !has(PHOTOGRAPHS) && !is_joined {
        return None;
    }
    // "no" negates only at the start of a title. Elsewhere it is the Portuguese word for "in the".
    let is_negated = has(NEGATIONS) || title.starts_with("no ") || (is_joined && title.starts_with("nao"));
    if has(PERMISSIONS) && is_negated {
        return Some(ColumnDetail::Negated);
    }
    if has(PERMISSIONS) {
        return (!has(DATE_WORDS)).then_some(ColumnDetail::Unknown);
    }
    // In a row of a visit, "Fotos: não" says that none were taken.
    if kind != TableKind::Patients || has(OTHER_SUBJECTS) {
        return None;
    }
    let answers =
        values.iter().filter(|it| parse_consent_answer(&comparison_key(it)) != Doubtful(Fault::ConsentUnclear));
    let has_answers = !has(DATE_WORDS) && answers.count() * 2 >= values.len();
    if is_negated { Some(ColumnDetail::Negated) } else { has_answers.then_some(ColumnDetail::Weak) }
}

pub(crate) fn parse_consent_answer(words: &str) -> ConsentAnswer {
    match (values::parse_flag(words), words) {
        (Some(true), _) | (_, "autorizado" | "autorizada" | "autoriza" | "autorizo" | "assinado" | "aceito") => Given,
        (_, "revogado" | "revogada" | "revogou" | "retirado" | "revoked" | "withdrawn") => Withdrawn,
        (Some(false), _) | (_, "nao autoriza" | "nao autorizado" | "recusado" | "recusou" | "negado") => {
            Doubtful(Fault::ConsentRefused)
        }
        _ => Doubtful(Fault::ConsentUnclear),
    }
}
