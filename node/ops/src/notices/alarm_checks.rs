//! Tests the path of an alarm before it is needed: each node's way to the mail server, and the leader's call to an outside monitor.

use super::{Notices, POLL_INTERVAL, smtp};
use crate::health::claims::{JudgedClaim, causes};
use crate::signals::links;
use crate::signals::mail_check::MailAttempt;
use anyhow::{anyhow, ensure};
use futures_util::{FutureExt as _, StreamExt as _, stream};
use plantao_messages::notices as say;
use plantao_net::transport::{self, Network};
use plantao_node_base::config::address::is_loopback;
use plantao_node_clinic::outbox::OutboxRequests;
use plantao_node_rules::Interval;
use plantao_node_rules::ops::backup::{active_mail_settings, is_mail_held};
use plantao_node_rules::ops::notices::Notice;
use plantao_text::Phrase;
use std::io::ErrorKind::ConnectionRefused;
use std::time::Duration;
use tokio::time::{Instant, sleep, timeout};
use tracing::warn;

/// The timeout of a test message, for whose result an operator waits.
const TEST_TIME_MAX: Duration = Duration::from_secs(100);
const TESTS_AT_ONCE: usize = 3;
const NODE_STAGGER: Duration = Duration::from_secs(1);
const MONITOR_CALL_INTERVAL: Duration = Duration::from_secs(120);
const CALL_TIME_MAX: Duration = Duration::from_secs(10);
const RETRY_AFTER: Duration = Duration::from_secs(20);
/// A minute of failed calls is worth a warning.
const FAILED_CALLS_MAX: u32 = 3;

impl Notices {
    /// Sends a test message, or this month's report so far, past the outbox. Every recipient is tried.
    pub(crate) async fn send_test_mail(&self, is_report: bool) -> anyhow::Result<()> {
        let now = self.now();
        let status = self.requests.consensus().status();
        if self.outages.availability().is_confirmed {
            // The operator may have changed the settings at another node a moment ago.
            let _ = self.requests.catch_up().await;
        }
        let (subject, body) = match is_report {
            true => self.monthly_report_text(Interval { start: self.month_start(now), end: now }).await?,
            false => say::test_mail(&links::member_name(&status, status.node)),
        };
        let mail = active_mail_settings(self.requests.view())?;
        ensure!(!is_mail_held(self.requests.view())?, Phrase("service-restored-cluster-sends-no-e"));
        ensure!(!mail.server.is_empty(), Phrase("service-no-mail-server-set-plantao-notice"));
        let id = format!("test-{}.{}", status.node, now.millis());
        let notice = Notice { id, at: now, subject, body, ..Notice::default() };
        let cluster = self.identity.cluster();
        let mut attempts = Vec::new();
        for to in &mail.to {
            attempts.push(smtp::send_notice(&mail, cluster.as_str(), &notice, None, to).boxed());
        }
        let sending = stream::iter(attempts).buffered(TESTS_AT_ONCE).collect::<Vec<_>>().boxed();
        let results = timeout(TEST_TIME_MAX, sending).await;
        let best = results.iter().flatten().min_by_key(|result| result.is_err());
        let outcome = match best {
            Some(Ok(())) => MailAttempt::Delivered,
            Some(Err(unsent)) if unsent.is_refused_login => MailAttempt::LoginRefused,
            Some(Err(unsent)) if !unsent.refusal.is_server_wide => MailAttempt::MessageRefused,
            _ => MailAttempt::Failed,
        };
        self.claims.mail_check().record_test_result(&mail, outcome, self.now().millis());
        let mut faults = Vec::new();
        for (to, result) in mail.to.iter().zip(results.map_err(|_| anyhow!(Phrase("service-no-answer-in-time")))?) {
            match result {
                Ok(()) => {}
                Err(unsent) if unsent.refusal.is_server_wide => return Err(unsent.error),
                Err(unsent) => faults.push(format!("{to}: {}", unsent.error)),
            }
        }
        ensure!(faults.is_empty(), faults.join("; "));
        Ok(())
    }

    /// A node that is cut off does not try, because a failure of its link says nothing about the mail server.
    pub(super) async fn check_mail_server(&self) {
        let check = self.claims.mail_check();
        let has_internet = || self.outages.availability().is_confirmed;
        // A read error can be ignored here, because unreadable rows stop the node.
        let settings = || active_mail_settings(self.requests.view()).unwrap_or_default();
        loop {
            sleep(POLL_INTERVAL).await;
            let mail = settings();
            if check.is_check_due(&mail, self.now().millis()) && has_internet() {
                // A mail server limits the connections of one account, so the nodes take turns.
                let members = self.requests.consensus().status().members;
                let earlier = members.into_iter().filter(|one| one.id < self.requests.node().get());
                sleep(earlier.map(|_| NODE_STAGGER).sum()).await;
                let probed = Box::pin(smtp::probe_mail_server(&mail, self.identity.cluster().as_str())).await;
                let outcome = probed.err().map_or(MailAttempt::Accepted, |unsent| {
                    warn!(refusal = ?unsent.refusal, "the mail server does not accept this node");
                    if unsent.is_refused_login { MailAttempt::LoginRefused } else { MailAttempt::Failed }
                });
                // An operator's test may have overtaken this one.
                if has_internet() && settings() == mail && check.is_check_due(&mail, self.now().millis()) {
                    check.record_attempt(&mail, outcome, self.now().millis());
                }
            }
            check.save().await;
        }
    }

    /// The mail server is the one host outside the cluster that a cut-off unit may call to test its internet link.
    pub(super) async fn check_internet(&self) {
        let is_cut_off =
            || OutboxRequests::new(&self.requests).outbox_report().is_ok_and(|report| report.cut_off_since.is_some());
        loop {
            let server = active_mail_settings(self.requests.view()).unwrap_or_default().server;
            if !server.is_empty() && !is_loopback(&server) && is_cut_off() {
                let called = timeout(CALL_TIME_MAX, Network::System.connect(&server, None)).await;
                let is_reached =
                    called.is_ok_and(|called| called.err().is_none_or(|it| it.kind() == ConnectionRefused));
                self.claims.mail_check().record_internet_reachability(Some(is_reached));
                let due = Instant::now() + MONITOR_CALL_INTERVAL;
                while Instant::now() < due && is_cut_off() {
                    sleep(POLL_INTERVAL).await;
                }
            } else {
                self.claims.mail_check().record_internet_reachability(None);
                sleep(POLL_INTERVAL).await;
            }
        }
    }

    /// Calls the external monitor regularly. The monitor raises its own alarm when the calls stop.
    pub(super) async fn run_monitor_calls(&self) {
        let mut called = None;
        let mut due = Instant::now();
        let mut failures = 0;
        loop {
            sleep(POLL_INTERVAL).await;
            let url = active_mail_settings(self.requests.view()).ok().and_then(|mail| mail.monitor);
            let url = url.filter(|_| self.requests.consensus().is_leader());
            if url != called {
                (called, due, failures) = (url, Instant::now(), 0);
            }
            if let Some(url) = called.as_ref().filter(|_| Instant::now() >= due && self.can_send_alarm_mail()) {
                // The error would quote the URL, which is a secret.
                failures = if call_monitor_url(url.as_str()).await.is_ok() { 0 } else { failures + 1 };
                due = Instant::now() + if failures == 0 { MONITOR_CALL_INTERVAL } else { RETRY_AFTER };
            }
            let unreached =
                called.as_ref().filter(|_| failures > FAILED_CALLS_MAX).and_then(|url| monitor_origin(url.as_str()));
            self.claims.mail_check().set_unreached_monitor(unreached);
        }
    }

    fn can_send_alarm_mail(&self) -> bool {
        let can_commit = self.outages.availability().is_confirmed
            && self.requests.consensus().low_disk_voters_if_blocking().is_none();
        let is_mail_fault = |one: &JudgedClaim| one.state.is_due_to(&[&causes::MAIL_FAILS]);
        can_commit && self.claims.server_claims().is_ok_and(|all| !all.iter().any(is_mail_fault))
    }
}

/// Returns the part of a monitor's URL that is not secret, or `None` if the URL is invalid.
pub(crate) fn monitor_origin(url: &str) -> Option<String> {
    let url = reqwest::Url::parse(url).ok().filter(|url| ["http", "https"].contains(&url.scheme()))?;
    Some(url.origin().ascii_serialization())
}

async fn call_monitor_url(url: &str) -> anyhow::Result<()> {
    let mut answer = transport::http::client_builder(CALL_TIME_MAX).build()?.get(url).send().await?;
    ensure!(answer.status().is_success());
    // healthchecks.io refuses an unknown check with status 200 and "OK (not found)".
    ensure!(!answer.chunk().await?.is_some_and(|body| body.starts_with(b"OK (")));
    Ok(())
}
