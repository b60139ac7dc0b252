//! Outboxes as tables and as JSON. The functions are pure, and golden files cover them.

use crate::output::json::text_or_null;
use crate::output::{Cell, Report, Table, Tone};
use crate::session::ids;
use crate::time::{self, Zone};
use plantao_json::{Object, object};
use plantao_messages::{Lang, format_size, say};
use plantao_proto::admin::v1::{GetOutboxResponse, MirrorState, OutboxEntry, OutboxState};
use plantao_text::Phrase;

pub(super) struct OutboxFormatter<'a> {
    pub(super) lang: Lang,
    pub(super) zone: &'a Zone,
    /// The table has a row for each request instead of each node.
    pub(super) entries: bool,
}

impl OutboxFormatter<'_> {
    /// `silent` has each address without an answer, and why.
    pub(super) fn report(&self, outboxes: &[GetOutboxResponse], silent: &[(String, String)]) -> Report {
        let lang = self.lang;
        let mut table = if self.entries { self.entry_table(outboxes) } else { self.node_table(outboxes) };
        table.footer.extend(outboxes.iter().flat_map(|outbox| self.advice_lines(outbox)));
        for (address, why) in silent {
            table.footer.push(say!(lang, "outbox-no-answer", address, why));
        }
        // A node that is cut off may still have items that are closed, or lack new ones.
        let best = outboxes.iter().min_by_key(|outbox| outbox.cut_off_since_ms != 0);
        let open = best.map_or(0, |outbox| outbox.pending.len());
        table.footer.extend((open > 0).then(|| say!(lang, "outbox-open-items", count = open)));
        let silent: Vec<Object> =
            silent.iter().map(|(address, why)| object! { address: &str = address, why: &str = why }).collect();
        let head = object! { open_pending: usize = open, silent: Vec<Object> = silent };
        Report::many("outbox", "nodes", outboxes.iter().map(to_json), table).with_head(head)
    }

    fn node_table(&self, outboxes: &[GetOutboxResponse]) -> Table {
        Table::of(outboxes)
            .left(Phrase("outbox-node"), |outbox| &outbox.node_name)
            .left(Phrase("unit"), |outbox| &outbox.unit)
            .left(Phrase("state"), |outbox| self.state_cell(outbox))
            .number(Phrase("outbox-changes"), |outbox| outbox.requests.to_string())
            .number(Phrase("outbox-files"), |outbox| outbox.files.to_string())
            .number(Phrase("size"), |outbox| format_size(self.lang, outbox.file_bytes))
            .left(Phrase("outbox-mirror"), |outbox| match outbox.mirror() {
                MirrorState::Unspecified => "–".into(),
                MirrorState::Whole => self.lang.localize(Phrase("state-up-to-date")).into(),
                MirrorState::Failing => Cell::phrase(self.lang, Phrase("failing"), Tone::Warn),
            })
            .wide_number(Phrase("outbox-sign-ins"), |outbox| outbox.sign_ins.to_string())
            .number(Phrase("outbox-held-files"), |outbox| outbox.held_files.to_string())
            .wide_if(outboxes.iter().all(|one| one.held_files == 0))
            .into()
    }

    fn entry_table(&self, outboxes: &[GetOutboxResponse]) -> Table {
        let lang = self.lang;
        let rows =
            Vec::from_iter(outboxes.iter().flat_map(|one| one.entries.iter().map(|entry| (&one.node_name, entry))));
        let footer = outboxes.iter().filter_map(|outbox| {
            let all: u64 =
                [outbox.requests, outbox.files, outbox.sign_ins, outbox.held_files].map(u64::from).iter().sum();
            let shown = outbox.entries.len();
            (all > shown as u64).then(|| say!(lang, "outbox-more-entries", node = outbox.node_name, shown))
        });
        Table::of(&rows)
            .left(Phrase("outbox-node"), |(node, _)| *node)
            .number(Phrase("sequence"), |(_, entry)| entry.position.to_string())
            .left(Phrase("outbox-made"), |(_, entry)| self.zone.format_minute(entry.made_ms, lang))
            .left(Phrase("action"), |(_, entry)| say!(lang, "outbox-key", key = entry.action))
            .number(Phrase("size"), |(_, entry)| format_size(lang, entry.bytes))
            .left(Phrase("state"), |(_, entry)| {
                lang.localize(if entry.held { Phrase("outbox-waits-for-person") } else { Phrase("outbox-waiting") })
            })
            .left(Phrase("request"), |(_, entry)| ids::format_id(&entry.request_id))
            .with_footer(footer)
    }

    fn state_cell(&self, outbox: &GetOutboxResponse) -> Cell {
        let (word, tone) = match outbox.state() {
            OutboxState::Unspecified | OutboxState::LevelTooLow => return "?".into(),
            OutboxState::Ready if has_provisional_work(outbox) => (Phrase("outbox-delivering-word"), Tone::Warn),
            OutboxState::Ready => (Phrase("outbox-ready"), Tone::Plain),
            OutboxState::Accepting => (Phrase("outbox-accepting-word"), Tone::Warn),
            OutboxState::TurnedOff => (Phrase("outbox-turned-off-word"), Tone::Plain),
            OutboxState::NoUnit => (Phrase("outbox-no-unit-word"), Tone::Plain),
            OutboxState::Sealed => (Phrase("outbox-sealed-word"), Tone::Plain),
            OutboxState::OldCopy => (Phrase("outbox-old-copy-word"), Tone::Bad),
            OutboxState::CutOffTooLong => (Phrase("outbox-cut-off-too-long-word"), Tone::Bad),
            OutboxState::Full => (Phrase("outbox-full-word"), Tone::Bad),
        };
        Cell::phrase(self.lang, word, tone)
    }

    /// Explains the node's state, and says what to do.
    fn advice_lines(&self, outbox: &GetOutboxResponse) -> impl Iterator<Item = String> {
        let (lang, node) = (self.lang, &outbox.node_name);
        let [since, until] = [outbox.cut_off_since_ms, outbox.until_ms].map(|ms| self.zone.format_minute(ms, lang));
        let state = match outbox.state() {
            OutboxState::Unspecified | OutboxState::LevelTooLow => None,
            OutboxState::Ready => has_provisional_work(outbox).then(|| say!(lang, "outbox-delivering", node)),
            OutboxState::Accepting if outbox.until_ms == 0 => {
                Some(say!(lang, "outbox-accepting-without-end", node, since))
            }
            OutboxState::Accepting => Some(say!(lang, "outbox-accepting", node, since, until)),
            OutboxState::TurnedOff => Some(say!(lang, "outbox-turned-off", node)),
            OutboxState::NoUnit => Some(say!(lang, "outbox-no-unit", node)),
            OutboxState::Sealed => Some(say!(lang, "outbox-sealed", node)),
            OutboxState::OldCopy => Some(say!(lang, "outbox-old-copy", node)),
            OutboxState::CutOffTooLong => Some(say!(lang, "outbox-cut-off-too-long", node, since)),
            OutboxState::Full => Some(say!(lang, "outbox-full", node)),
        };
        let mirror = (outbox.mirror() == MirrorState::Failing).then(|| say!(lang, "outbox-mirror-fails", node));
        state.into_iter().chain(mirror)
    }
}

fn has_provisional_work(outbox: &GetOutboxResponse) -> bool {
    outbox.requests > 0 || outbox.files > 0
}

fn to_json(outbox: &GetOutboxResponse) -> Object {
    let entry = |entry: &OutboxEntry| {
        object! {
            position: u32 = entry.position,
            request_id: String = ids::format_id(&entry.request_id),
            action: &str = &entry.action,
            made: Option<String> = time::rfc3339(entry.made_ms),
            bytes: u64 = entry.bytes,
            held: bool = entry.held,
        }
    };
    let state = match outbox.state() {
        OutboxState::Unspecified => "unknown".to_owned(),
        state => state.as_str_name().trim_start_matches("OUTBOX_STATE_").to_lowercase(),
    };
    let mirror = match outbox.mirror() {
        MirrorState::Unspecified => "none",
        MirrorState::Whole => "whole",
        MirrorState::Failing => "failing",
    };
    object! {
        node_id: u64 = outbox.node_id,
        name: &str = &outbox.node_name,
        unit: Option<String> = text_or_null(&outbox.unit),
        state: &str = &state,
        cut_off_since: Option<String> = time::rfc3339_if_set(outbox.cut_off_since_ms),
        until: Option<String> = time::rfc3339_if_set(outbox.until_ms),
        requests: u32 = outbox.requests,
        files: u32 = outbox.files,
        file_bytes: u64 = outbox.file_bytes,
        sign_ins: u32 = outbox.sign_ins,
        held_files: u32 = outbox.held_files,
        mirror: &str = mirror,
        entries: Vec<Object> = outbox.entries.iter().map(entry).collect(),
    }
}
