//! Notices nodes that *fall*: their process ends although nobody here stopped it.

use super::process::Running;
use super::{Error, LocalNetwork};

impl LocalNetwork {
    /// Positions of the nodes that have fallen. They count as stopped from now on.
    pub fn fallen(&mut self) -> Vec<usize> {
        self.take_fallen().into_iter().map(|(at, _)| at).collect()
    }

    /// The same, each with its exit status and the end of its log.
    pub async fn fallen_with_reasons(&mut self) -> Vec<(usize, Error)> {
        let mut reasons = Vec::new();
        for (at, mut process) in self.take_fallen() {
            reasons.push((at, process.ended("run").await));
        }
        reasons
    }

    /// Gives the position of the next node that falls. The future does not borrow the network, so it can race other work.
    pub fn next_fall(&self) -> impl Future<Output = usize> + use<> {
        let mut last_fall = self.last_fall.subscribe();
        async move {
            if last_fall.changed().await.is_err() {
                return std::future::pending().await;
            }
            *last_fall.borrow()
        }
    }

    /// The exit status and the end of the log of the node that [`Self::next_fall`] gave.
    pub async fn reason_of_fall(&mut self, at: usize) -> Error {
        match self.nodes.get_mut(at).and_then(|node| node.running.take()) {
            Some(mut process) => process.ended("run").await,
            None => Error::NoSuchNode,
        }
    }

    fn take_fallen(&mut self) -> Vec<(usize, Running)> {
        let nodes = self.nodes.iter_mut().enumerate();
        nodes.filter_map(|(at, node)| Some((at, node.running.take_if(|process| !process.runs())?))).collect()
    }
}
