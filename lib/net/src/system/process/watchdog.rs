//! Tells systemd that this process still runs its tasks, so that systemd restarts a frozen one.
//!
//! The watchdog tests nothing else. A restart does not cure a lost majority, a long start, a locked server or a hung disk, and
//! after it a node with a hung disk could no longer pass requests on.

use procfs_core::FromRead as _;
use procfs_core::process::Stat;
use sd_notify::NotifyState;
use std::sync::mpsc;
use std::time::Duration;
use tokio::runtime::Handle;

/// Several signs of life fit into one period, so a single late one restarts nothing.
const PINGS_PER_PERIOD: u32 = 8;

/// Starts the thread that sends the signs of life, if the unit sets `WatchdogSec`. Call it inside the runtime.
pub fn start() {
    let (Some(period), runtime) = (sd_notify::watchdog_enabled(), Handle::current()) else { return };
    std::thread::spawn(move || {
        loop {
            if is_runtime_responsive(&runtime, period / PINGS_PER_PERIOD) || waits_for_a_disk() {
                // Only systemd could be told about this error, and it notices the silence.
                let _ = sd_notify::notify(&[NotifyState::Watchdog]);
            }
            std::thread::sleep(period / PINGS_PER_PERIOD);
        }
    });
}

fn is_runtime_responsive(runtime: &Handle, time_max: Duration) -> bool {
    let (ran, has_run) = mpsc::channel();
    runtime.spawn(async move { ran.send(()) });
    has_run.recv_timeout(time_max).is_ok()
}

/// A hung disk can block every worker of the runtime, and each then sleeps uninterruptibly.
fn waits_for_a_disk() -> bool {
    let mut threads = std::fs::read_dir("/proc/self/task").into_iter().flatten().flatten();
    threads.any(|thread| Stat::from_file(thread.path().join("stat")).is_ok_and(|stat| stat.state == 'D'))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn blocked_runtime_does_not_ping_the_watchdog() {
        let runtime = tokio::runtime::Builder::new_multi_thread().worker_threads(1).build().expect("a runtime");
        assert!(is_runtime_responsive(runtime.handle(), Duration::from_secs(60)));
        let (unblock, blocked) = mpsc::channel::<()>();
        runtime.spawn(async move { blocked.recv() });
        assert!(!is_runtime_responsive(runtime.handle(), Duration::from_millis(50)));
        drop(unblock);
        assert!(is_runtime_responsive(runtime.handle(), Duration::from_secs(60)));
    }
}
