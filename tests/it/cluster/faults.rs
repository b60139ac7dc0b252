//! Work continues without a link, a node or a key, and a node that must not start refuses to.

use crate::clinic::secrecy::copy_directory;
use plantao_client::retry::RetryPolicy;
use plantao_client::services::LOCAL;
use plantao_client::{Error, Id};
use plantao_net::pki::RenewWhen;
use plantao_node_local::local_cluster::NodeSpec;
use plantao_proto::admin::v1::NodeRole;
use plantao_proto::public::v1 as wire;
use plantao_test_harness::clinic::world::{
    ClinicFixture, DAY, MINUTE, NOON, appointments, book_request, random_id, refusal_code,
};
use plantao_test_harness::cluster::output_text;
use plantao_test_harness::wait::{DEFAULT_TIMEOUT, until, until_within};
use std::fs;
use std::path::{Path, PathBuf};
use std::process::Output;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::time::{Duration, Instant, SystemTime};

/// The message that a stopping node logs if it is not the leader.
const NOT_LEADER_MESSAGE: &str = "this node does not lead";
const NO_SUCCESSOR: &str = "no other node can become leader";

/// Books through `node` on a separate day, and checks that `seen_by` has the booking.
async fn assert_booking_replicates(world: &ClinicFixture, node: &str, seen_by: &str, start: i64) {
    let request = book_request(world.patients[0], world.centro.slot(0, start, 30));
    let appointment = request.appointment_id.clone();
    world.client_of(node).book(request).await.unwrap_or_else(|error| panic!("through {node}: {error}"));
    let there = appointments(&world.client_of(seen_by), world.centro.unit).await;
    assert!(there.iter().any(|one| one.id == appointment), "{seen_by} does not show it");
}

pub(crate) async fn units_with_a_cut_link_keep_writing_through_the_third_node(world: &ClinicFixture) {
    let cluster = &world.cluster;
    let links = cluster.links();
    assert!(links.open_connection_count("centro", "jardins") > 0, "the relay knows who speaks with whom");
    links.cut("centro", "jardins");
    assert_eq!(links.open_connection_count("centro", "jardins"), 0);
    let start = NOON + 70 * DAY;
    for (n, node) in ["jardins", "centro", "jardins", "centro"].into_iter().enumerate() {
        let n = i64::try_from(n).unwrap();
        let other = if node == "centro" { "jardins" } else { "centro" };
        assert_booking_replicates(world, node, other, start + n * 60 * MINUTE).await;
    }
    // A conflict is also detected across the cut link.
    assert_eq!(
        refusal_code(
            world.client_of("jardins").book(book_request(world.patients[1], world.centro.slot(0, start, 30))).await
        ),
        1204
    );
    assert_eq!(links.open_connection_count("centro", "jardins"), 0, "nothing went over the cut link");
    links.restore_all();
    cluster.assert_digests_agree().await;
}

pub(crate) async fn stopping_leader_hands_over_and_logs_it(world: &mut ClinicFixture) {
    let deadline = Instant::now() + DEFAULT_TIMEOUT;
    for hour in 0.. {
        let leader = world.cluster.wait_for_leader().await;
        let before = world.cluster.log(&leader).len();
        world.cluster.stop(&leader).await;
        let log = world.cluster.log(&leader).split_off(before);
        for words in ["stopping", "flushed", "node stopped"] {
            assert!(log.contains(words), "{leader} does not say {words:?}: {log}");
        }
        assert_ne!(world.cluster.wait_for_leader().await, leader);
        let other = if leader == "centro" { "jardins" } else { "centro" };
        assert_booking_replicates(world, other, other, NOON + 71 * DAY + hour * 60 * MINUTE).await;
        world.cluster.start_node(&leader).await;
        world.cluster.assert_digests_agree().await;
        if log.contains(NOT_LEADER_MESSAGE) {
            return;
        }
        // A stopping leader waits only briefly for a successor, so only a slow successor excuses a missed handover.
        let was_too_slow = [NO_SUCCESSOR, "does not answer", "in time"].iter().any(|words| log.contains(words));
        assert!(was_too_slow && Instant::now() < deadline, "{leader} did not hand over: {log}");
    }
}

pub(crate) async fn last_running_node_stops_without_waiting(world: &mut ClinicFixture) {
    let deadline = Instant::now() + DEFAULT_TIMEOUT;
    loop {
        crate::images::upload_steps::move_leadership_to(world, "centro").await;
        let before = world.cluster.log("centro").len();
        for name in ["jardins", "cofre", "centro"] {
            world.cluster.stop(name).await;
        }
        let log = world.cluster.log("centro").split_off(before);
        for name in ["centro", "jardins", "cofre"] {
            world.cluster.start_node(name).await;
        }
        world.cluster.assert_digests_agree().await;
        if log.contains(NO_SUCCESSOR) {
            return;
        }
        // A leader that is alone for some seconds steps down by itself. The test's setup has then failed, and is repeated.
        assert!(
            log.contains(NOT_LEADER_MESSAGE) && Instant::now() < deadline,
            "it waited for a node that was gone: {log}"
        );
    }
}

pub(crate) async fn lagging_node_catches_up_from_a_snapshot(world: &mut ClinicFixture) {
    world.cluster.kill("jardins").await;
    let cluster = &world.cluster;
    let away_since = cluster.status("centro").await.unwrap().applied_index;
    let centro = cluster.client(plantao_test_harness::clinic::world::SOFTWARE, &["centro", "cofre"]);
    // Raft purges 1,024 entries at once, and a loaded machine writes them slowly.
    let kept = until_within(DEFAULT_TIMEOUT * 4, "the log to be purged past it", || async {
        for _ in 0..100 {
            let record = world.record_request(random_id(), world.patients[2]);
            centro.add_record(record).await.map_err(|error| error.to_string())?;
        }
        let leader = cluster.wait_for_leader().await;
        let purged = cluster.status(&leader).await.map_err(|error| error.to_string())?.purged_index;
        if purged > away_since { Ok(purged) } else { Err(format!("purged {purged}, away since {away_since}")) }
    })
    .await;
    world.cluster.start_node("jardins").await;
    world.cluster.assert_digests_agree().await;
    let status = world.cluster.status("jardins").await.unwrap();
    assert!(status.snapshot_index >= kept, "no snapshot came: {} < {kept}", status.snapshot_index);
}

/// Removes the root slot from the configuration file, and returns the file's former content.
pub(crate) fn remove_root_slot(config: &std::path::Path) -> String {
    let whole = fs::read_to_string(config).unwrap();
    let (before, slot) = whole.split_once("[slots.root]\n").unwrap();
    let after = slot.find("\n[").map_or("", |end| &slot[end..]);
    fs::write(config, format!("{before}{after}")).unwrap();
    whole
}

pub(crate) async fn a_unit_without_its_root_slot_votes_and_serves_no_content(world: &mut ClinicFixture) {
    let cluster = &mut world.cluster;
    cluster.stop("jardins").await;
    let config = cluster.node("jardins").config_file().to_owned();
    let whole = remove_root_slot(&config);
    cluster.start_node("jardins").await;
    cluster.assert_digests_agree().await;
    assert!(!cluster.status("jardins").await.unwrap().unsealed);

    let record = random_id();
    world.client_of("centro").add_record(world.record_request(record, world.patients[0])).await.unwrap();
    let sealed =
        world.client_of("jardins").with_policy(plantao_test_harness::clinic::world::long_deadline_retry_policy());
    let request = wire::GetRecordRequest { read: None, record_id: record.to_wire(), version: 0 };
    assert_eq!(refusal_code(sealed.get_record(request).await), 2001);
    let request = wire::GetPatientRequest { read: None, patient_id: world.patients[0].to_wire(), version: 0 };
    assert_eq!(refusal_code(sealed.get_patient(request).await), 2001);
    // The off-site node, which never has the root key, refuses in the same way.
    let off_site =
        world.client_of("cofre").with_policy(plantao_test_harness::clinic::world::long_deadline_retry_policy());
    let request = wire::GetRecordRequest { read: None, record_id: record.to_wire(), version: 0 };
    assert_eq!(refusal_code(off_site.get_record(request).await), 2001);
    appointments(&sealed, world.centro.unit).await;

    // The node without a key still votes: with the off-site node down, the majority needs it.
    let cluster = &mut world.cluster;
    cluster.stop("cofre").await;
    assert_booking_replicates(world, "centro", "centro", NOON + 72 * DAY).await;
    let cluster = &mut world.cluster;
    cluster.start_node("cofre").await;
    cluster.stop("jardins").await;
    fs::write(&config, whole).unwrap();
    cluster.start_node("jardins").await;
    cluster.assert_digests_agree().await;
    assert!(cluster.status("jardins").await.unwrap().unsealed);
}

/// A write load that runs until `stop`, and counts its completed writes.
struct BackgroundWrites {
    stop: Arc<AtomicBool>,
    done: Arc<AtomicUsize>,
    writers: Vec<tokio::task::JoinHandle<Vec<Id>>>,
}

/// Starts writers that keep writing through both units during any fault, and record what was acknowledged. The client retries a
/// write of unknown outcome under the same request id until it is decided.
fn start_load(world: &ClinicFixture, day: i64) -> BackgroundWrites {
    let (stop, done) = (Arc::new(AtomicBool::new(false)), Arc::new(AtomicUsize::new(0)));
    let writer = |n: usize| {
        let order = if n.is_multiple_of(2) { ["centro", "jardins"] } else { ["jardins", "centro"] };
        let client = world.cluster.client(plantao_test_harness::clinic::world::SOFTWARE, &order);
        let (stop, done) = (Arc::clone(&stop), Arc::clone(&done));
        let (place, patient) = ([world.centro, world.jardins][n % 2], world.patients[n]);
        tokio::spawn(async move {
            let mut acknowledged = Vec::new();
            for minute in 0.. {
                if stop.load(Ordering::Relaxed) {
                    break;
                }
                let request = book_request(patient, place.slot(n / 2, NOON + day * DAY + minute * MINUTE, 1));
                let appointment = Id::from_wire(&request.appointment_id).unwrap();
                client.book(request).await.unwrap_or_else(|error| panic!("writer {n}: {error}"));
                acknowledged.push(appointment);
                done.fetch_add(1, Ordering::Relaxed);
            }
            acknowledged
        })
    };
    let writers = (0..3).map(writer).collect();
    BackgroundWrites { stop, done, writers }
}

async fn assert_all_stored(world: &ClinicFixture, through: &str, acknowledged: &[Id]) {
    let reader = world.client_of(through);
    for appointment in acknowledged {
        let request = wire::GetAppointmentRequest { read: None, appointment_id: appointment.to_wire(), content: false };
        let found = reader.get_appointment(request).await;
        assert!(found.is_ok(), "{through} lost {appointment}: {found:?}");
    }
}

pub(crate) async fn acknowledged_writes_survive_failover_and_a_full_power_cut(world: &mut ClinicFixture) {
    let leader = world.cluster.wait_for_leader().await;
    let BackgroundWrites { stop, done, writers } = start_load(world, 80);
    let under_way = |least: usize| {
        let done = Arc::clone(&done);
        async move {
            let count = done.load(Ordering::Relaxed);
            if count >= least { Ok(count) } else { Err(format!("{count} of {least} writes")) }
        }
    };
    let before = until("the load to run", || under_way(20)).await;
    world.cluster.kill(&leader).await;
    // Another node must become leader and the load must continue, or the writers panic after their one-minute deadline.
    let next = world.cluster.wait_for_leader().await;
    assert_ne!(next, leader);
    until("the load to go on", || under_way(before + 20)).await;
    stop.store(true, Ordering::Relaxed);
    let mut acknowledged = Vec::new();
    for writer in writers {
        acknowledged.extend(writer.await.unwrap());
    }
    assert!(acknowledged.len() >= before + 20);
    world.cluster.start_node(&leader).await;
    world.cluster.assert_digests_agree().await;

    world.cluster.kill_all().await;
    let record = lone_node_serves_local_reads_but_no_writes(world).await;
    for name in ["jardins", "cofre"] {
        world.cluster.start_node(name).await;
    }
    for unit in ["centro", "jardins"] {
        assert_all_stored(world, unit, &acknowledged).await;
    }
    // A read made while the node was alone reaches the audit trail as soon as a majority is back.
    let auditor = world.cluster.client("rede/auditor/auditoria", &["jardins"]);
    until("the lonely read in the trail", || async {
        let request = wire::ListEntriesRequest {
            patient_id: world.patients[0].to_wire(),
            module: wire::Module::Records.into(),
            page_size: 500,
            ..Default::default()
        };
        let entries = auditor.list_entries(request).await.map_err(|error| error.to_string())?.entries;
        let read = |entry: &&wire::AuditEntry| entry.object_id == record.to_wire() && entry.action == "read";
        let count = entries.iter().filter(read).count();
        if count == 1 { Ok(()) } else { Err(format!("{count} reads among {} entries", entries.len())) }
    })
    .await;
    world.cluster.assert_digests_agree().await;
}

/// With one node of three, local reads of the agenda and records work, and no write succeeds or is reported as done.
async fn lone_node_serves_local_reads_but_no_writes(world: &mut ClinicFixture) -> Id {
    for name in ["centro", "jardins"] {
        world.cluster.start_node(name).await;
    }
    let record = random_id();
    world.client_of("centro").add_record(world.record_request(record, world.patients[0])).await.unwrap();
    world.cluster.assert_digests_agree().await;
    world.cluster.kill("jardins").await;

    let centro = world.client_of("centro");
    let request = wire::ListAppointmentsRequest {
        read: Some(LOCAL),
        of: Some(wire::list_appointments_request::Of::UnitId(world.centro.unit.to_wire())),
        from_ms: NOON,
        to_ms: NOON + 90 * DAY,
        page: None,
    };
    let answer = centro.list_appointments(request).await.unwrap();
    assert!(!answer.appointments.is_empty());
    let as_of = answer.as_of.unwrap();
    assert_eq!((as_of.consistency(), as_of.node_id), (wire::Consistency::Local, 1));
    let read = wire::GetRecordRequest { read: Some(LOCAL), record_id: record.to_wire(), version: 0 };
    assert_eq!(&centro.get_record(read).await.unwrap().document[..], b"{}");

    let hasty = centro.with_policy(RetryPolicy {
        write_lifetime: Duration::from_secs(2),
        read_deadline: Duration::from_secs(2),
        ..RetryPolicy::default()
    });
    // Read a nonexistent record: a failed read of `record` could leave an audit note, and those notes are counted later.
    let read = wire::GetRecordRequest { read: None, record_id: random_id().to_wire(), version: 0 };
    let refused = hasty.get_record(read).await.unwrap_err();
    assert!(matches!(refused, Error::Unavailable(_)), "{refused:?}");
    let refused =
        hasty.book(book_request(world.patients[0], world.centro.slot(0, NOON + 78 * DAY, 30))).await.unwrap_err();
    assert!(matches!(refused, Error::Unavailable(_) | Error::Unknown { .. }), "{refused:?}");
    // The two failed calls took seconds, so the local data is more than one second old.
    let bounded = wire::ReadOptions { staleness_ms_max: 1000, ..LOCAL };
    let read = wire::GetRecordRequest { read: Some(bounded), record_id: record.to_wire(), version: 0 };
    // The client retries until its deadline, which may cut the last attempt short, so repeat until the real refusal arrives.
    until("the refusal of what is too old", || async {
        match hasty.get_record(read.clone()).await {
            Err(error) if error.code() == Some(2102) => Ok(()),
            other => Err(format!("{other:?}")),
        }
    })
    .await;
    record
}

/// Returns the segment file that the journal of reads will create for its next note (`node/clinic/src/journal/segment.rs`: a
/// segment is named by its first sequence number, and each entry is a length, a checksum and a frame; unused space follows).
fn next_segment(journal: &Path) -> PathBuf {
    let names = fs::read_dir(journal).unwrap().map(|entry| entry.unwrap().file_name().into_string().unwrap());
    let firsts = names.filter_map(|name| u64::from_str_radix(name.strip_suffix(".seg")?, 16).ok());
    let mut next = firsts.max().unwrap_or(1);
    let bytes = fs::read(journal.join(format!("{next:016x}.seg"))).unwrap_or_default();
    let mut rest = &bytes[..];
    while let Some(length) = rest.first_chunk::<4>().filter(|length| **length != [0xa5; 4]) {
        rest = &rest[8 + usize::try_from(u32::from_be_bytes(*length)).unwrap()..];
        next += 1;
    }
    journal.join(format!("{next:016x}.seg"))
}

/// The write expires when its first attempt times out, so only a parallel attempt can succeed.
pub(crate) async fn a_call_does_not_wait_for_a_frozen_node(world: &ClinicFixture) {
    let (record, life) = (random_id(), Duration::from_secs(15));
    let policy = RetryPolicy { attempt_timeout: life, write_lifetime: life, ..RetryPolicy::default() };
    let client =
        world.cluster.client(plantao_test_harness::clinic::world::SOFTWARE, &["jardins", "centro"]).with_policy(policy);
    assert_eq!(client.read_your_writes_options(), None);
    super::leadership::send_signal(&world.cluster, "jardins", rustix::process::Signal::STOP);
    let written = client.add_record(world.record_request(record, world.patients[0])).await;
    super::leadership::send_signal(&world.cluster, "jardins", rustix::process::Signal::CONT);
    assert_eq!(client.read_your_writes_options().map(|read| read.index_min), Some(written.unwrap().index));
    // Jardins has missed the write, so this read waits until it has applied it.
    let read =
        wire::GetRecordRequest { read: client.read_your_writes_options(), record_id: record.to_wire(), version: 0 };
    world.client_of("jardins").get_record(read.clone()).await.unwrap();
    let hasty = client.with_policy(RetryPolicy { read_deadline: Duration::from_secs(1), ..RetryPolicy::default() });
    let beyond = wire::GetRecordRequest { read: Some(wire::ReadOptions { index_min: u64::MAX, ..LOCAL }), ..read };
    assert!(matches!(hasty.get_record(beyond).await, Err(Error::Unavailable(_))));
}

pub(crate) async fn read_is_answered_only_after_it_is_journaled(world: &mut ClinicFixture) {
    let record = random_id();
    world.client_of("centro").add_record(world.record_request(record, world.patients[0])).await.unwrap();
    // Restart the node, because it opens no journal file until its first read.
    world.cluster.stop("jardins").await;
    world.cluster.start_node("jardins").await;
    world.cluster.assert_digests_agree().await;
    // Replace the segment with a FIFO, which blocks while nobody reads from it and can never be synced.
    let segment = next_segment(&world.cluster.node("jardins").data_dir().join("journal"));
    let (kind, mode) = (rustix::fs::FileType::Fifo, rustix::fs::Mode::from_raw_mode(0o600));
    rustix::fs::mknodat(rustix::fs::CWD, &segment, kind, mode, 0).unwrap();
    let hasty = RetryPolicy { read_deadline: Duration::from_secs(1), ..RetryPolicy::default() };
    let jardins = world.client_of("jardins").with_policy(hasty);
    let read = wire::GetRecordRequest { read: Some(LOCAL), record_id: record.to_wire(), version: 0 };
    let refused = jardins.get_record(read.clone()).await;
    assert!(refused.is_err(), "shown before it is written down: {refused:?}");
    // On a busy machine the node may not have received the read yet, so keep retrying it.
    let asking = tokio::spawn(async move { while jardins.get_record(read.clone()).await.is_err() {} });

    let opened = tokio::task::spawn_blocking({
        let segment = segment.clone();
        move || fs::File::open(segment)
    });
    let pipe = tokio::time::timeout(DEFAULT_TIMEOUT, opened).await.expect("the node to write").unwrap().unwrap();
    let deadline = Instant::now() + DEFAULT_TIMEOUT;
    while !world.cluster.has_crashed("jardins") {
        assert!(Instant::now() < deadline, "it goes on without a journal");
        tokio::time::sleep(Duration::from_millis(20)).await;
    }
    drop(pipe);
    asking.abort();
    assert!(asking.await.is_err(), "shown before it is written down");
    assert!(world.cluster.log("jardins").contains("the read audit journal cannot be written"));
    fs::remove_file(segment).unwrap();
    world.cluster.start_node("jardins").await;
    world.cluster.assert_digests_agree().await;
}

pub(crate) async fn watch_resumes_after_its_node_dies(world: &mut ClinicFixture) {
    let start = NOON + 85 * DAY;
    let unit = world.jardins.unit;
    let watcher = world.cluster.client(plantao_test_harness::clinic::world::SOFTWARE, &["jardins", "centro"]);
    let centro = world.cluster.client(plantao_test_harness::clinic::world::SOFTWARE, &["centro"]);
    let book = |n: i64| book_request(world.patients[1], world.jardins.slot(1, start + n * 60 * MINUTE, 30));
    let mut wanted = vec![centro.book(book(0)).await.unwrap().index];
    let from = wanted[0];
    let watching =
        tokio::spawn(async move { crate::clinic::audit_trail::first_changes(&watcher, from, unit, 6).await });
    for n in 1..3 {
        wanted.push(centro.book(book(n)).await.unwrap().index);
    }
    world.cluster.kill("jardins").await;
    for n in 3..6 {
        wanted.push(centro.book(book(n)).await.unwrap().index);
    }
    let seen: Vec<u64> = watching.await.unwrap().iter().map(|change| change.index).collect();
    assert_eq!(seen, wanted, "each once, in order");
    world.cluster.start_node("jardins").await;
}

pub(crate) async fn node_reloads_valid_certificates_and_ignores_invalid_ones(world: &ClinicFixture) {
    let cluster = &world.cluster;
    let node = cluster.node("cofre");
    let before = cluster.status("cofre").await.unwrap().certificate_not_after_ms;
    let name = "node".parse().unwrap();
    cluster.ca().renew(node.tls_dir(), &name, RenewWhen::Now, SystemTime::now()).unwrap();
    let taken = until("the new certificate", || async {
        let now = cluster.status("cofre").await.map_err(|error| error.to_string())?.certificate_not_after_ms;
        if now > before { Ok(now) } else { Err(format!("still {now}")) }
    })
    .await;
    let good = fs::read(node.tls_dir().join("node.crt")).unwrap();
    fs::write(node.tls_dir().join("node.crt"), &good[..good.len() / 2]).unwrap();
    until("the warning about the bad one", || async {
        let status = cluster.status("cofre").await.map_err(|error| error.to_string())?;
        assert_eq!(status.certificate_not_after_ms, taken, "the old one serves on");
        let warned = status.warnings.iter().any(|warning| warning.code == 2302);
        if warned { Ok(()) } else { Err(format!("{:?}", status.warnings)) }
    })
    .await;
    fs::write(node.tls_dir().join("node.crt"), good).unwrap();
    until("the warning to go", || async {
        let status = cluster.status("cofre").await.map_err(|error| error.to_string())?;
        let warned = status.warnings.iter().any(|warning| warning.code == 2302);
        if warned { Err("it stays") } else { Ok::<_, &str>(()) }.map_err(ToString::to_string)
    })
    .await;
}

fn assert_refused(what: &str, output: &Output, words: &[&str]) {
    let text = output_text(output);
    assert!(!output.status.success(), "{what} was not refused: {text}");
    for word in words {
        assert!(text.contains(word), "{what} does not say {word:?}: {text}");
    }
    assert!(!text.contains("panicked"), "{what}: {text}");
}

pub(crate) async fn unsafe_node_refuses_to_start(world: &mut ClinicFixture) {
    let cluster = &mut world.cluster;
    // Start a second process on the same directory, with its own ports.
    let node = cluster.node("jardins");
    let ip = node.public_address().rsplit_once(':').map(|(ip, _)| ip.to_owned()).unwrap();
    let ports: Vec<String> = ["public", "admin", "peer", "metrics"]
        .iter()
        .zip(7500..)
        .map(|(key, port)| format!("listen.{key}={ip}:{port}"))
        .collect();
    let settings: Vec<&str> = ports.iter().flat_map(|setting| ["--set", setting]).collect();
    assert_refused("a second process on one directory", &cluster.run_subcommand("run", node, &settings), &["in use"]);
    assert_refused("verify of a running node", &cluster.run_subcommand("verify", node, &[]), &["in use"]);

    cluster.stop("jardins").await;
    let node = cluster.node("jardins");
    let verified = cluster.run_subcommand("verify", node, &[]);
    assert!(verified.status.success(), "verify: {}", output_text(&verified));

    // The disk was lost and only the identity is restored. Under its old id, the node would forget what it acknowledged.
    let (data, aside) = (node.data_dir(), node.directory().join("aside"));
    for lost in ["log", "watermark"] {
        fs::rename(data.join(lost), &aside).unwrap();
        assert_refused(
            &format!("a node without its {lost}"),
            &cluster.run_subcommand("run", node, &[]),
            &["does not vote"],
        );
        if data.join(lost).exists() {
            let _ = fs::remove_dir_all(data.join(lost));
        }
        fs::rename(&aside, data.join(lost)).unwrap();
    }
    fs::rename(data, &aside).unwrap();
    assert_refused(
        "a node without anything",
        &cluster.run_subcommand("run", node, &[]),
        &["is not a node's directory"],
    );
    let _ = fs::remove_dir_all(data);
    fs::rename(&aside, data).unwrap();

    // Start this directory with another node's certificate.
    let cofre = cluster.node("cofre").tls_dir();
    let (certificate, key) = (cofre.join("node.crt"), cofre.join("node.key"));
    let settings = [format!("tls.certificate={}", certificate.display()), format!("tls.key={}", key.display())];
    let output = cluster.run_subcommand("run", node, &["--set", &settings[0], "--set", &settings[1]]);
    assert_refused("another node's certificate", &output, &["the certificate says", "node 2"]);
    // Start another node's directory with this node's keys.
    let stolen = node.directory().join("stolen");
    copy_directory(cluster.node("cofre").data_dir(), &stolen);
    let output = cluster.run_subcommand("run", node, &["--set", &format!("node.data_dir={}", stolen.display())]);
    assert_refused("another node's directory", &output, &["the certificate says", "node 3"]);
    fs::remove_dir_all(stolen).unwrap();

    // `verify` reports a damaged state through its exit code. The state is only a cache, so the start rebuilds it.
    let state = node.data_dir().join("state");
    let damaged = largest_file(&state);
    let mut bytes = fs::read(&damaged).unwrap();
    let middle = bytes.len() / 2;
    bytes[middle] ^= 0x10;
    fs::write(&damaged, bytes).unwrap();
    let output = cluster.run_subcommand("verify", node, &[]);
    let found = output.status.code();
    assert!(matches!(found, Some(0 | 9)), "verify ended with {found:?}: {}", output_text(&output));
    cluster.start_node("jardins").await;
    cluster.assert_digests_agree().await;
}

fn largest_file(directory: &std::path::Path) -> std::path::PathBuf {
    let mut files = Vec::new();
    let mut ahead = vec![directory.to_path_buf()];
    while let Some(path) = ahead.pop() {
        if path.is_dir() {
            ahead.extend(fs::read_dir(&path).unwrap().map(|entry| entry.unwrap().path()));
        } else {
            files.push((fs::metadata(&path).unwrap().len(), path));
        }
    }
    files.into_iter().max().map(|(_, path)| path).unwrap()
}

pub(crate) async fn join_token_is_single_use(world: &mut ClinicFixture) {
    let cluster = &mut world.cluster;
    let keyed = false;
    let token = cluster.create_join_token(keyed).await;
    let (first, second) =
        (cluster.prepare_node(NodeSpec::off_site("visita")), cluster.prepare_node(NodeSpec::off_site("intruso")));
    let output = cluster.join(first, &token).await.unwrap();
    let logged = cluster.log("visita");
    assert!(!output.iter().any(|line| line.contains(&token)) && !logged.contains(&token), "the token is repeated");
    let refused = cluster.join(second, &token).await.unwrap_err().to_string();
    assert!(refused.contains("PLT-1502") && !refused.contains("panicked"), "a spent token: {refused}");
    let third = cluster.prepare_node(NodeSpec::off_site("intruso-2"));
    let refused = cluster.join(third, "nao-e-um-token").await.unwrap_err().to_string();
    assert!(refused.contains("plt-") && !refused.contains("panicked"), "a made-up token: {refused}");
    // The cluster still works, and the guest is not a voter.
    assert_booking_replicates(world, "centro", "centro", NOON + 73 * DAY).await;
    // The leader adds the guest as a learner a moment later.
    let cluster = &world.cluster;
    let guest = until("the guest to be a member", || async {
        let status = cluster.status(&cluster.wait_for_leader().await).await.map_err(|error| format!("{error:?}"))?;
        let guest = status.members.into_iter().find(|member| member.name == "visita");
        guest.ok_or_else(|| "it is not".to_owned())
    })
    .await;
    assert_eq!(guest.role(), NodeRole::Learner);
}
