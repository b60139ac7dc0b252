//! Watches the web pages that use this node as their own.
//!
//! A page asks its node for the condition several times a second. The calls stop when the page stops, and also when either
//! side refuses the other's certificate. The file `pages` remembers each page that ever called, so a page that does not come
//! back after a power cut is missed too. A node that never had a page expects none.

use plantao_node_base::work;
use plantao_node_data::metrics::PAGES_SILENT;
use plantao_node_store::storage::fs::{read_bounded, write_durably};
use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;
use tokio::time::sleep;
use tracing::info;

/// Silence is counted in ticks, so that a node that was frozen does not blame its page.
const TICK: Duration = Duration::from_secs(1);
/// A running page calls within this time, even while it waits for other units.
const CALLS_WITHIN: Duration = Duration::from_secs(2);
/// Its own page, and those of units that have no node.
const PAGES_MAX: usize = 64;
const ADDRESS_BYTES_MAX: usize = 260;
const FILE_BYTES_MAX: u64 = 64 << 10;

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum PageState {
    Calling,
    /// The page has not called since the node started, and still has time.
    Awaited,
    Silent(Duration),
}

/// The pages of one node. Cheap to clone.
#[derive(Clone)]
pub struct Pages {
    known: Arc<Mutex<Known>>,
    /// What the file holds. The lock orders the writes.
    saved: Arc<Mutex<String>>,
    file: PathBuf,
}

impl Pages {
    pub fn load(file: PathBuf, silence_max: Duration) -> Self {
        let saved = String::from_utf8_lossy(&read_bounded(&file, FILE_BYTES_MAX).unwrap_or_default()).into_owned();
        Self {
            known: Arc::new(Mutex::new(Known::parse(&saved, silence_max))),
            saved: Arc::new(Mutex::new(saved)),
            file,
        }
    }

    /// Notes a call of the page at `address`, which showed a certificate for `identity`.
    pub(crate) fn heard(&self, address: &str, identity: &str) {
        self.known().heard(address, identity);
    }

    /// Each page by its address.
    pub(crate) fn states(&self) -> Vec<(String, PageState)> {
        self.known().states()
    }

    /// The address of the page of this node's own unit.
    pub(crate) fn own_address(&self, node: u64) -> Option<String> {
        self.known().own_address(node)
    }

    /// The addresses of the pages that are down.
    pub(crate) fn silent(&self) -> Vec<String> {
        let silent = self.states().into_iter().filter(|(_, state)| matches!(state, PageState::Silent(_)));
        silent.map(|(address, _)| address).collect()
    }

    /// Forgets the pages that do not call, and returns their addresses.
    pub(crate) async fn retire(&self) -> anyhow::Result<Vec<String>> {
        let before = self.known().calls;
        sleep(CALLS_WITHIN).await;
        let retired = self.known().retire(before);
        self.save().await?;
        retired.iter().for_each(|address| info!(address, "an operator retired a page"));
        Ok(retired)
    }

    pub(crate) async fn run(&self) {
        loop {
            sleep(TICK).await;
            self.known().tick();
            metrics::gauge!(PAGES_SILENT).set(f64::from(u32::try_from(self.silent().len()).unwrap_or(u32::MAX)));
            // Other tasks report a failing disk, and the next tick tries again.
            let _ = self.save().await;
        }
    }

    async fn save(&self) -> anyhow::Result<()> {
        let this = self.clone();
        let write = move || {
            let mut saved = this.saved.lock().unwrap_or_else(PoisonError::into_inner);
            let text = this.known().text();
            if text != *saved {
                write_durably(&this.file, text.as_bytes())?;
                *saved = text;
            }
            anyhow::Ok(())
        };
        work::blocking(write).await?
    }

    fn known(&self) -> MutexGuard<'_, Known> {
        self.known.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

struct Known {
    /// By address.
    pages: BTreeMap<String, Page>,
    /// Numbers the calls of all pages since the node started.
    calls: u64,
    silence_max: Duration,
}

#[derive(Default)]
struct Page {
    identity: String,
    silence: Duration,
    /// The number of the call that made it known; 0 if the file did.
    first_call: u64,
    /// 0 until it calls.
    last_call: u64,
}

impl Known {
    fn parse(text: &str, silence_max: Duration) -> Self {
        let lines = text.lines().filter_map(|line| line.split_once(' ')).filter(|(address, _)| is_address(address));
        let pages = lines
            .take(PAGES_MAX)
            .map(|(address, identity)| (address.to_owned(), Page { identity: identity.to_owned(), ..Page::default() }));
        Self { pages: pages.collect(), calls: 0, silence_max }
    }

    fn text(&self) -> String {
        self.pages.iter().map(|(address, page)| format!("{address} {}\n", page.identity)).collect()
    }

    fn heard(&mut self, address: &str, identity: &str) {
        if is_address(address) && (self.pages.len() < PAGES_MAX || self.pages.contains_key(address)) {
            self.calls += 1;
            let first_call = self.pages.get(address).map_or(self.calls, |page| page.first_call);
            let page =
                Page { identity: identity.to_owned(), silence: Duration::ZERO, first_call, last_call: self.calls };
            self.pages.insert(address.to_owned(), page);
        }
    }

    fn tick(&mut self) {
        self.pages.values_mut().for_each(|page| page.silence += TICK);
        // A page whose certificate appeared at a new address after its last call has only moved.
        let has_moved = |old: &Page| {
            old.silence >= CALLS_WITHIN
                && self.pages.values().any(|new| new.identity == old.identity && new.first_call > old.last_call)
        };
        let moved: BTreeSet<String> =
            self.pages.iter().filter(|(_, page)| has_moved(page)).map(|(address, _)| address.clone()).collect();
        self.pages.retain(|address, _| !moved.contains(address));
    }

    fn states(&self) -> Vec<(String, PageState)> {
        let state = |page: &Page| match page.last_call {
            _ if page.silence > self.silence_max => PageState::Silent(page.silence),
            0 => PageState::Awaited,
            _ => PageState::Calling,
        };
        self.pages.iter().map(|(address, page)| (address.clone(), state(page))).collect()
    }

    /// Prefers the page that was installed with the node, and its newest address.
    fn own_address(&self, node: u64) -> Option<String> {
        let installed = format!("/node-{node}");
        // A page without `--host` calls itself `localhost`, which leads nobody else to it.
        let named = self.pages.iter().filter(|(address, _)| !address.starts_with("localhost:"));
        let best = named.max_by_key(|(_, page)| (page.identity.ends_with(&installed), page.first_call));
        best.map(|(address, _)| address.clone())
    }

    /// Removes the pages that made no call after the one with this number.
    fn retire(&mut self, call: u64) -> Vec<String> {
        let (calling, retired): (BTreeMap<_, _>, BTreeMap<_, _>) =
            std::mem::take(&mut self.pages).into_iter().partition(|(_, page)| page.last_call > call);
        self.pages = calling;
        retired.into_keys().collect()
    }
}

/// The address reaches terminals and e-mails.
fn is_address(text: &str) -> bool {
    (1..=ADDRESS_BYTES_MAX).contains(&text.len())
        && text.bytes().all(|byte| byte.is_ascii_alphanumeric() || b".-_:[]".contains(&byte))
}

#[cfg(test)]
mod tests {
    use super::*;

    const LIMIT: Duration = Duration::from_secs(30);

    /// The states after some seconds in which these pages call.
    fn after(known: &mut Known, seconds: u32, calling: &[(&str, &str)]) -> Vec<PageState> {
        for _ in 0..seconds {
            calling.iter().for_each(|(address, identity)| known.heard(address, identity));
            known.tick();
        }
        known.states().into_iter().map(|(_, state)| state).collect()
    }

    #[test]
    fn only_a_page_that_once_called_is_missed_also_after_a_restart() {
        let mut known = Known::parse("", LIMIT);
        assert_eq!(after(&mut known, 99, &[("", "web"), ("a\nb", "web")]), []);
        after(&mut known, 1, &[("a:7443", "web")]);
        assert_eq!(after(&mut known, 29, &[]), [PageState::Calling], "a restart of the page");
        let mut known = Known::parse(&known.text(), LIMIT);
        assert_eq!(after(&mut known, 30, &[]), [PageState::Awaited]);
        assert_eq!(after(&mut known, 1, &[]), [PageState::Silent(LIMIT + TICK)]);
        assert_eq!(after(&mut known, 1, &[("a:7443", "another certificate")]), [PageState::Calling]);
    }

    #[test]
    fn links_name_the_newest_address_of_the_page_that_came_with_the_node() {
        let mut known = Known::parse("localhost:7443 web/other\n", LIMIT);
        assert_eq!(known.own_address(1), None);
        after(&mut known, 1, &[("old:7443", "web/node-1"), ("new:7443", "web/node-1"), ("guest:7443", "web/guest")]);
        assert_eq!(known.own_address(1).as_deref(), Some("new:7443"));
    }

    #[test]
    fn a_page_may_move_but_a_second_page_does_not_hide_the_first() {
        let mut known = Known::parse("old:7443 web\n", LIMIT);
        assert_eq!(after(&mut known, 99, &[("a:7443", "web"), ("b:7443", "web")]), [PageState::Calling; 2]);
        assert!(matches!(after(&mut known, 99, &[("b:7443", "web")])[..], [PageState::Silent(_), PageState::Calling]));
        let before = known.calls;
        known.heard("b:7443", "web");
        assert_eq!(known.retire(before), ["a:7443"]);
        assert_eq!(known.text(), "b:7443 web\n");
    }
}
