//! `plantaod unseal`: a unit that has no root key, or has missed a rotation, gets the key from the paper passphrase.
//! The recovery slot is a row, so the unit must have run until it had caught up.

use super::ConfigArguments;
use super::console::Console;
use super::node_directory::{NodeDirectory, Reach};
use anyhow::{Context, ensure};
use plantao_client::text_file;
use plantao_domain::rows;
use plantao_node_app::app::{passphrase_cost, slot_secret};
use plantao_node_base::entropy::SystemEntropy;
use plantao_node_store::crypto::slots::SlotPlace;
use plantao_node_store::crypto::{RecoveryPhrase, Slot, SlotFile};
use plantao_node_store::storage::fs::{DataDir, read_bounded};
use plantao_text::install as say;
use std::io::{IsTerminal as _, Write};
use std::path::{Path, PathBuf};
use zeroize::Zeroizing;

/// A passphrase is a line.
const PHRASE_BYTES_MAX: u64 = 4096;

/// Makes a stopped unit's root slot from the paper passphrase.
#[derive(Debug, clap::Args)]
#[command(after_help = super::examples::UNSEAL)]
pub struct Unseal {
    #[command(flatten)]
    config: ConfigArguments,
    /// File with the recovery key. Without it, the command asks for the key, which needs a terminal.
    #[arg(long, value_name = "FILE")]
    recovery_file: Option<PathBuf>,
}

/// The paper passphrase in a file.
///
/// # Errors
/// It cannot be read, or is none.
pub(super) fn read_phrase(path: &Path) -> anyhow::Result<RecoveryPhrase> {
    let bytes = Zeroizing::new(read_bounded(path, PHRASE_BYTES_MAX)?);
    let text = text_file::decode(&bytes).context("the recovery key is not text")?;
    parse_phrase(&text)
}

/// A passphrase as a person copies it: a phone or a word processor ends it with a full stop.
///
/// # Errors
/// It is none.
pub(super) fn parse_phrase(text: &str) -> anyhow::Result<RecoveryPhrase> {
    RecoveryPhrase::parse(text.trim().trim_end_matches('.')).context("this is not a recovery key")
}

/// `why` is the error if there is neither a file nor a terminal.
pub(super) fn paper(file: Option<&Path>, why: &'static str, console: Console) -> anyhow::Result<RecoveryPhrase> {
    if let Some(file) = file {
        return read_phrase(file);
    }
    ensure!(std::io::stdin().is_terminal(), why);
    let typed = Zeroizing::new(rpassword::prompt_password(say::ask_paper(console.lang))?);
    parse_phrase(&typed)
}

/// Runs it.
///
/// # Errors
/// The directory is in use or is no unit's, or the passphrase is another network's; the slot is as before then.
pub fn run(arguments: &Unseal) -> anyhow::Result<()> {
    let config = arguments.config.load()?;
    let node = NodeDirectory::open(&config, "the directory is in use: stop the node first")?;
    let identity = &node.identity;
    ensure!(identity.keyed, "node {} is off-site: it never holds the root key", identity.node);
    let source = config
        .slots
        .root
        .as_ref()
        .context("slots.root is not configured: it names the secret that encrypts the root key")?;
    let (secret, cost) = (slot_secret(&config, source)?, passphrase_cost(&config)?);
    let phrase = paper(arguments.recovery_file.as_deref(), "add --recovery-file FILE", Console::current())?;
    let (view, _) = node.rows(Reach::WholeLog)?;
    let slot = rows::recovery_slot(&view)?.context(
        "this node has not received the encrypted root key yet: run it until it has caught up, then stop it",
    )?;
    let root = Slot::decode(&slot.0)?.open_recovery(identity.cluster, &phrase).context(
        "the recovery key does not belong to this cluster; use the newest recovery key, and if this is the newest, let \
         this node run until it has caught up",
    )?;
    let epoch = rows::cluster(&view)?.map_or(1, |row| row.epoch);
    let frame = rows::epoch_key(&view, epoch)?.context("this node has no keys yet: run it until it has caught up")?;
    root.unwrap_epoch(identity.cluster, epoch, &frame)
        .context("this recovery key does not decrypt the cluster's data")?;

    let slots = DataDir::new(&config.node.data_dir).slots();
    let held = SlotFile::new(&slots, "root").load().ok();
    let held = held.and_then(|loaded| loaded.slot.open_root(identity.cluster, identity.node, &secret).ok());
    // The rows on the disk may still need the former key. The node drops it once they have passed the rotation.
    let file =
        SlotFile::new(&slots, if held.is_some_and(|held| held.id() != root.id()) { "root-next" } else { "root" });
    // Whatever is wrong with an old slot, the new one comes after it; one that cannot be read is replaced.
    let before = file.load().map_or(0, |loaded| loaded.slot.place().serial);
    let place = SlotPlace { cluster: identity.cluster, node: identity.node, serial: before.saturating_add(1) };
    file.store(&Slot::seal_root(&root, place, &secret, cost, &SystemEntropy)?)?;
    writeln!(
        std::io::stdout().lock(),
        "node {} ({}) has its root key again; start it with `plantaod run`",
        identity.node,
        identity.name
    )?;
    Ok(())
}
