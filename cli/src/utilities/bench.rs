//! `plantao bench write|book|read|read-local|image-put|image-get`: generates load with the client library, and times it. Every
//! benchmark writes patients that stay forever, so it runs only if every node reports that the cluster is a trial.

use crate::exit::Exit;
use crate::failure::{Failure, Result};
use crate::output::{Cell, Report, Table, Tone};
use crate::session::Session;
use clap::Args;
use indicatif::{ProgressBar, ProgressStyle};
use itertools::Itertools;
use plantao_json::Object;
use plantao_messages::{Lang, format_decimal};
use plantao_proto::admin::v1::{DiagnoseResponse, GetStatusResponse};
use plantao_synthetic::bench;
use plantao_synthetic::bench::{BenchKind, BenchOptions, BenchReport};
use plantao_text::{Phrase, code};
use std::collections::BTreeMap;
use std::time::Duration;
use tokio::task::JoinSet;

/// The check and case with which `Diagnose` reports that a node has `chunks.simulated_media`.
const SIMULATED_MEDIA_CHECK: (&str, &str) = ("D16", "simulated");

/// The spinner's refresh interval.
const SPINNER_INTERVAL: Duration = Duration::from_millis(200);

/// The operation that a benchmark measures.
#[derive(Debug, Clone, Copy, clap::ValueEnum)]
pub(crate) enum BenchKindArg {
    Write,
    Book,
    Read,
    ReadLocal,
    ImagePut,
    ImageGet,
}

impl From<BenchKindArg> for BenchKind {
    fn from(kind: BenchKindArg) -> Self {
        match kind {
            BenchKindArg::Write => Self::Write,
            BenchKindArg::Book => Self::Book,
            BenchKindArg::Read => Self::Read,
            BenchKindArg::ReadLocal => Self::ReadLocal,
            BenchKindArg::ImagePut => Self::ImagePut,
            BenchKindArg::ImageGet => Self::ImageGet,
        }
    }
}

#[derive(Debug, Args)]
pub(crate) struct BenchArgs {
    #[arg(value_enum, help = "help-bench-kind")]
    kind: BenchKindArg,
    #[arg(long, value_name = "N", default_value_t = 64, value_parser = clap::value_parser!(u32).range(1..=4_096), help = "help-bench-clients")]
    clients: u32,
    #[arg(long, value_name = "SEC", default_value_t = 10, value_parser = crate::time::seconds_parser(1..=3_600), help = "help-bench-seconds")]
    seconds: u64,
    #[arg(long, value_name = "SEC", default_value_t = 1, value_parser = crate::time::seconds_parser(0..=600), help = "help-bench-warmup")]
    warmup: u64,
    #[arg(long, value_name = "BYTES", default_value_t = 256, value_parser = clap::value_parser!(u32).range(1..=49_152), help = "help-bench-value-bytes")]
    value_bytes: u32,
    #[arg(long, value_name = "BYTES", default_value_t = 4_000_000,
        value_parser = clap::value_parser!(u32).range(140..=2_147_483_648), help = "help-bench-bytes")]
    bytes: u32,
}

pub(crate) async fn run(args: BenchArgs, session: &Session) -> Result<Exit> {
    check_cluster_is_trial(session).await?;
    let size = |number: u32| usize::try_from(number).unwrap_or(usize::MAX);
    let options = BenchOptions {
        clients: size(args.clients),
        duration: Duration::from_secs(args.seconds),
        warmup: Duration::from_secs(args.warmup),
        value_bytes: size(args.value_bytes),
        image_bytes: size(args.bytes),
        ..BenchOptions::new(args.kind.into())
    };
    let cluster = session.cluster_with_connections(|endpoints| options.connections_per_endpoint(endpoints))?;
    let bar = if session.out.quiet { ProgressBar::hidden() } else { ProgressBar::new_spinner() };
    let style = ProgressStyle::with_template("{spinner} {elapsed}");
    bar.set_style(style.unwrap_or_else(|_| ProgressStyle::default_spinner()));
    bar.enable_steady_tick(SPINNER_INTERVAL);
    let report = bench::run_benchmark(&cluster, &options).await.map_err(Failure::other);
    bar.finish_and_clear();
    let report = report?;
    session.out.print_report(&bench_report(session.out.lang, &report))?;
    Ok(if report.errors == 0 { Exit::Done } else { Exit::Partial })
}

/// Asks every node, because a single node may have been configured as a trial by mistake.
async fn check_cluster_is_trial(session: &Session) -> Result<()> {
    let cluster = session.admin_cluster()?;
    let mut requests = JoinSet::new();
    for node in cluster.admin_nodes() {
        let node = node.clone();
        requests.spawn(async move { tokio::try_join!(node.get_status(), node.diagnose()) });
    }
    let (diagnoses, mut errors): (Vec<_>, Vec<_>) = requests.join_all().await.into_iter().partition_result();
    if let Some(error) = errors.pop().filter(|_| diagnoses.is_empty()) {
        return Err(error.into());
    }
    let others = non_trial_members(&diagnoses);
    if others.is_empty() {
        return Ok(());
    }
    let why = session.out.lang.localize(Phrase("cli-nodes-not-for-benchmarks"));
    Err(Failure::Refused { code: code::BENCHMARK_REFUSED, why: format!("{why}: {}", others.join(", ")), help: None })
}

/// Names of the members that did not say that their media are simulated.
fn non_trial_members(diagnoses: &[(GetStatusResponse, DiagnoseResponse)]) -> Vec<String> {
    let mut members: BTreeMap<u64, &str> = BTreeMap::new();
    for (status, _) in diagnoses {
        members.insert(status.node_id, &status.node_name);
        members.extend(status.members.iter().map(|member| (member.node_id, member.name.as_str())));
    }
    for (status, diagnosis) in diagnoses {
        if diagnosis.checks.iter().any(|check| (check.id.as_str(), check.case.as_str()) == SIMULATED_MEDIA_CHECK) {
            members.remove(&status.node_id);
        }
    }
    members.into_values().map(str::to_owned).collect()
}

fn bench_report(lang: Lang, report: &BenchReport) -> Report {
    let number = |value: f64, digits| Cell::from(format_decimal(lang, value, digits));
    let ms = |time: f64| Cell::from(format!("{} ms", format_decimal(lang, time, 2)));
    let mut fields = vec![
        (Phrase("operations"), report.ops.to_string().into()),
        (Phrase("ops-per-second"), format!("{:.0}", report.ops_per_second).into()),
        (Phrase("p50"), ms(report.p50)),
        (Phrase("p99"), ms(report.p99)),
        (Phrase("p999"), ms(report.p999)),
        (Phrase("max"), ms(report.max)),
        (Phrase("seconds"), number(report.seconds, 1)),
        (Phrase("errors"), Cell::count(report.errors, Tone::Warn)),
        (Phrase("unknown-outcomes"), Cell::count(report.unknown, Tone::Warn)),
    ];
    if let Some(rate) = report.mb_per_second {
        fields.insert(2, (Phrase("megabytes-per-second"), number(rate, 1)));
    }
    fields.extend(report.first_error.iter().map(|error| (Phrase("reason"), error.into())));
    Report::one("bench", "bench", Object::new(report), Table::from_fields(lang, fields))
}

#[cfg(test)]
pub(crate) mod samples {
    //! A fixed run for golden files.
    use super::*;

    pub(crate) fn image_put(lang: Lang) -> Report {
        let mut report = sample_measurement();
        report.kind = BenchKind::ImagePut;
        (report.image_bytes, report.mb_per_second) = (Some(4_000_000), Some(96.25));
        bench_report(lang, &report)
    }

    pub(crate) fn write_bench_report(lang: Lang) -> Report {
        bench_report(lang, &sample_measurement())
    }

    fn sample_measurement() -> BenchReport {
        BenchReport {
            kind: BenchKind::Write,
            clients: 64,
            value_bytes: 256,
            image_bytes: None,
            mb_per_second: None,
            seconds: 10.0,
            ops: 61_500,
            ops_per_second: 6_150.0,
            p50: 9.5,
            p99: 21.25,
            p999: 40.0,
            max: 55.125,
            errors: 1,
            unknown: 1,
            retried: 2,
            first_error: Some("no node could answer\u{1b}".into()),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use plantao_proto::admin::v1::{Check, Member};

    #[test]
    fn every_member_must_report_that_the_cluster_is_a_trial() {
        let node = |node_id: u64, case: &str| {
            let member = |node_id| Member { node_id, name: format!("n{node_id}"), ..Member::default() };
            let members = vec![member(1), member(2), member(3)];
            let status = GetStatusResponse { node_id, members, ..GetStatusResponse::default() };
            let check = Check { id: "D16".to_owned(), case: case.to_owned(), ..Check::default() };
            (status, DiagnoseResponse { checks: vec![check], ..DiagnoseResponse::default() })
        };
        assert!(non_trial_members(&[node(1, "simulated"), node(2, "simulated"), node(3, "simulated")]).is_empty());
        assert_eq!(non_trial_members(&[node(1, "simulated"), node(2, "ok"), node(3, "simulated")]), ["n2"]);
        assert_eq!(non_trial_members(&[node(1, "simulated"), node(3, "unknown")]), ["n2", "n3"], "one was not asked");
    }
}
