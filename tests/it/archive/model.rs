//! Random sequences of backup operations, checked against a model that only remembers what each cluster held at each moment.
//!
//! The promise: whenever `attach` or `verify` exits with 0, a restore from that disk alone gives exactly the state that the
//! command reported. `PLANTAO_MODEL_SEEDS=1..20` draws other sequences, and `PLANTAO_MODEL_PROGRAMS=DIR` tests other programs.

use crate::first_day::site::Site;
use crate::support::gallery;
use plantao_client::time::{format_rfc3339, parse_rfc3339, unix_ms};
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
enum Role {
    Real,
    Spare,
}

/// One step of a sequence. A number selects a disk. A step that is impossible in the current state does nothing.
#[derive(Clone, Copy, Debug)]
enum Step {
    Write(Role),
    Attach(Role, usize),
    TakeOver(Role, usize),
    /// The disk is pulled out during `attach`.
    Pull(usize),
    /// A snapshot and a chunk on the disk are emptied, truncated or overwritten.
    Spoil(usize),
    /// Files are copied by hand from one disk to another, which is wiped first.
    Copy(usize, usize),
    Verify(usize),
    /// The real cluster gets a second unit and an off-site server.
    Grow,
    /// Both units get new servers.
    Replace,
    /// The cluster in that role, if there is one, is lost and then restored from a disk.
    Restore(Role, usize, When),
}

#[derive(Clone, Copy, Debug)]
enum When {
    Newest,
    Earlier,
}

#[derive(Clone, Default, PartialEq, Eq, Debug)]
struct State {
    patients: BTreeSet<String>,
    images: usize,
}

/// A cluster's states over time, oldest first. A restored cluster begins with the states that it shares with its parent.
#[derive(Clone, Default)]
struct Timeline(Vec<(i64, State)>);

impl Timeline {
    fn at(&self, ms: i64) -> State {
        self.0.iter().rfind(|(at, _)| *at <= ms).map(|(_, state)| state.clone()).unwrap_or_default()
    }
}

struct Network {
    /// The cluster's index in `Life::histories`.
    history: usize,
    /// Servers by the names of their nodes.
    machines: BTreeMap<&'static str, String>,
    /// The time since which the off-site server, which is never replaced, has been archiving.
    off_site_since: Option<i64>,
}

#[derive(Clone, Default)]
struct Disk {
    /// The timeline and the time of the last successful `attach`.
    attached: Option<(usize, i64)>,
    /// Every timeline that may have written to the disk.
    writers: BTreeSet<usize>,
    /// The timeline of a later `attach` that was interrupted, perhaps after it wrote its head.
    pulled: Option<usize>,
    is_spoiled: bool,
}

struct Life {
    site: Site,
    chance: Chance,
    histories: Vec<Timeline>,
    networks: BTreeMap<Role, Network>,
    disks: [Disk; DISKS],
    names: usize,
    checks: usize,
}

/// SplitMix64.
pub(super) struct Chance(pub(super) u64);

impl Chance {
    pub(super) fn below(&mut self, bound: usize) -> usize {
        self.0 = self.0.wrapping_add(0x9e37_79b9_7f4a_7c15);
        let mixed = (self.0 ^ (self.0 >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
        let mixed = (mixed ^ (mixed >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
        (mixed ^ (mixed >> 31)) as usize % bound
    }
}

pub(super) fn site_with_programs() -> Site {
    let site = Site::new();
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

fn now() -> i64 {
    // Sleep, so that the next write gets a later timestamp than this moment.
    std::thread::sleep(Duration::from_millis(3));
    let now = unix_ms(SystemTime::now());
    std::thread::sleep(Duration::from_millis(3));
    now
}

fn periods(value: &Value) -> Vec<(i64, i64)> {
    let ms = |time: &Value| parse_rfc3339(time.as_str().unwrap()).unwrap();
    value.as_array().into_iter().flatten().map(|period| (ms(&period["from"]), ms(&period["to"]))).collect()
}

fn holds(periods: &[(i64, i64)], ms: i64) -> bool {
    periods.iter().any(|(from, to)| (*from..=*to).contains(&ms))
}

fn at_flag(at_ms: Option<i64>) -> String {
    at_ms.map(|ms| format!("--at {}", format_rfc3339(ms).unwrap())).unwrap_or_default()
}

impl Life {
    fn new(seed: u64) -> Self {
        let site = site_with_programs();
        fs::create_dir(site.path("media")).unwrap();
        let (histories, networks, disks) = Default::default();
        let mut life = Self { site, chance: Chance(seed), histories, networks, disks, names: 0, checks: 0 };
        life.install(Role::Real, "", Timeline::default());
        life.site.run(&life.office(Role::Real), "plantao unit add centro --name Centro");
        life.write(Role::Real);
        life
    }

    fn draw(&mut self) -> Step {
        // Favour disk 0, because the interesting failures need several steps on the same disk.
        let disk = [0, 0, 0, 1, 1, 2][self.chance.below(6)];
        let role = if self.networks.contains_key(&Role::Spare) && self.chance.below(2) == 0 {
            Role::Spare
        } else {
            Role::Real
        };
        let when = [When::Newest, When::Earlier][self.chance.below(2)];
        match self.chance.below(24) {
            0..4 => Step::Write(role),
            4..12 => Step::Attach(role, disk),
            12 => Step::TakeOver(role, disk),
            13 => Step::Pull(disk),
            14 => Step::Spoil(disk),
            15 => Step::Copy(disk, (disk + 1) % DISKS),
            16..18 => Step::Verify(disk),
            18..20 if self.networks[&Role::Real].off_site_since.is_none() => Step::Grow,
            18..20 => Step::Replace,
            20..23 => Step::Restore(Role::Spare, disk, when),
            _ => Step::Restore(Role::Real, disk, when),
        }
    }

    #[expect(clippy::print_stdout, reason = "a failed test shows the life up to its last step")]
    fn take(&mut self, step: Step) {
        println!("{step:?}");
        match step {
            Step::Write(role) => self.write(role),
            Step::Attach(role, disk) => self.attach(role, disk, ""),
            Step::TakeOver(role, disk) => self.attach(role, disk, "--take-over"),
            Step::Pull(disk) => self.pull(disk),
            Step::Spoil(disk) => self.spoil(disk),
            Step::Copy(from, to) if self.disks[from].attached.is_some() => {
                self.site.run(LAPTOP, &format!("rm -rf /media/{to} && cp -a /media/{from} /media/{to}"));
                self.disks[to] = self.disks[from].clone();
            }
            Step::Copy(..) => {}
            Step::Verify(disk) => drop(self.verify(disk)),
            Step::Grow => self.grow(),
            Step::Replace => self.replace(),
            Step::Restore(role, disk, when) => self.restore(role, disk, when),
        }
    }

    fn name(&mut self, kind: &str) -> String {
        self.names += 1;
        format!("{kind}{}", self.names)
    }

    fn office(&self, role: Role) -> String {
        format!("office{}", self.networks[&role].history)
    }

    fn install(&mut self, role: Role, flags: &str, past: Timeline) {
        let (machine, history) = (self.name("machine"), self.histories.len());
        let (host, authority) = (self.site.address(&machine), format!("/media/authority{history}"));
        let mut setup = self.site.spawn(
            &machine,
            &format!(
                "plantaod setup --network clinica --name centro --host {host} --authority {authority} \
                 --recovery-file papel.txt --set drills.monthly=false {flags} </dev/null"
            ),
        );
        setup.succeed();
        self.site.adopt(&machine, &mut setup);
        self.histories.push(past);
        self.networks.insert(role, Network { history, machines: [("centro", machine)].into(), off_site_since: None });
        let access = format!("plantao context setup {host} --dir {authority} --name office");
        self.site.run(
            &self.office(role),
            &format!("{access} && plantao pki issue --name software --role integration --out ."),
        );
    }

    /// Registers a patient, and often adds an image if the cluster has the two sites that images need.
    fn write(&mut self, role: Role) {
        let (office, history) = (self.office(role), self.networks[&role].history);
        let (id, mut state) = (self.name("p"), self.histories[history].at(i64::MAX));
        let name = format!("Paciente {}", id.bytes().map(|byte| char::from(b'a' + byte % 16)).collect::<String>());
        self.site.until(
            &office,
            &format!("{SOFTWARE} patient register --unit centro --id {id} --name '{name}'"),
            0,
            "",
        );
        state.patients.insert(name);
        if self.networks[&role].off_site_since.is_some() && state.images * 2 < state.patients.len() {
            fs::write(self.site.path(&office).join("image.dcm"), gallery::dicom(self.names as _, 20_000)).unwrap();
            let consent = format!("consent grant --id c{id} --patient {id} --unit centro --purpose clinical-images");
            self.site
                .run(&office, &format!("echo termo | {SOFTWARE} {consent} --from '2020-01-05 09:00' --document -"));
            let image = format!("{SOFTWARE} image put image.dcm --id i{id} --patient {id} --consent c{id}");
            self.site.until(&office, &image, 0, "");
            state.images += 1;
        }
        self.histories[history].0.push((now(), state));
    }

    fn add_machine(&mut self, node: &'static str, command: &str) {
        let machine = self.name("machine");
        let inviting = self.site.spawn(&self.office(Role::Real), command);
        self.site.join(inviting, &machine, "");
        self.networks.get_mut(&Role::Real).unwrap().machines.insert(node, machine);
    }

    fn grow(&mut self) {
        self.add_machine("jardins", "plantao member add jardins");
        self.add_machine("cofre", "plantao member add cofre --off-site");
        self.site.until(&self.office(Role::Real), "plantao backup status --lang en | grep -c ' active '", 0, "3");
        self.networks.get_mut(&Role::Real).unwrap().off_site_since = Some(now());
    }

    fn replace(&mut self) {
        for node in ["jardins", "centro"] {
            self.write(Role::Real);
            self.site.stop(&self.networks[&Role::Real].machines[node].clone(), Signal::KILL);
            self.site.until(&self.office(Role::Real), &format!("{SOFTWARE} patient find --name paciente"), 0, "");
            self.add_machine(
                node,
                &format!("plantao member replace {node} --invite --reason 'queimou' --confirm {node}"),
            );
            self.site.until(&self.office(Role::Real), "plantao backup status --lang en | grep -c ' active '", 0, "3");
        }
    }

    /// Runs a command, and returns its JSON output if it exits with 0.
    fn told(&self, machine: &str, command: &str) -> Result<Value, String> {
        let (code, text) = self.site.spawn(machine, &format!("{command} -o json >told.json")).end();
        let told = || serde_json::from_slice(&fs::read(self.site.path(machine).join("told.json")).unwrap()).unwrap();
        if code == 0 { Ok(told()) } else { Err(text) }
    }

    fn attach(&mut self, role: Role, disk: usize, flags: &str) {
        let (history, before) = (self.networks[&role].history, self.disks[disk].clone());
        self.disks[disk].writers.insert(history);
        let told = match self.told(&self.office(role), &format!("plantao backup attach /media/{disk} {flags}")) {
            Ok(told) => told,
            // No node has the spoiled files any more, so the operator starts a new disk.
            Err(why) if before.is_spoiled && why.is_empty() => {
                self.site.until(LAPTOP, &format!("plantao backup verify /media/{disk}"), 9, "");
                self.site.run(LAPTOP, &format!("rm -r /media/{disk}"));
                self.disks[disk] = Disk::default();
                return;
            }
            Err(why) => {
                let has_others = before.writers.iter().any(|writer| *writer != history);
                assert!(
                    has_others && flags.is_empty() && why.contains("9046"),
                    "attach refuses without a reason: {why}"
                );
                self.disks[disk] = before;
                return;
            }
        };
        (self.disks[disk].attached, self.disks[disk].pulled) = (Some((history, now())), None);
        let timeline = self.histories[history].clone();
        assert_eq!(self.read(disk, None), Ok(timeline.at(i64::MAX)), "attach ended with 0");

        let mut named = periods(&told["restore"]["periods"]);
        named.extend(periods(&told["copy"]["periods"]));
        // Either the disk covers the time since the last run, or `attach` reports the gap and no node has that data.
        let since_ms = before.attached.filter(|(writer, _)| *writer == history && !before.is_spoiled).map(|(_, ms)| ms);
        let next = timeline.0.iter().map(|(ms, _)| *ms).find(|ms| since_ms.is_some_and(|since| *ms > since));
        let is_lost = |ms: &i64| {
            holds(&periods(&told["restore"]["gaps"]), *ms)
                && self.networks[&role].off_site_since.is_none_or(|since| *ms < since)
        };
        if let Some(ms) = next.filter(|ms| !is_lost(ms)).or_else(|| self.moment(&timeline, &named)) {
            assert_eq!(self.read(disk, Some(ms)), Ok(timeline.at(ms)), "attach ended with 0 and named {told}");
        }
    }

    fn moment(&mut self, timeline: &Timeline, periods: &[(i64, i64)]) -> Option<i64> {
        let held: Vec<i64> = timeline.0.iter().map(|(ms, _)| *ms).filter(|ms| holds(periods, *ms)).collect();
        (!held.is_empty()).then(|| held[self.chance.below(held.len())])
    }

    fn pull(&mut self, disk: usize) {
        self.write(Role::Real);
        let (office, history) = (self.office(Role::Real), self.networks[&Role::Real].history);
        let running = self.site.spawn(&office, &format!("exec plantao backup attach /media/{disk}"));
        std::thread::sleep(Duration::from_millis(20 + self.chance.below(300) as u64));
        drop(running);
        self.disks[disk].writers.insert(history);
        self.disks[disk].pulled = Some(history);
    }

    /// Damages files, but only on a disk written by the real cluster alone, whose node can still send every file again.
    fn spoil(&mut self, disk: usize) {
        if self.disks[disk].attached.is_some()
            && self.disks[disk].writers == [self.networks[&Role::Real].history].into()
        {
            let how = ["truncate -s 0", "truncate -s 100", "shred -x -n 1"][self.chance.below(3)];
            let files = "$(ls -t archive/*/snapshots/*.plt | head -n 1) $(ls chunks/??/* | head -n 1)";
            self.site.run(LAPTOP, &format!("cd /media/{disk} && {how} {files}"));
            self.disks[disk].is_spoiled = true;
        }
    }

    /// If `verify` succeeds, returns the model's states up to the disk's end, and the periods that `verify` reported.
    fn verify(&mut self, disk: usize) -> Option<(Timeline, Vec<(i64, i64)>)> {
        let Disk { attached, pulled, is_spoiled, .. } = self.disks[disk].clone();
        let told = self.told(LAPTOP, &format!("plantao backup verify /media/{disk}"));
        assert!(told.is_ok() || attached.is_none() || is_spoiled, "verify refuses without a reason: {told:?}");
        let named = periods(&told.ok()?["check"]["periods"]);
        let (end_ms, restored) = (named.last().unwrap().1, self.read(disk, None));
        let candidates = pulled.into_iter().chain(attached.map(|(history, _)| history));
        let timeline = candidates.map(|history| &self.histories[history]).find(|one| Ok(one.at(end_ms)) == restored);
        let mut timeline = timeline.unwrap_or_else(|| panic!("verify ended with 0, and gives {restored:?}")).clone();
        timeline.0.retain(|(ms, _)| *ms <= end_ms);
        Some((timeline, named))
    }

    fn restore(&mut self, role: Role, disk: usize, when: When) {
        let Some((mut past, named)) = self.verify(disk) else { return };
        let at_ms = matches!(when, When::Earlier).then(|| self.moment(&past, &named[..])).flatten();
        past.0.retain(|(ms, _)| at_ms.is_none_or(|at_ms| *ms <= at_ms));
        for machine in self.networks.remove(&role).into_iter().flat_map(|lost| lost.machines.into_values()) {
            self.site.stop(&machine, Signal::KILL);
        }
        let expected = past.at(i64::MAX).patients;
        self.install(role, &format!("--restore /media/{disk} {}", at_flag(at_ms)), past);
        let found =
            self.site.until(&self.office(role), &format!("{SOFTWARE} patient find --name paciente -o json"), 0, "");
        assert!(expected.iter().all(|name| found.contains(&format!("\"{name}\""))), "{expected:?}: {found}");
        assert_eq!(found.matches("\"Paciente ").count(), expected.len(), "{found}");
        self.write(role);
    }

    /// Reads the state from the disk alone. `extract` reads as a restore does, images included, and needs no server.
    fn read(&mut self, disk: usize, at_ms: Option<i64>) -> Result<State, String> {
        self.checks += 1;
        self.read_with(disk, &at_flag(at_ms))
    }

    fn read_with(&self, disk: usize, flags: &str) -> Result<State, String> {
        let extract = format!("plantaod extract --lang en --from /media/{disk} --recovery-file papel.txt --out out");
        let (code, text) = self.site.spawn(LAPTOP, &format!("rm -rf out && {extract} {flags} </dev/null")).end();
        if code != 0 {
            return Err(text);
        }
        let table = fs::read_to_string(self.site.path(LAPTOP).join("out/pacientes.csv")).unwrap();
        let cells = table.split([';', ',', '"', '\r', '\n']).filter(|cell| cell.starts_with("Paciente "));
        let images = text.split_once(" consent").unwrap().1.split(' ').nth(1).unwrap().parse().unwrap();
        Ok(State { patients: cells.map(str::to_owned).collect(), images })
    }
}

fn live(steps: &[Step]) -> Life {
    let mut life = Life::new(0);
    steps.iter().for_each(|step| life.take(*step));
    life
}

#[test]
#[expect(clippy::print_stdout, reason = "a failed test shows how to repeat it")]
#[ignore = "tier long"]
fn whatever_happens_to_a_backup_success_means_that_it_restores() {
    for seed in seeds() {
        println!("PLANTAO_MODEL_SEEDS={seed}..{seed} tests/run model::whatever");
        let mut life = Life::new(seed);
        for step in [Step::Grow, Step::Write(Role::Real), Step::Attach(Role::Real, 0)] {
            life.take(step);
        }
        for _ in 0..STEPS {
            let step = life.draw();
            life.take(step);
        }
        (0..DISKS).for_each(|disk| life.take(Step::Verify(disk)));
        assert!(life.checks > DISKS, "this life checked almost nothing");
    }
}

#[test]
#[ignore = "tier long"]
fn a_rehearsal_never_wins_unseen_and_each_branch_can_be_restored() {
    use {Role::*, Step::*};
    let mut life = live(&[Attach(Real, 0), Restore(Spare, 0, When::Newest), Attach(Spare, 0)]);
    for reader in ["plantao backup verify /media/0", "plantaod verify --from /media/0 --recovery-file papel.txt"] {
        life.site.until(
            LAPTOP,
            &format!("{reader} --lang en"),
            0,
            "only a rehearsal, the clinic's work on this copy ends at",
        );
    }
    [Write(Real), Attach(Real, 0)].into_iter().for_each(|step| life.take(step));
    let [real, rehearsal] = [0, 1].map(|history| life.histories[history].at(i64::MAX));
    life.take(TakeOver(Real, 0));
    let checked = life.told(LAPTOP, "plantao backup verify /media/0 --recovery-file papel.txt").unwrap();
    assert_eq!(checked["check"]["replay"]["counts"]["patients"], real.patients.len(), "{checked}");
    let aside = checked["check"]["restore"]["other_histories"][0]["id"].as_str().unwrap();
    assert_eq!(life.read_with(0, &format!("--history {aside}")).as_ref(), Ok(&rehearsal));

    // Simulate a disk that older programs mixed: both timelines continued, and nobody chose one.
    life.site.run(LAPTOP, "rm /media/0/archive/*/heads/*.aside");
    let ours = checked["check"]["restore"]["history"].as_str().unwrap();
    let refusal = life.read_with(0, "").unwrap_err();
    assert!([ours, aside, "--history", "last change"].iter().all(|word| refusal.contains(word)), "{refusal}");
    life.site.until(LAPTOP, "plantao backup verify /media/0", 4, aside);
    for (id, state) in [(ours, real), (aside, rehearsal)] {
        life.install(Spare, &format!("--restore /media/0 --history {id}"), Timeline::default());
        let found =
            life.site.until(&life.office(Spare), &format!("{SOFTWARE} patient find --name paciente -o json"), 0, "");
        let names = found.split('"').filter(|word| word.starts_with("Paciente ")).map(str::to_owned);
        assert_eq!(names.collect::<BTreeSet<_>>(), state.patients);
    }
}

#[test]
#[ignore = "tier long"]
fn two_restores_from_one_disk_are_never_mixed() {
    use {Role::*, Step::*};
    let first =
        [Write(Real), Attach(Real, 0), Restore(Real, 0, When::Newest), Write(Real), Write(Real), Attach(Real, 1)];
    let second = [Restore(Real, 0, When::Earlier), Attach(Real, 1), Verify(1), TakeOver(Real, 1)];
    live(&[&first[..], &second].concat());
}

#[test]
#[ignore = "tier long"]
fn replaced_machines_leave_no_gap() {
    use {Role::*, Step::*};
    live(&[Grow, Write(Real), Attach(Real, 0), Replace, Attach(Real, 0)]);
}

#[test]
#[ignore = "tier long"]
fn a_short_file_is_copied_again() {
    use {Role::*, Step::*};
    live(&[Attach(Real, 0), Spoil(0), Attach(Real, 0)]);
}

#[test]
#[ignore = "tier long"]
fn attach_names_no_time_that_rests_on_a_rotten_file_of_an_earlier_history() {
    use {Role::*, Step::*};
    let mut life = live(&[Write(Real), Attach(Real, 0), Attach(Real, 1), Restore(Real, 1, When::Newest)]);
    life.site.run(LAPTOP, "shred -x -n 1 /media/0/archive/*/snapshots/*.plt");
    let office = life.office(Real);
    life.told(&office, "plantao backup attach /media/0").unwrap_err();
    let told: Value = serde_json::from_slice(&fs::read(life.site.path(&office).join("told.json")).unwrap()).unwrap();
    assert!(told["damaged_files"].as_u64() > Some(0) && told["copy"]["state"] == "failing", "{told}");
    let (named, timeline) = (periods(&told["restore"]["periods"]), life.histories[1].clone());
    for (ms, state) in timeline.0.into_iter().filter(|(ms, _)| holds(&named, *ms)) {
        assert_eq!(life.read(0, Some(ms)), Ok(state), "attach named {told}");
    }
    assert_eq!(named.len(), 1, "{told}");
}
