//! The cluster's format level decides what may be written to the log and the rows. A binary reads every level up to its newest,
//! so a new binary works beside old ones at the old level until an operator raises the level (docs/decisions/storage.md).
//!
//! ```text
//! level 1   commands 0 to 38
//! level 2   RaiseLevel (39); RedeemJoinToken says what the program of the node that joins can read
//! level 3   versions of bookings; ReturnAppointments (40); AmendPatient has a reason; CreateCluster has a level;
//!           copies and drills (41 to 43)
//! level 4   commands 44 to 59: leases, notices, merged patients, time zones, people; any unit amends a patient; a no-show
//!           can be taken back
//! level 5   commands 60 to 181: provisional work, imports, batches, erasure, key rotation; a restored timeline has an
//!           identity and a parent
//! level 6   commands 182 to 201: the gateway and its browsers, programs with a secret, locked servers, accepted risks, held
//!           import items, the memory of sources, complete snapshots, lost images and stolen copies, an incident's
//!           assessment and declaration; consents to publication; an approval counts only while its author is entitled;
//!           expiries follow the time of day; the rows of former levels stay; audit entries share rows; the light seal
//! level 7   evidence that each node sends about itself, devices, the outside monitor
//! level 8   members that leave after their files are copied; a manager's link needs more than an operator; open steps end
//!           with their author's right; failed sign-ins from outside count apart; an approved held record belongs to its
//!           import; every command that `node/rules/tests/levels.golden` does not list
//! ```

use crate::base::id::ActorId;
use crate::base::time::ClusterTime;
use crate::base::view::View;
use crate::model::outcome::Rejection;
use crate::model::row::{Edit, ViewResult, read, row_keys};
use minicbor::{Decode, Encode};

pub use plantao_node_types::level::{LEVEL_6, LEVEL_FIRST, LEVEL_NEWEST, LEVEL_SERVED};

pub(crate) const LEVEL_3: u32 = 3;
pub const LEVEL_4: u32 = 4;
pub const LEVEL_5: u32 = 5;
pub const LEVEL_7: u32 = 7;
pub(crate) const LEVEL_8: u32 = 8;

/// A value in the Raft log that needs a minimum format level.
pub trait NeedsFormatLevel {
    /// The lowest level at which a binary can read the whole value.
    fn level_to_read(&self) -> u32;

    /// The lowest cluster level at which the value may be written.
    fn level_to_write(&self) -> u32;
}

/// The cluster's format level, and who raised it.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct LevelRow {
    /// At least 2.
    #[n(0)]
    pub level: u32,
    #[n(1)]
    pub raised_at: ClusterTime,
    #[n(2)]
    pub by: ActorId,
    /// Plaintext of at most [`REASON_BYTES_MAX`](crate::model::limits::REASON_BYTES_MAX) bytes. Empty if the cluster was created at this
    /// level.
    #[n(3)]
    pub reason: String,
}

row_keys! {
    pub fn level_key() = LEVEL;
    /// The key under which a level's row is kept once the cluster has left that level. Levels below [`LEVEL_5`] leave no row.
    pub(crate) fn former_level_row_key(level: u32) = LEVEL;
}

/// Returns `None` while the cluster is at the first level.
pub fn level_row(view: &dyn View) -> ViewResult<Option<LevelRow>> {
    read(view, &level_key())
}

/// Returns when the cluster reached `level`, which must be [`LEVEL_5`] or later, or `None` if the cluster is still below it.
/// Deadlines and warnings count from this time, so a later upgrade must not move it.
///
/// # Errors
/// The rows cannot be read.
pub fn level_reached_at(view: &dyn View, level: u32) -> ViewResult<Option<ClusterTime>> {
    let Some(current) = level_row(view)?.filter(|row| row.level >= level) else { return Ok(None) };
    for former in level..current.level.min(LEVEL_NEWEST) {
        if let Some(row) = read::<LevelRow>(view, &former_level_row_key(former))? {
            return Ok(Some(row.raised_at));
        }
    }
    Ok(Some(current.raised_at))
}

/// Returns the cluster's current format level.
///
/// # Errors
/// The row cannot be read.
pub fn level(view: &dyn View) -> ViewResult<u32> {
    Ok(level_row(view)?.map_or(LEVEL_FIRST, |row| row.level))
}

/// Raises the level of restored rows before they receive later keys or erasures. The cluster that wrote those had reached `to`.
pub(crate) fn raise_restored_level(edit: &mut Edit<'_>, to: u32, at: ClusterTime) -> ViewResult {
    if level(edit)? < to {
        edit.put(level_key(), &LevelRow { level: to, raised_at: at, by: ActorId::default(), reason: String::new() });
    }
    Ok(())
}

/// Returns the lowest level at which a binary can read the whole command.
pub fn level_needed_to_read(command: &impl NeedsFormatLevel) -> u32 {
    command.level_to_read()
}

/// Rejects a command that needs a higher level than the cluster has.
///
/// # Errors
/// The rows cannot be read.
pub fn check_level(view: &dyn View, command: &impl NeedsFormatLevel) -> ViewResult<Result<(), Rejection>> {
    let needs = command.level_to_write();
    // Nearly every command takes this path, which saves reading the row.
    if needs == LEVEL_FIRST {
        return Ok(Ok(()));
    }
    let level = level(view)?;
    Ok(if needs <= level { Ok(()) } else { Err(Rejection::LevelTooLow { needs, level }) })
}
