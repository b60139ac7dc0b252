//! Explains the rejection of a request whose deadline is wrong because the client's clock is wrong.

use crate::pipeline::DeadlineAndNow;
use plantao_net::time::format_rfc3339;
use plantao_node_rules::Rejection;
use plantao_proto::public::v1;
use plantao_text::text;

/// Adds both times and the cluster's clock to the rejection. Nothing was done, so the client may retry with a new deadline.
pub(super) fn explain_wrong_clock(rejection: &Rejection, times: DeadlineAndNow, message: &mut v1::Rejection) {
    let [limit, now] = [times.not_after, times.now]
        .map(|time| format_rfc3339(time.millis()).unwrap_or_else(|| time.millis().to_string()));
    let text = text!("request-time-limit-and-clocks", rejection, limit, now);
    message.message = text.english();
    message.text = Some((&text).into());
    message.help =
        "nothing was done: set the clock of the computer that sent the request, then send it again".to_owned();
    message.clock_ms = times.now.millis();
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use crate::pipeline::WriteResult;
    use plantao_messages::Lang;
    use plantao_node_rules::{ClusterTime, Outcome};
    use plantao_proto::refusal::received_text;

    #[test]
    fn rejection_caused_by_a_wrong_clock_names_both_times() {
        let rejection_with = |times| {
            let written = WriteResult {
                outcome: Outcome::Rejected(Rejection::Expired),
                index: 7,
                wrong_clock: times,
                is_provisional: false,
            };
            match super::super::outcome_to_wire(written).unwrap().outcome.unwrap() {
                v1::write_outcome::Outcome::Rejection(rejection) => rejection,
                other => panic!("{other:?}"),
            }
        };
        let time = |ms| ClusterTime::from_millis(ms).unwrap();
        let named =
            rejection_with(Some(DeadlineAndNow { not_after: time(1_795_435_200_000), now: time(1_795_435_800_000) }));
        for part in ["2026-11-23T12:00:00Z", "2026-11-23T12:10:00Z", "clock"] {
            assert!(named.message.contains(part), "{}", named.message);
        }
        let translated = Lang::PtBr.say(received_text(named.text.as_ref(), &named.message));
        assert!(translated.contains("marcam 23/11/2026 12:10"), "{translated}");
        assert_eq!((named.code, named.clock_ms), (1101, 1_795_435_800_000));
        let plain = rejection_with(None);
        assert_eq!((plain.message, plain.clock_ms), (Rejection::Expired.to_string(), 0), "a copy may have been done");
    }
}
