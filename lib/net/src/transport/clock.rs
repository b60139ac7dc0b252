//! Recognises certificates that were refused because of a wrong clock. Usually the certificate is fine, and a computer
//! with an empty clock battery has the wrong year.

use crate::time::format_rfc3339;
use plantao_text::text;
use rustls::pki_types::UnixTime;
use rustls::{AlertDescription, CertificateError, Error as TlsError};
use std::error::Error;
use std::io;
use std::time::SystemTime;

/// A conflict between a certificate's validity period and a clock. All times are Unix seconds.
#[derive(Clone, Copy, PartialEq, Eq, Debug, thiserror::Error)]
pub enum ClockFault {
    /// By this computer's clock the other side's certificate is not valid yet.
    #[error("{}", text!("client-certificate-of-other-side-valid",
        not_before = format_time(*not_before), now = format_time(*now)))]
    NotYetValid {
        /// The start of the certificate's validity period.
        not_before: i64,
        /// This computer's clock.
        now: i64,
    },
    /// By this computer's clock the other side's certificate has expired.
    #[error("{}", text!("client-certificate-of-other-side-expired",
        not_after = format_time(*not_after), now = format_time(*now)))]
    Expired {
        /// The end of the certificate's validity period.
        not_after: i64,
        /// This computer's clock.
        now: i64,
    },
    /// By its own clock the other side refuses this program's certificate, which is valid here.
    #[error("{}", text!("client-other-side-says-certificate-used", now = format_time(*now)))]
    RefusedByPeer {
        /// This computer's clock.
        now: i64,
    },
}

/// Formats a Unix time for messages.
pub(super) fn format_time(seconds: i64) -> String {
    format_rfc3339(seconds.saturating_mul(1_000)).unwrap_or_else(|| format!("Unix second {seconds}"))
}

impl ClockFault {
    /// Returns the clock fault that caused a TLS error, if there is one.
    pub fn from_tls_error(error: &(dyn Error + 'static)) -> Option<Self> {
        // `io::Error` leaves its inner error out of the chain of sources.
        let inner = error.downcast_ref::<io::Error>().and_then(io::Error::get_ref);
        let tls = inner.map_or_else(|| error.downcast_ref::<TlsError>(), |inner| inner.downcast_ref::<TlsError>())?;
        let seconds = |time: &UnixTime| i64::try_from(time.as_secs()).unwrap_or(i64::MAX);
        match tls {
            TlsError::InvalidCertificate(CertificateError::NotValidYetContext { time, not_before }) => {
                Some(Self::NotYetValid { not_before: seconds(not_before), now: seconds(time) })
            }
            TlsError::InvalidCertificate(CertificateError::ExpiredContext { time, not_after }) => {
                Some(Self::Expired { not_after: seconds(not_after), now: seconds(time) })
            }
            TlsError::AlertReceived(AlertDescription::CertificateExpired) => {
                Some(Self::RefusedByPeer { now: super::unix_seconds(SystemTime::now()) })
            }
            _ => None,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::time::Duration;

    #[test]
    fn certificate_error_reports_the_clock_and_both_times() {
        let at = |seconds| UnixTime::since_unix_epoch(Duration::from_secs(seconds));
        let refused = |error: CertificateError| {
            let error = io::Error::new(io::ErrorKind::InvalidData, TlsError::InvalidCertificate(error));
            ClockFault::from_tls_error(&error).map(|fault| fault.to_string()).unwrap_or_default()
        };
        let early =
            refused(CertificateError::NotValidYetContext { time: at(946_684_800), not_before: at(1_795_435_200) });
        for part in ["2000-01-01T00:00:00Z", "2026-11-23T12:00:00Z", "valid"] {
            assert!(early.contains(part), "{early}");
        }
        let late = refused(CertificateError::ExpiredContext { time: at(1_795_435_200), not_after: at(946_684_800) });
        assert!(late.contains("not_after: 2000-01-01T00:00:00Z"), "{late}");
        assert_eq!(refused(CertificateError::UnknownIssuer), "");
        let theirs = ClockFault::from_tls_error(&TlsError::AlertReceived(AlertDescription::CertificateExpired));
        assert!(matches!(theirs, Some(ClockFault::RefusedByPeer { .. })));
        assert_eq!(ClockFault::from_tls_error(&io::Error::other("cut")), None);
    }
}
