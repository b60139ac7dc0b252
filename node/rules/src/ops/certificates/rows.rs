//! Rows of certificates.
//!
//! ```text
//! 1e                LeaseClock
//! 1f serial         CertificateRow
//! ```

use crate::base::digest;
use crate::base::id::ActorId;
use crate::base::time::ClusterTime;
use crate::base::view::View;
use crate::model::row::{ViewResult, prefix, read, read_all, row_keys};
use minicbor::{Decode, Encode};

/// A lease ends this many lease days after the last use: longer than any holiday or repair.
pub const LEASE_DAYS: u32 = 90;
/// Allows for 50 units with 20 computers each, replaced ten times.
pub(super) const CERTIFICATES_MAX: usize = 10_000;
const DAYS_PER_ENTRY_MAX: u32 = 31;
const DAY_MS: i64 = 86_400_000;

/// How a certificate can end, other than by revocation.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Encode, Decode)]
#[cbor(index_only)]
pub enum Lease {
    /// The certificate is not leased: it ends on its expiry date, and works without a row.
    #[n(0)]
    None,
    /// The lease lapses if the certificate is not used. An operator can admit the certificate again.
    #[n(1)]
    Program,
    /// The lease lapses for good if the certificate is not used, because a node that replays the log must never refuse the
    /// current leader.
    #[n(2)]
    Node,
    /// The lease never lapses: an operator who was idle for a year must still get in after a disaster.
    #[n(3)]
    Operator,
}

/// The fields of a certificate that the rules need.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct Certificate {
    /// Lowercase hexadecimal digits.
    #[n(0)]
    pub serial: String,
    /// The SPIFFE URI, which holds no personal data.
    #[n(1)]
    pub identity: String,
    #[n(2)]
    pub not_after: ClusterTime,
    #[n(3)]
    pub lease: Lease,
}

/// A certificate that the cluster knows.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct CertificateRow {
    #[n(0)]
    pub certificate: Certificate,
    /// The lease day on which the certificate was admitted or last used.
    #[n(1)]
    pub used_day: u32,
    /// Set once, never cleared.
    #[n(2)]
    pub revoked_at: Option<ClusterTime>,
    /// The operator who admitted the certificate, and so probably has its key. Set from format level 7 on.
    #[n(3)]
    pub admitted_by: Option<ActorId>,
}

/// Whether nodes accept a certificate that has not expired.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum CertificateValidity {
    Valid,
    Lapsed,
    Revoked,
}

impl CertificateRow {
    /// Derives the holder's actor id, as `docs/formats.md` defines it.
    #[must_use]
    pub fn actor(&self) -> ActorId {
        let digest = digest::of_bytes(&[b"plantao actor", self.certificate.identity.as_bytes()].concat());
        ActorId::from_bytes(*digest.first_chunk().expect("a digest has 32 bytes"))
    }

    /// Returns the lease days until the certificate lapses if it is not used, or `None` if it never lapses.
    #[must_use]
    pub fn days_left(&self, clock: &LeaseClock) -> Option<u32> {
        matches!(self.certificate.lease, Lease::Program | Lease::Node)
            .then(|| self.used_day.saturating_add(LEASE_DAYS).saturating_sub(clock.day))
    }

    #[must_use]
    pub fn validity(&self, clock: &LeaseClock) -> CertificateValidity {
        match (self.revoked_at, self.days_left(clock)) {
            (Some(_), _) => CertificateValidity::Revoked,
            (None, Some(0)) => CertificateValidity::Lapsed,
            (None, _) => CertificateValidity::Valid,
        }
    }

    /// Whether the certificate can never become valid again.
    #[must_use]
    pub fn is_permanently_invalid(&self, clock: &LeaseClock) -> bool {
        match self.validity(clock) {
            CertificateValidity::Valid => false,
            CertificateValidity::Lapsed => self.certificate.lease == Lease::Node,
            CertificateValidity::Revoked => true,
        }
    }
}

/// The count of lease days.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, Encode, Decode)]
pub struct LeaseClock {
    /// The current lease day.
    #[n(0)]
    pub day: u32,
    /// When the current lease day began. `None` before the first certificate.
    #[n(1)]
    pub since: Option<ClusterTime>,
    /// Grows with each change of a certificate's row, so that nodes watch one row instead of all.
    #[n(2)]
    pub revision: u64,
}

impl LeaseClock {
    /// Returns the clock after a certificate change at `now`.
    #[must_use]
    pub fn advanced_to(self, now: ClusterTime) -> Self {
        let days = self.since.map_or(0, |since| now.millis().saturating_sub(since.millis()).max(0) / DAY_MS);
        let days = u32::try_from(days).unwrap_or(u32::MAX).min(DAYS_PER_ENTRY_MAX);
        let since = self.since.filter(|_| days == 0).or(Some(now));
        Self { day: self.day.saturating_add(days), since, revision: self.revision.saturating_add(1) }
    }
}

row_keys! {
    pub(super) fn lease_clock_row_key() = LEASE_CLOCK;
    pub fn certificate_key(serial: &str) = CERTIFICATE;
}

pub fn lease_clock(view: &dyn View) -> ViewResult<LeaseClock> {
    Ok(read(view, &lease_clock_row_key())?.unwrap_or_default())
}

pub fn certificate(view: &dyn View, serial: &str) -> ViewResult<Option<CertificateRow>> {
    read(view, &certificate_key(serial))
}

/// All certificates, by serial number.
pub fn certificates(view: &dyn View) -> ViewResult<Vec<CertificateRow>> {
    read_all(view, prefix::CERTIFICATE, CERTIFICATES_MAX)
}
