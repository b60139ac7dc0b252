//! Resolves host names separately from connection attempts, and remembers the last working address of each name.
//!
//! ```text
//! addresses(name) ─► a lookup on a thread of its own ─► in time: its answer, then the last good address
//!                                                      late:    what is known; the answer serves the next attempt
//! ```
//! A dead first name server makes every lookup take five seconds, which is longer than any attempt to connect may take.
//! The table belongs to the process, as the resolver's settings do.

use std::collections::BTreeMap;
use std::io;
use std::net::{SocketAddr, ToSocketAddrs as _};
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};
use tokio::sync::watch;
use tokio::time::timeout;

/// How long an attempt waits for a lookup if it has an address to try already.
const KNOWN_WAIT: Duration = Duration::from_millis(200);
/// The C library gives up on three name servers after this time.
const LOOKUP_TIME_MAX: Duration = Duration::from_secs(30);
/// The cache size, far above the number of members of any cluster. Further names evict other entries.
const NAMES_MAX: usize = 256;
const ADDRESSES_MAX: usize = 16;

static DNS_CACHE: Mutex<BTreeMap<String, DnsEntry>> = Mutex::new(BTreeMap::new());

/// The result of the last DNS lookup of a name.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum LookupStatus {
    /// The lookup returned an address after this time.
    Answered(Duration),
    /// The lookup returned no address.
    Failed,
    /// The lookup has been waiting for this long.
    Waiting(Duration),
}

#[derive(Default)]
struct DnsEntry {
    /// The addresses from the last successful lookup.
    found: Vec<SocketAddr>,
    /// The last address that accepted a connection.
    last_working: Option<SocketAddr>,
    last: Option<LookupStatus>,
    /// The start time of the running lookup, and a channel that closes when the lookup ends.
    running_lookup: Option<(Instant, watch::Receiver<()>)>,
}

type ResolveFn = fn(&str) -> io::Result<Vec<SocketAddr>>;

/// The addresses to try for `host:port`, the best first. Empty if none is known and the lookup fails.
pub(super) async fn addresses(address: &str) -> Vec<SocketAddr> {
    match address.parse() {
        Ok(literal) => vec![literal],
        Err(_) => addresses_with_resolver(address, system_resolver).await,
    }
}

/// Waits until `host:port` has an address to try, so that this time does not count against the time to connect.
pub(super) async fn wait_until_resolved(address: &str) {
    if address.parse::<SocketAddr>().is_err() && known_addresses(address).is_empty() {
        addresses_with_resolver(address, system_resolver).await;
    }
}

/// Looks `host:port` up anew, for a diagnosis. `None` for an IP address.
pub async fn measure_lookup(address: &str, time_max: Duration) -> Option<LookupStatus> {
    address.parse::<SocketAddr>().err()?;
    let _ = timeout(time_max, start_lookup(address, system_resolver).changed()).await;
    let names = lock_dns_cache();
    let name = names.get(address)?;
    name.running_lookup.as_ref().map(|(began, _)| LookupStatus::Waiting(began.elapsed())).or(name.last)
}

/// Whether the last lookup of `host:port` gave no address.
pub fn has_lookup_failed(address: &str) -> bool {
    lock_dns_cache().get(address).is_some_and(|name| name.last == Some(LookupStatus::Failed))
}

/// Returns the last working address of each name, so that a program can save them across a restart.
pub fn working_addresses() -> BTreeMap<String, SocketAddr> {
    lock_dns_cache().iter().filter_map(|(address, name)| Some((address.clone(), name.last_working?))).collect()
}

/// Records that `last_working` has accepted a connection for `host:port`, now or before a restart.
pub fn record_working_address(address: &str, last_working: SocketAddr) {
    if address.parse::<SocketAddr>().is_err() {
        entry(&mut lock_dns_cache(), address).last_working = Some(last_working);
    }
}

async fn addresses_with_resolver(address: &str, resolve: ResolveFn) -> Vec<SocketAddr> {
    let wait = if known_addresses(address).is_empty() { LOOKUP_TIME_MAX } else { KNOWN_WAIT };
    let _ = timeout(wait, start_lookup(address, resolve).changed()).await;
    known_addresses(address)
}

fn known_addresses(address: &str) -> Vec<SocketAddr> {
    let names = lock_dns_cache();
    let Some(DnsEntry { found, last_working, .. }) = names.get(address) else { return Vec::new() };
    found.iter().copied().chain(last_working.filter(|last_working| !found.contains(last_working))).collect()
}

/// Starts a lookup unless one is running. It uses a plain thread, because a Tokio runtime would wait for it at shutdown.
fn start_lookup(address: &str, resolve: ResolveFn) -> watch::Receiver<()> {
    let mut table = lock_dns_cache();
    let name = entry(&mut table, address);
    if let Some((_, ended)) = &name.running_lookup {
        return ended.clone();
    }
    let (running, ended) = watch::channel(());
    let began = Instant::now();
    let asked = address.to_owned();
    let lookup = move || {
        let mut addresses = resolve(&asked).unwrap_or_default();
        addresses.truncate(ADDRESSES_MAX);
        if let Some(name) = lock_dns_cache().get_mut(&asked) {
            name.running_lookup = None;
            name.last =
                Some(if addresses.is_empty() { LookupStatus::Failed } else { LookupStatus::Answered(began.elapsed()) });
            if !addresses.is_empty() {
                name.found = addresses;
            }
        }
        drop(running);
    };
    if std::thread::Builder::new().name("lookup".to_owned()).spawn(lookup).is_ok() {
        name.running_lookup = Some((began, ended.clone()));
    }
    ended
}

fn system_resolver(address: &str) -> io::Result<Vec<SocketAddr>> {
    address.to_socket_addrs().map(Iterator::collect)
}

fn entry<'a>(names: &'a mut BTreeMap<String, DnsEntry>, address: &str) -> &'a mut DnsEntry {
    if names.len() >= NAMES_MAX && !names.contains_key(address) {
        names.pop_first();
    }
    names.entry(address.to_owned()).or_default()
}

fn lock_dns_cache() -> MutexGuard<'static, BTreeMap<String, DnsEntry>> {
    DNS_CACHE.lock().unwrap_or_else(PoisonError::into_inner)
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::sync::Barrier;

    fn test_address(last: u8) -> SocketAddr {
        SocketAddr::from(([127, 0, 0, last], 7402))
    }

    #[tokio::test]
    async fn slow_lookup_serves_the_next_attempt_and_last_good_address_is_used_meanwhile() {
        static ANSWER: Barrier = Barrier::new(2);
        let slow: ResolveFn = |_| {
            ANSWER.wait();
            Ok(vec![test_address(2)])
        };
        let name = "late.example:7402";
        record_working_address(name, test_address(1));
        assert_eq!(addresses_with_resolver(name, slow).await, [test_address(1)]);
        let mut ended = start_lookup(name, slow);
        ANSWER.wait();
        let _ = ended.changed().await;
        assert_eq!(known_addresses(name), [test_address(2), test_address(1)]);
    }

    #[tokio::test]
    async fn failed_dns_lookup_keeps_the_known_addresses() {
        let (name, failing): (_, ResolveFn) = ("failing.example:7402", |_| Err(io::ErrorKind::NotFound.into()));
        assert_eq!(addresses_with_resolver(name, failing).await, []);
        assert!(has_lookup_failed(name));
        assert_eq!(addresses_with_resolver(name, |_| Ok(vec![test_address(3)])).await, [test_address(3)]);
        let _ = start_lookup(name, failing).changed().await;
        assert_eq!((known_addresses(name), has_lookup_failed(name)), (vec![test_address(3)], true));
    }
}
