//! Compares the restored data with the ledger.

use super::work::{ON_COMPUTER, SOFTWARE};
use super::{Disk, RelayDisk, Year};
use plantao_client::Id;
use plantao_test_harness::wait::eventually;
use serde_json::Value;
use std::collections::BTreeSet;

/// The server that reads disks. It belongs to no cluster.
pub(super) const LAPTOP: &str = "laptop";

impl Year {
    /// Waits for a majority, and then lists the cluster's patients.
    pub(super) fn list_patients(&self) -> Vec<(String, Id)> {
        let output =
            self.site.repeat_until(&self.office, &format!("{SOFTWARE} patient find --name paciente -o json"), 0, "");
        let found: Value = serde_json::from_str(&output).unwrap();
        let text = |patient: &Value, key| patient[key].as_str().unwrap().to_owned();
        let patients = found["patients"].as_array().unwrap().iter();
        patients.map(|patient| (text(patient, "name"), text(patient, "id").parse().unwrap())).collect()
    }

    /// Checks that no patient is missing, duplicated, or back after an erasure.
    pub(super) fn check_patients(&mut self) {
        self.list_patients();
        self.record_finished_erasures();
        let found = eventually(|| {
            let found = Vec::from_iter(self.list_patients().into_iter().map(|(name, _)| name));
            let missing = self.ledger.patients.difference(&self.doomed).find(|name| !found.contains(name));
            missing.map_or(Ok(found), |name| Err(format!("{name} is missing")))
        });
        let distinct = BTreeSet::from_iter(found.iter().cloned());
        assert!(distinct.len() == found.len() && distinct.is_disjoint(&self.ledger.erased), "{found:?}");
    }

    pub(super) fn check_disks(&self) {
        self.remount_disks();
        for (number, disk) in self.disks.iter().enumerate().filter_map(|(at, disk)| Some((at, disk.as_ref()?))) {
            (0..self.recovery_key_count).for_each(|recovery_key| self.check_disk(number, disk, recovery_key));
        }
    }

    fn check_disk(&self, number: usize, disk: &Disk, recovery_key: usize) {
        let open = format!("/media/{number} --recovery-file /media/paper{recovery_key}");
        let checks = ["plantao backup verify", "plantaod verify --from"]
            .map(|command| self.site.spawn(LAPTOP, &format!("{command} {open}")).wait_for_exit_code());
        let is_approved = checks.each_ref().map(|(code, _)| *code == 0);
        assert!(
            recovery_key != disk.recovery_key || is_approved == [true; 2],
            "the disk's own paper is refused: {checks:?}"
        );
        if is_approved.contains(&true) {
            let extract = format!("rm -rf out && plantaod extract --from {open} --out out && grep -rh '' out");
            let (code, all) = self.site.spawn(LAPTOP, &extract).wait_for_exit_code();
            let mut owed = disk.ledger.patients.difference(&self.doomed).chain(&disk.ledger.notes);
            let missing = owed.find(|entry| code != 0 || !all.contains(*entry));
            assert_eq!(
                missing, None,
                "paper {recovery_key} is approved for disk {number}, and extract ends with {code}"
            );
            assert_eq!(disk.ledger.erased.iter().find(|name| all.contains(*name)), None, "disk {number}");
        }
    }

    pub(super) fn restore_computer(&self) {
        let restore =
            "rm -rf plantao-restore-* && plantao computer restore servidor >restore.sh && sh restore.sh files";
        let output = self.site.repeat_until(&self.office, &format!("{ON_COMPUTER} && {restore}"), 0, "");
        let read = self.site.run(&self.office, "find plantao-restore-servidor -name a.txt -exec cat {} +");
        assert_eq!(self.ledger.files.iter().find(|file| !read.contains(*file)), None, "{output}");
    }

    /// Loses all nodes and restores a disk. The restore reports the disk's last change, and need not have later writes.
    pub(super) fn lose_all_nodes_and_restore(&mut self, number: usize, relay: RelayDisk) {
        let Some(disk) = self.disks[number].clone() else { return };
        self.power_all_off();
        self.remount_disks();
        let data_dir = self.site.path(&self.servers["centro"]).join("data").display().to_string();
        let mut flags = format!("--restore /media/{number} --manager gerente");
        match relay {
            RelayDisk::Readable => flags += &format!(" --restore {data_dir}"),
            RelayDisk::Lost => self.current_recovery_key = disk.recovery_key,
        }
        self.site.run(LAPTOP, &format!("cp /media/paper{} papel.txt", self.current_recovery_key));
        let output = self.install(&flags);
        (self.ledger, self.is_restored) = (disk.ledger, true);
        self.erasing.clear();
        let mut provisional = std::mem::take(&mut self.provisional);
        if relay == RelayDisk::Readable && !provisional.is_empty() {
            assert!(output.contains("plantao outbox import"), "the restore does not name the outbox: {output}");
            self.site.run(&self.office, &format!("plantao outbox import {data_dir}"));
            self.ledger.patients.append(&mut provisional);
        }
        if !disk.provisional.is_empty() {
            assert!(output.contains("plantao outbox import"), "the restore does not name the disk's outbox: {output}");
            self.site.run(&self.office, &format!("plantao outbox import /media/{number}"));
            self.ledger.patients.extend(disk.provisional);
        }
        self.connect_to_web_app();
        self.runtime.block_on(self.people().readmit(|_| true));
        self.check_cluster();
        // The manual asks for empty disks after a restore.
        self.site.run(LAPTOP, "rm -rf /media/[0-9]/*");
        self.disks = Default::default();
        self.back_up_to_disk(number);
    }

    fn check_cluster(&mut self) {
        self.check_patients();
        for note in &self.ledger.notes {
            self.site.repeat_until(&self.office, &format!("{SOFTWARE} record get {note} --raw"), 0, note);
        }
        let listed =
            self.runtime.block_on(async { self.people().officer().await.list_incidents(Default::default()).await });
        let titles = BTreeSet::from_iter(listed.unwrap().incidents.into_iter().map(|incident| incident.title));
        assert!(titles.is_superset(&self.ledger.incidents), "{titles:?}");
        if !self.ledger.files.is_empty() {
            self.restore_computer();
        }
    }
}
