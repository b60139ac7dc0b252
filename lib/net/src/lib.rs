//! The code that nodes and clients share below any call: identities, mutual TLS, the certificate authority (CA), the files of
//! backups, and access to the operating system.
//!
//! Every layer of the node is built on this crate, so a change here rebuilds all of them. It knows no patient and no booking.

pub mod archive;
pub mod config;
pub mod id;
pub mod identity;
pub mod media_type;
pub mod normalize;
pub mod pki;
pub mod system;
pub mod time;
pub mod transport;
