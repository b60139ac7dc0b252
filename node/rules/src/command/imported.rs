//! Wraps commands in `Command::Import`.

use super::Command;
use crate::base::id::ImportId;
use crate::clinic::imports::{ImportAction, ImportTarget};

impl Command {
    /// Wraps the command as a write of `import`. A command that imports do not track, such as a new room, is returned unchanged.
    #[must_use]
    pub fn within_import(self, import: Option<ImportId>) -> Self {
        match import {
            Some(import) if self.description().import_actions.contains(&ImportAction::Write) => {
                self.for_import(import, ImportAction::Write)
            }
            _ => self,
        }
    }

    /// Wraps the command in an import, with this import action.
    #[must_use]
    pub fn for_import(self, import: ImportId, action: ImportAction) -> Self {
        Self::Import { import, action, command: Box::new(self) }
    }

    /// Returns the objects that the import marks, or none if an import may not wrap the command with this import action.
    pub(super) fn targets(&self, action: ImportAction) -> Vec<ImportTarget> {
        let (description, targets) = self.describe();
        if description.import_actions.contains(&action) { targets } else { Vec::new() }
    }
}
