//! Admitting, extending and revoking certificates.

use super::rows::{self, CERTIFICATES_MAX, Certificate, CertificateRow, CertificateValidity, Lease, LeaseClock};
use crate::base::view::Changes;
use crate::model::audit_entry::{Action, Module, Object};
use crate::model::level::{LEVEL_7, level};
use crate::model::limits::{check_time_range, require};
use crate::model::outcome::{Field, Rejection};
use crate::model::row::{ViewResult, delete, put};
use crate::model::rule::{Effects, Rule, RuleContext, RuleResult, requires_right};
use minicbor::{Decode, Encode};

/// The most certificates in one command.
pub const BATCH_MAX: usize = 100;
/// RFC 5280 allows a serial number of 20 bytes, which is 40 hex digits.
const SERIAL_DIGITS_MAX: usize = 40;
const IDENTITY_BYTES_MAX: usize = 320;

/// Starts a certificate's lease, or restarts a lapsed lease.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct AdmitCertificate(#[n(0)] pub Certificate);

impl Rule for AdmitCertificate {
    requires_right!(Module::Keys, Action::Create, Object::Cluster);

    fn check_limits(&self) -> Result<(), Rejection> {
        check_certificates(std::slice::from_ref(&self.0))
    }

    fn decide(&self, context: &RuleContext<'_>) -> RuleResult {
        let mut table = CertificateTableEdit::open(context)?;
        let row = match rows::certificate(context.view, &self.0.serial)? {
            Some(row) if row.is_permanently_invalid(&table.before) => return Err(Rejection::CertificateEnded.into()),
            Some(row) => row,
            None => CertificateRow {
                admitted_by: (level(context.view)? >= LEVEL_7).then_some(context.actor.id),
                ..table.new_row(&self.0)?.ok_or(Rejection::TooManyCertificates)?
            },
        };
        table.put(&CertificateRow { used_day: table.clock.day, ..row });
        Ok(table.finish())
    }
}

/// Revokes certificates permanently, including ones that the cluster has not seen yet.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct RevokeCertificates(#[n(0)] pub Vec<Certificate>);

impl Rule for RevokeCertificates {
    requires_right!(Module::Keys, Action::Amend, Object::Cluster);

    fn check_limits(&self) -> Result<(), Rejection> {
        check_certificates(&self.0)
    }

    fn decide(&self, context: &RuleContext<'_>) -> RuleResult {
        let mut table = CertificateTableEdit::open(context)?;
        for certificate in &self.0 {
            let row = match rows::certificate(context.view, &certificate.serial)? {
                Some(row) => row,
                None => table.new_row(certificate)?.ok_or(Rejection::TooManyCertificates)?,
            };
            table.put(&CertificateRow { revoked_at: row.revoked_at.or(Some(context.now)), ..row });
        }
        Ok(table.finish())
    }
}

/// Extends the leases of those certificates that are still valid. It writes no audit entry, because each node sends it daily.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct NoteCertificateUse(#[n(0)] pub Vec<Certificate>);

impl Rule for NoteCertificateUse {
    requires_right!(Module::Cluster, Action::ChangeState, Object::Cluster);

    fn check_limits(&self) -> Result<(), Rejection> {
        check_certificates(&self.0)
    }

    fn decide(&self, context: &RuleContext<'_>) -> RuleResult {
        let mut table = CertificateTableEdit::open(context)?;
        for certificate in &self.0 {
            // The first node of a new or restored cluster has nobody to admit its certificate. No other node gets here without a
            // row.
            let is_own = certificate.identity.ends_with(&format!("/node/{}", context.via));
            let row = match rows::certificate(context.view, &certificate.serial)? {
                Some(row) => Some(row).filter(|row| row.validity(&table.before) == CertificateValidity::Valid),
                None if certificate.lease == Lease::None || is_own => table.new_row(certificate)?,
                None => None,
            };
            if let Some(row) = row {
                table.put(&CertificateRow { used_day: table.clock.day, ..row });
            }
        }
        Ok(Effects::unaudited(table.finish().changes))
    }
}

fn check_certificates(certificates: &[Certificate]) -> Result<(), Rejection> {
    require(certificates.len() <= BATCH_MAX, Field::Content)?;
    certificates.iter().try_for_each(|Certificate { serial, identity, not_after, .. }| {
        require((1..=SERIAL_DIGITS_MAX).contains(&serial.len()), Field::Id)?;
        require(serial.bytes().all(|digit| matches!(digit, b'0'..=b'9' | b'a'..=b'f')), Field::Id)?;
        require(identity.len() <= IDENTITY_BYTES_MAX && identity.bytes().all(|b| b.is_ascii_graphic()), Field::Slug)?;
        check_time_range(&[*not_after])
    })
}

/// Collects one command's changes to the certificate table.
struct CertificateTableEdit<'a> {
    context: &'a RuleContext<'a>,
    before: LeaseClock,
    clock: LeaseClock,
    added: usize,
    changes: Changes,
}

impl<'a> CertificateTableEdit<'a> {
    fn open(context: &'a RuleContext<'a>) -> ViewResult<Self> {
        let before = rows::lease_clock(context.view)?;
        Ok(Self { context, before, clock: before.advanced_to(context.now), added: 0, changes: Changes::new() })
    }

    /// Builds a new row, or returns `None` if the table is full. Expired certificates of the same identity are deleted, so that
    /// monthly renewals do not fill the table.
    fn new_row(&mut self, certificate: &Certificate) -> ViewResult<Option<CertificateRow>> {
        let all = rows::certificates(self.context.view)?;
        if all.len() + self.added >= CERTIFICATES_MAX {
            return Ok(None);
        }
        for old in all.iter().filter(|row| row.revoked_at.is_none()).map(|row| &row.certificate) {
            if old.identity == certificate.identity && old.lease == Lease::None && old.not_after < self.context.now {
                delete(&mut self.changes, rows::certificate_key(&old.serial));
            }
        }
        self.added += 1;
        let certificate = certificate.clone();
        Ok(Some(CertificateRow { certificate, used_day: self.clock.day, revoked_at: None, admitted_by: None }))
    }

    fn put(&mut self, row: &CertificateRow) {
        put(&mut self.changes, rows::certificate_key(&row.certificate.serial), row);
    }

    fn finish(mut self) -> Effects {
        put(&mut self.changes, rows::lease_clock_row_key(), &self.clock);
        Effects::changed(0, self.changes)
    }
}
