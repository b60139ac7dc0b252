//! How a delivery carries a command that a unit took while it was cut off.

use super::{Batch, Command};
use crate::provisional::{Action, Manner};
use crate::time::ClusterTime;
use minicbor::decode::Error;
use minicbor::{Decode, Decoder};

/// The numbers of [`Command::Deliver`], [`Command::Import`] and [`Command::Batch`].
const CARRIERS: [u32; 3] = [95, 100, Batch::NUMBER];

impl Command {
    /// `None` for a command that always needs a majority.
    pub fn provisional_manner(&self) -> Option<Manner> {
        self.description().outbox.map(Action::manner)
    }

    /// The command that a delivery or an import carries, or this one.
    pub fn carried_mut(&mut self) -> &mut Self {
        match self {
            Self::Deliver { command, .. } | Self::Import { command, .. } => command,
            other => other,
        }
    }

    /// When a unit took it, if it is a delivery.
    pub(crate) fn made_at(&self) -> Option<ClusterTime> {
        match self {
            Self::Deliver { origin, .. } => Some(origin.made_at),
            _ => None,
        }
    }
}

/// Refuses a carrier inside a carrier, of which one entry could nest enough to overflow the stack.
pub(super) fn decode_carried<C>(decoder: &mut Decoder<'_>, context: &mut C) -> Result<Box<Command>, Error> {
    let mut ahead = decoder.probe();
    ahead.array()?;
    if CARRIERS.contains(&ahead.u32()?) {
        return Err(Error::message("a carried command carries another"));
    }
    Command::decode(decoder, context).map(Box::new)
}
