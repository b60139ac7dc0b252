//! Warns that a command's result may be incomplete, because an unreachable unit may hold work that would change it.

use crate::session::Session;
use plantao_client::readable::gap_sentences;
use plantao_message::Phrase;
use plantao_proto::public::v1::Gap;

/// Warns that a count, a list or a report may be incomplete.
pub(crate) fn advise(session: &Session, gaps: &[Gap]) {
    advise_with(session, gaps, Phrase("cli-may-be-incomplete"));
}

/// `consequence` says what the gaps mean for this answer.
pub(crate) fn advise_with(session: &Session, gaps: &[Gap], consequence: Phrase) {
    let lang = session.out.lang;
    let sentences = gap_sentences(lang, gaps, &|ms| session.zone.minute(ms, lang));
    if !sentences.is_empty() {
        session.advise(&format!("{} {}", lang.word(consequence), sentences.join(" ")));
    }
}

/// Fetches the gaps for a response that does not include them. The command has already succeeded, so errors are ignored.
pub(crate) async fn of_cluster(session: &Session) -> Vec<Gap> {
    let Ok(calls) = session.cluster() else { return Vec::new() };
    calls.client().get_condition(Default::default()).await.unwrap_or_default().gaps
}
