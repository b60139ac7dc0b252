//! Finds and unlocks the certificate authority, for every command that signs.

use crate::certificates::current_ca;
use crate::failure::{Failure, Result, error_chain};
use crate::input;
use crate::session::{Session, context};
use clap::Args;
use plantao_client::Cluster;
use plantao_messages::say;
use plantao_net::pki;
use plantao_net::pki::{CertificateAuthority, IssuedCertificate, Passphrase};
use plantao_text::{Phrase, text};
use std::path::PathBuf;

const RECOVERY_KEY_BYTES_MAX: u64 = 4_096;

#[derive(Debug, Args)]
pub(crate) struct CaArgs {
    #[arg(long, value_name = "DIR", help = "help-authority-dir")]
    pub(crate) dir: Option<PathBuf>,
    #[arg(long, value_name = "FILE", env = "PLANTAO_RECOVERY_FILE", help = "help-authority-recovery-file")]
    recovery_file: Option<PathBuf>,
}

impl CaArgs {
    fn directory(&self, session: &Session) -> Result<PathBuf> {
        let known = self.dir.clone().or_else(|| context::resolve_context(&session.global).ok()?.context.ca_directory);
        match known {
            Some(directory) => Ok(directory),
            None if session.may_prompt() => {
                Ok(input::prompt_line(&(say!(session.out.lang, "install-ask-medium") + ":"))?.into())
            }
            None => Err(Failure::bad_value("--dir", Phrase("cli-name-directory-of-ca"))),
        }
    }

    /// Opens the CA without unlocking it, which is enough to list its certificates. `None` if `--dir` names no CA.
    pub(crate) fn open_for_listing(&self) -> Option<CertificateAuthority> {
        CertificateAuthority::open(self.dir.as_ref()?).ok()
    }

    /// Opens the CA for a command that also signs without a cluster. Refuses a CA that the cluster has left behind.
    pub(crate) async fn open_for_signing(&self, session: &Session) -> Result<CertificateAuthority> {
        let ca = self.open_unchecked(session)?;
        current_ca::check_against_node_or_context(&ca, &[], session).await?;
        Ok(ca)
    }

    /// Opens the CA for a command that needs the cluster. Refuses any but the cluster's current CA.
    pub(crate) async fn open_for_cluster(&self, session: &Session) -> Result<CertificateAuthority> {
        let ca = self.open_unchecked(session)?;
        current_ca::check(&ca, &[], session).await?;
        Ok(ca)
    }

    /// Opens the CA, and asks for the recovery key if the CA is protected. The caller must ask [`current_ca`] before it signs.
    pub(crate) fn open_unchecked(&self, session: &Session) -> Result<CertificateAuthority> {
        let directory = self.directory(session)?;
        if !directory.join("authority.json").exists() {
            return Err(Failure::CaError { why: text!("cli-no-ca", directory).to_string() });
        }
        let ca = CertificateAuthority::open(&directory)?;
        if !ca.is_protected() {
            return Ok(ca);
        }
        let typed = match &self.recovery_file {
            Some(file) => input::read_text_file(file, RECOVERY_KEY_BYTES_MAX)?,
            None if session.may_prompt() => input::prompt_secret(&say!(session.out.lang, "install-ask-paper"))?,
            None => return Err(Failure::bad_value("--recovery-file", pki::Error::Locked)),
        };
        Ok(CertificateAuthority::open_with_passphrase(&directory, Some(Passphrase::new(&typed)))?)
    }
}

/// Starts a new certificate's lease, if it needs one. Open `cluster` before the new certificate replaces any file.
pub(crate) async fn start_certificate_lease(cluster: &Cluster, record: &IssuedCertificate) -> Result<()> {
    if record.marks().leased {
        cluster.admit_certificate(record.into()).await.map_err(Failure::from_admin_error)?;
    }
    Ok(())
}

impl From<pki::Error> for Failure {
    fn from(error: pki::Error) -> Self {
        match error {
            pki::Error::WrongPassphrase => Self::WrongRecoveryKey,
            error => Self::CaError { why: error_chain(&error) },
        }
    }
}
