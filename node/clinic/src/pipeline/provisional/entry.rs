//! One provisional request, and how it is encrypted. Its field numbers are a stored format (docs/formats.md).
//!
//! ```text
//! file of a request = "PLTO" | version u8 (1) | unit[16] | request[16] | frame of the entry, under the unit's key
//! ```
//! The frame names no node, so the node of any unit in the cluster can import it.

use crate::pipeline::frames::FrameBinding;
use crate::pipeline::{Draft, Error, ImageContent, ImageDigests, Requests, Result, content};
use minicbor::{Decode, Encode};
use plantao_node_rules::clinic::audit::Object;
use plantao_node_rules::clinic::images::{NewImage, chunk_count};
use plantao_node_rules::clinic::provisional::{OutboxAction, RequestOrigin};
use plantao_node_rules::model::outcome::ObjectKind;
use plantao_node_rules::rows::{KeyOwner, PendingRequestRow, WrappedKey};
use plantao_node_rules::{Actor, ClusterTime, PatientId, RequestId, Sealed, UnitId};
use plantao_node_store::crypto::FrameKind;
use zeroize::Zeroizing;

const MAGIC: &[u8; 5] = b"PLTO\x01";

#[derive(Clone, Encode, Decode)]
pub struct OutboxEntry {
    #[n(0)]
    pub origin: RequestOrigin,
    #[n(1)]
    pub actor: Actor,
    #[n(2)]
    pub patient: Option<PatientId>,
    #[n(3)]
    pub work: OutboxWork,
    /// Until this time, a copy that the client sent before the cut may still be applied.
    #[n(4)]
    pub(crate) not_after: ClusterTime,
    /// No copy of the request was applied up to this log index.
    #[n(5)]
    pub(crate) since_index: u64,
    /// The provisional request that created the draft's seen version. At delivery, its real version replaces the draft's.
    #[n(6)]
    pub(crate) after: Option<RequestId>,
    /// The key that the forecast gave a new patient. Delivery uses it, unless the cluster has another key by then.
    #[n(7)]
    pub(crate) key: Option<WrappedKey>,
    /// The response that the client got, kept for a retry.
    #[n(8)]
    pub(crate) answer: ProvisionalAnswer,
}

#[derive(Clone, Encode, Decode)]
pub enum OutboxWork {
    #[n(0)]
    Request(#[n(0)] Box<Draft>),
    #[n(1)]
    File(#[n(0)] Box<WaitingFile>),
}

/// An image or a document. Its bytes are in the parts beside the entry.
#[derive(Clone, Encode, Decode)]
pub struct WaitingFile {
    /// The image's fields, without its encrypted content.
    #[n(0)]
    pub image: NewImage,
    #[n(1)]
    pub content: ImageContent,
    #[n(2)]
    pub digests: ImageDigests,
    /// The size of the last part, if that is a thumbnail.
    #[n(3)]
    pub thumbnail_bytes: Option<u32>,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug, Encode, Decode)]
pub(crate) enum ProvisionalAnswer {
    #[n(0)]
    Changed,
    /// The request changed nothing, because the forecast already had this content at this version.
    #[n(1)]
    Unchanged(#[n(0)] u32),
    /// A failed sign-in, which is kept so that it counts.
    #[n(2)]
    SignInRefused,
}

impl WaitingFile {
    pub(crate) fn chunk_count(&self) -> u32 {
        u32::try_from(chunk_count(self.image.bytes)).unwrap_or(u32::MAX)
    }

    pub(crate) fn part_count(&self) -> u32 {
        self.chunk_count().saturating_add(self.thumbnail_bytes.is_some().into())
    }
}

impl OutboxEntry {
    pub fn action(&self) -> Option<OutboxAction> {
        match &self.work {
            OutboxWork::Request(draft) => draft.action_and_object().map(|(action, _)| action),
            OutboxWork::File(_) => Some(OutboxAction::AddFile),
        }
    }

    pub fn object(&self) -> Object {
        match &self.work {
            OutboxWork::Request(draft) => draft.action_and_object().map_or(Object::Many, |(_, object)| object),
            OutboxWork::File(file) => file.image.category().audit_object(file.image.image),
        }
    }

    pub fn draft(&self) -> Option<&Draft> {
        if let OutboxWork::Request(draft) = &self.work { Some(draft) } else { None }
    }

    pub fn file(&self) -> Option<&WaitingFile> {
        if let OutboxWork::File(file) = &self.work { Some(file) } else { None }
    }

    /// Whether the entry counts as a change in reports for people. A sign-in does not.
    pub(crate) fn is_change(&self) -> bool {
        !matches!(self.action(), Some(OutboxAction::SignIn | OutboxAction::NoteName))
    }
}

/// Why the file of a request cannot be decrypted.
pub(crate) enum EntryDecryptError {
    /// The request's unit is unknown, perhaps because this node is still catching up.
    UnknownUnit,
    Damaged,
}

impl Requests {
    pub(crate) fn encrypt_entry(&self, entry: &OutboxEntry) -> Result<Vec<u8>> {
        let RequestOrigin { unit, request, .. } = entry.origin;
        let frame = self.encrypt_pending_step(KeyOwner::Unit(unit), entry)?;
        Ok([MAGIC.as_slice(), unit.as_bytes(), request.as_bytes(), frame.as_bytes()].concat())
    }

    pub(crate) fn decrypt_entry(&self, bytes: &[u8]) -> Result<Result<OutboxEntry, EntryDecryptError>> {
        let Some((unit, request, frame)) = split_entry_file(bytes) else { return Ok(Err(EntryDecryptError::Damaged)) };
        let step = PendingRequestRow { request, owner: KeyOwner::Unit(unit), content: Sealed(frame.to_vec()) };
        match self.decrypt_pending_step(&step) {
            Ok(entry) => Ok(Ok(entry)),
            Err(Error::NotFound(_)) => Ok(Err(EntryDecryptError::UnknownUnit)),
            Err(Error::Damaged) => Ok(Err(EntryDecryptError::Damaged)),
            Err(other) => Err(other),
        }
    }

    pub(crate) fn encrypt_pending_step(&self, owner: KeyOwner, entry: &OutboxEntry) -> Result<Sealed> {
        let key = self.data_key_of(owner)?.ok_or(Error::NotFound(ObjectKind::Unit))?;
        Ok(self.encrypt(&key, step_binding(owner, &entry.origin.request), &Zeroizing::new(content::encode(entry))))
    }

    pub(crate) fn decrypt_pending_step(&self, step: &PendingRequestRow) -> Result<OutboxEntry> {
        let key = self.data_key_of(step.owner)?.ok_or(Error::NotFound(ObjectKind::Unit))?;
        self.decrypt_content(&key, step_binding(step.owner, &step.request), &step.content)
    }
}

pub(crate) fn step_binding(owner: KeyOwner, request: &RequestId) -> FrameBinding<'_> {
    FrameBinding { owner: owner.into(), object: request.as_bytes(), version: 0, kind: FrameKind::Request }
}

fn split_entry_file(bytes: &[u8]) -> Option<(UnitId, RequestId, &[u8])> {
    let (unit, rest) = bytes.strip_prefix(MAGIC)?.split_first_chunk()?;
    let (request, frame) = rest.split_first_chunk()?;
    Some((UnitId::from_bytes(*unit), RequestId::from_bytes(*request), frame))
}

/// Decodes arbitrary bytes as a request's file and as a decrypted entry, for fuzzing. Returns whether either succeeds.
#[doc(hidden)]
pub fn fuzz_decode(bytes: &[u8]) -> bool {
    split_entry_file(bytes).is_some()
        | content::decode::<OutboxEntry>(bytes).is_some_and(|entry| entry.action().is_some())
}
