//! Ten patients are erased: from the product at once, from every file soon after, and from whatever is restored.

use super::charts::{
    self, ChartEntry, LONG_AGO, NODES, OPERATOR, SETTINGS, UNITS, count_extracted, read_name, read_record,
};
use super::search::{DecryptedArchive, KeyOccurrence, KeySearch, files_below, key_owner};
use super::{People, is_in_todo, wait_for_erasure, wait_for_report};
use crate::archive::{BackupFixture, ChildProcess};
use crate::clinic::undo::cluster_time_now;
use crate::cut_off::print_measurement;
use plantao_client::services::{LINEARIZABLE, LOCAL};
use plantao_client::{Cluster, Id};
use plantao_net::archive::{ArchiveSigner, ErasedKey, ErasureList};
use plantao_net::time::{parse_rfc3339, unix_ms};
use plantao_node_rules::View as _;
use plantao_node_rules::base::view::Order;
use plantao_node_rules::rows::prefix::ERASURE_TOKEN;
use plantao_node_store::crypto::archive_cipher::ArchiveKeys;
use plantao_proto::public::v1::{self as wire, ErasureStage, PlaceState};
use plantao_test_harness::benchmark::{assert_benchmark_time, workload_size};
use plantao_test_harness::clinic::gallery;
use plantao_test_harness::clinic::world::{ClinicFixture, random_id, refusal_code};
use plantao_test_harness::wait::until;
use plantao_test_needs::{has_python, has_tools};
use std::collections::BTreeSet;
use std::fs;
use std::process::Command;
use std::time::{Duration, Instant, SystemTime};

const ERASED: usize = 10;
/// Writes the one attachment in the mailbox to `anexo.txt`, and fails without one.
const SAVE_ATTACHMENT: &str = r#"
import email, email.policy, glob, pathlib
messages = [email.message_from_binary_file(open(name, "rb"), policy=email.policy.default) for name in glob.glob("box/new/*")]
[attachment] = [part for message in messages for part in message.iter_attachments()]
pathlib.Path("anexo.txt").write_bytes(attachment.get_payload(decode=True))
"#;

/// The disk `disco` is in use. `gaveta` is what it held before the erasure.
struct ErasureTrial {
    clinic: BackupFixture,
    people: People,
    erased: Vec<Id>,
    visits: Vec<ChartEntry>,
    others: Vec<Id>,
    search: KeySearch,
    /// A time before the erasure.
    before: String,
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "tier long"]
async fn erased_patients_keys_are_in_no_file_and_no_restore_revives_them() {
    let mut trial = ErasureTrial::start().await;
    trial.the_search_finds_the_keys_in_every_kind_of_file().await;
    let mail = mail_server(&trial.clinic).await;
    let erasure = trial.stopped_unit_delays_the_erasure_and_then_reads_fail_at_once().await;
    trial.a_stopped_node_waits_and_purges_when_it_returns(erasure.number).await;
    trial.nobody_else_is_touched().await;
    trial.erasure_list_is_mailed_to_the_clinic(mail).await;
    trial.a_disk_is_clean_after_a_month_and_a_second_backup(erasure.number).await;
    trial.no_restore_revives_anybody();
    trial.restore_of_an_older_disk_needs_the_erasure_list(erasure.ended_ms);
    trial.erasure_list_only_hides_patients_in_an_unrestored_cluster().await;
    trial.a_hidden_patient_takes_a_hold_but_no_merge().await;
    trial.a_cluster_from_an_older_disk_asks_for_the_list().await;
    trial.an_erasure_after_the_restore_spares_new_data().await;
}

impl ErasureTrial {
    async fn start() -> Self {
        let clinic = BackupFixture::start(&[&SETTINGS[..], &["raft.snapshot_entries=100"]].concat()).await;
        let (world, people) = (&clinic.world, People::create_in(&clinic.world).await);
        // The first patients end up in a snapshot, and the last ones stay in the log.
        let mut erased = charts::register(world, ERASED / 2).await;
        let others = charts::register(world, workload_size(300, 10_000) - ERASED).await;
        erased.extend(charts::register(world, ERASED / 2).await);
        let mut visits = Vec::new();
        for patient in &erased[..3] {
            visits.push(ChartEntry::add(world, *patient, LONG_AGO).await);
        }
        gallery::wait_for_copies(world).await;
        let before = cluster_time_now(world).await;
        clinic.run_expecting(0, "plantao backup attach disco --node centro && cp -a disco gaveta");
        let search = KeySearch::new(&DecryptedArchive::new(&clinic.path("gaveta"), &clinic.path("papel.txt")), &erased);
        Self { clinic, people, erased, visits, others, search, before }
    }

    fn world(&self) -> &ClinicFixture {
        &self.clinic.world
    }

    fn operator(&self) -> Cluster {
        self.world().cluster.client(OPERATOR, &["centro"])
    }

    fn keys_found_on(&self, node: &str) -> BTreeSet<KeyOccurrence> {
        let node = self.world().cluster.node(node);
        self.search.search_node(node.directory(), node.data_dir())
    }

    /// This step leaves `jardins` stopped. From here on, no node makes a snapshot or purges its log by itself.
    async fn the_search_finds_the_keys_in_every_kind_of_file(&mut self) {
        self.clinic.flush_archives().await;
        for node in NODES {
            self.clinic.world.cluster.stop(node).await;
        }
        for node in NODES {
            // Simulate the files that a node sets aside after finding a damaged snapshot and damaged rows.
            let leave_damage = "for file in snapshots/*.snapshot; do cp $file $file.bad; done && cp -a state ../rows && mv ../rows state/bad-1";
            self.clinic.run_expecting(0, &format!("cd {node}/data && {leave_damage}"));
            let finds = self.keys_found_on(node);
            let count = |directory: &str, is_bad: bool| {
                let is_meant = |find: &&KeyOccurrence| {
                    find.file.starts_with(directory)
                        && find.file.to_string_lossy().replace(".bad", "/bad-").contains("/bad-") == is_bad
                };
                finds.iter().filter(is_meant).map(|find| find.patient).collect::<BTreeSet<_>>().len()
            };
            assert_eq!([count("state", false), count("state", true), count("archive", false)], [ERASED; 3], "{node}");
            let halves = [count("log", false), count("snapshots", false), count("snapshots", true)];
            assert!(halves.iter().all(|count| *count >= ERASED / 2), "{node}: {halves:?}");
        }
        let cluster = &mut self.clinic.world.cluster;
        cluster.set_settings(&SETTINGS);
        for node in ["centro", "cofre"] {
            cluster.start_node(node).await;
        }
        cluster.wait_for_leader().await;
    }

    /// This step leaves `cofre` stopped.
    async fn stopped_unit_delays_the_erasure_and_then_reads_fail_at_once(&mut self) -> wire::Erasure {
        let (number, operator) = (self.people.begin_erasure(&self.erased).await, self.operator());
        let awaits_unit = |erasure: &wire::Erasure| erasure.minutes_left == 0 && erasure.awaited_units == ["jardins"];
        assert_eq!(wait_for_erasure(&operator, number, awaits_unit).await.stage(), ErasureStage::Waiting);
        // These reads also fill the node's caches of keys and names.
        charts::assert_all_read_back(&self.world().client_of("centro"), &self.erased).await;
        assert_eq!(self.count_found_by_name("centro").await, 1);

        self.clinic.world.cluster.stop("cofre").await;
        self.clinic.world.cluster.start_node("jardins").await;
        let erasure = wait_for_erasure(&operator, number, |erasure| erasure.stage() == ErasureStage::Erased).await;
        let began = Instant::now();
        let request = wire::GetPatientRequest { read: Some(LOCAL), patient_id: self.erased[0].to_wire(), version: 0 };
        for software in UNITS.map(|unit| self.world().client_of(unit)) {
            until("a refusal from the unit's own rows", || async {
                let refusal = software.get_patient(request.clone()).await.err().and_then(|error| error.code());
                if refusal == Some(1212) { Ok(()) } else { Err(refusal) }
            })
            .await;
        }
        let took = began.elapsed();
        print_measurement(&format!("both units refused an erased patient within {took:?}"));
        assert_benchmark_time("hiding the patient", took, Duration::from_secs(1));
        for unit in UNITS {
            let software = self.world().client_of(unit);
            for patient in &self.erased {
                assert_eq!(refusal_code(read_name(&software, *patient).await), 1212);
                let images = wire::ListImagesRequest { patient_id: patient.to_wire(), ..Default::default() };
                assert_eq!(refusal_code(software.list_images(images).await), 1212);
            }
            assert_eq!(self.count_found_by_name(unit).await, 0);
            for visit in &self.visits {
                assert!(read_record(&software, visit.record).await.unwrap_err().code().is_some());
                assert!(gallery::download_image(&software, gallery::read_request(visit.image)).await.is_err());
            }
            let again = charts::registration(self.world().centro.unit, self.erased[0]);
            assert_eq!(refusal_code(software.register_patient(again).await), 1241);
            assert_eq!(
                refusal_code(software.add_record(self.world().record_request(random_id(), self.erased[0])).await),
                1241
            );
        }
        erasure
    }

    async fn count_found_by_name(&self, unit: &str) -> usize {
        let by = Some(wire::find_patients_request::By::Name(charts::patient_name(self.erased[0])));
        self.world()
            .client_of(unit)
            .find_patients(wire::FindPatientsRequest { read: None, by })
            .await
            .unwrap()
            .patients
            .len()
    }

    async fn a_stopped_node_waits_and_purges_when_it_returns(&mut self, number: u32) {
        let operator = self.operator();
        let signed = wait_for_report(&operator, number, |signed| places_awaiting_purge(signed).len() <= 2).await;
        assert_eq!((places_awaiting_purge(&signed), signed.complete), (vec!["cofre", "disco"], false));
        for unit in UNITS {
            assert_eq!(self.keys_found_on(unit), BTreeSet::new(), "{unit}");
        }
        assert!(!self.keys_found_on("cofre").is_empty());

        self.clinic.world.cluster.start_node("cofre").await;
        let signed = wait_for_report(&operator, number, |signed| places_awaiting_purge(signed) == ["disco"]).await;
        // A node that has restarted keeps buried chunks for eight more days (docs/decisions/storage.md).
        assert_eq!(signed.places.iter().find(|place| place.name == "cofre").unwrap().chunks_left, 3);
        assert_eq!(self.keys_found_on("cofre"), BTreeSet::new());
    }

    async fn nobody_else_is_touched(&self) {
        for unit in UNITS {
            charts::assert_all_read_back(&self.world().client_of(unit), &self.others).await;
        }
        // The clinic's one other image has three chunks. Only this node has not just restarted.
        until("the chunks of the erased to be deleted", || async {
            let count = gallery::chunk_files(self.world(), "centro").len();
            if count == 3 { Ok(()) } else { Err(count) }
        })
        .await;
        charts::assert_copies_proven(&self.clinic).await;
        // The disk predates the erasure, so the drill restores more data than the cluster has.
        self.clinic.run_expecting(0, "plantao drill run ransomware --node centro --from disco");
    }

    async fn erasure_list_is_mailed_to_the_clinic(&self, mail_server: Option<ChildProcess>) {
        self.clinic.run_expecting(0, &charts::operator_command(self.world(), "erasure save-list --out lista.txt"));
        let list = fs::read_to_string(self.clinic.path("lista.txt")).unwrap();
        assert!(
            self.erased.iter().all(|patient| !list.replace('-', "").contains(&patient.to_string().replace('-', "")))
        );
        // A forger without the cluster's key replaces the first erased patient on the list with a living one.
        let opened = DecryptedArchive::new(&self.clinic.path("gaveta"), &self.clinic.path("papel.txt"));
        let [erased, living] = [self.erased[0], self.others[0]].map(|patient| opened.key_of(patient).id().to_string());
        let forged = list.replace(&erased, &living).replace(&erased.replace('-', ""), &living.replace('-', ""));
        assert_ne!(forged, list);
        fs::write(self.clinic.path("editada.txt"), &forged).unwrap();
        let (mut forged, forger) = (ErasureList::parse(forged.as_bytes()).unwrap(), ArchiveSigner::from_seed(&[7; 32]));
        forged.cluster_key = forger.public_key();
        forged.signature = forger.sign(forged.signed_text().as_bytes());
        fs::write(self.clinic.path("falsa.txt"), forged.text()).unwrap();

        if mail_server.is_some() {
            until("the e-mail with the list", || async {
                let read = python_command(&self.clinic).args(["-c", SAVE_ATTACHMENT]).output().unwrap();
                if read.status.success() { Ok(()) } else { Err(read) }
            })
            .await;
            // Each copy of the list has its own time and signature. The restores below use the copy from the e-mail.
            self.clinic
                .run_expecting(0, "grep '# erased' lista.txt >chaves && grep '# erased' anexo.txt | cmp - chaves");
            self.clinic.run_expecting(0, "mv anexo.txt lista.txt");
        }
    }

    /// This step leaves `recente`: a copy of the disk after the first backup, with both the old and the new key files.
    async fn a_disk_is_clean_after_a_month_and_a_second_backup(&self, number: u32) {
        let (clinic, disk) = (&self.clinic, self.clinic.path("disco"));
        clinic.run_expecting(0, "plantao backup attach disco --node centro && cp -a disco recente");
        clinic.run_expecting(10, &charts::operator_command(self.world(), &format!("erasure report {number}")));
        assert!(!self.search.search_disk(&disk).is_empty());

        for file in files_below(&disk).iter().map(|path| fs::File::open(path).unwrap()) {
            file.set_modified(file.metadata().unwrap().modified().unwrap() - Duration::from_secs(31 * 86_400)).unwrap();
        }
        charts::register(self.world(), 1).await;
        clinic.run_expecting(0, "plantao backup attach disco --node centro");
        assert_eq!(self.search.search_disk(&disk), BTreeSet::new());
        let signed = wait_for_report(&self.operator(), number, |signed| signed.complete).await;
        assert_eq!(Vec::from_iter(signed.places.iter().map(|place| place.state())), [PlaceState::Clean; 4]);

        clinic
            .run_expecting(0, &charts::operator_command(self.world(), &format!("erasure report {number} --out laudo")));
        if !has_tools("openssl") {
            return;
        }
        let file = format!("laudo/erasure-{number}.json");
        let verify = format!("openssl pkeyutl -verify -rawin -pubin -inkey {file}.pub -sigfile {file}.sig -in {file}");
        clinic.run_expecting(0, &format!("{verify} && cmp {file}.pub disco/archive/*/network.pub"));
        clinic.run_expecting(1, &format!("echo >>{file} && {verify}"));
    }

    /// Restores into a new directory. Returns the command's JSON output, and how many of the erased keys the directory holds.
    #[track_caller]
    fn restore(&self, flags: &str) -> (serde_json::Value, usize) {
        self.clinic.run_expecting(0, "rm -rf novo");
        let report = self.clinic.run_json(0, &self.clinic.restore_command("novo", flags));
        let finds = self.search.search_node(&self.clinic.path("centro"), &self.clinic.path("novo"));
        (report, finds.iter().map(|find| find.patient).collect::<BTreeSet<_>>().len())
    }

    fn no_restore_revives_anybody(&self) {
        let (clinic, before) = (&self.clinic, &self.before);
        // The newest key file is damaged, so a restore falls back on those that still hold the keys.
        clinic.run_expecting(0, "cp -a recente ferido");
        clinic.corrupt_file("ferido/archive/*/keys/*");
        for flags in [
            "--from recente".to_owned(),
            format!("--from recente --at {before}"),
            format!("--from disco --at {before}"),
            format!("--from gaveta --from cofre/data --at {before}"),
            format!("--from ferido --accept-loss --at {before}"),
        ] {
            let (report, keys) = self.restore(&flags);
            assert_eq!(keys, 0, "{flags}: {report}");
            let flags = format!("{flags} --recovery-file papel.txt");
            assert_eq!(
                count_extracted(clinic, &flags, &[&self.erased[..], &self.others].concat()),
                self.others.len(),
                "{flags}"
            );
        }
    }

    fn restore_of_an_older_disk_needs_the_erasure_list(&self, erased_ms: i64) {
        let reach_ms = |report: &serde_json::Value| parse_rfc3339(report["erasures_until"].as_str().unwrap()).unwrap();
        let (report, keys) = self.restore("--from gaveta");
        assert!(keys == ERASED && reach_ms(&report) < erased_ms, "{keys}: {report}");
        let (report, keys) = self.restore("--from gaveta --erasures lista.txt");
        assert!(keys == 0 && reach_ms(&report) >= erased_ms && report["erased_patients"] == ERASED, "{keys}: {report}");
        let (report, keys) = self.restore("--from gaveta --erasures falsa.txt");
        assert!(
            keys == ERASED && report["erased_patients"] == 0 && report["hidden_patients"] == ERASED,
            "{keys}: {report}"
        );

        let open = |keys: &[_]| {
            DecryptedArchive::without_keys(&self.clinic.path("gaveta"), &self.clinic.path("papel.txt"), keys)
        };
        let restored = open(&[open(&[]).wrapped_key(key_owner(self.erased[0])).key_id]);
        let tokens = restored.state.range(&[ERASURE_TOKEN], &[ERASURE_TOKEN + 1], Order::Ascending, 9).unwrap();
        assert_eq!(tokens.len(), 1, "a program must not bring the listed patient back");

        let shown = |list: &str| {
            count_extracted(&self.clinic, &format!("--from gaveta --recovery-file papel.txt {list}"), &self.erased)
        };
        assert_eq!(["", "--erasures lista.txt", "--erasures falsa.txt"].map(shown), [ERASED, 0, 1]);

        let edited = "--from gaveta --erasures editada.txt";
        let extract = format!("plantaod extract {edited} --recovery-file papel.txt --out recusado");
        for command in [extract, self.clinic.restore_command("recusado", edited)] {
            self.clinic.assert_prints(1, &command, "does not match its own signature");
        }
    }

    async fn a_cluster_from_an_older_disk_asks_for_the_list(&mut self) {
        self.clinic.world.cluster.kill_all().await;
        self.clinic.run_expecting(
            0,
            &format!(
                "rm -r centro/data && {} --no-mail --manager gerente",
                self.clinic.restore_command("centro/data", "--from gaveta")
            ),
        );
        self.clinic.world.cluster.start_node("centro").await;
        self.people.readmit(|_| true).await;
        self.wait_for_list_warning(WarningState::Raised).await;
        let (software, officer) = (self.world().client_of("centro"), self.people.officer().await);
        charts::assert_all_read_back(&software, &self.erased).await;
        let unchecked = officer.get_erasure_list(Default::default()).await;
        assert!(unchecked.is_err(), "it would vouch for erasures that it does not know");
        let load = async |file: &str| {
            let list = fs::read(self.clinic.path(file)).unwrap().into();
            officer.load_erasure_list(wire::LoadErasureListRequest { list }).await.unwrap()
        };

        let list = fs::read(self.clinic.path("editada.txt")).unwrap().into();
        assert!(officer.load_erasure_list(wire::LoadErasureListRequest { list }).await.is_err());
        let forged = load("falsa.txt").await;
        assert_eq!((forged.verified, forged.patients as usize), (false, ERASED));
        assert_eq!(refusal_code(read_name(&software, self.others[0]).await), 1212);
        let hidden = format!("hidden-{}", forged.erasures[0]);
        assert!(is_in_todo(&self.clinic, &hidden));
        let own = officer.get_erasure_list(Default::default()).await.unwrap().list;
        let reach_ms = |text: &[u8]| ErasureList::parse(text).unwrap().until_ms;
        assert!(reach_ms(own.as_bytes()) < reach_ms(&fs::read(self.clinic.path("lista.txt")).unwrap()));
        for person in [&officer, &self.people.manager().await] {
            person
                .cancel_erasure(wire::CancelErasureRequest { header: None, number: forged.erasures[0] })
                .await
                .unwrap();
        }
        charts::assert_all_read_back(&software, &self.others[..1]).await;
        assert!(!is_in_todo(&self.clinic, &hidden));

        let signed = load("lista.txt").await;
        assert_eq!((signed.verified, signed.patients as usize), (true, ERASED));
        for patient in &self.erased {
            assert_eq!(refusal_code(read_name(&software, *patient).await), 1212);
        }
        self.wait_for_list_warning(WarningState::Cleared).await;
        let former = "centro (computador anterior, former computer)";
        let is_told = |places: Vec<&str>| !places.contains(&"centro") && places.contains(&former);
        wait_for_report(&self.operator(), signed.erasures[0], |signed| is_told(places_awaiting_purge(signed))).await;
        assert_eq!(self.keys_found_on("centro"), BTreeSet::new());
        let alone = self.world().cluster.status("centro").await.unwrap();
        assert_eq!(alone.leader_contact_ms, 0, "the only voter is its own majority");

        // The first incarnation knows nothing of the erasure, and its key files are still on the disk.
        self.clinic.run_expecting(0, "plantao backup attach gaveta --node centro");
        let (report, keys) = self.restore(&format!("--from gaveta --at {}", self.before));
        assert!(keys == 0 && report["incarnation"] == 3, "{keys}: {report}");
    }

    /// Loads a list that erases these patients, signed as by another timeline. Returns how many were erased and hidden.
    async fn load_from_another_timeline(&self, patients: &[Id]) -> (u32, u32) {
        let opened = DecryptedArchive::new(&self.clinic.path("gaveta"), &self.clinic.path("papel.txt"));
        let mut list = ErasureList::parse(&fs::read(self.clinic.path("lista.txt")).unwrap()).unwrap();
        list.until_ms = unix_ms(SystemTime::now());
        let erased = |patient: &Id| ErasedKey { key: *opened.key_of(*patient).id().as_bytes(), at_ms: list.until_ms };
        list.keys = patients.iter().map(erased).collect();
        list.keys.sort_by_key(|one| one.key);
        list.signature =
            ArchiveKeys::derive_from_root(&opened.root, opened.cluster).signer().sign(list.signed_text().as_bytes());
        let request = wire::LoadErasureListRequest { list: list.text().into() };
        let loaded = self.people.officer().await.load_erasure_list(request).await.unwrap();
        assert!(loaded.verified);
        (loaded.patients, loaded.hidden)
    }

    async fn erasure_list_only_hides_patients_in_an_unrestored_cluster(&self) {
        assert_eq!(self.load_from_another_timeline(&self.others[1..2]).await, (0, 1));
    }

    async fn a_hidden_patient_takes_a_hold_but_no_merge(&self) {
        let (officer, hidden) = (self.people.officer().await, self.others[1]);
        let (patient_id, reason) = (hidden.to_wire(), "processo 99".to_owned());
        officer.set_hold(wire::SetHoldRequest { header: None, patient_id, reason }).await.unwrap();
        let request = wire::GetRetentionRequest { read: Some(LINEARIZABLE), patient_id: hidden.to_wire() };
        assert_eq!(officer.get_retention(request).await.unwrap().holds[0].reason, "processo 99");
        let (duplicate_id, main_id) = (self.others[0].to_wire(), hidden.to_wire());
        let merge = wire::MergePatientsRequest { duplicate_id, main_id, ..Default::default() };
        assert_eq!(refusal_code(self.world().client_of("centro").merge_patients(merge).await), 1241);
    }

    async fn an_erasure_after_the_restore_spares_new_data(&self) {
        self.world()
            .client_of("centro")
            .add_record(self.world().record_request(random_id(), self.others[2]))
            .await
            .unwrap();
        assert_eq!(self.load_from_another_timeline(&self.others[2..4]).await, (1, 1));
    }

    async fn wait_for_list_warning(&self, state: WarningState) {
        let is_wanted = matches!(state, WarningState::Raised);
        until("the warning about the erasure list to change", || async {
            let warnings = self.world().cluster.status("centro").await.unwrap().warnings;
            if warnings.iter().any(|warning| warning.code == 2352) == is_wanted { Ok(()) } else { Err(warnings) }
        })
        .await;
    }
}

enum WarningState {
    Raised,
    Cleared,
}

/// The places that may still hold the keys, by the last part of their names.
fn places_awaiting_purge(signed: &wire::GetErasureReportResponse) -> Vec<&str> {
    let waiting = signed.places.iter().filter(|place| place.state() == PlaceState::Waiting);
    waiting.map(|place| place.name.rsplit('/').next().unwrap()).collect()
}

fn python_command(clinic: &BackupFixture) -> Command {
    let mut python = Command::new("python3");
    python.current_dir(&clinic.terminal.directory);
    python
}

/// Starts a real SMTP server for the cluster's notices, with the address and the certificate of `centro`.
async fn mail_server(clinic: &BackupFixture) -> Option<ChildProcess> {
    if !has_python("aiosmtpd") {
        return None;
    }
    let peer = clinic.world.cluster.node("centro").peer_address();
    let address = peer.rsplit_once(':').map(|(host, _)| format!("{host}:2525")).unwrap();
    let flags = "--tlscert centro/tls/node.crt --tlskey centro/tls/node.key -c aiosmtpd.handlers.Mailbox box";
    let server = ChildProcess {
        child: python_command(clinic)
            .args(["-m", "aiosmtpd", "-n", "-l", &address])
            .args(flags.split(' '))
            .spawn()
            .unwrap(),
    };
    until("the mail server", || tokio::net::TcpStream::connect(&address)).await;
    let set = format!(
        "plantao notice set --smtp {address} --smtp-ca centro/tls/ca.crt --from a@c.example --to dona@c.example"
    );
    clinic.run_expecting(0, &set);
    Some(server)
}
