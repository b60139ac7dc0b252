//! The one sealing primitive. It makes every sealed frame that a node stores or sends. Only `aead.rs` names the cipher.
//!
//! ```text
//! header  = "PLT1" | alg u8 | kind u8 | key id[16] | key version u32 BE | uniq[32]                       58 bytes
//! context = each u16 BE length-prefixed: cluster id, owner, object id, object version, kind, schema
//! (k[32] | com[32]) = HKDF-SHA-256-Expand(key.enc, "plt1 seal" | SHA-256(header | context), 64)
//! frame   = header | com | AES-256-GCM(k, nonce = 0^96, aad = header | com | context, plaintext)
//! ```
//!
//! There are no nonces to manage: each `k` seals exactly one message, because it is derived from `uniq`. `com` commits
//! to the key and is compared first, in constant time. The frame does not contain the context. The caller of `open`
//! supplies it, so a frame that was moved to another place does not open. `docs/formats.md` publishes test vectors.

use super::aead::{self, KEY_BYTES, TAG_BYTES};
use super::data_key::{DataKey, hkdf_expand};
use plantao_node_types::keys::KeyOwner;
use plantao_node_types::{ClusterId, KeyId, NodeId, PatientId, UnitId};
use plantao_text::{Phrase, text};
use sha2::{Digest, Sha256};
use std::ops::Range;
use subtle::ConstantTimeEq;
use zeroize::{ZeroizeOnDrop, Zeroizing};

/// The first four bytes of every frame.
pub const MAGIC: [u8; 4] = *b"PLT1";
/// HKDF-SHA-256 and AES-256-GCM as drawn above; the only algorithm so far.
pub const ALGORITHM: u8 = 1;
/// Magic, algorithm, kind, key id, key version, uniq.
pub const HEADER_BYTES: usize = 58;
/// What sealing adds to the (padded) plaintext: header, commitment, tag.
pub const OVERHEAD_BYTES: usize = HEADER_BYTES + COMMITMENT_BYTES + TAG_BYTES;
/// Frames with personal data are padded to a multiple of this size, so that their length reveals little.
pub const PADDING_STEP_BYTES: usize = 256;

const COMMITMENT_BYTES: usize = 32;
/// Length of header and commitment. The ciphertext follows them in a frame, and the context in the associated data.
const HEAD_BYTES: usize = HEADER_BYTES + COMMITMENT_BYTES;
const LENGTH_BYTES: usize = 4;
const SEAL_LABEL: &[u8] = b"plt1 seal";

/// The kind of content in a frame. The numbers are part of the stored format, and are never reused. Kinds below 16 hold personal
/// data, and are padded.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, strum::FromRepr, strum::VariantArray)]
#[repr(u8)]
pub enum FrameKind {
    /// A document about a patient: the sender's bytes.
    Record = 1,
    /// A patient's identifying data.
    Demographics = 2,
    /// Service and remarks of an appointment.
    Appointment = 3,
    /// Why something was done: an encaixe, an amendment, a cancellation.
    Reason = 4,
    /// The signed document of a consent.
    Consent = 5,
    /// Names and addresses of units, professionals, rooms.
    Directory = 6,
    /// An image's name, remarks and digest, and the facts detected in its bytes.
    Image = 7,
    /// A person's login and name, or their secrets.
    Person = 8,
    /// A provisional request, in an outbox or in a pending item.
    Request = 9,
    /// The passwords of a backed-up computer, or a small file of its repository.
    Computer = 10,
    /// A data key under an epoch key.
    WrappedDataKey = 16,
    /// An epoch key under the root key.
    WrappedEpochKey = 17,
    /// The root key under a unit's startup secret.
    RootSlot = 18,
    /// A node's storage key under the node's startup secret.
    StorageSlot = 19,
    /// The root key under the recovery key.
    RecoverySlot = 20,
    /// A payload of the log on one node's disk.
    LogPayload = 32,
    /// A row of the state on one node's disk.
    StateRow = 33,
    /// A part of a snapshot on one node's disk.
    SnapshotPart = 34,
    /// An entry of a node's audit journal.
    JournalEntry = 35,
    /// A piece of an image.
    Chunk = 48,
    /// A file of the archive.
    ArchiveFile = 49,
    /// A piece of a file that waits in an outbox.
    OutboxPart = 50,
}

impl FrameKind {
    /// Whether the plaintext is padded to steps of [`PADDING_STEP_BYTES`].
    pub const fn is_padded(self) -> bool {
        (self as u8) < 16
    }
}

/// The owner of encrypted content. A frame is bound to its owner.
#[derive(Clone, Copy, PartialEq, Eq, Debug, derive_more::From)]
pub enum FrameOwner {
    #[from]
    Patient(PatientId),
    Unit(UnitId),
    /// The search key of the cluster.
    Search,
    /// The tag key of the cluster.
    ContentTag,
    /// The cluster as a whole: its root and epoch keys.
    Cluster,
    /// One node, for data that stays on its own disk.
    Node(NodeId),
    /// The secret that the rotation to an epoch added.
    Generation(u32),
    /// The secret of the archive of a past epoch.
    Archive(u32),
    /// The key of the epoch before the current one.
    FormerEpoch,
}

impl From<KeyOwner> for FrameOwner {
    fn from(owner: KeyOwner) -> Self {
        match owner {
            KeyOwner::Patient(id) => Self::Patient(id),
            KeyOwner::Unit(id) => Self::Unit(id),
            KeyOwner::Search => Self::Search,
            KeyOwner::ContentTag => Self::ContentTag,
            KeyOwner::Generation(epoch) => Self::Generation(epoch),
            KeyOwner::Archive(epoch) => Self::Archive(epoch),
            KeyOwner::FormerEpoch => Self::FormerEpoch,
        }
    }
}

/// The values that a frame is bound to, besides its key. The frame does not store them, so the caller of [`open`] must know them.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct FrameContext<'a> {
    pub cluster: ClusterId,
    pub owner: FrameOwner,
    /// Identifies the encrypted object: a 16-byte id, a row key, or a big-endian number.
    pub object: &'a [u8],
    /// The object's version, or 0 if the object has no versions.
    pub object_version: u64,
    pub kind: FrameKind,
    /// The version of the plaintext's own format, from 1.
    pub schema: u16,
}

/// Why a frame could not be decrypted. No variant reveals anything about the plaintext.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum DecryptError {
    #[error("{}", text!("store-frame-truncated", bytes))]
    Truncated { bytes: usize },
    /// The magic is missing.
    #[error("{}", Phrase("store-frame-magic"))]
    NotAFrame,
    /// A later version of the program wrote the frame.
    #[error("{}", text!("store-frame-algorithm", algorithm = _0))]
    UnknownAlgorithm(u8),
    /// A later version of the program wrote the frame.
    #[error("{}", text!("store-frame-unknown-kind", kind = _0))]
    UnknownKind(u8),
    /// The frame's kind differs from the context's.
    #[error("{}", text!("store-frame-other-kind", found = format!("{found:?}"), expected = format!("{expected:?}")))]
    KindMismatch { expected: FrameKind, found: FrameKind },
    /// Another key, or another version of the key, encrypted the frame.
    #[error("{}", text!("store-frame-other-key", found, version))]
    KeyMismatch {
        /// The key id that the frame names.
        found: KeyId,
        version: u32,
    },
    /// The key id matches but the commitment does not: the frame was moved from another context, or its header is damaged.
    #[error("{}", Phrase("store-frame-misplaced"))]
    Commitment,
    /// The commitment matches, but the ciphertext fails authentication.
    #[error("{}", Phrase("store-frame-damaged"))]
    Damaged,
    /// The plaintext is not padded the way this program pads it.
    #[error("{}", Phrase("store-frame-padding"))]
    Padding,
}

pub(super) type DecryptResult<T> = Result<T, DecryptError>;

impl DataKey {
    /// Derives the version of this key that encrypted `frame`, if that version differs from this one.
    pub fn version_for_frame(&self, frame: &[u8]) -> Option<Self> {
        frame_key_id(frame).ok().and_then(|(_, version)| self.derive_other_version(version))
    }
}

/// Seals `plaintext` under `key`, bound to `context`. `uniq` must be random, or a digest that differs for every
/// (plaintext, context) under this key ([`super::UniqSource`] gives either).
///
/// The frame is [`OVERHEAD_BYTES`] longer than the plaintext, which is padded first if the kind asks for it.
/// The caller limits the size of the plaintext.
pub fn seal(key: &DataKey, context: &FrameContext<'_>, plaintext: &[u8], uniq: &[u8; 32]) -> Vec<u8> {
    let padded_bytes = frame_bytes(context.kind, plaintext.len()) - OVERHEAD_BYTES;
    let mut frame = Vec::with_capacity(padded_bytes + OVERHEAD_BYTES);
    frame.extend_from_slice(&MAGIC);
    frame.push(ALGORITHM);
    frame.push(context.kind as u8);
    frame.extend_from_slice(key.id().as_bytes());
    frame.extend_from_slice(&key.version().to_be_bytes());
    frame.extend_from_slice(uniq);
    let mut associated_data = AssociatedData::new(&frame, context);
    let secrets = derive_message_secrets(key, &associated_data);
    frame.extend_from_slice(secrets.commitment());
    associated_data.set_commitment(secrets.commitment());

    let body = frame.len();
    if context.kind.is_padded() {
        let length = u32::try_from(plaintext.len()).expect("a plaintext is at most 4 MiB");
        frame.extend_from_slice(&length.to_be_bytes());
    }
    frame.extend_from_slice(plaintext);
    frame.resize(body + padded_bytes, 0);
    let tag = aead::encrypt(secrets.key(), associated_data.as_bytes(), &mut frame[body..]);
    frame.extend_from_slice(&tag);
    frame
}

/// Opens `frame`, which must have been sealed under `key` and bound to exactly `context`.
pub fn open(key: &DataKey, context: &FrameContext<'_>, frame: &[u8]) -> DecryptResult<Zeroizing<Vec<u8>>> {
    let fields = FrameFields::split(frame)?;
    let (secrets, associated_data) = fields.verify_head(key, context)?;
    let mut plaintext = Zeroizing::new(fields.ciphertext.to_vec());
    aead::decrypt(secrets.key(), associated_data.as_bytes(), &mut plaintext, &fields.tag)
        .map_err(|_| DecryptError::Damaged)?;
    if context.kind.is_padded() {
        remove_padding(&mut plaintext)?;
    }
    Ok(plaintext)
}

/// Decrypts an unpadded frame in place, and returns the plaintext's range in `frame`. After an error, `frame` is garbage.
pub(super) fn open_in_place(key: &DataKey, context: &FrameContext, frame: &mut [u8]) -> DecryptResult<Range<usize>> {
    debug_assert!(!context.kind.is_padded());
    let fields = FrameFields::split(frame)?;
    let (secrets, associated_data) = fields.verify_head(key, context)?;
    let tag = fields.tag;
    let body = HEAD_BYTES..HEAD_BYTES + fields.ciphertext.len();
    aead::decrypt(secrets.key(), associated_data.as_bytes(), &mut frame[body.clone()], &tag)
        .map_err(|_| DecryptError::Damaged)?;
    Ok(body)
}

/// Returns the id and version of the key that encrypted `frame`. Verifies only the frame's shape.
pub fn frame_key_id(frame: &[u8]) -> DecryptResult<(KeyId, u32)> {
    let fields = FrameFields::split(frame)?;
    Ok((fields.key_id, fields.key_version))
}

/// Returns the size of a frame of `kind` that holds `plaintext_bytes`.
pub const fn frame_bytes(kind: FrameKind, plaintext_bytes: usize) -> usize {
    OVERHEAD_BYTES + if kind.is_padded() { padded_bytes(plaintext_bytes) } else { plaintext_bytes }
}

const fn padded_bytes(plaintext_bytes: usize) -> usize {
    (plaintext_bytes + LENGTH_BYTES).next_multiple_of(PADDING_STEP_BYTES)
}

/// Removes the padding. Accepts only the padding that [`seal`] writes, so that a plaintext has exactly one padded form.
fn remove_padding(plaintext: &mut Vec<u8>) -> DecryptResult<()> {
    let prefix = plaintext.first_chunk::<LENGTH_BYTES>().ok_or(DecryptError::Padding)?;
    let length = usize::try_from(u32::from_be_bytes(*prefix)).map_err(|_| DecryptError::Padding)?;
    let end = length.checked_add(LENGTH_BYTES).ok_or(DecryptError::Padding)?;
    let step_is_right = end.checked_next_multiple_of(PADDING_STEP_BYTES) == Some(plaintext.len());
    if !step_is_right || plaintext[end..].iter().any(|byte| *byte != 0) {
        return Err(DecryptError::Padding);
    }
    plaintext.copy_within(LENGTH_BYTES..end, 0);
    // The cut-off tail stays in the buffer's spare capacity, and is wiped when the buffer is dropped.
    plaintext.truncate(length);
    Ok(())
}

/// The key and the commitment of one message.
#[derive(ZeroizeOnDrop)]
struct MessageSecrets([u8; 64]);

impl MessageSecrets {
    fn key(&self) -> &[u8; KEY_BYTES] {
        self.0.first_chunk().expect("64 bytes hold 32")
    }

    fn commitment(&self) -> &[u8; COMMITMENT_BYTES] {
        self.0.last_chunk().expect("64 bytes hold 32")
    }
}

fn derive_message_secrets(key: &DataKey, associated_data: &AssociatedData) -> MessageSecrets {
    let mut secrets = MessageSecrets([0; 64]);
    hkdf_expand(&key.enc, &[SEAL_LABEL, &associated_data.digest()], &mut secrets.0);
    secrets
}

/// The fields of a frame, parsed but not verified.
struct FrameFields<'a> {
    kind: FrameKind,
    key_id: KeyId,
    key_version: u32,
    header: &'a [u8],
    commitment: &'a [u8],
    ciphertext: &'a [u8],
    tag: [u8; TAG_BYTES],
}

impl<'a> FrameFields<'a> {
    fn split(frame: &'a [u8]) -> DecryptResult<Self> {
        let truncated = DecryptError::Truncated { bytes: frame.len() };
        if frame.len() >= MAGIC.len() && !frame.starts_with(&MAGIC) {
            return Err(DecryptError::NotAFrame);
        }
        let (header, rest) = frame.split_at_checked(HEADER_BYTES).ok_or(truncated)?;
        let (commitment, rest) = rest.split_at_checked(COMMITMENT_BYTES).ok_or(truncated)?;
        let (ciphertext, tag) = rest.split_last_chunk::<TAG_BYTES>().ok_or(truncated)?;
        if header[4] != ALGORITHM {
            return Err(DecryptError::UnknownAlgorithm(header[4]));
        }
        let kind = FrameKind::from_repr(header[5]).ok_or(DecryptError::UnknownKind(header[5]))?;
        let key_id = KeyId::from_bytes(*header[6..].first_chunk().ok_or(truncated)?);
        let key_version = u32::from_be_bytes(*header[22..].first_chunk().ok_or(truncated)?);
        Ok(Self { kind, key_id, key_version, header, commitment, ciphertext, tag: *tag })
    }

    /// Verifies a frame's kind, key and commitment, and returns the message key and associated data that decrypt its body.
    fn verify_head(&self, key: &DataKey, context: &FrameContext) -> DecryptResult<(MessageSecrets, AssociatedData)> {
        if self.kind != context.kind {
            return Err(DecryptError::KindMismatch { expected: context.kind, found: self.kind });
        }
        let other = key.derive_other_version(self.key_version);
        let key = other.as_ref().unwrap_or(key);
        if self.key_id != key.id() || self.key_version != key.version() {
            return Err(DecryptError::KeyMismatch { found: self.key_id, version: self.key_version });
        }
        let mut associated_data = AssociatedData::new(self.header, context);
        let secrets = derive_message_secrets(key, &associated_data);
        if !bool::from(secrets.commitment().as_slice().ct_eq(self.commitment)) {
            return Err(DecryptError::Commitment);
        }
        associated_data.set_commitment(secrets.commitment());
        Ok((secrets, associated_data))
    }
}

/// A message's associated data: header, room for the commitment, and context. It stays on the stack unless the object's id is
/// long, because one is built for every row.
struct AssociatedData {
    inline: [u8; INLINE_BYTES],
    spilled: Vec<u8>,
    length: usize,
}

const INLINE_BYTES: usize = 384;

impl AssociatedData {
    fn new(header: &[u8], context: &FrameContext<'_>) -> Self {
        let mut associated_data = Self { inline: [0; INLINE_BYTES], spilled: Vec::new(), length: 0 };
        associated_data.push(header);
        associated_data.push(&[0; COMMITMENT_BYTES]);
        associated_data.push_field(context.cluster.as_bytes());
        let mut owner = [0_u8; 17];
        associated_data.push_field(encode_owner(context.owner, &mut owner));
        associated_data.push_field(context.object);
        associated_data.push_field(&context.object_version.to_be_bytes());
        associated_data.push_field(&[context.kind as u8]);
        associated_data.push_field(&context.schema.to_be_bytes());
        associated_data
    }

    /// Appends a length-prefixed field. A field of 65,535 bytes or more, which no caller makes, gets the prefix 65,535 and then
    /// its full length, so that every context still has exactly one encoding.
    fn push_field(&mut self, bytes: &[u8]) {
        match u16::try_from(bytes.len()) {
            Ok(length) if length < u16::MAX => self.push(&length.to_be_bytes()),
            _ => {
                self.push(&u16::MAX.to_be_bytes());
                self.push(&(bytes.len() as u64).to_be_bytes());
            }
        }
        self.push(bytes);
    }

    fn push(&mut self, bytes: &[u8]) {
        let end = self.length + bytes.len();
        if self.spilled.is_empty() && end <= INLINE_BYTES {
            self.inline[self.length..end].copy_from_slice(bytes);
        } else {
            if self.spilled.is_empty() {
                self.spilled.extend_from_slice(&self.inline[..self.length]);
            }
            self.spilled.extend_from_slice(bytes);
        }
        self.length = end;
    }

    fn set_commitment(&mut self, commitment: &[u8; COMMITMENT_BYTES]) {
        let all = if self.spilled.is_empty() { &mut self.inline[..] } else { &mut self.spilled[..] };
        all[HEADER_BYTES..HEAD_BYTES].copy_from_slice(commitment);
    }

    /// SHA-256 of header and context, without the commitment between them.
    fn digest(&self) -> [u8; 32] {
        let all = self.as_bytes();
        Sha256::new().chain_update(&all[..HEADER_BYTES]).chain_update(&all[HEAD_BYTES..]).finalize().into()
    }

    fn as_bytes(&self) -> &[u8] {
        if self.spilled.is_empty() { &self.inline[..self.length] } else { &self.spilled }
    }
}

/// Encodes an owner as one byte for its kind, followed by its id.
fn encode_owner(owner: FrameOwner, into: &mut [u8; 17]) -> &[u8] {
    let (code, id): (u8, &[u8]) = match &owner {
        FrameOwner::Patient(id) => (1, id.as_bytes()),
        FrameOwner::Unit(id) => (2, id.as_bytes()),
        FrameOwner::Search => (3, &[]),
        FrameOwner::ContentTag => (4, &[]),
        FrameOwner::Cluster => (5, &[]),
        FrameOwner::Node(id) => (6, &id.get().to_be_bytes()),
        FrameOwner::Generation(epoch) => (7, &epoch.to_be_bytes()),
        FrameOwner::Archive(epoch) => (8, &epoch.to_be_bytes()),
        FrameOwner::FormerEpoch => (9, &[]),
    };
    into[0] = code;
    into[1..=id.len()].copy_from_slice(id);
    &into[..=id.len()]
}

#[cfg(test)]
#[path = "frame_tests.rs"]
mod tests;
