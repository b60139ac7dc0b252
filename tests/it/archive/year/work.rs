//! The clinic's work in the simulated year. Every acknowledged write goes into the ledger.

use super::{Disk, Year};
use plantao_client::Id;
use plantao_proto::public::v1;
use plantao_test_harness::clinic::world::random_id;

use std::fs;

pub(super) const SOFTWARE: &str = "plantao --cert software.crt --key software.key -q";
/// The backed-up computer keeps its script and its folder here.
pub(super) const ON_COMPUTER: &str =
    "mkdir -p /media/pc/exames && touch /media/pc/exames/indice && export PLANTAO_PREFIX=/media/pc";
const BACKUP: &str = "/media/pc/usr/local/sbin/plantao-protect-servidor backup";

impl Year {
    pub(super) fn write(&mut self) {
        let (name, note) = (self.unique_name("Paciente Novo"), self.unique_name("nota"));
        let register = format!("patient register --unit centro --id {note} --name '{name}'");
        if self.is_cut_off() {
            self.site.repeat_until(&self.office, &format!("{SOFTWARE} --provisional {register}"), 13, "");
            self.provisional.insert(name);
            return;
        }
        self.site.repeat_until(&self.office, &format!("{SOFTWARE} {register}"), 0, "");
        let add = format!("record add --id {note} --patient {note} --unit centro --kind Observation --document -");
        self.site.run(&self.office, &format!("echo {note} | {SOFTWARE} {add}"));
        self.ledger.patients.insert(name);
        self.ledger.notes.insert(note);
    }

    pub(super) fn import(&mut self) {
        let name = self.unique_name("Paciente Antigo");
        self.ledger.exported.insert(self.names, name.clone());
        let rows =
            self.ledger.exported.iter().map(|(number, name)| format!("{number};{name};25/01/{}\n", 1900 + number));
        let table = String::from_iter(["Código;Nome;Nascimento\n".to_owned()].into_iter().chain(rows));
        fs::write(self.site.path(&self.office).join("pacientes.csv"), table).unwrap();
        let import = format!("{SOFTWARE} import --unit centro --source antigo --update pacientes.csv");
        let (code, output) = self.site.spawn(&self.office, &import).wait_for_exit_code();
        // The row of a patient who is being erased may be refused.
        assert!(code == 0 || code == 3 && !self.doomed.is_empty(), "{output}");
        self.ledger.patients.insert(name);
        self.check_patients();
    }

    pub(super) fn open_incident(&mut self) {
        let (title, known_ms) = (self.unique_name("incidente"), 1_776_700_000_000);
        let request =
            v1::OpenIncidentRequest { id: random_id().to_wire(), title: title.clone(), known_ms, ..Default::default() };
        self.runtime.block_on(async { self.people().officer().await.open_incident(request).await.unwrap() });
        self.ledger.incidents.insert(title);
    }

    /// Erases an imported patient, because she has no chart that must be retained, and every later export still has her row.
    pub(super) fn begin_erasure(&mut self) {
        self.import();
        let name = self.ledger.exported.values().next_back().unwrap().clone();
        let (_, patient): (_, Id) = self.list_patients().into_iter().find(|(listed, _)| *listed == name).unwrap();
        self.erasing.insert(self.runtime.block_on(self.people().begin_erasure(&[patient])), name.clone());
        self.doomed.insert(name);
    }

    /// Moves the patients of finished erasures to the ledger.
    pub(super) fn record_finished_erasures(&mut self) {
        if self.erasing.is_empty() {
            return;
        }
        let listed = self.site.run_json(&self.office, "plantao erasure list");
        for erasure in listed["erasures"].as_array().unwrap().iter().filter(|erasure| erasure["stage"] == "erased") {
            self.ledger.erased.extend(self.erasing.remove(&(erasure["number"].as_u64().unwrap() as u32)));
        }
    }

    /// Installs a new script before every backup, because a rotation, a restore or a new relay invalidates the old one.
    fn install_script(&self) {
        let add = "plantao computer add servidor --unit centro --folder /media/pc/exames";
        let script = format!("{{ plantao computer renew servidor || {add}; }} >install.sh && sh install.sh");
        self.site.repeat_until(&self.office, &format!("{ON_COMPUTER} && {script}"), 0, "");
    }

    pub(super) fn back_up(&mut self) {
        let file = self.unique_name("laudo");
        self.install_script();
        self.site.run(
            &self.office,
            &format!("mkdir -p /media/pc/exames/{file} && echo {file} >/media/pc/exames/{file}/a.txt"),
        );
        self.site.repeat_until(&self.office, BACKUP, 0, "");
        self.site.repeat_until(&self.office, "plantao computer list --lang en", 0, " protected ");
        self.ledger.files.insert(file);
        self.is_last_backup_failed = false;
    }

    pub(super) fn fail_backup(&mut self) {
        self.install_script();
        let folder = format!("/media/pc/exames/{}", self.ledger.files.first().unwrap());
        let as_anybody = "$([ $(id -u) = 0 ] && echo setpriv --bounding-set=-dac_override,-dac_read_search)";
        let run = format!("chmod 0 {folder}; {as_anybody} {BACKUP}; code=$?; chmod 700 {folder}; exit $code");
        self.site.repeat_until(&self.office, &run, 3, "");
        self.is_last_backup_failed = true;
    }

    pub(super) fn back_up_to_disk(&mut self, disk: usize) -> String {
        self.record_finished_erasures();
        let output = self.site.run(&self.office, &format!("plantao backup attach /media/{disk}"));
        self.disks[disk] = Some(Disk {
            ledger: self.ledger.clone(),
            recovery_key: self.current_recovery_key,
            provisional: self.provisional.clone(),
        });
        output
    }
}
