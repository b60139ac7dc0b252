//! Copies the chunks of restored images and backups into the new node's chunk directory.

use anyhow::Context;
use plantao_node_app::app::Platform;
use plantao_node_app::config::Config;
use plantao_node_clinic::scan::scan_rows;
use plantao_node_ops::backup::archive::{ArchiveSources, chunks_of_image};
use plantao_node_rules::rows::{ImageRow, prefix};
use plantao_node_rules::{ChunkId, View};
use plantao_node_store::chunks::{ChunkDirectory, ChunkDirectoryOptions};
use plantao_text::Phrase;

/// Returns a callback that copies one chunk from the sources, and reports whether they have it.
pub(crate) fn chunk_copier<'a>(
    config: &Config,
    sources: &'a ArchiveSources,
) -> anyhow::Result<impl FnMut(ChunkId) -> anyhow::Result<bool> + use<'a>> {
    let Platform { clock, entropy, .. } = Platform::default();
    let options = ChunkDirectoryOptions { path: config.chunk_dir(), reserve_bytes: config.chunks.reserve_bytes };
    let directory =
        ChunkDirectory::open(options, clock, entropy).context(Phrase("server-chunk-directory-cannot-made"))?;
    Ok(move |chunk| put_chunk(&directory, sources, chunk))
}

/// Counts the images with a chunk file that no source has. It reads no chunk.
pub(super) fn count_incomplete_images(sources: &ArchiveSources, view: &dyn View) -> anyhow::Result<u64> {
    let listed = sources.stored_chunk_ids()?;
    let mut count = 0;
    for image in scan_rows::<ImageRow>(view, prefix::IMAGE) {
        let (_, image) = image?;
        count += u64::from(chunks_of_image(view, &image)?.iter().any(|chunk| !listed.contains(chunk)));
    }
    Ok(count)
}

fn put_chunk(directory: &ChunkDirectory, sources: &ArchiveSources, chunk: ChunkId) -> anyhow::Result<bool> {
    if directory.find_in_index(&chunk).is_none() || directory.get(chunk).is_err() {
        let Some(sealed) = sources.read_chunk(chunk)? else { return Ok(false) };
        directory.put(chunk, &sealed).context(Phrase("server-image-cannot-stored"))?;
    }
    Ok(true)
}
