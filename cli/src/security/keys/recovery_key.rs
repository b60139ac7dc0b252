//! Passes recovery keys between the operator and a unit's node. No other file sends a recovery key.

use crate::failure::{Failure, Result};
use crate::input;
use crate::output::files::write_failure;
use crate::session::Session;
use futures_util::future::join_all;
use plantao_client::{AdminNode, Error, Id};
use plantao_proto::admin::v1::{CheckPaperRequest, ProposeRotationRequest, ProposeRotationResponse};
use plantao_proto::public::v1::Keys;
use plantao_text::{Phrase, code, text};
use std::fs::{File, OpenOptions, Permissions};
use std::io::{self, Write as _};
use std::os::unix::fs::{OpenOptionsExt as _, PermissionsExt as _};
use std::path::Path;
use std::time::Duration;
use tokio::time::{Instant, sleep};

const RECOVERY_KEY_BYTES_MAX: u64 = 4_096;
/// Attempts to type the recovery key at a terminal. The operator can repeat the command for more.
const TRIES_MAX: usize = 5;
const POLL_INTERVAL: Duration = Duration::from_millis(300);

/// The only nodes that may see a recovery key: member units that have the root key.
pub(super) struct UnitsWithRootKey<'a> {
    node_ids: Vec<u64>,
    /// A person whom a successful check of the recovery key also confirms.
    pub(super) person_to_confirm: Option<Id>,
    session: &'a Session,
}

impl<'a> UnitsWithRootKey<'a> {
    pub(super) fn new(keys: &Keys, session: &'a Session) -> Self {
        Self { node_ids: keys.units.iter().map(|unit| unit.node_id).collect(), person_to_confirm: None, session }
    }

    /// Proposes a rotation to these units. The request is not retried, because a retry would conflict with its own proposal.
    pub(super) async fn propose_rotation(&self, request: ProposeRotationRequest) -> Result<ProposeRotationResponse> {
        let request = ProposeRotationRequest { units: self.node_ids.clone(), ..request };
        let node = self.choose_unit(Instant::now() + self.session.timeout()).await?;
        node.propose_rotation(request).await.map_err(Failure::from_admin_error)
    }

    /// Has a unit check the recovery key of the `proposed` rotation, or else the current recovery key.
    pub(super) async fn check_recovery_key(&self, recovery_key: &str, proposed: Option<&[u8]>) -> Result<()> {
        let rotation_id = proposed.unwrap_or_default().to_vec().into();
        let confirm_person_id = self.person_to_confirm.map(Id::to_wire).unwrap_or_default();
        let request = CheckPaperRequest { paper: recovery_key.to_owned(), rotation_id, confirm_person_id };
        let until = Instant::now() + self.session.timeout();
        loop {
            match self.choose_unit(until).await?.check_paper(request.clone()).await {
                Err(Error::Unavailable(answer))
                    if answer.code.is_none_or(|code| code >= 2_000) && Instant::now() < until =>
                {
                    sleep(POLL_INTERVAL).await;
                }
                checked => return checked.map(drop).map_err(Failure::from_admin_error),
            }
        }
    }

    /// Reads a recovery key that passes [`Self::check_recovery_key`], from the file or the terminal.
    pub(super) async fn read_checked_key(
        &self,
        file: Option<&Path>,
        question: &str,
        proposed: Option<&[u8]>,
    ) -> Result<String> {
        let mut tries = 1;
        loop {
            let recovery_key = read_recovery_key(file, question, self.session)?;
            match self.check_recovery_key(&recovery_key, proposed).await {
                Err(failure) if file.is_none() && is_wrong_recovery_key(&failure) && tries < TRIES_MAX => {
                    self.session.warn(text!("keys-does-not-fit"));
                    tries += 1;
                }
                checked => return checked.map(|()| recovery_key),
            }
        }
    }

    /// Chooses the most up-to-date unit with the root key. Retries, because a unit may briefly lack the key after a switch.
    async fn choose_unit(&self, until: Instant) -> Result<AdminNode> {
        let nodes = self.session.admin_cluster()?.admin_nodes().to_vec();
        loop {
            let results = join_all(nodes.iter().map(AdminNode::get_status)).await;
            let answering = nodes.iter().zip(results).filter_map(|(node, status)| Some((node, status.ok()?)));
            let keyed = answering.filter(|(_, status)| status.unsealed && self.node_ids.contains(&status.node_id));
            if let Some((node, _)) = keyed.max_by_key(|(_, status)| (status.leader_id != 0, status.applied_index)) {
                return Ok(node.clone());
            }
            if Instant::now() >= until {
                return Err(Failure::Unavailable { why: Phrase("cli-no-unit-root-key-answers").to_string() });
            }
            sleep(POLL_INTERVAL).await;
        }
    }
}

pub(super) fn is_wrong_recovery_key(failure: &Failure) -> bool {
    failure.code() == code::WRONG_RECOVERY_KEY
}

/// Reads a recovery key from the file, or else from the terminal. Refuses an empty file, which a node would take for a lost key.
pub(super) fn read_recovery_key(file: Option<&Path>, question: &str, session: &Session) -> Result<String> {
    let field = "--recovery-file";
    let text = match file {
        Some(file) => input::read_text_file(file, RECOVERY_KEY_BYTES_MAX)?,
        None if session.may_prompt() => input::prompt_secret(question)?,
        None => return Err(Failure::bad_value(field, Phrase("cli-without-terminal"))),
    };
    if text.trim().is_empty() {
        return Err(Failure::bad_value(field, Phrase("cli-recovery-key-empty")));
    }
    Ok(text.trim().to_owned())
}

/// Whether an earlier run has written a recovery key to `path`.
pub(super) fn is_key_file_written(path: &Path) -> bool {
    path.metadata().is_ok_and(|file| file.len() > 0)
}

/// The file for a new recovery key. It is opened before the proposal, so that the key can always be saved.
pub(super) struct NewRecoveryKeyFile<'a> {
    path: &'a Path,
    file: File,
}

impl<'a> NewRecoveryKeyFile<'a> {
    /// Creates the file, or reuses the empty file that an interrupted run has left.
    pub(super) fn reserve(path: &'a Path) -> Result<Self> {
        let is_free = path.symlink_metadata().ok().is_none_or(|found| found.is_file() && found.len() == 0);
        if !is_free || path == Path::new("-") {
            return Err(Failure::bad_value("--new-recovery-file", Phrase("cli-file-in-use")));
        }
        let open = || {
            let file = OpenOptions::new().append(true).create(true).mode(0o600).open(path)?;
            // A USB drive's file system may have no permissions, and then refuses to set them.
            if file.metadata()?.permissions().mode() & 0o077 != 0 {
                let _ = file.set_permissions(Permissions::from_mode(0o600));
            }
            Ok(Self { path, file })
        };
        open().map_err(write_failure(path))
    }

    /// Writes the recovery key, and syncs both the file and its directory.
    pub(super) fn write(mut self, recovery_key: &str) -> Result<()> {
        let mut write = || -> io::Result<()> {
            self.file.write_all(format!("{recovery_key}\n").as_bytes())?;
            self.file.sync_all()?;
            File::open(std::path::absolute(self.path)?.parent().unwrap_or(Path::new("/")))?.sync_all()
        };
        write().map_err(|source| Failure::WriteFile { path: self.path.to_owned(), source })
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used, reason = "tests")]
mod tests {
    use super::*;

    #[test]
    fn new_recovery_key_file_is_private_and_never_overwrites_a_key() {
        let place = tempfile::tempdir().unwrap();
        let path = place.path().join("paper");
        std::fs::write(&path, "").unwrap();
        assert!(!is_key_file_written(&path));
        NewRecoveryKeyFile::reserve(&path).unwrap().write("AAAA").unwrap();
        assert!(is_key_file_written(&path));
        assert_eq!(path.metadata().unwrap().permissions().mode() & 0o777, 0o600);
        for taken in [&path, place.path(), Path::new("-")] {
            assert!(matches!(NewRecoveryKeyFile::reserve(taken), Err(Failure::BadValue { .. })));
        }
        assert_eq!(std::fs::read_to_string(&path).unwrap(), "AAAA\n");
    }
}
