//! Many commands in one log entry. `apply::batch` decides them.

use super::{Command, Envelope};
use crate::base::id::RequestId;
use crate::base::time::ClusterTime;
use crate::base::view::View;
use crate::model::audit_entry::{Action, Module, Object};
use crate::model::level::LEVEL_5;
use crate::model::limits::require;
use crate::model::outcome::{Field, Rejection};
use crate::model::row::ViewResult;
use crate::model::rule::{Right, Rule, RuleContext, RuleResult};
use crate::model::values::{Actor, Role, Tag};
use minicbor::decode::Error;
use minicbor::{Decode, Decoder, Encode};

/// Carries many commands in one log entry. Each part is decided and audited as if it had an entry of its own, and sees what the
/// parts before it wrote.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct Batch {
    #[n(0)]
    pub grouping: BatchGrouping,
    /// At most [`Batch::PARTS_MAX`].
    #[n(1)]
    pub parts: Vec<BatchPart>,
}

/// How the rejection of one part affects the other parts.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Encode, Decode)]
#[cbor(index_only)]
pub enum BatchGrouping {
    /// The other parts are unaffected, unless they build on the rejected part.
    #[n(0)]
    Each,
    /// No part takes effect.
    #[n(1)]
    AllOrNothing,
}

/// One command of a batch.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub enum BatchPart {
    /// A write by the batch's actor. The batch's request id makes it safe to retry.
    #[n(0)]
    Write {
        /// A person with several roles may need a different role for each write.
        #[n(0)]
        role: Role,
        /// The index of an earlier part whose key or content the node used to encrypt this part. This part is rejected unless the
        /// earlier part changed its object, because somebody else may have created the object first with another key.
        #[n(1)]
        builds_on: Option<u16>,
        #[cbor(n(2), decode_with = "decode_part")]
        command: Box<Command>,
    },
    /// A write that the node could not encrypt. It keeps its position, so that a retry gets the same outcomes.
    #[n(1)]
    Refused(#[n(0)] Rejection),
    /// A request with its own id and stored outcome, because a retry of it may arrive outside the batch.
    #[n(2)]
    Request {
        /// As in an [`Envelope`].
        #[n(0)]
        request_id: RequestId,
        /// As in an [`Envelope`].
        #[n(1)]
        content_tag: Tag,
        /// As in an [`Envelope`].
        #[n(2)]
        actor: Actor,
        /// As in an [`Envelope`].
        #[n(3)]
        not_after: ClusterTime,
        #[cbor(n(4), decode_with = "decode_part")]
        command: Box<Command>,
    },
}

impl Batch {
    /// The size limit of a log entry usually ends a batch sooner.
    pub const PARTS_MAX: usize = 256;
    /// The CBOR index of [`Command::Batch`].
    pub(super) const COMMAND_NUMBER: u32 = 160;

    fn commands(&self) -> impl Iterator<Item = &Command> {
        self.parts.iter().filter_map(|part| match part {
            BatchPart::Write { command, .. } | BatchPart::Request { command, .. } => Some(&**command),
            BatchPart::Refused(_) => None,
        })
    }

    /// Counts the parts that store an outcome of their own.
    pub(crate) fn request_count(&self) -> usize {
        self.parts.iter().filter(|part| matches!(part, BatchPart::Request { .. })).count()
    }
}

impl BatchPart {
    /// Makes a `Write` part from the envelope's command and role.
    pub fn write_from(envelope: Envelope, builds_on: Option<u16>) -> Self {
        Self::Write { role: envelope.actor.role, builds_on, command: Box::new(envelope.command) }
    }

    /// Makes a `Request` part, which keeps the envelope's request id and actor.
    pub fn request_from(envelope: Envelope) -> Self {
        let Envelope { request_id, content_tag, actor, not_after, command, .. } = envelope;
        Self::Request { request_id, content_tag, actor, not_after, command: Box::new(command) }
    }
}

impl Rule for Batch {
    /// Returns the first part's right, for the audit entry of a batch that is rejected as a whole. Each part is checked
    /// separately.
    fn required_right(&self, view: &dyn View) -> ViewResult<Right> {
        let of_none = || Ok(Right::new(Module::Patients, Action::Amend, Object::Many));
        self.commands().next().map_or_else(of_none, |first| first.required_right(view))
    }

    fn required_level(&self) -> u32 {
        self.commands().map(Rule::required_level).fold(LEVEL_5, u32::max)
    }

    fn check_limits(&self) -> Result<(), Rejection> {
        require((1..=Self::PARTS_MAX).contains(&self.parts.len()), Field::Kind)?;
        require(self.commands().all(|command| command.description().fits_a_batch), Field::Kind)?;
        require(self.grouping == BatchGrouping::Each || self.request_count() == 0, Field::Kind)
    }

    /// Always rejects. Only `apply` can decide a batch, because each part writes to the audit trail.
    fn decide(&self, _: &RuleContext<'_>) -> RuleResult {
        Err(Rejection::Invalid { field: Field::Kind }.into())
    }
}

impl Command {
    /// Returns the commands inside a batch, a delivery or an import. Any other command returns itself.
    pub fn inner_commands_mut(&mut self) -> Vec<&mut Self> {
        let Self::Batch(batch) = self else { return vec![self.inner_mut()] };
        let carried = batch.parts.iter_mut().filter_map(|part| match part {
            BatchPart::Write { command, .. } | BatchPart::Request { command, .. } => Some(command.inner_mut()),
            BatchPart::Refused(_) => None,
        });
        carried.collect()
    }
}

/// Rejects a batch inside a batch, because one entry could nest deeply enough to overflow the stack.
fn decode_part<C>(decoder: &mut Decoder<'_>, context: &mut C) -> Result<Box<Command>, Error> {
    let mut lookahead = decoder.probe();
    lookahead.array()?;
    if lookahead.u32()? == Batch::COMMAND_NUMBER {
        return Err(Error::message("a batch carries another"));
    }
    Command::decode(decoder, context).map(Box::new)
}
