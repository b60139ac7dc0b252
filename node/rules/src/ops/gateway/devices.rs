//! Tracks the browsers in use inside the clinic, and whether each has shown that it could fail over to the gateway.
//!
//! A [`super::Browser`] exists only once its service worker has reached the gateway. A *device* is identified by a cookie, so the
//! cluster also knows the browsers that never get that far. A device grants no access.

use super::commands::{browser_to_evict, check_is_manager};
use super::rows::{self, BROWSERS_MAX, BrowserStatus, DAY_MS};
use crate::base::id::{ActorId, NodeId};
use crate::base::time::ClusterTime;
use crate::base::view::{Changes, View};
use crate::model::audit_entry::{Action, Module, Object};
use crate::model::limits::check_reason;
use crate::model::outcome::Rejection;
use crate::model::row::{ViewResult, delete, prefix, put, read, read_all, row_keys};
use crate::model::rule::{Effects, Rule, RuleContext, RuleResult, requires_right};
use crate::model::time_of_day::time_of_day;
use crate::model::values::Tag;
use minicbor::{Decode, Encode};

const WATCHED_DAYS: u32 = 14;
const REGULAR_DAYS_MIN: u32 = 3;
/// A device counts as in use for this long after any use. So a new computer at reception counts from its first shift, and a
/// visitor's phone soon stops counting.
const SHIFT_MS: i64 = DAY_MS / 2;
/// Safari deletes the service worker of a site that nobody has opened for this long.
const SAFARI_KEEPS_MS: i64 = 7 * DAY_MS;
/// An idle device's row is kept this long, so that its `is_excused` flag outlasts a holiday.
const IDLE_RETENTION_MS: i64 = 60 * DAY_MS;
/// Days begin at 06:00 UTC, which is night in all of Brazil.
const DAY_BEGINS_MS: i64 = DAY_MS / 4;

/// A `gateway_fingerprint` that matches no gateway, and so voids a device's evidence.
const VOID_FINGERPRINT: u64 = 0;

/// One browser that uses one unit's web app.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct ClinicDevice {
    /// The last recorded use.
    #[n(0)]
    pub last_use: NoteDevice,
    /// The node whose server runs the web app that the device uses.
    #[n(1)]
    pub node: NodeId,
    /// The time of the last recorded use.
    #[n(2)]
    pub used_at: ClusterTime,
    /// Bit `n` is set if the device was used `n` days before `used_at`.
    #[n(3)]
    pub days: u16,
    /// A manager has declared that the device is not needed during an outage.
    #[n(4)]
    pub is_excused: bool,
}

/// Records that a person uses a device at the proposing node's web app.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct NoteDevice {
    /// The digest of the device's cookie.
    #[n(0)]
    pub id: Tag,
    /// The families of the browser and of its operating system.
    #[n(1)]
    pub kind: String,
    /// The person who is signed in.
    #[n(2)]
    pub person: ActorId,
    /// `None` if the device has no service worker, or the worker cannot reach the gateway.
    #[n(3)]
    pub evidence: Option<GatewayReachEvidence>,
}

/// Evidence that a device's service worker has reached the gateway.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Encode, Decode)]
pub struct GatewayReachEvidence {
    /// The id of the `Browser` row that belongs to the service worker.
    #[n(0)]
    pub browser: Tag,
    /// A fingerprint of the gateway's name and the off-site nodes at that time.
    #[n(1)]
    pub gateway_fingerprint: u64,
    /// A fingerprint of the web app's address and root certificate at that time.
    #[n(2)]
    pub web_app_fingerprint: u64,
}

impl ClinicDevice {
    /// Whether the device was used on three of the last 14 days, or in the current shift.
    #[must_use]
    pub fn is_in_use(&self, now: ClusterTime) -> bool {
        self.usage_day_bits(now).count_ones() >= REGULAR_DAYS_MIN || self.idle_ms(now) < SHIFT_MS
    }

    /// Whether the device could fail over: its evidence is recent and about this gateway, and the gateway would admit its
    /// browser.
    pub fn is_ready_for_failover(
        &self,
        view: &dyn View,
        gateway_fingerprint: u64,
        now: ClusterTime,
    ) -> ViewResult<bool> {
        // Every browser on Apple's phones and tablets is Safari inside.
        let is_safari = ["Safari", "iPhone", "iPad"].iter().any(|word| self.last_use.kind.contains(word));
        let fresh_ms = if is_safari { SAFARI_KEEPS_MS } else { i64::from(WATCHED_DAYS) * DAY_MS };
        let evidence = self.last_use.evidence.filter(|evidence| evidence.gateway_fingerprint == gateway_fingerprint);
        let evidence = evidence.filter(|_| self.idle_ms(now) <= fresh_ms);
        let browser = evidence.map(|evidence| rows::browser(view, &evidence.browser)).transpose()?.flatten();
        Ok(browser.map(|browser| browser.status(view, now)).transpose()? == Some(BrowserStatus::Allowed))
    }

    /// Whether the device's evidence dates from when the web app of `node` had another address or root certificate.
    #[must_use]
    pub fn is_reach_evidence_outdated(&self, node: NodeId, web_app_fingerprint: u64) -> bool {
        self.node == node
            && self.last_use.evidence.is_some_and(|evidence| evidence.web_app_fingerprint != web_app_fingerprint)
    }

    fn idle_ms(&self, now: ClusterTime) -> i64 {
        now.millis().saturating_sub(self.used_at.millis())
    }

    fn usage_day_bits(&self, now: ClusterTime) -> u16 {
        let day = |time: ClusterTime| time.millis().saturating_sub(DAY_BEGINS_MS).div_euclid(DAY_MS);
        let elapsed_days = u32::try_from(day(now) - day(self.used_at)).unwrap_or(0);
        self.days.unbounded_shl(elapsed_days) & ((1 << WATCHED_DAYS) - 1)
    }
}

impl Rule for NoteDevice {
    requires_right!(Module::Cluster, Action::ChangeState, Object::Cluster);

    fn check_limits(&self) -> Result<(), Rejection> {
        check_reason(&self.kind)
    }

    fn decide(&self, context: &RuleContext<'_>) -> RuleResult {
        let now = time_of_day(context.view, context.now)?;
        let mut changes = Changes::new();
        let stored_device = device(context.view, &self.id)?;
        if stored_device.is_none() {
            let (old, kept): (Vec<_>, Vec<_>) =
                devices(context.view)?.into_iter().partition(|other| other.idle_ms(now) > IDLE_RETENTION_MS);
            // After the web app's address changes, the same browser gets a new cookie, so its old row is deleted.
            let former = kept.iter().find(|other| {
                (other.node, other.last_use.person, &other.last_use.kind) == (context.via, self.person, &self.kind)
                    && other.last_use.evidence.is_some_and(|evidence| evidence.gateway_fingerprint == VOID_FINGERPRINT)
            });
            for stale in old.iter().chain(former).chain(browser_to_evict(&kept, |other| (other.node, other.used_at))) {
                delete(&mut changes, device_row_key(&stale.last_use.id));
            }
        }
        let (days, is_excused) = stored_device.map_or((0, false), |row| (row.usage_day_bits(now), row.is_excused));
        let row = ClinicDevice { last_use: self.clone(), node: context.via, used_at: now, days: days | 1, is_excused };
        put(&mut changes, device_row_key(&self.id), &row);
        Ok(Effects::unaudited(changes))
    }
}

/// Records the current `web_app_fingerprint` of the proposing node's web app, and voids devices' evidence that has another.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Encode, Decode)]
pub struct NoteWebAppFingerprint(#[n(0)] pub u64);

impl Rule for NoteWebAppFingerprint {
    requires_right!(Module::Cluster, Action::ChangeState, Object::Cluster);

    fn decide(&self, context: &RuleContext<'_>) -> RuleResult {
        let mut changes = Changes::new();
        let is_outdated = |device: &ClinicDevice| device.is_reach_evidence_outdated(context.via, self.0);
        for mut device in devices(context.view)?.into_iter().filter(is_outdated) {
            if let Some(evidence) = &mut device.last_use.evidence {
                evidence.gateway_fingerprint = VOID_FINGERPRINT;
                evidence.web_app_fingerprint = self.0;
            }
            put(&mut changes, device_row_key(&device.last_use.id), &device);
        }
        Ok(Effects::unaudited(changes))
    }
}

/// A manager declares whether a device is needed during an outage.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Encode, Decode)]
pub struct ExcuseDevice {
    /// An unknown device is ignored.
    #[n(0)]
    pub id: Tag,
    /// See [`ClinicDevice`].
    #[n(1)]
    pub is_excused: bool,
}

impl Rule for ExcuseDevice {
    requires_right!(Module::People, Action::Confirm, Object::Cluster);

    fn decide(&self, context: &RuleContext<'_>) -> RuleResult {
        check_is_manager(context)?;
        let row = device(context.view, &self.id)?.map(|known| ClinicDevice { is_excused: self.is_excused, ..known });
        Ok(row.map_or(Effects::unchanged(0), |row| Effects::row(1, device_row_key(&self.id), &row)))
    }
}

row_keys! { fn device_row_key(id: &Tag) = DEVICE; }

pub fn device(view: &dyn View, id: &Tag) -> ViewResult<Option<ClinicDevice>> {
    read(view, &device_row_key(id))
}

/// Returns all devices, including idle ones.
pub fn devices(view: &dyn View) -> ViewResult<Vec<ClinicDevice>> {
    read_all(view, prefix::DEVICE, BROWSERS_MAX)
}
