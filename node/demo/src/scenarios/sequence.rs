//! `demo --once` runs these scenarios: import, refused double bookings, images, a steady load, the loss of each node, a power
//! cut, a unit without internet, and the gateway. It then reports whether every claim held.

use super::{images, proof};
use crate::figures::{DemoFigures, DigestFigures, FailoverFigures, FaultFigures, LoadFigures, hexadecimal};
use crate::printer::{Printer, print_issues};
use crate::{DemoOptions, EXIT_NOT_HELD, node_name, prepare_import_files, start_nodes};
use anyhow::Context;
use plantao_client::services::LINEARIZABLE;
use plantao_client::{Cluster, ConnectOptions};
use plantao_import::{
    ImportProgress, ImportReport, Importer, ItemCounts, OnProgress, read_back, submit_conflicting_bookings,
};
use plantao_import_read::Phase;
use plantao_messages::{format_size, say};
use plantao_net::time::millis;
use plantao_node_local::local_cluster::checks::{check_acknowledged_writes, find_overlaps};
use plantao_node_local::local_cluster::load::{LoadOptions, WriteLoad};
use plantao_node_local::local_cluster::{LocalCluster, NodeSpec, Timers};
use plantao_synthetic::CONFLICTING_FILE;
use plantao_text::{Phrase, text};
use std::collections::BTreeMap;
use std::path::Path;
use std::process::ExitCode;
use std::sync::{Mutex, PoisonError};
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
    printer.print_line(&say!(lang, "demo-once-title"));
    printer.print_step(&say!(lang, "demo-cluster-step"));
    start_nodes(cluster, missing).await?;
    figures.create_ms = millis(started_at.elapsed());
    printer.print_detail(&say!(lang, "demo-cluster-up", took = printer.format_seconds(started_at.elapsed())));
    let files = prepare_import_files(options, directory).await?;
    // The read deadline is long, because a failed read ends the demo and a busy machine may be slow.
    let mut patient = ConnectOptions::default();
    patient.retry.read_deadline = Duration::from_secs(60);
    let client = cluster.connect(&patient)?;

    Box::pin(import_clinic(cluster, &client, &files, &mut figures, printer)).await?;
    Box::pin(submit_conflicts(&client, &files, &mut figures, printer)).await?;
    Box::pin(import_again_and_read_back(cluster, &client, &files, &mut figures, printer)).await?;
    Box::pin(images::run_scenario(cluster, &client, &files, &mut figures, printer)).await?;
    Box::pin(inject_faults(options, cluster, &client, &mut figures, printer)).await?;
    Box::pin(check_digests_and_overlaps(cluster, &client, &mut figures, printer)).await?;
    Box::pin(super::cut_off::run_scenario(cluster, &client, &mut figures, printer)).await?;
    Box::pin(super::gateway::run_scenario(cluster, &mut figures, printer)).await?;
    proof::run_scenario(cluster, &mut figures, printer).await?;
    super::drill::run_scenario(cluster, &mut figures, printer).await?;

    figures.set_overall_results(started_at.elapsed());
    printer.print_step(&say!(lang, "demo-verdict-step"));
    printer.print_line(&figures.verdict(lang));
    if let Some(path) = &options.json {
        let text = serde_json::to_vec_pretty(&figures).context("the figures cannot be written as JSON")?;
        std::fs::write(path, text).with_context(|| text!("system-cannot-write", path))?;
        printer.print_line(&say!(lang, "demo-figures-in", file = path.display()));
    }
    cluster.stop_all().await?;
    printer.print_line(&say!(lang, "demo-finished", took = printer.format_seconds(started_at.elapsed())));
    Ok(if figures.held { ExitCode::SUCCESS } else { ExitCode::from(EXIT_NOT_HELD) })
}

async fn import_clinic(
    cluster: &LocalCluster,
    client: &Cluster,
    files: &Path,
    figures: &mut DemoFigures,
    printer: &Printer,
) -> anyhow::Result<()> {
    let lang = printer.lang;
    printer.print_step(&say!(lang, "demo-import-step"));
    let before_images = Mutex::new(None);
    let on_progress = |progress: ImportProgress| {
        if progress.phase == Phase::Images {
            let mut seen = before_images.lock().unwrap_or_else(PoisonError::into_inner);
            seen.get_or_insert_with(|| resident_bytes(cluster));
        }
        printer.print_progress(&say!(lang, "demo-import"), progress);
    };
    let first = import_once(client, files, &on_progress, printer).await?;
    let counts = format_counts(&first, printer);
    let took = Duration::from_millis(first.elapsed_ms);
    printer.print_detail(&printer.with_duration(&counts, took));
    figures.record_claim("import_complete", first.is_clean(), say!(lang, "demo-import-complete", counts));
    let goal = say!(
        lang,
        "demo-with-goal",
        text = printer.with_duration(&say!(lang, "demo-import"), took),
        limit = printer.format_seconds(IMPORT_MAX)
    );
    figures.record_goal("import_ms", first.elapsed_ms, millis(IMPORT_MAX), goal);
    figures.import = Some(first);
    let with_images = resident_bytes(cluster);
    let before_images = before_images.into_inner().unwrap_or_else(PoisonError::into_inner);
    let records = before_images.unwrap_or_else(|| with_images.clone());
    let largest_and_list = |resident: &ResidentBytes| {
        let all = resident.iter().map(|(node, bytes)| format!("{node} {}", format_size(lang, *bytes)));
        (resident.values().copied().max().unwrap_or(u64::MAX), all.collect::<Vec<_>>().join(", "))
    };
    let (most, all) = largest_and_list(&records);
    let text = say!(lang, "demo-memory-with-records", sizes = all);
    printer.print_detail(&text);
    figures.record_goal(
        "resident_bytes",
        most,
        RESIDENT_MAX,
        say!(lang, "demo-with-goal", text, limit = format_size(lang, RESIDENT_MAX)),
    );
    let (most, all) = largest_and_list(&with_images);
    let text = say!(lang, "demo-memory-with-images", sizes = all);
    printer.print_detail(&text);
    let goal = say!(lang, "demo-with-goal", text, limit = format_size(lang, RESIDENT_WITH_IMAGES_MAX));
    figures.record_goal("resident_bytes_with_images", most, RESIDENT_WITH_IMAGES_MAX, goal);
    figures.resident_bytes_after_import = records;
    figures.resident_bytes_after_images = with_images;
    Ok(())
}

async fn submit_conflicts(
    client: &Cluster,
    files: &Path,
    figures: &mut DemoFigures,
    printer: &Printer,
) -> anyhow::Result<()> {
    let lang = printer.lang;
    let conflicting = files.join(CONFLICTING_FILE);
    if !tokio::fs::try_exists(&conflicting).await.unwrap_or(false) {
        return Ok(());
    }
    printer.print_step(&say!(lang, "demo-conflicts-step"));
    let report = submit_conflicting_bookings(client, &conflicting)
        .await
        .context(Phrase("server-cannot-read-conflicting-bookings"))?;
    let text = say!(
        lang,
        "demo-conflicts-refused",
        refused = report.refused,
        submitted = report.submitted,
        professional = report.practitioner,
        room = report.room,
        patient = report.patient
    );
    printer.print_detail(&text);
    print_issues(&report.issues, printer);
    figures.record_claim("conflicts_refused", report.all_refused(), text);
    figures.conflicts = Some(report);
    Ok(())
}

async fn import_again_and_read_back(
    cluster: &LocalCluster,
    client: &Cluster,
    files: &Path,
    figures: &mut DemoFigures,
    printer: &Printer,
) -> anyhow::Result<()> {
    let lang = printer.lang;
    printer.print_step(&say!(lang, "demo-second-import-step"));
    let on_progress = |progress| printer.print_progress(&say!(lang, "demo-import"), progress);
    let second = import_once(client, files, &on_progress, printer).await?;
    let unchanged =
        [second.patients, second.records, second.appointments, second.images].iter().map(|tally| tally.unchanged).sum();
    let unchanged = printer.format_number(unchanged);
    let took = printer.format_seconds(Duration::from_millis(second.elapsed_ms));
    printer.print_detail(&match second.nothing_changed() {
        true => say!(lang, "demo-nothing-changed", count = unchanged, took),
        false => say!(lang, "demo-something-changed", count = unchanged, took),
    });
    figures.record_claim(
        "second_import_changes_nothing",
        second.nothing_changed(),
        say!(lang, "demo-second-import-claim"),
    );
    figures.second_import = Some(second);

    printer.print_step(&say!(lang, "demo-read-back-step"));
    for node in cluster.nodes().iter().filter(|node| node.spec().keyed) {
        let only = client.with_only_endpoint(&node.public_address()).context("a unit is not among the endpoints")?;
        let on_progress = |progress| printer.print_progress(node.name(), progress);
        let report = read_back(&only, files, LINEARIZABLE, &on_progress).await?;
        let [identical, expected] = [report.identical, report.expected].map(|count| printer.format_number(count));
        let text = say!(
            lang,
            "demo-records-read-back",
            node = node.name(),
            identical,
            expected,
            size = format_size(lang, report.bytes),
            consents = report.consents
        );
        printer.print_detail(&printer.with_duration(&text, Duration::from_millis(report.elapsed_ms)));
        print_issues(&report.issues, printer);
        figures.record_claim("records_read_back", report.all_identical(), text);
        figures.read_back.insert(node.name().to_owned(), report);
    }
    Ok(())
}

/// Resident memory in bytes, by node name.
type ResidentBytes = BTreeMap<String, u64>;

fn resident_bytes(cluster: &LocalCluster) -> ResidentBytes {
    let nodes = cluster.nodes().iter();
    nodes.filter_map(|node| Some((node.name().to_owned(), node.resident_bytes()?))).collect()
}

async fn import_once(
    client: &Cluster,
    files: &Path,
    on_progress: OnProgress<'_>,
    printer: &Printer,
) -> anyhow::Result<ImportReport> {
    let report = Importer::new(client).run(files, on_progress).await?;
    print_issues(&report.issues, printer);
    if let Some(stopped) = &report.stopped {
        printer.print_detail(&say!(printer.lang, "demo-import-stopped", why = printer.format_error(stopped)));
    }
    Ok(report)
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

/// Injects each fault while a write load runs.
struct FaultInjector<'a> {
    cluster: &'a mut LocalCluster,
    load: WriteLoad,
    figures: &'a mut DemoFigures,
    printer: &'a Printer,
}

async fn inject_faults(
    options: &DemoOptions,
    cluster: &mut LocalCluster,
    client: &Cluster,
    figures: &mut DemoFigures,
    printer: &Printer,
) -> anyhow::Result<()> {
    let lang = printer.lang;
    printer.print_step(&say!(lang, "demo-load-step"));
    let load = WriteLoad::start(client, &LoadOptions::default()).await?;
    let mut faults = FaultInjector { cluster, load, figures, printer };
    faults.wait_for_writes().await?;
    faults.lose_the_leader(options.timers).await?;
    faults.kill_and_restart_all().await?;
    let FaultInjector { cluster, load, figures, .. } = faults;
    printer.print_step(&say!(lang, "demo-load-end-step"));
    let (stage, ledger) = load.stop().await?;
    figures.load = LoadFigures::from(&ledger);
    let writes = &figures.load;
    let [confirmed, bookings, records, retried, refused] =
        [writes.acknowledged, writes.bookings, writes.records, writes.retried, writes.refused]
            .map(|count| printer.format_number(count));
    let text = say!(lang, "demo-writes", confirmed, bookings, records, retried, refused);
    printer.print_detail(&format!(
        "{text}, {}",
        say!(lang, "demo-open-writes", undecided = writes.undecided, failed = writes.failed)
    ));
    if let Some(failure) = &writes.first_failure {
        printer.print_detail(&say!(lang, "demo-first-failure", why = printer.format_error(failure)));
    }
    let decided = writes.undecided == 0 && writes.failed == 0;
    figures.record_claim("every_write_decided", decided, say!(lang, "demo-all-decided", writes = text));

    printer.print_step(&say!(lang, "demo-check-step"));
    cluster.wait_until_settled().await?;
    for node in cluster.nodes().iter().filter(|node| node.spec().keyed) {
        let only = client.with_only_endpoint(&node.public_address()).context("a unit is not among the endpoints")?;
        let report = check_acknowledged_writes(&only, &stage, &ledger).await?;
        let text = say!(
            lang,
            "demo-writes-found",
            node = node.name(),
            found = printer.format_number(report.found),
            confirmed = printer.format_number(report.bookings + report.records),
            lost = report.missing,
            different = report.different,
            unexpected = report.unexpected
        );
        printer.print_detail(&text);
        figures.record_claim("acknowledged_writes_there", report.passed(), text);
        figures.acknowledged.insert(node.name().to_owned(), report);
    }
    Ok(())
}

async fn check_digests_and_overlaps(
    cluster: &LocalCluster,
    client: &Cluster,
    figures: &mut DemoFigures,
    printer: &Printer,
) -> anyhow::Result<()> {
    let lang = printer.lang;
    let digests = cluster.digests().await?;
    let first = digests.first().context("no node gave a digest")?;
    let equal = digests.len() == cluster.nodes().len()
        && digests.iter().all(|digest| {
            (digest.applied_index, &digest.content, &digest.chain, digest.rows)
                == (first.applied_index, &first.content, &first.chain, first.rows)
        });
    for digest in &digests {
        printer.print_detail(&say!(
            lang,
            "demo-digest",
            node = digest.node,
            engine = digest.engine,
            index = printer.format_number(digest.applied_index),
            rows = printer.format_number(digest.rows),
            content = hexadecimal(&digest.content).get(..12).unwrap_or_default(),
            chain = hexadecimal(&digest.chain).get(..12).unwrap_or_default()
        ));
    }
    figures.record_claim(
        "digests_equal",
        equal,
        say!(lang, "demo-digests-equal", index = printer.format_number(first.applied_index)),
    );
    figures.digests = digests.iter().map(DigestFigures::from).collect();
    let overlaps = find_overlaps(client).await?;
    let text = say!(
        lang,
        "demo-overlaps",
        bookings = printer.format_number(overlaps.appointments),
        units = overlaps.units,
        professionals = overlaps.practitioners,
        rooms = overlaps.rooms,
        patients = overlaps.patients
    );
    printer.print_detail(&text);
    figures.record_claim("nobody_booked_twice", overlaps.passed(), text);
    figures.overlaps = overlaps;
    Ok(())
}

impl FaultInjector<'_> {
    /// Waits until writes are being acknowledged again.
    async fn wait_for_writes(&self) -> anyhow::Result<()> {
        self.load.wait_for_acknowledged(Instant::now(), WRITES_TO_CONFIRM).await?;
        Ok(())
    }

    /// How long no write succeeded around `since`.
    fn write_pause_around(&self, since: Instant) -> Duration {
        self.load.ledger().longest_interruption(since).map(|interruption| interruption.length()).unwrap_or_default()
    }

    async fn lose_the_leader(&mut self, timers: Timers) -> anyhow::Result<()> {
        let leader = self.cluster.wait_for_leader().await?;
        let killed = node_name(self.cluster, leader)?;
        let (printer, lang) = (self.printer, self.printer.lang);
        printer.print_step(&say!(lang, "demo-kill-leader-step", node = killed));
        let at = Instant::now();
        self.cluster.kill(leader).await?;
        self.wait_for_writes().await?;
        let gap = self.write_pause_around(at);
        let took_over = node_name(self.cluster, self.cluster.wait_for_leader().await?)?;
        let text = say!(lang, "demo-took-over", killed, leader = took_over);
        let pause = say!(lang, "demo-writes-paused", took = printer.format_seconds(gap));
        printer.print_detail(&format!("{text}; {pause}"));
        self.figures.record_claim("another_took_over", took_over != killed, text);
        let limit = failover_time_limit(timers);
        self.figures.record_goal(
            "failover_ms",
            millis(gap),
            millis(limit),
            say!(lang, "demo-with-goal", text = pause, limit = printer.format_seconds(limit)),
        );
        self.figures.failover =
            Some(FailoverFigures { killed: killed.clone(), took_over, writes_failed_ms: millis(gap) });
        let mut slowest = self.restart(leader).await?;
        for at in (0..self.cluster.nodes().len()).filter(|at| *at != leader) {
            slowest = slowest.max(self.kill_and_restart_one(at).await?);
        }
        let goal = say!(
            lang,
            "demo-with-goal",
            text = printer.with_duration(&say!(lang, "demo-node-start"), slowest),
            limit = printer.format_seconds(START_MAX)
        );
        self.figures.record_goal("start_ms", millis(slowest), millis(START_MAX), goal);
        Ok(())
    }

    async fn restart(&mut self, at: usize) -> anyhow::Result<Duration> {
        let node = node_name(self.cluster, at)?;
        let took = self.cluster.start(at).await?;
        self.cluster.wait_until_settled().await?;
        self.printer.print_detail(&say!(
            self.printer.lang,
            "demo-caught-up",
            node,
            took = self.printer.format_seconds(took)
        ));
        let start_ms = BTreeMap::from([(node.clone(), millis(took))]);
        self.figures.faults.push(FaultFigures { kind: "restart", node, writes_failed_ms: None, start_ms });
        Ok(took)
    }

    async fn kill_and_restart_one(&mut self, at: usize) -> anyhow::Result<Duration> {
        let node = node_name(self.cluster, at)?;
        let (printer, lang) = (self.printer, self.printer.lang);
        let leads = self.cluster.wait_for_leader().await? == at;
        printer.print_step(&if leads {
            say!(lang, "demo-kill-leader-step", node)
        } else {
            say!(lang, "demo-kill-step", node)
        });
        let since = Instant::now();
        self.cluster.kill(at).await?;
        self.wait_for_writes().await?;
        let gap = self.write_pause_around(since);
        printer.print_detail(&say!(lang, "demo-longest-pause", took = printer.format_seconds(gap)));
        self.figures.faults.push(FaultFigures {
            kind: "kill",
            node,
            writes_failed_ms: Some(millis(gap)),
            start_ms: BTreeMap::new(),
        });
        self.restart(at).await
    }

    async fn kill_and_restart_all(&mut self) -> anyhow::Result<()> {
        self.printer.print_step(&say!(self.printer.lang, "demo-stop-all-step"));
        let since = Instant::now();
        self.cluster.stop_all().await?;
        self.restart_all("stop_all", since).await?;
        self.printer.print_step(&say!(self.printer.lang, "demo-kill-all-step"));
        let since = Instant::now();
        self.cluster.kill_all().await?;
        self.restart_all("kill_all", since).await
    }

    async fn restart_all(&mut self, kind: &'static str, since: Instant) -> anyhow::Result<()> {
        let took = self.cluster.start_all().await?;
        self.cluster.wait_until_settled().await?;
        self.wait_for_writes().await?;
        let gap = self.write_pause_around(since);
        let start_ms: BTreeMap<String, u64> =
            self.cluster.nodes().iter().map(|node| node.name().to_owned()).zip(took.into_iter().map(millis)).collect();
        let slowest = start_ms.values().copied().max().unwrap_or_default();
        let [took, pause] = [Duration::from_millis(slowest), gap].map(|time| self.printer.format_seconds(time));
        self.printer.print_detail(&say!(self.printer.lang, "demo-all-back", took, pause));
        let node = "all".to_owned();
        self.figures.faults.push(FaultFigures { kind, node, writes_failed_ms: Some(millis(gap)), start_ms });
        Ok(())
    }
}
