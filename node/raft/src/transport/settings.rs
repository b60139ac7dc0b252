//! Settings of certificates.

use super::REVOKED_FILE;
use plantao_node_base::config::parsers::{duration, path};
use plantao_node_base::config::settings;
use std::path::PathBuf;
use std::time::Duration;

settings! {
    /// Certificates of this node, and whom it trusts.
    pub struct TlsSettings in "tls" {
        /// This node's certificate chain in PEM, with its own certificate first.
        certificate: PathBuf = "certificate", required("\"/etc/plantao/tls/node.crt\""), path();
        /// This node's private key in PEM. Only the file's owner may have access to it.
        key: PathBuf = "key", required("\"/etc/plantao/tls/node.key\""), path();
        /// Trusted root certificates in PEM. The file holds several during a CA rotation.
        roots: PathBuf = "roots", required("\"/etc/plantao/tls/ca.crt\""), path();
        /// Certificate revocation lists in PEM. If unset, the node uses revoked.pem beside tls.roots, if it exists.
        revoked: Option<PathBuf> = "revoked", optional("\"/etc/plantao/tls/revoked.pem\""), path();
        /// How often the node checks its TLS files for changes; at most a minute.
        reload_interval: Duration = "reload_interval", default("\"10s\""), duration(RELOAD_MIN..=RELOAD_MAX);
    }
}

const RELOAD_MIN: Duration = Duration::from_millis(100);
/// A revocation must take effect within a minute.
const RELOAD_MAX: Duration = Duration::from_secs(60);

impl TlsSettings {
    /// Returns the path of the revocation lists. The file may be absent.
    pub fn revoked_file(&self) -> PathBuf {
        self.revoked.clone().unwrap_or_else(|| self.roots.with_file_name(REVOKED_FILE))
    }
}
