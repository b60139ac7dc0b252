//! The restic repositories in restored rows, for `restore`, `verify`, `extract` and drills. No node runs here.

use super::arguments::ProgressPrinter;
use super::{ChunkScan, ChunkVisitor};
use anyhow::{Result, ensure};
use data_encoding::HEXLOWER;
use plantao_net::archive::sha256;
use plantao_node_clinic::plaintext::RowDecryptor;
use plantao_node_ops::backup::archive::{ArchiveSources, chunks_of_upload};
use plantao_node_rules::rows::{KeyOwner, PAGE_ROWS_MAX};
use plantao_node_rules::security::computers::{
    ComputerRow, FileContent, FileKind, FileName, FileRow, replicated_file_number_end, rows,
};
use plantao_node_rules::{ChunkId, View};
use plantao_text::text;

/// Calls `visit` for each chunk of all computers' backup files, including files that restic has deleted but an operator can
/// restore. A missing chunk is a loss, unless its file had not reached two sites.
pub(super) fn visit_backup_chunks(
    sources: &ArchiveSources,
    view: &dyn View,
    visit: ChunkVisitor<'_>,
    scan: &mut ChunkScan,
) -> Result<()> {
    let progress = ProgressPrinter::new();
    let mut written = 0_u64;
    for computer in rows::computers(view)? {
        let mut from = 0;
        let copied_below = replicated_file_number_end(view, computer.id)?;
        while let files @ [.., last] = &rows::file_arrivals(view, computer.id, from, PAGE_ROWS_MAX)?[..] {
            for file in files {
                let lost = scan.scan_file(view, chunks_of_upload(view, file.upload)?, visit)?;
                if !lost.is_empty() && file.number < copied_below {
                    let file = repository_path(file.file);
                    sources.record_loss([text!("server-of-backups", file, name = computer.name)]);
                    scan.lost_chunks.extend(lost);
                } else if !lost.is_empty() {
                    scan.unfinished += 1;
                }
                written += 1;
                progress.print_if_due(text!("server-backups-of-computers", written));
            }
            from = last.number + 1;
        }
    }
    Ok(())
}

/// Reads a repository file, and verifies its bytes against the digest in its name. Returns `None` if a chunk is missing.
pub(crate) fn read_repository_file(
    plain: &RowDecryptor<'_>,
    computer: &ComputerRow,
    file: FileName,
    row: &FileRow,
    fetch: &dyn Fn(ChunkId) -> Result<Option<Vec<u8>>>,
) -> Result<Option<Vec<u8>>> {
    let mut bytes = Vec::new();
    match &row.content {
        FileContent::Small(frame) => bytes.extend_from_slice(&plain.decrypt_small_file(computer, frame)?),
        FileContent::Chunks(upload) => {
            for chunk in chunks_of_upload(plain.view(), *upload)? {
                let Some(sealed) = fetch(chunk)? else { return Ok(None) };
                bytes.extend_from_slice(&plain.decrypt_chunk(KeyOwner::Unit(computer.unit), sealed)?);
            }
        }
    }
    let is_right = file.kind == FileKind::Config || sha256(&bytes) == file.sha256;
    let name = &computer.name;
    ensure!(is_right, text!("server-of-restored-with-different-content", file = repository_path(file), name));
    Ok(Some(bytes))
}

/// Returns the file's relative path in a restic repository.
pub(crate) fn repository_path(file: FileName) -> String {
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
