//! A plan for people and programs: old and new side by side, then what is left and why, then the next command.

use super::PLAN_DIGITS;
use super::scope::ResolvedScope;
use crate::clinic::agenda::{BookingFormatter, author_name, slot_json};
use crate::clinic::audit::module_name;
use crate::exit::Exit;
use crate::output::json::text_or_null;
use crate::output::{Cell, Report, Table, Tone};
use crate::session::ids;
use crate::time;
use itertools::Itertools;
use plantao_client::services::RestorePlan;
use plantao_json::{Object, object};
use plantao_messages::{Lang, say};
use plantao_proto::public::v1::{Appointment, Module, RestoreAction, RestoreItem, RestoreObstacle};
use plantao_text::{Phrase, Text, text};
use std::collections::BTreeMap;

/// A plan, and the request that produced it.
#[derive(Debug)]
pub(super) struct UndoPlan {
    pub(super) scope: ResolvedScope,
    pub(super) plan: RestorePlan,
    /// The command that applies the plan, without its reason.
    pub(super) command: String,
}

/// The number of items of each kind.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub(super) struct ItemCounts {
    appointments: u64,
    patients: u64,
    records: u64,
}

impl ItemCounts {
    pub(super) fn add(&mut self, module: Module, count: u64) {
        match module {
            Module::Agenda => self.appointments += count,
            Module::Patients => self.patients += count,
            Module::Records => self.records += count,
            _ => {}
        }
    }

    /// Returns a text such as "357 appointments, 3 patients and 1 record".
    fn describe(self) -> Text {
        let counted = [
            (self.appointments > 0).then(|| text!("undo-appointments", count = self.appointments)),
            (self.patients > 0).then(|| text!("undo-patients", count = self.patients)),
            (self.records > 0).then(|| text!("undo-records", count = self.records)),
        ];
        let mut first = Vec::from_iter(counted.into_iter().flatten());
        match first.pop() {
            None => text!("undo-nothing"),
            Some(only) if first.is_empty() => only,
            Some(last) => text!("cli-both", one = first, other = last),
        }
    }
}

impl UndoPlan {
    /// Succeeds if the whole scope is restored. Items that were created later always stay, and do not count as failures.
    pub(super) fn exit_code(&self) -> Exit {
        let stays = |item: &RestoreItem| item.obstacle() == RestoreObstacle::MadeSince;
        let is_complete = self.plan.items.iter().all(stays) && self.plan.summary.denied.is_empty();
        if is_complete { Exit::Done } else { Exit::Partial }
    }

    fn digest(&self) -> String {
        ids::hex(&self.plan.summary.plan_digest)
    }

    fn will_be_restored(item: &&RestoreItem) -> bool {
        item.action() != RestoreAction::Leave
    }

    /// The report of `undo plan`.
    pub(super) fn plan_report(&self, formatter: &BookingFormatter<'_>) -> Report {
        let mut footer = self.describe_planned_changes(formatter.lang);
        if self.plan.items.iter().any(|item| Self::will_be_restored(&item)) {
            let digest = self.digest();
            let command = format!("{} --plan {}", self.command, digest.get(..PLAN_DIGITS).unwrap_or(&digest));
            footer.push(say!(formatter.lang, "undo-next", command));
        }
        self.report("restore_plan", None, formatter, footer)
    }

    /// The table before a confirmation: the whole plan, or only its summary.
    pub(super) fn confirmation_table(&self, formatter: &BookingFormatter<'_>, whole: bool) -> Table {
        let footer = self.describe_planned_changes(formatter.lang);
        if whole { self.items_table(formatter).with_footer(footer) } else { self.summary_table(formatter.lang, footer) }
    }

    /// The report of `undo apply`.
    pub(super) fn done_report(&self, formatter: &BookingFormatter<'_>, done: ItemCounts) -> Report {
        let lang = formatter.lang;
        let is_nothing_left = self.plan.items.is_empty() && self.plan.summary.denied.is_empty();
        let mut footer = Vec::new();
        if done == ItemCounts::default() && is_nothing_left {
            footer.push(say!(lang, "undo-nothing-to-do"));
        } else {
            footer.push(say!(lang, "undo-returned", what = done.describe()));
            footer.extend(is_nothing_left.then(|| say!(lang, "undo-nothing-left")));
        }
        let again = self.plan.summary.returns + self.plan.summary.cancels;
        if again > 0 {
            footer.push(say!(lang, "undo-try-again", count = again));
        }
        footer.extend(self.general_obstacles(lang));
        self.report("restore", Some(done), formatter, footer)
    }

    fn describe_planned_changes(&self, lang: Lang) -> Vec<String> {
        let mut back = ItemCounts::default();
        for item in self.plan.items.iter().filter(|item| item.action() == RestoreAction::Return) {
            back.add(item.module(), 1);
        }
        let summary = &self.plan.summary;
        let lines = [
            (back != ItemCounts::default()).then_some(text!("undo-would-return", what = back.describe())),
            (summary.cancels > 0).then_some(text!("undo-would-cancel", count = summary.cancels)),
            (summary.returns + summary.cancels == 0).then_some(text!("undo-nothing-to-do")),
            (summary.left > 0).then_some(text!("undo-stays", count = summary.left)),
        ];
        lines.into_iter().flatten().map(|say| lang.say(say)).chain(self.general_obstacles(lang)).collect()
    }

    /// Lists the obstacles that concern the caller or the cluster rather than a single item.
    fn general_obstacles(&self, lang: Lang) -> Vec<String> {
        let summary = &self.plan.summary;
        let mut by_roles: BTreeMap<Vec<String>, ItemCounts> = BTreeMap::new();
        for denied in &summary.denied {
            by_roles.entry(denied.roles.clone()).or_default().add(denied.module(), denied.count);
        }
        let denials = by_roles.into_iter().map(|(roles, what)| {
            let roles = roles.into_iter().reduce(|one, other| say!(lang, "cli-either", one, other));
            say!(lang, "undo-denied", what = what.describe(), roles)
        });
        let merges =
            self.scope.merges.iter().map(|(duplicate, main)| say!(lang, "cli-undo-keeps-merge", duplicate, main));
        denials.chain(merges).collect()
    }

    /// Returns the title: the time that is restored, in the time zone in which it was parsed.
    fn title(&self, lang: Lang) -> String {
        let ResolvedScope { zone, at_ms, .. } = &self.scope;
        let at = format!("{}, {}", zone.format_minute(*at_ms, lang), zone.name_with_abbreviation(*at_ms));
        say!(lang, "undo-title", at)
    }

    /// The table of a plan without items. It still shows the time, because a wrong time zone is one reason to find nothing.
    fn summary_table(&self, lang: Lang, footer: Vec<String>) -> Table {
        Table { pairs: true, footer: [vec![self.title(lang)], footer].concat(), ..Table::default() }
    }

    fn report(
        &self,
        kind: &'static str,
        done: Option<ItemCounts>,
        formatter: &BookingFormatter<'_>,
        footer: Vec<String>,
    ) -> Report {
        let summary = &self.plan.summary;
        let restored = done.map(|ItemCounts { appointments, patients, records }| {
            object! { appointments: u64 = appointments, patients: u64 = patients, records: u64 = records }
        });
        let denied = summary.denied.iter().map(|denied| {
            object! {
                module: &str = module_name(denied.module()),
                count: u64 = denied.count,
                roles: &[String] = &denied.roles,
            }
        });
        let head = object! {
            at: Option<String> = time::rfc3339(self.scope.at_ms),
            zone: &str = self.scope.zone.name(),
            returns: u64 = summary.returns,
            cancels: u64 = summary.cancels,
            left: u64 = summary.left,
            denied: Vec<Object> = denied.collect(),
            plan: String = self.digest(),
            level_needed: Option<u32> = (summary.level_needed > 0).then_some(summary.level_needed),
            ..restored.map(|counts| object! { restored: Object = counts }),
        };
        let table = match self.plan.items.as_slice() {
            [] => self.summary_table(formatter.lang, footer),
            _ => self.items_table(formatter).with_footer(footer),
        };
        Report::many(kind, "items", self.plan.items.iter().map(to_json), table)
            .with_head(head)
            .read_at(summary.as_of.as_ref())
    }

    /// Lists the items to restore first, then the items that stay.
    fn items_table(&self, formatter: &BookingFormatter<'_>) -> Table {
        // A patient whose own data is restored is shown under the earlier name, because the name may be what was overwritten.
        let own = self.plan.items.iter().filter(|item| !item.patient_name_then.is_empty());
        let names: BTreeMap<&[u8], &str> =
            own.map(|item| (item.patient_id.as_ref(), item.patient_name_then.as_str())).collect();
        let items = Vec::from_iter(self.plan.items.iter().sorted_by_key(|item| !Self::will_be_restored(item)));
        let table = Table::of(&items)
            .left(Phrase("what"), |item| item_subject(formatter, item))
            .left(Phrase("patient"), |item| names.get(item.patient_id.as_ref()).copied().unwrap_or(&item.patient_name))
            .left(Phrase("now"), |item| current_state(formatter, item))
            .left(Phrase("then"), |item| restored_state(formatter, item))
            .wide(Phrase("at"), |item| formatter.unit_time(&item.unit_id, item.changed_ms))
            .wide(Phrase("author"), |item| author_name(&item.changed_by, &item.changed_by_id))
            .wide(Phrase("id"), |item| ids::format_id(&item.id));
        Table::from(table).with_title(self.title(formatter.lang))
    }
}

fn item_subject(formatter: &BookingFormatter<'_>, item: &RestoreItem) -> String {
    let word = |word| formatter.lang.localize(word).to_owned();
    match item.module() {
        Module::Agenda => word(Phrase("appointment")),
        Module::Records => {
            let at = formatter.unit_time(&item.unit_id, item.authored_ms);
            format!("{} {} {at}", word(Phrase("record")), item.record_kind)
        }
        _ => word(Phrase("patient")),
    }
}

fn current_state(formatter: &BookingFormatter<'_>, item: &RestoreItem) -> String {
    match (&item.now, item.module()) {
        (Some(now), _) if !has_same_slot_and_state(item) => format_booking(formatter, now, item.then.as_ref()),
        (None, Module::Patients) if item.patient_name != item.patient_name_then => item.patient_name.clone(),
        _ => say!(formatter.lang, "undo-version", version = item.seen_version),
    }
}

/// Returns an item's state after the restore.
fn restored_state(formatter: &BookingFormatter<'_>, item: &RestoreItem) -> Cell {
    let lang = formatter.lang;
    match item.action() {
        RestoreAction::Cancel => say!(lang, "undo-will-be-cancelled").into(),
        RestoreAction::Leave | RestoreAction::Unspecified => {
            let is_expected = item.obstacle() == RestoreObstacle::MadeSince;
            Cell::new(lang.say(obstacle_phrase(item)), if is_expected { Tone::Plain } else { Tone::Warn })
        }
        RestoreAction::Return => Cell::from(match (&item.then, item.module()) {
            (Some(then), _) if !has_same_slot_and_state(item) => format_booking(formatter, then, item.now.as_ref()),
            (None, Module::Patients) if item.patient_name != item.patient_name_then => item.patient_name_then.clone(),
            _ => say!(lang, "undo-as-in-version", version = item.to_version),
        }),
    }
}

/// Whether only the service or the confirmation differs, which a plan does not show.
fn has_same_slot_and_state(item: &RestoreItem) -> bool {
    item.now.as_ref().map(slot_json) == item.then.as_ref().map(slot_json)
}

/// Formats a booking as `23/12/2026 09:00 (-03) agendado`, with the professional and the room if they differ in `other`.
fn format_booking(formatter: &BookingFormatter<'_>, booking: &Appointment, other: Option<&Appointment>) -> String {
    let slot = booking.slot.clone().unwrap_or_default();
    let other_slot = other.and_then(|other| other.slot.clone()).unwrap_or_else(|| slot.clone());
    let start = formatter.unit_time(&slot.unit_id, slot.start_ms);
    let mut text = format!("{start} {}", formatter.state_cell(booking).text);
    for (mine, others) in [(&slot.practitioner_id, &other_slot.practitioner_id), (&slot.room_id, &other_slot.room_id)] {
        if mine != others {
            text.push_str(&format!(" · {}", formatter.names.name_or_id(mine)));
        }
    }
    text
}

fn obstacle_phrase(item: &RestoreItem) -> Phrase {
    match item.obstacle() {
        RestoreObstacle::Unspecified => Phrase("undo-stays-unknown"),
        RestoreObstacle::ChangedLater => Phrase("undo-stays-changed-later"),
        RestoreObstacle::MadeSince => Phrase("undo-stays-made-since"),
        RestoreObstacle::SlotTaken => Phrase("undo-stays-slot-taken"),
        RestoreObstacle::WaitsForAnother => Phrase("undo-stays-waits-for-another"),
        RestoreObstacle::CircleTooLarge => Phrase("undo-stays-circle-too-large"),
        RestoreObstacle::DuplicatePatient => Phrase("undo-stays-duplicate-patient"),
        RestoreObstacle::Retired => Phrase("undo-stays-retired"),
        RestoreObstacle::NotKept => Phrase("undo-stays-not-kept"),
    }
}

fn to_json(item: &RestoreItem) -> Object {
    let action = match item.action() {
        RestoreAction::Return => "return",
        RestoreAction::Cancel => "cancel",
        RestoreAction::Leave | RestoreAction::Unspecified => "leave",
    };
    let obstacle = item.obstacle().as_str_name().trim_start_matches("RESTORE_OBSTACLE_").to_lowercase();
    object! {
        module: &str = module_name(item.module()),
        id: String = ids::format_id(&item.id),
        patient_id: String = ids::format_id(&item.patient_id),
        patient_name: &str = &item.patient_name,
        patient_name_then: Option<String> = text_or_null(&item.patient_name_then),
        unit_id: String = ids::format_id(&item.unit_id),
        action: &str = action,
        obstacle: Option<String> = (item.obstacle() != RestoreObstacle::Unspecified).then_some(obstacle),
        holder_appointment_id: Option<String> = text_or_null(&ids::format_id(&item.holder_appointment_id)),
        version: u32 = item.seen_version,
        to_version: Option<u32> = (item.to_version > 0).then_some(item.to_version),
        now: Option<Object> = item.now.as_ref().map(slot_json),
        then: Option<Object> = item.then.as_ref().map(slot_json),
        record_kind: Option<String> = text_or_null(&item.record_kind),
        authored: Option<String> = time::rfc3339(item.authored_ms).filter(|_| item.module() == Module::Records),
        changed_at: Option<String> = time::rfc3339(item.changed_ms),
        changed_by_id: String = ids::format_id(&item.changed_by_id),
        changed_by: Option<String> = text_or_null(&item.changed_by),
    }
}

#[cfg(test)]
pub(crate) mod samples {
    //! Fixed plans: the day after somebody cancelled an agenda, as reception sees it.
    use super::*;
    use crate::golden::{SAMPLE_TIME_MS, id, sample_as_of, zone};
    use crate::session::names::Names;
    use plantao_proto::public::v1::{AppointmentState, RestoreScope, RestoreSummary, Slot, restore_summary::Denied};

    const HOUR: i64 = 3_600_000;

    fn booking(byte: u8, state: AppointmentState, hour: i64, who: u8) -> Appointment {
        let (start_ms, end_ms) = (SAMPLE_TIME_MS + hour * HOUR, SAMPLE_TIME_MS + hour * HOUR + HOUR / 2);
        let slot = Slot { unit_id: id(1), practitioner_id: id(who), room_id: id(6), start_ms, end_ms };
        Appointment {
            id: id(byte),
            patient_id: id(9),
            slot: Some(slot),
            state: state.into(),
            version: 1,
            ..Appointment::default()
        }
    }

    fn item(byte: u8, module: Module, action: RestoreAction) -> RestoreItem {
        RestoreItem {
            module: module.into(),
            id: id(byte),
            patient_id: id(9),
            patient_name: "XXXX\u{1b}[2J".into(),
            unit_id: id(1),
            action: action.into(),
            seen_version: 2,
            to_version: 1,
            changed_ms: SAMPLE_TIME_MS,
            changed_by_id: id(7),
            changed_by: "julia".into(),
            ..RestoreItem::default()
        }
    }

    fn items() -> Vec<RestoreItem> {
        use AppointmentState::{Booked, Cancelled};
        use RestoreAction::{Leave, Return};
        vec![
            RestoreItem { patient_name_then: "Maria Aparecida da Silva".into(), ..item(9, Module::Patients, Return) },
            RestoreItem {
                now: Some(booking(2, Cancelled, 24, 5)),
                then: Some(booking(2, Booked, 24, 5)),
                ..item(2, Module::Agenda, Return)
            },
            RestoreItem {
                now: Some(booking(3, Booked, 30, 4)),
                then: Some(booking(3, Booked, 25, 5)),
                obstacle: RestoreObstacle::SlotTaken.into(),
                holder_appointment_id: id(8),
                ..item(3, Module::Agenda, Leave)
            },
            RestoreItem {
                now: Some(booking(8, Booked, 25, 5)),
                obstacle: RestoreObstacle::MadeSince.into(),
                seen_version: 1,
                to_version: 0,
                ..item(8, Module::Agenda, Leave)
            },
            RestoreItem {
                record_kind: "Observation".into(),
                authored_ms: SAMPLE_TIME_MS - 30 * HOUR,
                ..item(4, Module::Records, Return)
            },
        ]
    }

    fn render_sample_plan(
        lang: Lang,
        show: impl Fn(&UndoPlan, &BookingFormatter<'_>) -> Report,
        items: Vec<RestoreItem>,
    ) -> Report {
        let count = |leave| items.iter().filter(|item| (item.action() == RestoreAction::Leave) == leave).count() as u64;
        let denied = Denied { module: Module::Records.into(), count: 50, roles: vec!["clinician".into()] };
        let summary = RestoreSummary {
            as_of: Some(sample_as_of()),
            returns: count(false),
            left: count(true),
            denied: if items.is_empty() { Vec::new() } else { vec![denied] },
            plan_digest: vec![0x5f; 32].into(),
            ..RestoreSummary::default()
        };
        let zone = zone();
        let names = Names::sample([(5, "Ana Souza")]);
        let formatter = BookingFormatter { lang, zone: &zone, names: &names };
        let command = "plantao undo apply --unit centro --at '21/11/2026 14:32'".to_owned();
        let plan = RestorePlan { items, summary };
        let scope = ResolvedScope {
            scope: RestoreScope::default(),
            at_ms: SAMPLE_TIME_MS,
            zone: zone.clone(),
            merges: Vec::new(),
        };
        show(&UndoPlan { scope, plan, command }, &formatter)
    }

    pub(crate) fn sample_plan_report(lang: Lang) -> Report {
        render_sample_plan(lang, UndoPlan::plan_report, items())
    }

    pub(crate) fn empty_plan_report(lang: Lang) -> Report {
        render_sample_plan(lang, UndoPlan::plan_report, Vec::new())
    }

    pub(crate) fn applied_report(lang: Lang) -> Report {
        let done = ItemCounts { appointments: 357, patients: 1, records: 50 };
        let left = items().into_iter().filter(|item| item.action() == RestoreAction::Leave).collect();
        render_sample_plan(lang, |shown, formatter| shown.done_report(formatter, done), left)
    }
}
