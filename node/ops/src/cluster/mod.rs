//! The gRPC services for operators.

pub(crate) mod convert;
mod service;

pub use crate::backup::outbox_service::OutboxServices;
pub use crate::backup::proof::service::ProofServices;
pub use crate::backup::service::ArchiveServices;
pub use crate::certificates::service::CertificateServices;
pub use crate::keys::service::KeyServices;
pub use crate::leadership::service::LeadershipServices;
pub use crate::members::quorum::service::QuorumServices;
pub use crate::members::service::MembersServices;
pub use crate::upgrade::service::UpgradeServices;
pub use service::AdminServices;
