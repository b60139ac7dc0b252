//! `demo --once` runs these scenarios: import, refused double bookings, images, a steady load, the loss of each node, a power
//! cut, a unit without internet, and the gateway. It then reports whether every claim held.

use super::figures::{DigestFigures, Failover, Fault, Figures, LoadFigures, hexadecimal, millis};
use super::teller::Teller;
use super::{DemoOptions, EXIT_NOT_HELD, clinic, images, name, proof, start};
use anyhow::Context;
use plantao_client::import::{
    ImportReport, Importer, Issue, OnProgress, Phase, Progress, Tally, read_back, submit_conflicting,
};
use plantao_client::services::LINEARIZABLE;
use plantao_client::synthetic::CONFLICTING_FILE;
use plantao_client::{Cluster, ConnectOptions};
use plantao_message::{Phrase, text};
use plantao_node_local::local_network::checks::{look_for, overlaps};
use plantao_node_local::local_network::load::{Load, LoadOptions};
use plantao_node_local::local_network::{LocalNetwork, NodeSpec, Timers};
use plantao_text::{say, size};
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
const fn failover_max(timers: Timers) -> Duration {
    match timers {
        Timers::Wan => Duration::from_millis(3_000),
        Timers::Lan => Duration::from_millis(1_600),
    }
}
/// The demo waits for this many acknowledged writes before and after each fault: one second of load.
const FLOWING: usize = 200;
/// At most this many problems of an import are printed.
const ISSUES_SHOWN: usize = 10;

/// Runs all scenarios.
pub(super) async fn tell(
    options: &DemoOptions,
    directory: &Path,
    network: &mut LocalNetwork,
    missing: &[NodeSpec],
    teller: &Teller,
) -> anyhow::Result<ExitCode> {
    let begun = Instant::now();
    let mut figures = Figures { timers: options.timers.as_str(), ..Figures::default() };
    let lang = teller.lang;
    teller.line(&say!(lang, "demo-once-title"));
    teller.step(&say!(lang, "demo-cluster-step"));
    start(network, missing).await?;
    figures.create_ms = millis(begun.elapsed());
    teller.detail(&say!(lang, "demo-cluster-up", took = teller.seconds(begun.elapsed())));
    let files = clinic(options, directory).await?;
    // The read deadline is long, because a failed read ends the demo and a busy machine may be slow.
    let mut patient = ConnectOptions::default();
    patient.retry.read_deadline = Duration::from_secs(60);
    let cluster = network.connect(&patient)?;

    Box::pin(import(network, &cluster, &files, &mut figures, teller)).await?;
    Box::pin(images::tell(network, &cluster, &files, &mut figures, teller)).await?;
    Box::pin(faults(options, network, &cluster, &mut figures, teller)).await?;
    Box::pin(super::cut_off::tell(network, &cluster, &mut figures, teller)).await?;
    Box::pin(super::door::tell(network, &mut figures, teller)).await?;
    proof::tell(network, &mut figures, teller).await?;
    super::drill::tell(network, &mut figures, teller).await?;

    figures.conclude(begun.elapsed());
    teller.step(&say!(lang, "demo-verdict-step"));
    teller.line(&figures.verdict(lang));
    if let Some(path) = &options.json {
        let text = serde_json::to_vec_pretty(&figures).context("the figures cannot be written as JSON")?;
        std::fs::write(path, text).with_context(|| text!("system-cannot-write", path))?;
        teller.line(&say!(lang, "demo-figures-in", file = path.display()));
    }
    network.stop_all().await?;
    teller.line(&say!(lang, "demo-finished", took = teller.seconds(begun.elapsed())));
    Ok(if figures.held { ExitCode::SUCCESS } else { ExitCode::from(EXIT_NOT_HELD) })
}

async fn import(
    network: &LocalNetwork,
    cluster: &Cluster,
    files: &Path,
    figures: &mut Figures,
    teller: &Teller,
) -> anyhow::Result<()> {
    let lang = teller.lang;
    teller.step(&say!(lang, "demo-import-step"));
    let before_images = Mutex::new(None);
    let on_progress = |progress: Progress| {
        if progress.phase == Phase::Images {
            let mut seen = before_images.lock().unwrap_or_else(PoisonError::into_inner);
            seen.get_or_insert_with(|| resident(network));
        }
        teller.progress(&say!(lang, "demo-import"), progress);
    };
    let first = import_once(cluster, files, &on_progress, teller).await?;
    let (counts, took) = (counts(&first, teller), Duration::from_millis(first.elapsed_ms));
    teller.detail(&teller.timed(&counts, took));
    figures.claim("import_complete", first.is_clean(), say!(lang, "demo-import-complete", counts));
    let goal = say!(
        lang,
        "demo-with-goal",
        text = teller.timed(&say!(lang, "demo-import"), took),
        limit = teller.seconds(IMPORT_MAX)
    );
    figures.goal("import_ms", first.elapsed_ms, millis(IMPORT_MAX), goal);
    figures.import = Some(first);
    let with_images = resident(network);
    let before_images = before_images.into_inner().unwrap_or_else(PoisonError::into_inner);
    let records = before_images.unwrap_or_else(|| with_images.clone());
    let told = |resident: &Resident| {
        let all = resident.iter().map(|(node, bytes)| format!("{node} {}", size(lang, *bytes)));
        (resident.values().copied().max().unwrap_or(u64::MAX), all.collect::<Vec<_>>().join(", "))
    };
    let (most, all) = told(&records);
    let text = say!(lang, "demo-memory-with-records", sizes = all);
    teller.detail(&text);
    figures.goal(
        "resident_bytes",
        most,
        RESIDENT_MAX,
        say!(lang, "demo-with-goal", text, limit = size(lang, RESIDENT_MAX)),
    );
    let (most, all) = told(&with_images);
    let text = say!(lang, "demo-memory-with-images", sizes = all);
    teller.detail(&text);
    let goal = say!(lang, "demo-with-goal", text, limit = size(lang, RESIDENT_WITH_IMAGES_MAX));
    figures.goal("resident_bytes_with_images", most, RESIDENT_WITH_IMAGES_MAX, goal);
    figures.resident_bytes_after_import = records;
    figures.resident_bytes_after_images = with_images;

    let conflicting = files.join(CONFLICTING_FILE);
    if tokio::fs::try_exists(&conflicting).await.unwrap_or(false) {
        teller.step(&say!(lang, "demo-conflicts-step"));
        let report = submit_conflicting(cluster, &conflicting)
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
        teller.detail(&text);
        issues(&report.issues, teller);
        figures.claim("conflicts_refused", report.holds(), text);
        figures.conflicts = Some(report);
    }

    teller.step(&say!(lang, "demo-second-import-step"));
    let on_progress = |progress| teller.progress(&say!(lang, "demo-import"), progress);
    let second = import_once(cluster, files, &on_progress, teller).await?;
    let unchanged =
        [second.patients, second.records, second.appointments, second.images].iter().map(|tally| tally.unchanged).sum();
    let (unchanged, took) = (teller.grouped(unchanged), teller.seconds(Duration::from_millis(second.elapsed_ms)));
    teller.detail(&match second.nothing_changed() {
        true => say!(lang, "demo-nothing-changed", count = unchanged, took),
        false => say!(lang, "demo-something-changed", count = unchanged, took),
    });
    figures.claim("second_import_changes_nothing", second.nothing_changed(), say!(lang, "demo-second-import-claim"));
    figures.second_import = Some(second);

    teller.step(&say!(lang, "demo-read-back-step"));
    for node in network.nodes().iter().filter(|node| node.spec().keyed) {
        let only = cluster.only(&node.public()).context("a unit is not among the endpoints")?;
        let on_progress = |progress| teller.progress(node.name(), progress);
        let report = read_back(&only, files, LINEARIZABLE, &on_progress).await?;
        let [identical, expected] = [report.identical, report.expected].map(|count| teller.grouped(count));
        let text = say!(
            lang,
            "demo-records-read-back",
            node = node.name(),
            identical,
            expected,
            size = size(lang, report.bytes),
            consents = report.consents
        );
        teller.detail(&teller.timed(&text, Duration::from_millis(report.elapsed_ms)));
        issues(&report.issues, teller);
        figures.claim("records_read_back", report.holds(), text);
        figures.read_back.insert(node.name().to_owned(), report);
    }
    Ok(())
}

/// Resident memory in bytes, by node name.
type Resident = BTreeMap<String, u64>;

fn resident(network: &LocalNetwork) -> Resident {
    let nodes = network.nodes().iter();
    nodes.filter_map(|node| Some((node.name().to_owned(), node.resident_bytes()?))).collect()
}

async fn import_once(
    cluster: &Cluster,
    files: &Path,
    on_progress: OnProgress<'_>,
    teller: &Teller,
) -> anyhow::Result<ImportReport> {
    let report = Importer::new(cluster).run(files, on_progress).await?;
    issues(&report.issues, teller);
    if let Some(stopped) = &report.stopped {
        teller.detail(&say!(teller.lang, "demo-import-stopped", why = teller.reason(stopped)));
    }
    Ok(report)
}

/// Prints the line number and reason of each problem, never the line's content.
pub(super) fn issues(issues: &[Issue], teller: &Teller) {
    for issue in issues.iter().take(ISSUES_SHOWN) {
        let code = issue.code.map(|code| format!(" (PLT-{code:04})")).unwrap_or_default();
        teller.detail(&format!("{}:{}: {}{code}", issue.file, issue.line, teller.reason(&issue.why)));
    }
    if issues.len() > ISSUES_SHOWN {
        teller.detail(&say!(teller.lang, "demo-more-issues", count = issues.len() - ISSUES_SHOWN));
    }
}

fn counts(report: &ImportReport, teller: &Teller) -> String {
    let (lang, count) = (teller.lang, |tally: Tally| teller.grouped(tally.accepted()));
    let of = |tally, what: String| format!("{} {what}", count(tally));
    [
        of(report.patients, say!(lang, "demo-patients")),
        of(report.practitioners, say!(lang, "demo-professionals")),
        of(report.locations, say!(lang, "demo-rooms")),
        of(report.organizations, say!(lang, "demo-units")),
        say!(lang, "demo-with-consents", records = count(report.records), consents = count(report.consents)),
        of(report.appointments, say!(lang, "demo-bookings")),
        of(report.images, say!(lang, "demo-images")),
    ]
    .join(", ")
}

/// Injects each fault while a write load runs.
struct Faults<'a> {
    network: &'a mut LocalNetwork,
    load: Load,
    figures: &'a mut Figures,
    teller: &'a Teller,
}

async fn faults(
    options: &DemoOptions,
    network: &mut LocalNetwork,
    cluster: &Cluster,
    figures: &mut Figures,
    teller: &Teller,
) -> anyhow::Result<()> {
    let lang = teller.lang;
    teller.step(&say!(lang, "demo-load-step"));
    let load = Load::start(cluster, &LoadOptions::default()).await?;
    let mut faults = Faults { network, load, figures, teller };
    faults.flow().await?;
    faults.lose_the_leader(options.timers).await?;
    faults.lose_all().await?;
    let Faults { network, load, figures, .. } = faults;
    teller.step(&say!(lang, "demo-load-end-step"));
    let (stage, ledger) = load.stop().await?;
    figures.load = LoadFigures::from(&ledger);
    let it = &figures.load;
    let [confirmed, bookings, records, retried, refused] =
        [it.acknowledged, it.bookings, it.records, it.retried, it.refused].map(|count| teller.grouped(count));
    let text = say!(lang, "demo-writes", confirmed, bookings, records, retried, refused);
    teller.detail(&format!("{text}, {}", say!(lang, "demo-open-writes", undecided = it.undecided, failed = it.failed)));
    if let Some(failure) = &it.first_failure {
        teller.detail(&say!(lang, "demo-first-failure", why = teller.reason(failure)));
    }
    let decided = it.undecided == 0 && it.failed == 0;
    figures.claim("every_write_decided", decided, say!(lang, "demo-all-decided", writes = text));

    teller.step(&say!(lang, "demo-check-step"));
    network.settle().await?;
    for node in network.nodes().iter().filter(|node| node.spec().keyed) {
        let only = cluster.only(&node.public()).context("a unit is not among the endpoints")?;
        let report = look_for(&only, &stage, &ledger).await?;
        let text = say!(
            lang,
            "demo-writes-found",
            node = node.name(),
            found = teller.grouped(report.found),
            confirmed = teller.grouped(report.bookings + report.records),
            lost = report.missing,
            different = report.different,
            unexpected = report.unexpected
        );
        teller.detail(&text);
        figures.claim("acknowledged_writes_there", report.holds(), text);
        figures.acknowledged.insert(node.name().to_owned(), report);
    }
    let digests = network.digests().await?;
    let first = digests.first().context("no node gave a digest")?;
    let equal = digests.len() == network.nodes().len()
        && digests.iter().all(|digest| {
            (digest.applied_index, &digest.content, &digest.chain, digest.rows)
                == (first.applied_index, &first.content, &first.chain, first.rows)
        });
    for digest in &digests {
        teller.detail(&say!(
            lang,
            "demo-digest",
            node = digest.node,
            engine = digest.engine,
            index = teller.grouped(digest.applied_index),
            rows = teller.grouped(digest.rows),
            content = hexadecimal(&digest.content).get(..12).unwrap_or_default(),
            chain = hexadecimal(&digest.chain).get(..12).unwrap_or_default()
        ));
    }
    figures.claim(
        "digests_equal",
        equal,
        say!(lang, "demo-digests-equal", index = teller.grouped(first.applied_index)),
    );
    figures.digests = digests.iter().map(DigestFigures::from).collect();
    let found = overlaps(cluster).await?;
    let text = say!(
        lang,
        "demo-overlaps",
        bookings = teller.grouped(found.appointments),
        units = found.units,
        professionals = found.practitioners,
        rooms = found.rooms,
        patients = found.patients
    );
    teller.detail(&text);
    figures.claim("nobody_booked_twice", found.holds(), text);
    figures.overlaps = found;
    Ok(())
}

impl Faults<'_> {
    /// Waits until writes are being acknowledged again.
    async fn flow(&self) -> anyhow::Result<()> {
        self.load.acknowledged_after(Instant::now(), FLOWING).await?;
        Ok(())
    }

    /// How long no write succeeded around `since`.
    fn interrupted(&self, since: Instant) -> Duration {
        self.load.ledger().interruption(since).map(|interruption| interruption.length()).unwrap_or_default()
    }

    async fn lose_the_leader(&mut self, timers: Timers) -> anyhow::Result<()> {
        let leader = self.network.leader().await?;
        let killed = name(self.network, leader)?;
        let (teller, lang) = (self.teller, self.teller.lang);
        teller.step(&say!(lang, "demo-kill-leader-step", node = killed));
        let at = Instant::now();
        self.network.kill(leader).await?;
        self.flow().await?;
        let gap = self.interrupted(at);
        let took_over = name(self.network, self.network.leader().await?)?;
        let (text, pause) = (
            say!(lang, "demo-took-over", killed, leader = took_over),
            say!(lang, "demo-writes-paused", took = teller.seconds(gap)),
        );
        teller.detail(&format!("{text}; {pause}"));
        self.figures.claim("another_took_over", took_over != killed, text);
        let limit = failover_max(timers);
        self.figures.goal(
            "failover_ms",
            millis(gap),
            millis(limit),
            say!(lang, "demo-with-goal", text = pause, limit = teller.seconds(limit)),
        );
        self.figures.failover = Some(Failover { killed: killed.clone(), took_over, writes_failed_ms: millis(gap) });
        let mut slowest = self.restart(leader).await?;
        for at in (0..self.network.nodes().len()).filter(|at| *at != leader) {
            slowest = slowest.max(self.lose_one(at).await?);
        }
        let goal = say!(
            lang,
            "demo-with-goal",
            text = teller.timed(&say!(lang, "demo-node-start"), slowest),
            limit = teller.seconds(START_MAX)
        );
        self.figures.goal("start_ms", millis(slowest), millis(START_MAX), goal);
        Ok(())
    }

    async fn restart(&mut self, at: usize) -> anyhow::Result<Duration> {
        let node = name(self.network, at)?;
        let took = self.network.start(at).await?;
        self.network.settle().await?;
        self.teller.detail(&say!(self.teller.lang, "demo-caught-up", node, took = self.teller.seconds(took)));
        let start_ms = BTreeMap::from([(node.clone(), millis(took))]);
        self.figures.faults.push(Fault { kind: "restart", node, writes_failed_ms: None, start_ms });
        Ok(took)
    }

    async fn lose_one(&mut self, at: usize) -> anyhow::Result<Duration> {
        let node = name(self.network, at)?;
        let (teller, lang) = (self.teller, self.teller.lang);
        let leads = self.network.leader().await? == at;
        teller.step(&if leads {
            say!(lang, "demo-kill-leader-step", node)
        } else {
            say!(lang, "demo-kill-step", node)
        });
        let since = Instant::now();
        self.network.kill(at).await?;
        self.flow().await?;
        let gap = self.interrupted(since);
        teller.detail(&say!(lang, "demo-longest-pause", took = teller.seconds(gap)));
        self.figures.faults.push(Fault {
            kind: "kill",
            node,
            writes_failed_ms: Some(millis(gap)),
            start_ms: BTreeMap::new(),
        });
        self.restart(at).await
    }

    async fn lose_all(&mut self) -> anyhow::Result<()> {
        self.teller.step(&say!(self.teller.lang, "demo-stop-all-step"));
        let since = Instant::now();
        self.network.stop_all().await?;
        self.all_back("stop_all", since).await?;
        self.teller.step(&say!(self.teller.lang, "demo-kill-all-step"));
        let since = Instant::now();
        self.network.kill_all().await?;
        self.all_back("kill_all", since).await
    }

    async fn all_back(&mut self, kind: &'static str, since: Instant) -> anyhow::Result<()> {
        let took = self.network.start_all().await?;
        self.network.settle().await?;
        self.flow().await?;
        let gap = self.interrupted(since);
        let start_ms: BTreeMap<String, u64> =
            self.network.nodes().iter().map(|node| node.name().to_owned()).zip(took.into_iter().map(millis)).collect();
        let slowest = start_ms.values().copied().max().unwrap_or_default();
        let [took, pause] = [Duration::from_millis(slowest), gap].map(|time| self.teller.seconds(time));
        self.teller.detail(&say!(self.teller.lang, "demo-all-back", took, pause));
        let node = "all".to_owned();
        self.figures.faults.push(Fault { kind, node, writes_failed_ms: Some(millis(gap)), start_ms });
        Ok(())
    }
}
