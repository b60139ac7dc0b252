//! How an import carries a command.

use super::Command;
use crate::id::ImportId;
use crate::imports::{Deed, Target};

impl Command {
    /// The command as a write of `import`. One that no import marks, such as a new room, stays as it is.
    #[must_use]
    pub fn within(self, import: Option<ImportId>) -> Self {
        match import {
            Some(import) if self.description().deeds.contains(&Deed::Write) => self.for_import(import, Deed::Write),
            _ => self,
        }
    }

    /// The command inside an import.
    #[must_use]
    pub fn for_import(self, import: ImportId, deed: Deed) -> Self {
        Self::Import { import, deed, command: Box::new(self) }
    }

    /// Empty if the command does not fit the deed.
    pub(super) fn targets(&self, deed: Deed) -> Vec<Target> {
        let (description, targets) = self.describe();
        if description.deeds.contains(&deed) { targets } else { Vec::new() }
    }
}
