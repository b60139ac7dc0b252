//! Runs the sandbox in a child process, so that its memory use or its crash cannot harm this node.
//!
//! ```text
//! stdin:  root key[36] | SandboxRequest as a line of JSON | stays open; the child ends with it
//! stdout: a RestoredSummary or a SandboxFailure, as JSON
//! ```

use super::DrillError;
use super::samples::DrillSamples;
use plantao_node_clinic::scan::ItemCounts;
use plantao_node_store::crypto::Keyring;
use plantao_proto::refusal::{decode_text, encode_text, received_text};
use plantao_text::{Phrase, Text};
use serde::{Deserialize, Serialize};
use std::path::PathBuf;
use std::process::Stdio;
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::process::{Child, Command};

/// The instructions for the sandbox.
#[derive(Serialize, Deserialize)]
pub struct SandboxRequest {
    pub directory: PathBuf,
    pub places: Vec<String>,
    pub samples: DrillSamples,
    /// Whether the backup locations must have a file for each chunk of every image.
    pub has_all_images: bool,
    /// Whether the chunk lists suffice instead of the chunk files, because the backup verified the files and sent only the
    /// samples.
    pub is_handed_over: bool,
    /// Whether the sandbox cancels a day of the restored agenda and then undoes the cancellation.
    pub undoes_a_day: bool,
    /// The cluster's erasure list, as key ids and times. An older copy still has those patients.
    pub erased: Vec<([u8; 16], i64)>,
    /// Whether the cluster has rotated its keys, which an older copy may not know.
    pub is_rotated: bool,
}

/// The samples of one kind that the restored node served unchanged.
#[derive(Clone, Copy, Serialize, Deserialize)]
pub struct ServedSamples {
    pub count: u64,
    /// Time since the sandbox started, excluding the time to restore chunks.
    pub after_ms: u64,
}

/// A summary of the data that the sandbox restored.
#[derive(Serialize, Deserialize)]
pub struct RestoredSummary {
    pub last_index: u64,
    /// Sequence number and digest of the last audit trail entry. The digest depends on all earlier entries.
    pub trail: (u64, [u8; 32]),
    pub counts: ItemCounts,
    /// The number of damaged files that had to be read from another location.
    pub damaged_files: usize,
    pub bookings: ServedSamples,
    pub records: ServedSamples,
    pub images: ServedSamples,
    pub backups: ServedSamples,
    /// The number of files that all restic repositories have ever received.
    pub backup_files: u64,
    /// The time that the samples' chunks took to restore. The next two fields are their size and the size of all images.
    pub chunks_ms: u64,
    pub sample_bytes: u64,
    pub image_bytes: u64,
}

/// The reason why the sandbox could not restore the data.
#[derive(Serialize, Deserialize)]
pub struct SandboxFailure {
    english: String,
    message: Option<Vec<u8>>,
}

impl From<Text> for SandboxFailure {
    fn from(reason: Text) -> Self {
        Self { english: reason.english(), message: encode_text(&reason) }
    }
}

/// Runs the sandbox. The child process stays in `slot`, so that a caller who drops this future can wait for it to exit.
pub(super) async fn run_sandbox(
    request: &SandboxRequest,
    keyring: &Keyring,
    slot: &mut Option<Child>,
) -> Result<RestoredSummary, DrillError> {
    // `/proc/self/exe` is the running program, even if a package upgrade has replaced its file.
    let mut command = Command::new("/proc/self/exe");
    command.arg0("plantaod").arg("drill-sandbox").stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::null());
    let child = slot.insert(command.kill_on_drop(true).spawn()?);
    let (mut stdin, mut stdout) = child.stdin.take().zip(child.stdout.take()).expect("both were piped");
    stdin.write_all(&*keyring.export_root_key()?).await?;
    stdin.write_all((serde_json::to_string(request)? + "\n").as_bytes()).await?;
    let mut answer = Vec::new();
    stdout.read_to_end(&mut answer).await?;
    match serde_json::from_slice::<Result<RestoredSummary, SandboxFailure>>(&answer) {
        Ok(Ok(findings)) => Ok(findings),
        Ok(Err(SandboxFailure { english, message })) => {
            Err(DrillError::Failed(received_text(message.as_deref().and_then(decode_text).as_ref(), english)))
        }
        Err(_) => Err(DrillError::Stopped(Phrase("drill-sandbox-killed"))),
    }
}
