//! Renews a node's certificate, installs roots and revocation lists, and tracks the leases of certificates.

mod convert;
pub mod leases;
pub mod service;
mod web_app_service;
