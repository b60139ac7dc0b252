//! Faults of whole servers: a rollback to an older copy of the disk, a clone that runs beside the original, and changed
//! addresses. A copy is made between two ticks, so it holds the data that would certainly survive a power cut at that moment.

use super::chunks::{SITES_MIN, chunks_of};
use super::cluster::{HostProcess, NodeClone, SPARE, SimCluster, SimServer, host};
use super::engine::Rows;
use super::log::LogContents;
use super::outboxes;
use crate::checks::FakedSyncPeriod;
use crate::checks::provisional::BreakCause;
use crate::faults::{bit_rot, directories};
use plantao_node_rules::rows;
use plantao_test_harness::command::nanos;
use rand::rngs::StdRng;
use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use turmoil::Sim;

/// A copy of a node's data directory and of its simulated disks.
pub(crate) struct ServerSnapshot {
    log: LogContents,
    /// The rows of each engine, by the engine's path within the data directory.
    engines: BTreeMap<PathBuf, Arc<Rows>>,
    /// The directory that holds the copies of the real files.
    files: PathBuf,
    made_ns: u64,
}

impl SimServer {
    /// Replaces the server's data directory and simulated disks with the copy.
    fn roll_back(&self, data: &Path, copy: &ServerSnapshot) -> io::Result<()> {
        if data.exists() {
            fs::remove_dir_all(data)?;
        }
        fs::rename(&copy.files, data)?;
        self.log.roll_back(&copy.log);
        self.engine.roll_back(data, &copy.engines);
        self.chunks.roll_back(bit_rot::chunk_files(&data.join("chunks"))?.into_iter().collect());
        Ok(())
    }
}

impl SimCluster {
    /// Copies a node's data directory and simulated disks.
    pub(crate) fn copy(&self, sim: &Sim<'static>, id: u64) -> io::Result<ServerSnapshot> {
        let data = self.data_dir(id);
        let files = self.options.directory.join(format!("copy-{id}"));
        directories::copy(&data, &files)?;
        let server = &self.servers[&id];
        let log = server.log.durable_contents();
        let engines = server.engine.synced_rows(&data);
        Ok(ServerSnapshot { log, engines, files, made_ns: nanos(sim.elapsed()) })
    }

    /// Rolls a stopped node back to an older copy of its directory.
    pub(crate) fn roll_back(&self, sim: &Sim<'static>, id: u64, copy: &ServerSnapshot) -> io::Result<()> {
        let server = &self.servers[&id];
        server.roll_back(&self.data_dir(id), copy)?;
        self.replaced_disks.borrow_mut().insert(id);
        let period = FakedSyncPeriod { node: server.node_id(), from_ns: copy.made_ns, to_ns: nanos(sim.elapsed()) };
        self.faked_syncs.borrow_mut().push(period);
        self.record_outbox_break(id, sim.elapsed(), BreakCause::RolledBack { copied_ns: copy.made_ns });
        Ok(())
    }

    /// Whether losing the directories of these nodes would lose an image. Reads many chunks, so do not call it on every tick.
    pub(crate) fn hold_last_image_copies(&self, nodes: &[u64]) -> io::Result<bool> {
        let (theirs, others): (Vec<u64>, Vec<u64>) = self.servers.keys().partition(|id| nodes.contains(id));
        let others: Vec<PathBuf> = others.into_iter().map(|id| self.chunk_directory(id)).collect();
        let mut holders: BTreeMap<PathBuf, usize> = BTreeMap::new();
        for directory in theirs.into_iter().map(|id| self.chunk_directory(id)) {
            for file in bit_rot::chunk_files(&directory)? {
                *holders.entry(file.strip_prefix(&directory).map_err(io::Error::other)?.to_owned()).or_default() += 1;
            }
        }
        let named = self.chunks_of_images();
        let is_needed = |place: &Path, count: usize| {
            let name = place.file_name().unwrap_or_default().to_string_lossy();
            // Two receipts are enough to commit an image, so a commit that needs this chunk may be in flight.
            count >= SITES_MIN || named.contains(&*name)
        };
        Ok(holders.iter().any(|(place, count)| is_needed(place, *count) && !bit_rot::has_good_copy_in(&others, place)))
    }

    /// The names of all chunks that images need, according to the node with the highest applied index.
    fn chunks_of_images(&self) -> BTreeSet<String> {
        let running = self.running.borrow();
        let Some(node) = running.values().max_by_key(|node| node.applied_index()) else { return BTreeSet::new() };
        let images = rows::images(node.view(), None, usize::MAX).unwrap_or_default();
        let chunks = images.into_iter().flat_map(|(_, row)| chunks_of(node.view(), &row));
        chunks.map(|chunk| chunk.to_string()).collect()
    }

    /// Moves a stopped node's directory aside, so that the node rejoins at its next start. Returns the old outbox's new path.
    pub(crate) fn set_aside(&self, sim: &Sim<'static>, id: u64) -> io::Result<PathBuf> {
        let data = self.data_dir(id);
        let server = &self.servers[&id];
        let number = server.node_id();
        // The records of reads that the node has made since its rollback are lost too.
        if let Some(period) = self.faked_syncs.borrow_mut().iter_mut().rfind(|period| period.node == number) {
            self.record_outbox_break(id, sim.elapsed(), BreakCause::SetAside { old_since_ns: period.to_ns });
            period.to_ns = nanos(sim.elapsed());
        }
        let aside = data.with_file_name(format!("data-{number}"));
        fs::rename(&data, &aside)?;
        server.log.roll_back(&LogContents::default());
        server.engine.roll_back(&data, &BTreeMap::new());
        server.chunks.roll_back(BTreeSet::new());
        self.replaced_disks.borrow_mut().insert(id);
        Ok(aside.join(outboxes::DIRECTORY))
    }

    /// Starts a clone of a node on the spare host, while the original keeps running.
    pub(crate) fn start_clone(&self, sim: &mut Sim<'static>, id: u64, copy: &ServerSnapshot) -> io::Result<()> {
        let directory = self.options.directory.join("twin");
        fs::create_dir(&directory)?;
        let text = fs::read_to_string(self.directory(id).join("config.toml"))?;
        let data = directory.join("data");
        let text = text.replace(&format!("{:?}", self.data_dir(id)), &format!("{data:?}"));
        fs::write(directory.join("config.toml"), text)?;
        let server = Arc::new(SimServer::new(id, &self.options));
        server.roll_back(&data, copy)?;
        self.node_clone.replace(Some(NodeClone { server, directory }));
        self.host_processes.borrow_mut().insert(SPARE, HostProcess::NodeClone);
        sim.bounce(host(SPARE));
        Ok(())
    }

    /// Stops the clone and deletes its directory.
    pub(crate) fn stop_clone(&self, sim: &mut Sim<'static>) -> io::Result<()> {
        sim.crash(host(SPARE));
        self.host_processes.borrow_mut().remove(&SPARE);
        self.node_clone.take().map_or(Ok(()), |node_clone| fs::remove_dir_all(node_clone.directory))
    }

    /// Crashes each listed node, and restarts it on the host paired with it.
    pub(crate) fn relocate(&self, sim: &mut Sim<'static>, nodes: &[(u64, u64)], random: &mut StdRng) -> io::Result<()> {
        for (id, _) in nodes {
            let place = self.host_id(*id);
            self.crash(sim, *id, random);
            self.record_outbox_break(*id, sim.elapsed(), BreakCause::Moved);
            self.host_processes.borrow_mut().remove(&place);
        }
        for (id, place) in nodes {
            self.host_processes.borrow_mut().insert(*place, HostProcess::Node(*id));
            self.configure(*id, *place)?;
            sim.bounce(host(*place));
        }
        Ok(())
    }
}
