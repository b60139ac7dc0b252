//! Proof of 3-2-1: three verified copies, on two media, one of them off-site, without an error.
//!
//! ```text
//! rows ─► expected: chunks per node (set digests, a sample), images per placement        one pass each
//! nodes ─► copy_source: what each says it holds, by partition; what its state is
//!          │ equal digests: nothing to list      different: list that partition, and name what is missing
//!          └► challenge: the sample, which nobody could foresee; compared with what others, or the bytes, prove
//!                                          all of it ─► report ─► verdict
//! ```
//! A node's claim counts only as far as the node can prove it, and a node that fails a challenge counts as holding
//! nothing. Copies on the same disk count as one. The disk that the node detects decides this, not its configuration.
//!
//! A proof decrypts no image and changes nothing. A report holds ids, counts and places, and never a person's name.

mod challenge;
mod convert;
mod copies;
mod copy_source;
pub mod evidence;
mod expected;
mod prover;
mod report;
mod safety;
pub mod service;

pub use copies::{CopiesPage, CopiesQuery, ObjectCopies, ObjectCopy};
pub use copy_source::{ChunkHolderClient, ClusterChunkHolders};
pub use evidence::{LocalStateEvidence, StateEvidence, StateEvidenceClient};
pub use prover::{KnownNodes, ProofOptions, ProofPhase, ProofProgress, ProveError, Prover};
pub use report::{FindingKind, HolderReport, HolderResponseKind, ObjectKindReport, ProofFinding, ProofReport};
pub use safety::{CopyCounts, CopyLocation, ProofVerdict};
