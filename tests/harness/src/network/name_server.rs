//! A minimal DNS server for the nodes under test.

use std::net::Ipv4Addr;
use tokio::net::UdpSocket;
use tokio::task::JoinSet;

const HEADER_BYTES: usize = 12;
/// Type A and class IN.
const IPV4_RECORD: [u8; 4] = [0, 1, 0, 1];

/// Dropping this value stops the server.
pub struct NameServer {
    _task: JoinSet<()>,
}

impl NameServer {
    /// `zone` maps the first label of each DNS name to its address.
    pub async fn start(address: Ipv4Addr, zone: Vec<(&'static str, Ipv4Addr)>) -> std::io::Result<Self> {
        let socket = UdpSocket::bind((address, 53)).await?;
        let mut task = JoinSet::new();
        task.spawn(async move {
            let mut query = [0; 512];
            while let Ok((length, caller)) = socket.recv_from(&mut query).await {
                if let Some(answer) = answer_query(&query[..length], &zone) {
                    let _ = socket.send_to(&answer, caller).await;
                }
            }
        });
        Ok(Self { _task: task })
    }
}

/// Answers a DNS query (RFC 1035, section 4). An unknown name or another record type gets a response without records.
fn answer_query(query: &[u8], zone: &[(&str, Ipv4Addr)]) -> Option<Vec<u8>> {
    let question = query.get(HEADER_BYTES..)?;
    let question = question.get(..question.iter().position(|byte| *byte == 0)? + 1 + IPV4_RECORD.len())?;
    let label = question.get(1..=usize::from(question[0]))?;
    let found = zone.iter().find(|(name, _)| name.as_bytes() == label && question.ends_with(&IPV4_RECORD));
    let mut answer = [&query[..2], &[0x81, 0x80, 0, 1, 0, u8::from(found.is_some()), 0, 0, 0, 0], question].concat();
    if let Some((_, address)) = found {
        // A pointer to the queried name, the type and class, a TTL of 60 s, and four bytes of address.
        answer.extend([&[0xc0, 0x0c][..], &IPV4_RECORD, &[0, 0, 0, 60, 0, 4], &address.octets()].concat());
    }
    Some(answer)
}
