//! This node's evidence that the mail server accepts it. `notices` makes the attempts.
//!
//! The file `mail-check` carries it over a restart, so a node that keeps restarting does not keep trying a wrong password.

use minicbor::{Decode, Encode};
use plantao_node_clinic::pipeline::board::subtract_duration;
use plantao_node_rules::ops::notices::{MailSettings, Notice, Password};
use plantao_node_rules::{ClusterTime, codec};
use plantao_node_store::storage::fs::{read_bounded, write_durably};
use std::path::PathBuf;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

const HOUR_MS: i64 = 3_600_000;
const DAY_MS: i64 = 24 * HOUR_MS;
/// A mail server may be away for this long without an alarm.
pub(crate) const OUTAGE_TOLERANCE: Duration = Duration::from_secs(300);
const RETRY_MS_MIN: i64 = 10_000;
/// Less than [`OUTAGE_TOLERANCE`], so that the last node notices a server's return before the first one reports it.
const RETRY_MS_MAX: i64 = 240_000;

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum MailStatus {
    Untried,
    Accepted { at_ms: i64 },
    Retried,
    Fails,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum MailAttempt {
    /// The mail server has accepted a message.
    Delivered,
    /// The mail server has accepted the login and a recipient.
    Accepted,
    Failed,
    /// The password was refused. Another login with it could lock the account.
    LoginRefused,
    /// A message was refused, which a check without a message would not notice.
    MessageRefused,
}

#[derive(Clone, Copy, Default, PartialEq, Eq, Encode, Decode)]
struct MailEvidence {
    /// A checksum of the settings without their secrets, because the file is not encrypted.
    #[n(0)]
    settings: u32,
    #[n(1)]
    accepted_ms: Option<i64>,
    /// The time of the first failure since `accepted_ms`.
    #[n(2)]
    failed_ms: Option<i64>,
    #[n(3)]
    due_ms: i64,
    /// The failure is certain, and needs no retry to confirm it.
    #[n(4)]
    is_certain: bool,
    /// After a refused message, only an accepted message counts as evidence, even under new settings.
    #[n(5)]
    needs_message: bool,
    /// When the server last refused the password, unless it has accepted it since.
    #[n(6)]
    login_refused_ms: Option<i64>,
}

impl MailEvidence {
    fn status(self, now_ms: i64) -> MailStatus {
        let has_lasted = |since_ms: i64| u128::from(now_ms.abs_diff(since_ms)) >= OUTAGE_TOLERANCE.as_millis();
        match (self.accepted_ms.filter(|at_ms| (-HOUR_MS..DAY_MS).contains(&(now_ms - at_ms))), self.failed_ms) {
            _ if self.is_certain => MailStatus::Fails,
            (_, Some(since_ms)) if has_lasted(since_ms) => MailStatus::Fails,
            (_, Some(_)) => MailStatus::Retried,
            _ if self.needs_message => MailStatus::Retried,
            (Some(at_ms), None) => MailStatus::Accepted { at_ms },
            (None, None) => MailStatus::Untried,
        }
    }

    fn after_attempt(self, attempt: MailAttempt, now_ms: i64) -> Self {
        let since_ms = self.failed_ms.unwrap_or(now_ms);
        let failed = Self { failed_ms: Some(since_ms), ..self };
        let refused = Self { due_ms: now_ms + DAY_MS, is_certain: true, ..failed };
        match attempt {
            MailAttempt::Delivered => {
                Self { needs_message: false, ..self.after_attempt(MailAttempt::Accepted, now_ms) }
            }
            MailAttempt::MessageRefused => Self { needs_message: true, ..refused },
            MailAttempt::Accepted => Self {
                accepted_ms: Some(now_ms),
                failed_ms: None,
                due_ms: now_ms + DAY_MS - HOUR_MS,
                is_certain: false,
                login_refused_ms: None,
                ..self
            },
            MailAttempt::Failed => {
                Self { due_ms: now_ms + ((now_ms - since_ms) / 4).clamp(RETRY_MS_MIN, RETRY_MS_MAX), ..failed }
            }
            MailAttempt::LoginRefused => Self { login_refused_ms: Some(now_ms), ..refused },
        }
    }
}

/// This node's evidence about the mail server. Cheap to clone.
#[derive(Clone)]
pub struct MailCheck {
    state: Arc<Mutex<MailCheckState>>,
    file: PathBuf,
}

#[derive(Default)]
struct MailCheckState {
    record: MailEvidence,
    saved: MailEvidence,
    password: Option<Password>,
    unreached_monitor: Option<String>,
    has_internet: Option<bool>,
}

impl MailCheck {
    pub fn load(file: PathBuf) -> Self {
        let record = read_bounded(&file, 256).ok().and_then(|bytes| codec::decode_row(&bytes).ok()).unwrap_or_default();
        let state = MailCheckState { record, saved: record, ..MailCheckState::default() };
        Self { state: Arc::new(Mutex::new(state)), file }
    }

    pub(crate) fn status(&self, now_ms: i64) -> MailStatus {
        self.state().record.status(now_ms)
    }

    pub(crate) fn is_check_due(&self, mail: &MailSettings, now_ms: i64) -> bool {
        // Cluster time goes back in a restore.
        !(1..=DAY_MS + HOUR_MS).contains(&(self.state_for(mail).record.due_ms - now_ms)) && !mail.server.is_empty()
    }

    /// Whether messages wait, which they do for an hour after a refused password. Providers block an address that repeats one.
    pub(crate) fn is_sending_paused(&self, mail: &MailSettings, now_ms: i64) -> bool {
        self.state_for(mail).record.login_refused_ms.is_some_and(|at_ms| (now_ms - at_ms).abs() < HOUR_MS)
    }

    pub(crate) fn record_attempt(&self, mail: &MailSettings, attempt: MailAttempt, now_ms: i64) {
        let record = &mut self.state_for(mail).record;
        *record = record.after_attempt(attempt, now_ms);
    }

    /// Records an operator's test. The operator has seen its outcome, so no report may show a better one.
    pub(crate) fn record_test_result(&self, mail: &MailSettings, attempt: MailAttempt, now_ms: i64) {
        self.record_attempt(mail, attempt, now_ms);
        self.state().record.is_certain = attempt != MailAttempt::Delivered;
    }

    /// Brings the next daily check forward, because a message has not reached the mail server.
    pub(crate) fn recheck_soon(&self) {
        let record = &mut self.state().record;
        if record.failed_ms.is_none() {
            record.due_ms = 0;
        }
    }

    pub(crate) async fn save(&self) {
        let record = self.state().record;
        let file = self.file.clone();
        if std::mem::replace(&mut self.state().saved, record) != record {
            // Other tasks report a failing disk, and a lost file costs one more check.
            let _ = plantao_node_base::work::blocking(move || write_durably(&file, &codec::encode_row(&record))).await;
        }
    }

    /// Whether this cut-off node still reaches the mail server. `None` without evidence.
    pub(crate) fn has_internet(&self) -> Option<bool> {
        self.state().has_internet
    }

    /// Records whether the mail server is reachable. One that failed before the outage says nothing about the internet link.
    pub(crate) fn record_internet_reachability(&self, is_reached: Option<bool>) {
        let mut state = self.state();
        let has_worked = state.record.accepted_ms.is_some() && state.record.failed_ms.is_none();
        state.has_internet = is_reached.filter(|is_reached| *is_reached || has_worked);
    }

    pub(crate) fn unreached_monitor(&self) -> Option<String> {
        self.state().unreached_monitor.clone()
    }

    pub(crate) fn set_unreached_monitor(&self, origin: Option<String>) {
        self.state().unreached_monitor = origin;
    }

    /// Returns the state for these mail settings. A change of settings discards the evidence.
    fn state_for(&self, mail: &MailSettings) -> MutexGuard<'_, MailCheckState> {
        let plain =
            MailSettings { password: Password::default(), monitor: None, contact: String::new(), ..mail.clone() };
        let settings = crc32fast::hash(&codec::encode_row(&plain));
        let mut state = self.state();
        let former = state.password.replace(mail.password.clone());
        if state.record.settings != settings || former.is_some_and(|former| former != mail.password) {
            state.record =
                MailEvidence { settings, needs_message: state.record.needs_message, ..MailEvidence::default() };
        }
        state
    }

    fn state(&self) -> MutexGuard<'_, MailCheckState> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// Whether a notice has waited so long that `status` says so, and other nodes try to send it too.
pub(crate) fn is_notice_overdue(notice: &Notice, now: ClusterTime) -> bool {
    notice.at < subtract_duration(now, OUTAGE_TOLERANCE)
}

#[cfg(test)]
#[allow(clippy::unwrap_used, reason = "tests")]
mod tests {
    use super::*;

    #[test]
    fn mail_check_is_daily_and_fails_after_five_minutes_of_errors() {
        let accepted = MailEvidence::default().after_attempt(MailAttempt::Accepted, 0);
        assert_eq!(
            [accepted.due_ms, DAY_MS].map(|ms| accepted.status(ms)),
            [MailStatus::Accepted { at_ms: 0 }, MailStatus::Untried]
        );
        let failed = accepted.after_attempt(MailAttempt::Failed, 1_000).after_attempt(MailAttempt::Failed, 200_000);
        assert_eq!([300_000, 301_000].map(|ms| failed.status(ms)), [MailStatus::Retried, MailStatus::Fails]);
    }

    #[test]
    fn refused_message_is_cleared_only_by_a_delivered_message() {
        let checked = MailEvidence::default()
            .after_attempt(MailAttempt::MessageRefused, 0)
            .after_attempt(MailAttempt::Accepted, 1);
        assert_eq!(
            [checked, checked.after_attempt(MailAttempt::Delivered, 2)].map(|it| it.status(3)),
            [MailStatus::Retried, MailStatus::Accepted { at_ms: 2 }]
        );
    }

    #[tokio::test]
    async fn refused_password_is_not_retried_for_a_day_even_after_a_restart() {
        let (folder, mail) =
            (tempfile::tempdir().unwrap(), MailSettings { server: "smtp:587".into(), ..MailSettings::default() });
        let first = MailCheck::load(folder.path().join("check"));
        first.record_attempt(&mail, MailAttempt::LoginRefused, 0);
        first.save().await;
        let check = MailCheck::load(first.file);
        check.recheck_soon();
        assert!(
            !check.is_check_due(&mail, DAY_MS - 1)
                && check.is_check_due(&mail, DAY_MS)
                && check.status(1) == MailStatus::Fails
        );
        assert_eq!([HOUR_MS - 1, HOUR_MS].map(|ms| check.is_sending_paused(&mail, ms)), [true, false]);
        let corrected = MailSettings { password: Password("new".into()), ..mail };
        assert!(check.is_check_due(&corrected, 1) && !check.is_sending_paused(&corrected, 1));
        assert_eq!(check.status(1), MailStatus::Untried);
    }
}
