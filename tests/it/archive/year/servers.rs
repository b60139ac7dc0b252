//! Installs the servers of the simulated year, and injects their faults.

use super::Year;
use crate::privacy::People;
use plantao_client::Cluster;
use plantao_client::connect::ConnectOptions;
use plantao_net::config::Context;
use plantao_net::transport::CredentialsPaths;
use plantao_test_harness::machine::clocks::FAKETIME;
use std::fs;
use std::time::Duration;

pub(super) const BLACKOUT_DAYS: usize = 21;
const CLUSTER_NAME: &str = "clinica";
/// The seven days before an erasure take twenty seconds.
const SETTINGS: &str =
    "--set drills.monthly=false --set privacy.confirm_handovers=false --set 'privacy.minute=\"2ms\"'";

impl Year {
    pub(super) fn create_cluster(&mut self) {
        fs::create_dir(self.site.path("media")).unwrap();
        if self.days_behind > 0 {
            self.set_clocks();
            self.site.environment = vec![
                ("LD_PRELOAD", FAKETIME.into()),
                ("FAKETIME_TIMESTAMP_FILE", self.site.path("clock").display().to_string()),
                ("FAKETIME_CACHE_DURATION", "1".into()),
                ("FAKETIME_DONT_FAKE_MONOTONIC", "1".into()),
            ];
        }
        self.install("");
        self.site.run(&self.office, "cp papel.txt /media/paper0 && plantao unit add centro --name Centro");
        let (web_app_client, inviter) = (self.web_app_client(), self.client(&self.office.clone(), "gerencia"));
        let now = jiff::Timestamp::now() - jiff::SignedDuration::from_hours(24 * self.days_behind as i64);
        self.people = Some(self.runtime.block_on(People::create_accounts_at(web_app_client, &inviter, now)));
    }

    /// Installs the relay, the other units and an off-site server. Returns the output of `setup`.
    pub(super) fn install(&mut self, flags: &str) -> String {
        let (relay, ca) = (self.unique_name("machine"), self.unique_name("/media/authority"));
        let (host, lock) = (self.site.address(&relay), self.lock_flags("centro", &relay));
        let mut setup = self.site.spawn(
            &relay,
            &format!(
                "plantaod setup --network {CLUSTER_NAME} --name centro --host {host} --authority {ca} \
                 --recovery-file papel.txt {SETTINGS} {lock} {flags} </dev/null"
            ),
        );
        let output = setup.expect_success();
        self.site.adopt_processes(&relay, &mut setup);
        (self.office, self.servers) = (self.unique_name("office"), [("centro", relay)].into());
        self.off.clear();
        self.overdue.clear();
        self.site.run(
            &self.office,
            &format!(
                "plantao context setup {host} --dir {ca} --name office && \
                 plantao pki issue --name software --role integration --out . && \
                 plantao pki issue --name gerencia --role manager --out ."
            ),
        );
        self.add_server("cofre", "plantao member add cofre --off-site");
        self.others.iter().for_each(|unit| self.add_server(unit, &format!("plantao member add {unit}")));
        output
    }

    fn add_server(&mut self, node: &'static str, command: &str) {
        let server = self.unique_name("machine");
        let inviting = self.site.spawn(&self.office, command);
        let recovery_key = if self.others.is_empty() && node == "centro" { "--recovery-file papel.txt" } else { "" };
        self.site.join(inviting, &server, &format!("{SETTINGS} {recovery_key} {}", self.lock_flags(node, &server)));
        self.overdue.remove(node);
        self.servers.insert(node, server);
        let active = self.servers.len().to_string();
        self.site.repeat_until(&self.office, "plantao backup status --lang en | grep -c ' active '", 0, &active);
        self.wait_for_unlock_server();
    }

    fn client(&mut self, directory: &str, name: &str) -> Cluster {
        let paths = CredentialsPaths::in_directory(&self.site.path(directory), name);
        let context = Context {
            cluster: CLUSTER_NAME.into(),
            endpoints: vec![format!("{}:7400", self.site.address(&self.servers["centro"].clone()))],
            ca: paths.roots,
            cert: paths.certificate,
            key: paths.key,
            ..Context::default()
        };
        let _inside = self.runtime.enter();
        Cluster::open(&context, &ConnectOptions::default()).unwrap()
    }

    fn web_app_client(&mut self) -> Cluster {
        self.client(&format!("{}/web", self.servers["centro"]), "web")
    }

    /// Points the people's clients at the web app on the relay's current server.
    pub(super) fn connect_to_web_app(&mut self) {
        let web_app_client = self.web_app_client();
        self.people.as_mut().unwrap().web_app = web_app_client;
    }

    fn set_clocks(&self) {
        fs::write(self.site.path("clock.new"), format!("-{}d", self.days_behind)).unwrap();
        fs::rename(self.site.path("clock.new"), self.site.path("clock")).unwrap();
    }

    pub(super) fn is_cut_off(&self) -> bool {
        self.off.contains("cofre")
    }

    pub(super) fn switch_off(&mut self, node: &'static str) {
        if self.off.insert(node) {
            self.power_off(node);
            self.wait_for_majority();
        }
    }

    fn wait_for_majority(&self) {
        if self.off.len() < 2 && !self.is_cut_off() && !self.off.contains("centro") {
            self.list_patients();
        }
    }

    pub(super) fn cut_off(&mut self) {
        self.others.iter().chain(&["cofre"]).for_each(|node| self.switch_off(node));
        self.write();
    }

    /// Switches these nodes on. The relay node then delivers its outbox.
    pub(super) fn reconnect(&mut self, nodes: &[&'static str]) {
        let off = Vec::from_iter(nodes.iter().copied().filter(|node| self.off.remove(node)));
        self.power_on(&off);
        self.ledger.patients.append(&mut self.provisional);
        self.check_patients();
        if nodes.contains(&"jardins") {
            self.site.repeat_until(&self.office, "plantao digest", 0, "");
        }
    }

    pub(super) fn rotate_keys(&mut self) {
        let absent = if self.off.contains("jardins") { "--absent jardins" } else { "" };
        let recovery_key = format!("/media/paper{}", self.recovery_key_count);
        let mut rotating = self.site.spawn(
            &self.office,
            &format!("plantao keys rotate --recovery-file papel.txt --new-recovery-file {recovery_key} --yes {absent}"),
        );
        rotating.word_after("/privacidade");
        self.runtime.block_on(self.people().confirm_rotation());
        rotating.expect_success();
        self.site.run(&self.office, &format!("cp {recovery_key} papel.txt"));
        self.current_recovery_key = self.recovery_key_count;
        self.recovery_key_count += 1;
    }

    pub(super) fn steal_second_unit(&mut self) {
        self.switch_off("jardins");
        self.site.run(
            &self.office,
            "plantao member remove jardins --now --reason furto --confirm jardins --allow-fewer-voters",
        );
        self.check_stays_locked("jardins");
        self.off.clear();
        self.rotate_keys();
        self.add_server("jardins", "plantao member add jardins");
    }

    pub(super) fn lose_relay(&mut self) {
        self.power_off("centro");
        if self.others.is_empty() {
            let recover = format!("plantao quorum recover --keep cofre --reason queimou --confirm {CLUSTER_NAME}");
            self.site.repeat_until(&self.office, &recover, 0, "");
            self.add_server("centro", "plantao member add centro");
            return self.connect_to_web_app();
        }
        self.check_patients();
        self.add_server("centro", "plantao member replace centro --invite --reason queimou --confirm centro");
        self.connect_to_web_app();
    }

    pub(super) fn power_cut(&mut self) {
        let running = self.power_all_off();
        self.restart_nodes(&running);
    }

    pub(super) fn blackout(&mut self) {
        let running = self.power_all_off();
        (self.had_blackout, self.overdue) = (true, self.servers.keys().copied().collect());
        self.days_behind -= BLACKOUT_DAYS;
        self.set_clocks();
        // The web apps' faked clocks read their file once a second.
        std::thread::sleep(Duration::from_millis(1_200));
        self.restart_nodes(&running);
    }

    fn restart_nodes(&mut self, nodes: &[&'static str]) {
        self.power_on(nodes);
        // Create new clients: each remembers its offset from the cluster's clock, and no real one survives a blackout.
        self.connect_to_web_app();
        self.wait_for_majority();
    }
}
