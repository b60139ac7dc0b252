//! Records where restic reaches each node's web app, so that any node can give an operator the address.

use super::rows::{self, ResticServerRow};
use crate::model::audit_entry::{Action, Module, Object};
use crate::model::limits::require;
use crate::model::outcome::{Field, Rejection};
use crate::model::rule::{Effects, Rule, RuleContext, RuleResult, requires_right};
use minicbor::{Decode, Encode};

const ADDRESS_BYTES_MAX: usize = 260;
const PEM_BYTES_MAX: usize = 4 << 10;

/// Records the web app's address for the node that sends this command.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct NoteBackupServer(#[n(0)] pub ResticServerRow);

impl Rule for NoteBackupServer {
    requires_right!(Module::Backups, Action::NoteCopies, Object::Many);

    /// Both values end up in scripts that run as root, so neither may contain a quote or another shell metacharacter.
    fn check_limits(&self) -> Result<(), Rejection> {
        let only = |text: &str, signs: &str| text.chars().all(|c| c.is_ascii_alphanumeric() || signs.contains(c));
        let ResticServerRow { address, ca_pem } = &self.0;
        require((1..=ADDRESS_BYTES_MAX).contains(&address.len()) && only(address, ".-:[]"), Field::Node)?;
        require(ca_pem.len() <= PEM_BYTES_MAX && only(ca_pem, "+/=- \n"), Field::Content)
    }

    fn decide(&self, context: &RuleContext<'_>) -> RuleResult {
        Ok(Effects::unaudited(Effects::row(1, rows::restic_server_row_key(context.via), &self.0).changes))
    }
}
