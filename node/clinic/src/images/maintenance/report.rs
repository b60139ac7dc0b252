//! The report on image copies for operators. It has each node's totals from the rows, plus the node's own figures about
//! its directory if the node answers at once.

use super::ChunkMaintenance;
use super::backlog::{ChunkBacklog, LinkRate, estimate_backlog};
use crate::images::chunks::convert::ChunkInventory;
use crate::pipeline::Result;
use plantao_node_rules::rows::{ChunkTotals, ImageCounters, PAGE_ROWS_MAX};
use plantao_node_rules::{NodeId, rows};
use std::collections::BTreeMap;
use std::time::Duration;
use tokio::task::JoinSet;
use tokio::time::timeout;

/// Timeout for another node's report on its chunks. It is short so that a status request finishes within a second.
const ANSWER_TIME_MAX: Duration = Duration::from_millis(250);

/// The copies of one node.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct NodeCopies {
    pub node: NodeId,
    /// The storage medium, as the node registered it.
    pub medium: String,
    /// The amount that committed images place on the node.
    pub expected: ChunkTotals,
    /// The part of `expected` that has a receipt.
    pub received: ChunkTotals,
    /// The part of `expected` that has no receipt, and the time to fetch it, estimated from this node's view of the links.
    pub backlog: ChunkBacklog,
    /// The node's own figures about its directory; `None` if it did not answer in time.
    pub directory: Option<ChunkDirectoryFigures>,
}

/// The figures that a node reports about its own chunk directory.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct ChunkDirectoryFigures {
    pub chunks: u64,
    pub bytes: u64,
    /// Time since the least recently verified chunk was verified.
    pub oldest_check_age: Duration,
    /// Bad copies that were found since the node started.
    pub bad: u64,
}

/// The report on all images of the cluster.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct ImagesReport {
    /// Cluster-wide totals.
    pub head: ImageCounters,
    /// The nodes with a registered directory, in order.
    pub nodes: Vec<NodeCopies>,
    /// Whether this node has a directory that can be used.
    pub has_directory: bool,
    /// The number of chunks that this node lacks and that no node could supply.
    pub without_source: u64,
}

impl ChunkMaintenance {
    /// Builds the current report. It waits briefly for the other nodes' figures.
    ///
    /// # Errors
    /// The state cannot be read.
    pub async fn cluster_report(&self) -> Result<ImagesReport> {
        let mut report = self.report_from_rows(|_| true)?;
        // A hung node must not slow down the status of the others.
        let answers = |node: &NodeId| self.requests.consensus().reachability().silent_for(node.get()).is_none();
        let nodes = report.nodes.iter().map(|copies| copies.node).filter(answers).collect();
        let mut directories = self.query_directories(nodes).await;
        for copies in &mut report.nodes {
            copies.directory = directories.remove(&copies.node);
        }
        Ok(report)
    }

    /// Builds the report for this node alone, without asking other nodes.
    ///
    /// # Errors
    /// The state cannot be read.
    pub fn local_report(&self) -> Result<ImagesReport> {
        let us = self.chunks.node();
        let mut report = self.report_from_rows(|node| node == us)?;
        if let Some(own) = report.nodes.first_mut() {
            own.directory = self.local_directory_state();
        }
        Ok(report)
    }

    /// Estimates the time until the first node with a backlog has fetched all its chunks, from this node's view of the links.
    ///
    /// # Errors
    /// The state cannot be read.
    pub fn shortest_backlog_time(&self) -> Result<Option<Duration>> {
        let behind = self.report_from_rows(|_| true)?.nodes.into_iter().filter(|node| node.backlog.amount.bytes > 0);
        Ok(behind.filter_map(|node| node.backlog.estimated_time).min())
    }

    fn report_from_rows(&self, wanted: impl Fn(NodeId) -> bool) -> Result<ImagesReport> {
        let state = &**self.chunks.state();
        let head = rows::image_counters(state)?;
        let stores = plantao_node_rules::ops::members::rows::chunk_stores(state, None, PAGE_ROWS_MAX)?;
        let live: Vec<_> = stores.into_iter().filter(|(_, row)| row.retired_at.is_none()).collect();
        let us = self.chunks.node();
        let bandwidth = self.peers.bandwidth();
        let calendars: BTreeMap<NodeId, _> = live.iter().map(|(node, _)| (*node, bandwidth.calendar(*node))).collect();
        let rate = |node: NodeId| {
            let calendar = calendars.get(&node).filter(|_| node != us)?;
            Some(LinkRate { calendar, measured: bandwidth.throughput(node) })
        };
        let nodes = live.iter().filter(|(node, _)| wanted(*node)).map(|(node, row)| {
            // This node can fetch from any other node. Another node's backlog is estimated from this node's link to it.
            let over: Vec<LinkRate<'_>> = if *node == us {
                live.iter().filter_map(|(other, _)| rate(*other)).collect()
            } else {
                rate(*node).into_iter().collect()
            };
            NodeCopies {
                node: *node,
                medium: row.medium.clone(),
                expected: row.expected,
                received: row.received,
                backlog: estimate_backlog(row, &over, bandwidth.minute_of_day()),
                directory: None,
            }
        });
        let nodes = nodes.collect();
        let without_source = self.counters.sourceless_chunk_count();
        Ok(ImagesReport { head, nodes, has_directory: self.chunks.store().is_some(), without_source })
    }

    /// Returns the figures of this node's chunk directory.
    pub fn local_directory_state(&self) -> Option<ChunkDirectoryFigures> {
        let counters = self.chunks.store()?.directory().stats();
        let now = self.requests.clock().now().millis();
        let age = counters.stored.oldest_check.map_or(0, |at| now.saturating_sub(at.millis()));
        Some(ChunkDirectoryFigures {
            chunks: counters.stored.count,
            bytes: counters.stored.bytes,
            oldest_check_age: Duration::from_millis(u64::try_from(age).unwrap_or(0)),
            bad: counters.bad.iter().sum(),
        })
    }

    async fn query_directories(&self, nodes: Vec<NodeId>) -> BTreeMap<NodeId, ChunkDirectoryFigures> {
        let us = self.chunks.node();
        let mut queries = JoinSet::new();
        for node in nodes.into_iter().filter(|node| *node != us && self.peers.is_reachable(*node)) {
            let peers = self.peers.clone();
            queries.spawn(async move { (node, timeout(ANSWER_TIME_MAX, peers.fetch_inventory(node)).await) });
        }
        let mut by_node: BTreeMap<NodeId, ChunkDirectoryFigures> =
            self.local_directory_state().map(|own| (us, own)).into_iter().collect();
        while let Some(answer) = queries.join_next().await {
            if let Ok((node, Ok(Ok(report)))) = answer {
                by_node.insert(node, ChunkDirectoryFigures::from_report(&report));
            }
        }
        by_node
    }
}

impl ChunkDirectoryFigures {
    fn from_report(report: &ChunkInventory) -> Self {
        let ages = report.partitions.iter().map(|partition| partition.oldest_check_age);
        Self {
            chunks: report.partitions.iter().map(|partition| partition.count).sum(),
            bytes: report.partitions.iter().map(|partition| partition.bytes).sum(),
            oldest_check_age: ages.max().unwrap_or_default(),
            bad: report.bad,
        }
    }
}
