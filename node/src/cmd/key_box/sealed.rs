//! The file format of a key store: a storage key wrapped in ordinary slots, and one frame encrypted with that key.
//!
//! ```text
//! file = "PLTBOX01" | CBOR of SealedBox | BLAKE3 of all before [32]
//! a slot's cluster is the key store's id; its node is 0 for the unlock code, an unlock server's id, or 2^64 - 1 for the memory
//! ```

use super::files::BoxedFile;
use anyhow::Context as _;
use minicbor::bytes::ByteVec;
use minicbor::{Decode, Encode};
use plantao_domain::{ClusterId, NodeId};
use plantao_message::{Phrase, text};
use plantao_node_base::entropy::{SystemEntropy, random};
use plantao_node_services::lock::{KeeperAddress, Secret};
use plantao_node_store::crypto::slots::SlotOwner;
use plantao_node_store::crypto::{
    PassphraseCost, RecoveryPhrase, Slot, SlotError, SlotSecret, StorageKey, StorageSeal,
};
use plantao_node_store::storage::row_seal::RowSeal as _;
use std::collections::BTreeMap;
use std::path::PathBuf;
use zeroize::Zeroizing;

pub(super) const DAMAGED: Phrase = Phrase("server-server-key-store-damaged");
const MAGIC: &[u8] = b"PLTBOX01";
/// The frame is encrypted as if it were a row with this row key.
const PLACE: &[u8] = b"box";

/// The key store as it is stored on the disk.
#[derive(Encode, Decode)]
pub(in crate::cmd) struct SealedBox {
    #[n(0)]
    id: ClusterId,
    /// The seed of the key with which this server makes requests to its unlock servers.
    #[cbor(n(1), with = "minicbor::bytes")]
    pub(in crate::cmd) seed: [u8; 32],
    /// The unlock servers, in the order in which this server asks them.
    #[n(2)]
    pub(in crate::cmd) keepers: Vec<KeeperAddress>,
    #[n(3)]
    slots: BTreeMap<NodeId, ByteVec>,
    #[cbor(n(4), with = "minicbor::bytes")]
    frame: Vec<u8>,
}

/// The decrypted content of the key store's frame.
#[derive(Encode, Decode)]
pub(in crate::cmd) struct Contents {
    /// The stored files, keyed by the path at which programs read them.
    #[n(0)]
    pub(in crate::cmd) files: BTreeMap<PathBuf, BoxedFile>,
    #[cbor(n(1), with = "minicbor::bytes")]
    pub(super) own_secret: Secret,
    #[n(2)]
    pub(in crate::cmd) keeper_secrets: BTreeMap<u64, Secret>,
    #[n(3)]
    pub(in crate::cmd) stage: Stage,
    #[n(4)]
    pub(in crate::cmd) may_hold_old_keys: bool,
    /// Whether the key files were on a key drive when this server got its lock.
    #[n(5)]
    pub(in crate::cmd) had_stick: bool,
    #[n(6)]
    pub(in crate::cmd) card_checked_ms: i64,
    #[n(7)]
    pub(in crate::cmd) card_openings: u64,
}

/// The next step in locking a server that was installed without a lock.
#[derive(Clone, Copy, PartialEq, Eq, Encode, Decode)]
#[cbor(index_only)]
pub(in crate::cmd) enum Stage {
    #[n(0)]
    Keys,
    #[n(1)]
    Certificates,
    #[n(2)]
    Done,
}

/// A secret that can unlock the key store. Each kind has its own slot.
#[derive(Clone, Copy)]
pub(in crate::cmd) enum Opener<'a> {
    Card(&'a RecoveryPhrase),
    Keeper(u64, &'a Secret),
    Memory(&'a Secret),
}

impl Opener<'_> {
    fn slot_and_secret(self) -> (NodeId, SlotSecret) {
        match self {
            Self::Card(card) => (NodeId(0), SlotSecret::Passphrase(card.to_text())),
            Self::Keeper(node, secret) => (NodeId(node), SlotSecret::Key(Zeroizing::new(*secret))),
            Self::Memory(secret) => (NodeId(u64::MAX), SlotSecret::Key(Zeroizing::new(*secret))),
        }
    }
}

impl Contents {
    /// Creates contents without files. A server that still needs converting has had its keys on its disk.
    pub(in crate::cmd) fn new(stage: Stage) -> Self {
        Self {
            files: BTreeMap::new(),
            own_secret: random(&SystemEntropy),
            keeper_secrets: BTreeMap::new(),
            stage,
            may_hold_old_keys: stage != Stage::Done,
            had_stick: false,
            card_checked_ms: plantao_client::time::unix_ms(std::time::SystemTime::now()),
            card_openings: 0,
        }
    }
}

impl SealedBox {
    pub(super) fn new(card: &RecoveryPhrase, contents: &Contents) -> anyhow::Result<Self> {
        let (id, seed, key) = (
            ClusterId::from_bytes(random(&SystemEntropy)),
            random(&SystemEntropy),
            StorageKey::generate(&SystemEntropy),
        );
        let mut sealed = Self { id, seed, keepers: Vec::new(), slots: BTreeMap::new(), frame: Vec::new() };
        sealed.wrap(&key, Opener::Card(card))?;
        sealed.wrap(&key, Opener::Memory(&contents.own_secret))?;
        sealed.fill(contents).map(|()| sealed)
    }

    pub(super) fn encode(&self) -> Vec<u8> {
        let bytes = [MAGIC, &minicbor::to_vec(self).expect("writing to memory does not fail")].concat();
        [&bytes[..], blake3::hash(&bytes).as_bytes()].concat()
    }

    pub(super) fn decode(file: &[u8]) -> Option<Self> {
        let (bytes, _) = file.split_last_chunk::<32>().filter(|(bytes, digest)| blake3::hash(bytes) == **digest)?;
        minicbor::decode(bytes.strip_prefix(MAGIC)?).ok()
    }

    /// Decrypts the contents, or returns `None` if `opener` is wrong.
    pub(super) fn open(&self, opener: Opener<'_>) -> anyhow::Result<Option<Contents>> {
        let Some(key) = self.unwrap(opener)? else { return Ok(None) };
        let plain = Zeroizing::new(self.seal(key).open(PLACE, &self.frame).context(DAMAGED)?);
        minicbor::decode(&plain).map(Some).context(DAMAGED)
    }

    pub(super) fn fill(&mut self, contents: &Contents) -> anyhow::Result<()> {
        self.frame = self.seal(self.key(contents)?).seal(PLACE, &Zeroizing::new(minicbor::to_vec(contents)?));
        Ok(())
    }

    pub(in crate::cmd) fn set_card(&mut self, contents: &Contents, card: &RecoveryPhrase) -> anyhow::Result<()> {
        self.wrap(&self.key(contents)?, Opener::Card(card))
    }

    /// Replaces the list of unlock servers. One that stays keeps its secret, and one that is dropped loses its slot.
    pub(in crate::cmd) fn set_keepers(
        &mut self,
        contents: &mut Contents,
        keepers: Vec<KeeperAddress>,
    ) -> anyhow::Result<()> {
        let (key, former) = (self.key(contents)?, std::mem::take(&mut contents.keeper_secrets));
        self.slots.retain(|node, _| !former.contains_key(&node.0));
        for &KeeperAddress { node, .. } in &keepers {
            let secret = former.get(&node).copied().unwrap_or_else(|| random(&SystemEntropy));
            anyhow::ensure!(!self.slots.contains_key(&NodeId(node)), text!("server-not-number-of-unlock-server", node));
            self.wrap(&key, Opener::Keeper(node, &secret))?;
            contents.keeper_secrets.insert(node, secret);
        }
        self.keepers = keepers;
        Ok(())
    }

    fn key(&self, contents: &Contents) -> anyhow::Result<StorageKey> {
        self.unwrap(Opener::Memory(&contents.own_secret))?.context(DAMAGED)
    }

    fn seal(&self, key: StorageKey) -> StorageSeal {
        StorageSeal::new(key, self.id, NodeId(0), &SystemEntropy)
    }

    fn wrap(&mut self, key: &StorageKey, opener: Opener<'_>) -> anyhow::Result<()> {
        let (node, secret) = opener.slot_and_secret();
        let place = SlotOwner { cluster: self.id, node, serial: 1 };
        let slot = Slot::seal_storage(key, place, &secret, PassphraseCost::default(), &SystemEntropy)?;
        self.slots.insert(node, slot.encode().into());
        Ok(())
    }

    fn unwrap(&self, opener: Opener<'_>) -> anyhow::Result<Option<StorageKey>> {
        let (node, secret) = opener.slot_and_secret();
        match self.slots.get(&node).map(|slot| Slot::decode(slot)?.open_storage(self.id, node, &secret)) {
            None | Some(Err(SlotError::WrongSecret)) => Ok(None),
            Some(key) => Ok(Some(key?)),
        }
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used, reason = "tests")]
mod tests {
    use super::*;

    fn keepers(nodes: &[u64]) -> Vec<KeeperAddress> {
        nodes.iter().map(|&node| KeeperAddress { node, name: "cofre".into(), address: "cofre:7402".into() }).collect()
    }

    #[test]
    fn only_the_current_unlock_code_and_unlock_servers_open_a_key_store() {
        let ([former, card], mut contents) =
            ([(); 2].map(|()| RecoveryPhrase::generate(&SystemEntropy)), Contents::new(Stage::Done));
        let mut sealed = SealedBox::new(&former, &contents).unwrap();
        sealed.set_keepers(&mut contents, keepers(&[2, 3])).unwrap();
        let secrets = contents.keeper_secrets.clone();
        sealed.set_keepers(&mut contents, keepers(&[3, 4])).unwrap();
        sealed.set_card(&contents, &card).unwrap();
        let sealed = SealedBox::decode(&sealed.encode()).unwrap();
        let opens = |opener| sealed.open(opener).unwrap().is_some();
        assert_eq!([&former, &card].map(Opener::Card).map(opens), [false, true]);
        assert_eq!(
            [(2, 2), (3, 3), (4, 3)].map(|(node, of)| opens(Opener::Keeper(node, &secrets[&of]))),
            [false, true, false]
        );
    }

    #[test]
    fn a_changed_byte_is_detected_and_causes_no_panic_even_with_a_valid_digest() {
        let contents = Contents::new(Stage::Done);
        let file = SealedBox::new(&RecoveryPhrase::generate(&SystemEntropy), &contents).unwrap().encode();
        for (at, bit) in (0..file.len() - 32).flat_map(|at| (0..8).map(move |bit| (at, bit))) {
            let mut changed = file.clone();
            changed[at] ^= 1 << bit;
            assert!(SealedBox::decode(&changed).is_none() && SealedBox::decode(&file[..at]).is_none());
            let (bytes, digest) = changed.split_last_chunk_mut().unwrap();
            *digest = *blake3::hash(bytes).as_bytes();
            let opened = SealedBox::decode(&changed)
                .and_then(|sealed| sealed.open(Opener::Memory(&contents.own_secret)).ok()?);
            assert!(opened.is_none_or(|opened| opened.own_secret == contents.own_secret));
        }
    }
}
