//! The list while it is collected: it joins equal items, notes acceptances, and sorts.

use plantao_message::Phrase;
pub(super) use plantao_proto::admin::v1::{TodoItem as Item, Urgency};
pub(super) use plantao_proto::imports::OPEN_QUESTIONS;
use plantao_text::warnings::{Kind, Mail};
use plantao_text::{Lang, todo as say};

pub(super) struct List {
    pub(super) lang: Lang,
    items: Vec<Item>,
}

impl List {
    pub(super) const fn new(lang: Lang) -> Self {
        Self { lang, items: Vec::new() }
    }

    /// `text` is a sentence of [`say::items`].
    pub(super) fn add(&mut self, id: impl Into<String>, urgency: Urgency, text: &str) -> &mut Item {
        let (what, remedy) = text.split_once('\n').unwrap_or((text, ""));
        self.add_parts(id.into(), urgency, what, remedy)
    }

    /// Gives the item, which may have been there already.
    pub(super) fn add_parts(&mut self, id: String, urgency: Urgency, what: &str, remedy: &str) -> &mut Item {
        let at = self.items.iter().position(|item| item.id == id && item.what == what).unwrap_or_else(|| {
            let (what, remedy, may_accept) = (what.to_owned(), remedy.to_owned(), urgency == Urgency::Risk);
            self.items.push(Item { id, urgency: urgency.into(), what, remedy, may_accept, ..Item::default() });
            self.items.len() - 1
        });
        &mut self.items[at]
    }

    pub(super) fn has(&self, id: &str) -> bool {
        self.items.iter().any(|item| item.id == id)
    }

    pub(super) fn accept(&mut self, id: &str, reason: &str, until_ms: i64) {
        for item in self.items.iter_mut().filter(|item| item.id == id && item.may_accept) {
            (item.accepted_because, item.accepted_until_ms) = (reason.to_owned(), until_ms);
        }
    }

    pub(super) fn sorted(mut self) -> Vec<Item> {
        let ids = Vec::from_iter(self.items.iter().map(|item| item.id.clone()));
        // Items of one id stand together.
        self.items.sort_by_cached_key(|item| {
            (item.accepted_until_ms != 0, item.urgency, ids.iter().position(|id| *id == item.id))
        });
        self.items
    }
}

/// Its urgency, and what is wrong where.
pub(crate) fn for_owner(item: &Item) -> (String, String) {
    let heading = match item.urgency() {
        _ if item.accepted_until_ms != 0 => Phrase("todo-accepted"),
        Urgency::Stopped => Phrase("todo-stopped"),
        Urgency::Unconfirmed => Phrase("todo-unconfirmed"),
        Urgency::Today | Urgency::Unspecified => Phrase("todo-today"),
        Urgency::Soon => Phrase("todo-soon"),
        Urgency::Risk => Phrase("todo-risk"),
    };
    let place = if item.nodes.is_empty() { String::new() } else { item.nodes.join(", ") + ": " };
    (Lang::PtBr.say(heading), place + &item.what)
}

pub(super) const OF_BROWSER: &str = "browser-";

/// No e-mail repeats an item that names a member of staff.
pub(super) fn names_a_person(item: &Item) -> bool {
    item.id.starts_with(OF_BROWSER) || item.id == say::ROUTER_USERS
}

/// A known risk waits for the monthly report, and a passing state needs no e-mail.
pub(crate) fn needs_reminder(item: &Item) -> bool {
    let is_told = match item.code {
        0 => ["silent-", "claim-", "emergencies", "incomplete", "manager-waits"]
            .iter()
            .any(|start| item.id.starts_with(start)),
        code => Kind::of_code(code).mail != Mail::Reminded,
    };
    !is_told
        && !names_a_person(item)
        && item.accepted_until_ms == 0
        && matches!(item.urgency(), Urgency::Today | Urgency::Soon)
}
