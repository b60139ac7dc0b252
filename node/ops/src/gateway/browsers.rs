//! Decides which browsers the gateway admits. A known browser counts as inside the clinic only while its unit's server is out of
//! service, so a laptop at home gains nothing on an ordinary day.
//!
//! The service worker gives a heartbeat 1.5 s, and the nodes give a unit 3 s, because either silence alone may be a
//! busy server or a lost packet. Both together suffice sooner. While a click and a heartbeat are unanswered, a browser
//! at the unit's public address is admitted once the unit's answer to a Hello is overdue too. That browser has just
//! shown that the unit's link works, and a browser anywhere else gains nothing. Any answer of the unit, to the browser
//! or to another node, cancels this early switch.

use super::Gateway;
use crate::signals::self_checks::SelfCheck;
use plantao_node_clinic::pipeline::{Error, propose_as_node};
use plantao_node_clinic::privacy::dpo::USE_NOTED_EVERY;
use plantao_node_rules::command::Tag;
use plantao_node_rules::ops::gateway::{Browser, BrowserStatus, NoteBrowser, NoteGatewayUse, rows};
use plantao_node_rules::{ActorId, Command, NodeId};
use std::collections::BTreeMap;
use std::time::Duration;
use tokio::time::Instant;

/// Browsers stay admitted for this long after their unit is back, so that they can finish a save and see that the unit stays up.
const ADMISSION_GRACE: Duration = Duration::from_secs(5 * 60);
/// A browser's sign-ins are recorded only this often, because each one costs a log entry.
const SIGN_IN_NOTED_EVERY_MS: i64 = 3_600_000;
/// Why a browser asks for admission.
#[derive(Clone, Copy)]
pub(crate) enum AdmissionReason<'a> {
    /// The browser has given up on its unit's web app, or works through the gateway already.
    Ordinary,
    /// The web app's answer is only late. The browser comes from the public address of the nodes `co_located`.
    AnswerLate { co_located: &'a [u64] },
}

pub(crate) enum Admission {
    Granted(Browser),
    /// The unit's web app has lost its address. That can last for weeks, so only the unit's own internet link counts as inside.
    WebAppMoved(Browser),
    NotNeeded,
    Suspended,
    Unknown,
}

/// Whether the log has a browser's use of the gateway in its unit's current outage.
enum BrowserUse {
    NoOutage,
    Logged,
    Unlogged(NoteGatewayUse),
}

/// The outages during which browsers have asked this node for admission, keyed by the browsers' home node.
#[derive(Default)]
pub(super) struct UnitOutages {
    by_node: BTreeMap<NodeId, UnitOutage>,
}

struct UnitOutage {
    last_seen: Instant,
    /// When last seen, the unit's server worked, and only its web app's address was lost.
    is_address_lost: bool,
    /// When the use of each browser by each person was last written to the log.
    logged_at: BTreeMap<(Tag, Option<ActorId>), Instant>,
}

impl UnitOutages {
    /// Returns the outage of `node` that is ongoing, or that ended less than [`ADMISSION_GRACE`] ago.
    fn ongoing_or_recent(&mut self, node: NodeId, is_down: bool) -> Option<&mut UnitOutage> {
        self.by_node.retain(|_, outage| outage.last_seen.elapsed() <= ADMISSION_GRACE);
        if is_down {
            let now = Instant::now();
            let new = UnitOutage { last_seen: now, is_address_lost: false, logged_at: BTreeMap::new() };
            self.by_node.entry(node).or_insert(new).last_seen = now;
        }
        self.by_node.get_mut(&node)
    }
}

impl Gateway {
    pub(crate) fn browser_with_status(&self, id: &Tag) -> Result<Option<(Browser, BrowserStatus)>, Error> {
        let view = &**self.requests().state();
        let now = self.requests().time_of_day()?;
        let Some(browser) = rows::browser(view, id)? else { return Ok(None) };
        let status = browser.status(view, now)?;
        Ok((status != BrowserStatus::Lapsed).then_some((browser, status)))
    }

    /// Lists all browsers that have not lapsed.
    pub(crate) fn list_browsers_in_use(&self) -> Result<Vec<(Browser, BrowserStatus)>, Error> {
        let view = &**self.requests().state();
        let now = self.requests().time_of_day()?;
        let judged = rows::browsers(view)?.into_iter().map(|one| one.status(view, now).map(|status| (one, status)));
        let mut judged = judged.collect::<Result<Vec<_>, _>>()?;
        judged.retain(|(_, status)| *status != BrowserStatus::Lapsed);
        Ok(judged)
    }

    /// Records that `person` has signed in with this browser at this node's web app.
    pub(crate) async fn record_browser_sign_in(&self, id: Tag, kind: String, person: ActorId) -> Result<(), Error> {
        let requests = self.requests();
        let now = self.requests().time_of_day()?;
        let is_fresh = |known: &Browser| {
            known.node == requests.node() && now.millis() - known.signed_in_at.millis() < SIGN_IN_NOTED_EVERY_MS
        };
        let view = requests.view();
        if !self.browser_with_status(&id)?.is_some_and(|(known, _)| is_fresh(&known))
            || !rows::has_signed_in_at_clinic(view, &id, person)?
        {
            self.propose_as_node(Command::NoteBrowser(NoteBrowser::new(view, id, kind, person)?)).await?;
        }
        Ok(())
    }

    /// Decides whether to admit a browser. Access is granted only after the use, which triggers the e-mail, is in the log.
    pub(crate) async fn admit_browser_in_outage(
        &self,
        id: Tag,
        person: Option<ActorId>,
        reason: AdmissionReason<'_>,
    ) -> Result<Admission, Error> {
        let browser = match self.browser_with_status(&id)? {
            None => return Ok(Admission::Unknown),
            Some((_, BrowserStatus::Suspended)) => return Ok(Admission::Suspended),
            Some((browser, _)) => browser,
        };
        let home = browser.node.get();
        let offers = match reason {
            AdmissionReason::Ordinary => self.self_checks_reported_by(&self.consensus().status(), home),
            // The unit's link carries this request, and its server answers neither inside the clinic nor over that link.
            AdmissionReason::AnswerLate { co_located } if co_located.contains(&home) && self.is_peer_overdue(home) => {
                None
            }
            AdmissionReason::AnswerLate { .. } => return Ok(Admission::NotNeeded),
        };
        let has = |check| offers.is_some_and(|offers| offers.has(check));
        let is_down = !has(SelfCheck::ServesOwnStaff) || has(SelfCheck::WebAppLostAddress);
        let is_address_lost =
            self.observations().outages.ongoing_or_recent(browser.node, is_down).is_none_or(|outage| {
                if is_down {
                    outage.is_address_lost = has(SelfCheck::ServesOwnStaff);
                }
                outage.is_address_lost
            });
        let use_state = || {
            let mut observations = self.observations();
            let Some(outage) = observations.outages.ongoing_or_recent(browser.node, is_down) else {
                return BrowserUse::NoOutage;
            };
            if outage.logged_at.get(&(id, person)).is_some_and(|at| at.elapsed() < USE_NOTED_EVERY) {
                return BrowserUse::Logged;
            }
            BrowserUse::Unlogged(NoteGatewayUse { browser: id, is_first: outage.logged_at.is_empty(), person })
        };
        match use_state() {
            BrowserUse::NoOutage => return Ok(Admission::NotNeeded),
            BrowserUse::Logged => {}
            BrowserUse::Unlogged(_) => {
                let _turn = self.shared.admission_lock.lock().await;
                // Another admission may have logged a use while this one waited for the lock.
                if let BrowserUse::Unlogged(note) = use_state() {
                    self.propose_as_node(Command::NoteGatewayUse(note)).await?;
                    if let Some(outage) = self.observations().outages.ongoing_or_recent(browser.node, is_down) {
                        outage.logged_at.insert((id, person), Instant::now());
                    }
                }
            }
        }
        Ok(if is_address_lost { Admission::WebAppMoved(browser) } else { Admission::Granted(browser) })
    }

    pub(super) async fn propose_as_node(&self, command: Command) -> Result<(), Error> {
        propose_as_node(self.requests(), &self.shared.parts.identity, command).await?.confirmed_version().map(drop)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test(start_paused = true)]
    async fn units_browsers_stay_admitted_for_five_minutes_after_its_outage() {
        let (mut outages, [centro, jardins]) = (UnitOutages::default(), [1, 2].map(NodeId));
        assert!(outages.ongoing_or_recent(centro, false).is_none());
        assert!(
            outages.ongoing_or_recent(centro, true).is_some() && outages.ongoing_or_recent(jardins, false).is_none()
        );
        tokio::time::advance(ADMISSION_GRACE).await;
        assert!(outages.ongoing_or_recent(centro, false).is_some());
        tokio::time::advance(Duration::from_secs(1)).await;
        assert!(outages.ongoing_or_recent(centro, false).is_none());
    }
}
