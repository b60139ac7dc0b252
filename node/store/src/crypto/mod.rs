//! Keys and encryption: the key hierarchy, the one sealing primitive, and the slots that protect the top-level keys.
//!
//! Only this folder calls the AEAD. It must never put a secret or personal data into a log, a file name or an error. It does not
//! decide who may read what; `domain::access` does.
//!
//! ```text
//! slot (passphrase | key file | credential | recovery key) ─ root key ─ epoch keys ─ data keys ─ messages
//! storage slot ─ storage key ─ log payloads, rows, snapshots, journals of one node
//! ```

mod aead;
pub mod archive_seal;
pub mod chunk_seal;
pub mod factors;
mod generations;
pub mod keyring;
pub mod keys;
pub mod light_seal;
pub mod process;
pub mod recovery_phrase;
pub mod seal;
mod settings;
pub mod slot_file;
pub mod slot_source;
pub mod slots;
pub mod storage_seal;
pub mod uniq;

pub use chunk_seal::{SealedChunk, chunk_id, open_chunk, seal_chunk};
pub use keyring::{KeyError, Keyring, SearchTerm};
pub use keys::{EpochKey, NewCluster, RootKey, StorageKey, UnwrapError};
pub use recovery_phrase::{PhraseError, RecoveryPhrase};
pub use seal::{Context, DataKey, Kind, OpenError, Owner, frame_key_id, open, seal};
pub use settings::SlotSettings;
pub use settings::slot_form;
pub use slot_file::{SlotFile, SlotFileError};
pub use slot_source::{SlotSecret, SlotSource, SourceError, SourceRules};
pub use slots::{PassphraseCost, Slot, SlotError, SlotPurpose};
pub use storage_seal::{JournalSeal, StorageSeal};
pub use uniq::UniqSource;
