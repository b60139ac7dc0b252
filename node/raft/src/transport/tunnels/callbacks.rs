//! Asks a node to call back over its control connection, and hands the resulting connection to the task that asked.
//!
//! ```text
//! ask(node, port) ─► ticket ─► CallBack on the node's control connection ─► the node calls: Answer(ticket) ─► the stream
//! ```

use crate::locked::Locked as _;
use plantao_net::transport::Stream;
use plantao_proto::peer::v1::Port;
use plantao_proto::peer::v1::control::CallBack;
use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, MutexGuard};
use tokio::sync::{mpsc, oneshot};

/// Limit on one node's control connections: a working one, one that died unnoticed, and the same two for a clone of the node.
const CONNECTIONS_PER_NODE_MAX: usize = 4;
/// Requests that wait for one control connection. A new leader of fifty nodes asks a relay for this many at once.
const QUEUED_MAX: usize = 256;

/// The control connections that other nodes keep to this node, and the pending callbacks.
pub(super) struct CallbackRegistry {
    state: Mutex<CallbackState>,
}

#[derive(Default)]
struct CallbackState {
    /// The control connections of each node, grouped by process. The oldest process and its oldest connection come first.
    listeners: BTreeMap<u64, Vec<ControlConnection>>,
    pending_callbacks: BTreeMap<u64, (u64, oneshot::Sender<Stream>)>,
    next_ticket: u64,
}

struct ControlConnection {
    process_id: u64,
    is_suspended: Arc<AtomicBool>,
    requests: mpsc::Sender<CallBack>,
}

/// The handle that the task of one control connection holds. Dropping it ends the registration.
pub(super) struct ControlRegistration {
    pub(super) is_suspended: Arc<AtomicBool>,
    pub(super) requests: mpsc::Receiver<CallBack>,
}

impl CallbackRegistry {
    /// Tickets begin at a random number, so that a callback meant for this node's previous process matches no ticket.
    pub(super) fn new(first_ticket: u64) -> Self {
        Self { state: Mutex::new(CallbackState { next_ticket: first_ticket, ..CallbackState::default() }) }
    }

    pub(super) fn register_control_connection(&self, node: u64, process_id: u64) -> ControlRegistration {
        let is_suspended = Arc::<AtomicBool>::default();
        let (sender, requests) = mpsc::channel(QUEUED_MAX);
        let mut state = self.state();
        let listeners = state.listeners.entry(node).or_default();
        if listeners.len() == CONNECTIONS_PER_NODE_MAX {
            listeners.remove(0);
        }
        // A process that renews its connection stays ahead of a clone.
        let previous = listeners.iter().rposition(|listener| listener.process_id == process_id);
        let position = previous.map_or(listeners.len(), |previous| previous + 1);
        let connection = ControlConnection { process_id, is_suspended: Arc::clone(&is_suspended), requests: sender };
        listeners.insert(position, connection);
        ControlRegistration { is_suspended, requests }
    }

    pub(super) fn has_control_connection(&self, node: u64) -> bool {
        self.state().listeners.contains_key(&node)
    }

    pub(super) fn connected_nodes(&self) -> BTreeSet<u64> {
        self.state().listeners.keys().copied().collect()
    }

    /// Asks `node` to call back, and returns a connection to its `port`. The caller must set a timeout.
    ///
    /// # Errors
    /// The node has no control connection here, or loses it before it calls.
    pub(super) async fn request_callback(&self, node: u64, port: Port) -> io::Result<Stream> {
        let (sender, call) = oneshot::channel();
        let requests = {
            let mut state = self.state();
            let listener = state.listeners.get(&node).and_then(|listeners| choose_control_connection(listeners));
            let requests = listener.ok_or(io::ErrorKind::NotConnected)?.requests.clone();
            let ticket = state.next_ticket;
            state.next_ticket = ticket.wrapping_add(1);
            requests.try_send(CallBack { ticket, port: port.into() }).map_err(|_| io::ErrorKind::WouldBlock)?;
            state.pending_callbacks.insert(ticket, (node, sender));
            requests
        };
        tokio::select! {
            biased;
            Ok(stream) = call => Ok(stream),
            () = requests.closed() => Err(io::ErrorKind::ConnectionAborted.into()),
        }
    }

    /// Hands a callback from `node` to the task that waits for `ticket`. An unexpected callback is closed.
    pub(super) fn deliver_callback(&self, node: u64, ticket: u64, stream: Stream) {
        let mut state = self.state();
        if state.pending_callbacks.get(&ticket).is_some_and(|(requested_node, _)| *requested_node == node)
            && let Some((_, waiter)) = state.pending_callbacks.remove(&ticket)
        {
            let _ = waiter.send(stream);
        }
    }

    /// Locks the state, and prunes closed connections and cancelled waits, which keeps both bounded.
    fn state(&self) -> MutexGuard<'_, CallbackState> {
        let mut state = self.state.locked();
        state.pending_callbacks.retain(|_, (_, waiter)| !waiter.is_closed());
        state.listeners.retain(|_, listeners| {
            listeners.retain(|listener| !listener.requests.is_closed());
            !listeners.is_empty()
        });
        state
    }
}

/// Chooses a node's control connection. A clone must not take callbacks from the server that connected first, unless that server
/// is suspended. A process's newest connection wins, because the process opened it to replace the others.
fn choose_control_connection(listeners: &[ControlConnection]) -> Option<&ControlConnection> {
    let first = listeners.iter().min_by_key(|listener| listener.is_suspended.load(Ordering::Relaxed))?;
    listeners.iter().rfind(|listener| listener.process_id == first.process_id)
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use futures_util::FutureExt as _;

    /// Returns the position of the control connection that receives a callback request for node 2.
    fn requested_position(callbacks: &CallbackRegistry, registrations: &mut [ControlRegistration]) -> Option<usize> {
        drop(callbacks.request_callback(2, Port::Peer).now_or_never());
        registrations.iter_mut().position(|registration| registration.requests.try_recv().is_ok())
    }

    #[tokio::test]
    async fn clone_gets_callbacks_only_if_the_first_server_is_suspended_or_gone() {
        let callbacks = CallbackRegistry::new(u64::MAX);
        let mut connections =
            vec![callbacks.register_control_connection(2, 7), callbacks.register_control_connection(2, 8)];
        assert_eq!(requested_position(&callbacks, &mut connections), Some(0));
        connections.push(callbacks.register_control_connection(2, 7));
        assert_eq!(requested_position(&callbacks, &mut connections), Some(2), "the first machine has connected again");
        connections.remove(0);
        assert_eq!(requested_position(&callbacks, &mut connections), Some(1), "its former connection has closed");
        connections.swap(0, 1);
        connections[1].is_suspended.store(true, Ordering::Relaxed);
        assert_eq!(requested_position(&callbacks, &mut connections), Some(0), "the clone knows that it is one");
        connections.remove(0);
        assert_eq!(requested_position(&callbacks, &mut connections), Some(0), "operators still reach a suspended node");
        connections.clear();
        assert_eq!(callbacks.request_callback(2, Port::Peer).await.unwrap_err().kind(), io::ErrorKind::NotConnected);
        assert!(callbacks.state().pending_callbacks.is_empty());
    }
}
