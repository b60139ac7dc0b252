//! How much memory the node may use, and how much of that is free (docs/performance.md). The server's RAM limits it, and so does
//! each control group above the process, such as a container or a systemd service with `MemoryMax` or `MemoryHigh`.

use crate::procfs::read_proc;
use plantao_net::system::work::is_blocking_work_inline;
use procfs_core::{FromRead as _, Meminfo, ProcessCGroup, ProcessCGroups};
use std::path::Path;
use std::sync::{LazyLock, Mutex, PoisonError};
use std::time::{Duration, Instant};

/// The memory that Linux leaves on a server with 1 GB. At or above this limit, caches and queues have their full sizes.
const FULL_CACHES_MEMORY_BYTES: u64 = 896 << 20;
/// The memory that Linux leaves on a server with 512 MB, the least that is tested. Below it, no cache or queue shrinks further.
const LIMIT_BYTES_MIN: u64 = FULL_CACHES_MEMORY_BYTES / 2;
/// With less free memory, bulk work slows down. An import adds less than this before the other nodes learn of the shortage.
const FREE_BYTES_MIN: u64 = 96 << 20;
const POLL_INTERVAL: Duration = Duration::from_millis(500);

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
struct MemoryBudget {
    limit_bytes: u64,
    /// Cached files count as free, because Linux drops them before it kills a process.
    free_bytes: u64,
}

/// Scales the size of a cache or a queue to the memory limit, between half of `full` and `full`.
pub fn scale_to_memory_limit(full: u64) -> u64 {
    static LIMIT_BYTES: LazyLock<u64> = LazyLock::new(|| read_memory_budget().map_or(u64::MAX, |it| it.limit_bytes));
    if is_blocking_work_inline() {
        return full;
    }
    full * (*LIMIT_BYTES).clamp(LIMIT_BYTES_MIN, FULL_CACHES_MEMORY_BYTES) / FULL_CACHES_MEMORY_BYTES
}

/// Returns the memory limit in MiB if it is so low that Linux may kill the node. Always `None` in a simulation.
pub fn too_low_memory_limit_mib() -> Option<u64> {
    let limit_bytes = read_memory_budget().filter(|_| !is_blocking_work_inline())?.limit_bytes;
    (limit_bytes < LIMIT_BYTES_MIN).then_some(limit_bytes >> 20)
}

/// Returns the free share of the memory limit, or `None` if the system does not report it.
pub fn free_memory_percent() -> Option<u64> {
    let MemoryBudget { limit_bytes, free_bytes } = read_memory_budget()?;
    free_bytes.saturating_mul(100).checked_div(limit_bytes)
}

/// Whether memory is so short that bulk work must slow down. Always false in a simulation.
pub fn is_memory_low() -> bool {
    static LATEST: Mutex<Option<(Instant, bool)>> = Mutex::new(None);
    if is_blocking_work_inline() {
        return false;
    }
    let mut latest = LATEST.lock().unwrap_or_else(PoisonError::into_inner);
    latest.take_if(|(at, _)| at.elapsed() >= POLL_INTERVAL);
    let measure = || (Instant::now(), read_memory_budget().is_some_and(|memory| memory.free_bytes < FREE_BYTES_MIN));
    let (_, is_low) = *latest.get_or_insert_with(measure);
    is_low
}

type ReadFile<'a> = &'a dyn Fn(&str) -> Option<String>;

fn read_memory_budget() -> Option<MemoryBudget> {
    let system = Meminfo::from_file("/proc/meminfo").ok();
    let system = system.and_then(|it| Some(MemoryBudget { limit_bytes: it.mem_total, free_bytes: it.mem_available? }));
    lowest_limit(system, ProcessCGroups::from_file("/proc/self/cgroup").ok(), &read_proc)
}

fn lowest_limit(
    system: Option<MemoryBudget>,
    groups: Option<ProcessCGroups>,
    file: ReadFile<'_>,
) -> Option<MemoryBudget> {
    let limits = groups.into_iter().flatten().flat_map(|group| cgroup_limits(file, &group));
    limits.chain(system).reduce(|one, other| MemoryBudget {
        limit_bytes: one.limit_bytes.min(other.limit_bytes),
        free_bytes: one.free_bytes.min(other.free_bytes),
    })
}

/// Returns the limits of a cgroup and of its ancestors, for cgroup v1 or v2.
fn cgroup_limits(file: ReadFile<'_>, group: &ProcessCGroup) -> Vec<MemoryBudget> {
    let (root, limits, used): (_, &[&str], _) = match &group.controllers[..] {
        [] => ("/sys/fs/cgroup", &["memory.max", "memory.high"], "anon "),
        [only] if only == "memory" => ("/sys/fs/cgroup/memory", &["memory.limit_in_bytes"], "total_rss "),
        _ => return Vec::new(),
    };
    let of_group = |group: &Path| {
        let text = |name: &str| file(&format!("{root}{}", group.join(name).display()));
        let limit_bytes: u64 = limits.iter().filter_map(|limit| text(limit)?.trim().parse().ok()).min()?;
        Some(MemoryBudget {
            limit_bytes,
            free_bytes: limit_bytes.saturating_sub(stat_field(&text("memory.stat")?, used)?),
        })
    };
    Path::new(&group.pathname).ancestors().filter_map(of_group).collect()
}

fn stat_field(text: &str, name: &str) -> Option<u64> {
    text.lines().find_map(|line| line.strip_prefix(name))?.split_whitespace().next()?.parse().ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn budget_with(files: &[(&str, &str)]) -> Option<[u64; 2]> {
        let file = |path: &str| files.iter().find(|(name, _)| *name == path).map(|(_, text)| (*text).to_owned());
        let groups = ProcessCGroups::from_read(file("/proc/self/cgroup").unwrap_or_default().as_bytes()).ok();
        let system = MemoryBudget { limit_bytes: 4_096, free_bytes: 2_048 };
        lowest_limit(Some(system), groups, &file).map(|memory| [memory.limit_bytes, memory.free_bytes])
    }

    #[test]
    fn the_lowest_limit_of_the_server_and_its_cgroups_applies() {
        assert!(
            read_memory_budget()
                .is_some_and(|own| own.limit_bytes >= LIMIT_BYTES_MIN && own.free_bytes <= own.limit_bytes)
        );
        assert_eq!(budget_with(&[("/proc/self/cgroup", "::")]), Some([4_096, 2_048]));
        let service = [
            ("/proc/self/cgroup", "0::/system.slice/plantaod.service\n"),
            ("/sys/fs/cgroup/system.slice/plantaod.service/memory.max", "max\n"),
            ("/sys/fs/cgroup/system.slice/memory.max", "3000\n"),
            ("/sys/fs/cgroup/system.slice/memory.stat", "anon_thp 9\nanon 100\nfile 2900\n"),
        ];
        assert_eq!(budget_with(&service), Some([3_000, 2_048]));
        let high = [("/sys/fs/cgroup/system.slice/memory.high", "2000\n")];
        assert_eq!(budget_with(&[&service[..], &high].concat()), Some([2_000, 1_900]));
        // A container sees its own cgroup at the root, whatever its name is.
        let container = [
            ("/proc/self/cgroup", "5:pids:/\n4:memory:/docker/a1\n"),
            ("/sys/fs/cgroup/memory/memory.limit_in_bytes", "1000\n"),
            ("/sys/fs/cgroup/memory/memory.stat", "rss 1\ntotal_rss 900\n"),
        ];
        assert_eq!(budget_with(&container), Some([1_000, 100]));
    }
}
