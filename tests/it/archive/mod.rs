//! Restores from a node's archive, a disk or a bucket, both in drills and for real.

pub(crate) mod bucket;
pub(crate) mod copies;
mod disks;
mod documents;
pub(crate) mod drills;
pub(crate) mod extract;
mod images_later;
mod leaving;
mod model;
pub(crate) mod point_in_time;
pub(crate) mod restore;
mod year;

use crate::clinic::undo::book_day;
use crate::cluster::quorum::OperatorTerminal;
use bytes::Bytes;
use plantao_client::Id;
use plantao_proto::public::v1::MediaType;
use plantao_test_harness::clinic::gallery::{self, MIB};
use plantao_test_harness::clinic::world::{ClinicFixture, DAY, NOON, random_id};
use plantao_test_harness::cluster::{CLUSTER, output_text};
use plantao_test_harness::wait::until;
use plantao_tests::json_tables::checked_json;
use serde_json::Value;
use std::path::PathBuf;
use std::process::{Child, Output};

pub(crate) const START: i64 = NOON + 400 * DAY;
const RECORD_TEXT: &str = "evolução sigilosa da paciente";

/// A cluster with a day of bookings, a record and an image, and an operator's shell.
pub(crate) struct BackupFixture {
    pub(crate) world: ClinicFixture,
    pub(crate) terminal: OperatorTerminal,
    bookings: Vec<Id>,
    record: Id,
    image_id: Id,
    image_bytes: Bytes,
}

/// A process that ends with the test.
pub(crate) struct ChildProcess {
    pub(crate) child: Child,
}

impl Drop for ChildProcess {
    fn drop(&mut self) {
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}

impl BackupFixture {
    pub(crate) async fn start(settings: &[&str]) -> Self {
        let world = ClinicFixture::start(settings).await;
        let mut terminal = OperatorTerminal::new(&world);
        ["centro", "jardins", "cofre"].iter().for_each(|name| terminal.place_node_files(&world, name));
        let (bookings, record, patient) = (book_day(&world, START, 6).await, random_id(), world.patients[0]);
        let mut request = world.record_request(record, patient);
        request.document = RECORD_TEXT.into();
        world.client_of("centro").add_record(request).await.unwrap();
        let image =
            gallery::new_image(&world, patient, gallery::record_image_consent(&world, patient).await, MediaType::Dicom);
        let bytes = gallery::sample_dicom(1, 2 * MIB + 5);
        gallery::upload_image(&world.client_of("centro"), &image, &bytes).await.unwrap();
        gallery::wait_for_off_site_copy(&world, image.image_id).await;
        let clinic = Self { world, terminal, bookings, record, image_id: image.image_id, image_bytes: bytes };
        clinic.flush_archives().await;
        clinic
    }

    /// Waits until every node has archived everything.
    pub(crate) async fn flush_archives(&self) {
        for name in ["centro", "jardins", "cofre"] {
            until("an archive to be up to date", || async {
                let flushed = self.world.cluster.admin(name).flush_archive(Default::default()).await;
                if flushed.as_ref().is_ok_and(|flushed| flushed.complete) { Ok(()) } else { Err(flushed) }
            })
            .await;
        }
    }

    pub(crate) fn path(&self, name: &str) -> PathBuf {
        self.terminal.directory.join(name)
    }

    #[track_caller]
    pub(crate) fn run_expecting(&self, code: i32, command: &str) -> Output {
        let command = command.replace("/media/backup", "disco").replace("estetica-sul", CLUSTER);
        let output = self.terminal.run(&self.world, &command);
        assert_eq!(output.status.code(), Some(code), "{command}: {}", output_text(&output));
        output
    }

    /// Runs a command that must end with `code` and print `words`.
    #[track_caller]
    pub(crate) fn assert_prints(&self, code: i32, command: &str, words: &str) {
        let text = output_text(&self.run_expecting(code, command));
        assert!(text.contains(words), "{command}: {text}");
    }

    #[track_caller]
    pub(crate) fn run_json(&self, code: i32, command: &str) -> Value {
        checked_json(&self.run_expecting(code, &format!("{command} -o json")))
    }

    /// Returns the command that restores into the operator's working directory.
    pub(crate) fn restore_command(&self, into: &str, flags: &str) -> String {
        let data = self.path(into);
        format!(
            "plantaod restore --config centro/plantaod.toml --set node.data_dir={} --recovery-file papel.txt {flags}",
            data.display()
        )
    }

    /// Flips a bit in the last file that matches a shell pattern, and returns the file's name.
    pub(crate) fn corrupt_file(&self, pattern: &str) -> String {
        let path = self.path(output_text(&self.run_expecting(0, &format!("ls {pattern} | tail -n 1"))).trim());
        let mut bytes = std::fs::read(&path).unwrap();
        let middle = bytes.len() / 2;
        bytes[middle] ^= 1;
        std::fs::write(&path, bytes).unwrap();
        path.file_name().unwrap().to_str().unwrap().to_owned()
    }

    async fn add_records(&self, count: usize) {
        let software = self.world.client_of("jardins");
        for _ in 0..count / 20 {
            let writes =
                (0..20).map(|_| software.add_record(self.world.record_request(random_id(), self.world.patients[1])));
            futures_util::future::try_join_all(writes).await.unwrap();
        }
    }

    async fn restart(&mut self, name: &str, settings: &[&str]) {
        self.world.cluster.stop(name).await;
        self.world.cluster.set_settings(&[&["raft.snapshot_entries=100", "archive.interval=1s"], settings].concat());
        self.world.cluster.start_node(name).await;
        self.world.cluster.assert_digests_agree().await;
    }

    async fn wait_for_status_text(&self, words: &str) {
        until(words, || async {
            let text = output_text(&self.terminal.run(&self.world, "plantao status"));
            if text.contains(words) { Ok(()) } else { Err(text) }
        })
        .await;
    }
}
