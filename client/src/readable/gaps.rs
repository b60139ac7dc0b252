//! The sentences for the gaps of an answer.

use plantao_proto::public::v1::{Gap, GapKind};
use plantao_text::{Lang, gaps};

/// One sentence for each gap. `moment` writes a time as the reader's clock shows it.
pub fn gap_sentences(lang: Lang, all: &[Gap], moment: &dyn Fn(i64) -> String) -> Vec<String> {
    let sentence = |gap: &Gap| match gap.kind() {
        GapKind::SilentUnit => gaps::silent_unit(lang, &gap.unit_name, moment(gap.since_ms)),
        GapKind::Undelivered => gaps::undelivered(lang, &gap.unit_name),
        GapKind::CutOff => gaps::cut_off(lang, moment(gap.since_ms)),
        GapKind::HeldImport => gaps::held_import(lang),
        GapKind::AwaitsClinician => gaps::awaits_clinician(lang),
        GapKind::Pending => gaps::pending(lang),
        GapKind::SameCpf => gaps::same_cpf(lang),
        GapKind::Duplicate => gaps::duplicate(lang),
        GapKind::Unindexed => gaps::unindexed(lang),
        GapKind::OwnUnit => gaps::own_unit(lang, &gap.unit_name),
        GapKind::Separated => gaps::separated(lang, moment(gap.since_ms)),
        GapKind::Unspecified => gaps::unknown(lang),
    };
    all.iter().map(sentence).collect()
}
