//! Watches the web apps that use this node as their own.
//!
//! A web app asks its node for the condition several times a second. The calls stop when the web app stops, and also when either
//! side refuses the other's certificate. The file `pages` remembers each web app that ever called, so a web app that does not
//! come back after a power cut is missed too. A node that never had a web app expects none.
//!
//! A web app that calls may still be out of its staff's reach, so it also reports where the address in its links leads.
//!
//! The addresses are in a file and not in rows, because a file needs no format level and disappears with the server that it
//! describes.

use crate::signals::finding::{self, kinds};
use plantao_messages::claims::Claim;
use plantao_node_base::work;
use plantao_node_clinic::metrics::PAGES_SILENT;
use plantao_node_store::storage::fs::{read_bounded, write_durably};
use plantao_proto::public::v1::ReportAddressRequest;
use plantao_proto::public::v1::report_address_request::Finding;
use std::collections::BTreeMap;
use std::path::PathBuf;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;
use tokio::time::sleep;
use tracing::info;

/// Silence is counted in ticks, so that a node that was frozen does not blame its web app.
const TICK: Duration = Duration::from_secs(1);
/// A running web app calls within this time, even while it waits for other units.
const CALLS_WITHIN: Duration = Duration::from_secs(2);
/// After this much silence, a web app's last report no longer counts as evidence.
const LATE_AFTER: Duration = Duration::from_secs(5);
/// If a web app calls for this long without a report of its address, the address counts as unchecked.
const REPORTS_WITHIN: Duration = Duration::from_secs(10);
/// A node serves its own web app, and those of units that have no node.
const WEB_APPS_MAX: usize = 64;
const ADDRESS_BYTES_MAX: usize = 260;
const FILE_BYTES_MAX: u64 = 64 << 10;

kinds! {
    PAGES_OK(count): Passed => { check: "D26 ok" };
    PAGE_SILENT(address): Fault(Today) => {
        code: code::PAGE_SILENT, check: "D26 silent", claim: Some(Reached), mail: Separately,
        notice: Some(|it| ProblemNotice::silent_web_app(&it.subject, &it.named_value("address"))), task: tasks::WEB_APP,
    };
    PAGE_WOULD_NOT_START(address): Fault(Today) => { check: "D26 unstartable", mail: Sent, task: tasks::PLAIN_FINDING };
    PAGE_MOVED(old, new): Fault(Today) => {
        claim: Some(Reached), id: "claim-reached", mail: Separately, can_work: can_work::WITHOUT_ADDRESS,
        task: tasks::PLAIN_FINDING,
    };
    PAGE_BLOCKED(address): Fault(Today) => {
        claim: Some(Reached), id: "claim-reached", mail: Separately, can_work: can_work::WITHOUT_ADDRESS,
        task: tasks::PLAIN_FINDING,
    };
    PAGE_NAME_FAILS(address): Fault(Today) => {
        claim: Some(Reached), id: "claim-reached", mail: Separately, can_work: can_work::WITHOUT_ADDRESS,
        task: tasks::PLAIN_FINDING,
    };
    PAGE_CERTIFICATE(address): Fault(Today) => {
        claim: Some(Reached), id: "claim-reached", mail: Separately, can_work: can_work::WITHOUT_ADDRESS,
        task: tasks::PLAIN_FINDING,
    };
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum WebAppState {
    Calling,
    /// The web app has not called since the node started, but does not count as down yet.
    Awaited,
    Silent(Duration),
}

/// Whether the staff can reach a web app.
#[derive(Clone, Debug)]
pub(crate) enum Reachability {
    /// The address works, by evidence of this age.
    Confirmed(Duration),
    Unchecked,
    Awaited,
    /// The web app has not called for this long, but does not count as down yet.
    Late(Duration),
    Silent(Duration),
    LostAddress(finding::Finding),
}

/// The web apps of one node. Cheap to clone.
#[derive(Clone)]
pub struct WebAppMonitor {
    known: Arc<Mutex<KnownWebApps>>,
    /// The content of the file. The lock orders the writes.
    saved: Arc<Mutex<String>>,
    file: PathBuf,
}

impl WebAppMonitor {
    pub fn load(file: PathBuf, silence_max: Duration) -> Self {
        let saved = String::from_utf8_lossy(&read_bounded(&file, FILE_BYTES_MAX).unwrap_or_default()).into_owned();
        let known = Arc::new(Mutex::new(KnownWebApps::parse(&saved, silence_max)));
        Self { known, saved: Arc::new(Mutex::new(saved)), file }
    }

    /// Notes a call of the web app at `address`, which showed a certificate for `identity`.
    pub(crate) fn record_call(&self, address: &str, identity: &str) {
        self.known_apps().record_call(address, identity);
    }

    pub(crate) fn record_address_report(&self, report: ReportAddressRequest) {
        if let Some(web_app) = self.known_apps().web_apps.get_mut(&report.page_address) {
            (web_app.report, web_app.unreported) = (Some(report), Duration::ZERO);
        }
    }

    pub(crate) fn record_start_check(&self, address: &str, would_not_start: bool) {
        if let Some(web_app) = self.known_apps().web_apps.get_mut(address) {
            web_app.would_not_start = would_not_start;
        }
    }

    /// Returns the addresses of the web apps that run, and would not start again.
    pub(crate) fn unstartable_addresses(&self) -> Vec<String> {
        let known = self.known_apps();
        known.addresses_where(|web_app| web_app.would_not_start && web_app.silence <= known.silence_max)
    }

    pub(crate) fn reachability(&self) -> Vec<(String, Reachability)> {
        let known = self.known_apps();
        let all = known.web_apps.iter();
        all.map(|(address, web_app)| (address.clone(), web_app.reachability(known.silence_max))).collect()
    }

    pub(crate) fn silence_max(&self) -> Duration {
        self.known_apps().silence_max
    }

    /// Returns a hash of the address and the root certificate of the web app of this node's own unit.
    pub(crate) fn own_web_app_fingerprint(&self, node: u64) -> Option<u64> {
        let known = self.known_apps();
        Some(known.web_apps.get(&known.own_address(node)?)?.report.as_ref()?.page_mark)
    }

    /// Returns the state of each web app, by address.
    pub(crate) fn states(&self) -> Vec<(String, WebAppState)> {
        self.known_apps().states()
    }

    /// The address of the web app of this node's own unit.
    pub(crate) fn own_address(&self, node: u64) -> Option<String> {
        self.known_apps().own_address(node)
    }

    /// The addresses of the web apps that are down.
    pub(crate) fn silent_addresses(&self) -> Vec<String> {
        let known = self.known_apps();
        known.addresses_where(|web_app| web_app.silence > known.silence_max)
    }

    /// Returns when each web app that is running has called again, and has had time to act on the answer.
    pub(crate) async fn wait_for_web_app_calls(&self) {
        let (before, running) = {
            let known = self.known_apps();
            (known.calls, known.states())
        };
        for (address, _) in running.iter().filter(|(_, state)| *state == WebAppState::Calling) {
            while self.known_apps().web_apps.get(address).is_some_and(|web_app| web_app.last_call <= before) {
                sleep(TICK).await;
            }
        }
        sleep(CALLS_WITHIN).await;
    }

    /// Forgets the web apps that do not call, and returns their addresses.
    pub(crate) async fn forget_silent(&self) -> anyhow::Result<Vec<String>> {
        let before = self.known_apps().calls;
        sleep(CALLS_WITHIN).await;
        let retired = self.known_apps().forget_silent(before);
        self.save().await?;
        retired.iter().for_each(|address| info!(address, "an operator retired a page"));
        Ok(retired)
    }

    pub(crate) async fn run(&self) {
        loop {
            sleep(TICK).await;
            self.known_apps().tick();
            metrics::gauge!(PAGES_SILENT)
                .set(f64::from(u32::try_from(self.silent_addresses().len()).unwrap_or(u32::MAX)));
            // Other tasks report a failing disk, and the next tick tries again.
            let _ = self.save().await;
        }
    }

    async fn save(&self) -> anyhow::Result<()> {
        let this = self.clone();
        let write = move || {
            let mut saved = this.saved.lock().unwrap_or_else(PoisonError::into_inner);
            let text = this.known_apps().to_file_text();
            if text != *saved {
                write_durably(&this.file, text.as_bytes())?;
                *saved = text;
            }
            anyhow::Ok(())
        };
        work::blocking(write).await?
    }

    fn known_apps(&self) -> MutexGuard<'_, KnownWebApps> {
        self.known.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

struct KnownWebApps {
    /// The web apps, keyed by address.
    web_apps: BTreeMap<String, WebApp>,
    /// Numbers the calls of all web apps since the node started.
    calls: u64,
    silence_max: Duration,
}

#[derive(Default)]
struct WebApp {
    identity: String,
    silence: Duration,
    /// The number of the call that made the web app known; 0 if the file did.
    first_call: u64,
    /// The number of the last call, or 0 before the first.
    last_call: u64,
    report: Option<ReportAddressRequest>,
    /// How long the web app has called without a report.
    unreported: Duration,
    would_not_start: bool,
}

impl WebApp {
    fn reachability(&self, silence_max: Duration) -> Reachability {
        let report = match &self.report {
            _ if self.silence > silence_max => return Reachability::Silent(self.silence),
            _ if self.last_call == 0 => return Reachability::Awaited,
            _ if self.silence >= LATE_AFTER => return Reachability::Late(self.silence),
            _ if self.unreported > REPORTS_WITHIN => return Reachability::Unchecked,
            None => return Reachability::Awaited,
            Some(report) => report,
        };
        let address = &report.page_address;
        let age = Duration::from_millis(report.age_ms) + self.unreported;
        let local = Some(report.local_address.as_str()).filter(|local| is_address(local)).unwrap_or("?");
        match report.finding() {
            Finding::LeadsHere if age.as_millis() <= Claim::Reached.fresh_ms().into() => Reachability::Confirmed(age),
            Finding::LeadsHere | Finding::Unspecified => Reachability::Unchecked,
            Finding::Moved => Reachability::LostAddress(PAGE_MOVED.with([address, &local])),
            Finding::Blocked => Reachability::LostAddress(PAGE_BLOCKED.with([address])),
            Finding::NoSuchName => Reachability::LostAddress(PAGE_NAME_FAILS.with([address])),
            Finding::BadCertificate => Reachability::LostAddress(PAGE_CERTIFICATE.with([address])),
        }
    }
}

impl KnownWebApps {
    fn parse(text: &str, silence_max: Duration) -> Self {
        let lines = text.lines().filter_map(|line| line.split_once(' ')).filter(|(address, _)| is_address(address));
        let web_apps = lines.take(WEB_APPS_MAX).map(|(address, identity)| {
            (address.to_owned(), WebApp { identity: identity.to_owned(), ..WebApp::default() })
        });
        Self { web_apps: web_apps.collect(), calls: 0, silence_max }
    }

    fn to_file_text(&self) -> String {
        self.web_apps.iter().map(|(address, web_app)| format!("{address} {}\n", web_app.identity)).collect()
    }

    fn record_call(&mut self, address: &str, identity: &str) {
        if is_address(address) && (self.web_apps.len() < WEB_APPS_MAX || self.web_apps.contains_key(address)) {
            self.calls += 1;
            let new = WebApp { first_call: self.calls, ..WebApp::default() };
            let web_app = self.web_apps.entry(address.to_owned()).or_insert(new);
            if web_app.silence >= LATE_AFTER {
                (web_app.report, web_app.unreported) = (None, Duration::ZERO);
            }
            (web_app.identity, web_app.silence, web_app.last_call) = (identity.to_owned(), Duration::ZERO, self.calls);
        }
    }

    fn tick(&mut self) {
        for web_app in self.web_apps.values_mut() {
            web_app.silence += TICK;
            web_app.unreported += TICK;
        }
        // A web app whose certificate appeared at a new address after its last call has only moved.
        let has_moved = |old: &WebApp| {
            old.silence >= CALLS_WITHIN
                && self.web_apps.values().any(|new| new.identity == old.identity && new.first_call > old.last_call)
        };
        for address in self.addresses_where(has_moved) {
            self.web_apps.remove(&address);
        }
    }

    fn addresses_where(&self, is_wanted: impl Fn(&WebApp) -> bool) -> Vec<String> {
        self.web_apps.iter().filter(|(_, web_app)| is_wanted(web_app)).map(|(address, _)| address.clone()).collect()
    }

    fn states(&self) -> Vec<(String, WebAppState)> {
        let state = |web_app: &WebApp| match web_app.last_call {
            _ if web_app.silence > self.silence_max => WebAppState::Silent(web_app.silence),
            0 => WebAppState::Awaited,
            _ => WebAppState::Calling,
        };
        self.web_apps.iter().map(|(address, web_app)| (address.clone(), state(web_app))).collect()
    }

    /// Prefers the web app that was installed with the node, and its newest address.
    fn own_address(&self, node: u64) -> Option<String> {
        // A web app without `--host` calls itself `localhost`, which leads nobody else to it.
        let named = self.web_apps.iter().filter(|(address, _)| !address.starts_with("localhost:"));
        let best = named.max_by_key(|(_, web_app)| (is_web_app_of_node(&web_app.identity, node), web_app.first_call));
        best.map(|(address, _)| address.clone())
    }

    /// Removes the web apps that made no call after the one with this number.
    fn forget_silent(&mut self, call: u64) -> Vec<String> {
        self.web_apps.extract_if(.., |_, web_app| web_app.last_call <= call).map(|(address, _)| address).collect()
    }
}

/// Whether `identity` is that of the web app that was installed with `node`.
pub(crate) fn is_web_app_of_node(identity: &str, node: u64) -> bool {
    identity.ends_with(&format!("/node-{node}"))
}

/// Validates an address, because it is shown in terminals and e-mails.
fn is_address(text: &str) -> bool {
    (1..=ADDRESS_BYTES_MAX).contains(&text.len())
        && text.bytes().all(|byte| byte.is_ascii_alphanumeric() || b".-_:[]".contains(&byte))
}

#[cfg(test)]
mod tests {
    use super::*;

    const SILENCE_LIMIT: Duration = Duration::from_secs(30);

    /// The states after some seconds in which these web apps call.
    fn states_after(known: &mut KnownWebApps, seconds: u32, calling: &[(&str, &str)]) -> Vec<WebAppState> {
        for _ in 0..seconds {
            calling.iter().for_each(|(address, identity)| known.record_call(address, identity));
            known.tick();
        }
        known.states().into_iter().map(|(_, state)| state).collect()
    }

    #[test]
    fn only_a_web_app_that_once_called_is_reported_silent_even_after_restart() {
        let mut apps = KnownWebApps::parse("", SILENCE_LIMIT);
        assert_eq!(states_after(&mut apps, 99, &[("", "web"), ("a\nb", "web")]), []);
        states_after(&mut apps, 1, &[("a:7443", "web")]);
        assert_eq!(states_after(&mut apps, 29, &[]), [WebAppState::Calling], "a restart of the page");
        let mut apps = KnownWebApps::parse(&apps.to_file_text(), SILENCE_LIMIT);
        assert_eq!(states_after(&mut apps, 30, &[]), [WebAppState::Awaited]);
        assert_eq!(states_after(&mut apps, 1, &[]), [WebAppState::Silent(SILENCE_LIMIT + TICK)]);
        assert_eq!(states_after(&mut apps, 1, &[("a:7443", "another certificate")]), [WebAppState::Calling]);
    }

    #[test]
    fn own_address_is_the_newest_of_the_web_app_installed_with_the_node() {
        let mut apps = KnownWebApps::parse("localhost:7443 web/other\n", SILENCE_LIMIT);
        assert_eq!(apps.own_address(1), None);
        states_after(
            &mut apps,
            1,
            &[("old:7443", "web/node-1"), ("new:7443", "web/node-1"), ("guest:7443", "web/guest")],
        );
        assert_eq!(apps.own_address(1).as_deref(), Some("new:7443"));
    }

    #[test]
    fn moved_web_app_replaces_its_address_but_a_second_web_app_does_not() {
        let mut apps = KnownWebApps::parse("old:7443 web\n", SILENCE_LIMIT);
        assert_eq!(states_after(&mut apps, 99, &[("a:7443", "web"), ("b:7443", "web")]), [WebAppState::Calling; 2]);
        assert!(matches!(
            states_after(&mut apps, 99, &[("b:7443", "web")])[..],
            [WebAppState::Silent(_), WebAppState::Calling]
        ));
        let before = apps.calls;
        apps.record_call("b:7443", "web");
        assert_eq!(apps.forget_silent(before), ["a:7443"]);
        assert_eq!(apps.to_file_text(), "b:7443 web\n");
    }
}
