//! Warns that a command's result may be incomplete, because an unreachable unit may hold work that would change it.

use crate::session::Session;
use crate::time::rfc3339_if_set;
use plantao_fhir::readable::gap_sentences;
use plantao_json::{Object, object};
use plantao_proto::public::v1::{Gap, GapKind};
use plantao_text::Phrase;

/// Warns that a count, a list or a report may be incomplete.
pub(crate) fn warn_of_data_gaps(session: &Session, gaps: &[Gap]) {
    warn_of_gap_consequence(session, gaps, Phrase("cli-may-be-incomplete"));
}

/// `consequence` says what the gaps mean for this answer.
pub(crate) fn warn_of_gap_consequence(session: &Session, gaps: &[Gap], consequence: Phrase) {
    let lang = session.out.lang;
    let sentences = gap_sentences(lang, gaps, &|ms| session.zone.format_minute(ms, lang));
    if !sentences.is_empty() {
        session.print_hint(&format!("{} {}", lang.localize(consequence), sentences.join(" ")));
    }
}

/// Returns the JSON key `gaps`, with the kind of each gap.
pub(crate) fn gap_kinds_json(gaps: &[Gap]) -> Object {
    let kinds = gaps.iter().map(|gap| gap.kind().as_str_name().trim_start_matches("GAP_KIND_").to_lowercase());
    object! { gaps: Vec<String> = kinds.collect() }
}

/// Returns the JSON key `dropped_trail`, with the stretches of the audit trail that `gaps` name.
pub(crate) fn dropped_trail_json(gaps: &[Gap]) -> Object {
    let stretch = |gap: &Gap| {
        object! { since: Option<String> = rfc3339_if_set(gap.since_ms), until: Option<String> = rfc3339_if_set(gap.until_ms) }
    };
    let stretches = gaps.iter().filter(|gap| gap.kind() == GapKind::DroppedTrail).map(stretch);
    object! { dropped_trail: Vec<Object> = stretches.collect() }
}

/// Fetches the gaps for a response that does not include them. The command has already succeeded, so errors are ignored.
pub(crate) async fn fetch_data_gaps(session: &Session) -> Vec<Gap> {
    let Ok(calls) = session.cluster() else { return Vec::new() };
    calls.client().get_condition(Default::default()).await.unwrap_or_default().gaps
}
