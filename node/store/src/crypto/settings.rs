//! Settings of key slots.

use super::SlotSource;
use plantao_node_base::config::parsers::{SettingParser, byte_size};
use plantao_node_base::config::{SettingValue, settings};
use plantao_text::Phrase;
use std::path::Path;

settings! {
    /// Where the secrets are that open this node's slots.
    pub struct SlotSettings in "slots" {
        /// Secret that decrypts this node's storage key: { key_file = … }, { passphrase_file = … } or { credential = … }.
        storage: SlotSource = "storage", required("{ key_file = \"/media/chave/storage.key\" }"), slot_source_parser();
        /// Secret that decrypts the root key, which protects patient data. Only units set it; an off-site node has no root key.
        root: Option<SlotSource> = "root", optional("{ key_file = \"/media/chave/root.key\" }"), slot_source_parser();
        /// Memory for deriving a key from a passphrase.
        passphrase_memory_kib: u32 = "passphrase_memory", default("\"64 MiB\""),
            byte_size(8 << 10..=4 << 30).map(|bytes| u32::try_from(bytes >> 10).unwrap_or(u32::MAX));
    }
}

/// Parses the location of a slot's secret. The configuration never contains the secret itself.
pub fn slot_source_parser() -> SettingParser<SlotSource> {
    SettingParser::new(Phrase("server-value-secret"), |value| match value {
        SettingValue::InlineTable(kind, text) => match kind.as_str() {
            "key_file" if Path::new(text).is_absolute() => Some(SlotSource::KeyFile(text.into())),
            "passphrase_file" if Path::new(text).is_absolute() => Some(SlotSource::PassphraseFile(text.into())),
            "credential" if !text.is_empty() && !text.contains('/') => Some(SlotSource::Credential(text.clone())),
            _ => None,
        },
        _ => None,
    })
}
