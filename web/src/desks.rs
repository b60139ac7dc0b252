//! Who is at which browser right now. A browser keeps the sessions of several people, and none of them opens a page by itself:
//! a password turns one into a desk, which lives in this process until it is idle.

use std::collections::HashMap;
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

const DESKS_MAX: usize = 2_000;

#[derive(Clone)]
pub(crate) struct Desk {
    pub(crate) token: String,
    /// The short name that the person chose last.
    pub(crate) unit: String,
    used: Instant,
}

pub(crate) struct Desks {
    idle: Duration,
    by_ticket: Mutex<HashMap<String, Desk>>,
}

impl Desks {
    pub(crate) fn new(idle: Duration) -> Self {
        Self { idle, by_ticket: Mutex::default() }
    }

    pub(crate) fn open(&self, ticket: String, token: String) {
        let mut all = self.all();
        let oldest = all.values().map(|desk| desk.used).min().filter(|_| all.len() >= DESKS_MAX);
        all.retain(|_, desk| desk.token != token && desk.used.elapsed() < self.idle && Some(desk.used) != oldest);
        all.insert(ticket, Desk { token, unit: String::new(), used: Instant::now() });
    }

    pub(crate) fn get(&self, ticket: &str) -> Option<Desk> {
        self.all().get(ticket).filter(|desk| desk.used.elapsed() < self.idle).cloned()
    }

    pub(crate) fn touch(&self, ticket: &str, unit: &str) {
        if let Some(desk) = self.all().get_mut(ticket) {
            (desk.used, desk.unit) = (Instant::now(), unit.to_owned());
        }
    }

    pub(crate) fn close(&self, ticket: &str) -> Option<Desk> {
        self.all().remove(ticket)
    }

    fn all(&self) -> MutexGuard<'_, HashMap<String, Desk>> {
        self.by_ticket.lock().unwrap_or_else(PoisonError::into_inner)
    }
}
