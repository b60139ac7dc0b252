//! A delay proxy in front of a node's peer port, in that node's namespace. It delays traffic in both directions. Bytes keep their
//! order within a connection but not across connections, as on a link with varying latency.
//!
//! ```text
//! other node ──► called at [ proxy: due = now + random delay ] ──► peer port of the node
//! ```
//! The proxy runs as a separate process (`chaos relay`). It reads commands from stdin: `delay LEAST MOST`, in milliseconds.

use crate::command::print_line;
use crate::programs::prefixed_command;
use crate::seed::SeededRng;
use anyhow::{Context, bail};
use bytes::{Bytes, BytesMut};
use std::io::{BufRead, Write};
use std::net::SocketAddr;
use std::process::{Child, ChildStdin, ChildStdout, ExitCode, Stdio};
use std::sync::Arc;
use std::time::Duration;
use tokio::io::{AsyncBufReadExt, AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt};
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::{Semaphore, mpsc, watch};
use tokio::time::Instant;

/// Maximum number of concurrent connections. Further connections wait to be accepted.
const CONNECTIONS_MAX: usize = 256;
/// The size of one read. With `WAITING_MAX` queued reads, each direction of a connection buffers one megabyte.
const READ_BYTES: usize = 16 << 10;
const WAITING_MAX: usize = 64;

/// The minimum and maximum delay.
type DelayRange = [Duration; 2];

/// The options of `chaos relay`.
#[derive(Debug, clap::Args)]
pub struct ProxyArgs {
    /// The address on which the proxy listens.
    #[arg(long)]
    listen: SocketAddr,
    /// The address to which the proxy forwards.
    #[arg(long)]
    to: SocketAddr,
    /// The seed of the random delays.
    #[arg(long, default_value_t = 1)]
    seed: u64,
}

/// Runs the proxy until stdin closes.
pub async fn serve(arguments: &ProxyArgs) -> anyhow::Result<ExitCode> {
    let listener =
        TcpListener::bind(arguments.listen).await.with_context(|| format!("cannot listen on {}", arguments.listen))?;
    let (delay_sender, delay) = watch::channel([Duration::ZERO; 2]);
    tokio::spawn(accept_connections(listener, arguments.to, delay, SeededRng::new(arguments.seed, 0)));
    print_line("ready");
    let mut lines = tokio::io::BufReader::new(tokio::io::stdin()).lines();
    while let Some(line) = lines.next_line().await? {
        match parse_delay_command(&line) {
            Some(delay) => {
                delay_sender.send_replace(delay);
                print_line("ok");
            }
            None => print_line(&format!("{line:?} is no order: delay LEAST MOST, in milliseconds")),
        }
    }
    Ok(ExitCode::SUCCESS)
}

fn parse_delay_command(line: &str) -> Option<DelayRange> {
    let (least, most) = line.strip_prefix("delay ")?.split_once(' ')?;
    let millis = |text: &str| text.parse().ok().map(Duration::from_millis);
    Some([millis(least)?, millis(most)?]).filter(|[least, most]| least <= most)
}

async fn accept_connections(
    listener: TcpListener,
    to: SocketAddr,
    delay: watch::Receiver<DelayRange>,
    mut rng: SeededRng,
) {
    let places = Arc::new(Semaphore::new(CONNECTIONS_MAX));
    loop {
        let Ok(place) = Arc::clone(&places).acquire_owned().await else { return };
        let Ok((caller, _)) = listener.accept().await else { continue };
        let (there, back) = (SeededRng::new(rng.next_u64(), 0), SeededRng::new(rng.next_u64(), 1));
        let delay = delay.clone();
        tokio::spawn(async move {
            // If the node is down, the proxy closes the caller's connection.
            if let Ok(node) = TcpStream::connect(to).await {
                let _ = (caller.set_nodelay(true), node.set_nodelay(true));
                let ((from_caller, to_caller), (from_node, to_node)) = (caller.into_split(), node.into_split());
                tokio::join!(
                    forward_delayed(from_caller, to_node, delay.clone(), there),
                    forward_delayed(from_node, to_caller, delay, back)
                );
            }
            drop(place);
        });
    }
}

/// Forwards one direction until EOF. Bytes that were read before EOF are still delivered.
async fn forward_delayed(
    mut from: impl AsyncRead + Unpin,
    mut to: impl AsyncWrite + Unpin,
    delay: watch::Receiver<DelayRange>,
    mut rng: SeededRng,
) {
    let (send, mut waiting) = mpsc::channel::<(Instant, Bytes)>(WAITING_MAX);
    let reading = async move {
        let mut due = Instant::now();
        let mut buffer = BytesMut::new();
        loop {
            buffer.reserve(READ_BYTES);
            if !matches!(from.read_buf(&mut buffer).await, Ok(1..)) {
                return;
            }
            let [least, most] = *delay.borrow();
            // Bytes must not overtake bytes that were read earlier.
            due = due.max(Instant::now() + rng.duration_between(least, most));
            if send.send((due, buffer.split().freeze())).await.is_err() {
                return;
            }
        }
    };
    let writing = async move {
        while let Some((due, bytes)) = waiting.recv().await {
            tokio::time::sleep_until(due).await;
            if to.write_all(&bytes).await.is_err() {
                return;
            }
        }
        // The peer may have closed the connection already.
        let _ = to.shutdown().await;
    };
    tokio::join!(reading, writing);
}

/// A running delay proxy. Dropping it kills the process and closes every connection through it.
#[derive(Debug)]
pub struct DelayProxy {
    child: Child,
    commands: ChildStdin,
    responses: std::io::BufReader<ChildStdout>,
}

impl DelayProxy {
    /// Starts a proxy with a command prefix, such as `ip netns exec NAME`, and waits until it listens.
    pub fn start(prefix: &[String], listen: SocketAddr, to: SocketAddr, seed: u64) -> anyhow::Result<Self> {
        let program = std::env::current_exe().context("cannot find this program's own file")?;
        let mut command = prefixed_command(prefix, program).into_std();
        command.args(["relay", "--listen", &listen.to_string(), "--to", &to.to_string()]);
        command.args(["--seed", &seed.to_string()]).stdin(Stdio::piped()).stdout(Stdio::piped());
        let mut child =
            command.spawn().with_context(|| format!("cannot start `{}`", command.get_program().display()))?;
        let commands = child.stdin.take().context("a relay without orders")?;
        let responses = std::io::BufReader::new(child.stdout.take().context("a relay without answers")?);
        let mut relay = Self { child, commands, responses };
        relay.expect_response("ready")?;
        Ok(relay)
    }

    /// Sets the minimum and maximum delay, in milliseconds.
    pub fn set_delay(&mut self, [least, most]: [u64; 2]) -> anyhow::Result<()> {
        writeln!(self.commands, "delay {least} {most}").context("a relay takes no order")?;
        self.expect_response("ok")
    }

    fn expect_response(&mut self, expected: &str) -> anyhow::Result<()> {
        let mut response = String::new();
        self.responses.read_line(&mut response).context("a relay does not answer")?;
        if response.trim_end() != expected {
            bail!("a relay said {response:?} instead of {expected:?}");
        }
        Ok(())
    }
}

impl Drop for DelayProxy {
    fn drop(&mut self) {
        // The process may have exited already, and `drop` cannot report an error.
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    #[test]
    fn delay_command_takes_a_minimum_and_then_a_maximum() {
        assert_eq!(parse_delay_command("delay 5 20"), Some([Duration::from_millis(5), Duration::from_millis(20)]));
        for line in ["", "delay", "delay 5", "delay 20 5", "delay a b", "delay -1 5", "late 1 2"] {
            assert_eq!(parse_delay_command(line), None, "{line}");
        }
    }

    #[tokio::test(start_paused = true)]
    async fn forwarded_bytes_are_delayed_complete_and_in_order() {
        let (mut one, from) = tokio::io::duplex(1 << 16);
        let (to, mut other) = tokio::io::duplex(1 << 16);
        let delay = Duration::from_millis(50)..=Duration::from_millis(400);
        let (_tell, told) = watch::channel([*delay.start(), *delay.end()]);
        tokio::spawn(forward_delayed(from, to, told, SeededRng::new(7, 0)));
        let began = Instant::now();
        // Stay below `WAITING_MAX`: bytes that wait for room in the queue would be delayed for longer.
        for nth in 0..50_u8 {
            one.write_all(&[nth; 100]).await.unwrap();
            tokio::task::yield_now().await;
        }
        let sent = Instant::now();
        drop(one);
        let mut all = Vec::new();
        other.read_to_end(&mut all).await.unwrap();
        assert!(began.elapsed() >= *delay.start(), "{:?}", began.elapsed());
        assert!(sent.elapsed() <= *delay.end(), "{:?}", sent.elapsed());
        let expected: Vec<u8> = (0..50).flat_map(|nth| [nth; 100]).collect();
        assert_eq!(all, expected);
    }
}
