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
pub(super) enum DiskCallBehavior {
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
    pub(super) failing_call: Option<(CallKind, u64)>,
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
    /// Calls that met a fault since the last [`Self::clear_faults`].
    affected_calls: u64,
    heal_count: u64,
}

impl DiskFaults {
    /// Ends every fault, and returns how many calls met one. The sync latency stays, because it is not a fault.
    pub(super) fn clear_faults(&mut self) -> u64 {
        let sync_ms = self.sync_ms;
        let heal_count = self.heal_count + 1;
        let affected_calls = self.affected_calls;
        *self = Self { sync_ms, heal_count, ..Self::default() };
        affected_calls
    }

    /// Returns a counter that grows with each [`Self::clear_faults`].
    pub(super) const fn heal_count(&self) -> u64 {
        self.heal_count
    }

    /// Calls that met a fault since the last [`Self::clear_faults`].
    pub(super) const fn affected_calls(&self) -> u64 {
        self.affected_calls
    }

    /// Returns the longest time that `call` stalls, if a stall applies to it.
    pub(super) fn begin_stall(&mut self, call: CallKind) -> Option<Duration> {
        let (duration, syncs_only) = self.stall?;
        (!syncs_only || call == CallKind::Sync).then(|| {
            self.affected_calls += 1;
            duration
        })
    }

    /// Returns the minimum and maximum latency of `call` on the healthy disk, in milliseconds.
    pub(super) fn latency_range_ms(&self, call: CallKind) -> Option<(u64, u64)> {
        self.sync_ms.filter(|_| call == CallKind::Sync)
    }

    /// Decides whether a call that writes `size` bytes fails, misbehaves or runs normally.
    pub(super) fn decide_and_count_fault(&mut self, call: CallKind, size: u64) -> Result<DiskCallBehavior, Errno> {
        let effect = self.decide_call_effect(call, size);
        if effect != Ok(DiskCallBehavior::Normal) {
            self.affected_calls += 1;
        }
        effect
    }

    fn decide_call_effect(&mut self, call: CallKind, size: u64) -> Result<DiskCallBehavior, Errno> {
        if let Some((failing_kind, countdown)) = &mut self.failing_call
            && *failing_kind == call
        {
            *countdown = countdown.saturating_sub(1);
            if *countdown == 0 {
                self.failing_call = None;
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
            (CallKind::Read, _, Some(countdown)) => {
                *countdown = countdown.saturating_sub(1);
                if *countdown == 0 {
                    self.corrupt_read_in = None;
                    return Ok(DiskCallBehavior::CorruptRead);
                }
            }
            (CallKind::Sync, ..) if self.fakes_syncs => return Ok(DiskCallBehavior::FakeSync),
            _ => {}
        }
        Ok(DiskCallBehavior::Normal)
    }
}
