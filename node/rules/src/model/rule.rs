//! The interface between `apply` and the commands: a command's inputs and its result. Each command implements [`Rule`] in its
//! area; no rule lives here.
//!
//! ```text
//! right ──► level ──► check_limits ──► decide ──► Effects: rows to write, audit entries
//!   │ no       │ no       │ no            │ no
//!   └──────────┴──────────┴───────────────┴─► Rejection: nothing is written but the outcome and an audit entry
//! ```

use crate::base::cbor::encode_row;
use crate::base::id::{ImportId, NodeId, PatientId, UnitId};
use crate::base::time::ClusterTime;
use crate::base::view::{Changes, View, ViewFault};
use crate::model::audit_entry::{Action, AuditEntry, Module, Object};
use crate::model::level::LEVEL_FIRST;
use crate::model::outcome::Rejection;
use crate::model::row::ViewResult;
use crate::model::values::Actor;

/// A command, as `apply` sees it.
pub(crate) trait Rule {
    /// Returns the right that the command needs, which the audit trail also records. `apply` calls this first, so the rows that
    /// the command names may not exist.
    fn required_right(&self, view: &dyn View) -> ViewResult<Right>;

    /// Returns the lowest format level whose binaries can read the whole command. Every addition to the log, even a field of an
    /// old command, needs a new level, because a node stops at an entry that it cannot read. `Command` raises the result to the
    /// level in the table of commands, so only a command with later additions implements this.
    fn required_level(&self) -> u32 {
        LEVEL_FIRST
    }

    /// Returns the lowest cluster level at which the command may be written.
    fn level_to_write(&self) -> u32 {
        self.required_level()
    }

    /// Rejects values outside their limits. Reads no row.
    fn check_limits(&self) -> Result<(), Rejection> {
        Ok(())
    }

    /// Decides the command from the current rows, and returns the changes to write.
    fn decide(&self, context: &RuleContext<'_>) -> RuleResult;
}

/// Implements [`Rule::required_right`] for a command whose right depends on no row, and on no field except the object's id.
macro_rules! requires_right {
    ($module:expr, $action:expr, $kind:ident::$object:ident $((self.$id:tt))?) => {
        fn required_right(&self, _: &dyn $crate::View) -> $crate::model::row::ViewResult<$crate::model::rule::Right> {
            Ok($crate::model::rule::Right::new($module, $action, $kind::$object $((self.$id))?))
        }
    };
}
pub(crate) use requires_right;

/// The units in which a right applies.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum RightScope {
    /// No such right.
    Nowhere,
    /// The right applies in the actor's unit. An actor without a unit has it everywhere.
    OwnUnit,
    /// The right applies in the whole cluster, whatever unit the actor belongs to.
    Cluster,
}

impl RightScope {
    /// Whether the right reaches an object of `unit`. `None` stands for an object of no unit, or a list over all units.
    pub(crate) fn covers(self, actor: &Actor, unit: Option<UnitId>) -> bool {
        match self {
            Self::Nowhere => false,
            Self::Cluster => true,
            Self::OwnUnit => actor.unit.is_none() || actor.unit == unit,
        }
    }
}

/// The right that a command needs, and the object that it applies to.
pub(crate) struct Right {
    pub(crate) module: Module,
    pub(crate) action: Action,
    pub(crate) object: Object,
    pub(crate) patient: Option<PatientId>,
    /// The object's unit; `None` if the object has none or is unknown.
    pub(crate) unit: Option<UnitId>,
    /// A second unit in which the right is needed, such as the unit that a booking moves to.
    pub(crate) second_unit: Option<UnitId>,
    /// The right in the actor's own unit is enough. `unit` is then only for the audit trail.
    pub(crate) is_for_any_unit: bool,
}

impl Right {
    /// Builds the right on an object that belongs to no patient and to no unit.
    pub(crate) fn new(module: Module, action: Action, object: Object) -> Self {
        Self { module, action, object, patient: None, unit: None, second_unit: None, is_for_any_unit: false }
    }
}

/// The context in which a command is decided.
pub(crate) struct RuleContext<'a> {
    /// The rows before the command.
    pub(crate) view: &'a dyn View,
    /// The cluster time, which never goes back.
    pub(crate) now: ClusterTime,
    /// The command's author. Their access was already checked.
    pub(crate) actor: Actor,
    /// The node through which the command was proposed.
    pub(crate) via: NodeId,
    /// When a cut-off unit accepted the command; never after `now`.
    pub(crate) made_at: Option<ClusterTime>,
    /// The import that the command is part of, or that the command undoes.
    pub(crate) import: Option<ImportId>,
}

/// The result of an accepted command, with the rows to write.
#[derive(Default)]
pub(crate) struct Effects {
    /// The object's version after the command; 0 for objects without versions.
    pub(crate) version: u32,
    pub(crate) changed: bool,
    /// The id of a node that joined.
    pub(crate) node: Option<NodeId>,
    /// The affected objects, if the command alone does not identify them. The audit trail gets an entry for each.
    pub(crate) affected: Vec<AffectedObject>,
    /// Reads that a node served. The audit trail gets these entries instead of one for the command that reports them.
    pub(crate) reads: Option<Vec<AuditEntry>>,
    /// The changes to the object's own rows, without those of the audit trail.
    pub(crate) changes: Changes,
    /// Rejects the command but still writes the changes, for example to count a failed sign-in.
    pub(crate) refusal: Option<Rejection>,
}

/// One of several objects that a command affects.
pub(crate) struct AffectedObject {
    pub(crate) object: Object,
    pub(crate) patient: Option<PatientId>,
    pub(crate) unit: Option<UnitId>,
    /// The object's version after the command; `None` if the command has one version for all its objects.
    pub(crate) version: Option<u32>,
}

impl AffectedObject {
    /// An object of no patient and no unit, which has the command's version.
    pub(crate) fn new(object: Object) -> Self {
        Self { object, patient: None, unit: None, version: None }
    }
}

impl Effects {
    /// The result of a command that finds the state already as it asks.
    pub(crate) fn unchanged(version: u32) -> Self {
        Self { version, ..Self::default() }
    }

    /// The result of a command that writes one row, and brings the object to `version`.
    pub(crate) fn row(version: u32, key: Vec<u8>, value: &impl minicbor::Encode<()>) -> Self {
        Self::changed(version, Changes::from([(key, Some(encode_row(value)))]))
    }

    /// The result of a node's bookkeeping, which gets no entry in the audit trail.
    pub(crate) fn unaudited(changes: Changes) -> Self {
        Self { changed: !changes.is_empty(), reads: Some(Vec::new()), changes, ..Self::default() }
    }

    /// The result of a command whose changes bring the object to `version`.
    pub(crate) fn changed(version: u32, changes: Changes) -> Self {
        Self { version, changed: true, changes, ..Self::default() }
    }
}

/// The reason why a rule ended early.
pub(crate) enum RuleError {
    /// The rule rejects the command.
    Rejected(Rejection),
    /// The rows cannot be read, so the command has no outcome.
    Fault(ViewFault),
}

impl From<Rejection> for RuleError {
    fn from(rejection: Rejection) -> Self {
        Self::Rejected(rejection)
    }
}

impl From<ViewFault> for RuleError {
    fn from(fault: ViewFault) -> Self {
        Self::Fault(fault)
    }
}

/// The result of deciding a command.
pub(crate) type RuleResult = Result<Effects, RuleError>;
