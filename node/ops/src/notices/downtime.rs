//! The time in trouble of one topic in the last ten minutes, which decides when an e-mail is due. The functions are pure.

use crate::health::claims::recent_outages::{WINDOW, capped_sum};
use std::ops::Range;
use std::time::Duration;
use tokio::time::Instant;

/// The result of one check of a topic.
#[derive(Clone, Copy)]
pub(super) enum TopicHealth {
    /// The trouble is known to have lasted this long.
    Trouble(Duration),
    Healthy,
    /// The topic is unknown, accepted, or explained by another trouble.
    Muted,
}

#[derive(Default)]
pub(super) struct Downtime {
    /// The periods of trouble, oldest first.
    spans: Vec<Range<Instant>>,
    is_down: bool,
    healthy_since: Option<Instant>,
}

impl Downtime {
    pub(super) fn record(&mut self, seen: TopicHealth, now: Instant) {
        if let Some(last) = self.spans.last_mut().filter(|_| self.is_down) {
            last.end = now;
        } else if let TopicHealth::Trouble(lasting) = seen {
            let start = now.checked_sub(lasting).unwrap_or(now);
            self.spans.push(self.spans.last().map_or(start, |last| start.max(last.end))..now);
        }
        self.is_down = matches!(seen, TopicHealth::Trouble(_));
        self.healthy_since = matches!(seen, TopicHealth::Healthy).then(|| self.healthy_since.unwrap_or(now));
        self.spans.retain(|span| now - span.end < WINDOW);
    }

    /// Forgets the trouble that an e-mail has reported as resolved `ago`.
    pub(super) fn forget_resolved_downtime(&mut self, ago: Duration, now: Instant) {
        self.spans.retain(|span| now - span.start < ago || (self.is_down && span.end == now));
    }

    pub(super) fn is_empty(&self) -> bool {
        self.spans.is_empty()
    }

    /// How long ago the trouble began, once its total time reaches `threshold`.
    pub(super) fn alarm_due(&self, threshold: Duration, now: Instant) -> Option<Duration> {
        let first =
            self.spans.first().filter(|_| self.is_down && self.span_lengths().sum::<Duration>() >= threshold)?;
        Some(now - first.start)
    }

    pub(super) fn is_intermittent(&self, threshold: Duration) -> bool {
        (self.spans.len() > 1 && self.span_lengths().all(|length| length < threshold))
            || capped_sum(self.span_lengths(), threshold) > threshold
    }

    /// How long ago the trouble ended, once the end is credible. Intermittent trouble must first stay away for two of its usual
    /// intervals.
    pub(super) fn all_clear_due(&self, threshold: Duration, now: Instant) -> Option<Duration> {
        let longest_pause = self.spans.windows(2).map(|pair| pair[1].start - pair[0].end).max();
        let turns = longest_pause.filter(|_| self.is_intermittent(threshold)).unwrap_or_default() * 2;
        Some(now - self.healthy_since?).filter(|calm| *calm >= threshold.max(turns))
    }

    fn span_lengths(&self) -> impl Iterator<Item = Duration> {
        self.spans.iter().map(|span| span.end - span.start)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The seconds of an hour at which an incident begins or ends.
    fn mail_times(seen: impl Fn(u64) -> TopicHealth) -> Vec<u64> {
        let (start, threshold, mut downtime, mut mails) =
            (Instant::now(), Duration::from_secs(45), Downtime::default(), Vec::new());
        for second in 0..3_600 {
            let now = start + Duration::from_secs(second);
            downtime.record(seen(second), now);
            if mails.len() % 2 == 0 {
                mails.extend(downtime.alarm_due(threshold, now).map(|_| second));
            } else if let Some(calm) = downtime.all_clear_due(threshold, now) {
                downtime.forget_resolved_downtime(calm, now);
                mails.push(second);
            }
        }
        mails
    }

    fn health_if_down(is_down: bool) -> TopicHealth {
        if is_down { TopicHealth::Trouble(Duration::ZERO) } else { TopicHealth::Healthy }
    }

    #[test]
    fn flapping_link_sends_one_alarm_and_one_all_clear() {
        assert_eq!(mail_times(|second| health_if_down(second < 680 && second % 34 < 30)), [49, 721]);
        assert_eq!(mail_times(|second| health_if_down(second < 3_000 && second % 150 < 30)), [165, 3_120]);
    }

    #[test]
    fn short_outages_and_resolved_incidents_do_not_count_towards_an_alarm() {
        assert_eq!(mail_times(|second| health_if_down(second % 900 < 30)), [0; 0]);
        assert_eq!(mail_times(|second| health_if_down(second < 100 || (200..210).contains(&second))), [45, 145]);
    }

    #[test]
    fn muted_observation_does_not_end_an_incident() {
        assert_eq!(
            mail_times(|second| if (100..1_000).contains(&second) {
                TopicHealth::Muted
            } else {
                health_if_down(second < 100)
            }),
            [45, 1_045]
        );
    }
}
