//! `plantao health`: asks each admin endpoint whether its node is healthy. The request is small and fast, for monitoring probes.

use crate::exit::Exit;
use crate::failure::{Failure, Result, error_chain};
use crate::output::json::text_or_null;
use crate::output::{Cell, Report, Table, Tone, or_dash};
use crate::session::Session;
use plantao_client::Cluster;
use plantao_json::object;
use plantao_messages::{Lang, format_decimal};
use plantao_net::time::millis;
use plantao_proto::admin::v1::GetHealthResponse;
use plantao_text::Phrase;
use std::time::{Duration, Instant};

/// The health check of one endpoint.
pub(crate) struct HealthProbe {
    pub(super) address: String,
    latency: Duration,
    answer: Result<GetHealthResponse, String>,
}

pub(crate) async fn run(session: &Session) -> Result<Exit> {
    let cluster = session.admin_cluster()?;
    let probes = probe_all(&cluster).await;
    if probes.iter().all(|probe| probe.answer.is_err()) {
        let why = probes.iter().find_map(|probe| probe.answer.as_ref().err()).cloned().unwrap_or_default();
        return Err(Failure::Connect { why });
    }
    session.out.print_report(&health_report(&probes, session.out.lang))?;
    Ok(exit_code(&probes))
}

/// Asks all admin endpoints concurrently.
pub(crate) async fn probe_all(cluster: &Cluster) -> Vec<HealthProbe> {
    let probes = cluster.admin_nodes().iter().map(|node| async move {
        let began = Instant::now();
        let answer = node.get_health().await.map_err(|error| error_chain(&error));
        HealthProbe { address: node.address().to_owned(), latency: began.elapsed(), answer }
    });
    futures_util::future::join_all(probes).await
}

impl HealthProbe {
    /// Returns the node's response, or `None` if it did not answer.
    pub(crate) fn answer(&self) -> Option<&GetHealthResponse> {
        self.answer.as_ref().ok()
    }

    fn is_healthy(&self) -> bool {
        self.answer().is_some_and(|answer| answer.healthy)
    }

    /// Returns why the node is unhealthy or unreachable. Empty if the node is healthy.
    pub(crate) fn error_text(&self, lang: Lang) -> String {
        match &self.answer {
            Ok(answer) => {
                let messages = answer.faults.iter().map(|fault| lang.say(super::status::describe_with_code(fault)));
                messages.collect::<Vec<_>>().join("; ")
            }
            Err(why) => why.clone(),
        }
    }
}

/// If no node knows a leader, the cluster cannot write. Otherwise any unhealthy node makes the cluster degraded.
fn exit_code(probes: &[HealthProbe]) -> Exit {
    if !probes.iter().filter_map(HealthProbe::answer).any(|answer| answer.leader_id != 0) {
        Exit::NoLeader
    } else if probes.iter().all(HealthProbe::is_healthy) {
        Exit::Done
    } else {
        Exit::Degraded
    }
}

fn health_report(probes: &[HealthProbe], lang: Lang) -> Report {
    let items = probes.iter().map(|probe| {
        let answer = probe.answer();
        object! {
            address: &str = &probe.address,
            node_id: Option<u64> = answer.map(|answer| answer.node_id),
            name: Option<String> = answer.map(|answer| answer.node_name.clone()),
            healthy: bool = probe.is_healthy(),
            took_ms: u64 = millis(probe.latency),
            leader_id: Option<u64> = answer.map(|answer| answer.leader_id).filter(|leader| *leader != 0),
            term: Option<u64> = answer.map(|answer| answer.term),
            applied_index: Option<u64> = answer.map(|answer| answer.applied_index),
            error: Option<String> = Some(probe.error_text(Lang::En)).filter(|error| !error.is_empty()),
        }
    });
    let table = Table::of(probes)
        .left(Phrase("address"), |probe| match probe.answer {
            _ if probe.is_healthy() => Cell::marked(&probe.address, Tone::Good),
            Ok(_) => Cell::marked(&probe.address, Tone::Warn),
            Err(_) => Cell::marked(&probe.address, Tone::Bad),
        })
        .left(Phrase("node"), |probe| probe.answer().map_or("–", |answer| answer.node_name.as_str()))
        .left(Phrase("health-healthy"), |probe| Cell::yes_or_no(lang, probe.is_healthy()))
        .number(Phrase("health-took"), |probe| {
            format!("{} ms", format_decimal(lang, probe.latency.as_secs_f64() * 1_000.0, 1))
        })
        .left(Phrase("errors"), |probe| or_dash(text_or_null(&probe.error_text(lang))));
    Report::many("health", "endpoints", items, table)
}

#[cfg(test)]
#[allow(clippy::unwrap_used, reason = "tests")]
pub(crate) mod samples {
    //! Fixed answers for golden files.
    use super::*;
    use plantao_proto::admin::v1::Warning;

    fn probe(node_id: u64, name: &str) -> HealthProbe {
        let answer = GetHealthResponse {
            node_id,
            node_name: name.into(),
            healthy: true,
            term: 18,
            leader_id: 1,
            applied_index: 918_204,
            ..GetHealthResponse::default()
        };
        HealthProbe {
            address: format!("10.0.0.{node_id}:7401"),
            latency: Duration::from_micros(2_340),
            answer: Ok(answer),
        }
    }

    fn sample_probes() -> Vec<HealthProbe> {
        let mut sealed = probe(2, "jardins");
        let answer = sealed.answer.as_mut().unwrap();
        answer.healthy = false;
        answer.faults =
            vec![Warning { code: 2001, message: "this node is sealed\u{1b}[2J".into(), ..Default::default() }];
        let silent = HealthProbe { answer: Err(crate::golden::connection_refused_cause()), ..probe(3, "cofre") };
        vec![probe(1, "centro"), sealed, silent]
    }

    pub(crate) fn sample_report(lang: Lang) -> Report {
        health_report(&sample_probes(), lang)
    }

    #[test]
    fn exit_code_distinguishes_healthy_degraded_and_no_leader() {
        assert_eq!(exit_code(&[probe(1, "centro"), probe(2, "jardins")]), Exit::Done);
        assert_eq!(exit_code(&sample_probes()), Exit::Degraded);
        let mut lost = probe(1, "centro");
        let answer = lost.answer.as_mut().unwrap();
        (answer.leader_id, answer.healthy) = (0, false);
        assert_eq!(exit_code(&[lost]), Exit::NoLeader);
    }
}
