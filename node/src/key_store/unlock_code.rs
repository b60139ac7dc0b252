//! Hands a new unlock code to the operator, and reads an unlock code that a person types.

use super::{KeyStore, UnlockSecret};
use crate::bootstrap::unseal::parse_recovery_key;
use crate::common::console::Console;
use anyhow::{Context as _, bail, ensure};
use plantao_messages::say;
use plantao_net::system::key_store::UnlockCodeResult;
use plantao_net::system::volume::Volume;
use plantao_node_base::entropy::SystemEntropy;
use plantao_node_store::crypto::RecoveryKey;
use plantao_node_store::storage::fs::{read_bounded, write_durably};
use plantao_text::{Phrase, text};
use std::io::IsTerminal as _;
use std::path::Path;
use zeroize::Zeroizing;

const ATTEMPTS_MAX: usize = 3;
const FILE_BYTES_MAX: u64 = 4_096;
const NEEDS_FILE: Phrase = Phrase("server-without-terminal");

/// Refuses a file that a thief of this server would get. The node's `own` paths may lie on a USB disk.
pub(crate) fn check_file_off_server(file: &Path, own: [&Path; 2]) -> anyhow::Result<()> {
    let volume = Volume::containing(&std::path::absolute(file)?);
    let is_beside = own.iter().any(|own| Volume::containing(own).shares_a_disk_with(&volume));
    ensure!(file == "-" || !(is_beside || volume.is_internal_disk()), text!("server-on-server-disk", file));
    Ok(())
}

/// Fails if [`issue_unlock_code`] would.
pub(crate) fn check_code_destination(file: Option<&Path>) -> anyhow::Result<()> {
    match file {
        Some(file) => ensure!(!file.exists(), text!("server-already-exists", file)),
        None => ensure!(std::io::stdin().is_terminal(), NEEDS_FILE),
    }
    Ok(())
}

/// Creates the unlock code of the server `name`. On success the code is in `file`, or the operator has typed it back.
pub(crate) fn issue_unlock_code(name: &str, file: Option<&Path>, console: Console) -> anyhow::Result<RecoveryKey> {
    check_code_destination(file)?;
    let unlock_code = RecoveryKey::generate(&SystemEntropy);
    let text = unlock_code.to_text();
    if let Some(file) = file.filter(|file| *file != "-") {
        write_durably(&std::path::absolute(file)?, Zeroizing::new(format!("{}\n", *text)).as_bytes())?;
        console.print_line(text!("lock-card-in-file", file = file.display()));
        return Ok(unlock_code);
    }
    console.print_line(text!("lock-machine-card", name, phrase = text.as_str()));
    for _ in 0..ATTEMPTS_MAX {
        if file.is_some()
            || parse_recovery_key(&read_unlock_code(None, console)?).is_ok_and(|typed| typed.to_text() == text)
        {
            return Ok(unlock_code);
        }
        console.print_line(text!("lock-other-card"));
    }
    bail!(Phrase("server-you-did-not-retype-unlock"))
}

/// Reads an unlock code from `file` or from the terminal.
pub(crate) fn read_unlock_code(file: Option<&Path>, console: Console) -> anyhow::Result<Zeroizing<String>> {
    if let Some(file) = file {
        let bytes = Zeroizing::new(read_bounded(file, FILE_BYTES_MAX)?);
        return plantao_formats::text_file::decode_unicode(&bytes).context(Phrase("server-unlock-code-file-holds"));
    }
    ensure!(std::io::stdin().is_terminal(), NEEDS_FILE);
    Ok(Zeroizing::new(rpassword::prompt_password(say!(console.lang, "lock-ask-card"))?))
}

impl KeyStore {
    /// Unlocks the key store with a typed code. If the key store is already unlocked, only checks the code.
    pub(crate) fn try_unlock_code(&self, typed: &str, now_ms: i64) -> anyhow::Result<UnlockCodeResult> {
        // A phone adds invisible marks to copied text.
        let typed = Zeroizing::new(typed.replace(|letter| ('\u{200b}'..='\u{200f}').contains(&letter), ""));
        let was_open = self.is_unlocked();
        let Ok(unlock_code) = parse_recovery_key(&typed) else { return Ok(UnlockCodeResult::Mistyped) };
        let Some(mut open) = self.unlock_with(UnlockSecret::UnlockCode(&unlock_code))? else {
            return Ok(UnlockCodeResult::Foreign);
        };
        open.contents.unlock_code_checked_ms = now_ms;
        if was_open {
            return open.save().map(|()| UnlockCodeResult::Right);
        }
        open.contents.unlock_code_uses += 1;
        // A failed save is ignored, because the server must unlock even when its disk is full.
        let _ = open.save();
        Ok(UnlockCodeResult::Opened)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// `/dev/shm` stands in for a USB disk: it is not a built-in disk, so only the node's own paths can rule it out.
    #[test]
    fn unlock_code_file_is_refused_on_the_nodes_own_removable_disk() {
        let [code, data, config] = ["/dev/shm/code.txt", "/dev/shm/data", "/etc/plantaod.toml"].map(Path::new);
        assert!(check_file_off_server(code, [config, config]).is_ok());
        assert!(check_file_off_server(code, [config, data]).is_err());
    }
}
