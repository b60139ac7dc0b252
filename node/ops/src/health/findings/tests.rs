//! Injects each common fault into healthy facts, and expects the checks to find that fault and no other.
#![allow(clippy::unwrap_used, reason = "tests")]

use super::encryption::Encryption;
use super::facts::{ArchiveFacts, ClusterFacts, ImageFacts, LogFacts, MemberFacts, NodeFacts, OutboxFacts};
use super::host::{KeyFile, KeySource, RootCertificates, Volume, VolumeKind};
use super::server::DAY_SECONDS;
use super::survey::{CheckedSettings, HostFacts, LatencyProbes, ServerFacts};
use super::*;
use crate::backup::archive;
use plantao_client::topology::CriticalRelay;
use plantao_net::transport::dns::LookupStatus;
use plantao_node_clinic::images::maintenance::ChunkDirectoryFigures;
use plantao_node_clinic::outbox::MirrorState;
use plantao_node_clinic::pipeline::provisional::state::OutboxState;
use plantao_node_raft::consensus::{ClusterTimeAhead, DiskFault, Link, Suspension};
use plantao_node_raft::transport::{ReloadStatus, RouteKind};
use plantao_node_store::storage::metadata::starts::{LostData, RollbackEvidence};

const GIB: u64 = 1 << 30;
const NOW: i64 = 1_795_282_327;

/// A change of healthy facts, after the names of the findings that it must cause.
type Fault<F> = (&'static str, fn(&mut F));

#[track_caller]
fn assert_findings_per_fault<F>(healthy: fn() -> F, check: fn(&F, &mut Vec<Finding>), faults: &[Fault<F>]) {
    for (expected, change) in faults.iter().chain([&("", (|_| {}) as fn(&mut F))]) {
        let (mut facts, mut found) = (healthy(), Vec::new());
        change(&mut facts);
        check(&facts, &mut found);
        let wrong = found.iter().filter(|one| one.severity != Severity::Passed && !one.is_hidden);
        assert_eq!(Vec::from_iter(wrong.map(|one| one.kind.name)).join(" "), *expected);
    }
}

fn volume(available_bytes: u64) -> Result<Volume, String> {
    Ok(Volume { available_bytes, total_bytes: 100 * GIB, read_only: false, kind: VolumeKind::Disk })
}

fn key_sources(mode: u32) -> Vec<KeySource> {
    vec![KeySource { slot: "storage", file: Some(KeyFile { mode, is_on_data_volume: false }), is_in_key_store: false }]
}

fn healthy_server() -> ServerFacts {
    let server = HostFacts {
        data: volume(60 * GIB),
        images: volume(60 * GIB),
        roots: Ok(RootCertificates { count: 1, last_not_after: NOW + 3_000 * DAY_SECONDS }),
        keys: key_sources(0o600),
        memory_available: Some(40),
        insufficient_memory_limit: None,
        files_max: Some(65_536),
        swap: Some(Vec::new()),
        dumps_possible: false,
        encryption: data_volume(Encryption::Encrypted("dm-crypt")),
    };
    let lookups = vec![("cofre.example:7402".to_owned(), LookupStatus::Answered(Duration::from_millis(700)))];
    let trials = Some(LatencyProbes { sync: Some(Ok(Duration::from_millis(2))), lookups });
    ServerFacts { server, latency_probes: trials, image_reserve_bytes: GIB, is_unit: true, now_seconds: NOW }
}

fn data_volume(encryption: Encryption) -> Vec<(String, Encryption)> {
    vec![("/var/lib/plantao".to_owned(), encryption)]
}

fn set_lookup(it: &mut ServerFacts, status: LookupStatus) {
    let (_, lookup) = &mut it.latency_probes.as_mut().unwrap().lookups[0];
    *lookup = status;
}

fn use_unencrypted_disk(it: &mut ServerFacts) {
    it.server.keys[0].file = Some(KeyFile { mode: 0o600, is_on_data_volume: true });
    it.server.encryption = data_volume(Encryption::Plain("/dev/sda2".to_owned()));
}

#[test]
fn each_fault_of_the_server_is_found_and_nothing_else() {
    let faults: &[Fault<ServerFacts>] = &[
        ("SPACE_LOW", |it| it.server.data = volume(10 * GIB)),
        ("SPACE_OUT", |it| it.server.data = volume(GIB)),
        ("", |it| it.server.data.as_mut().unwrap().total_bytes = 1_000 * GIB),
        ("SPACE_UNKNOWN DISK_UNKNOWN", |it| it.server.data = Err("gone".to_owned())),
        ("IMAGE_SPACE_OUT", |it| it.server.images = volume(GIB / 2)),
        ("IMAGE_SPACE_LOW", |it| it.server.images = volume(3 * GIB / 2)),
        ("IMAGE_SPACE_UNKNOWN", |it| it.server.images = Err("gone".to_owned())),
        ("MOUNT_READ_ONLY", |it| it.server.data.as_mut().unwrap().read_only = true),
        ("MOUNT_READ_ONLY", |it| it.server.images.as_mut().unwrap().read_only = true),
        ("DISK_MEMORY", |it| it.server.data.as_mut().unwrap().kind = VolumeKind::Memory("tmpfs")),
        ("DISK_NETWORK", |it| it.server.data.as_mut().unwrap().kind = VolumeKind::Network("nfs")),
        ("SYNC_SLOW", |it| it.latency_probes.as_mut().unwrap().sync = Some(Ok(Duration::from_millis(80)))),
        ("SYNC_FAILED", |it| it.latency_probes.as_mut().unwrap().sync = Some(Err("input/output error".to_owned()))),
        ("ROOTS_END", |it| it.server.roots.as_mut().unwrap().last_not_after = NOW + 10 * DAY_SECONDS),
        ("ROOTS_OVER", |it| it.server.roots.as_mut().unwrap().last_not_after = NOW - 1),
        ("SEVERAL_ROOTS", |it| it.server.roots.as_mut().unwrap().count = 2),
        ("ROOTS_UNKNOWN", |it| it.server.roots = Err(plantao_text::Text::Literal("gone".to_owned()))),
        ("KEYS_MISSING", |it| it.server.keys[0].file = None),
        ("KEYS_CLOSED", |it| it.server.keys = vec![KeySource { slot: "root", file: None, is_in_key_store: true }]),
        ("KEYS_EXPOSED", |it| it.server.keys = key_sources(0o644)),
        ("KEYS_WITH_DATA VOLUME_PLAIN", use_unencrypted_disk),
        ("VOLUME_UNKNOWN", |it| it.server.encryption = data_volume(Encryption::Unknown("zfs".to_owned()))),
        ("MEMORY_LOW", |it| it.server.memory_available = Some(2)),
        ("MEMORY_SMALL", |it| it.server.insufficient_memory_limit = Some(150)),
        ("MEMORY_UNKNOWN", |it| it.server.memory_available = None),
        ("FILES_FEW", |it| it.server.files_max = Some(1_024)),
        ("SECRETS_SWAP", |it| it.server.swap = Some(vec!["/dev/sda2".to_owned()])),
        ("SECRETS_UNKNOWN", |it| it.server.swap = None),
        ("SECRETS_DUMPS", |it| it.server.dumps_possible = true),
        ("NAMES_SLOW", |it| set_lookup(it, LookupStatus::Waiting(Duration::from_secs(2)))),
        ("NAMES_FAIL", |it| set_lookup(it, LookupStatus::Failed)),
    ];
    assert_findings_per_fault(healthy_server, server::check_server, faults);
}

#[test]
fn unencrypted_disk_is_no_fault_on_locked_unit_or_off_site_node() {
    for is_unit in [true, false] {
        let (mut facts, mut found) = (ServerFacts { is_unit, ..healthy_server() }, Vec::new());
        use_unencrypted_disk(&mut facts);
        facts.server.keys[0].is_in_key_store = is_unit;
        server::check_server(&facts, &mut found);
        found.retain(|one| one.severity != Severity::Passed);
        assert!(!found.is_empty() && found.iter().all(|one| one.severity == Severity::Limit), "{found:?}");
    }
}

fn healthy_node() -> NodeFacts {
    let setup = CheckedSettings {
        data_dir: "data".into(),
        chunk_dir: "chunks".into(),
        chunk_reserve_bytes: GIB,
        medium: "ssd".to_owned(),
        simulated_media: false,
        scrub_interval: Duration::from_secs(30 * 86_400),
        snapshot_entries: 100_000,
        clock_skew_max: Duration::from_secs(5),
        peer_address: "centro.example:7402".to_owned(),
        peer_listen: "0.0.0.0:7402".parse().unwrap(),
        tls_roots: "ca.crt".into(),
        slots: Vec::new(),
    };
    let directory =
        ChunkDirectoryFigures { chunks: 12, bytes: 12, oldest_check_age: Duration::from_secs(86_400), bad: 0 };
    NodeFacts {
        settings: Arc::new(setup),
        now_seconds: NOW,
        is_alone: false,
        is_unit: true,
        is_sealed: false,
        has_missed_rotation: false,
        unserved: None,
        certificate: certificate(90, 60),
        clock_behind: None,
        images: ImageFacts {
            directory: Some(directory),
            registered_medium: Some("ssd".to_owned()),
            ..ImageFacts::default()
        },
        outbox: OutboxFacts {
            state: OutboxState::Ready,
            mirror: MirrorState::None,
            requests: 0,
            files: 0,
            home_unit: "centro".to_owned(),
            units_without_node: Vec::new(),
        },
        journal_waiting: 0,
        is_journal_broken: false,
        log: LogFacts { snapshot_distance: 100_000, ..LogFacts::default() },
        archive: ArchiveFacts { state: archive::ArchiveState::Running, has_lost_files: false, is_over_limit: false },
        web_apps: 1,
        silent_web_apps: Vec::new(),
        unstartable_web_apps: Vec::new(),
        failed_tasks: Vec::new(),
        unreached_monitor: None,
    }
}

fn certificate(life_days: i64, left_days: i64) -> ReloadStatus {
    let (not_after, life) = (NOW + left_days * DAY_SECONDS, life_days * DAY_SECONDS);
    let (not_before, renewal_due) = (not_after - life, not_after - life / 3);
    ReloadStatus {
        generation: 0,
        not_before,
        not_after,
        renewal_due,
        revoked: false,
        failure: None,
        list_failure: None,
        failures: 0,
    }
}

fn settings_mut(it: &mut NodeFacts) -> &mut CheckedSettings {
    Arc::make_mut(&mut it.settings)
}

#[test]
fn each_fault_of_the_node_is_found_and_nothing_else() {
    let faults: &[Fault<NodeFacts>] = &[
        ("CLOCK_BEHIND", |it| it.clock_behind = Some(Duration::from_secs(3_600))),
        ("CERTIFICATE_REVOKED", |it| it.certificate.revoked = true),
        ("LISTEN_LOOPBACK", |it| settings_mut(it).peer_listen = "127.0.0.1:7402".parse().unwrap()),
        ("LISTEN_PORT", |it| settings_mut(it).peer_listen = "0.0.0.0:7500".parse().unwrap()),
        ("SEALED", |it| it.is_sealed = true),
        ("", |it| (it.is_unit, it.is_sealed) = (false, true)),
        ("MISSED_ROTATION", |it| (it.is_sealed, it.has_missed_rotation) = (true, true)),
        ("MEDIA_SHARED", |it| it.images.shared_with.push("jardins".to_owned())),
        ("MEDIA_SIMULATED", |it| settings_mut(it).simulated_media = true),
        ("MEDIA_OTHER", |it| settings_mut(it).medium = "hdd".to_owned()),
        ("MEDIA_UNKNOWN", |it| it.images.registered_medium = None),
        ("NO_CHUNK_DIRECTORY", |it| it.images.directory = None),
        ("SCRUB_LATE", |it| it.images.directory.as_mut().unwrap().oldest_check_age *= 46),
        ("BAD_CHUNKS", |it| it.images.found_bad_lately = true),
        ("CHUNKS_WITHOUT_SOURCE", |it| it.images.without_source = 7),
        ("JOURNAL_WAITS", |it| it.journal_waiting = 5_000),
        ("JOURNAL_BROKEN", |it| it.is_journal_broken = true),
        ("SNAPSHOT_LATE", |it| it.log.entries_since_snapshot = 200_001),
        ("PAGE_SILENT", |it| it.silent_web_apps.push("10.0.0.1:7443".to_owned())),
        ("PAGE_WOULD_NOT_START", |it| it.unstartable_web_apps.push("10.0.0.1:7443".to_owned())),
        ("", |it| it.outbox.state = OutboxState::NoUnit),
        ("OUTBOX_NO_UNIT", |it| {
            (it.outbox.state, it.outbox.units_without_node) = (OutboxState::NoUnit, vec!["sul".into()])
        }),
        ("OUTBOX_UNREAD", |it| it.outbox.state = OutboxState::Sealed),
        ("OUTBOX_CLOSED", |it| it.outbox.state = OutboxState::Full),
        ("MIRROR_FAILS", |it| it.outbox.mirror = MirrorState::Failing),
        ("UNDELIVERED_WORK", |it| it.outbox.files = 1),
        ("ARCHIVE_FAILS", |it| it.archive.state = archive::ArchiveState::Failing),
    ];
    assert_findings_per_fault(healthy_node, node::check_node, faults);
}

/// The finding must leave the operator time to renew, and must not come while there is plenty of time left.
#[test]
fn certificate_renewal_is_due_with_a_third_of_its_lifetime_left() {
    let faults: &[Fault<NodeFacts>] = &[
        ("", |it| it.certificate = certificate(90, 31)),
        ("CERTIFICATE_ENDS", |it| it.certificate = certificate(90, 30)),
        ("CERTIFICATE_ENDS_SOON", |it| it.certificate = certificate(90, 14)),
        ("CERTIFICATE_EXPIRED", |it| it.certificate = certificate(90, -1)),
        ("", |it| it.certificate = certificate(6, 3)),
        ("CERTIFICATE_ENDS", |it| it.certificate = certificate(6, 2)),
    ];
    assert_findings_per_fault(healthy_node, node::check_node, faults);
    let shares = [91, 90, 45, 0, -1].map(|left_days| certificate(90, left_days).remaining_lifetime_share(NOW));
    assert_eq!(shares, [1.0, 1.0, 0.5, 0.0, 0.0]);
}

/// Node 1 leads and checks. The links are 1 → 2, 1 → 3, 2 → 1, 2 → 3, 3 → 1 and 3 → 2.
fn healthy_cluster() -> ClusterFacts {
    let member = |(id, name): (u64, &str)| MemberFacts {
        id,
        name: name.to_owned(),
        address: format!("10.0.0.{id}:7402"),
        site: name.to_owned(),
        medium: if id == 3 { "hdd" } else { "ssd" }.to_owned(),
        is_voter: true,
        is_heard: true,
        is_healthy: true,
        clock: (id != 1).then_some((3, Duration::from_millis(1))),
        ..MemberFacts::default()
    };
    let lasting = Duration::from_secs(900);
    let link =
        |(from, to)| Link { from, to, reachable: true, route: RouteKind::Direct, state_age: lasting, is_cut: false };
    ClusterFacts {
        own_id: 1,
        leader: Some(1),
        members: (1..).zip(["centro", "jardins", "cofre"]).map(member).collect(),
        links: [(1, 2), (1, 3), (2, 1), (2, 3), (3, 1), (3, 2)].map(link).into(),
        spare: Some(1),
        is_confirmed: true,
        lasting,
        may_any_unit_decrypt: true,
        clock_skew_max: Duration::from_secs(5),
        ..ClusterFacts::default()
    }
}

fn cut_links(it: &mut ClusterFacts, links: &[usize]) {
    links.iter().for_each(|at| (it.links[*at].reachable, it.links[*at].is_cut) = (false, true));
}

fn lose_leader(it: &mut ClusterFacts) -> &mut ClusterFacts {
    (it.leader, it.is_confirmed) = (None, false);
    it
}

#[test]
fn each_fault_of_the_cluster_is_found_and_nothing_else() {
    let faults: &[Fault<ClusterFacts>] = &[
        ("NO_LEADER MAJORITY_LOST", |it| _ = lose_leader(it)),
        ("NO_LEADER", |it| lose_leader(it).lasting = Duration::from_secs(1)),
        ("NO_LEADER HUB_LOST", |it| lose_leader(it).lost_relay = Some(3)),
        ("NO_LEADER LEADERLESS_IN_PAUSE", |it| lose_leader(it).is_paused = true),
        ("PAUSED", |it| it.is_paused = true),
        ("WRITES_STALL", |it| (it.writes_stall, it.is_confirmed) = (true, false)),
        ("NO_UNIT", |it| it.may_any_unit_decrypt = false),
        ("QUORUM_EDGE VOTERS_UNWELL", |it| it.members[2].is_healthy = false),
        ("ONE_HUB", |it| it.relays = vec![CriticalRelay { node: 3, cut_off_nodes: None }]),
        ("HUB_OF_SOME", |it| it.relays = vec![CriticalRelay { node: 3, cut_off_nodes: Some(vec![2]) }]),
        ("FEW_VOTERS", |it| _ = it.members.remove(1)),
        ("EVEN_VOTERS FEW_VOTERS", |it| it.members[1].is_voter = false),
        ("CROWDED_SITE", |it| it.crowded_site = Some("centro".to_owned())),
        ("ONE_MEDIUM", |it| it.members[2].medium = "ssd".to_owned()),
        ("DISK_LOW", |it| (it.members[1].disk, it.members[1].is_disk_low) = (Some(DiskFault::Full), true)),
        ("DISK_HANGS", |it| it.members[1].disk = Some(DiskFault::Hangs)),
        ("MEMBER_BEHIND", |it| it.members[1].lag = Some(1_001)),
        ("REACHED_NOT", |it| it.links[2].reachable = false),
        ("REACHED_UNKNOWN", |it| it.links.retain(|link| link.to != 1)),
        ("LINK_CUT", |it| cut_links(it, &[3, 5])),
        ("LINK_HALF_CUT", |it| cut_links(it, &[3])),
        ("CLOCK_OFF", |it| it.members[1].clock = Some((-3_600_000, Duration::ZERO))),
        ("CLOCK_DRIFTS", |it| it.members[1].clock = Some((5_400, Duration::from_millis(600)))),
        ("", |it| it.members[1].clock = Some((-1_500, Duration::from_millis(600)))),
        ("CLOCK_UNKNOWN", |it| it.members.iter_mut().for_each(|member| member.clock = None)),
        ("TIME_AHEAD", |it| {
            it.time_ahead = Some(ClusterTimeAhead { amount: Duration::from_secs(3_600), until: Default::default() })
        }),
        ("OLD_COPY_LACKS_VOTE", |it| {
            it.suspension = Some(Suspension::RolledBack(RollbackEvidence { lacks: LostData::Vote, told_by: 2 }))
        }),
        ("TWIN_RUNS", |it| it.suspension = Some(Suspension::Twice { address: "b:7402".to_owned() })),
        ("OUTVOTED", |it| it.suspension = Some(Suspension::Outvoted)),
    ];
    assert_findings_per_fault(healthy_cluster, cluster::check_cluster, faults);
}

fn finding_after(change: fn(&mut ClusterFacts), kind: &crate::signals::finding::FindingKind) -> Option<Warning> {
    let (mut facts, mut found) = (healthy_cluster(), Vec::new());
    change(&mut facts);
    cluster::check_cluster(&facts, &mut found);
    found.iter().find(|one| one.is_of_kind(kind)).map(Finding::to_wire)
}

#[test]
fn cut_off_unit_without_provisional_writes_reports_stopped_work() {
    use plantao_proto::admin::v1::Urgency;
    let urgency = |change| finding_after(change, &cluster::MAJORITY_LOST).unwrap().urgency();
    assert_eq!(urgency(|it| _ = lose_leader(it)), Urgency::Unconfirmed);
    assert_eq!(urgency(|it| lose_leader(it).refuses_provisional_work = true), Urgency::Stopped);
}

#[test]
fn cut_link_finding_targets_the_callable_end_and_skips_silent_nodes() {
    let behind_nat = |it: &mut ClusterFacts| {
        cut_links(it, &[0, 2]);
        it.links[5].route = RouteKind::Reverse;
    };
    let link = finding_after(behind_nat, &cluster::LINK_CUT).unwrap();
    assert!(link.help.ends_with("on jardins: nc -vz 10.0.0.1 7402") && link.subject == "jardins", "{link:?}");
    let frozen = |it: &mut ClusterFacts| {
        cut_links(it, &[0, 2]);
        it.members[1].is_heard = false;
    };
    assert_eq!(finding_after(frozen, &cluster::LINK_CUT), None);
}

#[test]
fn listener_test_command_accepts_only_a_plain_address() {
    assert_eq!(cluster::listener_test_command("[fd00::2]:7402"), "nc -vz fd00::2 7402");
    for bad in ["", "10.0.0.2", "x;reboot:1", "$(reboot):1", "x:1 2"] {
        assert_eq!(cluster::listener_test_command(bad), "plantao status -o wide", "{bad}");
    }
}

#[test]
fn passed_check_is_dropped_if_the_same_node_has_another_result() {
    use crate::health::claims::causes::DISK_HANGS;
    let shown = |hanging: u64| {
        let all = [server::SYNC_OK.with([&1]).about(1, "centro"), DISK_HANGS.with([&"x"]).about(hanging, "x")];
        without_contradicted_passes(all.iter()).count()
    };
    assert_eq!([shown(1), shown(2)], [1, 2]);
}
