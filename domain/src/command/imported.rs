//! Wraps commands in `Command::Import`.

use super::Command;
use crate::id::ImportId;
use crate::imports::{ImportAction, Target};

impl Command {
    /// Wraps the command as a write of `import`. A command that imports do not track, such as a new room, is returned unchanged.
    #[must_use]
    pub fn within(self, import: Option<ImportId>) -> Self {
        match import {
            Some(import) if self.description().deeds.contains(&ImportAction::Write) => {
                self.for_import(import, ImportAction::Write)
            }
            _ => self,
        }
    }

    /// Wraps the command in an import, with this import action.
    #[must_use]
    pub fn for_import(self, import: ImportId, deed: ImportAction) -> Self {
        Self::Import { import, deed, command: Box::new(self) }
    }

    /// Returns the objects that the import marks, or none if an import may not wrap the command with this import action.
    pub(super) fn targets(&self, deed: ImportAction) -> Vec<Target> {
        let (description, targets) = self.describe();
        if description.deeds.contains(&deed) { targets } else { Vec::new() }
    }
}
