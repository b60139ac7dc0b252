//! The operators' gRPC services for the cluster as a whole and for its members. They report what `health` has judged.

mod convert;
mod members_service;
mod service;

pub use members_service::MembersServices;
pub use service::AdminServices;
