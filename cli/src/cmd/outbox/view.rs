//! How outboxes look: pure functions of messages, held by golden files.

use crate::cmd::image::text_or_null;
use crate::ids;
use crate::output::{Cell, Column, Items, Report, Table, Tone};
use crate::when::{self, Zone};
use plantao_proto::admin::v1::{GetOutboxResponse, MirrorState, OutboxEntry, OutboxState};
use plantao_text::outbox::{self as say, OutboxWord};
use plantao_text::{Lang, Word, reasons, size};
use serde_json::{Map, Value, json};

/// How outboxes are shown.
pub(super) struct Shown<'a> {
    pub(super) lang: Lang,
    pub(super) zone: &'a Zone,
    /// The table has a row for each request instead of each node.
    pub(super) entries: bool,
}

impl Shown<'_> {
    /// `silent` has each address without an answer, and why.
    pub(super) fn report(&self, outboxes: &[GetOutboxResponse], silent: &[(String, String)]) -> Report {
        let lang = self.lang;
        let mut table = if self.entries { self.entry_table(outboxes) } else { self.node_table(outboxes) };
        table.footer.extend(outboxes.iter().flat_map(|outbox| self.advice(outbox)));
        for (address, why) in silent {
            let why = if lang == Lang::PtBr { reasons::portuguese(why) } else { why.clone() };
            table.footer.push(say::no_answer(lang, address, why));
        }
        // A node that is cut off may still have items that are closed, or lack new ones.
        let best = outboxes.iter().min_by_key(|outbox| outbox.cut_off_since_ms != 0);
        let open = best.map_or(0, |outbox| outbox.pending.len());
        table.footer.extend((open > 0).then(|| say::open_items(lang, open)));
        let silent: Vec<Value> =
            silent.iter().map(|(address, why)| json!({ "address": address, "why": why })).collect();
        Report {
            kind: "outbox",
            head: Map::from_iter([("open_pending".to_owned(), open.into()), ("silent".to_owned(), silent.into())]),
            items: Items::Many("nodes", outboxes.iter().map(value).collect()),
            table,
        }
    }

    fn node_table(&self, outboxes: &[GetOutboxResponse]) -> Table {
        let row = |outbox: &GetOutboxResponse| {
            let mirror = match outbox.mirror() {
                MirrorState::Unspecified => "–".into(),
                MirrorState::Whole => OutboxWord::MirrorWhole.say(self.lang).into(),
                MirrorState::Failing => self.cell(OutboxWord::MirrorFailing, Tone::Warn),
            };
            vec![
                outbox.node_name.as_str().into(),
                outbox.unit.as_str().into(),
                self.state(outbox),
                outbox.requests.to_string().into(),
                outbox.files.to_string().into(),
                size(self.lang, outbox.file_bytes).into(),
                mirror,
                outbox.sign_ins.to_string().into(),
                outbox.held_files.to_string().into(),
            ]
        };
        let columns = vec![
            Column::of(OutboxWord::Node.into()),
            Column::of(Word::Unit),
            Column::of(Word::State),
            Column::number(OutboxWord::Changes.into()),
            Column::number(OutboxWord::Files.into()),
            Column::number(Word::Size),
            Column::of(OutboxWord::Mirror.into()),
            Column::number(OutboxWord::SignIns.into()).wide(),
            Column {
                wide: outboxes.iter().all(|one| one.held_files == 0),
                ..Column::number(OutboxWord::HeldFiles.into())
            },
        ];
        Table::new(columns, outboxes.iter().map(row).collect())
    }

    fn entry_table(&self, outboxes: &[GetOutboxResponse]) -> Table {
        let columns = vec![
            Column::of(OutboxWord::Node.into()),
            Column::number(Word::Sequence),
            Column::of(OutboxWord::Made.into()),
            Column::of(Word::Action),
            Column::number(Word::Size),
            Column::of(Word::State),
            Column::of(Word::Request),
        ];
        let mut table = Table::new(columns, Vec::new());
        for outbox in outboxes {
            table.rows.extend(outbox.entries.iter().map(|entry| self.entry_row(&outbox.node_name, entry)));
            let all = [outbox.requests, outbox.files, outbox.sign_ins, outbox.held_files].map(u64::from);
            if all.iter().sum::<u64>() > outbox.entries.len() as u64 {
                table.footer.push(say::more_entries(self.lang, &outbox.node_name, outbox.entries.len()));
            }
        }
        table
    }

    fn entry_row(&self, node: &str, entry: &OutboxEntry) -> Vec<Cell> {
        vec![
            node.into(),
            entry.position.to_string().into(),
            self.zone.minute(entry.made_ms, self.lang).into(),
            say::told(self.lang, &entry.action).into(),
            size(self.lang, entry.bytes).into(),
            if entry.held { OutboxWord::WaitsForPerson } else { OutboxWord::Waiting }.say(self.lang).into(),
            ids::text(&entry.request_id).into(),
        ]
    }

    fn state(&self, outbox: &GetOutboxResponse) -> Cell {
        match outbox.state() {
            OutboxState::Unspecified | OutboxState::LevelTooLow => "?".into(),
            OutboxState::Ready if has_work(outbox) => self.cell(OutboxWord::Delivering, Tone::Warn),
            OutboxState::Ready => self.cell(OutboxWord::Ready, Tone::Plain),
            OutboxState::Accepting => self.cell(OutboxWord::Accepting, Tone::Warn),
            OutboxState::TurnedOff => self.cell(OutboxWord::TurnedOff, Tone::Plain),
            OutboxState::NoUnit => self.cell(OutboxWord::NoUnit, Tone::Plain),
            OutboxState::Sealed => self.cell(OutboxWord::Sealed, Tone::Plain),
            OutboxState::OldCopy => self.cell(OutboxWord::OldCopy, Tone::Bad),
            OutboxState::CutOffTooLong => self.cell(OutboxWord::CutOffTooLong, Tone::Bad),
            OutboxState::Full => self.cell(OutboxWord::Full, Tone::Bad),
        }
    }

    /// Why the node is in its state, and what to do.
    fn advice(&self, outbox: &GetOutboxResponse) -> impl Iterator<Item = String> {
        let (lang, node) = (self.lang, &outbox.node_name);
        let since = self.zone.minute(outbox.cut_off_since_ms, lang);
        let state = match outbox.state() {
            OutboxState::Unspecified | OutboxState::LevelTooLow => None,
            OutboxState::Ready => has_work(outbox).then(|| say::delivering(lang, node)),
            OutboxState::Accepting if outbox.until_ms == 0 => Some(say::accepting_without_end(lang, node, since)),
            OutboxState::Accepting => Some(say::accepting(lang, node, since, self.zone.minute(outbox.until_ms, lang))),
            OutboxState::TurnedOff => Some(say::turned_off(lang, node)),
            OutboxState::NoUnit => Some(say::no_unit(lang, node)),
            OutboxState::Sealed => Some(say::sealed(lang, node)),
            OutboxState::OldCopy => Some(say::old_copy(lang, node)),
            OutboxState::CutOffTooLong => Some(say::cut_off_too_long(lang, node, since)),
            OutboxState::Full => Some(say::full(lang, node)),
        };
        state.into_iter().chain((outbox.mirror() == MirrorState::Failing).then(|| say::mirror_fails(lang, node)))
    }

    fn cell(&self, word: OutboxWord, tone: Tone) -> Cell {
        Cell { text: word.say(self.lang).to_owned(), tone }
    }
}

fn has_work(outbox: &GetOutboxResponse) -> bool {
    outbox.requests > 0 || outbox.files > 0
}

fn value(outbox: &GetOutboxResponse) -> Value {
    let entry = |entry: &OutboxEntry| {
        json!({
            "position": entry.position,
            "request_id": ids::text(&entry.request_id),
            "action": entry.action,
            "made": when::rfc3339(entry.made_ms),
            "bytes": entry.bytes,
            "held": entry.held,
        })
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
    json!({
        "node_id": outbox.node_id,
        "name": outbox.node_name,
        "unit": text_or_null(&outbox.unit),
        "state": state,
        "cut_off_since": when::rfc3339_if_set(outbox.cut_off_since_ms),
        "until": when::rfc3339_if_set(outbox.until_ms),
        "requests": outbox.requests,
        "files": outbox.files,
        "file_bytes": outbox.file_bytes,
        "sign_ins": outbox.sign_ins,
        "held_files": outbox.held_files,
        "mirror": mirror,
        "entries": outbox.entries.iter().map(entry).collect::<Vec<_>>(),
    })
}
