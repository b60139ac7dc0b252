//! Support for `Command::Deliver`, which wraps a command that a unit accepted while it was cut off.

use super::{Batch, Command};
use crate::base::time::ClusterTime;
use crate::clinic::provisional::{LostAccessPolicy, OutboxAction};
use minicbor::decode::Error;
use minicbor::{Decode, Decoder};

/// The CBOR indexes of [`Command::Deliver`], [`Command::Import`] and [`Command::Batch`].
const WRAPPER_COMMANDS: [u32; 3] = [95, 100, Batch::NUMBER];

impl Command {
    /// Returns how an outbox treats the command, or `None` if the command always needs a majority.
    pub fn lost_access_policy(&self) -> Option<LostAccessPolicy> {
        self.description().outbox.map(OutboxAction::lost_access_policy)
    }

    /// Returns the command inside a delivery or an import. Any other command returns itself.
    pub fn inner_mut(&mut self) -> &mut Self {
        match self {
            Self::Deliver { command, .. } | Self::Import { command, .. } => command,
            other => other,
        }
    }

    /// For a delivery, returns when the cut-off unit accepted the command.
    pub(crate) fn made_at(&self) -> Option<ClusterTime> {
        match self {
            Self::Deliver { origin, .. } => Some(origin.made_at),
            _ => None,
        }
    }
}

/// Rejects a wrapper command inside another, because one entry could nest deeply enough to overflow the stack.
pub(super) fn decode_wrapped<C>(decoder: &mut Decoder<'_>, context: &mut C) -> Result<Box<Command>, Error> {
    let mut ahead = decoder.probe();
    ahead.array()?;
    if WRAPPER_COMMANDS.contains(&ahead.u32()?) {
        return Err(Error::message("a carried command carries another"));
    }
    Command::decode(decoder, context).map(Box::new)
}
