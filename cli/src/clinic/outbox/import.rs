//! `plantao outbox import`: hands the files of another outbox to a running node, which delivers them.
//!
//! ```text
//! each *.request, by name ─► the node ─► taken, or there already
//!                               └► needs a part ─► the same request with that file ─► …
//! ```
//! The files are encrypted, and the CLI decrypts none of them. The command changes nothing in the directory.

use super::fetch_outboxes;
use crate::exit::Exit;
use crate::failure::{Failure, Result};
use crate::output::files::read_failure;
use crate::output::{Report, Table};
use crate::session::Session;
use clap::Args;
use plantao_client::AdminNode;
use plantao_json::{Object, object};
use plantao_messages::{Lang, say};
use plantao_proto::admin::v1::{ImportOutboxRequest, ImportResult, OutboxState};
use plantao_text::{Phrase, text};
use std::fs::{self, File};
use std::io::{self, Read as _};
use std::path::{Path, PathBuf};

const REQUEST_BYTES_MAX: u64 = 128 << 10;
const PART_BYTES_MAX: u64 = 2 << 20;
/// The largest file has 2,048 chunks and a thumbnail. The factor of three allows for a node that restarts meanwhile.
const PARTS_MAX: usize = 3 * 2_049;

#[derive(Debug, Args)]
pub(super) struct ImportArgs {
    #[arg(value_name = "DIR", help = "help-outbox-import-directory")]
    directory: PathBuf,
    #[arg(long, value_name = "NODE", help = "help-outbox-import-node")]
    node: Option<String>,
}

/// The results for the requests of a directory.
#[derive(Default)]
pub(super) struct ImportCounts {
    pub(super) taken: u32,
    pub(super) already_waiting: u32,
    pub(super) already_delivered: u32,
    /// Each request that was left out, and why.
    pub(super) failures: Vec<(PathBuf, String)>,
}

/// Why a request was not imported.
enum ImportError {
    /// Only this request failed, so the import continues.
    File(String),
    /// The node would fail every request, so the import stops.
    Node(Failure),
}

pub(super) async fn run(args: ImportArgs, session: &Session) -> Result<Exit> {
    let files = find_requests(&args.directory)?;
    let (node, name) = choose_node(session, args.node.as_deref()).await?;
    let mut counts = ImportCounts::default();
    let mut stopped = None;
    let bar = session.out.progress_bar(files.len() as u64, "{wide_bar} {pos}/{len} {eta}");
    for file in files {
        match send_request(&node, &file).await {
            Ok(ImportResult::AlreadyWaiting) => counts.already_waiting += 1,
            Ok(ImportResult::AlreadyDelivered) => counts.already_delivered += 1,
            Ok(_) => counts.taken += 1,
            Err(ImportError::File(why)) => counts.failures.push((file, why)),
            Err(ImportError::Node(failure)) => {
                stopped = Some(failure);
                break;
            }
        }
        bar.inc(1);
    }
    bar.finish_and_clear();
    // Reports the imported requests before the error that stopped the rest.
    session.out.print_report(&import_report(session.out.lang, &name, &counts))?;
    if counts.taken + counts.already_waiting > 0 {
        session.hint(text!("outbox-see-delivery", node = name));
    }
    match stopped {
        Some(failure) => Err(failure),
        None if counts.failures.is_empty() => Ok(Exit::Done),
        None => Ok(Exit::Partial),
    }
}

/// Lists the requests in the directory, or else in its folder `outbox`, oldest first.
fn find_requests(directory: &Path) -> Result<Vec<PathBuf>> {
    let mut files = list_request_files(directory).map_err(read_failure(directory))?;
    if files.is_empty() {
        let path = directory.join("outbox");
        files = match list_request_files(&path) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => Vec::new(),
            listed => listed.map_err(|source| Failure::ReadFile { path, source })?,
        };
    }
    if files.is_empty() {
        return Err(Failure::NoOutbox { path: directory.to_owned() });
    }
    files.sort();
    Ok(files)
}

/// A request that its node has set aside as damaged counts too, so that the operator learns of it.
fn list_request_files(directory: &Path) -> io::Result<Vec<PathBuf>> {
    let mut files = Vec::new();
    for entry in fs::read_dir(directory)? {
        let entry = entry?;
        let name = entry.file_name().to_string_lossy().into_owned();
        // macOS puts a hidden `._` file beside each file that it copies to a USB drive.
        if !name.starts_with('.') && name.trim_end_matches(".damaged").ends_with(".request") {
            files.push(entry.path());
        }
    }
    Ok(files)
}

/// Returns the node with this name, or else the node that can deliver soonest.
async fn choose_node(session: &Session, name: Option<&str>) -> Result<(AdminNode, String)> {
    let rank = |state| match state {
        OutboxState::Ready => 0,
        OutboxState::NoUnit | OutboxState::TurnedOff => 1,
        OutboxState::Sealed | OutboxState::OldCopy => 3,
        _ => 2,
    };
    let answers = fetch_outboxes(session, name).await?.answers.into_iter();
    let best = answers.min_by_key(|(_, outbox)| (rank(outbox.state()), outbox.requests));
    let (node, outbox) = best.expect("some node has answered");
    Ok((node, outbox.node_name))
}

/// Sends one request, with each part that the node asks for.
async fn send_request(node: &AdminNode, file: &Path) -> Result<ImportResult, ImportError> {
    let request = read_regular_file(file, REQUEST_BYTES_MAX).map_err(|error| ImportError::File(error.to_string()))?;
    let mut message = ImportOutboxRequest { request: request.into(), ..ImportOutboxRequest::default() };
    let refused = |why: &str| Err(ImportError::File(why.to_owned()));
    for _ in 0..=PARTS_MAX {
        let answer = node.import_outbox(message.clone()).await.map_err(|error| ImportError::Node(error.into()))?;
        let name = &answer.part_name;
        match answer.result() {
            ImportResult::NeedsPart if is_safe_part_file_name(name) => {
                let part = read_regular_file(&file.with_file_name(name), PART_BYTES_MAX);
                message.part = part.map_err(|error| ImportError::File(format!("{name}: {error}")))?.into();
            }
            ImportResult::NeedsPart => return refused(Phrase("cli-node-asks-for-part-outbox").local()),
            ImportResult::Unreadable => return refused(Phrase("cli-damaged-or-belongs-to-another").local()),
            ImportResult::Unspecified => return refused(Phrase("cli-node-gave-result-version").local()),
            done => return Ok(done),
        }
    }
    refused(Phrase("cli-node-asks-for-more-parts").local())
}

/// A node must not be able to make the CLI read anything but the parts beside a request.
fn is_safe_part_file_name(name: &str) -> bool {
    name.strip_suffix(".part").is_some_and(|stem| stem.bytes().all(|byte| byte.is_ascii_alphanumeric() || byte == b'-'))
}

/// Reads only regular files, because a symlink on a foreign disk could point to a file of this computer.
fn read_regular_file(path: &Path, bytes_max: u64) -> io::Result<Vec<u8>> {
    if !fs::symlink_metadata(path)?.is_file() {
        return Err(io::Error::other(Phrase("cli-not-plain-file").local()));
    }
    let mut bytes = Vec::new();
    File::open(path)?.take(bytes_max + 1).read_to_end(&mut bytes)?;
    match bytes.len() as u64 {
        0 => Err(io::Error::other(Phrase("cli-damaged-or-belongs-to-another").local())),
        length if length > bytes_max => Err(io::Error::other(text!("cli-longer-than-bytes", bytes_max).to_string())),
        _ => Ok(bytes),
    }
}

pub(super) fn import_report(lang: Lang, node: &str, counts: &ImportCounts) -> Report {
    let failure =
        |(file, why): &(PathBuf, String)| object! { file: String = file.display().to_string(), why: &str = why };
    let item = object! {
        node: &str = node,
        taken: u32 = counts.taken,
        already_waiting: u32 = counts.already_waiting,
        already_delivered: u32 = counts.already_delivered,
        failures: Vec<Object> = counts.failures.iter().map(failure).collect(),
    };
    let fields = vec![
        (Phrase("outbox-node"), node.into()),
        (Phrase("outbox-taken"), counts.taken.to_string().into()),
        (Phrase("outbox-already-waiting"), counts.already_waiting.to_string().into()),
        (Phrase("outbox-already-delivered"), counts.already_delivered.to_string().into()),
        (Phrase("failed"), counts.failures.len().to_string().into()),
    ];
    let mut table = Table::from_fields(lang, fields);
    for (file, why) in &counts.failures {
        table.footer.push(say!(lang, "outbox-not-imported", file = file.display(), why));
    }
    table.footer.extend((!counts.failures.is_empty()).then(|| say!(lang, "outbox-import-incomplete")));
    Report::one("outbox_import", "import", item, table)
}

#[cfg(test)]
#[allow(clippy::unwrap_used, reason = "tests")]
mod tests {
    use super::*;

    #[test]
    fn node_can_ask_the_cli_only_for_part_files_beside_the_request_file() {
        assert!(is_safe_part_file_name("019abb1e-7400-7abc-8def-0123456789ab-12.part"));
        for name in ["", "..", "../other.part", "/other.part", "a\\b.part", "op.key"] {
            assert!(!is_safe_part_file_name(name), "{name}");
        }
        let directory = tempfile::tempdir().unwrap();
        let (file, link) = (directory.path().join("file"), directory.path().join("1.part"));
        fs::write(&file, "bytes").unwrap();
        std::os::unix::fs::symlink(&file, &link).unwrap();
        assert_eq!(read_regular_file(&file, 5).unwrap(), b"bytes");
        assert!(read_regular_file(&file, 4).is_err() && read_regular_file(&link, 5).is_err());
    }

    #[test]
    fn requests_are_found_in_order_and_a_directory_without_any_is_a_failure() {
        let data_dir = tempfile::tempdir().unwrap();
        let outbox = data_dir.path().join("outbox");
        assert!(matches!(find_requests(data_dir.path()), Err(Failure::NoOutbox { .. })));
        assert!(matches!(find_requests(&outbox), Err(Failure::ReadFile { .. })));
        fs::create_dir(&outbox).unwrap();
        for name in ["02-b.request", "03-c.request.damaged", "01-a.request", "a-0.part", "position"] {
            fs::write(outbox.join(name), "x").unwrap();
        }
        let expected = ["01-a.request", "02-b.request", "03-c.request.damaged"].map(|name| outbox.join(name));
        assert_eq!(find_requests(data_dir.path()).unwrap(), expected);
        assert_eq!(find_requests(&outbox).unwrap(), expected);
    }
}
