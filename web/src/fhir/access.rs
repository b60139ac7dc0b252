//! Who is calling, and whose turn it is. Each program has its own queue, so that a flood slows down only its sender.
//!
//! A remembered token grants nothing. It only chooses the queue and the defaults; the node checks the token in every call.

use super::issue::Issue;
use super::program::{Program, Surroundings};
use plantao_client::Cluster;
use plantao_client::images::sha256_of;
use std::collections::HashMap;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};
use tokio::sync::{OwnedSemaphorePermit, Semaphore};

/// Requests of one program that run, and as many that wait.
const RUNNING_MAX: usize = 16;
const WAIT_MAX: Duration = Duration::from_secs(20);
/// After this time, the page asks again for a program's unit.
const FRESH: Duration = Duration::from_secs(5);
const TOKENS_MAX: usize = 1_024;

pub(crate) struct Access {
    /// By the digest of a token.
    known: Mutex<HashMap<[u8; 32], Known>>,
    /// Secrets and tokens that the node has yet to judge.
    pub(super) strangers: Queue,
    /// Each takes up to 60 MiB for a moment.
    pub(super) large_bodies: Queue,
    /// Each holds up to 7 MiB.
    pub(super) downloads: Queue,
}

#[derive(Clone)]
struct Known {
    surroundings: Arc<Surroundings>,
    asked: Instant,
    queue: Queue,
}

impl Default for Access {
    fn default() -> Self {
        let (strangers, large_bodies, downloads) = (Queue::new(8, 120), Queue::new(1, 31), Queue::new(4, 28));
        Self { known: Mutex::default(), strangers, large_bodies, downloads }
    }
}

impl Access {
    pub(super) async fn admit(&self, nodes: &Cluster, token: &str, base: String) -> Result<(Program, Turn), Issue> {
        let (cluster, digest) = (nodes.with_token(token).ok_or_else(Issue::no_token)?, sha256_of(token.as_bytes()));
        let remembered = self.known().get(&digest).cloned();
        let mut known = match remembered {
            Some(known) => known,
            None => {
                let _turn = self.strangers.enter().await?;
                self.ask(&cluster, digest).await?
            }
        };
        let turn = known.queue.enter().await?;
        if known.asked.elapsed() > FRESH {
            known = self.ask(&cluster, digest).await?;
        }
        Ok((Program { cluster, surroundings: known.surroundings, base }, turn))
    }

    async fn ask(&self, cluster: &Cluster, digest: [u8; 32]) -> Result<Known, Issue> {
        let surroundings = match Surroundings::ask(cluster).await {
            Err(issue) if matches!(issue.status, 400 | 401) => {
                self.known().remove(&digest);
                return Err(Issue::no_token());
            }
            asked => Arc::new(asked?),
        };
        let mut all = self.known();
        let sibling = all.values().find(|known| known.surroundings.program_id == surroundings.program_id);
        let queue = sibling.map_or_else(|| Queue::new(RUNNING_MAX, RUNNING_MAX), |known| known.queue.clone());
        if all.len() >= TOKENS_MAX {
            let oldest = all.values().map(|known| known.asked).min();
            all.retain(|_, known| Some(known.asked) != oldest);
        }
        let known = Known { surroundings, asked: Instant::now(), queue };
        all.insert(digest, known.clone());
        Ok(known)
    }

    fn known(&self) -> MutexGuard<'_, HashMap<[u8; 32], Known>> {
        self.known.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

#[derive(Clone)]
pub(super) struct Queue {
    admitted: Arc<Semaphore>,
    running: Arc<Semaphore>,
}

/// It ends when it is dropped.
pub(super) type Turn = [OwnedSemaphorePermit; 2];

impl Queue {
    fn new(running: usize, waiting: usize) -> Self {
        Self { admitted: Arc::new(Semaphore::new(running + waiting)), running: Arc::new(Semaphore::new(running)) }
    }

    pub(super) async fn enter(&self) -> Result<Turn, Issue> {
        let Ok(place) = Arc::clone(&self.admitted).try_acquire_owned() else {
            // A sender that repeats at once would keep the page busy with refusals.
            tokio::time::sleep(Duration::from_millis(200)).await;
            return Err(Issue::busy());
        };
        match tokio::time::timeout(WAIT_MAX, Arc::clone(&self.running).acquire_owned()).await {
            Ok(Ok(turn)) => Ok([place, turn]),
            _ => Err(Issue::busy()),
        }
    }
}
