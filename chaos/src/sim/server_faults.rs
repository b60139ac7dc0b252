//! Faults of whole servers: a rollback to an older copy of the disk, a clone that runs beside the original, and changed
//! addresses. A copy is made between two ticks, so it holds the data that would certainly survive a power cut at that moment.

use super::chunks::{SITES_MIN, chunks_of_image};
use super::cluster::{HostProcess, NodeClone, SPARE_HOST, SimCluster, SimServer, host_name};
use super::engine::Rows;
use super::log::LogContents;
use super::outboxes;
use crate::checks::FakedSyncPeriod;
use crate::checks::provisional::OutboxDiscontinuityCause;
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
    copied_ns: u64,
}

impl SimServer {
    /// Replaces the server's data directory and simulated disks with the copy.
    fn roll_back(&self, data: &Path, snapshot: &ServerSnapshot) -> io::Result<()> {
        if data.exists() {
            fs::remove_dir_all(data)?;
        }
        fs::rename(&snapshot.files, data)?;
        self.log.roll_back(&snapshot.log);
        self.engine.roll_back(data, &snapshot.engines);
        self.chunks.roll_back(bit_rot::list_chunk_files(&data.join("chunks"))?.into_iter().collect());
        Ok(())
    }
}

impl SimCluster {
    /// Copies a node's data directory and simulated disks.
    pub(crate) fn snapshot_server(&self, sim: &Sim<'static>, id: u64) -> io::Result<ServerSnapshot> {
        let data = self.data_dir(id);
        let files = self.options.directory.join(format!("copy-{id}"));
        directories::copy_directory(&data, &files)?;
        let server = &self.servers[&id];
        let log = server.log.durable_contents();
        let engines = server.engine.synced_rows_by_engine(&data);
        Ok(ServerSnapshot { log, engines, files, copied_ns: nanos(sim.elapsed()) })
    }

    /// Rolls a stopped node back to an older copy of its directory.
    pub(crate) fn roll_back(&self, sim: &Sim<'static>, id: u64, snapshot: &ServerSnapshot) -> io::Result<()> {
        let server = &self.servers[&id];
        server.roll_back(&self.data_dir(id), snapshot)?;
        self.replaced_disks.borrow_mut().insert(id);
        let period =
            FakedSyncPeriod { node: server.node_id(), from_ns: snapshot.copied_ns, to_ns: nanos(sim.elapsed()) };
        self.faked_syncs.borrow_mut().push(period);
        self.record_outbox_break(
            id,
            sim.elapsed(),
            OutboxDiscontinuityCause::RolledBack { copied_ns: snapshot.copied_ns },
        );
        Ok(())
    }

    /// Whether losing the directories of these nodes would lose an image. Reads many chunks, so do not call it on every tick.
    pub(crate) fn hold_only_copy_of_an_image(&self, nodes: &[u64]) -> io::Result<bool> {
        let (affected, others): (Vec<u64>, Vec<u64>) = self.servers.keys().partition(|id| nodes.contains(id));
        let others: Vec<PathBuf> = others.into_iter().map(|id| self.chunk_directory(id)).collect();
        let mut holders: BTreeMap<PathBuf, usize> = BTreeMap::new();
        for directory in affected.into_iter().map(|id| self.chunk_directory(id)) {
            for file in bit_rot::list_chunk_files(&directory)? {
                *holders.entry(file.strip_prefix(&directory).map_err(io::Error::other)?.to_owned()).or_default() += 1;
            }
        }
        let needed = self.chunks_of_images();
        let is_needed = |path: &Path, count: usize| {
            let name = path.file_name().unwrap_or_default().to_string_lossy();
            // Two receipts are enough to commit an image, so a commit that needs this chunk may be in flight.
            count >= SITES_MIN || needed.contains(&*name)
        };
        Ok(holders.iter().any(|(path, count)| is_needed(path, *count) && !bit_rot::has_good_copy_in(&others, path)))
    }

    /// The names of all chunks that images need, according to the node with the highest applied index.
    fn chunks_of_images(&self) -> BTreeSet<String> {
        let running = self.running.borrow();
        let Some(node) = running.values().max_by_key(|node| node.applied_index()) else { return BTreeSet::new() };
        let images = rows::images(node.view(), None, usize::MAX).unwrap_or_default();
        let chunks = images.into_iter().flat_map(|(_, row)| chunks_of_image(node.view(), &row));
        chunks.map(|chunk| chunk.to_string()).collect()
    }

    /// Moves a stopped node's directory aside, so that the node rejoins at its next start. Returns the old outbox's new path.
    pub(crate) fn set_data_dir_aside(&self, sim: &Sim<'static>, id: u64) -> io::Result<PathBuf> {
        let data_dir = self.data_dir(id);
        let server = &self.servers[&id];
        let number = server.node_id();
        // The records of reads that the node has made since its rollback are lost too.
        if let Some(period) = self.faked_syncs.borrow_mut().iter_mut().rfind(|period| period.node == number) {
            self.record_outbox_break(
                id,
                sim.elapsed(),
                OutboxDiscontinuityCause::SetAside { old_since_ns: period.to_ns },
            );
            period.to_ns = nanos(sim.elapsed());
        }
        let aside = data_dir.with_file_name(format!("data-{number}"));
        fs::rename(&data_dir, &aside)?;
        server.log.roll_back(&LogContents::default());
        server.engine.roll_back(&data_dir, &BTreeMap::new());
        server.chunks.roll_back(BTreeSet::new());
        self.replaced_disks.borrow_mut().insert(id);
        Ok(aside.join(outboxes::OUTBOX_DIRECTORY))
    }

    /// Starts a clone of a node on the spare host, while the original keeps running.
    pub(crate) fn start_clone(&self, sim: &mut Sim<'static>, id: u64, snapshot: &ServerSnapshot) -> io::Result<()> {
        let directory = self.options.directory.join("twin");
        fs::create_dir(&directory)?;
        let text = fs::read_to_string(self.directory(id).join("config.toml"))?;
        let data = directory.join("data");
        let text = text.replace(&format!("{:?}", self.data_dir(id)), &format!("{data:?}"));
        fs::write(directory.join("config.toml"), text)?;
        let server = Arc::new(SimServer::new(id, &self.options));
        server.roll_back(&data, snapshot)?;
        self.node_clone.replace(Some(NodeClone { server, directory }));
        self.host_processes.borrow_mut().insert(SPARE_HOST, HostProcess::NodeClone);
        sim.bounce(host_name(SPARE_HOST));
        Ok(())
    }

    /// Stops the clone and deletes its directory.
    pub(crate) fn stop_clone(&self, sim: &mut Sim<'static>) -> io::Result<()> {
        sim.crash(host_name(SPARE_HOST));
        self.host_processes.borrow_mut().remove(&SPARE_HOST);
        self.node_clone.take().map_or(Ok(()), |node_clone| fs::remove_dir_all(node_clone.directory))
    }

    /// Crashes each listed node, and restarts it on the host paired with it.
    pub(crate) fn move_to_hosts(
        &self,
        sim: &mut Sim<'static>,
        nodes: &[(u64, u64)],
        random: &mut StdRng,
    ) -> io::Result<()> {
        for (id, _) in nodes {
            let host_id = self.host_id(*id);
            self.cut_power(sim, *id, random);
            self.record_outbox_break(*id, sim.elapsed(), OutboxDiscontinuityCause::Moved);
            self.host_processes.borrow_mut().remove(&host_id);
        }
        for (id, host_id) in nodes {
            self.host_processes.borrow_mut().insert(*host_id, HostProcess::Node(*id));
            self.write_config(*id, *host_id)?;
            sim.bounce(host_name(*host_id));
        }
        Ok(())
    }
}
