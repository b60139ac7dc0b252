//! Runs a real Prometheus with the shipped rules, and reads its alerts.

use super::WAIT_MAX;
use anyhow::Context as _;
use plantao_net::transport::http::get_directly;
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
    pub(super) async fn alert_kinds(&self) -> anyhow::Result<BTreeSet<String>> {
        let answer = get_directly(&format!("http://{}/api/v1/alerts", self.address), WAIT_MAX).await?;
        let answer: Value = serde_json::from_str(&answer.text().await?)?;
        let labels = answer["data"]["alerts"].as_array().context("no alerts")?.iter().map(|alert| &alert["labels"]);
        Ok(labels.filter_map(|it| it["kind"].as_str().or(it["alertname"].as_str())).map(str::to_owned).collect())
    }
}
