//! Proxies between nodes, which cut or delay a link without any privilege.
//!
//! ```text
//! other nodes ─► proxy, at the address that the cluster knows ─► the node's peer port
//! ```
//! All nodes share one machine, so a proxy identifies a caller by the process that owns the other end of the connection
//! (`/proc/net/tcp` gives the socket's inode, `/proc/<pid>/fd` its owner). Linux only, as the daemon is. A tunnel also runs over
//! such connections, so a node whose links are all cut has no way around them.

use procfs_core::net::TcpNetEntries;
use procfs_core::{ExplicitSystemInfo, FromReadSI as _};
use std::collections::{BTreeMap, BTreeSet};
use std::io::{self, Read, Write};
use std::net::{Shutdown, SocketAddr, TcpListener, TcpStream};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError, mpsc};
use std::thread;
use std::time::{Duration, Instant};

const PIECE_BYTES_MAX: usize = 64 << 10;
/// The limit on buffers in flight on a delayed link. A faster sender blocks.
const PIECES_IN_FLIGHT_MAX: usize = 256;
/// A cut link refuses a call only after this time. Nodes call again at once, and finding each caller costs milliseconds of CPU time.
const REFUSAL_PAUSE: Duration = Duration::from_millis(200);

/// The nodes' processes, the links that are cut or delayed, and the connections open on each link.
#[derive(Debug, Default)]
pub struct LinkProxies {
    state: Mutex<LinksState>,
}

/// The two ends that one proxy connects.
#[derive(Clone, Debug)]
pub struct ProxyRoute {
    /// The node to which every connection is attributed. If `None`, the calling process identifies the node.
    pub caller: Option<String>,
    /// The node that listens at `target`.
    pub callee: String,
    pub listen: SocketAddr,
    pub target: SocketAddr,
}

/// Two node names in alphabetical order, because a link has no direction.
type Link = [String; 2];

#[derive(Debug, Default)]
struct LinksState {
    processes: BTreeMap<String, u32>,
    cut: BTreeSet<Link>,
    delays: BTreeMap<Link, Duration>,
    /// The open connections, keyed by connection number.
    open: BTreeMap<u64, (Link, [TcpStream; 2])>,
    connections: u64,
}

impl LinkProxies {
    /// Starts a proxy that runs until the process ends, and returns its address.
    pub fn start_proxy(self: &Arc<Self>, route: ProxyRoute) -> io::Result<SocketAddr> {
        let listener = TcpListener::bind(route.listen)?;
        let address = listener.local_addr()?;
        let links = Arc::clone(self);
        thread::spawn(move || {
            for caller in listener.incoming().flatten() {
                let (links, route) = (Arc::clone(&links), route.clone());
                // The caller notices a failure by its closed connection.
                thread::spawn(move || links.forward(&route, &caller));
            }
        });
        Ok(address)
    }

    /// Records that `process` is the current process of the node `name`.
    pub fn set_process(&self, name: &str, process: u32) {
        self.state().processes.insert(name.to_owned(), process);
    }

    /// Cuts the link between two nodes in both directions, and closes its connections.
    pub fn cut(&self, a: &str, b: &str) {
        let mut state = self.state();
        state.cut.insert(link(a, b));
        state.close(&link(a, b));
    }

    /// Restores the link between two nodes.
    pub fn restore_link(&self, a: &str, b: &str) {
        self.state().cut.remove(&link(a, b));
    }

    /// Restores every link.
    pub fn restore_all(&self) {
        self.state().cut.clear();
    }

    /// Gives a link this round trip time. Its connections are closed, and the nodes make new ones.
    pub fn set_round_trip(&self, a: &str, b: &str, round_trip: Duration) {
        let mut state = self.state();
        state.delays.insert(link(a, b), round_trip / 2);
        state.close(&link(a, b));
    }

    /// Counts the open connections between two nodes.
    pub fn open_connection_count(&self, a: &str, b: &str) -> usize {
        let wanted = link(a, b);
        self.state().open.values().filter(|(link, _)| *link == wanted).count()
    }

    fn forward(&self, route: &ProxyRoute, caller: &TcpStream) -> io::Result<()> {
        let name = match &route.caller {
            Some(name) => name.clone(),
            None => self.calling_node_name(caller)?,
        };
        let link = link(&name, &route.callee);
        let callee = TcpStream::connect(route.target)?;
        caller.set_nodelay(true)?;
        callee.set_nodelay(true)?;
        let ends = [caller.try_clone()?, callee.try_clone()?];
        let Some((number, delay)) = self.state().register_connection(link, ends) else {
            close_connection(&callee);
            thread::sleep(REFUSAL_PAUSE);
            return Ok(());
        };
        thread::scope(|scope| {
            scope.spawn(|| copy_one_direction(&callee, caller, delay));
            copy_one_direction(caller, &callee, delay);
        });
        self.state().open.remove(&number);
        Ok(())
    }

    /// Returns the name of the node that made this connection, or an empty string for any other program.
    fn calling_node_name(&self, connection: &TcpStream) -> io::Result<String> {
        let inode = socket_inode(connection.peer_addr()?, connection.local_addr()?);
        let processes = self.state().processes.clone();
        let found = processes.into_iter().find(|(_, process)| inode.is_some_and(|inode| owns_socket(*process, inode)));
        Ok(found.map(|(name, _)| name).unwrap_or_default())
    }

    fn state(&self) -> MutexGuard<'_, LinksState> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl LinksState {
    /// Registers a connection, and returns its number and one-way delay. Returns `None` if the link is cut.
    fn register_connection(&mut self, link: Link, ends: [TcpStream; 2]) -> Option<(u64, Duration)> {
        if self.cut.contains(&link) {
            return None;
        }
        let delay = self.delays.get(&link).copied().unwrap_or_default();
        self.connections += 1;
        self.open.insert(self.connections, (link, ends));
        Some((self.connections, delay))
    }

    fn close(&mut self, closed: &Link) {
        for (_, (_, ends)) in self.open.extract_if(.., |_, (link, _)| link == closed) {
            ends.iter().for_each(close_connection);
        }
    }
}

fn link(a: &str, b: &str) -> Link {
    [a.min(b).to_owned(), a.max(b).to_owned()]
}

/// Copies one direction until either end closes, and then closes both.
fn copy_one_direction(from: &TcpStream, mut to: &TcpStream, delay: Duration) {
    if delay.is_zero() {
        read_and_pass_on(from, |piece| to.write_all(piece).is_ok());
    } else {
        let (sender, under_way) = mpsc::sync_channel(PIECES_IN_FLIGHT_MAX);
        thread::scope(|scope| {
            scope.spawn(move || read_and_pass_on(from, |piece| sender.send((Instant::now(), piece.to_vec())).is_ok()));
            for (sent, piece) in under_way {
                thread::sleep(delay.saturating_sub(sent.elapsed()));
                if to.write_all(&piece).is_err() {
                    break;
                }
            }
            close_connection(from);
        });
    }
    close_connection(to);
    close_connection(from);
}

fn read_and_pass_on(mut from: &TcpStream, mut pass_on: impl FnMut(&[u8]) -> bool) {
    let mut buffer = vec![0; PIECE_BYTES_MAX];
    while let Ok(count) = from.read(&mut buffer) {
        if count == 0 || !pass_on(&buffer[..count]) {
            break;
        }
    }
}

/// Closes a connection. That fails only if the connection is already closed.
fn close_connection(end: &TcpStream) {
    let _ = end.shutdown(Shutdown::Both);
}

fn socket_inode(local: SocketAddr, remote: SocketAddr) -> Option<u64> {
    // Only the byte order matters for this table.
    let is_little_endian = cfg!(target_endian = "little");
    let system = ExplicitSystemInfo { boot_time_secs: 0, ticks_per_second: 0, page_size: 0, is_little_endian };
    let TcpNetEntries(sockets) = TcpNetEntries::from_file("/proc/net/tcp", &system).ok()?;
    sockets.iter().find(|it| (it.local_address, it.remote_address) == (local, remote)).map(|it| it.inode)
}

fn owns_socket(process: u32, inode: u64) -> bool {
    let wanted = format!("socket:[{inode}]");
    std::fs::read_dir(format!("/proc/{process}/fd"))
        .into_iter()
        .flatten()
        .flatten()
        .any(|entry| std::fs::read_link(entry.path()).is_ok_and(|target| target.to_str() == Some(wanted.as_str())))
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    fn echoes(mut connection: &TcpStream) -> bool {
        connection.write_all(b"x").and_then(|()| connection.read_exact(&mut [0])).is_ok()
    }

    #[test]
    fn proxy_cuts_and_delays_links_by_identifying_the_calling_process() {
        let server = TcpListener::bind("127.0.0.1:0").unwrap();
        let (listen, target) = ("127.0.0.1:0".parse().unwrap(), server.local_addr().unwrap());
        thread::spawn(move || {
            for connection in server.incoming().flatten() {
                thread::spawn(move || io::copy(&mut &connection, &mut &connection));
            }
        });
        let links = Arc::new(LinkProxies::default());
        links.set_process("jardins", std::process::id());
        let proxy =
            links.start_proxy(ProxyRoute { caller: None, callee: "centro".to_owned(), listen, target }).unwrap();
        let call = || TcpStream::connect(proxy).unwrap();

        let first = call();
        links.cut("centro", "cofre");
        assert!(echoes(&first));
        links.cut("centro", "jardins");
        assert!(!echoes(&first) && !echoes(&call()));

        links.restore_link("jardins", "centro");
        links.set_round_trip("jardins", "centro", Duration::from_millis(50));
        let began = Instant::now();
        assert!(echoes(&call()));
        assert!(began.elapsed() >= Duration::from_millis(50));
    }
}
