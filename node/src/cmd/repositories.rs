//! The restic repositories in restored rows, for `restore`, `verify`, `extract` and drills. No node runs here.

use super::archived::Progress;
use super::lacks::{ChunkScan, Take};
use anyhow::{Result, ensure};
use data_encoding::HEXLOWER;
use plantao_client::archive::sha256;
use plantao_domain::computers::{ComputerRow, Content, FileKind, FileName, FileRow, copied_below, rows};
use plantao_domain::rows::{KeyOwner, PAGE_ROWS_MAX};
use plantao_domain::{ChunkId, View};
use plantao_message::text;
use plantao_node_data::archive::{Sources, chunks_of_upload};
use plantao_node_data::requests::Plaintext;

/// Calls `take` for each chunk of all computers' backup files, including files that restic has deleted but an operator can
/// restore. A missing chunk is a loss, unless its file had not reached two sites.
pub(super) fn each_chunk(sources: &Sources, view: &dyn View, take: Take<'_>, walked: &mut ChunkScan) -> Result<()> {
    let (progress, mut done) = (Progress::new(), 0_u64);
    for computer in rows::computers(view)? {
        let (mut from, copied_below) = (0, copied_below(view, computer.id)?);
        while let files @ [.., last] = &rows::arrivals(view, computer.id, from, PAGE_ROWS_MAX)?[..] {
            for file in files {
                let lost = walked.offer(view, chunks_of_upload(view, file.upload)?, take)?;
                if !lost.is_empty() && file.number < copied_below {
                    sources.note_loss([text!("server-of-backups", file = path(file.file), name = computer.name)]);
                    walked.lost_chunks.extend(lost);
                } else if !lost.is_empty() {
                    walked.unfinished += 1;
                }
                done += 1;
                progress.show(text!("server-backups-of-computers", written = done));
            }
            from = last.number + 1;
        }
    }
    Ok(())
}

/// Reads a repository file, and verifies its bytes against the digest in its name. Returns `None` if a chunk is missing.
pub(super) fn read(
    plain: &Plaintext<'_>,
    computer: &ComputerRow,
    (file, row): (FileName, &FileRow),
    fetch: &dyn Fn(ChunkId) -> Result<Option<Vec<u8>>>,
) -> Result<Option<Vec<u8>>> {
    let mut bytes = Vec::new();
    match &row.content {
        Content::Small(frame) => bytes.extend_from_slice(&plain.small_file(computer, frame)?),
        Content::Chunks(upload) => {
            for chunk in chunks_of_upload(plain.view(), *upload)? {
                let Some(sealed) = fetch(chunk)? else { return Ok(None) };
                bytes.extend_from_slice(&plain.chunk(KeyOwner::Unit(computer.unit), sealed)?);
            }
        }
    }
    let is_right = file.kind == FileKind::Config || sha256(&bytes) == file.sha256;
    ensure!(is_right, text!("server-of-restored-with-different-content", file = path(file), name = computer.name));
    Ok(Some(bytes))
}

/// Returns the file's relative path in a restic repository.
pub(super) fn path(file: FileName) -> String {
    let name = HEXLOWER.encode(&file.sha256);
    match file.kind {
        FileKind::Config => "config".to_owned(),
        FileKind::Key => format!("keys/{name}"),
        FileKind::Lock => format!("locks/{name}"),
        FileKind::Snapshot => format!("snapshots/{name}"),
        FileKind::Index => format!("index/{name}"),
        FileKind::Pack => format!("data/{:02x}/{name}", file.sha256[0]),
    }
}
