//! Says that a silent unit could change what a command has answered.

use crate::session::Session;
use plantao_client::readable::gap_sentences;
use plantao_message::Phrase;
use plantao_proto::public::v1::Gap;

/// For a count, a list or a report.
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

/// For an answer that does not bring its own. The command has succeeded, so a failure here is none of it.
pub(crate) async fn of_cluster(session: &Session) -> Vec<Gap> {
    let Ok(calls) = session.cluster() else { return Vec::new() };
    calls.client().get_condition(Default::default()).await.unwrap_or_default().gaps
}
