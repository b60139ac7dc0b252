//! If log entries are damaged on one node, the others continue and that node reports which entries. If they are damaged on two,
//! neither votes, nothing is truncated or invented, and a report names the nodes that have each entry intact. After the bytes are
//! repaired, all data is there.

use crate::cluster::members::wait_for_leader_name;
use plantao_client::services::LINEARIZABLE;
use plantao_proto::public::v1::GetAppointmentRequest;
use plantao_test_harness::clinic::world::{ClinicFixture, DAY, MINUTE, NOON, SOFTWARE, book_request};
use plantao_test_harness::cluster::{TestCluster, output_text};
use plantao_test_harness::wait::until;
use std::fs;
use std::path::PathBuf;

/// A log file's content from before one of its bits was flipped.
struct CorruptedLog {
    path: PathBuf,
    good: Vec<u8>,
    bad: Vec<u8>,
}

impl CorruptedLog {
    /// Flips a bit in an entry near the middle of a stopped node's last log file. Records with the commit index lie between
    /// entries, and damage to those loses no entry, so `verify` is used to check what was hit.
    fn corrupt_entry(cluster: &TestCluster, name: &str) -> Self {
        let log = cluster.node(name).data_dir().join("log");
        let files = fs::read_dir(&log).unwrap().map(|entry| entry.unwrap().path());
        let mut files: Vec<PathBuf> =
            files.filter(|path| path.extension().is_some_and(|extension| extension == "wal")).collect();
        files.sort();
        let path = files.pop().unwrap();
        let good = fs::read(&path).unwrap();
        let used = good.iter().rposition(|byte| *byte != 0).unwrap();
        for at in (used / 2..used).step_by(61) {
            let mut bad = good.clone();
            bad[at] ^= 4;
            fs::write(&path, &bad).unwrap();
            let (_, report) = run_verify(cluster, name);
            if !lost_indices(&report).is_empty() {
                return Self { path, good, bad };
            }
        }
        panic!("no flipped bit of {used} bytes loses an entry");
    }

    /// Whether the file is unchanged since the bit was flipped.
    fn is_unchanged(&self) -> bool {
        fs::read(&self.path).unwrap() == self.bad
    }

    fn repair(&self) {
        fs::write(&self.path, &self.good).unwrap();
    }
}

/// Asserts that the node does not start, reports which entries it lacks, and leaves its log unchanged.
fn assert_refuses_to_start(cluster: &TestCluster, name: &str, rot: &CorruptedLog) {
    let output = cluster.run_subcommand("run", cluster.node(name), &[]);
    let text = output_text(&output);
    assert!(!output.status.success(), "{name} runs: {text}");
    assert!(text.contains("are unreadable") && text.contains("must not vote"), "{text}");
    assert!(!text.contains("panicked"), "{text}");
    assert!(rot.is_unchanged(), "the log of {name} was changed");
}

/// Runs `verify`, and returns its exit code and the file with its report.
fn run_verify(cluster: &TestCluster, name: &str) -> (Option<i32>, PathBuf) {
    let output = cluster.run_subcommand("verify", cluster.node(name), &["-o", "json"]);
    plantao_tests::json_tables::checked_json(&output);
    let path = cluster.directory().join(format!("{name}.json"));
    fs::write(&path, &output.stdout).unwrap();
    (output.status.code(), path)
}

/// The indices of entries that `verify` found lost.
fn lost_indices(path: &PathBuf) -> Vec<u64> {
    let report: serde_json::Value = serde_json::from_slice(&fs::read(path).unwrap()).unwrap();
    let ranges = report["log_entries"]["lost"].as_array().cloned().unwrap_or_default();
    ranges.iter().flat_map(|range| range["from"].as_u64().unwrap()..=range["to"].as_u64().unwrap()).collect()
}

pub(crate) async fn cluster_survives_one_damaged_log_and_stops_with_two(world: &mut ClinicFixture) {
    let (patient, centro) = (world.patients[0], world.centro);
    let mut booked = Vec::new();
    for n in 0..12 {
        let request = book_request(patient, centro.slot(0, NOON + 300 * DAY + n * 30 * MINUTE, 30));
        let software = world.cluster.client(SOFTWARE, &["centro", "jardins"]);
        software.book(request.clone()).await.unwrap();
        booked.push(request.appointment_id);
    }
    let cluster = &mut world.cluster;
    cluster.assert_digests_agree().await;
    cluster.kill_all().await;

    let jardins = CorruptedLog::corrupt_entry(cluster, "jardins");
    assert_refuses_to_start(cluster, "jardins", &jardins);
    cluster.start_node("centro").await;
    cluster.start_node("cofre").await;
    let request = book_request(patient, centro.slot(0, NOON + 301 * DAY, 30));
    wait_for_leader_name(cluster, &["centro", "cofre"]).await;
    cluster.client(SOFTWARE, &["centro"]).book(request.clone()).await.unwrap();
    booked.push(request.appointment_id);
    cluster.assert_digests_agree().await;
    cluster.kill_all().await;

    let units = CorruptedLog::corrupt_entry(cluster, "centro");
    assert_refuses_to_start(cluster, "centro", &units);
    assert_refuses_to_start(cluster, "jardins", &jardins);
    let reports = ["centro", "jardins", "cofre"].map(|name| run_verify(cluster, name));
    assert_eq!(reports.each_ref().map(|(code, _)| *code), [Some(9), Some(9), Some(0)]);
    let of_each = reports.each_ref().map(|(_, path)| lost_indices(path));
    assert!(!of_each[0].is_empty() && !of_each[1].is_empty() && of_each[2].is_empty(), "{of_each:?}");
    let paths = reports.each_ref().map(|(_, path)| path.to_str().unwrap());
    let copies = cluster.run_daemon(&["log-copies", "-o", "json", paths[0], paths[1], paths[2]]);
    assert!(copies.status.success(), "{}", output_text(&copies));
    let copies = plantao_tests::json_tables::checked_json(&copies);
    let numbers = ["centro", "jardins", "cofre"].map(|name| cluster.node(name).id());
    let entries = copies["lost"].as_array().unwrap();
    let mut named: Vec<u64> = of_each.concat();
    named.sort_unstable();
    named.dedup();
    assert_eq!(entries.iter().map(|entry| entry["index"].as_u64().unwrap()).collect::<Vec<_>>(), named);
    for entry in entries {
        let index = entry["index"].as_u64().unwrap();
        let whole: Vec<u64> =
            entry["whole_on"].as_array().unwrap().iter().map(|copy| copy["node"].as_u64().unwrap()).collect();
        for (of, number) in of_each.iter().zip(numbers) {
            assert!(!(of.contains(&index) && whole.contains(&number)), "entry {index} is lost on {number}, and whole");
        }
        assert!(whole.contains(&numbers[2]), "entry {index} is whole on cofre");
    }
    assert!(units.is_unchanged() && jardins.is_unchanged());

    // Restoring the original bytes is enough to recover.
    units.repair();
    jardins.repair();
    for name in ["centro", "jardins", "cofre"] {
        cluster.start_node(name).await;
    }
    let software = cluster.client(SOFTWARE, &["jardins"]);
    for appointment_id in booked {
        let request = GetAppointmentRequest { read: Some(LINEARIZABLE), appointment_id, content: false };
        until("an acknowledged booking", || software.get_appointment(request.clone())).await;
    }
    cluster.assert_digests_agree().await;
}
