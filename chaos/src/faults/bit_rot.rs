//! Injects and detects bit rot in stored chunks. A chunk is a file named after its digest.

use plantao_node_store::crypto::chunk_cipher::chunk_id;
use plantao_test_harness::seed::SeededRng;
use std::fs;
use std::io;
use std::path::{Path, PathBuf};

/// Lists the chunk files in a directory's partitions, sorted so that the order does not depend on the file system.
pub(crate) fn list_chunk_files(directory: &Path) -> io::Result<Vec<PathBuf>> {
    let mut files = Vec::new();
    for partition in fs::read_dir(directory).into_iter().flatten() {
        let partition = partition?.path();
        if partition.file_name().is_some_and(|name| name.len() == 2) {
            for file in fs::read_dir(partition)? {
                files.push(file?.path());
            }
        }
    }
    files.sort();
    Ok(files)
}

/// Whether the file's digest matches its name.
fn is_chunk_intact(path: &Path) -> bool {
    let name = path.file_name().and_then(|name| name.to_str());
    fs::read(path).is_ok_and(|bytes| Some(chunk_id(&bytes).to_string().as_str()) == name)
}

/// Lists the chunk files whose digests do not match their names.
pub(crate) fn list_corrupt_chunks(directory: &Path) -> io::Result<Vec<PathBuf>> {
    let mut files = list_chunk_files(directory)?;
    files.retain(|path| !is_chunk_intact(path));
    Ok(files)
}

/// Whether one of these chunk directories has a good copy at the relative path `place`.
pub(crate) fn has_good_copy_in(directories: &[PathBuf], relative_path: &Path) -> bool {
    directories.iter().any(|directory| is_chunk_intact(&directory.join(relative_path)))
}

/// Flips a bit in a chunk below `directory` that has a good copy in one of `others`, because nothing could repair the last copy.
/// Returns `false` if there is no such chunk.
pub(crate) fn flip_bit_in_chunk(directory: &Path, others: &[PathBuf], rng: &mut SeededRng) -> io::Result<bool> {
    let mut files = list_chunk_files(directory)?;
    while !files.is_empty() {
        let path = files.swap_remove(usize::try_from(rng.next_below(files.len() as u64)).unwrap_or(0));
        let Ok(relative_path) = path.strip_prefix(directory) else { continue };
        if !has_good_copy_in(others, relative_path) {
            continue;
        }
        let mut bytes = fs::read(&path)?;
        let offset = usize::try_from(rng.next_below(bytes.len() as u64)).unwrap_or(0);
        let Some(byte) = bytes.get_mut(offset) else { continue };
        *byte ^= 1 << rng.next_below(8);
        fs::write(path, bytes)?;
        return Ok(true);
    }
    Ok(false)
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    #[test]
    fn bit_flips_only_in_a_chunk_with_a_good_copy_elsewhere() {
        let home = tempfile::tempdir().unwrap();
        let bytes = vec![7; 500];
        let name = chunk_id(&bytes).to_string();
        let [here, there] = ["here", "there"].map(|node| home.path().join(node));
        let file = |node: &Path| node.join(&name[..2]).join(&name);
        let mut rng = SeededRng::new(1, 1);
        fs::create_dir_all(file(&here).parent().unwrap()).unwrap();
        fs::write(file(&here), &bytes).unwrap();
        assert!(!flip_bit_in_chunk(&here, std::slice::from_ref(&there), &mut rng).unwrap());
        assert_eq!(list_corrupt_chunks(&here).unwrap(), [] as [PathBuf; 0]);
        fs::create_dir_all(file(&there).parent().unwrap()).unwrap();
        fs::write(file(&there), &bytes).unwrap();
        assert!(flip_bit_in_chunk(&here, std::slice::from_ref(&there), &mut rng).unwrap());
        assert_eq!(list_corrupt_chunks(&here).unwrap(), [file(&here)]);
        let flipped: u32 = fs::read(file(&here)).unwrap().iter().map(|byte| (byte ^ 7).count_ones()).sum();
        assert_eq!(flipped, 1);
        assert!(!flip_bit_in_chunk(&there, std::slice::from_ref(&here), &mut rng).unwrap());
    }
}
