//! Describes the gaps of a response: the reasons why it may be incomplete.

use plantao_messages::{Lang, say};
use plantao_proto::public::v1::{Gap, GapKind};

/// Returns one sentence for each gap. `format_time` formats a time in the reader's zone.
pub fn gap_sentences(lang: Lang, gaps: &[Gap], format_time: &dyn Fn(i64) -> String) -> Vec<String> {
    let sentence = |gap: &Gap| match gap.kind() {
        GapKind::SilentUnit => say!(lang, "gap-silent-unit", unit = gap.unit_name, since = format_time(gap.since_ms)),
        GapKind::Undelivered => say!(lang, "gap-undelivered", unit = gap.unit_name),
        GapKind::CutOff => say!(lang, "gap-cut-off", since = format_time(gap.since_ms)),
        GapKind::HeldImport => say!(lang, "gap-held-import"),
        GapKind::AwaitsClinician => say!(lang, "gap-awaits-clinician"),
        GapKind::UndoneAllergy => say!(lang, "gap-undone-allergy"),
        GapKind::Pending => say!(lang, "gap-pending"),
        GapKind::SameCpf => say!(lang, "gap-same-cpf"),
        GapKind::Duplicate => say!(lang, "gap-duplicate"),
        GapKind::Unindexed => say!(lang, "gap-unindexed"),
        GapKind::OwnUnit => say!(lang, "gap-own-unit", unit = gap.unit_name),
        GapKind::Separated => say!(lang, "gap-separated", since = format_time(gap.since_ms)),
        GapKind::DroppedTrail => {
            [dropped_trail_sentence(lang, gap, format_time), say!(lang, "gap-dropped-trail-remedy")].join(" ")
        }
        GapKind::Unspecified => say!(lang, "gap-unknown"),
    };
    gaps.iter().map(sentence).collect()
}

/// Names a dropped stretch of the audit trail without the operator's remedy, which a patient cannot use.
pub(crate) fn dropped_trail_sentence(lang: Lang, gap: &Gap, format_time: &dyn Fn(i64) -> String) -> String {
    say!(lang, "gap-dropped-trail", since = format_time(gap.since_ms), until = format_time(gap.until_ms))
}
