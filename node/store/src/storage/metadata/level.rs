//! The newest format level that this node reads and writes, and the mark in its identity file that records a raised
//! level (docs/decisions/storage.md).
//!
//! The node writes the mark *before* it applies the entry that raises the level. The mark changes the format of the
//! identity file, so a program that predates levels also refuses the directory.

pub use plantao_node_types::level::{LEVEL_FIRST, LEVEL_NEWEST, LEVEL_SERVED};

use super::identity::{FormatLevelMark, IdentityError, NodeIdentity};
use parking_lot::Mutex;
use plantao_text::{Phrase, code, text};
use std::path::PathBuf;
use std::sync::atomic::{AtomicU32, Ordering};
use tokio::sync::SetOnce;

/// The program's version, as written in level marks and reported to peers.
pub const PROGRAM_VERSION: &str = env!("CARGO_PKG_VERSION");

/// Why this program must not use a data directory.
#[derive(Debug, thiserror::Error)]
pub enum LevelError {
    /// The cluster has finished an upgrade to a format level that this program does not support.
    #[error("{}", text!("code-LEVEL_TOO_NEW.detail", level, program = written_by_clause(program), program2 = PROGRAM_VERSION, newest))]
    ProgramTooOld {
        /// The level that the data requires.
        level: u32,
        /// The newest level that this node supports.
        newest: u32,
        /// The version that marked the directory, or empty if the directory is not marked yet.
        program: String,
    },
    /// The level mark cannot be written to the identity file.
    #[error("{}", Phrase("code-MARKER_UNUSABLE.note"))]
    MarkNotWritten(#[source] IdentityError),
}

fn written_by_clause(program: &str) -> String {
    if program.is_empty() { String::new() } else { format!(", as plantaod {program} writes it") }
}

impl LevelError {
    /// The number in `PLT-nnnn`.
    pub const fn code(&self) -> u32 {
        match self {
            Self::ProgramTooOld { .. } => code::LEVEL_TOO_NEW,
            Self::MarkNotWritten(_) => code::MARKER_UNUSABLE,
        }
    }
}

/// The format levels that this node supports, and the identity file in which it marks a raised one. The applier and the
/// services share it.
pub struct FormatLevels {
    newest: u32,
    reached_level: AtomicU32,
    /// Set once `reached_level` is at least [`LEVEL_SERVED`].
    served_flag: SetOnce<()>,
    identity_file: Option<(PathBuf, Mutex<NodeIdentity>)>,
}

impl FormatLevels {
    /// Tracks the levels of the directory whose identity file is at `path`. `level_max` caps the program's newest level.
    pub fn for_directory(level_max: u32, path: PathBuf, identity: NodeIdentity) -> Self {
        Self {
            newest: level_max.min(LEVEL_NEWEST),
            reached_level: identity.level().into(),
            served_flag: SetOnce::new_with((identity.level() >= LEVEL_SERVED).then_some(())),
            identity_file: Some((path, Mutex::new(identity))),
        }
    }

    /// Tracks the levels of a state machine that has no data directory, and so no identity file to mark.
    pub fn without_directory(newest: u32) -> Self {
        Self { newest, reached_level: LEVEL_FIRST.into(), served_flag: SetOnce::new(), identity_file: None }
    }

    /// The newest level that this node reads and writes.
    pub fn newest_level(&self) -> u32 {
        self.newest
    }

    /// The level that the directory is marked with.
    pub fn reached_level(&self) -> u32 {
        self.reached_level.load(Ordering::Acquire)
    }

    /// Whether the cluster has committed a level that this program serves. The answer needs no disk.
    pub fn is_level_served(&self) -> bool {
        self.served_flag.initialized()
    }

    /// Waits until [`Self::is_level_served`].
    pub async fn wait_until_level_served(&self) {
        self.served_flag.wait().await;
    }

    /// Checks that this node supports `level`.
    ///
    /// # Errors
    /// [`LevelError::ProgramTooOld`].
    pub fn check_supported(&self, level: u32) -> Result<(), LevelError> {
        if level <= self.newest {
            return Ok(());
        }
        let program = self.current_mark().map(|level_mark| level_mark.program).unwrap_or_default();
        Err(LevelError::ProgramTooOld { level, newest: self.newest, program })
    }

    /// Checks that this node supports the level that the directory is marked with.
    ///
    /// # Errors
    /// [`LevelError::ProgramTooOld`].
    pub fn check_marked_level(&self) -> Result<(), LevelError> {
        self.current_mark().map_or(Ok(()), |level_mark| self.check_supported(level_mark.level))
    }

    /// Marks the directory with a level that a committed entry has reached. Programs without that level then refuse the
    /// directory.
    ///
    /// # Errors
    /// See [`LevelError`]. After an error the node must apply no entry.
    pub fn mark_reached(&self, level: u32) -> Result<(), LevelError> {
        self.check_supported(level)?;
        self.write_mark(level)?;
        self.reached_level.fetch_max(level, Ordering::Release);
        if level >= LEVEL_SERVED {
            // The flag is already set if an earlier level set it.
            let _ = self.served_flag.set(());
        }
        Ok(())
    }

    fn write_mark(&self, level: u32) -> Result<(), LevelError> {
        let Some((path, identity)) = &self.identity_file else { return Ok(()) };
        let mut identity = identity.lock();
        if level > identity.level() {
            let level_mark = FormatLevelMark { level, program: PROGRAM_VERSION.to_owned() };
            *identity = identity.write_level_mark(path, level_mark).map_err(LevelError::MarkNotWritten)?;
            tracing::info!(level, "this directory is marked with the cluster's format level; older programs refuse it");
        }
        Ok(())
    }

    fn current_mark(&self) -> Option<FormatLevelMark> {
        let (_, identity) = self.identity_file.as_ref()?;
        identity.lock().level_mark.clone()
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use plantao_node_types::{ClusterId, NodeId};

    #[test]
    fn a_program_refuses_a_directory_marked_with_an_unsupported_level() {
        let dir = tempfile::tempdir().unwrap();
        let path = dir.path().join("identity");
        let identity = NodeIdentity {
            cluster: ClusterId::from_bytes([7; 16]),
            cluster_name: "rede-teste".to_owned(),
            node: NodeId(1),
            name: "centro".to_owned(),
            incarnation: 1,
            keyed: true,
            level_mark: None,
        };
        identity.create(&path).unwrap();
        let before = std::fs::read(&path).unwrap();
        let levels = |max| FormatLevels::for_directory(max, path.clone(), NodeIdentity::load(&path).unwrap());
        levels(2).mark_reached(1).unwrap();
        assert_eq!(std::fs::read(&path).unwrap(), before, "the first level leaves no mark: older programs go on");
        assert!(matches!(levels(1).mark_reached(2), Err(LevelError::ProgramTooOld { level: 2, newest: 1, .. })));
        assert_eq!(std::fs::read(&path).unwrap(), before, "nothing is marked that cannot be read here");
        levels(u32::MAX).mark_reached(2).unwrap();
        assert_eq!((levels(2).newest_level(), levels(u32::MAX).newest_level()), (2, LEVEL_NEWEST));
        levels(2).check_marked_level().unwrap();
        let refused = levels(1).check_marked_level().unwrap_err();
        assert!(refused.to_string().contains(&format!("as plantaod {PROGRAM_VERSION} writes it")), "{refused}");
        // Programs that predate levels accept only format 1, whatever else the file says.
        assert!(std::fs::read_to_string(&path).unwrap().contains("\"format\":2"));
    }
}
