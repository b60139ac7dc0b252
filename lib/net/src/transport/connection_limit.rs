//! Shares a limited number of connections between computers.
//!
//! A new connection is always accepted. At the limit, the computer with the most connections loses its least recently used one. A
//! fixed limit for each address would instead shut out all users behind a proxy or a router, who share one address.

use std::cmp::Reverse;
use std::collections::HashMap;
use std::net::IpAddr;
use tokio::sync::watch;
use tokio::task::JoinHandle;
use tokio::time::Instant;

/// All computers with up to this many connections rank equally for eviction. A browser opens six, and must not lose them to a
/// computer that opens one from each of many addresses.
const USUAL_MAX: usize = 16;

/// One open connection.
pub struct TrackedConnection {
    /// The source address. All connections with the same address count as one computer.
    pub source: IpAddr,
    /// When the connection was opened, or when its latest request arrived.
    pub last_used: watch::Receiver<Instant>,
    /// The connection's task, which is aborted to evict the connection.
    pub task: JoinHandle<()>,
}

/// The open connections of one listener.
pub struct ConnectionLimiter {
    connections: Vec<TrackedConnection>,
    count_max: usize,
}

impl ConnectionLimiter {
    /// Creates an empty set that holds at most `count_max` connections.
    pub const fn new(count_max: usize) -> Self {
        Self { connections: Vec::new(), count_max }
    }

    /// Adds a connection. At the limit, evicts a connection and waits until it is closed.
    pub async fn add(&mut self, connection: TrackedConnection) {
        self.connections.retain(|connection| !connection.task.is_finished());
        self.connections.push(connection);
        if self.connections.len() > self.count_max
            && let Some(at) = self.eviction_candidate()
        {
            let task = self.connections.remove(at).task;
            task.abort();
            // The task ends as cancelled, unless it had just finished.
            let _ = task.await;
        }
    }

    fn eviction_candidate(&self) -> Option<usize> {
        let mut held = HashMap::<IpAddr, usize>::new();
        for connection in &self.connections {
            *held.entry(connection.source).or_default() += 1;
        }
        let claim = |connection: &TrackedConnection| {
            (Reverse(held[&connection.source].max(USUAL_MAX)), *connection.last_used.borrow())
        };
        self.connections.iter().enumerate().min_by_key(|(_, connection)| claim(connection)).map(|(at, _)| at)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Adds a connection, and returns a sender that closes when the connection does.
    async fn open(limiter: &mut ConnectionLimiter, last: u8) -> watch::Sender<Instant> {
        let (requests, last_used) = watch::channel(Instant::now());
        limiter
            .add(TrackedConnection {
                source: [10, 0, 0, last].into(),
                last_used,
                task: tokio::spawn(std::future::pending()),
            })
            .await;
        requests
    }

    #[tokio::test]
    async fn a_computer_that_floods_loses_only_its_own_connections() {
        let mut limiter = ConnectionLimiter::new(40);
        let browser = open(&mut limiter, 1).await;
        for _ in 0..100 {
            open(&mut limiter, 2).await;
        }
        let newcomer = open(&mut limiter, 3).await;
        assert!(!browser.is_closed() && !newcomer.is_closed());
        assert_eq!(limiter.connections.len(), 40);
    }

    #[tokio::test]
    async fn active_connection_is_not_evicted_by_a_flood_from_one_or_many_addresses() {
        for step in [0, 1] {
            let mut limiter = ConnectionLimiter::new(40);
            let browser = [open(&mut limiter, 1).await, open(&mut limiter, 1).await];
            for nth in 1..100 {
                open(&mut limiter, 1 + nth * step).await;
                assert!(browser.iter().all(|requests| requests.send(Instant::now()).is_ok()), "{step} {nth}");
            }
        }
    }
}
