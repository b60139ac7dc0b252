//! Decides which notice goes to which recipient next. This module has no clock and no socket.
//!
//! Each recipient gets its notices oldest first. A notice that the server refuses, or is slow to confirm, steps aside for the
//! later ones. No recipient waits for another.
//!
//! A slow attempt stops counting towards the limit of connections. So the node can wait the ten minutes that RFC 5321 asks for,
//! and later alerts still leave.

use super::smtp::SmtpRefusal;
use plantao_node_rules::ClusterTime;
use plantao_node_rules::ops::notices::{MailSettings, Notice};
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;
use tokio::time::Instant;

/// An attempt that takes longer stops holding back others.
const SLOW_AFTER: Duration = Duration::from_secs(10);
/// Providers limit the connections of one account; Microsoft 365 allows three.
const FAST_ATTEMPTS_MAX: usize = 3;
/// The limit on concurrent attempts, including slow ones.
const RUNNING_MAX: usize = 32;
/// A notice that keeps failing is retried ten times less often after this many attempts.
const QUICK_ATTEMPTS: u32 = 20;
/// A notice is given up after as long as a mail server would keep trying (RFC 5321, 4.5.4.1).
const GIVE_UP_AFTER_MS: i64 = 5 * 86_400_000;

pub(super) type SendResult = Result<(), SmtpRefusal>;

/// One notice for one recipient.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(super) struct NoticeDelivery {
    at: ClusterTime,
    id: String,
    pub(super) to: String,
    /// Former settings have limits of their own, because their server is often gone.
    is_former: bool,
}

impl NoticeDelivery {
    fn new(notice: &Notice, to: &str) -> Self {
        Self { at: notice.at, id: notice.id.clone(), to: to.to_owned(), is_former: notice.former_mail.is_some() }
    }
}

#[derive(Clone, Copy, Debug)]
enum DeliveryAttempt {
    Running { since: Instant, tries: u32 },
    Accepted,
    Failed { refusal: SmtpRefusal, tries: u32, retry_at: Instant },
}

/// The delivery progress of one notice.
#[derive(PartialEq, Eq, Debug)]
pub(super) struct DeliveryProgress {
    /// The recipients who need no further attempt.
    pub(super) served_recipients: Vec<String>,
    /// The notice can leave the outbox.
    pub(super) is_done: bool,
}

/// This node's delivery attempts.
#[derive(Default)]
pub(super) struct DeliverySchedule {
    attempts: BTreeMap<NoticeDelivery, DeliveryAttempt>,
    known: BTreeSet<(ClusterTime, String)>,
}

impl DeliverySchedule {
    /// Forgets the notices that left. A new notice ends all pauses, so that an alert gets its chance before its all-clear.
    pub(super) fn sync_with_outbox(&mut self, outbox: &[Notice], now: Instant) {
        let queued: BTreeSet<_> = outbox.iter().map(|notice| (notice.at, notice.id.clone())).collect();
        let has_new = !queued.is_subset(&self.known);
        self.attempts.retain(|delivery, attempt| {
            if let (true, DeliveryAttempt::Failed { retry_at, .. }) = (has_new, &mut *attempt) {
                *retry_at = now;
            }
            matches!(attempt, DeliveryAttempt::Running { .. }) || queued.contains(&(delivery.at, delivery.id.clone()))
        });
        self.known = queued;
    }

    /// The attempts that may start, each with its notice. `notices` are oldest first.
    pub(super) fn due_deliveries<'a>(
        &self,
        notices: &[&'a Notice],
        current: &MailSettings,
        now: Instant,
    ) -> Vec<(NoticeDelivery, &'a Notice)> {
        // Indexed by `is_former`.
        let (mut fresh, mut running) = ([0, 0], [0, 0]);
        // Each notice with former settings may have another server, so it is a queue of its own.
        let queue = |delivery: &NoticeDelivery| (delivery.is_former.then(|| delivery.id.clone()), delivery.to.clone());
        let mut held = BTreeSet::new();
        for (delivery, attempt) in &self.attempts {
            if let DeliveryAttempt::Running { since, .. } = attempt {
                running[usize::from(delivery.is_former)] += 1;
                if now < *since + SLOW_AFTER {
                    fresh[usize::from(delivery.is_former)] += 1;
                    held.insert(queue(delivery));
                }
            }
        }
        let mut next = Vec::new();
        for notice in notices {
            let mail = notice.mail_settings(current);
            let served = self.served_recipients(notice, current);
            for to in mail.to.iter().filter(|to| !mail.server.is_empty() && !served.contains(to)) {
                let delivery = NoticeDelivery::new(notice, to);
                let tries = match self.attempts.get(&delivery) {
                    Some(DeliveryAttempt::Running { .. } | DeliveryAttempt::Accepted) => continue,
                    Some(DeliveryAttempt::Failed { refusal, retry_at, .. }) if now < *retry_at => {
                        held.extend(refusal.is_server_wide.then(|| queue(&delivery)));
                        continue;
                    }
                    Some(DeliveryAttempt::Failed { tries, .. }) => *tries,
                    None => 0,
                };
                if held.insert(queue(&delivery)) {
                    next.push((tries, delivery, *notice));
                }
            }
        }
        // Full mailboxes must not use up the connections.
        next.sort_by_key(|(tries, ..)| *tries);
        next.retain(|(_, delivery, _)| {
            let class = usize::from(delivery.is_former);
            fresh[class] += 1;
            running[class] += 1;
            fresh[class] <= FAST_ATTEMPTS_MAX && running[class] <= RUNNING_MAX
        });
        next.into_iter().map(|(_, delivery, notice)| (delivery, notice)).collect()
    }

    pub(super) fn begin_attempt(&mut self, delivery: NoticeDelivery, now: Instant) {
        let tries = match self.attempts.get(&delivery) {
            Some(DeliveryAttempt::Failed { tries, .. }) => tries.saturating_add(1),
            _ => 1,
        };
        self.attempts.insert(delivery, DeliveryAttempt::Running { since: now, tries });
    }

    pub(super) fn end_attempt(&mut self, delivery: &NoticeDelivery, result: SendResult, pause: Duration, now: Instant) {
        let Some(attempt) = self.attempts.get_mut(delivery) else { return };
        let DeliveryAttempt::Running { tries, .. } = *attempt else { return };
        *attempt = match result {
            Ok(()) => DeliveryAttempt::Accepted,
            Err(refusal) => {
                // The current server is needed as soon as it is back.
                let is_urgent = tries < QUICK_ATTEMPTS || (refusal.is_server_wide && !delivery.is_former);
                DeliveryAttempt::Failed { refusal, tries, retry_at: now + if is_urgent { pause } else { pause * 10 } }
            }
        };
    }

    /// A notice that nobody has received waits for better settings, unless it is bound to former ones.
    pub(super) fn progress(&self, notice: &Notice, current: &MailSettings, now: ClusterTime) -> DeliveryProgress {
        let mail = notice.mail_settings(current);
        let served = self.served_recipients(notice, current);
        let is_old = now.millis().saturating_sub(notice.at.millis()) > GIVE_UP_AFTER_MS;
        let may_give_up = is_old && (!served.is_empty() || notice.former_mail.is_some());
        let has_failed = |to: &str| {
            matches!(self.attempts.get(&NoticeDelivery::new(notice, to)), Some(DeliveryAttempt::Failed { .. }))
        };
        let is_done =
            !mail.server.is_empty() && mail.to.iter().all(|to| served.contains(to) || (may_give_up && has_failed(to)));
        DeliveryProgress { served_recipients: served, is_done }
    }

    /// A permanent refusal of everybody points to wrong settings, so it counts only once somebody has the notice.
    /// Former settings cannot be corrected, and repeating an old password could lock the account.
    pub(super) fn served_recipients(&self, notice: &Notice, current: &MailSettings) -> Vec<String> {
        let attempt = |to: &str| self.attempts.get(&NoticeDelivery::new(notice, to));
        let has_it = |to: &str| notice.is_done_for(to) || matches!(attempt(to), Some(DeliveryAttempt::Accepted));
        let recipients = &notice.mail_settings(current).to;
        let works = recipients.iter().any(|to| has_it(to));
        let is_closed = |to: &str| match attempt(to) {
            Some(DeliveryAttempt::Failed { refusal, .. }) if refusal.is_server_wide => {
                refusal.is_permanent && notice.former_mail.is_some()
            }
            Some(DeliveryAttempt::Failed { refusal, .. }) => refusal.is_permanent && works,
            _ => false,
        };
        recipients.iter().filter(|to| has_it(to) || is_closed(to)).cloned().collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const PAUSE: Duration = Duration::from_secs(30);
    const FULL: SmtpRefusal = SmtpRefusal { is_server_wide: false, is_permanent: false };
    const CLOSED: SmtpRefusal = SmtpRefusal { is_server_wide: false, is_permanent: true };
    const SERVER_DOWN: SmtpRefusal = SmtpRefusal { is_server_wide: true, is_permanent: false };
    const BAD_LOGIN: SmtpRefusal = SmtpRefusal { is_server_wide: true, is_permanent: true };

    fn mail() -> MailSettings {
        MailSettings { server: "smtp:587".into(), to: vec!["ti".into(), "dona".into()], ..MailSettings::default() }
    }

    fn notice(id: &str) -> Notice {
        Notice { id: id.into(), ..Notice::default() }
    }

    /// Makes every attempt that is due, and returns them. `answer` gives `None` for one that hangs.
    fn run_due_attempts(
        attempts: &mut DeliverySchedule,
        outbox: &[Notice],
        now: Instant,
        answer: impl Fn(&str) -> Option<Result<(), SmtpRefusal>>,
    ) -> Vec<String> {
        let mut attempted = Vec::new();
        attempts.sync_with_outbox(outbox, now);
        loop {
            let due = attempts.due_deliveries(&outbox.iter().collect::<Vec<_>>(), &mail(), now);
            if due.is_empty() {
                return attempted;
            }
            for (delivery, _) in due {
                let name = format!("{} {}", delivery.id, delivery.to);
                attempts.begin_attempt(delivery.clone(), now);
                if let Some(result) = answer(&name) {
                    attempts.end_attempt(&delivery, result, PAUSE, now);
                }
                attempted.push(name);
            }
        }
    }

    fn only_ti(refusal: SmtpRefusal) -> impl Fn(&str) -> Option<Result<(), SmtpRefusal>> {
        move |name| Some(if name.ends_with("ti") { Err(refusal) } else { Ok(()) })
    }

    fn is_done(attempts: &DeliverySchedule, notice: &Notice, after_ms: i64) -> bool {
        attempts.progress(notice, &mail(), ClusterTime::saturating_from_millis(notice.at.millis() + after_ms)).is_done
    }

    #[test]
    fn full_mailbox_is_retried_for_five_days_without_delaying_others() {
        let (mut attempts, now, outbox) = (DeliverySchedule::default(), Instant::now(), [notice("a"), notice("b")]);
        assert_eq!(run_due_attempts(&mut attempts, &outbox, now, only_ti(FULL)), ["a ti", "a dona", "b ti", "b dona"]);
        assert_eq!(run_due_attempts(&mut attempts, &outbox, now + PAUSE / 2, only_ti(FULL)), [""; 0]);
        assert!(!is_done(&attempts, &outbox[0], 0) && is_done(&attempts, &outbox[0], GIVE_UP_AFTER_MS + 1));
        assert_eq!(run_due_attempts(&mut attempts, &outbox, now + PAUSE, |_| Some(Ok(()))), ["a ti", "b ti"]);
        assert!(outbox.iter().all(|notice| is_done(&attempts, notice, 0)));
    }

    #[test]
    fn permanently_refused_recipient_is_dropped_only_if_another_accepts() {
        let (mut attempts, now, outbox) = (DeliverySchedule::default(), Instant::now(), [notice("a")]);
        run_due_attempts(&mut attempts, &outbox, now, |_| Some(Err(CLOSED)));
        assert!(!is_done(&attempts, &outbox[0], GIVE_UP_AFTER_MS + 1));
        run_due_attempts(&mut attempts, &outbox, now + PAUSE, only_ti(CLOSED));
        assert!(is_done(&attempts, &outbox[0], 0));
    }

    #[test]
    fn slow_attempt_does_not_block_later_notices() {
        let (mut attempts, now, outbox) = (DeliverySchedule::default(), Instant::now(), [notice("a"), notice("b")]);
        let answer = |name: &str| (name != "a ti").then_some(Ok(()));
        assert_eq!(run_due_attempts(&mut attempts, &outbox, now, answer), ["a ti", "a dona", "b dona"]);
        assert_eq!(run_due_attempts(&mut attempts, &outbox, now + 10 * PAUSE, answer), ["b ti"]);
    }

    #[test]
    fn unreachable_mail_server_is_retried_with_oldest_notice_first() {
        let (mut attempts, now, outbox) = (DeliverySchedule::default(), Instant::now(), [notice("a"), notice("b")]);
        assert_eq!(run_due_attempts(&mut attempts, &outbox[..1], now, |_| Some(Err(SERVER_DOWN))), ["a ti", "a dona"]);
        assert_eq!(run_due_attempts(&mut attempts, &outbox, now, |_| Some(Err(SERVER_DOWN))), ["a ti", "a dona"]);
        assert_eq!(
            run_due_attempts(&mut attempts, &outbox, now + PAUSE, |_| Some(Ok(()))),
            ["a ti", "a dona", "b ti", "b dona"]
        );
    }

    #[test]
    fn former_mail_server_blocks_no_notice_and_refused_password_is_not_retried() {
        let outbox = [Notice { former_mail: Some(Box::new(mail())), ..notice("a") }, notice("b")];
        for (refusal, is_dropped) in [(SERVER_DOWN, false), (CLOSED, false), (BAD_LOGIN, true)] {
            let mut attempts = DeliverySchedule::default();
            let answer = |name: &str| Some(if name.starts_with('a') { Err(refusal) } else { Ok(()) });
            run_due_attempts(&mut attempts, &outbox, Instant::now(), answer);
            assert_eq!([is_done(&attempts, &outbox[0], 0), is_done(&attempts, &outbox[1], 0)], [is_dropped, true]);
        }
    }
}
