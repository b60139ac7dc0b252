//! Wire contracts: the code generated from `proto/plantao/**`, and the decoding of its messages. Rules about what a message may
//! request belong elsewhere, as does all other logic.
//!
//! One package per plane and version. A golden copy of the descriptors (`golden/v1.binpb`) refuses changes that would
//! break a program or a node of another version.

mod claims;
pub mod fhir;
mod findings;
pub mod imports;
pub mod limits;
pub mod person;
pub mod provisional;
pub mod refusal;
#[doc(hidden)]
pub mod rpc;
pub mod strict;

/// All services and messages, as a serialized `FileDescriptorSet`: for the golden test.
pub const DESCRIPTORS: &[u8] = include_bytes!(concat!(env!("OUT_DIR"), "/descriptors.binpb"));

/// The descriptors of the public plane, for gRPC reflection.
pub const PUBLIC_DESCRIPTORS: &[u8] = include_bytes!(concat!(env!("OUT_DIR"), "/public.binpb"));

/// The descriptors of the admin plane, for gRPC reflection.
pub const ADMIN_DESCRIPTORS: &[u8] = include_bytes!(concat!(env!("OUT_DIR"), "/admin.binpb"));

/// The API for a clinic's programs.
#[allow(clippy::all, unreachable_pub, reason = "generated; the .proto files carry the documentation")]
pub mod public {
    /// Version 1.
    pub mod v1 {
        tonic::include_proto!("plantao.public.v1");
    }
}

/// The API for operators.
#[allow(clippy::all, unreachable_pub, reason = "generated; the .proto files carry the documentation")]
pub mod admin {
    /// Version 1.
    pub mod v1 {
        tonic::include_proto!("plantao.admin.v1");
    }
}

/// The API between nodes.
#[allow(clippy::all, unreachable_pub, reason = "generated; the .proto files carry the documentation")]
pub mod peer {
    /// Version 1.
    pub mod v1 {
        tonic::include_proto!("plantao.peer.v1");
    }
}
