//! Keys and encryption: the key hierarchy, the one sealing primitive, and the slots that protect the top-level keys.
//!
//! Only this folder calls the AEAD. It must never put a secret or personal data into a log, a file name or an error. It does not
//! decide who may read what; the rules do.
//!
//! ```text
//! slot (passphrase | key file | credential | recovery key) ─ root key ─ epoch keys ─ data keys ─ messages
//! storage slot ─ storage key ─ log payloads, rows, snapshots, journals of one node
//! ```

mod aead;
pub mod archive_cipher;
pub mod chunk_cipher;
pub mod compact_row_cipher;
mod data_key;
pub mod frame;
pub mod keyring;
pub mod keys;
pub mod login_factors;
pub mod process_protection;
pub mod recovery_key;
mod settings;
pub mod slot_file;
pub mod slot_source;
pub mod slots;
pub mod storage_cipher;
pub mod uniq;

pub use chunk_cipher::{EncryptedChunk, chunk_id, decrypt_chunk, encrypt_chunk};
pub use data_key::DataKey;
pub use frame::{DecryptError, FrameContext, FrameKind, FrameOwner, frame_key_id, open, seal};
pub use keyring::{KeyError, Keyring, SearchTerm};
pub use keys::{EpochKey, NewClusterKeys, RootKey, StorageKey, UnwrapError};
pub use recovery_key::{RecoveryKey, RecoveryKeyError};
pub use settings::SlotSettings;
pub use settings::slot_source_parser;
pub use slot_file::{KeySlotFile, SlotFileError};
pub use slot_source::{SecretLocationRules, SlotSecret, SlotSource, SlotSourceError};
pub use slots::{KeySlot, PassphraseCost, SlotError, SlotPurpose};
pub use storage_cipher::{JournalCipher, StorageCipher};
pub use uniq::UniqSource;
