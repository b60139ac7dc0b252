//! Writes the backups of one computer as a directory that restic opens, with its password beside it.

use super::walk::ChunkFetcher;
use crate::archive::arguments::ProgressPrinter;
use crate::archive::restic;
use crate::common::console::write_line;
use anyhow::{Context as _, Result, bail, ensure};
use data_encoding::HEXLOWER;
use plantao_net::time::format_rfc3339;
use plantao_node_clinic::plaintext::RowDecryptor;
use plantao_node_rules::rows::PAGE_ROWS_MAX;
use plantao_node_rules::security::computers::{FileKind, first_visible_restic_key, rows, snapshots};
use plantao_text::{Phrase, Text, text};
use std::fs;
use std::io::Write as _;
use std::os::unix::fs::OpenOptionsExt as _;
use std::path::Path;

/// Writes the repository, and returns the files that lack a chunk. Skips locks and deleted files; an earlier `--at` has the
/// latter.
pub(super) fn write_restic_repository(
    plain: &RowDecryptor<'_>,
    name: &str,
    chunks: ChunkFetcher<'_>,
    out: &Path,
) -> Result<Vec<Text>> {
    let Some(computer) = rows::computer(plain.view(), name)? else {
        bail!(text!("server-copy-no-backups-of-computer", plain = computer_names(plain)?.join(", ")))
    };
    let (repository, password) = (out.join("repository"), out.join("password"));
    let progress = ProgressPrinter::new();
    let mut written = 0_u64;
    let mut incomplete = Vec::new();
    for kind in FileKind::ALL.into_iter().filter(|kind| *kind != FileKind::Lock) {
        let first_number = if kind == FileKind::Key { first_visible_restic_key(plain.view(), &computer)? } else { 0 };
        let mut after = None;
        loop {
            let page = rows::backup_files(plain.view(), computer.id, kind, after, PAGE_ROWS_MAX)?;
            let Some((last, _)) = page.last() else { break };
            after = Some(last.sha256);
            for (file, row) in page.iter().filter(|(_, row)| row.deleted_at.is_none() && row.number >= first_number) {
                let Some(bytes) = restic::read_repository_file(plain, &computer, *file, row, chunks)? else {
                    incomplete.push(text!("server-of-backups", file = restic::repository_path(*file), name));
                    continue;
                };
                let path = repository.join(restic::repository_path(*file));
                fs::create_dir_all(path.parent().unwrap_or(out))?;
                fs::write(path, bytes).context(Phrase("server-file-cannot-written"))?;
                written += 1;
                progress.print_if_due(text!("server-backups-of-computers", written));
            }
        }
    }
    ensure!(written > 0, text!("server-copy-no-backup", name));
    fs::create_dir_all(repository.join("locks"))?;
    let mut file = fs::File::options().write(true).create_new(true).mode(0o600).open(&password)?;
    writeln!(file, "{}", plain.computer_secrets(&computer)?.restic_password)?;
    let (repository, password) = (repository.display(), password.display());
    let restic = format!("restic --repo {repository} --password-file {password}");
    write_line(text!("server-files-of-written", written, name, repository))?;
    for snapshot in snapshots(plain.view(), &computer, None)? {
        let id = HEXLOWER.encode(&snapshot.id[..4]);
        let time = format_rfc3339(snapshot.stored_at.millis()).unwrap_or_default();
        if snapshot.is_complete {
            write_line(text!("server-last-complete-snapshot", id, time, restic))?;
            return Ok(incomplete);
        }
        write_line(text!("server-snapshot-of-incomplete", id, time))?;
    }
    write_line(text!("server-no-snapshot-complete-next", restic))?;
    Ok(incomplete)
}

/// Lists the names of the computers that have backups in the state.
pub(super) fn computer_names(plain: &RowDecryptor<'_>) -> Result<Vec<String>> {
    Ok(rows::computers(plain.view())?.into_iter().map(|row| row.name).collect())
}
