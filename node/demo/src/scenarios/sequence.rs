//! `demo --once` runs these scenarios: import, refused double bookings, images, a steady load, the loss of each node, a power
//! cut, a unit without internet, and the gateway. It then reports whether every claim held.

use super::{Demo, cut_off, drill, gateway, images, proof};
use crate::figures::{DemoFigures, DigestFigures, FailoverFigures, FaultFigures, LoadFigures};
use crate::printer::{Printer, print_issues};
use crate::{DemoOptions, EXIT_NOT_HELD, node_name, prepare_import_files, start_nodes};
use anyhow::Context;
use plantao_client::ConnectOptions;
use plantao_client::services::LINEARIZABLE;
use plantao_import::{
    ConflictReport, ImportProgress, ImportReport, Importer, ItemCounts, OnProgress, read_back,
    submit_conflicting_bookings,
};
use plantao_import_read::Phase;
use plantao_messages::{format_size, say};
use plantao_net::time::millis;
use plantao_node_local::local_cluster::checks::{
    AcknowledgedWritesReport, OverlapReport, check_acknowledged_writes, find_overlaps,
};
use plantao_node_local::local_cluster::load::{LoadOptions, WriteLoad};
use plantao_node_local::local_cluster::{LocalCluster, NodeSpec, Timers};
use plantao_synthetic::CONFLICTING_FILE;
use plantao_text::{Phrase, text};
use std::collections::BTreeMap;
use std::path::Path;
use std::process::ExitCode;
use std::sync::OnceLock;
use std::time::{Duration, Instant};

/// Goals of the first release, on the clinic's real data.
const IMPORT_MAX: Duration = Duration::from_secs(20);
const RESIDENT_MAX: u64 = 150 << 20;
const RESIDENT_WITH_IMAGES_MAX: u64 = 256 << 20;
const START_MAX: Duration = Duration::from_secs(2);
/// The time within which writes must succeed again after the leader is lost (promise 3).
const fn failover_time_limit(timers: Timers) -> Duration {
    match timers {
        Timers::Wan => Duration::from_millis(3_000),
        Timers::Lan => Duration::from_millis(1_600),
    }
}
/// The demo waits for this many acknowledged writes before and after each fault: one second of load.
const WRITES_TO_CONFIRM: usize = 200;
/// Runs all scenarios.
pub(crate) async fn run_scenario(
    options: &DemoOptions,
    directory: &Path,
    cluster: &mut LocalCluster,
    missing: &[NodeSpec],
    printer: &Printer,
) -> anyhow::Result<ExitCode> {
    let started_at = Instant::now();
    let mut figures = DemoFigures { timers: options.timers.as_str(), ..DemoFigures::default() };
    let lang = printer.lang;
    printer.print_line(text!("demo-once-title"));
    printer.print_step(text!("demo-cluster-step"));
    start_nodes(cluster, missing).await?;
    figures.create_ms = millis(started_at.elapsed());
    printer.print_detail(text!("demo-cluster-up", took = printer.format_seconds(started_at.elapsed())));
    let files = prepare_import_files(options, directory).await?;
    // The read deadline is long, because a failed read ends the demo and a busy machine may be slow.
    let mut patient = ConnectOptions::default();
    patient.retry.read_deadline = Duration::from_secs(60);
    let client = cluster.connect(&patient)?;

    let mut demo = Demo { cluster, client, files, figures, printer, lang };
    Box::pin(demo.import_clinic()).await?;
    Box::pin(demo.submit_conflicts()).await?;
    Box::pin(demo.import_again_and_read_back()).await?;
    Box::pin(images::run_scenario(&mut demo)).await?;
    Box::pin(demo.inject_faults(options.timers)).await?;
    Box::pin(demo.check_digests_and_overlaps()).await?;
    Box::pin(cut_off::run_scenario(&mut demo)).await?;
    Box::pin(gateway::run_scenario(&mut demo)).await?;
    proof::run_scenario(&mut demo).await?;
    drill::run_scenario(&mut demo).await?;
    let Demo { cluster, mut figures, .. } = demo;

    figures.set_overall_results(started_at.elapsed());
    printer.print_step(text!("demo-verdict-step"));
    printer.print_line(figures.verdict(lang));
    if let Some(path) = &options.json {
        let text = serde_json::to_vec_pretty(&figures).context("the figures cannot be written as JSON")?;
        std::fs::write(path, text).with_context(|| text!("system-cannot-write", path))?;
        printer.print_line(text!("demo-figures-in", file = path.display()));
    }
    cluster.stop_all().await?;
    printer.print_line(text!("demo-finished", took = printer.format_seconds(started_at.elapsed())));
    Ok(if figures.held { ExitCode::SUCCESS } else { ExitCode::from(EXIT_NOT_HELD) })
}

impl Demo<'_> {
    async fn import_clinic(&mut self) -> anyhow::Result<()> {
        let Self { printer, lang, .. } = *self;
        printer.print_step(text!("demo-import-step"));
        let before_images = OnceLock::new();
        let on_progress = |progress: ImportProgress| {
            if progress.phase == Phase::Images {
                before_images.get_or_init(|| resident_bytes(self.cluster));
            }
            printer.print_progress(&say!(lang, "demo-import"), progress);
        };
        let first = self.import_once(&on_progress).await?;
        let counts = format_counts(&first, printer);
        let took = Duration::from_millis(first.elapsed_ms);
        printer.print_detail(printer.with_duration(&counts, took));
        self.figures.record_claim("import_complete", first.is_clean(), say!(lang, "demo-import-complete", counts));
        self.record_time_goal("import_ms", took, IMPORT_MAX, &printer.with_duration(&say!(lang, "demo-import"), took));
        self.figures.import = Some(first);

        let with_images = resident_bytes(self.cluster);
        let records = before_images.into_inner().unwrap_or_else(|| with_images.clone());
        let sizes = |resident: &ResidentBytes| {
            let all = resident.iter().map(|(node, bytes)| format!("{node} {}", format_size(lang, *bytes)));
            all.collect::<Vec<_>>().join(", ")
        };
        let text = say!(lang, "demo-memory-with-records", sizes = sizes(&records));
        self.show_memory_goal("resident_bytes", &records, RESIDENT_MAX, &text);
        let text = say!(lang, "demo-memory-with-images", sizes = sizes(&with_images));
        self.show_memory_goal("resident_bytes_with_images", &with_images, RESIDENT_WITH_IMAGES_MAX, &text);
        self.figures.resident_bytes_after_import = records;
        self.figures.resident_bytes_after_images = with_images;
        Ok(())
    }

    fn show_memory_goal(&mut self, id: &'static str, resident: &ResidentBytes, limit: u64, text: &str) {
        self.printer.print_detail(text);
        let goal = say!(self.lang, "demo-with-goal", text, limit = format_size(self.lang, limit));
        self.figures.record_goal(id, resident.values().copied().max().unwrap_or(u64::MAX), limit, goal);
    }

    async fn import_once(&self, on_progress: OnProgress<'_>) -> anyhow::Result<ImportReport> {
        let report = Importer::new(&self.client).run(&self.files, on_progress).await?;
        print_issues(&report.issues, self.printer);
        if let Some(stopped) = &report.stopped {
            self.printer.print_detail(text!("demo-import-stopped", why = self.printer.format_error(stopped)));
        }
        Ok(report)
    }

    async fn submit_conflicts(&mut self) -> anyhow::Result<()> {
        let conflicting = self.files.join(CONFLICTING_FILE);
        if !tokio::fs::try_exists(&conflicting).await.unwrap_or(false) {
            return Ok(());
        }
        self.printer.print_step(text!("demo-conflicts-step"));
        let report = submit_conflicting_bookings(&self.client, &conflicting).await;
        let report = report.context(Phrase("server-cannot-read-conflicting-bookings"))?;
        let ConflictReport { refused, submitted, practitioner: professional, room, patient, .. } = report;
        let text = text!("demo-conflicts-refused", refused, submitted, professional, room, patient);
        self.show_claim("conflicts_refused", report.all_refused(), text);
        print_issues(&report.issues, self.printer);
        self.figures.conflicts = Some(report);
        Ok(())
    }

    async fn import_again_and_read_back(&mut self) -> anyhow::Result<()> {
        let Self { printer, lang, .. } = *self;
        printer.print_step(text!("demo-second-import-step"));
        let second = self.import_once(&|progress| printer.print_progress(&say!(lang, "demo-import"), progress)).await?;
        let tallies = [second.patients, second.records, second.appointments, second.images];
        let count = printer.format_number(tallies.iter().map(|tally| tally.unchanged).sum());
        let took = printer.format_seconds(Duration::from_millis(second.elapsed_ms));
        printer.print_detail(match second.nothing_changed() {
            true => text!("demo-nothing-changed", count, took),
            false => text!("demo-something-changed", count, took),
        });
        let claim = say!(lang, "demo-second-import-claim");
        self.figures.record_claim("second_import_changes_nothing", second.nothing_changed(), claim);
        self.figures.second_import = Some(second);

        printer.print_step(text!("demo-read-back-step"));
        for (node, only) in self.unit_clients()? {
            let on_progress = |progress| printer.print_progress(&node, progress);
            let report = read_back(&only, &self.files, LINEARIZABLE, &on_progress).await?;
            let [identical, expected] = [report.identical, report.expected].map(|count| printer.format_number(count));
            let size = format_size(lang, report.bytes);
            let text =
                say!(lang, "demo-records-read-back", node, identical, expected, size, consents = report.consents);
            printer.print_detail(printer.with_duration(&text, Duration::from_millis(report.elapsed_ms)));
            print_issues(&report.issues, printer);
            self.figures.record_claim("records_read_back", report.all_identical(), text);
            self.figures.read_back.insert(node, report);
        }
        Ok(())
    }
}

/// Resident memory in bytes, by node name.
type ResidentBytes = BTreeMap<String, u64>;

fn resident_bytes(cluster: &LocalCluster) -> ResidentBytes {
    let nodes = cluster.nodes().iter();
    nodes.filter_map(|node| Some((node.name().to_owned(), node.resident_bytes()?))).collect()
}

fn format_counts(report: &ImportReport, printer: &Printer) -> String {
    let lang = printer.lang;
    let count = |tally: ItemCounts| printer.format_number(tally.accepted());
    let with_count = |tally, what: String| format!("{} {what}", count(tally));
    [
        with_count(report.patients, say!(lang, "demo-patients")),
        with_count(report.practitioners, say!(lang, "demo-professionals")),
        with_count(report.locations, say!(lang, "demo-rooms")),
        with_count(report.organizations, say!(lang, "demo-units")),
        say!(lang, "demo-with-consents", records = count(report.records), consents = count(report.consents)),
        with_count(report.appointments, say!(lang, "demo-bookings")),
        with_count(report.images, say!(lang, "demo-images")),
    ]
    .join(", ")
}

impl Demo<'_> {
    /// Injects each fault while a write load runs.
    async fn inject_faults(&mut self, timers: Timers) -> anyhow::Result<()> {
        let Self { printer, lang, .. } = *self;
        printer.print_step(text!("demo-load-step"));
        let load = WriteLoad::start(&self.client, &LoadOptions::default()).await?;
        load.wait_for_acknowledged(Instant::now(), WRITES_TO_CONFIRM).await?;
        self.lose_the_leader(&load, timers).await?;
        self.kill_and_restart_all(&load).await?;
        printer.print_step(text!("demo-load-end-step"));
        let (stage, ledger) = load.stop().await?;
        self.figures.load = LoadFigures::from(&ledger);
        let writes = &self.figures.load;
        let [confirmed, bookings, records, retried, refused] =
            [writes.acknowledged, writes.bookings, writes.records, writes.retried, writes.refused]
                .map(|count| printer.format_number(count));
        let text = say!(lang, "demo-writes", confirmed, bookings, records, retried, refused);
        let open = say!(lang, "demo-open-writes", undecided = writes.undecided, failed = writes.failed);
        printer.print_detail(format!("{text}, {open}"));
        if let Some(failure) = &writes.first_failure {
            printer.print_detail(text!("demo-first-failure", why = printer.format_error(failure)));
        }
        let decided = writes.undecided == 0 && writes.failed == 0;
        self.figures.record_claim("every_write_decided", decided, say!(lang, "demo-all-decided", writes = text));

        printer.print_step(text!("demo-check-step"));
        self.cluster.wait_until_settled().await?;
        for (node, only) in self.unit_clients()? {
            let report = check_acknowledged_writes(&only, &stage, &ledger).await?;
            let AcknowledgedWritesReport { found, bookings, records, missing, different, unexpected, .. } = report;
            let [found, confirmed] = [found, bookings + records].map(|count| printer.format_number(count));
            let text = text!("demo-writes-found", node, found, confirmed, lost = missing, different, unexpected);
            self.show_claim("acknowledged_writes_there", report.passed(), text);
            self.figures.acknowledged.insert(node, report);
        }
        Ok(())
    }

    async fn check_digests_and_overlaps(&mut self) -> anyhow::Result<()> {
        let Self { printer, lang, .. } = *self;
        let digests = self.cluster.digests().await?;
        let first = digests.first().context("no node gave a digest")?;
        let equal = digests.len() == self.cluster.nodes().len()
            && digests.iter().all(|digest| {
                (digest.applied_index, &digest.content, &digest.chain, digest.rows)
                    == (first.applied_index, &first.content, &first.chain, first.rows)
            });
        self.figures.digests = digests.iter().map(DigestFigures::from).collect();
        for DigestFigures { node, engine, applied_index, rows, content, chain } in &self.figures.digests {
            let [index, rows] = [*applied_index, *rows].map(|number| printer.format_number(number));
            let [content, chain] = [content, chain].map(|digest| digest.get(..12).unwrap_or_default());
            printer.print_detail(text!("demo-digest", node, engine, index, rows, content, chain));
        }
        let text = say!(lang, "demo-digests-equal", index = printer.format_number(first.applied_index));
        self.figures.record_claim("digests_equal", equal, text);

        let overlaps = find_overlaps(&self.client).await?;
        let OverlapReport { units, practitioners: professionals, rooms, patients, .. } = overlaps;
        let bookings = printer.format_number(overlaps.appointments);
        let text = text!("demo-overlaps", bookings, units, professionals, rooms, patients);
        self.show_claim("nobody_booked_twice", overlaps.passed(), text);
        self.figures.overlaps = overlaps;
        Ok(())
    }

    async fn lose_the_leader(&mut self, load: &WriteLoad, timers: Timers) -> anyhow::Result<()> {
        let leader = self.cluster.wait_for_leader().await?;
        let killed = node_name(self.cluster, leader)?;
        let Self { printer, lang, .. } = *self;
        printer.print_step(text!("demo-kill-leader-step", node = killed));
        let at = Instant::now();
        self.cluster.kill(leader).await?;
        let gap = wait_for_writes(load, at).await?;
        let took_over = node_name(self.cluster, self.cluster.wait_for_leader().await?)?;
        let text = say!(lang, "demo-took-over", killed, leader = took_over);
        let pause = say!(lang, "demo-writes-paused", took = printer.format_seconds(gap));
        printer.print_detail(format!("{text}; {pause}"));
        self.figures.record_claim("another_took_over", took_over != killed, text);
        self.record_time_goal("failover_ms", gap, failover_time_limit(timers), &pause);
        self.figures.failover = Some(FailoverFigures { killed, took_over, writes_failed_ms: millis(gap) });
        let mut slowest = self.restart(leader).await?;
        for at in (0..self.cluster.nodes().len()).filter(|at| *at != leader) {
            slowest = slowest.max(self.kill_and_restart_one(load, at).await?);
        }
        let text = printer.with_duration(&say!(lang, "demo-node-start"), slowest);
        self.record_time_goal("start_ms", slowest, START_MAX, &text);
        Ok(())
    }

    async fn restart(&mut self, at: usize) -> anyhow::Result<Duration> {
        let node = node_name(self.cluster, at)?;
        let took = self.start_and_settle(at).await?;
        self.printer.print_detail(text!("demo-caught-up", node, took = self.printer.format_seconds(took)));
        let start_ms = BTreeMap::from([(node.clone(), millis(took))]);
        self.figures.faults.push(FaultFigures { kind: "restart", node, writes_failed_ms: None, start_ms });
        Ok(took)
    }

    async fn kill_and_restart_one(&mut self, load: &WriteLoad, at: usize) -> anyhow::Result<Duration> {
        let node = node_name(self.cluster, at)?;
        let printer = self.printer;
        let leads = self.cluster.wait_for_leader().await? == at;
        printer.print_step(if leads { text!("demo-kill-leader-step", node) } else { text!("demo-kill-step", node) });
        let since = Instant::now();
        self.cluster.kill(at).await?;
        let gap = wait_for_writes(load, since).await?;
        printer.print_detail(text!("demo-longest-pause", took = printer.format_seconds(gap)));
        let writes_failed_ms = Some(millis(gap));
        self.figures.faults.push(FaultFigures { kind: "kill", node, writes_failed_ms, start_ms: BTreeMap::new() });
        self.restart(at).await
    }

    async fn kill_and_restart_all(&mut self, load: &WriteLoad) -> anyhow::Result<()> {
        self.printer.print_step(text!("demo-stop-all-step"));
        let since = Instant::now();
        self.cluster.stop_all().await?;
        self.restart_all(load, "stop_all", since).await?;
        self.printer.print_step(text!("demo-kill-all-step"));
        let since = Instant::now();
        self.cluster.kill_all().await?;
        self.restart_all(load, "kill_all", since).await
    }

    async fn restart_all(&mut self, load: &WriteLoad, kind: &'static str, since: Instant) -> anyhow::Result<()> {
        let took = self.cluster.start_all().await?;
        self.cluster.wait_until_settled().await?;
        let gap = wait_for_writes(load, since).await?;
        let start_ms: BTreeMap<String, u64> =
            self.cluster.nodes().iter().map(|node| node.name().to_owned()).zip(took.into_iter().map(millis)).collect();
        let slowest = start_ms.values().copied().max().unwrap_or_default();
        let [took, pause] = [Duration::from_millis(slowest), gap].map(|time| self.printer.format_seconds(time));
        self.printer.print_detail(text!("demo-all-back", took, pause));
        let node = "all".to_owned();
        self.figures.faults.push(FaultFigures { kind, node, writes_failed_ms: Some(millis(gap)), start_ms });
        Ok(())
    }
}

/// Waits until writes are being acknowledged again. Returns how long no write succeeded around `since`.
async fn wait_for_writes(load: &WriteLoad, since: Instant) -> anyhow::Result<Duration> {
    load.wait_for_acknowledged(Instant::now(), WRITES_TO_CONFIRM).await?;
    Ok(load.ledger().longest_interruption(since).map(|interruption| interruption.length()).unwrap_or_default())
}
