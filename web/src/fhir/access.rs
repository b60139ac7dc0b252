//! Identifies the calling program and limits its concurrency. Each program has its own queue, so a flood slows only its sender.
//!
//! A cached token grants nothing. It only selects the queue and the defaults; the node checks the token in every call.

use super::issue::Issue;
use super::program::{Program, ProgramContext};
use plantao_client::Cluster;
use plantao_client::images::sha256_of;
use std::collections::HashMap;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError, Weak};
use std::time::{Duration, Instant};
use tokio::sync::{OwnedSemaphorePermit, Semaphore};

/// The limit on one program's running and queued requests.
const UNDER_WAY_MAX: usize = 32;
const WAIT_MAX: Duration = Duration::from_secs(20);
/// After this time, the web app asks the node again for a program's unit.
const FRESH: Duration = Duration::from_secs(5);
const TOKENS_MAX: usize = 1_024;

pub(crate) struct Access {
    /// The cached context of each token, by the token's digest.
    known: Mutex<HashMap<[u8; 32], CachedAccess>>,
    requests: Lanes,
    /// Limits requests whose secret or token the node has yet to verify, by the program that they claim to be.
    pub(super) strangers: Lanes,
    pub(super) medium_bodies: Lanes,
    /// Limits large request bodies, each of which briefly takes up to 60 MiB.
    pub(super) large_bodies: Lanes,
    /// Limits downloads, each of which holds up to 7 MiB.
    pub(super) downloads: Lanes,
}

#[derive(Clone)]
struct CachedAccess {
    surroundings: Arc<ProgramContext>,
    asked: Instant,
}

impl Default for Access {
    fn default() -> Self {
        Self {
            known: Mutex::default(),
            requests: Lanes::new(16, TOKENS_MAX, "send at most 16 at a time"),
            strangers: Lanes::new(4, 8, "reuse your token"),
            medium_bodies: Lanes::new(2, 8, "send one file at a time"),
            large_bodies: Lanes::new(1, 2, "send one file at a time"),
            downloads: Lanes::new(2, 6, "download two files at a time"),
        }
    }
}

impl Access {
    pub(super) async fn admit(
        &self,
        nodes: &Cluster,
        token: &str,
        base: String,
    ) -> Result<(Program, QueuePermits), Issue> {
        let (cluster, digest) = (nodes.with_token(token).ok_or_else(Issue::no_token)?, sha256_of(token.as_bytes()));
        let remembered = self.known().get(&digest).cloned();
        let mut known = match remembered {
            Some(known) => known,
            None => {
                let _turn = self.strangers.enter(token.split('.').next().unwrap_or_default().as_bytes()).await?;
                self.ask(&cluster, digest).await?
            }
        };
        let turn = self.requests.enter(&known.surroundings.program_id).await?;
        if known.asked.elapsed() > FRESH {
            known = self.ask(&cluster, digest).await?;
        }
        Ok((Program { cluster, surroundings: known.surroundings, base }, turn))
    }

    async fn ask(&self, cluster: &Cluster, digest: [u8; 32]) -> Result<CachedAccess, Issue> {
        let surroundings = match ProgramContext::ask(cluster).await {
            Err(issue) if matches!(issue.status, 400 | 401) => {
                self.known().remove(&digest);
                return Err(Issue::no_token());
            }
            asked => Arc::new(asked?),
        };
        let mut all = self.known();
        if all.len() >= TOKENS_MAX {
            let oldest = all.values().map(|known| known.asked).min();
            all.retain(|_, known| Some(known.asked) != oldest);
        }
        let known = CachedAccess { surroundings, asked: Instant::now() };
        all.insert(digest, known.clone());
        Ok(known)
    }

    fn known(&self) -> MutexGuard<'_, HashMap<[u8; 32], CachedAccess>> {
        self.known.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// A two-level concurrency limit. A program first waits in its own queue, so it never holds all the shared permits.
pub(super) struct Lanes {
    own: Mutex<HashMap<Vec<u8>, Weak<Semaphore>>>,
    turns_of_each: usize,
    shared: Arc<Semaphore>,
    advice: &'static str,
}

/// A permit of the program's queue and a shared permit. Dropping the value releases both.
pub(super) type QueuePermits = [OwnedSemaphorePermit; 2];

impl Lanes {
    fn new(turns_of_each: usize, turns_of_all: usize, advice: &'static str) -> Self {
        Self { own: Mutex::default(), turns_of_each, shared: Arc::new(Semaphore::new(turns_of_all)), advice }
    }

    pub(super) async fn enter(&self, program: &[u8]) -> Result<QueuePermits, Issue> {
        let busy =
            || Issue::new(429, "too many of your requests are under way, and this one was not done", self.advice);
        let Some(lane) = self.lane(program) else {
            // The refusal is delayed, because a client that retries at once would keep the web app busy.
            tokio::time::sleep(Duration::from_millis(200)).await;
            return Err(busy());
        };
        let take =
            |turns: Arc<Semaphore>| async { tokio::time::timeout(WAIT_MAX, turns.acquire_owned()).await.ok()?.ok() };
        let own = take(lane).await.ok_or_else(busy)?;
        let others =
            || Issue::new(503, "this unit is busy with other programs, and nothing was done", "repeat the request");
        Ok([own, take(Arc::clone(&self.shared)).await.ok_or_else(others)?])
    }

    /// Returns the program's semaphore, or `None` if its queue is full. Each running or queued request holds one reference.
    fn lane(&self, program: &[u8]) -> Option<Arc<Semaphore>> {
        let mut own = self.own.lock().unwrap_or_else(PoisonError::into_inner);
        own.retain(|_, lane| lane.strong_count() > 0);
        if let Some(lane) = own.get(program).and_then(Weak::upgrade) {
            return (Arc::strong_count(&lane) <= UNDER_WAY_MAX).then_some(lane);
        }
        let lane = (own.len() < TOKENS_MAX).then(|| Arc::new(Semaphore::new(self.turns_of_each)))?;
        own.insert(program.to_vec(), Arc::downgrade(&lane));
        Some(lane)
    }
}
