//! `plantaod probe`: checks that the node on this server runs, for a container without a shell, a supervisor or a script. It
//! reads the node's metrics, because the other listeners require a client certificate, and a supervisor has none.

use crate::common::ConfigArguments;
use anyhow::{Context, ensure};
use plantao_net::transport::http;
use plantao_node_clinic::metrics::RAFT_LEADER_KNOWN;
use plantao_node_ops::telemetry::scrape::OWN_PATH;
use plantao_text::{Phrase, text};
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr};
use std::time::Duration;

/// The timeout for the whole response. A value below the defaults of Docker and Kubernetes would be too short for a loaded
/// server.
const ANSWER_TIME_MAX: Duration = Duration::from_secs(5);
/// A node's metrics are some ten kilobytes.
const ANSWER_BYTES_MAX: usize = 1024 * 1024;

/// Asks the metrics listener of the node on this server.
#[derive(Debug, clap::Args)]
pub struct ProbeArguments {
    #[command(flatten)]
    config: ConfigArguments,
    #[arg(long, help = "help-server-probe-leader")]
    leader: bool,
}

/// Runs `plantaod probe`.
///
/// # Errors
/// The configuration is wrong, no listener is configured, or the node does not respond correctly.
pub fn run(arguments: &ProbeArguments) -> anyhow::Result<()> {
    let config = arguments.config.load()?;
    let listen = config.listen.metrics.context(Phrase("server-listen-metrics-not-set"))?;
    let metrics = fetch_metrics(local_address(listen))?;
    ensure!(!arguments.leader || knows_a_leader(&metrics), Phrase("server-node-knows-no-leader"));
    Ok(())
}

/// Returns the address at which this server reaches its own listener.
fn local_address(listen: SocketAddr) -> SocketAddr {
    let loopback: IpAddr = if listen.is_ipv4() { Ipv4Addr::LOCALHOST.into() } else { Ipv6Addr::LOCALHOST.into() };
    if listen.ip().is_unspecified() { SocketAddr::new(loopback, listen.port()) } else { listen }
}

#[tokio::main(flavor = "current_thread")]
async fn fetch_metrics(address: SocketAddr) -> anyhow::Result<String> {
    let url = format!("http://{address}{OWN_PATH}");
    let mut response =
        http::get_directly(&url, ANSWER_TIME_MAX).await.with_context(|| text!("server-nothing-answers-on", address))?;
    ensure!(response.status() == 200, text!("server-service-on-not-healthy-node", address));
    let mut metrics = Vec::new();
    while let Some(piece) = response.chunk().await.context(Phrase("server-answer-cannot-read"))? {
        metrics.extend_from_slice(&piece);
        ensure!(metrics.len() <= ANSWER_BYTES_MAX, Phrase("server-answer-longer-than-of-node"));
    }
    Ok(String::from_utf8_lossy(&metrics).into_owned())
}

fn knows_a_leader(metrics: &str) -> bool {
    metrics.lines().any(|line| line.strip_prefix(RAFT_LEADER_KNOWN).is_some_and(|value| value.trim() == "1"))
}

#[cfg(test)]
#[allow(clippy::unwrap_used, reason = "tests")]
mod tests {
    use super::*;
    use std::io::{Read, Write};
    use std::net::TcpListener;

    /// Starts a server that accepts one connection, reads the request, and responds with `bytes`.
    fn serve_once(bytes: &'static [u8]) -> SocketAddr {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let address = listener.local_addr().unwrap();
        std::thread::spawn(move || {
            let (mut stream, _) = listener.accept().unwrap();
            let mut question = Vec::new();
            let mut byte = [0];
            while !question.ends_with(b"\r\n\r\n") {
                assert_eq!(stream.read(&mut byte).unwrap(), 1);
                question.push(byte[0]);
            }
            stream.write_all(bytes).unwrap();
        });
        address
    }

    #[test]
    fn probe_reads_the_leader_metric_and_rejects_bad_responses() {
        let good = fetch_metrics(serve_once(b"HTTP/1.1 200 OK\r\n\r\nplantao_raft_leader_known 1\n")).unwrap();
        assert!(knows_a_leader(&good));
        let alone = fetch_metrics(serve_once(b"HTTP/1.1 200 OK\r\n\r\nplantao_raft_leader_known 0\n")).unwrap();
        assert!(!knows_a_leader(&alone));
        for bad in [b"".as_slice(), b"HTTP/1.1 500 no\r\n\r\n", b"SSH-2.0-x\r\n", b"\xff\xfe"] {
            assert!(fetch_metrics(serve_once(bad)).is_err(), "{bad:?}");
        }
        let closed = TcpListener::bind("127.0.0.1:0").unwrap().local_addr().unwrap();
        assert!(fetch_metrics(closed).is_err());
    }

    #[test]
    fn a_wildcard_listener_is_probed_on_loopback() {
        let at = |text: &str| local_address(text.parse().unwrap()).to_string();
        assert_eq!(at("0.0.0.0:7403"), "127.0.0.1:7403");
        assert_eq!(at("[::]:7403"), "[::1]:7403");
        assert_eq!(at("10.0.0.1:7403"), "10.0.0.1:7403");
    }
}
