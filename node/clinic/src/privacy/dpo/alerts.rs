//! A task on the leader that follows the audit trail, raises alerts, and sends reminders of deadlines.
//!
//! Its counts live in memory. The rows hold a checkpoint, the position of the oldest entry that still counts, so the next leader
//! reads from there and arrives at the same counts.

use super::duties::{DutyKind, OfficerDuty, list_duties};
use super::unusual_use::{AlertContext, HOUR_MS, UsageCounter};
use crate::pipeline::{Error, Requests, Result, node_actor};
use crate::privacy::dpo::USE_NOTED_EVERY;
use plantao_messages::dpo as say;
use plantao_net::identity::Identity;
use plantao_node_base::work::blocking;
use plantao_node_rules::base::{cbor, digest};
use plantao_node_rules::ops::backup::active_mail_settings;
use plantao_node_rules::ops::gateway;
use plantao_node_rules::ops::notices::{Notice, NoticeIncident, QueueNotice};
use plantao_node_rules::ops::upgrade::{LEVEL_5, level_reached_at};
use plantao_node_rules::rows::PAGE_ROWS_MAX;
use plantao_node_rules::security::dpo;
use plantao_node_rules::security::dpo::{AlertKind, NewAlert, NoteUse, ProgramBusiestHour, UnusualUse};
use plantao_node_rules::{ClusterTime, Command, MatterId, rows};
use plantao_node_store::chunks::bandwidth::zone::CalendarZone;
use std::collections::VecDeque;
use std::time::Duration;
use tokio::time::{Instant, sleep};
use tracing::debug;

const POLL_INTERVAL: Duration = Duration::from_secs(1);
/// The limit on audit pages read in one round. It is several times what the fastest import writes between rounds.
const PAGES_MAX: usize = 40;
/// The checkpoint in the rows may lag by this number of entries, so that an idle cluster writes nothing.
const LAG_MAX: u64 = 10_000;
const PEAKS_EVERY: Duration = Duration::from_secs(600);
const PEAKS_MAX: usize = 256;
const REMIND_LOOK_EVERY: Duration = Duration::from_secs(10);
/// The name of the row that holds the time of the last reminder.
const REMINDER_ROW: &str = "desk";
/// Reminders about a patient's copy begin this number of days before its deadline.
const COPY_WARNING_DAYS: i32 = 5;

#[derive(Clone)]
pub struct AuditMonitor {
    pub requests: Requests,
    pub identity: Identity,
    /// The time zone for people and deadlines that belong to no unit.
    pub zone: CalendarZone,
}

/// The current leader's progress through the audit trail, and its counts.
struct AuditProgress {
    tally: UsageCounter,
    /// The sequence number of the next audit entry to read.
    next: u64,
    /// For each round in the last hour: its time, and the sequence number of its first entry that counts.
    counted: VecDeque<(ClusterTime, u64)>,
    peaks_noted: Instant,
}

impl AuditMonitor {
    pub async fn run(self) {
        let watch = async {
            let mut progress = None;
            loop {
                sleep(POLL_INTERVAL).await;
                // After a failure, reading restarts from the checkpoint, so an alert that was not raised is found again.
                let advanced = self.run_once(progress).await;
                progress = advanced.inspect_err(|error| debug!(%error, "the trail is read again")).unwrap_or(None);
            }
        };
        let remind = async {
            loop {
                sleep(REMIND_LOOK_EVERY).await;
                if let Err(error) = self.send_reminder_if_due().await {
                    debug!(%error, "the reminder of deadlines is queued later");
                }
            }
        };
        tokio::join!(watch, remind);
    }

    async fn run_once(&self, progress: Option<AuditProgress>) -> Result<Option<AuditProgress>> {
        if !self.requests.consensus().is_leader() {
            return Ok(None);
        }
        let head = rows::audit_head(self.requests.view())?.sequence;
        let noted = dpo::alert_scan(self.requests.view())?.from;
        let mut progress = progress.unwrap_or_else(|| {
            // An upgraded cluster has years of entries and no checkpoint yet, so start near the end.
            let next = if noted == 0 { head.saturating_sub(2 * LAG_MAX).max(1) } else { noted };
            let tally = UsageCounter::default();
            AuditProgress { tally, next, counted: VecDeque::new(), peaks_noted: Instant::now() }
        });
        let from = progress.counted.front().map_or(progress.next, |(_, sequence)| *sequence);
        let mut alerts = Vec::new();
        if progress.next <= head {
            let monitor = self.clone();
            (progress, alerts) =
                blocking(move || monitor.scan_new_entries(progress)).await.map_err(|_| Error::Busy)??;
        }
        for alert in alerts {
            if !dpo::is_alert_raised(self.requests.view(), &alert)?
                || dpo::alert_with_lower_count(self.requests.view(), &alert)?.is_some()
            {
                self.record_checkpoint(from, Vec::new(), Some(self.new_alert(alert))).await?;
            }
        }
        let mut peaks = Vec::new();
        if progress.peaks_noted.elapsed() >= PEAKS_EVERY {
            (peaks, progress.peaks_noted) = (progress.tally.take_program_chart_peaks(PEAKS_MAX), Instant::now());
        }
        if !peaks.is_empty() || from > noted + LAG_MAX {
            self.record_checkpoint(from, peaks, None).await?;
        }
        Ok(Some(progress))
    }

    /// Reads new audit entries, and returns the unusual uses among them. Blocks the thread.
    fn scan_new_entries(&self, mut progress: AuditProgress) -> Result<(AuditProgress, Vec<UnusualUse>)> {
        let view = self.requests.view();
        let now = self.requests.consensus().cluster_time();
        let limits = AlertContext { view, settings: dpo::privacy_settings(view)?, zone: &self.zone, now };
        let since = level_reached_at(view, LEVEL_5)?.unwrap_or_default();
        let mut first = None;
        let mut page = rows::audit_from_sequence(view, progress.next, PAGE_ROWS_MAX)?;
        for _ in 0..PAGES_MAX {
            for (_, entry) in &page {
                progress.next = entry.sequence + 1;
                if entry.at >= since && progress.tally.count_entry(entry, &limits)? {
                    first = first.or(Some(entry.sequence));
                }
            }
            let Some((last, _)) = page.last().filter(|_| page.len() == PAGE_ROWS_MAX) else { break };
            page = rows::audit_entries(view, rows::AuditStart::After(*last), u64::MAX, PAGE_ROWS_MAX)?;
        }
        progress.counted.retain(|(at, _)| now.millis() - at.millis() <= HOUR_MS);
        progress.counted.extend(first.map(|sequence| (now, sequence)));
        let mut unusual = progress.tally.find_unusual_uses(&limits)?;
        if unusual.iter().any(|one| one.kind == AlertKind::TwoPlaces) {
            // Skip the alert near a use of the gateway. A short outage moves a browser to another unit and back, and sends its
            // own e-mail.
            let gateway_uses =
                Vec::from_iter(gateway::rows::browsers(view)?.into_iter().filter_map(|one| one.used_gateway_at));
            let is_near = |at: ClusterTime| {
                let margin_ms = 2 * USE_NOTED_EVERY.as_millis();
                gateway_uses.iter().any(|used| u128::from(used.millis().abs_diff(at.millis())) <= margin_ms)
            };
            unusual.retain(|one| one.kind != AlertKind::TwoPlaces || !is_near(one.at));
        }
        Ok((progress, unusual))
    }

    fn new_alert(&self, found: UnusualUse) -> NewAlert {
        let what = match found.kind {
            AlertKind::ManyCharts => say::MANY_CHARTS,
            AlertKind::ManyChartsByProgram => say::MANY_CHARTS_BY_PROGRAM,
            AlertKind::Night => say::NIGHT_ACCESS,
            AlertKind::FailedSignIns => say::FAILED_SIGN_INS,
            AlertKind::Lockout => say::LOCKED_LOGIN,
            AlertKind::RefusedReads => say::REFUSED_READS,
            AlertKind::TwoPlaces => say::TWO_PLACES,
        };
        let moment = self.zone.local_time(found.at).strftime("%d/%m/%Y às %H:%M").to_string();
        // The id only has to differ between alerts. The rules recognise a repeated alert by its kind, actor and time.
        let digest = digest::of_bytes(&cbor::encode_row(&found));
        let id = MatterId::from_bytes(*digest.first_chunk().expect("a digest has 32 bytes"));
        NewAlert { id, usage: found, mail: say::alert_mail(what, &moment) }
    }

    async fn record_checkpoint(&self, from: u64, peaks: Vec<ProgramBusiestHour>, alert: Option<NewAlert>) -> Result {
        self.propose_and_apply(Command::NoteUse(NoteUse { from, peaks, alert })).await
    }

    /// Sends one e-mail a day while a legal deadline runs, and one a week while only a recurring duty is due.
    async fn send_reminder_if_due(&self) -> Result {
        let view = self.requests.view();
        let now = self.requests.consensus().cluster_time();
        if !self.requests.consensus().is_leader() || active_mail_settings(view)?.server.is_empty() {
            return Ok(());
        }
        let lines = Vec::from_iter(list_duties(view, &self.zone, now)?.iter().filter_map(reminder_for));
        let seen = rows::incident(view, REMINDER_ROW)?;
        let Some(days) = lines.iter().map(|(days, _)| *days).min() else { return Ok(()) };
        if seen.as_ref().is_some_and(|last| (now.millis() - last.since.millis()).abs() < days * 24 * HOUR_MS) {
            return Ok(());
        }
        let (subject, body) = say::reminder_mail(lines.iter().map(|(_, line)| line.as_str()));
        let notice =
            Notice { id: format!("{REMINDER_ROW}.{}", now.millis()), at: now, subject, body, ..Notice::default() };
        let topic = REMINDER_ROW.to_owned();
        let incident = NoticeIncident { topic, title: String::new(), since: now, ended: Some(now), is_relapse: false };
        self.propose_and_apply(Command::QueueNotice(QueueNotice { seen, incident, notice: Some(notice) })).await
    }

    /// Proposes `command`, and returns once this node has applied it.
    async fn propose_and_apply(&self, command: Command) -> Result {
        self.requests.propose_confirmed(node_actor(&self.identity), command).await.map(drop)
    }
}

/// Returns the number of days between reminders of this duty, and the duty's line in the e-mail.
fn reminder_for(duty: &OfficerDuty) -> Option<(i64, String)> {
    let (day, left) = duty.deadline.filter(|_| duty.is_due)?;
    let (days, what) = match duty.kind {
        DutyKind::IncidentNotices => (1, say::incident_notices_reminder(duty.number, duty.is_practice)),
        DutyKind::IncidentSupplement => (1, say::anpd_supplement_reminder(duty.number, duty.is_practice)),
        DutyKind::IncidentDeclaration => (1, say::anpd_declaration_reminder(duty.number, duty.is_practice)),
        DutyKind::PatientCopy if left <= COPY_WARNING_DAYS => (1, say::patient_copy_request_reminder(duty.number)),
        DutyKind::AccessReview => (7, say::REVIEW_REMINDER.to_owned()),
        DutyKind::Practice => (7, say::EXERCISE_REMINDER.to_owned()),
        _ => return None,
    };
    Some((days, say::deadline_line(&what, &day.strftime("%d/%m/%Y").to_string(), left)))
}
