//! Converts certificate leases between protobuf messages and the rules' types.

use crate::certificates::leases::lease_of;
use plantao_node_clinic::grpc::convert::parse_time;
use plantao_node_clinic::pipeline::Error;
use plantao_node_rules::ops::certificates::{AdmitCertificate, Certificate, Lease, RevokeCertificates};
use plantao_node_rules::{ClusterTime, Command, View, rows};
use plantao_proto::admin::v1;
use plantao_text::Phrase;

pub(super) fn admit_certificate_command(request: &v1::AdmitCertificateRequest) -> Result<Command, Error> {
    let certificate = parse_certificate(&request.certificate.clone().unwrap_or_default())?;
    Ok(Command::AdmitCertificate(AdmitCertificate(certificate)))
}

pub(super) fn revoke_certificates_command(request: &v1::RevokeCertificatesRequest) -> Result<Command, Error> {
    let certificates = request.certificates.iter().map(parse_certificate).collect::<Result<_, _>>()?;
    Ok(Command::RevokeCertificates(RevokeCertificates(certificates)))
}

fn parse_certificate(wire: &v1::Certificate) -> Result<Certificate, Error> {
    let identity =
        wire.identity.parse().map_err(|_| Error::Invalid { field: "identity", why: Phrase("service-not-identity") })?;
    Ok(Certificate {
        serial: wire.serial.clone(),
        identity: wire.identity.clone(),
        not_after: parse_time("not_after_ms", wire.not_after_ms)?,
        lease: if wire.leased { lease_of(&identity) } else { Lease::None },
    })
}

pub(super) fn known_certificates(view: &dyn View) -> Result<Vec<v1::KnownCertificate>, Error> {
    let clock = rows::lease_clock(view)?;
    let all = rows::certificates(view)?.into_iter().map(|row| v1::KnownCertificate {
        admitted_by: row.admitted_by.map(|id| id.as_bytes().to_vec()).unwrap_or_default().into(),
        lease_days_left: row.days_left(&clock),
        revoked_ms: row.revoked_at.map(ClusterTime::millis),
        certificate: Some(v1::Certificate {
            serial: row.certificate.serial,
            identity: row.certificate.identity,
            not_after_ms: row.certificate.not_after.millis(),
            leased: row.certificate.lease != Lease::None,
        }),
    });
    Ok(all.collect())
}
