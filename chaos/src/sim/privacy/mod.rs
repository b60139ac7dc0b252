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

pub(super) use keys::{KeyCheck, PrivacyCounts};

use super::cluster::SimCluster;
use super::operator::OperatorQueue;
use crate::checks::Findings;
use erasures::Erasures;
use people::People;
use plantao_client::{Cluster, Id};
use plantao_net::identity::Kind;
use plantao_test_harness::seed::SeededRng;
use rotations::Rotations;
use std::cell::RefCell;
use std::time::Duration;

/// The pause between two steps of the simulated people.
const PAUSE: Duration = Duration::from_millis(500);
/// After the clients stop, every confirmed rotation and erasure must be carried out and purged within this time.
const FINISHED_MAX: Duration = Duration::from_secs(90);
/// The first of the random streams for rotations and erasures.
const STREAMS: u64 = 1 << 40;

/// The clients and accounts that rotations and erasures share.
struct PrivacyClients {
    cluster: SimCluster,
    operator: Cluster,
    software: Cluster,
    people: People,
}

impl PrivacyClients {
    /// A time between `least` and `most` seconds from now, at the pace of the run.
    fn random_due_time(&self, rng: &mut SeededRng, least: u64, most: u64) -> Duration {
        now() + rng.between(Duration::from_secs(least), Duration::from_secs(most)) * self.cluster.options.pace
    }
}

/// The rotations and erasures of one run. Must be used on a simulated host.
pub(super) struct PrivacyWorkload {
    clients: PrivacyClients,
    rotations: Rotations,
    erasures: Erasures,
}

impl PrivacyWorkload {
    /// Creates the officer's and the manager's accounts, before any fault. Patients will be registered in `unit`.
    pub(super) async fn prepare(cluster: &SimCluster, unit: Id, watch: KeyCheck) -> anyhow::Result<Self> {
        let (operator, software) = (cluster.client(Kind::Operator, 1)?, cluster.client(Kind::Integration, 2)?);
        let people = People::create_accounts(cluster.client(Kind::Web, 0)?, &operator).await?;
        let clients = PrivacyClients { cluster: cluster.clone(), operator, software, people };
        let rng = |stream| SeededRng::new(cluster.options.seed, STREAMS + stream);
        let rotations = Rotations::new(&clients, rng(0))?;
        Ok(Self { rotations, erasures: Erasures::new(&clients, rng(1), unit, watch), clients })
    }

    /// Runs until the future is dropped. A step that a fault interrupts is retried or abandoned, as a person would do.
    pub(super) async fn work(&mut self, operator_queue: &OperatorQueue, findings: &RefCell<Findings>) {
        loop {
            let _ = self.rotations.step(&mut self.clients, operator_queue).await;
            let _ = self.erasures.step(&mut self.clients, findings).await;
            tokio::time::sleep(PAUSE * self.clients.cluster.options.pace).await;
        }
    }

    /// Waits until the cluster has finished all confirmed work, then checks the recovery key and the patients on every node.
    pub(super) async fn finish(&mut self, findings: &RefCell<Findings>) -> anyhow::Result<()> {
        let finished_max = FINISHED_MAX * self.clients.cluster.options.pace;
        let until = now() + finished_max;
        loop {
            let rotation = self.rotations.finish(&self.clients).await;
            match rotation.and(self.erasures.finish(&self.clients).await) {
                Ok(()) => break,
                Err(error) if now() > until => {
                    findings.borrow_mut().add("privacy stuck", format!("{finished_max:?} after the end: {error:#}"));
                    break;
                }
                Err(_) => tokio::time::sleep(PAUSE * self.clients.cluster.options.pace).await,
            }
        }
        self.rotations.check_recovery_key(&self.clients, findings).await;
        self.erasures.check_nodes(&self.clients, findings).await
    }
}

/// The simulated time since 1970.
fn now() -> Duration {
    turmoil::sim_elapsed().unwrap_or_default()
}
