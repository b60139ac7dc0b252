//! Rows of the door. None names a patient.
//!
//! ```text
//! d8                                   Door
//! d9 digest[32]                        Browser
//! db day i64, digest[32], actor[16]?   Visit
//! dc digest[32]                        Device (`devices`)
//! ```

use crate::id::{ActorId, NodeId};
use crate::level::{LEVEL_8, level};
use crate::lock::{self, rows::order_of};
use crate::members::layout::is_removed;
use crate::row::{KeyRange, all, key, prefix, read};
use crate::terms::{Sealed, Tag};
use crate::time::ClusterTime;
use crate::view::{Order, View, ViewFault};
use minicbor::{Decode, Encode};

/// Twenty for each of fifty units.
pub const BROWSERS_MAX: usize = 1_000;
/// About a year of outages of a unit with a dozen people. The oldest day loses its visits first.
pub const VISITS_MAX: usize = 5_000;
/// The staff of a large unit, at one reception desk.
pub(super) const PEOPLE_OF_BROWSER_MAX: usize = 64;
pub(super) const DAY_MS: i64 = 86_400_000;
/// A browser lapses this long after the last sign-in inside the clinic.
const KNOWN_MS: i64 = 30 * DAY_MS;

/// The door's settings, and its secrets. A closed door keeps them.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct Door {
    /// Whether off-site nodes listen.
    #[n(0)]
    pub is_open: bool,
    /// The DNS name.
    #[n(1)]
    pub name: String,
    /// Where they listen.
    #[n(2)]
    pub ports: Ports,
    /// The URL of the ACME account. Empty if the operator supplies the certificate.
    #[n(3)]
    pub account: String,
    /// The public thumbprint of that account's key, from which the off-site node answers challenges.
    #[n(4)]
    pub thumbprint: String,
    /// The CAA record that binds the name to the account, as `flags tag "value"`. Empty without an account.
    #[n(5)]
    pub caa_record: String,
    /// Whether a missing record is worth a warning.
    #[n(6)]
    pub needs_caa: bool,
    /// When the certificate begins and ends. `None` while the first one is ordered.
    #[n(7)]
    pub validity: Option<(ClusterTime, ClusterTime)>,
    /// The generation of the network's keys in which the secrets were made. A thief of that time may have them.
    #[n(8)]
    pub generation: u32,
    /// The certificate with its key, the account's key, and the key of passes.
    #[n(9)]
    pub secrets: Sealed,
}

/// The ports of the door. 0 keeps one closed.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Encode, Decode)]
pub struct Ports {
    /// For browsers.
    #[n(0)]
    pub pages: u16,
    /// For ACME's HTTP challenge.
    #[n(1)]
    pub challenge: u16,
    /// For gRPC.
    #[n(2)]
    pub programs: u16,
}

/// A browser in which somebody has signed in inside the clinic.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct Browser {
    /// The digest of its secret.
    #[n(0)]
    pub id: Tag,
    /// The node on whose computer its page runs.
    #[n(1)]
    pub node: NodeId,
    /// The families of the program and of its system.
    #[n(2)]
    pub kind: String,
    /// The last sign-in inside that was noted.
    #[n(3)]
    pub signed_in_at: ClusterTime,
    /// The last use of the door that was noted.
    #[n(4)]
    pub used_door_at: Option<ClusterTime>,
    /// A manager has vouched for it after its node was removed or blocked, under this order. A later block needs that again.
    #[n(5)]
    pub confirmed: Option<lock::Order>,
    /// Who has signed in with it inside the clinic, the last one first. Format level 8.
    #[n(6)]
    pub people: Option<Vec<ActorId>>,
}

/// One person's use of the door with one browser on one day. It outlasts the browser and the door, because after a theft a
/// manager ends the browsers before the officer asks who came.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct Visit {
    /// As it was before the day's first use.
    #[n(0)]
    pub browser: Browser,
    /// `None` for requests without a session.
    #[n(1)]
    pub person: Option<ActorId>,
    /// The day's first note.
    #[n(2)]
    pub first_at: ClusterTime,
    /// The day's last note.
    #[n(3)]
    pub last_at: ClusterTime,
}

impl Visit {
    pub(super) fn key(&self) -> Vec<u8> {
        let person = self.person.as_ref().map_or(&[][..], |id| id.as_bytes());
        key(prefix::DOOR_VISIT, &[&(self.first_at.millis() / DAY_MS).to_be_bytes(), &self.browser.id.0, person])
    }
}

/// Whether a known browser may use the door when its unit is out of service.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum BrowserStanding {
    /// It may.
    Good,
    /// Its node was removed or blocked, and a burglar may have taken both.
    Suspended,
    /// Nobody has signed in with it inside for too long.
    Lapsed,
}

impl Browser {
    /// Its standing at the time of day `now`.
    pub fn standing(&self, view: &dyn View, now: ClusterTime) -> Result<BrowserStanding, ViewFault> {
        let order = order_of(view, self.node)?;
        Ok(if self.has_lapsed(now) {
            BrowserStanding::Lapsed
        } else if self.confirmed != Some(order) && (order.blocks || is_removed(view, self.node)?) {
            BrowserStanding::Suspended
        } else {
            BrowserStanding::Good
        })
    }

    pub(super) fn has_lapsed(&self, now: ClusterTime) -> bool {
        now.millis().saturating_sub(self.signed_in_at.millis()) > KNOWN_MS
    }
}

pub(super) fn door_key() -> Vec<u8> {
    key(prefix::DOOR, &[])
}

/// The door, if an operator ever asked for one.
pub fn door(view: &dyn View) -> Result<Option<Door>, ViewFault> {
    read(view, &door_key())
}

pub(super) fn browser_key(id: &Tag) -> Vec<u8> {
    key(prefix::BROWSER, &[&id.0])
}

/// One browser, which may have lapsed.
pub fn browser(view: &dyn View, id: &Tag) -> Result<Option<Browser>, ViewFault> {
    read(view, &browser_key(id))
}

/// Whether a person has signed in with this browser inside the clinic. Below level 8 the rows do not say, and everybody counts.
pub fn has_used_inside(view: &dyn View, id: &Tag, person: ActorId) -> Result<bool, ViewFault> {
    Ok(level(view)? < LEVEL_8 || browser(view, id)?.and_then(|row| row.people).is_some_and(|all| all.contains(&person)))
}

/// All browsers, of which some may have lapsed.
pub fn browsers(view: &dyn View) -> Result<Vec<Browser>, ViewFault> {
    all(view, KeyRange::with_start(key(prefix::BROWSER, &[])), Order::Ascending, BROWSERS_MAX)
}

/// All visits that are kept, the oldest day first.
pub fn visits(view: &dyn View) -> Result<Vec<Visit>, ViewFault> {
    all(view, KeyRange::with_start(key(prefix::DOOR_VISIT, &[])), Order::Ascending, VISITS_MAX)
}
