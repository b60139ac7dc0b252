//! Runs the sandbox in a child process, so that its memory use or its crash cannot harm this node.
//!
//! ```text
//! stdin:  root key[36] | Order as a line of JSON | stays open; the child ends with it
//! stdout: Findings or a sentence, as JSON
//! ```

use super::DrillError;
use super::samples::Samples;
use plantao_node_store::crypto::Keyring;
use plantao_node_store::storage::scan::Counts;
use serde::{Deserialize, Serialize};
use std::path::PathBuf;
use std::process::Stdio;
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::process::{Child, Command};

/// The instructions for the sandbox.
#[derive(Serialize, Deserialize)]
pub struct Order {
    pub directory: PathBuf,
    pub places: Vec<String>,
    pub samples: Samples,
    /// Whether the places must have a file for each chunk of every image.
    pub has_all_images: bool,
    /// Whether the lists of chunks stand for those files, because the backup has checked them and sent only the samples.
    pub is_handed_over: bool,
    /// Whether it cancels a day of the restored agenda and undoes that.
    pub undoes_a_day: bool,
    /// The network's erasure list, as key ids and times. An older copy still has those patients.
    pub erased: Vec<([u8; 16], i64)>,
    /// Whether the network has rotated its keys, which an older copy may not know.
    pub is_rotated: bool,
}

/// Samples of one kind that came back unchanged.
#[derive(Clone, Copy, Serialize, Deserialize)]
pub struct Served {
    pub count: u64,
    /// Since the sandbox began, without the time for chunks.
    pub after_ms: u64,
}

/// What the sandbox restored.
#[derive(Serialize, Deserialize)]
pub struct Findings {
    pub last_index: u64,
    /// Sequence and digest of the last entry of the audit trail, which depends on all before it.
    pub trail: (u64, [u8; 32]),
    pub counts: Counts,
    /// Files that another place had to replace.
    pub damaged_files: usize,
    pub bookings: Served,
    pub records: Served,
    pub images: Served,
    pub backups: Served,
    /// Files of all repositories that ever arrived.
    pub backup_files: u64,
    /// How long the chunks of the samples took, their bytes, and those of all images.
    pub chunks_ms: u64,
    pub sample_bytes: u64,
    pub image_bytes: u64,
}

/// Runs the sandbox. It stays in `slot`, so that a caller who drops this future can wait for its end.
pub(super) async fn run(order: &Order, keyring: &Keyring, slot: &mut Option<Child>) -> Result<Findings, DrillError> {
    // This very program, even if a package has replaced its file.
    let mut command = Command::new("/proc/self/exe");
    command.arg0("plantaod").arg("drill-sandbox").stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::null());
    let child = slot.insert(command.kill_on_drop(true).spawn()?);
    let (mut stdin, mut stdout) = child.stdin.take().zip(child.stdout.take()).expect("both were piped");
    stdin.write_all(&*keyring.root_for_handover()?).await?;
    stdin.write_all((serde_json::to_string(order)? + "\n").as_bytes()).await?;
    let mut answer = Vec::new();
    stdout.read_to_end(&mut answer).await?;
    match serde_json::from_slice::<Result<Findings, String>>(&answer) {
        Ok(answer) => answer.map_err(DrillError::Failed),
        Err(_) => Err(DrillError::Stopped("the sandbox was killed")),
    }
}
