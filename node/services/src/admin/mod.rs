//! The gRPC services for operators.

mod archive;
mod certificates;
mod cluster;
pub(crate) mod convert;
mod convert_todo;
mod door;
mod keys;
mod lead;
mod members;
mod notices;
mod outbox;
mod processes;
mod proof;
mod quorum;
mod upgrade;

pub use archive::ArchiveServices;
pub use certificates::CertificateServices;
pub use cluster::AdminServices;
pub use keys::KeyServices;
pub use lead::LeadServices;
pub use members::MembersServices;
pub use outbox::OutboxServices;
pub use proof::ProofServices;
pub use quorum::QuorumServices;
pub use upgrade::UpgradeServices;
