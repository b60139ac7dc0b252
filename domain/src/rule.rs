//! What `apply` asks of every command, what a command is given, and what it answers. Each command implements [`Rule`] in
//! its area; no rule lives here.
//!
//! ```text
//! right ──► level ──► check_limits ──► decide ──► Done: rows to write, what the trail says
//!   │ no       │ no       │ no            │ no
//!   └──────────┴──────────┴───────────────┴─► Rejection: nothing is written but the answer and the trail
//! ```

use crate::id::{ImportId, NodeId, PatientId, UnitId};
use crate::level::{LEVEL_FIRST, Leveled};
use crate::outcome::Rejection;
use crate::terms::Actor;
use crate::time::ClusterTime;
use crate::trail::{Action, AuditEntry, Module, Object};
use crate::view::{Changes, View, ViewFault};

/// A command, as `apply` sees it.
pub(crate) trait Rule {
    /// The right that it needs; the trail says the same. Asked first, so the rows that it names may not be there.
    fn right(&self, view: &dyn View) -> Result<Right, ViewFault>;

    /// The least format level whose programs read it whole. What is added to the log, a field of an old command too,
    /// needs a new level: a program that does not read an entry stops.
    fn level(&self) -> u32 {
        LEVEL_FIRST
    }

    /// The least format level of a network at which it may be written.
    fn level_to_write(&self) -> u32 {
        self.level()
    }

    /// Refuses values outside of their limits. Reads no row.
    fn check_limits(&self) -> Result<(), Rejection>;

    /// Decides by the rows as they are, and describes what to write.
    fn decide(&self, case: &Case<'_>) -> Ruling;
}

impl<T: Rule> Leveled for T {
    fn level_to_read(&self) -> u32 {
        self.level()
    }

    fn level_to_write(&self) -> u32 {
        Rule::level_to_write(self)
    }
}

/// How far a right reaches.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum Scope {
    /// No such right.
    Nowhere,
    /// In the actor's unit; an identity of the whole network has it everywhere.
    OwnUnit,
    /// Everywhere, whatever unit the actor belongs to.
    Network,
}

impl Scope {
    /// Whether it reaches what belongs to `unit`; `None` is what belongs to none, or a list over all units.
    pub(crate) fn covers(self, actor: &Actor, unit: Option<UnitId>) -> bool {
        match self {
            Self::Nowhere => false,
            Self::Network => true,
            Self::OwnUnit => actor.unit.is_none() || actor.unit == unit,
        }
    }
}

/// The right that a command needs, and upon what.
pub(crate) struct Right {
    pub(crate) module: Module,
    pub(crate) action: Action,
    pub(crate) object: Object,
    pub(crate) patient: Option<PatientId>,
    /// Where the object is; `None` if it is nowhere in particular or not known.
    pub(crate) unit: Option<UnitId>,
    /// Where else the right is needed: the unit that a booking moves to.
    pub(crate) also: Option<UnitId>,
    /// The right in the actor's own unit is enough; `unit` is for the trail alone.
    pub(crate) is_for_any_unit: bool,
}

impl Right {
    /// For an object that belongs to no patient and to no unit.
    pub(crate) fn new(module: Module, action: Action, object: Object) -> Self {
        Self { module, action, object, patient: None, unit: None, also: None, is_for_any_unit: false }
    }
}

/// One command about to be decided.
pub(crate) struct Case<'a> {
    /// The rows as they are now.
    pub(crate) view: &'a dyn View,
    /// The cluster's time, which never goes back.
    pub(crate) at: ClusterTime,
    /// Who asks; access was decided before.
    pub(crate) actor: Actor,
    /// Through which node.
    pub(crate) via: NodeId,
    /// When a unit that was cut off took the command; never after `at`.
    pub(crate) made_at: Option<ClusterTime>,
    /// The import that carries the command, or whose undo does.
    pub(crate) import: Option<ImportId>,
}

/// What a rule allows, and the rows that it writes.
#[derive(Default)]
pub(crate) struct Done {
    /// The object's version now; 0 where there are none.
    pub(crate) version: u32,
    /// Whether anything changed.
    pub(crate) changed: bool,
    /// The number of a node that joined.
    pub(crate) node: Option<NodeId>,
    /// What it was done to, where the command alone does not say; the trail gets an entry for each.
    pub(crate) about: Vec<About>,
    /// Reads that a node served: the trail gets these entries and none about their report.
    pub(crate) reads: Option<Vec<AuditEntry>>,
    /// Rows of the object itself; not the trail's.
    pub(crate) changes: Changes,
    /// The answer is no, and yet the changes are written: a failed sign-in is counted.
    pub(crate) refusal: Option<Rejection>,
}

/// One of several objects of a command.
pub(crate) struct About {
    pub(crate) object: Object,
    pub(crate) patient: Option<PatientId>,
    pub(crate) unit: Option<UnitId>,
    /// Its version now; `None` where the command has one for all.
    pub(crate) version: Option<u32>,
}

impl Done {
    /// Everything is as the command wants it.
    pub(crate) fn unchanged(version: u32) -> Self {
        Self { version, ..Self::default() }
    }

    /// A change of one row.
    pub(crate) fn row(key: Vec<u8>, value: &impl minicbor::Encode<()>) -> Self {
        let mut changes = Changes::new();
        crate::row::put(&mut changes, key, value);
        Self::changed(1, changes)
    }

    /// For a node's bookkeeping, which the trail does not list.
    pub(crate) fn unlisted(changes: Changes) -> Self {
        Self { changed: !changes.is_empty(), reads: Some(Vec::new()), changes, ..Self::default() }
    }

    /// The object is at this version after these changes.
    pub(crate) fn changed(version: u32, changes: Changes) -> Self {
        Self { version, changed: true, changes, ..Self::default() }
    }
}

/// Why a rule did not get to its end.
pub(crate) enum Stop {
    /// The answer is no.
    Rejected(Rejection),
    /// There is no answer: the rows cannot be read.
    Fault(ViewFault),
}

impl From<Rejection> for Stop {
    fn from(rejection: Rejection) -> Self {
        Self::Rejected(rejection)
    }
}

impl From<ViewFault> for Stop {
    fn from(fault: ViewFault) -> Self {
        Self::Fault(fault)
    }
}

/// What a rule answers.
pub(crate) type Ruling = Result<Done, Stop>;
