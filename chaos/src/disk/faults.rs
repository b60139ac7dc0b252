//! The faults that a disk injects, decided for each call.

use rustix::io::Errno;
use std::time::Duration;

/// The kinds of file system call that a fault can target.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum Call {
    Read,
    Write,
    Sync,
    /// A change of metadata: names, lengths or permissions.
    Name,
    /// A read of metadata: names, lengths or permissions.
    Look,
}

/// The treatment of a call that does not fail.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum Verdict {
    /// The call runs normally.
    Do,
    /// The read returns data with one flipped bit.
    Spoil,
    /// The sync does nothing and reports success.
    Lie,
}

/// The faults that are currently active.
#[derive(Debug, Default)]
pub(super) struct Faults {
    /// A kind of call, and a countdown to the call of that kind that fails.
    pub(super) fail: Option<(Call, u64)>,
    /// A countdown to the read that returns a flipped bit.
    pub(super) spoil: Option<u64>,
    /// Bytes that may still be written.
    pub(super) room: Option<u64>,
    /// How long a call stalls, and whether only syncs stall.
    pub(super) stall: Option<(Duration, bool)>,
    pub(super) lies: bool,
    pub(super) is_read_only: bool,
    /// The minimum and maximum latency of a sync on the healthy disk, in milliseconds.
    pub(super) sync_ms: Option<(u64, u64)>,
    /// Calls that met a fault since the last [`Self::heal`].
    fired: u64,
    epoch: u64,
}

impl Faults {
    /// Ends every fault, and returns how many calls met one. The sync latency stays, because it is not a fault.
    pub(super) fn heal(&mut self) -> u64 {
        let (sync_ms, epoch, fired) = (self.sync_ms, self.epoch + 1, self.fired);
        *self = Self { sync_ms, epoch, ..Self::default() };
        fired
    }

    /// Returns a counter that grows with each [`Self::heal`].
    pub(super) const fn epoch(&self) -> u64 {
        self.epoch
    }

    /// Calls that met a fault since the last [`Self::heal`].
    pub(super) const fn fired(&self) -> u64 {
        self.fired
    }

    /// Returns the longest time that `call` stalls, if a stall applies to it.
    pub(super) fn stall(&mut self, call: Call) -> Option<Duration> {
        let (most, syncs_only) = self.stall?;
        (!syncs_only || call == Call::Sync).then(|| {
            self.fired += 1;
            most
        })
    }

    /// Returns the minimum and maximum latency of `call` on the healthy disk, in milliseconds.
    pub(super) fn latency(&self, call: Call) -> Option<(u64, u64)> {
        self.sync_ms.filter(|_| call == Call::Sync)
    }

    /// Decides whether a call that writes `size` bytes fails, misbehaves or runs normally.
    pub(super) fn judge(&mut self, call: Call, size: u64) -> Result<Verdict, Errno> {
        let judged = self.decide(call, size);
        if judged != Ok(Verdict::Do) {
            self.fired += 1;
        }
        judged
    }

    fn decide(&mut self, call: Call, size: u64) -> Result<Verdict, Errno> {
        if let Some((of, left)) = &mut self.fail
            && *of == call
        {
            *left = left.saturating_sub(1);
            if *left == 0 {
                self.fail = None;
                return Err(Errno::IO);
            }
        }
        if self.is_read_only && matches!(call, Call::Write | Call::Name) {
            return Err(Errno::ROFS);
        }
        match (call, &mut self.room, &mut self.spoil) {
            (Call::Write, Some(room), _) => {
                *room = room.checked_sub(size).ok_or(Errno::NOSPC)?;
            }
            (Call::Name, Some(0), _) => return Err(Errno::NOSPC),
            (Call::Read, _, Some(left)) => {
                *left = left.saturating_sub(1);
                if *left == 0 {
                    self.spoil = None;
                    return Ok(Verdict::Spoil);
                }
            }
            (Call::Sync, ..) if self.lies => return Ok(Verdict::Lie),
            _ => {}
        }
        Ok(Verdict::Do)
    }
}
