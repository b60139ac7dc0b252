//! Power cuts in the simulated year, and how the locked servers are unlocked afterwards.

use super::{Keys, Year};
use crate::first_day::site::eventually;
use plantao_client::lock::KeyFolder;
use rustix::process::Signal;
use serde_json::Value;

const SILENT_TOO_LONG: &str = "silent-too-long";

impl Year {
    fn is_locked(&self, node: &str) -> bool {
        self.keys == Keys::Locked && node != "cofre"
    }

    pub(super) fn lock_flags(&self, node: &str, machine: &str) -> String {
        if self.is_locked(node) {
            format!("--lock --card-file {}", self.site.card(machine).display())
        } else {
            String::new()
        }
    }

    /// Waits until the off-site node could unlock every unit.
    pub(super) fn wait_for_keeper(&self) {
        if self.keys == Keys::OnDisk {
            return;
        }
        let is_off_site = |keeper: &Value| keeper["name"] == "cofre" && keeper["answers"] == true;
        let is_kept =
            |unit: &Value| unit["removed"] == true || unit["keepers"].as_array().unwrap().iter().any(is_off_site);
        eventually(|| {
            let said = self.site.until(&self.office, "plantao lock status -q -o json", 0, "");
            let status: Value = serde_json::from_str(&said).unwrap();
            status["locks"].as_array().unwrap().iter().all(is_kept).then_some(()).ok_or(said)
        });
    }

    pub(super) fn power_off(&mut self, node: &str) {
        if self.is_locked(node) {
            self.site.cut_power(&self.machines[node]);
        } else {
            self.site.stop(&self.machines[node], Signal::KILL);
        }
    }

    /// Returns the nodes that were running.
    pub(super) fn power_all_off(&mut self) -> Vec<&'static str> {
        let running = Vec::from_iter(self.machines.keys().copied().filter(|node| !self.off.contains(node)));
        running.iter().for_each(|node| self.power_off(node));
        running
    }

    pub(super) fn power_on(&mut self, nodes: &[&'static str]) {
        let (locked, others): (Vec<&str>, Vec<&str>) = nodes.iter().partition(|node| self.is_locked(node));
        others.iter().for_each(|node| self.site.start(&self.machines[node]));
        locked.iter().for_each(|node| self.site.boot(&self.machines[node]));
        locked.iter().for_each(|node| self.open(node));
    }

    /// Unlocks a unit, normally unattended. It needs its unlock code only if it has no unlock server, or if that server has not
    /// heard from it since a blackout.
    fn open(&mut self, node: &str) {
        let is_overdue = self.overdue.remove(node);
        let needs_card = eventually(|| match self.closure(node)? {
            None => Ok(false),
            Some(why) if self.is_cut_off() || (self.had_blackout && why == SILENT_TOO_LONG) => Ok(true),
            Some(why) => Err(format!("{node} stays locked: {why}")),
        });
        assert!(needs_card || !is_overdue, "the network opened {node} after three weeks of silence");
        if needs_card {
            let machine = &self.machines[node];
            self.site.run(machine, &format!("plantaod lock card --card-file {}", self.site.card(machine).display()));
        }
    }

    /// The thief switches a removed unit on, behind its own router.
    pub(super) fn check_stays_locked(&mut self, node: &str) {
        if self.is_locked(node) {
            self.site.boot(&self.machines[node]);
            eventually(|| {
                let why = self.closure(node)?.expect("the stolen computer has opened");
                matches!(why.as_str(), "blocked" | "removed").then_some(()).ok_or(why)
            });
            self.power_off(node);
        }
    }

    fn closure(&self, node: &str) -> Result<Option<String>, String> {
        let folder = self.site.path(&self.machines[node]).join("lock/memory").read_link().unwrap();
        KeyFolder(folder).closure().map_err(|error| error.to_string())
    }
}
