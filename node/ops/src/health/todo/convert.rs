//! Words the findings for one reader: it joins equal items, notes acceptances, and sorts. It judges nothing.

use super::access::ROUTER_USER;
use super::duties::{CERTIFICATES_EXPIRED, UNREADY_BROWSER};
use super::table::kind_named;
use crate::signals::finding::{FindingKind, MailRule, Resolution, Urgency, may_accept};
use plantao_messages::Lang;
use plantao_node_clinic::pipeline::{Error, Requests};
use plantao_node_rules::ops::todo::todo_resolutions;
use plantao_proto::admin::v1::{TodoItem, Warning};
use plantao_text::Phrase;

/// One entry of the list.
pub(crate) struct TodoEntry {
    pub(crate) wire: TodoItem,
    pub(crate) kind: &'static FindingKind,
    /// The nodes that the item is about, even if its sentence names them.
    pub(super) about: Vec<String>,
}

/// Returns the list without symptoms, and with the most urgent item first.
pub(super) fn todo_entries(lang: Lang, findings: &[Warning], requests: &Requests) -> Result<Vec<TodoEntry>, Error> {
    let mut entries: Vec<TodoEntry> = Vec::new();
    for finding in &Warning::without_symptoms(findings) {
        let new = TodoEntry::new(lang, finding);
        match entries.iter_mut().find(|known| (&known.wire.id, &known.wire.what) == (&new.wire.id, &new.wire.what)) {
            Some(known) => {
                known.wire.nodes.extend(new.wire.nodes);
                known.about.extend(new.about);
            }
            None => entries.push(new),
        }
    }
    let now = requests.consensus().cluster_time();
    for remark in todo_resolutions(requests.view())? {
        let Some((reason, until)) = remark.acceptance(now) else { continue };
        for item in entries.iter_mut().filter(|item| item.wire.id == remark.id && item.wire.may_accept) {
            (item.wire.accepted_because, item.wire.accepted_until_ms) = (reason.to_owned(), until.millis());
        }
    }
    let ids = Vec::from_iter(entries.iter().map(|item| item.wire.id.clone()));
    // Items of one id stand together.
    entries.sort_by_cached_key(|TodoEntry { wire, .. }| {
        (wire.accepted_until_ms != 0, wire.urgency, ids.iter().position(|id| *id == wire.id))
    });
    Ok(entries)
}

impl TodoEntry {
    fn new(lang: Lang, finding: &Warning) -> Self {
        let kind = kind_named(&finding.case);
        let urgency = if finding.urgency() == Urgency::Unspecified { Urgency::Today } else { finding.urgency() };
        let wire = TodoItem {
            id: finding.id.clone(),
            urgency: urgency.into(),
            nodes: Vec::from_iter(finding.node_name().map(str::to_owned)),
            what: lang.say(finding.problem()),
            remedy: lang.say(finding.fix()),
            code: finding.code,
            may_accept: may_accept(kind, urgency),
            may_tick: kind.settle == Resolution::Tick,
            kind: kind.short_name(),
            is_fault: !finding.is_task,
            ..TodoItem::default()
        };
        let about = Vec::from_iter((finding.node_id != 0).then(|| finding.subject.clone()));
        Self { wire, kind, about }
    }

    /// Whether somebody still has to deal with the item.
    pub(crate) fn is_open(&self) -> bool {
        self.wire.accepted_until_ms == 0 && self.wire.urgency() != Urgency::Limit
    }

    /// Returns the item's heading, and what is wrong where.
    pub(crate) fn heading_and_details(&self) -> (String, String) {
        let heading = match self.wire.urgency() {
            _ if self.wire.accepted_until_ms != 0 => Phrase("todo-accepted"),
            Urgency::Stopped => Phrase("todo-stopped"),
            Urgency::Unconfirmed => Phrase("todo-unconfirmed"),
            Urgency::Today | Urgency::Unspecified => Phrase("todo-today"),
            Urgency::Soon => Phrase("todo-soon"),
            Urgency::Risk => Phrase("todo-risk"),
            Urgency::Limit => Phrase("todo-limit"),
        };
        let place = if self.wire.nodes.is_empty() { String::new() } else { self.wire.nodes.join(", ") + ": " };
        (Lang::PtBr.say(heading), place + &self.wire.what)
    }

    /// No e-mail repeats an item that names a member of staff.
    pub(super) fn names_a_person(&self) -> bool {
        [UNREADY_BROWSER.name, ROUTER_USER.name].contains(&self.kind.name)
    }

    pub(super) fn is_about_a_certificate(&self) -> bool {
        let is_deadline =
            ["deadline-certificate", "deadline-lease"].iter().any(|start| self.wire.id.starts_with(start));
        is_deadline || self.kind.name == CERTIFICATES_EXPIRED.name || self.kind.check.starts_with("D07")
    }

    /// Whether the daily reminder names this item. A known risk waits for the monthly report instead.
    pub(crate) fn needs_reminder(&self) -> bool {
        self.kind.mail == MailRule::Reminded
            && self.is_open()
            && matches!(self.wire.urgency(), Urgency::Today | Urgency::Soon)
    }
}
