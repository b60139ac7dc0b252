//! Delivers a command that a unit accepted while it was cut off.

use super::{Batch, Command};
use crate::base::time::ClusterTime;
use crate::base::view::View;
use crate::clinic::provisional::{Delivery, LostAccessPolicy, OutboxAction, RequestOrigin};
use crate::model::level::LEVEL_5;
use crate::model::limits::require;
use crate::model::outcome::{Field, Rejection};
use crate::model::row::ViewResult;
use crate::model::rule::{Right, Rule, RuleContext, RuleResult};
use minicbor::decode::Error;
use minicbor::{Decode, Decoder, Encode};

/// The CBOR indexes of [`Command::Deliver`], [`Command::Import`] and [`Command::Batch`].
const WRAPPER_COMMANDS: [u32; 3] = [95, 100, Batch::COMMAND_NUMBER];

/// Delivers a command that a unit accepted while it was cut off.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct Deliver {
    /// Where and when the command was accepted.
    #[n(0)]
    pub origin: RequestOrigin,
    /// Encrypted at delivery time. Never itself a delivery.
    #[cbor(n(1), decode_with = "decode_wrapped")]
    pub command: Box<Command>,
}

impl Rule for Deliver {
    fn required_right(&self, view: &dyn View) -> ViewResult<Right> {
        self.command.required_right(view)
    }

    // Inlined, this makes `Command::level` call itself, and Rust 1.95 then drops a `max` in release builds (docs/testing.md).
    #[inline(never)]
    fn required_level(&self) -> u32 {
        self.command.required_level().max(LEVEL_5)
    }

    fn check_limits(&self) -> Result<(), Rejection> {
        require(self.command.lost_access_policy().is_some(), Field::Kind)?;
        self.origin.check_limits()?;
        self.command.check_limits()
    }

    fn decide(&self, context: &RuleContext<'_>) -> RuleResult {
        let command = &*self.command;
        let registration = if let Command::RegisterPatient(new) = command { Some(new) } else { None };
        let lost_access_policy = command.lost_access_policy();
        Delivery { origin: &self.origin, rule: command, lost_access_policy, registration }.decide(context)
    }
}

impl Command {
    /// Returns how an outbox treats the command, or `None` if the command always needs a majority.
    pub fn lost_access_policy(&self) -> Option<LostAccessPolicy> {
        self.description().outbox.map(OutboxAction::lost_access_policy)
    }

    /// For a delivery, returns when the cut-off unit accepted the command.
    pub(crate) fn made_at(&self) -> Option<ClusterTime> {
        match self {
            Self::Deliver(Deliver { origin, .. }) => Some(origin.made_at),
            _ => None,
        }
    }
}

/// Rejects a wrapper command inside another, because one entry could nest deeply enough to overflow the stack.
pub(super) fn decode_wrapped<C>(decoder: &mut Decoder<'_>, context: &mut C) -> Result<Box<Command>, Error> {
    let mut lookahead = decoder.probe();
    lookahead.array()?;
    if WRAPPER_COMMANDS.contains(&lookahead.u32()?) {
        return Err(Error::message("a carried command carries another"));
    }
    Command::decode(decoder, context).map(Box::new)
}
