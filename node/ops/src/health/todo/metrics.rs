//! The claims and findings of the whole cluster as metrics, so that one scrape target is enough.
//!
//! Each scrape renders them anew, so a finding that has ended leaves no series behind. Only nodes are named in labels, because the
//! name of a disk or a computer may be that of a person.

use super::{TodoList, TodoReader, TodoReport};
use crate::backup::copies::BackupCopy;
use metrics::gauge;
use metrics_exporter_prometheus::PrometheusBuilder;
use plantao_node_clinic::metrics as names;
use plantao_node_clinic::metrics::as_gauge;
use plantao_node_clinic::pipeline::Error;
use std::time::Duration;
use tokio::time::timeout;

/// Several servers that scrape one node share a list up to this age.
const AGE_MAX: Duration = Duration::from_secs(5);
/// Prometheus's timeout is at most its interval, which may be five seconds. A list takes longer only until a node that has just
/// failed is noticed, and the scrape then has the last list with its age.
const WAIT_MAX: Duration = Duration::from_secs(4);

impl TodoList {
    /// Returns the metrics in Prometheus's text format.
    pub async fn render_cluster_metrics(self) -> String {
        let todo = self.clone();
        let rendering = async move {
            let report = todo.report(TodoReader::Prometheus, todo.protection.last_30_days()).await.ok()?;
            render_with_own_recorder(|| todo.set_cluster_gauges(&report))
        };
        let _ = timeout(WAIT_MAX, self.scraped.refresh(AGE_MAX, Box::pin(rendering))).await;
        let Some((age, text)) = self.scraped.last() else { return String::new() };
        let age = render_with_own_recorder(|| {
            gauge!(names::FINDINGS_AGE).set(age);
            Ok(())
        });
        format!("{text}{}", age.unwrap_or_default())
    }

    fn set_cluster_gauges(&self, report: &TodoReport) -> Result<(), Error> {
        let open = || report.items.iter().filter(|item| item.is_open());
        for item in open() {
            let urgency = item.wire.urgency().as_str_name().trim_start_matches("URGENCY_").to_lowercase();
            let kind = item.wire.kind.as_str();
            let class = if item.wire.is_fault { "fault" } else { "task" };
            for node in item.about.iter().cloned().chain(item.about.is_empty().then(String::new)) {
                let labels = [("kind", kind), ("class", class), ("urgency", &urgency), ("node", &node)];
                gauge!(names::FINDINGS, &labels.map(|(name, value)| (name, value.to_owned()))).increment(1);
            }
        }
        gauge!(names::WORK_STOPPED).set(u8::from(report.has_work_stopped()));
        for claim in report.claims.iter().filter(|claim| claim.node_id != 0) {
            // Nothing is known about a node that does not answer.
            let is_heard = report.members.iter().any(|one| one.node == claim.node_id && one.has_answered());
            let state = if is_heard { claim.status() } else { "unknown" };
            let labels = [("node", claim.subject.clone()), ("claim", claim.kind.clone()), ("state", state.to_owned())];
            gauge!(names::NODE_CLAIMS, &labels).set(1);
        }
        let now = self.requests.consensus().cluster_time();
        let restorable = BackupCopy::read_all(self.requests.view(), now)?.into_iter().filter(BackupCopy::is_restorable);
        let age_ms = restorable.map(|copy| copy.age_ms().unsigned_abs()).min();
        gauge!(names::BACKUP_AGE).set(age_ms.map_or(f64::NAN, |ms| as_gauge(ms / 1_000)));
        Ok(())
    }
}

/// Renders only the metrics that the given function sets.
fn render_with_own_recorder(record: impl FnOnce() -> Result<(), Error>) -> Option<String> {
    let recorder = PrometheusBuilder::new().build_recorder();
    metrics::with_local_recorder(&recorder, names::describe);
    metrics::with_local_recorder(&recorder, record).ok()?;
    Some(recorder.handle().render())
}
