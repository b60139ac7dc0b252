//! `plantao outbox result`: the results of provisional requests. The exit code lets a script wait for the decision.

use crate::exit::Exit;
use crate::failure::Result;
use crate::output::json::text_or_null;
use crate::output::{Report, StateLabels, Table, Tone};
use crate::session::{Session, ids};
use crate::time::{self, Zone};
use plantao_client::Id;
use plantao_json::object;
use plantao_messages::{Lang, say};
use plantao_proto::public::v1::{RequestResult, ResultState};
use plantao_text::Phrase;

pub(super) async fn run(requests: &[Id], session: &Session) -> Result<Exit> {
    let results = session.cluster()?.accepting_provisional().request_results(requests).await?;
    session.out.print_report(&results_report(session.out.lang, &session.zone, &results))?;
    Ok(exit_code(&results))
}

/// A request that is still waiting takes precedence, so that a script can repeat the command until the exit code changes.
fn exit_code(results: &[RequestResult]) -> Exit {
    let ranked = [
        (ResultState::Waiting, Exit::Provisional),
        (ResultState::Unspecified, Exit::NotFound),
        (ResultState::Discarded, Exit::Refused),
        (ResultState::Refused, Exit::Refused),
        (ResultState::Pending, Exit::Degraded),
    ];
    let first = ranked.into_iter().find(|(state, _)| results.iter().any(|result| result.state() == *state));
    first.map_or(Exit::Done, |(_, exit)| exit)
}

/// The key in JSON, and the word and tone for people.
fn state_labels(result: &RequestResult) -> StateLabels {
    let (json_key, phrase, tone) = match result.state() {
        ResultState::Unspecified => ("unknown", Phrase("unknown"), Tone::Warn),
        ResultState::Waiting => ("waiting", Phrase("outbox-waiting"), Tone::Warn),
        ResultState::Confirmed => ("confirmed", Phrase("confirmed"), Tone::Good),
        ResultState::Pending => ("pending", Phrase("outbox-waits-for-person"), Tone::Warn),
        ResultState::Resolved => ("resolved", Phrase("outbox-resolved"), Tone::Good),
        ResultState::Discarded => ("discarded", Phrase("outbox-discarded"), Tone::Bad),
        ResultState::Refused => ("refused", Phrase("outbox-refused"), Tone::Bad),
    };
    StateLabels { json_key, phrase, tone }
}

pub(super) fn results_report(lang: Lang, zone: &Zone, results: &[RequestResult]) -> Report {
    let version = |result: &RequestResult| (result.state() == ResultState::Confirmed).then_some(result.version);
    let code = |result: &RequestResult| (result.code != 0).then(|| format!("PLT-{:04}", result.code));
    let item = |result: &RequestResult| {
        object! {
            request_id: String = ids::format_id(&result.request_id),
            state: &str = state_labels(result).json_key,
            version: Option<u32> = version(result),
            code: Option<String> = code(result),
            pending_id: Option<String> = text_or_null(&ids::format_id(&result.pending_id)),
            made: Option<String> = time::rfc3339_if_set(result.made_ms),
            decided: Option<String> = time::rfc3339_if_set(result.decided_ms),
        }
    };
    let has = |state: ResultState| results.iter().any(|result| result.state() == state);
    let see_item = has(ResultState::Pending).then(|| say!(lang, "outbox-see-item"));
    let unknown = has(ResultState::Unspecified).then(|| say!(lang, "outbox-unknown-request"));
    let table = Table::of(results)
        .left(Phrase("request"), |result| ids::format_id(&result.request_id))
        .left(Phrase("outcome"), |result| state_labels(result).cell(lang))
        .number(Phrase("version"), |result| version(result).map(|version| version.to_string()).unwrap_or_default())
        .left(Phrase("refusal"), |result| code(result).unwrap_or_default())
        .left(Phrase("outbox-made"), |result| zone.format_minute_if_set(result.made_ms, lang))
        .wide(Phrase("outbox-decided"), |result| zone.format_minute_if_set(result.decided_ms, lang))
        .left(Phrase("outbox-pending"), |result| ids::format_id(&result.pending_id))
        .wide_if(!has(ResultState::Pending))
        .with_footer(see_item.into_iter().chain(unknown));
    Report::many("outbox_result", "results", results.iter().map(item), table)
}

#[cfg(test)]
mod tests {
    use super::*;
    use ResultState::{Confirmed, Discarded, Pending, Resolved, Unspecified, Waiting};

    #[test]
    fn exit_code_is_0_only_if_every_request_took_effect() {
        let code = |states: &[ResultState]| {
            let result = |state: &ResultState| RequestResult { state: (*state).into(), ..RequestResult::default() };
            exit_code(&states.iter().map(result).collect::<Vec<_>>()).code()
        };
        assert_eq!(code(&[Confirmed, Resolved]), 0);
        assert_eq!(code(&[Confirmed, Pending]), 4);
        assert_eq!(code(&[Pending, Discarded]), 6);
        assert_eq!(code(&[Confirmed, Unspecified]), 7);
        assert_eq!(code(&[Discarded, Unspecified, Waiting]), 13);
    }
}
