//! The chunks of restored images and backups, into the new node's chunk directory.

use crate::app::Platform;
use crate::archive::{Sources, chunks_of_image};
use crate::chunks::{ChunkDirectory, DirectoryOptions};
use crate::cmd::archived::Progress;
use crate::cmd::repositories;
use crate::config::Config;
use crate::storage::scan::scan;
use anyhow::Context;
use plantao_client::archive::chunk_path;
use plantao_domain::rows::{self, ImageRow, prefix};
use plantao_domain::{ChunkId, ImageId, View};

/// Gives the bytes of the wanted images. Missing chunks are noted in `sources`.
pub(in crate::cmd) fn put_chunks(
    config: &Config,
    sources: &Sources,
    view: &dyn View,
    is_wanted: impl Fn(ImageId) -> bool,
) -> anyhow::Result<u64> {
    let directory = open_directory(config)?;
    let (progress, total, mut bytes) = (Progress::new(), rows::images_head(view)?.image_bytes, 0);
    for image in scan::<ImageRow>(view, prefix::IMAGE) {
        let (id, row) = image.map(|(id, row)| (ImageId::from_bytes(id), row))?;
        if !is_wanted(id) {
            continue;
        }
        for chunk in chunks_of_image(view, &row)? {
            if !put_chunk(&directory, sources, chunk)? {
                sources.note_loss([format!("{} of image {id}", chunk_path(chunk.as_bytes()))]);
            }
        }
        bytes += row.bytes;
        progress.show(format_args!("images: {} of {} MiB", bytes >> 20, total >> 20));
    }
    Ok(bytes)
}

/// How many images have a chunk whose file no source has. It reads no chunk.
pub(super) fn count_absent(sources: &Sources, view: &dyn View) -> anyhow::Result<u64> {
    let (listed, mut count) = (sources.listed_chunks()?, 0);
    for image in scan::<ImageRow>(view, prefix::IMAGE) {
        count += u64::from(chunks_of_image(view, &image?.1)?.iter().any(|chunk| !listed.contains(chunk)));
    }
    Ok(count)
}

/// As [`put_chunks`], for the backups of the clinic's other computers.
pub(super) fn put_backups(config: &Config, sources: &Sources, view: &dyn View) -> anyhow::Result<()> {
    let directory = open_directory(config)?;
    let unfinished = repositories::each_chunk(sources, view, &mut |chunk| put_chunk(&directory, sources, chunk))?;
    repositories::warn_of_unfinished(unfinished);
    Ok(())
}

fn open_directory(config: &Config) -> anyhow::Result<ChunkDirectory> {
    let Platform { clock, entropy, .. } = Platform::default();
    let options = DirectoryOptions { path: config.chunk_dir(), reserve_bytes: config.chunks.reserve_bytes };
    ChunkDirectory::open(options, clock, entropy).context("the chunk directory cannot be made")
}

/// Gives `false` if no source has the chunk.
fn put_chunk(directory: &ChunkDirectory, sources: &Sources, chunk: ChunkId) -> anyhow::Result<bool> {
    if directory.held(&chunk).is_none() || directory.get(chunk).is_err() {
        let Some(sealed) = sources.chunk(chunk)? else { return Ok(false) };
        directory.put(chunk, &sealed).context("an image cannot be stored: check the free space")?;
    }
    Ok(true)
}
