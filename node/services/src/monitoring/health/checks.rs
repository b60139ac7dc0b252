//! The checks of `Diagnose`, as pure functions from facts to findings. Each check returns at least one finding: the
//! first case that applies.

use super::cases::{self, Case};
use super::encryption::Encryption;
use super::facts::{Facts, Volume, VolumeKind};
use plantao_client_core::transport::names::Lookup;
use plantao_node_data::requests::outbox::{Mirror, State};
use plantao_node_raft::consensus::Suspension;
use plantao_text::links::Hub;
use std::time::Duration;

/// Below these shares of a disk somebody should look, and act.
const SPACE_LOW_PERCENT: u64 = 15;
const SPACE_OUT_PERCENT: u64 = 5;
/// A disk with so much left is not nearly full, whatever its share.
const SPACE_ENOUGH_BYTES: u64 = 50 << 30;
/// A synced write that takes longer makes every booking slow (a disk takes 10 ms, an SSD 1 ms).
const SYNC_SLOW: Duration = Duration::from_millis(50);
/// Half of the tolerated difference of clocks, at most so much, is worth a look.
const CLOCK_DRIFT_MS_MAX: u64 = 1_000;
/// Longer than a lookup over a satellite line.
const LOOKUP_SLOW: Duration = Duration::from_secs(1);
const ROOT_DAYS: i64 = 90;
/// Notes of reads that may wait for a moment.
const JOURNAL_WAITING_MAX: u64 = 1_000;
const MEMORY_PERCENT_MIN: u64 = 5;
/// A log, a state and some thousand connections.
const FILES_MIN: u64 = 4_096;
const DAY_SECONDS: i64 = 86_400;

/// The result of one check.
#[derive(Clone, Debug)]
pub(super) struct Finding {
    /// Which outcome.
    pub(super) case: &'static Case,
    /// What stands in its text.
    pub(super) values: Vec<String>,
}

fn found<const N: usize>(case: &'static Case, values: [String; N]) -> Finding {
    Finding { case, values: values.into() }
}

/// Every finding, in the order of the checks.
pub(super) fn all(facts: &Facts) -> Vec<Finding> {
    let checks: [fn(&Facts) -> Vec<Finding>; 28] = [
        clocks,
        |facts| vec![space(facts)],
        |facts| vec![image_space(facts)],
        |facts| vec![mounts(facts)],
        |facts| vec![disk(facts)],
        |facts| vec![sync(facts)],
        |facts| vec![certificate(facts)],
        |facts| vec![roots(facts)],
        |facts| vec![reload(facts)],
        |facts| vec![listen(facts)],
        reached,
        |facts| vec![quorum(facts)],
        links,
        |facts| vec![seal(facts)],
        keys,
        media,
        |facts| vec![chunks(facts)],
        copies,
        |facts| vec![journal(facts)],
        |facts| vec![snapshot(facts)],
        |facts| vec![memory(facts)],
        |facts| vec![files(facts)],
        secrets,
        |facts| vec![identity(facts)],
        encryption,
        pages,
        outbox,
        names,
    ];
    checks.iter().flat_map(|check| check(facts)).collect()
}

fn names(facts: &Facts) -> Vec<Finding> {
    let troubles = facts.lookups.iter().filter_map(|(name, lookup)| match lookup {
        Lookup::Answered(took) if *took <= LOOKUP_SLOW => None,
        Lookup::Answered(_) | Lookup::Waiting(_) => Some(found(&cases::NAMES_SLOW, [name.clone()])),
        Lookup::Failed => Some(found(&cases::NAMES_FAIL, [name.clone()])),
    });
    or(troubles.collect(), found(&cases::NAMES_OK, [facts.lookups.len().to_string()]))
}

/// Those that were found, or the one that says that nothing was.
fn or(found: Vec<Finding>, fine: Finding) -> Vec<Finding> {
    if found.is_empty() { vec![fine] } else { found }
}

fn clocks(facts: &Facts) -> Vec<Finding> {
    if let Some(behind) = facts.clock_behind {
        return vec![found(&cases::CLOCK_RESET, [(behind.as_secs() / 60).to_string()])];
    }
    let allowed = u64::try_from(facts.clock_skew_max.as_millis()).unwrap_or(u64::MAX);
    let drift = (allowed / 2).min(CLOCK_DRIFT_MS_MAX);
    // What a slow way there and back may account for is not held against a clock.
    let certain = |offset_ms: i64, uncertainty_ms: u64| offset_ms.unsigned_abs().saturating_sub(uncertainty_ms);
    let off = facts.clocks.iter().filter_map(|clock| {
        let least = certain(clock.offset_ms, clock.uncertainty_ms);
        let told = || [clock.name.clone(), clock.offset_ms.to_string()];
        if least > allowed {
            let [name, offset] = told();
            Some(found(&cases::CLOCK_OFF, [name, offset, allowed.to_string()]))
        } else {
            (least > drift).then(|| found(&cases::CLOCK_DRIFTS, told()))
        }
    });
    let widest = facts.clocks.iter().map(|clock| certain(clock.offset_ms, clock.uncertainty_ms)).max();
    let fine = match widest {
        Some(widest) => found(&cases::CLOCK_OK, [(facts.clocks.len() + 1).to_string(), widest.to_string()]),
        None if facts.others == 0 => found(&cases::CLOCK_OK, ["1".to_owned(), "0".to_owned()]),
        None => found(&cases::CLOCK_UNKNOWN, []),
    };
    let ahead = facts.time_ahead.map(|ahead| found(&cases::CLOCK_AHEAD, [ahead.by_text(), ahead.until_text()]));
    or(off.chain(ahead).collect(), fine)
}

fn percent(volume: &Volume) -> u64 {
    (u128::from(volume.available_bytes) * 100 / u128::from(volume.total_bytes.max(1))).try_into().unwrap_or(100)
}

/// Formats bytes in decimal units, as disks are sold. The figure has no decimal mark, because both languages show it.
fn amount(bytes: u64) -> String {
    format!("{:.0}", bytesize::ByteSize(bytes).display().si())
}

fn space(facts: &Facts) -> Finding {
    let volume = match &facts.data {
        Ok(volume) => volume,
        Err(why) => return found(&cases::SPACE_UNKNOWN, [why.clone()]),
    };
    let (percent, free) = (percent(volume), volume.available_bytes);
    let case = match percent {
        SPACE_LOW_PERCENT.. => &cases::SPACE_OK,
        _ if free >= SPACE_ENOUGH_BYTES => &cases::SPACE_OK,
        SPACE_OUT_PERCENT.. => &cases::SPACE_LOW,
        _ => &cases::SPACE_OUT,
    };
    found(case, [percent.to_string(), amount(free)])
}

fn image_space(facts: &Facts) -> Finding {
    let free = match &facts.images {
        Ok(volume) => volume.available_bytes,
        Err(why) => return found(&cases::IMAGE_SPACE_UNKNOWN, [why.clone()]),
    };
    let reserve = facts.image_reserve_bytes;
    let case = if free <= reserve {
        &cases::IMAGE_SPACE_OUT
    } else if free / 2 <= reserve {
        &cases::IMAGE_SPACE_LOW
    } else {
        &cases::IMAGE_SPACE_OK
    };
    found(case, [amount(free), amount(reserve)])
}

fn mounts(facts: &Facts) -> Finding {
    let is_read_only = |volume: &Result<Volume, String>| volume.as_ref().is_ok_and(|volume| volume.read_only);
    if is_read_only(&facts.data) {
        found(&cases::MOUNT_READ_ONLY, ["data".to_owned()])
    } else if is_read_only(&facts.images) {
        found(&cases::MOUNT_READ_ONLY, ["image".to_owned()])
    } else {
        found(&cases::MOUNT_OK, [])
    }
}

fn disk(facts: &Facts) -> Finding {
    match facts.data.as_ref().map(|volume| &volume.kind) {
        Ok(VolumeKind::Memory(name)) => found(&cases::DISK_MEMORY, [(*name).to_owned()]),
        Ok(VolumeKind::Network(name)) => found(&cases::DISK_NETWORK, [(*name).to_owned()]),
        Ok(VolumeKind::Disk) => found(&cases::DISK_OK, []),
        Err(why) => found(&cases::DISK_UNKNOWN, [why.clone()]),
    }
}

fn sync(facts: &Facts) -> Finding {
    match &facts.sync {
        Ok(took) => {
            let case = if *took > SYNC_SLOW { &cases::SYNC_SLOW } else { &cases::SYNC_OK };
            found(case, [format!("{:.1}", took.as_secs_f64() * 1_000.0)])
        }
        Err(why) => found(&cases::SYNC_FAILED, [why.clone()]),
    }
}

fn certificate(facts: &Facts) -> Finding {
    let left = facts.certificate_not_after.saturating_sub(facts.now_seconds);
    let days = left.div_euclid(DAY_SECONDS);
    if left < 0 {
        return found(&cases::CERTIFICATE_OVER, []);
    }
    // The last third of its life is for renewing it; when half of that is over, nobody does. Shares, not days: some
    // certificates live for days by design.
    let third = facts.certificate_not_after.saturating_sub(facts.certificate_renewal_due);
    let case = if facts.now_seconds < facts.certificate_renewal_due {
        &cases::CERTIFICATE_OK
    } else if left < third / 2 {
        &cases::CERTIFICATE_ENDS
    } else {
        &cases::CERTIFICATE_DUE
    };
    found(case, [days.to_string()])
}

fn roots(facts: &Facts) -> Finding {
    let roots = match &facts.roots {
        Ok(roots) => roots,
        Err(why) => return found(&cases::ROOTS_UNKNOWN, [why.clone()]),
    };
    let days = roots.last_not_after.saturating_sub(facts.now_seconds).div_euclid(DAY_SECONDS);
    match days {
        ..0 => found(&cases::ROOTS_OVER, []),
        0..ROOT_DAYS => found(&cases::ROOTS_END, [days.to_string()]),
        _ => found(&cases::ROOTS_OK, [roots.count.to_string(), days.to_string()]),
    }
}

fn reload(facts: &Facts) -> Finding {
    match &facts.reload_failure {
        Some(why) => found(&cases::RELOAD_FAILED, [why.clone()]),
        None => found(&cases::RELOAD_OK, []),
    }
}

fn listen(facts: &Facts) -> Finding {
    let (host, port) = facts.peer_address.rsplit_once(':').unwrap_or((&facts.peer_address, ""));
    let host = host.trim_matches(['[', ']']);
    let loopback_told =
        host == "localhost" || host.parse::<std::net::IpAddr>().is_ok_and(|address| address.is_loopback());
    let listened = facts.peer_listen;
    if listened.ip().is_loopback() && !loopback_told {
        found(&cases::LISTEN_LOOPBACK, [listened.to_string(), facts.peer_address.clone()])
    } else if !loopback_told && port != listened.port().to_string() {
        found(&cases::LISTEN_PORT, [listened.port().to_string(), port.to_owned()])
    } else {
        found(&cases::LISTEN_OK, [listened.to_string(), facts.peer_address.clone()])
    }
}

fn reached(facts: &Facts) -> Vec<Finding> {
    let to_us: Vec<_> = facts.links.iter().filter(|link| link.to_us).collect();
    // The other direction works: it is not the node that is down, and not the line.
    let works = |name: &str| facts.links.iter().any(|link| link.from_us && link.reachable && link.to == name);
    let not = to_us.iter().filter(|link| !link.reachable && link.seconds >= 5 && works(&link.from));
    let not: Vec<_> = not.map(|link| found(&cases::REACHED_NOT, [link.from.clone()])).collect();
    let count = to_us.iter().filter(|link| link.reachable).count();
    let fine = if to_us.is_empty() && facts.others > 0 {
        found(&cases::REACHED_UNKNOWN, [])
    } else {
        found(&cases::REACHED_OK, [count.to_string()])
    };
    or(not, fine)
}

fn quorum(facts: &Facts) -> Finding {
    let needed = facts.voters / 2 + 1;
    let leader = facts.leader.clone().unwrap_or_default();
    let case = match &facts.leader {
        None => &cases::QUORUM_LOST,
        Some(_) if facts.voters > 1 && facts.voters_reached <= needed && facts.voters_reached < facts.voters => {
            &cases::QUORUM_EDGE
        }
        Some(_) => match facts.hubs.first() {
            Some(Hub { name, strands: None }) => return found(&cases::QUORUM_HUB, [name.clone()]),
            Some(Hub { name, strands: Some(names) }) => {
                return found(&cases::QUORUM_HUB_OF_SOME, [name.clone(), names.join(", ")]);
            }
            None => &cases::QUORUM_OK,
        },
    };
    found(case, [leader, facts.voters_reached.to_string(), facts.voters.to_string()])
}

fn links(facts: &Facts) -> Vec<Finding> {
    let cut = facts.links.iter().filter(|link| link.cut);
    let cut = cut.map(|link| {
        let seconds = link.seconds.to_string();
        found(&cases::LINKS_CUT, [link.from.clone(), link.to.clone(), seconds])
    });
    or(cut.collect(), found(&cases::LINKS_OK, []))
}

fn seal(facts: &Facts) -> Finding {
    if facts.missed_rotation {
        return found(&cases::SEAL_MISSED, []);
    }
    let case = match (facts.keyed, facts.sealed) {
        (true, true) => &cases::SEAL_CLOSED,
        (true, false) => &cases::SEAL_OK,
        (false, _) => &cases::SEAL_KEYLESS,
    };
    found(case, [])
}

fn keys(facts: &Facts) -> Vec<Finding> {
    let wrong = facts.keys.iter().filter_map(|source| {
        let slot = source.slot.to_owned();
        match source.file {
            None if source.is_boxed => Some(found(&cases::KEYS_CLOSED, [slot])),
            None => Some(found(&cases::KEYS_MISSING, [slot])),
            Some(file) if file.mode & 0o077 != 0 => {
                Some(found(&cases::KEYS_EXPOSED, [slot, format!("{:03o}", file.mode & 0o777)]))
            }
            Some(file) => (file.with_data && !source.is_boxed).then(|| found(&cases::KEYS_WITH_DATA, [slot])),
        }
    });
    let fine = if is_locked(facts) {
        found(&cases::KEYS_LOCKED, [])
    } else {
        found(&cases::KEYS_OK, [facts.keys.len().to_string()])
    };
    or(wrong.collect(), fine)
}

fn is_locked(facts: &Facts) -> bool {
    !facts.keys.is_empty() && facts.keys.iter().all(|source| source.is_boxed)
}

fn media(facts: &Facts) -> Vec<Finding> {
    // `plantao bench` asks for this case: it writes only where every node has it.
    let mut wrong: Vec<Finding> =
        facts.simulated_media.then(|| found(&cases::MEDIA_SIMULATED, [])).into_iter().collect();
    let Some(media) = &facts.media else { return or(wrong, found(&cases::MEDIA_UNKNOWN, [])) };
    if !facts.simulated_media {
        wrong.extend(media.shared_with.iter().map(|node| found(&cases::MEDIA_SHARED, [node.clone()])));
    }
    if media.registered != facts.medium {
        wrong.push(found(&cases::MEDIA_OTHER, [facts.medium.clone(), media.registered.clone()]));
    }
    or(wrong, found(&cases::MEDIA_OK, []))
}

fn chunks(facts: &Facts) -> Finding {
    match facts.chunks {
        Some(count) => found(&cases::CHUNKS_OK, [count.to_string()]),
        None => found(&cases::CHUNKS_NONE, []),
    }
}

fn copies(facts: &Facts) -> Vec<Finding> {
    let days = |time: Duration| (time.as_secs() / DAY_SECONDS.unsigned_abs()).to_string();
    let mut wrong = Vec::new();
    if facts.bad_lately {
        wrong.push(found(&cases::SCRUB_BAD, [facts.bad_total.to_string()]));
    }
    if facts.without_source > 0 {
        wrong.push(found(&cases::SCRUB_NO_SOURCE, [facts.without_source.to_string()]));
    }
    let allowed = facts.scrub_interval.saturating_mul(3) / 2;
    if facts.chunks.is_some_and(|count| count > 0) && facts.oldest_check > allowed {
        wrong.push(found(&cases::SCRUB_LATE, [days(facts.oldest_check), days(allowed)]));
    }
    or(wrong, found(&cases::SCRUB_OK, [days(facts.oldest_check)]))
}

fn journal(facts: &Facts) -> Finding {
    let waiting = facts.journal_waiting;
    let case = match waiting {
        _ if facts.journal_broken => return found(&cases::JOURNAL_BROKEN, []),
        ..=JOURNAL_WAITING_MAX => &cases::JOURNAL_OK,
        _ => &cases::JOURNAL_WAITS,
    };
    found(case, [waiting.to_string()])
}

fn snapshot(facts: &Facts) -> Finding {
    let since = facts.applied_index.saturating_sub(facts.snapshot_index);
    if since > facts.snapshot_distance.saturating_mul(2) {
        return found(&cases::SNAPSHOT_LATE, [since.to_string(), facts.snapshot_distance.to_string()]);
    }
    let kept = facts.applied_index.saturating_sub(facts.purged_index);
    found(&cases::SNAPSHOT_OK, [since.to_string(), kept.to_string()])
}

fn memory(facts: &Facts) -> Finding {
    if let Some(mebibytes) = facts.insufficient_memory_limit {
        return found(&cases::MEMORY_SMALL, [mebibytes.to_string()]);
    }
    match facts.memory_available {
        None => found(&cases::MEMORY_UNKNOWN, []),
        Some(percent) if percent < MEMORY_PERCENT_MIN => found(&cases::MEMORY_LOW, [percent.to_string()]),
        Some(percent) => found(&cases::MEMORY_OK, [percent.to_string()]),
    }
}

fn files(facts: &Facts) -> Finding {
    let told = facts.files_max.map_or_else(|| "∞".to_owned(), |max| max.to_string());
    let few = facts.files_max.is_some_and(|max| max < FILES_MIN);
    found(if few { &cases::FILES_FEW } else { &cases::FILES_OK }, [told])
}

fn secrets(facts: &Facts) -> Vec<Finding> {
    let mut wrong = Vec::new();
    if facts.dumps_possible {
        wrong.push(found(&cases::SECRETS_DUMPS, []));
    }
    match &facts.swap {
        None => wrong.push(found(&cases::SECRETS_UNKNOWN, [])),
        Some(swap) if !swap.is_empty() => wrong.push(found(&cases::SECRETS_SWAP, [swap.join(", ")])),
        Some(_) => {}
    }
    or(wrong, found(&cases::SECRETS_OK, []))
}

fn identity(facts: &Facts) -> Finding {
    match &facts.suspension {
        None => found(&cases::IDENTITY_OK, []),
        Some(Suspension::OldCopy(_)) => found(&cases::IDENTITY_OLD, []),
        Some(Suspension::Twice { address }) => found(&cases::IDENTITY_TWICE, [address.clone()]),
        Some(Suspension::Outvoted) => found(&cases::IDENTITY_KEEP, []),
    }
}

fn encryption(facts: &Facts) -> Vec<Finding> {
    let plain = if is_locked(facts) { &cases::VOLUME_LOCKED } else { &cases::VOLUME_PLAIN };
    let wrong = facts.encryption.iter().filter_map(|(directory, volume)| match volume {
        Encryption::Encrypted(_) => None,
        Encryption::Plain(device) => Some(found(plain, [directory.clone(), device.clone()])),
        Encryption::Unknown(why) => Some(found(&cases::VOLUME_UNKNOWN, [directory.clone(), why.clone()])),
    });
    let by = facts.encryption.iter().find_map(|(_, volume)| match volume {
        Encryption::Encrypted(by) => Some((*by).to_owned()),
        _ => None,
    });
    or(wrong.collect(), found(&cases::VOLUME_OK, [by.unwrap_or_default()]))
}

fn pages(facts: &Facts) -> Vec<Finding> {
    let silent = facts.silent_pages.iter().map(|address| found(&cases::PAGES_SILENT, [address.clone()]));
    or(silent.collect(), found(&cases::PAGES_OK, [facts.pages.to_string()]))
}

fn outbox(facts: &Facts) -> Vec<Finding> {
    // A node that is alone is never cut off, and a spare node is no fault while every unit has one.
    let is_needed = facts.others > 0 && !facts.units_without_node.is_empty();
    let state = match facts.outbox {
        State::Ready | State::Accepting => found(&cases::OUTBOX_OK, [facts.home_unit.clone()]),
        State::Full | State::CutOffTooLong => found(&cases::OUTBOX_STOPPED, []),
        State::Sealed if !facts.sealed => found(&cases::OUTBOX_UNREADABLE, []),
        State::NoUnit if facts.keyed && is_needed => {
            found(&cases::OUTBOX_NO_UNIT, [facts.units_without_node.join(", ")])
        }
        State::NoUnit | State::TurnedOff | State::Sealed | State::OldCopy => found(&cases::OUTBOX_NONE, []),
    };
    let mirror = (facts.mirror == Mirror::Failing).then(|| found(&cases::OUTBOX_MIRROR, []));
    [state].into_iter().chain(mirror).collect()
}

#[cfg(test)]
#[path = "checks_tests.rs"]
mod tests;
