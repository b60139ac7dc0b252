//! Rows of the gateway. No row names a patient.
//!
//! ```text
//! d8                                   GatewayConfig
//! d9 digest[32]                        Browser
//! db day i64, digest[32], actor[16]?   GatewayUse
//! dc digest[32]                        ClinicDevice (`devices`)
//! ```

use crate::base::id::{ActorId, NodeId};
use crate::base::time::ClusterTime;
use crate::base::view::View;
use crate::model::level::{LEVEL_8, level};
use crate::model::row::{ViewResult, key, prefix, read, read_all, row_keys};
use crate::model::values::{Sealed, Tag};
use crate::ops::lock;
use crate::ops::lock::rows::unlock_order;
use crate::ops::members::layout::is_removed;
use minicbor::{Decode, Encode};

/// Allows 20 browsers for each of 50 units.
pub const BROWSERS_MAX: usize = 1_000;
/// Holds about a year of outages of a unit with a dozen people. The oldest day's uses are deleted first.
pub const GATEWAY_USES_MAX: usize = 5_000;
/// Enough for the staff of a large unit who share one reception computer.
pub(super) const PEOPLE_OF_BROWSER_MAX: usize = 64;
pub(super) const DAY_MS: i64 = 86_400_000;
/// A browser lapses this long after the last sign-in inside the clinic.
const BROWSER_LIFETIME_MS: i64 = 30 * DAY_MS;

/// The gateway's settings and secrets. They are kept while the gateway is closed.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct GatewayConfig {
    /// Whether off-site nodes listen.
    #[n(0)]
    pub is_open: bool,
    /// The DNS name.
    #[n(1)]
    pub name: String,
    /// The ports on which the off-site nodes listen.
    #[n(2)]
    pub ports: GatewayPorts,
    /// The URL of the ACME account. Empty if the operator supplies the certificate.
    #[n(3)]
    pub account: String,
    /// The public thumbprint of the ACME account's key, with which the off-site node answers challenges.
    #[n(4)]
    pub thumbprint: String,
    /// The CAA record that binds the name to the account, as `flags tag "value"`. Empty without an account.
    #[n(5)]
    pub caa_record: String,
    /// Whether a missing CAA record causes a warning.
    #[n(6)]
    pub needs_caa: bool,
    /// The certificate's validity period. `None` while the first certificate is being ordered.
    #[n(7)]
    pub validity: Option<(ClusterTime, ClusterTime)>,
    /// The generation of the cluster's keys in which the secrets were created. A thief of those keys may have the secrets too.
    #[n(8)]
    pub generation: u32,
    /// The certificate with its key, the ACME account's key, and the key for the gateway's session tokens.
    #[n(9)]
    pub secrets: Sealed,
}

/// The gateway's ports. A value of 0 disables that port.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Encode, Decode)]
pub struct GatewayPorts {
    /// For browsers.
    #[n(0)]
    pub browsers: u16,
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
    /// The digest of the browser's secret.
    #[n(0)]
    pub id: Tag,
    /// The node whose server runs the web app that the browser uses.
    #[n(1)]
    pub node: NodeId,
    /// The families of the browser and of its operating system.
    #[n(2)]
    pub kind: String,
    /// The last recorded sign-in inside the clinic.
    #[n(3)]
    pub signed_in_at: ClusterTime,
    /// The last recorded use of the gateway.
    #[n(4)]
    pub used_gateway_at: Option<ClusterTime>,
    /// Set when a manager vouches for the browser after its node was removed or blocked. It holds the lock order of that time, so
    /// a later block suspends the browser again.
    #[n(5)]
    pub confirmed_order: Option<lock::UnlockOrder>,
    /// The people who have signed in with this browser inside the clinic, latest first. Needs format level 8.
    #[n(6)]
    pub people: Option<Vec<ActorId>>,
}

/// One person's use of the gateway with one browser on one day. The row outlasts the browser and the gateway, because after a
/// theft a manager revokes the browsers before the data protection officer asks who connected.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct GatewayUse {
    /// The browser's row as it was before the day's first use.
    #[n(0)]
    pub browser: Browser,
    /// `None` for requests without a session.
    #[n(1)]
    pub person: Option<ActorId>,
    /// The day's first recorded use.
    #[n(2)]
    pub first_at: ClusterTime,
    /// The day's last recorded use.
    #[n(3)]
    pub last_at: ClusterTime,
}

impl GatewayUse {
    pub(super) fn key(&self) -> Vec<u8> {
        let person = self.person.as_ref().map_or(&[][..], |id| id.as_bytes());
        let day = self.first_at.millis() / DAY_MS;
        key(prefix::GATEWAY_USE, &[&day.to_be_bytes(), &self.browser.id.to_bytes(), person])
    }
}

/// Whether a known browser may use the gateway when its unit is out of service.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum BrowserStatus {
    /// The browser may use the gateway.
    Allowed,
    /// The browser's node was removed or blocked, and a burglar may have taken the browser's computer too.
    Suspended,
    /// Nobody has signed in with the browser inside the clinic for 30 days.
    Lapsed,
}

impl Browser {
    /// Returns the browser's status at the time of day `now`.
    pub fn status(&self, view: &dyn View, now: ClusterTime) -> ViewResult<BrowserStatus> {
        let order = unlock_order(view, self.node)?;
        Ok(if self.has_lapsed(now) {
            BrowserStatus::Lapsed
        } else if self.confirmed_order != Some(order) && (order.blocks || is_removed(view, self.node)?) {
            BrowserStatus::Suspended
        } else {
            BrowserStatus::Allowed
        })
    }

    pub(super) fn has_lapsed(&self, now: ClusterTime) -> bool {
        now.millis().saturating_sub(self.signed_in_at.millis()) > BROWSER_LIFETIME_MS
    }
}

row_keys! {
    pub(super) fn gateway_config_row_key() = GATEWAY;
    pub(super) fn browser_row_key(id: &Tag) = BROWSER;
}

/// Returns the gateway's settings, if an operator has ever configured it.
pub fn gateway_config(view: &dyn View) -> ViewResult<Option<GatewayConfig>> {
    read(view, &gateway_config_row_key())
}

/// Returns a browser's row, even if the browser has lapsed.
pub fn browser(view: &dyn View, id: &Tag) -> ViewResult<Option<Browser>> {
    read(view, &browser_row_key(id))
}

/// Whether a person has signed in with this browser inside the clinic. Always true below format level 8, which does not record
/// people.
pub fn has_signed_in_at_clinic(view: &dyn View, id: &Tag, person: ActorId) -> ViewResult<bool> {
    Ok(level(view)? < LEVEL_8 || browser(view, id)?.and_then(|row| row.people).is_some_and(|all| all.contains(&person)))
}

/// Returns all browsers, including lapsed ones.
pub fn browsers(view: &dyn View) -> ViewResult<Vec<Browser>> {
    read_all(view, prefix::BROWSER, BROWSERS_MAX)
}

/// Returns all stored uses of the gateway, oldest day first.
pub fn gateway_uses(view: &dyn View) -> ViewResult<Vec<GatewayUse>> {
    read_all(view, prefix::GATEWAY_USE, GATEWAY_USES_MAX)
}
