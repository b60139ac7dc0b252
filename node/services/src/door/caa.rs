//! The CAA record that lets only the clinic's ACME account get a certificate for the door's name (RFC 8659 and RFC 8657).
//!
//! Without it, a person who controls the off-site node could order a certificate, and then read passwords.

use anyhow::{Context as _, bail, ensure};
use plantao_node_base::entropy::{SystemEntropy, random};
use simple_dns::rdata::RData;
use simple_dns::{CLASS, Name, Packet, PacketFlag, Question, RCODE, TYPE};
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr};
use std::time::Duration;
use tokio::net::UdpSocket;
use tokio::time::timeout;

/// The system's resolver looks up addresses only, so this module asks the same servers itself.
const RESOLV_CONF: &str = "/etc/resolv.conf";
const SERVERS_MAX: usize = 3;
const ANSWER_TIME_MAX: Duration = Duration::from_secs(3);
const ANSWER_BYTES_MAX: usize = 4 << 10;

/// The tag and the value of one record.
type Property = (String, String);

/// The record as a zone file has it, without the name.
pub(super) fn record(authority: &str, account: &str) -> String {
    format!("0 issue \"{authority}; accounturi={account}\"")
}

/// Whether the records that apply to `name` allow `account`, and nobody else.
pub(super) async fn binds(name: &str, account: &str) -> anyhow::Result<bool> {
    let settings = tokio::fs::read_to_string(RESOLV_CONF).await.context(RESOLV_CONF)?;
    let servers = settings.lines().filter_map(|line| line.strip_prefix("nameserver")?.trim().parse().ok());
    let servers: Vec<IpAddr> = servers.take(SERVERS_MAX).collect();
    // The nearest name that has any record decides.
    for domain in std::iter::successors(Some(name), |domain| Some(domain.split_once('.')?.1)) {
        let properties = look_up(domain, &servers).await?;
        if !properties.is_empty() {
            return Ok(allow_only(&properties, account));
        }
    }
    Ok(false)
}

fn allow_only(properties: &[Property], account: &str) -> bool {
    let issuers = properties.iter().filter(|(tag, _)| tag.eq_ignore_ascii_case("issue")).map(|(_, value)| value);
    // A record without an authority allows nobody.
    let mut allowed =
        issuers.filter(|value| !value.trim_start().starts_with(';') && !value.trim().is_empty()).peekable();
    let is_ours = |value: &String| {
        let mut parameters = value.split(';').skip(1).filter_map(|parameter| parameter.split_once('='));
        parameters.any(|(key, value)| (key.trim(), value.trim()) == ("accounturi", account))
    };
    allowed.peek().is_some() && allowed.all(is_ours)
}

async fn look_up(domain: &str, servers: &[IpAddr]) -> anyhow::Result<Vec<Property>> {
    for server in servers {
        if let Ok(Ok(properties)) = timeout(ANSWER_TIME_MAX, ask(*server, domain)).await {
            return Ok(properties);
        }
    }
    bail!("no name server answers for {domain}")
}

async fn ask(server: IpAddr, domain: &str) -> anyhow::Result<Vec<Property>> {
    let mut query = Packet::new_query(u16::from_be_bytes(random(&SystemEntropy)));
    query.set_flags(PacketFlag::RECURSION_DESIRED);
    query.questions.push(Question::new(Name::new(domain)?, TYPE::CAA.into(), CLASS::IN.into(), false));
    let any: IpAddr = if server.is_ipv4() { Ipv4Addr::UNSPECIFIED.into() } else { Ipv6Addr::UNSPECIFIED.into() };
    let (socket, mut buffer) = (UdpSocket::bind((any, 0)).await?, vec![0; ANSWER_BYTES_MAX]);
    socket.connect((server, 53)).await?;
    socket.send(&query.build_bytes_vec()?).await?;
    let count = socket.recv(&mut buffer).await?;
    let answer = Packet::parse(&buffer[..count])?;
    let is_whole = answer.id() == query.id() && !answer.has_flags(PacketFlag::TRUNCATION);
    ensure!(is_whole && matches!(answer.rcode(), RCODE::NoError | RCODE::NameError));
    let property = |data: &RData<'_>| match data {
        RData::CAA(caa) => Some((caa.tag.to_string(), String::from_utf8_lossy(&caa.value).into_owned())),
        _ => None,
    };
    Ok(answer.answers.iter().filter_map(|record| property(&record.rdata)).collect())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn one_record_for_anybody_else_undoes_ours() {
        let binds = |records: &[(&str, &str)]| {
            let properties =
                Vec::from_iter(records.iter().map(|(tag, value)| ((*tag).to_owned(), (*value).to_owned())));
            allow_only(&properties, "https://ca.example/7")
        };
        let ours = ("issue", "ca.example; validationmethods=http-01;accounturi=https://ca.example/7");
        assert!(binds(&[ours]) && binds(&[ours, ("iodef", "mailto:ti@clinica.example"), ("issue", ";")]));
        for other in ["ca.example", "ca.example; accounturi=https://ca.example/77", "other.example"] {
            assert!(!binds(&[("issue", other)]) && !binds(&[ours, ("ISSUE", other)]), "{other}");
        }
        assert!(!binds(&[("issue", ";")]) && !binds(&[("iodef", "mailto:ti@clinica.example")]));
    }
}
