//! Key rotation in a running cluster: through crashes, with a unit absent, under load, and against a thief who has the old keys.

use super::charts::{
    self, ChartEntry, DRILLS, LONG_AGO, NODES, OPERATOR, SETTINGS, UNITS, count_extracted, note_document, read_record,
};
use super::search::{DecryptedArchive, KeySearch, files_below};
use super::{People, wait_for_report, wait_for_rotation};
use crate::archive::{BackupFixture, ChildProcess};
use crate::clinic::undo::cluster_time_now;
use crate::cut_off::print_measurement;
use plantao_client::{Cluster, Id};
use plantao_import::{ImportOptions, ImportReport, Importer};
use plantao_import_read::{Corrections, Export};
use plantao_node_local::local_cluster::checks::check_acknowledged_writes;
use plantao_node_local::local_cluster::load::{LoadOptions, WriteLoad, WriteMix};
use plantao_node_rules::rows::KeyOwner;
use plantao_node_rules::{PatientId, RecordId, rows};
use plantao_node_store::crypto::archive_cipher::ArchiveKeys;
use plantao_node_store::crypto::{self, FrameContext, FrameKind, FrameOwner};
use plantao_proto::admin::v1::{CheckPaperRequest, ProposeRotationRequest, ProposeRotationResponse};
use plantao_proto::public::v1::{self as wire, PlaceKind, PlaceState, RotationStage};
use plantao_test_harness::benchmark::{assert_benchmark_time, workload_size};
use plantao_test_harness::clinic::gallery;
use plantao_test_harness::clinic::world::{ClinicFixture, NOON, SOFTWARE, random_id};
use plantao_test_harness::wait::until;
use std::collections::BTreeSet;
use std::fs;
use std::io::Write as _;
use std::os::unix::fs::OpenOptionsExt as _;
use std::process::Stdio;
use std::time::{Duration, Instant};

const FORM: &str = "Código;Pcte;Nascimento;Tem alergia a algum remédio?\n1;Anísia Bulhões;01/02/1971;Dipirona\n";

/// The recovery keys are in `papel.txt`, `segunda.txt` and `terceira.txt`. The disk `disco` is in use, and a thief has `roubado`.
struct RotationTrial {
    clinic: BackupFixture,
    people: People,
    patients: Vec<Id>,
    /// The visits that the thief's disk holds.
    stolen: Vec<ChartEntry>,
    thief: DecryptedArchive,
    /// A time that the thief's disk covers.
    stolen_at: String,
    /// The last second before the first rotation.
    before: String,
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "tier long"]
async fn two_key_rotations_lose_no_data() {
    let mut trial = RotationTrial::start().await;
    trial.a_power_cut_at_each_step_loses_no_key().await;
    trial.the_old_keys_decrypt_nothing_new().await;
    trial.old_recovery_key_restores_only_data_from_before();
    trial.an_absent_unit_returns_with_its_provisional_work().await;
    trial.new_recovery_key_restores_data_from_before();
    trial.held_import_items_survive_the_rotation().await;
    trial.drills_pass_after_an_erasure_too().await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "tier long"]
async fn writes_continue_during_a_key_rotation() {
    let world = ClinicFixture::start(&[]).await;
    let (people, patients) =
        (People::create_in(&world).await, charts::register(&world, workload_size(600, 100_000)).await);
    let options = LoadOptions { work: WriteMix::Ordinary, every: Duration::from_millis(20), in_flight_max: 256 };
    let load = WriteLoad::start(&world.cluster.client(SOFTWARE, &UNITS), &options).await.unwrap();
    load.wait_for_acknowledged(Instant::now(), 10).await.unwrap();

    let (began, operator) = (Instant::now(), world.cluster.client(OPERATOR, &UNITS));
    confirm_recovery_key(&world, propose_rotation(&world).await).await;
    people.confirm_rotation().await;
    let mut late = Vec::new();
    let mut took = Vec::new();
    for is_reached in [is_done, is_purged] {
        let deadline = began + Duration::from_secs(300);
        while !is_reached(&latest_rotation(&operator).await) {
            assert!(Instant::now() < deadline, "{:?}", latest_rotation(&operator).await);
            // Register patients throughout, so that new data keys appear both before and after the rewrapping.
            late.extend(charts::register(&world, 1).await);
            tokio::time::sleep(Duration::from_millis(20)).await;
        }
        took.push(began.elapsed());
    }
    load.wait_for_acknowledged(Instant::now(), 10).await.unwrap();
    let (stage, ledger) = load.stop().await.unwrap();
    let pause = ledger.longest_interruption(began).unwrap().length();
    let (count, rewrapped, purged) = (patients.len(), took[0], took[1]);
    print_measurement(&format!(
        "{count} patients: rewrapped in {rewrapped:?}, purged in {purged:?}; writes paused {pause:?} at most"
    ));
    assert_benchmark_time("the longest pause of writes", pause, Duration::from_secs(3));
    assert_eq!((ledger.failed, ledger.undecided.len()), (0, 0), "{:?}", ledger.first_failure);

    let software = world.client_of("jardins");
    assert!(check_acknowledged_writes(&software, &stage, &ledger).await.unwrap().passed());
    charts::assert_all_read_back(&software, &[patients, late].concat()).await;
    world.cluster.assert_digests_agree().await;
}

impl RotationTrial {
    async fn start() -> Self {
        let clinic = BackupFixture::start(&[&SETTINGS[..], &["outbox.after=2s"]].concat()).await;
        let world = &clinic.world;
        // With this many patients, the rewrapping takes several log entries.
        let (people, patients) = (People::create_in(world).await, charts::register(world, 800).await);
        let mut stolen = Vec::new();
        for patient in &patients[..3] {
            stolen.push(ChartEntry::add(world, *patient, LONG_AGO).await);
        }
        fs::create_dir(clinic.path("antigo")).unwrap();
        fs::write(clinic.path("antigo/fichas.csv"), FORM).unwrap();
        let corrections = Corrections::parse("colunas = { \"Pcte\" = \"nome\" }").unwrap();
        assert_eq!(import(&clinic, Some(corrections)).await.patients.new, 1);
        gallery::wait_for_copies(world).await;
        let stolen_at = cluster_time_now(world).await;
        // Write one more entry, because a copy covers only the time up to its last entry.
        charts::register(world, 1).await;
        clinic.run_expecting(0, "plantao backup attach disco --node centro && cp -a disco roubado");
        let (thief, before) =
            (DecryptedArchive::new(&clinic.path("roubado"), &clinic.path("papel.txt")), cluster_time_now(world).await);
        Self { clinic, people, patients, stolen, thief, stolen_at, before }
    }

    fn world(&self) -> &ClinicFixture {
        &self.clinic.world
    }

    fn operator(&self) -> Cluster {
        self.world().cluster.client(OPERATOR, &["centro"])
    }

    async fn cut_power(&mut self) {
        let cluster = &mut self.clinic.world.cluster;
        cluster.kill_all().await;
        for node in NODES {
            cluster.start_node(node).await;
        }
        cluster.wait_for_leader().await;
    }

    async fn assert_all_read_back(&self) {
        for unit in UNITS {
            charts::assert_all_read_back(&self.world().client_of(unit), &self.patients).await;
        }
        for visit in &self.stolen {
            visit.assert_readable(self.world()).await;
        }
    }

    async fn a_power_cut_at_each_step_loses_no_key(&mut self) {
        let proposal = propose_rotation(self.world()).await;
        let mut recovery_key =
            fs::File::options().write(true).create_new(true).mode(0o600).open(self.clinic.path("segunda.txt")).unwrap();
        recovery_key.write_all(proposal.paper.as_bytes()).unwrap();
        self.cut_power().await;
        confirm_recovery_key(self.world(), proposal).await;
        self.cut_power().await;
        self.people.confirm_rotation().await;
        // Each stage lasts only a few log entries, so poll without a pause.
        for is_reached in [|rotation: &wire::Rotation| rotation.stage() != RotationStage::Waiting, is_done] {
            let (operator, began) = (self.operator(), Instant::now());
            while !is_reached(&latest_rotation(&operator).await) {
                assert!(
                    began.elapsed() < plantao_test_harness::wait::DEFAULT_TIMEOUT,
                    "{:?}",
                    latest_rotation(&operator).await
                );
            }
            self.cut_power().await;
        }
        wait_for_rotation(&self.operator(), is_purged).await;
        self.assert_all_read_back().await;
        self.world().cluster.assert_digests_agree().await;
    }

    async fn the_old_keys_decrypt_nothing_new(&self) {
        let (world, clinic, thief) = (self.world(), &self.clinic, &self.thief);
        let mut later = Vec::new();
        // The first patient gets no new entry, so that the chart can be erased later.
        for patient in &self.patients[1..=workload_size(5, 100)] {
            later.push(ChartEntry::add(world, *patient, NOON).await);
        }
        later[0].assert_readable(world).await;
        clinic.run_expecting(0, "plantao backup attach disco --node centro && cp -a disco segundo");
        let copy = DecryptedArchive::new(&clinic.path("disco"), &clinic.path("segunda.txt"));

        // The thief gets more than a later disk would give: also the rows, as a unit's storage key opens them.
        let opens_record = |visit: &&ChartEntry| {
            let record = RecordId::from_bytes(*visit.record.as_bytes());
            let frame = rows::record_version(&copy.state, record, 1).unwrap().unwrap().content.into_bytes();
            let (cluster, owner, object) = (copy.cluster, frame_owner(visit.patient), record.as_bytes());
            let context =
                FrameContext { cluster, owner, object, object_version: 1, kind: FrameKind::Record, schema: 1 };
            let key = thief.key_of(visit.patient);
            let is_open = crypto::open(&key, &context, &frame).is_ok();
            // A key's id derives from its material, so the old key must open exactly the frames that carry its id. A new version
            // of the same key would protect nothing.
            let (key_id, _) = crypto::frame_key_id(&frame).unwrap();
            assert_eq!(is_open, key_id == key.id());
            is_open
        };
        assert_eq!(
            [&self.stolen, &later].map(|visits| visits.iter().filter(opens_record).count()),
            [self.stolen.len(), 0]
        );

        let contents = |directory| files_below(&clinic.path(directory)).into_iter().map(|path| fs::read(path).unwrap());
        let mut chunks: Vec<_> =
            contents("disco/chunks").filter(|chunk| chunk.starts_with(&crypto::frame::MAGIC)).collect();
        let stolen_chunks: BTreeSet<_> = contents("roubado/chunks").collect();
        let keys = Vec::from_iter(self.patients[..=later.len()].iter().map(|id| (frame_owner(*id), thief.key_of(*id))));
        let opens_chunk = |chunk: &&Vec<u8>| {
            let (key_id, _) = crypto::frame_key_id(chunk).unwrap();
            keys.iter().any(|(owner, key)| {
                crypto::decrypt_chunk(copy.cluster, *owner, key, chunk.to_vec()).is_ok() || key.id() == key_id
            })
        };
        assert_eq!(chunks.iter().filter(opens_chunk).count(), self.stolen.len());
        chunks.retain(|chunk| !stolen_chunks.contains(chunk));
        assert_eq!((chunks.len(), chunks.iter().filter(opens_chunk).count()), (later.len(), 0));

        let generation = KeyOwner::Generation(copy.epoch.number());
        assert!(thief.epoch.unwrap_key(copy.cluster, generation, &copy.wrapped_key(generation)).is_err());
        let old_archive = ArchiveKeys::derive_from_root(&thief.root, thief.cluster);
        for plaintext in contents("disco/archive").filter_map(|file| old_archive.decrypt_file(&file)) {
            assert!(!plaintext.windows(16).any(|bytes| bytes == later[0].record.as_bytes()));
        }

        // No node keeps a key that is wrapped by the old epoch key.
        let mut search = KeySearch::new(thief, &self.patients[..10]);
        search.add_root(&copy);
        for node in world.cluster.nodes() {
            let finds = search.search_node(node.directory(), node.data_dir());
            let old: Vec<_> = finds.iter().filter(|find| find.wrapped_by != copy.epoch.id()).collect();
            assert!(old.is_empty() && !finds.is_empty(), "{}: {old:?}", node.name());
        }
    }

    fn old_recovery_key_restores_only_data_from_before(&self) {
        let clinic = &self.clinic;
        let records = |code, into, flags: &str| {
            clinic.run_json(code, &clinic.restore_command(into, flags))["counts"]["records"].as_u64()
        };
        // The extra record is the one that the clinic started with.
        let old = Some(self.stolen.len() as u64 + 1);
        assert_eq!(records(9, "recusado", "--from disco"), None);
        clinic.assert_prints(9, "plantaod verify --from disco --recovery-file papel.txt", "recovery key 2, made at");
        let later = "plantaod extract --from disco --recovery-file papel.txt --out depois --at $(date -u +%FT%TZ)";
        clinic.assert_prints(9, later, "recovery key 2, made at");
        assert_eq!(records(0, "com-perda", "--from disco --accept-loss"), old);
        assert_eq!(records(0, "de-antes", &format!("--from disco --at {}", self.stolen_at)), old);
    }

    async fn an_absent_unit_returns_with_its_provisional_work(&self) {
        let (world, clinic) = (self.world(), &self.clinic);
        world.cluster.assert_digests_agree().await;
        ["centro", "cofre"].iter().for_each(|other| world.cluster.links().cut("jardins", other));
        let cut_off_client = world.client_of("jardins").accepting_provisional();
        until("provisional work to be taken", || async {
            let outbox = cut_off_client.get_condition(Default::default()).await.map(|condition| condition.outbox);
            if matches!(&outbox, Ok(Some(outbox)) if outbox.accepting) { Ok(()) } else { Err(outbox) }
        })
        .await;
        let add_note = async |software: &Cluster, patient| {
            let (record, unit_id) = (random_id(), world.jardins.unit.to_wire());
            let request = wire::AddRecordRequest {
                unit_id,
                document: note_document(record),
                ..world.record_request(record, patient)
            };
            (record, software.add_record(request).await.unwrap().is_provisional)
        };
        let newcomer = random_id();
        assert!(
            cut_off_client
                .register_patient(charts::registration(world.jardins.unit, newcomer))
                .await
                .unwrap()
                .is_provisional
        );
        let mut notes =
            vec![add_note(&cut_off_client, newcomer).await, add_note(&cut_off_client, self.patients[1]).await];

        // The operator's computer is on the side of the majority.
        let endpoints = ["centro", "cofre"].map(|node| world.cluster.node(node).admin_address()).join(",");
        let rotate = "keys rotate --recovery-file segunda.txt --new-recovery-file terceira.txt --absent jardins --yes";
        let mut shell = clinic.terminal.shell(world, &charts::operator_command(world, rotate));
        shell.env("PLANTAO_ADMIN_ENDPOINTS", &endpoints).stdout(Stdio::null());
        let mut command = ChildProcess { child: shell.spawn().unwrap() };
        self.people.confirm_rotation().await;
        let status =
            until("the command to end", || std::future::ready(command.child.try_wait().unwrap().ok_or(()))).await;
        assert!(status.success(), "{status}");
        let operator = self.operator();
        wait_for_rotation(&operator, |rotation| rotation.epoch == 3 && rotation.unpurged_nodes == ["jardins"]).await;
        notes.extend([
            add_note(&cut_off_client, self.patients[2]).await,
            add_note(&world.client_of("centro"), self.patients[2]).await,
        ]);
        assert_eq!(Vec::from_iter(notes.iter().map(|(_, is_provisional)| *is_provisional)), [true, true, true, false]);

        world.cluster.links().restore_all();
        wait_for_rotation(&operator, is_purged).await;
        notes.push(add_note(&world.client_of("jardins"), self.patients[2]).await);
        for software in UNITS.map(|unit| world.client_of(unit)) {
            for (record, _) in &notes {
                assert_eq!(until("a note", || read_record(&software, *record)).await, note_document(*record));
            }
            charts::assert_all_read_back(&software, &[newcomer]).await;
        }
        self.assert_all_read_back().await;
    }

    fn new_recovery_key_restores_data_from_before(&self) {
        let clinic = &self.clinic;
        clinic.run_expecting(0, "plantaod extract --from roubado --recovery-file papel.txt --out como-era");
        // One disk has archive series for all three recovery keys, and the other disk is new.
        for (disk, node) in [("disco", "centro"), ("virgem", "cofre")] {
            clinic.run_expecting(0, &format!("plantao backup attach {disk} --node {node}"));
            let from = format!("--from {disk} --at {}", self.before);
            assert_eq!(
                count_extracted(clinic, &format!("{from} --recovery-file terceira.txt"), &self.patients),
                self.patients.len()
            );
            clinic.run_expecting(0, "diff -r -x trail.ndjson -x people.ndjson como-era extrato");
            let restored = clinic.run_json(
                0,
                &clinic.restore_command(&format!("de-{disk}"), &from).replace("papel.txt", "terceira.txt"),
            );
            assert!(restored["lost"] == serde_json::json!([]) && restored["erased_patients"] == 0, "{restored}");
        }
        for recovery_key in ["papel.txt", "segunda.txt"] {
            let extract =
                format!("plantaod extract --from virgem --recovery-file {recovery_key} --accept-loss --out nada");
            assert!(!clinic.terminal.run(self.world(), &extract).status.success(), "{recovery_key}");
        }
    }

    async fn held_import_items_survive_the_rotation(&self) {
        let report = import(&self.clinic, None).await;
        assert_eq!(
            (report.patients.unchanged, report.change_count()),
            (1, 0),
            "the source's answers are lost: {report:?}"
        );
        let extract = "plantaod extract --from virgem --recovery-file terceira.txt --out retido";
        self.clinic.assert_prints(0, extract, "held.ndjson");
        self.clinic.assert_prints(0, "cat retido/held/*", "Dipirona");
        let line: serde_json::Value =
            serde_json::from_slice(&fs::read(self.clinic.path("retido/held.ndjson")).unwrap()).unwrap();
        let patient_id = line["patient"].as_str().unwrap().parse::<Id>().unwrap().to_wire();
        let request = wire::OpenChartRequest { patient_id, ..Default::default() };
        let held = self.world().client_of("jardins").open_chart(request).await.unwrap().held;
        assert!(String::from_utf8_lossy(&held[0].record.as_ref().unwrap().document).contains("Dipirona"));
    }

    async fn drills_pass_after_an_erasure_too(&self) {
        let (clinic, erased) = (&self.clinic, &self.patients[..1]);
        let mut search = KeySearch::new(&self.thief, erased);
        for (disk, recovery_key) in [("segundo", "segunda.txt"), ("virgem", "terceira.txt")] {
            search.add_root(&DecryptedArchive::new(&clinic.path(disk), &clinic.path(recovery_key)));
        }
        let number = self.people.erase(erased).await;
        let is_clean =
            |place: &wire::ErasurePlace| place.kind() != PlaceKind::Node || place.state() == PlaceState::Clean;
        wait_for_report(&self.operator(), number, |signed| signed.places.iter().all(is_clean)).await;
        for node in self.world().cluster.nodes() {
            assert_eq!(search.search_node(node.directory(), node.data_dir()), BTreeSet::new(), "{}", node.name());
        }

        clinic.run_expecting(0, "plantao backup attach disco --node centro");
        let before = format!("--from disco --recovery-file terceira.txt --at {}", self.before);
        assert_eq!(count_extracted(clinic, &before, &self.patients), self.patients.len() - 1);
        for drill in DRILLS {
            let from = if drill == "ransomware" { "--from disco" } else { "" };
            clinic.run_expecting(0, &format!("plantao drill run {drill} --node centro {from}"));
        }
        charts::assert_copies_proven(clinic).await;
        assert_eq!(
            clinic.run_json(0, &charts::operator_command(self.world(), "keys status"))["keys"]["rotation"]["may_destroy_old_paper"],
            true
        );
    }
}

/// Runs an import. Without `corrections`, it uses those that the cluster has stored.
async fn import(clinic: &BackupFixture, corrections: Option<Corrections>) -> ImportReport {
    let options = ImportOptions { unit: Some("centro".into()), source: Some("antigo".into()), ..Default::default() };
    let software = clinic.world.client_of("centro");
    let importer = Importer::new(&software).with_options(options);
    let corrections = corrections.unwrap_or(importer.remembered_corrections().await.unwrap());
    let reading = plantao_import_read::ExportOptions { corrections, ..Default::default() };
    let export = Export::open(&[clinic.path("antigo")], reading, &|_| {}).unwrap();
    importer.run_export(export.into(), &|_| {}).await.unwrap()
}

fn frame_owner(id: Id) -> FrameOwner {
    FrameOwner::Patient(PatientId::from_bytes(*id.as_bytes()))
}

pub(crate) async fn propose_rotation(world: &ClinicFixture) -> ProposeRotationResponse {
    let recovery_key = fs::read_to_string(world.cluster.recovery_key_file()).unwrap().trim().to_owned();
    let units = UNITS.map(|unit| world.cluster.node(unit).id()).to_vec();
    let request = ProposeRotationRequest { paper: recovery_key, stick_lost: false, not_exposed: false, units };
    world.cluster.admin("centro").propose_rotation(request).await.unwrap()
}

pub(crate) async fn confirm_recovery_key(
    world: &ClinicFixture,
    ProposeRotationResponse { rotation_id, paper: recovery_key }: ProposeRotationResponse,
) {
    let (unit, request) =
        (world.cluster.admin("centro"), CheckPaperRequest { paper: recovery_key, rotation_id, ..Default::default() });
    until("the unit to take the new paper", || unit.check_paper(request.clone())).await;
}

async fn latest_rotation(operator: &Cluster) -> wire::Rotation {
    wait_for_rotation(operator, |_| true).await
}

fn is_done(rotation: &wire::Rotation) -> bool {
    rotation.stage() == RotationStage::Done
}

fn is_purged(rotation: &wire::Rotation) -> bool {
    is_done(rotation) && rotation.unpurged_nodes.is_empty()
}
