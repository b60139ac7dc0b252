//! Keys of the archive. Every node can encrypt a file, but only the root key decrypts it.
//!
//! ```text
//! root key ─┬► X25519 key: its public half is the recipient       storage key ─► the node's Ed25519 key
//!           └► the cluster's Ed25519 key
//! file = "PLTARCH1" | ephemeral X25519 key[32] | frame under HKDF-Extract(salt = ephemeral | recipient, shared secret)
//! ```
//! All keys are derived, so a cluster of any format level has them without a log entry. Encryption proves nothing about a file's
//! author; the archive's signed heads do.

use super::data_key::DataKey;
use super::frame::{FrameContext, FrameKind, FrameOwner, open, seal};
use super::keys::{RootKey, StorageKey};
use hkdf::Hkdf;
use plantao_net::archive::ArchiveSigner;
use plantao_node_base::entropy::{Entropy, random};
use plantao_node_types::ClusterId;
use sha2::Sha256;
use x25519_dalek::{X25519_BASEPOINT_BYTES, x25519};
use zeroize::Zeroizing;

const MAGIC: &[u8; 8] = b"PLTARCH1";

/// The private keys of a cluster's archives.
pub struct ArchiveKeys {
    cluster: ClusterId,
    secret: Zeroizing<[u8; 32]>,
    recipient: [u8; 32],
    signer: ArchiveSigner,
    /// The private and public X25519 key of each past epoch.
    past_epoch_keys: Vec<(Zeroizing<[u8; 32]>, [u8; 32])>,
}

impl ArchiveKeys {
    /// Derives the archive keys from the root key, so every unit and any holder of the recovery key gets the same keys.
    pub fn derive_from_root(root: &RootKey, cluster: ClusterId) -> Self {
        let secret = root.data_key().derive_secret(b"plt1 archive recipient");
        let signer = ArchiveSigner::from_seed(&root.data_key().derive_secret(b"plt1 archive network key"));
        let recipient = x25519(*secret, X25519_BASEPOINT_BYTES);
        Self { cluster, recipient, secret, signer, past_epoch_keys: Vec::new() }
    }

    /// Returns the private decryption key as a data key, so that the next epoch can wrap it.
    pub(super) fn private_key_as_data_key(&self) -> DataKey {
        DataKey::from_material(self.secret.clone(), DataKey::FIRST_VERSION)
    }

    /// Adds the private decryption key of a past epoch.
    pub(super) fn add_past_epoch_key(&mut self, key: &DataKey) {
        self.past_epoch_keys.push((Zeroizing::new(*key.material()), x25519(*key.material(), X25519_BASEPOINT_BYTES)));
    }

    /// The public key for [`encrypt_file`].
    pub fn recipient(&self) -> [u8; 32] {
        self.recipient
    }

    /// Returns the cluster's key for signing grants and reports.
    pub fn signer(&self) -> &ArchiveSigner {
        &self.signer
    }

    /// Decrypts an archive file. Returns `None` if the file is damaged or belongs to another cluster.
    pub fn decrypt_file(&self, file: &[u8]) -> Option<Zeroizing<Vec<u8>>> {
        let (ephemeral, frame) = file.strip_prefix(MAGIC)?.split_first_chunk::<32>()?;
        let past_epoch_keys = self.past_epoch_keys.iter().rev().map(|(secret, recipient)| (secret, recipient));
        [(&self.secret, &self.recipient)].into_iter().chain(past_epoch_keys).find_map(|(secret, recipient)| {
            let shared = Zeroizing::new(x25519(**secret, *ephemeral));
            open(&derive_file_key(&shared, ephemeral, recipient), &archive_file_context(self.cluster), frame).ok()
        })
    }
}

/// Encrypts one file to the cluster's public key.
pub fn encrypt_file(cluster: ClusterId, recipient: &[u8; 32], plaintext: &[u8], entropy: &dyn Entropy) -> Vec<u8> {
    // Mix the plaintext into the key, because a virtual machine that is rolled back repeats its random numbers.
    let secret = Zeroizing::new(*blake3::keyed_hash(&random(entropy), plaintext).as_bytes());
    let ephemeral = x25519(*secret, X25519_BASEPOINT_BYTES);
    let key = derive_file_key(&Zeroizing::new(x25519(*secret, *recipient)), &ephemeral, recipient);
    [MAGIC.as_slice(), &ephemeral, &seal(&key, &archive_file_context(cluster), plaintext, &ephemeral)].concat()
}

/// Derives the key with which a node signs its archive heads.
pub(super) fn derive_node_signer(storage: &StorageKey) -> ArchiveSigner {
    ArchiveSigner::from_seed(&storage.data_key().derive_secret(b"plt1 archive node key"))
}

fn derive_file_key(shared: &[u8; 32], ephemeral: &[u8; 32], recipient: &[u8; 32]) -> DataKey {
    let (material, _) = Hkdf::<Sha256>::extract(Some(&[*ephemeral, *recipient].concat()), shared);
    DataKey::from_material(Zeroizing::new(material.into()), DataKey::FIRST_VERSION)
}

fn archive_file_context(cluster: ClusterId) -> FrameContext<'static> {
    let kind = FrameKind::ArchiveFile;
    FrameContext { cluster, owner: FrameOwner::Cluster, object: &[], object_version: 0, kind, schema: 1 }
}

#[cfg(test)]
mod tests {
    use super::*;
    use plantao_node_base::entropy::SystemEntropy;

    #[test]
    fn a_file_decrypts_only_unchanged_and_with_its_root_key() {
        let cluster = ClusterId::from_bytes([1; 16]);
        let [ours, other] =
            [2, 3].map(|byte| ArchiveKeys::derive_from_root(&RootKey::from_bytes(&[byte; 36]), cluster));
        let file = encrypt_file(cluster, &ours.recipient(), b"agenda", &SystemEntropy);
        assert_eq!(ours.decrypt_file(&file).as_deref().map(Vec::as_slice), Some(b"agenda".as_slice()));
        assert!(other.decrypt_file(&file).is_none());
        for at in 0..file.len() {
            let mut flipped = file.clone();
            flipped[at] ^= 0x80;
            assert!(ours.decrypt_file(&flipped).is_none() && ours.decrypt_file(&file[..at]).is_none(), "byte {at}");
        }
    }
}
