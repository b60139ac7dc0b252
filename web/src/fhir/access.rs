//! Identifies the calling program and limits its concurrency. Each program has its own queue, so a flood slows only its sender.
//!
//! A cached token grants nothing. It only selects the queue and the defaults; the node checks the token in every call.

use super::issue::FhirError;
use super::program::{CallingProgram, ProgramContext};
use plantao_client::Cluster;
use plantao_client::images::sha256_of;
use std::collections::HashMap;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError, Weak};
use std::time::{Duration, Instant};
use tokio::sync::{OwnedSemaphorePermit, Semaphore};

/// The limit on one program's running and queued requests.
const IN_FLIGHT_MAX: usize = 32;
const WAIT_MAX: Duration = Duration::from_secs(20);
/// After this time, the web app asks the node again for a program's unit.
const CACHE_TTL: Duration = Duration::from_secs(5);
const TOKENS_MAX: usize = 1_024;

pub(crate) struct AccessControl {
    /// The cached context of each token, by the token's digest.
    known: Mutex<HashMap<[u8; 32], CachedAccess>>,
    requests: ProgramQueues,
    /// Limits requests whose secret or token the node has yet to verify, by the program that they claim to be.
    pub(super) unverified: ProgramQueues,
    pub(super) medium_bodies: ProgramQueues,
    /// Limits large request bodies, each of which briefly takes up to 60 MiB.
    pub(super) large_bodies: ProgramQueues,
    /// Limits downloads, each of which holds up to 7 MiB.
    pub(super) downloads: ProgramQueues,
}

#[derive(Clone)]
struct CachedAccess {
    context: Arc<ProgramContext>,
    fetched_at: Instant,
}

impl Default for AccessControl {
    fn default() -> Self {
        Self {
            known: Mutex::default(),
            requests: ProgramQueues::new(16, TOKENS_MAX, "send at most 16 at a time"),
            unverified: ProgramQueues::new(4, 8, "reuse your token"),
            medium_bodies: ProgramQueues::new(2, 8, "send one file at a time"),
            large_bodies: ProgramQueues::new(1, 2, "send one file at a time"),
            downloads: ProgramQueues::new(2, 6, "download two files at a time"),
        }
    }
}

impl AccessControl {
    pub(super) async fn admit_program(
        &self,
        nodes: &Cluster,
        token: &str,
        base: String,
    ) -> Result<(CallingProgram, QueuePermits), FhirError> {
        let client = nodes.with_token(token).ok_or_else(FhirError::no_token)?;
        let digest = sha256_of(token.as_bytes());
        let remembered = self.lock_cache().get(&digest).cloned();
        let mut known = match remembered {
            Some(known) => known,
            None => {
                let _permit = self.unverified.acquire(token.split('.').next().unwrap_or_default().as_bytes()).await?;
                self.fetch_context(&client, digest).await?
            }
        };
        let permit = self.requests.acquire(&known.context.program_id).await?;
        if known.fetched_at.elapsed() > CACHE_TTL {
            known = self.fetch_context(&client, digest).await?;
        }
        Ok((CallingProgram { client, context: known.context, base }, permit))
    }

    async fn fetch_context(&self, client: &Cluster, digest: [u8; 32]) -> Result<CachedAccess, FhirError> {
        let context = match ProgramContext::fetch(client).await {
            Err(issue) if matches!(issue.status, 400 | 401) => {
                self.lock_cache().remove(&digest);
                return Err(FhirError::no_token());
            }
            fetched_at => Arc::new(fetched_at?),
        };
        let mut all = self.lock_cache();
        if all.len() >= TOKENS_MAX {
            let oldest = all.values().map(|known| known.fetched_at).min();
            all.retain(|_, known| Some(known.fetched_at) != oldest);
        }
        let known = CachedAccess { context, fetched_at: Instant::now() };
        all.insert(digest, known.clone());
        Ok(known)
    }

    fn lock_cache(&self) -> MutexGuard<'_, HashMap<[u8; 32], CachedAccess>> {
        self.known.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// A two-level concurrency limit. A program first waits in its own queue, so it never holds all the shared permits.
pub(super) struct ProgramQueues {
    own: Mutex<HashMap<Vec<u8>, Weak<Semaphore>>>,
    permits_per_program: usize,
    shared: Arc<Semaphore>,
    advice: &'static str,
}

/// A permit of the program's queue and a shared permit. Dropping the value releases both.
pub(super) type QueuePermits = [OwnedSemaphorePermit; 2];

impl ProgramQueues {
    fn new(permits_per_program: usize, permits_total: usize, advice: &'static str) -> Self {
        Self { own: Mutex::default(), permits_per_program, shared: Arc::new(Semaphore::new(permits_total)), advice }
    }

    pub(super) async fn acquire(&self, program: &[u8]) -> Result<QueuePermits, FhirError> {
        let busy =
            || FhirError::new(429, "too many of your requests are under way, and this one was not done", self.advice);
        let Some(queue) = self.semaphore_of(program) else {
            // The refusal is delayed, because a client that retries at once would keep the web app busy.
            tokio::time::sleep(Duration::from_millis(200)).await;
            return Err(busy());
        };
        let take = |permits: Arc<Semaphore>| async {
            tokio::time::timeout(WAIT_MAX, permits.acquire_owned()).await.ok()?.ok()
        };
        let own = take(queue).await.ok_or_else(busy)?;
        let others =
            || FhirError::new(503, "this unit is busy with other programs, and nothing was done", "repeat the request");
        Ok([own, take(Arc::clone(&self.shared)).await.ok_or_else(others)?])
    }

    /// Returns the program's semaphore, or `None` if its queue is full. Each running or queued request holds one reference.
    fn semaphore_of(&self, program: &[u8]) -> Option<Arc<Semaphore>> {
        let mut own = self.own.lock().unwrap_or_else(PoisonError::into_inner);
        own.retain(|_, queue| queue.strong_count() > 0);
        if let Some(queue) = own.get(program).and_then(Weak::upgrade) {
            return (Arc::strong_count(&queue) <= IN_FLIGHT_MAX).then_some(queue);
        }
        let queue = (own.len() < TOKENS_MAX).then(|| Arc::new(Semaphore::new(self.permits_per_program)))?;
        own.insert(program.to_vec(), Arc::downgrade(&queue));
        Some(queue)
    }
}
