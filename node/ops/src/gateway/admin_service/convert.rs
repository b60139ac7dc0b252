//! Converts an operator's request to open the gateway, and the gateway's state for `status`.

use crate::gateway::{CertificateSource, FailoverProblem, FailoverReadiness, Gateway, OpenRequest};
use plantao_node_clinic::people::People;
use plantao_node_clinic::pipeline::Error;
use plantao_node_clinic::pipeline::board::accepted_risk_ids;
use plantao_node_rules::ops::gateway::GatewayPorts;
use plantao_proto::admin::v1;
use plantao_text::Phrase;

const NAME_BYTES_MAX: usize = 253;
const LABEL_BYTES_MAX: usize = 63;

pub(super) fn parse_open_request(request: v1::OpenDoorRequest) -> Result<OpenRequest, Error> {
    let name = request.name.trim_end_matches('.').to_ascii_lowercase();
    if !is_dns_name(&name) {
        return Err(Error::Invalid { field: "name", why: Phrase("service-needs-dns-name-such") });
    }
    let is_kept = request.certificate_pem.is_empty() && request.acme_directory.is_empty();
    let is_supplied = is_kept || !request.certificate_pem.is_empty();
    let port =
        |port: u32| u16::try_from(port).or(Err(Error::Invalid { field: "port", why: Phrase("service-at-most-65535") }));
    let challenge = if is_supplied { 0 } else { port(request.challenge_port)? };
    let ports = GatewayPorts { browsers: port(request.port)?, challenge, programs: port(request.programs_port)? };
    let others_differ = ports.challenge != ports.programs || ports.programs == 0;
    if [0, ports.challenge, ports.programs].contains(&ports.browsers)
        || !others_differ
        || (!is_supplied && challenge == 0)
    {
        return Err(Error::Invalid { field: "port", why: Phrase("service-must-differ-from-0") });
    }
    let source = if is_kept {
        CertificateSource::LastSupplied
    } else if is_supplied {
        CertificateSource::Supplied { certificate_pem: request.certificate_pem, key_pem: request.key_pem }
    } else if request.acme_directory.starts_with("https://") {
        CertificateSource::Acme {
            directory: request.acme_directory,
            roots_pem: request.acme_roots_pem,
            needs_caa: !request.without_caa,
        }
    } else {
        return Err(Error::Invalid { field: "acme_directory", why: Phrase("service-must-begin-with-https") });
    };
    Ok(OpenRequest { name, ports, source })
}

/// The name goes into an HTTP header and a script of the web app, so only DNS characters pass. An IP address has no CAA record.
fn is_dns_name(name: &str) -> bool {
    let is_label = |label: &str| {
        (1..=LABEL_BYTES_MAX).contains(&label.len())
            && label.bytes().all(|byte| byte.is_ascii_alphanumeric() || byte == b'-')
    };
    name.len() <= NAME_BYTES_MAX && name.split('.').all(is_label) && name.parse::<std::net::IpAddr>().is_err()
}

pub(crate) fn gateway_to_wire(gateway: &Gateway) -> Result<v1::Door, Error> {
    let unit = |unit: FailoverReadiness| v1::DoorUnit {
        node_name: unit.name,
        lack: unit.problem.map_or("", FailoverProblem::case_name).to_owned(),
        browsers: u32::try_from(unit.browsers).unwrap_or(u32::MAX),
    };
    let units = gateway.failover_readiness()?.into_iter().map(unit).collect();
    let is_accepted = accepted_risk_ids(gateway.requests()).contains("door-closed");
    let Some(row) = gateway.config_row()? else {
        return Ok(v1::Door { units, risk_accepted: is_accepted, ..Default::default() });
    };
    let account =
        People::new(gateway.requests()).decrypt_gateway_secrets(&row.secrets).ok().and_then(|secrets| secrets.account);
    let caa_record = (!row.caa_record.is_empty()).then(|| format!("{}. CAA {}", row.name, row.caa_record));
    Ok(v1::Door {
        open: row.is_open,
        challenge_port: row.ports.challenge.into(),
        without_caa: !row.account.is_empty() && !row.needs_caa,
        acme_directory: account.map(|account| account.directory).unwrap_or_default(),
        risk_accepted: is_accepted && !row.is_open,
        port: row.ports.browsers.into(),
        programs_port: row.ports.programs.into(),
        certificate_not_after_ms: row.validity.map_or(0, |(_, end)| end.millis()),
        caa_record: caa_record.unwrap_or_default(),
        name: row.name,
        units,
    })
}

#[cfg(test)]
mod tests {
    use super::is_dns_name;

    #[test]
    fn gateway_name_cannot_inject_into_a_header_or_script() {
        assert!(is_dns_name("porta.clinica-sul.example") && is_dns_name("localhost"));
        for bad in [
            "",
            "a..b",
            "https://a.example",
            "a.example:443",
            "a\";b",
            "a b",
            "*.example",
            "203.0.113.3",
            "são.example",
        ] {
            assert!(!is_dns_name(bad), "{bad}");
        }
    }
}
