//! The format level of the network: what may be written into log and rows. A program reads every level up to its newest
//! one, so a new program works beside old ones at the old level, and only an operator ends that
//! (docs/decisions/formats.md).
//!
//! ```text
//! level 1   commands 0 to 38
//! level 2   RaiseLevel (39); RedeemJoinToken says what the program of the node that joins can read
//! level 3   versions of bookings; ReturnAppointments (40); AmendPatient has a reason; CreateCluster has a level;
//!           copies and drills (41 to 43)
//! level 4   commands 44 to 59; any unit amends a patient; a no-show can be taken back
//! level 5   commands from 60 to 181; a restored history has an identity and a parent
//! level 6   commands 182 to 201; the first step of an approval ends with that person's access; the rows of former levels stay;
//!           entries of the trail share rows
//! level 7   every command that `domain/tests/levels.golden` does not list
//! ```

use crate::id::ActorId;
use crate::outcome::Rejection;
use crate::row::{Edit, key, prefix, read};
use crate::time::ClusterTime;
use crate::view::{View, ViewFault};
use minicbor::{Decode, Encode};

/// The level of a network that was never raised; there is no row then.
pub const LEVEL_FIRST: u32 = 1;
/// The newest level that this program reads and writes. A new level needs a new version (`domain/tests/levels.golden`).
pub const LEVEL_NEWEST: u32 = 7;
/// The level of leases, notices, merged patients, time zones and people.
pub const LEVEL_PEOPLE: u32 = 4;
/// The level of histories with an identity, provisional work, imports, batches, erasure and key rotation.
pub const LEVEL_HISTORIES: u32 = 5;
/// The level from which an invitation, a rotation or an agreement to lift a legal hold counts only while its author is entitled.
pub const LEVEL_APPROVALS: u32 = 6;
/// The level from which terms end by the time of day while network time is ahead of it.
pub const LEVEL_TIME_OF_DAY: u32 = 6;
/// The level of the door and its browsers.
pub const LEVEL_DOOR: u32 = 6;
/// Accepted risks, and rotations without an exposure.
pub const LEVEL_UPKEEP: u32 = 6;
/// Programs that sign in with a secret.
pub const LEVEL_PROGRAMS: u32 = 6;
/// The level of an incident's assessment, declaration and dated notices, of growing alerts, and of people's last sign-in.
pub const LEVEL_DECLARATIONS: u32 = 6;
/// Locked computers.
pub const LEVEL_LOCK: u32 = 6;
/// The level of held import items, of the memory of sources, of consents to publication and of revocations in any unit.
pub const LEVEL_DOUBTS: u32 = 6;
/// The level of complete snapshots, of names for disks and papers, of lost images and stolen copies, and of items that keep their
/// origin in another network.
pub const LEVEL_RESTORES: u32 = 6;
/// The level at which entries of the trail share rows, and nodes seal their rows lightly.
pub const LEVEL_SMALL_ROWS: u32 = 6;
/// The level at which every node sends evidence about itself, and that of devices and of the outside monitor.
pub const LEVEL_EVIDENCE: u32 = 7;

/// What the log carries, by the level that it needs.
pub trait Leveled {
    /// A program of a lower level would not read it, or not all of it.
    fn level_to_read(&self) -> u32;

    /// The least level of a network at which it may be written.
    fn level_to_write(&self) -> u32;
}

/// The least level that a network can begin at by its first command; below it that command has no field for it.
pub(crate) const LEVEL_TO_BEGIN: u32 = 3;

/// What `CreateCluster` says of the level, so that a network begins at the newest one that its first program writes. `None` if
/// that program, or a setting, keeps to levels that have no field for it: the network begins at the first then.
pub fn level_of_new_network(newest: u32) -> Option<u32> {
    (newest >= LEVEL_TO_BEGIN).then_some(newest)
}

/// The level and who raised it to there.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct LevelRow {
    /// The level, 2 or more.
    #[n(0)]
    pub level: u32,
    /// Since when.
    #[n(1)]
    pub raised_at: ClusterTime,
    /// Who decided.
    #[n(2)]
    pub by: ActorId,
    /// Why, in clear, at most [`REASON_BYTES_MAX`](crate::bounds::REASON_BYTES_MAX) bytes; empty if the network began at it.
    #[n(3)]
    pub reason: String,
}

/// Key of the level's row.
pub fn level_key() -> Vec<u8> {
    key(prefix::LEVEL, &[])
}

/// The level's row; `None` while it is the first.
pub fn level_row(view: &dyn View) -> Result<Option<LevelRow>, ViewFault> {
    read(view, &level_key())
}

/// Key of the row that a level had until it was raised. Levels below [`LEVEL_HISTORIES`] leave none.
pub(crate) fn former_level_key(level: u32) -> Vec<u8> {
    key(prefix::LEVEL, &[&level.to_be_bytes()])
}

/// Since when the network has the features of `level`, which is [`LEVEL_HISTORIES`] or later; `None` while it is below.
/// Deadlines and warnings count from this time, so a later upgrade must not move it.
///
/// # Errors
/// The rows cannot be read.
pub fn reached_at(view: &dyn View, level: u32) -> Result<Option<ClusterTime>, ViewFault> {
    let Some(current) = level_row(view)?.filter(|row| row.level >= level) else { return Ok(None) };
    for former in level..current.level.min(LEVEL_NEWEST) {
        if let Some(row) = read::<LevelRow>(view, &former_level_key(former))? {
            return Ok(Some(row.raised_at));
        }
    }
    Ok(Some(current.raised_at))
}

/// The level that log and rows have now.
///
/// # Errors
/// The row cannot be read.
pub fn level(view: &dyn View) -> Result<u32, ViewFault> {
    Ok(level_row(view)?.map_or(LEVEL_FIRST, |row| row.level))
}

/// Raises the level of restored rows that take later keys or erasures. The network that wrote those had reached it.
pub(crate) fn raise_restored(edit: &mut Edit<'_>, to: u32, at: ClusterTime) -> Result<(), ViewFault> {
    if level(edit)? < to {
        edit.put(level_key(), &LevelRow { level: to, raised_at: at, by: ActorId::default(), reason: String::new() });
    }
    Ok(())
}

/// The least level at which programs read a command whole.
pub fn level_needed(command: &impl Leveled) -> u32 {
    command.level_to_read()
}

/// Whether a command may be written at the level that these rows have.
///
/// # Errors
/// The rows cannot be read.
pub fn admits(view: &dyn View, command: &impl Leveled) -> Result<Result<(), Rejection>, ViewFault> {
    let needs = command.level_to_write();
    // Nearly every command: the row is not looked for.
    if needs == LEVEL_FIRST {
        return Ok(Ok(()));
    }
    let level = level(view)?;
    Ok(if needs <= level { Ok(()) } else { Err(Rejection::LevelTooLow { needs, level }) })
}
