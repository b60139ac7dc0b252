//! Checks that all views agree on the faults: `todo`, `status`, `health`, `doctor`, and a real Prometheus with the shipped rules.

use super::deployment::Deployment;
use super::trial::{PATIENCE, holds_within};
use anyhow::Context as _;
use plantao_net::transport::http::get_directly;
use serde::Deserialize;
use serde_json::{Value, json};
use std::collections::BTreeSet;
use std::net::{SocketAddr, TcpListener};
use std::path::Path;
use std::process::Stdio;
use tokio::process::{Child, Command};

const RULES: &str = include_str!("../../../../deploy/prometheus/rules.yml");

pub(super) struct Prometheus {
    address: SocketAddr,
    _process: Child,
}

impl Prometheus {
    pub(super) fn start(folder: &Path, target: SocketAddr) -> anyhow::Result<Self> {
        let targets = json!([{ "targets": [target], "labels": { "network": "chaos" } }]);
        let settings = json!({
            "global": { "scrape_interval": "5s", "evaluation_interval": "2s" },
            "rule_files": ["rules.yml"],
            "scrape_configs": [{ "job_name": "plantao", "static_configs": targets }],
        });
        std::fs::create_dir_all(folder)?;
        std::fs::write(folder.join("rules.yml"), RULES)?;
        std::fs::write(folder.join("prometheus.yml"), settings.to_string())?;
        let address = TcpListener::bind("127.0.0.1:0")?.local_addr()?;
        let mut command = Command::new("prometheus");
        command.args(["--config.file=prometheus.yml", "--storage.tsdb.path=data"]);
        command.arg(format!("--web.listen-address={address}")).current_dir(folder);
        let process = command.stderr(Stdio::null()).kill_on_drop(true).spawn().context("cannot start prometheus")?;
        Ok(Self { address, _process: process })
    }

    /// Returns the label `kind` of each alert, or its name if it has none. An alert counts before its `for` has passed.
    async fn alerts(&self) -> anyhow::Result<BTreeSet<String>> {
        let answer = get_directly(&format!("http://{}/api/v1/alerts", self.address), PATIENCE).await?;
        let answer: Value = serde_json::from_str(&answer.text().await?)?;
        let labels = answer["data"]["alerts"].as_array().context("no alerts")?.iter().map(|alert| &alert["labels"]);
        Ok(labels.filter_map(|it| it["kind"].as_str().or(it["alertname"].as_str())).map(str::to_owned).collect())
    }
}

#[derive(Deserialize)]
struct TodoItem {
    kind: String,
    fault: bool,
    urgency: String,
    what: String,
}

/// Returns the kinds of the faults on which all views agree, or how the views differ. Each view looks at another moment, so they
/// may differ for a while.
pub(super) async fn agreed_faults(deployment: &Deployment) -> Result<BTreeSet<String>, String> {
    let mut last = Err(String::new());
    holds_within(PATIENCE, async || {
        last = compare(deployment).await.map_err(|error| format!("the views disagree: {error:#}"));
        last.is_ok()
    })
    .await;
    last
}

async fn compare(deployment: &Deployment) -> anyhow::Result<BTreeSet<String>> {
    let ask = async |command: &[&str]| deployment.operator.run(&[command, &["--timeout", "10"]].concat()).await;
    let (todo, status, health, doctor) = tokio::try_join!(
        ask(&["todo", "-o", "json"]),
        ask(&["status", "--check"]),
        ask(&["health"]),
        ask(&["doctor"])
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
    let alerts = deployment.prometheus.alerts().await?;
    anyhow::ensure!(alerts == expected, "todo has {expected:?}, and Prometheus {alerts:?}");
    Ok(kinds)
}
