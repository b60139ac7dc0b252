//! Writes `docs/reference/errors.md` from the catalogue. After a change of a code, run
//! `PLANTAO_UPDATE_GOLDEN=1 cargo test -p plantao-messages --test errors`, then read the difference.
#![allow(clippy::unwrap_used, reason = "tests")]

use plantao_messages::codes::Code;
use plantao_messages::{Lang, codes};

const INTRODUCTION: &str = "\
# Error codes

> Generated from `lib/messages/*/code.ftl` by `lib/messages/tests/errors.rs`. Do not edit this page.

Every error, warning and event has a code of the form `PLT-nnnn`, which never changes its meaning.
`plantao explain PLT-1204` prints the explanation in a terminal.

| range | meaning | did the request change anything? |
|---|---|---|
| 1000 to 1999 | The cluster refused the request. Every node would do so, and the audit trail records the refusal. | no |
| 2000 to 2999 | This node cannot serve the request now. Another node or a later attempt may succeed. | no, except perhaps with 2104 |
| 3000 to 3999 | This node found a problem in its own data. | no |
| 9000 to 9999 | The CLI found the problem, before or after it contacted the cluster. | see the entry |

A gRPC error carries the number in the metadata key `plantao-code`, and the remedy in `plantao-help-bin`.
Its message is English. `plantao-text-bin` has it as ids and values for Plantão's own programs, and those ids may change.
With `plantao-outcome: not-done`, the failed write was not applied and never will be.
Without that key, its outcome is unknown (2104), so [retry with the same request id](../integrate/rules.md#retries).
";

fn reference_entry(code: Code) -> String {
    let why = |lang| code.cause(lang).unwrap_or_else(|| panic!("PLT-{} has no cause in {lang:?}", code.number));
    let mut text = format!("\n### PLT-{:04}: {}\n", code.number, code.description(Lang::En));
    let mut line = |name: &str, value: &str| text.push_str(&format!("- **{name}:** {value}\n"));
    line("Cause", why(Lang::En));
    line("What to do", code.remedy(Lang::En));
    if let Some(more) = code.details() {
        line("More", more);
    }
    line("Português", &format!("{} → {}", code.description(Lang::PtBr), code.remedy(Lang::PtBr)));
    line("Causa", why(Lang::PtBr));
    text
}

#[test]
fn error_reference_matches_the_catalogue() {
    let mut page = INTRODUCTION.to_owned();
    let sections = [
        (1_000, "Refused by the cluster"),
        (2_000, "Conditions of one node"),
        (3_000, "Problems in a node's data"),
        (9_000, "Errors of the CLI"),
    ];
    for (from, title) in sections {
        page.push_str(&format!("\n## {title}\n"));
        page.extend(codes::all_codes().filter(|code| (from..from + 1_000).contains(&code.number)).map(reference_entry));
    }
    plantao_tidy::assert_current("docs/reference/errors.md", &page);
}

#[test]
fn error_codes_are_sorted_and_have_a_remedy_in_both_languages() {
    assert!(codes::all_codes().is_sorted_by(|one, next| one.number < next.number));
    for (code, lang) in codes::all_codes().flat_map(|code| [(code, Lang::PtBr), (code, Lang::En)]) {
        let (what, fix) = (code.description(lang), code.remedy(lang));
        assert!(!what.is_empty() && !fix.is_empty() && !what.ends_with('.'), "{} {lang:?}", code.number);
    }
}
