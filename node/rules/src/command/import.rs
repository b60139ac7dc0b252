//! Wraps a command that belongs to an import.

use super::Command;
use super::deliver::{Deliver, decode_wrapped};
use crate::base::id::ImportId;
use crate::base::view::View;
use crate::clinic::imports::{ImportAction, ImportTarget, ImportedCommand};
use crate::model::level::LEVEL_5;
use crate::model::limits::require;
use crate::model::outcome::{Field, Rejection};
use crate::model::row::ViewResult;
use crate::model::rule::{Right, Rule, RuleContext, RuleResult};
use minicbor::{Decode, Encode};

/// Wraps a command that belongs to an import or to its undo.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct Import {
    #[n(0)]
    pub import: ImportId,
    /// The command's role in the import.
    #[n(1)]
    pub action: ImportAction,
    /// Must not wrap a further command.
    #[cbor(n(2), decode_with = "decode_wrapped")]
    pub command: Box<Command>,
}

impl Rule for Import {
    fn required_right(&self, view: &dyn View) -> ViewResult<Right> {
        self.command.required_right(view)
    }

    // For the same reason as in `Deliver`.
    #[inline(never)]
    fn required_level(&self) -> u32 {
        self.command.required_level().max(LEVEL_5)
    }

    fn check_limits(&self) -> Result<(), Rejection> {
        require(!self.command.import_targets(self.action).is_empty(), Field::Kind)?;
        self.command.check_limits()
    }

    fn decide(&self, context: &RuleContext<'_>) -> RuleResult {
        let targets = self.command.import_targets(self.action);
        ImportedCommand { import: self.import, action: self.action, rule: &*self.command, targets }.decide(context)
    }
}

impl Command {
    /// Wraps the command as a write of `import`. A command that imports do not track, such as a new room, is returned unchanged.
    #[must_use]
    pub fn wrap_if_import_write(self, import: Option<ImportId>) -> Self {
        match import {
            Some(import) if self.description().import_actions.contains(&ImportAction::Write) => {
                self.wrap_in_import(import, ImportAction::Write)
            }
            _ => self,
        }
    }

    /// Wraps the command in an import, with this import action.
    #[must_use]
    pub fn wrap_in_import(self, import: ImportId, action: ImportAction) -> Self {
        Self::Import(Import { import, action, command: Box::new(self) })
    }

    /// Returns the command inside a delivery or an import. Any other command returns itself.
    pub fn inner_mut(&mut self) -> &mut Self {
        match self {
            Self::Deliver(Deliver { command, .. }) | Self::Import(Import { command, .. }) => command,
            other => other,
        }
    }

    /// Returns the objects that the import marks, or none if an import may not wrap the command with this import action.
    fn import_targets(&self, action: ImportAction) -> Vec<ImportTarget> {
        let (description, targets) = self.describe_with_targets();
        if description.import_actions.contains(&action) { targets } else { Vec::new() }
    }
}
