//! One e-mail for the items of `plantao todo` that have no e-mail of their own.
//!
//! The leader reads the list once a day. It writes if an item is new, and once a week while any is left.

use super::{MONTHLY_REPORT_TOPIC, Notices, schedule_row};
use crate::health::todo::TodoEntry;
use plantao_messages::{Lang, notices as say};
use plantao_net::archive::DAY_MS;
use plantao_node_clinic::pipeline::Error;
use plantao_node_rules::ops::notices::{Notice, NoticeIncident, QueueNotice};
use plantao_node_rules::{ClusterTime, rows};

/// In the row of this topic, `since` is the last reading, `title` has the ids of that reading, and `ended` is the last e-mail.
const TOPIC: &str = "todo";
/// The e-mail and the row share 16 KiB.
const ITEMS_MAX: usize = 15;

impl Notices {
    pub(super) async fn queue_reminder(&self) -> Result<(), Error> {
        let view = &**self.requests.state();
        let now = self.now();
        let mut row = schedule_row(TOPIC, now);
        // The day of the installation is quiet.
        let Some(last) = rows::incident(view, TOPIC)? else {
            return self.queue(QueueNotice { seen: None, incident: row, notice: None }).await;
        };
        // The monthly report has the whole list, and counts as a reminder.
        let is_reported =
            rows::incident(view, MONTHLY_REPORT_TOPIC)?.is_some_and(|report| self.is_monthly_report_due(&report));
        let is_time = now.millis() - last.since.millis() >= DAY_MS;
        if !is_time && !is_reported {
            return Ok(());
        }
        let items = self.todo.items(Lang::PtBr).await?;
        let items = Vec::from_iter(items.into_iter().filter(TodoEntry::needs_reminder).take(ITEMS_MAX));
        row.title = Vec::from_iter(items.iter().map(|item| item.wire.id.as_str())).join(" ");
        let notice = (!is_reported && is_reminder_due(&last, &row.title, now)).then(|| {
            let (subject, body) =
                say::todo_reminder(items.iter().map(|item| (item.heading_and_details(), item.wire.remedy.as_str())));
            Notice { id: format!("{TOPIC}.{}", now.millis()), at: now, subject, body, ..Notice::default() }
        });
        if notice.is_none() && !is_reported {
            row.ended = last.ended;
        }
        self.queue(QueueNotice { seen: Some(last), incident: row, notice }).await
    }
}

fn is_reminder_due(last: &NoticeIncident, ids: &str, now: ClusterTime) -> bool {
    let is_week_over = last.ended.is_none_or(|sent| now.millis() - sent.millis() >= 7 * DAY_MS);
    ids.split_whitespace().any(|id| is_week_over || last.title.split(' ').all(|known| known != id))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn new_todo_item_is_mailed_next_day_and_known_item_weekly() {
        let day = |days: i64| ClusterTime::saturating_from_millis(days * DAY_MS);
        let last = NoticeIncident {
            topic: TOPIC.into(),
            title: "backup drill".into(),
            since: day(0),
            ended: Some(day(0)),
            is_relapse: false,
        };
        let due = [("drill", 6), ("drill stick", 1), ("drill", 7), ("", 9)]
            .map(|(ids, days)| is_reminder_due(&last, ids, day(days)));
        assert_eq!(due, [false, true, true, false]);
    }
}
