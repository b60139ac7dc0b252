//! A lower bound for the current time, for a computer whose clock battery is dead.

use rustls::pki_types::UnixTime;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::{Instant, SystemTime, UNIX_EPOCH};

/// The last time that a majority confirmed, plus the running time since. Certificates are judged by the later of this
/// and the clock. Clones share their state.
#[derive(Clone, Default, Debug)]
pub struct TimeFloor {
    last_set: Arc<Mutex<Option<(SystemTime, Instant)>>>,
}

impl TimeFloor {
    /// Sets the floor to `now`. The floor may go down, so that clocks that were once ahead do not expire certificates for good.
    pub fn set(&self, now: Option<SystemTime>) {
        *self.last_set.lock().unwrap_or_else(PoisonError::into_inner) = now.map(|now| (now, Instant::now()));
    }

    /// Returns the current floor, or `None` if no time was confirmed.
    pub fn get(&self) -> Option<SystemTime> {
        let (time, at) = (*self.last_set.lock().unwrap_or_else(PoisonError::into_inner))?;
        time.checked_add(at.elapsed())
    }

    /// Returns the later of `clock` and the floor.
    pub fn raise_to_floor(&self, clock: SystemTime) -> SystemTime {
        self.get().map_or(clock, |floor| floor.max(clock))
    }

    /// Like `raise_to_floor`, for the time type of rustls.
    pub fn raise_unix_to_floor(&self, clock: UnixTime) -> UnixTime {
        let floor = self.get().and_then(|floor| floor.duration_since(UNIX_EPOCH).ok());
        floor.map(UnixTime::since_unix_epoch).map_or(clock, |floor| floor.max(clock))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::time::Duration;

    #[test]
    fn time_is_the_later_of_clock_and_floor_and_the_floor_may_drop() {
        let (floor, day) = (TimeFloor::default(), |day: u64| UNIX_EPOCH + Duration::from_secs(day * 86_400));
        assert_eq!(floor.raise_to_floor(day(5)), day(5));
        floor.set(Some(day(400)));
        assert!((day(400)..day(401)).contains(&floor.raise_to_floor(day(5))));
        assert_eq!(floor.raise_unix_to_floor(UnixTime::since_unix_epoch(Duration::ZERO)).as_secs() / 86_400, 400);
        assert_eq!(floor.raise_to_floor(day(500)), day(500));
        floor.set(Some(day(4)));
        assert_eq!(floor.raise_to_floor(day(5)), day(5));
    }
}
