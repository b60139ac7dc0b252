//! A running hash of the nodes' Raft status and the clients' calls. Equal seeds must give equal hashes, or the simulation is not
//! deterministic.

use crate::workload::history::Call;
use plantao_node_raft::consensus::status::RaftStatus;
use std::collections::BTreeMap;
use std::fs::File;
use std::io::{self, BufWriter, Write};
use std::path::Path;
use std::time::Duration;

pub(crate) struct Trace {
    hash: u64,
    /// An optional text log of the hashed status. A diff of two such files shows where two runs diverge.
    file: Option<BufWriter<File>>,
}

impl Trace {
    pub(crate) fn new(into: Option<&Path>) -> io::Result<Self> {
        let file = into.map(File::create).transpose()?.map(BufWriter::new);
        Ok(Self { hash: 0xcbf2_9ce4_8422_2325, file })
    }

    /// Adds every node's status after a tick to the trace.
    pub(crate) fn tick(&mut self, at: Duration, nodes: &BTreeMap<u64, RaftStatus>) -> io::Result<()> {
        for (&id, status) in nodes {
            let words = [
                u64::try_from(at.as_millis()).unwrap_or(u64::MAX),
                id,
                status.term,
                status.last_index,
                status.committed_index,
                status.applied_index,
                status.leader.unwrap_or(0),
            ];
            self.mix(&words);
            if let Some(file) = &mut self.file {
                writeln!(file, "{words:?}")?;
            }
        }
        Ok(())
    }

    /// Adds the clients' calls to the trace.
    pub(crate) fn history(&mut self, calls: &[Call]) {
        for call in calls {
            self.mix(&[u64::from(call.client), call.invoked_ns, call.returned_ns.unwrap_or(0)]);
            self.mix(&[call.confirmed_at().unwrap_or(0)]);
        }
    }

    pub(crate) const fn hash(&self) -> u64 {
        self.hash
    }

    fn mix(&mut self, words: &[u64]) {
        for word in words {
            self.hash = (self.hash ^ word).wrapping_mul(0x0100_0000_01b3);
        }
    }
}
