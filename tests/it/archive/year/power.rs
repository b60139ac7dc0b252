//! Power cuts in the simulated year, and how the locked servers are unlocked afterwards.

use super::{KeyStorage, Year};
use plantao_net::system::key_store::KeyFolder;
use plantao_test_harness::wait::eventually;
use rustix::process::Signal;
use serde_json::Value;

const SILENT_TOO_LONG: &str = "silent-too-long";

impl Year {
    fn is_locked(&self, node: &str) -> bool {
        self.keys == KeyStorage::Locked && node != "cofre"
    }

    pub(super) fn lock_flags(&self, node: &str, server: &str) -> String {
        if self.is_locked(node) {
            format!("--lock --card-file {}", self.site.unlock_code_file(server).display())
        } else {
            String::new()
        }
    }

    /// Waits until the off-site node could unlock every unit.
    pub(super) fn wait_for_unlock_server(&self) {
        if self.keys == KeyStorage::OnDisk {
            return;
        }
        let is_off_site = |unlock_server: &Value| unlock_server["name"] == "cofre" && unlock_server["answers"] == true;
        let is_kept =
            |unit: &Value| unit["removed"] == true || unit["keepers"].as_array().unwrap().iter().any(is_off_site);
        eventually(|| {
            let output = self.site.repeat_until(&self.office, "plantao lock status -q -o json", 0, "");
            let status: Value = serde_json::from_str(&output).unwrap();
            status["locks"].as_array().unwrap().iter().all(is_kept).then_some(()).ok_or(output)
        });
    }

    pub(super) fn power_off(&mut self, node: &str) {
        if self.is_locked(node) {
            self.site.cut_power(&self.servers[node]);
        } else {
            self.site.stop(&self.servers[node], Signal::KILL);
        }
    }

    /// Returns the nodes that were running.
    pub(super) fn power_all_off(&mut self) -> Vec<&'static str> {
        let running = Vec::from_iter(self.servers.keys().copied().filter(|node| !self.off.contains(node)));
        running.iter().for_each(|node| self.power_off(node));
        running
    }

    pub(super) fn power_on(&mut self, nodes: &[&'static str]) {
        let (locked, others): (Vec<&str>, Vec<&str>) = nodes.iter().partition(|node| self.is_locked(node));
        others.iter().for_each(|node| self.site.start(&self.servers[node]));
        locked.iter().for_each(|node| self.site.boot(&self.servers[node]));
        locked.iter().for_each(|node| self.unlock(node));
    }

    /// Unlocks a unit, normally unattended. It needs its unlock code only if it has no unlock server, or if that server has not
    /// heard from it since a blackout.
    fn unlock(&mut self, node: &str) {
        let is_overdue = self.overdue.remove(node);
        let needs_unlock_code = eventually(|| match self.lock_reason(node)? {
            None => Ok(false),
            Some(why) if self.is_cut_off() || (self.had_blackout && why == SILENT_TOO_LONG) => Ok(true),
            Some(why) => Err(format!("{node} stays locked: {why}")),
        });
        assert!(needs_unlock_code || !is_overdue, "the network opened {node} after three weeks of silence");
        if needs_unlock_code {
            let server = &self.servers[node];
            self.site.run(
                server,
                &format!("plantaod lock card --card-file {}", self.site.unlock_code_file(server).display()),
            );
        }
    }

    /// The thief switches a removed unit on, behind its own router.
    pub(super) fn check_stays_locked(&mut self, node: &str) {
        if self.is_locked(node) {
            self.site.boot(&self.servers[node]);
            eventually(|| {
                let why = self.lock_reason(node)?.expect("the stolen computer has opened");
                matches!(why.as_str(), "blocked" | "removed").then_some(()).ok_or(why)
            });
            self.power_off(node);
        }
    }

    fn lock_reason(&self, node: &str) -> Result<Option<String>, String> {
        let folder = self.site.path(&self.servers[node]).join("lock/memory").read_link().unwrap();
        KeyFolder { path: folder }.lock_reason().map_err(|error| error.to_string())
    }
}
