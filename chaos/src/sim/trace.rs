//! A running hash of the nodes' Raft status and the clients' calls. Equal seeds must give equal hashes, or the simulation is not
//! deterministic.

use crate::workload::history::Call;
use plantao_net::time::millis;
use plantao_node_raft::consensus::status::RaftStatus;
use std::collections::BTreeMap;
use std::fs::File;
use std::io::{self, BufWriter, Write};
use std::path::Path;
use std::time::Duration;

pub(crate) struct RunTrace {
    hash: u64,
    /// An optional text log of the hashed status. A diff of two such files shows where two runs diverge.
    file: Option<BufWriter<File>>,
}

impl RunTrace {
    pub(crate) fn new(path: Option<&Path>) -> io::Result<Self> {
        let file = path.map(File::create).transpose()?.map(BufWriter::new);
        Ok(Self { hash: 0xcbf2_9ce4_8422_2325, file })
    }

    /// Adds every node's status after a tick to the trace.
    pub(crate) fn add_statuses(&mut self, time: Duration, nodes: &BTreeMap<u64, RaftStatus>) -> io::Result<()> {
        for (&id, status) in nodes {
            let words = [
                millis(time),
                id,
                status.term,
                status.last_index,
                status.committed_index,
                status.applied_index,
                status.leader.unwrap_or(0),
            ];
            self.hash_words(&words);
            if let Some(file) = &mut self.file {
                writeln!(file, "{words:?}")?;
            }
        }
        Ok(())
    }

    /// Adds the clients' calls to the trace.
    pub(crate) fn add_calls(&mut self, calls: &[Call]) {
        for call in calls {
            self.hash_words(&[u64::from(call.client), call.invoked_ns, call.returned_ns.unwrap_or(0)]);
            self.hash_words(&[call.confirmed_index().unwrap_or(0)]);
        }
    }

    pub(crate) const fn hash(&self) -> u64 {
        self.hash
    }

    fn hash_words(&mut self, words: &[u64]) {
        for word in words {
            self.hash = (self.hash ^ word).wrapping_mul(0x0100_0000_01b3);
        }
    }
}
