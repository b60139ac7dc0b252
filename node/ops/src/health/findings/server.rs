//! Checks the server around the node: its disks, key files, root certificates, memory and name servers. The functions are pure.

use super::encryption::Encryption;
use super::host::VolumeKind;
use super::survey::{HostFacts, LatencyProbes, ServerFacts};
use crate::signals::finding::{Finding, kinds};
use plantao_net::transport::dns::LookupStatus;
use std::time::Duration;

/// Free disk space below the first percentage needs attention, and below the second needs action.
const SPACE_LOW_PERCENT: u64 = 15;
const SPACE_OUT_PERCENT: u64 = 5;
/// A disk with this much free space is never reported, whatever the percentage.
const SPACE_ENOUGH_BYTES: u64 = 50 << 30;
/// A synced write that takes longer makes every booking slow. A hard disk takes 10 ms, and an SSD 1 ms.
const SYNC_TIME_MAX: Duration = Duration::from_millis(50);
/// A slower DNS lookup is reported. Even a satellite link stays below this time.
const LOOKUP_TIME_MAX: Duration = Duration::from_secs(1);
const ROOT_DAYS_MIN: i64 = 90;
const MEMORY_PERCENT_MIN: u64 = 5;
/// This limit on open files suffices for the log, the rows and a few thousand connections.
const FILES_MIN: u64 = 4_096;
pub(super) const DAY_SECONDS: i64 = 86_400;

kinds! {
    SPACE_OK(percent, free): Passed => { check: "D02 ok" };
    SPACE_LOW(percent, free): Task(Soon) => { check: "D02 low", task: tasks::DISK_SPACE };
    SPACE_OUT(percent, free): Task(Today) => { check: "D02 out", task: tasks::DISK_SPACE };
    SPACE_UNKNOWN(why): Unknown => { check: "D02 unknown" };
    IMAGE_SPACE_OK(free, reserve): Passed => { check: "D03 ok" };
    IMAGE_SPACE_LOW(free, reserve): Task(Soon) => { check: "D03 low", task: tasks::DISK_SPACE };
    IMAGE_SPACE_OUT(free, reserve): Fault(Today) => {
        check: "D03 out", claim: Some(Saves), mail: Sent, task: tasks::DISK_SPACE,
    };
    IMAGE_SPACE_UNKNOWN(why): Unknown => { check: "D03 unknown" };
    MOUNT_OK(): Passed => { check: "D04 ok" };
    MOUNT_READ_ONLY(directory): Fault(Today) => {
        check: "D04 read-only", claim: Some(Saves), mail: Sent, task: tasks::BAD_DISK,
    };
    DISK_OK(): Passed => { check: "D05 ok" };
    DISK_MEMORY(system): Task(Today) => { check: "D05 memory", task: tasks::BAD_DISK };
    DISK_NETWORK(system): Task(Risk) => { check: "D05 network", task: tasks::BAD_DISK };
    DISK_UNKNOWN(why): Unknown => { check: "D05 unknown" };
    SYNC_OK(ms): Passed => { check: "D06 ok" };
    SYNC_SLOW(ms): Task(Risk) => { check: "D06 slow", task: tasks::BAD_DISK };
    SYNC_FAILED(why): Fault(Today) => {
        check: "D06 failed", claim: Some(Saves), is_symptom: true, task: tasks::BAD_DISK,
    };
    ROOTS_OK(count, days): Passed => { check: "D08 ok" };
    ROOTS_END(days): Task(Soon) => { check: "D08 end", task: tasks::RENEW_CERTIFICATES };
    ROOTS_OVER(): Fault(Today) => { check: "D08 over", claim: Some(Saves), mail: Sent, task: tasks::RENEW_CERTIFICATES };
    ROOTS_UNKNOWN(why): Unknown => { check: "D08 unknown" };
    // A clinic with its own CA may trust two roots permanently.
    SEVERAL_ROOTS(): Task(Soon) => { scope: Anyone, id: "roots", settle: Accept, task: tasks::RENEW_CERTIFICATES };
    KEYS_OK(count): Passed => { check: "D15 ok" };
    KEYS_LOCKED(): Passed => { check: "D15 locked" };
    KEYS_CLOSED(slot): Fault(Today) => {
        check: "D15 closed", claim: Some(Saves), mail: Sent, can_work: can_work::WITHOUT_SPARE, task: tasks::UNSAFE_KEYS,
    };
    KEYS_MISSING(slot): Fault(Today) => {
        check: "D15 missing", claim: Some(Saves), mail: Sent, can_work: can_work::WITHOUT_SPARE, task: tasks::UNSAFE_KEYS,
    };
    KEYS_EXPOSED(slot, mode): Task(Today) => { check: "D15 exposed", task: tasks::UNSAFE_KEYS };
    KEYS_WITH_DATA(slot): Task(Risk) => { check: "D15 with-data", task: tasks::UNSAFE_KEYS };
    OFF_SITE_KEY_WITH_DATA(slot): Limit => { check: "D15 with-data", task: tasks::OFF_SITE_DISK };
    MEMORY_OK(percent): Passed => { check: "D21 ok" };
    MEMORY_LOW(percent): Task(Soon) => { check: "D21 low" };
    MEMORY_SMALL(mebibytes): Task(Soon) => { check: "D21 small" };
    MEMORY_UNKNOWN(): Unknown => { check: "D21 unknown" };
    FILES_OK(count): Passed => { check: "D22 ok" };
    FILES_FEW(count): Task(Risk) => { check: "D22 few" };
    SECRETS_OK(): Passed => { check: "D23 ok" };
    SECRETS_SWAP(devices): Task(Risk) => { check: "D23 swap", task: tasks::UNSAFE_KEYS };
    SECRETS_DUMPS(): Task(Today) => { check: "D23 dumps", task: tasks::UNSAFE_KEYS };
    SECRETS_UNKNOWN(): Unknown => { check: "D23 unknown" };
    VOLUME_OK(by): Passed => { check: "D25 ok" };
    VOLUME_PLAIN(directory, device): Task(Risk) => { check: "D25 plain", task: tasks::PLAIN_DISK };
    VOLUME_LOCKED(directory, device): Limit => { check: "D25 locked", task: tasks::PLAIN_DISK };
    OFF_SITE_VOLUME_PLAIN(directory, device): Limit => { check: "D25 plain", task: tasks::OFF_SITE_DISK };
    VOLUME_UNKNOWN(directory, why): Unknown => { check: "D25 unknown" };
    NAMES_OK(count): Passed => { check: "D28 ok" };
    NAMES_SLOW(name): Task(Soon) => { check: "D28 slow", task: tasks::BAD_ADDRESSES };
    NAMES_FAIL(name): Task(Today) => { check: "D28 fail", task: tasks::BAD_ADDRESSES };
}

pub(super) fn check_server(facts: &ServerFacts, findings: &mut Vec<Finding>) {
    let server = &facts.server;
    findings.extend([
        check_data_disk_space(server),
        check_image_space(facts),
        check_mounts(server),
        check_disk(server),
        check_memory(server),
        check_open_files_limit(server),
    ]);
    check_roots(facts, findings);
    check_key_files(facts, findings);
    check_key_leaks(server, findings);
    check_encryption(facts, findings);
    if let Some(probes) = &facts.latency_probes {
        findings.extend(check_sync_latency(probes));
        check_dns(probes, findings);
    }
}

/// Formats bytes in decimal units, as disks are sold. The figure has no decimal mark, because both languages show it.
fn format_bytes(bytes: u64) -> String {
    format!("{:.0}", bytesize::ByteSize(bytes).display().si())
}

fn check_data_disk_space(server: &HostFacts) -> Finding {
    let (free, total) = match &server.data {
        Ok(volume) => (volume.available_bytes, volume.total_bytes),
        Err(why) => return SPACE_UNKNOWN.with([why]),
    };
    let percent = (u128::from(free) * 100 / u128::from(total.max(1))).try_into().unwrap_or(100);
    let kind = match percent {
        SPACE_LOW_PERCENT.. => SPACE_OK,
        _ if free >= SPACE_ENOUGH_BYTES => SPACE_OK,
        SPACE_OUT_PERCENT.. => SPACE_LOW,
        _ => SPACE_OUT,
    };
    kind.with([&percent, &format_bytes(free)])
}

fn check_image_space(facts: &ServerFacts) -> Finding {
    let (free, reserve) = match &facts.server.images {
        Ok(volume) => (volume.available_bytes, facts.image_reserve_bytes),
        Err(why) => return IMAGE_SPACE_UNKNOWN.with([why]),
    };
    let kind = match free {
        _ if free <= reserve => IMAGE_SPACE_OUT,
        _ if free / 2 <= reserve => IMAGE_SPACE_LOW,
        _ => IMAGE_SPACE_OK,
    };
    kind.with([&format_bytes(free), &format_bytes(reserve)])
}

fn check_mounts(server: &HostFacts) -> Finding {
    let volumes = [("data", &server.data), ("image", &server.images)];
    let read_only = volumes.iter().find(|(_, volume)| volume.as_ref().is_ok_and(|volume| volume.read_only));
    read_only.map_or_else(|| MOUNT_OK.finding(), |(directory, _)| MOUNT_READ_ONLY.with([directory]))
}

fn check_disk(server: &HostFacts) -> Finding {
    match server.data.as_ref().map(|volume| &volume.kind) {
        Ok(VolumeKind::Memory(system)) => DISK_MEMORY.with([system]),
        Ok(VolumeKind::Network(system)) => DISK_NETWORK.with([system]),
        Ok(VolumeKind::Disk) => DISK_OK.finding(),
        Err(why) => DISK_UNKNOWN.with([why]),
    }
}

fn check_sync_latency(probes: &LatencyProbes) -> Option<Finding> {
    Some(match probes.sync.as_ref()? {
        Ok(took) => {
            let kind = if *took > SYNC_TIME_MAX { SYNC_SLOW } else { SYNC_OK };
            kind.with([&format!("{:.1}", took.as_secs_f64() * 1_000.0)])
        }
        Err(why) => SYNC_FAILED.with([why]),
    })
}

fn check_dns(probes: &LatencyProbes, findings: &mut Vec<Finding>) {
    findings.push(NAMES_OK.with([&probes.lookups.len()]));
    findings.extend(probes.lookups.iter().filter_map(|(name, lookup)| match lookup {
        LookupStatus::Answered(took) if *took <= LOOKUP_TIME_MAX => None,
        LookupStatus::Answered(_) | LookupStatus::Waiting(_) => Some(NAMES_SLOW.with([name])),
        LookupStatus::Failed => Some(NAMES_FAIL.with([name])),
    }));
}

fn check_roots(facts: &ServerFacts, findings: &mut Vec<Finding>) {
    let roots = match &facts.server.roots {
        Ok(roots) => roots,
        Err(why) => return findings.push(ROOTS_UNKNOWN.with([why])),
    };
    findings.push(match roots.last_not_after.saturating_sub(facts.now_seconds).div_euclid(DAY_SECONDS) {
        ..0 => ROOTS_OVER.finding(),
        days @ 0..ROOT_DAYS_MIN => ROOTS_END.with([&days]),
        days => ROOTS_OK.with([&roots.count, &days]),
    });
    findings.extend((roots.count > 1).then(|| SEVERAL_ROOTS.finding()));
}

fn check_key_files(ServerFacts { server, is_unit, .. }: &ServerFacts, findings: &mut Vec<Finding>) {
    findings.push(if server.is_locked() { KEYS_LOCKED.finding() } else { KEYS_OK.with([&server.keys.len()]) });
    let with_data = if *is_unit { KEYS_WITH_DATA } else { OFF_SITE_KEY_WITH_DATA };
    // The off-site node reads no root key, whatever its settings say.
    for source in server.keys.iter().filter(|source| *is_unit || source.slot != "root") {
        let slot = &source.slot;
        findings.extend(match source.file {
            None if source.is_in_key_store => Some(KEYS_CLOSED.with([slot])),
            None => Some(KEYS_MISSING.with([slot])),
            Some(file) if file.mode & 0o077 != 0 => {
                Some(KEYS_EXPOSED.with([slot, &format!("{:03o}", file.mode & 0o777)]))
            }
            Some(file) => (file.is_on_data_volume && !source.is_in_key_store).then(|| with_data.with([slot])),
        });
    }
}

fn check_memory(server: &HostFacts) -> Finding {
    match (server.insufficient_memory_limit, server.memory_available) {
        (Some(mebibytes), _) => MEMORY_SMALL.with([&mebibytes]),
        (None, None) => MEMORY_UNKNOWN.finding(),
        (None, Some(percent)) if percent < MEMORY_PERCENT_MIN => MEMORY_LOW.with([&percent]),
        (None, Some(percent)) => MEMORY_OK.with([&percent]),
    }
}

fn check_open_files_limit(server: &HostFacts) -> Finding {
    match server.files_max {
        Some(count @ ..FILES_MIN) => FILES_FEW.with([&count]),
        Some(count) => FILES_OK.with([&count]),
        None => FILES_OK.with([&"∞"]),
    }
}

fn check_key_leaks(server: &HostFacts, findings: &mut Vec<Finding>) {
    findings.push(SECRETS_OK.finding());
    findings.extend(server.dumps_possible.then(|| SECRETS_DUMPS.finding()));
    findings.extend(match &server.swap {
        None => Some(SECRETS_UNKNOWN.finding()),
        Some(devices) => (!devices.is_empty()).then(|| SECRETS_SWAP.with([&devices.join(", ")])),
    });
}

fn check_encryption(ServerFacts { server, is_unit, .. }: &ServerFacts, findings: &mut Vec<Finding>) {
    let plain = match is_unit {
        false => OFF_SITE_VOLUME_PLAIN,
        true if server.is_locked() => VOLUME_LOCKED,
        true => VOLUME_PLAIN,
    };
    let mut encrypted_by = "";
    for (directory, volume) in &server.encryption {
        match volume {
            Encryption::Encrypted(by) => encrypted_by = by,
            Encryption::Plain(device) => findings.push(plain.with([directory, device])),
            Encryption::Unknown(why) => findings.push(VOLUME_UNKNOWN.with([directory, why])),
        }
    }
    findings.push(VOLUME_OK.with([&encrypted_by]));
}
