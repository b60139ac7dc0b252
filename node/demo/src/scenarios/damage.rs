//! The demo scenarios in which one unit loses its chunk directory or has bits flipped in chunk files. No other part of the demo
//! touches a node's files; this part does because it simulates a broken disk.

use super::{Demo, all_images};
use crate::figures::DamageFigures;
use crate::unit_client;
use anyhow::Context;
use futures_util::TryStreamExt;
use futures_util::stream::{self, StreamExt};
use plantao_client::Cluster;
use plantao_client::services::LINEARIZABLE;
use plantao_messages::say;
use plantao_net::time::millis;
use plantao_node_local::local_cluster::LocalCluster;
use plantao_proto::public::v1;
use plantao_text::{Phrase, text};
use std::fs::{self, OpenOptions};
use std::os::unix::fs::FileExt;
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

/// The time allowed for a unit to repair all its copies.
const HEALED_MAX: Duration = Duration::from_secs(300);
const POLL_INTERVAL: Duration = Duration::from_millis(250);
/// The number of chunk files that get a flipped bit.
const DAMAGED_FILE_COUNT: usize = 10;
/// The number of images that are checked concurrently.
const AT_ONCE: usize = 4;
/// The length of a chunk's file name, in hexadecimal digits.
const NAME_CHARS: usize = 64;

/// The state of one node's chunks, summed over all images.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub(crate) struct ChunkTotals {
    chunks: u64,
    good: u64,
    bad: u64,
    unknown: u64,
    /// The number of images for which the node has no valid receipt.
    unreceipted: u64,
}

impl ChunkTotals {
    pub(crate) fn is_all_good(&self) -> bool {
        self.chunks > 0 && self.good == self.chunks && (self.bad, self.unknown, self.unreceipted) == (0, 0, 0)
    }
}

/// The setup of a damage scenario: the last unit is damaged, and proofs are requested through the first unit.
pub(crate) struct DamageSetup {
    pub(crate) at: usize,
    node: u64,
    unit: String,
    chunks: PathBuf,
    prover: Cluster,
    damaged: Cluster,
    images: Vec<v1::Image>,
}

impl DamageSetup {
    pub(crate) async fn new(cluster: &LocalCluster, client: &Cluster) -> anyhow::Result<Self> {
        let nodes = cluster.nodes();
        let at = nodes.iter().rposition(|node| node.spec().keyed).context("there is no unit")?;
        let first = nodes.iter().find(|node| node.spec().keyed).context("there is no unit")?;
        let node = &nodes[at];
        Ok(Self {
            at,
            node: node.id(),
            unit: node.name().to_owned(),
            chunks: node.data_dir().join("chunks"),
            prover: unit_client(client, first)?,
            damaged: unit_client(client, node)?,
            images: all_images(client).await?,
        })
    }

    /// Flips a bit in up to `files_max` chunk files. Returns the number of damaged files, and what the proof finds afterwards.
    async fn flip_bits(&self, files_max: usize) -> anyhow::Result<(u64, ChunkTotals)> {
        let files = chunk_files(&self.chunks)?;
        let spread = files.iter().step_by((files.len() / files_max).max(1)).take(files_max);
        let flipped = spread.map(|file| flip_one_bit(file)).collect::<anyhow::Result<Vec<_>>>()?;
        Ok((flipped.len() as u64, self.verify_copies().await?))
    }

    /// Damages one chunk of an image. A chunk's name does not show its owner, so a flip that the proof of the images misses is
    /// undone, and the next file is tried.
    pub(crate) async fn damage_one_chunk(&self) -> anyhow::Result<()> {
        anyhow::ensure!(!self.images.is_empty(), Phrase("server-clinic-no-photograph"));
        for file in chunk_files(&self.chunks)?.iter().take(2 * DAMAGED_FILE_COUNT) {
            let before = count_quarantined(&self.chunks)?;
            flip_one_bit(file)?;
            if self.verify_copies().await?.bad > 0 || count_quarantined(&self.chunks)? > before {
                return Ok(());
            }
            flip_one_bit(file)?;
        }
        anyhow::bail!("the proof has not found the damage")
    }

    /// Reads every image through the damaged unit. The reads return correct bytes, and make the unit replace its bad copy.
    pub(crate) async fn repair_by_reading(&self) -> anyhow::Result<ChunkTotals> {
        for image in &self.images {
            let variants = [Some(v1::ImageVariant::Original), image.thumbnail.then_some(v1::ImageVariant::Thumbnail)];
            for variant in variants.into_iter().flatten() {
                let read = Some(LINEARIZABLE);
                let image_id = image.id.clone();
                let request = v1::ReadImageRequest { read, image_id, variant: variant.into(), ..Default::default() };
                self.damaged.read_image(request, |_| Ok(())).await?;
            }
        }
        Box::pin(self.wait_until_repaired()).await
    }

    /// Requests the proof of every image, and sums the results for the damaged node.
    async fn verify_copies(&self) -> anyhow::Result<ChunkTotals> {
        let request =
            |image: &v1::Image| v1::VerifyImageRequest { read: Some(LINEARIZABLE), image_id: image.id.clone() };
        let asking = Vec::from_iter(self.images.iter().map(|image| self.prover.verify_image(request(image))));
        let answers: Vec<_> = stream::iter(asking).buffer_unordered(AT_ONCE).try_collect().await?;
        let copies = answers.iter().flat_map(|answer| &answer.copies);
        let mut all = ChunkTotals::default();
        for copy in copies.filter(|copy| copy.node_id == self.node && copy.placed) {
            all.chunks += u64::from(copy.chunks);
            all.good += u64::from(copy.good);
            all.bad += u64::from(copy.bad);
            all.unknown += u64::from(copy.unknown);
            all.unreceipted += u64::from(!copy.receipt);
        }
        Ok(all)
    }

    /// Polls until all of the node's copies are good or the timeout passes, and returns the last result.
    async fn wait_until_repaired(&self) -> anyhow::Result<ChunkTotals> {
        let deadline = Instant::now() + HEALED_MAX;
        loop {
            let now = self.verify_copies().await?;
            if now.is_all_good() || Instant::now() >= deadline {
                return Ok(now);
            }
            tokio::time::sleep(POLL_INTERVAL).await;
        }
    }
}

/// Removes a stopped unit's chunk directory, and waits until the unit has fetched all chunks again.
pub(super) async fn lose_chunk_directory(demo: &mut Demo<'_>) -> anyhow::Result<DamageFigures> {
    let stage = DamageSetup::new(demo.cluster, &demo.client).await?;
    let Demo { printer, lang, .. } = *demo;
    let node = stage.unit.clone();
    printer.print_step(text!("demo-directory-step", node));
    demo.cluster.stop(stage.at).await?;
    let files = chunk_files(&stage.chunks)?.len() as u64;
    fs::remove_dir_all(&stage.chunks)
        .with_context(|| text!("server-cannot-remove", chunks = stage.chunks.display()))?;
    demo.start_and_settle(stage.at).await?;
    let started_at = Instant::now();
    let now = Box::pin(stage.wait_until_repaired()).await?;
    let took = started_at.elapsed();
    let [lost, good, chunks] = [files, now.good, now.chunks].map(|count| printer.format_number(count));
    let text = say!(lang, "demo-directory-healed", node, files = lost, good, chunks);
    demo.show_claim("lost_directory_healed", files > 0 && now.is_all_good(), printer.with_duration(&text, took));
    Ok(DamageFigures { node, files, found: files, set_aside: 0, healed: now.good, healed_ms: millis(took) })
}

/// Flips a bit in ten chunk files of a running unit. The proof finds them, and the unit quarantines and replaces them.
pub(super) async fn corrupt_chunks(demo: &mut Demo<'_>) -> anyhow::Result<DamageFigures> {
    let stage = DamageSetup::new(demo.cluster, &demo.client).await?;
    let Demo { printer, lang, .. } = *demo;
    let node = stage.unit.clone();
    printer.print_step(text!("demo-rot-step", files = DAMAGED_FILE_COUNT, node));
    // Start with only good copies, so that any damage found later comes from this scenario.
    let before = Box::pin(stage.wait_until_repaired()).await?;
    let aside_before = count_quarantined(&stage.chunks)?;
    let (flipped, ChunkTotals { bad: found, .. }) = stage.flip_bits(DAMAGED_FILE_COUNT).await?;
    let started_at = Instant::now();
    let now = stage.repair_by_reading().await?;
    let took = started_at.elapsed();
    let set_aside = count_quarantined(&stage.chunks)?.saturating_sub(aside_before);
    let [good, chunks] = [now.good, now.chunks].map(|count| printer.format_number(count));
    let text = say!(lang, "demo-rot-healed", flipped, node, found, quarantined = set_aside, good, chunks);
    let holds = before.is_all_good() && flipped > 0 && set_aside >= flipped && now.is_all_good();
    demo.show_claim("rot_found_and_healed", holds, printer.with_duration(&text, took));
    Ok(DamageFigures { node, files: flipped, found, set_aside, healed: now.good, healed_ms: millis(took) })
}

/// Lists all chunk files of a directory, in order.
fn chunk_files(chunks: &Path) -> anyhow::Result<Vec<PathBuf>> {
    let entries = |directory: &Path| -> anyhow::Result<Vec<PathBuf>> {
        let entries =
            fs::read_dir(directory).with_context(|| text!("system-cannot-read", path = directory.display()))?;
        Ok(entries.collect::<std::io::Result<Vec<_>>>()?.iter().map(fs::DirEntry::path).collect())
    };
    let named = |path: &Path, length: usize| path.file_name().is_some_and(|name| name.len() == length);
    let mut files = Vec::new();
    for part in entries(chunks)?.into_iter().filter(|path| named(path, 2) && path.is_dir()) {
        files.extend(entries(&part)?.into_iter().filter(|path| named(path, NAME_CHARS)));
    }
    files.sort();
    Ok(files)
}

/// Counts the bad copies that the node has quarantined.
fn count_quarantined(chunks: &Path) -> anyhow::Result<u64> {
    match fs::read_dir(chunks.join("quarantine")) {
        Ok(entries) => Ok(entries.count() as u64),
        Err(error) if error.kind() == std::io::ErrorKind::NotFound => Ok(0),
        Err(error) => Err(error).context(Phrase("server-cannot-read-quarantine")),
    }
}

/// Flips one bit in the middle of a file.
fn flip_one_bit(file: &Path) -> anyhow::Result<()> {
    let failure = || format!("cannot change {}", file.display());
    let open = OpenOptions::new().read(true).write(true).open(file).with_context(failure)?;
    let middle = open.metadata().with_context(failure)?.len() / 2;
    let mut byte = [0];
    open.read_exact_at(&mut byte, middle).with_context(failure)?;
    byte[0] ^= 1;
    open.write_all_at(&byte, middle).with_context(failure)?;
    open.sync_all().with_context(failure)
}
