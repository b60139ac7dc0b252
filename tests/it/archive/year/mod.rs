//! Simulates a clinic's year, and checks it against a ledger of everything that the cluster has acknowledged.
//!
//! The promises: each entry is restored, or the command that omits it says so; no erased patient returns; and any disk and
//! recovery key that a check approves can be restored. The environment variables are those of [`super::model`].
//! To cover a new feature, add an [`Event`] and a part of the [`Ledger`].

mod checks;
mod media;
mod power;
mod servers;
mod work;

use super::disks::SharedMedia;
use super::model::{SeededRng, seeds, site_with_programs};
use crate::privacy::People;
use plantao_test_harness::machine::clocks::has_faketime;
use plantao_test_harness::site::SimulatedSite;
use plantao_test_needs::has_tools;
use std::collections::{BTreeMap, BTreeSet};
use tokio::runtime::Runtime;

const EVENTS: usize = 14;
const DISKS: usize = 2;
const UNITS: [&str; 4] = ["centro", "jardins", "moema", "santos"];

/// One event of the simulated year. A number selects a disk.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum Event {
    /// Registers a patient with a note. The writes are provisional while the relay node is cut off.
    Write,
    /// Imports the old program's export, with one more patient.
    Import,
    /// The officer opens an incident.
    Incident,
    /// Begins an erasure, which finishes some events later, after its waiting period.
    Erase,
    Backup,
    /// A computer's backup fails because one folder is unreadable.
    FailBackup,
    RestoreComputer,
    /// From here on, backups go to real file systems instead of folders.
    Format,
    BackUpToDisk(usize),
    /// A file is lost on the medium, while the page cache still has it.
    Rot(usize),
    /// The disk acknowledges the writes of one backup, and does not keep them.
    DropWrites(usize),
    /// The disks are unplugged, and change places.
    Swap,
    /// Every disk is remounted, and checked with every recovery key.
    Check,
    Rotate,
    /// The second unit is switched off.
    Absence,
    /// The relay node reaches no other node.
    CutOff,
    /// The second unit's server is stolen, and the keys are rotated.
    Theft,
    LoseRelay,
    /// All servers lose power for a moment.
    PowerCut,
    /// All servers lose power for three weeks.
    Blackout,
    /// All nodes are lost, and the disk is restored.
    LoseAll(usize, RelayDisk),
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum RelayDisk {
    Lost,
    Readable,
}

/// Where the units keep their keys in one simulated year.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum KeyStorage {
    OnDisk,
    Locked,
}

/// The acknowledged data, as names and texts that are unique within one simulated year.
#[derive(Clone, Default, Debug)]
struct Ledger {
    patients: BTreeSet<String>,
    notes: BTreeSet<String>,
    incidents: BTreeSet<String>,
    /// The files of the computer's last complete backup.
    files: BTreeSet<String>,
    /// The rows of the old program's export, by their numbers.
    exported: BTreeMap<usize, String>,
    erased: BTreeSet<String>,
}

/// The data that the cluster had acknowledged at this disk's last successful `attach`.
#[derive(Clone)]
struct Disk {
    ledger: Ledger,
    recovery_key: usize,
    provisional: BTreeSet<String>,
}

struct Year {
    /// This field comes first, so that the disks are unmounted before their directory is removed.
    media: Option<SharedMedia>,
    site: SimulatedSite,
    runtime: Runtime,
    people: Option<People>,
    /// The operator's computer. Each restore has a new one.
    office: String,
    /// Servers by the names of their nodes.
    servers: BTreeMap<&'static str, String>,
    /// The nodes that are switched off.
    off: BTreeSet<&'static str>,
    keys: KeyStorage,
    /// The units other than the relay.
    others: &'static [&'static str],
    had_blackout: bool,
    /// The nodes that have not been unlocked since a blackout.
    overdue: BTreeSet<&'static str>,
    ledger: Ledger,
    /// Patients who exist only in the relay node's outbox.
    provisional: BTreeSet<String>,
    /// Patients by the numbers of their unfinished erasures.
    erasing: BTreeMap<u32, String>,
    /// Every patient whose erasure was ever confirmed. A restore need not bring them back.
    doomed: BTreeSet<String>,
    disks: [Option<Disk>; DISKS],
    /// The number of recovery keys that were created, and the number of the one that is current.
    recovery_key_count: usize,
    current_recovery_key: usize,
    /// The clocks begin this many days in the past, because restic rejects a certificate from the future.
    days_behind: usize,
    is_last_backup_failed: bool,
    is_restored: bool,
    names: usize,
    /// The covered combinations of an event and a condition that held when the event began.
    pairs: BTreeSet<(&'static str, String)>,
}

impl Year {
    fn simulate(keys: KeyStorage, events: &[Event]) -> Self {
        Self::with_units(2, keys, events)
    }

    fn with_units(units: usize, keys: KeyStorage, events: &[Event]) -> Self {
        let mut year = Self {
            media: None,
            site: site_with_programs(),
            runtime: Runtime::new().unwrap(),
            people: None,
            office: String::new(),
            servers: BTreeMap::new(),
            off: BTreeSet::new(),
            keys,
            others: &UNITS[1..units],
            had_blackout: false,
            overdue: BTreeSet::new(),
            ledger: Ledger::default(),
            provisional: BTreeSet::new(),
            erasing: BTreeMap::new(),
            doomed: BTreeSet::new(),
            disks: Default::default(),
            recovery_key_count: 1,
            current_recovery_key: 0,
            days_behind: servers::BLACKOUT_DAYS * events.iter().filter(|event| **event == Event::Blackout).count(),
            is_last_backup_failed: false,
            is_restored: false,
            names: 0,
            pairs: BTreeSet::new(),
        };
        year.create_cluster();
        events.iter().for_each(|event| year.run_event(*event));
        year
    }

    fn active_conditions(&self) -> impl Iterator<Item = &'static str> + use<> {
        let conditions = [
            ("the units are locked", self.keys == KeyStorage::Locked),
            ("there is one unit", self.others.is_empty()),
            ("there are four units", self.others.len() == 3),
            ("a unit is absent", self.off.len() == 1 && !self.is_cut_off()),
            ("the hub is cut off", self.is_cut_off()),
            ("an erasure waits", !self.erasing.is_empty()),
            ("a patient is erased", !self.ledger.erased.is_empty()),
            (
                "a disk needs a former paper",
                self.disks.iter().flatten().any(|disk| disk.recovery_key != self.current_recovery_key),
            ),
            ("the last backup failed", self.is_last_backup_failed),
            ("the network was restored", self.is_restored),
        ];
        conditions.into_iter().filter_map(|(condition, stands)| stands.then_some(condition))
    }

    #[expect(clippy::print_stdout, reason = "a failed test shows the life up to its last event")]
    fn run_event(&mut self, event: Event) {
        let name = format!("{event:?}");
        println!("{name}");
        match event {
            Event::Absence | Event::Theft if self.others.is_empty() => return,
            Event::BackUpToDisk(_)
            | Event::Write
            | Event::Check
            | Event::CutOff
            | Event::PowerCut
            | Event::Blackout
            | Event::LoseAll(..) => {}
            Event::LoseRelay => self.reconnect(&["cofre", "jardins", "moema", "santos"]),
            _ => self.reconnect(&["cofre", "moema", "santos"]),
        }
        let kind = name.split('(').next().unwrap();
        self.pairs.extend(self.active_conditions().map(|condition| (condition, kind.to_owned())));
        match event {
            Event::Write => self.write(),
            Event::Import => self.import(),
            Event::Incident => self.open_incident(),
            Event::Erase => self.begin_erasure(),
            Event::Backup => self.back_up(),
            Event::FailBackup => self.fail_backup(),
            Event::RestoreComputer => self.restore_computer(),
            Event::Format => self.format_disks(),
            Event::BackUpToDisk(disk) => drop(self.back_up_to_disk(disk)),
            Event::Rot(disk) => self.corrupt_newest_file(disk),
            Event::DropWrites(disk) => self.drop_writes(disk),
            Event::Swap => self.swap_disks(),
            Event::Check => self.check_disks(),
            Event::Rotate => self.rotate_keys(),
            Event::Absence => self.switch_off("jardins"),
            Event::CutOff => self.cut_off(),
            Event::Theft => self.steal_second_unit(),
            Event::LoseRelay => self.lose_relay(),
            Event::PowerCut => self.power_cut(),
            Event::Blackout => self.blackout(),
            Event::LoseAll(disk, relay) => self.lose_all_nodes_and_restore(disk, relay),
        }
    }

    /// Generates a unique name. All names are letters only and of equal length, so that none contains another.
    fn unique_name(&mut self, kind: &str) -> String {
        self.names += 1;
        let letters = format!("{:03}", self.names).into_bytes().into_iter().map(|digit| char::from(b'a' + digit % 16));
        kind.chars().chain(letters).collect()
    }

    fn people(&self) -> &People {
        self.people.as_ref().unwrap()
    }
}

fn random_event(rng: &mut SeededRng) -> Event {
    use Event::*;
    let (disk, relay) = (rng.next_below(DISKS), [RelayDisk::Lost, RelayDisk::Readable][rng.next_below(2)]);
    let work = [
        Write,
        Import,
        Incident,
        Erase,
        Backup,
        FailBackup,
        RestoreComputer,
        BackUpToDisk(disk),
        BackUpToDisk(disk),
        Check,
    ];
    let trouble = [Rotate, Absence, CutOff, Theft, LoseRelay, PowerCut, Blackout, LoseAll(disk, relay)];
    let all = [&work[..], &trouble, &[Rot(disk), DropWrites(disk), Swap]].concat();
    all[rng.next_below(all.len())]
}

#[test]
#[expect(clippy::print_stdout, reason = "a failed test shows how to repeat it, and the gate what was covered")]
#[ignore = "tier long"]
fn random_year_restores_or_reports_every_entry() {
    use Event::*;
    if !has_tools("restic curl flock setpriv cc filefrag") || !has_faketime() {
        return;
    }
    let mut pairs = BTreeSet::new();
    for seed in seeds() {
        println!("PLANTAO_MODEL_SEEDS={seed}..{seed} tests/run year::random_year");
        let mut rng = SeededRng { state: seed };
        let drawn = Vec::from_iter((0..EVENTS).map(|_| random_event(&mut rng)));
        let keys = if seed % 2 == 1 { KeyStorage::Locked } else { KeyStorage::OnDisk };
        let end = [BackUpToDisk(0), Check, LoseAll(0, RelayDisk::Lost)];
        pairs.append(
            &mut Year::with_units(
                [4, 2, 1][(seed % 3) as usize],
                keys,
                &[&[Format, Write, Import, Backup, BackUpToDisk(0), BackUpToDisk(1)], &drawn[..], &end].concat(),
            )
            .pairs,
        );
    }
    for pairs in Vec::from_iter(pairs).chunk_by(|(condition, _), (next, _)| condition == next) {
        let (condition, _) = &pairs[0];
        println!("while {condition}: {}", Vec::from_iter(pairs.iter().map(|(_, event)| event.as_str())).join(", "));
    }
}

#[test]
#[ignore = "tier long"]
fn faulty_disks_are_detected_and_still_restore() {
    use Event::*;
    if has_tools("cc filefrag") {
        Year::with_units(
            1,
            KeyStorage::OnDisk,
            &[Format, Rot(0), DropWrites(0), Swap, BackUpToDisk(1), LoseAll(1, RelayDisk::Lost)],
        );
    }
}

#[test]
#[ignore = "tier long"]
fn a_former_recovery_key_is_not_approved_for_a_newer_disk() {
    use Event::*;
    Year::simulate(KeyStorage::OnDisk, &[Write, BackUpToDisk(0), Rotate, Write, BackUpToDisk(0), Check]);
}

#[test]
#[ignore = "tier long"]
fn restore_reports_provisional_work_of_a_cut_off_relay_node() {
    use Event::*;
    Year::with_units(1, KeyStorage::OnDisk, &[Write, CutOff, BackUpToDisk(0), LoseAll(0, RelayDisk::Lost)]);
    Year::simulate(KeyStorage::OnDisk, &[BackUpToDisk(0), CutOff, LoseAll(0, RelayDisk::Readable)]);
}

#[test]
#[ignore = "tier long"]
fn locked_units_lose_no_data_in_power_cuts_rotation_and_theft() {
    use Event::*;
    if has_faketime() {
        let end = LoseAll(0, RelayDisk::Readable);
        Year::simulate(KeyStorage::Locked, &[Write, Theft, PowerCut, Blackout, BackUpToDisk(0), CutOff, PowerCut, end]);
    }
}

#[test]
#[ignore = "tier long"]
fn computer_is_restored_from_its_last_complete_backup() {
    use Event::*;
    if has_tools("restic curl flock setpriv") {
        Year::simulate(KeyStorage::OnDisk, &[Backup, FailBackup, RestoreComputer]);
    }
}
