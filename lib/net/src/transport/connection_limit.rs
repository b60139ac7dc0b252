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
    pub used: watch::Receiver<Instant>,
    /// The connection's task, which is aborted to evict the connection.
    pub task: JoinHandle<()>,
}

/// The open connections of one listener.
pub struct ConnectionLimiter {
    taken: Vec<TrackedConnection>,
    count_max: usize,
}

impl ConnectionLimiter {
    /// Creates an empty set that holds at most `count_max` connections.
    pub const fn new(count_max: usize) -> Self {
        Self { taken: Vec::new(), count_max }
    }

    /// Adds a connection. At the limit, evicts a connection and waits until it is closed.
    pub async fn add(&mut self, seat: TrackedConnection) {
        self.taken.retain(|seat| !seat.task.is_finished());
        self.taken.push(seat);
        if self.taken.len() > self.count_max
            && let Some(at) = self.eviction_candidate()
        {
            let task = self.taken.remove(at).task;
            task.abort();
            // The task ends as cancelled, unless it had just finished.
            let _ = task.await;
        }
    }

    fn eviction_candidate(&self) -> Option<usize> {
        let mut held = HashMap::<IpAddr, usize>::new();
        for seat in &self.taken {
            *held.entry(seat.source).or_default() += 1;
        }
        let claim = |seat: &TrackedConnection| (Reverse(held[&seat.source].max(USUAL_MAX)), *seat.used.borrow());
        self.taken.iter().enumerate().min_by_key(|(_, seat)| claim(seat)).map(|(at, _)| at)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Adds a connection, and returns a sender that closes when the connection does.
    async fn open(seats: &mut ConnectionLimiter, last: u8) -> watch::Sender<Instant> {
        let (requests, used) = watch::channel(Instant::now());
        seats
            .add(TrackedConnection {
                source: [10, 0, 0, last].into(),
                used,
                task: tokio::spawn(std::future::pending()),
            })
            .await;
        requests
    }

    #[tokio::test]
    async fn a_computer_that_floods_loses_only_its_own_connections() {
        let mut seats = ConnectionLimiter::new(40);
        let browser = open(&mut seats, 1).await;
        for _ in 0..100 {
            open(&mut seats, 2).await;
        }
        let newcomer = open(&mut seats, 3).await;
        assert!(!browser.is_closed() && !newcomer.is_closed());
        assert_eq!(seats.taken.len(), 40);
    }

    #[tokio::test]
    async fn a_connection_in_use_outlasts_a_flood_through_the_same_proxy_or_from_many_addresses() {
        for step in [0, 1] {
            let mut seats = ConnectionLimiter::new(40);
            let browser = [open(&mut seats, 1).await, open(&mut seats, 1).await];
            for nth in 1..100 {
                open(&mut seats, 1 + nth * step).await;
                assert!(browser.iter().all(|requests| requests.send(Instant::now()).is_ok()), "{step} {nth}");
            }
        }
    }
}
