//! The file format of a key store: a storage key wrapped in ordinary slots, and one frame encrypted with that key.
//!
//! ```text
//! file = "PLTBOX01" | CBOR of SealedBox | BLAKE3 of all before [32]
//! a slot's cluster is the key store's id; its node is 0 for the unlock code, an unlock server's id, or 2^64 - 1 for the memory
//! ```

use super::files::KeyStoreFile;
use anyhow::Context as _;
use minicbor::bytes::ByteVec;
use minicbor::{Decode, Encode};
use plantao_node_base::entropy::{SystemEntropy, random};
use plantao_node_ops::lock::{UnlockServerAddress, UnlockServerSecret};
use plantao_node_rules::{ClusterId, NodeId};
use plantao_node_store::crypto::slots::SlotOwner;
use plantao_node_store::crypto::{
    KeySlot, PassphraseCost, RecoveryKey, SlotError, SlotSecret, StorageCipher, StorageKey,
};
use plantao_node_store::storage::state::row_cipher::RowCipher as _;
use plantao_text::{Phrase, text};
use std::collections::BTreeMap;
use std::path::PathBuf;
use zeroize::Zeroizing;

pub(super) const DAMAGED: Phrase = Phrase("server-server-key-store-damaged");
const MAGIC: &[u8] = b"PLTBOX01";
/// The frame is encrypted as if it were a row with this row key.
const FRAME_ROW_KEY: &[u8] = b"box";

/// The key store as it is stored on the disk.
#[derive(Encode, Decode)]
pub(crate) struct EncryptedKeyStore {
    #[n(0)]
    id: ClusterId,
    /// The seed of the key with which this server makes requests to its unlock servers.
    #[cbor(n(1), with = "minicbor::bytes")]
    pub(crate) seed: [u8; 32],
    /// The unlock servers, in the order in which this server asks them.
    #[n(2)]
    pub(crate) unlock_servers: Vec<UnlockServerAddress>,
    #[n(3)]
    slots: BTreeMap<NodeId, ByteVec>,
    #[cbor(n(4), with = "minicbor::bytes")]
    frame: Vec<u8>,
}

/// The decrypted content of the key store's frame.
#[derive(Encode, Decode)]
pub(crate) struct KeyStoreContents {
    /// The stored files, keyed by the path at which programs read them.
    #[n(0)]
    pub(crate) files: BTreeMap<PathBuf, KeyStoreFile>,
    #[cbor(n(1), with = "minicbor::bytes")]
    pub(super) own_secret: UnlockServerSecret,
    #[n(2)]
    pub(crate) unlock_server_secrets: BTreeMap<u64, UnlockServerSecret>,
    #[n(3)]
    pub(crate) stage: LockingStage,
    #[n(4)]
    pub(crate) may_hold_old_keys: bool,
    /// Whether the key files were on a key drive when this server got its lock.
    #[n(5)]
    pub(crate) had_key_drive: bool,
    #[n(6)]
    pub(crate) unlock_code_checked_ms: i64,
    #[n(7)]
    pub(crate) unlock_code_uses: u64,
}

/// The next step in locking a server that was installed without a lock.
#[derive(Clone, Copy, PartialEq, Eq, Encode, Decode)]
#[cbor(index_only)]
pub(crate) enum LockingStage {
    #[n(0)]
    Keys,
    #[n(1)]
    Certificates,
    #[n(2)]
    Done,
}

/// A secret that can unlock the key store. Each kind has its own slot.
#[derive(Clone, Copy)]
pub(crate) enum UnlockSecret<'a> {
    UnlockCode(&'a RecoveryKey),
    UnlockServer(u64, &'a UnlockServerSecret),
    Memory(&'a UnlockServerSecret),
}

impl UnlockSecret<'_> {
    fn slot_and_secret(self) -> (NodeId, SlotSecret) {
        match self {
            Self::UnlockCode(unlock_code) => (NodeId(0), SlotSecret::Passphrase(unlock_code.to_text())),
            Self::UnlockServer(node, secret) => (NodeId(node), SlotSecret::Key(Zeroizing::new(*secret))),
            Self::Memory(secret) => (NodeId(u64::MAX), SlotSecret::Key(Zeroizing::new(*secret))),
        }
    }
}

impl KeyStoreContents {
    /// Creates contents without files. A server that still needs converting has had its keys on its disk.
    pub(crate) fn new(stage: LockingStage) -> Self {
        Self {
            files: BTreeMap::new(),
            own_secret: random(&SystemEntropy),
            unlock_server_secrets: BTreeMap::new(),
            stage,
            may_hold_old_keys: stage != LockingStage::Done,
            had_key_drive: false,
            unlock_code_checked_ms: plantao_net::time::unix_ms(std::time::SystemTime::now()),
            unlock_code_uses: 0,
        }
    }
}

impl EncryptedKeyStore {
    pub(super) fn new(unlock_code: &RecoveryKey, contents: &KeyStoreContents) -> anyhow::Result<Self> {
        let id = ClusterId::from_bytes(random(&SystemEntropy));
        let seed = random(&SystemEntropy);
        let key = StorageKey::generate(&SystemEntropy);
        let mut sealed = Self { id, seed, unlock_servers: Vec::new(), slots: BTreeMap::new(), frame: Vec::new() };
        sealed.wrap_key(&key, UnlockSecret::UnlockCode(unlock_code))?;
        sealed.wrap_key(&key, UnlockSecret::Memory(&contents.own_secret))?;
        sealed.encrypt_contents(contents).map(|()| sealed)
    }

    pub(super) fn encode(&self) -> Vec<u8> {
        let bytes = [MAGIC, &minicbor::to_vec(self).expect("writing to memory does not fail")].concat();
        [&bytes[..], blake3::hash(&bytes).as_bytes()].concat()
    }

    pub(super) fn decode(file: &[u8]) -> Option<Self> {
        let (bytes, _) = file.split_last_chunk::<32>().filter(|(bytes, digest)| blake3::hash(bytes) == **digest)?;
        minicbor::decode(bytes.strip_prefix(MAGIC)?).ok()
    }

    /// Decrypts the contents, or returns `None` if `unlock_secret` is wrong.
    pub(super) fn decrypt_contents(&self, unlock_secret: UnlockSecret<'_>) -> anyhow::Result<Option<KeyStoreContents>> {
        let Some(key) = self.unwrap_key(unlock_secret)? else { return Ok(None) };
        let plain = Zeroizing::new(self.cipher_for(key).decrypt(FRAME_ROW_KEY, &self.frame).context(DAMAGED)?);
        minicbor::decode(&plain).map(Some).context(DAMAGED)
    }

    pub(super) fn encrypt_contents(&mut self, contents: &KeyStoreContents) -> anyhow::Result<()> {
        let cipher = self.cipher_for(self.storage_key(contents)?);
        self.frame = cipher.encrypt(FRAME_ROW_KEY, &Zeroizing::new(minicbor::to_vec(contents)?));
        Ok(())
    }

    pub(crate) fn set_unlock_code(&mut self, contents: &KeyStoreContents, code: &RecoveryKey) -> anyhow::Result<()> {
        self.wrap_key(&self.storage_key(contents)?, UnlockSecret::UnlockCode(code))
    }

    /// Replaces the list of unlock servers. One that stays keeps its secret, and one that is dropped loses its slot.
    pub(crate) fn set_unlock_servers(
        &mut self,
        contents: &mut KeyStoreContents,
        unlock_servers: Vec<UnlockServerAddress>,
    ) -> anyhow::Result<()> {
        let key = self.storage_key(contents)?;
        let former = std::mem::take(&mut contents.unlock_server_secrets);
        self.slots.retain(|NodeId(node), _| !former.contains_key(node));
        for &UnlockServerAddress { node, .. } in &unlock_servers {
            let secret = former.get(&node).copied().unwrap_or_else(|| random(&SystemEntropy));
            anyhow::ensure!(!self.slots.contains_key(&NodeId(node)), text!("server-not-number-of-unlock-server", node));
            self.wrap_key(&key, UnlockSecret::UnlockServer(node, &secret))?;
            contents.unlock_server_secrets.insert(node, secret);
        }
        self.unlock_servers = unlock_servers;
        Ok(())
    }

    fn storage_key(&self, contents: &KeyStoreContents) -> anyhow::Result<StorageKey> {
        self.unwrap_key(UnlockSecret::Memory(&contents.own_secret))?.context(DAMAGED)
    }

    fn cipher_for(&self, key: StorageKey) -> StorageCipher {
        StorageCipher::new(key, self.id, NodeId(0), &SystemEntropy)
    }

    fn wrap_key(&mut self, key: &StorageKey, unlock_secret: UnlockSecret<'_>) -> anyhow::Result<()> {
        let (node, secret) = unlock_secret.slot_and_secret();
        let place = SlotOwner { cluster: self.id, node, serial: 1 };
        let slot = KeySlot::wrap_storage_key(key, place, &secret, PassphraseCost::default(), &SystemEntropy)?;
        self.slots.insert(node, slot.encode().into());
        Ok(())
    }

    fn unwrap_key(&self, unlock_secret: UnlockSecret<'_>) -> anyhow::Result<Option<StorageKey>> {
        let (node, secret) = unlock_secret.slot_and_secret();
        match self.slots.get(&node).map(|slot| KeySlot::decode(slot)?.unwrap_storage_key(self.id, node, &secret)) {
            None | Some(Err(SlotError::WrongSecret)) => Ok(None),
            Some(key) => Ok(Some(key?)),
        }
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used, reason = "tests")]
mod tests {
    use super::*;

    fn unlock_servers(nodes: &[u64]) -> Vec<UnlockServerAddress> {
        nodes
            .iter()
            .map(|&node| UnlockServerAddress { node, name: "cofre".into(), address: "cofre:7402".into() })
            .collect()
    }

    #[test]
    fn only_the_current_unlock_code_and_unlock_servers_open_a_key_store() {
        let ([former, unlock_code], mut contents) =
            ([(); 2].map(|()| RecoveryKey::generate(&SystemEntropy)), KeyStoreContents::new(LockingStage::Done));
        let mut sealed = EncryptedKeyStore::new(&former, &contents).unwrap();
        sealed.set_unlock_servers(&mut contents, unlock_servers(&[2, 3])).unwrap();
        let secrets = contents.unlock_server_secrets.clone();
        sealed.set_unlock_servers(&mut contents, unlock_servers(&[3, 4])).unwrap();
        sealed.set_unlock_code(&contents, &unlock_code).unwrap();
        let sealed = EncryptedKeyStore::decode(&sealed.encode()).unwrap();
        let opens = |unlock_secret| sealed.decrypt_contents(unlock_secret).unwrap().is_some();
        assert_eq!([&former, &unlock_code].map(UnlockSecret::UnlockCode).map(opens), [false, true]);
        assert_eq!(
            [(2, 2), (3, 3), (4, 3)].map(|(node, of)| opens(UnlockSecret::UnlockServer(node, &secrets[&of]))),
            [false, true, false]
        );
    }

    #[test]
    fn corrupt_key_store_is_rejected_without_a_panic() {
        let contents = KeyStoreContents::new(LockingStage::Done);
        let file = EncryptedKeyStore::new(&RecoveryKey::generate(&SystemEntropy), &contents).unwrap().encode();
        for (at, bit) in (0..file.len() - 32).flat_map(|at| (0..8).map(move |bit| (at, bit))) {
            let mut changed = file.clone();
            changed[at] ^= 1 << bit;
            assert!(EncryptedKeyStore::decode(&changed).is_none() && EncryptedKeyStore::decode(&file[..at]).is_none());
            let (bytes, digest) = changed.split_last_chunk_mut().unwrap();
            *digest = *blake3::hash(bytes).as_bytes();
            let opened = EncryptedKeyStore::decode(&changed)
                .and_then(|sealed| sealed.decrypt_contents(UnlockSecret::Memory(&contents.own_secret)).ok()?);
            assert!(opened.is_none_or(|opened| opened.own_secret == contents.own_secret));
        }
    }
}
