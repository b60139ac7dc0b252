//! Random sequences of backup operations, checked against a model that only remembers what each cluster held at each moment.
//!
//! The promise: whenever `back_up` or `verify` exits with 0, a restore from that disk alone gives exactly the state that the
//! command reported. `PLANTAO_MODEL_SEEDS=1..20` draws other sequences, and `PLANTAO_MODEL_PROGRAMS=DIR` tests other programs.

use plantao_net::time::{format_rfc3339, parse_rfc3339, unix_ms};
use plantao_test_harness::clinic::gallery;
use plantao_test_harness::site::SimulatedSite;
use rustix::process::Signal;
use serde_json::Value;
use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::time::{Duration, SystemTime};

const PROGRAMS: &str = "PLANTAO_MODEL_PROGRAMS";
const STEPS: usize = 24;
const DISKS: usize = 3;
const SOFTWARE: &str = "plantao --cert software.crt --key software.key -q";
/// The server that reads disks. It belongs to no cluster.
const LAPTOP: &str = "laptop";

/// The clinic's real cluster, or a rehearsal on a spare server.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
enum ClusterRole {
    Real,
    Spare,
}

/// One step of a sequence. A number selects a disk. A step that is impossible in the current state does nothing.
#[derive(Clone, Copy, Debug)]
enum BackupStep {
    Write(ClusterRole),
    BackUp(ClusterRole, usize),
    TakeOver(ClusterRole, usize),
    /// The disk is pulled out during `back_up`.
    Pull(usize),
    /// A snapshot and a chunk on the disk are emptied, truncated or overwritten.
    Corrupt(usize),
    /// Files are copied by hand from one disk to another, which is wiped first.
    Copy(usize, usize),
    Verify(usize),
    /// The real cluster gets a second unit and an off-site server.
    Grow,
    /// Both units get new servers.
    Replace,
    /// The cluster in that role, if there is one, is lost and then restored from a disk.
    Restore(ClusterRole, usize, RestorePoint),
}

#[derive(Clone, Copy, Debug)]
enum RestorePoint {
    Newest,
    Earlier,
}

#[derive(Clone, Default, PartialEq, Eq, Debug)]
struct ClinicState {
    patients: BTreeSet<String>,
    images: usize,
}

/// A cluster's states over time, oldest first. A restored cluster begins with the states that it shares with its parent.
#[derive(Clone, Default)]
struct Timeline {
    states: Vec<(i64, ClinicState)>,
}

impl Timeline {
    fn state_at(&self, ms: i64) -> ClinicState {
        self.states.iter().rfind(|(at, _)| *at <= ms).map(|(_, state)| state.clone()).unwrap_or_default()
    }
}

struct ModelCluster {
    /// The cluster's index in `BackupSequence::timelines`.
    timeline_index: usize,
    /// Servers by the names of their nodes.
    servers: BTreeMap<&'static str, String>,
    /// The time since which the off-site server, which is never replaced, has been archiving.
    off_site_since: Option<i64>,
}

#[derive(Clone, Default)]
struct Disk {
    /// The timeline and the time of the last successful `back_up`.
    last_backup: Option<(usize, i64)>,
    /// Every timeline that may have written to the disk.
    writers: BTreeSet<usize>,
    /// The timeline of a later `back_up` that was interrupted, perhaps after it wrote its head.
    pulled: Option<usize>,
    is_corrupt: bool,
}

struct BackupSequence {
    site: SimulatedSite,
    rng: SeededRng,
    timelines: Vec<Timeline>,
    clusters: BTreeMap<ClusterRole, ModelCluster>,
    disks: [Disk; DISKS],
    names: usize,
    checks: usize,
}

/// SplitMix64.
pub(super) struct SeededRng {
    pub(super) state: u64,
}

impl SeededRng {
    pub(super) fn next_below(&mut self, bound: usize) -> usize {
        self.state = self.state.wrapping_add(0x9e37_79b9_7f4a_7c15);
        let mixed = (self.state ^ (self.state >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
        let mixed = (mixed ^ (mixed >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
        (mixed ^ (mixed >> 31)) as usize % bound
    }
}

pub(super) fn site_with_programs() -> SimulatedSite {
    let site = SimulatedSite::new();
    if let Some(programs) = std::env::var_os(PROGRAMS) {
        for name in ["plantao", "plantaod"] {
            fs::remove_file(site.path(name)).unwrap();
            std::os::unix::fs::symlink(std::path::Path::new(&programs).join(name), site.path(name)).unwrap();
        }
    }
    site
}

pub(super) fn seeds() -> std::ops::RangeInclusive<u64> {
    let seeds = std::env::var("PLANTAO_MODEL_SEEDS").unwrap_or_else(|_| "1..1".to_owned());
    let (first, last) = seeds.split_once("..").unwrap();
    first.parse().unwrap()..=last.parse().unwrap()
}

fn distinct_now_ms() -> i64 {
    // Sleep, so that the next write gets a later timestamp than this moment.
    std::thread::sleep(Duration::from_millis(3));
    let now = unix_ms(SystemTime::now());
    std::thread::sleep(Duration::from_millis(3));
    now
}

fn parse_periods(value: &Value) -> Vec<(i64, i64)> {
    let ms = |time: &Value| parse_rfc3339(time.as_str().unwrap()).unwrap();
    value.as_array().into_iter().flatten().map(|period| (ms(&period["from"]), ms(&period["to"]))).collect()
}

fn periods_cover(periods: &[(i64, i64)], ms: i64) -> bool {
    periods.iter().any(|(from, to)| (*from..=*to).contains(&ms))
}

fn at_flag(at_ms: Option<i64>) -> String {
    at_ms.map(|ms| format!("--at {}", format_rfc3339(ms).unwrap())).unwrap_or_default()
}

impl BackupSequence {
    fn new(seed: u64) -> Self {
        let site = site_with_programs();
        fs::create_dir(site.path("media")).unwrap();
        let (timelines, clusters, disks) = Default::default();
        let mut sequence =
            Self { site, rng: SeededRng { state: seed }, timelines, clusters, disks, names: 0, checks: 0 };
        sequence.install(ClusterRole::Real, "", Timeline::default());
        sequence.site.run(&sequence.office_host(ClusterRole::Real), "plantao unit add centro --name Centro");
        sequence.write(ClusterRole::Real);
        sequence
    }

    fn random_step(&mut self) -> BackupStep {
        // Favour disk 0, because the interesting failures need several steps on the same disk.
        let disk = [0, 0, 0, 1, 1, 2][self.rng.next_below(6)];
        let role = if self.clusters.contains_key(&ClusterRole::Spare) && self.rng.next_below(2) == 0 {
            ClusterRole::Spare
        } else {
            ClusterRole::Real
        };
        let when = [RestorePoint::Newest, RestorePoint::Earlier][self.rng.next_below(2)];
        match self.rng.next_below(24) {
            0..4 => BackupStep::Write(role),
            4..12 => BackupStep::BackUp(role, disk),
            12 => BackupStep::TakeOver(role, disk),
            13 => BackupStep::Pull(disk),
            14 => BackupStep::Corrupt(disk),
            15 => BackupStep::Copy(disk, (disk + 1) % DISKS),
            16..18 => BackupStep::Verify(disk),
            18..20 if self.clusters[&ClusterRole::Real].off_site_since.is_none() => BackupStep::Grow,
            18..20 => BackupStep::Replace,
            20..23 => BackupStep::Restore(ClusterRole::Spare, disk, when),
            _ => BackupStep::Restore(ClusterRole::Real, disk, when),
        }
    }

    #[expect(clippy::print_stdout, reason = "a failed test shows the life up to its last step")]
    fn run_step(&mut self, step: BackupStep) {
        println!("{step:?}");
        match step {
            BackupStep::Write(role) => self.write(role),
            BackupStep::BackUp(role, disk) => self.back_up(role, disk, ""),
            BackupStep::TakeOver(role, disk) => self.back_up(role, disk, "--take-over"),
            BackupStep::Pull(disk) => self.unplug_during_backup(disk),
            BackupStep::Corrupt(disk) => self.corrupt(disk),
            BackupStep::Copy(from, to) if self.disks[from].last_backup.is_some() => {
                self.site.run(LAPTOP, &format!("rm -rf /media/{to} && cp -a /media/{from} /media/{to}"));
                self.disks[to] = self.disks[from].clone();
            }
            BackupStep::Copy(..) => {}
            BackupStep::Verify(disk) => drop(self.verify(disk)),
            BackupStep::Grow => self.add_two_servers(),
            BackupStep::Replace => self.replace_unit_servers(),
            BackupStep::Restore(role, disk, when) => self.restore(role, disk, when),
        }
    }

    fn unique_name(&mut self, kind: &str) -> String {
        self.names += 1;
        format!("{kind}{}", self.names)
    }

    fn office_host(&self, role: ClusterRole) -> String {
        format!("office{}", self.clusters[&role].timeline_index)
    }

    fn install(&mut self, role: ClusterRole, flags: &str, past: Timeline) {
        let (server, timeline_index) = (self.unique_name("machine"), self.timelines.len());
        let (host, ca) = (self.site.address(&server), format!("/media/authority{timeline_index}"));
        let mut setup = self.site.spawn(
            &server,
            &format!(
                "plantaod setup --network clinica --name centro --host {host} --authority {ca} \
                 --recovery-file papel.txt --set drills.monthly=false {flags} </dev/null"
            ),
        );
        setup.expect_success();
        self.site.adopt_processes(&server, &mut setup);
        self.timelines.push(past);
        self.clusters
            .insert(role, ModelCluster { timeline_index, servers: [("centro", server)].into(), off_site_since: None });
        let access = format!("plantao context setup {host} --dir {ca} --name office");
        self.site.run(
            &self.office_host(role),
            &format!("{access} && plantao pki issue --name software --role integration --out ."),
        );
    }

    /// Registers a patient, and often adds an image if the cluster has the two sites that images need.
    fn write(&mut self, role: ClusterRole) {
        let (office, timeline_index) = (self.office_host(role), self.clusters[&role].timeline_index);
        let (id, mut state) = (self.unique_name("p"), self.timelines[timeline_index].state_at(i64::MAX));
        let name = format!("Paciente {}", id.bytes().map(|byte| char::from(b'a' + byte % 16)).collect::<String>());
        self.site.repeat_until(
            &office,
            &format!("{SOFTWARE} patient register --unit centro --id {id} --name '{name}'"),
            0,
            "",
        );
        state.patients.insert(name);
        if self.clusters[&role].off_site_since.is_some() && state.images * 2 < state.patients.len() {
            fs::write(self.site.path(&office).join("image.dcm"), gallery::sample_dicom(self.names as _, 20_000))
                .unwrap();
            let consent = format!("consent grant --id c{id} --patient {id} --unit centro --purpose clinical-images");
            self.site
                .run(&office, &format!("echo termo | {SOFTWARE} {consent} --from '2020-01-05 09:00' --document -"));
            let image = format!("{SOFTWARE} image put image.dcm --id i{id} --patient {id} --consent c{id}");
            self.site.repeat_until(&office, &image, 0, "");
            state.images += 1;
        }
        self.timelines[timeline_index].states.push((distinct_now_ms(), state));
    }

    fn add_server(&mut self, node: &'static str, command: &str) {
        let server = self.unique_name("machine");
        let inviting = self.site.spawn(&self.office_host(ClusterRole::Real), command);
        self.site.join(inviting, &server, "");
        self.clusters.get_mut(&ClusterRole::Real).unwrap().servers.insert(node, server);
    }

    fn add_two_servers(&mut self) {
        self.add_server("jardins", "plantao member add jardins");
        self.add_server("cofre", "plantao member add cofre --off-site");
        self.site.repeat_until(
            &self.office_host(ClusterRole::Real),
            "plantao backup status --lang en | grep -c ' active '",
            0,
            "3",
        );
        self.clusters.get_mut(&ClusterRole::Real).unwrap().off_site_since = Some(distinct_now_ms());
    }

    fn replace_unit_servers(&mut self) {
        for node in ["jardins", "centro"] {
            self.write(ClusterRole::Real);
            self.site.stop(&self.clusters[&ClusterRole::Real].servers[node].clone(), Signal::KILL);
            self.site.repeat_until(
                &self.office_host(ClusterRole::Real),
                &format!("{SOFTWARE} patient find --name paciente"),
                0,
                "",
            );
            self.add_server(
                node,
                &format!("plantao member replace {node} --invite --reason 'queimou' --confirm {node}"),
            );
            self.site.repeat_until(
                &self.office_host(ClusterRole::Real),
                "plantao backup status --lang en | grep -c ' active '",
                0,
                "3",
            );
        }
    }

    /// Runs a command, and returns its JSON output if it exits with 0.
    fn run_json(&self, server: &str, command: &str) -> Result<Value, String> {
        let (code, text) = self.site.spawn(server, &format!("{command} -o json >told.json")).wait_for_exit_code();
        let report = || serde_json::from_slice(&fs::read(self.site.path(server).join("told.json")).unwrap()).unwrap();
        if code == 0 { Ok(report()) } else { Err(text) }
    }

    fn back_up(&mut self, role: ClusterRole, disk: usize, flags: &str) {
        let (timeline_index, before) = (self.clusters[&role].timeline_index, self.disks[disk].clone());
        self.disks[disk].writers.insert(timeline_index);
        let report =
            match self.run_json(&self.office_host(role), &format!("plantao backup attach /media/{disk} {flags}")) {
                Ok(report) => report,
                // No node has the spoiled files any more, so the operator starts a new disk.
                Err(why) if before.is_corrupt && why.is_empty() => {
                    self.site.repeat_until(LAPTOP, &format!("plantao backup verify /media/{disk}"), 9, "");
                    self.site.run(LAPTOP, &format!("rm -r /media/{disk}"));
                    self.disks[disk] = Disk::default();
                    return;
                }
                Err(why) => {
                    let has_others = before.writers.iter().any(|writer| *writer != timeline_index);
                    assert!(
                        has_others && flags.is_empty() && why.contains("9046"),
                        "attach refuses without a reason: {why}"
                    );
                    self.disks[disk] = before;
                    return;
                }
            };
        (self.disks[disk].last_backup, self.disks[disk].pulled) = (Some((timeline_index, distinct_now_ms())), None);
        let timeline = self.timelines[timeline_index].clone();
        assert_eq!(self.read_disk_state(disk, None), Ok(timeline.state_at(i64::MAX)), "attach ended with 0");

        let mut named = parse_periods(&report["restore"]["periods"]);
        named.extend(parse_periods(&report["copy"]["periods"]));
        // Either the disk covers the time since the last run, or `back_up` reports the gap and no node has that data.
        let since_ms =
            before.last_backup.filter(|(writer, _)| *writer == timeline_index && !before.is_corrupt).map(|(_, ms)| ms);
        let next = timeline.states.iter().map(|(ms, _)| *ms).find(|ms| since_ms.is_some_and(|since| *ms > since));
        let is_lost = |ms: &i64| {
            periods_cover(&parse_periods(&report["restore"]["gaps"]), *ms)
                && self.clusters[&role].off_site_since.is_none_or(|since| *ms < since)
        };
        if let Some(ms) = next.filter(|ms| !is_lost(ms)).or_else(|| self.pick_restore_time(&timeline, &named)) {
            assert_eq!(
                self.read_disk_state(disk, Some(ms)),
                Ok(timeline.state_at(ms)),
                "attach ended with 0 and named {report}"
            );
        }
    }

    fn pick_restore_time(&mut self, timeline: &Timeline, periods: &[(i64, i64)]) -> Option<i64> {
        let held: Vec<i64> =
            timeline.states.iter().map(|(ms, _)| *ms).filter(|ms| periods_cover(periods, *ms)).collect();
        (!held.is_empty()).then(|| held[self.rng.next_below(held.len())])
    }

    fn unplug_during_backup(&mut self, disk: usize) {
        self.write(ClusterRole::Real);
        let (office, timeline_index) =
            (self.office_host(ClusterRole::Real), self.clusters[&ClusterRole::Real].timeline_index);
        let running = self.site.spawn(&office, &format!("exec plantao backup attach /media/{disk}"));
        std::thread::sleep(Duration::from_millis(20 + self.rng.next_below(300) as u64));
        drop(running);
        self.disks[disk].writers.insert(timeline_index);
        self.disks[disk].pulled = Some(timeline_index);
    }

    /// Damages files, but only on a disk written by the real cluster alone, whose node can still send every file again.
    fn corrupt(&mut self, disk: usize) {
        if self.disks[disk].last_backup.is_some()
            && self.disks[disk].writers == [self.clusters[&ClusterRole::Real].timeline_index].into()
        {
            let how = ["truncate -s 0", "truncate -s 100", "shred -x -n 1"][self.rng.next_below(3)];
            let files = "$(ls -t archive/*/snapshots/*.plt | head -n 1) $(ls chunks/??/* | head -n 1)";
            self.site.run(LAPTOP, &format!("cd /media/{disk} && {how} {files}"));
            self.disks[disk].is_corrupt = true;
        }
    }

    /// If `verify` succeeds, returns the model's states up to the disk's end, and the periods that `verify` reported.
    fn verify(&mut self, disk: usize) -> Option<(Timeline, Vec<(i64, i64)>)> {
        let Disk { last_backup, pulled, is_corrupt, .. } = self.disks[disk].clone();
        let report = self.run_json(LAPTOP, &format!("plantao backup verify /media/{disk}"));
        assert!(report.is_ok() || last_backup.is_none() || is_corrupt, "verify refuses without a reason: {report:?}");
        let named = parse_periods(&report.ok()?["check"]["periods"]);
        let ((_, end_ms), restored) = (*named.last().unwrap(), self.read_disk_state(disk, None));
        let candidates = pulled.into_iter().chain(last_backup.map(|(timeline_index, _)| timeline_index));
        let timeline = candidates
            .map(|timeline_index| &self.timelines[timeline_index])
            .find(|one| Ok(one.state_at(end_ms)) == restored);
        let mut timeline = timeline.unwrap_or_else(|| panic!("verify ended with 0, and gives {restored:?}")).clone();
        timeline.states.retain(|(ms, _)| *ms <= end_ms);
        Some((timeline, named))
    }

    fn restore(&mut self, role: ClusterRole, disk: usize, when: RestorePoint) {
        let Some((mut past, named)) = self.verify(disk) else { return };
        let at_ms = matches!(when, RestorePoint::Earlier).then(|| self.pick_restore_time(&past, &named[..])).flatten();
        past.states.retain(|(ms, _)| at_ms.is_none_or(|at_ms| *ms <= at_ms));
        for server in self.clusters.remove(&role).into_iter().flat_map(|lost| lost.servers.into_values()) {
            self.site.stop(&server, Signal::KILL);
        }
        let expected = past.state_at(i64::MAX).patients;
        self.install(role, &format!("--restore /media/{disk} {}", at_flag(at_ms)), past);
        let found = self.site.repeat_until(
            &self.office_host(role),
            &format!("{SOFTWARE} patient find --name paciente -o json"),
            0,
            "",
        );
        assert!(expected.iter().all(|name| found.contains(&format!("\"{name}\""))), "{expected:?}: {found}");
        assert_eq!(found.matches("\"Paciente ").count(), expected.len(), "{found}");
        self.write(role);
    }

    /// Reads the state from the disk alone. `extract` reads as a restore does, images included, and needs no server.
    fn read_disk_state(&mut self, disk: usize, at_ms: Option<i64>) -> Result<ClinicState, String> {
        self.checks += 1;
        self.read_disk_state_with(disk, &at_flag(at_ms))
    }

    fn read_disk_state_with(&self, disk: usize, flags: &str) -> Result<ClinicState, String> {
        let extract = format!("plantaod extract --lang en --from /media/{disk} --recovery-file papel.txt --out out");
        let (code, text) =
            self.site.spawn(LAPTOP, &format!("rm -rf out && {extract} {flags} </dev/null")).wait_for_exit_code();
        if code != 0 {
            return Err(text);
        }
        let table = fs::read_to_string(self.site.path(LAPTOP).join("out/pacientes.csv")).unwrap();
        let cells = table.split([';', ',', '"', '\r', '\n']).filter(|cell| cell.starts_with("Paciente "));
        let (_, after_consents) = text.split_once(" consent").unwrap();
        let images = after_consents.split(' ').nth(1).unwrap().parse().unwrap();
        Ok(ClinicState { patients: cells.map(str::to_owned).collect(), images })
    }
}

fn run_sequence(steps: &[BackupStep]) -> BackupSequence {
    let mut sequence = BackupSequence::new(0);
    steps.iter().for_each(|step| sequence.run_step(*step));
    sequence
}

#[test]
#[expect(clippy::print_stdout, reason = "a failed test shows how to repeat it")]
#[ignore = "tier long"]
fn successful_backup_restores_after_any_sequence() {
    for seed in seeds() {
        println!("PLANTAO_MODEL_SEEDS={seed}..{seed} tests/run model::successful_backup_restores");
        let mut sequence = BackupSequence::new(seed);
        for step in [BackupStep::Grow, BackupStep::Write(ClusterRole::Real), BackupStep::BackUp(ClusterRole::Real, 0)] {
            sequence.run_step(step);
        }
        for _ in 0..STEPS {
            let step = sequence.random_step();
            sequence.run_step(step);
        }
        (0..DISKS).for_each(|disk| sequence.run_step(BackupStep::Verify(disk)));
        assert!(sequence.checks > DISKS, "this life checked almost nothing");
    }
}

#[test]
#[ignore = "tier long"]
fn rehearsal_never_silently_replaces_the_real_timeline() {
    use {BackupStep::*, ClusterRole::*};
    let mut sequence = run_sequence(&[BackUp(Real, 0), Restore(Spare, 0, RestorePoint::Newest), BackUp(Spare, 0)]);
    for reader in ["plantao backup verify /media/0", "plantaod verify --from /media/0 --recovery-file papel.txt"] {
        sequence.site.repeat_until(
            LAPTOP,
            &format!("{reader} --lang en"),
            0,
            "only a rehearsal, the clinic's work on this copy ends at",
        );
    }
    [Write(Real), BackUp(Real, 0)].into_iter().for_each(|step| sequence.run_step(step));
    let [real, rehearsal] = [0, 1].map(|timeline_index| sequence.timelines[timeline_index].state_at(i64::MAX));
    sequence.run_step(TakeOver(Real, 0));
    let checked = sequence.run_json(LAPTOP, "plantao backup verify /media/0 --recovery-file papel.txt").unwrap();
    assert_eq!(checked["check"]["replay"]["counts"]["patients"], real.patients.len(), "{checked}");
    let aside = checked["check"]["restore"]["other_histories"][0]["id"].as_str().unwrap();
    assert_eq!(sequence.read_disk_state_with(0, &format!("--history {aside}")).as_ref(), Ok(&rehearsal));

    // Simulate a disk that older programs mixed: both timelines continued, and nobody chose one.
    sequence.site.run(LAPTOP, "rm /media/0/archive/*/heads/*.aside");
    let ours = checked["check"]["restore"]["history"].as_str().unwrap();
    let refusal = sequence.read_disk_state_with(0, "").unwrap_err();
    assert!([ours, aside, "--history", "last change"].iter().all(|word| refusal.contains(word)), "{refusal}");
    sequence.site.repeat_until(LAPTOP, "plantao backup verify /media/0", 4, aside);
    for (id, state) in [(ours, real), (aside, rehearsal)] {
        sequence.install(Spare, &format!("--restore /media/0 --history {id}"), Timeline::default());
        let found = sequence.site.repeat_until(
            &sequence.office_host(Spare),
            &format!("{SOFTWARE} patient find --name paciente -o json"),
            0,
            "",
        );
        let names = found.split('"').filter(|word| word.starts_with("Paciente ")).map(str::to_owned);
        assert_eq!(names.collect::<BTreeSet<_>>(), state.patients);
    }
}

#[test]
#[ignore = "tier long"]
fn two_restores_from_one_disk_are_never_mixed() {
    use {BackupStep::*, ClusterRole::*};
    let first = [
        Write(Real),
        BackUp(Real, 0),
        Restore(Real, 0, RestorePoint::Newest),
        Write(Real),
        Write(Real),
        BackUp(Real, 1),
    ];
    let second = [Restore(Real, 0, RestorePoint::Earlier), BackUp(Real, 1), Verify(1), TakeOver(Real, 1)];
    run_sequence(&[&first[..], &second].concat());
}

#[test]
#[ignore = "tier long"]
fn backup_history_has_no_gap_after_servers_are_replaced() {
    use {BackupStep::*, ClusterRole::*};
    run_sequence(&[Grow, Write(Real), BackUp(Real, 0), Replace, BackUp(Real, 0)]);
}

#[test]
#[ignore = "tier long"]
fn next_backup_replaces_truncated_files_on_the_disk() {
    use {BackupStep::*, ClusterRole::*};
    run_sequence(&[BackUp(Real, 0), Corrupt(0), BackUp(Real, 0)]);
}

#[test]
#[ignore = "tier long"]
fn backup_reports_no_period_that_needs_a_corrupt_file_of_an_earlier_timeline() {
    use {BackupStep::*, ClusterRole::*};
    let mut sequence =
        run_sequence(&[Write(Real), BackUp(Real, 0), BackUp(Real, 1), Restore(Real, 1, RestorePoint::Newest)]);
    sequence.site.run(LAPTOP, "shred -x -n 1 /media/0/archive/*/snapshots/*.plt");
    let office = sequence.office_host(Real);
    sequence.run_json(&office, "plantao backup attach /media/0").unwrap_err();
    let report: Value =
        serde_json::from_slice(&fs::read(sequence.site.path(&office).join("told.json")).unwrap()).unwrap();
    assert!(report["damaged_files"].as_u64() > Some(0) && report["copy"]["state"] == "failing", "{report}");
    let (named, timeline) = (parse_periods(&report["restore"]["periods"]), sequence.timelines[1].clone());
    for (ms, state) in timeline.states.into_iter().filter(|(ms, _)| periods_cover(&named, *ms)) {
        assert_eq!(sequence.read_disk_state(0, Some(ms)), Ok(state), "attach named {report}");
    }
    assert_eq!(named.len(), 1, "{report}");
}
