//! Stock restic backs up the clinic's other computers into a real cluster. This file sets up that cluster and its web apps.
//!
//! `PLANTAO_RESTIC` names the restic programs to try, separated by colons. `.ci/run computer-backups` sets `PLANTAO_FULL_SIZE`, which
//! backs up 2 GB and measures the speed.

mod commands;
mod disaster;
mod earlier;
mod lifecycle;
mod loss;
mod refusals;
mod scripts;
mod speed;

use crate::archive::{BackupFixture, ChildProcess};
use plantao_client::Cluster;
use plantao_client::services::LINEARIZABLE;
use plantao_proto::public::v1::{self as wire, BackupState};
use plantao_test_harness::cluster::output_text;
use plantao_test_harness::programs;
use plantao_test_harness::wait::{DEFAULT_TIMEOUT, until, until_within};
use plantao_test_needs::require;
use std::fs;
use std::net::SocketAddr;
use std::path::PathBuf;
use std::process::{Command, Stdio};

const MIB: u64 = 1 << 20;
/// A test's disk may have less free space than a clinic's.
const SMALL_DISK: &str = "chunks.backup_reserve=0 MiB";
/// No disk has room for backups.
const FULL_DISK: &str = "chunks.backup_reserve=1000000 GiB";
/// Handovers of passwords need no manager, as in the demo.
const NO_MANAGER: &str = "privacy.confirm_handovers=false";
/// This setting holds back all copies to other sites.
const NO_LINK: &str = "links.bulk=else none";

/// Returns the restic programs that run on this machine, and reports a skip if there is none.
fn restic_programs() -> Vec<String> {
    let named = std::env::var("PLANTAO_RESTIC").unwrap_or_else(|_| "restic".to_owned());
    let runs = |program: &&str| require(program, Command::new(program).arg("version").output().is_ok());
    named.split(':').filter(runs).map(str::to_owned).collect()
}

/// A clinic whose two units each have a web app.
struct ResticFixture {
    /// This field comes first, so that the web apps exit before their directories are removed.
    _web_apps: Vec<ChildProcess>,
    clinic: BackupFixture,
}

/// A backup client's settings for its repository.
#[derive(Clone)]
struct Computer {
    name: String,
    secrets: wire::ComputerSecrets,
    restic: String,
    web_app: SocketAddr,
    /// If set, the repository is read as of this time.
    as_of_ms: Option<i64>,
    /// The working directory of the computer's commands. It contains the web apps' directories.
    directory: PathBuf,
}

impl ResticFixture {
    async fn start(settings: &[&str]) -> Self {
        let clinic = BackupFixture::start(&[&[SMALL_DISK], settings].concat()).await;
        let mut fixture = Self { _web_apps: Vec::new(), clinic };
        fixture._web_apps = ["centro", "jardins"].map(|node| fixture.start_web_app(node)).into();
        until("both pages to serve restic", || async {
            let servers = fixture.list_computers().await.servers;
            if servers.len() == 2 { Ok(()) } else { Err(servers) }
        })
        .await;
        fixture
    }

    fn start_web_app(&self, node: &str) -> ChildProcess {
        let (cluster, https) = (&self.clinic.world.cluster, self.web_app(node));
        let directory = self.clinic.path(&format!("page-{}", https.ip()));
        cluster.issue_certificate(&format!("unit/rede/web/{node}"), &directory, "web");
        let mut web_app = Command::new(programs::web_app_path());
        web_app.arg("--dir").arg(directory).args(["--node", &cluster.node(node).public_address()]);
        web_app.args(["--host", &https.ip().to_string(), "--https", &https.to_string()]);
        web_app.args(["--http", &format!("{}:7480", https.ip())]);
        ChildProcess { child: web_app.stderr(Stdio::null()).spawn().unwrap() }
    }

    fn web_app(&self, node: &str) -> SocketAddr {
        let public: SocketAddr = self.clinic.world.cluster.node(node).public_address().parse().unwrap();
        SocketAddr::new(public.ip(), 7443)
    }

    fn operator(&self) -> Cluster {
        self.clinic.world.cluster.client("rede/operator/plantao", &["centro", "jardins"])
    }

    async fn list_computers(&self) -> wire::ListComputersResponse {
        self.operator().list_computers(wire::ListComputersRequest { read: Some(LINEARIZABLE) }).await.unwrap()
    }

    /// Adds a computer of the unit `centro`, and asks for its passwords; gives the number of the handover.
    async fn request_passwords(&self, name: &str, quota_bytes: u64) -> u32 {
        let (operator, name, unit_id) = (self.operator(), name.to_owned(), self.clinic.world.centro.unit.to_wire());
        let request = wire::AddComputerRequest { header: None, name: name.clone(), unit_id, quota_bytes, every_ms: 0 };
        operator.add_computer(request).await.unwrap();
        operator.ask_handover(wire::AskHandoverRequest { header: None, name }).await.unwrap().version
    }

    async fn collect_passwords(&self, name: &str, restic: &str) -> Computer {
        let secrets = self.operator().collect_secrets(name.to_owned()).await.unwrap();
        let (name, restic, directory) = (name.to_owned(), restic.to_owned(), self.clinic.terminal.directory.clone());
        Computer { name, secrets, restic, web_app: self.web_app("centro"), as_of_ms: None, directory }
    }

    /// Adds a computer with an initialised repository. The nodes need [`NO_MANAGER`].
    async fn add_computer(&self, name: &str, restic: &str) -> Computer {
        self.request_passwords(name, 100 << 30).await;
        let computer = self.collect_passwords(name, restic).await;
        computer.run_ok("init");
        computer
    }

    async fn state_of(&self, computer: &Computer) -> wire::Computer {
        self.list_computers().await.computers.into_iter().find(|one| one.name == computer.name).unwrap()
    }

    async fn wait_for_backup_state(&self, computer: &Computer, state: BackupState) -> wire::Computer {
        until_within(3 * DEFAULT_TIMEOUT, state.as_str_name(), || async {
            let found = self.state_of(computer).await;
            if found.state() == state { Ok(found) } else { Err(found) }
        })
        .await
    }

    async fn allow_pruning(&self, computer: &Computer, for_ms: u32) {
        let request = wire::AllowPruningRequest { header: None, name: computer.name.clone(), for_ms };
        self.operator().allow_pruning(request).await.unwrap();
    }

    /// Restarts these nodes with `settings` in place of their former ones.
    async fn restart(&mut self, nodes: &[&str], settings: &[&str]) {
        let cluster = &mut self.clinic.world.cluster;
        cluster.set_settings(settings);
        for node in nodes {
            cluster.stop(node).await;
            cluster.start_node(node).await;
        }
        cluster.wait_for_leader().await;
    }

    /// Writes a file of random bytes, which restic cannot compress.
    fn write_random_file(&self, path: &str, bytes: u64) {
        fs::create_dir_all(self.clinic.path(path).parent().unwrap()).unwrap();
        self.clinic.run_expecting(0, &format!("head -c {bytes} /dev/urandom > '{path}'"));
    }

    /// Asserts that the newest snapshot restores this folder's current content.
    #[track_caller]
    fn assert_restores(&self, computer: &Computer, folder: &str) {
        computer.run_ok("restore latest --no-lock --target restored");
        self.clinic.run_expecting(0, &format!("diff -r {folder} restored/{folder} && rm -r restored"));
    }
}

impl Computer {
    /// Returns the same account, reached through another web app.
    fn through_web_app(&self, web_app: SocketAddr) -> Self {
        Self { web_app, ..self.clone() }
    }

    fn url(&self) -> String {
        let time = self.as_of_ms.map(|ms| format!("at/{ms}/")).unwrap_or_default();
        format!("https://{0}:{1}@{2}/restic/{0}/{time}", self.name, self.secrets.account_password, self.web_app)
    }

    fn root(&self) -> String {
        format!("page-{}/raiz.crt", self.web_app.ip())
    }

    /// Builds a restic command without a cache, so that restic gets everything from the cluster.
    fn command(&self, arguments: &str) -> Command {
        let mut restic = Command::new(&self.restic);
        restic.env_clear().env("RESTIC_REPOSITORY", format!("rest:{}", self.url()));
        restic.env("RESTIC_PASSWORD", &self.secrets.restic_password).current_dir(&self.directory);
        restic.args(["--no-cache", "--cacert", &self.root()]).args(arguments.split(' '));
        restic
    }

    /// Runs restic, which must succeed; gives what it printed.
    #[track_caller]
    fn run_ok(&self, arguments: &str) -> String {
        let output = self.command(arguments).output().unwrap();
        assert!(output.status.success(), "{} {arguments}: {}", self.restic, output_text(&output));
        output_text(&output)
    }

    fn snapshot_count(&self) -> usize {
        self.run_ok("list snapshots --quiet").lines().filter(|line| line.len() == 64).count()
    }
}
