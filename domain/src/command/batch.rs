//! Many commands in one log entry. `apply::batch` decides them.

use super::{Command, Envelope};
use crate::bounds::hold;
use crate::id::RequestId;
use crate::level::LEVEL_5;
use crate::outcome::{Field, Rejection};
use crate::rule::{Case, Right, Rule, Ruling};
use crate::terms::{Actor, Role, Tag};
use crate::time::ClusterTime;
use crate::trail::{Action, Module, Object};
use crate::view::{View, ViewFault};
use minicbor::decode::Error;
use minicbor::{Decode, Decoder, Encode};

/// Each part is decided and audited as if it had an entry of its own, and sees what the parts before it wrote.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct Batch {
    /// What the refusal of one part means for the others.
    #[n(0)]
    pub grouping: Grouping,
    /// At most [`Batch::PARTS_MAX`].
    #[n(1)]
    pub parts: Vec<Part>,
}

/// What the refusal of one part means for the others.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Encode, Decode)]
#[cbor(index_only)]
pub enum Grouping {
    /// Nothing, unless they build on it.
    #[n(0)]
    Each,
    /// None of them takes effect.
    #[n(1)]
    AllOrNothing,
}

/// One command of a batch.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub enum Part {
    /// A write of the batch's actor. The batch's request id makes it safe to repeat.
    #[n(0)]
    Write {
        /// A person with several roles may need another one for each write.
        #[n(0)]
        role: Role,
        /// An earlier part whose key or content the node used to seal this one. This part is refused unless that one has
        /// changed its object: somebody else may have been faster, with another key.
        #[n(1)]
        builds_on: Option<u16>,
        /// What to do.
        #[cbor(n(2), decode_with = "decode_part")]
        command: Box<Command>,
    },
    /// A write that the node could not seal. It keeps its place, so that a repetition gets the same answers.
    #[n(1)]
    Refused(#[n(0)] Rejection),
    /// A request with an id and a kept answer of its own, because a copy of it may travel alone.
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
        /// What to do.
        #[cbor(n(4), decode_with = "decode_part")]
        command: Box<Command>,
    },
}

impl Batch {
    /// The size of an entry usually ends a batch sooner.
    pub const PARTS_MAX: usize = 256;
    /// The number of [`Command::Batch`].
    pub(super) const NUMBER: u32 = 160;

    fn commands(&self) -> impl Iterator<Item = &Command> {
        self.parts.iter().filter_map(|part| match part {
            Part::Write { command, .. } | Part::Request { command, .. } => Some(&**command),
            Part::Refused(_) => None,
        })
    }

    /// How many answers it keeps besides its own.
    pub(crate) fn requests(&self) -> usize {
        self.parts.iter().filter(|part| matches!(part, Part::Request { .. })).count()
    }
}

impl Part {
    /// The envelope's command, in the envelope's role.
    pub fn write(envelope: Envelope, builds_on: Option<u16>) -> Self {
        Self::Write { role: envelope.actor.role, builds_on, command: Box::new(envelope.command) }
    }

    /// The whole envelope.
    pub fn request(envelope: Envelope) -> Self {
        let Envelope { request_id, content_tag, actor, not_after, command, .. } = envelope;
        Self::Request { request_id, content_tag, actor, not_after, command: Box::new(command) }
    }
}

impl Rule for Batch {
    /// Each part needs its own right. The first one stands for a batch that is refused as a whole.
    fn right(&self, view: &dyn View) -> Result<Right, ViewFault> {
        let of_none = || Ok(Right::new(Module::Patients, Action::Amend, Object::Many));
        self.commands().next().map_or_else(of_none, |first| first.right(view))
    }

    fn level(&self) -> u32 {
        self.commands().map(Rule::level).fold(LEVEL_5, u32::max)
    }

    fn check_limits(&self) -> Result<(), Rejection> {
        hold((1..=Self::PARTS_MAX).contains(&self.parts.len()), Field::Kind)?;
        hold(self.commands().all(|command| command.description().fits_a_batch), Field::Kind)?;
        hold(self.grouping == Grouping::Each || self.requests() == 0, Field::Kind)
    }

    /// Only `apply` can decide a batch, because each part writes to the trail.
    fn decide(&self, _: &Case<'_>) -> Ruling {
        Err(Rejection::Invalid { field: Field::Kind }.into())
    }
}

impl Command {
    /// Every command that this one carries, through a batch, a delivery or an import; or else this one.
    pub fn all_carried_mut(&mut self) -> Vec<&mut Self> {
        let Self::Batch(batch) = self else { return vec![self.carried_mut()] };
        let carried = batch.parts.iter_mut().filter_map(|part| match part {
            Part::Write { command, .. } | Part::Request { command, .. } => Some(command.carried_mut()),
            Part::Refused(_) => None,
        });
        carried.collect()
    }
}

/// Refuses a batch inside a batch, of which one entry could nest enough to overflow the stack.
fn decode_part<C>(decoder: &mut Decoder<'_>, context: &mut C) -> Result<Box<Command>, Error> {
    let mut ahead = decoder.probe();
    ahead.array()?;
    if ahead.u32()? == Batch::NUMBER {
        return Err(Error::message("a batch carries another"));
    }
    Command::decode(decoder, context).map(Box::new)
}
