//! Faults of whole servers: a rollback to an older copy of the disk, a clone that runs beside the original, and changed
//! addresses. A copy is made between two ticks, so it holds the data that would certainly survive a power cut at that moment.

use super::chunks::{SITES_MIN, chunks_of};
use super::cluster::{Cluster, HostProcess, Machine, SPARE, Twin, host};
use super::engine::Rows;
use super::log::Image;
use super::outboxes;
use crate::checks::FakedSyncPeriod;
use crate::checks::provisional::Cause;
use crate::{directories, rot};
use plantao_chaos_common::ground::nanos;
use plantao_domain::rows;
use rand::rngs::StdRng;
use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use turmoil::Sim;

/// A copy of a node's data directory and of its simulated disks.
pub(crate) struct Copy {
    log: Image,
    /// The rows of each engine, by the engine's path within the data directory.
    engines: BTreeMap<PathBuf, Arc<Rows>>,
    /// The directory that holds the copies of the real files.
    files: PathBuf,
    made_ns: u64,
}

impl Machine {
    /// Replaces the server's data directory and simulated disks with the copy.
    fn put_back(&self, data: &Path, copy: &Copy) -> io::Result<()> {
        if data.exists() {
            fs::remove_dir_all(data)?;
        }
        fs::rename(&copy.files, data)?;
        self.log.put_back(&copy.log);
        self.engine.put_back(data, &copy.engines);
        self.chunks.put_back(rot::chunk_files(&data.join("chunks"))?.into_iter().collect());
        Ok(())
    }
}

impl Cluster {
    /// Copies a node's data directory and simulated disks.
    pub(crate) fn copy(&self, sim: &Sim<'static>, id: u64) -> io::Result<Copy> {
        let (data, files) = (self.data(id), self.options.directory.join(format!("copy-{id}")));
        directories::copy(&data, &files)?;
        let machine = &self.machines[&id];
        let (log, engines) = (machine.log.copied(), machine.engine.copied(&data));
        Ok(Copy { log, engines, files, made_ns: nanos(sim.elapsed()) })
    }

    /// Rolls a stopped node back to an older copy of its directory.
    pub(crate) fn put_back(&self, sim: &Sim<'static>, id: u64, copy: &Copy) -> io::Result<()> {
        let machine = &self.machines[&id];
        machine.put_back(&self.data(id), copy)?;
        self.renewed.borrow_mut().insert(id);
        let lie = FakedSyncPeriod { node: machine.number(), from_ns: copy.made_ns, to_ns: nanos(sim.elapsed()) };
        self.faked_syncs.borrow_mut().push(lie);
        self.record_outbox_break(id, sim.elapsed(), Cause::PutBack { copied_ns: copy.made_ns });
        Ok(())
    }

    /// Whether losing the directories of these nodes would lose an image. Reads many chunks, so do not call it on every tick.
    pub(crate) fn hold_last_image_copies(&self, nodes: &[u64]) -> io::Result<bool> {
        let (theirs, others): (Vec<u64>, Vec<u64>) = self.machines.keys().partition(|id| nodes.contains(id));
        let others: Vec<PathBuf> = others.into_iter().map(|id| self.chunk_directory(id)).collect();
        let mut holders: BTreeMap<PathBuf, usize> = BTreeMap::new();
        for directory in theirs.into_iter().map(|id| self.chunk_directory(id)) {
            for file in rot::chunk_files(&directory)? {
                *holders.entry(file.strip_prefix(&directory).map_err(io::Error::other)?.to_owned()).or_default() += 1;
            }
        }
        let named = self.chunks_of_images();
        let is_needed = |place: &Path, count: usize| {
            let name = place.file_name().unwrap_or_default().to_string_lossy();
            // Two receipts are enough to commit an image, so a commit that needs this chunk may be in flight.
            count >= SITES_MIN || named.contains(&*name)
        };
        Ok(holders.iter().any(|(place, count)| is_needed(place, *count) && !rot::is_good_in(&others, place)))
    }

    /// The names of all chunks that images need, according to the node with the highest applied index.
    fn chunks_of_images(&self) -> BTreeSet<String> {
        let running = self.running.borrow();
        let Some(node) = running.values().max_by_key(|node| node.digests().0) else { return BTreeSet::new() };
        let images = rows::images(node.view(), None, usize::MAX).unwrap_or_default();
        let chunks = images.into_iter().flat_map(|(_, row)| chunks_of(node.view(), &row));
        chunks.map(|chunk| chunk.to_string()).collect()
    }

    /// Moves a stopped node's directory aside, so that the node rejoins at its next start. Returns the old outbox's new path.
    pub(crate) fn set_aside(&self, sim: &Sim<'static>, id: u64) -> io::Result<PathBuf> {
        let (data, machine) = (self.data(id), &self.machines[&id]);
        let number = machine.number();
        // The records of reads that the node has made since its rollback are lost too.
        if let Some(lie) = self.faked_syncs.borrow_mut().iter_mut().rfind(|lie| lie.node == number) {
            self.record_outbox_break(id, sim.elapsed(), Cause::SetAside { old_since_ns: lie.to_ns });
            lie.to_ns = nanos(sim.elapsed());
        }
        let aside = data.with_file_name(format!("data-{number}"));
        fs::rename(&data, &aside)?;
        machine.log.put_back(&Image::default());
        machine.engine.put_back(&data, &BTreeMap::new());
        machine.chunks.put_back(BTreeSet::new());
        self.renewed.borrow_mut().insert(id);
        Ok(aside.join(outboxes::DIRECTORY))
    }

    /// Starts a clone of a node on the spare host, while the original keeps running.
    pub(crate) fn start_twin(&self, sim: &mut Sim<'static>, id: u64, copy: &Copy) -> io::Result<()> {
        let directory = self.options.directory.join("twin");
        fs::create_dir(&directory)?;
        let text = fs::read_to_string(self.directory(id).join("config.toml"))?;
        let data = directory.join("data");
        let text = text.replace(&format!("{:?}", self.data(id)), &format!("{data:?}"));
        fs::write(directory.join("config.toml"), text)?;
        let machine = Arc::new(Machine::new(id, &self.options));
        machine.put_back(&data, copy)?;
        self.twin.replace(Some(Twin { machine, directory }));
        self.tenants.borrow_mut().insert(SPARE, HostProcess::Twin);
        sim.bounce(host(SPARE));
        Ok(())
    }

    /// Stops the clone and deletes its directory.
    pub(crate) fn end_twin(&self, sim: &mut Sim<'static>) -> io::Result<()> {
        sim.crash(host(SPARE));
        self.tenants.borrow_mut().remove(&SPARE);
        self.twin.take().map_or(Ok(()), |twin| fs::remove_dir_all(twin.directory))
    }

    /// Crashes each listed node, and restarts it on the host paired with it.
    pub(crate) fn relocate(&self, sim: &mut Sim<'static>, nodes: &[(u64, u64)], random: &mut StdRng) -> io::Result<()> {
        for (id, _) in nodes {
            let place = self.place(*id);
            self.crash(sim, *id, random);
            self.record_outbox_break(*id, sim.elapsed(), Cause::Moved);
            self.tenants.borrow_mut().remove(&place);
        }
        for (id, place) in nodes {
            self.tenants.borrow_mut().insert(*place, HostProcess::Node(*id));
            self.configure(*id, *place)?;
            sim.bounce(host(*place));
        }
        Ok(())
    }
}
