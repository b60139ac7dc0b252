//! `plantaod unseal`: uses the recovery key to give the root key to a unit that has none or has missed a rotation. The recovery
//! slot is a replicated row, so the unit must have caught up before it was stopped.

use crate::common::ConfigArguments;
use crate::common::console::Console;
use crate::common::console::write_line;
use crate::common::node_directory::{LogReplayExtent, StoppedNodeDirectory};
use anyhow::{Context, ensure};
use plantao_formats::text_file;
use plantao_messages::say;
use plantao_node_app::app::{passphrase_cost, read_key_slot_secret};
use plantao_node_base::entropy::SystemEntropy;
use plantao_node_rules::rows;
use plantao_node_store::crypto::slots::SlotOwner;
use plantao_node_store::crypto::{KeySlot, KeySlotFile, RecoveryKey};
use plantao_node_store::storage::fs::{DataDir, read_bounded};
use plantao_text::{Phrase, text};
use std::io::IsTerminal as _;
use std::path::{Path, PathBuf};
use zeroize::Zeroizing;

/// A recovery key is a single line, so a larger file is not one.
const RECOVERY_KEY_BYTES_MAX: u64 = 4096;

/// Makes a stopped unit's root slot from the recovery key.
#[derive(Debug, clap::Args)]
#[command(after_help = crate::common::examples::UNSEAL)]
pub struct UnsealArguments {
    #[command(flatten)]
    config: ConfigArguments,
    #[arg(long, value_name = "FILE", help = "help-server-archived-archive-recovery-file")]
    recovery_file: Option<PathBuf>,
}

/// Reads the recovery key from a file.
///
/// # Errors
/// The file cannot be read, or holds no recovery key.
pub(crate) fn read_recovery_key(path: &Path) -> anyhow::Result<RecoveryKey> {
    let bytes = Zeroizing::new(read_bounded(path, RECOVERY_KEY_BYTES_MAX)?);
    let text = text_file::decode_unicode(&bytes).context(Phrase("server-recovery-key-not-text"))?;
    parse_recovery_key(&text)
}

/// Parses a recovery key. A final full stop is ignored, because a phone or a word processor may add one.
///
/// # Errors
/// The text is not a recovery key.
pub(crate) fn parse_recovery_key(text: &str) -> anyhow::Result<RecoveryKey> {
    RecoveryKey::parse(text.trim().trim_end_matches('.')).context(Phrase("server-not-recovery-key"))
}

/// Reads the recovery key from `file` or from the terminal. `why` is the error message if there is neither.
pub(crate) fn obtain_recovery_key(file: Option<&Path>, why: Phrase) -> anyhow::Result<RecoveryKey> {
    if let Some(file) = file {
        return read_recovery_key(file);
    }
    ensure!(std::io::stdin().is_terminal(), why.local());
    let typed = Zeroizing::new(rpassword::prompt_password(say!(Console::current().lang, "install-ask-paper"))?);
    parse_recovery_key(&typed)
}

/// Runs `plantaod unseal`.
///
/// # Errors
/// The directory is in use or is not a unit's, or the recovery key belongs to another cluster. The slot is then unchanged.
pub fn run(arguments: &UnsealArguments) -> anyhow::Result<()> {
    let config = arguments.config.load()?;
    let node = StoppedNodeDirectory::open(&config, Phrase("server-directory-in-use-stop-node-first").local())?;
    let identity = &node.identity;
    ensure!(identity.keyed, text!("server-node-off-site", node = identity.node));
    let source = config.slots.root.as_ref().context(Phrase("server-slots-root-not-configured-names-secret"))?;
    let secret = read_key_slot_secret(&config, source)?;
    let cost = passphrase_cost(&config)?;
    let recovery_key =
        obtain_recovery_key(arguments.recovery_file.as_deref(), Phrase("server-add-recovery-file-file"))?;
    let (view, _) = node.rows_with_log_applied(LogReplayExtent::WholeLog)?;
    let slot = rows::recovery_slot(&view)?.context(Phrase("server-node-not-received-encrypted-root"))?;
    let root = KeySlot::decode(slot.as_bytes())?
        .unwrap_with_recovery_key(identity.cluster, &recovery_key)
        .context(Phrase("server-recovery-key-not-belong-to-cluster"))?;
    let epoch = rows::cluster(&view)?.map_or(1, |row| row.epoch);
    let frame = rows::epoch_key(&view, epoch)?.context(Phrase("server-node-no-keys"))?;
    root.unwrap_epoch_key(identity.cluster, epoch, &frame)
        .context(Phrase("server-recovery-key-not-decrypt-cluster"))?;

    let slots = DataDir::new(&config.node.data_dir).slots_dir();
    let held = KeySlotFile::new(&slots, "root").load().ok();
    let held = held.and_then(|loaded| loaded.slot.unwrap_root_key(identity.cluster, identity.node, &secret).ok());
    // A new root key goes into a second slot, because the rows on disk may still need the former key. The node drops that key
    // once it has applied the rotation.
    let file =
        KeySlotFile::new(&slots, if held.is_some_and(|held| held.id() != root.id()) { "root-next" } else { "root" });
    // The new slot gets a higher serial than the old one, so it always wins. An unreadable old slot is replaced.
    let before = file.load().map_or(0, |loaded| loaded.slot.owner().serial);
    let place = SlotOwner { cluster: identity.cluster, node: identity.node, serial: before.saturating_add(1) };
    file.store(&KeySlot::wrap_root_key(&root, place, &secret, cost, &SystemEntropy)?)?;
    Ok(write_line(text!("server-node-root-key-again-start", node = identity.node, name = identity.name))?)
}
