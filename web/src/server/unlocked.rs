//! Unlocked sessions. A browser stores the sessions of several people, and none opens a page by itself. A
//! password unlocks one session, which stays unlocked in this process until its idle timeout.

use std::collections::HashMap;
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

const SESSIONS_MAX: usize = 2_000;

#[derive(Clone)]
pub(crate) struct UnlockedSession {
    pub(crate) token: String,
    /// The short name of the unit that the person chose last.
    pub(crate) unit: String,
    pub(crate) last_used: Instant,
    /// Identifies the browser and the gateway for which this sign-in has been reported to the node.
    pub(crate) reported_for: Option<[u8; 32]>,
}

pub(crate) struct UnlockedSessions {
    idle: Duration,
    all: Mutex<SessionTable>,
}

#[derive(Default)]
struct SessionTable {
    by_ticket: HashMap<String, UnlockedSession>,
    /// The tickets of sessions that were locked while a gateway token for them may still be valid.
    locked: HashMap<String, Instant>,
}

impl UnlockedSessions {
    pub(crate) fn new(idle: Duration) -> Self {
        Self { idle, all: Mutex::default() }
    }

    pub(crate) fn unlock(&self, ticket: String, token: String) {
        let mut all = self.lock_table();
        let others = Vec::from_iter(all.by_ticket.extract_if(|_, session| session.token == token));
        others.into_iter().for_each(|(other, _)| all.record_locked_ticket(other));
        all.insert(
            ticket,
            UnlockedSession { token, unit: String::new(), last_used: Instant::now(), reported_for: None },
            self.idle,
        );
    }

    /// Accepts an unlocked session that a gateway token has brought from another unit's web app, unless the session was locked
    /// here.
    pub(crate) fn adopt_from_gateway(&self, ticket: &str, session: UnlockedSession) {
        let mut all = self.lock_table();
        let is_newer = all.by_ticket.get(ticket).is_none_or(|known| known.last_used < session.last_used);
        if is_newer && !all.locked.contains_key(ticket) {
            all.insert(ticket.to_owned(), session, self.idle);
        }
    }

    pub(crate) fn get(&self, ticket: &str) -> Option<UnlockedSession> {
        self.lock_table().by_ticket.get(ticket).filter(|session| session.last_used.elapsed() < self.idle).cloned()
    }

    pub(crate) fn touch(&self, ticket: &str, unit: &str) {
        if let Some(session) = self.lock_table().by_ticket.get_mut(ticket) {
            (session.last_used, session.unit) = (Instant::now(), unit.to_owned());
        }
    }

    pub(crate) fn set_reported_for(&self, ticket: &str, reported_for: Option<[u8; 32]>) {
        if let Some(session) = self.lock_table().by_ticket.get_mut(ticket) {
            session.reported_for = reported_for;
        }
    }

    pub(crate) fn lock(&self, ticket: &str) -> Option<UnlockedSession> {
        let mut all = self.lock_table();
        let (ticket, session) = all.by_ticket.remove_entry(ticket)?;
        all.record_locked_ticket(ticket);
        Some(session)
    }

    fn lock_table(&self) -> MutexGuard<'_, SessionTable> {
        self.all.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl SessionTable {
    fn insert(&mut self, ticket: String, session: UnlockedSession, idle: Duration) {
        let is_full = self.by_ticket.len() >= SESSIONS_MAX;
        let oldest = self.by_ticket.values().map(|session| session.last_used).min().filter(|_| is_full);
        self.by_ticket.retain(|_, session| session.last_used.elapsed() < idle && Some(session.last_used) != oldest);
        self.by_ticket.insert(ticket, session);
    }

    /// Each locked ticket took a sign-in, so the rate limit on passwords bounds this map.
    fn record_locked_ticket(&mut self, ticket: String) {
        self.locked.retain(|_, at| at.elapsed() < 2 * TOKEN_LIFETIME);
        self.locked.insert(ticket, Instant::now());
    }
}

/// Each heartbeat brings a new gateway token, so a gateway token only has to outlast a switch to or from the gateway.
pub(crate) const TOKEN_LIFETIME: Duration = Duration::from_secs(120);

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    #[test]
    fn gateway_token_in_flight_does_not_unlock_a_locked_session() {
        let [here, there] = [(); 2].map(|()| UnlockedSessions::new(Duration::from_secs(60)));
        there.unlock("ticket".to_owned(), "token".to_owned());
        here.adopt_from_gateway("ticket", there.get("ticket").unwrap());
        assert_eq!(here.lock("ticket").unwrap().token, "token");
        here.adopt_from_gateway("ticket", there.get("ticket").unwrap());
        assert!(here.get("ticket").is_none());
    }
}
