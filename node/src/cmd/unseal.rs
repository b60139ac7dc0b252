//! `plantaod unseal`: a unit that has no root key, or has missed a rotation, gets the key from the paper passphrase.
//! The recovery slot is a row, so the unit must have run until it had caught up.

use super::ConfigArguments;
use super::console::Console;
use super::node_directory::{NodeDirectory, Reach};
use anyhow::{Context, ensure};
use plantao_client::text_file;
use plantao_domain::rows;
use plantao_message::{Phrase, text};
use plantao_node_app::app::{passphrase_cost, slot_secret};
use plantao_node_base::entropy::SystemEntropy;
use plantao_node_store::crypto::slots::SlotPlace;
use plantao_node_store::crypto::{RecoveryPhrase, Slot, SlotFile};
use plantao_node_store::storage::fs::{DataDir, read_bounded};
use plantao_text::say;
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
    #[arg(long, value_name = "FILE", help = "help-server-archived-archive-recovery-file")]
    recovery_file: Option<PathBuf>,
}

/// The paper passphrase in a file.
///
/// # Errors
/// It cannot be read, or is none.
pub(super) fn read_phrase(path: &Path) -> anyhow::Result<RecoveryPhrase> {
    let bytes = Zeroizing::new(read_bounded(path, PHRASE_BYTES_MAX)?);
    let text = text_file::decode(&bytes).context(Phrase("server-recovery-key-not-text"))?;
    parse_phrase(&text)
}

/// A passphrase as a person copies it: a phone or a word processor ends it with a full stop.
///
/// # Errors
/// It is none.
pub(super) fn parse_phrase(text: &str) -> anyhow::Result<RecoveryPhrase> {
    RecoveryPhrase::parse(text.trim().trim_end_matches('.')).context(Phrase("server-not-recovery-key"))
}

/// `why` is the error if there is neither a file nor a terminal.
pub(super) fn paper(file: Option<&Path>, why: &'static str, console: Console) -> anyhow::Result<RecoveryPhrase> {
    if let Some(file) = file {
        return read_phrase(file);
    }
    ensure!(std::io::stdin().is_terminal(), why);
    let typed = Zeroizing::new(rpassword::prompt_password(say!(console.lang, "install-ask-paper"))?);
    parse_phrase(&typed)
}

/// Runs it.
///
/// # Errors
/// The directory is in use or is no unit's, or the passphrase is another network's; the slot is as before then.
pub fn run(arguments: &Unseal) -> anyhow::Result<()> {
    let config = arguments.config.load()?;
    let node = NodeDirectory::open(&config, Phrase("server-directory-in-use-stop-node-first").local())?;
    let identity = &node.identity;
    ensure!(identity.keyed, text!("server-node-off-site", node = identity.node));
    let source = config.slots.root.as_ref().context(Phrase("server-slots-root-not-configured-names-secret"))?;
    let (secret, cost) = (slot_secret(&config, source)?, passphrase_cost(&config)?);
    let phrase =
        paper(arguments.recovery_file.as_deref(), Phrase("server-add-recovery-file-file").local(), Console::current())?;
    let (view, _) = node.rows(Reach::WholeLog)?;
    let slot = rows::recovery_slot(&view)?.context(Phrase("server-node-not-received-encrypted-root"))?;
    let root = Slot::decode(&slot.0)?
        .open_recovery(identity.cluster, &phrase)
        .context(Phrase("server-recovery-key-not-belong-to-cluster"))?;
    let epoch = rows::cluster(&view)?.map_or(1, |row| row.epoch);
    let frame = rows::epoch_key(&view, epoch)?.context(Phrase("server-node-no-keys"))?;
    root.unwrap_epoch(identity.cluster, epoch, &frame).context(Phrase("server-recovery-key-not-decrypt-cluster"))?;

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
        "{}",
        text!("server-node-root-key-again-start", node = identity.node, name = identity.name)
    )?;
    Ok(())
}
