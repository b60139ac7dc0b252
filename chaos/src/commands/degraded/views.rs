//! Checks that all views agree on the faults: `todo`, `status`, `health`, `doctor`, and a real Prometheus with the shipped rules.

use super::deployment::Deployment;
use super::{WAIT_MAX, becomes_true_within};
use anyhow::Context as _;
use serde::Deserialize;
use serde_json::Value;
use std::collections::BTreeSet;

#[derive(Deserialize)]
struct TodoItem {
    kind: String,
    fault: bool,
    urgency: String,
    what: String,
}

/// Returns the kinds of the faults on which all views agree, or how the views differ. Each view looks at another moment, so they
/// may differ for a while.
pub(super) async fn fault_kinds_in_all_views(deployment: &Deployment) -> Result<BTreeSet<String>, String> {
    let mut last = Err(String::new());
    becomes_true_within(WAIT_MAX, async || {
        last = compare_views(deployment).await.map_err(|error| format!("the views disagree: {error:#}"));
        last.is_ok()
    })
    .await;
    last
}

async fn compare_views(deployment: &Deployment) -> anyhow::Result<BTreeSet<String>> {
    let run_cli = async |command: &[&str]| deployment.operator.run(&[command, &["--timeout", "10"]].concat()).await;
    let (todo, status, health, doctor) = tokio::try_join!(
        run_cli(&["todo", "-o", "json"]),
        run_cli(&["status", "--check"]),
        run_cli(&["health"]),
        run_cli(&["doctor"])
    )?;
    let items =
        Vec::<TodoItem>::deserialize(&serde_json::from_str::<Value>(&todo.stdout).context(todo.stderr)?["items"])?;
    let faults = Vec::from_iter(items.iter().filter(|item| item.fault));
    let kinds = BTreeSet::from_iter(faults.iter().map(|item| item.kind.clone()));

    let is_good = status.code == Some(0);
    anyhow::ensure!(is_good == faults.is_empty(), "todo has {kinds:?}, and status says\n{}", status.stdout);
    anyhow::ensure!(!is_good || health.code == Some(0), "status passes, and health says\n{}", health.stdout);
    anyhow::ensure!(is_good || doctor.code != Some(0), "status fails, and doctor passes");
    for (view, text) in [("status", &status.stdout), ("doctor", &doctor.stdout)] {
        // Each view measures anew, so figures such as a clock's offset differ.
        let words = |text: &str| text.replace(|it: char| it.is_whitespace() || it.is_ascii_digit(), "");
        let missing = faults.iter().find(|item| !words(text).contains(&words(&item.what)));
        anyhow::ensure!(missing.is_none(), "{view} lacks {:?}:\n{text}", missing.map(|item| &item.what));
    }

    let alerting = items.iter().filter(|item| item.fault || item.urgency == "today");
    let mut expected = BTreeSet::from_iter(alerting.map(|item| item.kind.clone()));
    let has_stopped = items.iter().any(|item| ["stopped", "unconfirmed"].contains(&item.urgency.as_str()));
    expected.extend(has_stopped.then(|| "PlantaoNoLeader".to_owned()));
    let alerts = deployment.prometheus.alert_kinds().await?;
    anyhow::ensure!(alerts == expected, "todo has {expected:?}, and Prometheus {alerts:?}");
    Ok(kinds)
}
