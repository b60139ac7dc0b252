//! Alerts on unusual use. The leader finds such use in the audit trail. These rules ensure that each alert is raised only once,
//! even if the next leader reads the same entries again.

use super::cases::{
    Attribution, PrivacyCase, case_key, check_case_id, load_case, privacy_cases, right_on_case, save_case,
};
use crate::base::id::{ActorId, MatterId};
use crate::base::time::ClusterTime;
use crate::base::view::{Changes, Order, View};
use crate::clinic::people::check_different_reviewer;
use crate::model::audit_entry::{Action, Module, Object};
use crate::model::level::{LEVEL_6, level};
use crate::model::limits::{check_encrypted_reason, require};
use crate::model::outcome::{Field, Rejection};
use crate::model::row::{Edit, KeyRange, ViewResult, key, prefix, put, read, read_range, row_keys};
use crate::model::rule::{AffectedObject, Effects, Right, Rule, RuleContext, RuleResult, requires_right};
use crate::model::values::Sealed;
use crate::ops::notices;
use crate::ops::notices::Notice;
use minicbor::{Decode, Encode};
use std::ops::Range;

const HOUR_MS: i64 = 3_600_000;
/// A program's use is compared with its use in this many preceding days.
const PEAK_DAYS: u32 = 30;
const PEAKS_MAX: usize = 256;
/// Only this many of the newest alerts have their count updated when the use continues.
const UPDATED_ALERTS_MAX: usize = 100;
const MAIL_BYTES_MAX: usize = 4 << 10;

/// The kinds of unusual use.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Encode, Decode)]
#[cbor(index_only)]
pub enum AlertKind {
    #[n(0)]
    ManyCharts = 0,
    /// A program opened many charts. A program may keep reading for hours.
    #[n(1)]
    ManyChartsByProgram = 1,
    #[n(2)]
    Night = 2,
    #[n(3)]
    FailedSignIns = 3,
    #[n(4)]
    Lockout = 4,
    #[n(5)]
    RefusedReads = 5,
    #[n(6)]
    TwoPlaces = 6,
}

impl AlertKind {
    /// Uses of one kind by one actor count as one event if they are closer together than this.
    const fn dedup_window_ms(self) -> i64 {
        match self {
            Self::ManyChartsByProgram => 24 * HOUR_MS,
            Self::Night => 8 * HOUR_MS,
            _ => HOUR_MS,
        }
    }
}

/// One unusual use.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Encode, Decode)]
pub struct UnusualUse {
    #[n(0)]
    pub kind: AlertKind,
    /// `None` if the use concerns the whole cluster.
    #[n(1)]
    pub actor: Option<ActorId>,
    /// When the use happened. A unit that was cut off reports it later.
    #[n(2)]
    pub at: ClusterTime,
    /// The number of charts, failures or refusals.
    #[n(3)]
    pub count: u32,
}

impl UnusualUse {
    /// The keys of the uses that count as the same event as this one.
    fn dedup_window(&self) -> Range<Vec<u8>> {
        self.dedup_key(-self.kind.dedup_window_ms())..self.dedup_key(self.kind.dedup_window_ms())
    }

    fn dedup_key(&self, shift_ms: i64) -> Vec<u8> {
        let at = ClusterTime::saturating_from_millis(self.at.millis().saturating_add(shift_ms));
        key(prefix::ALERT_MARK, &[&[self.kind as u8], self.actor.unwrap_or_default().as_bytes(), &at.to_key()])
    }
}

/// Whether an alert covers this use already.
pub fn is_alert_raised(view: &dyn View, usage: &UnusualUse) -> ViewResult<bool> {
    let window = usage.dedup_window();
    Ok(!view.range(&window.start, &window.end, Order::Ascending, 1)?.is_empty())
}

/// Returns the alert that covers this use, if the alert's count is lower than the use's.
pub fn alert_with_lower_count(view: &dyn View, usage: &UnusualUse) -> ViewResult<Option<AlertRow>> {
    if level(view)? < LEVEL_6 {
        return Ok(None);
    }
    let covers = |row: &AlertRow| usage.dedup_window().contains(&row.usage.dedup_key(0));
    let covering = privacy_cases(view, None, UPDATED_ALERTS_MAX)?.into_iter().find(covers);
    Ok(covering.filter(|row| row.usage.count < usage.count))
}

#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct AlertRow {
    /// See [`PrivacyCase`].
    #[n(0)]
    pub number: u32,
    /// The alert's id in the audit trail.
    #[n(1)]
    pub id: MatterId,
    /// The use that raised the alert.
    #[n(2)]
    pub usage: UnusualUse,
    /// The reviewer and the explanation. The explanation is empty if an incident was opened instead.
    #[n(3)]
    pub reviewed: Option<(Attribution, Sealed)>,
    /// The number of the incident that was opened from this alert.
    #[n(4)]
    pub incident: Option<u32>,
}

impl PrivacyCase for AlertRow {
    const KIND: u8 = 1;

    fn number(&self) -> u32 {
        self.number
    }

    fn object(&self) -> Object {
        Object::Alert(self.id)
    }
}

/// The replicated progress of the search for alerts, which each leader continues.
#[derive(Clone, Copy, Default, PartialEq, Eq, Debug, Encode, Decode)]
pub struct AlertScanProgress {
    /// The audit trail sequence at which the next leader begins to read; 0 until a leader has reported one.
    #[n(0)]
    pub from: u64,
    /// The number of alerts that nobody has reviewed.
    #[n(1)]
    pub waiting: u32,
}

pub(super) fn alert_scan_row_key() -> Vec<u8> {
    key(prefix::DPO, &[&[2]])
}

/// Returns how far the audit trail has been searched for alerts.
pub fn alert_scan(view: &dyn View) -> ViewResult<AlertScanProgress> {
    Ok(read(view, &alert_scan_row_key())?.unwrap_or_default())
}

/// The busiest hour of one program on one day.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Encode, Decode)]
pub struct ProgramBusiestHour {
    /// The id of the program's certificate.
    #[n(0)]
    pub program: ActorId,
    /// Days since 1970, in UTC.
    #[n(1)]
    pub day: u32,
    /// The number of distinct patients whose charts the program read in that hour.
    #[n(2)]
    pub charts: u32,
}

row_keys! { fn busiest_hour_row_key(program: ActorId, day: u32) = PROGRAM_PEAK; }

/// Returns the number of charts in a program's busiest hour of the thirty days before `day`.
pub fn recent_hourly_charts_max(view: &dyn View, program: ActorId, day: u32) -> ViewResult<u32> {
    let [from, to] = [day.saturating_sub(PEAK_DAYS), day].map(|day| busiest_hour_row_key(program, day));
    Ok(read_range(view, KeyRange { from, to }, Order::Ascending, PEAK_DAYS as usize)?.into_iter().max().unwrap_or(0))
}

/// A new alert with its e-mail.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct NewAlert {
    /// The alert's id in the audit trail.
    #[n(0)]
    pub id: MatterId,
    /// The use that raises the alert.
    #[n(1)]
    pub usage: UnusualUse,
    /// Subject and body, which name nobody.
    #[n(2)]
    pub mail: (String, String),
}

/// The leader reports what it has found in the audit trail.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct NoteUse {
    /// See [`AlertScanProgress::from`]. The stored value never decreases.
    #[n(0)]
    pub from: u64,
    /// A stored peak never decreases.
    #[n(1)]
    pub peaks: Vec<ProgramBusiestHour>,
    /// If an existing alert covers this use, only that alert's count is raised.
    #[n(2)]
    pub alert: Option<NewAlert>,
}

impl Rule for NoteUse {
    requires_right!(Module::Audit, Action::Create, Object::Many);

    fn check_limits(&self) -> Result<(), Rejection> {
        require(self.peaks.len() <= PEAKS_MAX, Field::Content)?;
        self.alert.as_ref().map_or(Ok(()), |NewAlert { id, mail: (subject, body), .. }| {
            check_case_id(*id).and(require(subject.len() + body.len() <= MAIL_BYTES_MAX, Field::Content))
        })
    }

    fn decide(&self, context: &RuleContext<'_>) -> RuleResult {
        let mut edit = Edit::new(context.view);
        let mut state = alert_scan(context.view)?;
        let mut affected = Vec::new();
        state.from = state.from.max(self.from);
        for peak in &self.peaks {
            record_busiest_hour(&mut edit, *peak)?;
        }
        if let Some(NewAlert { id, usage, mail: (subject, body) }) = self.alert.clone()
            && !is_alert_raised(context.view, &usage)?
        {
            let number =
                privacy_cases::<AlertRow>(context.view, None, 1)?.first().map_or(1, |row| row.number.saturating_add(1));
            edit.put(case_key::<AlertRow>(number), &AlertRow { number, id, usage, reviewed: None, incident: None });
            edit.write(Changes::from([(usage.dedup_key(0), Some(Vec::new()))]));
            let notice =
                Notice { id: format!("alert-{number}.{id}"), at: context.now, subject, body, ..Notice::default() };
            edit.write(notices::queue_notice_if_mail_is_on(context.view, notice)?);
            state.waiting = state.waiting.saturating_add(1);
            affected.push(AffectedObject { version: Some(number), ..AffectedObject::new(Object::Alert(id)) });
        }
        if let Some(NewAlert { usage, .. }) = &self.alert
            && let Some(mut row) = alert_with_lower_count(context.view, usage)?
        {
            row.usage.count = usage.count;
            edit.put(case_key::<AlertRow>(row.number), &row);
        }
        edit.put(alert_scan_row_key(), &state);
        let changes = edit.into_changes();
        if affected.is_empty() {
            return Ok(Effects::unaudited(changes));
        }
        Ok(Effects { affected, ..Effects::changed(0, changes) })
    }
}

fn record_busiest_hour(edit: &mut Edit<'_>, peak: ProgramBusiestHour) -> ViewResult {
    let ProgramBusiestHour { program, day, charts } = peak;
    let known: u32 = read(edit, &busiest_hour_row_key(program, day))?.unwrap_or(0);
    edit.put(busiest_hour_row_key(program, day), &known.max(charts));
    // Each new day deletes up to two peaks that no comparison needs any more.
    let needed = busiest_hour_row_key(program, day.saturating_sub(2 * PEAK_DAYS));
    for (old, _) in edit.range(&busiest_hour_row_key(program, 0), &needed, Order::Ascending, 2)? {
        edit.delete(old);
    }
    Ok(())
}

/// A person explains the alert with this number.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct ReviewAlert(#[n(0)] pub u32, #[n(1)] pub Sealed);

impl Rule for ReviewAlert {
    fn required_right(&self, view: &dyn View) -> ViewResult<Right> {
        right_on_case::<AlertRow>(view, self.0, Action::Review)
    }

    fn check_limits(&self) -> Result<(), Rejection> {
        check_encrypted_reason(&self.1)
    }

    fn decide(&self, context: &RuleContext<'_>) -> RuleResult {
        let row = load_case::<AlertRow>(context.view, self.0)?;
        match &row.reviewed {
            Some((signed, _)) if signed.by == context.actor.id => Ok(Effects::unchanged(self.0)),
            Some(_) => Err(Rejection::WrongStage.into()),
            None => review_alert(context, row, self.1.clone()),
        }
    }
}

/// Marks an alert as reviewed, and lowers the count of waiting alerts.
pub(super) fn review_alert(context: &RuleContext<'_>, row: AlertRow, explanation: Sealed) -> RuleResult {
    if let Some(reviewed) = row.usage.actor {
        check_different_reviewer(context, reviewed, |_| true)?;
    }
    let mut state = alert_scan(context.view)?;
    state.waiting = state.waiting.saturating_sub(1);
    let mut effects = save_case(&AlertRow { reviewed: Some((Attribution::from_context(context), explanation)), ..row });
    put(&mut effects.changes, alert_scan_row_key(), &state);
    Ok(effects)
}
