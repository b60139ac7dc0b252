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

pub(super) use keys::{KeyWatch, Tally};

use super::cluster::Cluster;
use super::operator::OperatorQueue;
use crate::checks::Findings;
use erasures::Erasures;
use people::People;
use plantao_chaos_common::seed::SeededRng;
use plantao_client::identity::Kind;
use plantao_client::{Cluster as Way, Id};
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
    cluster: Cluster,
    operator: Way,
    programs: Way,
    people: People,
}

impl PrivacyClients {
    /// A time between `least` and `most` seconds from now, at the pace of the run.
    fn later(&self, rng: &mut SeededRng, least: u64, most: u64) -> Duration {
        now() + rng.between(Duration::from_secs(least), Duration::from_secs(most)) * self.cluster.options.pace
    }
}

/// The rotations and erasures of one run. Must be used on a simulated host.
pub(super) struct Privacy {
    office: PrivacyClients,
    rotations: Rotations,
    erasures: Erasures,
}

impl Privacy {
    /// Creates the officer's and the manager's accounts, before any fault. Patients will be registered in `unit`.
    pub(super) async fn prepare(cluster: &Cluster, unit: Id, watch: KeyWatch) -> anyhow::Result<Self> {
        let (operator, programs) = (cluster.way(Kind::Operator, 1)?, cluster.way(Kind::Integration, 2)?);
        let people = People::hire(cluster.way(Kind::Web, 0)?, &operator).await?;
        let office = PrivacyClients { cluster: cluster.clone(), operator, programs, people };
        let rng = |stream| SeededRng::of(cluster.options.seed, STREAMS + stream);
        let rotations = Rotations::new(&office, rng(0))?;
        Ok(Self { rotations, erasures: Erasures::new(&office, rng(1), unit, watch), office })
    }

    /// Runs until the future is dropped. A step that a fault interrupts is retried or abandoned, as a person would do.
    pub(super) async fn work(&mut self, desk: &OperatorQueue, findings: &RefCell<Findings>) {
        loop {
            let _ = self.rotations.step(&mut self.office, desk).await;
            let _ = self.erasures.step(&mut self.office, findings).await;
            tokio::time::sleep(PAUSE * self.office.cluster.options.pace).await;
        }
    }

    /// Waits until the cluster has finished all confirmed work, then checks the recovery key and the patients on every node.
    pub(super) async fn finish(&mut self, findings: &RefCell<Findings>) -> anyhow::Result<()> {
        let finished_max = FINISHED_MAX * self.office.cluster.options.pace;
        let until = now() + finished_max;
        loop {
            let rotation = self.rotations.finish(&self.office).await;
            match rotation.and(self.erasures.finish(&self.office).await) {
                Ok(()) => break,
                Err(error) if now() > until => {
                    findings.borrow_mut().add("privacy stuck", format!("{finished_max:?} after the end: {error:#}"));
                    break;
                }
                Err(_) => tokio::time::sleep(PAUSE * self.office.cluster.options.pace).await,
            }
        }
        self.rotations.check_paper(&self.office, findings).await;
        self.erasures.check_nodes(&self.office, findings).await
    }
}

/// The simulated time since 1970.
fn now() -> Duration {
    turmoil::sim_elapsed().unwrap_or_default()
}
