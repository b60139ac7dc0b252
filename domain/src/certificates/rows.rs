//! Rows of certificates.
//!
//! ```text
//! 1e                LeaseClock
//! 1f serial         CertificateRow
//! ```

use crate::digest;
use crate::id::ActorId;
use crate::row::{KeyRange, all, key, prefix, read};
use crate::time::ClusterTime;
use crate::view::{Order, View, ViewFault};
use minicbor::{Decode, Encode};

/// A lease ends this many lease days after the last use: longer than any holiday or repair.
pub const LEASE_DAYS: u32 = 90;
/// Fifty units with twenty computers each, replaced ten times.
pub(super) const CERTIFICATES_MAX: usize = 10_000;
const DAYS_AT_ONCE_MAX: u32 = 31;
const DAY_MS: i64 = 86_400_000;

/// What ends a certificate, besides a revocation.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Encode, Decode)]
#[cbor(index_only)]
pub enum Lease {
    /// Its own end date. It works without a row.
    #[n(0)]
    None,
    /// Lack of use. An operator can admit it again.
    #[n(1)]
    Program,
    /// Lack of use, for good: a node that replays the log must never refuse today's leader.
    #[n(2)]
    Node,
    /// Nothing. An operator who had nothing to do for a year must get in when a unit burns.
    #[n(3)]
    Operator,
}

/// What a certificate says.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct Certificate {
    /// Lowercase hexadecimal digits.
    #[n(0)]
    pub serial: String,
    /// The SPIFFE URI, which holds no personal data.
    #[n(1)]
    pub identity: String,
    /// Its own end date.
    #[n(2)]
    pub not_after: ClusterTime,
    /// What ends it earlier.
    #[n(3)]
    pub lease: Lease,
}

/// A certificate that the network knows.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct CertificateRow {
    /// What it says.
    #[n(0)]
    pub certificate: Certificate,
    /// The lease day of its admission or last use.
    #[n(1)]
    pub used_day: u32,
    /// Set once, never cleared.
    #[n(2)]
    pub revoked_at: Option<ClusterTime>,
    /// The operator who brought it into the network, and so probably has its key; from format level 7 on.
    #[n(3)]
    pub admitted_by: Option<ActorId>,
}

/// Whether nodes accept a certificate that has not expired.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
#[expect(missing_docs, reason = "the module's diagram says it")]
pub enum Validity {
    Valid,
    Lapsed,
    Revoked,
}

impl CertificateRow {
    /// The actor of its holder, as `docs/formats.md` defines it.
    #[must_use]
    pub fn actor(&self) -> ActorId {
        let digest = digest::of_bytes(&[b"plantao actor", self.certificate.identity.as_bytes()].concat());
        ActorId::from_bytes(*digest.first_chunk().expect("a digest has 32 bytes"))
    }

    /// Lease days until it lapses without use; `None` if it never does.
    #[must_use]
    pub fn days_left(&self, clock: &LeaseClock) -> Option<u32> {
        matches!(self.certificate.lease, Lease::Program | Lease::Node)
            .then(|| self.used_day.saturating_add(LEASE_DAYS).saturating_sub(clock.day))
    }

    /// Its validity on the clock's day.
    #[must_use]
    pub fn validity(&self, clock: &LeaseClock) -> Validity {
        match (self.revoked_at, self.days_left(clock)) {
            (Some(_), _) => Validity::Revoked,
            (None, Some(0)) => Validity::Lapsed,
            (None, _) => Validity::Valid,
        }
    }

    /// Whether nothing can make it valid again.
    #[must_use]
    pub fn has_ended(&self, clock: &LeaseClock) -> bool {
        match self.validity(clock) {
            Validity::Valid => false,
            Validity::Lapsed => self.certificate.lease == Lease::Node,
            Validity::Revoked => true,
        }
    }
}

/// The count of lease days.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, Encode, Decode)]
pub struct LeaseClock {
    /// Today.
    #[n(0)]
    pub day: u32,
    /// When today began; `None` before the first certificate.
    #[n(1)]
    pub since: Option<ClusterTime>,
    /// Grows with each change of a certificate's row, so that nodes watch one row instead of all.
    #[n(2)]
    pub revision: u64,
}

impl LeaseClock {
    /// The clock after a change at `now`.
    #[must_use]
    pub fn advanced(self, now: ClusterTime) -> Self {
        let days = self.since.map_or(0, |since| now.millis().saturating_sub(since.millis()).max(0) / DAY_MS);
        let days = u32::try_from(days).unwrap_or(u32::MAX).min(DAYS_AT_ONCE_MAX);
        let since = self.since.filter(|_| days == 0).or(Some(now));
        Self { day: self.day.saturating_add(days), since, revision: self.revision.saturating_add(1) }
    }
}

pub(super) fn lease_clock_key() -> Vec<u8> {
    key(prefix::LEASE_CLOCK, &[])
}

/// The count of lease days.
pub fn lease_clock(view: &dyn View) -> Result<LeaseClock, ViewFault> {
    Ok(read(view, &lease_clock_key())?.unwrap_or_default())
}

/// Key of a certificate's row.
#[must_use]
pub fn certificate_key(serial: &str) -> Vec<u8> {
    key(prefix::CERTIFICATE, &[serial.as_bytes()])
}

/// One certificate.
pub fn certificate(view: &dyn View, serial: &str) -> Result<Option<CertificateRow>, ViewFault> {
    read(view, &certificate_key(serial))
}

/// All certificates, by serial number.
pub fn certificates(view: &dyn View) -> Result<Vec<CertificateRow>, ViewFault> {
    let range = KeyRange::with_start(key(prefix::CERTIFICATE, &[]));
    all(view, range, Order::Ascending, CERTIFICATES_MAX)
}
