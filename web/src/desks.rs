//! Unlocked sessions. A browser stores the sessions of several people, and none opens a page by itself. A
//! password unlocks one session, which stays unlocked in this process until its idle timeout.

use crate::door::PASS_LIFE;
use std::collections::HashMap;
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

const DESKS_MAX: usize = 2_000;

#[derive(Clone)]
pub(crate) struct Desk {
    pub(crate) token: String,
    /// The short name of the unit that the person chose last.
    pub(crate) unit: String,
    pub(crate) used: Instant,
    /// Identifies the browser and the gateway for which this sign-in has been reported to the node.
    pub(crate) noted: Option<[u8; 32]>,
}

pub(crate) struct Desks {
    idle: Duration,
    all: Mutex<All>,
}

#[derive(Default)]
struct All {
    by_ticket: HashMap<String, Desk>,
    /// The tickets of sessions that were locked while a gateway token for them may still be valid.
    closed: HashMap<String, Instant>,
}

impl Desks {
    pub(crate) fn new(idle: Duration) -> Self {
        Self { idle, all: Mutex::default() }
    }

    pub(crate) fn open(&self, ticket: String, token: String) {
        let mut all = self.all();
        let others = Vec::from_iter(all.by_ticket.extract_if(|_, desk| desk.token == token));
        others.into_iter().for_each(|(other, _)| all.remember_closed(other));
        all.insert(ticket, Desk { token, unit: String::new(), used: Instant::now(), noted: None }, self.idle);
    }

    /// Accepts an unlocked session that a gateway token has brought from another unit's web app, unless the session was locked
    /// here.
    pub(crate) fn adopt(&self, ticket: &str, brought: Desk) {
        let mut all = self.all();
        let is_newer = all.by_ticket.get(ticket).is_none_or(|known| known.used < brought.used);
        if is_newer && !all.closed.contains_key(ticket) {
            all.insert(ticket.to_owned(), brought, self.idle);
        }
    }

    pub(crate) fn get(&self, ticket: &str) -> Option<Desk> {
        self.all().by_ticket.get(ticket).filter(|desk| desk.used.elapsed() < self.idle).cloned()
    }

    pub(crate) fn touch(&self, ticket: &str, unit: &str) {
        if let Some(desk) = self.all().by_ticket.get_mut(ticket) {
            (desk.used, desk.unit) = (Instant::now(), unit.to_owned());
        }
    }

    pub(crate) fn set_noted(&self, ticket: &str, noted: Option<[u8; 32]>) {
        if let Some(desk) = self.all().by_ticket.get_mut(ticket) {
            desk.noted = noted;
        }
    }

    pub(crate) fn close(&self, ticket: &str) -> Option<Desk> {
        let mut all = self.all();
        let (ticket, desk) = all.by_ticket.remove_entry(ticket)?;
        all.remember_closed(ticket);
        Some(desk)
    }

    fn all(&self) -> MutexGuard<'_, All> {
        self.all.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl All {
    fn insert(&mut self, ticket: String, desk: Desk, idle: Duration) {
        let is_full = self.by_ticket.len() >= DESKS_MAX;
        let oldest = self.by_ticket.values().map(|desk| desk.used).min().filter(|_| is_full);
        self.by_ticket.retain(|_, desk| desk.used.elapsed() < idle && Some(desk.used) != oldest);
        self.by_ticket.insert(ticket, desk);
    }

    /// Each locked ticket took a sign-in, so the rate limit on passwords bounds this map.
    fn remember_closed(&mut self, ticket: String) {
        self.closed.retain(|_, at| at.elapsed() < 2 * PASS_LIFE);
        self.closed.insert(ticket, Instant::now());
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    #[test]
    fn pass_in_flight_does_not_unlock_a_locked_session() {
        let [here, there] = [(); 2].map(|()| Desks::new(Duration::from_secs(60)));
        there.open("ticket".to_owned(), "token".to_owned());
        here.adopt("ticket", there.get("ticket").unwrap());
        assert_eq!(here.close("ticket").unwrap().token, "token");
        here.adopt("ticket", there.get("ticket").unwrap());
        assert!(here.get("ticket").is_none());
    }
}
