//! The logs and restarts of this node's process and of its web apps (docs/decisions/application.md).
//!
//! ```text
//! operator ─► restart ─► the node's run: `plantaod run` rehearses, stops in order, and starts anew
//!                     └► a web app's run: noted ─► the answer to its next report ─► the web app does the same
//! ```

use crate::signals::web_apps::WebAppMonitor;
use plantao_net::system::process::{program, recent_log};
use plantao_node_base::work;
use plantao_node_clinic::pipeline::Requests;
use plantao_proto::admin::v1::Process;
use plantao_proto::public::v1::{ReportProcessRequest, ReportProcessResponse};
use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;
use tokio::sync::{mpsc, oneshot, watch};
use tokio::time::Instant;

/// A restart order expires if the web app has not fetched it within this time, so that it cannot fire hours later. Web apps
/// report every second.
const REPORTS_WITHIN: Duration = Duration::from_secs(10);
/// The size limit of each web app's log. The logs of the node and of several web apps must fit into one response.
const WEB_APP_LOG_BYTES_MAX: usize = 32 << 10;

/// An operator's order to restart the node. The receiver replies with success, or with the reason why the node keeps running.
pub type RestartOrder = oneshot::Sender<Result<(), String>>;

#[derive(Clone)]
pub struct ProcessControl {
    pub(crate) requests: Requests,
    web_apps: WebAppMonitor,
    /// Each web app's last report, by address. The report stays after the web app exits, because its log is needed most then.
    reports: Arc<Mutex<BTreeMap<String, WebAppReport>>>,
    orders: mpsc::Sender<RestartOrder>,
    /// The variables of this server's `web.env`.
    pub(crate) web_settings: watch::Receiver<BTreeMap<String, String>>,
}

struct WebAppReport {
    process: Process,
    received_at: Instant,
    ordered_at: Option<Instant>,
}

impl ProcessControl {
    pub fn new(
        requests: Requests,
        web_apps: WebAppMonitor,
        orders: mpsc::Sender<RestartOrder>,
        web_settings: watch::Receiver<BTreeMap<String, String>>,
    ) -> Self {
        Self { requests, web_apps, reports: Arc::default(), orders, web_settings }
    }

    /// Lists this node's process and then each expected web app, with the last `lines` lines of each log.
    pub(crate) async fn list_with_logs(&self, lines: usize) -> Vec<Process> {
        // Use a timeout, because the executable may be on a disk that hangs.
        let outdated = tokio::time::timeout(Duration::from_secs(2), work::blocking(program::is_binary_replaced)).await;
        let own = Process {
            run: program::run_id(),
            version: env!("CARGO_PKG_VERSION").to_owned(),
            answers: true,
            outdated: matches!(outdated, Ok(Ok(true))),
            log: recent_log::last_lines(lines),
            ..Process::default()
        };
        let web_apps = self.web_apps.states().into_iter().map(|(web_app, _)| match self.reports().get(&web_app) {
            Some(WebAppReport { process, received_at, .. }) => {
                let log = process.log[process.log.len().saturating_sub(lines)..].to_vec();
                Process { answers: received_at.elapsed() < REPORTS_WITHIN, log, ..process.clone() }
            }
            None => Process { page: web_app, ..Process::default() },
        });
        [own].into_iter().chain(web_apps).collect()
    }

    /// Restarts the process with this run id. Does nothing if that run has already ended.
    pub(crate) async fn restart_by_run_id(&self, run: u64) -> Result<(), String> {
        if run == program::run_id() {
            let (order, answer) = oneshot::channel();
            // If the channel is closed, the node is already stopping.
            let _ = self.orders.send(order).await;
            answer.await.unwrap_or(Ok(()))?;
        } else if let Some(report) = self.reports().values_mut().find(|report| report.process.run == run) {
            (report.ordered_at, report.process.obstacle) = (Some(Instant::now()), String::new());
        }
        Ok(())
    }

    pub(crate) fn record_report(&self, report: ReportProcessRequest) -> ReportProcessResponse {
        let ReportProcessRequest { page: web_app, run, version, outdated, obstacle, obstacle_id, log, would_not_start } =
            report;
        self.web_apps.record_start_check(&web_app, would_not_start);
        let obstacle_text = (!obstacle_id.is_empty())
            .then(|| plantao_proto::public::v1::Text { id: format!("{obstacle_id:.100}"), ..Default::default() });
        let expected = self.web_apps.states();
        let mut reports = self.reports();
        let before = reports.remove(&web_app).filter(|before| before.process.run == run);
        let ordered_at = before.as_ref().and_then(|before| before.ordered_at);
        let restart = ordered_at.is_some_and(|order_time| order_time.elapsed() < REPORTS_WITHIN);
        let before = before.map(|before| before.process).unwrap_or_default();
        let process = Process {
            page: web_app.clone(),
            run,
            version: format!("{version:.40}"),
            answers: true,
            outdated,
            obstacle_text: if obstacle.is_empty() { before.obstacle_text } else { obstacle_text },
            obstacle: if obstacle.is_empty() { before.obstacle } else { format!("{obstacle:.1000}") },
            log: if log.is_empty() { before.log } else { log_tail(log) },
        };
        let needs_log = process.log.is_empty();
        reports.insert(web_app, WebAppReport { process, received_at: Instant::now(), ordered_at: None });
        // `WebAppMonitor` limits the number of expected web apps, which bounds this map.
        reports.retain(|web_app, _| expected.iter().any(|(address, _)| address == web_app));
        ReportProcessResponse { restart, needs_log, ..Default::default() }
    }

    fn reports(&self) -> MutexGuard<'_, BTreeMap<String, WebAppReport>> {
        self.reports.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

fn log_tail(mut log: Vec<String>) -> Vec<String> {
    let mut bytes = 0;
    let fits = |line: &&String| {
        bytes += line.len();
        bytes <= WEB_APP_LOG_BYTES_MAX
    };
    let kept = log.iter().rev().take(recent_log::LINES_MAX).take_while(fits).count();
    log.split_off(log.len() - kept)
}
