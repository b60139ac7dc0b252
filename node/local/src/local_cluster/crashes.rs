//! Detects nodes that crash, which means that their process exits although this crate did not stop it.

use super::process::NodeProcess;
use super::{Error, LocalCluster};

impl LocalCluster {
    /// Returns the positions of the nodes that have exited unexpectedly. They count as stopped afterwards.
    pub fn crashed_nodes(&mut self) -> Vec<usize> {
        self.take_crashed().into_iter().map(|(position, _)| position).collect()
    }

    /// Returns the positions of the nodes that have exited unexpectedly, each with its exit status and the end of its log.
    pub async fn crashed_with_reasons(&mut self) -> Vec<(usize, Error)> {
        let mut reasons = Vec::new();
        for (position, mut process) in self.take_crashed() {
            reasons.push((position, process.exit_error("run").await));
        }
        reasons
    }

    /// Returns the position of the next node that exits unexpectedly. The future does not borrow `self`, so it can race other
    /// work.
    pub fn next_crash(&self) -> impl Future<Output = usize> + use<> {
        let mut last_crash = self.last_crash.subscribe();
        async move {
            if last_crash.changed().await.is_err() {
                return std::future::pending().await;
            }
            *last_crash.borrow()
        }
    }

    /// Returns the exit status and the end of the log of the node that [`Self::next_crash`] reported.
    pub async fn crash_reason(&mut self, position: usize) -> Error {
        match self.nodes.get_mut(position).and_then(|node| node.running.take()) {
            Some(mut process) => process.exit_error("run").await,
            None => Error::NoSuchNode,
        }
    }

    fn take_crashed(&mut self) -> Vec<(usize, NodeProcess)> {
        let nodes = self.nodes.iter_mut().enumerate();
        nodes
            .filter_map(|(position, node)| Some((position, node.running.take_if(|process| !process.is_running())?)))
            .collect()
    }
}
