//! The faults that a disk injects, decided for each call.

use rustix::io::Errno;
use std::time::Duration;

/// The kinds of file system call that a fault can target.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum CallKind {
    Read,
    Write,
    Sync,
    /// A change of metadata: names, lengths or permissions.
    ChangeMetadata,
    /// A read of metadata: names, lengths or permissions.
    ReadMetadata,
}

/// The treatment of a call that does not fail.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum CallEffect {
    /// The call runs normally.
    Normal,
    /// The read returns data with one flipped bit.
    CorruptRead,
    /// The sync does nothing and reports success.
    FakeSync,
}

/// The faults that are currently active.
#[derive(Debug, Default)]
pub(super) struct DiskFaults {
    /// A kind of call, and a countdown to the call of that kind that fails.
    pub(super) fail: Option<(CallKind, u64)>,
    /// A countdown to the read that returns a flipped bit.
    pub(super) corrupt_read_in: Option<u64>,
    /// Bytes that may still be written.
    pub(super) free_bytes: Option<u64>,
    /// How long a call stalls, and whether only syncs stall.
    pub(super) stall: Option<(Duration, bool)>,
    pub(super) fakes_syncs: bool,
    pub(super) is_read_only: bool,
    /// The minimum and maximum latency of a sync on the healthy disk, in milliseconds.
    pub(super) sync_ms: Option<(u64, u64)>,
    /// Calls that met a fault since the last [`Self::heal`].
    hits: u64,
    epoch: u64,
}

impl DiskFaults {
    /// Ends every fault, and returns how many calls met one. The sync latency stays, because it is not a fault.
    pub(super) fn heal(&mut self) -> u64 {
        let sync_ms = self.sync_ms;
        let epoch = self.epoch + 1;
        let hits = self.hits;
        *self = Self { sync_ms, epoch, ..Self::default() };
        hits
    }

    /// Returns a counter that grows with each [`Self::heal`].
    pub(super) const fn epoch(&self) -> u64 {
        self.epoch
    }

    /// Calls that met a fault since the last [`Self::heal`].
    pub(super) const fn hits(&self) -> u64 {
        self.hits
    }

    /// Returns the longest time that `call` stalls, if a stall applies to it.
    pub(super) fn begin_stall(&mut self, call: CallKind) -> Option<Duration> {
        let (most, syncs_only) = self.stall?;
        (!syncs_only || call == CallKind::Sync).then(|| {
            self.hits += 1;
            most
        })
    }

    /// Returns the minimum and maximum latency of `call` on the healthy disk, in milliseconds.
    pub(super) fn latency(&self, call: CallKind) -> Option<(u64, u64)> {
        self.sync_ms.filter(|_| call == CallKind::Sync)
    }

    /// Decides whether a call that writes `size` bytes fails, misbehaves or runs normally.
    pub(super) fn apply_to_call(&mut self, call: CallKind, size: u64) -> Result<CallEffect, Errno> {
        let judged = self.decide(call, size);
        if judged != Ok(CallEffect::Normal) {
            self.hits += 1;
        }
        judged
    }

    fn decide(&mut self, call: CallKind, size: u64) -> Result<CallEffect, Errno> {
        if let Some((of, left)) = &mut self.fail
            && *of == call
        {
            *left = left.saturating_sub(1);
            if *left == 0 {
                self.fail = None;
                return Err(Errno::IO);
            }
        }
        if self.is_read_only && matches!(call, CallKind::Write | CallKind::ChangeMetadata) {
            return Err(Errno::ROFS);
        }
        match (call, &mut self.free_bytes, &mut self.corrupt_read_in) {
            (CallKind::Write, Some(free_bytes), _) => {
                *free_bytes = free_bytes.checked_sub(size).ok_or(Errno::NOSPC)?;
            }
            (CallKind::ChangeMetadata, Some(0), _) => return Err(Errno::NOSPC),
            (CallKind::Read, _, Some(left)) => {
                *left = left.saturating_sub(1);
                if *left == 0 {
                    self.corrupt_read_in = None;
                    return Ok(CallEffect::CorruptRead);
                }
            }
            (CallKind::Sync, ..) if self.fakes_syncs => return Ok(CallEffect::FakeSync),
            _ => {}
        }
        Ok(CallEffect::Normal)
    }
}
