//! Fixed answers for golden files.

use super::import::{self, ImportCounts};
use super::view::OutboxFormatter;
use crate::golden::{SAMPLE_TIME_MS, id, zone};
use crate::output::Report;
use plantao_messages::Lang;
use plantao_proto::admin::v1::{GetOutboxResponse, MirrorState, OutboxEntry, OutboxState, PendingSummary};
use plantao_proto::public::v1::{RequestResult, ResultState};
use plantao_text::Phrase;

fn outboxes() -> Vec<GetOutboxResponse> {
    let entry = |position: u8, action: &str, bytes| OutboxEntry {
        position: position.into(),
        request_id: id(position),
        action: action.into(),
        made_ms: SAMPLE_TIME_MS + i64::from(position) * 60_000,
        bytes,
        held: false,
    };
    let centro = GetOutboxResponse {
        node_id: 1,
        node_name: "centro".into(),
        unit: "centro".into(),
        state: OutboxState::Ready.into(),
        pending: vec![PendingSummary::default()],
        ..GetOutboxResponse::default()
    };
    let jardins = GetOutboxResponse {
        node_id: 2,
        node_name: "jardins".into(),
        unit: "jardins".into(),
        state: OutboxState::Accepting.into(),
        cut_off_since_ms: SAMPLE_TIME_MS,
        until_ms: SAMPLE_TIME_MS + 72 * 3_600_000,
        requests: 2,
        files: 1,
        file_bytes: 1_936_540,
        entries: vec![entry(1, "register_patient", 412), entry(2, "book", 305), entry(3, "add_file", 1_936_540)],
        mirror: MirrorState::Failing.into(),
        ..GetOutboxResponse::default()
    };
    vec![centro, jardins]
}

pub(crate) fn node_list_report(lang: Lang) -> Report {
    let silent = [("10.0.0.3:7401".to_owned(), crate::golden::timeout_cause())];
    OutboxFormatter { lang, zone: &zone(), entries: false }.report(&outboxes(), &silent)
}

pub(crate) fn entry_list_report(lang: Lang) -> Report {
    OutboxFormatter { lang, zone: &zone(), entries: true }.report(&outboxes()[1..], &[])
}

pub(crate) fn sample_results_report(lang: Lang) -> Report {
    let result = |byte, state: ResultState| RequestResult {
        request_id: id(byte),
        state: state.into(),
        made_ms: SAMPLE_TIME_MS,
        decided_ms: SAMPLE_TIME_MS + 3_600_000,
        ..RequestResult::default()
    };
    let results = [
        RequestResult { version: 1, ..result(1, ResultState::Confirmed) },
        RequestResult { code: 1204, pending_id: id(2), ..result(2, ResultState::Pending) },
        RequestResult { decided_ms: 0, ..result(3, ResultState::Waiting) },
        RequestResult { request_id: id(4), ..RequestResult::default() },
    ];
    super::results::results_report(lang, &zone(), &results)
}

pub(crate) fn import_report(lang: Lang) -> Report {
    let damaged = (
        "outbox/0000000007-\u{1b}.request".into(),
        crate::golden::localized(Phrase("cli-damaged-or-belongs-to-another")),
    );
    import::import_report(
        lang,
        "centro",
        &ImportCounts { taken: 38, already_waiting: 0, already_delivered: 3, failures: vec![damaged] },
    )
}
