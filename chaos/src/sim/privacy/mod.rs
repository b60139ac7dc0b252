//! Key rotations and erasures under faults. The harness plays the operator, the data protection officer and the manager, and the
//! nodes take every later step by themselves.
//!
//! ```text
//! people.rs      the officer and the manager, who sign in again after each switch of keys
//! rotations.rs   propose, enter the new recovery key, confirm or cancel
//! erasures.rs    register two patients, ask to erase one of them, confirm or cancel
//! keys.rs        looks at the key rows while the run goes on
//! ```

mod erasures;
mod keys;
mod people;
mod rotations;

pub(super) use keys::{KeyRowCheck, PrivacyCounts};

use super::cluster::SimCluster;
use super::operator::OperatorQueue;
use crate::checks::Findings;
use erasures::ErasureWorkload;
use people::PrivacyStaff;
use plantao_client::{Cluster, Id};
use plantao_net::identity::ClientRole;
use plantao_test_harness::seed::SeededRng;
use rotations::RotationWorkload;
use std::cell::RefCell;
use std::time::Duration;

/// The pause between two steps of the simulated people.
const PAUSE: Duration = Duration::from_millis(500);
/// After the clients stop, every confirmed rotation and erasure must be carried out and purged within this time.
const FINISH_TIMEOUT: Duration = Duration::from_secs(90);
/// The first of the random streams for rotations and erasures.
const STREAMS: u64 = 1 << 40;

/// The clients and accounts that rotations and erasures share.
struct PrivacyClients {
    cluster: SimCluster,
    operator: Cluster,
    software: Cluster,
    people: PrivacyStaff,
}

impl PrivacyClients {
    /// A time between `least` and `most` seconds from now, at the pace of the run.
    fn random_due_time(&self, rng: &mut SeededRng, least: u64, most: u64) -> Duration {
        now() + rng.duration_between(Duration::from_secs(least), Duration::from_secs(most)) * self.cluster.options.pace
    }
}

/// The rotations and erasures of one run. Must be used on a simulated host.
pub(super) struct PrivacyWorkload {
    clients: PrivacyClients,
    rotations: RotationWorkload,
    erasures: ErasureWorkload,
}

impl PrivacyWorkload {
    /// Creates the officer's and the manager's accounts, before any fault. Patients will be registered in `unit`.
    pub(super) async fn prepare(cluster: &SimCluster, unit: Id, key_check: KeyRowCheck) -> anyhow::Result<Self> {
        let (operator, software) =
            (cluster.connect_as(ClientRole::Operator, 1)?, cluster.connect_as(ClientRole::Integration, 2)?);
        let people = PrivacyStaff::create_accounts(cluster.connect_as(ClientRole::Web, 0)?, &operator).await?;
        let clients = PrivacyClients { cluster: cluster.clone(), operator, software, people };
        let rng = |stream| SeededRng::new(cluster.options.seed, STREAMS + stream);
        let rotations = RotationWorkload::new(&clients, rng(0))?;
        Ok(Self { rotations, erasures: ErasureWorkload::new(&clients, rng(1), unit, key_check), clients })
    }

    /// Runs until the future is dropped. A step that a fault interrupts is retried or abandoned, as a person would do.
    pub(super) async fn run_forever(&mut self, operator_queue: &OperatorQueue, findings: &RefCell<Findings>) {
        loop {
            let _ = self.rotations.step_if_due(&mut self.clients, operator_queue).await;
            let _ = self.erasures.step_if_due(&mut self.clients, findings).await;
            tokio::time::sleep(PAUSE * self.clients.cluster.options.pace).await;
        }
    }

    /// Waits until the cluster has finished all confirmed work, then checks the recovery key and the patients on every node.
    pub(super) async fn finish_and_check(&mut self, findings: &RefCell<Findings>) -> anyhow::Result<()> {
        let finished_max = FINISH_TIMEOUT * self.clients.cluster.options.pace;
        let deadline = now() + finished_max;
        loop {
            let rotation = self.rotations.finish_rotation(&self.clients).await;
            match rotation.and(self.erasures.check_finished(&self.clients).await) {
                Ok(()) => break,
                Err(error) if now() > deadline => {
                    findings
                        .borrow_mut()
                        .add_violation("privacy stuck", format!("{finished_max:?} after the end: {error:#}"));
                    break;
                }
                Err(_) => tokio::time::sleep(PAUSE * self.clients.cluster.options.pace).await,
            }
        }
        self.rotations.check_recovery_key(&self.clients, findings).await;
        self.erasures.check_charts_on_all_nodes(&self.clients, findings).await
    }
}

/// The simulated time since 1970.
fn now() -> Duration {
    turmoil::sim_elapsed().unwrap_or_default()
}
