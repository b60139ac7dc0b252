//! Settings of certificates.

use super::REVOKED_FILE;
use plantao_node_base::config::forms::{duration, path};
use plantao_node_base::config::settings;
use std::path::PathBuf;
use std::time::Duration;

settings! {
    /// Certificates of this node, and whom it trusts.
    pub struct TlsSettings in "tls" {
        /// PEM chain, leaf first.
        certificate: PathBuf = "certificate", given("\"/etc/plantao/tls/node.crt\""), path();
        /// PEM key; readable by its owner only.
        key: PathBuf = "key", given("\"/etc/plantao/tls/node.key\""), path();
        /// PEM roots; several while the authority is rotated.
        roots: PathBuf = "roots", given("\"/etc/plantao/tls/ca.crt\""), path();
        /// PEM revocation lists of those roots, if there are any; absent: revoked.pem beside tls.roots.
        revoked: Option<PathBuf> = "revoked", optional("\"/etc/plantao/tls/revoked.pem\""), path();
        /// How often these files are looked at; at most a minute.
        reload_interval: Duration = "reload_interval", default("\"10s\""), duration(RELOAD_MIN..=RELOAD_MAX);
    }
}

const RELOAD_MIN: Duration = Duration::from_millis(100);
/// A certificate that was revoked must be out within a minute.
const RELOAD_MAX: Duration = Duration::from_secs(60);

impl TlsSettings {
    /// Where revocation lists are; the file may be absent.
    pub fn revoked_file(&self) -> PathBuf {
        self.revoked.clone().unwrap_or_else(|| self.roots.with_file_name(REVOKED_FILE))
    }
}
