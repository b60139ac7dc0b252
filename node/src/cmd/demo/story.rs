//! `demo --once`: import, refused double bookings, images, a steady load, every node lost once, a blackout, a unit
//! without internet, the door, and then the question whether all that was promised held.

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
use plantao_node_local::local_network::checks::{look_for, overlaps};
use plantao_node_local::local_network::load::{Load, LoadOptions};
use plantao_node_local::local_network::{LocalNetwork, NodeSpec, Timers};
use plantao_text::{demo as say, size};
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
/// Promise 3: writes succeed again within this.
const fn failover_max(timers: Timers) -> Duration {
    match timers {
        Timers::Wan => Duration::from_millis(3_000),
        Timers::Lan => Duration::from_millis(1_600),
    }
}
/// Acknowledged writes before and after each fault: a second of the load.
const FLOWING: usize = 200;
/// Issues of an import that are shown.
const ISSUES_SHOWN: usize = 10;

/// Tells the story.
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
    teller.line(&say::once_title(lang));
    teller.step(&say::cluster_step(lang));
    start(network, missing).await?;
    figures.create_ms = millis(begun.elapsed());
    teller.detail(&say::cluster_up(lang, teller.seconds(begun.elapsed())));
    let files = clinic(options, directory).await?;
    // A read that fails ends the story, and a machine that is busy with other things may need a while.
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
    teller.step(&say::verdict_step(lang));
    teller.line(&figures.verdict(lang));
    if let Some(path) = &options.json {
        let text = serde_json::to_vec_pretty(&figures).context("the figures cannot be written as JSON")?;
        std::fs::write(path, text).with_context(|| format!("cannot write {}", path.display()))?;
        teller.line(&say::figures_in(lang, path.display()));
    }
    network.stop_all().await?;
    teller.line(&say::finished(lang, teller.seconds(begun.elapsed())));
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
    teller.step(&say::import_step(lang));
    let before_images = Mutex::new(None);
    let on_progress = |progress: Progress| {
        if progress.phase == Phase::Images {
            let mut seen = before_images.lock().unwrap_or_else(PoisonError::into_inner);
            seen.get_or_insert_with(|| resident(network));
        }
        teller.progress(&say::import(lang), progress);
    };
    let first = import_once(cluster, files, &on_progress, teller).await?;
    let (counts, took) = (counts(&first, teller), Duration::from_millis(first.elapsed_ms));
    teller.detail(&teller.timed(&counts, took));
    figures.claim("import_complete", first.is_clean(), say::import_complete(lang, counts));
    let goal = say::with_goal(lang, teller.timed(&say::import(lang), took), teller.seconds(IMPORT_MAX));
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
    let text = say::memory_with_records(lang, all);
    teller.detail(&text);
    figures.goal("resident_bytes", most, RESIDENT_MAX, say::with_goal(lang, text, size(lang, RESIDENT_MAX)));
    let (most, all) = told(&with_images);
    let text = say::memory_with_images(lang, all);
    teller.detail(&text);
    let goal = say::with_goal(lang, text, size(lang, RESIDENT_WITH_IMAGES_MAX));
    figures.goal("resident_bytes_with_images", most, RESIDENT_WITH_IMAGES_MAX, goal);
    figures.resident_bytes_after_import = records;
    figures.resident_bytes_after_images = with_images;

    let conflicting = files.join(CONFLICTING_FILE);
    if tokio::fs::try_exists(&conflicting).await.unwrap_or(false) {
        teller.step(&say::conflicts_step(lang));
        let report = submit_conflicting(cluster, &conflicting).await.context("cannot read the conflicting bookings")?;
        let text = say::conflicts_refused(
            lang,
            report.refused,
            report.submitted,
            report.practitioner,
            report.room,
            report.patient,
        );
        teller.detail(&text);
        issues(&report.issues, teller);
        figures.claim("conflicts_refused", report.holds(), text);
        figures.conflicts = Some(report);
    }

    teller.step(&say::second_import_step(lang));
    let on_progress = |progress| teller.progress(&say::import(lang), progress);
    let second = import_once(cluster, files, &on_progress, teller).await?;
    let unchanged =
        [second.patients, second.records, second.appointments, second.images].iter().map(|tally| tally.unchanged).sum();
    let (unchanged, took) = (teller.grouped(unchanged), teller.seconds(Duration::from_millis(second.elapsed_ms)));
    teller.detail(&match second.nothing_changed() {
        true => say::nothing_changed(lang, unchanged, took),
        false => say::something_changed(lang, unchanged, took),
    });
    figures.claim("second_import_changes_nothing", second.nothing_changed(), say::second_import_claim(lang));
    figures.second_import = Some(second);

    teller.step(&say::read_back_step(lang));
    for node in network.nodes().iter().filter(|node| node.spec().keyed) {
        let only = cluster.only(&node.public()).context("a unit is not among the endpoints")?;
        let on_progress = |progress| teller.progress(node.name(), progress);
        let report = read_back(&only, files, LINEARIZABLE, &on_progress).await?;
        let [identical, expected] = [report.identical, report.expected].map(|count| teller.grouped(count));
        let text =
            say::records_read_back(lang, node.name(), identical, expected, size(lang, report.bytes), report.consents);
        teller.detail(&teller.timed(&text, Duration::from_millis(report.elapsed_ms)));
        issues(&report.issues, teller);
        figures.claim("records_read_back", report.holds(), text);
        figures.read_back.insert(node.name().to_owned(), report);
    }
    Ok(())
}

/// By node.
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
        teller.detail(&say::import_stopped(teller.lang, teller.reason(stopped)));
    }
    Ok(report)
}

/// Line and reason; never a line's content.
pub(super) fn issues(issues: &[Issue], teller: &Teller) {
    for issue in issues.iter().take(ISSUES_SHOWN) {
        let code = issue.code.map(|code| format!(" (PLT-{code:04})")).unwrap_or_default();
        teller.detail(&format!("{}:{}: {}{code}", issue.file, issue.line, teller.reason(&issue.why)));
    }
    if issues.len() > ISSUES_SHOWN {
        teller.detail(&say::more_issues(teller.lang, issues.len() - ISSUES_SHOWN));
    }
}

fn counts(report: &ImportReport, teller: &Teller) -> String {
    let (lang, count) = (teller.lang, |tally: Tally| teller.grouped(tally.accepted()));
    let of = |tally, what: String| format!("{} {what}", count(tally));
    [
        of(report.patients, say::patients(lang)),
        of(report.practitioners, say::professionals(lang)),
        of(report.locations, say::rooms(lang)),
        of(report.organizations, say::units(lang)),
        say::with_consents(lang, count(report.records), count(report.consents)),
        of(report.appointments, say::bookings(lang)),
        of(report.images, say::images(lang)),
    ]
    .join(", ")
}

/// The load, and under it every fault.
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
    teller.step(&say::load_step(lang));
    let load = Load::start(cluster, &LoadOptions::default()).await?;
    let mut faults = Faults { network, load, figures, teller };
    faults.flow().await?;
    faults.lose_the_leader(options.timers).await?;
    faults.lose_all().await?;
    let Faults { network, load, figures, .. } = faults;
    teller.step(&say::load_end_step(lang));
    let (stage, ledger) = load.stop().await?;
    figures.load = LoadFigures::from(&ledger);
    let it = &figures.load;
    let [confirmed, bookings, records, retried, refused] =
        [it.acknowledged, it.bookings, it.records, it.retried, it.refused].map(|count| teller.grouped(count));
    let text = say::writes(lang, confirmed, bookings, records, retried, refused);
    teller.detail(&format!("{text}, {}", say::open_writes(lang, it.undecided, it.failed)));
    if let Some(failure) = &it.first_failure {
        teller.detail(&say::first_failure(lang, teller.reason(failure)));
    }
    let decided = it.undecided == 0 && it.failed == 0;
    figures.claim("every_write_decided", decided, say::all_decided(lang, text));

    teller.step(&say::check_step(lang));
    network.settle().await?;
    for node in network.nodes().iter().filter(|node| node.spec().keyed) {
        let only = cluster.only(&node.public()).context("a unit is not among the endpoints")?;
        let report = look_for(&only, &stage, &ledger).await?;
        let text = say::writes_found(
            lang,
            node.name(),
            teller.grouped(report.found),
            teller.grouped(report.bookings + report.records),
            report.missing,
            report.different,
            report.unexpected,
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
        teller.detail(&say::digest(
            lang,
            &digest.node,
            &digest.engine,
            teller.grouped(digest.applied_index),
            teller.grouped(digest.rows),
            hexadecimal(&digest.content).get(..12).unwrap_or_default(),
            hexadecimal(&digest.chain).get(..12).unwrap_or_default(),
        ));
    }
    figures.claim("digests_equal", equal, say::digests_equal(lang, teller.grouped(first.applied_index)));
    figures.digests = digests.iter().map(DigestFigures::from).collect();
    let found = overlaps(cluster).await?;
    let text = say::overlaps(
        lang,
        teller.grouped(found.appointments),
        found.units,
        found.practitioners,
        found.rooms,
        found.patients,
    );
    teller.detail(&text);
    figures.claim("nobody_booked_twice", found.holds(), text);
    figures.overlaps = found;
    Ok(())
}

impl Faults<'_> {
    /// Waits until the load flows.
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
        teller.step(&say::kill_leader_step(lang, &killed));
        let at = Instant::now();
        self.network.kill(leader).await?;
        self.flow().await?;
        let gap = self.interrupted(at);
        let took_over = name(self.network, self.network.leader().await?)?;
        let (text, pause) = (say::took_over(lang, &killed, &took_over), say::writes_paused(lang, teller.seconds(gap)));
        teller.detail(&format!("{text}; {pause}"));
        self.figures.claim("another_took_over", took_over != killed, text);
        let limit = failover_max(timers);
        self.figures.goal(
            "failover_ms",
            millis(gap),
            millis(limit),
            say::with_goal(lang, pause, teller.seconds(limit)),
        );
        self.figures.failover = Some(Failover { killed: killed.clone(), took_over, writes_failed_ms: millis(gap) });
        let mut slowest = self.restart(leader).await?;
        for at in (0..self.network.nodes().len()).filter(|at| *at != leader) {
            slowest = slowest.max(self.lose_one(at).await?);
        }
        let goal = say::with_goal(lang, teller.timed(&say::node_start(lang), slowest), teller.seconds(START_MAX));
        self.figures.goal("start_ms", millis(slowest), millis(START_MAX), goal);
        Ok(())
    }

    async fn restart(&mut self, at: usize) -> anyhow::Result<Duration> {
        let node = name(self.network, at)?;
        let took = self.network.start(at).await?;
        self.network.settle().await?;
        self.teller.detail(&say::caught_up(self.teller.lang, &node, self.teller.seconds(took)));
        let start_ms = BTreeMap::from([(node.clone(), millis(took))]);
        self.figures.faults.push(Fault { kind: "restart", node, writes_failed_ms: None, start_ms });
        Ok(took)
    }

    async fn lose_one(&mut self, at: usize) -> anyhow::Result<Duration> {
        let node = name(self.network, at)?;
        let (teller, lang) = (self.teller, self.teller.lang);
        let leads = self.network.leader().await? == at;
        teller.step(&if leads { say::kill_leader_step(lang, &node) } else { say::kill_step(lang, &node) });
        let since = Instant::now();
        self.network.kill(at).await?;
        self.flow().await?;
        let gap = self.interrupted(since);
        teller.detail(&say::longest_pause(lang, teller.seconds(gap)));
        self.figures.faults.push(Fault {
            kind: "kill",
            node,
            writes_failed_ms: Some(millis(gap)),
            start_ms: BTreeMap::new(),
        });
        self.restart(at).await
    }

    async fn lose_all(&mut self) -> anyhow::Result<()> {
        self.teller.step(&say::stop_all_step(self.teller.lang));
        let since = Instant::now();
        self.network.stop_all().await?;
        self.all_back("stop_all", since).await?;
        self.teller.step(&say::kill_all_step(self.teller.lang));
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
        self.teller.detail(&say::all_back(self.teller.lang, took, pause));
        let node = "all".to_owned();
        self.figures.faults.push(Fault { kind, node, writes_failed_ms: Some(millis(gap)), start_ms });
        Ok(())
    }
}
