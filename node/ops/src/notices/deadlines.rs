//! An e-mail a day before each deadline, and one at its end. They matter most without a majority, so no row records them.
//!
//! A node sends only what is true now, so a unit whose link returns sends no warning about a deadline that no longer applies.

use super::mail_sender::MailSender;
use super::{Notices, POLL_INTERVAL};
use crate::health::deadlines::Deadline;
use plantao_messages::Lang::PtBr;
use plantao_messages::deadlines as say;
use plantao_net::archive::DAY_MS;
use plantao_node_clinic::outbox::OutboxRequests;
use plantao_node_clinic::pipeline::Error;
use plantao_node_clinic::pipeline::provisional::majority::MajorityStatus;
use plantao_node_rules::ops::backup::active_mail_settings;
use plantao_node_rules::ops::notices::Notice;
use plantao_node_rules::{ClusterTime, NodeId, codec, rows};
use plantao_node_store::storage::fs::{read_bounded, write_durably};
use std::ops::Range;
use tokio::time::Instant;

/// A deadline that passed longer ago than this is not announced.
const ENDED_MS_MAX: i64 = 7 * DAY_MS;
const SENT_MAX: usize = 1_000;
const FILE_BYTES_MAX: u64 = 1 << 20;

impl Notices {
    pub(super) async fn announce_deadlines(&self) {
        let mut sender = MailSender::default();
        let file = self.file.with_file_name("deadlines-sent");
        let saved = read_bounded(&file, FILE_BYTES_MAX).ok().and_then(|bytes| codec::decode_row(&bytes).ok());
        let mut sent: Vec<String> = saved.unwrap_or_default();
        let mut due = Vec::<Notice>::new();
        let off_ms = self.outages.off_since.map_or(0..0, |since| since.millis()..self.now().millis());
        loop {
            sender.collect_results(POLL_INTERVAL * 3, self.retry_pause()).await;
            // A read error can be ignored here, because unreadable rows stop the node.
            let Some(mail) = active_mail_settings(self.requests.view()).ok().filter(|mail| !mail.server.is_empty())
            else {
                continue;
            };
            let notices = self.due_deadline_notices(&off_ms).unwrap_or_default();
            let unsent = notices.into_iter().filter(|notice| !sent.contains(&notice.id));
            // The sender identifies a notice by its id and its time.
            let first_time =
                |new: &Notice| due.iter().find(|known| known.id == new.id).map_or(new.at, |known| known.at);
            due = unsent.map(|new| Notice { at: first_time(&new), ..new }).collect();
            sender.attempts.sync_with_outbox(&due, Instant::now());
            let (done, waiting): (Vec<_>, Vec<_>) =
                due.iter().partition(|notice| sender.attempts.progress(notice, &mail, self.now()).is_done);
            sender.start_due_attempts(self, &waiting, &mail);
            if !done.is_empty() {
                sent.extend(done.iter().map(|notice| notice.id.clone()));
                sent.drain(..sent.len().saturating_sub(SENT_MAX));
                let file = file.clone();
                let bytes = codec::encode_row(&sent);
                // A lost file repeats a message, with the same Message-ID.
                let _ = plantao_node_base::work::blocking(move || write_durably(&file, &bytes)).await;
            }
        }
    }

    fn due_deadline_notices(&self, off_ms: &Range<i64>) -> Result<Vec<Notice>, Error> {
        let deadlines = &self.todo.deadlines;
        let condition = self.outages.availability();
        // A node that has just started, or has just got its link back, does not know yet who is silent.
        if condition.lasting < self.retry_pause() {
            return Ok(Vec::new());
        }
        let mut all = deadlines.of_own_outbox(PtBr)?;
        let leads = condition.is_confirmed && self.requests.consensus().is_leader();
        let report = OutboxRequests::new(&self.requests).outbox_report()?;
        let now = self.now();
        let notice = |id, (subject, body)| Notice { id, at: now, subject, body, ..Notice::default() };
        let mut due = Vec::new();
        if let Some(work) = all.first().filter(|work| report.is_extended && work.at_ms > now.millis()) {
            let name = self.locks.name_of(self.requests.node());
            let mail = say::provisional_mode_extended_mail(&name, &deadlines.format_time(PtBr, work.at_ms));
            due.push(notice(format!("{}.extended", work.id), mail));
        }
        if leads || (!condition.is_confirmed && report.unit.is_none()) {
            all.extend(deadlines.of_silent_units(PtBr)?);
        }
        if leads || !condition.is_confirmed {
            all.extend(deadlines.of_credentials(PtBr)?);
        }
        // The rows of a node that has returned and does not lead may lack a renewal.
        for one in all.iter().filter(|one| is_worth_announcing(one, now.millis(), leads.then_some(off_ms))) {
            let has_ended = one.at_ms <= now.millis();
            let id = format!("{}.{}", one.id, if has_ended { "ended" } else { "near" });
            due.push(notice(id, say::deadline_mail(&one.text, &deadlines.format_time(PtBr, one.at_ms), has_ended)));
        }
        Ok(due)
    }

    /// Returns the text about an incident's deadlines for its first e-mail.
    pub(super) fn incident_deadlines_text(&self, topic: &str, since: ClusterTime) -> Result<String, Error> {
        let deadlines = &self.todo.deadlines;
        let is_unit = |node| rows::effective_served_unit(self.requests.view(), node);
        let cut_off_since = || OutboxRequests::new(&self.requests).outbox_report().map(|report| report.cut_off_since);
        let all = match (topic.split('-').next(), super::nodes_of_topic(topic).next().map(NodeId)) {
            // A node that the cluster confirms has another fault, and does not work provisionally.
            (Some("silent"), Some(node)) if self.claims.has_majority_confirmed_read(node.get()) => {
                return Ok(String::new());
            }
            (Some("silent"), Some(node)) => deadlines.of_silent_unit(PtBr, node, since)?,
            (Some("alone"), Some(node)) if is_unit(node)?.is_none() => deadlines.of_silent_units(PtBr)?,
            // It may not take provisional work yet.
            (Some("alone"), Some(node)) if cut_off_since()?.is_none() => deadlines.of_silent_unit(PtBr, node, since)?,
            (Some("alone"), _) => deadlines.of_own_outbox(PtBr)?,
            _ => return Ok(String::new()),
        };
        let line = |one: &Deadline| {
            let (title, rest) = say::split_deadline_text(PtBr, &one.text, &deadlines.format_time(PtBr, one.at_ms));
            format!("\nPrazo: {title}.\n{rest}\n")
        };
        let majority = MajorityStatus::new(&self.requests);
        let has_term = all.iter().any(|one| one.id.starts_with("unheard"))
            || majority.time_limit_for(majority.accept_for_ms()).is_some();
        // The notice and its row share 16 KiB.
        Ok(all.iter().take(10).map(line).chain((!has_term).then(|| format!("\n{}", say::NO_DEADLINE))).collect())
    }
}

/// Whether a deadline is recent enough to announce. One that passed while this node was off counts from the node's start.
fn is_worth_announcing(deadline: &Deadline, now_ms: i64, off_ms: Option<&Range<i64>>) -> bool {
    let at_ms = off_ms.filter(|off| off.contains(&deadline.at_ms)).map_or(deadline.at_ms, |off| off.end);
    (-ENDED_MS_MAX..=deadline.warning_lead_ms).contains(&(at_ms - now_ms))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn deadline_missed_while_off_is_announced_for_a_week_after_start() {
        let is_sent = |day: i64, today: i64| {
            let deadline =
                Deadline { id: String::new(), at_ms: day * DAY_MS, warning_lead_ms: DAY_MS, text: String::new() };
            is_worth_announcing(&deadline, today * DAY_MS, Some(&(10 * DAY_MS..40 * DAY_MS)))
        };
        assert_eq!([9, 11, 41, 42].map(|day| is_sent(day, 40)), [false, true, true, false]);
        assert!(!is_sent(11, 48));
    }
}
